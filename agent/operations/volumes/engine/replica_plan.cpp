// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/volumes/engine/replica_plan.h"

#include "agent/kube/scheduling/engine/sites.h"
#include "agent/operations/volumes/engine/image_size.h"
#include "agent/store/raft/check.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/pod.h"

namespace qd::volumes {

using namespace kube;
using kinds::OldCopy;
using kinds::Replication;
using kinds::VolumePlace;

namespace {

using Newest = Replication::Newest;
using Phase = Replication::Phase;

/// Lets a primary that is alive ask first. Safety does not depend on it.
constexpr qint64 kTakeoverMs = 3'000;
constexpr qint64 kReplaceMs = 600'000;
constexpr qint64 kProbeLifeMs = 10'000;

/// The new peer has no data yet. The epoch voids what the primary has said about the old one.
void setPeer(Replication &record, const QString &node, const QString &machineId)
{
    record.peer = node;
    record.peerMachineId = machineId;
    record.peerAddress.clear();
    if (record.isPeerCurrent())
        record.newest = record.isUncertain() ? Newest::Unconfirmed : Newest::Primary;
    ++record.epoch;
}

/// What the planners of all volumes share.
struct Round {
    const State &state;
    const ReplicaInput &input;
    ArbiterMemory &memory;
    QMultiHash<int, QString> slotUsers = {};
    ReplicaPlan plan = {};
    std::optional<TargetChoice> lazyChoice = {};

    TargetChoice &choice()
    {
        return lazyChoice ? *lazyChoice : lazyChoice.emplace(state, input.addUnits, input.policy);
    }
};

class VolumePlanner {
public:
    VolumePlanner(Round &round, ObjectPtr volume, ArbiterMemory::Watch &watch)
        : m_round(round)
        , m_volume(std::move(volume))
        , m_watch(watch)
    {
    }

