# SPDX-License-Identifier: GPL-3.0-or-later
"""During an upgrade from d7ef3b7e, a node of either release runs what the qdctl of either has stored."""
import subprocess
from pathlib import Path

from baseline import released_builds
from local_cluster import LocalCluster
from qdtest import Case, main, program

LIBRARY = "export class Box { #n: number = 6; get = async () => `${this.#n * 7}`; }"
# Each prints 42, and then whether the engine has BigInt.
SCRIPTS = {
    "plain.js": "n = cluster.nodes()?.length; with (Math) print(`${max(n, 42)}`, typeof BigInt);",
    "awaits.js": "const {a, ...rest} = {a: 1, b: await delay(1) ?? 42}; print(rest.b, typeof BigInt);",
    "module.mjs": "print(42, typeof BigInt);",
    "typed.ts": "import {Box} from './box'; for await (const n of [new Box().get()]) print(n, typeof BigInt);"}
FAILS = "await 1;\n\nthrow new Error('oh');"


class ReleasedScripts(Case):
    def check(self, node: Path, client: Path, expected: str) -> None:
        cluster = LocalCluster(1)
        self.addCleanup(cluster.stop)
        subprocess.run([node / "quarterdeckd", "local", "up", "--dir", cluster.dir, "--nodes", "1", "--base",
                        cluster.base], check=True, timeout=240)
        Path(cluster.dir, "box.ts").write_text(LIBRARY)
        for file, text in {**SCRIPTS, "fails.js": FAILS}.items():
            Path(cluster.dir, file).write_text(text)
            name = Path(file).stem
            subprocess.run([client / "qdctl", "--config", "console", "automation", "create", name, file],
                           check=True, timeout=60, cwd=cluster.dir)
            done = cluster.ctl("automation", "run", name, check=file in SCRIPTS)
            self.assertIn(expected if file in SCRIPTS else "fails.js:3: Error: oh", done.stdout + done.stderr)

    def test_an_old_node_runs_new_automations(self) -> None:
        self.check(released_builds.require("d7ef3b7e") / "bin", Path(program("qdctl")).parent, "42 undefined")

    def test_a_new_node_runs_old_and_new_automations(self) -> None:
        current = Path(program("qdctl")).parent
        for client in (released_builds.require("d7ef3b7e") / "bin", current):
            self.check(current, client, "42 function")
            self.doCleanups()


if __name__ == "__main__":
    main()
