# SPDX-License-Identifier: GPL-3.0-or-later
"""A flood of API writes is queued and refused, and no node, leader or pod is lost to it."""
import contextlib
import http.client
import json
import os
import re
import signal
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any

from kube_case import Api, KubeCase, Response, condition, manifest, path_of, workload
from local_cluster import call, get, put
from qdtest import main, proves, wait_for

FLEET = "/v2/keys/_coreos.com/fleet"
# It takes the server tens of milliseconds, and the client almost nothing.
COSTLY = ("metadata: {generateName: flood-}\ndata:\n" + "".join(f" k{n}: a\n" for n in range(2_500))).encode()
COSTLY += b"#" * 300_000  # so that 250 of them exceed a user's share of the queue
ALARMS = re.compile("(?m)^.*(?:could not renew|is not responding|is now the scheduler|No connection to voter).*$")


def presences(endpoint: str) -> dict[str, int]:
    """The index at which each node's presence was created."""
    machines = json.loads(call(endpoint, "GET", FLEET + "/machines?recursive=true&quorum=true")[1])["node"]["nodes"]
    return {key["key"]: key["createdIndex"] for machine in machines for key in machine.get("nodes", [])
            if key["key"].endswith("/object")}


@contextlib.contextmanager
def flood(clients: list[Api], send: Callable[[Api], Response]) -> Iterator[dict[int, Response | Exception]]:
    """Each client repeats its request. Yields the latest response of each status; 0 stands for none."""
    latest: dict[int, Response | Exception] = {}
    stopped = threading.Event()

    def run(client: Api) -> None:
        while not stopped.is_set():
            try:
                response = send(client)
                latest[response.code] = response
                stopped.wait(1 if response.code >= 400 else 0)
            except (OSError, http.client.HTTPException) as error:
                latest[0] = error
                return

    for client in clients:
        client.connection.connect()
    threads = [threading.Thread(target=run, args=(client,)) for client in clients]
    for thread in threads:
        thread.start()
    try:
        yield latest
    finally:
        stopped.set()
        for thread, client in zip(threads, clients):
            thread.join()
            client.close()


class Overload(KubeCase):
    NODES = 3
    WORKERS = 1
    NETWORK = "own"

    def setUp(self) -> None:
        tolerations = [{"key": f"node.kubernetes.io/{name}", "operator": "Exists", "effect": "NoExecute",
                        "tolerationSeconds": 0} for name in ("unreachable", "not-ready")]
        for node in range(1, 5):
            spec = {"nodeSelector": {"kubernetes.io/hostname": f"node-{node}"}, "tolerations": tolerations}
            self.api.apply(workload("Deployment", f"app-{node}", pod_spec=spec))
        self.wait_pods("app", 4, seconds=120)
        self.leader = self.cluster.await_leader()

    def metric(self, name: str) -> float:
        page = call(self.cluster.endpoint(self.leader), "GET", "/metrics")[1]
        return float(re.findall(rf"(?m)^{name} (\S+)", page)[0])

    def signs_of_life(self) -> dict[str, Any]:
        """A replicated volume fails over when its Node gets a taint, or DRBD itself reports a fault."""
        return {
            "elections": self.metric("etcd_server_leader_changes_seen_total"),
            "presences": presences(self.cluster.endpoint(self.leader)),
            "nodes": [(node["spec"].get("taints"), node["status"]["conditions"]) for node in self.api.list("Node")],
            "pods": [(pod["metadata"]["uid"], pod["metadata"].get("deletionTimestamp"), condition(pod, "Ready"))
                     for pod in self.api.list("Pod")],
            "alarms": [ALARMS.findall(self.cluster.agent_log(node)) for node in range(1, 5)]}

    @contextlib.contextmanager
    def nothing_is_lost(self) -> Iterator[None]:
        before = self.signs_of_life()
        yield
        for name, after in self.signs_of_life().items():
            with self.subTest(name):
                self.assertEqual(after, before[name])

    @proves("OPS29")
    def test_a_flood_of_objects(self) -> None:
        def create(client: Api) -> Response:
            return client.request("POST", path_of("ConfigMap"), COSTLY, {"Content-Type": "application/yaml"})

        def is_reported() -> bool:
            """Meanwhile, the flooding user renews a Lease, and another user writes."""
            own.apply(manifest("Lease", "held", spec={"holderIdentity": str(time.time())}))
            other.apply(manifest("ConfigMap", "other", data={"time": str(time.time())}))
            return 429 in latest and "node.overloaded" in self.cluster.ctl(
                "cluster", "health", "--json", check=False).stdout

        own, other = self.client(self.leader), self.client(self.leader, headers={"Impersonate-User": "other"})
        own.apply(manifest("ClusterRoleBinding", "other", subjects=[{"kind": "User", "name": "other"}],
                           roleRef={"kind": "ClusterRole", "name": "cluster-admin"}))
        clients = [Api(own.address, own.context) for _ in range(250)]
        with self.nothing_is_lost(), flood(clients, create) as latest, self.subTest("served and reported"):
            wait_for(is_reported, 40, "health reports the overload")
        self.assertEqual(set(latest), {201, 429}, latest.get(0))
        self.assertEqual((latest[429].headers["Retry-After"], latest[429].body["reason"]), ("1", "TooManyRequests"))
        self.assertGreater(self.metric("quarterdeck_requests_refused_total"), 0)

    @proves()
    def test_a_flood_of_keys(self) -> None:
        value = b"QUFB" * 250_000
        requests = (("PUT", "/v2/keys/flood/a?noValueOnSuccess=true", b"value=" + value, 503),
                    ("POST", "/v3/kv/put", b'{"key": "QQ==", "value": "%s"}' % value, 429))
        form = {"Content-Type": "application/x-www-form-urlencoded"}
        for method, path, body, refusal in requests:
            clients = [Api(self.cluster.addresses[self.leader - 1], None, 2379) for _ in range(100)]
            with self.nothing_is_lost(), flood(clients, lambda api: api.request(method, path, body, form)) as latest:
                wait_for(lambda: refusal in latest, 30, "a refusal")
            self.assertEqual(set(latest) - {201}, {200, refusal}, latest.get(0))
            self.assertIn("etcdserver: too many requests", str(latest[refusal].body))


