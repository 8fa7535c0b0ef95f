#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Network policy on two nodes, with real packets. Every probe is also compared with `qdctl network check`.

The pods and containers are idle. The test opens its servers and clients in their network namespaces.
"""
import concurrent.futures
import contextlib
import json
import os
import signal
import socket
import subprocess
import threading
import time

import qdtest
from kube_case import IDLE, IMAGE, KubeCase, container, manifest, pod, service
from kube_services import namespace_of
from local_cluster import NODE_TOOLS
from network_namespaces import node_namespace
from qdtest import proves, time_bound, wait_for

TCP_PORTS = (8080, 8081, 9000)
UDP_PORT = 5353
TABLE = "inet quarterdeck-policy"


def serve(space):
    """Echoes on TCP_PORTS and UDP_PORT."""
    def echo(connection):
        with connection, contextlib.suppress(OSError):
            while data := connection.recv(100):
                connection.sendall(data)

    def accept(listener):
        while True:
            threading.Thread(target=echo, args=(listener.accept()[0],), daemon=True).start()

    def reflect(receiver):
        while True:
            receiver.sendto(*receiver.recvfrom(100))
    for port in (*TCP_PORTS, UDP_PORT):
        server = space.socket(socket.SOCK_DGRAM if port == UDP_PORT else socket.SOCK_STREAM)
        server.settimeout(None)
        server.bind(("", port))
        if port != UDP_PORT:
            server.listen(64)
        threading.Thread(target=reflect if port == UDP_PORT else accept, args=(server,), daemon=True).start()


def reaches(space, address, port, seconds):
    """`port` is as for `qdctl network check`."""
    if port == "icmp":
        ping = [os.path.join(NODE_TOOLS, "bin", "busybox"), "ping", "-c1", "-W1", address]
        return subprocess.run(["nsenter", "--target", str(space.pid), "--net", *ping], capture_output=True,
                              check=False).returncode == 0
    with space.socket(socket.SOCK_DGRAM if port.endswith("/udp") else socket.SOCK_STREAM) as client:
        client.settimeout(seconds)
        try:
            client.connect((address, int(port.split("/")[0])))
            client.send(b"?")
            return client.recv(1) == b"?"
        except (TimeoutError, ConnectionRefusedError):
            return False


def role(name):
    return {"matchLabels": {"role": name}}


def policy(name, selector, **spec):
    return manifest("NetworkPolicy", name, spec={"podSelector": selector, **spec})


class PolicyCase(KubeCase):
    NODES = 2
    NETWORK = "own"
    PODS = {}  # name: (node, namespace, role, number of the port "http")

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.spaces, cls.ips = {}, {}

    def setUp(self):
        super().setUp()
        for number in (1, 2):
            self.spaces[f"node-{number}"] = node_namespace(self.cluster, number)
        if not self.ips:
            self.api.apply(manifest("Namespace", "other", {"team": "other"}))
            self.start_pods(self.PODS)
        self.addCleanup(self.api.delete, "NetworkPolicy")

    def start_pods(self, pods):
        for name, (node, namespace, label, http) in pods.items():
            main = container(script=f"{IDLE} # pod {name}", ports=[{"name": "http", "containerPort": http}])
            self.api.apply(pod(name, main, labels={"role": label, "app": name}, namespace=namespace,
                               nodeName=f"node-{node}"))
        for name, (_, namespace, _, _) in pods.items():
            self.ips[name] = self.wait_ready(name, namespace)["status"]["podIP"]
            self.spaces[name] = namespace_of("sh", "-c", f"{IDLE} # pod {name}")
            serve(self.spaces[name])

    def verdict(self, case):
        run = self.cluster.ctl("network", "check", "--json", *case.split(), check=False)
        return json.loads(run.stdout) if run.stdout else {"allowed": run.stderr}

    def expect(self, allowed=(), denied=(), check=True):
        """Each case is "FROM TO PORT"."""
        expected = {**dict.fromkeys(allowed, True), **dict.fromkeys(denied, False)}

        def probe(case):
            source, target, port = case.split()
            return reaches(self.spaces[source], self.ips.get(target, target), port, 1 if expected[case] else 0.4)
        for observe in (probe, lambda case: self.verdict(case)["allowed"])[:2 if check else 1]:
            seen = {}

            def agrees():
                with concurrent.futures.ThreadPoolExecutor(len(expected) if observe is probe else 2) as pool:
                    seen.update(zip(expected, pool.map(observe, expected)))
                return seen == expected
            try:
                wait_for(agrees, 10, "the expected outcomes")
            except AssertionError:
                wrong = {case: seen[case] for case in expected if seen[case] != expected[case]}
                self.fail(f"{'packets' if observe is probe else 'verdicts'}: {wrong}\n{self.table(1)}{self.rows()}")

    def table(self, node):
        return self.spaces[f"node-{node}"].attempt(f"nft list table {TABLE}").stdout

    def rows(self):
        return {row["name"]: row for row in self.cluster.items("network", "policy")}

    def await_row(self, name, state):
        return wait_for(lambda: (row := self.rows().get(name)) and row["state"] == state and row, 20,
                        f"{name}: {state}")

    def calico(self, line, node=1, status=0):
        run = self.cluster.in_node(node, "calicoctl", *line.split(), check=False)
        self.assertEqual(run.returncode, status, run.stdout + run.stderr)
        return run.stdout.strip()

    def run_containers(self, nodes):
        def run(name):
            self.cluster.in_node(nodes[name], "docker", "run", "-d", "--net=none", "--name", name, IMAGE,
                                 "sleep", "1000", codes[name])
            return namespace_of("sleep", "1000", codes[name])
        codes = {name: str(len(self.spaces) + index) for index, name in enumerate(nodes)}
        with concurrent.futures.ThreadPoolExecutor(2) as pool:
            self.spaces.update(zip(nodes, list(pool.map(run, nodes))))


class Policy(PolicyCase):
    PODS = {"db": (1, "default", "db", 8080), "near": (1, "default", "web", 8081), "far": (2, "default", "web", 9000),
            "guest": (1, "other", "web", 8080)}

    @proves()
    def test_1_the_api_validates_and_describes_policies(self):
        self.assertEqual([self.table(1), self.table(2), self.rows()], ["", "", {}])
        rule = {"from": [{"ipBlock": {"cidr": "10.0.0.0/8", "except": ["11.0.0.0/16"]}}, {}],
                "ports": [{"port": "http", "endPort": 90}, {"port": 80, "endPort": 79}, {"protocol": "ICMP"}]}
        errors = self.kubectl("apply", "-f-", stdin=policy("bad", {}, ingress=[rule]), check=False).stderr
        for text in ("strict subset of `cidr`", "must specify a peer", "non-numeric", "greater than or equal", "ICMP"):
            self.assertIn(text, errors)
        self.kubectl("apply", "-f-", stdin=policy("idle", role("none"), egress=[{"ports": [{"port": 53}]}]))
        self.assertRegex(self.kubectl("get", "netpol").stdout, r"NAME +POD-SELECTOR +AGE\nidle +role=none ")
        described = self.kubectl("describe", "networkpolicy", "idle").stdout
        self.assertIn("To Port: 53/TCP", described)
        self.assertIn("Policy Types: Ingress, Egress", described)
        self.expect(["near db 8080", "far db icmp"])
        self.assertEqual(self.table(1), "")

    @proves("T62", "KUBE22")
    def test_2_ingress_on_one_bridge_across_nodes_and_through_a_service(self):
        self.spaces["node-1"].sh("echo 0 >/proc/sys/net/bridge/bridge-nf-call-iptables")
        address = self.api.apply(service("db"))["spec"]["clusterIP"]
        self.api.apply(policy("db", role("db"), ingress=[
            {"from": [{"podSelector": role("web")}], "ports": [{"port": "http"}]},
            {"from": [{"namespaceSelector": {"matchLabels": {"team": "other"}}, "podSelector": role("web")}],
             "ports": [{"port": 8081, "endPort": 8999}, {"port": UDP_PORT, "protocol": "UDP"}]}]))
        self.expect(["near db 8080", "far db 8080", "guest db 8081", "guest db 5353/udp", "db guest 8080",
                     "node-1 db 9000"],
                    ["near db 8081", "far db 5353/udp", "guest db 8080", "guest db 9000", "node-2 db 8080"])
        self.expect([f"{name} {address} 80" for name in ("near", "far", "db")], [f"guest {address} 80"], check=False)
        self.assertEqual(self.cluster.ctl("network", "check", "other/guest", "db", "8081").stdout.splitlines(), [
            "allowed: pod/other/guest to pod/default/db", "  Egress allowed: No policy selects pod/other/guest",
            "  Ingress allowed: NetworkPolicy default/db, ingress rule 2"])
        self.api.patch("Namespace", "other", {"metadata": {"labels": {"team": "none"}}})
        self.expect(denied=["guest db 8081"])

    @proves()
    def test_2_the_pods_of_a_confined_operator_reach_only_what_is_open_to_them(self):
        def label(value):
            self.api.patch("Namespace", "other", {"metadata": {"labels": {"quarterdeck/network": value}}})

        def labels():
            return self.api.get("Namespace", "other")["metadata"]["labels"]
        address = self.api.apply(service("db"))["spec"]["clusterIP"]
        self.start_pods({"mate": (2, "other", "db", 8080)})
        self.addCleanup(self.api.delete, "Pod", "mate", "other")
        for node in ("node-1", "node-2"):
            serve(self.spaces[node])
        nodes = [f"guest {each} 9000" for each in self.cluster.node_ips]
        self.expect(["guest db 8080", "guest far 8080", *nodes])

        invite = ("access", "invite", "maria", "--role", "operator", "--namespace", "other")
        for words in (invite, ("access", "sso", "grant", "team", "operator", "--namespace", "other")):
            self.assertRegex(self.cluster.ctl(*words, check=False).stderr, "network=confined, or .*network=open")
        self.assertNotIn("quarterdeck/network", labels())
        label("confined")
        self.cluster.ctl(*invite)
        self.addCleanup(label, "open")
        everything = policy("mine", {}, policyTypes=["Egress"], egress=[{}])
        self.api.create({**everything, "metadata": {"name": "mine", "namespace": "other"}})
        self.addCleanup(self.api.delete, "NetworkPolicy", "mine", "other")
        self.api.apply(policy("chart", role("db"), ingress=[{"ports": [{"port": 8080}]}]))
        self.expect(["guest mate 8080", "mate guest 5353/udp", "far guest 8080", "far db 8080"],
                    ["guest db 8080", "guest near 8080", "guest far 5353/udp", "mate db 8080", "mate far icmp", *nodes])
        self.expect([f"far {address} 80"], [f"{name} {address} 80" for name in ("guest", "mate")], check=False)
        script = "nslookup -type=a kubernetes.default.svc.cluster.local && nc -w 3 $KUBERNETES_SERVICE_HOST 443 -e true"
        for name in ("guest", "mate"):
            self.kubectl("-n", "other", "exec", name, "--", "sh", "-c", script)

        named = {"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "other"}}}
        self.api.apply(policy("named", role("db"), ingress=[{"from": [named], "ports": [{"port": 8081}]}]))
        self.api.apply(service("far", type="NodePort"))
        self.addCleanup(self.api.delete, "Service", "far")
        self.expect(["guest db 8081", "mate db 8081", "guest far 8080"], ["guest db 8080", "guest far 8081"])

        label(None)  # as in a namespace of an earlier release
        wait_for(lambda: labels().get("quarterdeck/network") == "confined", 20, "the leader labels it")
        label("open")
        self.expect(["guest db 8080", "guest near 8080", *nodes])

    @proves()
    def test_3_egress_to_blocks_and_named_ports(self):
        self.api.apply(policy("out", {"matchLabels": {"app": "far"}}, policyTypes=["Egress"], egress=[
            {"to": [{"ipBlock": {"cidr": "10.244.0.0/16", "except": [self.ips["db"] + "/32"]}}],
             "ports": [{"port": 9000}]},
            {"to": [{"podSelector": {}}], "ports": [{"port": "http"}]}]))
        self.expect(["far near 9000", "far near 8081", "far db 8080", "db far 8081"],
                    ["far db 9000", "far near 8080", "far guest 8080", "far 192.168.231.11 7443"])

    @proves()
    def test_4_a_change_is_fast_and_keeps_connections(self):
        self.api.apply(policy("db", role("db"), ingress=[{}]))
        self.await_row("pod/default/db", "Enforced")
        clients = [self.spaces[name].socket() for name in ("near", "far")]
        for client in clients:
            self.addCleanup(client.close)
            client.connect((self.ips["db"], 8080))
        self.api.apply(policy("db", role("db")))
        self.expect(denied=["near db 8080", "far db 8080"])
        for client in clients:
            client.send(b"!")
            self.assertEqual(client.recv(1), b"!")
        began = time.monotonic()
        self.api.apply(policy("db", role("db"), ingress=[{"ports": [{"port": 8080}]}]))
        wait_for(lambda: reaches(self.spaces["far"], self.ips["db"], "8080", 0.05), 10, "the new rule")
        print(f"A rule took effect after {time.monotonic() - began:.2f} s")
        with time_bound():
            self.assertLess(time.monotonic() - began, 1)
        self.api.delete("NetworkPolicy", "db")
        wait_for(lambda: self.table(1) == "", 10, "the table is removed")

    @proves("KUBE22")
    def test_5_the_first_packet_of_a_new_pod_is_filtered(self):
        self.api.apply(policy("new", role("new"), policyTypes=["Egress"], egress=[{"ports": [{"port": 8081}]}]))
        script = "; ".join(f"nc -w {seconds} {self.ips['db']} {port} -e true; echo $?"
                           for port, seconds in ((8080, 1), (8081, 60)))
        self.api.apply(pod("new", container(script=script), labels={"role": "new"}, nodeName="node-1",
                           restartPolicy="Never"))
        self.wait_phase("new", "Succeeded")
        self.assertEqual([line for line in self.api.logs("new").splitlines() if line.isdigit()], ["1", "0"])

    @proves("T85", "T87")
    def test_6_the_annotation_and_the_namespace_default(self):
        def annotate(text):
            self.api.patch("Pod", "db", {"metadata": {"annotations": {"projectcalico.org/policy": text}}})
        annotate("allow tcp from label app=far")
        self.expect(["far db 8080"], ["near db 8080", "far db 5353/udp"])
        annotate("allow tcp frm label app=far")
        self.assertIn('Unexpected "frm"', self.await_row("pod/default/db", "Degraded")["message"])
        self.expect(denied=["far db 8080"])
        annotate(None)
        self.calico("node --kubernetes")
        self.expect(["near db 8080", "far db 8080"], ["guest db 8080"])
        self.calico("node stop")

    @proves("T63", "T66", "T68", "T69", "T70", "T71", "T72", "T73", "T74", "T75", "T78", "T79", "T81", "T82")
    def test_7_calico_profiles(self):
        nodes = {"a1": 1, "b1": 1, "a2": 2, "b2": 2}
        self.run_containers(nodes)
        self.assertRegex(self.calico("version"), r"^0\.6\.0 ")
        self.assertRegex(self.calico("node"),
                         "^No IP provided. Using detected IP: 192.168.231.11\nCalico node is running with id: ")
        self.calico("node --ip=192.168.231.12", 2)
        for number, (name, node) in enumerate(nodes.items(), 1):
            self.ips[name] = f"192.168.0.{number}"
            self.assertEqual(self.calico(f"container add {name} {self.ips[name]}", node), "")
        pairs = [f"{source} {target} icmp" for source in nodes for target in nodes if source != target]
        self.expect(denied=[*pairs, "a1 192.168.231.11 icmp"], check=False)
        self.assertEqual(self.calico("profile add A", 2), "Created profile A")
        self.calico("profile add ONE")
        self.assertEqual(self.calico("container a2 profile append A", 1, 1), "Container a2 was not found.")
        for name, profile in (("a1", "A"), ("a1", "ONE"), ("b1", "ONE"), ("a2", "A")):
            self.assertEqual(self.calico(f"container {name} profile append {profile}", nodes[name]),
                             f"Profiles {profile} appended")
        shared = ["a1 b1 icmp", "b1 a1 icmp", "a1 a2 icmp", "a2 a1 icmp"]
        self.expect([*shared, "a1 192.168.231.11 icmp"], [pair for pair in pairs if pair not in shared])

        def stored(key):
            return json.loads(self.cluster.ctl("store", "get", "/calico/v1/" + key).stdout)
        self.assertEqual(stored("policy/profile/A/tags"), ["A"])
        self.assertEqual(stored("policy/profile/A/rules")["inbound_rules"], [{"action": "allow", "src_tag": "A"}])
        self.assertEqual(stored("ipam/v4/pool/192.168.0.0-16"), {"cidr": "192.168.0.0/16"})
        self.assertEqual(stored("ipam/v6/pool/fd80:24e2:f998:72d6::-64"), {"cidr": "fd80:24e2:f998:72d6::/64"})
        self.assertEqual(self.calico("profile show"), "+------+\n| Name |\n+------+\n|  A   |\n| ONE  |\n+------+")
        self.assertRegex(self.calico("endpoint show"),
                         r"Number of Endpoints \|\n.*\n\| +node-1 +\| +docker +\| +2 +\| +2 ")
        self.assertIn("192.168.231.12", self.calico("status"))

        self.assertEqual(self.calico("container a2 ip add 192.168.0.9", 2), "IP 192.168.0.9 added to a2")
        self.calico("profile ONE rule add inbound --at=1 deny icmp type 8 from cidr 192.168.0.1/32")
        self.expect(["a1 192.168.0.9 icmp", "b1 a1 icmp"], ["a1 b1 icmp"])
        self.assertEqual(self.calico("container a2 ip remove 192.168.0.9", 2), "IP 192.168.0.9 removed from a2")
        self.assertEqual(self.calico("container remove b1"), "Removed Calico interface from b1")
        self.assertNotIn(b"eth1", subprocess.check_output(
            ["nsenter", "--target", str(self.spaces["b1"].pid), "--net", "ip", "link"]))
        self.assertEqual(self.calico("node stop --force", 2), "Node stopped and all configuration removed")
        wait_for(lambda: self.table(2) == "" and not self.spaces["node-2"].ip("route show proto 114"), 10,
                 "node 2 is clean")

    @proves()
    def test_8_only_privileged_users_change_calicos_keys(self):
        def as_nobody(*command):
            return self.cluster.in_node(1, "setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", *command,
                                        check=False)
        self.assertEqual(as_nobody("calicoctl", "profile", "show").returncode, 0)
        refused = as_nobody("calicoctl", "profile", "add", "MINE")
        self.assertEqual(refused.returncode, 1)
        self.assertIn("change network policy", refused.stdout)
        refused = as_nobody("calicoctl", "node")
        self.assertEqual((refused.returncode, refused.stderr), (2, "This command must be run as root.\n"))
        for run, address in ((as_nobody, self.cluster.addresses[0]),
                             (lambda *command: self.cluster.in_node(2, *command), self.cluster.node_ips[0])):
            self.assertEqual(run("curl", "-s", "--noproxy", "*", "-o/dev/null", "-w%{http_code}", "-XPUT",
                                 "-dvalue=[]", f"http://{address}:2379/v2/keys/calico/v1/policy/profile/A/tags").stdout,
                             "403")


class Faults(PolicyCase):
    """Node 1 is the only voter, and node 2 is a worker."""

    PODS = {"db": (2, "default", "db", 8080), "near": (2, "default", "web", 8080), "far": (1, "default", "web", 8080)}
    CASES = (["near db 8080", "far db 8080"], ["near db 8081", "far db 8081"])
    # The agents of this suite are stopped for a while, which must not evict their pods.
    PRESENCE_TTL = 600
    NODES = 1
    WORKERS = 1

    def setUp(self):
        super().setUp()
        self.api.apply(policy("db", role("db"), ingress=[
            {"from": [{"podSelector": role("web")}], "ports": [{"port": 8080}]}]))
        self.expect(*self.CASES)

    @proves()
    def test_1_a_deleted_table_is_restored(self):
        self.spaces["node-2"].sh(f"nft delete table {TABLE}")
        self.expect(*self.CASES)
        wait_for(lambda: "policy.repaired" in self.cluster.ctl("events", "--json").stdout, 20, "the event")

    @proves()
    def test_2_an_unreadable_policy_isolates_its_namespace(self):
        key = "/registry/networkpolicies/default/db"
        value = self.cluster.ctl("store", "get", key).stdout
        self.cluster.ctl("store", "set", key, value[:50])
        self.assertIn("Cannot read NetworkPolicy default/db", self.await_row("pod/default/db", "Degraded")["message"])
        self.expect(denied=["near db 8080", "db far 8080"])
        self.cluster.ctl("store", "rm", key)
        self.expect(["near db 8081"])

    @proves()
    def test_3_rules_that_cannot_be_applied_close_the_pod_and_hold_new_ones(self):
        node = self.spaces["node-2"]
        node.sh("""cp /usr/sbin/nft /tmp/real-nft; cat >/tmp/nft <<'END'
