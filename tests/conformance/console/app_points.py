# SPDX-License-Identifier: GPL-3.0-or-later
"""An application's record, objects and data change together, whichever commands follow each other."""
import json
import subprocess
import time
from pathlib import Path
from typing import Any

import sample_images
from definition import DefinitionCase
from ingress_case import IngressCase
from kube_case import IMAGE, container, workload
from qdtest import main, program, proves, wait_for

# It notes a second writer in the volume, however briefly that has run, and takes a second to stop.
DATABASE = ("me=$$(cat /proc/sys/kernel/random/uuid); echo $$me >/data/owner; echo $$KEY >>/data/log; "
            "trap 'sleep 1; grep -qx $$me /data/owner || echo overlap >>/data/log; exit 0' TERM; "
            "sleep 9000 & wait")
SITE = "trap 'exit 0' TERM; echo hello >/tmp/index.html; httpd -p 8080 -h /tmp; sleep 9000 & wait"
FIRST_ROWS = "const all = cluster.on('applications', it => { print(JSON.stringify(it.rows)); all.stop() })"
PASSWORD = "--option", "password=maria:sesame"


def service(script: str, **fields: object) -> dict:
    return {"image": IMAGE, "command": ["sh", "-c", script], "restart": "always", **fields}


class PointsCase(DefinitionCase, IngressCase):
    def setUp(self) -> None:
        super().setUp()
        self.cluster.ctl("ingress", "enable")
        self.cluster.ctl("certificate", "issuer", "cluster")

    def project(self, name: str, key: str = "first", db: str = "db", web: str = "web", **site: object) -> None:
        services = {db: service(DATABASE, environment={"KEY": key}, volumes=["data:/data"]), web: service(SITE, **site)}
        self.file(f"{name}/compose.yaml", json.dumps({"name": name, "services": services, "volumes": {"data": {}}}))

    def deploy(self, name: str, **fields: Any) -> str:
        self.project(name, **fields)
        return self.compose(name, "up")

    def inside(self, name: str, script: str, db: str = "db") -> str:
        self.await_health(name, "healthy")
        return self.cluster.ctl("app", "exec", name, "-s", db, "--", "sh", "-c", script).stdout.strip()

    def starts(self, name: str, db: str = "db") -> list[str]:
        """The key of each start on this data, and each overlap."""
        return self.inside(name, "cat /data/log", db).split()

    def restrict(self, name: str) -> None:
        self.app("domain", "add", name, f"{name}.test", "-s", "web:8080", *PASSWORD)

    def login_of(self, name: str) -> list[bool]:
        routes = json.loads(self.kubectl("-n", name, "get", "ingress", "-o", "json").stdout)["items"]
        return ["quarterdeck/auth-secret" in each["metadata"]["annotations"] for each in routes]

    def said(self, reply: dict) -> str:
        return " ".join([reply.get("message", ""), *reply["warnings"]])


