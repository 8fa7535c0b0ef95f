// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/disk_room.h"
#include "agent/cluster/control/feature.h"
#include "agent/host/trash/engine/items.h"
#include "shared/async/task.h"

#include <QThreadPool>

namespace qd::trash {

/// The deleted volumes of one node. All code that removes a user's volume calls put(). Only this
/// class deletes such files, and never while they are mounted. An empty trash has no timer.
class NodeTrash : public QObject {
public:
    explicit NodeTrash(const control::FeatureContext &agent);

    /// Moves a directory into the trash, if it exists. Assigns the item's ID and time.
    /// code::conflict while the directory is mounted.
    Task<> put(QString directory, Item item);
    /// Renames an item to `target`. It can be repeated. code::notFound if the item is gone.
    Task<> take(QString id, QString target);
    /// Deletes an item permanently, with an event that says why. An unknown ID is no error.
    Task<> purge(QString id, QString why);
    /// For a disk that applications have filled: takes one step to free space on the file system of
    /// `path`. Unique data goes last, and only after a warning. False if nothing is left.
    Task<bool> freeSpace(QString path);
    /// Whether the leader knows another copy with all of the item's writes.
    bool isRedundant(const Item &item) const { return redundantItems().ids.contains(item.id); }
    /// Purges the redundant items.
    Task<> purgeMovedCopies(QString why);
    /// What that would free, as far as it has been measured.
    qint64 movedBytes() const;
    /// Makes the store list the items, and returns the IDs of those that have expired.
    Task<QStringList> publish();
    bool isEmpty() const { return m_items.isEmpty(); }
    control::NodeRoom &room() { return m_room; }
    /// The names of the unique items that a nearly full disk will soon displace, in that order.
    QStringList threatenedNames() const;
    /// The names of those that have been displaced in the last day.
    QStringList lostNames() const;
    /// Why items cannot be read, listed or deleted; usually empty.
    QString error() const { return m_error.isEmpty() ? m_loadError : m_error; }

private:
    QString placeOf(const Item &item) const { return m_stateDirectory + u'/' + locationOf(item); }
    RedundantItems redundantItems() const;
    qint64 nowMs() const { return m_agent.clock.wallUs() / 1000; }
    void report(const Item &item, const QString &kind, const QString &what) const;
    quint64 deviceOf(const Item &item) const;
    QList<Item> itemsOn(quint64 device, bool redundant) const;
    qint64 redundantBytes(quint64 device) const;
    Task<> purgeRedundant(quint64 device);
    Task<> displace(Item item, QString why);
    qint64 warn(quint64 device);
    void protectUniqueData();
    void wake();
    Task<> announce();
    Task<> maintain();
    Task<> relieveDisks();
    Task<> reconcile();

    control::FeatureContext m_agent;
    QString m_stateDirectory;
    QMap<QString, Item> m_items; ///< by ID
    QStringList m_condemned;     ///< paths whose deletion has failed or was interrupted
    int m_erasing = 0;           ///< the number of deletions in flight
    qint64 m_reconcileAtMs = 0;  ///< monotonic
    /// A period in which health warns about a disk. The times are monotonic.
    struct Warning {
        qint64 sinceMs = 0;
        qint64 untilMs = -1;
    };
    QHash<quint64, Warning> m_warnings; ///< by device
    QList<Item> m_losses;
    control::NodeRoom m_room{m_stateDirectory};
    QString m_loadError;
    QString m_error;
    QThreadPool m_files; ///< one thread, so that renames keep their order
    TaskHandle m_maintenance;
};

} // namespace qd::trash
