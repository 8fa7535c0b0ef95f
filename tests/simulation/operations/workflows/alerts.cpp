// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/alerts/engine/records.h"
#include "agent/operations/alerts/service.h"
#include "shared/net/rpc/serve.h"
#include "shared/os/files.h"
#include "shared/protocol/api/methods/health.h"
#include "shared/protocol/api/methods/quorum.h"
#include "shared/protocol/health/problems.h"
#include "tests/simulation/operations/agent.h"
#include "tests/simulation/operations/network.h"

#include <QJsonArray>
#include <QRegularExpression>

namespace qd::opsim {
namespace {

/// The collections that alerts read, which a higher layer serves in the product.
class AlertInputs final : public QObject {
public:
    AlertInputs(Agent &agent, const QList<HealthProblem> &problems)
    {
        rpc::serve(agent.methods, api::kHealth, m_health);
        rpc::serve(agent.methods, api::kQuorum, m_quorum);
        m_timer.callOnTimeout([this, &agent, &problems] {
            m_lostSeconds = world().log.hasQuorum(agent.process.node) ? 0 : m_lostSeconds + 1;
            m_quorum.set({.nodeId = agent.base.machineId, .quorum = m_lostSeconds < 3});
            m_health.assign(problems);
        });
        m_health.assign(problems);
        m_timer.start(1'000);
    }

private:
    rpc::Collection<HealthProblem> m_health{&HealthProblem::id};
    rpc::Collection<QuorumStatus> m_quorum{&QuorumStatus::nodeId};
    int m_lostSeconds = 0;
    QTimer m_timer;
};

/// A health problem and a reported alert fire until the receiver has both.
class Alerting : public Workflow {
protected:
    struct Received {
        bool isFiring = false;
        int repeats = 0;
        const Process *onlyWitness = nullptr; ///< its sender, if the store was full
        bool isForgotten = false;             ///< that sender has failed since
    };

    void extend(Agent &agent) override
    {
        agent.parts.push_back(std::make_unique<AlertInputs>(agent, m_problems));
        agent.use(alerts::start);
        QObject::connect(
            &agent.fleet.engine(), &fleet::EngineRunner::leaderChanged,
            [this, &agent] { m_handovers += agent.runtime.isLeader(); });
    }

    Task<> prepare() override
    {
        world().programs["curl"] = std::bind_front(&Alerting::receive, this);
        const api::SetAlertReceiver receiver{
            .name = "team",
            .kind = "webhook",
            .url = "http://receiver.invalid/",
            .groupWaitSeconds = 1};
        QD_CO_TRY(co_await insist(api::kAlertSetReceiver, receiver));
        m_handovers = 0;
        co_return {};
    }

    Task<> run() override
    {
        api::AlertReport report{"probe", {{"shop.slow", "shop", "error", "The shop is slow"}}};
        QD_CO_TRY(co_await insist(api::kAlertReport, report));
        QD_CO_TRY(co_await fire());
        report.alerts.clear();
        m_problems.clear();
        QD_CO_TRY(co_await insist(api::kAlertReport, report));
        co_return {};
    }

    virtual Task<> fire()
    {
        m_problems = {health::problemOf("unit.failed", health::Severity::Error, {"a", "a"}, {})};
        return until([this] { return m_received.size() == 2; });
    }

    os::Output receive(const os::Command &curl)
    {
        static const QRegularExpression bodyPath("/proc/self/fd/\\d+");
        const auto body = QJsonDocument::fromJson(
            readOrEmpty(bodyPath.match(QString::fromUtf8(curl.input)).captured()));
        QStringList news;
        for (const QJsonValue alert : body["alerts"].toArray()) {
            const QString rule = alert["rule"].toString();
            const bool isFiring = alert["status"].toString() == u"firing";
            if (!alert["changed"].toBool())
                continue;
            news += rule + u' ' + alert["status"].toString();
            if (rule == u"cluster.quorum")
                m_outages[currentProcess().node] = isFiring;
            else
                note(rule, isFiring);
        }
        const bool isConfirmed = world().noteEffect(currentProcess(), "sent " + news.join(u", "));
        m_handovers += !isConfirmed;
        return {.output = isConfirmed ? "200" : "504"};
    }

    /// Only a handover or a lost response repeats a message.
    void note(const QString &rule, bool isFiring)
    {
        if (!isFiring && !m_problems.isEmpty())
            violated(rule + " was resolved while it fired");
        Received &known = m_received[rule];
        known.onlyWitness = world().log.isFull ? &currentProcess() : nullptr;
        known.repeats += std::exchange(known.isFiring, isFiring) == isFiring;
        if (known.repeats > m_handovers)
            violated(rule + " was repeated without a cause");
    }

    /// A leader that regains its quorum starts from the stored state too.
    void check() override
    {
        const bool hasQuorum = world().leader() >= 0 && world().log.hasQuorum(world().leader());
        m_handovers += std::exchange(m_hadQuorum, hasQuorum) && !hasQuorum;
        for (Received &each : m_received) {
            if (const Process *sender = each.onlyWitness)
                each.isForgotten |= !sender->isAlive || !world().log.hasQuorum(sender->node);
        }
    }

    QString unfinished() override
    {
        const bool isFiring = std::ranges::any_of(
            m_received, [](const Received &each) { return each.isFiring && !each.isForgotten; });
        return isFiring || std::ranges::count(m_outages, true) > 0 ? "an alert's resolution" : "";
    }

private:
    QList<HealthProblem> m_problems;
    QMap<QString, Received> m_received;   ///< by rule
    std::array<bool, kNodes> m_outages{}; ///< by sender
    int m_handovers = 0;
    bool m_hadQuorum = false;
};

/// The store refuses the leader's lease too. Beside other workflows, that counts as a fault.
class AlertingWithFullStore final : public Alerting {
    Task<> fire() override
    {
        world().log.isFull = true;
        world().calmAtMs = std::max(world().calmAtMs, nowMs() + 20'000);
        co_await sleepBetween(11'000, 11'000);
        QD_CO_TRY(co_await Alerting::fire());
        world().log.isFull = false;
        co_return {};
    }
};

const bool kHasAlerts = addWorkflow<Alerting>("alerts");
const bool kHasFullStore = addWorkflow<AlertingWithFullStore>("alerts-full-store", "alerts");

} // namespace
} // namespace qd::opsim
