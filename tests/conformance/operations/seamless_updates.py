# SPDX-License-Identifier: GPL-3.0-or-later
"""Updates and restarts of a Compose service fail no request, and what cannot start stops nothing."""
import collections
import contextlib
import http.client
import threading
import time
from collections.abc import Iterator
from concurrent.futures import Future, ThreadPoolExecutor

import sample_images
from compose_sides import BothSidesCase, Side
from earlier_application import make_earlier
from ingress_case import IngressCase, site
from kube_case import manifest
from qdtest import main, proves, time_bound, wait_for

RATE = 50
MAX_REQUESTS = 120 * RATE
# The server listens late, and dies at once on SIGTERM, when some requests are always in progress.
FILES = {"/serve": """#!/bin/sh
mkdir -p /data; mkdir /data/lock || echo second writer >>/data/posts
trap 'rmdir /data/lock; exit 1' TERM
(sleep ${DELAY:-2}; exec httpd -f -p 80 -h /www) & wait
""", "/www/cgi-bin/post": """#!/bin/sh
size=$(wc -c); echo $size >>/data/posts; sleep 0.1; printf '\\r\\n%s' $V
""", "/www/index.html": "up"}
HEALTH = {"test": "wget -qO- 127.0.0.1", "start_interval": "1s"}
START_FIRST = {"update_config": {"order": "start-first"}}


