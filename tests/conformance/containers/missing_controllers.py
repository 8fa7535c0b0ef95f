# SPDX-License-Identifier: GPL-3.0-or-later
"""On a node without the memory, cpu and pids controllers, workloads with limits run, and health names them."""
import json
import re
from pathlib import Path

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

    def unenforced(self) -> str:
        problems = json.loads(self.cluster.ctl("cluster", "health", "--json", check=False).stdout)["problems"]
        return " ".join(each["cause"] for each in problems if each["rule"] == "node.limits")

    def assert_named_until(self, cause: str, *removal: str) -> None:
        wait_for(lambda: re.search(cause, self.unenforced()), 20, "the health warning")
        self.cluster.ctl(*removal)
        wait_for(lambda: not re.search(cause, self.unenforced()), 20, "its end")

    @proves()
    def test_a_unit(self) -> None:
        path = Path(self.cluster.dir, "limited.service")
        path.write_text("[Service]\nExecStart=/bin/sleep 1000\nRootImage=/srv/a.raw\n")
        self.assertIn("RootImage= is not supported", self.cluster.ctl("unit", "submit", str(path), check=False).stderr)
        self.assertNotIn("limited.service", self.cluster.ctl("unit", "list").stdout)

        path.write_text("[Service]\nExecStart=/bin/sleep 1000\nMemoryMax=64M\n")
        self.cluster.ctl("unit", "submit", str(path))
        self.cluster.ctl("unit", "start", "limited.service")
        self.assert_named_until("limited.service: .*memory", "systemctl", "set-property", "limited.service",
                                "MemoryMax=infinity")

    @proves()
    def test_a_pod(self) -> None:
        self.api.create(pod("limited", container(resources={"limits": {"memory": "64Mi", "cpu": "500m"}})))
        self.assertEqual(self.wait_ready("limited")["status"]["containerStatuses"][0]["restartCount"], 0)
        for limit in ("memory", "CPU"):
            wait_for(lambda: any(each["type"] == "Warning" and f"{limit} limit is not enforced" in each["message"]
                                 for each in self.api.events("limited")), 20, f"the warning about {limit}")
        wait_for(lambda: re.search(r"limited\S*: The memory limit is not enforced", self.unenforced()), 20, "health")
        self.assertNotIn("kubepods", self.unenforced())
        self.api.delete("Pod", "limited")
        wait_for(lambda: not self.unenforced(), 60, "its end")

    @proves()
    def test_a_container(self) -> None:
        run = self.cluster.ctl("container", "run", "--memory", "64m", "--cpus", "0.5", "--pids-limit", "50", IMAGE,
                               "echo", "running")
        self.assertEqual(run.stdout, "running\n")
        wait_for(lambda: self.cluster.ctl("events", "--kind", "container.limitNotEnforced").stdout.count(
            "is not enforced") == 3, 20, "three warnings")
        for runtime in ("native", "docker"):
            self.cluster.ctl("container", "run", "-d", "--runtime", runtime, "--name", runtime, "--pids-limit", "50",
                             IMAGE, "sleep", "1000", timeout=120)
            self.assert_named_until(f"{runtime}: The process limit", "container", "kill", runtime)


if __name__ == "__main__":
    main()
