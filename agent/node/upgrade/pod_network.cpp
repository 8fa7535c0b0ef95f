// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/upgrade/pod_network.h"

#include "agent/cluster/control/interfaces.h"
#include "agent/kube/kinds/replication.h"
#include "agent/network/overlay/backend_switch.h"
#include "agent/network/overlay/engine/flannel_options.h"
#include "agent/network/overlay/engine/network_config.h"
#include "agent/node/setup/network_setup.h"
#include "agent/node/setup/setup.h"
#include "shared/protocol/health/problems.h"
#include "shared/protocol/model/etcd_error.h"

namespace qd::upgrade {

PodNetwork::PodNetwork(const operations::Context &context)
    : m_context(context)
    , m_config(context.agent.store, network::kDefaultPrefix + "/config")
    , m_verdict(context.agent.store, network::kUnencryptedKey)
{
}

/// The other back ends cannot be switched, and are an admin's own choice. The mesh encrypts.
bool PodNetwork::isExposed() const
{
    const auto config = network::parseNetworkConfig(m_config.all().value({}));
    const bool isPlain =
        config && (config->backend == network::Backend::Vxlan || config->isSwitching);
    return isPlain && !m_context.config.isOnMesh &&
           std::ranges::any_of(
               m_context.agent.membership.members(), node::isPublicAddress,
               &control::Member::address);
}

bool PodNetwork::awaitsSwitch() const
{
    const auto config = network::parseNetworkConfig(m_config.all().value({}));
    return config && !config->isSwitching && m_verdict.all().isEmpty() && isExposed();
}

Task<> PodNetwork::trySwitch()
{
    // This is stored first, so that no later leader makes a second attempt.
    store::StoreClient &store = m_context.agent.store;
    const auto begun =
        store::putRequest(network::kUnencryptedKey, "The switch to WireGuard has not ended");
    QD_CO_TRY(co_await operations::commit(store, store::ifUnchanged(begun, 0)));

    const auto switched = co_await switchIfHarmless();
    if (switched)
        co_return {};
    const auto why = store::putRequest(network::kUnencryptedKey, switched.error().text().toUtf8());
    co_return co_await operations::commit(store, why);
}

Task<> PodNetwork::switchIfHarmless()
{
    store::StoreClient &store = m_context.agent.store;
    const auto allowed = co_await store::quorumGet(store, network::kDefaultPrefix + "/allowed");
    if (!isOkOrKeyNotFound(allowed))
        co_return fail(allowed.error());
    if (allowed && !allowed->node.value.trimmed().isEmpty())
        co_return fail(
            code::conflict, "Outside hosts have routes to the pods, which WireGuard would close");

    // Replication moves into the tunnel, where a host's firewall may refuse it.
    const kube::Kind volumeKind = kube::findResource("PersistentVolume")->kind;
    for (const auto &[key, volume] : m_context.kubernetes.state().all(volumeKind)) {
        if (kube::kinds::isReplicated(*volume))
            co_return fail(
                code::conflict, "With WireGuard, the nodes' firewalls must admit the ports of "
                                "replicated volumes on flannel-wg");
    }

    // The switch checks every node's kernel and handshakes before it moves traffic, and then
    // probes, and rolls back.
    const QCborMap request =
        api::toMap(api::NetworkBackend{.name = "wireguard", .needsKernel = true});
    QD_CO_TRY(co_await node::callOwnAgent(
        m_context.config, api::kNetworkSetBackend.name, request, kDeadlineMs));
    co_return {};
}

QList<HealthProblem> PodNetwork::problems() const
{
    const QByteArray verdict = m_verdict.all().value({});
    if (verdict.isEmpty() || verdict == network::kChosenByAdmin || !isExposed())
        return {};
    return {health::problemOf(
        "overlay.public", HealthProblem::Severity::Warning, {"overlay", "overlay"},
        QString::fromUtf8(verdict))};
}

} // namespace qd::upgrade
