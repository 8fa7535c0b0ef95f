// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/service/machines.h"
#include "agent/containers/tracing/activity.h"
#include "shared/protocol/api/json_lines.h"
#include "shared/protocol/tracing/report.h"
#include "tests/support/proof.h"

#include <QJsonArray>
#include <QRandomGenerator>
#include <QTest>

using namespace qd;
using namespace qd::tracing;

namespace {

api::TraceRecord sampleRecord(const QString &type, const QString &name)
{
    api::TraceRecord record{.type = type, .cpu = 1, .pid = 3997, .vpid = 1, .ppid = 3990};
    record.timeUs = QDateTime(QDate(2015, 7, 5), QTime(11, 30, 19)).toMSecsSinceEpoch() * 1000 + 42;
    record.name = name;
    record.container = "ubuntu01";
    record.containerId = "0123456789ab";
    return record;
}

void addProcess(Snapshot &snapshot, int pid, int ppid, qint64 cpuMs, qint64 bytes, qint64 start = 1)
{
    ProcessTotals &process = snapshot.processes[pid];
    process.record = {.type = "process", .pid = pid, .ppid = ppid, .cpuMs = cpuMs, .bytes = bytes};
    process.startTicks = start;
}

QByteArray probeLine(const QByteArray &data)
{
    return R"({"type": "printf", "data": ")" + data + "\"}\n";
}

/// A random expression over proc.pid, and whether it holds for 3997.
std::pair<QString, bool> randomExpression(QRandomGenerator &random, int depth)
{
    if (depth == 0) {
        const int bound = 3996 + random.bounded(3);
        const QList<std::pair<QString, bool>> all{{"<", 3997 < bound},  {"<=", 3997 <= bound},
                                                  {">", 3997 > bound},  {">=", 3997 >= bound},
                                                  {"=", 3997 == bound}, {"!=", 3997 != bound}};
        const auto &one = all[random.bounded(6)];
        return {"proc.pid" + one.first + QString::number(bound), one.second};
    }
    const auto a = randomExpression(random, depth - 1);
    const auto b = randomExpression(random, depth - 1);
    const auto c = randomExpression(random, 0);
    return {
        QStringLiteral("(%1 or not %2 and %3)").arg(a.first, b.first, c.first),
        a.second || (!b.second && c.second)};
}

} // namespace

