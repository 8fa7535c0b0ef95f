# SPDX-License-Identifier: GPL-3.0-or-later
"""A backup is of one instant, or says that it is not, and its pause ends whatever happens."""
import hmac
import json
import os
import signal
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from busy_volumes import PASSWORD, BusyVolumesCase
from kube_case import manifest
from qdtest import main, proves, wait_for


class PauseCase(BusyVolumesCase):
    def setUp(self):
        super().setUp()
        self.pool = ThreadPoolExecutor()
        self.addCleanup(self.pool.shutdown, wait=False)

    def create(self):
        return self.cluster.ctl("backup", "create", check=False, timeout=400)

    def start_writer(self, name, **fields):
        """Returns its file, which is large enough for a pause that can be observed."""
        self.add_claim(name)
        self.start_pod(name, [name], **fields, script=(
            f"cd /{name}; dd if=/dev/zero of=new bs=1M count=100; mv new log; while sleep 0.05; do echo >>log; done"))
        log = self.volumes / self.volume_of(name) / "log"
        wait_for(log.exists, 30, "the file")
        return log

    def await_writes(self, log):
        size = log.stat().st_size
        wait_for(lambda: log.stat().st_size > size, 10, "the pod runs")

    def stop_agent_in_pause(self, name):
        """Returns the stopped agent's PID, and the running command."""
        run = self.api.get("Pod", name)["status"]["containerStatuses"][0]["containerID"].split("/")[-1]
        agent = self.cluster.agent_pid(1)
        [state] = [Path(directory, file) for directory, _, files in os.walk(f"/proc/{agent}/root/sys/fs/cgroup")
                   for file in files if directory.endswith(run) and file in ("freezer.state", "cgroup.events")]

        def is_frozen():
            return any(word in state.read_text() for word in ("FROZEN", "frozen 1"))

        def attempt():
            creation = self.pool.submit(self.create)
            wait_for(lambda: is_frozen() or creation.done(), 60, "the pause")
            os.kill(agent, signal.SIGSTOP)
            wait_for(lambda: "T (stopped)" in Path(f"/proc/{agent}/status").read_text(), 10, "the agent stops")
            if is_frozen():
                return agent, creation
            os.kill(agent, signal.SIGCONT)
            self.assertIn("Paused", creation.result().stderr)
            return None
        return wait_for(attempt, 60, "a stop within the pause")

    def await_warning(self, expected):
        def has_warning():
            return "backup.inconsistent" in self.cluster.ctl("cluster", "health", "--json", check=False).stdout
        wait_for(lambda: has_warning() == expected, 30, "health")

    def assert_inconsistent(self, reason):
        made = self.backup("list")["items"][-1]
        self.assertEqual(made["state"], "inconsistent")
        self.assertIn("it changed while it was read, and " + reason, made["message"])


class Instant(PauseCase):
    @proves("DATA1")
    def test_1_pods_that_share_volumes_are_saved_together_and_faithfully(self):
        self.add_claim("a")
        self.add_claim("b")
        self.start_pod("both", ["a", "b"], script="while sleep 0.01; do echo >>/a/n; echo >>/b/n; done")
        self.start_pod("one", ["b"], script="cd /b; touch x; while sleep 0.01; do mv x y; mv y x; done")
        self.shell("both", r"cd /a; echo end | dd of=sparse bs=1M seek=50; ln -s $(printf 'caf\351') link")
        self.assertEqual(self.backup("create")["state"], "complete")
        self.assertEqual(list(self.volumes.glob(".staging/*")), [])
        first, second = self.restore("a"), self.restore("b")
        self.assertIn((first / "n").stat().st_size - (second / "n").stat().st_size, (0, 1))
        self.assertEqual(len(list(second.glob("[xy]"))), 1)
        self.assertEqual(os.readlink(bytes(first / "link")), b"caf\xe9")
        self.assertEqual((first / "sparse").read_bytes(), bytes(50 << 20) + b"end\n")
        self.assertLess((first / "sparse").stat().st_blocks * 512, 1 << 20)

    @proves()
    def test_2_a_pause_that_reaches_its_limit_is_reported_and_fails_no_probe(self):
        # One is always in flight, and would time out.
        probe = {"exec": {"command": ["sleep", "2"]}, "periodSeconds": 1, "timeoutSeconds": 5, "failureThreshold": 1}
        log = self.start_writer("slow", livenessProbe=probe)
        agent, creation = self.stop_agent_in_pause("slow")
        self.await_writes(log)
        os.kill(agent, signal.SIGCONT)
        self.assertNotEqual(creation.result().returncode, 0)
        self.assertIn("inconsistent", creation.result().stderr)
        self.assert_inconsistent("a pause of 5 s was too short")
        self.await_warning(True)
        self.assertNotIn("Unhealthy", [each["reason"] for each in self.api.events("slow")])

    @proves()
    def test_3_a_killed_agent_leaves_no_pause_and_no_copy(self):
        log = self.start_writer("left")
        self.annotate("Pod", "left", "backup-pause", "3s")
        agent, _ = self.stop_agent_in_pause("left")
        self.assertTrue(list(self.volumes.glob(".staging/*")))
        guard = self.cluster.pid_of(1, "quarterdeck-monitor", "freeze")
        self.assertIn("/quarterdeck-pause-", Path(f"/proc/{guard}/cgroup").read_text())
        # Neither the next agent nor the unit engine may be what ends the pause.
        helpers = {self.cluster.first_process(1), self.cluster.engine_pid(1)}
        for pid in helpers:
            os.kill(pid, signal.SIGSTOP)
        os.kill(agent, signal.SIGKILL)
        self.await_writes(log)
        self.assertEqual(self.cluster.agent_pid(1), 0)
        for pid in helpers:
            os.kill(pid, signal.SIGCONT)
        wait_for(lambda: not list(self.volumes.glob(".staging/*")), 30, "the copy is removed")
        wait_for(lambda: self.kubectl("exec", "left", "--", "true", check=False).returncode == 0, 30, "the agent")


