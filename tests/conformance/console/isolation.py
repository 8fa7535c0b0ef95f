# SPDX-License-Identifier: GPL-3.0-or-later
"""Applications are kept apart as under Docker, on a voter and a worker. Each node has a second link, to a visitor."""
import contextlib
import json
import socket
from pathlib import Path

from compose_data import SERVER, DataCase
from earlier_application import make_earlier
from ingress_case import IngressCase, site
from kube_case import HTTPD, IDLE, service, workload
from network_namespaces import Namespace, NewNamespace, node_namespace
from qdtest import main, proves, wait_for
from web_sites import serve_http

PUBLIC, VISITOR = "198.51.100.1", "198.51.100.2"
SERVE = f"echo ok >/tmp/index.html; httpd -p 8080 -h /tmp; httpd -p 9090 -h /tmp; {IDLE}"


def server(node: int, *networks: str, **settings: object) -> dict:
    joined = {"networks": networks} if networks else {}
    return {**SERVER, "command": ["sh", "-c", SERVE], "x-quarterdeck-node": f"node-{node}", **joined, **settings}


class IsolationCase(DataCase):
    def up(self, name: str, networks: dict, *options: str, **services: dict) -> str:
        self.write({f"{name}/compose.yaml": json.dumps({"services": services, "networks": networks})})
        return self.compose("-f", f"{name}/compose.yaml", *options, "up")

    def app(self, *words: str) -> dict:
        return json.loads(self.cluster.ctl("app", *words, "--json", timeout=180).stdout)

    def run_in(self, client: str, script: str) -> str:
        name, ns = client.split(".")
        return self.kubectl("-n", ns, "exec", f"deploy/{name}", "--", "sh", "-c", script).stdout

    def expect(self, client: str, allowed: str, denied: str = "") -> None:
        """Each has HOST:PORT words. A denied one must time out, so its name resolves."""
        script = "".join(f"(timeout 3 wget -qO /dev/null {each}; echo {each}=$?) & "
                         for each in f"{allowed} {denied}".split()) + "wait"
        wanted = {f"{each}=0" for each in allowed.split()} | {f"{each}=143" for each in denied.split()}
        try:
            wait_for(lambda: set(self.run_in(client, script).split()) == wanted, 10, client)
        except AssertionError:
            self.assertEqual(set(self.run_in(client, script).split()), wanted)

    def reach(self, name: str) -> dict:
        return {row["service"]: (row["state"], sorted(row["from"]), row["entrances"])
                for row in self.app("show", name)["reach"]}


