# SPDX-License-Identifier: GPL-3.0-or-later
"""A visitor enters at a server, and reaches a pod and a NAS in a home that has the workers a and b."""
import http.client
import json
import socket
import ssl
import subprocess
from pathlib import Path

import control_groups
import routers
import sample_images
from kube_case import HTTPD, IMAGE, KUBECTL, manifest
from local_cluster import NODE_TOOLS
from mesh import MeshCase, Node
from network_namespaces import Namespace
from qdtest import main, program, proves
from web_sites import browse, serve_http


class VisitorCase(MeshCase):
    @classmethod
    def start_engine(cls, node: Node) -> None:
        groups, root = control_groups.new(), node.dir
        cls.addClassCleanup(control_groups.remove, groups)
        engine = subprocess.Popen(
            [*node.before, program("quarterdeck-unitd"), "--run", f"{root}/run", "--kernel-log", "",
             "--log", f"{root}/log", "--stamps", f"{root}/stamps", "--unit-path", "/run/systemd/system"],
            stderr=subprocess.DEVNULL, preexec_fn=lambda: control_groups.enter(groups))
        cls.addClassCleanup(engine.wait)
        cls.addClassCleanup(engine.terminate)

    def kubectl(self, *words: str, stdin: str = "") -> str:
        with open(f"{self.server.dir}/kubeconfig", "w", encoding="utf-8") as file:
            file.write(self.server.ctl("kubeconfig"))
        command = [*self.server.before, KUBECTL, "--kubeconfig", f"{self.server.dir}/kubeconfig",
                   "--cache-dir", f"{self.server.dir}/cache", *words]
        return subprocess.run(command, input=stdin, text=True, stdout=subprocess.PIPE, check=True).stdout

    def publish(self) -> None:
        """A pod of node a, at port 8081."""
        pod = self.pod = self.enterContext(self.nodes["a"].container())
        serve_http(pod, "pod")
        for each in (manifest("Service", "web", spec={"type": "LoadBalancer", "ports": [{"port": 8081}]}),
                     manifest("Endpoints", "web", subsets=[
                         {"addresses": [{"ip": pod.address, "nodeName": "a"}], "ports": [{"port": 8000}]}])):
            self.kubectl("create", "-f", "-", stdin=json.dumps(each))


class Upgraded(VisitorCase):
    @proves()
    def test_the_mesh_neither_closes_nor_opens_a_port(self) -> None:
        home = routers.Home(self.internet)
        self.console = self.server = node = self.node("a", home, 1)
        neighbour, address, second = home.machine(5), home.address(1), home.address(7)
        node.init("--address", address).start().pair(address)
        node.host.sh(f"ip address add {second}/24 dev eth0")
        self.publish()
        self.kubectl("annotate", "service", "web", "quarterdeck/published-addresses=node")
        node.ctl("mesh", "enable", "--yes")
        self.expect(lambda: not self.status()["members"][0]["formerAddress"], 30, "the move has ended")
        # A node without a unit engine is not Ready, so the Service's status would never list its address.
        self.kubectl("patch", "service", "web", "-p", '{"spec": {"externalIPs": ["10.209.0.2"]}}')
        node.reboot()
        node.start()
        self.expect(lambda: "10.209.0.2 . tcp" in node.host.sh("nft list ruleset"), 30, "the new rules")
        self.expect(lambda: neighbour.attempt(f"curl -sm 2 {address}:8081").stdout == "pod None", 30, "the port")
        self.assertEqual(neighbour.attempt(f"curl -sm 20 {second}:8081").returncode, 7)


class OpenConnections(VisitorCase):
    def connect(self, space: Namespace, address: str, port: int) -> http.client.HTTPConnection:
        self.expect(lambda: space.attempt(f"curl -sm 2 {address}:{port}").stdout == "pod None", 30, address)
        client = http.client.HTTPConnection(address)
        client.sock = self.enterContext(space.socket())
        client.sock.settimeout(60)
        client.sock.connect((address, port))
        return client

    @proves()
    def test_connections_through_a_service_outlast_each_change_of_the_tunnel(self) -> None:
        home = routers.Home(self.internet)
        a, b, c = (self.node(name, home, number) for number, name in enumerate("abc", 1))
        self.console = self.server = a
        a.init("--address", a.host.address).start().pair(a.host.address)
        for node in (b, c):
            node.enter(a, a.host.address, worker=True)
        self.publish()
        service = json.loads(self.kubectl("get", "service", "web", "-o", "json"))["spec"]
        clients = [self.connect(home.machine(5), b.host.address, service["ports"][0]["nodePort"]),
                   self.connect(c.host, service["clusterIP"], 8081)]

        def change(*command: str) -> None:
            a.ctl(*command)
            for client in clients:
                client.request("GET", "/")
                self.assertEqual(client.getresponse().read(), b"pod None")

        change("network", "backend", "wireguard")
        change("network", "backend", "vxlan")
        Path(a.dir, "step.js").write_text("await cluster.api.mesh.enable({yes: true})")
        change("run", f"{a.dir}/step.js")
        for node in (a, b, c):  # only one has moved, but the others' routes may now change at any time
            self.assertEqual(node.host.sh("wg show qd-mesh allowed-ips").count("/24"), 2)
        self.expect(lambda: "10.209." in a.ctl("node", "list", check=False), 30, "the first node has moved")
        self.await_links("path", a_b="Lan", a_c="Lan", b_c="Lan")
        change("mesh", "enable", "--yes")
        self.expect(lambda: not any(node.host.ip("link show flannel.1") for node in (a, b, c)), 30, "vxlan is gone")
        change("mesh", "status")


