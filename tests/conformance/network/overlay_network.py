# SPDX-License-Identifier: GPL-3.0-or-later
"""The overlay network with real packets: every back end, flannel's keys and files, and repairs."""
import ipaddress
import json
import os
import re
import signal
import socket
import struct

from control_client import ControlClient, decode, pair
from network_namespaces import NewNamespace
from overlay_case import DOCKER_OPTIONS, PREFIX, SUBNET_FILE, OverlayCase, config, host, lease_key
from qdtest import main, proves, wait_for

PEER_IP = "192.168.231.200"
PEER_SUBNET = "10.244.0.0/24"  # below the default SubnetMin, so no node has it
PEER_MAC = "0a:00:00:00:00:01"


def udp_packet(source, destination, port, payload):
    """IPv4 and UDP, with a TTL of 64."""
    header = struct.pack(">BBHIBBH4s4s", 0x45, 0, 28 + len(payload), 0, 64, socket.IPPROTO_UDP, 0,
                         socket.inet_aton(source), socket.inet_aton(destination))
    checksum = 0xffff - int.from_bytes(header, "big") % 0xffff
    udp = struct.pack(">4H", port, port, 8 + len(payload), 0)
    return header[:10] + struct.pack(">H", checksum) + header[12:] + udp + payload


class OverlayNetwork(OverlayCase):
    def setUp(self):
        super().setUp()
        self.rows = self.configure()
        self.subnets = {number: row["subnet"] for number, row in self.rows.items()}
        self.mtu = self.nodes[1].ip("link show eth0")[0]["mtu"]

    def routes(self, number):
        return {route["dst"]: route for route in self.nodes[number].ip("route")}

    def foreign_peer(self, value):
        """A machine outside the cluster that holds a lease. It reaches nodes 1 and 2."""
        self.put(lease_key(PEER_SUBNET), value, ttl=86400)
        self.addCleanup(self.delete, lease_key(PEER_SUBNET))
        return self.enterContext(NewNamespace()).join_lan(self.nodes[3], PEER_IP)

    @proves("A61", "P5", "P10", "P14", "P18", "P19", "P42")
    def test_01_leases_and_files_have_flannels_format(self):
        self.assertEqual(len(set(self.subnets.values())), 3)
        for number, node in self.nodes.items():
            subnet = self.subnets[number]
            self.assertRegex(subnet, r"^10\.244\.[1-9]\d*\.0/24$")
            device = node.ip("address show flannel.1")[0]
            lease = self.get(lease_key(subnet))
            self.assertEqual(lease["value"], '{"PublicIP":"%s","BackendType":"vxlan","BackendData":{"VtepMAC":"%s"}}'
                             % (self.cluster.node_ips[number - 1], device["address"]))
            self.assertTrue(85_000 < lease["ttl"] <= 86_400, lease)
            settings = device["linkinfo"]["info_data"]
            self.assertEqual((settings["id"], settings["port"], settings["learning"], device["mtu"]),
                             (1, 8472, False, self.mtu - 50))
            self.assertEqual(node.read(SUBNET_FILE),
                             f"FLANNEL_NETWORK=10.244.0.0/16\nFLANNEL_SUBNET={host(subnet, 1)}/24\n"
                             f"FLANNEL_MTU={self.mtu - 50}\nFLANNEL_IPMASQ=true\n")
            self.assertEqual(node.read(DOCKER_OPTIONS), f'DOCKER_OPT_BIP="--bip={host(subnet, 1)}/25"\n'
                             f'DOCKER_OPT_IPMASQ="--ip-masq=false"\nDOCKER_OPT_MTU="--mtu={self.mtu - 50}"\n')
        names = {subnet: f"node-{number}" for number, subnet in self.subnets.items()}
        wait_for(lambda: {row["subnet"]: row["nodeName"] for row in self.status()["leases"]} == names, 20, "the names")

    @proves("A62", "P21", "P34")
    def test_02_vxlan_keeps_the_source_and_masquerades_only_outbound_traffic(self):
        for node in self.nodes.values():
            node.sh("iptables -P FORWARD DROP")  # as Docker does; stays for the other tests
        self.assert_overlay_works()
        outside = self.enterContext(NewNamespace()).join_lan(self.nodes[3], PEER_IP)
        self.assertEqual(self.transfer(self.container(1), outside), self.cluster.node_ips[0])

    @proves("P50")
    def test_03_a_foreign_vxlan_peer_joins_and_leaves(self):
        peer = self.foreign_peer(json.dumps({"PublicIP": PEER_IP, "PublicIPv6": None, "BackendType": "vxlan",
                                             "BackendData": {"VNI": 1, "VtepMAC": PEER_MAC}}))
        own = json.loads(self.get(lease_key(self.subnets[1]))["value"])
        mac, gateway = own["BackendData"]["VtepMAC"], host(self.subnets[1], 0)
        peer.sh(f"ip link add flannel.1 address {PEER_MAC} up type vxlan id 1 dev eth0 dstport 8472 nolearning; "
                f"ip address add 10.244.0.0/32 dev flannel.1; ip neighbour add {gateway} lladdr {mac} dev flannel.1; "
                f"bridge fdb add {mac} dev flannel.1 dst {own['PublicIP']}; "
                f"ip route add {self.subnets[1]} via {gateway} dev flannel.1 onlink")
        self.await_ready(peers=3)
        container = self.container(1)
        self.assertEqual(self.transfer(container, peer, "10.244.0.0"), container.address)
        self.assertEqual(self.transfer(peer, container), "10.244.0.0")
        self.assertIn((PEER_SUBNET, ""), [(row["subnet"], row["nodeName"]) for row in self.status()["leases"]])

        self.expire(PEER_SUBNET)
        self.await_ready()
        self.assertNotIn(PEER_SUBNET, self.routes(1))
        self.assertNotIn(PEER_MAC, self.nodes[1].sh("ip neighbour; bridge fdb"))

    @proves()
    def test_04_unusable_leases_get_no_route(self):
        valid = {"PublicIP": PEER_IP, "BackendType": "vxlan", "BackendData": {"VtepMAC": PEER_MAC}}
        leases = {"192.168.231.0/25": json.dumps(valid), "10.244.0.0/26": "not JSON",
                  "10.244.0.64/26": json.dumps({"PublicIP": PEER_IP}), "10.244.0.128/26": json.dumps(valid)}
        for subnet, value in leases.items():
            self.put(lease_key(subnet), value)
            self.addCleanup(self.delete, lease_key(subnet))
        message = self.await_ready(peers=3)[1]["message"]
        for reason in ("its value is invalid", "not for the back end vxlan", "outside the network"):
            self.assertIn(reason, message)
        self.assertEqual(leases.keys() & self.routes(1).keys(), {"10.244.0.128/26"})

    @proves()
    def test_05_lost_state_is_restored(self):
        node, peer = self.nodes[1], self.subnets[2]
        mac = json.loads(self.get(lease_key(peer))["value"])["BackendData"]["VtepMAC"]

        def state():
            return sorted(node.attempt(
                "ip -4 route; ip -4 -brief address show flannel.1; ip neighbour show dev flannel.1 nud permanent; "
                "bridge fdb show dev flannel.1; cat /proc/sys/net/ipv4/ip_forward; "
                "iptables-save | grep -e '^-A.*FLANNEL'").stdout.splitlines())
        expected = state()
        self.assertIn("-A FORWARD -j FLANNEL-FWD", expected)
        for damage in (f"ip route delete {peer}", f"ip neighbour delete {host(peer, 0)} dev flannel.1",
                       f"bridge fdb delete {mac} dev flannel.1", "ip -4 address flush dev flannel.1",
                       "ip link set flannel.1 down", "ip link delete flannel.1", "iptables -F; iptables -t nat -F",
                       "echo 0 >/proc/sys/net/ipv4/ip_forward"):
            node.sh(damage)
            wait_for(lambda: state() == expected, 10, f"the repair after {damage}")
        self.assert_overlay_works()

    @proves()
    def test_06_traffic_does_not_depend_on_the_agent(self):
        first, second = self.container(1), self.container(2)

        def versions():
            lease = self.get(lease_key(self.subnets[2]))
            return self.nodes[2].ip("link show flannel.1")[0]["ifindex"], lease["modifiedIndex"]
        before = versions()
        agent = self.cluster.agent_pid(2)
        os.kill(agent, signal.SIGSTOP)
        try:
            self.assertEqual(self.transfer(first, second), first.address)
        finally:
            os.kill(agent, signal.SIGKILL)
        self.assertEqual(self.transfer(first, second), first.address)
        wait_for(lambda: self.cluster.agent_pid(2) not in (0, agent), 30, "a new agent")
        self.cluster.await_leader()
        self.await_nodes("the agent is back", lambda row: row["state"] == "Ready" and not row["stale"])
        self.assertEqual(versions(), before)

    @proves("P49")
    def test_07_the_lease_is_renewed_reserved_and_taken_again(self):
        key = lease_key(self.subnets[1])
        value = self.get(key)["value"]
        self.put(key, value, ttl=3601)  # due for renewal in one second
        wait_for(lambda: self.get(key)["ttl"] > 80_000, 20, "the renewal")
        self.put(key, json.dumps({"PublicIP": self.cluster.node_ips[0]}))
        wait_for(lambda: self.get(key)["value"] == value, 20, "the reservation is completed")
        self.assertNotIn("ttl", self.get(key))
        self.delete(key)
        self.assertEqual(wait_for(lambda: self.get(key), 20, "the same subnet")["value"], value)

    @proves("P36", "P44", "P45")
    def test_08_an_invalid_configuration_leaves_the_network_alone(self):
        for value, cause in (("{}", "Network is required"), (config("aws-vpc"), "needs AWS"),
                             (config("gce"), "needs GCE"),
                             (config(network="192.168.0.0/16"), "contains this node's address")):
            self.put(f"{PREFIX}/config", value)
            rows = self.await_nodes(cause, lambda row, c=cause: row["state"] == "Failed" and c in row["message"])
            self.assertEqual({number: row["subnet"] for number, row in rows.items()}, self.subnets)
        self.assert_overlay_works()
        self.await_event("network.failed", "needs AWS")

    @proves("P35")
    def test_09_probes_name_the_blocked_port(self):
        rule = "INPUT -p udp --dport 8472 -j DROP"
        self.nodes[3].sh(f"iptables -I {rule}")
        self.addCleanup(self.nodes[3].sh, f"iptables -D {rule}")
        reachable, blocked = self.probes("--node", "node-2")
        self.assertEqual((reachable["from"], reachable["to"], reachable["reachable"]), ("node-2", "node-1", True))
        self.assertEqual((blocked["to"], blocked["reachable"]), ("node-3", False))
        self.assertIn("UDP port 8472 between {1} and {2}".format(*self.cluster.node_ips), blocked["error"])
        self.await_event("network.unreachable", "Cannot reach node-3")

    @proves("P43")
    def test_10_host_gw(self):
        self.configure("host-gw")
        self.assertEqual(self.get(lease_key(self.subnets[2]))["value"],
                         '{"PublicIP":"%s","BackendType":"host-gw"}' % self.cluster.node_ips[1])
        self.assertEqual(self.routes(1)[self.subnets[2]]["gateway"], self.cluster.node_ips[1])
        self.assertNotIn("flannel", self.nodes[1].sh("ip link"))
        self.assert_overlay_works()
        self.put(lease_key(PEER_SUBNET), '{"PublicIP":"198.51.100.7","BackendType":"host-gw"}')
        self.addCleanup(self.delete, lease_key(PEER_SUBNET))
        self.await_nodes("a warning about the distant peer", lambda row: "one layer 2 network" in row["message"])

    @proves("P7", "P8", "P11", "P12", "P20", "P33", "P41", "P6")
    def test_11_udp(self):
        self.put(f"{PREFIX}/config", '{"Network": "10.244.0.0/16"}')
        self.await_ready(backend="udp")
        self.assertEqual(self.get(lease_key(self.subnets[1]))["value"], '{"PublicIP":"%s"}' % self.cluster.node_ips[0])
        device = self.nodes[1].ip("-4 address show flannel0")[0]
        self.assertEqual((device["mtu"], [(each["local"], each["prefixlen"]) for each in device["addr_info"]]),
                         (self.mtu - 28, [(host(self.subnets[1], 0), 16)]))
        self.assertEqual(self.routes(1)["10.244.0.0/16"]["dev"], "flannel0")
        self.assertNotIn("lo:flannel", self.nodes[1].sh("ip address"))
        self.nodes[1].sh("ip link delete flannel0")
        wait_for(lambda: "10.244.0.0/16" in self.routes(1), 10, "a new flannel0")
        self.assert_overlay_works()

        container = self.container(1)
        with container.socket() as unroutable, self.assertRaisesRegex(OSError, "Network is unreachable"):
            unroutable.connect(("10.244.0.9", 80))
        peer = self.foreign_peer('{"PublicIP":"%s"}' % PEER_IP)
        self.await_ready(peers=3)
        with peer.socket(socket.SOCK_DGRAM) as tunnel, container.socket(socket.SOCK_DGRAM) as inner:
            tunnel.bind((PEER_IP, 8285))
            inner.bind((container.address, 7000))
            for datagram in (b"", b"\x45" * 7, udp_packet("10.244.0.9", container.address, 7000, b"request")):
                tunnel.sendto(datagram, (self.cluster.node_ips[0], 8285))
            self.assertEqual(inner.recvfrom(100), (b"request", ("10.244.0.9", 7000)))
            inner.sendto(b"reply", ("10.244.0.9", 7000))
            packet = tunnel.recv(100)
        self.assertEqual((packet[8], socket.inet_ntoa(packet[12:16]), packet[28:]), (62, container.address, b"reply"))

    @proves("P46")
    def test_12_alloc(self):
        self.put(f"{PREFIX}/config", config("alloc"))
        self.await_ready(backend="alloc", peers=0)
        self.assertTrue(self.get(lease_key(self.subnets[1])))
        self.assertNotRegex(self.nodes[1].sh("ip address; ip route; ss -uan"), r"flannel|10\.244\.|:8285|:8472")
        self.assertIn("alloc does not forward", self.probes()[0]["error"])

    @proves("P37", "P38", "P39", "P40", "P47")
    def test_13_a_new_range_is_applied(self):
        self.put(f"{PREFIX}/config", '{ "Network": "10.0.0.0/8", "SubnetLen": 20, "SubnetMin": "10.10.0.0", '
                                     '"SubnetMax": "10.99.0.0", "Backend": { "Type": "udp", "Port": 7890 } }')
        subnets = [row["subnet"] for row in self.await_ready(network="10.0.0.0/8").values()]
        self.assertCountEqual([row["subnet"] for row in self.status()["leases"]], subnets)
        for subnet in map(ipaddress.ip_network, subnets):
            self.assertEqual(subnet.prefixlen, 20)
            self.assertTrue(10 <= subnet.network_address.packed[1] <= 99, subnet)
        self.assertIn("0.0.0.0:7890", self.nodes[1].sh("ss -uan"))
        self.assertNotIn("10.244.", self.nodes[1].sh("iptables-save; ip route"))
        self.assert_overlay_works()

    @proves()
    def test_14_collections_follow_changes(self):
        printed = self.cluster.ctl("cluster", "token", "--kind", "console", "--role", "viewer").stdout
        address = self.cluster.addresses[0]
        credentials = pair(address, re.search(r"qd1\.\S+", printed)[0], self.cluster.dir, "viewer")
        self.addCleanup(self.delete, lease_key(PEER_SUBNET))
        for name, changed in (("subnetLeases", PEER_SUBNET), ("overlayNodes", "its value is invalid")):
            with ControlClient(address, credentials) as client:
                seen = [client.call("subscribe", {"collection": name})]
                self.assertNotIn("error", seen[0])

                def read_until(text, client=client, seen=seen):
                    while text not in str(seen):
                        client.input.read(4)
                        seen.append(decode(client.input.read))
                read_until(self.subnets[3])
                self.put(lease_key(PEER_SUBNET), "{}" if name == "overlayNodes" else '{"PublicIP":"%s"}' % PEER_IP)
                read_until(changed)


if __name__ == "__main__":
    main()
