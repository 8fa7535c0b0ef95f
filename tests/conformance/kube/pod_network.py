# SPDX-License-Identifier: GPL-3.0-or-later
"""A voter and a worker with their own address ranges, under host firewalls, with real pods and packets."""
import os
import re
import socket
import ssl
import time
from unittest import mock

import dns_server
from kube_case import IDLE, KubeCase, condition, container, is_ready, manifest, path_of, pod, service
from kube_services import NOERROR, PTR, ask, namespace_of, resolve, serve
from network_namespaces import NewNamespace, node_namespace
from qdtest import main, proves, wait_for

PODS, SERVICES, DNS = "10.32.0.0/16", "172.20.16.0/20", ("172.20.16.10", 53)
CONFIG_KEY = "/coreos.com/network/config"
LAN = "192.168.231.0/24"
# What ufw's default policies amount to, with only the nodes' network allowed.
IPTABLES = f"""
iptables -A INPUT -i lo -j ACCEPT; iptables -A INPUT -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
iptables -A INPUT -s {LAN} -j ACCEPT; iptables -P INPUT DROP; iptables -P FORWARD DROP"""
NFTABLES = f"""nft -f - <<END
flush ruleset
table inet filter {{
    chain input {{
        type filter hook input priority 0; policy drop;
        ct state established,related accept; iif lo accept; ip saddr {LAN} accept
        iifname {{ "qd0", "docker0" }} ct status dnat accept
    }}
    chain forward {{
        type filter hook forward priority 0; policy drop;
        ip saddr {PODS} accept; ip daddr {PODS} accept
    }}
}}
END"""
# The rules with which Docker 28 closes its default bridge, added as at its start.
DOCKER_28 = """
iptables -N DOCKER-USER; iptables -N DOCKER-FORWARD; iptables -A DOCKER-FORWARD -i docker0 -j ACCEPT
iptables -A DOCKER-FORWARD ! -i docker0 -o docker0 -j DROP
iptables -I FORWARD -j DOCKER-FORWARD; iptables -I FORWARD -j DOCKER-USER
iptables -t raw -A PREROUTING -d {} ! -i docker0 -j DROP"""


