// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/app_orders/catalogue.h"
#include "console/client/compose/host.h"
#include "shared/formats/kube/handover.h"
#include "shared/formats/kube/json.h"
#include "shared/protocol/deployment/plan.h"
#include "tests/support/compose_files.h"
#include "tests/support/proof.h"

using namespace qd;
using compose::Host;
using compose::StoredClaim;

namespace {

/// The error, or else the warnings and the objects without quotes, for the service `a` in /shop.
QString outcomeOn(const Host &host, const QByteArray &settings, bool isPortable = false)
{
    const auto project = test::convertTree(
        {{"compose.yaml", "services:\n  a:\n    image: i\n    " + settings + '\n'},
         {".env", "PW=open sesame"}},
        {.transfers = true, .isPortable = isPortable, .host = std::make_shared<Host>(host)});
    if (!project)
        return "error " + project.error().text();
    QString text;
    for (const compose::Warning &warning : project->warnings)
        text += "warning " + warning.message;
    for (const QJsonObject &object : project->objects)
        text += QString::fromUtf8(kube::toCompactJson(object)).remove(u'"').remove(u'\\');
    return text;
}

/// A part that starts with "!" must be absent.
void expectParts(const QString &outcome, const QStringList &parts)
{
    for (const QString &part : parts) {
        const bool isWanted = !part.startsWith(u'!');
        QVERIFY2(
            outcome.contains(part.mid(isWanted ? 0 : 1)) == isWanted,
            qPrintable(part + " in " + outcome));
    }
}

StoredClaim holding(const QString &ns, const QString &directory)
{
    return {
        .ns = ns,
        .name = compose::kProjectClaim,
        .directories = compose::Variables{{"project/_parent" + directory, directory}}};
}

} // namespace

