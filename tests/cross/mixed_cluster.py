# SPDX-License-Identifier: GPL-3.0-or-later
"""An arm64 voter under qemu-user, beside two voters of this machine's build.

    mixed_cluster.py EMULATOR... ARM64_QUARTERDECKD
"""
import base64
import json
import shlex
import sys
from pathlib import Path

from bare_agents import await_votes
from image_nodes import ImageNode, small_image
from kv_gateway import put_v3, v3
from local_cluster import call, catch_up, crash_report, get, put
from qdtest import Case, main, wait_for

# BareAgent appends the path of this machine's agent.
EMULATED = ["sh", "-c", f'shift; exec {shlex.join(sys.argv[1:])} "$@"', "sh"]
SNAPSHOT_COUNT = 50
TEXT = "\x7f\x80\xff 北京 🚢"


def status(agent):
    return json.loads(call(agent.endpoint(), "GET", "/debug/vars")[1])["raft.status"]


def snapshots(agent):
    return {int(path.name.split(".")[0], 16): path for path in Path(agent.dir, "state/wal").glob("*.snap")}


class MixedCluster(Case):
    @classmethod
    def setUpClass(cls):
        cls.agents = [ImageNode(f"node-{number}", f"127.0.0.{number}") for number in (21, 22, 23)]
        cls.first, cls.second, cls.arm = cls.agents
        for agent in cls.agents:
            cls.addClassCleanup(agent.stop)
            # An emulated agent pauses while qemu translates code that runs for the first time.
            agent.environment.update(QD_SNAPSHOT_COUNT=str(SNAPSHOT_COUNT), QD_ELECTION_MS="5000")
        cls.arm.before = EMULATED
        cls.first.found()
        for agent in cls.agents[1:]:
            agent.credentials = cls.first.credentials
            agent.join(cls.first).start().await_health(60)
        await_votes(cls.agents)

    def write(self, agent, prefix):
        """Enough for a snapshot, with bytes whose order depends on the sign of char."""
        for number in range(SNAPSHOT_COUNT):
            self.assertTrue(put(agent.endpoint(), f"/{prefix}/{number}", f"{TEXT}{number}", 60),
                            [each.log()[-1500:] for each in self.agents])
            put_v3(agent, prefix.encode() + bytes([number * 5]), bytes(range(number, 256)))

    def assert_same_state(self, prefix):
        expected = {prefix.encode() + bytes([n * 5]): bytes(range(n, 256)) for n in range(SNAPSHOT_COUNT)}
        for agent in self.agents:
            catch_up(agent.endpoint())
            self.assertEqual(get(agent.endpoint(), f"/{prefix}/7"), f"{TEXT}7")
            pairs = v3(agent, "kv/range", key=prefix.encode(), range_end=prefix.encode() + b"\xff")["kvs"]
            found = [(base64.b64decode(pair["key"]), base64.b64decode(pair["value"])) for pair in pairs]
            self.assertEqual(found, sorted(expected.items()))
        written = status(self.first)["commit"]

        def same_snapshot():
            put(self.first.endpoint(), "/filler", "x")
            files = [snapshots(agent) for agent in self.agents]
            index = max(set.intersection(*map(set, files)), default=0)
            return index > written and [each[index].read_bytes() for each in files]
        self.assertEqual(len(set(wait_for(same_snapshot, 60, "snapshots of the same entry"))), 1)
        for agent in self.agents:  # a member whose checksum differs stops, and the others raise an alarm
            agent.await_health()
            self.assertNotIn("differ", agent.log())
            self.assertFalse(crash_report(agent.log_path()))

    def test_1_writes_through_either_architecture_give_the_same_state(self):
        for prefix, agent in (("amd", self.first), ("arm", self.arm)):
            self.write(agent, prefix)
            self.assert_same_state(prefix)

    def test_2_an_import_names_the_nodes_that_cannot_run_it(self):
        warnings = self.first.import_images(small_image("native"))["warnings"]
        self.assertEqual(len(warnings), 1, warnings)
        self.assertRegex(warnings[0], f"^{self.arm.name}: .*is for linux/amd64, but this node is linux/arm64")

    def test_3_the_arm64_voter_catches_up_with_large_pages(self):
        for page_bytes in (16384, 65536):
            self.arm.stop(keep=True)
            self.write(self.second, f"away{page_bytes}")
            self.arm.start(env={"QEMU_PAGESIZE": str(page_bytes)}).await_health(60)
            self.assert_same_state(f"away{page_bytes}")

    def test_4_each_architecture_opens_the_state_of_the_other_and_arm64_leads(self):
        for agent in self.agents:
            agent.kill()
        self.first.before, self.second.before, self.arm.before = EMULATED, EMULATED, []
        for agent in (self.first, self.second):
            agent.start()
        self.first.await_health(60)
        self.arm.start().await_health(60)
        self.write(self.arm, "swapped")
        self.assertEqual(status(self.arm)["raftState"], "StateFollower")
        for prefix in ("arm", "swapped"):
            self.assert_same_state(prefix)


if __name__ == "__main__":
    del sys.argv[1:]
    main()
