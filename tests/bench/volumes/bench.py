# SPDX-License-Identifier: GPL-3.0-or-later
"""Measures PostgreSQL on a replicated volume, on three hosts with their own kernels."""
import argparse
import json
import os
import re
import statistics
import subprocess
import sys
import time
from pathlib import Path

TESTS = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(TESTS / name) for name in ("support", "bench", "hosts")]
os.environ.setdefault("QD_BUILD_DIR", str(TESTS.parent / "build/release"))
from host_cluster import eventually  # noqa: E402
from kernel_host import DATA_DIRECTORY  # noqa: E402
from program_images import APPS  # noqa: E402
from replicated_case import HOST_PORT, ReplicatedCase, database_url, power_cut  # noqa: E402
from report import Figure, Guards, Report  # noqa: E402

FAILOVER, DRAIN = "power cut until a write, s", "pause in a drain, s"
PGBENCH, MEMORY = "pgbench, transactions/s", "memory for each volume, MiB"
GUARDS = Guards("volumes", ratios=[PGBENCH], values=[MEMORY])
MORE_VOLUMES = 10
# Prints the uptime at each step of a takeover, without forking.
WATCH = """
exec 3<> <(:)
step() {
    until read -rd '' all <$1; [[ $all = *$2* ]]; do read -u3 -t0.1; done
    read -r now _ </proc/uptime; echo $now
}
step /proc/drbd /Unknown; step /proc/drbd cs:StandAlone; step /proc/mounts /dev/drbd
"""
BY_HAND = """
cd {directory}; fallocate --length 300M by-hand
echo "resource hand {{ device minor 0; disk $(losetup --find --show --direct-io=on by-hand); meta-disk internal;
    net {{ protocol C; }} floating {addresses[0]}:7789; floating {addresses[1]}:7789; }}" >/etc/drbd.d/hand.res
drbdadm create-md --force hand; drbdadm up hand
"""


def failover(case):
    primary, peer, _ = case.await_copies()
    peer.write("/root/watch", WATCH)
    with case.writes() as writers:
        peer.output("systemd-run --quiet --property=StandardOutput=truncate:/root/steps bash /root/watch")
        cut = float(peer.output("cat /proc/uptime").split()[0])
        with power_cut(primary):
            writers.await_write()
            pause = writers.longest_pause()
    detected, decided, mounted = map(float, peer.output("cat steps").split())
    return {FAILOVER: pause, "  detection": detected - cut, "  decision": decided - detected,
            "  promotion and mount": mounted - decided}


def drain(case):
    primary, *_ = case.await_copies()
    with case.writes() as writers:
        case.admin(f"qdctl node drain {primary.name} && qdctl node uncordon {primary.name}")
    return {DRAIN: writers.longest_pause()}


def restart(case):
    """The part of a drain's pause that is not the volume's."""
    case.await_copies()
    with case.writes() as writers:
        case.admin("kubectl delete pod db-0")
    return {"  to replace the pod on its own node": writers.longest_pause()}


def start_database(case, host, directory, port):
    """The same pod as that on the replicated volume, with a host's directory."""
    manifest = (TESTS / "hosts/replicated.yaml").read_text().split("---\n")[1].split("  volumeClaimTemplates")[0]
    manifest = manifest.replace(": db", f": db{port}").replace(str(HOST_PORT), str(port))
    host.write("/root/other.yaml", f"{manifest}      nodeName: {host.name}\n"
                                   f"      volumes: [{{name: data, hostPath: {{path: {directory}}}}}]\n")
    host.run(f"mkdir -m777 {directory} && kubectl apply --validate=false -f other.yaml")
    case.admin(f"kubectl rollout status statefulset/db{port}")


def throughput(case, options):
    """Of ours, DRBD by hand and a plain directory, which take turns."""
    primary, peer, _ = case.await_copies()
    for host in (primary, peer):
        host.output(BY_HAND.format(directory=DATA_DIRECTORY, addresses=(primary.address, peer.address)))
    primary.run("drbdadm wait-connect hand; drbdadm new-current-uuid --clear-bitmap hand/0; drbdadm primary hand; "
                "mkfs.ext4 -q -b4096 -Enodiscard,assume_storage_prezeroed=1 /dev/drbd0; mount /dev/drbd0 /mnt")
    start_database(case, primary, "/mnt/data", HOST_PORT + 1)
    start_database(case, primary, f"{DATA_DIRECTORY}/.plain", HOST_PORT + 2)

    def pgbench(*arguments):
        return [subprocess.run([APPS / "bin/pgbench", *arguments, database_url((primary.address, HOST_PORT + number))],
                               check=True, capture_output=True, text=True).stdout for number in range(3)]

    pgbench("--initialize", "--scale=2")
    rounds = [[float(re.search(r"tps = ([\d.]+)", output)[1]) for output in pgbench("--client=2", "--time=5")]
              for _ in range(3 * options.rounds)]
    return map(statistics.median, zip(*rounds))


def memory_per_volume(case):
    """The growth of the anonymous memory of all three nodes together."""
    def total():
        command = "for pid in $(pidof quarterdeckd quarterdeck-unitd); do grep RssAnon /proc/$pid/status; done"
        time.sleep(10)  # for the agents to come to rest
        return sum(int(size) for host in case.cluster.nodes for size in re.findall(r"\d+", host.output(command))) / 1024

    before = total()
    names = [f"more-{number}" for number in range(MORE_VOLUMES)]
    claim = {"storageClassName": "replicated", "accessModes": ["ReadWriteOnce"],
             "resources": {"requests": {"storage": "32Mi"}}}
    pod = {"containers": [{"name": "idle", "image": "ledger:1", "command": ["sleep", "9999"]}],
           "volumes": [{"name": name, "persistentVolumeClaim": {"claimName": name}} for name in names]}
    specs = [*(("PersistentVolumeClaim", name, claim) for name in names), ("Pod", "more", pod)]
    items = [{"apiVersion": "v1", "kind": kind, "metadata": {"name": name}, "spec": spec} for kind, name, spec in specs]
    case.cluster.first.write("/root/more.json", json.dumps({"apiVersion": "v1", "kind": "List", "items": items}))
    case.cluster.first.run("kubectl apply --validate=false -f more.json")
    eventually(lambda: case.assertEqual([row["replication"] for row in case.cluster.qdctl_items("volume list")],
                                        ["current"] * (MORE_VOLUMES + 1)), 120, "all volumes have two copies")
    return (total() - before) / MORE_VOLUMES


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args()
    case = ReplicatedCase()
    try:
        case.setUpClass()
        report = Report("by hand", guards=GUARDS)
        for measure in (failover, drain, restart):
            rounds = [measure(case) for _ in range(options.rounds)]
            for name in rounds[0]:
                report.tell(Figure(name, statistics.median(each[name] for each in rounds)))
        ours, by_hand, plain = throughput(case, options)
        report.tell(Figure(PGBENCH, ours, by_hand, more_is_better=True))
        report.tell(Figure("  on a plain directory", plain))
        report.tell(Figure(MEMORY, memory_per_volume(case)))
        report.end()
    finally:
        case.doClassCleanups()


if __name__ == "__main__":
    main()
