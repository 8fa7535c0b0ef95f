#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""A domain's restriction covers every port and node, and its command succeeds only once that is so."""
import base64
import contextlib
import http.client
import http.server
import json
import os
import signal
import ssl
import subprocess
import threading
from pathlib import Path

import qdtest
from certificates import Authority, openssl
from ingress_case import site
from kube_case import HTTPD, IMAGE, manifest
from pending_upgrade import begin_upgrade, end_upgrade, findings
from qdtest import proves, wait_for
from route_case import NGINX, Mirror, RouteCase

ANN = {"Authorization": "Basic " + base64.b64encode(b"ann:sesame").decode()}
CLOSED = "quarterdeck/closed-ports"


class Guarantees(RouteCase):
    WORKERS = 1

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.cluster.ctl("ingress", "enable", "--node", "node-1", "--node", "node-2")
        cls.cluster.ctl("node", "cordon", "node-2")

    def up(self, name: str, **web: object) -> subprocess.CompletedProcess[str]:
        file = Path(self.cluster.dir, f"{name}.yaml")
        file.write_text(json.dumps({"name": name, "services": {"web": {
            "image": IMAGE, "command": ["sh", "-c", HTTPD], "restart": "always", "init": True, **web}}}))
        return self.cluster.ctl("compose", "-f", str(file), "up", check=False, timeout=200)

    def domain(self, name: str, *options: str, host: str = "", service: str = "") -> subprocess.CompletedProcess[str]:
        words = [f"--option={each}" for each in ("ssl-redirect=false", *options)]
        words += ["--service", service] if service else []
        return self.cluster.ctl("app", "domain", "add", name, host or f"{name}.test", *words, check=False, timeout=200)

    def succeeds(self, run: subprocess.CompletedProcess[str]) -> str:
        self.assertEqual(run.returncode, 0, run.stdout + run.stderr)
        return run.stdout + run.stderr

    def fails(self, run: subprocess.CompletedProcess[str], cause: str) -> None:
        self.assertNotEqual(run.returncode, 0, run.stdout + run.stderr)
        self.assertIn(cause, run.stdout + run.stderr)

    def codes(self, host: str, headers: dict[str, str] | None = None) -> list[int]:
        return [self.fetch(host, headers=headers, node=node).code for node in (1, 2)]

    def open_at(self, port: int) -> list[bool]:
        """Whether each node serves a page there."""
        def serves(address: str) -> bool:
            with contextlib.closing(http.client.HTTPConnection(address)) as client:
                client.sock = self.space.socket()
                try:
                    client.sock.connect((address, port))
                except ConnectionRefusedError:
                    return False
                client.request("GET", "/")
                return client.getresponse().status == 200
        return [serves(address) for address in self.ips[:2]]

    def wait_open(self, port: int, is_open: bool) -> None:
        self.eventually(lambda: self.open_at(port), lambda got: got == [is_open] * 2, f"port {port} open: {is_open}")

    @proves()
    def test_a_restriction_closes_the_published_ports_that_it_does_not_name(self) -> None:
        ports = ["8092:8080", "30092:8080"]
        self.succeeds(self.up("wiki", ports=ports))
        self.succeeds(self.domain("wiki", service="web:8080"))
        self.wait_open(8092, True)

        self.assertIn("Port 8092 is closed", self.succeeds(self.domain("wiki", "password=ann:sesame")))
        self.assertEqual((self.codes("wiki.test"), self.codes("wiki.test", ANN)), ([401, 401], [200, 200]))
        self.assertEqual(self.open_at(8092) + self.open_at(30092), [False] * 4)
        self.assertNotIn(":8092", self.cluster.ctl("app", "list", "--json").stdout)
        self.assertNotIn("Service wiki/", self.cluster.ctl("network", "exposure", "--json").stdout)
        self.kubectl("-n", "wiki", "annotate", "service", "web-published", CLOSED + "-")
        self.assertEqual(self.api.get("Service", "web-published", "wiki")["metadata"]["annotations"][CLOSED], "8092")

        self.assertIn("Port 8092 is no longer closed", self.succeeds(self.domain("wiki", "open-ports=8092")))
        self.wait_open(8092, True)
        self.assertEqual(self.open_at(30092), [False, False])
        self.assertNotIn("open-ports", self.wait_row("ingress routes", host="wiki.test")["message"])

        self.succeeds(self.domain("wiki", "open-ports=", "password=", "allow-list=203.0.113.7"))
        self.assertEqual(self.open_at(8092), [False, False])
        self.fails(self.up("wiki", ports=[f"{self.ips[0]}:8093:8080"]), "open-ports=8093")
        self.succeeds(self.domain("wiki", "allow-list="))
        self.wait_open(8092, True)

    @proves()
    def test_the_upgrade_asks_before_a_port_closes(self) -> None:
        begin_upgrade(self)
        service = manifest("Service", "old", spec={"type": "LoadBalancer", "ports": [{"port": 8094}]})
        self.api.apply(service)
        self.api.apply(manifest("EndpointSlice", "old", {"kubernetes.io/service-name": "old"}, addressType="IPv4",
                                ports=[{"name": "", "port": 9001}], endpoints=[{"addresses": [self.ips[0]]}]))
        backend = {"service": {"name": "old", "port": {"number": 8094}}}
        self.ingress("old", {"host": "old.test"}, defaultBackend=backend,
                     annotations={NGINX + "whitelist-source-range": "203.0.113.7"})
        self.responds(403, "old.test")
        self.wait_open(8094, True)
        self.assertIn("restricted-port:Service/default/old/8094", findings(self))
        self.succeeds(self.up("early", ports=["8095:8080"]))
        self.fails(self.domain("early", "password=ann:sesame", service="web:8080"), "8095 stays open until")
        end_upgrade(self)
        self.wait_open(8094, False)
        self.wait_open(8095, False)

    @proves()
    def test_a_password_waits_for_every_node_or_names_the_open_one(self) -> None:
        self.succeeds(self.up("blog", expose=[8080]))
        self.succeeds(self.domain("blog", service="web:8080"))
        for _ in range(3):
            self.succeeds(self.domain("blog", "password="))
            self.eventually(lambda: self.codes("blog.test"), lambda got: got == [200, 200], "the site is open")
            self.succeeds(self.domain("blog", "password=ann:old"))
            self.assertEqual(self.codes("blog.test"), [401, 401])
        self.succeeds(self.domain("blog", "password=ann:sesame"))
        self.assertEqual(self.codes("blog.test", ANN), [200, 200])
        self.succeeds(self.domain("blog", "password="))
        self.eventually(lambda: self.codes("blog.test"), lambda got: got == [200, 200], "the site is open")

        agent = self.cluster.agent_pid(2)
        os.kill(agent, signal.SIGSTOP)
        try:
            self.succeeds(self.domain("blog", "timeout=90"))  # nothing is at stake
            for _ in ("the change", "its repetition"):
                self.fails(self.domain("blog", "password=ann:sesame"), "node-2 may still serve blog.test without")
                self.assertEqual(self.codes("blog.test"), [401, 200])
            self.eventually(lambda: self.cluster.ctl("cluster", "health", check=False).stdout,
                            lambda text: "node-2 may serve a site without its restrictions" in text, "health names it")
        finally:
            os.kill(agent, signal.SIGCONT)
        self.responds(401, "blog.test", node=2)
        self.succeeds(self.domain("blog", "password=ann:sesame"))
        wait_for(lambda: "ingress.open" not in self.cluster.ctl("cluster", "health", "--json", check=False).stdout,
                 30, "the problem has ended")

    @proves()
    def test_a_domain_on_a_wrong_port_fails(self) -> None:
        self.succeeds(self.up("shop", expose=[8080]))
        self.fails(self.domain("shop", service="web:8081"), "Nothing accepts connections at port 8081")
        self.responds(404, "shop.test")
        self.succeeds(self.domain("shop", service="web:8080"))
        self.responds(200, "shop.test")
        self.fails(self.domain("shop", service="web:8082"), "Nothing accepts connections at port 8082")
        self.responds(200, "shop.test")

        ingress = {"apiVersion": "networking.k8s.io/v1", "kind": "Ingress", "metadata": {"name": "extra"},
                   "spec": {"rules": [site("manifest.test", "shop-https")]}}
        request = json.dumps({"name": "extra", "namespace": "shop", "objects": [ingress], "timeout": 3})
        for _ in ("the deployment", "its repetition"):
            self.fails(self.cluster.ctl("run", "-e", f"cluster.apps.deploy({request})", check=False),
                       "The Service shop-https lacks the port 80")

    @proves()
    def test_a_route_from_traefiks_labels_gets_the_option(self) -> None:
        labels = {"traefik.http.routers.a.rule": "Host(`label.test`) || Host(`alias.test`)"}
        self.succeeds(self.up("label", expose=[8080], labels=labels))
        self.succeeds(self.domain("label", "response-headers=X-A: 1"))
        self.eventually(lambda: self.fetch("label.test"), lambda got: got.headers["X-A"] == "1", "the header is set")
        self.succeeds(self.domain("label", "password=ann:sesame"))
        self.succeeds(self.up("label", expose=[8080], labels=labels))
        self.assertEqual([self.codes("label.test"), self.codes("label.test", ANN), self.codes("alias.test")],
                         [[401, 401], [200, 200], [200, 200]])
        rows = [row for row in self.cluster.items("ingress", "routes") if row["source"].startswith("ingress/label/")]
        self.assertEqual(sorted((row["host"], row["state"] == "Rejected") for row in rows),
                         [("alias.test", False), ("label.test", False)])
        self.fails(self.domain("label", service="web:9000"), "another service or port")

    def self_signed(self, name: str) -> tuple[str, str]:
        certificate, key = (os.path.join(self.cluster.dir, name + suffix) for suffix in (".crt", ".key"))
        openssl("req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=nas", "-addext",
                "basicConstraints=CA:FALSE", "-out", certificate, "-keyout", key)
        return certificate, key

    def serve_tls(self, port: int, files: tuple[str, str]) -> ssl.SSLContext:
        """Loading another certificate into the result replaces the server's."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(*files)
        context.options |= ssl.OP_NO_TICKET
        context.maximum_version = ssl.TLSVersion.TLSv1_2

        class Secured(Mirror):
            def setup(self) -> None:
                self.request.settimeout(10)
                self.request = context.wrap_socket(self.request, server_side=True, do_handshake_on_connect=False)
                super().setup()

            def handle(self) -> None:
                with contextlib.suppress(OSError), self.request:  # the client rejects the certificate
                    super().handle()
        server = http.server.ThreadingHTTPServer((self.ips[0], port), Secured, bind_and_activate=False)
        server.socket.close()
        server.socket = self.space.socket()
        server.socket.bind(server.server_address)
        server.socket.listen(64)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        return context

    def forward(self, host: str, port: int, *options: str) -> subprocess.CompletedProcess[str]:
        return self.cluster.ctl("ingress", "forward", "--http-only", host, f"https://{self.ips[0]}:{port}",
                                *(f"--option={each}" for each in options), check=False)

    @proves()
    def test_a_forward_pins_a_self_signed_certificate(self) -> None:
        context = self.serve_tls(9021, self.self_signed("first"))
        self.succeeds(self.forward("nas.test", 9021))
        self.ingress("asks", site("asks.test"), annotations={"quarterdeck/auth-url": "https://nas.test.example/"})
        self.succeeds(self.forward("nas.test.example", 9021))
        for host in ("nas.test", "asks.test"):
            self.responds(200, host)

        context.load_cert_chain(*self.self_signed("second"))
        self.succeeds(self.cluster.ctl("ingress", "forward", "--http-only", "reload.test", f"{self.ips[0]}:9001"))
        for host in ("nas.test", "asks.test"):  # after a reload, no session is resumed
            self.responds(503, host)
        self.fails(self.forward("nas.test", 9021), "Cannot verify the certificate")
        self.succeeds(self.forward("nas.test", 9021, "backend-ca="))
        self.responds(200, "nas.test")

    @proves()
    def test_a_forward_verifies_the_ca_and_the_name(self) -> None:
        authority = Authority(self.cluster.dir, "home")
        context = self.serve_tls(9022, authority.issue("box.test"))
        ca = "backend-ca=" + Path(authority.certificate).read_text()
        for options, cause in (((), "Cannot verify"), ((ca, "backend-name=other.test"), "Cannot verify"),
                               (("backend-ca=junk",), "Invalid backend-ca"), (("backend-name=a b",), "backend-name")):
            self.fails(self.forward("box.test", 9022, *options), cause)
        self.fails(self.forward("box.test", 9023), "Cannot read the certificate")
        self.assertNotIn("box.test", self.kubectl("get", "ingress").stdout)
        self.succeeds(self.forward("box.test", 9022, ca, "backend-name=box.test"))
        self.responds(200, "box.test")

        context.load_cert_chain(*authority.issue("other.test"))
        self.succeeds(self.cluster.ctl("ingress", "forward", "--http-only", "again.test", f"{self.ips[0]}:9001"))
        self.responds(503, "box.test")
        self.succeeds(self.forward("box.test", 9022, "backend-ca=none"))
        self.responds(200, "box.test")

    @proves()
    def test_the_upgrade_names_an_unverified_machine(self) -> None:
        self.serve_tls(9024, self.self_signed("third"))
        begin_upgrade(self)
        self.succeeds(self.forward("kept.test", 9024, "backend-ca=none"))
        forward = self.wait_row("ingress routes", host="kept.test")["source"].split("/")[-1]
        self.kubectl("annotate", "service", forward, "quarterdeck/backend-ca-", "quarterdeck/backend-name-")
        self.expose("own", 9024)
        self.ingress("own", site("own.test", "own"), annotations={NGINX + "backend-protocol": "HTTPS"})
        self.responds(200, "own.test")
        self.assertLessEqual({f"backend-certificate:Service/default/{name}" for name in (forward, "own")},
                             set(findings(self)))
        end_upgrade(self)
        row = self.wait_row("ingress routes", host="own.test", state="Degraded", endpoints=0)
        self.assertIn("quarterdeck/backend-ca", row["message"])
        self.assertEqual(self.fetch("kept.test").code, 200)

        self.kubectl("annotate", "service", "own", "quarterdeck/backend-name=own.test")  # no public CA has signed it
        self.wait_row("ingress routes", host="own.test", state="Active")
        self.assertNotEqual(self.fetch("own.test").code, 200)
        self.responds(503, "own.test")
        self.assertIn("verifyhost own.test", self.space.sh("cat /run/quarterdeck/ingress/haproxy.cfg"))
        self.assertTrue(self.status()["ready"])


if __name__ == "__main__":
    qdtest.main()
