#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Services and cluster DNS on two nodes, with real packets.

The pods a and b (node 1) and c (node 2) are idle. The test opens its servers and clients in their network namespaces.
"""
import contextlib
import itertools
import json
import os
import pathlib
import signal
import socket
import struct
import subprocess
import threading
import time

import dns_server
import qdtest
from kube_case import IDLE, KubeCase, container, manifest, path_of, pod, service
from local_cluster import put
from network_namespaces import Namespace, NewNamespace, node_namespace
from qdtest import proves, time_bound, wait_for

PODS = {"a": 1, "b": 1, "c": 2}
DNS = ("10.100.0.10", 53)
A, PTR, SRV = 1, 12, 33
NOERROR, SERVFAIL, NXDOMAIN = 0, 2, 3
REFUSED = ("refused", None)
TIMED_OUT = ("timed out", None)


def namespace_of(*command):
    """The namespaces of the container that runs this command."""
    def find():
        for path in pathlib.Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                if (path / "cmdline").read_bytes() == "\0".join([*command, ""]).encode():
                    return int(path.name)
        return None
    return Namespace(wait_for(find, 30, f"a process {command}"))


def serve(space, name):
    """Responds on TCP and UDP port 8080 with its name and the client's address."""
    tcp, udp = space.socket(), space.socket(socket.SOCK_DGRAM)
    for each in (tcp, udp):
        each.settimeout(None)
        each.bind(("", 8080))
    tcp.listen(64)

    def accept():
        while True:
            connection, peer = tcp.accept()
            with connection:
                connection.sendall(f"{name} {peer[0]}".encode())

    def echo():
        while True:
            peer = udp.recvfrom(100)[1]
            udp.sendto(f"{name} {peer[0]}".encode(), peer)
    for loop in (accept, echo):
        threading.Thread(target=loop, daemon=True).start()


def exchange(client, target, seconds):
    """The server's name and the client's address as the server saw it, or REFUSED, or TIMED_OUT."""
    client.settimeout(seconds)
    try:
        if target:
            client.connect(target)
        if client.type == socket.SOCK_DGRAM:
            client.send(b"?")
        return tuple(client.recv(100).decode().split()) or REFUSED
    except (ConnectionError, PermissionError):  # a local UDP packet that is rejected gives EPERM
        return REFUSED
    except OSError:
        return TIMED_OUT


def ask(space, address, port=80, kind=socket.SOCK_STREAM, seconds=20):
    with space.socket(kind) as client:
        return exchange(client, (address, port), seconds)


def read_name(message, at):
    labels = []
    while 0 < message[at] < 0xc0:
        labels.append(message[at + 1:at + 1 + message[at]].decode())
        at += 1 + message[at]
    if not message[at]:
        return ".".join(labels), at + 1
    return ".".join([*labels, read_name(message, struct.unpack_from("!H", message, at)[0] & 0x3fff)[0]]), at + 2


def resolve(space, name, kind=A, tcp=False, server=DNS, seconds=20):
    """The response code and the sorted answers as text; "truncated" or None instead if there is no whole response."""
    query = struct.pack("!6H", 7, 0x100, 1, 0, 0, 0) + dns_server.encoded(name) + struct.pack("!2H", kind, 1)
    with space.socket(socket.SOCK_STREAM if tcp else socket.SOCK_DGRAM) as client:
        client.settimeout(seconds)
        try:
            client.connect(server)
            client.sendall(struct.pack("!H", len(query)) + query if tcp else query)
            with client.makefile("rb") as stream:
                message = stream.read(int.from_bytes(stream.read(2), "big")) if tcp else client.recv(4096)
        except OSError:
            return None
    if not message:
        return None
    flags, _, count = struct.unpack_from("!3H", message, 2)
    answers, at = [], len(query)
    for _ in range(count):
        at = read_name(message, at)[1]
        found, _, _, size = struct.unpack_from("!HHIH", message, at)
        at += 10
        if found == SRV:
            answers.append(f"{read_name(message, at + 6)[0]}:{struct.unpack_from('!H', message, at + 4)[0]}")
        else:
            answers.append(socket.inet_ntoa(message[at:at + 4]) if found == A else read_name(message, at)[0])
        at += size
    return "truncated" if flags & 0x200 else (flags & 15, sorted(answers))


