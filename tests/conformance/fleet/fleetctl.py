# SPDX-License-Identifier: GPL-3.0-or-later
"""fleetctl on three real nodes, from any of them, and what fleet's own clients read over HTTP."""
import json
import os
import subprocess
import urllib.request
from signal import SIGINT

from local_cluster import LocalCluster, catch_up
from qdctl_case import Background
from qdtest import Case, main, program, proves, wait_for

HELLO = """[Unit]
Description=Hello World

[Service]
ExecStart=/bin/sh -c 'while true; do echo Hello World; sleep 1; done'
"""


class Fleetctl(Case):
    @classmethod
    def setUpClass(cls):
        # With the default of 5 s, a short stall makes a node lose its units.
        cls.cluster = LocalCluster(3, "127.0.0.81").start("--presence-ttl", "10")
        cls.name = os.path.join(cls.cluster.dir, "fleetctl")
        os.symlink(program("qdctl"), cls.name)

    @classmethod
    def tearDownClass(cls):
        cls.cluster.stop()

    def setUp(self):
        names = [unit["name"] for unit in self.ask(1, "/units").get("units", [])]
        if names:
            self.run_at(1, "destroy", *names)

    # What a test asks.

    def run_at(self, number, *words, status=0):
        """fleetctl at a node, by its local socket; the node has heard of what was said to the others."""
        catch_up(self.cluster.endpoint(number))
        run = self.cluster.in_node(number, self.name, *words, check=False)
        self.assertEqual(run.returncode, status, run.stdout + run.stderr)
        return run

    def rows(self, number, *words):
        """The cells of a listing, without its heads."""
        lines = self.run_at(number, *words).stdout.splitlines()
        return [[cell for cell in line.split("\t") if cell] for line in lines[1:]]

    def ask(self, number, path):
        with urllib.request.urlopen(f"http://{self.cluster.addresses[number - 1]}:49153/fleet/v1{path}", timeout=10) as got:
            return json.loads(got.read())

    def write(self, name, text):
        path = os.path.join(self.cluster.dir, name)
        with open(path, "w", encoding="utf-8") as file:
            file.write(text)
        return path

    def place(self, unit):
        """The machine cell of a unit."""
        return next((row[1] for row in self.rows(1, "list-units") if row[0] == unit), None)

    # AF-1, AF-2

    @proves("F6", "F7", "F8", "F12", "F15", "F81", "F82", "A54")
    def test_1_machines_are_listed_alike_everywhere(self):
        listings = {self.run_at(number, "list-machines").stdout for number in (1, 2, 3)}
        self.assertEqual(len(listings), 1)
        lines = listings.pop().splitlines()
        self.assertEqual(lines[0], "MACHINE\t\tIP\t\tMETADATA")
        self.assertEqual(len(lines), 4)
        ids = sorted(node["id"] for node in self.cluster.nodes().values())
        for line, machine in zip(lines[1:], ids):
            cells = [cell for cell in line.split("\t") if cell]
            self.assertEqual(cells[0], machine[:8] + "...")
            self.assertIn(cells[1], self.cluster.addresses)
        whole = self.run_at(2, "list-machines", "-l", "--no-legend", "--fields=machine").stdout.split()
        self.assertEqual(whole, ids)
        self.assertEqual(self.run_at(1, "list-units").stdout, "UNIT\tMACHINE\tACTIVE\tSUB\n")
        wrong = self.run_at(1, "list-units", "--fields=colour", status=1)
        self.assertEqual(wrong.stderr, 'Invalid key in output format: "colour"\n')
        # By the profile, from anywhere.
        self.assertEqual(self.cluster.ctl("fleet", "list-machines").stdout.splitlines(), lines)

    # AF-3, AF-12, AF-13

    @proves("F31", "F32", "F33", "F44", "F45", "F47", "F51", "F52", "F53", "F56", "F57", "F58", "F59")
    def test_2_a_units_life_step_by_step(self):
        path = self.write("hello.service", HELLO)
        submitted = self.run_at(1, "submit", path)
        self.assertEqual(submitted.stdout + submitted.stderr, "")
        self.assertEqual(self.rows(2, "list-unit-files")[0][2:], ["inactive", "inactive", "-"])
        self.assertEqual(self.rows(2, "list-units"), [])
        self.assertEqual(self.run_at(3, "cat", "hello").stdout, HELLO)

        loaded = self.run_at(3, "load", "hello.service").stdout
        self.assertRegex(loaded, r"^Unit hello.service loaded on [0-9a-f]{8}\.\.\./127\.[0-9.]+\n$")
        place = loaded.split(" on ")[1].strip()
        files = self.rows(1, "list-unit-files")[0]
        self.assertEqual(files[2:], ["loaded", "loaded", place])
        wait_for(lambda: self.rows(1, "list-units") == [["hello.service", place, "inactive", "dead"]], 10, "inactive dead")
        self.assertEqual(self.run_at(2, "start", "hello").stdout, f"Unit hello.service launched on {place}\n")
        wait_for(lambda: self.rows(1, "list-units") == [["hello.service", place, "active", "running"]], 10, "running")
        again = self.run_at(1, "start", "hello")
        self.assertEqual(again.stdout + again.stderr, "")

        self.assertEqual(self.run_at(1, "stop", "hello").stdout, f"Unit hello.service loaded on {place}\n")
        self.assertEqual(self.run_at(1, "unload", "hello").stdout, "Unit hello.service inactive\n")
        refused = self.run_at(1, "stop", "hello", status=1)
        self.assertEqual(refused.stderr, "Unable to stop unit hello.service in state inactive\n")
        self.assertEqual(self.run_at(1, "destroy", "hello").stdout, "Destroyed hello.service\n")
        for listing in ("list-units", "list-unit-files"):
            self.assertEqual(len(self.run_at(1, listing).stdout.splitlines()), 1)

    # AF-11

    @proves("F42", "F54")
    def test_3_an_instance_comes_from_its_template(self):
        self.write("apache@.service", HELLO.replace("Hello World;", "port %i;"))
        port = os.path.join(self.cluster.dir, "apache@8080.service")
        self.assertRegex(self.run_at(1, "start", port).stdout, "^Unit apache@8080.service launched on ")
        self.assertIn("ExecStart=/bin/sh -c 'while true; do echo port %i;", self.run_at(2, "cat", "apache@8080").stdout)
        self.run_at(1, "submit", os.path.join(self.cluster.dir, "apache@.service"))
        refused = self.run_at(1, "start", "apache@.service", status=1)
        self.assertIn('cannot activate template "apache@.service"', refused.stderr)
        lost = self.run_at(1, "start", "nobody@1.service", status=1)
        self.assertEqual(lost.stderr, "Error creating units: unable to find Unit(nobody@1.service) or template "
                                      "Unit(nobody@.service) in Registry or on filesystem\n")

    # AF-14

    @proves("F47", "F50")
    def test_4_an_edited_file_counts_once_it_is_handed_over_again(self):
        path = self.write("hello.service", HELLO)
        self.run_at(1, "submit", path)
        before = self.run_at(1, "list-unit-files", "--fields=hash", "--no-legend").stdout
        self.write("hello.service", HELLO.replace("Hello World;", "Hello CoreOS;"))
        warned = self.run_at(1, "load", path)
        self.assertEqual(warned.stderr,
                         f"WARNING: Unit hello.service in registry differs from local unit file {path}\n")
        self.assertEqual(self.run_at(1, "list-unit-files", "--fields=hash", "--no-legend").stdout, before)
        self.run_at(1, "submit", "--replace", path)
        self.assertNotEqual(self.run_at(1, "list-unit-files", "--fields=hash", "--no-legend").stdout, before)

    # AF-6, AF-10

    @proves("F80")
    def test_5_who_waits_in_vain_is_told(self):
        lonely = self.write("lonely.service", HELLO + "[X-Fleet]\nMachineID=" + "0" * 32 + "\n")
        waited = self.run_at(1, "start", "--block-attempts=2", lonely, status=1)
        self.assertEqual(waited.stderr, "Error waiting for units: timed out waiting for unit lonely.service to report "
                                        "state launched\n")
        self.assertEqual(self.rows(1, "list-unit-files")[0][2:], ["launched", "inactive", "-"])
        told = self.run_at(2, "explain", "lonely").stdout.splitlines()
        self.assertEqual(len(told), 5)  # why, the heads, and what each machine says
        for line in told[2:]:
            self.assertRegex(line, r"iB/.*does not match required")
        everywhere = self.write("everywhere.service", HELLO + "[X-Fleet]\nGlobal=true\n")
        self.assertEqual(self.run_at(1, "start", everywhere).stdout, "Triggered global unit everywhere.service start\n")
        wait_for(lambda: [row[2] for row in self.rows(2, "list-units")] == ["active"] * 3, 20, "on every machine")
        self.assertIn(["everywhere.service", "launched", "-", "global"],
                      [[row[0], *row[2:]] for row in self.rows(1, "list-unit-files")])

    @proves("F36", "F51")
    def test_6_a_timer_starts_its_service_where_both_are(self):
        timer = self.write("tick.timer", "[Timer]\nOnActiveSec=100ms\nAccuracySec=1ms\n")
        service = self.write("tick.service", "[Service]\nExecStart=/bin/sleep 1000\n[X-Fleet]\nMachineOf=tick.timer\n")
        self.run_at(1, "load", timer, service)
        self.run_at(1, "start", "tick.timer")
        place = self.place("tick.timer")
        wait_for(lambda: ["tick.service", place, "active", "running"] in self.rows(2, "list-units"), 10, "the service")

    # AK-6, without containers

    @proves("K38", "K44")
    def test_6b_what_belongs_together_is_on_one_machine(self):
        data = self.write("confdata.service", "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true\n")
        users = [self.write(f"{name}.service", HELLO + "[X-Fleet]\nMachineOf=confdata.service\n") for name in ("confd", "nginx")]
        self.run_at(1, "start", data, *users)
        place = self.place("confdata.service")
        wait_for(lambda: self.rows(2, "list-units") == [["confd.service", place, "active", "running"],
                                                        ["confdata.service", place, "active", "exited"],
                                                        ["nginx.service", place, "active", "running"]], 10, "all three there")
        run = self.cluster.units()["confdata.service"]["invocationId"]
        again = self.run_at(3, "start", "confdata")
        self.assertEqual(again.stdout + again.stderr, "")
        self.assertEqual(self.cluster.units()["confdata.service"]["invocationId"], run)

    @proves("F81", "F82")
    def test_7_the_line_must_be_understood(self):
        def outside(*words):
            return subprocess.run([self.name, *words], capture_output=True, text=True, timeout=30, check=False)
        unknown = outside("enable", "hello")
        self.assertEqual((unknown.returncode, unknown.stderr),
                         (2, 'fleetctl: unknown subcommand: "enable"\nRun \'fleetctl help\' for usage.\n'))
        self.assertEqual(outside("verify").returncode, 2)
        self.assertIn("list-unit-files", outside("help").stdout)
        endpoint = f"http://{self.cluster.addresses[1]}:49153"
        self.assertEqual(outside("--endpoint", endpoint, "list-machines").stdout, self.run_at(1, "list-machines").stdout)
        self.assertEqual(outside("--endpoint", "unix://var/run/fleet.sock", "list-units").returncode, 1)

    # AF-17

    @proves("F62", "F63", "F64")
    def test_8_status_and_journal_come_through_the_control_port(self):
        def journal(*words):
            return self.cluster.ctl("fleet", "journal", *words, "hello").stdout.splitlines()
        self.run_at(1, "start", self.write("hello.service", HELLO.replace("sleep 1", "sleep 0.1")))
        wait_for(lambda: len(journal("--lines=20")) == 21, 20, "20 lines below the banner")
        lines = journal()
        moment = r"[A-Z][a-z]{2} \d{4}-\d\d-\d\d \d\d:\d\d:\d\d \S+"
        self.assertRegex(lines[0], f"^-- Logs begin at {moment}, end at {moment}\\. --$")
        self.assertEqual(len(lines), 11)
        self.assertRegex(lines[-1], r"^[A-Z][a-z]{2} \d\d \d\d:\d\d:\d\d node-\d sh\[\d+\]: Hello World$")
        self.assertEqual(journal("--lines=2", "--output=cat"), ["Hello World"] * 2)
        follow = Background(self.cluster, "fleet", "journal", "-f", "--lines=1", "hello")
        wait_for(lambda: len(follow.lines()) > 5, 20, "lines that come meanwhile")
        self.assertEqual(follow.end(), -SIGINT)

        status = self.cluster.ctl("fleet", "status", "hello").stdout
        self.assertIn("hello.service - Hello World\n", status)
        self.assertRegex(status, r"Main PID: \d+ \(sh\)\n")
        self.assertRegex(status, r"CGroup: \S*/hello\.service\n.* /bin/sh -c .?while true; do")
        self.assertRegex(status, r"sh\[\d+\]: Hello World\n$")
        self.run_at(1, "stop", "hello")
        wait_for(lambda: self.cluster.ctl("fleet", "status", "hello", check=False).returncode == 3, 10, "systemctl's status")


if __name__ == "__main__":
    main()
