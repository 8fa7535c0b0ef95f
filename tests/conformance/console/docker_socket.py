# SPDX-License-Identifier: GPL-3.0-or-later
"""A service that mounts docker.sock gets a read-only view of pods, on a voter and on a worker."""
import base64
import contextlib
import http.client
import json
import os
import socket
import struct
import subprocess
import time
import urllib.parse
import uuid
from collections.abc import Iterator
from pathlib import Path

import docker
import sample_images
from ingress_case import IngressCase, rule
from isolation import IsolationCase
from kube_case import IDLE, container, pod
from program_images import APPS, layer_of
from qdtest import main, program, proves, wait_for

PASSWORD = "open-sesame"
TALK = "trap 'exit 0' TERM; echo first; echo oops >&2; while :; do echo tick; sleep 0.3; done"


class SocketCase(IsolationCase):
    WORKERS = 1
    marks: dict[str, str] = {}

    def reader(self, name: str, node: int) -> dict:
        """A service with the view. The test finds its process by a mark, and calls through its mount."""
        mark = self.marks.setdefault(name, uuid.uuid4().hex)
        return {"image": "busybox", "command": ["sh", "-c", IDLE, mark], "restart": "always", "user": "1000",
                "volumes": ["/var/run/docker.sock:/view.sock:ro"], "stop_grace_period": "1s",
                "x-quarterdeck-node": f"node-{node}", "x-quarterdeck-docker": "view"}

    def socket_of(self, name: str) -> str:
        def find() -> str | None:
            for pid in filter(str.isdigit, os.listdir("/proc")):
                with contextlib.suppress(OSError):
                    path = Path("/proc", pid, "root/view.sock")
                    if self.marks[name].encode() in Path("/proc", pid, "cmdline").read_bytes() and path.is_socket():
                        return str(path)
            return None
        return wait_for(find, 30, f"the socket of {name}")

    @contextlib.contextmanager
    def call(self, name: str, target: str, method: str = "GET", **query: str) -> Iterator[http.client.HTTPResponse]:
        with contextlib.closing(http.client.HTTPConnection("docker")) as client:
            client.sock = socket.socket(socket.AF_UNIX)
            client.sock.settimeout(60)
            client.sock.connect(self.socket_of(name))
            client.request(method, f"{target}?{urllib.parse.urlencode(query)}")
            yield client.getresponse()

    def read(self, name: str, target: str, status: int = 200, method: str = "GET", **query: str):
        with self.call(name, target, method, **query) as response:
            body = response.read()
        self.assertEqual(response.status, status, body)
        return json.loads(body or "null")

    def seen_by(self, name: str) -> set[str]:
        return {each["Names"][0][1:] for each in self.read(name, "/containers/json")}

    def restart_agent(self, node: int) -> None:
        old = self.cluster.agent_pid(node)
        self.cluster.restart_agent(node)
        wait_for(lambda: self.cluster.agent_pid(node) not in (0, old), 60, "the new agent")
        wait_for(lambda: self.cluster.ctl("app", "list", check=False).returncode == 0, 60, "the cluster responds")

    def grant(self, *words: str) -> str:
        run = self.cluster.ctl("app", "docker-view", *words)
        return run.stdout + run.stderr


