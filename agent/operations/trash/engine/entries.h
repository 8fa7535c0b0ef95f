// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/trash/engine/records.h"
#include "shared/protocol/model/trash_entry.h"

/// Groups deleted objects and directories into the entries that users see. Pure.
namespace qd::trash {

/// Objects of one application belong together unless this time passes between two deletions.
inline constexpr qint64 kMaxGapMs = 60'000;
inline constexpr qsizetype kMaxStoredObjects = 10'000;
inline constexpr qsizetype kMaxStoredBytes = 32 << 20;

struct Entry {
    QString id;
    QString kind; ///< as in TrashEntry
    QString name;
    qint64 deletedMs = 0;
    QList<Deleted> objects = {};
    QList<NodeItem> items = {};
    QString namespaceUid = {};
    QString undoes = {}; ///< set if it stands for all copies that this restore has displaced
};

QString entryIdOf(const QString &uid);
/// The names of the cluster's nodes, by machine ID.
using NodeNames = QHash<QString, QString>;

/// Newest first. Each object and item is in at most one entry.
QList<Entry> entriesOf(const kube::State &state, const Contents &contents);
TrashEntry rowOf(const kube::State &state, const Entry &entry, const NodeNames &nodes);
/// The directories of claims that stayed in use long after their deletion, and that were created
/// again at once. Nobody may have noticed that their workloads now run on empty volumes.
QList<Item> unnoticedLosses(const kube::State &state, const Contents &contents);
/// By ID or name, or by the ID of a restore. It never chooses between two deletions of one name.
Result<Entry> findEntry(const QList<Entry> &entries, const QString &word);
/// The entries whose objects must go to keep the limits: those of the namespace that takes the
/// most, oldest first, and those with volumes last.
QList<Entry> surplusEntries(const QList<Entry> &entries);

} // namespace qd::trash