class Isolated(VisitorCase):
    @proves()
    def test_a_service_at_home_admits_visitors_and_no_other_pod(self) -> None:
        public = routers.Network(self.internet, ipv6=True)
        self.console = self.server = server = self.node("server", public, 1)
        home, address, visitor = self.node("a", routers.Home(self.internet), 1), public.address(1), public.machine(9)
        server.init("--mesh", "on")
        for node in (server, home):
            node.host.sh(f"mount -t tmpfs tools /usr/local/sbin; ln -s {NODE_TOOLS}/usr/sbin/runc /usr/local/sbin")
            self.start_engine(node)
        server.start().pair("127.0.0.1")
        home.enter(server, address, worker=True)
        server.ctl("ingress", "enable")
        server.ctl("image", "import", sample_images.save(f"{server.dir}/image.tar", sample_images.image(IMAGE)))
        web = {"image": IMAGE, "pull_policy": "never", "command": ["sh", "-c", HTTPD], "restart": "always",
               "x-quarterdeck-node": "a"}
        route = {"traefik.http.routers.a.rule": "Host(`shop.test`)"}
        file = Path(server.dir, "compose.yaml")
        file.write_text(json.dumps({"name": "shop", "services": {
            "routed": {**web, "expose": [8080], "labels": route}, "open": {**web, "ports": ["8082:8080"]}}}))
        self.addCleanup(server.ctl, "compose", "-f", file, "down")
        server.ctl("compose", "-f", file, "up", "--wait-timeout", "90")
        for target in (f"-H Host:shop.test {address}", f"{address}:8082", f"[{public.address6(1)}]:8082"):
            self.expect(lambda: visitor.attempt(f"curl -sm 2 {target}").stdout.startswith("shop-"), 15, target)
        other = self.enterContext(server.container())
        for name, status in (("open", 0), ("routed", 28)):
            pod = self.kubectl("get", "pod", "-n", "shop", "-l", f"app.kubernetes.io/component={name}",
                               "-o", "jsonpath={.items[0].status.podIP}")
            self.expect(lambda: other.attempt(f"curl -sm 2 {pod}:8080").returncode == status, 15, name)