class StalledFollower(KubeCase):
    NODES = 3
    PRESENCE_TTL = 60

    @proves()
    def test_it_is_lost_early_only_when_its_connection_ends(self) -> None:
        leader = self.cluster.await_leader()
        endpoint, follower = self.cluster.endpoint(leader), leader % 3 + 1
        before = wait_for(lambda: len(found := presences(endpoint)) == 3 and found, 30, "all presences")
        os.kill(self.cluster.agent_pid(follower), signal.SIGSTOP)
        try:
            put(endpoint, "/stall?ttl=8", "twice the time in which a crash is detected")
            wait_for(lambda: get(endpoint, "/stall") is None, 20, "the end of the stall")
            self.assertEqual(presences(endpoint), before)
        finally:
            self.cluster.crash(follower)
        wait_for(lambda: "its units may be rescheduled" in self.cluster.agent_log(leader), 20, "its loss")


class StalledLeader(KubeCase):
    WORKERS = 1

    @proves()
    def test_its_stall_does_not_count_against_a_worker(self) -> None:
        for node in ("node-1", "node-2"):
            self.wait_object("Node", node, lambda found: condition(found, "Ready"))
        before = presences(self.cluster.endpoint(1))
        self.assertEqual(len(before), 2)
        agent = self.cluster.agent_pid(1)
        os.kill(agent, signal.SIGSTOP)
        try:
            wait_for(lambda: "could not renew" in (log := self.cluster.agent_log(2))
                     and log.count("No connection to voter") > 1, 40, "the worker gives up, and cannot reconnect")
        finally:
            os.kill(agent, signal.SIGCONT)
        wait_for(lambda: max(presences(self.cluster.endpoint(1)).values(), default=0) > max(before.values()), 30,
                 "the worker returns")
        after = presences(self.cluster.endpoint(1))
        self.assertEqual(set(after), set(before))
        for key, index in before.items():  # a node that could not renew its key sets it again
            while index < after[key]:
                path = f"/v2/keys{key}?wait=true&waitIndex={index + 1}"
                event = json.loads(call(self.cluster.endpoint(1), "GET", path)[1])
                self.assertNotIn(event["action"], ("expire", "delete", "compareAndDelete"))
                index = event["node"]["modifiedIndex"]


if __name__ == "__main__":
    main()
