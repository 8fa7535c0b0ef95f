// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kinds/volume_place.h"
#include "agent/kube/kinds/workloads.h"
#include "agent/operations/saved_objects/engine/manifests.h"
#include "agent/operations/trash/engine/applications.h"
#include "agent/operations/trash/engine/entries.h"
#include "agent/operations/trash/engine/redundancy.h"
#include "agent/operations/trash/engine/restore_plan.h"
#include "agent/operations/volumes/assignment.h"
#include "shared/base/random.h"
#include "shared/protocol/deployment/plan.h"
#include "tests/unit/kube/scheduling/scheduled_cluster.h"

using namespace qd;
using namespace qd::kube;
using namespace qd::trash;
using test::looseJson;

namespace {

struct Bin {
    State state;
    Contents contents;
    int count = 0;

    /// Deletes "NAMESPACE/NAME" at that second, and returns its UID.
    QString add(Kind kind, const QString &name, qint64 second, const QString &fields = {})
    {
        QJsonObject json = looseJson(fields);
        const QString uid = QString::number(++count).rightJustified(36, u'0');
        setAt(json, "metadata.namespace", name.section(u'/', 0, 0));
        setAt(json, "metadata.name", name.section(u'/', 1));
        setAt(json, "metadata.uid", uid);
        const ObjectPtr object = makeObject(kind, json, 0);
        setAt(json, "metadata.deletionTimestamp", formatTime(0));
        if (const auto write = recordDeletion(state, *object, json, second * 1000)) {
            if (decodeObject(write->value).value()->json == object->json)
                contents.objects.insert(uid, decodeDeleted(write->value).value());
        }
        return uid;
    }
    QList<Entry> entries() const { return entriesOf(state, contents); }
    QString summary() const
    {
        QStringList lines;
        for (const Entry &entry : entries())
            lines += entry.kind + u' ' + entry.name + u' ' + QString::number(entry.objects.size());
        return lines.join(", ");
    }
};

} // namespace

