# SPDX-License-Identifier: GPL-3.0-or-later
"""What the instructions of published Compose projects rely on, and what one project must not do to another."""
import json
import subprocess
from pathlib import Path

from compose_data import DATABASE, IDLE, SERVER, DataCase
from compose_host import WEB
from qdtest import main, program, proves


class Instructions(DataCase):
    def path(self, name: str) -> Path:
        return Path(self.cluster.dir, "shop", name)

    def on_node(self, *words: str, status: int = 0) -> str:
        """The node sees the project's files, so qdctl only needs its IDs."""
        info = self.api.get("Node", "node-1")["status"]["nodeInfo"]
        self.write({"machine": info["machineID"], "boot": info["bootID"]})
        script = 'mount --bind machine /etc/machine-id; mount --bind boot /proc/sys/kernel/random/boot_id; exec "$@"'
        run = subprocess.run(["unshare", "--mount", "sh", "-ec", script,
                              "-", program("qdctl"), "--config", self.config_directory(), "compose", *words],
                             cwd=self.path(""), input="", capture_output=True, text=True, timeout=180, check=False)
        self.assertEqual(run.returncode, status, run.stdout + run.stderr)
        return run.stdout + run.stderr

    def uid(self, service: str) -> str:
        return self.pods(service)[0]["metadata"]["uid"]

    def neighbour(self, name: str, *mounts: str, **volumes: dict | None) -> tuple[str, str]:
        self.ns = name
        self.write({f"{name}/compose.yaml": json.dumps(
            {"services": {name: {**SERVER, "volumes": mounts}}, "volumes": volumes})})
        return "-f", f"{name}/compose.yaml"

    @proves()
    def test_run_mounts_volumes_and_paths(self) -> None:
        self.project("backup", {"data": None}, app={**SERVER, "volumes": ["data:/data", "./state:/state"]})
        self.compose("up")
        self.shell("app", "echo row >/data/a; echo live >/state/a")
        run = ("run", "--rm", "-v", "data:/data", "-v", f"{self.path('')}:/backup", "app", "sh", "-ec")
        self.assertIn("live\n", self.on_node(*run, "tar cf /backup/data.tar -C /data .; cat /backup/state/a"))
        self.assertIn(b"row", self.path("data.tar").read_bytes())
        self.on_node(*run, "rm /data/a; tar xf /backup/data.tar -C /data")
        self.assertIn("row\nlive\n", self.compose("run", "-v", "backup_data:/d:ro", "-v", "./state:/s", "app",
                                                  "sh", "-c", "! touch /d/b && cat /d/a /s/a"))
        for mount, error in ((".:/a", "not the service's node"), ("daat:/a", "Unknown volume"), ("a:b", "Invalid")):
            self.assertIn(error, self.compose("run", "-v", mount, "app", "true", status=1))

    @proves()
    def test_a_finished_service_runs_again_on_changed_files_in_place(self) -> None:
        job = {"image": "busybox", "command": ["sh", "-c", "ls /steps >>/out/log"],
               "volumes": ["./steps:/steps:ro", "./out:/out"]}
        web = {**SERVER, "depends_on": {"job": {"condition": "service_completed_successfully"}}}
        self.write({"steps/compose.yaml": json.dumps({"services": {"job": job, "web": web}}), "steps/steps/a": ""})
        self.on_node("-f", "steps/compose.yaml", "up", "--in-place")
        self.write({"steps/steps/b": ""})
        for _ in range(2):
            self.on_node("-f", "steps/compose.yaml", "up")
            self.assertEqual(self.path("steps/out/log").read_text().split(), ["a", "a", "b"])

    @proves()
    def test_directories_in_place(self) -> None:
        project = self.neighbour("photos", "./in:/in", "./out:/out")
        self.write({"photos/in/a": "a"})
        self.assertIn("only on a node", self.compose(*project, "up", "--in-place", status=1))
        self.assertNotIn("Warning", self.on_node(*project, "up", "--in-place"))
        self.compose(*project, "down", "-v")
        self.compose(*project, "up")
        self.cluster.ctl("app", "env", "photos", "A=1", timeout=120)
        self.write({"photos/in/b": "b"})
        self.shell("photos", "cat /in/* >/out/c")
        self.assertEqual(self.path("photos/out/c").read_text(), "ab")
        self.write({"password": "correct horse"})
        self.cluster.ctl("backup", "target", f"{self.cluster.dir}/backups", "--password-file", self.path("password"),
                         timeout=300)
        self.assertIn("photos/out is in no backup", self.cluster.ctl("app", "backup", "photos", timeout=300).stderr)
        self.assertIn("photos mounts it in place", self.compose(*self.neighbour("viewer", "../photos/in:/in"), "up"))
        self.assertIn("may be newer", self.on_node("-f", "viewer/compose.yaml", "up", "--in-place", status=1))
        self.path("photos").rename(self.path("moved"))
        moved = ("-p", "photos", "-f", "moved/compose.yaml")
        self.assertIn("has moved", self.compose(*moved, "up", status=1))
        self.on_node(*moved, "up", "--in-place")
        self.assertEqual(self.compose(*moved, "exec", "photos", "cat", "/out/c"), "ab")

    @proves()
    def test_the_output_of_config_is_an_input(self) -> None:
        self.project("merged", app={**WEB, "environment": {"A": "$WORD $$B"}, "volumes": ["./made:/made"],
                                    "x-quarterdeck-domains": [{"host": "a.test", "port": 80}]})
        self.compose("up", WORD="$x")
        before = self.uid("app")
        objects = self.compose("config", WORD="$x")
        self.assertIn("ingress", self.kubectl("apply", "--dry-run=server", "-f", "-", stdin=objects).stdout)
        for text in (objects, *(self.compose("config", "--format", each, WORD="$x") for each in ("yaml", "json"))):
            self.write({"all.yaml": text})
            self.compose("-f", "all.yaml", "up")
            self.assertEqual(self.uid("app"), before)
            self.assertIn("a.test", self.kubectl("-n", "merged", "get", "ingress").stdout)
        self.write({"all.yaml": objects.replace("busybox", "other")})
        self.assertIn("was edited", self.compose("-f", "all.yaml", "up", status=1))

    @proves()
    def test_profiles_and_attached_output(self) -> None:
        self.project("keys", app=SERVER,
                     keys={"image": "busybox", "command": "sh -c 'sleep 3; echo KEY'", "profiles": ["setup"]})
        self.assertIn("Unknown profile", self.compose("--profile", "setpu", "up", status=1))
        self.assertIn("| KEY", self.compose("--profile=setup", "up", "--attach", "keys"))
        self.assertNotIn("KEY", self.compose("up", "keys"))
        typed = f"{program('qdctl')} --config {self.config_directory()} compose up keys; exit"
        run = subprocess.run(["script", "-qec", f"bash --norc -ic '{typed}'", "/dev/null"], cwd=self.path(""),
                             input="", capture_output=True, text=True, timeout=180, check=True)
        self.assertIn("| KEY", run.stdout)
        self.compose("--profile=setup", "down", "-v")

    @proves()
    def test_host_names_and_tmpfs_options(self) -> None:
        mail = {**DATABASE, "hostname": "mail.example.org", "tmpfs": ["/a:size=1M,mode=1750,uid=7,gid=8", "/b:noexec"],
                "volumes": [{"type": "tmpfs", "target": "/c", "tmpfs": {"mode": 0o700}}]}
        self.project("mail", app=mail)
        for command in ("up", "down", "up"):
            self.assertNotIn("Warning", self.compose(command))
        self.assertEqual(self.shell("app", "hostname; hostname -f; echo $HOSTNAME"), "mail.example.org\n" * 3)
        self.assertEqual(self.shell("app", "stat -c%a:%u:%g /a /b /c; grep -c ' /[ab] .*noexec' /proc/mounts").split(),
                         ["1750:7:8", "1777:0:0", "700:0:0", "1"])
        self.kubectl("-n", "mail", "annotate", "pvc", "--all", "quarterdeck/full-hostnames-")  # as from 0.3
        self.assertIn("host name is mail-example-org", self.compose("up", "--dry-run"))

    @proves()
    def test_a_dependant_restarts(self) -> None:
        self.project("chain", db=DATABASE, other={**SERVER, "depends_on": ["db"]},
                     web={**SERVER, "depends_on": {"db": {"condition": "service_started", "restart": True}}})
        self.assertNotIn("Warning", self.compose("up"))
        other = self.uid("other")
        for command, restarts in (("up", True), ("up", False), ("restart db", True), ("restart --no-deps db", False)):
            before = self.uid("web")
            self.compose(*command.split(), V="2")
            self.assertEqual((self.uid("web") != before, self.uid("other")), (restarts, other), command)

    @proves()
    def test_a_stopped_job_delays_no_deployment(self) -> None:
        self.project("idle", job=IDLE, app=SERVER)
        self.compose("up")
        self.compose("stop", "job")
        for words in (("env", "-s", "app", "A=1"), ("env", "-s", "job", "A=1"), ("rollback",)):
            self.cluster.ctl("app", words[0], "idle", *words[1:], "--timeout", "40", timeout=120)
            self.assertEqual(self.compose("ps", "--services"), "app\n")
        self.compose("up")
        self.pods("job")

    @proves()
    def test_follow_waits_only_on_request(self) -> None:
        follow = ("app", "follow", "late/late", "http://127.0.0.1:1/late.git", "--schedule=2099-01-01")
        self.cluster.ctl(*follow)
        self.assertIn("has not deployed it", self.cluster.ctl(*follow, "--wait", check=False).stderr)

    @proves()
    def test_a_confined_user_gets_the_same_rules(self) -> None:
        invited = self.cluster.ctl("access", "invite", "maria", "--role", "operator", "--namespace", "team")
        self.write({"kubeconfig": invited.stdout})
        self.project("team", app={**WEB, "x-quarterdeck-domains": [{"host": "team.test", "port": 80}],
                                  "dns_opt": ["attempts:3"], "tmpfs": ["/cache:mode=700"]})
        self.assertNotRegex(self.compose("--kubeconfig", "kubeconfig", "up"), "ignored|not supported")
        for part in ("handover", "attempts", "tmpfs"):
            self.assertIn(part, str(self.api.get("Deployment", "app", "team")))

    @proves()
    def test_a_stopped_service_gets_a_new_volume(self) -> None:
        project = self.neighbour("fresh", "db:/db", db=None)
        self.compose(*project, "up")
        self.shell("fresh", "touch /db/old")
        self.compose(*project, "rm", "-s", "fresh")
        self.kubectl("delete", "pvc", "-n", "fresh", "db")
        self.compose(*project, "up", "fresh")
        self.assertEqual(self.shell("fresh", "ls /db"), "")

    @proves()
    def test_down_spares_an_external_volume_in_the_namespace(self) -> None:
        external = {"external": True}
        owner = (*self.neighbour("owner", "a:/a", "b:/b", "c:/c", a={"name": "a"}, b=None, c=None), "--namespace=both")
        user = (*self.neighbour("user", "a:/a", "owner_b:/b", a=external, owner_b=external), "--namespace=both")
        self.ns = "both"
        self.compose(*owner, "up")
        self.shell("owner", "echo 1 | tee /a/f /b/f")
        self.compose(*user, "up")
        self.compose(*user, "stop")
        self.assertIn("shared with both/user", self.compose(*owner, "down", "-v"))
        self.assertEqual(self.names(), ["a", "b", "owner-b"])
        self.compose(*user, "start")
        self.assertEqual(self.shell("user", "cat /a/f /b/f"), "1\n1\n")

    @proves()
    def test_a_directory_is_never_silently_copied_twice(self) -> None:
        self.write({"small/a": "a", "earlier/a": "a"})
        reader = self.neighbour("reader", "../small:/small:ro")
        old = self.neighbour("old", "../earlier:/earlier")
        self.compose(*old, "up")
        self.compose(*reader, "up")
        self.kubectl("-n", "old", "annotate", "pvc", "--all", "quarterdeck/directories-")  # as from 0.3
        writer = self.neighbour("writer", "../small:/small", "../earlier:/earlier")
        self.assertIn("reader has a read-only copy. To share it, run", self.compose(*writer, "up"))
        self.shell("writer", "printf b | tee /small/b /earlier/b")
        for project, service, path in ((reader, "reader", "/small/b"), (old, "old", "/earlier/b")):
            self.assertNotIn("not shared", self.compose(*project, "up"))
            self.assertEqual(self.compose(*project, "exec", service, "cat", path), "b")


if __name__ == "__main__":
    main()
