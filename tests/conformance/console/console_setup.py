# SPDX-License-Identifier: GPL-3.0-or-later
"""The built-in templates, Git as a source, and the guided forms for backups and alerts, with their likely mistakes."""
import base64
import json
import os
import re
import ssl
import subprocess
from email.parser import BytesParser
from pathlib import Path

import sample_images
from alert_receivers import Webhooks
from automation_case import WebRequest, WebServer
from console_applications import APPLY, PLAN, fill, select
from console_deploy import DeployCase
from ingress_case import IngressCase
from kube_case import HTTPD, IDLE, IMAGE, KubeCase
from qdtest import SOURCE, main, proves, wait_for

SUBMIT = "click #submitButton"


def choose(title: str) -> list[str]:
    return ["click button Catalogue", f"click #deploy.template.{title}", "await This template"]


def enter(**fields: object) -> list[str]:
    return [act for name, text in fields.items() for act in (f"click #request.{name}", "key Ctrl+A", f"type {text}")]


class Forms(KubeCase, DeployCase):
    @proves("APP30")
    def test_every_template_gives_a_plan(self) -> None:
        acts = ["key N", *choose("Gitea"), SUBMIT, "await Enter a domain for Gitea", "type git.test",
                "await git.test is not in DNS", "click #deploy.acme", "type ann", SUBMIT, "await Enter your email",
                "type @example.test", "picture domain", *PLAN, "await text: Let's Encrypt", "click #deploy.back"]
        for path in sorted(Path(SOURCE, "resources/templates").glob("*.yaml")):
            about = dict(re.findall(r"(?m)^  (title|web): (.+)", path.read_text()))
            acts += [*choose(about["title"]), *(["type site.test"] if "web" in about else []), *PLAN,
                     f"await text: Deploy {path.stem}", "click #deploy.back"]
        self.play(*acts)

    @proves("APP32")
    def test_backups_begin_only_with_a_saved_password_and_a_working_target(self) -> None:
        target, password = Path(self.cluster.dir, "target"), self.files / "kept"
        self.play("go backup", "click #backup.setUp", "await Bucket URL", "type http://127.0.0.1:9/bucket",
                  *enter(s3AccessKeyId="a", s3SecretAccessKey="b"), SUBMIT, "await Save the password first",
                  "click button Save the password…", "await File name", f"type {password}", "key Return",
                  "await Saved /", SUBMIT, "await unreachable", "picture unreachable",
                  "click #request.s3", "key Shift+Tab", "key Down", "picture sftp", "key Down",
                  *enter(directory=target, schedule="soon"), SUBMIT, "await Invalid schedule",
                  *enter(schedule="04:30"), SUBMIT, "await The backup is complete",
                  "click #backup.setUp", f"await Back up to: {target}", SUBMIT, "gone Back up to")
        self.assertEqual([each["state"] for each in self.cluster.items("backup", "list")], ["complete"] * 2)
        self.assertIn("04:30", self.cluster.ctl("backup", "status").stdout)
        self.assertEqual(password.stat().st_mode & 0o777, 0o600)
        self.cluster.ctl("backup", "target", str(target), "--password-file", str(password))

    @proves("APP32")
    def test_a_receiver_stays_only_if_its_test_arrives(self) -> None:
        hooks = self.enterContext(Webhooks())
        hooks.statuses["/typo"] = 404
        start = ["click #alert.setUp", "await Send alerts to"]
        self.play("go alertReceiver", *start, f"type {hooks.url('/lab')}", SUBMIT, "await The receiver accepted",
                  *start, f"type {hooks.url('/typo')}", SUBMIT, "await Cannot send from", "picture refused")
        self.assertEqual([each["name"] for each in self.cluster.items("alert", "receiver", "list")], ["ntfy"])
        self.cluster.ctl("alert", "receiver", "test", "ntfy")

    @proves()
    def test_helms_fields_do_not_overlap_after_the_catalogue(self) -> None:
        self.play("key N", "click button Catalogue", "picture catalogue", "click button Helm", "click #deploy.browse",
                  "click field Its name", "type mine", "await Its name = mine", "picture helm")


