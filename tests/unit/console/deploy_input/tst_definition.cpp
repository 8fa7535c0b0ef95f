// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/app_sources/bundle.h"
#include "console/client/app_sources/plain_variables.h"
#include "console/client/app_sources/relocation.h"
#include "console/client/compose/merged_file.h"
#include "shared/os/replace_file.h"
#include "shared/os/system.h"
#include "shared/os/text_file.h"
#include "shared/protocol/application/domains.h"
#include "shared/protocol/application/form.h"
#include "shared/protocol/application/summary.h"
#include "shared/protocol/application/workloads.h"
#include "shared/protocol/deployment/plain_values.h"
#include "tests/support/form_definition.h"

#include <QRandomGenerator>
#include <QTemporaryDir>
#include <QTest>

using namespace qd;
using namespace qd::definition;

namespace {

const QString kWeb = "services:\n  web:\n    image: web:1\n    ports: ['8080:80']\n"
                     "    environment: {KEY: '${KEY:-}', MODE: slow}\n";

/// The revisions of the application shop, without a cluster.
struct Shop {
    QTemporaryDir root;
    QList<deploy::Revision> history;
    QStringList warnings;

    ComposeInput
    files(const QString &directory, const StringMap &contents, const StringMap &shell = {}) const
    {
        for (const auto &[name, text] : contents.asKeyValueRange()) {
            const QString path = root.filePath(directory + u'/' + name);
            if (!QDir().mkpath(QFileInfo(path).path()) || !replaceFile(path, text.toUtf8()))
                qFatal("Cannot write a file");
        }
        return localInput(
            {.directory = root.filePath(directory),
             .name = "shop",
             .environment = shell,
             .transfers = true});
    }
    ComposeInput commit(const QString &text, const StringMap &secret = {}) const
    {
        ComposeInput input =
            files(QString::number(history.size()), {{"compose.yaml", text}}, secret);
        input.setBy = setter::kGit;
        input.source = {.origin = origin::kGit};
        input.files.info = [info = input.files.info](const QString &path) {
            compose::FileInfo file = info(path);
            file.mode = -1; // Git has no owners
            return file;
        };
        return input;
    }
    Draft open() const
    {
        const Definition now =
            history.isEmpty() ? Definition{"shop", "shop"} : definitionIn(history).value();
        return {now, now, history.value(0)};
    }
    Result<void> record(Draft draft)
    {
        QD_TRY_ASSIGN(app, test::applicationOf(draft));
        warnings = draft.warnings;
        history.prepend(
            deploy::decodeRevision(deploy::encodeRevision(*app, int(history.size()) + 1)).value());
        return {};
    }
    Result<void> up(ComposeInput input, const QStringList &services = {})
    {
        Draft draft = open();
        draft.services = services;
        if (input.source.origin == origin::kGit)
            QD_TRY(continueInCheckout(draft, input));
        QD_TRY(convertCompose(draft, input));
        return record(draft);
    }
    Result<void> up(const QString &text) { return up(files("a", {{"compose.yaml", text}})); }
    Result<void> set(const Override &change)
    {
        Draft draft = open();
        QD_TRY(setValue(draft.definition, change));
        return record(draft);
    }
    Result<void> route(const Domain &domain)
    {
        Draft draft = open();
        setDomain(draft.definition, domain);
        return record(draft);
    }
    /// As Edit does on another computer.
    Result<void> edit(const QString &variables = {})
    {
        Draft draft = open();
        QJsonObject fields = fieldsOf(draft.definition);
        if (!variables.isEmpty())
            fields["variables"] = variables;
        takeSettings(draft.definition.settings, fields, Coverage::Everything);
        QD_TRY(takeTypedVariables(draft.definition.settings, fields, Coverage::Everything));
        QD_TRY_ASSIGN(input, storedInput(draft.definition.source));
        QD_TRY(convertCompose(draft, *input));
        return record(draft);
    }
    Objects objects(int age = 0) const { return history.at(age).application.objects; }
    QString value(const QString &field, const QString &name = {}) const
    {
        return valueIn(objects(), {"web", field, {}, name}).value_or("unset");
    }
    QJsonObject object(const QString &name) const
    {
        const Objects all = objects();
        return all.value(std::ranges::find(all, name, deploy::nameOf) - all.begin());
    }
};

} // namespace

