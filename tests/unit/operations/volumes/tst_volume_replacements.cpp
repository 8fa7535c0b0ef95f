// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/volumes/engine/replacement_plan.h"
#include "tests/unit/operations/volumes/volume_cluster.h"

using namespace qd;
using namespace qd::kube;
using namespace qd::volumes;
using kinds::VolumePlace;
using Fate = kinds::OldCopy::Fate;

namespace {

/// Gives both volumes of a running pod new data on "b".
struct Restoring : test::VolumeCluster {
    Restoring()
    {
        addUser("db", "'nodeName': 'a'");
        set(podKey("db"), "status.phase", "Running");
        for (const QString &name : test::kVolumes)
            record.parts.append({name, volume(name)->uid, "b", "b", "new", "{}"});
    }

    /// Plans one step, and applies its writes.
    ReplacementPlan step(qint64 idleMs = 0)
    {
        const ReplacementPlan plan = planReplacement(state, {"id", record, isGuarded, idleMs});
        for (const PlaceWrite &write : plan.writes + plan.switches)
            apply(write);
        for (const PlaceWrite &write : plan.switches)
            set(write.volume->key, "metadata.annotations",
                QJsonObject{{kReplacedAnnotation, "id"}});
        record = plan.next.value_or(record);
        return plan;
    }
    void runUntil(Replacement::Stage stage)
    {
        remove(podKey("db"));
        for (int i = 0; i < 5 && record.stage != stage; ++i)
            step();
    }
    void editPlace(const QString &name, const std::function<void(VolumePlace &)> &edit)
    {
        PlaceWrite write{volume(name), place(name)};
        edit(write.place);
        apply(write);
    }

    Replacement record{.stage = Replacement::Stopping};
    bool isGuarded = true;
};

} // namespace

