# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests tools/release_check: its decisions, and whole runs on a small repository with stand-in stages."""
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
from dataclasses import replace
from pathlib import Path
from unittest import mock

from qdtest import SOURCE, Case, main, wait_for

sys.path.append(f"{SOURCE}/tools")
import released_builds  # noqa: E402
from release_check import inputs, jobs, plan, stages, table  # noqa: E402
from release_check.plan import Attempt, Job, State  # noqa: E402

TEST = Job("test", ["true"], "a")
DRIVER = """
import dataclasses, pathlib, sys
from release_check import check, inputs, jobs, plan
def tests(label):
    return jobs.Stage(label, ["build"], lambda tree: tree.tests(
        "build/x", lambda _, labels: label in labels, lambda job: dataclasses.replace(job, has_time_bounds=True)))
build = plan.Job("build", ["sh", "-e", "build.sh"], output="build/x")
stages = [jobs.Stage("build", [], lambda tree: [tree.keyed(build, inputs.affects_builds)]), tests("one"), tests("two")]
sys.exit(check.main(stages, pathlib.Path.cwd()))
"""
BUILD = """
echo build >>"$CONTROL/runs"
mkdir -p build/x/bin
install tests/helper.cpp build/x/bin/helper
sed "s|@|$PWD|" tests/CMakeLists.txt >build/x/CTestTestfile.cmake
"""
# Files in the directory CONTROL make a test wait, miss a time bound or fail.
HELPER = """
import os, sys, time
name = os.path.basename(sys.argv[0])[0]
os.chdir(os.environ["CONTROL"])
assert "QD_TEST_STORE" not in os.environ
enforced = os.environ["QD_TIME_BOUNDS"] == "1"
print(name + "!" * enforced, file=open("runs", "a"), flush=True)
while os.path.exists(f"hold-{name}"):
    time.sleep(0.02)
if os.path.exists(f"late-{name}") and not enforced:
    print("name\\ttoo slow", file=open(os.environ["QD_MISSED_BOUNDS"], "a"), flush=True)
sys.exit(os.path.exists(f"fail-{name}"))
"""
REGISTRATION = "".join(f"add_test({name} {sys.executable} -BS @/tests/{name}.py)\n"
                       f"set_tests_properties({name} PROPERTIES LABELS {label} TIMEOUT 100)\n"
                       for name, label in (("a", "one"), ("b", "one"), ("c", "two")))
MISS = """QINFO  : tst::Test::noRequestHoldsTheEventLoop(YAML: keys) 335 ms
FAIL!  : tst::Test::noRequestHoldsTheEventLoop(YAML: keys) 'accept()' returned FALSE. (time bound missed)
Totals: 9 passed, 1 failed
"""


