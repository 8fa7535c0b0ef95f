# SPDX-License-Identifier: GPL-3.0-or-later
"""Workers and voters of the previous release exchange the feed with today's (docs/compatibility.md)."""
from baseline import released_programs, upgrade_node
from kube_case import KubeCase, container, manifest, pod
from qdtest import main, wait_for


class MixedFeed(KubeCase):
    WORKERS = 2
    NETWORK = "own"

    @classmethod
    def setUpClass(cls) -> None:
        with released_programs():
            super().setUpClass()

    def connections(self) -> list[int]:
        return [self.cluster.agent_log(node).count("Connected to voter") for node in (2, 3)]

    def upgrade(self, node: int) -> None:
        upgrade_node(self.cluster, node)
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


if __name__ == "__main__":
    main()
