# SPDX-License-Identifier: GPL-3.0-or-later
"""Nodes on machines that restrict them: behind firewalls that have no rule for the cluster, and in a container."""
import json
import re
import socket
import subprocess

import internet
import packages
import sample_images
from container_host import ContainerHost
from exposure import assert_listed
from host_cluster import HostCase, HostCluster, eventually
from lived_in import UNLISTED_PORT, knock
from qdtest import main
from stock_host import Host, log, on_each

DEBS = ("./quarterdeck-agent_*.deb", "./quarterdeck-cli_*.deb", "kubernetes-client")
# As on Oracle Cloud's images.
REJECT = """*filter
-A INPUT -m state --state RELATED,ESTABLISHED -j ACCEPT
-A INPUT -p ipv6-icmp -j ACCEPT
-A INPUT -i lo -j ACCEPT
-A INPUT -j REJECT --reject-with {0}
-A FORWARD -j REJECT --reject-with {0}
COMMIT
"""
RULES_UNIT = """[Service]
Type=oneshot
ExecStart=iptables-restore /etc/iptables/rules.v4
ExecStart=ip6tables-restore /etc/iptables/rules.v6
[Install]
WantedBy=multi-user.target
"""
NFTABLES = """flush ruleset
table inet own {
    chain arriving {
        type filter hook input priority 0;
        ct state established,related accept; iif lo accept; tcp dport 7443 accept; counter reject
    }
    chain passing { type filter hook forward priority 0; reject; }
}
"""
CONTROL_PORT = 7443
KUBELET_PORT = 10250


class Firewalls(HostCase):
    """The first voter has ufw, and the second iptables rules that end in REJECT."""

    @classmethod
    def create_cluster(cls) -> HostCluster:
        return HostCluster([*packages.dependencies(packages.current()), "firewalld", "netbase"])

    @classmethod
    def install(cls) -> None:
        cls.cluster.start(packages.current(), voters=2)
        first, second = cls.cluster.voters
        second.write("/etc/iptables/rules.v4", REJECT.format("icmp-host-prohibited"))
        second.write("/etc/iptables/rules.v6", REJECT.format("icmp6-adm-prohibited"))
        on_each(cls.cluster.voters, lambda host: host.install(*DEBS, "ufw"))
        first.run("ufw --force enable")
        second.write("/etc/systemd/system/rules.service", RULES_UNIT)
        second.run("systemctl enable --now rules")
        output = first.run("quarterdeckd init --start")
        assert "the agent will open" in output and "ufw allow 443/tcp" in output, output
        assert "blocks the search" not in output, output
        log(second.run(first.run("quarterdeckd token --print-join-command")))
        cls.cluster.deploy_sample()

    def await_port(self, address: str, port: int, state: str) -> None:
        eventually(lambda: self.assertEqual(knock(address, port), state), 20, f"port {port} of {address} is {state}")

    def test_1_pods_work_and_only_authenticated_ports_open(self) -> None:
        self.cluster.await_working()
        self.cluster.await_healthy()
        subprocess.run("ip address add fd00::1/64 dev site nodad".split(), check=True)
        for host in self.cluster.nodes:
            self.await_port(host.address, CONTROL_PORT, "open")
            self.assertEqual({knock(host.address, port) for port in (KUBELET_PORT, UNLISTED_PORT)}, {"blocked"})
            host.run(f"ip address add fd00::1{host.number}/64 dev eth0 nodad")
            self.await_port(f"fd00::1{host.number}", CONTROL_PORT, "refused")  # it listens on its own address only
            self.assertEqual(knock(f"fd00::1{host.number}", UNLISTED_PORT), "blocked")

    def test_1_the_search_for_new_addresses_passes(self) -> None:
        sender = self.enterContext(socket.socket(type=socket.SOCK_DGRAM))
        sender.setsockopt(socket.SOL_SOCKET, socket.SO_BROADCAST, 1)

        def check(host: Host) -> None:
            sender.sendto(b"", (host.address.rpartition(".")[0] + ".255", CONTROL_PORT))
            self.assertRegex(host.output("iptables-save --counters"), r"\[[1-9].*-A QD-INPUT .*BROADCAST -j ACCEPT")

        for host in self.cluster.nodes:
            eventually(lambda: check(host), 20, "a broadcast is admitted")

    def test_2_reloads_and_a_reboot(self) -> None:
        self.cluster.first.run("ufw default reject incoming && ufw default reject routed && ufw reload")
        self.cluster.voters[1].run("systemctl restart rules")
        self.cluster.await_working()
        self.cluster.await_healthy()
        self.cluster.first.run("ufw default deny incoming")
        on_each(self.cluster.nodes, Host.reboot)
        self.cluster.await_members()
        self.cluster.await_working()

    def test_3_a_rule_for_the_port_admits_only_nodes(self) -> None:
        first = self.cluster.first
        rule = f"allow from 10.9.9.9 to any port {CONTROL_PORT}"
        first.run(f"ufw {rule}")
        self.await_port(first.address, CONTROL_PORT, "blocked")
        self.cluster.await_healthy()
        first.run(f"ufw delete {rule}")
        self.await_port(first.address, CONTROL_PORT, "open")

    def follow_doctor(self, host: Host, symptom: str) -> None:
        def find_fix() -> str:
            result = host.attempt("qdctl doctor --json 2>/dev/null")
            self.assertEqual(result.returncode, 1)
            self.assertIn(symptom, result.stdout)
            fix = re.search(rf'"On {host.name}, add these rules.*?: (.*?)"', result.stdout)
            self.assertTrue(fix, result.stdout)
            return fix[1]

        host.run(eventually(find_fix, 20, "doctor has a fix"))
        self.cluster.await_working()
        self.cluster.await_healthy()
        assert_listed(host, range(1, 11000))

    def test_4_doctors_fix_works_if_the_agent_must_not_open_ports(self) -> None:
        for host in self.cluster.nodes:
            host.write("/etc/quarterdeck/agent.toml", 'open-firewall = "off"\n')
            host.run(f"iptables -I INPUT -p tcp -m multiport --dports 2380,{CONTROL_PORT} -j ACCEPT")
            host.run("systemctl restart quarterdeckd")
            eventually(lambda: self.assertNotIn("QD-INPUT", host.output("iptables -S; ip6tables -S")), 20, "no chain")
            self.follow_doctor(host, "Cannot connect to TCP port 6443")

    def test_5_doctors_fix_works_for_nftables(self) -> None:
        host = self.cluster.voters[1]
        host.write("/root/own.nft", NFTABLES)
        host.run("nft -f own.nft")
        self.follow_doctor(host, "does not forward")

    def test_6_doctors_fix_works_for_firewalld(self) -> None:
        host = self.cluster.voters[1]
        host.run("nft flush ruleset")
        host.install("firewalld", "netbase")
        eventually(lambda: host.output("systemctl start firewalld; firewall-cmd --state"), 30, "firewalld runs")
        self.follow_doctor(host, "Cannot connect to TCP port 6443")


