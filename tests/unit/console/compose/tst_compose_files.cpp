// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/compose/host.h"
#include "shared/formats/kube/json.h"
#include "tests/support/compose_files.h"
#include "tests/support/proof.h"

#include <QRandomGenerator>
#include <QRegularExpression>

using namespace qd;

namespace {

/// `settings` are those of the service `a`.
Result<compose::Project>
projectWith(const QByteArray &settings, test::ComposeTree tree = {}, const compose::Host &host = {})
{
    tree["compose.yaml"] = "services:\n  a:\n    image: i\n    " + settings + '\n';
    return test::convertTree(
        tree, {.transfers = true, .host = std::make_shared<compose::Host>(host)});
}

/// The error, or else the warnings and the objects without quotes.
QString outcomeOf(const Result<compose::Project> &project)
{
    if (!project)
        return "error " + project.error().text();
    QString text;
    for (const compose::Warning &warning : project->warnings)
        text += "warning " + warning.message;
    for (const QJsonObject &object : project->objects)
        text += QString::fromUtf8(kube::toCompactJson(object)).remove(u'"');
    return text;
}

kube::StringMap environmentFrom(const QByteArray &text, const QByteArray &options = {})
{
    const auto project = projectWith("env_file: [{path: a.env" + options + "}]", {{"a.env", text}});
    return project ? kube::stringMapAt(project->model, "services.a.environment")
                   : kube::StringMap{{"error", project.error().text()}};
}

} // namespace

class TestComposeFiles : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void doubleQuotesHaveDockersEscapes()
    {
        QCOMPARE(environmentFrom("A=\"\\a\\b\\f\\v\\0101\\c\\\\n\\\"\"")["A"], "\a\b\f\vA\\c\\n\"");
        QCOMPARE(environmentFrom("A=\"\\09|\\0777\"")["A"], "\\9|\\777");
        QCOMPARE(environmentFrom("A='\\a\\0101\\\\\\''")["A"], "\\a\\0101\\\\'");
    }

    void everyEnvFileIsReadAsByDocker()
    {
        const QByteArray settings =
            "environment: {A: $A}\n    env_file: [b.env, {path: c.env, format: raw}]\n"
            "include: [lib/d.yml]\n";
        const test::ComposeTree tree{
            {".env", R"(A="\0101")"},
            {"b.env", R"(B="\0102")"},
            {"c.env", "C='c'"},
            {"lib/.env", R"(D="\0104")"},
            {"lib/d.yml", "services: {d: {image: i, environment: [D]}}"}};
        const auto project = projectWith(settings, tree);
        QVERIFY2(project, qPrintable(outcomeOf(project)));
        const QStringList values =
            kube::stringMapAt(project->model, "services.a.environment").values() +
            kube::stringMapAt(project->model, "services.d.environment").values();
        QCOMPARE(values.join(u' '), "A B 'c' D");
    }

    void aRawEnvFileKeepsEveryCharacter()
    {
        const kube::StringMap expected{{"A", "pa$word #1 "}, {"B", "'b'"}};
        QCOMPARE(
            environmentFrom(
                "\xef\xbb\xbf# c\r\n\tA=pa$word #1 \r\n\r\nB='b'\r\nC", ", format: raw"),
            expected);
        QVERIFY(environmentFrom("\nA B=1", ", format: raw")["error"].startsWith("a.env:2: "));
        QVERIFY(environmentFrom("", ", format: ini")["error"].contains("the format raw"));

        QRandomGenerator random(99);
        const QByteArray alphabet = "${}'\"\\ #=:\ta";
        for (int round = 0; round < 200; ++round) {
            QByteArray value;
            for (int i = random.bounded(12); i > 0; --i)
                value += alphabet[random.bounded(int(alphabet.size()))];
            QCOMPARE(environmentFrom("A=" + value, ", format: raw").value("A", "none"), value);
        }
    }

    void anIncludedBuildHasItsOwnDirectoryAndVariables()
    {
        const auto project = projectWith(
            "\n  b: {build: {target: t}}\ninclude: [lib/b.yml]",
            {{"lib/.env", "ARG=1\nTOKEN=hidden"},
             {"lib/b.yml",
              "services: {b: {build: {args: [ARG], secrets: [s, {source: f, target: id}]}}}\n"
              "secrets: {s: {environment: TOKEN}, f: {file: key}}"}});
        QVERIFY2(
            !outcomeOf(project).contains(QRegularExpression("error|warning|hidden")),
            qPrintable(outcomeOf(project)));
        QCOMPARE(
            project->builds.at(0).arguments.join(u' '),
            "--target=t --build-arg=ARG=1 --secret=id=s,env=TOKEN --secret=id=id,src=/shop/lib/key "
            "/shop/lib");
        QCOMPARE(project->builds.at(0).environment.value("TOKEN"), "hidden");
    }

    void eachSettingWorksOrHasItsReason()
    {
        const QByteArray job = "command: a\n    ";
        const QMap<QByteArray, QString> cases{
            {job + "restart: on-failure", "backoffLimit:2147483647"},
            {job + "restart: on-failure:0", "restartPolicy:OnFailure"},
            {job + "restart: on-failure:3", "backoffLimit:3,"},
            {job + "deploy: {restart_policy: {condition: on-failure, max_attempts: 2}}",
             "backoffLimit:2,"},
            {"restart: on-failure:3", "warning a is restarted after every failure"},
            {"extends: {file: base.yaml, service: b}", "kind:Deployment"},
            {"build: .\n  b: {image: '', build: .}", "image:quarterdeck.invalid/shop/shop/b"},
            {"profiles: [tools]", "--with-profile with one of: tools"},
            {"volumes: [{type: image, source: i, target: /x}]", "type image is not supported"},
            {"secrets: [s]\nsecrets: {s: {external: true}}", "External secrets are not"},
            {"configs: [c]\nconfigs: {c: {environment: C}}", "The variable C is not set"},
            {"build: {secrets: [s]}", "s is not defined"},
            {"build: {secrets: [s]}\nsecrets: {s: {external: true}}", "warning A build gets only"},
            {"devices: [{source: /dev/a, permissions: x}]", "Invalid value; expected DEVICE"},
            {"\n  b: {provider: {type: model}}", "provider plug-in"}};
        for (const auto &[settings, part] : cases.asKeyValueRange()) {
            const QString outcome =
                outcomeOf(projectWith(settings, {{"base.yaml", "services:\n  b:\n"}}));
            QVERIFY2(outcome.contains(part), qPrintable(part + " in " + outcome));
        }
    }
};

QD_TEST_MAIN(TestComposeFiles)
#include "tst_compose_files.moc"
