# SPDX-License-Identifier: GPL-3.0-or-later
"""An application has one definition, whichever way it is deployed or changed."""
import json
import shutil
import subprocess
from pathlib import Path

import app
from console import ConsoleCase
from console_applications import APPLY, PLAN, deploy, fill, select
from kube_case import HTTPD, IDLE, IMAGE, manifest
from qdtest import main, program, proves, wait_for

WEB = {"image": IMAGE, "command": ["sh", "-c", HTTPD], "restart": "always", "environment": {"KEY": "${KEY:-}"}}


class DefinitionCase(app.SourcesCase):
    def write(self, name: str, **services: dict) -> str:
        return self.file(f"{name}/compose.yaml", json.dumps({"name": name, "services": services}))

    def compose(self, name: str, *words: str, status: int = 0) -> str:
        return self.run_in(name, "compose", *words, status=status)

    def run_in(self, name: str, *words: str, status: int = 0) -> str:
        run = subprocess.run([program("qdctl"), "--config", self.config_directory(), *words], text=True,
                             cwd=Path(self.cluster.dir, name), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                             stderr=subprocess.STDOUT, timeout=400)
        self.assertEqual(run.returncode, status, run.stdout)
        return run.stdout

    def state(self, name: str) -> dict[str, object]:
        """All that is deployed, except for the service `other`."""
        listed = json.loads(self.kubectl("-n", name, "get", "deploy,svc,secret,ingress,pod", "-o", "json",
                                         "-l", f"app.kubernetes.io/instance={name}").stdout)["items"]
        return {f"{each['kind']}/{each['metadata']['name']}": (
                    each["metadata"]["uid"], each.get("spec"), each.get("data"),
                    each["metadata"].get("annotations", {}).get("quarterdeck/timeout"))
                for each in listed
                if not each["metadata"]["name"].startswith("other") and "deletionTimestamp" not in each["metadata"]}

    def settings(self, name: str) -> list[str]:
        return [each["id"] for each in self.app("show", name)["settings"]]


