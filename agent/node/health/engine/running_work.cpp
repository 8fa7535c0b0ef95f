// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/health/engine/running_work.h"

#include "agent/kube/kinds/storage.h"
#include "agent/kube/kinds/volume_place.h"
#include "agent/kube/kinds/workloads.h"
#include "agent/node/health/engine/application_rules.h"
#include "shared/protocol/deployment/record.h"
#include "shared/protocol/health/planned_work.h"
#include "shared/protocol/model/pod_move.h"

namespace qd::health {
namespace {

using WorkKind = PlannedWork::Kind;

QDateTime defaultDeadline(WorkKind kind, const QDateTime &from)
{
    return from.addSecs(rulesOf(kind).limitSeconds);
}

class WorkReader {
public:
    WorkReader(const WorkRecords &records, const kube::State &state, const QDateTime &now)
        : m_records(records)
        , m_state(state)
        , m_now(now)
    {
    }

    QList<PlannedWork> read()
    {
        for (const RebootQueue &queue : m_records.reboots) {
            for (const RebootTicket &ticket : queue.holders + queue.waiting)
                addTicket(ticket);
        }
        for (const api::CheckedNode &node : m_records.checked)
            addReturn(node);
        for (const FleetTask &task : m_records.tasks)
            addDrain(task);
        for (const ApplicationRecord &application : m_records.applications)
            addOrder(application);
        for (const LocalVolume &volume : m_records.volumes)
            addVolume(volume);
        addBackupJob();

        for (PlannedWork &work : m_all) {
            for (QStringList *names : {&work.nodes, &work.applications, &work.volumes}) {
                names->removeAll(QString());
                names->removeDuplicates();
            }
        }
        return m_all;
    }

private:
    QString nameOf(const QString &id) const
    {
        const auto node = std::ranges::find(m_records.nodes, id, &Node::id);
        return node == m_records.nodes.end() ? QString() : shownName(node->name, id);
    }

    /// `name` is that of a Node object.
    QString machineOf(const QString &name) const
    {
        const kube::ObjectPtr node = m_state.find({kube::Kind::Node, {}, name});
        return node ? kube::stringAt(node->json, "status.nodeInfo.machineID") : QString();
    }

    QString applicationOfPod(const kube::ObjectPtr &pod) const
    {
        return applicationOf(*controllingWorkload(m_state, controllingWorkload(m_state, pod)));
    }

    QStringList usersOf(const LocalVolume &row) const
    {
        QStringList users;
        if (const kube::ObjectPtr volume = m_state.find({kube::kinds::kVolume, {}, row.name})) {
            for (const kube::ObjectPtr &pod : kube::kinds::podsOfVolume(m_state, *volume))
                users += applicationOfPod(pod);
            if (const kube::ObjectPtr claim = m_state.find(kube::kinds::claimKeyOf(*volume)))
                users += kube::annotationOf(claim->json, "app.quarterdeck/owner");
        }
        return users;
    }

    /// An evicted pod is gone, but its name begins with that of its workload.
    QStringList applicationsOfEvicted(const QString &path) const
    {
        QStringList found;
        const QString ns = path.section(u'/', 0, 0);
        for (const int suffixes : {1, 2}) {
            const QString name = path.section(u'/', 1).section(u'-', 0, -1 - suffixes);
            for (const kube::Kind kind :
                 {kube::Kind::Deployment, kube::kinds::kStatefulSet,
                  kube::Kind::ReplicationController}) {
                if (const kube::ObjectPtr workload = m_state.find({kind, ns, name}))
                    found += applicationOf(*workload);
            }
        }
        return found;
    }