class Networks(IsolationCase, IngressCase):
    WORKERS = 1

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.visitors = [cls.enterClassContext(NewNamespace()) for _ in range(2)]
        for number, visitor in enumerate(cls.visitors, 1):
            visitor.move_in(node_namespace(cls.cluster, number), "ip link add wan up type veth peer name eth0 "
                            f"netns PID; ip address add {PUBLIC}/24 dev wan")
            visitor.sh(f"ip link set eth0 up; ip address add {VISITOR}/24 dev eth0")
            serve_http(visitor, "outside")
        cls.cluster.ctl("ingress", "enable", "--node", "node-1", "--node", "node-2")

    def expect_visitors(self) -> None:
        for visitor in self.visitors:
            for target in (f"{PUBLIC}:8081", f"-H Host:db.test {PUBLIC}"):
                wait_for(lambda: visitor.attempt(f"curl -sm 2 {target}").stdout == "ok\n", 30, target)

    def uids(self) -> set[str]:
        return {each["metadata"]["uid"] for each in self.api.list("Pod", "shop")}

    @proves("APP35")
    def test_1_only_services_on_one_network_reach_each_other(self) -> None:
        said = self.up("shop", {"back": {"internal": True}, "proxy": {"name": "proxy"}},
                       web=server(1, "default", "back", "proxy", ports=["8081:8080", "127.0.0.1:9091:9090"]),
                       db=server(2, "back", healthcheck={"test": "wget -qO- db:8080"}), cache=server(2),
                       tool=server(1, "back", profiles=["tools"]))
        self.assertIn("isolated from other applications", said)
        self.assertNotIn("Warning", said)
        self.up("blog", {"proxy": {"external": True}}, app=server(1), gate=server(2, "proxy"))
        self.expect("web.shop", f"db:8080 cache:8080 gate:8080 {VISITOR}:8000", "app.blog:8080")
        self.expect("cache.shop", f"web:9090 {VISITOR}:8000", "db:8080")
        self.expect("db.shop", "web:9090", f"cache:8080 {VISITOR}:8000 {PUBLIC}:80")
        self.assertIn("NXDOMAIN", self.run_in("db.shop", "nslookup outside.test. || true"))
        self.assertNotIn("NXDOMAIN", self.run_in("cache.shop", "timeout 2 nslookup outside.test. || true"))
        self.expect("gate.blog", "web:9090", "db.shop:8080 cache.shop:8080")
        self.expect("app.blog", f"{PUBLIC}:8081 {self.ips[1]}:8081", "web.shop:9090 db.shop:8080")
        self.assertEqual(self.reach("shop"), {
            "web": ("isolated", ["blog/blog:gate", "cache", "db"], [":8081", "127.0.0.1:9091"]),
            "db": ("internal", ["web"], []), "cache": ("isolated", ["web"], [])})

    @proves()
    def test_2_routes_ports_and_commands_work(self) -> None:
        backend = service("one", namespace="shop")
        backend["spec"]["selector"] = {"app.kubernetes.io/component": "db"}
        self.api.create(backend)
        self.ingress("db", site("db.test"), namespace="shop")
        self.expect_visitors()
        self.assertEqual(self.space.sh("curl -sm 20 127.0.0.1:9091"), "ok\n")
        self.assertEqual(self.reach("shop")["db"][2], ["db.test"])
        self.assertIn("ok\n", self.compose("-f", "shop/compose.yaml", "run", "tool", "sh", "-c",
                                           f"wget -qO- db:8080 && ! timeout 2 wget -qO- {VISITOR}:8000"))
        self.cluster.ctl("app", "schedule", "shop", "ask", "2099-01-01", "-s", "web", "--", "wget", "-qO-", "db:8080")
        self.assertIn("ok", self.app("trigger", "shop", "ask")["output"])

    @proves()
    def test_3_a_connection_is_a_setting_and_restarts_nothing(self) -> None:
        before = self.uids()
        self.api.create(workload("Deployment", "plain", replicas=1))
        self.kubectl("rollout", "status", "deploy/plain")
        self.expect("plain.default", "", "cache.shop:8080")
        self.app("connect", "plain", "shop")
        self.expect("plain.default", "cache.shop:8080 db.shop:8080")
        for _ in range(2):
            self.app("connect", "blog", "shop", "-s", "db")
        self.assertNotRegex(self.compose("-f", "shop/compose.yaml", "up"), ": (update|delete|create)")
        self.expect("app.blog", "db.shop:8080", "cache.shop:8080")
        self.assertEqual(self.reach("shop")["db"][1], ["blog/blog", "default/plain", "web"])
        self.app("reset", "shop", "db.client.blog/blog")
        self.expect("app.blog", "", "db.shop:8080")
        self.assertEqual(self.uids(), before)
        for cause, *words in (("Unknown application", "typo", "shop"), ("two different", "shop", "shop"),
                              ("Unknown service", "blog", "shop", "-s", "x"), ("not isolated", "blog", "plain"),
                              ("Invalid namespace", "*/*", "shop")):
            self.assertIn(cause, self.cluster.ctl("app", "connect", *words, check=False).stderr)

    @proves()
    def test_4_a_confined_user_is_isolated_and_joins_no_other_network(self) -> None:
        invited = self.cluster.ctl("access", "invite", "team", "--role", "operator", "--namespace", "team")
        self.write({"kubeconfig": invited.stdout})
        options = ("--kubeconfig", f"{self.cluster.dir}/shop/kubeconfig")
        self.up("team", {"proxy": {"external": True}}, *options, guest=server(2, "default", "proxy"))
        self.up("second", {}, *options, "--namespace", "team", other=server(2))
        self.expect("guest.team", "", "web.shop:9090 other:8080")
        self.app("connect", "team/*", "second", *options)
        self.expect("guest.team", "other:8080")
        self.assertEqual(self.app("show", "second", *options)["reach"][0]["from"], ["team/*"])

        self.up("running", {}, web=server(1))
        self.cluster.ctl("access", "invite", "late", "--role", "operator", "--namespace", "running")
        self.assertEqual(self.api.get("Namespace", "running")["metadata"]["labels"]["quarterdeck/network"], "confined")
        self.cluster.ctl("access", "revoke-user", "late")
        self.compose("-f", "running/compose.yaml", "down")

    @proves()
    def test_5_an_application_that_was_open_keeps_its_clients(self) -> None:
        before = self.uids()
        for name in ("shop", "blog"):
            make_earlier(self, name, name)
        wait_for(lambda: "pod/shop/" not in self.cluster.ctl("network", "policy").stdout, 20, "the isolation ends")
        self.expect("app.blog", "db.shop:8080")
        self.assertNotIn("NetworkPolicy", self.compose("-f", "shop/compose.yaml", "up", "cache"))

        self.assertIn("qdctl app reset blog/blog 'client.*'", self.compose("-f", "blog/compose.yaml", "up"))
        self.expect("db.shop", "app.blog:8080")
        self.assertIn("shop-back becomes internal", self.compose("-f", "shop/compose.yaml", "up", status=1))
        self.compose("-f", "shop/compose.yaml", "up", "--accept-changes")
        self.expect("app.blog", "db.shop:8080")
        self.expect("cache.shop", "app.blog:8080")
        self.assertIn("*", self.reach("blog")["app"][1])

        self.app("reset", "shop", "client.*")
        self.compose("-f", "shop/compose.yaml", "up")
        self.expect("gate.blog", "web:9090", "db.shop:8080")
        self.assertEqual(self.uids(), before)


