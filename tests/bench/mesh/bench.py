# SPDX-License-Identifier: GPL-3.0-or-later
"""Measures the mesh beside WireGuard set up by hand, on two hosts behind NAT and a server, with their own kernels."""
import argparse
import json
import os
import re
import statistics
import sys
from pathlib import Path

TESTS = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(TESTS / name) for name in ("support", "bench", "hosts")]
os.environ.setdefault("QD_BUILD_DIR", str(TESTS.parent / "build/release"))
from host_cluster import eventually  # noqa: E402
from kernel_host import KernelHost  # noqa: E402
from report import Figure, Guards, Report  # noqa: E402
from sites_case import SitesCase  # noqa: E402

LAN, LINE, MEMORY = "on the LAN, Mbit/s", "through NAT to the server, Mbit/s", "the server's agent, resident MiB"
GUARDS = Guards("mesh", ratios=[LAN, LINE], values=[MEMORY])
DEVICES = ("qd-mesh", "by-hand")
BY_HAND = """
umask 077; wg genkey >hand.key
ip link add by-hand up type wireguard; ip address add 172.30.0.{number}/24 dev by-hand
wg set by-hand listen-port 51900 private-key hand.key
wg pubkey <hand.key
"""


class Hosts(SitesCase):
    ROUND_TRIP_MS = 0  # the program that delays packets would be the bottleneck of both tunnels
    TOOLS = ("iperf3",)


def address_on(host: KernelHost, device: str) -> str:
    return json.loads(host.output(f"ip -4 -json address show {device}"))[0]["addr_info"][0]["local"]


def connect_by_hand(sender: KernelHost, receivers: list[KernelHost]) -> None:
    own = sender.output(BY_HAND.format(number=sender.number))
    for host in receivers:
        key = host.output(BY_HAND.format(number=host.number))
        host.output(f"wg set by-hand peer {own} allowed-ips {address_on(sender, 'by-hand')}")
        sender.output(f"wg set by-hand peer {key} allowed-ips {address_on(host, 'by-hand')} "
                      f"endpoint {host.address}:51900")
        host.output("systemd-run --quiet iperf3 --server")
        eventually(lambda: host.output("ss -Hltn sport 5201 | grep ."), 20, "iperf3 listens")


def transfers(sender: KernelHost, receiver: KernelHost, options: argparse.Namespace) -> list[list[dict]]:
    """iperf3's reports for each of DEVICES. They take turns, and swap their order in each round."""
    measured: dict[str, list[dict]] = {address_on(receiver, device): [] for device in DEVICES}
    for number in range(options.rounds):
        for address in sorted(measured, reverse=number % 2 == 1):
            result = json.loads(sender.output(f"iperf3 --json --client {address} --omit 1 --time {options.seconds}"))
            measured[address].append(result)
    return list(measured.values())


def measure(hosts: SitesCase, options: argparse.Namespace) -> Report:
    # The sender's kernel runs on another CPU than those of both receivers.
    sender, neighbour = hosts.boxes
    connect_by_hand(sender, [neighbour, hosts.server])
    report = Report("by hand", guards=GUARDS)
    for name, receiver in ((LAN, neighbour), (LINE, hosts.server)):
        runs = transfers(sender, receiver, options)
        both = [[each["end"]["sum_received"]["bits_per_second"] / 1e6 for each in device] for device in runs]
        for label, summary in ((name, statistics.median), ("  slowest round", min), ("  fastest round", max)):
            report.tell(Figure(label, *map(summary, both), more_is_better=True))
        for label, values in (
                ("  segment, bytes", [device[-1]["start"]["tcp_mss_default"] for device in runs]),
                ("  retransmitted", [sum(run["end"]["sum_sent"]["retransmits"] for run in device) for device in runs])):
            report.tell(Figure(label, *values))
        ratios = [ours / peer for ours, peer in zip(*both)]
        report.tell(Figure("  mean ratio of a round, %", 100 * statistics.mean(ratios)))
        report.tell(Figure("  its standard error", 100 * statistics.pstdev(ratios) / len(ratios) ** 0.5))
    status = hosts.server.output("cat /proc/$(systemctl show --property MainPID --value quarterdeckd)/status")
    for label, field in ((MEMORY, "VmRSS"), ("  anonymous", "RssAnon")):
        report.tell(Figure(label, int(re.search(rf"{field}:\s*(\d+)", status)[1]) / 1024))
    return report


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=24)
    parser.add_argument("--seconds", type=int, default=2, help="of each transfer")
    options = parser.parse_args()
    hosts = Hosts()
    try:
        hosts.setUpClass()
        hosts.await_copies()
        measure(hosts, options).end()
    finally:
        hosts.doClassCleanups()


if __name__ == "__main__":
    main()
