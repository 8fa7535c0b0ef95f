// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/volumes/replica_methods.h"

#include "agent/cluster/control/event_sink.h"
#include "agent/cluster/control/interfaces.h"
#include "agent/fleet/service.h"
#include "agent/kube/scheduling/engine/sites.h"
#include "agent/operations/volumes/assignment.h"
#include "agent/operations/volumes/engine/image_size.h"
#include "agent/operations/volumes/engine/replica_status.h"
#include "agent/operations/volumes/engine/volume_sites.h"
#include "agent/operations/volumes/node_replicas.h"
#include "agent/operations/volumes/old_copies.h"
#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/quantity.h"
#include "shared/net/rpc/serve.h"

namespace qd::volumes {

using namespace kube;

namespace {

/// A size can be lowered as long as no image in use has reached it.
Result<void> checkNewSize(const Object &volume, const Object &claim, qint64 bytes)
{
    const QString requested = stringAt(claim.json, "spec.resources.requests.storage");
    QD_TRY(require(
        bytes >= unitsOf(requested),
        "The size must be a quantity of at least " + requested + ", which the claim requests"));
    const auto record = kinds::VolumePlace::of(volume.json).replication;
    if (!record || record->isNew() || imageBytesOf(bytes) >= record->bytes)
        return {};
    return invalid("The volume has reached " + formatBytes(record->bytes) + ", and cannot shrink");
}

class ReplicaMethods : public QObject {
public:
    ReplicaMethods(
        const operations::Context &context, const Arbiter &arbiter,
        std::function<qint64(const QString &)> usedBytes)
        : m_context(context)
        , m_arbiter(arbiter)
        , m_usedBytes(std::move(usedBytes))
    {
        rpc::Methods &methods = context.agent.methods;
        rpc::serveTask(methods, api::kVolumeReplicate, this, &ReplicaMethods::replicate, this);
        rpc::serveTask(methods, api::kVolumeAcceptLoss, this, &ReplicaMethods::accept, this);
        rpc::serveTask(methods, api::kNodeRisks, this, &ReplicaMethods::risks, this);
    }

private:
    const State &state() const { return m_context.kubernetes.state(); }
    bool isMember(const QString &machineId) const
    {
        const QList<control::Member> members = m_context.agent.membership.members();
        return std::ranges::count(members, machineId, &control::Member::nodeId) > 0;
    }

    /// Fails only if the node says that it lacks the space. Health reports other obstacles.
    Task<> checkNode(QString node, qint64 bytes)
    {
        const ObjectPtr found = reachableNode(state(), node);
        if (!found || bytes <= 0)
            co_return {};
        const QString machineId = scheduling::machineIdOf(found->json);
        const auto free = co_await spaceForImages(m_context.agent.links, machineId);
        if (!free || *free >= bytes)
            co_return {};
        co_return fail(
            code::noSpace, node + " needs " + formatSize(bytes) + " of disk space, and has " +
                               formatSize(std::max<qint64>(*free, 0)) +
                               " for replicated volumes. Free some, or choose a smaller size");
    }

    /// The volume's node needs room for an image of `bytes`, and so does its peer or a candidate.
    Task<> checkSpace(kinds::VolumePlace place, qint64 bytes)
    {
        const auto record = place.replication.value_or(kinds::Replication());
        const qint64 more = bytes - (record.slot < 0 ? 0 : record.bytes);
        if (more <= 0 && !record.isNew())
            co_return {};
        QD_CO_TRY(co_await checkNode(place.current.node, more));
        if (!record.peer.isEmpty())
            co_return co_await checkNode(record.peer, more);
        QStringList candidates;
        const ObjectPtr own = state().find({Kind::Node, {}, place.current.node});
        for (const auto &[key, node] : state().all(Kind::Node)) {
            if (key.name != place.current.node && holdsCopies(node) &&
                !scheduling::areApart(own, node))
                candidates += key.name;
        }
        Result<void> outcome;
        for (const QString &node : std::as_const(candidates)) {
            outcome = co_await checkNode(node, bytes);
            if (outcome)
                break;
        }
        co_return outcome;
    }

