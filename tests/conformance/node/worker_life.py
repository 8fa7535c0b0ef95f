# SPDX-License-Identifier: GPL-3.0-or-later
"""The life of a worker: joining, what it may and may not do, role changes, CA rotation and removal."""
import json
import os
import re
import signal
import socket
import ssl
import subprocess
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import fake_clock
from bare_agents import BareAgent
from control_client import ControlClient
from local_cluster import LocalCluster, call, catch_up, etcdctl, get, put
from qdtest import Case, main, proves, wait_for

DECLARATION = re.compile(r'inline constexpr (Method|Collection)<[^{]*\{\s*"([\w.]+)",(?:\s*Access::(\w+))?')


def declarations():
    headers = Path(os.environ["QD_SOURCE_DIR"], "shared/protocol/api/methods").glob("*.h")
    return [found for header in headers for found in DECLARATION.findall(header.read_text())]


class WorkerLife(Case):
    """Three voters and the workers node-4 and node-5. The tests run in order."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = LocalCluster(3, "127.0.0.61", workers=2).start()
        cls.addClassCleanup(cls.cluster.stop)
        cls.voter = cls.cluster.addresses[0]
        cls.ctl = cls.cluster.ctl

    def state(self, number):
        return Path(self.cluster.dir, f"node-{number}", "state")

    def wait_nodes(self, condition, what):
        """Until the nodes, by name, satisfy the condition. The list may fail while a voter restarts."""
        def holds():
            listed = self.ctl("node", "list", "--json", check=False)
            return listed.returncode == 0 and condition({n["name"]: n for n in json.loads(listed.stdout)["items"]})
        wait_for(holds, 30, what)

    def remove(self, name):
        """Returns once the first voter knows of the removal."""
        self.wait_nodes(lambda nodes: name in nodes, f"{name} to be listed")
        self.ctl("node", "remove", name)
        self.wait_nodes(lambda nodes: name not in nodes, f"{name} to be removed")
        catch_up(self.cluster.endpoint(1))

    def credentials(self, number):
        return self.state(number) / "worker/node.crt", self.state(number) / "worker/node.key"

    def assert_holds_no_cluster_secret(self, number):
        state = self.state(number)
        self.assertEqual([path for pattern in ("ca*.key", "*.wal", "*.snap*") for path in state.rglob(pattern)], [])

    def start_unit_on(self, number, name):
        """Returns a function that gives the unit's process ID."""
        path = Path(self.cluster.dir, name)
        machine = self.cluster.nodes()[f"node-{number}"]["id"]
        path.write_text(f"[Service]\nExecStart=/bin/sh -c 'etcdctl set /from/{name} up; exec sleep 600'\n"
                        f"[X-Fleet]\nMachineID={machine}\n")
        self.ctl("unit", "submit", str(path))
        self.ctl("unit", "start", name)
        wait_for(lambda: get(self.cluster.endpoint(1), f"/from/{name}") == "up", 30, "the unit's write")
        return lambda: self.cluster.in_node(number, "systemctl", "show", "-p", "MainPID", "--value", name).stdout

    def run_on(self, number, *command):
        return self.ctl("systemd-run", "--node", f"node-{number}", "--pipe", "--quiet", "--", *command, check=False)

    def join(self, token, *flags, name="extra", address="127.0.0.69"):
        agent = BareAgent(name, address)
        self.addCleanup(agent.stop)
        return agent, agent.command("join", token, "--peer", self.voter, *agent.setup(), *flags)

    def assert_refused(self, outcome, words):
        self.assertEqual(outcome[1].returncode, 1, outcome[1].stderr)
        self.assertIn(words, outcome[1].stderr)

    @proves("A32", "U160")
    def test_1_a_worker_runs_units_and_relays_the_etcd_api(self):
        self.assertEqual({name: node["worker"] for name, node in self.cluster.nodes().items()},
                         {f"node-{number}": number > 3 for number in range(1, 6)})
        wait_for(lambda: re.search(r"node-4 +Ready +\S+ +Worker", self.ctl("node", "list").stdout), 30, "node-4")
        self.assertEqual(len(self.cluster.items("raft", "status")), 3)
        self.assert_holds_no_cluster_secret(4)
        self.start_unit_on(4, "first.service")
        wait_for(lambda: "up" in self.ctl("journal", "-u", "first.service", "--node", "node-4", check=False).stdout,
                 30, "its log")
        self.assertEqual(self.run_on(5, "hostname").stdout.strip(), "node-5")

        endpoint = self.cluster.endpoint(4)
        large = "x" * 700_000  # more than the credit of a stream
        self.assertEqual(put(endpoint, "/large", large, timeout=60)["node"]["value"], large)
        self.assertEqual(etcdctl(endpoint, "get", "--quorum", "/from/first.service").stdout, "up\n")
        v3 = subprocess.run(["etcdctl", "--command-timeout=30s", "--endpoints", endpoint, "put", "k", "v"],
                            env={**os.environ, "ETCDCTL_API": "3"}, capture_output=True, text=True, check=False)
        self.assertEqual(v3.stdout, "OK\n", v3.stderr)
        for method, path in (("PUT", "/v2/keys/_coreos.com/fleet/x?value=1"), ("GET", "/v2/keys/registry/secrets"),
                             ("GET", "/v2/keys/registry/configmaps"), ("GET", "/v2/keys/_coreos.com/fleet?wait=true"),
                             ("DELETE", "/v2/members/1"), ("PUT", "/v2/auth/enable")):
            status, body = call(endpoint, method, path)
            self.assertEqual(status, 403, path)
            self.assertIn("a client of the worker node-4", body)
        self.assert_cluster_data_is_hidden(endpoint)

    def assert_cluster_data_is_hidden(self, endpoint):
        voter = self.cluster.endpoint(1)
        index = put(voter, "/registry/probe", "private", timeout=60)["node"]["modifiedIndex"]
        put(voter, "/public", "shared", timeout=60)
        everything = "/v2/keys/?recursive=true&quorum=true"
        self.assertIn("/registry/probe", call(voter, "GET", everything)[1])
        listing = call(endpoint, "GET", everything)[1]
        self.assertIn("/public", listing)
        self.assertNotIn("/registry", listing)
        watch = f"{endpoint}/v2/keys/?wait=true&recursive=true&stream=true&waitIndex={index}"
        with urllib.request.urlopen(watch, timeout=60) as events:
            while (key := json.loads(events.readline())["node"]["key"]) != "/public":
                self.assertNotRegex(key, "^/(registry|_coreos.com)")
        v3 = subprocess.run(["etcdctl", "--command-timeout=30s", "--endpoints", endpoint, "get", "/registry/pods/x"],
                            env={**os.environ, "ETCDCTL_API": "3"}, capture_output=True, text=True, check=False)
        self.assertIn("may not read the cluster's own keys", v3.stderr)

    @proves()
    def test_2_a_worker_is_denied_everything_that_is_not_on_its_list(self):
        declared = declarations()
        self.assertGreater(len(declared), 100)
        with ControlClient(self.voter, self.credentials(4)) as worker:
            for kind, name, access in declared:
                if access in ("Worker", "Agent"):
                    reply = worker.call(name, node=self.cluster.nodes()["node-2"]["id"])
                elif kind == "Method":
                    reply = worker.call(name, **{"as": {"role": "admin"}})
                else:
                    reply = worker.call("subscribe", {"collection": name}, **{"as": {"role": "admin"}})
                self.assertEqual(reply.get("error", {}).get("code"), "denied", (name, reply))

        with self.assertRaises((KeyError, OSError, IndexError)):  # another worker does not answer hello
            ControlClient(self.cluster.addresses[4], self.credentials(4))
        wait_for(lambda: "accepts only voters" in self.cluster.agent_log(5), 30, "the refusal")

        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        context.load_cert_chain(*self.credentials(4))
        self.assertEqual(call(f"https://{self.voter}:6443", "GET", "/api/v1/secrets", context=context)[0], 401)
        context.set_alpn_protocols(["qd-raft/1"])
        with context.wrap_socket(socket.create_connection((self.voter, 2380), timeout=30)):
            wait_for(lambda: "is for the role worker" in self.cluster.agent_log(1), 30, "the peer port's refusal")

        for purpose in ("sslclient", "sslserver"):
            verified = subprocess.run(["openssl", "verify", "-purpose", purpose, "-CAfile",
                                       self.state(4) / "worker/ca.crt", self.credentials(4)[0]],
                                      capture_output=True, text=True, check=False)
            self.assertIn("certificate purpose", verified.stdout + verified.stderr)

    @proves("U169")
    def test_3_a_worker_token_is_reusable_and_admits_only_workers(self):
        token = self.ctl("cluster", "token", "--kind", "worker", "--ttl", "1h", "--label", "pool").stdout.strip()
        self.assert_refused(self.join(token), "The token is for a worker")
        self.assertIn("is for a worker", self.ctl("pair", token, "--address", self.voter, check=False).stderr)
        node_token = self.ctl("cluster", "token", "--kind", "node").stdout.strip()
        self.assert_refused(self.join(node_token, "--worker"), "Unknown worker token")

        nodes = self.cluster.nodes()
        for name in ("node-1", "node-4"):
            self.assert_refused(self.join(token, "--worker", name=name.upper()), f"A node named {name} already")
            self.assert_refused(self.join(token, "--worker", "--address", nodes[name]["address"]), f"belongs to {name}")
            self.assert_refused(self.join(token, "--worker", "--machine-id", nodes[name]["id"]), "is already a")
        self.assert_refused(self.join(node_token, "--machine-id", nodes["node-4"]["id"]), "is a worker")

        for _ in range(2):  # the name and the address are free again after a removal
            agent, joined = self.join(token, "--worker")
            self.assertEqual(joined.returncode, 0, joined.stderr)
            self.assertIn("cannot create tokens", agent.command("token", *agent.places()).stderr)
            self.assert_failed_promotion_leaves_no_token("extra")
            self.remove("extra")

        (listed,) = [each for each in self.cluster.items("token", "list") if each["name"] == "pool"]
        self.assertAlmostEqual(listed["expires"] - listed["created"], 3_600_000, delta=60_000)
        self.ctl("token", "revoke", listed["id"])
        self.assert_refused(self.join(token, "--worker"), "Unknown worker token")
        brief = self.ctl("cluster", "token", "--kind", "worker", "--ttl", "1s", "--label", "brief").stdout.strip()
        wait_for(lambda: "brief" not in self.ctl("token", "list").stdout, 30, "the token's expiry")
        self.assert_refused(self.join(brief, "--worker"), "Unknown worker token")

    def assert_failed_promotion_leaves_no_token(self, name):
        """The worker is down."""
        def tokens():
            for number in (1, 2, 3):
                catch_up(self.cluster.endpoint(number))
            return self.ctl("store", "ls", "/_qd/tokens").stdout

        self.wait_nodes(lambda nodes: name in nodes, f"{name} to be listed")
        before = tokens()
        self.assertIn("Cannot change the node's role", self.ctl("node", "promote", name, check=False).stderr)
        self.assertEqual(tokens(), before)

    def change_role_slowly(self, verb, number):
        """Stops the agent between its two roles for longer than the presence TTL, which is 5 s."""
        agent = self.cluster.agent_pid(number)
        endpoint = self.cluster.endpoint(1)
        with ThreadPoolExecutor() as pool:
            command = pool.submit(self.ctl, "node", verb, f"node-{number}", timeout=120)
            wait_for(lambda: f"was {verb}d; restarting" in self.cluster.agent_log(number)
                     or command.done() and command.result(), 30, "the end of the old role")
            os.kill(agent, signal.SIGSTOP)
            try:
                wait_for(lambda: call(endpoint, "PUT", "/v2/keys/pause?value=on&ttl=6")[0] == 201, 30, "a write")
                wait_for(lambda: call(endpoint, "GET", "/v2/keys/pause")[0] == 404, 30, "the key to expire")
            finally:
                os.kill(agent, signal.SIGCONT)
            return command.result()

    @proves()
    def test_4_promotion_and_demotion_keep_workloads_running(self):
        def known_voters():
            return {voter["name"] for voter in json.loads((self.state(4) / "worker/worker.json").read_text())["voters"]}

        pids = {number: self.start_unit_on(number, f"steady{number}.service") for number in (3, 5)}
        # The new voter replays these requests from the store's history.
        for verb in ("stop", "start", "restart"):
            self.ctl("unit", verb, "steady5.service")
        before = {number: pid() for number, pid in pids.items()}
        self.assertNotIn("0\n", before.values())
        self.assertIn("is now a voter", self.change_role_slowly("promote", 5).stdout)
        self.assertIn(self.cluster.nodes()["node-5"]["role"], ("Follower", "Leader"))
        self.assertFalse((self.state(5) / "worker").exists())

        self.assertIn("rotate-ca", self.change_role_slowly("demote", 3).stderr)
        self.assertTrue(self.cluster.nodes()["node-3"]["worker"])
        self.assertIn("as a worker\n", self.cluster.agent_log(3).rpartition("was demoted; restarting")[2]
                      .partition("\n")[2])
        wait_for(lambda: self.run_on(3, "true").returncode == 0, 30, "a command on node-3")
        self.assert_holds_no_cluster_secret(3)
        wait_for(lambda: known_voters() == {"node-1", "node-2", "node-5"}, 30, "node-4 to learn the voters")
        self.ctl("cluster", "health", "--nodes", "5", "--wait", "30")
        self.assertEqual({number: pid() for number, pid in pids.items()}, before)
        self.assertIn("already a worker", self.ctl("node", "demote", "node-3", check=False).stderr)

    @proves()
    def test_5_workers_follow_a_ca_rotation(self):
        token = self.ctl("cluster", "token", "--kind", "worker").stdout.strip()
        absent, joined = self.join(token, "--worker")
        self.assertEqual(joined.returncode, 0, joined.stderr)
        old = (self.state(4) / "worker/ca.crt").read_text()
        with ControlClient(self.voter, (self.state(1) / "pki/node.crt", self.state(1) / "pki/node.key")) as node:
            self.assertIn("result", node.call("access.rotateCa", **{"as": {"role": "admin"}}))

            def rotation():
                return node.call("access.rotation").get("result", {})

            def waiting():
                return [each["name"] for each in rotation().get("nodes", []) if each["state"] != "done"]

            wait_for(lambda: waiting() == ["extra"], 30, "the running nodes to switch")
            self.assertEqual(node.call("access.rotation")["result"]["phase"], "reissuing")
            absent.start()
            wait_for(lambda: rotation().get("phase") == "complete", 30, "the absent worker")
        self.assertNotEqual((self.state(4) / "worker/ca.crt").read_text(), old)
        self.assert_holds_no_cluster_secret(4)
        wait_for(lambda: self.run_on(4, "true").returncode == 0, 30, "a command over the new connection")
        self.assertNotIn(" valid ", self.ctl("token", "list").stdout)

        self.remove("extra")
        self.assertEqual(absent.await_end(60), 4)
        self.assertIn("was removed from the cluster", absent.command("run", *absent.places()).stderr)

    @proves()
    def test_6_a_removed_worker_stops_its_units(self):
        self.remove("node-4")
        wait_for(lambda: not self.cluster.pid_of(4, "sleep", "600"), 30, "the unit to stop")
        self.assertNotIn("node-4", self.cluster.nodes())
        with self.assertRaises((KeyError, OSError, IndexError)):
            ControlClient(self.voter, self.credentials(4))


class Renewal(Case):
    @proves()
    def test_a_worker_renews_its_certificate_when_it_is_due(self):
        voter, worker = BareAgent("voter", "127.0.0.71"), BareAgent("worker", "127.0.0.72")
        self.addCleanup(voter.stop)
        self.addCleanup(worker.stop)
        token = voter.init().start().must("token", *voter.places(), "--kind", "worker")
        worker.must("join", "--worker", token, "--peer", f"127.0.0.70,{voter.address}", *worker.setup())
        certificate = Path(worker.dir, "state/worker/node.crt")
        issued = certificate.read_text()
        voter.stop(keep=True)
        later = fake_clock.environment("+300d")
        worker.start(env=later)  # while no voter is up
        self.assertEqual(call(worker.endpoint(), "GET", "/health")[0], 503)
        voter.start(env=later)
        wait_for(lambda: certificate.read_text() != issued, 30, "a new certificate")
        worker.stop(keep=True)
        worker.start(env=fake_clock.environment("+400d")).await_health()


if __name__ == "__main__":
    main()
