# SPDX-License-Identifier: GPL-3.0-or-later
"""Encryption at rest: a new cluster, an upgraded one, and both on an external etcd.

The tests of a class share a cluster and run in the order of their names.
"""
import base64
import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

from bare_agents import BareAgent, await_votes
from control_client import ControlClient, pair
from external_etcd import ExternalEtcd
from feed_client import FeedClient
from kube_case import container, manifest, path_of, pod
from local_cluster import call, get, put
from qdtest import SOURCE, Case, main, needs_older_release, program, proves, wait_for

sys.path.append(f"{SOURCE}/tests/compatibility")
import baseline  # noqa: E402

PASSWORD = base64.b64encode(b"correct horse battery").decode()
LOGIN = base64.b64encode(b"deploy:registry-password").decode()
RAW_KEY = "/registry/secrets/raw/key"


def start_unencrypted(agent, *flags):
    """Creates a cluster of the previous release that stores its Secrets in plain text."""
    with baseline.released_programs():
        agent.init()
        baseline.keep_unencrypted(Path(agent.dir, "state"), agent.address)
        agent.start(*flags).await_health()


def files_with(directory, text):
    found = subprocess.run(["grep", "-rlaF", text, directory], capture_output=True, text=True, check=False)
    return found.stdout.split()


def kube(agent, method, path, document=None):
    status, body = call(f"http://{agent.address}:8080", method, path, document=document)
    return status, json.loads(body)


class EncryptionCase(Case):
    @classmethod
    def agent(cls, number):
        agent = BareAgent(f"node-{number}", f"127.0.0.{100 + number}")
        agent.environment = {"QD_KUBE_INSECURE_PORT": "8080", "QD_CONTAINERS": "off"}
        cls.addClassCleanup(agent.stop)
        return agent

    def ctl(self, agent, *words, status=0):
        command = [program("qdctl"), "--config", f"{agent.dir}/qdctl"]
        if not os.path.exists(command[-1]):
            subprocess.run([*command, "pair", self.console_token(agent), "--address", agent.address],
                           capture_output=True, check=True)
        run = subprocess.run([*command, *words], capture_output=True, text=True, timeout=150, check=False)
        if status is not None:
            self.assertEqual(run.returncode, status, run.stdout + run.stderr)
        return run

    @staticmethod
    def console_token(agent):
        return agent.must("token", *agent.places(), "--kind", "console", "--role", "admin")

    def rows(self, agent, verb="status"):
        run = self.ctl(agent, "encryption", verb, "--json", status=None if verb == "status" else 0)
        return json.loads(run.stdout)["items"]

    def await_settled(self, agent, other_than=None):
        """Returns the key that all voters use."""
        def key():
            rows = self.rows(agent)
            same = {(row["state"], row["keyId"]) for row in rows} == {("on", rows[0]["keyId"])}
            return same and rows[0]["keyId"] != other_than and rows[0]["keyId"]
        return wait_for(key, 40, "every voter has finished")

    def create_secret(self, agent):
        created = kube(agent, "POST", path_of("Secret"), manifest("Secret", "db", data={"password": PASSWORD}))
        self.assertEqual(created[0], 201, created[1])

    def assert_readable_and_hidden(self, *agents):
        for agent in agents:
            self.assertEqual(kube(agent, "GET", path_of("Secret", "db"))[1].get("data"), {"password": PASSWORD})
            self.assertEqual(files_with(f"{agent.dir}/state", PASSWORD), [])


