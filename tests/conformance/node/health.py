#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Each fault shows in the cluster's health within 10 s, with its cause. Nodes 1 and 2 vote; node 3 is a worker."""
import contextlib
import json
import os
import signal
import subprocess
import time
from pathlib import Path

from kube_case import KubeCase, container, is_ready, pod, service, workload
from local_cluster import LocalCluster, call
from network_namespaces import node_namespace
from qdtest import Case, main, program, proves, time_bound, wait_for

DETECTION_SECONDS = 10
WITHDRAWAL_SECONDS = 5


def problems(cluster):
    """Without those of the machine that runs the test."""
    found = json.loads(cluster.ctl("cluster", "health", "--json", check=False).stdout)["problems"]
    return [each for each in found if each["rule"] not in ("disk.space", "node.memory")]


class Health(KubeCase):
    NODES = 2
    WORKERS = 1
    NETWORK = "own"
    PRESENCE_TTL = 30

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        for name, node in (("first", "node-1"), ("last", "node-3")):
            cls.api.create(pod(name, labels={"app": "web"}, nodeName=node, terminationGracePeriodSeconds=0))
        cls.api.create(service("web"))

    def setUp(self):
        self.wait_pods("app=web", 2, seconds=90)
        self.wait_healthy()

    def wait_healthy(self):
        seen = []

        def check():
            seen[:] = problems(self.cluster)
            return not seen
        try:
            wait_for(check, 30, "no problems")
        except AssertionError as error:
            raise AssertionError(f"{error}; last seen: {seen}") from None

    def detect(self, rule):
        """All problems, once one of them is an error of this rule."""
        began = time.monotonic()

        def check():
            found = problems(self.cluster)
            return any(each["rule"] == rule and each["severity"] == "Error" for each in found) and found
        found = wait_for(check, 30, rule)
        print(f"{rule} after {time.monotonic() - began:.1f} s")
        with time_bound():
            self.assertLess(time.monotonic() - began, DETECTION_SECONDS)
        by_rule = {each["rule"]: each for each in found}
        self.check_console_shows(by_rule[rule])
        return by_rule

    def check_console_shows(self, problem):
        def is_outdated():
            """A node's first minute may end before the console has shown it."""
            return (incident["summary"].endswith(" is starting")
                    and self.incident_of(problem)["summary"] != incident["summary"])

        status = None
        while status is None:
            incident = self.incident_of(problem)
            with self.start_console(problem, incident) as console:
                try:
                    wait_for(lambda: console.poll() is not None or is_outdated(), 90, "the console shows the incident")
                    status = console.poll()
                finally:
                    console.kill()
        self.assertEqual(status, 0, incident)

    def incidents(self):
        return json.loads(self.cluster.ctl("cluster", "health", "--json", check=False).stdout)["incidents"]

    def incident_of(self, problem):
        return next(each for each in self.incidents() if problem["id"] in each["problems"])

    def start_console(self, problem, incident):
        script = Path(self.cluster.dir, "health.drive")
        texts = [incident["summary"], incident["cause"].split(" · ")[0]]
        if problem["rule"] == "node.silent":
            texts.append("1 not ready")  # the Nodes tile
        is_folded = incident["id"] not in [each["id"] for each in self.incidents()[:2]]  # two have a card
        script.write_text("click #incidents.more\n" * is_folded + "".join(f"await {text}\n" for text in texts))
        return subprocess.Popen([program("quarterdeck"), "--drive", script, "--config", f"{self.cluster.dir}/console",
                                 "--profile", "local"], env={**os.environ, "QT_QPA_PLATFORM": "offscreen"})

    @contextlib.contextmanager
    def dropping(self, node, match):
        space = node_namespace(self.cluster, node)
        space.sh("nft 'add table ip test; add chain ip test input { type filter hook input priority -10; }; "
                 f"add rule ip test input {match} drop'")
        try:
            yield
        finally:
            space.sh("nft delete table ip test")

    def ready_endpoints(self):
        slices = self.api.list("EndpointSlice", labelSelector="kubernetes.io/service-name=web")
        return sorted(endpoint["nodeName"] for each in slices for endpoint in each["endpoints"]
                      if endpoint["conditions"]["ready"])

    @proves("OPS11")
    def test_1_a_firewall_that_drops_the_overlay(self):
        with self.dropping(3, "udp dport 8472"):
            problem = self.detect("overlay.unreachable")["overlay.unreachable"]
            self.assertEqual(problem["nodeName"], "node-3")
            self.assertIn("UDP port 8472", problem["cause"])
            plain = self.cluster.ctl("cluster", "health")
            self.assertRegex(plain.stdout, r"^degraded: 3 nodes ready(?s:.*)node-3 is cut off from the pod network")
            self.assertEqual(self.cluster.ctl("cluster", "health", "--strict", check=False).returncode, 1)
            self.assertIn("node-3 is cut off from the pod network", self.cluster.ctl("doctor", check=False).stdout)
            script = "console.log(cluster.api.cluster.health().status)"
            self.assertEqual(self.cluster.ctl("run", "-e", script).stdout, "degraded\n")
            wait_for(lambda: 'quarterdeck_health_problems{rule="overlay.unreachable",severity="error"} 1'
                     in call(self.cluster.endpoint(2), "GET", "/metrics")[1], 30, "the metric")

    @proves()
    def test_2_a_firewall_that_drops_only_the_pods_dns_queries(self):
        with self.dropping(3, "iifname qd0 udp dport 753"):
            found = self.detect("dns.unreachable")
            self.assertEqual(list(found), ["dns.unreachable"])
            self.assertEqual(found["dns.unreachable"]["nodeName"], "node-3")
            self.assertIn("753", found["dns.unreachable"]["remedy"])

    @proves("OPS11")
    def test_3_a_deployment_that_never_becomes_ready(self):
        probe = {"tcpSocket": {"port": 80}, "periodSeconds": 2}
        self.api.create(workload("Deployment", "shop", container(readinessProbe=probe), replicas=2,
                                 progressDeadlineSeconds=10, pod_spec={"terminationGracePeriodSeconds": 0}))
        self.api.create(service("shop"))
        self.addCleanup(self.api.delete, "Service", "shop")
        self.addCleanup(self.api.delete, "Deployment", "shop")
        found = self.detect("application.unhealthy")
        self.assertEqual(found["application.unhealthy"]["object"], "default/shop")
        self.assertNotIn("service.endpoints", found)

    @proves()
    def test_4_failed_units_are_reported_once(self):
        self.cluster.in_node(3, "systemd-run", "--unit", "broken", "/bin/sh", "-c", "exit 3")
        self.addCleanup(self.cluster.ctl, "systemctl", "reset-failed", "broken.service", "--node", "node-3")
        problem = self.detect("unit.local")["unit.local"]
        self.assertEqual((problem["summary"], problem["cause"]), ("broken.service has failed on node-3", "Exit code 3"))
        path = Path(self.cluster.dir, "fleet.service")
        path.write_text("[Service]\nExecStart=/bin/sh -c 'exit 4'\n")
        self.cluster.ctl("unit", "submit", str(path))
        self.addCleanup(self.cluster.ctl, "unit", "destroy", path.name)
        self.cluster.ctl("unit", "start", "--no-wait", path.name)
        self.assertIn("Exit code 4", self.detect("unit.failed")["unit.failed"]["cause"])
        self.assertEqual([each["rule"] for each in problems(self.cluster) if each["object"] == path.name],
                         ["unit.failed"])

    @proves()
    def test_5_a_frozen_worker_loses_its_endpoints_and_keeps_its_pods(self):
        """SIGSTOP closes no connection, like a power cut."""
        wait_for(lambda: self.ready_endpoints() == ["node-1", "node-3"], 30, "both endpoints")
        agent = self.cluster.agent_pid(3)
        os.kill(agent, signal.SIGSTOP)
        began = time.monotonic()
        try:
            wait_for(lambda: self.ready_endpoints() == ["node-1"], 14, "the withdrawal")
            print(f"endpoints withdrawn after {time.monotonic() - began:.1f} s")
            with time_bound():
                self.assertLess(time.monotonic() - began, WITHDRAWAL_SECONDS)
            self.assertEqual(self.detect("node.silent")["node.silent"]["nodeName"], "node-3")
            self.assertIn("node-3 is not responding", self.cluster.ctl("cluster", "health", check=False).stderr)
            self.assertEqual(self.cluster.nodes()["node-3"]["state"], "Ready")
            self.assertTrue(is_ready(self.api.get("Node", "node-3")))
        finally:
            os.kill(agent, signal.SIGCONT)
        wait_for(lambda: self.ready_endpoints() == ["node-1", "node-3"], 30, "the endpoint's return")
        self.assertEqual(self.api.get("Pod", "last")["status"]["containerStatuses"][0]["restartCount"], 0)

    @proves()
    def test_6_a_pod_that_keeps_crashing_recovers_without_a_change(self):
        def ago(seconds):
            return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() - seconds))

        def report_uptime(seconds):
            crash = {"reason": "Error", "exitCode": 7, "startedAt": ago(seconds + 300), "finishedAt": ago(seconds)}
            status = {"name": "main", "restartCount": 3, "lastState": {"terminated": crash},
                      "state": {"running": {"startedAt": ago(seconds)}}}
            self.api.patch("Pod", "shaky", {"status": {"containerStatuses": [status]}}, subresource="status")
        self.api.create(pod("shaky", schedulerName="none"))  # so no kubelet writes its status
        report_uptime(0)
        wait_for(lambda: "It keeps exiting with code 7" in [each["cause"] for each in problems(self.cluster)],
                 30, "the crashes")
        report_uptime(597)
        self.wait_healthy()


class VoterLoss(Case):
    @proves()
    def test_workers_that_change_their_voter_are_not_silent(self):
        cluster = LocalCluster(3, base="127.0.0.61", workers=2)
        self.addCleanup(cluster.stop)
        cluster.start()
        for number in (1, 2, 3):
            cluster.ctl("node", "cordon", f"node-{number}")
        wait_for(lambda: not problems(cluster), 30, "no problems with cordoned voters")
        voter = cluster.agent_log(4).rsplit("Connected to voter ", 1)[1].split()[0]
        number = next(int(name[-1]) for name, node in cluster.nodes().items() if node["id"] == voter)
        agent = cluster.agent_pid(number)
        connections = cluster.agent_log(4).count("Connected to voter")
        os.kill(agent, signal.SIGSTOP)
        try:
            wait_for(lambda: cluster.agent_log(4).count("Connected to voter") > connections, 60, "the failover")
        finally:
            os.kill(agent, signal.SIGCONT)
        wait_for(lambda: not problems(cluster), 60, "no problems after the voter's return")
        for each in (1, 2, 3):
            self.assertNotIn("its pods no longer count as ready", cluster.agent_log(each))


if __name__ == "__main__":
    main()