    VolumePlace run()
    {
        const qint64 epoch = m_record.epoch;
        const qint64 sinceMs = std::exchange(m_watch.stepMs, m_round.input.nowMs);
        const qint64 elapsedMs = std::exchange(m_watch.epoch, epoch) == epoch
                                     ? std::min<qint64>(m_watch.stepMs - sinceMs, 1'000)
                                     : 0;
        if (needsReportsAfterDeletion()) {
            ++m_record.epoch;
            return m_place;
        }
        // A deleted volume fails over too, so that the trash gets a current copy.
        if (kinds::isReclaimable(*m_volume) && !m_place.move &&
            (currentPeerOf(*m_volume).isEmpty() || isServing())) {
            // Unless the primary is known to be good, the peer's copy may be the last good one.
            const bool isSpare = m_record.isNew() || isServing();
            // Without a slot, as just after a restore from the trash, no node will ever report.
            if (isSpare || m_sides.primary || m_record.slot < 0 ||
                !m_state.find({Kind::Node, {}, m_place.current.node}))
                m_place.endReplication(
                    isSpare ? OldCopy::Fate::Redundant : OldCopy::Fate::Outdated);
            return m_place;
        }
        m_record.problem.clear();
        if (kinds::isReplicated(*m_volume))
            followPods(kinds::podsOfVolume(m_state, *m_volume));
        followReports();
        // A decision voids the reports that this step has read, so it makes only one.
        if (m_record.epoch == epoch)
            failOver(elapsedMs);
        if (m_record.epoch == epoch && m_record.isNew() && m_record.id == m_place.current.id)
            leaveUnfitNode();
        if (m_record.epoch == epoch && allocate()) {
            keepPeer(elapsedMs);
            grow();
        }
        m_round.plan.isWaiting |= !m_record.isPeerCurrent() || !m_record.problem.isEmpty();
        if (m_record.isNew() && m_record.problem.isEmpty())
            explainDelay();
        return m_place;
    }

private:
    bool isPrimaryUp() const
    {
        return isAvailable(m_state, m_place.current.node, m_place.current.machineId);
    }
    bool isServing() const
    {
        return isPrimaryUp() && m_sides.primary && m_sides.primary->isUsable();
    }

    /// The primary's disk may have failed since its report, so that only the peer has the last
    /// writes. A new epoch makes it report again.
    bool needsReportsAfterDeletion()
    {
        if (!kinds::isReclaimable(*m_volume))
            m_watch.deletedInEpoch.reset();
        else if (!m_watch.deletedInEpoch)
            m_watch.deletedInEpoch = m_record.epoch;
        return m_watch.deletedInEpoch == m_record.epoch && !currentPeerOf(*m_volume).isEmpty();
    }

    /// A pod that stays on the old side or on a failed file system would keep its workload down.
    void followPods(const Objects &pods)
    {
        if (const QStringList images = pullableImagesOf(pods); !pods.empty())
            m_record.images = images.isEmpty() ? std::nullopt : std::optional(images);
        const bool needsRelease = m_sides.primary && m_sides.primary->needsRelease();
        for (const ObjectPtr &pod : pods) {
            // A pod whose template names its node would come back at once.
            const bool isStale =
                !pod->nodeName.isEmpty() &&
                (pod->nodeName != m_place.current.node || needsRelease) &&
                (stringAt(pod->json, "status.phase") == u"Running" ||
                 (!pod->controllerUid.isEmpty() && nodeNameInTemplate(m_state, *pod).isEmpty()));
            if (isStale && integerAt(pod->json, "metadata.deletionGracePeriodSeconds", -1) != 0)
                m_round.plan.stalePods.insert(pod->uid, pod);
        }
    }

    void followReports()
    {
        if (m_sides.peer && !m_sides.peer->address.isEmpty())
            m_record.peerAddress = m_sides.peer->address;
        if (!m_sides.primary)
            return;
        const ReplicaReport &report = *m_sides.primary;
        if (!report.address.isEmpty())
            m_record.address = report.address;
        // The trash knows only the capacity, which may never have been reached. The next peer
        // needs room for the image as it is, and grow() does the rest.
        if (report.imageBytes)
            m_record.bytes = imageBytesOf(*report.imageBytes);
        if (!report.request.isEmpty() && report.request != m_record.grant)
            grant(report.request);
        else if (report.link == ReplicaReport::Link::Mirroring && !m_record.peer.isEmpty())
            confirmPeer(report);
        m_record.setMounted(report.isMounted());
        // From now on it has writes of its own, so the ordinary rules protect it.
        if (m_record.newest == Newest::Declared && report.isMounted())
            m_record.newest = Newest::Primary;
    }

    /// One write lets the primary continue alone and rules out a failover to the peer. The primary
    /// asks only if it is sure of its data, which also ends an uncertainty.
    void grant(const QString &request)
    {
        m_record.grant = request;
        if (m_record.newest != Newest::Declared)
            m_record.newest = Newest::Primary;
        ++m_record.epoch;
    }

    /// Only the primary can tell that the peer is current, because only it knows of every write.
    void confirmPeer(const ReplicaReport &primary)
    {
        if (!m_record.isPeerCurrent())
            ++m_record.epoch;
        m_record.newest = Newest::Both;
        if (primary.isMounted()) // a new volume gets its pods only with two copies
            m_record.phase = Phase::Serving;
        dropFormer();
    }

    void dropFormer()
    {
        if (!m_record.former.isEmpty())
            m_place.old.append(
                {{std::exchange(m_record.former, {}), std::exchange(m_record.formerMachineId, {}),
                  m_record.id},
                 OldCopy::Fate::Redundant});
    }

    /// Another volume of the same pod is on the peer, and will stay there.
    bool isLeftBehind() const
    {
        return !m_place.move && std::ranges::any_of(m_siblings, [this](const ObjectPtr &other) {
            return kinds::managingNodeOf(*other) == m_record.peer &&
                   (currentPeerOf(*other) != m_place.current.node ||
                    other->key.name < m_volume->key.name);
        });
    }

    /// The old primary stays current until the new one asks to write alone, so this can be undone.
    void failOver(qint64 elapsedMs)
    {
        const qint64 failingMs = std::exchange(m_watch.failingMs, 0) + elapsedMs;
        // Only the record knows that the peer is current, and only the peer that its disk works.
        if (currentPeerOf(*m_volume).isEmpty() || !m_sides.peer || !m_sides.peer->isUsable() ||
            !isAvailable(m_state, m_record.peer, m_record.peerMachineId))
            return;
        const bool hasFailed = !isPrimaryUp() || !m_sides.peer->isConnected() ||
                               (m_sides.primary && !m_sides.primary->isUsable());
        if (!hasFailed && !isLeftBehind())
            return;
        m_round.plan.isWaiting = true;
        m_watch.failingMs = failingMs;
        if (failingMs < kTakeoverMs)
            return;
        if (const QString obstacle =
                failoverObstacle(m_state, m_volume, m_round.choice(), Followers::Any);
            !obstacle.isEmpty()) {
            m_record.problem = "it cannot fail over: " + obstacle;
            return;
        }
        m_place.switchSides();
        if (hasFailed)
            m_record.handover = Replication::Handover::Takeover;
    }

    /// Empty until the node has responded. If it cannot hold `bytes`, the record says why.
    std::optional<bool> hasSpace(const QString &node, const QString &machineId, qint64 bytes)
    {
        const auto probe = m_round.memory.probes.constFind(machineId);
        const bool isKnown = probe != m_round.memory.probes.cend();
        const qint64 ageMs = isKnown ? m_round.input.nowMs - probe->timeMs : 0;
        m_round.plan.isWaiting = true;
        if (!isKnown || ageMs > kProbeLifeMs)
            m_round.plan.probes.insert(machineId);
        if (!isKnown || ageMs > 2 * kProbeLifeMs)
            return std::nullopt;
        if (probe->freeBytes && *probe->freeBytes >= bytes)
            return true;
        m_record.problem = probe->freeBytes
                               ? node + " needs " + formatSize(bytes) + " of free disk space"
                               : node + ": " + probe->freeBytes.error().text();
        return false;
    }

    /// No pod has used a new volume, so it can start again on a node that is able to hold it.
    void leaveUnfitNode()
    {
        const kinds::VolumeCopy home = m_place.current;
        const qint64 bytes = imageBytesOf(*m_volume);
        const QSet<QString> lone = scheduling::loneNodes(m_state);
        if (isPrimaryUp() && holdsCopies(m_state.find({Kind::Node, {}, home.node})) &&
            !lone.contains(home.node) &&
            (m_record.slot >= 0 || hasSpace(home.node, home.machineId, bytes) != false))
            return;
        if (!lastingObstacle(m_state, m_volume).isEmpty())
            return;
        QStringList names;
        for (const auto &[key, node] : m_state.all(Kind::Node)) {
            if (key.name != home.node && holdsCopies(reachableNode(m_state, key.name)))
                names += key.name;
        }
        names.removeIf([&lone](const QString &name) { return lone.contains(name); });
        while (const auto name = chooseForPods(m_state, m_volume, m_round.choice(), names)) {
            const QString machineId = scheduling::machineIdOf(reachableNode(m_state, *name)->json);
            const std::optional<bool> fits = hasSpace(*name, machineId, bytes);
            if (fits == true)
                startAgainOn(*name, machineId);
            if (fits != false)
                return;
            names.removeOne(*name);
        }
    }

    void startAgainOn(const QString &node, const QString &machineId)
    {
        const qint64 epoch = m_record.epoch + 1;
        VolumePlace ended = m_place;
        ended.endReplication(OldCopy::Fate::Redundant);
        m_place.old = ended.old;
        if (m_record.slot >= 0)
            m_place.old.append({m_place.current, OldCopy::Fate::Redundant});
        m_place.current = {node, machineId, u'r' + QString::number(epoch)};
        m_record = {.id = m_place.current.id, .epoch = epoch, .phase = Phase::Creating};
    }

    /// Returns whether it has a slot.
    bool allocate()
    {
        // Two leaders, or an imported object, may have given a slot away twice.
        if (m_record.slot >= 0 &&
            (m_record.isMounted() || m_round.slotUsers.count(m_record.slot) < 2))
            return true;
        if (m_record.slot < 0) {
            m_record.bytes = imageBytesOf(*m_volume);
            if (hasSpace(
                    m_place.current.node, m_place.current.machineId,
                    m_record.isNew() ? m_record.bytes : 0) != true)
                return false;
        }
        m_round.slotUsers.remove(m_record.slot, m_volume->key.name);
        const int first = qChecksum(QString(m_volume->uid + m_record.id).toUtf8());
        for (int i = 0; i < kMaxReplicatedVolumes; ++i) {
            m_record.slot = (first + i) % kMaxReplicatedVolumes;
            if (!m_round.slotUsers.contains(m_record.slot)) {
                m_round.slotUsers.insert(m_record.slot, m_volume->key.name);
                return true;
            }
        }
        m_record.slot = -1;
        m_record.problem = "a cluster can have at most 1,000 replicated volumes";
        return false;
    }

    /// Another volume of the same pod cannot follow to this node, which has its fenced image.
    bool barsSibling(const QString &node) const
    {
        for (const ObjectPtr &other : m_siblings) {
            const auto place = VolumePlace::of(other->json);
            for (const OldCopy &old : place.old) {
                if (old.fate == OldCopy::Fate::Fenced && old.copy.node == node &&
                    old.copy.id == place.current.id)
                    return true;
            }
        }
        return false;
    }

    /// The target of a requested move, or the node that lets a pod's volumes fail over together.
    QString preferredPeer() const
    {
        QStringList nodes{m_place.request.value_or(QString())};
        for (const ObjectPtr &other : m_siblings)
            nodes += VolumePlace::of(other->json).request.value_or(QString());
        for (const ObjectPtr &other : m_siblings) {
            const auto place = VolumePlace::of(other->json);
            const QString peer = place.replication.value_or(Replication()).peer;
            if (!place.replication || other->key.name < m_volume->key.name)
                nodes << place.current.node << peer;
            else if (barsSibling(m_record.peer) && !barsSibling(peer))
                nodes << peer;
        }
        nodes.removeAll(QString());
        nodes.removeAll(m_place.current.node);
        return nodes.value(0);
    }

    /// A node's old image may have diverged, so it must be gone before the node gets a new one.
    QStringList candidates()
    {
        QStringList names;
        for (const auto &[key, node] : m_state.all(Kind::Node)) {
            if (holdsCopies(reachableNode(m_state, key.name)) && key.name != m_place.current.node &&
                scheduling::machineIdOf(node->json) != m_record.peerMachineId &&
                key.name != m_record.former)
                names += key.name;
        }
        for (const OldCopy &old : std::as_const(m_place.old)) {
            if (old.copy.id == m_record.id &&
                isAvailable(m_state, old.copy.node, old.copy.machineId) &&
                names.removeOne(old.copy.node) && old.fate == OldCopy::Fate::Fenced)
                m_record.problem = old.copy.node + " can hold a copy once its fenced one is pruned";
        }
        return names;
    }

    /// Every write would wait for the line, and a failover would take the pods across it. So the
    /// volume rather stays at one copy, unless the user has asked for a move to that node.
    void dropOtherSites(QStringList &names, const QString &preferred)
    {
        const ObjectPtr primary = m_state.find({Kind::Node, {}, m_place.current.node});
        const qsizetype dropped = names.removeIf([&](const QString &name) {
            return name != preferred &&
                   scheduling::areApart(primary, m_state.find({Kind::Node, {}, name}));
        });
        if (dropped > 0 && names.isEmpty())
            m_record.problem += "; " + scheduling::kJoinSitesAdvice;
    }

    void keepPeer(qint64 elapsedMs)
    {
        if (m_record.isPeerCurrent())
            m_watch.awayMs = 0;
        else if (!m_sides.primary || m_sides.primary->syncPercent < 0)
            m_watch.awayMs += elapsedMs;
        // Without a working primary, the peer's copy may be the only one, however old it is.
        if (!m_record.isNew() && !(isServing() && m_record.isMounted()))
            return;
        // A diverged copy has writes that exist nowhere else, so it is fenced, not overwritten.
        if (m_sides.peer && m_sides.peer->link == ReplicaReport::Link::Diverged &&
            !m_record.isPeerCurrent()) {
            m_place.old.append(
                {{m_record.peer, m_record.peerMachineId, m_record.id}, OldCopy::Fate::Outdated});
            return setPeer(m_record, {}, {});
        }
        const ObjectPtr peer = m_state.find({Kind::Node, {}, m_record.peer});
        const bool isLost = !holdsCopies(peer) ||
                            scheduling::machineIdOf(peer->json) != m_record.peerMachineId ||
                            m_watch.awayMs >= kReplaceMs;
        const QString preferred = preferredPeer();
        if (!isLost && (preferred.isEmpty() || preferred == m_record.peer))
            return;
        m_round.plan.isWaiting = true;
        m_record.problem = (isLost ? "no other node can" : preferred + " cannot") + " hold a copy";
        QStringList names = candidates();
        dropOtherSites(names, preferred);
        while (names.contains(preferred) || (isLost && !names.isEmpty())) {
            // A copy where the pods do not fit still protects the data.
            const QString name = names.contains(preferred)
                                     ? preferred
                                     : chooseForPods(m_state, m_volume, m_round.choice(), names)
                                           .value_or(names.first());
            const QString machineId = scheduling::machineIdOf(reachableNode(m_state, name)->json);
            const std::optional<bool> fits = hasSpace(name, machineId, m_record.bytes);
            if (fits == true)
                replacePeer(name, machineId);
            if (fits != false)
                return m_record.problem.clear();
            names.removeOne(name);
        }
        // No other node can hold a copy, so the former peer must become a candidate again.
        if (isLost && isAvailable(m_state, m_record.former, m_record.formerMachineId))
            dropFormer();
    }

    /// The first replaced peer has the last complete copy. Those after it never became current.
    void replacePeer(const QString &node, const QString &machineId)
    {
        if (m_record.former.isEmpty()) {
            m_record.former = m_record.peer;
            m_record.formerMachineId = m_record.peerMachineId;
        } else if (!m_record.peer.isEmpty()) {
            m_place.old.append(
                {{m_record.peer, m_record.peerMachineId, m_record.id}, OldCopy::Fate::Redundant});
        }
        setPeer(m_record, node, machineId);
        m_watch.awayMs = 0;
    }

    /// An image cannot shrink, so a mistyped size must not keep a lost copy from being rebuilt.
    void grow()
    {
        const qint64 more = imageBytesOf(*m_volume) - m_record.bytes;
        if (more > 0 && m_record.isPeerCurrent() &&
            hasSpace(m_place.current.node, m_place.current.machineId, more) == true &&
            hasSpace(m_record.peer, m_record.peerMachineId, more) == true)
            m_record.bytes += more;
    }

    void explainDelay()
    {
        constexpr qint64 patienceMs = 30'000;
        if (m_sides.primary && !m_sides.primary->error.isEmpty())
            m_record.problem = m_place.current.node + ": " + m_sides.primary->error;
        else if (m_sides.peer && !m_sides.peer->error.isEmpty())
            m_record.problem = m_record.peer + ": " + m_sides.peer->error;
        else if (m_watch.awayMs > patienceMs && !m_record.peer.isEmpty())
            m_record.problem = QStringLiteral("%1 and %2 cannot connect on TCP port %3")
                                   .arg(
                                       m_place.current.node, m_record.peer,
                                       QString::number(kFirstReplicationPort + m_record.slot));
    }

    Round &m_round;
    const ObjectPtr m_volume;
    ArbiterMemory::Watch &m_watch;
    const State &m_state = m_round.state;
    const Sides m_sides = Sides::of(*m_volume, m_round.input.reports);
    const Objects m_siblings = kinds::siblingsOf(m_state, *m_volume);
    VolumePlace m_place = VolumePlace::of(m_volume->json);
    Replication &m_record = *m_place.replication;
};

void checkChange(const VolumePlace &before, const VolumePlace &after)
{
    if (!before.replication || !after.replication)
        return;
    const Replication &old = *before.replication;
    const Replication &next = *after.replication;
    QD_INVARIANT(
        after.current == before.current || old.isNew() ||
            (old.isPeerCurrent() && after.current.machineId == old.peerMachineId),
        "only a current copy becomes the primary");
    QD_INVARIANT(
        next.grant == old.grant || next.id != old.id ||
            (!next.isPeerCurrent() && after.current == before.current),
        "a grant outdates the peer");
    QD_INVARIANT(
        next.epoch > old.epoch ||
            (next.isPeerCurrent() == old.isPeerCurrent() &&
             next.peerMachineId == old.peerMachineId && next.grant == old.grant),
        "a decision voids the earlier reports");
}

} // namespace

bool holdsCopies(const ObjectPtr &node)
{
    return node &&
           objectAt(node->json, "metadata.labels").value(kinds::kReplicatedMark).toString() !=
               u"false";
}

bool isAvailable(const State &state, const QString &node, const QString &machineId)
{
    const ObjectPtr found = reachableNode(state, node);
    return found && scheduling::machineIdOf(found->json) == machineId;
}

Sides Sides::of(const Object &volume, const ReplicaReports &reports)
{
    const auto place = VolumePlace::of(volume.json);
    const Replication record = place.replication.value_or(Replication());
    // A report from before a grant may still call the peer current, and one from before a switch
    // describes the other role.
    const auto reportOf = [&](const QString &machineId) {
        const auto found = reports.constFind(replicaName(machineId, volume.key.name));
        return found != reports.cend() && found->id == record.id && found->epoch == record.epoch
                   ? std::optional(*found)
                   : std::nullopt;
    };
    return {reportOf(place.current.machineId), reportOf(record.peerMachineId)};
}

ReplicaPlan planReplicas(const State &state, const ReplicaInput &input, ArbiterMemory &memory)
{
    Round round{state, input, memory};
    for (const auto &[key, volume] : state.all(kinds::kVolume)) {
        if (const auto record = VolumePlace::of(volume->json).replication)
            round.slotUsers.insert(record->slot, key.name);
    }
    const auto watches = std::exchange(memory.watches, {});
    for (const auto &[key, volume] : state.all(kinds::kVolume)) {
        const auto before = VolumePlace::of(volume->json);
        VolumePlace after = before;
        if (before.replication)
            after = VolumePlanner(round, volume, memory.watches[key.name] = watches.value(key.name))
                        .run();
        else if (
            kinds::isReplicated(*volume) && !before.isNewerFormat && !kinds::isReclaimable(*volume))
            after.replication =
                Replication{.id = before.current.id, .newest = Newest::Declared}; // from the trash
        else
            continue;
        checkChange(before, after);
        QJsonObject json = volume->json;
        after.storeIn(json);
        if (json != volume->json)
            round.plan.writes.append({volume, after});
    }
    return round.plan;
}

Result<void> acceptLoss(const State &state, const Sides &sides, VolumePlace &place, bool isRemoved)
{
    if (!place.replication || place.replication->id != place.current.id)
        return fail(code::conflict, "The volume is not replicated");
    Replication &record = *place.replication;
    const bool isUp = !isRemoved && isAvailable(state, place.current.node, place.current.machineId);
    const bool isPeerUp = isAvailable(state, record.peer, record.peerMachineId) && sides.peer;
    // No write is given up while a copy may be able to continue without a loss.
    if (isUp && (!sides.primary || sides.primary->isUsable()))
        return fail(code::conflict, "The current copy on " + place.current.node + " is available");
    if (isPeerUp && record.isPeerCurrent() && sides.peer->isUsable())
        return fail(
            code::conflict, "The copy on " + record.peer + " is current, so nothing is lost");
    kinds::VolumeCopy other{record.peer, record.peerMachineId, record.id};
    if (!isUp || !sides.primary->hasData()) {
        if (isPeerUp && sides.peer->hasData()) {
            std::swap(place.current, other);
        } else if (isAvailable(state, record.former, record.formerMachineId)) {
            place.old.append({place.current, OldCopy::Fate::Outdated});
            place.current = {
                std::exchange(record.former, {}), std::exchange(record.formerMachineId, {}),
                record.id};
        } else {
            return fail(
                code::conflict, "No available node has a complete copy. Start " +
                                    place.current.node + ", or restore a backup");
        }
    }
    if (!other.node.isEmpty()) // it may return with the writes that are given up here
        place.old.append({other, OldCopy::Fate::Outdated});
    setPeer(record, {}, {});
    record.address.clear();
    record.setMounted(false);
    record.newest = Newest::Declared;
    place.abandonMove();
    place.endLineage(OldCopy::Fate::Outdated);
    return {};
}

} // namespace qd::volumes
