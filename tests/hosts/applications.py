# SPDX-License-Identifier: GPL-3.0-or-later
"""A Compose project with PostgreSQL on three voters, through bad updates, restores, its removal and a power cut.

Each scenario continues from the previous one."""
import re
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import internet
import lifecycle
import sample_images
from host_cluster import eventually
from program_images import APPS, postgresql_layer
from qdtest import main
from stock_host import Host, on_each

PROJECT = Path(__file__).with_name("ledger-compose.yaml").read_text().replace(
    "    stop_grace_period:", "    volumes: [./site:/srv/site]\n    stop_grace_period:")
HARMFUL_START = "echo drop table birth | postgres --single postgres; echo The migration failed; exit 1"


class Applications(lifecycle.Lifecycle):
    HOSTS = 3

    def fetch(self, path: str = "cgi-bin/birth") -> str:
        return self.desk.run(f"curl -fsS --max-time 10 http://10.0.0.12:8080/{path}")

    def up(self, text: str, options: str = "", status: int = 0) -> str:
        (self.desk.home / "compose.yaml").write_text(text)
        return self.desk.run(f"qdctl compose up {options}", status)

    def assert_same_data(self) -> None:
        eventually(lambda: self.assertEqual(self.fetch(), self.birth), 120, "the first database answers")
        self.assertEqual(len(self.fetch("site/large")), 3_000_000)

    def test_1_the_project_runs_with_its_uploaded_files(self) -> None:
        config = {"Env": [f"PATH={APPS}/bin:/bin", "PGDATA=/data/pg"], "User": "65534"}
        layers = [sample_images.base_layer(), postgresql_layer()]
        internet.push(self.cluster.site, sample_images.from_layers("ledger:1", layers, config), "ledger:1")
        self.desk.run(lifecycle.guide("qdctl cluster create"))
        self.desk.run("qdctl backup target /mnt/backup --password-file password")
        self.desk.run("mkdir site && yes | head -c 3000000 >site/large")
        self.up(PROJECT)
        type(self).birth = eventually(self.fetch, 30, "the application answers")
        self.assertRegex(self.birth, r"^[\d.]+$")
        self.assert_same_data()

    def test_2_a_wrong_image_fails_no_request(self) -> None:
        self.desk.run("echo new >site/page")
        with ThreadPoolExecutor() as pool:
            update = pool.submit(self.up, PROJECT.replace("ledger:1", "legder:1"), status=1)
            while not update.done():
                self.assertEqual(self.fetch(), self.birth)
        self.assertIn("legder:1", update.result())
        self.assertRaises(AssertionError, self.fetch, "site/page")
        self.assertEqual(self.fetch(), self.birth)

    def test_3_a_harmful_update_is_undone_with_its_data(self) -> None:
        output = self.up(PROJECT.replace("exec postgres -h '*'", HARMFUL_START), "--backup --rollback", 1)
        self.assertIn("The migration failed", output)
        eventually(lambda: self.assertIn("does not exist", self.fetch()), 60, "the old version runs")
        backup, = self.desk.items("app backups ledger")
        self.desk.run("echo newest >site/page")
        self.up(PROJECT)
        self.desk.run(f"qdctl app restore ledger {backup['id']} --yes")
        self.assert_same_data()
        self.assertRaisesRegex(AssertionError, "404", self.fetch, "site/page")  # the backup preceded the upload
        self.up(PROJECT)
        self.assertEqual(self.fetch("site/page"), "newest\n")

    def sql(self, statement: str) -> str:
        return self.desk.run(f"qdctl app exec ledger -s db -- psql -qtAh 127.0.0.1 postgres -c '{statement}'").strip()

    def test_4_each_of_three_restores_can_be_undone(self) -> None:
        self.sql("create table entries (state int, number int)")
        self.desk.run("qdctl app backup ledger")
        undos = []
        for state in (1, 2, 3):
            self.sql(f"insert into entries select {state}, generate_series(1, {state}000)")
            undos += re.findall(r"qdctl trash restore \w+ --replace", self.desk.run("qdctl app restore ledger --yes"))
            self.assertEqual(self.sql("select count(*) from entries"), "0")
        self.assertEqual(len(undos), 3)
        self.desk.run("qdctl backup create")
        for state, undo in enumerate(undos, 1):
            self.desk.run(undo)
            self.assert_same_data()
            self.assertEqual(self.sql("select state, count(distinct number) from entries group by state"),
                             f"{state}|{state}000")

    def test_5_a_removed_application_comes_back(self) -> None:
        self.desk.run("qdctl app remove ledger --data all --yes")
        self.assertRaises(AssertionError, self.fetch)
        self.desk.run("qdctl app undelete ledger/ledger")
        self.assert_same_data()

    def test_6_it_survives_a_power_cut(self) -> None:
        on_each(self.hosts.values(), Host.power_off)
        on_each(self.hosts.values(), Host.boot)
        self.assert_same_data()


if __name__ == "__main__":
    main()