#!/bin/sh
script=$(cat)
case $script in *'dport { 4242'*) [ ! -e /tmp/refuse ] || { echo refused by the test >&2; exit 1; };; esac
exec /tmp/real-nft -f - <<INPUT
$script
INPUT
END
touch /tmp/refuse; chmod +x /tmp/nft; mount --bind /tmp/nft /usr/sbin/nft""")
        try:
            self.api.apply(policy("more", role("db"), ingress=[{"ports": [{"port": 4242}]}]))
            self.assertIn("new connections are dropped", self.await_row("pod/default/db", "Failed")["message"])
            self.expect(denied=["near db 8080", "far db 8080"], check=False)
            self.assertIn("refused by the test", " ".join(self.verdict("near db 8080")["warnings"]))
            self.api.apply(pod("held", labels={"role": "db"}, nodeName="node-2"))
            wait_for(lambda: any("network policy" in each["message"] for each in self.api.events("held")), 30,
                     "the event")
            self.assertEqual(self.api.get("Pod", "held")["status"]["phase"], "Pending")
        finally:
            node.sh("rm /tmp/refuse")
        self.expect(*self.CASES)
        self.wait_ready("held", seconds=60)

    @proves()
    def test_4_calico_on_a_worker_uses_plain_routes(self):
        self.run_containers({"one": 1, "two": 2})
        self.calico("node")
        self.calico("profile add P")
        self.cluster.ctl("store", "set", "/calico/bgp/v1/host/node-2/ip_addr_v4", "192.168.231.12")
        self.assertEqual(self.calico("status", 2), "calico-node container not running")
        self.calico("node", 2)
        self.assertIn("is in this node's subnet 192.168.231.0/24", self.calico("container add two 192.168.231.1", 2, 1))
        self.assertIn("A worker cannot", self.calico("profile add Q", 2, 1))
        for node, name in enumerate(("one", "two"), 1):
            self.ips[name] = f"192.168.0.{node}"
            self.calico(f"container add {name} {self.ips[name]}", node)
            self.calico(f"container {name} profile append P", node)
        self.expect(["one two icmp", "two one icmp", "two far 8080"], ["far two icmp", "one db 8080"])
        route = self.spaces["node-1"].ip("route get 192.168.0.2")[0]
        self.assertEqual((route["gateway"], route["dev"]), ("192.168.231.12", "eth0"))
        inside = ["nsenter", "--target", str(self.spaces["one"].pid), "--net", "ip", "link"]
        mac = json.loads(subprocess.check_output([*inside[:-1], "-json", "link", "show", "eth1"]))[0]["address"]
        subprocess.run([*inside, "set", "eth1", "address", "02:00:00:00:00:01"], check=True)
        self.expect(denied=["one two icmp"], check=False)
        subprocess.run([*inside, "set", "eth1", "address", mac], check=True)
        self.expect(["one two icmp"], check=False)
        self.calico("container two profile remove P", 2)
        self.expect(denied=["one two icmp", "two one icmp"])
        self.calico("container remove two", 2)
        self.calico("container one ip add 192.168.0.2")

    @proves()
    def test_5_rules_stay_without_the_agent_and_the_store(self):
        before = self.table(2)
        agents = [self.cluster.agent_pid(number) for number in (1, 2)]
        os.kill(agents[0], signal.SIGSTOP)
        try:
            os.kill(agents[1], signal.SIGKILL)
            self.expect(*self.CASES, check=False)
            wait_for(lambda: self.cluster.agent_pid(2) not in (0, agents[1]), 30, "the next agent")
            self.expect(*self.CASES, check=False)
            self.assertEqual(self.table(2), before)
        finally:
            os.kill(agents[0], signal.SIGCONT)
        self.api.delete("NetworkPolicy", "db")
        self.expect(["near db 8081"])

    @proves()
    def test_6_a_broadcast_does_not_reach_an_isolated_pod(self):
        def is_answered(address):
            with self.spaces["near"].socket(socket.SOCK_DGRAM) as client:
                client.setsockopt(socket.SOL_SOCKET, socket.SO_BROADCAST, 1)
                client.settimeout(0.5)
                client.sendto(b"?", (address, UDP_PORT))
                with contextlib.suppress(TimeoutError):
                    while client.recvfrom(1)[1][0] != self.ips["db"]:
                        pass
                    return True
                return False
        addresses = [self.ips["db"].rsplit(".", 1)[0] + ".255", "224.0.0.1"]
        self.assertFalse(any(map(is_answered, addresses)))
        self.api.delete("NetworkPolicy", "db")
        wait_for(lambda: all(map(is_answered, addresses)), 10, "answers without the policy")

    @proves()
    def test_7_after_a_boot_the_rules_precede_the_pods(self):
        self.cluster.crash(2)
        self.cluster.start_node(2)
        self.spaces["node-2"] = node_namespace(self.cluster, 2)
        namespace_of("sh", "-c", f"{IDLE} # pod db")
        self.assertIn("th dport 8080", self.table(2).replace("tcp dport", "th dport"))


if __name__ == "__main__":
    qdtest.main()
