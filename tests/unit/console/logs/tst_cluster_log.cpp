// SPDX-License-Identifier: GPL-3.0-or-later
// One log over the nodes of an invented cluster: as a reading, as a script's lines, as `qdctl
// journal`.
#include "console/cli/core/applets.h"
#include "console/cli/core/program.h"
#include "console/client/logs/cluster_log.h"
#include "console/client/logs/log_lines.h"
#include "console/client/offline/demo_client.h"
#include "tests/support/proof.h"

#include <QJsonDocument>
#include <QJsonObject>
#include <QTemporaryDir>

using namespace qd;
using namespace qd::logs;
using demo::DemoClient;

namespace {

/// What a log has told so far.
struct Heard {
    ClusterLog log;
    QList<LogLine> lines;
    std::optional<Error> ended;

    explicit Heard(session::Client &client, const JournalQuery &query, const LogPosition &from = {})
        : log(client, query, from)
    {
        QObject::connect(&log, &ClusterLog::arrived, &log, [this](const QList<LogLine> &more) {
            lines += more;
        });
        QObject::connect(
            &log, &ClusterLog::ended, &log, [this](const Error &error) { ended = error; });
        log.start();
    }
    bool isInOrder() const
    {
        return std::is_sorted(lines.begin(), lines.end(), [](const auto &one, const auto &other) {
            return one.record.realtimeUs < other.record.realtimeUs;
        });
    }
    QSet<QString> nodes() const
    {
        QSet<QString> out;
        for (const LogLine &line : lines)
            out.insert(line.node.name);
        return out;
    }
    QStringList cursors() const
    {
        QStringList out;
        for (const LogLine &line : lines)
            out.append(line.node.name + QString::fromLatin1(line.record.cursor));
        return out;
    }
};

JournalLine lineOf(const QString &unit, const QString &message)
{
    JournalLine out;
    out.time = demo::DemoData::moment().addSecs(5);
    out.unit = unit;
    out.identifier = QStringLiteral("hello");
    out.pid = 7;
    out.message = message;
    return out;
}

/// qdctl with that cluster.
struct Shell {
    std::shared_ptr<DemoClient> client = std::make_shared<DemoClient>(QStringLiteral("normal"));
    QByteArray out;
    QByteArray err;
    int status = -1;
    cli::Output output{
        [this](const QByteArray &bytes) { out += bytes; },
        [this](const QByteArray &bytes) { err += bytes; }, false};
    std::unique_ptr<cli::Program> program;

    void start(const QString &line)
    {
        out.clear();
        err.clear();
        status = -1;
        program = std::make_unique<cli::Program>(
            cli::applets(), output, [this](const QString &, const QString &) {
                return Result<cli::Opened>(cli::Opened{client, QStringLiteral("deck"), 1});
            });
        QObject::connect(
            program.get(), &cli::Program::finished, program.get(), [this](int s) { status = s; });
        program->run(line.split(QLatin1Char(' ')));
    }
    int run(const QString &line)
    {
        start(line);
        return QTest::qWaitFor([this] { return status >= 0; }, 10'000) ? status : -1;
    }
    QByteArrayList lines() const { return out.trimmed().split('\n'); }
};

} // namespace

class TestClusterLog : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void allNodesAreOneLog()
    {
        DemoClient client(QStringLiteral("normal"));
        Heard all(client, {});
        QTRY_VERIFY(all.ended.has_value());
        QCOMPARE(all.ended->code, QString());
        QVERIFY(all.isInOrder());
        QCOMPARE(all.nodes().size(), 3);
        JournalQuery query;
        query.lines = 100;
        Heard last(client, query);
        QTRY_VERIFY(last.ended.has_value());
        QCOMPARE(last.cursors(), all.cursors().mid(all.lines.size() - 100));
        query.newestFirst = true;
        Heard back(client, query);
        QTRY_VERIFY(back.ended.has_value());
        QStringList turned = back.cursors();
        std::reverse(turned.begin(), turned.end());
        QCOMPARE(turned, last.cursors());
    }

