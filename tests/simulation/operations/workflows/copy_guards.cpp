// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/control/peers.h"
#include "agent/kube/kubelet/engine/claimed_volume.h"
#include "agent/operations/trash/service.h"
#include "agent/operations/volumes/assignment.h"
#include "agent/operations/volumes/volumes.h"
#include "shared/protocol/api/methods/volumes.h"
#include "tests/simulation/operations/disk.h"
#include "tests/simulation/operations/network.h"
#include "tests/simulation/operations/pods.h"
#include "tests/simulation/operations/scenario.h"
#include "tests/simulation/operations/workflows/data_tools.h"

/// What a node refuses to do with a copy, whatever a confused or deposed leader asks of it.
namespace qd::opsim {
namespace {

using namespace std::chrono_literals;
using kube::kinds::OldCopy;
using kube::kinds::VolumeCopy;
using kube::kinds::VolumePlace;

constexpr const char *kNotes = R"(
{apiVersion: v1, kind: Namespace, metadata: {name: notes}}
---
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {namespace: notes, name: data},
 spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}}
---
{apiVersion: apps/v1, kind: ReplicaSet, metadata: {namespace: notes, name: notes},
 spec: {selector: {matchLabels: {app: notes}}, template: {metadata: {labels: {app: notes}},
        spec: {containers: [{name: notes, image: notes}],
               volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]}}}}
)";
/// While it exists, the leader neither moves volumes nor retires copies.
constexpr const char *kPodHoldKey = "/_coreos.com/fleet/held/pods";

kube::ObjectPtr notesVolume()
{
    return volumes::findVolume(world().objects(), "notes/data").value();
}

VolumePlace notesPlace()
{
    return VolumePlace::of(notesVolume()->json);
}

int nodeOfCopy(const VolumeCopy &copy)
{
    return std::ranges::find(world().machines, copy.node, &Machine::name)->index;
}

VolumeCopy copyOn(int node, const QString &id)
{
    return {world().machines.at(node).name, world().machines.at(node).id, id};
}

volumes::CopyPaths pathsOfCopy(const VolumeCopy &copy)
{
    const QString state = world().machines.at(nodeOfCopy(copy)).directory + "/state";
    return volumes::CopyPaths::of(state, notesVolume()->key.name, copy.id).value();
}

VolumeCopy createCopy(int node, const QString &id)
{
    writeTree(pathsOfCopy(copyOn(node, id)).installed, {{"rows", id.toLatin1()}});
    return copyOn(node, id);
}

Task<> writePlace(VolumePlace place, Agent *agent)
{
    const kube::Mutation store = [place](QJsonObject &json) {
        place.storeIn(json);
        return Result<void>();
    };
    QD_CO_TRY(co_await agent->cache.sync());
    QD_CO_TRY(co_await agent->api->mutate(notesVolume()->key, notesVolume()->uid, store));
    co_return {};
}

Task<> setPlace(const VolumePlace &place)
{
    return onNode(world().log.leader(), std::bind_front(writePlace, place));
}

