# SPDX-License-Identifier: GPL-3.0-or-later
"""Clusters on the networks that people have, created from nothing but SSH destinations.

Each scenario of a class continues from the previous one."""
import http.client
import json
import shutil
import socket
import ssl
from base64 import b64decode

import internet
import packages
from host_cluster import HostCase, HostCluster, eventually
from qdtest import main
from routers import VISITOR6, Cloud, Home, Internet, Network
from stock_host import Host, on_each
from workstation import Workstation

OPTIONS = "--packages dist --ssh-user root --accept-new-host-keys"
NEW = f"{OPTIONS} --minimal"
MESH_PREFIX = "10.209."
COMPOSE = {"name": "site", "services": {"web": {
    "image": "busybox", "ports": ["8080:80"], "stop_grace_period": "1s",
    "command": ["sh", "-c", "echo started; echo hello >/tmp/index.html; exec httpd -f -h /tmp"]}}}


def fetch(address: str) -> str:
    connection = http.client.HTTPConnection(address, 8080, timeout=3)
    try:
        connection.request("GET", "/")
        return connection.getresponse().read().decode().strip()
    except (OSError, http.client.HTTPException) as error:
        raise AssertionError(f"{address}: {error}") from None
    finally:
        connection.close()


class Setup(HostCase):
    """Blank hosts with sshd, and a workstation on the Internet."""
    desk: Workstation
    hosts: dict[int, Host]

    @classmethod
    def networks(cls, world: Internet) -> list[Network]:
        """The network of each host."""
        raise NotImplementedError

    @classmethod
    def create_cluster(cls) -> HostCluster:
        return HostCluster([*packages.dependencies(packages.current()), "openssh-server", "sudo", "wireguard-tools",
                            "wireguard-go"])

    @classmethod
    def install(cls) -> None:
        site = cls.cluster.site
        cls.desk = Workstation(site)
        shutil.copytree(packages.current(), cls.desk.home / "dist")
        (cls.desk.home / "compose.yaml").write_text(json.dumps(COMPOSE))
        places = enumerate(cls.networks(site.enter_context(Internet())), 1)
        cls.cluster.voters = on_each(places, lambda place: cls.cluster.new_host(place[0], network=place[1]))
        cls.hosts = dict(enumerate(cls.cluster.voters, 1))
        on_each(cls.hosts.values(), cls.desk.authorize)

    def public(self, number: int) -> str:
        return self.hosts[number].network.public_address(number)

    def profile(self) -> dict[str, str | list[str]]:
        return self.desk.items("profile list")[0]

    def check_application(self, node: int, front_door: str) -> None:
        """Runs it on one node, and visits it through another."""
        others = [each["name"] for each in self.desk.items("node list") if each["name"] != f"node-{node}"]
        for name in others:
            self.desk.run(f"qdctl node cordon {name}")
        self.desk.run("qdctl compose up -d")
        for name in others:
            self.desk.run(f"qdctl node uncordon {name}")
        self.assertIn("started", self.desk.run("qdctl compose logs web"))
        self.assertIn("hello", self.desk.run("qdctl compose exec -T web cat /tmp/index.html"))
        self.assertEqual(eventually(lambda: fetch(front_door), 20, "the site answers"), "hello")
        self.assertRegex(self.desk.run("qdctl app list"), rf"http://\[?{front_door}\]?:8080")


