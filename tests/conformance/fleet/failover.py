# SPDX-License-Identifier: GPL-3.0-or-later
"""What happens to units when their machine fails, with the settings that agents have by default."""
import os
import signal
import time
from contextlib import suppress
from itertools import groupby

import wires
from fleet_case import FleetCase
from local_cluster import SYSTEMD
from qdtest import main, proves, time_bound, wait_for

SLEEP = "[Service]\nExecStart=/bin/sleep 1000\n"
PRESENCE = 30  # seconds; it is renewed at half its time
FAILOVER = 6  # seconds from a machine's crash until its units run elsewhere
# Each copy says again and again, in a file that all machines share, where it runs. It does not heed SIGTERM, and is to be
# restarted whenever it ends.
SINGLE = """[Service]
ExecStart=/bin/sh -c 'trap "" TERM; while true; do hostname >>{}; sleep 0.05; done'
Restart=always
[X-Fleet]
SingleInstance=true
"""
# As fast as it can without being in the others' way.
EAGER = """import os, select, signal, sys
signal.signal(signal.SIGTERM, signal.SIG_IGN)
with open(sys.argv[1], "a", buffering=1) as file:
    while True:
        print(os.uname().nodename, file=file)
        select.select([], [], [], 0.001)
"""
EAGER_UNIT = """[Service]
ExecStart=/usr/bin/python3 {} {}
Restart=always
[X-Fleet]
SingleInstance=true
"""


