# SPDX-License-Identifier: GPL-3.0-or-later
"""Agents for tests of the image store, and a registry that can misbehave."""
import contextlib
import http.server
import json
import os
import struct
import subprocess
import threading
from pathlib import Path

import sample_images
from bare_agents import BareAgent
from control_client import ControlClient, decode, encode, pair
from qdtest import wait_for
from sample_images import MANIFEST_TYPE, sha256

SCHEMA_1_TYPE = "application/vnd.docker.distribution.manifest.v1+prettyjws"
ACCEPT_ALL = {"default": [{"type": "insecureAcceptAnything"}]}


def small_image(name, text="hello"):
    """An image that can be stored but not run."""
    return sample_images.from_layers(name, [sample_images.tar([sample_images.Entry("etc/text", text.encode())])])


def error_text(error):
    return error["message"] + (f": {error_text(error['cause'])}" if error.get("cause") else "")


class Refused(Exception):
    def __init__(self, error):
        super().__init__(error_text(error))
        self.code = error["code"]


class ProgressStream:
    """A call of image.pull or image.import on a connection of its own."""

    def __init__(self, client, method, params):
        self.client, self.credit, self.text, self.is_over = client, 256 * 1024, b"", False
        self.error = client.call(method, params).get("error")

    def send(self, **fields):
        body = encode({"stream": self.client.last_id, **fields})
        self.client.socket.sendall(struct.pack(">I", len(body)) + body)

    def read_frame(self):
        self.client.input.read(4)
        frame = decode(self.client.input.read)
        if "stream" in frame:
            self.credit += frame.get("credit", 0)
            self.text += frame.get("bytes", b"")
            self.is_over, self.error = frame.get("end", False), frame.get("error")

    def write(self, data):
        data = memoryview(data)
        while data and not self.error:
            size = min(len(data), self.credit, 65536)
            if size:
                self.send(bytes=bytes(data[:size]))
                data, self.credit = data[size:], self.credit - size
            else:
                self.read_frame()

    def finish(self):
        """All lines. Raises Refused."""
        while not self.is_over and not self.error:
            self.read_frame()
        if self.error:
            raise Refused(self.error)
        return [json.loads(line) for line in self.text.splitlines()]


