# SPDX-License-Identifier: GPL-3.0-or-later
"""Valid units with combined or rarely used options, and the warnings for settings that have no effect."""
import os
import unittest

from qdtest import main, program, proves, wait_for
from unit_machine import MachineCase

SETUP = "mkdir -p /run/source /run/target /var/lib/qd-old/db; touch /var/lib/qd-old/db/kept"


def has_flag(path: str, flag: str) -> str:
    return f"findmnt -no VFS-OPTIONS {path} | tail -1 | grep -w {flag}"


# By name: a command that succeeds under systemd, and the options. path_pairs.py runs them there.
VALID = {
    "ro-bind": ("! touch /run/target/f", "BindPaths=/run/source:/run/target", "ReadOnlyPaths=/run/target"),
    "ro-tmpfs": ("! touch /run/target/f", "TemporaryFileSystem=/run/target", "ReadOnlyPaths=/run/target"),
    "ro-dev-shm": ("test ! -w /dev/shm", "PrivateDevices=yes", "ReadOnlyPaths=/dev"),
    "ro-proc": (has_flag("/proc", "ro"), "ProtectProc=invisible", "ReadOnlyPaths=/proc"),
    "private-dev": ("test ! -w /dev && test -w /dev/shm && echo >/dev/null", "PrivateDevices=yes"),
    "private-dev-log": ("test -S /dev/log", "PrivateDevices=yes",
                        "BindReadOnlyPaths=/run/systemd/journal/socket:/dev/log"),
    "tmpfs-nodev": (has_flag("/run/target", "nodev"), "TemporaryFileSystem=/run/target"),
    "tmpfs-noexec": (has_flag("/run/target", "noexec"), "TemporaryFileSystem=/run/target:noexec"),
    "tmpfs-root": ("test ! -e /etc/passwd", "TemporaryFileSystem=/", "BindReadOnlyPaths=/usr /bin /lib -/lib64"),
    "state-slash": ("test -d /var/lib/qd-shop", "StateDirectory=qd-shop/"),
    "runtime-dot": ("test -d /run/qd-one", "RuntimeDirectory=./qd-one"),
    "dynamic-adopt": ("rm /var/lib/qd-old/db/kept", "DynamicUser=yes", "StateDirectory=qd-old/db"),
    "dynamic-nested": ("touch /var/lib/qd-blog/db/f", "DynamicUser=yes", "StateDirectory=qd-blog qd-blog/db"),
    "dynamic-links": ("touch /var/lib/qd-a/link/f && test $STATE_DIRECTORY = %S/qd-a:%S/qd-a/c:%S/qd-b",
                      "DynamicUser=yes", "StateDirectory=qd-b:qd-a/link qd-a/c qd-a"),
    "filter-errno": ("uname 2>&1 | grep No.such", "SystemCallFilter=@system-service", "SystemCallFilter=~uname:ENOENT"),
    "optional-profile": ("true", "AppArmorProfile=-qd-missing"),
    "io-none": ("true", "IOSchedulingClass=none"),
    "kernel-version": ("true", "[Unit]", 'ConditionKernelVersion=" >= 3"'),
}


def oneshot(command: str, *options: str) -> str:
    """It is active only if the command has run and succeeded."""
    lines = ["[Service]", "Type=oneshot", "RemainAfterExit=yes", f"ExecStart=/bin/sh -c '{command}'", *options]
    return "\n".join(lines) + "\n"


