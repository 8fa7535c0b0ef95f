// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/base/string_utils.h"
#include "shared/protocol/application/databases.h"
#include "shared/protocol/planning/passwords.h"

#include <QJsonDocument>
#include <QRandomGenerator>
#include <QTest>

using namespace qd;
using namespace qd::databases;

namespace {

using Files = QMap<QString, QByteArray>;

Version versionOfFiles(const Files &files)
{
    return versionOfData([&files](const QString &name) {
        return files.contains(name) ? std::optional(files[name]) : std::nullopt;
    });
}

QJsonObject workloadWith(const QByteArray &container)
{
    return *kube::parseJsonObject(
        R"({"apiVersion": "apps/v1", "kind": "Deployment", "spec": {"template": {"spec": {
            "volumes": [{"name": "v", "persistentVolumeClaim": {"claimName": "data"}}],
            "containers": [{"name": "db", )" +
        container + "}]}}}}");
}

const api::ImageTraits kPostgres18{
    {{"PG_MAJOR", "18"}, {"PGDATA", "/var/lib/postgresql/18/docker"}},
    {"docker-entrypoint.sh"},
    {"postgres"},
    {"/var/lib/postgresql"}};

} // namespace

class TestDatabases : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void refusesOnlyWhatCannotOpenTheData()
    {
        const Files postgres{{"PG_VERSION", "15\n"}};
        const Files mariaDb{{"aria_log_control", ""}, {"mariadb_upgrade_info", "11.4.2-MariaDB"}};
        const Files mySql5{{"mysql/user.frm", ""}};
        const Files mySql8{
            {"mysql.ibd", ""},
            {"mysql_upgrade_history", R"([{"version":"8.0.40"},{"version":"8.4.3"}])"}};
        const std::tuple<const char *, Files, Verdict> cases[] = {
            {"postgres:15.4-alpine", postgres, Verdict::MayOpen},
            {"postgres", postgres, Verdict::MayOpen},
            {"postgres:9.6", postgres, Verdict::CannotOpen},
            {"registry:5000/postgis/postgis:17-3.5", postgres, Verdict::NeedsUpgrade},
            {"pgvector/pgvector:0.8.0-pg16", postgres, Verdict::NeedsUpgrade},
            {"pgautoupgrade/pgautoupgrade:17-alpine", postgres, Verdict::MayOpen},
            {"pgautoupgrade/pgautoupgrade:14-alpine", postgres, Verdict::CannotOpen},
            {"postgres:18", {}, Verdict::MayOpen},
            {"postgres:18", {{"PG_VERSION", "?"}}, Verdict::MayOpen},
            {"mariadb:11.8", mariaDb, Verdict::MayOpen},
            {"mariadb:10.11", mariaDb, Verdict::CannotOpen},
            {"mariadb:10.11", {{"aria_log_control", ""}}, Verdict::MayOpen},
            {"mariadb:11.8", mySql5, Verdict::MayOpen},
            {"mariadb:11.8", mySql8, Verdict::CannotOpen},
            {"mysql:8.0", mySql5, Verdict::MayOpen},
            {"mysql:8.4", mySql5, Verdict::CannotOpen},
            {"mysql:8.0.40", mySql8, Verdict::CannotOpen},
            {"mysql:9.1", mySql8, Verdict::MayOpen},
            {"mysql:8.4", mariaDb, Verdict::CannotOpen}};
        for (const auto &[image, files, verdict] : cases)
            QVERIFY2(judge(serverNamed(image), versionOfFiles(files)) == verdict, image);
    }

    void reportsNothingOfAFileButAVersion()
    {
        QRandomGenerator random(99);
        const QByteArray alphabet("0123456789..-\n\"x\0", 16);
        for (int round = 0; round < 2'000; ++round) {
            QByteArray text;
            while (random.bounded(12) > 0)
                text += alphabet[random.bounded(int(alphabet.size()))];
            for (const Files &files :
                 {Files{{"PG_VERSION", text}},
                  Files{{"aria_log_control", ""}, {"mysql_upgrade_info", text}}})
                QVERIFY(matchesWhole(versionOfFiles(files).major, R"((\d\d?(\.\d\d?)?)?)"));
        }
    }

