# SPDX-License-Identifier: GPL-3.0-or-later
"""Container images for tests, built from busybox, and a registry that serves them."""
import contextlib
import functools
import gzip
import http.client
import json
import os
import pathlib
import socket
import subprocess
import sys
import tempfile

from qdtest import SOURCE, wait_for

sys.path.insert(0, os.path.join(SOURCE, "tools"))
from sample_image import Entry, Image, busybox_layer, configuration, docker_archive, sha256, tar, with_tag  # noqa: E402

# A login for a private registry.
PASSWORD = "correct horse $HOME"
HTPASSWD = "deploy:$2b$04$QLKmjvB79TSQTl3l.RFfHON0HOoetHLLY5N17kbrgw1Bz.4/DAg7u\n"
TOOLS = os.path.join(SOURCE, "build", "node-tools")
MANIFEST_TYPE = "application/vnd.oci.image.manifest.v1+json"


@functools.cache
def base_layer():
    return busybox_layer(pathlib.Path(TOOLS, "bin", "busybox"))


def from_layers(name, layers, config=None):
    """An image of exactly these uncompressed layers. `name` may be None."""
    return Image([name] if name else [], configuration(layers, config), layers)


def image(name="busybox:latest", files=None, config=None):
    """The sample image. `files` maps paths to text or bytes for a second layer; a file that starts with "#!" is
    executable. `config` overrides fields of the configuration, as in {"Cmd": ["httpd", "-f"], "User": "nobody"}."""
    contents = {path: data.encode() if isinstance(data, str) else data for path, data in (files or {}).items()}
    entries = [Entry(path.lstrip("/"), data, 0o755 if data.startswith(b"#!") else 0o644)
               for path, data in contents.items()]
    return from_layers(name, [base_layer(), *([tar(entries)] if entries else [])], config)


def foreign(one):
    """The same image, declared to be for an architecture that test machines do not have."""
    return Image(one.names, json.dumps({**json.loads(one.config), "architecture": "s390x"}).encode(), one.layers)


def save(path, *images):
    """Writes the images in the format of `docker save`; returns the path."""
    pathlib.Path(path).write_bytes(docker_archive(images))
    return str(path)


def descriptor(media_type, data):
    return {"mediaType": media_type, "digest": f"sha256:{sha256(data)}", "size": len(data)}


def oci_blobs(one):
    """The manifest of an image, and the blobs that it refers to."""
    layers = [gzip.compress(layer, 1, mtime=0) for layer in one.layers]
    manifest = {"schemaVersion": 2, "mediaType": MANIFEST_TYPE,
                "config": descriptor("application/vnd.oci.image.config.v1+json", one.config),
                "layers": [descriptor("application/vnd.oci.image.layer.v1.tar+gzip", layer) for layer in layers]}
    return manifest, [one.config, *layers]


def oci_files(*images):
    """The files of an OCI image layout, by path."""
    files = {"oci-layout": b'{"imageLayoutVersion": "1.0.0"}'}
    index = []
    for one in images:
        manifest, blobs = oci_blobs(one)
        raw = json.dumps(manifest).encode()
        files.update({f"blobs/sha256/{sha256(blob)}": blob for blob in [raw, *blobs]})
        annotations = [{"org.opencontainers.image.ref.name": with_tag(name)} for name in one.names]
        index += [{**descriptor(MANIFEST_TYPE, raw), "annotations": each} for each in annotations or [{}]]
    files["index.json"] = json.dumps({"schemaVersion": 2, "manifests": index}).encode()
    return files


def oci_archive(*images):
    return tar(Entry(path, data) for path, data in oci_files(*images).items())


class Registry:
    """Runs docker-registry over plain HTTP for the duration of a `with` block. `host` is its HOST:PORT.

    `htpasswd` is the text of a password file with bcrypt hashes. `prefix` is a command that runs the registry, such as
    nsenter with its options; push() and the readiness check connect from the caller's network namespace.
    """

    def __init__(self, address="127.0.0.1", port=0, htpasswd=None, prefix=()):
        if not port:
            with socket.create_server((address, 0)) as probe:
                port = probe.getsockname()[1]
        self.host = f"{address}:{port}"
        self.htpasswd = htpasswd
        self.prefix = prefix
        self.directory = None
        self.cleanup = contextlib.ExitStack()

    def __enter__(self):
        with contextlib.ExitStack() as cleanup:
            self.directory = pathlib.Path(cleanup.enter_context(tempfile.TemporaryDirectory(prefix="qd-registry-")))
            settings = {"version": "0.1", "http": {"addr": self.host},
                        "storage": {"filesystem": {"rootdirectory": str(self.directory / "data")}}}
            if self.htpasswd:
                (self.directory / "htpasswd").write_text(self.htpasswd)
                settings["auth"] = {"htpasswd": {"realm": "test", "path": str(self.directory / "htpasswd")}}
            (self.directory / "config.yml").write_text(json.dumps(settings))
            log = cleanup.enter_context(open(self.directory / "log", "wb"))
            process = cleanup.enter_context(subprocess.Popen(
                [*self.prefix, os.path.join(TOOLS, "usr/bin/docker-registry"), "serve", self.directory / "config.yml"],
                stdout=log, stderr=log))
            cleanup.callback(process.kill)
            wait_for(self.responds, 20, f"the registry at {self.host} responds")
            self.cleanup = cleanup.pop_all()
        return self

    def __exit__(self, *_):
        self.cleanup.close()

    def responds(self):
        with contextlib.closing(http.client.HTTPConnection(self.host, timeout=5)) as connection:
            try:
                connection.request("GET", "/v2/")
                return connection.getresponse().status in (200, 401)
            except OSError:
                return False

    def log(self):
        return (self.directory / "log").read_text()

    def push(self, one, name=None, options=(), env=None):
        """Pushes an image under `name` or its own; returns HOST:PORT/NAME:TAG. `options` are for `skopeo copy`."""
        reference = f"{self.host}/{with_tag(name or one.names[0])}"
        archive = save(self.directory / "push.tar", one)
        # Keeps skopeo's blob cache out of /var/lib/containers.
        env = {**os.environ, "_CONTAINERS_ROOTLESS_UID": "1", "XDG_DATA_HOME": str(self.directory), **(env or {})}
        subprocess.run(["skopeo", "--insecure-policy", "copy", "--quiet", "--dest-tls-verify=false", *options,
                        f"docker-archive:{archive}", f"docker://{reference}"], check=True, env=env)
        return reference
