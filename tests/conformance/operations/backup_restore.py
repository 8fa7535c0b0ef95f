# SPDX-License-Identifier: GPL-3.0-or-later
"""Restores into a running cluster: namespaces, applications, deleted claims, crashes and confirmations."""
import json
import os
import pty
import re
import signal
import subprocess
from pathlib import Path

from backup import KEEP_ONE, BackupCase
from kube_case import container, manifest, pod, service, workload
from qdtest import SOURCE, main, program, proves, wait_for

CLAIM = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
MOUNTS = [{"name": "data", "mountPath": "/data"}]
# Its log shows what the volume held when it started.
SERVER = "echo \"$WORD:$(cat /data/note 2>/dev/null)\"; trap 'exit 0' TERM; sleep 100000 & wait"
APART = {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [
    {"topologyKey": "kubernetes.io/hostname", "labelSelector": {"matchLabels": {"app": "db"}}}]}}


class Restores(BackupCase):
    NETWORK = "own"
    WORKERS = 1

    def write(self, name, text):
        self.kubectl("-n", "shop", "exec", name, "--", "sh", "-c", f"echo {text} >/data/note")

    def first_line(self, name, namespace="shop"):
        self.wait_ready(name, namespace, seconds=120)
        return wait_for(lambda: self.api.logs(name, namespace).strip(), 60, "the log")

    def assert_restored(self, namespace="shop"):
        self.assertEqual([self.first_line(f"db-{i}", namespace) for i in range(2)], ["abc:zero", "abc:one"])

    def volumes(self):
        return {each["claim"]: each for each in self.cluster.items("volume", "list")}

    def delete_namespace(self, name):
        self.api.delete("Namespace", name)
        self.wait_gone("Namespace", name, seconds=120)
        wait_for(lambda: f"{name}/" not in str(list(self.volumes())), 120, "the volumes are gone")

    def scale(self, count):
        self.api.patch("StatefulSet", "db", {"spec": {"replicas": count}}, "shop")

    def delete_second_claim(self):
        self.scale(1)
        self.wait_gone("Pod", "db-1", "shop", seconds=60)
        self.api.delete("PersistentVolumeClaim", "data-db-1", "shop")
        wait_for(lambda: "shop/data-db-1" not in self.volumes(), 120, "the volume is gone")

    def qdctl(self, *words):
        return [program("qdctl"), "--config", self.config_directory(), *words]

    def on_terminal(self, answer, command, mode="-m"):
        """The exit status and the screen. With -m, bash controls jobs as it does at a prompt."""
        keyboard, terminal = pty.openpty()
        self.addCleanup(os.close, keyboard)
        self.addCleanup(os.close, terminal)
        os.write(keyboard, answer + b"\n")
        run = subprocess.run(["setsid", "--wait", "--ctty", "bash", mode, "-c", '"$@"; exit $?', "bash", *command],
                             stdin=terminal, stderr=terminal, stdout=subprocess.DEVNULL, timeout=200)
        return run.returncode, os.read(keyboard, 4096).decode()

    @proves("DATA3")
    def test_1_a_deleted_namespace_returns_after_its_keys_were_rotated(self):
        self.api.create(manifest("Namespace", "shop"))
        self.api.create(manifest("Secret", "login", namespace="shop", stringData={"WORD": "abc"}))
        self.api.create(manifest("ConfigMap", "settings", namespace="shop", data={"a": "1"}))
        self.api.create(service("db", namespace="shop"))
        server = container(script=SERVER, volumeMounts=MOUNTS, envFrom=[{"secretRef": {"name": "login"}}])
        database = workload("StatefulSet", "db", server, namespace="shop", replicas=2, pod_spec={"affinity": APART},
                            volumeClaimTemplates=[{"metadata": {"name": "data"}, "spec": CLAIM}])
        database["metadata"]["labels"] = {"app.kubernetes.io/instance": "store"}
        self.api.create(database)
        cache = manifest("PersistentVolumeClaim", "cache", namespace="shop", spec=CLAIM)
        cache["metadata"]["annotations"] = {"quarterdeck/backup": "false"}
        self.api.create(cache)
        for name, source in (("cache", {"persistentVolumeClaim": {"claimName": "cache"}}),
                             ("host", {"hostPath": {"path": "/run/shop", "type": "DirectoryOrCreate"}})):
            self.api.create(pod(name, container(volumeMounts=MOUNTS), namespace="shop",
                                volumes=[{"name": "data", **source}]))
        self.api.create(manifest("CustomResourceDefinition", "widgets.example.com", spec={
            "group": "example.com", "scope": "Namespaced", "names": {"plural": "widgets", "kind": "Widget"},
            "versions": [{"name": "v1", "served": True, "storage": True,
                          "schema": {"openAPIV3Schema": {"type": "object"}}}]}))
        for name, text in (("db-0", "zero"), ("db-1", "one"), ("cache", "warm")):
            self.wait_ready(name, "shop", seconds=120)
            self.write(name, text)
        self.api.create(manifest("Widget", "knob", namespace="shop"))
        self.ctl("access", "rotate-ca")
        self.forget_credentials()
        self.backup("target", self.directory, *self.secret)
        self.backup("schedule", *KEEP_ONE)
        type(self).first = self.backup("create")["id"]

        self.delete_namespace("shop")
        self.api.delete("CustomResourceDefinition", "widgets.example.com")
        self.ctl("encryption", "rotate")
        self.backup("create")
        self.refused("No backup of this cluster has the namespace shoe", "backup", "restore", "--namespace", "shoe")
        result = self.backup("restore", "--namespace", "shop")
        self.assertEqual(result["id"], self.first)
        self.assertLessEqual({"Secret/login", "Service/db", "Widget/knob"}, set(result["objects"]["restored"]))
        self.assertEqual(result["objects"]["skipped"],
                         ["PersistentVolumeClaim/cache has no data in this backup, so its pods wait"])
        self.assert_restored()
        self.assertNotIn("nodeName", self.api.get("Pod", "cache", "shop")["spec"])
        self.assertFalse(Path(self.cluster.dir, "node-1/state/backup/download").exists())

    def forget_credentials(self):
        self.cluster.nodes()
        for path in self.credentials()[:2]:
            os.remove(path)
        type(self).api = self.client()

    @proves()
    def test_2_a_repetition_overwrites_nothing(self):
        self.write("db-0", "later")
        self.api.delete("ConfigMap", "settings", "shop")
        self.api.create(manifest("ConfigMap", "settings", namespace="shop", data={"a": "2"}))
        self.api.delete("Service", "db", "shop")
        before = {claim: each["directory"] for claim, each in self.volumes().items()}
        output = self.ctl("backup", "restore", "--namespace", "shop").stdout
        self.assertIn("ConfigMap/settings exists", output)
        self.assertIn("did not wait for any workload", output)
        self.assertEqual(self.api.get("ConfigMap", "settings", "shop")["data"], {"a": "2"})
        self.assertTrue(self.api.get("Service", "db", "shop"))
        self.assertEqual({claim: each["directory"] for claim, each in self.volumes().items()}, before)
        for words in ([], ["shop/a", "--as", "b"], ["--namespace", "shop", "--replace"]):
            self.assertEqual(self.ctl("backup", "restore", *words, check=False).returncode, 2)

    @proves()
    def test_3_a_copy_is_finished_after_a_crash(self):
        with subprocess.Popen(self.qdctl("backup", "restore", "--namespace", "shop", "--as", "copy"),
                              stderr=subprocess.PIPE, text=True) as restore:
            next(line for line in restore.stderr if "shop/data-db-1" in line)
            os.kill(self.cluster.agent_pid(1), signal.SIGKILL)
            restore.kill()
        self.await_agent()
        self.wait_object("StatefulSet", "db", bool, namespace="copy", seconds=240)
        self.assert_restored("copy")
        self.assertEqual(len(self.api.list("PersistentVolume", None)), 4)
        self.assertIsNone(self.api.get("Pod", "host", "copy"))
        self.await_problems()
        self.delete_namespace("copy")

    def await_agent(self):
        wait_for(lambda: self.kubectl("get", "namespace", "shop", check=False).returncode == 0, 120, "the agent")

    @proves()
    def test_4_one_application(self):
        result = self.backup("restore", "--namespace", "shop", "--application", "store", "--as", "part")
        self.assertCountEqual(result["objects"]["restored"], [
            "Namespace/part", "StatefulSet/db", "PersistentVolumeClaim/data-db-0", "PersistentVolumeClaim/data-db-1"])
        self.delete_namespace("part")

    @proves()
    def test_5_a_deleted_claim(self):
        self.delete_second_claim()
        self.ctl("volume", "restore", "shop/data-db-1")
        self.scale(2)
        self.assertEqual(self.first_line("db-1"), "abc:one")

    @proves()
    def test_6_two_volumes_of_one_claim_need_a_choice(self):
        self.delete_second_claim()
        self.scale(2)
        self.assertEqual(self.first_line("db-1"), "abc:")
        choices = f"several volumes.*--backup {self.first} .* or --backup {self.backup('create')['id']}"
        self.refused(choices, "volume", "restore", "shop/data-db-1", "--replace")
        self.refused(choices, "backup", "restore", "--namespace", "shop", "--as", "other")
        self.assertIsNone(self.api.get("Namespace", "other"))

    @proves()
    def test_6_volumes_that_outlive_their_claims_are_bound_again_but_never_to_a_copy(self):
        self.api.create(manifest("Namespace", "files"))
        for name in ("kept", "gone"):
            self.api.create(manifest("PersistentVolume", name, spec={
                "accessModes": CLAIM["accessModes"], "capacity": {"storage": "1Gi"}, "hostPath": {"path": "/run/a"}}))
            self.api.create(manifest("PersistentVolumeClaim", name, namespace="files",
                                     spec={**CLAIM, "storageClassName": "", "volumeName": name}))

        def await_binding():
            for name in ("kept", "gone"):
                claim = self.wait_object("PersistentVolumeClaim", name, lambda each: each["status"]["phase"] == "Bound",
                                         namespace="files")
                self.assertEqual(claim["spec"]["volumeName"], name)
        await_binding()
        self.backup("create")
        self.delete_namespace("files")
        self.api.delete("PersistentVolume", "gone")
        self.wait_gone("PersistentVolume", "gone")
        self.backup("restore", "--namespace", "files", "--as", "twin")
        self.assertNotEqual(self.api.get("PersistentVolumeClaim", "kept", "twin")["spec"]["volumeName"], "kept")
        script = self.file("restore.js", 'cluster.api.backup.restoreNamespace({name: "files"}, '
                                         'line => print(JSON.stringify(line.objects)))')
        self.assertIn("PersistentVolume/gone", self.ctl("run", script).stdout)
        await_binding()

    @proves()
    def test_7_a_restore_says_why_its_pod_stays_and_outlasts_a_crash(self):
        # A webhook that nothing serves holds the restore at the pod's deletion.
        self.api.create(manifest("ValidatingWebhookConfiguration", "hold", webhooks=[{
            "name": "hold.example.com", "sideEffects": "None", "admissionReviewVersions": ["v1"],
            "clientConfig": {"url": "https://127.0.0.1:9/"},
            "rules": [{"operations": ["DELETE"], "apiGroups": [""], "apiVersions": ["v1"], "resources": ["pods"]}]}]))
        old = self.api.get("Pod", "db-1", "shop")["metadata"]["uid"]
        self.refused("still uses the old copy", "volume", "restore", "shop/data-db-1", "--replace",
                     "--backup", self.first)
        os.kill(self.cluster.agent_pid(1), signal.SIGKILL)
        self.await_agent()
        self.api.delete("ValidatingWebhookConfiguration", "hold")
        self.wait_object("Pod", "db-1", lambda each: each["metadata"]["uid"] != old, namespace="shop", seconds=120)
        self.assertEqual(self.first_line("db-1"), "abc:one")
        self.assertNotIn("stale-pods", json.dumps(self.api.list("PersistentVolume", None)))

    @proves("DATA4")
    def test_8_losses_are_named_first_and_confirmed_at_a_prompt(self):
        claim = next(claim for claim, each in self.volumes().items() if each["nodeName"] == "node-2")
        status, screen = self.on_terminal(b"", self.qdctl("node", "remove", "node-2"))
        self.assertEqual(status, 1)
        self.assertRegex(screen, rf"(?s)only copy of these volumes: {claim}.*\[y/N\]")

        self.cluster.crash(2)
        wait_for(lambda: "unavailable" in self.volumes()[claim]["message"], 90, "the node is lost")
        restore = self.qdctl("volume", "restore", claim, "--backup", self.first)
        status, screen = self.on_terminal(b"n", restore)
        self.assertEqual(status, 1)
        self.assertRegex(screen, rf"(?s)lose every write since the backup {self.first}.*second one.*Cancelled")
        self.assertIn("anti-affinity", self.on_terminal(b"y", restore)[1])

        self.assertRegex(self.ctl("node", "remove", "node-2", check=False).stderr, rf"{claim}.*pass --yes")
        run = self.ctl("node", "remove", "node-2", "--yes")
        self.assertEqual(run.stdout, "removed node-2\n")
        self.assertIn(claim, run.stderr)

    @proves()
    def test_9_the_confirmation_of_a_reset(self):
        (self.files / "kube/volumes/pvc-1").mkdir(parents=True)
        function = re.search(r"(?ms)^confirm_volumes\(\).*?^}",
                             Path(SOURCE, "resources/systemd/quarterdeck-reset").read_text())[0]
        script = f"state=$0 force=false; die() {{ exit $1; }}; {function}; confirm_volumes"
        for answer, mode, expected in ((b"", "-m", 1), (b"Y", "-m", 0), (b"n", "+m", 0)):
            status, screen = self.on_terminal(answer, ["bash", "-c", script, self.files], mode)
            self.assertEqual(status, expected)
            self.assertIn("pvc-1", screen)


if __name__ == "__main__":
    main()
