# SPDX-License-Identifier: GPL-3.0-or-later
"""The base of the automation suites: three voters, and a web server that records its requests."""
import json
import os
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from local_cluster import LocalCluster
from qdctl_case import DONE, QdctlCase
from qdtest import wait_for


class WebServer(ThreadingHTTPServer):
    """`routes` maps the first segment of a path to a function that takes the request and returns (headers, body)."""
    daemon_threads = True

    def __init__(self, address="127.0.0.1"):
        self.routes, self.requests = {}, []
        super().__init__((address, 0), WebRequest)
        self.host = f"{address}:{self.server_port}"
        self.url = f"http://{self.host}"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def bodies(self, path):
        return [body.decode() for each, body in self.requests if each == path]


class WebRequest(BaseHTTPRequestHandler):
    def do_GET(self):
        self.body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.requests.append((self.path, self.body))
        headers, body = self.server.routes.get(self.path.split("/")[1], lambda _: ({}, b""))(self)
        try:
            self.send_response(int(headers.pop("Status", "200").split()[0]))
            for name, value in {**headers, "Content-Length": len(body)}.items():
                self.send_header(name, value)
            self.end_headers()
            self.wfile.write(body)
        except ConnectionError:  # the test has killed the client
            pass

    do_POST = do_GET

    def log_message(self, *_):
        pass


class AutomationCase(QdctlCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = LocalCluster(3, "127.0.0.61", workers=1).start("--presence-ttl", "10")
        cls.addClassCleanup(cls.cluster.stop)
        cls.web = WebServer()
        cls.addClassCleanup(cls.web.shutdown)

    def create(self, name, text, *options, status=DONE, suffix=".js", **more):
        path = os.path.join(self.folder(), name + suffix)
        with open(path, "w", encoding="utf-8") as file:
            file.write(text)
        self.addCleanup(self.ctl, "automation", "remove", name)
        return self.expect(status, "automation", "create", name, path, *options, **more)

    def read(self, *words, field="items"):
        """Empty during an election."""
        return json.loads(self.ctl(*words, "--json").stdout or "{}").get(field, [])

    def runs(self, name):
        return self.read("automation", "history", name)

    def await_run(self, name, what, **fields):
        return wait_for(lambda: next((run for run in self.runs(name) if fields.items() <= run.items()), None), 60,
                        f"{name}: {what}")

    def problems(self):
        return {(each["rule"], each["name"]): each["cause"] for each in self.read("cluster", "health", field="problems")
                if each["rule"].startswith("automation.")}

    def evaluate(self, code):
        return self.expect(DONE, "run", "-e", code).stdout.strip()

    def apply(self, manifest):
        self.evaluate(f"cluster.kube.apply({json.dumps(manifest)}, {{force: true}})")

    def secret(self, name, **values):
        self.apply({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "stringData": values})
