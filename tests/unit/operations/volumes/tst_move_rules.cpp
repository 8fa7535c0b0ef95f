// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kinds/disruption_budget.h"
#include "tests/unit/operations/volumes/replicated_cluster.h"

using namespace qd;
using namespace qd::test::replicas;

namespace {

const QStringList kGroup{"data", "logs"};
const kinds::VolumeCopy kTarget{"b", "b", "new"};

/// The plain volumes "data" and "logs" of the pod "db" are asked to move from "a" to "b".
struct MovingCluster : ReplicatedCluster {
    enum class Stage { Requested, Copying, Copied, Held, Stopped, Sent };
    MoveInput moves{.newCopyId = "new"};

    explicit MovingCluster(Stage stage)
    {
        const VolumePlace plain{.current = {"a", "a", {}}};
        editPlace([&plain](VolumePlace &place) { place = plain; });
        addSibling(plain);
        set(podKey("db"), "status.conditions", QJsonArray{makeCondition("Ready", "True", {}, {})});
        editPlace([](VolumePlace &place) { place.request = "b"; });
        for (const QString &name : kGroup) {
            if (stage >= Stage::Copying)
                edit(name, [stage](VolumePlace &place) {
                    place.move = {kTarget, kGroup, stage >= Stage::Held};
                });
            if (stage >= Stage::Copied)
                moves.log.record({name, "a", kTarget, false}, {}, 0);
            if (stage >= Stage::Sent)
                moves.log.record({name, "a", kTarget, true}, {}, 0);
        }
        if (stage >= Stage::Stopped)
            remove(podKey("db"));
    }
    void edit(const QString &name, const std::function<void(VolumePlace &)> &change)
    {
        QJsonObject json = state.find({kinds::kVolume, {}, name})->json;
        VolumePlace place = VolumePlace::of(json);
        change(place);
        place.storeIn(json);
        put(kinds::kVolume, json);
    }
    void addBudget()
    {
        put(kinds::kDisruptionBudget,
            test::looseJson("'metadata': {'namespace': 'default', 'name': 'db'}, 'spec': "
                            "{'minAvailable': 1, 'selector': {'matchLabels': {'app': 'db'}}}"));
    }
    /// What the next plan does, in its order.
    QString next() const
    {
        const MovePlan plan = planMoves(state, moves);
        QStringList words;
        for (const PlaceWrite &write : plan.writes)
            words += verbOf(VolumePlace::of(write.volume->json), write.place) + u' ' +
                     write.volume->key.name;
        for (const ObjectPtr &evicted : plan.evictions)
            words += "evict " + evicted->key.name;
        for (const Transfer &transfer : plan.transfers)
            words += (transfer.isLast ? "send " : "copy ") + transfer.volume;
        return words.join(u", ");
    }
    static QString verbOf(const VolumePlace &before, const VolumePlace &after)
    {
        if (after.current != before.current)
            return "switch";
        if (after.move.has_value() != before.move.has_value())
            return after.move ? "begin" : "abandon";
        return after.isHeld() != before.isHeld() ? "hold" : "note";
    }
    /// Both are replicated, with "b" as their current peer.
    void replicate()
    {
        const VolumePlace model = ReplicatedCluster().place();
        for (const QString &name : kGroup)
            edit(name, [&model](VolumePlace &place) {
                place.current = model.current;
                place.replication = model.replication;
            });
    }
};

using Stage = MovingCluster::Stage;
using Edit = std::function<void(MovingCluster &)>;

} // namespace

