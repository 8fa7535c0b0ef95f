# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster moves to a three-member etcd with TLS and users, and then lives through etcd's failures.

The tests share the cluster and run in the order of their names.
"""
import json
import os
import re
import signal
import subprocess
import urllib.request

from bare_agents import BareAgent
from external_etcd import ExternalEtcd
from local_cluster import LocalCluster, call, catch_up, get, put
from qdtest import Case, main, program, proves, wait_for
from store_writer import StoreWriter

UNIT = "[Service]\nExecStart=/bin/sleep infinity\n[X-Fleet]\nGlobal=true\n"


class ExternalStore(Case):
    @classmethod
    def setUpClass(cls):
        cls.etcd = ExternalEtcd(3, secure=True)
        cls.addClassCleanup(cls.etcd.stop)
        cls.etcd.start()
        cls.cluster = LocalCluster(2, "127.0.0.41")
        cls.addClassCleanup(cls.cluster.stop)
        cls.cluster.start("--presence-ttl", "30")  # a voter that cannot renew its presence in time stops its units
        cls.cluster.ctl("cluster", "health", "--wait", "60", timeout=90)  # a learner would block the migration
        path = os.path.join(cls.cluster.dir, "everywhere.service")
        with open(path, "w", encoding="ascii") as file:
            file.write(UNIT)
        cls.cluster.ctl("unit", "submit", path)
        cls.cluster.ctl("unit", "start", "everywhere.service")
        cls.workloads = [wait_for(lambda n=n: cls.cluster.pid_of(n, "sleep"), 20, "the unit") for n in (1, 2)]

    def read(self, path, node=1):
        def attempt():
            status, body = call(self.cluster.endpoint(node), "GET", f"/v2/keys{path}")
            return status == 200 and json.loads(body)
        return wait_for(attempt, 20, f"a read of {path}")

    def write(self, key, value, node=1):
        return wait_for(lambda: put(self.cluster.endpoint(node), key, value), 20, f"a write of {key}")["node"]

    def health(self, node):
        try:
            return call(self.cluster.endpoint(node), "GET", "/health")[0]
        except OSError:
            return None

    def etcd_states(self):
        members = self.cluster.items("raft", "status")[0].get("etcdMembers", [])  # absent until the node has reported
        return {member["name"]: member["state"] for member in members}

    def migrate(self, *flags):
        return self.cluster.ctl("store", "migrate", "--yes", *flags, check=False, timeout=180)

    def assert_refused(self, run, text):
        self.assertEqual(run.returncode, 1, run.stderr)
        self.assertIn(text, run.stderr)

    def assert_nothing_lost(self, writer):
        writer.await_writes()
        writer.stop()
        for node in (1, 2):
            stored = {each["key"] for each in self.read("/writes?quorum=true", node)["node"]["nodes"]}
            self.assertLessEqual(set(writer.acknowledged), stored)
        self.cluster.ctl("store", "rm", "--recursive", "/writes")

    def v3(self, *words):
        """The first v3 write fails if a member does not confirm its version within 3 s."""
        command = ["etcdctl", "--endpoints", self.cluster.endpoint(1), "--dial-timeout", "30s",
                   "--command-timeout", "30s", *words]
        wait_for(lambda: subprocess.run(command, check=False, capture_output=True, timeout=90,
                                        env={**os.environ, "ETCDCTL_API": "3"}).returncode == 0, 20, "a v3 write")
        for node in (1, 2):  # either may run the migration
            catch_up(self.cluster.endpoint(node))

    @proves()
    def test_1_a_migration_that_would_lose_or_mix_data_is_refused(self):
        self.etcd.ctl("put", "/site/used/key", "1")
        self.assert_refused(self.migrate(*self.etcd.flags("/site/used")), "/site/used/ in etcd is not empty")
        self.assert_refused(self.migrate(*self.etcd.flags("/elsewhere")), "permission denied")
        self.etcd.write_password("wrong")
        self.assert_refused(self.migrate(*self.etcd.flags()), "authentication failed")
        self.etcd.write_password("first")
        self.v3("put", "flat", "1")
        self.assert_refused(self.migrate(*self.etcd.flags()), "the v3 keyspace is not empty")
        self.v3("del", "flat")
        self.assertEqual(self.etcd.keys("/site/"), ["/site/used/key"])

    @proves("DATA10")
    def test_2_the_migration_keeps_data_indexes_history_and_workloads(self):
        self.cluster.ctl("store", "set", "--ttl", "3000", "/kept/_hidden", "1")
        before = self.read("/kept/_hidden?quorum=true")["node"]
        token = self.cluster.ctl("cluster", "token", "--kind", "node", "--json")
        type(self).token = json.loads(token.stdout)["token"]
        writer = StoreWriter(self.cluster)
        writer.start()
        self.addCleanup(writer.stop)
        writer.await_writes()
        run = self.migrate(*self.etcd.flags())
        self.assertEqual(run.returncode, 0, run.stderr)
        self.assertIn("All nodes now use etcd", run.stdout)
        past = self.read(f"/kept/_hidden?wait=true&waitIndex={before['modifiedIndex']}", 2)
        self.assertEqual(past["action"], "set")
        self.assert_nothing_lost(writer)
        after = self.read("/kept/_hidden", 2)["node"]
        self.assertEqual(after["modifiedIndex"], before["modifiedIndex"])
        self.assertTrue(2000 < after["ttl"] <= before["ttl"])
        self.assertGreater(self.write("/kept/new", "1")["modifiedIndex"], before["modifiedIndex"])
        self.assertEqual([self.cluster.pid_of(node, "sleep") for node in (1, 2)], self.workloads)
        self.assertIn("/site/a/cluster", self.etcd.keys("/site/a/"))
        self.assert_refused(self.migrate(*self.etcd.flags("/site/b")), "already uses an external etcd")
        backup = self.cluster.in_node(1, program("quarterdeckd"), "backup",
                                      "--state", f"{self.cluster.dir}/node-1/state",
                                      "--backup-dir", f"{self.cluster.dir}/backup", check=False)
        self.assert_refused(backup, "etcdctl snapshot save")

    @proves()
    def test_3_a_node_joins_with_a_token_from_before_and_is_removed(self):
        agent = BareAgent("late", "127.0.0.45")
        self.addCleanup(agent.stop)
        self.assert_refused(agent.command("init", *agent.setup(), *self.etcd.flags()), "/site/a/ in etcd is not empty")
        agent.must("join", self.token, "--peer", self.cluster.addresses[0], *agent.setup())
        agent.start().await_health()
        self.assertEqual(get(agent.endpoint(), "/kept/new", timeout=60), "1")
        for node in (1, 2):
            catch_up(self.cluster.endpoint(node))
        wait_for(lambda: "late" in self.cluster.nodes(), 20, "the new node in the list")
        self.assert_refused(self.cluster.ctl("raft", "promote", "late", check=False), "external etcd")
        status, body = call(agent.endpoint(), "POST", "/v2/members", document={"peerURLs": ["http://127.0.0.46:2380"]})
        self.assertEqual((status, "external etcd" in body), (400, True))
        self.cluster.ctl("node", "remove", "late")
        self.assertEqual(agent.await_end(80), 4)

    @proves()
    def test_4_writes_survive_the_loss_of_etcds_leader_and_a_new_password(self):
        writer = StoreWriter(self.cluster)
        writer.start()
        self.addCleanup(writer.stop)
        self.etcd.write_password("second")  # etcd invalidates the user's tokens
        self.etcd.ctl("user", "passwd", "qd", "--interactive=false", text="second\n")
        writer.await_writes()
        leader = wait_for(lambda: [name for name, state in self.etcd_states().items() if state == "leader"], 20,
                          "a leader")[0]
        self.etcd.kill(int(leader[1:]))
        self.assert_nothing_lost(writer)
        wait_for(lambda: sorted(self.etcd_states().values()) == ["follower", "leader", "unreachable"], 20,
                 "a new leader")
        wait_for(lambda: re.search(rf"{leader} .* unreachable", self.cluster.ctl("raft", "status").stdout), 20,
                 "the table's row")

    @proves()
    def test_5_workloads_and_watches_survive_an_outage_and_a_compaction(self):
        first = self.write("/watched/first", "1", 2)["modifiedIndex"]
        url = f"{self.cluster.endpoint(2)}/v2/keys/watched?wait=true&stream=true&recursive=true&waitIndex={first}"
        with urllib.request.urlopen(url, timeout=240) as watch:
            self.assertEqual(json.loads(watch.readline())["node"]["key"], "/watched/first")
            logged = len(self.cluster.agent_log(2))
            self.etcd.kill()
            self.cluster.restart_agent(1)
            wait_for(lambda: (self.health(1), self.health(2)) == (503, 503), 20, "unhealthy nodes")
            self.assertGreaterEqual(call(self.cluster.endpoint(1), "GET", "/v2/keys/watched/first")[0], 500)
            self.assertEqual(get(self.cluster.endpoint(2), "/watched/first", timeout=60), "1")
            wait_for(lambda: "could not renew this node's presence" in self.cluster.agent_log(2)[logged:], 40,
                     "the end of the presence")

            paused = self.cluster.agent_pid(2)
            os.kill(paused, signal.SIGSTOP)
            try:
                self.etcd.start_members()
                written = [self.write(f"/watched/{count}", "1")["key"] for count in range(5)]
                revision = json.loads(self.etcd.ctl("put", "other", "1", "-w", "json").stdout)["header"]["revision"]
                self.etcd.ctl("compact", "--physical", str(revision))
            finally:
                os.kill(paused, signal.SIGCONT)
            seen = []
            while written[-1] not in seen:
                seen.append(json.loads(watch.readline())["node"]["key"])
            self.assertEqual(list(dict.fromkeys(seen)), written)  # write() repeats a write whose outcome is unknown
        self.cluster.ctl("cluster", "health", "--wait", "60", timeout=90)
        self.assertEqual([self.cluster.pid_of(node, "sleep") for node in (1, 2)], self.workloads)


if __name__ == "__main__":
    main()
