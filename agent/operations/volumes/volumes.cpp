// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/volumes/volumes.h"

#include "agent/cluster/control/interfaces.h"
#include "agent/operations/volumes/assignment.h"
#include "agent/operations/volumes/engine/replica_status.h"
#include "agent/operations/volumes/engine/usage_report.h"
#include "agent/operations/volumes/engine/volume_sites.h"
#include "agent/operations/volumes/mover.h"
#include "agent/operations/volumes/node_copies.h"
#include "agent/operations/volumes/node_replicas.h"
#include "agent/operations/volumes/old_copies.h"
#include "agent/operations/volumes/replacements.h"
#include "agent/operations/volumes/replica_methods.h"
#include "agent/operations/volumes/standby_images.h"
#include "agent/operations/volumes/usage_meter.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/quantity.h"
#include "shared/net/rpc/serve.h"
#include "shared/protocol/api/methods/node_deployments.h"
#include "shared/protocol/api/methods/volumes.h"
#include "shared/protocol/health/problems.h"

#include <QMetaEnum>

namespace qd::volumes {

using namespace kube;

namespace {

using RowState = LocalVolume::State;

RowState stateOf(const kinds::VolumePlace &place)
{
    if (place.isBlocked)
        return RowState::Blocked;
    if (place.isHeld())
        return RowState::Switching;
    if (place.move)
        return RowState::Copying;
    return place.request || !place.note.isEmpty() ? RowState::Waiting : RowState::Ready;
}

/// The usage on each member of the cluster, by machine ID.
using Members = QHash<QString, UsageReport>;

LocalVolume rowOf(
    const State &state, const Object &volume, const Members &members, const ReplicaReports &reports)
{
    const auto place = kinds::VolumePlace::of(volume.json);
    const Key claim = kinds::claimKeyOf(volume);
    LocalVolume row{
        .name = volume.key.name,
        .claim = claim.name.isEmpty() ? QString() : claim.ns + u'/' + claim.name,
        .capacity = stringAt(volume.json, "spec.capacity.storage"),
        .nodeName = place.current.node,
        .directory = directoryOf({}, volume).mid(1),
        .state = stateOf(place),
        .target = place.move ? place.move->target.node : place.request.value_or(QString()),
        .message = place.note};
    const ObjectPtr node = reachableNode(state, row.nodeName);
    if (!node || scheduling::machineIdOf(node->json) != place.current.machineId) {
        row.state = RowState::Unavailable;
        row.message = row.nodeName + (node ? " is another machine now" : " is unavailable");
    } else if (!members.contains(place.current.machineId)) { // its Node object goes later
        row.state = RowState::Unavailable;
        row.message = row.nodeName + " has been removed from the cluster";
    } else if (place.isNewerFormat) {
        row.state = RowState::Blocked;
        row.message = "this release cannot read its record of moves";
    }
    describeReplicas(state, volume, reports, row);
    if (row.state != RowState::Unavailable)
        row.usedBytes = members.value(place.current.machineId).of(row.name).bytes;
    for (const kinds::OldCopy &old : place.old) {
        if (old.fate == kinds::OldCopy::Fate::Fenced)
            row.fenced.append(fencedLocation(row.name, old.copy));
    }
    return row;
}

/// A timeline offers each copy that a restore has fenced, for as long as the claim exists. Pruning
/// takes all fenced copies of a volume, so it is advised only if there is no such copy.
HealthProblem fencedProblem(const State &state, const LocalVolume &row)
{
    HealthProblem problem = health::problemOf(
        "volume.fenced", HealthProblem::Severity::Warning,
        {row.name, row.name, {}, row.fenced.first().section(u':', 0, 0)}, row.fenced.join(u", "));
    const auto isPoint = [](const kinds::OldCopy &old) {
        return old.fate == kinds::OldCopy::Fate::Fenced && !old.replacement.isEmpty();
    };
    const ObjectPtr volume = state.find({kinds::kVolume, {}, row.name});
    if (volume && state.find(kinds::claimKeyOf(*volume)) &&
        std::ranges::any_of(kinds::VolumePlace::of(volume->json).old, isPoint))
        problem.remedy = "Keep it while you may need its data; qdctl app timeline can return to it";
    return problem;
}

/// Empty unless a directory has outgrown its capacity, or an image is nearly full.
QString whyFull(const LocalVolume &row, bool hasImage, const VolumeUsage &usage)
{
    if (row.usedBytes < 0)
        return {};
    if (!hasImage)
        return row.usedBytes > unitsOf(row.capacity)
                   ? formatSize(row.usedBytes) + " of " + row.capacity + " used on " + row.nodeName
                   : QString();
    if (!usage.spacePercent) // the report is from before its conversion
        return {};
    const bool lacksInodes = usage.inodePercent > usage.spacePercent;
    const int percent = *(lacksInodes ? usage.inodePercent : usage.spacePercent);
    if (percent <= kFullPercent)
        return {};
    return QStringLiteral("%1% of its %2 used on %3")
        .arg(QString::number(percent), lacksInodes ? "inodes" : "space", row.nodeName);
}

/// A deleted claim remains while a pod uses it, and takes its volume along when that pod ends.
QList<HealthProblem> deletedClaims(const State &state)
{
    QList<HealthProblem> found;
    for (const auto &[key, claim] : state.all(kinds::kClaim)) {
        const ObjectPtr volume = claim->deleting ? kinds::boundVolumeOf(state, *claim) : nullptr;
        if (!volume)
            continue;
        const Objects pods = kinds::podsOfVolume(state, *volume);
        const auto user = std::ranges::find(pods, false, &Object::deleting);
        const QString name = key.ns + u'/' + key.name;
        if (user != pods.end())
            found += health::problemOf(
                "volume.deleted", HealthProblem::Severity::Error, {name, name},
                "The volume is released when pod " + (*user)->key.name + " ends");
    }
    return found;
}

class NodeVolumes : public operations::Feature {
public:
    explicit NodeVolumes(const operations::Context &context)
        : m_copies(serveNodeCopies(context))
        , m_meter(context)
        , m_replicas(context)
        , m_standbyImages(context)
    {
    }

private:
    control::Feature m_copies;
    UsageMeter m_meter;
    NodeReplicas m_replicas;
    StandbyImages m_standbyImages;
};

/// What a voter adds: the operators' methods, the reports, and the leader's work.
class ClusterVolumes : public NodeVolumes {
public:
    explicit ClusterVolumes(const operations::Context &context)
        : NodeVolumes(context)
        , m_kube(context.kubernetes)
        , m_membership(context.agent.membership)
        , m_runtime(context.runtime)
        , m_usage(context.agent.store, usageKey("*"), kUsageFormat)
        , m_mover(context)
        , m_oldCopies(context)
        , m_replacements(context)
        , m_arbiter(context)
        , m_replicaMethods(serveReplicaMethods(context, m_arbiter, [this](const QString &name) {
            return m_rows.value(name).value_or(LocalVolume()).usedBytes;
        }))
    {
        rpc::Methods &methods = context.agent.methods;
        rpc::serve(methods, api::kVolumes, m_rows);
        rpc::serve(methods, api::kVolumeList, [this](const auto &call) {
            call.reply(api::Items<LocalVolume>{rows()});
        });
        rpc::serveTask(methods, api::kVolumeMove, this, &ClusterVolumes::move, this);
        rpc::serve(methods, api::kVolumeCancel, [this](const auto &call) {
            cancel(call->name).spawn(this, call);
        });
        for (const auto &method : {api::kVolumePrune, api::kNodeDeploymentPrune})
            rpc::serve(methods, method, [this](const auto &call) {
                m_oldCopies.prune(call->name).spawn(this, call);
            });
        connect(&m_kube.cache, &Cache::changed, this, [this](const Change &change) {
            if (change.kind() == kinds::kVolume || change.kind() == kinds::kClaim ||
                change.kind() == Kind::Node)
                m_refresh.schedule();
        });
        connect(
            &m_usage, &operations::RecordMirror::changed, &m_refresh, &SingleShotTimer::schedule);
        connect(
            &m_arbiter.reports(), &operations::RecordMirror::changed, &m_refresh,
            &SingleShotTimer::schedule);
        m_rows.assign(rows());
    }

