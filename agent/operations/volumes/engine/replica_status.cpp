// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/volumes/engine/replica_status.h"

#include "shared/formats/kube/pod.h"

namespace qd::volumes {

using namespace kube;

namespace {

bool isUnusable(const std::optional<ReplicaReport> &report)
{
    return report && !report->isUsable();
}

QString whyDegraded(const State &state, const kinds::Replication &record, const Sides &sides)
{
    if (record.peer.isEmpty())
        return "it has no second copy";
    if (!isAvailable(state, record.peer, record.peerMachineId))
        return record.peer + " is unavailable";
    if (sides.primary && sides.primary->syncPercent >= 0)
        return "the copy on " + record.peer + " is catching up";
    if (sides.primary && !sides.primary->isConnected())
        return QStringLiteral("it is not connected to %1 on TCP port %2")
            .arg(record.peer, QString::number(kFirstReplicationPort + record.slot));
    if (!record.isPeerCurrent())
        return "the copy on " + record.peer + " is outdated";
    return isUnusable(sides.peer) ? "the copy on " + record.peer + " cannot be used alone"
                                  : QString();
}

api::NodeRisk riskOfVolume(
    const State &state, const ObjectPtr &volume, const Sides &sides, const QString &node,
    TargetChoice &choice)
{
    const auto place = kinds::VolumePlace::of(volume->json);
    const auto record = place.replication.value_or(kinds::Replication());
    const Key claim = kinds::claimKeyOf(*volume);
    const QString name =
        "volume/" + (claim.name.isEmpty() ? volume->key.name : claim.ns + u'/' + claim.name);
    const QString other = place.current.node == node ? record.peer : place.current.node;
    const bool hasOther = reachableNode(state, other) &&
                          !isUnusable(place.current.node == node ? sides.peer : sides.primary);
    if (place.current.node != node && hasOther)
        return {name, "degrades", "it continues with one copy, on " + other};
    if (!kinds::isReplicated(*volume))
        return {name, "lost", "this is its only copy; only a backup can restore it"};
    if (!record.isPeerCurrent() || !hasOther)
        return {name, "lost", "no other available copy is current"};
    const QString obstacle = failoverObstacle(state, volume, choice, Followers::All);
    return obstacle.isEmpty()
               ? api::NodeRisk{name, "moves", "it fails over to " + other}
               : api::NodeRisk{name, "stops", "its data is safe on " + other + ", but " + obstacle};
}

} // namespace

void describeReplicas(
    const State &state, const Object &volume, const ReplicaReports &reports, LocalVolume &row)
{
    using RowState = LocalVolume::State;
    const auto place = kinds::VolumePlace::of(volume.json);
    if (kinds::isReclaimable(volume) ||
        (!kinds::isReplicated(volume) && !kinds::shouldBeReplicated(state, volume)))
        return;
    row.replication = "pending";
    if (!kinds::isReplicated(volume) || !place.replication)
        return;
    const kinds::Replication &record = *place.replication;
    const Sides sides = Sides::of(volume, reports);
    const ReplicaReport own = sides.primary.value_or(ReplicaReport());
    const ReplicaReport peer = sides.peer.value_or(ReplicaReport());
    const QString degraded = record.isNew() ? QString() : whyDegraded(state, record, sides);
    QStringList facts{row.message, record.problem};
    if (!record.isNew()) {
        // A lost primary does not count here, because isLostWith() asks about its peer.
        row.replication = own.syncPercent >= 0                               ? "syncing"
                          : degraded.isEmpty() && !isUnusable(sides.primary) ? "current"
                                                                             : "degraded";
        facts << (own.error.isEmpty() ? QString() : row.nodeName + ": " + own.error)
              << (peer.error.isEmpty() ? degraded : record.peer + ": " + peer.error);
    }
    if (!record.isNew() && isUnusable(sides.primary) &&
        (!own.isMounted() || record.isUncertain())) {
        row.state = RowState::Unavailable;
        facts << "the copy on " + row.nodeName + " cannot be used alone";
    } else if (!record.isNew() && !own.isMounted() && !own.error.isEmpty()) {
        row.state = RowState::Unavailable;
    } else if (place.isOffline() && row.state == RowState::Ready) {
        facts << (record.isNew() ? "its copies are being created" : "it is not mounted");
    }
    // A replaced peer has the only other complete copy until the new one is current.
    const bool needsFormer = row.state == RowState::Unavailable && !peer.hasData() &&
                             !record.isPeerCurrent() && !record.former.isEmpty();
    if (row.state == RowState::Unavailable && !(record.isPeerCurrent() && peer.isUsable())) {
        if (record.isUncertain())
            facts << "the recovered store cannot tell which copy is current";
        if (peer.hasData() || needsFormer ||
            (own.hasData() && (record.isUncertain() || own.isSuspect)))
            facts << "to continue with a copy that may be outdated, run qdctl volume accept-loss";
    }
    facts.removeAll(QString());
    row.message = facts.join(u"; ");
    if (row.state == RowState::Ready && !row.message.isEmpty())
        row.state = RowState::Waiting;
    row.replicaNode = needsFormer ? record.former : record.peer;
    row.syncPercent = own.syncPercent;
    row.repairedBytes = own.repairedBytes;
}

QList<api::NodeRisk> risksOf(
    const State &state, const ReplicaReports &reports, const QString &node, TargetChoice &choice)
{
    QList<api::NodeRisk> risks;
    QHash<QString, bool> follows; // by the UID of a pod with volumes here
    for (const auto &[key, volume] : state.all(kinds::kVolume)) {
        const auto record = kinds::VolumePlace::of(volume->json).replication;
        const bool isPeer =
            record && kinds::isReplicated(*volume) &&
            (record->peer == node ||
             (record->former == node && !reachableNode(state, kinds::managingNodeOf(*volume))));
        if (kinds::isReclaimable(*volume) || (kinds::managingNodeOf(*volume) != node && !isPeer))
            continue;
        risks += riskOfVolume(state, volume, Sides::of(*volume, reports), node, choice);
        for (const ObjectPtr &pod : kinds::podsOfVolume(state, *volume))
            follows[pod->uid] = follows.value(pod->uid, true) && risks.last().effect == u"moves";
    }
    QStringList others;
    for (const auto &entry : state.all(Kind::Node)) {
        if (entry.first.name != node && reachableNode(state, entry.first.name))
            others += entry.first.name;
    }
    for (const ObjectPtr &pod : state.podsOnNode(node)) {
        const QString owner =
            stringAt(objectsAt(pod->json, "metadata.ownerReferences").value(0), "kind");
        if (isPodTerminal(pod->json) || pod->deleting || owner == u"DaemonSet")
            continue;
        QString obstacle;
        if (pod->controllerUid.isEmpty() || owner == u"Node")
            obstacle = "it has no controller";
        else if (follows.contains(pod->uid))
            obstacle = follows.value(pod->uid) ? "" : "it waits for its volume";
        else if (owner == u"StatefulSet")
            obstacle = "its StatefulSet waits until the node returns or is removed";
        else if (const auto fits = choice.choose({pod}, {}, others); !fits)
            obstacle = fits.error().message;
        risks.append(
            {"pod/" + pod->key.ns + u'/' + pod->key.name, obstacle.isEmpty() ? "moves" : "stops",
             obstacle.isEmpty() ? "it is replaced on another node" : obstacle});
    }
    return risks;
}

} // namespace qd::volumes
