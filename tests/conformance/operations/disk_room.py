# SPDX-License-Identifier: GPL-3.0-or-later
"""A node with a small disk: our work reserves its room, only applications displace the trash, and deleting works."""
import json
import os
import shutil
import subprocess
import tempfile
from pathlib import Path
from typing import Any

import sample_images
from kube_case import IDLE, IMAGE, KubeCase, path_of
from local_cluster import LocalCluster, call
from qdtest import main, proves, wait_for
from small_disk import SmallDisk, own_mounts

MIB = 1 << 20
# The trash gives up its items below 60 MiB, our own work stops at 80, and health warns below 90.
DISK_MIB = 400


class RoomCase(KubeCase):
    NETWORK = "own"
    disk: SmallDisk

    @classmethod
    def setUpClass(cls) -> None:
        own_mounts()
        cls.cluster = LocalCluster(1, network=cls.NETWORK)
        cls.disk = SmallDisk(f"{cls.cluster.dir}/node-1/state", DISK_MIB)
        cls.addClassCleanup(subprocess.run, ["rm", "-rf", cls.cluster.dir])
        cls.addClassCleanup(cls.disk.unmount)
        cls.addClassCleanup(cls.cluster.stop)
        cls.cluster.start("--presence-ttl", str(cls.SINGLE_NODE_PRESENCE_TTL), *cls.FLAGS)
        cls.import_images(sample_images.image(IMAGE))
        cls.api = cls.client()
        wait_for(lambda: cls.api.request("GET", path_of("Namespace", "default")).code == 200, 30, "the API is active")

    def tearDown(self) -> None:
        self.disk.empty()

    def compose(self, name: str, *words: str, mount: str = "data:/data",
                check: bool = True) -> subprocess.CompletedProcess[str]:
        file = Path(self.cluster.dir, name, "compose.yaml")
        file.parent.mkdir(exist_ok=True)
        web = {"image": IMAGE, "command": ["sh", "-c", IDLE], "restart": "always", "volumes": [mount]}
        file.write_text(json.dumps({"services": {"web": web}, "volumes": {"data": {}}}))
        return self.cluster.ctl("compose", "--file", str(file), *words, check=check, timeout=200)

    def sh(self, name: str, script: str) -> str:
        return self.cluster.ctl("app", "exec", name, "--", "sh", "-c", script).stdout.strip()

    def local_file(self, name: str, mebibytes: int) -> str:
        path = Path(self.cluster.dir, name)
        path.parent.mkdir(parents=True, exist_ok=True)
        with path.open("wb") as file:
            file.truncate(mebibytes * MIB)
        return str(path)

    def entry(self, name: str, state: str = "ready") -> dict[str, Any]:
        return wait_for(lambda: [row for row in self.cluster.items("trash", "list")
                                 if row["name"] == name and row["state"] == state], 60, f"{name} is {state}")[0]

    def fill_trash(self, name: str) -> Path:
        """Deletes an application with 20 MiB of data. Returns its file in the trash."""
        self.compose(name, "up")
        self.sh(name, f"head -c {20 * MIB} /dev/zero >/data/rows")
        self.compose(name, "down", "-v")
        return Path(self.cluster.dir, self.entry(f"{name}/{name}")["directories"][0].replace(":", "/state/"), "rows")

    def problems(self, rule: str) -> list[dict[str, Any]]:
        report = json.loads(self.cluster.ctl("cluster", "health", "--json", check=False).stdout)
        return [each for each in report["problems"] if each["rule"] == rule]


class Uploads(RoomCase):
    @proves()
    def test_an_upload_that_does_not_fit_is_refused_before_its_first_byte(self) -> None:
        kept = self.fill_trash("old")
        for number in range(40):
            self.local_file(f"films/media/{number}", 20)
        free = self.disk.free()
        refused = self.compose("films", "up", mount="./media:/media", check=False)
        self.assertRegex(refused.stderr, r"not enough disk space \(800.0 MiB needed")
        self.assertGreater(self.disk.free(), free - 10 * MIB)
        self.assertTrue(kept.exists())

        for number in range(2, 40):
            os.unlink(f"{self.cluster.dir}/films/media/{number}")
        self.compose("films", "up", mount="./media:/media")
        self.assertEqual(self.sh("films", "ls /media"), "0\n1")
        large = self.local_file("large", DISK_MIB)
        for target in ("web:/media", "web:/tmp"):
            copied = self.compose("films", "cp", large, target, mount="./media:/media", check=False)
            self.assertIn("not enough disk space", copied.stderr)
        self.assertTrue(kept.exists())


