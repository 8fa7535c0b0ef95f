# SPDX-License-Identifier: GPL-3.0-or-later
"""Dumps and loads with real PostgreSQL, MariaDB and MySQL servers."""
import json
import signal
import subprocess
from pathlib import Path

import sample_images
from app import SERVER
from app_databases import GOSU, READ_ONLY_DATABASE, DatabaseCase
from definition import DefinitionCase
from program_images import layer_of
from qdtest import SOURCE, main, program, proves, wait_for

MYSQL = Path(SOURCE, "build", "mysql")
MYSQL_ENTRY = """#!/bin/sh -e
mkdir -p /run/mysqld
chown -R mysql /var/lib/mysql /run/mysqld
chmod 1777 /tmp
echo "ALTER USER root@localhost IDENTIFIED BY '$MYSQL_ROOT_PASSWORD';" >/tmp/init.sql
echo "CREATE DATABASE $MYSQL_DATABASE;" >>/tmp/init.sql
[ -e /var/lib/mysql/mysql ] || { gosu mysql %s; set -- "$@" --init-file=/tmp/init.sql; }
exec gosu mysql "$@" --datadir=/var/lib/mysql
"""
MYSQL_SCHEMA = """
CREATE TABLE orders (id int PRIMARY KEY, note text, scan longblob) CHARACTER SET utf8mb4;
INSERT INTO orders VALUES (0, 'Grüße', REPEAT(CHAR(0), 12000000));
CREATE VIEW notes AS SELECT note FROM orders;
CREATE TRIGGER stamp BEFORE INSERT ON orders FOR EACH ROW SET NEW.note = 'stamped';
CREATE DATABASE `it's other`;
"""
MYSQL_CLIENT = "MYSQL_PWD=sesame $(command -v mariadb || command -v mysql) -u root -BN --default-character-set=utf8mb4"


def mysql_image(name, version, initialization, layer, path):
    files = {"/bin/entry.sh": MYSQL_ENTRY % initialization, "/bin/gosu": GOSU,
             "/etc/passwd": "root:x:0:0::/:/bin/sh\nmysql:x:999:999::/:/bin/sh\n"}
    return sample_images.from_layers(name, [*sample_images.image(files=files).layers, layer], {
        "Env": [f"PATH={path}:/bin", version], "Volumes": {"/var/lib/mysql": {}}, "Entrypoint": ["entry.sh"],
        "Cmd": ["mariadbd" if name.startswith("mariadb") else "mysqld"]})


class Postgres(DatabaseCase):
    def load(self, name, text, *options):
        return self.qdctl("app", "load", name, "-", *options, text=text)

    def copies(self, name):
        return [each for each in self.api.list("Pod", name) if "-load-" in each["metadata"]["name"]]

    def start_load(self, name):
        file = self.file("slow.sql", "DELETE FROM orders;\n\\! touch /tmp/deleted\nSELECT pg_sleep(10);\n")
        client = subprocess.Popen([program("qdctl"), "--config", self.config_directory(), "app", "load", name, file],
                                  stdin=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)
        self.enterContext(client)
        self.addCleanup(client.kill)
        return client

    def start_slow_load(self, name):
        """Returns the client, once its dump has deleted the rows of the copy."""
        client = self.start_load(name)
        pod = wait_for(lambda: self.copies(name), 120, "the copy's pod")[0]["metadata"]["name"]
        wait_for(lambda: self.kubectl("-n", name, "exec", pod, "--", "ls", "/tmp/deleted", check=False).returncode == 0,
                 120, "the load runs")
        return client

    def await_end(self, name):
        wait_for(lambda: not self.copies(name), 120, "the copy's pod is gone")


