# SPDX-License-Identifier: GPL-3.0-or-later
"""The HTTP listeners and clients under awkward conditions: port scans, no free descriptors, http_proxy, a discovery
service that throttles or redirects, and several members on one address."""
import http.server
import json
import os
import resource
import shutil
import socket
import ssl
import subprocess
import tempfile
import threading

from bare_agents import BareAgent
from control_client import ControlClient
from local_cluster import call, get, put
from qdtest import Case, main, program, proves, wait_for
from wires import alone, own_network


class HttpNetwork(Case):
    @classmethod
    def setUpClass(cls):
        own_network()

    def agent(self, name, address):
        agent = BareAgent(name, address)
        self.addCleanup(agent.stop)
        return agent

    def serve(self, respond):
        """A server on loopback; respond(path) returns status, headers and body. Returns its URL."""
        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                status, headers, body = respond(self.path)
                self.send_response(status)
                for name, value in {**headers, "Content-Length": len(body)}.items():
                    self.send_header(name, value)
                self.end_headers()
                self.wfile.write(body.encode())

            do_CONNECT = do_PUT = do_GET

            def log_message(self, *_):
                pass

        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return f"http://127.0.0.1:{server.server_port}"

    @proves()
    def test_listeners_accept_again_after_idle_connections_and_emfile(self):
        agent = self.agent("solo", "127.0.0.95").init()
        urls = f"http://{agent.address}:2379,https://{agent.address}:2381"
        agent.start("--listen-client-urls", urls, "--advertise-client-urls", urls, "--auto-tls", "--discovery-port",
                    "8087").await_health()
        context = ssl.create_default_context(cafile=f"{agent.dir}/state/pki/ca.crt")
        ports = (2379, 2381, 49153, 8087)

        def check_every_listener():
            for port in ports:
                url = f"{'https' if port == 2381 else 'http'}://{agent.address}:{port}"
                self.assertIn(call(url, "GET", "/none", context=context)[0], (404, 503))
            with socket.socket(socket.AF_UNIX) as link:
                link.settimeout(30)
                link.connect(f"{agent.dir}/fleet.sock")
                link.sendall(b"GET / HTTP/1.0\r\n\r\n")
                self.assertEqual(link.recv(5), b"HTTP/")

        def open_idle_connections():
            links = [socket.create_connection((agent.address, port)) for port in ports for _ in range(60)]
            for link in links[60:120:2]:
                link.sendall(b"\x16\x03\x01\x02\x00\x01")  # the beginning of a TLS handshake
            links.append(socket.socket(socket.AF_UNIX))
            links[-1].connect(f"{agent.dir}/fleet.sock")
            return links

        def descriptors():
            return len(os.listdir(f"/proc/{agent.process.pid}/fd"))

        limit = descriptors() + 20
        links = open_idle_connections()
        check_every_listener()
        for link in links:
            link.close()
        wait_for(lambda: descriptors() < limit, 10, "the connections are closed")
        resource.prlimit(agent.process.pid, resource.RLIMIT_NOFILE, (limit, limit))
        links = open_idle_connections()
        wait_for(lambda: descriptors() >= limit, 10, "the agent runs out of descriptors")
        for link in links:
            link.close()
        check_every_listener()

    @proves()
    def test_discovery_and_the_etcd_proxy_ignore_http_proxy(self):
        proxied = []
        url = self.serve(lambda path: proxied.append(path) or (502, {}, ""))
        environment = {"http_proxy": url, "https_proxy": url, "all_proxy": url, "no_proxy": ""}
        service = self.agent("service", "10.0.0.100").init()  # not loopback, which Qt never sends to a proxy
        service.start("--etcd-address", service.address, "--discovery-port", "8087", env=environment).await_health()
        token = call(f"http://{service.address}:8087", "GET", "/new?size=1")[1]
        call(token, "PUT", f"/1f?value=service%3Dhttp://{service.address}:2380")
        proxy = self.agent("proxy", "127.0.0.96")
        proxy.start("--proxy", "on", "--listen-client-urls", proxy.endpoint(), "--discovery", token, env=environment)
        self.assertTrue(put(proxy.await_health().endpoint(), "/through", "the proxy"))
        self.assertEqual(proxied, [])

    def discover(self, url):
        """What an agent prints before it gives up."""
        agent = self.agent("newcomer", "127.0.0.97")
        done = agent.command(*agent.setup(), "--discovery", url + "/token")
        self.assertEqual(done.returncode, 1)
        return done.stderr

    @proves()
    def test_discovery_retries_a_429(self):
        responses = [(429, {"Retry-After": 1}, "slow down"), (200, {}, json.dumps({"node": {"value": "many"}}))]
        printed = self.discover(self.serve(lambda _: responses.pop(0)))
        self.assertIn("retrying in 1 s: HTTP 429 Too Many Requests", printed)
        self.assertIn("size key is bad", printed)

    @proves()
    def test_discovery_names_the_cause_of_a_refusal(self):
        followed = []
        elsewhere = self.serve(lambda path: followed.append(path) or (404, {}, ""))
        printed = self.discover(self.serve(lambda path: (307, {"Location": elsewhere + path}, "")))
        self.assertIn(f"redirects to another origin, {elsewhere}/token", printed)
        self.assertEqual(followed, [])
        self.assertIn("HTTP 403 Forbidden", self.discover(self.serve(lambda _: (403, {}, ""))))
        self.assertIn("size key not found", self.discover(elsewhere))

    @proves()
    def test_members_run_as_etcd_share_one_address(self):
        directory = tempfile.mkdtemp(prefix="qd-shared-")
        self.addCleanup(shutil.rmtree, directory)
        os.symlink(program("quarterdeckd"), f"{directory}/etcd")
        subprocess.run([program("quarterdeckd"), "authority", f"{directory}/ca"], check=True, capture_output=True)
        processes = {}

        def client(number):
            return f"http://127.0.0.1:{number}379"

        def peer(number):
            return f"http://127.0.0.1:{number}380"

        def stop(number):
            processes[number].terminate()
            processes[number].wait(60)

        def start(number, members, state="new"):
            cluster = ",".join(f"m{each}={peer(each)}" for each in members)
            flags = ["--name", f"m{number}", "--authority", "ca", "--listen-peer-urls", peer(number),
                     "--initial-advertise-peer-urls", peer(number), "--listen-client-urls", client(number),
                     "--advertise-client-urls", client(number), "--initial-cluster", cluster,
                     "--initial-cluster-state", state]
            processes[number] = subprocess.Popen(["./etcd", *flags], cwd=directory)
            self.addCleanup(stop, number)

        def check(members):
            for number in members:
                wait_for(lambda n=number: put(client(n), "/last", str(n)), 30, f"a write through m{number}")
                self.assertEqual(get(client(members[0]), "/last", query="?quorum=true"), str(number))
            wait_for(lambda: call(client(2), "GET", "/v2/machines")[1].count("http") == len(members), 30,
                     "every member has announced itself")

        for number in (2, 12, 22):
            start(number, (2, 12, 22))
        check((2, 12, 22))
        self.assertEqual(call(client(12), "POST", "/v2/members", document={"peerURLs": [peer(3)]})[0], 201)
        start(3, (2, 12, 22, 3), "existing")
        check((2, 12, 22, 3))
        for number in (2, 12, 22, 3):
            stop(number)
        for number in (3, 22, 12, 2):
            start(number, (2, 12, 22, 3))
        check((2, 12, 22, 3))
        pki = f"{directory}/m3.etcd/pki"
        with ControlClient("127.0.0.1", (f"{pki}/node.crt", f"{pki}/node.key"), port=3380 + 5064) as control:
            self.assertEqual(control.welcome["node"]["name"], "m3")
        token = subprocess.run([program("quarterdeckd"), "token", "--state", f"{directory}/m3.etcd"],
                               capture_output=True, text=True, timeout=60, check=True)
        self.assertRegex(token.stdout, r"^qd1\.")


if __name__ == "__main__":
    alone()
    main()
