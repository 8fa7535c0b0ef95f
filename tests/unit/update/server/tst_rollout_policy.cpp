// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/server/engine/catalog.h"
#include "agent/update/server/engine/policy.h"
#include "agent/update/server/engine/views.h"
#include "tests/support/proof.h"

#include <QRandomGenerator>

using namespace qd;
using namespace qd::update;
using namespace qd::update::server;

namespace {

constexpr qint64 kMondayMs = 1'799'049'600'000; // 2027-01-04 08:00 UTC

void must(const Result<void> &result)
{
    if (!result)
        qFatal("%s", qPrintable(result.error().text()));
}

ReleaseRecord releaseOf(const QString &version, const QString &format = kNativeFormat)
{
    return {version, "board", format, 1, version.leftJustified(64, 'a'), {}, 1, {}, {}, {"n1"}};
}

omaha::Request machineNamed(const QString &name)
{
    return {.version = "1.0.0", .track = "stable", .board = "board", .machineId = name};
}

Inquiry checkBy(omaha::Request request)
{
    request.hasUpdateCheck = true;
    request.events = {{omaha::kEventUpdateComplete, omaha::kResultSuccessReboot}};
    return {request, Origin::Member, request.machineId};
}

Inquiry reportBy(omaha::Request request, const omaha::Event &event)
{
    request.events = {event};
    return {request, Origin::Member, request.machineId};
}

/// Runs the lines of policy.txt.
class Transcript {
public:
    QString run(const QStringList &words)
    {
        const Ledger before = ledger();
        const QString result = words[0].size() == 1 ? runMachine(words) : runOperator(words);
        if (before.rollout == ledger().rollout) {
            for (const ClusterEvent &event : eventsBetween(before, ledger(), {}, Origin::Member))
                m_events.append(event.kind);
        }
        return result;
    }

private:
    const GroupRecord &group() const { return m_state.catalog.groups.last(); }
    /// Passes through its stored form each time.
    Ledger &ledger()
    {
        Ledger &stored = m_state.members.ledgers["stable"];
        return stored = currentLedger(group(), decodeRecord<Ledger>(encodeRecord(stored)).value());
    }

    QString runOperator(const QStringList &words)
    {
        Catalog &catalog = m_state.catalog;
        const QString &verb = words[0];
        if (verb == "publish") {
            must(addRelease(catalog, releaseOf(words[1], words.value(2, kNativeFormat)), "stable"));
        } else if (verb == "set") {
            QCborMap fields{{"name", "stable"}, {words[1], words[2]}};
            if (words[2] == "true" || words[2][0].isDigit())
                fields[words[1]] = words[2] == "true" ? QCborValue(true) : words[2].toInt();
            must(setGroup(catalog, api::fromCbor<api::GroupChange>(fields).value()));
        } else if (verb == "pin") {
            must(pinGroup(catalog, {"stable", words.value(1), words.size() > 2}));
        } else if (verb == "pause" || verb == "resume") {
            must(pauseGroup(catalog, "stable", verb == "pause"));
            if (verb == "resume")
                resumeRollout(ledger());
        } else if (verb == "cancel") {
            cancelRollout(ledger());
        } else if (verb == "promote") {
            const api::ChannelPromotion promotion{"stable", "beta", {}, words.size() > 1};
            const QString failure = versionFailure(m_state, group().targetVersion);
            const auto to = promote(catalog, promotion, failure, m_nowMs);
            return to ? *to : to.error().text();
        } else if (verb == "withdraw") {
            const auto isUsable = [this](const QString &version) {
                return versionFailure(m_state, version).isEmpty();
            };
            const auto channels = withdraw(catalog, words[1], isUsable, m_nowMs);
            return channels ? channels->join(' ') : channels.error().text();
        } else if (verb == "wait") {
            m_nowMs += words[1].toLongLong() * 1000;
            expireGrants(group(), ledger(), m_nowMs);
        } else if (verb == "state") {
            return QVariant::fromValue(groupRow(m_state, group(), m_nowMs).state).toString();
        } else if (verb == "events") {
            return std::exchange(m_events, {}).join(' ');
        } else {
            qFatal("Unknown verb %s", qPrintable(verb));
        }
        return {};
    }

