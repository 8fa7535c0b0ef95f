// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/overlay/backend_switch.h"

#include "agent/cluster/control/event_sink.h"
#include "agent/cluster/control/peers.h"
#include "agent/network/overlay/engine/json_object.h"
#include "agent/network/overlay/engine/wireguard_config.h"
#include "agent/store/client/operations.h"
#include "shared/async/run_all.h"
#include "shared/base/invalid.h"

#include <QDeadlineTimer>

namespace qd::network {
namespace {

/// WireGuard repeats a handshake every 5 seconds.
constexpr std::chrono::seconds kSwitchStepTimeout{20};
constexpr std::chrono::milliseconds kSwitchCheckInterval{300};
constexpr int kSwitchCheckDeadlineMs = 15'000;

} // namespace

QString backendNameIn(const QByteArray &config)
{
    const auto parsed = parseNetworkConfig(config);
    return parsed ? backendName(parsed->backend) : QStringLiteral("none");
}

BackendSwitch::BackendSwitch(const control::FeatureContext &context, LocalCheck checkHere)
    : m_store(context.store)
    , m_events(context.events)
    , m_nodes(context)
    , m_checkHere(std::move(checkHere))
{
}

Task<> BackendSwitch::run(QString configKey, api::NetworkBackend request)
{
    const bool encrypts = request.name == backendName(Backend::WireGuard);
    const auto stored = co_await store::quorumGet(m_store, configKey);
    if (!isOkOrKeyNotFound(stored))
        co_return fail(stored.error());
    const auto choice = store::putRequest(kUnencryptedKey, kChosenByAdmin);
    if (!encrypts && request.name != backendName(Backend::Vxlan)) {
        if (request.name != backendNameIn(stored ? stored->node.value : QByteArray()))
            co_return invalid(
                "Invalid back end " + quoted(request.name) + "; expected wireguard or vxlan");
        QD_CO_TRY(co_await store::write(m_store, choice));
        co_return {};
    }
    if (!stored)
        co_return fail(code::notFound, "The cluster has no pod network. Run qdctl network enable");
    const QByteArray original = stored->node.value;
    QD_CO_TRY_ASSIGN(steps, switchSteps(original, encrypts ? Backend::WireGuard : Backend::Vxlan));

    if (!encrypts) // first, or the leader would switch back
        QD_CO_TRY(co_await store::write(m_store, choice));

    QByteArray current = original;
    if (!request.force) {
        const api::NetworkSwitchCheck preflight{.tools = encrypts, .kernel = request.needsKernel};
        if (const auto able = co_await checkNodes(preflight); !able)
            co_return fail(able.error().during("Cannot switch to " + request.name));
    }
    // The last of several steps only stops receiving. A single one moves the nodes' own traffic.
    const qsizetype movingStep = std::max<qsizetype>(steps->size() - 2, 0);
    const bool changes = steps->last() != original;
    for (qsizetype i = 0; changes && !request.force && i <= movingStep; ++i) {
        QD_CO_TRY(co_await replace(configKey, current, steps->at(i)));
        current = steps->at(i);
        const bool sendsOnTarget = i == movingStep;
        const api::NetworkSwitchCheck check{
            QString::fromUtf8(current), false, encrypts, sendsOnTarget};
        if (const auto confirmed = co_await awaitNodes(check); !confirmed) {
            Result<void> recorded;
            if (encrypts && sendsOnTarget) // first, or a new leader could try again
                recorded = co_await recordInterruption(confirmed.error());
            const auto undone = co_await replace(configKey, current, original);
            QString outcome =
                undone ? QString("was rolled back")
                       : QString("could not be rolled back (" + undone.error().text() + u')');
            if (!recorded)
                outcome += ", and may be repeated (" + recorded.error().text() + u')';
            co_return fail(confirmed.error().during("The switch failed and " + outcome));
        }
    }
    QD_CO_TRY(co_await replace(configKey, current, steps->last()));
    if (encrypts) {
        const auto forget = store::deleteRequest(kUnencryptedKey);
        if (const auto gone = co_await store::write(m_store, forget); !isOkOrKeyNotFound(gone))
            co_return fail(gone.error());
    }
    if (changes) {
        m_events.record(
            {.severity = ClusterEvent::Severity::Info,
             .kind = "network.changed",
             .subject = "overlay",
             .message = "Switched the pod network to " + request.name});
    }
    if (request.force)
        co_return {};
    const api::NetworkSwitchCheck last{QString::fromUtf8(steps->last())};
    if (const auto confirmed = co_await awaitNodes(last); !confirmed)
        co_return fail(
            confirmed.error().during("The back end is set, but not every node has confirmed it"));
    co_return {};
}

Task<> BackendSwitch::checkNode(control::Member node, api::NetworkSwitchCheck check)
{
    Result<void> checked;
    if (node.nodeId == m_nodes.self()) {
        checked = co_await m_checkHere(check);
    } else {
        const auto support = co_await control::callPeer(
            m_nodes, node.nodeId, api::kNodeNetworkCheck, check, kSwitchCheckDeadlineMs);
        if (!support)
            checked = fail(support.error());
        else if (check.tools && !support->nodeTraffic)
            checked = fail(code::unsupported, "Upgrade this node first");
    }
    if (checked)
        co_return {};
    co_return fail(code::conflict, node.name + ": " + checked.error().text());
}

Task<> BackendSwitch::checkNodes(api::NetworkSwitchCheck check)
{
    std::vector<Task<>> checks;
    for (const control::Member &member : m_nodes.members())
        checks.push_back(checkNode(member, check));
    auto all = runAllOrFail(std::move(checks));
    co_return co_await all;
}

Task<> BackendSwitch::awaitNodes(api::NetworkSwitchCheck check)
{
    const QDeadlineTimer deadline(kSwitchStepTimeout);
    for (;;) {
        co_await sleepFor(kSwitchCheckInterval);
        const auto checked = co_await checkNodes(check);
        if (checked || deadline.hasExpired())
            co_return checked;
    }
}

Task<> BackendSwitch::recordInterruption(Error cause)
{
    const QByteArray verdict =
        kInterruptedPrefix +
        cause.during("A switch to WireGuard failed, and is not repeated").text().toUtf8();
    const store::KeyEdit edit = [&](const Result<QByteArray> &stored) -> Result<QByteArray> {
        return stored && *stored == kChosenByAdmin ? *stored : verdict;
    };
    const store::EditOptions options{.retryUnknownOutcome = true};
    co_return co_await store::editKey(m_store, kUnencryptedKey, edit, options);
}

Task<> BackendSwitch::replace(QString key, QByteArray from, QByteArray to)
{
    const store::KeyEdit edit = [&](const Result<QByteArray> &stored) -> Result<QByteArray> {
        if (!stored || (*stored != from && *stored != to))
            return fail(code::conflict, key + " was changed during the switch");
        return to;
    };
    const store::EditOptions options{.retryUnknownOutcome = true};
    co_return co_await store::editKey(m_store, key, edit, options);
}

} // namespace qd::network
