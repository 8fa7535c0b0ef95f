// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/config/config.h"
#include "agent/cluster/control/control_service.h"
#include "agent/cluster/control/feature.h"
#include "agent/cluster/membership/identity.h"
#include "agent/fleet/http/api.h"
#include "agent/fleet/http/server.h"
#include "agent/fleet/leases/boot_clock.h"
#include "agent/fleet/service.h"
#include "agent/node/backend.h"
#include "agent/node/events/service.h"
#include "agent/store/etcd_api/discovery/token_pages.h"
#include "agent/store/etcd_api/service.h"
#include "agent/store/v2/public_store.h"
#include "agent/update/lock/rebooter.h"

namespace qd::access {
class Service;
}

namespace qd::node {

/// The unit engine's socket. Empty: the machine's message bus.
QString engineSocket(const Config &config);

/// What a member offers the world once it takes part in consensus: the control protocol, etcd's
/// API, fleet. Each is made here and handed what it needs of the others.
class Services final : public QObject {
    Q_OBJECT
public:
    /// All of it must outlive the services.
    struct Core {
        Backend &backend;
        const Clock &clock;
    };
    Services(
        const Config &config, const NodeIdentity &identity,
        const security::Credentials &credentials,
        const std::optional<security::Authority> &authority,
        const std::optional<http::TlsContext> &tls, const Core &core);
    ~Services() override;

    /// code::io: an address that is taken.
    /// A worker has no access service, and serves neither the etcd API nor the fleet API itself.
    Result<void> start(access::Service *access);
    /// code::conflict: something would be forgotten if the agent started anew now.
    Result<void> mayRestart() const;
    control::ControlService &control() { return m_control; }
    fleet::Service &fleet() { return m_fleet; }

Q_SIGNALS:
    /// Somebody who may asks the agent to start anew.
    void restartAsked();

private:
    /// A reboot, as the unit engine of this machine does it.
    class EnginePower final : public update::PowerDriver {
    public:
        explicit EnginePower(fleet::UnitBackend &engine)
            : m_engine(engine)
        {
        }
        void reboot(std::function<void(const Result<void> &)> done) override
        {
            m_engine.start(QStringLiteral("reboot.target"), std::move(done));
        }

    private:
        fleet::UnitBackend &m_engine;
    };

    void addAgentMethods();
    Result<void> restartSoon();
    void watchBoot();
    Result<void> useFixture();
    Result<void> startDiscovery();
    void startFleetServer();

    Config m_config;
    Core m_core;
    qint64 m_startedUs;
    MemberInfo m_self;
    control::ControlService m_control;
    events::Service m_events;
    fleet::BootClock m_fleetClock;
    fleet::Service m_fleet;
    std::vector<control::Feature> m_features;
    std::unique_ptr<rpc::Collection<Unit>> m_fixture;
    EnginePower m_power;
    update::Rebooter m_rebooter;
    PublicStore m_publicStore;
    etcd::Service m_etcd;
    fleet::v1::Api m_fleetApi;
    fleet::v1::Server m_fleetServer;
    std::unique_ptr<etcd::TokenPages> m_tokens; ///< set: there is a discovery service
};

} // namespace qd::node
