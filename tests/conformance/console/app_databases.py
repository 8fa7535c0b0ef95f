# SPDX-License-Identifier: GPL-3.0-or-later
"""Upgrades of real PostgreSQL servers, in images that are laid out like the official ones."""
import json
import re
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

import sample_images
from app import SERVER
from console_application_page import PageCase, page
from console_applications import APPLY, PLAN
from definition import DefinitionCase
from kube_case import container, pod
from program_images import APPS, layer_of
from qdtest import SOURCE, main, program, proves, wait_for

ROOTS = {15: Path(SOURCE, "build", "postgresql-15"), 18: APPS}
MOUNTS = {15: "/var/lib/postgresql/data", 18: "/var/lib/postgresql"}
PROGRAMS = ["bin/postgres", "bin/initdb", "bin/psql", "bin/pg_ctl", "bin/pg_dump*", "bin/pg_isready", "lib/plpgsql.so",
            "lib/dict_snowball.so", "lib/citext.so", "lib/adminpack.so", "lib/pg_stat_statements.so"]
ENTRY = """#!/bin/sh -e
mkdir -p "$PGDATA"
chown -R postgres "$PGDATA"
if [ ! -e "$PGDATA/PG_VERSION" ]; then
    echo "${POSTGRES_PASSWORD:-$(cat "$POSTGRES_PASSWORD_FILE")}" >/tmp/password
    gosu postgres initdb --no-sync -E UTF8 -U "$POSTGRES_USER" --pwfile /tmp/password
    echo 'host all all all scram-sha-256' >>"$PGDATA/pg_hba.conf"
    echo "listen_addresses = '*'" >>"$PGDATA/postgresql.conf"
    echo "CREATE DATABASE $POSTGRES_USER" | gosu postgres postgres --single postgres
fi
exec gosu postgres "$@"
"""
GOSU = """#!/bin/sh
user=$1
shift
exec su -p -s /bin/sh -c 'exec "$0" "$@"' -- "$user" "$@"
"""
SCHEMA = """
CREATE EXTENSION citext; CREATE TABLE orders (id int PRIMARY KEY, number serial, note citext);
INSERT INTO orders VALUES (0, DEFAULT, 'Grüße');
CREATE ROLE "Read er" LOGIN PASSWORD 'second'; GRANT SELECT ON orders TO "Read er";
CREATE DATABASE "it's=other" ENCODING 'SQL_ASCII' TEMPLATE template0;
SELECT lo_from_bytea(7000, 'large');
ALTER SYSTEM SET work_mem = '7MB'; ALTER SYSTEM SET vacuum_defer_cleanup_age = 1;
"""
READ_ONLY_DATABASE = """
CREATE DATABASE archive;
\\connect archive
CREATE TABLE old (id int); INSERT INTO old VALUES (1);
ALTER DATABASE archive SET default_transaction_read_only = on;
"""
WRITER = ("trap 'exit 0' TERM; n=0; while sleep 0.05; do n=$((n + 1)); "
          'psql -qc "INSERT INTO orders VALUES ($n)" 2>/dev/null && echo $n >>/tmp/acknowledged; done')


def postgres_image(major: int, name: str = "") -> sample_images.Image:
    root = ROOTS[major]
    shared = [each for each in root.glob("share/*") if each.name not in ("doc", "man", "terminfo", "locale")]
    files = {"/bin/entry.sh": ENTRY, "/bin/gosu": GOSU,
             "/etc/passwd": "root:x:0:0::/:/bin/sh\npostgres:x:999:999::/:/bin/sh\n"}
    layers = [*sample_images.image(files=files).layers, layer_of(PROGRAMS, shared, root)]
    data = MOUNTS[major] + (f"/{major}/docker" if major >= 18 else "")
    return sample_images.from_layers(name or f"postgres:{major}", layers, {
        "Env": [f"PATH={root}/bin:/bin", f"PG_MAJOR={major}", f"PGDATA={data}"], "Volumes": {MOUNTS[major]: {}},
        "Entrypoint": ["entry.sh"], "Cmd": ["postgres"], "StopSignal": "SIGINT"})


