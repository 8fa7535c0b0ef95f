# SPDX-License-Identifier: GPL-3.0-or-later
"""The cluster acts as one Docker host: projects share data and names, and services keep what Docker gives them."""
import json
import os
from pathlib import Path

from compose_data import DATABASE, SERVER, DataCase
from kube_case import is_ready, manifest, pod
from qdtest import main, proves, wait_for

WEB = {**SERVER, "init": True, "command": "httpd -f -p 80 -h /etc"}


class Services(DataCase):
    @proves()
    def test_host_names_last(self) -> None:
        self.project("names", {"data": None}, queue={**SERVER, "volumes": ["data:/data"]}, db={**DATABASE, "scale": 2})
        self.compose("up")
        self.assertEqual(self.shell("db", "hostname | tee /db/name", 2), "names-db-1\nnames-db-2\n")
        for commands in (["restart"], ["down", "up"]):
            for command in commands:
                self.compose(command)
            self.assertEqual(self.shell("queue", "hostname"), "names-queue-1\n")
            self.shell("db", "hostname | cmp - /db/name", 2)

    @proves()
    def test_the_host_name_of_an_earlier_release_is_inherited(self) -> None:
        self.project("earlier", {"data": None}, queue={**SERVER, "volumes": ["data:/data"]})
        self.compose("up")
        (old,) = self.pods("queue")
        del old["spec"]["hostname"]
        kept = {key: old["metadata"][key] for key in ("namespace", "annotations")}
        self.api.create({**manifest("Pod", "", spec=old["spec"]), "metadata": {**kept, "name": "queue-abc"}})
        self.wait_ready("queue-abc", self.ns)
        cost = {"annotations": {"controller.kubernetes.io/pod-deletion-cost": "1"}}
        self.api.patch("Pod", "queue-abc", {"metadata": {**cost, "labels": old["metadata"]["labels"]}}, self.ns)
        self.wait_gone("Pod", old["metadata"]["name"], self.ns)
        self.wait_object("PersistentVolumeClaim", "data", lambda claim: "queue-abc" in str(claim), namespace=self.ns)
        self.compose("down")
        self.compose("up")
        self.assertEqual(self.shell("queue", "hostname"), "queue-abc\n")

    @proves()
    def test_read_only_files_keep_their_access(self) -> None:
        self.project("files", {"cache": None}, app={
            **SERVER, "volumes": ["./tls:/tls:ro", "./tls/key:/key:ro", "cache:/tls/new/cache"]})
        self.write({"tls/key": "secret"})
        tls = Path(self.cluster.dir, "shop/tls")
        (tls / "empty").mkdir(0o750)
        (tls / "key").chmod(0o600)
        os.chown(tls / "key", 70, 71)
        self.compose("up")
        self.assertEqual(self.shell("app", "touch /tls/new/cache/a; stat -c '%a %u:%g' /key /tls/key /tls/empty"),
                         "600 70:71\n600 70:71\n750 0:0\n")
        (tls / "key").chmod(0o644)
        os.chown(tls / "key", 0, 0)
        before = self.names("Pod")
        self.compose("up")
        wait_for(lambda: self.shell("app", "stat -c '%a %u' /key; cat /tls/key") == "644 0\nsecret", 20, "the new mode")
        self.assertEqual(self.names("Pod"), before)
        # An update changes the Secret while the old pod still serves. The last change shows that both have arrived.
        data = self.api.get("Secret", "app-files", self.ns)["data"]
        self.api.patch("Secret", "app-files", {"data": {"0": "bmV3"}}, self.ns)
        self.assertEqual(self.shell("app", "cat /tls/key"), "secret")
        access = {"annotations": {"quarterdeck/file-access": '{"0/key": [256, 0, 0]}'}}
        self.api.patch("Secret", "app-files", {"data": data, "metadata": access}, self.ns)
        wait_for(lambda: self.shell("app", "stat -c %a /tls/key; cat /tls/key") == "400\nsecret", 20, "the rollback")

    @proves()
    def test_init_shares_the_output_and_passes_on_signals_and_the_status(self) -> None:
        script = "trap 'exit 7' USR1; echo hello >/proc/1/fd/1; sleep 1000 & wait"
        self.project("init", app={**SERVER, "init": True, "user": "70", "read_only": True,
                                  "command": ["sh", "-c", script]})
        self.compose("up")
        wait_for(lambda: "| hello" in self.compose("logs"), 20, "the output")
        self.shell("app", "orphan=$(sleep 0.1 & echo $!); while [ -e /proc/$orphan ]; do sleep 0.1; done")
        self.kubectl("-n", self.ns, "exec", "deploy/app", "--", "sh", "-c", "kill -USR1 1", check=False)
        self.pods("app", 1, lambda each: "'exitCode': 7" in str(each["status"]))

    @proves()
    def test_network_settings_and_volume_drivers(self) -> None:
        self.write({"bound/a": "local\n"})
        drivers = {"bound": {"driver_opts": {"type": "none", "o": "bind", "device": "./bound"}},
                   "fast": {"driver_opts": {"type": "tmpfs", "device": "tmpfs", "o": "size=1m"}}}
        self.project("settings", drivers, alone={**SERVER, "network_mode": "none"}, web={**WEB, "ports": ["8099:80"]},
                     app={**SERVER, "extra_hosts": ["host.docker.internal:host-gateway"],
                          "platform": f"linux/{os.uname().machine}", "volumes": ["bound:/bound", "fast:/fast"]})
        self.assertNotIn("not supported", self.compose("up"))
        self.assertNotIn("eth0", self.shell("alone", "cat /proc/net/dev"))
        self.assertEqual(self.shell("app", "cat /bound/a; stat -fc %T /fast"), "local\ntmpfs\n")
        self.assertIn("settings-web-1", self.shell("app", "wget -qO- host.docker.internal:8099/hostname"))
        self.project("settings", app={**SERVER, "gpus": "all"})
        self.assertIn("No node offers", self.compose("up", status=1))