class Decisions(Case):
    def test_a_failed_seed_outlasts_other_changes_until_it_passes(self):
        history = [Attempt("b", State.FAILED), Attempt("c", State.FAILED)]
        self.assertEqual(plan.seed(TEST, history), plan.seed(replace(TEST, key="b"), []))
        self.assertEqual(plan.seed(TEST, history + [Attempt("d", State.PASSED)]), plan.seed(TEST, []))

    def test_a_result_follows_from_the_attempts_under_its_key(self):
        for states, expected in (("", "NOT_RUN"), ("NOT_RUN PASSED", "PASSED"), ("LATE PASSED", "PASSED"),
                                 ("FAILED NOT_RUN", "FAILED"), ("FAILED LATE", "FAILED"), ("LATE NOT_RUN", "LATE"),
                                 ("FAILED PASSED PASSED", "FLAKY"), ("FAILED KNOWN_MISS", "FLAKY")):
            history = [Attempt("b", State.FAILED), *(Attempt("a", State[name]) for name in states.split()),
                       Attempt("c", State.PASSED)]
            self.assertEqual(plan.verdict(TEST, history).state, State[expected], states)

    def test_a_build_does_not_survive_the_start_of_another(self):
        history = [Attempt("a", State.PASSED), Attempt("b", State.NOT_RUN)]
        self.assertEqual(plan.verdict(replace(TEST, output="build"), history).state, State.NOT_RUN)

    def test_only_a_test_waits_for_a_budget_that_it_fits(self):
        history = [Attempt("b", State.PASSED, 300), Attempt("a", State.FAILED, 1)]
        self.assertEqual(plan.expected_seconds(TEST, history), 300)
        self.assertEqual(plan.expected_seconds(replace(TEST, output="build"), history), 0)

    def test_an_interruption_hides_no_failed_case(self):
        for output in ("test_1 ... FAIL\ntest_2 ... ", "test_1 ... booting\nERROR\n", MISS):
            self.assertEqual(plan.judge_interrupted(TEST, output)[0], State.FAILED)
        self.assertEqual(plan.judge_interrupted(TEST, "test_1 ... ok\nERROR: a server's log\n")[0], State.NOT_RUN)

    def test_slots_and_serial_jobs(self):
        wide, serial = replace(TEST, slots=3), replace(TEST, serial=True)
        for job, running, expected in ((TEST, [TEST], True), (TEST, [TEST, TEST], False), (wide, [], True),
                                       (serial, [TEST], False), (TEST, [serial], False)):
            self.assertEqual(plan.can_start(job, running, 2), expected)

    def test_a_known_miss_has_its_figure_and_hides_no_failure(self):
        job = replace(TEST, known_misses=r"noRequestHoldsTheEventLoop\(YAML: .*\)")
        self.assertEqual(plan.judge(job, 1, MISS, ""),
                         (State.KNOWN_MISS, "noRequestHoldsTheEventLoop(YAML: keys): 335 ms"))
        for status, output in ((1, MISS.replace("YAML", "XML")), (2, MISS.replace("1 failed", "2 failed")), (139, MISS),
                               (1, MISS.replace("time bound missed", "wrong")), (1, MISS.partition("Totals")[0])):
            self.assertEqual(plan.judge(job, status, output, "")[0], State.FAILED)

    def test_each_missed_target_of_a_benchmark_is_in_the_table(self):
        tree = mock.Mock(root=Path(SOURCE), keyed=lambda job, _: replace(job, key="a"))
        [stage] = (stage for stage in stages.STAGES if stage.name == "targets")
        history = [Attempt("a", State.PASSED)]
        rows = [table.Row(stage.name, {job.name: plan.verdict(job, history) for job in stage.jobs(tree)})]
        misses = json.loads(Path(SOURCE, "tests/bench/known_misses.json").read_text())
        for miss in misses:
            figure = miss["figure"]
            self.assertIn(f"known miss: {miss['benchmark']}: {figure['name']}: {figure['ours']:g}", table.render(rows))
        self.assertEqual(table.exit_status(rows), 4 if misses else 0)

    def test_a_failure_pattern_overrides_the_exit_status(self):
        self.assertEqual(plan.judge(replace(TEST, failure_patterns=["SKIP"]), 0, "SKIP", "")[0], State.FAILED)

    def test_only_passes_give_status_0(self):
        passed = table.Row("one", {"a": Attempt("a", State.PASSED)})
        for state in State:
            rows = [passed, table.Row("two", {**passed.results, "b": Attempt("b", state)})]
            self.assertEqual(table.exit_status(rows) == 0, state == State.PASSED)
            self.assertRegex(table.render(rows), f"All +{state.value}")
        self.assertEqual(table.exit_status([passed, table.Row("empty", {})]), 3)

    def test_references(self):
        files = {"tests/a.py": '"""See other.md"""\nfrom b import x', "tests/support/b.py": 'run(f"{x}/c.py run")',
                 "tests/c.py": 'import a, release_check\nopen(join("docs", "page.md"))', "docs/page.md": "other.md",
                 "tools/release_check/x.py": "", "docs/other.md": "", "tests/d.cpp": 'open(root + "/other.md");'}
        references = inputs.References([*files, ".ci/run"], files.get)
        self.assertEqual(references.reachable(["tests/d.cpp"]), {"tests/d.cpp", "docs/other.md"})
        self.assertEqual(references.reachable(["tests/a.py"]), files.keys() - {"tests/d.cpp", "docs/other.md"})

    def test_the_machine_is_the_listed_packages_and_their_dependencies(self):
        listing = "qt 6.4 libc6 (>= 2), python3:any | pypy\nlibc6 2.36\npython3 1:3.11 libc6\nvim 9 libc6"
        self.assertEqual(inputs.package_versions(listing, ["qt"]), {"qt": "6.4", "libc6": "2.36", "python3": "1:3.11"})

    def test_each_stage_comes_after_its_needs(self):
        names = [stage.name for stage in stages.STAGES]
        for index, stage in enumerate(stages.STAGES):
            self.assertLessEqual(set(stage.needs), set(names[:index]))

    def test_suites_on_stock_hosts_overlap_until_one_misses_a_time_bound(self):
        cluster, tour, kernels, benchmark = (stages.overlapping(replace(TEST, name=name, serial=True)) for name in (
            "hosts_cluster", "hosts_tour", "hosts_replicated_pair", "bench_store"))
        self.assertTrue(plan.can_start(cluster, [tour], 5))
        self.assertFalse(plan.can_start(kernels, [tour], 5))
        self.assertFalse(plan.can_start(benchmark, [tour], 5))
        self.assertTrue(plan.runs_alone(cluster, [Attempt(cluster.key, State.LATE)]))

    def test_a_test_for_windows_gets_the_linux_build(self):
        def parse(change):
            values = {"WORKING_DIRECTORY": ".", "TIMEOUT": 1, "ENVIRONMENT": ["A=windows", "B=2"],
                      "ENVIRONMENT_MODIFICATION": [change]}
            properties = [{"name": name, "value": value} for name, value in values.items()]
            return jobs.parse_test({"name": "test", "command": ["true"], "properties": properties})[0]
        self.assertEqual(parse("A=set:linux").environment, {"A": "linux", "B": "2"})
        self.assertRaises(jobs.SetupError, parse, "A=unset:")

    def test_the_windows_packages_take_the_version_of_the_archive(self):
        root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        archive = "quarterdeck-node_1.2+git3_amd64.tar.gz"
        for name in ("packaging/windows/package.py", f"{stages.WINDOWS_PACKAGES}/outdated",
                     f"{stages.PACKAGES}/{archive}", f"{stages.PACKAGES}/quarterdeck.gpg"):
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_text("import os, sys; print(sys.argv[3], *sorted(os.listdir(sys.argv[2])))")
        printed = subprocess.check_output(["sh", "-ec", stages.PACKAGE_WINDOWS], cwd=root, text=True)
        self.assertEqual(printed.split(), ["1.2+git3", archive, "quarterdeck.gpg"])

    def test_a_build_that_nothing_runs_keeps_its_files_only_after_a_failure(self):
        root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for status in (1, 0):
            tools = f"cmake() {{ mkdir -p build/gcc/objects; }}; ninja() {{ return {status}; }}; "
            self.assertEqual(subprocess.call(["sh", "-c", tools + stages.WITH_GCC], cwd=root), status)
            self.assertEqual(os.listdir(root / "build/gcc"), ["objects"] * status)


