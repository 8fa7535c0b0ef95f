# SPDX-License-Identifier: GPL-3.0-or-later
"""The wireguard back end, and the switch to it and back under running pods."""
import contextlib
import json
import os
import shutil
import signal
import socket
import subprocess
import sys
from unittest import mock

from kube_case import KubeCase, container, manifest, pod
from network_namespaces import Namespace, NewNamespace, node_namespace
from qdtest import SOURCE, main, proves, wait_for

sys.path.append(os.path.join(SOURCE, "tests/conformance/kube"))
from kube_services import exchange, serve  # noqa: E402

MARKER = b"plain-text-marker."
END = b"end-of-capture"


class WireGuardCase(KubeCase):
    """A voter and a worker, each with a pod. Two TCP connections last through all tests: one between the pods, and
    one between the nodes' own addresses, as from the ingress to a unit."""
    NETWORK = "own"
    WORKERS = 1

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.nodes = {number: node_namespace(cls.cluster, number) for number in (1, 2)}
        for number in cls.nodes:
            cls.api.create(pod(f"pod-{number}", container(), nodeName=f"node-{number}"))
        cls.pod_ip = wait_for(lambda: cls.api.get("Pod", "pod-2")["status"].get("podIP"), 90, "the pod's address")
        cls.pods = {number: Namespace(wait_for(lambda: cls.pod_process(number), 90, "the pod")) for number in cls.nodes}
        cls.connections = [cls.connect(cls.pods[1], cls.pods[2], cls.pod_ip),
                           cls.connect(cls.nodes[1], cls.nodes[2], cls.cluster.node_ips[1])]

    @classmethod
    def connect(cls, client, server, address):
        with server.socket() as listener:
            listener.bind((address, 0))
            listener.listen()
            sender = cls.enterClassContext(client.socket())
            sender.connect(listener.getsockname())
            receiver = cls.enterClassContext(listener.accept()[0])
        for end in (sender, receiver):
            end.settimeout(60)
        return sender, receiver

    @classmethod
    def pod_process(cls, number):
        for pid in filter(str.isdigit, os.listdir("/proc")):
            with contextlib.suppress(OSError), open(f"/proc/{pid}/environ", "rb") as file:
                if f"HOSTNAME=pod-{number}".encode() in file.read().split(b"\0"):
                    return int(pid)
        return None

    def transfer(self, connections=None):
        """Full-sized packets in both directions."""
        data = MARKER * 1000
        for source, target in (way for ends in connections or self.connections for way in (ends, ends[::-1])):
            source.sendall(data)
            with target.makefile("rb") as stream:
                self.assertTrue(stream.read(len(data)) == data)

    def capture(self, action):
        """The packets on the first node's uplink during the action."""
        path = f"{self.cluster.dir}/capture"
        command = ["nsenter", "--target", str(self.nodes[1].pid), "--net", "tcpdump", "-i", "eth0", "-B", "32768",
                   "--immediate-mode", "-U", "-w", "-"]
        with open(path, "wb") as file, subprocess.Popen(command, stdout=file, stderr=subprocess.PIPE) as tcpdump:
            def complete():
                with self.nodes[1].socket(socket.SOCK_DGRAM) as last, open(path, "rb") as written:
                    last.sendto(END, (self.cluster.node_ips[1], 8472))  # stays outside the tunnel
                    packets = written.read()
                return END in packets and packets
            try:
                self.assertIn(b"listening", tcpdump.stderr.readline())
                action()
                return wait_for(complete, 20, "the end of the capture")
            finally:
                tcpdump.terminate()

    def switch(self, backend):
        rows = json.loads(self.cluster.ctl("network", "backend", backend, "--json", timeout=200).stdout)["nodes"]
        self.assertEqual([(row["state"], row["backend"], row["switching"], row["peers"], row["message"])
                          for row in rows], [("Ready", backend, False, 1, "")] * 2)

    def assert_switch_encrypts(self):
        for ends in self.connections:
            self.assertTrue(MARKER in self.capture(lambda: self.transfer([ends])))
        options = self.nodes[1].read("/run/flannel_docker_opts.env")
        self.switch("wireguard")
        packets = self.capture(self.transfer)
        self.assertGreater(len(packets), len(MARKER) * 2000)
        self.assertFalse(MARKER in packets)
        self.assertEqual(self.nodes[1].read("/run/flannel_docker_opts.env"), options, "Docker needs no restart")
        self.cluster.ctl("network", "test")


