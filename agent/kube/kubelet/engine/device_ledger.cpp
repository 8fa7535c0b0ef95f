// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/engine/device_ledger.h"

#include "agent/store/raft/check.h"
#include "shared/formats/kube/json.h"

#include <QSet>

namespace qd::kube::kubelet {

QStringList DeviceLedger::available(
    const QString &resource, const QString &uid, const DeviceHealth &devices) const
{
    DeviceHealth free = devices;
    auto others = grants.value(resource);
    others.remove(uid);
    for (const DeviceGrant &grant : std::as_const(others)) {
        for (const QString &id : grant.ids)
            free.remove(id);
    }
    return free.keys(true);
}

Result<QStringList> DeviceLedger::reserve(
    const QString &resource, const QString &uid, qint64 count, const DeviceHealth &devices,
    const QStringList &preferred)
{
    const QStringList free = available(resource, uid, devices);
    if (free.size() < count)
        return fail(
            code::limit, QStringLiteral("too few healthy devices; requested: %1, available: %2")
                             .arg(count)
                             .arg(free.size()));
    DeviceGrant &grant = grants[resource][uid];
    QSet<QString> candidates(free.begin(), free.end());
    for (const QString &id : std::exchange(grant, {}).ids + preferred + free) {
        if (grant.ids.size() < count && candidates.remove(id))
            grant.ids.append(id);
    }
    QD_INVARIANT(grant.ids.size() == count, "a pod gets all of its devices or none");
    return grant.ids;
}

QByteArray DeviceLedger::encode() const
{
    QJsonObject resources;
    for (const auto &[resource, holders] : grants.asKeyValueRange()) {
        QJsonArray list;
        for (const auto &[uid, grant] : holders.asKeyValueRange()) {
            QJsonObject allocations;
            for (const auto &[container, bytes] : grant.allocations.asKeyValueRange())
                allocations.insert(container, QString::fromLatin1(bytes.toBase64()));
            list.append(QJsonObject{
                {"pod", uid},
                {"ids", QJsonArray::fromStringList(grant.ids)},
                {"needsPreStart", grant.needsPreStart},
                {"allocations", allocations}});
        }
        resources.insert(resource, list);
    }
    return toCompactJson({{"version", kVersion}, {"resources", resources}});
}

Result<DeviceLedger> DeviceLedger::decode(const QByteArray &bytes)
{
    QD_TRY_ASSIGN(json, parseJsonObject(bytes));
    if (integerAt(*json, "version") != kVersion)
        return fail(
            code::unsupported, QStringLiteral("It has format %1, and this agent reads %2")
                                   .arg(integerAt(*json, "version"))
                                   .arg(kVersion));
    DeviceLedger ledger;
    const QJsonObject resources = objectAt(*json, "resources");
    for (const QString &resource : resources.keys()) {
        auto &holders = ledger.grants[resource];
        for (const QJsonValue value : resources[resource].toArray()) {
            const QJsonObject entry = value.toObject();
            DeviceGrant grant{stringsAt(entry, "ids"), boolAt(entry, "needsPreStart")};
            const StringMap allocations = stringMapAt(entry, "allocations");
            for (const auto &[container, text] : allocations.asKeyValueRange())
                grant.allocations.insert(container, QByteArray::fromBase64(text.toLatin1()));
            holders.insert(stringAt(entry, "pod"), grant);
        }
    }
    return ledger;
}

} // namespace qd::kube::kubelet
