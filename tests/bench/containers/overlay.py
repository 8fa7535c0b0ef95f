# SPDX-License-Identifier: GPL-3.0-or-later
"""TCP throughput between containers on two nodes: across the agent's vxlan tunnel, and across one set up by hand.

Both tunnels connect the same two nodes, so they share the underlay and the nodes' connection tracking. Only the
agent's traffic matches its firewall rules. Needs root and iperf3; run it through tests/support/isolate.py.
"""
import argparse
import contextlib
import json
import statistics
import subprocess

from local_cluster import LocalCluster
from network_namespaces import NewNamespace, node_namespace
from qdtest import wait_for


def set_up_by_hand(node, number, node_ips):
    """flannel's layout, with its own VNI, port and range. Nodes are numbered 1 and 2. Returns the MTU."""
    other = 3 - number
    node.sh(f"ip link add manual address 0a:00:00:00:00:0{number} up type vxlan id 2 dev eth0 "
            f"local {node_ips[number - 1]} dstport 8473 nolearning; "
            f"ip address add 10.245.{number}.0/32 dev manual; "
            f"ip neighbour add 10.245.{other}.0 lladdr 0a:00:00:00:00:0{other} dev manual; "
            f"bridge fdb add 0a:00:00:00:00:0{other} dev manual dst {node_ips[other - 1]}; "
            f"ip route add 10.245.{other}.0/24 via 10.245.{other}.0 dev manual onlink")
    return node.ip("link show manual")[0]["mtu"]


def throughput(client, server, seconds):
    """In Gbit/s."""
    with subprocess.Popen([*server.enter, "iperf3", "--server", "--one-off"], stdout=subprocess.DEVNULL) as listener:
        try:
            wait_for(lambda: ":5201" in server.sh("ss -ltn"), 20, "the iperf3 server")
            report = json.loads(client.sh(f"iperf3 --json --client {server.address} --time {max(1, round(seconds))}"))
        finally:
            listener.kill()
    return report["end"]["sum_received"]["bits_per_second"] / 1e9


def measure(seconds=3, rounds=5):
    """The medians of `rounds` runs of each tunnel, whose order alternates, and their ratio."""
    with contextlib.ExitStack() as stack:
        cluster = LocalCluster(2, base="127.0.0.81", network="own")
        stack.callback(cluster.stop)
        cluster.start()
        ends = {"agent": [], "manual": []}
        for number in (1, 2):
            node = node_namespace(cluster, number)
            ends["agent"].append(stack.enter_context(NewNamespace()).attach_to_overlay(node))
            mtu = set_up_by_hand(node, number, cluster.node_ips)
            ends["manual"].append(stack.enter_context(NewNamespace()).attach(node, f"10.245.{number}.128/25", mtu))
        wait_for(lambda: cluster.ctl("network", "test", check=False).returncode == 0, 30, "the overlay")
        results = {name: [] for name in ends}
        for number in range(rounds):
            for name in sorted(ends, reverse=number % 2 == 1):
                results[name].append(throughput(*ends[name], seconds))
    agent, manual = statistics.median(results["agent"]), statistics.median(results["manual"])
    return {"agent_gbit": agent, "manual_gbit": manual, "ratio": agent / manual}


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--seconds", type=int, default=3, help="length of one run")
    parser.add_argument("--rounds", type=int, default=5, help="runs of each tunnel")
    print(json.dumps(measure(**vars(parser.parse_args()))))
