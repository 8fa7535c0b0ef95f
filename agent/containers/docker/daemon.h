// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/docker/connection.h"
#include "agent/host/systemd/client.h"

#include <QFileSystemWatcher>

namespace qd::docker {

/// The node's dockerd as a process and a unit: whether it runs, and how to start and reach it.
///
/// Any connection to the socket of a daemon that is stopped, stopping or failing to start would
/// activate docker.service. So only start() may start it, and open() checks the unit first.
class Daemon : public QObject {
    Q_OBJECT
public:
    struct Paths {
        QString socket = QStringLiteral("/run/docker.sock");
        QString pidFile = QStringLiteral("/run/docker.pid");
        /// The service manager that runs dockerd: the unit engine in a local node, else systemd.
        QString manager = QStringLiteral("/run/systemd/private");
    };

    static bool isInstalled();

    /// Does nothing until watch() or start() is called.
    explicit Daemon(Paths paths);

    /// Emits processFound() from now on.
    void watch();
    bool hasProcess() const;
    /// Connects if the daemon serves requests.
    Task<Connection> open();
    /// One request on its own connection.
    Task<QJsonValue>
    call(Request request, std::chrono::milliseconds timeout = Connection::kDefaultTimeout);
    /// Ends once docker.service is active.
    Task<> start();

Q_SIGNALS:
    /// The PID file names a live dockerd. May be emitted several times for one process.
    void processFound();

private:
    void checkPidFile();
    systemd::Client &manager();
    /// The SubState of docker.service; "dead" without a service manager.
    Task<QString> unitState();

    Paths m_paths;
    std::unique_ptr<QFileSystemWatcher> m_watcher;
    std::unique_ptr<systemd::Client> m_manager;
};

} // namespace qd::docker
