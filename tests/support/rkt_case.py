# SPDX-License-Identifier: GPL-3.0-or-later
"""A node with rkt, signing keys, and a web site on the node's loopback interface."""
import contextlib
import ctypes
import gzip
import http.server
import json
import os
import pathlib
import socket
import ssl
import subprocess
import tarfile
import threading

from certificates import Authority
from local_cluster import LocalCluster
from network_namespaces import CLONE_NEWNET, Namespace
from qdtest import Case, wait_for
from sample_images import TOOLS, Entry, tar

BUSYBOX = pathlib.Path(TOOLS, "bin", "busybox")
APPLETS = "sh cat echo grep hostname httpd id ip ls nc readlink sleep touch true wget"
SIGNER = "Publisher (ACI signing key) <publisher@example.test>"


def pairs(**values):
    return [{"name": name, "value": value} for name, value in values.items()]


def link(name, target, kind=tarfile.SYMTYPE):
    return Entry("rootfs/" + name, kind=kind, target=target)


def manifest(name, script=None, version="1.0", app=None, **fields):
    """With `script`, the image runs that in a shell."""
    if script is not None:
        fields["app"] = {"exec": ["/bin/sh", "-c", script], "user": "0", "group": "0", **(app or {})}
    return {"acKind": "ImageManifest", "acVersion": "0.7.1", "name": name,
            "labels": pairs(version=version, os="linux"), **fields}


def aci(document, files=None, entries=()):
    return tar([Entry("manifest", json.dumps(document).encode()), Entry("rootfs", mode=0o755, kind=tarfile.DIRTYPE),
                *(Entry("rootfs/" + path, text.encode()) for path, text in (files or {}).items()), *entries])


