// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/simulation/operations/workflows/access.h"

#include "agent/cluster/access/service.h"
#include "agent/store/peer/network.h"

void qd::opsim::useAccess(Agent &agent)
{
    if (agent.context->access)
        return;
    auto network =
        std::make_unique<peer::Network>(security::Credentials(), 1, 1, peer::Network::Receivers());
    access::Service::Cluster cluster{agent.store, *network, agent.clock};
    cluster.roster = [] { return access::Roster(); };
    auto service = std::make_unique<access::Service>(access::LocalCa::Setup(), cluster);
    if (const auto loaded = service->reloadCertificate(); !loaded)
        violated(loaded.error().text());
    agent.context->access = service.get();
    agent.parts.push_back(std::move(network));
    agent.parts.push_back(std::move(service));
}

qd::Result<void> qd::access::LocalCa::load()
{
    static const auto authority = security::Authority::create("simulated");
    QD_TRY(authority);
    m_authority = authority;
    m_registry.setCredentials(m_credentials);
    m_registry.start();
    return {};
}

qd::Task<QByteArray>
qd::access::Service::certify(security::Identity identity, QByteArray, QByteArray)
{
    co_await opsim::sleepBetween(1, 50);
    co_return "the certificate of " + identity.name.toUtf8();
}
