# SPDX-License-Identifier: GPL-3.0-or-later
"""The memory of a voter that runs pods: the proportional set size (PSS) of Quarterdeck's own processes."""
import collections
import os
import time

from kube_case import Api, is_ready, workload
from local_cluster import LocalCluster
from qdtest import wait_for

# The agent and the unit engine release memory 5 s after the last start.
SETTLE_SECONDS = 15


def pss_by_program(cluster: LocalCluster, node: int) -> dict[str, float]:
    """MiB, summed over the processes of each program. The pods' own processes are left out."""
    totals: dict[str, float] = collections.defaultdict(float)
    for pid in cluster.processes(node):
        try:
            program = os.path.basename(os.readlink(f"/proc/{pid}/exe"))
            with open(f"/proc/{pid}/smaps_rollup", encoding="ascii") as file:
                kib = sum(int(line.split()[1]) for line in file if line.startswith("Pss:"))
        except (FileNotFoundError, ProcessLookupError):
            continue
        if pid != cluster.first_process(node) and program.startswith("quarterdeck"):
            totals[program] += kib / 1024
    return totals


def with_running_pods(api: Api, cluster: LocalCluster, pods: int) -> dict[str, float]:
    """Runs a Deployment on a cluster of one node, and measures that node."""
    api.create(workload("Deployment", "resident", replicas=pods))
    wait_for(lambda: sum(map(is_ready, api.list("Pod"))) == pods, 300, "the pods are Ready")
    time.sleep(SETTLE_SECONDS)
    return pss_by_program(cluster, 1)
