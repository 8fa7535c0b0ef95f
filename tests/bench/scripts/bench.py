# SPDX-License-Identifier: GPL-3.0-or-later
"""Scripts under qdctl run, beside node and the qdctl of the previous release. Each figure is a median."""
import argparse
import os
import resource
import shutil
import statistics
import subprocess
import sys
import time
from pathlib import Path

HERE = Path(__file__).resolve().parent
SOURCE = HERE.parents[2]
sys.path[:0] = [str(HERE.parent), str(SOURCE / "tests/support"), str(SOURCE / "tools")]
os.environ.setdefault("QD_BUILD_DIR", str(SOURCE / "build/release"))

import released_builds  # noqa: E402
from local_cluster import LocalCluster  # noqa: E402
from qdtest import program  # noqa: E402
from report import Figure, Guards, Report  # noqa: E402

RELEASE = released_builds.RELEASE
GUARDS = Guards("scripts", ratios=[f"empty script vs {RELEASE}, ms", "10,000 pods vs node, ms"])
PODS = """
const text = JSON.stringify({items: Array.from({length: 10000}, (_, i) => ({
    metadata: {name: "web-" + i, namespace: "team-" + i % 50, uid: "7c9e6679-7425-40de-" + i, labels: {app: "web"}},
    spec: {nodeName: "node-" + i % 100, containers: [{name: "web", image: "nginx:1.27", ports: [{containerPort: 80}],
        env: Array.from({length: 10}, (_, n) => ({name: "SETTING_" + n, value: "value-" + n * i}))}]},
    status: {phase: "Running", conditions: ["Initialized", "Ready", "ContainersReady", "PodScheduled"].map(
        type => ({type, status: "True", lastTransitionTime: "2026-01-01T00:00:00Z"}))}}))});
const began = Date.now(), groups = new Map();
for (const pod of JSON.parse(text).items) {
    if (!groups.has(pod.spec.nodeName))
        groups.set(pod.spec.nodeName, []);
    groups.get(pod.spec.nodeName).push(pod);
}
if (groups.size !== 100)
    throw new Error("wrong groups");
console.log(Date.now() - began);"""
MAP = """
const began = Date.now(), map = new Map();
for (let i = 0; i < %d; ++i)
    map.set("key-" + i, i);
for (const key of map.keys())
    map.delete(key);
console.log(Date.now() - began);"""


def sample(command: list[str], code: str) -> tuple[float, float]:
    """The time that the script prints, or else that of the command; and the command's CPU time. In milliseconds."""
    began, used = time.monotonic(), sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
    printed = subprocess.check_output([*command, "-e", code], timeout=300)
    return (float(printed or (time.monotonic() - began) * 1000),
            (sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - used) * 1000)


def compare(report: Report, name: str, code: str, commands: list[list[str]], rounds: int) -> None:
    """`commands` has ours, and the peer's if it is installed. They run alternately."""
    samples = [[sample(command, code) for command in commands] for _ in range(rounds)]
    for index, unit in enumerate(("ms", "CPU ms in all")):
        ours, *peer = (statistics.median(each[index] for each in runs) for runs in zip(*samples))
        report.tell(Figure(f"{name}, {unit}", ours, peer[0]) if peer else Figure(f"{name}, {unit} (no peer)", ours))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=11, help="runs of each script (default: 11)")
    parser.add_argument("--json", metavar="FILE", help="also write the figures to this file")
    options = parser.parse_args()
    cluster = LocalCluster(1)
    try:
        cluster.start()
        run = ["--config", f"{cluster.dir}/console", "run"]
        peers = {"node": ["node"], RELEASE: [str(released_builds.location() / "bin/qdctl"), *run]}
        report = Report("peer", guards=GUARDS)
        for name, code, peer in [("empty script", ";", RELEASE), ("empty script", ";", "node"),
                                 ("10,000 pods", PODS, RELEASE), ("10,000 pods", PODS, "node"),
                                 ("Map of 200,000", MAP % 200_000, "node"), ("Map of 400,000", MAP % 400_000, "node")]:
            commands = [command for command in ([program("qdctl"), *run], peers[peer]) if shutil.which(command[0])]
            compare(report, f"{name} vs {peer}", code, commands, options.rounds)
        report.end(options.json)
    finally:
        cluster.stop()


if __name__ == "__main__":
    main()
