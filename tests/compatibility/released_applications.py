# SPDX-License-Identifier: GPL-3.0-or-later
"""Compose projects, moved tags and --drive files of d7ef3b7e keep working, and so does a worker of baea79e2 that
survives a restore (docs/compatibility.md)."""
import json
import subprocess
import sys
import unittest.mock
from pathlib import Path

import sample_images
from baseline import released_builds
from kube_case import IDLE, IMAGE, container, workload
from qdtest import SOURCE, main

sys.path += [f"{SOURCE}/tests/conformance/{area}" for area in ("console", "operations")]
from compose import ComposeCase  # noqa: E402
from console import ConsoleCase  # noqa: E402
from deployments import DeploymentCase, web  # noqa: E402
from survivors import SurvivorCase  # noqa: E402

SWITCH = "quarterdeck/docker-defaults"
WEB = {"image": "sick", "ports": ["8081:80"], "volumes": ["./web.conf:/web.conf"], "devices": ["/dev/absent"],
       "labels": {"traefik.http.routers.a.rule": "Host(`shop.test`)"}, "lables": ["typo"]}
WATCHER = {"image": IMAGE, "scale": 0, "volumes": ["/absent/docker.sock:/docker.sock:ro"]}
PLAN = ["click button Show plan", "await Review the plan", "click button Apply"]
APPLY = [*PLAN, "await All steps are complete", "click button Close"]


def fill(**fields: object) -> list[str]:
    return [act for name, text in fields.items() for act in (f"click #deploy.{name}", "key Ctrl+A", f"type {text}")]


def deploy(source: str, **fields: object) -> list[str]:
    return ["click button Deploy…", f"click button {source}", *fill(**fields)]


class ReleasedApplications(ComposeCase, ConsoleCase):
    def setUp(self) -> None:
        self.kubectl("annotate", "namespace", "kube-system", f"{SWITCH}-", "quarterdeck/published-ports-",
                     "quarterdeck/network-isolation-")  # as after an upgrade

    def play(self, *acts: str, exact: bool = False) -> None:
        console = self.console(["await text: live", "go applications", "await Filter applications", *acts],
                               "--config", self.config_directory(), "--profile", "local", exact=exact)
        console.finish()
        self.assertNotIn("qrc:", console.said())

    def invite(self, namespace: str) -> tuple[str, str]:
        invited = self.cluster.ctl("access", "invite", namespace, "--role", "operator", "--namespace", namespace)
        self.write({"kubeconfig": invited.stdout})
        return "--kubeconfig", "kubeconfig"

    def test_a_project_keeps_its_defaults(self) -> None:
        self.import_images(sample_images.image(
            "sick:latest", {}, {"Cmd": ["sh", "-c", IDLE], "Healthcheck": {"Test": ["CMD", "false"]}}))
        project = {"services": {"web": dict(WEB), "watcher": WATCHER}}
        self.write({"compose.yaml": json.dumps(project), "web.conf": "one"})
        directory = Path(self.cluster.dir, "shop")
        subprocess.run([released_builds.require("d7ef3b7e") / "bin/qdctl", "--config", self.config_directory(),
                        "compose", "up"], cwd=directory, check=True, capture_output=True, timeout=180)
        said = self.compose("up")
        for text in ("lables is not supported", "needs Docker on the node", "Traefik does not read",
                     "x-quarterdeck-docker-defaults"):
            self.assertIn(text, said)
        self.assertNotIn("quarterdeck/published",
                         self.api.get("Service", "web-published", "shop")["metadata"]["annotations"])
        self.assertEqual(len(self.api.list("ReplicaSet", "shop")), 2)
        self.write({"web.conf": "two"})
        self.compose("up", "--wait-timeout", "60")
        self.assertEqual(self.in_web("cat /web.conf"), "two")
        self.play(*deploy("Compose", file=directory), *APPLY)
        self.assertEqual(self.kubectl("-n", "shop", "get", "ingress,pvc", "-o", "name").stdout, "")
        self.assertNotIn("kind: Ingress", self.compose("config"))
        script = f"print(JSON.stringify(cluster.compose.up({json.dumps({'file': str(directory), 'plan': True})})))"
        self.assertIn("lables is not", self.cluster.ctl("run", "--allow-read", str(directory), "-e", script).stdout)
        self.compose("-p", "another", "up", "--dry-run")
        self.write({"opt.yaml": "x-quarterdeck-docker-defaults: true"})
        self.assertIn("Unknown key", self.compose("-f", "compose.yaml", "-f", "opt.yaml", "up", status=1))
        self.assertIn("lables is not supported", self.compose(*self.invite("shop"), "build"))
        self.kubectl("annotate", "namespace", "kube-system", f"{SWITCH}=on")
        self.assertIn("Unknown key", self.compose("up", status=1))

    def test_a_variable_in_a_command_restarts_nothing(self) -> None:
        common = {"image": IMAGE, "command": ["sh", "-c", IDLE, "${PW}"], "labels": ["token=${PW}"]}
        self.write({"words/.env": "PW='a $(b) $$'", "words/compose.yaml": json.dumps({"services": {
            "a": {**common, "healthcheck": {"test": ["CMD", "echo", "${PW}"]}},
            "b": {**common, "healthcheck": {"test": "echo '${PW}'"}}}})})
        subprocess.run([released_builds.require("baea79e2") / "bin/qdctl", "--config", self.config_directory(),
                        "compose", "up"], cwd=f"{self.cluster.dir}/shop/words", check=True, capture_output=True,
                       timeout=180)
        self.assertIn("Viewers can read", self.compose("-f", "words/compose.yaml", "up"))
        self.assertEqual(len(self.api.list("ReplicaSet", "words")), 2)

    def test_the_new_project_of_a_confined_user_has_the_same_defaults_for_an_admin(self) -> None:
        project = {"name": "team", "services": {"web": {"image": IMAGE, "scale": 0}}}
        self.write({"compose.yaml": json.dumps(project)})
        self.compose(*self.invite("team"), "up")
        self.write({"compose.yaml": json.dumps({**project, "typo": 1})})
        self.assertIn("Unknown key", self.compose("up", status=1))

    def test_a_drive_file_replaces_variables_and_stays_in_the_list(self) -> None:
        self.play(*deploy("Form", name="site", image=IMAGE, replicas=0, variables="A=1", secrets="OLD=1"), *APPLY,
                  "await Details of site", "await #applications.filter", "click button Edit…",
                  *fill(secrets="NEW=2", variables="B=2"), "key Return", "type C=3", *APPLY)
        [site] = self.api.get("Deployment", "site")["spec"]["template"]["spec"]["containers"]
        self.assertEqual([each["name"] for each in site["env"]], ["B", "C"])
        self.assertEqual(list(self.api.get("Secret", "site")["data"]), ["NEW"])

    def test_a_drive_file_gets_no_rollback_and_can_cancel(self) -> None:
        def job(script: str) -> list[str]:
            self.write({script: json.dumps(workload("Job", "once", container(script=script), backoffLimit=0))})
            return deploy("Manifests", name="batch", file=Path(self.cluster.dir, "shop", script))
        self.play(*job("true"), *APPLY, *job("exit 7"), *PLAN, "await exited with code 7", "click button Close",
                  "await Failing, batch", *job("sleep 1000"), *PLAN, "await Applying the plan", "click button Cancel",
                  "gone Applying the plan")

    def test_a_drive_file_finds_the_url_among_the_details(self) -> None:
        self.console(["await text: live", "go applications", "await Failing, billing",
                      "await worker exited with code 1", "key Down", "key End",
                      "await button: https://shop.example.org"], "--demo", "--profile", "harbour", exact=False).finish()

    def test_stable_names_work_from_the_page(self) -> None:
        self.console(["await text: live", "go applications", "await Down, billing", "key /", "type name=api shop",
                      "key Return", "key Home", "await Service/api", "key Return", "await #application.page",
                      "click #applications.revisions", "await Select a revision", "key Escape",
                      "gone Select a revision", "click #applications.deploy", "await Show plan"],
                     "--demo", "--profile", "harbour").finish()

    def test_a_drive_file_finds_the_history_and_the_backups(self) -> None:
        self.console(["await text: live", "go applications", "await Failing, billing", "key /", "type name=web shop",
                      "key Return", "key Home", "await Service/web", "key Return", "click button Restore…",
                      "await complete · uploads", "await The old data goes to the trash", "click button Cancel",
                      "click button History", "await Revision 2", "click button Roll back…",
                      "await Select a revision"], "--demo", "--profile", "harbour", exact=False).finish()

    def test_a_stable_name_reaches_an_advanced_field(self) -> None:
        self.play("go automations", "click button New automation", "await More options", "click #request.arguments",
                  "gone More options", exact=True)


