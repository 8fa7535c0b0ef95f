# SPDX-License-Identifier: GPL-3.0-or-later
"""`qdctl compose` runs a web service with a database-like dependency, on a voter and a worker."""
import json
import os
import pathlib
import subprocess
import tarfile

import sample_images
from kube_case import KubeCase
from qdtest import main, program, proves, wait_for

SHOP = {
    "docker-compose.yml": """
x-base: &base
  image: busybox:${TAG:-latest}
  stop_grace_period: 1s
services:
  shop_db:
    <<: *base
    container_name: the_database
    networks: {default: {aliases: [db.internal]}}
    command: sh -c 'echo $COMPOSE_PROJECT_NAME >/data/name; sleep 2; exec httpd -f -p 5432 -h /data'
    volumes: [db_data:/data:nocopy]
    healthcheck: {test: 'wget -qO- http://127.0.0.1:5432/name', interval: 5s}
  migrate:
    <<: *base
    command: sh -ec 'wget -qO- http://shop_db:5432/name >>/data/migrations; printf migrated'
    volumes: [db_data:/data:nocopy]
    depends_on: {shop_db: {condition: service_healthy}}
  web:
    <<: *base
    user: nobody
    command: [sh, -ec, 'wget -qO /state/seen http://shop_db:5432/migrations; echo $$(whoami); exec /start']
    environment: {whoami: wrong}
    env_file: web.env
    volumes: [./start:/start:ro, ./site:/site:ro, ./state:/state]
    secrets: [password]
    configs: [{source: motd, target: /etc/motd}]
    deploy: {resources: {limits: {memory: 64M, cpus: '0.5'}}}
    healthcheck: {test: [CMD, wget, -qO-, 'http://127.0.0.1:8000/']}
    depends_on: {migrate: {condition: service_completed_successfully}, shop_db: {condition: service_started}}
  worker: {<<: *base, command: sleep 1000, profiles: [extra], volumes: [./site:/site]}
  once: {<<: *base, command: 'true', profiles: [extra]}
volumes: {db_data: }
secrets: {password: {file: ./password}}
configs: {motd: {content: 'port $PORT'}}
""",
    "docker-compose.override.yml": "services: {web: {ports: ['${PORT}:8000']}}",
    ".env": "PORT=8081\n", "web.env": "TEXT='a $(whoami) $$'\n", "password": "hunter2 ", "site/index.html": "first",
    "start": "#!/bin/sh\nexec httpd -f -p 8000 -h /site\n"}


class ComposeCase(KubeCase):
    NETWORK = "own"

    def write(self, files: dict[str, str]) -> None:
        for name, text in files.items():
            path = pathlib.Path(self.cluster.dir, "shop", name)
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)
            path.chmod(0o755 if text.startswith("#!") else 0o644)

    def compose(self, *words: str, status: int = 0, role: str = "admin", **variables: str) -> str:
        run = subprocess.run([program("qdctl"), "--config", self.config_directory(role), "compose", *words],
                             cwd=os.path.join(self.cluster.dir, "shop"), env={**os.environ, **variables},
                             stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                             timeout=180, check=False)
        self.assertEqual(run.returncode, status, run.stdout)
        return run.stdout

    def in_web(self, script: str, project: str = "shop") -> str:
        return self.kubectl("-n", project, "exec", "deploy/web", "--", "sh", "-ec", script).stdout


