// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/volumes/engine/device_plan.h"
#include "agent/operations/volumes/engine/replica_status.h"
#include "tests/unit/kube/scheduling/scheduled_cluster.h"

namespace qd::test::replicas {

using namespace qd::kube;
using namespace qd::volumes;
using kinds::VolumePlace;
using Fate = kinds::OldCopy::Fate;
using Newest = kinds::Replication::Newest;
using Phase = kinds::Replication::Phase;
using Data = ReplicaReport::Data;
using Link = ReplicaReport::Link;
using Mount = ReplicaReport::Mount;

/// Three nodes. The volume is on "a" and "b".
struct ReplicatedCluster : test::ScheduledCluster {
    ReplicaInput input;
    ArbiterMemory memory;
    qint64 freeBytes = qint64(8) << 30;
    QString withoutTools;

    ReplicatedCluster()
    {
        for (const char *name : {"a", "b", "c"})
            addNode(name, {{"name", name}});
        put(kinds::kClaim, test::looseJson("'metadata': {'namespace': 'default', 'name': 'data', "
                                           "'uid': 'data'}, 'spec': {'volumeName': 'data'}"));
        QJsonObject json = test::looseJson(
            "'metadata': {'name': 'data'}, 'spec': {'capacity': {'storage': '1Gi'}, 'claimRef': "
            "{'namespace': 'default', 'name': 'data', 'uid': 'data'}}");
        setAt(json, "spec.csi.driver", kinds::kLocalDriver);
        VolumePlace place{.current = {"a", "a", "r0"}};
        place.replication = {
            "r0", 0, 1 << 30, 1, "10.0.0.1", "b", "b", "10.0.0.2", Newest::Both, Phase::Serving};
        place.storeIn(json);
        put(kinds::kVolume, json);
        report("a") =
            report("b") = {.id = "r0", .epoch = 1, .data = Data::Usable, .link = Link::Connected};
        report("a").link = Link::Mirroring;
        report("a").mount = Mount::Mounted;
    }
    ObjectPtr volume() const { return state.find({kinds::kVolume, {}, "data"}); }
    VolumePlace place() const { return VolumePlace::of(volume()->json); }
    kinds::Replication record() const { return place().replication.value(); }
    ReplicaReport &report(const QString &node) { return input.reports[replicaName(node, "data")]; }
    void addUser(const QString &spec = {})
    {
        addPod("db", "'volumes': [{'persistentVolumeClaim': {'claimName': 'data'}}]" + spec, "db");
        schedule();
    }
    void editPlace(const std::function<void(VolumePlace &)> &edit)
    {
        QJsonObject json = volume()->json;
        VolumePlace edited = place();
        edit(edited);
        edited.storeIn(json);
        put(kinds::kVolume, json);
    }
    void editRecord(const std::function<void(kinds::Replication &)> &edit)
    {
        editPlace([&edit](VolumePlace &place) { edit(*place.replication); });
    }
    void deleteClaim()
    {
        set(volume()->key, "spec.persistentVolumeReclaimPolicy", "Delete");
        set(volume()->key, "status.phase", "Released");
    }
    /// A second volume, and a pod with both.
    void addSibling(const VolumePlace &sibling, const QString &spec = {})
    {
        put(kinds::kClaim, test::looseJson("'metadata': {'namespace': 'default', 'name': 'logs', "
                                           "'uid': 'logs'}, 'spec': {'volumeName': 'logs'}"));
        QJsonObject json = volume()->json;
        for (const char *path : {"metadata.name", "spec.claimRef.name", "spec.claimRef.uid"})
            setAt(json, path, "logs");
        sibling.storeIn(json);
        put(kinds::kVolume, json);
        addPod(
            "db",
            "'volumes': [{'persistentVolumeClaim': {'claimName': 'data'}}, "
            "{'persistentVolumeClaim': {'claimName': 'logs'}}]" +
                spec,
            "db");
        schedule();
    }
    void lose(const QString &node)
    {
        set(nodeKey(node), "status.conditions",
            QJsonArray{makeCondition("Ready", "Unknown", {}, {})});
        input.reports.remove(replicaName(node, "data"));
    }
    void outdatePeer()
    {
        report("a").link = report("b").link = Link::Down;
        report("a").request = "token";
        pass(1);
    }
    /// The nodes repeat their reports in each epoch.
    void pass(int seconds)
    {
        for (int i = 0; i < seconds; ++i) {
            input.nowMs += 1'000;
            const ReplicaPlan plan = planReplicas(state, input, memory);
            for (const PlaceWrite &write : plan.writes) {
                QJsonObject json = write.volume->json;
                QVERIFY(write.applyTo(json));
                put(kinds::kVolume, json);
            }
            for (const QString &machine : plan.probes)
                memory.probes[machine] = {
                    machine == withoutTools ? fail(code::unsupported, "no tools")
                                            : Result<qint64>(freeBytes),
                    input.nowMs};
            for (ReplicaReport &each : input.reports)
                each.epoch = place().replication.value_or(kinds::Replication()).epoch;
        }
    }
    QString effects(const QString &node) const
    {
        TargetChoice choice(state, {}, fleet::Policy::Spread);
        QStringList words;
        for (const api::NodeRisk &risk : risksOf(state, input.reports, node, choice))
            words += risk.effect;
        return words.join(u' ');
    }
    LocalVolume row() const
    {
        LocalVolume row;
        describeReplicas(state, *volume(), input.reports, row);
        return row;
    }
    /// Of "a", connected and mounted.
    DeviceInput servingDevice() const
    {
        Assignment own = *Assignment::of(*volume(), "a");
        own.secret = "00";
        return {
            own,
            {.isUp = true,
             .link = Device::Link::Connected,
             .isPrimary = true,
             .disk = Device::Disk::UpToDate,
             .peerDisk = Device::Disk::UpToDate,
             .name = own.name(),
             .endpoints = own.endpoints(),
             .isMounted = true,
             .bytes = own.record.bytes,
             .backingBytes = own.record.bytes},
            true,
            0,
            1,
            "token"};
    }
};

} // namespace qd::test::replicas
