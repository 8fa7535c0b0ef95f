// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/fleetctl/commands.h"
#include "console/cli/fleetctl/http_fleetd.h"
#include "console/cli/fleetctl/remote_run.h"
#include "tests/support/proof.h"

#include <QJsonDocument>
#include <QJsonObject>
#include <QTemporaryDir>

using namespace qd;
using namespace qd::fleetctl;

namespace {

/// Answers with what the test has laid down, by path; a page that is put there stays, as it would
/// once the machines have done their part. Notes what it was given.
class FakeFleetd : public Fleetd {
public:
    FakeFleetd(QMap<QString, QByteArray> &pages, QStringList &given)
        : m_pages(pages)
        , m_given(given)
    {
    }
    Result<Reply>
    ask(const QByteArray &method, const QString &path, const QByteArray &body) override
    {
        if (method != "PUT")
            return Reply{m_pages.contains(path) ? 200 : 404, m_pages.value(path)};
        QJsonObject unit = QJsonDocument::fromJson(m_pages.value(path)).object();
        const QJsonObject wish = QJsonDocument::fromJson(body).object();
        const QString desired = wish.value(QLatin1String("desiredState")).toString();
        m_given.append(path.section(u'/', -1) + u' ' + desired);
        for (auto it = wish.begin(); it != wish.end(); ++it)
            unit.insert(it.key(), it.value());
        unit.insert(QStringLiteral("currentState"), desired);
        m_pages.insert(path, QJsonDocument(unit).toJson());
        return Reply{204, {}};
    }

private:
    QMap<QString, QByteArray> &m_pages;
    QStringList &m_given;
};

/// Notes what it is asked.
class FakeView : public UnitView {
public:
    explicit FakeView(QStringList &asked)
        : m_asked(asked)
    {
    }
    int status(const StoredUnit &unit) override
    {
        m_asked.append(QStringLiteral("status %1 on %2").arg(unit.name, unit.machineId));
        return unit.name == QLatin1String("ill.service") ? 3 : 0;
    }
    int journal(const StoredUnit &unit, const JournalWish &wish) override
    {
        m_asked.append(
            QStringLiteral("journal %1 %2 %3 %4")
                .arg(unit.name)
                .arg(wish.lines)
                .arg(wish.follow ? QStringLiteral("follow") : QStringLiteral("stop"), wish.output));
        return 0;
    }

private:
    QStringList &m_asked;
};

} // namespace

class TestFleetctl : public QObject {
    Q_OBJECT

    QMap<QString, QByteArray> m_pages;
    QStringList m_out;
    QStringList m_err;
    QStringList m_asked;
    QStringList m_given;

    void
    lay(const char *name, const char *state, const QByteArray &options = "[]",
        const QByteArray &desired = {})
    {
        m_pages.insert(
            QStringLiteral("/units/") + QLatin1String(name),
            QByteArray("{\"name\":\"") + name + "\",\"machineID\":\"m1\",\"currentState\":\"" +
                state + "\",\"desiredState\":\"" + desired + "\",\"options\":" + options + '}');
    }
    static void write(const QString &path, const QByteArray &text)
    {
        QFile file(path);
        QVERIFY(file.open(QIODevice::WriteOnly) && file.write(text) == text.size());
    }
    int fleetctl(const char *line)
    {
        m_out.clear();
        m_err.clear();
        m_asked.clear();
        m_given.clear();
        const Streams streams{
            [this](const QString &text) { m_out.append(text); },
            [this](const QString &text) { m_err.append(text); }};
        return run(
            QString::fromLatin1(line).split(QLatin1Char(' ')), streams,
            [this](const Flags &, Ssh &) -> Result<Cluster> {
                return Cluster{
                    std::make_unique<FakeFleetd>(m_pages, m_given),
                    std::make_unique<FakeView>(m_asked)};
            });
    }

private Q_SLOTS:
    void init()
    {
        m_pages.clear();
        m_pages.insert(QStringLiteral("/machines"), "{}");
        lay("hello.service", "launched");
        lay("ill.service", "launched");
        lay("idle.service", "inactive");
        lay("all.service", "launched",
            "[{\"section\":\"X-Fleet\",\"name\":\"Global\",\"value\":\"true\"}]");
    }