class TestVolumeReplacements : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void podsStopOnHeldVolumesBeforeAnySwitch()
    {
        Restoring cluster;
        QCOMPARE(cluster.step().podsToStop.size(), 1);
        QVERIFY(cluster.place("data").isHeld() && cluster.place("wal").isHeld());
        QVERIFY(!cluster.step().next);
        cluster.remove(Restoring::podKey("db"));
        QVERIFY(cluster.step().checksCopies);
        QCOMPARE(cluster.place("data").current.id, "");
        QCOMPARE(cluster.step().switches.size(), 2);
        QVERIFY(planReleases(cluster.state, {{"id", cluster.record}}).isEmpty());
        cluster.step();
        QCOMPARE(cluster.record.stage, Replacement::Done);
        QCOMPARE(planReleases(cluster.state, {{"id", cluster.record}}).size(), 2);
        QCOMPARE(planReleases(cluster.state, {}).size(), 2);
    }

    void displacedDataIsNeverRedundant()
    {
        for (const int variant : {0, 1, 2}) {
            Restoring cluster;
            cluster.record.fences = variant == 1;
            if (variant == 2)
                cluster.setReady(Restoring::nodeKey("a"), "Unknown");
            cluster.editPlace("data", [](VolumePlace &place) {
                place.lineage = "moves";
                place.old.append({{"c", "c", "earlier"}, Fate::Redundant});
            });
            cluster.runUntil(Replacement::Done);
            const VolumePlace place = cluster.place("data");
            QCOMPARE(place.lineage, "");
            QCOMPARE(place.old.size(), 2);
            for (const kinds::OldCopy &old : place.old)
                QVERIFY(old.fate == (variant == 0 ? Fate::Replaced : Fate::Outdated));
            QCOMPARE(place.old.last().replacement, "id");
            QCOMPARE(place.old.last().parts, 2);
        }
    }

    void aSwitchIsNotRepeatedAfterAMove()
    {
        Restoring cluster;
        cluster.runUntil(Replacement::Converting);
        cluster.editPlace("data", [](VolumePlace &place) {
            place.switchTo({"c", "c", "moved"}, Fate::Redundant);
        });
        cluster.record.stage = Replacement::Switching;
        QVERIFY(cluster.step().switches.isEmpty());
    }

    void theOtherVolumesOfItsPodFollow_data()
    {
        QTest::addColumn<QString>("obstacle");
        for (const char *obstacle : {"none", "pinned", "lost", "requested"})
            QTest::newRow(obstacle) << QString(obstacle);
    }
    void theOtherVolumesOfItsPodFollow()
    {
        QFETCH(QString, obstacle);
        Restoring cluster;
        cluster.record.parts.removeLast();
        cluster.runUntil(Replacement::Converting);
        cluster.addUser("successor");
        std::optional<QString> expected;
        if (obstacle == u"none") {
            expected = "b";
        } else if (obstacle == u"pinned") {
            cluster.set(
                {kinds::kClaim, "default", "wal"}, "metadata.annotations",
                QJsonObject{{"quarterdeck/pinned", "true"}});
        } else if (obstacle == u"lost") {
            cluster.remove({Kind::Node, {}, "a"});
        } else {
            expected = "c";
            cluster.editPlace("wal", [](VolumePlace &place) { place.request = "c"; });
        }
        cluster.step();
        QCOMPARE(cluster.record.stage, Replacement::Done);
        QCOMPARE(cluster.place("data").current.node, "b");
        QCOMPARE(cluster.place("wal").request, expected);
    }

    void aSecondRestoreReplacesTheRequestOfTheFirst_data()
    {
        QTest::addColumn<QString>("node");
        QTest::addColumn<QString>("request");
        QTest::newRow("back") << "a"
                              << "none";
        QTest::newRow("in place") << "b"
                                  << "b";
        QTest::newRow("onward") << "c"
                                << "c";
    }
    void aSecondRestoreReplacesTheRequestOfTheFirst()
    {
        QFETCH(QString, node);
        Restoring cluster;
        cluster.editPlace("data", [](VolumePlace &place) { place.current = {"b", "b", "first"}; });
        cluster.editPlace("wal", [](VolumePlace &place) { place.request = "b"; });
        cluster.record.parts = {{"data", cluster.volume("data")->uid, node, node, "new", "{}"}};
        cluster.runUntil(Replacement::Converting);
        cluster.addUser("successor");
        cluster.step();
        QCOMPARE(cluster.place("data").current.id, "new");
        QTEST(cluster.place("wal").request.value_or("none"), "request");
    }

    void anotherHolderGoesFirst()
    {
        Restoring cluster;
        cluster.editPlace("data", [](VolumePlace &place) { place.holder = "other"; });
        cluster.runUntil(Replacement::Done);
        QCOMPARE(cluster.record.stage, Replacement::Stopping);
        QVERIFY(!cluster.place("wal").isHeld());
    }

    void anInterruptedDownloadChangesNothing()
    {
        Restoring cluster;
        cluster.record.stage = Replacement::Preparing;
        QVERIFY(!cluster.step().next);
        cluster.isGuarded = false;
        cluster.runUntil(Replacement::Failed);
        QCOMPARE(cluster.place("data").current.id, "");
        QVERIFY(cluster.place("data").old.value(0).fate == Fate::Redundant);
    }

    void onlyUniqueDataWaitsForItsNode()
    {
        for (const bool isUnique : {false, true}) {
            Restoring cluster;
            cluster.record.isUnique = isUnique;
            cluster.step(); // holds the volumes
            cluster.setReady(Restoring::nodeKey("b"), "Unknown");
            cluster.runUntil(Replacement::Done);
            QCOMPARE(cluster.record.stage, isUnique ? Replacement::Stopping : Replacement::Failed);
            for (const PlaceWrite &write : planReleases(cluster.state, {{"id", cluster.record}}))
                cluster.apply(write);
            QVERIFY(!cluster.place("data").isHeld());
        }
    }

    void unusedUniqueDataIsKept()
    {
        Restoring cluster;
        cluster.record.isUnique = true;
        cluster.remove(cluster.volume("wal")->key);
        cluster.step();
        QCOMPARE(cluster.step().orphans.value(0).name, "wal");
        QCOMPARE(cluster.place("data").old.size(), 1);
        QVERIFY(cluster.place("data").old.first().fate == Fate::Outdated);
    }

    void podsWaitForAConversionThatCanProceed()
    {
        Restoring cluster;
        cluster.set(
            {kinds::kClaim, "default", "data"}, "metadata.annotations",
            QJsonObject{{kinds::kReplicatedMark, "true"}});
        cluster.runUntil(Replacement::Done);
        QCOMPARE(cluster.record.stage, Replacement::Converting);
        const auto endsAfter = [&cluster](qint64 idleMs) {
            return planReplacement(cluster.state, {"id", cluster.record, true, idleMs})
                .next.has_value();
        };
        QVERIFY(endsAfter(60'000));
        cluster.editPlace("data", [](VolumePlace &place) {
            place.move = kinds::VolumeMove{{"b", "b", "r1"}};
        });
        QVERIFY(!endsAfter(60'000));
        cluster.editPlace("data", [](VolumePlace &place) {
            place.note = "no other node can hold a copy";
            place.isBlocked = true;
        });
        QVERIFY(endsAfter(0));
    }

    void version1OpensWhole()
    {
        const QByteArray stored =
            R"({"author":"m","fences":true,"guardKey":"/k","guardValue":"v","isUnique":true,)"
            R"("message":"why","parts":[{"copyId":"c","item":"{}","machineId":"m","name":"v",)"
            R"("node":"n","uid":"u"}],"stage":2,"subject":"shop","version":1})";
        const auto record = kReplacementFormat.decode<Replacement>(stored);
        QCOMPARE(record.value().stage, Replacement::Switching);
        QVERIFY(!record->isPartial());
        QByteArray written = kReplacementFormat.encode(*record);
        QCOMPARE(written.replace(R"("directories":[],)", "").replace(R"("point":"",)", ""), stored);
    }
};

QD_TEST_MAIN(TestVolumeReplacements)
#include "tst_volume_replacements.moc"
