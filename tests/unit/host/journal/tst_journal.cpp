// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/host/journal/journal_feed.h"
#include "agent/host/journal/journal_reader.h"
#include "agent/units/journal/journal_writer.h"
#include "agent/units/journal/kernel_log.h"
#include "agent/units/journal/limits.h"
#include "shared/formats/journal/export_format.h"
#include "tests/support/proof.h"

#include <QDir>
#include <QJsonDocument>
#include <QJsonObject>
#include <QProcess>
#include <QTemporaryDir>
#include <QTest>

using namespace qd;

namespace {

const QString kMachine = QStringLiteral("00112233445566778899aabbccddeeff");

JournalWriter::Options optionsIn(const QTemporaryDir &dir)
{
    JournalWriter::Options out;
    out.logDir = dir.path();
    out.machineId = kMachine;
    out.hostname = QStringLiteral("node-1");
    return out;
}

JournalEntry said(const QByteArray &unit, const QByteArray &message)
{
    JournalEntry entry;
    entry.add("MESSAGE", message)
        .add("PRIORITY", "6")
        .add("SYSLOG_IDENTIFIER", "hello")
        .add("_PID", "4711")
        .add("_TRANSPORT", "stdout")
        .add("_SYSTEMD_UNIT", unit);
    return entry;
}

JournalEntry aboutUnit(const QByteArray &unit, const QByteArray &message)
{
    JournalEntry entry;
    entry.add("MESSAGE", message)
        .add("SYSLOG_IDENTIFIER", "quarterdeck-unitd")
        .add("_UID", "0")
        .add("OBJECT_SYSTEMD_UNIT", unit);
    return entry;
}

QStringList messages(const QList<JournalLine> &lines)
{
    QStringList out;
    for (const JournalLine &line : lines)
        out.append(line.message);
    return out;
}

/// All lines of a unit, or of all; the files may still be in the making.
QList<JournalLine> readAll(const QString &folder, const QString &unit)
{
    JournalQuery query;
    if (!unit.isEmpty())
        query.units = QStringList{unit};
    auto reader = JournalReader::open(folder, query);
    return reader ? (*reader)->read(1'000'000) : QList<JournalLine>();
}

void finish(JournalWriter &writer)
{
    bool done = false;
    writer.finish([&] { done = true; });
    QTRY_VERIFY_WITH_TIMEOUT(done, 10'000);
}

QByteArray journalctl(const QString &folder, const QStringList &more)
{
    QProcess process;
    process.start(QStringLiteral("journalctl"), QStringList{QStringLiteral("-D"), folder} + more);
    process.waitForFinished(20'000);
    return process.readAllStandardOutput();
}

/// Asks for piece after piece, as the control protocol does.
struct Follower {
    JournalFeed feed;
    journal::ExportReader reader;
    QStringList heard;

    Follower(const QString &folder, const JournalQuery &query)
        : feed(folder, query)
    {
        QObject::connect(&feed, &JournalFeed::opened, &feed, [this] { feed.more(); });
        QObject::connect(&feed, &JournalFeed::piece, &feed, [this](const QByteArray &bytes) {
            reader.add(bytes);
            for (auto told = reader.next(); told && *told; told = reader.next())
                heard.append(
                    (*told)->kind == journal::Told::Kind::Live
                        ? QStringLiteral("LIVE")
                        : QString::fromUtf8((*told)->record.value("MESSAGE")));
            feed.more();
        });
        feed.open();
    }
};

} // namespace

class TestJournal : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void aLineOfTheKernelIsAnEntry();
    void journalctlReadsWhatWasWritten();
    void aReaderGivesTheLastLinesOfAUnit();
    void aReaderGoesOnAfterACursor();
    void aReaderSeesOneRunOfAUnit();
    void aFollowerHearsOfNewLines();
    void aQueryFindsWhatJournalctlFinds_data();
    void aQueryFindsWhatJournalctlFinds();
    void whatUsersSessionsSayIsLeftOut();
    void whatCannotBeAskedIsSaid();
    void whatDoesNotFitIsCountedAndSaid();
    void theLimitsAreThoseOfJournald();
    void journaldConfIsObeyed();
    void oldFilesGoFirst();
    void theFilesStayWithinTheirLimit();
    void itIsClosedAndSyncedOnRequest();
};

void TestJournal::aLineOfTheKernelIsAnEntry()
{
    const auto read = readKernelRecord("4,1642,47871585207,-,caller=T1;eth0: caf\\xc3\\xa9 \\x");
    QVERIFY(read.has_value());
    QCOMPARE(read->number, 1642U);
    QMap<QByteArray, QByteArray> fields;
    for (const JournalEntry::Field &field : read->entry.fields)
        fields.insert(field.name, field.value);
    QCOMPARE(fields.value("MESSAGE"), QByteArray("eth0: caf\xc3\xa9 \\x"));
    QCOMPARE(fields.value("PRIORITY"), QByteArray("4"));
    QCOMPARE(fields.value("SYSLOG_IDENTIFIER"), QByteArray("kernel"));
    QCOMPARE(fields.value("_TRANSPORT"), QByteArray("kernel"));
    QCOMPARE(fields.value("_SOURCE_MONOTONIC_TIMESTAMP"), QByteArray("47871585207"));
    for (const char *none :
         {"", "4,5;short", "x,1,2,-;no number", "12,1,2,-;a program's", "4,1,2,-"})
        QVERIFY2(!readKernelRecord(none).has_value(), none);
}

void TestJournal::journalctlReadsWhatWasWritten()
{
    QD_PROVES("S37");
    QTemporaryDir dir;
    JournalWriter writer(optionsIn(dir));
    QVERIFY(writer.start().has_value());
    writer.append(aboutUnit("hello.service", "Started Hello World."));
    writer.append(said("hello.service", "Hello World"));
    writer.append(said("hello.service", "two\nlines \xff"));
    writer.append(said("other.service", "not this"));
    finish(writer);

    const QString folder = dir.path() + QStringLiteral("/journal/") + kMachine;
    const QByteArray out = journalctl(
        folder, {QStringLiteral("-u"), QStringLiteral("hello.service"), QStringLiteral("-o"),
                 QStringLiteral("json")});
    const QList<QByteArray> rows = out.trimmed().split('\n');
    QCOMPARE(rows.size(), 3);
    const QJsonObject hello = QJsonDocument::fromJson(rows.at(1)).object();
    QCOMPARE(hello.value(QStringLiteral("MESSAGE")).toString(), QStringLiteral("Hello World"));
    QCOMPARE(hello.value(QStringLiteral("_MACHINE_ID")).toString(), kMachine);
    QCOMPARE(hello.value(QStringLiteral("_HOSTNAME")).toString(), QStringLiteral("node-1"));
    QCOMPARE(hello.value(QStringLiteral("_BOOT_ID")).toString().size(), 32);
    QVERIFY(hello.value(QStringLiteral("__REALTIME_TIMESTAMP")).toString().toLongLong() > 0);
    QVERIFY(hello.value(QStringLiteral("__MONOTONIC_TIMESTAMP")).toString().toLongLong() > 0);
    const QByteArray byField = journalctl(
        folder, {QStringLiteral("_PID=4711"), QStringLiteral("-o"), QStringLiteral("cat")});
    QVERIFY(byField.contains("not this") && !byField.contains("Started"));
}

void TestJournal::aReaderGivesTheLastLinesOfAUnit()
{
    QTemporaryDir dir;
    JournalWriter writer(optionsIn(dir));
    QVERIFY(writer.start().has_value());
    writer.append(aboutUnit("a.service", "Started A."));
    for (int i = 0; i < 5; ++i) {
        writer.append(said("a.service", "line " + QByteArray::number(i)));
        writer.append(said("b.service", "other"));
    }
    finish(writer);

    const QString unit = QStringLiteral("a.service");
    const QList<JournalLine> lines = JournalReader::lastLines(writer.folder(), unit, 3);
    const QStringList expected{
        QStringLiteral("line 2"), QStringLiteral("line 3"), QStringLiteral("line 4")};
    QCOMPARE(messages(lines), expected);
    QCOMPARE(lines.first().unit, QStringLiteral("a.service"));
    QCOMPARE(lines.first().pid, 4711);
    QCOMPARE(lines.first().nodeName, QStringLiteral("node-1"));
    QCOMPARE(readAll(writer.folder(), unit).first().message, QStringLiteral("Started A."));
    QCOMPARE(JournalReader::open(QStringLiteral("/nowhere"), {}).error().code, code::notFound);
}

void TestJournal::aReaderGoesOnAfterACursor()
{
    QTemporaryDir dir;
    JournalWriter writer(optionsIn(dir));
    QVERIFY(writer.start().has_value());
    for (int i = 0; i < 4; ++i)
        writer.append(said("a.service", QByteArray::number(i)));
    finish(writer);

    JournalQuery query;
    query.units = QStringList{QStringLiteral("a.service")};
    query.cursor = readAll(writer.folder(), query.units.first()).at(1).cursor;
    query.afterCursor = true;
    auto reader = JournalReader::open(writer.folder(), query);
    QVERIFY(reader.has_value());
    const QStringList expected{QStringLiteral("2"), QStringLiteral("3")};
    QCOMPARE(messages((*reader)->read()), expected);
    query.newestFirst = true;
    auto back = JournalReader::open(writer.folder(), query);
    QVERIFY(back.has_value());
    QCOMPARE(messages((*back)->read()), QStringList{QStringLiteral("0")});
    query.cursor = QStringLiteral("nonsense");
    QCOMPARE(JournalReader::open(writer.folder(), query).error().code, code::badInput);
}

void TestJournal::aReaderSeesOneRunOfAUnit()
{
    QTemporaryDir dir;
    JournalWriter writer(optionsIn(dir));
    QVERIFY(writer.start().has_value());
    const QByteArray first(32, 'a');
    const QByteArray second(32, 'b');
    writer.append(said("a.service", "old").add("_SYSTEMD_INVOCATION_ID", first));
    writer.append(said("a.service", "new").add("_SYSTEMD_INVOCATION_ID", second));
    finish(writer);

    JournalQuery query;
    query.units = QStringList{QStringLiteral("a.service")};
    query.invocationId = QString::fromLatin1(second);
    auto reader = JournalReader::open(writer.folder(), query);
    QVERIFY(reader.has_value());
    QCOMPARE(messages((*reader)->read()), QStringList{QStringLiteral("new")});
}

void TestJournal::aFollowerHearsOfNewLines()
{
    QTemporaryDir dir;
    JournalWriter writer(optionsIn(dir));
    QVERIFY(writer.start().has_value());
    writer.append(said("a.service", "before"));
    QTRY_COMPARE(readAll(writer.folder(), QStringLiteral("a.service")).size(), 1);

    JournalQuery query;
    query.units = QStringList{QStringLiteral("a.service"), QStringLiteral("new-*")};
    query.follow = true;
    Follower follower(writer.folder(), query);
    const QStringList first{QStringLiteral("before"), QStringLiteral("LIVE")};
    QTRY_COMPARE(follower.heard, first);
    writer.append(said("b.service", "of another"));
    writer.append(said("a.service", "after"));
    // It did not exist when the journal was asked which units fit.
    writer.append(said("new-1.service", "a new one"));
    const QStringList all =
        first + QStringList{QStringLiteral("after"), QStringLiteral("a new one")};
    QTRY_COMPARE(follower.heard, all);
    finish(writer);
}

void TestJournal::aQueryFindsWhatJournalctlFinds_data()
{
    QTest::addColumn<QString>("options");
    QTest::addColumn<JournalQuery>("query");
    const auto row = [](const char *options, const std::function<void(JournalQuery *)> &ask) {
        JournalQuery query;
        ask(&query);
        QTest::newRow(options) << QString::fromLatin1(options) << query;
    };
    const auto list = [](const char *words) {
        return QString::fromLatin1(words).split(QLatin1Char(' '));
    };
    row("--all", [](auto *) {});
    row("-u a.service", [&](auto *query) { query->units = list("a.service"); });
    row("-u a.service -u b*", [&](auto *query) { query->units = list("a.service b*"); });
    row("-t hello -t other", [&](auto *query) { query->identifiers = list("hello other"); });
    row("--facility=daemon,auth", [&](auto *query) { query->facilities = list("3 4"); });
    row("-p err", [](auto *query) { query->priorityTo = 3; });
    row("-p warning..notice", [](auto *query) {
        query->priorityFrom = 4;
        query->priorityTo = 5;
    });
    row("-g LINE", [](auto *query) { query->pattern = QStringLiteral("LINE"); });
    row("-g line.[13]", [](auto *query) {
        query->pattern = QStringLiteral("line.[13]");
        query->ignoreCase = true;
    });
    row("_PID=1 _PID=3 PRIORITY=3",
        [&](auto *query) { query->matches = list("_PID=1 _PID=3 PRIORITY=3"); });
    row("_PID=1 + PRIORITY=3", [&](auto *query) { query->matches = list("_PID=1 + PRIORITY=3"); });
    row("/bin/sleep", [&](auto *query) { query->matches = list("_EXE=/bin/sleep"); });
    row("-r _PID=1", [&](auto *query) {
        query->matches = list("_PID=1");
        query->newestFirst = true;
    });
    row("-r -n 7", [](auto *query) {
        query->newestFirst = true;
        query->lines = 7;
    });
    row("-k -b", [](auto *query) {
        query->kernel = true;
        query->boot = QStringLiteral("0");
    });
    row("--since=@1766000010 --until=@1766000020", [](auto *query) {
        query->sinceUs = 1766000010000000;
        query->untilUs = 1766000020000000;
    });
    row("-r --since=@1766000010 --until=@1766000020 -u a.service", [&](auto *query) {
        query->sinceUs = 1766000010000000;
        query->untilUs = 1766000020000000;
        query->newestFirst = true;
        query->units = list("a.service");
    });
}

void TestJournal::aQueryFindsWhatJournalctlFinds()
{
    QD_PROVES("S28", "S30", "S32", "S33", "S34", "S37");
    QFETCH(QString, options);
    QFETCH(JournalQuery, query);
    static const QTemporaryDir dir;
    static const QString folder = [] {
        JournalWriter writer(optionsIn(dir));
        if (!writer.start())
            return QString();
        for (int i = 0; i < 40; ++i) {
            JournalEntry entry = said(i % 3 ? "a.service" : "b.service", "LINE ");
            entry.fields[0].value += QByteArray::number(i);
            entry.fields[1].value = QByteArray::number(i % 8);
            entry.fields[2].value = i % 5 ? "hello" : "other";
            entry.fields[3].value = QByteArray::number(i % 4);
            entry.fields[4].value = i % 7 ? "stdout" : "kernel";
            entry.add("SYSLOG_FACILITY", QByteArray::number(i % 6));
            entry.add("_EXE", i % 9 ? "/usr/bin/cat" : "/usr/bin/sleep");
            entry.realtimeUs = 1766000000000000 + i * 1'000'000;
            writer.append(entry);
        }
        finish(writer);
        return writer.folder();
    }();
    QByteArrayList expected;
    const QStringList words = options.split(QLatin1Char(' '));
    const QByteArray answer = journalctl(
        folder,
        words + QStringList{QStringLiteral("-o"), QStringLiteral("export"), QStringLiteral("-q")});
    for (const QByteArray &line : answer.split('\n')) {
        if (line.startsWith("__CURSOR="))
            expected.append(line.mid(9));
    }
    QVERIFY(!expected.isEmpty());
    auto reader = JournalReader::open(folder, query);
    QVERIFY2(reader.has_value(), qPrintable(reader ? QString() : reader.error().text()));
    QByteArrayList found;
    for (const JournalLine &line : (*reader)->read())
        found.append(line.cursor.toLatin1());
    QCOMPARE(found, expected);
}

void TestJournal::whatUsersSessionsSayIsLeftOut()
{
    QD_PROVES("S29");
    const QTemporaryDir dir;
    QString folder;
    for (const char *words : {"a user's", "the machine's"}) {
        JournalWriter writer(optionsIn(dir));
        QVERIFY(writer.start().has_value());
        writer.append(said("a.service", words));
        finish(writer);
        folder = writer.folder();
        if (QByteArrayView(words).startsWith("a user")) {
            const QString file = QDir(folder).entryList({QStringLiteral("*.journal")}).value(0);
            QVERIFY(
                QFile::rename(folder + u'/' + file, folder + QStringLiteral("/user-1000.journal")));
        }
    }
    JournalQuery query;
    QCOMPARE((*JournalReader::open(folder, query))->read().size(), 2);
    query.system = true;
    QCOMPARE(
        messages((*JournalReader::open(folder, query))->read()),
        QStringList{QStringLiteral("the machine's")});
    const QStringList options{
        QStringLiteral("--system"), QStringLiteral("-o"), QStringLiteral("cat")};
    QCOMPARE(journalctl(folder, options), QByteArray("the machine's\n"));
}

void TestJournal::whatCannotBeAskedIsSaid()
{
    const auto complaint = [](const std::function<void(JournalQuery *)> &ask) {
        JournalQuery query;
        ask(&query);
        const auto reader = JournalReader::open(QStringLiteral("/nowhere"), query);
        return reader ? QString() : reader.error().message;
    };
    QCOMPARE(
        complaint([](auto *query) { query->pattern = QStringLiteral("a("); }),
        QStringLiteral("Invalid pattern: missing closing parenthesis."));
    QVERIFY(complaint([](auto *query) {
                query->matches = QStringList{QStringLiteral("pid=1")};
            }).startsWith(QStringLiteral("Invalid match \"pid=1\"")));
    QVERIFY(complaint([](auto *query) {
                query->boot = QStringLiteral("x");
            }).startsWith(QStringLiteral("Invalid boot \"x\"")));
}

void TestJournal::whatDoesNotFitIsCountedAndSaid()
{
    QTemporaryDir dir;
    JournalWriter::Options options = optionsIn(dir);
    options.maxBacklogBytes = 4000;
    JournalWriter writer(options);
    // Not started yet: the backlog fills at once.
    for (int i = 0; i < 100; ++i) {
        writer.append(said("a.service", "line"));
        writer.append(said("b.service", "line"));
    }
    QVERIFY(writer.lost() > 100 && writer.lost() % 2 == 0);
    QVERIFY(writer.backlogBytes() <= 4000);
    QVERIFY(writer.start().has_value());
    QTRY_COMPARE(writer.backlogBytes(), 0);
    writer.append(said("a.service", "after"));
    finish(writer);
    const QStringList all = messages(readAll(writer.folder(), {}));
    for (const char *unit : {"a", "b"}) {
        const QString note =
            QStringLiteral("Lost %1 messages from %2.service").arg(writer.lost() / 2).arg(unit);
        QVERIFY2(all.contains(note), qPrintable(all.join(QLatin1Char('\n'))));
    }
    QCOMPARE(all.last(), QStringLiteral("after"));
}

void TestJournal::theLimitsAreThoseOfJournald()
{
    QD_PROVES("S38");
    constexpr quint64 gib = 1024ULL * 1024 * 1024;
    constexpr quint64 mib = 1024ULL * 1024;
    QCOMPARE(journal::limitsFor(10 * gib, {}).maxUse, gib);
    QCOMPARE(journal::limitsFor(10 * gib, {}).keepFree, 10 * gib * 15 / 100);
    QCOMPARE(journal::limitsFor(50 * gib, {}).maxUse, 4 * gib);
    QCOMPARE(journal::limitsFor(50 * gib, {}).keepFree, 4 * gib);
    QCOMPARE(journal::limitsFor(50 * gib, {}).maxFile, 128 * mib);
    // A full file system leaves less than the limit, but never nothing.
    QCOMPARE(journal::allowance(journal::limitsFor(50 * gib, {}), gib, 4 * gib), gib);
    QCOMPARE(journal::allowance(journal::limitsFor(50 * gib, {}), 0, gib), 16 * mib);
}

void TestJournal::journaldConfIsObeyed()
{
    constexpr quint64 mib = 1024ULL * 1024;
    constexpr quint64 second = 1'000'000;
    const QByteArray all =
        "[Other]\nSystemMaxUse=1G\n[Journal]\n# SystemMaxUse=2G\nSystemMaxUse = 50M\n"
        "SystemKeepFree=1G\nSystemMaxFileSize=16M\nSystemMaxFiles=7\n"
        "MaxRetentionSec=2day\nMaxFileSec=1h\nSyncIntervalSec=10\n"
        "RateLimitIntervalSec=5\nRateLimitBurst=20\nMaxLevelStore=notice\n";
    const journal::Settings read = journal::readSettings({all, "[Journal]\nSystemMaxFiles=9\n"});
    QCOMPARE(read.maxUse.value_or(0), 50 * mib);
    QCOMPARE(read.keepFree.value_or(0), 1024 * mib);
    QCOMPARE(read.maxFile.value_or(0), 16 * mib);
    QCOMPARE(read.maxFiles, 9U);
    QCOMPARE(read.retentionUs, 2 * 86'400 * second);
    QCOMPARE(read.maxFileUs, 3600 * second);
    QCOMPARE(read.syncUs, 10 * second);
    QCOMPARE(read.rate.intervalUs, 5 * second);
    QCOMPARE(read.rate.burst, 20U);
    QCOMPARE(read.maxLevel, 5);
    QCOMPARE(journal::limitsFor(1000 * mib * mib, read).maxUse, 50 * mib);
    const journal::Settings none =
        journal::readSettings({"[Journal]\nSystemMaxUse=much\nMaxLevelStore=9\n"});
    QVERIFY(!none.maxUse);
    QCOMPARE(none.maxLevel, 7);

    // A drop-in of a folder that counts more hides its namesake.
    QTemporaryDir dir;
    const auto put = [&](const QString &path, const QByteArray &text) {
        QDir(dir.path()).mkpath(QFileInfo(path).path());
        QFile file(dir.filePath(path));
        return file.open(QIODevice::WriteOnly) && file.write(text) == text.size();
    };
    QVERIFY(put(QStringLiteral("etc/journald.conf"), "main"));
    QVERIFY(put(QStringLiteral("etc/journald.conf.d/20.conf"), "etc 20"));
    QVERIFY(put(QStringLiteral("usr/journald.conf.d/20.conf"), "usr 20"));
    QVERIFY(put(QStringLiteral("usr/journald.conf.d/10.conf"), "usr 10"));
    QCOMPARE(
        journal::settingsTexts(
            {dir.filePath(QStringLiteral("etc")), dir.filePath(QStringLiteral("usr"))},
            QStringLiteral("journald.conf")),
        QByteArrayList({"main", "usr 10", "etc 20"}));
}

void TestJournal::oldFilesGoFirst()
{
    QTemporaryDir dir;
    const QDateTime now = QDateTime::currentDateTimeUtc();
    const auto make = [&](const QString &name, int age) {
        QFile file(dir.filePath(name));
        return file.open(QIODevice::WriteOnly) && file.write(QByteArray(1000, 'x')) == 1000 &&
               file.flush() &&
               file.setFileTime(now.addSecs(-age * 60), QFileDevice::FileModificationTime);
    };
    for (const int age : {1, 2, 3, 4, 5})
        QVERIFY(make(QStringLiteral("system@%1.journal").arg(age), age));
    QVERIFY(make(QStringLiteral("system.journal"), 9)); // journald's own, being written
    QCOMPARE(journal::usedBy(dir.path()), 6000u);
    const QString active = QStringLiteral("system@5.journal");
    journal::Keep keep;
    keep.bytes = 3500;
    QCOMPARE(
        journal::vacuum(dir.path(), active, keep), QStringList{QStringLiteral("system@4.journal")});
    keep.files = 2;
    QCOMPARE(
        journal::vacuum(dir.path(), active, keep), QStringList{QStringLiteral("system@3.journal")});
    keep.newerThanUs = now.addSecs(-90).toMSecsSinceEpoch() * 1000;
    QCOMPARE(
        journal::vacuum(dir.path(), active, keep), QStringList{QStringLiteral("system@2.journal")});
    QCOMPARE(journal::vacuum(dir.path(), active, keep), QStringList());
}

void TestJournal::theFilesStayWithinTheirLimit()
{
    QD_PROVES("S39");
    QTemporaryDir dir;
    JournalWriter::Options options = optionsIn(dir);
    options.configFolders = {dir.path()};
    QFile config(dir.filePath(QStringLiteral("journald.conf")));
    QVERIFY(config.open(QIODevice::WriteOnly));
    config.write("[Journal]\nSystemMaxUse=50M\n");
    config.close();
    JournalWriter writer(options);
    QVERIFY(writer.start().has_value());
    // A flood of 200 MB.
    constexpr int kLines = 2000;
    for (int i = 0; i < kLines; ++i) {
        writer.append(said("a.service", QByteArray::number(i) + QByteArray(100'000, 'x')));
        if (i % 100 == 0) {
            QTRY_COMPARE(writer.backlogBytes(), 0);
            QVERIFY(journal::usedBy(writer.folder()) <= 50ULL * 1024 * 1024);
        }
    }
    finish(writer);
    QCOMPARE(writer.lost(), 0u);
    QVERIFY(journal::usedBy(writer.folder()) <= 50ULL * 1024 * 1024);
    const QList<JournalLine> left = readAll(writer.folder(), QStringLiteral("a.service"));
    QVERIFY(left.size() > 200 && left.size() < 520);
    QVERIFY(left.last().message.startsWith(QString::number(kLines - 1)));
}

void TestJournal::itIsClosedAndSyncedOnRequest()
{
    QTemporaryDir dir;
    JournalWriter writer(optionsIn(dir));
    QVERIFY(writer.start().has_value());
    writer.append(said("a.service", "first"));
    bool isDone = false;
    writer.rotate([&] { isDone = true; });
    QTRY_VERIFY(isDone);
    writer.append(said("a.service", "second"));
    isDone = false;
    writer.sync([&] { isDone = true; });
    QTRY_VERIFY(isDone);
    const QStringList both{QStringLiteral("first"), QStringLiteral("second")};
    QCOMPARE(messages(readAll(writer.folder(), QStringLiteral("a.service"))), both);
    QCOMPARE(QDir(writer.folder()).entryList({QStringLiteral("*.journal")}).size(), 2);
    finish(writer);
}

QD_TEST_MAIN(TestJournal)
#include "tst_journal.moc"
