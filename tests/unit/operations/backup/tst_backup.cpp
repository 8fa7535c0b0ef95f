// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kinds/volume_place.h"
#include "agent/kube/scheduling/engine/fit.h"
#include "agent/operations/backup/engine/destinations.h"
#include "agent/operations/backup/engine/policy.h"
#include "agent/operations/backup/engine/restic_error.h"
#include "agent/operations/backup/engine/survivors.h"
#include "agent/operations/backup/engine/volume_choice.h"
#include "agent/operations/backup/engine/volume_source.h"
#include "shared/base/string_utils.h"
#include "shared/protocol/api/backup_target.h"
#include "tests/support/proof.h"

#include <QRandomGenerator>

using namespace qd;
using namespace qd::backup;

namespace {

constexpr qint64 kHour = 3'600'000;
constexpr qint64 kMonday = 1'798'416'000'000; ///< 2026-12-28 00:00 UTC

Manifest backupAt(qint64 ms)
{
    const QString hash = sha256Hex(QByteArray::number(ms));
    return {
        .id = dateOf(ms).toString(u"yyyyMMdd-HHmmss"),
        .series = "own",
        .createdMs = ms,
        .files = hash.left(8),
        .carrier = hash.right(8)};
}

QByteArray listingWith(const QString &id, const QStringList &tags)
{
    return compactJson(
        QJsonArray{QJsonObject{{"id", id}, {"tags", QJsonArray::fromStringList(tags)}}});
}

kube::ObjectPtr putVolume(kube::State &state, const QString &name, const QString &node)
{
    QJsonObject json;
    kube::setAt(json, "metadata.name", name);
    kube::setAt(json, "spec.csi.driver", kube::kinds::kLocalDriver);
    kube::setAt(json, "spec.claimRef.name", name);
    kube::kinds::VolumePlace{{node, node, {}}}.storeIn(json);
    const kube::ObjectPtr volume = kube::makeObject(kube::kinds::kVolume, json, 1);
    state.put(volume);
    return volume;
}

/// The volume "db" awaits its data. The backup was taken of its first directory, on the node "w".
struct RestoredCluster {
    RestoredCluster() { setPlace({{"w", {}, kAwaitedCopy}}); }

    void setPlace(const kube::kinds::VolumePlace &place)
    {
        QJsonObject json = putVolume(objects, "db", "w")->json;
        place.storeIn(json);
        objects.put(kube::makeObject(kube::kinds::kVolume, json, 2));
    }
    void survey(const QString &name, const QStringList &directories)
    {
        QJsonObject json;
        kube::setAt(json, "metadata.name", name);
        kube::setEntry(json, "metadata.annotations", kube::scheduling::kMemberAnnotation, name);
        kube::setAt(json, "status.nodeInfo.machineID", name);
        const kube::ObjectPtr node = kube::makeObject(kube::Kind::Node, json, 1);
        objects.put(node);
        survivors.noteSurvey(objects, *node, directories);
    }
    QStringList offered() const
    {
        QStringList ids;
        for (const FormerCopy &copy : survivors.offers(objects))
            ids.append(copy.id());
        return ids;
    }
    bool mayUseBackup(const QStringList &live = {}) const
    {
        return survivors.checkBackupIsNewest(objects, "db", live).has_value();
    }
    bool adopts() const { return !survivors.undisputed(objects).isEmpty(); }

    kube::State objects;
    Survivors survivors{
        .copies = {{"db", "w", "w", {}, true}}, .silent = {{"w", "w", "192.0.2.2"}}};
};

} // namespace

