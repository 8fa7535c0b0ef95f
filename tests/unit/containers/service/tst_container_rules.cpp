// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/service/exit_events.h"
#include "agent/containers/service/lookup.h"
#include "agent/containers/service/request_checks.h"
#include "agent/containers/service/syntax.h"
#include "agent/node/events/engine/audit_rules.h"
#include "shared/protocol/api/json_lines.h"
#include "shared/protocol/api/methods/images.h"
#include "tests/support/proof.h"

#include <QRandomGenerator>
#include <QTest>

using namespace qd;
using namespace qd::containers;

namespace {

template <class T>
QString messageOf(const Result<T> &result)
{
    return result ? QStringLiteral("ok") : result.error().message;
}

Container row(const QString &id, const QString &name, const QString &node = "node-1")
{
    Container container;
    container.id = id;
    container.name = name;
    container.nodeName = node;
    return container;
}

QDateTime second(int number)
{
    return QDateTime::fromSecsSinceEpoch(1'000'000 + number, Qt::UTC);
}

Container exited(const QString &id, int status, int at)
{
    Container container = row(id, "web");
    container.image = "busybox";
    container.state = Container::State::Exited;
    container.exitCode = status;
    container.started = second(at - 1);
    container.finished = second(at);
    return container;
}

template <class Request, class Reply>
AuditRecord audited(const api::Method<Request, Reply> &method, const Request &request)
{
    QStringList fields;
    for (const api::Schema &field : api::Wire<Request>::schema().children)
        fields.append(field.field);
    AuditRecord record;
    record.action = method.name;
    events::describeRequest(record, api::toMap(request), fields, [](const QString &) {
        return QStringLiteral("named");
    });
    return record;
}

} // namespace

