# SPDX-License-Identifier: GPL-3.0-or-later
"""Agents on a mesh, behind routers that are made of namespaces."""
import json
import os
import socket
import subprocess
import time
from pathlib import Path

import routers
from bare_agents import BareAgent
from control_client import ControlClient
from network_namespaces import NewNamespace
from overlay_case import OverlayCase
from qdtest import Case, main, program, proves, time_bound, wait_for


class Node(BareAgent):
    def __init__(self, name, network, number):
        super().__init__(name, "127.0.0.1")
        self.network, self.number = network, number
        self.host = network.machine(number)
        self.before = self.host.enter

    def setup(self):
        return [*self.places(), "--name", self.name, "--machine-id", self.machine()]

    def command(self, *words, env=None, name="quarterdeckd", stdin=None):
        return subprocess.run([*self.before, program(name), *words], capture_output=True, text=True, timeout=400,
                              check=False, input=stdin or "")

    def ctl(self, *words, check=True):
        done = self.command("--config", f"{self.dir}/console", *words, name="qdctl")
        assert not check or done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    def token(self, *kind):
        return self.must("token", *self.places(), *kind)

    def pair(self, address):
        self.ctl("pair", self.token("--kind", "console", "--role", "admin"), "--address", address, "--name", "test")

    def enter(self, voter, peer, worker=False):
        token = voter.token("--kind", "worker" if worker else "node")
        self.must("join", token, "--peer", peer, *self.setup(), *(["--worker"] if worker else []))
        return self.start()

    def enter_by_ticket(self, voter, worker=False):
        script, offer = Path(self.dir, "enroll.js"), self.must("mesh", "offer", *self.setup())
        script.write_text(f"console.log(JSON.stringify(await cluster.api.mesh.enroll({offer})))")
        accepted = self.command("mesh", "accept", *self.setup(), stdin=voter.ctl("run", script))
        assert accepted.returncode == 0, accepted.stderr
        return self.enter(voter, voter.host.address, worker)

    def container(self):
        native = wait_for(lambda: self.host.variables(f"{self.dir}/run/network/native.env"), 30, "native.env")
        return NewNamespace().attach(self.host, native["SUBNET"], native["MTU"])

    def reboot(self):
        self.kill()
        self.host.sh("ip link delete qd-mesh; nft flush ruleset")
        wait_for(lambda: not self.host.sh("ls /run/wireguard 2>/dev/null || true"), 10, "wireguard-go exits")


class MeshCase(Case):
    transfer = OverlayCase.transfer

    @classmethod
    def setUpClass(cls):
        cls.internet = cls.enterClassContext(routers.Internet())
        cls.nodes = {}

    @classmethod
    def node(cls, name, network, number):
        node = cls.nodes[name] = Node(name, network, number)
        cls.addClassCleanup(node.host.attempt, "ip link delete qd-mesh")
        cls.addClassCleanup(node.stop)
        return node

    def await_links(self, field, seconds=30, **expected):
        """`a_b=VALUE` is the link between a and b, in both directions."""
        wanted = {pair: value for key, value in expected.items()
                  for pair in (tuple(key.split("_")), tuple(key.split("_"))[::-1])}
        self.expect(lambda: wanted.items() <= {
            (link["nodeName"], link["peerName"]): link[field] for link in self.status()["links"]}.items(),
            seconds, str(expected))

    def expect(self, condition, seconds, what):
        try:
            wait_for(condition, seconds, what)
        except AssertionError as error:
            logs = "".join(f"--- {node.name}\n" + "".join(
                [line for line in node.log().splitlines(True) if "connected" not in line][-12:])
                for node in self.nodes.values() if node.runs)
            raise AssertionError(f"{error}\n{self.console.ctl('mesh', 'status', check=False)}{logs}") from None

    def status(self):
        return json.loads(self.console.ctl("mesh", "status", "--json"))

    def problems(self, *prefixes):
        report = json.loads(self.console.ctl("cluster", "health", "--json", check=False))
        return sorted(each["summary"] for each in report["problems"] if each["rule"].startswith(prefixes))

    def await_write(self, node, seconds=30):
        script = "curl -fsm 3 -X PUT 127.0.0.1:2379/v2/keys/probe -d value=1"
        self.expect(lambda: node.host.attempt(script).returncode == 0, seconds, f"a write on {node.name}")

    def assert_pods_connect(self, first, second):
        self.expect(lambda: first.attempt(f"busybox ping -c1 -W1 {second.address}").returncode == 0, 30, "a ping")
        self.assertEqual(self.transfer(first, second), first.address)
        self.assertEqual(self.transfer(second, first), second.address)