class WireGuard(WireGuardCase):
    def assert_refused(self, cause):
        def config():
            return self.cluster.ctl("store", "get", "/coreos.com/network/config").stdout
        before = config()
        done = self.cluster.ctl("network", "backend", "wireguard", check=False, timeout=200)
        self.assertNotEqual(done.returncode, 0)
        self.assertRegex(done.stderr, cause)
        self.assertEqual(config(), before)
        self.transfer()

    def accepts_plain_text(self):
        """Whether a neighbour with a route to the pod reaches it."""
        with NewNamespace() as lan:
            lan.join_lan(self.nodes[1], "192.168.231.200")
            lan.sh(f"ip route add {self.pod_ip} via {self.cluster.node_ips[1]}")
            with self.pods[2].socket(socket.SOCK_DGRAM) as inside, lan.socket(socket.SOCK_DGRAM) as outside:
                inside.bind((self.pod_ip, 0))
                inside.settimeout(2)
                outside.sendto(MARKER, inside.getsockname())
                with contextlib.suppress(TimeoutError):
                    return inside.recv(100) == MARKER
        return False

    @proves()
    def test_1_a_node_without_the_tools_is_named(self):
        self.cluster.in_node(2, "mount", "--bind", "/dev/null", shutil.which("wg"))
        self.addCleanup(self.cluster.in_node, 2, "umount", shutil.which("wg"))
        self.assert_refused("node-2: .*apt install wireguard-tools")

    @proves()
    def test_2_a_closed_port_rolls_the_switch_back(self):
        self.nodes[2].sh("iptables -A INPUT -p udp --dport 8285 -j DROP")
        self.addCleanup(self.nodes[2].sh, "iptables -D INPUT -p udp --dport 8285 -j DROP")
        self.assert_refused("rolled back.*Allow UDP port 8285")

    @proves("OPS6")
    def test_3_the_switch_encrypts_and_refuses_plain_text(self):
        self.cluster.ctl("store", "set", "/coreos.com/network/allowed", "192.168.231.200")
        wait_for(self.accepts_plain_text, 20, "the neighbour is admitted")
        self.assert_switch_encrypts()
        self.assertFalse(self.accepts_plain_text())
        self.assertNotIn(":8472", self.nodes[2].sh("ss -lun"))
        self.nodes[2].sh("nft flush ruleset")
        wait_for(lambda: "FLANNEL-SEAL-OUT" in self.nodes[2].sh("iptables-save"), 20, "the rules are restored")

    @proves()
    def test_3_the_tunnel_keeps_the_nodes_addresses(self):
        first, second = self.cluster.node_ips
        for node in self.nodes.values():
            node.sh("sysctl -q net.ipv4.conf.all.rp_filter=1")
        ports = [{"port": 80, "targetPort": 8080, "nodePort": 30080}]
        self.api.create(manifest("Service", "host", spec={"type": "NodePort", "ports": ports}))
        self.api.create(manifest("Endpoints", "host", subsets=[{"addresses": [{"ip": second}],
                                                                "ports": [{"port": 8080}]}]))
        service = self.api.get("Service", "host")["spec"]["clusterIP"]
        serve(self.nodes[2], MARKER.decode())

        def ask(client, target, kind=socket.SOCK_STREAM):
            with client.socket(kind) as asking:
                return exchange(asking, target, 2)

        def ask_all():
            for client in (self.nodes[1], self.pods[1]):
                for target in ((second, 8080), (service, 80), (first, 30080)):
                    wait_for(lambda: ask(client, target) == (MARKER.decode(), first), 20, str(target))
                self.assertEqual(ask(client, (second, 8080), socket.SOCK_DGRAM), (MARKER.decode(), first))
            self.assertEqual(ask(self.pods[2], (first, 30080))[0], MARKER.decode())
        self.assertFalse(MARKER in self.capture(ask_all))

        self.nodes[2].sh("ip address add 192.168.231.222/32 dev eth0")
        self.addCleanup(self.nodes[2].sh, "ip address delete 192.168.231.222/32 dev eth0")
        self.assertEqual(ask(self.nodes[1], ("192.168.231.222", 8080))[1], first, "a floating address still replies")

    @proves()
    def test_4_the_tunnel_outlives_the_agent(self):
        (before,) = self.nodes[2].ip("link show flannel-wg")
        agent = self.cluster.agent_pid(2)
        self.cluster.restart_agent(2)
        self.transfer()
        wait_for(lambda: self.cluster.agent_pid(2) not in (0, agent)
                 and self.cluster.ctl("network", "test", check=False).returncode == 0, 60, "the agent is back")
        self.assertEqual(self.nodes[2].ip("link show flannel-wg")[0]["ifindex"], before["ifindex"])

    @proves()
    def test_5_a_lost_tunnel_leaks_nothing_and_is_restored(self):
        agent = self.cluster.agent_pid(1)
        os.kill(agent, signal.SIGSTOP)
        try:
            self.nodes[1].sh("ip link delete flannel-wg")
            with self.pods[1].socket(socket.SOCK_DGRAM) as inside:
                for address in (self.pod_ip, self.cluster.node_ips[1]):
                    self.assertFalse(MARKER in self.capture(lambda: inside.sendto(MARKER, (address, 9))))
        finally:
            os.kill(agent, signal.SIGCONT)
        self.transfer()

    @proves()
    def test_6_the_switch_back_leaves_nothing(self):
        wait_for(lambda: self.cluster.ctl("network", "test", check=False).returncode == 0, 60, "the overlay works")
        self.switch("vxlan")
        self.assertTrue(MARKER in self.capture(self.transfer))
        for number, node in self.nodes.items():
            self.assertEqual(node.ip("link show flannel-wg"), [])
            self.assertNotIn("fwmark", node.sh("ip rule"))
            self.assertNotIn("FLANNEL-SEAL", node.sh("iptables-save"))
            wait_for(lambda: not self.cluster.pid_of(number, "wireguard-go"), 20, "wireguard-go exits")
            self.assertEqual(self.api.get("Pod", f"pod-{number}")["status"]["containerStatuses"][0]["restartCount"], 0)


class OnExternalEtcd(WireGuardCase):
    @classmethod
    def setUpClass(cls):
        with mock.patch("local_cluster.ON_ETCD", True):
            super().setUpClass()

    @proves()
    def test_the_switch_encrypts(self):
        self.assert_switch_encrypts()


if __name__ == "__main__":
    main()
