// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/applets.h"
#include "console/cli/health.h"
#include "console/cli/invocation.h"
#include "console/cli/live_rows.h"
#include "shared/api/methods/cluster.h"
#include "shared/model/quorum_tracker.h"

#include <QMap>
#include <QTimer>

namespace qd::cli {
namespace {

constexpr int kAskAgainMs = 1'000;
const QString kKeyNotFound = QStringLiteral("etcd.100");

/// Watches nodes and consensus until they are well, or until the time is over.
class HealthWatch : public QObject {
public:
    explicit HealthWatch(Invocation &run)
        : m_run(run)
        , m_nodes(run.client().subscribe(api::kNodes.name), &Node::id)
        , m_raft(run.client().subscribe(api::kRaft.name), &RaftStatus::nodeId)
        , m_wanted(int(run.values().number(QStringLiteral("nodes"), 0)))
        , m_waits(run.values().has(QStringLiteral("wait")))
    {
        follow(m_nodes);
        follow(m_raft);
        connect(&run.client(), &session::Client::trouble, this, [this](const Error &error) {
            m_trouble = error;
            if (!m_waits)
                m_run.fail(error);
        });
        const qint64 seconds = run.values().number(QStringLiteral("wait"), 10);
        m_deadline.setSingleShot(true);
        connect(&m_deadline, &QTimer::timeout, this, &HealthWatch::timeOver);
        m_deadline.start(int(qMin<qint64>(seconds, 86'400) * 1000));
        m_again.setSingleShot(true);
        m_again.setInterval(kAskAgainMs);
        connect(&m_again, &QTimer::timeout, this, &HealthWatch::judge);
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
            timeOver();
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
            if (answer || answer.error().code == kKeyNotFound) {
                healthy();
                return;
            }
            m_ailments = {QStringLiteral("no quorum: ") + answer.error().text()};
            if (m_waits)
                m_again.start();
            else
                timeOver();
        });
    }

    void healthy()
    {
        const QList<RaftStatus> raft = withOneLeader(m_raft.values());
        QString leader;
        for (const RaftStatus &status : raft) {
            if (status.role == Node::Role::Leader)
                leader = status.nodeName;
        }
        if (m_run.json())
            m_run.out().json(
                {{QStringLiteral("healthy"), true},
                 {QStringLiteral("nodes"), members().size()},
                 {QStringLiteral("leader"), leader}});
        else
            m_run.out().line(QStringLiteral("healthy: %1 nodes ready, leader %2")
                                 .arg(members().size())
                                 .arg(leader));
        m_run.finish();
    }

    void timeOver()
    {
        if (!m_nodes.arrived() || !m_raft.arrived()) {
            Error why{code::unreachable, QStringLiteral("No node is responding"), {}, nullptr};
            if (m_trouble)
                why.cause = std::make_shared<const Error>(*m_trouble);
            m_run.fail(why);
            return;
        }
        if (m_run.json())
            m_run.out().json(
                {{QStringLiteral("healthy"), false},
                 {QStringLiteral("nodes"), members().size()},
                 {QStringLiteral("ailments"), QJsonArray::fromStringList(m_ailments)}});
        m_run.out().error(QStringLiteral("The cluster is not healthy: %1.")
                              .arg(m_ailments.join(QStringLiteral("; "))));
        m_run.finish(exit_status::failed);
    }

    Invocation &m_run;
    LiveRows<Node> m_nodes;
    LiveRows<RaftStatus> m_raft;
    int m_wanted;
    bool m_waits;
    bool m_asking = false;
    QStringList m_ailments;
    std::optional<Error> m_trouble;
    QTimer m_deadline;
    QTimer m_again;
};

void health(Invocation &run)
{
    run.keep(std::make_unique<HealthWatch>(run));
}

} // namespace

Applet clusterHealthApplet()
{
    Applet applet;
    applet.words = QStringList{"cluster", "health"};
    applet.summary = "Check whether the cluster is healthy.";
    applet.details =
        "A cluster is healthy if every node is Ready, is a voter and reports the same leader,\n"
        "no alarm is active (see `qdctl raft alarms`), and a quorum read succeeds.";
    applet.options = {
        {"wait", "SECONDS", "wait up to SECONDS for the cluster to become healthy", {}, {}, true},
        {"nodes", "N", "minimum number of nodes (default: the current number)", {}, {}, true}};
    applet.examples =
        QStringList{"qdctl cluster health", "qdctl cluster health --wait 60 --nodes 3"};
    applet.exits = QStringList{"0 healthy", "1 not healthy"};
    applet.patientWith = "wait";
    applet.run = health;
    return applet;
}

} // namespace qd::cli
