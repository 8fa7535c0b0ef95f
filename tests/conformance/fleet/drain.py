# SPDX-License-Identifier: GPL-3.0-or-later
"""A node of three is drained and takes units again; then they are spread anew, and get another text. What fails
goes elsewhere when it is to, and a job runs once."""
import os
import pty
import subprocess

from local_cluster import LocalCluster
from qdctl_case import DONE, FAILED, QdctlCase
from qdtest import main, program, proves, time_bound, wait_for

SERVICE = "[Service]\nExecStart=/bin/sleep 600\n"
BROKEN = "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/false\n"


class Drain(QdctlCase):
    @classmethod
    def setUpClass(cls):
        # With the default of 5 s, a short stall makes a node lose its units.
        cls.cluster = LocalCluster(3, "127.0.0.201").start("--presence-ttl", "10")
        cls.addClassCleanup(cls.cluster.stop)

    def write(self, name, fleet="", service=SERVICE):
        path = os.path.join(self.folder(), name)
        with open(path, "w", encoding="utf-8") as file:
            file.write(f"{service}[X-Fleet]\n{fleet}")
        return path

    def submit(self, name, fleet="", service=SERVICE):
        self.expect(DONE, "unit", "submit", self.write(name, fleet, service))

    def places(self):
        """The name of the node that has it, of each unit that has its place."""
        return {name: unit["machineName"] for name, unit in self.cluster.units().items() if unit["machineName"]}

    def runs_on(self, number, unit):
        state = self.cluster.in_node(number, "systemctl", "is-active", unit, check=False)
        return state.stdout.strip() == "active"

    @proves()
    def test_1_a_drained_node_runs_global_units_only(self):
        self.submit("everywhere.service", "Global=true\n")
        self.submit("web@.service")
        self.expect(DONE, "unit", "start", "everywhere.service", *[f"web@{n}.service" for n in range(1, 7)])
        before = self.places()
        leaving = sorted(name for name, node in before.items() if node == "node-2")
        self.assertEqual(len(leaving), 2)
        planned = self.expect(DONE, "node", "drain", "node-2", "--dry-run").stdout.splitlines()
        self.assertEqual(self.places(), before)
        told = self.expect(DONE, "node", "drain", "node-2").stdout.splitlines()
        after = self.places()
        self.assertEqual(planned, [f"{name} would move from node-2 to {after[name]}" for name in leaving])
        self.assertEqual([line for line in told if " is on " in line],
                         [f"{name} is on {after[name]}" for name in leaving])
        self.assertEqual(told[-1], "node-2 is drained")
        self.assertNotIn("node-2", after.values())
        self.assertEqual({name: node for name, node in before.items() if name not in leaving},
                         {name: node for name, node in after.items() if name not in leaving})
        for name in leaving:
            self.assertTrue(self.runs_on(int(after[name][-1]), name), name)
            # Its machine stops the old copy while the other one starts the new.
            wait_for(lambda unit=name: not self.runs_on(2, unit), 10, f"{name} to have left")
        self.assertTrue(self.runs_on(2, "everywhere.service"))
        wait_for(lambda: self.cluster.nodes()["node-2"]["cordon"] == "Drained", 10, "the node's row says so")
        # It has the fewest units, and gets the next one only when it is to.
        self.submit("next.service")
        self.expect(DONE, "unit", "start", "next.service")
        self.assertNotEqual(self.places()["next.service"], "node-2")
        self.assertEqual(self.expect(DONE, "node", "uncordon", "node-2").stdout, "node-2 uncordoned\n")
        self.submit("last.service")
        self.expect(DONE, "unit", "start", "last.service")
        self.assertEqual(self.places()["last.service"], "node-2")

    @proves()
    def test_2_what_fits_nowhere_else_stays_and_is_named(self):
        self.submit("pinned.service", f"MachineID={self.cluster.nodes()['node-1']['id']}\n")
        self.expect(DONE, "unit", "start", "pinned.service")
        # The scheduler must see the drain before the deadline, even if a stall causes an election.
        run = self.expect(FAILED, "node", "drain", "node-1", "--deadline", "8s")
        self.assertIn("pinned.service cannot move: ", run.stdout)
        # On a slow machine others are under way still.
        self.assertRegex(run.stderr, r"node-1 was not drained in time: (.*, )?pinned\.service")
        self.assertTrue(self.runs_on(1, "pinned.service"))
        self.expect(DONE, "node", "uncordon", "node-1")

    @proves()
    def test_3_the_units_are_spread_anew(self):
        for name in ("node-1", "node-2"):
            self.expect(DONE, "node", "cordon", name)
        self.submit("more@.service")
        self.expect(DONE, "unit", "start", *[f"more@{n}.service" for n in range(1, 5)])
        for name in ("node-1", "node-2"):
            self.expect(DONE, "node", "uncordon", name)
        plan = self.expect(DONE, "node", "rebalance", "--dry-run").stdout.splitlines()
        before = self.places()
        told = self.expect(DONE, "node", "rebalance").stdout.splitlines()
        after = self.places()
        self.assertTrue(plan)
        self.assertEqual([line.split()[0] for line in plan], told_units(told))
        self.assertEqual(sorted(told_units(told)), sorted(name for name in after if after[name] != before[name]))
        counts = [list(after.values()).count(f"node-{n}") for n in (1, 2, 3)]
        self.assertLessEqual(max(counts) - min(counts), 1, counts)
        self.assertEqual(self.expect(DONE, "node", "rebalance", "--dry-run").stdout, "no unit would move\n")

    @proves()
    def test_4_instances_get_their_templates_text(self):
        names = [f"more@{n}.service" for n in range(1, 5)]
        before = self.cluster.units()
        self.submit("more@.service", "Conflicts=nobody.service\n")
        told = self.expect(DONE, "unit", "rollout", "more@", "--at-once", "2",
                           "--min-healthy", "0").stdout.splitlines()
        replaced = [line.split()[0] for line in told if line.endswith(" is replaced")]
        self.assertEqual([sorted(replaced[:2]), sorted(replaced[2:])], [names[:2], names[2:]])  # two steps of two
        after = self.cluster.units()
        for name in names:
            self.assertEqual(after[name]["hash"], after["more@.service"]["hash"])
            self.assertNotEqual(after[name]["invocationId"], before[name]["invocationId"])
            self.assertEqual(after[name]["activeState"], "active")

    @proves()
    def test_5_a_text_that_does_not_run_is_taken_back(self):
        names = [f"more@{n}.service" for n in range(1, 5)]
        before = self.cluster.units()
        self.submit("more@.service", service=BROKEN)
        run = self.expect(FAILED, "unit", "rollout", "more@")
        self.assertIn("rolling back: more@1.service is not running", run.stdout)
        after = self.cluster.units()
        for name in names:
            self.assertEqual(after[name]["hash"], before[name]["hash"])
            self.assertEqual(after[name]["activeState"], "active")
        self.assertEqual(after[names[3]]["invocationId"], before[names[3]]["invocationId"])

    @proves()
    def test_5b_so_is_one_that_crashes_again_and_again(self):
        before = self.cluster.units()["more@1.service"]["hash"]
        self.submit("more@.service", service="[Service]\nExecStart=/bin/sh -c 'sleep 1; exit 1'\nRestart=always\n")
        run = self.expect(FAILED, "unit", "rollout", "more@", "--at-once", "4", "--pause", "40s")
        self.assertIn("is not running: it exited and was restarted", run.stdout)
        self.assertEqual(self.cluster.units()["more@1.service"]["hash"], before)

    @proves()
    def test_5c_a_version_that_dies_after_two_seconds_reaches_one_instance(self):
        before = self.cluster.units()
        self.submit("more@.service", service="[Service]\nExecStart=/bin/sh -c 'sleep 2; exit 1'\n")
        self.assertTrue(self.cluster.units()["more@2.service"]["outdated"])
        self.expect(FAILED, "unit", "rollout", "more@")
        with time_bound():
            self.assertEqual(self.cluster.units()["more@2.service"]["invocationId"],
                             before["more@2.service"]["invocationId"])

    @proves()
    def test_5d_canaries_are_rolled_back_or_promoted(self):
        def outdated():
            return sum(unit["outdated"] for name, unit in self.cluster.units().items() if name.startswith("more@"))

        self.submit("more@.service", service=SERVICE.replace("600", "602"))
        canary = ("unit", "rollout", "more@", "--canary", "1", "--at-once", "3", "--min-healthy", "0")
        self.assertIn("the canaries are healthy", self.expect(DONE, *canary).stdout)
        self.assertEqual(outdated(), 3)
        self.assertIn("was rolled back", self.expect(DONE, "unit", "rollout", "more@", "--rollback").stdout)
        self.assertEqual(outdated(), 4)
        self.assertIn("no canary rollout", self.expect(FAILED, "unit", "rollout", "more@", "--promote").stderr)
        self.expect(DONE, *canary)
        self.assertIn("are up to date", self.expect(DONE, "unit", "rollout", "more@", "--promote").stdout)
        self.assertEqual(outdated(), 0)

    @proves()
    def test_6_a_global_unit_is_replaced_node_by_node(self):
        nodes = ("node-1", "node-2", "node-3")
        text = self.write("everywhere.service", "Global=true\n", SERVICE.replace("600", "601"))
        planned = self.expect(DONE, "unit", "rollout", "everywhere.service", "--file", text, "--dry-run").stdout
        self.assertEqual(planned.splitlines(),
                         [f"everywhere.service on {node} would be replaced" for node in self.by_id(nodes)])
        told = self.expect(DONE, "unit", "rollout", "everywhere.service", "--file", text, "--min-healthy", "0").stdout
        self.assertEqual([line for line in told.splitlines() if line.endswith(" is replaced")],
                         [f"everywhere.service on {node} is replaced" for node in self.by_id(nodes)])
        self.assertIn("ExecStart=/bin/sleep 601", self.expect(DONE, "unit", "cat", "everywhere.service").stdout)
        for number in (1, 2, 3):
            self.assertTrue(self.runs_on(number, "everywhere.service"))
        broken = self.write("everywhere.service", "Global=true\n", BROKEN)
        self.expect(FAILED, "unit", "rollout", "everywhere.service", "--file", broken)
        for number in (1, 2, 3):
            wait_for(lambda at=number: self.runs_on(at, "everywhere.service"), 10, "it runs with its earlier text")

    @proves()
    def test_7_what_fails_goes_elsewhere(self):
        self.submit("ill.service", "MovesOnFailure=1\nMoveDelay=1s\n", BROKEN)
        self.ctl("unit", "start", "ill.service")
        reason = lambda: self.cluster.units()["ill.service"]["reason"]
        wait_for(lambda: "MovesOnFailure=1 is reached" in reason(), 30, "it has failed on a second node")
        self.assertIn("where ill.service failed (move 1 of 1)", reason())

    @proves()
    def test_8_a_job_runs_once(self):
        job = "[Service]\nType=oneshot\nExecStart=/bin/true\n"
        self.submit("job.service", "RunOnce=true\n", job)
        self.expect(DONE, "unit", "start", "job.service")
        wait_for(lambda: self.cluster.units()["job.service"]["reason"].startswith("Completed on "), 10,
                 "its result is kept")

    @proves()
    def test_9_a_crash_loop_is_reported_until_the_unit_is_replaced(self):
        self.submit("loop.service", service="[Unit]\nStartLimitIntervalSec=0\n[Service]\n"
                    "ExecStart=/bin/sh -c 'sleep 0.3; exit 3'\nRestart=always\n")
        self.expect(DONE, "unit", "start", "loop.service", "--no-wait")
        wait_for(lambda: self.cluster.units()["loop.service"]["crashLooping"], 30, "the crash loop")
        status = self.expect(DONE, "unit", "status", "loop.service").stdout
        self.assertIn("Failure: exit-code (status 3)", status)
        self.assertRegex(status, r"Restarts: \d+ \(crash loop\)")
        self.assertIn("loop.service is in a crash loop", self.expect(DONE, "unit", "list").stderr)
        self.expect(DONE, "unit", "submit", "--replace", self.write("loop.service"))

        def is_healthy():
            unit = self.cluster.units()["loop.service"]
            return (unit["activeState"], unit["crashLooping"], unit["restarts"]) == ("active", False, 0)

        wait_for(is_healthy, 30, "the new version to run")

    @proves()
    def test_9b_destroy_confirms_at_a_prompt_but_not_in_a_script(self):
        # With -m, bash controls jobs as it does at a prompt.
        for name, mode, answer, options, status in (
                ("a", "-m", b"\n", [], FAILED), ("b", "-m", b"y\n", [], DONE), ("c", "-m", b"n\n", ["--yes"], DONE),
                ("d", "+m", b"n\n", [], DONE)):
            self.submit(name + ".service")
            keyboard, terminal = pty.openpty()
            self.addCleanup(os.close, keyboard)
            self.addCleanup(os.close, terminal)
            os.write(keyboard, answer)
            run = subprocess.run(["setsid", "--wait", "--ctty", "bash", mode, "-c", '"$@"; exit $?', "bash",
                                  program("qdctl"), "--config", os.path.join(self.cluster.dir, "console"), "unit",
                                  "destroy", name, *options],
                                 stdin=terminal, stderr=terminal, stdout=subprocess.PIPE, timeout=60)
            self.assertEqual(run.returncode, status)
            self.assertEqual(name + ".service" in self.cluster.units(), status == FAILED)

    def by_id(self, names):
        """The order in which the engine goes through the nodes."""
        nodes = self.cluster.nodes()
        return sorted(names, key=lambda name: nodes[name]["id"])


def told_units(lines):
    """Who has come to another node, in order."""
    return [line.split()[0] for line in lines if " is on " in line]


if __name__ == "__main__":
    main()
