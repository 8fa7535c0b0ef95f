# SPDX-License-Identifier: GPL-3.0-or-later
"""CSI, ephemeral and local volumes on a voter and a worker.

A mock driver runs in pods. The test itself acts as the external provisioner, attacher and resizer.
"""
import json
import os
import signal
from pathlib import Path

import kube_case
from kube_case import IDLE, KubeCase, container, manifest, pod, wait_for_api, workload
from qdtest import main, proves, wait_for

STORAGE_KINDS = ("CSIDriver", "CSINode", "VolumeAttachment")
kube_case.API_VERSIONS.update(dict.fromkeys(STORAGE_KINDS, "storage.k8s.io/v1"))
kube_case.CLUSTER_KINDS += STORAGE_KINDS

DRIVER = "mock.example.com"
SECONDS = 90
CLAIM = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
DATA = {"name": "data", "mountPath": "/data"}
# As a user other than root, it needs its fsGroup to write.
WRITER = container(script=f"hostname >>/data/log || exit; {IDLE}", volumeMounts=[DATA])
USER = {"runAsUser": 1000, "runAsGroup": 1000, "fsGroup": 2000}


def claimed(name):
    return {"persistentVolumeClaim": {"claimName": name}}


class Csi(KubeCase):
    NETWORK = "own"
    WORKERS = 1

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.store = Path(cls.cluster.dir, "store")
        cls.store.mkdir()
        for name in ("csi_mock.py", "grpc_mock.py"):
            (cls.store / name).write_text(Path(kube_case.__file__).with_name(name).read_text())

    def start_driver(self, name, **spec):
        """It runs on the node's Python."""
        paths = {path: path for path in ("/usr", "/lib", "/lib64") if os.path.exists(path)}
        paths.update({"/store": str(self.store), "/var/lib/kubelet": "/var/lib/kubelet"})
        mounts = [{"name": f"v{i}", "mountPath": path, "readOnly": i < len(paths) - 2} for i, path in enumerate(paths)]
        mounts[-1]["mountPropagation"] = "Bidirectional"
        plugin = container(command=["/usr/bin/python3", "/store/csi_mock.py", name, "$(NODE)"], volumeMounts=mounts,
                           env=[{"name": "NODE", "valueFrom": {"fieldRef": {"fieldPath": "spec.nodeName"}}}],
                           securityContext={"privileged": True}, terminationMessagePath="/var/lib/kubelet/message")
        volumes = [{"name": f"v{i}", "hostPath": {"path": path, "type": "Directory"}}
                   for i, path in enumerate(paths.values())]
        self.api.create(manifest("CSIDriver", name, spec=spec))
        self.api.create(workload("DaemonSet", name, plugin, pod_spec={"volumes": volumes}))

    def start(self, name, source, node="node-2"):
        tolerations = [{"operator": "Exists"}]
        return self.api.create(pod(name, WRITER, volumes=[{"name": "data", **source}], securityContext=USER,
                                   nodeSelector={"kubernetes.io/hostname": node}, tolerations=tolerations))

    def stop(self, name):
        self.api.delete("Pod", name)
        self.wait_gone("Pod", name, seconds=SECONDS)

    def static_volume(self, name, **source):
        self.api.create(manifest("PersistentVolume", name, spec={
            "accessModes": ["ReadWriteOnce"], "capacity": {"storage": "1Gi"},
            **(source or {"csi": {"driver": "nas", "volumeHandle": name}})}))
        self.api.create(manifest("PersistentVolumeClaim", name,
                                 spec={**CLAIM, "storageClassName": "", "volumeName": name}))
        return claimed(name)

    def calls(self, volume, node="node-2"):
        lines = (self.store / f"{node}.calls").read_text().split("\n")[:-1]
        return [each for each in map(json.loads, lines) if each["volume"].startswith(volume)]

    def wait_log(self, volume, *lines):
        log = self.store / volume / "log"
        wait_for(lambda: log.exists() and log.read_text().split() == [*lines], SECONDS, f"{volume} has {lines}")

    def wait_event(self, name, text):
        wait_for_api(lambda: any(text in each["message"] for each in self.api.events(name)), SECONDS, text)

    def wait_attachment(self, node):
        def only():
            found = self.api.list("VolumeAttachment")
            return [each["spec"]["nodeName"] for each in found] == [node] and found[0]["metadata"]["name"]
        return wait_for_api(only, SECONDS, f"only {node} has an attachment")

    def attach(self, node):
        status = {"attached": True, "attachError": None, "attachmentMetadata": {"lun": "3"}}
        self.api.patch("VolumeAttachment", self.wait_attachment(node), {"status": status}, subresource="status")

    def kill_agent(self):
        os.kill(self.cluster.agent_pid(2), signal.SIGKILL)

    @proves()
    def test_01_a_driver_registers_on_each_node(self):
        self.start_driver(DRIVER, podInfoOnMount=True, volumeLifecycleModes=["Persistent", "Ephemeral"],
                          tokenRequests=[{"audience": "vault"}])
        for node in ("node-1", "node-2"):
            found = self.wait_object("CSINode", node, lambda each: each["spec"]["drivers"], seconds=SECONDS)
            self.assertEqual(found["spec"]["drivers"], [{
                "name": DRIVER, "nodeID": "id-" + node, "topologyKeys": ["example.com/zone"],
                "allocatable": {"count": 20}}])
            self.assertEqual(self.api.get("Node", node)["metadata"]["labels"]["example.com/zone"], "east")

    @proves("KUBE26")
    def test_02_a_volume_is_provisioned_attached_staged_and_published(self):
        self.api.create(manifest("StorageClass", "array", provisioner=DRIVER, allowVolumeExpansion=True,
                                 volumeBindingMode="WaitForFirstConsumer"))
        self.api.create(manifest("Secret", "login", namespace="kube-system", stringData={"key": "sesame"}))
        self.api.create(manifest("PersistentVolumeClaim", "disk", spec={**CLAIM, "storageClassName": "array"}))
        uid = self.start("a", claimed("disk"))["metadata"]["uid"]
        claim = self.wait_object("PersistentVolumeClaim", "disk", lambda each: each["metadata"]["annotations"][
            "volume.kubernetes.io/selected-node"] == "node-2")["metadata"]
        volume = manifest("PersistentVolume", "disk", spec={
            "accessModes": ["ReadWriteOnce"], "capacity": {"storage": "1Gi"}, "storageClassName": "array",
            "claimRef": {key: claim[key] for key in ("name", "namespace", "uid")}, "mountOptions": ["noatime"],
            "persistentVolumeReclaimPolicy": "Delete",
            "csi": {"driver": DRIVER, "volumeHandle": "disk", "fsType": "ext4", "volumeAttributes": {"pool": "p"},
                    "nodeStageSecretRef": {"name": "login", "namespace": "kube-system"}}})
        volume["metadata"]["annotations"] = {"pv.kubernetes.io/provisioned-by": DRIVER}
        self.api.create(volume)
        self.api.patch("VolumeAttachment", self.wait_attachment("node-2"),
                       {"status": {"attachError": {"message": "no free slot"}}}, subresource="status")
        self.wait_event("a", "no free slot")
        self.attach("node-2")
        self.wait_log("disk", "a")
        stage, publish = self.calls("disk")
        self.assertEqual(stage, {"method": "Stage", "volume": "disk", "attachment": {"lun": "3"},
                                 "secrets": {"key": "sesame"}, "context": {"pool": "p"},
                                 "access": ["ext4", ["noatime"], 1]})
        self.assertEqual(publish["target"], f"/var/lib/kubelet/pods/{uid}/volumes/kubernetes.io~csi/disk/mount")
        self.assertEqual(publish["context"]["csi.storage.k8s.io/pod.name"], "a")
        token = json.loads(publish["context"]["csi.storage.k8s.io/serviceAccount.tokens"])["vault"]["token"]
        review = self.api.call("POST", "/apis/authentication.k8s.io/v1/tokenreviews",
                               {"spec": {"token": token, "audiences": ["vault"]}})
        self.assertEqual(review["status"]["user"]["username"], "system:serviceaccount:default:default")

    @proves("KUBE26")
    def test_03_the_node_finishes_an_expansion(self):
        size, excess = {"storage": "2Gi"}, {"storage": "9Ti"}
        self.api.patch("PersistentVolumeClaim", "disk", {"spec": {"resources": {"requests": excess}}})
        self.api.patch("PersistentVolumeClaim", "disk", {"status": {"allocatedResources": excess}},
                       subresource="status")
        self.api.patch("PersistentVolumeClaim", "disk", {"spec": {"resources": {"requests": size}}})
        self.api.patch("PersistentVolume", "disk", {"spec": {"capacity": size}})
        pending = {"conditions": [{"type": "FileSystemResizePending", "status": "True"}]}
        self.api.patch("PersistentVolumeClaim", "disk", {"status": pending}, subresource="status")
        claim = self.wait_object("PersistentVolumeClaim", "disk", lambda each: each["status"]["capacity"] == size)
        self.assertNotIn("conditions", claim["status"])
        self.assertEqual(self.calls("disk")[-1]["bytes"], 2 << 30)

    @proves()
    def test_04_a_volume_stays_staged_for_its_last_pod_and_returns_after_a_reboot(self):
        self.start("b", claimed("disk"))
        self.wait_log("disk", "a", "b")
        self.wait_ready("b")  # a start that the agent's death interrupts is repeated
        self.kill_agent()
        self.stop("a")
        self.assertEqual([each["method"] for each in self.calls("disk") if "tage" in each["method"]], ["Stage"])
        self.cluster.crash(2)
        self.cluster.start_node(2)
        self.wait_log("disk", "a", "b", "b")

    @proves()
    def test_05_a_volume_moves_only_after_it_is_unmounted(self):
        fault = self.store / "disk.Unpublish"
        fault.write_text("lie")
        self.start("c", claimed("disk"), "node-1")
        self.api.delete("Pod", "b")
        self.wait_event("b", "the driver has left")
        self.api.delete("Pod", "b", gracePeriodSeconds=0)
        self.kill_agent()
        self.wait_attachment("node-2")
        fault.unlink()
        self.attach("node-1")
        self.assertEqual(self.calls("disk")[-1]["method"], "Unstage")
        self.wait_log("disk", "a", "b", "b", "c")
        self.assertEqual(self.cluster.in_node(2, "ls", "/var/lib/kubelet/pods").stdout, "")

    @proves()
    def test_06_backups_and_the_trash_do_not_claim_to_have_the_data(self):
        password = self.store / "password"
        password.write_text("a password for the test")
        self.cluster.ctl("backup", "target", str(self.store / "backups"), "--password-file", str(password))
        saved = self.cluster.ctl("backup", "create", timeout=240)
        self.assertIn("Not saving default/disk", saved.stdout + saved.stderr)

        def health():
            return self.cluster.ctl("cluster", "health", "--json", check=False).stdout
        wait_for(lambda: "Not saved: default/disk" in health(), SECONDS, "health names the claim")
        self.api.patch("PersistentVolumeClaim", "disk", {"metadata": {"annotations": {"quarterdeck/backup": "false"}}})
        wait_for(lambda: (report := health()) and "backup.omitted" not in report, SECONDS, "the warning ends")
        self.stop("c")
        self.api.delete("PersistentVolumeClaim", "disk")
        self.wait_object("PersistentVolume", "disk", lambda each: each["status"]["phase"] == "Released")
        self.assertIn("driver is deleting", self.cluster.ctl("trash", "restore", "default/disk", check=False).stderr)
        self.api.delete("PersistentVolume", "disk")
        self.wait_gone("PersistentVolume", "disk")
        self.assertIn("--partial", self.cluster.ctl("trash", "restore", "default/disk", check=False).stderr)
        wait_for_api(lambda: not self.api.list("VolumeAttachment"), SECONDS, "the volume is detached")

    @proves()
    def test_06_removing_an_application_needs_consent_to_delete_the_data(self):
        for name, policy in (("erased", "Delete"), ("forced", "Delete"), ("retained", "Retain")):
            self.static_volume(name, csi={"driver": "nas", "volumeHandle": name}, persistentVolumeReclaimPolicy=policy)
            self.wait_object("PersistentVolumeClaim", name, lambda each: each["status"]["phase"] == "Bound")
            volumes = [{"name": "data", **claimed(name)}]
            self.api.create(workload("Deployment", name, WRITER, replicas=0, pod_spec={"volumes": volumes}))
            owner = {"metadata": {"annotations": {"app.quarterdeck/owner": f"default/{name}"}}}
            for kind in ("Deployment", "PersistentVolumeClaim"):
                self.api.patch(kind, name, owner)
        project = self.store / "compose.yaml"
        project.write_text("{name: forced, services: {forced: {image: none}}}")
        remove = ("app", "remove", "default/erased", "--data", "volumes")
        down = ("compose", "down", "-f", str(project), "--namespace", "default", "--volumes")

        for name, words in (("erased", remove), ("forced", down)):
            refused = self.cluster.ctl(*words, check=False)
            self.assertEqual(refused.returncode, 1, refused.stderr)
            self.assertRegex(refused.stderr, f"The data in {name} will be deleted permanently.*--yes")
            self.assertNotIn("deletionTimestamp", self.api.get("PersistentVolumeClaim", name)["metadata"])
            self.cluster.ctl(*words, "--yes")
            self.wait_gone("PersistentVolumeClaim", name)
        self.cluster.ctl("app", "remove", "default/retained", "--data", "volumes")
        self.wait_gone("PersistentVolumeClaim", "retained")

    @proves()
    def test_07_a_faulty_driver_fails_only_its_own_pods(self):
        self.start_driver("nas", attachRequired=False, fsGroupPolicy="File")
        self.start_driver("nonsense", volumeLifecycleModes=["Ephemeral"])
        self.wait_event("node-2", "not a protobuf message")
        self.start("unserved", {"csi": {"driver": "nonsense"}})
        for fault in ("hang", "fail", "lie"):
            (self.store / f"{fault}.Publish").write_text(fault)
            self.start(fault, self.static_volume(fault))
        wait_for(lambda: len(self.calls("hang")) >= 2, SECONDS, "the driver hangs")
        self.start("sound", self.static_volume("sound"))
        self.wait_log("sound", "sound")
        self.wait_ready("sound")
        for name, text in (("unserved", "registered CSI drivers"), ("fail", "the array is offline"),
                           ("lie", "Cannot apply fsGroup")):
            self.wait_event(name, text)
            self.stop(name)
        self.api.delete("Pod", "hang")
        self.kill_agent()
        self.wait_gone("Pod", "hang", seconds=SECONDS)
        self.assertEqual([each["method"] for each in self.calls("hang")[-2:]], ["Unpublish", "Unstage"])

    @proves("KUBE26")
    def test_08_an_inline_volume_is_only_published(self):
        self.api.create(manifest("Secret", "own", stringData={"key": "mine"}))
        self.start("inline", {"csi": {"driver": DRIVER, "fsType": "xfs", "nodePublishSecretRef": {"name": "own"}}})
        first = wait_for(lambda: self.calls("csi-"), SECONDS, "the volume is published")[0]
        self.assertEqual((first["method"], first["secrets"]), ("Publish", {"key": "mine"}))
        self.wait_log(first["volume"], "inline")
        self.stop("inline")
        self.assertEqual(self.calls("csi-")[-1]["method"], "Unpublish")

    @proves()
    def test_09_a_driver_that_stops_leaves_its_mounts_and_its_pods(self):
        self.api.delete("DaemonSet", "nas")
        self.wait_object("CSINode", "node-2", lambda each: len(each["spec"]["drivers"]) == 1)
        self.wait_pods("app=nas", 0)
        self.kubectl("exec", "sound", "--", "sh", "-c", "echo again >>/data/log")
        self.wait_log("sound", "sound", "again")
        table = self.cluster.in_node(2, "cat", "/proc/self/mountinfo").stdout
        self.assertIn("/sound/mount ", table)
        self.assertNotIn("/rootfs", table)
        self.assertNotIn("/kubelet/message", table)

    @proves()
    def test_10_an_ephemeral_volume_of_k3s_class_lives_as_long_as_its_pod(self):
        self.api.patch("StorageClass", "local-path", {"provisioner": "rancher.io/local-path"})
        self.api.create(manifest("PersistentVolumeClaim", "late-data", spec=CLAIM))
        for name in ("late", "early"):
            self.start(name, {"ephemeral": {"volumeClaimTemplate": {"spec": CLAIM}}})
        self.wait_event("late", "was not created for this pod")
        self.wait_ready("early")
        volume = self.api.get("PersistentVolumeClaim", "early-data")["spec"]["volumeName"]
        self.wait_log(f"../node-2/state/kube/volumes/{volume}", "early")
        self.assertEqual(self.api.get("Pod", "late")["status"]["phase"], "Pending")
        self.stop("early")
        self.wait_gone("PersistentVolume", volume)

    @proves()
    def test_11_a_local_volume_gets_the_group_but_the_target_of_a_link_does_not(self):
        path, outside = self.store / "local", self.store / "csi_mock.py"
        path.mkdir(0o700)
        (path / "log").touch(0o600)
        (path / "link").symlink_to(outside)
        term = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "Exists"}]}
        self.start("local", self.static_volume("local", local={"path": str(path)},
                                               nodeAffinity={"required": {"nodeSelectorTerms": [term]}}))
        self.wait_log("local", "local")
        self.assertEqual([path.stat().st_mode & 0o7777, path.stat().st_gid, outside.stat().st_gid], [0o2770, 2000, 0])

    @proves()
    def test_12_what_is_mounted_in_an_empty_dir_is_not_deleted_with_it(self):
        mounts = [{**DATA, "mountPropagation": "Bidirectional"}, {"name": "store", "mountPath": "/store"}]
        mounter = container("mounter", "mkdir /store/kept '/data/a b' && mount --bind /store/kept '/data/a b'",
                            volumeMounts=mounts, securityContext={"privileged": True})
        self.api.create(pod("fuse", container(script=f"echo kept >'/data/a b/log'; {IDLE}", volumeMounts=[DATA]),
                            initContainers=[mounter], volumes=[
                                {"name": "data", "emptyDir": {}},
                                {"name": "store", "hostPath": {"path": str(self.store)}}]))
        self.wait_log("kept", "kept")
        self.stop("fuse")
        self.assertEqual((self.store / "kept/log").read_text(), "kept\n")

    @proves()
    def test_13_a_driver_whose_mounts_would_not_reach_the_node_does_not_start(self):
        path = "/var/lib/kubelet/private"
        self.cluster.in_node(1, "mount", "--mkdir", "--make-private", "-t", "tmpfs", "none", path)
        plugin = container(volumeMounts=[{**DATA, "mountPropagation": "Bidirectional"}],
                           securityContext={"privileged": True})
        self.api.create(pod("private", plugin, nodeName="node-1",
                            volumes=[{"name": "data", "hostPath": {"path": path}}]))
        self.wait_event("private", "not on a shared mount")

    @proves()
    def test_14_a_removed_node_unmounts_its_volumes(self):
        def mounts():
            table = self.cluster.in_node(2, "cat", "/proc/self/mountinfo").stdout
            return [line for line in table.splitlines() if "/store/last " in line]
        self.start_driver("san", attachRequired=False, fsGroupPolicy="File")
        self.start("last", self.static_volume("last", csi={"driver": "san", "volumeHandle": "last"}))
        self.wait_log("last", "last")
        self.assertTrue(mounts())
        self.cluster.ctl("node", "remove", "node-2", "--yes")
        wait_for(lambda: not mounts(), SECONDS, "the volume is unmounted")
        self.assertEqual((self.store / "last/log").read_text(), "last\n")


if __name__ == "__main__":
    main()
