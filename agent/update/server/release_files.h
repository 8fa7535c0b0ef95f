// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/node_lookup.h"
#include "agent/update/server/stored_state.h"
#include "shared/async/file_worker.h"
#include "shared/async/shared_tasks.h"
#include "shared/protocol/api/methods/releases.h"

#include <QDeadlineTimer>

namespace qd::update::server {

struct FileDigests {
    QString sha256;
    QString sha1;
    QString imageSha256; ///< of what follows a release header
};
/// Blocks, and syncs the file.
Result<FileDigests> digestFile(const QString &path, const CancelFlag &cancelled);

/// This node's copies of release files. A file that is named by its hash is complete and synced.
/// Each node repairs and deletes only its own copies.
class ReleaseFiles : public QObject {
public:
    ReleaseFiles(const control::FeatureContext &context, StoredState &stored);
    ~ReleaseFiles() override;

    /// A path for a new file of this size. The file is deleted with the last copy of the pointer.
    Result<std::shared_ptr<const QString>> stage(qint64 sizeBytes);
    /// Moves a staged, verified file into place, and keeps it while it is being published.
    Task<> adopt(QString path, const QString &sha256);
    /// Serves release.fetch.
    Task<> prefetch(api::ReleaseFetch request);
    /// Serves release.read.
    Task<api::ReleaseChunk> readLocal(api::ReleaseRange range);
    /// From any holder. Keeps trying for a while if none can be reached.
    Task<QByteArray> read(QString sha256, qint64 offset, qint64 size);
    /// Starts a round of repairs and deletions, unless one is running.
    void maintain();
    /// Whether a file may still have to be deleted.
    bool hasFiles() const;
    QString pathOf(const QString &sha256) const { return m_directory + '/' + sha256; }

private:
    const ReleaseRecord *recordOf(const QString &sha256) const;
    QStringList liveCopies(const ReleaseRecord &release) const;
    void keep(const QString &sha256);
    bool isMyTurn(const ReleaseRecord &release);
    Task<bool> isIntact(QString sha256);
    Task<> fetch(QString sha256, qint64 sizeBytes, QString source);
    Task<> listCopy(QString sha256, bool hasFile);
    Task<> repair(ReleaseRecord release);
    QStringList unusedFiles() const;
    Task<> runMaintenance();

    control::NodeLookup m_nodes;
    StoredState &m_stored;
    QString m_directory;
    QString m_lastSource;
    QHash<QString, QDateTime> m_verified;   ///< the files' modification times when they were hashed
    QHash<QString, QDeadlineTimer> m_kept;  ///< files that the catalog does not list here yet
    QHash<QString, QDeadlineTimer> m_turns; ///< when this node next tries to add a copy
    SharedTasks<bool> m_checks;
    TaskHandle m_maintenance;
};

} // namespace qd::update::server