class Work(RoomCase):
    def file_tool(self, name: str, *words: str) -> subprocess.Popen[bytes]:
        pod = self.api.list("Pod", name)[0]["metadata"]["name"]
        command = self.kubectl_command("exec", "-i", "-n", name, pod, "--", "quarterdeck-files", *words)
        tool = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        self.addCleanup(tool.communicate)
        self.addCleanup(tool.kill)
        return tool

    @proves()
    def test_an_upload_in_flight_keeps_its_room(self) -> None:
        self.compose("busy", "up")
        self.disk.fill(leave=180 * MIB)
        waiting = self.file_tool("busy", "write", "/data", ".", "copy", f"--room={70 * MIB}")
        wait_for(lambda: "files write" in self.sh("busy", "ps"), 30, "the first upload has begun")
        copy = ("cp", self.local_file("second", 60), "web:/data")
        self.assertIn("not enough disk space", self.compose("busy", *copy, check=False).stderr)
        waiting.kill()
        wait_for(lambda: self.compose("busy", *copy, check=False).returncode == 0, 30, "its room is released")
        self.sh("busy", "rm /data/second")

    @proves()
    def test_an_upload_without_a_size_stops_above_the_trash(self) -> None:
        """As from a client of version 0.3."""
        kept = self.fill_trash("spared")
        self.compose("sender", "up")
        self.sh("sender", f"truncate -s {DISK_MIB * MIB} /data/sparse")
        stream, _ = self.file_tool("sender", "read", "/data/sparse").communicate()
        _, errors = self.file_tool("sender", "write", "/data/copy", "copy", "copy").communicate(stream)
        self.assertIn(b"not enough disk space", errors)
        self.assertEqual(self.sh("sender", "ls -A /data; rm /data/sparse"), "sparse")
        self.assertTrue(kept.exists())

    @proves()
    def test_a_restore_and_an_import_leave_the_room_of_the_trash(self) -> None:
        password = Path(self.cluster.dir, "password")
        password.write_text("correct-horse-battery")
        self.cluster.ctl("backup", "target", self.enterContext(tempfile.TemporaryDirectory()),
                         "--password-file", str(password))
        self.compose("shop", "up")
        self.sh("shop", f"head -c {30 * MIB} /dev/zero >/data/rows")
        self.cluster.ctl("app", "backup", "shop", timeout=200)
        self.disk.fill(leave=100 * MIB)
        refused = self.cluster.ctl("app", "restore", "shop", check=False, timeout=200)
        self.assertIn("not enough disk space (30.0 MiB needed", refused.stderr)

        # Lost data does not go to the trash, so its restore needs no room there.
        self.cluster.ctl("app", "stop", "shop")
        shutil.rmtree(Path(self.disk.folder, self.cluster.items("volume", "list")[0]["directory"]))
        self.disk.fill(leave=100 * MIB)
        self.cluster.ctl("app", "restore", "shop", timeout=200)

        self.disk.empty()
        self.cluster.ctl("app", "restore", "shop", timeout=200)
        self.entry("shop/data")
        self.disk.fill(leave=100 * MIB)
        refused = self.cluster.ctl("image", "import", self.local_file("image.tar", 15), check=False)
        self.assertIn("not enough disk space", refused.stderr)


class UnusedImages(RoomCase):
    registry: sample_images.Registry

    @classmethod
    def setUpClass(cls) -> None:
        cls.registry = cls.enterClassContext(sample_images.Registry())
        cls.FLAGS = ("--host-ports", cls.registry.host.split(":")[1])
        super().setUpClass()
        settings = Path(cls.cluster.dir, "registries.conf")
        settings.write_text(f'[[registry]]\nlocation = "{cls.registry.host}"\ninsecure = true\n')
        cls.cluster.in_node(1, "mount", "--bind", str(settings), "/etc/containers/registries.conf")

    def pull(self, image: str) -> None:
        self.cluster.ctl("image", "pull", image, "--runtime", "native", timeout=200)
        wait_for(lambda: not os.listdir(f"{self.disk.folder}/images/staging"), 30, "its download is deleted")

    def has_image(self) -> bool:
        return "large:1" in self.cluster.ctl("image", "list").stdout

    @proves()
    def test_they_go_before_unique_data_and_only_if_that_helps(self) -> None:
        kept = self.fill_trash("old")
        self.compose("site", "up")
        image = self.registry.push(sample_images.image("large:1", {"/large": os.urandom(40 * MIB)}))
        self.pull(image)
        self.disk.fill(leave=100 * MIB)
        refused = self.compose("site", "cp", self.local_file("huge", 200), "web:/data", check=False)
        self.assertIn("not enough disk space", refused.stderr)
        self.assertTrue(self.has_image())
        self.compose("site", "cp", self.local_file("fits", 40), "web:/data")
        wait_for(lambda: not self.has_image(), 10, "the image has made way")

        self.disk.empty()
        self.pull(image)
        self.disk.fill(leave=50 * MIB)
        wait_for(lambda: not self.has_image() and self.disk.free() > 80 * MIB, 30, "the image makes way")
        self.assertTrue(kept.exists())


