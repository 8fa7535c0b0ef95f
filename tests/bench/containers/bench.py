# SPDX-License-Identifier: GPL-3.0-or-later
"""Container start times beside `docker run` and `runc run`, and the overlay's throughput beside a manual tunnel.

Each start is detached, and is timed until the call returns with the process running. The contenders take turns on one
node of a local cluster, with the same image. The figures are medians. It needs root.
"""
import argparse
import io
import json
import os
import statistics
import subprocess
import sys
import tarfile
import time

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [os.path.dirname(HERE), os.path.join(HERE, "..", "..", "support")]
os.environ.setdefault("QD_BUILD_DIR", os.path.join(HERE, "..", "..", "..", "build", "release"))

import sample_images  # noqa: E402
from local_cluster import LocalCluster  # noqa: E402
from native_node import NativeNode, result_of  # noqa: E402
from qdtest import program  # noqa: E402
from report import Figure, Guards, Report, Target  # noqa: E402

COMMAND = ["sleep", "9999"]
NETWORKS = ("bridge", "none")
CLIENTS = ("protocol", "qdctl")
DOCKERDS = "dockerd processes without Docker containers"
RUNC = "start, none, protocol vs runc run, ms"
RUNC_FACTOR = "start, none, protocol, multiple of runc run"
THROUGHPUT = "vxlan vs a manual tunnel, Gbit/s"
# Lets the kernel finish tearing down the previous container's namespaces.
SETTLE_SECONDS = 0.2
# Runs each command that it reads, and prints the milliseconds that it took.
STOPWATCH = """
import json, subprocess, sys, tempfile, time
for line in sys.stdin:
    with tempfile.TemporaryFile() as output:
        began = time.perf_counter()
        status = subprocess.call(json.loads(line), stdin=subprocess.DEVNULL, stdout=output, stderr=output)
        elapsed = time.perf_counter() - began
        output.seek(0)
        print(json.dumps([status, 1000 * elapsed, output.read().decode()]), flush=True)
"""


def start_figure(network, client):
    return f"start, {network}, {client} vs docker run, ms"


TARGETS = {start_figure(network, client): Target(times=5 if client == "qdctl" else 4)
           for network in NETWORKS for client in CLIENTS}
GUARDS = Guards("containers", ratios=[THROUGHPUT], values=[DOCKERDS, RUNC_FACTOR])


class Stopwatch:
    """Times commands from a process that `prefix` starts, so that entering a node is not measured."""

    def __init__(self, *prefix):
        self.process = subprocess.Popen([*prefix, sys.executable, "-c", STOPWATCH], stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE, text=True)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.communicate()

    def run(self, *command):
        print(json.dumps(command), file=self.process.stdin, flush=True)
        status, milliseconds, output = json.loads(self.process.stdout.readline())
        if status != 0:
            raise RuntimeError(f"{' '.join(command)} exited with {status}: {output}")
        return milliseconds


class Contenders:
    """Each method starts a container, removes it, and returns the milliseconds of the start."""

    def __init__(self, cluster, client, on_host, in_node):
        self.cluster, self.client, self.on_host, self.in_node = cluster, client, on_host, in_node
        self.bundle = os.path.join(cluster.dir, "bundle")
        with tarfile.open(fileobj=io.BytesIO(sample_images.base_layer())) as layer:
            layer.extractall(os.path.join(self.bundle, "rootfs"))
        in_node.run("runc", "spec", "--bundle", self.bundle)
        with open(os.path.join(self.bundle, "config.json"), "r+", encoding="utf-8") as file:
            config = json.load(file)
            config["process"].update(terminal=False, args=COMMAND)
            file.seek(0)
            file.truncate()
            json.dump(config, file)

    def remove_native(self):
        result_of(self.client.call("container.act", {"verb": "remove", "name": "native", "force": True}))

    def protocol(self, network):
        request = {"name": "native", "image": "busybox", "command": COMMAND, "network": network, "pull": "never"}
        began = time.perf_counter()
        row = result_of(self.client.call("container.run", request))
        elapsed = time.perf_counter() - began
        if row["state"] != "Running":
            raise RuntimeError(f"the container is not running: {row}")
        self.remove_native()
        return 1000 * elapsed

    def qdctl(self, network):
        elapsed = self.on_host.run(program("qdctl"), "--config", os.path.join(self.cluster.dir, "console"), "container",
                                   "run", "-d", "--name", "native", "--pull", "never", "--network", network, "busybox",
                                   *COMMAND)
        self.remove_native()
        return elapsed

    def docker(self, network):
        elapsed = self.in_node.run("docker", "run", "-d", "--name", "docker", "--pull", "never", "--network", network,
                                   "busybox", *COMMAND)
        self.in_node.run("docker", "rm", "-f", "docker")
        return elapsed

    def runc(self, _network):
        elapsed = self.in_node.run("runc", "run", "-d", "--bundle", self.bundle, "bare")
        self.in_node.run("runc", "delete", "-f", "bare")
        return elapsed


def median_starts(contenders, starts):
    """By contender and network. The first round is a warm-up."""
    times = {(name, network): [] for name in (*CLIENTS, "docker") for network in NETWORKS}
    times["runc", "none"] = []
    for _ in range(starts + 1):
        for (name, network), samples in times.items():
            time.sleep(SETTLE_SECONDS)
            samples.append(getattr(contenders, name)(network))
    return {key: statistics.median(samples[1:]) for key, samples in times.items()}


def measure_starts(cluster, starts, report):
    node_shell = (program("quarterdeckd"), "local", "shell", "--dir", cluster.dir, "--node", "1", "--")
    node = NativeNode(cluster)
    with node.connect() as client, Stopwatch() as on_host, Stopwatch(*node_shell) as in_node:
        contenders = Contenders(cluster, client, on_host, in_node)
        contenders.protocol("bridge")
        report.tell(Figure(DOCKERDS, int(cluster.pid_of(1, "dockerd") != 0)))
        in_node.run("docker", "load", "-i", node.archive)
        medians = median_starts(contenders, starts)
    for network in NETWORKS:
        for name in CLIENTS:
            report.tell(Figure(start_figure(network, name), medians[name, network], medians["docker", network]))
    report.tell(Figure(RUNC, medians["protocol", "none"], medians["runc", "none"]))
    report.tell(Figure(RUNC_FACTOR, medians["protocol", "none"] / medians["runc", "none"]))


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--starts", type=int, default=30, help="starts of each contender (default: 30)")
    parser.add_argument("--seconds", type=int, default=3, help="length of a throughput measurement (default: 3)")
    parser.add_argument("--rounds", type=int, default=5, help="throughput measurements; 0: none (default: 5)")
    parser.add_argument("--json", metavar="FILE", help="also write the figures to this file")
    options = parser.parse_args()
    if options.starts < 1:
        parser.error("--starts must be at least 1")
    report = Report("other", TARGETS, GUARDS)
    cluster = LocalCluster(1, "127.0.0.241", network="own")
    try:
        cluster.start()
        measure_starts(cluster, options.starts, report)
    finally:
        cluster.stop()
    if options.rounds > 0:
        import overlay
        rates = overlay.measure(options.seconds, options.rounds)
        report.tell(Figure(THROUGHPUT, rates["agent_gbit"], rates["manual_gbit"], more_is_better=True))
    report.end(options.json)


if __name__ == "__main__":
    main()
