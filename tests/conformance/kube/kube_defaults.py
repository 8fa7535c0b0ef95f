# SPDX-License-Identifier: GPL-3.0-or-later
"""`qdctl cluster defaults`: what an upgraded cluster lacks, what that affects, and adopting it."""
import re
from pathlib import Path

from kube_case import KubeCase, container, manifest, pod, service, workload
from qdtest import SOURCE, main, proves

ROLE = "node-role.kubernetes.io/control-plane"
SWITCHES = ("application-problems", "docker-defaults", "ephemeral-storage-limits", "node-admission", "preemption",
            "standard-kubelet-port")


class Defaults(KubeCase):
    def rows(self) -> dict[str, dict]:
        return {row["name"]: row for row in self.cluster.items("cluster", "defaults", "list")}

    def lacking(self) -> dict[str, list[str]]:
        return {name: row["affected"] for name, row in self.rows().items() if row["state"] == "off"}

    @proves()
    def test_1_a_new_cluster_lacks_nothing_and_the_manual_lists_every_row(self) -> None:
        self.assertEqual(self.lacking(), {})
        self.assertEqual(self.rows()["wireguard"]["state"], "unneeded")
        page = Path(SOURCE, "docs/reference/defaults.md").read_text()
        self.assertEqual(dict(re.findall(r"(?m)^\| `([a-z-]+)` \| ([\d.]+) \|", page)),
                         {name: row["release"] for name, row in self.rows().items()})

    def look_upgraded(self) -> None:
        self.kubectl("annotate", "namespace", "kube-system", *(f"quarterdeck/{name}-" for name in SWITCHES))
        self.wait_object("Node", "node-1", lambda node: node["metadata"]["labels"][ROLE])
        self.kubectl("label", "node", "node-1", f"{ROLE}-")
        self.api.create(manifest("PersistentVolume", "disk", spec={
            "accessModes": ["ReadWriteOnce"], "capacity": {"storage": "1Gi"}, "local": {"path": "/mnt/disk"},
            "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [
                {"key": "kubernetes.io/hostname", "operator": "Exists"}]}]}}}))
        self.api.create(manifest("PersistentVolumeClaim", "disk", spec={
            "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}, "storageClassName": "",
            "volumeName": "disk"}))
        self.wait_object("PersistentVolume", "disk", lambda volume: volume["status"]["phase"] == "Bound")
        self.kubectl("annotate", "pv", "disk", "quarterdeck/fs-group-")

    @proves()
    def test_2_each_default_names_the_workloads_that_it_affects(self) -> None:
        self.look_upgraded()
        self.api.create(manifest("PriorityClass", "low", value=-1))
        self.api.create(workload("Deployment", "batch", replicas=2, pod_spec={"priorityClassName": "low"}))
        self.api.create(workload("Deployment", "pinned", replicas=0, pod_spec={"nodeName": "node-1"}))
        self.api.create(pod("limited", container(resources={"limits": {"ephemeral-storage": "1Mi"}})))
        self.api.create(pod("memory", volumes=[{"name": "a", "emptyDir": {"medium": "Memory", "sizeLimit": "1Mi"}}]))
        self.api.create(pod("port", container(ports=[{"containerPort": 80, "hostPort": 10250}])))
        self.api.create(pod("placed", nodeSelector={ROLE: "true"}))
        web = service("web")
        web["metadata"]["annotations"] = {"app.quarterdeck/source": "compose"}
        self.api.create(web)
        self.wait_pods("app=batch", 2, bool)
        self.assertEqual(self.lacking(), {
            "application-problems": [], "control-plane-label": ["Pod/default/placed"],
            "docker-defaults": ["Service/default/web"], "ephemeral-storage-limits": ["Pod/default/limited"],
            "fs-group": ["PersistentVolume/disk"], "node-admission": ["Deployment/default/pinned"],
            "preemption": ["Deployment/default/batch"], "standard-kubelet-port": ["Pod/default/port"]})
        self.assertIn("preemption affects Deployment/default/batch",
                      self.cluster.ctl("cluster", "defaults", "list").stdout)

    @proves()
    def test_3_adopting_writes_what_the_annotations_do(self) -> None:
        before = self.lacking()
        self.assertIn('Unknown default "banana"',
                      self.cluster.ctl("cluster", "defaults", "adopt", "preemption", "banana", check=False).stderr)
        for words in ([], ["preemption", "--all"]):
            self.assertEqual(self.cluster.ctl("cluster", "defaults", "adopt", *words, check=False).returncode, 2)
        self.assertEqual(self.lacking(), before)

        self.assertIn("Deployment/default/batch", self.cluster.ctl("cluster", "defaults", "adopt", "preemption").stderr)
        self.kubectl("annotate", "namespace", "kube-system", "quarterdeck/node-admission=on")
        self.cluster.ctl("run", "-e", 'cluster.api.defaults.adopt({name: "fs-group"})')
        self.assertEqual(before.keys() - self.lacking().keys(), {"preemption", "node-admission", "fs-group"})

        self.cluster.ctl("cluster", "defaults", "adopt", "--all")
        self.assertEqual(self.lacking(), {})
        annotations = self.api.get("Namespace", "kube-system")["metadata"]["annotations"]
        self.assertEqual({annotations[f"quarterdeck/{name}"] for name in SWITCHES}, {"on"})
        self.assertEqual(self.api.get("Node", "node-1")["metadata"]["labels"][ROLE], "true")
        self.assertEqual(self.api.get("PersistentVolume", "disk")["metadata"]["annotations"]["quarterdeck/fs-group"],
                         "true")


if __name__ == "__main__":
    main()