class Obstacles(PauseCase):
    @proves()
    def test_1_without_room_only_an_idle_volume_is_complete(self):
        log = self.start_writer("large")
        staging = str(self.volumes / ".staging")
        self.cluster.in_node(1, "mount", "--mkdir", "-t", "tmpfs", "-o", "size=64m", "none", staging)
        self.assertIn("is inconsistent", self.create().stderr)
        self.assert_inconsistent("its node lacks the disk space for a copy")
        self.await_warning(True)
        self.stop_pod("large")
        self.wait_gone("Pod", "large")
        for _ in range(2):  # the second has the first as its parent
            self.assertEqual(self.backup("create")["state"], "complete")
        self.await_warning(False)
        self.cluster.in_node(1, "umount", staging)
        size = log.stat().st_size
        self.assertEqual((self.restore("large") / "log").stat().st_size, size)

    @proves()
    def test_2_a_volume_that_is_never_paused_is_restored_only_by_name(self):
        self.start_writer("never")
        self.annotate("Pod", "never", "backup-pause", "0s")
        self.assertNotEqual(self.create().returncode, 0)
        self.assert_inconsistent("quarterdeck/backup-pause allows no pause")
        restore = "volume", "restore", "default/never", "--replace"
        self.assertIn("only if you give the ID", self.cluster.ctl(*restore, check=False).stderr)
        named = self.backup("list")["items"][-1]["id"]
        self.assertIn("inconsistent", self.cluster.ctl(*restore, "--backup", named).stdout)

    @proves()
    def test_3_a_hanging_hook_holds_up_only_its_namespace(self):
        for namespace, hook in (("hangs", "until [ -e /data/go ]; do sleep 1; done"), ("works", "true")):
            self.api.create(manifest("Namespace", namespace))
            self.add_claim("data", namespace)
            self.start_pod("db", ["data"], namespace)
            self.annotate("Pod", "db", "backup-before", hook, namespace)
        count = len(self.backup("list")["items"])
        creation = self.pool.submit(self.backup, "create")
        [interim] = wait_for(lambda: self.backup("list")["items"][count:], 90, "the interim backup")
        self.assertEqual((interim["state"], interim["volumes"]), ("incomplete", ["works/data"]))
        self.kubectl("exec", "-n", "hangs", "db", "--", "touch", "/data/go")
        self.assertEqual(creation.result()["state"], "complete")
        self.assertEqual([each["id"] for each in self.backup("list")["items"][count:]], [creation.result()["id"]])

        self.annotate("Pod", "db", "backup-before", "sleep 999", "hangs")
        self.annotate("Namespace", "hangs", "backup-hook-time", "1s")
        self.assertRegex(self.create().stderr, "hangs/data: .* used up their time")
        self.assertEqual(self.backup("list")["items"][-1]["volumes"], ["works/data"])

    @proves()
    def test_4_a_lost_jobs_locks_are_cleared_and_no_others(self):
        cluster = self.files / "target/cluster"

        def restic(repository, password, *words, host="elsewhere"):
            return subprocess.Popen(["unshare", "--uts", "sh", "-c", 'hostname "$0" && exec "$@"', host, "restic", "-q",
                                     "--no-cache", "-r", repository, *words], stdout=subprocess.PIPE,
                                    env={"PATH": os.environ["PATH"], "RESTIC_PASSWORD": password})

        def catch_lock(repository):
            try:
                return [(each, each.read_bytes()) for each in repository.glob("locks/" + "?" * 64)]
            except FileNotFoundError:
                return []

        def leave_lock(repository, password, host):
            with restic(repository, password, "check", host=host):
                path, data = wait_for(lambda: catch_lock(repository), 30, "an exclusive lock")[0]
            path.write_bytes(data)
            return path

        def read(*words):
            return json.loads(restic(cluster, PASSWORD, "--no-lock", "cat", *words).communicate()[0])

        self.add_claim("locked")
        self.start_pod("locked", ["locked"])
        creation = self.pool.submit(self.backup, "create")
        path, data = wait_for(lambda: catch_lock(cluster), 30, "the job's lock")[0]
        creation.result()
        path.write_bytes(data)
        mark = read("lock", path.name)["hostname"]
        path.unlink()
        self.assertRegex(mark, "^quarterdeck-[0-9a-f]{16}$")
        volume = self.volume_of("locked")
        password = hmac.new(read("masterkey")["encrypt"].encode(), volume.encode(), "sha256").hexdigest()
        leave_lock(cluster, PASSWORD, mark)
        leave_lock(self.files / "target/volumes" / volume, password, mark)
        self.assertEqual(self.backup("create")["state"], "complete")

        foreign = leave_lock(cluster, PASSWORD, "laptop")
        self.assertIn("the repository is in use", self.create().stderr)
        self.assertTrue(foreign.exists())


if __name__ == "__main__":
    main()
