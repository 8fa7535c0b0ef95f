# SPDX-License-Identifier: GPL-3.0-or-later
"""qdctl, fleetctl and scripts: no part of a request is dropped, and no data controls the terminal."""
import json
import os
import subprocess

from local_cluster import LocalCluster
from qdctl_case import DONE, FAILED, USAGE, QdctlCase
from qdtest import main, program, proves, time_bound, wait_for
from user_io import CONTROLS, RAW_CONTROLS, bounded, on_terminal

UNIT = "[Service]\nExecStart=/bin/sleep 900\n"
MISSPELT = UNIT + "Restart=allways\n[X-Fleet]\nMachineMetaData=role=db\nX-Conflicts=misspelt*.service\n"

# Each call, and the parameter that its error must name.
REJECTED_CALLS = [
    ('cluster.store.set("/s", "v", {tll: 5})', "tll"),
    ('cluster.store.set("/s", {a: 1})', "value"),
    ('cluster.store.set("/s")', "value"),
    ('cluster.store.set("/s", NaN)', "value"),
    ('cluster.store.set("/s", "v", 60)', "options"),
    ('cluster.store.set("/s", "v", {ttl: NaN})', "ttl"),
    ('cluster.store.set("/s", "v", {dir: true})', "value"),
    ('cluster.store.set("/s", "v", {prevValue: ""})', "prevValue"),
    ('cluster.store.set("/s", "v", {prevIndex: 0})', "prevIndex"),
    ('cluster.store.set("/s", "v", {prevIndex: undefined})', "prevIndex"),
    ('cluster.store.set("/s", "v", {prevExist: false, prevValue: "x"})', "prevExist"),
    ('cluster.store.rm("/s", {ttl: 5})', "ttl"),
    ('cluster.store.ls("/", {recursve: true})', "recursve"),
    ('cluster.store.watch("/s", {recursive: true})', "onEvent"),
    ('cluster.store.import("{}", {dryRun: true})', "dryRun"),
    ('cluster.api.store.set({key: "/s", valeu: "v"})', "valeu"),
    ('cluster.api.store.watch({key: "/s", afer: 1}, print)', "afer"),
    ('cluster.api.node.list({}, 1)', "node"),
    ('cluster.call("store.set", {key: "/s", tll: 5})', "tll"),
    ('cluster.submit("s.service", "", {force: true})', "force"),
    ('cluster.journal({unit: "s"})', "unit"),
    ('cluster.journal({since: 5})', "since"),
    ('cluster.journal("s", "5")', "lines"),
    ('cluster.on("nodes", print, {node: "x"})', "node"),
    ('cluster.restartMembers(undefined, {dryRun: true})', "dryRun"),
    ('cluster.rebootLock.lock({})', "machine"),
    ('cluster.engine("node-1").set("s", "Nice=1", "false")', "runtime"),
    ('cluster.engine("node-1").run(["true"], {setings: []})', "setings"),
    ('cluster.engine("node-1").start("s", {wait: false})', "too many"),
    ('sleep("soon")', "milliseconds"),
]