class OneNode(IsolationCase):
    @proves()
    def test_a_form_is_isolated(self) -> None:
        for name in ("first", "second"):
            form = {"image": "busybox", "command": f'sh -c "{HTTPD}"', "ports": "8080"}
            self.write({f"{name}/quarterdeck.json": json.dumps(
                {"version": 1, "ns": "default", "name": name, "kind": "form", "form": form})})
            self.app("import", f"{self.cluster.dir}/shop/{name}")
        self.app("connect", "first", "second", "-s", "second")
        self.expect("first.default", "second:8080")
        self.expect("second.default", "second:8080", "first:8080")
        for name in ("first", "second"):
            self.app("remove", name)
        self.assertEqual(self.api.list("NetworkPolicy"), [])
        self.app("undelete", "default/second")
        self.assertEqual(self.reach("second"), {"second": ("isolated", ["default/first"], [])})

    @proves()
    def test_a_command_is_isolated_before_the_first_deployment(self) -> None:
        self.project("once", tool=SERVER)
        self.compose("run", "tool", "true")
        self.assertEqual(self.names("NetworkPolicy"), ["once.isolation"])
        self.compose("down")
        self.assertEqual(self.names("NetworkPolicy"), [])

    @proves()
    def test_a_plan_names_root_access(self) -> None:
        self.project("root", a={**SERVER, "privileged": True, "volumes": ["/:/host:ro", "/usr/local/bin:/tools"]},
                     b={**SERVER, "cap_add": ["NET_ADMIN"], "volumes": ["/etc/localtime:/t:ro", "/sys:/s:ro"]})
        self.assertEqual([line for line in self.compose("up", "--dry-run").splitlines() if "root access" in line],
                         ["a: gets root access to its node, through privileged, /, /usr/local/bin"])

    @proves()
    def test_a_variable_in_a_command_stays_secret(self) -> None:
        password = 'sesame $(HOME) $$ "x'
        common = {**SERVER, "labels": ["token=${PW}"],
                  "command": ["sh", "-c", f'echo "$$0" >/tmp/word; echo started; {IDLE}', "${PW}"]}
        self.project("words", a={**common, "healthcheck": {"test": ["CMD", "grep", "-qxF", "${PW}", "/tmp/word"]}},
                     b={**common, "healthcheck": {"test": "grep -qxF '${PW}' /tmp/word"}},
                     c={**SERVER, "command": ["sh", "-c", f'echo "$$0,$$#" >/tmp/word; {IDLE}', "sesame", ""],
                        "healthcheck": {"test": ["CMD", "grep", "-qx", "sesame,1", "/tmp/word"]}})
        self.compose("up", PW=password)
        self.assertEqual(self.shell("a", "cat /tmp/word"), password + "\n")
        self.assertEqual(self.app("show", "words")["variables"], [])
        self.assertNotIn("sesame", self.kubectl("-n", "words", "get", "all,events", "-o", "json").stdout)
        processes = self.cluster.in_node(1, "systemctl", "status", "--full", "*.service").stdout
        self.assertIn("[sh]", processes)
        self.assertNotIn("sesame", processes)

    @proves()
    def test_an_internal_database_is_backed_up_with_a_secret_hook(self) -> None:
        self.ns = "saved"
        self.write({"password": "correct horse", "saved/.env": "PW=sesame"})
        self.up("saved", {"default": {"internal": True}},
                db=server(1, volumes=["./data:/data"], labels={"quarterdeck/backup-before": "echo ${PW} >/data/dump"}))
        self.cluster.ctl("backup", "target", f"{self.cluster.dir}/backups",
                         "--password-file", f"{self.cluster.dir}/shop/password", timeout=300)
        self.app("backup", "saved")
        self.shell("db", "rm /data/dump")
        self.app("restore", "saved")
        self.assertEqual(self.shell("db", "cat /data/dump"), "sesame\n")
        self.assertNotIn("sesame", json.dumps(self.pods("db")))

    @proves()
    def test_an_earlier_project_needs_consent_for_a_route_and_a_shared_volume(self) -> None:
        volumes = {"books": {"name": "books"}}
        self.project("holder", volumes, a={**SERVER, "volumes": ["books:/books"]})
        self.compose("up")
        self.project("old", a=SERVER)
        self.compose("up")
        make_earlier(self, "old", "old")
        self.compose("down")

        self.project("old", volumes, a={**server(1), "volumes": ["books:/books"], "expose": [8080],
                                        "labels": ["traefik.http.routers.a.rule=Host(`old.test`)"]})
        said = self.compose("up", "--yes", status=1)
        for part in ("a public route for old.test", "shared with holder/books", "--accept-changes"):
            self.assertIn(part, said)
        self.assertEqual(self.names("Ingress") + self.names(), [])
        self.compose("up", "--accept-changes")
        self.assertEqual((self.names("Ingress"), self.names()), (["a-route-a"], ["books"]))
        self.assertIn("*", self.reach("old")["a"][1])
        self.assertNotIn("consent", self.compose("up"))
        self.compose("down")

    @proves()
    def test_a_removed_key_is_refused_only_if_it_is_false(self) -> None:
        for value, status in ((True, 0), (False, 1)):
            self.write({"keyed/compose.yaml": json.dumps(
                {"services": {"a": SERVER}, "x-quarterdeck-docker-host": value})})
            said = self.compose("-f", "keyed/compose.yaml", "up", "--dry-run", status=status)
            self.assertEqual("no longer supported" in said, not value)

    @proves()
    def test_a_deployment_keeps_the_settings_that_others_gave_a_service(self) -> None:
        settings = {"quarterdeck/published-addresses": "node", "quarterdeck/load-balancer": "nodes"}
        self.project("kept", a={**SERVER, "ports": ["8087:80"]})
        self.compose("up")
        self.api.patch("Service", "a-published", {"metadata": {"annotations": settings}}, "kept")
        self.project("kept", a={**SERVER, "ports": ["8088:80"]})
        self.compose("up")
        self.app("rollback", "kept")
        annotations = self.api.get("Service", "a-published", "kept")["metadata"]["annotations"]
        self.assertLessEqual(settings.items(), annotations.items())
        for verb in ("down", "up", "up"):
            self.compose(verb)
        annotations = self.api.get("Service", "a-published", "kept")["metadata"]["annotations"]
        self.assertEqual(annotations["quarterdeck/published-addresses"], "node")
        self.compose("down")


