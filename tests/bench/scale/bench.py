# SPDX-License-Identifier: GPL-3.0-or-later
"""Three voters with many workers: their cost at rest, the time to start units, and the time to repair a loss.

The voters are real agents. The workers are simulated: each has its own certificate and TLS connection, and runs the
agent's store client and fleet code, but up to 250 share a process and their unit engine is a fake.
"""
import argparse
import os
import signal
import subprocess
import sys
import threading
import time
from pathlib import Path

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [os.path.dirname(HERE), os.path.join(HERE, "..", "..", "support")]
os.environ.setdefault("QD_BUILD_DIR", os.path.join(HERE, "..", "..", "..", "build", "release"))

from cluster.bench import cpu_seconds  # noqa: E402
from kube_case import KubeCase, manifest, workload  # noqa: E402
from local_cluster import LocalCluster  # noqa: E402
from qdtest import program, wait_for  # noqa: E402
from report import Figure, Guards, Report, Target  # noqa: E402

VOTERS = 3
WORKERS_PER_PROCESS = 250
PATIENCE = 1800
UNIT = "[Service]\nExecStart=/bin/sleep infinity\n[X-Fleet]\nMachineMetadata=role=worker\n"
IDLE = "idle: leader, % of one core"
LOADED = "with units: leader, % of one core"
START_CPU = "start: voters, ms of CPU per unit"
GROWTH = "growth of CPU per started unit, x"
POD_RATE = "pods: started per second"
POD_CPU = "pods: voters, ms of CPU per pod"
FAILOVER_GROWTH = "loss of a voter: largest growth, MB"
PODS_PER_SERVICE = 100
TARGETS = {GROWTH: Target(most=1.2), "5000 with units: largest voter, MB": Target(most=500)}
GUARDS = Guards("scale", values=[f"1000 {FAILOVER_GROWTH}"], neutral_options=["--pods", "--workers"])


class WorkerProcess:
    """Its attributes follow the numbers of workers, units, Nodes and ready pods that it reports."""

    def __init__(self, *arguments):
        self.present = self.running = self.nodes = self.pods = 0
        self.process = subprocess.Popen([program("qd-bench-workers"), *map(str, arguments)], stdout=subprocess.PIPE)
        threading.Thread(target=self.follow, daemon=True).start()

    def follow(self):
        for line in self.process.stdout:
            self.present, self.running, self.nodes, self.pods = map(int, line.split())

    def kill(self):
        self.process.kill()
        self.process.wait()


def total(processes, field):
    if any(each.process.poll() is not None for each in processes):
        raise RuntimeError("a process of workers has exited")
    return sum(getattr(each, field) for each in processes)


def rss_mb(pid, field="VmRSS"):
    with open(f"/proc/{pid}/status", encoding="ascii") as file:
        return next(int(line.split()[1]) for line in file if line.startswith(field + ":")) / 1024