class DatabaseCase(DefinitionCase):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.import_images(postgres_image(15), postgres_image(18))

    def project(self, name: str, major: int, source: str = "data", **fields: object) -> None:
        database = {
            "image": f"postgres:{major}", "restart": "always", "volumes": [f"{source}:{MOUNTS[major]}"],
            "environment": {"POSTGRES_USER": "shop", "POSTGRES_PASSWORD": "sesame"},
            "healthcheck": {"test": ["CMD", "pg_isready", "-h", "127.0.0.1"], "interval": "1s", "retries": 60},
            **fields}
        files = "./photos" if source.startswith("./") else "files"
        services = {"db": database, "web": {**SERVER, "volumes": [f"{files}:/files"]}}
        self.file(f"{name}/compose.yaml",
                  json.dumps({"name": name, "services": services, "volumes": {"data": {}, "files": {}}}))

    def create(self, name: str, **fields: object) -> None:
        self.project(name, 15, **fields)
        self.compose(name, "up")
        self.sql(name, SCHEMA)

    def qdctl(self, *words: str, text: str = "", role: str = "admin") -> subprocess.CompletedProcess[str]:
        return subprocess.run([program("qdctl"), "--config", self.config_directory(role), *words], input=text,
                              text=True, capture_output=True, timeout=300)

    def sql(self, name: str, text: str) -> str:
        self.await_health(name, "healthy")
        run = self.qdctl("app", "exec", name, "-s", "db", "-i", "--", "psql", "-qAtU", "shop", "-vON_ERROR_STOP=1",
                         text=text)
        self.assertEqual(run.returncode, 0, run.stderr)
        return run.stdout.strip()

    def app_sh(self, name: str, script: str) -> str:
        return self.cluster.ctl("app", "exec", name, "-s", "db", "--", "sh", "-c", script).stdout.strip()

    def push_mariadb(self, name: str, version: str) -> str:
        files = {"/bin/mariadbd": "#!/bin/sh\ntrap 'exit 0' TERM; sleep 9000 & wait"}
        self.registry.push(sample_images.image(name, files, {
            "Env": ["PATH=/bin", f"MARIADB_VERSION=1:{version}+maria"], "Cmd": ["mariadbd"]}))
        return f"{self.proxy.host}/{name}"

    def major(self, name: str) -> int:
        return int(self.sql(name, "SHOW server_version_num")) // 10000

    def ids(self, name: str) -> set[int]:
        return set(map(int, self.sql(name, "SELECT id FROM orders").split()))