class NewCluster(EncryptionCase):
    @classmethod
    def setUpClass(cls):
        cls.one, cls.two, cls.three, cls.worker = map(cls.agent, (1, 2, 3, 4))
        cls.one.init().start().await_health()
        cls.two.join(cls.one).start("--containers", "on").await_health()

    @proves("DATA8")
    def test_1_the_first_secret_is_encrypted(self):
        credentials = pair(self.one.address, self.console_token(self.one), self.one.dir, "admin")
        with ControlClient(self.two.address, credentials) as client:
            login = {"name": "registry.invalid", "username": "deploy", "password": "registry-password"}
            self.assertIn("result", client.call("image.login", login))
        self.two.stop(keep=True)  # only the login needs containers; with Kubernetes, they add firewall rules
        self.two.start().await_health()
        self.create_secret(self.two)
        self.three.join(self.one).start().await_health()
        await_votes([self.one, self.two, self.three])
        self.assert_readable_and_hidden(self.one, self.two, self.three)
        self.assertEqual(files_with(f"{self.one.dir}/state", LOGIN), [])
        self.assertTrue(files_with(f"{self.one.dir}/state/wal", "/registry/secrets/default/db"))
        self.assertEqual([(row["state"], row["secrets"]) for row in self.rows(self.one)], [("on", 2)] * 3)

    @proves("DATA8")
    def test_2_a_voter_misses_a_rotation_of_the_key_and_of_the_ca(self):
        first = self.await_settled(self.one)
        self.three.stop(keep=True)
        rows = self.rows(self.one, "rotate")
        self.assertEqual([row["state"] for row in rows], ["on", "on", "unknown"])
        self.assertNotEqual(rows[0]["keyId"], first)
        self.ctl(self.one, "access", "rotate-ca")
        self.three.start().await_health()
        self.await_settled(self.one, other_than=rows[0]["keyId"])
        self.two.kill()
        self.two.start().await_health()
        self.assert_readable_and_hidden(self.one, self.two, self.three)

    @proves()
    def test_3_a_worker_gets_plaintext_and_the_keys_only_as_a_voter(self):
        token = self.one.must("token", *self.one.places(), "--kind", "worker")
        self.worker.must("join", "--worker", token, "--peer", self.one.address, *self.worker.setup())
        self.worker.start()
        wait_for(lambda: kube(self.one, "GET", path_of("Node", "node-4"))[0] == 200, 30, "the worker's Node")
        self.worker.stop(keep=True)
        user = pod("user", container(envFrom=[{"secretRef": {"name": "db"}}]), nodeName="node-4")
        self.assertEqual(kube(self.one, "POST", path_of("Pod"), user)[0], 201)
        state = Path(self.worker.dir, "state")
        with FeedClient(self.one.address, (state / "worker/node.crt", state / "worker/node.key")) as feed:
            self.assertIn(PASSWORD.encode(), feed.keys["/registry/secrets/default/db"])
            self.assertIn(LOGIN.encode(), feed.keys["/_qd/_secrets/registries"])
            self.assertNotIn("/_qd/_secrets/encryption", feed.keys)
        self.assertEqual(kube(self.one, "DELETE", path_of("Pod", "user") + "?gracePeriodSeconds=0")[0], 200)
        self.worker.start().await_health()
        self.ctl(self.one, "node", "promote", "node-4")
        self.await_settled(self.one)
        self.assert_readable_and_hidden(self.worker)
        self.assertEqual(len(list(state.glob("encryption/*.key"))), 2)
        self.ctl(self.one, "node", "demote", "node-4")
        wait_for(lambda: not list(state.glob("encryption/*")), 20, "the keys are deleted")

    @proves()
    def test_4_exports_and_backups_bring_secrets_back(self):
        restored, other = self.agent(5), self.agent(6)
        self.one.must("backup", *self.one.places(), "--backup-dir", f"{restored.dir}/state")
        restored.start("--address", restored.address, "--force-new-cluster").await_health()
        self.ctl(self.one, "store", "export", "/registry/secrets", "-o", f"{other.dir}/export.json")
        other.init().start().await_health()
        self.ctl(other, "store", "import", f"{other.dir}/export.json", "--yes")
        self.assert_readable_and_hidden(restored, other)

    @proves()
    def test_5_a_missing_key_is_an_error_and_a_health_problem(self):
        agent, stranger = self.agent(7), self.agent(8)
        agent.init().start().await_health()
        self.create_secret(agent)
        agent.stop(keep=True)
        agent.must("init", *stranger.places(), "--name", agent.name, "--address", agent.address,
                   "--machine-id", agent.machine())
        shutil.copytree(f"{stranger.dir}/state/pki", f"{agent.dir}/state/pki", dirs_exist_ok=True)  # the wrong CA
        agent.start().await_health()
        for path in (path_of("Secret", "db"), path_of("Secret"), path_of("Secret") + "?resourceVersion=0"):
            status, body = kube(agent, "GET", path)
            self.assertEqual(status, 500, body)
            self.assertIn("Cannot decrypt /registry/secrets/default/db", body["message"])
        self.assertIn("Cannot decrypt", self.ctl(agent, "store", "export", "/", status=1).stderr)
        self.assertIn("does not have the root key", self.ctl(agent, "encryption", "status", status=1).stdout)
        wait_for(lambda: "cannot decrypt every secret" in self.ctl(agent, "cluster", "health", status=None).stdout, 30,
                 "the health problem")
        self.ctl(agent, "store", "rm", "/registry/secrets/default/db")
        self.ctl(agent, "encryption", "rotate")
        self.create_secret(agent)
        self.assert_readable_and_hidden(agent)

    @proves()
    def test_6_etcdctl_snapshot_names_the_backup_command(self):
        run = subprocess.run(["etcdctl", "--endpoints", self.one.endpoint(), "snapshot", "save", f"{self.one.dir}/db"],
                             capture_output=True, text=True, timeout=60, env={**os.environ, "ETCDCTL_API": "3"})
        self.assertNotEqual(run.returncode, 0)
        self.assertIn("qdctl backup create", run.stderr)


