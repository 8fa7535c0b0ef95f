# SPDX-License-Identifier: GPL-3.0-or-later
"""PostgreSQL behind HTTPS under continuous writes, through a power cut, a deleted namespace and a deleted claim.

Each scenario continues from the previous one."""
import contextlib
import json
import socket
import subprocess

from guide import Section
from host_cluster import eventually
from ledger_case import ADDRESS, BACKUP_GUIDE, NAME, LedgerCase
from qdtest import main, wait_for
from stock_host import GATEWAY, Host, log, on_each

TRASH_GUIDE = "docs/reference/trash.md"
ALLOWED_KEY = "/coreos.com/network/allowed"
# Like Debian's ifup@eth0 with DHCP, it counts as started before the lease arrives.
LATE_ADDRESS = """[Unit]
Before=network.target network-online.target
[Service]
ExecStartPre=/bin/ip address flush dev eth0
ExecStart=/bin/sh -c 'sleep 60; ip address add {address}/24 dev eth0; ip route add default via {gateway}'
RemainAfterExit=yes
[Install]
WantedBy=multi-user.target
"""


def shell(script: str) -> None:
    subprocess.run(["sh", "-ec", script], check=True)


def accepts(address: str, port: int) -> bool:
    with contextlib.suppress(OSError), socket.create_connection((address, port), 2):
        return True
    return False


class Unattended(LedgerCase):
    NAMESPACE = "shop"

    def await_writes(self) -> None:
        count = len(self.acknowledged)
        wait_for(lambda: len(self.acknowledged) > count + 20, 150, "the application acknowledges writes")

    def database_host(self) -> Host:
        name = self.cluster.pods("db")[0]["spec"]["nodeName"]
        return next(host for host in self.cluster.nodes if host.name == name)

    def test_1_the_application_answers_over_https(self) -> None:
        first = self.cluster.first
        install, _, fetch = Section("docs/guide/kubernetes.md", "Publish a Service").steps
        self.cluster.follow([install])
        self.cluster.run_step(first, Section("docs/reference/addresses.md", "Create a pool").steps[0])
        first.run(f"qdctl ingress enable --address {ADDRESS} && qdctl certificate issuer cluster")
        first.run(f"kubectl create ingress ledger --rule '{NAME}/*=ledger:80,tls=ledger-tls'")
        eventually(lambda: first.run(fetch.commands[0]), 15, "the issuer has a CA")
        (self.cluster.site.directory / "ca.pem").write_text(first.output("cat ca.pem"))
        self.check_rows()

    def test_2_the_site_returns_after_a_power_cut_with_late_addresses(self) -> None:
        hosts = self.cluster.nodes
        for host in hosts:
            host.write("/etc/systemd/system/late.service", LATE_ADDRESS.format(address=host.address, gateway=GATEWAY))
            host.run("systemctl enable late.service")
        with self.continuous_writes():
            self.await_writes()
            on_each(hosts, Host.power_off)
            log("All hosts are off")
            on_each(hosts, Host.boot)
            self.await_writes()
        for host in hosts:
            self.assertRegex(host.output("journalctl --unit=quarterdeckd"), f"(?i)waiting .*{host.address}")
        self.cluster.await_healthy(90)

    def test_3_one_command_brings_a_deleted_namespace_back(self) -> None:
        delete, *undo = Section("docs/guide/kubernetes.md", "Undo a deletion").steps[0].commands
        with self.continuous_writes():
            self.await_writes()
            self.cluster.first.run(delete)
            self.assertRaises(AssertionError, self.request)
            for command in undo:
                log(self.cluster.first.run(command))
            self.await_writes()
        self.cluster.await_healthy(60)

    def test_4_a_host_outside_the_cluster_reaches_no_unpublished_port(self) -> None:
        """This process is that host. A host that the cluster admits shows that each way would work."""
        host, first = self.database_host(), self.cluster.first
        pod = self.cluster.pods("db")[0]["status"]["podIP"]
        service = self.cluster.kubectl("get service db --output jsonpath={.spec.clusterIP}")
        first.run("qdctl network backend vxlan")  # WireGuard closes these ways to admitted hosts too
        tunnel, = json.loads(host.in_network("ip", "-json", "link", "show", "flannel.1"))
        shell(f"ip link add outside up type vxlan id 1 remote {host.address} dstport 8472\n"
              f"ip neighbour add {pod} lladdr {tunnel['address']} dev outside\n"
              "sysctl -q net.ipv4.conf.all.rp_filter=0 net.ipv4.conf.site.rp_filter=0")
        self.addCleanup(shell, f"ip link delete outside; ip route flush via {host.address}")
        ways = {"route": (pod, f"via {host.address}"), "service": (service, f"via {host.address}"),
                "tunnel": (pod, f"dev outside src {GATEWAY}")}

        def open_ways() -> set[str]:
            found = set()
            for name, (address, route) in ways.items():
                shell(f"ip route replace {address} {route}")
                if accepts(address, 5432):
                    found.add(name)
            return found

        self.assertEqual(open_ways(), set())
        first.run(f"qdctl store set {ALLOWED_KEY} {GATEWAY}")
        eventually(lambda: self.assertEqual(open_ways(), set(ways)), 20, "a named address has access")
        first.run(f"qdctl store rm {ALLOWED_KEY}")
        eventually(lambda: self.assertEqual(open_ways(), set()), 30, "it has lost it")
        self.check_rows()

    def test_5_a_drain_does_not_complete_the_deletion_of_a_claim(self) -> None:
        first, node = self.cluster.first, self.database_host().name
        keep, = Section(TRASH_GUIDE, "Keep a claim that is still in use").steps[0].commands
        with self.continuous_writes():
            first.run("kubectl delete pvc data-db-0 --wait=false")
            eventually(lambda: self.assertIn(keep, first.attempt("qdctl cluster health").stdout), 10, "health advises")
            self.assertIn(keep, first.attempt(f"qdctl node drain {node}").stdout)
            first.run(keep)
            first.run(f"qdctl node drain {node} && qdctl node uncordon {node}")
        self.assertNotEqual(self.database_host().name, node)

    def test_6_a_backup_without_hooks_brings_the_namespace_back(self) -> None:
        first = self.cluster.first
        with self.continuous_writes():
            self.await_writes()
            before = self.acknowledged.copy()
            self.cluster.follow(Section(BACKUP_GUIDE, "Take a backup").steps)
        self.acknowledged.intersection_update(before)
        self.assertEqual([row["state"] for row in self.cluster.qdctl_items("backup list")], ["complete"])
        first.run("kubectl delete namespace shop")
        eventually(lambda: first.run("qdctl trash empty --all --yes"), 20, "the trash is empty")
        log(first.run("qdctl backup restore --namespace shop"))
        self.check_rows(120)
        self.cluster.await_healthy(60)


if __name__ == "__main__":
    main()
