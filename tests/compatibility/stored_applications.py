# SPDX-License-Identifier: GPL-3.0-or-later
"""The programs open the definitions and settings of 0.4, and the records and orders of 0.5 (docs/compatibility.md).

`stored_applications.py Recording04` and `Recording05` wrote the fixtures, with the programs of 18136fac and a9b32cad.
Their keys belong to no real cluster.
"""
import json
import ssl
import subprocess
import tarfile
import threading
import time
import unittest
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

import sample_images
from certificates import Authority
from kube_case import IDLE, IMAGE, Api, KubeCase, wait_for_api
from qdtest import main, program, wait_for
from stored_data import DEPLOYMENTS, STATE
from stored_operations import FixtureCase

PROVIDER_PORT = 18098
ISSUER = f"https://127.0.0.1:{PROVIDER_PORT}"
FEED = f"{ISSUER}/feed.json"
NEVER = "2099-01-01"
SERVER = {"image": IMAGE, "command": ["sh", "-c", IDLE], "restart": "always", "expose": [8080]}
STOPPED = {**SERVER, "scale": 0}  # deploying it needs no container runtime
STUCK = {**SERVER, "command": ["sleep", "100000"], "stop_grace_period": "24h"}  # it ignores SIGTERM


def project(root: Path, name: str, **services: dict) -> str:
    path = root / "projects" / name / "compose.json"
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(json.dumps({"name": name, "services": services, "volumes": {"data": None}}))
    return str(path)


class Discovery(BaseHTTPRequestHandler):
    """As much of an OpenID Connect provider as `sso set` checks."""

    def do_GET(self) -> None:
        endpoints = dict.fromkeys(("issuer", "authorization_endpoint", "token_endpoint", "jwks_uri"), ISSUER)
        body = json.dumps({**endpoints, "keys": []}).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


class Recording04(KubeCase):
    NETWORK = "own"
    FLAGS = ("--host-ports", str(PROVIDER_PORT))
    ARCHIVE = Path(__file__).with_name("state-18136fac.tar.xz")

    def ctl(self, *commands: str) -> str:
        return "".join(self.cluster.ctl(*command.split(), timeout=300).stdout for command in commands)

    def up(self, name: str, **services: dict) -> None:
        self.ctl(f"compose up --remove-orphans -f {project(self.saved, name, **services)}")

    def record(self) -> None:
        self.ctl(f"access sso set --issuer {ISSUER} --client-id deck --ca-file {self.root}/authority.crt",
                 "access sso grant admins admin", "access sso grant team operator --namespace shop",
                 "node outside node-1 server.test", "ingress enable", "certificate issuer cluster")

        self.up("shop", web={**STOPPED, "x-quarterdeck-domains": [{"host": "shop.test", "port": 8080}]})
        self.up("blog", web=STOPPED)
        self.ctl("app env shop MODE=fast", "app domain add shop admin.test -s web:8080 --option password=ann:sesame",
                 "app connect blog shop", f"app schedule shop cleanup {NEVER} -- true",
                 f"app autoupdate blog --schedule {NEVER} --no-backup", f"app export shop {self.saved}/export")

        self.up("down", web=STOPPED)
        self.ctl("app env down MODE=kept", f"compose down -f {self.saved}/projects/down/compose.json")

        self.up("notes", web={**SERVER, "volumes": ["data:/data"]})
        (self.root / "backups").mkdir()
        (self.root / "password").write_text("fixture password")
        self.ctl(f"backup target {self.root}/backups --password-file {self.root}/password")
        self.cluster.ctl("app", "exec", "notes", "--", "sh", "-c", "echo saved >/data/note")
        self.ctl("app backup notes")
        self.cluster.ctl("app", "exec", "notes", "--", "sh", "-c", "echo unsaved >/data/note")
        self.ctl(f"app restore notes --yes {self.cluster.items('backup', 'list')[0]['id']}",
                 f"backup drill schedule notes {NEVER}", "app stop notes")

    def runTest(self) -> None:
        self.root = Path(self.cluster.dir)
        self.saved = self.root / "fixture"
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(*Authority(str(self.root)).issue("provider", "127.0.0.1"))
        with HTTPServer(("127.0.0.1", PROVIDER_PORT), Discovery) as provider:
            provider.socket = tls.wrap_socket(provider.socket, server_side=True)
            threading.Thread(target=provider.serve_forever, daemon=True).start()
            self.record()
            provider.shutdown()
        self.ctl("encryption rotate")  # it compacts the log, whose encrypted values do not compress
        self.cluster.crash(1)
        (self.saved / "time").write_text(str(int(time.time())))
        with tarfile.open(self.ARCHIVE, "x:xz") as archive:
            archive.add(self.saved, ".")
            for name in (*STATE, "outside_addresses"):
                archive.add(self.root / "node-1/state" / name, f"./state/{name}")


