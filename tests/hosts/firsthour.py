# SPDX-License-Identifier: GPL-3.0-or-later
"""One server, managed from the window: the first hour, and the built-in templates with real programs."""
import json
import re
from pathlib import Path

import archives
import template_images
from host_cluster import eventually
from public_services import BUCKET, S3_KEY, S3_SECRET
from qdtest import SOURCE, main
from server_case import APPLY, DOMAIN, ServerCase, first_hour
from stock_host import log

MAX_CLICKS = 25
CURL = "curl -fsS --max-time 60 --cacert ca.pem"


class WindowCase(ServerCase):
    def setUp(self) -> None:
        super().setUp()
        archives.unpack_console(self.desk)

    def variable(self, application: str, name: str) -> str:
        shown = json.loads(self.desk.run(f"qdctl app show {application} --reveal --json 2>/dev/null"))
        return next(each["value"] for each in shown["variables"] if each["name"] == name)


class FirstHour(WindowCase):
    def log_in(self, password: str, status: int = 0) -> str:
        return self.desk.run(f"{CURL} https://{DOMAIN}/auth/token -d 'client_id=node-red-admin&grant_type=password"
                             f"&scope=*&username=admin&password={password}'", status)

    def test_https_a_backup_and_an_alert_take_at_most_25_clicks(self) -> None:
        stages = first_hour(uses_acme=True)
        acts = [act for stage in stages.values() for act in stage]
        clicks = sum(act.startswith(("click ", "key ", "go ")) for act in acts)  # a key may save a click
        self.assertLessEqual(clicks, MAX_CLICKS)
        log(f"{clicks} clicks and keys. Seconds per stage: {self.desk.drive(stages)}")

        (self.desk.home / "ca.pem").write_text(self.services.acme_root)
        password = self.variable("node-red", "ADMIN_PASSWORD")
        self.assertIn("401", self.desk.run(f"{CURL} https://{DOMAIN}/flows", 22))
        self.assertIn("403", self.log_in("wrong", 22))
        self.assertIn("access_token", self.log_in(password))
        self.assertEqual([(each["state"], each["volumes"]) for each in self.desk.items("backup list")],
                         [("complete", ["node-red/data"])])
        self.assertIn("03:00", self.desk.run("qdctl backup status"))
        self.assertEqual(len(self.services.ntfy.to("/lab")), 1)
        self.assertRegex(self.desk.run("qdctl cluster health"), "^healthy")

        (self.desk.home / "broken.service").write_text("[Service]\nExecStart=/bin/false\n")
        self.desk.run("qdctl unit submit broken.service; qdctl unit start broken.service; true")
        eventually(lambda: self.assertIn(b"broken.service", self.services.ntfy.posts[-1].body), 90, "the alert")

        self.server.power_off()  # what the form has told the user to keep must be enough
        self.services.resolver.hosts[DOMAIN] = self.new_host(2).address
        (self.desk.home / "s3.secret").write_text(S3_SECRET)
        self.desk.run(f"qdctl cluster restore --password-file backup-*.password --s3-key-id {S3_KEY} "
                      f"--s3-secret-file s3.secret s3:{BUCKET} root@10.0.0.12")
        eventually(lambda: self.assertIn("access_token", self.log_in(password)), 120, "the restored application")


def choose(title: str) -> list[str]:
    return ["go applications", "click #applications.deploy", "click button Catalogue",
            f"click #deploy.template.{title}", "await This template has run"]


class Templates(WindowCase):
    IMAGES = tuple(name for name in template_images.RECIPES if name != template_images.NODE_RED)

    def test_those_that_claim_to_have_run_accept_their_passwords(self) -> None:
        self.services.resolver.hosts |= {"blog.example.com": self.server.address, "mq.example.com": self.server.address,
                                         "old.example.com": "10.0.0.99"}
        fields = {
            "WordPress": ["type none.example.com", "await is not in DNS. Add a record that points to 10.0.0.11",
                          "key Ctrl+A", "type old.example.com", "await points to 10.0.0.99", "picture wrong",
                          "key Ctrl+A", "type blog.example.com", "await points to this cluster"],
            "RabbitMQ": ["type mq.example.com"], "MariaDB": [], "PostgreSQL": []}
        texts = [path.read_text() for path in Path(SOURCE, "resources/templates").glob("*.yaml")]
        self.assertCountEqual([re.findall("title: (.*)", text)[0] for text in texts if "ranOn:" in text],
                              [*fields, "Node-RED"])
        self.desk.run("qdctl cluster create --name lab root@10.0.0.11")
        self.desk.drive({title: [*choose(title), *acts, *APPLY, "click button Close",
                                 "click #application.page.closeDetails"]
                         for title, acts in fields.items()}, "--profile lab")
        self.desk.run("qdctl certificate ca >ca.pem")
        self.assertIn("401", self.desk.run(f"{CURL} https://blog.example.com/", 22))
        self.desk.run("qdctl app domain add wordpress blog.example.com --option password=")
        eventually(lambda: self.desk.run(f"{CURL} https://blog.example.com/"), 15, "the guard is off")
        queue, maria, postgres = (self.variable(*each) for each in (
            ("rabbitmq", "RABBITMQ_DEFAULT_PASS"), ("mariadb", "MARIADB_PASSWORD"),
            ("postgresql", "POSTGRES_PASSWORD")))
        for expected, command in {
            "Success!": f"{CURL} 'https://blog.example.com/wp-admin/install.php?step=2' "
                        "-d 'weblog_title=Log&user_name=ann&admin_email=ann@example.com'",
            "https://blog.example.com/wp-login.php": f"{CURL} https://blog.example.com/wp-login.php",
            "administrator": f"{CURL} -u admin:{queue} https://mq.example.com/api/whoami",
            "MariaDB": f"qdctl app exec mariadb -- mariadb -h db -u app -p{maria} app -e 'SELECT version()'",
            "PostgreSQL 18": f"qdctl app exec postgresql -- psql postgres://app:{postgres}@db -c 'SELECT version()'",
        }.items():
            with self.subTest(expected):
                self.assertIn(expected, self.desk.run(command))
        self.desk.drive({"healthy": [
            "click button Hide these steps", "await No problems found", "await wordpress, Running",
            "gone No data", "click #view.overview"]}, "--profile lab")


if __name__ == "__main__":
    main()
