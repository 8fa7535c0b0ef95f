#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Certificates from the cluster's issuer, and from pebble through lego. Every server is on loopback."""
import contextlib
import http.server
import json
import os
import pathlib
import shutil
import socket
import ssl
import subprocess
import sys
import tempfile
import threading
import time
import unittest.mock

import local_cluster
import mock_lego5
import qdtest
from certificates import Authority
from ingress_case import IngressCase, site, tls_secret
from local_cluster import call
from qdtest import proves, wait_for

DNS = "127.0.0.1:8053"
DNS_CONTROL = "127.0.0.1:8055"
IS_UNSTABLE = bool(shutil.which("lego-stable"))  # see unstable_programs.py
PASSWORD = "password-of-the-dns-account"


def set_dns(verb, **record):
    return call(f"http://{DNS_CONTROL}", "POST", f"/{verb}", document=record)


class DnsProvider(http.server.BaseHTTPRequestHandler):
    """The API of lego's provider httpreq. For the name refused.test, it fails and quotes the password."""

    def do_POST(self):
        record = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        set_dns("set-txt" if self.path == "/present" else "clear-txt", host=record["fqdn"], value=record["value"])
        self.wfile.write(f"HTTP/1.0 {403 if 'refused' in record['fqdn'] else 200} X\r\n\r\nBad {PASSWORD}".encode())


class BusyCa(http.server.BaseHTTPRequestHandler):
    """Has a directory, and sheds every POST. `server.attempts` has the times of those that are signed."""

    def do_GET(self):
        url = f"https://127.0.0.1:{self.server.server_port}/new"
        directory = json.dumps(dict.fromkeys(("newNonce", "newAccount", "newOrder"), url))
        self.wfile.write(f"HTTP/1.0 200 OK\r\nReplay-Nonce: abcd\r\n\r\n{directory}".encode())

    do_HEAD = do_GET

    def do_POST(self):
        if self.rfile.read(int(self.headers["Content-Length"])):
            self.server.attempts.append(time.monotonic())
        problem = json.dumps({"type": "urn:ietf:params:acme:error:rateLimited", "detail": "Service busy"})
        head = f"HTTP/1.0 503 Busy\r\nRetry-After: 9\r\nContent-Length: {len(problem)}"
        self.wfile.write(f"{head}\r\n\r\n{problem}".encode())


class CertificateCase(IngressCase):
    PORTS = (5080, 5443)

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.ca = Authority(cls.cluster.dir, "web")
        cls.serve(8055, "pebble-challtestsrv", f"-dns01={DNS}", f"-management={DNS_CONTROL}", "-http01=", "-https01=",
                  "-tlsalpn01=", "-defaultIPv6=", f"-defaultIPv4={cls.ips[0]}")
        cls.trust = cls.start_pebble(14000, 86400)
        cls.cluster.ctl("ingress", "enable", "--http-port", str(cls.PORTS[0]), "--https-port", str(cls.PORTS[1]))

    @classmethod
    def serve(cls, port, *command):
        process = cls.enterClassContext(subprocess.Popen(
            command, stdout=subprocess.DEVNULL, env={"PEBBLE_VA_NOSLEEP": "1", "PEBBLE_AUTHZREUSE": "0"}))
        cls.addClassCleanup(process.kill)

        def listens():
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", port)) == 0
        wait_for(listens, 30, command[0])

    @classmethod
    def start_pebble(cls, port, validity_seconds):
        """Returns a TLS context that trusts what it issues."""
        certificate, key = cls.ca.issue("pebble", "127.0.0.1")
        config = pathlib.Path(cls.cluster.dir, "pebble.json")
        config.write_text(json.dumps({"pebble": {
            "listenAddress": f"127.0.0.1:{port}", "managementListenAddress": f"127.0.0.1:{port + 1}",
            "certificate": certificate, "privateKey": key, "httpPort": cls.PORTS[0], "tlsPort": cls.PORTS[1],
            "certificateValidityPeriod": validity_seconds}}))
        cls.serve(port + 1, "pebble", "-config", str(config), "-dnsserver", DNS)
        root = call(f"https://127.0.0.1:{port + 1}", "GET", "/roots/0", context=cls.ca.client())[1]
        return ssl.create_default_context(cadata=root)

    def use_acme(self, *options, port=14000):
        self.cluster.ctl("certificate", "issuer", "acme", "--server", f"https://127.0.0.1:{port}/dir", "--accept-terms",
                         "--email", "admin@example.test", "--server-ca", self.ca.certificate, *options)

    def secure(self, name, *hosts):
        path = self.ingress(name, *map(site, hosts), tls=[{"secretName": name, "hosts": hosts}])
        self.addCleanup(self.api.call, "DELETE", path)

    def serial(self, host, trust, node=1, other_than=None):
        """Of the certificate that the node serves, once a client can verify it."""
        def read():
            with contextlib.closing(self.connect(host, node, trust)) as client:
                client.connect()
                return client.sock.getpeercert()["serialNumber"]
        return self.eventually(read, lambda got: got not in (None, other_than), f"a certificate for {host}", 60)


