# SPDX-License-Identifier: GPL-3.0-or-later
"""The declared control methods, called through their script bindings on a real node."""
import os
import pathlib
import signal
import subprocess
import tempfile

from local_cluster import LocalCluster
from qdtest import Case, main, program, proves


class ControlApi(Case):
    @classmethod
    def setUpClass(cls):
        cls.cluster = LocalCluster(1, "127.0.0.81").start()

    @classmethod
    def tearDownClass(cls):
        cls.cluster.stop()

    def run_script(self, text):
        with tempfile.NamedTemporaryFile("w", suffix=".js") as script:
            script.write(text)
            script.flush()
            return self.cluster.ctl("run", script.name).stdout.splitlines()

    @proves()
    def test_calls_and_streams_are_bound(self):
        printed = self.run_script("""
            const written = cluster.api.store.set({key: "/bound", value: "1", ttl: 600});
            print(written.action, cluster.api.store.get({key: "/bound"}).entry.value, typeof cluster.api.member);
            const watch = cluster.api.store.watch({key: "/bound", after: written.index}, function (event) {
                print(event.action);
                watch.stop();
            });
            cluster.api.store.delete({key: "/bound"});""")
        self.assertEqual(printed, ["set 1 undefined", "delete"])

    @proves()
    def test_a_wrong_type_is_refused_and_nothing_is_written(self):
        printed = self.run_script("""
            try {
                cluster.store.set("/typed", "1", {ttl: "60"});
            } catch (error) {
                print(error.code, error.message);
            }
            print(cluster.store.ls("/").filter(function (entry) { return entry.key === "/typed"; }).length);""")
        self.assertEqual(len(printed), 2)
        self.assertRegex(printed[0], '^bad_input .*"ttl" must be an integer, not a string')
        self.assertEqual(printed[1], "0")

    def qdctl(self, *words):
        return [program("qdctl"), "--config", os.path.join(self.cluster.dir, "console"), "--profile", "local", *words]

    def piped(self, text, *words):
        return subprocess.run(self.qdctl(*words), input=text, capture_output=True, text=True, timeout=60, check=False)

    @proves()
    def test_code_comes_from_an_option_or_standard_input(self):
        self.assertEqual(self.cluster.ctl("run", "-e", "print(args.join())", "a", "b").stdout, "a,b\n")
        self.assertEqual(self.piped("print(args[0])", "run", "-", "a").stdout, "a\n")
        self.assertEqual(self.piped("throw new Error('x')", "run").stderr, "qdctl: [stdin]:1: Error: x\n")
        self.assertEqual(self.piped("", "run").returncode, 2)

    @proves()
    def test_a_module_imports_relative_files_and_reports_errors(self):
        with tempfile.TemporaryDirectory() as directory:
            root = pathlib.Path(directory).resolve()
            (root / "lib").mkdir()
            (root / "lib/a.mjs").write_text("export function f() {\nthrow new Error('x'); }\nexport default 7;")
            (root / "main.mjs").write_text("import n, {f} from './lib/a.mjs';\nprint(n, args[0]);\nf();")
            done = self.piped("", "run", root / "main.mjs", "a")
        self.assertEqual((done.returncode, done.stdout), (1, "7 a\n"))
        self.assertEqual(done.stderr.splitlines(), [
            f"qdctl: {root}/lib/a.mjs:2: Error: x", f"    at f ({root}/lib/a.mjs:2)", f"    at {root}/main.mjs:3"])

    @proves()
    def test_the_repl_keeps_declarations_and_survives_errors(self):
        done = self.piped("""const {a, b: [c]} = {a: 1,
            b: [2]}
            let n = a +
                c
            class K { get() { return ++n; } }
            a = 5
            const c = missing()
            [a, c, new K().get(), n]
            {text: "x", map: new Map([[1, 2]])}
            void delay(1).then(() => print("later"))""", "repl")
        self.assertEqual(done.stdout.splitlines(), ["[1, 2, 4, 4]", '{text: "x", map: Map {1 => 2}}', "later"])
        self.assertRegex(done.stderr, r"\Aqdctl: repl:1: TypeError.*\nqdctl: repl:1: ReferenceError.*\n\Z")
        self.assertEqual(done.returncode, 1)

    @proves()
    def test_ctrl_c_stops_an_input_but_not_the_repl(self):
        with subprocess.Popen(self.qdctl("repl"), stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, bufsize=1) as repl:
            self.addCleanup(repl.kill)
            repl.stdin.write("const kept = 7; void cluster.on('nodes', () => {})\n")
            for blocking in ("for (;;) {}", "sleep(1e6)"):
                repl.stdin.write(f"print('running'); {blocking}\n")
                self.assertEqual(repl.stdout.readline(), "running\n")
                repl.send_signal(signal.SIGINT)
                self.assertEqual(repl.stdout.readline(), "qdctl: Interrupted\n")
            self.assertEqual(repl.communicate("kept\n", timeout=60)[0], "7\n")

    @proves()
    def test_a_dry_run_reads_but_changes_nothing(self):
        printed = self.cluster.ctl("run", "--dry-run", "-e", """
            cluster.store.set("/dry", "1");
            cluster.submit("dry.service", "[Service]\\nExecStart=/bin/true").start();
            cluster.drain("node-1");
            cluster.engine("node-1").run(["true"]);
            cluster.kube.apply({apiVersion: "v1", kind: "ConfigMap", metadata: {name: "dry"}});
            cluster.restartMembers();
            cluster.async("store.set", {key: "/dry", value: "2"}).then(reply => print(
                reply.dryRun, cluster.store.ls("/").some(entry => entry.key === "/dry"),
                cluster.units().some(unit => unit.name === "dry.service")));""").stdout.splitlines()
        self.assertEqual(printed[0], 'dry-run: store.set {"key":"/dry","value":"1"}')
        self.assertEqual([line.split()[1] for line in printed[1:-1]], [
            "unit.submit", "unit.start", "node.drain", "nodeunit.run", "kube.apply", "agent.restart", "store.set"])
        self.assertEqual(printed[-1], "true false false")

    @proves()
    def test_a_dry_or_read_only_run_neither_fires_nor_resolves_an_alert(self):
        def report(rule):
            alert = {"rule": rule, "severity": "info", "summary": "x"}
            return f'cluster.api.alert.report({{source: "s", alerts: [{alert}]}})'

        self.cluster.ctl("run", "-e", report("real"))
        self.addCleanup(self.cluster.ctl, "alert", "forget", "s")
        for call in (report("trial"), "cluster.api.automation.renew({})", "cluster.api.automation.finish({})",
                     "cluster.api.container.attach({}, print)"):
            self.assertIn("dry-run: ", self.cluster.ctl("run", "--dry-run", "-e", call).stdout)
            self.assertIn("read-only", self.cluster.ctl("run", "--read-only", "-e", call, check=False).stderr)
        rules = self.cluster.ctl("run", "-e", "print(cluster.api.alert.status().alerts.map(each => each.rule).join())")
        self.assertEqual(rules.stdout.strip(), "real")

    @proves()
    def test_rollout_cordon_and_drain(self):
        printed = self.run_script("""
            const text = seconds => "[Service]\\nExecStart=/bin/sleep " + seconds;
            cluster.submit("web@.service", text(1000));
            const unit = cluster.submit("web@1.service", text(1000)).start();
            waitUntil(() => unit.refresh().activeState === "active", 50);
            cluster.submit("web@.service", text(2000), {replace: true});
            print(cluster.rollout("web@.service", {plan: true}).moves.length, cluster.rollout("web@.service").stage);
            print(cluster.cordon("node-1").kind);
            try {
                cluster.drain("node-1", {deadline: 1});
            } catch (error) {
                print(error.code, error.task.stage);
            }
            cluster.uncordon("node-1");
            waitUntil(() => cluster.node("node-1").cordon === "None", 50);
            unit.destroy();""")
        self.assertEqual(printed, ["1 Done", "Cordon", "conflict DeadlinePassed"])


if __name__ == "__main__":
    main()