class TestBackup : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void keepsOneBackupOfEachPeriod()
    {
        QList<Manifest> all;
        for (int hours = -40 * 24; hours <= 12; hours += 12)
            all.append(backupAt(kMonday + hours * kHour));
        const auto kept = planExpiry(all, {.series = "own", .keep = {2, 2, 3, 2}}, {}, {}).kept;
        QCOMPARE(
            kept, (QSet<QString>{
                      "20261228-120000", "20261228-000000", "20261227-120000", "20261220-120000",
                      "20261130-120000"}));
        QVERIFY(
            planExpiry(all, {.series = "own", .keep = {0, 0, 0, 0}}, {}, {}).carriers.isEmpty());
    }

    void aVolumeWaitsOnlyForASurvivorThatIsKnownToExist()
    {
        RestoredCluster cluster;
        QVERIFY(cluster.mayUseBackup() && cluster.offered().isEmpty());
        QVERIFY(!cluster.mayUseBackup({"w"}));
        cluster.survivors.noteResponse("w");
        QCOMPARE(cluster.offered(), QStringList{"w:db"});
        QVERIFY(!cluster.mayUseBackup() && !cluster.adopts());
        cluster.survey("w", {}); // it was reinstalled
        QVERIFY(cluster.mayUseBackup({"w"}) && cluster.offered().isEmpty());
    }

    void aSurvivingCopyIsAdoptedOnlyIfItIsCertainlyTheNewest()
    {
        RestoredCluster alone;
        alone.survey("w", {"db", "lost+found", "db@../x", "later"});
        QCOMPARE(alone.offered(), (QStringList{"w:db", "w:later"}));
        QCOMPARE(alone.survivors.undisputed(alone.objects).size(), 1);
        alone.setPlace({{"v", "v", "0123456789ab"}}); // the backup's data may have new writes
        QVERIFY(!alone.adopts() && alone.offered().contains("w:db"));

        RestoredCluster moved;
        moved.survey("v", {"db@0123456789ab"});
        QVERIFY(!moved.adopts() && !moved.mayUseBackup());
        moved.survey("w", {"db"});
        QVERIFY(!moved.adopts());
        QCOMPARE(moved.survivors.findOffer(moved.objects, "db").error().code, code::conflict);
        QCOMPARE(moved.survivors.findOffer(moved.objects, "w:db")->machineId, "w");
    }

    void aCopyThatItsVolumeListsIsNotOffered()
    {
        RestoredCluster cluster;
        cluster.setPlace({.current = {"w", {}, kAwaitedCopy}, .old = {{{"w", "w", {}}}}});
        cluster.survey("w", {"db"});
        QVERIFY(cluster.offered().isEmpty() && cluster.mayUseBackup({"w"}));
    }

    void version1OfTheSurvivorsOpensWhole()
    {
        const QByteArray stored =
            R"({"copies":[{"copyId":"","machineId":"w","node":"w","volume":"db",)"
            R"("wasCurrent":true}],"responding":["a"],"restoredMs":1,"silent":[{)"
            R"("address":"192.0.2.2","controlPort":7443,"id":"w","isWorker":true,"name":"w"}],)"
            R"("surveyed":["b"],"version":1})";
        QCOMPARE(
            kSurvivorsFormat.encode(kSurvivorsFormat.decode<Survivors>(stored).value()), stored);
    }

    void partialBackupsDisplaceNoOthers()
    {
        Contents contents;
        for (int hour = 0; hour < 10; ++hour) {
            Manifest &each = contents.backups.emplace_back(backupAt(kMonday + hour * kHour));
            each.id = QString::number(hour);
            each.missing = hour < 2 ? QString() : kOnlyOneApplication;
            each.volumes = {{hour == 2 ? "other" : "data", {}, {each.carrier}}};
        }
        const State state{.series = "own", .keep = {2, 0, 0, 0}};
        QCOMPARE(
            planExpiry(contents.backups, state, {}, {"data", "other"}).kept,
            QSet<QString>({"0", "1", "2", "5", "6", "7", "8", "9"}));
        QCOMPARE(planExpiry(contents.backups, state, {}, {}).kept, QSet<QString>({"0", "1"}));
        QCOMPARE(chooseBackup(contents, {})->id, "1");
        QCOMPARE(chooseBackup(contents, "9")->id, "9");
    }

    void aHeldBackupOutlastsLaterOnesForAWeek()
    {
        QList<Manifest> backups;
        for (int hour = 0; hour < 10; ++hour) {
            Manifest &each = backups.emplace_back(backupAt(kMonday + hour * kHour));
            each.missing = kOnlyOneApplication;
            each.volumes = {{"data", {}, {each.carrier}}};
        }
        backups.first().isHeld = true;
        const State state{.series = "own", .keep = {2, 0, 0, 0}};
        const auto isKept = [&] {
            return planExpiry(backups, state, {}, {"data"}).kept.contains(backups.first().id);
        };
        QVERIFY(isKept());
        backups.last().createdMs = kMonday + 7 * 24 * kHour;
        QVERIFY(!isKept());
    }

    void neverExpiresTheLastGoodCopy()
    {
        QRandomGenerator random(32);
        for (int round = 0; round < 200; ++round) {
            QList<Manifest> all;
            QSet<QString> damaged;
            QMap<QString, Manifest> needed;
            for (qint64 ms = kMonday; all.size() < 20; ms += random.bounded(1, 99) * kHour) {
                Manifest each = backupAt(ms);
                each.series = random.bounded(6) ? "own" : "other";
                each.missing = random.bounded(3) ? "a volume" : "";
                each.volumes = {{QString::number(random.bounded(3)), {}, {each.carrier}}};
                all.append(each);
                if (each.series != u"own")
                    needed[each.id] = each;
                else if (random.bounded(4) == 0)
                    damaged.insert(each.id);
                else
                    needed[each.volumes[0].name] =
                        needed[each.missing.isEmpty() ? "complete" : each.volumes[0].name] = each;
            }
            const State state{
                .series = "own", .keep = {random.bounded(2), 1, 0, random.bounded(2)}};
            const Expiry plan = planExpiry(all, state, damaged, {"0", "1", "2"});
            for (const Manifest &each : std::as_const(needed)) {
                QVERIFY(!plan.carriers.contains(each.carrier));
                QVERIFY(plan.usedSnapshots.contains(each.files));
                QVERIFY(plan.usedSnapshots.contains(each.volumes[0].data.snapshot));
            }
            QVERIFY(!plan.carriers.isEmpty());
        }
    }

    void ordersBySequenceWhateverTheClock()
    {
        Contents contents;
        QJsonArray listing;
        for (const int hours : {0, 72, 1, -48, 2}) {
            Manifest each = backupAt(kMonday + hours * kHour);
            if (listing.size() >= 2) // the first two are from an agent without sequences
                each.sequence = nextSequence(contents, each.createdMs);
            each.volumes = {{"pvc-1", "shop/data", {each.carrier, "pvc-1"}}};
            listing.prepend(QJsonObject{
                {"id", each.carrier}, {"tags", QJsonArray::fromStringList(tagsOf(each))}});
            contents = *parseContents(compactJson(listing));
            QCOMPARE(chooseBackup(contents, {})->id, each.id);
            QCOMPARE(chooseVolumeSource(contents, "own", {"shop/data"}, {})->manifest.id, each.id);
            const State state{.series = "own", .keep = {1, 1, 0, 0}};
            QCOMPARE(planExpiry(contents.backups, state, {}, {"pvc-1"}).kept, QSet{each.id});
        }
    }

    void keepsADeletedVolumesLastBackupForThirtyDays()
    {
        QList<Manifest> all{backupAt(kMonday - 2400 * kHour)};
        all[0].volumes = {{"old", "shop/data", {"0123abcd"}}};
        const QString last = all[0].id;
        State state{.series = "own", .keep = {1, 0, 0, 0}};
        for (int day = 0; day <= 32; ++day) {
            all.append(backupAt(kMonday + (day == 5 ? 400 : day) * 24 * kHour)); // a wrong clock
            all.last().volumes = {{"new", "shop/data", {"4567abcd"}}};
            const QSet<QString> volumes = noteDeletedVolumes(state, all, {"new"});
            const Expiry plan = planExpiry(all, state, {}, volumes);
            all.removeIf([&plan](const Manifest &each) { return !plan.kept.contains(each.id); });
            QCOMPARE(plan.kept.contains(last), day <= 30);
            QCOMPARE(
                chooseVolumeSource({all}, "own", {"new", "shop/data"}, {}).has_value(), day > 30);
            state = *decode<State>(encode(state));
        }
        QVERIFY(state.deleted.isEmpty());
    }

    void retriesAndReportsAMissedBackup()
    {
        State state;
        QVERIFY(!applyChange(state, {.schedule = "banana"}, kMonday));
        QVERIFY(!applyChange(state, {.schedule = "2020-01-01"}, kMonday));
        QCOMPARE(missedSinceMs(state, false, kMonday), 0);
        QVERIFY(applyChange(state, {.schedule = "03:00"}, kMonday));
        const qint64 due = kMonday + 3 * kHour;
        QCOMPARE(nextRunMs(state, kMonday), due);
        QCOMPARE(missedSinceMs(state, true, due + kHour), 0);
        QCOMPARE(missedSinceMs(state, false, due + kHour), due);
        state.attemptMs = due;
        state.error = "full";
        QCOMPARE(missedSinceMs(state, false, due + 1), due);
        QCOMPARE(nextRunMs(state, due + 1), due + kHour);
        state.successMs = due;
        QCOMPARE(nextRunMs(state, due + 1), due + 24 * kHour);
        state.successMs = state.attemptMs = due + 9000 * kHour; // the clock was wrong
        QCOMPARE(nextRunMs(state, due + 1), due);
    }

    void choosesByDefaultOnlyWhatLosesNothing()
    {
        Contents contents{{backupAt(kMonday), backupAt(kMonday + kHour)}};
        QCOMPARE(chooseBackup(contents, {})->id, "20261228-010000");
        QVERIFY(!chooseBackup(contents, "20261228-020000"));
        QVERIFY(!chooseBackup({contents.backups, {}, "damaged"}, {}));
        contents.backups[1].series = "other";
        QVERIFY(!chooseBackup(contents, {}));
        contents.backups[0].series = "other";
        contents.backups[1].missing = "a volume";
        QVERIFY(!chooseBackup(contents, {}));
        QVERIFY(chooseBackup(contents, "20261228-010000"));
    }

    void readsManifestsAndReportsBadOnes()
    {
        QRandomGenerator random(7);
        Manifest manifest = backupAt(kMonday);
        manifest.volumes = {{"pvc-1", "default/data", {"0123abcd", "pvc-1@ab", qint64(1) << 40}}};
        for (int round = 0; round < 100; ++round) {
            manifest.missing += QChar(random.bounded(1, 0x200));
            QStringList tags = tagsOf(manifest);
            QVERIFY(!tags.join(u' ').contains(u','));
            QCOMPARE(
                parseContents(listingWith(manifest.carrier, tags))->backups,
                QList<Manifest>{manifest});
            tags[round % 2].chop(random.bounded(4, 60));
            const auto cut = parseContents(listingWith(manifest.carrier, tags));
            QVERIFY(cut->backups.isEmpty() && !cut->unreadable.isEmpty());
        }
        manifest.volumes[0].data.directory = "..";
        QVERIFY(parseContents(listingWith(manifest.carrier, tagsOf(manifest)))->backups.isEmpty());
        QCOMPARE(decode<State>(R"({"version":2})").error().code, code::unsupported);
    }

    void refusesTargetsThatAreNotPlainLocations()
    {
        api::BackupTarget target{
            .target = "sftp://backup@[::1]:22/srv/a",
            .password = "p",
            .sshKey = "k",
            .sshKnownHosts = "h"};
        QVERIFY(api::checkBackupTarget(target));
        for (const char *text :
             {"sftp://u@-v/a", "sftp://-v@h/a", "sftp://u:p@h/a", "sftp://u@h x/a",
              "sftp://u@h:99999/a", "sftp://u@h/a\n", "rclone:a", "relative", "/has/ssh/options"}) {
            target.target = text;
            QVERIFY2(!api::checkBackupTarget(target), text);
        }
        QVERIFY(!api::checkBackupTarget({"s3:http://127.0.0.1/bucket", "p"}));
        QVERIFY(!api::checkBackupTarget({"/backup", ""}));
    }

    void takesOnlyAMissingRepositoryForMissing()
    {
        const QByteArray prefix = "Fatal: unable to open config file: Stat: ";
        QCOMPARE(resticError(prefix + "The specified key does not exist.").code, code::notFound);
        QCOMPARE(resticError(prefix + "dial tcp: connection refused").code, code::nodeUnreachable);
        QCOMPARE(
            resticError(prefix + "The Access Key Id you provided does not exist").code,
            code::denied);
        QCOMPARE(resticError(prefix + "input/output error").code, code::io);
    }

    void spreadsVolumesButKeepsThoseOfAPodTogether()
    {
        kube::State state;
        const QStringList nodes{"a", "b"};
        for (const QString &name : nodes) {
            QJsonObject json;
            kube::setAt(json, "metadata.name", name);
            kube::setAt(json, "status.nodeInfo.machineID", name);
            kube::setEntry(json, "metadata.annotations", kube::scheduling::kMemberAnnotation, name);
            kube::setAt(json, "metadata.labels.host", name);
            kube::setAt(
                json, "status.allocatable",
                QJsonObject{{"pods", "9"}, {"cpu", name == u"a" ? "8" : "1"}, {"memory", "1Gi"}});
            kube::setCondition(json, kube::makeCondition("Ready", "True", {}, {}), 0);
            state.put(kube::makeObject(kube::Kind::Node, json, 1));
        }
        putVolume(state, "wal", "a");
        const kube::ObjectPtr data = putVolume(state, "data", "gone");
        const auto podOf = [](const QStringList &claims, const char *spec) {
            QJsonObject pod{{"spec", *kube::parseJsonObject(spec)}};
            QJsonArray list;
            for (const QString &claim : claims)
                list.append(
                    QJsonObject{{"persistentVolumeClaim", QJsonObject{{"claimName", claim}}}});
            kube::setAt(pod, "spec.volumes", list);
            kube::setAt(pod, "metadata.labels.app", "db");
            return schedulingPartOf(pod);
        };
        const auto destination = [&](const QList<QJsonObject> &pods) {
            const auto node =
                Destinations(state, nodes, pods, {state, {}, fleet::Policy::Spread}).choose(*data);
            return node ? (*node)->key.name : QString();
        };
        QCOMPARE(destination({}), "b");
        QCOMPARE(
            destination({podOf({"wal"}, "{}"), podOf({"data"}, R"({"nodeName":"gone"})")}), "b");
        QCOMPARE(destination({podOf({"data", "wal"}, "{}")}), "a");
        QCOMPARE(destination({podOf({"data"}, R"({"nodeSelector":{"disk":"ssd"}})")}), "");
        const char *const large = R"({"containers":[{"resources":{"requests":{"cpu":"5"}}}]})";
        QCOMPARE(destination({podOf({"data"}, large)}), "a");
        QCOMPARE(destination({podOf({"wal"}, large), podOf({"data"}, large)}), "");
        putVolume(state, "replica", "b");
        const char *const apart =
            R"({"affinity":{"podAntiAffinity":{)"
            R"("requiredDuringSchedulingIgnoredDuringExecution":[{"topologyKey":"host",)"
            R"("labelSelector":{"matchLabels":{"app":"db"}}}]}}})";
        QCOMPARE(destination({podOf({"wal"}, apart), podOf({"data"}, apart)}), "b");
        QCOMPARE(destination({podOf({"replica"}, apart), podOf({"data"}, apart)}), "a");
    }
};

QD_TEST_MAIN(TestBackup)
#include "tst_backup.moc"