class Readers(SocketCase):
    def deploy(self, version: str = "1") -> str:
        self.write({"watch/.env": f"PW={PASSWORD}\nTEAM=blue\n"})
        talker = {"image": "busybox", "command": ["sh", "-c", TALK, "${PW}"], "restart": "always", "mem_limit": "64m",
                  "environment": {"KEY": "${PW}", "V": version}, "container_name": "the_talker", "ports": ["8085:80"],
                  "labels": {"homepage.group": "${TEAM}", "homepage.widget.mappings[0].field": "a"},
                  "healthcheck": {"test": "test ! -e /tmp/sick # ${PW}", "interval": "1s", "retries": 1},
                  "x-quarterdeck-node": "node-2"}
        return self.up("watch", {}, near=self.reader("near", 1), far=self.reader("far", 2), talker=talker)

    def docker(self, name: str, *words: str) -> subprocess.Popen:
        process = subprocess.Popen(
            [Path(sample_images.TOOLS, "usr/bin/docker"), *words], text=True, stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT, env={"DOCKER_HOST": f"unix://{self.socket_of(name)}", "HOME": self.cluster.dir})
        self.enterContext(process)
        self.addCleanup(process.kill)
        return process

    def output(self, name: str, *words: str, status: int = 0) -> str:
        process = self.docker(name, *words)
        text = process.communicate(timeout=60)[0]
        self.assertEqual(process.returncode, status, text)
        return text

    @proves()
    def test_1_dockers_client_reads_its_own_project_without_variables(self) -> None:
        self.up("other", {}, idle={"image": "busybox", "command": ["sh", "-c", TALK], "restart": "always"})
        self.assertIn("far sees the containers of its own project through docker.sock", self.deploy())
        for name in ("near", "far"):
            self.assertCountEqual(self.output(name, "ps", "--format", "{{.Names}}").split(),
                                  ["watch-near-1", "watch-far-1", "the_talker"])
            self.assertRegex(self.output(name, "ps", "-f", "name=^the_", "-f", "health=healthy"),
                             r"Up .*\(healthy\) +0.0.0.0:8085->80/tcp +the_talker")
            everything = self.output(name, "inspect", "the_talker") + self.output(name, "ps", "--no-trunc")
            self.assertIn('"homepage.group": "blue"', everything)
            self.assertNotRegex(everything, f"{PASSWORD}|KEY|WORD")
            self.assertIn("No such container", self.output(name, "logs", "other-idle-1", status=1))
            self.assertEqual(self.output(name, "logs", "--tail", "1", "the_talker"), "tick\n")
            self.assertRegex(self.output(name, "stats", "--no-stream"), r"the_talker +[\d.]+% +[1-9].*/ 64MiB")
            self.assertIn("Running: 3", self.output(name, "info"))
            self.assertIn("1.47", self.output(name, "version"))
        self.assertEqual(self.docker("far", "logs", "-f", "--tail", "0", "the_talker").stdout.readline(), "tick\n")
        events = self.docker("far", "events", "-f", "event=health_status", "--format", "{{.Action}}")
        self.output("far", "stats", "--no-stream")  # by its end, the earlier client has subscribed
        self.run_in("talker.watch", "touch /tmp/sick")
        self.assertEqual(events.stdout.readline(), "health_status: unhealthy\n")

    @proves()
    def test_2_dockers_library_follows_a_redeployment(self) -> None:
        client = self.enterContext(contextlib.closing(docker.DockerClient(f"unix://{self.socket_of('far')}")))
        events = client.events(decode=True, filters={"label": "com.docker.compose.service=talker"})
        self.deploy("2")
        actions = set()
        while not {"die", "destroy", "create", "start", "health_status: healthy"} <= actions:
            actions.add(next(events)["Action"])
        talker, = client.containers.list(filters={"label": "homepage.group=blue"})
        self.assertEqual((talker.name, talker.status, talker.image.tags), ("the_talker", "running", ["busybox"]))
        self.assertEqual(list(talker.attrs["NetworkSettings"]["Networks"]), ["watch_default"])
        self.assertEqual(talker.logs(stdout=False), b"oops\n")
        self.assertEqual(next(talker.logs(stream=True, follow=True, stderr=False)), b"first\n")
        samples = talker.stats(decode=True)
        first, second = next(samples), next(samples)
        self.assertEqual(second["precpu_stats"], first["cpu_stats"])

    @proves()
    def test_3_the_calls_of_dozzle(self) -> None:
        with self.call("near", "/_ping", "HEAD") as ping:
            api = "/v" + ping.headers["Api-Version"]
        info = self.read("near", f"{api}/info")
        self.assertTrue(info["ID"] and info["NCPU"] and info["MemTotal"] and not info["Swarm"]["NodeID"])
        listed = self.read("near", f"{api}/containers/json", all="1", filters='{"name":{"talker":true}}')
        path = f"{api}/containers/{listed[0]['Id'][:12]}"
        self.assertFalse(self.read("near", f"{path}/json")["Config"]["Tty"])
        with self.call("near", f"{path}/stats", stream="1") as stats:
            self.assertIn("(linux)", stats.headers["Server"])
            self.assertEqual(json.loads(stats.readline())["memory_stats"]["limit"], 64 << 20)
        both = {"stdout": "1", "stderr": "1", "timestamps": "1"}
        with self.call("near", f"{path}/logs", follow="1", tail="100", since=f"{time.time():.9f}", **both) as log:
            stream, size = struct.unpack(">B3xI", log.read(8))
            self.assertRegex(f"{stream} {log.read(size).decode()}", r"\A1 \S+\.\d{9}Z tick\n\Z")
        with self.call("near", f"{path}/logs", since="1.000000000", until="2.000000000", **both) as log:
            self.assertEqual(log.read(), b"")

    @proves()
    def test_4_the_calls_of_homepage_and_uptime_kuma(self) -> None:
        listed = {each["Names"][0]: each for each in self.read("far", "/containers/json", all="true")}["/the_talker"]
        self.assertEqual((listed["State"], listed["Labels"]["homepage.widget.mappings[0].field"]), ("running", "a"))
        self.assertIn("(healthy)", listed["Status"])
        self.assertIn("sha256:", listed["ImageID"])
        stats = self.read("far", "/containers/the_talker/stats", stream="false")
        now, before = stats["cpu_stats"], stats["precpu_stats"]
        share = ((now["cpu_usage"]["total_usage"] - before["cpu_usage"]["total_usage"])
                 / (now["system_cpu_usage"] - before["system_cpu_usage"]))
        self.assertTrue(0 <= share < 1 and now["cpu_usage"]["total_usage"] > 0 and now["online_cpus"] > 0, stats)
        self.assertGreater(stats["memory_stats"]["usage"] - stats["memory_stats"]["stats"]["inactive_file"], 0)
        state = self.read("far", "/containers/the_talker/json")["State"]
        self.assertEqual([state["Running"], state["Paused"], state["Restarting"], state["Health"]["Status"]],
                         [True, False, False, "healthy"])

    @proves()
    def test_5_other_calls_are_refused_with_an_event(self) -> None:
        for words in ("exec the_talker true", "run busybox", "rm -f the_talker", "restart the_talker"):
            self.assertRegex(self.docker("far", *words.split()).communicate(timeout=60)[0],
                             "Error response from daemon: .* is not allowed")
        self.assertIn("read-only view", self.read("near", "/containers/the_talker/archive", 403, path="/")["message"])
        self.read("near", "/containers/json", 400, filters="{")
        self.assertEqual(self.read("near", "/containers/json", filters=json.dumps({"name": ["(.*)*(.*)*!", "("]})), [])
        self.read("near", "/" + "a" * 9000, 400)
        wait_for(lambda: "far made a call that docker.sock refuses" in self.cluster.ctl(
            "app", "timeline", "watch").stdout, 30, "the event")

    @proves()
    def test_6_only_an_admin_widens_it_and_open_streams_follow(self) -> None:
        denied = subprocess.run([program("qdctl"), "--config", self.config_directory("operator"), "app", "docker-view",
                                 "watch", "--scope", "cluster"], capture_output=True, text=True, check=False)
        self.assertIn("needs the role admin", denied.stderr)
        self.assertIn("labels and logs of every application", self.grant("watch", "--scope", "cluster"))
        self.assertIn("far sees the containers of the whole cluster", self.deploy("2"))
        self.assertIn("other-idle-1", self.seen_by("far"))
        self.assertIn("may restart", self.grant("watch", "--restarts", "on"))
        before = self.read("far", "/containers/other-idle-1/json")["Id"]
        self.output("far", "restart", "other-idle-1")
        wait_for(lambda: (lambda now: now["Id"] != before and now["State"]["Running"])(
            self.read("far", "/containers/other-idle-1/json")), 60, "the restart")
        with self.call("far", "/containers/other-idle-1/logs", stdout="1", follow="1") as log:
            self.assertTrue(log.read(8))
            self.grant("watch", "--scope", "project", "--restarts", "off")
            log.read()  # ends
        self.assertNotIn("other-idle-1", self.seen_by("far"))

    @proves()
    def test_7_a_confined_user_stays_in_the_namespace(self) -> None:
        self.up("team", {}, guest=self.reader("guest", 1))
        self.grant("team", "--scope", "cluster")
        self.assertIn("the_talker", self.seen_by("guest"))
        invited = self.cluster.ctl("access", "invite", "team", "--role", "operator", "--namespace", "team")
        self.assertEqual(self.seen_by("guest"), {"team-guest-1"})
        self.assertIn("Pod Security", self.cluster.ctl("app", "docker-view", "team", "--scope", "cluster",
                                                       check=False).stderr)
        self.write({"kubeconfig": invited.stdout})
        kubeconfig = f"{self.cluster.dir}/shop/kubeconfig"
        self.assertIn("its own project", self.up("team", {}, "--kubeconfig", kubeconfig, guest=self.reader("guest", 1)))
        self.up("team", {}, "--kubeconfig", kubeconfig, guest={**self.reader("guest", 1), "labels": ["a=b"]})
        exported = f"{self.cluster.dir}/exported"
        self.cluster.ctl("app", "export", "team", exported, "--kubeconfig", kubeconfig)
        for words in (["rollback", "team"], ["import", exported, "--replace"]):
            self.cluster.ctl("app", *words, "--kubeconfig", kubeconfig, timeout=180)
            self.ns = "team"
            self.pods("guest")
            self.assertEqual(self.seen_by("guest"), {"team-guest-1"})
        grants = 'quarterdeck/docker-views={"team/watch":{"cluster":true}}'
        for namespace in ("kube-system", "team"):
            self.assertIn("orbidden", self.kubectl("annotate", "--overwrite", "namespace", namespace, grants,
                                                   kubeconfig=kubeconfig, check=False).stderr)
        self.grant("watch", "--scope", "cluster")
        self.marks["own"] = uuid.uuid4().hex
        own = pod("own", container(script=f": {self.marks['own']}; {IDLE}",
                                   volumeMounts=[{"name": "0-docker-view", "mountPath": "/view.sock"}]),
                  labels={"app.kubernetes.io/instance": "watch"}, namespace="team", nodeName="node-1",
                  volumes=[{"name": "0-docker-view", "emptyDir": {}}])
        own["metadata"]["annotations"] = dict([grants.split("=")])
        self.kubectl("create", "-f", "-", stdin=json.dumps(own), kubeconfig=kubeconfig)
        self.wait_ready("own", "team")
        self.assertEqual(self.seen_by("own"), {"own"})

    @proves()
    def test_8_the_socket_outlasts_the_agent(self) -> None:
        def responds(name: str) -> bool:
            with contextlib.suppress(ConnectionError), self.call(name, "/containers/the_talker/json") as response:
                return response.status == 200
            return False

        sockets = [self.socket_of(name) for name in ("near", "far")]
        for node in (1, 2, 2, 2):
            self.restart_agent(node)
            wait_for(lambda: responds("near") and responds("far"), 60, "both sockets respond")
        self.assertEqual([self.socket_of(name) for name in ("near", "far")], sockets)
        mounts = Path(sockets[1]).parent.with_name("mountinfo").read_text()
        self.assertEqual(mounts.count(" /view.sock "), 4)
        self.compose("-p", "watch", "down")
        wait_for(lambda: "/docker-" not in self.cluster.in_node(2, "cat", "/proc/self/mountinfo").stdout, 30,
                 "the mounts are gone")


