// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/base/random.h"
#include "shared/os/files.h"
#include "tests/unit/operations/volumes/replicated_cluster.h"

using namespace qd;
using namespace qd::test::replicas;

namespace {

/// Replaces the "?" of each flag by its bit.
QByteArray withFlags(QByteArray json, const QByteArrayList &flags, int bits)
{
    for (int i = 0; i < flags.size(); ++i)
        json.replace(flags[i] + "\":?", flags[i] + ((bits >> i & 1) ? "\":true" : "\":false"));
    return json;
}

} // namespace

class TestVolumeReplicas : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void aCurrentCopyTakesOver()
    {
        ReplicatedCluster cluster;
        cluster.addUser();
        QCOMPARE(cluster.row().replication, "current");
        QCOMPARE(cluster.effects("a"), "moves moves");
        QCOMPARE(cluster.effects("b"), "degrades");
        QCOMPARE(cluster.effects("c"), "");
        cluster.lose("a");
        cluster.pass(5);
        QCOMPARE(cluster.place().current.node, "b");
        QCOMPARE(planReplicas(cluster.state, cluster.input, cluster.memory).stalePods.size(), 1);
    }

    void theTrashGetsThePeersCopyAfterAnUnreportedDiskFailure()
    {
        ReplicatedCluster cluster;
        cluster.deleteClaim();
        cluster.pass(1);
        cluster.report("a").data = Data::Complete;
        cluster.pass(6);
        QCOMPARE(cluster.place().current.node, "b");
        QVERIFY(!cluster.place().replication);
    }

    void aPodThatCannotFollowKeepsItsVolume()
    {
        ReplicatedCluster cluster;
        cluster.addUser(", 'nodeSelector': {'name': 'a'}");
        QCOMPARE(cluster.effects("a"), "stops stops");
        cluster.lose("a");
        cluster.pass(5);
        QCOMPARE(cluster.place().current.node, "a");
        QVERIFY(cluster.row().message.contains("cannot fail over"));
    }

    void theRecordNamesTheImagesThatAWorkerCanPull()
    {
        ReplicatedCluster cluster;
        cluster.addUser(
            ", 'containers': [{'image': 'db'}, {'image': 'own', 'imagePullPolicy': 'Never'}]");
        cluster.pass(1);
        QCOMPARE(cluster.place().replication->images, QStringList{"db"});
        cluster.set(cluster.podKey("db"), "spec.imagePullSecrets", QJsonArray{QJsonObject()});
        cluster.pass(1);
        QVERIFY(!cluster.place().replication->images);
    }

    void aPinnedClaimStays()
    {
        ReplicatedCluster cluster;
        cluster.addUser();
        QCOMPARE(lastingObstacle(cluster.state, cluster.volume()), "");
        cluster.set(
            {kinds::kClaim, "default", "data"}, "metadata.annotations.quarterdeck/pinned", "true");
        QVERIFY(lastingObstacle(cluster.state, cluster.volume()).contains("pinned"));
        cluster.lose("a");
        cluster.pass(5);
        QCOMPARE(cluster.place().current.node, "a");
    }

    void aPlainSiblingIsALastingObstacle()
    {
        ReplicatedCluster cluster;
        cluster.addSibling({.current = {"a", "a", {}}});
        QVERIFY(
            lastingObstacle(cluster.state, cluster.volume()).contains("logs is not replicated"));
    }

    void aStuckRolloutDoesNotPreventAFailover()
    {
        ReplicatedCluster cluster;
        const QString large = ", " + test::requesting("'cpu': '1500m'");
        cluster.addUser(large);
        cluster.addPod(
            "surge", "'volumes': [{'persistentVolumeClaim': {'claimName': 'data'}}]" + large, "db");
        cluster.schedule();
        QCOMPARE(cluster.pod("surge")->nodeName, "");
        QCOMPARE(cluster.effects("a"), "moves moves");
        cluster.lose("a");
        cluster.pass(5);
        QCOMPARE(cluster.place().current.node, "b");
    }

    void theCopiesOfTwoClaimsGoWhereTheirPodFits()
    {
        ReplicatedCluster cluster;
        cluster.editPlace([](VolumePlace &place) {
            place.replication = {
                .id = "r0", .slot = 0, .bytes = 1, .epoch = 1, .phase = Phase::Serving};
        });
        cluster.report("a").link = Link::Connected;
        cluster.set(
            cluster.nodeKey("b"), "spec.taints",
            QJsonArray{QJsonObject{{"key", "small"}, {"effect", "NoSchedule"}}});
        VolumePlace sibling = cluster.place();
        sibling.replication->slot = 1;
        cluster.addSibling(sibling);
        cluster.pass(3);
        QCOMPARE(cluster.place().replication->peer, "c");
    }

    void aNewVolumeLeavesANodeThatCannotHoldIt()
    {
        for (const bool hasImage : {false, true}) {
            ReplicatedCluster cluster;
            cluster.addUser();
            cluster.input.reports.clear();
            cluster.editPlace([hasImage](VolumePlace &place) {
                place.replication = {
                    .id = "r0", .slot = hasImage ? 0 : -1, .phase = Phase::Creating};
            });
            if (hasImage)
                cluster.lose("a");
            else
                cluster.withoutTools = "a";
            cluster.pass(6);
            const VolumePlace place = cluster.place();
            QCOMPARE(
                QSet({place.current.node, place.replication->peer}), QSet<QString>({"b", "c"}));
            QVERIFY(place.current.id != u"r0");
            QCOMPARE(place.old.size(), int(hasImage));
            QCOMPARE(
                planReplicas(cluster.state, cluster.input, cluster.memory).stalePods.size(), 1);
        }
    }

    void aReplacedPeerCountsWhileItHasTheLastCompleteCopy()
    {
        ReplicatedCluster cluster;
        cluster.editPlace([](VolumePlace &place) {
            place.replication->former = place.replication->formerMachineId = "c";
            place.replication->newest = Newest::Primary;
        });
        cluster.report("b") = {.id = "r0", .epoch = 1};
        cluster.lose("a");
        LocalVolume row{.nodeName = "a", .state = LocalVolume::State::Unavailable};
        describeReplicas(cluster.state, *cluster.volume(), cluster.input.reports, row);
        QVERIFY(row.message.contains("accept-loss"));
        QVERIFY(row.isLostWith("c"));
        QCOMPARE(cluster.effects("c"), "lost");
    }

    void aVolumeThatCannotBeMountedIsUnavailable()
    {
        ReplicatedCluster cluster;
        cluster.report("a").mount = Mount::None;
        cluster.report("a").error = "e2fsck failed";
        cluster.pass(1);
        QCOMPARE(cluster.row().state, LocalVolume::State::Unavailable);
    }

    void anOutdatedCopyNeedsAnAdmin()
    {
        ReplicatedCluster cluster;
        cluster.outdatePeer();
        QCOMPARE(cluster.row().replication, "degraded");
        QCOMPARE(cluster.effects("a"), "lost");
        VolumePlace place = cluster.place();
        QVERIFY(
            !acceptLoss(cluster.state, Sides::of(*cluster.volume(), cluster.input.reports), place));
        cluster.lose("a");
        cluster.pass(700);
        place = cluster.place();
        QCOMPARE(place.current.node, "a");
        QVERIFY(
            acceptLoss(cluster.state, Sides::of(*cluster.volume(), cluster.input.reports), place));
        QCOMPARE(place.current.node, "b");
        QCOMPARE(place.old.value(0).fate, kinds::OldCopy::Fate::Outdated);
    }

    void theCopyOfARemovedNodeCanBeGivenUpAtOnce()
    {
        ReplicatedCluster cluster;
        cluster.outdatePeer();
        VolumePlace place = cluster.place();
        const Sides sides = Sides::of(*cluster.volume(), cluster.input.reports);
        QVERIFY(acceptLoss(cluster.state, sides, place, true));
        QCOMPARE(place.current.node, "b");
    }

    void anUnusableCopyIsNotShownAsCurrent()
    {
        for (const auto &[bad, good] : {std::pair("a", "b"), std::pair("b", "a")}) {
            ReplicatedCluster cluster;
            cluster.report(bad).data = Data::Complete;
            QCOMPARE(cluster.row().replication, "degraded");
            QCOMPARE(cluster.effects(good), "lost");
        }
    }

    void aDamagedFileSystemIsReported()
    {
        DeviceInput input = ReplicatedCluster().servingDevice();
        input.device.isDamaged = true;
        DeviceMemory memory;
        planDevice(input, memory);
        QVERIFY(memory.report.error.contains("has errors"));
    }

    void aRebootedPeerWaitsUntilItIsOutdated()
    {
        DeviceInput input = ReplicatedCluster().servingDevice();
        input.assignment->isPrimary = input.device.isPrimary = false;
        input.device.link = Device::Link::StandAlone;
        input.device.disk = Device::Disk::Consistent;
        DeviceMemory memory;
        QCOMPARE(planDevice(input, memory).control, Operation::None);
        input.assignment->record.newest = Newest::Primary;
        QCOMPARE(planDevice(input, memory).control, Operation::Connect);
    }

    void afterARecoveryNoCopyServesAloneUnlessItAlreadyDoes()
    {
        DeviceInput input = ReplicatedCluster().servingDevice();
        input.assignment->record.markUncertain();
        input.nowMs = 60'000;
        const auto reportOf = [&input] {
            DeviceMemory memory;
            planDevice(input, memory);
            return memory.report;
        };
        QCOMPARE(reportOf().link, Link::Mirroring);
        input.device.link = Device::Link::Waiting;
        QCOMPARE(reportOf().request, "token");
        input.device.isSuspended = true;
        QVERIFY(!reportOf().isUsable() && reportOf().request.isEmpty());
        input.device.isPrimary = input.device.isSuspended = input.device.isMounted = false;
        QVERIFY(!reportOf().isUsable() && reportOf().request.isEmpty());
        input.assignment->isPrimary = false;
        QVERIFY(!reportOf().isUsable());
    }

    void afterARecoveryASuspendedPrimaryNeedsAnAdmin()
    {
        ReplicatedCluster cluster;
        cluster.editPlace([](VolumePlace &place) { place.replication->markUncertain(); });
        cluster.lose("b");
        ReplicaReport &own = cluster.report("a");
        own.data = Data::Complete;
        own.link = Link::Down;
        cluster.pass(5);
        QCOMPARE(cluster.row().state, LocalVolume::State::Unavailable);
        QVERIFY(cluster.row().message.contains("accept-loss"));
        VolumePlace place = cluster.place();
        QVERIFY(
            acceptLoss(cluster.state, Sides::of(*cluster.volume(), cluster.input.reports), place));
        QCOMPARE(place.current.node, "a");
    }

    void aPrimaryThatStillRespondsGetsTimeToUnmount()
    {
        DeviceInput input = ReplicatedCluster().servingDevice();
        input.device.isPrimary = input.device.isMounted = false;
        input.device.isPeerPrimary = true;
        input.assignment->record.handover = kinds::Replication::Handover::Takeover;
        DeviceMemory memory;
        QCOMPARE(planDevice(input, memory).control, Operation::None);
        input.nowMs += 10'000;
        QCOMPARE(planDevice(input, memory).control, Operation::Disconnect);
    }

    void theRecordsOfARealClusterOpenWhole()
    {
        const auto fixture = parseJsonObject(readOrEmpty(
            qEnvironmentVariable("QD_SOURCE_DIR") + "/tests/compatibility/replicated-volume.json"));
        QVERIFY(fixture);
        QJsonObject stored = ReplicatedCluster().volume()->json;
        QJsonObject written = stored;
        setAt(stored, "spec.csi.volumeAttributes", objectAt(*fixture, "volumeAttributes"));
        VolumePlace::of(stored).storeIn(written);
        QCOMPARE(objectAt(written, "spec.csi"), objectAt(stored, "spec.csi"));
        const QByteArray json = toCompactJson(objectAt(*fixture, "report"));
        const auto report = kReplicaFormat.decode<ReplicaReport>(json);
        QVERIFY(report);
        QCOMPARE(kReplicaFormat.encode(*report), json);
    }

    /// The agents of baea79e2 stored these in the simulator's workflows replica-convert,
    /// replica-rebuild and replica-power-cut. There is one for each combination of their flags.
    void theRecordsOfEveryPhaseOpenWhole()
    {
        const auto fixture = parseJsonObject(readOrEmpty(
            qEnvironmentVariable("QD_SOURCE_DIR") +
            "/tests/compatibility/replicated-baea79e2.json"));
        QVERIFY(fixture);
        const QList<QJsonObject> places = objectsAt(*fixture, "volumeAttributes");
        const QList<QJsonObject> reports = objectsAt(*fixture, "reports");
        QCOMPARE(places.size(), 32);
        QCOMPARE(reports.size(), 13);
        for (const QJsonObject &attributes : places) {
            QJsonObject stored = ReplicatedCluster().volume()->json;
            setAt(stored, "spec.csi.volumeAttributes", attributes);
            QJsonObject written = stored;
            removeAt(written, "spec.csi.volumeAttributes.moves");
            VolumePlace::of(stored).storeIn(written);
            QCOMPARE(objectAt(written, "spec.csi.volumeAttributes"), attributes);
        }
        for (const QJsonObject &stored : reports) {
            const auto report = kReplicaFormat.decode<ReplicaReport>(toCompactJson(stored));
            QVERIFY(report);
            const QJsonObject written = parseJsonObject(kReplicaFormat.encode(*report)).value();
            for (const QString &field : stored.keys()) // later releases may add others
                QCOMPARE(written.value(field), stored.value(field));
        }
    }

    /// Every combination of flags that a release writes has a state of its own.
    void everyStateOfARecordKeepsItsStoredForm()
    {
        const QByteArrayList flags{"isPeerCurrent", "mustMeet",  "isForced",
                                   "isNew",         "isMounted", "isTakeover"};
        for (int bits = 0; bits < 1 << flags.size(); ++bits) {
            const QByteArray json = withFlags(
                R"({"address":"1","bytes":2,"epoch":3,"former":"4","formerMachineId":"5",)"
                R"("grant":"6","id":"7","images":["8"],"isForced":?,"isMounted":?,"isNew":?,)"
                R"("isPeerCurrent":?,"isTakeover":?,"mustMeet":?,"peer":"9","peerAddress":"10",)"
                R"("peerMachineId":"11","problem":"12","slot":13})",
                flags, bits);
            const QJsonObject stored = *parseJsonObject(json);
            const auto is = [&stored](const char *flag) { return boolAt(stored, flag); };
            const auto record = kinds::Replication::fromJson(stored);
            QVERIFY(record);
            QCOMPARE(record->isPeerCurrent(), is("isPeerCurrent"));
            QCOMPARE(record->isUncertain(), is("mustMeet"));
            QCOMPARE(record->isNew(), is("isNew"));
            QCOMPARE(record->isMounted(), is("isMounted"));
            QCOMPARE(record->handover == kinds::Replication::Handover::Takeover, is("isTakeover"));
            if (!is("isForced") || (!is("isPeerCurrent") && !is("mustMeet")))
                QCOMPARE(toCompactJson(record->toJson()), json);
        }
    }

    void everyStateOfAReportKeepsItsStoredForm()
    {
        const QByteArrayList flags{"hasData",     "isUsable",      "isSuspect", "hasDiverged",
                                   "isConnected", "isPeerCurrent", "isMounted", "needsRelease"};
        for (int bits = 0; bits < 1 << flags.size(); ++bits) {
            const QByteArray json = withFlags(
                R"({"address":"1","epoch":2,"error":"3","hasData":?,"hasDiverged":?,"id":"4",)"
                R"("isConnected":?,"isMounted":?,"isPeerCurrent":?,"isSuspect":?,"isUsable":?,)"
                R"("needsRelease":?,"repairedBytes":5,"request":"6","syncPercent":7,)"
                R"("verifiedMs":8,"version":1})",
                flags, bits);
            const auto is = [stored = *parseJsonObject(json)](const char *flag) {
                return boolAt(stored, flag);
            };
            const auto report = kReplicaFormat.decode<ReplicaReport>(json);
            QVERIFY(report);
            QCOMPARE(report->isUsable(), is("hasData") && is("isUsable"));
            QCOMPARE(report->link == Link::Mirroring, is("isConnected") && is("isPeerCurrent"));
            QCOMPARE(report->needsRelease(), is("needsRelease"));
            if ((is("hasData") || !is("isUsable")) &&
                !is(is("isConnected") ? "hasDiverged" : "isPeerCurrent"))
                QCOMPARE(kReplicaFormat.encode(*report), json);
        }
    }

    void anAbsentPeerIsReplacedAfterTenMinutes()
    {
        ReplicatedCluster cluster;
        cluster.outdatePeer();
        cluster.lose("b");
        cluster.pass(590);
        QCOMPARE(cluster.place().replication->peer, "b");
        cluster.pass(20);
        QCOMPARE(cluster.place().replication->peer, "c");
        QVERIFY(cluster.place().old.isEmpty());
        cluster.report("a").link = Link::Mirroring;
        cluster.pass(1);
        QCOMPARE(cluster.place().old.value(0).copy.node, "b");
    }

    void aDivergedCopyIsFenced()
    {
        ReplicatedCluster cluster;
        cluster.outdatePeer();
        cluster.report("b").link = Link::Diverged;
        cluster.pass(5);
        QCOMPARE(cluster.place().old.value(0).copy.node, "b");
        QCOMPARE(cluster.place().old.value(0).fate, kinds::OldCopy::Fate::Outdated);
        QCOMPARE(cluster.place().replication->peer, "c");
    }

    void aCopyFollowsASiblingThatCannotFollowIt()
    {
        ReplicatedCluster cluster;
        VolumePlace place = cluster.place();
        place.replication->slot = 1;
        place.replication->peer = place.replication->peerMachineId = "c";
        place.old.append({{"b", "b", "r0"}, kinds::OldCopy::Fate::Fenced});
        cluster.addSibling(place);
        cluster.pass(2);
        QCOMPARE(cluster.place().replication->peer, "c");
    }

    void itGrowsOnlyIfBothNodesHaveSpace()
    {
        ReplicatedCluster cluster;
        cluster.set(cluster.volume()->key, "spec.capacity.storage", "16Gi");
        cluster.pass(5);
        QCOMPARE(cluster.place().replication->bytes, 1 << 30);
        QVERIFY(cluster.row().message.contains("free disk space"));
        cluster.freeBytes *= 2;
        cluster.pass(15);
        QCOMPARE(cluster.place().replication->bytes, qint64(16) << 30);
    }

    void theCopiesAreComparedWeekly()
    {
        DeviceInput input = ReplicatedCluster().servingDevice();
        DeviceMemory memory;
        QCOMPARE(planDevice(input, memory).control, Operation::None);
        input.wallMs += 7 * 86'400'000LL;
        QCOMPARE(planDevice(input, memory).control, Operation::Verify);
        memory.noteEnd(Operation::Verify, {}, 0);
        input.device.outOfSyncBytes = 4096;
        input.nowMs += 5'000;
        QCOMPARE(planDevice(input, memory).control, Operation::Disconnect);
        QCOMPARE(memory.report.repairedBytes, 4096);
    }

    void aDifferenceOutlivesAFailover()
    {
        DeviceInput input = ReplicatedCluster().servingDevice();
        input.assignment->isPrimary = input.device.isPrimary = false;
        input.device.link = Device::Link::Verifying;
        input.device.outOfSyncBytes = 4096;
        DeviceMemory memory;
        planDevice(input, memory);
        planDevice(ReplicatedCluster().servingDevice(), memory);
        QCOMPARE(memory.report.repairedBytes, 4096);
    }

    void aGrantIsUsedOnce()
    {
        DeviceInput input = ReplicatedCluster().servingDevice();
        input.device.link = Device::Link::Waiting;
        input.assignment->record.newest = Newest::Primary;
        input.assignment->record.grant = input.newToken;
        DeviceMemory memory;
        QCOMPARE(planDevice(input, memory).control, Operation::Grant);
        memory.noteStart(Operation::Grant, 0);
        input.newToken = "next";
        QCOMPARE(planDevice(input, memory).control, Operation::None);
        QCOMPARE(memory.report.request, "next");
    }

    void itReadsAnyListOfDevices()
    {
        const QStringList disks{"Diskless", "Inconsistent", "Outdated", "Consistent", "UpToDate"};
        const QStringList links{
            "StandAlone", "WFConnection", "Connected", "PausedSyncT", "VerifyS"};
        SeededRandom random(1);
        QString text = "version: 8.4.11 (api:1/proto:86-101)\n\n1999: cs:Unconfigured\n";
        for (int slot = 0; slot < 200; ++slot) {
            const int disk = int(random.below(5));
            const int link = int(random.below(5));
            const bool isSuspended = random.below(2) == 0;
            text += QString("%1: cs:%2 ro:Primary/Unknown ds:%3/DUnknown %4 %5-----\n    ns:0 wo:f "
                            "oos:%1\n")
                        .arg(
                            QString::number(kFirstMinor + slot), links[link], disks[disk],
                            link ? "C" : " ", isSuspended ? "s" : "r");
            if (random.below(3) == 0)
                text += "\t[>....................] sync'ed:  1.4% (4/5)K\n";
            const auto devices = parseProcDrbd(text.toLatin1());
            QCOMPARE(devices.size(), slot + 1);
            QCOMPARE(int(devices[slot].disk), disk);
            QCOMPARE(int(devices[slot].link), link);
            QCOMPARE(devices[slot].isSuspended, isSuspended);
            QCOMPARE(devices[slot].outOfSyncBytes, (kFirstMinor + slot) * 1024);
        }
    }

    void aReportedAddressCannotAddToTheConfiguration()
    {
        Assignment own = *ReplicatedCluster().servingDevice().assignment;
        QVERIFY(resourceFile(own, "/run/0")->contains("address 10.0.0.2:17000;"));
        own.otherAddress += "; }";
        QVERIFY(!resourceFile(own, "/run/0"));
    }
};

QD_TEST_MAIN(TestVolumeReplicas)
#include "tst_volume_replicas.moc"