class UnprivilegedContainer(HostCase):
    @classmethod
    def install(cls) -> None:
        cls.cluster.package_directory = packages.current()
        host = cls.cluster.new_host(1, ContainerHost)
        cls.cluster.voters = [host]
        host.install(*DEBS, "dbus")
        # The filter stands in for the AppArmor profile of a container without nesting.
        output = host.run("systemd-run --pipe -p SystemCallFilter=~@mount:EACCES quarterdeckd init --start")
        assert "nesting=1" in output and "replicated and NFS volumes" in output, output
        host.run("quarterdeckd reset --delete-data --force")
        assert "nesting=1" not in host.run("quarterdeckd init --start")
        cls.cluster.deploy_sample()

    def run_pod(self, name: str, script: str, image: str = "busybox", **security: object) -> str:
        container = {"name": name, "image": image, "command": ["sh", "-ec", script], "securityContext": security,
                     "resources": {"limits": {"cpu": "500m", "memory": "64Mi"}}}
        self.cluster.first.write("/root/pod.json", json.dumps({
            "apiVersion": "v1", "kind": "Pod", "metadata": {"name": name},
            "spec": {"restartPolicy": "Never", "containers": [container]}}))
        self.cluster.kubectl("apply -f pod.json")
        status = f"get pod {name} --output jsonpath={{.status}}"
        eventually(lambda: self.assertRegex(self.cluster.kubectl(status), "Succeeded|Failed"), 20, "the pod ends")
        self.assertIn("Succeeded", self.cluster.kubectl(status))
        return self.cluster.kubectl(f"logs {name}")

    def test_1_every_mapped_group_may_ping(self) -> None:
        groups = self.run_pod("ping", "cat /proc/sys/net/ipv4/ping_group_range", runAsUser=1000)
        self.assertEqual(groups.split(), ["0", "65535"])

    def test_2_a_layer_and_a_container_replace_directories(self) -> None:
        layers = [sample_images.tar([sample_images.Entry(path, b"") for path in paths])
                  for paths in (("a/old", "b/old"), (".wh.a", "a/new"))]
        image = sample_images.from_layers("layered:1", [sample_images.base_layer(), *layers], None)
        internet.push(self.cluster.site, image, "layered:1")
        self.assertEqual(self.run_pod("layers", "rm -r /b; mkdir /b; find /a /b -type f", "layered:1"), "/a/new")

    def test_3_a_privileged_pod(self) -> None:
        self.run_pod("privileged", "mount -t tmpfs tmpfs /tmp", privileged=True)

    def test_4_services_and_volumes_before_and_after_a_reboot(self) -> None:
        first = self.cluster.first
        first.run("kubectl apply -f /usr/share/quarterdeck/examples/notes.yaml")
        first.run("kubectl rollout status statefulset/notes --timeout=60s")
        self.cluster.await_working()
        self.cluster.reboot(first)
        self.cluster.await_working()
        read = "exec notes-0 -- cat /data/log"
        eventually(lambda: self.assertEqual(self.cluster.kubectl(read).count("Started"), 2), 30, "the data")
        eventually(lambda: first.output("qdctl doctor"), 20, "doctor passes")


if __name__ == "__main__":
    main()