class Recording05(Recording04):
    ARCHIVE = Path(__file__).with_name("state-a9b32cad.tar.xz")

    def leave_running(self, command: str, is_stored: Callable[[], object]) -> None:
        """Starts a command whose order cannot end."""
        with subprocess.Popen([program("qdctl"), "--config", self.config_directory(), *command.split()]) as client:
            wait_for(lambda: is_stored() or client.poll() is not None, 120, command)
            self.assertIsNone(client.poll())
            client.kill()

    def record(self) -> None:
        super().record()
        self.up("monitor", web={**STOPPED, "volumes": ["/var/run/docker.sock:/var/run/docker.sock:ro"]})
        self.ctl("app docker-view monitor --restarts on --yes", f"app export blog {self.root}/blog",
                 f"app import -n copy {self.root}/blog",
                 "update hosts policy off --window-start 04:00 --window-length 2h")
        self.cluster.ctl("release", "feed", "--url", FEED, check=False)  # it is stored, although it cannot be read

        self.up("moved", web=STOPPED)
        self.ctl("app env moved MODE=kept")
        self.up("moved", front=STOPPED)
        self.ctl("app domain add moved moved.test -s front:8080 --option allow-list=10.0.0.0/8",
                 "app domain remove moved moved.test")

        self.up("gone", web=STOPPED)
        self.ctl(f"app schedule gone report {NEVER} -- true", "app remove gone --yes")

        self.record_orders()

    def record_orders(self) -> None:
        def is_stopping(name: str) -> bool:
            return any("deletionTimestamp" in each["metadata"] for each in self.api.list("Pod", name))

        def import_database(minor: str) -> None:
            files = {"/bin/postgres": f"#!/bin/sh\necho 15 >/data/PG_VERSION; exec sleep 10000{minor}"}
            self.import_images(sample_images.image("postgres:latest", files, {
                "Env": ["PATH=/bin", "PG_MAJOR=15", "PGDATA=/data"], "Cmd": ["postgres"]}))

        # Version 2: `stop` waits for web before it stops db.
        self.up("stopping", db=SERVER, web={**STUCK, "depends_on": ["db"]})
        self.leave_running("app stop stopping --timeout 86400", lambda: is_stopping("stopping"))
        self.assertEqual(self.api.get("Deployment", "db", "stopping")["spec"]["replicas"], 1)

        # Version 3: an update that must keep the major version waits for the old pod.
        import_database("1")
        database = {**STUCK, "image": "postgres:latest", "command": ["postgres"], "volumes": ["data:/data"]}
        self.up("updating", db=database)
        import_database("2")
        self.leave_running("run -e cluster.app('updating').update({keepMajor:true,timeout:86400})",
                           lambda: is_stopping("updating"))


