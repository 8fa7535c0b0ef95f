# SPDX-License-Identifier: GPL-3.0-or-later
"""A plan names the files that change, no upload or rename loses data, and a copy of a project shares none."""
import json
import os
import re
import shutil
import time
from pathlib import Path
from unittest import mock

from compose import ComposeCase
from qdtest import main, proves, wait_for

SERVER = {"image": "busybox", "command": ["sh", "-c", "trap 'exit 0' TERM; sleep 1000 & wait"], "restart": "always"}
LARGE = "x" * (800 << 10)  # too large for a Secret


class UploadCase(ComposeCase):
    def path(self, name: str) -> Path:
        return Path(self.cluster.dir, "shop", name)

    def define(self, name: str, *mounts: str, **top: object) -> None:
        self.write({f"{name}/compose.yaml": json.dumps({"services": {"web": {**SERVER, "volumes": mounts}}, **top})})

    def run_in(self, name: str, *words: str, status: int = 0) -> str:
        return self.compose("-f", f"{name}/compose.yaml", *words, status=status)

    def shell(self, ns: str, script: str) -> str:
        return self.compose("-p", ns, "exec", "web", "sh", "-ec", script)

    def replace_and_delete(self, name: str) -> str:
        """Checks the plan and what is kept, and returns the ID of the upload."""
        self.define(name, "./media:/media:ro")
        self.write({f"{name}/media/{file}": text for file, text in
                    {"large": LARGE, "index": "first", "2019/only": "precious"}.items()})
        self.assertIn("Files: uploads ./media/2019/only, ./media/index, ./media/large", self.run_in(name, "up"))
        unchanged = self.run_in(name, "up", "--dry-run")
        self.assertIn("project-directories: unchanged", unchanged)
        self.assertNotIn("Files:", unchanged)

        shutil.rmtree(self.path(f"{name}/media/2019"))
        self.write({f"{name}/media/index": "second", f"{name}/media/new": "new"})
        claim = self.api.get("PersistentVolumeClaim", "project-directories", name)
        plan = self.run_in(name, "up", "--dry-run")
        for line in ("project-directories: update", "Files: uploads ./media/new\n", "Files: replaces ./media/index\n",
                     "Files: deletes ./media/2019/only\n"):
            self.assertIn(line, plan)
        self.assertEqual(self.api.get("PersistentVolumeClaim", "project-directories", name), claim)

        (upload,) = re.findall(r"compose replaced (\S+) --to", self.run_in(name, "up"))
        self.assertEqual(self.shell(name, "cat /media/index; ls /media/2019"), "second")
        self.assertRegex(self.run_in(name, "replaced"), rf"{upload} .* \./media/2019/only\n{upload} .* \./media/index")
        self.run_in(name, "down")
        self.run_in(name, "replaced", upload, "--to", f"{name}/old")
        self.assertEqual([self.path(f"{name}/old/media/{file}").read_text() for file in ("2019/only", "index")],
                         ["precious", "first"])
        return upload


