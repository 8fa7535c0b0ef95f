# SPDX-License-Identifier: GPL-3.0-or-later
"""Debian's systemctl switches a node of a local cluster: off, on again, to sleep. The node host is the machine."""
import os
import signal
import subprocess
import time

from local_cluster import LocalCluster
from qdtest import Case, main, program, proves, wait_for

UNIT = "[Service]\nExecStart=/bin/sleep 1000\nExecStop=/bin/echo it stops in order\n[Install]\nWantedBy=multi-user.target\n"


class Power(Case):
    """The verbs one after the other, in the life of one node."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = LocalCluster(1, "127.0.0.81").start()
        path = os.path.join(cls.cluster.dir, "node-1", "etc", "systemd", "system", "always.service")
        with open(path, "w", encoding="utf-8") as file:
            file.write(UNIT)
        cls.cluster.in_node(1, "systemctl", "enable", "--now", "always.service")

    @classmethod
    def tearDownClass(cls):
        cls.cluster.stop()

    def state(self):
        try:
            with open(os.path.join(self.cluster.dir, "node-1", "power"), encoding="ascii") as file:
                return file.read().strip()
        except FileNotFoundError:
            return "off"

    def switch(self, *words):
        """The tool may be gone with the node before it can say anything."""
        return self.cluster.in_node(1, "systemctl", *words, check=False)

    def boot_id(self, check=True):
        return self.cluster.in_node(1, "cat", "/proc/sys/kernel/random/boot_id", check=check).stdout.strip()

    def is_up(self):
        return self.cluster.in_node(1, "systemctl", "is-active", "always.service", check=False).stdout == "active\n"

    def await_next_life(self, before):
        """Until it is up with another boot id. What looks at a node that goes down may be killed with it."""
        wait_for(lambda: self.boot_id(check=False) not in ("", before) and self.is_up(), 30, "another life of the node")

    def answers(self):
        done = subprocess.run(["curl", "--silent", "--max-time", "2", f"http://{self.cluster.addresses[0]}:2379/version"],
                              capture_output=True, text=True, check=False)
        return "etcdserver" in done.stdout

    @proves("S2")
    def test_0_the_engine_is_more_than_an_init(self):
        """Services, the log, devices, jobs of a time, of a file, of a port; power is the rest of this file."""
        script = """
            set -e
            systemctl start always.service && systemctl is-active always.service
            journalctl --unit always.service --lines 1 --output cat
            systemctl show --property SubState dev-null.device
            systemd-run --on-active=1h --unit later /bin/true && systemctl list-timers later.timer
            systemd-run --path-property=PathExists=/run/call --unit call /bin/true && systemctl is-active call.path
            systemd-run --socket-property=ListenStream=/run/port --unit port /bin/true && systemctl is-active port.socket
            systemctl stop later.timer call.path port.socket"""
        said = self.cluster.in_node(1, "sh", "-c", script)
        for words in ("active\n", "Started always.service", "SubState=plugged", "later.service", "1 timers listed"):
            self.assertIn(words, said.stdout)

    @proves("S142")
    def test_1_reboot(self):
        before, machine = self.boot_id(), self.cluster.in_node(1, "cat", "/etc/machine-id").stdout
        first = self.cluster.first_process(1)
        self.cluster.in_node(1, "touch", "/run/of-this-boot")
        self.switch("reboot")
        self.await_next_life(before)
        wait_for(self.answers, 30, "the agent")
        self.assertEqual(self.cluster.first_process(1), first)
        self.assertEqual(self.cluster.in_node(1, "cat", "/etc/machine-id").stdout, machine)
        self.assertNotEqual(self.cluster.in_node(1, "test", "-e", "/run/of-this-boot", check=False).returncode, 0)
        boots = self.cluster.in_node(1, "journalctl", "--list-boots", "--no-pager").stdout
        self.assertIn(before.replace("-", ""), boots)
        self.assertIn(self.boot_id().replace("-", ""), boots)
        said = self.cluster.in_node(1, "journalctl", "-b", before.replace("-", ""), "-u", "always.service",
                                    "-o", "cat").stdout
        self.assertIn("it stops in order\n", said)

    @proves("S142")
    def test_2_suspend_and_hibernate(self):
        for verb, state in (("suspend", "suspended"), ("hibernate", "hibernated")):
            before = self.boot_id()
            pid = self.cluster.in_node(1, "systemctl", "show", "--value", "-p", "MainPID",
                                                              "always.service").stdout
            sleeping = self.start_switch(verb)
            wait_for(lambda s=state: self.state() == s, 20, f"the node to be {state}")
            self.assertFalse(self.answers())
            self.cluster.local("wake", "--node", "1")
            wait_for(self.answers, 30, "the node to be awake")
            self.assertEqual(self.status_of(sleeping), 0)
            self.assertEqual(self.state(), "on")
            self.assertEqual(self.boot_id(), before)
            self.assertEqual(self.cluster.in_node(1, "systemctl", "show", "--value", "-p", "MainPID",
                                                  "always.service").stdout, pid)
            wait_for(lambda v=verb: self.cluster.in_node(1, "systemctl", "is-active", f"{v}.target", check=False).stdout ==
                     "inactive\n", 10, "the target's end")
        with self.assertRaises(AssertionError):
            self.cluster.local("wake", "--node", "1")

    @proves("S102")
    def test_2b_a_timer_wakes_it(self):
        folder = os.path.join(self.cluster.dir, "node-1", "etc", "systemd", "system")
        for name, text in (("alarm.timer", "[Timer]\nOnActiveSec=8s\nAccuracySec=1ms\nWakeSystem=yes\n"),
                           ("early.timer", "[Timer]\nOnActiveSec=1s\nAccuracySec=1ms\n"),
                           ("alarm.service", "[Service]\nType=oneshot\nExecStart=/bin/echo it rings\n"),
                           ("early.service", "[Service]\nType=oneshot\nExecStart=/bin/echo who waits\n")):
            with open(os.path.join(folder, name), "w", encoding="utf-8") as file:
                file.write(text)
        self.cluster.in_node(1, "systemctl", "daemon-reload")
        began = time.monotonic()
        self.cluster.in_node(1, "systemctl", "start", "alarm.timer", "early.timer")
        sleeping = self.start_switch("suspend")
        wait_for(lambda: self.state() == "suspended", 20, "the node to be suspended")
        wait_for(lambda: self.state() == "on", 20, "the node to be awake")
        self.assertGreaterEqual(time.monotonic() - began, 8)  # the timer without it has let the node sleep
        self.assertEqual(self.status_of(sleeping), 0)
        for name, words in (("alarm", "it rings\n"), ("early", "who waits\n")):
            wait_for(lambda n=name, w=words: w in self.cluster.in_node(1, "journalctl", "-u", n, "-o", "cat").stdout, 10, words)

    def start_switch(self, verb):
        """systemctl sleeps along with the node."""
        return subprocess.Popen([program("quarterdeckd"), "local", "shell", "--dir", self.cluster.dir, "--node", "1", "--",
                                 "systemctl", verb], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    @staticmethod
    def status_of(sleeping):
        """Its exit status, now that the node is awake. nsenter, outside, stops with what it runs, and may come to that late."""
        def has_ended():
            sleeping.send_signal(signal.SIGCONT)
            return sleeping.poll() is not None
        wait_for(has_ended, 20, "the end of systemctl")
        return sleeping.returncode

    @proves("S142")
    def test_3_halt(self):
        self.switch("halt")
        wait_for(lambda: self.state() == "halted", 30, "the node to be halted")
        wait_for(lambda: len(self.cluster.processes(1)) == 1, 10, "everything in it to be gone")
        self.assertFalse(self.answers())
        self.cluster.crash(1)  # the plug
        self.cluster.start_node(1)
        wait_for(self.is_up, 30, "the node")

    @proves("S142")
    def test_4_poweroff(self):
        before = self.boot_id()
        self.switch("poweroff")
        wait_for(lambda: self.cluster.first_process(1) == 0, 30, "the node to be off")
        self.assertEqual(self.state(), "off")
        self.cluster.start_node(1)
        wait_for(self.is_up, 30, "the node")
        self.assertNotEqual(self.boot_id(), before)
        self.switch("--force", "poweroff")
        wait_for(lambda: self.cluster.first_process(1) == 0, 30, "the node to be off")
        self.cluster.start_node(1)
        wait_for(self.is_up, 30, "the node")

    @proves("S142")
    def test_5_a_unit_that_fails_reboots_it_at_once(self):
        """With -force nobody stops the units in order; their processes are asked to go all the same."""
        folder = os.path.join(self.cluster.dir, "node-1", "etc", "systemd", "system")
        for name, text in (
                ("polite.service", "[Service]\nExecStart=/bin/sh -c 'trap \"touch {place}/asked; exit\" TERM; "
                                   "touch {place}/listens; while true; do sleep 1000 & wait; done'\n"
                                   "ExecStop=/bin/touch {place}/in-order\n"),
                ("vital.service", "[Unit]\nFailureAction=reboot-force\n[Service]\nExecStart=/bin/false\n")):
            with open(os.path.join(folder, name), "w", encoding="utf-8") as file:
                file.write(text.replace("{place}", "/etc/systemd/system"))
        self.cluster.in_node(1, "systemctl", "daemon-reload")
        self.cluster.in_node(1, "systemctl", "start", "polite.service")
        wait_for(lambda: os.path.exists(os.path.join(folder, "listens")), 10, "the shell's trap")
        before = self.boot_id()
        self.switch("start", "vital.service")
        self.await_next_life(before)
        self.assertTrue(os.path.exists(os.path.join(folder, "asked")))
        self.assertFalse(os.path.exists(os.path.join(folder, "in-order")))
        said = self.cluster.in_node(1, "journalctl", "-b", before.replace("-", ""), "-o", "cat").stdout
        self.assertIn("Forcibly rebooting: unit vital.service failed\n", said)


if __name__ == "__main__":
    main()