class Data(PointsCase):
    @proves()
    def test_a_renamed_service_is_the_only_writer_also_after_an_undelete(self) -> None:
        self.deploy("one")
        self.deploy("one", db="postgres")
        self.app("rollback", "one")
        self.deploy("one", db="postgres")
        times = [each["time"] for each in self.app("history", "one")["items"]]
        self.app("remove", "one", "--data", "volumes")
        self.app("undelete", "one")
        self.assertEqual(self.starts("one", "postgres"), ["first"] * 5)
        self.assertEqual(sorted(self.pods("one")), ["postgres", "web"])
        self.assertEqual([each["time"] for each in self.app("history", "one")["items"]], times)

    @proves()
    def test_kubectl_gives_a_volume_no_second_writer(self) -> None:
        self.deploy("two")
        replica_set = next(each["metadata"]["name"] for each in self.api.list("ReplicaSet", "two")
                           if each["metadata"]["name"].startswith("db-"))
        for words in (("scale", "deployment/db", "--replicas=2"), ("scale", f"rs/{replica_set}", "--replicas=2"),
                      ("patch", "deployment/db", "--field-manager=quarterdeck", "-p", '{"spec":{"replicas":3}}')):
            self.assertIn("would all write to the volume data", self.kubectl("-n", "two", *words, check=False).stderr)
        self.kubectl("-n", "two", "scale", "deployment/web", "--replicas=2")
        self.kubectl("-n", "two", "delete", "pod", self.pods("two")["db"][0])
        self.assertEqual(self.starts("two"), ["first", "first"])

    @proves()
    def test_data_returns_with_its_secrets(self) -> None:
        self.deploy("keys")
        backup = self.app("backup", "keys")["id"]
        self.app("remove", "keys", "--data", "volumes")
        self.deploy("keys", key="second")
        self.app("undelete", "keys", "--replace")
        self.app("env", "keys", "-s", "db", "MODE=fast")
        self.assertEqual(set(self.starts("keys")), {"first"})

        # The second installation's data has become a point, with its own key.
        point = wait_for(lambda: next((each for each in self.app("timeline", "keys")["items"]
                                       if each["kind"] == "displaced" and each["ways"]), None), 30, "its point")
        self.app("revert", "keys", point["id"], "--what", "both")
        self.assertEqual(set(self.starts("keys")), {"second"})

        # The backup keeps its revision beyond the trash.
        self.cluster.ctl("trash", "empty", "--all", "--yes")
        self.app("remove", "keys", "--data", "volumes")
        self.deploy("keys", key="third")
        self.assertIn("db.env.KEY", self.said(self.app("restore", "keys", backup)))
        self.assertIn("Settings that stay: db.env.KEY", self.deploy("keys", key="third"))
        self.assertEqual(set(self.starts("keys")), {"first"})

    @proves()
    def test_undelete_waits_and_replaces_twice(self) -> None:
        def log() -> list[str]:
            return self.cluster.ctl("app", "exec", "twice", "-s", "db", "--", "cat", "/data/log").stdout.split()
        probe = {"test": ["CMD", "sleep", "3"], "interval": "1s"}
        self.deploy("twice", healthcheck=probe)
        self.app("remove", "twice", "--data", "volumes")
        self.app("undelete", "twice")
        self.assertEqual(self.api.get("Deployment", "web", "twice")["status"].get("readyReplicas"), 1)

        for starts, key in enumerate(("second", "third"), 3):
            self.app("remove", "twice", "--data", "volumes")
            self.deploy("twice", key=key)
            self.refused("Pass --replace", "undelete", "twice")
            self.assertNotIn("other values", self.said(self.app("undelete", "twice", "--replace")))
            self.assertEqual(self.api.get("Deployment", "web", "twice")["status"].get("readyReplicas"), 1)
            self.assertEqual(log(), ["first"] * starts)

        self.project("broken", healthcheck={"test": ["CMD", "false"], "interval": "1s"})
        self.compose("broken", "up", "--wait-timeout", "2", status=1)
        self.app("remove", "broken", "--data", "volumes")
        self.refused("is restored, but does not run.*web", "undelete", "broken", "--timeout", 5)

    @proves()
    def test_an_inconsistent_backup_fails_and_is_restored_only_by_name(self) -> None:
        self.deploy("torn")
        self.deploy("calm")
        self.inside("torn", "echo good >/data/word")
        good = self.app("backup", "torn")["id"]
        self.inside("torn", "echo torn >/data/word; while sleep 0.01; do echo >>/data/busy; done >/dev/null 2>&1 &")
        self.kubectl("-n", "torn", "annotate", "pod", self.pods("torn")["db"][0], "quarterdeck/backup-pause=0s")
        self.refused("is inconsistent", "backup", "torn")
        self.refused("is inconsistent", "update", "torn", "--backup", "web", "--image", f"docker.io/library/{IMAGE}")
        self.assertIn("is inconsistent", self.cluster.ctl("backup", "create", check=False, timeout=300).stderr)
        torn = self.app("backups", "torn")["items"][0]["id"]

        self.assertRegex(self.said(self.app("restore", "torn")), f"backup {good}.*{torn}, is inconsistent")
        self.assertEqual(self.inside("torn", "cat /data/word"), "good")
        self.app("restore", "torn", torn)
        self.assertEqual(self.inside("torn", "cat /data/word"), "torn")
        self.assertIn(f"from the backup {torn}", self.said(self.app("restore", "calm")))  # its own volume is sound

    @proves()
    def test_a_backup_outlasts_ten_revisions(self) -> None:
        self.deploy("ten")
        backup = self.app("backup", "ten")["id"]
        for number in range(11):
            self.deploy("ten", key="second", environment={"NUMBER": str(number)})
        self.assertNotIn(1, [each["revision"] for each in self.app("history", "ten")["items"]])
        self.cluster.ctl("trash", "empty", "--all", "--yes")
        self.app("revert", "ten", backup, "--what", "both")
        self.assertEqual(self.starts("ten"), ["first", "first"])

    @proves()
    def test_a_missing_backup_stops_nothing(self) -> None:
        self.deploy("gone")
        self.project("gone", key="second")
        self.compose("gone", "up", "--backup")
        self.cluster.ctl("backup", "delete", self.app("history", "gone")["items"][0]["backup"], "--yes", timeout=300)
        before = self.pods("gone")
        self.refused("no longer exists", "rollback", "gone", "--restore")
        self.assertEqual((self.pods("gone"), len(self.app("history", "gone")["items"])), (before, 2))


