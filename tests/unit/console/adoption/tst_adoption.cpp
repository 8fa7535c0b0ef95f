// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/adoption/comparison.h"
#include "console/client/adoption/record.h"
#include "tests/support/proof.h"

#include <QRandomGenerator>
#include <QTest>

using namespace qd;
using namespace qd::adoption;
using compose::Variables;

namespace {

DockerContainer webContainer()
{
    DockerContainer web{
        .name = "shop-web-1", .project = "shop", .service = "web", .isRunning = true};
    web.settings = {{"image", "web:1"}, {"command", {}}, {"hostname", "0123456789ab"}};
    return web;
}

/// `fields` are those of the service web.
Comparison compareWeb(
    const QByteArray &fields, const QList<DockerContainer> &containers,
    const QByteArray &envFile = {})
{
    const QMap<QString, QByteArray> tree{
        {"/shop/compose.yaml", "services: {web: {" + fields + "}}"}, {"/shop/.env", envFile}};
    compose::Files files;
    files.info = [&](const QString &path) { return compose::FileInfo{tree.contains(path)}; };
    files.read = [&](const QString &path, qsizetype) { return Result<QByteArray>(tree[path]); };
    const auto result = compare(containers, {.directory = "/shop"}, files);
    return result ? *result : Comparison{.differences = {result.error().text()}};
}

Result<Record> recordFrom(const QString &text)
{
    return decodeRecord({{"data", QJsonObject{{"record", text}}}});
}

} // namespace

class TestAdoption : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void findsVariablesOutsideTheEnvironment()
    {
        DockerContainer web = webContainer();
        web.settings["command"] = "serve --key a b";
        web.ports = QStringList{":81:80/tcp", ":53:53/udp"};
        web.mounts = {{"/data", "/srv/big/data"}};
        web.labels = {{"router.blog.rule", "Host(`a.example`)"}};
        const Comparison found = compareWeb(
            "image: '${IMAGE}', command: 'serve --key ${KEY:?}', volumes: "
            "['${DISK:-.}/data:/data'],"
            "ports: ['${PORT:-80}:80', '$DNS:$DNS/udp'], labels: ['router.$ID.rule=Host(`$HOST`)']",
            {web});
        QCOMPARE(found.differences, QStringList());
        const Variables expected{{"IMAGE", "web:1"},   {"KEY", "a b"}, {"DISK", "/srv/big"},
                                 {"PORT", "81"},       {"DNS", "53"},  {"ID", "blog"},
                                 {"HOST", "a.example"}};
        QCOMPARE(found.variables, expected);
        QCOMPARE(found.services["web"].hostname, "0123456789ab");
    }

    void storesOnlyWhatTheFilesLack()
    {
        DockerContainer web = webContainer();
        web.imageEnvironment = {{"PATH", "/bin"}};
        web.environment = {{"PATH", "/bin"}, {"A", "file"}, {"B", "shell"},
                           {"C", "1"},       {"D", "2"},    {"E", "passed"}};
        const Comparison found = compareWeb(
            "image: 'web:1', environment: [A=$A, B=$B, 'C=${X:-1}', 'D=${X:-2}', E], cpus: "
            "'${CPUS:-1}'",
            {web, web}, "A=file\nB=file");
        QCOMPARE(found.differences, QStringList());
        QCOMPARE(found.variables, (Variables{{"B", "shell"}}));
        QCOMPARE(found.services["web"].environment, (Variables{{"E", "passed"}}));
        QCOMPARE(found.services["web"].replicas, 2);
        QVERIFY(found.warnings.value(0).contains("do not show CPUS."));
    }

    void reportsEditsWithoutTheirValues()
    {
        DockerContainer orphan = webContainer();
        orphan.service = "old";
        const Comparison found = compareWeb(
            "image: 'web:2', environment: [KEY=secret]}, new: {image: a}, tool: {image: a, "
            "profiles: [t]",
            {webContainer(), orphan});
        const QStringList expected{
            "new has no container, and would start",
            "web: image in the files differs from the container",
            "web: environment.KEY in the files differs from the container",
            "old is not in the files, and would only stop"};
        QCOMPARE(found.differences, expected);
    }

    void recoversAnyValues()
    {
        const QStringList pieces{"51001", "51002", ":", "@", "$A", "\\",
                                 "\n",    "(.*)",  "=", "é", " "};
        QRandomGenerator random(1);
        for (int round = 0; round < 200; ++round) {
            Variables shell;
            for (const char *name : {"A", "A", "A", "B", "B", "B"})
                shell[name] += pieces[random.bounded(pieces.size())];
            DockerContainer web = webContainer();
            web.environment = {
                {"URL", shell["A"] + u':' + shell["B"] + "@51001"}, {"Z", shell["B"]}};
            const auto found =
                compareWeb("image: 'web:1', environment: ['URL=$A:$B@51001', Z=$B]", {web});
            QCOMPARE(found.variables, shell);
            QVERIFY(found.differences.isEmpty() && found.services["web"].environment.isEmpty());
        }
    }

    void readsTheRecordOfVersion1()
    {
        const QString fixture =
            R"({"containers":[{"name":"shop-web-1","restart":"on-failure:3",)"
            R"("startedAt":"T","wasRunning":true}],"stage":"copied","version":1})";
        const auto record = recordFrom(fixture);
        QVERIFY(record);
        const QList<QStringList> commands{
            {"update", "--restart=on-failure:3", "shop-web-1"}, {"start", "shop-web-1"}};
        QCOMPARE(revivalOf(*record), commands);
        QVERIFY(isUntouched(*record, {{.name = "shop-web-1", .startedAt = "T"}}));
        QVERIFY(!isUntouched(*record, {{.name = "shop-web-1", .startedAt = "later"}}));
        QVERIFY(!recordFrom(QString(fixture).replace(":1}", ":2}")));
        QVERIFY(!recordFrom(QString(fixture).replace(":3", "; date")));
        for (qsizetype size = 0; size < fixture.size(); ++size)
            QVERIFY(!recordFrom(fixture.left(size)));
    }
};

QD_TEST_MAIN(TestAdoption)
#include "tst_adoption.moc"
