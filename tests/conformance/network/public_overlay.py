# SPDX-License-Identifier: GPL-3.0-or-later
"""A pod network on vxlan between public addresses, as an earlier release has left it."""
import json

import routers
from mesh import MeshCase
from qdtest import main, proves


class PublicOverlay(MeshCase):
    def backend(self):
        return json.loads(self.console.ctl("network", "status", "--json", check=False))["nodes"][0]["backend"]

    def cause(self):
        report = json.loads(self.console.ctl("cluster", "health", "--json", check=False))
        return "".join(each["cause"] for each in report["problems"] if each["rule"] == "overlay.public")

    def forget_the_choice(self):
        self.console.ctl("store", "rm", "/_qd/network/unencrypted")

    @proves()
    def test_it_is_encrypted_if_that_hurts_nothing_or_else_an_admin_chooses(self):
        node = self.console = self.node("server", routers.Network(self.internet), 1)
        self.addCleanup(node.host.attempt, "ip link delete flannel-wg")
        node.init("--address", node.host.address).start().pair(node.host.address)
        self.expect(lambda: '"Ready"' in node.ctl("network", "status", "--json", check=False), 30, "the overlay")
        node.ctl("network", "backend", "vxlan")

        node.ctl("store", "set", "/coreos.com/network/allowed", "192.168.1.5")
        self.forget_the_choice()
        self.expect(lambda: "Outside hosts have routes" in self.cause(), 30, "the obstacle")
        self.assertEqual(self.backend(), "vxlan")
        node.ctl("network", "backend", "vxlan")
        self.expect(lambda: not self.cause(), 30, "the admin has chosen")

        node.ctl("store", "rm", "/coreos.com/network/allowed")
        self.forget_the_choice()
        if node.host.attempt("ip link add name trial type wireguard").returncode == 0:
            self.expect(lambda: self.backend() == "wireguard" and not self.cause(), 60, "the switch")
        else:
            self.expect(lambda: "The kernel lacks WireGuard" in self.cause(), 30, "the obstacle")
            self.assertEqual(self.backend(), "vxlan")


if __name__ == "__main__":
    main()
