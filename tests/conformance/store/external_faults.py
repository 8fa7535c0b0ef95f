# SPDX-License-Identifier: GPL-3.0-or-later
"""Nodes on an external etcd that hangs, fills up, is restored or belongs to another cluster."""
import contextlib
import json
import select
import shutil
import signal
import socket
import socketserver
import subprocess
import threading
import time
import urllib.request

from bare_agents import BareAgent
from external_etcd import ExternalEtcd
from kube_case import ApiError, KubeCase, pod
from local_cluster import LocalCluster, call, get, put
from qdtest import Case, main, proves, wait_for


class StallingRelay(socketserver.ThreadingTCPServer):
    """Relays to etcd. The first large request stops all traffic for `seconds`."""

    daemon_threads = True

    def __init__(self, etcd_port, seconds):
        super().__init__(("127.0.0.1", 0), socketserver.BaseRequestHandler)
        self.etcd_port = etcd_port
        self.seconds = seconds
        self.flowing = threading.Event()
        self.flowing.set()
        self.has_stalled = False
        self.url = f"http://127.0.0.1:{self.server_address[1]}"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def finish_request(self, request, client_address):
        sent = 0
        with socket.create_connection(("127.0.0.1", self.etcd_port)) as etcd, contextlib.suppress(OSError):
            while True:
                source = select.select([request, etcd], [], [])[0][0]
                data = source.recv(65536)
                if not data:
                    return
                sent += len(data) if source is request else 0
                if sent > 30_000 and not self.has_stalled:
                    self.has_stalled = True
                    self.flowing.clear()
                    threading.Timer(self.seconds, self.flowing.set).start()
                self.flowing.wait()
                (etcd if source is request else request).sendall(data)