class Stored04(FixtureCase):
    ARCHIVE = Recording04.ARCHIVE

    def setUp(self) -> None:
        super().setUp()
        self.start()
        self.api = Api(self.agent.address, None, 8080)
        self.addCleanup(self.api.close)
        # The stored Node is ready at first, and a deployment would then ask it to pull.
        self.ctl("node", "cordon", "node-1")
        wait_for_api(lambda: self.api.get("Node", "node-1")["spec"].get("unschedulable"), 30, "the cordon")

    def column(self, command: str, *fields: str) -> list[list[object]]:
        rows = wait_for(lambda: json.loads(self.ctl(*command.split(), "--json", check=False) or "{}").get("items"), 30,
                        command)
        return sorted([row[field] for field in fields] for row in rows)

    def up(self, name: str) -> str:
        return self.ctl("compose", "up", "-p", name, "-f", str(self.root / "projects" / name / "compose.json"))

    def settings(self, name: str) -> list[str]:
        return [each["id"] for each in self.shown("app", "show", name)["settings"]]

    def check_cluster_settings(self) -> None:
        sso = self.shown("access", "sso", "show")
        self.assertEqual((sso["provider"]["issuer"], sso["provider"]["clientId"]), (ISSUER, "deck"))
        self.assertEqual(sso["grants"], [{"group": "admins", "namespaces": [], "role": "admin"},
                                         {"group": "team", "namespaces": ["shop"], "role": "operator"}])
        self.assertEqual(self.column("node outside", "outside"), [[["server.test"]]])
        self.assertEqual(self.column("backup drill list", "name", "schedule"), [["notes", NEVER]])
        self.assertEqual(self.column("ingress routes", "host", "restrictions"),
                         [["admin.test", ["password"]], ["shop.test", []]])

    def check_definitions(self) -> None:
        self.assertEqual(self.column("app tasks shop", "task", "schedule", "command"), [["cleanup", NEVER, ["true"]]])
        self.assertEqual(self.column("app tasks blog/blog", "task", "schedule"), [["update", NEVER]])

        settings = self.settings("shop")
        self.assertLessEqual({"domain.admin.test", "web.env.MODE"}, set(settings))
        self.up("shop")
        self.assertEqual(self.settings("shop"), settings)
        self.assertEqual(self.api.get("Secret", "web-env", "shop")["data"], {"MODE": "ZmFzdA=="})
        reach, = self.shown("app", "show", "shop")["reach"]
        self.assertEqual((reach["state"], reach["from"]), ("isolated", ["blog/blog"]))
        self.assertIn(["admin.test", ["password"]], self.column("ingress routes", "host", "restrictions"))

        self.up("down")
        self.assertEqual(self.settings("down"), ["web.env.MODE"])
        self.ctl("app", "import", "-n", "imported", str(self.root / "export"))
        self.assertIn("web.env.MODE", self.settings("imported/shop"))

    def check_replaced_data(self) -> None:
        self.assertIn(["displaced", ["data"]], self.column("app timeline notes", "kind", "volumes"))
        entry, = (each for each in self.shown("trash", "list")["items"] if each["name"] == "notes/data")
        volume, = (each for each in self.shown("volume", "list")["items"] if each["claim"] == "notes/data")
        directories = (volume["directory"], entry["directories"][0].partition(":")[2])
        self.assertEqual([(self.root / "state" / each / "note").read_text() for each in directories],
                         ["saved\n", "unsaved\n"])

    def test_what_04_has_added(self) -> None:
        self.check_cluster_settings()
        self.check_replaced_data()
        self.check_definitions()


class Stored05(Stored04):
    ARCHIVE = Recording05.ARCHIVE

    def test_what_05_has_added(self) -> None:
        self.assertEqual(self.shown("release", "feed")["url"], FEED)
        self.assertTrue(self.shown("app", "docker-view", "monitor")["restarts"])
        self.assertEqual(self.shown("app", "show", "copy/blog")["source"], "compose")

        self.ctl("app", "undelete", "gone")
        self.assertEqual(self.column("app tasks gone", "task", "schedule"), [["report", NEVER]])

        # The renamed service has kept its setting, and a file that declares the removed domain gets its restriction.
        self.assertEqual(self.settings("moved"), ["front.env.MODE"])
        project(self.root, "moved", front={**STOPPED, "x-quarterdeck-domains": [{"host": "moved.test", "port": 8080}]})
        self.up("moved")
        wait_for(lambda: ["moved.test", ["from 10.0.0.0/8"]] in self.column("ingress routes", "host", "restrictions"),
                 30, "the restricted route")

    def test_running_orders_continue(self) -> None:
        self.api.delete("Pod", namespace="stopping", labelSelector="app.kubernetes.io/component=web",
                        gracePeriodSeconds=0)
        wait_for_api(lambda: self.api.get("Deployment", "db", "stopping")["spec"]["replicas"] == 0, 60, "db stops")

        def update() -> dict:
            return self.api.call("GET", f"{DEPLOYMENTS}/updating/updating")["items"][0]
        self.assertEqual((update()["phase"], update()["options"]["keepsMajor"]), ("Verifying", True))

        def template() -> dict:
            return self.api.get("Deployment", "db", "updating")["spec"]["template"]
        updated = template()
        self.api.call("PATCH", f"{DEPLOYMENTS}/updating/updating", {})
        wait_for_api(lambda: template() != updated, 60, "the aborted update rolls back, as its order says")


def load_tests(loader: unittest.TestLoader, *_: object) -> unittest.TestSuite:
    """The recordings run only by their names."""
    return unittest.TestSuite(map(loader.loadTestsFromTestCase, (Stored04, Stored05)))


if __name__ == "__main__":
    main()
