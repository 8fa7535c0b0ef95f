// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/balancer/confd_files.h"
#include "agent/network/balancer/engine/routing_table.h"
#include "agent/network/balancer/engine/template_renderer.h"
#include "tests/support/proof.h"

#include <QRandomGenerator>

using namespace qd;
using namespace qd::balancer;

namespace {

QString rendered(const QString &text)
{
    const KeyValues store{
        {"/s/A", "banana"},
        {"/s/B", "apple"},
        {"/s/deep/C", "cherry"},
        {"/addr", "h:80"},
        {"/j", "{\"Id\": \"one\", \"port\": 8080}"}};
    const auto output = renderTemplate(text, confdFunctions(store));
    return output ? *output : "error: " + output.error().text();
}

QString frontendJson(const QString &route, const QJsonObject &settings = {})
{
    return QJsonDocument(
               {{"Type", "http"}, {"BackendId", "b"}, {"Route", route}, {"Settings", settings}})
        .toJson();
}

RoutedRequest requestFor(const QString &path)
{
    return {"GET", "WWW.example.test:8181", path, [](const QByteArray &name) {
                return name == "Accept" ? "text/html" : "";
            }};
}

} // namespace

class TestBalancer : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void functionsGiveConfdsResults()
    {
        QD_PROVES("K55");
        const std::pair<const char *, const char *> cases[] = {
            {"{{with get `/s/A`}}{{.Key}}={{.Value}}{{end}}", "/s/A=banana"},
            {"{{getv `/s/A`}} {{getv `/none` `x`}} {{exists `/none`}}", "banana x false"},
            {"{{range gets `/s/*`}}{{base .Key}}:{{.Value}} {{end}}", "A:banana B:apple "},
            {"{{join (getvs `/s/*`) `,`}}|{{getvs `/none/*`}}", "apple,banana|[]"},
            {"{{getvs `/s/[^A]`}} {{getvs `/s/[!A]`}} {{getvs `/s/[A-B]`}} {{getvs `/s/\\A`}}",
             "[apple] [banana] [apple banana] [banana]"},
            {"{{getvs `/s/\\*`}} {{getvs `/s?A`}} {{getvs `/s/.`}} {{getvs `/?/*/C`}}",
             "[] [] [] [cherry]"},
            {"{{ls `/s`}} {{lsdir `/s/`}} {{ls `/none`}}", "[A B deep] [deep] []"},
            {"{{$d := json (getv `/j`)}}{{$d.Id}}:{{$d.port}} {{$d.none}}", "one:8080 <no value>"},
            {"{{index (split (getv `/addr`) `:`) 1 | atoi | add 1}}", "81"},
            {"{{range jsonArray `[1, 2.5, true]`}}{{.}};{{end}}", "1;2.5;true;"},
            {"{{dir `/a/b/c`}} {{base `/a/b/`}} {{dir `a`}}", "/a/b b ."},
            {"{{replace `a.b.c` `.` `-` 1}} {{replace `a.b.c` `.` `` -1}}", "a-b.c abc"},
            {"{{toUpper `a`}}{{toLower `B`}}{{trimSuffix `c.x` `.x`}} {{contains `ab` `b`}}",
             "Abc true"},
            {"{{base64Encode `é` | base64Decode}} {{parseBool `T`}}", "é true"},
            {"{{reverse (seq 1 3)}} {{sub 1 3}} {{mul 2 3}} {{div 7 2}} {{mod 7 2}}",
             "[3 2 1] -2 6 3 1"},
            {"{{(map `k` 1).k}} {{sortByLength (split `ccc,a,bb` `,`)}}", "1 [a bb ccc]"}};
        for (const auto &[text, expected] : cases)
            QCOMPARE(rendered(text), QString(expected));
    }

    void errorsNameTheLineAndCause()
    {
        const std::pair<QString, const char *> cases[] = {
            {"a\n{{getv `/none`}}", "line 2: getv: key does not exist: /none"},
            {"{{json `{`}}", "json: invalid JSON"},
            {"\n\n{{nope}}", "line 3: function \"nope\" not defined"},
            {"{{if 1}}", "unexpected end of file"},
            {"{{getv", "unclosed action"},
            {"{{add 1 `2`}}", "argument 2 is a string"},
            {"{{gets `/s/[A`}}", "invalid pattern"},
            {"{{div 1 0}}", "division by zero"},
            {"{{$x}}", "undefined variable $x"},
            {"{{" + QString(5'000, u'(') + "}}", "nested more than 100 levels"},
            {"{{define `t`}}{{template `t`}}{{end}}{{template `t`}}", "too deeply"},
            {"{{$s := seq 1 9999}}{{range $s}}{{range $s}}{{end}}{{end}}",
             "more than 5000000 steps"},
            {"{{$s := `x`}}{{range seq 1 99}}{{$s = print $s $s}}{{end}}", "too large"},
            {"{{$m := 1}}{{range seq 1 999}}{{$m = map `k` $m}}{{end}}", "nested too deeply"}};
        for (const auto &[text, expected] : cases)
            QVERIFY2(rendered(text).contains(expected), qPrintable(rendered(text).left(200)));
    }

    void anyTextSurvivesQuoting()
    {
        QRandomGenerator random(1);
        const QString alphabet = "ab \t\r\n\"\\`{}-%$.é中\x01";
        for (int round = 0; round < 300; ++round) {
            QString text;
            for (int i = random.bounded(20); i > 0; --i)
                text += alphabet[random.bounded(int(alphabet.size()))];
            const auto quoted = renderTemplate("{{printf `%q` .}}", {}, text);
            QVERIFY(quoted);
            QCOMPARE(rendered("{{" + *quoted + "}}"), text);
            if (text.contains(u'<') || text.isEmpty())
                continue;
            const auto route = Route::parse("Path(" + *quoted + u')');
            QVERIFY2(route && route->matches(requestFor(text)), qPrintable(*quoted));
            QVERIFY(!route->matches(requestFor(text + u'\n')));
        }
    }

    void resourcesFollowTheRules()
    {
        QD_PROVES("K52", "K53");
        const QByteArray valid = "[template]\nsrc = 'a'\ndest = 'b'\nkeys = '/k'\n";
        const auto resource =
            parseTemplateResource(valid + "mode = '640'\nuid = 7\ngroup = 'root'\n");
        QVERIFY(resource);
        QCOMPARE(resource->keys, QStringList{"/k"});
        QVERIFY(resource->mode == 0640u && resource->uid == 7u && resource->gid == 0u);
        const std::pair<QByteArray, const char *> cases[] = {
            {"[template]\ndest = 'b'\nkeys = ['/k']", "empty src template"},
            {"[template]\nsrc = 'a'\nkeys = ['/k']", "\"dest\" is required"},
            {"[template]\nsrc = 'a'\ndest = 'b'\nkeys = []", "\"keys\" is required"},
            {"[)", "line 1"},
            {valid + "[other]\n", "exactly one table"},
            {valid + "reload = 'x'\n", "line 5: unknown key \"reload\""},
            {valid + "mode = '0999'\n", "invalid mode"},
            {valid + "prefix = /x\n", "line 5"}};
        for (const auto &[text, expected] : cases) {
            const auto parsed = parseTemplateResource(text);
            QVERIFY2(!parsed && parsed.error().text().contains(expected), expected);
        }
    }

    void confdsLogLevelsAreAccepted()
    {
        for (const char *name : {"fatal", "panic"}) {
            CommandLog log;
            QVERIFY(log.setLevel(name));
            QCOMPARE(log.level(), "ERROR");
        }
    }

    void routesMatch()
    {
        const std::tuple<const char *, const char *, bool> cases[] = {
            {"Path(`/`)", "/", true},
            {"Path(`/`)", "/a", false},
            {"Path(\"/u/<id>\")", "/u/7/x", false},
            {"Path(`/u/<int:id>/<path:rest>`)", "/u/7/x/y", true},
            {"Host(`<sub>.example.test`) && Method(`GET`)", "/", true},
            {"Host(`example.test`) && PathRegexp(`/.*`)", "/", false},
            {"HeaderRegexp(`Accept`, `^text/`) && MethodRegexp(`GET|PUT`)", "/", true},
            {"Header(`Other`, `x`)", "/", false}};
        for (const auto &[expression, path, expected] : cases) {
            const auto route = Route::parse(expression);
            QVERIFY2(route && route->matches(requestFor(path)) == expected, expression);
        }
        for (const char *bad :
             {"", "Path(/)", "Path(`/`) &&", "Path(`/`) || Path(`/a`)", "Query(`a`)",
              "PathRegexp(`(`)", "Header(`a`)"})
            QVERIFY2(!Route::parse(bad), bad);
    }

    void anUnsupportedFrontendKeepsItsRequests()
    {
        const RoutingTable table = buildRoutingTable(
            {{"/backends/b/backend", "{\"type\": \"http\"}"},
             {"/backends/b/servers/bad", "{\"URL\": \"a:1\"}"},
             {"/backends/b/servers/good", "{\"URL\": \"http://a:1\"}"},
             {"/frontends/all/frontend", frontendJson("PathRegexp(`/.*`)", {{"Hostname", ""}})},
             {"/frontends/f/frontend", frontendJson("PathRegexp(`/admin/.*`)")},
             {"/frontends/f-2/frontend", frontendJson("Path(`/x`)", {{"FailoverPredicate", "x"}})},
             {"/frontends/f/middlewares/auth", "{}"}});
        QCOMPARE(table.backends["b"].servers, QList{QUrl("http://a:1")});
        QCOMPARE(table.problems.size(), 3);
        QVERIFY(!table.find(requestFor("/"))->isRefused);
        QVERIFY(table.find(requestFor("/admin/users"))->isRefused);
        QVERIFY(table.find(requestFor("/x"))->isRefused);
    }
};

QD_TEST_MAIN(TestBalancer)
#include "tst_balancer.moc"
