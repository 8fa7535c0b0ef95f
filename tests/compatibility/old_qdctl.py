# SPDX-License-Identifier: GPL-3.0-or-later
"""The current agent serves the qdctl of commit bd92175 (docs/compatibility.md).

tools/released_builds.py builds that qdctl. QD_OLD_QDCTL names an existing binary instead.
"""
import json
import subprocess
from pathlib import Path

from baseline import old_program
from local_cluster import LocalCluster
from qdtest import Case, main, wait_for


class OldQdctl(Case):
    @classmethod
    def setUpClass(cls):
        binary = old_program("qdctl")
        cls.cluster = LocalCluster()
        cls.addClassCleanup(cls.cluster.stop)
        cls.cluster.start()
        cls.command = [binary, "--config", f"{cls.cluster.dir}/old-console"]
        token = cls.cluster.ctl("cluster", "token", "--kind", "console", "--role", "admin").stdout.strip()
        cls.old("pair", token, "--address", cls.cluster.addresses[0])

    @classmethod
    def old(cls, *arguments, status=0, data=None):
        """Returns stdout, or stderr if `status` is a failure."""
        result = subprocess.run([*cls.command, *arguments], input=data, capture_output=True, text=True, timeout=240,
                                cwd=cls.cluster.dir, check=False)
        assert result.returncode == status, f"{arguments}: status {result.returncode}: {result.stdout}{result.stderr}"
        return result.stderr if status else result.stdout

    def items(self, *arguments):
        return json.loads(self.old(*arguments, "--json"))["items"]

    def start_unit(self, name):
        Path(self.cluster.dir, name).write_text("[Service]\nExecStart=/bin/sh -c 'echo started; exec sleep infinity'\n")
        self.old("unit", "submit", name)
        self.addCleanup(self.old, "unit", "destroy", name)
        self.old("unit", "start", name, "--wait", "120")
        return next(unit for unit in self.items("unit", "list") if unit["name"] == name)

    def test_nodes_and_raft(self):
        self.assertIn("3 nodes ready", self.old("cluster", "health", "--wait", "60", "--nodes", "3"))
        self.assertEqual({node["name"]: (node["id"], node["address"]) for node in self.items("node", "list")},
                         {name: (node["id"], node["address"]) for name, node in self.cluster.nodes().items()})
        follower = f"node-{self.cluster.await_leader() % 3 + 1}"
        self.old("raft", "transfer", follower)
        wait_for(lambda: f"{follower}  Leader" in self.old("raft", "status"), 15, "the new leader")
        self.old("raft", "alarms")
        self.assertRegex(self.old("cluster", "token", "--kind", "node"), r"^qd1\.")

    def test_store_calls_streams_and_errors(self):
        self.old("store", "set", "/app/key", "one", "--create", "--ttl", "3600")
        self.old("store", "set", "/app/key", "two", "--if-value", "one", "--ttl", "3600")
        self.assertIn("Compare failed", self.old("store", "set", "/app/key", "three", "--if-value", "one", status=1))
        self.assertEqual(self.old("store", "get", "/app/key", "--quorum"), "two\n")
        self.assertRegex(self.old("store", "ls", "-l", "/app"), r"/app/key +\d+ +3\d{3} +two")
        history = self.old("store", "history", "/app/key").splitlines()
        self.assertRegex(history[2], r"compareAndSwap +/app/key +one +two")
        self.assertEqual(self.old("store", "watch", "/app/key", "--after", history[1].split()[0], "-n", "1"),
                         "compareAndSwap /app/key two\n")
        self.old("store", "export", "/app", "--out", "export.json")
        self.old("store", "rm", "-r", "/app")
        self.assertIn("Key not found", self.old("store", "get", "/app/key", "--quorum", status=1))
        self.old("store", "import", "export.json", "--yes")
        self.assertEqual(self.old("store", "get", "/app/key", "--quorum"), "two\n")
        self.assertIn("node-3", self.old("store", "stats"))

    def test_cluster_units_and_the_journal(self):
        unit = self.start_unit("first.service")
        self.assertEqual((unit["desired"], unit["activeState"]), ("Launched", "active"))
        self.assertIn("echo started", self.old("unit", "cat", "first.service"))
        self.assertIn(unit["machineName"], self.old("unit", "status", "first.service"))
        wait_for(lambda: "started" in self.old("journal", "-o", "cat", "first.service").split(), 15, "the output")
        self.assertRegex(self.old("fleet", "list-units"), r"first\.service.*active\s+running")
        self.old("fleet", "stop", "first.service")
        self.old("unit", "unload", "first.service")

    def test_draining(self):
        node = self.start_unit("second.service")["machineName"]
        self.assertIn("would go from " + node, self.old("node", "drain", node, "--dry-run"))
        self.old("node", "drain", node, "--deadline", "2m")
        self.assertNotEqual(self.cluster.units()["second.service"]["machineName"], node)
        self.old("node", "uncordon", node)
        self.old("node", "rebalance", "--dry-run")

    def test_units_of_another_node(self):
        def systemctl(*arguments, **options):
            return self.old("systemctl", *arguments, "--node", "node-2", **options)
        text = "[Service]\nExecStart=/bin/sleep infinity\n[Install]\nWantedBy=multi-user.target\n"
        systemctl("edit", "--full", "--force", "--file", "-", "local.service", data=text)
        self.assertIn(text, systemctl("cat", "local.service"))
        systemctl("enable", "local.service")
        systemctl("start", "local.service")
        self.assertRegex(systemctl("list-unit-files"), r"local\.service +enabled")
        self.assertRegex(systemctl("list-units"), r"local\.service +loaded +active")
        self.assertIn("/bin/sleep infinity", systemctl("status", "local.service"))
        self.assertIn("ActiveState=active", systemctl("show", "local.service"))
        self.assertIn("local.service", systemctl("list-dependencies", "multi-user.target"))
        systemctl("stop", "local.service")

    def test_the_reboot_lock(self):
        self.assertIn("New: 2", self.old("locksmith", "set-max", "2"))
        self.old("locksmith", "lock", "holder")
        wait_for(lambda: "Available: 1" in self.old("locksmith", "status"), 15, "the taken slot")
        self.old("locksmith", "unlock", "holder")

    def test_scripts(self):
        Path(self.cluster.dir, "count.js").write_text("print(cluster.nodes().length);\n")
        self.assertEqual(self.old("run", "count.js"), "3\n")


if __name__ == "__main__":
    main()
