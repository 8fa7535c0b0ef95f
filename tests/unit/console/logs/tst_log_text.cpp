// SPDX-License-Identifier: GPL-3.0-or-later
// Entries as text: to the letter what journalctl prints of the same journal.
#include "agent/host/journal/journal_reader.h"
#include "agent/units/journal/journal_writer.h"
#include "console/client/logs/log_text.h"
#include "shared/formats/journal/export_format.h"
#include "tests/support/proof.h"

#include <QJsonDocument>
#include <QJsonObject>
#include <QProcess>
#include <QTemporaryDir>
#include <QTest>

using namespace qd;

namespace {

constexpr qint64 kMomentUs = 1'766'000'005'123'456;

QList<JournalEntry> hostileEntries()
{
    QList<JournalEntry> out;
    const auto say = [&](const QByteArray &message, const QByteArray &identifier,
                         const QByteArray &pid = {}) -> JournalEntry & {
        JournalEntry entry;
        entry.realtimeUs = kMomentUs + out.size() * 1'100'000;
        entry.monotonicUs = 5'000'000 + out.size();
        entry.add("MESSAGE", message).add("PRIORITY", QByteArray::number(out.size() % 8));
        if (!identifier.isEmpty())
            entry.add("SYSLOG_IDENTIFIER", identifier);
        if (!pid.isEmpty())
            entry.add("_PID", pid);
        out.append(entry);
        return out.last();
    };
    say("hello world", "hello", "12").add("_SYSTEMD_UNIT", "hello.service");
    say("two\nlines here", "hello", "12");
    say(QByteArray("bin\0ary\x01", 8), {}, "13").add("_COMM", "bb");
    say("tab\there \x1b[31mred\x1b[0m end", "tt").add("SYSLOG_PID", "99");
    say("no identifier", {}, "14");
    say("\xc3\xbcn\xc3\xaf \"quoted\" \\ back/slash", "\xc3\xa9")
        .add("MULTI", "a")
        .add("MULTI", "b");
    say("latin \xe4 one", "lat").add("EMPTY", "");
    say(QByteArray(5'000, 'x'), "long", "15");
    say(QByteArray(4'087, 'y'), "edge")
        .add("NEAR", QByteArray(4'091, 'z')); // 4,095 and 4,096 bytes
    say("trailing newline\n", "hello", "16");
    say("\n\nlead\n\nmid\n\n", "lines");
    say("", "nothing");
    say(QByteArray(2'000, '\0'), "x\x01", "1");
    say("cr\r\nlf \x1b]8;;http://x\x07link\x1b]8;;\x07 \xc3\xa9", "link", "1");
    say("c1 \xc2\x85 control \x7f", "c1");
    say("said before it came", "slow")
        .add("_SOURCE_REALTIME_TIMESTAMP", QByteArray::number(kMomentUs + 77))
        .add("_SOURCE_MONOTONIC_TIMESTAMP", "4000077");
    say("said never", "slow").add("_SOURCE_REALTIME_TIMESTAMP", "x");
    say("Started hello.service.", "systemd", "1")
        .add("MESSAGE_ID", "39f53479d3a045ac8e11786248231fbf")
        .add("UNIT", "hello.service")
        .add("JOB_ID", "12");
    JournalEntry silent;
    silent.realtimeUs = kMomentUs + 60'000'000;
    silent.monotonicUs = 6'000'000;
    out.append(silent.add("OTHER", "no message"));
    return out;
}

QByteArray journalctl(const QString &folder, const QStringList &options)
{
    QProcess process;
    process.start(
        QStringLiteral("journalctl"), QStringList{QStringLiteral("-D"), folder} + options);
    process.waitForFinished(20'000);
    return process.readAllStandardOutput();
}

} // namespace

class TestLogText : public QObject {
    Q_OBJECT
    QTemporaryDir m_dir;
    QString m_folder;
    QList<JournalRecord> m_records;

    QList<JournalRecord> read(const JournalQuery &query) const
    {
        const auto reader = JournalReader::open(m_folder, query);
        QByteArray bytes;
        while (reader && (*reader)->next() == JournalReader::Step::Entry)
            (*reader)->appendTo(bytes);
        journal::ExportReader parts;
        parts.add(bytes);
        QList<JournalRecord> out;
        for (auto told = parts.next(); told && *told; told = parts.next())
            out.append((*told)->record);
        return out;
    }

private Q_SLOTS:
    void initTestCase()
    {
        qputenv("TZ", "Europe/Berlin");
        qputenv("LC_ALL", "C.UTF-8");
        JournalWriter writer(
            {m_dir.path(), QString(32, QLatin1Char('a')), QStringLiteral("node-1")});
        QVERIFY(writer.start().has_value());
        for (const JournalEntry &entry : hostileEntries())
            writer.append(entry);
        bool done = false;
        writer.finish([&] { done = true; });
        QTRY_VERIFY_WITH_TIMEOUT(done, 10'000);
        m_folder = writer.folder();
        m_records = read({});
        QCOMPARE(m_records.size(), hostileEntries().size());
    }

    void itIsJournalctlsToTheLetter_data()
    {
        QTest::addColumn<QString>("form");
        for (const char *form :
             {"short", "short-full", "short-iso", "short-iso-precise", "short-precise",
              "short-monotonic", "short-unix", "with-unit", "verbose", "export", "cat"})
            QTest::newRow(form) << QString::fromLatin1(form);
    }
    void itIsJournalctlsToTheLetter()
    {
        QD_PROVES("S35");
        QFETCH(QString, form);
        for (const bool utc : {false, true}) {
            logs::LogTextOptions options;
            options.form = *logs::logFormOf(form);
            options.utc = utc;
            QByteArray ours;
            for (const JournalRecord &record : std::as_const(m_records))
                ours += logs::logText(record, options);
            QStringList words{QStringLiteral("-o"), form};
            if (utc)
                words.append(QStringLiteral("--utc"));
            const QByteArray theirs = journalctl(m_folder, words);
            const QByteArrayList expected = theirs.split('\n');
            const QByteArrayList got = ours.split('\n');
            for (qsizetype i = 0; i < qMin(expected.size(), got.size()); ++i)
                QCOMPARE(got[i].left(300), expected[i].left(300));
            QCOMPARE(ours, theirs);
        }
    }

    void theCatalogExplains_data()
    {
        QTest::addColumn<QString>("form");
        for (const char *form : {"short", "with-unit", "verbose", "cat", "export"})
            QTest::newRow(form) << QString::fromLatin1(form);
    }
    void theCatalogExplains()
    {
        QFETCH(QString, form);
        JournalQuery query;
        query.catalog = true;
        logs::LogTextOptions options;
        options.form = *logs::logFormOf(form);
        QByteArray ours;
        for (const JournalRecord &record : read(query))
            ours += logs::logText(record, options);
        QCOMPARE(ours, journalctl(m_folder, {QStringLiteral("-x"), QStringLiteral("-o"), form}));
    }

    void itsJsonSaysTheSame_data()
    {
        QTest::addColumn<bool>("all");
        QTest::newRow("short values") << false;
        QTest::newRow("all") << true;
    }
    void itsJsonSaysTheSame()
    {
        QD_PROVES("S35");
        QFETCH(bool, all);
        QStringList words{QStringLiteral("-o"), QStringLiteral("json")};
        if (all)
            words.append(QStringLiteral("--all"));
        const QByteArrayList theirs = journalctl(m_folder, words).trimmed().split('\n');
        QCOMPARE(theirs.size(), m_records.size());
        logs::LogTextOptions options;
        options.all = all;
        for (qsizetype i = 0; i < theirs.size(); ++i) {
            const QJsonObject expected = QJsonDocument::fromJson(theirs[i]).object();
            QVERIFY(!expected.isEmpty());
            for (const auto form : {logs::LogForm::Json, logs::LogForm::JsonPretty}) {
                options.form = form;
                const QByteArray text = logs::logText(m_records[i], options);
                QCOMPARE(QJsonDocument::fromJson(text).object(), expected);
            }
        }
    }

    void whatComesInPiecesIsPutTogether()
    {
        QByteArray bytes;
        for (const JournalRecord &record : std::as_const(m_records)) {
            journal::appendAddresses(bytes, record);
            for (const JournalRecord::Field &field : record.fields)
                journal::appendField(bytes, field.name, field.value);
            bytes += '\n';
        }
        journal::appendSearched(bytes, 77);
        journal::appendLive(bytes, 88);
        journal::ExportReader reader;
        QList<JournalRecord> found;
        QList<qint64> marks;
        for (qsizetype at = 0; at < bytes.size(); at += 7) {
            reader.add(bytes.mid(at, 7));
            for (auto told = reader.next(); told && *told; told = reader.next()) {
                if ((*told)->kind == journal::Told::Kind::Entry)
                    found.append((*told)->record);
                else
                    marks.append((*told)->record.realtimeUs);
            }
        }
        QCOMPARE(found, m_records);
        QCOMPARE(marks, (QList<qint64>{77, 88}));
        for (const char *wrong : {"=no name\n", "NAME\n\xff\xff\xff\xff\xff\xff\xff\xff"}) {
            journal::ExportReader other;
            other.add(wrong);
            QVERIFY(!other.next());
        }
    }
};

QD_TEST_MAIN(TestLogText)
#include "tst_log_text.moc"
