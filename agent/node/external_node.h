// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/access/service.h"
#include "agent/cluster/membership/state_lock.h"
#include "agent/node/external_backend.h"
#include "agent/node/services.h"
#include "agent/store/peer/network.h"

namespace qd::node {

/// Whether the settings or the state directory name an external etcd.
bool usesExternalEtcd(const Config &config);

/// initCluster() for an external etcd, whose prefix must be empty. Remembers the settings.
Task<NodeIdentity> initExternalCluster(Config config);

/// An agent whose store is an external etcd. It has a voter's rights and services, but no log.
class ExternalNode final : public QObject {
    Q_OBJECT
public:
    explicit ExternalNode(Config config);
    ~ExternalNode() override;

    /// On success, `ready` or `failed` follows. The services start even if etcd is unavailable.
    Result<void> start();
    void stop(std::function<void()> done);

Q_SIGNALS:
    void ready();
    /// The process must exit with an error.
    void failed(const qd::Error &why);
    /// This node was removed from its cluster, and has stopped its units.
    void removed();
    void restartAsked();

private:
    Result<void> enterStateDirectory();
    Result<ExternalEtcdOptions> etcdOptions() const;
    bool mayCreateCluster() const;
    void loadFinished(const std::optional<Error> &error);
    void startServicesOnce();
    Result<void> startServices();
    security::Subject subject() const;
    void renewCertificate();
    void wasRemoved();
    Task<> handOver();

    Config m_config;
    NodeIdentity m_identity;
    SystemClock m_clock;
    QTimer m_certificateTimer;
    bool m_hasTriedServices = false;

    // In the order in which they depend on each other.
    std::unique_ptr<StateLock> m_lock;
    std::unique_ptr<externalstore::EtcdClient> m_client;
    std::unique_ptr<externalstore::ExternalStore> m_store;
    std::unique_ptr<externalstore::NodeRecords> m_nodes;
    std::unique_ptr<ExternalBackend> m_backend;
    std::unique_ptr<peer::Network> m_network; ///< the access service needs one; it has no peers
    std::unique_ptr<access::Service> m_access;
    std::unique_ptr<Services> m_services;
};

} // namespace qd::node
