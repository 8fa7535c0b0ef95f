// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/engine/exit_record.h"
#include "agent/node/events/engine/audit_rules.h"
#include "agent/node/events/engine/raft_events.h"
#include "agent/node/events/engine/repeat_limiter.h"
#include "agent/node/events/engine/segment.h"
#include "shared/formats/codec/codec.h"
#include "shared/protocol/api/catalog.h"
#include "shared/protocol/api/methods/membership.h"
#include "shared/protocol/api/methods/store.h"
#include "tests/support/heap.h"
#include "tests/support/proof.h"

#include <QRandomGenerator>

using namespace qd;
using namespace qd::events;

namespace {

QString nodeName(const QString &id)
{
    return "node-" + id;
}

QString messagesOf(const QList<ClusterEvent> &events)
{
    QStringList lines;
    for (const ClusterEvent &event : events)
        lines.append(event.kind + ": " + event.message);
    return lines.join("; ");
}

struct Fleet {
    FleetEvents events{nodeName};
    quint64 index = 0;

    QString set(const char *key, const std::optional<QByteArray> &value)
    {
        return messagesOf(events.apply(fleet::Keys().prefix() + key, value, ++index));
    }
    QString state(const char *active, const char *sub, const char *invocation)
    {
        return set(
            "/states/u/a",
            fleet::encode(fleet::StateDocument{"loaded", active, sub, "a", "", invocation}));
    }
};

AuditRecord described(const QCborMap &params)
{
    QStringList fields;
    for (const QCborValue &key : params.keys())
        fields.append(key.toString());
    AuditRecord record;
    describeRequest(record, params, fields, nodeName);
    return record;
}

} // namespace