class Uploads(UploadCase):
    @proves()
    def test_the_plan_names_the_files_and_the_old_ones_stay_for_seven_days(self) -> None:
        first = self.replace_and_delete("photos")
        self.assertIn("exists", self.run_in("photos", "replaced", first, "--to", "photos/media", status=1))
        self.assertIn("Unknown upload", self.run_in("photos", "replaced", "none", "--delete", status=1))
        (kept,) = Path(self.cluster.dir, "node-1/state/kube/volumes").glob(f"*/replaced/{first}")
        for days, stays in ((6.9, True), (7.1, False)):
            os.utime(kept, (time.time() - days * 86400,) * 2)
            self.write({"photos/media/index": f"after {days} days"})
            (last,) = re.findall(r"compose replaced (\S+) --to", self.run_in("photos", "up"))
            self.assertEqual(kept.exists(), stays)
        self.run_in("photos", "replaced", last, "--delete")
        self.assertEqual(len(os.listdir(kept.parent)), 1)

    @proves()
    def test_up_uploads_again_after_data_has_returned_from_the_trash(self) -> None:
        self.write({"password": "correct horse", "site/www/large": LARGE, "site/www/index": "first"})
        self.cluster.ctl("backup", "target", f"{self.cluster.dir}/backups",
                         "--password-file", str(self.path("password")), timeout=300)
        self.define("site", "./www:/www:ro")
        self.run_in("site", "up")

        def app(*words: str) -> dict:
            return json.loads(self.cluster.ctl("app", *words, "--json", timeout=300).stdout)
        app("revert", "site", app("backup", "site")["id"], "--what", "data")
        self.write({"site/www/index": "second"})
        self.run_in("site", "up")
        points = wait_for(lambda: [each["id"] for each in app("timeline", "site")["items"]
                                   if each["title"] == "Data before a restore" and "trash" in each["detail"]],
                          60, "the replaced data is in the trash")
        app("revert", "site", points[0], "--what", "data")
        self.assertEqual(self.shell("site", "cat /www/index"), "first")
        self.assertRegex(self.run_in("site", "up"), r"Files: .*replace \./www/index")
        self.assertEqual(self.shell("site", "cat /www/index"), "second")

    @proves()
    def test_a_shared_directory_stays_shared_when_it_shrinks(self) -> None:
        self.write({"films/large": LARGE, "films/small": "small"})
        self.define("player", "../films:/films:ro")
        self.define("fetcher", "../films:/films")
        self.run_in("player", "up")
        self.run_in("fetcher", "up")
        self.path("films/large").unlink()
        said = self.run_in("player", "up")
        self.shell("fetcher", "touch /films/fetched")
        for name in ("player", "fetcher"):
            self.assertEqual(self.shell(name, "ls /films"), "fetched\nsmall\n")
        self.assertIn("Files: deletes ../films/large", said)
        self.assertIn("../films/large", self.run_in("player", "replaced"))


class LargeDirectories(UploadCase):
    def define_migration(self, name: str) -> None:
        mounts = ["./migrations:/migrations:ro", "data:/data"]
        migrate = {"image": "busybox", "volumes": mounts,
                   "command": ["sh", "-c", "cd /migrations; echo *.sql >>/data/applied"]}
        web = {**SERVER, "volumes": ["data:/data"],
               "depends_on": {"migrate": {"condition": "service_completed_successfully"}}}
        project = {"services": {"migrate": migrate, "web": web}, "volumes": {"data": {}}}
        self.write({f"{name}/compose.yaml": json.dumps(project), f"{name}/migrations/1.sql": LARGE})

    @proves()
    def test_a_new_migration_runs_once(self) -> None:
        self.define_migration("job")
        self.run_in("job", "up")
        self.write({"job/migrations/2.sql": "new"})
        self.run_in("job", "up")
        self.assertEqual(self.shell("job", "cat /data/applied"), "1.sql\n1.sql 2.sql\n")

        self.write({"job/migrations/1.sql": LARGE, "job/migrations/2.sql": "new"})  # as a new checkout
        self.run_in("job", "up")
        self.cluster.ctl("app", "env", "job", "-s", "web", "MODE=fast", timeout=300)
        shutil.rmtree(self.path("job/migrations"))
        self.run_in("job", "up")
        self.assertEqual(self.shell("job", "cat /data/applied"), "1.sql\n1.sql 2.sql\n")

    @proves()
    def test_a_server_reads_its_changed_files(self) -> None:
        web = {**SERVER, "command": ["sh", "-c", "cp /code/version /tmp; " + SERVER["command"][2]],
               "volumes": ["./code:/code"]}
        self.write({"code/compose.yaml": json.dumps({"services": {"web": web}}), "code/code/large": LARGE})
        for version in ("first", "second"):
            self.write({"code/code/version": version})
            self.run_in("code", "up")
            self.assertEqual(self.shell("code", "cat /tmp/version"), version)


