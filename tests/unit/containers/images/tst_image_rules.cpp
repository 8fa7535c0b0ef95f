// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/images/engine/documents.h"
#include "agent/containers/images/engine/eviction.h"
#include "agent/containers/images/engine/limits.h"
#include "agent/containers/images/engine/reference.h"
#include "agent/containers/images/engine/registries.h"
#include "agent/containers/images/platform.h"
#include "agent/containers/images/tool.h"
#include "shared/async/notifier.h"
#include "shared/async/shared_tasks.h"
#include "shared/os/files.h"
#include "tests/support/proof.h"

#include <QRandomGenerator>
#include <pwd.h>
#include <unistd.h>

using namespace qd;
using namespace qd::images;

namespace {

const QString kDigest = "sha256:" + QString(64, u'a');

template <class T>
QString codeOf(const Result<T> &result)
{
    return result ? QString() : result.error().code;
}

Reference named(const QString &name)
{
    return parseReference(name).value();
}

/// The names of the sources, with "!" after an insecure one; or the code of the error.
QString sourcesOf(const QByteArrayList &settings, const QString &name)
{
    const auto sources = pullSources(settings, named(name));
    QStringList names;
    for (const PullSource &source : sources.value_or(QList<PullSource>()))
        names << source.reference.fullName() + (source.isInsecure ? "!" : "");
    return sources ? names.join(u' ') : sources.error().code;
}

Task<int> countedWait(Notifier *gate, int *started, int *ended)
{
    const int number = ++*started;
    const auto count = qScopeGuard([ended] { ++*ended; });
    ignore(co_await gate->wait());
    co_return number;
}

} // namespace

