# SPDX-License-Identifier: GPL-3.0-or-later
"""A mock CSI driver, a mock device plug-in and a scraper of the kubelet's port, on a voter and a worker behind ufw."""
import json
import os
import re
from pathlib import Path

import packages
from device_plugin import DIRECTORY, DevicePlugin
from grpc_mock import encode
from guide import Section
from host_cluster import INSTALL_GUIDE, PRODUCTION_GUIDE, HostCase, HostCluster, eventually
from kube_case import IDLE, container, manifest, pod
from qdtest import SOURCE, main
from stock_host import Host, on_each

SECONDS = 90
NODE = "node-2"
KUBELET = "/var/lib/kubelet"
ACCOUNT = "/var/run/secrets/kubernetes.io/serviceaccount"


def pod_with_host_programs(name: str, shared: tuple[str, ...] = (), **fields: object) -> dict:
    """Its mounts in the `shared` directories reach the host."""
    options = {path: {"readOnly": True} for path in ("/usr", "/lib", "/lib64") if os.path.exists(path)}
    options |= {path: {"mountPropagation": "Bidirectional"} for path in shared}
    mounts = [{"name": f"v{i}", "mountPath": path, **options[path]} for i, path in enumerate(options)]
    volumes = [{"name": f"v{i}", "hostPath": {"path": path}} for i, path in enumerate(options)]
    return pod(name, container(volumeMounts=mounts, **fields), volumes=volumes, nodeName=NODE)


