# SPDX-License-Identifier: GPL-3.0-or-later
"""The control and peer ports stay reachable, and cluster traffic ignores proxy settings."""
import ctypes
import os
import resource
import socket
import ssl
import subprocess

from bare_agents import BareAgent, await_votes
from control_client import ControlClient
from qdtest import Case, main, program, proves, wait_for

CLONE_NEWNET = 0x40000000
PORTS = (7443, 2380)
PEER_LISTENER = ("--listen-peer-urls", "https://127.0.0.201:2380")  # a single voter opens no peer port by itself
TLS_RECORD_START = b"\x16\x03\x01"


def setUpModule():
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET) != 0:
        raise OSError(ctypes.get_errno(), "unshare")
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)


def tls_connect(address, port, protocol):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    context.set_alpn_protocols([protocol])
    return context.wrap_socket(socket.create_connection((address, port), timeout=3))


class Listeners(Case):
    def setUp(self):
        super().setUp()
        self.agent = BareAgent("listener", "127.0.0.201")
        self.addCleanup(self.agent.stop)
        self.agent.init().start(*PEER_LISTENER).await_health()

    def accepts(self, port):
        try:
            tls_connect(self.agent.address, port, "qd-join/1" if port == 7443 else "qd-raft/1").close()
            return True
        except OSError:
            return False

    def connect(self, port, count, greeting=b""):
        connections = [socket.create_connection((self.agent.address, port), timeout=20) for _ in range(count)]
        for connection in connections:
            self.addCleanup(connection.close)
            connection.sendall(greeting)
        return connections

    def descriptors(self):
        return len(os.listdir(f"/proc/{self.agent.process.pid}/fd"))

    @proves()
    def test_unfinished_handshakes_do_not_close_a_port(self):
        for port in PORTS:
            for greeting in (b"", TLS_RECORD_START):
                connections = self.connect(port, 600, greeting)
                wait_for(lambda p=port: self.accepts(p), 10, f"port {port} beside idle connections")
                self.assertLess(self.descriptors(), 400)
                for connection in connections:
                    connection.close()
                wait_for(lambda: self.descriptors() < 100, 10, "closed descriptors")
                wait_for(lambda p=port: self.accepts(p), 10, f"port {port} afterwards")
        self.assertTrue(self.agent.token().startswith("qd1."))

    @proves()
    def test_key_exchange_uses_x25519_and_still_accepts_the_group_of_the_release(self):
        for offered, chosen in (("X25519:P-384", "X25519"), ("P-384", "secp384r1")):
            client = subprocess.run(["openssl", "s_client", "-connect", f"{self.agent.address}:7443",
                                     "-alpn", "qd-join/1", "-groups", offered],
                                    input="", capture_output=True, text=True, timeout=60, check=False)
            self.assertRegex(client.stdout, f"Server Temp Key: .*{chosen}")

    @proves()
    def test_idle_sessions_without_a_certificate_are_limited(self):
        for _ in range(450):
            self.enterContext(ControlClient(self.agent.address))
        wait_for(lambda: self.descriptors() < 350, 10, "closed sessions")
        self.assertTrue(self.agent.token().startswith("qd1."))

    @proves()
    def test_ports_accept_again_after_descriptors_ran_out(self):
        for port in PORTS:
            limit = self.descriptors() + 20
            before = resource.prlimit(self.agent.process.pid, resource.RLIMIT_NOFILE)
            resource.prlimit(self.agent.process.pid, resource.RLIMIT_NOFILE, (limit, before[1]))
            connections = self.connect(port, 60)
            wait_for(lambda n=limit: self.descriptors() >= n, 10, "no free descriptor")
            for connection in connections:
                connection.close()
            wait_for(lambda p=port: self.accepts(p), 10, f"port {port}")
            resource.prlimit(self.agent.process.pid, resource.RLIMIT_NOFILE, before)
        self.assertTrue(self.agent.token().startswith("qd1."))


class ProxySettings(Case):
    @proves()
    def test_cluster_traffic_does_not_go_to_the_proxy(self):
        proxy = socket.create_server(("127.0.0.1", 0))
        self.addCleanup(proxy.close)
        url = f"http://127.0.0.1:{proxy.getsockname()[1]}"
        for name in ("http_proxy", "https_proxy", "all_proxy"):
            os.environ[name] = url
            self.addCleanup(os.environ.pop, name)
        agents = [BareAgent(f"proxied-{number}", f"10.0.0.{number}") for number in (1, 2)]
        # Qt uses no proxy for loopback addresses. This variable exempts only the test's own requests.
        os.environ["NO_PROXY"] = "*"
        self.addCleanup(os.environ.pop, "NO_PROXY")
        for agent in agents:
            subprocess.run(["ip", "address", "add", f"{agent.address}/32", "dev", "lo"], check=True)
            self.addCleanup(agent.stop)
        first, second = agents
        first.init().start("--etcd-address", first.address).await_health()
        second.join(first).start("--etcd-address", second.address).await_health()
        await_votes(agents)
        token = first.must("token", *first.places(), "--address", first.address, "--kind", "console",
                           "--role", "viewer")
        qdctl = [program("qdctl"), "--config", f"{first.dir}/console"]
        subprocess.run([*qdctl, "pair", "--address", first.address, token], check=True, capture_output=True, timeout=60)
        nodes = subprocess.run([*qdctl, "node", "list"], check=True, capture_output=True, text=True, timeout=60)
        self.assertIn(second.name, nodes.stdout)
        proxy.setblocking(False)
        self.assertRaises(BlockingIOError, proxy.accept)


if __name__ == "__main__":
    main()