class TestContainerRules : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void volumes()
    {
        QVERIFY(*parseVolume("/srv//a b/../c/:/data/.:ro") == (Volume{"/srv/c", "/data", true}));
        QVERIFY(parseVolume("cache:/var/cache:rw")->isNamed());
        for (const char *bad :
             {"", "/a", "/a:b", "./a:/b", "..:/b", "/a:/", "/a:/x/../..", "/a:/b:z",
              "/a:/b:", ":/b", "-x:/b", "/a\n:/b", "/a:/b:ro:x"})
            QVERIFY2(!parseVolume(bad), bad);
        QCOMPARE(
            messageOf(parseVolume("./a:/b")),
            "Invalid volume source \"./a\": the path must be absolute.");
    }

    void ports()
    {
        QCOMPARE(parsePort("8080:80")->text(), "0.0.0.0:8080->80/tcp");
        QCOMPARE(parsePort("127.0.0.1:65535:1/udp")->text(), "127.0.0.1:65535->1/udp");
        for (const char *bad :
             {"", "80", "0:80", "80:65536", "+80:80", "080:80", " 80:80", "80:80/", "80:80/sctp",
              "80-90:80-90", "host:80:80", "1.2.3:80:80", "256.0.0.1:80:80", ":80:80"})
            QVERIFY2(!parsePort(bad), bad);
    }

    void environmentAndUsers()
    {
        QCOMPARE(parseEnvironment("A=b=c\n$d")->value, "b=c\n$d");
        QCOMPARE(parseEnvironment("A=")->name, "A");
        for (const QString &bad :
             QStringList{"SECRET", "=SECRET", "A B=SECRET", QString("A=SECRET") + QChar()}) {
            QVERIFY(!parseEnvironment(bad));
            QVERIFY(!messageOf(parseEnvironment(bad)).contains("SECRET"));
        }
        QCOMPARE(parseUser("nobody:65534")->group, "65534");
        for (const char *bad : {"", ":g", "u:", "a:b:c", "-u", "a b"})
            QVERIFY2(!parseUser(bad), bad);
    }

    void acceptedVolumesAreCleanAndParseToThemselves()
    {
        QRandomGenerator random(17);
        const QStringList pieces{"/", "/", "/", ":/", ":", ".", "..", "a", "b", ":ro", " "};
        const auto randomText = [&] {
            QString text;
            for (int count = random.bounded(6); count > 0; --count)
                text += pieces.at(random.bounded(int(pieces.size())));
            return text;
        };
        int accepted = 0;
        for (int round = 0; round < 20'000; ++round) {
            const QString source = randomText();
            const QString text = u'/' + source + ":/" + randomText();
            const auto volume = parseVolume(text);
            if (!volume)
                continue;
            ++accepted;
            QVERIFY2(
                !(volume->source + '/' + volume->target + '/').contains("/../"), qPrintable(text));
            const QString again =
                volume->source + ':' + volume->target + (volume->readOnly ? ":ro" : "");
            QVERIFY2(*parseVolume(again) == *volume, qPrintable(text));
        }
        QVERIFY(accepted > 500);
    }

    void aRunGetsDefaultsOrAnErrorThatNamesTheField()
    {
        const auto run = checkedRun({.image = "busybox"});
        QCOMPARE(
            QStringList({run->runtime, run->network, run->restart, run->pull}),
            QStringList({"native", "bridge", "no", "missing"}));
        const QList<std::pair<api::ContainerRun, QString>> cases{
            {{}, "image name is missing"},
            {{.image = "--privileged"}, "image name"},
            {{.image = "a\n"}, "image name"},
            {{.image = "a", .name = "../x"}, "container name"},
            {{.image = "a", .runtime = "rkt"}, "native, docker"},
            {{.image = "a", .command = {QString(kMaxArgumentBytes + 1, 'x')}}, "128 KiB"},
            {{.image = "a", .environment = QStringList(kMaxListEntries + 1, "A=1")}, "Too many"},
            {{.image = "a", .volumes = {"/a:/x", "b:/x/"}}, "same target"},
            {{.image = "a", .ports = {"80:80", "127.0.0.1:80:81"}}, "published twice"},
            {{.image = "a", .ports = {"80:80"}, .network = "host"}, "\"bridge\""},
            {{.image = "a", .workingDirectory = "tmp"}, "working directory"},
            {{.image = "a", .hostname = "a b"}, "host name"},
            {{.image = "a", .memoryBytes = 512}, "memory limit"},
            {{.image = "a", .cpuMillicores = -1}, "CPU limit"},
            {{.image = "a", .ports = {"53:53", "53:53/udp"}}, "ok"}};
        for (const auto &[request, expected] : cases)
            QVERIFY2(messageOf(checkedRun(request)).contains(expected), qPrintable(expected));
        QVERIFY(!checkAction({.verb = "explode"}));
        QVERIFY(!checkAction({.verb = "stop", .timeoutSeconds = -1}));
        QVERIFY(!checkExec({}));
        QVERIFY(!checkExec({.command = {"sh"}, .columns = 0}));
        QCOMPARE(generatedName("host:5000/a/web:1@sha256:00", "ab"), "web-ab");
        QCOMPARE(generatedName("a/", "ab"), "container-ab");
    }

    void anIdBeatsANameAndANameBeatsAPrefix()
    {
        const QList<Container> all{
            row("abcd01", "web"), row("abcd02", "web", "node-2"), row("beef01", "abcd01"),
            row("ffff01", "beef")};
        QCOMPARE(findContainer(all, "abcd01")->name, "web");
        QCOMPARE(findContainer(all, "beef")->id, "ffff01");
        QCOMPARE(findContainer(all, "ffff")->id, "ffff01");
        QCOMPARE(findContainer(all, "fff").error().code, code::notFound);
        QCOMPARE(findContainer(all, "abcd").error().code, code::badInput);
        QVERIFY(
            messageOf(findContainer(all, "web")).contains("abcd01 on node-1, abcd02 on node-2"));
    }

    void anUnreachableNodeLeavesANameUncertain()
    {
        const QList<Container> all{row("abcd01", "web")};
        const control::NodeFailure lost{"3", "node-3", {code::nodeUnreachable, {}, {}, nullptr}};
        const control::NodeFailure old{"4", "node-4", {code::unsupported, {}, {}, nullptr}};
        QVERIFY(findInCluster(all, {old}, "web", true));
        QVERIFY(findInCluster(all, {lost}, "web", false));
        QVERIFY(findInCluster(all, {lost}, "abcd", true));
        QCOMPARE(findInCluster(all, {lost}, "web", true).error().code, code::nodeUnreachable);
        QVERIFY(messageOf(findInCluster(all, {lost, old}, "db", false)).endsWith(": node-3."));
        QCOMPARE(findInCluster(all, {old}, "db", false).error().code, code::notFound);
    }

    void onlyUnexpectedFailuresBecomeEvents()
    {
        ExitEvents exits(second(10));
        Container ofUnit = exited("unit", 1, 20);
        ofUnit.unit = "web.service";
        exits.expectExit(exited("stopped", 0, 20));
        const QList<Container> all{exited("old", 1, 5),     exited("clean", 0, 20),
                                   exited("term", 143, 20), exited("stopped", 137, 20),
                                   exited("failed", 3, 20), ofUnit};
        const auto events = exits.observe(all, 0);
        QCOMPARE(events.size(), 1);
        QCOMPARE(events[0].message, "Container web (busybox) exited with status 3");
        QCOMPARE(exits.observe(all, ExitEvents::kContainerIntervalMs).size(), 0);
        QCOMPARE(exits.observe({exited("stopped", 1, 30)}, 0).size(), 1);
    }

    void failureEventsAreRateLimited()
    {
        ExitEvents exits(second(0));
        QCOMPARE(exits.observe({exited("a", 1, 2)}, 0).size(), 1);
        QCOMPARE(exits.observe({exited("a", 1, 4)}, 2'000).size(), 0);
        QCOMPARE(exits.observe({exited("a", 1, 700)}, 700'000).size(), 1);
        QList<Container> many;
        for (int i = 0; i < 50; ++i)
            many.append(exited(QString::number(i), 1, 800));
        QCOMPARE(exits.observe(many, 800'000).size(), ExitEvents::kMaxEventsPerWindow);
    }

    void theAuditLogHasTargetsButNoSecrets()
    {
        AuditRecord run = audited(
            api::kContainerRun, {.image = "db@sha256:00",
                                 .node = "node-2",
                                 .command = {"-pSECRET"},
                                 .environment = {"A=SECRET"},
                                 .volumes = {"/etc:/x"}});
        QCOMPARE(run.target + ' ' + run.details, "db@sha256:00 node=node-2 volumes=/etc:/x");
        events::describeResult(run, QCborMap{{"name", "db-1"}});
        QCOMPARE(
            run.target + ' ' + run.details, "db-1 image=db@sha256:00 node=node-2 volumes=/etc:/x");
        const AuditRecord exec = audited(
            api::kContainerExec,
            {"web", QString(32, 'a'), {"psql", "SECRET"}, {"A=SECRET"}, "root"});
        QCOMPARE(exec.target + ' ' + exec.details, "web node=named user=root command=psql");
        const AuditRecord login =
            audited(api::kImageLogin, {"me:SECRET@host:5000", "me", "SECRET"});
        QCOMPARE(login.target + ' ' + login.details, "host:5000 username=me");
    }

    void jsonLinesCarryAnyBytesInAnyPieces()
    {
        QRandomGenerator random(17);
        QByteArrayList sent{"\xef\xbb\xbfmark", QByteArray("a\0b", 3), "\xe2\x82", "é\n"};
        while (sent.size() < 200) {
            QByteArray bytes(random.bounded(6), '\0');
            std::ranges::generate(bytes, [&random] { return char(random.bounded(256)); });
            sent.append(bytes);
        }
        QByteArray wire;
        for (const QByteArray &bytes : sent)
            wire += api::toJsonLine(api::ContainerInput{bytes});
        api::JsonLineReader reader;
        QByteArrayList received;
        for (qsizetype start = 0, size = 0; start < wire.size(); start += size) {
            size = random.bounded(200);
            const auto lines = reader.feed(wire.mid(start, size));
            for (const QCborMap &line : lines.value())
                received.append(api::fromCbor<api::ContainerInput>(line)->data);
        }
        QCOMPARE(received, sent);
        QVERIFY(reader.feed(QByteArray(api::kMaxJsonLineBytes, ' ')));
        QCOMPARE(reader.feed(" ").error().code, code::limit);
        QCOMPARE(api::JsonLineReader().feed(QByteArray(500, '[') + '\n').error().code, code::limit);
        QCOMPARE(api::JsonLineReader().feed("[]\n").error().code, code::badInput);
    }
};

QD_TEST_MAIN(TestContainerRules)
#include "tst_container_rules.moc"