    /// The wish is on the claim, so that it comes back with a restore.
    Task<api::Name> replicate(api::VolumeReplicate request)
    {
        QD_CO_TRY(co_await m_context.kubernetes.cache.sync());
        QD_CO_TRY_ASSIGN(volume, findVolume(state(), request.name));
        const ObjectPtr claim = state().find(kinds::claimKeyOf(**volume));
        QD_CO_TRY(require(
            claim && !claim->deleting && kinds::boundVolumeOf(state(), *claim) == *volume,
            "The volume has no bound claim"));
        const QString capacity = stringAt((*volume)->json, "spec.capacity.storage");
        const qint64 bytes = unitsOf(request.size.isEmpty() ? capacity : request.size);
        if (!request.size.isEmpty())
            QD_CO_TRY(checkNewSize(**volume, *claim, bytes));
        // For the file system's own data, and the copy's reserve.
        const qint64 needed = m_usedBytes((*volume)->key.name) / 3 * 4;
        if (!request.undo && !kinds::isReplicated(**volume) && needed > bytes)
            co_return invalid(
                "A replicated volume cannot exceed its size. Give it a size of at least " +
                formatSize(needed) + " with --size");
        if (!request.undo && !kinds::isReplicated(**volume))
            QD_CO_TRY(checkSiteHasPeer(state(), kinds::managingNodeOf(**volume)));
        if (!request.undo)
            QD_CO_TRY(
                co_await checkSpace(kinds::VolumePlace::of((*volume)->json), imageBytesOf(bytes)));
        const Mutation resize = [request](QJsonObject &json) {
            setAt(json, "spec.capacity.storage", request.size);
            return Result<void>();
        };
        // The claim's request stays, because it could not be applied again from its manifest.
        if (!request.size.isEmpty())
            QD_CO_TRY(
                co_await m_context.kubernetes.api.mutate((*volume)->key, (*volume)->uid, resize));
        const Mutation mark = [request](QJsonObject &json) {
            setEntry(
                json, "metadata.annotations", kinds::kReplicatedMark,
                request.undo ? "false" : "true");
            return Result<void>();
        };
        QD_CO_TRY(co_await m_context.kubernetes.api.mutate(claim->key, claim->uid, mark));
        co_return api::Name{(*volume)->key.name};
    }

    Task<> accept(api::Name request)
    {
        QD_CO_TRY(co_await m_context.kubernetes.cache.sync());
        QD_CO_TRY_ASSIGN(volume, findVolume(state(), request.name));
        PlaceWrite write{*volume, kinds::VolumePlace::of((*volume)->json)};
        const Sides sides = Sides::of(**volume, m_arbiter.reports().all());
        QD_CO_TRY(
            acceptLoss(state(), sides, write.place, !isMember(write.place.current.machineId)));
        QD_CO_TRY(co_await forgetUpload(m_context.kubernetes, (*volume)->key.name));
        const Mutation mutation = [write](QJsonObject &json) { return write.applyTo(json); };
        QD_CO_TRY(
            co_await m_context.kubernetes.api.mutate((*volume)->key, (*volume)->uid, mutation));
        m_context.agent.events.record(
            {.severity = ClusterEvent::Severity::Warning,
             .kind = "volume.lossAccepted",
             .subject = (*volume)->key.name,
             .node = write.place.current.node,
             .message = "Volume " + request.name + " continues with a copy that may be outdated"});
        co_return {};
    }

    bool isNeededForQuorum(const QString &machineId) const
    {
        int voters = 0;
        int left = 0;
        for (const control::Member &member : m_context.agent.membership.members()) {
            const bool votes = !member.worker && !member.learner;
            voters += votes;
            left += votes && member.nodeId != machineId &&
                    m_context.fleet.state().machines().contains(member.nodeId);
        }
        return left <= voters / 2;
    }

    Task<api::Items<api::NodeRisk>> risks(api::NodeId request)
    {
        static const QStringList order{"lost", "stops", "degrades", "moves"};
        QD_CO_TRY(co_await m_context.kubernetes.cache.sync());
        if (!isMember(request.nodeId))
            co_return fail(code::notFound, "Unknown node " + request.nodeId);
        TargetChoice choice(
            state(), std::bind_front(addFleetUnits, std::ref(m_context.fleet)),
            m_context.fleet.state().policy());
        const QString node = nodeNameOfMachine(state(), request.nodeId);
        QList<api::NodeRisk> all = node.isEmpty()
                                       ? QList<api::NodeRisk>()
                                       : risksOf(state(), m_arbiter.reports().all(), node, choice);
        if (isNeededForQuorum(request.nodeId)) {
            for (api::NodeRisk &risk : all) {
                if (risk.effect == u"moves" || risk.effect == u"degrades")
                    risk = {risk.subject, "stops", "it waits for a quorum"};
            }
            all.prepend({"cluster", "stops", "the other voters have no quorum"});
        }
        std::ranges::stable_sort(
            all, {}, [](const api::NodeRisk &each) { return order.indexOf(each.effect); });
        co_return api::Items<api::NodeRisk>{all};
    }

    operations::Context m_context;
    const Arbiter &m_arbiter;
    std::function<qint64(const QString &)> m_usedBytes;
};

} // namespace

control::Feature serveReplicaMethods(
    const operations::Context &context, const Arbiter &arbiter,
    std::function<qint64(const QString &)> usedBytes)
{
    return std::make_unique<ReplicaMethods>(context, arbiter, std::move(usedBytes));
}

} // namespace qd::volumes