class UserInput(QdctlCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = LocalCluster(1, "127.0.0.51").start()
        cls.addClassCleanup(cls.cluster.stop)
        cls.qdctl = [program("qdctl"), "--config", os.path.join(cls.cluster.dir, "console")]

    def write(self, name, content):
        path = os.path.join(self.folder(), name)
        with open(path, "wb") as file:
            file.write(content.encode() if isinstance(content, str) else content)
        return path

    def piped(self, *words, **options):
        return subprocess.run([*self.qdctl, *words], capture_output=True, timeout=60, check=True, **options).stdout

    @proves()
    def test_a_condition_or_empty_value_is_applied_or_refused(self):
        self.expect(DONE, "store", "set", "/guarded", "old")
        for command in (["store", "set", "/guarded", "new"], ["store", "rm", "/guarded"]):
            for condition in (["--if-value", ""], ["--if-value="], ["--if-index", "0"],
                              ["--if-value", "old", "--if-value", "x"]):
                self.assertIn("--if-", self.expect(USAGE, *command, *condition).stderr)
        self.expect(USAGE, "store", "set", "/fresh", "new", "--create", "--if-value", "x")
        self.assertEqual(self.expect(DONE, "store", "get", "/guarded").stdout, "old\n")
        for words in (["systemctl", "stop", "none", "--node", ""], ["locksmith", "unlock", ""],
                      ["store", "import", "-", "--to", ""]):
            self.assertIn("cannot be empty", self.expect(USAGE, *words).stderr)
        for words in (["--profile", "", "node", "list"], ["top", "--node", ""], ["store", "export", "--out", ""],
                      ["store", "set", "/twice", "x", "--ttl", "50", "--ttl", "60"]):
            self.expect(DONE, *words)
        self.expect(USAGE, "systemctl", "kill", "none.service", "--pid", "0")
        self.assertEqual(self.expect(DONE, "store", "set", "/guarded", "").stdout, "\n")
        for flag in ("--known-hosts-file=", "--strict-host-key-checking=yes"):
            self.assertEqual(self.ctl("fleet", flag, "list-units").returncode, USAGE)

    @proves()
    def test_a_script_call_names_the_wrong_parameter(self):
        script = "".join(f"try {{ {call}; print('accepted'); }} catch (e) {{ print(e.code, e.message); }}\n"
                         for call, _ in REJECTED_CALLS)
        lines = self.expect(DONE, "run", self.write("wrong.js", script + "exit(0);")).stdout.splitlines()
        self.assertEqual(len(lines), len(REJECTED_CALLS))
        for (call, parameter), line in zip(REJECTED_CALLS, lines):
            self.assertRegex(line, f"^bad_input .*{parameter}", call)
        self.expect(FAILED, "store", "get", "/s")
        failed = self.expect(FAILED, "run", self.write("line.js", '\ncluster.store.set("/s", "v", {tll: 5});'))
        self.assertIn("line.js:2: TypeError", failed.stderr)

    @proves()
    def test_sensible_script_values_keep_working(self):
        script = """
            print(cluster.store.set("/n", 1.5).value, cluster.store.set("/b", false, null).value);
            print(cluster.store.set("/d", null, {dir: true}).dir, ["/n", "/b"].map(cluster.store.get).length);
            print(cluster.restartMembers(args.slice(1), {plan: true, seconds: "5"}).length);
            sleep(args[0]);"""
        self.assertEqual(self.expect(DONE, "run", "/dev/stdin", "1", "node-1", input=script).stdout,
                         "1.5 false\ntrue 2\n1\n")

    @proves()
    def test_submit_and_rollout_print_warnings(self):
        run = self.expect(DONE, "unit", "submit", self.write("misspelt.service", MISSPELT))
        self.assertEqual(run.stdout, "misspelt.service submitted\n")
        for line, word in ((3, "allways"), (5, "MachineMetaData"), (6, "X-Conflicts")):
            self.assertRegex(run.stderr, f"misspelt.service:{line}: warning: .*{word}")
        everywhere = "[X-Fleet]\nGlobal=true\n" + UNIT
        self.assertEqual(self.expect(DONE, "unit", "submit", self.write("all.service", everywhere)).stderr, "")
        self.expect(DONE, "unit", "start", "all.service")
        changed = self.write("next", everywhere + "Restart=allways\n")
        run = self.expect(DONE, "unit", "rollout", "all.service", "--file", changed, "--dry-run")
        self.assertRegex(run.stderr, "all.service:5: warning: .*allways")

    @proves()
    def test_every_reader_takes_a_bom_names_utf16_and_has_a_limit(self):
        self.expect(DONE, "store", "set", "/exported/a", "1")
        readers = [(["unit", "submit"], "bom.service", UNIT), (["fleet", "submit"], "fleet-bom.service", UNIT),
                   (["systemctl", "edit", "--full", "--force", "edited.service", "--file"], "edit", UNIT),
                   (["run"], "bom.js", "print(1);\n"),
                   (["store", "import"], "bom.json", self.expect(DONE, "store", "export", "/exported").stdout)]
        for words, name, text in readers:
            with self.subTest(words):
                wide = self.ctl(*words, self.write(name, text.encode("utf-16")))
                self.assertEqual((wide.returncode, "UTF-16" in wide.stderr), (FAILED, True), wide.stderr)
                huge = self.write(name, b"")
                os.truncate(huge, 300 << 20)
                endless = os.path.join(self.folder(), name)
                os.symlink("/dev/zero", endless)
                for path in (huge, endless):
                    run = bounded(*self.qdctl, *words, path)
                    self.assertEqual((run.returncode, "the limit is" in run.stderr), (FAILED, True), run.stderr)
                    with time_bound():
                        self.assertLess(run.seconds, 1)
                self.expect(DONE, *words, self.write(name, "\ufeff" + text.replace("\n", "\r\n")))
        self.assertIn("100 levels", self.expect(FAILED, "store", "import", "-", input="[" * 100_000).stderr)
        with open("/dev/zero", "rb") as zeros:
            self.assertIn("the limit is", bounded(*self.qdctl, "store", "set", "/z", "--stdin", stdin=zeros).stderr)
        value = "\ufeffa\r\n".encode("utf-16-le")
        self.piped("store", "set", "/exact", "--stdin", input=value)
        self.assertEqual(self.piped("store", "get", "/exact"), value + b"\n")

    @proves()
    def test_a_console_token_defaults_to_viewer(self):
        run = self.expect(DONE, "cluster", "token", "--kind", "console")
        self.assertIn("viewer", run.stderr)
        paired = self.expect(DONE, "pair", run.stdout.strip(), "--address", self.cluster.addresses[0], "--json",
                             config=self.folder())
        self.assertEqual(json.loads(paired.stdout)["role"], "viewer")

    @proves()
    def test_data_is_escaped_on_a_terminal_and_exact_in_a_pipe(self):
        program_path = self.write("speak", f"printf '%s\\n' '{CONTROLS}'\nexec sleep 900\n")
        text = f"[Unit]\nDescription={CONTROLS}\n[Service]\nExecStart=/bin/sh {program_path}\n"
        self.expect(DONE, "unit", "submit", self.write("odd.service", text))
        self.expect(DONE, "unit", "start", "odd.service")
        self.expect(DONE, "store", "set", "/odd", CONTROLS + "\rD")
        wait_for(lambda: f"\n{CONTROLS}\n".encode() in b"\n" + self.piped("journal", "-u", "odd", "-o", "cat"), 20,
                 "the unit's output")
        script = self.write("odd.js", f"print({json.dumps(CONTROLS)}); throw new Error({json.dumps(CONTROLS)});")
        for words in (["unit", "status", "odd"], ["unit", "cat", "odd"], ["systemctl", "status", "odd"],
                      ["systemctl", "cat", "odd"], ["fleet", "cat", "odd"], ["fleet", "status", "odd"],
                      ["journal", "-F", "MESSAGE"], ["journal", "-u", "odd", "--all"],
                      ["journal", "-u", "odd", "-o", "export"], ["store", "get", "/odd"],
                      ["store", "set", "/odd", CONTROLS + "\rD"], ["store", "get", "/" + CONTROLS], ["run", script]):
            for env in ({}, {"NO_COLOR": "1"}):
                with self.subTest(words=words, env=env):
                    shown = on_terminal(*self.qdctl, *words, env=env)
                    self.assertIn(b"A\\x1b[2J", shown)
                    self.assertEqual([raw for raw in RAW_CONTROLS if raw in shown], [])
        shown = on_terminal(*self.qdctl, "store", "get", "/odd", "--json")
        self.assertEqual([raw for raw in RAW_CONTROLS if raw in shown], [])
        self.assertEqual(json.loads(shown)["entry"]["value"], CONTROLS + "\rD")
        self.assertEqual(self.piped("unit", "cat", "odd"), text.encode())
        self.assertEqual(self.piped("store", "get", "/odd"), f"{CONTROLS}\rD\n".encode())

    @proves()
    def test_only_our_own_colours_reach_the_terminal(self):
        self.assertIn(b"\x1b[32mReady\x1b[0m", on_terminal(*self.qdctl, "node", "list"))
        self.assertIn(b"\x1b[H\x1b[2J", on_terminal(*self.qdctl, "top", "-n", "1"))
        self.assertEqual(on_terminal(*self.qdctl, "run", self.write("red.js", 'print("\\x1b[31mx");')),
                         b"\\x1b[31mx\n")

    @proves()
    def test_z_a_node_reboots_with_the_slot_that_it_holds(self):
        def boot_id():
            return self.cluster.in_node(1, "cat", "/proc/sys/kernel/random/boot_id", check=False).stdout.strip()

        before = boot_id()
        self.expect(DONE, "locksmith", "lock", "node-1")
        self.expect(DONE, "locksmith", "reboot", "node-1")
        wait_for(lambda: boot_id() not in ("", before), 40, "the reboot")
        wait_for(lambda: self.ctl("locksmith", "status").stdout == "Available: 1\nMax: 1\n", 40, "the released slot")


if __name__ == "__main__":
    main()
