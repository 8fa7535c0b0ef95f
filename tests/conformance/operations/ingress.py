#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""HAProxy on a voter and a worker. The Services "one" and "two" lead to this test's own servers on node 1."""
import base64
import collections
import contextlib
import hashlib
import http.client
import http.server
import json
import os
import pathlib
import signal
import ssl
import struct
import subprocess
import threading
import time

import qdtest
from certificates import Authority, openssl
from ingress_case import NETWORKING, IngressCase, backend, rule, site, tls_secret
from kube_case import HTTPD, Response, container, is_ready, manifest, service, workload
from qdtest import proves, time_bound, wait_for

SERVERS = {"one": 9001, "two": 9002}
FRAME = b"\x81\x82\0\0\0\0hi"


class Echo(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_GET(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if self.headers.get("Upgrade") == "websocket":
            return self.echo_frames()
        headers = {name.lower(): ",".join(self.headers.get_all(name)) for name in self.headers}
        body = json.dumps({"server": self.server.name, **headers}).encode()
        self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s"
                         % (len(body), body))

    do_POST = do_GET

    def echo_frames(self):
        digest = hashlib.sha1((self.headers["Sec-WebSocket-Key"] + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11").encode())
        self.wfile.write(b"HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
                         b"Sec-WebSocket-Accept: %s\r\n\r\n" % base64.b64encode(digest.digest()))
        while frame := self.rfile.read(len(FRAME)):
            self.wfile.write(b"\x81\x02" + frame[-2:])

    def handle(self):
        with contextlib.suppress(ConnectionError):  # HAProxy resets its idle connections
            super().handle()


class Ingress(IngressCase):
    WORKERS = 1
    NETWORK = "own"

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.ca = Authority(cls.cluster.dir, "web")
        for name, port in SERVERS.items():
            server = http.server.ThreadingHTTPServer((cls.ips[0], port), Echo, bind_and_activate=False)
            server.socket.close()
            server.name, server.socket = name, cls.space.socket()
            server.socket.bind(server.server_address)
            server.socket.listen(64)
            threading.Thread(target=server.serve_forever, daemon=True).start()
            cls.expose(name, port)
        cls.api.create(manifest("Namespace", "other"))
        cls.cluster.ctl("ingress", "enable", "--node", "node-1", "--node", "node-2")

    @classmethod
    def expose(cls, name, port):
        outside = manifest("Service", name, spec={"ports": [{"port": 80}]})
        outside["metadata"]["annotations"] = {"quarterdeck/backend-ca": "none"}
        cls.api.create(outside)
        cls.api.create(manifest("EndpointSlice", name, {"kubernetes.io/service-name": name}, addressType="IPv4",
                                ports=[{"name": "", "port": port}], endpoints=[{"addresses": [cls.ips[0]]}]))

    def reaches(self, name, host, path="/", **options):
        return self.eventually(lambda: self.fetch(host, path, **options),
                               lambda got: got and got.code == 200 and got.body["server"] == name,
                               f"{host}{path} reaches {name}").body

    def haproxies(self, node):
        """The user IDs, by process."""
        found = {}
        for pid in self.cluster.processes(node):
            with contextlib.suppress(OSError):
                status = pathlib.Path(f"/proc/{pid}/status").read_text()
                if status.startswith("Name:\thaproxy\n"):
                    found[pid] = int(status.split("Uid:")[1].split()[0])
        return found

    def reloads(self):
        status = self.eventually(self.status, lambda each: each["ready"], "the ingress is ready")
        return [node["reloads"] for node in status["nodes"]]

    @contextlib.contextmanager
    def load(self, host, method, tls=None):
        """On each node, one client reuses its connection and one does not. None retries."""
        results, stop = [], threading.Event()

        def run(node, headers):
            with contextlib.closing(self.connect(host, node, tls)) as client:
                while not stop.wait(0.005):
                    try:
                        client.request(method, "/", b"x" if method == "POST" else None, headers)
                        response = client.getresponse()
                        response.read()
                        results.append(response.status)
                    except (OSError, http.client.HTTPException) as error:
                        results.append(repr(error))
                        client.close()
        threads = [threading.Thread(target=run, args=(node, headers))
                   for node in (1, 2) for headers in ({}, {"Connection": "close"})]
        for node in (1, 2):
            self.responds(200, host, node=node, tls=tls)
        for thread in threads:
            thread.start()
        try:
            yield
            wait_for(lambda: len(results) > 200, 30, "enough requests")
        finally:
            stop.set()
            for thread in threads:
                thread.join()
        print(f"{len(results)} requests to {host}")
        self.assertEqual(collections.Counter(results), {200: len(results)})

    @proves()
    def test_01_bad_settings_change_nothing(self):
        self.refuses("node-9", "ingress", "enable", "--node", "node-9")
        self.refuses("reserved", "ingress", "enable", "--https-port", "6443")
        self.refuses("port 9001 of node-1", "ingress", "enable", "--http-port", "9001")
        self.refuses("Invalid address", "ingress", "enable", "--address", "10.0.0.300")
        self.assertEqual(self.status()["settings"]["httpPort"], 80)
        print("HAProxy", self.status()["nodes"][0]["version"])
        self.assertEqual(sorted(uid == 0 for uid in self.haproxies(2).values()), [False, True])

    @proves("OPS1")
    def test_02_hosts_and_paths(self):
        path = self.ingress("paths", site("*.wild.test"), rule("own.wild.test", ("/only", "Prefix", "two")),
                            rule("a.test", ("/api", "Prefix", "one"), ("/api/v2/", "Prefix", "two"),
                                 ("/api/x", "Exact", "two"), ("/a b#\"\n%[src]", "ImplementationSpecific", "two")))
        self.ingress("fallback", rule("b.test", ("/api", "Prefix", "one")), defaultBackend=backend("two"))
        self.ingress("foreign", site("c.test"), ingressClassName="another")
        expected = {"a.test/api": "one", "A.test.:80/api/?q": "one", "a.test/apis": 404, "a.test/api/v2": "two",
                    "a.test/api/x": "two", "a.test/api/x/": "one", "a.test/a%20b%23%22%0A%[src]/c": "two",
                    "a.test/api/../private": 400, "x.wild.test/": "one", "x.y.wild.test/": 404, "wild.test/": 404,
                    "own.wild.test/": 404, "own.wild.test/only": "two", "b.test/api": "one", "c.test/": 404}
        for node in (1, 2):
            self.reaches("two", "b.test", "/else", node=node)
            for url, outcome in expected.items():
                host, _, rest = url.partition("/")
                response = self.fetch("unused", "/" + rest, {"Host": host}, node=node)
                self.assertEqual(response.body["server"] if response.code == 200 else response.code, outcome, url)
        self.eventually(lambda: self.api.call("GET", path)["status"]["loadBalancer"],
                        lambda got: got == {"ingress": [{"ip": ip} for ip in self.ips]}, "the status")
        general = self.ingress("general", defaultBackend=backend("two"))
        self.reaches("two", "c.test")
        self.assertEqual(self.fetch("a.test", "/apis").code, 404)
        self.api.call("DELETE", general)
        self.responds(404, "c.test")

    @proves("OPS1")
    def test_03_tls_redirects_and_headers(self):
        self.api.apply(tls_secret("secure", self.ca.issue("secure.test")))
        self.ingress("secure", site("secure.test"), tls=[{"secretName": "secure"}])
        self.ingress("moved", site("old.test"), annotations={"quarterdeck/redirect": "https://secure.test"})
        seen = self.reaches("one", "secure.test", node=2, tls=self.ca.client(),
                            headers={"X-Forwarded-For": "192.0.2.1", "X-Forwarded-Prefix": "/x"})
        self.assertEqual([seen.get(f"x-forwarded-{name}") for name in ("for", "proto", "host", "port", "prefix")],
                         [self.ips[0], "https", "secure.test", "443", None])
        for host in ("secure.test", "old.test"):
            response = self.responds(308, host, "/a?b=c", headers={"X-Forwarded-Proto": "https"})
            self.assertEqual(response.headers["Location"], "https://secure.test/a?b=c")
        self.assertEqual(self.space.sh(f"curl -sk --noproxy '*' --resolve secure.test:443:{self.ips[1]} -o /dev/null "
                                       "-w '%{http_version} %{http_code}' https://secure.test/"), "2 200")
        self.assertRaises(ssl.SSLError, self.fetch, "unknown.test", tls=self.ca.client())

    @proves()
    def test_04_a_bad_object_harms_no_other(self):
        weak = [os.path.join(self.cluster.dir, name) for name in ("weak.crt", "weak.key")]
        openssl("req", "-x509", "-newkey", "rsa:512", "-nodes", "-subj", "/CN=w", "-out", weak[0], "-keyout", weak[1])
        self.ingress("older", site("older.test"), namespace="other")
        for name, files in {"weak": weak, "mixed": (weak[0], self.ca.key), "good": self.ca.issue("good.test")}.items():
            self.api.apply(tls_secret(name, files))
            self.ingress(name, site(f"{name}.test"), tls=[{"secretName": name}])
        self.reaches("one", "good.test", tls=self.ca.client())
        self.ingress("older", rule("good.test", ("/login", "Prefix", "one")), namespace="other")
        for name in ("auth-type", "rewrite-target"):
            self.ingress(name, rule("good.test", (f"/{name}", "Prefix", "two")),
                         annotations={f"nginx.ingress.kubernetes.io/{name}": "x"})
        for source, state, cause in (("other/older", "Rejected", "belongs to the namespace default"),
                                     ("default/mixed", "Degraded", "does not match"),
                                     ("default/auth-type", "Rejected", "may restrict access"),
                                     ("default/rewrite-target", "Degraded", "rewrite-target is ignored")):
            self.assertIn(cause, self.wait_row("ingress routes", source=f"ingress/{source}", state=state)["message"])
        self.responds(503, "good.test", "/auth-type", tls=self.ca.client())
        self.reaches("one", "good.test", "/login", tls=self.ca.client())
        self.eventually(self.status, lambda got: "weak.test" in got["nodes"][1]["message"], "the weak key is reported")
        self.wait_problem("ingress.route")
        self.api.delete("Secret", "weak")
        self.reloads()

    @proves("OPS2")
    def test_05_reloads_lose_nothing(self):
        self.api.apply(tls_secret("busy", self.ca.issue("busy.test")))
        self.ingress("busy", site("busy.test"), tls=[{"secretName": "busy"}])
        self.reaches("one", "busy.test", tls=self.ca.client())
        idle, tunnel = (self.enterContext(contextlib.closing(self.connect("busy.test", tls=self.ca.client())))
                        for _ in range(2))
        idle.request("GET", "/")
        idle.getresponse().read()
        idle_since = time.monotonic()
        tunnel.request("GET", "/", headers={"Connection": "Upgrade", "Upgrade": "websocket",
                                            "Sec-WebSocket-Version": "13", "Sec-WebSocket-Key": "A" * 22 + "=="})
        self.assertEqual(tunnel.getresponse().status, 101)
        with self.load("busy.test", "POST", self.ca.client()):
            for number in range(10):
                self.ingress("changing", site(f"change-{number}.test", "two"))
                for node in (1, 2):
                    self.reaches("two", f"change-{number}.test", node=node)
        tunnel.sock.sendall(FRAME)
        self.assertEqual(tunnel.sock.recv(10), b"\x81\x02hi")
        is_kept_alive = time.monotonic() - idle_since < 70  # HAProxy closes an idle connection after 75 s
        with time_bound():
            self.assertTrue(is_kept_alive)
        if is_kept_alive:
            idle.request("GET", "/", headers={"Host": "change-9.test"})
            seen = json.load(idle.getresponse())
            self.assertEqual((seen["server"], seen["x-forwarded-for"]), ("two", self.ips[0]))

    @proves("OPS2")
    def test_06_a_rolling_update_loses_nothing(self):
        def deploy(version):
            web = container(version, HTTPD, readinessProbe={"tcpSocket": {"port": 8080}, "periodSeconds": 1},
                            lifecycle={"preStop": {"exec": {"command": ["sleep", "2"]}}})
            self.api.apply(workload("Deployment", "web", web, replicas=2))
            self.wait_pods("app=web", 2, lambda pod: is_ready(pod) and pod["spec"]["containers"][0]["name"] == version,
                           seconds=90)
        self.api.apply(service("web"))
        self.ingress("web", site("web.test", "web"))
        deploy("first")
        before = self.reloads()
        with self.load("web.test", "GET"):
            deploy("second")
        self.assertEqual(self.reloads(), before)

    @proves("OPS1")
    def test_07_units_share_a_route(self):
        template = pathlib.Path(self.cluster.dir, "app@.service")
        template.write_text(f"[Service]\nExecStart=/bin/sleep 1000\n[X-Ingress]\nHost=unit.test\nPort=%i\n"
                            f"[X-Fleet]\nMachineID={self.cluster.nodes()['node-1']['id']}\n")
        self.cluster.ctl("unit", "submit", str(template))
        self.cluster.ctl("unit", "start", *(f"app@{port}.service" for port in (*SERVERS.values(), 9003)))
        for name in SERVERS:
            self.reaches(name, "unit.test", node=2)
        with self.load("unit.test", "POST"):  # nothing listens on port 9003
            self.cluster.ctl("unit", "stop", "app@9001.service")
            self.eventually(lambda: {self.fetch("unit.test", node=2).body["server"] for _ in range(6)},
                            lambda names: names == {"two"}, "the stopped unit gets no requests")

    @proves()
    def test_08_it_outlives_the_agent_and_returns_after_a_crash(self):
        self.ingress("steady", site("steady.test"))
        with self.load("steady.test", "POST"):
            for node in (2, 1):
                self.cluster.restart_agent(node)
            wait_for(lambda: self.cluster.ctl("ingress", "status", check=False).returncode == 0, 40, "ready again")
        self.assertEqual(self.reloads(), [0, 0])
        crashed = self.haproxies(2)
        for pid in crashed:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        wait_for(lambda: not crashed.keys() & self.haproxies(2).keys(), 10, "HAProxy has ended")
        self.reaches("one", "steady.test", node=2)

    @proves()
    def test_09_backend_protocols(self):
        pem, config = (pathlib.Path(self.cluster.dir, name) for name in ("backend.pem", "backend.cfg"))
        pem.write_text("".join(pathlib.Path(path).read_text() for path in self.ca.issue("backend")))
        config.write_text(f"frontend app\nmode http\ntimeout client 9s\nbind :9011 proto h2\nbind :9012 ssl crt {pem}\n"
                          f"bind :9013 ssl crt {pem} alpn h2,http/1.1\n"
                          "http-request return content-type text/plain lf-string %[req.ver]/%[ssl_fc] "
                          "hdr x-port %[src_port]\n")
        server = self.enterContext(subprocess.Popen(
            ["nsenter", "--target", str(self.space.pid), "--net", "haproxy", "-n", "100", "-f", config]))
        self.addCleanup(server.kill)
        for name, port, seen in (("h2c", 9011, "2.0/0"), ("https", 9012, "1.1/1"), ("grpcs", 9013, "2.0/1")):
            self.ingress(name, site(f"{name}.test", name), annotations={"quarterdeck/backend-protocol": name})
            self.responds(503, f"{name}.test")
            self.expose(name, port)
            self.assertEqual(self.responds(200, f"{name}.test").text, seen)
            # The server was added at run time. Like one in the file, it reuses its connections.
            before, ports = self.reloads(), set()
            with self.subTest(name), contextlib.closing(self.connect(f"{name}.test")) as client:
                for _ in range(20):
                    client.request("GET", "/")
                    ports.add(Response(client.getresponse()).headers["x-port"])
                self.assertLess(len(ports), 5)
                self.assertEqual(self.reloads(), before)

    @proves()
    def test_09_an_http2_upload_has_a_large_window(self):
        self.api.create(tls_secret("upload", self.ca.issue("upload.test")))
        self.ingress("upload", site("upload.test"), tls=[{"hosts": ["upload.test"], "secretName": "upload"}])
        context = self.ca.client()
        self.responds(200, "upload.test", tls=context)
        context.set_alpn_protocols(["h2"])
        client = self.enterContext(contextlib.closing(self.connect("upload.test", tls=context)))
        client.connect()
        client.sock.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + bytes.fromhex("000000 04 00 00000000"))
        with client.sock.makefile("rb") as frames:
            length = int.from_bytes(frames.read(9)[:3], "big")
            settings = dict(struct.iter_unpack("!HI", frames.read(length)))
        initial_window_size = 4
        self.assertGreaterEqual(settings.get(initial_window_size, 65535), 4 << 20)

    @proves("OPS3")
    def test_09_cert_manager_and_the_class_nginx(self):
        token, nginx = "/.well-known/acme-challenge/token", "nginx.ingress.kubernetes.io/"
        self.ingress("chart", site("chart.test"), ingressClassName="nginx", tls=[{"secretName": "pending"}])
        self.ingress("solver", rule("chart.test", (token, "Exact", "two")), annotations={
            "kubernetes.io/ingress.class": "nginx", nginx + "whitelist-source-range": "0.0.0.0/0,::/0"})
        self.ingress("office", site("office.test"),
                     annotations={nginx + "whitelist-source-range": "203.0.113.0/24,::/0"})
        self.ingress("plain", site("plain.test"), tls=[{"secretName": "pending"}],
                     annotations={nginx + "ssl-redirect": "False", nginx + "proxy-read-timeout": "31536000"})
        self.reaches("one", "plain.test")
        self.assertEqual([self.fetch(host, token).code for host in ("chart.test", "office.test")], [404, 403])
        self.refuses("Invalid class", "ingress", "enable", "--class", "No Name")
        self.assertIn("Adopted classes: nginx", self.cluster.ctl("ingress", "enable", "--class", "nginx").stdout)
        self.reaches("two", "chart.test", token, node=2)
        self.responds(308, "chart.test")
        # The cluster's own ACME client gets only the other tokens.
        self.cluster.ctl("certificate", "issuer", "acme", "--server", "https://127.0.0.1:1/", "--accept-terms",
                         "--email", "admin@example.test")
        self.assertRegex(self.responds(200, "chart.test", token + "2").text, r"^token2\.")
        self.reaches("two", "chart.test", token)
        self.cluster.ctl("certificate", "issuer", "none")
        self.cluster.ctl("ingress", "enable", "--class", "none")
        self.responds(404, "chart.test", token)

    @proves("OPS3")
    def test_09_trusted_proxies(self):
        def seen(chain):
            body = self.reaches("one", "behind.test", node=2,
                                headers={"X-Forwarded-For": chain, "X-Forwarded-Proto": "https"})
            return [body[f"x-forwarded-{name}"] for name in ("for", "proto", "port")]
        self.ingress("behind", site("behind.test"))
        self.refuses("Invalid trusted proxy", "ingress", "enable", "--trusted-proxy", "10.0.0.1/8")
        self.refuses("needs a trusted proxy", "ingress", "enable", "--proxy-protocol", "on")
        self.cluster.ctl("ingress", "enable", "--trusted-proxy", "198.51.100.0/24")
        self.assertEqual(seen("192.0.2.1"), [self.ips[0], "http", "80"])
        self.cluster.ctl("ingress", "enable", "--trusted-proxy", "198.51.100.0/24", "--trusted-proxy", self.ips[0])
        for chain, address in (("192.0.2.9, 192.0.2.1", "192.0.2.1"), ("2001:db8::1, 198.51.100.7", "2001:db8::1"),
                               ("198.51.100.7", "198.51.100.7"), ("192.0.2.9, unknown", self.ips[0])):
            self.assertEqual(seen(chain), [address, "https", "443"], chain)
        self.cluster.ctl("ingress", "enable", "--proxy-protocol", "on")
        with contextlib.closing(self.connect("behind.test", 2)) as client:
            client.send(b"PROXY TCP4 192.0.2.5 192.0.2.6 40000 80\r\n")
            client.request("GET", "/", headers={"X-Forwarded-For": "192.0.2.1"})
            self.assertEqual(json.load(client.getresponse())["x-real-ip"], "192.0.2.5")
        self.cluster.ctl("ingress", "enable", "--trusted-proxy", "none")
        self.assertEqual(seen("192.0.2.1"), [self.ips[0], "http", "80"])

    @proves()
    def test_10_a_host_keeps_its_own_certificate(self):
        rsa = [os.path.join(self.cluster.dir, name) for name in ("rsa.crt", "rsa.key")]
        openssl("req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=rsa.sni.test",
                "-out", rsa[0], "-keyout", rsa[1])
        self.api.apply(tls_secret("rsa", rsa))
        self.ingress("rsa", site("rsa.sni.test"), tls=[{"secretName": "rsa"}])
        for name, files, rules in (("wild", self.ca.issue("*.sni.test"), [site("*.sni.test")]),
                                   ("any", self.ca.issue("rsa.sni.test", self.ips[0]), [])):
            self.api.apply(tls_secret(name, files, "other"))
            self.ingress(name, *rules, namespace="other", defaultBackend=backend("none"), tls=[{"secretName": name}])
        for host in (self.ips[0], "a.sni.test"):
            self.responds(503, host, tls=self.ca.client())
        self.assertEqual(self.fetch("rsa.sni.test", tls=ssl.create_default_context(cafile=rsa[0])).code, 200)

    @proves()
    def test_11_changing_and_disabling(self):
        path = self.ingress("last", site("last.test"))
        self.cluster.ctl("ingress", "enable", "--all-voters", "--http-port", "8081")
        self.PORTS = (8081, 443)
        self.reaches("one", "last.test")
        wait_for(lambda: not self.haproxies(2), 30, "HAProxy has left the worker")
        self.cluster.ctl("ingress", "disable")
        wait_for(lambda: not self.haproxies(1), 30, "HAProxy has stopped")
        wait_for(lambda: not self.api.call("GET", f"{NETWORKING}/ingressclasses")["items"], 30, "the class is gone")
        self.assertEqual(self.api.call("GET", path)["status"]["loadBalancer"], {})
        self.assertIsNone(self.space.read("/run/quarterdeck/ingress/haproxy.cfg"))
        self.cluster.ctl("ingress", "enable", "--http-port", "8081")
        self.reaches("one", "last.test")


if __name__ == "__main__":
    qdtest.main()
