// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/async/task.h"

#include <QDateTime>
#include <QJsonObject>
#include <QSet>

/// Finds the unit that owns a container. Docker does not record it, and a container is not in its
/// unit's cgroup. The `docker` client that runs or attaches to the container is.
namespace qd::docker {

/// What the command line of a client says about its containers.
struct ClientCommand {
    QStringList containers; ///< names or ID prefixes
    QString image;          ///< of `run` or `create` without --name
    QStringList command;    ///< what follows that image
};

struct ClientProcess {
    qint32 pid = 0;
    QDateTime started;
    QString unit; ///< empty: it is not part of a service
    ClientCommand command;
};

/// Nothing unless `arguments` is a `docker run`, `create`, `start` or `attach`.
std::optional<ClientCommand> parseClientCommand(const QStringList &arguments);

/// The service that the text of /proc/PID/cgroup names; empty if there is none.
QString serviceFromCgroups(const QByteArray &text);

/// The client of an inspected container; null if there is none, or if it is ambiguous. A client
/// that names no container matches by image and command, unless its PID is in `taken`.
const ClientProcess *findClient(
    const QJsonObject &inspect, const QList<ClientProcess> &clients, const QSet<qint32> &taken);

/// Reads /proc on a worker thread.
Task<QList<ClientProcess>> listClientProcesses();

} // namespace qd::docker