class Sharing(DataCase):
    WORKERS = 1

    def run_in(self, name: str, *words: str, status: int = 0) -> str:
        self.ns = name
        return self.compose("-f", f"{name}/compose.yaml", *words, status=status)

    def define(self, name: str, app: dict, **sections: dict) -> None:
        self.write({f"{name}/compose.yaml": json.dumps({"services": {"app": {**WEB, **app}}, **sections})})

    def seen_by(self, name: str, script: str) -> str:
        self.ns = name
        return self.shell("app", script)

    @proves()
    def test_1_projects_have_one_set_of_files(self) -> None:
        self.write({"media/film": "film\n", "two/state/a": ""})
        self.cluster.ctl("node", "cordon", "node-1")
        for name in ("one", "two"):
            self.define(name, {"container_name": name, "networks": ["proxy", "default"],
                               "volumes": ["../media:/media", "books:/books", "own:/own", "./state:/state"]},
                        volumes={"books": {"name": "library"}, "own": None}, networks={"proxy": {"name": "proxy"}})
            self.run_in(name, "up")
            self.seen_by(name, f"touch /media/{name} /books/{name} /own/{name}")
            self.cluster.ctl("node", "uncordon", "node-1")
        for name in ("one", "two"):
            before = self.api.list("Pod", name, labelSelector="app.kubernetes.io/component")[0]["metadata"]["uid"]
            self.assertNotIn("not shared", self.run_in(name, "up"))
            self.assertEqual(self.pods("app")[0]["metadata"]["uid"], before)
            self.assertEqual(self.seen_by(name, "ls /media; ls /books; ls /own").split(),
                             ["film", "one", "two", "one", "two", name])
        self.define("three", {"volumes": ["one_own:/own"], "networks": ["two_default"]},
                    volumes={"one_own": {"external": True}}, networks={"two_default": {"external": True}})
        self.run_in("three", "up")
        self.assertEqual(self.seen_by("three", "ls /own"), "one\n")

    @proves()
    def test_2_names_resolve_on_shared_networks(self) -> None:
        """A final dot turns the search list off, as nginx's resolver has none."""
        self.cluster.ctl("app", "connect", "three", "one", timeout=120)
        for client, name, project in (("one", "two", "two"), ("two", "one.", "one"), ("two", "app", "two"),
                                      ("three", "two", "two"), ("three", "app.one.", "one")):
            self.assertEqual(self.seen_by(client, f"wget -qO- http://{name}/hostname").strip(), f"{project}-app-1")
        self.assertIn("bad address", self.seen_by("three", "wget http://one.three.svc.cluster.local. 2>&1 || true"))
        self.assertIn("two-app-1", self.run_in("one", "run", "--rm", "app", "wget", "-qO-", "http://two/hostname"))
        self.assertIn("ndots:1", self.seen_by("one", "cat /etc/resolv.conf"))

    @proves()
    def test_2_a_backup_names_the_volumes_that_it_lacks(self) -> None:
        self.write({"password": "correct horse"})
        self.cluster.ctl("backup", "target", f"{self.cluster.dir}/backups",
                         "--password-file", f"{self.cluster.dir}/shop/password", timeout=300)
        said = self.cluster.ctl("app", "backup", "two", check=False, timeout=300).stderr
        self.assertIn("The shared volume one/library is only in the backups of its own project", said)

    @proves()
    def test_3_a_confined_user_gains_nothing(self) -> None:
        invited = self.cluster.ctl("access", "invite", "team", "--role", "operator", "--namespace", "team")
        self.write({"kubeconfig": invited.stdout})
        self.define("team", {"container_name": "guest", "volumes": ["books:/books"], "networks": ["proxy"]},
                    volumes={"books": {"name": "library"}}, networks={"proxy": {"name": "proxy"}})
        self.run_in("team", "--kubeconfig", "kubeconfig", "up")
        self.assertEqual(self.seen_by("team", "ls /books"), "")
        self.assertIn("bad address", self.seen_by("one", "wget http://guest.one.svc.cluster.local. 2>&1 || true"))
        link = self.api.get("PersistentVolumeClaim", "library", "two")
        link["metadata"] = {"name": "link", "labels": {"quarterdeck/shared-into": "team"},
                            "annotations": {"quarterdeck/shared-from": "one/library"}}
        reader = pod("reader", volumes=[{"name": "v", "persistentVolumeClaim": {"claimName": "one/library"}}])
        for each, refusal in ((link, "cannot create"), (reader, "is not shared with team")):
            run = self.kubectl("-n", "team", "create", "-f", "-", stdin=json.dumps(each), check=False,
                               kubeconfig=os.path.join(self.cluster.dir, "shop/kubeconfig"))
            self.assertIn(refusal, run.stderr)
        self.run_in("team", "up")
        self.assertIn("Service/app: unchanged", self.run_in("team", "--kubeconfig", "kubeconfig", "up"))
        self.run_in("team", "down", "-v")
        refused = self.cluster.ctl("access", "invite", "late", "--role", "operator", "--namespace", "two", check=False)
        self.assertIn("shared claims", refused.stderr)

    @proves()
    def test_4_a_drain_moves_the_projects_together(self) -> None:
        self.cluster.ctl("node", "drain", "node-2", timeout=300)
        for name in ("one", "two", "three"):
            self.ns = name
            self.pods("app", 1, lambda each: is_ready(each) and each["spec"]["nodeName"] == "node-1")
        self.seen_by("two", "touch /books/moved")
        self.assertEqual(self.seen_by("one", "ls /books").split(), ["moved", "one", "two"])

    @proves()
    def test_5_data_stays_while_another_project_has_it(self) -> None:
        self.run_in("three", "down", "-v")
        self.run_in("two", "down")
        self.assertIn("shared with two", self.run_in("one", "down", "-v", "--directories"))
        self.assertEqual(self.names(), ["library", "project-directories"])
        for words in (("namespace", "one"), ("-n", "one", "pvc", "library")):
            self.assertIn("is shared with two", self.kubectl("delete", *words, check=False).stderr)
        self.run_in("two", "up")
        self.assertEqual(self.seen_by("two", "cat /books/one /media/film"), "film\n")
        for name in ("two", "one"):
            self.run_in(name, "down", "-v", "--directories")
            self.assertEqual(self.names(), [])
        self.assertIn("one_own does not exist", self.run_in("three", "up", status=1))


if __name__ == "__main__":
    main()