class TestDefinition : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void theFormsPortsTakeAnAddressList()
    {
        const auto objectsFor = [](const QString &ports) {
            return convertForm("db", {.image = "db:1", .ports = ports});
        };
        const Objects objects = objectsFor("80, 5432:5432 from 10.0.0.0/8, 2001:db8::1").value();
        QStringList ranges;
        for (const QJsonObject &object : objects)
            ranges += kube::stringsAt(object, "spec.loadBalancerSourceRanges");
        QCOMPARE(ranges.join(u' '), "10.0.0.0/8 2001:db8::1/128");
        for (const char *ports : {"80 from 10.0.0.0/8", "81:80 from", "81:80 from 10.0.0.1, 82:80"})
            QVERIFY(objectsFor(ports).error().text().contains("address list"));
    }

    void theFormShowsAndSetsTheOptionsOfDomains()
    {
        Definition shown{"shop", "shop", {"compose"}};
        shown.settings.domains = {{"a.test", {}, {{"password", "a:1\nb:2"}}}, {"b.test"}};
        QJsonObject fields = fieldsOf(shown);
        Settings read;
        takeSettings(read, fields, Coverage::Everything);
        QVERIFY(takeDomainOptions(read, fields, Coverage::Everything));
        const QJsonObject none{{"options", QJsonArray()}};
        QVERIFY(takeDomainOptions(read, none, Coverage::Additions));
        QCOMPARE(read.domains, shown.settings.domains);
        QVERIFY(takeDomainOptions(read, none, Coverage::Everything));
        QVERIFY(read.domains[0].options.isEmpty());
        fields["domain"] = "renamed.test"; // it must not lose its password unnoticed
        takeSettings(read, fields, Coverage::Everything);
        QVERIFY(!takeDomainOptions(read, fields, Coverage::Everything));
    }

    void aStoredDefinitionOfVersion1OpensWhole()
    {
        const QString path = qEnvironmentVariable("QD_SOURCE_DIR") +
                             "/tests/unit/console/deploy_input/definition-v1.json";
        Shop shop;
        shop.history += deploy::decodeRevision(
                            kube::parseJsonObject(readFileBytes(path, 1 << 20).value()).value())
                            .value();
        QVERIFY(hasDefinition(shop.history.first().application));
        const Definition stored = shop.open().definition;
        QCOMPARE(stored.source.computer, "laptop");
        QCOMPARE(stored.routes.keys(), (QStringList{"shop.example.org", "www.example.org"}));
        QCOMPARE(domainsOf(stored).size(), 2);
        QCOMPARE(storedInput(stored.source)->files.read("/srv/shop/site.conf", 10).value(), "on\n");
        QVERIFY(shop.edit());
        QCOMPARE(shop.value(field::kEnv, "KEY"), "first");
        QCOMPARE(shop.value(field::kEnv, "WORD"), "typed");
        QCOMPARE(shop.value(field::kEnv, "MODE"), "fast");
    }

    void theMergedFileYieldsTheSameObjects()
    {
        Shop shop;
        QVERIFY(shop.up("kind: List\n# quarterdeck-compose-1 "
                        "e10267b4c2f1fde0cde521f49898816354ea4075182176dc860a09aee27b2351 "
                        "c2VydmljZXM6IHt3ZWI6IHtpbWFnZTogYX19\n"));
        QRandomGenerator random(4);
        const QStringList pieces{"$",  "${A}", "'",    "\"",   "\n", "\n--- ",
                                 " #", ": ",   "null", "True", "\\"};
        const QString text = kWeb + "    volumes: [./a:/a, ../b:/b, /c:/c]\n";
        for (int round = 0; round < 60; ++round) {
            QString value;
            for (int count = random.bounded(5); count > 0; --count)
                value += pieces[random.bounded(pieces.size())];
            const ComposeInput first = shop.files("a", {{"compose.yaml", text}}, {{"KEY", value}});
            const auto project = compose::convert(first.options, first.files).value();
            const QString output = compose::withMergedFile("kind: List", project);
            const ComposeInput second = shop.files("a", {{"compose.yaml", output}});
            const auto again = compose::convert(second.options, second.files);
            QVERIFY2(again && again->objects == project.objects, qPrintable(value));
            QVERIFY(!compose::composeTextIn(output.mid(1)));
        }
    }

    void anUnchangedSourceChangesNothingAfterAnySequence()
    {
        QRandomGenerator random(73);
        Shop shop;
        QString mode = "slow";
        QString key = "first";
        QVERIFY(shop.up(shop.files("a", {{"compose.yaml", kWeb}, {".env", "KEY=first"}})));
        for (int round = 0; round < 120; ++round) {
            const QString word = "w" + QString::number(round);
            const int choice = random.bounded(8);
            const std::function<Result<void>()> actions[] = {
                [&] { return shop.up(kWeb); },
                [&] { return shop.up(shop.commit(kWeb)); },
                [&] { return shop.edit(); },
                [&] { return shop.edit("KEY=" + (key = word)); },
                [&] {
                    return shop.set({"web", field::kEnv, mode = word, "MODE"});
                },
                [&] {
                    return shop.set({"web", field::kImage, word});
                },
                [&] {
                    return shop.set({"web", field::kReplicas, QString::number(round + 1)});
                },
                [&] {
                    return shop.route({"d" + word.right(1) + ".test", {}, {{"timeout", "5m"}}});
                }};
            const auto done = actions[choice]();
            QVERIFY2(done, done ? "" : qPrintable(done.error().text()));
            if (choice < 3)
                QCOMPARE(shop.objects(), shop.objects(1));
            QCOMPARE(shop.value("env", "MODE"), mode);
            QCOMPARE(shop.value("env", "KEY"), key);
        }
    }

    void aSettingEndsWhenTheSourceChangesItsValue()
    {
        Shop shop;
        QVERIFY(shop.up(kWeb) && shop.set({"web", field::kImage, "web:2"}));
        QVERIFY(
            shop.set({"web", field::kEnv, {}, "MODE"}) && shop.set({"web", field::kReplicas, "3"}));
        const QString newer = QString(kWeb).replace("web:1", "web:3");
        QVERIFY(shop.up(newer));
        QCOMPARE(
            shop.warnings,
            QStringList("The setting web.image ends: the source changes that value"));
        QCOMPARE(shop.value("image"), "web:3");
        QCOMPARE(shop.value("env", "MODE"), "unset");
        QCOMPARE(shop.value("replicas"), "3");
        QVERIFY(shop.up(QString(newer + "    volumes: [/data]\n")));
        QCOMPARE(shop.value("replicas"), "1");
    }

    void aShellsVariablesAreStoredOnlyIfUsedAndEndWithTheShell()
    {
        Shop shop;
        const QString text = QString(kWeb).replace("MODE: slow", "MODE: ") + "# TOKEN\n";
        QVERIFY(shop.up(shop.files(
            "a", {{"compose.yaml", text}},
            {{"KEY", "k"}, {"MODE", "m"}, {"TOKEN", "private"}, {"PATH", "private"}})));
        QVERIFY(!kube::toCompactJson(shop.history[0].application.input).contains("private"));
        QVERIFY(shop.up(shop.commit(text)) && shop.edit());
        QCOMPARE(shop.objects(), shop.objects(2));
        QVERIFY(shop.up(text));
        QCOMPARE(shop.value("env", "KEY"), "");
    }

    void aTypedValueYieldsOnlyToAChange()
    {
        Shop shop;
        QVERIFY(shop.up(shop.commit(kWeb, {{"KEY", "git"}})) && shop.edit("KEY=typed"));
        QVERIFY(shop.up(shop.commit(kWeb, {{"KEY", "git"}})));
        QCOMPARE(shop.value("env", "KEY"), "typed");
        QVERIFY(shop.up(shop.files(
            "a", {{"compose.yaml", kWeb}, {".env", "KEY=changeme"}}, {{"KEY", "once"}})));
        QCOMPARE(shop.value("env", "KEY"), "once");
        QVERIFY(shop.up(kWeb));
        QCOMPARE(shop.value("env", "KEY"), "typed");
        QVERIFY(shop.up(shop.files("a", {{".env", "KEY=rotated"}})));
        QCOMPARE(shop.value("env", "KEY"), "rotated");
    }

    void storedFilesConvertWithoutTheOriginalsAndHoldNoData()
    {
        Shop shop;
        const QString text = kWeb + "    env_file: more.env\n    volumes: ['./conf:/c:ro', "
                                    "'./data:/d', './one:/o', './new:/n']\n";
        QVERIFY(shop.up(shop.files(
            "a", {{"compose.yaml", text},
                  {"more.env", "A=1"},
                  {"conf/a", "mounted"},
                  {"data/db", "rows"},
                  {"one", "1"}})));
        const QByteArray stored = kube::toCompactJson(deploy::toJson(shop.history[0].application));
        QCOMPARE(stored.count(QByteArray("mounted").toBase64()), 1);
        QVERIFY(!stored.contains("data/db"));
        QVERIFY(QDir(shop.root.filePath("a")).removeRecursively() && shop.edit());
        QCOMPARE(shop.objects(), shop.objects(1));

        Definition defined = shop.open().definition;
        QCOMPARE(writeBundle(defined, shop.root.filePath("out")).value().size(), 1);
        QVERIFY(
            QFile::exists(shop.root.filePath("out/conf/a")) &&
            !writeBundle(defined, shop.root.filePath("out")));
        defined.source.compose.files.last().path = "/a/../../escaped";
        QVERIFY(!writeBundle(defined, shop.root.filePath("other")));
    }

    void aSecretThatIsDeployedOpenStaysOpen()
    {
        for (const bool wasOpen : {false, true}) {
            Shop shop;
            const QString text = kWeb + "    secrets: [s]\nsecrets: {s: {file: key}}\n"
                                        "x-quarterdeck-portable: ${OPEN:-true}";
            const StringMap files{{"compose.yaml", text}, {"key", "k"}};
            QVERIFY(!wasOpen || shop.up(shop.files("a", files)));
            const ComposeInput input = shop.files("a", files, {{"OPEN", "false"}});
            QVERIFY(QFile::setPermissions(shop.root.filePath("a/key"), QFile::ReadOwner));
            QVERIFY(shop.up(input) && shop.edit());
            QCOMPARE(
                openFilesOf(shop.history[0].application.objects).size(),
                int(wasOpen || os::kHasWindowsFiles));
        }
    }

    void aCheckoutKeepsOrNamesWhatGitLacks()
    {
        Shop shop;
        const QString text = kWeb + "    volumes: ['./key:/key:ro', './data:/data']\n";
        const QString more = "services: {web: {image: 'web:2'}}";
        ComposeInput first = shop.files(
            "a", {{"compose.yaml", text},
                  {"prod.yaml", more},
                  {"prod.env", "KEY=real"},
                  {"key", "k"},
                  {"data/db", "rows"}});
        first.options.files = QStringList{"compose.yaml", "prod.yaml"};
        first.options.envFiles += "prod.env";
        QVERIFY(
            QFile::setPermissions(shop.root.filePath("a/key"), QFile::ReadOwner) && shop.up(first));
        QVERIFY(shop.up(shop.commit(text)).error().text().contains("lacks prod.yaml"));
        shop.files("1", {{"prod.yaml", more}, {".env", "KEY=example"}});
        QVERIFY(shop.up(shop.commit(text)).error().text().contains("lacks key"));
        shop.files("1", {{"key", "k"}});
        QVERIFY(shop.up(shop.commit(text)));
        QCOMPARE(shop.objects(), shop.objects(1));
    }

    void anAbsoluteMountCannotSwitchToOtherData()
    {
        Shop shop;
        const QString text = kWeb + "    volumes: ['" + shop.root.filePath("a/data") + ":/d']\n";
        QVERIFY(shop.up(text));
        QVERIFY(shop.up(shop.commit(text)).error().text().endsWith("mount ./data"));
        QVERIFY(shop.up(shop.commit(kWeb + "    volumes: ['./data:/d']\n")));
    }

    void inactiveAndUnselectedServicesStay()
    {
        Shop shop;
        const QString text =
            kWeb + "  tool: {image: t, profiles: [x], volumes: ['v:/v'], x-quarterdeck-domains: "
                   "{host: t.test, port: 1}}\nvolumes: {v: }\n"
                   "x-quarterdeck-full-hostnames: true"; // in a cluster, the claim records that
        ComposeInput all = shop.files("a", {{"compose.yaml", text}});
        all.options.profiles += "x";
        QVERIFY(shop.up(all, {"web"}));
        QVERIFY(
            shop.object("Deployment/tool").isEmpty() &&
            shop.object("Ingress/shop-https").isEmpty());
        QVERIFY(shop.up(all) && shop.up(text));
        QVERIFY(std::ranges::is_permutation(shop.objects(), shop.objects(1)));
        QVERIFY(shop.up(kWeb) && shop.object("Deployment/tool").isEmpty());
    }

    void declaredDomainsHaveOptionsAndLastingNames()
    {
        Shop shop;
        const auto declare = [&](const char *value) {
            return shop.up(QString(kWeb + "    x-quarterdeck-domains: " + value));
        };
        QVERIFY(declare("[a.test, {host: B.test, port: 81, timeout: 600, ssl-redirect: false}]"));
        const QString second = "Ingress/" + shop.open().definition.routes["b.test"];
        QCOMPARE(kube::annotationOf(shop.object(second), "quarterdeck/timeout"), "600");
        QVERIFY(declare("b.test") && !shop.object(second).isEmpty());
        for (const char *mistake :
             {"[{port: 1}]", "{host: a.test, timeuot: 1}", "{host: a.test, timeout: soon}",
              "{host: a.test, port: http}", "[[a.test]]", "https://a.test", "[a.test, a.test]"})
            QVERIFY2(!declare(mistake), mistake);
    }

    void anEarlierReleasesChangesBecomeSettings()
    {
        Shop shop;
        QVERIFY(shop.up(kWeb) && shop.route({"a.test"}) && shop.route({"b.test"}));
        QVERIFY(
            shop.set({"web", field::kEnv, "fast", "MODE"}) &&
            shop.set({"web", field::kImage, "web:2"}));
        // Such a client copies the input, and with it a definition that is out of date.
        for (const int age : {0, 1})
            shop.history[age].application.input = shop.history[2].application.input;
        shop.history[0].application.note = "Update";
        shop.history[1].application.note = "Variables of web";
        QVERIFY(!hasDefinition(shop.history[0].application) && shop.up(kWeb));
        QCOMPARE(shop.objects(), shop.objects(1));
        kube::setAt(shop.history[0].application.input, "definition.version", 2);
        QVERIFY(!definitionIn(shop.history));
    }

    void aRollbackRestoresTheSettingsButNotTheReplicas()
    {
        Shop shop;
        QVERIFY(
            shop.up(kWeb) && shop.set({"web", field::kImage, "web:2"}) &&
            shop.set({"web", field::kReplicas, "2"}));
        QVERIFY(shop.record(rollbackTo(shop.history, 2).value()) && shop.up(kWeb));
        QCOMPARE(shop.objects(), shop.objects(1));
        QCOMPARE(QString(shop.value("image") + u' ' + shop.value("replicas")), "web:1 2");
    }

    void aSummaryNamesVariablesWithoutTheirValues()
    {
        Shop shop;
        QVERIFY(
            shop.up(kWeb) && shop.edit("KEY=sesame") && shop.route({"a.test"}) &&
            shop.set({"web", field::kImage, "web:2"}));
        QStringList lines;
        for (const SummaryLine &line : summarize(deploy::compare(shop.objects(), shop.objects(3))))
            lines += line.text();
        QCOMPARE(
            lines.join("; "),
            "web: image web:1, was web:2; empties KEY; a.test: the domain is removed");
    }

    void aSummaryNamesAHostThatMovesToANewIngress()
    {
        Shop shop;
        QVERIFY(shop.up(kWeb) && shop.route({"a.test"}));
        const QJsonObject old = shop.object("Ingress/shop-https");
        QJsonObject moved = old;
        kube::setAt(moved, "metadata.name", "other");
        const QList<SummaryLine> lines =
            summarize({{deploy::Change::Create, moved}, {deploy::Change::Delete, old, old}});
        QCOMPARE(lines.size(), 1);
        QCOMPARE(lines.first().text(), "a.test: its route changes");
    }

    void aPlanShowsOnlyPlainVariables()
    {
        Shop shop;
        const QString text =
            "services:\n  web:\n    image: web:1\n    env_file: more.env\n    environment:\n"
            "      {TITLE: My shop, WORD: '${WORD}', DB_PASSWORD: plain, DB: 'pg://a:b@db',\n"
            "       X: hunter2, MODE: slow}\n";
        QVERIFY(shop.up(shop.files(
            "a", {{"compose.yaml", text}, {".env", "WORD=sesame"}, {"more.env", "MORE=sesame"}})));
        QVERIFY(shop.set({"web", field::kEnv, "sesame", "MODE", true}));
        QVERIFY(shop.set({"web", field::kEnv, "4", "WORKERS"}));
        const QJsonObject shown =
            withPlainVariables(shop.object("Secret/web-env"), shop.history[0].application);
        QCOMPARE(
            kube::toCompactJson(kube::objectAt(shown, "variables")),
            R"({"TITLE":"My shop","WORKERS":"4"})");
    }

    void aPlanShowsTheWrittenWordsOfACommand()
    {
        Shop shop;
        const QString text = "services:\n  web:\n    image: web:1\n    restart: always\n"
                             "    command: serve ${WORD}\n";
        QVERIFY(shop.up(shop.files("a", {{"compose.yaml", text}, {".env", "WORD=sesame"}})));
        QCOMPARE(
            deploy::plainValuesOf(shop.object("Secret/web-words"), shop.history[0].application),
            kube::StringMap({{"QUARTERDECK_WORD_0", "serve"}}));
    }

    void aPlanMasksAPasswordInACommand()
    {
        const StringMap shownByCommand{
            {"redis-server --requirepass sesame --port 6379",
             "redis-server --requirepass --port 6379"},
            {"/bin/serve --password=sesame hunter2", "/bin/serve"},
            {"redis-cli -a sesame", "redis-cli -a"},
            {"mysql -psesame", "mysql"},
            {"sh -c 'redis-cli -a sesame'", "sh -c"},
            {"sh -c 'sleep 5'", "sh -c sleep 5"}};
        for (const auto &[command, shown] : shownByCommand.asKeyValueRange()) {
            Shop shop;
            QVERIFY(shop.up(kWeb + "    command: " + command));
            const StringMap plain =
                deploy::plainValuesOf(shop.object("Secret/web-words"), shop.history[0].application);
            QCOMPARE(plain.values().join(u' '), shown);
        }
    }

    void aVersionIsNoCredential()
    {
        Shop shop;
        const QString text =
            "services:\n  web:\n    image: web:1\n    environment:\n"
            "      {TITLE: Hello shop v2, WORD: '${WORD}', PASS: v2, X: v2x9, MODE: slow}\n";
        QVERIFY(shop.up(shop.files("a", {{"compose.yaml", text}, {".env", "WORD=open v2"}})));
        QVERIFY(shop.set({"web", field::kEnv, "sesame", "MODE", true}));
        QCOMPARE(
            deploy::plainValuesOf(shop.object("Secret/web-env"), shop.history[0].application),
            kube::StringMap({{"TITLE", "Hello shop v2"}}));
    }
};

QTEST_GUILESS_MAIN(TestDefinition)
#include "console/client/compose/merged_file.h"
#include "shared/os/text_file.h"
#include "tst_definition.moc"