class TestEventRules : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void nodesJoinAreLostAndReturn()
    {
        Fleet fleet;
        QCOMPARE(fleet.set("/machines/a/object", "{}"), "node.joined: node-a joined the cluster");
        QCOMPARE(fleet.set("/machines/a/object", "{}"), "");
        QCOMPARE(fleet.set("/machines/a/metadata/x", {}), "");
        QCOMPARE(fleet.set("/machines/a/object", {}), "node.lost: node-a is unreachable");
        QCOMPARE(fleet.set("/machines/a/object", "{}"), "node.back: node-a is back");
        fleet.events.load("/_coreos.com/fleet/machines/b", {});
        QCOMPARE(fleet.set("/machines/b/object", "{}"), "node.back: node-b is back");
    }

    void aCrashLoopIsReportedWhenItBegins()
    {
        Fleet fleet;
        const auto exit = [&fleet](int restarts, bool isLooping) {
            return fleet.set(
                "/exit/u,a", fleet::encode(fleet::ExitRecord{restarts, {}, 1, 0, isLooping}));
        };
        QCOMPARE(exit(2, false), "");
        QCOMPARE(exit(3, true), "unit.crashLoop: u is in a crash loop on node-a");
        QCOMPARE(exit(4, true), "");
        QCOMPARE(fleet.set("/exit/u,a", {}), "");
        QVERIFY(exit(3, true).startsWith("unit.crashLoop"));
    }

    void unitsArePlacedAndMoved()
    {
        Fleet fleet;
        QCOMPARE(fleet.set("/job/u/target", "a"), "unit.placed: u placed on node-a");
        QCOMPARE(fleet.set("/job/u/target", "a"), "");
        QCOMPARE(fleet.set("/job/u/target", {}), "");
        QCOMPARE(fleet.set("/job/u/target", "b"), "unit.moved: u moved from node-a to node-b");
        QCOMPARE(fleet.set("/job/u/target-state", "inactive"), "");
        QCOMPARE(fleet.set("/job/u/target", {}), "");
        QCOMPARE(fleet.set("/job/u/target", "a"), "unit.placed: u placed on node-a");
    }

    void aUnitOnOneNodeTakesLittleMemory()
    {
        constexpr int kUnits = 2'000;
        Fleet fleet;
        const QByteArray state = fleet::encode(fleet::StateDocument{.machineId = "a"});
        const qint64 before = test::heapBytes();
        for (int i = 0; i < kUnits; ++i)
            fleet.set(qPrintable(QString("/states/u%1/a").arg(i)), state);
        const qint64 bytesPerUnit = (test::heapBytes() - before) / kUnits;
        QVERIFY2(bytesPerUnit < 1024, qPrintable(QString::number(bytesPerUnit)));
    }

    void eachFailureAndRestartCountsOnce()
    {
        Fleet fleet;
        QCOMPARE(fleet.state("activating", "start", "1"), "");
        QCOMPARE(fleet.state("active", "running", "1"), "");
        QCOMPARE(
            fleet.state("activating", "auto-restart", "1"),
            "unit.restarting: u is restarting on node-a");
        QCOMPARE(fleet.state("active", "running", "2"), "");
        QCOMPARE(fleet.state("active", "running", "3"), "unit.restarting: u restarted on node-a");
        QCOMPARE(fleet.state("failed", "failed", "3"), "unit.failed: u failed on node-a");
        QCOMPARE(fleet.state("failed", "failed", "3"), "");
        QCOMPARE(fleet.state("failed", "failed", "4"), "unit.failed: u failed on node-a");
        QCOMPARE(fleet.state("inactive", "dead", ""), "");
        QCOMPARE(fleet.state("active", "running", "5"), "");
        QCOMPARE(fleet.set("/states/u/a", "not JSON"), "");
    }

    void tasksBeginAndEnd()
    {
        Fleet fleet;
        FleetTask task{"a", FleetTask::Kind::Drain};
        QCOMPARE(fleet.set("/task/a", fleet::encode(task)), "task.begun: Drain of node-a started");
        task.moves.append(UnitMove{"u", "a", "b"});
        QCOMPARE(fleet.set("/task/a", fleet::encode(task)), "");
        task.stage = FleetTask::Stage::Done;
        QCOMPARE(fleet.set("/task/a", fleet::encode(task)), "task.ended: Drain of node-a finished");
        QCOMPARE(fleet.set("/task/a", {}), "");
        QCOMPARE(
            fleet.set("/task/a", fleet::encode(FleetTask{"a"})),
            "task.begun: Cordon of node-a started");
        QCOMPARE(fleet.set("/task/a", {}), "task.ended: Cordon of node-a cancelled");
    }

    void membersAgreeOnLeaderAndAlarmIds()
    {
        RaftEvents early(nodeName);
        RaftStatus status;
        status.raftId = "a";
        status.leader = "b";
        status.term = 3;
        QCOMPARE(messagesOf(early.apply(status)), "");
        status.leader = "c";
        status.term = 4;
        QCOMPARE(messagesOf(early.apply(status)), "leader.changed: node-c is the leader (term 4)");
        QCOMPARE(messagesOf(early.apply(status)), "");

        RaftStatus alarmed = status;
        alarmed.alarms = {{Alarm::Kind::NoSpace, "b", "node-b", {}, "full"}};
        const auto raised = early.apply(alarmed);
        QCOMPARE(messagesOf(raised), "alarm.raised: Alarm NoSpace raised on node-b: full");
        const auto cleared = early.apply(status);
        QCOMPARE(messagesOf(cleared), "alarm.cleared: Alarm NoSpace cleared on node-b");
        const QString again = early.apply(alarmed).value(0).id;
        QVERIFY(again != raised[0].id);

        RaftEvents restarted(nodeName);
        restarted.noteStored(cleared[0].id);
        QCOMPARE(restarted.apply(alarmed).value(0).id, again);
    }

    void aDayOfCrashesNeedsFewRowsAndLosesNoCount()
    {
        RepeatLimiter<ClusterEvent> limiter;
        qint64 rows = 0;
        qint64 counted = 0;
        constexpr qint64 kDay = 86'400;
        for (qint64 second = 1; second <= kDay; ++second) {
            const bool passed = limiter.admit("u", {}, 5, second * 1000);
            rows += passed;
            counted += passed;
            for (const ClusterEvent &row : limiter.takeSummaries(second * 1000, second == kDay)) {
                ++rows;
                counted += row.count;
            }
        }
        QCOMPARE(counted, kDay);
        QVERIFY2(rows < 40, qPrintable(QString::number(rows)));
        QVERIFY(!limiter.hasFoldedRows());
        QVERIFY(limiter.admit("u", {}, 5, (kDay + 600) * 1000));
    }

    void onlyAllowedParametersAreRecorded()
    {
        const AuditRecord record = described(
            {{"unit", "u"},
             {"value", "SECRET"},
             {"text", "SECRET"},
             {"secret", "SECRET"},
             {"fieldOfALaterVersion", "SECRET"},
             {"path", "/units/u?token=SECRET"},
             {"ttl", 5},
             {"command", QCborArray{"/bin/login", "SECRET"}},
             {"settings", QCborArray{"Environment=A=SECRET", "SECRET"}}});
        QCOMPARE(record.target, "u");
        QCOMPARE(record.details, "path=/units/u ttl=5 command=/bin/login settings=Environment");

        AuditRecord undeclared;
        describeRequest(undeclared, {{"name", "decoy"}, {"key", "/real"}}, {"key"}, nodeName);
        QCOMPARE(undeclared.target, "/real");
        QCOMPARE(undeclared.details, "");
    }

    void aBackupTargetIsRecordedWithoutItsSecrets()
    {
        AuditRecord record;
        record.action = "backup.setTarget";
        const QCborMap params{{"target", "s3:key:secret@host/bucket"}, {"password", "secret"}};
        describeRequest(record, params, {"target", "password"}, nodeName);
        QCOMPARE(record.target, "backup");
        QCOMPARE(record.details, "target=host/bucket");
    }

    void everyAuditedMethodNamesItsObject()
    {
        const QStringList ofCluster{
            "access.rotateCa", "fleet.rebalance", "image.prune", "network.enable", "store.migrate"};
        QStringList unnamed;
        for (const api::MethodInfo &method : api::catalog().methods) {
            if (!method.isChange || method.access > api::Access::Admin)
                continue;
            QCborMap params;
            QStringList fields;
            for (const api::Schema &field : method.request.children) {
                const bool isBytes = field.kind == api::Schema::Kind::Bytes;
                params.insert(field.field, isBytes ? QCborValue(QByteArray("x")) : QCborValue("x"));
                fields.append(field.field);
            }
            AuditRecord record;
            record.action = method.name;
            record.certificate = "3f9a1c0b7d2e4a68";
            describeRequest(record, params, fields, nodeName);
            if (record.target.isEmpty() && impliedTarget(record, "node-1").isEmpty() &&
                !ofCluster.contains(method.name))
                unnamed.append(method.name);
        }
        QCOMPARE(unnamed.join(u' '), "");
    }

    void aRecordWithoutACertificateFieldIsRead()
    {
        AuditRecord record;
        record.caller = "admin anna";
        QCborMap stored = codec::toCbor(record);
        QVERIFY(!stored.take(QLatin1String("certificate")).isUndefined());
        QVERIFY(codec::fromCbor<AuditRecord>(stored).value_or(AuditRecord()) == record);
    }

    void resultsHaveCodesButNoMessages()
    {
        AuditRecord record;
        describeResult(record, fail("etcd.101", "Compare failed [SECRET != x]"));
        QCOMPARE(record.resultName() + u' ' + record.error, "failed etcd.101");
        describeResult(record, fail(code::unknownOutcome, {}));
        QCOMPARE(record.resultName(), "unknown");
        record.action = "fleet.write";
        describeResult(record, QCborMap{{"status", 409}});
        QCOMPARE(record.resultName() + u' ' + record.error, "failed http.409");
        static_assert(api::kStoreSet.isChange() && api::kClusterPair.isChange());
        static_assert(!api::kStoreGet.isChange() && !api::kRaftLocal.isChange());
    }

    void segmentsRoundTripAndSurviveTruncation()
    {
        QRandomGenerator random(7);
        for (int round = 0; round < 200; ++round) {
            QList<Entry> entries;
            QByteArray bytes = emptySegment();
            for (int i = random.bounded(1, 6); i > 0; --i) {
                const QString text(random.bounded(300), QChar(random.bounded(32, 0x3000)));
                entries.append(makeEntry(
                    {{"id", QString::number(i)}, {"text", text}}, random.bounded(2) == 1));
                appendEntry(bytes, entries.constLast());
            }
            QVERIFY(decodeSegment(bytes)->entries == entries);
            const auto cut = decodeSegment(bytes.first(random.bounded(1, int(bytes.size()))));
            QVERIFY(cut->entries.size() < entries.size());
            QVERIFY(cut->entries == entries.first(cut->entries.size()));
        }
        QCOMPARE(decodeSegment("\x02").error().code, code::unsupported);
        QCOMPARE(decodeSegment(QByteArray(kMaxSegmentBytes + 1, 1)).error().code, code::limit);
        QByteArray nested = emptySegment();
        appendEntry(nested, makeEntry({{"id", "1"}, {"list", QCborArray{1}}}));
        QVERIFY(decodeSegment(nested)->isDamaged);
    }
};

QD_TEST_MAIN(TestEventRules)
#include "tst_event_rules.moc"
