// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/backup/engine/records.h"
#include "shared/os/process.h"

namespace qd::backup {

/// Fails with the package to install.
Result<void> requireRestic();

/// One restic repository. It must outlive its tasks. For the errors, see engine/restic_error.h.
class Repository {
public:
    /// `workDirectory` receives restic's cache and temporary files.
    Repository(api::BackupTarget location, QString workDirectory);
    /// The target's repository for manifests, the store, the CA, images and releases.
    static Repository ofCluster(api::BackupTarget target, const QString &workDirectory);
    /// On the cluster's repository: that of a volume, whose password opens nothing else.
    Task<Repository> ofVolume(QString name);

    const api::BackupTarget &location() const { return m_location; }

    /// For a job that holds the cluster's lock. It marks its restic locks, also in volumes'
    /// repositories. Only one job runs at a time, so a lock that already has the mark is stale.
    void markLocks(const QString &series) { m_lockMark = "quarterdeck-" + series.toLatin1(); }
    /// Removes those locks, and the ones that restic considers stale.
    Task<> unlock() const;

    Task<Contents> list() const;
    Task<Contents> listOrCreate() const;

    struct Source {
        QString directory;
        QStringList paths;   ///< relative to it
        bool isLive = false; ///< files may be deleted meanwhile
        QStringList tags = {};
        /// The snapshot whose files are not read again unless their metadata differs. By default,
        /// restic chooses it; empty: none.
        std::optional<QString> parent = {};
        std::function<Result<void>()> check = {}; ///< called repeatedly; an error interrupts restic
    };
    Task<api::VolumeSnapshot> save(Source source, QString series) const;
    Task<> commit(Manifest manifest) const;
    Task<> addRevocations(QStringList ids, QString series) const;
    Task<QStringList> snapshotTags(QString snapshot) const;
    /// Reads and authenticates every byte of a snapshot.
    Task<> verify(QString snapshot) const;
    /// Replaces `directory` with the snapshot's files, durably. Works on a read-only target.
    /// `only` limits it to one directory of the snapshot.
    Task<> restore(QString snapshot, QString directory, QString only = QString()) const;
    /// `prunes`: also frees the space.
    Task<> forget(QStringList snapshots, bool prunes) const;
    /// Frees the space of the data that no snapshot uses, as far as the target has room to do so.
    Task<> prune() const;
    /// These write to the descriptor `output`, and wait while that is full. `path` is absolute.
    /// A line of JSON for the snapshot, for `path`, and for each of its entries.
    Task<> listFiles(QString snapshot, QString path, bool isRecursive, int output) const;
    /// The bytes of a file, or a tar archive of a directory's entries with their whole paths.
    Task<> dump(QString snapshot, QString path, int output) const;

private:
    /// Deletes only the packs that are entirely unused, which needs almost no room.
    Task<> pruneInPlace() const;
    Task<> readInto(QStringList arguments, int output) const;
    Task<QByteArray> query(QStringList arguments) const;
    Task<os::Output> runOnce(os::Command command) const;
    /// Removes stale locks if they are in the way. `acceptedStatus` counts as success too.
    Task<os::Output> run(os::Command command, int acceptedStatus = 0) const;
    /// As run(), for a command that adds to the repository.
    Task<os::Output> write(os::Command command, int acceptedStatus = 0) const;

    api::BackupTarget m_location;
    QString m_workDirectory;
    QByteArray m_masterKey;
    QByteArray m_lockMark; ///< the host name that restic sees; empty: the real one
};

Task<> removeDirectory(const QString &path);

} // namespace qd::backup