class Settings(DefinitionCase):
    @proves("APP34")
    def test_settings_outlast_down_and_travel_in_an_export(self) -> None:
        self.write("keep", web={**WEB, "volumes": ["./conf:/conf:ro"]}, tool={**WEB, "profiles": ["x"]})
        self.file("keep/.env", "\ufeffKEY=sesame\r\n")
        self.file("keep/conf/a", "text")
        self.compose("keep", "up", "tool")
        self.assertIn("web: new service", self.compose("keep", "up"))
        self.assertEqual(sorted(self.pods("keep")), ["tool", "web"])
        self.refused("TCP port", "domain", "add", "keep", "keep.test")
        self.refused("Unknown option", "domain", "add", "keep", "keep.test", "-s", "web:8080", "--option", "a=1")
        added = self.app("domain", "add", "keep", "keep.test", "-s", "web:8080", "--option", "timeout=10m")
        self.assertIn("qdctl ingress enable", " ".join(added["warnings"]))
        self.app("env", "keep", "-s", "web", "MODE=fast")
        self.app("scale", "keep", 2, "-s", "web")
        expected = ["domain.keep.test", "web.env.MODE", "web.replicas"]
        for words in ("down", "down", "up tool", "up"):
            said = self.compose("keep", *words.split())
        self.assertIn("Settings that stay: web.env.MODE, web.replicas", said)
        self.assertEqual((self.settings("keep"), len(self.pods("keep")["web"])), (expected, 2))
        self.assertEqual(self.state("keep")["Ingress/keep-https"][-1], "10m")

        shutil.rmtree(Path(self.cluster.dir, "keep"))
        exported = f"{self.cluster.dir}/exported"
        self.app("export", "keep", exported)
        self.assertEqual([Path(exported, name).stat().st_mode & 0o077 for name in (".", "quarterdeck.json")], [0, 0])
        self.refused("--replace", "import", exported)
        self.refused("Available: domain.keep.test", "reset", "keep", "web.typo")
        self.app("reset", "keep", "web.replicas", "web.env.MODE")
        self.app("domain", "remove", "keep", "keep.test")
        self.assertEqual((self.settings("keep"), self.sh("keep", "echo $KEY$MODE")), ([], "sesame"))
        self.assertEqual(self.api.get("Deployment", "web", "keep")["spec"]["replicas"], 1)
        self.app("import", exported, "-n", "copy")
        self.assertEqual(self.settings("copy/keep"), expected)
        self.assertEqual(self.sh("copy/keep", "echo $KEY $MODE $(cat /conf/a)"), "sesame fast text")

    @proves()
    def test_a_rollback_restores_writable_configuration_and_keeps_data(self) -> None:
        self.write("typo", web={**WEB, "command": ["sh", "-c", f"! grep -r typo /one.conf /conf || exit 3; {IDLE}"],
                                "volumes": ["./one.conf:/one.conf", "./conf:/conf"]})
        self.file("typo/one.conf", "first")
        self.file("typo/conf/db", "")
        self.compose("typo", "up")
        self.sh("typo", "printf +row >/conf/db")
        self.file("typo/one.conf", "typo")
        self.file("typo/conf/new", "typo")
        for _ in range(2):
            self.assertIn("Rolled back", self.compose("typo", "up", "--rollback", status=1))
            self.assertEqual(self.sh("typo", "cat /one.conf /conf/*"), "first+row")
        self.file("typo/one.conf", "second")
        self.file("typo/conf/new", "+new")
        self.assertNotIn("its own version", self.compose("typo", "up"))
        self.assertEqual(self.sh("typo", "cat /one.conf /conf/*"), "second+row+new")
        self.app("rollback", "typo")
        self.assertEqual(self.sh("typo", "cat /one.conf /conf/*"), "first+row")
        self.compose("typo", "up")
        self.assertEqual(self.sh("typo", "cat /one.conf /conf/*"), "second+row+new")

    @proves()
    def test_settings_stay_with_kept_data_until_their_source_changes(self) -> None:
        web = {**WEB, "volumes": ["./media:/media:ro"]}
        self.write("parts", web=web, db=WEB)
        media = Path(self.file("parts/media/film", "x" * 2**20))
        self.compose("parts", "up")
        self.app("env", "parts", "-s", "web", "KEY=set", "MODE=fast")
        self.compose("parts", "down", "-v")
        self.write("parts", web={**web, "environment": {"KEY": "edited"}}, db=WEB)
        media.rename(media.with_name(".gitkeep"))
        self.compose("parts", "up", "db")
        self.assertIn("web.env.KEY ends", self.compose("parts", "up"))
        self.assertEqual(self.sh("parts", "echo $KEY $MODE /media/*"), "edited fast /media/film")
        self.assertIsNone(self.api.get("Secret", "quarterdeck.parts.settings", "parts"))

    @proves()
    def test_a_backup_precedes_the_upload(self) -> None:
        self.write("large", web={**WEB, "volumes": ["./data:/data"]})
        self.file("large/data/padding", "x" * 2**20)
        self.file("large/data/page", "old")
        self.compose("large", "up")
        self.file("large/data/page", "newer")
        self.assertIn("Backup: ", self.compose("large", "up", "--backup"))
        self.assertEqual(self.sh("large", "cat /data/page"), "newer")
        self.app("restore", "large")
        self.assertEqual(self.sh("large", "cat /data/page"), "old")