class Dumps(Postgres):
    @proves()
    def test_a_dump_loads_and_the_old_data_stays_on_the_timeline(self):
        self.create("from")
        self.project("to", 18, environment={"POSTGRES_USER": "shop", "POSTGRES_PASSWORD": "own"})
        self.compose("to", "up")
        self.sql("from", "INSERT INTO orders SELECT n, n, md5(n::text) FROM generate_series(1, 150000) n")
        self.sql("to", "CREATE TABLE orders AS SELECT -1 AS id")
        dump = self.qdctl("app", "dump", "from").stdout
        before = self.pods("to")
        for text, cause in ((dump[:-5000], "incomplete"), ("", "empty"), ("PGDMP", "pg_restore"),
                            ("-- MariaDB dump", "another kind")):
            self.assertIn(cause, self.load("to", text).stderr)
        self.assertEqual(self.pods("to"), before)
        self.refused("no tools of PostgreSQL", "dump", "to", f"{self.cluster.dir}/none.sql", "-s", "web")
        self.assertFalse(Path(self.cluster.dir, "none.sql").exists())

        backups = self.app("backups", "to")["items"]
        loaded = self.load("to", dump, "--json")
        self.assertEqual(loaded.returncode, 0, loaded.stderr)
        login = '\\connect "host=db user=shop password=own"\n'
        self.assertEqual(self.sql("to", login + "SELECT count(*) FROM orders"), "150001")
        self.assertEqual(self.app("backups", "to")["items"], backups)
        point = json.loads(loaded.stdout)["backup"]
        titles = {each["id"]: each["title"] for each in self.app("timeline", "to")["items"]}
        self.assertEqual(titles[point], "Data before a load")
        self.app("revert", "to", point, "--what", "data")
        self.assertEqual(self.ids("to"), {-1})

        file = f"{self.cluster.dir}/script.sql"
        script = self.file("dump.js", f'const app = cluster.app("to"); app.dump({{file: "{file}"}}); '
                                      f'app.load({{file: "{file}"}})')
        self.assertIn("--allow-write", self.qdctl("run", script).stderr)
        self.cluster.ctl("run", f"--allow-write={file}", f"--allow-read={file}", script, timeout=300)
        self.assertEqual(self.ids("to"), {-1})

        for verb in ("dump", "load"):
            self.assertIn("pods/exec", self.qdctl("app", verb, "to", file, role="viewer").stderr)

    @proves()
    def test_our_own_dump_loads_with_read_only_and_template_databases(self):
        # The cluster has to find the data without a mount, and the server's words in a Secret.
        self.create("own", volumes=["/pgdata"], command=["postgres", "-c", "work_mem=5MB"],
                    post_start=[{"command": "true"}],
                    environment={"POSTGRES_USER": "shop", "POSTGRES_PASSWORD": "sesame", "PGDATA": "/pgdata"})
        self.sql("own", "CREATE DATABASE template_postgis IS_TEMPLATE true;" + READ_ONLY_DATABASE)
        dump = self.qdctl("app", "dump", "own").stdout
        self.sql("own", "INSERT INTO orders VALUES (1)")

        loaded = self.load("own", dump)
        self.assertEqual(loaded.returncode, 0, loaded.stderr)
        self.assertEqual(self.sql("own", """
            SELECT id FROM orders; SELECT datistemplate FROM pg_database WHERE datname = 'template_postgis';
            \\connect archive
            SELECT id FROM old; SHOW default_transaction_read_only""").split(), ["0", "t", "1", "on"])

        # Its databases are dropped by the time of this error.
        self.sql("own", "INSERT INTO orders VALUES (2)")
        failed = self.load("own", dump.replace("CREATE TABLE public.orders", "CREATE nonsense"))
        self.assertRegex(failed.stderr, "The data is unchanged.*nonsense")
        self.assertEqual((failed.returncode, self.app("show", "own")["health"]), (1, "healthy"))
        self.assertEqual(self.ids("own"), {0, 2})

    @proves()
    def test_only_the_directory_of_the_database_goes_back(self):
        for directory in ("db", "photos"):
            Path(self.cluster.dir, "album", directory).mkdir(parents=True)
        self.create("album", source="./db")
        self.sh("album", "echo 1 >/files/old")
        point = self.app("load", "album", self.file("one.sql", "\ufeffINSERT INTO orders VALUES (1);\r\n"))["backup"]
        self.assertEqual(self.ids("album"), {0, 1})
        self.sh("album", "echo 2 >/files/new")
        self.app("revert", "album", point, "--what", "data")
        self.assertEqual((self.ids("album"), self.sh("album", "cat /files/old /files/new").split()), ({0}, ["1", "2"]))