    QList<HealthProblem> problems() const override
    {
        using Severity = HealthProblem::Severity;
        if (!m_runtime.isLeader())
            return {};
        QList<HealthProblem> found = deletedClaims(m_kube.state());
        for (const LocalVolume &row : rows()) {
            const health::Subject subject{row.name, row.name};
            const health::Subject claim{row.name, row.claim.isEmpty() ? row.name : row.claim};
            const bool hasImage = !row.replication.isEmpty() && row.replication != u"pending";
            if (!row.replication.isEmpty() && row.state != RowState::Unavailable &&
                (row.replication != u"current" ||
                 (row.state == RowState::Waiting && !row.message.isEmpty())))
                found += health::problemOf(
                    "volume.degraded", Severity::Warning, claim,
                    row.message.isEmpty() ? "it has one copy until it is converted" : row.message);
            else if (const QString obstacle = lastingObstacleOf(row); !obstacle.isEmpty())
                found += health::problemOf(
                    "volume.degraded", Severity::Warning, claim,
                    "it cannot fail over: " + obstacle);
            else if (const QString apart =
                         siteWarning(m_kube.state(), row.nodeName, row.replicaNode);
                     !apart.isEmpty())
                found += health::problemOf("volume.degraded", Severity::Warning, claim, apart);
            if (row.repairedBytes > 0)
                found += health::problemOf(
                    "volume.differed", Severity::Warning, claim,
                    formatSize(row.repairedBytes) + " were copied again from " + row.nodeName);
            if (const QString full = whyFull(row, hasImage, usageOf(row)); !full.isEmpty())
                found += health::problemOf(
                    hasImage ? health::RuleId("volume.full") : health::RuleId("volume.usage"),
                    Severity::Warning, claim, full);
            if (row.state == RowState::Unavailable && hasImage)
                found += health::problemOf("volume.down", Severity::Error, claim, row.message);
            else if (row.state == RowState::Unavailable)
                found += health::problemOf("volume.lost", Severity::Error, subject, row.message);
            else if (row.state == RowState::Blocked)
                found += health::problemOf("volume.move", Severity::Warning, subject, row.message);
            if (!row.fenced.isEmpty())
                found += fencedProblem(m_kube.state(), row);
        }
        return found;
    }