class Record(PointsCase):
    @proves()
    def test_a_restriction_ends_only_by_its_name(self) -> None:
        declared = {"x-quarterdeck-domains": [{"host": "gate.test", "port": 8080}]}
        self.deploy("gate", **declared)
        self.restrict("gate")
        self.assertIn("stays restricted by its password", self.said(self.app("rollback", "gate", 1)))
        self.assertEqual(self.login_of("gate"), [True])
        self.deploy("gate")
        self.assertEqual(self.login_of("gate"), [])
        self.assertIn("keeps its earlier password", self.deploy("gate", **declared))
        self.assertEqual(self.login_of("gate"), [True])

        self.compose("gate", "down", "-v", "--directories")
        self.deploy("gate", **declared)
        self.assertEqual(self.login_of("gate"), [False])
        self.cluster.ctl("trash", "restore", self.app("deleted", "-n", "gate")["items"][0]["id"], "--replace")
        self.assertEqual(self.login_of("gate"), [True])

        self.app("domain", "add", "gate", "gate.test", "--option", "password=")
        self.assertIn("stays without its password", self.said(self.app("rollback", "gate")))
        self.assertEqual(self.login_of("gate"), [False])

    @proves()
    def test_settings_domains_tasks_and_git_follow(self) -> None:
        def tasks() -> dict[str, list[str]]:
            return {each["task"]: each["services"] for each in self.app("tasks", "follow/follow")["items"]}
        self.project("follow")
        files = json.loads(Path(self.cluster.dir, "follow/compose.yaml").read_text())
        repository = self.commit("follow", "compose.yaml", files)
        self.app("follow", "follow/follow", repository, "--schedule", "yearly", "--wait")
        commit = self.app("show", "follow")["git"]["commit"]
        self.assertEqual(len(commit), 40)
        self.restrict("follow")
        self.app("env", "follow", "-s", "web", "MODE=fast")
        self.cluster.ctl("app", "schedule", "follow", "mode", "yearly", "-s", "web", "--", "env")
        self.assertEqual(self.app("show", "follow")["git"]["commit"], commit)

        self.assertIn("front takes over the settings, domains and tasks of web", self.deploy("follow", web="front"))
        self.assertEqual((self.login_of("follow"), tasks()), ([True], {"git": [], "mode": ["front"]}))
        self.assertIn("fast", self.app("trigger", "follow", "mode")["output"])
        self.assertEqual(self.app("show", "follow")["git"]["commit"], "")
        rows = json.loads(self.cluster.ctl("run", "-e", FIRST_ROWS).stdout)
        row = next(each for each in rows if each["key"] == "follow/follow")
        self.assertEqual([row[field] for field in ("revision", "commit", "repository", "restricted", "tasks")],
                         [4, "", repository, ["follow.test"], ["git", "mode"]])
        self.assertIn("does not run: revision 4 runs instead", self.app("trigger", "follow", "git")["output"])
        self.app("rollback", "follow")
        self.assertEqual((self.app("show", "follow")["git"]["commit"], tasks()["mode"]), (commit, ["web"]))

        self.app("remove", "follow")
        wait_for(lambda: not tasks(), 30, "the tasks have ended")
        self.app("undelete", "follow")
        wait_for(lambda: tasks() == {"git": [], "mode": ["web"]}, 30, "the tasks are back")
        self.assertIn("fast", self.app("trigger", "follow", "mode")["output"])

    def push(self, version: str) -> str:
        self.registry.push(sample_images.image("team/app:live", {"v": version.encode()}))
        return f"{self.proxy.host}/team/app:live"

    @proves()
    def test_a_failed_migration_is_followed_by_its_fix_and_a_pull_is_planned(self) -> None:
        log = 'echo "$$0 $$(cat /v)" >>/d/log; '
        common = {"image": self.push("a"), "volumes": ["d:/d"]}
        services = {"migrate": {**common, "command": ["sh", "-c", log + "[ $$(cat /v) != bad ]", "migrate"]},
                    "web": {**common, "command": ["sh", "-c", log + SITE, "web"], "restart": "always",
                            "depends_on": {"migrate": {"condition": "service_completed_successfully"}}}}
        self.file("fix/compose.yaml", json.dumps({"name": "fix", "services": services, "volumes": {"d": {}}}))
        self.compose("fix", "up")
        self.app("autoupdate", "fix", "--no-backup", "--schedule", "yearly")
        self.push("bad")
        self.refused("Rolled back", "trigger", "fix", "update")
        self.push("c")
        self.app("trigger", "fix", "update")
        self.assertEqual(self.inside("fix", "uniq /d/log", "web").splitlines(),
                         ["migrate a", "web a", "migrate bad", "migrate c", "web c"])

        self.push("d")
        self.assertIn("Deployment/web: unchanged", self.compose("fix", "up", "--dry-run"))
        self.compose("fix", "pull")
        self.assertIn("Deployment/web: update", self.compose("fix", "up", "--dry-run"))

    @proves()
    def test_the_cluster_stops_and_removes_in_order_without_its_client(self) -> None:
        check = 'timeout 2 wget -qO/dev/null db:8080 && echo there >>/log/l || echo MISSING >>/log/l'
        worker = service(f"trap 'sleep 2; {check}; exit 0' TERM; sleep 9000 & wait", volumes=["log:/log"],
                         depends_on=["db"])
        self.file("order/compose.yaml", json.dumps(
            {"name": "order", "services": {"db": service(SITE), "web": worker}, "volumes": {"log": {}}}))
        for words in (("app", "stop", "order"), ("compose", "down"), ("app", "remove", "order")):
            self.compose("order", "up")
            with subprocess.Popen([program("qdctl"), "--config", self.config_directory(), *words],
                                  cwd=Path(self.cluster.dir, "order"), stdout=subprocess.DEVNULL) as client:
                self.wait_pods("app.kubernetes.io/component=web", 1, namespace="order",
                               predicate=lambda pod: "deletionTimestamp" in pod["metadata"])
                client.kill()
            wait_for(lambda: not self.api.list("Pod", "order"), 60, f"{words} has ended")
        self.compose("order", "up")
        self.assertEqual(self.inside("order", "cat /log/l", "web").split(), ["there"] * 3)

    @proves()
    def test_an_import_takes_linear_time(self) -> None:
        self.deploy("many")
        self.app("export", "many", directory := Path(self.cluster.dir, "many-files"))
        index = json.loads((directory / "quarterdeck.json").read_text())
        index["settings"]["overrides"] = [{"service": "web", "field": "env", "name": f"V{number}", "value": "x"}
                                          for number in range(4900)]
        (directory / "quarterdeck.json").write_text(json.dumps(index))
        began = time.monotonic()
        for _ in range(2):  # the second also compares each with the stored one
            self.app("import", directory, "--replace")
        self.assertEqual(self.inside("many", "env | grep -c '^V[0-9]'", "web"), "4900")
        self.assertLess(time.monotonic() - began, 170, "one import took longer than this when it was quadratic")