    void recognizesOnlyAServer()
    {
        for (const char *other :
             {R"("args": ["pg_dump"])", R"("command": ["sh", "-c", "postgres"])"})
            QVERIFY2(!serverOf(workloadWith(other), {}, kPostgres18), other);
        const auto server =
            serverOf(workloadWith(R"("args": ["-c", "fsync=on", "-D", "/pg/"])"), {}, kPostgres18);
        QCOMPARE(server.value().directory, "/pg");
        QCOMPARE(server.value().settings, QStringList("--fsync=on"));
    }

    void readsTheHiddenWordsOfAServer()
    {
        const QJsonObject workload = workloadWith(
            R"json("args": ["$(QUARTERDECK_WORD_0)", "$(QUARTERDECK_WORD_1)"],
                   "envFrom": [{"secretRef": {"name": "db-words"}}])json");
        const QJsonObject words = *kube::parseJsonObject(
            R"({"kind": "Secret", "metadata": {"name": "db-words"}, "stringData":
                {"QUARTERDECK_WORD_0": "postgres",
                 "QUARTERDECK_WORD_1": "--data-directory=/pg"}})");
        QCOMPARE(serverOf(workload, {words}, kPostgres18).value().directory, "/pg");
    }

    void findsOnlyTheLoginsThatExistingDataLacks()
    {
        const auto service = [](const QString &variables, const QByteArray &other = {}) {
            QJsonArray env;
            for (const QString &each : variables.split(u' '))
                env += QJsonObject{
                    {"name", each.section(u'=', 0, 0)}, {"value", each.section(u'=', 1)}};
            return workloadWith(
                R"("image": "mariadb:11", "env": )" + QJsonDocument(env).toJson() +
                R"(, "volumeMounts": [
                    {"name": "v", "mountPath": "/var/lib/mysql", "subPath": "db"}])" +
                other);
        };
        const QJsonObject before = service("MYSQL_ROOT_PASSWORD=a MYSQL_USER=app MYSQL_PASSWORD=b");
        const auto changesTo = [&before](const QJsonObject &next) {
            QStringList found;
            for (const deploy::LoginChange &each : deploy::changedLogins({before}, {next}))
                found += each.login.user + (each.replacesPassword ? ":replaced" : ":new");
            return found.join(u' ');
        };
        QCOMPARE(
            changesTo(service("MARIADB_ROOT_PASSWORD=a MARIADB_USER=app MYSQL_PASSWORD=b")), "");
        QCOMPARE(changesTo(service("POSTGRES_PASSWORD=c")), "");
        QCOMPARE(changesTo(service("MYSQL_USER=other MYSQL_PASSWORD=b")), "other:new");
        QCOMPARE(
            changesTo(service("MYSQL_ROOT_PASSWORD=c MYSQL_USER=app MARIADB_PASSWORD=d")),
            "root:replaced app:replaced");
        for (const char *other :
             {R"(, "args": ["mariadb-dump"])", R"(, "args": ["--datadir=/var/lib/mysql2"])"})
            QCOMPARE(changesTo(service("MYSQL_ROOT_PASSWORD=c", other)), "");
    }

    void findsTheDataInItsVolume()
    {
        const QJsonObject workload = workloadWith(
            R"("volumeMounts": [{"name": "v", "mountPath": "/var/lib/postgresql/",
                                 "subPath": "db"}])");
        const Server server = serverOf(workload, {}, kPostgres18).value();
        QCOMPARE(dataDirectoryOf(workload, server, "own").value().path, "db/18/docker");

        // The image of version 17 has put its own volume over that one.
        QStringList others;
        for (const api::DataDirectory &each : otherDirectoriesOf(workload, server, "own"))
            others += each.claim + u':' + each.path.section(u'.', 0, 0);
        QVERIFY(others.contains("data:db") && others.contains("own:db"));
    }
};

QTEST_GUILESS_MAIN(TestDatabases)
#include "tst_databases.moc"