    QString runMachine(const QStringList &words)
    {
        const QString &name = words[0];
        const QString &verb = words[1];
        omaha::Request &machine =
            *m_machines.insert(name, m_machines.value(name, machineNamed(name)));
        const QMap<QString, omaha::Event> reports{
            {"download", {13, 1}},
            {"install", {3, 1}},
            {"defer", {3, 9}},
            {"fail", {3, 0, 9}},
            {"legacy-rollback", {3, 0, 54, m_offered[name]}},
            {"rollback",
             {3, 0, omaha::kErrorRolledBack, m_offered[name],
              "Version 2.0.0 was rolled back: it did not boot"}}};
        if (verb == "leaves") {
            forgetMachine(ledger(), name);
            return {};
        }
        if (verb == "boot" || verb == "runs")
            machine.version = words.value(2, m_offered[name]);
        if (verb == "boot" || verb == "fallback")
            machine.bootId += 'x';
        if (verb == "rollback" || verb == "defer") {
            machine.version = "1.0.0";
            machine.skippedVersions = QStringList{m_offered[name]};
        }
        m_state.members.instances[name] = {
            name, name, "stable", "board", machine.version, machine.skippedVersions};
        if (verb == "runs")
            return {};
        const Inquiry inquiry =
            reports.contains(verb) ? reportBy(machine, reports[verb]) : checkBy(machine);
        const omaha::Response response =
            decide(m_state.catalog, group(), ledger(), inquiry, m_nowMs);
        if (!response.update)
            return response.reason.isEmpty() ? "up to date" : response.reason;
        m_offered[name] = response.update->version;
        return (response.update->isDowngrade ? "downgrade " : "ok ") + m_offered[name];
    }

    State m_state;
    qint64 m_nowMs = kMondayMs;
    QMap<QString, omaha::Request> m_machines;
    QMap<QString, QString> m_offered;
    QStringList m_events;
};

/// 1,000 machines whose requests overlap: each reads the ledger, and tries to swap its successor in
/// some steps later. Quotas are checked against what the machines do, not against the ledger.
class Fleet {
public:
    static constexpr int kSize = 1'000;
    enum class Phase { Waiting, Installing, Staged, Updated, Skipping, Vanished };

    explicit Fleet(quint32 seed)
        : m_random(seed)
    {
        must(addRelease(m_catalog, releaseOf("2.0.0"), "stable"));
        RolloutPolicy &policy = m_catalog.groups.last().policy;
        policy.canary = m_random.bounded(1, 4);
        policy.maxParallel = m_random.bounded(5, 40);
        policy.maxPerPeriod = m_random.bounded(30, 120);
        policy.periodSeconds = policy.timeoutSeconds = 6'000;
        policy.maxFailures = m_random.bounded(1, 6);
        m_ledger = currentLedger(group(), {});
        for (int i = 0; i < kSize; ++i)
            m_machines.append({machineNamed(QString::number(i))});
    }

