# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads a cluster's state through its public interfaces. make_fixture.py records these readings with the old programs,
and stored_state.py repeats them with the current ones."""
import base64
import json
import subprocess
import urllib.error
import urllib.request
from pathlib import Path

from local_cluster import LocalCluster
from qdtest import program

FIXTURE = Path(__file__).with_name("state-bd92175.tar.xz")
PASSWORDS = {"root": "fixture-root", "alice": "fixture-alice"}
BINARY_VALUE = bytes(range(256))
ENGINE_STATE = "/run/quarterdeck/unitd.state"
ENGINE_UNITS = ("finished.service", "broken.service")
ENGINE_PROPERTIES = ("ActiveState", "SubState", "Result", "InvocationID", "ExecMainStatus", "ExecMainPID",
                     "ExecMainStartTimestampMonotonic")


def new_cluster(**options):
    """The fixture stores its addresses, so QD_TEST_NET must not shift them."""
    cluster = LocalCluster(**options)
    cluster.base = "127.0.0.11"
    cluster.addresses = ["127.0.0.11", "127.0.0.12", "127.0.0.13"]
    return cluster


def etcd(cluster, method, path, body=None, user="root", node=1):
    """Returns the status and the decoded body. A dictionary is sent as JSON, a string as a form."""
    request = urllib.request.Request(cluster.endpoint(node) + "/v2" + path, method=method)
    if user:
        request.add_header("Authorization", "Basic " + base64.b64encode(f"{user}:{PASSWORDS[user]}".encode()).decode())
    if isinstance(body, dict):
        request.add_header("Content-Type", "application/json")
        body = json.dumps(body)
    try:
        with urllib.request.urlopen(request, body.encode() if body else None, timeout=60) as response:
            return response.status, json.loads(response.read() or "null")
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()


def read(cluster, path, node=1):
    status, body = etcd(cluster, "GET", path, node=node)
    assert status == 200, (path, status, body)
    return body


def raw_qdctl(cluster, *arguments, data=None):
    return subprocess.run([program("qdctl"), "--config", f"{cluster.dir}/console", *arguments], input=data,
                          stdout=subprocess.PIPE, timeout=60, check=True).stdout


def keys(cluster, root, node=1):
    """Each key under `root` with its value, indexes and TTL. TTLs pause while a cluster is down, so the
    expiration time moves and is left out."""
    found = {}
    pending = [read(cluster, f"/keys{root}?recursive=true&quorum=true", node)["node"]]
    while pending:
        entry = pending.pop()
        pending += entry.pop("nodes", [])
        if entry.pop("expiration", None):
            entry["ttlDays"] = round(entry.pop("ttl") / 86400)
        found[entry.pop("key")] = entry
    return found


def members(cluster):
    return {member["name"]: [member["id"], member["peerURLs"]] for member in read(cluster, "/members")["members"]}


def machine_ids(cluster):
    return {name: node["id"] for name, node in cluster.nodes().items()}


def auth(cluster):
    paths = ("enable", "users/root", "users/alice", "roles/reader", "roles/guest")
    return {path: read(cluster, "/auth/" + path) for path in paths}


def fleet_units(cluster):
    return {name: [unit["hash"], unit["desired"], cluster.ctl("unit", "cat", name).stdout]
            for name, unit in cluster.units().items()}


def engine_units(cluster):
    properties = "--property=" + ",".join(ENGINE_PROPERTIES)
    return {name: sorted(cluster.in_node(1, "systemctl", "show", properties, name, check=False).stdout.splitlines())
            for name in ENGINE_UNITS}


def journal(cluster):
    """The output of greeter.service on all nodes, by cursor."""
    lines = cluster.ctl("journal", "--identifier", "greeter", "--lines", "all", "--output", "json").stdout.splitlines()
    fields = ("MESSAGE", "_HOSTNAME", "_BOOT_ID", "_PID", "_SYSTEMD_UNIT", "__REALTIME_TIMESTAMP")
    return {entry["__CURSOR"]: [entry.get(field) for field in fields] for entry in map(json.loads, lines)}
