# SPDX-License-Identifier: GPL-3.0-or-later
"""What users of docker-compose count on: restarts, secrets, builds and pulls, several files, and a way back."""
import json
import os
import shlex
import subprocess

import sample_images
from compose_sides import DOCKER_COMPOSE, IDLE, BothSidesCase, Side
from qdtest import main, proves, wait_for

SERVER = {"image": "busybox", "command": ["sh", "-c", IDLE], "restart": "always"}


class Habits(BothSidesCase):
    FLAGS = ("--host-ports", "5000")

    def ours(self, name: str, files: dict[str, str | dict]) -> Side:
        side = self.side(name, False)
        side.write(files)
        self.addCleanup(side.run, "down", "-v")
        return side

    def registry(self, htpasswd: str | None = None) -> sample_images.Registry:
        registry = self.enterContext(sample_images.Registry(port=5000, htpasswd=htpasswd))
        self.cluster.in_node(1, "sh", "-c", 'mkdir -p /etc/containers; echo "$0" >/etc/containers/registries.conf',
                             f'[[registry]]\nlocation = "{registry.host}"\ninsecure = true')
        return registry

    @proves()
    def test_on_failure_has_no_limit(self) -> None:
        def scenario(side: Side) -> None:
            retry = {**SERVER, "command": "sh -c 'echo >>/d/runs; test $$(wc -l </d/runs) = 8'",
                     "restart": "on-failure", "volumes": ["data:/d"]}
            after = {**SERVER, "volumes": ["data:/d"],
                     "depends_on": {"retry": {"condition": "service_completed_successfully"}}}
            side.write({"compose.yaml": {"services": {"retry": retry, "after": after}, "volumes": {"data": None}}})
            side.up()
            side.observe("after", "wc -l </d/runs")
        self.assertEqual(self.compare("retries", scenario), ["8\n"])

    @proves()
    def test_secrets_and_configs_keep_their_owner_and_mode(self) -> None:
        def scenario(side: Side) -> None:
            side.write({"compose.yaml": {"services": {"db": {**SERVER, "secrets": ["key"], "configs": ["start"]}},
                                         "secrets": {"key": {"file": "key"}}, "configs": {"start": {"file": "start"}}},
                        "key": "k", "start": "s"})
            os.chown(side.directory / "key", 70, 71)
            os.chmod(side.directory / "key", 0o600)
            os.chmod(side.directory / "start", 0o755)
            side.up()
            side.observe("db", "stat -Lc%a:%u:%g /run/secrets/key /start")
        self.assertEqual(self.compare("keys", scenario), ["600:70:71\n755:0:0\n"])

    @proves()
    def test_the_last_build_or_pull_decides(self) -> None:
        registry = self.registry()

        def scenario(side: Side) -> None:
            web = {**SERVER, "image": f"{registry.host}/web", "build": "."}
            side.write({"compose.yaml": {"services": {"web": web}},
                        "Dockerfile": "FROM busybox\nCOPY version /\n", "version": "built"})
            for version, commands in enumerate((["up -d --build"], ["pull", "up -d"], ["down", "up -d"],
                                                ["up -d --build"], ["up -d"], ["up -d --pull always"])):
                registry.push(sample_images.image("web:latest", {"/version": str(version)}))
                for command in commands:
                    side.run(*command.split())
                side.observe("web", "cat /version")
        self.assertEqual(self.compare("both", scenario), ["built", "1", "1", "built", "built", "5"])

    @proves()
    def test_a_denied_pull_names_the_login(self) -> None:
        registry = self.registry(sample_images.HTPASSWD)
        side = self.ours("private", {"compose.yaml": {"services": {"web": {**SERVER, "image": f"{registry.host}/a"}}}})
        self.assertIn(f"qdctl image login {registry.host}", side.run("up", check=False).stderr)

    @proves()
    def test_a_forgotten_file_deletes_nothing_unasked(self) -> None:
        side = self.ours("two", {"compose.yaml": {"services": {"web": SERVER}},
                                 "more.yaml": {"services": {"db": SERVER}}})
        side.run("-f", "compose.yaml", "-f", "more.yaml", "up")
        for verb in ("up", "down"):
            typed = shlex.join(["bash", "--norc", "-ic", shlex.join([*side.command, verb]) + "; exit"])
            run = subprocess.run(["script", "-qec", typed, "/dev/null"], cwd=side.directory, input="n\n",
                                 capture_output=True, text=True, timeout=180, check=False)
            self.assertIn("Delete these services?", run.stdout)
        self.assertEqual(side.run("ps", "--services").stdout.split(), ["db", "web"])
        self.assertIn("also had -f more.yaml. This one deletes: db", side.run("up").stderr)

    @proves()
    def test_a_build_is_pruned_when_nothing_can_return_to_it(self) -> None:
        def remains() -> bool:
            self.cluster.ctl("image", "prune")
            return name in [each["name"] for each in self.cluster.items("image", "list")]
        name = "quarterdeck.invalid/old/old/web:1-0123456789ab"
        self.import_images(sample_images.image(name, {"/old": ""}))
        side = self.ours("old", {"compose.yaml": {"services": {"web": {"build": ".", "command": SERVER["command"]}}}})
        for command in ("up", "down"):
            side.run(command)
            self.assertTrue(remains(), command)
        self.cluster.ctl("trash", "empty", "--all", "--yes")
        wait_for(lambda: not remains(), 60, "the image is pruned")

    @proves()
    def test_docker_runs_an_export_with_the_same_values(self) -> None:
        web = {**SERVER, "env_file": ".env", "environment": {"URL": "db://$KEY", "MODE": "slow"}}
        side = self.ours("back", {"compose.yaml": {"services": {"my_web": web}}, ".env": "KEY=file"})
        key = "a'\"\\n $b #c"
        subprocess.run(["env", f"KEY={key}", *side.command, "up"], cwd=side.directory, check=True, capture_output=True)
        self.cluster.ctl("app", "env", "back", "-s", "my-web", "MODE=$fast")
        exported = side.directory.parent / "exported"
        self.cluster.ctl("app", "export", "back", str(exported))
        config = json.loads(subprocess.check_output([DOCKER_COMPOSE, "config", "--format", "json"], cwd=exported))
        values = config["services"]["my_web"]["environment"]
        self.assertEqual([config["name"], *(values[name].replace("$$", "$") for name in ("URL", "KEY", "MODE"))],
                         ["back", f"db://{key}", "file", "$fast"])
        before = self.api.get("Secret", "my-web-env", "back")["data"]
        self.cluster.ctl("app", "import", "--replace", str(exported))
        self.assertEqual(self.api.get("Secret", "my-web-env", "back")["data"], before)

    @proves()
    def test_run_before_the_first_up_keeps_the_host_names(self) -> None:
        def scenario(side: Side) -> None:
            mail = {**SERVER, "hostname": "${HOST:-mail}", "volumes": ["data:/data", "./conf:/conf"]}
            side.write({"compose.yaml": {"services": {"mail": mail}, "volumes": {"data": None}}, "conf/a": ""})
            side.write({".env": side.run("run", "--rm", "-T", "mail", "echo", "HOST=mail.example.org").stdout})
            side.up()
            side.observe("mail", "hostname")
        self.assertEqual(self.compare("first", scenario), ["mail.example.org\n"])


if __name__ == "__main__":
    main()
