# SPDX-License-Identifier: GPL-3.0-or-later
"""`qdctl app`, with real containers, a registry and a Git repository."""
import json
from pathlib import Path
from typing import Any

from kube_case import IDLE, IMAGE, KubeCase, container, workload
from qdtest import main, proves, wait_for

SERVER = {"image": IMAGE, "command": ["sh", "-c", IDLE], "restart": "always"}


class AppCase(KubeCase):
    NETWORK = "own"
    user: tuple[str, ...] = ()

    def app(self, *words: object) -> Any:
        return json.loads(self.cluster.ctl("app", *map(str, words), *self.user, "--json", timeout=300).stdout)

    def refused(self, pattern: str, *words: object) -> None:
        run = self.cluster.ctl("app", *map(str, words), *self.user, check=False, timeout=300)
        self.assertNotEqual(run.returncode, 0, run.stdout)
        self.assertRegex(run.stderr + run.stdout, pattern)

    def file(self, name: str, text: str) -> str:
        path = Path(self.cluster.dir, name)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return str(path)

    def up(self, name: str, **services: dict) -> None:
        project = json.dumps({"services": services, "volumes": {"one": {}, "two": {}}})
        self.cluster.ctl("compose", "-f", self.file(f"{name}/compose.yaml", project), "up", timeout=300)

    def pods(self, name: str) -> dict[str, list[str]]:
        return {each["name"]: [pod["name"] for pod in each["pods"]] for each in self.app("show", name)["services"]}

    def sh(self, name: str, script: str) -> str:
        return self.kubectl("exec", "-n", name, self.pods(name)["web"][0], "--", "sh", "-c", script).stdout.strip()

    def await_health(self, name: str, health: str) -> None:
        wait_for(lambda: any(name in (each["name"], each["key"]) and each["health"] == health
                             for each in self.app("list")["items"]), 120, f"{name} is {health}")


class Running(AppCase):
    @proves()
    def test_a_project_is_shown_scaled_stopped_and_started(self) -> None:
        self.up("shop", web={**SERVER, "environment": {"KEY": "sesame"}}, db={**SERVER, "volumes": ["one:/data"]})
        shown = self.cluster.ctl("app", "show", "shop").stdout
        self.assertRegex(shown, r"(?s)Health: +healthy.*web +KEY +\*{8}.*one +ready.*node-1")
        self.assertNotIn("sesame", shown + json.dumps(self.app("show", "shop")))
        self.assertEqual([each["value"] for each in self.app("env", "shop", "--reveal")["items"]], ["sesame"])
        self.refused("Choose one service: db, web", "scale", "shop", 2)
        self.refused("would all write to the volume one", "scale", "shop", 2, "-s", "db")
        self.refused("Invalid replicas", "scale", "shop", "two", "-s", "web")
        self.refused("Available: db, web", "stop", "shop", "wbe")
        self.refused("Unknown application", "stop", "default/shop")
        self.app("scale", "shop", 2, "-s", "web", "--no-wait")
        for _ in range(2):
            self.app("stop", "shop")
        self.await_health("shop", "stopped")
        self.app("start", "shop")
        before = self.pods("shop")
        self.assertEqual((len(before["web"]), len(before["db"])), (2, 1))
        self.app("restart", "shop", "db")
        after = self.pods("shop")
        self.assertEqual(after["web"], before["web"])
        self.assertNotEqual(after["db"], before["db"])

    @proves()
    def test_other_kinds_stop_and_a_suspended_schedule_stays_so(self) -> None:
        labels = {"app": "tools"}
        self.api.create(workload("DaemonSet", "tools"))
        job = {"spec": {"template": {"spec": {"restartPolicy": "Never", "containers": [container()]}}}}
        path = "/apis/batch/v1/namespaces/default/cronjobs"
        for name in ("active", "paused"):
            self.api.call("POST", path, {"metadata": {"name": name, "labels": labels}, "spec": {
                "schedule": "0 0 29 2 *", "suspend": name == "paused", "jobTemplate": job}})
        self.await_health("tools", "healthy")
        for verb, pods, suspended in (("stop", 0, [True, True]), ("start", 1, [False, True])):
            self.app(verb, "tools")
            self.assertEqual(len(self.pods("tools")["tools"]), pods)
            self.assertEqual([each["spec"]["suspend"] for each in self.api.call("GET", path)["items"]], suspended)


class Changes(AppCase):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        password = Path(cls.cluster.dir, "password")
        password.write_text("correct horse battery")
        cls.cluster.ctl("backup", "target", f"{cls.cluster.dir}/backups", "--password-file", str(password), timeout=300)

    @proves()
    def test_data_comes_back_from_a_backup_and_from_the_trash(self) -> None:
        self.up("wiki", web={**SERVER, "volumes": ["one:/one", "two:/two"]})
        self.up("neighbour", web={**SERVER, "volumes": ["one:/one"]})
        self.refused("has no backup", "restore", "wiki")
        self.sh("wiki", "echo old | tee /one/f /two/f")
        saved = self.app("backup", "wiki")["id"]
        row = self.cluster.items("backup", "list")[-1]
        self.assertEqual((row["id"], row["state"], sorted(row["volumes"])), (saved, "partial", ["wiki/one", "wiki/two"]))
        self.assertTrue(self.app("show", "wiki")["volumes"][0]["lastBackup"])
        self.sh("wiki", "echo new | tee /one/f /two/f")
        self.app("restore", "wiki")
        self.assertEqual(self.sh("wiki", "cat /one/f /two/f"), "old\nold")
        wait_for(lambda: sum(each["name"].startswith("wiki/") for each in self.cluster.items("trash", "list")) == 2,
                 60, "the replaced data is in the trash")
        self.app("remove", "wiki", "--data", "volumes")
        self.refused("Unknown application", "show", "wiki")
        self.app("undelete", "wiki")
        self.await_health("wiki", "healthy")
        self.assertEqual(self.sh("wiki", "cat /one/f"), "old")

    @proves()
    def test_an_application_without_volumes_comes_back(self) -> None:
        self.up("plain", web={**SERVER, "environment": {"KEY": "sesame"}})
        self.app("remove", "plain")
        self.assertEqual([each["name"] for each in self.app("deleted", "-n", "plain")["items"]], ["plain/plain"])
        self.app("undelete", "plain")
        self.await_health("plain", "healthy")
        self.assertEqual(self.sh("plain", "echo $KEY"), "sesame")
        self.assertEqual(len(self.app("history", "plain")["items"]), 1)


if __name__ == "__main__":
    main()
