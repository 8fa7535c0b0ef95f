# SPDX-License-Identifier: GPL-3.0-or-later
"""Unit files, drop-ins and environment files with bad quoting, other encodings and excessive size."""
import os
import time
from pathlib import Path

from qdtest import main, program, proves, time_bound, wait_for
from unit_machine import MachineCase

ONESHOT = "[Service]\nType=oneshot\nRemainAfterExit=yes\n"
TRUE = ONESHOT + "ExecStart=/bin/true\n"
UTF16 = "File is encoded in UTF-16; convert it to UTF-8"
UTF16_CODECS = ("utf-16", "utf-16-le", "utf-16-be")


def windows_text(text):
    return text.replace("\n", "\r\n").encode("utf-8-sig")


class UnitFileInput(MachineCase):
    def write(self, name, content):
        """Writes to the unit directory. Returns the path."""
        path = Path(self.machine.write_unit(name, ""))
        path.write_bytes(content if isinstance(content, bytes) else content.encode())
        return path

    def await_log(self, unit, text):
        wait_for(lambda: text in self.sh(f"journalctl -u {unit} -o cat"), 10, f'"{text}" in the journal of {unit}')

    def verify(self, name, content):
        return self.machine.run(program("quarterdeck-unitd"), "--verify", self.write(name, content))

    @proves()
    def test_a_broken_optional_command_is_dropped_with_a_warning(self):
        broken = '-/bin/sh -c "echo bye'
        for step in ("Condition", "StartPre", "Start", "StartPost", "Reload", "Stop", "StopPost"):
            unit = f"optional-{step}.service"
            self.write(unit, f"{TRUE}Exec{step}={broken}\n")
            self.sh(f"systemctl start {unit}")
            self.await_log(unit, f"{unit}:5] Unbalanced quoting, ignoring: {broken}")
            self.assertNotIn("/bin/sh", self.machine.show(unit, f"Exec{step}"))
        socket = self.verify("optional-Stop.socket", f"[Socket]\nListenStream=/run/a\nExecStopPre={broken}\n")
        self.assertEqual(socket.returncode, 0)
        self.assertIn(":3: Unbalanced quoting, ignoring", socket.stderr)

    @proves()
    def test_commands_before_the_broken_one_are_kept(self):
        """systemd 252 does the same with each of these lines."""
        for number, broken in enumerate(('-/bin/b "x', "-relative/b", "-/bin/b %Z", '-"/bin/b')):
            unit = f"partial-{number}.service"
            self.write(unit, f"{TRUE}ExecStop=/bin/first ; {broken} ; /bin/last\n")
            commands = self.machine.show(unit, "ExecStop")
            self.assertEqual((commands.count("path="), commands.count("path=/bin/first")), (1, 1), broken)
            self.await_log(unit, ", ignoring: /bin/first")

    @proves()
    def test_a_broken_required_command_refuses_the_unit(self):
        self.write("required.service", f'{TRUE}ExecStopPost=/bin/sh -c "echo bye\n')
        self.assertEqual(self.machine.show("required.service", "LoadState"), "bad-setting")

    @proves()
    def test_byte_order_marks_and_crlf_are_accepted(self):
        variables = self.write("windows.env", windows_text("FIRST=1\nSECOND=a\\\nb\n"))
        self.write("windows.service.d/more.conf", windows_text("[Service]\nEnvironment=THIRD=3\n"))
        self.write("windows.service", windows_text(
            f"{ONESHOT}EnvironmentFile={variables}\nExecStart=/bin/echo \\\n<${{FIRST}}|${{SECOND}}|${{THIRD}}>\n"))
        self.sh("systemctl start windows")
        self.await_log("windows", "<1|ab|3>")
        self.assertEqual(self.machine.show("windows", "ActiveState"), "active")

    @proves()
    def test_utf16_is_named_as_the_cause(self):
        for codec in UTF16_CODECS:
            self.write(f"{codec}.service", TRUE.encode(codec))
            self.assertIn(UTF16, self.machine.show(f"{codec}.service", "LoadError"))
            self.write(f"drop-in.{codec}.service.d/more.conf", "[Service]\nNice=5\n".encode(codec))
            self.assertIn(f"more.conf:1: {UTF16}", self.verify(f"drop-in.{codec}.service", TRUE).stderr)
        variables = self.write("utf16.env", "A=1\n".encode("utf-16"))
        for name, prefix, status in (("needs-env", "", 1), ("wants-env", "-", 0)):
            self.write(f"{name}.service", f"{TRUE}EnvironmentFile={prefix}{variables}\n")
            self.assertEqual(self.machine.systemctl("start", name).returncode, status)
            self.await_log(name, f"{variables}: {UTF16}")

    @proves()
    def test_limits_are_checked_first(self):
        def huge(name):
            path = self.write(name, TRUE)
            os.truncate(path, 2 << 30)  # sparse
            return path
        huge("huge.service")
        huge("huge-drop-in.service.d/more.conf")
        self.write("huge-drop-in.service", TRUE)
        self.write("lines.service", TRUE + "x\n" * 1_000_000)
        self.write("sections.service", TRUE + "".join(f"[X-{number}]\n" for number in range(40_000)))
        for unit, reason in (("huge", "the limit is 4 MiB"), ("huge-drop-in", "more.conf is too large"),
                             ("lines", "more than 50000 lines"), ("sections", "more than 256 sections")):
            began = time.monotonic()
            self.assertIn(reason, self.machine.show(unit, "LoadError"))
            with time_bound():
                self.assertLess(time.monotonic() - began, 1, unit)
        self.write("huge-env.service", f"{TRUE}EnvironmentFile={huge('huge.env')}\n")
        self.assertEqual(self.machine.systemctl("start", "huge-env").returncode, 1)
        self.await_log("huge-env", "huge.env is too large; the limit is 4 MiB")

    @proves()
    def test_continued_lines_take_linear_time(self):
        self.write("continued.service", TRUE + "X-Long=" + "0123456789abcdef\\\n" * 45_000 + "end\n")
        began = time.monotonic()
        self.assertEqual(self.machine.show("continued", "LoadState"), "loaded")
        with time_bound():
            self.assertLess(time.monotonic() - began, 1)


if __name__ == "__main__":
    main()
