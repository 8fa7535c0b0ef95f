# SPDX-License-Identifier: GPL-3.0-or-later
"""Restore drills of a Compose project and of plain manifests, on a voter and a worker."""
import json
import os
import signal
import subprocess
import time
from pathlib import Path

from backup import BackupCase
from kube_case import HTTPD, container, is_ready, manifest, service, workload
from qdtest import main, program, proves, wait_for

PREFIX = "quarterdeck-drill-"
SERVE = "trap 'exit 0' TERM; httpd -f -p {} -h {} & wait"
SHOP = {"name": "shop", "volumes": {"data": None}, "services": {
    "db": {"image": "busybox", "restart": "always", "volumes": ["data:/data"], "stop_grace_period": "1s",
           "mem_limit": "64m",
           "command": ["sh", "-c", "[ ! -e /data/damaged ] || exit 3; echo up >/data/index.html; "
                       + SERVE.format(5432, "/data")]},
    "web": {"image": "busybox", "restart": "always", "volumes": ["${MEDIA}:/media"], "ports": ["8080:80"],
            "stop_grace_period": "1s",
            "command": ["sh", "-c", "hostname >>/media/starts; " + SERVE.format(80, "/media")],
            "healthcheck": {"interval": "2s", "test": "wget -qO- http://db:5432/"}}}}
CLAIM = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}