class Upgrades(DatabaseCase):
    @proves()
    def test_an_upgrade_keeps_everything_and_can_be_undone(self) -> None:
        command = ["postgres", "-c", "shared_preload_libraries=pg_stat_statements"]
        self.create("shop", command=command)
        self.sql("shop", READ_ONLY_DATABASE)
        self.app_sh("shop", "echo mine >$PGDATA/notes.txt")
        backup = self.app("backup", "shop")["id"]
        before = self.pods("shop")
        self.project("shop", 18, command=command)
        self.assertRegex(self.compose("shop", "up", status=1),
                         r"(?s)db changes from PostgreSQL 15 to 18.*cannot open the data of PostgreSQL 15 in data")
        self.refused("Mount that at /var/lib/postgresql", "update", "shop", "db", "--image", "postgres:18", "--upgrade")
        self.refused("nothing to upgrade", "update", "shop", "db", "--upgrade")
        self.assertEqual(self.pods("shop"), before)

        printed = self.compose("shop", "up", "--upgrade")
        self.assertIn("not carried over: vacuum_defer_cleanup_age", printed)
        self.assertEqual((self.major("shop"), self.app_sh("shop", "cat $PGDATA/notes.txt")), (18, "mine"))
        self.assertEqual(self.sql("shop", """
            SELECT note, nextval('orders_number_seq'), lo_get(7000) = 'large' FROM orders; SHOW work_mem;
            SELECT pg_encoding_to_char(encoding) FROM pg_database WHERE datname = 'it''s=other';
            \\connect "host=db user='Read er' password=second dbname=shop"
            SELECT count(*) FROM orders""").split(), ["Grüße|2|t", "7MB", "SQL_ASCII", "1"])
        self.sql("shop", "INSERT INTO orders VALUES (1)")
        wait_for(lambda: len(self.api.list("Pod", "shop")) == 2, 30, "the upgrade's pod is gone")

        before = self.pods("shop")
        self.refused("cannot open the data of PostgreSQL 18", "rollback", "shop")
        self.refused("cannot open this data of PostgreSQL 15", "restore", "shop", backup)
        self.assertEqual(self.pods("shop"), before)

        back = re.findall(r"qdctl app (revert \S+ \w+ --what both)", printed)[0].split()
        self.assertIn("the moment of its upgrade", " ".join(self.app(*back, "--plan")["effects"]))
        self.app(*back)
        self.assertEqual((self.major("shop"), self.ids("shop")), (15, {0}))
        later = wait_for(lambda: [each for each in self.app("timeline", "shop")["items"] if each["kind"] == "displaced"
                                  and each["id"] != back[2] and each["ways"]], 30, "the later writes are a point")
        self.app("revert", "shop", later[0]["id"], "--what", "both")
        self.assertEqual((self.major("shop"), self.ids("shop")), (18, {0, 1}))

    @proves()
    def test_an_error_leaves_the_old_version_on_its_data(self) -> None:
        Path(self.cluster.dir, "stay/db").mkdir(parents=True)
        Path(self.cluster.dir, "stay/photos").mkdir()
        self.create("stay", source="./db")
        self.project("stay", 18, source="./db")
        staging = Path(self.cluster.dir, "node-1/state/kube/volumes/.staging")
        staging.mkdir(exist_ok=True)
        self.cluster.in_node(1, "mount", "-t", "tmpfs", "-o", "size=20m", "small", str(staging))
        self.assertRegex(self.compose("stay", "up", "--upgrade", status=1), "Nothing was changed.*twice the size")
        self.cluster.in_node(1, "umount", str(staging))

        for fault, repair, cause in (
                ("CREATE EXTENSION adminpack", "DROP EXTENSION adminpack", "lacks these extensions: adminpack"),
                ("CREATE VIEW old AS SELECT daticulocale FROM pg_database", "DROP VIEW old", "does not load")):
            self.sql("stay", fault)
            self.assertRegex(self.compose("stay", "up", "--upgrade", status=1), f"Rolled back.*{cause}")
            self.assertEqual((self.major("stay"), self.ids("stay")), (15, {0}))
            self.sql("stay", repair)
        self.assertIn("there is no automatic rollback", self.compose("stay", "up", "--upgrade", "--rollback"))
        self.assertEqual((self.major("stay"), self.ids("stay")), (18, {0}))