@needs_older_release
class UpgradedCluster(EncryptionCase):
    @proves()
    def test_the_migration_waits_for_every_voter_and_removes_the_plaintext(self):
        one, two, three = map(self.agent, (11, 12, 13))
        start_unencrypted(one, "--snapshot-count", "20")
        for agent in (two, three):
            agent.join(one).start("--snapshot-count", "20").await_health()
        await_votes([one, two, three])
        self.create_secret(two)
        for _ in range(70):  # several snapshots; these values remain only in the history
            self.assertTrue(put(two.endpoint(), RAW_KEY, PASSWORD))
        call(two.endpoint(), "PUT", f"/v2/keys{RAW_KEY}?value=current&ttl=3600")
        self.assertEqual([row["state"] for row in self.rows(two)], ["off"] * 3)
        self.assertGreater(len(files_with(f"{one.dir}/state/wal", PASSWORD)), 1)

        one.stop(keep=True)
        one.start().await_health()
        self.await_settled(two)
        self.assert_readable_and_hidden(one, two)
        one.kill()
        one.start().await_health()
        self.assert_readable_and_hidden(one, three)
        node = json.loads(call(one.endpoint(), "GET", f"/v2/keys{RAW_KEY}")[1])["node"]
        self.assertEqual((node["value"], 3000 < node["ttl"] <= 3600), ("current", True))


class OnExternalEtcd(EncryptionCase):
    @classmethod
    def setUpClass(cls):
        cls.etcd = ExternalEtcd()
        cls.addClassCleanup(cls.etcd.stop)
        cls.etcd.start()

    @proves()
    def test_1_etcd_never_sees_a_new_clusters_secrets(self):
        one, two = self.agent(21), self.agent(22)
        one.init(*self.etcd.flags("/new")).start().await_health()
        self.create_secret(one)
        first = self.await_settled(one)
        self.etcd.kill()
        shutil.copytree(f"{self.etcd.dir}/m0", f"{self.etcd.dir}/saved")
        self.etcd.start_members()
        wait_for(lambda: put(one.endpoint(), "/later", "1"), 30, "etcd is back")
        self.ctl(one, "access", "rotate-ca")
        two.join(one).start().await_health()
        self.await_settled(one, other_than=first)
        self.ctl(one, "encryption", "rotate")
        self.assert_readable_and_hidden(one, two)
        self.assertEqual(files_with(self.etcd.dir, PASSWORD), [])

        for agent in (one, two):
            agent.stop(keep=True)
        self.etcd.kill()
        shutil.rmtree(f"{self.etcd.dir}/m0")
        os.rename(f"{self.etcd.dir}/saved", f"{self.etcd.dir}/m0")  # a backup from before the new CA
        self.etcd.start_members()
        one.start().await_health()
        self.assertIsNone(get(one.endpoint(), "/later"))
        self.assert_readable_and_hidden(one)

    @needs_older_release
    @proves()
    def test_2_the_migration_removes_the_plaintext_from_etcds_keys(self):
        agent = self.agent(23)
        start_unencrypted(agent)
        self.ctl(agent, "store", "migrate", "--yes", *self.etcd.flags("/old"))
        self.create_secret(agent)
        self.assertIn(PASSWORD, self.etcd.ctl("get", "--prefix", "/old").stdout)
        agent.stop(keep=True)
        agent.start().await_health()
        self.await_settled(agent)
        self.assertFalse(PASSWORD in self.etcd.ctl("get", "--prefix", "/old").stdout)
        agent.kill()
        agent.start().await_health()
        self.assert_readable_and_hidden(agent)


if __name__ == "__main__":
    main()
