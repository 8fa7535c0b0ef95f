# SPDX-License-Identifier: GPL-3.0-or-later
"""A node that shuts down gives its pods their grace periods, and stops dependants first."""
import json
import pathlib
import re

from kube_case import KubeCase, container, is_ready, pod
from qdtest import Case, main, proves, wait_for

SOURCE = pathlib.Path(__file__).resolve().parents[3]


def script(name: str, seconds: int) -> str:
    """Records its stop signal, and its end after so many seconds."""
    return (f"trap 'echo {name} signalled >>/log/all; sleep {seconds}; echo {name} saved >>/log/all; exit' TERM; "
            f"touch /log/{name}; sleep 99999 & wait")


class Shutdown(KubeCase):
    NETWORK = "own"

    def service(self, name: str, seconds: int, **fields: object) -> dict:
        return {"image": "busybox", "restart": "always", "stop_grace_period": "2m", "volumes": [f"{self.log}:/log"],
                "command": ["sh", "-c", script(name, seconds)], **fields}

    def add_pod(self, name: str, seconds: int, **spec: object) -> None:
        mounts = [{"name": "log", "mountPath": "/log"}]
        for each in spec.get("initContainers", []):  # type: ignore[attr-defined]
            each["volumeMounts"] = mounts
        self.api.create(pod(name, container(name, script(name, seconds), volumeMounts=mounts),
                            volumes=[{"name": "log", "hostPath": {"path": str(self.log)}}], **spec))

    @proves()
    def test_a_reboot_waits_for_the_pods_in_order(self) -> None:
        self.log = pathlib.Path(self.cluster.dir, "stops")
        self.log.mkdir()
        project = pathlib.Path(self.cluster.dir, "shop", "compose.yaml")
        project.parent.mkdir()
        project.write_text(json.dumps({"name": "shop", "services": {
            "db": self.service("db", 1),
            "migrate": {"image": "busybox", "command": ["true"], "depends_on": ["db"]},
            "app": self.service("app", 2, depends_on={"migrate": {"condition": "service_completed_successfully"}}),
            "web": self.service("web", 1, depends_on=["app"])}}))
        self.cluster.ctl("compose", "-f", str(project), "up", timeout=60)
        self.add_pod("slow", 12, terminationGracePeriodSeconds=86400, shareProcessNamespace=True,
                     initContainers=[container("sidecar", script("sidecar", 0), restartPolicy="Always")])
        self.add_pod("stuck", 999, terminationGracePeriodSeconds=1)
        names = {"db", "app", "web", "slow", "sidecar", "stuck"}
        wait_for(lambda: {each.name for each in self.log.iterdir()} == names, 60, "all containers run")
        unit = self.cluster.in_node(1, "systemctl", "show", "-p", "TimeoutStopUSec", "container-slow_slow-*")
        self.assertEqual(unit.stdout.strip(), "TimeoutStopUSec=5min 5s")

        self.cluster.in_node(1, "systemctl", "reboot", check=False)
        self.wait_after_reboot()
        lines = (self.log / "all").read_text().splitlines()
        self.assertEqual(lines[:4], ["web signalled", "web saved", "app signalled", "app saved"])
        self.assertCountEqual(lines[4:-2], ["db signalled", "db saved", "slow signalled", "slow saved",
                                            "stuck signalled"])
        self.assertEqual(lines[-2:], ["sidecar signalled", "sidecar saved"])

    def wait_after_reboot(self) -> None:
        def has_restarted() -> bool:
            run = self.kubectl("get", "pod", "slow", "-o", "json", check=False)
            slow = json.loads(run.stdout or "{}")
            return is_ready(slow) and slow["status"]["containerStatuses"][0]["restartCount"] == 1
        wait_for(has_restarted, 120, "the pods run again")


class InstalledTimeouts(Case):
    @proves()
    def test_systemd_waits_as_long_as_the_limits_allow(self) -> None:
        def number(path: str, pattern: str) -> int:
            return int(re.findall(pattern, (SOURCE / path).read_text())[0])
        ordered, grace, clean_up = (number("shared/base/shutdown.h", rf"k{name}Seconds = (\d+)")
                                    for name in ("MaxOrdered", "MaxGrace", "CleanUp"))
        engine, rest = (number(f"resources/systemd/quarterdeck-{name}.service", r"TimeoutStopSec=(\d+)\n")
                        for name in ("unitd", "workloads"))
        self.assertEqual((engine, rest), (ordered, grace + clean_up))
        forced = number("image/usr/lib/systemd/system/reboot.target.d/10-image.conf", r"JobTimeoutSec=(\d+)min")
        self.assertGreater(forced * 60, engine + rest)


if __name__ == "__main__":
    main()
