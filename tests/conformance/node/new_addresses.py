# SPDX-License-Identifier: GPL-3.0-or-later
"""Nodes get new addresses, and one of two machines dies. Needs its own network namespace."""
import json
import shutil
import time
from pathlib import Path

from lan_agents import LanAgent, LanCase
from qdtest import main, proves, time_bound, wait_for


class NewAddresses(LanCase):
    def leases(self) -> dict[str, tuple[str, str]]:
        rows = self.nodes[0].query("network", "status").get("nodes", [])
        return {row["nodeName"]: (row["publicIp"], row["subnet"]) for row in rows
                if row["state"] == "Ready" and row["peers"] == len(self.nodes) - 1}

    def form(self, voters: int, workers: int) -> list[LanAgent]:
        nodes = self.create(voters, workers)
        self.await_equal(lambda: len(self.leases()), len(nodes), "every node has a lease")
        self.subnets = {name: subnet for name, (_, subnet) in self.leases().items()}
        return nodes

    def kubernetes(self, *words: str) -> set[str]:
        return set(self.nodes[0].run("kubectl", "get", "--request-timeout=5s", *words).stdout.split())

    def await_cluster(self) -> None:
        first, started = self.nodes[0], time.monotonic()
        self.await_equal(lambda: {row["name"]: (row["address"], row["state"])
                                  for row in first.query("node", "list").get("items", [])},
                         {node.name: (node.address, "Ready") for node in self.nodes}, "the nodes are back")
        self.await_equal(self.leases, {node.name: (node.address, self.subnets[node.name]) for node in self.nodes},
                         "the leases follow")
        self.await_equal(lambda: first.ctl("network", "test").returncode, 0, "the overlay works")
        addresses = '-ojsonpath={.items[*].status.addresses[?(@.type=="InternalIP")].address}'
        self.await_equal(lambda: self.kubernetes("nodes", addresses), {node.address for node in self.nodes},
                         "the Node objects follow")
        voters = [node for node in self.nodes if Path(node.dir, "state/identity.json").exists()]
        self.await_equal(lambda: self.kubernetes("endpoints/kubernetes", "-ojsonpath={..ip}"),
                         {node.address for node in voters}, "the endpoints follow")
        print(f"Back after {time.monotonic() - started:.0f} s", flush=True)
        with time_bound():
            self.assertLess(time.monotonic() - started, 60)
        for voter in voters:
            self.assertIn("does match", voter.run("openssl", "x509", "-noout", "-in", f"{voter.dir}/state/pki/node.crt",
                                                  "-checkip", voter.address).stdout)

    @proves()
    def test_all_move_at_boot_and_then_swap_while_running(self) -> None:
        nodes = self.form(3, 2)
        for node in nodes:
            node.kill()
        for index, node in enumerate(nodes):
            node.move(f"192.168.178.{20 + index}")
            node.start(await_ready=False)
        self.await_cluster()
        for node, address in zip(nodes, [nodes[index].address for index in (1, 2, 0, 4, 3)]):
            node.move(address)
        self.await_cluster()
        nodes[1].move("192.168.178.99")
        self.await_cluster()
        wait_for(lambda: not any(node.host.sh("ss -Hlun sport = 7443") for node in nodes), 90, "the search ends")

    @proves()
    def test_one_command_where_broadcasts_do_not_arrive(self) -> None:
        first, *others = self.form(2, 1)
        for index, node in enumerate(self.nodes):
            node.host.sh("nft 'table test { chain in { type filter hook input priority 0; udp dport 7443 drop; }; }'")
            node.move(f"192.168.1.{50 + index}")
        for node in self.nodes:
            wait_for(lambda node=node: f"running at {node.address}" in node.log(), 60, "it takes its address")
        wait_for(lambda: "quarterdeckd reconnect" in first.ctl("node", "list").stderr, 30, "qdctl names the command")
        for words, status in (([], 2), (["::1"], 2), (["192.168.1.1"], 3)):
            self.assertEqual(first.command("reconnect", *first.places(), *words).returncode, status)
        self.assertIn("found node-3", first.must("reconnect", *first.places(), *(node.address for node in others)))
        self.await_cluster()

    @proves()
    def test_what_a_node_does_not_follow(self) -> None:
        [node] = self.create(1)
        copy = self.agent(2)
        shutil.copytree(f"{node.dir}/state", f"{copy.dir}/state")
        self.assertIn("is a copy of the node", copy.command("run", *copy.places()).stderr)

        node.stop(keep=True)
        node.host.sh("ip address add 192.168.9.2/24 dev eth0")
        node.start().stop(keep=True)
        self.assertEqual(json.loads(Path(node.dir, "state/interface.json").read_text()),
                         {"version": 1, "interface": "eth0", "others": ["192.168.9.2"]})
        old = node.address
        node.host.sh(f"ip address delete {old}/24 dev eth0; ip address add 192.168.1.200/32 dev eth0")
        node.start(await_ready=False)
        wait_for(lambda: "quarterdeckd reconnect NEW" in node.log(), 20, "it takes no older or floating address")
        node.must("reconnect", *node.places(), "192.168.9.2")
        wait_for(lambda: "running at 192.168.9.2" in node.log(), 20, "it takes the given address")

        node.stop(keep=True)
        node.move("192.168.9.3")
        node.start("--address", "192.168.9.2", await_ready=False)
        wait_for(lambda: "Waiting for the address 192.168.9.2" in node.log(), 20, "the setting stays")