class GoingBack(DatabaseCase):
    WORKERS = 1

    def create_with_photos(self, name: str, source: str) -> None:
        Path(self.cluster.dir, name, source).mkdir(parents=True)
        Path(self.cluster.dir, name, "photos").mkdir()
        self.create(name, source=source)

    def upgrade(self, name: str) -> list[str]:
        """Returns the command that goes back."""
        printed = self.compose(name, "up", "--upgrade")
        return re.findall(r"qdctl app (revert \S+ \w+ --what both)", printed)[0].split()

    def photos(self, name: str) -> list[str]:
        return self.sh(name, "cd /files; grep . *").split()

    def volume(self, name: str) -> dict:
        return next(row for row in self.cluster.items("volume", "list")
                    if row["claim"] == f"{name}/project-directories")

    @proves()
    def test_only_the_database_goes_back_and_forth(self) -> None:
        self.create_with_photos("album", "./db[1]")
        self.sh("album", "cd /files; echo 1 >edited; echo 1 >deleted")
        self.project("album", 18, source="./db[1]")
        back = self.upgrade("album")
        self.sql("album", "INSERT INTO orders VALUES (1)")
        self.sh("album", "cd /files; echo 2 >edited; echo 2 >new; rm deleted")
        self.assertRegex(" ".join(self.app(*back, "--plan")["effects"]),
                         r"written to \./db\[1\] since.*The other files in project-directories stay")

        # A failure to keep the other files changes nothing, and the point remains.
        node = int(self.volume("album")["nodeName"][-1])
        self.cluster.in_node(node, "mount", "--bind", "/bin/false", "/usr/bin/rsync")
        self.refused("other files of .* cannot be kept", *back)
        self.cluster.in_node(node, "umount", "/usr/bin/rsync")
        self.assertEqual((self.major("album"), self.ids("album")), (18, {0, 1}))
        wait_for(lambda: self.volume("album")["fenced"], 30, "the unused copy is set aside")

        self.app(*back)
        self.assertEqual((self.major("album"), self.ids("album")), (15, {0}))
        self.assertEqual(self.photos("album"), ["edited:2", "new:2"])
        later = wait_for(lambda: [each for each in self.app("timeline", "album")["items"]
                                  if each["kind"] == "displaced" and each["id"] != back[2] and each["ways"]],
                         30, "the later writes are a point")

        def health() -> str:
            printed = self.qdctl("cluster", "health").stdout
            return printed if "fenced copy of volume album" in printed else ""
        advice = wait_for(health, 30, "health reports the copy")
        self.assertIn("qdctl app timeline", advice)
        self.assertNotIn("volume prune", advice)

        self.sh("album", "echo 3 >/files/newer")
        self.app("revert", "album", later[0]["id"], "--what", "both")
        self.assertEqual((self.major("album"), self.ids("album")), (18, {0, 1}))
        self.assertEqual(self.photos("album"), ["edited:2", "new:2", "newer:3"])

    @proves()
    def test_without_room_for_the_other_files_none_is_copied(self) -> None:
        def volumes(node: int) -> str:
            return f"{self.cluster.dir}/node-{node}/state/kube/volumes"

        for node in (1, 2):
            self.cluster.in_node(node, "mount", "--mkdir", "-t", "tmpfs", "-o", "size=900m", "small", volumes(node))
        self.create_with_photos("full", "./db")
        self.project("full", 18, source="./db")
        back = self.upgrade("full")
        self.sh("full", "cd /files; for n in $(seq 50); do head -c 10000000 /dev/zero >photo-$n; done")
        self.refused("other files of .* cannot be kept", *back)
        node = int(self.volume("full")["nodeName"][-1])
        self.assertEqual(len(self.cluster.in_node(node, "find", volumes(node), "-name", "photo-*").stdout.split()), 50)
        self.assertEqual(self.major("full"), 18)

    @proves()
    def test_a_moved_volume_has_to_return_first(self) -> None:
        self.create_with_photos("away", "./db")
        self.project("away", 18, source="./db")
        self.upgrade("away")
        home = self.volume("away")["nodeName"]
        self.cluster.ctl("volume", "move", "away/project-directories", timeout=200)
        self.await_health("away", "healthy")
        self.sh("away", "echo 1 >/files/one; echo 2 >/files/two")
        before = self.pods("away")
        self.refused(f"this point is on {home}", "rollback", "away", "--restore")
        self.assertEqual(self.pods("away"), before)

        self.cluster.ctl("volume", "move", "away/project-directories", "--to", home, timeout=200)
        self.app("rollback", "away", "--restore")
        self.assertEqual((self.major("away"), self.photos("away")), (15, ["one:1", "two:2"]))

    @proves()
    def test_no_older_image_returns_to_another_database_that_stays(self) -> None:
        def write(first: int, second: int) -> None:
            self.project("pair", first, source="./db")
            file = Path(self.cluster.dir, "pair/compose.yaml")
            project = json.loads(file.read_text())
            project["services"]["other"] = {**project["services"]["db"], "image": f"postgres:{second}",
                                            "volumes": [f"./other:{MOUNTS[second]}"]}
            file.write_text(json.dumps(project))
        for directory in ("db", "other", "photos"):
            Path(self.cluster.dir, "pair", directory).mkdir(parents=True)
        write(15, 15)
        self.compose("pair", "up")
        write(18, 15)
        back = self.upgrade("pair")
        write(18, 18)
        self.upgrade("pair")
        self.refused("other.*cannot open the data of PostgreSQL 18", *back)


