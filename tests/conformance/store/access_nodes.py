# SPDX-License-Identifier: GPL-3.0-or-later
"""Node certificates on bare agents: wrong clocks, members that lag, and joining after a CA rotation."""
import os
import socket
import ssl
import subprocess
import time
from pathlib import Path

import fake_clock
from bare_agents import BareAgent, await_votes
from local_cluster import get, put
from qdtest import Case, main, program, proves, wait_for


class AccessNodes(Case):
    def agent(self, number):
        agent = BareAgent(f"agent-{number}", f"127.0.0.{170 + number}")
        self.addCleanup(agent.stop)
        return agent

    def cluster_of(self, count):
        agents = [self.agent(1).init().start()]
        for number in range(2, count + 1):
            agents.append(self.agent(number).join(agents[0]).start())
        await_votes(agents)
        return agents

    def ctl(self, agent, *words):
        def qdctl(*arguments):
            return subprocess.run([program("qdctl"), "--config", f"{agent.dir}/console", *arguments],
                                  capture_output=True, text=True, timeout=120, check=False)
        if not os.path.exists(f"{agent.dir}/console"):
            token = agent.must("token", *agent.places(), "--kind", "console", "--role", "admin")
            self.assertEqual(qdctl("pair", token, "--address", agent.address).returncode, 0)
        return qdctl(*words)

    def valid_from(self, agent):
        text = subprocess.run(["openssl", "x509", "-noout", "-startdate", "-in", f"{agent.dir}/state/pki/node.crt"],
                              capture_output=True, text=True, check=True).stdout
        return ssl.cert_time_to_seconds(text.strip().removeprefix("notBefore="))

    def start_a_year_ahead(self, agent):
        """Returns the file that sets the agent's clock."""
        offset = Path(agent.dir, "clock")
        offset.write_text("+366d\n")
        agent.stop(keep=True)
        agent.start(env=fake_clock.environment(offset))
        self.assertGreater(self.valid_from(agent), time.time() + 360 * 86400)
        return offset

    @proves()
    def test_a_ca_from_a_fast_clock_is_named_and_replaced(self):
        agent = self.agent(1)
        agent.must("init", *agent.setup(), env=fake_clock.environment("+30d"))
        agent.start().await_health()

        def health():
            return self.ctl(agent, "cluster", "health").stdout

        def connect_as_kubectl():
            context = ssl.create_default_context(cafile=f"{agent.dir}/state/pki/ca.crt")
            with socket.create_connection((agent.address, 6443), 10) as plain:
                context.wrap_socket(plain, server_hostname="kubernetes").close()
        wait_for(lambda: "CA is not valid at this time" in health(), 30, "health names the CA")
        self.assertIn("qdctl access rotate-ca", health())
        self.assertRaisesRegex(ssl.SSLError, "not yet valid", connect_as_kubectl)
        self.assertEqual(self.ctl(agent, "access", "rotate-ca").returncode, 0)
        wait_for(lambda: "CA is not valid" not in health(), 30, "the problem ends")
        connect_as_kubectl()

    @proves()
    def test_a_start_with_the_clock_a_year_ahead_heals(self):
        first, second = self.cluster_of(2)
        self.start_a_year_ahead(second)
        second.stop(keep=True)
        second.start()
        wait_for(lambda: put(second.endpoint(), "/healed", "by a restart"), 15, "a quorum of both")

        offset = self.start_a_year_ahead(second)
        corrected = offset.with_suffix(".new")
        corrected.write_text("+0\n")
        corrected.replace(offset)
        wait_for(lambda: put(second.endpoint(), "/healed", "while running"), 15, "a quorum of both")
        self.assertLess(self.valid_from(second), time.time())
        self.assertEqual(get(first.endpoint(), "/healed", query="?quorum=true"), "while running")

    @proves()
    def test_a_member_that_missed_a_rotation_and_a_join_follows_the_new_node(self):
        first, second, lagging = self.cluster_of(3)
        wait_for(lambda: " - " not in self.ctl(first, "access", "list").stdout, 10, "every node's record")
        lagging.stop(keep=True)
        self.assertEqual(self.ctl(first, "access", "rotate-ca").returncode, 0)

        newcomer = self.agent(4).join(first)
        # It has not started yet, and the member that it asks did not admit it.
        self.assertTrue(newcomer.must("token", *newcomer.places(), "--address", second.address).startswith("qd1."))
        refused = self.ctl(first, "access", "rotate-ca")
        self.assertEqual(refused.returncode, 1)
        self.assertIn("have not recorded their keys: agent-4", refused.stderr)
        newcomer.start()
        await_votes([newcomer])
        wait_for(lambda: self.ctl(first, "raft", "transfer", "agent-4").returncode == 0, 10, "the new leader")

        lagging.start()
        wait_for(lambda: put(lagging.endpoint(), "/caught-up", "1"), 15, "the member that lagged")
        wait_for(lambda: self.ctl(first, "access", "rotate-ca", "--status").stdout.count(": done") == 4, 15,
                 "the end of the rotation")
        self.assertEqual(len({Path(agent.dir, "state/pki/ca.key").read_text()
                              for agent in (first, second, lagging, newcomer)}), 1)


if __name__ == "__main__":
    main()