class Compose(ComposeCase):
    WORKERS = 1

    def pods(self, project: str = "shop") -> dict[str, str]:
        """The UID of each service's pod."""
        return {pod["metadata"]["labels"]["app.kubernetes.io/component"]: pod["metadata"]["uid"]
                for pod in json.loads(self.compose("-p", project, "ps", "--json"))["items"]}

    def wait_published(self, project: str, port: int, text: str) -> None:
        address = self.api.get("Service", "web-published", project)["status"]["loadBalancer"]["ingress"][0]["ip"]
        wait_for(lambda: self.in_web(f"wget -qO- http://{address}:{port}/ || true") == text, 10, "the port responds")

    @proves("APP1")
    def test_1_up_starts_the_services_in_order(self) -> None:
        self.write(SHOP)
        self.assertIn("Deployment/web: create", self.compose("up", "--dry-run"))
        self.assertIn("forbidden", self.compose("up", role="viewer", status=1))
        self.assertIsNone(self.api.get("Namespace", "shop"))
        (warning,) = [line for line in self.compose("up", "-d").splitlines() if "Warning" in line]
        self.assertIn("its own copy of ./state.", warning)
        self.assertEqual(self.in_web('cat /state/seen /run/secrets/password /etc/motd; echo " $TEXT"'),
                         "shop\nhunter2 port 8081 a $(whoami) $$\n")
        for name in ("shop_db", "the_database", "db.internal", "shop_db.shop"):
            self.assertEqual(self.in_web(f"wget -qO- http://{name}:5432/name"), "shop\n")
        self.wait_published("shop", 8081, "first")
        self.assertEqual(set(self.pods()), {"shop-db", "migrate", "web"})
        self.assertRegex(self.compose("ps"), r"web-\S+ +1/1 +Running +0 ")
        self.assertRegex(self.compose("logs", "web"), r"^web-\S+ \| nobody\n$")
        self.assertIn("| migrated\n", self.compose("logs"))
        self.assertIn("| migrated\n", self.compose("-f", "docker-compose.yml", "logs", "-f", "migrate"))

    @proves("APP1")
    def test_2_a_changed_file_replaces_only_its_service(self) -> None:
        before = self.pods()
        self.write({"site/index.html": "second"})
        self.compose("up")
        self.wait_published("shop", 8081, "second")
        self.assertEqual([name for name, uid in self.pods().items() if uid != before[name]], ["web"])

    @proves()
    def test_3_a_second_project_runs_beside_it(self) -> None:
        self.assertRegex(self.compose("-p", "other", "--with-profile", "extra", "up", PORT="8082"),
                         r"its own copy of \./site, \./state\.")
        self.assertLessEqual({"worker", "once"}, set(self.pods("other")))
        worker = self.kubectl("-n", "other", "exec", "deploy/worker", "--",
                              "sh", "-ec", "echo ! >/site/new; cat /site/*")
        self.assertEqual(worker.stdout, "second!\n")
        self.wait_published("other", 8082, "second")
        for project in ("shop", "other"):
            self.assertEqual(self.in_web("wget -qO- http://shop_db:5432/name", project), project + "\n")
        self.compose("-p", "other", "down", "-v", "--directories")
        self.assertEqual(self.api.list("PersistentVolumeClaim", "other"), [])

    @proves()
    def test_4_up_names_the_cause_of_a_failure(self) -> None:
        idle = {"command": "sleep 1000"}
        for name, settings, cause in (
                ("image", {"image": "127.0.0.1:1/none"}, "127.0.0.1:1/none"),
                ("exit", {"command": "sh -c 'exit 7'"}, r"\b7\b"),
                ("health", {**idle, "healthcheck": {"test": "echo too cold; false"}}, "too cold"),
                ("port", {**idle, "ports": ["8081:80"]}, "in use by Service/web-published")):
            with self.subTest(name):
                service = {"image": "busybox", "stop_grace_period": "1s", **settings}
                self.write({"bad.yml": json.dumps({"name": name, "services": {"app": service}})})
                output = self.compose("-f", "bad.yml", "up", "--wait-timeout", "12", status=1)
                self.assertRegex(output.splitlines()[-1], f"/app.*{cause}")
                self.compose("-f", "bad.yml", "down")

    @proves()
    def test_5_down_keeps_the_data(self) -> None:
        self.in_web("echo kept >/state/note")
        self.compose("down")
        self.assertEqual((self.pods(), self.api.list("Service", "shop")), ({}, []))
        self.compose("up")
        self.assertEqual(self.in_web("cat /state/note /state/seen"), "kept\nshop\nshop\n")
        self.compose("down")
        self.compose("down", "-v", "--directories")
        self.assertEqual(self.api.list("PersistentVolumeClaim", "shop"), [])


class ImageFiles(ComposeCase):
    SERVICE = {"image": "site", "user": "70:71", "restart": "always", "stop_grace_period": "1s",
               "command": ["sh", "-c", "until [ -e /dev/shm/end ]; do sleep 0.1; done; rm /dev/shm/end"],
               "volumes": ["html:/html", "plain:/plain:nocopy", "empty:/empty", "new:/new"]}

    @proves()
    def test_a_new_volume_receives_them_once_and_a_declared_volume_survives_a_restart(self) -> None:
        entry = sample_images.Entry
        entries = [entry(name, mode=0o750, kind=tarfile.DIRTYPE, owner=70)
                   for name in ("html", "html/sub", "plain", "empty", "declared")]
        entries += [entry(f"{name}/file", b"image\n", 0o640, owner=70) for name in ("html/sub", "plain", "declared")]
        entries += [entry("html/.hidden", owner=70), entry("html/link", kind=tarfile.SYMTYPE, target="/etc", owner=70)]
        self.import_images(sample_images.from_layers(
            "site:latest", [sample_images.base_layer(), sample_images.tar(entries)],
            {"Volumes": {"/html": {}, "/declared": {}}}))
        self.write({"compose.json": json.dumps({"services": {"web": self.SERVICE},
                                                "volumes": dict.fromkeys(("html", "plain", "empty", "new"))})})
        self.assertNotIn("Warning", self.compose("-f", "compose.json", "up"))
        self.assertEqual(self.in_web("stat -c '%u %a' /html /html/sub/file /empty /declared /plain /new"),
                         "70 750\n70 640\n70 750\n70 750\n0 777\n0 777\n")
        self.assertEqual(self.in_web("ls -A /html; ls /plain; readlink /html/link; cat /html/sub/file /declared/file"),
                         ".hidden\nlink\nsub\n/etc\nimage\nimage\n")

        self.in_web("rm /html/link; echo changed | tee /html/sub/file /declared/file; touch /dev/shm/end")

        def has_restarted() -> bool:
            (status,) = self.api.list("Pod", "shop")[0]["status"]["containerStatuses"]
            return status["restartCount"] == 1 and status["ready"]
        wait_for(has_restarted, 60, "the container restarts")
        self.assertEqual(self.in_web("cat /html/sub/file /declared/file"), "changed\nchanged\n")

        self.compose("-f", "compose.json", "down")
        volumes = pathlib.Path(self.cluster.dir, "node-1/state/kube/volumes")
        empty = self.api.get("PersistentVolumeClaim", "empty", "shop")["spec"]["volumeName"]
        (volumes / empty / "moved").touch()  # as a crash in the middle of the copy leaves it
        (volumes / ".image-files" / empty).mkdir()
        (volumes / ".image-files" / empty / "remaining").touch()
        self.compose("-f", "compose.json", "up")
        self.assertEqual(self.in_web("ls /html; cat /html/sub/file /declared/file; ls /empty"),
                         "sub\nchanged\nchanged\nmoved\nremaining\n")
        self.assertEqual(os.listdir(volumes / ".image-files"), [])


if __name__ == "__main__":
    main()