class Guards(DatabaseCase):
    @proves()
    def test_no_command_starts_an_empty_server_beside_older_data(self) -> None:
        refusal = "cannot open the data of PostgreSQL 15"
        self.create("late")
        self.compose("late", "down")
        self.project("late", 18)
        for words in (["create"], ["up", "--no-start"], ["run", "-d", "db"]):
            self.assertIn(refusal, self.compose("late", *words, status=1))

        self.import_images(postgres_image(15, "postgres:latest"))
        self.project("late", 15, image="postgres")
        self.compose("late", "create")
        self.compose("late", "start")
        self.assertEqual(self.ids("late"), {0})
        self.import_images(postgres_image(18, "postgres:latest"))
        self.app("restart", "late")
        self.app("stop", "late")
        self.assertIn(refusal, self.compose("late", "up", status=1))
        self.app("scale", "late", "1", "-s", "db")
        self.app("start", "late")
        self.assertEqual((self.major("late"), self.ids("late")), (15, {0}))

    @proves()
    def test_a_server_that_runs_on_newer_data_can_be_changed(self) -> None:
        image = self.push_mariadb("mariadb:11.4", "11.4.2")
        self.up("runs", db={"image": image, "restart": "always", "volumes": ["one:/var/lib/mysql"]})
        self.app_sh("runs", "cd /var/lib/mysql; touch aria_log_control; echo 11.5.2-MariaDB >mariadb_upgrade_info")
        for words in (["env", "runs", "A=1"], ["stop", "runs"], ["start", "runs"]):
            self.app(*words)
        self.assertEqual(self.app_sh("runs", "echo $A"), "1")
        self.refused("cannot open the data of MariaDB 11.5", "update", "runs", "--image",
                     self.push_mariadb("mariadb:10.11", "10.11.1"))

    @proves()
    def test_an_automatic_update_keeps_a_database_that_it_cannot_check(self) -> None:
        def service(tag: str) -> dict:
            return {"image": self.push_mariadb(f"mariadb:{tag}", "11.4.1"), "restart": "always",
                    "command": ["sh", "-c", "exec mariadbd"]}
        self.up("blind", db={**service("latest"), "volumes": ["one:/var/lib/mysql"]},
                web={**service("11.4"), "volumes": ["two:/var/lib/mysql"]})
        self.app("autoupdate", "blind", "--no-backup", "--schedule", "yearly")
        self.push_mariadb("mariadb:latest", "11.8.1")
        self.push_mariadb("mariadb:11.4", "11.4.2")
        self.refused("major version cannot be checked", "trigger", "blind", "update")
        self.refused("db is not tried again", "trigger", "blind", "update")
        self.assertIn("11.4.1", self.app_sh("blind", "echo $MARIADB_VERSION"))
        self.assertIn("11.4.2", self.sh("blind", "echo $MARIADB_VERSION"))

    @proves()
    def test_an_automatic_update_keeps_the_major_version(self) -> None:
        def running() -> str:
            return self.app_sh("auto", "echo $MARIADB_VERSION")
        self.up("auto", db={"image": self.push_mariadb("mariadb", "11.4.1"), "restart": "always",
                            "volumes": ["one:/var/lib/mysql"]},
                web={**SERVER, "image": self.push("site", "1")})
        self.app("autoupdate", "auto", "--no-backup", "--schedule", "yearly")
        self.push_mariadb("mariadb", "11.4.2")
        self.app("trigger", "auto", "update")
        self.assertIn("11.4.2", running())

        self.push_mariadb("mariadb", "11.8.1")
        self.push("site", "2")
        self.refused("never leaves MariaDB 11.4", "trigger", "auto", "update")
        self.refused("db is not tried again", "trigger", "auto", "update")
        self.assertEqual((self.sh("auto", "cat /version"), running()), ("2", "1:11.4.2+maria"))
        self.app("update", "auto")
        self.assertIn("11.8.1", running())


class Worker(DatabaseCase):
    WORKERS = 1

    @proves()
    def test_a_moved_tag_upgrades_the_image_volume_of_a_stopped_service(self) -> None:
        self.import_images(postgres_image(15, "postgres:latest"))
        self.create("moved", image="postgres", volumes=[], **{"x-quarterdeck-node": "node-2"})
        self.app("stop", "moved")
        self.import_images(postgres_image(18, "postgres:latest"))
        self.refused("postgres is PostgreSQL 18, which cannot open", "update", "moved")
        self.app("update", "moved", "--upgrade")
        self.app("start", "moved")
        self.assertEqual((self.major("moved"), self.ids("moved")), (18, {0}))