/// One case for each rule by which a move protects the data and the pods.
class TestMoveRules : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void theStepsComeInOrder()
    {
        QCOMPARE(MovingCluster(Stage::Requested).next(), "begin data, begin logs");
        QCOMPARE(MovingCluster(Stage::Copying).next(), "copy data");
        QCOMPARE(MovingCluster(Stage::Copied).next(), "hold data, hold logs");
        QCOMPARE(MovingCluster(Stage::Held).next(), "evict db");
        QCOMPARE(MovingCluster(Stage::Stopped).next(), "send data");
        QCOMPARE(MovingCluster(Stage::Sent).next(), "switch data, switch logs");
    }

    void aStoppingPodDelaysTheLastCopy()
    {
        MovingCluster cluster(Stage::Held);
        cluster.set(cluster.podKey("db"), "metadata.deletionTimestamp", formatTime(0));
        QCOMPARE(cluster.next(), "");
    }

    void eachVolumeNeedsTheLastCopyOfThisAttempt()
    {
        MovingCluster cluster(Stage::Stopped);
        cluster.moves.log.record({"data", "a", kTarget, true}, {}, 0);
        cluster.moves.log.record({"logs", "a", {"b", "b", "earlier"}, true}, {}, 0);
        QCOMPARE(cluster.next(), "send logs");
    }

    void aHeldVolumeGetsNoPod()
    {
        MovingCluster cluster(Stage::Stopped);
        cluster.addUser();
        QVERIFY(cluster.outcomeOf("db").contains("is moving"));
    }

    void theSourceIsListedAfterTheSwitchAndTheTargetAfterAFailure()
    {
        MovingCluster cluster(Stage::Sent);
        const VolumePlace switched = planMoves(cluster.state, cluster.moves).writes.value(0).place;
        QVERIFY(switched.current == kTarget && !switched.move && !switched.request);
        QCOMPARE(switched.old.size(), 1);
        QCOMPARE(switched.old.first().copy.node, "a");
        cluster.lose("b");
        QVERIFY(
            planMoves(cluster.state, cluster.moves).writes.value(0).place.old.value(0).copy ==
            kTarget);
    }

    void aMoveIsAbandonedUpToItsSwitch()
    {
        const QList<Edit> obstacles{
            [](auto &cluster) { cluster.lose("a"); },
            [](auto &cluster) { cluster.lose("b"); },
            [](auto &cluster) {
                cluster.set(cluster.nodeKey("b"), "status.nodeInfo.machineID", "another");
            },
            [](auto &cluster) {
                cluster.moves.log.record({"logs", "a", kTarget, true}, fail(code::io, "cut"), 0);
            },
            [](auto &cluster) {
                cluster.editPlace([](VolumePlace &place) { place.request = "c"; });
            },
            [](auto &cluster) {
                cluster.editPlace([](VolumePlace &place) { place.request.reset(); });
            }};
        for (const Edit &obstacle : obstacles) {
            MovingCluster cluster(Stage::Sent);
            obstacle(cluster);
            QCOMPARE(cluster.next(), "abandon data, abandon logs");
        }
    }

    void theFirstVolumeDecidesForItsGroup()
    {
        MovingCluster switched(Stage::Stopped);
        switched.edit("data", [](VolumePlace &place) { place.switchTo(kTarget, Fate::Redundant); });
        switched.lose("a");
        QCOMPARE(switched.next(), "switch logs");

        MovingCluster left(Stage::Sent);
        left.edit("logs", [](VolumePlace &place) { place.request = "b"; });
        left.edit("data", &VolumePlace::abandonMove);
        QCOMPARE(left.next(), "abandon logs");

        MovingCluster deleted(Stage::Sent);
        deleted.remove({kinds::kVolume, {}, "logs"});
        QCOMPARE(deleted.next(), "abandon data");

        MovingCluster held(Stage::Copying);
        held.edit("data", [](VolumePlace &place) { place.move->isHeld = true; });
        QCOMPARE(held.next(), "hold logs");
    }

    void aBudgetIsRespectedAtEachStep()
    {
        for (const auto &[stage, expected] :
             {std::pair(Stage::Requested, "note data, note logs"),
              std::pair(Stage::Copied, "note data, note logs"),
              std::pair(Stage::Held, "abandon data, abandon logs")}) {
            MovingCluster cluster(stage);
            cluster.addBudget();
            QCOMPARE(cluster.next(), expected);
        }
    }

    void noPodStopsForATargetWhereItNoLongerFits()
    {
        MovingCluster cluster(Stage::Copied);
        cluster.set(cluster.podKey("db"), "spec.nodeSelector.name", "a");
        QCOMPARE(cluster.next(), "abandon data, abandon logs");
    }

    void aMoveNeedsItsSourceAndATargetThatStays()
    {
        const QList<Edit> obstacles{
            [](auto &cluster) { cluster.lose("a"); }, [](auto &cluster) { cluster.lose("b"); },
            [](auto &cluster) { cluster.moves.drains.insert("b", {}); }};
        for (const Edit &obstacle : obstacles) {
            MovingCluster cluster(Stage::Requested);
            obstacle(cluster);
            QCOMPARE(cluster.next(), "note data, note logs");
        }
    }

    void twoMovesNeverShareAnIdOrAHold()
    {
        MovingCluster cluster(Stage::Requested);
        cluster.remove(cluster.podKey("db"));
        cluster.edit("logs", [](VolumePlace &place) {
            place.current = {"c", "c", {}};
            place.request = "b";
        });
        QCOMPARE(cluster.next(), "begin data");
        for (const QString &name : kGroup) {
            const kinds::VolumeCopy target{"b", "b", name};
            cluster.edit(name, [&](VolumePlace &place) { place.move = {target, {name}}; });
            cluster.moves.log.record({name, {}, target, false}, {}, 0);
        }
        QCOMPARE(cluster.next(), "hold data");
        cluster.edit("data", [](VolumePlace &place) { place.move->isHeld = true; });
        QCOMPARE(cluster.next(), "send data");
    }

    void aDeletedVolumeDoesNotMove()
    {
        MovingCluster cluster(Stage::Requested);
        cluster.deleteClaim();
        QCOMPARE(cluster.next(), "");
    }

    void aReplicatedVolumeMovesOnlyToItsCurrentPeer()
    {
        const QList<std::function<void(kinds::Replication &)>> flaws{
            [](auto &record) { record.newest = Newest::Primary; },
            [](auto &record) { record.phase = Phase::Creating; },
            [](auto &record) { record.peer = record.peerMachineId = "c"; }};
        for (const auto &[stage, good, bad] :
             {std::tuple(Stage::Requested, "begin data, begin logs", "note data, note logs"),
              std::tuple(
                  Stage::Stopped, "switch data, switch logs", "abandon data, abandon logs")}) {
            for (const auto &flaw : flaws) {
                MovingCluster cluster(stage);
                cluster.replicate();
                QCOMPARE(cluster.next(), good);
                cluster.editRecord(flaw);
                QCOMPARE(cluster.next(), bad);
            }
        }
    }

    void aPeerThatFallsBehindDuringTheSwitchIsNotUsed()
    {
        MovingCluster cluster(Stage::Sent);
        cluster.replicate();
        cluster.edit("data", [](VolumePlace &place) { place = {.current = kTarget}; });
        cluster.edit(
            "logs", [](VolumePlace &place) { place.replication->newest = Newest::Primary; });
        QCOMPARE(cluster.next(), "abandon logs");
    }

    void aConversionCopiesOnlyOntoTwoImages()
    {
        MovingCluster cluster(Stage::Requested);
        const Key claim{kinds::kClaim, "default", "data"};
        cluster.set(claim, "metadata.annotations.quarterdeck/replicated", "true");
        cluster.editPlace([](VolumePlace &place) {
            place.request.reset();
            place.move = {{"a", "a", "r1"}, {"data"}};
            place.replication = {.id = "r1", .peer = "b", .phase = Phase::Creating};
        });
        QCOMPARE(cluster.next(), "");
        cluster.editRecord([](kinds::Replication &record) {
            record.slot = 0;
            record.bytes = qint64(100) << 30; // the volume's size has been lowered since
        });
        QCOMPARE(cluster.next(), "abandon data");
        cluster.editRecord([](kinds::Replication &record) { record.phase = Phase::Serving; });
        QCOMPARE(cluster.next(), "copy data");
        cluster.set(claim, "metadata.annotations.quarterdeck/replicated", "false");
        QCOMPARE(cluster.next(), "abandon data");
        const VolumePlace place = planMoves(cluster.state, cluster.moves).writes.value(0).place;
        QVERIFY(!place.replication);
        QCOMPARE(place.old.size(), 2);
    }

    void aConversionBackCopiesTheFilesAndListsBothImages()
    {
        MovingCluster cluster(Stage::Stopped);
        const kinds::VolumeCopy plain{"a", "a", "new"};
        cluster.replicate();
        cluster.remove({kinds::kVolume, {}, "logs"});
        cluster.set(
            {kinds::kClaim, "default", "data"}, "metadata.annotations.quarterdeck/replicated",
            "false");
        cluster.editPlace([&plain](VolumePlace &place) {
            place.request.reset();
            place.move = {plain, {"data"}, true};
        });
        QCOMPARE(cluster.next(), "send data");
        cluster.moves.log.record({"data", "a", plain, true}, {}, 0);
        const VolumePlace place = planMoves(cluster.state, cluster.moves).writes.value(0).place;
        QVERIFY(place.current == plain && !place.replication);
        QCOMPARE(place.old.size(), 2);
    }

    void anAgentOfAnEarlierReleaseCannotTakeAnImageForADirectory()
    {
        ReplicatedCluster cluster;
        cluster.editPlace([](VolumePlace &place) { place.replication.reset(); });
        QCOMPARE(
            stringAt(cluster.volume()->json, "spec.csi.volumeAttributes.moves"),
            R"({"version":2})");
    }
};

QD_TEST_MAIN(TestMoveRules)
#include "tst_move_rules.moc"
