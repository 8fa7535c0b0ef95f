# SPDX-License-Identifier: GPL-3.0-or-later
"""Replaces the pods of a Deployment continuously, and fails if the voter's memory keeps growing. It needs root.

The histories and the log are full after a few thousand pods. From then on, memory rises and falls with each snapshot,
so the peak of the last quarter of the run is compared with the peak of the third quarter.
"""
import argparse
import os
import sys
import time

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [os.path.dirname(HERE), os.path.join(HERE, "..", "..", "support")]
os.environ.setdefault("QD_BUILD_DIR", os.path.join(HERE, "..", "..", "..", "build", "release"))

from control_plane import ControlPlane  # noqa: E402
from kube_case import KubeCase, container, is_ready, service, workload  # noqa: E402
from qdtest import wait_for  # noqa: E402
from report import Figure, Guards, Report  # noqa: E402

REPLICAS = 10
WARM_UP_PODS = 2000
MAX_GROWTH = 1.05
MAX_GAIN_MIB = 100
PEAK = "peak of the last quarter, MiB"
GUARDS = Guards("churn", values=[PEAK])


class Cluster(KubeCase):
    NETWORK = "own"


def churn(plane: ControlPlane, seconds: float, count: int) -> list[float]:
    """The resident memory in MiB after each replacement of all pods."""
    api = plane.api
    seen: set[str] = set()

    def replaced() -> set[str]:
        pods = api.list("Pod")
        fresh = {each["metadata"]["uid"] for each in pods if is_ready(each)} - seen
        return fresh if len(fresh) == len(pods) == REPLICAS else set()

    api.create(service("churn"))
    probe = {"exec": {"command": ["true"]}, "periodSeconds": 5, "timeoutSeconds": 60}
    api.create(workload("Deployment", "churn", container(livenessProbe=probe), replicas=REPLICAS))
    samples = []
    deadline = time.monotonic() + seconds
    while (time.monotonic() < deadline and len(samples) * REPLICAS < count) or len(samples) < 4:
        seen = wait_for(replaced, 120, "new pods")
        samples.append(plane.resident_mib())
        if len(samples) % 10 == 1:
            print(f"{len(samples) * REPLICAS:6} pods {samples[-1]:6.1f} MiB", flush=True)
        api.delete("Pod")
    return samples


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seconds", type=float, default=float("inf"), help="stop after this time")
    parser.add_argument("--pods", type=int, help="stop after this many pods (default without --seconds: 17000)")
    options = parser.parse_args()
    pods = options.pods or (17000 if options.seconds == float("inf") else sys.maxsize)
    report = Report("", guards=GUARDS)
    try:
        Cluster.setUpClass()
        samples = churn(ControlPlane(Cluster.client, [Cluster.cluster.agent_pid(1)]), options.seconds, pods)
    finally:
        Cluster.doClassCleanups()
    quarter = len(samples) // 4
    middle, last = max(samples[-2 * quarter:-quarter]), max(samples[-quarter:])
    print(f"{len(samples) * REPLICAS} pods: {samples[0]:.1f} MiB at first, then peaks of {middle:.1f} and {last:.1f}")
    if max(samples) - samples[0] > MAX_GAIN_MIB:
        sys.exit(f"Memory grew by more than {MAX_GAIN_MIB} MiB")
    if 2 * quarter * REPLICAS < WARM_UP_PODS:
        print("The run is too short to show that memory levels off")
    elif last > MAX_GROWTH * middle:
        sys.exit("Memory has not levelled off")
    else:
        report.tell(Figure(PEAK, last))
        report.end()


if __name__ == "__main__":
    main()
