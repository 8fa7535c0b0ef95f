// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/host/trash/engine/items.h"

#include "shared/base/string_utils.h"
#include "shared/os/mounts.h"

#include <QHash>
#include <QSet>
#include <map>

namespace qd::trash {

Result<Item> decodeItem(const QByteArray &json)
{
    constexpr qint64 maxNumber = qint64(1) << 50;
    QD_TRY_ASSIGN(item, kItemFormat.decode<Item>(json));
    if (!matchesWhole(item->id, "[0-9a-fr][0-9a-f]{11}") || item->deletedMs < 0 ||
        item->deletedMs > maxNumber || item->bytes > maxNumber)
        return fail(code::corrupt, "A record of the trash has an invalid ID, time or size");
    return item;
}

QString itemDirectory(const QString &machineId)
{
    return "/_qd/operations/nodes/" + machineId + "/trash";
}

QString redundancyKey(const QString &machineId)
{
    return "/_qd/operations/nodes/" + machineId + "/redundant-copies";
}

QString locationOf(const Item &item)
{
    return (item.reason == reason::kContainer ? kContainerTrash : kVolumeTrash) + u'/' + item.id;
}

qint64 remainingSeconds(const Item &item, qint64 nowMs)
{
    return std::clamp<qint64>(
        kRetentionSeconds - (nowMs - item.deletedMs) / 1000, 0, kRetentionSeconds);
}

QList<Item> inPurgeOrder(QList<Item> items, const RedundantItems &redundant)
{
    const QSet<QString> ids(redundant.ids.begin(), redundant.ids.end());
    std::ranges::stable_sort(items, {}, [&ids](const Item &item) {
        return std::tuple(!ids.contains(item.id), !item.isEphemeral, item.deletedMs);
    });
    return items;
}

std::optional<Item> surplusOf(const QList<Item> &items, const RedundantItems &redundant)
{
    QHash<QString, Item> oldestRedundant; // by lineage
    std::map<QString, QList<Item>> byNamespace;
    for (const Item &item : inPurgeOrder(items, redundant)) {
        const auto earlier = oldestRedundant.constFind(item.lineage);
        if (earlier != oldestRedundant.cend() && item.reason == reason::kMoved &&
            earlier->deletedMs < item.deletedMs)
            return *earlier;
        if (redundant.ids.contains(item.id))
            oldestRedundant.insert(item.lineage, item);
        byNamespace[item.name.section(u'/', -2, -2)].append(item);
    }
    if (items.size() <= kMaxItems)
        return std::nullopt;
    const auto count = [](const auto &entry) { return entry.second.size(); };
    return std::ranges::max_element(byNamespace, {}, count)->second.first();
}

bool isMountedIn(const QByteArray &table, const QString &path)
{
    const QList<os::Mount> mounts = os::parseMounts(table);
    os::Mount parent;
    for (const os::Mount &mount : mounts) {
        if (isPathWithin(path, QString::fromUtf8(mount.point)) &&
            mount.point.size() >= parent.point.size())
            parent = mount;
    }
    const auto asPrefix = [](const QByteArray &each) {
        return each == "/" ? QString() : QString::fromUtf8(each);
    };
    const QString root = asPrefix(parent.root) + path.mid(asPrefix(parent.point).size());
    return std::ranges::any_of(mounts, [&](const os::Mount &mount) {
        return isPathWithin(QString::fromUtf8(mount.point), path) ||
               (mount.device == parent.device && isPathWithin(QString::fromUtf8(mount.root), root));
    });
}

} // namespace qd::trash
