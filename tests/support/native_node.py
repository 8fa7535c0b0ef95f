# SPDX-License-Identifier: GPL-3.0-or-later
"""Drives the containers of a local cluster over the control protocol, which is much cheaper than starting qdctl."""
import os
import subprocess

import control_client
import sample_images
from qdtest import program, wait_for


class Refused(Exception):
    """An error response. Its text includes the causes."""

    def __init__(self, error):
        self.code = error["code"]
        messages = []
        while error:
            messages.append(error["message"])
            error = error.get("cause")
        super().__init__(": ".join(messages))


def result_of(response):
    if "error" in response:
        raise Refused(response["error"])
    return response.get("result")


class NativeNode:
    """A client of the first node of a running LocalCluster with network="own"."""

    def __init__(self, cluster, *images):
        """Imports the sample image and `images`."""
        self.cluster = cluster
        token = subprocess.run([program("quarterdeckd"), "token", "--state", os.path.join(cluster.dir, "node-1/state"),
                                "--kind", "console", "--role", "admin"], capture_output=True, text=True, check=True)
        self.credentials = control_client.pair(cluster.addresses[0], token.stdout.strip(), cluster.dir, "containers")
        self.archive = os.path.join(cluster.dir, "images.tar")
        sample_images.save(self.archive, sample_images.image(), *images)
        cluster.ctl("image", "import", self.archive, timeout=240)

    def connect(self):
        return control_client.ControlClient(self.cluster.addresses[0], self.credentials)

    def call(self, method, **params):
        with self.connect() as client:
            return result_of(client.call(method, params, deadline=240_000))

    def run(self, name, *command, **fields):
        request = {"image": "busybox", "network": "none", "pull": "never", **fields}
        return self.call("container.run", name=name, command=list(command), **request)

    def act(self, verb, name, **fields):
        self.call("container.act", verb=verb, name=name, **fields)

    def rows(self):
        return {row["name"]: row for row in self.call("container.list")["items"]}

    def await_row(self, name, condition, what):
        """Waits until condition(row) holds, also while the agent restarts. Returns the row."""
        def matching():
            try:
                row = self.rows().get(name)
            except (OSError, IndexError, KeyError, Refused):
                return None
            return row if row and condition(row) else None
        return wait_for(matching, 30, f"{name}: {what}")

    def await_state(self, name, state):
        return self.await_row(name, lambda row: row["state"] == state, state)
