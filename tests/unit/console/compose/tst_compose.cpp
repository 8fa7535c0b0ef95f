// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/formats/kube/json.h"
#include "shared/formats/kube/yaml.h"
#include "tests/support/compose_files.h"
#include "tests/support/proof.h"

#include <QRandomGenerator>

using namespace qd;
using qd::test::convertTree;

namespace {

using Converted = Result<compose::Project>;

/// A file with the service `a`, whose further settings start on line 4.
QByteArray serviceWith(const QByteArray &settings)
{
    return "services:\n  a:\n    image: i\n    " + settings + '\n';
}

Converted convertService(const QByteArray &settings, const QByteArray &env = {})
{
    return convertTree({{"compose.yaml", serviceWith(settings)}, {".env", env}, {"conf/x", "1"}});
}

/// The error, or else the warnings.
QString problemsOf(const Converted &project)
{
    QStringList lines;
    for (const compose::Warning &warning : project.value_or(compose::Project()).warnings)
        lines += warning.text();
    return project ? lines.join(u'\n') : "error " + project.error().text();
}

/// JSON without quotes.
QString brief(const QJsonObject &object)
{
    return QString::fromUtf8(kube::toCompactJson(object)).remove(u'"');
}

QString modelAt(const Converted &project, const char *path)
{
    if (!project)
        return problemsOf(project);
    const QJsonValue value = kube::valueAt(project->model, path);
    return value.toString(brief(value.toObject()));
}

/// The Ingresses, and then the problems. The labels follow "traefik.http.".
QString routesOf(const QByteArrayList &labels)
{
    const auto project = convertService(
        "expose: [81]\n    labels: ['traefik.http." + labels.join("', 'traefik.http.") + "']");
    QString routes;
    for (const QJsonObject &object : project.value_or(compose::Project()).objects)
        routes += kube::stringAt(object, "kind") == u"Ingress" ? brief(object) : "";
    return routes + problemsOf(project);
}

QString randomText(QRandomGenerator &random)
{
    const QString alphabet = QString::fromUtf8("$$${}()'\"\\ #=:-\n\tab\xc3\xa9");
    QString text;
    for (int i = random.bounded(12); i > 0; --i)
        text += alphabet[random.bounded(int(alphabet.size()))];
    return text;
}

} // namespace

