# SPDX-License-Identifier: GPL-3.0-or-later
"""The cases of script_language.py with qdctl.exe, and what only QuickJS needs."""
import base64
import json
import random
import subprocess
import sys
from pathlib import Path

from qdtest import BUILD, SOURCE, main
from wine import Wine, windows_path

sys.path.append(f"{SOURCE}/tests/conformance/console")
import script_language  # noqa: E402


class QuickJs(script_language.ScriptLanguage):
    wine: Wine

    # These are about JavaScriptCore, its Intl, or start programs of the Linux build.
    test_a_script_survives_the_timer_of_the_garbage_collector = None
    test_scripts_run_without_the_private_functions_of_the_engine = None
    test_only_the_host_links_an_engine = None
    test_results_follow_the_standard = None
    test_a_server_without_a_language_gets_english = None
    test_old_scripts_need_no_esbuild_and_keep_their_names = None
    test_the_typings_accept_current_scripts = None
    test_an_interrupt_ends_an_await_and_its_timers = None
    test_an_extension_may_await = None

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.wine = cls.enterClassContext(Wine([Path(cls.cluster.dir)]))
        cls.wine.use_build()
        cls.wine.start()

    def qdctl(self, *words: str, stdin: str = "", **variables: str) -> script_language.Done:
        command = self.wine.command(f"{BUILD}-windows/bin/qdctl.exe", "--config",
                                    windows_path(f"{self.cluster.dir}/console"), *words, directory=Path(self.dir))
        settings = [f"{name}={value}" for name, value in variables.items() if name != "PATH"]
        done = subprocess.run(["env", *settings, *command], input=stdin, capture_output=True, text=True, timeout=120)
        done.stdout = done.stdout.replace(windows_path(self.dir), self.dir)
        return done

    def test_files_and_variables_need_permissions(self) -> None:
        self.write("in/文.txt", "é\r\n")
        self.write("inner/private", "x")
        self.assertEqual(self.lines(r"""
            const attempt = work => { try { work(); return "done"; } catch (e) { return e.code; } };
            for (const path of ["inner/private", "in\\..\\inner\\private", "C:\\windows\\win.ini"])
                print(attempt(() => files.readText(path)), attempt(() => files.remove(path)));
            files.writeText("in\\copy", files.readText("in/文.txt"));
            print(attempt(() => env.get("USERPROFILE")), env.get("A"));
            """, "--allow-read=in", "--allow-write=in", "--allow-env=A", A="1"), ["denied denied"] * 3 + ["denied 1"])
        self.assertEqual(Path(self.dir, "in/copy").read_bytes(), "é\r\n".encode())

    def test_a_script_imports_from_no_share_but_its_own(self) -> None:
        share = self.wine.prefix / "dosdevices/unc/server/share"
        share.mkdir(parents=True)
        (share / "lib.js").write_text("print('imported');")
        (share / "main.js").write_text("import './lib.js';")
        done = self.qdctl("run", r"\\server\share\main.js")
        self.assertEqual(done.stdout, "imported\n", done.stderr)
        done = self.qdctl("run", stdin=r"import '\\\\server\\share\\lib.js';")
        self.assertEqual((done.returncode, done.stdout), (1, ""))
        self.assertIn("Could not resolve", done.stderr)

    def test_what_the_engine_lacks_throws(self) -> None:
        calls = ["(1234.5).toLocaleString('de')", "[1n].toLocaleString()", "new Date(0).toLocaleTimeString()",
                 "'a'.localeCompare('B')", "new Intl.NumberFormat()", "[].keys().toArray()",
                 "new Uint8Array(1).toBase64({alphabet: 'base64url'})"]
        code = "".join(f"try {{ print({call}); }} catch (error) {{ print(error.code); }}" for call in calls)
        self.assertEqual(self.lines(code), ["unsupported"] * len(calls))

    def test_base64_and_hex_agree_with_python(self) -> None:
        samples = [random.Random(script_language.SEED + size).randbytes(size) for size in range(100)]
        texts = [base64.b64encode(sample).decode() for sample in samples]
        self.assertEqual(self.lines(f"""for (const text of {json.dumps(texts)})
            print(Uint8Array.fromBase64(text).toHex() + ":" + btoa(atob(text)));"""),
                         [f"{sample.hex()}:{text}" for sample, text in zip(samples, texts)])

    def test_local_time_has_summer_time_and_years_before_1970(self) -> None:
        code = "print(['2024-01-15', '2024-07-15', '1960-01-15'].map(day => new Date(day).getTimezoneOffset()))"
        self.assertEqual(self.lines(code, TZ="Europe/Berlin"), ["[-60,-120,-60]"])
        # This is no zone's name, but Wine derives the system's zone from it.
        self.assertEqual(self.lines(code, TZ="EST5EDT,M3.2.0,M11.1.0"), ["[300,240,300]"])

    def test_the_limits_end_a_script(self) -> None:
        for code, error in {"(function f() { f(); })()": "RangeError",
                            "for (;;) (async () => { for (;;); })()": "endless loop",
                            "for (const all = [];;) try { all.push(new Uint8Array(1e6).fill(1)); } catch {}": "memory",
                            "Promise.reject(new Error('unseen'))": "unseen"}.items():
            done = self.qdctl("run", "--seconds", "60" if error == "memory" else "2", "-e", code)
            self.assertEqual(done.returncode, 137 if error == "memory" else 1, code)
            self.assertIn(error, done.stderr)


if __name__ == "__main__":
    main()
