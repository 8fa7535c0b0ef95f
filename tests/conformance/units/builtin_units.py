# SPDX-License-Identifier: GPL-3.0-or-later
"""The units and methods that systemd always has, and power requests that go to the host's service manager."""
import subprocess
import tempfile
from pathlib import Path

import control_groups
from qdtest import Case, main, program, proves, wait_for
from unit_machine import MachineCase

SLEEP = "[Service]\nExecStart=/bin/sleep 1000\n"
MANAGER = ("org.freedesktop.systemd1", "/org/freedesktop/systemd1", "org.freedesktop.systemd1.Manager")


class BuiltinUnits(MachineCase):
    power = True  # a pipe that only the test reads
    units = {"installable.service": SLEEP + "[Install]\nWantedBy=multi-user.target\n", "static.service": SLEEP,
             "probe.service": "[Service]\nType=oneshot\nSyslogIdentifier=probe\nExecStart=/bin/echo <7>dropped\n"
                              "ExecStart=/bin/echo kept\n",
             "logs.service": "[Unit]\nRequires=systemd-journald.service\nAfter=systemd-journald.service\n" + SLEEP}

    @proves()
    def test_1_init_scope_is_always_active(self):
        for _ in range(2):
            self.assertEqual([self.machine.show("init.scope", name) for name in ("LoadState", "SubState")],
                             ["loaded", "running"])
            self.assertIn("init.scope - System and Service Manager", self.sh("systemctl status 1"))
            self.assertNotEqual(self.machine.systemctl("stop", "init.scope").returncode, 0)
            self.restart_engine()

    @proves()
    def test_2_restarting_journald_reloads_its_configuration(self):
        self.assertEqual(self.sh("systemctl is-active systemd-journald"), "active\n")
        self.sh("systemctl start logs; mkdir /run/systemd/journald.conf.d; "
                r"printf '[Journal]\nMaxLevelStore=info\n' >/run/systemd/journald.conf.d/level.conf; "
                "systemctl restart systemd-journald; systemctl start probe; journalctl --sync")
        self.assertEqual(self.sh("journalctl -t probe -o cat"), "kept\n")

    @proves()
    def test_3_builtin_units_have_files(self):
        self.assertIn("Description=Multi-User System", self.sh("systemctl cat default.target"))
        for unit in ("basic.target", "network.target", "runlevel5.target", "exit.target", "system.slice", "init.scope",
                     "systemd-journald.service", "etcd.service", "etcd2.service", "fleet.service"):
            self.assertIn("[Unit]\nDescription=", self.sh(f"systemctl cat {unit}"), unit)
        self.assertEqual(self.sh("systemctl is-enabled basic.target"), "static\n")
        self.sh("systemctl add-wants multi-user.target static.service && systemctl set-default graphical.target")
        self.assertEqual(self.sh("systemctl get-default"), "graphical.target\n")
        self.assertIn("Description=Graphical Interface", self.sh("systemctl cat default.target"))

    @proves()
    def test_4_disabling_as_systemctl_253_does(self):
        def disable(unit):
            return self.machine.run("busctl", "--address=unix:path=/run/systemd/private", "call", *MANAGER,
                                    "DisableUnitFilesWithFlagsAndInstallInfo", "ast", "1", unit, "0").stdout
        self.sh("systemctl enable installable")
        self.assertEqual(disable("installable.service"), 'ba(sss) true 1 "unlink" '
                         '"/etc/systemd/system/multi-user.target.wants/installable.service" ""\n')
        self.assertEqual(disable("logs.service"), "ba(sss) false 0\n")

    @proves()
    def test_5_exit_target_powers_off(self):
        self.machine.systemctl("exit")
        self.assertEqual(wait_for(self.machine.last_word, 20, "the power request"), "poweroff")


class PowerCommand(Case):
    """A script that records its arguments stands for the host's systemctl."""

    def request(self, unit_section, status=0):
        """Runs a unit that fails. Returns the unit engine's exit status, its log and the script's arguments."""
        directory = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="qd-power-")))
        (directory / "a.service").write_text(f"[Unit]\n{unit_section}\n[Service]\nExecStart=/bin/false\n")
        script = directory / "record"
        script.write_text(f'#!/bin/sh\necho "$@" >{directory}/arguments\necho "no permission" >&2\nexit {status}\n')
        script.chmod(0o755)
        groups = control_groups.new()
        self.addCleanup(control_groups.remove, groups)
        engine = subprocess.run(
            [program("quarterdeck-unitd"), "--run", directory / "run", "--log", directory / "log", "--kernel-log", "",
             "--stamps", directory / "stamps", "--unit-path", directory, "--target", "a.service",
             "--power-command", script], capture_output=True, text=True, timeout=60, check=False,
            preexec_fn=lambda: control_groups.enter(groups))
        self.assertTrue((directory / "arguments").exists(), engine.stderr)
        return engine.returncode, engine.stderr, (directory / "arguments").read_text().split()[2:]

    @proves()
    def test_requests_become_systemctl_commands(self):
        for section, expected in (("FailureAction=reboot", ["reboot"]), ("FailureAction=exit", ["poweroff"]),
                                  ("FailureAction=reboot-immediate\nRebootArgument=b",
                                   ["--force", "--reboot-argument=b", "reboot"])):
            status, _, arguments = self.request(section)
            self.assertEqual((status, arguments), (0, expected))

    @proves()
    def test_a_refused_request_fails_the_unit_engine_so_that_it_is_restarted(self):
        status, log, _ = self.request("FailureAction=reboot", status=1)
        self.assertEqual(status, 1)
        self.assertIn("reboot failed: no permission", log)


if __name__ == "__main__":
    main()
