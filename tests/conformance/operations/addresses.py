# SPDX-License-Identifier: GPL-3.0-or-later
"""Floating addresses, as a machine on the nodes' network sees them."""
import contextlib
import json
import os
import signal
import socket
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

from control_client import ControlClient
from kube_case import HTTPD, KubeCase, condition, container, path_of, pod, service
from network_namespaces import NewNamespace, node_namespace
from qdtest import main, program, proves, time_bound, wait_for

API = "192.168.231.100"
SHARED = "/_qd/operations/shared"
RESERVATIONS = "/_qd/operations/voters/address-reservations"


class AddressCase(KubeCase):
    NETWORK = "own"
    WORKERS = 1

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.nodes = {number: node_namespace(cls.cluster, number) for number in range(1, cls.cluster.count + 1)}
        cls.worker = cls.cluster.count
        # It reaches only the voters.
        cls.lan = cls.enterClassContext(NewNamespace()).join_lan(cls.nodes[cls.worker], "192.168.231.200")

    def row(self, owner):
        return next((row for row in self.cluster.items("address", "list") if row["owner"] == owner), {})

    def holders(self, address):
        """The nodes whose kernel has the address; fails if there are two."""
        def has(number):
            with open(f"/proc/{self.nodes[number].pid}/net/fib_trie", encoding="ascii") as file:
                return f"-- {address}\n" in file.read()
        found = [number for number in self.nodes if has(number)]
        found = [number for number in found if has(number)]  # it may have moved between two reads
        self.assertLessEqual(len(found), 1, f"{address} is on the nodes {found}")
        return found

    def holder(self, address):
        return wait_for(lambda: self.holders(address), 20, f"a node has {address}")[0]

    def connects(self, address, port):
        with self.lan.socket() as client:
            client.settimeout(0.05)
            return client.connect_ex((address, port)) == 0

    def fetch(self, client, address):
        def attempt():
            with contextlib.suppress(OSError), client.socket() as connection:
                connection.settimeout(2)
                connection.connect((address, 80))
                connection.sendall(b"GET / HTTP/1.0\r\n\r\n")
                with connection.makefile() as response:
                    return response.read().partition("\n\n")[2].strip()
        return wait_for(attempt, 30, f"a response from {address}")

    def address_of(self, name):
        found = self.wait_object(
            "Service", name, lambda each: condition(each, "FloatingAddressAssigned")["status"] == "True")
        (ingress,) = found["status"]["loadBalancer"]["ingress"]
        return ingress["ip"]

    def assert_api_has_a_valid_certificate(self):
        wait_for(lambda: self.connects(API, 6443), 20, "the API accepts connections")
        with self.api.context.wrap_socket(self.lan.socket(), server_hostname=API) as connection:
            connection.connect((API, 6443))
            connection.sendall(f"GET {path_of('Node')}?resourceVersion=0 HTTP/1.1\r\nHost: {API}\r\n\r\n".encode())
            self.assertIn(b" 200 ", connection.recv(20))

    def assert_claim_follows_its_port(self):
        ids = [node["id"] for node in self.cluster.nodes().values()]
        claim = {"version": 1, "request": "lan", "nodes": ids, "port": 8099}
        self.cluster.ctl("store", "set", f"{SHARED}/address-claims/sample", json.dumps(claim))
        wait_for(lambda: "port 8099" in self.row("sample").get("message", ""), 20, "the cause is reported")
        address = self.cluster.ctl("store", "get", f"{SHARED}/address-grants/sample").stdout.strip()
        self.assertEqual((self.row("sample")["address"], self.holders(address)), (address, []))
        self.await_problem("address.down")
        for number in (self.worker, 1):
            with self.nodes[number].socket() as listener:
                listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
                listener.bind(("", 8099))
                listener.listen(1024)
                wait_for(lambda: self.holders(address) == [number], 20, f"it is on node {number}")
                wait_for(lambda: self.row("sample")["nodeName"] == f"node-{number}", 20, "the list shows it")
        self.cluster.ctl("store", "rm", f"{SHARED}/address-claims/sample")
        wait_for(lambda: self.cluster.ctl("store", "get", f"{SHARED}/address-grants/sample", check=False).returncode,
                 20, "the grant is deleted")

    def assert_stays_while_restarting(self, number, address):
        holders = [self.holder(address)]
        starts = self.cluster.agent_log(number).count(" running at ")
        os.kill(self.cluster.agent_pid(number), signal.SIGUSR2)

        def has_ended():
            self.assertEqual(self.holders(address), holders)
            if self.cluster.agent_log(number).count(" running at ") == starts:
                return False
            listed = self.cluster.ctl("store", "ls", RESERVATIONS, check=False)
            return listed.returncode == 0 and not listed.stdout.strip()
        wait_for(has_ended, 60, "the agent runs again, and the reservation has ended")

    def await_problem(self, rule):
        wait_for(lambda: rule in self.cluster.ctl("cluster", "health", "--json", check=False).stdout, 30, rule)