class Plugins(HostCase):
    @classmethod
    def create_cluster(cls) -> HostCluster:
        return HostCluster([*packages.dependencies(packages.current()), "python3"])

    @classmethod
    def install(cls) -> None:
        cluster = cls.cluster
        cluster.start(packages.current(), voters=1)
        cls.worker = cluster.new_host(2)
        cluster.workers.append(cls.worker)
        cls.setup = Section(INSTALL_GUIDE, "Set up a cluster")

        def prepare(host: Host) -> None:
            host.install("ufw", "python3", "curl", "kubernetes-client")
            cluster.run_step(host, Section(PRODUCTION_GUIDE, "Open the firewall").step("^ufw "))
            host.run("ufw --force enable")
            cluster.run_step(host, cls.setup.step("quarterdeck-agent_"))

        on_each(cluster.nodes, prepare)
        cluster.first.run("quarterdeckd init --start && mkdir -p .kube && qdctl kubeconfig >.kube/config")
        printed = cluster.first.output("quarterdeckd token --print-join-command --kind worker")
        cls.worker.output(re.search("quarterdeckd join .*", printed)[0])
        cls.start_writer()

    @classmethod
    def apply(cls, *objects: dict) -> None:
        cls.cluster.first.write("/root/list.json", json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))
        cls.cluster.kubectl("apply -f list.json")

    @classmethod
    def start_writer(cls) -> None:
        """The subPath is mounted in the agent's state directory, which a reset deletes."""
        for name in ("csi_mock.py", "grpc_mock.py"):
            cls.worker.write(f"/store/{name}", Path(SOURCE, "tests/support", name).read_text())
        size, common = {"storage": "1Gi"}, {"accessModes": ["ReadWriteOnce"], "storageClassName": ""}
        mounts = [{"name": "data", "mountPath": "/data"}, {"name": "data", "mountPath": "/part", "subPath": "part"}]
        cls.apply(
            {"apiVersion": "storage.k8s.io/v1", "kind": "CSIDriver", "metadata": {"name": "nas"},
             "spec": {"attachRequired": False}},
            pod_with_host_programs("driver", ("/store", KUBELET), securityContext={"privileged": True},
                                   command=["/usr/bin/python3", "/store/csi_mock.py", "nas", NODE]),
            manifest("PersistentVolume", "disk",
                     spec={**common, "capacity": size, "csi": {"driver": "nas", "volumeHandle": "disk"}}),
            manifest("PersistentVolumeClaim", "disk", spec={**common, "resources": {"requests": size}}),
            pod("writer", container(script=f"echo start >>/part/log; {IDLE}", volumeMounts=mounts), nodeName=NODE,
                volumes=[{"name": "data", "persistentVolumeClaim": {"claimName": "disk"}}]))

    def in_pod(self, name: str, script: str) -> str:
        return eventually(lambda: self.cluster.first.output(f"kubectl exec {name} -- sh -ec '{script}'"), SECONDS,
                          f"a command succeeds in {name}")

    def stored(self) -> list[str]:
        return self.worker.output("cat /store/disk/part/log").split()

    def append(self, word: str) -> list[str]:
        """Returns the log, which must be the same in the pod and in the driver's store."""
        lines = self.in_pod("writer", f"test -s /part/log; echo {word} >>/part/log; cat /data/part/log").split()
        self.assertEqual(self.stored(), lines)
        return lines

    def check_writer_restarts(self, before: list[str]) -> None:
        eventually(lambda: self.assertEqual(self.stored(), [*before, "start"]), SECONDS, "the writer starts again")
        self.assertEqual(self.append("after"), [*before, "start", "after"])

    def check_unmounts_and_keeps_data(self, command: str) -> list[str]:
        def mounts() -> list[str]:
            return [line for line in self.worker.output("findmnt --raw").splitlines() if "/store/disk" in line]
        before = self.append("precious")
        self.assertTrue(mounts())
        self.worker.run(command)
        self.assertEqual((self.stored(), mounts()), (before, []))
        return before

    def test_1_a_pod_scrapes_each_kubelet_with_its_token(self) -> None:
        self.apply(pod_with_host_programs("scraper"))
        commands = [f'/usr/bin/curl -sS -m 10 -w %{{http_code}} --cacert {ACCOUNT}/ca.crt -H "Authorization: Bearer '
                    f'$(cat {ACCOUNT}/token)" https://{host.address}:10250/metrics/resource'
                    for host in self.cluster.nodes]
        for command in commands:
            self.assertRegex(self.in_pod("scraper", command), "403$")
        self.cluster.kubectl("create clusterrole scraper --verb get --resource nodes/metrics")
        self.cluster.kubectl("create clusterrolebinding scraper --clusterrole scraper --serviceaccount default:default")
        for command in commands:
            self.assertRegex(self.in_pod("scraper", command + " --fail"), "node_memory_working_set_bytes [1-9]")

    def test_2_a_pod_gets_a_device(self) -> None:
        self.apply(pod("plugin", nodeName=NODE, volumes=[{"name": "sockets", "hostPath": {"path": DIRECTORY}}]))
        eventually(lambda: self.worker.output(f"test -S {DIRECTORY}/kubelet.sock"), SECONDS, "the node listens")
        device = encode((1, "/dev/stick"), (2, "/dev/zero"), (3, "r"))
        plugin = DevicePlugin("stick", "a", lambda _: encode((3, device)))
        plugin.register(str(self.worker.root))
        self.apply(pod("user", container(resources={"limits": {plugin.resource: "1"}})))
        self.assertEqual(self.in_pod("user", "head -c3 /dev/stick"), "\0\0\0")

    def test_3_the_volume_stays_mounted_while_the_agent_restarts(self) -> None:
        before = self.append("restart")
        self.worker.run("systemctl restart quarterdeckd")
        self.assertEqual(self.append("after"), [*before, "after"])

    def test_4_the_volume_returns_after_a_reboot(self) -> None:
        before = self.append("reboot")
        self.worker.reboot()
        self.check_writer_restarts(before)

    def test_5_the_volume_returns_after_a_power_cut(self) -> None:
        before = self.append("cut")
        on_each(self.cluster.nodes, Host.power_off)
        on_each(self.cluster.nodes, Host.boot)
        self.check_writer_restarts(before)

    def test_6_a_purge_keeps_the_data_for_the_next_installation(self) -> None:
        before = self.check_unmounts_and_keeps_data(Section(INSTALL_GUIDE, "Uninstall").command("apt purge"))
        self.cluster.run_step(self.worker, self.setup.step("quarterdeck-agent_"))
        self.worker.run("systemctl enable --now quarterdeckd")
        self.check_writer_restarts(before)

    def test_7_a_reset_deletes_only_the_data_of_the_node(self) -> None:
        self.check_unmounts_and_keeps_data("quarterdeckd reset --delete-data --force")
        self.assertFalse((self.worker.root / "var/lib/quarterdeck").exists())


if __name__ == "__main__":
    main()
