# SPDX-License-Identifier: GPL-3.0-or-later
"""Agents behind iptables rules that end in REJECT."""
import json
import os
import re
from unittest import mock

import routers
from mesh import MeshCase
from qdtest import main, proves

REJECT = """iptables -A INPUT -m state --state RELATED,ESTABLISHED -j ACCEPT; iptables -A INPUT -i lo -j ACCEPT
iptables -A INPUT -j REJECT; iptables -A FORWARD -j REJECT"""
LISTING = "nft --handle --stateless list chain ip filter QD-INPUT"


class HostFirewall(MeshCase):
    def assert_working(self) -> None:
        def passes() -> bool:
            checks = json.loads(self.console.ctl("doctor", "--json", check=False))["checks"]
            return {each["status"] for each in checks if each["id"] in ("ports", "pod-network", "mtu")} == {"passed"}

        self.expect(passes, 30, "doctor's probes pass")
        self.console.ctl("network", "test")

    @proves()
    def test_a_server_joins_a_mesh_behind_nat_and_reboots(self) -> None:
        home = self.console = self.node("home", routers.Home(self.internet), 1)
        server = self.node("server", routers.Network(self.internet), 2)
        for node in (home, server):
            node.host.sh(REJECT)
        home.init("--mesh", "on").start().pair("127.0.0.1")
        server.enter_by_ticket(home, worker=True)
        self.await_links("path", home_server="Direct")
        rules = home.host.sh(LISTING)
        server.reboot()
        server.host.sh(REJECT.replace("--state", "! -p udp --state"))  # a boot also forgets the tunnel's flow
        server.start()
        self.assert_working()
        self.assertEqual(home.host.sh(LISTING), rules, "The agent keeps rewriting its chain")

    @proves()
    def test_doctors_commands_work_and_so_do_the_agents_rules(self) -> None:
        self.enterContext(mock.patch.dict(os.environ, QD_OPEN_FIREWALL="off"))
        lan = routers.Home(self.internet)
        voter, worker = self.node("voter", lan, 3), self.node("worker", lan, 4)
        self.console = voter
        voter.init("--address", voter.host.address).start().pair(voter.host.address)
        worker.enter(voter, voter.host.address, worker=True)
        self.expect(lambda: voter.host.sh("ip route show protocol 113"), 30, "the worker's lease")
        voter.host.sh(REJECT)
        report = voter.ctl("doctor", "--json", check=False)
        fix = re.search(r'"On voter, add these rules.*?: (.*?)"', report)
        self.assertTrue(fix, report)
        voter.host.sh(fix[1])
        self.assert_working()

        os.environ["QD_OPEN_FIREWALL"] = "on"
        voter.kill()
        voter.host.sh("iptables -F INPUT; " + REJECT)
        voter.start()
        self.assert_working()
        rules = voter.host.sh(LISTING)
        self.assert_working()
        self.assertEqual(voter.host.sh(LISTING), rules, "The agent keeps rewriting its chain")


if __name__ == "__main__":
    main()
