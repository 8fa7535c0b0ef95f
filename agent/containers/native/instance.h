// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/event_sink.h"
#include "agent/containers/native/container_units.h"
#include "agent/containers/native/monitor_link.h"
#include "agent/containers/native/network_sandbox.h"
#include "agent/containers/native/record.h"
#include "shared/base/clock.h"
#include "shared/base/single_shot_timer.h"

namespace qd::trash {
class NodeTrash;
}

namespace qd::nativeruntime {

/// What the containers of a node share. It outlives them.
struct Services {
    Layout layout;
    const Clock &clock;
    control::EventSink &events;
    ContainerUnits units;
    NodeNetwork network;
    QThreadPool workers;
    trash::NodeTrash *trash = nullptr; ///< the runtime's; set before any container is loaded

    /// Records a warning event.
    void report(const QString &container, const Error &error) const;
};

/// The life cycle of one container. Its operations run one at a time, and must not be cancelled
/// except when the agent stops. The next agent completes or undoes what was interrupted.
class Instance : public QObject {
    Q_OBJECT
public:
    Instance(Services &services, Record record);

    const Record &record() const { return m_record; }
    const monitor::Status &status() const { return m_status; }
    Container container() const { return toContainer(m_record, m_status, m_sandbox.address()); }
    /// Whether it has been removed, or its creation has failed.
    bool isRemoved() const { return m_isRemoved; }

    /// Creates and starts the container. Leaves nothing if that fails or `caller` has expired,
    /// except that a pod's container that runc cannot start remains, exited and with the error.
    Task<> create(std::weak_ptr<void> caller, bool attaches);
    /// The output FIFO, after create() with `attaches`. Its reader sets the container's pace.
    FileDescriptor takeOutput() { return std::move(m_output); }
    /// Takes over a stored container. The status is current when this returns.
    Task<> recover(bool isCommitted, bool hasRebooted);
    Task<> act(api::ContainerAction action);
    /// Sends the stop signal once, and SIGKILL at the earliest deadline. Does not wait.
    void requestStop(int timeoutSeconds) const;
    /// Redirects the copy of the output to takeOutput(), and opens takeInput() if asked to.
    Task<> attach(bool withInput);
    FileDescriptor takeInput() { return std::move(m_input); }
    /// The container's input ends when the result is closed. Invalid if it has none, or has exited.
    FileDescriptor openOnlyInput() const;
    void resizeTerminal(int columns, int rows) const;
    /// Call this on monitorExited().
    Task<> handleMonitorExit();

Q_SIGNALS:
    /// container() or isRemoved() has changed.
    void changed();
    /// Also when a failed restart is due to be tried again.
    void monitorExited();
    /// Wakes the operations that wait.
    void stateUpdated();

private:
    Task<> exclusively(Task<> operation);
    Task<> createAndStart(std::weak_ptr<void> caller);
    Task<> perform(api::ContainerAction action);
    Task<> start();
    Task<> launch();
    Task<> stop(int timeoutSeconds);
    Task<> setPaused(bool paused);
    Task<> openStreams(bool withInput);
    Task<> remove();
    Task<> trashVolumes();
    Task<> cleanUp(bool hasRebooted = false);
    Task<> cleanUpAndRestart(bool hasRebooted);
    Task<> waitForMonitor(std::function<bool()> condition, std::chrono::seconds timeout);
    void readReport();
    void setStatus(const monitor::Status &status);
    tl::unexpected<Error> wrongState(const char *problem) const;

    Services &m_services;
    const Record m_record;
    NetworkSandbox m_sandbox;
    MonitorLink m_link;
    /// What clients see. It is Exited only after the ports and the address have been released.
    monitor::Status m_status;
    /// The last report of the current monitor.
    std::optional<monitor::Status> m_report;
    FileDescriptor m_output;
    FileDescriptor m_input;
    SingleShotTimer m_retryTimer{[this] { Q_EMIT monitorExited(); }};
    bool m_attaches = false;         ///< the next start creates the output FIFO
    bool m_isRestartPending = false; ///< the restart policy applies, but the start has failed
    bool m_needsCleanUp = false;
    bool m_isBusy = false;
    bool m_isRemoved = false;
};

} // namespace qd::nativeruntime
