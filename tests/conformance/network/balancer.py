# SPDX-License-Identifier: GPL-3.0-or-later
"""confd and the router against one agent (AK-9, AK-10), and the template language against Go's own, in kubectl."""
import collections
import http.client
import http.server
import json
import os
import socket
import subprocess
import tempfile
import threading
from pathlib import Path

import sample_images
from local_cluster import call, etcdctl
from qdtest import Case, main, on_test_net, program, proves, wait_for
from solo_agent import SoloAgent

ROUTER = on_test_net("127.0.0.32")
LANGUAGE = """{{/* a comment */ -}}
{{- $d := .data}}{{range $k, $v := $d}}{{$k}}={{$v}},{{end}} {{len $d}} {{$d}} {{.data.none}}
{{if eq $d.a "x" "1"}}yes{{else}}no{{end}} {{if not $d.b}}1{{else if lt 1 2}}2{{else}}3{{end}}
{{with $d.none}}set{{else}}unset{{end}} {{with $x := $d.a}}{{.}}{{$x}}{{end}} {{or "" 0 "c"}} {{and 1 "" 2}}|
{{$n := 0}}{{range $d}}{{$n = len .}}{{end}}{{$n}} {{range $d.none}}x{{else}}empty{{end}}
{{printf "%5s|%-5s|%03d|%+d|%x|%q|%.2f|%v|%t|%%" "a" "b" 7 3 255 "q\\"\\n" 1.5 $d true}}
{{print 1 2 "a" 3}} {{println "a" 1}}{{"a b&c" | urlquery}} {{slice "hello" 1 3}} {{index $d "b" | len | printf "%d"}}
{{define "row"}}<{{.}}>{{end}}{{template "row" $d.a}}{{block "other" 0x10}}[{{.}}]{{end}}
  a  {{- -1 -}}  b {{`raw\\n`}} {{"\\u00e9\\t"}} {{ne 1 2}} {{ge "a" "b"}} {{1.50}} {{(index . "data").a}}
"""


