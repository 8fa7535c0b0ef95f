# SPDX-License-Identifier: GPL-3.0-or-later
"""The base of test cases with a local cluster whose nodes run the overlay network."""
import contextlib
import ipaddress
import json
import os
import threading
import urllib.parse
import urllib.request

import sample_images
from local_cluster import LocalCluster, call
from network_namespaces import NewNamespace, node_namespace
from qdtest import Case, wait_for

PREFIX = "/coreos.com/network"
SUBNET_FILE = "/run/flannel/subnet.env"
DOCKER_OPTIONS = "/run/flannel_docker_opts.env"


def config(backend="vxlan", network="10.244.0.0/16", **settings):
    return json.dumps({"Network": network, "Backend": {"Type": backend, **settings}})


def lease_key(subnet):
    return f"{PREFIX}/subnets/{subnet.replace('/', '-')}"


def host(subnet, number):
    return str(ipaddress.ip_network(subnet)[number])


class OverlayCase(Case):
    """Nodes are numbered from 1."""
    count = 3

    @classmethod
    def setUpClass(cls):
        cls.cluster = LocalCluster(cls.count, network="own")
        cls.addClassCleanup(cls.cluster.stop)
        cls.cluster.start()
        cls.nodes = {number: node_namespace(cls.cluster, number) for number in range(1, cls.count + 1)}

    def put(self, key, value, **fields):
        body = urllib.parse.urlencode({"value": value, **fields}).encode()
        request = urllib.request.Request(f"{self.cluster.endpoint(1)}/v2/keys{key}", body, method="PUT")
        with urllib.request.urlopen(request, timeout=30) as response:
            return json.load(response)["node"]

    def get(self, key):
        """The key's node; empty if it does not exist."""
        return json.loads(call(self.cluster.endpoint(1), "GET", f"/v2/keys{key}?quorum=true")[1]).get("node", {})

    def delete(self, key):
        self.assertIn(call(self.cluster.endpoint(1), "DELETE", f"/v2/keys{key}?recursive=true")[0], (200, 404))

    def expire(self, subnet):
        key = lease_key(subnet)
        self.put(key, self.get(key)["value"], ttl=1)
        wait_for(lambda: not self.get(key), 20, "the lease expires")

    def status(self):
        return json.loads(self.cluster.ctl("network", "status", "--json").stdout)

    def await_nodes(self, what, condition):
        """Waits until every node's row satisfies the condition; returns the rows by number."""
        rows = []

        def check():
            rows[:] = self.status()["nodes"]
            return len(rows) == len(self.nodes) and all(map(condition, rows))
        try:
            wait_for(check, 20, what)
        except AssertionError as error:
            raise AssertionError(f"{error}: {rows}") from None
        return {int(row["nodeName"].removeprefix("node-")): row for row in rows}

    def await_ready(self, **fields):
        wanted = {"state": "Ready", "peers": len(self.nodes) - 1, **fields}
        return self.await_nodes(f"all nodes have {wanted}", lambda row: wanted.items() <= row.items())

    def configure(self, backend="vxlan", network="10.244.0.0/16", **settings):
        self.put(f"{PREFIX}/config", config(backend, network, **settings))
        return self.await_ready(backend=backend, network=network)

    def probes(self, *words):
        return json.loads(self.cluster.ctl("network", "test", "--json", *words, check=False).stdout)["items"]

    def await_event(self, kind, text):
        wait_for(lambda: [row for row in self.cluster.items("events", "--kind", kind) if text in row["message"]],
                 20, f"an event {kind} with {text!r}")

    def container(self, number):
        """A namespace that is attached to the node like a container, until the test ends."""
        return self.enterContext(NewNamespace()).attach_to_overlay(self.nodes[number])

    def transfer(self, client, server, address=None):
        """Sends many full-sized packets over TCP. Returns the client's address as the server sees it."""
        data = os.urandom(200_000)
        with server.socket() as listener, client.socket() as sender:
            listener.bind((address or server.address, 0))
            listener.listen()
            sender.connect(listener.getsockname())
            receiver, (source, _) = listener.accept()
            writer = threading.Thread(target=sender.sendall, args=(data,))
            writer.start()
            receiver.settimeout(20)
            with receiver, receiver.makefile("rb") as stream:
                self.assertTrue(stream.read(len(data)) == data, "the data arrives unchanged")
            writer.join()
        return source

    def assert_overlay_works(self):
        probes = []

        def all_reachable():  # a new lease is linked to its node a moment after the node is ready
            probes[:] = self.probes()
            return all(probe["reachable"] for probe in probes)
        with contextlib.suppress(AssertionError):  # the assertion below shows the causes
            wait_for(all_reachable, 15, "all probes succeed")
        count = len(self.nodes)
        self.assertEqual([(probe["reachable"], probe["error"]) for probe in probes], [(True, "")] * count * (count - 1))
        self.assertTrue(all(probe["roundTripUs"] > 0 for probe in probes))
        with NewNamespace() as first, NewNamespace() as second:
            first.attach_to_overlay(self.nodes[1])
            second.attach_to_overlay(self.nodes[2])
            self.assertEqual(self.transfer(first, second), first.address)
            self.assertEqual(self.transfer(second, first), second.address)

    def import_sample_image(self):
        """Its default command serves /cgi-bin/peer, which prints the client's address."""
        script = '#!/bin/sh\nprintf "Content-Type: text/plain\\n\\n%s\\n" "$REMOTE_ADDR"\n'
        image = sample_images.image(files={"/www/cgi-bin/peer": script},
                                    config={"Cmd": ["httpd", "-f", "-p", "0.0.0.0:80", "-h", "/www"]})
        archive = sample_images.save(f"{self.cluster.dir}/image.tar", image)
        self.cluster.ctl("image", "import", str(archive), timeout=180)

    def docker(self, number, *words):
        return self.cluster.in_node(number, "docker", *words).stdout.strip()

    def docker_address(self, number, name):
        return self.docker(number, "inspect", "--format", "{{.NetworkSettings.IPAddress}}", name)