class Renames(UploadCase):
    def start(self, name: str) -> None:
        self.define(name, "./data:/data")
        self.write({f"{name}/data/db": "stale"})
        self.run_in(name, "up")
        self.shell(name, "printf current >/data/db")

    @proves()
    def test_a_renamed_data_directory_is_refused_until_its_data_is_fetched(self) -> None:
        self.start("wiki")
        self.path("wiki/data").rename(self.path("wiki/db"))
        for mount in ("./db:/data", "./db:/elsewhere", "./data/inner:/data"):
            self.define("wiki", mount)
            self.assertIn("the cluster has its data as ./data", self.run_in("wiki", "up", status=1))
        self.define("wiki", "./db:/data")
        self.run_in("wiki", "cp", "web:/data/.", "wiki/db")
        self.run_in("wiki", "down")
        self.assertIn("the cluster has its data as ./data", self.run_in("wiki", "up", status=1))
        self.define("wiki", "./db:/data", **{"x-quarterdeck-abandoned": ["./data"]})
        self.run_in("wiki", "up")
        self.assertEqual(self.shell("wiki", "cat /data/db"), "current")

        self.write({"wiki/other/db": "other"})  # beside the old one, so it is a choice
        self.define("wiki", "./other:/data")
        self.assertIn("no longer mounts the cluster's copy of ./db", self.run_in("wiki", "up"))

    @proves()
    def test_a_renamed_project_directory_is_refused_until_it_names_its_project(self) -> None:
        self.start("blog")
        self.path("blog").rename(self.path("journal"))
        for _ in range(2):
            self.assertIn("pass -p blog", self.run_in("journal", "up", status=1))
            self.compose("-p", "blog", "down")
        self.assertIsNone(self.api.get("Namespace", "journal"))
        self.run_in("journal", "-p", "blog", "up")
        self.assertEqual(self.shell("blog", "cat /data/db"), "current")


class Copies(UploadCase):
    def export(self, name: str) -> str:
        self.cluster.ctl("app", "export", f"{name}/{name}", str(self.path(f"{name}-export")))
        return str(self.path(f"{name}-export"))

    @proves()
    def test_an_import_into_another_namespace_shares_nothing(self) -> None:
        self.enterContext(mock.patch.dict(os.environ, HOME=str(self.path("home"))))
        self.define("store", "db:/db", "~/inbox:/inbox", volumes={"db": {"name": "store-db"}})
        self.run_in("store", "up")
        self.shell("store", "touch /db/production /inbox/production")
        export = self.export("store")
        self.cluster.ctl("app", "import", export, "-n", "staging", timeout=300)

        def seen_in(ns: str) -> list[str]:
            return self.compose("-p", "store", "--namespace", ns, "exec", "web", "find", "/db", "/inbox",
                                "-type", "f").split()
        self.assertEqual(seen_in("staging"), [])
        self.run_in("store", "-p", "store", "--namespace", "staging", "down", "-v")
        self.assertNotIn("shared", self.run_in("store", "-p", "store", "--namespace", "staging", "up"))
        self.assertEqual(seen_in("staging"), [])
        self.cluster.ctl("app", "import", export, "-n", "twin", "--share", timeout=300)
        self.assertIn("/db/production", seen_in("twin"))

        for ns in ("twin", "store"):  # the original does not borrow from its copy either
            self.run_in("store", "-p", "store", "--namespace", ns, "down", "-v", "--directories")
        self.assertNotIn("shared", self.run_in("store", "up"))

    @proves()
    def test_a_copy_is_refused_if_it_would_write_the_originals_path(self) -> None:
        self.define("pinned", f"{self.cluster.dir}/on-node:/data")
        self.run_in("pinned", "up")
        refused = self.cluster.ctl("app", "import", self.export("pinned"), "-n", "trial", check=False, timeout=300)
        self.assertRegex(refused.stderr, "would write to .*/on-node.*--share")

    @proves()
    def test_run_has_its_own_anonymous_volumes(self) -> None:
        self.define("tool", "/cache", "/etc", "named:/named", volumes={"named": None})
        self.run_in("tool", "up")
        self.shell("tool", "touch /cache/service /named/service")
        claims = len(self.api.list("PersistentVolumeClaim", "tool"))
        said = self.run_in("tool", "run", "web", "sh", "-ec", "touch /cache/run; ls /etc/passwd /cache/* /named/*")
        self.assertEqual(re.findall("^/.*", said, re.M), ["/cache/run", "/etc/passwd", "/named/service"])
        self.assertEqual(self.shell("tool", "ls /cache"), "service\n")
        wait_for(lambda: len(self.api.list("PersistentVolumeClaim", "tool")) == claims, 60, "its claims are gone")


if __name__ == "__main__":
    main()
