# SPDX-License-Identifier: GPL-3.0-or-later
"""The v3 keyspace switches on only when no agent of commit bd92175 is a member (docs/compatibility.md)."""
import contextlib
import unittest.mock

from bare_agents import BareAgent, await_votes
from baseline import old_program
from kv_gateway import contents, put_v3, v3
from local_cluster import call, get, put
from qdtest import Case, main, wait_for

SNAPSHOTS = ("--snapshot-count", "20")


def old_agents() -> contextlib.AbstractContextManager:
    return unittest.mock.patch("bare_agents.program", old_program)


class MixedV3(Case):
    def agent(self, number):
        agent = BareAgent(f"node-{number}", f"127.0.0.{150 + number}")
        self.addCleanup(agent.stop)
        return agent

    def restart(self, agent):
        agent.stop(keep=True)
        agent.start(*SNAPSHOTS).await_health()

    def write_v2(self, agent):
        """Enough for several snapshots, whose checksums the members compare."""
        for number in range(60):
            wait_for(lambda n=number: put(agent.endpoint(), "/v2", str(n)), 20, "a v2 write")

    def assert_refused(self, agent):
        self.assertIn("runs an older agent", v3(agent, "kv/put", key=b"k", value=b"v")["error"])
        self.assertEqual(contents(agent), {})

    def test_v3_waits_for_the_last_upgrade_and_then_refuses_old_agents(self):
        one, two, three, late = map(self.agent, (1, 2, 3, 4))
        with old_agents():
            one.init().start(*SNAPSHOTS).await_health()
        two.join(one).start(*SNAPSHOTS).await_health()
        three.join(one).start(*SNAPSHOTS).await_health()
        await_votes([one, two, three])
        self.assert_refused(two)  # under an old leader
        one.stop(keep=True)
        self.write_v2(two)
        wait_for(lambda: "has not confirmed" in v3(two, "kv/put", key=b"k", value=b"v")["error"], 20,
                 "the leader to forget the stopped member's last response")
        self.assertEqual(contents(two), {})
        with old_agents():
            one.start(*SNAPSHOTS).await_health()  # it installs a new agent's snapshot
        for agent in (two, three):  # a new leader and a new follower
            self.assert_refused(agent)
        self.write_v2(three)
        with old_agents():
            self.restart(three)  # what a new agent has stored is still in version 1
        self.assertEqual(get(three.endpoint(), "/v2", query="?quorum=true"), "59")

        self.restart(three)
        self.restart(one)
        wait_for(lambda: "header" in v3(two, "kv/put", key=b"k", value=b"v"), 20, "the first v3 write")
        put_v3(one, b"k", b"w")
        self.write_v2(one)
        for agent in (one, two, three):
            self.assertEqual(contents(agent), {b"k": b"w"})
            self.assertNotIn("ALARM", agent.log())

        token = one.token()
        with old_agents():
            refused = late.command("join", token, "--peer", one.address, *late.setup())
        self.assertEqual(refused.returncode, 1)
        self.assertIn("Upgrade that agent", refused.stderr)
        self.assertNotIn(late.name, call(one.endpoint(), "GET", "/v2/members")[1])
        three.stop(keep=True)
        with old_agents():
            three.start(await_ready=False)
        self.assertNotEqual(three.await_end(), 0)
        self.assertIn("does not decode", three.log())


if __name__ == "__main__":
    main()