class TestTrash : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void deletionsAreGroupedByApplicationAndTime()
    {
        Bin bin;
        const QString owned = "'metadata': {'annotations': {'app.quarterdeck/owner': 'a/shop'}}";
        bin.add(Kind::Secret, "a/early", 0, owned);
        bin.add(Kind::Deployment, "a/web", 100, owned);
        bin.add(Kind::Secret, "a/web", 150, owned);
        bin.add(kinds::kClaim, "a/one", 151);
        bin.add(kinds::kClaim, "a/two", 152);
        bin.add(Kind::Pod, "a/bare", 153);
        bin.add(Kind::Deployment, "b/web", 200);
        bin.add(Kind::Namespace, "/b", 201);
        QCOMPARE(
            bin.summary(), "namespace b 2, claim a/two 1, claim a/one 1, application a/shop 2, "
                           "objects a/early 1");
    }

    void anUnmarkedRemovalStaysApartFromALaterInstallation()
    {
        Bin bin;
        const QString owned = "'metadata': {'annotations': {'app.quarterdeck/owner': 'a/shop'}}";
        bin.add(Kind::Deployment, "a/db", 100, owned);
        bin.contents.objects[bin.add(Kind::Deployment, "a/web", 120, owned)].createdMs = 110'000;
        QCOMPARE(bin.summary(), "application a/shop 1, application a/shop 1");
    }

    void aRemovalIsOneEntryWhateverTheClockDoes()
    {
        Bin bin;
        const QString owned = "'metadata': {'annotations': {'app.quarterdeck/owner': 'a/shop'}}";
        const auto beginRemoval = [&bin](const QString &uid, quint64 index) {
            QJsonObject revision = deploy::encodeRevision({"a", "shop"}, 1);
            setAt(revision, "metadata.uid", uid);
            setEntry(revision, "metadata.annotations", deploy::kRemovingAnnotation, "true");
            bin.state.put(makeObject(Kind::Secret, revision, index));
        };
        bin.add(Kind::Secret, "a/early", 0, owned);
        beginRemoval("first", 10);
        bin.add(Kind::Deployment, "a/web", 5000, owned);
        bin.add(Kind::Deployment, "a/db", 9000, owned);
        bin.add(Kind::Secret, "a/db", 1000, owned);
        beginRemoval("second", 20);
        bin.add(Kind::Deployment, "a/other", 5001, owned);
        QCOMPARE(bin.summary(), "application a/shop 1, application a/shop 3, objects a/early 1");

        beginRemoval("third", 30);
        const QString last = bin.add(Kind::Deployment, "a/last", 500, owned);
        QCOMPARE(bin.entries().first().id, entryIdOf(last));
    }

    void eachApplicationOfAnEntryHasItsOwnObjectsAndTheCommonOnes()
    {
        Bin bin;
        bin.add(
            kinds::kStatefulSet, "a/db", 0,
            "'spec': {'volumeClaimTemplates': [{'metadata': {'name': 'data'}}]}");
        const QString claim = bin.add(kinds::kClaim, "a/data-db-0", 1);
        bin.contents.items.insert("m", {"m", {"0123456789ab", reason::kDeleted, {}, {}, claim}});
        bin.add(Kind::Deployment, "a/web", 2);
        bin.add(Kind::Service, "a/web", 3);
        bin.add(Kind::ConfigMap, "a/common", 4);
        QCOMPARE(bin.summary(), "application a/db 5");
        const auto nameOf = [](const Deleted &each) { return QString("a/" + each.key.name); };
        QStringList parts;
        for (const Entry &part : applicationsOf(bin.entries().first(), nameOf)) {
            parts += part.name + u' ' + QString::number(part.items.size());
            for (const Deleted &record : part.objects)
                parts.last() += u' ' + record.key.name;
        }
        QCOMPARE(parts, (QStringList{"a/db 1 db data-db-0 common", "a/web 0 web web common"}));
    }

    void anEarlierRemovalDoesNotGetTheDataOfALaterOne()
    {
        Bin bin;
        const auto add = [&bin](Kind kind, const QString &name, qint64 revisionIndex) {
            Deleted &record = bin.contents.objects[bin.add(kind, name, revisionIndex)];
            record.application = "a/shop";
            record.removal = QString::number(revisionIndex);
            record.revisionIndex = revisionIndex;
            return &record;
        };
        const QString claim = add(kinds::kClaim, "a/data", 20)->path;
        const auto restore = [&](qint64 revisionIndex) {
            Deleted *const workload = add(Kind::Deployment, "a/db", revisionIndex);
            workload->needs = {claim};
            return planRestore(bin.state, bin.contents, {.objects = {workload->uid}});
        };
        QVERIFY(restore(10).error().message.contains("belongs to a later removal"));
        QCOMPARE(restore(20).value().objects.size(), 2);
    }

    void aCopyWaitsUntilItsNamespaceIsDeleted()
    {
        test::ScheduledCluster cluster;
        cluster.put(
            Kind::Namespace,
            looseJson("'metadata': {'name': 'a', 'deletionTimestamp': '2027-01-01T00:00:00Z'}"));
        const Restore wanted{
            .replace = true, .items = {{"m", {"0123456789ab", reason::kReplaced, "a/data", "v"}}}};
        const auto early = planRestore(cluster.state, {}, wanted);
        QVERIFY(!early && early.error().code == code::conflict);
        cluster.remove({Kind::Namespace, {}, "a"});
        QVERIFY(planRestore(cluster.state, {}, wanted).has_value());
    }

    void aVolumeThatAwaitsItsClaimCanBeReplaced()
    {
        const NodeItem deleted{"m", {"0123456789ab", reason::kDeleted, "a/data", "v", "old"}};
        NodeItem downloaded = deleted;
        downloaded.item.id = "ba9876543210";
        test::ScheduledCluster cluster;
        QJsonObject volume = volumeFor(downloaded, "n")->json;
        cluster.put(kinds::kVolume, volume);
        Restore restore{.items = {deleted}};
        const auto plan = [&] { return planRestore(cluster.state, {}, restore); };
        QVERIFY(plan().error().message.contains("--replace"));
        restore.replace = true;
        QCOMPARE(plan().value().replacing, QStringList{deleted.item.id});
        setAt(volume, "spec.claimRef.name", "other");
        cluster.put(kinds::kVolume, volume);
        QVERIFY(plan().error().message.contains("still exists"));
    }

    void theAdviceOnANewClaimConsidersItsPod()
    {
        Bin bin;
        const QString uid = bin.add(kinds::kClaim, "a/data", 0);
        bin.contents.objects[uid].volume = "old";
        test::ScheduledCluster cluster;
        cluster.addNode("n");
        const auto put = [&cluster](Kind kind, const QJsonObject &json) {
            cluster.state.put(makeObject(kind, json, 0));
        };
        const auto putVolume = [&put](const Item &item) {
            QJsonObject json = volumeFor({"n", item}, "n")->json;
            setAt(json, "spec.claimRef.uid", item.claimUid);
            put(kinds::kVolume, json);
            return json;
        };
        const auto refusal = [&] {
            const auto plan = planRestore(cluster.state, bin.contents, {.objects = {uid}});
            return plan ? QString() : plan.error().message;
        };
        QJsonObject old = putVolume({"1", {}, "a/data", "old", uid});
        auto place = kinds::VolumePlace::of(old);
        place.old.append({{"n", "n", "0"}, kinds::OldCopy::Fate::Fenced});
        place.storeIn(old);
        setAt(old, "status.phase", "Released");
        put(kinds::kVolume, old);
        const Item successor{"2", {}, "a/data", "new", "uid"};
        putVolume(successor);
        QJsonObject claim = claimFor(successor)->json;
        put(kinds::kClaim, claim);
        QVERIFY(refusal().contains("Pass --replace"));
        QCOMPARE(volumeToPrune(cluster.state, bin.contents.objects[uid])->key.name, "old");
        const Restore replacing{.replace = true, .objects = {uid}};
        QCOMPARE(planRestore(cluster.state, bin.contents, replacing).error().code, code::conflict);

        place.old.append({{"down", "down", "2"}, kinds::OldCopy::Fate::Fenced});
        place.storeIn(old);
        put(kinds::kVolume, old);
        QVERIFY(refusal().endsWith("delete it first"));
        put(Kind::Pod,
            looseJson("'metadata': {'namespace': 'a', 'name': 'web'}, 'spec': {'nodeName': 'n', "
                      "'volumes': [{'persistentVolumeClaim': {'claimName': 'data'}}]}"));
        QVERIFY(refusal().endsWith("qdctl volume prune old"));
        setAt(old, "spec.persistentVolumeReclaimPolicy", "Retain");
        put(kinds::kVolume, old);
        QVERIFY(refusal().endsWith("and then its pod web"));
        setAt(claim, "metadata.deletionTimestamp", formatTime(0));
        put(kinds::kClaim, claim);
        QVERIFY(refusal().contains("until its pod web ends"));
    }

    void aSwitchToACopyWithoutAnIdMarksItsStalePods()
    {
        const ObjectPtr volume = volumeFor({"m", {"1", {}, "a/data", "v"}}, "n");
        QJsonObject json = volume->json;
        volumes::markStalePods({}, *volume, {"other", "other", {}}, json);
        QVERIFY(volumes::hasStalePods(*makeObject(kinds::kVolume, json, 0)));
    }

    void twoDeletionsOfOneNameNeedAnId()
    {
        Bin bin;
        const QString first = bin.add(kinds::kClaim, "a/data", 0);
        bin.add(kinds::kClaim, "a/data", 1);
        QCOMPARE(findEntry(bin.entries(), "a/data").error().code, code::conflict);
        QCOMPARE(findEntry(bin.entries(), entryIdOf(first))->objects.first().uid, first);
    }

    void aClaimsNameMeansOnlyThatClaim()
    {
        Bin bin;
        const QString uid = bin.add(kinds::kClaim, "a/one", 0);
        bin.add(kinds::kClaim, "a/two", 1);
        bin.add(Kind::Namespace, "/a", 2);
        const Entry part = findEntry(bin.entries(), "a/one").value();
        QCOMPARE(part.objects.size(), 1);
        QCOMPARE(part.objects.first().uid, uid);
        QVERIFY(part.namespaceUid.isEmpty());
        QCOMPARE(findEntry(bin.entries(), "a")->objects.size(), 3);
    }

    void aComposeServiceBringsTheVolumesOfItsImage()
    {
        Bin bin;
        const QString service = bin.add(
            Kind::Deployment, "a/db", 0,
            "'spec': {'template': {'metadata': {'labels': {'app.kubernetes.io/component': 'db'}, "
            "'annotations': {'quarterdeck/keep-image-volumes': 'true'}}}}");
        const QString claim = bin.add(kinds::kClaim, "a/db.volumes-0", 500);
        QVERIFY(
            planRestore(bin.state, bin.contents, {.objects = {service}})->objects.contains(claim));
    }

    void aPodStaysWithItsHostPath()
    {
        const auto nodeWith = [](const QString &source) {
            const QJsonObject pod =
                looseJson("'spec': {'nodeName': 'a', 'volumes': [{'" + source + "': {}}]}");
            return stringAt(
                saved_objects::manifestOf(*makeObject(Kind::Pod, pod, 0), {}), "spec.nodeName");
        };
        QCOMPARE(nodeWith("hostPath"), "a");
        QCOMPARE(nodeWith("emptyDir"), "");
    }

    void aWorkloadBringsWhatItUsed()
    {
        Bin bin;
        bin.add(kinds::kClaim, "a/data-db-0", 0); // of an earlier installation
        const QString set = bin.add(
            kinds::kStatefulSet, "a/db", 5000,
            "'spec': {'volumeClaimTemplates': [{'metadata': {'name': 'data'}}], 'template': "
            "{'spec': {'containers': [{'envFrom': [{'secretRef': {'name': 'db'}}]}]}}}");
        const QStringList expected{
            set, bin.add(kinds::kClaim, "a/data-db-0", 90'000), bin.add(Kind::Secret, "a/db", 4000),
            bin.add(Kind::Namespace, "/a", 99'000)};
        bin.add(kinds::kClaim, "a/data-db-0", 91'000); // of a later one
        bin.add(kinds::kClaim, "a/data-db-other", 5000);
        QStringList chosen = planRestore(bin.state, bin.contents, {.objects = {set}})->objects;
        chosen.sort();
        QCOMPARE(chosen, expected);
    }

    void aLateRestartOnAnEmptyVolumeIsReported()
    {
        Bin bin;
        Item &item = bin.contents.items["key"].item;
        item = {"id", reason::kDeleted, "a/data", "v", bin.add(kinds::kClaim, "a/data", 1000)};
        const auto losses = [&](qint64 releasedSecond, qint64 createdSecond,
                                bool isRestored = false) {
            item.deletedMs = releasedSecond * 1000;
            QJsonObject claim = claimFor(item)->json;
            setAt(claim, "metadata.creationTimestamp", formatTime(createdSecond * 1000));
            if (isRestored)
                setEntry(claim, "metadata.annotations", saved_objects::kOriginAnnotation, "uid");
            bin.state.put(makeObject(kinds::kClaim, claim, 1));
            return unnoticedLosses(bin.state, bin.contents).size();
        };
        QCOMPARE(losses(9000, 9001), 1);
        QCOMPARE(losses(9000, 9001, true), 0);
        QCOMPARE(losses(1030, 1031), 0);   // the user deleted the pod too
        QCOMPARE(losses(9000, 20'000), 0); // a new installation
    }

    void everyRecordIsInOneEntry()
    {
        for (quint64 seed = 0; seed < 50; ++seed) {
            SeededRandom random(seed);
            Bin bin;
            const std::array all{Kind::Namespace, Kind::Secret, Kind::Deployment, kinds::kClaim};
            for (int i = 0; i < 40; ++i) {
                const Kind kind = all.at(random.below(all.size()));
                const QString ns = kind == Kind::Namespace ? "" : QString::number(random.below(2));
                bin.add(kind, ns + u'/' + QString::number(random.below(2)), random.below(600));
            }
            QSet<QString> uids;
            QSet<QString> ids;
            qsizetype total = 0;
            for (const Entry &entry : bin.entries()) {
                QSet<QString> paths;
                for (const Deleted &record : entry.objects) {
                    uids += record.uid;
                    paths += record.path;
                }
                QCOMPARE(paths.size(), entry.objects.size());
                total += paths.size();
                ids += entry.id;
            }
            QCOMPARE(uids.size(), 40);
            QCOMPARE(total, 40);
            QCOMPARE(ids.size(), bin.entries().size());
        }
    }

    void aNamespaceDisplacesOnlyItsOwn()
    {
        Bin bin;
        bin.add(Kind::Secret, "quiet/old", 0);
        bin.add(kinds::kClaim, "busy/data", 0);
        for (int i = 1; i <= 32; ++i) {
            const QString uid = bin.add(Kind::Secret, "busy/" + QString::number(i), 100 * i);
            bin.contents.objects[uid].bytes = 1 << 20;
        }
        const QList<Entry> surplus = surplusEntries(bin.entries());
        QCOMPARE(surplus.size(), 1);
        QCOMPARE(surplus.first().name, "busy/1");

        QList<Item> items{{"old", reason::kDeleted, "quiet/data"}};
        while (items.size() < kMaxItems)
            items.append({QString::number(items.size()), reason::kDeleted, "busy/data"});
        QVERIFY(!surplusOf(items, {}));
        items.append({"new", reason::kDeleted, "busy/data"});
        QCOMPARE(surplusOf(items, {})->id, "1");
    }

    void aRestoredVolumeOfADriverIsRetained()
    {
        constexpr std::string_view policy = "spec.persistentVolumeReclaimPolicy";
        for (const QString &driver : {kinds::kLocalDriver, QStringLiteral("nas")}) {
            QJsonObject json;
            setAt(json, "spec.csi.driver", driver);
            setAt(json, policy, "Delete");
            json = saved_objects::manifestOf(*makeObject(kinds::kVolume, json, 0), {});
            QCOMPARE(stringAt(json, policy), driver == u"nas" ? "Retain" : "Delete");
        }
    }

    void onlyRedundantCopiesGoEarly()
    {
        QList<Item> items{
            {.id = "deleted", .reason = reason::kDeleted, .volume = "v", .deletedMs = 1},
            {.id = "moved", .reason = reason::kMoved, .deletedMs = 2, .lineage = "l"}};
        const RedundantItems redundant{{"moved"}};
        QCOMPARE(inPurgeOrder(items, redundant).first().id, "moved");
        QCOMPARE(inPurgeOrder(items, {}).first().id, "deleted");
        QVERIFY(!surplusOf(items, redundant));
        items.append({.id = "again", .reason = reason::kMoved, .deletedMs = 3, .lineage = "l"});
        QCOMPARE(surplusOf(items, redundant)->id, "moved");
        QVERIFY(!surplusOf(items, {}));
        QVERIFY(itemDirectory("id").startsWith(QString(operations::kNodeRoot) + "/id/"));
        QVERIFY(redundancyKey("id").startsWith(QString(operations::kNodeRoot) + "/id/"));
    }

    void aCopyIsRedundantWhileItsSuccessorIsAvailable()
    {
        test::ScheduledCluster cluster;
        const auto putVolume = [&cluster](const QString &machineId, const QString &lineage) {
            QJsonObject json = looseJson("'metadata': {'name': 'v'}");
            kinds::VolumePlace{.current = {machineId, machineId, "c"}, .lineage = lineage}.storeIn(
                json);
            cluster.state.put(makeObject(kinds::kVolume, json, 0));
        };
        cluster.addNode("up");
        Contents contents;
        contents.items["1"] = {"m", {.id = "moved", .reason = reason::kMoved, .lineage = "l"}};
        contents.items["2"] = {"m", {.id = "misfiled by 0.3", .reason = reason::kMoved}};
        contents.items["3"] = {"m", {.id = "replaced", .reason = reason::kReplaced}};
        const auto redundant = [&] { return redundantItemsOf(cluster.state, contents).value("m"); };
        QCOMPARE(redundant(), QStringList());
        putVolume("up", "l");
        QCOMPARE(redundant(), QStringList("moved"));
        putVolume("lost", "l");
        QCOMPARE(redundant(), QStringList());
        putVolume("up", ""); // after a restore
        QCOMPARE(redundant(), QStringList());
        contents.items["4"] = {"up", {.id = "last", .reason = reason::kDeleted, .lineage = "l"}};
        QCOMPARE(redundant(), QStringList("moved"));
    }

    void mountsAreFoundThroughTheirFileSystem()
    {
        const QByteArray table = "1 0 8:1 / / rw\n"
                                 "2 1 8:2 /@data /my\\040state rw\n"
                                 "3 1 8:2 /@data/a/sub /run/pod rw\n"
                                 "4 2 0:9 / /my\\040state/b/disk rw\n"
                                 "5 1 8:1 /@data/c /run/other rw\n";
        for (const char *path : {"/my state/a", "/my state/b", "/@data/c"})
            QVERIFY2(isMountedIn(table, path), path);
        for (const char *path : {"/my state/c", "/my state/a/su", "/@data/a"})
            QVERIFY2(!isMountedIn(table, path), path);
    }

    void recordsOfVersion1AreRead()
    {
        const auto item = decodeItem(
            R"({"accessModes":["ReadWriteOnce"],"bytes":8192,"capacity":"1Gi","claimUid":"u",)"
            R"("deletedMs":1798582000000,"id":"0123456789ab","name":"a/data","reason":"deleted",)"
            R"("storageClass":"local-path","version":1,"volume":"pvc-u"})");
        QCOMPARE(locationOf(item.value()), "kube/volumes/.trash/0123456789ab");
        QCOMPARE(remainingSeconds(*item, 1798582001000), kRetentionSeconds - 1);
        QCOMPARE(stringAt(claimFor(*item)->json, "spec.volumeName"), "pvc-u");
        QVERIFY(!decodeItem(R"({"version":1,"id":"../../../etc"})"));
        QCOMPARE(decodeItem(R"({"version":2})").error().code, code::unsupported);
        const auto list = kRedundantFormat.decode<RedundantItems>(R"({"ids":["a"],"version":1})");
        QVERIFY(list && list->ids == QStringList{"a"});
    }
};

QD_TEST_MAIN(TestTrash)
#include "tst_trash.moc"