class Site(http.server.ThreadingHTTPServer):
    """Serves `pages`, which maps a request's target to bytes, or to the text of a redirect."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.server.requests.append((self.path, self.headers["Authorization"]))
            page = self.server.pages.get(self.path)
            self.send_response(404 if page is None else 302 if isinstance(page, str) else 200)
            if isinstance(page, str):
                self.send_header("Location", page)
            body = page if isinstance(page, bytes) else b""
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, *_):
            pass

    def __init__(self, namespace, port, pages, requests, tls=None):
        super().__init__(None, self.Handler, bind_and_activate=False)
        self.pages, self.requests = pages, requests
        self.socket.close()
        self.socket = namespace.socket()
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        self.socket.bind(("127.0.0.1", port))
        self.socket.listen()
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, *_):
        pass  # rkt closes the connection when it refuses a response


class RktCase(Case):
    """The publisher's key is trusted for example.test, and the image example.test/base has busybox."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = LocalCluster(1, network="own")
        cls.addClassCleanup(cls.cluster.stop)
        cls.cluster.start()
        cls.pid = cls.cluster.engine_pid(1)
        cls.root = pathlib.Path(f"/proc/{cls.pid}/root")
        cls.work = pathlib.Path(cls.cluster.dir, "node-1", "rkt-test")
        (cls.work / "gnupg").mkdir(mode=0o700, parents=True)
        cls.addClassCleanup(subprocess.run, ["gpgconf", "--homedir", cls.work / "gnupg", "--kill", "gpg-agent"])
        authority = Authority(cls.work)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(*authority.issue("example.test"))
        cls.environment = {"PATH": "/usr/sbin:/usr/bin", "SSL_CERT_FILE": authority.certificate, "LANG": "C.UTF-8"}
        cls.pages, cls.requests = {}, []
        for port, context in ((443, tls), (8000, None)):
            Site(Namespace(cls.pid), port, cls.pages, cls.requests, context)
        cls.node("sh", "-c", "echo 127.0.0.1 example.test >> /etc/hosts")
        cls.key = cls.make_key("publisher", SIGNER, "rsa2048")
        cls.rkt("trust", "--skip-fingerprint-review", "--prefix", "example.test", "publisher.gpg")
        programs = [Entry("rootfs/bin/busybox", BUSYBOX.read_bytes(), 0o755),
                    *(link("bin/" + name, "busybox") for name in APPLETS.split())]
        cls.rkt("fetch", cls.signed("base.aci", aci(manifest("example.test/base"), entries=programs)))

    def setUp(self):
        super().setUp()
        self.requests.clear()

    @classmethod
    def command(cls, *words):
        return ["nsenter", "--target", str(cls.pid), "--all", f"--wdns={cls.work}", *map(str, words)]

    @classmethod
    def node(cls, *words, status=0, text=""):
        """Runs a command on the node. `status` is the exit status that it must have, or None."""
        done = subprocess.run(cls.command(*words), env=cls.environment, input=text, capture_output=True, text=True,
                              timeout=200)
        if status not in (None, done.returncode):
            raise AssertionError(f"{words} exited {done.returncode}: {done.stdout}{done.stderr}")
        return done

    @classmethod
    def rkt(cls, *words, **options):
        return cls.node("rkt", *words, **options)

    @classmethod
    def gpg(cls, *words, data=None):
        return subprocess.run(["gpg", "--homedir", cls.work / "gnupg", "--batch", "--passphrase", "", *words],
                              input=data, capture_output=True, check=True).stdout

    @classmethod
    def make_key(cls, name, user, algorithm="ed25519", expiry="never", options=()):
        """Exports the public key to NAME.gpg, and returns the fingerprint."""
        cls.gpg(*options, "--quick-generate-key", user, algorithm, "sign", expiry)
        (cls.work / f"{name}.gpg").write_bytes(cls.gpg("--armor", "--export", "=" + user))
        return cls.gpg("--with-colons", "--list-keys", "=" + user).decode().split("fpr")[1].split(":")[9].lower()

    @classmethod
    def signature(cls, data, key=None, options=()):
        return cls.gpg(*options, "--armor", "--local-user", key or cls.key, "--detach-sig", data=data)

    @classmethod
    def signed(cls, name, data, key=None, options=()):
        """Writes a file and its signature, and returns the name."""
        (cls.work / name).write_bytes(data)
        (cls.work / f"{name}.asc").write_bytes(cls.signature(data, key, options))
        return name

    def app(self, name, script, files=None, **options):
        """A signed image file that runs a script on the base image."""
        document = manifest("example.test/" + name, script, dependencies=[{"imageName": "example.test/base"}],
                            **options)
        return self.signed(name + ".aci", aci(document, files))

    @contextlib.contextmanager
    def node_network(self):
        """Moves this thread, and the processes that it starts, into the node's network namespace."""
        setns = ctypes.CDLL(None).setns
        with open("/proc/thread-self/ns/net", "rb") as own, open(f"/proc/{self.pid}/ns/net", "rb") as node:
            self.assertEqual(setns(node.fileno(), CLONE_NEWNET), 0)
            try:
                yield
            finally:
                setns(own.fileno(), CLONE_NEWNET)

    def publish(self, path, data):
        self.pages[path] = gzip.compress(data)
        self.pages[path + ".asc"] = self.signature(self.pages[path])

    def refuses(self, message, *words, status=1):
        self.assertIn(message, self.rkt(*words, status=status).stderr)

    def background(self, *words):
        """Starts a pod whose app prints "up". Returns the process and the UUID."""
        process = subprocess.Popen(self.command("rkt", "run", "--uuid-file-save=uuid", *words), env=self.environment,
                                   stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self.addCleanup(process.communicate, timeout=100)
        if process.stdout.readline() != "up\n":
            self.fail(process.stderr.read())
        uuid = (self.work / "uuid").read_text()
        self.addCleanup(self.rkt, "stop", "--force", uuid, status=None)
        wait_for(lambda: '"pid": 0' not in (self.root / f"var/lib/rkt/pods/run/{uuid}/record.json").read_text(), 30,
                 "every app has started")
        return process, uuid

    def pods(self, phase):
        return os.listdir(self.root / "var/lib/rkt/pods" / phase)

    def fetch_url(self, url):
        return self.node("curl", "-sS", "--max-time", "30", url, status=None).stdout

    def await_row(self, kind, name, condition=lambda row: True):
        return wait_for(lambda: [row for row in self.cluster.items(kind, "list")
                                 if row["name"] == name and condition(row)], 30, f"the {kind} {name} is listed")[0]
