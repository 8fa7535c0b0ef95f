# SPDX-License-Identifier: GPL-3.0-or-later
"""A node with a backup target, and pods that write to their volumes meanwhile."""
import json
import shutil
import tempfile
from pathlib import Path

import sample_images
from kube_case import KubeCase, container, manifest, path_of, pod
from program_images import APPS, layer_of, postgresql_layer
from qdtest import wait_for

PASSWORD = "correct horse battery"


class BusyVolumesCase(KubeCase):
    NETWORK = "own"

    @classmethod
    def setUpClass(cls):
        cls.files = Path(tempfile.mkdtemp(prefix="qd-backup-"))
        cls.addClassCleanup(shutil.rmtree, cls.files)
        super().setUpClass()
        cls.volumes = Path(cls.cluster.dir, "node-1/state/kube/volumes")
        (cls.files / "password").write_text(PASSWORD)
        cls.backup("target", cls.files / "target", "--password-file", cls.files / "password")
        cls.backup("schedule", "--volumes", "annotated", "--keep-last", 500)

    @classmethod
    def backup(cls, *words):
        return json.loads(cls.cluster.ctl("backup", *map(str, words), "--json", timeout=600).stdout)

    def add_claim(self, name, namespace="default"):
        """It is in backups until the test ends."""
        claim = manifest("PersistentVolumeClaim", name, namespace=namespace,
                         spec={"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "20Gi"}}})
        claim["metadata"]["annotations"] = {"quarterdeck/backup": "true"}
        self.api.create(claim)
        self.addCleanup(self.annotate, "PersistentVolumeClaim", name, "backup", "false", namespace)

    def annotate(self, kind, name, key, value, namespace="default"):
        self.api.patch(kind, name, {"metadata": {"annotations": {f"quarterdeck/{key}": value}}}, namespace)

    def start_pod(self, name, claims, namespace="default", **fields):
        """Each claim is mounted at /CLAIM. `fields` are the container's."""
        main = container(volumeMounts=[{"name": each, "mountPath": f"/{each}"} for each in claims], **fields)
        volumes = [{"name": each, "persistentVolumeClaim": {"claimName": each}} for each in claims]
        self.api.create(pod(name, main, namespace=namespace, volumes=volumes, terminationGracePeriodSeconds=1))
        self.addCleanup(self.stop_pod, name, namespace)
        self.wait_ready(name, namespace, seconds=90)

    def stop_pod(self, name, namespace="default"):
        self.assertIn(self.api.request("DELETE", path_of("Pod", name, namespace)).code, (200, 404))

    def shell(self, name, script):
        return self.kubectl("exec", name, "--", "sh", "-ec", script).stdout.strip()

    def volume_of(self, claim):
        return self.api.get("PersistentVolumeClaim", claim)["spec"]["volumeName"]

    def restore(self, claim):
        """Replaces the volume, which deletes its pods, and returns its new directory."""
        pattern = self.volume_of(claim) + "@*"
        before = set(self.volumes.glob(pattern))
        self.backup("restore", f"default/{claim}", "--replace")
        [restored] = set(self.volumes.glob(pattern)) - before
        return restored

    def import_postgresql(self):
        tools = layer_of(["bin/pgbench", "bin/pg_amcheck", "lib/amcheck.so"])
        environment = [f"PATH={APPS}/bin:/bin", "PGDATA=/pg/data", "PGDATABASE=postgres"]
        self.import_images(sample_images.from_layers("pg:1", [sample_images.base_layer(), postgresql_layer(), tools],
                                                     {"Env": environment, "User": "65534"}))

    def start_postgresql(self, options=""):
        """The pod "pg", on the claim "pg"."""
        self.start_pod("pg", ["pg"], image="pg:1", script=f"[ -e $PGDATA ] || initdb; exec postgres {options}")
        wait_for(lambda: self.kubectl("exec", "pg", "--", "psql", "-c", "select 1", check=False).returncode == 0,
                 60, "PostgreSQL")

    def sql(self, statement):
        return self.shell("pg", f'psql -qtAc "{statement}"')

    def transactions(self):
        return int(self.sql("select count(*) from pgbench_history"))

    def start_pgbench(self, rate):
        before = self.transactions()
        self.shell("pg", f"pgbench -n -c 4 -R {rate} -T 9999 >/dev/null 2>&1 &")
        wait_for(lambda: self.transactions() > before + 100, 60, "pgbench's writes")
