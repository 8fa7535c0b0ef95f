# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs tools/lint.py with the real linters on a small repository: file selection, findings and the cache."""
import json
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from qdtest import BUILD, SOURCE, Case, main

CONFIG = "Checks: '-*,modernize-use-nullptr'\nWarningsAsErrors: '*'\n"
OLD_SCRIPT = "import os\n" + "".join(f"value_{number}={number}\n" for number in range(20))
COROUTINE_TYPES = """#include <coroutine>
#include <mutex>
using Wait = std::suspend_always;
struct Store;
struct Text;
struct Job {
    struct promise_type {
        Job get_return_object();
        Wait initial_suspend();
        Wait final_suspend() noexcept;
        void return_void();
        void unhandled_exception();
    };
};
"""


class Lint(Case):
    def setUp(self):
        super().setUp()
        self.scratch = Path(tempfile.mkdtemp(prefix="qd-lint-")).resolve()
        self.addCleanup(shutil.rmtree, self.scratch)
        self.root = self.scratch / "first"
        self.write(".gitignore", "/build/\n")
        self.write(".clang-tidy", CONFIG)
        self.write("old.py", OLD_SCRIPT)
        self.write("src/old.h", "#pragma once\ninline int *oldPointer() { return 0; }\n")
        self.write("src/old.cpp", "int *oldGlobal = 0;\n")
        self.git("init", "--quiet")
        self.commit()
        self.baseline = self.git("rev-parse", "HEAD").strip()

    def write(self, name, text):
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)

    def git(self, *arguments):
        identity = ["-c", "user.name=Test", "-c", "user.email=test@example.org", "-c", "commit.gpgsign=false"]
        return subprocess.check_output(["git", *identity, *arguments], cwd=self.root, text=True)

    def commit(self):
        self.git("add", "--all")
        self.git("commit", "--quiet", "--message", "Change")

    def configure(self, flags=""):
        """Imitates CMake: a unity file that reaches new.cpp through a wrapper, and a GCC precompiled header."""
        build = self.root / "build"
        self.write("build/pch.dir/cmake_pch.hxx", "using Precompiled = int;\n")
        self.write("build/pch.dir/cmake_pch.hxx.gch", "gpch, unreadable for clang")
        shutil.copy(Path(BUILD, "liblint_scope.so"), build)
        self.write("build/moc/new.moc", "int *generated = 0;\n")
        self.write("build/wrapper.cpp", f'#include "{self.root}/src/new.cpp"\n')
        self.write("build/unity_0_cxx.cxx", f'#include "{self.root}/src/old.cpp"\n#include "{build}/wrapper.cpp"\n')
        command = (f"c++ -I{self.root} -I{build}/moc {flags} -Werror -Wno-stringop-overflow -Winvalid-pch "
                   f"-include {build}/pch.dir/cmake_pch.hxx -o unity.o -c {build}/unity_0_cxx.cxx")
        self.write("build/compile_commands.json",
                   json.dumps([{"directory": str(build), "command": command, "file": f"{build}/unity_0_cxx.cxx"}]))

    def add_clean_source(self):
        self.write("src/new.h", '#pragma once\n#include "src/old.h"\n')
        self.write("src/new.cpp", '#include "src/new.h"\nPrecompiled number;\n#include "new.moc"\n')
        self.configure()

    def lint(self, *arguments, status=0):
        result = subprocess.run(
            [sys.executable, f"{SOURCE}/tools/lint.py", "--source-dir", self.root, "--build-dir", self.root / "build",
             "--baseline", self.baseline, *arguments], capture_output=True, text=True, check=False,
            env={**os.environ, "XDG_CACHE_HOME": str(self.scratch / "cache")})
        self.assertEqual(result.returncode, status, result.stdout + result.stderr)
        return result.stdout + result.stderr

    def test_selects_committed_staged_and_untracked_files(self):
        self.write("committed.py", "a = 1\n")
        self.write("deleted.py", "b = 2\n")
        self.commit()
        (self.root / "deleted.py").unlink()
        self.write("staged.h", "// staged\n")
        self.git("add", "staged.h")
        self.write("untracked.cpp", "// untracked\n")
        self.write("build/ignored.cpp", "")
        self.write("old.py", "edited=1\n")
        status = self.git("status", "--short")
        self.assertEqual(self.lint("--list").split(), ["committed.py", "staged.h", "untracked.cpp"])
        self.assertEqual(self.git("status", "--short"), status)

    def test_a_moved_file_is_not_new(self):
        (self.root / "old.py").rename(self.root / "moved.py")
        self.assertEqual(self.lint("--list"), "")
        self.commit()
        self.write("moved.py", "rewritten=True\n")
        self.assertEqual(self.lint("--list"), "")

    def test_a_shallow_clone_is_an_error(self):
        self.write("new.py", "a = 1\n")
        self.commit()
        self.git("clone", "--quiet", "--depth=1", self.root.as_uri(), str(self.scratch / "shallow"))
        self.root = self.scratch / "shallow"
        self.assertIn("git fetch --unshallow", self.lint(status=2))

    def test_reports_new_cpp_files_only(self):
        self.add_clean_source()
        self.lint()
        self.write("src/new.h", '#pragma once\n#include "src/old.h"\ninline int *included = 0;\n')
        self.write("src/alone.h", '#pragma once\n#include "src/old.h"\ninline int *alone = 0;\n')
        self.write("src/new.cpp", '#include "src/new.h"\nint *source = 0;\n#include "new.moc"\n')
        for _ in range(2):  # Findings are not cached.
            output = self.lint(status=1)
            for location in ("src/new.h:3:", "src/alone.h:3:", "src/new.cpp:2:"):
                self.assertIn(location, output)
            self.assertNotRegex(output, r"old\.(h|cpp):|new\.moc:|clang-diagnostic")

    def test_a_batch_reports_and_caches_each_file(self):
        self.write("src/new.cpp", "int clean;\n")
        self.write("src/style.cpp", "int *style = 0;\n")
        self.write("src/paths.cpp", "int divide() { int zero = 0; return 1 / zero; }\n")
        self.configure()
        self.write("build/unity_0_cxx.cxx", "".join(
            f'#include "{self.root}/src/{name}.cpp"\n\n' for name in ("new", "old", "paths", "style")))
        for arguments, finding in (([], r"style\.cpp:1:.*use-nullptr"), (["--analyzer"], r"paths\.cpp:1:.*DivideZero")):
            output = self.lint(*arguments, status=1)
            self.assertRegex(output, finding)
            self.assertIn("3 checks run, 0 cached, 1 with findings", output)
            self.assertIn("1 checks run, 2 cached, 1 with findings", self.lint(*arguments, status=1))

    def test_precompiled_system_headers_hide_no_finding(self):
        self.write(".clang-tidy", CONFIG.replace("nullptr", "nullptr,bugprone-use-after-move"))
        self.add_clean_source()
        self.configure("-Xclang -include-pch -Xclang system.pch")
        # Falling back to the header's text would fail.
        self.write("build/pch.dir/cmake_pch.hxx", "#include <string>\n#error not precompiled\n")
        self.write("build/system.h", "#include <string>\n")
        subprocess.run(["clang++-19", "-x", "c++-header", "system.h", "-o", "system.pch"], cwd=self.root / "build",
                       check=True)
        names = ("new.cpp", "a.h", "b.h")
        for name in names:
            self.write(f"src/{name}", "namespace std { int *style = 0; }\n"
                                      "int moved(std::string a) { auto b = std::move(a); return a.size(); }\n")
        output = self.lint(status=1)
        self.assertNotIn("clang-diagnostic", output)
        for name in names:
            self.assertRegex(output, rf"src/{name}:1:.*use-nullptr")
            self.assertRegex(output, rf"src/{name}:2:.*use-after-move")

    def test_a_task_may_take_parameters_by_value(self):
        self.write(".clang-tidy", CONFIG.replace("modernize-use-nullptr", "performance-unnecessary-value-param"))
        self.write("src/new.cpp", "struct Big { Big(const Big &); };\ntemplate <class T> struct Task {};\n"
                                  "Task<int> task(\n    Big first)\n{\n    return {};\n}\nvoid plain(Big second) {}\n"
                                  "template <class F> void call(F third) {}\nvoid use(Big &b) { call(b); }\n")
        self.configure()
        output = self.lint(status=1)
        self.assertIn("'second'", output)
        self.assertNotIn("'first'", output)
        self.assertNotIn("'third'", output)

    def test_the_project_configuration_finds_hazards_of_coroutines(self):
        shutil.copy(Path(SOURCE, ".clang-tidy"), self.root)
        self.write("tests/tidy/long-lived-types.txt", "src/ Store lives long\nother/ Text lives long elsewhere\n")
        cases = {
            "Job allowed(const Store &) { co_return; }": None,
            "Job second(Store &, const Text &) { co_return; }": "avoid-reference-coroutine-parameters",
            "Job temporary(Store &&) { co_return; }": "avoid-reference-coroutine-parameters",
            "void capture(int n) { [&n]() -> Job { ++n; co_return; }(); }": "avoid-capturing-lambda-coroutines",
            "Job lock(std::mutex *m) { std::unique_lock<std::mutex> l(*m); co_await Wait(); }": "no-suspend-with-lock",
            "Job guard(std::mutex *m) { std::lock_guard l(*m); co_await Wait(); }": "coroutine-hostile-raii",
            "int _Reserved;": "reserved-identifier",
            "template <class T> T *own() { return (int *)0; } int *used = own<int>();": "use-nullptr",
        }
        self.write("src/old.h", COROUTINE_TYPES)
        self.write("src/new.cpp", "\n".join(['#include "src/old.h"', *cases, ""]))
        self.configure("-std=c++20")
        output = self.lint(status=1)
        for line, check in enumerate(cases.values(), 2):
            if check:
                self.assertRegex(output, rf"new\.cpp:{line}:.*{check}")
            else:
                self.assertNotIn(f"new.cpp:{line}:", output)

    def test_a_compile_error_in_an_old_header_is_reported(self):
        self.add_clean_source()
        self.write("src/old.h", "#error broken\n")
        self.assertIn("broken", self.lint(status=1))

    def test_python_is_typed_outside_tests(self):
        untyped = "def identity(value):\n    return value\n"
        self.write("tools/script.py", untyped)
        self.write("tests/suite.py", untyped + "\n\n# " + "a " * 58 + "aa\n# " + "a " * 59 + "a\n")
        lines = self.lint(status=1).splitlines()
        self.assertEqual(len(lines), 3, lines)
        self.assertRegex(lines[0], r"tools/script\.py:1: .*no-untyped-def")
        self.assertRegex(lines[1], r"tests/suite\.py:6:121: E501")

    def test_the_cache_follows_content_flags_and_configuration(self):
        self.add_clean_source()
        self.assertIn("1 checks run, 0 cached", self.lint())
        self.write("src/old.cpp", "// not included by the new file\n")
        self.assertIn("0 checks run, 1 cached", self.lint())
        for change in (lambda: self.write("src/old.h", "// included indirectly\n"),
                       lambda: self.configure("-DFLAG"),
                       lambda: self.write("tests/tidy/long-lived-types.txt", "src/ Store lives long\n"),
                       lambda: self.write(".clang-tidy", CONFIG + "# edited\n")):
            change()
            self.assertIn("1 checks run, 0 cached", self.lint())

    def test_another_clone_shares_the_cache(self):
        self.add_clean_source()
        self.write("tests/suite.py", "a = 1\n")
        self.commit()
        self.assertIn("2 checks run, 0 cached", self.lint())
        self.git("clone", "--quiet", ".", str(self.scratch / "second"))
        self.root = self.scratch / "second"
        self.configure()
        self.assertIn("0 checks run, 2 cached", self.lint())


if __name__ == "__main__":
    main()
