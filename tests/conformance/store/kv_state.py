# SPDX-License-Identifier: GPL-3.0-or-later
"""The v3 keyspace in snapshots, backups, the quota and qdctl."""
import base64
import http.client
import json
import subprocess

from bare_agents import BareAgent
from control_client import ControlClient, decode, pair
from kv_gateway import contents, put_v3, v3
from local_cluster import call, put
from qdtest import Case, main, program, proves, wait_for

SECRET = b"/registry/secrets/default/db"
QUOTA = 4_000_000
FLAGS = ("--snapshot-count", "50", "--quota-backend-bytes", str(QUOTA))


class KvState(Case):
    @classmethod
    def setUpClass(cls):
        cls.agent = BareAgent("one", "127.0.0.141")
        cls.addClassCleanup(cls.agent.stop)
        cls.agent.init().start(*FLAGS).await_health()
        for role in ("viewer", "operator"):
            subprocess.run([program("qdctl"), "--config", f"{cls.agent.dir}/{role}", "pair", cls.token(role), "--name",
                            role, "--address", cls.agent.address], check=True, capture_output=True, timeout=60)

    @classmethod
    def token(cls, role):
        return cls.agent.must("token", *cls.agent.places(), "--address", cls.agent.address, "--kind", "console",
                              "--role", role)

    def ctl(self, *words, role="operator", status=0, stdin=None):
        done = subprocess.run([program("qdctl"), "--config", f"{self.agent.dir}/{role}", *words], input=stdin,
                              capture_output=True, timeout=60, check=False)
        self.assertEqual(done.returncode, status, done.stderr)
        return done.stderr if status else done.stdout

    def report(self, *words, **options):
        return json.loads(self.ctl("kv", *words, "--json", **options))

    def another(self, name, address):
        agent = BareAgent(name, address)
        self.addCleanup(agent.stop)
        return agent

    @proves()
    def test_1_reads_do_not_enable_it_and_v2_does_not_see_it(self):
        self.assertEqual(contents(self.agent), {})
        self.assertFalse(self.report("status")["enabled"])
        self.assertEqual(put_v3(self.agent, b"/first", b"1"), 2)
        self.assertTrue(self.report("status")["enabled"])
        self.assertEqual(call(self.agent.endpoint(), "GET", "/v2/keys/first")[0], 404)

    @proves()
    def test_qdctl_shows_revisions_leases_and_binary_keys(self):
        lease = int(v3(self.agent, "lease/grant", TTL=600)["ID"])
        old = put_v3(self.agent, b"show/a", b"old")
        put_v3(self.agent, b"show/a", b"new", lease=str(lease))
        put_v3(self.agent, b"show/\x1b[2J\xff", b"\0")
        self.assertEqual(self.ctl("kv", "get", "show/a"), b"new\n")
        self.assertEqual(self.ctl("kv", "get", "show/a", "--rev", str(old)), b"old\n")
        self.assertIn(b"not found", self.ctl("kv", "get", "show/", status=1))
        self.assertIn(b"future revision", self.ctl("kv", "export", "--rev", "999999", status=1))
        rows = [line.split() for line in self.ctl("kv", "ls", "show/").decode().splitlines()[1:]]
        self.assertEqual([(row[0], row[3], row[5]) for row in rows],
                         [("show/\\x1b[2J\\xff", "1", "-"), ("show/a", "2", f"{lease:016x}")])
        leases = self.report("leases")["items"]
        self.assertIn((f"{lease:016x}", 600), [(row["id"], row["grantedTtl"]) for row in leases])

    @proves()
    def test_a_viewer_finds_no_secret(self):
        for key in (SECRET, b"/other-prefix/secrets/default/db"):
            put_v3(self.agent, key, b"hunter2")
        self.assertEqual(self.ctl("kv", "get", SECRET), b"hunter2\n")
        for words in (["get", SECRET], ["ls", "/registry/secrets/"], ["export", SECRET]):
            self.assertIn(b"need the role operator", self.ctl("kv", *words, role="viewer", status=1))
        for words in (["ls", "--json"], ["ls", "/registry/secret", "--json"], ["export"], ["export", "/"]):
            self.assertNotRegex(self.ctl("kv", *words, role="viewer"), b"secrets|hunter2")
        self.assertNotIn(b"hunter2", self.ctl("kv", "export"))
        for words in (["--include-secrets"], ["/registry/secrets/"]):
            self.assertIn(b"hunter2", self.ctl("kv", "export", *words))
        export = self.ctl("kv", "export", "/first")
        self.assertIn(b"operator", self.ctl("kv", "import", "-", "--yes", role="viewer", stdin=export, status=1))

    @proves()
    def test_pages_export_and_import(self):
        wanted = {b"page/%04d" % number: bytes([number % 256]) for number in range(520)}
        wanted[b"page/large"] = bytes(range(256)) * 2000
        for key, value in wanted.items():
            put_v3(self.agent, key, value)
        first = self.report("ls", "page/")
        rest = self.report("ls", "page/", "--after", first["items"][-1]["name"])
        self.assertEqual([(len(page["items"]), page["more"]) for page in (first, rest)], [(500, True), (21, False)])
        lease = v3(self.agent, "lease/grant", TTL=600)["ID"]
        put_v3(self.agent, b"page/leased", b"", lease=lease)
        export = self.ctl("kv", "export", "page/")
        v3(self.agent, "kv/deleterange", key=b"page/", range_end=b"page0")
        self.assertIn(b"521 to write, 1 skipped", self.ctl("kv", "import", "-", stdin=export))
        self.assertIn(b"Line 4", self.ctl("kv", "import", "-", "--yes", status=1,
                                          stdin=b"".join(export.splitlines(True)[:4])[:-5]))
        self.assertEqual(self.report("ls", "page/")["items"], [])
        self.ctl("kv", "import", "-", "--yes", stdin=b"\xef\xbb\xbf" + export.replace(b"\n", b"\r\n"))
        stored = contents(self.agent)
        self.assertEqual({key: stored[key] for key in stored if key.startswith(b"page/")}, wanted)

    @proves()
    def test_the_collection_follows_writes_and_omits_secrets(self):
        put_v3(self.agent, b"live/secrets/a", b"1")
        put_v3(self.agent, b"live/a", b"1")
        credentials = pair(self.agent.address, self.token("admin"), self.agent.dir, "follower")
        with ControlClient(self.agent.address, credentials) as client:
            def frames_until(text):
                frames = ""
                while text not in frames:
                    client.input.read(4)
                    frames += repr(decode(client.input.read))
                return frames
            client.call("subscribe", {"collection": "kv", "params": {"prefix": "live/"}})
            seen = frames_until("live/a")
            put_v3(self.agent, b"live/secrets/b", b"2")
            put_v3(self.agent, b"live/z", b"2")
            seen += frames_until("live/z")
            v3(self.agent, "kv/deleterange", key=b"live/a")
            self.assertNotIn("secrets", seen + frames_until("live/a"))

    @proves()
    def test_a_txn_above_the_work_budget_is_refused(self):
        for number in range(100):
            put_v3(self.agent, b"work/%d" % number, b"")
        compare = {"key": base64.b64encode(b"work/").decode(), "range_end": base64.b64encode(b"work0").decode()}
        reads = [{"request_txn": {"compare": [compare] * 64}}] * 63
        for operations in (reads, [*reads, {"request_put": {"key": compare["key"]}}]):
            response = v3(self.agent, "kv/txn", success=operations)
            self.assertIn("txn would examine more than 250000 keys", response["error"])
            self.assertEqual(response["code"], 3)
        self.assertEqual(v3(self.agent, "kv/deleterange", key=b"work/", range_end=b"work0")["deleted"], "100")

    @proves()
    def test_the_gateway_handles_every_message_of_a_long_body(self):
        link = http.client.HTTPConnection(self.agent.address, 2379, timeout=60)
        self.addCleanup(link.close)
        link.request("POST", "/v3/watch", '{"create_request": {"key": "YQ=="}}' * 250 + '{"progress_request": {}}')
        response = link.getresponse()
        ids = [int(json.loads(response.readline())["result"].get("watch_id", 0)) for _ in range(251)]
        self.assertEqual(ids, [*range(250), -1])

    @proves()
    def test_the_quota_stops_growth_until_the_history_is_compacted(self):
        def alarms():
            return [alarm["alarm"] for alarm in v3(self.agent, "maintenance/alarm").get("alarms", [])]
        responses = [v3(self.agent, "kv/put", key=b"big", value=b"x" * (QUOTA // 4)) for _ in range(5)]
        self.assertIn("database space exceeded", responses[-1]["error"])
        self.assertEqual(alarms(), ["NOSPACE"])
        wait_for(lambda: "v3 keyspace has reached its quota" in self.agent.log(), 10, "the alarm")
        self.assertEqual(alarms(), ["NOSPACE"], "the replica's own alarm is the same one")
        self.assertTrue(put(self.agent.endpoint(), "/v2-is-not-affected", "1"))
        self.agent.stop(keep=True)
        self.agent.start(*FLAGS, "--auto-compaction-retention", "1s")
        wait_for(lambda: self.report("status")["compactRevision"] > 0 and not alarms(), 20, "the compaction")
        put_v3(self.agent, b"big", b"small")
        self.agent.stop(keep=True)
        self.agent.start(*FLAGS).await_health()

    @proves()
    def test_z_a_crash_a_new_member_and_a_backup_keep_keys_history_and_leases(self):
        lease = v3(self.agent, "lease/grant", TTL=600)["ID"]
        revisions = [put_v3(self.agent, b"counter", b"%d" % number, lease=lease) for number in range(120)]
        wanted = contents(self.agent)
        self.agent.kill()
        self.agent.start(*FLAGS).await_health()
        restored = self.another("restored", "127.0.0.143")
        self.agent.must("backup", *self.agent.places(), "--backup-dir", f"{restored.dir}/state")
        restored.start("--address", restored.address, "--force-new-cluster").await_health()
        joined = self.another("two", "127.0.0.142").join(self.agent).start(*FLAGS).await_health()
        wait_for(lambda: "installed the snapshot" in joined.log(), 20, "the snapshot")
        for agent in (self.agent, restored, joined):
            self.assertEqual(contents(agent), wanted)
            self.assertEqual(contents(agent, revision=revisions[7])[b"counter"], b"7")
            self.assertEqual(len(v3(agent, "lease/timetolive", ID=lease, keys=True)["keys"]), 1)


if __name__ == "__main__":
    main()