class Failures(Postgres):
    @proves()
    def test_an_interrupted_load_changes_nothing(self):
        self.create("cut")
        client = self.start_load("cut")
        wait_for(lambda: self.api.get("Deployment", "web", "cut")["spec"]["replicas"] == 0, 120, "the order runs")
        client.kill()  # before it has reached the copy
        wait_for(lambda: self.copies("cut"), 120, "the copy's pod")
        self.await_end("cut")
        self.assertEqual(self.ids("cut"), {0})

        client = self.start_slow_load("cut")
        client.send_signal(signal.SIGINT)
        self.await_end("cut")
        self.assertEqual(self.ids("cut"), {0})

        client = self.start_slow_load("cut")
        client.send_signal(signal.SIGSTOP)
        self.await_end("cut")
        client.send_signal(signal.SIGCONT)
        self.assertIn("The data is unchanged", client.communicate(timeout=200)[1])
        self.assertEqual(self.ids("cut"), {0})

        client = self.start_slow_load("cut")
        self.cluster.restart_agent(1)
        self.assertNotEqual(client.wait(200), 0)
        self.await_end("cut")
        self.assertEqual(self.ids("cut"), {0})
        wait_for(lambda: len(self.api.list("PersistentVolumeClaim", "cut")) == 2, 60, "the copies are gone")

    @proves()
    def test_without_a_copy_it_needs_consent_and_later_backups_keep_its_own(self):
        self.create("tight")
        staging = Path(self.cluster.dir, "node-1/state/kube/volumes/.staging")
        staging.mkdir(exist_ok=True)
        self.cluster.in_node(1, "mount", "-t", "tmpfs", "-o", "size=20m", "small", str(staging))
        before = self.pods("tight")
        self.assertRegex(self.load("tight", "DELETE FROM orders").stderr, "No copy is possible.*twice the size.*--yes")
        file = self.file("delete.sql", "DELETE FROM orders")
        script = self.file("load.js", f'cluster.app("tight").load({{file: "{file}"}})')
        self.assertIn("{yes: true}", self.qdctl("run", f"--allow-read={file}", script).stderr)
        self.cluster.in_node(1, "umount", str(staging))
        self.assertEqual((self.pods("tight"), self.ids("tight")), (before, {0}))

        loaded = self.load("tight", "DELETE FROM orders", "--in-place", "--yes", "--json")
        self.assertEqual(self.ids("tight"), set(), loaded.stderr)
        for _ in range(6):
            self.app("backup", "tight")
        self.app("restore", "tight", json.loads(loaded.stdout)["backup"])
        self.assertEqual(self.ids("tight"), {0})

    @proves()
    def test_plain_sql_is_one_transaction_in_place(self):
        Path(self.cluster.dir, "on-node").mkdir()
        self.create("whole", source=f"{self.cluster.dir}/on-node")
        self.sql("whole", """
            CREATE TABLE words AS SELECT 'COMMIT;' AS word UNION SELECT 'it''s' UNION SELECT repeat('z', 5000000);
            COMMENT ON TABLE words IS '\nCOMMIT;\n';
            CREATE PROCEDURE work() LANGUAGE plpgsql AS $x$ BEGIN -- $$\nCOMMIT;\nEND $x$""")
        dump = self.app_sh("whole", "pg_dump -U shop --clean --if-exists shop")
        self.sql("whole", 'INSERT INTO orders VALUES (7); DROP OWNED BY "Read er"; DROP ROLE "Read er"')
        self.assertRegex(self.load("whole", dump).stderr, "not in a volume.*--yes")
        for text, cause in ((dump, "(?s)Read er.*stay stopped"),
                            ("DELETE FROM orders; END; SELECT nothing", "ends the transaction"),
                            ("ROLLBACK; DELETE FROM orders", "ends the transaction"),
                            ("\\connect shop\nDELETE FROM orders", "connects again"),
                            ("begin;\r\nDELETE FROM orders;\r\ncommit;\r\nSELECT nothing", '"nothing"')):
            self.assertRegex(self.load("whole", text, "--yes", "--no-backup").stderr, cause)
        self.app("start", "whole")
        self.assertEqual(self.ids("whole"), {0, 7})

        self.sql("whole", 'CREATE ROLE "Read er"')
        self.app("load", "whole", "--yes", "--no-backup",
                 self.file("whole.sql", "/* /* */ ' */ SELECT E'\\'';\n" + dump))
        self.assertEqual(self.sql("whole", """
            SELECT id, lo_get(7000) = 'large' FROM orders;
            SELECT min(word), obj_description('words'::regclass) FROM words;
            SELECT prosrc LIKE '%COMMIT;%' FROM pg_proc WHERE proname = 'work'""").split(),
                         ["0|t", "COMMIT;|", "COMMIT;", "t"])


