# SPDX-License-Identifier: GPL-3.0-or-later
"""The overlay network with real containers, and across outages, range changes and removals."""
import concurrent.futures
import ipaddress

from network_namespaces import node_namespace
from overlay_case import DOCKER_OPTIONS, PREFIX, SUBNET_FILE, OverlayCase, host, lease_key
from qdtest import main, proves, wait_for


class OverlayLifecycle(OverlayCase):
    def bridge_addresses(self, number, name):
        links = self.nodes[number].ip(f"-4 address show {name}")
        return [f"{address['local']}/{address['prefixlen']}" for link in links for address in link["addr_info"]]

    def fetch_peer(self, number, container, address):
        """The Docker container's address, as the web server at `address` sees it."""
        return wait_for(lambda: self.cluster.in_node(
            number, "docker", "exec", container, "timeout", "5", "wget", "-qO-", f"http://{address}/cgi-bin/peer",
            check=False).stdout.strip(), 30, f"a page from {address}")

    def assert_clean(self, number):
        node = self.nodes[number]
        self.assertNotRegex(node.sh("ip address; ip route; iptables-save"), r"flannel|FLANNEL|10\.245\.")
        self.assertEqual([node.read(path) for path in (SUBNET_FILE, DOCKER_OPTIONS)], [None, None])

    @proves("A62", "P1", "P21")
    def test_1_containers_of_both_runtimes_reach_each_other(self):
        rows = self.await_ready()
        self.import_sample_image()
        addresses = []
        for number in (1, 2):
            self.docker(number, "run", "--detach", "--name=web", "--restart=always", "--stop-timeout=0", "busybox")
            self.nodes[number].sh("iptables -P FORWARD DROP")
            self.assertEqual(self.bridge_addresses(number, "docker0"), [host(rows[number]["subnet"], 1) + "/25"])
            self.cluster.ctl("container", "run", "--detach", "--node", f"node-{number}", "--runtime", "native",
                             "--name", f"native{number}", "busybox")
            native = wait_for(lambda n=number: [row["address"] for row in self.cluster.items("container", "list")
                                                if row["name"] == f"native{n}" and row["address"]], 30, "an IP")[0]
            self.assertIn(ipaddress.ip_address(native), ipaddress.ip_network(rows[number]["subnet"]))
            addresses += [self.docker_address(number, "web"), native]
        for address in addresses[1:]:
            self.assertEqual(self.fetch_peer(1, "web", address), addresses[0])
        for address in (addresses[0], addresses[2], addresses[3]):
            url = f"http://{address}/cgi-bin/peer"
            page = self.cluster.ctl("container", "exec", "native1", "--", "wget", "-qO-", url)
            self.assertEqual(page.stdout.strip(), addresses[1])
        for number in (1, 2):
            self.cluster.ctl("container", "rm", "--force", f"native{number}")

    @proves("P17")
    def test_2_a_new_range_moves_docker(self):
        rows = self.configure(network="10.245.0.0/16")
        for number in (1, 2):
            wait_for(lambda n=number: self.bridge_addresses(n, "docker0") == [host(rows[n]["subnet"], 1) + "/25"], 60,
                     "docker0 in the new subnet")
            wait_for(lambda n=number: self.docker_address(n, "web").startswith("10.245."), 60, "the restart")
            self.assertEqual(self.bridge_addresses(number, "qd0"), [])
        self.assertEqual(self.fetch_peer(1, "web", self.docker_address(2, "web")), self.docker_address(1, "web"))
        self.await_event("network.changed", "Restarting Docker")

    @proves("P49")
    def test_3_a_node_keeps_its_subnet_when_its_lease_has_expired(self):
        subnet = self.await_ready()[3]["subnet"]
        self.cluster.crash(3)
        wait_for(self.cluster.leader, 30, "a leader")
        self.expire(subnet)
        wait_for(lambda: subnet not in self.nodes[1].sh("ip route"), 20, "the route goes with the lease")
        self.assertIn("no subnet lease", self.probes("--node", "node-1")[1]["error"])
        self.cluster.start_node(3)
        self.nodes[3] = node_namespace(self.cluster, 3)
        self.assertEqual(self.await_ready(stale=False)[3]["subnet"], subnet)

    @proves()
    def test_4_a_node_boots_with_its_network_when_the_store_has_no_quorum(self):
        rows = self.await_ready()
        for number in (1, 2, 3):
            self.cluster.crash(number)
        background = self.enterContext(concurrent.futures.ThreadPoolExecutor(1))
        started = background.submit(self.cluster.start_node, 3)  # returns only when there is a quorum
        node = self.nodes[3] = node_namespace(self.cluster, 3)
        files = wait_for(lambda: node.variables(SUBNET_FILE), 30, "subnet.env")
        self.assertEqual(files["FLANNEL_SUBNET"], host(rows[3]["subnet"], 1) + "/24")
        self.assertIn(rows[1]["subnet"], node.sh("ip route"))
        wait_for(lambda: "until the store is available" in node.read("/run/quarterdeck/overlay.status"),
                 20, "the status")
        for number in (1, 2):
            self.cluster.start_node(number)
            self.nodes[number] = node_namespace(self.cluster, number)
        started.result()
        self.cluster.await_leader(60)
        self.assertEqual(self.await_ready(stale=False), rows)
        self.assert_overlay_works()

    @proves()
    def test_5_a_subnet_that_another_machine_has_taken_is_replaced(self):
        old = self.await_ready()[3]["subnet"]
        self.put(lease_key(old), '{"PublicIP":"192.168.231.200"}', ttl=86400)
        self.addCleanup(self.delete, lease_key(old))
        self.await_nodes("another subnet", lambda row: row["subnet"] != old and row["peers"] == 2)
        self.await_event("network.changed", f"changed from {old}")
        self.assertEqual(self.get(lease_key(old))["value"], '{"PublicIP":"192.168.231.200"}')

    @proves()
    def test_6_removing_a_node_cleans_up(self):
        subnet = self.await_ready()[3]["subnet"]
        self.cluster.ctl("node", "remove", "node-3")
        wait_for(lambda: not self.get(lease_key(subnet)), 30, "the lease is deleted")
        wait_for(lambda: self.nodes[3].read(DOCKER_OPTIONS) is None, 30, "the node has cleaned up")
        self.assert_clean(3)
        del self.nodes[3]
        self.await_ready()
        self.assertNotIn(subnet, self.nodes[1].sh("ip route"))

    @proves("P9")
    def test_7_deleting_the_configuration_cleans_up(self):
        before = self.await_ready()
        self.docker(1, "version")
        self.delete(f"{PREFIX}/config")
        self.await_nodes("no subnet", lambda row: row["state"] == "Waiting" and not row["subnet"])
        wait_for(lambda: not self.status()["leases"], 20, "the leases are released")
        wait_for(lambda: "! -o docker0 -j MASQUERADE" in self.nodes[1].sh("iptables-save"), 60, "Docker masquerades")
        self.assert_clean(2)
        self.assertEqual(self.configure(network="10.245.0.0/16")[1]["subnet"], before[1]["subnet"])

    @proves("P28")
    def test_8_early_docker_runs_beside_the_main_engine(self):
        wait_for(lambda: "10.245." in str(self.bridge_addresses(1, "docker0")), 60, "Docker is in the overlay again")
        self.cluster.in_node(1, "systemctl", "start", "early-docker.service")
        info = ("info", "--format", "{{.DockerRootDir}}")
        self.assertEqual(self.docker(1, "-H", "unix:///var/run/early-docker.sock", *info), "/var/lib/early-docker")
        self.assertEqual(self.docker(1, *info), "/var/lib/docker")
        self.assertIn("10.245.", str(self.bridge_addresses(1, "docker0")))


if __name__ == "__main__":
    main()
