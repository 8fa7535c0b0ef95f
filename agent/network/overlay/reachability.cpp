// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/overlay/reachability.h"

#include "agent/cluster/control/event_sink.h"
#include "agent/cluster/control/node_links.h"
#include "agent/network/overlay/driver/ping.h"
#include "agent/network/overlay/overlay.h"

#include <QPointer>

namespace qd::network {
namespace {

constexpr int kRemoteTestDeadlineMs = 8000;
/// With kMaxAllPairsNodes, this keeps a reply within a frame.
constexpr qsizetype kMaxCauseLength = 300;

} // namespace

Reachability::Reachability(control::NodeLookup nodes, control::EventSink &events)
    : m_nodes(std::move(nodes))
    , m_events(events)
{
}

void Reachability::testFromHere(Done done)
{
    m_waiting.append(std::move(done));
    if (m_waiting.size() > 1)
        return;
    probeOthers().spawn(this, [this](const Result<Probes> &probes) {
        if (probes)
            reportFailures(*probes);
        for (const Done &waiting : std::exchange(m_waiting, {}))
            waiting(probes);
    });
}

Task<Reachability::Probes> Reachability::probeOthers()
{
    const auto source =
        m_overlay.and_then([](const Overlay *overlay) { return overlay->probeSource(); });
    QD_CO_TRY(source);
    Probes probes;
    QList<Ipv4> addresses;
    QList<std::pair<qsizetype, QString>> sent; // the probe's index, and advice for a timeout
    QList<control::Member> members = m_nodes.members();
    // A worker knows the other workers only from their subnets, and not by name.
    if (std::ranges::find(members, m_nodes.self(), &control::Member::nodeId)->worker) {
        for (const QString &nodeId : (*m_overlay)->recordedNodes()) {
            if (std::ranges::count(members, nodeId, &control::Member::nodeId) == 0)
                members.append({.nodeId = nodeId, .name = m_nodes.nameOf(nodeId)});
        }
    }
    for (const control::Member &member : std::as_const(members)) {
        if (member.nodeId == m_nodes.self())
            continue;
        const auto target = (*m_overlay)->probeTarget(member.nodeId);
        if (target) {
            addresses.append(target->address);
            sent.emplace_back(probes.items.size(), target->timeoutAdvice);
        }
        probes.items.append(
            {m_nodes.selfName(), member.name, false, 0,
             target ? QString() : target.error().text()});
    }
    QD_CO_TRY_ASSIGN(results, co_await ping(*source, addresses));
    for (qsizetype i = 0; i < sent.size(); ++i) {
        api::NetworkProbe &probe = probes.items[sent.at(i).first];
        const Result<qint64> &result = results->at(i);
        const QString address = formatIpv4(addresses.at(i));
        probe.reachable = result.has_value();
        if (result)
            probe.roundTripUs = *result;
        else if (result.error().code == code::deadline)
            probe.error = "No reply from " + address + ". " + sent.at(i).second;
        else
            probe.error = "Cannot send to " + address + ": " + result.error().text();
    }
    co_return probes;
}

void Reachability::reportFailures(const Probes &probes)
{
    QStringList unreachable;
    QString cause;
    for (const api::NetworkProbe &probe : probes.items) {
        if (probe.reachable)
            continue;
        unreachable.append(probe.to);
        if (cause.isEmpty())
            cause = probe.error;
    }
    if (std::exchange(m_unreachable, unreachable) == unreachable || unreachable.isEmpty())
        return;
    ClusterEvent event;
    event.severity = ClusterEvent::Severity::Warning;
    event.kind = QStringLiteral("network.unreachable");
    event.subject = unreachable.first();
    event.message = "Cannot reach " + unreachable.first() + " across the overlay: " + cause;
    if (unreachable.size() > 1)
        event.message += QStringLiteral(" (%1 nodes are unreachable)").arg(unreachable.size());
    m_events.record(event);
}

QList<api::NetworkProbe>
Reachability::failedProbes(const control::Member &sender, const Error &error) const
{
    const QString cause =
        ("Cannot probe from " + sender.name + ": " + error.text()).left(kMaxCauseLength);
    QList<api::NetworkProbe> probes;
    for (const control::Member &member : m_nodes.members()) {
        if (member.nodeId != sender.nodeId)
            probes.append({sender.name, member.name, false, 0, cause});
    }
    return probes;
}

void Reachability::testAll(const Done &done)
{
    const QList<control::Member> members = m_nodes.members();
    if (members.size() == 1)
        return testFromHere(done);
    if (members.size() > kMaxAllPairsNodes) {
        return done(fail(
            code::limit,
            QStringLiteral("Cannot test all pairs of %1 nodes; the limit is %2. Name one sender.")
                .arg(members.size())
                .arg(kMaxAllPairsNodes)));
    }
    const auto bySender = std::make_shared<QMap<qsizetype, QList<api::NetworkProbe>>>();
    for (qsizetype i = 0; i < members.size(); ++i) {
        const auto collect = [self = QPointer(this), members, i, bySender,
                              done](const Result<Probes> &probes) {
            if (!self)
                return;
            bySender->insert(
                i, probes ? probes->items : self->failedProbes(members.at(i), probes.error()));
            if (bySender->size() < members.size())
                return;
            Probes all;
            for (const auto &items : std::as_const(*bySender))
                all.items += items;
            done(all);
        };
        const QString &nodeId = members.at(i).nodeId;
        if (nodeId == m_nodes.self()) {
            testFromHere(collect);
            continue;
        }
        m_nodes.links().call(
            nodeId, QLatin1String(api::kNetworkTest.name), api::toMap(api::NetworkTest{nodeId}),
            kRemoteTestDeadlineMs, [collect](const Result<QCborMap> &reply) {
                collect(
                    reply.and_then([](const QCborMap &map) { return api::fromCbor<Probes>(map); }));
            });
    }
}

} // namespace qd::network
