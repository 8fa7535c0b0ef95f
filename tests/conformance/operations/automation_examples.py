# SPDX-License-Identifier: GPL-3.0-or-later
"""The four example automations, with no client connected, and with the leader killed while they run."""
import json
import os
import subprocess
import tempfile
import threading
from email.parser import BytesParser
from pathlib import Path

from automation_case import AutomationCase
from qdctl_case import DONE
from qdtest import SOURCE, main, proves, wait_for

EXAMPLES = Path(SOURCE, "resources/scripts/examples")
GIT_LOGIN = "Basic cm9ib3Q6Z2l0LXBhc3N3b3Jk"  # robot:git-password


def deployment(name):
    """No node has the image, so its rollout never ends."""
    pod = {"metadata": {"labels": {"app": name}},
           "spec": {"containers": [{"name": "main", "image": "absent", "imagePullPolicy": "Never"}]}}
    return {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name},
            "spec": {"selector": {"matchLabels": {"app": name}}, "template": pod}}


class Examples(AutomationCase):
    def example(self, name, file, *options):
        self.expect(DONE, "automation", "create", name, EXAMPLES / file, *options)

    def field(self, kind, name, path):
        return self.ctl("run", "-e", f'print(cluster.kube.get("{kind}", "{name}").{path})').stdout.strip()

    def commit(self, mode):
        Path(self.repository, "production").mkdir(exist_ok=True)
        Path(self.repository, "production/settings.yaml").write_text(
            f"\ufeffapiVersion: v1\r\nkind: ConfigMap\r\nmetadata: {{name: settings}}\r\ndata: {{mode: {mode}}}\r\n")
        subprocess.run("git init -q && git add . && git -c user.name=t -c user.email=t@example.org commit -qm change",
                       shell=True, cwd=self.repository, check=True)

    def serve_git(self, request):
        if request.headers.get("Authorization") != GIT_LOGIN:
            return {"Status": "403"}, b""
        path, _, query = request.path.removeprefix("/site.git").partition("?")
        variables = {"GIT_PROJECT_ROOT": self.repository, "GIT_HTTP_EXPORT_ALL": "1", "PATH_INFO": "/.git" + path,
                     "QUERY_STRING": query, "REQUEST_METHOD": request.command, "PATH": os.environ["PATH"],
                     "CONTENT_TYPE": request.headers.get("Content-Type", "")}
        head, _, body = subprocess.check_output(["git", "http-backend"], input=request.body,
                                                env=variables).partition(b"\r\n\r\n")
        return dict(BytesParser().parsebytes(head)), body

    def queue(self, messages):
        self.web.routes["queue"] = lambda _: ({}, json.dumps({"messages": messages}).encode())

    def alerts(self, status):
        return [each for body in self.web.bodies("/alerts") for each in json.loads(body)["alerts"]
                if (each["rule"], each["status"], each["changed"]) == ("Deployment stalled", status, True)]

    @proves()
    def test_they_work_before_and_after_the_leader_is_killed(self):
        allow = ("--allow-net", self.web.host)
        self.repository = self.folder()
        self.commit("first")
        self.web.routes["site.git"] = self.serve_git
        self.secret("git", GIT_USERNAME="robot", GIT_PASSWORD="git-password")
        self.example("deploy", "git-apply.js", "--schedule", "*:*:0/10", "--git", f"{self.web.url}/site.git",
                     "--secret", "git", "production")
        self.queue(250)
        self.apply(deployment("worker"))
        self.example("scaler", "queue-scaler.js", "--always", *allow, "worker", f"{self.web.url}/queue",
                     "100", "9", "1")
        self.expect(DONE, "alert", "receiver", "set", "ops", "webhook", "--url", f"{self.web.url}/alerts",
                    "--group-wait", "1s")
        self.example("stalled", "stalled-deployments.js", "--always", "--role", "viewer", "2")
        wait_for(lambda: self.field("configmap", "settings", "data.mode") == "first", 40, "the first commit")
        wait_for(lambda: self.field("deployment", "worker", "spec.replicas") == "3", 30, "three replicas")
        self.assertEqual(wait_for(lambda: self.alerts("firing"), 30, "the alert")[0]["key"], "default/worker")

        # The backup's first attempt is killed while it waits for the webhook.
        killed = threading.Event()
        self.addCleanup(killed.set)
        self.web.routes["backup"] = lambda _: (killed.wait() and {}, b"")
        password = Path(self.folder(), "password")
        password.write_text("correct horse")
        target = self.enterContext(tempfile.TemporaryDirectory())
        self.expect(DONE, "backup", "target", target, "--password-file", password)
        self.secret("backup-hook", url=f"{self.web.url}/backup")
        self.example("backup", "nightly-backup.js", "--schedule", "03:00", "--secret", "backup-hook", *allow)
        self.expect(DONE, "automation", "run", "backup", "--no-wait")
        wait_for(lambda: self.web.bodies("/backup"), 90, "the first attempt's result")
        host = self.runs("backup")[0]["nodeName"]
        if self.cluster.await_leader() != int(host[-1]):
            self.expect(DONE, "raft", "transfer", host)
        self.cluster.crash(int(host[-1]))
        killed.set()

        self.commit("second")
        self.queue(450)
        run = self.await_run("backup", "the second attempt", number=1, state="succeeded")
        self.assertEqual(run["attempt"], 2)
        self.assertNotEqual(run["nodeName"], host)
        newest = self.read("backup", "list")[-1]["id"]
        self.assertEqual(json.loads(self.web.bodies("/backup")[-1]), {"text": f"Backup {newest} is complete"})
        wait_for(lambda: self.field("configmap", "settings", "data.mode") == "second", 60, "the second commit")
        wait_for(lambda: self.field("deployment", "worker", "spec.replicas") == "5", 60, "five replicas")
        self.assertEqual(self.alerts("resolved"), [])
        self.expect(DONE, "automation", "remove", "scaler")
        self.evaluate('cluster.kube.remove("deployment", "worker")')
        wait_for(lambda: self.alerts("resolved"), 60, "the alert's resolution")
        self.assertEqual(len(self.alerts("firing")), 1)


if __name__ == "__main__":
    main()