class MovedTags(DeploymentCase):
    def test_a_restart_follows_the_tag(self) -> None:
        registry = self.registry()

        def push(text: str) -> str:
            return registry.push(sample_images.image("moving:1", {"/text": text}))

        def text_after(command: str) -> str:
            before = self.pod()["metadata"]["uid"]
            self.kubectl("-n", self.ns, *command.split())
            self.wait_pods("app=web", 1, lambda pod: pod["metadata"]["uid"] != before, self.ns)
            return self.shell("cat /text")
        image = push("one")
        self.deploy(web(image=image, imagePullPolicy="Always"))
        push("two")
        self.assertEqual(text_after("delete pods --all"), "two")
        self.deploy({"revision": 1})
        self.assertEqual(text_after("delete pods --all"), "one")
        self.assertEqual(text_after("rollout restart deploy/web"), "two")
        for text, command in (("three", "rollout restart deploy/web"), ("four", "delete pods --all")):
            self.deploy(web(image=image, imagePullPolicy="IfNotPresent", env=[{"name": text, "value": "1"}]))
            self.import_images(sample_images.image(image, {"/text": text}))
            self.assertEqual(text_after(command), text)


class SurvivingWorker(SurvivorCase):
    @classmethod
    def setUpClass(cls) -> None:
        with unittest.mock.patch("qdtest.BUILD", str(released_builds.require("baea79e2"))):
            super().setUpClass()

    def test_it_is_adopted_with_its_data(self) -> None:
        self.assertIn("the worker node-2 still runs", self.replace_voter())
        self.await_note("db", "new")
        self.await_note("cache", "new")
        self.assert_never_restored()
        self.await_offers()  # it cannot list the volume that the backup lacks


if __name__ == "__main__":
    main()
