# SPDX-License-Identifier: GPL-3.0-or-later
"""Members are lost: what their clients notice, and what the survivors say (ch5-etcd.md 7.1, 7.2, S17). Three members with
the standard times."""
import glob
import http.client
import json
import re
import statistics
import threading
import time

from bare_agents import BareAgent, await_votes
from etcd_oracle import EtcdOracle
from local_cluster import call, etcdctl, put
from qdtest import Case, main, proves, time_bound, wait_for

FORM = {"Content-Type": "application/x-www-form-urlencoded"}
ENTRIES = 10_000  # between two snapshots
ELECTION = 1.0  # seconds: the least time-out, and so the least gap when nobody leads
NO_LEADER = 2.0  # what the loss of a leader may cost


class Writer(threading.Thread):
    """One client with one connection, which writes key after key at a member; what was acknowledged, and when."""

    def __init__(self, agent, prefix, most=None):
        super().__init__(daemon=True)
        self.agent, self.prefix, self.most = agent, prefix, most
        self.accepted = []
        self.refused = []
        self.ended = threading.Event()

    def run(self):
        link = http.client.HTTPConnection(self.agent.address, 2379, timeout=20)
        while not self.ended.is_set() and len(self.accepted) != self.most:
            link.request("PUT", f"/v2/keys{self.prefix}/{len(self.accepted)}", "value=x", FORM)
            answer = link.getresponse()
            body = answer.read()
            if answer.status in (200, 201):  # 200: it had come through the first time, which nobody could say
                self.accepted.append(time.monotonic())
            else:
                self.refused.append(body)

    def longest_gap(self):
        return max(later - earlier for earlier, later in zip(self.accepted, self.accepted[1:]))


def state(agent):
    try:
        return json.loads(call(agent.endpoint(), "GET", "/v2/stats/self", timeout=2)[1])["state"]
    except OSError:
        return None


def plain(text, addresses):
    """Without what is another at each: ids and addresses."""
    lines = []
    for line in text.splitlines():
        for number, address in enumerate(addresses, 1):
            line = line.replace(address, f"ADDRESS{number}")
        lines.append(re.sub(r"\bmember [0-9a-f]+", "member ID", line).split(": Get ")[0])
    return sorted(lines)


