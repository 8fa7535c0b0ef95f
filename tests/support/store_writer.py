# SPDX-License-Identifier: GPL-3.0-or-later
"""A steady stream of writes, for tests that restart the nodes of a cluster."""
import itertools
import threading

from local_cluster import put
from qdtest import wait_for


class StoreWriter(threading.Thread):
    """Writes new keys through each node in turn, and remembers the acknowledged ones."""

    def __init__(self, cluster):
        super().__init__(daemon=True)
        self.cluster = cluster
        self.nodes = range(1, cluster.count + 1)
        self.acknowledged = {}  # key: the node that acknowledged it
        self.stopped = threading.Event()

    def run(self):
        for count, node in enumerate(itertools.cycle(self.nodes)):
            if self.stopped.wait(0.02):
                return
            if put(self.cluster.endpoint(node), f"/writes/{count}", count):
                self.acknowledged[f"/writes/{count}"] = node

    def await_writes(self):
        before = len(self.acknowledged)
        wait_for(lambda: set(list(self.acknowledged.values())[before:]) == set(self.nodes), 30,
                 "a write through each node")

    def stop(self):
        self.stopped.set()
        self.join()
