// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/app_transfers/project.h"
#include "shared/formats/tree/tree.h"

namespace qd::project {

Result<void> resultOf(const tree::Failure &failure);

/// The node's file tool, in one pod.
struct FileTool {
    using Sink = std::function<tree::Failure(std::string_view bytes)>;

    kubeclient::Client client;
    QString ns;
    QString pod;
    QString container;

    /// `verb` is "list" or "read".
    Task<> receive(QString verb, QString path, Sink sink) const;
    /// `arguments` are those of "write".
    Task<> send(QStringList arguments, std::vector<tree::Entry> entries, Progress progress) const;
    /// Fails as a send() of that many bytes to `directory` would fail for lack of room.
    Task<> checkRoom(const QString &directory, qint64 bytes) const;
};

/// Runs `work` in a temporary pod that has only the tool. `spec` has its volumes and placement.
Task<> withToolPod(
    kubeclient::Client client, QString ns, QJsonObject spec, QJsonArray mounts,
    std::function<Task<>(FileTool)> work);
/// Those that interrupted clients have left. Otherwise, they end after two idle minutes.
Task<> removeToolPods(kubeclient::Client client, QString ns);

} // namespace qd::project