    /// What a drain moves away from the work's node.
    void addMoves(PlannedWork &work) const
    {
        const auto drain = std::ranges::find(m_records.tasks, work.node, &FleetTask::id);
        if (drain == m_records.tasks.end() || drain->kind != FleetTask::Kind::Drain)
            return;
        for (const UnitMove &move : drain->moves) {
            if (isPodMove(move))
                work.applications += applicationsOfEvicted(move.unit.mid(kPodMovePrefix.size()));
            else if (isVolumeMove(move))
                work.volumes += move.unit.mid(kVolumeMovePrefix.size());
            else if (move.state != UnitMove::State::Failed)
                work.units += move.unit;
        }
    }

    PlannedWork ofTicket(const RebootTicket &ticket) const
    {
        const WorkKind kind = ticket.restartsAgent ? WorkKind::Upgrade : WorkKind::Reboot;
        PlannedWork work{
            .id = "node/" + ticket.node,
            .kind = kind,
            .subject = nameOf(ticket.node),
            .reason = ticket.reason,
            .since = ticket.begun,
            .node = ticket.node,
            .stopsAgent = ticket.phase != u"draining",
            .nodes = {ticket.node}};
        work.until = defaultDeadline(work.stopsAgent ? kind : WorkKind::Drain, ticket.since);
        if (ticket.phase == u"verifying")
            work.returned = ticket.since;
        for (const LocalVolume &volume : m_records.volumes) {
            if (machineOf(volume.nodeName) != work.node &&
                machineOf(volume.replicaNode) != work.node)
                continue;
            work.volumes += volume.name;
            if (kind == WorkKind::Reboot && machineOf(volume.nodeName) == work.node)
                work.applications += usersOf(volume);
        }
        if (kind == WorkKind::Upgrade) // the workloads outlive the agent
            return work;

        addMoves(work);
        for (const auto &[key, node] : m_state.all(kube::Kind::Node)) {
            if (machineOf(key.name) != work.node)
                continue;
            for (const kube::ObjectPtr &pod : m_state.podsOnNode(key.name))
                work.applications += applicationOfPod(pod);
        }
        return work;
    }

    /// Another client of locksmith's lock leaves no ticket, and so no reason and no deadline.
    void addTicket(const RebootTicket &ticket)
    {
        if (ticket.since.isValid() && ticket.phase != u"waiting" && !nameOf(ticket.node).isEmpty())
            m_all += ofTicket(ticket);
    }

    void addReturn(const api::CheckedNode &node)
    {
        const QString id = "node/" + node.node;
        if (std::ranges::count(m_all, id, &PlannedWork::id) > 0 || nameOf(node.node).isEmpty())
            return;
        if (const RebootTicket &last = node.reboot.last; last.since.isValid()) {
            const WorkKind kind = last.restartsAgent ? WorkKind::Upgrade : WorkKind::Reboot;
            const QDateTime until = last.since.addSecs(rulesOf(kind).settleSeconds);
            if (last.since <= m_now.addSecs(kSkewSeconds) && m_now < until) {
                m_all += ofTicket(last);
                m_all.last().hasEnded = true;
                m_all.last().until = until;
                return;
            }
        }
        if (node.started.isValid())
            m_all += PlannedWork{
                .id = id,
                .kind = WorkKind::Start,
                .subject = nameOf(node.node),
                .since = node.started,
                .until = defaultDeadline(WorkKind::Start, node.started),
                .node = node.node};
    }

    void addDrain(const FleetTask &task)
    {
        const QString id = "node/" + task.id;
        const auto isItsReboot = [&id](const PlannedWork &work) {
            return work.id == id && work.kind == WorkKind::Reboot && !work.hasEnded;
        };
        if (task.kind != FleetTask::Kind::Drain || task.stage != FleetTask::Stage::Running ||
            task.uncordoned || std::ranges::any_of(m_all, isItsReboot))
            return;
        PlannedWork work{
            .id = "drain/" + task.id,
            .kind = WorkKind::Drain,
            .subject = nameOf(task.id),
            .since = task.since,
            .until = task.deadline.isValid() ? task.deadline
                                             : defaultDeadline(WorkKind::Drain, task.since),
            .node = task.id,
            .nodes = {task.id}};
        addMoves(work);
        m_all += work;
    }

