// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/automations/catalog.h"
#include "agent/operations/automations/engine/keys.h"
#include "agent/operations/automations/engine/lifecycle.h"
#include "tests/support/proof.h"
#include "tests/support/single_store.h"

#include <QRandomGenerator>

using namespace qd;
using namespace qd::automations;

namespace {

constexpr qint64 kStart = 1'800'000'000'000; // a whole hour
constexpr qint64 kMinute = 60'000;

Record defined(Definition definition)
{
    definition.name = "job";
    definition.script = "print(1)";
    Record record;
    define(record, normalized(definition, kStart).value(), kStart);
    return record;
}

Notices runOnce(Record &record, const QString &state, qint64 nowMs, qint64 durationMs = 0)
{
    startRun(record, "token", "node-1", nowMs);
    return finishRun(record, {.state = state, .message = "boom"}, nowMs + durationMs);
}

ClusterEvent eventAt(qint64 ms, const QString &kind, const QString &subject = "web.service")
{
    return {
        .id = kind + QString::number(ms),
        .time = QDateTime::fromMSecsSinceEpoch(ms, Qt::UTC),
        .kind = kind,
        .subject = subject};
}

} // namespace

class TestAutomations : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void pushesShareOneRunThatStartsAfterThem()
    {
        Record record = defined({});
        QVERIFY(notePush(record, kStart) && canStart(record, kStart));
        startRun(record, "token", "node-1", kStart);
        for (int push = 0; push < 100; ++push)
            QVERIFY(notePush(record, kStart + push));
        QCOMPARE(record.queue.size(), 1);
        finishRun(record, {.state = kSucceeded}, kStart + 500);
        QCOMPARE(nextDueMs(record), kStart + 3'000);
        setPaused(record, true, kStart + 500);
        QVERIFY(!notePush(record, kStart + 500));
    }

    void anInvalidDefinitionNamesItsCause()
    {
        const QList<std::pair<Definition, QString>> cases{
            {{.name = "a/../b"}, "Invalid name"},
            {{.name = "a\n"}, "Invalid name"},
            {{.name = "a", .script = " "}, "empty"},
            {{.name = "a", .script = QString(kMaxScriptSize + 1, u'x')}, "512 KiB"},
            {{.name = "a", .script = "1", .schedule = "banana"}, "Invalid schedule"},
            {{.name = "a", .script = "1", .schedule = "2001-01-01"}, "future time"},
            {{.name = "a", .script = "1", .schedule = "daily", .always = true}, "always"},
            {{.name = "a", .script = "1", .events = {"unit failed"}}, "event kind"},
            {{.name = "a", .script = "1", .role = "none"}, "role"},
            {{.name = "a", .script = "1", .allowNet = {"https://a/b"}}, "host"},
            {{.name = "a", .script = "1", .allowNet = {"*.example.org"}}, "wildcards"},
            {{.name = "a", .script = "1", .allowNet = {"a:https"}}, "HOST:PORT"},
            {{.name = "a", .script = "1", .allowWrite = {"tmp"}}, "absolute"},
            {{.name = "a", .script = "1", .secrets = {"a/b/c"}}, "Secret"},
            {{.name = "a", .script = "1", .git = "ext::sh -c id"}, "Git URL"},
            {{.name = "a", .script = "1", .git = "https://me:pw@host/a"}, "credentials"},
            {{.name = "a", .script = "1", .git = "https://h/a", .gitRef = "-u"}, "branch"},
            {{.name = "a", .script = "1", .memoryMiB = 1}, "memory"}};
        for (const auto &[definition, cause] : cases) {
            const auto result = normalized(definition, kStart);
            QVERIFY2(!result && result.error().text().contains(cause), qPrintable(cause));
        }
    }

    void aSecretCannotChooseItsVariable()
    {
        QMap<QString, QString> variables;
        QVERIFY(addSecretVariable(variables, "LD_PRELOAD", "x"));
        QVERIFY(addSecretVariable(variables, "tls.crt", "y"));
        QCOMPARE(variables.keys(), (QStringList{"SECRET_LD_PRELOAD", "SECRET_TLS_CRT"}));
        QVERIFY(!addSecretVariable(variables, "tls-crt", "z"));
        QVERIFY(!addSecretVariable(variables, "binary", "\xff"));
        QVERIFY(!addSecretVariable(variables, "large", QByteArray(kMaxSecretBytes, 'x')));
    }

    void anOutageIsCaughtUpWithOneRun()
    {
        Record record = defined({.schedule = "*:0/5"});
        QCOMPARE(nextDueMs(record), kStart + 5 * kMinute);
        QVERIFY(advance(record, {}, {}, kStart + kMinute).isEmpty());
        QVERIFY(record.queue.isEmpty());
        const qint64 later = kStart + 62 * kMinute;
        QCOMPARE(advance(record, {}, {}, later).value(0).kind, "automation.missed");
        advance(record, {}, {}, later);
        QCOMPARE(record.queue.size(), 1);
        QCOMPARE(rowOf(record, later).state, "missed");
        runOnce(record, kSucceeded, later);
        QCOMPARE(rowOf(record, later).state, "idle");
    }

    void aLongRunMakesTheNextOneMissed()
    {
        Record record = defined({.schedule = "minutely"});
        advance(record, {}, {}, kStart + kMinute);
        startRun(record, "token", "node-1", kStart + kMinute);
        advance(record, "token", {}, kStart + 2 * kMinute);
        finishRun(record, {.state = kSucceeded}, kStart + 2 * kMinute + 1);
        QVERIFY(record.queue.isEmpty());
        QVERIFY(rowOf(record, kStart + 2 * kMinute).message.contains("had not ended"));
    }

    void aRunThatNoVoterStartsIsMissed()
    {
        Record record = defined({});
        QVERIFY(requestRun(record, kStart));
        QCOMPARE(rowOf(record, kStart + 1).state, "queued");
        QVERIFY(rowOf(record, kStart + 2 * kMinute).message.contains("quarterdeck-cli"));
    }

    void aLostRunIsRepeatedTwice()
    {
        Record record = defined({});
        QVERIFY(requestRun(record, kStart));
        for (int attempt = 1; attempt <= 3; ++attempt) {
            QCOMPARE(record.queue.value(0).attempt, attempt);
            QCOMPARE(rowOf(record, kStart).state, "queued");
            startRun(record, "token", "node-1", kStart);
            advance(record, "another", {}, kStart);
        }
        QCOMPARE(record.last.value_or(AutomationRun()).state, kInterrupted);
        QCOMPARE(rowOf(record, kStart).state, "failed");
    }

    void aFailureIsRetriedOnlyOnRequest()
    {
        Record record = defined({.retries = 1});
        QVERIFY(requestRun(record, kStart));
        QCOMPARE(runOnce(record, kFailed, kStart).value(0).kind, "automation.retrying");
        QVERIFY(!canStart(record, kStart) && canStart(record, kStart + 5'000));
        QCOMPARE(runOnce(record, kFailed, kStart + 5'000).value(0).kind, "automation.failed");
        QCOMPARE(rowOf(record, kStart).message, "Run 1: boom");
    }

    void aCrashingServiceBacksOffAndRecovers()
    {
        Record record = defined({.always = true});
        qint64 now = kStart;
        for (const qint64 delay : {0, 5'000, 10'000, 20'000}) {
            advance(record, {}, {}, now);
            QCOMPARE(nextDueMs(record), now + delay);
            runOnce(record, kFailed, now += delay);
        }
        advance(record, {}, {}, now);
        startRun(record, "token", "node-1", now);
        QCOMPARE(rowOf(record, now + 1'000).state, "failed");
        QCOMPARE(rowOf(record, now + kMinute).state, "running");
    }

    void pausingCancelsAndSkipsWhatFallsDue()
    {
        Record record = defined({.schedule = "minutely", .events = {"unit"}});
        advance(record, {}, {}, kStart + kMinute);
        startRun(record, "token", "node-1", kStart + kMinute);
        setPaused(record, true, kStart + kMinute);
        advance(record, {}, {}, kStart + 9 * kMinute);
        QCOMPARE(record.last.value_or(AutomationRun()).state, kCancelled);
        setPaused(record, false, kStart + 9 * kMinute);
        advance(record, {}, {eventAt(kStart + 5 * kMinute, "unit.failed")}, kStart + 9 * kMinute);
        QCOMPARE(rowOf(record, kStart + 9 * kMinute).state, "idle");
    }

    void anAutomationIgnoresItsOwnEvents()
    {
        Record record = defined({.events = {"automation", "unit.failed"}});
        advance(
            record, {},
            {eventAt(kStart - 1, "unit.failed"), eventAt(kStart + 1, "automation.failed", "job"),
             eventAt(kStart + 2, "unit.placed"), eventAt(kStart + 3, "automation.failed", "other")},
            kStart + 9);
        QCOMPARE(record.queue.size(), 1);
        QVERIFY(record.queue.first().event.contains("other"));
    }

    void aFloodOfEventsIsReported()
    {
        Record record = defined({.events = {"unit"}});
        QList<ClusterEvent> events;
        for (int i = 1; i <= 500; ++i)
            events.append(eventAt(kStart + i, "unit.failed"));
        QCOMPARE(advance(record, {}, events, kStart + 999).size(), 1);
        QCOMPARE(record.queue.size(), kMaxQueuedRuns);
        QCOMPARE(rowOf(record, kStart + 999).state, "missed");
    }

    /// Events arrive out of order, and the record passes through the store between the steps.
    void eachEventCausesExactlyOneRun()
    {
        for (quint32 seed = 1; seed <= 5; ++seed) {
            QRandomGenerator random(seed);
            Record record = defined({.events = {"unit"}});
            QList<ClusterEvent> events;
            QSet<QString> handled;
            for (int step = 1; step <= 150; ++step) {
                const qint64 now = kStart + 10'000 + step * 1'000;
                events.append(eventAt(now - random.bounded(9) * 1'000 - step, "unit.failed"));
                std::ranges::sort(events, {}, &ClusterEvent::time);
                advance(record, {}, events, now);
                const auto stored = kFormat.decode<Record>(kFormat.encode(record));
                QVERIFY(stored && api::toMap(*stored) == api::toMap(record));
                for (record = *stored; canStart(record, now); runOnce(record, kSucceeded, now))
                    handled.insert(record.queue.first().event);
            }
            QCOMPARE(record.runs, 150);
            QCOMPARE(handled.size(), 150);
        }
    }

    void everyAdvanceIsNoticed()
    {
        QRandomGenerator random(5);
        for (const Definition &definition :
             {Definition{.schedule = "*:0/5"}, Definition{.events = {"unit"}},
              Definition{.always = true}}) {
            Record record = defined(definition);
            QList<ClusterEvent> events;
            int advances = 0;
            for (qint64 now = kStart; now < kStart + 200 * kMinute; now += kMinute) {
                if (random.bounded(2) == 0)
                    events.append(eventAt(now, "unit.failed"));
                if (canStart(record, now) && random.bounded(4) == 0)
                    startRun(record, "token", "node-1", now);
                const Record before = record;
                advance(record, random.bounded(9) == 0 ? "" : "token", events, now);
                QCOMPARE(hasAdvanced(before, record), api::toMap(before) != api::toMap(record));
                advances += hasAdvanced(before, record);
            }
            QVERIFY(advances > 0 && advances < 200);
        }
    }

    void theCatalogReportsWhatChangedButNoRenewal()
    {
        const QTemporaryDir directory;
        test::SingleStore node(directory.path());
        QStringList reported;
        const Catalog catalog{node.store()};
        for (const auto *mirror : QList<const operations::RecordMirror *>{
                 &catalog.records, &catalog.leases, &catalog.history})
            connect(
                mirror, &operations::RecordMirror::namesChanged, this,
                [&](const QSet<QString> &names) { reported += names.values(); });
        const auto await = [&](Task<> write) {
            std::optional<bool> succeeded;
            std::move(write).spawn(this, [&](const Result<void> &done) { succeeded = bool(done); });
            if (!QTest::qWaitFor([&] { return succeeded.has_value(); }, 60'000) || !*succeeded)
                qFatal("The write failed");
        };
        const auto expect = [&](const QStringList &names) {
            QTRY_COMPARE(reported, names);
            reported.clear();
        };
        await(catalog.records.put("job", defined({}), 0));
        expect({"job"});
        await(catalog.acquire("job", "token"));
        expect({"job"});
        await(catalog.renew("job", "token"));
        await(catalog.archive({.name = "other", .number = 1}));
        expect({"other/1"});
        await(catalog.release("job", "token"));
        expect({"job"});
        await(catalog.history.remove("other"));
        expect({"other/1"});
    }

    void aRunThatWasQueuedByAFastClockStarts()
    {
        const qint64 queuedMs = 1'800'000'000'000;
        Record record = defined({});
        QVERIFY(requestRun(record, queuedMs));
        QVERIFY(!canStart(record, queuedMs - 300'000));
        QVERIFY(canStart(record, queuedMs - 86'400'000));
    }

    void aRecordOfVersionOneOpens()
    {
        const auto record = kFormat.decode<Record>(R"({"version":1,"revision":"0123","runs":7,
            "definition":{"name":"job","schedule":"03:00","role":"viewer"},"slotMs":1800000000000,
            "queue":[{"id":"job/7","name":"job","number":7,"state":"queued",
            "due":1800000000000}]})");
        QVERIFY(record && canStart(*record, kStart));
        QCOMPARE(rowOf(*record, kStart).trigger, "schedule 03:00");
        QCOMPARE(kFormat.decode<Record>(R"({"version":2})").error().code, code::unsupported);
    }
};

QD_TEST_MAIN(TestAutomations)
#include "tst_automations.moc"