    void whatRunsNowhereHasNoStatusAndNoJournal_data()
    {
        QTest::addColumn<QString>("sentence");
        const auto row = [](const char *line, const char *sentence) {
            QTest::newRow(line) << QString::fromLatin1(sentence);
        };
        row("status nobody", "Unit nobody.service does not exist.");
        row("status all", "Unable to determine status of global unit all.service.");
        row("status idle", "Unit idle.service does not appear to be loaded.");
        row("journal nobody", "Unit nobody.service does not exist.");
        row("journal all", "Unable to retrieve journal of global unit all.service.");
        row("journal idle", "Unit idle.service does not appear to be running.");
        row("journal hello idle", "One unit file must be provided.");
    }
    void whatRunsNowhereHasNoStatusAndNoJournal()
    {
        QFETCH(QString, sentence);
        QCOMPARE(fleetctl(QTest::currentDataTag()), 1);
        QCOMPARE(m_err, QStringList{sentence});
        QCOMPARE(m_asked, QStringList());
    }

    void severalStatusesEndWithTheFirstThatIsNotWell()
    {
        QCOMPARE(fleetctl("status hello ill hello"), 3);
        QCOMPARE(m_asked, (QStringList{"status hello.service on m1", "status ill.service on m1"}));
        QCOMPARE(m_out, QStringList{QString()}); // between the two
    }

    void aJournalHasTenLinesUnlessItIsSaid()
    {
        fleetctl("journal hello");
        QCOMPARE(m_asked, QStringList{"journal hello.service 10 stop "});
        fleetctl("journal --lines 20 -f --output=cat hello");
        QCOMPARE(m_asked, QStringList{"journal hello.service 20 follow cat"});
        QCOMPARE(fleetctl("journal --lines many hello"), 2);
    }

    void sshSaysWhyItGoesNowhere_data()
    {
        QTest::addColumn<QString>("sentence");
        const auto row = [](const char *line, const char *sentence) {
            QTest::newRow(line) << QString::fromLatin1(sentence);
        };
        row("ssh", "Unable to proceed: one machine or unit must be provided");
        row("ssh --unit=hello --machine=m1",
            "Both machine and unit flags provided, please specify only one.");
        row("ssh nobody", "Unable to proceed: could not find matching unit or machine");
        row("ssh idle", "Unable to proceed: could not find matching unit or machine");
        row("ssh --machine=m", "Unable to proceed: found more than one machine");
        row("ssh --unit all", "Unable to proceed: global units unsupported");
        row("ssh m1",
            "Unable to proceed: ambiguous argument, both machine and unit found for `m1`.\n"
            "Please specify one with --machine or --unit.");
    }
    void sshSaysWhyItGoesNowhere()
    {
        QFETCH(QString, sentence);
        m_pages.insert(
            QStringLiteral("/machines"), "{\"machines\":[{\"id\":\"m1\",\"primaryIP\":\"::1\"},"
                                         "{\"id\":\"m2\",\"primaryIP\":\"::2\"}]}");
        lay("m1.service", "launched");
        m_pages[QStringLiteral("/units/idle.service")].replace("m1", "");
        QCOMPARE(fleetctl(QTest::currentDataTag()), 1);
        QCOMPARE(m_err, QStringList{sentence});
    }

    void whoHasNoAgentIsSentToTheGuide()
    {
        QD_PROVES("F23");
        qunsetenv("SSH_AUTH_SOCK");
        m_pages.insert(
            QStringLiteral("/machines"), "{\"machines\":[{\"id\":\"m1\",\"primaryIP\":\"::1\"}]}");
        QCOMPARE(fleetctl("ssh hello ls -l"), 1); // -l is for ls
        QCOMPARE(
            m_err.value(0),
            QStringLiteral(
                "Failed building SSH client: SSH_AUTH_SOCK environment variable is not set. Verify "
                "ssh-agent is running. See https://github.com/coreos/fleet/blob/master/"
                "Documentation/using-the-client.md for help."));
    }

    void sshsTroublesHaveTheOriginalsWords()
    {
        const auto text = [](const QString &code) {
            return sshTrouble({code, QStringLiteral("why"), {}, nullptr}, "h:22");
        };
        QCOMPARE(
            text(code::denied),
            QStringLiteral("ssh: handshake failed: ssh: unable to authenticate, attempted methods "
                           "[none publickey], no supported methods remain"));
        QCOMPARE(text(ssh::codeHostKey), QStringLiteral("ssh: handshake failed: why"));
        QCOMPARE(text(code::unreachable), QStringLiteral("dial tcp h:22: why"));
        QCOMPARE(text(code::deadline), QStringLiteral("why"));
    }

