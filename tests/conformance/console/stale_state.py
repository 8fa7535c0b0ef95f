# SPDX-License-Identifier: GPL-3.0-or-later
"""What qdctl, scripts and the window show while nodes of a real cluster are down."""
import json
import os
import signal

from console import ConsoleCase
from local_cluster import LocalCluster, call, put
from qdtest import main, proves, time_bound, wait_for

UNIT = "sleeper.service"


class StaleState(ConsoleCase):
    """The tests share one cluster and run in the order of their numbers. qdctl connects to node 1."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = LocalCluster(3, "127.0.0.81").start()
        cls.addClassCleanup(cls.cluster.stop)
        machine = cls.cluster.nodes()["node-2"]["id"]
        unit = cls.write(UNIT, f"[Service]\nExecStart=/bin/sleep 1000\n[X-Fleet]\nMachineID={machine}\n")
        cls.cluster.ctl("unit", "submit", unit)
        cls.cluster.ctl("unit", "start", UNIT)
        cls.cluster.ctl("store", "set", "/app/colour", "blue")

    @classmethod
    def write(cls, name, text):
        path = os.path.join(cls.cluster.dir, name)
        with open(path, "w", encoding="utf-8") as file:
            file.write(text)
        return path

    def has_quorum(self):
        listed = self.cluster.ctl("node", "list", check=False)
        return listed.returncode == 0 and "No quorum" not in listed.stderr

    def lacks_quorum(self):
        return "No quorum: node-1 reaches 1 of 3" in self.cluster.ctl("node", "list", check=False).stderr

    def await_health(self):
        self.cluster.ctl("cluster", "health", "--wait", "60", timeout=90)

    def lead_from(self, number):
        if self.cluster.await_leader() != number:
            self.cluster.ctl("raft", "transfer", f"node-{number}")

    def assert_stale(self, row):
        self.assertIs(row["stale"], True)
        self.assertEqual(row["staleReason"], "no quorum")
        self.assertGreaterEqual(row["staleSeconds"], 1)

    @proves()
    def test_1_large_values_at_the_root_are_healthy(self):
        for key in ("/large-1", "/large-2"):
            self.assertTrue(put(self.cluster.endpoint(1), key, "x" * 600_000))
            self.addCleanup(self.cluster.ctl, "store", "rm", key)
        self.await_health()
        self.cluster.start()

    @proves()
    def test_1_unit_status_works_after_long_log_lines(self):
        line = "yes x | head -n 40000 | paste -s | tr -cd x; echo"
        unit = self.write("loud.service", f"[Service]\nExecStart=/bin/sh -c \"{line}; exec sleep 1000\"\n")
        self.cluster.ctl("unit", "submit", unit)
        self.addCleanup(self.cluster.ctl, "unit", "destroy", "loud.service")
        self.cluster.ctl("unit", "start", "loud.service")
        wait_for(lambda: ": " + "x" * 4096 + "…" in self.cluster.ctl("unit", "status", "loud.service").stdout, 10,
                 "the shortened line")

    @proves()
    def test_2_patched_metadata_is_listed_within_a_limit(self):
        machine = self.cluster.nodes()["node-3"]["id"]

        def patch(operation, key, value=""):
            change = {"op": operation, "path": f"/{machine}/metadata/{key}", "value": value}
            status, body = call(f"http://{self.cluster.addresses[0]}:49153", "PATCH", "/fleet/v1/machines",
                                document=[change])
            self.assertEqual(status, 204, body)

        def metadata():
            return self.cluster.nodes()["node-3"]["metadata"]

        patch("add", "rack", "r7")
        wait_for(lambda: "rack=r7" in self.cluster.ctl("node", "list").stdout, 10, "the metadata")
        for key in ("large-1", "large-2"):
            self.assertTrue(put(self.cluster.endpoint(1), f"/_coreos.com/fleet/machines/{machine}/metadata/{key}",
                                "x" * 600_000))
        wait_for(lambda: metadata().get("large-2") == "x" * 1024 + "…", 10, "the shortened value")
        for key in ("rack", "large-1", "large-2"):
            patch("remove", key)
        wait_for(lambda: not {"rack", "large-1", "large-2"} & set(metadata()), 10, "the removal")

    @proves()
    def test_3_the_units_of_an_unreachable_node_are_stale_before_it_expires(self):
        self.lead_from(1)
        wait_for(lambda: "stale" not in self.cluster.units()[UNIT], 10, "a current state")
        agent = self.cluster.agent_pid(2)
        os.kill(agent, signal.SIGSTOP)
        self.addCleanup(os.kill, agent, signal.SIGCONT)

        def no_longer_good():
            unit = self.cluster.units()[UNIT]
            return unit if unit.get("stale") or unit["activeState"] != "active" else None

        unit = wait_for(no_longer_good, 20, "a stale or rescheduled unit")
        with time_bound():
            self.assertEqual((unit["activeState"], unit.get("staleReason")), ("active", "node unreachable"))

    @proves()
    def test_4_a_crashed_leader_is_replaced_without_a_loss_of_quorum(self):
        self.await_health()
        wait_for(lambda: self.cluster.units()[UNIT]["activeState"] == "active", 60, "the unit")
        self.lead_from(3)
        self.cluster.crash(3)
        warnings = []

        def new_leader():
            listed = self.cluster.ctl("raft", "status", "--json")
            warnings.append(listed.stderr)
            rows = json.loads(listed.stdout)["items"]
            leaders = [row for row in rows if row["role"] == "Leader"]
            self.assertLessEqual(len(leaders), 1, rows)
            return leaders[0] if leaders and leaders[0]["nodeName"] != "node-3" else None

        self.assertEqual(wait_for(new_leader, 20, "a new leader")["lag"], 0)
        with time_bound():
            self.assertEqual("".join(warnings), "")

    @proves()
    def test_5_without_a_quorum_all_state_is_marked(self):
        console = self.console(["await text: live", "picture before", "await No quorum", "await last known",
                                "picture nodes", "key Ctrl+2", "await row: active", "picture units"],
                               "--config", os.path.join(self.cluster.dir, "console"), "--profile", "local")
        console.await_text("before")
        self.cluster.crash(2)
        wait_for(self.lacks_quorum, 10, "the warning")

        for words in (["node", "list"], ["unit", "list"], ["store", "ls", "/app"]):
            listed = self.cluster.ctl(*words, "--json")
            self.assertIn("No quorum: node-1 reaches 1 of 3 voters", listed.stderr)
            document = json.loads(listed.stdout)
            for row in [document, document["items"][0], document["items"][-1]]:
                self.assert_stale(row)
        self.assertRegex(self.cluster.ctl("unit", "list").stdout, r"active \(last known \d+ s ago\)")
        self.assertEqual(self.cluster.ctl("store", "get", "/app/colour").stdout, "blue\n")
        self.assert_stale(json.loads(self.cluster.ctl("store", "get", "/app/colour", "--json").stdout)["entry"])

        status = self.cluster.ctl("unit", "status", UNIT, "--json", check=False)
        self.assertEqual(status.returncode, 3)
        self.assert_stale(json.loads(status.stdout)["unit"])
        self.assertIn("No quorum", self.cluster.ctl("fleet", "list-units", check=False).stderr)

        script = self.cluster.ctl("run", self.write("read.js", """
            print(JSON.stringify([cluster.nodes()[0], cluster.units()[0], cluster.store.get("/app/colour")]));
            print(cluster.api.cluster.quorum().quorum);"""))
        self.assertIn("No quorum", script.stderr)
        rows, quorum = script.stdout.splitlines()
        self.assertEqual(quorum, "false")
        for row in json.loads(rows):
            self.assert_stale(row)

        console.finish()
        self.assertNotRegex(console.text("nodes"), r"text: live|of 3 ready")
        self.assertRegex(console.text("units"), rf"No quorum[\s\S]*row: active, {UNIT}.*last known \d+ s ago")

    @proves()
    def test_6_a_node_that_restarts_alone_has_no_quorum_until_another_returns(self):
        age = json.loads(self.cluster.ctl("node", "list", "--json").stdout)["staleSeconds"]
        before = self.cluster.agent_pid(1)
        os.kill(before, signal.SIGKILL)
        wait_for(lambda: self.cluster.agent_pid(1) not in (0, before), 20, "a new agent")

        def first_answer():
            listed = self.cluster.ctl("node", "list", "--json", check=False)
            return listed if listed.returncode == 0 else None

        listed = json.loads(wait_for(first_answer, 20, "an answer").stdout)
        self.assertIs(listed["stale"], True)
        self.assertGreaterEqual(listed["staleSeconds"], age - 1)  # the age survives the restart
        self.cluster.start_node(2)
        wait_for(self.has_quorum, 30, "a quorum")


if __name__ == "__main__":
    main()