class Failover(FleetCase):
    BASE = "127.0.0.201"
    UP = ("--presence-ttl", str(PRESENCE))
    unit = "db"  # that must never run twice

    @proves("F3", "F66")
    def test_1_a_crashed_machine_is_missed_long_before_its_presence_ends(self):
        names = [f"u{number}.service" for number in self.ids]
        self.run_at(1, "start", *[self.write(name, SLEEP) for name in names])
        self.await_running(1, *names)
        for what in ("leads consensus", "follows"):
            # The computer that all three run on may stand still for a while, but not each time.
            in_time = any(self.time_failover(what, names) <= FAILOVER for _ in range(3))
            with time_bound():
                self.assertTrue(in_time, f"failover within {FAILOVER} s of a node that {what}")

    def time_failover(self, what, names):
        """Crashes a machine that does `what`, and brings it back. The seconds until its unit ran on another one."""
        leader = self.cluster.await_leader()
        lost = leader if what == "leads consensus" else self.others(leader)[0]
        alive = self.others(lost)[0]
        name = next(each for each in names if self.place(each, alive) == lost)

        def runs_elsewhere():  # what the lost machine has said of it stands for a while
            return any(state["name"] == name and state["machineID"] != self.ids[lost] and state["systemdSubState"] == "running"
                       for state in self.listed(alive, "state"))
        began = time.monotonic()
        self.cluster.crash(lost)
        wait_for(runs_elsewhere, PRESENCE / 2, f"{name} running on another machine")
        seconds = time.monotonic() - began
        print(f"a unit of a machine that {what} ran elsewhere after {seconds:.1f} s", flush=True)
        self.assertEqual(len(self.listed(alive, "machines")), 2)
        self.start_node(lost)
        # It is empty now, and gets what it needs for the next round.
        self.run_at(alive, "destroy", name)
        self.run_at(alive, "start", self.write(name, SLEEP))
        self.await_running(alive, *names)
        return seconds

    # SingleInstance=true: whatever happens to a machine, no two copies run at the same time.

    if not SYSTEMD:  # who starts the next agent is the engine there, which has to end the unit
        @proves()
        def test_2_one_copy_runs_when_the_agent_is_killed(self):
            self.start_db()
            self.await_running(1, "db.service")
            number = self.place("db.service")
            os.kill(self.cluster.agent_pid(number), signal.SIGKILL)
            wait_for(lambda: "found db.service" in self.cluster.agent_log(number), 30, "the next agent, which takes it over")

            def kill_for_good(node):
                os.kill(self.cluster.first_process(node), signal.SIGSTOP)  # it would start the next one
                os.kill(self.cluster.agent_pid(node), signal.SIGKILL)
            self.see_one_copy_move(kill_for_good, lambda node: os.kill(self.cluster.first_process(node), signal.SIGCONT))

    @proves()
    def test_3_one_copy_runs_when_the_agent_is_stopped(self):
        self.start_db()

        def wake(node):
            # What an agent orders that was stopped just then comes as late as this.
            self.cluster.in_node(node, "systemctl", "start", self.unit, check=False)
            self.assertFalse(self.runs_on(node))
            os.kill(self.cluster.agent_pid(node), signal.SIGCONT)
        self.see_one_copy_move(lambda node: os.kill(self.cluster.agent_pid(node), signal.SIGSTOP), wake)

    @proves()
    def test_4_one_copy_runs_when_the_machine_is_cut_off(self):
        self.start_db()

        def route(verb, node):  # nobody reaches it, nor do answers to what it asks
            wires.ip("route", verb, "blackhole", f"{self.cluster.addresses[node - 1]}/32", "table", "local")
        self.see_one_copy_move(lambda node: route("add", node), lambda node: route("del", node))

    @proves()
    def test_5_a_machine_that_was_paused_as_a_whole_does_nothing_more(self):
        self.unit = "eager"
        program = self.write("eager.py", EAGER)
        self.run_at(1, "start", self.write("eager.service", EAGER_UNIT.format(program, self.file())))

        def send(what, pids):
            for pid in pids:
                with suppress(ProcessLookupError):
                    os.kill(pid, what)

        def pause(node):
            paused = set()
            while left := set(self.cluster.processes(node)) - paused:  # some may have been started meanwhile
                send(signal.SIGSTOP, left)
                paused |= left

        def wake(node):
            # The kernel has ended the old copy while nobody could do it: it would go on first.
            left = self.cluster.pid_of(node, "python3", program)
            send(signal.SIGCONT, self.cluster.processes(node))
            self.assertEqual(left, 0)
        self.see_one_copy_move(pause, wake)

    def start_db(self):
        """Unless it is there already: each story can be played alone."""
        self.run_at(1, "start", self.write("db.service", SINGLE.format(self.file())))

    def file(self):
        return os.path.join(self.cluster.dir, f"copies-of-{self.unit}")

    def copies(self):
        """Where a copy ran, moment by moment."""
        with open(self.file(), encoding="utf-8") as file:
            return file.read().split()

    def runs_on(self, number):
        return self.cluster.in_node(number, "systemctl", "show", "-P", "MainPID", self.unit).stdout.strip() not in ("", "0")

    def see_one_copy_move(self, harm, mend):
        """The machine that runs the unit is harmed for as long as it takes until another one does."""
        number = wait_for(lambda: next(filter(self.runs_on, self.ids), 0), 40, "a copy")
        wait_for(lambda: os.path.exists(self.file()), 20, "its first output")
        before = len(self.copies())
        wait_for(lambda: len(self.copies()) > before, 20, "its word before the harm")
        began = time.monotonic()
        harm(number)
        try:
            there = wait_for(lambda: set(self.copies()[before:]) - {f"node-{number}"}, 60, "a copy elsewhere")
            print(f"another machine ran it after {time.monotonic() - began:.1f} s", flush=True)
        finally:
            mend(number)
        # Back again, it knows that it has lost the unit.
        alive = self.others(number)[0]
        wait_for(lambda: len(self.listed(alive, "machines")) == 3, 30, "all machines")
        wait_for(lambda: not self.runs_on(number), 30, "nothing of it there")
        seen = len(self.copies())
        wait_for(lambda: len(self.copies()) > seen, 20, "more of its words")
        self.assertEqual([name for name, _ in groupby(self.copies()[before:])], [f"node-{number}", *there])


if __name__ == "__main__":
    wires.alone()
    wires.ip("link", "set", "lo", "up")
    main()
