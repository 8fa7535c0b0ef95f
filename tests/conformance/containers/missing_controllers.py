# SPDX-License-Identifier: GPL-3.0-or-later
"""On a node without the memory, cpu and pids controllers, workloads with limits run, with a warning."""
from kube_case import IMAGE, KubeCase, container, pod
from qdtest import main, proves, wait_for

# Runs in the node's own mount namespace.
HIDE_CONTROLLERS = """cd /sys/fs/cgroup
if [ -e cgroup.controllers ]; then mount --bind /dev/null cgroup.controllers; exit; fi
for name in memory cpu pids; do
    while mountpoint -q $name/; do umount --lazy $name/ || exit; done
done"""


class MissingControllers(KubeCase):
    NETWORK = "own"

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.cluster.in_node(1, "sh", "-c", HIDE_CONTROLLERS)

    @proves()
    def test_a_pod(self) -> None:
        self.api.create(pod("limited", container(resources={"limits": {"memory": "64Mi", "cpu": "500m"}})))
        self.assertEqual(self.wait_ready("limited")["status"]["containerStatuses"][0]["restartCount"], 0)
        for limit in ("memory", "CPU"):
            wait_for(lambda: any(each["type"] == "Warning" and f"{limit} limit is not enforced" in each["message"]
                                 for each in self.api.events("limited")), 20, f"the warning about {limit}")

    @proves()
    def test_a_container(self) -> None:
        run = self.cluster.ctl("container", "run", "--memory", "64m", "--cpus", "0.5", "--pids-limit", "50", IMAGE,
                               "echo", "running")
        self.assertEqual(run.stdout, "running\n")
        wait_for(lambda: self.cluster.ctl("events", "--kind", "container.limitNotEnforced").stdout.count(
            "is not enforced") == 3, 20, "three warnings")


if __name__ == "__main__":
    main()
