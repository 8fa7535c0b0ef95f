# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests tools/run_tests.py and the isolation script on a small CTest project."""
import os
import shutil
import socket
import subprocess
import sys
import tempfile

from bare_agents import BareAgent
from local_cluster import LocalCluster
from qdtest import SOURCE, Case, main, proves

SUPPORT = os.path.join(SOURCE, "tests", "support")
# Misses its time bound in as many runs as its argument says, and logs whether bounds were enforced.
SLOW_TEST = """
import sys, qdtest
with open("runs", "a+") as runs:
    print(qdtest.TIME_BOUNDS, file=runs)
    runs.seek(0)
    count = len(runs.readlines())
with qdtest.time_bound():
    assert count > int(sys.argv[1]), "too slow"
"""
FAILING_TEST = """import qdtest
class Failing(qdtest.Case):
    def runTest(self):
        self.fail("the reason")
qdtest.main()
"""
INTERRUPTED_TEST = """import qdtest, signal
from qdtest import proves
class Interrupted(qdtest.Case):
    @proves()
    def testFirst(self):
        self.addClassCleanup(print, "cleaned up")
        signal.raise_signal(signal.SIGINT)
    @proves()
    def testSecond(self):
        print("continued")
qdtest.main()
"""
OLDER_CASES = """import qdtest
class Mixed(qdtest.Case):
    testNew = lambda self: print("new")
    testOld = qdtest.needs_older_release(lambda self: print("old_method"))
@qdtest.needs_older_release
class Old(qdtest.Case):
    testOld = lambda self: print("old_class")
qdtest.main()
"""
QT_CRASH = """FAIL!  : TestIt::compares() Compared values are not the same
   Loc: [tst_it.cpp(7)]
Received signal 11 (SIGSEGV)
         crashes function time: 3ms
#3  <signal handler called>
#4  0x00007f6fbb73d203 in culprit () at /src/it.cpp:9
""" + "other output\n" * 20