class Updates(IngressCase, BothSidesCase):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.import_images(sample_images.image("web:latest", FILES, {"Cmd": ["/serve"]}),
                          sample_images.image("keeper:latest", FILES, {"Cmd": ["/serve"], "Volumes": {"/data": {}}}))
        cls.cluster.ctl("ingress", "enable")

    def deploy(self, name: str, **service: object) -> Side:
        self.name, self.host, self.project = name, f"{name}.test", self.side(name, False)
        self.route = {"traefik.http.routers.a.rule": f"Host(`{self.host}`)",
                      "traefik.http.services.a.loadbalancer.server.port": 80}
        self.service = {"image": "web", "restart": "always", "labels": self.route, "environment": {"V": "1"}, **service}
        self.addCleanup(self.project.run, "down", "-v")
        self.up()
        if self.service["labels"]:
            self.responds(200, self.host)
        return self.project

    def up(self, *words: str, status: int = 0, **changes: object) -> str:
        self.project.write({"compose.yaml": {"services": {"web": self.service | changes}, "volumes": {"data": None}}})
        run = self.project.run("up", *words, check=False)
        self.assertEqual(run.returncode, status, run.stdout + run.stderr)
        return run.stdout + run.stderr

    def pods(self) -> set[str]:
        return {pod["metadata"]["name"] for pod in self.api.list("Pod", self.name)
                if "deletionTimestamp" not in pod["metadata"]}

    def post(self, size: int = 1, port: int = 80) -> str:
        """The version that has responded, or the failure."""
        with contextlib.closing(http.client.HTTPConnection(self.host)) as client:
            try:
                client.sock = self.space.socket()
                client.sock.settimeout(60)
                client.sock.connect((self.ips[0], port))
                client.request("POST", "/cgi-bin/post", b"x" * size)
                response = client.getresponse()
                return response.read().decode() if response.status == 200 else f"status {response.status}"
            except (OSError, http.client.HTTPException) as error:
                return repr(error)

    @contextlib.contextmanager
    def load(self, port: int) -> Iterator[list[Future]]:
        """Sends at a steady rate, however slow the responses are, and never retries."""
        requests: list[Future] = []
        stop, start = threading.Event(), time.monotonic()
        with ThreadPoolExecutor(30 * RATE) as pool:
            def send() -> None:
                while len(requests) < MAX_REQUESTS and not stop.wait(start + len(requests) / RATE - time.monotonic()):
                    requests.append(pool.submit(self.post, port=port))
            sender = pool.submit(send)
            try:
                yield requests
            finally:
                stop.set()
                sender.result()

    def update_and_restart(self, replicas: int = 1, port: int = 80) -> int:
        with self.load(port) as requests:
            wait_for(lambda: requests and requests[0].done(), 30, "a first response")
            self.output = self.up(environment={"V": "2"})
            self.project.run("restart")
            self.wait_pods("app.kubernetes.io/component=web", replicas, namespace=self.name)
        results = collections.Counter(each.result() for each in requests)
        print(self.name, dict(results))
        first = {each.result(): number / RATE for number, each in reversed(list(enumerate(requests)))}
        self.assertEqual(set(results), {"1", "2"}, f"the second of each result's first request: {first}")
        return len(requests)

    def assert_stored_once(self, count: int) -> None:
        posts = self.project.run("exec", "-T", "web", "cat", "/data/posts").stdout.splitlines()
        self.assertEqual(collections.Counter(posts), {"1": count})

    def assert_refused(self, cause: str, **changes: object) -> None:
        before = self.pods()
        self.assertRegex(self.up("--wait-timeout", "10", status=1, environment={"V": "2"}, **changes), cause)
        self.assertEqual(self.pods(), before)
        self.assertEqual(self.api.get("Secret", "web-env", self.name)["data"], {"V": "MQ=="})

    @proves()
    def test_without_a_volume(self) -> None:
        self.deploy("plain")
        self.update_and_restart()
        before = self.pods()
        self.assertIn("Not yet serving on port 80",
                      self.up("--rollback", "--wait-timeout", "10", status=1, environment={"DELAY": "999"}))
        self.assertEqual((self.pods(), self.post()), (before, "2"))

    @proves()
    def test_two_replicas_with_a_health_check(self) -> None:
        self.deploy("checked", healthcheck=HEALTH, scale=2)
        self.update_and_restart(2)

    @proves()
    def test_with_a_volume(self) -> None:
        self.deploy("stored", volumes=["data:/data"], labels={})
        before = self.pods()
        self.cluster.ctl("app", "domain", "add", "stored", self.host, "--service", "web:80",
                         "--option", "ssl-redirect=false")
        self.responds(200, self.host)
        self.assertEqual(self.pods(), before)
        self.assert_stored_once(self.update_and_restart())

    @proves()
    def test_the_drain_is_short_only_for_a_last_pod_without_clients(self) -> None:
        def seconds_to_stop(replicas: int, has_client: bool) -> float:
            pod = self.wait_pods("app.kubernetes.io/component=web", replicas, namespace=self.name)[0]
            with self.space.socket() as client:
                if has_client:
                    client.connect((self.ips[0], 8084))
                start = time.monotonic()
                self.kubectl("delete", "pod", "-n", self.name, pod["metadata"]["name"])
                return time.monotonic() - start

        # A successor that listened at once would make this pod one of two.
        self.deploy("drained", ports=["8084:80"], environment={"DELAY": "5"})
        self.assertGreater(seconds_to_stop(1, has_client=True), 3)
        seconds = seconds_to_stop(1, has_client=False)
        with time_bound():
            self.assertLess(seconds, 2)
        self.up(scale=2)
        self.assertGreater(seconds_to_stop(2, has_client=False), 3)

    @proves()
    def test_after_a_short_drain_a_late_proxy_cannot_connect(self) -> None:
        """It can retry that. A request that the stopping server accepted could be lost."""
        script = "trap 'echo stopping' TERM; httpd -p 80 -h /www; until [ -e /done ]; do sleep 0.1; done"
        self.deploy("late", command=["sh", "-c", script], volumes=["data:/data"], stop_grace_period="2m")
        (pod,) = self.api.list("Pod", self.name)
        name, address = pod["metadata"]["name"], (pod["status"]["podIP"], 80)
        inside = ("exec", "-n", self.name, name, "--")
        self.addCleanup(self.kubectl, *inside, "touch", "/done", check=False)
        with self.space.socket() as client:
            client.connect(address)
        self.kubectl("scale", "-n", self.name, "deployment/web", "--replicas=0")
        wait_for(lambda: "stopping" in self.api.logs(name, self.name), 30, "the stop signal")
        with self.space.socket() as client:
            client.settimeout(1)
            self.assertRaises(TimeoutError, client.connect, address)
        self.assertEqual(self.kubectl(*inside, "wget", "-qO-", "127.0.0.1").stdout, "up")

    @proves()
    def test_after_a_short_drain_the_address_and_the_link_are_released(self) -> None:
        def is_taken() -> bool:
            script = f"find /run/quarterdeck/native/addresses -name {address}; ls /run/quarterdeck/native/sandboxes"
            found = "".join(self.cluster.in_node(number + 1, "sh", "-c", script, check=False).stdout
                            for number in range(self.cluster.count))
            return address in found or pod["metadata"]["uid"] in found

        self.deploy("released", volumes=["data:/data"])
        (pod,) = self.api.list("Pod", self.name)
        address = pod["status"]["podIP"]
        self.assertTrue(is_taken())
        self.project.run("restart")
        wait_for(lambda: not is_taken(), 30, "the old pod's network is released")

    @proves()
    def test_a_domain_with_a_mistyped_port_harms_no_other(self) -> None:
        self.deploy("typo", labels={}).up("--force-recreate")
        (pod,) = self.pods()
        for host, target, status in ((self.host, "web:80", 0), ("admin.test", "web:9999", 1)):
            run = self.cluster.ctl("app", "domain", "add", "typo", host, "--service", target,
                                   "--option", "ssl-redirect=false", check=False, timeout=120)
            self.assertEqual(run.returncode, status, run.stderr)
        self.assertEqual(self.pods(), {pod})
        self.assertIn('"port":0', self.api.get("Pod", pod, "typo")["metadata"]["annotations"]["quarterdeck/handover"])
        self.up("--wait-timeout", "60", environment={"V": "2"})
        self.wait_pods("app.kubernetes.io/component=web", 1, namespace="typo")
        self.assertEqual(self.post(), "2")

    @proves()
    def test_an_images_volume_overrides_the_order(self) -> None:
        self.deploy("implied", image="keeper", healthcheck=HEALTH, deploy=START_FIRST)
        self.assert_stored_once(self.update_and_restart())
        self.assertIn("cannot start first, because it has data in the volume web.volumes-0", self.output)

    @proves()
    def test_a_published_port_with_the_order(self) -> None:
        self.deploy("published", labels={}, ports=["8080:80"], deploy=START_FIRST)
        wait_for(lambda: self.post(port=8080) == "1", 30, "the port responds")
        self.update_and_restart(port=8080)

    @proves()
    def test_a_held_upload_outlasts_a_reload_and_a_long_stop_shows_the_page(self) -> None:
        self.deploy("held", volumes=["data:/data"]).run("stop")
        with ThreadPoolExecutor() as pool:
            upload = pool.submit(self.post, 3_000_000)
            self.ingress("other", site("other.test"))
            self.responds(503, "other.test")
            self.assertFalse(upload.done())
            self.project.run("start")
            self.assertEqual(upload.result(), "1")
        self.assertEqual(self.project.run("exec", "-T", "web", "cat", "/data/posts").stdout, "3000000\n")
        self.project.run("stop")
        start = time.monotonic()
        self.assertEqual(self.post(), "status 503")
        self.assertGreater(time.monotonic() - start, 29)
        self.assertIn("down for maintenance", self.fetch(self.host).text)
        with time_bound():
            self.assertLess(time.monotonic() - start, 33)

    @proves()
    def test_an_earlier_service_stops_first_until_its_setting_is_reset(self) -> None:
        def starts_first() -> bool:
            annotations = self.api.get("Deployment", "web", self.name)["metadata"]["annotations"]
            return '"startsFirst":true' in annotations["quarterdeck/handover"]

        self.deploy("earlier")
        make_earlier(self, "earlier", "earlier")
        before = self.pods()
        self.assertIn("qdctl app reset earlier/earlier web.update-order", self.up())
        self.up()
        self.assertFalse(starts_first())
        self.cluster.ctl("app", "reset", "earlier", "web.update-order", timeout=120)
        self.assertTrue(starts_first())
        self.assertEqual(self.pods(), before)
        self.update_and_restart()

    @proves()
    def test_without_room_for_two_the_old_pod_stops_first(self) -> None:
        cpus = self.api.get("Node", "node-1")["status"]["capacity"]["cpu"]
        self.deploy("large", deploy={"resources": {"reservations": {"cpus": str(0.6 * int(cpus))}}})
        self.up("--wait-timeout", "60", environment={"V": "2"})
        self.assertEqual(self.post(), "2")

    @proves()
    def test_a_pod_that_would_be_refused_stops_nothing(self) -> None:
        invited = self.cluster.ctl("access", "invite", "maria", "--role", "operator", "--namespace", "team")
        self.api.create(manifest("ResourceQuota", "q", namespace="team", spec={"hard": {"limits.memory": "100Mi"}}))
        self.deploy("team", mem_limit="64m").write({"kubeconfig": invited.stdout})
        self.project.command += ["--kubeconfig", "kubeconfig"]
        self.assert_refused("would be refused: violates PodSecurity.*hostPort", ports=["127.0.0.1:8081:80"])
        self.assert_refused("would be refused: exceeded quota", mem_limit="101m")
        self.assert_refused("would be refused: .*must specify limits.memory", mem_limit=0)
        self.up("--wait-timeout", "60", mem_limit="100m")

    @proves()
    def test_a_setting_that_an_older_node_lacks_stops_nothing(self) -> None:
        self.deploy("mixed")
        self.api.create({"apiVersion": "v1", "kind": "Node", "metadata": {"name": "older"},
                         "spec": {"unschedulable": True},
                         "status": {"nodeInfo": {"containerRuntimeVersion": "quarterdeck://0.5.0"}}})
        hook = {"post_start": [{"command": "true"}]}
        try:
            self.assert_refused("Deployment/web: A setting needs 0.6 on every node, but 0.5 runs on older", **hook)
            self.up("--dry-run", environment={"V": "2"})
        finally:
            self.api.delete("Node", "older")
        self.up("--wait-timeout", "60", **hook)

    @proves()
    def test_a_taken_port_stops_nothing(self) -> None:
        first = self.deploy("first", labels={}, ports=["8082:80", "127.0.0.1:8083:80"])
        first.write({"compose.yaml": {"services": {"renamed": self.service}}})
        first.up("--remove-orphans")
        self.deploy("second", labels={})
        self.assert_refused("8082/TCP is in use by Service/renamed-published in the namespace first", ports=["8082:80"])
        self.assert_refused("8083/TCP is in use by Pod/renamed-", ports=["127.0.0.1:8083:80"])
        self.up(ports=["8082:80/udp", "127.0.0.2:8083:80"])
        self.project.write({"compose.yaml": {"services": {"web": self.service,
                                                          "unnamed": self.service | {"ports": ["8082:80"]}}}})
        self.project.run("up", "web")


if __name__ == "__main__":
    main()