    void aReadingGoesOnWithoutLossOrRepetition()
    {
        DemoClient client(QStringLiteral("normal"));
        Heard all(client, {});
        QTRY_VERIFY(all.ended.has_value());
        JournalQuery some;
        some.lines = 370;
        LogPosition at;
        at.others.timeUs = 1;
        QStringList together;
        for (int part = 0; together.size() < all.lines.size() && part < 100; ++part) {
            Heard next(client, some, at);
            QTRY_VERIFY(next.ended.has_value());
            together += next.cursors();
            at = LogPosition::parse(next.log.position().text()).value_or(LogPosition());
        }
        QCOMPARE(together, all.cursors());
    }

    void whoFollowsHearsAllNodesAndTheirLoss()
    {
        DemoClient client(QStringLiteral("normal"));
        JournalQuery query;
        query.units = QStringList{QStringLiteral("hello.service")};
        query.lines = 5;
        query.follow = true;
        Heard heard(client, query);
        QTRY_COMPARE(heard.lines.size(), 5);
        client.log(lineOf(QStringLiteral("hello.service"), QStringLiteral("new")));
        client.log(lineOf(QStringLiteral("dns.service"), QStringLiteral("not this")));
        QTRY_COMPARE(heard.lines.size(), 6);
        QCOMPARE(heard.lines.last().record.value("MESSAGE"), QByteArray("new"));
        client.loseConnection(QStringLiteral("gone"));
        QCOMPARE(heard.log.sources().first().state, LogSource::State::Away);
        client.log(lineOf(QStringLiteral("hello.service"), QStringLiteral("meanwhile")));
        client.connectAgain(QStringLiteral("node-2"));
        QTRY_COMPARE(heard.lines.size(), 7);
        QCOMPARE(heard.lines.last().record.value("MESSAGE"), QByteArray("meanwhile"));
        QVERIFY(!heard.ended);
    }

    void aLostNodeIsMissingAndTheOthersAreThere()
    {
        Shell shell;
        Node lost = shell.client->data().nodes.last();
        lost.state = Node::State::Lost;
        shell.client->setNode(lost);
        QCOMPARE(shell.run(QStringLiteral("journal -n 20")), 0);
        QCOMPARE(shell.lines().size(), 20);
        QVERIFY(!shell.out.contains(lost.name.toUtf8()));
        QCOMPARE(
            QString::fromUtf8(shell.err),
            QStringLiteral("-- Cannot reach %1. Its entries are missing. --\n").arg(lost.name));
        QCOMPARE(shell.run(QStringLiteral("journal -n 20 --node ") + lost.name), 3);
        QCOMPARE(shell.run(QStringLiteral("journal --node nobody")), 1);
        QCOMPARE(shell.err, QByteArray("qdctl: Unknown node \"nobody\".\n"));
    }

    void itTakesJournalctlsOptions()
    {
        QD_PROVES("F63");
        Shell shell;
        QCOMPARE(shell.run(QStringLiteral("journal hello -n 3 -o cat")), 0);
        QCOMPARE(shell.lines().size(), 3);
        QCOMPARE(shell.run(QStringLiteral("journal -u hello -n -p err -o json")), 0);
        for (const QByteArray &line : shell.lines())
            QCOMPARE(QJsonDocument::fromJson(line)[QLatin1String("PRIORITY")].toString(), "3");
        QCOMPARE(shell.run(QStringLiteral("journal -g SLOW -n 5")), 0);
        QCOMPARE(shell.out, QByteArray("-- No entries --\n"));
        QCOMPARE(shell.run(QStringLiteral("journal -F _SYSTEMD_UNIT --node node-2")), 0);
        QVERIFY(shell.lines().contains("hello.service"));
        QCOMPARE(shell.run(QStringLiteral("journal --list-boots --node node-1 --utc")), 0);
        QVERIFY(shell.lines().first().startsWith("IDX BOOT ID"));
        QCOMPARE(shell.run(QStringLiteral("journal --disk-usage --node node-1")), 0);
        QVERIFY(shell.out.startsWith("Archived and active journals take up "));
        QCOMPARE(shell.run(QStringLiteral("journal -xe --no-pager -o cat")), 0);
        QCOMPARE(shell.lines().size(), 1000);
        QCOMPARE(shell.run(QStringLiteral("journal --system -lm -b all -n 2 -o cat")), 0);
        QCOMPARE(shell.lines().size(), 2);
        QCOMPARE(shell.run(QStringLiteral("journal -n 4 -o cat --show-cursor")), 0);
        QVERIFY(shell.lines().last().startsWith("-- cursor: "));
        const QString cursor = QString::fromLatin1(shell.lines().last().mid(11));
        QCOMPARE(shell.run(QStringLiteral("journal --after-cursor ") + cursor), 0);
        QCOMPARE(shell.out, QByteArray("-- No entries --\n"));
    }

