# SPDX-License-Identifier: GPL-3.0-or-later
"""Nodes without a quorum: a voter and a worker that are cut off together, and a node whose external etcd hangs."""
import base64
import json
import os
import signal
import subprocess
import sys
from pathlib import Path
from unittest import mock

import sample_images
from kube_case import HTTPD, KubeCase, container, manifest, pod, service, workload
from qdtest import main, program, proves, time_bound, wait_for

PASSWORD = "open-sesame-4711"
TOLERATIONS = [{"key": "node.kubernetes.io/unreachable", "operator": "Exists"}]
TOKEN = "/var/run/secrets/kubernetes.io/serviceaccount/token"
INPUTS = f"mkdir -p /tmp/www; echo $PASSWORD $(cat /secret/password /config/motto {TOKEN}) >/tmp/www/inputs; "
VOLUMES = [{"name": "secret", "secret": {"secretName": "login"}}, {"name": "config", "configMap": {"name": "config"}}]


def start_seconds(pid):
    """Since the boot of the test machine."""
    return int(Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[19]) / os.sysconf("SC_CLK_TCK")


def server(name, **fields):
    """A container that Site.running() finds."""
    password = {"name": "PASSWORD", "valueFrom": {"secretKeyRef": {"name": "login", "key": "password"}}}
    return container(script=f": workload {name} ; {INPUTS}{HTTPD}", env=[password], imagePullPolicy="Always",
                     volumeMounts=[{"name": each["name"], "mountPath": "/" + each["name"]} for each in VOLUMES],
                     **fields)


class Site(KubeCase):
    NETWORK = "own"

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.cluster.ctl("network", "enable", "--yes")
        cls.api.create(manifest("Secret", "login", stringData={"password": PASSWORD}))
        cls.api.create(manifest("ConfigMap", "config", data={"motto": "-first-"}))
        cls.api.create(service("web"))

    def start_pod(self, name, node, app="", autonomous=None, volumes=(), **fields):
        resource = pod(name, server(name, **fields), labels={"app": app or name}, tolerations=TOLERATIONS,
                       nodeSelector={"kubernetes.io/hostname": f"node-{node}"}, volumes=[*VOLUMES, *volumes])
        if autonomous:
            resource["metadata"]["annotations"] = {"quarterdeck/autonomous": autonomous}
        self.api.create(resource)
        return self.wait_ready(name, seconds=60)

    def start_unit(self, name, node, *options, check=True):
        place = "MachineID=" + self.cluster.nodes()[f"node-{node}"]["id"] if node else ""
        path = Path(self.cluster.dir, f"{name}.service")
        path.write_text(f"[Service]\nExecStart=/bin/sh -c ': workload {name} && sleep 100000 && true'\n[X-Fleet]\n"
                        + "\n".join([place, *options]) + "\n")
        submitted = self.cluster.ctl("unit", "submit", str(path), check=check)
        return submitted if submitted.returncode else self.cluster.ctl("unit", "start", path.name)

    def boot(self, node):
        """As start_node(), without its wait for a quorum."""
        offset = len(self.cluster.agent_log(node))
        with subprocess.Popen([program("quarterdeckd"), "local", "start", "--dir", self.cluster.dir,
                               "--node", str(node)], stdout=subprocess.DEVNULL) as starting:
            wait_for(lambda: "running at" in self.cluster.agent_log(node)[offset:], 60, "the agent starts")
            starting.terminate()

    def running(self, node):
        """The PID of each workload among the descendants of the node's first process, by name."""
        processes = {}
        for pid in filter(str.isdigit, os.listdir("/proc")):
            try:
                parent = int(Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[1])
                processes.setdefault(parent, []).append((int(pid), Path(f"/proc/{pid}/cmdline").read_bytes()))
            except OSError:
                continue
        found, parents = {}, [self.cluster.first_process(node) or -1]
        while parents:
            for pid, command in processes.get(parents.pop(), []):
                if name := command.partition(b"sh\0-c\0: workload ")[2]:
                    found[name.split()[0].decode()] = pid
                else:
                    parents.append(pid)
        return found

    def wait_running(self, node, names):
        try:
            wait_for(lambda: set(self.running(node)) == set(names), 60, f"node {node} runs {names}")
        except AssertionError as error:
            raise AssertionError(f"{error}; it runs {self.running(node)}") from None
        return self.running(node)

    def fetch(self, node, name, url):
        """The body that a pod receives; empty after a failure."""
        return subprocess.run(["timeout", "3", "nsenter", "-t", str(self.running(node)[name]), "-n", "-m", "-r",
                               "/bin/busybox", "wget", "-qO-", url],
                              capture_output=True, text=True, check=False).stdout.strip()

    def status(self):
        nodes = json.loads(self.cluster.ctl("autonomy", "status", "--json").stdout)["nodes"]
        return {int(each["nodeName"][-1]): each for each in nodes}

    def wait_state(self, node, state, **fields):
        wait_for(lambda: self.status().get(node, {}).items() >= {"state": state, **fields}.items(), 60,
                 f"node {node} is {state} with {fields}")

    def checkpoint(self, node):
        return Path(self.cluster.dir, f"node-{node}/state/autonomy/checkpoint")

    def health_rules(self):
        report = json.loads(self.cluster.ctl("cluster", "health", "--json", check=False).stdout)
        return {each["rule"] for each in report["problems"]}

    def check_start(self, node, names, web):
        """After a reboot, exactly these workloads run, and the pod `web` has its inputs, Service and DNS."""
        pids = self.wait_running(node, names)
        seconds = max(map(start_seconds, pids.values())) - start_seconds(self.cluster.agent_pid(node))
        print(f"node {node} started {len(pids)} workloads in {seconds:.1f} s", file=sys.stderr)
        # Until the local pod is ready, the Service uses its last known remote endpoints.
        wait_for(lambda: self.fetch(node, web, "http://web.default") == web, 20, "the local pod responds")
        self.assertRegex(self.fetch(node, web, "http://web.default/inputs"), f"^{PASSWORD} {PASSWORD}-second-ey")
        self.assertEqual({self.fetch(node, web, "http://web.default") for _ in range(12)}, {web})
        return seconds


