# SPDX-License-Identifier: GPL-3.0-or-later
"""What an idle voter and an idle worker write to disk, beside an idle member of etcd.

The figure is the kernel's count of the pages that the node's processes make dirty, extrapolated to a day. It leaves
out the file system's own journal.
"""
import argparse
import os
import sys
import time

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [os.path.dirname(HERE), os.path.join(HERE, "..", "..", "support")]
os.environ.setdefault("QD_BUILD_DIR", os.path.join(HERE, "..", "..", "..", "build", "release"))

from etcd_oracle import EtcdOracle  # noqa: E402
from kube_case import KubeCase  # noqa: E402
from local_cluster import LocalCluster  # noqa: E402
from report import Figure, Guards, Report  # noqa: E402

VOTER = "idle voter, MB written per day"
WORKER = "idle worker, MB written per day"
GUARDS = Guards("disk", values=[VOTER, WORKER])
UNIT = "[Service]\nExecStart=/bin/sleep infinity\n[X-Fleet]\nGlobal=true\n"


def written(pids: list[int]) -> int:
    total = 0
    for pid in pids:
        with open(f"/proc/{pid}/io", encoding="ascii") as file:
            total += next(int(line.split()[1]) for line in file if line.startswith("write_bytes:"))
    return total


def put_to_use(cluster: LocalCluster) -> None:
    """Runs a unit on every node, and starts the Kubernetes components."""
    path = os.path.join(cluster.dir, "sleep.service")
    with open(path, "w", encoding="ascii") as file:
        file.write(UNIT)
    cluster.ctl("unit", "submit", path)
    cluster.ctl("unit", "start", "--wait", "60", "sleep.service", timeout=90)
    case = type("Fixture", (KubeCase,), {"cluster": cluster})
    case.client().list("Namespace")
    case.doClassCleanups()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--settle", type=float, default=120, help="seconds before the measurement (default: 120)")
    parser.add_argument("--seconds", type=float, default=3600, help="length of the measurement (default: 3600)")
    parser.add_argument("--json", metavar="FILE", help="also write the figures to this file")
    options = parser.parse_args()
    report = Report("etcd", guards=GUARDS)
    cluster, etcd = LocalCluster(3, "127.0.0.241", workers=1), EtcdOracle("127.0.0.246", 3)
    try:
        cluster.start("--presence-ttl", "30")
        etcd.start()
        put_to_use(cluster)
        time.sleep(options.settle)
        groups = [cluster.processes(number) for number in range(1, 5)] + [[etcd.processes[0].pid]]
        before = list(map(written, groups))
        time.sleep(options.seconds)
        *voters, worker, peer = [(written(pids) - then) * 86_400 / options.seconds / 1e6
                                 for pids, then in zip(groups, before)]
        report.tell(Figure(VOTER, max(voters), peer))
        report.tell(Figure(WORKER, worker))
        report.end(options.json)
    finally:
        etcd.stop()
        cluster.stop()


if __name__ == "__main__":
    main()