class Services(KubeCase):
    NODES = 2
    NETWORK = "own"
    pods, ips = {}, {}

    def setUp(self):
        super().setUp()
        self.nodes = {number: node_namespace(self.cluster, number) for number in (1, 2)}
        if len(self.pods) == len(PODS):
            return
        for name, node in PODS.items():
            self.api.apply(pod(name, container(script=f"{IDLE} # pod {name}"), labels={"app": "echo"},
                               nodeName=f"node-{node}", hostname=name, subdomain="headless"))
        for name in PODS:
            self.ips[name] = self.wait_ready(name)["status"]["podIP"]
            self.pods[name] = namespace_of("sh", "-c", f"{IDLE} # pod {name}")
            serve(self.pods[name], name)

    def expose(self, name, backends, protocol="TCP", **spec):
        """Creates a Service without a selector. Returns its cluster IP and node port."""
        spec.setdefault("ports", [{"port": 80, "protocol": protocol}])
        created = self.api.create(manifest("Service", name, spec=spec))
        self.route(name, backends, protocol)
        return created["spec"]["clusterIP"], created["spec"]["ports"][0].get("nodePort")

    def route(self, name, backends, protocol="TCP", **conditions):
        """`backends` is a string of pod names; `conditions` are by pod."""
        endpoints = [{"addresses": [self.ips[each]], "nodeName": f"node-{PODS[each]}",
                      "conditions": conditions.get(each, {"ready": True})} for each in backends]
        self.api.apply(manifest("EndpointSlice", name, {"kubernetes.io/service-name": name}, addressType="IPv4",
                                ports=[{"name": "", "port": 8080, "protocol": protocol}], endpoints=endpoints))

    def reaches(self, space, address, name, port=80, kind=socket.SOCK_STREAM):
        """Waits until that backend responds; returns the client's address as it saw it."""
        timeouts = itertools.cycle((0.1, 0.2, 2))  # a packet that precedes the rules is lost

        def attempt():
            responder, client = ask(space, address, port, kind, seconds=next(timeouts))
            return responder == name and client
        return wait_for(attempt, 20, f"{name} responds at {address}:{port}")

    def is_refused(self, space, address, port=80, kind=socket.SOCK_STREAM):
        return wait_for(lambda: ask(space, address, port, kind, seconds=1) == REFUSED, 20, f"{address} is refused")

    def resolves(self, name, expected, kind=A, code=NOERROR, space=None, tcp=False):
        last = None

        def attempt():
            nonlocal last
            last = resolve(space or self.pods["a"], name, kind, tcp, seconds=3)
            return last == (code, sorted(expected))
        try:
            self.assertTrue(wait_for(attempt, 20, f"{name} resolves to {expected}"))
        except AssertionError as error:
            raise AssertionError(f"{error}; last response: {last}") from None

    def outsider(self):
        """A machine on the nodes' network that reaches node 2."""
        return self.enterContext(NewNamespace()).join_lan(self.nodes[1], "192.168.231.200")

    @proves("P131", "P151", "P64", "KUBE21")
    def test_cluster_ip_balances_over_the_selected_pods(self):
        address = self.api.create(service("echo"))["spec"]["clusterIP"]
        for client, space in self.pods.items():
            for backend in PODS:
                seen = self.reaches(space, address, backend)
                if PODS[client] != PODS[backend]:
                    self.assertEqual(seen, self.ips[client])
        for space in self.nodes.values():
            for backend in PODS:
                self.reaches(space, address, backend)
        self.assertEqual(ask(self.pods["a"], address, 81), REFUSED)
        self.api.delete("Service", "echo")
        wait_for(lambda: address not in self.nodes[1].sh("nft list table ip quarterdeck").replace("-", " ").split(),
                 20, "the Service's rules are gone")

    @proves()
    def test_same_bridge_with_and_without_br_netfilter(self):
        address, _ = self.expose("bridge", "b")
        setting = "/proc/sys/net/bridge/bridge-nf-call-iptables"
        before = self.nodes[1].attempt(f"cat {setting}").stdout.strip()
        for value in ("0", "1", before) if before else (None,):
            if value:
                self.nodes[1].sh(f"echo {value} >{setting}")
            self.assertEqual(self.reaches(self.pods["a"], address, "b") == self.ips["a"], value == "1")
            self.reaches(self.pods["b"], address, "b")

    @proves()
    def test_endpoint_changes(self):
        address, _ = self.expose("changes", "")
        for space in (self.pods["a"], self.nodes[1]):
            self.assertTrue(self.is_refused(space, address))
        draining = {"ready": False, "serving": True, "terminating": True}
        self.route("changes", "bc", b=draining, c={"ready": False})
        self.reaches(self.pods["a"], address, "b")
        self.route("changes", "bc", b=draining)
        self.reaches(self.pods["a"], address, "c")
        self.assertEqual({ask(self.pods["a"], address)[0] for _ in range(20)}, {"c"})
        delays = []
        for backend in "bcbcb":
            self.route("changes", backend)
            began = time.monotonic()
            self.reaches(self.pods["a"], address, backend)
            delays.append(time.monotonic() - began)
        with time_bound():
            self.assertLess(sorted(delays)[2], 0.2)

    @proves()
    def test_many_endpoints(self):
        # Above 16 backends the rules use a map. Each slice adds a closed port of the same pod.
        address, _ = self.expose("many", "c")
        for port in range(9000, 9016):
            self.api.create(manifest("EndpointSlice", f"many-{port}", {"kubernetes.io/service-name": "many"},
                                     addressType="IPv4", ports=[{"name": "", "port": port}],
                                     endpoints=[{"addresses": [self.ips["c"]]}]))
        wait_for(lambda: "mod 17 map" in self.nodes[1].sh("nft list table ip quarterdeck"), 20, "the map")
        self.assertEqual(self.reaches(self.pods["a"], address, "c"), self.ips["a"])

    @proves()
    def test_udp_flow_follows_the_endpoints(self):
        address, _ = self.expose("udp", "", "UDP")
        self.assertTrue(self.is_refused(self.pods["a"], address, kind=socket.SOCK_DGRAM))
        with self.pods["a"].socket(socket.SOCK_DGRAM) as flow:
            flow.connect((address, 80))
            for backend in "cbc":
                self.route("udp", backend, "UDP")
                wait_for(lambda: exchange(flow, None, 1)[0] == backend, 20, f"the flow moves to {backend}")

    @proves("KUBE21")
    def test_session_affinity(self):
        address, _ = self.expose("sticky", "bc", sessionAffinity="ClientIP")
        client = self.pods["a"]
        chosen = wait_for(lambda: {ask(client, address, seconds=1)[0]} & set("bc"), 20, "a response").pop()
        self.route("sticky", "abc")
        wait_for(lambda: f"{address}-80-{self.ips['a']}-" in self.nodes[1].sh("nft list table ip quarterdeck"), 20,
                 "the new endpoint")
        self.assertEqual({ask(client, address)[0] for _ in range(20)}, {chosen})
        self.api.patch("Service", "sticky", {"spec": {"sessionAffinityConfig": {"clientIP": {"timeoutSeconds": 1}}}})
        wait_for(lambda: "timeout 1s" in self.nodes[1].sh("nft list table ip quarterdeck"), 20, "the new timeout")
        self.assertIn(ask(client, address)[0], PODS)
        wait_for(lambda: "expires" not in self.nodes[1].sh("nft list table ip quarterdeck"), 20, "the client expires")

    @proves("P132", "P133", "KUBE21")
    def test_node_port_and_external_ip(self):
        external = "192.168.231.201"
        _, port = self.expose("outside", "a", type="LoadBalancer", externalIPs=[external])
        outsider = self.outsider()
        outsider.sh(f"ip route add {external} via {self.cluster.node_ips[1]}")
        self.reaches(outsider, self.cluster.node_ips[1], "a", port)
        self.reaches(outsider, external, "a")
        for node_ip, loopback in zip(self.cluster.node_ips, self.cluster.addresses):
            for space in (self.pods["a"], self.pods["b"], self.pods["c"], self.nodes[1]):
                self.reaches(space, node_ip, "a", port)
            self.reaches(Namespace(os.getpid()), loopback, "a", port)
        self.reaches(outsider, self.cluster.node_ips[1], "a")
        ingress = self.api.get("Service", "outside")["status"]["loadBalancer"]["ingress"]
        self.assertEqual([each["ip"] for each in ingress], list(self.cluster.node_ips))

    @proves()
    def test_local_traffic_policies(self):
        address, port = self.expose("local", "ac", type="NodePort", externalTrafficPolicy="Local",
                                    internalTrafficPolicy="Local")
        outsider, node_ip = self.outsider(), self.cluster.node_ips[1]
        self.assertEqual(self.reaches(outsider, node_ip, "c", port), outsider.address)
        self.assertEqual({ask(outsider, node_ip, port)[0] for _ in range(20)}, {"c"})
        self.reaches(self.pods["b"], address, "a")
        self.assertEqual({ask(self.pods["b"], address)[0] for _ in range(20)}, {"a"})
        self.reaches(self.nodes[2], node_ip, "a", port)

    @proves()
    def test_node_port_in_use_is_reported(self):
        with self.nodes[1].socket() as holder:
            holder.bind(("", 30001))
            holder.listen()
            self.expose("taken", "c", type="NodePort", ports=[{"port": 80, "nodePort": 30001}])
            wait_for(lambda: any(each["reason"] == "PortInUse" for each in self.api.events("taken")), 20, "an event")
            self.assertTrue(self.reaches(self.pods["a"], self.cluster.node_ips[0], "c", 30001))

    @proves()
    def test_rules_are_restored(self):
        address, _ = self.expose("restored", "c")
        self.reaches(self.pods["a"], address, "c")
        self.nodes[1].sh("nft delete table ip quarterdeck")
        self.reaches(self.pods["a"], address, "c")
        wait_for(lambda: "services.repaired" in self.cluster.ctl("events", "--json").stdout, 20, "an event")
        self.assertNotIn("Cannot update the rules", self.cluster.agent_log(1) + self.cluster.agent_log(2))
        self.assertNotIn("Another program", self.cluster.agent_log(2))

        # While another process owns the table, every update fails.
        with subprocess.Popen([*self.nodes[1].enter, "nft", "--interactive"], stdin=subprocess.PIPE,
                              stdout=subprocess.DEVNULL, bufsize=0) as owner:
            owner.stdin.write(b"delete table ip quarterdeck; add table ip quarterdeck { flags owner; }\n")
            wait_for(lambda: "services.failed" in self.cluster.ctl("events", "--json").stdout, 20, "an event")
            self.route("restored", "b")
        self.reaches(self.pods["a"], address, "b")

    @proves()
    def test_unsupported_fields(self):
        def create(**spec):
            return self.api.request("POST", path_of("Service"), service("unsupported", **spec), dryRun="All")
        self.assertEqual(create(type="NodePort").warnings, [])
        self.assertEqual(create(type="LoadBalancer").warnings, [])
        self.assertIn("ignored", create(type="LoadBalancer", loadBalancerIP="192.0.2.1").warnings[0])
        for kind, ranges, code in (("LoadBalancer", "192.0.2.0/24", 201), ("LoadBalancer", "192.0/16", 422),
                                   ("ClusterIP", "192.0.2.0/24", 422)):
            self.assertEqual(create(type=kind, loadBalancerSourceRanges=[ranges]).code, code)

    @proves()
    def test_z_rules_outlast_a_restart_without_quorum(self):
        address, _ = self.expose("lasting", "c")
        self.reaches(self.pods["a"], address, "c")

        def handle():
            return self.nodes[1].sh("nft --handle list table ip quarterdeck").splitlines()[0]
        before, other = handle(), self.cluster.agent_pid(2)
        os.kill(other, signal.SIGSTOP)
        try:
            first = self.cluster.agent_pid(1)
            os.kill(first, signal.SIGKILL)
            wait_for(lambda: self.cluster.agent_pid(1) not in (0, first), 30, "a new agent")
            self.resolves("kubernetes.default.svc.cluster.local", ["10.100.0.1"])
            self.assertEqual(ask(self.pods["a"], address)[0], "c")
            self.assertEqual(handle(), before)
        finally:
            os.kill(other, signal.SIGCONT)
        wait_for(lambda: handle() != before, 60, "the table is replaced")
        self.assertEqual(ask(self.pods["a"], address)[0], "c")

    @proves("P149", "P154", "P167", "P171", "P172", "KUBE21")
    def test_dns_records(self):
        domain = "default.svc.cluster.local"
        ports = [{"name": "http", "port": 80, "targetPort": 8080}]
        self.resolves(f"named.{domain}", [], code=NXDOMAIN)
        address = self.api.create(service("named", ports=ports))["spec"]["clusterIP"]
        self.api.create(service("headless", ports=ports, clusterIP="None", selector={"app": "echo"}))
        for space in (self.pods["a"], self.pods["c"], self.nodes[2]):
            for tcp in (False, True):
                self.resolves(f"named.{domain}", [address], space=space, tcp=tcp)
        self.resolves(f"_http._tcp.named.{domain}", [f"named.{domain}:80"], SRV)
        self.resolves(".".join(reversed(address.split("."))) + ".in-addr.arpa", [f"named.{domain}"], PTR)
        self.resolves(f"headless.{domain}", self.ips.values())
        self.resolves(f"_http._tcp.headless.{domain}", [f"{name}.headless.{domain}:8080" for name in PODS], SRV)
        self.resolves(f"c.headless.{domain}", [self.ips["c"]])
        for name, expected in (("kubernetes", "10.100.0.1"), ("named", address), ("named.default", address)):
            # The C library of busybox uses the pod's resolv.conf, with its search list.
            shown = self.kubectl("exec", "a", "--", "sh", "-c", f"ping -c1 -W1 -w1 {name} 2>&1; true").stdout
            self.assertIn(f"({expected})", shown)
        self.api.delete("Service", "named")
        self.resolves(f"named.{domain}", [], code=NXDOMAIN)

    @proves()
    def test_dns_forwarding(self):
        self.resolves("db.example.test", [], code=SERVFAIL)  # nothing listens at the node's resolver
        upstream = dns_server.DnsServer("127.0.0.1", self.nodes[1].socket(socket.SOCK_DGRAM))
        self.addCleanup(upstream.close)
        upstream.hosts["db.example.test"] = "192.0.2.7"
        self.resolves("db.example.test", ["192.0.2.7"])
        self.resolves("missing.example.test", [], code=NXDOMAIN)
        self.api.create(manifest("Service", "db", spec={"type": "ExternalName", "externalName": "db.example.test"}))
        self.resolves("db.default.svc.cluster.local", ["db.example.test", "192.0.2.7"])
        self.assertFalse([name for name, _ in upstream.asked if name.endswith(".local")])

    @proves()
    def test_dns_serves_only_the_node(self):
        name, listener = "kubernetes.default.svc.cluster.local", (self.cluster.node_ips[1], 753)
        self.resolves(name, ["10.100.0.1"], space=self.pods["c"])
        self.assertEqual(resolve(self.pods["c"], name, server=listener), (NOERROR, ["10.100.0.1"]))
        outsider = self.outsider()
        self.assertIsNone(resolve(outsider, name, tcp=True, server=listener))
        self.assertIsNone(resolve(outsider, name, server=listener, seconds=0.5))

    @proves()
    def test_dns_skydns_keys(self):
        hosts = [f"192.0.2.{number}" for number in range(1, 41)]
        for number, host in enumerate(hosts):
            self.assertTrue(put(self.cluster.endpoint(2), f"/skydns/local/skydns/many/x{number}",
                                json.dumps({"host": host, "port": 5432}), timeout=60))
        self.resolves("many.skydns.local", hosts, tcp=True)
        self.assertEqual(resolve(self.pods["a"], "many.skydns.local"), "truncated")
        self.resolves("x0.many.skydns.local", ["x0.many.skydns.local:5432"], SRV)

    def fetch_page(self, node):
        try:
            with socket.create_connection((self.cluster.addresses[node - 1], 30080), timeout=20) as connection:
                connection.sendall(b"GET / HTTP/1.0\r\n\r\n")
                with connection.makefile() as stream:
                    return stream.read().partition("\n\n")[2]
        except OSError:
            return ""

    def deploy_web(self):
        self.kubectl("apply", "-f", str(pathlib.Path(qdtest.SOURCE, "resources", "manifests", "web.yaml")))
        pages = {f"Hello from {each['metadata']['name']} on {each['spec']['nodeName']}\n"
                 for each in self.wait_pods("app=web", 3)}
        for node in (1, 2):
            seen = set()
            wait_for(lambda: seen.add(self.fetch_page(node)) or seen >= pages, 20, "each pod's page")
        return pages

    @proves()
    def test_web_example(self):
        self.assertEqual(len(self.deploy_web()), 3)

    if qdtest.FULL:
        @proves()
        def test_web_rolls_without_a_failed_request(self):
            self.deploy_web()
            pages, is_done = [], threading.Event()

            def load(node):
                while not is_done.wait(0.005):
                    pages.append(self.fetch_page(node))
            clients = [threading.Thread(target=load, args=(node,)) for node in (1, 2)]
            for client in clients:
                client.start()
            try:
                self.api.patch("ConfigMap", "web", {"data": {"greeting": "Ahoy"}})
                self.kubectl("rollout", "restart", "deployment/web")
                self.kubectl("rollout", "status", "deployment/web")
                self.wait_pods("app=web", 3)
            finally:
                is_done.set()
                for client in clients:
                    client.join()
            self.assertEqual({page.partition(" ")[0] for page in pages}, {"Hello", "Ahoy"})

        @proves()
        def test_docker_container_reaches_a_service(self):
            address, _ = self.expose("docker", "ac")
            archive = pathlib.Path(self.cluster.dir, "import.tar")
            self.cluster.in_node(1, "docker", "load", "--input", str(archive))
            self.cluster.in_node(1, "docker", "run", "--detach", "--name", "client", "busybox", "sleep", "7777")
            self.addCleanup(self.cluster.in_node, 1, "docker", "rm", "--force", "client")
            client = namespace_of("sleep", "7777")
            for backend in "ac":
                self.reaches(client, address, backend)
            self.resolves("docker.default.svc.cluster.local", [address], space=client)


if __name__ == "__main__":
    qdtest.main()
