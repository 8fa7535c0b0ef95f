// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/unit/operations/volumes/replicated_cluster.h"

using namespace qd;
using namespace qd::test::replicas;

namespace {

using Record = kinds::Replication;
using Edit = std::function<void(ReplicatedCluster &)>;

/// Such as "b outdated, c redundant".
QString oldCopiesOf(const VolumePlace &place)
{
    static const QMap<Fate, QString> fates{
        {Fate::Redundant, "redundant"}, {Fate::Outdated, "outdated"}, {Fate::Fenced, "fenced"}};
    QStringList copies;
    for (const kinds::OldCopy &old : place.old)
        copies += old.copy.node + u' ' + fates.value(old.fate, "other");
    copies.sort();
    return copies.join(u", ");
}

Result<VolumePlace> afterAcceptLoss(const ReplicatedCluster &cluster)
{
    VolumePlace place = cluster.place();
    return acceptLoss(cluster.state, Sides::of(*cluster.volume(), cluster.input.reports), place)
        .map([&place] { return place; });
}

QStringList stalePodsOf(ReplicatedCluster &cluster)
{
    return planReplicas(cluster.state, cluster.input, cluster.memory).stalePods.keys();
}

void keepCopiesOff(ReplicatedCluster &cluster, const QString &node)
{
    cluster.set(cluster.nodeKey(node), "metadata.labels.quarterdeck/replicated", "false");
}

void reinstall(ReplicatedCluster &cluster, const QString &node)
{
    cluster.set(cluster.nodeKey(node), "status.nodeInfo.machineID", "another");
}

/// "c" has replaced "b", and is catching up.
ReplicatedCluster &replacePeer(ReplicatedCluster &cluster)
{
    cluster.outdatePeer();
    cluster.editRecord([](Record &record) {
        record.former = record.formerMachineId = "b";
        record.peer = record.peerMachineId = "c";
    });
    return cluster;
}

} // namespace