Task<> callNode(QString machineId, const char *method, QCborMap request, Agent *agent)
{
    QD_CO_TRY(co_await control::callPeer(&agent->links, machineId, method, request, 7'000));
    co_return {};
}

/// From a node that does not lead the store, so that it also reaches one that is lagging.
Task<> askNode(const VolumeCopy &at, const char *method, const QCborMap &request)
{
    const int caller = follower() == nodeOfCopy(at) ? follower(1) : follower();
    return onNode(caller, std::bind_front(callNode, at.machineId, method, request));
}

Task<> askToFence(const VolumeCopy &copy)
{
    return askNode(
        copy, api::kNodeVolumeFence.name,
        api::toMap(api::VolumeCopy{notesVolume()->key.name, copy.id}));
}

Task<> askToSend(const QString &targetId, bool isLast)
{
    const api::VolumeTransfer request{notesVolume()->key.name, targetId, isLast};
    return askNode(notesPlace().current, api::kNodeVolumeSend.name, api::toMap(request));
}

Task<> refused(Task<> call, QString otherwise)
{
    const auto outcome = co_await call;
    expect(!outcome, otherwise);
    co_return {};
}

Task<> installsWholeAndDurably(Agent *agent)
{
    const int node = agent->process.node;
    const volumes::CopyPaths plain = pathsOfCopy(copyOn(node, "new"));
    QD_CO_TRY(volumes::prepareStaging(plain));
    QD_CO_TRY(copyTree(plain.staging, {{"rows", "1"}}));
    writeTree(plain.installed, {});
    expect(!volumes::installCopy(plain), "a copy was installed over another");
    QD_CO_TRY(copyTree(plain.staging, {{"rows", "2"}}));
    QDir().rmdir(plain.installed);
    QD_CO_TRY(volumes::installCopy(plain));
    expect(!hasUnsyncedFiles(node), "an installed copy is not durable");

    const volumes::CopyPaths image = pathsOfCopy(copyOn(node, "r1"));
    expect(!volumes::prepareStaging(image), "files are staged beside an unmounted image");
    writeTree(image.staging, {});
    expect(!volumes::installCopy(image), "files are installed beside an unmounted image");
    expect(!volumes::CopyPaths::of({}, "../other", {}), "a volume's name leads elsewhere");
    co_return {};
}

Task<> switchesOnlyFromWhatItHasRead(kube::ObjectPtr read, Agent *agent)
{
    QJsonObject newer = read->json;
    kube::setAt(newer, "spec.csi.volumeAttributes.moves", R"({"version": 99})");
    const auto unchanged = volumes::placeMutation([](VolumePlace &) { return Result<void>(); });
    expect(!unchanged(newer), "a newer release's record was overwritten");
    const VolumeCopy late = copyOn(0, "late");
    co_return co_await refused(
        volumes::reassign(agent->kubernetes, read, late),
        "a late restore has displaced a newer copy");
}

/// As a switch whose agent has crashed before it could delete the pods.
Task<> leaveStalePods(Agent *agent)
{
    const kube::Mutation mark = [](QJsonObject &json) {
        volumes::markStalePods(world().objects(), *notesVolume(), notesPlace().current, json);
        return Result<void>();
    };
    QD_CO_TRY(co_await agent->api->mutate(notesVolume()->key, notesVolume()->uid, mark));
    co_return {};
}

class CopyGuards final : public Scenario {
    void extend(Agent &agent) override
    {
        agent.use(volumes::start);
        agent.use(trash::start);
    }

    Task<> prepare() override
    {
        installDataTools();
        QD_CO_TRY(co_await createObjects(kNotes));
        co_return co_await until([] { return !containers().isEmpty(); });
    }

    Task<> run() override
    {
        const kube::ObjectPtr original = notesVolume();
        QD_CO_TRY(co_await setKey(kPodHoldKey, "restored"));
        co_await sleepFor(2s);
        QD_CO_TRY(co_await onNode(0, installsWholeAndDurably));
        QD_CO_TRY(co_await fencing());
        QD_CO_TRY(co_await sending());
        QD_CO_TRY(co_await lagging());
        const auto lateSwitch = std::bind_front(switchesOnlyFromWhatItHasRead, original);
        QD_CO_TRY(co_await onNode(world().log.leader(), lateSwitch));
        QD_CO_TRY(co_await setKey(kPodHoldKey, ""));
        QD_CO_TRY(co_await retiring());
        co_return co_await outlivedByItsPod();
    }

    /// The pod has run on the first copy all along.
    static Task<> outlivedByItsPod()
    {
        const Container container = containers().first();
        VolumePlace place = notesPlace();
        createCopy(nodeOfCopy(place.current), place.current.id);
        place.old = {{container.mounts.first().copy, OldCopy::Fate::Redundant}};
        QD_CO_TRY(co_await setPlace(place));
        co_await sleepFor(10s);
        expect(!container.mounts.first().path().isEmpty(), "a mounted copy was removed");
        QD_CO_TRY(co_await onNode(world().log.leader(), leaveStalePods));
        co_await sleepFor(10s);
        expect(!containers().contains(container.pod->uid), "a pod writes to an outdated copy");
        co_return {};
    }

    static Task<> fencing()
    {
        const VolumeCopy current = notesPlace().current;
        QD_CO_TRY(co_await refused(askToFence(current), "the current copy was fenced"));
        const VolumeCopy image = createCopy(0, "r2");
        writeTree(pathsOfCopy(image).mountPoint, {});
        QD_CO_TRY(co_await refused(askToFence(image), "an image was fenced under DRBD"));

        const VolumeCopy installed = createCopy(0, "done");
        const api::VolumeTransfer late{notesVolume()->key.name, installed.id, true};
        QD_CO_TRY(co_await askNode(installed, api::kNodeVolumeReceive.name, api::toMap(late)));
        co_await sleepFor(1s);
        expect(!QFileInfo::exists(pathsOfCopy(installed).staging), "an installed copy is refilled");
        QD_CO_TRY(co_await askToFence(installed));
        expect(!hasUnsyncedFiles(0), "the fencing of a copy is not durable");
        co_return {};
    }

    static Task<> sending()
    {
        VolumePlace place = notesPlace();
        QD_CO_TRY(co_await refused(askToSend("x", false), "a volume is sent without a move"));
        place.move = {copyOn((nodeOfCopy(place.current) + 1) % kNodes, "x"), {}};
        QD_CO_TRY(co_await setPlace(place));
        QD_CO_TRY(co_await askToSend("x", false));
        QD_CO_TRY(co_await refused(askToSend("y", false), "a volume is sent for another move"));
        place.move->isHeld = true;
        QD_CO_TRY(co_await setPlace(place));
        QD_CO_TRY(co_await refused(askToSend("x", true), "the last copy is sent under a pod"));
        const auto mounts =
            kube::kubelet::resolveClaims(world().objects(), containers().first().pod->json, {});
        expect(!mounts, "a held volume can be mounted");
        co_return {};
    }

    /// The volume gets a copy on a node that has not heard of it yet, and that has no pod.
    static Task<> lagging()
    {
        const int node = follower() == nodeOfCopy(notesPlace().current) ? follower(1) : follower();
        VolumePlace place{.current = createCopy(node, "newest")};
        setLagging(node, true);
        QD_CO_TRY(co_await setPlace(place));
        QD_CO_TRY(co_await refused(askToFence(place.current), "a lagging node fenced its copy"));
        setLagging(node, false);
        const auto mounts =
            kube::kubelet::resolveClaims(world().objects(), containers().first().pod->json, {});
        expect(!mounts, "a volume can be mounted on its previous node");

        place.move = {copyOn((node + 1) % kNodes, "x"), {}};
        QD_CO_TRY(co_await setPlace(place));
        QD_CO_TRY(co_await refused(askToSend("x", true), "the last copy is sent without a hold"));
        writeTree(pathsOfCopy(place.current).installed, {});
        QDir().rmdir(pathsOfCopy(place.current).installed);
        QD_CO_TRY(co_await refused(askToSend("x", false), "a lost volume is sent as an empty one"));
        createCopy(node, "newest");
        setLagging(node, true);
        place.move.reset();
        QD_CO_TRY(co_await setPlace(place));
        QD_CO_TRY(co_await refused(askToSend("x", false), "a lagging node sends its volume"));
        setLagging(node, false);
        co_return {};
    }

    static Task<> retiring()
    {
        VolumePlace place = notesPlace();
        const int other = (nodeOfCopy(place.current) + 1) % kNodes;
        const VolumeCopy outdated = createCopy(other, "outdated");
        const VolumeCopy away{"gone", "a removed machine", "away"};
        place.old = {{outdated, OldCopy::Fate::Outdated}, {away, OldCopy::Fate::Redundant}};
        QD_CO_TRY(co_await setPlace(place));
        co_await sleepFor(20s);
        expect(QFileInfo::exists(pathsOfCopy(outdated).fenced), "an outdated copy is not kept");
        place = notesPlace();
        expect(
            std::ranges::count(place.old, away, &OldCopy::copy) == 1 &&
                std::ranges::count(place.old, OldCopy::Fate::Redundant, &OldCopy::fate) == 0,
            "the copy of a removed node would not be fenced if that joined again");

        const VolumeCopy last = createCopy(other, "last");
        QDir(pathsOfCopy(place.current).installed).removeRecursively();
        place.old.append({last, OldCopy::Fate::Redundant});
        QD_CO_TRY(co_await setPlace(place));
        co_await sleepFor(5s);
        const api::Name name{"notes/data"};
        ignore(co_await command(api::kVolumePrune, name));
        for (const VolumeCopy &kept : {last, outdated})
            expect(
                QFileInfo::exists(pathsOfCopy(kept).fenced),
                "a copy went though the current one is missing");
        co_return {};
    }
};

const bool kHasCopyGuards = addScenario<CopyGuards>("copy-guards");

} // namespace
} // namespace qd::opsim
