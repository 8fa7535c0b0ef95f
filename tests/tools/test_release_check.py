# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests tools/release_check: its decisions, its parts, and whole runs on a small repository with stand-in suites."""
import os
import random
import re
import signal
import subprocess
import sys
import tempfile
from dataclasses import replace
from pathlib import Path
from unittest import mock

from qdtest import BUILD, SOURCE, Case, main, wait_for

sys.path.append(f"{SOURCE}/tools")
import released_builds  # noqa: E402
from release_check import inputs, ledger, parts, plan, suites  # noqa: E402
from release_check.ledger import Result, Row  # noqa: E402
from release_check.plan import Job, Outcome  # noqa: E402

TEST = Job("test", ["true"], "gate")
# The gate has a and b. The part "extra" has c, whose second build is expected to take an hour.
DRIVER = """
import dataclasses, pathlib, sys
from release_check import check, plan, suites
def configure(root):
    (root / "build/CTestTestfile.cmake").write_text(f"include({root}/tests/conformance/all.cmake)")
def listed(root):
    special = {"c": {"part": "extra", "needs": ["build", "slow"]}, "d": {"part": "gate", "reads_proofs": True}}
    return [dataclasses.replace(job, **special.get(job.name, {"part": "gate", "needs": ["build"]}))
            for job in suites.ctest_suites(root, "build")]
def builds(root):
    return [plan.Job(name, ["sh", "-e", "build.sh", name], cpu_seconds=seconds * check.CPUS)
            for name, seconds in (("build", 0), ("slow", 3600))]
sys.exit(check.main(suites.Catalog(["gate", "extra"], configure, listed, builds), pathlib.Path.cwd()))
"""
# Files in the directory CONTROL make a test wait, miss a time bound or fail.
HELPER = """
import os, sys, time
name = os.path.basename(sys.argv[0])[0]
os.chdir(os.environ["CONTROL"])
assert "QD_TEST_STORE" not in os.environ
enforced = os.environ["QD_TIME_BOUNDS"] == "1"
print(name + "!" * enforced, file=open("runs", "a"), flush=True)
print(os.environ["QD_TEST_SEED"], file=open(f"seeds-{name}", "a"), flush=True)
while os.path.exists(f"hold-{name}"):
    time.sleep(0.02)
if os.path.exists(f"late-{name}") and not enforced:
    print("name\\ttoo slow", file=open(os.environ["QD_MISSED_BOUNDS"], "a"), flush=True)
sys.exit(os.path.exists(f"fail-{name}"))
"""
REGISTRATION = "".join(f"add_test({name} {sys.executable} -BS ${{CMAKE_CURRENT_LIST_DIR}}/{name}.py)\n"
                       f"set_tests_properties({name} PROPERTIES LABELS area_{name} TIMEOUT 100)\n" for name in "abc")
TESTS = "tests/conformance"


