# SPDX-License-Identifier: GPL-3.0-or-later
"""Current JavaScript and TypeScript in qdctl run and the REPL, permissions, and the calls as promises."""
import gzip
import http.server
import json
import os
import random
import shutil
import subprocess
import tempfile
import threading
import urllib.parse
from pathlib import Path
from unittest import mock

from local_cluster import LocalCluster
from qdtest import SOURCE, Case, main, program, proves

SEED = int(os.environ.get("QD_TEST_SEED", "1"))
Done = subprocess.CompletedProcess[str]


class Handler(http.server.BaseHTTPRequestHandler):
    """/to/STATUS?URL redirects, /meet waits for a second client, /hang never responds; the rest echoes."""
    server: "Server"

    def respond(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.paths.append(self.path)
        path, _, query = self.path.partition("?")
        status, headers = 200, {}
        reply = json.dumps({"method": self.command, "body": body.decode(), "type": self.headers["Content-Type"],
                            "authorization": self.headers["Authorization"]}).encode()
        if path == "/hang":
            self.server.closing.wait()
            return
        if path == "/meet":
            self.server.meeting.wait(30)
        elif path.startswith("/to/"):
            status, headers = int(path[4:]), {"Location": query or self.path}
        elif path.startswith("/status/"):
            status = int(path[8:])
        elif path == "/bytes":
            reply, headers = gzip.compress(bytes(range(256))), {"Content-Encoding": "gzip"}
        self.send_response(status)
        length = {"/huge": 65 << 20, "/short": len(reply) + 1}.get(path, len(reply))
        for name, value in {"Content-Length": str(length), **headers}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(reply)

    do_GET = do_POST = do_PUT = do_DELETE = respond

    def log_message(self, *values: object) -> None:
        pass


class Server(http.server.ThreadingHTTPServer):
    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.paths: list[str] = []
        self.closing = threading.Event()
        self.meeting = threading.Barrier(2)
        self.host = f"127.0.0.1:{self.server_port}"
        self.url = f"http://{self.host}"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def stop(self) -> None:
        self.closing.set()
        self.shutdown()
        self.server_close()


class ScriptLanguage(Case):
    cluster: LocalCluster

    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = LocalCluster(1, "127.0.0.84").start()
        cls.addClassCleanup(cls.cluster.stop)

    def setUp(self) -> None:
        self.dir = os.path.realpath(self.enterContext(tempfile.TemporaryDirectory()))

    def serve(self) -> Server:
        server = Server()
        self.addCleanup(server.stop)
        return server

    def write(self, name: str, text: str) -> None:
        os.makedirs(os.path.dirname(os.path.join(self.dir, name)), exist_ok=True)
        with open(os.path.join(self.dir, name), "w", encoding="utf-8") as file:
            file.write(text)

    def qdctl(self, *words: str, stdin: str = "", **variables: str) -> Done:
        return subprocess.run([program("qdctl"), "--config", os.path.join(self.cluster.dir, "console"), *words],
                              input=stdin, capture_output=True, text=True, timeout=120, cwd=self.dir,
                              env={**os.environ, **variables})

    def lines(self, code: str, *options: str, **variables: str) -> list[str]:
        done = self.qdctl("run", *options, "-", stdin=code, **variables)
        self.assertEqual((done.returncode, done.stderr), (0, ""), done.stdout)
        return done.stdout.splitlines()

    @proves("OPS21")
    def test_current_syntax_runs(self) -> None:
        self.assertEqual(self.lines("""#!/usr/bin/env qdctl
            class Base { static made = 0; #secret = 1_000; get secret() { return this.#secret; }
                async m() { return 1; } }
            class Child extends Base {
                field = 2;
                constructor(n) { const twice = n * 2; super(); this.twice = twice; Base.made++; }
                async m() { return await super.m() + this.field; }
            }
            const child = new Child(4), {a, ...rest} = {a: 1, ...{b: 2}};
            function* count() { yield 5; }
            function counter() { return count(); }
            const start = () => counter();
            let unset; unset ??= "set";
            try { await Promise.reject(1); } catch { print("caught"); }
            for await (const n of start()) print(n, /a => (b) e.stack/.source);
            print(await child.m(), child.secret, child.twice, Base.made, Child.name, rest, `${unset}
            } catch (e) {`.length);"""), ["caught", "5 a => (b) e.stack", '3 1000 8 1 Child {"b":2} 29'])
        self.assertEqual(self.lines("print(await (Promise.resolve(7)))"), ["7"])

    @proves()
    def test_an_arrow_function_has_this_in_a_subclass(self) -> None:
        self.assertEqual(self.lines("""
            class Base { x = 1; }
            class Child extends Base {
                field = () => this.x;
                later = async () => ({...this}).x;
                constructor(n) {
                    const early = () => this.x;
                    if (n) super(); else super();
                    for (const each of [2]) { this.sum = [each].map(v => v + this.x + early())[0]; }
                    this.other = { x: 7, get() { return this.x; }, old: function () { return this.x; } };
                    this.inner = new (class extends Base { y = () => this.x + 8; })();
                }
            }
            class Failure extends Error { constructor() { super("no"); this.text = () => this.message; } }
            const c = new Child(1);
            print(c.field(), await c.later(), c.sum, c.other.get(), c.other.old(), c.inner.y(), new Failure().text());
            print(JSON.parse('{"a":[1],"b":2}', (k, v) => k === "b" ? undefined : typeof v === "number" ? v + 1 : v));
            """), ["1 1 4 7 7 9 no", '{"a":[2]}'])

    @proves()
    def test_returned_expressions_keep_their_meaning(self) -> None:
        """A bundle, which is strict, gives the results of the plain script."""
        generator = random.Random(SEED)
        forms = ["x = @", "f(@)", "f(@) + x", "@ ? @ : @", "(@, @)", "[@, @].length", "({a: @}).a", "(() => @)()",
                 "(x ? () => @ : () => @)()", "[() => @, 1][0]()", "(() => () => @)()()", "f(@) / 2 / 1", "x++ / f(1)",
                 "(function () { return @; })()", "f(@) || f(@)", "/ [(/'] => ,/.source.length + f(@)",
                 "f('\"=> (;'.length)", "({return: f(@), stack: 1}).return", "(() => g())().next().value"]

        def expression(depth: int) -> str:
            pieces = (generator.choice(forms) if depth else "f(1)").split("@")
            return pieces[0] + "".join(expression(depth - 1) + piece for piece in pieces[1:])

        code = "let x = 0; function f(n) { return n % 97 + 1; } function* g() { yield 3; }\n" + "".join(
            f"print((() => {expression(3)})(), x);\n" for _ in range(300))
        self.assertEqual(self.lines("export {};" + code), self.lines(code), f"seed {SEED}")
        done = self.qdctl("run", "-e", "await 0; exit(3);")
        self.assertEqual((done.returncode, done.stderr), (3, ""))

    @proves()
    def test_errors_point_at_the_users_lines(self) -> None:
        self.write("lib/fail.ts", "type T = 1;\n\nexport async function fail(n: number) {\n"
                                  "  await delay(1);\n\n  cluster.node('none');\n}\n")
        self.write("lib/main.ts", "import {fail} from './fail';\ninterface I {}\n\n"
                                  "try { await fail(1); } catch (e) { print(e.stack.includes('lib/fail.ts:6')); }\n"
                                  "function inner(): void {\n  throw new Error('oh');\n}\n"
                                  "async function outer() {\n  inner();\n}\nsetInterval(print, 1e6);\nawait outer();\n")
        done = self.qdctl("run", "lib/main.ts")
        self.assertEqual((done.returncode, done.stdout), (1, "true\n"), done.stderr)
        self.assertEqual(done.stderr.splitlines(), [
            "qdctl: lib/main.ts:6: Error: oh", "    at inner (lib/main.ts:6)", "    at outer (lib/main.ts:9)",
            "    at lib/main.ts:12"])
        self.write("lib/fail.ts", "\n\nlet = = 1;")
        self.assertRegex(self.qdctl("run", "lib/main.ts").stderr, r"^qdctl: lib/fail.ts:3: SyntaxError: ")
        for code, error in {"await 1;\nawait cluster.promises.node('none');": r"\[eval\]:2: Error: Unknown node",
                            "await 1;\ncluster.nodes()[0].name = 1;": r"\[eval\]:2: TypeError.*\n.*are frozen",
                            "await 1;\nsetTimeout(() => { throw 5; });": "^qdctl: 5\n",
                            "await 1;\nthrow new Error('a e.stack');": r"\[eval\]:2: Error: a e.stack\n",
                            "await new Promise(() => {});": "nothing can settle",
                            "await 1; cluster.promises.nodes(); for (;;);": "endless loop",
                            "await 1; for (;;) await 1;": "endless loop"}.items():
            done = self.qdctl("run", "--seconds", "2", "-e", code)
            self.assertEqual(done.returncode, 1, code)
            self.assertRegex(done.stderr, error)

    @proves()
    def test_any_statement_maps_back_to_its_line(self) -> None:
        generator = random.Random(SEED)
        fillers = ["", "// é", "let vN: number = 1;", "class CN { x = 1; }", "await null;", "type TN = {\n  a: 1\n};",
                   "const sN = `\n\n`;", "\n" * 40]
        lines: list[str] = []
        expected = []
        for n in range(300):
            lines += generator.choice(fillers).replace("N", str(n)).split("\n")
            lines.append("try { null.x; } catch (e) { print(e.stack.split('\\n')[0].split('@')[1]); }")
            expected.append(f"long.ts:{len(lines)}")
        self.write("long.ts", "\n".join(lines))
        self.assertEqual(self.qdctl("run", "long.ts").stdout.splitlines(), expected, f"seed {SEED}")

    @proves()
    def test_modules_are_evaluated_once_and_import_no_data(self) -> None:
        self.write("a.mjs", "import {b} from './b.mjs';\nexport function a() { return 1; }\nprint('a', await b());")
        self.write("b.mjs", "import {a} from './a.mjs';\nprint('b');\nexport async function b() { return a(); }")
        self.assertEqual(self.qdctl("run", "a.mjs").stdout, "b\na 1\n")
        self.write("private.json", '{"word": "hidden"}')
        done = self.qdctl("run", "-e", "import data from './private.json'; print(data);")
        self.assertEqual((done.returncode, done.stdout), (1, ""))
        self.assertIn("Cannot import private.json", done.stderr)

    @proves()
    def test_old_scripts_need_no_esbuild_and_keep_their_names(self) -> None:
        self.write("old.mjs", "import {n} from './n.mjs'; print(n);")
        self.write("n.mjs", "export const n = 3;")
        old = """const URL = 1; let fetch = 2; function setTimeout() { return 3; } class Headers {} var files; env = 5;
            const node = cluster.nodes()[0]; node.name = "ignored"; // await (nothing)
            print(URL, fetch, setTimeout(), new Headers().get, files, env, node.name);"""
        for path in (os.environ["PATH"], self.dir):
            self.assertEqual(self.lines(old, PATH=path), ["1 2 3 undefined undefined 5 node-1"])
            self.assertEqual(self.lines("await delay(1); print(2n ** 64n)", PATH=path), ["18446744073709551616"])
        self.assertEqual(self.qdctl("run", "old.mjs").stdout, "3\n")
        done = self.qdctl("run", "old.mjs", PATH=self.dir)
        self.assertEqual(done.returncode, 1)
        self.assertIn("install esbuild", done.stderr)
        self.assertEqual(self.lines("""const Map = 1, JSON = 2, nodes = cluster.nodes(); nodes.push({});
            print(nodes.length, {Map});
            if (typeof require !== "undefined") require("fs");"""), ['2 {"Map":1}'])

    @proves()
    def test_scripts_that_were_translated_keep_working(self) -> None:
        self.assertEqual(self.lines("print(1); if (!args.length) return; print(2);"), ["1"])
        for export in ("module.exports = {f}", "exports.f = f"):
            self.assertEqual(self.lines(f"async function f() {{}}\n{export}; print(1);"), ["1"])
        self.assertEqual(self.lines('if (typeof module === "object") module.exports = 1; else n = 2; print(n)'), ["2"])
        self.lines("""const labels = {app: "b"};
            cluster.kube.create({apiVersion: "apps/v1", kind: "Deployment", metadata: {name: "b"}, spec: {replicas: 0,
                selector: {matchLabels: labels},
                template: {metadata: {labels}, spec: {containers: [{name: "b", image: "b"}]}}}});""")
        [restart] = self.lines("""async function formatTime() {} const delay = 1, Uint8Array = 2; let n = 0;
            cluster.kube.restart("deploy", atob("Yg==")); waitUntil(async () => n++);""", "--dry-run")
        self.assertRegex(restart, r"restartedAt\W+\d{4}-")
        self.assertRegex(self.qdctl("run", "-e", "const TypeError = 1;\nnull.x").stderr, r"\[eval\]:2: TypeError")

    @proves()
    def test_a_script_survives_the_timer_of_the_garbage_collector(self) -> None:
        """Without these options, the timer first fires after half a minute or more."""
        eager = {"JSC_percentCPUPerMBForFullTimer": "1000", "JSC_collectionTimerMaxPercentCPU": "1"}
        code = "for (let i = 0; i < 40; i++) { Array.from({length: 20000}, () => ({})); await delay(25); } print(1)"
        with mock.patch.dict(os.environ, eager):
            done = self.qdctl("run", "-e", code)
        self.assertEqual((done.returncode, done.stdout), (0, "1\n"), done.stderr)

    @proves()
    def test_scripts_run_without_the_private_functions_of_the_engine(self) -> None:
        """A copy of the host looks up each function under a name that the library lacks."""
        qdctl = shutil.copy(program("qdctl"), self.dir)
        host = Path(shutil.copy(program("quarterdeck-script"), self.dir))
        original = host.read_bytes()
        for name in (b"JSContextGroupSetExecutionTimeLimit", b"JSGlobalContextSetUnhandledRejectionCallback",
                     b"JSLock", b"JSUnlock", b"_ZN3JSC2VM15drainMicrotasksEv", b"_ZN3WTF20initializeMainThreadEv"):
            self.assertTrue(name + b"\0" in original, name)
            host.write_bytes(original.replace(name + b"\0", b"X" + name[1:] + b"\0"))
            loops = b"TimeLimit" in name
            code = "queueMicrotask(() => print(2)); print(1); await delay(1); print(3);" + "for (;;);" * loops
            done = subprocess.run([qdctl, "--config", "console", "run", "--seconds", "2", "-e", code], text=True,
                                  capture_output=True, timeout=120, cwd=self.cluster.dir)
            self.assertEqual((done.returncode, done.stdout.split()[-3:]), (loops, ["1", "2", "3"]), (name, done.stderr))
            self.assertEqual("endless loop" in done.stderr, loops)
            self.assertEqual("unhandled rejections" in done.stdout + done.stderr, b"Rejection" in name)

    @proves()
    def test_results_follow_the_standard(self) -> None:
        cases = {
            "(m => { for (const [k] of m) m.delete(k); return m.size; })(new Map(Object.entries('abcd')))": "0",
            "(() => { 'use strict'; let x; (() => x = String(1))(); return x; })()": "1",
            "JSON.stringify({name: 'n', token: 't'}, ['name'])": '{"name":"n"}',
            r"'key=é1'.replace(/(?<==)(?<first>\p{L})./su, '$<first>')": "key=é",
            "'aBC'.split(/(?=[A-Z])/)": '["a","B","C"]',
            "new Date(0).toLocaleTimeString('de', {timeZone: 'Asia/Kolkata'})": "05:30:00",
            "['a10', 'a9'].sort((a, b) => a.localeCompare(b, 'en', {numeric: true}))": '["a9","a10"]',
            "await Array.fromAsync((async function* () { yield 1n; })())": '["1"]',
            "(class A { static n = 1; static { A.n++; } }).n + new Error('', {cause: 1}).cause": "3",
            "new Map(Array.from({length: 200000}, (_, i) => ['k' + i, i])).get('k199999')": "199999",
            r"'\ufeff\0a'": "\ufeff\0a"}
        code = "".join(f"print('=', {case});\n" for case in cases)
        expected = ["= " + result for result in cases.values()]
        self.assertEqual(self.lines(code), expected)
        self.assertEqual(self.lines("export {};" + code), expected)

    @proves()
    def test_a_server_without_a_language_gets_english(self) -> None:
        code = "print(['B', 'a', 'é', 'z'].sort((a, b) => a.localeCompare(b)).join(''), (1234.5).toLocaleString())"
        for variables in ({"LC_ALL": "C.UTF-8"}, {"LC_ALL": "C"}, {"LANG": "C.utf8"}, {}):
            unset = dict.fromkeys(("LC_ALL", "LC_CTYPE", "LC_MESSAGES", "LANG"), "")
            self.assertEqual(self.lines(code, **{**unset, **variables}), ["aBéz 1,234.5"], variables)

    @proves()
    def test_dates_are_read_as_by_node(self) -> None:
        """The results are those of node 20."""
        cases = {
            "2024-03-10 12:00:00 UTC": "12:00:00.000", "Sun 2024-03-10 12:00:00 UTC": "12:00:00.000",
            " 2024-03-10 12:00 gmt\n": "12:00:00.000", "2024-03-10 12:00:00.123456789 +0000 UTC": "12:00:00.123",
            "2024-03-10 12:00:00.5 +01:00": "11:00:00.500", "2024-03-10 12:00:00 EST": "17:00:00.000",
            "2024-03-10 12:00:00 Z": "12:00:00.000", "2024.3.10, 1:00 PM": "07:30:00.000",
            "Mar 10 2024 12:00:00.25 UTC": "12:00:00.250", "2024-03-10": "00:00:00.000",
            "2024-03-32 12:00 UTC": None, "2024-13-10 12:00 UTC": None, "2024-03-10 12:00:00 CET": None, "": None}
        code = f"""for (const text of {json.dumps(list(cases))})
            print(Object.is(Date.parse(text), +new Date(text)), JSON.stringify(new Date(text)));"""
        self.assertEqual(self.lines(code, TZ="Asia/Kolkata"),
                         [f'true "2024-03-10T{time}Z"' if time else "true null" for time in cases.values()])
        self.assertEqual(self.lines("""class Day extends Date {}
            print(Date.name, Date.length, typeof Date(), new Date(0).constructor === Date, new Day(5) instanceof Day,
                  +structuredClone(new Date(new Date(7))), new Date(2024, 2, 10).getDate(), new Date() > 0)"""),
                         ["Date 7 string true true 7 10 true"])

    @proves()
    def test_only_the_host_links_an_engine(self) -> None:
        for name in ("qdctl", "quarterdeckd", "quarterdeck-script"):
            libraries = subprocess.check_output(["ldd", program(name)], text=True)
            self.assertEqual("javascriptcore" in libraries, name == "quarterdeck-script", name)
            self.assertNotIn("Qt6Qml", libraries)

    @proves()
    def test_the_repl_survives_endless_reactions(self) -> None:
        done = self.qdctl("repl", "--seconds", "1", PATH=self.dir, stdin="\n".join([
            "let n = await 1; function* g() { yield n; }", "for (;;) await 1", "await 1; for (;;);",
            "await 0; [...g()]; // one", ""]))
        self.assertEqual((done.stdout.splitlines(), done.stderr.count("endless loop")), (["[1]"], 2), done.stderr)

    @proves()
    def test_the_repl_awaits_and_keeps_declarations(self) -> None:
        self.write("lib.ts", "export const n: number = 4; export default 6;")
        done = self.qdctl("repl", stdin="\n".join([
            "const a = await delay(20).then(() => 1); a + 1", "async function f(x: number) { return x + a; }",
            "await f(2)", "var v = await 5", "class K { x = v }", "new K().x", "{...{b: a}}",
            "import d, {n as m} from './lib.ts'", "m + d", "await Promise.reject(new Error('oh'))", "a", ""]))
        self.assertEqual(done.stdout.splitlines(), ["2", "3", "5", "{b: 1}", "10", "1"], done.stderr)
        self.assertEqual((done.returncode, done.stderr), (1, "qdctl: repl:1: Error: oh\n"))

    def host(self, *words: str) -> "subprocess.Popen[str]":
        """The process that the console starts for a script."""
        process = subprocess.Popen(
            [program("qdctl"), "--config", os.path.join(self.cluster.dir, "console"), "script-host", *words],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, cwd=self.dir)
        self.enterContext(process)
        self.addCleanup(process.kill)
        return process

    @proves()
    def test_an_interrupt_ends_an_await_and_its_timers(self) -> None:
        host = self.host("--repl", "repl")
        assert host.stdin and host.stdout
        for command, expected in [
                ("", ["ready"]),
                (json.dumps({"text": "setInterval(() => {}, 5); print('waits'); await delay(1e6)"}), ["waits"]),
                ("interrupt", ["Interrupted", "ready"]), (json.dumps({"text": "await 1 + 1"}), ["2", "ready"]),
                ("end", [])]:
            print(command, file=host.stdin, flush=True, end="\n" if command else "")
            self.assertEqual([json.loads(host.stdout.readline()).get("text", "ready") for _ in expected], expected)
        self.assertEqual(host.wait(60), 1)

    @proves()
    def test_an_extension_may_await(self) -> None:
        self.write("view.ts", """await delay(50);
            const rows = async () => (await cluster.promises.nodes()).map(node => [node.name]);
            registerView({title: "V", columns: ["Node"], rows});
            registerAlert({title: "A", source: rows, when: () => true, severity: "Error"});""")
        for request, field, expected in [('{"view": "V"}', "rows", "node-1"), ("{}", "alert", '"error"')]:
            host = self.host("--extension", request, "view.ts")
            assert host.stdout
            messages = (json.loads(json.loads(line)["text"]) for line in host.stdout)
            self.assertIn(expected, json.dumps(next(message[field] for message in messages if field in message)))

    @proves()
    def test_the_standard_library(self) -> None:
        cases = {
            "[' a '.trimStart(), ' a '.trimEnd(), [...'a1b2'.matchAll(/\\d/g)].map(m => m.index)]":
                ["a ", " a", [1, 3]],
            "[[3, 1].toSorted(), [1, 2].with(-1, 0), [1, 2, 3].findLast(n => n < 3)]": [[1, 3], [1, 0], 2],
            "Object.groupBy([1, 2, 3], n => n % 2)": {"0": [2], "1": [1, 3]},
            "[...new Set([1, 2]).symmetricDifference(new Set([2, 3]))]": [1, 3],
            "await Promise.allSettled([1, Promise.reject(2).finally(() => 3)])":
                [{"status": "fulfilled", "value": 1}, {"status": "rejected", "reason": 2}],
            "[await Promise.any([Promise.reject(1), 2]), await Promise.any([Promise.reject(1)]).catch(e => e.errors)]":
                [2, [1]],
            "Object.assign(structuredClone(cluster.nodes()[0]), {name: 'copy'}).name": "copy",
            "[btoa('\\0\\xff'), atob('AP8=').length, new TextEncoder().encode('é\\ud800').toHex()]":
                ["AP8=", 2, "c3a9efbfbd"],
            "new TextDecoder().decode(Uint8Array.fromBase64('77u/w6kAYQ'))": "é\0a",
            "(d => [0xe2, 0x82, 0xac].map(b => d.decode(new Uint8Array([b]), {stream: true})))(new TextDecoder())":
                ["", "", "€"],
            "/^[0-9a-f-]{36}$/.test(crypto.randomUUID()) && globalThis.cluster === cluster": True,
            "await waitUntil(async () => ++globalThis.n > 2 || (globalThis.n ||= 0, false))": True}
        printed = self.lines("".join(f"print(JSON.stringify({code}));\n" for code in cases))
        self.assertEqual([json.loads(line) for line in printed], list(cases.values()))
        self.assertEqual(self.lines("""let n = 0;
            setTimeout(print, 0, "timer"); clearTimeout(setTimeout(print, 1e6, "never")); AbortSignal.timeout(1e6);
            const id = setInterval(() => { if (++n === 3) { clearInterval(id); print("third"); } }, 5);
            Promise.resolve().then(() => 1).then(() => 2).then(() => print("reaction")); print("first");"""), [
                "first", "reaction", "timer", "third"])

    @proves()
    def test_urls_resolve_and_round_trip(self) -> None:
        generator = random.Random(SEED)

        def text(parts: list[str], most: int) -> str:
            return "".join(generator.choices(parts, k=generator.randrange(most)))

        base = "http://a.example/b/c/d?q"
        references = [text(["x/", "../", "./", "y/"], 6) + generator.choice(["z", "..", "z?k=v", "z#f"])
                      for _ in range(200)]
        noise = [text(["http:", "x:", "file:", "/", "//", "\\", "@", ":", "80", "[::1]", "..", "?", "#", "%", "%2e",
                       "é", " ", "h"], 9) for _ in range(1000)]
        values = [text(list("a &=+%#é\0😀"), 8) for _ in range(200)]
        printed = self.lines(f"""const base = "{base}";
            print({json.dumps(references)}.map(text => new URL(text, base).href));
            print({json.dumps(noise)}.map(text => URL.parse(text, base)).filter(u => u && new URL(u).href !== u.href));
            const url = new URL("HTTPS://u:p@Bücher.example:443/a b");
            print(url.href, url.origin);
            {json.dumps(values)}.forEach(value => url.searchParams.append("k", value));
            print(url.search.slice(1));
            print(JSON.stringify(new URL(url.href).searchParams.getAll("k")));""")
        self.assertEqual(json.loads(printed[0]), [urllib.parse.urljoin(base, one) for one in references], SEED)
        self.assertEqual(printed[1:3], ["[]", "https://u:p@xn--bcher-kva.example/a%20b https://xn--bcher-kva.example"])
        self.assertEqual(urllib.parse.parse_qs(printed[3], keep_blank_values=True)["k"], values)
        self.assertEqual(json.loads(printed[4]), values)

    @proves("OPS21")
    def test_fetch(self) -> None:
        server = self.serve()
        self.assertEqual(self.lines(f"""const at = (path, init) => fetch("{server.url}" + path, init);
            const post = {{method: "POST", body: "é", headers: {{Authorization: "a"}}}};
            print(await (await at("/to/307?/", post)).json());
            print((await (await at("/to/303?/", post)).json()).method);
            for (const status of [401, 404, 500]) print((await at("/status/" + status)).status);
            print((await (await at("/bytes")).bytes()).every((byte, i) => byte === i));
            print((await Promise.all([at("/meet"), at("/meet")])).map(response => response.ok));
            for (const path of ["/huge", "/short", "/to/302"]) print(await at(path).catch(e => e.code ?? e.message));
            print(await at("/hang", {{signal: AbortSignal.timeout(50)}}).catch(e => e.name));
            const controller = new AbortController(), aborted = at("/hang", {{signal: controller.signal}});
            controller.abort();
            print(await aborted.catch(e => e.name));
            print(await at("/hang").catch(e => e.message));""", "--allow-net=127.0.0.1"), [
                '{"method":"POST","body":"é","type":"text/plain;charset=UTF-8","authorization":"a"}', "GET", "401",
                "404", "500", "true", "[true,true]", "limit", "unreachable", "Too many redirects", "TimeoutError",
                "AbortError", "The fetch timed out after 30 s"])

    @proves()
    def test_a_redirect_does_not_widen_a_permission(self) -> None:
        first, second = self.serve(), self.serve()
        self.write("private", "x")
        code = f"""for (const to of ["{second.url}/", "file://{self.dir}/private"])
            print(await fetch("{first.url}/to/302?" + to, {{headers: {{authorization: "a"}}}})
                .then(async response => (await response.json()).authorization, error => error.code));"""
        self.assertEqual(self.lines(code), ["denied", "denied"])
        self.assertEqual(first.paths, [])
        self.assertEqual(self.lines(code, "--allow-net", first.host), ["denied", "bad_input"])
        self.assertEqual(second.paths, [])
        self.assertEqual(self.lines(code, f"--allow-net={first.host},{second.host}"), ["null", "bad_input"])
        self.assertEqual(self.qdctl("run", "--allow-net=", "-e", "1").returncode, 2)

    @proves("OPS21")
    def test_files_and_variables_need_permissions(self) -> None:
        self.write("in/a.txt", "é")
        self.write("inner/private", "x")
        for link, target in {"in/link": "../inner/private", "in/dir": "../inner", "in/dangling": "../inner/new",
                             "in/own": "a.txt"}.items():
            os.symlink(target, os.path.join(self.dir, link))
        os.mkfifo(os.path.join(self.dir, "in/pipe"))
        os.chmod(os.path.join(self.dir, "in/a.txt"), 0o640)
        self.assertEqual(self.lines("""
            const attempt = work => { try { work(); return "done"; } catch (e) { return e.code; } };
            print(["in/link", "in/dir/private", "in/../inner/private", "inner/private", "in/none/../dir/private",
                "in/pipe", "in/none"].map(path => attempt(() => files.readText(path)) === "done").includes(true));
            print(["in/link", "in/dir/new", "in/dangling", "in/none/../dir/new"].map(path =>
                [files.writeText, files.appendText].some(put => attempt(() => put(path, "y")) === "done")));
            print(attempt(() => files.list("in/dir")), attempt(() => env.get("HOME")), env.get("A"), env.get("B"));
            files.writeText("in/own", files.readText("in/own") + "!");
            files.appendText("in/a.txt", "?");
            files.makeDirectory("in/sub");
            files.remove("in/link");
            print(files.readText("in/a.txt"), files.exists("in/link"),
                files.list("in").filter(e => e.isDirectory)[0].name);
            """, "--allow-read=in", "--allow-write=in", "--allow-env=A,B", A="1"), [
                "false", "[false,false,false,false]", "denied denied 1 undefined", "é!? false sub"])
        self.assertEqual(os.listdir(os.path.join(self.dir, "inner")), ["private"])
        self.assertEqual(os.path.getsize(os.path.join(self.dir, "inner/private")), 1)
        self.assertEqual(os.stat(os.path.join(self.dir, "in/a.txt")).st_mode & 0o777, 0o640)
        self.assertIn(f"--allow-write={self.dir}/in/b",
                      self.qdctl("run", "--allow-read=in", "-e", "files.writeText('in/b', '')").stderr)

    @proves()
    def test_a_dry_run_changes_nothing(self) -> None:
        server = self.serve()
        self.assertEqual(self.lines(f"""files.writeText("a", "");
            print((await fetch("{server.url}/secret", {{method: "POST"}})).status);
            await cluster.promises.store.set("/dry", 1);
            await cluster.promises.cordon("node-1");
            cluster.kube.request("DELETE", "/api/v1/namespaces/default/pods/a");""",
                                    "--dry-run", "--allow-write=.", "--allow-net=127.0.0.1")[:4],
                         [f"dry-run: files.write {self.dir}/a", f"dry-run: fetch POST {server.host}", "204",
                          'dry-run: store.set {"key":"/dry","value":"1"}'])
        self.assertEqual((os.listdir(self.dir), server.paths), ([], []))
        self.assertEqual(self.lines("""print(await cluster.promises.kv.put("a", 1).catch(e => e.code),
            await cluster.promises.kube.request("DELETE", "/api/v1/namespaces/a").catch(e => e.code))
            """, "--read-only"), ["denied denied"])

    @proves()
    def test_promises_run_side_by_side(self) -> None:
        # Each command ends only once the other has started.
        self.assertEqual(self.lines("""const engine = await cluster.promises.engine("node-1");
            const meet = (own, other) => engine.run(["/bin/sh", "-c",
                `touch /run/${own}; until [ -e /run/${other} ]; do sleep 0.1; done; echo ${own}`]);
            print((await Promise.all([meet("a", "b"), meet("b", "a")])).map(result => result.out));
            const unit = await cluster.promises.submit("idle", "[Service]\\nExecStart=/bin/sleep 1000\\n");
            await unit.start();
            await waitUntil(async () => (await unit.refresh()).activeState === "active", 60);
            print((await Promise.all(Array.from({length: 300}, (_, i) => cluster.promises.store.set("/" + i, i))))
                .every((entry, i) => entry.key === "/" + i));
            let ticks = 0;
            const timer = setInterval(() => ++ticks, 10);
            print(await cluster.promises.drain("node-1", {deadline: 1}).catch(e => e.message.includes("idle.service")),
                ticks > 0);
            clearInterval(timer);
            cluster.uncordon("node-1");
            await unit.destroy();"""), [
                '["a\\n","b\\n"]', "true", "true true"])

    @proves()
    def test_v3_keys_and_every_patch_type(self) -> None:
        self.assertEqual(self.lines("""const {kv, kube} = cluster, labels = {app: "a"};
            kv.put("/s/a", 1);
            const first = kv.get("/s/a");
            kv.put("/s/a", "x".repeat(100000));
            print(kv.list("/s/")[0].value.length, kv.get("/s/a", {revision: first.modRevision}).value, kv.get("/s/b"));
            const head = {apiVersion: "apps/v1", kind: "Deployment", metadata: {name: "a"}};
            kube.create({...head, spec: {replicas: 0, selector: {matchLabels: labels},
                template: {metadata: {labels}, spec: {containers: [{name: "a", image: "a"}]}}}});
            const patch = (body, options) => kube.patch("deploy", "a", body, options).spec.template.spec.containers
                .map(container => container.name).sort().join("");
            const add = name => ({spec: {template: {spec: {containers: [{name, image: "a"}]}}}});
            print(patch(add("b"), {type: "strategic"}), patch({...head, ...add("c")}, {type: "apply"}),
                patch([{op: "remove", path: "/spec/template/spec/containers/2"}]).length, patch(add("d")));
            const map = {apiVersion: "v1", kind: "ConfigMap", metadata: {name: "m"}};
            print(kube.replace({...kube.create(map), data: {k: "v"}}).data,
                kube.request("GET", "/apis/apps/v1/deployments", {query: {limit: 1}}).items.length);
            print(await cluster.promises.kube.create(map).catch(e => e.code));"""), [
                "100000 1 undefined", "ab abc 2 d", '{"k":"v"} 1', "kube.AlreadyExists"])

    @proves()
    def test_work_is_awaited_and_a_watch_is_not(self) -> None:
        self.assertEqual(self.lines("""const {api, promises} = cluster, key = "/awaited", missing = {key: "/missing"};
            cluster.store.set(key, "a");
            for (const read of [api.store.read, promises.api.store.read]) {
                let count = 0;
                const last = await read({key}, () => ++count);
                last.stop();
                print(count, last.entry.value, await read(missing, print).catch(error => error.code));
            }
            try { api.store.read(missing); } catch (error) { print(error.code, api.store.read({key}).length); }
            const stopped = api.store.read({key}, print);
            stopped.stop();
            print(await stopped.catch(error => error.code), stopped);
            (await api.store.watch({key}, print)).stop();
            (await promises.api.store.watch({key}, print)).stop();"""), [
                "1 a etcd.100", "1 a etcd.100", "etcd.100 1", "cancelled {}"])
        done = self.qdctl("run", "-e", 'cluster.api.store.read({key: "/missing"}, print); print("goes on")')
        self.assertEqual((done.returncode, done.stdout), (1, "goes on\n"))
        self.assertIn("/missing", done.stderr)

    @proves()
    def test_a_handle_is_the_released_row_with_actions(self) -> None:
        self.assertEqual(self.lines("""const [node] = cluster.nodes(), [row] = cluster.api.node.list();
            print(Object.keys(node).join() === Object.keys(row).join(), structuredClone(node).name, node.cordon);
            print(node.setCordoned(true).kind, waitUntil(() => node.refresh().cordon === "Cordoned"));
            await (await cluster.promises.node(node.id)).uncordon();
            const apps = cluster.apps.list();
            print(apps, [...apps], cluster.apps(), await cluster.promises.apps(), cluster.backups());
            for (const kind of "node app pod volume backup trashEntry alert update hostUpdate".split(" "))
                await cluster.promises[kind]("none").catch(error => error.code === "not_found" || print(error));
            print((await cluster.promises.waitUntilHealthy()).status === cluster.health().status);"""), [
                "true node-1 None", "Cordon true", '{"items":[],"warnings":[]} [] [] [] []', "true"])

    @proves()
    def test_the_typings_accept_current_scripts(self) -> None:
        for name in ("quarterdeck.d.ts", "jsconfig.json"):
            shutil.copy(os.path.join(SOURCE, "resources", "scripts", name), self.dir)
        self.write("a.ts", """const pods = await cluster.promises.kube.list("pods");
            const images: string[] = pods.flatMap(pod => pod.spec.containers.map(container => container.image));
            const ready: number = cluster.kube.get("deploy", "a").status.readyReplicas;
            const custom: string = cluster.kube.get("widgets", "a").spec.anything;
            const unit = await (await cluster.promises.unit("a")).start();
            const entries = await cluster.promises.journal("a", 5);
            await fetch(new URL(env.get("HOOK")), {body: entries[0].message + unit.name,
                signal: AbortSignal.timeout(1)});
            files.list(".").filter(entry => entry.isDirectory).at(-1);
            const node = await (await cluster.promises.nodes())[0].reboot();
            const done = await cluster.promises.api.backup.verify({}, line => line.message);
            const lines = await cluster.promises.api.backup.verify({id: done.backup.id + node.name});
            for (const app of await cluster.promises.apps.list())
                (await app.backups())[0].created.toFixed(lines.length);
            // @ts-expect-error
            const wrong: string = cluster.kube.get("Deployment", "a").spec.replicas;
            // @ts-expect-error
            cluster.nodes()[0].name = "frozen";""")
        checked = subprocess.run(["tsc", "-p", "jsconfig.json"], cwd=self.dir, capture_output=True, text=True)
        self.assertEqual((checked.returncode, checked.stdout), (0, ""))


if __name__ == "__main__":
    main()