class Certificates(CertificateCase):
    NODES = 3

    @proves("OPS4")
    def test_1_own_issuer_and_users_secrets(self):
        self.refuses("--server", "certificate", "issuer", "acme")
        self.cluster.ctl("certificate", "issuer", "cluster")
        trust = ssl.create_default_context(cadata=self.cluster.ctl("certificate", "ca").stdout)
        trust.verify_flags |= ssl.VERIFY_X509_STRICT
        self.secure("own", "own.test", "*.own.test")
        first = self.serial("a.own.test", trust)
        self.assertRaises(ssl.SSLCertVerificationError, self.fetch, "own.test",
                          tls=ssl.create_default_context(cafile=self.credentials()[0]))
        self.cluster.ctl("certificate", "renew", "own")
        self.serial("own.test", trust, other_than=first)

        supplied = self.api.apply(tls_secret("own", self.ca.issue("own.test")))
        self.serial("own.test", self.ca.client())
        self.assertIn("does not cover *.own.test", self.wait_row("certificate list", issuer="user")["message"])
        self.refuses("a user supplied it", "certificate", "renew", "own")
        self.assertEqual(self.api.get("Secret", "own")["data"], supplied["data"])

    @proves("OPS4")
    def test_2_every_node_responds_to_http_challenges(self):
        hosts = [f"via-{node}.test" for node in (1, 2, 3)]
        for host, ip in zip(hosts, self.ips):
            set_dns("add-a", host=host, addresses=[ip])
        self.use_acme()
        self.secure("http", *hosts)
        self.assertEqual(len({self.serial(host, self.trust, node) for node, host in enumerate(hosts, 1)}), 1)
        self.wait_row("certificate list", id="default/http", state="Valid", issuer="acme")
        self.assertEqual(self.fetch("unknown.test", "/.well-known/acme-challenge/token").code, 404)

    @proves()
    def test_3_the_back_off_survives_the_leader(self):
        set_dns("add-a", host="astray.test", addresses=["127.0.0.2"])
        self.use_acme()
        self.secure("astray", "astray.test")
        failed = self.wait_row("certificate list", id="default/astray", state="Failed", failures=1)
        self.assertIn("connection refused", failed["message"])
        self.wait_problem("tls.failed")
        for node in (3, 2, 1):
            self.cluster.restart_agent(node)
            wait_for(lambda: self.cluster.ctl("ingress", "status", check=False).returncode == 0, 40, "ready again")
        self.secure("later", "later.test")  # it would be attempted after "astray"
        self.serial("later.test", self.trust)
        self.assertEqual(self.wait_row("certificate list", id="default/astray"), failed)
        set_dns("clear-a", host="astray.test")
        self.cluster.ctl("certificate", "renew", "default/astray")
        self.serial("astray.test", self.trust)

    @proves("OPS4")
    def test_4_dns_challenges(self):
        provider = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), DnsProvider))
        threading.Thread(target=provider.serve_forever, daemon=True).start()
        self.addCleanup(provider.shutdown)
        self.use_acme()
        self.secure("wild", "*.wild.test")
        self.assertIn("--dns", self.wait_row("certificate list", id="default/wild", state="Failed")["message"])
        credentials = pathlib.Path(self.cluster.dir, "dns.env")
        credentials.write_bytes(f"\ufeffHTTPREQ_ENDPOINT=http://127.0.0.1:{provider.server_port}\r\n"
                                f"HTTPREQ_PASSWORD='{PASSWORD}'\r\n".encode())
        self.use_acme("--dns", "httpreq", "--dns-credentials", str(credentials), "--dns-resolver", DNS,
                      "--skip-propagation-check")
        self.serial("a.wild.test", self.trust)
        self.secure("refused", "refused.test")
        self.assertIn("Bad ***", self.wait_row("certificate list", id="default/refused", state="Failed")["message"])
        for words in (["events"], ["audit"], ["certificate", "issuer"]):
            self.assertNotIn(PASSWORD, self.cluster.ctl(*words, "--json").stdout)

    @proves("OPS4")
    def test_5_renewal_needs_no_command(self):
        trust = self.start_pebble(14010, 30)
        self.use_acme(port=14010)
        self.secure("brief", "brief.test")
        self.assertTrue(self.serial("brief.test", trust, other_than=self.serial("brief.test", trust)))