class Bridge(IsolationCase):
    """The test has a UDP socket in each pod. The cases build on each other."""

    PORT = 5353
    spaces: dict[str, Namespace] = {}
    sockets: dict[str, socket.socket] = {}
    addresses: dict[str, str] = {}

    def enter(self, name: str) -> None:
        for process in Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                if f"ROLE={name}\0".encode() in (process / "environ").read_bytes():
                    self.spaces[name] = Namespace(int(process.name))
                    break
        own = self.sockets[name] = self.enterClassContext(self.spaces[name].socket(socket.SOCK_DGRAM))
        own.bind(("", self.PORT))
        own.settimeout(0.2)
        self.addresses[name] = self.pods(name)[0]["status"]["podIP"]

    def receivers(self, sender: str, target: str, source: str = "") -> set[str]:
        """The other pods that get a datagram. It has a new port, so it belongs to no known connection."""
        source = source or self.addresses[sender]
        client = self.enterClassContext(self.spaces[sender].socket(socket.SOCK_DGRAM))
        client.setsockopt(socket.SOL_SOCKET, socket.SO_BROADCAST, 1)
        client.setsockopt(socket.SOL_IP, socket.IP_TRANSPARENT, 1)
        client.bind((source, 0))
        client.sendto(b"?", (self.addresses.get(target, target), self.PORT))
        found = set()
        for name, own in self.sockets.items():
            with contextlib.suppress(TimeoutError):
                self.assertEqual(own.recvfrom(1)[1], client.getsockname())
                found.add(name)
        return found - {sender}

    @proves()
    def test_1_a_broadcast_stays_in_its_network(self) -> None:
        def member(name: str, network: str) -> dict:
            script = "trap 'until [ -e /tmp/end ]; do sleep 1; done; exit' TERM; sleep 10000 & wait"
            return server(1, network, command=["sh", "-c", script], stop_grace_period="5m", environment={"ROLE": name})
        self.ns = "lan"
        networks = {"a": "default", "b": "default", "c": "back", "d": "back"}
        self.up("lan", {"back": {"internal": True}}, **{name: member(name, each) for name, each in networks.items()})
        for name in networks:
            self.enter(name)
        subnet = node_namespace(self.cluster, 1).ip("address show qd0")[0]["addr_info"][0]["broadcast"]
        for target in (subnet, "255.255.255.255", "224.0.0.1"):
            self.assertEqual((self.receivers("a", target), self.receivers("c", target)), ({"b"}, {"d"}), target)

    @proves()
    def test_2_a_pod_sends_only_from_its_own_address(self) -> None:
        self.assertEqual(self.receivers("c", "d"), {"d"})
        self.assertEqual(self.receivers("a", "d", self.addresses["c"]), set())
        self.assertEqual(self.receivers("c", "a", self.addresses["b"]), set())

    @proves()
    def test_3_health_reports_a_node_that_cannot_filter(self) -> None:
        def is_reported() -> bool:
            return "br_netfilter is disabled" in self.cluster.ctl("cluster", "health", check=False).stdout
        node = node_namespace(self.cluster, 1)
        node.sh("mount --bind /bin/true /usr/sbin/modprobe; "
                "mount -t tmpfs none /proc/sys/net/bridge; nft delete table bridge quarterdeck-policy")
        try:
            wait_for(is_reported, 15, "the problem")
        finally:
            node.sh("umount /proc/sys/net/bridge")
        wait_for(lambda: not is_reported(), 15, "the recovery")
        self.assertEqual(self.receivers("a", "d", self.addresses["c"]), set())

    @proves()
    def test_4_isolation_lasts_until_the_pods_have_stopped(self) -> None:
        def is_filtered(name: str) -> bool:
            return f"pod/{name}/" in self.cluster.ctl("network", "policy").stdout
        self.up("clock", {}, only=server(1))
        self.kubectl("-n", "lan", "delete", "--wait=false", "--all", "networkpolicy,service,deployment")
        self.kubectl("-n", "clock", "delete", "--all", "networkpolicy")
        wait_for(lambda: not is_filtered("clock"), 20, "a pod that keeps running is no longer isolated")
        self.assertEqual([self.receivers(*pair) for pair in ("ab", "cd", "ad", "ca")], [{"b"}, {"d"}, set(), set()])
        for space in self.spaces.values():
            Path(f"/proc/{space.pid}/root/tmp/end").touch()
        node = node_namespace(self.cluster, 1)
        wait_for(lambda: "quarterdeck-policy" not in node.sh("nft list tables"), 20, "the tables are removed")


if __name__ == "__main__":
    main()
