// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/http/change_description.h"

#include "agent/fleet/http/machine_patch.h"
#include "agent/fleet/http/unit_request.h"
#include "shared/net/http/access.h"
#include "shared/net/http/url.h"

#include <QStringList>

namespace qd::fleet::v1 {

namespace {

/// "unit.submit", or the new desired state as in "unit.set-launched".
QString unitPutAction(const http::Request &request)
{
    const auto unit = readUnitRequest(request.body.toByteArray());
    if (!unit || !unit->desired || (unit->text && *unit->desired == Unit::Target::Inactive))
        return QStringLiteral("unit.submit");
    return QStringLiteral("unit.set-") + wordOf(*unit->desired);
}

QString patchedMachines(const http::Request &request)
{
    const auto changes = readMachinePatch(request.body.toByteArray());
    QStringList ids;
    for (const MetadataChange &change : changes.value_or(QList<MetadataChange>()))
        ids.append(change.machineId);
    ids.removeDuplicates();
    return ids.join(u',');
}

} // namespace

std::optional<http::Change> describeChange(const http::Request &request)
{
    const auto change = [&request](const QString &action, const QString &target) {
        return http::Change{http::callerName(request), QStringLiteral("fleet"), action, target};
    };
    const QString path =
        QString::fromUtf8(http::percentDecoded(request.path).value_or(QByteArray()));
    if (request.method == http::Method::Patch && path.endsWith(QLatin1String("/machines")))
        return change(QStringLiteral("machine.metadata"), patchedMachines(request));
    if (path.section(u'/', -2, -2) != QLatin1String("units"))
        return std::nullopt;
    const QString unit = path.section(u'/', -1);
    if (request.method == http::Method::Put)
        return change(unitPutAction(request), unit);
    if (request.method == http::Method::Delete)
        return change(QStringLiteral("unit.destroy"), unit);
    return std::nullopt;
}

} // namespace qd::fleet::v1