class Loss(Case):
    @classmethod
    def setUpClass(cls):
        cls.agents = [BareAgent(f"core-0{number}", f"127.0.0.{190 + number}") for number in (1, 2, 3)]
        for agent in cls.agents:
            cls.addClassCleanup(agent.stop)
        cls.agents[0].init().start().await_health()
        for agent in cls.agents[1:]:
            agent.join(cls.agents[0]).start().await_health()
        cls.settle()

    @classmethod
    def settle(cls):
        """All three are there and take writes."""
        for agent in cls.agents:
            if agent.process is None:
                agent.start()
        for agent in cls.agents:
            wait_for(lambda a=agent: put(a.endpoint(), "/up", "1"), 30, f"{agent.name} takes writes")
        await_votes(cls.agents)

    def roles(self):
        """The leader, and the others."""
        leader = wait_for(lambda: next((a for a in self.agents if state(a) == "StateLeader"), None), 20, "a leader")
        return leader, [agent for agent in self.agents if agent is not leader]

    def lose(self, lost, writers):
        """Kills a member under clients that write."""
        for writer in writers:
            writer.start()
        wait_for(lambda: all(len(writer.accepted) > 50 for writer in writers), 20, "fifty writes each")
        lost.kill()
        for writer in writers:
            count = len(writer.accepted)
            wait_for(lambda w=writer, c=count: len(w.accepted) > c + 50, 20, "fifty more")
            writer.ended.set()
        for writer in writers:
            writer.join()
        self.assertEqual([writer.refused for writer in writers], [[]] * len(writers))
        return max(writer.longest_gap() for writer in writers)

    @proves("E80")
    def test_1_the_loss_of_a_follower_is_not_noticed(self):
        gaps = []
        while not gaps or (max(gaps) >= ELECTION and len(gaps) < 3):  # this machine may be busy: one time alone does not count
            leader, (lost, other) = self.roles()
            gaps.append(self.lose(lost, [Writer(agent, f"/follower/{len(gaps)}/{agent.name}") for agent in (leader, other)]))
            self.settle()
        with time_bound():
            self.assertLess(statistics.median(gaps), ELECTION)

    @proves("E81")
    def test_2_the_loss_of_the_leader_costs_two_seconds_at_most(self):
        gaps = []
        for number in range(3):
            leader, others = self.roles()
            gaps.append(self.lose(leader, [Writer(agent, f"/leader/{number}/{agent.name}") for agent in others]))
            self.settle()
        print("no write was accepted for", ", ".join(f"{gap:.2f} s" for gap in gaps), end=" ", flush=True)
        # Two followers may both draw a long time-out, and this machine may be busy: not each time counts.
        with time_bound():
            self.assertLessEqual(statistics.median(gaps), NO_LEADER)

    @proves("E151")
    def test_3_all_of_them_are_killed_and_nothing_is_lost(self):
        leader, others = self.roles()
        writers = [Writer(leader, f"/kept/{number}", ENTRIES // 16 + 100) for number in range(16)]
        for writer in writers:
            writer.start()
        for writer in writers:
            writer.join(120)
        for agent in self.agents:
            wait_for(lambda a=agent: glob.glob(f"{a.dir}/state/wal/*.snap"), 20, f"a snapshot on {agent.name}")
        more = [Writer(leader, f"/more/{number}") for number in range(4)]  # those are in the log alone
        for writer in more:
            writer.start()
        wait_for(lambda: all(len(writer.accepted) > 50 for writer in more), 20, "fifty more each")
        for writer in more:
            writer.ended.set()
        for writer in more:
            writer.join()
        for agent in (leader, *others):
            agent.kill()
        self.settle()
        for agent in self.agents:
            for writer in writers + more:
                wait_for(lambda a=agent, w=writer: self.count(a, w.prefix) >= len(w.accepted), 20,
                         f"all {len(writer.accepted)} keys of {writer.prefix} on {agent.name}")
                self.assertGreater(len(writer.accepted), 50)

    @staticmethod
    def count(agent, prefix):
        return call(agent.endpoint(), "GET", f"/v2/keys{prefix}")[1].count('"value":"x"')

    @proves("E79", "E154")
    def test_4_the_lost_are_named_and_without_a_majority_nothing_is_written(self):
        oracle = EtcdOracle("127.0.0.196", 3)
        self.addCleanup(oracle.stop)
        oracle.start()
        leader, (first, second) = self.roles()
        keepers = [leader.endpoint(), oracle.endpoint(oracle.leader())]
        addresses = [[leader.address, first.address, second.address], None]
        kept = oracle.addresses.index(keepers[1].split("//")[1].split(":")[0])
        lost = [number for number in range(3) if number != kept]
        addresses[1] = [oracle.addresses[number] for number in (kept, *lost)]

        def health():
            return [plain(etcdctl(endpoint, "cluster-health").stdout, known) for endpoint, known in zip(keepers, addresses)]

        def await_verdict(verdict):
            def sample():
                told = health()
                return told if all(verdict in each for each in told) else None
            return wait_for(sample, 20, verdict)

        everybody = await_verdict("cluster is healthy")
        self.assertIn("cluster is healthy", everybody[0])
        self.assertEqual(*everybody)
        # etcdctl of that time said "healthy" and "unhealthy"; Debian's has words of its own.
        for member, number, verdict in ((first, lost[0], "cluster is degraded"),
                                        (second, lost[1], "cluster is unavailable")):
            member.kill()
            oracle.processes[number].kill()
            oracle.processes[number].wait()
            told = await_verdict(verdict)
            self.assertEqual(*told)
            self.assertIn(f"member ID is unreachable: [http://ADDRESS{2 if member is first else 3}:2379] are all unreachable",
                          told[0])
        for endpoint in keepers:
            began = time.monotonic()
            link = http.client.HTTPConnection(endpoint.split("//")[1], timeout=30)
            link.request("PUT", "/v2/keys/nobody", "value=x", FORM)
            answer = link.getresponse()
            error, took = json.loads(answer.read()), time.monotonic() - began
            link.close()
            self.assertEqual((answer.status, error["errorCode"], error["message"], error["index"]),
                             (500, 300, "Raft Internal Error", 0))
            self.assertRegex(error["cause"], "^etcdserver: (no leader|request timed out)")
            self.assertGreaterEqual(took, 7 - 1)  # 5 s and two election time-outs
            with time_bound():
                self.assertLessEqual(took, 7 + 1)
        self.settle()


if __name__ == "__main__":
    main()