class Runs(Case):
    def setUp(self):
        super().setUp()
        self.control = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.source, self.directory = self.control / "source", self.control / "check"
        (self.source / "tests").mkdir(parents=True)
        self.commit({"qd": "", ".gitignore": "/build", "build.sh": BUILD, "tests/CMakeLists.txt": REGISTRATION,
                     "tests/helper.py": HELPER, "tests/helper.cpp": "", "tests/a.py": "import helper",
                     "tests/b.py": "import helper", "tests/c.py": "page = 'guide.md'\nimport helper"})

    def commit(self, files):
        for name, text in files.items():
            (self.source / name).parent.mkdir(exist_ok=True)
            (self.source / name).write_text(text)
        subprocess.run("git init && git add . && git -c user.name=a -c user.email=a@example.invalid commit -m a",
                       shell=True, cwd=self.source, check=True, capture_output=True)

    def start(self, *arguments):
        (self.control / "runs").write_text("")
        environment = {"CONTROL": str(self.control), "PYTHONPATH": f"{SOURCE}/tools", "QD_TEST_STORE": "etcd"}
        process = self.enterContext(subprocess.Popen(
            [sys.executable, "-c", DRIVER, "--dir", self.directory, "-j1", *arguments], cwd=self.source, text=True,
            env=os.environ | environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT))
        self.addCleanup(process.terminate)
        return process

    def runs(self):
        return " ".join((self.control / "runs").read_text().split())

    def check(self, status, runs, *arguments):
        process = self.start(*arguments)
        output = process.communicate()[0]
        self.assertEqual((process.returncode, self.runs()), (status, runs), output)
        return output

    def start_held(self):
        (self.control / "hold-b").touch()
        process = self.start()
        wait_for(lambda: "b" in self.runs().split(), 20, "the held test")
        return process

    def test_a_commit_repeats_what_it_can_affect(self):
        self.check(0, "build a b c")
        for name, text, runs in (
                ("README.md", "", ""), ("guide.md", "", "c"), ("tests/a.py", "import helper\n", "build a"),
                ("tests/helper.py", HELPER + "\n", "build a b c"), ("main.cpp", "", "build a b c"),
                ("tests/helper.cpp", "new", "build a b c"), ("tests/bench/known_misses.json", "[]", "build"),
                ("tests/CMakeLists.txt", REGISTRATION.replace("b.py", "b.py -v"), "build b")):
            self.commit({name: text})
            self.check(0, runs, "--commit", "HEAD")
        shutil.rmtree(self.directory / "tree/build")
        self.check(0, "build")

    def test_the_commit_stays_frozen_and_what_did_not_run_has_not_passed(self):
        self.assertRegex(self.check(3, "", "--status"), "two +not run .* needs build")
        self.assertRegex(self.check(3, "build a", "--only", "one", "-R", "a"), "one +not run +1/2")
        self.commit({"build.sh": "false"})
        self.assertIn("not HEAD", self.check(0, "b c"))
        self.assertRegex(self.check(1, "", "--commit", "HEAD"), "(?s)build +FAILED.*one +not run")
        (self.directory / "tree/tests/a.py").write_text("")
        self.assertIn("differs from its commit", self.check(2, ""))

    def test_a_pass_after_a_failure_is_flaky_until_the_test_changes(self):
        (self.control / "fail-a").touch()
        self.assertIn("FAILED: a", self.check(1, "build a b c"))
        (self.control / "fail-a").unlink()
        self.assertIn("FLAKY: a", self.check(1, "a"))
        self.assertIn("FLAKY: a", self.check(1, ""))
        self.commit({"tests/a.py": "import helper\n"})
        self.check(0, "build a", "--commit", "HEAD")

    def test_a_missed_time_bound_is_enforced_alone(self):
        for name in "ac":
            (self.control / f"late-{name}").touch()
        self.assertIn("to run alone: a: too slow", self.check(3, "build a b", "--busy", "--only", "one"))
        self.check(0, "a! c c!")

    def test_a_timeout_is_a_failure(self):
        self.commit({"tests/CMakeLists.txt": REGISTRATION.replace("100", "0.3"), "tests/a.py": "while True: pass"})
        self.assertIn("FAILED: a: timed out", self.check(1, "build", "-R", "a"))

    def test_a_stopped_run_resumes_and_is_no_failure(self):
        for number, status in ((signal.SIGINT, 3), (signal.SIGKILL, -signal.SIGKILL)):
            process = self.start_held()
            process.send_signal(number)
            self.assertEqual(process.wait(), status)
            wait_for(lambda: subprocess.call(["pgrep", "-f", f"{self.directory}/tree"]) == 1, 10, "the test's end")
        self.assertEqual(self.start("--budget", "0.02").wait(), 3)
        with (self.directory / "records/one.jsonl").open("a") as records:
            records.write('\n{"commit": "cut sh')
        (self.control / "hold-b").unlink()
        self.check(0, "b c")

    def test_two_runs_share_the_stages_and_keep_the_commit(self):
        first = self.start_held()
        self.commit({"main.cpp": ""})
        self.assertIn("Another run is checking", self.check(2, "", "--commit", "HEAD"))
        self.assertIn("one: left to another run", self.check(3, "c"))
        (self.control / "hold-b").unlink()
        self.assertEqual((first.wait(), self.runs()), (0, "c"))

    def test_a_released_build_exists_only_when_it_is_complete(self):
        script = self.source / "packaging/build.sh"
        script.parent.mkdir()
        script.touch(0o755)
        targets = "".join(f'add_custom_target({name} mkdir -p bin COMMAND touch bin/{name})\n'
                          for name in released_builds.PACKAGED_PROGRAMS)
        self.commit({"CMakeLists.txt": f"cmake_minimum_required(VERSION 3.25)\nproject(Old NONE)\n{targets}",
                     script: f"#!/bin/sh -e\nmkdir $2; cd $2; touch agent cli console; test -e {self.control}/go"})
        self.enterContext(mock.patch.dict(os.environ, XDG_CACHE_HOME=str(self.control)))
        self.enterContext(mock.patch.multiple(released_builds, SOURCE_DIR=self.source,
                                              RELEASES={"HEAD": released_builds.Release("g++")}))
        self.enterContext(mock.patch("sys.argv", ["released_builds.py", "all"]))
        self.assertRaises(SystemExit, released_builds.main)
        self.assertRaises(FileNotFoundError, released_builds.require, "HEAD")
        (self.control / "go").touch()
        released_builds.main()
        self.assertEqual({path.name for path in released_builds.require("HEAD").glob("*/*")},
                         {"agent", "cli", *released_builds.PACKAGED_PROGRAMS})


if __name__ == "__main__":
    main()
