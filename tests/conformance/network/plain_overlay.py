# SPDX-License-Identifier: GPL-3.0-or-later
"""Clusters whose nodes exchange plain text, as an earlier release has left them."""
import json
import socket

import routers
from mesh import MeshCase, Node
from network_namespaces import Namespace
from qdtest import main, proves

CONFIG = "/coreos.com/network/config"


class PlainCase(MeshCase):
    def start_cluster(self, network: routers.Network) -> Node:
        node = self.console = self.node("a", network, 1)
        self.addCleanup(node.host.attempt, "ip link delete flannel-wg")
        node.init("--address", node.host.address).start().pair(node.host.address)
        self.await_overlay(1)
        node.ctl("network", "backend", "vxlan")
        return node

    def add_node(self, network: routers.Network) -> Node:
        node = self.node("b", network, 2)
        self.addCleanup(node.host.attempt, "ip link delete flannel-wg")
        node.enter(self.console, self.console.host.address, worker=True)
        self.await_overlay(2)
        return node

    def await_overlay(self, count: int) -> None:
        self.expect(lambda: self.console.ctl("network", "status", "--json", check=False).count('"Ready"') == count, 30,
                    "the overlay")

    def backend(self) -> dict:
        return json.loads(self.console.ctl("store", "get", CONFIG))["Backend"]

    def cause(self) -> str:
        report = json.loads(self.console.ctl("cluster", "health", "--json", check=False))
        return "".join(each["cause"] for each in report["problems"] if each["rule"] == "overlay.plain")

    def forget_the_choice(self) -> None:
        self.console.ctl("store", "rm", "/_qd/network/unencrypted")

    def set_backend(self, name: str) -> None:
        config = json.loads(self.console.ctl("store", "get", CONFIG))
        self.console.ctl("store", "set", CONFIG, json.dumps({**config, "Backend": {"Type": name}}))

    def tunnelled_source(self, client: Namespace, server: Namespace, address: str) -> str:
        """The client's address as the server sees it, on a connection that the server gets only from the tunnel."""
        with server.socket() as listener, client.socket() as sender:
            listener.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, b"flannel-wg")
            listener.bind(("", 0))
            listener.listen()
            sender.settimeout(30)
            sender.connect((address, listener.getsockname()[1]))
            connection, peer = listener.accept()
            with connection, sender.makefile("rb") as stream:
                connection.sendall(b"x" * 8000)
                self.assertEqual(stream.read(8000), b"x" * 8000)
            return peer[0]


class OnOneLan(PlainCase):
    @proves()
    def test_it_is_encrypted_if_that_hurts_nothing_or_else_an_admin_chooses(self) -> None:
        home = routers.Home(self.internet)
        first = self.start_cluster(home)
        first.ctl("store", "set", "/coreos.com/network/allowed", "192.168.1.5")
        self.forget_the_choice()
        self.assertEqual(self.cause(), "", "a single node has nothing to encrypt")
        second = self.add_node(home)
        self.expect(lambda: "Outside hosts have routes" in self.cause(), 30, "the obstacle")
        self.assertEqual(self.backend()["Type"], "vxlan")
        first.ctl("network", "backend", "vxlan")
        self.expect(lambda: not self.cause(), 30, "the admin has chosen")

        first.ctl("store", "rm", "/coreos.com/network/allowed")
        self.forget_the_choice()
        if first.host.attempt("ip link add name trial type wireguard").returncode != 0:
            self.expect(lambda: "The kernel lacks WireGuard" in self.cause(), 30, "the obstacle")
            self.assertEqual(self.backend()["Type"], "vxlan")
            first.ctl("network", "backend", "wireguard")
        encrypted = {"Type": "wireguard", "NodeTraffic": True}
        self.expect(lambda: self.backend() == encrypted and not self.cause(), 60, "the switch")

        second.host.sh("iptables -A INPUT -i eth0 -p tcp --dport 8080 -j ACCEPT")
        self.set_backend("wireguard")  # for pods only, as in 0.5
        self.expect(lambda: "admits traffic by the interface eth0" in self.cause(), 30, "the firewall is named")
        second.host.sh("iptables -A INPUT -i flannel-wg -p tcp --dport 8080 -j ACCEPT")
        self.expect(lambda: self.backend() == encrypted and not self.cause(), 60, "the next attempt")
        first.ctl("network", "backend", "wireguard")  # waits for every node
        self.assertEqual(self.tunnelled_source(first.host, second.host, second.host.address), first.host.address)

        refusal = f"INPUT -i flannel-wg -s {first.host.address} -j DROP"
        second.host.sh(f"iptables -t mangle -I {refusal}")
        self.set_backend("wireguard")
        self.expect(lambda: "is not repeated" in self.cause() and self.backend() == {"Type": "wireguard"}, 90,
                    "the rollback")
        self.assertIn("but not on flannel-wg", self.cause())
        self.assertRegex(first.ctl("store", "get", "/_qd/network/unencrypted"), "^interrupted:")
        second.host.sh(f"iptables -t mangle -D {refusal}")
        first.ctl("network", "backend", "wireguard")
        self.expect(lambda: self.backend() == encrypted and not self.cause(), 30, "the admin's attempt")

        self.set_backend("host-gw")
        self.expect(lambda: "host-gw" in self.cause(), 30, "a back end that cannot be switched")
        first.ctl("network", "backend", "host-gw")
        self.expect(lambda: not self.cause(), 30, "the admin has chosen")


class BehindNat(PlainCase):
    @classmethod
    def node(cls, name: str, network: routers.Cloud, number: int) -> Node:
        node = super().node(name, network, number)
        node.host.sh(f"mkdir -p /run/flannel; echo FLANNELD_PUBLIC_IP={network.public_address(number)} "
                     ">/run/flannel/options.env")
        return node

    @proves()
    def test_the_tunnel_carries_the_public_addresses(self) -> None:
        cloud = routers.Cloud(self.internet)
        first = self.start_cluster(cloud)
        second = self.add_node(cloud)
        first.ctl("network", "backend", "wireguard")
        self.assertEqual(self.tunnelled_source(first.host, second.host, cloud.public_address(2)),
                         cloud.public_address(1))


if __name__ == "__main__":
    main()