    void aFileRemembersHowFarItCame()
    {
        QTemporaryDir dir;
        const QString file = dir.filePath(QStringLiteral("place"));
        Shell shell;
        const QString line = QStringLiteral("journal -q -o cat --cursor-file ") + file;
        QCOMPARE(shell.run(line + QStringLiteral(" -n 4")), 0);
        QCOMPARE(shell.lines().size(), 4);
        QCOMPARE(shell.run(line), 0);
        QCOMPARE(shell.out, QByteArray());
        shell.client->log(lineOf(QStringLiteral("hello.service"), QStringLiteral("meanwhile")));
        QCOMPARE(shell.run(line), 0);
        QCOMPARE(shell.out, QByteArray("meanwhile\n"));
        // Who follows notes it, too, when somebody ends that.
        shell.start(line + QStringLiteral(" -f"));
        shell.client->log(lineOf(QStringLiteral("hello.service"), QStringLiteral("live")));
        QTRY_COMPARE(shell.out, QByteArray("live\n"));
        shell.program->interrupt();
        QTRY_COMPARE(shell.status, 0);
        QCOMPARE(shell.run(line), 0);
        QCOMPARE(shell.out, QByteArray());
        QCOMPARE(shell.run(QStringLiteral("journal --cursor-file ") + dir.path()), 1);
        QVERIFY(shell.err.startsWith("qdctl: Cannot read "));
    }

    void aWrongOptionIsSaid_data()
    {
        QTest::addColumn<QString>("line");
        QTest::addColumn<QString>("complaint");
        const auto row = [](const char *line, const char *complaint) {
            QTest::newRow(line) << QString::fromLatin1(line) << QString::fromLatin1(complaint);
        };
        row("journal --since tomorrowish", "Invalid time \"tomorrowish\"");
        row("journal -p loud", "Invalid priority \"loud\"");
        row("journal --facility daemon,nobody",
            "Unknown facility \"nobody\". Available: kern, user");
        row("journal --lines=x", "Invalid --lines \"x\"; expected an integer or all");
        row("journal -r -f", "--reverse and --follow cannot be combined.");
        row("journal --since now --until yesterday", "--since is later than --until.");
        row("journal --after-cursor x", "Invalid journal cursor \"x\".");
        row("journal -o long", "Invalid --output \"long\"; expected one of short");
        row("journal --cursor x --cursor-file y",
            "--cursor, --after-cursor and --cursor-file cannot");
    }
    void aWrongOptionIsSaid()
    {
        QFETCH(QString, line);
        QFETCH(QString, complaint);
        Shell shell;
        QCOMPARE(shell.run(line), 2);
        QVERIFY2(shell.err.contains(complaint.toUtf8()), shell.err.constData());
    }

    void aScriptAsksInItsOwnWords()
    {
        const auto query = queryFrom(
            {{QStringLiteral("units"), QStringLiteral("web-*")},
             {QStringLiteral("priority"), QStringLiteral("warning")},
             {QStringLiteral("since"), QStringLiteral("@5")},
             {QStringLiteral("lines"), 3}},
            10'000'000);
        QVERIFY(query.has_value());
        QCOMPARE(query->units, QStringList{QStringLiteral("web-*")});
        QCOMPARE(query->priorityTo, 4);
        QCOMPARE(query->sinceUs, 5'000'000);
        const auto wrong = queryFrom({{QStringLiteral("until"), QStringLiteral("x")}}, 0);
        QCOMPARE(wrong.error().code, code::badInput);
    }
};

QD_TEST_MAIN(TestClusterLog)
#include "tst_cluster_log.moc"