    void aNewHostKeyIsAQuestion()
    {
        const ssh::HostKey key{
            ssh::hostText("10.0.0.1", 2222), ssh::algorithmText("ssh-rsa"), "84:16"};
        QCOMPARE(
            ssh::trustQuestion(key),
            QStringLiteral("The authenticity of host '[10.0.0.1]:2222' can't be established.\n"
                           "RSA key fingerprint is 84:16.\n"
                           "Are you sure you want to continue connecting (yes/no)? "));
        QVERIFY(ssh::isYes("Yes\r") && ssh::isYes("y") && !ssh::isYes("") && !ssh::isYes("no"));
        QCOMPARE(ssh::hostText("10.0.0.1", 22), QStringLiteral("10.0.0.1"));
        QCOMPARE(ssh::algorithmText("ecdsa-sha2-nistp256"), QStringLiteral("ECDSA"));
        QCOMPARE(ssh::algorithmText("ssh-ed25519"), QStringLiteral("ssh-ed25519"));
    }

    void whatHasNoEffectIsWarnedOf()
    {
        QD_PROVES("F39", "F40");
        const QTemporaryDir folder;
        const QString path = folder.filePath(QStringLiteral("all.service"));
        write(
            path,
            "[Service]\nExecStart=/bin/true\n[X-Fleet]\nGlobal=true\nMachineMetadata=role=web\n"
            "Replaces=a*\nReplaces=b*\nRunOnce=no\nConditionMachineID=1\n");
        QCOMPARE(fleetctl(("submit " + path.toLatin1()).constData()), 0);
        QVERIFY(m_pages.contains(QStringLiteral("/units/all.service")));
        QCOMPARE(
            m_err,
            (QStringList{
                "WARNING: Unit all.service: Replaces has no effect together with Global=true",
                "WARNING: Unit all.service: unrecognized requirement in [X-Fleet] section: "
                "\"ConditionMachineID\""}));
    }

    void aNameWithoutItsTypeMeansTheFileOfTheService()
    {
        QD_PROVES("F27", "F40");
        const QTemporaryDir folder;
        const QString path = folder.filePath(QStringLiteral("new"));
        write(path, "a program of that name");
        write(
            path + QStringLiteral(".service"), "[Service]\nExecStart=/bin/true\n"
                                               "[X-Fleet]\nX-Conflicts=a*\nConflict=b*\n");
        QCOMPARE(fleetctl(("submit " + path.toLatin1()).constData()), 0);
        QVERIFY(m_pages.value(QStringLiteral("/units/new.service")).contains("/bin/true"));
        QCOMPARE(
            m_err, (QStringList{
                       "WARNING: Unit new.service: deprecated option X-Conflicts, use Conflicts",
                       "WARNING: Unit new.service: unrecognized requirement in [X-Fleet] "
                       "section: \"Conflict\""}));
        write(path + QStringLiteral(".service"), "[Service\nExecStart=/bin/true\n");
        QCOMPARE(fleetctl(("submit " + path.toLatin1()).constData()), 1);
        QVERIFY(m_err.value(0).startsWith(QStringLiteral("Error creating units: failed getting "
                                                         "Unit(%1.service) from file: line 1: ")
                                              .arg(path)));
        QCOMPARE(fleetctl("start nowhere"), 1);
        QCOMPARE(
            m_err, QStringList{"Error creating units: unable to find Unit(nowhere.service) in "
                               "Registry or on filesystem"});
    }

    void whatIsReplacedGoesOnAsItWas()
    {
        QD_PROVES("F50");
        const QTemporaryDir folder;
        const QString path = folder.filePath(QStringLiteral("hello.service"));
        write(path, "[Service]\nExecStart=/bin/true\n");
        lay("hello.service", "launched", "[]", "launched");
        QCOMPARE(fleetctl(("submit " + path.toLatin1()).constData()), 0);
        QCOMPARE(m_given, QStringList());
        QCOMPARE(
            m_err, QStringList{
                       "WARNING: Unit hello.service in registry differs from local unit "
                       "file " +
                       path});
        QCOMPARE(fleetctl(("submit --replace " + path.toLatin1()).constData()), 0);
        QCOMPARE(m_given, QStringList{"hello.service launched"});
    }

