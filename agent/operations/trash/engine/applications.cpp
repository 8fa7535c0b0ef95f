// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/trash/engine/applications.h"

#include "agent/operations/saved_objects/engine/manifests.h"

namespace qd::trash {
namespace {

bool isWorkloadRecord(const Deleted &record)
{
    return saved_objects::phaseOf(record.key.kind) == saved_objects::Phase::Workloads;
}

/// `users` has applications by their workloads' UIDs, names and needs.
QStringList applicationsUsing(const Deleted &record, const QMultiHash<QString, QString> &users)
{
    if (!record.application.isEmpty())
        return {record.application};
    if (isWorkloadRecord(record))
        return users.values(record.uid);
    QStringList found;
    const QString anyOrdinal = record.path.section(u'-', 0, -2) + "-#";
    for (const QString &key : record.owners + QStringList{record.path, anyOrdinal})
        found += users.values(key);
    // A Service or an Ingress is usually named after its workload.
    return found.isEmpty() && !record.key.ns.isEmpty() ? users.values(record.key.name) : found;
}

} // namespace

QList<Entry> applicationsOf(const Entry &entry, const WorkloadNamer &nameOf)
{
    QMap<QString, Entry> parts;
    QMultiHash<QString, QString> users;
    for (const Deleted &record : entry.objects) {
        if (!isWorkloadRecord(record))
            continue;
        const QString name = record.application.isEmpty() ? nameOf(record) : record.application;
        if (!parts.contains(name))
            parts.insert(name, {entryIdOf(record.uid), "application", name, entry.deletedMs});
        for (const QString &key : record.needs + QStringList{record.uid, record.key.name})
            users.insert(key, name);
    }
    if (parts.size() == 1 && entry.kind == u"application") {
        Entry whole = entry;
        whole.name = parts.firstKey();
        return {whole};
    }
    for (const Deleted &record : entry.objects) {
        const QStringList names = applicationsUsing(record, users);
        for (Entry &part : parts) {
            if (!names.isEmpty() && !names.contains(part.name))
                continue;
            part.objects += record;
            std::ranges::copy_if(
                entry.items, std::back_inserter(part.items),
                [&record](const NodeItem &each) { return each.item.claimUid == record.uid; });
        }
    }
    return parts.values();
}

} // namespace qd::trash
