// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/async/task.h"
#include "shared/base/error_equality.h"
#include "shared/protocol/api/methods/containers.h"

namespace qd::containers {

/// The streams of a command in a container, of a container, or of its log. Destroying it detaches.
/// It emits nothing before control returns to the event loop.
class Attachment : public QObject {
    Q_OBJECT
public:
    /// Queues input. inputWritten() reports the progress. By default, these three do nothing.
    virtual void write(const QByteArray & /*bytes*/) {}
    virtual void closeInput() {}
    virtual void resize(int /*columns*/, int /*rows*/) {}
    /// Stops reading output while the receiver is behind.
    virtual void setPaused(bool paused) = 0;

Q_SIGNALS:
    void output(const QByteArray &bytes, bool isStandardError);
    void inputWritten(qint64 bytes);
    /// Emitted once, after all output: with the exit code, or without one for the log of a
    /// container that is still running.
    void finished(const qd::Result<std::optional<int>> &exitCode);
};

struct Started {
    Container container;
    /// With ContainerRun::attach, the output from its first byte. While it is paused, the
    /// container's writes block.
    std::unique_ptr<Attachment> output;
};

/// Cumulative counters of a running container.
struct Counters {
    qint64 cpuUs = 0;
    qint64 memoryBytes = 0;
    qint64 memoryLimitBytes = 0;
    qint64 receivedBytes = 0;
    qint64 sentBytes = 0;
    qint64 processes = 0;
    qint64 oomKills = 0; ///< processes that the kernel has killed for lack of memory
};

/// A container runtime on this node. `id` is a full ID from containers(). Requests have been
/// validated for syntax; their `name` and `node` fields are already resolved.
class Runtime : public QObject {
    Q_OBJECT
public:
    /// "docker" or "native".
    virtual QString name() const = 0;
    /// The current containers, without `node` and `nodeName`. Never starts a daemon.
    virtual QList<Container> containers() const = 0;
    /// Ends once the process runs, or has already exited.
    virtual Task<Started> run(api::ContainerRun request) = 0;
    virtual Task<> act(QString id, api::ContainerAction action) = 0;
    /// The runtime's description of the container, as JSON.
    virtual Task<QString> inspect(QString id) = 0;
    virtual Task<std::unique_ptr<Attachment>> logs(QString id, api::ContainerLogs request) = 0;
    virtual Task<std::unique_ptr<Attachment>> exec(QString id, api::ContainerExec request) = 0;
    virtual Task<Counters> counters(QString id) = 0;
    /// The names of the running containers that lack a limit, by the cause. Those of pods too.
    virtual QMultiMap<QString, QString> unenforcedLimits() const { return {}; }

Q_SIGNALS:
    /// containers() has changed.
    void changed();
};

} // namespace qd::containers
