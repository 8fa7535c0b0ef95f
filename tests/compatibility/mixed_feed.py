# SPDX-License-Identifier: GPL-3.0-or-later
"""Workers and voters of a release exchange the feed with today's, in both directions (docs/compatibility.md)."""
import os
import signal
import unittest.mock

from baseline import released_builds
from kube_case import KubeCase, container, manifest, pod
from qdtest import main, program, wait_for


class MixedFeed(KubeCase):
    WORKERS = 2
    NETWORK = "own"
    COMMIT = "d7ef3b7e"

    @classmethod
    def released(cls, name: str) -> str:
        return str(released_builds.require(cls.COMMIT) / "bin" / name)

    @classmethod
    def setUpClass(cls) -> None:
        with unittest.mock.patch("local_cluster.program", cls.released):
            super().setUpClass()

    def connections(self) -> list[int]:
        return [self.cluster.agent_log(node).count("Connected to voter") for node in (2, 3)]

    def upgrade(self, node: int) -> None:
        """Replaces the agent's program in this node only, and restarts it."""
        old = self.cluster.agent_pid(node)
        self.assertTrue(os.path.samefile(f"/proc/{old}/exe", self.released("quarterdeckd")))
        self.cluster.in_node(node, "mount", "--bind", program("quarterdeckd"), self.released("quarterdeckd"))
        os.kill(old, signal.SIGTERM)
        new = wait_for(lambda: {self.cluster.agent_pid(node)} - {0, old}, 60, "the new agent").pop()
        self.assertTrue(os.path.samefile(f"/proc/{new}/exe", program("quarterdeckd")))
        wait_for(lambda: self.kubectl("get", "nodes", check=False).returncode == 0, 60, "the API")

    def publish(self, count: int) -> None:
        """Each worker's DNS server answers from its own copy of the slice."""
        endpoints = [{"addresses": [f"192.0.2.{n}"], "hostname": f"host-{n}"} for n in range(1, count + 1)]
        self.client().patch("EndpointSlice", "large", {"endpoints": endpoints})
        name = f"host-{count}.large.default.svc.cluster.local"
        for client in ("node-2", "node-3"):
            lookup = ("exec", client, "--", "nslookup", name)
            wait_for(lambda words=lookup: f"192.0.2.{count}" in self.kubectl(*words, check=False).stdout, 60,
                     f"{name} on {client}")

    def test_every_worker_follows_a_large_slice(self) -> None:
        self.api.create(manifest("Service", "large", spec={"clusterIP": "None"}))
        self.api.create(manifest("EndpointSlice", "large", labels={"kubernetes.io/service-name": "large"},
                                 addressType="IPv4", endpoints=[]))
        for name in ("node-2", "node-3"):
            self.api.create(pod(name, container(), nodeSelector={"kubernetes.io/hostname": name}))
            self.wait_ready(name, seconds=90)
        for node, count in ((2, 50), (1, 60)):  # a new worker of an old voter; then one of each of a new voter
            self.upgrade(node)
            self.publish(count)
            before = self.connections()
            self.assertNotIn(0, before)
            self.publish(count + 1)
            self.publish(count + 2)
            self.assertEqual(self.connections(), before, "a worker has needed a new snapshot")


class MixedFeedWithbaea79e2(MixedFeed):
    COMMIT = "baea79e2"


if __name__ == "__main__":
    main()
