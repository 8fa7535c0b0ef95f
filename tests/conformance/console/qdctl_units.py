# SPDX-License-Identifier: GPL-3.0-or-later
"""qdctl's unit verbs, the journal and the example scripts against three real nodes with unit engines."""
import json
import os
import re
import tempfile

from local_cluster import LocalCluster, catch_up
from qdctl_case import DONE, FAILED, Background, QdctlCase
from qdtest import SOURCE, main, program, proves, wait_for

HELLO = """[Unit]
Description=Says hello
[Service]
ExecStart=/bin/sh -c 'i=0; while true; do i=$((i+1)); echo hello $i; sleep 0.2; done'
"""
EXAMPLES = os.path.join(SOURCE, "resources", "scripts", "examples")
TOUR = """Nodes
NAME    ADDRESS     STATE
{nodes}
Consensus
3 members, one leader
Store
/tour/greeting = hello
key deleted
Units
tour.service is inactive
tour.service is active
log: the tour was here
tour.service was destroyed
"""


class Units(QdctlCase):
    """What is asked here is asked of the real thing: a unit runs when its node's engine says so."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = LocalCluster(3, "127.0.0.61").start()
        cls.units = tempfile.mkdtemp(prefix="units-", dir=cls.cluster.dir)

    @classmethod
    def tearDownClass(cls):
        cls.cluster.stop()

    def submit(self, name, text):
        path = os.path.join(self.units, name)
        with open(path, "w", encoding="utf-8") as file:
            file.write(text)
        self.assertEqual(self.expect(DONE, "unit", "submit", path).stdout, f"{name} submitted\n")
        self.addCleanup(self.ctl, "unit", "destroy", name)

    def state_in(self, number, unit):
        return self.cluster.in_node(number, "systemctl", "is-active", unit, check=False).stdout.strip()

    def place(self, unit):
        """Number of the node that has it; 0 when none has."""
        name = self.cluster.units()[unit]["machineName"]
        return int(name.rsplit("-", 1)[1]) if name else 0

    @proves("F27", "F43", "F48")
    def test_a_units_life(self):
        self.submit("life.service", HELLO)
        self.assertEqual(self.expect(DONE, "unit", "cat", "life").stdout, HELLO)
        loaded = self.expect(DONE, "unit", "load", "life.service").stdout
        number = self.place("life.service")
        self.assertEqual(loaded, f"life.service is loaded, not running, on node-{number}\n")
        self.assertEqual(self.state_in(number, "life.service"), "inactive")
        started = self.expect(DONE, "unit", "start", "life.service").stdout
        self.assertEqual(started, f"life.service is active on node-{number}\n")
        self.assertEqual([self.state_in(n, "life.service") == "active" for n in (1, 2, 3)],
                         [n == number for n in (1, 2, 3)])
        row = [line.split() for line in self.expect(DONE, "unit", "list").stdout.splitlines()
               if line.startswith("life.service ")]
        self.assertEqual(row, [["life.service", "launched", "launched", "active", "running", f"node-{number}"]])
        stopped = self.expect(DONE, "unit", "stop", "life.service").stdout
        self.assertEqual(stopped, f"life.service is loaded, not running, on node-{number}\n")
        self.assertEqual(self.state_in(number, "life.service"), "inactive")
        self.assertEqual(self.expect(DONE, "unit", "unload", "life.service").stdout,
                         "life.service is not on any node\n")
        self.assertEqual(self.expect(DONE, "unit", "destroy", "life.service").stdout, "life.service destroyed\n")
        self.assertNotIn("life.service", self.cluster.units())
        for verb in ("cat", "status", "start", "destroy"):
            self.assertIn("life.service", self.expect(FAILED, "unit", verb, "life.service").stderr)

    @proves("F64")
    def test_status_and_journal_come_from_whichever_node(self):
        self.submit("talker.service", HELLO)
        self.expect(DONE, "unit", "start", "talker.service")
        number = self.place("talker.service")
        elsewhere = self.through(self.cluster.addresses[number % 3])
        catch_up(self.cluster.endpoint(number % 3 + 1))
        status = self.expect(DONE, "unit", "status", "talker.service", config=elsewhere).stdout
        self.assertIn("talker.service - Says hello\n", status)
        self.assertIn(f"    Machine: node-{number}\n", status)
        details = json.loads(self.expect(DONE, "unit", "status", "talker.service", "--json", config=elsewhere).stdout)
        pid = self.cluster.in_node(number, "systemctl", "show", "-P", "MainPID", "talker.service").stdout.strip()
        self.assertEqual(details["properties"]["MainPID"], pid)
        wait_for(lambda: "hello 5\n" in self.ctl("journal", "-n", "20", "-o", "cat", "talker.service",
                                                 config=elsewhere).stdout, 20, "hello 5 in the journal")
        lines = self.expect(DONE, "journal", "-n", "3", "talker.service", config=elsewhere).stdout.splitlines()
        self.assertEqual(len(lines), 3)
        self.assertRegex(lines[-1], rf"^[A-Z][a-z]{{2}} \d\d \d\d:\d\d:\d\d node-{number} sh\[\d+\]: hello \d+$")
        follow = Background(self.cluster, "journal", "-f", "-n", "0", "-o", "cat", "talker.service")
        wait_for(lambda: len(follow.lines()) >= 3, 20, "three lines that came meanwhile")
        self.assertEqual(follow.end(), DONE)
        numbers = [int(line.split()[1]) for line in follow.lines() if line.startswith("hello ")]
        self.assertEqual(numbers, list(range(numbers[0], numbers[0] + len(numbers))))

    @proves("S27", "S30", "S32", "S33", "S34", "S35")
    def test_one_node_is_printed_as_journalctl_prints_it(self):
        self.submit("reciter.service", "[Service]\nType=oneshot\nExecStart=/bin/sh -c 'echo \"<3>a\\tbad one\"; echo B; echo c'\n")
        self.expect(DONE, "unit", "start", "reciter.service")
        number = self.place("reciter.service")
        folder = f"/var/log/journal/{self.cluster.nodes()[f'node-{number}']['id']}"

        def theirs(*options):
            return self.cluster.in_node(number, "journalctl", "--no-pager", "-D", folder, *options).stdout

        wait_for(lambda: "c\n" in theirs("-u", "reciter", "-o", "cat"), 10, "what it said")
        for line in ("-u reciter", "-u reciter -o verbose", "-u reciter -o export", "-u rec*er.service -o short-iso-precise",
                     "-u reciter -r -n 2 --no-hostname", "-u reciter -p err", "-u reciter -g bad -o cat", "_PID=1 -n 5",
                     "-u reciter --since -1h --until now -o short-unix", "-u reciter -n 1 --show-cursor", "--list-boots",
                     "-u reciter -n 0", "-u nobody", "-F _TRANSPORT"):
            ours = self.expect(DONE, "journal", "--node", f"node-{number}", *line.split()).stdout
            if line == "--list-boots":  # the last entry may be a later one
                ours, expected = ours.rsplit(" ", 4)[0], theirs(line).rsplit(" ", 4)[0]
            else:
                expected = theirs(*line.split())
            self.assertEqual(ours, expected, line)

    def followed(self):
        """Some entries of everywhere.service as they are written, among them such of each node."""
        follow = Background(self.cluster, "journal", "-f", "-n", "0", "-o", "json", "-u", "every*")
        wait_for(lambda: len(follow.lines()) >= 20 and all(f'"node-{n}"' in follow.text(follow.output) for n in (1, 2, 3)), 20,
                 "lines of all nodes")
        self.assertEqual(follow.end(), DONE)
        return [json.loads(line) for line in follow.lines()]

    @proves("F64")
    def test_the_journals_of_all_nodes_are_one_log(self):
        self.submit("everywhere.service", HELLO + "[X-Fleet]\nGlobal=true\n")
        self.expect(DONE, "unit", "start", "everywhere.service")
        for _ in range(3):  # what is on its way for longer than 150 ms comes late, and this machine may be busy
            entries = self.followed()
            times = [int(entry["__REALTIME_TIMESTAMP"]) for entry in entries]
            if times == sorted(times):
                break
        self.assertEqual(times, sorted(times))
        self.assertEqual({entry["_HOSTNAME"] for entry in entries}, {"node-1", "node-2", "node-3"})
        # Part by part it is the same log: nothing is missing, nothing comes twice.
        until = ["--until", f"@{times[-1] // 1000000}", "-u", "everywhere", "-o", "short-unix"]
        whole = self.expect(DONE, "journal", *until).stdout.splitlines()
        parts, cursor = [], f"others:t={1:x}"
        while len(parts) < len(whole):
            *lines, end = self.expect(DONE, "journal", "-n", "9", "--after-cursor", cursor, "--show-cursor",
                                      *until).stdout.splitlines()
            parts += lines
            cursor = end.removeprefix("-- cursor: ")
        self.assertEqual(parts, whole)

    @proves("F3")
    def test_a_log_is_followed_from_a_lost_node_to_the_next(self):
        self.submit("wanderer.service", HELLO)
        self.expect(DONE, "unit", "start", "wanderer.service")
        number = self.place("wanderer.service")
        followers = [Background(self.cluster, "journal", "-f", "-n", "0", "-o", "cat", "wanderer.service", config=config)
                     for config in (self.through(self.cluster.addresses[number % 3]),  # by way of another node
                                    self.through(*self.cluster.addresses[number - 1:],
                                                 *self.cluster.addresses[:number - 1]))]  # the node itself first
        for follow in followers:
            wait_for(lambda f=follow: len(f.lines()) >= 3, 20, "lines before the node is lost")
        before = [len(follow.lines()) for follow in followers]
        self.cluster.crash(number)
        try:
            for follow, seen in zip(followers, before):
                wait_for(lambda f=follow, n=seen: "hello 3" in f.lines()[n:], 60, "lines of the next node")
                self.assertIn(f"Waiting for node-{number} --", follow.text(follow.errors))
                self.assertEqual(follow.end(), DONE)

            def moved():  # the state reaches the store after the unit's first lines
                row = self.cluster.units()["wanderer.service"]
                return row["machineName"] != f"node-{number}" and row["subState"] == "running" and row

            unit = wait_for(moved, 20, "the unit's state on the next node")
            self.assertNotEqual(unit["machineName"], f"node-{number}")
            self.assertEqual((unit["activeState"], unit["subState"]), ("active", "running"))
        finally:
            self.cluster.start_node(number)
        self.expect(DONE, "cluster", "health", "--wait", "40", "--nodes", "3")

    @proves()
    def test_a_start_that_comes_to_nothing_says_why(self):
        self.submit("failing.service", "[Service]\nType=oneshot\nExecStart=/bin/false\n")
        self.assertRegex(self.expect(FAILED, "unit", "start", "failing.service").stderr,
                         r"^qdctl: failing.service is failed on node-[123]\.\n$")
        self.submit("once.service", "[Service]\nType=oneshot\nExecStart=/bin/echo just once\n")
        self.assertRegex(self.expect(DONE, "unit", "start", "once.service").stdout,
                         r"^once.service has finished on node-[123]\n$")
        reasons = {
            "asserts.service": ("[Unit]\nAssertPathExists=/nope\n", FAILED, "an assertion in its file (Assert...=) is not"
                                " met."),
            "needs.service": ("[Unit]\nRequires=failing.service\nAfter=failing.service\n", FAILED,
                              "a unit that it requires did not start."),
            "lacks.service": ("[Unit]\nRequires=absent.service\n", FAILED, "Unit absent.service not found."),
            "skips.service": ("[Unit]\nConditionPathExists=/nope\n", DONE,
                              "a condition in its file (Condition...=) is not met.")}
        pin = "[X-Fleet]\nMachineOf=failing.service\n"  # a unit that is required must be on the same node
        for name, (text, status, reason) in reasons.items():
            self.submit(name, f"{text}[Service]\nExecStart=/bin/sleep 600\n{pin}")
            run = self.expect(status, "unit", "start", name)
            self.assertIn(f"{name} was not started on node-", run.stdout + run.stderr)
            self.assertIn(reason, run.stdout + run.stderr)
            self.assertIn(f"Not started: {reason}", self.expect(DONE, "unit", "status", name).stdout)
        self.submit("picky.service", "[Service]\nExecStart=/bin/sleep 600\n[X-Fleet]\nMachineMetadata=disk=ssd\n")
        self.assertIn("is not scheduled. ", self.expect(FAILED, "unit", "start", "picky.service", "--wait", "2").stderr)
        path = os.path.join(self.units, "wrong.service")
        with open(path, "w", encoding="utf-8") as file:
            file.write("[Service]\nDescription=no command\n")
        self.assertIn("wrong.service was not submitted", self.expect(FAILED, "unit", "submit", path).stderr)
        path = os.path.join(self.units, "box.scope")
        with open(path, "w", encoding="utf-8") as file:
            file.write("[Scope]\n")
        self.assertIn("units of type scope cannot be defined by a unit file", self.expect(FAILED, "unit", "submit", path).stderr)

    @proves()
    def test_a_start_that_is_cancelled_is_called_so(self):
        self.submit("gate.service", "[Service]\nType=oneshot\nTimeoutStartSec=infinity\nExecStart=/bin/sleep 600\n")
        self.submit("behind.service", "[Unit]\nRequires=gate.service\nAfter=gate.service\n"
                    "[Service]\nExecStart=/bin/sleep 600\n[X-Fleet]\nMachineOf=gate.service\n")
        opening = Background(self.cluster, "unit", "start", "gate.service")
        wait_for(lambda: self.cluster.units()["gate.service"]["subState"] == "start", 20, "gate.service to start")
        number = self.place("gate.service")
        waiting = Background(self.cluster, "unit", "start", "behind.service")
        wait_for(lambda: "behind.service" in self.cluster.in_node(number, "systemctl", "list-jobs").stdout, 20,
                 "the job that waits for its turn")
        self.cluster.in_node(number, "systemctl", "stop", "behind.service")
        self.assertEqual(waiting.process.wait(timeout=20), FAILED)
        self.assertEqual(waiting.text(waiting.errors),
                         f"qdctl: behind.service was not started on node-{number}: the start was cancelled.\n")
        self.expect(DONE, "unit", "destroy", "gate.service")
        self.assertEqual(opening.process.wait(timeout=10), FAILED)
        self.assertEqual(opening.text(opening.errors), "qdctl: gate.service was destroyed by another client.\n")

    @proves()
    def test_edit_and_logs(self):
        def edit(editor):
            return self.ctl("unit", "edit", "edited", env=dict(os.environ, SYSTEMD_EDITOR=editor, TMPDIR=self.units))

        self.submit("edited.service", HELLO)
        self.expect(DONE, "unit", "start", "edited")
        self.assertIn("Edit cancelled", edit("true").stderr)
        self.assertEqual(edit("sed -i s/hello/howdy/").stdout, "edited.service edited\n")
        wait_for(lambda: "howdy" in self.ctl("logs", "edited", "-n", "3").stdout, 60, "the new version's log")
        # Another client changes the unit while the editor is open.
        other = (f"{program('qdctl')} --config {self.cluster.dir}/console "
                 f"unit submit --replace {self.units}/edited.service")
        conflict = edit(other + " && sed -i s/howdy/mine/")
        self.assertEqual(conflict.returncode, FAILED, conflict.stderr)
        with open(re.search(r"saved in (.*)\.\n", conflict.stderr)[1], encoding="utf-8") as kept:
            self.assertIn("echo mine", kept.read())
        self.assertNotIn("mine", self.expect(DONE, "unit", "cat", "edited").stdout)

    @proves("F41")
    def test_several_at_once(self):
        self.submit("web@.service", "[Service]\nExecStart=/bin/sleep 600\n")
        names = [f"web@{n}.service" for n in (1, 2, 3)]
        for name in names:
            self.addCleanup(self.ctl, "unit", "destroy", name)
        run = self.expect(DONE, "unit", "start", *names, "--json")
        units = [json.loads(line) for line in run.stdout.splitlines()]
        self.assertEqual(sorted(unit["name"] for unit in units), names)
        self.assertEqual(len({unit["machineName"] for unit in units}), 3)  # the least loaded each time
        rolled = self.expect(DONE, "run", os.path.join(EXAMPLES, "rolling-restart.js"), "web@").stdout.splitlines()
        self.assertEqual(rolled[0], "3 units")
        self.assertEqual(sorted(line.split()[0] for line in rolled[1:]), names)
        before = {unit["name"]: unit["invocationId"] for unit in units}
        after = self.cluster.units()
        self.assertEqual([name for name in names if after[name]["invocationId"] == before[name]], [])

    @proves()
    def test_the_tour_says_what_it_should(self):
        nodes = "\n".join(f"node-{n}  {self.cluster.addresses[n - 1]}  Ready" for n in (1, 2, 3))
        width = len(self.cluster.addresses[0])
        tour = TOUR.format(nodes=nodes).replace("ADDRESS     STATE", "ADDRESS".ljust(width) + "  STATE")
        for _ in range(2):  # it leaves nothing behind
            self.assertEqual(self.expect(DONE, "run", os.path.join(EXAMPLES, "tour.js")).stdout, tour)
        self.assertNotIn("tour.service", self.cluster.units())

    @proves()
    def test_the_watcher_raises_its_alarms(self):
        self.submit("frail.service", "[Service]\nExecStart=/bin/sleep 600\n")
        self.expect(DONE, "unit", "start", "frail.service")
        number = self.place("frail.service")
        watcher = Background(self.cluster, "run", os.path.join(EXAMPLES, "watcher.js"))
        watcher.await_line("Watching until the script is stopped")
        pid = self.cluster.in_node(number, "systemctl", "show", "-P", "MainPID", "frail.service").stdout.strip()
        self.cluster.in_node(number, "kill", "-KILL", pid)
        wait_for(lambda: f"alert: unit frail.service failed on node-{number}" in watcher.text(watcher.errors), 20,
                 "the alarm of the unit")
        lost = number % 3 + 1
        lost = lost if lost != 1 else 2  # not the one that the watcher is connected to
        if lost == number:
            lost = 5 - number
        self.cluster.crash(lost)
        try:
            wait_for(lambda: f"alert: node node-{lost}: Ready -> Lost" in watcher.text(watcher.errors), 20,
                     "the alarm of the node")
        finally:
            self.cluster.start_node(lost)
        wait_for(lambda: f"alert: node node-{lost}: Lost -> Ready" in watcher.text(watcher.errors), 40,
                 "the all-clear of the node")
        self.assertEqual(watcher.end(), 130)
        self.expect(DONE, "cluster", "health", "--wait", "40", "--nodes", "3")


if __name__ == "__main__":
    main()