class TestComposeHost : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void aVolumeNeverChangesItsPlace()
    {
        const QByteArray file = "volumes: [v:/v, w:/w]\nvolumes: {v: {name: books}, w: }";
        const StoredClaim other{.ns = "one", .name = "books", .volumeName = "books", .node = "n1"};
        expectParts(outcomeOn({}, file), {"volume-name:books", "!warning"});
        expectParts(outcomeOn({{other}}, file), {"shared-from:one/books"});
        expectParts(outcomeOn({{{"one", "books", "one"}}}, file), {"!shared-from", "!error"});
        const QStringList separate{"one/books has a separate copy", "!shared-from"};
        expectParts(outcomeOn({{other, {"shop", "books"}}}, file), separate);
        expectParts(outcomeOn({{other}}, file, true), separate);
        const StoredClaim link{.ns = "shop", .name = "books", .holder = "two/books"};
        expectParts(outcomeOn({{other, link}}, file), {"shared-from:two/books", "!warning"});
        const StoredClaim apart{.ns = "shop", .name = "w", .node = "n2"};
        expectParts(outcomeOn({{other, apart}}, file), {"error", "volume move shop/w --to n1"});
    }

    void dockerSocketIsAViewUnlessANodeIsNamed()
    {
        const QByteArray mount = "volumes: ['/var/run/docker.sock:/s:ro']\n    ";
        const QByteArray node = mount + "x-quarterdeck-node: n\n    ";
        const QStringList view{"0-docker-view", "needs-a-newer", "!hostPath", "!warning"};
        expectParts(outcomeOn({}, mount), view);
        expectParts(outcomeOn({}, node + "x-quarterdeck-docker: view"), view);
        expectParts(outcomeOn({}, node), {"hostPath", "makes a root there", "!0-docker-view"});
    }

    void labelsThatATraefikSeesGetNoRoute()
    {
        const QByteArray site =
            "expose: [80]\n    labels: ['traefik.http.routers.r.rule=Host(`a.test`)']\n";
        const QByteArray mount = ", volumes: ['/run/docker.sock:/s']}\n";
        const QByteArray asked = "x-quarterdeck-ingress: true";
        const Host widened{.traefik = "edge/edge"};
        expectParts(outcomeOn(widened, site), {"a.test is served by the Traefik of", "!Ingress"});
        expectParts(outcomeOn(widened, site + asked), {"from-labels:asked"});
        expectParts(outcomeOn({}, site + "x-quarterdeck-ingress: false"), {"!Ingress", "a.test"});
        for (const QByteArray &proxy :
             {"{image: 'traefik:3'" + mount, "{image: own, command: --providers.docker" + mount,
              "{image: docker.io/library/traefik}\n  c: {image: socket-proxy" + mount})
            expectParts(
                outcomeOn({}, site + "  b: " + proxy),
                {"this project's Traefik", "view-for-traefik", "!Ingress"});
        for (const QByteArray &other :
             {"{image: traefik/whoami" + mount, "{image: traefik, x-quarterdeck-node: n" + mount})
            expectParts(outcomeOn({}, site + "  b: " + other), {"from-labels:yields"});
    }

    void anInternalNetworkPublishesNoPort()
    {
        const QByteArray file = "ports: ['81:80']\nnetworks: {default: {internal: true}}";
        expectParts(
            outcomeOn({}, file),
            {"internal-networks:shop-default", "Not published", "!LoadBalancer", "!not supported"});
        expectParts(outcomeOn({}, file, true), {"internal is not supported", "LoadBalancer"});
    }

    void aVariableIsInNoWorkload()
    {
        for (const char *setting :
             {"command: run -p $PW", "entrypoint: [run, '-p${X:-$PW}']", "labels: [a=$PW]",
              "labels: [traefik.enable=false, traefik.http.middlewares.m.basicAuth.users=a:sesame]",
              "labels: {quarterdeck/backup-before: dump $PW}", "healthcheck: {test: ask $PW}",
              "healthcheck: {test: [CMD, ask, $PW]}", "command: sesame",
              "entrypoint: [a, -psesame]", "healthcheck: {test: ask sesame}",
              "healthcheck: {test: [CMD, ask, sesame]}",
              "healthcheck: {test: [CMD-SHELL, ask $$0, sesame]}",
              "labels: {quarterdeck/backup-before: dump -psesame}"})
            expectParts(outcomeOn({}, setting), {"!sesame", "!error", "!warning"});
        expectParts(
            outcomeOn({}, "command: run '$PW'"),
            {"args:[$(QUARTERDECK_WORD_0),$(QUARTERDECK_WORD_1)]"});
        expectParts(
            outcomeOn({}, "command: echo $$PW $COMPOSE_PROJECT_NAME", true),
            {"args:[echo,$PW,shop]", "!warning"});
        for (const char *setting :
             {"labels: [example.org/a=$PW]", "labels: [a=$PW]", "command: [$PW]",
              "healthcheck: {test: [CMD, ask, $PW]}"})
            expectParts(
                outcomeOn({}, setting, true), {"warning Viewers can read", "sesame", "!WORD"});
    }

    void aDirectoryNeverChangesItsPlace()
    {
        const QByteArray file = "volumes: [../media/tv:/tv]";
        const StoredClaim outer = holding("one", "/media");
        const QString borrowed = "name:directories-of-one,subPath:project/_parent/media/tv}";
        expectParts(outcomeOn({{outer}}, file), {borrowed, "!name:project-directories"});
        expectParts(
            outcomeOn({{outer, holding("two", "/media/tv/new")}}, file),
            {borrowed, "mountPath:/tv/new,name:directories-of-two"});
        expectParts(outcomeOn({{outer, holding("two", "/media/tv")}}, file), {"of-two", "!of-one"});
        for (const auto &own : {holding("shop", "/media/tv/old"), {"shop", compose::kProjectClaim}})
            expectParts(outcomeOn({{outer, own}}, file), {"separate copy", "!shared-from"});
        Host checkout{.claims = {outer}, .hasLocalPaths = false};
        expectParts(outcomeOn(checkout, file), {"{project/_parent/media/tv:}", "!shared-from"});
        const QString path = "project/_parent/media/tv";
        checkout.claims += StoredClaim{
            "shop", "directories-of-one", "shop", {}, outer.id(), compose::Variables{{path, path}}};
        expectParts(outcomeOn(checkout, file), {borrowed});
        expectParts(
            outcomeOn({{holding("one", "/shop")}}, "volumes: [./data:/data]"),
            {"separate copy", "!shared-from"});
    }

    void aDriverWorksOrStopsTheDeployment()
    {
        const QMap<QByteArray, QStringList> cases{
            {"type: none, o: 'bind,ro', device: /srv", {"{path:/srv,type:Directory}", "readOnly"}},
            {"o: bind, device: /shop/data", {"subPath:project/data"}},
            {"type: nfs4, o: 'addr=nas,soft', device: ':/x'",
             {"nfs:{path:/x,server:nas}", "nfsOptions:{0:soft,vers=4}"}},
            {"type: nfs, device: 'nas:/x'", {"nfs:{path:/x,server:nas}"}},
            {"type: nfs, device: ':/x'", {"error", "addr=SERVER"}},
            {"type: nfs, o: sec=krb5, device: 'nas:/x'", {"error", "sec=krb5"}},
            {"type: tmpfs, o: size=1k", {"medium:Memory,sizeLimit:1024"}},
            {"type: cifs, o: password=hunter2", {"error", "cifs", "!hunter2"}}};
        for (const auto &[options, parts] : cases.asKeyValueRange()) {
            const QByteArray file =
                "volumes: [v:/v]\nvolumes: {v: {driver_opts: {" + options + "}}}";
            expectParts(outcomeOn({}, file), parts + QStringList{"!warning", "!claimName:v"});
            expectParts(outcomeOn({{{"shop", "v"}}}, file), {"keeps its data", "claimName:v"});
        }
    }

    void aSettingWorksOrStopsTheDeployment()
    {
        const Host host{.nodes = {{"amd64", 2}}};
        const QMap<QByteArray, QString> working{
            {"platform: linux/x86_64", "kubernetes.io/arch:amd64"},
            {"gpus: all", "nvidia.com/gpu:2"},
            {"deploy: {resources: {reservations: {devices: [{capabilities: [gpu], count: 1}]}}}",
             "nvidia.com/gpu:1"},
            {"deploy: {update_config: {order: start-first}}", "update-order:start-first"},
            {"network_mode: none", "needs-a-newer-quarterdeck-node"},
            {"extra_hosts: ['h:host-gateway']", "gatewayNames:[h]"},
            {"configs: [{source: c, uid: 7, mode: 0400}]\nconfigs: {c: {content: x}}",
             "file-access:{0:[256,7,0]}"},
            {"networks: {n: {aliases: [b]}, default: }\nnetworks: {n: {external: true}}",
             "networks:{n:[a,b],shop-default:[a]}"}};
        for (const auto &[settings, part] : working.asKeyValueRange())
            expectParts(outcomeOn(host, settings), {part, "!warning"});
        for (const char *settings :
             {"platform: linux/arm64", "gpus: [{count: 3}]", "gpus: [{device_ids: ['1']}]",
              "networks: {default: {ipv6_address: 'fd00::2'}}",
              "networks: {n: {ipv4_address: 10.0.0.2}}\nnetworks: {n: {driver: macvlan}}",
              "ports: ['7000-7002:80']\n    scale: 2",
              "network_mode: bridge\n    networks: [n]\nnetworks: {n: }",
              "volumes: [v:/v]\nvolumes: {v: {external: true}}"}) {
            expectParts(outcomeOn(host, settings), {"error compose"});
            expectParts(outcomeOn(host, settings, true), {"warning", "!error compose"});
        }
    }

    void addressesAndNameServers()
    {
        const QByteArray fixed = "networks: {n: {ipv4_address: 10.0.0.2}}";
        const QByteArray other = "\n  b:\n    image: i\n    ";
        const QByteArray net = "\nnetworks: {n: {ipam: {config: [{subnet: 10.0.0.0/24}]}}}";
        const QString guard = "needs-a-newer-quarterdeck-node";
        const QString listed = "fixedAddresses:{10.0.0.2:a}";
        const QMap<QByteArray, QStringList> cases{
            {fixed + net, {listed, guard, "!warning"}},
            {fixed + other + "networks: [n]" + net, {"such as b, connect from"}},
            {fixed + other + fixed + net, {"error", "10.0.0.2 twice"}},
            {fixed + "\n    scale: 2" + net, {"error", "only one replica"}},
            {fixed + "\nnetworks: {n: {external: true}}", {listed, "Only this project"}},
            {"networks: {n: {ipv4_address: 10.0.1.2}}" + net, {"error", "in no subnet"}},
            {"networks: {default: {ipv4_address: 127.0.0.2}}", {"error", "an IPv4 address"}},
            {"networks: {default: {ipv4_address: 10.2}}", {"error", "an IPv4 address"}},
            {"networks: {n: {ipv4_address: 10.0.0.2, ipv6_address: 'fd00::2'}}" + net,
             {listed, "only ipv4_address applies"}},
            {"networks: [n]\nnetworks: {n: {driver: ipvlan}}", {"warning The driver ipvlan"}},
            {"dns: 192.0.2.2", {"nameServers:[192.0.2.2]", guard, "!dnsPolicy", "!warning"}},
            {"dns: 172.20.0.2", {"nameServers:[172.20.0.2]", "172.20.0.2 is no fixed address"}},
            {"dns: 10.0.0.2\n    " + fixed + net, {"nameServers:[10.0.0.2]", "!warning"}},
            {"dns: ''", {"!nameServers", "!warning"}},
            {"dns: pihole", {"error", "IP address of a name server"}},
            {"dns: ['fd00::2', 10.0.0.2]", {"nameServers:[10.0.0.2]", "is skipped"}},
            {"dns: [10.0.0.2]\n    network_mode: host",
             {"nameservers:[10.0.0.2]", "dnsPolicy:None", u'!' + guard}},
            {"dns_search: Lan\n    dns_opt: [use-vc, 'ndots:2']",
             {"options:[{name:use-vc},{name:ndots,value:2}],searches:[lan]", "!warning"}},
            {"extra_hosts: {db: [10.0.0.1, 10.0.0.2]}",
             {"{hostnames:[db],ip:10.0.0.1},{hostnames:[db],ip:10.0.0.2}", "!warning"}},
            {"ports: ['7000-7002:80']" + other + "ports: ['7000-7002:80']",
             {"port:7000", "port:7002", "!warning"}}};
        for (const auto &[settings, parts] : cases.asKeyValueRange())
            expectParts(outcomeOn({}, settings), parts);

        QCOMPARE(outcomeOn({}, fixed + other + "networks: [n]" + net).count(listed), 2);
        QCOMPARE(outcomeOn({}, fixed + other + "networks: [default]" + net).count(listed), 1);
        expectParts(
            outcomeOn({}, "dns: 10.0.0.2\n    " + fixed + net, true),
            {"dns is ignored", "ipv4_address is ignored", u'!' + guard});
    }

    void aFileChoosesWhetherItsObjectsArePortable()
    {
        const QByteArray file = "ulimits: {core: 0}\nx-quarterdeck-portable: ";
        expectParts(outcomeOn({}, file + "false", true), {"docker-host:on", "!warning"});
        expectParts(outcomeOn({}, file + "true"), {"ulimits is not supported", "!docker-host"});
    }

    void aSettingThatCannotWorkIsRefused()
    {
        for (const char *settings :
             {"runtime: runsc",
              "cpuset: 0",
              "cgroup_parent: a",
              "uts: host",
              "pid: container:x",
              "ipc: service:b\n  b: {image: i}",
              "storage_opt: {size: 1g}",
              "userns_mode: keep-id",
              "blkio_config: {weight: 1}",
              "pre_start: [{command: a}]",
              "use_api_socket: true",
              "security_opt: [systempaths=unconfined]",
              "volumes_from: ['container:x']",
              "networks: [n]\nnetworks: {n: {driver: weave}}",
              ("networks: [n]\nnetworks: {n: {driver_opts: "
               "{com.docker.network.bridge.host_binding_ipv4: 127.0.0.1}}}"),
              "volumes: [{type: bind, source: /a, target: /a, bind: {recursive: disabled}}]",
              "volumes: ['/a:/a:readonly']",
              "volumes: ['./a:/a:rshared']",
              "volumes: [{type: bind, source: ./a, target: /a, bind: {create_host_path: false}}]",
              "deploy: {placement: {constraints: [node.id == 1]}}",
              "deploy: {placement: {max_replicas_per_node: 2}}"}) {
            expectParts(outcomeOn({}, settings), {"error compose.yaml:"});
            expectParts(outcomeOn({}, settings, true), {"error compose.yaml:"});
        }
        // No list has these. What the converter does not read is refused all the same.
        for (const char *settings :
             {"stop_signal: 'a b'", "volumes: ['v:/a:rslave']\nvolumes: {v: }", "tmpfs: /a:dev"})
            expectParts(outcomeOn({}, settings), {"error compose.yaml:4:", "not supported"});
        for (const char *settings :
             {"pre_stop: [{command: a}]", "volumes: ['/a:/a:rshared']",
              "security_opt: [seccomp=a]"})
            expectParts(outcomeOn({}, settings, true), {"error", "needs Quarterdeck's nodes"});
    }

    void aHarmlessOrEmptySettingIsAccepted()
    {
        for (const char *settings :
             {"runtime: runc", "runtime: ''", "cpuset: ''", "pid: ''", "ipc: shareable",
              "cgroup: private", "userns_mode: host", "storage_opt: {}", "use_api_socket: false",
              "volumes: [{type: bind, source: /a, target: /a, bind: {propagation: rprivate}}]",
              "\nnetworks: {unused: {driver: weave}}"})
            expectParts(outcomeOn({}, settings), {"!error", "!warning"});
        for (const char *settings :
             {"oom_kill_disable: true", "memswap_limit: 1g", "pull_policy: daily",
              "restart: always\n    deploy: {restart_policy: {condition: any, delay: 5s}}",
              "network_mode: host\n    hostname: h\n    ports: [80]",
              ("networks: [n]\nnetworks: {n: {enable_ipv6: true, driver_opts: "
               "{com.docker.network.bridge.name: br-a}}}")})
            expectParts(outcomeOn({}, settings), {"!error", "is ignored"});
    }

    void olderNodesCannotIgnoreASetting()
    {
        const QString guard = "setting-needs-a-newer-quarterdeck-node";
        for (const char *settings :
             {"volumes: [/a]", "volumes: ['/a:/a:shared']", "post_start: [{command: a}]",
              "group_add: [video]", "volumes_from: [b]\n  b: {image: i}",
              "volumes: [{type: bind, source: /a, target: /a, bind: {create_host_path: false}}]"})
            expectParts(outcomeOn({}, settings), {guard, "!warning"});
        expectParts(outcomeOn({}, "cpu_quota: 50000"), {"limits:{cpu:500m}", u'!' + guard});
    }

    void anAnonymousVolumeKeepsAnEarlierClaim()
    {
        const QByteArray file = "volumes: [/data]\n  b: {image: i, volumes_from: [a]}";
        expectParts(outcomeOn({}, file), {"anonymousVolumes:[/data]", "!a-data"});
        const QString earlier = outcomeOn({{{"shop", "a-data"}}}, file);
        expectParts(earlier, {"!anonymousVolumes", "!b-data"});
        QCOMPARE(earlier.count("mountPath:/data,name:a-data"), 2);
    }

    void anAnonymousVolumeStaysWhereItIsDeployed()
    {
        const QByteArray file = "volumes: [/data]";
        Host host{.claims = {{"shop", "a-data"}, {"shop", "a.volumes-0"}}};
        expectParts(outcomeOn(host, file), {"error", "a.volumes-0 or in a-data"});

        host.services["a"] = {.anonymousPaths = {"/data"}};
        expectParts(
            outcomeOn(host, file),
            {"anonymousVolumes:[/data]", "does not use the claim a-data", "!claimName:a-data"});
        expectParts(
            outcomeOn(host, "volumes: [{type: volume, target: /data, volume: {nocopy: true}}]"),
            {"error", "would lose its data"});

        host.services["a"] = {.volumes = {{"/data", "a-data"}}};
        expectParts(outcomeOn(host, file), {"claimName:a-data", "!anonymousVolumes", "!warning"});
        const QString undeclared = outcomeOn(host, "\n  b: {image: i, volumes_from: [a]}");
        expectParts(undeclared, {"keeps the claim a-data"});
        QCOMPARE(undeclared.count("mountPath:/data,name:a-data"), 2);
        for (const char *other :
             {"tmpfs: [/data]", "volumes: ['a-data:/moved']\nvolumes: {a-data: }"})
            expectParts(outcomeOn(host, other), {"!mountPath:/data,name:a-data", "!error"});
    }

    void aVolumeWithoutAMountHasOnlyOneWriter()
    {
        const auto project = test::convertTree(
            {{"compose.yaml", "services:\n  a: {image: i, volumes: [/data]}\n"
                              "  b: {image: i, volumes_from: [a]}\n"
                              "  c: {image: i, volumes_from: ['a:ro']}"}},
            {.transfers = true, .host = std::make_shared<Host>()});
        QStringList written;
        for (const QJsonObject &object : project.value().objects) {
            if (object["kind"] != "Deployment")
                continue;
            written += deploy::writtenDataOf(object).join(u' ');
            QCOMPARE(
                kube::obstacleToOverlap(deploy::podOf(object)).isEmpty(), written.last().isEmpty());
        }
        QCOMPARE(written, (QStringList{"a.volumes-0", "a.volumes-0", ""}));
    }

    void volumesFromYieldsToLaterAndOwnMounts()
    {
        const QString outcome = outcomeOn(
            {}, "volumes_from: [b, 'c:ro']\n    volumes: ['own:/x']\n"
                "  b: {image: i, volumes: ['b:/x', 'b:/y', 'b:/z', {type: tmpfs, target: /t}]}\n"
                "  c: {image: i, volumes: ['c:/y']}\nvolumes: {own: , b: , c: }");
        expectParts(
            outcome, {"volumeMounts:[{mountPath:/x,name:own},{mountPath:/y,name:c,readOnly:true},"
                      "{mountPath:/z,name:b}]",
                      "depends-on:Deployment/b=ready,Deployment/c=ready"});
        expectParts(
            outcomeOn({}, "volumes_from: [b]\n  b: {image: i, volumes_from: [a]}"), {"Circular"});
    }

    void anInvalidSettingIsAnError()
    {
        for (const char *settings :
             {"dns_opt: use-vc", "network_mode: host\n    networks: [n]\nnetworks: {n: }"})
            expectParts(outcomeOn({}, settings), {"error compose"});
    }

    void aTraefikOfAnInactiveProfileKeepsItsHosts()
    {
        const QByteArray file =
            "expose: [80]\n    labels: ['traefik.http.routers.r.rule=Host(`a.test`)']\n"
            "  b: {image: traefik, profiles: [proxy], volumes: ['/run/docker.sock:/s']}";
        expectParts(
            outcomeOn({.traefikViews = {"shop/b"}}, file), {"project's Traefik", "!Ingress"});
        expectParts(
            outcomeOn({.traefikViews = {"blog/b", "shop/gone"}}, file), {"from-labels:yields"});
        const QByteArray proxied = "volumes: ['/run/docker.sock:/s']\n  b: {image: traefik}";
        QCOMPARE(outcomeOn({}, proxied).count("view-for-traefik"), 2);
    }

    void domainsReachTheModel()
    {
        const auto project = test::convertTree(
            {{"compose.yaml", "services: {a: {image: i, x-quarterdeck-domains: [{name: $D}]}}"},
             {"compose.override.yaml", "services: {a: {x-quarterdeck-domains: [{name: b.test}]}}"},
             {".env", "D=a.test"}});
        QVERIFY(project && project->warnings.isEmpty());
        QCOMPARE(
            kube::arrayAt(project->model, "services.a.x-quarterdeck-domains"),
            (QJsonArray{QJsonObject{{"name", "a.test"}}, QJsonObject{{"name", "b.test"}}}));
    }

    void titlesInOtherScriptsGetDistinctNames()
    {
        QSet<QString> names;
        for (const char *title : {"博客", "网盘", "Вики 2", "Блог 2", "My Blog"})
            names += kube::stringAt(
                deploy::templateInput({{"type", 3}, {"title", title}}).value(), "name");
        QCOMPARE(names.size(), 5);
        QVERIFY(names.contains("my-blog"));
    }
};

QD_TEST_MAIN(TestComposeHost)
#include "tst_compose_host.moc"