    /// Empty if the rollout ends and breaks no rule.
    QString run()
    {
        for (int step = 0; step < 2'000'000 && m_violation.isEmpty(); ++step) {
            m_nowMs += m_random.bounded(2'000);
            if (m_ended == kSize)
                return m_conflicts > 100 && m_halts > 0 ? QString() : "no conflicts or no halts";
            if (!m_ledger.haltReason.isEmpty() && m_random.bounded(200) == 0) {
                resumeRollout(m_ledger);
                ++m_index;
                ++m_halts;
            }
            // Machines in flight are few, so they are picked more often.
            const bool picksActive = !m_active.isEmpty() && m_random.bounded(3) == 0;
            advance(
                picksActive ? m_active[m_random.bounded(m_active.size())]
                            : m_random.bounded(kSize));
            while (m_reads.size() > m_random.bounded(8))
                commit(m_reads.takeAt(m_random.bounded(m_reads.size())));
        }
        return m_violation.isEmpty() ? "the rollout does not end" : m_violation;
    }

private:
    struct Machine {
        omaha::Request request;
        Phase phase = Phase::Waiting;
        bool isBusy = false;
    };
    struct Read {
        int machine;
        Inquiry inquiry;
        Ledger ledger;
        int index;
    };
    const GroupRecord &group() const { return m_catalog.groups.last(); }

    void enter(int number, Phase phase)
    {
        m_machines[number].phase = phase;
        m_active.removeOne(number);
        if (phase == Phase::Installing || phase == Phase::Staged)
            m_active.append(number);
        m_ended += phase >= Phase::Updated;
        m_updated += phase == Phase::Updated;
    }

    void advance(int number)
    {
        Machine &machine = m_machines[number];
        if (machine.isBusy || machine.phase >= Phase::Updated)
            return;
        const int luck = m_random.bounded(100);
        Inquiry inquiry = checkBy(machine.request);
        if (machine.phase == Phase::Installing && luck == 0)
            return enter(number, Phase::Vanished);
        if (machine.phase == Phase::Installing) {
            inquiry =
                reportBy(machine.request, luck < 3 ? omaha::Event{3, 0, 9} : omaha::Event{3, 1});
            enter(number, luck < 3 ? Phase::Waiting : Phase::Staged);
        } else if (machine.phase == Phase::Staged && luck < 2) {
            machine.request.skippedVersions = QStringList{"2.0.0"};
            if (luck == 0) // otherwise the report is lost
                inquiry = reportBy(machine.request, {3, 0, omaha::kErrorRolledBack});
            inquiry.request.skippedVersions = machine.request.skippedVersions;
            enter(number, Phase::Skipping);
        } else if (machine.phase == Phase::Staged) {
            inquiry.request.version = "2.0.0";
            enter(number, Phase::Updated);
        }
        machine.isBusy = true;
        m_reads.append({number, inquiry, m_ledger, m_index});
    }

    void commit(const Read &read)
    {
        Ledger next = read.ledger;
        const omaha::Response response = decide(m_catalog, group(), next, read.inquiry, m_nowMs);
        if (next != read.ledger && read.index != m_index) {
            ++m_conflicts;
            return m_reads.append({read.machine, read.inquiry, m_ledger, m_index});
        }
        if (next != read.ledger) {
            m_ledger = next;
            ++m_index;
        }
        m_machines[read.machine].isBusy = false;
        if (!response.update)
            return;
        enter(read.machine, Phase::Installing);
        const RolloutPolicy &policy = group().policy;
        m_starts.removeIf([&](qint64 ms) { return ms <= m_nowMs - policy.periodSeconds * 1000LL; });
        m_starts.append(m_nowMs);
        if (m_active.size() > policy.maxParallel || m_starts.size() > policy.maxPerPeriod)
            m_violation = "a quota is exceeded";
        if (m_updated < policy.canary && m_updated + m_active.size() > policy.canary)
            m_violation = "a machine starts before the canaries have finished";
        if (!m_ledger.haltReason.isEmpty())
            m_violation = "a machine starts while the rollout is halted";
    }

    QRandomGenerator m_random;
    Catalog m_catalog;
    Ledger m_ledger;
    QList<Machine> m_machines;
    QList<int> m_active;
    QList<Read> m_reads;
    QList<qint64> m_starts;
    QString m_violation;
    qint64 m_nowMs = kMondayMs;
    int m_index = 0;
    int m_ended = 0;
    int m_updated = 0;
    int m_conflicts = 0;
    int m_halts = 0;
};

} // namespace

class TestRolloutPolicy : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void transcripts()
    {
        QD_PROVES("U86", "U88");
        QFile file(qEnvironmentVariable("QD_SOURCE_DIR") + "/tests/unit/update/server/policy.txt");
        QVERIFY(file.open(QIODevice::ReadOnly));
        Transcript transcript;
        for (int number = 1; !file.atEnd(); ++number) {
            const QString line = QString::fromUtf8(file.readLine()).trimmed();
            if (line.startsWith("=="))
                transcript = {};
            if (line.isEmpty() || line[0] == '#' || line[0] == '=')
                continue;
            const QString result = transcript.run(line.section("=>", 0, 0).trimmed().split(' '));
            if (line.contains("=>"))
                QVERIFY2(
                    result == line.section("=>", 1).trimmed(),
                    qPrintable(QStringLiteral("policy.txt:%1: %2").arg(number).arg(result)));
        }
    }

    void thousandMachinesKeepTheQuotas()
    {
        for (quint32 seed = 1; seed <= 5; ++seed)
            QCOMPARE(Fleet(seed).run(), QString());
    }

