// SPDX-License-Identifier: GPL-3.0-or-later
// What programs send to the journal's sockets, and how much of it is too much.
#include "agent/units/journal/log_messages.h"
#include "agent/units/journal/rate_limit.h"
#include "tests/support/proof.h"

#include <QTest>
#include <QtEndian>

using namespace qd;
using namespace qd::journal;

namespace {

/// "NAME=value" each, in order.
QStringList texts(const QList<JournalEntry::Field> &fields)
{
    QStringList out;
    for (const JournalEntry::Field &field : fields)
        out.append(QString::fromUtf8(field.name + '=' + field.value));
    return out;
}

QStringList syslogOf(const QByteArray &datagram)
{
    return texts(readSyslog(datagram));
}

QList<QList<JournalEntry::Field>> nativeOf(const QByteArray &datagram)
{
    QList<QList<JournalEntry::Field>> out;
    const int count = readNative(datagram, [&](const auto &fields) { out.append(fields); });
    return count == out.size() ? out : QList<QList<JournalEntry::Field>>();
}

/// A value of any bytes, as the protocol has it.
QByteArray binary(const QByteArray &name, const QByteArray &value)
{
    QByteArray size(8, '\0');
    qToLittleEndian<quint64>(quint64(value.size()), size.data());
    return name + '\n' + size + value + '\n';
}

} // namespace