class TestCompose : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void aVolumeCanBeReplicated()
    {
        const Converted project =
            convertService("volumes: [data:/data]\nvolumes:\n"
                           "  data: {x-quarterdeck-replicated: true, x-quarterdeck-size: 10g}");
        QCOMPARE(problemsOf(project), "");
        QStringList objects;
        for (const QJsonObject &object : project->objects)
            objects += brief(object);
        QCOMPARE(objects.filter("storage:10240Mi").filter("quarterdeck/replicated:true").size(), 1);
    }

    void replicationNamesItsConsequences()
    {
        const QByteArray volumes = "]\nvolumes: {data: {x-quarterdeck-replicated: true}}";
        QVERIFY(problemsOf(convertService("volumes: [data:/data, /srv:/srv" + volumes))
                    .contains("cannot fail over"));
        const QByteArray service = "volumes: [data:/data, ./uploads:/uploads" + volumes;
        QVERIFY(problemsOf(convertService(service)).contains("set x-quarterdeck-size"));
        const Converted sized = convertService(service + "\nx-quarterdeck-size: 5g");
        QCOMPARE(problemsOf(sized), "");
        QStringList objects;
        for (const QJsonObject &object : sized->objects)
            objects += brief(object);
        QCOMPARE(objects.filter("storage:5120Mi").filter("quarterdeck/replicated:true").size(), 1);
    }

    void aNodePathPinsOnlyTheClaimsThatAreTiedToIt()
    {
        const auto project = convertService("volumes: [/srv:/srv, own:/own, both:/both]\n"
                                            "  b: {image: i, volumes: [both:/both, beside:/b]}\n"
                                            "  db: {image: i, volumes: [data:/data]}\n"
                                            "volumes: {own: , both: , beside: , data: }");
        QCOMPARE(problemsOf(project), "");
        QStringList pinned;
        for (const QJsonObject &object : project->objects) {
            if (brief(object).contains("quarterdeck/pinned:true"))
                pinned += kube::stringAt(object, "metadata.name");
        }
        pinned.sort();
        QCOMPARE(pinned, QStringList({"beside", "both", "own", "project-directories"}));
    }

    void interpolatesEveryForm()
    {
        const QMap<QByteArray, QString> cases{
            {"$S/${S}", "s/s"},
            {"${E:-d}|${E-d}|${U-d}", "d||d"},
            {"${S:+r}|${E:+r}|${E+r}|${U+r}", "r||r|"},
            {"${S:?m}${E?m}", "s"},
            {"${U:-${V:-$S}}", "s"},
            {"${S:-${U:?unused}}", "s"},
            {"$$S $(x) $1 $", "$S $(x) $1 $"},
            {"${U:-{a}}", "{a}"},
            {"$COMPOSE_PROJECT_NAME", "shop"}};
        for (auto each = cases.begin(); each != cases.end(); ++each) {
            const auto project = convertService("user: '" + each.key() + "'", "S=s\nE=");
            QCOMPARE(modelAt(project, "services.a.user"), *each);
            QCOMPARE(problemsOf(project), "");
        }
    }

    void readsEnvFiles()
    {
        const auto project = convertService(
            "env_file: [.env, {path: none, required: false}]\n    environment: [F=own, U]",
            "\xef\xbb\xbf# c\r\nexport\tA = 1 # c\r\nB='$A\r\n' # c\r\nC=\"$A\\$\"\r\nD: "
            "a#b\r\nF=file\r\nE=");
        QCOMPARE(
            modelAt(project, "services.a.environment"), "{A:1,B:$A\\n,C:1$,D:a#b,E:,F:own,U:null}");
        QCOMPARE(
            problemsOf(convertService("", "A='\n'\nB=\"secret")),
            "error .env:3: The closing quote is missing");
    }

    void findsAndMergesFiles()
    {
        const test::ComposeTree tree{
            {"lib/base.yml", "services: {b: {image: b, volumes: ['./d:/d', '/e:/e'], user: u}}"},
            {".env", "T=file"},
            {"docker-compose.yml",
             "x-c: &c {command: a b, tty: true}\nname: My_Shop\nservices:\n  p: {image: p, "
             "profiles: [x]}\n"
             "  a: {<<: *c, tty: false, expose: [1], extends: {file: lib/base.yml, service: b}}"},
            {"docker-compose.override.yml",
             "services: {a: {command: [$T], user: !reset x, volumes: ['/f:/e']}}\n---\n"
             "services: {a: {expose: !override [2]}}"}};
        const auto project =
            convertTree(tree, {.directory = "/lib", .environment = {{"T", "shell"}}});
        QCOMPARE(problemsOf(project), "");
        QCOMPARE(project->name, "my-shop");
        QCOMPARE(
            modelAt(project, "services"),
            "{a:{command:[shell],environment:{},expose:[2],image:b,tty:false,volumes:["
            "{source:/shop/lib/d,target:/d,type:bind},{source:/f,target:/e,type:bind}]}}");
        const auto named = convertTree(tree, {.files = {"docker-compose.yml"}, .profiles = {"x"}});
        QCOMPARE(modelAt(named, "services.a.user"), "u");
        QCOMPARE(modelAt(named, "services.p.image"), "p");
    }

    void anIncludedFileHasItsOwnDirectoryAndVariables()
    {
        test::ComposeTree tree{
            {"compose.yaml",
             "include: [lib/b.yml]\nservices: {a: {image: 'a${B-}'}, b: {user: u}}"},
            {"lib/b.yml", "services: {b: {image: $A$B, environment: [B], volumes: ['./d:/d']}}"},
            {".env", "A=outer"},
            {"lib/.env", "A=inner\nB=b"}};
        QCOMPARE(
            modelAt(convertTree(tree), "services"),
            "{a:{environment:{},image:a},b:{environment:{B:b},image:outerb,user:u,"
            "volumes:[{source:/shop/lib/d,target:/d,type:bind}]}}");
        tree["lib/b.yml"] = "include: [b.yml, b.yml]";
        QVERIFY(problemsOf(convertTree(tree)).contains("circular"));
        tree.remove("lib/b.yml");
        QVERIFY(problemsOf(convertTree(tree)).startsWith("error compose.yaml:1: Cannot include"));
    }

    /// Docker Compose 2.40 accepts and refuses the same cases.
    void aFileThatIsIncludedTwiceMustGiveTheSameResult()
    {
        const auto including = [](const QByteArray &entries) {
            return convertTree(
                {{"compose.yaml", "include: [" + entries + "]"},
                 {"lib/c.yml", "services: {c: {image: 'c${V-}', ports: ['80:80'], volumes: "
                               "['./d:/d']}}\nvolumes: {v: {name: 'v${W-}'}}\n"
                               "secrets: {s: {environment: S}}"},
                 {"a.yml", "include: [lib/c.yml]"},
                 {"b.yml", "include: [lib/c.yml]"},
                 {"changed.yml", "include: [lib/c.yml]\nservices: {c: {user: u}}"},
                 {"other.yml", "services: {c: {user: u}}"},
                 {"v.env", "V=2"},
                 {"w.env", "W=2"},
                 {"s.env", "S=2"},
                 {"unused.env", "Z=2"}});
        };
        const auto once = including("lib/c.yml");
        QVERIFY2(once, qPrintable(problemsOf(once)));
        for (const char *entries :
             {"lib/c.yml, lib/c.yml", "a.yml, b.yml",
              "a.yml, {path: lib/c.yml, env_file: unused.env}"}) {
            QCOMPARE(problemsOf(including(entries)), problemsOf(once));
            QCOMPARE(including(entries)->model, once->model);
        }

        const QMap<QByteArray, QString> conflicts{
            {"{path: lib/c.yml, env_file: v.env}", "services.c"},
            {"{path: lib/c.yml, env_file: w.env}", "volumes.v"},
            {"{path: lib/c.yml, env_file: s.env}", "secrets.s"},
            {"{path: lib/c.yml, project_directory: .}", "services.c"},
            {"changed.yml", "services.c"}};
        for (const auto &[entry, name] : conflicts.asKeyValueRange()) {
            QCOMPARE(
                problemsOf(including("a.yml, " + entry)).section(u',', 0, 0),
                "error compose.yaml:1: " + name + " is included twice");
        }

        // Except for this one, in which no file is read twice.
        const auto merged = including("lib/c.yml, other.yml");
        QCOMPARE(modelAt(merged, "services.c.user"), "u");
        QVERIFY(problemsOf(merged).contains("They are merged"));
    }

    void convertsPastedTextAndListsItsVariables()
    {
        const QString text = serviceWith("env_file: .env\n    ports: ['${A:?a port}:${B:-80}']");
        compose::Options options{.name = "shop", .ns = "team"};
        compose::Files files = compose::pastedFiles(text, options);
        const auto variables = compose::variablesOf(options, files);
        QVERIFY(variables && variables->size() == 2 && variables->first().isRequired);
        QCOMPARE(variables->first().message, "a port");
        QCOMPARE(variables->last().defaultValue, "80");
        options.environment["A"] = "81";
        files = compose::pastedFiles(text, options);
        const auto project = compose::convert(options, files);
        QCOMPARE(modelAt(project, "services.a.environment"), "{A:81}");
        QCOMPARE(kube::stringAt(project->objects.last(), "metadata.namespace"), "team");
    }

    void traefikLabelsBecomeRoutes()
    {
        const QString routes = routesOf(
            {"routers.s.rule=(Host(`a.test`) || Host(`B.test`)) && PathPrefix(`/x`)",
             "routers.s.tls.certResolver=le", "routers.p.rule=Host(`a.test`) && PathPrefix(`/x`)",
             "routers.p.middlewares=up@docker", "middlewares.up.redirectScheme.scheme=https"});
        QVERIFY2(
            routes.count("kind:Ingress") == 1 && !routes.contains("No route"), qPrintable(routes));
        QVERIFY(routes.contains("{number:81}}},path:/x,pathType:Prefix"));
        QVERIFY(routes.contains("tls:[{hosts:[a.test,b.test]"));
    }

    void noRouteBypassesARestriction()
    {
        const QByteArrayList rules{
            "Host(`a.test`)",
            "Host(`A.test`) && Path(`/admin`)",
            "PathPrefix(`/admin`)",
            "Host(`b.test`,`a.test`)",
            "HostRegexp(`.+`)",
            "!Host(`b.test`)",
            "Host(`a.test`) && ClientIP(`10.0.0.1`)"};
        const QByteArrayList guards{
            "Middlewares=auth", "middlewares=up,auth", "middlewares=up@file", "tls.options=mutual",
            "entrypoints=lan"};
        for (quint32 seed = 0; seed < 200; ++seed) {
            QRandomGenerator random(seed);
            const auto pick = [&](const QByteArrayList &list) {
                return list[random.bounded(int(list.size()))];
            };
            const QByteArray router = pick({"routers.a.", "routers.z."});
            const QByteArray other =
                pick({"", "Host(`c.test`) || ", "Host(`c.test`) && Path(`/`) || "});
            const QString routes = routesOf(
                {"routers.open.rule=Host(`a.test`)", "middlewares.up.redirectscheme.scheme=https",
                 router + "rule=" + other + pick(rules), router + pick(guards)});
            QVERIFY2(
                !routes.contains("kind:Ingress") && routes.count("No route") == 2,
                qPrintable(routes));
        }
    }

    void mapsSettings()
    {
        const QMap<QByteArray, QString> cases{
            {"command: a", "kind:Job"},
            {"logging: {options: {max-size: 1m}}", "address-of:a"},
            {"healthcheck: {interval: 5s}", R"(compose:{\healthcheck\:{\interval\:5}})"},
            {"healthcheck: {disable: true}", "compose:{}"},
            {"command: worker\n    restart: always", "compose:{}"},
            {"ulimits: {memlock: -1}", R"(memlock\:{\hard\:-1,\soft\:-1})"},
            {"devices: ['/dev/x:r']", "{hostPath:{path:/dev/x},name:0-device-0-r}"},
            {"network_mode: service:b\n  b: {image: i}", "needs-a-newer-quarterdeck-node"},
            {"command: a\n    volumes: [/data]", "kind:Deployment"},
            {"restart: 'no'\n    volumes: [/data]", "kind:Job"},
            {"depends_on: [b]\n  b: {image: i, command: a}", "depends-on:Deployment/b=ready"},
            {"volumes: ['v:/a:nocopy', 'v:/b:ro']\nvolumes: {v: }", "claimName:v"},
            {"volumes: ['/a', 'v:/b:nocopy', 'v:/c/']\nvolumes: {v: }", "copy-image-files:/a:/c,"},
            {"links: ['b:c']\n  b: {image: i}", "depends-on:Deployment/b=ready"},
            {"command: a\n    restart: always", "kind:Deployment"},
            {"ports: ['80-81:90-91/udp']", "{name:udp-81,port:81,protocol:UDP,targetPort:91}"},
            {"ports: ['127.0.0.1:80:90']", "containerPort:90,hostIP:127.0.0.1,hostPort:80"},
            {"ports: ['30080:80']", "nodePort:30080"},
            {"ports: [80]", "type:NodePort"},
            {"container_name: my_a", "dns-aliases:my_a"},
            {"extra_hosts: {h: 10.0.0.1}", "hostAliases:[{hostnames:[h],ip:10.0.0.1}]"},
            {"mem_limit: 1.5k\n    cpus: .5",
             "limits:{cpu:500m,memory:1536},requests:{cpu:0m,memory:0}"},
            {"healthcheck: {test: x, interval: 1m1s}",
             "_WORD_0\\]},failureThreshold:3,periodSeconds:61"},
            {"user: '1:2'", "runAsGroup:2,runAsUser:1"},
            {"environment: {A: 1}", "data:{A:MQ==},kind:Secret"},
            {"volumes: ['./conf:/c:ro']", "items:[{key:0,mode:420,path:0/x}]"},
            {"volumes: ['../d:/d']", "subPath:project/_parent/d}"},
            {"volumes: ['/srv:/d:ro', /data]", "quarterdeck/pinned:true"},
            {"volumes: ['/etc/localtime:/t:ro', /data]",
             "kind:PersistentVolumeClaim,metadata:{annotations:{quarterdeck/docker-defaults:on,"
             "quarterdeck/full-hostnames:true},"},
            {"x-quarterdeck-node: n", "nodeSelector:{kubernetes.io/hostname:n}"},
            {"expose: [1]", "restart:on-failure"},
            {"ports: [1]", "restart:always"},
            {"restart: unless-stopped", "restart:always"},
            {"volumes: ['/srv:/d']", "quarterdeck/pinned:true"},
            {"secrets: [s]\nsecrets: {s: {file: conf/x}, unused: {environment: X}}",
             "mountPath:/run/secrets/s"},
            {"depends_on: {b: {condition: service_completed_successfully}, c: }\n  b: {image: i}\n "
             " c: {image: i}",
             "depends-on:Job/b=ready,Deployment/c=ready"}};
        for (auto each = cases.begin(); each != cases.end(); ++each) {
            const auto project = convertService(each.key());
            QCOMPARE(problemsOf(project), "");
            QString all;
            for (const QJsonObject &object : project->objects)
                all += brief(object);
            QVERIFY2(all.contains(*each), qPrintable(*each + " is not in " + all));
        }
    }

    /// For another Kubernetes, the words are not hidden.
    void splitsAndEscapesCommands()
    {
        const QMap<QByteArray, QString> cases{
            {"command: a '' 'b $$(c)' d\\ e", "args:[a,,b $$(c),d e]"},
            {R"(command: a\tb 'c\t')", R"(args:[a\tb,c\\t])"},
            {"entrypoint: []\n    command: a", "command:[a]"},
            {"healthcheck: {test: x}", "command:[/bin/sh,-c,x]"}};
        for (const auto &[setting, expected] : cases.asKeyValueRange()) {
            const auto project =
                convertTree({{"compose.yaml", serviceWith(setting)}}, {.isPortable = true});
            QCOMPARE(problemsOf(project), "");
            const QString workload = brief(project->objects.last());
            QVERIFY2(workload.contains(expected), qPrintable(expected + " is not in " + workload));
        }
    }

    void warnsWithTheLine()
    {
        for (const char *setting :
             {"logging: {driver: gelf}", "build: .", "restart: sometimes", "ports: ['22:22']",
              "user: $U", "volumes: ['./conf:/c']", "volumes: ['./none.conf:/c']",
              "command: a && b", "cpu_shares: 512", "develop: {watch: [a]}"}) {
            const QString problems = problemsOf(convertService(setting));
            QVERIFY2(problems.startsWith("compose.yaml:4: "), qPrintable(setting + problems));
        }
    }

    void rejectsWithTheLine()
    {
        const QMap<QByteArray, QString> cases{
            {"image: j", "Duplicate key"},
            {"volume: [/data]", "Did you mean \"volumes\"?"},
            {"ulimits: {nofile: {soft: -1, hard: 1}}", "exceeds"},
            {"ulimits: {files: 1}", "Unknown"},
            {"network_mode: service:a", "Circular"},
            {"ports: [1]\n    network_mode: service:b\n  b: {image: i}", "set it on b"},
            {"x-quarterdeck-docker: node", "expected view"},
            {"user:\t@", "replace tabs"},
            {"ports: 80", "must be a list"},
            {"ports: [70000]", "65535"},
            {"ports: ['1-2:1-3']", "PUBLISHED"},
            {"environment: {A: [1]}", "a single value"},
            {"user: ${U:?set it}", "U is required: set it"},
            {"user: ${U", "expression"},
            {"user: a: b", "Invalid YAML"},
            {"user: \xff", "UTF-8"},
            {"command: a 'b", "quote"},
            {"depends_on: [a]", "Circular"},
            {"depends_on: [b]", "undefined"},
            {"extends: a", "circular"},
            {"volumes: ['v:/v']", "not defined"},
            {"env_file: none", "Cannot read"},
            {"mem_limit: lots", "a size"},
            {"devices: [vendor/gpu=all]", "expected a device"},
            {"deploy: {mode: global}", "deploy.mode: global is not supported"},
            {"extra_hosts: ['h:nowhere']", "NAME=ADDRESS"},
            {"security_opt: ['seccomp:x']", "Cannot read"},
            {"network_mode: container:x", "network mode"},
            {"volumes: ['a_b:/a', 'a-b:/b']\nvolumes: {a_b: , a-b: }", "share the claim"},
            {"ports: [1-65535]", "limit"},
            {"user: " + QByteArray("${U-").repeated(99) + QByteArray(99, '}'), "too deeply"}};
        for (auto each = cases.begin(); each != cases.end(); ++each) {
            const QString error = problemsOf(convertService(each.key()));
            QVERIFY2(
                error.startsWith("error compose.yaml:4: ") && error.contains(*each),
                qPrintable(*each + ": " + error));
        }
    }

    void limitsExponentialVariables()
    {
        const QByteArray env = "A=a\n" + QByteArray("A=$A$A\n").repeated(64);
        QVERIFY(problemsOf(convertService("", env)).contains("exceeds the limit"));
    }

    void quotedTextSurvivesEnvFilesAndCommands()
    {
        for (quint32 seed = 0; seed < 300; ++seed) {
            QRandomGenerator random(seed);
            const QString text = randomText(random);
            const QByteArray quoted =
                text.toUtf8().replace("\\", "\\\\").replace("\"", "\\\"").replace("$", "\\$");
            const QByteArray literal = kube::toCompactJson(
                {{"command", QJsonArray{QString(text).replace("$", "$$"), "${A}-$A"}}});
            const auto project = convertTree(
                {{"compose.yaml", serviceWith("<<: " + literal)},
                 {".env", "A=\"" + quoted + "\""}});
            QCOMPARE(problemsOf(project), "");
            const auto word = [&project](int number) {
                const auto data = kube::stringMapAt(project->objects.first(), "data");
                const QString stored = data.value("QUARTERDECK_WORD_" + QString::number(number));
                return QString::fromUtf8(QByteArray::fromBase64(stored.toLatin1()));
            };
            QCOMPARE(word(0), text);
            QCOMPARE(word(1), text + u'-' + text);

            const auto portable = convertTree(
                {{"compose.yaml", serviceWith("<<: " + literal)}, {".env", "A=a"}},
                {.isPortable = true});
            const auto containers =
                kube::objectsAt(portable->objects.last(), "spec.template.spec.containers");
            QString argument = kube::stringsAt(containers.value(0), "args").value(0);
            QVERIFY(!argument.replace("$$", "@").contains("$(")); // the kubelet expands nothing
            QCOMPARE(argument.replace("@", "$"), text);
        }
    }

    void modelIsAFixedPointAndNoUnknownKeyIsDropped()
    {
        const QByteArrayList settings{
            "ports: [{@target: 1}, '2:3']", "healthcheck: {@test: x}",
            "deploy: {resources: {limits: {@cpus: 1}}}",
            "volumes: [{@type: tmpfs, target: /t}, './d:/d']",
            "networks: {default: {@aliases: [b]}}"};
        for (quint32 seed = 0; seed < 100; ++seed) {
            QRandomGenerator random(seed);
            QByteArrayList lines = settings;
            std::shuffle(lines.begin(), lines.end(), random);
            lines.resize(random.bounded(1, 6));
            const int odd = random.bounded(int(lines.size()));
            const auto project = convertService(lines.join("\n    ").replace("@", ""));
            QCOMPARE(problemsOf(project), "");
            lines[odd].replace("@", "odd: 1, ");
            QCOMPARE(
                problemsOf(convertService(lines.join("\n    ").replace("@", ""))),
                QStringLiteral("error compose.yaml:%1: Unknown key \"odd\".").arg(4 + odd));
            const QByteArray printed = kube::toYaml(project->model).toUtf8();
            const auto again =
                convertTree({{"compose.yaml", printed}, {"compose.override.yaml", printed}});
            QVERIFY(again && again->objects == project->objects);
        }
    }
};

QD_TEST_MAIN(TestCompose)
#include "tst_compose.moc"