class ImageNode(BareAgent):
    """An agent whose skopeo reads its configuration from `settings`."""

    def __init__(self, name, address):
        super().__init__(name, address)
        self.store = Path(self.dir, "state/images")
        self.settings = Path(self.dir, "home/.config/containers")
        self.settings.mkdir(parents=True)
        self.environment = {"HOME": f"{self.dir}/home", "XDG_RUNTIME_DIR": f"{self.dir}/home/run"}
        self.credentials = None
        self.configure()

    def configure(self, insecure=(), more="", policy=None):
        tables = "".join(f'[[registry]]\nlocation = "{host}"\ninsecure = true\n' for host in insecure)
        (self.settings / "registries.conf").write_text(tables + more)
        (self.settings / "policy.json").write_text(json.dumps(policy or ACCEPT_ALL))

    def pair(self, role="admin"):
        token = self.must("token", *self.places(), "--address", self.address, "--kind", "console", "--role", role)
        return pair(self.address, token, self.dir, role)

    def found(self):
        self.init().start().await_health()
        self.credentials = self.pair()
        return self

    def call(self, method, credentials=None, **params):
        with ControlClient(self.address, credentials or self.credentials) as client:
            response = client.call(method, params)
        if "error" in response:
            raise Refused(response["error"])
        return response["result"]

    def audit(self):
        with ControlClient(self.address, self.credentials) as client:
            client.call("subscribe", {"collection": "audit"})
            client.input.read(4)
            return decode(client.input.read)["page"]

    @contextlib.contextmanager
    def stream(self, method, **params):
        with ControlClient(self.address, self.credentials) as client:
            client.socket.settimeout(240)
            yield ProgressStream(client, method, params)

    def pull(self, name, **params):
        with self.stream("image.pull", name=name, **params) as stream:
            return stream.finish()

    def upload(self, archive, name=""):
        """Imports an archive; returns the last line."""
        with self.stream("image.import", name=name, sizeBytes=len(archive)) as stream:
            stream.write(archive)
            return stream.finish()[-1]

    def import_images(self, *images):
        return self.upload(sample_images.docker_archive(images))

    def rows(self):
        """This node's native images, by name."""
        return {row["name"]: row for row in self.call("image.list")["items"]
                if row["node"] == self.machine() and row["runtime"] == "native"}

    def ready(self):
        return {name: row["digest"] for name, row in self.rows().items() if row["state"].lower() == "ready"}

    def root(self, image):
        return self.store / "roots" / image.digest.split(":")[1] / "rootfs"

    @contextlib.contextmanager
    def mounted(self, image):
        """The merged root of an image of several layers. Only a child process has the mount."""
        stack = self.store / "stacks" / image.digest.split(":")[1]
        lower = ":".join(f"layers/{position}" for position in reversed(range(len(image.layers))))
        script = f"mount -t overlay -o lowerdir={lower} overlay layers && echo && exec cat"
        with subprocess.Popen(["unshare", "--mount", "sh", "-c", script], cwd=stack, stdin=subprocess.PIPE,
                              stdout=subprocess.PIPE) as holder:
            assert holder.stdout.readline(), f"cannot mount {stack}"
            yield Path(f"/proc/{holder.pid}/cwd/layers")

    def files(self, kind="*"):
        return sorted(str(path.relative_to(self.store)) for path in self.store.glob(f"{kind}/*"))

    def await_empty_store(self):
        wait_for(lambda: not self.files(), 20, f"an empty image store on {self.name}")

    def remove_all(self):
        for name in self.ready():
            self.call("image.remove", name=name)
        self.await_empty_store()

    def children(self, program):
        found = []
        for stat in Path("/proc").glob("[0-9]*/stat"):
            with contextlib.suppress(OSError):
                pid, name, state, parent = stat.read_text().split()[:4]
                if name == f"({program})" and state != "Z" and parent == str(self.process.pid):
                    found.append(int(pid))
        return found


def is_running(pid):
    try:
        return Path(f"/proc/{pid}/stat").read_text().split()[2] != "Z"
    except OSError:
        return False


class MockRegistry(http.server.ThreadingHTTPServer):
    """Serves `objects`, by tag or digest. While `gate` is clear, a large blob stops halfway; if `cut` is set, it ends
    there."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            key = os.path.basename(self.path)
            self.server.requests.append(key)
            body = self.server.objects.get(key)
            self.send_response(404 if body is None else 200)
            body = body or b""
            if "/manifests/" in self.path and body:
                self.send_header("Content-Type", json.loads(body).get("mediaType", SCHEMA_1_TYPE))
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            with contextlib.suppress(OSError):
                self.wfile.write(body[:len(body) // 2])
                if len(body) > 100_000 and self.server.gate.wait() and self.server.cut:
                    return
                self.wfile.write(body[len(body) // 2:])

        def log_message(self, *_):
            pass

        def handle(self):
            if self.connection.recv(1, 2) != b"\x16":  # MSG_PEEK: skopeo tries TLS first
                super().handle()

    def __init__(self):
        super().__init__(("127.0.0.1", 0), self.Handler)
        self.host = f"127.0.0.1:{self.server_address[1]}"
        self.objects, self.requests, self.gate, self.cut = {"": b"{}"}, [], threading.Event(), False
        self.gate.set()
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def close(self):
        self.gate.set()
        self.shutdown()
        self.server_close()

    def put_manifest(self, tag, manifest):
        """Returns its descriptor."""
        raw = json.dumps(manifest).encode()
        self.objects.update({tag: raw, f"sha256:{sha256(raw)}": raw})
        return sample_images.descriptor(MANIFEST_TYPE, raw)

    def put(self, tag, image):
        """Returns the manifest."""
        manifest, blobs = sample_images.oci_blobs(image)
        self.objects.update({f"sha256:{sha256(blob)}": blob for blob in blobs})
        self.put_manifest(tag, manifest)
        return manifest
