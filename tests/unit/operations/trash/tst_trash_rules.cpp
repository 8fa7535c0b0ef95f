// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/host/trash/item_files.h"
#include "agent/kube/kinds/volume_place.h"
#include "agent/operations/trash/engine/applications.h"
#include "agent/operations/trash/engine/restore_plan.h"
#include "shared/os/files.h"
#include "shared/protocol/deployment/plan.h"
#include "shared/protocol/deployment/target.h"
#include "tests/unit/kube/scheduling/scheduled_cluster.h"

#include <QDir>
#include <QTemporaryDir>

using namespace qd;
using namespace qd::kube;
using namespace qd::trash;

/// What a restore from the trash refuses or waits for, and what protects an item's files.
class TestTrashRules : public QObject {
    Q_OBJECT

    static NodeItem deletedData()
    {
        return {"n", {"0123456789ab", reason::kDeleted, "a/data", "v", "claim"}};
    }

    /// One of two volumes that the restore "r" has displaced.
    void addDisplaced(const QString &name)
    {
        Item item{name, reason::kReplaced, "a/" + name, name};
        item.replacement = "r";
        item.parts = 2;
        m_contents.items.insert(name, {"n", item});
    }

    /// The volume of deletedData(), with another copy.
    void putVolume(const QString &claimUid, const QList<kinds::OldCopy> &old = {})
    {
        QJsonObject json = volumeFor(deletedData(), "n")->json;
        kinds::VolumePlace{.current = {"n", "n", "other"}, .old = old}.storeIn(json);
        setAt(json, "spec.claimRef.uid", claimUid);
        m_cluster->put(kinds::kVolume, json);
    }

    /// Whether the plan fails with this code, and says so.
    bool stops(const Restore &restore, const QString &errorCode, const char *text) const
    {
        const auto plan = planRestore(m_cluster->state, m_contents, restore);
        return !plan && plan.error().code == errorCode && plan.error().message.contains(text);
    }
    Restore planned(const Restore &restore) const
    {
        return planRestore(m_cluster->state, m_contents, restore).value_or(Restore());
    }

    std::optional<test::ScheduledCluster> m_cluster;
    Contents m_contents;

private Q_SLOTS:
    void init()
    {
        m_cluster.emplace().addNode("n");
        m_contents = {};
        m_contents.objects["claim"] = {
            {.uid = "claim", .volume = "v", .isReclaimed = true, .isUsed = true},
            claimNamed("a/data")};
    }