class FirstDeletion(RoomCase):
    @proves()
    def test_it_needs_no_new_directory(self) -> None:
        """On tmpfs, a directory takes no block, so this disk runs out of inodes."""
        volumes = f"{self.disk.folder}/kube/volumes"
        self.cluster.in_node(1, "mount", "--mkdir", "-t", "tmpfs", "-o", "size=40m,nr_inodes=1500", "none", volumes)
        self.compose("first", "up")
        self.sh("first", "echo row >/data/rows; i=0; while touch /data/$((i += 1)); do :; done")
        self.compose("first", "down", "-v")
        directory = self.entry("first/first")["directories"][0].removeprefix("node-1:")
        self.assertEqual(self.cluster.in_node(1, "cat", f"{self.disk.folder}/{directory}/rows").stdout, "row\n")


class Full(RoomCase):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        # After each shortage, the node would take no new pod for 5 minutes.
        cls.cluster.in_node(1, "sh", "-c", "mkdir -p /etc/quarterdeck; "
                                           "echo 'eviction-hard = \"off\"' >/etc/quarterdeck/agent.toml")
        cls.cluster.restart_agent(1)
        wait_for(lambda: cls.cluster.ctl("app", "list", check=False).returncode == 0, 60, "the API is back")

    def fill_completely(self) -> None:
        self.disk.fill()
        wait_for(lambda: call(self.cluster.endpoint(1), "GET", "/health")[0] == 503, 20, "the store's alarm")

    @proves()
    def test_1_an_application_displaces_the_trash_between_two_alerts(self) -> None:
        kept = self.fill_trash("old")
        self.disk.fill(leave=50 * MIB)
        wait_for(lambda: self.problems("trash.threatened"), 30, "the first alert")
        self.assertTrue(kept.exists())
        self.assertIn("old/data", json.dumps(wait_for(lambda: self.problems("trash.displaced"), 60, "the second")))
        self.entry("old/old", "incomplete")
        self.disk.empty()
        self.cluster.restart_agent(1)
        wait_for(lambda: "old/data" in self.cluster.ctl("cluster", "health", check=False).stdout, 60, "it lasts")

    @proves()
    def test_2_deleting_works_and_keeps_the_data(self) -> None:
        deletions = {
            "down": lambda: self.compose("down", "down", "-v"),
            "remove": lambda: self.cluster.ctl("app", "remove", "remove", "--data=volumes", timeout=200),
            "namespace": lambda: self.kubectl("delete", "namespace", "namespace"),
            "claim": lambda: self.kubectl("delete", "-n", "claim", "deployment/web", "pvc/data")}
        for name, delete in deletions.items():
            with self.subTest(name):
                self.compose(name, "up")
                self.sh(name, "echo row >/data/rows")
                self.fill_completely()
                delete()
                entry = self.entry(name if name == "namespace" else f"{name}/{name}")
                self.disk.empty()
                wait_for(lambda: call(self.cluster.endpoint(1), "GET", "/health")[0] == 200, 20, "no alarm")
                self.cluster.ctl("trash", "restore", entry["id"], timeout=200)
                wait_for(lambda: self.cluster.ctl("app", "exec", name, "--", "cat", "/data/rows",
                                                  check=False).stdout == "row\n", 60, "the data is back")
                self.cluster.ctl("app", "stop", name)

    @proves()
    def test_3_a_directory_without_a_record_survives_a_crash(self) -> None:
        kept = self.fill_trash("crashed")
        self.cluster.crash(1)
        kept.parent.with_suffix(".json").unlink()
        unlisted = kept.parent.with_name("0" * 12)
        unlisted.mkdir()
        (unlisted / "rows").write_text("row")
        self.cluster.start_node(1)
        wait_for(kept.parent.with_suffix(".json").exists, 60, "the record is written again")
        self.assertEqual(json.loads(kept.parent.with_suffix(".json").read_text())["name"], "crashed/data")
        self.cluster.ctl("trash", "restore", self.entry(f"default/recovered-{unlisted.name}")["id"], timeout=200)
        volume, = [row for row in self.cluster.items("volume", "list") if "recovered" in row["claim"]]
        self.assertEqual(Path(self.disk.folder, volume["directory"], "rows").read_text(), "row")


if __name__ == "__main__":
    main()
