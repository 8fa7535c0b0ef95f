// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/access/service.h"
#include "agent/cluster/membership/state_lock.h"
#include "agent/network/overlay/driver/kernel_monitor.h"
#include "agent/node/services.h"
#include "shared/async/task.h"
#include "shared/base/single_shot_timer.h"

namespace qd::node {

/// The agent of a cluster node: its state directory, its certificate and its services. A subclass
/// for each role provides the backend, and orders the steps of startup and shutdown.
class Node : public QObject {
    Q_OBJECT
public:
    /// On success, `ready` or `failed` has been emitted or will be.
    /// code::denied: it was removed from its cluster; code::conflict: another agent uses the state
    /// directory; code::io: the disk, or an address that is in use.
    virtual Result<void> start() = 0;
    /// Hands over leadership, if it has any. Calls `done` once.
    virtual void stop(std::function<void()> done) = 0;
    /// Before stop(), if the agent starts again at once. It takes at most 1.5 s.
    Task<> prepareRestart();

    const NodeIdentity &identity() const { return m_identity; }
    /// Once the node is ready.
    Backend &backend() { return *m_backend; }
    const security::Credentials &credentials() const { return m_credentials; }
    Services &services() { return *m_services; }

Q_SIGNALS:
    void ready();
    /// The process must exit with an error.
    void failed(const qd::Error &why);
    /// This node was removed from its cluster and has stopped its units. The process must exit.
    void removed();
    void restartAsked();

protected:
    explicit Node(Config config);

    Result<void> lockStateDirectory();
    /// Needs the identity, the credentials and the backend.
    void createServices(
        const std::optional<security::Authority> &authority,
        const std::optional<http::TlsContext> &tls);
    /// Each subclass's destructor calls this, because the services use its store.
    void destroyServices();
    /// `role` ends the log message.
    void reportReady(const QString &role);
    /// Stops the units, then emits `removed`.
    void leaveCluster();
    /// Restarts the agent if the machine's address has been replaced, unless a setting fixes it.
    void checkAddress();

    // The remaining steps are those of a node that holds the CA's key, which a worker does not.

    /// Locks the state directory and loads the identity.
    Result<void> enterStateDirectory();
    /// The settings override the stored addresses of the etcd API and the control port.
    void applyClientAddresses();
    void persistIdentity() const;
    /// Completes an interrupted change of the CA, and renews the certificate if that is due.
    Result<void> loadMemberCredentials();
    /// Creates the services and the access service, but starts neither.
    Result<void> createMemberServices(const access::Service::Cluster &cluster);
    /// Whether the certificate on disk was renewed. Logs a failure.
    bool renewIfDue(const QDateTime &now) const;
    /// The certificate of --auto-tls has the node's dates, and is issued only at startup.
    void restartForAutoTls();

    Config m_config;
    NodeIdentity m_identity;
    security::Credentials m_credentials;
    SystemClock m_clock;
    std::unique_ptr<Backend> m_backend;
    std::unique_ptr<access::Service> m_access; ///< null on a worker
    std::unique_ptr<Services> m_services;

private:
    Result<void> watchAddress();

    std::unique_ptr<StateLock> m_lock;
    bool m_followsAddress = m_config.address.isEmpty();
    SingleShotTimer m_addressCheck{[this] { checkAddress(); }, 1'000};
    std::unique_ptr<network::KernelMonitor> m_addressMonitor;
};

} // namespace qd::node
