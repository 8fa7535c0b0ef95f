# SPDX-License-Identifier: GPL-3.0-or-later
"""A volume includes the file systems that are mounted below its directory."""
import os

from kube_case import KubeCase, container, manifest, pod
from qdtest import main, proves


class Submounts(KubeCase):
    NETWORK = "own"

    def on_node(self, script: str) -> str:
        return self.cluster.in_node(1, "sh", "-ec", script).stdout

    @proves()
    def test_they_are_visible_stay_read_only_and_outlive_the_pod(self) -> None:
        root = os.path.join(self.cluster.dir, "media")
        self.on_node(f"for d in {root} {root}/sub/disk {root}/sub/disk/inner; do "
                     "mkdir -p $d; mount -t tmpfs none $d; mount --make-shared $d; done")
        everywhere = {"required": {"nodeSelectorTerms": [
            {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "Exists"}]}]}}
        common = {"accessModes": ["ReadWriteOnce"], "storageClassName": ""}
        mounts = [{"name": "v", "mountPath": "/rw"}, {"name": "v", "mountPath": "/ro", "readOnly": True},
                  {"name": "v", "mountPath": "/part/sub", "subPath": "sub", "readOnly": True},
                  {"name": "locked", "mountPath": "/locked"}]
        for source in ("hostPath", "local"):
            name = source.lower()
            self.api.create(manifest("PersistentVolume", name, spec={
                **common, "capacity": {"storage": "1Gi"}, source: {"path": root}, "nodeAffinity": everywhere}))
            self.api.create(manifest("PersistentVolumeClaim", name, spec={
                **common, "volumeName": name, "resources": {"requests": {"storage": "1Gi"}}}))
            script = (f"echo {name} >/rw/sub/disk/inner/file; for d in ro part locked; do "
                      "cat /$d/sub/disk/inner/file; touch /$d/sub/disk/inner/file 2>&1 | grep -o Read-only; done")
            self.api.create(pod(name, container(script=script, volumeMounts=mounts), restartPolicy="Never", volumes=[
                {"name": "v", "persistentVolumeClaim": {"claimName": name}},
                {"name": "locked", "persistentVolumeClaim": {"claimName": name, "readOnly": True}}]))
            self.wait_phase(name, "Succeeded")
            self.assertEqual(self.api.logs(name).split(), [name, "Read-only"] * 3)
            self.api.delete("Pod", name)
            self.wait_gone("Pod", name)
            self.assertEqual(self.on_node(f"cat {root}/sub/disk/inner/file; grep -c sub/disk /proc/mounts"),
                             f"{name}\n2\n")


if __name__ == "__main__":
    main()