class Backend(http.server.BaseHTTPRequestHandler):
    """Responds with its port and what it received. It hangs up on /drop and waits for ever on /hang."""

    def do_GET(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        self.server.seen.append(self.path)
        if self.path == "/hang":
            self.rfile.read(1)
        if self.path in ("/drop", "/hang"):
            return
        text = json.dumps({"port": self.server.server_port, "path": self.path, "body": body, **self.headers}).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(text)

    do_POST = do_HEAD = do_GET

    def log_message(self, *_):
        pass


class Balancer(Case):
    @classmethod
    def setUpClass(cls):
        cls.agent = SoloAgent("127.0.0.31")
        cls.addClassCleanup(cls.agent.stop)
        cls.agent.found()

    def setUp(self):
        super().setUp()
        self.dir = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.dest = self.dir / "out.conf"
        self.log = self.dir / "log"
        for name in ("conf.d", "templates"):
            (self.dir / name).mkdir()

    def etcd(self, *words):
        run = etcdctl(self.agent.endpoint(), *words)
        self.assertEqual(run.returncode, 0, run.stderr)

    def resource(self, template, keys, more=""):
        (self.dir / "templates/t.tmpl").write_bytes(template.encode())
        (self.dir / "conf.d/t.toml").write_bytes(
            f'\ufeff[template]\r\n\tsrc = "t.tmpl"\r\ndest = "{self.dest}"\r\nkeys = ["{keys}"]\r\n{more}'.encode())

    def confd(self, *flags, status=0, env=None):
        run = subprocess.run([program("quarterdeck-balancer"), "confd", "-confdir", self.dir, *flags], text=True,
                             capture_output=True, timeout=60, check=False,
                             env={**os.environ, "ETCDCTL_ENDPOINTS": self.agent.endpoint(), **(env or {})})
        self.assertEqual(run.returncode, status, run.stderr)
        return run.stderr

    def background(self, *words):
        with self.log.open("w") as log:
            process = subprocess.Popen([program("quarterdeck-balancer"), *words], stderr=log)
        self.addCleanup(process.wait)
        self.addCleanup(process.terminate)

    def await_content(self, text):
        wait_for(lambda: self.dest.exists() and self.dest.read_text() == text, 30, f"the file to hold {text!r}")

    def await_log(self, text):
        wait_for(lambda: text in self.log.read_text(), 30, f"{text!r} in the log")

    @proves("K40")
    def test_the_language_is_that_of_go(self):
        expected = subprocess.run(
            [f"{sample_images.TOOLS}/usr/bin/kubectl", "create", "configmap", "x", "--dry-run=client",
             "--from-literal=a=1", "--from-literal=b=é", "-o", f"go-template={LANGUAGE}"],
            capture_output=True, text=True, timeout=60, check=True).stdout
        self.resource('{{with json (getv "/doc")}}' + LANGUAGE + "{{end}}", "/doc")
        self.confd("-onetime", "-backend", "env", env={"DOC": '{"data": {"a": "1", "b": "é"}}'})
        self.assertEqual(self.dest.read_text(), expected)

    @proves("K39", "K54")
    def test_a_file_is_checked_replaced_and_reloaded_only_when_it_changes(self):
        reloads = self.dir / "reloads"
        self.etcd("set", "/one/app/value", "good")
        self.resource('{{getv "/app/value"}}\r\n', "/app", f'prefix = "/one"\nmode = "640"\ngid = {os.getgid()}\n'
                      f'check_cmd = "grep -q good {{{{.src}}}}"\nreload_cmd = "echo >>{reloads}"\n')
        self.assertIn("will not be modified", self.confd("-onetime", "-noop"))
        self.assertFalse(self.dest.exists())
        self.assertRegex(self.confd("-onetime"), r"\dZ \S+ \S+\[\d+\]: INFO Target config \S+ has been updated")
        first = self.dest.stat()
        self.assertEqual((self.dest.read_bytes(), first.st_mode & 0o7777), (b"good\r\n", 0o640))
        self.assertIn(" in sync", self.confd("-onetime", "-debug"))
        self.etcd("set", "/one/app/value", "bad")
        self.assertIn("Config check failed", self.confd("-onetime", status=1))
        self.assertEqual((self.dest.stat().st_ino, reloads.read_text()), (first.st_ino, "\n"))
        self.assertEqual(list(self.dir.glob(".*")), [])

    @proves("K56", "K58")
    def test_flags_override_the_settings_file(self):
        self.etcd("set", "/two/a/v", "file")
        self.etcd("set", "/two/b/v", "flag")
        self.resource('{{getv "/v"}}', "/v")
        settings = self.dir / "confd.toml"
        settings.write_text(f'nodes = ["http://{ROUTER}:1", "{self.agent.endpoint()}"]\nprefix = "/two/a"\n'
                            'interval = 1\n')
        self.confd("-onetime", "-config-file", settings, "-prefix=/two/b")
        self.assertEqual(self.dest.read_text(), "flag")
        self.assertIn('backend "consul" is not supported', self.confd("-backend", "consul", status=1))
        self.assertIn("not defined: -wach", self.confd("-wach", status=2))
        self.background("confd", "-confdir", self.dir, "-config-file", settings)
        self.await_content("file")
        self.etcd("set", "/two/a/v", "polled")
        self.await_content("polled")

    @proves("K56", "K51")
    def test_watching_follows_changes_and_survives_errors(self):
        self.resource('{{range gets "/three/*"}}{{(json .Value).port}} {{end}}', "/three")
        self.background("confd", "-confdir", self.dir, "-watch", "-node", self.agent.endpoint())
        self.await_log("100: Key not found (/three)")
        self.etcd("set", "/three/a", '{"port": 1}')
        self.await_content("1 ")
        self.etcd("set", "/three/b", "{broken")
        self.await_log("line 1: json: invalid JSON")
        self.assertEqual(self.dest.read_text(), "1 ")
        self.etcd("set", "/three/b", '{"port": 2}')
        self.await_content("1 2 ")
        self.etcd("set", "/three/a", '{"port": 1}', "--ttl", "1")
        self.await_content("2 ")

    def backend(self):
        server = http.server.ThreadingHTTPServer((ROUTER, 0), Backend)
        server.seen = []
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return server

    def router(self, prefix):
        self.background("vulcand", f"--etcd={self.agent.endpoint()}", f"--etcdKey={prefix}", f"--interface={ROUTER}",
                        f"--apiInterface={ROUTER}")

        def is_ready():
            try:
                return self.api("GET", "status") == (200, {"Status": "ok"})
            except OSError:
                return False
        wait_for(is_ready, 30, "the router")

    def api(self, method, path, document=None):
        status, body = call(f"http://{ROUTER}:8182", method, f"/v2/{path}", document=document)
        return status, json.loads(body)

    def request(self, path, method="GET", body=None, headers=None):
        connection = http.client.HTTPConnection(ROUTER, 8181, timeout=60)
        self.addCleanup(connection.close)
        connection.request(method, path, body, headers or {})
        response = connection.getresponse()
        return response.status, json.loads(response.read() or "{}")

    def await_ports(self, path, *servers):
        expected = {server.server_port: 2 for server in servers}
        wait_for(lambda: collections.Counter(self.request(path)[1].get("port") for _ in range(2 * len(servers)))
                 == expected, 30, f"equal shares for {list(expected)}")

    @proves("K60", "K61", "K62", "K63")
    def test_the_router_follows_its_keys(self):
        servers = [self.backend() for _ in range(3)]
        urls = [json.dumps({"URL": f"http://{ROUTER}:{server.server_port}"}) for server in servers]
        self.router("vulcand")
        for path in ("hosts", "listeners/a", "frontends/f1/middlewares", "top/frontends"):
            status, reply = self.api("GET", path)
            self.assertEqual(status, 400)
            self.assertIn("are not supported", reply["message"])
        self.etcd("set", "/vulcand/backends/b1/backend", '{"Type": "http"}')
        self.etcd("set", "/vulcand/frontends/f1/frontend", '{"Type": "http", "BackendId": "b1", "Route": "Path(`/`)"}')
        wait_for(lambda: self.request("/")[0] == 500, 30, "a backend without servers")
        for number, url in enumerate(urls):
            self.etcd("set", f"/vulcand/backends/b1/servers/srv{number}", url)
        self.await_ports("/", *servers)
        self.assertEqual(self.request("/other"), (404, {"error": "not found"}))
        self.etcd("rm", "/vulcand/backends/b1/servers/srv0")
        self.await_ports("/", *servers[1:])
        self.etcd("set", "/vulcand/backends/b1/servers/srv1", urls[1], "--ttl", "1")
        self.await_ports("/", servers[2])

        self.etcd("set", "/vulcand/backends/b2/backend", '{"Type": "http"}')
        self.etcd("set", "/vulcand/backends/b2/servers/only", urls[0])
        self.etcd("set", "/vulcand/frontends/f2/frontend",
                  '{"Type": "http", "BackendId": "b2", "Route": "PathRegexp(`/api/.*`)"}')
        self.await_ports("/api/x", servers[0])
        self.await_ports("/", servers[2])
        _, seen = self.request("/api/a%20b?c=d", "POST", "text", {"X-Forwarded-For": "192.0.2.1", "Host": "site"})
        self.assertEqual((seen["path"], seen["body"], seen["Host"]), ("/api/a%20b?c=d", "text", "site"))
        self.assertRegex(seen["X-Forwarded-For"], r"^127[\d.]+$")
        self.assertEqual(self.request("/api/x", "HEAD"), (200, {}))
        with socket.create_connection((ROUTER, 8181), 60) as client:
            client.sendall(b"POST /api/x HTTP/1.1\r\nHost: site\r\nContent-Length: 1048577\r\n\r\n")
            self.assertIn(b" 413 ", client.makefile("rb").readline())

        self.etcd("set", "/vulcand/frontends/f2/middlewares/auth", "{}")
        wait_for(lambda: self.request("/api/x")[0] == 501, 30, "the frontend with a middleware to refuse")
        self.assertIn("/vulcand/frontends/f2/middlewares/auth", self.api("GET", "status")[1]["Problems"][0])

    @proves("K63")
    def test_the_api_writes_the_keys_and_failures_are_retried_only_when_safe(self):
        servers = [self.backend() for _ in range(2)]
        closed = self.enterContext(socket.socket())
        closed.bind((ROUTER, 0))
        self.router("other")
        frontend = {"Id": "f", "Type": "http", "BackendId": "b", "Route": "PathRegexp(`/.*`)"}
        self.assertEqual(self.api("POST", "frontends", {"Frontend": frontend})[0], 404)
        self.assertEqual(self.api("POST", "backends", {"Backend": {"Id": "../x", "Type": "http"}})[0], 400)
        self.assertEqual(self.api("POST", "backends", {"Backend": {"Id": "b", "Type": "http"}})[0], 200)
        for name, port in zip("xyz", (closed.getsockname()[1], *(server.server_port for server in servers))):
            server = {"Server": {"Id": name, "URL": f"http://{ROUTER}:{port}"}, "TTL": "1h"}
            self.assertEqual(self.api("POST", "backends/b/servers", server)[0], 200)
        self.assertEqual(self.api("POST", "frontends", {"Frontend": frontend}), (200, frontend))
        self.assertEqual([each["Id"] for each in self.api("GET", "backends/b/servers")[1]["Servers"]], list("xyz"))
        self.assertIn('"ttl"', self.agent.read("/v2/keys/other/backends/b/servers/x"))
        wait_for(lambda: self.request("/")[0] == 200, 30, "the frontend")
        self.assertEqual({self.request("/", "POST", "x")[0] for _ in range(6)}, {200})

        def drops():
            return sum(server.seen.count("/drop") for server in servers)
        self.assertEqual((self.request("/drop", "POST", "x")[0], drops()), (502, 1))
        self.assertEqual((self.request("/drop")[0], drops()), (502, 3))
        settings = {"Timeouts": {"Read": "300ms"}}
        self.api("POST", "backends", {"Backend": {"Id": "b", "Type": "http", "Settings": settings}})
        self.api("DELETE", "backends/b/servers/x")
        self.etcd("set", "/other/marker", "{}")
        self.await_log("/other/marker")
        self.assertEqual(self.request("/hang")[0], 504)
        self.assertEqual(self.api("DELETE", "backends/b")[0], 409)
        self.assertEqual([self.api("DELETE", path)[0] for path in ("frontends/f", "backends/b")], [200, 200])
        self.assertEqual(self.api("GET", "backends"), (200, {"Backends": []}))


if __name__ == "__main__":
    main()