    void catalogRefusesBadChanges()
    {
        Catalog base;
        QVERIFY(addRelease(base, releaseOf("1.0.0"), "alpha"));
        QVERIFY(setChannel(base, {"edge", {}, "alpha"}, 1));
        QVERIFY(setGroup(base, {"lab", "edge"}));
        ReleaseRecord other = releaseOf("1.0.0");
        other.sha256 = "b";
        Catalog c = base;
        const auto why = [&](const auto &result) {
            c = base;
            return result ? QString() : result.error().text();
        };
        const QList<std::pair<QString, QString>> cases{
            {why(addRelease(c, other, {})), "Another file"},
            {why(addRelease(c, releaseOf("2"), {})), "Invalid version"},
            {why(addRelease(c, releaseOf("2.0.0"), "stabel")), "Available: alpha, beta, stable"},
            {why(removeRelease(c, {"1.0.0"})), "the channel alpha offers it"},
            {why(removeRelease(c, {"1.0.0", "x"})), "no file for that board"},
            {why(setChannel(c, {"beta", "9.0.0"}, 1)), "Unknown release"},
            {why(setChannel(c, {"a/b"}, 1)), "Invalid channel name"},
            {why(setChannel(c, {"beta", {}, "beta"}, 1)), "its own next"},
            {why(promote(c, {"beta"}, {}, 1)), "no version"},
            {why(removeChannel(c, "beta")), "built-in"},
            {why(removeChannel(c, "edge")), "the group lab follows it"},
            {why(setGroup(c, {"a\x1b"})), "Invalid group name"},
            {why(setGroup(c, {"lab", "none"})), "Unknown channel"},
            {why(setGroup(c, {.name = "lab", .periodSeconds = 0})), "Invalid periodSeconds 0"},
            {why(setGroup(c, {.name = "lab", .timeZone = "Mars/Base"})), "Unknown time zone"},
            {why(pinGroup(c, {"lab", "9.0.0"})), "Unknown release"},
            {why(pinGroup(c, {"lab", {}, true})), "needs a version"},
            {why(removeGroup(c, "stable")), "built-in"}};
        for (const auto &[message, expected] : cases)
            QVERIFY2(message.contains(expected), qPrintable(expected + " / " + message));
        for (qsizetype i = c.groups.size(); i <= kMaxGroups; ++i)
            QCOMPARE(setGroup(c, {QString::number(i)}).has_value(), i < kMaxGroups);
    }

    void readsFormatOne()
    {
        const auto catalog = decodeRecord<Catalog>(
            R"({"formatVersion":1,"lastRollout":4,"releases":[{"version":"2.0.0","board":"b",
            "sizeBytes":5000000000,"copies":["n"]}],"channels":[{"name":"c","version":"2.0.0"}],
            "groups":[{"name":"g","isPaused":true,"policy":{"canary":2},"rollout":4}]})");
        QCOMPARE(findRelease(*catalog, "b", "2.0.0")->sizeBytes, 5'000'000'000);
        QCOMPARE(groupNamed(*catalog, "g")->policy.canary, 2);
        QVERIFY(decodeRecord<Catalog>(encodeRecord(*catalog)).value() == *catalog);
        QCOMPARE(decodeRecord<Catalog>(R"({"formatVersion":2})").error().code, code::unsupported);
        QCOMPARE(decodeRecord<Ledger>("[").error().code, code::corrupt);
    }

    void historyIsBounded()
    {
        State state;
        qint64 nowMs = kMondayMs;
        for (int i = 0; i < 500; ++i) {
            state.members.instances["a"].version = QString::number(i);
            state.history = sampled(state, nowMs += i < 3 ? 1'000'000 : 1);
        }
        QCOMPARE(state.history.samples.size(), kMaxSamples);
        QCOMPARE(state.history.samples.first().members.first().version, "0");
        for (int i = 0; i < 50; ++i)
            state.external.instances[QString::number(i)].version = QString::number(i);
        QVERIFY(sampled(state, nowMs + 1) == state.history);
        const Sample last = sampled(state, nowMs + kExternalSampleMs).samples.last();
        QCOMPARE(last.external.size(), kMaxSampleVersions);
        QCOMPARE(last.external.last().count, 43);
    }

    void packageAndImageNodesIgnoreEachOthersReleases()
    {
        const QStringList boards{"board", kPackageBoard};
        for (const QString &published : boards) {
            Catalog catalog;
            ReleaseRecord release = releaseOf(published == "board" ? "2.0.0" : "1.0.0+git2");
            release.board = published;
            must(addRelease(catalog, release, "stable"));
            for (const QString &board : boards) {
                omaha::Request machine = machineNamed("a");
                machine.board = board;
                Ledger ledger = currentLedger(catalog.groups.last(), {});
                const auto response =
                    decide(catalog, catalog.groups.last(), ledger, checkBy(machine), kMondayMs);
                QCOMPARE(response.update.has_value(), board == published);
                QCOMPARE(ledger.grants.isEmpty(), board != published);
                QVERIFY(!response.isFault);
            }
        }
    }
};

QD_TEST_MAIN(TestRolloutPolicy)
#include "tst_rollout_policy.moc"
