# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster of commit bd92175 is upgraded one node at a time, under writes (docs/compatibility.md)."""
import json
import os
import shutil
import signal
import socket
import subprocess
from pathlib import Path

import crau
from baseline import old_program
from local_cluster import LocalCluster, call, get
from qdtest import Case, main, program, wait_for
from store_writer import StoreWriter

NODES = (1, 2, 3)
UNIT = "[Service]\nExecStart=/bin/sleep infinity\n"


class MixedVersions(Case):
    def setUp(self):
        super().setUp()
        self.cluster = LocalCluster()
        self.addCleanup(self.cluster.stop)
        self.installed = Path(self.cluster.dir, "bin")
        self.installed.mkdir()
        for name in ("quarterdeckd", "qdctl"):
            shutil.copy(old_program(name), self.installed / name)
        for name in ("quarterdeck-unitd", "quarterdeck-keeper"):  # these take no part in the cluster's protocols
            (self.installed / name).symlink_to(program(name))
        subprocess.run([self.installed / "quarterdeckd", "local", "up", "--dir", self.cluster.dir, "--nodes", "3",
                        "--base", self.cluster.base], check=True, timeout=240)

    def upgrade(self, node):
        """Replaces the agent's program in this node only, and restarts it."""
        cluster = self.cluster
        old = cluster.agent_pid(node)
        self.assertTrue(os.path.samefile(f"/proc/{old}/exe", self.installed / "quarterdeckd"))
        cluster.in_node(node, "mount", "--bind", program("quarterdeckd"), str(self.installed / "quarterdeckd"))
        os.kill(old, signal.SIGTERM)
        new = wait_for(lambda: {cluster.agent_pid(node)} - {0, old}, 30, "the new agent").pop()
        self.assertTrue(os.path.samefile(f"/proc/{new}/exe", program("quarterdeckd")))
        wait_for(lambda: self.is_listening(node), 60, "the control port")  # the others may not have noticed the restart
        self.await_health()

    def is_listening(self, node):
        with socket.socket() as probe:
            return probe.connect_ex((self.cluster.addresses[node - 1], 7443)) == 0

    def call_node_1(self, *words):
        """Old agents lack the new methods, and qdctl otherwise uses whichever node responds first."""
        path = Path(self.cluster.dir, "console/profiles/local.json")
        profile = json.loads(path.read_text())
        path.write_text(json.dumps({**profile, "addresses": [f"{self.cluster.addresses[0]}:7443"]}))
        return self.cluster.ctl(*words).stdout

    def await_health(self):
        wait_for(lambda: self.cluster.ctl("cluster", "health", "--nodes", "3", check=False).returncode == 0, 60,
                 "health")

    def lead(self, node):
        wait_for(lambda: self.cluster.leader() == node
                 or self.cluster.ctl("raft", "transfer", f"node-{node}", check=False) is None, 30, f"leader {node}")

    def start_unit(self, name, text):
        path = Path(self.cluster.dir, name)
        path.write_text(text)
        self.cluster.ctl("unit", "submit", str(path))
        self.cluster.ctl("unit", "start", name, "--wait", "120", timeout=150)

    def start_on_each_node(self, prefix):
        for name, node in self.cluster.nodes().items():
            self.start_unit(f"{prefix}-{name}.service", UNIT + f"[X-Fleet]\nMachineID={node['id']}\n")

    def sleepers(self):
        """The main processes of all units."""
        def is_sleeper(pid):
            try:
                return Path(f"/proc/{pid}/comm").read_text() == "sleep\n"
            except OSError:
                return False
        return {pid for node in NODES for pid in self.cluster.processes(node) if is_sleeper(pid)}

    def test_a_rolling_upgrade_loses_no_write_and_restarts_no_unit(self):
        cluster = self.cluster
        self.start_on_each_node("before")
        wait_for(lambda: len(self.sleepers()) == 3, 15, "three units")
        running = self.sleepers()
        writer = StoreWriter(cluster)
        writer.start()
        self.addCleanup(writer.stop)
        for node in NODES:
            self.upgrade(node)
            for leader in (node % 3 + 1, node):  # an old leader while there is one, then a new one
                self.lead(leader)
                writer.await_writes()
            self.start_on_each_node(f"after{node}")
            self.assertLessEqual(running, self.sleepers())
        writer.stop()

        for node in NODES:
            listing = json.loads(call(cluster.endpoint(node), "GET", "/v2/keys/writes?quorum=true")[1])
            stored = {entry["key"]: entry["value"] for entry in listing["node"]["nodes"]}
            self.assertEqual([key for key in writer.acknowledged if stored.get(key) != key.split("/")[-1]], [])
        wait_for(lambda: [unit["activeState"] for unit in cluster.units().values()] == ["active"] * 12, 30, "all units")
        self.assertEqual([row["alarms"] for row in cluster.items("raft", "status")], [[]] * 3)

    def test_an_upgraded_node_drains_to_old_nodes_and_reboots(self):
        cluster = self.cluster
        self.upgrade(1)
        self.lead(1)
        for name in ("a", "b", "c"):
            self.start_unit(f"{name}.service", UNIT)
        boot_id = ("cat", "/proc/sys/kernel/random/boot_id")
        before = cluster.in_node(1, *boot_id).stdout
        script = Path(cluster.dir, "reboot.js")
        script.write_text('cluster.api.update.reboot({node: "node-1"});\n')
        self.call_node_1("run", str(script))
        wait_for(lambda: cluster.in_node(1, *boot_id, check=False).stdout not in ("", before), 60, "the reboot")
        wait_for(lambda: get(cluster.endpoint(2), "/coreos.com/updateengine/rebootlock/semaphore", query="?quorum=true")
                 == '{"semaphore":1,"max":1,"holders":[]}', 60, "the free lock")
        self.assertNotIn("node-1", [unit["machineName"] for unit in cluster.units().values()])
        wait_for(lambda: cluster.nodes()["node-1"]["cordon"] == "None", 15, "the end of the cordon")

    def test_a_release_is_stored_only_on_upgraded_nodes(self):
        cluster = self.cluster
        payload = Path(cluster.dir, "update.gz")
        payload.write_bytes(crau.payload(b"payload"))

        def copies():
            return [row["copies"] for row in json.loads(self.call_node_1("release", "list", "--json"))["items"]]
        self.upgrade(1)
        self.call_node_1("release", "publish", str(payload), "--release-version", "1.0.0")
        self.assertEqual(copies(), [["node-1"]])
        self.upgrade(2)
        wait_for(lambda: copies() == [["node-1", "node-2"]], 60, "a copy on the second node")


if __name__ == "__main__":
    main()
