# SPDX-License-Identifier: GPL-3.0-or-later
"""quarterdeck-unitd --verify and Debian's `systemd-analyze verify`: the same files, silent or not, right or not."""
import glob
import os
import re
import subprocess
import tempfile

from qdtest import Case, main, program, proves

# Each file, and how systemd 252 and we speak of it: nothing, words, or a refusal.
SILENT, NOTES, FATAL = "silent", "notes", "fatal"
SERVICE = "[Service]\nExecStart=/bin/true\n"
FILES = {
    "good.service": ("[Unit]\nDescription=x\n" + SERVICE, SILENT),
    "sshd.socket": ("[Unit]\nDescription=ssh\n[Socket]\nListenStream=22\nAccept=yes\n[Install]\nWantedBy=sockets.target\n",
                    SILENT),
    "sshd@.service": ("[Service]\nExecStart=-/bin/true -i\nStandardInput=socket\n", SILENT),
    "day.timer": ("[Timer]\nOnCalendar=daily\nUnit=good.service\n", SILENT),
    "limited.service": (SERVICE + "MemoryMax=50%\nCPUQuota=20%\nDeviceAllow=/dev/null rw\n", SILENT),
    "own.service": (SERVICE + "[X-Own]\nx=1\n", SILENT),
    "unknown.service": (SERVICE + "Foo=1\n", NOTES),
    "section.service": (SERVICE + "[Bogus]\nx=1\n", NOTES),
    "word.service": (SERVICE + "Restart=bogus\n", NOTES),
    "memory.service": (SERVICE + "MemoryMax=x\n", NOTES),
    "typo.service": (SERVICE + "ProtectSystem=stirct\n", NOTES),
    "group.service": (SERVICE + "SystemCallFilter=~@privilged\n", NOTES),
    "absolute.service": (SERVICE + "StateDirectory=/abs\n", NOTES),
    "slash.service": (SERVICE + "StateDirectory=shop/\n", SILENT),
    "pre.service": (SERVICE + "ExecStopPre=/bin/true\n", NOTES),
    "quoted.service": (SERVICE + 'ExecStop="/usr/bin/docker stop busybox1"\n', FATAL),
    "relative.service": ("[Service]\nExecStart=bin/true x\nExecStop=/bin/true\n", FATAL),
    "empty.service": ("[Service]\nType=oneshot\n", FATAL),
    "two.service": (SERVICE + "ExecStart=/bin/true\n", FATAL),
    "needs.service": ("[Unit]\nRequires=missing.service\n" + SERVICE, FATAL),
    "lonely.socket": ("[Socket]\nListenStream=22\n", FATAL),
    "wrong.timer": ("[Timer]\nOnCalendar=bad\n", FATAL),
}
# systemd only warns, and runs these without the setting.
REFUSED_ONLY_HERE = {"typo.service", "absolute.service"}
# Of the lines some are systemd's to the letter.
LINES = {
    "quoted.service": ["quoted.service: Command /usr/bin/docker stop busybox1 is not executable: No such file or directory"],
    "needs.service": ["needs.service: Failed to create needs.service/start: Unit missing.service not found."],
    "lonely.socket": ["lonely.socket: service lonely.service not loaded, socket cannot be started."],
}


class Verify(Case):
    @classmethod
    def setUpClass(cls):
        cls.folder = tempfile.TemporaryDirectory(prefix="qd-verify-")
        for name, (text, _) in FILES.items():
            with open(os.path.join(cls.folder.name, name), "w", encoding="utf-8") as file:
                file.write(text)

    @classmethod
    def tearDownClass(cls):
        cls.folder.cleanup()

    def ask(self, *command):
        done = subprocess.run(command, cwd=self.folder.name, capture_output=True, text=True, timeout=30, check=False)
        lines = done.stderr.splitlines()
        verdict = FATAL if done.returncode else NOTES if lines else SILENT
        self.assertEqual(done.stdout, "")
        self.assertIn(done.returncode, (0, 1))
        return verdict, lines

    @proves("S149")
    def test_silent_when_right_messages_when_wrong(self):
        for name, (_, wanted) in FILES.items():
            path = os.path.join(self.folder.name, name)
            with self.subTest(name):
                reference, theirs = self.ask("systemd-analyze", "verify", path)
                self.assertEqual(reference, wanted, theirs)
                ours, lines = self.ask(program("quarterdeck-unitd"), "--verify", path)
                self.assertEqual(ours, FATAL if name in REFUSED_ONLY_HERE else wanted, (lines, theirs))
                for line in LINES.get(name, []):
                    self.assertIn(line.format(dir=self.folder.name), lines)
                    self.assertIn(line.format(dir=self.folder.name), theirs)

    @proves()
    def test_every_invalid_value_that_systemd_names_is_named(self) -> None:
        items = subprocess.check_output(["/lib/systemd/systemd", "--dump-configuration-items"], text=True)
        sections = dict(re.findall(r"^\[(\w+)\]\n((?:.+\n)+)", items, re.MULTILINE))
        seen: set[str] = set()
        for section in ("Unit", "Service", "Socket", "Mount", "Automount", "Swap", "Timer", "Path"):
            lines = sorted(set(sections[section].splitlines()) - seen)  # four sections share most options
            seen.update(lines)
            names = [line.split("=")[0] for line in lines]
            # systemd stops reading at a line that refuses the unit, so each option has its own file.
            suffix = "service" if section == "Unit" else section.lower()
            paths = [os.path.join(self.folder.name, f"{section}{name}.{suffix}") for name in names]
            for name, path in zip(names, paths):
                with open(path, "w", encoding="utf-8") as file:
                    file.write(f"[{section}]\n{name}=wrong\n")

            def named(*command: str) -> set[str]:
                return set(re.findall(r"/(\w+)\.\w+:2: ", "\n".join(self.ask(*command, *paths)[1])))
            with self.subTest(section):
                theirs = named("systemd-analyze", "verify", "--man=no")
                self.assertTrue(theirs)
                self.assertEqual(theirs - named(program("quarterdeck-unitd"), "--verify"), set())

    @proves()
    def test_several_files_and_none(self):
        names = [os.path.join(self.folder.name, name) for name in ("good.service", "quoted.service", "unknown.service")]
        verdict, lines = self.ask(program("quarterdeck-unitd"), "--verify", *names)
        self.assertEqual(verdict, FATAL)
        self.assertEqual(len(lines), 2)
        verdict, lines = self.ask(program("quarterdeck-unitd"), "--verify", "/nowhere/none.service")
        self.assertEqual((verdict, lines), (FATAL, ["Failed to load /nowhere/none.service: No such file or directory"]))

    @proves()
    def test_no_unit_of_this_machines_packages_is_refused(self) -> None:
        paths = [path for kind in ("service", "socket", "slice", "mount")
                 for path in glob.glob(f"/lib/systemd/system/*.{kind}")]
        self.assertGreater(len(paths), 50)
        _, lines = self.ask(program("quarterdeck-unitd"), "--verify", *paths)
        self.assertEqual([line for line in lines if "refuses the unit" in line], [])


if __name__ == "__main__":
    main()
