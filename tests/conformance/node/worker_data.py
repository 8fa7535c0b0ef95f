# SPDX-License-Identifier: GPL-3.0-or-later
"""Units, pods and the network on workers, and the limits of what a worker may read and write.

Node 1 is the voter. Nodes 2 and 3 are workers.
"""
import base64
import json
import os
import signal
import urllib.request
from pathlib import Path

from control_client import ControlClient
from feed_client import FeedClient
from kube_case import HTTPD, IMAGE, KubeCase, container, manifest, pod, service
from qdtest import main, proves, wait_for

FLEET = "/_coreos.com/fleet"


class WorkerData(KubeCase):
    WORKERS = 2
    NETWORK = "own"

    def machine_id(self, number):
        return self.cluster.nodes()[f"node-{number}"]["id"]

    def start_unit(self, name, placement):
        path = Path(self.cluster.dir, name)
        path.write_text(f"[Service]\nExecStart=/bin/sh -c 'echo on %H; exec sleep 9000'\n[X-Fleet]\n{placement}\n")
        self.cluster.ctl("unit", "submit", str(path))
        self.cluster.ctl("unit", "start", "--wait", "60", name, timeout=90)

    def is_active(self, number, unit):
        return self.cluster.in_node(number, "systemctl", "is-active", unit, check=False).returncode == 0

    @proves()
    def test_0_presence_is_renewed_without_log_entries(self):
        url = f"{self.cluster.endpoint(1)}/v2/keys{FLEET}/machines/{self.machine_id(2)}/object"
        renewals = {}

        def three_share_an_index():
            with urllib.request.urlopen(url, timeout=10) as response:
                node = json.load(response)["node"]
                self.assertLessEqual(node["ttl"], 30)
                expirations = renewals.setdefault(response.headers["X-Raft-Index"], set())
            expirations.add(node["expiration"])
            return len(expirations) >= 3

        wait_for(three_share_an_index, 60, "renewals that leave the log as it is")

    @proves("A32")
    def test_1_units_run_on_workers(self):
        self.start_unit("second.service", f"MachineID={self.machine_id(2)}\nSingleInstance=true")
        self.start_unit("third.service", f"MachineID={self.machine_id(3)}")
        self.start_unit("everywhere.service", "Global=true")
        wait_for(lambda: all(self.is_active(number, "everywhere.service") for number in (1, 2, 3)), 30, "all copies")
        self.assertEqual([self.is_active(number, "second.service") for number in (1, 2, 3)], [False, True, False])
        wait_for(lambda: "on node-2" in self.cluster.ctl("unit", "status", "second.service", check=False).stdout, 30,
                 "its log")
        self.cluster.ctl("unit", "destroy", "second.service")
        wait_for(lambda: not self.is_active(2, "second.service"), 30, "the unit has stopped")

    @proves()
    def test_2_pods_run_on_workers(self):
        for name, node in (("client", "node-2"), ("web", "node-3")):
            self.api.create(manifest("Secret", name, stringData={"word": f"for-{name}"}))
            env = [{"name": "WORD", "valueFrom": {"secretKeyRef": {"name": name, "key": "word"}}}]
            self.api.create(pod(name, container(script=f"echo $WORD; {HTTPD}", env=env), labels={"app": name},
                                nodeSelector={"kubernetes.io/hostname": node}))
        self.api.create(service("web"))
        for name in ("client", "web"):
            self.wait_ready(name, seconds=90)
        wait_for(lambda: self.kubectl("logs", "client", check=False).stdout == "for-client\n", 30,
                 "the log, with the Secret")

        def fetched():  # by the Service's name, across the overlay
            return self.kubectl("exec", "client", "--", "timeout", "3", "wget", "-qO-",
                                "http://web.default.svc.cluster.local", check=False).stdout
        wait_for(lambda: fetched() == "web\n", 60, "the page of the other worker's pod")
        wait_for(lambda: "Started" in [event["reason"] for event in self.api.events("web")], 30, "the kubelet's event")
        wait_for(lambda: "node-3" in self.kubectl("top", "nodes", check=False).stdout, 30, "the worker's usage")
        probes = json.loads(self.cluster.ctl("network", "test", "--json", check=False).stdout)["items"]
        self.assertEqual(len(probes), 6, "each worker also probes the other")
        self.cluster.ctl("container", "run", "--node", "node-3", "-d", IMAGE, "sleep", "9000")
        wait_for(lambda: [row["nodeName"] for row in self.cluster.items("container", "list")] == ["node-3"], 30,
                 "the container on the worker")

    @proves()
    def test_3_a_worker_cannot_read_or_write_what_is_anothers(self):
        own, other = self.machine_id(2), self.machine_id(3)
        directory = Path(self.cluster.dir, "node-2", "state", "worker")
        agent = self.cluster.agent_pid(2)
        os.kill(agent, signal.SIGSTOP)  # or it would take its connection back
        self.addCleanup(os.kill, agent, signal.SIGCONT)
        with FeedClient(self.cluster.addresses[0], (directory / "node.crt", directory / "node.key")) as feed:
            everything = b"".join(feed.keys.values())
            self.assertIn(base64.b64encode(b"for-client"), everything)
            self.assertNotIn(base64.b64encode(b"for-web"), everything)
            self.assertNotIn("/registry/pods/default/web", feed.keys)
            self.assertIn(f"{FLEET}/job/everywhere.service/object", feed.keys)
            self.assertNotIn(f"{FLEET}/job/third.service/object", feed.keys)

            self.assertIsNone(feed.put(f"{FLEET}/pause/{own}", "", 5))
            for key, value in ((f"{FLEET}/states/third.service/{other}", json.dumps({"machineState": {"ID": other}})),
                               (f"{FLEET}/pause/{other}", ""), (f"{FLEET}/lease/engine-leader", own),
                               (f"{FLEET}/job/third.service/target", own), ("/registry/secrets/default/web", "{}")):
                self.assertEqual(feed.put(key, value, 5), "denied", key)
            response = feed.call("store.get", {"key": "/registry/secrets/default/web"})
            self.assertEqual(response["error"]["code"], "denied")

    @proves()
    def test_4_a_worker_refuses_questions_about_the_cluster(self):
        with ControlClient(self.cluster.addresses[0], self.credentials()[1:]) as client:
            self.assertIn("result", client.call("agent.about", node=self.machine_id(3)))
            response = client.call("unit.list", node=self.machine_id(3))
            self.assertIn("A worker does not serve", response["error"]["message"])

    @proves()
    def test_5_a_worker_finishes_the_deletion_of_its_pod(self):
        self.api.delete("Pod", "web")
        self.wait_gone("Pod", "web", seconds=60)

    @proves()
    def test_6_a_pod_outlasts_the_voter_and_a_restart_of_its_agent(self):
        def marker(script):  # /tmp of a restarted container would be empty
            return self.kubectl("exec", "client", "--", "sh", "-c", script, check=False).stdout
        wait_for(lambda: marker("echo kept | tee /tmp/marker") == "kept\n", 60, "the marker")
        starts = self.cluster.agent_log(2).count(" as a worker")
        self.cluster.crash(1)
        self.cluster.restart_agent(2)
        wait_for(lambda: self.cluster.agent_log(2).count(" as a worker") > starts, 30, "the agent's restart")
        wait_for(lambda: "No connection to voter" in self.cluster.agent_log(2).split(" as a worker")[-1], 30,
                 "the new agent")
        self.cluster.start_node(1)
        wait_for(lambda: marker("cat /tmp/marker") == "kept\n", 60, "the same container")
        self.assertEqual(self.wait_ready("client", seconds=60)["status"]["containerStatuses"][0]["restartCount"], 0)

    @proves()
    def test_7_a_quiet_cluster_notices_a_lost_worker(self):
        def ready():
            conditions = api.get("Node", "node-3")["status"]["conditions"]
            return next(each["status"] for each in conditions if each["type"] == "Ready")

        api, renewals = self.client(), set()

        def only_renewals_for_long():  # longer than the silence that would count as an outage
            with urllib.request.urlopen(f"{self.cluster.endpoint(1)}/v2/keys{FLEET}/lease/engine-leader") as response:
                renewals.add(json.load(response)["node"]["expiration"])
            return len(renewals) > 15

        wait_for(only_renewals_for_long, 90, "renewals of the scheduler's lease")
        self.assertEqual(ready(), "True")
        self.cluster.crash(3)
        wait_for(lambda: ready() == "Unknown", 90, "the Node is unreachable")


if __name__ == "__main__":
    main()
