# SPDX-License-Identifier: GPL-3.0-or-later
"""The packaged unit engine as a service of Debian's systemd: its crash, its upgrade in place and its stop."""
import json
import os
from pathlib import Path

from qdtest import SOURCE, Case, main, program, proves, wait_for
from systemd_machine import SystemdMachine

PROGRAMS = os.path.dirname(program("quarterdeckd"))
SERVICES = ("quarterdeckd", "quarterdeck-unitd", "quarterdeck-workloads")
# Its output would raise SIGPIPE if the descriptor keeper died. On cgroup v2, the limit enables a controller.
STEADY = """[Service]
ExecStart=/bin/sh -c 'echo $$$$ >>/run/steady.pids; while echo tick; do echo >>/run/steady.ticks; sleep 0.2; done'
ExecStopPost=/bin/touch /run/steady.stopped
MemoryMax=100M
"""


class UnitEngineService(Case):
    """The tests run in name order."""

    @classmethod
    def setUpClass(cls):
        cls.machine = SystemdMachine(["-M", "unitd", "--private-network", "--capability=all",
                                      f"--bind-ro={PROGRAMS}:/usr/programs", "systemd.unit=basic.target"])
        cls.addClassCleanup(cls.machine.remove)
        cls.addClassCleanup(cls.machine.stop)
        cls.machine.boot()
        cls.root = Path(f"/proc/{cls.machine.first}/root")
        for name in SERVICES:
            text = Path(SOURCE, f"resources/systemd/{name}.service").read_text()
            cls.write(f"usr/lib/systemd/system/{name}.service", text.replace("@QD_BINDIR@", "/usr/programs"))
        cls.write("usr/lib/quarterdeck/version", "0.1.0+git1\n")
        cls.write("etc/quarterdeck/units/steady.service", STEADY)
        cls.write("etc/quarterdeck/units/default.target", "[Unit]\nWants=steady.service\n")

    @classmethod
    def write(cls, path, text):
        (cls.root / path).parent.mkdir(parents=True, exist_ok=True)
        (cls.root / path).write_text(text)

    def sh(self, script):
        run = self.machine.run("env", "-i", "PATH=/usr/programs:/usr/sbin:/usr/bin", "HOME=/root", "LANG=C.UTF-8",
                               "QD_KEYCHAIN=off", "sh", "-ec", script, timeout=240)
        if run.returncode != 0:
            self.fail(run.stdout + run.stderr + self.machine.run("journalctl", "-n", "40").stdout)
        return run.stdout.strip()

    def show(self, name, service="quarterdeck-unitd"):
        return self.sh(f"systemctl show {service} -P {name}")

    def assert_unit_runs_on(self, starts=1):
        def ticks():
            return int(self.sh("cat /run/steady.ticks 2>/dev/null | wc -l"))
        before = ticks()
        wait_for(lambda: ticks() > before + 1, 30, "the unit's output")
        self.assertEqual(len(self.sh("cat /run/steady.pids").split()), starts)

    def kill_engine(self):
        pid = self.show("MainPID")
        self.assertNotEqual(pid, "0")
        self.sh(f"kill -9 {pid}")
        wait_for(lambda: self.show("MainPID") not in (pid, "0") and self.show("ActiveState") == "active", 30,
                 "the next unit engine")

    def versions(self):
        (node,) = json.loads(self.sh("qdctl node list --json"))["items"]
        return [node[f"{name}Version"] for name in ("agent", "unitEngine", "installed")]

    @proves()
    def test_1_units_survive_a_crash(self):
        self.sh("systemctl mask systemd-networkd-wait-online; systemctl daemon-reload; "
                "systemctl start quarterdeck-unitd")
        self.assert_unit_runs_on()
        for _ in range(2):
            self.kill_engine()
            self.assert_unit_runs_on()
        self.assertIn("/quarterdeck-unitd.service", self.sh(f"cat /proc/{self.show('MainPID')}/cgroup"))

    @proves()
    def test_2_an_upgrade_is_shown_and_applied_in_place(self):
        old, new = "0.1.0+git1", "0.1.0+git2"
        self.write("etc/quarterdeck/agent.toml", "presence-ttl = 10\n")
        self.sh("quarterdeckd init --address 127.0.0.1; systemctl start quarterdeckd; "
                "qdctl pair $(quarterdeckd token --kind console --role admin) --address 127.0.0.1")
        wait_for(lambda: self.versions() == [old, old, old], 30, "the first versions")
        self.write("usr/lib/quarterdeck/version", new + "\n")
        wait_for(lambda: self.versions() == [old, old, new], 30, "the installed version")
        listing = self.sh("qdctl node list 2>&1")
        self.assertIn("systemctl reload quarterdeck-unitd", listing)
        self.assertIn("systemctl restart quarterdeckd", listing)

        self.sh("systemctl reload quarterdeck-unitd")
        wait_for(lambda: self.versions() == [old, new, new], 30, "the new unit engine")
        self.sh("systemctl restart quarterdeckd")
        wait_for(lambda: self.versions() == [new, new, new], 30, "the new agent")
        self.assertEqual(self.sh("qdctl node list 2>&1").splitlines()[-1].split()[-2:], [new, new])
        self.assert_unit_runs_on()
        self.sh("systemctl stop quarterdeckd")

    @proves()
    def test_3_a_restart_restarts_the_units_and_a_stop_stops_them(self):
        self.sh("test ! -e /run/steady.stopped; systemctl restart quarterdeck-unitd; rm /run/steady.stopped")
        self.assert_unit_runs_on(starts=2)
        self.kill_engine()
        self.assert_unit_runs_on(starts=2)
        self.sh("systemctl stop quarterdeck-unitd; test -e /run/steady.stopped")
        wait_for(lambda: self.show("ActiveState", "quarterdeck-workloads") == "inactive", 30, "the workloads' service")
        self.assertEqual(self.sh("for pid in $(cat /run/steady.pids); do test ! -d /proc/$pid || echo $pid; done"), "")


if __name__ == "__main__":
    main()
