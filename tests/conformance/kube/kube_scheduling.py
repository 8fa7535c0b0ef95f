# SPDX-License-Identifier: GPL-3.0-or-later
"""Nodes, placement, capacity shared with units, cordon, drain and the loss of a node, on three nodes."""
import os
import signal
import time

import qdtest
from kube_case import KubeCase, condition, container, is_ready, manifest, pod, wait_for_api, workload
from qdtest import main, proves, time_bound, wait_for

NAMES = ["node-1", "node-2", "node-3"]


def node_of(each):
    return each["spec"].get("nodeName")


def on_node(name):
    return {"nodeSelector": {"kubernetes.io/hostname": name}}


def taints_of(node):
    return {taint["key"] for taint in node["spec"].get("taints", [])}


class Scheduling(KubeCase):
    NODES = 3
    NETWORK = "own"
    # The delays in the full tier and the claim of 15 s assume a local cluster's default.
    PRESENCE_TTL = 5 if qdtest.FULL or qdtest.TIME_BOUNDS else KubeCase.PRESENCE_TTL

    def wait_nodes(self):
        return [self.wait_object("Node", name, lambda node: is_ready(node) and not taints_of(node)) for name in NAMES]

    def wait_pending(self, name, message):
        return self.wait_object("Pod", name, lambda each: condition(each, "PodScheduled")["message"] == message)

    def wait_event(self, name, reason):
        return wait_for_api(lambda: next((each for each in self.api.events(name) if each["reason"] == reason), None),
                            30, f"the event {reason} of {name}")

    def wait_web(self, without=None):
        """The three pods of the Deployment, once they are ready. Terminating pods are left out."""
        def check():
            pods = [each for each in self.api.list("Pod", labelSelector="app=web")
                    if "deletionTimestamp" not in each["metadata"]]
            return len(pods) == 3 and all(is_ready(each) and node_of(each) != without for each in pods) and pods
        return wait_for_api(check, 60, "three ready replicas")

    def wait_cordon(self, name, cordoned):
        self.wait_object("Node", name, lambda node: node["spec"].get("unschedulable", False) == cordoned
                         == ("quarterdeck/cordoned" in node["metadata"]["annotations"]))
        wait_for(lambda: (self.cluster.nodes()[name]["cordon"] != "None") == cordoned, 30, "fleet's cordon")

    def start_unit(self, name, fleet):
        path = os.path.join(self.cluster.dir, name)
        with open(path, "w", encoding="utf-8") as file:
            file.write(f"[Service]\nExecStart=/bin/sleep 600\n[X-Fleet]\n{fleet}")
        self.cluster.ctl("unit", "submit", path)
        self.cluster.ctl("unit", "start", name, "--no-wait")

    def api_nodes(self):
        endpoints = self.api.get("Endpoints", "kubernetes") or {}
        return [address["nodeName"] for subset in endpoints.get("subsets", []) for address in subset["addresses"]]

    @proves("P79")
    def test_1_members_register_their_nodes(self):
        members = self.cluster.nodes()
        for name, node in zip(NAMES, self.wait_nodes()):
            self.assertEqual(node["status"]["nodeInfo"]["machineID"], members[name]["id"])
            self.assertEqual(node["metadata"]["labels"]["kubernetes.io/hostname"], name)
            self.assertEqual(node["status"]["allocatable"]["pods"], "110")
        wait_for_api(lambda: self.api_nodes() == NAMES, 30, "the API's endpoints")
        uid = self.api.get("Node", "node-2")["metadata"]["uid"]
        self.api.delete("Node", "node-2")
        self.wait_object("Node", "node-2", lambda node: node["metadata"]["uid"] != uid and is_ready(node))

    @proves()
    def test_2_a_pending_pod_is_explained_and_goes_to_a_users_node(self):
        self.wait_nodes()
        self.api.create(pod("picky", nodeSelector={"disk": "tape"}))
        message = "0/3 nodes are available: 3 node(s) didn't match Pod's node affinity/selector."
        self.wait_pending("picky", message)
        self.assertEqual(self.wait_event("picky", "FailedScheduling")["message"], message)
        created = self.api.create(manifest("Node", "tape", {"disk": "tape"}, status={
            "capacity": {"cpu": "1", "memory": "1Gi", "pods": "1"},
            "conditions": [{"type": "Ready", "status": "True"}]}))
        self.assertEqual(self.wait_event("picky", "Scheduled")["message"],
                         "Successfully assigned default/picky to tape: the only feasible node of 4")
        self.assertEqual(self.api.get("Node", "tape"), created)
        self.api.patch("Node", "tape", {"spec": {"taints": [{"key": "retired", "effect": "NoExecute"}]}})
        self.wait_object("Pod", "picky", lambda each: each["metadata"]["deletionTimestamp"])
        self.api.delete("Pod", "picky", gracePeriodSeconds=0)
        self.api.delete("Node", "tape")

    @proves()
    def test_3_units_and_pods_share_capacity(self):
        node = self.wait_nodes()[0]
        cpus = node["status"]["allocatable"]["cpu"]
        large = f"MachineID={node['status']['nodeInfo']['machineID']}\nCPU={cpus}\n"
        self.start_unit("first.service", large)
        wait_for(lambda: self.cluster.units().get("first.service", {}).get("machineName"), 30, "the unit is placed")
        self.api.create(pod("large", container(resources={"requests": {"cpu": "500m"}}), **on_node("node-1")))
        self.wait_pending("large", "0/3 nodes are available: 1 Insufficient cpu, "
                                   "2 node(s) didn't match Pod's node affinity/selector.")
        self.cluster.ctl("unit", "destroy", "first.service")
        self.wait_object("Pod", "large", node_of)
        self.start_unit("second.service", large)
        wait_for(lambda: "not enough CPU" in self.cluster.units().get("second.service", {}).get("reason", ""), 30,
                 "the unit waits")
        self.api.delete("Pod", "large")
        wait_for(lambda: self.cluster.units()["second.service"]["machineName"], 30, "the unit is placed")
        self.cluster.ctl("unit", "destroy", "second.service")

    @proves()
    def test_4_there_is_one_cordon(self):
        self.kubectl("cordon", "node-2")
        self.wait_cordon("node-2", True)
        self.cluster.ctl("node", "uncordon", "node-2")
        self.wait_cordon("node-2", False)
        self.cluster.ctl("node", "cordon", "node-2")
        self.wait_cordon("node-2", True)
        self.api.create(pod("patient", **on_node("node-2")))
        self.wait_pending("patient", "0/3 nodes are available: 1 node(s) were unschedulable, "
                                     "2 node(s) didn't match Pod's node affinity/selector.")
        self.kubectl("uncordon", "node-2")
        self.wait_cordon("node-2", False)
        self.wait_object("Pod", "patient", node_of)

    @proves("P51", "P55")
    def test_5_a_drain_evicts_pods(self):
        self.wait_nodes()
        self.api.create(workload("Deployment", "web", replicas=3))
        self.api.create(workload("DaemonSet", "daemon", pod_spec=on_node("node-2")))
        replicas = {node_of(each): each["metadata"]["name"] for each in self.wait_web()}
        self.assertEqual(sorted(replicas), NAMES)
        daemon = self.wait_pods("app=daemon", 1)[0]["metadata"]["name"]
        replica = f"pod/default/{replicas['node-2']}"
        self.assertEqual(self.cluster.ctl("node", "drain", "node-2", "--dry-run").stdout.splitlines(), [
            "pod/default/patient would be lost: it has no controller, so the drain needs --force",
            f"{replica} would be evicted"])
        refused = self.cluster.ctl("node", "drain", "node-2", check=False)
        self.assertEqual(refused.returncode, 1)
        self.assertIn("pods without a controller would be lost: default/patient.", refused.stderr)
        self.assertEqual(self.cluster.nodes()["node-2"]["cordon"], "None")
        self.assertNotIn("deletionTimestamp", self.wait_object("Pod", "patient", node_of)["metadata"])
        lines = self.cluster.ctl("node", "drain", "node-2", "--force", timeout=240).stdout.splitlines()
        self.assertEqual(lines[-1], "node-2 is drained")
        self.assertIn(f"{replica} is evicted", lines)
        left = self.api.list("Pod", fieldSelector="spec.nodeName=node-2")
        self.assertEqual([each["metadata"]["name"] for each in left], [daemon])
        self.wait_web(without="node-2")
        self.kubectl("uncordon", "node-2")
        self.wait_cordon("node-2", False)

    @proves()
    def test_8_a_crashed_nodes_pods_run_elsewhere(self):
        self.wait_nodes()
        victim = next(each for each in self.wait_web() if node_of(each) == "node-3")["metadata"]["name"]
        self.cluster.crash(3)
        crashed = time.monotonic()
        self.wait_web(without="node-3")
        with time_bound():
            self.assertLess(time.monotonic() - crashed, self.PRESENCE_TTL + 10)
        node = self.api.get("Node", "node-3")
        self.assertEqual(condition(node, "Ready")["status"], "Unknown")
        self.assertEqual(taints_of(node), {"node.kubernetes.io/unreachable"})
        self.assertFalse(is_ready(self.api.get("Pod", victim)))
        wait_for_api(lambda: self.api_nodes() == NAMES[:2], 30, "the API's endpoints")

        self.cluster.ctl("node", "remove", "node-3")
        self.wait_gone("Node", "node-3")
        self.wait_gone("Pod", victim)

    if qdtest.FULL:
        def assert_no_eviction(self, disturb):
            def uids():
                return {each["metadata"]["uid"] for each in self.wait_web()}
            before = uids()
            disturb()
            self.wait_nodes()
            time.sleep(12)  # longer than the detection of a loss and the default toleration
            self.assertEqual(uids(), before)

        @proves()
        def test_6_agent_restarts_evict_nothing(self):
            def restart_all():
                for number in (1, 2, 3):
                    self.cluster.restart_agent(number)
                    self.cluster.await_leader()
            self.assert_no_eviction(restart_all)

        @proves()
        def test_7_a_loss_of_quorum_evicts_nothing(self):
            def freeze_two():
                agents = [self.cluster.agent_pid(number) for number in (2, 3)]
                self.assertNotIn(0, agents)
                for agent in agents:
                    os.kill(agent, signal.SIGSTOP)
                for agent, seconds in zip(agents, (35, 12)):  # the presence keys expire, and one node is late
                    time.sleep(seconds)
                    os.kill(agent, signal.SIGCONT)
            self.assert_no_eviction(freeze_two)


if __name__ == "__main__":
    main()