class CutOff(Site):
    """Nodes 3 (a voter) and 4 (a worker) reach each other, but not the quorum."""

    NODES = 3
    WORKERS = 1
    AUTONOMOUS = {3: {"all", "unit-3", "stale", "web-3", "till"}, 4: {"all", "unit-4", "web-4", "gone"}}
    is_cut = False

    def tearDown(self):
        if self.is_cut:
            self.set_cut(False)

    def set_cut(self, is_cut):
        self.is_cut = is_cut
        for node in (1, 2):
            for rule in (("INPUT", "-s"), ("OUTPUT", "-d")):
                self.cluster.in_node(node, "iptables", "-w", "-I" if is_cut else "-D", *rule,
                                     ",".join(self.cluster.node_ips[2:]), "-j", "DROP")

    @proves()
    def test_1_nothing_is_saved_until_it_is_enabled(self):
        self.start_unit("all", None, "Global=true")
        for name, node, *options in (("unit-3", 3), ("unit-4", 4), ("stale", 3), ("single", 3, "SingleInstance=true"),
                                     ("never", 3, "Autonomous=false")):
            self.start_unit(name, node, *options)
        for verb in ("stop", "start", "restart"):  # a rebooted voter replays these
            self.cluster.ctl("unit", verb, "unit-3.service")
        self.assertIn("expected true or false", self.start_unit("typo", 3, "Autonomous=ture", check=False).stderr)
        self.api.create(manifest("PersistentVolumeClaim", "data", spec={
            "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}))
        self.start_pod("claim", 3,
                       volumes=[{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}])
        self.start_pod("shy", 4, autonomous="false")
        for name, node in (("web-1", 1), ("web-3", 3), ("web-4", 4), ("till", 3), ("gone", 4)):
            self.start_pod(name, node, app=name.split("-")[0])
        self.api.create(workload("StatefulSet", "db", server("db"), serviceName="db",
                                 pod_spec={"nodeName": "node-4", "volumes": VOLUMES}))
        self.wait_ready("db-0")
        self.api.create(service("till"))
        self.api.create(manifest("NetworkPolicy", "till", spec={
            "podSelector": {"matchLabels": {"app": "till"}},
            "ingress": [{"from": [{"podSelector": {"matchLabels": {"app": "web"}}}]}]}))
        self.assertEqual([each["state"] for each in self.status().values()], ["Off"] * 4)
        self.assertFalse(any(self.checkpoint(node).parent.exists() for node in (1, 2, 3, 4)))

        output = self.cluster.ctl("autonomy", "enable").stdout
        for text in ("single.service: SingleInstance", "db-0: it belongs to a StatefulSet", "claim: it uses a Pers"):
            self.assertIn(text, output)
        before = {node: self.checkpoint(node).read_bytes() for node in (3, 4)}
        self.api.patch("ConfigMap", "config", {"data": {"motto": "-second-"}})
        for node, saved in before.items():
            wait_for(lambda: self.checkpoint(node).read_bytes() != saved, 20, "the change is saved")
            self.assertNotIn(PASSWORD.encode(), saved)
            self.assertNotIn(base64.b64encode(PASSWORD.encode()), saved)

    @proves("OPS8")
    def test_2_workloads_outlast_a_partition(self):
        before = {node: self.running(node) for node in (3, 4)}
        self.set_cut(True)
        kept = self.wait_running(3, self.AUTONOMOUS[3] | {"claim"})
        self.assertLessEqual(kept.items(), before[3].items())
        for node in (3, 4):
            wait_for(lambda: all(self.fetch(node, f"web-{node}", "http://web") == f"web-{node}" for _ in range(12)), 30,
                     "the Service uses only the local endpoint")
        wait_for(lambda: not self.cluster.units()["unit-4.service"].get("machineId"), 60, "the worker loses its unit")
        self.set_cut(False)
        self.assertLessEqual(kept.items(), self.wait_running(3, before[3]).items())
        self.wait_pods("app in (web,till)", 4, seconds=60)
        self.wait_state(4, "Ready", units=2, pods=2)
        self.assertEqual(self.running(4), before[4])

    @proves("OPS8")
    def test_3_workloads_start_after_a_reboot_and_converge(self):
        self.kubectl("create", "ingress", "web", "--rule=/*=web:80")
        self.cluster.ctl("ingress", "enable", "--node", "node-4")
        self.addCleanup(self.cluster.ctl, "ingress", "disable")
        self.cluster.ctl("autonomy", "enable")  # waits for current checkpoints
        self.set_cut(True)
        for node in (3, 4):
            self.cluster.crash(node)
        seconds = []
        for node in (3, 4):
            self.boot(node)
            seconds.append(self.check_start(node, self.AUTONOMOUS[node], f"web-{node}"))
        self.assertEqual(self.fetch(4, "web-4", "http://till"), "till")  # across nodes, at its saved address
        self.assertEqual(self.fetch(4, "gone", "http://till"), "")  # denied by the policy
        wait_for(lambda: self.fetch(4, "gone", f"http://{self.cluster.node_ips[3]}") == "web-4", 20, "the ingress")

        alone = {node: self.wait_running(node, self.AUTONOMOUS[node]) for node in (3, 4)}
        self.api.delete("Pod", "gone", gracePeriodSeconds=0)
        self.cluster.ctl("unit", "destroy", "stale.service")
        del alone[3]["stale"], alone[4]["gone"]
        self.set_cut(False)
        for node, others in ((3, {"single", "never", "claim"}), (4, {"shy", "db"})):
            self.wait_running(node, set(alone[node]) | others)
            self.wait_state(node, "Ready", units=2)
            self.assertLessEqual(alone[node].items(), self.running(node).items())
        wait_for(lambda: self.fetch(4, "web-4", "http://web") == "web-1", 60, "remote endpoints are used again")
        wait_for(lambda: "autonomy.reconnected" in self.cluster.ctl("events", "--json").stdout, 30, "the event")
        with time_bound():
            self.assertLess(max(seconds), 10)

    @proves()
    def test_4_an_outage_of_the_whole_store_moves_nothing(self):
        for node in (1, 2, 4):
            self.cluster.ctl("node", "cordon", f"node-{node}")
        self.start_unit("movable", None)
        for node in (1, 2, 4):
            self.cluster.ctl("node", "uncordon", f"node-{node}")
        self.wait_state(3, "Ready", units=3)
        names = set(self.running(3))
        for node in (1, 2):
            self.cluster.crash(node)
        kept = self.wait_running(3, names - {"single", "never"})
        self.assertEqual(self.status()[3]["units"], 3)
        self.boot(1)
        self.cluster.start_node(2)
        self.wait_running(3, names)
        self.wait_state(3, "Ready", units=3)
        self.assertLessEqual(kept.items(), self.running(3).items())

    @proves()
    def test_5_a_removed_node_starts_nothing(self):
        for node in (4, 3):
            self.cluster.crash(node)
            self.cluster.await_leader()
            self.cluster.ctl("node", "remove", f"node-{node}", "--yes")
            offset = len(self.cluster.agent_log(node))
            self.boot(node)
            wait_for(lambda: not self.checkpoint(node).exists(), 30, "the checkpoint is deleted")
            self.assertNotIn("No quorum", self.cluster.agent_log(node)[offset:])
            self.assertEqual(self.running(node), {})

    @proves()
    def test_6_disabling_deletes_the_checkpoints(self):
        self.cluster.ctl("autonomy", "disable")
        self.assertEqual([each["state"] for each in self.status().values()], ["Off"] * 2)
        self.assertFalse(self.checkpoint(1).parent.exists())


class OnExternalEtcd(Site):
    """The cluster setting stays off; single workloads request autonomy."""

    FLAGS = ("--host-ports", "5000")

    @classmethod
    def setUpClass(cls):
        with mock.patch("local_cluster.ON_ETCD", True):
            super().setUpClass()

    @proves()
    def test_1_only_marked_workloads_start(self):
        self.api.patch("ConfigMap", "config", {"data": {"motto": "-second-"}})
        with sample_images.Registry(port=5000) as registry:
            self.cluster.in_node(1, "sh", "-c", 'mkdir -p /etc/containers; echo "$0" >/etc/containers/registries.conf',
                                 f'[[registry]]\nlocation = "{registry.host}"\ninsecure = true')
            self.start_pod("web", 1, autonomous="true", image=registry.push(sample_images.image("web:1", {"/a": "b"})))
        self.start_pod("plain", 1, app="web")
        self.start_unit("marked", 1, "Autonomous=true")
        self.start_unit("unmarked", 1)
        self.wait_state(1, "Ready", units=1, pods=1, enabled=False)
        self.cluster.crash(1)
        for path in Path(self.cluster.dir).glob("node-1/state/kube/pods/*/pod.json"):
            path.write_text("")  # as after a power failure
        self.cluster.etcd.send_signal(signal.SIGSTOP)
        self.boot(1)
        seconds = self.check_start(1, {"web", "marked"}, "web")
        alone = self.running(1)
        self.cluster.restart_agent(1)
        wait_for(lambda: self.cluster.agent_log(1).count("No quorum") >= 2, 30, "the next agent is alone")
        wait_for(lambda: self.fetch(1, "web", "http://web.default") == "web", 20, "it serves DNS")
        self.cluster.etcd.send_signal(signal.SIGCONT)
        self.wait_running(1, {"web", "marked", "plain", "unmarked"})
        self.wait_state(1, "Ready")
        self.assertLessEqual(alone.items(), self.running(1).items())
        with time_bound():
            self.assertLess(seconds, 10)

    @proves()
    def test_2_a_reboot_needs_no_registry(self):
        self.cluster.crash(1)
        self.cluster.start_node(1)
        self.assertIn("web", self.wait_running(1, {"web", "marked", "plain", "unmarked"}))

    @proves()
    def test_3_health_shows_a_failed_save_and_the_outage(self):
        directory = self.checkpoint(1).parent
        self.wait_state(1, "Ready")
        directory.rename(directory.with_name("moved"))
        directory.write_text("")
        self.api.create(service("other"))
        self.wait_state(1, "Failed")
        wait_for(lambda: "site.checkpoint" in self.health_rules(), 20, "the failure is reported")
        directory.unlink()
        self.cluster.etcd.kill()
        self.wait_state(1, "Alone")
        wait_for(lambda: "site.alone" in self.health_rules(), 20, "the outage is reported")
        self.assertTrue(self.checkpoint(1).exists())

    @proves()
    def test_4_a_damaged_checkpoint_is_reported_and_replaced(self):
        self.cluster.crash(1)
        self.cluster.etcd.kill()
        self.checkpoint(1).write_bytes(self.checkpoint(1).read_bytes()[:-1])
        self.boot(1)
        wait_for(lambda: "is damaged" in self.cluster.agent_log(1), 30, "the report")
        self.assertEqual(self.running(1), {})
        self.cluster.etcd.start_members()
        self.wait_running(1, {"web", "marked", "plain", "unmarked"})
        self.wait_state(1, "Ready", units=1, pods=1)


if __name__ == "__main__":
    main()