class Runner(Case):
    def setUp(self):
        super().setUp()
        self.build = tempfile.mkdtemp(prefix="qd-runner-")
        self.addCleanup(shutil.rmtree, self.build)

    def add(self, name, labels, *command, properties=""):
        words = " ".join(f"[==[{word}]==]" for word in command or ["true"])
        with open(os.path.join(self.build, "CTestTestfile.cmake"), "a", encoding="utf-8") as file:
            file.write(f'add_test({name} {words})\n'
                       f'set_tests_properties({name} PROPERTIES LABELS "{labels}" {properties}\n'
                       f'    ENVIRONMENT "QD_TEST_NAME={name};PYTHONPATH={SUPPORT}")\n')

    def run_tests(self, *arguments):
        environment = {name: value for name, value in os.environ.items() if not name.startswith("QD_")}
        return subprocess.run(
            [sys.executable, os.path.join(SOURCE, "tools", "run_tests.py"), "--build-dir", self.build, *arguments],
            env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)

    def passed(self, *arguments):
        result = self.run_tests(*arguments)
        self.assertEqual(result.returncode, 0, result.stdout)
        return sorted(line.split()[3] for line in result.stdout.splitlines() if " Passed " in line)

    def runs(self):
        with open(os.path.join(self.build, "runs"), encoding="ascii") as file:
            return file.read().split()

    @proves()
    def test_tiers_and_filters_select_tests(self):
        self.add("wal", "unit;store")
        self.add("timers", "conformance;units")
        self.add("speed", "bench;store;full", properties="RUN_SERIAL TRUE")
        self.assertEqual(self.passed(), ["timers", "wal"])
        self.assertEqual(self.passed("-L", "unit"), ["wal"])
        self.assertEqual(self.passed("-L", "store"), ["wal"])
        self.assertEqual(self.passed("-L", "store", "--full"), ["speed", "wal"])
        self.assertEqual(self.passed("-L", "bench"), ["speed"])
        self.assertEqual(self.passed("-R", "spe"), ["speed"])
        self.assertEqual(self.passed("-LE", "store", "-j1"), ["timers"])

    @proves()
    def test_the_hosts_tier_runs_only_on_request(self):
        self.add("wal", "unit;store")
        self.add("reboot", "conformance;hosts;full", properties="RUN_SERIAL TRUE")
        self.assertEqual(self.passed(), ["wal"])
        self.assertEqual(self.passed("--full", "-R", "."), ["wal"])
        self.assertEqual(self.passed("--hosts"), ["reboot"])
        self.assertEqual(self.passed("-R", "reboot"), ["reboot"])
        self.assertEqual(self.run_tests("--hosts", "-R", "wal").returncode, 2)

    @proves()
    def test_an_empty_selection_is_a_usage_error(self):
        self.add("wal", "unit;store")
        for arguments, message in ((("-L", "store|stroe"), 'Unknown area "stroe". Areas: store.'),
                                   (("-R", "nothing"), "No test matches")):
            result = self.run_tests(*arguments)
            self.assertEqual(result.returncode, 2)
            self.assertIn(message, result.stdout)

    @proves()
    def test_two_tests_of_one_script_keep_their_own_proofs(self):
        for name in ("first", "second"):
            subprocess.run([sys.executable, "-c", "import qdtest; qdtest.main()"], capture_output=True, check=False,
                           env={**os.environ, "QD_PROOFS": self.build, "QD_TEST_NAME": name}, timeout=60)
        self.assertEqual(sorted(os.listdir(self.build)), ["py_first.json", "py_second.json"])

    @proves()
    def test_the_cases_that_need_an_older_release_run_apart(self):
        for arguments, expected in (((), ["new"]), (("--older-releases",), ["old_class", "old_method"])):
            result = subprocess.run([sys.executable, "-c", OLDER_CASES, *arguments], capture_output=True, text=True,
                                    check=True, env={"PYTHONPATH": SUPPORT}, timeout=60)
            self.assertEqual(sorted(result.stdout.split()), expected)

    @proves()
    def test_the_cpu_time_includes_processes_that_nothing_waits_for(self):
        script = "import signal, time\nwhile time.process_time() < 0.3: pass\nprint(flush=True)\nsignal.pause()"
        subprocess.run([sys.executable, f"{SUPPORT}/isolate.py", "sh", "-c", '("$0" -c "$1" &) | head -n 1',
                        sys.executable, script], check=True, env={**os.environ, "QD_CPU_LOG": f"{self.build}/runs"})
        self.assertGreater(float(*self.runs()), 0.3)

    @proves()
    def test_a_skipped_test_is_a_failure(self):
        self.add("skips", "unit;store", "sh", "-c", "exit 77", properties="SKIP_RETURN_CODE 77")
        self.add("disabled", "unit;store", properties="DISABLED TRUE")
        result = self.run_tests()
        self.assertEqual(result.returncode, 1)
        self.assertIn(": skips, disabled (log:", result.stdout)

    @proves()
    def test_the_output_ends_with_the_reason_for_each_failure(self):
        self.add("python", "unit;store", sys.executable, "-c", FAILING_TEST)
        self.add("qt", "unit;store", "sh", "-c", 'echo "$0"; exit 1', QT_CRASH)
        self.add("other", "unit;store", "sh", "-c", "seq 100; exit 1")
        summary = self.run_tests().stdout.partition("Errors while running CTest")[2]
        for text in ("== python:\n   FAIL: runTest\n   at <string>:4\n   AssertionError: the reason\n",
                     "crashes function time", "#4  culprit () at it.cpp:9", "Loc: [tst_it.cpp(7)]", "   100\n"):
            self.assertIn(text, summary)
        self.assertNotIn("other output", summary)

    @proves()
    def test_the_default_tier_only_reports_a_missed_bound(self):
        self.add("slow", "unit;store", sys.executable, "-c", SLOW_TEST, "9")
        result = self.run_tests()
        self.assertEqual((result.returncode, self.runs()), (0, ["False"]))
        self.assertIn("slow missed a time bound", result.stdout)

    @proves()
    def test_the_full_tier_reruns_a_test_that_missed_a_bound(self):
        self.add("slow", "unit;store", sys.executable, "-c", SLOW_TEST, "1")
        self.assertEqual((self.run_tests("--full", "-R", "slow").returncode, self.runs()), (0, ["False", "True"]))

    @proves()
    def test_the_full_tier_fails_on_a_second_miss(self):
        self.add("slow", "unit;store", sys.executable, "-c", SLOW_TEST, "2")
        self.assertEqual((self.run_tests("--full", "-R", "slow").returncode, self.runs()), (1, ["False", "True"]))

    @proves()
    def test_an_isolated_test_has_its_own_ports_and_leaves_no_process(self):
        with socket.create_server(("127.0.0.1", 0)) as taken:
            script = ("import socket, subprocess, sys\n"
                      f"socket.create_server({taken.getsockname()})\n"
                      "subprocess.Popen(['sleep', '1000'], start_new_session=True)\n"
                      "sys.exit(7)")
            # A surviving `sleep` would keep the output pipe open until the timeout.
            result = subprocess.run([sys.executable, os.path.join(SUPPORT, "isolate.py"), sys.executable, "-c", script],
                                    capture_output=True, text=True, timeout=60, check=False)
        self.assertEqual(result.returncode, 7, result.stderr)

    @proves()
    def test_an_isolated_test_fails_if_an_unmount_propagates_to_its_machine(self):
        script = "unshare --mount --propagation unchanged umount --lazy /dev/pts; ip link add stray type bridge"
        result = subprocess.run([sys.executable, os.path.join(SUPPORT, "isolate.py"), "sh", "-c", script],
                                capture_output=True, text=True, timeout=120, check=False)
        self.assertEqual(result.returncode, 1, result.stderr)
        self.assertRegex(result.stdout, r"\n\+ link stray\n- mount \d+ /dev/pts\n$")


class Interruption(Case):
    @proves()
    def test_an_interrupted_suite_cleans_up_and_fails(self):
        result = subprocess.run([sys.executable, "-Bc", INTERRUPTED_TEST], env={"PYTHONPATH": SUPPORT},
                                capture_output=True, text=True, check=False)
        self.assertEqual((result.returncode, result.stdout), (1, "cleaned up\n"), result.stderr)


class NodeLogs(Case):
    @proves()
    def test_a_report_in_a_log_fails_the_test(self):
        for report in ("crashed by signal 11", "==7==ERROR: AddressSanitizer: SEGV", "a.cpp:1:2: runtime error: shift"):
            cluster = LocalCluster(1)
            os.makedirs(f"{cluster.dir}/node-1/log")
            with open(f"{cluster.dir}/node-1/log/agent.log", "w", encoding="utf-8") as log:
                log.write(report + "\nrestarted" * 1000)
            self.assertRaisesRegex(AssertionError, report, cluster.stop)
            agent = BareAgent("crashed", "127.0.0.2")
            with open(agent.log_path(), "w", encoding="utf-8") as log:
                log.write(report)
            self.assertRaisesRegex(AssertionError, report, agent.stop)


if __name__ == "__main__":
    main()