class TwoHomes(MeshCase):
    """A server, the voters a and b in one home, and the worker c with a's address in another."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.home = routers.Home(cls.internet)
        cls.server = cls.node("server", routers.Network(cls.internet), 1)
        cls.a, cls.b = cls.node("a", cls.home, 1), cls.node("b", cls.home, 2)
        cls.c = cls.node("c", routers.Home(cls.internet, random_ports=True), 1)
        cls.server.host.sh("iptables -P FORWARD DROP")  # as Docker does
        cls.server.init("--mesh", "on").start()
        for node in (cls.a, cls.b, cls.c):
            node.enter(cls.server, cls.server.host.address, worker=node is cls.c)
        cls.console = cls.a
        cls.console.pair("127.0.0.1")
        cls.pods = {name: cls.enterClassContext(node.container()) for name, node in cls.nodes.items()}

    def await_paths(self):
        self.await_links("path", a_b="Lan", a_server="Direct", c_server="Direct", a_c="Relayed", b_c="Relayed")

    @proves()
    def test_1_pods_use_the_one_tunnel_on_every_path(self):
        self.await_paths()
        self.expect(lambda: [each["site"] for each in self.status()["members"]] == ["server", "a", "a", "c"], 30,
                    "the sites")
        for name in ("b", "c", "server"):
            self.assert_pods_connect(self.pods["a"], self.pods[name])
        self.assertEqual(self.a.host.ip("link show flannel.1"), [])
        self.expect(lambda: not self.problems("mesh", "overlay"), 30, "no problems")
        self.assertRegex(self.console.ctl("mesh", "status"), r"\na +c +relayed +server ")

    @proves()
    def test_1_a_neighbour_cannot_pass_for_a_node(self):
        neighbour, pod = self.home.machine(5), self.pods["a"]
        neighbour.sh(f"ip route add {pod.address} via {self.a.host.address}")
        with pod.socket(socket.SOCK_DGRAM) as inside:
            inside.bind((pod.address, 9000))
            for source in (neighbour.address, "10.209.0.1", self.pods["b"].address):
                neighbour.sh(f"ip address add {source}/32 dev lo")
                with neighbour.socket(socket.SOCK_DGRAM) as outside:
                    outside.bind((source, 0))
                    outside.sendto(source.encode(), inside.getsockname())
            with self.pods["b"].socket(socket.SOCK_DGRAM) as other:
                other.sendto(b"a pod", inside.getsockname())
            self.assertEqual(inside.recv(100), b"a pod")

    @proves()
    def test_1_the_server_does_not_reach_the_lan_of_a_home(self):
        printer, key = self.home.machine(8), self.a.host.sh("wg show qd-mesh public-key").strip()
        self.server.kill()
        self.addCleanup(self.server.start)
        self.server.host.sh(f"wg set qd-mesh peer {key} allowed-ips 0.0.0.0/0")
        self.server.host.sh(f"ip route add {printer.address} dev qd-mesh")
        ping = "busybox ping -c1 -W3 "
        self.pods["a"].sh(ping + printer.address)
        self.pods["server"].sh(ping + self.pods["a"].address)
        self.assertNotEqual(self.pods["server"].attempt(ping + printer.address).returncode, 0)

    @proves()
    def test_1_the_entry_node_passes_only_for_a_visitor_of_a_pod(self):
        self.expect(lambda: "0.0.0.0/0" in self.a.host.sh("wg show qd-mesh allowed-ips"), 30, "an entry node")
        visitor, neighbour, pod = "203.0.113.2", self.home.address(5), self.pods["a"]
        self.server.host.sh("nft 'table test { chain out { type filter hook output priority raw; "
                            "udp dport 9000 notrack; }; }'")
        self.addCleanup(self.server.host.sh, "nft delete table test")
        for space, address, sources in ((pod, pod.address, (neighbour, visitor)),
                                        (self.a.host, "10.209.0.2", (neighbour, visitor, "10.209.0.1"))):
            with space.socket(socket.SOCK_DGRAM) as inside:
                inside.bind((address, 9000))
                for source in sources:
                    with self.server.host.socket(socket.SOCK_DGRAM) as outside:
                        outside.setsockopt(socket.SOL_IP, socket.IP_TRANSPARENT, 1)
                        outside.bind((source, 0))
                        outside.sendto(b"", inside.getsockname())
                self.assertEqual(inside.recvfrom(1)[1][0], sources[-1])

    @proves()
    def test_1_a_console_token_admits_no_key(self):
        stranger = self.node("stranger", self.home, 6)
        refused = stranger.command("join", self.server.token("--kind", "console"), "--peer", self.server.host.address,
                                   *stranger.setup())
        self.assertIn("not for a node", refused.stderr)
        self.assertEqual(len(self.status()["members"]), 4)

    @proves()
    def test_2_the_home_gets_a_new_public_address(self):
        address = self.home.change_public_address()
        self.assert_pods_connect(self.pods["server"], self.pods["a"])
        self.await_write(self.server)
        self.expect(lambda: address in json.dumps(self.status()["links"]), 30, "the new endpoint")

    @proves()
    def test_2_the_router_keeps_stale_mappings(self):
        # Connection tracking on b restarts with a packet of the server, as it may after a flush.
        self.await_paths()
        server = self.server.host.address
        self.b.host.sh("nft 'table test { chain in { type filter hook prerouting priority raw; "
                       f"ip saddr {server} udp sport 51871 ct zone set 1 counter; }}; }}'")
        self.addCleanup(self.b.host.sh, "nft delete table test")
        self.expect(lambda: "packets 0 " not in self.b.host.sh("nft list table test"), 30, "a packet of the server")
        self.b.host.sh("nft 'table test { chain out { type filter hook output priority raw; "
                       f"ip daddr {server} udp dport 51871 ct zone set 1; }}; }}'")
        self.home.spoil_mappings(51871)
        self.addCleanup(self.home.spoil_mappings, 0)
        started = time.monotonic()
        for name in "ab":
            self.assert_pods_connect(self.pods["server"], self.pods[name])
        with time_bound():
            self.assertLess(time.monotonic() - started, 30)
        self.await_paths()

    @proves()
    def test_3_a_black_hole_lowers_the_mtu_of_its_paths(self):
        self.home.set_mtu(1280, black_hole=True)
        self.addCleanup(self.home.set_mtu, 1500)
        self.await_links("mtu", a_server=1200, a_c=1200, a_b=1420, c_server=1420)
        self.assert_pods_connect(self.pods["a"], self.pods["c"])
        self.expect(lambda: not self.problems("mesh", "overlay"), 30, "no problems")

    @proves()
    def test_4_links_outlast_the_agent_of_their_relay(self):
        self.server.kill()
        self.assertIn(" 0% packet loss", self.pods["a"].sh(f"busybox ping -c 10 {self.pods['c'].address}"))
        self.server.start()
        self.await_paths()

    @proves()
    def test_5_health_names_both_directions_of_a_dead_link(self):
        rule = "FORWARD -t mangle -s 10.209.0.3 -d 10.209.0.4 -j DROP"
        self.server.host.sh(f"iptables -A {rule}")
        self.addCleanup(self.server.host.sh, f"iptables -D {rule}")
        self.expect(lambda: self.problems("mesh") == ["The mesh link b → c is down", "The mesh link c → b is down"],
                    30, "the problems")

    @proves()
    def test_6_the_home_boots_with_new_addresses_and_without_its_line(self):
        self.home.set_cut(True)
        for node in (self.a, self.b):
            node.reboot()
            self.home.leases[node.number] = f"192.168.1.{100 + node.number}"
            self.home.configure(node.number, *node.host.enter)
        self.a.start()
        self.b.start()
        self.await_write(self.a, 60)
        self.assert_pods_connect(self.pods["a"], self.pods["b"])
        self.home.set_cut(False)
        self.await_paths()

    @proves()
    def test_7_one_command_finds_a_server_with_a_new_address(self):
        network = self.server.network
        network.configure(7, *self.server.host.enter)
        for node in (self.a, self.c):
            node.must("reconnect", network.address(7), *node.places())
        self.await_write(self.server)
        self.await_links("path", 60, a_server="Direct", b_server="Direct", c_server="Direct")

    @proves()
    def test_8_the_key_of_a_removed_node_is_refused(self):
        key = self.c.host.sh("wg show qd-mesh public-key").strip()
        ping = "busybox ping -c1 -W3 10.209.0.1"
        self.c.kill()
        self.c.host.sh(ping)
        self.console.ctl("node", "remove", "c", "--yes")
        self.expect(lambda: all(key not in node.host.sh("wg show qd-mesh") for node in (self.server, self.a, self.b)),
                    30, "the key is gone")
        self.assertNotEqual(self.c.host.attempt(ping).returncode, 0)


class Restoring(MeshCase):
    def back_up(self, old):
        Path(old.dir, "password").write_text("a long enough password")
        target = [f"{old.dir}/backups", "--password-file", f"{old.dir}/password"]
        os.mkdir(target[0])
        old.ctl("backup", "target", *target)
        old.ctl("backup", "create")
        return target

    @proves()
    def test_a_worker_behind_nat_stops_the_voter_that_it_has_replaced(self):
        voter = self.console = self.node("voter", routers.Network(self.internet), 5)
        worker = self.node("worker", routers.Home(self.internet), 6)
        voter.init("--mesh", "on").start().pair("127.0.0.1")
        worker.enter(voter, voter.host.address, worker=True)
        self.await_links("path", voter_worker="Direct")
        target = self.back_up(voter)
        worker.stop(keep=True)
        self.expect(lambda: "Lost" in voter.ctl("node", "list", "--json"), 60, "the worker is missing")
        for proof in ("", "0" * 64):
            with ControlClient(voter.host.address) as stranger:
                self.assertIn("no proof", str(stranger.call("member.replaced", {"proof": proof})["error"]))
        voter.reboot()
        self.assertIn("omit --mesh off", worker.command("restore", *target, *worker.setup(), "--mesh", "off").stderr)
        worker.must("restore", *target, *worker.setup())
        worker.start()
        self.assertEqual(voter.start().await_end(120), 4)
        self.assertIn("restored on its worker", voter.log())
        self.await_write(worker)

    @proves()
    def test_a_restored_cluster_keeps_its_mesh_and_takes_its_worker_back(self):
        home = routers.Home(self.internet)
        old, new = self.node("old", home, 1), self.node("new", home, 2)
        server = self.node("server", routers.Network(self.internet), 3)
        old.init("--mesh", "10.77.0.0/16").start().pair("127.0.0.1")
        server.enter_by_ticket(old, worker=True)
        target = self.back_up(old)
        old.reboot()

        restored = new.command("restore", *target, *new.setup())
        self.assertIn("keeps its mesh, 10.77.0.0/16", restored.stdout, restored.stderr)
        self.assertIn("the worker server still runs", restored.stderr)
        new.start().pair("127.0.0.1")
        self.console = new
        server.stop(keep=True)
        server.enter_by_ticket(new, worker=True)
        self.await_links("path", new_server="Direct")
        self.expect(lambda: [each["name"] for each in self.status()["members"]] == ["server", "new"], 30, "the members")


class Enabling(MeshCase):
    """Two voters, which need each other for a quorum, and a worker."""

    @proves()
    def test_a_lan_cluster_moves_onto_the_mesh_and_gains_a_server(self):
        home = routers.Home(self.internet, ipv6=True)
        a, b, c = (self.node(name, home, number) for number, name in enumerate("abc", 1))
        a.init("--address", a.host.address).start()
        b.must("join", a.token(), "--peer", a.host.address, "--address", b.host.address, *b.setup())
        b.start()
        c.enter(a, a.host.address, worker=True)
        self.console = a
        a.pair(a.host.address)
        pods = [self.enterContext(node.container()) for node in (a, b, c)]
        self.assert_pods_connect(pods[0], pods[2])
        self.assertFalse(os.path.exists(f"{a.dir}/state/mesh"))

        c.host.sh("ip route add 10.209.7.0/24 dev eth0")
        refused = a.command("--config", f"{a.dir}/console", "mesh", "enable", "--yes", name="qdctl")
        self.assertIn("c: The mesh range 10.209.0.0/16 overlaps the route to 10.209.7.0/24", refused.stderr)
        self.assertEqual(self.status()["members"], [])

        with pods[0].socket() as listener, pods[2].socket() as client:
            listener.bind((pods[0].address, 0))
            listener.listen()
            client.connect(listener.getsockname())
            accepted = self.enterContext(listener.accept()[0])
            for _ in range(2):
                a.ctl("mesh", "enable", "--yes", "--network", "10.77.0.0/16")
            accepted.sendall(b"still here")
            self.assertEqual(client.recv(100), b"still here")
        self.await_links("path", a_b="Lan", a_c="Lan", b_c="Lan")
        self.assert_pods_connect(pods[1], pods[2])
        self.expect(lambda: not self.problems("mesh", "overlay"), 30, "no problems")

        # It has only IPv6, and the home's router admits nothing from it.
        server = self.node("server", routers.Network(self.internet, ipv4=False, ipv6=True), 4)
        server.enter_by_ticket(a)
        self.await_links("path", a_server="Direct", c_server="Direct")
        self.assert_pods_connect(pods[2], self.enterContext(server.container()))


if __name__ == "__main__":
    main()