class Running(IngressCase, DeployCase):
    NETWORK = "own"

    @classmethod
    def setUpClass(cls) -> None:
        cls.web = WebServer()
        cls.addClassCleanup(cls.web.shutdown)
        cls.FLAGS = ("--host-ports", str(cls.web.server_port))
        super().setUpClass()

    def variable(self, application: str, name: str) -> str:
        shown = json.loads(self.cluster.ctl("app", "show", application, "--reveal", "--json").stdout)
        return next(each["value"] for each in shown["variables"] if each["name"] == name)

    @proves("APP30")
    def test_a_generated_password_lasts_as_long_as_the_data(self) -> None:
        image = sample_images.image("postgres:18", {"/bin/pg_isready": "#!/bin/sh\n"}, {"Cmd": ["sh", "-c", IDLE]})
        self.import_images(image)
        deploy = ["click #applications.deploy", *choose("PostgreSQL")]
        self.play(*deploy, *PLAN, *APPLY)
        password = self.variable("postgresql", "POSTGRES_PASSWORD")
        self.assertRegex(password, "^[0-9a-f]{32}$")
        self.play(*deploy, SUBMIT, "await postgresql/postgresql exists", "click button Cancel",
                  *select("postgresql"), "click #applications.edit",
                  "await #deploy.variable.POSTGRES_PASSWORD", "picture edit", *PLAN, *APPLY)
        self.cluster.ctl("app", "remove", "postgresql", "--yes")
        self.play(*deploy, "click #deploy.compose", "key Ctrl+End", "type # other", SUBMIT, "await postgresql exists",
                  *choose("PostgreSQL"), *PLAN, SUBMIT, "click button Copy password", "await Copied",
                  "click button Close",
                  "key Ctrl+K", "key Ctrl+V", f"await {password}")

    @proves("APP30")
    def test_an_installer_is_behind_a_password_until_that_is_removed(self) -> None:
        config = {"Cmd": ["sh", "-c", HTTPD.replace("8080", "3001")]}
        self.import_images(sample_images.image("louislam/uptime-kuma:2", config=config))
        console = self.console(
            ["go applications", "click #applications.deploy", *choose("Uptime Kuma"), "type up.test", "picture guarded",
             *PLAN, SUBMIT, "click button Copy password", "click button Close", "key Ctrl+K", "key Ctrl+V",
             "picture copied"], "--config", f"{self.cluster.dir}/console", "--profile", "local")
        console.finish()
        password = re.search(r"= ([0-9a-f]{32})", console.text("copied"))[1]
        login = {"Authorization": "Basic " + base64.b64encode(f"admin:{password}".encode()).decode()}
        tls = ssl.create_default_context(cadata=self.cluster.ctl("certificate", "ca").stdout)
        self.assertEqual([self.fetch("up.test", headers=each, tls=tls).code for each in ({}, login)], [401, 200])
        self.play(*select("uptime-kuma"), "click #applications.edit", "click button Copy password",
                  "click button Remove", *PLAN, *APPLY, "key Ctrl+K", "key Ctrl+V", f"await = {password}")
        wait_for(lambda: self.fetch("up.test", tls=tls).code == 200, 15, "the site is open")

    def serve_git(self, request: WebRequest) -> tuple[dict, bytes]:
        path, _, query = request.path.partition("?")
        variables = {"GIT_PROJECT_ROOT": str(self.files), "GIT_HTTP_EXPORT_ALL": "1", "PATH_INFO": path,
                     "QUERY_STRING": query, "REQUEST_METHOD": request.command, "PATH": os.environ["PATH"],
                     "CONTENT_TYPE": request.headers.get("Content-Type", "")}
        output = subprocess.check_output(["git", "http-backend"], input=request.body, env=variables)
        head, _, body = output.partition(b"\r\n\r\n")
        return dict(BytesParser().parsebytes(head)), body

    @proves("APP31")
    def test_git_deploys_a_new_application_and_replaces_none(self) -> None:
        (self.files / "Shop").mkdir()
        (self.files / "Shop/compose.yaml").write_text(json.dumps({"services": {"web": {
            "image": IMAGE, "command": ["sh", "-c", IDLE], "restart": "always", "environment": ["WORD=${WORD:?}"]}}}))
        subprocess.run("git init -q && git add . && git -c user.name=t -c user.email=t@example.org commit -qm one",
                       shell=True, cwd=self.files / "Shop", check=True)
        self.web.routes["Shop"] = self.serve_git
        start = ["click #applications.deploy", "click button Git", f"type {self.web.url}/Shop"]
        self.play(*start, SUBMIT, "await #deploy.error", "await WORD is required", "picture git")
        self.assertEqual(self.cluster.items("automation", "list"), [])
        self.play(*start, *fill(secrets="WORD=sesame"), SUBMIT, "await #application.page",
                  "click #application.page.closeDetails", *start, SUBMIT, "await shop/shop exists")
        self.assertEqual(self.variable("shop", "WORD"), "sesame")
        self.assertEqual(len(self.cluster.items("automation", "list")), 1)


if __name__ == "__main__":
    main()
