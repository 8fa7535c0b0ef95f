# SPDX-License-Identifier: GPL-3.0-or-later
"""A voter and a worker. The voter is lost, and the worker has newer data than the backup (docs/reference/backup.md)."""
import json
import shutil
import subprocess
import sys
import uuid
from pathlib import Path

from backup import BackupCase
from kube_case import container, workload
from qdtest import main, program, proves, wait_for

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "console"))
from console import ConsoleCase  # noqa: E402

CLAIM = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}


class SurvivorCase(BackupCase):
    NETWORK = "own"
    WORKERS = 1

    def setUp(self) -> None:
        super().setUp()
        self.ctl("node", "cordon", "node-1")
        self.deploy("db")
        self.deploy("cache")
        self.kubectl("annotate", "pvc", "data-cache-0", "quarterdeck/backup=false")
        self.write("db", "old")
        self.backup("target", self.directory, *self.secret)
        self.backup("create")
        self.deploy("later")
        for name in ("db", "cache", "later"):
            self.write(name, "new")

    def deploy(self, name: str) -> None:
        self.api.create(workload("StatefulSet", name, container(volumeMounts=[{"name": "data", "mountPath": "/data"}]),
                                 volumeClaimTemplates=[{"metadata": {"name": "data"}, "spec": CLAIM}]))
        self.wait_ready(f"{name}-0", seconds=120)

    def write(self, name: str, text: str) -> None:
        self.kubectl("exec", f"{name}-0", "--", "sh", "-c", f"echo {text} >/data/note; sync")

    def await_note(self, name: str, text: str) -> None:
        read = ("exec", f"{name}-0", "--", "cat", "/data/note")
        wait_for(lambda: self.kubectl(*read, check=False).stdout.strip() == text, 90, f"{name} has {text}")

    def node(self, number: int) -> Path:
        return Path(self.cluster.dir, f"node-{number}")

    def agent(self, number: int, *words: object, check: bool = True) -> subprocess.CompletedProcess:
        """Runs quarterdeckd on the state of a node that is off."""
        machine = json.loads((self.node(number) / "node.json").read_text())["machineId"]
        run = subprocess.run([program("quarterdeckd"), *map(str, words), "--state", self.node(number) / "state",
                              "--name", f"node-{number}", "--address", self.cluster.addresses[number - 1],
                              "--machine-id", machine], capture_output=True, text=True, timeout=200, check=False)
        self.assertEqual(run.returncode == 0, check, run.stderr)
        return run

    def restore_on(self, number: int, check: bool = True) -> subprocess.CompletedProcess:
        return self.agent(number, "restore", self.directory, *self.secret, check=check)

    def pair_with(self, number: int) -> None:
        """The restored cluster has another ID, which the profile would refuse."""
        path = Path(self.config_directory(), "profiles/local.json")
        profile = json.loads(path.read_text())
        profile["clusterId"] = json.loads((self.node(number) / "state/identity.json").read_text())["clusterId"]
        profile["addresses"] = [self.cluster.addresses[number - 1]]
        path.write_text(json.dumps(profile))
        Path(self.kubeconfig(1)).write_text(Path(self.kubeconfig(number)).read_text())
        type(self).api = self.client(number)
        wait_for(lambda: self.ctl("node", "list", check=False).returncode == 0, 60, "the restored voter")

    def replace_voter(self) -> str:
        """Restores on a new machine that has the lost voter's address. Returns the warnings."""
        self.cluster.crash(1)
        shutil.rmtree(self.node(1) / "state")
        spec = json.loads((self.node(1) / "node.json").read_text())
        (self.node(1) / "node.json").write_text(json.dumps({**spec, "machineId": uuid.uuid4().hex}))
        warnings = self.restore_on(1).stderr
        self.cluster.start_node(1)
        self.pair_with(1)
        return warnings

    def await_offers(self, *expected: tuple[str, str]) -> dict[str, str]:
        """Each is a claim and a state. Health must have an error for each. Returns their IDs by claim."""
        def offers() -> list[dict]:
            return self.cluster.items("volume", "survivors")

        def errors() -> list[dict]:
            problems = json.loads(self.ctl("cluster", "health", "--json", check=False).stdout)["problems"]
            return [each for each in problems if each["rule"] == "volume.survivor" and each["severity"] == "Error"]
        wait_for(lambda: sorted((each["volume"], each["state"]) for each in offers()) == sorted(expected)
                 and len(errors()) == len(expected), 90, f"the offers {expected}")
        return {each["volume"]: each["id"] for each in offers()}

    def rejoin(self, number: int, survivor: int) -> None:
        """Starts a former voter, which must stop by itself, and adds it again."""
        self.cluster.start_node(number)
        identity = self.node(number) / "state/identity.json"
        wait_for(lambda: json.loads(identity.read_text())["removed"], 60, "it gives way")
        self.cluster.crash(number)
        token = self.agent(survivor, "token").stdout.strip()
        self.agent(number, "join", token, "--peer", self.cluster.addresses[survivor - 1])
        self.cluster.start_node(number)
        wait_for(lambda: [row["state"] for row in self.cluster.items("node", "list")] == ["Ready"] * 2, 60, "it joins")

    def assert_never_restored(self) -> None:
        self.assertNotIn("Restored the volume", self.ctl("events").stdout)