/// One case for each rule by which the leader protects a replicated volume's data.
class TestArbiterRules : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void aReportOfAnEarlierEpochIsVoid()
    {
        ReplicatedCluster cluster;
        const ReplicaReport late = cluster.report("a");
        cluster.outdatePeer();
        cluster.report("a") = late;
        cluster.pass(1);
        QCOMPARE(cluster.record().newest, Newest::Primary);
    }

    void aReportOfAnotherCopyIsVoid()
    {
        ReplicatedCluster cluster;
        cluster.editRecord([](Record &record) { record.newest = Newest::Primary; });
        cluster.report("a").id = "r1";
        cluster.pass(1);
        QCOMPARE(cluster.record().newest, Newest::Primary);
    }

    void aGrantOutdatesThePeerInOneNewEpoch()
    {
        for (const Newest before : {Newest::Both, Newest::Either, Newest::Unconfirmed}) {
            ReplicatedCluster cluster;
            cluster.editRecord([before](Record &record) { record.newest = before; });
            cluster.outdatePeer();
            cluster.pass(3);
            QCOMPARE(cluster.record().grant, "token");
            QCOMPARE(cluster.record().newest, Newest::Primary);
            QCOMPARE(cluster.record().epoch, 2);
        }
    }

    void onlyThePrimaryGetsAGrantOrVouches()
    {
        ReplicatedCluster cluster;
        cluster.outdatePeer();
        cluster.report("a").link = Link::Connected;
        cluster.report("b").link = Link::Mirroring;
        cluster.report("b").request = "other";
        cluster.pass(2);
        QCOMPARE(cluster.record().grant, "token");
        QCOMPARE(cluster.record().newest, Newest::Primary);
        cluster.report("a").link = Link::Mirroring;
        cluster.pass(2);
        QCOMPARE(cluster.record().newest, Newest::Both);
        QCOMPARE(cluster.record().epoch, 3);
    }

    void aMissingPeerIsNeverCurrent()
    {
        ReplicatedCluster cluster;
        cluster.editRecord([](Record &record) {
            record.peer.clear();
            record.newest = Newest::Primary;
        });
        cluster.pass(1);
        QCOMPARE(cluster.record().newest, Newest::Primary);
    }

    void aGrantAndAFailoverExcludeEachOther()
    {
        ReplicatedCluster cluster;
        cluster.report("a").link = cluster.report("b").link = Link::Down;
        cluster.pass(3); // the next step would fail over
        cluster.outdatePeer();
        cluster.pass(5);
        QCOMPARE(cluster.place().current.node, "a");
        QCOMPARE(cluster.record().grant, "token");
    }

    void aDeclaredCopyIsOrdinaryOnceItIsMounted()
    {
        ReplicatedCluster cluster;
        cluster.editRecord([](Record &record) { record.newest = Newest::Declared; });
        cluster.report("a").mount = Mount::None;
        cluster.outdatePeer();
        QCOMPARE(cluster.record().newest, Newest::Declared);
        QVERIFY(cluster.place().isOffline());
        cluster.report("a").mount = Mount::Mounted;
        cluster.pass(1);
        QCOMPARE(cluster.record().newest, Newest::Primary);
        QVERIFY(!cluster.place().isOffline());
    }

    void aNewVolumeStartsOnlyMountedAndWithTwoCopies()
    {
        ReplicatedCluster cluster;
        cluster.editRecord([](Record &record) { record.phase = Phase::Creating; });
        cluster.report("a").mount = Mount::None;
        cluster.pass(1);
        QCOMPARE(cluster.record().phase, Phase::Creating);
        cluster.report("a").mount = Mount::Mounted;
        cluster.outdatePeer();
        QCOMPARE(cluster.record().phase, Phase::Formatted);
        cluster.report("a").link = Link::Mirroring;
        cluster.pass(1);
        QCOMPARE(cluster.record().phase, Phase::Serving);
    }

    void eachKindOfFailureCausesAFailover()
    {
        const QList<Edit> failures{
            [](auto &cluster) { cluster.lose("a"); },
            [](auto &cluster) { reinstall(cluster, "a"); },
            [](auto &cluster) { cluster.report("b").link = Link::Down; },
            [](auto &cluster) { cluster.report("a").data = Data::Incomplete; }};
        for (const Edit &failure : failures) {
            ReplicatedCluster cluster;
            cluster.pass(5);
            failure(cluster);
            cluster.pass(2);
            QCOMPARE(cluster.place().current.node, "a");
            cluster.pass(1);
            QCOMPARE(cluster.place().current.node, "b");
            // The old primary stays current, so that the switch can be undone.
            const Record record = cluster.record();
            QCOMPARE(record.newest, Newest::Both);
            QCOMPARE(record.peerMachineId + record.peerAddress, "a10.0.0.1");
            QCOMPARE(record.epoch, 2);
            QCOMPARE(record.phase, Phase::Offline);
            QCOMPARE(record.handover, Record::Handover::Takeover);
        }
    }

    void onlyAGoodCurrentPeerTakesOver()
    {
        const QList<Edit> flaws{
            [](auto &cluster) { cluster.outdatePeer(); },
            [](auto &cluster) { cluster.report("b").data = Data::Complete; },
            [](auto &cluster) { cluster.input.reports.remove(replicaName("b", "data")); },
            [](auto &cluster) { reinstall(cluster, "b"); },
            [](auto &cluster) {
                cluster.addPod(
                    "bare", "'nodeName': 'a', 'volumes': [{'persistentVolumeClaim': {'claimName': "
                            "'data'}}]");
            },
            [](auto &cluster) { // the image is the target of a conversion
                cluster.editPlace([](VolumePlace &place) { place.current.id.clear(); });
            },
            [](auto &cluster) {
                VolumePlace sibling = cluster.place();
                sibling.replication->slot = 1;
                sibling.replication->newest = Newest::Primary;
                cluster.addSibling(sibling);
            }};
        for (const Edit &flaw : flaws) {
            ReplicatedCluster cluster;
            flaw(cluster);
            cluster.lose("a");
            cluster.pass(6);
            QCOMPARE(cluster.place().current.node, "a");
        }
    }

    void aVolumeFollowsItsSiblingInOrder()
    {
        ReplicatedCluster cluster;
        VolumePlace sibling = cluster.place();
        sibling.switchSides();
        sibling.replication->slot = 1;
        sibling.replication->newest = Newest::Primary;
        cluster.addSibling(sibling);
        cluster.pass(4);
        QCOMPARE(cluster.place().current.node, "b");
        QCOMPARE(cluster.record().handover, Record::Handover::Orderly);
    }

    void aFailoverEndsAMove()
    {
        ReplicatedCluster cluster;
        cluster.editPlace([](VolumePlace &place) {
            place.move = {{"a", "a", "plain"}, {"data"}, true};
        });
        cluster.lose("a");
        cluster.pass(4);
        QVERIFY(!cluster.place().move);
        QCOMPARE(oldCopiesOf(cluster.place()), "a redundant");
    }

    void onlyPodsThatCannotWriteAreDeleted()
    {
        ReplicatedCluster cluster;
        cluster.addUser();
        QCOMPARE(stalePodsOf(cluster), QStringList());
        cluster.report("a").mount = Mount::Held;
        QCOMPARE(stalePodsOf(cluster), QStringList{"db"});
    }

    void aPodWaitsForAnOfflineVolume()
    {
        ReplicatedCluster cluster;
        cluster.editRecord([](Record &record) { record.phase = Phase::Offline; });
        cluster.addUser();
        QVERIFY(cluster.outcomeOf("db").contains("is not mounted"));
    }

    void aUsedVolumeNeverStartsAgain()
    {
        ReplicatedCluster used;
        used.outdatePeer();
        ReplicatedCluster converting;
        converting.editPlace([](VolumePlace &place) {
            place.current.id.clear();
            place.replication = {.id = "r0", .phase = Phase::Creating};
        });
        for (ReplicatedCluster *cluster : {&used, &converting}) {
            const kinds::VolumeCopy before = cluster->place().current;
            cluster->lose("a");
            cluster->pass(6);
            QVERIFY(cluster->place().current == before);
        }
    }

    void aNewVolumeThatStartsAgainListsBothImages()
    {
        ReplicatedCluster cluster;
        cluster.input.reports.clear();
        cluster.editRecord([](Record &record) {
            record.phase = Phase::Creating;
            record.newest = Newest::Primary;
        });
        cluster.pass(3);
        QCOMPARE(cluster.place().current.id, "r0");
        cluster.lose("a");
        cluster.pass(2);
        QCOMPARE(oldCopiesOf(cluster.place()), "a redundant, b redundant");
        QVERIFY(cluster.record().epoch > 1);
    }

    void aSlotHasOneVolumeAndAMountedOneKeepsIt()
    {
        ReplicatedCluster cluster;
        VolumePlace sibling = cluster.place();
        sibling.replication->phase = Phase::Offline;
        cluster.addSibling(sibling);
        cluster.pass(1);
        QCOMPARE(cluster.record().slot, 0);
        QVERIFY(
            VolumePlace::of(cluster.state.find({kinds::kVolume, {}, "logs"})->json)
                .replication->slot > 0);
    }

    void aPeerStaysUnlessThePrimaryServes()
    {
        const QList<Edit> flaws{
            [](auto &cluster) { cluster.lose("a"); },
            [](auto &cluster) { reinstall(cluster, "a"); },
            [](auto &cluster) { cluster.report("a").data = Data::Complete; },
            [](auto &cluster) { cluster.report("a").mount = Mount::None; }};
        for (const Edit &flaw : flaws) {
            ReplicatedCluster cluster;
            cluster.outdatePeer();
            flaw(cluster);
            keepCopiesOff(cluster, "b");
            cluster.pass(4);
            QCOMPARE(cluster.record().peer, "b");
        }
    }

    void aNewPeerIsOutdatedAndTheFormerKeepsItsCopy()
    {
        for (const auto &[before, after] :
             {std::pair(Newest::Both, Newest::Primary),
              std::pair(Newest::Either, Newest::Unconfirmed)}) {
            ReplicatedCluster cluster;
            cluster.report("a").link = Link::Connected;
            cluster.editRecord([newest = before](Record &record) { record.newest = newest; });
            keepCopiesOff(cluster, "b");
            cluster.pass(4);
            const Record record = cluster.record();
            QCOMPARE(record.peer + record.former + record.peerAddress, "cb");
            QCOMPARE(record.newest, after);
            QCOMPARE(record.epoch, 2);
            QCOMPARE(oldCopiesOf(cluster.place()), "");
        }
    }

    void aSecondReplacementKeepsTheCompleteCopy()
    {
        ReplicatedCluster cluster;
        cluster.addNode("d");
        keepCopiesOff(replacePeer(cluster), "c");
        cluster.pass(3);
        QCOMPARE(cluster.record().peer + cluster.record().former, "db");
        QCOMPARE(oldCopiesOf(cluster.place()), "c redundant");
    }

    void aNodeGetsNoImageBesideItsOldOne()
    {
        ReplicatedCluster cluster;
        cluster.outdatePeer();
        cluster.editPlace([](VolumePlace &place) {
            place.old.append({{"c", "c", "r0"}, Fate::Fenced});
        });
        keepCopiesOff(cluster, "b");
        cluster.pass(3);
        QCOMPARE(cluster.record().peer, "b");
        QVERIFY(cluster.record().problem.contains("pruned"));

        ReplicatedCluster replaced;
        keepCopiesOff(replacePeer(replaced), "c");
        replaced.pass(3);
        QCOMPARE(replaced.record().peer, "c");
        QCOMPARE(oldCopiesOf(replaced.place()), "b redundant");
    }

    void aPeerNeedsPermissionAndSpace()
    {
        const QList<Edit> flaws{
            [](auto &cluster) { keepCopiesOff(cluster, "c"); },
            [](auto &cluster) { cluster.lose("c"); },
            [](auto &cluster) { cluster.freeBytes = 1 << 20; }};
        for (const Edit &flaw : flaws) {
            ReplicatedCluster cluster;
            flaw(cluster);
            keepCopiesOff(cluster, "b");
            cluster.pass(3);
            QCOMPARE(cluster.record().peer, "b");
        }
    }

    void aReinstalledPeerGetsANewCopy()
    {
        ReplicatedCluster cluster;
        cluster.outdatePeer();
        reinstall(cluster, "b");
        cluster.pass(3);
        QVERIFY(cluster.record().peerMachineId != u"b");
    }

    void aCurrentPeerIsNotFencedForDiverging()
    {
        ReplicatedCluster cluster;
        cluster.report("b").link = Link::Diverged;
        cluster.pass(2);
        QCOMPARE(oldCopiesOf(cluster.place()), "");
    }

    void anImageGrowsOnlyOnBothNodesAndNeverShrinks()
    {
        const QList<Edit> flaws{
            [](auto &cluster) { cluster.outdatePeer(); },
            [](auto &cluster) { cluster.withoutTools = "a"; },
            [](auto &cluster) { cluster.withoutTools = "b"; },
            [](auto &cluster) {
                cluster.set(cluster.volume()->key, "spec.capacity.storage", "64Mi");
            }};
        for (const Edit &flaw : flaws) {
            ReplicatedCluster cluster;
            cluster.set(cluster.volume()->key, "spec.capacity.storage", "2Gi");
            flaw(cluster);
            cluster.pass(4);
            QCOMPARE(cluster.record().bytes, 1 << 30);
        }
    }

    void thePeerOfADeletedVolumeIsSpareOnlyBesideAGoodPrimary()
    {
        for (const auto &[data, fate] :
             {std::pair(Data::Usable, "redundant"), std::pair(Data::Complete, "outdated")}) {
            ReplicatedCluster cluster;
            replacePeer(cluster).report("a").data = data;
            cluster.deleteClaim();
            cluster.pass(2);
            QCOMPARE(oldCopiesOf(cluster.place()), QString("b %1, c %1").arg(fate));
        }
    }

    void aDeletedVolumeWaitsForItsPrimaryUntilThatIsRemoved()
    {
        ReplicatedCluster cluster;
        cluster.outdatePeer();
        cluster.lose("a");
        cluster.deleteClaim();
        cluster.pass(3);
        QVERIFY(cluster.place().replication);
        cluster.remove(cluster.nodeKey("a"));
        cluster.pass(1);
        QCOMPARE(oldCopiesOf(cluster.place()), "b outdated");
    }

    void aDeletedImageThatWasNeverAttachedNeedsNoReport()
    {
        ReplicatedCluster cluster;
        cluster.editRecord(
            [](Record &record) { record = {.id = record.id, .newest = Newest::Declared}; });
        cluster.input.reports.clear();
        cluster.deleteClaim();
        cluster.pass(2);
        QVERIFY(!cluster.place().replication);
    }

    void aDeletedVolumeKeepsItsRecordWhileItMoves()
    {
        ReplicatedCluster cluster;
        cluster.editPlace([](VolumePlace &place) { place.move = {{"a", "a", "plain"}, {"data"}}; });
        cluster.deleteClaim();
        cluster.pass(3);
        QVERIFY(cluster.place().replication);
    }

    void anImageFromTheTrashIsNotFormatted()
    {
        ReplicatedCluster cluster;
        cluster.editPlace([](VolumePlace &place) { place.replication.reset(); });
        cluster.pass(1);
        QCOMPARE(cluster.record().newest, Newest::Declared);
        QCOMPARE(cluster.record().phase, Phase::Offline);
    }

    void anImageFromTheTrashGetsAPeerThoughItNeverReachedItsCapacity()
    {
        ReplicatedCluster cluster;
        cluster.set(cluster.volume()->key, "spec.capacity.storage", "100Gi");
        cluster.editPlace([](VolumePlace &place) { place.replication.reset(); });
        cluster.pass(4);
        DeviceInput input = cluster.servingDevice();
        input.device.link = Device::Link::StandAlone;
        input.device.bytes = input.device.backingBytes = 1 << 30;
        DeviceMemory memory;
        planDevice(input, memory);
        cluster.report("a") =
            *kReplicaFormat.decode<ReplicaReport>(kReplicaFormat.encode(memory.report));
        cluster.pass(4);
        QCOMPARE(cluster.record().bytes, 1 << 30);
        QVERIFY(!cluster.record().peer.isEmpty());
    }

    void aRecordThatCannotBeReadIsLeftAlone()
    {
        for (const char *stored :
             {R"({"version":3})", R"({"version":2,"replication":{"slot":"x"}})"}) {
            ReplicatedCluster cluster;
            cluster.set(cluster.volume()->key, "spec.csi.volumeAttributes.moves", stored);
            QVERIFY(cluster.place().isHeld());
            QVERIFY(planReplicas(cluster.state, cluster.input, cluster.memory).writes.isEmpty());
        }
    }

    void anUnknownFateKeepsTheCopy()
    {
        ReplicatedCluster cluster;
        cluster.set(
            cluster.volume()->key, "spec.csi.volumeAttributes.moves",
            R"({"version":2,"old":[{"node":"c","fate":"unheard-of"}]})");
        QCOMPARE(oldCopiesOf(cluster.place()), "c outdated");
    }

    void aRecoveredRecordTrustsNothing()
    {
        Record record{
            .epoch = 1, .peer = "b", .newest = Newest::Declared, .phase = Phase::Formatted};
        record.markUncertain();
        QCOMPARE(record.newest, Newest::Either);
        QCOMPARE(record.phase, Phase::Offline);
        QCOMPARE(record.epoch, 2);
        record.peer.clear();
        record.markUncertain();
        QCOMPARE(record.newest, Newest::Unconfirmed);
    }

    void aLossIsNotAcceptedWhileItCanBeAvoidedOrNothingIsLeft()
    {
        const auto refusal = [](const ReplicatedCluster &cluster) {
            const auto place = afterAcceptLoss(cluster);
            return place ? QString() : place.error().text();
        };
        ReplicatedCluster cluster;
        cluster.input.reports.remove(replicaName("a", "data"));
        QVERIFY(refusal(cluster).contains("on a is available"));
        cluster.lose("a");
        QVERIFY(refusal(cluster).contains("nothing is lost"));
        cluster.report("b").data = Data::Incomplete;
        QVERIFY(refusal(cluster).contains("No available node"));
        cluster.report("b").data = Data::Complete;
        reinstall(cluster, "b");
        QVERIFY(refusal(cluster).contains("No available node"));
        cluster.editPlace([](VolumePlace &place) { place.current.id.clear(); });
        QVERIFY(refusal(cluster).contains("not replicated"));
    }

    void anAcceptedLossFencesTheOtherCopyInANewEpoch()
    {
        ReplicatedCluster cluster;
        cluster.editPlace([](VolumePlace &place) { place.move = {{"c", "c", "x"}, {"data"}}; });
        cluster.report("b").data = Data::Complete;
        cluster.lose("a");
        const VolumePlace place = afterAcceptLoss(cluster).value();
        QCOMPARE(place.current.node, "b");
        QCOMPARE(oldCopiesOf(place), "a outdated, c outdated");
        QVERIFY(!place.move && place.replication->peer.isEmpty());
        QCOMPARE(place.replication->newest, Newest::Declared);
        QCOMPARE(place.replication->phase, Phase::Offline);
        QCOMPARE(place.replication->epoch, 2);
    }

    void anAcceptedLossFallsBackToTheFormerPeer()
    {
        ReplicatedCluster cluster;
        replacePeer(cluster).report("a").data = Data::Incomplete;
        const VolumePlace place = afterAcceptLoss(cluster).value();
        QCOMPARE(place.current.node, "b");
        QCOMPARE(oldCopiesOf(place), "a outdated, c outdated");
    }

    void aDecisionIsWrittenOnlyOverWhatItHasRead()
    {
        ReplicatedCluster cluster;
        const PlaceWrite write{cluster.volume(), cluster.place()};
        cluster.outdatePeer();
        QJsonObject json = cluster.volume()->json;
        QVERIFY(!write.applyTo(json));
    }
};

QD_TEST_MAIN(TestArbiterRules)
#include "tst_arbiter_rules.moc"
