# SPDX-License-Identifier: GPL-3.0-or-later
"""The cost of a control plane, measured from outside through the Kubernetes API."""
import concurrent.futures
import os
import statistics
import time

from kube_case import manifest, path_of, pod
from qdtest import wait_for

CLIENTS = 16
PODS_PER_NODE = 100


class ControlPlane:
    """`connect` returns a new API client; `pids` are all the processes of the control plane."""

    def __init__(self, connect, pids):
        self.connect, self.pids = connect, pids
        self.api = connect()
        self.nodes = 0
        self.pods = 0

    def cpu_seconds(self):
        ticks = 0
        for pid in self.pids:
            with open(f"/proc/{pid}/stat", encoding="ascii") as file:
                ticks += sum(map(int, file.read().rpartition(")")[2].split()[11:13]))
        return ticks / os.sysconf("SC_CLK_TCK")

    def resident_mib(self):
        pages = 0
        for pid in self.pids:
            with open(f"/proc/{pid}/statm", encoding="ascii") as file:
                pages += int(file.read().split()[1])
        return pages * os.sysconf("SC_PAGE_SIZE") / 2**20

    def add_nodes(self, pods):
        """Node objects without a kubelet, enough for this many pods in all."""
        capacity = {"cpu": "64", "memory": "256Gi", "pods": "110"}
        status = {"capacity": capacity, "allocatable": capacity, "conditions": [{"type": "Ready", "status": "True"}]}
        while self.nodes * PODS_PER_NODE < pods:
            name = f"bench-{self.nodes}"
            self.api.create(manifest("Node", name, {"bench": "yes"}, status=status))
            self.api.patch("Node", name, {"spec": {"taints": None}})
            self.nodes += 1

    def create_and_bind(self, count):
        """CPU milliseconds per pod, until every pod has a node."""
        def create(numbers):
            api = self.connect()
            for number in numbers:
                new = pod(f"pod-{number}", labels={"app": "bench"}, nodeSelector={"bench": "yes"})
                new["spec"]["containers"][0]["resources"] = {"requests": {"cpu": "10m", "memory": "16Mi"}}
                api.create(new)
            api.close()

        def all_bound():
            time.sleep(0.5)
            return not self.api.list("Pod", fieldSelector="spec.nodeName=", limit=1)

        self.add_nodes(self.pods + count)
        numbers = range(self.pods, self.pods + count)
        self.pods += count
        before = self.cpu_seconds()
        with concurrent.futures.ThreadPoolExecutor(CLIENTS) as pool:
            list(pool.map(create, [numbers[first::CLIENTS] for first in range(CLIENTS)]))
        wait_for(all_bound, 600, "every pod is bound")
        return 1000 * (self.cpu_seconds() - before) / count

    def list_pods(self, rounds=10):
        """CPU and median wall milliseconds for one listing of all pods as JSON, including the first."""
        before = self.cpu_seconds()
        times = []
        for _ in range(rounds):
            began = time.perf_counter()
            self.api.connection.request("GET", path_of("Pod"), headers=self.api.headers)
            body = self.api.connection.getresponse().read()
            times.append(time.perf_counter() - began)
            if body.count(b'"nodeName"') < self.pods:
                raise RuntimeError("the listing is incomplete")
        return 1000 * (self.cpu_seconds() - before) / rounds, 1000 * statistics.median(times)
