# SPDX-License-Identifier: GPL-3.0-or-later
"""Start, stop and restart act on a unit's real state, and the cluster reports what really runs."""
import contextlib
import json
import os
import time

from fleet_case import FleetCase
from local_cluster import call
from qdtest import main, proves, time_bound, wait_for

SLEEP = "[Service]\nExecStart=/bin/sleep 900\n"


class FleetRuns(FleetCase):
    BASE = "127.0.0.161"
    # With the default of 5 s, a short stall makes a node lose its units.
    UP = ("--presence-ttl", "10")

    def submit(self, name, text):
        self.addCleanup(self.destroy, name)
        return self.cluster.ctl("unit", "submit", self.write(name, text))

    def destroy(self, name):
        self.cluster.ctl("unit", "destroy", name, check=False)

    def unit(self, *words, status=0):
        run = self.cluster.ctl("unit", *words, check=False)
        self.assertEqual(run.returncode, status, run.stdout + run.stderr)
        return run

    def act(self, verb, name):
        """The unit's row when the command has finished."""
        return json.loads(self.unit(verb, name, "--json").stdout)

    def await_state(self, name, state):
        def reached():
            row = self.cluster.units()[name]
            return row if row["activeState"] == state else None
        return wait_for(reached, 15, f"{name} {state}")

    def show(self, number, name, prop):
        return self.cluster.in_node(number, "systemctl", "show", "--value", "-p", prop, name).stdout.strip()

    def nodes_running(self, name):
        return {number for number in self.ids if self.show(number, name, "ActiveState") == "active"}

    def http(self, method, name, desired=None):
        document = {"desiredState": desired} if desired else None
        status, body = call(self.fleetd(1), method, f"/fleet/v1/units/{name}", document=document)
        self.assertIn(status, (200, 204), body)
        return json.loads(body)["currentState"] if body else None

    @proves()
    def test_start_revives_a_unit_that_its_dependency_stopped(self):
        self.submit("main.service", SLEEP)
        self.submit("mate.service", "[Unit]\nBindsTo=main.service\nAfter=main.service\n" + SLEEP +
                    "[X-Fleet]\nMachineOf=main.service\n")
        self.unit("start", "main", "mate")
        self.unit("stop", "main")
        self.unit("start", "main")
        self.await_state("mate.service", "inactive")
        revived = self.act("start", "mate")
        self.assertEqual(revived["activeState"], "active")
        self.assertEqual(self.act("start", "mate")["mainPid"], revived["mainPid"])
        restarted = self.act("restart", "mate")
        self.assertEqual(restarted["activeState"], "active")
        self.assertNotEqual(restarted["invocationId"], revived["invocationId"])

    @proves()
    def test_stop_and_restart_reach_a_unit_that_another_unit_started(self):
        self.submit("helper.service", SLEEP)
        self.submit("boss.service", "[Unit]\nWants=helper.service\n" + SLEEP + "[X-Fleet]\nMachineOf=helper.service\n")
        self.unit("load", "helper")
        self.unit("start", "boss")
        self.await_state("helper.service", "active")
        self.assertEqual(self.act("stop", "helper")["activeState"], "inactive")
        self.unit("restart", "boss")
        before = self.await_state("helper.service", "active")
        self.assertNotEqual(self.act("restart", "helper")["invocationId"], before["invocationId"])

    @proves()
    def test_start_runs_failed_and_finished_units_again(self):
        job = "[X-Fleet]\nRunOnce=true\n"
        # The number of runs after start, start and restart. Only restart repeats a job that has succeeded.
        for name, extra, status, counts in (("fails", "", 1, (1, 2, 3)), ("ends", "", 0, (1, 2, 3)),
                                            ("badjob", job, 1, (1, 2, 3)), ("job", job, 0, (1, 1, 2))):
            with self.subTest(name):
                log = os.path.join(self.cluster.dir, f"{name}.runs")
                self.submit(f"{name}.service",
                            f"[Service]\nType=oneshot\nExecStart=/bin/sh -c 'echo >>{log}; exit {status}'\n{extra}")
                for runs, verb in zip(counts, ("start", "start", "restart")):
                    self.unit(verb, name, status=status)
                    self.assertEqual(os.path.getsize(log), runs)
        wait_for(lambda: self.cluster.units()["job.service"]["reason"].startswith("Completed"), 10, "the job's result")

    @proves()
    def test_global_units_are_started_and_restarted_on_every_node(self):
        self.submit("all.service", SLEEP + "[X-Fleet]\nGlobal=true\n")
        self.unit("start", "all")
        wait_for(lambda: len(self.nodes_running("all")) == 3, 15, "three copies")
        self.cluster.in_node(2, "systemctl", "stop", "all")
        kept = self.show(1, "all", "MainPID")
        self.unit("start", "all")
        wait_for(lambda: len(self.nodes_running("all")) == 3, 15, "the stopped copy")
        self.assertEqual(self.show(1, "all", "MainPID"), kept)
        before = {number: self.show(number, "all", "MainPID") for number in self.ids}
        self.unit("restart", "all")
        wait_for(lambda: all(self.show(number, "all", "MainPID") not in (pid, "0") for number, pid in before.items()),
                 15, "three new processes")

    @proves()
    def test_a_script_restarts_a_unit(self):
        self.submit("scripted.service", SLEEP)
        before = self.act("start", "scripted")["invocationId"]
        self.cluster.ctl("run", self.write("restart.js", 'cluster.unit("scripted.service").restart();\n'))
        wait_for(lambda: self.await_state("scripted.service", "active")["invocationId"] != before, 15, "a new run")
        self.assertEqual(self.cluster.units()["scripted.service"]["desired"].lower(), "launched")

    @proves()
    def test_a_timer_waits_for_its_service(self):
        self.submit("tick.timer", "[Timer]\nOnCalendar=*:*:0/3\nAccuracySec=1\n")
        self.submit("tick.service",
                    "[Service]\nType=oneshot\nExecStart=/bin/echo tick\n[X-Fleet]\nMachineOf=tick.timer\n")
        self.assertIn("tick.service", self.unit("start", "tick.timer", status=1).stderr)
        self.unit("load", "tick.service")
        self.assertEqual(self.await_state("tick.timer", "active")["startError"], "")

    @proves()
    def test_a_local_file_hides_a_unit(self):
        path = "/etc/systemd/system/twin.service"
        local = self.write("twin.service.on-node", SLEEP.replace("900", "111"))
        self.cluster.in_node(1, "sh", "-c", f"cp {local} {path}; systemctl start twin")
        self.submit("twin.service", f"[Service]\nExecStart=/bin/sleep 222\n[X-Fleet]\nMachineID={self.ids[1]}\n")
        self.assertIn(f"{path} hides", self.unit("start", "twin", status=1).stderr)
        self.assertIn(f"{path} hides", self.await_state("twin.service", "inactive")["reason"])
        self.unit("stop", "twin")
        self.assertEqual(self.show(1, "twin", "ActiveState"), "active")
        self.cluster.in_node(1, "sh", "-c", f"systemctl stop twin; rm {path}")
        self.unit("start", "twin")
        self.assertIn("sleep 222", self.show(1, "twin", "ExecStart"))

    @proves()
    def test_a_replaced_unit_runs_its_new_file(self):
        self.submit("swap.service", SLEEP + f"[X-Fleet]\nMachineID={self.ids[1]}\n")
        self.submit("after.service", "[Unit]\nAfter=swap.service\n" + SLEEP + "[X-Fleet]\nMachineOf=swap.service\n")
        self.unit("start", "swap", "after")  # the second keeps the first in the unit engine's memory
        path = self.write("swap.service", SLEEP.replace("900", "901") + f"[X-Fleet]\nMachineID={self.ids[1]}\n")
        self.unit("submit", "--replace", path)
        wait_for(lambda: "sleep 901" in self.show(1, "swap", "ExecStart") and 1 in self.nodes_running("swap"), 15,
                 "the new file")

    @proves()
    def test_a_crash_is_reported_without_polling(self):
        self.submit("crash.service", SLEEP + "Restart=always\nRestartSec=0\n")
        before = self.act("start", "crash")
        number = self.place("crash.service")
        self.cluster.in_node(number, "systemctl", "kill", "-s", "KILL", "crash")
        wait_for(lambda: self.await_state("crash.service", "active")["mainPid"] != before["mainPid"], 10, "a new PID")
        reported = self.cluster.units()["crash.service"]["mainPid"]
        self.assertEqual(str(reported), self.show(number, "crash", "MainPID"))

    @proves()
    def test_the_restart_of_fleetctl_1_0(self):
        """It waits for `launched` after both of its requests."""
        self.submit("old.service", SLEEP)
        before = self.act("start", "old")["invocationId"]
        for slow in (False, True):
            wait_for(lambda: self.http("GET", "old.service") == "launched", 10, "launched")
            began = time.monotonic()
            self.http("PUT", "old.service", "loaded")
            if slow:  # the node stops the unit before the client's first poll
                wait_for(lambda: self.states(1).get("old.service") == ("inactive", "dead"), 2, "the stop")
            polled = self.http("GET", "old.service")
            # The agent reports `launched` only to a first poll within 3 s.
            with time_bound() if time.monotonic() - began >= 3 else contextlib.nullcontext():
                self.assertEqual(polled, "launched")
            self.http("PUT", "old.service", "launched")
            wait_for(lambda: self.await_state("old.service", "active")["invocationId"] != before, 15, "a new run")
            before = self.cluster.units()["old.service"]["invocationId"]
        self.http("PUT", "old.service", "loaded")
        wait_for(lambda: self.http("GET", "old.service") == "loaded", 10, "loaded")

    @proves()
    def test_a_global_unit_leaves_out_the_node_of_a_conflicting_unit(self):
        self.submit("solo.service", SLEEP)
        self.unit("start", "solo")
        solo = self.place("solo.service")
        submitted = self.submit("everywhere.service", SLEEP + "[X-Fleet]\nGlobal=true\nConflicts=solo.service\n")
        self.assertEqual(submitted.stderr, "")
        self.unit("start", "everywhere")
        wait_for(lambda: self.nodes_running("everywhere") == set(self.others(solo)), 15, "two copies")
        self.assertIn("on 2 of 3", self.cluster.units()["everywhere.service"]["reason"])
        self.assertEqual(self.nodes_running("solo"), {solo})
        self.unit("unload", "solo")
        wait_for(lambda: len(self.nodes_running("everywhere")) == 3, 15, "three copies")
        self.unit("start", "solo", "--no-wait")
        wait_for(lambda: "found conflict" in self.cluster.units()["solo.service"]["reason"], 10, "no node for it")

    @proves()
    def test_a_unit_with_a_missing_requirement_is_launched_and_says_why_it_does_not_run(self):
        self.submit("needy.service", "[Unit]\nRequires=absent.service\n" + SLEEP)
        self.assertIn("launched", self.run_at(1, "start", "needy.service").stdout)
        row = self.await_state("needy.service", "inactive")
        self.assertIn("absent.service", row["startError"])
        self.assertIn("absent.service", self.unit("start", "needy", status=1).stderr)
        self.unit("stop", "needy")

    @proves()
    def test_a_finished_drain_stays_finished_on_uncordon(self):
        self.cluster.ctl("node", "drain", "node-3")
        task = json.loads(self.cluster.ctl("node", "uncordon", "node-3", "--json").stdout)
        self.assertEqual(task["stage"].lower(), "done")
        self.submit("back.service", SLEEP + f"[X-Fleet]\nMachineID={self.ids[3]}\n")
        self.unit("start", "back")
        self.cluster.ctl("node", "cordon", "node-3")
        wait_for(lambda: self.cluster.nodes()["node-3"]["cordon"].lower() == "cordoned", 10, "a new cordon")
        self.cluster.ctl("node", "uncordon", "node-3")


if __name__ == "__main__":
    main()
