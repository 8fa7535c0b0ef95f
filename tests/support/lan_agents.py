# SPDX-License-Identifier: GPL-3.0-or-later
"""Agents on machines that are only namespaces, whose addresses a test can change."""
import json
import re
import subprocess
from pathlib import Path
from typing import Any

from bare_agents import BareAgent
from qdtest import Case, program, wait_for
from routers import Internet, Network
from unit_machine import UnitMachine

CONNECTIONS = re.compile(r".* info qd.control: .*\n")


class LanAgent(BareAgent):
    """Its home directory has the profile of its qdctl."""

    def __init__(self, network: Network, number: int) -> None:
        super().__init__(f"node-{number}", "127.0.0.1")
        self.host = network.machine(number)
        self.address = self.host.address
        self.id = f"{number:032x}"
        self.before = [*self.host.enter, "env", "-u", "QD_CONFIG_DIR", f"HOME={self.dir}", "QD_OVERLAY=on"]

    def setup(self) -> list[str]:
        return [*self.places(), "--name", self.name, "--address", self.address, "--machine-id", self.id]

    def run(self, *words: str) -> subprocess.CompletedProcess:
        return subprocess.run([*self.before, *words], capture_output=True, text=True, timeout=90, check=False,
                              stdin=subprocess.DEVNULL)

    def command(self, *words: str, env: None = None) -> subprocess.CompletedProcess:
        return self.run(program("quarterdeckd"), *words)

    def ctl(self, *words: str) -> subprocess.CompletedProcess:
        return self.run(program("qdctl"), *words)

    def query(self, *words: str) -> dict[str, Any]:
        return json.loads(self.ctl(*words, "--json").stdout or "{}")

    def pair(self) -> None:
        token = self.must("token", *self.places(), "--kind", "console", "--role", "admin")
        self.ctl("pair", token, "--address", self.address).check_returncode()
        Path(self.dir, ".kube").mkdir(exist_ok=True)
        Path(self.dir, ".kube/config").write_text(self.ctl("kubeconfig").stdout)

    def enter(self, voter: "LanAgent", as_worker: bool = False) -> None:
        token = voter.must("token", *voter.places(), "--kind", "worker" if as_worker else "node")
        self.must("join", token, "--peer", voter.address, *self.setup(), *(["--worker"] if as_worker else []))
        self.start()

    def move(self, address: str) -> None:
        """Replaces its address with one in a /24, and has the neighbours forget the previous holder."""
        self.address = address
        self.host.sh(f"""ip -4 address flush dev eth0; ip address add {address}/24 dev eth0
            ip route replace default via {address.rpartition('.')[0]}.1
            busybox arping -q -U -c 1 -I eth0 {address} >/dev/null 2>&1 &""")


class LanCase(Case):
    def setUp(self) -> None:
        super().setUp()
        self.internet = self.enterContext(Internet())
        self.lan = Network(self.internet, "192.168.1.0/24")
        self.nodes: list[LanAgent] = []

    def agent(self, number: int) -> LanAgent:
        agent = LanAgent(self.lan, number)
        engine = UnitMachine({}, net=True)  # a node without one is not ready
        self.addCleanup(engine.stop)
        Path(agent.dir, "run").mkdir()
        Path(agent.dir, "run/unitd.sock").symlink_to(f"/proc/{engine.first}/root/run/quarterdeck/unitd.sock")
        self.addCleanup(agent.stop)
        return agent

    def create(self, voters: int, workers: int = 0, *flags: str) -> list[LanAgent]:
        self.nodes = [self.agent(number) for number in range(1, voters + workers + 1)]
        self.nodes[0].init(*flags).start().pair()
        for index, node in enumerate(self.nodes[1:], 1):
            node.enter(self.nodes[0], as_worker=index >= voters)
        self.await_equal(lambda: sum(row["role"] in ("Leader", "Follower") and not row.get("worker") for row in
                                     self.nodes[0].query("node", "list").get("items", [])), voters, "all voters vote")
        return self.nodes

    def await_equal(self, read: Any, expected: object, what: str) -> None:
        try:
            wait_for(lambda: read() == expected, 60, what)
        except AssertionError as error:
            logs = "".join(f"\n{node.name}:\n{CONNECTIONS.sub('', node.log())[-2500:]}" for node in self.nodes)
            raise AssertionError(f"{error}: {read()} != {expected}{logs}") from None
