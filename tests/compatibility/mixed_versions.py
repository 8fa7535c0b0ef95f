# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster of the previous release is upgraded one node at a time, under writes (docs/compatibility.md)."""
import json
import socket
from pathlib import Path

from baseline import released_programs, upgrade_node
from local_cluster import LocalCluster, call
from qdtest import Case, main, wait_for
from store_writer import StoreWriter

NODES = (1, 2, 3)
UNIT = "[Service]\nExecStart=/bin/sleep infinity\n"


class MixedVersions(Case):
    def setUp(self):
        super().setUp()
        self.cluster = LocalCluster()
        self.addCleanup(self.cluster.stop)
        with released_programs():
            self.cluster.start()

    def upgrade(self, node):
        upgrade_node(self.cluster, node)
        wait_for(lambda: self.is_listening(node), 60, "the control port")  # the others may not have noticed the restart
        self.await_health()

    def is_listening(self, node):
        with socket.socket() as probe:
            return probe.connect_ex((self.cluster.addresses[node - 1], 7443)) == 0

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


if __name__ == "__main__":
    main()