class TwoMachines(LanCase):
    def await_nodes(self, count: int) -> None:
        self.await_equal(lambda: [row["state"] for row in self.nodes[0].query("node", "list").get("items", [])],
                         ["Ready"] * count, "the nodes are ready")

    def lose_a_voter(self, *flags: str) -> None:
        survivor, lost = self.create(2, 0, *flags)
        survivor.ctl("store", "set", "/kept", "yes").check_returncode()
        lost.kill()
        wait_for(lambda: "quarterdeckd recover" in survivor.ctl("store", "set", "/x", "1").stderr, 30, "the advice")
        survivor.stop(keep=True)
        self.assertIn("No acknowledged write is lost", survivor.must("recover", *survivor.places(), "--yes"))
        self.assertFalse(Path(survivor.dir, "state/recovered").exists(), "replicated volumes need not wait")
        if not flags:
            survivor.move("192.168.1.77")
        survivor.start()
        self.await_nodes(1)
        self.assertEqual(survivor.ctl("store", "get", "/kept").stdout.strip(), "yes")

        self.assertIn("this node was removed", lost.command("recover", *lost.places(), "--yes").stderr)
        self.assertEqual(lost.start().await_end(60), 4)
        lost.enter(survivor)
        self.await_nodes(2)

    @proves()
    def test_the_other_voter_finds_a_survivor_that_has_moved(self) -> None:
        self.lose_a_voter()

    @proves()
    def test_the_other_voter_learns_outside_the_mesh(self) -> None:
        self.lose_a_voter("--mesh", "on")

    @proves()
    def test_a_survivor_that_accepts_no_connections_notifies_the_other(self) -> None:
        survivor, lost = self.create(2, 0, "--mesh", "on")
        copy = self.agent(3)
        shutil.copytree(f"{lost.dir}/state", f"{copy.dir}/state")
        self.assertIn("is a copy of the node", copy.command("run", *copy.places()).stderr)
        lost.kill()
        survivor.kill()
        survivor.must("recover", *survivor.places(), "--yes")
        self.assertEqual(Path(survivor.dir, "state/former_voters").read_text(), f"version 1\n{lost.address}")
        survivor.host.sh("nft 'table test { chain in { type filter hook input priority 0; "
                         "iif eth0 tcp dport 7443 drop; iif eth0 ip protocol udp drop; }; }'")
        survivor.start()
        self.assertEqual(lost.start().await_end(60), 4)

    @proves()
    def test_a_removed_worker_learns_outside_the_mesh(self) -> None:
        voter, worker = self.create(1, 1, "--mesh", "on")
        self.await_nodes(2)
        worker.kill()
        voter.ctl("node", "remove", "--yes", worker.name).check_returncode()
        self.await_equal(lambda: voter.host.sh("wg show qd-mesh peers"), "", "its key is refused")
        self.assertEqual(worker.start().await_end(60), 4)
        self.assertTrue(json.loads(Path(worker.dir, "state/worker/worker.json").read_text())["removed"])
        worker.enter(voter, as_worker=True)
        self.await_nodes(2)


if __name__ == "__main__":
    main()