class ExternalFaults(Case):
    def start_etcd(self, *flags):
        self.etcd = ExternalEtcd(flags=flags)
        self.addCleanup(self.etcd.stop)
        self.etcd.start()

    def agent(self, number):
        agent = BareAgent(f"node-{number}", f"127.0.0.{50 + number}")
        self.addCleanup(agent.stop)
        return agent

    def write(self, agent, key, value):
        return wait_for(lambda: put(agent.endpoint(), key, value), 20, f"a write of {key}")

    @proves()
    def test_a_migration_that_fails_after_a_long_freeze_is_undone_and_expires_nothing(self):
        self.start_etcd("--max-request-bytes", "100000")  # rejects the copy
        relay = StallingRelay(self.etcd.ports[0], 12)
        self.addCleanup(relay.server_close)
        self.addCleanup(relay.shutdown)
        cluster = LocalCluster(2, "127.0.0.71")
        self.addCleanup(cluster.stop)
        cluster.start("--presence-ttl", "10")
        for name, length, option in (("global", "infinity", "Global=true"), ("single", "9999", "SingleInstance=true")):
            with open(f"{cluster.dir}/{name}.service", "w", encoding="ascii") as file:
                file.write(f"[Service]\nExecStart=/bin/sleep {length}\n[X-Fleet]\n{option}\n")
            cluster.ctl("unit", "submit", file.name)
            cluster.ctl("unit", "start", f"{name}.service")

        def workloads():
            return [cluster.pid_of(node, "sleep", each) for node in (1, 2) for each in ("infinity", "9999")]
        wait_for(lambda: len(list(filter(None, workloads()))) == 3, 20, "the units")
        before = workloads()
        wait_for(lambda: put(cluster.endpoint(1), "/large", "x" * 200_000), 20, "a large key")
        began = time.monotonic()
        cluster.ctl("store", "set", "--ttl", "600", "/lock", "held")

        # The agent tries each endpoint once, so several outlast the stall.
        run = cluster.ctl("store", "migrate", "--yes", "--etcd-endpoints", ",".join([relay.url] * 8),
                          check=False, timeout=120)
        self.assertEqual((run.returncode, "The migration was undone" in run.stderr), (1, True), run.stderr)
        self.assertTrue(relay.has_stalled)
        for node in (1, 2):
            wait_for(lambda n=node: put(cluster.endpoint(n), "/after", n), 20, "a write after the freeze")
        left = json.loads(call(cluster.endpoint(2), "GET", "/v2/keys/lock")[1])["node"]["ttl"]
        self.assertLessEqual(600 - left, time.monotonic() - began - relay.seconds + 1)
        self.assertEqual(self.etcd.keys("/quarterdeck/"), [])
        cluster.ctl("cluster", "health", "--wait", "60", timeout=90)
        self.assertEqual(workloads(), before)

    @proves()
    def test_a_prefix_and_a_state_directory_belong_to_one_cluster(self):
        self.start_etcd()
        first, second = (self.agent(number).init(*self.etcd.flags()) for number in (1, 2))
        first.start().await_health()
        run = second.command("run", *second.places())
        self.assertEqual((run.returncode, "is not empty" in run.stderr), (1, True), run.stderr)
        second.start("--etcd-prefix", "/site/b").await_health().stop(keep=True)
        run = second.command("run", *second.places(), *self.etcd.flags())
        self.assertEqual((run.returncode, "belongs to another cluster" in run.stderr), (1, True), run.stderr)

        embedded = self.agent(3).init().start().await_health()
        embedded.stop(keep=True)
        run = embedded.command("run", *embedded.places(), *self.etcd.flags("/site/c"))
        self.assertEqual((run.returncode, "qdctl store migrate" in run.stderr), (1, True), run.stderr)

        self.etcd.ctl("del", "--prefix", "/site/b/")
        second.start()
        self.assertFalse(second.healthy())
        self.assertIn("etcd has no cluster under the prefix /site/b/", second.log())
        self.assertEqual(self.etcd.keys("/site/b/"), [])

    @proves()
    def test_a_node_that_falls_behind_a_checkpoint_ends_its_watches_and_reloads(self):
        self.start_etcd()
        first = self.agent(1).init(*self.etcd.flags()).start("--snapshot-count", "100").await_health()
        second = self.agent(2).join(first).start().await_health()
        self.write(first, "/large", "x" * 700_000)  # two chunks
        with urllib.request.urlopen(second.endpoint() + "/v2/keys/count?wait=true", timeout=120) as watch:
            self.etcd.kill()
            wait_for(lambda: not second.healthy(), 20, "an unhealthy node")
            second.process.send_signal(signal.SIGSTOP)
            self.addCleanup(second.process.send_signal, signal.SIGCONT)
            self.etcd.start_members()
            oldest = self.etcd.keys("/site/a/log/")

            def is_trimmed():
                for count in range(50):
                    self.write(first, "/count", count)
                    put(first.endpoint(), "/large?prevExist=false", "x" * 20_000)  # lengthens the log, not the state
                return not set(oldest) & set(self.etcd.keys("/site/a/log/"))
            wait_for(is_trimmed, 60, "a checkpoint")
            second.process.send_signal(signal.SIGCONT)
            self.assertEqual(watch.read(), b"")  # it ends, and does not skip to a later event
        self.assertEqual(wait_for(lambda: get(second.endpoint(), "/count", query="?quorum=true"), 20, "a read"), "49")
        self.assertEqual(len(get(second.endpoint(), "/large")), 700_000)
        self.assertIsNone(put(first.endpoint(), "/too-large", "x" * 1_700_000))
        self.assertTrue(self.write(first, "/small", "1"))

    @proves()
    def test_a_write_to_a_hanging_etcd_is_reported_as_unknown_and_applied_at_most_once(self):
        self.start_etcd()
        agent = self.agent(1).init(*self.etcd.flags()).start().await_health()
        self.write(agent, "/queue/first", "1")
        self.etcd.send_signal(signal.SIGSTOP)
        status, body = call(agent.endpoint(), "POST", "/v2/keys/queue?value=once")
        self.etcd.send_signal(signal.SIGCONT)
        self.assertEqual(status, 500, body)
        self.write(agent, "/after", "1")
        stored = len(json.loads(call(agent.endpoint(), "GET", "/v2/keys/queue")[1])["node"]["nodes"]) - 1
        # The write waits behind the node's own entry if one was in flight. Then it is rejected.
        self.assertLessEqual(stored, 1 if "timed out" in body else 0, body)

    @proves()
    def test_a_full_etcd_rejects_writes_and_serves_reads(self):
        self.start_etcd("--quota-backend-bytes", "2000000")
        agent = self.agent(1).init(*self.etcd.flags()).start().await_health()
        self.write(agent, "/kept", "1")
        wait_for(lambda: not put(agent.endpoint(), "/filler", "x" * 200_000, timeout=30), 30, "a full etcd")
        wait_for(lambda: call(agent.endpoint(), "PUT", "/v2/keys/kept?value=2")[0] == 507, 20, "a rejected write")
        self.assertFalse(agent.healthy())
        self.assertEqual(get(agent.endpoint(), "/kept", query="?quorum=true"), "1")
        self.etcd.kill()
        self.etcd.member_flags = []
        self.etcd.start_members()
        self.etcd.ctl("alarm", "disarm")
        agent.await_health()

    @proves()
    def test_a_node_follows_etcd_back_to_a_restored_backup(self):
        self.start_etcd()
        agent = self.agent(1).init(*self.etcd.flags()).start().await_health()
        self.write(agent, "/key", "saved")
        self.etcd.ctl("snapshot", "save", f"{self.etcd.dir}/backup")
        self.write(agent, "/key", "lost")
        peer = f"http://127.0.0.1:{self.etcd.ports[0] + 1}"
        self.etcd.kill()
        shutil.rmtree(f"{self.etcd.dir}/m0")
        subprocess.run(["env", "ETCDCTL_API=3", "etcdctl", "snapshot", "restore", f"{self.etcd.dir}/backup",
                        "--name", "m0", "--data-dir", f"{self.etcd.dir}/m0", "--initial-cluster", f"m0={peer}",
                        "--initial-advertise-peer-urls", peer], check=True, capture_output=True, timeout=60)
        self.etcd.start_members()
        self.write(agent, "/other", "1")
        self.assertEqual(get(agent.endpoint(), "/key"), "saved")

    @proves()
    def test_a_cluster_with_a_worker_rotates_its_ca_restarts_and_elects_a_new_leader(self):
        self.start_etcd()
        self.cluster = LocalCluster(2, "127.0.0.61", workers=1)
        self.addCleanup(self.cluster.stop)
        self.cluster.start(*self.etcd.flags())
        for words in (("raft", "promote", "node-3"), ("node", "demote", "node-2")):
            run = self.cluster.ctl(*words, check=False)
            self.assertEqual((run.returncode, "external etcd" in run.stderr), (1, True), run.stderr)
        self.cluster.ctl("access", "rotate-ca", timeout=120)
        self.cluster.ctl("raft", "restart", "--all", timeout=120)
        self.cluster.ctl("raft", "transfer", "node-2")
        self.cluster.crash(2)
        wait_for(lambda: self.cluster.leader() == 1, 20, "a new leader")
        wait_for(lambda: put(self.cluster.endpoint(3), "/from-worker", "1"), 20, "a write through the worker")
        self.assertEqual(get(self.cluster.endpoint(1), "/from-worker"), "1")
        self.etcd.kill()
        wait_for(lambda: "external etcd is unavailable" in self.cluster.ctl("cluster", "health", check=False).stderr,
                 20, "the cause in the health report")
        self.assertIn("quorum", self.cluster.ctl("node", "list").stderr)


