# SPDX-License-Identifier: GPL-3.0-or-later
"""The agent opens a snapshot and log entries of format version 2 (docs/compatibility.md).

`stored_v3.py --write-fixture` wrote the fixture. It holds no private key.
"""
import shutil
import sys
import tarfile
from pathlib import Path

from bare_agents import BareAgent
from kv_gateway import contents, put_v3, v3
from local_cluster import get, put
from qdtest import Case, main

FIXTURE = Path(__file__).with_name("state-format-2.tar.xz")
LEASE = "7"


class FixtureAgent(BareAgent):
    def __init__(self):
        super().__init__("fixture", "127.0.0.161")

    def machine(self):
        return "f" * 32


def write_fixture() -> None:
    agent = FixtureAgent().init().start("--snapshot-count", "50").await_health()
    put(agent.endpoint(), "/v2", "kept")
    v3(agent, "lease/grant", ID=LEASE, TTL=1_000_000)
    put_v3(agent, b"\0\xff", b"\xfe\0", lease=LEASE)
    for number in range(10):
        put_v3(agent, b"counter", b"%d" % number)
    v3(agent, "kv/deleterange", key=b"counter")
    v3(agent, "kv/compaction", revision=6)
    while len(list(Path(agent.dir, "state/wal").glob("*.snap"))) < 2:
        put(agent.endpoint(), "/filler", "x")
    # These are only in the log.
    v3(agent, "lease/grant", TTL=1_000_000)
    v3(agent, "lease/grant", ID="8", TTL=1_000_000)
    put_v3(agent, b"revoked", b"1", lease="8")
    v3(agent, "lease/revoke", ID="8")
    v3(agent, "kv/txn", success=[{"request_put": {"key": "dHhu", "value": "MQ=="}}])
    v3(agent, "kv/deleterange", key=b"absent")
    v3(agent, "kv/compaction", revision=7)
    agent.kill()
    with tarfile.open(FIXTURE, "w:xz") as archive:
        for name in ("identity.json", "wal"):
            archive.add(f"{agent.dir}/state/{name}", name)
    agent.stop()


class StoredV3(Case):
    def test_keys_history_and_leases_are_there(self):
        agent = FixtureAgent()
        self.addCleanup(agent.stop)
        agent.init()  # for new certificates
        shutil.rmtree(f"{agent.dir}/state/wal", ignore_errors=True)
        with tarfile.open(FIXTURE) as archive:
            archive.extractall(f"{agent.dir}/state")
        agent.start("--address", agent.address).await_health()
        self.assertEqual(contents(agent), {b"\0\xff": b"\xfe\0", b"txn": b"1"})
        self.assertEqual(contents(agent, revision=7)[b"counter"], b"4")
        self.assertIn("compacted", v3(agent, "kv/range", key=b"counter", revision=6)["error"])
        self.assertEqual(v3(agent, "lease/timetolive", ID=LEASE, keys=True)["keys"], ["AP8="])
        self.assertEqual(len(v3(agent, "lease/leases")["leases"]), 2)
        self.assertEqual(put_v3(agent, b"next", b""), 17)
        self.assertEqual(get(agent.endpoint(), "/v2"), "kept")


if __name__ == "__main__":
    if sys.argv[1:] == ["--write-fixture"]:
        write_fixture()
    else:
        main()