class Drills(BackupCase):
    NETWORK = "own"
    WORKERS = 1

    def shell(self, ns: str, name: str, script: str) -> subprocess.CompletedProcess[str]:
        return self.kubectl("-n", ns, "exec", f"deploy/{name}", "--", "sh", "-ec", script, check=False)

    def row(self, name: str = "shop") -> dict:
        run = self.ctl("backup", "drill", "list", "--json", check=False)
        rows = json.loads(run.stdout)["items"] if run.returncode == 0 else []
        return next((each for each in rows if each["name"] == name), {})

    def wait_state(self, state: str, name: str = "shop", seconds: int = 120) -> dict:
        return wait_for(lambda: (row := self.row(name)).get("state") == state and row, seconds, f"the drill is {state}")

    def start_drill(self, *words: str) -> subprocess.Popen[str]:
        run = self.enterContext(subprocess.Popen(
            [program("qdctl"), "--config", self.config_directory(), "backup", "drill", "run", *words],
            stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True))
        self.addCleanup(run.kill)
        return run

    def copy(self) -> str:
        names = [each["metadata"]["name"] for each in self.api.list("Namespace")]
        return next(name for name in names if name.startswith(PREFIX))

    def rules(self) -> list[str]:
        return [each["rule"] for each in json.loads(self.ctl("cluster", "health", "--json").stdout)["problems"]]

    def assert_nothing_is_left(self) -> None:
        self.assertNotIn(PREFIX, self.kubectl("get", "namespaces,persistentvolumes,priorityclasses").stdout)
        self.assertEqual(self.cluster.items("trash", "list"), [])
        for pattern in (f"{PREFIX}*", ".staging/*", ".trash/*"):
            self.assertEqual(list(Path(self.cluster.dir).glob(f"node-*/state/kube/volumes/{pattern}")), [])

    @proves()
    def test_1_mistakes_are_refused(self) -> None:
        self.file(".env", f"MEDIA={self.cluster.dir}/media\n")
        self.ctl("compose", "-f", self.file("compose.yaml", json.dumps(SHOP)), "up")
        self.refused("no target", "backup", "drill", "run", "shop")
        self.backup("target", self.directory, *self.secret)
        self.refused("shoe has no workloads", "backup", "drill", "run", "shoe")
        self.refused("Invalid name", "backup", "drill", "run", "shop/a/b")
        self.refused("Invalid schedule", "backup", "drill", "schedule", "shop", "banana")
        self.refused("Unknown node", "backup", "drill", "run", "shop", "--node", "node-9")
        self.assertEqual(self.row(), {})
        self.refused("has no backup of shop", "backup", "drill", "run", "shop")

    @proves()
    def test_2_the_copy_has_the_data_but_no_network_and_leaves_nothing(self) -> None:
        self.shell("shop", "db", "echo saved >/data/note")
        backup = self.backup("create")["id"]
        self.shell("shop", "db", "echo live >/data/note")
        starts = self.shell("shop", "web", "cat /media/starts").stdout
        live = self.wait_pods("app.kubernetes.io/component=db", 1, namespace="shop")[0]
        run = self.start_drill("shop", "--node", live["spec"]["nodeName"])
        self.wait_state("starting")
        ns = self.copy()
        db = self.wait_pods("app.kubernetes.io/component=db", 1, is_ready, ns, 60)[0]
        self.wait_pods("app.kubernetes.io/component=web", 1, is_ready, ns, 60)
        # From here, the copy is kept unhealthy until the checks have ended.
        self.api.create(workload("Deployment", "hold", container(readinessProbe={
            "exec": {"command": ["test", "-e", "/tmp/go"]}, "periodSeconds": 1}), namespace=ns,
            pod_spec={"nodeName": db["spec"]["nodeName"]}))
        self.assertEqual((db["spec"]["priority"], db["spec"]["preemptionPolicy"]), (-2**31, "Never"))
        self.assertEqual(db["spec"]["containers"][0]["resources"]["requests"], {"memory": "0"})
        self.assertEqual([self.shell(ns, name, "cat /proc/1/oom_score_adj").stdout for name in ("db", "web")],
                         ["999\n", "1000\n"])
        for host in ("db", "db.shop.svc.cluster.local"):
            self.assertEqual(self.shell(ns, "web", f"wget -qO- http://{host}:5432/note").stdout, "saved\n")
        node = live["status"]["hostIP"]
        for address in (f"{live['status']['podIP']} 5432", f"{node} 8080", f"{node} 6443"):
            probe = f"timeout 2 nc {address} </dev/null"
            self.assertEqual(self.shell("shop", "web", probe).returncode, 0, address)
            self.assertNotEqual(self.shell(ns, "web", probe).returncode, 0, address)
        self.assertNotEqual(self.shell("shop", "web", f"timeout 2 nc {db['status']['podIP']} 5432").returncode, 0)
        lookup = self.shell(ns, "web", "nslookup outside.test.")
        self.assertIn("NXDOMAIN", lookup.stdout + lookup.stderr)
        self.assertEqual({each["spec"]["type"] for each in self.api.list("Service", ns)}, {"ClusterIP"})
        self.assertEqual(self.backup("create")["volumes"], self.backup("list")["items"][0]["volumes"])
        self.assertEqual(self.rules(), ["backup.drill"])  # the earlier failure, and nothing about the copy
        self.shell(ns, "hold", "touch /tmp/go")

        output, errors = run.communicate(timeout=120)
        self.assertEqual(run.returncode, 0, errors)
        self.assertIn(f"Deployment/web ran without the node's {self.cluster.dir}/media", output)
        self.assertRegex(output, rf"Restored and started on \d{{4}}-\d\d-\d\d, from the backup {backup}")
        self.assertEqual(self.shell("shop", "web", "cat /media/starts").stdout, starts)
        self.assertEqual(self.shell("shop", "db", "cat /data/note").stdout, "live\n")
        self.assert_nothing_is_left()
        self.await_problems()

    @proves()
    def test_3_a_scheduled_drill_of_damaged_data_fails_and_alerts(self) -> None:
        self.shell("shop", "db", "touch /data/damaged")
        self.backup("create")
        self.shell("shop", "db", "rm /data/damaged")
        self.backup("drill", "schedule", "shop", time.strftime("%F %T", time.gmtime(time.time() + 5)),
                    "--timeout", "15", "--node", "node-2")
        self.assertIn("db exited with code 3", self.wait_state("failed")["error"])
        self.await_problems("backup.drill")
        self.ctl("alert", "receiver", "set", "hook", "webhook", "--url", "http://127.0.0.1:9/")
        wait_for(lambda: "backup.drill" in self.ctl("alert", "list", "--json").stdout, 60, "the alert")
        self.ctl("alert", "receiver", "remove", "hook")
        self.assert_nothing_is_left()

    @proves()
    def test_4_it_survives_a_crash_in_each_phase(self) -> None:
        self.ctl("app", "backup", "shop")
        partial = self.backup("list")["items"][-1]["id"]
        self.start_drill("shop", "--timeout", "120")
        for state in ("restoring", "starting", "deleting"):
            self.wait_state(state, seconds=150)
            os.kill(self.cluster.agent_pid(1), signal.SIGKILL)
        self.assertEqual(self.wait_state("passed")["backup"], partial)
        self.assert_nothing_is_left()

    @proves()
    def test_5_plain_manifests_with_an_excluded_and_a_new_claim(self) -> None:
        self.api.create(manifest("Secret", "login", stringData={"WORD": "abc"}))
        cache = manifest("PersistentVolumeClaim", "cache", spec=CLAIM)
        cache["metadata"]["annotations"] = {"quarterdeck/backup": "false"}
        self.api.create(cache)
        self.api.create(service("notes", type="NodePort"))
        server = container(script=HTTPD, envFrom=[{"secretRef": {"name": "login"}}], volumeMounts=[
            {"name": name, "mountPath": f"/{name}"} for name in ("data", "cache")])
        self.api.create(workload(
            "StatefulSet", "notes", server, volumeClaimTemplates=[{"metadata": {"name": "data"}, "spec": CLAIM}],
            pod_spec={"volumes": [{"name": "cache", "persistentVolumeClaim": {"claimName": "cache"}}]}))
        self.wait_ready("notes-0", seconds=90)
        self.backup("create")
        run = self.start_drill("default/notes", "--json")
        self.wait_state("starting", "default/notes")
        self.api.patch("StatefulSet", "notes", {"spec": {"replicas": 2}}, self.copy())
        self.wait_ready("notes-1", self.copy(), seconds=90)
        row = json.loads(run.communicate(timeout=120)[0])
        self.assertEqual(row["notes"], ["PersistentVolumeClaim/cache started empty: backups do not include its data"])
        self.assert_nothing_is_left()

    @proves()
    def test_6_a_removal_ends_the_run(self) -> None:
        run = self.start_drill("shop")
        self.wait_state("starting")
        self.ctl("backup", "drill", "remove", "shop")
        self.assertIn("The drill was removed", run.communicate(timeout=60)[1])
        wait_for(lambda: self.row() == {}, 90, "the drill is gone")
        self.assert_nothing_is_left()
        self.refused("shop has no drill", "backup", "drill", "remove", "shop")

    @proves()
    def test_7_a_copy_that_does_not_fit_is_not_begun(self) -> None:
        live = self.api.get("Pod", "notes-0")["spec"]["nodeName"]
        other = "node-2" if live == "node-1" else "node-1"
        self.kubectl("exec", "notes-0", "--", "truncate", "-s", "100M", "/data/large")
        self.api.create(workload("Deployment", "huge", container(resources={"requests": {"memory": "900Gi"}})))
        self.backup("create")
        self.refused("900.0 GiB in memory: node-.: only .* is free", "backup", "drill", "run", "default/huge")
        volumes = Path(self.cluster.dir, other, "state/kube/volumes")
        self.cluster.in_node(int(other[-1]), "sh", "-c", f"mkdir -p {volumes}; mount -t tmpfs -o size=64m t {volumes}")
        self.refused(rf"of 100.0 MiB on disk and [1-9]\S* .iB in memory: {other}: .*space",  # as measured
                     "backup", "drill", "run", "default/notes", "--node", other)
        self.assert_nothing_is_left()


if __name__ == "__main__":
    main()