class Run:
    """The measurements of one cluster."""

    def __init__(self, cluster, workers, options, report):
        self.cluster, self.workers, self.options, self.report = cluster, workers, options, report
        self.pids = [cluster.agent_pid(number) for number in range(1, VOTERS + 1)]
        self.processes = []  # the first has the workers that will be lost

    def record(self, name, value):
        self.report.tell(Figure(f"{self.workers} {name}", value))

    def timed(self, work):
        """The elapsed seconds, and the CPU seconds of each voter."""
        before, began = list(map(cpu_seconds, self.pids)), time.monotonic()
        work()
        return time.monotonic() - began, [cpu_seconds(pid) - then for pid, then in zip(self.pids, before)]

    def join(self):
        token = self.cluster.ctl("cluster", "token", "--kind", "worker").stdout.split()[0]
        first, count = 1, max(1, self.workers // 100)
        while count > 0:
            voter = self.cluster.addresses[len(self.processes) % VOTERS]
            self.processes.append(WorkerProcess(token, voter, first, count, self.options.presence_ttl))
            first += count
            count = min(WORKERS_PER_PROCESS, self.workers + 1 - first)
        wait_for(lambda: total(self.processes, "present") == self.workers, PATIENCE, "the workers")

    def rest(self, state):
        seconds, cpu = self.timed(lambda: time.sleep(self.options.seconds))
        leader = cpu.pop(self.cluster.await_leader() - 1)
        self.record(f"{state}: leader, % of one core", 100 * leader / seconds)
        self.record(f"{state}: follower, % of one core", 100 * max(cpu) / seconds)
        self.record(f"{state}: largest voter, MB", max(map(rss_mb, self.pids)))

    def start_units(self, units):
        template = os.path.join(self.cluster.dir, "sleep@.service")
        with open(template, "w", encoding="ascii") as file:
            file.write(UNIT)
        self.cluster.ctl("unit", "submit", template)
        names = [f"sleep@{number}.service" for number in range(units)]
        seconds, cpu = self.timed(
            lambda: self.cluster.ctl("unit", "start", "--wait", str(PATIENCE), *names, timeout=PATIENCE + 60))
        wait_for(lambda: total(self.processes, "running") == units, 60, "the units on the workers")
        self.record(f"start: {self.options.units} units on each, s", seconds)
        self.record(START_CPU, 1000 * sum(cpu) / units)
        return sum(cpu) / units

    def repair(self, units):
        lost, survivors = self.processes[0], self.processes[1:]
        lost.kill()
        began = time.monotonic()
        wait_for(lambda: total(survivors, "running") > units - lost.running, PATIENCE, "the first replacement")
        first = time.monotonic()
        wait_for(lambda: total(survivors, "running") == units, PATIENCE, "all replacements")
        self.record("loss of 1 %: first unit moved, s", first - began)
        self.record("loss of 1 %: all units moved, s", time.monotonic() - began)

    def deploy(self, api, pods):
        for number, first in enumerate(range(0, pods, PODS_PER_SERVICE)):
            name = f"app-{number}"
            api.create(manifest("Service", name, spec={"selector": {"app": name}, "ports": [{"port": 80}]}))
            api.create(workload("Deployment", name, pod_spec={"nodeSelector": {"role": "worker"}},
                                replicas=min(PODS_PER_SERVICE, pods - first)))
        wait_for(lambda: total(self.processes, "pods") == pods, PATIENCE, "the pods")

    def lose_voter(self):
        """The workers of a follower connect to the other voters, and each receives a new snapshot."""
        lost = self.cluster.await_leader() % VOTERS + 1
        self.pids.pop(lost - 1)
        for pid in self.pids:
            Path(f"/proc/{pid}/clear_refs").write_text("5")  # resets the peak
        before = list(map(rss_mb, self.pids))
        os.kill(self.cluster.first_process(lost), signal.SIGKILL)
        _, cpu = self.timed(lambda: time.sleep(self.options.seconds))
        self.record("loss of a voter: the others, s of CPU", sum(cpu))
        self.record(FAILOVER_GROWTH, max(rss_mb(pid, "VmHWM") - then for pid, then in zip(self.pids, before)))

    def measure_pods(self):
        """Deployments of 100 replicas, each with a Service, from the first request until all pods are Ready."""
        def has_all_endpoints():
            time.sleep(0.5)
            slices = api.list("EndpointSlice", labelSelector="kubernetes.io/service-name!=kubernetes")
            return sum(len(each.get("endpoints") or []) for each in slices) == pods

        case = type("Fixture", (KubeCase,), {"cluster": self.cluster})
        pods = self.workers * self.options.units
        try:
            self.join()
            api = case.client()
            api.list("Namespace")
            wait_for(lambda: total(self.processes, "nodes") == self.workers, PATIENCE, "the Nodes")
            seconds, cpu = self.timed(lambda: self.deploy(api, pods))
            later, later_cpu = self.timed(lambda: wait_for(has_all_endpoints, PATIENCE, "the endpoints"))
            self.record(POD_RATE, pods / seconds)
            self.record("pods: last endpoint after last pod, s", later)
            self.record(POD_CPU, 1000 * sum(cpu + later_cpu) / pods)
            self.record("pods: largest voter, MB", max(map(rss_mb, self.pids)))
            self.lose_voter()
        finally:
            case.doClassCleanups()
            for each in self.processes:
                each.kill()

    def measure(self):
        """Returns the voters' CPU seconds per started unit."""
        units = self.workers * self.options.units
        try:
            self.record("join, s", self.timed(self.join)[0])
            self.rest("idle")
            cost = self.start_units(units)
            self.rest("with units")
            self.repair(units)
            return cost
        finally:
            for each in self.processes:
                each.kill()


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--workers", default="100,1000,5000", help="sizes of the clusters (default: 100,1000,5000)")
    parser.add_argument("--pods", action="store_true", help="start pods with Services instead of units")
    parser.add_argument("--units", type=int, default=10, help="units or pods per worker (default: 10)")
    parser.add_argument("--seconds", type=float, default=30, help="length of each measurement at rest (default: 30)")
    parser.add_argument("--presence-ttl", type=int, default=30, help="in seconds (default: 30, as the agent's)")
    parser.add_argument("--json", metavar="FILE", help="also write the figures to this file")
    options = parser.parse_args()
    sizes = [int(size) for size in options.workers.split(",") if size.isdigit()]
    if min(sizes, default=0) < 2 or options.units < 1:
        parser.error("each cluster needs at least 2 workers, and each worker a unit")
    print(__doc__.split("\n\n")[1], "Each line starts with the number of workers.", sep="")
    report = Report("", TARGETS, GUARDS)
    costs = []
    for workers in sizes:
        cluster = LocalCluster(VOTERS, "127.0.0.221")
        try:
            cluster.start("--presence-ttl", str(options.presence_ttl))
            run = Run(cluster, workers, options, report)
            if options.pods:
                run.measure_pods()
            else:
                costs.append(run.measure())
        finally:
            cluster.stop()
    if len(costs) > 1:
        report.tell(Figure(GROWTH, costs[-1] / costs[0]))
    report.end(options.json)


if __name__ == "__main__":
    main()
