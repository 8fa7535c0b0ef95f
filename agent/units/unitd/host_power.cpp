// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/unitd/host_power.h"

#include "shared/os/process.h"
#include <QStringList>

namespace qd::units {

namespace {

constexpr int kSystemctlTimeoutMs = 30'000;

/// systemctl has no equivalent of poweroff's exit status or of the wake-up time of suspend.
QStringList systemctlArguments(const QString &request)
{
    const QString action = request.section(u' ', 0, 0);
    const QString verb = action.section(u'-', 0, 0);
    const QString argument = request.section(u' ', 1);
    QStringList arguments{QStringLiteral("--no-block"), QStringLiteral("--no-ask-password")};
    if (action.endsWith(u"-immediate"))
        arguments.append(QStringLiteral("--force"));
    if (verb == u"reboot" && !argument.isEmpty())
        arguments.append(QStringLiteral("--reboot-argument=") + argument);
    return arguments << verb;
}

} // namespace

Result<void> requestHostPower(const QString &systemctl, const QString &request)
{
    const auto ran = os::runBlocking(
        {QStringList{systemctl} + systemctlArguments(request), kSystemctlTimeoutMs});
    if (ran && ran->exitCode == 0)
        return {};
    const QString reason = ran ? QString::fromLocal8Bit(ran->errors).trimmed() : ran.error().text();
    return fail(code::io, QStringLiteral("%1 %2 failed: %3").arg(systemctl, request, reason));
}

} // namespace qd::units