class TestLogMessages : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void aSyslogLineHasItsParts()
    {
        QCOMPARE(
            syslogOf("<30>Nov 27 00:31:27 backup[17]: all is well\n"),
            (QStringList{
                "PRIORITY=6", "SYSLOG_FACILITY=3", "SYSLOG_IDENTIFIER=backup", "SYSLOG_PID=17",
                "SYSLOG_TIMESTAMP=Nov 27 00:31:27 ", "MESSAGE=all is well"}));
        QCOMPARE(
            syslogOf("<165>Nov  7 00:31:27 name: words: more"),
            (QStringList{
                "PRIORITY=5", "SYSLOG_FACILITY=20", "SYSLOG_IDENTIFIER=name",
                "SYSLOG_TIMESTAMP=Nov  7 00:31:27 ", "MESSAGE=words: more"}));
    }
    void aSyslogLineMayLackAll()
    {
        QCOMPARE(
            syslogOf("words without a name"),
            (QStringList{"PRIORITY=6", "SYSLOG_FACILITY=1", "MESSAGE=words without a name"}));
        QCOMPARE(
            syslogOf("<3>name:words"),
            (QStringList{"PRIORITY=3", "SYSLOG_FACILITY=0", "MESSAGE=name:words"}));
        QCOMPARE(
            syslogOf("<bad>x"), (QStringList{"PRIORITY=6", "SYSLOG_FACILITY=1", "MESSAGE=<bad>x"}));
        QCOMPARE(
            syslogOf("<99999>x"),
            (QStringList{"PRIORITY=6", "SYSLOG_FACILITY=1", "MESSAGE=<99999>x"}));
        QCOMPARE(syslogOf(""), (QStringList{"PRIORITY=6", "SYSLOG_FACILITY=1", "MESSAGE="}));
        QCOMPARE(
            syslogOf(QByteArray("<6>a: b\0c", 9)),
            (QStringList{
                "PRIORITY=6", "SYSLOG_FACILITY=0", "SYSLOG_IDENTIFIER=a", "SYSLOG_RAW=<6>a: b",
                "MESSAGE=b"}));
    }
    void aNativeDatagramHasEntriesOfFields()
    {
        const auto entries = nativeOf(
            "MESSAGE=one\nPRIORITY=4\nOWN_FIELD=a=b\n\n# a remark\n" +
            binary("MESSAGE", "two\nlines") + "OWN_FIELD=x");
        QCOMPARE(entries.size(), 2);
        QCOMPARE(texts(entries.at(0)), (QStringList{"MESSAGE=one", "PRIORITY=4", "OWN_FIELD=a=b"}));
        QCOMPARE(texts(entries.at(1)), (QStringList{"MESSAGE=two\nlines", "OWN_FIELD=x"}));
    }
    void nobodySaysWhatOnlyTheKernelKnows()
    {
        const auto entries = nativeOf(
            "_UID=0\n_SYSTEMD_UNIT=other.service\n__CURSOR=x\nlower=1\n1ST=1\n=1\nMESSAGE=m\n" +
            QByteArray(65, 'A') + "=1\n");
        QCOMPARE(entries.size(), 1);
        QCOMPARE(texts(entries.first()), QStringList{"MESSAGE=m"});
    }
    void whatIsDamagedIsLeftOut()
    {
        QVERIFY(nativeOf("").isEmpty());
        QVERIFY(nativeOf("\n\n").isEmpty());
        QVERIFY(nativeOf("MESSAGE").isEmpty());
        QVERIFY(nativeOf("MESSAGE\n\x01\x00").isEmpty());
        QByteArray tooLong = binary("MESSAGE", "words");
        tooLong[8] = '\x7f';
        QVERIFY(nativeOf(tooLong).isEmpty());
        QByteArray huge = binary("MESSAGE", "words");
        huge[15] = '\x7f';
        QVERIFY(nativeOf(huge).isEmpty());
        QCOMPARE(texts(nativeOf("A=1\nMESSAGE\n").value(0)), QStringList{"A=1"});
    }
    void aDatagramHasOnlySoManyEntries()
    {
        QCOMPARE(nativeOf(QByteArray("A=\n\n").repeated(1'000'000)).size(), kMostEntries);
    }
    void aStreamSaysFirstWhoSpeaks()
    {
        QVERIFY(!readStreamHead("name\nunit.service\n4\n1\n0\n0\n"));
        const auto head = readStreamHead("name\nunit.service\n4\n1\n0\n0\n0\n<3>words\n");
        QVERIFY(head);
        QCOMPARE(head->identifier, "name");
        QCOMPARE(head->unit, "unit.service");
        QCOMPARE(head->size, 28);
        QCOMPARE(readStreamLine(*head, "<3>words").priority, 3);
        QCOMPARE(readStreamLine(*head, "<3>words").text, "words");
        QCOMPARE(readStreamLine(*head, "<9>words").text, "<9>words");
        QCOMPARE(readStreamLine(*head, "words").priority, 4);
        QCOMPARE(readStreamLine(*head, "<3>words \r").text, "words");
        StreamHead plain = *head;
        plain.levelPrefix = false;
        QCOMPARE(readStreamLine(plain, "<3>words").text, "<3>words");
    }
    void tooMuchIsCounted()
    {
        RateLimit limit;
        const RateLimit::Rule rule{1'000'000, 3};
        const QByteArray unit = "a.service";
        for (int i = 0; i < 3; ++i)
            QVERIFY(limit.test(unit, rule, 6, 1000).passes);
        for (int i = 0; i < 5; ++i)
            QVERIFY(!limit.test(unit, rule, 6, 2000).passes);
        // Another unit, and what is more urgent, have counts of their own.
        QVERIFY(limit.test("b.service", rule, 6, 2000).passes);
        QVERIFY(limit.test(unit, rule, 3, 2000).passes);
        QVERIFY(!limit.test(unit, rule, 5, 2000).passes); // notice counts with info
        const auto later = limit.test(unit, rule, 6, 2'000'000);
        QVERIFY(later.passes);
        QCOMPARE(later.suppressed, 6u);
        QCOMPARE(limit.test(unit, rule, 6, 2'000'001).suppressed, 0u);
        // Who is forgotten leaves its count, and begins anew.
        while (limit.test(unit, rule, 6, 2'000'002).passes) {
        }
        QCOMPARE(limit.forget(unit), 1u);
        QCOMPARE(limit.forget(unit), 0u);
        QVERIFY(limit.test(unit, rule, 6, 2'000'003).passes);
        // Without an interval or a burst there is no limit.
        for (int i = 0; i < 100; ++i)
            QVERIFY(limit.test(unit, {0, 3}, 7, 1000).passes);
    }
    void whoHasRoomMaySayMore()
    {
        constexpr quint64 mib = 1024 * 1024; // the table of journald.conf(5)
        QCOMPARE(burstWith(1000, 0), 1000u);
        QCOMPARE(burstWith(1000, mib), 1000u);
        QCOMPARE(burstWith(1000, 16 * mib), 2000u);
        QCOMPARE(burstWith(1000, 256 * mib), 3000u);
        QCOMPARE(burstWith(1000, 4096 * mib), 4000u);
    }
};

QD_TEST_MAIN(TestLogMessages)
#include "tst_log_messages.moc"
