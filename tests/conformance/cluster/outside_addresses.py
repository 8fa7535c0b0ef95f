# SPDX-License-Identifier: GPL-3.0-or-later
"""A node's outside addresses, with a voter behind 1:1 NAT and a machine in a home."""
import json
import subprocess
from pathlib import Path

from bare_agents import BareAgent
from qdtest import Case, main, program, proves, wait_for
from routers import Cloud, Home, Internet, Network


class OutsideAddresses(Case):
    def setUp(self) -> None:
        super().setUp()
        self.world = self.enterContext(Internet())

    def agent(self, network: Network, number: int) -> BareAgent:
        agent = BareAgent(f"node-{number}", "127.0.0.1")
        agent.address = network.address(number)
        agent.before = network.machine(number).enter
        agent.environment = {"QD_CONTAINERS": "off"}
        self.addCleanup(agent.stop, keep=False)
        return agent

    def output(self, *command: str, status: int = 0) -> str:
        result = subprocess.run(command, capture_output=True, text=True, timeout=120)
        self.assertEqual(result.returncode, status, result.stderr)
        return (result.stderr if status else result.stdout).strip()

    def daemon(self, agent: BareAgent, *words: str, status: int = 0) -> str:
        return self.output(*agent.before, program("quarterdeckd"), *words, *agent.setup(), status=status)

    def found(self, network: Network, *options: str) -> BareAgent:
        voter = self.agent(network, 1)
        self.daemon(voter, "init", "--pod-network", "none", *options)
        voter.start()
        return voter

    @proves()
    def test_they_are_stored_published_and_changed(self) -> None:
        cloud = Cloud(self.world, ipv6=True)
        public = cloud.public_address(1)
        voter, worker = self.found(cloud, "--outside-address", public), self.agent(cloud, 2)
        qdctl = (program("qdctl"), "--config", f"{voter.dir}/config")
        token = self.daemon(voter, "token", "--kind", "console", "--role", "admin")
        self.output(*qdctl, "pair", token, "--address", cloud.address6(1))
        self.daemon(worker, "join", "--worker", self.daemon(voter, "token", "--kind", "worker"), "--peer", public)
        Path(worker.dir, "state/outside_addresses").write_text("version 1\nworker.example.org\n")
        worker.start()

        def listed(*words: str) -> list[list[str]]:
            nodes = json.loads(self.output(*qdctl, "node", "outside", *words, "--json"))["items"]
            return [node["outside"] for node in nodes]

        wait_for(lambda: listed() == [[public], ["worker.example.org"]], 20, "both nodes publish their addresses")
        record = self.output(*qdctl, "store", "get", f"/_qd/operations/nodes/{worker.machine()}/outside")
        self.assertEqual(json.loads(record), {"version": 1, "hosts": ["worker.example.org"]})
        self.assertEqual(listed("node-2", "--clear"), [[]])
        self.assertEqual(listed("node-1", "One.Example.org"), [["one.example.org"]])
        self.assertIn(f"@{voter.address},one.example.org,", self.daemon(voter, "token", "--print-join-command"))
        for host in ("a b", "host:22", "$(id)", "127.0.0.1", "0.0.0.0", "1.2.3.456", "a\nb"):
            self.assertIn("Invalid outside address", self.output(*qdctl, "node", "outside", "node-1", host, status=1))

    @proves()
    def test_a_join_from_behind_nat_is_refused_with_the_fix(self) -> None:
        voter, machine = self.found(Network(self.world)), self.agent(Home(self.world), 2)
        for kind, options in (("worker", ["--worker"]), ("node", [])):
            token = self.daemon(voter, "token", "--kind", kind)
            self.assertRegex(self.daemon(machine, "join", *options, f"{token}@{voter.address}", status=1),
                             "behind NAT.*qdctl mesh enable")


if __name__ == "__main__":
    main()