class PodsMoveToEtcd(KubeCase):
    NETWORK = "own"
    WORKERS = 1

    @classmethod
    def setUpClass(cls):
        cls.etcd = ExternalEtcd()
        cls.addClassCleanup(cls.etcd.stop)
        cls.etcd.start()
        cls.FLAGS = ("--host-ports", str(cls.etcd.ports[0]))
        super().setUpClass()

    def pods(self):
        def attempt():
            try:
                return {each["metadata"]["name"]: each for each in self.api.list("Pod")}
            except (OSError, ApiError):
                return None
        return wait_for(attempt, 30, "the API responds")

    @proves()
    def test_pods_survive_the_migration_and_an_agent_restart_without_etcd(self):
        for node in (1, 2):
            self.api.create(pod(f"before-{node}", nodeName=f"node-{node}"))
        before = [self.wait_ready(f"before-{node}") for node in (1, 2)]
        self.cluster.ctl("store", "migrate", "--yes", *self.etcd.flags(), timeout=180)
        self.etcd.kill()
        self.cluster.restart_agent(1)
        wait_for(lambda: self.cluster.agent_log(1).count("on the external etcd") == 2, 20, "the agent's start")
        self.etcd.start_members()
        self.cluster.ctl("cluster", "health", "--wait", "60", timeout=90)
        self.pods()
        for node, old in enumerate(before, 1):
            self.api.create(pod(f"after-{node}", nodeName=f"node-{node}"))
            new = self.wait_ready(f"after-{node}")
            self.assertGreater(int(new["metadata"]["resourceVersion"]), int(old["metadata"]["resourceVersion"]))
            kept = self.wait_ready(f"before-{node}")
            self.assertEqual(kept["status"]["containerStatuses"], old["status"]["containerStatuses"])


if __name__ == "__main__":
    main()