class Combinations(PointsCase):
    def services(self, name: str, *volumes: str, **services: dict) -> None:
        self.file(f"{name}/compose.yaml", json.dumps(
            {"name": name, "services": services, "volumes": {each: {} for each in volumes}}))
        self.compose(name, "up")

    @proves()
    def test_the_printed_undo_of_a_restore_brings_its_secrets_too(self) -> None:
        self.deploy("undo")
        backup = self.app("backup", "undo")["id"]
        self.deploy("undo", key="second")
        undo = self.app("restore", "undo", backup)["undo"].split("qdctl ")[1].split()
        self.cluster.ctl(*undo, timeout=300)
        wait_for(lambda: self.starts("undo") == ["first", "second", "second"], 60, "it runs with its own key")
        self.assertEqual(self.settings("undo"), [])

    @proves()
    def test_data_that_stays_keeps_its_secrets_or_names_them(self) -> None:
        def database(key: str, volume: str) -> dict:
            return service(DATABASE, environment={"KEY": f"{volume}-{key}"}, volumes=[f"{volume}:/data"])
        self.services("part", "a", a=database("first", "a"), b=service(SITE, environment={"KEY": "b-first"}))
        backup = self.app("backup", "part")["id"]
        self.services("part", "a", "b", a=database("second", "a"), b=database("second", "b"))
        self.assertRegex(self.said(self.app("restore", "part", backup)), "written with: a.env.KEY.*stay.*: b.env.KEY")
        self.assertEqual((set(self.starts("part", "a")), set(self.starts("part", "b"))), ({"a-first"}, {"b-second"}))

        self.deploy("kept")
        self.compose("kept", "down")
        self.deploy("kept", key="second")
        self.assertIn("other values of db.env.KEY", self.said(self.app("undelete", "kept", "--replace")))

    @proves()
    def test_an_abort_after_the_switch_leaves_the_data_its_secrets(self) -> None:
        def deploy(key: str) -> None:
            self.services("abort", "a", db=service(
                f"(sleep 5; touch /tmp/ok) & {DATABASE}", environment={"KEY": key}, volumes=["a:/data"],
                healthcheck={"test": ["CMD", "ls", "/tmp/ok"], "interval": "1s", "retries": 60}))
        deploy("first")
        backup = self.app("backup", "abort")["id"]
        deploy("second")
        self.app("restore", "abort", backup, "--no-wait")
        path = "/quarterdeck-deployments/v1/abort/abort"
        self.api.call("PATCH", path, {})
        wait_for(lambda: self.api.call("GET", path)["items"][0]["phase"] == "Failed", 60, "it has ended")
        self.assertEqual(set(self.starts("abort")), {"first"})

    @proves()
    def test_restored_data_brings_the_restriction_of_a_host_that_returns_later(self) -> None:
        declared = {"x-quarterdeck-domains": [{"host": "later.test", "port": 8080}]}
        self.deploy("later", **declared)
        self.restrict("later")
        backup = self.app("backup", "later")["id"]
        self.compose("later", "down", "-v", "--directories")
        self.deploy("later")
        self.app("restore", "later", backup)
        self.deploy("later", **declared)
        self.assertEqual(self.login_of("later"), [True])

    @proves()
    def test_a_restore_stops_no_workload_that_would_lose_its_volumes(self) -> None:
        claim = {"metadata": {"name": "data"},
                 "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}
        main_container = container(env=[{"name": "KEY", "value": "first"}],
                                   volumeMounts=[{"name": "data", "mountPath": "/data"}])
        members = workload("StatefulSet", "set", main_container, volumeClaimTemplates=[claim], serviceName="set",
                           persistentVolumeClaimRetentionPolicy={"whenScaled": "Delete"})
        self.app("follow", "set/set", self.commit("set", "set.yaml", members), "--schedule", "yearly", "--wait")
        backup = self.app("backup", "set")["id"]
        self.app("env", "set", "KEY=second")
        before = self.pods("set")
        self.refused("would delete its volumes", "restore", "set", backup)
        self.assertEqual(self.pods("set"), before)

    @proves()
    def test_a_pruned_revision_is_no_removal(self) -> None:
        for number in range(11):
            extra = {"extra": service(f"{SITE} # extra")} if number < 10 else {}
            self.services("pruned", web=service(SITE, environment={"NUMBER": str(number)}), **extra)
        entry = next(each for each in self.cluster.items("trash", "list") if each["name"] == "pruned/pruned")
        self.cluster.ctl("trash", "restore", entry["id"], "--replace")
        self.assertEqual((self.inside("pruned", "echo $NUMBER", "web"), len(self.pods("pruned"))), ("10", 2))

    @proves()
    def test_a_service_that_got_a_volume_while_stopped_starts_one_writer(self) -> None:
        self.services("wake", "data", web=service(DATABASE, volumes=["data:/data"]))
        self.services("wake", "data", web=service(SITE))
        for words in (("scale", "wake", 3), ("stop", "wake"), ("rollback", "wake", 1)):
            self.app(*words)
        self.assertIn("starts with 1 of its 3 replicas", self.said(self.app("start", "wake")))
        self.assertEqual(len(self.pods("wake")["web"]), 1)

    @proves()
    def test_a_slow_stop_yields_to_the_next_command(self) -> None:
        self.services("slow", web=service("trap '' TERM; sleep 9000", stop_grace_period="1h"))
        with subprocess.Popen([program("qdctl"), "--config", self.config_directory(), "app", "stop", "slow"],
                              stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True) as stopping:
            self.wait_pods("", 1, lambda pod: "deletionTimestamp" in pod["metadata"], "slow")
            self.app("remove", "slow", "--no-wait")
            self.assertIn("another command arrived", stopping.communicate(timeout=60)[1])
        self.kubectl("-n", "slow", "delete", "pods", "--all", "--grace-period=1")

    @proves()
    def test_an_application_may_be_named_by_any_label(self) -> None:
        labelled = workload("Deployment", "labelled")
        labelled["metadata"]["labels"] = {"app": "My_App"}
        self.api.apply(labelled)
        for verb in ("stop", "start", "restart", "remove"):
            self.assertEqual(self.app(verb, "My_App")["warnings"], [])


if __name__ == "__main__":
    main()