class MySql(DefinitionCase):
    qdctl = DatabaseCase.qdctl

    def sql(self, name, text):
        self.await_health(name, "healthy")
        run = self.qdctl("app", "exec", name, "-s", "db", "-i", "--", "sh", "-c", f"{MYSQL_CLIENT} shop", text=text)
        self.assertEqual(run.returncode, 0, run.stderr)
        return run.stdout.split()

    def round_trip(self, tag, *parts):
        name = tag.split(":")[0]
        self.import_images(mysql_image(tag, *parts))
        self.up(name, web=SERVER, db={
            "image": tag, "restart": "always", "volumes": ["one:/var/lib/mysql"],
            "environment": {"MYSQL_ROOT_PASSWORD": "sesame", "MYSQL_DATABASE": "shop"},
            "healthcheck": {"test": MYSQL_CLIENT.replace("$", "$$") + " -e 'USE shop'", "interval": "1s",
                            "retries": 200}})
        self.sql(name, MYSQL_SCHEMA)
        file = f"{self.cluster.dir}/{name}.sql"
        self.app("dump", name, file)
        self.sql(name, "DELETE FROM orders; DROP DATABASE `it's other`")
        self.app("load", name, file)
        self.assertEqual(self.sql(name, """
            SELECT count(*) FROM information_schema.schemata WHERE schema_name = 'it''s other';
            SELECT LENGTH(scan) FROM orders; INSERT INTO orders (id) VALUES (1);
            SELECT note FROM notes ORDER BY 1"""), ["1", "12000000", "Grüße", "stamped"])

        failed = self.qdctl("app", "load", name, "-", text="DROP TABLE orders; SELECT nothing;")
        self.assertRegex(failed.stderr, "(?s)The data is unchanged.*nothing")
        self.assertEqual(self.sql(name, "SELECT id FROM orders ORDER BY 1"), ["0", "1"])

        self.refused("would not accept.*Access denied", "env", name, "-s", "db", "MYSQL_ROOT_PASSWORD=other")
        login = "env", name, "-s", "db", "MYSQL_USER=app", "MYSQL_PASSWORD=word"
        self.refused("for the user app.*Access denied", *login)
        self.sql(name, "CREATE USER app IDENTIFIED BY 'word'")
        self.app(*login)

    @proves()
    def test_a_dump_of_mariadb_loads(self):
        programs = ["sbin/mariadbd", *(f"bin/{each}" for each in (
            "mariadb", "mariadb-dump", "mariadb-install-db", "my_print_defaults", "resolveip"))]
        install = "mariadb-install-db --datadir=/var/lib/mysql --skip-test-db --skip-name-resolve"
        self.round_trip("mariadb:10.11", "MARIADB_VERSION=1:10.11.0", install,
                        layer_of(programs, ["share/mysql"], Path("/usr")), "/usr/sbin:/usr/bin")

    @proves()
    def test_a_dump_of_mysql_loads_with_its_gtids(self):
        layer = layer_of(["bin/mysqld", "bin/mysql", "bin/mysqldump"], ["share/mysql"], MYSQL)
        install = "mysqld --initialize-insecure --datadir=/var/lib/mysql"
        self.round_trip("mysql:9", "MYSQL_VERSION=9.5.0", install, layer, f"{MYSQL}/bin")

        dump = self.cluster.ctl("app", "exec", "mysql", "-s", "db", "--", "sh", "-c",
                                "MYSQL_PWD=sesame mysqldump -u root --no-data shop").stdout
        self.assertIn("GTID_PURGED", dump)
        self.app("load", "mysql", self.file("gtids.sql", dump))
        self.assertEqual(self.sql("mysql", "SELECT count(*) FROM orders"), ["0"])


if __name__ == "__main__":
    main()