class PodNetwork(KubeCase):
    NODES, WORKERS, NETWORK = 1, 1, "own"
    pods, ips = {}, {}

    @classmethod
    def setUpClass(cls):
        with mock.patch.dict(os.environ, QD_POD_NETWORK=PODS, QD_SERVICE_NETWORK=SERVICES):
            super().setUpClass()

    def setUp(self):
        super().setUp()
        self.nodes = {number: node_namespace(self.cluster, number) for number in (1, 2)}
        if len(self.pods) == 2:
            return
        for number in (1, 2):
            ports = [{"containerPort": 8080, "hostPort": 8081}]
            self.api.apply(pod(f"p{number}", container(script=f"{IDLE} # pod {number}", ports=ports),
                               labels={"app": f"p{number}"}, nodeName=f"node-{number}"))
            self.api.apply(service(f"p{number}", type="NodePort"))
        for number in (1, 2):
            self.ips[number] = self.wait_ready(f"p{number}")["status"]["podIP"]
            self.pods[number] = namespace_of("sh", "-c", f"{IDLE} # pod {number}")
            serve(self.pods[number], f"p{number}")

    def reaches(self, space, address, port, name):
        self.assertTrue(wait_for(lambda: ask(space, address, port, seconds=0.5)[0] == name, 10,
                                 f"{name} responds at {address}:{port}"))

    def resolves(self, space, name, expected, kind=1):
        self.assertTrue(wait_for(lambda: resolve(space, name, kind, server=DNS, seconds=3) == (NOERROR, [expected]), 10,
                                 f"{name} is {expected}"))

    def assert_everything_works(self, outsider):
        for own, other in ((1, 2), (2, 1)):
            spec = self.api.get("Service", f"p{other}")["spec"]
            self.reaches(self.pods[own], self.ips[other], 8080, f"p{other}")
            self.reaches(self.pods[own], spec["clusterIP"], 80, f"p{other}")
            self.resolves(self.pods[own], f"p{other}.default.svc.cluster.local", spec["clusterIP"])
        node_port = self.api.get("Service", "p1")["spec"]["ports"][0]["nodePort"]
        self.reaches(outsider, self.cluster.node_ips[1], node_port, "p1")
        self.reaches(outsider, self.cluster.node_ips[1], 8081, "p2")

    @proves()
    def test_1_the_ranges_of_init_apply_on_every_node(self):
        self.assertRegex(self.ips[2], r"^10\.32\.")
        address = self.api.get("Service", "p1")["spec"]["clusterIP"]
        self.assertRegex(address, r"^172\.20\.(1[7-9]|2\d|3[01])\.")
        self.assertIn(f"nameserver {DNS[0]}\n", self.pods[2].read("/etc/resolv.conf"))
        self.resolves(self.pods[2], ".".join(reversed(address.split("."))) + ".in-addr.arpa",
                      "p1.default.svc.cluster.local", PTR)
        refused = self.api.request("POST", path_of("Service"), service("old", clusterIP="10.100.1.1"))
        self.assertIn(f"The range of valid IPs is {SERVICES}", refused.text)
        self.reaches(self.pods[2], address, 80, "p1")
        client = self.pods[2].socket()
        self.addCleanup(client.close)
        wait_for(lambda: client.connect_ex(("172.20.16.1", 443)) == 0, 20, "the API's Service")
        context = ssl.create_default_context(cafile=self.credentials()[0])
        context.wrap_socket(client, server_hostname="172.20.16.1").close()

    @proves()
    def test_1_conflicts_of_the_service_range(self):
        self.api.create(manifest("Node", "other", status={"addresses": [{"type": "InternalIP",
                                                                         "address": "172.20.16.77"}]}))
        self.addCleanup(self.api.delete, "Node", "other")
        refused = self.api.request("POST", path_of("Service"), service("taken", clusterIP="172.20.16.77"))
        self.assertIn("provided IP is the address of a node", refused.text)
        self.nodes[1].sh("ip route add 172.20.16.128/25 dev eth0")
        self.addCleanup(self.nodes[1].sh, "ip route delete 172.20.16.128/25")
        wait_for(lambda: f"The Service network {SERVICES} overlaps the route to 172.20.16.128/25"
                 in self.cluster.ctl("events", "--json").stdout, 20, "an event")

    @proves()
    def test_2_everything_returns_after_a_flush_and_under_default_drop(self):
        outsider = self.enterContext(NewNamespace()).join_lan(self.nodes[1], "192.168.231.200")
        self.assert_everything_works(outsider)
        for firewall in ("nft flush ruleset", "nft flush ruleset" + IPTABLES, NFTABLES):
            with self.subTest(firewall):
                for node in self.nodes.values():
                    node.sh(firewall)
                self.assert_everything_works(outsider)
        for node in self.nodes.values():
            node.sh("nft delete table inet filter")
        self.assertEqual(self.nodes[2].sh("iptables-save").count("-A FORWARD -j QD-NATIVE"), 1)

    @proves()
    def test_3_docker_28_accepts_the_overlay(self):
        node, subnet = self.nodes[2], self.nodes[2].variables("/run/flannel/subnet.env")["FLANNEL_SUBNET"]
        stand_in = self.enterContext(NewNamespace()).attach(node, subnet.replace(".1/24", ".0/25"), 1400)
        node.sh(f"ip link set veth{stand_in.pid} down; ip link set veth{stand_in.pid} name docker0 up")
        serve(stand_in, "docker")
        node.sh(DOCKER_28.format(stand_in.address))
        for client in self.pods.values():
            self.reaches(client, stand_in.address, 8080, "docker")
        # As if Docker had added its rules between the agent's listing and its insertion.
        node.sh("printf '%s\\n' '*filter' '-D FORWARD -j FLANNEL-DOCKER' '-I FORWARD -j FLANNEL-DOCKER' COMMIT"
                " | iptables-restore --noflush")
        wait_for(lambda: re.findall(r"-j (\S+)", node.sh("iptables -S FORWARD"))[:3]
                 == ["DOCKER-USER", "FLANNEL-DOCKER", "DOCKER-FORWARD"], 20, "the user's rules come first again")
        node.sh("iptables -D FORWARD -j DOCKER-FORWARD; iptables -I FORWARD 2 -j DOCKER-FORWARD")  # a restart
        self.reaches(self.pods[1], stand_in.address, 8080, "docker")
        node.sh(f"iptables -A DOCKER-USER -d {stand_in.address} -p tcp -j REJECT --reject-with tcp-reset")
        self.assertEqual(ask(self.pods[1], stand_in.address, 8080)[0], "refused")

    @proves()
    def test_4_dns_passes_over_a_silent_resolver_and_caches(self):
        silent = self.enterContext(self.nodes[1].socket(socket.SOCK_DGRAM))
        silent.bind(("127.0.0.2", 53))
        stub = dns_server.DnsServer("127.0.0.53", self.nodes[1].socket(socket.SOCK_DGRAM))  # as systemd-resolved
        self.addCleanup(stub.close)
        stub.hosts = {f"h{number}.example.test": f"192.0.2.{number}" for number in range(21)}
        self.cluster.in_node(1, "sh", "-c", "printf 'nameserver %s\\n' 127.0.0.2 127.0.0.53 >/etc/resolv.conf")
        self.resolves(self.pods[1], "h0.example.test", "192.0.2.0")
        began = time.monotonic()
        for _ in range(2):
            for number in range(1, 21):
                self.resolves(self.pods[1], f"h{number}.example.test", f"192.0.2.{number}")
        self.assertLess(time.monotonic() - began, 20)  # each lookup would wait 2 s for the silent one
        self.assertEqual([name for name, _ in stub.asked].count("h20.example.test"), 1)

    @proves()
    def test_5_a_node_without_its_pod_network_takes_no_pods(self):
        config = self.cluster.ctl("store", "get", CONFIG_KEY).stdout.strip()
        self.cluster.ctl("store", "rm", CONFIG_KEY)
        for name in ("node-1", "node-2"):
            wait_for(lambda: not is_ready(self.api.get("Node", name)), 20, f"{name} is NotReady")
            self.assertIn(f"The pod network is not ready: Waiting for the network configuration: set {CONFIG_KEY}",
                          condition(self.api.get("Node", name), "Ready")["message"])
        self.api.create(pod("late"))
        wait_for(lambda: condition(self.api.get("Pod", "late"), "PodScheduled").get("reason") == "Unschedulable", 20,
                 "the pod is unschedulable")
        self.cluster.ctl("store", "set", CONFIG_KEY, config)
        self.assertRegex(self.wait_ready("late")["status"]["podIP"], r"^10\.32\.")

    @proves()
    def test_6_without_a_pod_network_pods_avoid_the_range_of_podman(self):
        self.nodes[1].sh("ip link add podman0 up type bridge; ip address add 10.88.0.1/16 dev podman0")
        for key in ("/coreos.com/network/autostart", CONFIG_KEY):
            self.cluster.ctl("store", "rm", key)
        wait_for(lambda: not self.nodes[1].read("/run/quarterdeck/network/native.env"), 20, "the overlay is removed")
        self.api.create(pod("local", nodeName="node-1"))
        self.assertRegex(self.wait_ready("local")["status"]["podIP"], r"^10\.87\.")
        self.assertTrue(is_ready(self.api.get("Node", "node-1")))


if __name__ == "__main__":
    main()
