# SPDX-License-Identifier: GPL-3.0-or-later
"""One node's own units, asked for through another: live rows, jobs and what they wait for, verbs, a lost node."""
import fcntl
import hashlib
import json
import os
import pty
import re
import struct
import subprocess
import termios

from local_cluster import LocalCluster
from qdctl_case import CANNOT_REACH, DONE, FAILED, Background, QdctlCase
from qdtest import main, program, proves, wait_for

FIRST = "[Unit]\nDescription=Takes its time\n[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/cat {gate}\n"
SECOND = "[Unit]\nAfter=slow.service\n[Service]\nExecStart=/bin/sleep 1000\n[Install]\nWantedBy=multi-user.target\n"
BROKEN = "[Service]\nType=oneshot\nExecStart=/bin/false\n"
TIMER = "[Timer]\nOnActiveSec=1h\nUnit=later.service\n"
RUN = """
const ended = cluster.engine('{node}').run(['sh', '-c', 'yes ä€ | head -c 600000; exit 3'], {{settings: 'CollectMode=inactive-or-failed'}});
print(ended.result + ' ' + ended.status + ', ' + ended.out.length + ' characters');
"""
TWINS = """
const engine = cluster.engine('{node}');
const text = '[Service]\\nExecStart=/bin/sleep 1000\\n[Install]\\nWantedBy=multi-user.target\\n';
print(engine.check('made.service', text, true).length + ' wrong');
engine.edit('made.service', text, true);
print(engine.check('made.service', '[Service]\\nNice=much\\n').map(function (one) {{ return one.line; }}));
engine.enable('made.service');
const last = engine.why('made.service').slice(-1)[0];
print(last.from, last.kind, last.to);
engine.disable('made.service');
const startup = engine.startup();
print(startup.goal, startup.items.some(function (bar) {{ return bar.critical; }}));
"""
WATCH = """
const engine = cluster.engine('{node}');
const live = engine.on('nodeUnits', function (change) {{
    (change.rows || change.reset || []).forEach(function (row) {{
        if (row.name === 'later.service')
            print(row.name + ' ' + row.activeState);
    }});
}});
"""