class OnTheWorker(SurvivorCase):
    @proves()
    def test_a_restore_on_the_worker_keeps_every_volume(self) -> None:
        self.cluster.crash(2)
        self.assertIn("voter node-1 still runs", self.restore_on(2, check=False).stderr)
        self.cluster.crash(1)
        self.assertIn("quarterdeckd restore TARGET", self.agent(2, "recover", check=False).stderr)
        self.assertIn("quarterdeckd recover", self.restore_on(1, check=False).stderr)
        wrong = self.agent(2, "restore", self.directory, "--password-file", self.file("wrong", "wrong"), check=False)
        self.assertIn("wrong password", wrong.stderr)
        self.assertTrue((self.node(2) / "state/worker/worker.json").exists())

        self.restore_on(2)
        self.cluster.start_node(2)
        self.pair_with(2)
        self.await_note("db", "new")
        self.await_note("cache", "new")
        self.assert_never_restored()

        # The backup knows nothing of the third volume.
        orphan = self.await_offers(("", "ready"))[""]
        self.refused("--into", "volume", "adopt", orphan)
        self.deploy("later")
        self.ctl("volume", "adopt", orphan, "--into", "default/data-later-0")
        self.await_note("later", "new")
        self.await_offers()

        # The old voter has a quorum by itself, but must not go on as a second cluster.
        self.rejoin(1, 2)


class RecoveredVoter(SurvivorCase):
    @proves()
    def test_the_other_voter_joins_again_with_its_volumes(self) -> None:
        self.ctl("node", "promote", "node-2")
        wait_for(lambda: {row["role"] for row in self.cluster.items("node", "list")} == {"Leader", "Follower"}, 60,
                 "both vote")
        self.cluster.crash(2)
        self.cluster.crash(1)
        self.agent(1, "recover", "--yes")
        self.cluster.start_node(1)
        wait_for(lambda: self.kubectl("get", "nodes", "-oname", check=False).stdout == "node/node-1\n", 90, "one node")
        self.rejoin(2, 1)
        self.await_note("later", "new")


