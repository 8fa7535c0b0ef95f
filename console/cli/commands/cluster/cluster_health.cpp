// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/health.h"
#include "console/cli/core/invocation.h"
#include "console/cli/core/live_rows.h"
#include "shared/base/single_shot_timer.h"
#include "shared/protocol/api/methods/cluster.h"
#include "shared/protocol/api/methods/health.h"
#include "shared/protocol/health/incidents.h"
#include "shared/protocol/health/wording.h"
#include "shared/protocol/model/etcd_error.h"
#include "shared/protocol/model/quorum_tracker.h"

#include <QMap>

namespace qd::cli {
namespace {

constexpr int kAskAgainMs = 1'000;
constexpr int kReportDeadlineMs = 8'000;

/// Watches nodes and consensus until they are well, or until the time is over.
class HealthWatch : public QObject {
public:
    explicit HealthWatch(Invocation &run)
        : m_run(run)
        , m_nodes(run.client().subscribe(api::kNodes.name), &Node::id)
        , m_raft(run.client().subscribe(api::kRaft.name), &RaftStatus::nodeId)
        , m_wanted(int(run.values().number(QStringLiteral("nodes"), 0)))
        , m_waits(run.values().has(QStringLiteral("wait")))
        , m_isStrict(run.values().has(QStringLiteral("strict")))
    {
        follow(m_nodes);
        follow(m_raft);
        connect(&run.client(), &session::Client::trouble, this, [this](const Error &error) {
            m_trouble = error;
            if (!m_waits)
                m_run.fail(error);
        });
        const qint64 seconds = run.values().number(QStringLiteral("wait"), 10);
        m_deadline.start(int(qMin<qint64>(seconds, 86'400) * 1000));
    }

private:
    template <class T>
    void follow(LiveRows<T> &rows)
    {
        rows.follow(this, [this] { judge(); });
        connect(rows.live(), &session::Subscription::failed, this, [this](const Error &error) {
            m_run.fail(error);
        });
    }

    /// Proxies come and go as they like.
    QList<Node> members() const
    {
        QList<Node> out = m_nodes.values();
        out.removeIf([](const Node &node) { return node.role == Node::Role::Proxy; });
        return out;
    }

    void judge()
    {
        if (!m_nodes.arrived() || !m_raft.arrived() || m_asking || m_run.isOver())
            return;
        m_ailments = ailments(members(), m_raft.values(), m_wanted);
        if (m_ailments.isEmpty())
            askMajority();
        else if (!m_waits)
            askProblems();
    }

    /// A read that a majority must confirm: the proof that what the rows say is true now.
    void askMajority()
    {
        m_asking = true;
        session::StoreGet request;
        // The size of the reply must not depend on user data: this key normally does not exist,
        // and a page is bounded if it does.
        request.key = QStringLiteral("/_quarterdeck/health");
        request.after = QString();
        request.quorum = true;
        m_run.settle(m_run.api().storeGet(request), [this](const auto &answer) {
            m_asking = false;
            if (!isOkOrKeyNotFound(answer))
                m_ailments = {QStringLiteral("no quorum: ") + answer.error().text()};
            if (m_ailments.isEmpty() || !m_waits)
                askProblems();
            else
                m_again.start();
        });
    }

    void askProblems()
    {
        m_asking = true;
        const session::CallOptions options{.deadlineMs = kReportDeadlineMs};
        m_run.settle(
            m_run.call(api::kClusterHealth, {}, options),
            [this](const Result<api::HealthReport> &report) {
                m_asking = false;
                m_problems = report ? report->problems : problemsWithoutReport(report.error());
                m_advice = report ? report->advice : health::Problems();
                m_incidents = report ? report->incidents : health::Incidents();
                addSilentWorkers();
                if (passes() || !m_waits)
                    conclude();
                else
                    m_again.start();
            });
    }

    static health::Problems problemsWithoutReport(const Error &error)
    {
        return {health::failedCheck(QStringLiteral("health"), error.text())};
    }

    /// Such a worker is listed as Ready until its presence expires.
    void addSilentWorkers()
    {
        for (const Node &node : members()) {
            const auto isAboutIt = [&node](const HealthProblem &problem) {
                return problem.rule == u"node.silent" && problem.node == node.id;
            };
            if (node.worker && std::ranges::any_of(m_problems, isAboutIt))
                m_ailments.append(QStringLiteral("%1 is not responding").arg(node.name));
        }
    }

    bool passes() const { return m_ailments.isEmpty() && (!m_isStrict || m_problems.isEmpty()); }

    /// A long report has only the first incidents.
    health::Incidents incidents() const
    {
        health::Problems others = m_problems;
        for (const Incident &incident : m_incidents)
            others.removeIf([&](const auto &each) { return incident.problems.contains(each.id); });
        return m_incidents + health::incidentsOf(others, {});
    }

    void print(const Incident &incident)
    {
        Output &out = m_run.out();
        const auto severity = size_t(incident.severity);
        const bool isPlanned = incident.isPlanned();
        const QString label =
            isPlanned ? "planned" : std::array{"unknown", "warning", "error"}.at(severity);
        const Tone tone = isPlanned
                              ? Tone::Faint
                              : std::array{Tone::Faint, Tone::Warning, Tone::Bad}.at(severity);
        out.line(out.coloured(label.leftJustified(7), tone) + "  " + incident.summary.simplified());
        QStringList lines = health::detailLines(incident);
        const auto addTime = [&lines](const char *heading, const QDateTime &time) {
            if (time.isValid())
                lines += heading + time.toLocalTime().toString(u"yyyy-MM-dd HH:mm:ss");
        };
        addTime("Since: ", incident.since);
        addTime("Until: ", incident.until);
        for (const HealthProblem &problem : std::as_const(m_problems)) {
            if (!incident.problems.contains(problem.id))
                continue;
            const QString cause = health::plainWords(problem.cause).simplified();
            const bool isTold = incident.cause.simplified().contains(cause);
            if (problem.summary != incident.summary || !isTold)
                lines += "Symptom: " + problem.summary.simplified();
            if (!isTold)
                lines += "    " + cause;
        }
        lines.removeDuplicates();
        for (const QString &line : std::as_const(lines))
            out.line("         " + line);
    }

    /// On stderr, because scripts compare the output of a healthy cluster.
    void printAdvice()
    {
        for (const HealthProblem &each : std::as_const(m_advice)) {
            m_run.out().note("advice   " + each.summary.simplified());
            m_run.out().note("         Cause: " + each.cause.simplified());
            m_run.out().note("         Fix: " + each.remedy.simplified());
        }
    }

    void conclude()
    {
        const bool isSound = m_ailments.isEmpty();
        const QString status = isSound ? health::statusOf(m_problems) : QStringLiteral("degraded");
        QString leader;
        for (const RaftStatus &member : withOneLeader(m_raft.values())) {
            if (member.role == Node::Role::Leader)
                leader = member.nodeName;
        }
        if (m_run.json()) {
            QJsonObject result{
                {"healthy", passes()},
                {"nodes", members().size()},
                {"status", status},
                {"problems", listJson(0, m_problems).value(u"items")},
                {"incidents", jsonArrayOf(incidents())},
                {"advice", jsonArrayOf(m_advice)}};
            if (isSound)
                result.insert(u"leader", leader);
            if (!passes())
                result.insert(u"ailments", QJsonArray::fromStringList(m_ailments));
            m_run.out().json(result);
        } else {
            if (isSound)
                m_run.out().line(QStringLiteral("%1: %2 nodes ready, leader %3")
                                     .arg(status, QString::number(members().size()), leader));
            for (const Incident &incident : incidents())
                print(incident);
            printAdvice();
        }
        if (passes())
            return m_run.finish();
        m_run.out().error(QStringLiteral("The cluster is not healthy: %1.")
                              .arg(isSound ? incidents().first().summary : m_ailments.join(u"; ")));
        m_run.finish(exit_status::failed);
    }

    /// The result of a request that is in flight is the last; each request has its own deadline.
    void timeOver()
    {
        m_waits = false;
        if (m_nodes.arrived() && m_raft.arrived() &&
            m_run.client().state() == session::Client::State::Connected)
            return judge();
        Error why{code::unreachable, QStringLiteral("No node is responding"), {}, nullptr};
        if (m_trouble)
            why.cause = std::make_shared<const Error>(*m_trouble);
        if (!m_nodes.arrived() || !m_raft.arrived())
            return m_run.fail(why);
        if (m_ailments.isEmpty())
            m_ailments.append(why.text());
        m_problems = problemsWithoutReport(why);
        m_incidents.clear();
        conclude();
    }

    Invocation &m_run;
    LiveRows<Node> m_nodes;
    LiveRows<RaftStatus> m_raft;
    int m_wanted;
    bool m_waits;
    bool m_isStrict;
    bool m_asking = false;
    health::Problems m_problems;
    health::Problems m_advice;
    health::Incidents m_incidents;
    QStringList m_ailments;
    std::optional<Error> m_trouble;
    SingleShotTimer m_deadline{[this] { timeOver(); }};
    SingleShotTimer m_again{[this] { judge(); }, kAskAgainMs};
};

void watchHealth(Invocation &run)
{
    run.keep(std::make_unique<HealthWatch>(run));
}

} // namespace

QD_COMMAND(50)
Applet clusterHealthApplet()
{
    Applet applet;
    applet.words = QStringList{"cluster", "health"};
    applet.summary = "Check whether the cluster is healthy.";
    applet.details =
        "A cluster is healthy if every node is Ready and responds, all voters report one leader,\n"
        "no alarm is active (see `qdctl raft alarms`), and a quorum read succeeds.\n"
        "Problems of the network, workloads, disks, certificates and rollouts are listed with\n"
        "their causes. They change the exit status only with --strict. Advice never does.";
    applet.options = {
        {"wait", "SECONDS", "wait up to SECONDS for the cluster to become healthy", {}, {}, true},
        {"nodes", "N", "minimum number of nodes (default: the current number)", {}, {}, true},
        {"strict", {}, "also fail on any other error or warning, or a check that cannot run"}};
    applet.examples = QStringList{
        "qdctl cluster health", "qdctl cluster health --wait 60 --nodes 3",
        "qdctl cluster health --strict --json"};
    applet.exits = QStringList{"0 healthy", "1 not healthy"};
    applet.patientWith = "wait";
    applet.run = watchHealth;
    return applet;
}

} // namespace qd::cli
