# SPDX-License-Identifier: GPL-3.0-or-later
"""`qdctl network exposure` against the connections of a neighbour, on a host that has Docker, ufw and fail2ban."""
import contextlib
import ipaddress
import json
import select
import socket
import subprocess
import time

import lived_in
import packages
from host_cluster import HostCase, HostCluster, eventually
from qdtest import main, wait_for
from stock_host import Host, log

STRANGER, FRIEND = "10.0.0.251", "10.0.0.252"
ALL_PORTS, LOW_PORTS = range(1, 65536), range(1, 11000)
BATCH = 900
SERVER = {"image": "busybox", "init": True, "command": "nc -ll -p 80 -e echo hello", "restart": "always"}
PROJECT = {"name": "shop", "services": {
    "web": {**SERVER, "ports": ["8081:80", "10.0.0.11:8083:80"]},
    "db": {**SERVER, "ports": ["8082:80", "127.0.0.1:8084:80"], "x-quarterdeck-allow-list": FRIEND}}}


def connectable(address: str, ports: list[int], source: str, seconds: float) -> set[int]:
    with contextlib.ExitStack() as stack:
        links = {stack.enter_context(socket.socket()): port for port in ports}
        waiting = select.poll()
        for link, port in links.items():
            link.setblocking(False)
            link.bind((source, 0))
            link.connect_ex((address, port))
            waiting.register(link, select.POLLOUT)
        end = time.monotonic() + seconds  # a dropped packet causes no event
        while len(done := dict(waiting.poll(0))) < len(links) and time.monotonic() < end:
            time.sleep(0.01)
        return {port for link, port in links.items() if link.fileno() in done
                and not link.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR)}


def assert_listed(host: Host, ports: range, source: str = STRANGER) -> dict[int, str]:
    """Of these TCP ports, the source connects to exactly those that are listed for it. Returns their reasons."""
    subprocess.run(["ip", "address", "replace", f"{source}/32", "dev", "lo"], check=True)

    def admits(who: str) -> bool:
        return who.endswith("anyone") or ipaddress.ip_address(source) in ipaddress.ip_network(who)

    rows = json.loads(host.output("qdctl network exposure --json"))["items"]
    listed = {row["port"]: row["reason"] for row in rows if row["protocol"] == "tcp" and row["port"] in ports
              and host.address in row["addresses"] and any(map(admits, row["from"]))}
    found = connectable(host.address, list(listed), source, 5)
    for start in range(0, len(ports), BATCH):
        found |= connectable(host.address, list(ports[start:start + BATCH]), source, 0.1)
    assert found == set(listed), f"{source} connects to {sorted(found)}\n" + host.output("qdctl network exposure")
    return listed


class Exposure(HostCase):
    @classmethod
    def create_cluster(cls) -> HostCluster:
        return HostCluster([*packages.dependencies(packages.current()), *lived_in.PACKAGES, "haproxy"])

    @classmethod
    def install(cls) -> None:
        cls.cluster.start(packages.current(), voters=1)
        host = cls.host = cls.cluster.first
        lived_in.move_in(host)
        host.install("./quarterdeck-agent_*.deb", "./quarterdeck-cli_*.deb", "haproxy")
        host.write("/root/compose.yaml", json.dumps(PROJECT))
        host.run("quarterdeckd init --start && qdctl ingress enable && qdctl compose up")

    def await_port(self, port: int, state: str) -> None:
        eventually(lambda: self.assertEqual(lived_in.knock(self.host.address, port), state), 20, f"{port} is {state}")

    def test_1_behind_ufw(self) -> None:
        self.await_port(8081, "open")
        reasons = assert_listed(self.host, ALL_PORTS)
        self.assertEqual(set(reasons), {80, 443, 6443, 7443, 8081, 8083, lived_in.PUBLISHED_PORT})
        for port, why in ((80, "ingress"), (8081, "shop/web"), (8083, "shop/web"), (lived_in.PUBLISHED_PORT, "Docker")):
            self.assertIn(why, reasons[port])
        self.assertIn(8082, assert_listed(self.host, LOW_PORTS, FRIEND))

    def test_2_ufw_deny_closes_a_published_port_also_after_a_reboot(self) -> None:
        self.host.run(f"ufw allow in on eth0 from {FRIEND} to {self.host.address} port 8081 && "
                      f"ufw deny 8081:8083,{lived_in.PUBLISHED_PORT}/tcp")
        self.await_port(8081, "blocked")
        listing = "nft --handle --stateless list table ip mangle"
        rules = self.host.output(listing)
        self.assertEqual(set(assert_listed(self.host, range(8000, 9000))), {lived_in.PUBLISHED_PORT})
        self.assertIn(8081, assert_listed(self.host, LOW_PORTS, FRIEND))
        self.assertEqual(self.host.output(listing), rules, "The agent keeps rewriting its chains")
        self.host.reboot()
        eventually(lambda: self.assertEqual(lived_in.knock(self.host.address, 8081, FRIEND), "open"), 60, "the pod")
        self.assertEqual(lived_in.knock(self.host.address, 8081), "blocked")

    def test_3_without_a_firewall(self) -> None:
        self.host.run("ufw disable")
        for match in ("-m multiport --dports 9001,9002", "-i wg0 --dport 9003", f"-s {FRIEND} --dport 9004"):
            self.host.run(f"iptables -t nat -A PREROUTING -p tcp {match} -j DNAT --to {self.host.address}:80")
        self.await_port(8081, "open")
        wait_for(lambda: "ingress" in self.host.output("qdctl network exposure"), 30, "the ingress")
        log(self.host.output("qdctl network exposure"))
        self.assertFalse({2380, 7001, 8082} & set(assert_listed(self.host, ALL_PORTS)))

    def test_4_a_port_on_loopback_is_closed_to_a_neighbour(self) -> None:
        self.assertEqual(self.host.output("cat </dev/tcp/127.0.0.1/8084"), "hello")
        self.host.run("""ip netns add near; ip link add near up type veth peer eth0 netns near
            ip address add 192.0.2.1/24 dev near; sysctl net.ipv4.conf.near.route_localnet=1
            ip netns exec near sh -ec 'ip link set eth0 up; ip address add 192.0.2.2/24 dev eth0
                sysctl net.ipv4.conf.eth0.route_localnet=1; ip route add default via 192.0.2.1'""")
        ask = "ip netns exec near timeout 2 bash -c 'cat </dev/tcp/{}'"
        self.assertEqual(self.host.output(ask.format("10.0.0.11/8083")), "hello")
        self.assertEqual(self.host.attempt(ask.format("127.0.0.1/8084")).returncode, 124)
        self.assertRegex(self.host.output("iptables-save --counters"), r"\[[1-9].*-A QD-LOOPBACK -o")


if __name__ == "__main__":
    main()