    void aRestartStopsAndStarts()
    {
        QCOMPARE(fleetctl("restart hello"), 0);
        QCOMPARE(m_given, (QStringList{"hello.service loaded", "hello.service launched"}));
        lay("hello.service", "loaded");
        QCOMPARE(fleetctl("restart hello"), 0);
        QCOMPARE(m_given, QStringList{"hello.service launched"});
        QCOMPARE(fleetctl("restart idle"), 1);
        QCOMPARE(m_err, QStringList{"Unable to restart unit idle.service in state inactive"});
    }

    void nothingToDoIsSaidAndIsNoFailure()
    {
        for (const char *const line : {"submit", "start", "stop", "restart", "unload", "destroy"}) {
            QCOMPARE(fleetctl(line), 0);
            QCOMPARE(m_err, QStringList{"No units given"});
        }
        for (const char *const line :
             {"stop helo", "restart helo", "unload helo", "destroy helo"}) {
            QCOMPARE(fleetctl(line), 0);
            QCOMPARE(m_err, QStringList{"Units not found in registry"});
        }
    }

    void whoWaitsHearsThatAnotherWantsSomethingElse()
    {
        // It is not there any more when the wish has been heard, and then another's wish stands.
        class Rival : public FakeFleetd {
        public:
            using FakeFleetd::FakeFleetd;
            QByteArray last;
            int looks = 0;
            Result<Reply>
            ask(const QByteArray &method, const QString &, const QByteArray &) override
            {
                if (method == "PUT")
                    return Reply{204, {}};
                const bool isMine = ++looks < 4; // two before the wish, one after it
                const QByteArray desired = looks < 3 ? "inactive" : isMine ? "launched" : last;
                return Reply{
                    desired.isEmpty() ? 404 : 200,
                    "{\"name\":\"x.service\",\"currentState\":\"inactive\",\"desiredState\":\"" +
                        desired + "\"}"};
            }
        };
        const auto startAgainst = [this](const char *last) {
            m_err.clear();
            const Streams streams{
                [](const QString &) {}, [this](const QString &text) { m_err.append(text); }};
            return run({"start", "x"}, streams, [&](const Flags &, Ssh &) -> Result<Cluster> {
                auto rival = std::make_unique<Rival>(m_pages, m_given);
                rival->last = last;
                return Cluster{std::move(rival), std::make_unique<FakeView>(m_asked)};
            });
        };
        QCOMPARE(startAgainst("loaded"), 1);
        QCOMPARE(
            m_err, QStringList{"Error waiting for units: another client changed the desired state "
                               "of unit x.service to loaded"});
        QCOMPARE(startAgainst(""), 1);
        QCOMPARE(
            m_err,
            QStringList{"Error waiting for units: unit x.service was destroyed by another client"});
    }

    void whoeverIsNoFleetdGivesNoEmptyList()
    {
        m_pages.remove(QStringLiteral("/machines"));
        QCOMPARE(fleetctl("list-machines"), 1);
        QCOMPARE(
            m_err, QStringList{"Error retrieving list of active machines: googleapi: got HTTP "
                               "response code 404"});
        // As one named the cluster before fleet had an API.
        QCOMPARE(fleetdAt(QUrl("http://10.0.2.15:4001")), QUrl("http://10.0.2.15:49153"));
        QCOMPARE(fleetdAt(QUrl("http://10.0.2.15:8080")), QUrl("http://10.0.2.15:8080"));
    }

    void aNumberMustBeOne()
    {
        QCOMPARE(fleetctl("start --block-attempts=many hello"), 2);
        QCOMPARE(m_err.value(0), QStringLiteral("invalid argument \"many\" for --block-attempts"));
    }

    void aWordStaysOneWordForAShell()
    {
        QCOMPARE(shellWord("hello@1.service"), QStringLiteral("hello@1.service"));
        QCOMPARE(shellWord("dev-\\x2d.mount"), QStringLiteral("'dev-\\x2d.mount'"));
        QCOMPARE(shellWord("it's"), QStringLiteral("'it'\\''s'"));
        QCOMPARE(shellWord(""), QStringLiteral("''"));
    }
};

QD_TEST_MAIN(TestFleetctl)
#include "tst_fleetctl.moc"
