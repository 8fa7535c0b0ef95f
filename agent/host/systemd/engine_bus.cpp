// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/host/systemd/engine_bus.h"

namespace qd::nodeunits {

Error noEngine()
{
    return {
        code::nodeUnreachable,
        QStringLiteral("The unit engine of this node cannot be reached."),
        {},
        nullptr};
}

EngineBus::EngineBus(Setup setup, QObject *parent)
    : Client(std::move(setup), Subscription::All, parent)
{
}

Error EngineBus::translateError(const Error &error) const
{
    if (error.code == code::unreachable)
        return noEngine();
    const QString name = systemd::errorName(error);
    QString is = code::conflict; // what an engine refuses does not fit its state
    if (name.endsWith(QLatin1String(".NoSuchUnit")) || name.endsWith(QLatin1String(".NoSuchJob")) ||
        name.endsWith(QLatin1String(".FileNotFound")))
        is = code::notFound;
    else if (name.endsWith(QLatin1String(".InvalidArgs")))
        is = code::badInput;
    else if (name.endsWith(QLatin1String(".UnknownMethod")))
        is = code::unsupported;
    return Error(error).as(is);
}

} // namespace qd::nodeunits
