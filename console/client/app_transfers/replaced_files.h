// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/app_transfers/file_tool.h"
#include "console/client/app_transfers/upload_plan.h"

#include <QDateTime>

/// Keeps the files that uploads replace or delete. Those of one upload are in the claim's directory
/// replaced/ID, which no service mounts.
namespace qd::project {

/// As long as the trash keeps a volume.
inline constexpr std::chrono::days kReplacedFilesLifetime{7};

/// Whether a path in the claim is one of those directories, or below one.
bool isReplacedPath(const std::string &path);
/// Before `entries` are sent: keeps the files that they replace or delete. Returns a note for the
/// user, which is empty if there are none.
Task<QString>
keepReplaced(FileTool tool, const std::vector<tree::Entry> *entries, const RemoteFiles *remote);
/// Deletes those that have been kept long enough.
Task<> expireReplaced(FileTool tool, const RemoteFiles *remote);

struct ReplacedFile {
    QString upload; ///< its ID
    QString path;   ///< as in the Compose file
    qint64 size = 0;
    QDateTime keptUntil;
};

Task<QList<ReplacedFile>> listReplaced(kubeclient::Client client, QString ns);
/// Writes the files of one upload below a new local directory.
Task<> fetchReplaced(kubeclient::Client client, QString ns, QString upload, QString directory);
Task<> deleteReplaced(kubeclient::Client client, QString ns, QString upload);

} // namespace qd::project