    QList<operations::Sample> samples() const override
    {
        QList<operations::Sample> all;
        for (const LocalVolume &row : m_runtime.isLeader() ? rows() : QList<LocalVolume>()) {
            const QString state = QMetaEnum::fromType<RowState>().valueToKey(int(row.state));
            all.append(
                {"quarterdeck_volume_state",
                 "1 for the current state of a volume.",
                 1,
                 {{"volume", row.name}, {"claim", row.claim}, {"state", state.toLower()}}});
            all.append(
                {"quarterdeck_volume_fenced_copies",
                 "Outdated copies that are kept aside.",
                 double(row.fenced.size()),
                 {{"volume", row.name}}});
            if (!row.replication.isEmpty())
                all.append(
                    {"quarterdeck_volume_degraded",
                     "1 if a replicated volume lacks a second current copy.",
                     double(row.replication != u"current" || row.state == RowState::Unavailable),
                     {{"volume", row.name}, {"claim", row.claim}}});
            if (row.usedBytes >= 0)
                all.append(
                    {"quarterdeck_volume_used_bytes",
                     "The disk space that a volume takes.",
                     double(row.usedBytes),
                     {{"volume", row.name}, {"claim", row.claim}}});
        }
        return all;
    }

private:
    QString lastingObstacleOf(const LocalVolume &row) const
    {
        const State &state = m_kube.state();
        return row.replication == u"current"
                   ? lastingObstacle(state, state.find({kinds::kVolume, {}, row.name}))
                   : QString();
    }

