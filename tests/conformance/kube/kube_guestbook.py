#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""The guestbook: a Redis master, two replicas and three front ends, which find each other by cluster DNS."""
import ctypes
import http.client
import json
import os
import re
import subprocess
import tempfile
from pathlib import Path

import qdtest
import sample_images
from kube_case import KubeCase, is_ready, service, workload
from network_namespaces import CLONE_NEWNET
from qdtest import proves, wait_for

CACHE = Path(os.environ.get("XDG_CACHE_HOME", Path.home() / ".cache"), "quarterdeck", "redis")
PACKAGES = ("redis-tools", "libjemalloc2", "liblzf1", "libatomic1")
IMAGE = "guestbook:v1"
FRONT_END = """#!/bin/sh
parameter() { echo "&$QUERY_STRING" | sed -n "s/.*&$1=\\([a-z]*\\).*/\\1/p"; }
printf 'Content-Type: application/json\\r\\n\\r\\n'
if [ "$(parameter cmd)" = set ]; then
    [ "$(redis-cli -h redis-master set "$(parameter key)" "$(parameter value)")" = OK ] && echo '{"message": "Updated"}'
else
    value=$(redis-cli -h redis-slave get "$(parameter key)") && echo "{\\"data\\": \\"$value\\"}"
fi
"""


def download_redis():
    """Unpacks Debian's packages into the cache, without installing them."""
    if CACHE.exists():
        return
    CACHE.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=CACHE.parent) as scratch:
        subprocess.run(["apt-get", "--quiet=2", "download", *PACKAGES], cwd=scratch, check=True)
        for package in Path(scratch).glob("*.deb"):
            subprocess.run(["dpkg-deb", "--extract", package, Path(scratch, "root")], check=True)
        Path(scratch, "root").rename(CACHE)


def guestbook_image():
    """Busybox with Redis, the libraries that it needs, and the front end."""
    # Debian's redis-server is a link to redis-check-rdb.
    files = {"usr/bin/redis-server": CACHE / "usr/bin/redis-check-rdb",
             "usr/bin/redis-cli": CACHE / "usr/bin/redis-cli"}
    search_path = ":".join(map(str, CACHE.glob("usr/lib/*-linux-*")))
    linked = subprocess.run(["ldd", *files.values()], env={**os.environ, "LD_LIBRARY_PATH": search_path},
                            capture_output=True, text=True, check=True).stdout
    for library in re.findall(r"(/\S+) \(0x", linked):
        files[library.removeprefix(str(CACHE)).lstrip("/")] = Path(library)
    entries = [sample_images.Entry(name, path.read_bytes(), 0o755) for name, path in files.items()]
    entries.append(sample_images.Entry("var/www/cgi-bin/guestbook", FRONT_END.encode(), 0o755))
    return sample_images.from_layers(IMAGE, [sample_images.base_layer(), sample_images.tar(entries)])


def tier(name, replicas, port, command, **service_spec):
    main = {"name": name, "image": IMAGE, "command": command, "ports": [{"containerPort": port}],
            "readinessProbe": {"tcpSocket": {"port": port}, "periodSeconds": 1}}
    return {f"{name}-controller": workload("ReplicationController", name, main, replicas=replicas,
                                           pod_spec={"terminationGracePeriodSeconds": 1}),
            f"{name}-service": service(name, ports=[{"port": port}], **service_spec)}


class Guestbook(KubeCase):
    NODES = 3
    NETWORK = "own"

    def request(self, node, query):
        connection = http.client.HTTPConnection(self.cluster.addresses[node - 1], self.node_port, timeout=10)
        try:
            connection.request("GET", f"/cgi-bin/guestbook?{query}")
            return json.load(connection.getresponse())
        except (OSError, ValueError, http.client.HTTPException):
            return None
        finally:
            connection.close()

    def write(self, key, value):
        wait_for(lambda: self.request(1, f"cmd=set&key={key}&value={value}") == {"message": "Updated"}, 60, "a write")

    def wait_value(self, key, value):
        for node in (1, 2, 3):
            wait_for(lambda: self.request(node, f"cmd=get&key={key}") == {"data": value}, 60, f"{key} on node {node}")

    @proves("P173", "P176", "P180", "P181", "P183", "P184", "P185", "P186")
    def test_guestbook(self):
        self.import_images(guestbook_image())
        redis = ["redis-server", "--protected-mode", "no", "--dir", "/tmp", "--repl-diskless-sync-delay", "0"]
        manifests = {**tier("redis-master", 1, 6379, redis),
                     **tier("redis-slave", 2, 6379, [*redis, "--slaveof", "redis-master", "6379"]),
                     **tier("frontend", 3, 80, ["httpd", "-f", "-h", "/var/www"], type="NodePort")}
        directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name, content in manifests.items():
            (directory / f"{name}.json").write_text(json.dumps(content))
        self.kubectl("create", "-f", str(directory))
        self.wait_pods("app", 6, seconds=60)
        self.node_port = self.api.get("Service", "frontend")["spec"]["ports"][0]["nodePort"]
        self.write("first", "hello")
        self.wait_value("first", "hello")

        # The new master has no data, and the replicas follow it.
        master = self.wait_pods("app=redis-master", 1)[0]["metadata"]["name"]
        self.api.delete("Pod", master)
        self.wait_pods("app=redis-master", 1, lambda each: is_ready(each) and each["metadata"]["name"] != master)
        self.write("second", "again")
        self.wait_value("second", "again")
        self.wait_value("first", "")

        self.assertEqual(len(self.kubectl("delete", "-f", str(directory)).stdout.splitlines()), 6)
        self.wait_pods("app", 0)
        self.assertEqual([each["metadata"]["name"] for each in self.api.list("Service")], ["kubernetes"])


if __name__ == "__main__":
    download_redis()
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET) != 0:
        raise OSError(ctypes.get_errno(), "unshare")
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    qdtest.main()