class Pairs(DefinitionCase, ConsoleCase):
    """Each `deploy_by` gives web a password and two domains. Each `change_by` only sets WORD in `other`."""
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.cluster.ctl("ingress", "enable")
        cls.cluster.ctl("certificate", "issuer", "cluster")

    def play(self, *acts: str) -> None:
        console = self.console(["await text: live", "go applications", *acts],
                               "--config", self.config_directory(), "--profile", "local")
        console.process.wait(400)
        console.finish()
        self.assertNotIn("qrc:", console.said())

    def services(self, word: str = "${WORD:-old}") -> dict[str, dict]:
        return {"web": {**WEB, **self.declared}, "other": {"image": IMAGE, "scale": 0, "environment": {"WORD": word}}}

    def script(self, name: str, **request: object) -> None:
        request["file"] = self.write(name, **self.services())
        self.run_in(name, "run", "--allow-read=.", "-e", f"cluster.compose.up({json.dumps(request)})")

    def follow(self, name: str, services: dict, *options: str) -> None:
        url = self.commit(name, "compose.yaml", {"services": services})
        is_new = not self.followers(name)
        if is_new:
            self.app("follow", "--wait", f"{name}/{name}", url, "--schedule=2099-01-01", *options)
        self.assertEqual(self.pull(name, starts=not is_new), "")

    def set_on_page(self, name: str, service: str, variable: str, value: str, *first: str) -> None:
        self.play(*select(name), "key Return", "await #application.page", *first, "key 5",
                  f"click #application.addVariable.{service}", f"await Variable in {service}", f"type {variable}",
                  "key Return", f"type {value}", "key Return", f"await {service}.env.{variable}", "gone Working…",
                  "picture settings")
        wait_for(lambda: not self.app("show", name)["deployment"]["running"], 120, "the deployment ends")

    def deploy_by_dialog(self, name: str) -> None:
        self.play(*deploy("Compose", file=self.write(name, **self.services()), service="web:8080",
                          domain=f"a.{name}.test b.{name}.test"), "await #deploy.variable.KEY",
                  *fill(**{"variable.KEY": "sesame"}), *PLAN, "await new domain", "picture first", *APPLY)

    def deploy_by_qdctl(self, name: str, key: str = "sesame") -> None:
        self.write(name, **self.services())
        self.file(f"{name}/.env", f"KEY={key}")
        self.compose(name, "up")
        for host in "ab":
            self.app("domain", "add", name, f"{host}.{name}.test", "-s", "web:8080", "--option", "timeout=5m")

    def deploy_by_page(self, name: str) -> None:
        self.deploy_by_qdctl(name, "placeholder")
        self.set_on_page(name, "web", "KEY", "sesame", "click #application.scale.web", "await Replicas", "type 2",
                         "key Return", "await 2 of 2 ready", "gone Working…")

    def deploy_by_script(self, name: str) -> None:
        self.variables = {"KEY": "sesame"}
        self.script(name, variables=self.variables,
                    domains=[{"domain": f"{host}.{name}.test", "service": "web:8080"} for host in "ab"])

    def deploy_by_git(self, name: str) -> None:
        self.declared = {"x-quarterdeck-domains": [{"host": f"{host}.{name}.test", "port": 8080} for host in "ab"]}
        self.api.create(manifest("Namespace", name))
        self.api.create(manifest("Secret", "values", namespace=name, stringData={"KEY": "sesame"}))
        self.follow(name, self.services(), "--secret=values")

    def change_by_dialog(self, name: str) -> None:
        shutil.rmtree(Path(self.cluster.dir, name), ignore_errors=True)  # as on another computer
        self.play(*select(name), "click #applications.edit", "await #deploy.variable.WORD", "picture edit",
                  *fill(**{"variable.WORD": "new"}), *PLAN, "await WORD changes", "picture plan", *APPLY)

    def change_by_qdctl(self, name: str) -> None:
        self.write(name, **self.services("new"))
        self.assertIn("other: WORD changes", self.compose(name, "up"))

    def change_by_page(self, name: str) -> None:
        self.set_on_page(name, "other", "WORD", "new")

    def change_by_script(self, name: str) -> None:
        self.script(name, variables={**self.variables, "WORD": "new"})

    def change_by_git(self, name: str) -> None:
        self.follow(name, self.services("new"))

    def check(self, first: str, second: str) -> None:
        name = f"{first}-{second}"
        self.declared, self.variables = {}, {}
        self.addCleanup(self.cluster.ctl, "app", "remove", name, "--no-wait", check=False)
        getattr(self, f"deploy_by_{first}")(name)
        before = self.state(name)
        self.assertEqual(sum(key.startswith("Ingress/") for key in before), 2)
        getattr(self, f"change_by_{second}")(name)
        self.assertEqual(self.state(name), before)
        self.assertEqual({each["name"]: each["value"] for each in self.app("env", name, "--reveal")["items"]},
                         {"KEY": "sesame", "WORD": "new"})


WAYS = ("dialog", "page", "qdctl", "script", "git")
for pair in ((first, second) for first in WAYS for second in WAYS):
    setattr(Pairs, "test_%s_then_%s" % pair, lambda self, pair=pair: self.check(*pair))

if __name__ == "__main__":
    main()