class Decisions(Case):
    def test_an_interruption_hides_no_failed_case(self):
        for output in ("test_1 ... FAIL\ntest_2 ... ", "test_1 ... booting\nERROR\n", "FAIL!  : tst::Test::a()"):
            self.assertEqual(plan.judge_interrupted(TEST, output)[0], Outcome.FAILED)
        self.assertEqual(plan.judge_interrupted(TEST, "test_1 ... ok\nERROR: in a log\n")[0], Outcome.INTERRUPTED)

    def test_a_failure_pattern_overrides_the_exit_status(self):
        self.assertEqual(plan.judge(replace(TEST, failure_patterns=["SKIP"]), 0, "SKIP", "")[0], Outcome.FAILED)

    def test_slots_locks_and_serial_jobs(self):
        wide, serial, locked = replace(TEST, slots=3), replace(TEST, serial=True), replace(TEST, locks=["loop"])
        for ready, running, expected in (([TEST], [TEST], TEST), ([TEST], [TEST, TEST], None), ([wide], [], wide),
                                         ([wide, TEST], [TEST], None), ([serial], [TEST], None),
                                         ([TEST], [serial], None), ([locked, TEST], [locked], TEST)):
            self.assertEqual(plan.next_to_start(ready, running, 2), expected)

    def test_the_stalest_suites_fit_with_their_builds_and_no_other_would(self):
        for seed in range(200):
            chance = random.Random(seed)
            builds = [Job(str(n), [], needs=[str(n // 2)] * (n > 0), cpu_seconds=chance.randrange(900))
                      for n in range(5)]
            jobs = [Job(f"s{n}", [], "gate", [str(chance.randrange(5))], chance.randrange(300), chance.randrange(300),
                        serial=chance.random() < 0.2) for n in range(15)]
            seconds = chance.randrange(2000)
            chosen = plan.fit(jobs, builds, seconds, 2, 6)
            building = sum(build.cpu_seconds for build in plan.builds_for(chosen, builds)) / 2
            self.assertLessEqual(building + max((job.wall_seconds for job in chosen), default=0), seconds, seed)
            self.assertLessEqual(building + sum(job.cpu_seconds for job in chosen) / 2, seconds, seed)
            for job in (job for job in jobs if job not in chosen):
                staler = [other for other in chosen if jobs.index(other) < jobs.index(job)]
                self.assertGreater(plan.expected_seconds([*staler, job], builds, 2, 6), seconds, seed)

    def test_a_damaged_ledger_is_refused_or_read_exactly(self):
        rows = [Row("a", "0123abcd", Result.FAILED, 1.5, 20.0, "7"), Row("b"), Row("c", "abcdef12", Result.PASSED)]
        text = ledger.render(rows)
        self.assertEqual(list(ledger.parse(text.replace("\n", "\r\n")).values()), rows)
        self.assertRaisesRegex(ValueError, "line 5: a second row for b", ledger.parse, text + text.splitlines()[2])
        for seed in range(2000):
            chance = random.Random(seed)
            at = chance.randrange(len(text))
            damaged = text[:at] + chance.choice(["", "\t", "\n", "-", "x", "<<<<<<<"]) + text[at + 1:]
            try:
                lines = ledger.render(ledger.parse(damaged).values()).splitlines()
            except ValueError as error:
                self.assertRegex(str(error), r"^line \d")
            else:
                self.assertEqual(sorted(lines), sorted(damaged.splitlines()))

    def test_references(self):
        files = {"tests/a.py": '"""See other.md"""\nfrom b import x', "tests/support/b.py": 'run(f"{x}/c.py run")',
                 "tests/c.py": 'import a, release_check\nopen(join("docs", "page.md"))', "docs/page.md": "other.md",
                 "tools/release_check/x.py": "", "docs/other.md": "", "tests/d.cpp": 'open(root + "/other.md");'}
        references = inputs.References([*files, ".ci/run"], files.get)
        self.assertEqual(references.reachable(["tests/d.cpp"]), {"tests/d.cpp", "docs/other.md"})
        self.assertEqual(references.reachable(["tests/a.py"]), files.keys() - {"tests/d.cpp", "docs/other.md"})


class Parts(Case):
    """The parts, on the tests of this build."""
    root = Path(SOURCE)
    suites = {test.name: parts.as_suite(test, Path(SOURCE), "dev") for test in suites.ctest_suites(root, BUILD)}

    def test_the_gate_has_the_default_tier_and_needs_only_the_last_release(self):
        gate = [suite for suite in self.suites.values() if suite.part == "gate"]
        self.assertEqual({suite.part for suite in self.suites.values() if "default" in suite.labels}, {"gate"})
        self.assertEqual({need for suite in gate for need in suite.needs},
                         {"dev", "programs", "packages-dev", "kernel", f"release-{parts.LAST_RELEASE}"})

    def test_each_build_exists_and_each_pattern_matches(self):
        builds = parts.builds(self.root)
        unused = {build.name for build in builds} - {
            build.name for build in plan.builds_for([*self.suites.values(), *parts.COMMAND_SUITES], builds)}
        self.assertEqual(unused, {"release", "packages-release"})
        self.assertEqual({suite.part for suite in (*self.suites.values(), *parts.COMMAND_SUITES)}, set(parts.PARTS))
        for pattern in (parts.MEMBERS[0][1], parts.SANITIZED):
            self.assertEqual(sum(bool(re.fullmatch(pattern, name)) for name in self.suites), pattern.count("|") + 1)

    def test_suites_on_stock_hosts_overlap_unless_they_are_cpu_bound(self):
        for name, expected in (("hosts_cluster", False), ("hosts_debian13", True), ("bench_store", True)):
            self.assertEqual(self.suites[name].serial, expected, name)

    def test_a_suite_depends_on_its_registration_and_on_its_own_kind_of_programs(self):
        self.assertIn("tests/conformance/fleet/drain.cmake", self.suites["conformance_drain"].sources)
        self.assertEqual([inputs.affects(self.suites[name].scope, "tests/simulation/run.cpp")
                          for name in ("conformance_drain", "simulation_random", "tidy")], [False, True, True])

    def test_the_committed_ledger_is_valid(self):
        self.assertTrue(ledger.parse((self.root / ledger.PATH).read_text()))

    def test_a_build_that_nothing_runs_keeps_its_files_only_after_a_failure(self):
        root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for status in (1, 0):
            tools = f"cmake() {{ mkdir -p build/only-x; }}; ninja() {{ return {status}; }}; "
            script = tools + parts.compile_only("x", 1, "").command[-1]
            self.assertEqual(subprocess.call(["sh", "-ec", script], cwd=root), status)
            self.assertEqual(os.listdir(root / "build"), ["only-x"] * status)


class Runs(Case):
    def setUp(self):
        super().setUp()
        self.control = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.source = self.control / "source"
        self.commit({".gitignore": "/build", "build.sh": 'echo $1 >>"$CONTROL/runs"', f"{TESTS}/helper.py": HELPER,
                     f"{TESTS}/all.cmake": REGISTRATION, f"{TESTS}/a.py": "import helper", "guide.md": "",
                     f"{TESTS}/b.py": "page = 'guide.md'\nimport helper", f"{TESTS}/c.py": "import helper"})

    def commit(self, files):
        for name, text in files.items():
            (self.source / name).parent.mkdir(parents=True, exist_ok=True)
            (self.source / name).write_text(text)
        self.commits = getattr(self, "commits", 0) + 1
        subprocess.run("git init && git add . && git -c user.name=a -c user.email=a@example.invalid commit -m a",
                       shell=True, cwd=self.source, check=True, capture_output=True,
                       env=os.environ | {"GIT_COMMITTER_DATE": f"@{10**9 + self.commits} +0000"})

    def start(self, *arguments):
        (self.control / "runs").write_text("")
        environment = {"CONTROL": str(self.control), "PYTHONPATH": f"{SOURCE}/tools", "QD_TEST_STORE": "etcd"}
        process = self.enterContext(subprocess.Popen(
            [sys.executable, "-c", DRIVER, "-j1", *arguments], cwd=self.source, text=True,
            env=os.environ | environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT))
        self.addCleanup(process.terminate)
        return process

    def runs(self):
        return " ".join((self.control / "runs").read_text().split())

    def rows(self):
        return ledger.parse((self.source / ledger.PATH).read_text())

    def results(self):
        return " ".join(row.result.value for row in self.rows().values())

    def check(self, status, runs, *arguments):
        process = self.start(*arguments)
        output = process.communicate()[0]
        # The suite that took longer last time starts first.
        self.assertEqual((process.returncode, sorted(self.runs().split())), (status, sorted(runs.split())), output)
        return output

    def start_held(self, *arguments):
        (self.control / "hold-b").touch()
        process = self.start(*arguments)
        wait_for(lambda: "b" in self.runs().split(), 20, "the held test")
        return process

    def test_a_commit_repeats_what_it_can_affect(self):
        self.check(3, "", "--status")
        self.assertFalse((self.source / ledger.PATH).exists())
        self.check(0, "build a b")
        self.assertEqual(self.results(), "passed passed never")
        for name, runs in (("README.md", ""), ("guide.md", "build b"), (f"{TESTS}/a.py", "build a"),
                           (f"{TESTS}/helper.py", "build a b"), ("main.cpp", "build a b"), ("tests/unit/x.cpp", ""),
                           ("tests/support/x.cpp", "build a b"), ("tests/bench/known_misses.json", ""),
                           ("tests/features/feature-ids.tsv", ""), ("tests/simulation/operations/rules.txt", "")):
            path = self.source / name
            self.commit({name: (path.read_text() if path.exists() else "") + "\n"})  # with the ledger
            self.check(0, runs)
        (self.source / "guide.md").unlink()
        self.assertRegex(self.check(3, "", "--status"), "gate +1 +1 +0 ")
        self.commit({})
        self.check(0, "build b")

    def test_the_gate_continues_in_another_clone(self):
        self.check(0, "build a", "-R", "a")
        self.commit({})
        subprocess.run(["git", "clone", "-q", self.source, self.control / "other"], check=True)
        self.source = self.control / "other"
        self.check(0, "build b")
        self.commit({ledger.PATH: ledger.render([replace(self.rows()["a"], commit="1234abcd"), self.rows()["b"],
                                                 Row("removed")])})
        self.check(0, "build a")  # its commit is not in the repository
        self.assertEqual(list(self.rows()), ["a", "b", "c"])

    def test_filters_stay_within_the_gate_if_they_match_there(self):
        self.check(0, "build b", "-L", "area_b|area_c")
        self.check(0, "build slow c", "-R", "c")
        for arguments in (("-L", "area_a|typo"), ("-R", "z"), ("--only", "z"), ("--stalest", "0")):
            self.check(2, "", *arguments)

    def test_the_stalest_run_first_and_only_with_builds_that_fit(self):
        self.check(0, "build b", "-R", "b")
        self.commit({"main.cpp": ""})
        self.check(0, "build a", "-R", "a")
        self.commit({"main.cpp": "\n"})
        rows = [replace(row, wall_seconds=40) if row.suite != "c" else row for row in self.rows().values()]
        self.commit({ledger.PATH: ledger.render(rows)})
        self.assertIn("gate: b, a\n  extra: c\n", self.check(3, "", "--stalest", "0.5"))
        self.assertIn("Left out, or not finished:\n  extra: c\n", self.check(0, "build b a", "--stalest", "1.3"))
        self.assertEqual(self.runs(), "build b a")
        self.check(0, "build slow c", "--stalest", "90")

    def test_only_a_clean_tree_gets_results(self):
        (self.source / "new.cpp").touch()
        self.assertIn("new.cpp", self.check(2, ""))
        self.assertFalse((self.source / ledger.PATH).exists())
        self.commit({})
        process = self.start_held()
        self.commit({"new.cpp": "changed"})
        (self.control / "hold-b").unlink()
        self.assertEqual((process.wait(), self.results()), (2, "passed never never"))

    def test_a_separate_checkout_keeps_its_commit_while_the_source_changes(self):
        separate = ("--dir", self.control / "check")
        first = self.start_held(*separate)
        self.commit({"build.sh": "false"})
        self.assertIn("Another run is using", self.check(2, "", *separate))
        self.assertRegex(self.check(3, "", "--status", *separate), "gate +1 +0 +1 ")
        (self.control / "hold-b").unlink()
        self.assertEqual(first.wait(), 0)
        self.check(0, "build slow c", "--only", "extra", *separate)
        self.assertIn("FAILED builds: build", self.check(1, "", "--commit", "HEAD", *separate))
        self.assertEqual(self.results(), "passed passed passed")
        self.assertRegex(self.check(3, "", "--status"), "gate +0 +2 +0 ")

    def test_a_failure_keeps_its_seed_and_a_pass_after_it_is_flaky_until_the_suite_changes(self):
        (self.control / "fail-a").touch()
        self.assertIn("failed: a", self.check(1, "build a b"))
        self.commit({"main.cpp": ""})
        self.check(1, "build a", "--failed")
        (self.control / "fail-a").unlink()
        self.assertIn("flaky: a", self.check(1, "build a b"))
        self.assertEqual(len(set((self.control / "seeds-a").read_text().split())), 1)
        self.assertIn("flaky: a", self.check(1, ""))
        self.commit({f"{TESTS}/a.py": "import helper\n"})
        self.check(0, "build a")

    def test_an_older_commit_replaces_no_newer_result(self):
        self.commit({"main.cpp": ""})
        (self.control / "fail-a").touch()
        self.check(1, "build a b")
        newer = self.rows()
        (self.control / "fail-a").unlink()
        self.check(0, "build a b", "--commit", "HEAD^", "--dir", self.control / "check")
        self.assertEqual(self.rows(), newer)

    def test_no_build_starts_for_a_suite_that_needs_a_failed_one(self):
        self.commit({"build.sh": 'echo $1 >>"$CONTROL/runs"; [ $1 != build ]'})
        self.check(1, "build", "--stalest", "90")

    def test_the_proofs_are_read_after_the_other_suites_whenever_one_has_run(self):
        registration = REGISTRATION + REGISTRATION.replace("(a ", "(d ").replace("a.py", "d.py").split("add_test(b")[0]
        self.commit({f"{TESTS}/all.cmake": registration, f"{TESTS}/d.py": "import helper"})
        self.check(3, "", "--budget", "0.05")  # too short for a and b
        self.check(0, "build a b d")
        self.check(0, "")
        self.commit({f"{TESTS}/a.py": "import helper\n"})
        self.check(0, "build a d")
        self.assertEqual(self.runs(), "build a d")

    def test_a_missed_time_bound_is_enforced_alone(self):
        (self.control / "late-a").touch()
        self.assertRegex(self.check(3, "build a b", "--busy"), "a: to run alone .* too slow")
        self.check(0, "build a a!")

    def test_a_timeout_is_a_failure(self):
        self.commit({f"{TESTS}/all.cmake": REGISTRATION.replace("100", "0.3"), f"{TESTS}/a.py": "while True: pass"})
        self.assertRegex(self.check(1, "build", "-R", "a"), "a: FAILED .* timed out")
        self.assertGreaterEqual(self.rows()["a"].wall_seconds, 0.3)

    def test_a_stopped_run_resumes_and_is_no_failure(self):
        for number, status in ((signal.SIGINT, 3), (signal.SIGKILL, -signal.SIGKILL)):
            process = self.start_held()
            process.send_signal(number)
            self.assertEqual(process.wait(), status)
            wait_for(lambda: subprocess.call(["pgrep", "-f", f"{self.source}/tests"]) == 1, 10, "the test's end")
        self.assertEqual(self.start("--budget", "0.15").wait(), 3)  # b is expected to take 6 s
        self.assertEqual(self.results(), "passed never never")
        (self.control / "hold-b").unlink()
        self.check(0, "build b")

    def test_a_released_build_exists_only_when_it_is_complete(self):
        script = self.source / "packaging/build.sh"
        script.parent.mkdir()
        script.touch(0o755)
        targets = "".join(f'add_custom_target({name} mkdir -p bin COMMAND touch bin/{name})\n'
                          for name in released_builds.PACKAGED_PROGRAMS)
        self.commit({"CMakeLists.txt": f"cmake_minimum_required(VERSION 3.25)\nproject(Old NONE)\n{targets}",
                     script: f"#!/bin/sh -e\nmkdir $2; cd $2; touch agent cli console; test -e {self.control}/go"})
        self.enterContext(mock.patch.dict(os.environ, XDG_CACHE_HOME=str(self.control)))
        self.enterContext(mock.patch.multiple(released_builds, SOURCE_DIR=self.source, RELEASE="HEAD", COMPILER="g++"))
        self.enterContext(mock.patch("sys.argv", ["released_builds.py"]))
        self.assertRaises(SystemExit, released_builds.main)
        self.assertRaises(FileNotFoundError, released_builds.require)
        (self.control / "go").touch()
        released_builds.main()
        self.assertEqual({path.name for path in released_builds.require().glob("*/*")},
                         {"agent", "cli", *released_builds.PACKAGED_PROGRAMS})


if __name__ == "__main__":
    main()
