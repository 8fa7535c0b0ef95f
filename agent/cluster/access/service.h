// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/access/gatekeeper.h"
#include "agent/cluster/access/local_ca.h"
#include "agent/cluster/access/node_releases.h"
#include "agent/cluster/access/registry.h"
#include "agent/cluster/access/worker_access.h"
#include "shared/base/single_shot_timer.h"
#include "shared/net/rpc/methods.h"

#include <QObject>
#include <QTimer>

namespace qd::control {
class ControlService;
}
namespace qd::peer {
class Network;
}

namespace qd::access {

/// Connects the module to both TLS ports and serves the access.* methods.
class Service : public QObject {
    Q_OBJECT
public:
    struct Cluster {
        store::StoreClient &store;
        peer::Network &network;
        const Clock &clock;
        std::function<Roster()> roster;
        std::function<quint64()> leader;
        LocalCa::UseKey useCaKey;
        bool usesPeerPort = true; ///< false on an external etcd
    };
    Service(LocalCa::Setup setup, const Cluster &cluster);

    /// Call it before the event loop accepts a connection. `control` must stay valid until stop().
    Result<void> start(control::ControlService &control);
    void stop();

    void membersChanged() { m_registry.refreshRoster(); }
    /// Puts the node's certificate on disk into use, without a restart.
    Result<void> reloadCertificate() { return m_ca.load(); }
    const security::Credentials &credentials() const { return m_ca.credentials(); }

    /// For other listeners that accept the consoles' certificates.
    rpc::Gate &gate() { return m_gate; }
    const Result<security::Authority> &installedCa() const { return m_ca.installed(); }
    /// code::conflict while the CA is being replaced.
    Result<security::Authority> issuer() const { return m_ca.issuer(); }
    /// Issues and records a console's certificate for a key that the agent holds. Returns
    /// `existing` instead while that is good. code::denied if the key was revoked.
    Task<QByteArray> certify(security::Identity identity, QByteArray keyPem, QByteArray existing);
    /// Revokes every console's key with this name.
    Task<> revokeNamed(QString name);
    /// Issues and records a certificate of single sign-on, and deletes the records of expired ones.
    Task<QByteArray> certifySession(QString name, QString role, QString csr, QDateTime expires);
    Task<> revokeSessions();
    /// Every node's release. Empty until the records have been read; after that it may lag, as any
    /// mirror does. See node_releases.h.
    std::optional<QList<NodeRelease>> nodeReleases() const;
    bool isEveryNodeUpgraded() const;
    Registry &registry() { return m_registry; }
    /// Valid between start() and stop().
    WorkerAccess &workers() { return *m_workers; }

Q_SIGNALS:
    /// The gate may now refuse a certificate that it has admitted.
    void rulesChanged();
    /// installedCa() may have changed.
    void caInstalled();
    /// nodeReleases() may have changed.
    void nodeReleasesChanged();

private:
    void addMethods(rpc::Methods &methods);
    void useCredentials();
    void enforce();
    void noteConnections();
    void publish();
    api::CaRotation progress() const;
    Result<security::Peer> consoleOf(const rpc::Caller &caller) const;
    qint64 now() const { return m_clock.wallUs() / 1'000'000; }

    Task<api::Listing<AccessEntry>> list(rpc::Caller caller);
    Task<api::Revocation> revoke(api::RevokeRequest request);
    Task<api::RenewedCertificate> renew(rpc::Caller caller);
    Task<api::CaRotation> rotate(rpc::Caller caller);
    Result<api::CaKey> handOverKey(const rpc::Caller &caller, const QString &caId) const;
    Task<> recordPairing(QByteArray certificatePem);

    peer::Network &m_network;
    bool m_usesPeerPort;
    store::StoreClient &m_store;
    const Clock &m_clock;
    QString m_machineId;
    control::ControlService *m_control = nullptr;
    Registry m_registry;
    Gatekeeper m_gate;
    LocalCa m_ca;
    std::unique_ptr<WorkerAccess> m_workers;
    rpc::Collection<AccessEntry> m_rows;
    QTimer m_rosterTimer;
    QTimer m_seenTimer;
    SingleShotTimer m_publishTimer{[this] { publish(); }};
    QObject m_calls; ///< owns the running handlers; declared last, so they are cancelled first
};

} // namespace qd::access