class Traefik(SocketCase, IngressCase):
    LOGIN = {"Authorization": "Basic " + base64.b64encode(b"ann:password").decode()}
    USERS = "ann:{SHA}W6ph5Mm5Pz8GgiULbPgzG37mj9g="

    def site(self, name: str, text: str, *options: str) -> str:
        """Its port is only in the image, and its host in a variable."""
        self.write({f"{name}/.env": "DOMAIN=test\n"})
        web = {"image": "site", "environment": {"TEXT": text}, "networks": ["proxy"], "x-quarterdeck-node": "node-2",
               "labels": {f"traefik.http.routers.{name}.rule": f"Host(`{name}.${{DOMAIN}}`)"}, "restart": "always"}
        web["pull_policy"] = "never"
        if text == "for the ingress":
            web["expose"] = [8080]
        return self.up(name, {"proxy": {"external": True}}, *options, web=web)

    def through_traefik(self, host: str, code: int, text: str = "", headers: dict | None = None) -> None:
        def fetch() -> tuple[int, str]:
            with contextlib.closing(http.client.HTTPConnection(host)) as client:
                client.sock = self.space.socket()
                client.sock.connect((self.ips[0], 8090))
                client.request("GET", "/", headers=headers or {})
                response = client.getresponse()
                return response.status, response.read().decode()
        self.eventually(fetch, lambda got: got and got[0] == code and text in got[1], f"Traefik: {host} {code}", 60)

    def expect_withheld(self, name: str) -> None:
        """Health gives the reason, and the ingress has no route."""
        reason = f"no longer serves {name}/{name}"
        try:
            self.eventually(lambda: self.cluster.ctl("cluster", "health", "--json", check=False).stdout,
                            lambda got: reason in got, f"health reports {name}.test", 30)
        finally:
            self.assertEqual(self.fetch(f"{name}.test").code, 404)

    def start_traefik(self) -> str:
        traefik = {
            "image": "traefik:3", "restart": "always", "ports": ["8090:8080"], "networks": ["proxy"],
            "volumes": ["/var/run/docker.sock:/var/run/docker.sock:ro"],
            "x-quarterdeck-node": "node-1", "x-quarterdeck-docker": "view",
            "command": ["--global.checknewversion=false", "--providers.docker.network=proxy",
                        "--providers.providersthrottleduration=100ms", "--entrypoints.web.address=:8080",
                        "--entrypoints.web.http.middlewares=login@docker"],
            "labels": {"traefik.http.middlewares.login.basicauth.users": self.USERS,
                       "traefik.http.routers.own.rule": "Host(`edge.test`)"}}
        return self.up("edge", {"proxy": {"name": "proxy"}}, traefik=traefik)

    @proves()
    def test_1_it_takes_over_the_routes_of_an_earlier_project(self) -> None:
        serve = f"echo $TEXT >/tmp/index.html; httpd -p 8080 -h /tmp; {IDLE}"
        self.import_images(
            sample_images.image("site:latest", {}, {"Cmd": ["sh", "-c", serve], "ExposedPorts": {"8080/tcp": {}}}),
            sample_images.from_layers("traefik:3", [sample_images.base_layer(), layer_of(["bin/traefik"])],
                                      {"Entrypoint": [f"{APPS}/bin/traefik"]}))
        self.cluster.ctl("ingress", "enable")
        self.assertIn("shop.test uses Quarterdeck's ingress", self.site("shop", "for the ingress"))
        self.responds(200, "shop.test")
        self.site("old", "for the ingress")  # as release 0.4 has deployed it:
        self.kubectl("-n", "old", "label", "ingress", "--all", "app.quarterdeck/from-labels-")
        self.api.delete("Secret", "web-labels", "old")
        self.assertIn("edge.test is served by this project's Traefik", self.start_traefik())
        self.through_traefik("edge.test", 401)
        self.through_traefik("shop.test", 404)
        self.assertRegex(self.grant("edge", "--scope", "cluster"),
                         "move from the ingress to Traefik: shop.test\n.*stay with the ingress.*: old.test")
        self.through_traefik("shop.test", 401)
        self.through_traefik("shop.test", 200, "for the ingress", self.LOGIN)
        self.responds(404, "shop.test")
        self.assertIn("Running", self.cluster.ctl("app", "show", "shop").stdout)
        self.responds(200, "old.test")
        self.through_traefik("old.test", 404)

        # Another route of the host must not get the requests that a withdrawn one has restricted.
        self.ingress("admin", rule("old.test", ("/admin", "Prefix", "absent")), namespace="old",
                     annotations={"quarterdeck/allow-list": "192.0.2.1/32"})
        self.kubectl("-n", "old", "label", "ingress", "admin", "app.quarterdeck/from-labels=yields")
        self.wait_row("ingress routes", source="ingress/old/admin", message="It is served by the Traefik of edge/edge")
        self.responds(503, "old.test", "/admin")
        self.kubectl("-n", "old", "delete", "ingress", "--all")

    @proves()
    def test_2_it_follows_deployments_on_another_node(self) -> None:
        for name in ("shop", "blog"):
            said = self.site(name, f"new {name}")
            self.assertIn(f"{name}.test is served by the Traefik of edge/edge", said)
            self.through_traefik(f"{name}.test", 200, f"new {name}", self.LOGIN)
            self.responds(404, f"{name}.test")
        self.up("stranger", {}, idle={"image": "busybox", "command": ["sh", "-c", IDLE], "restart": "always"})
        self.expect("idle.stranger", "", "web.shop:8080")
        self.restart_agent(1)
        self.site("blog", "after the restart")
        self.through_traefik("blog.test", 200, "after the restart", self.LOGIN)

    @proves()
    def test_3_neither_a_rollback_nor_its_removal_avoids_its_login(self) -> None:
        run = self.cluster.ctl("app", "rollback", "shop", timeout=180)
        self.assertIn("shop.test is served by the Traefik", run.stdout + run.stderr)
        self.through_traefik("shop.test", 200, "for the ingress", self.LOGIN)
        listing = ("-n", "shop", "get", "ingress", "-l", "app.quarterdeck/from-labels=withheld", "-o",
                   "jsonpath={.items[*].metadata.resourceVersion}")
        version = wait_for(lambda: self.kubectl(*listing).stdout, 30, "the route is withheld")
        self.cluster.ctl("app", "rollback", "shop", "1", timeout=180)
        self.assertEqual(self.kubectl(*listing).stdout, version, "an unchanged route is not rewritten")
        self.compose("-p", "edge", "down")
        self.api.delete("Namespace", "edge")
        self.wait_gone("Namespace", "edge", seconds=60)
        self.assertEqual((len(self.api.call("GET", "/apis/networking.k8s.io/v1/ingresses")["items"]),
                          self.cluster.items("ingress", "routes"), self.fetch("shop.test").code), (1, [], 404))

    @proves()
    def test_4_a_confined_users_labels_stay_with_the_ingress(self) -> None:
        self.start_traefik()
        invited = self.cluster.ctl("access", "invite", "team", "--role", "operator", "--namespace", "team")
        self.write({"kubeconfig": invited.stdout})
        self.site("team", "for the ingress", "--kubeconfig", f"{self.cluster.dir}/shop/kubeconfig")
        self.responds(200, "team.test")
        self.through_traefik("shop.test", 401)
        self.through_traefik("team.test", 404)
        self.assertIn("offline until then: shop.test", self.grant("edge", "--scope", "project"))
        self.expect_withheld("shop")
        self.cluster.ctl("app", "update", "shop", timeout=180)  # as an automatic update does
        self.expect_withheld("shop")
        self.assertIn("shop.test returns to the ingress", self.site("shop", "for the ingress"))
        self.responds(200, "shop.test")

    @proves()
    def test_5_a_projects_own_traefik_takes_its_routes_when_deployed_alone(self) -> None:
        web = {"image": "site", "expose": [8080], "restart": "always",
               "labels": {"traefik.http.routers.solo.rule": "Host(`solo.test`)"}}
        traefik = {**self.reader("solo", 1), "profiles": ["proxy"]}
        self.up("solo", {}, web=web, traefik=traefik)
        self.responds(200, "solo.test")
        self.assertIn("The ingress leaves solo.test to", self.compose("-f", "solo/compose.yaml", "up", "-d", "traefik"))
        self.responds(404, "solo.test")
        said = self.up("solo", {}, web=web, traefik=traefik)
        self.assertIn("solo.test is served by this project's Traefik", said)
        self.assertNotIn("uses Quarterdeck's ingress", said)
        self.responds(404, "solo.test")

    @proves()
    def test_6_hosts_that_it_cannot_reach_are_reported(self) -> None:
        def reported(*causes: str) -> None:
            def found() -> list[str]:
                lines = self.cluster.ctl("cluster", "health", "--json", check=False).stdout
                return [cause for cause in ("shares no network with apart/web", "stopped or removed") if cause in lines]
            self.eventually(found, lambda got: got == list(causes), f"health reports {causes}", 60)

        web = {"image": "site", "expose": [8080], "restart": "always",
               "labels": {"traefik.http.routers.apart.rule": "Host(`apart.test`)"}}
        self.up("apart", {}, web=web)
        said = self.grant("edge", "--scope", "cluster")
        self.assertIn("apart.test will be offline", said)
        self.assertEqual(said.count("will be offline"), 1, said)
        self.up("apart", {}, web=web)  # deletes its Ingress
        reported("shares no network with apart/web")
        self.cluster.ctl("app", "connect", "edge", "apart")
        self.through_traefik("apart.test", 200, "", self.LOGIN)
        reported()
        self.compose("-p", "edge", "down")
        reported("stopped or removed")
        self.grant("edge", "--scope", "project")
        reported()
        self.expect_withheld("shop")
        self.cluster.ctl("app", "undelete", "edge", timeout=180)
        self.through_traefik("edge.test", 401)
        self.expect_withheld("shop")

    @proves()
    def test_7_a_host_returns_to_the_ingress_only_with_a_deployment(self) -> None:
        def add_traefik() -> None:
            self.compose("-f", "own/compose.yaml", "up", "-d", "traefik")
            self.responds(404, "own.test")

        serve = f"echo own >/tmp/index.html; httpd -p 8080 -h /tmp; {IDLE}"
        web = {"image": "busybox", "command": ["sh", "-c", serve], "expose": [8080], "restart": "always",
               "labels": {"traefik.http.routers.own.rule": "Host(`own.test`)"}, "stop_grace_period": "1s"}
        self.cluster.ctl("ingress", "enable")
        self.up("own", {}, web=web, traefik={**self.reader("own", 1), "profiles": ["proxy"]})
        self.responds(200, "own.test")
        add_traefik()
        self.compose("-f", "own/compose.yaml", "stop", "traefik")
        self.responds(404, "own.test")
        self.kubectl("-n", "own", "delete", "deployment", "traefik")
        self.expect_withheld("own")
        self.restart_agent(1)
        self.expect_withheld("own")
        run = self.cluster.ctl("app", "rollback", "own", "1", timeout=180)
        self.assertIn("own.test returns to the ingress", run.stdout + run.stderr)
        self.responds(200, "own.test")

        # One deployment is enough, although it removes Traefik only after it has applied the route.
        add_traefik()
        self.assertIn("own.test returns to the ingress", self.up("own", {}, web=web))
        self.wait_gone("Deployment", "traefik", "own")
        self.responds(200, "own.test")
        self.assertNotIn("own.test", self.cluster.ctl("cluster", "health", "--json", check=False).stdout)


if __name__ == "__main__":
    main()
