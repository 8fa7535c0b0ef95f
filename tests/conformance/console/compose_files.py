# SPDX-License-Identifier: GPL-3.0-or-later
"""The local files of a Compose project reach the cluster once and whole, and never replace the application's."""
import hashlib
import json
import os
import shutil
import subprocess
import tempfile
from pathlib import Path

import sample_images
from compose import ComposeCase
from qdtest import main, program, proves, wait_for

SERVER = {"image": "busybox", "command": ["sh", "-c", "trap 'exit 0' TERM; sleep 1000 & wait"], "restart": "always"}


class Files(ComposeCase):
    def project(self, name: str, *volumes: str, **settings: object) -> None:
        self.ns, self.root = name, Path(self.cluster.dir, "shop")
        shutil.rmtree(self.root, ignore_errors=True)
        service = {**SERVER, "volumes": volumes, **settings}
        self.write({"compose.yaml": json.dumps({"name": name, "services": {"web": service}})})

    def shell(self, script: str) -> str:
        return self.compose("exec", "web", "sh", "-ec", script)

    @proves("APP5")
    def test_only_local_changes_arrive(self) -> None:
        self.project("changes", "./data:/data", "./one.conf:/one.conf", "./consume:/consume", user="70:71")
        self.write({"data/db": "local", "data/conf": "1", "data/used": "x", "data/repo/.git/HEAD": "h"})
        (self.root / "data/big").write_bytes(big := os.urandom(3 << 20))
        (self.root / "data/link").symlink_to("/etc")
        (self.root / "data/db").chmod(0o600)
        subprocess.run(["chown", "-Rh", "70:71", self.root / "data"], check=True)
        self.assertRegex(self.compose("up"), r"Uploading.* MiB[\s\S]*\./consume.*compose cp")
        self.assertEqual(
            self.shell("cd /data; stat -c '%u:%g %a' . db; readlink link; md5sum <big; cat repo/.git/HEAD"),
            f"70:71 755\n70:71 600\n/etc\n{hashlib.md5(big).hexdigest()}  -\nh")
        self.shell("printf app >/data/db; rm /data/used; touch /consume/a")
        self.assertNotIn("Comparing", self.compose("up"))

        self.write({"data/conf": "2", "one.conf": "late", "data/used": "x", "data/db": "local"})  # as a new checkout
        (self.root / "data/big").unlink()
        self.assertIn("kept in the cluster: ./data/big", self.compose("up"))
        self.assertEqual(self.shell("cd /data; cat conf db /one.conf; echo *"), "2applatebig conf db link repo\n")

        self.write({"data/conf": "3", "data/db": "other"})
        self.write({"one.conf": "later"})
        self.assertIn("its own version of ./data/db", self.compose("up", status=1))
        self.assertEqual(self.shell("cat /data/conf /data/db /one.conf"), "2applate")
        self.compose("cp", "web:/data/db", "data")
        self.assertNotIn("its own version", self.compose("up"))
        shutil.rmtree(self.root / "data")
        self.compose("up")
        self.assertEqual(self.shell("cat /data/conf /data/db"), "3app")

    @proves()
    def test_the_next_up_finishes_an_interrupted_upload(self) -> None:
        self.project("cut", "./data:/data")
        self.write({"data/cut-first": "old", "data/huge": "", "data/last": "last"})
        os.truncate(self.root / "data/huge", 8 << 30)
        volumes = Path(self.cluster.dir, "node-1/state/kube/volumes")
        with subprocess.Popen([program("qdctl"), "--config", self.config_directory(), "compose", "up"],
                              cwd=self.root, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as up:
            try:
                (first,) = wait_for(lambda: list(volumes.glob("*/project/data/cut-first")), 90, "the first file")
                wait_for((first.parents[2] / ".qd-partial").exists, 60, "a part of the next")
            finally:
                up.kill()
        self.assertEqual((os.listdir(first.parent), self.api.list("Deployment", "cut")), (["cut-first"], []))
        self.write({"data/cut-first": "newer", "data/huge": "huge"})
        self.compose("up")
        self.assertEqual(self.shell("cat /data/*"), "newerhugelast")
        self.assertEqual(sorted(os.listdir(first.parents[2])), ["project", "replaced", "uploads"])
        wait_for(lambda: len(self.api.list("Pod", "cut")) == 1, 60, "the pods for transfers are gone")

    @proves()
    def test_a_confined_user_uploads_and_copies(self) -> None:
        self.project("notes", "./data:/data", user="nobody")
        invited = self.cluster.ctl("access", "invite", "maria", "--role", "operator", "--namespace", "team")
        self.write({"data/a": "a", "kubeconfig": invited.stdout})
        maria = ("--kubeconfig", "kubeconfig", "--namespace", "team")
        self.compose(*maria[:2], "up", status=1)
        self.compose(*maria, "up")
        self.compose(*maria, "cp", "web:/data/a", "back")
        self.assertEqual((self.root / "back").read_text(), "a")
        self.assertIn("runs as root", self.compose(*maria, "exec", "-u", "root", "web", "id", status=1))
        self.compose(*maria, "restart")
        self.compose(*maria, "down")

    @proves()
    def test_up_backs_up_and_rolls_back_on_request(self) -> None:
        self.project("undo", "./data:/data", command="${COMMAND:-sleep 1000}", stop_grace_period="1s")
        self.write({"data/a": "a", "password": "correct horse"})
        self.compose("up")
        self.cluster.ctl("backup", "target", self.enterContext(tempfile.TemporaryDirectory()),
                         "--password-file", str(self.root / "password"))
        self.assertIn("Rolled back", self.compose("up", "--backup", "--rollback", COMMAND="false", status=1))
        self.assertEqual(self.shell("cat /data/a"), "a")
        self.assertIn("undo/project-directories", self.cluster.items("backup", "list")[0]["volumes"])

    @proves("APP5")
    def test_cp_needs_no_program_in_the_image(self) -> None:
        sleep = sample_images.Entry("sleep", Path(sample_images.TOOLS, "bin/busybox").read_bytes(), 0o755)
        self.import_images(sample_images.from_layers("bare:latest", [sample_images.tar([sleep])]))
        self.project("bare", "./data:/data", "./one:/one", image="bare", command="/sleep 1000", scale="${N:-1}",
                     stop_grace_period="1s")
        self.write({"data/a": "a", "one": "1", "two": "2"})
        self.compose("up")
        self.compose("cp", "two", "web:/one")
        self.compose("cp", "data", "web:/copy")
        self.compose("cp", "web:/copy/.", ".")
        self.assertIn("No such file", self.compose("cp", "web:/none", ".", status=1))
        self.assertIn("No such file", self.compose("cp", "two", "web:/none/", status=1))
        self.assertIn("forbidden", self.compose("cp", "web:/one", ".", role="viewer", status=1))
        self.compose("up", N="0")
        self.wait_pods("app.kubernetes.io/component=web", 0, namespace="bare")
        self.assertIn("in none of its volumes", self.compose("cp", "two", "web:/copy", status=1))
        self.compose("cp", "web:/one", "back")
        self.assertEqual([(self.root / name).read_text() for name in ("a", "back")], ["a", "2"])


if __name__ == "__main__":
    main()
