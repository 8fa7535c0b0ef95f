// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kinds/replication.h"

#include "shared/protocol/api/wire.h"

namespace qd::kube::kinds {
namespace {

struct StoredReplication {
    QString id;
    int slot = -1;
    qint64 bytes = 0;
    qint64 epoch = 0;
    QString address = {};
    QString peer = {};
    QString peerMachineId = {};
    QString peerAddress = {};
    bool isPeerCurrent = false;
    bool mustMeet = false;
    bool isForced = false;
    bool isNew = false;
    bool isMounted = false;
    bool isTakeover = false;
    QString grant = {};
    QString former = {};
    QString formerMachineId = {};
    QString problem = {};
    std::optional<QStringList> images = {};
    QD_FIELDS(
        id, slot, bytes, epoch, address, peer, peerMachineId, peerAddress, isPeerCurrent, mustMeet,
        isForced, isNew, isMounted, isTakeover, grant, former, formerMachineId, problem, images)

    /// No release sets isForced beside one of the other two. It would count the least.
    Replication::Newest newest() const
    {
        using enum Replication::Newest;
        if (mustMeet)
            return isPeerCurrent ? Either : Unconfirmed;
        return isPeerCurrent ? Both : isForced ? Declared : Primary;
    }
};

Replication::Phase replicationPhase(bool isNew, bool isMounted)
{
    using enum Replication::Phase;
    if (isNew)
        return isMounted ? Formatted : Creating;
    return isMounted ? Serving : Offline;
}

} // namespace

void Replication::setMounted(bool isMounted)
{
    phase = replicationPhase(isNew(), isMounted);
}

void Replication::markUncertain()
{
    newest = peer.isEmpty() ? Newest::Unconfirmed : Newest::Either;
    phase = Phase::Offline; // even a new volume may have got data since
    ++epoch;
}

QJsonObject Replication::toJson() const
{
    return api::toMap(StoredReplication{
                          id, slot, bytes, epoch, address, peer, peerMachineId, peerAddress,
                          isPeerCurrent(), isUncertain(), newest == Newest::Declared, isNew(),
                          isMounted(), handover == Handover::Takeover, grant, former,
                          formerMachineId, problem, images})
        .toJsonObject();
}

Result<Replication> Replication::fromJson(const QJsonObject &json)
{
    QD_TRY_ASSIGN(read, api::fromCbor<StoredReplication>(QCborMap::fromJsonObject(json)));
    const Phase phase = replicationPhase(read->isNew, read->isMounted);
    const Handover handover = read->isTakeover ? Handover::Takeover : Handover::Orderly;
    return Replication{
        read->id,    read->slot,          read->bytes,       read->epoch,           read->address,
        read->peer,  read->peerMachineId, read->peerAddress, read->newest(),        phase,
        handover,    read->grant,         read->former,      read->formerMachineId, read->problem,
        read->images};
}

bool isReplicated(const Object &volume)
{
    return isImageId(stringAt(volume.json, "spec.csi.volumeAttributes.copy"));
}

bool shouldBeReplicated(const State &state, const Object &volume)
{
    const ObjectPtr claim = state.find(claimKeyOf(volume));
    if (!claim || claim->deleting || claim->uid != stringAt(volume.json, "spec.claimRef.uid"))
        return isReplicated(volume);
    if (const QString mark = annotationOf(claim->json, kReplicatedMark);
        mark == u"true" || mark == u"false")
        return mark == u"true";
    const ObjectPtr storageClass = classOf(state, *claim);
    return isReplicated(volume) ||
           (storageClass ? stringAt(storageClass->json, "provisioner") == kReplicatedProvisioner
                         : stringAt(claim->json, "spec.storageClassName") == kReplicatedClass);
}

QJsonObject storageClassFor(const QString &name, const QString &provisioner)
{
    return {
        {"metadata", QJsonObject{{"name", name}}},
        {"provisioner", provisioner},
        {"volumeBindingMode", "WaitForFirstConsumer"},
        {"allowVolumeExpansion", true}};
}

} // namespace qd::kube::kinds