class OneToOneNat(Setup):
    @classmethod
    def networks(cls, world: Internet) -> list[Network]:
        return [Cloud(world)] * 3

    def test_1_clients_get_the_public_addresses(self) -> None:
        output = self.desk.run(f"qdctl cluster create {NEW} {self.public(1)} {self.public(2)}")
        output += self.desk.run(f"qdctl node add {NEW} {self.public(3)}")
        self.assertNotRegex(output, "mesh|jump host")
        self.assertEqual(self.profile()["addresses"], [self.public(number) for number in self.hosts])
        self.assertIn(f"@{self.public(2)}", self.hosts[2].output("qdctl access invite bob"))
        self.check_application(2, self.public(1))

    def test_2_a_new_name_is_in_the_certificate(self) -> None:
        self.desk.run(f"qdctl node outside node-1 {self.public(1)} one.example.org")
        cluster = json.loads(self.desk.run("qdctl kubeconfig --json"))["clusters"][0]["cluster"]
        self.assertEqual(cluster["server"], f"https://{self.public(1)}:6443")
        context = ssl.create_default_context(cadata=b64decode(cluster["certificate-authority-data"]).decode())
        for name in (self.public(1), "one.example.org"):
            context.wrap_socket(socket.create_connection((self.public(1), 6443)), server_hostname=name).close()

    def test_3_with_only_ssh_open_the_voters_are_jump_hosts(self) -> None:
        router = self.hosts[1].network.router
        router.sh("nft 'table inet group { chain ssh_only { type filter hook forward priority 0; "
                  "iifname wan tcp dport 7443 drop; }; }'")
        self.addCleanup(router.sh, "nft delete table inet group")
        machines = " ".join(map(self.public, self.hosts))
        self.assertIn("jump host", self.desk.run(
            f"QD_KEYCHAIN=off SSH_AUTH_SOCK= qdctl --config jump cluster create {NEW} --identity key {machines}"))

    def test_4_the_cluster_outlives_its_first_machine(self) -> None:
        self.hosts[1].power_off()
        for qdctl in ("qdctl", "SSH_AUTH_SOCK= qdctl --config jump"):
            self.assertIn("started", self.desk.run(f"{qdctl} compose logs web"))
            self.assertIn("Checks passed", self.desk.run(
                f"{qdctl} node upgrade {OPTIONS} --identity key --force --dry-run node-3"))


class TwoHomes(Setup):
    """A server, and two homes whose machines both have 192.168.1.10."""

    @classmethod
    def networks(cls, world: Internet) -> list[Network]:
        homes = [Home(world, random_ports=True), Home(world, random_ports=True)]
        for number, home in enumerate(homes, 2):
            home.leases[number] = "192.168.1.10"
            home.forward(2222, number, 22)
        return [Network(world), *homes]

    def ssh(self, number: int) -> str:
        return f"{self.public(number)}:2222"

    def check_cluster(self) -> None:
        self.check_application(3, self.public(1))
        eventually(lambda: self.desk.run("qdctl cluster health && qdctl doctor"), 30, "health and doctor pass")
        self.assertEqual(self.profile()["via"], "")
        self.assertNotIn(MESH_PREFIX, str(self.profile()["addresses"]))
        self.assertNotIn(MESH_PREFIX, self.hosts[1].output(
            "quarterdeckd token --print-join-command; qdctl access invite bob"))

    def test_1_homes_alone_are_refused(self) -> None:
        self.assertIn("no machine has a public address",
                      self.desk.run(f"qdctl cluster create {NEW} {self.ssh(2)} {self.ssh(3)}", 1))
        self.assertFalse((self.hosts[2].root / "usr/bin/quarterdeckd").exists())

    def test_2_the_checks_choose_the_mesh(self) -> None:
        create = f"qdctl cluster create {NEW} {self.ssh(2)} {self.public(1)} --worker {self.ssh(3)}"
        self.assertIn("The cluster gets a WireGuard mesh", self.desk.run(create))
        self.desk.run(create)
        self.check_cluster()

    def test_3_adding_a_home_turns_the_mesh_on(self) -> None:
        # The last one is reached at its stored port.
        self.desk.run(f"qdctl node reset --yes --ssh-user root --force node-1 node-2 {self.ssh(3)}")
        self.desk.run("qdctl profile remove quarterdeck")
        self.assertNotIn("mesh", self.desk.run(f"qdctl cluster create {NEW} {self.public(1)}"))
        join = self.hosts[1].output("quarterdeckd token --print-join-command --kind worker")
        self.assertIn("qdctl mesh enable", self.hosts[3].output(f"! {join}"))
        self.assertIn("This turns the WireGuard mesh on", self.desk.run(f"qdctl node add --yes {NEW} {self.ssh(2)}"))
        self.hosts[3].run(join)
        self.check_cluster()


class Ipv6Only(Setup):
    @classmethod
    def networks(cls, world: Internet) -> list[Network]:
        return [Network(world, ipv4=False, ipv6=True) for _ in range(2)]

    def test_pods_run_and_serve_visitors(self) -> None:
        for host in self.hosts.values():
            host.output(f"echo {VISITOR6} {internet.HUB} >>/etc/hosts")
        output = self.desk.run(f"qdctl cluster create {NEW} '[{self.public(1)}]' --worker '[{self.public(2)}]'")
        self.assertIn("cannot connect to the Internet", output)
        self.check_application(2, self.public(1))


if __name__ == "__main__":
    main()