class TestImageRules : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void namesAreNormalizedAsByDocker()
    {
        QD_PROVES("C28");
        const QList<QStringList> cases{
            {"busybox", "docker.io/library/busybox:latest", "busybox:latest"},
            {"library/busybox:1", "docker.io/library/busybox:1", "busybox:1"},
            {"index.docker.io/busybox", "docker.io/library/busybox:latest", "busybox:latest"},
            {"coreos/apache", "docker.io/coreos/apache:latest", "coreos/apache:latest"},
            {"library/a/b", "docker.io/library/a/b:latest", "library/a/b:latest"},
            {"docker.io/a.b/c", "docker.io/a.b/c:latest", "docker.io/a.b/c:latest"},
            {"localhost:5000", "docker.io/library/localhost:5000", "localhost:5000"},
            {"localhost/a", "localhost/a:latest", "localhost/a:latest"},
            {"[::1]:5000/a--b__c.d:V_1", "[::1]:5000/a--b__c.d:V_1", "[::1]:5000/a--b__c.d:V_1"},
            {"a:1@" + kDigest, "docker.io/library/a@" + kDigest, "a@" + kDigest}};
        for (const QStringList &each : cases) {
            const auto reference = parseReference(each[0]);
            QVERIFY2(reference.has_value(), qPrintable(each[0]));
            QCOMPARE(reference->fullName(), each[1]);
            QCOMPARE(reference->shortName(), each[2]);
        }
    }

    void invalidNamesAreRefusedWithTheCause()
    {
        const QList<QStringList> cases{
            {"", "repository"},
            {"Busybox", "lowercase"},
            {"--help", "repository"},
            {"a/../b", "repository"},
            {"a___b", "repository"},
            {"a\n", "repository"},
            {"a:", "tag"},
            {"a:" + QString(129, u'1'), "tag"},
            {"a@sha256:12", "digest"},
            {"host:99999/a", "registry"},
            {"docker://a", "URL"},
            {kDigest, "image ID"},
            {QString(300, u'a'), "255"},
            {QString(100'000, u'a'), "512"}};
        for (const QStringList &each : cases) {
            const auto reference = parseReference(each[0]);
            QCOMPARE(codeOf(reference), code::badInput);
            QVERIFY2(
                reference.error().text().contains(each[1]), qPrintable(reference.error().text()));
            QVERIFY(reference.error().text().size() < 300);
        }
    }

    void bothSpellingsOfARandomNameParseToIt()
    {
        const QStringList parts{"a",      "b1", "library", "localhost", "docker.io",
                                "sha256", "A",  "/",       "/",         ":",
                                ".",      "-",  "_",       "5000",      u'@' + kDigest};
        QRandomGenerator random(17);
        int accepted = 0;
        for (int round = 0; round < 20'000; ++round) {
            QString text;
            for (int i = random.bounded(1, 8); i > 0; --i)
                text += parts[random.bounded(int(parts.size()))];
            const auto reference = parseReference(text);
            if (!reference)
                continue;
            ++accepted;
            QVERIFY2(parseReference(reference->fullName()) == *reference, qPrintable(text));
            QVERIFY2(parseReference(reference->shortName()) == *reference, qPrintable(text));
        }
        QVERIFY(accepted > 1'000);
    }

    void theBudgetEnforcesEachLimitAtItsBoundary()
    {
        QVERIFY(UnpackBudget(1).addEntry("a", {}, kExpansionFloorBytes));
        QCOMPARE(codeOf(UnpackBudget(1).addEntry("a", {}, kExpansionFloorBytes + 1)), code::limit);
        QCOMPARE(codeOf(UnpackBudget(1).addStreamBytes(kExpansionFloorBytes + 1)), code::limit);
        QVERIFY(UnpackBudget(kGibibyte).addEntry("a", {}, kMaxUnpackedBytes));
        QCOMPARE(codeOf(UnpackBudget(kGibibyte).addEntry("a", {}, LLONG_MAX)), code::limit);
        QVERIFY(UnpackBudget(1).addEntry("a..b/..c/" + QByteArray(4'086, 'x'), {}, 0));
        QCOMPARE(codeOf(UnpackBudget(1).addEntry(QByteArray(4'096, 'x'), {}, 0)), code::limit);
        QCOMPARE(codeOf(UnpackBudget(1).addEntry("a", "b/../../c", 0)), code::badInput);
        UnpackBudget budget(1);
        const QByteArray name = "a";
        while (budget.addEntry(name, {}, 0)) {
        }
        QCOMPARE(budget.entries(), kMaxEntries + 1);
    }

    void evictionGoesByAgeAndDiskPressure()
    {
        constexpr qint64 day = 86'400;
        constexpr qint64 now = 100 * day;
        const QList<PulledImage> unused{
            {"recent", kDigest, 40, 0, now - 60},
            {"yesterday", kDigest, 40, 0, now - day},
            {"old", kDigest, 40, 0, now - 15 * day},
            {"week", kDigest, 40, 0, now - 7 * day}};
        QCOMPARE(selectEvictions(unused, now, {100, 1'000}), QStringList{"old"});
        QCOMPARE(selectEvictions(unused, now, {90, 1'000}), (QStringList{"old", "week"}));
        QCOMPARE(
            selectEvictions(unused, now, {0, 1'000}), (QStringList{"old", "week", "yesterday"}));
    }

    void recordsOfANewerVersionAreRefused()
    {
        const QByteArray digest = kDigest.toLatin1();
        const QByteArray stored = "{\"images\":[{\"createdSeconds\":6,\"digest\":\"" + digest +
                                  "\",\"manifest\":\"" + digest +
                                  "\",\"name\":\"web:1\",\"sizeBytes\":5000000000}],\"version\":1}";
        const auto catalog = decodeCatalog(stored);
        QVERIFY(catalog);
        QCOMPARE(catalog->find("web:1").value_or(ImportedImage()).sizeBytes, 5'000'000'000);
        QCOMPARE(encodeRecord(*catalog).replace("\"replaced\":[],", ""), stored);
        QCOMPARE(codeOf(decodeCatalog("{\"version\":2}")), code::unsupported);
        QCOMPARE(codeOf(decodeCatalog("{\"images\":[]}")), code::corrupt);
        QCOMPARE(
            codeOf(decodeCatalog(QByteArray(stored).replace("sha256:", "../"))), code::corrupt);
    }

    void aReplacedImportStaysWhileItIsDeployed()
    {
        CatalogRecord catalog;
        for (const char *digest : {"a", "b", "c", "a", "a", "d"})
            catalog.put({"web:1", digest, digest});
        catalog.keepReplaced({"a", "b", "d"});
        QCOMPARE(catalog.images, (QList<ImportedImage>{{"web:1", "d", "d"}}));
        QCOMPARE(
            catalog.replaced, (QList<ImportedImage>{{"web:1", "b", "b"}, {"web:1", "a", "a"}}));
    }

    void imagesWithTheSameTagInAnOciArchiveAreNotConfused()
    {
        const auto entry = [](char digit) {
            return "{\"size\":1,\"digest\":\"sha256:" + QByteArray(64, digit) +
                   "\",\"annotations\":{\"org.opencontainers.image.ref.name\":\"latest\","
                   "\"io.containerd.image.name\":\"docker.io/library/" +
                   digit + ":latest\"}}";
        };
        const auto one = parseOciArchiveIndex("{\"manifests\":[" + entry('a') + "]}");
        QVERIFY(one);
        QCOMPARE(one->first().names, QStringList{"a:latest"});
        const QByteArray two = "{\"manifests\":[" + entry('a') + ',' + entry('b') + "]}";
        QCOMPARE(codeOf(parseOciArchiveIndex(two)), code::badInput);
    }

    void pullSecretsMatchAsInTheKubelet()
    {
        const auto matches = [](const QString &key, const QString &image) {
            return !matchingSecrets({{key, "auth"}}, named(image)).isEmpty();
        };
        for (const char *key :
             {"eu.r.io", "https://eu.r.io/", "http://eu.r.io/v1/", "eu.r.io/v2/team", "*.r.io",
              "e*.*.io", "eu.r.io/te", "*.r.io/team/web"})
            QVERIFY2(matches(key, "eu.r.io/team/web:1"), key);
        for (const char *key :
             {"", "r.io", "*.io", "*", "*.eu.r.io", "eu.r.io:443", "eu.r.io/other", "eu.r.io/*",
              "eu.r.io/team/web/x", "index.docker.io"})
            QVERIFY2(!matches(key, "eu.r.io/team/web:1"), key);
        QVERIFY(matches("*.r.io:5000", "a.r.io:5000/web"));
        QVERIFY(!matches("*.r.io", "a.r.io:5000/web"));
        QVERIFY(matches("[::1]:5000", "[::1]:5000/web"));
        QVERIFY(matches("https://index.docker.io/v1/", "busybox"));
        const QList<std::pair<QString, QString>> secrets{
            {"*.r.io", "glob"},    {"a.r.io", "first"},         {"a.r.io/team", "path"},
            {"a.r.io/", "second"}, {"https://a.r.io", "first"}, {"b.r.io", "other"}};
        QCOMPARE(
            matchingSecrets(secrets, named("a.r.io/team/web")),
            QStringList({"path", "first", "second", "glob"}));
    }

    void theProbeGoesWhereSkopeoDoes()
    {
        const QByteArray hub = R"([[registry]]
            location = "docker.io"
            mirror = [{location = "m.io/hub/", insecure = true},
                      {location = "d.io", pull-from-mirror = "digest-only"}])";
        QCOMPARE(sourcesOf({}, "a"), "docker.io/library/a:latest");
        QCOMPARE(sourcesOf({hub}, "a:1"), "m.io/hub/library/a:1! docker.io/library/a:1");
        QCOMPARE(sourcesOf({hub}, "a@" + kDigest).count(kDigest), 3);
        QCOMPARE(sourcesOf({hub}, "docker.io.org/a:1"), "docker.io.org/a:1");
        const QByteArray moved = "[[registry]]\nprefix = 'docker.io/library'\nlocation = 'n.io/l'";
        QCOMPARE(sourcesOf({moved, hub}, "a:1"), "n.io/l/a:1");
        QCOMPARE(
            sourcesOf({hub, "[[registry]]\nlocation = 'docker.io'"}, "a/b:1"), "docker.io/a/b:1");
        for (const char *unknown :
             {"[[registry]]\nprefix = '*.io'", "[registries.block]\nregistries = ['docker.io']",
              "[[registry]]\nlocation = 'docker.io'\nblocked = true", "registry = [1]", "[["})
            QCOMPARE(sourcesOf({unknown}, "a"), code::unsupported);
    }

    void randomChallengesSurviveParsing()
    {
        const QStringList pieces{"a", " ", ",", "=", "realm=", ":", "/"};
        QRandomGenerator random(29);
        for (int round = 0; round < 500; ++round) {
            QMap<QString, QString> expected{{"", "bearer"}};
            QStringList parameters;
            for (const char *name : {"Realm", "service", "scope"}) {
                QString &value = expected[QString(name).toLower()];
                for (int i = random.bounded(6); i > 0; --i)
                    value += pieces[random.bounded(int(pieces.size()))];
                parameters << name + ("=\"" + value + u'"');
            }
            const QString header = "Bearer " + parameters.join(round % 2 ? ", " : ",");
            QCOMPARE(parseChallenge(header.toLatin1()), expected);
        }
    }

    void anImportIsRecognizedUnderTheIdsThatDockerGivesIt()
    {
        const NodeRecord record{1, {}, {{"web:1", "config"}}, {{"web:1", "loaded pulled"}}};
        for (const char *id : {"config", "loaded", "pulled"})
            QVERIFY(record.isImportInDocker("web:1", "config", id));
        QVERIFY(!record.isImportInDocker("web:1", "config", "retagged"));
        QVERIFY(!record.isImportInDocker("web:1", "config", ""));
        QVERIFY(!record.isImportInDocker("web:1", "newer", "loaded"));
        QVERIFY(!record.isImportInDocker("other:1", "config", "loaded"));
    }

    void aToolGetsTheAccountsHomeInASystemService()
    {
        const QByteArray home = qgetenv("HOME");
        const auto restore = qScopeGuard([&home] { qputenv("HOME", home); });
        qunsetenv("HOME");
        QByteArray output;
        QObject owner;
        runTool({"printenv", {"HOME"}}).spawn(&owner, [&](const Result<QByteArray> &printed) {
            output = printed.value_or("none").trimmed();
        });
        QTRY_VERIFY(!output.isEmpty());
        QCOMPARE(output, getpwuid(geteuid())->pw_dir);
    }

    void anotherArchitectureNeedsAnEnabledEmulator()
    {
        const QTemporaryDir handlers;
        const auto runs = [&](const QString &architecture) {
            return checkArchitecture("a:1", architecture, handlers.path()).has_value();
        };
        const bool isArm = nodeArchitecture() == u"arm64";
        QVERIFY(runs(nodeArchitecture()) && runs(isArm ? "arm" : "386"));
        QVERIFY(runs("") && runs("unknown"));
        QVERIFY(!runs(isArm ? "amd64" : "arm64") && !runs(isArm ? "386" : "arm"));
        QVERIFY(appendToFile(handlers.filePath(isArm ? "qemu-x86_64" : "qemu-aarch64"), "enabled"));
        QVERIFY(appendToFile(handlers.filePath("qemu-s390x"), "disabled"));
        QVERIFY(runs(isArm ? "amd64" : "arm64") && !runs("s390x"));
    }

    void aSharedTaskEndsWithItsLastCaller()
    {
        SharedTasks<int> shared;
        Notifier gate;
        int started = 0;
        int ended = 0;
        QList<int> results;
        QObject owner;
        const auto call = [&] {
            return shared.run("key", countedWait(&gate, &started, &ended))
                .spawn(&owner, [&](const Result<int> &result) { results << result.value_or(0); });
        };
        const TaskHandle first = call();
        const TaskHandle second = call();
        first.cancel();
        QCOMPARE(ended, 0);
        second.cancel();
        QCOMPARE(ended, 1);
        call();
        call();
        gate.notify();
        QCOMPARE(results, (QList<int>{2, 2}));
        QVERIFY(!shared.isRunning("key"));
    }
};

QD_TEST_MAIN(TestImageRules)
#include "tst_image_rules.moc"
