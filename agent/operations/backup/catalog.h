// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/backup/engine/records.h"
#include "agent/operations/core/records.h"

namespace qd::backup {

/// The keys of backups in the store, on a voter.
class Catalog {
public:
    explicit Catalog(store::StoreClient &store)
        : m_store(store)
    {
    }

    QList<const operations::RecordMirror *> records() const { return {&m_state, &m_rows, &m_lock}; }

    /// These come from the local copy.
    Result<State> state() const { return m_state.get(); }
    QMap<QString, StoredRow> rows() const;
    /// What holds the lock; empty if nothing does.
    QString activity() const { return QString::fromUtf8(m_lock.all().value({})).section(u' ', 1); }

    /// Waits until the local copy has every acknowledged write.
    Task<> sync() { return m_state.sync(); }
    Task<> edit(const std::function<Result<void>(State &)> &change) { return m_state.edit(change); }
    /// Fails while backups are off.
    Task<api::BackupTarget> target();
    Task<> saveTarget(const api::BackupTarget &target);
    Task<> saveRow(const StoredRow &row) { return m_rows.put(row.manifest.id, row); }
    /// Makes the rows those of these backups. Existing rows keep the result of their verification.
    Task<> saveRows(QList<Manifest> backups);
    /// Keeps only the series and the retention. It removes the lock too, which ends a running job.
    Task<> disable();
    /// The restore will not be resumed. An `error` becomes a health problem.
    Task<> endNamespaceRestore(const QString &error);
    /// Empties State::deleting.
    Task<> endDeletions();
    /// Ends the running job, and returns when another can start.
    Task<> cancel();

    /// Runs the job while it holds the cluster's lock, and cancels it if that is lost.
    Task<Backup> exclusively(QString activity, Task<Backup> job);

private:
    /// Ends only with an error.
    Task<Backup> renewLock(QByteArray value);

    store::StoreClient &m_store;
    operations::Records<StoredRow> m_rows{m_store, kRowsKey, kFormat};
    operations::Records<QByteArray> m_lock{m_store, kLockKey};
    operations::Records<State> m_state{m_store, kStateKey, kFormat};
};

/// The error of every operation while no target is set.
Error backupsOff();

} // namespace qd::backup