class Addresses(AddressCase):
    NODES = 3

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.api.create(service("early", 81, type="LoadBalancer"))
        wait_for(lambda: condition(cls.api.get("Service", "early"), "NodeAddressesAssigned"), 30, "node addresses")
        cls.cluster.ctl("address", "pool", "set", "lan", f"{API}-192.168.231.103")
        cls.cluster.ctl("address", "api", "set", API)

    def assert_moves(self, what, old, fault):
        """The client has the old holder in its ARP cache, so it depends on the announcement."""
        wait_for(lambda: self.connects(API, 7443), 20, "the address answers")
        started = time.monotonic()
        fault()
        wait_for(lambda: self.holders(API) not in ([], [old]) and self.connects(API, 7443), 30, "the address moves")
        seconds = time.monotonic() - started
        print(f"\n{what}: the address answered on another node after {seconds:.2f} s", flush=True)
        with self.subTest(what), time_bound():
            self.assertLess(seconds, 3)

    def await_voters(self):
        def votes(address):
            with contextlib.suppress(OSError, LookupError), ControlClient(address, self.credentials()[1:]) as client:
                return client.call("address.list")["result"]["items"][0]["node"]
        wait_for(lambda: all(map(votes, self.cluster.addresses[:self.NODES])), 60, "all voters vote for the holder")

    @proves()
    def test_1_bad_requests_change_nothing(self):
        for words, cause in (("pool set b banana", "Invalid range"), (f"pool set b {API}", "overlap the pool lan"),
                             ("pool set b 192.168.231.12", "address of a node"), ("pool set b 10.244.1.1", "pod net"),
                             ("pool set lan 192.168.231.103", "in use by api"), ("pool remove lan", "--force"),
                             ("pool remove b", "Unknown pool"), ("api set 192.168.231.99", "No pool contains")):
            done = self.cluster.ctl("address", *words.split(), check=False)
            self.assertNotEqual(done.returncode, 0)
            self.assertIn(cause, done.stderr)
        self.assertEqual([(row["size"], row["used"]) for row in self.cluster.items("address", "pool", "list")],
                         [(4, 1)])
        self.assertEqual(self.row("api")["address"], API)

    @proves("OPS5")
    def test_2_both_apis_answer(self):
        self.assert_api_has_a_valid_certificate()
        token = self.cluster.ctl("cluster", "token", "--kind", "console", "--role", "viewer").stdout.strip()
        qdctl = [*self.lan.enter, program("qdctl"), "--config", f"{self.cluster.dir}/floating"]
        subprocess.run([*qdctl, "pair", token, "--address", API], check=True, timeout=60, stdout=subprocess.DEVNULL)
        self.assertIn("node-3", subprocess.check_output([*qdctl, "node", "list"], text=True, timeout=60))

    @proves()
    def test_3_a_claim_follows_its_port(self):
        self.assert_claim_follows_its_port()

    @proves()
    def test_4_services(self):
        self.api.create(pod("web", container(script=HTTPD), labels={"app": "web"}, nodeName="node-4"))
        wanted = service("web", type="LoadBalancer", loadBalancerIP="192.168.231.103", externalTrafficPolicy="Local")
        self.assertEqual(self.api.request("POST", path_of("Service"), wanted).warnings, [])
        self.assertEqual(self.address_of("web"), "192.168.231.103")
        self.wait_ready("web", seconds=90)
        self.assertEqual(self.holder("192.168.231.103"), 4)
        second = self.enterContext(NewNamespace()).join_lan(self.nodes[1], "192.168.231.201")
        self.assertEqual(self.fetch(second, "192.168.231.103"), "web")

        self.api.create(service("same-port", type="LoadBalancer", selector={"app": "web"}))
        address = self.address_of("same-port")
        self.assertEqual(self.fetch(second if self.holder(address) == 4 else self.lan, address), "web")

        self.assertEqual(condition(self.api.get("Service", "early"), "NodeAddressesAssigned")["status"], "True")
        self.api.patch("Service", "early", {"metadata": {"annotations": {"quarterdeck/address-pool": "lan"}}})
        self.assertEqual(self.address_of("early"), "192.168.231.102")

        self.api.create(service("late", type="LoadBalancer"))
        self.await_problem("address.pending")
        self.api.delete("Service", "same-port")
        self.assertEqual(self.address_of("late"), address)

    @proves()
    def test_5_a_frozen_or_cut_off_holder_loses_the_address(self):
        old = self.holder(API)
        agent = self.cluster.agent_pid(old)
        try:
            self.assert_moves("frozen agent", old, lambda: os.kill(agent, signal.SIGSTOP))
        finally:
            os.kill(agent, signal.SIGCONT)
        self.await_voters()
        old = self.holder(API)
        rules = ("table ip cut { chain in { type filter hook input priority 0; iifname eth0 drop; }; "
                 "chain out { type filter hook output priority 0; oifname eth0 drop; }; }")
        try:
            self.assert_moves("partition", old, lambda: self.nodes[old].sh(f"nft '{rules}'"))
        finally:
            self.nodes[old].sh("nft delete table ip cut")
        self.await_voters()

    @proves()
    def test_5_a_killed_agent_leaves_no_address_behind(self):
        os.kill(self.cluster.agent_pid(self.holder(API)), signal.SIGKILL)
        wait_for(lambda: not self.holders(API), 20, "the kernel removes the address")
        self.holder(API)
        self.await_voters()

    def measure_handover(self, what, old, action):
        """The time without a holder is well below the 2.5 s after which votes expire."""
        last_seen = [time.monotonic()]

        def has_moved():
            holders = self.holders(API)
            if holders == [old]:
                last_seen[0] = time.monotonic()
            return holders not in ([], [old])
        with ThreadPoolExecutor() as pool:
            acting = pool.submit(action)
            wait_for(has_moved, 30, "the address moves")
            seconds = time.monotonic() - last_seen[0]
            acting.result()
        print(f"\n{what}: no node had the address for {seconds:.2f} s", flush=True)
        with self.subTest(what), time_bound():
            self.assertLess(seconds, 1.2)

    @proves()
    def test_5_a_drain_hands_the_address_over_unless_no_other_node_can_hold_it(self):
        for number in range(1, self.NODES + 1):
            self.addCleanup(self.cluster.ctl, "node", "uncordon", f"node-{number}")

        def drain():
            self.cluster.ctl("node", "drain", f"node-{drained[-1]}", "--no-wait")
        drained = []
        for _ in range(2):
            drained.append(self.holder(API))
            self.measure_handover("drain", drained[-1], drain)
            self.assertNotIn(self.holder(API), drained)
        drained.append(self.holder(API))
        self.cluster.ctl("node", "drain", f"node-{drained[-1]}")
        self.await_voters()
        self.assertEqual(self.holders(API), drained[-1:])
        self.cluster.ctl("node", "uncordon", f"node-{drained[0]}")
        wait_for(lambda: self.holders(API) == drained[:1], 20, "the uncordoned node has the address")

    @proves()
    def test_5_a_stopping_agent_hands_the_address_over(self):
        self.await_voters()
        old = self.holder(API)
        agent = self.cluster.agent_pid(old)
        self.measure_handover("stop", old, lambda: os.kill(agent, signal.SIGTERM))
        self.await_voters()

    @proves()
    def test_5_a_restarting_agent_keeps_the_address(self):
        self.await_voters()
        holder = self.holder(API)
        self.assert_stays_while_restarting(holder, API)
        self.await_voters()
        agent = self.cluster.agent_pid(holder)
        self.assert_moves("a hang after a restart", holder, lambda: os.kill(agent, signal.SIGSTOP))
        os.kill(agent, signal.SIGCONT)
        self.await_voters()

    @proves("OPS5")
    def test_6_the_address_survives_the_death_of_a_node(self):
        for is_leader in (False, True):
            old = self.holder(API)
            leader = old if is_leader else old % 3 + 1
            wait_for(lambda: self.cluster.ctl("raft", "transfer", f"node-{leader}", check=False)
                     and self.cluster.leader() == leader, 30, "the transfer")
            self.assertEqual(self.holder(API), old)
            del self.nodes[old]
            self.assert_moves("dead leader" if is_leader else "dead follower", old, lambda: self.cluster.crash(old))
            self.assert_api_has_a_valid_certificate()
            self.cluster.start_node(old)
            self.nodes[old] = node_namespace(self.cluster, old)
            self.await_voters()

    @proves()
    def test_7_without_pools_services_have_the_nodes_addresses(self):
        self.cluster.ctl("address", "api", "remove")
        self.cluster.ctl("address", "pool", "remove", "lan", "--force")
        early = self.wait_object("Service", "early", lambda each: condition(each, "NodeAddressesAssigned"))
        self.assertIn(early["status"]["loadBalancer"]["ingress"][0]["ip"], self.cluster.node_ips)
        wait_for(lambda: not any(self.holders(f"192.168.231.{last}") for last in range(100, 104)), 20, "none is held")
        wait_for(lambda: API not in self.nodes[1].sh("ss -ltn"), 20, "the listeners are closed")
        self.assertEqual(self.cluster.items("address", "list"), [])


class OneVoter(AddressCase):
    @proves()
    def test_a_workers_address_stays_while_either_agent_restarts(self):
        self.cluster.ctl("address", "pool", "set", "lan", API)
        claim = {"version": 1, "request": "lan", "nodes": [self.cluster.nodes()["node-2"]["id"]]}
        self.cluster.ctl("store", "set", f"{SHARED}/address-claims/sample", json.dumps(claim))
        self.assertEqual(self.holder(API), self.worker)
        for number in (1, self.worker):
            wait_for(lambda: self.row("sample").get("state") == "Up", 20, "the voter knows the holder")
            self.assert_stays_while_restarting(number, API)


class OnExternalEtcd(AddressCase):
    @classmethod
    def setUpClass(cls):
        with mock.patch("local_cluster.ON_ETCD", True):
            super().setUpClass()

    @proves()
    def test_the_api_and_a_claim(self):
        self.cluster.ctl("address", "pool", "set", "lan", f"{API}/30")
        self.cluster.ctl("address", "api", "set")
        self.assert_api_has_a_valid_certificate()
        self.assert_claim_follows_its_port()


if __name__ == "__main__":
    main()
