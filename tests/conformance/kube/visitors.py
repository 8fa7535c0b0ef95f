# SPDX-License-Identifier: GPL-3.0-or-later
"""Visitors reach routes and published ports at a node's public addresses, which the cluster itself does not use.

Each node has a second link, to a visitor. The test opens its servers in the network namespaces of idle pods.
"""
import ipaddress
import json
import os
import pathlib
import socket
import subprocess
import time

from ingress_case import NETWORKING, IngressCase, site
from kube_case import IDLE, IMAGE, container, path_of, pod, service
from kube_services import REFUSED, TIMED_OUT, exchange, namespace_of, serve
from network_namespaces import NewNamespace, node_namespace
from pending_upgrade import begin_upgrade, end_upgrade, findings
from qdtest import main, proves, time_bound, wait_for
from web_sites import browse, family_of, serve_http

TCP, UDP = socket.SOCK_STREAM, socket.SOCK_DGRAM
PUBLIC4, PUBLIC6, SECOND6 = "198.51.100.1", "2001:db8::1", "2001:db8::11"
VISITOR4, VISITOR6 = "198.51.100.2", "2001:db8::2"
STAND_IN = "192.88.99.200"


class Visitors(IngressCase):
    NODES = 1
    WORKERS = 1
    NETWORK = "own"

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.nodes = {number: node_namespace(cls.cluster, number) for number in (1, 2)}
        cls.visitors = {number: cls.enterClassContext(NewNamespace()) for number in cls.nodes}
        for number, visitor in cls.visitors.items():
            visitor.move_in(cls.nodes[number], f"""
                ip link add wan up type veth peer name eth0 netns PID; sysctl -qw net.ipv6.conf.wan.disable_ipv6=0
                ip address add {PUBLIC4}/24 dev wan
                ip address add {PUBLIC6}/64 dev wan nodad; ip address add {SECOND6}/64 dev wan nodad""")
            visitor.sh(f"ip link set eth0 up; ip address add {VISITOR4}/24 dev eth0; "
                       f"ip address add {VISITOR6}/64 dev eth0 nodad")
        cls.up("8081:8080", "8081:8080/udp", "30081:8080").check_returncode()
        serve(namespace_of("sh", "-c", f"{IDLE} # web"), "web")
        cls.home = int(cls.api.list("Pod", "shop")[0]["spec"]["nodeName"][-1])

    @classmethod
    def up(cls, *ports: str, name: str = "shop", allow: object = None) -> subprocess.CompletedProcess:
        web = {"image": IMAGE, "entrypoint": ["sh", "-c", f"{IDLE} # web".replace("$", "$$")], "ports": ports}
        if allow is not None:
            web["x-quarterdeck-allow-list"] = allow
        file = pathlib.Path(cls.cluster.dir, "compose.yaml")
        file.write_text(json.dumps({"name": name, "services": {"web": web}}))
        return cls.cluster.ctl("compose", "up", "-f", str(file), check=False, timeout=120)

    def ask(self, node: int, address: str, port: int = 8081, kind: int = TCP) -> tuple:
        with self.visitors[node].socket(kind, family_of(address)) as client:
            return exchange(client, (address, port), 1)

    def expect(self, responder: str, *target: object) -> str:
        """Returns the visitor's address, as the responder has seen it."""
        found = self.eventually(lambda: self.ask(*target), lambda got: got[0] == responder, f"{responder} at {target}")
        self.assertEqual(found[0], responder)
        return found[1]

    def program(self, node: int, port: int, kind: int = TCP, uid: int = 0) -> socket.socket:
        """It listens, and never responds."""
        listener = self.enterContext(self.nodes[node].socket(kind))
        os.fchown(listener.fileno(), uid, uid)
        listener.bind(("", port))
        if kind == TCP:
            listener.listen(64)
        return listener

    def wait_no_conflict(self) -> None:
        wait_for(lambda: "service.port" not in self.cluster.ctl("cluster", "health", "--json", check=False).stdout,
                 30, "the conflict has ended")

    @proves()
    def test_1_exactly_the_requested_ports_are_open_at_every_address(self) -> None:
        for node in self.nodes:
            for address in (PUBLIC4, PUBLIC6, SECOND6):
                for port, kind in ((8081, TCP), (8081, UDP), (30081, TCP)):
                    self.expect("web", node, address, port, kind)
        self.assertEqual(self.expect("web", self.home, PUBLIC4), VISITOR4)
        self.assertNotIn("nodePort", str(self.api.get("Service", "web-published", "shop")["spec"]["ports"]))

    @proves()
    def test_1_no_visitor_has_an_insiders_address(self) -> None:
        self.assertTrue(ipaddress.ip_address(STAND_IN).is_global)
        away = 3 - self.home
        for kind in (TCP, UDP):
            for node, address in ((away, PUBLIC4), (away, PUBLIC6), (self.home, PUBLIC6)):
                self.assertEqual(self.expect("web", node, address, 8081, kind), STAND_IN, (node, address))

        # The far node must not take a repeated SYN for the entry node's own.
        self.nodes[self.home].sh("nft 'add table lossy; "
                                 "add chain lossy in { type filter hook prerouting priority -400; }; "
                                 "add rule lossy in tcp dport 8080 tcp flags syn numgen inc mod 2 == 0 drop'")
        self.addCleanup(self.nodes[self.home].sh, "nft delete table lossy")
        with self.visitors[away].socket() as client:
            self.assertEqual(exchange(client, (PUBLIC4, 8081), 10), ("web", STAND_IN))

    @proves()
    def test_1_visitors_of_a_manifests_ports_are_no_insiders(self) -> None:
        self.api.apply(pod("mail", container(script=f"{IDLE} # mail"), labels={"app": "mail"}, nodeName="node-1"))
        self.api.apply(pod("host", container(), labels={"app": "host"}, nodeName="node-1", hostNetwork=True))
        serve(namespace_of("sh", "-c", f"{IDLE} # mail"), "mail")
        serve(self.nodes[1], "host")
        self.addCleanup(self.api.delete, "Pod")
        for name, port in (("mail", 2525), ("host", 2526)):
            self.api.create(service(name, port, 8080, type="LoadBalancer"))
            self.addCleanup(self.api.delete, "Service", name)
            self.assertEqual(self.expect(name, 1, PUBLIC4, port), VISITOR4)
            for node, address in ((2, PUBLIC4), (1, PUBLIC6), (2, PUBLIC6)):
                self.assertEqual(self.expect(name, node, address, port), STAND_IN, (name, node, address))

    @proves()
    def test_2_a_policy_holds_for_visitors_at_every_node(self) -> None:
        path = f"{NETWORKING}/namespaces/shop/networkpolicies"
        private = [{"ipBlock": {"cidr": each}} for each in ("10.0.0.0/8", "192.168.0.0/16")]
        rules = [{"from": private}, {"ports": [{"port": 8080, "protocol": "UDP"}]}]
        self.api.call("POST", path, {"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy",
                                     "metadata": {"name": "lan"}, "spec": {"podSelector": {}, "ingress": rules}})
        self.addCleanup(self.api.call, "DELETE", path + "/lan")
        for node in self.nodes:
            self.expect(TIMED_OUT[0], node, PUBLIC4)
            self.expect(TIMED_OUT[0], node, PUBLIC6)
            self.expect("web", node, PUBLIC6, 8081, UDP)

    @proves()
    def test_2_an_address_list_holds_at_every_node(self) -> None:
        ports = ("8081:8080", "8081:8080/udp", "30081:8080")
        self.addCleanup(self.up, *ports)
        for admitted, refused, visitor in ((PUBLIC4, PUBLIC6, VISITOR4 + "/32"), (PUBLIC6, PUBLIC4, VISITOR6 + "/128")):
            self.up(*ports, allow=[visitor]).check_returncode()
            for node in self.nodes:
                for target in ((8081, TCP), (8081, UDP), (30081, TCP)):
                    self.expect("web", node, admitted, *target)
                    wait_for(lambda: self.ask(node, refused, *target)[0] != "web", 10, f"{refused} refuses")
            rows = [row for row in self.cluster.items("network", "exposure") if "shop/" in row["reason"]]
            self.assertEqual([(row["from"], admitted in row["addresses"]) for row in rows], [([visitor], True)] * 6)
        for cause, port, allow in (("Invalid address list", "8081:8080", "10.1"), ("Invalid address", "8081:8080", []),
                                   ("restricts nothing", {"target": 80, "x-quarterdeck-allow-list": VISITOR4}, None),
                                   ("without an address", f"{PUBLIC4}:8081:8080", VISITOR4)):
            self.assertIn(cause, self.up(port, allow=allow).stderr)
        self.assertIn("only one mapping", self.up("127.0.0.1:8081:8080", f"{PUBLIC4}:8081:8080").stderr)

    @proves()
    def test_3_the_port_of_a_program_is_refused(self) -> None:
        for node, port, kind, name in ((1, 9001, TCP, "TCP"), (2, 9002, UDP, "UDP"), (2, 30003, TCP, "TCP")):
            self.program(node, port, kind)
            run = self.up(f"{port}:80/{name.lower()}", name="late")
            self.assertIn(f"Port {port}/{name} is already in use on node-{node}", run.stderr)
        self.assertEqual(self.api.list("Pod", "late"), [])
        balancer = service("late", 9001, type="LoadBalancer")
        self.assertEqual(self.api.request("POST", path_of("Service"), balancer).code, 422)

    @proves()
    def test_4_a_later_conflict_is_reported(self) -> None:
        with self.program(2, 8081, uid=1000):
            self.wait_problem("service.port")
            self.expect("web", 2, PUBLIC4)
        self.wait_no_conflict()
        with self.program(2, 8081) as program:
            self.wait_problem("service.port")
            self.expect(TIMED_OUT[0], 2, PUBLIC4)
            connection, peer = program.accept()
            connection.close()
            self.assertEqual(peer[0], VISITOR4)
            self.expect("web", 1, PUBLIC4)
        self.expect("web", 2, PUBLIC4)
        self.wait_no_conflict()

    @proves()
    def test_5_the_ingress_and_a_service_do_not_share_a_port(self) -> None:
        self.refuses("shop/web-published", "ingress", "enable", "--http-port", "8081")
        self.cluster.ctl("ingress", "enable", "--node", "node-1", "--node", "node-2",
                         "--trusted-proxy", "2001:db8:1::/48")
        self.assertIn("give the service a domain", self.up("80:80", name="late").stderr)

    @proves()
    def test_6_a_route_has_the_visitors_address(self) -> None:
        for name in ("node-1", "node-2"):
            self.api.apply(pod(name, container(script=f"{IDLE} # {name}"), labels={"app": "site"}, nodeName=name))
            serve_http(namespace_of("sh", "-c", f"{IDLE} # {name}"), name)
        self.api.create(service("site", 80, 8000))
        self.ingress("site", site("site.test", "site"))
        for visitor in self.visitors.values():
            for address, source in ((PUBLIC4, VISITOR4), (PUBLIC6, VISITOR6)):
                for reply in (f"node-1 {source}", f"node-2 {source}"):
                    self.assertTrue(wait_for(lambda: browse(visitor, address, "site.test") == reply, 30, reply))

    @proves()
    def test_7_an_upgraded_cluster_opens_nothing_new(self) -> None:
        def expect_no_new_address() -> None:
            for target in ((PUBLIC4, 8081), (PUBLIC6, 8081), (PUBLIC6, 30081)):
                self.expect(REFUSED[0], 1, *target)
        node_port = 30555
        as_stored_by_release = [{"op": "add", "path": "/spec/ports/0/nodePort", "value": node_port}]
        self.api.patch("Service", "web-published", as_stored_by_release, "shop", patch_type="json")
        begin_upgrade(self, "published-ports")
        expect_no_new_address()
        self.expect("web", 1, PUBLIC4, node_port)
        self.assertIn("node-ports:Service/shop/web-published", findings(self))

        end_upgrade(self)
        self.expect(REFUSED[0], 1, PUBLIC4, node_port)
        self.up("8081:8080", "25:8080", "30081:8080").check_returncode()
        expect_no_new_address()
        self.kubectl("annotate", "-n", "shop", "service", "--all", "--overwrite", "quarterdeck/published-addresses=all")
        self.expect("web", 1, PUBLIC6, 30081)

        self.cluster.ctl("ingress", "enable", "--ipv6", "off")
        self.expect(REFUSED[0], 1, PUBLIC6, 80)
        self.cluster.ctl("ingress", "enable", "--ipv6", "on")
        wait_for(lambda: browse(self.visitors[1], PUBLIC6, "site.test"), 30, "the route has IPv6")

    @proves()
    def test_8_both_sides_of_a_cut_keep_serving(self) -> None:
        self.nodes[2].sh("nft 'add table cut; add chain cut in { type filter hook prerouting priority -400; }; "
                         "add rule cut in iifname eth0 drop'")
        start = time.monotonic()
        for visitor in self.visitors.values():
            wait_for(lambda: all(browse(visitor, PUBLIC4, "site.test") for _ in range(6)), 30, "no request is slow")
        seconds = time.monotonic() - start
        print(f"The lost pods were left out after {seconds:.1f} s")
        with time_bound():
            self.assertLess(seconds, 8)
        self.assertEqual(browse(self.visitors[2], PUBLIC4, "site.test", 20), f"node-2 {VISITOR4}")
        self.nodes[2].sh("nft delete table cut")
        wait_for(lambda: browse(self.visitors[2], PUBLIC4, "site.test") == f"node-1 {VISITOR4}", 30, "the pod is back")

    @proves()
    def test_9_a_denied_port_is_closed_before_the_node_reaches_the_cluster(self) -> None:
        worker = self.nodes[2]
        worker.sh("nft 'add table cut; add chain cut in { type filter hook prerouting priority -400; }; "
                  "add rule cut in iifname eth0 drop'")
        self.addCleanup(worker.sh, "nft delete table cut")
        former = self.cluster.agent_pid(2)
        self.cluster.restart_agent(2)
        wait_for(lambda: self.cluster.agent_pid(2) not in (0, former), 30, "the next agent")
        worker.sh("iptables -N ufw-user-input; iptables -A ufw-user-input -p tcp --dport 8081 -j DROP")
        wait_for(lambda: "--ctorigdstport 8081 -j DROP" in worker.sh("iptables-save"), 30, "the rule")


if __name__ == "__main__":
    main()