class Refusals(CertificateCase):
    @proves()
    def test_1_a_dns_provider_is_checked_when_it_is_set(self):
        for provider, cause in (("azure", "no DNS provider .*/usr/local/bin"), ("httpreq", "HTTPREQ_ENDPOINT")):
            with self.assertRaisesRegex(AssertionError, cause):
                self.use_acme("--dns", provider)
        self.assertIn("Issuer: none", self.cluster.ctl("certificate", "issuer").stdout)

    @proves()
    def test_2_a_busy_ca_is_tried_again_at_the_time_that_it_names(self):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(*self.ca.issue("busy", "127.0.0.1"))
        server = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), BusyCa))
        server.socket, server.attempts = context.wrap_socket(server.socket, server_side=True), []
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        self.use_acme(port=server.server_port)
        self.secure("busy", "busy.test")
        tries, cause = (6, "503 Busy") if IS_UNSTABLE else (1, "Service busy")  # a newer lego first retries by itself
        wait_for(lambda: len(server.attempts) >= tries, 90, "the first attempt")
        self.assertIn(f"{cause} (retry after", self.wait_row("certificate list", state="Failed")["message"])
        wait_for(lambda: len(server.attempts) > tries, 60, "the second attempt")
        self.assertGreaterEqual(server.attempts[tries] - server.attempts[tries - 1], 9)


class Lego5(CertificateCase):
    @classmethod
    def setUpClass(cls):
        directory = cls.enterClassContext(tempfile.TemporaryDirectory(dir=os.path.join(qdtest.SOURCE, "build")))
        program, cls.calls = pathlib.Path(directory, "lego"), pathlib.Path(directory, "calls")
        program.write_text(f'#!/bin/sh\necho "$@" >>"{cls.calls}"\n'
                           f'exec "{sys.executable}" "{mock_lego5.__file__}" "$@"\n')
        program.chmod(0o755)
        with unittest.mock.patch.dict(os.environ, PATH=f"{directory}:{os.environ['PATH']}"):
            super().setUpClass()

    @proves()
    def test_a_new_account_gets_the_key_of_the_issuer(self):
        self.use_acme()
        self.secure("web", "web.test")
        self.serial("web.test", self.trust)
        self.assertIn("accounts keyrollover", self.calls.read_text())


class OnEtcd(CertificateCase):
    @classmethod
    def setUpClass(cls):
        with unittest.mock.patch.object(local_cluster, "ON_ETCD", True):
            super().setUpClass()

    @proves()
    def test_issue_renew_and_disable(self):
        self.use_acme()
        self.secure("web", "web.test")
        first = self.serial("web.test", self.trust)
        self.cluster.ctl("certificate", "renew", "web")
        self.serial("web.test", self.trust, other_than=first)
        self.assertEqual(self.fetch("web.test").headers["Location"], "https://web.test:5443/")
        self.cluster.ctl("ingress", "disable")
        wait_for(lambda: not self.cluster.pid_of(1, "haproxy"), 30, "HAProxy has stopped")


if __name__ == "__main__":
    qdtest.main()
