// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/alerts/quorum_reporter.h"

#include "agent/cluster/control/node_links.h"
#include "agent/operations/alerts/engine/health_tracker.h"
#include "shared/base/log.h"
#include "shared/os/replace_file.h"
#include "shared/os/text_file.h"

#include <QFile>

namespace qd::alerts {
namespace {

constexpr int kProbeMs = 2'000;

struct SavedOutage {
    QStringList receivers;
    QList<Delivery> deliveries; ///< one for each receiver
    QD_FIELDS(receivers, deliveries)
};

Alert quorumAlert(
    const QuorumStatus &status, const control::FeatureContext &agent, const QDateTime &since)
{
    const QString cause =
        QStringLiteral("%1 has no leader or cannot reach the store; it reaches %2 of %3 voters")
            .arg(
                agent.nodeName, QString::number(status.reachableVoters),
                QString::number(status.voters));
    health::Problems problems{
        health::problemOf("cluster.quorum", health::Severity::Error, {}, cause)};
    for (const control::Member &member : agent.membership.members()) {
        if (std::ranges::count(status.silentNodes, member.nodeId, &SilentNode::nodeId) > 0)
            problems += health::problemOf(
                "node.silent", health::Severity::Error,
                health::Subject::ofNode(member.nodeId, member.name), {});
    }
    Alert alert = alertOf(problems.first(), health::incidentsOf(problems, {}).first());
    alert.since = since;
    return alert;
}

} // namespace

QuorumReporter::QuorumReporter(const Catalog &records)
    : m_agent(records.agent)
    , m_records(records)
    , m_path(m_agent.workloads.stateDirectory + "/quorum_alert.json")
{
    if (!QFile::exists(m_path))
        return;
    const auto saved = readFileBytes(m_path, kFormat.maxBytes).and_then([](const QByteArray &json) {
        return kFormat.decode<SavedOutage>(json);
    });
    if (!saved) {
        qCWarning(lcNode).noquote() << saved.error().during("Ignoring " + m_path).text();
        return;
    }
    Dispatcher::Deliveries known;
    for (qsizetype i = 0; i < saved->receivers.size(); ++i)
        known.insert(saved->receivers.at(i), saved->deliveries.value(i));
    startReporting(known);
}

void QuorumReporter::update(operations::Step &step, const QuorumStatus &status)
{
    const qint64 nowMs = step.monotonicMs;
    const QDateTime now = currentTime(m_agent);
    if (status.quorum) {
        m_lostMs.reset();
        m_alerts.clear();
        if (m_dispatcher && m_dispatcher->isIdle())
            m_dispatcher.reset();
    } else {
        m_lostMs = m_lostMs.value_or(nowMs);
        if (m_dispatcher || nowMs - *m_lostMs >= kGraceMs) {
            const QDateTime since =
                m_alerts.isEmpty() ? now.addMSecs(*m_lostMs - nowMs) : m_alerts.first().since;
            m_alerts = {quorumAlert(status, m_agent, since)};
        }
    }
    if (m_dispatcher) {
        m_dispatcher->dispatch(
            step, withSilences(m_alerts, m_records.silences.values(), now),
            status.quorum ? Dispatcher::Deliveries() : m_records.deliveries);
    } else if (!m_alerts.isEmpty()) {
        step.sustain("election", elect());
    }
}

/// A voter that does not respond does not report either.
Task<> QuorumReporter::elect()
{
    const QList<control::Member> members = m_agent.membership.members();
    for (const control::Member &member : members) {
        if (member.worker || member.nodeId == m_agent.machineId)
            continue;
        auto asking = fromCallback<QCborMap>([&](const auto &done) {
            m_agent.links.call(member.nodeId, api::kAlertProbe.name, {}, kProbeMs, done);
        });
        const auto reply = co_await asking;
        const auto peer = reply ? api::fromCbor<api::AlertProbe>(*reply) : fail(reply.error());
        if (peer && peer->hasReceivers &&
            (peer->hasQuorum || peer->isReporting || member.nodeId < m_agent.machineId)) {
            m_takeoverMs = m_agent.clock.monotonicMs() + kGraceMs;
            co_return {};
        }
    }
    if (m_agent.clock.monotonicMs() >= m_takeoverMs)
        startReporting({});
    co_return {};
}

void QuorumReporter::startReporting(const Dispatcher::Deliveries &known)
{
    m_dispatcher =
        std::make_unique<Dispatcher>(m_records, known, [this] { return saveDeliveries(); });
}

Task<> QuorumReporter::saveDeliveries()
{
    SavedOutage outage;
    const Dispatcher::Deliveries &all = m_dispatcher->deliveries();
    for (auto each = all.begin(); each != all.end(); ++each) {
        if (!each->notified.isEmpty() || !each->unconfirmed.isEmpty()) {
            outage.receivers += each.key();
            outage.deliveries += *each;
        }
    }
    if (!outage.receivers.isEmpty())
        co_return replaceFile(m_path, kFormat.encode(outage));
    if (QFile file(m_path); file.exists() && !file.remove())
        co_return fail(code::io, "Cannot remove " + m_path + ": " + file.errorString());
    co_return {};
}

} // namespace qd::alerts