class NodeUnits(QdctlCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = LocalCluster(2, "127.0.0.171").start()
        cls.other = max(row["name"] for row in json.loads(cls.cluster.ctl("node", "list", "--json").stdout)["items"])
        cls.number = int(cls.other.rsplit("-", 1)[1])

    @classmethod
    def tearDownClass(cls):
        cls.cluster.stop()

    def systemctl(self, status, *words):
        return self.expect(status, "systemctl", *words, "--node", self.other)

    def install(self, name, text):
        """A unit file on the other node that fleet knows nothing of."""
        script = f"mkdir -p /etc/systemd/system; cat > /etc/systemd/system/{name} <<'END'\n{text}\nEND"
        self.cluster.in_node(self.number, "sh", "-c", script)

    def reload(self):
        self.cluster.in_node(self.number, "systemctl", "daemon-reload")

    def rows(self, *words):
        return {row["name"]: row
                for row in json.loads(self.systemctl(DONE, "list-units", *words, "--json").stdout)["items"]}

    def await_row(self, name, **wanted):
        """Until the unit's row says so: an agent hears of what its engine has done a moment later."""
        def told():
            row = self.rows("--all").get(name, {})
            return all(row.get(key) == value for key, value in wanted.items())
        wait_for(told, 10, f"{name} with {wanted}")

    def await_timer(self, name, triggers):
        """Until the list says what it starts, and when."""
        def told():
            rows = json.loads(self.systemctl(DONE, "list-timers", "--json").stdout)["items"]
            return [row for row in rows if row["name"] == name and row["triggers"] == [triggers] and row["nextElapse"]]
        wait_for(told, 10, f"{name}, which is due")

    def jobs(self):
        return {row["unit"]: row for row in json.loads(self.systemctl(DONE, "list-jobs", "--json").stdout)["items"]}

    @proves("K1")
    def test_1_units_of_another_node_are_listed_and_driven(self):
        self.install("later.service", SECOND)
        self.reload()
        self.await_row("later.service", fileState="disabled")
        self.systemctl(DONE, "start", "later")
        self.await_row("later.service", activeState="active", subState="running")
        wait_for(lambda: self.rows()["later.service"]["mainPid"] > 0, 10, "the main process")
        shown = self.systemctl(DONE, "status", "later").stdout
        self.assertIn("active (running) since", shown)
        self.assertIn("/bin/sleep 1000", shown)
        changes = self.systemctl(DONE, "enable", "later").stdout
        self.assertIn("multi-user.target.wants/later.service", changes)
        self.await_row("later.service", fileState="enabled")
        self.systemctl(DONE, "disable", "later")
        self.systemctl(DONE, "stop", "later")
        wait_for(lambda: "later.service" not in self.rows(), 10, "no row of what is at rest")
        theirs = self.cluster.in_node(self.number, "systemctl", "get-default").stdout
        self.assertEqual(self.systemctl(DONE, "get-default").stdout, theirs)
        # Only on that node: fleet has not been asked, and the first node has no such unit.
        self.assertIn("not be found", self.expect(FAILED, "systemctl", "status", "later", "--node",
                                                  self.first()).stderr)

    def first(self):
        names = [row["name"] for row in json.loads(self.cluster.ctl("node", "list", "--json").stdout)["items"]]
        return next(name for name in names if name != self.other)

    @proves()
    def test_2_a_job_says_what_it_waits_for(self):
        gate = "/run/gate"
        self.cluster.in_node(self.number, "mkfifo", gate)
        self.install("slow.service", FIRST.format(gate=gate))
        self.install("later.service", SECOND)
        self.reload()
        self.systemctl(DONE, "start", "slow", "--no-block")
        self.systemctl(DONE, "start", "later", "--no-block")
        wait_for(lambda: self.jobs().get("later.service", {}).get("waitsFor") == ["slow.service"], 10,
                 "what later.service waits for")
        self.assertEqual(self.jobs()["slow.service"]["state"], "running")
        self.await_row("later.service", job="start")
        # systemctl sees the same.
        waiting = self.cluster.in_node(self.number, "systemctl", "list-jobs", "--before").stdout
        self.assertIn("slow.service", waiting.split("later.service", 1)[1])
        self.systemctl(DONE, "cancel", self.jobs()["later.service"]["id"])
        wait_for(lambda: "later.service" not in self.jobs(), 10, "the job to be gone")
        self.systemctl(DONE, "start", "later", "--no-block")
        self.cluster.in_node(self.number, "sh", "-c", f"echo go > {gate}")
        wait_for(lambda: self.rows().get("later.service", {}).get("activeState") == "active", 10, "later.service")
        wait_for(lambda: self.jobs() == {}, 10, "no job any more")
        self.systemctl(DONE, "stop", "later", "slow")

    @proves()
    def test_3_a_job_that_fails_is_a_failure_and_is_forgotten_when_asked(self):
        self.install("broken.service", BROKEN)
        self.reload()
        self.assertIn("failed", self.systemctl(FAILED, "start", "broken").stderr)
        wait_for(lambda: "broken.service" in self.rows("--state", "failed"), 10, "its row among the failed")
        self.systemctl(DONE, "reset-failed", "broken")
        wait_for(lambda: "broken.service" not in self.rows(), 10, "the failure to be forgotten")
        self.assertIn("not found", self.systemctl(FAILED, "start", "nosuch").stderr)

    @proves()
    def test_4_a_timer_says_when_it_is_due(self):
        self.install("tick.timer", TIMER)
        self.install("later.service", SECOND)
        self.reload()
        self.systemctl(DONE, "start", "tick.timer")
        self.await_timer("tick.timer", "later.service")
        self.systemctl(DONE, "stop", "tick.timer")

    @proves()
    def test_4a_submission_and_status_name_the_settings_without_effect(self) -> None:
        path = os.path.join(self.folder(), "typo.service")
        with open(path, "w", encoding="utf-8") as file:
            file.write("[Service]\nExecStart=/bin/sleep 1000\nSyslogLevel=loud\nIPAccounting=yes\n"
                       f"[X-Fleet]\nMachineID={self.cluster.in_node(self.number, 'cat', '/etc/machine-id').stdout}")
        outputs = [self.expect(DONE, "fleet", "submit", path).stderr,
                   self.expect(DONE, "unit", "submit", "--replace", path).stderr]
        self.addCleanup(self.expect, DONE, "fleet", "destroy", "typo.service")
        self.expect(DONE, "unit", "start", "typo.service")
        for status in (self.expect(DONE, "unit", "status", "typo"), self.systemctl(DONE, "status", "typo")):
            outputs.append("".join(re.findall(r"^ +Warning: .*", status.stdout, re.MULTILINE)))
        for output in outputs:
            self.assertIn("Failed to parse SyslogLevel=, ignoring: loud", output)
            self.assertIn("IPAccounting= is not supported", output)

    @proves()
    def test_4b_why_a_unit_is_here(self):
        self.install("later.service", SECOND)
        self.systemctl(DONE, "enable", "later")
        self.reload()
        goal = self.systemctl(DONE, "get-default").stdout.strip()
        tree = self.systemctl(DONE, "list-dependencies").stdout
        self.assertEqual(tree.splitlines()[0], goal)  # default.target is but a link to it
        self.assertIn("later.service", tree)
        why = self.systemctl(DONE, "list-dependencies", "later", "--why").stdout
        self.assertEqual(why.splitlines()[-1], "multi-user.target Wants later.service")
        self.assertEqual(json.loads(self.systemctl(DONE, "startup", "--json").stdout)["goal"], goal)
        self.systemctl(DONE, "disable", "later")
        self.reload()
        # Also of one that the engine has forgotten meanwhile.
        self.assertIn("sysinit.target", self.systemctl(DONE, "list-dependencies", "later").stdout)
        self.assertIn("not be found", self.systemctl(FAILED, "list-dependencies", "nosuch").stderr)

    def script(self, text):
        path = os.path.join(self.folder(), "script.js")
        with open(path, "w", encoding="utf-8") as file:
            file.write(text.format(node=self.other))
        return path

    @proves()
    def test_4c_a_script_sees_what_the_window_shows(self):
        goal = self.systemctl(DONE, "get-default").stdout.strip()
        self.assertEqual(self.expect(DONE, "run", self.script(TWINS)).stdout.splitlines(),
                         ["0 wrong", "[2]", "multi-user.target Wants made.service", f"{goal} true"])

    @proves()
    def test_4d_other_names_and_templates_are_answered_as_by_systemctl(self):
        self.install("web@.service", SECOND)
        self.reload()
        self.await_row("web@.service", fileState="disabled")
        self.assertIn("web@.service.d/override.conf", self.ctl(
            "systemctl", "edit", "web@.service", "--node", self.other, "--file", "-", input="[Service]\nNice=5\n").stdout)
        for line in ("cat web@.service", "is-enabled web@.service", "is-enabled web@1.service", "is-active default.target",
                     "is-active web@1.service"):
            theirs = self.cluster.in_node(self.number, "systemctl", *line.split(), check=False)
            ours = self.ctl("systemctl", *line.split(), "--node", self.other)
            self.assertEqual((ours.stdout, ours.returncode == 0), (theirs.stdout, theirs.returncode == 0), line)
        self.assertIn("{ /bin/sleep ; /bin/sleep 1000 ; no ;", self.systemctl(DONE, "show", "web@1", "-p", "ExecStart").stdout)

    @proves()
    def test_4e_a_mask_is_not_written_over_and_what_has_lost_its_file_is_shown(self):
        self.systemctl(DONE, "mask", "hidden")
        refused = self.ctl("systemctl", "edit", "hidden", "--full", "--node", self.other, "--file", "-", input=BROKEN)
        self.assertIn("is masked", refused.stderr)
        self.assertEqual(self.ctl("systemctl", "is-enabled", "hidden", "--node", self.other).stdout, "masked\n")
        self.install("orphan.service", SECOND)
        self.systemctl(DONE, "start", "orphan")
        self.cluster.in_node(self.number, "rm", "/etc/systemd/system/orphan.service")
        self.reload()
        self.assertIn("active (running)", self.systemctl(DONE, "status", "orphan").stdout)
        self.systemctl(DONE, "stop", "orphan")

    @proves()
    def test_5_a_unit_is_measured_overridden_and_signalled(self):
        self.install("later.service", SECOND)
        self.reload()
        self.systemctl(DONE, "start", "later")
        self.await_row("later.service", activeState="active")
        wait_for(lambda: self.rows()["later.service"]["mainPid"] > 0, 10, "the main process")
        pid = self.rows()["later.service"]["mainPid"]
        used = json.loads(self.systemctl(DONE, "status", "later", "--json").stdout)
        self.assertEqual([(row["pid"], row["user"]) for row in used["processes"]], [(pid, "root")])
        self.assertGreater(used["use"]["memory"], 0)
        top = self.expect(DONE, "top", "--processes", "--count", "1", "--json", "--node", self.other)
        self.assertIn(pid, [row["pid"] for row in json.loads(top.stdout)["items"]])

        path = os.path.join(self.folder(), "override")
        with open(path, "w", encoding="utf-8") as file:
            file.write("[Unit]\nDescription=Overridden from afar\n")
        self.assertIn("override.conf", self.systemctl(DONE, "edit", "later", "--file", path).stdout)
        self.await_row("later.service", description="Overridden from afar")
        shown = self.cluster.in_node(self.number, "systemctl", "cat", "later").stdout
        self.assertEqual(self.systemctl(DONE, "cat", "later").stdout, shown)
        self.assertIn("Overridden from afar", shown)
        self.assertIn("unlink", self.systemctl(DONE, "revert", "later").stdout)
        self.assertNotIn("Overridden", self.cluster.in_node(self.number, "systemctl", "cat", "later").stdout)

        self.assertIn("has no process 1", self.systemctl(FAILED, "kill", "later", "--pid", "1").stderr)
        self.systemctl(DONE, "kill", "later", "--pid", str(pid))
        wait_for(lambda: "later.service" not in self.rows(), 10, "its end")

    def at_a_terminal(self, *words):
        """Runs qdctl at a terminal, says who it is when it asks for a name; its exit status and what is on the screen."""
        person, line = pty.openpty()
        fcntl.ioctl(line, termios.TIOCSWINSZ, struct.pack("HHHH", 31, 97, 0, 0))
        with subprocess.Popen([program("qdctl"), "--config", os.path.join(self.cluster.dir, "console"), *words], stdin=line,
                              stdout=line, stderr=line, start_new_session=True) as run:
            os.close(line)
            screen, has_answered = b"", False
            while True:
                try:
                    screen += os.read(person, 4096)
                except OSError:  # nobody else has it open
                    break
                if b"\nname\r\n" in screen and not has_answered:  # qdctl's own words may stand behind it
                    has_answered = True
                    os.write(person, b"somebody\r")
        os.close(person)
        return run.returncode, screen.decode()

    def shell(self, *options):
        """Starts `qdctl node shell` on a terminal of 31 by 101; gives the process, `expect` and the terminal."""
        terminal, line = pty.openpty()
        self.addCleanup(os.close, terminal)
        fcntl.ioctl(line, termios.TIOCSWINSZ, struct.pack("HHHH", 31, 101, 0, 0))
        process = subprocess.Popen(
            [program("qdctl"), "--config", os.path.join(self.cluster.dir, "console"), "node", "shell",
             self.other, *options], stdin=line, stdout=line, stderr=line, start_new_session=True)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        os.close(line)
        screen = bytearray()

        def expect(pattern):
            while not re.search(pattern, screen):
                try:
                    screen.extend(os.read(terminal, 4096))
                except OSError:
                    self.fail(f"no {pattern} in {screen}")
        return process, expect, terminal

    @proves()
    def test_5a_an_admin_gets_a_shell_on_a_node_and_inside_a_unit(self):
        def shells():
            return re.findall(r"shell-\w+\.service", self.systemctl(DONE, "list-units", "--all").stdout)

        process, expect, terminal = self.shell()
        expect(rb"[#$] $")
        os.write(terminal, b"echo $(stty size) $HOME; exit 7\r")
        expect(rb"31 101 /root\r")
        self.assertEqual(process.wait(), 7)

        self.expect(DONE, "systemd-run", "--node", self.other, "--unit", "private", "--uid", "nobody", "-p",
                    "PrivateTmp=yes", "-p", "Type=exec", "sh", "-c", "echo its-own >/tmp/mark; exec sleep 1000")
        process, expect, terminal = self.shell("--unit", "private.service")
        expect(rb"[#$] $")
        os.write(terminal, b"until test -s /tmp/mark; do sleep 0.1; done; echo $(id -un) $(cat /tmp/mark)\r")
        expect(rb"nobody its-own\r")
        self.assertTrue(shells())
        process.kill()
        wait_for(lambda: not shells(), 15, "the shell to end with its connection")
        self.systemctl(DONE, "stop", "private")

        process, expect, _ = self.shell("--unit", "private.service")
        expect(rb"not running on this node")
        self.assertEqual(process.wait(), FAILED)
        wait_for(lambda: "node.shell" in self.expect(DONE, "audit").stdout, 15, "the audit record")

    @proves()
    def test_5b_a_command_runs_there_as_a_unit_of_its_own(self):
        def run(status, *words):
            return self.expect(status, "systemd-run", "--node", self.other, *words)

        ended = self.ctl("systemd-run", "--node", self.other, "--unit", "afar", "--pipe", "--uid", "nobody",
                         "sh", "-c", "id -un; echo wrong >&2; exit 7")
        self.assertEqual((ended.returncode, ended.stdout), (7, "nobody\n"), ended.stderr)
        # What the command says may come first.
        self.assertRegex(ended.stderr, r"(?m)^Running as unit: afar\.service\n(.*\n)*Finished with result: exit-code after ")
        self.assertIn("wrong\n", ended.stderr)
        self.systemctl(DONE, "reset-failed", "afar")
        numbers = "".join(f"{n}\n" for n in range(1, 200001))  # more than any buffer on its way
        self.assertEqual(run(DONE, "-q", "--pipe", "seq", "200000").stdout, numbers)
        self.assertIn('Program "nosuch" not found', run(FAILED, "nosuch").stderr)
        # What comes on stdin goes there, to its end; who does not read it is not waited for.
        for text, command, said in ((numbers, "md5sum", hashlib.md5(numbers.encode()).hexdigest() + "  -\n"),
                                    ("", "wc -c", "0\n"), (numbers, "head -n 1", "1\n"), ("b\na\n", "sort", "a\nb\n")):
            heard = self.ctl("systemd-run", "--node", self.other, "-q", "--pipe", *command.split(), input=text)
            self.assertEqual((heard.returncode, heard.stdout), (DONE, said), heard.stderr)
        self.assertIn("requires a local terminal", self.ctl("systemd-run", "--node", self.other, "-t", "true", input="").stderr)
        status, text = self.at_a_terminal("systemd-run", "--node", self.other, "-t", "sh", "-c",
                                          "stty size; echo name; read name; tty >/dev/null && echo $name is here; exit 3")
        self.assertEqual(status, 3, text)
        self.assertIn("31 97\r\n", text)
        self.assertIn("somebody is here\r\n", text)
        self.assertEqual(self.expect(DONE, "run", self.script(RUN)).stdout, "exit-code 3, 300000 characters\n")

        run(DONE, "--unit", "long", "sleep", "1000")
        self.systemctl(DONE, "set-property", "long", "MemoryMax=200M", "CPUWeight=50")
        shown = self.cluster.in_node(self.number, "systemctl", "show", "-P", "MemoryMax", "-P", "CPUWeight", "long").stdout
        self.assertEqual(sorted(shown.split()), ["209715200", "50"])
        self.assertIn('Invalid value "much" for MemoryMax',
                      self.systemctl(FAILED, "set-property", "long", "MemoryMax=much").stderr)
        self.systemctl(DONE, "stop", "long")
        run(DONE, "--unit", "tomorrow", "--on-active", "1day", "true")
        self.await_timer("tomorrow.timer", "tomorrow.service")
        self.systemctl(DONE, "stop", "tomorrow.timer")

    @proves()
    def test_5c_closed_journals_are_removed(self):
        def closed():
            files = self.cluster.in_node(self.number, "sh", "-c", "ls /var/log/journal/*").stdout.split()
            return [name for name in files if name.endswith(".journal") and "@" in name and "unitd" not in name]

        for name in ("first", "second"):
            self.expect(DONE, "systemd-run", "--node", self.other, "--unit", name, "--wait", "true")
            wait_for(lambda unit=name: unit in self.expect(DONE, "journal", "-u", unit, "--node", self.other).stdout, 10,
                     "an entry in the file")
            self.expect(DONE, "journal", "--rotate", "--node", self.other)
        self.assertGreaterEqual(len(closed()), 2)
        self.assertIn("pass --yes", self.expect(FAILED, "journal", "--vacuum-files", "1", "--node", self.other).stderr)
        self.assertRegex(self.expect(DONE, "journal", "--vacuum-files", "1", "--yes", "--node", self.other).stdout,
                         rf"^{self.other}: freed [\d.]+[KM] of archived journals\.\n$")
        self.assertEqual(len(closed()), 1)

    @proves()
    def test_6_a_script_hears_of_each_change_and_of_a_node_that_comes_back(self):
        self.install("later.service", SECOND)
        self.reload()
        watch = Background(self.cluster, "run", self.script(WATCH))
        try:
            wait_for(lambda: "later.service inactive" in watch.lines(), 15, "the first rows")
            self.cluster.in_node(self.number, "systemctl", "start", "later")
            watch.await_line("later.service active")
            self.cluster.restart_agent(self.number)
            # A row that is as it was is not told again; more than once, so that no row of the
            # agent's beginning passes for a change.
            for verb, state in (("stop", "inactive"), ("start", "active"), ("stop", "inactive")):
                seen = len(watch.lines())
                self.cluster.in_node(self.number, "systemctl", verb, "later")
                line = f"later.service {state}"
                wait_for(lambda after=seen, row=line: row in watch.lines()[after:], 30, f"{line!r} after the restart")
        finally:
            watch.end()

    @proves()
    def test_7_a_lost_node_is_said(self):
        self.cluster.crash(self.number)
        run = self.ctl("systemctl", "list-units", "--node", self.other)
        self.assertIn(run.returncode, (FAILED, CANNOT_REACH))
        self.assertIn("Cannot reach", run.stderr)


if __name__ == "__main__":
    main()