@unittest.skipIf(os.geteuid() != 0, "needs root for mount namespaces")
class UnusualUnits(MachineCase):
    units = {f"{name}.service": oneshot(*parts) for name, parts in VALID.items()}

    def warnings(self, name: str, bus: str = "/run/systemd/private") -> str:
        return self.sh(f"busctl --address=unix:path={bus} get-property org.freedesktop.systemd1 "
                       f"/org/freedesktop/systemd1/unit/{name}_2eservice org.freedesktop.systemd1.Unit Warnings")

    def start(self, name: str, *options: str) -> None:
        self.machine.write_unit(f"{name}.service", oneshot("true", *options))
        self.sh(f"systemctl daemon-reload; systemctl restart {name}")

    @proves()
    def test_valid_units_start_without_a_warning(self) -> None:
        self.sh(f"mountpoint -q /var/lib && {{ {SETUP}; }}")
        for name in VALID:
            with self.subTest(name):
                self.machine.systemctl("start", name)
                log = [entry["MESSAGE"] for entry in self.machine.journal("-u", name)]
                self.assertEqual(self.machine.show(name, "ActiveState"), "active", log)
                self.assertEqual(self.machine.show(name, "Warnings"), "")

    @proves()
    def test_ignored_lines_are_named_until_they_are_corrected(self) -> None:
        self.start("typo", "Nice=5", "Nice=high", "IPAccounting=yes")
        warnings = self.warnings("typo")
        self.assertIn("typo.service:6: Nice priority out of range, ignoring: high", warnings)
        self.assertIn("typo.service:7: IPAccounting= is not supported", warnings)
        self.assertEqual(self.machine.show("typo", "Nice"), "5")

        self.start("typo", "Nice=6")
        self.assertEqual(self.machine.show("typo", "Warnings"), "")

    @proves()
    def test_the_valid_words_of_a_list_apply(self) -> None:
        self.start("list", "PassEnvironment=A 1-2 B")
        self.assertIn("ignoring: 1-2 (expected a variable", self.warnings("list"))
        self.assertLessEqual({"A", "B"}, set(self.machine.show("list", "PassEnvironment").split()))

    @proves()
    def test_a_unit_is_refused_until_a_drop_in_resets_what_cannot_be_applied(self) -> None:
        for number, (line, reset) in enumerate((
                ("RootImage=/srv/no-such.raw", "RootImage="), ("SocketBindDeny=any", "SocketBindDeny="),
                ("PrivatePIDs=yes", "PrivatePIDs=no"), ("ProtectSystem=stirct", "ProtectSystem=full"),
                ("ReadOnlyPaths=/usr relative", "ReadOnlyPaths="), ("IPAddressDeny=10.0.0.0/33", "IPAddressDeny="))):
            with self.subTest(line):
                name = f"refused{number}"
                self.machine.write_unit(f"{name}.service", oneshot(f"touch /run/{name}", line))
                refusal = self.machine.systemctl("start", name)
                self.assertNotEqual(refusal.returncode, 0)
                self.assertRegex(refusal.stderr, f"bad unit file setting: {line.split('=')[0]}= .* refuses the unit")
                self.sh(f"test ! -e /run/{name}")

                self.machine.write_unit(f"{name}.service.d/reset.conf", f"[Service]\n{reset}\n")
                self.sh(f"systemctl daemon-reload && systemctl start {name} && test -e /run/{name}")

    @proves()
    def test_a_running_unit_outlasts_the_refusal_of_its_file(self) -> None:
        self.machine.write_unit("old.service", "[Service]\nExecStart=/bin/sleep 1000\n")
        self.sh("systemctl start old")
        pid = self.machine.show("old", "MainPID")
        self.machine.write_unit("old.service", "[Service]\nExecStart=/bin/sleep 1000\nRootImage=/srv/a.raw\n")
        self.restart_engine()  # as in an upgrade
        self.assertEqual([self.machine.show("old", name) for name in ("LoadState", "ActiveState", "MainPID")],
                         ["bad-setting", "active", pid])
        self.assertIn("old.service RootImage= is not supported", self.sh(
            "busctl --address=unix:path=/run/systemd/private call org.freedesktop.systemd1 /org/freedesktop/systemd1 "
            "org.freedesktop.systemd1.Manager ListUnenforcedSettings"))
        self.sh("systemctl stop old")

    @proves()
    def test_a_setting_that_another_overrules_is_named_for_that_run(self) -> None:
        self.start("both", "ReadOnlyPaths=/usr", "ReadWritePaths=/usr")
        message = "ReadWritePaths= has no effect on /usr, because of ReadOnlyPaths=."
        self.assertIn(message, self.warnings("both"))
        self.machine.await_message("both", f"both.service: {message}")

        self.start("both", "ReadOnlyPaths=/usr")
        self.assertEqual(self.machine.show("both", "Warnings"), "")

    @proves()
    def test_a_limit_above_the_kernels_maximum_is_named(self) -> None:
        self.start("files", "LimitNOFILE=4000000000")
        self.assertIn("LimitNOFILE= cannot be applied on this machine", self.warnings("files"))

    @proves()
    def test_without_the_right_to_create_namespaces_a_unit_starts_and_names_its_settings(self) -> None:
        settings = ("PrivateNetwork=", "ProtectHostname=", "ProtectHome=", "ProtectSystem=")
        self.machine.write_unit("inner/weak.service", oneshot("true", *(setting + "yes" for setting in settings)))
        self.machine.write_unit("engine.service", (
            "[Service]\nCapabilityBoundingSet=~CAP_SYS_ADMIN\nDelegate=yes\nRuntimeDirectory=inner\n"
            f"ExecStart={program('quarterdeck-unitd')} --run /run/inner --log /run/inner --target weak.service "
            "--private-socket /run/inner/bus --unit-path /etc/systemd/system/inner\n"))
        self.sh("systemctl start engine")
        self.addCleanup(self.sh, "systemctl stop engine")

        state = ("busctl --address=unix:path=/run/inner/bus get-property org.freedesktop.systemd1 "
                 "/org/freedesktop/systemd1/unit/weak_2eservice org.freedesktop.systemd1.Unit ActiveState || true")
        wait_for(lambda: self.sh(state) == 's "active"\n', 20, "the unit to start")
        warnings = self.warnings("weak", "/run/inner/bus")
        for setting in settings:
            self.assertRegex(warnings, setting + r"[\w=, ]* cannot be applied on this machine")


if __name__ == "__main__":
    main()
