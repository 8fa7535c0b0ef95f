# SPDX-License-Identifier: GPL-3.0-or-later
"""Rollouts on three local nodes that really reboot, driven by qdctl and by scripts."""
import json
import os
from pathlib import Path

from local_cluster import call
from qdtest import FULL, SOURCE, main, proves, time_bound, wait_for
from store_writer import StoreWriter
from update_case import BUILT_IN_VERSION, UpdateCase, build_full_release, build_release

NODES = (1, 2, 3)
CANARY = os.path.join(SOURCE, "resources/scripts/examples/canary.js")


class Rollout(UpdateCase):
    count = 3
    base = "127.0.0.181"
    flags = ("--presence-ttl", "10")

    def ctl(self, *words, status=0):
        run = self.cluster.ctl(*words, check=False, timeout=420)
        self.assertEqual(run.returncode, status, run.stdout + run.stderr)
        return run

    def await_rollout(self, version, status=0):
        return self.ctl("update", "status", "--wait", version, "--timeout", "360", status=status)

    def versions(self):
        return [self.version(number) for number in NODES]

    def events(self, kind):
        return self.cluster.items("events", "--kind", kind)

    @proves("U67", "U69", "U77", "U171", "A11", "A24")
    def test_1_a_release_reaches_every_node_and_no_write_is_lost(self):
        unit = Path(self.cluster.dir, "steady.service")
        unit.write_text("[Service]\nExecStart=/bin/sleep 9000\n")
        self.ctl("unit", "submit", str(unit))
        self.ctl("unit", "start", unit.name)
        self.assertEqual(self.versions(), [BUILT_IN_VERSION] * 3)
        members = {name: node["id"] for name, node in self.cluster.nodes().items()}
        writer = StoreWriter(self.cluster)
        writer.start()
        self.addCleanup(writer.stop)
        writer.await_writes()

        release = (build_full_release if FULL else build_release)(self.cluster, "7.0.0")
        published = self.ctl("release", "publish", release, "--channel", "stable")
        self.assertIn("Release 7.0.0 published to stable", published.stdout)
        wait_for(lambda: self.versions() == ["7.0.0"] * 3, 90, "three updated nodes")
        self.await_rollout("7.0.0")
        writer.await_writes()
        writer.stop()

        for number in NODES:
            listing = wait_for(lambda: self.read_writes(number), 30, "a quorum read")
            self.assertEqual(set(writer.acknowledged) - listing, set())
        self.assertEqual({name: node["id"] for name, node in self.cluster.nodes().items()}, members)
        wait_for(lambda: [node["version"] for node in self.cluster.nodes().values()] == ["7.0.0"] * 3, 30,
                 "the node list")
        wait_for(lambda: self.cluster.units()[unit.name]["activeState"] == "active", 30, "the unit")
        wait_for(lambda: len(self.events("reboot.finished")) == 3, 30, "the end of each reboot")
        with time_bound():  # a stalled node really loses contact
            self.assertEqual(self.events("quorum.lost"), [])
        self.assertRegex(self.ctl("update", "status", "node-2").stdout, r"USR-B +7\.0\.0 +2 +0 +yes +yes +yes")

    def read_writes(self, number):
        status, body = call(self.cluster.endpoint(number), "GET", "/v2/keys/writes?quorum=true")
        return status == 200 and {node["key"] for node in json.loads(body)["node"]["nodes"]}

    @proves("U73", "U143")
    def test_2_a_broken_release_stops_at_the_first_node(self):
        boots = [self.boot_id(number) for number in NODES]
        self.publish("7.0.1", broken=True)
        self.assertRegex(self.await_rollout("7.0.1", status=1).stderr, "halted.*broken on purpose")
        self.assertEqual(self.versions(), ["7.0.0"] * 3)
        rebooted = [number for number in NODES if self.boot_id(number) != boots[number - 1]]
        self.assertEqual(len(rebooted), 1)
        for number in NODES:
            row = self.wait_status(number, state="RolledBack" if number in rebooted else "Waiting")
            self.assertEqual(row["skippedVersions"], ["7.0.1"] if number in rebooted else [])
        wait_for(lambda: "rolled back" in self.ctl("update", "status", f"node-{rebooted[0]}").stdout, 30, "the status")
        wait_for(lambda: "1 of 1 available" in self.ctl("update", "queue").stdout, 30, "the free lock")
        self.assertEqual(self.events("log.gap"), [])
        wait_for(lambda: "update.rolledBack" in self.cluster.ctl("cluster", "health", "--json", check=False).stdout,
                 30, "the warning")
        self.ctl("release", "withdraw", "7.0.1")
        self.ctl("cluster", "health", "--strict", "--wait", "30")

    @proves()
    def test_3_commands_reject_what_is_unclear(self):
        for words in (("update", "configure", "--group", "beta"), ("update", "configure", "--all"),
                      ("update", "check", ""), ("update", "policy", "stable"), ("channel", "set", "stable", ""),
                      ("update", "policy", "stable", "--canary", "99999999999"),
                      ("update", "status", "--timeout", "1")):
            self.ctl(*words, status=2)
        run = self.ctl("update", "configure", "node-9", "node-2", "--strategy", "etcd-lock", status=1)
        self.assertIn("node-9", run.stderr)
        self.assertIn("node-2: group stable, strategy etcd-lock", run.stdout)
        number = next(number for number in NODES if not self.wait_status(number, stale=False)["skippedVersions"])
        self.ctl("update", "configure", f"node-{number}", "--group", "stabel")
        self.wait_status(number, state="Failed", reason='Unknown update group "stabel"')
        self.ctl("update", "configure", f"node-{number}", "--group", "")
        run = self.ctl("update", "status", "--wait", "9.9.9", "--timeout", "1", status=1)
        self.assertIn("Timed out", run.stderr)

    @proves()
    def test_4_a_script_publishes_a_release(self):
        script = Path(self.cluster.dir, "publish.js")
        script.write_text("print(cluster.publishRelease(args[0]).version);\n")
        self.assertEqual(self.ctl("run", str(script), build_release(self.cluster, "7.1.0")).stdout, "7.1.0\n")
        self.assertIn("Cannot read", self.ctl("run", str(script), "/nonexistent", status=1).stderr)

    @proves()
    def test_5_cloud_config_commands(self):
        path = Path(self.cluster.dir, "user-data")
        path.write_bytes(b"\xef\xbb\xbf#cloud-config\r\n"
                         b"write_files:\r\n  - path: /etc/ip\r\n    content: $private_ipv4\r\n")
        self.assertEqual(self.ctl("cloud-config", "validate", str(path)).stdout, "No problems\n")
        preview = self.ctl("cloud-config", "preview", str(path), "--node", "node-2")
        self.assertIn(f"\n    {self.cluster.addresses[1]}\n", preview.stdout)
        path.write_text("#cloud-config\nhostnam: a\n")
        findings = self.ctl("cloud-config", "validate", str(path), status=1)
        self.assertIn("line 2: warning: unrecognized key", findings.stdout)

    if FULL:
        @proves("U174", "U83")
        def test_6_the_canary_script(self):
            self.ctl("channel", "set", "stable", "7.0.0")
            self.publish("7.0.2", channel="alpha", broken=True)
            self.assertIn("did not update", self.ctl("run", CANARY, "node-3", "7.0.2", "1", status=1).stdout)
            self.assertEqual(self.versions(), ["7.0.0"] * 3)
            self.assertIn("stable now offers 7.1.0", self.ctl("run", CANARY, "node-3", "7.1.0", "1").stdout)
            self.await_rollout("7.1.0")
            self.assertEqual(self.versions(), ["7.1.0"] * 3)

        @proves("U153")
        def test_7_rollback_and_downgrade(self):
            self.ctl("update", "rollback", "node-2")
            self.wait_status(2, state="RolledBack", version="7.0.0")
            self.ctl("update", "check", "node-2")
            self.assertIn("7.1.0", self.wait_status(2, state="RolledBack")["skippedVersions"])
            self.ctl("update", "pin", "stable", "7.0.0", "--downgrade")
            wait_for(lambda: self.versions() == ["7.0.0"] * 3, 90, "the downgrade")


if __name__ == "__main__":
    main()
