// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/backup/engine/records.h"
#include "agent/store/client/key_mirror.h"
#include "shared/async/task.h"

namespace qd::backup {

/// The keys of backups in the store, on a voter.
class Ledger {
public:
    Ledger(store::StoreClient &store, std::function<void()> changed);

    /// These come from the local copy.
    Result<State> state() const { return decode<State>(m_values.value(kStateKey)); }
    QMap<QString, StoredRow> rows() const;
    /// What holds the lock; empty if nothing does.
    QString activity() const;

    /// Waits until the local copy has every acknowledged write.
    Task<> sync();
    Task<> edit(const std::function<Result<void>(State &)> &change);
    /// Fails while backups are off.
    Task<api::BackupTarget> target();
    Task<> saveTarget(const api::BackupTarget &target);
    Task<> saveRow(const StoredRow &row);
    /// Makes the rows those of these backups. Existing rows keep the result of their verification.
    Task<> saveRows(QList<Manifest> backups);
    /// Keeps only the series and the retention. It removes the lock too, which ends a running job.
    Task<> disable();
    /// The restore will not be resumed. An `error` becomes a health problem.
    Task<> endNamespaceRestore(const QString &error);
    /// Ends the running job, and returns when another can start.
    Task<> cancel();

    /// Runs the job while it holds the cluster's lock, and cancels it if that is lost.
    Task<Backup> exclusively(QString activity, Task<Backup> job);

private:
    Task<> write(store::WriteRequest request);
    /// Ends only with an error.
    Task<Backup> renewLock(QByteArray value);

    store::StoreClient &m_store;
    QMap<QString, QByteArray> m_values;
    store::KeyMirror m_mirror;
};

/// The error of every operation while no target is set.
Error backupsOff();

} // namespace qd::backup
