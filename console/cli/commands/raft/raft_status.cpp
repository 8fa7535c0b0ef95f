// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/invocation.h"
#include "console/cli/core/table.h"
#include "console/client/api/raft_alarms.h"
#include "console/client/api/raft_progress.h"

#include <QMetaEnum>
#include <algorithm>

namespace qd::cli {
namespace {

QString nameOf(const QString &raftId, const QList<RaftStatus> &all)
{
    for (const RaftStatus &status : all) {
        if (status.raftId == raftId)
            return status.nodeName;
    }
    return raftId;
}

Cell roleCell(const RaftStatus &status)
{
    if (!status.reachable)
        return {QStringLiteral("unreachable"), Tone::Bad};
    return {
        QString::fromLatin1(QMetaEnum::fromType<Node::Role>().valueToKey(int(status.role))),
        status.role == Node::Role::Leader ? Tone::Good : Tone::Plain};
}

/// How the leader sends to this one: state, match, next, what is under way, a snapshot's way.
QList<Cell> progressCells(const RaftStatus &status, const QList<RaftStatus> &all)
{
    const auto peer = session::progressOf(status, all);
    if (!peer)
        return {QString(), QString(), QString(), QString(), QString()};
    const bool sends = peer->state == QLatin1String("replicate");
    Cell inflight(qint64(peer->inflight));
    return {
        {peer->state, sends ? Tone::Plain : Tone::Warning},
        peer->matchIndex,
        peer->nextIndex,
        inflight,
        session::snapshotText(*peer)};
}

/// As the leader sees etcd, or else any node that responds.
void printExternal(Invocation &run, const QList<RaftStatus> &all)
{
    const auto rank = [](const RaftStatus &status) {
        return std::pair(status.reachable, status.role == Node::Role::Leader);
    };
    const RaftStatus &view = *std::ranges::max_element(all, {}, rank);
    Table members({"ETCD MEMBER", "ID", "URL", "STATE", "TERM", "INDEX", "DB BYTES", "VERSION"});
    for (const EtcdMember &member : view.etcdMembers) {
        const bool responds = !member.version.isEmpty();
        const auto number = [responds](qint64 value) {
            return numberCell(responds ? QString::number(value) : QString());
        };
        const bool isFine = responds || member.state == u"reachable";
        const Cell state{member.state, isFine ? Tone::Plain : Tone::Warning};
        members.add(
            {member.name, member.id, member.url, state, number(member.term), number(member.index),
             number(member.dbBytes), member.version});
    }
    members.print(run.out());
    run.out().line(QString());
    Table nodes({"NODE", "ROLE", "REVISION", "PREFIX"});
    for (const RaftStatus &status : all)
        nodes.add({status.nodeName, roleCell(status), status.appliedIndex, status.etcdPrefix});
    nodes.print(run.out());
    for (const Alarm &alarm : session::alarmsOf(all))
        run.out().line(QStringLiteral("ALARM: ") + session::alarmText(alarm));
}

void print(Invocation &run, QList<RaftStatus> all)
{
    std::sort(all.begin(), all.end(), [](const RaftStatus &a, const RaftStatus &b) {
        return a.nodeName < b.nodeName;
    });
    if (std::ranges::any_of(all, [](const auto &row) { return !row.etcdPrefix.isEmpty(); }))
        return printExternal(run, all);
    Table table(
        {"NODE", "ROLE", "TERM", "LEADER", "LAST", "COMMIT", "APPLIED", "LAG", "STATE", "MATCH",
         "NEXT", "IN FLIGHT", "SNAPSHOT", "WRITES/S", "COMMIT MS", "SYNC MS"});
    for (const RaftStatus &status : std::as_const(all)) {
        const auto entries = session::lagOf(status, all);
        const Cell lag = numberCell(entries ? QString::number(*entries) : QString());
        Cell writes(QString::number(status.proposalsPerSecond, 'f', 1));
        Cell sync(QString::number(status.syncMs, 'f', 2));
        Cell commit(status.commitMs > 0 ? QString::number(status.commitMs, 'f', 2) : QString());
        writes.right = commit.right = sync.right = true;
        table.add(
            QList<Cell>{
                status.nodeName, roleCell(status), status.term, nameOf(status.leader, all),
                status.lastIndex, status.commitIndex, status.appliedIndex, lag} +
            progressCells(status, all) + QList<Cell>{writes, commit, sync});
    }
    table.print(run.out());
    for (const Alarm &alarm : session::alarmsOf(all))
        run.out().line(QStringLiteral("ALARM: ") + session::alarmText(alarm));
}

QJsonObject jsonOf(qint64 revision, const QList<RaftStatus> &all)
{
    QJsonArray items;
    for (const RaftStatus &status : all) {
        QJsonObject row = codec::toJson(status);
        const auto lag = session::lagOf(status, all);
        row.insert(QStringLiteral("lag"), lag ? QJsonValue(*lag) : QJsonValue());
        items.append(row);
    }
    return {{QStringLiteral("revision"), revision}, {QStringLiteral("items"), items}};
}

void show(Invocation &run)
{
    run.then(run.call(api::kRaftStatus), [&run](const session::Listing<RaftStatus> &raft) {
        const QList<RaftStatus> all = session::alignedWithLeader(raft.items);
        if (run.json())
            run.out().json(jsonOf(raft.revision, all));
        else
            print(run, all);
        run.finish();
    });
}

} // namespace

QD_COMMAND(130)
Applet raftStatusApplet()
{
    Applet applet;
    applet.words = QStringList{"raft", "status"};
    applet.summary = "Show the Raft status reported by each node.";
    applet.details =
        "Columns:\n"
        "  LAG        the leader's last index minus MATCH\n"
        "  STATE      replication mode: probe (one message at a time), replicate or snapshot\n"
        "  MATCH      last index that the leader knows to be replicated to the follower\n"
        "  NEXT       next index that the leader will send\n"
        "  IN FLIGHT  number of unacknowledged messages\n"
        "  COMMIT MS  time for a quorum to commit the leader's proposals of the last second\n"
        "  SYNC MS    disk sync time\n"
        "Unreachable nodes show their last known status. Alarms are listed below the table;\n"
        "`qdctl raft alarms` shows when each was raised.\n"
        "With an external etcd, lists its members, and the etcd revision that each node has read.";
    applet.examples = QStringList{"qdctl raft status", "qdctl raft status --json"};
    applet.run = show;
    return applet;
}

} // namespace qd::cli