    /// A rollback follows a failed step, which is an incident.
    void addOrder(const ApplicationRecord &record)
    {
        if (record.order.isEmpty() || record.phase == deploy::phase::kRollingBack)
            return;
        const WorkKind kind =
            record.phase == deploy::phase::kRestoring ? WorkKind::Restore : WorkKind::Deployment;
        PlannedWork work{
            .id = "application/" + record.key,
            .kind = kind,
            .subject = record.key,
            .reason = record.order + ": " + record.phase,
            .since = record.started,
            .until = defaultDeadline(kind, record.started.addSecs(record.timeoutSeconds)),
            .applications = {record.key}};
        const QString ns = record.key.section(u'/', 0, 0);
        for (const kube::ObjectPtr &pod : m_state.inNamespace(kube::Kind::Pod, ns)) {
            if (applicationOfPod(pod) == record.key)
                work.nodes += machineOf(pod->nodeName);
        }
        m_all += work;
    }

    void addVolume(const LocalVolume &row)
    {
        const BackupStatus &backups = m_records.backups;
        const bool isAwaited =
            backups.pendingVolumes.contains(row.claim) && backups.error.isEmpty();
        const bool isHeld = row.state == LocalVolume::State::Switching;
        if (!isAwaited && !isHeld && row.state != LocalVolume::State::Copying)
            return;
        const bool isMove = !isAwaited && !row.target.isEmpty();
        PlannedWork work{
            .id = "volume/" + row.name,
            .kind = isMove ? WorkKind::Move : WorkKind::Restore,
            .subject = row.claim.isEmpty() ? row.name : row.claim,
            .reason = isMove ? "To " + row.target : QString(),
            .nodes = {machineOf(row.nodeName), machineOf(row.target)},
            .volumes = {row.name}};
        if (isAwaited || isHeld) // its pods run during the first copy
            work.applications = usersOf(row);
        m_all += work;
    }

    /// The activity is "JOB on NODE". A job runs on that node, and reads every node's volumes.
    void addBackupJob()
    {
        const QString job = m_records.backups.activity.section(" on ", 0, 0);
        const QString host = m_records.backups.activity.section(" on ", 1);
        if (job != u"backup" && job != u"restore")
            return;
        PlannedWork work{
            .id = job,
            .kind = job == u"backup" ? WorkKind::Backup : WorkKind::Restore,
            .subject = job == u"backup" ? host : "a backup"};
        for (const Node &node : m_records.nodes)
            work.nodes += node.name == host ? node.id : QString();
        for (const LocalVolume &volume : m_records.volumes)
            work.nodes += machineOf(volume.nodeName);
        m_all += work;
    }

    /// Between the clocks of two nodes.
    static constexpr qint64 kSkewSeconds = 60;

    const WorkRecords &m_records;
    const kube::State &m_state;
    QDateTime m_now;
    QList<PlannedWork> m_all;
};

} // namespace

QList<PlannedWork>
plannedWorkOf(const WorkRecords &records, const kube::State &state, const QDateTime &now)
{
    return WorkReader(records, state, now).read();
}

QList<PlannedWork> settlingWork(
    const QList<PlannedWork> &before, const QList<PlannedWork> &running, const QDateTime &now)
{
    QList<PlannedWork> settling;
    for (PlannedWork work : before) {
        const auto continues = [&work](const PlannedWork &other) {
            return other.id == work.id && other.kind == work.kind && other.since == work.since;
        };
        if ((work.id.startsWith(u"node/") && !work.stopsAgent) ||
            std::ranges::any_of(running, continues))
            continue;
        if (!std::exchange(work.hasEnded, true)) {
            const QDateTime end = now.addSecs(rulesOf(work.kind).settleSeconds);
            work.until = work.until.isValid() ? std::min(work.until, end) : end;
        }
        if (now < work.until)
            settling += work;
    }
    return settling;
}

} // namespace qd::health