    VolumeUsage usageOf(const LocalVolume &row) const
    {
        const ObjectPtr volume = m_kube.state().find({kinds::kVolume, {}, row.name});
        const QString machineId = kinds::VolumePlace::of(volume->json).current.machineId;
        return m_usage.all().value(machineId + kUsageSuffix).of(row.name);
    }

    Members members() const
    {
        Members all;
        if (!m_kube.state().all(kinds::kVolume).empty()) {
            for (const control::Member &member : m_membership.members())
                all.insert(member.nodeId, m_usage.all().value(member.nodeId + kUsageSuffix));
        }
        return all;
    }

    QList<LocalVolume> rows() const
    {
        const Members current = members();
        QList<LocalVolume> all;
        for (const auto &entry : m_kube.state().all(kinds::kVolume)) {
            if (!kinds::managingNodeOf(*entry.second).isEmpty())
                all.append(
                    rowOf(m_kube.state(), *entry.second, current, m_arbiter.reports().all()));
        }
        return all;
    }

    Task<LocalVolume> edit(QString name, PlaceEdit change)
    {
        QD_CO_TRY(co_await m_kube.cache.sync());
        QD_CO_TRY_ASSIGN(volume, findVolume(m_kube.state(), name));
        const Mutation mutation = placeMutation(std::move(change));
        QD_CO_TRY_ASSIGN(
            written, co_await m_kube.api.mutate((*volume)->key, (*volume)->uid, mutation));
        m_rows.assign(rows()); // the caller may subscribe next
        co_return rowOf(m_kube.state(), **written, members(), m_arbiter.reports().all());
    }

    Task<LocalVolume> move(const api::VolumeMove &request)
    {
        return edit(
            request.name, [this, target = request.node](kinds::VolumePlace &place) -> Result<void> {
                for (const QString &node : {place.current.node, target}) {
                    if (!node.isEmpty() && !reachableNode(m_kube.state(), node))
                        return fail(
                            code::notFound, "Node \"" + node + "\" is unknown or unavailable");
                }
                if (target == place.current.node)
                    return fail(code::conflict, "The volume is already on " + target);
                if (place.replication && target != place.replication->peer)
                    QD_TRY(checkSiteHasPeer(m_kube.state(), target));
                place.request = target;
                place.note.clear();
                return {};
            });
    }

    Task<> cancel(QString name)
    {
        const PlaceEdit withdraw = [](kinds::VolumePlace &place) -> Result<void> {
            if (!std::exchange(place.request, std::nullopt))
                return fail(
                    code::conflict, "No move was requested for this volume. To cancel a drain, run "
                                    "qdctl node uncordon");
            return {};
        };
        QD_CO_TRY(co_await edit(std::move(name), withdraw));
        co_return {};
    }

    Context m_kube;
    const control::Membership &m_membership;
    const operations::Runtime &m_runtime;
    operations::Records<UsageReport> m_usage; ///< an unreadable report leaves the usage unknown
    Mover m_mover;
    OldCopies m_oldCopies;
    Replacements m_replacements;
    Arbiter m_arbiter;
    control::Feature m_replicaMethods;
    rpc::Collection<LocalVolume> m_rows{&LocalVolume::name};
    SingleShotTimer m_refresh{[this] { m_rows.assign(rows()); }};
};

} // namespace

operations::FeaturePtr start(const operations::Context &context)
{
    if (context.agent.isWorker)
        return std::make_unique<NodeVolumes>(context);
    return std::make_unique<ClusterVolumes>(context);
}

} // namespace qd::volumes