class Interruptions(DatabaseCase):
    def acknowledged(self) -> set[int]:
        return set(map(int, self.kubectl("exec", "writer", "--", "cat", "/tmp/acknowledged").stdout.split()))

    def await_writes(self) -> None:
        wait_for(lambda: self.kubectl("exec", "writer", "--", "ls", "/tmp/acknowledged", check=False).returncode == 0,
                 60, "the first write")
        count = len(self.acknowledged())
        wait_for(lambda: len(self.acknowledged()) > count + 5, 60, "more writes")

    def record(self) -> dict:
        return self.api.call("GET", "/quarterdeck-deployments/v1/busy/busy")["items"][0]

    def upgrade_pods(self) -> list[str]:
        return [each["status"]["phase"] for each in self.api.list("Pod", "busy")
                if "-upgrade-" in each["metadata"]["name"]]

    def volume(self) -> str:
        name = self.api.get("PersistentVolumeClaim", "data", "busy")["spec"]["volumeName"]
        return json.dumps(self.api.get("PersistentVolume", name))

    def kill_when(self, what: str, has_begun: Callable[[], object]) -> None:
        """Polls faster than wait_for(), because some steps take only milliseconds."""
        deadline = time.monotonic() + 200
        while True:
            self.assertLess(time.monotonic(), deadline, what)
            try:
                if has_begun():
                    break
            except (OSError, AssertionError):  # the agent is starting
                self.api.close()
            time.sleep(0.005)
        phase = self.record()["phase"]
        self.cluster.restart_agent(1)
        self.assertNotIn(phase, ("Succeeded", "Failed", "RolledBack"), what)

    @proves()
    def test_no_acknowledged_row_is_lost_when_the_agent_is_killed_at_each_step(self) -> None:
        self.create("busy", ports=["5499:5432"])
        variables = {"PGPORT": "5499", "PGUSER": "shop", "PGPASSWORD": "sesame", "PGCONNECT_TIMEOUT": "2"}
        env = [{"name": name, "value": value} for name, value in variables.items()]
        env.append({"name": "PGHOST", "valueFrom": {"fieldRef": {"fieldPath": "status.hostIP"}}})
        self.api.create(pod("writer", container(script=WRITER, image="postgres:18", env=env)))
        self.await_writes()

        self.project("busy", 18, ports=["5499:5432"])
        client = subprocess.Popen([program("qdctl"), "--config", self.config_directory(), "compose", "up", "--upgrade"],
                                  cwd=Path(self.cluster.dir, "busy"), stdin=subprocess.DEVNULL)
        self.addCleanup(client.wait)
        self.addCleanup(client.kill)

        def database() -> dict:
            return self.api.get("Deployment", "db", "busy")["spec"]
        self.kill_when("the check", lambda: self.record()["options"]["upgradesDatabase"])
        client.kill()
        self.kill_when("the revision", lambda: self.record()["revision"] == 2)
        self.kill_when("the stop", lambda: database()["replicas"] == 0)
        self.kill_when("the pod's start", self.upgrade_pods)
        self.kill_when("the conversion", lambda: self.upgrade_pods() != ["Pending"])
        self.kill_when("its end", lambda: self.upgrade_pods() == ["Succeeded"])
        self.kill_when("the hold", lambda: re.search("holder|quarterdeck/replacement", self.volume()))
        self.kill_when("the switch", lambda: "quarterdeck/replacement" in self.volume())
        self.kill_when("the new version", lambda: database()["replicas"] == 1)
        self.kill_when("the wait", lambda: self.record()["phase"] == "Verifying")

        wait_for(lambda: self.qdctl("app", "show", "busy").stdout.count("Deployment: Succeeded"), 200, "its end")
        self.await_writes()
        acknowledged = self.acknowledged()
        self.assertEqual((self.major("busy"), acknowledged - self.ids("busy")), (18, set()))