    /// As release 0.4 has recorded them: all within a minute, and without the time of creation.
    void anApplicationReturnsAsItsLastRevision()
    {
        m_contents = {};
        QHash<QString, ObjectPtr> saved;
        const auto add = [&](Kind kind, QJsonObject json, qint64 deletedMs) {
            setEntry(json, "metadata.annotations", deploy::kSourceAnnotation, "compose");
            const Key key = keyOf(kind, json);
            saved[key.name] = makeObject(kind, json, 0);
            m_contents.objects[key.name] = {
                {.path = key.name,
                 .uid = key.name,
                 .deletedMs = deletedMs,
                 .application = "a/shop"},
                key};
        };
        const auto service = [](const char *name) {
            return deploy::referenceTo("Deployment", "a", name);
        };
        add(Kind::Deployment, service("db"), 1'000'000); // by the last update
        add(Kind::Deployment, service("web"), 900'000);  // in an early wave of the removal
        add(Kind::Deployment, service("postgres"), 1'010'000);
        QJsonObject revision = deploy::encodeRevision(
            {"a", "shop", "compose", {service("web"), service("postgres")}}, 2);
        setAt(revision, "metadata.creationTimestamp", formatTime(800'000));
        add(Kind::Secret, revision, 1'010'000);

        const Restore requested{.objects = {"db", "postgres", "quarterdeck.shop.v2"}};
        const auto select = [&] {
            const auto load = [&](const QString &uid) { return saved[uid]; };
            return followRecords(m_cluster->state, m_contents, requested, load).value();
        };
        QCOMPARE(planned(select()).objects.join(u' '), "postgres quarterdeck.shop.v2 web");
        QCOMPARE(select().notes.filter("not in the trash"), QStringList());

        m_contents.objects.remove("web");
        QCOMPARE(
            select().notes.filter("not in the trash"),
            QStringList("Deployment/web is not in the trash; deploy a/shop again to create it"));
    }

    void anUndoNeedsAllOfItsVolumesAndTakesNoOthers()
    {
        m_contents.items["unrelated"] = deletedData();
        addDisplaced("db");
        QVERIFY(stops({.undoes = "r"}, code::badInput, "--partial"));
        QCOMPARE(planned({.partial = true, .undoes = "r"}).items.size(), 1);
        addDisplaced("files");
        QCOMPARE(planned({.undoes = "r"}).items.size(), 2);
    }

    void anUndoSaysWhereAMissingVolumeIs()
    {
        addDisplaced("db");
        kinds::OldCopy old{{"n", "n", "old"}, kinds::OldCopy::Fate::Replaced};
        old.replacement = "r";
        putVolume("claim", {old});
        QVERIFY(stops({.undoes = "r"}, code::conflict, "yet to reach the trash"));
        old.fate = kinds::OldCopy::Fate::Fenced;
        putVolume("claim", {old});
        QVERIFY(stops({.undoes = "r"}, code::badInput, "qdctl volume prune v"));
    }

    void aClaimGetsOnlyItsOwnLastDataAndStartsEmptyOnlyOnRequest()
    {
        m_contents.items["earlier"] = m_contents.items["foreign"] = deletedData();
        m_contents.items["earlier"].item.reason = reason::kMoved;
        m_contents.items["foreign"].item.claimUid = "another";
        QVERIFY(stops({.objects = {"claim"}}, code::badInput, "--partial"));
        QCOMPARE(planned({.partial = true, .objects = {"claim"}}).emptyClaims.size(), 1);
        m_contents.items["last"] = deletedData();
        QCOMPARE(planned({.objects = {"claim"}}).items.size(), 1);
    }

    void aRestoreWaitsForDataOnItsWayToTheTrash()
    {
        putVolume("claim");
        QVERIFY(stops({.partial = true, .objects = {"claim"}}, code::conflict, "released"));
        QVERIFY(stops({.items = {deletedData()}}, code::conflict, "released"));
    }

    void liveDataIsReplacedOnlyOnRequestAndNotInADeletedClaim()
    {
        putVolume("claim");
        m_cluster->put(kinds::kClaim, claimFor(deletedData().item)->json);
        QVERIFY(stops({.items = {deletedData()}}, code::badInput, "--replace"));
        const Restore forced{.replace = true, .items = {deletedData()}};
        QCOMPARE(planned(forced).replacing.size(), 1);
        m_cluster->set(claimNamed("a/data"), "metadata.deletionTimestamp", formatTime(0));
        QVERIFY(stops(forced, code::badInput, "is being deleted"));
        QVERIFY(stops({.objects = {"claim"}}, code::conflict, "still being deleted"));
    }

    void anItemStaysIfItsTargetExists()
    {
        const QTemporaryDir state;
        const Item item = deletedData().item;
        const QString place = state.filePath(locationOf(item));
        const QString volume = state.filePath("volume");
        QVERIFY(makeDirectory(volume) && moveIn(volume, place, item));
        QVERIFY(makeDirectory(volume));
        QVERIFY(!moveOut(place, volume));
        QCOMPARE(loadItems(state.path()).items.value(0).name, item.name);
    }

    void aLateUpdateLeavesNoRecordOfAnItemThatHasLeft()
    {
        const QTemporaryDir state;
        Item item = deletedData().item;
        const QString place = state.filePath(locationOf(item));
        const QString volume = state.filePath("volume");
        QVERIFY(makeDirectory(volume) && moveIn(volume, place, item));
        item.bytes = 4096;
        QVERIFY(updateRecord(place, item));
        QCOMPARE(loadItems(state.path()).items.value(0).bytes, 4096);
        QVERIFY(moveOut(place, volume) && updateRecord(place, item));
        QVERIFY(!QFileInfo::exists(place + ".json"));
    }

    void aDirectoryWithoutAReadableRecordIsKept()
    {
        const QTemporaryDir state;
        const QString place = state.filePath(locationOf(deletedData().item));
        QVERIFY(makeDirectory(place));
        QVERIFY(isPlaceholder(loadItems(state.path()).items.value(0)));
        QVERIFY(overwriteFile(place + ".json", R"({"version": 99})"));
        const StoredItems stored = loadItems(state.path());
        QVERIFY(stored.items.isEmpty() && stored.condemned.isEmpty() && !stored.error.isEmpty());
    }
};

QD_TEST_MAIN(TestTrashRules)
#include "agent/operations/trash/engine/applications.h"
#include "shared/protocol/deployment/target.h"
#include "tst_trash_rules.moc"