class RunningWorker(SurvivorCase):
    @proves()
    def test_a_running_worker_is_adopted_with_its_data(self) -> None:
        self.ctl("volume", "restore", "default/data-db-0", "--replace")
        self.await_note("db", "old")
        self.write("db", "newest")
        wait_for(lambda: any(row["fenced"] for row in self.cluster.items("volume", "list")), 60, "the fenced copy")
        self.assertIn("the worker node-2 still runs", self.replace_voter())
        self.await_note("cache", "new")

        # The backup names neither the volume's directory nor, as such, its fenced copy.
        offers = self.await_offers(("default/data-db-0", "ready"), ("", "ready"))
        self.ctl("volume", "adopt", offers["default/data-db-0"])
        self.await_note("db", "newest")
        self.assert_never_restored()
        (fenced,) = wait_for(lambda: sum((row["fenced"] for row in self.cluster.items("volume", "list")), []), 60,
                             "the fenced copy is listed")
        self.assertEqual((self.node(2) / "state" / fenced.partition(":")[2] / "note").read_text(), "new\n")

        self.cluster.crash(2)
        self.refused("Cannot move .* to the trash", "volume", "decline", offers[""])
        self.cluster.start_node(2)
        self.await_offers(("", "ready"))
        self.ctl("volume", "decline", offers[""])
        self.await_offers()
        claim = "default/" + offers[""].partition(":")[2]
        wait_for(lambda: claim in [entry["name"] for entry in self.cluster.items("trash", "list")], 30, "the entry")
        self.ctl("trash", "restore", claim)
        (restored,) = [row for row in self.cluster.items("volume", "list") if row["claim"] == claim]
        self.assertEqual((self.node(2) / "state" / restored["directory"] / "note").read_text(), "new\n")


class LateWorker(SurvivorCase):
    @proves()
    def test_a_worker_that_was_off_offers_its_data(self) -> None:
        self.cluster.crash(2)
        self.replace_voter()
        self.await_note("db", "old")
        self.write("db", "meanwhile")
        self.await_offers()

        # The command would wait until the node is a member.
        boot = [program("quarterdeckd"), "local", "start", "--dir", self.cluster.dir, "--node", "2"]
        with subprocess.Popen(boot) as start:
            self.await_offers(("default/data-db-0", "waiting"))
            wait_for(lambda: "join it again" in self.cluster.agent_log(2), 30, "the worker's advice")
            start.kill()
        self.refused("join it", "volume", "adopt", "default/data-db-0")
        self.assertFalse(json.loads((self.node(2) / "state/worker/worker.json").read_text())["removed"])

        token = self.ctl("cluster", "token", "--kind", "worker").stdout.strip()
        join = ("join", "--worker", token, "--peer", self.cluster.addresses[0])
        self.assertIn("another agent is using", self.agent(2, *join, check=False).stderr)
        self.cluster.crash(2)
        self.agent(2, *join)
        self.cluster.start_node(2)
        self.await_offers(("default/data-db-0", "ready"), ("", "ready"))
        self.await_note("cache", "new")
        self.await_note("db", "meanwhile")

        self.ctl("volume", "adopt", "default/data-db-0")
        self.await_note("db", "new")
        wait_for(lambda: [note.read_text() for note in self.node(1).glob("state/kube/volumes/.fenced/*/note")]
                 == ["meanwhile\n"], 60, "the displaced data is fenced")


class ResetVoter(ConsoleCase, SurvivorCase):
    @proves()
    def test_a_voter_keeps_its_volumes_through_a_reset_and_a_restore(self) -> None:
        self.ctl("node", "uncordon", "node-1")
        self.wait_object("Node", "node-1", lambda node: not node["spec"].get("unschedulable"))
        self.ctl("volume", "move", "default/data-db-0", "--to", "node-1")
        self.await_note("db", "new")
        self.cluster.crash(2)
        self.cluster.crash(1)
        self.assertIn("reset --keep-volumes", self.restore_on(1, check=False).stderr)
        self.agent(1, "reset", "--keep-volumes")
        self.restore_on(1)
        self.cluster.start_node(1)
        self.pair_with(1)

        # The backup does not name the directory that the move has made, so the user decides.
        self.await_offers(("default/data-db-0", "ready"))
        self.assertIn("node-1 has data that is newer", self.backup("status")["error"])
        self.assert_never_restored()
        self.console(["await text: live", "key G", "key B", "await No routes", "key 5", "await row: ready",
                      "click row ready", "picture offer", "click button Use this data", "await field: Claim",
                      "key Return", "await The volume has the surviving data"],
                     "--config", self.config_directory(), "--profile", "local").finish()
        self.await_note("db", "new")
        self.await_offers()


if __name__ == "__main__":
    main()