class Passwords(DatabaseCase):
    def set_password(self, name: str, password: str, **variables: str) -> None:
        self.project(name, 15, environment={"POSTGRES_USER": "shop", "POSTGRES_PASSWORD": password, **variables})

    def assert_variable_logs_in(self, name: str, password: str) -> None:
        self.await_health(name, "healthy")
        login = 'PGPASSWORD=$POSTGRES_PASSWORD psql -qAth db -U shop -c "SELECT 1"; echo "$POSTGRES_PASSWORD"'
        self.assertEqual(self.app_sh(name, login), f"1\n{password}")

    @proves()
    def test_a_password_changes_only_together_with_the_database(self) -> None:
        self.create("keys")
        backup = self.app("backup", "keys")["id"]
        before = self.pods("keys")
        self.set_password("keys", "it's new")
        self.assertRegex(self.compose("keys", "up", status=1),
                         r"db would not accept this POSTGRES_PASSWORD.*\\password.*authentication failed")
        self.refused("would not accept", "env", "keys", "-s", "db", "POSTGRES_PASSWORD=other")
        self.refused("for the user other", "env", "keys", "-s", "db", "POSTGRES_USER=other")
        self.compose("keys", "up", "web")  # it records the new value without applying it
        self.assertIn("would not accept", self.compose("keys", "up", status=1))
        self.assertEqual(self.pods("keys"), before)

        self.sql("keys", "ALTER ROLE shop PASSWORD 'it''s new'")
        self.compose("keys", "up")
        self.assert_variable_logs_in("keys", "it's new")
        self.refused("would not accept.*--what both", "rollback", "keys", 1)
        self.app("restore", "keys", backup)
        self.assert_variable_logs_in("keys", "sesame")

    @proves()
    def test_a_rollback_minds_the_password_that_the_database_has(self) -> None:
        self.create("back")
        self.sql("back", "ALTER ROLE shop PASSWORD 'new'")
        self.set_password("back", "new")
        self.file("back/compose.override.yaml", "services: {web: {command: [sh, -c, exit 1]}}")
        failed = self.compose("back", "up", "--rollback", "--wait-timeout=15", status=1)
        self.assertIn("earlier POSTGRES_PASSWORD of db again", failed)

        self.file("back/compose.override.yaml", "services: {}")
        self.compose("back", "up")
        self.refused("would not accept.*authentication failed", "rollback", "back", 1)
        self.sql("back", "ALTER ROLE shop PASSWORD 'sesame'")
        self.app("rollback", "back", 1)
        self.assert_variable_logs_in("back", "sesame")

    @proves()
    def test_kept_data_keeps_its_password(self) -> None:
        self.create("kept")
        self.compose("kept", "down")
        self.set_password("kept", "new")
        self.assertIn("it does not run", self.compose("kept", "up", status=1))
        self.set_password("kept", "new", QUARTERDECK_CHECK_PASSWORDS="false")
        self.compose("kept", "up", "--dry-run")
        self.compose("kept", "down", "-v")
        self.set_password("kept", "new")
        self.compose("kept", "up")
        self.assert_variable_logs_in("kept", "new")

    @proves()
    def test_a_password_in_a_file_is_checked_too(self) -> None:
        self.project("file", 15, secrets=["word"],
                     environment={"POSTGRES_USER": "shop", "POSTGRES_PASSWORD_FILE": "/run/secrets/word"})
        self.file("file/compose.override.yaml", "secrets: {word: {file: ./word}}")
        self.file("file/word", "first\n")
        self.compose("file", "up")
        backup = self.app("backup", "file")["id"]
        self.file("file/word", "second\n")
        self.assertIn("would not accept this POSTGRES_PASSWORD_FILE", self.compose("file", "up", status=1))
        self.sql("file", "ALTER ROLE shop PASSWORD 'second'")
        self.compose("file", "up")
        self.refused("would not accept.*--what both", "restore", "file", backup)
        self.app("revert", "file", backup, "--what", "both")
        self.assertEqual(self.sql("file", '\\connect "host=db user=shop password=first"\nSELECT 1'), "1")


class Window(DatabaseCase, PageCase):
    @proves()
    def test_the_page_dumps_loads_and_upgrades(self) -> None:
        self.create("shop")
        self.project("shop", 18)
        choose = ["click #file.name", "key Ctrl+A", f"type {self.cluster.dir}/shop.sql", "key Return"]
        console = self.console([
            "await text: live", *page("shop/shop"), "await #application.dump.db", "picture page",
            "click #application.dump.db", *choose, "await Dumped db",
            "click #application.load.db", *choose, "await An error changes nothing", "picture load",
            "click #submitButton", "await Loaded the dump",
            "click #applications.edit", *PLAN, "await there is no automatic rollback",
            "click #deploy.upgrades", "await Roll back if it does not become healthy [disabled]",
            "picture plan", *APPLY,
        ], "--config", self.config_directory(), "--profile", "local")
        console.process.wait(600)  # each step has its own deadline, and an upgrade takes minutes on a busy machine
        self.finish(console)
        record = self.api.call("GET", "/quarterdeck-deployments/v1/shop/shop")["items"][0]
        self.assertFalse(record["options"]["rollsBack"])
        self.assertEqual((self.major("shop"), self.ids("shop")), (18, {0}))


if __name__ == "__main__":
    main()