class FrontDoor(VisitorCase):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.home, cls.public = routers.Home(cls.internet), routers.Network(cls.internet, ipv6=True)
        cls.console = cls.server = cls.node("server", cls.public, 1)
        cls.address, cls.visitor = cls.public.address(1), cls.public.machine(9)
        cls.server.init("--mesh", "on")
        cls.start_engine(cls.server)
        cls.server.start().pair("127.0.0.1")
        for number, name in enumerate("ab", 1):
            cls.node(name, cls.home, number).enter(cls.server, cls.address, worker=True)
        cls.server.ctl("ingress", "enable")
        cls.nas = cls.home.machine(5)
        serve_http(cls.nas, "nas")

    def shows(self, host: str, name: str) -> None:
        reply = f"{name} {self.visitor.address}"
        self.expect(lambda: all(browse(self.visitor, self.address, host) == reply for _ in range(4)), 30, reply)

    def sources_seen(self) -> list[str]:
        """The source, in the pod, of a visitor's connection to the published port, unless its port has changed."""
        with self.visitor.socket() as link:
            link.connect((self.address, 8081))
            link.sendall(b"GET / HTTP/1.1\r\n\r\n")
            self.assertIn(b"pod None", link.recv(100))
            lines = self.pod.sh(f"ss -Htn state established dport {link.getsockname()[1]}").splitlines()
        return [line.split()[-1].partition(":")[0] for line in lines]

    def forward(self, *words: str) -> str:
        """Returns the error, if any."""
        return self.server.command("--config", f"{self.server.dir}/console", "ingress", "forward", "--http-only",
                                   *words, name="qdctl").stderr

    @proves()
    def test_1_a_route_and_a_port_lead_to_a_pod_at_home(self) -> None:
        self.assertIn(f"Address: {self.address}\n", self.server.ctl("ingress", "status"))
        self.publish()
        self.kubectl("create", "ingress", "web", "--rule", "web.test/*=web:8081")
        self.shows("web.test", "pod")
        for client, host in ((self.visitor, self.address), (self.visitor, f"[{self.public.address6(1)}]"),
                             (self.nas, self.home.address(2))):
            self.expect(lambda: client.attempt(f"curl -sm 2 {host}:8081").stdout == "pod None", 30, host)
        self.nodes["a"].host.sh("sysctl -q net.ipv4.conf.all.rp_filter=1")
        self.expect(lambda: self.sources_seen() == [self.visitor.address], 30, "the visitor's address")
        for node in (self.server, self.nodes["a"]):
            node.kill()
            self.assertEqual(self.sources_seen(), [self.visitor.address])
            node.start()
            self.assertEqual(self.sources_seen(), [self.visitor.address])
        self.shows("web.test", "pod")
        self.check_the_entry_node_is_trusted_only_with_the_table()

    def check_the_entry_node_is_trusted_only_with_the_table(self) -> None:
        host = self.nodes["a"].host

        def trusts() -> bool:
            return "0.0.0.0/0" in host.sh("wg show qd-mesh allowed-ips")

        self.expect(trusts, 30, "the server is the entry node")
        self.assertNotIn("chain visitors", self.server.host.sh("nft list table ip quarterdeck-mesh"))
        host.sh("cp /usr/sbin/nft /run/nft; mount --bind /bin/false /usr/sbin/nft")
        try:
            host.sh("/run/nft delete table ip quarterdeck-mesh")
            self.expect(lambda: not trusts(), 10, "only the server's own addresses are accepted")
            self.expect(lambda: self.visitor.attempt(f"curl -sm 2 {self.address}:8081").stdout == "pod None", 10,
                        "the server masquerades its visitors")
        finally:
            host.sh("umount -l /usr/sbin/nft")
        self.expect(lambda: self.sources_seen() == [self.visitor.address], 30, "the visitor's address")

    @proves()
    def test_2_a_route_leads_to_a_machine_at_home(self) -> None:
        self.assertEqual(self.forward("NAS.test", f"{self.nas.address}:8000"), "")
        self.shows("nas.test", "nas")
        secure, pem = self.home.machine(6), f"{self.server.dir}/nas.pem"
        secure.sh(f"openssl req -x509 -newkey ed25519 -nodes -subj /CN=nas -keyout {pem} -out {pem}")
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(pem)
        serve_http(secure, "secure", context)
        for target, name in ((f"http://{self.nas.address}", "nas"), (f"https://{secure.address}", "secure")):
            self.assertEqual(self.forward("other.test", f"{target}:8000/", "--via", "b"), "")
            self.shows("other.test", name)

    @proves()
    def test_3_bad_forwards_are_refused(self) -> None:
        nas = self.nas.address
        for cause, *words in (("loopback", "x.test", "127.0.0.1:8000"), ("Invalid domain", "x y", nas),
                              ("Invalid target", "x.test", "nas.test"), ("Invalid target", "x.test", f"{nas}/admin"),
                              ("Invalid target", "x.test", f"{nas}:99999"), ("Invalid target", "x.test", "192.168.5"),
                              ("another route", "web.test", nas), ("nowhere", "x.test", nas, "--via", "nowhere")):
            self.assertIn(cause, self.forward(*words), words)

    @proves()
    def test_4_a_gateway_relays_only_to_endpoints(self) -> None:
        gateway = next(each["address"] for each in self.status()["members"] if each["name"] == "a")
        for port, reply in ((8000, b"\0Z"), (8001, b"")):
            with self.server.host.socket() as link:
                link.connect((gateway, 754))
                link.sendall(b"\4\1" + port.to_bytes(2, "big") + socket.inet_aton(self.nas.address) + b"\0")
                self.assertEqual(link.recv(2), reply)

    @proves()
    def test_5_the_route_outlasts_a_gateway_and_is_removed_whole(self) -> None:
        self.nodes["a"].host.sh("ip link set eth0 down")
        self.shows("nas.test", "nas")
        for host in ("nas.test", "other.test"):
            self.server.ctl("ingress", "unforward", host)
        self.expect(lambda: "forward-" not in self.kubectl("get", "ingress,service,endpointslice"), 30, "no objects")
        self.expect(lambda: "10.209." not in self.nodes["b"].host.sh("ss -ltn sport 754"), 30, "no listener")
        self.expect(lambda: browse(self.visitor, self.address, "nas.test") == "No route\n", 30, "no route")


if __name__ == "__main__":
    main()
