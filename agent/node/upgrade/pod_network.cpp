// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/upgrade/pod_network.h"

#include "agent/cluster/control/interfaces.h"
#include "agent/network/overlay/backend_switch.h"
#include "agent/network/overlay/engine/flannel_options.h"
#include "agent/network/overlay/engine/network_config.h"
#include "agent/node/setup/setup.h"
#include "agent/operations/ingress/engine/table.h"
#include "shared/protocol/health/problems.h"
#include "shared/protocol/model/etcd_error.h"

#include <QHostAddress>

namespace qd::upgrade {
namespace {

/// A switch of the back end waits for every node.
constexpr int kSwitchDeadlineMs = 180'000;

/// The nodes of a local cluster share one machine, and call each other at loopback addresses.
bool spansMachines(const QList<control::Member> &members)
{
    return members.size() > 1 && std::ranges::none_of(members, [](const control::Member &member) {
               return QHostAddress(member.address).isLoopback();
           });
}

} // namespace

PodNetwork::PodNetwork(const operations::Context &context)
    : m_context(context)
    , m_config(context.agent.store, network::kDefaultPrefix + "/config")
    , m_verdict(context.agent.store, network::kUnencryptedKey)
    , m_ingress(context.agent.store, ingress::kSettingsKey)
{
}

bool PodNetwork::needsEncryption() const
{
    if (m_context.config.isOnMesh || m_verdict.all().value({}) == network::kChosenByAdmin ||
        !spansMachines(m_context.agent.membership.members()))
        return false;
    // Without a pod network, only the ingress carries users' data between the nodes.
    if (m_config.all().isEmpty())
        return !m_ingress.all().isEmpty();
    const auto config = network::parseNetworkConfig(m_config.all().value({}));
    return !config || config->backend != network::Backend::WireGuard || config->isSwitching ||
           !config->nodeTraffic.has_value();
}

bool PodNetwork::wasInterrupted() const
{
    return m_verdict.all().value({}).startsWith(network::kInterruptedPrefix);
}

void PodNetwork::decide(operations::Step &step)
{
    const qsizetype nodeCount = m_context.agent.membership.members().size();
    if (std::exchange(m_nodeCount, nodeCount) != nodeCount || m_verdict.all().isEmpty()) {
        m_backoff.reset();
        m_nextAttemptMs = 0;
    }

    // The nodes report an unfinished switch. It may be an admin's, and still running.
    const auto config = network::parseNetworkConfig(m_config.all().value({}));
    if (!needsEncryption() || (config && config->isSwitching) || wasInterrupted())
        return;
    if (step.monotonicMs < m_nextAttemptMs)
        step.repeatIn(m_nextAttemptMs - step.monotonicMs);
    else
        step.act("pod network", trySwitch(), kSwitchDeadlineMs);
}

Task<> PodNetwork::trySwitch()
{
    const auto switched = co_await switchIfHarmless();
    m_nextAttemptMs = m_context.agent.clock.monotonicMs() + m_backoff.next().count();
    if (switched || !needsEncryption() || wasInterrupted())
        co_return {};

    const QByteArray cause = switched.error().text().toUtf8();
    if (m_verdict.all().value({}) == cause)
        co_return {};
    // The condition keeps an admin's choice, or an interruption, that has not arrived here yet.
    const auto why =
        store::ifUnchanged(store::putRequest(network::kUnencryptedKey, cause), m_verdict.indexOf());
    co_return co_await operations::commit(m_context.agent.store, why);
}

Task<> PodNetwork::switchIfHarmless()
{
    // The mirror can lag behind a switch that has just failed.
    const auto verdict = co_await store::quorumGet(m_context.agent.store, network::kUnencryptedKey);
    if (!isOkOrKeyNotFound(verdict))
        co_return fail(verdict.error());
    if (verdict && verdict->node.value.startsWith(network::kInterruptedPrefix))
        co_return {};

    const bool hasTunnel = network::backendNameIn(m_config.all().value({})) == u"wireguard";
    const auto allowed =
        co_await store::quorumGet(m_context.agent.store, network::kDefaultPrefix + "/allowed");
    if (!isOkOrKeyNotFound(allowed))
        co_return fail(allowed.error());
    if (!hasTunnel && allowed && !allowed->node.value.trimmed().isEmpty())
        co_return fail(
            code::conflict, "Outside hosts have routes to the pods, which WireGuard would close");

    // The switch checks every node's kernel, firewall and handshakes before it moves traffic, and
    // then probes, and rolls back.
    const QCborMap request =
        api::toMap(api::NetworkBackend{.name = "wireguard", .needsKernel = !hasTunnel});
    QD_CO_TRY(co_await node::callOwnAgent(
        m_context.config, api::kNetworkSetBackend.name, request, kSwitchDeadlineMs));
    co_return {};
}

QList<HealthProblem> PodNetwork::problems() const
{
    if (m_verdict.all().isEmpty() || !needsEncryption())
        return {};
    const QByteArray cause =
        m_verdict.all().value({}).mid(wasInterrupted() ? network::kInterruptedPrefix.size() : 0);
    HealthProblem problem = health::problemOf(
        "overlay.plain", HealthProblem::Severity::Warning, {"overlay", "overlay"},
        QString::fromUtf8(cause));
    const QString backend = network::backendNameIn(m_config.all().value({}));
    if (backend != u"vxlan" && backend != u"wireguard")
        problem.remedy =
            "Remove the cause. To stay unencrypted, run qdctl network backend " + backend;
    return {problem};
}

} // namespace qd::upgrade