class TestTraceRules : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void filtersSelectRecords()
    {
        QD_PROVES("T57");
        api::TraceRecord open = sampleRecord("open", "cat");
        open.target = "/etc/my file";
        for (const char *text :
             {"", "proc.name=cat and evt.type=open and container.name=ubuntu01",
              "proc.name in (ls, 'cat')", "fd.name contains \"my f\"", "fd.name exists",
              "not proc.args exists", "user.name = root\tand\r\nevt.failed=false", "fd.type=file"})
            QVERIFY2(parseFilter(text).value()(open), text);
        for (const char *text : {"proc.name!=cat", "container.name=host", "fd.port!=80"})
            QVERIFY2(!parseFilter(text).value()(open), text);
        api::TraceRecord connection = sampleRecord("connection", "http");
        connection.target = "10.0.0.2:4711->10.0.0.3:80";
        QVERIFY(
            parseFilter("fd.ip=10.0.0.3 and fd.port=4711 and fd.type=ipv4").value()(connection));
        QVERIFY(!parseFilter("fd.port!=80").value()(connection));
    }

    void badFiltersAreExplained()
    {
        QCOMPARE(
            parseFilter("proc.name ~ cat").error().text(),
            "filter error: unrecognized comparison operator after proc.name");
        for (const char *text :
             {"proc.nam=cat", "proc.name=", "(proc.name=a", "proc.name=a)", "proc.name=a b",
              "proc.pid=x", "proc.name<3", "evt.type=read", "proc.name in a", "proc.name=\"a",
              "proc.name=a and", "proc.name in (a,)"})
            QVERIFY2(!parseFilter(text), text);
        QCOMPARE(parseFilter(QString(100, u'(')).error().code, code::limit);
        QCOMPARE(parseFilter(QString(kMaxFilterLength + 1, u' ')).error().code, code::limit);
    }

    void randomFiltersAgreeWithTheirMeaning()
    {
        QRandomGenerator random(1);
        for (int round = 0; round < 300; ++round) {
            const auto expression = randomExpression(random, random.bounded(4));
            QCOMPARE(
                parseFilter(expression.first).value()(sampleRecord("open", "cat")),
                expression.second);
        }
    }

    void tablesHaveSysdigsLayout()
    {
        QD_PROVES("T58");
        QD_PROVES("T59");
        api::TraceFrame frame{.intervalMs = 1000};
        frame.records = {sampleRecord("process", "bash"), sampleRecord("connection", "http")};
        frame.records[0].cpuMs = 500;
        frame.records[1].bytes = 64082;
        Ranking cpu(chisels()[0], true);
        cpu.add(frame);
        cpu.add({.intervalMs = 1000});
        QCOMPARE(
            cpu.lines().join(u'\n'),
            "CPU%                Process             Host_pid            Container_pid       "
            "container.name\n" +
                QString(80, u'-') +
                "\n25.00%              bash                3997                1                   "
                "ubuntu01");
        Ranking net(chisels()[2], false);
        net.add(frame);
        QCOMPARE(net.lines().last(), "62.58KB             http                3997");
        QCOMPARE(net.json().keys(), (QStringList{"data", "info", "ts"}));
        QCOMPARE(net.json()["data"][0].toArray(), (QJsonArray{"http", "3997", 64082}));
        QCOMPARE(net.json()["info"][2]["is_key"].toBool(true), false);
        QCOMPARE(formatTraceBytes(1024), "1024B");
        QCOMPARE(formatTraceBytes(3 << 19), "1.50M");
    }

    void eventsHaveSysdigsLayout()
    {
        QD_PROVES("T60");
        api::TraceRecord event = sampleRecord("open", "cat");
        event.target = "/a\nb";
        event.result = 3;
        QCOMPARE(
            eventLine(7, event, false),
            "7 11:30:19.000042000 1 cat (3997) < open fd=3 name=/a\\nb");
        QCOMPARE(
            eventLine(7, event, true),
            "7 11:30:19.000042000 1 ubuntu01 (0123456789ab) cat (3997:1) "
            "< open fd=3 name=/a\\nb");
        event.type = "execve";
        event.command = "ls --color=auto";
        QCOMPARE(commandLine(event, true), "3990 11:30:19 root@ubuntu01) ls --color=auto");
    }

    void filesOfVersionOneAreRead()
    {
        const QByteArray line =
            R"({"version":1,"sources":["commands"],"records":[{"type":"execve","command":"ls"}]})";
        const auto frames = decodeTraceFile("\xef\xbb\xbf" + line + "\r\n\t" + line);
        QCOMPARE(frames.value().size(), 2);
        QCOMPARE(frames->last().records.first().command, "ls");
        QVERIFY(decodeTraceFile(line + '\n' + line.chopped(3)).error().text().startsWith("Line 2"));
        QCOMPARE(decodeTraceFile(R"({"version":2})").error().code, code::unsupported);
        QVERIFY(!decodeTraceFile("{}"));
        QVERIFY(!decodeTraceFile(""));
    }

    void aReapedChildIsNotCountedTwice()
    {
        Snapshot before;
        addProcess(before, 1, 0, 100, 1000);
        addProcess(before, 2, 1, 0, 500);
        addProcess(before, 3, 2, 900, 7000);
        before.sockets[9] = {1, "a->b", 100};
        Snapshot after;
        addProcess(after, 1, 0, 150, 1000 + 500 + 7000 + 20);
        addProcess(after, 3, 1, 10, 30, 2); // another process with the same PID
        after.sockets[9] = {1, "a->b", 400};
        QStringList rows;
        for (const Observed &one : activityBetween(before, after))
            rows += QStringLiteral("%1 %2 %3 %4")
                        .arg(one.record.type)
                        .arg(one.record.pid)
                        .arg(one.record.cpuMs)
                        .arg(one.record.bytes.value_or(-1));
        QCOMPARE(rows, (QStringList{"process 1 50 20", "process 3 10 30", "connection 1 0 300"}));
    }

    void probeOutputIsDecoded()
    {
        ProbeDecoder decoder;
        QVERIFY(!decoder.decode(probeLine("ready|")));
        QVERIFY(decoder.isReady);
        decoder.decode(probeLine(R"(arguments 1 0|\\x6c\\x73\\x00)"));
        decoder.decode(probeLine(R"(arguments 0 0|\\x78\\x00)"));
        decoder.decode(probeLine(R"(arguments 1 3|\\x2d\\x6c\\x00)"));
        const auto exec = decoder.decode(probeLine("execve 1 5 19 1 6 0 70 80 6|ls             "));
        QCOMPARE(exec.value().record.command, "ls -l");
        QCOMPARE(exec.value().pidNamespace, 80U);
        const auto open =
            decoder.decode(probeLine("open 0 5 19 1 6 0 7 8 -2|a|b            /\\n\xff"));
        QCOMPARE(open.value().record.name, "a|b");
        QCOMPARE(open.value().record.target, QString("/\n") + QChar(QChar::ReplacementCharacter));
        decoder.decode(R"({"type": "lost_events", "data": {"events": 12}})");
        QCOMPARE(decoder.lost, 12);
    }

    void onlyAContainerWithItsOwnUnitBecomesAMachine()
    {
        const Container docker{
            .id = "ab", .name = "_my_db.1", .runtime = "docker", .unit = "db.service"};
        QCOMPARE(containers::machineName(docker), "my-db-1");
        QVERIFY(containers::hasOwnUnit(docker, "0::/system.slice/docker-ab.scope\n"));
        QVERIFY(!containers::hasOwnUnit(docker, "0::/system.slice/db.service/ab\n"));
        QVERIFY(!containers::hasOwnUnit(docker, "1:name=systemd:/docker/ab\n0::/docker/ab\n"));
        const Container native{.runtime = "native", .unit = "c.service"};
        QVERIFY(containers::hasOwnUnit(native, "1:name=systemd:/x\n0::/a.slice/c.service/x\n"));
        QVERIFY(
            !containers::hasOwnUnit(native, "0::/system.slice/unitd.service/a.slice/c.service"));
    }
};

QD_TEST_MAIN(TestTraceRules)
#include "tst_trace_rules.moc"
