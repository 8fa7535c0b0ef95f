# SPDX-License-Identifier: GPL-3.0-or-later
"""Makes a cluster look as if its programs had been replaced without the upgrade's check."""
import json

from kube_case import container, workload
from qdtest import wait_for

RECORD = "quarterdeck/migration"
SWITCHES = ("compose-settings", "container-confinement", "docker-defaults", "docker-host", "ephemeral-storage-limits",
            "network-isolation", "nginx-annotations", "open-firewall", "preemption", "published-ports",
            "seamless-updates", "standard-kubelet-port")
UNDECIDED = "disk-limits:Deployment/default/undecided"


def begin_upgrade(case, *lacked):
    """The cluster lacks these switches and disk limits. One finding, UNDECIDED, holds the migration back."""
    case.cluster.ctl("store", "rm", "--recursive", "/_qd/upgrade", check=False)
    limited = container(resources={"limits": {"ephemeral-storage": "1Mi"}})
    case.api.apply(workload("Deployment", "undecided", limited, replicas=0))
    switches = {f"quarterdeck/{name}": "on" for name in set(SWITCHES) - {*lacked, "ephemeral-storage-limits"}}
    case.api.patch("Namespace", "kube-system", {"metadata": {"annotations": {RECORD: "pending", **switches}}})


def findings(case):
    run = case.cluster.ctl("cluster", "upgrade", "check", "--json", check=False)
    assert run.stdout, run.stderr
    return [each["id"] for each in json.loads(run.stdout)["findings"]]


def is_migrated(case):
    return case.api.get("Namespace", "kube-system")["metadata"]["annotations"][RECORD] != "pending"


def end_upgrade(case):
    case.cluster.ctl("cluster", "upgrade", "accept", "--all")
    wait_for(lambda: is_migrated(case), 30, "the migration")
    case.api.delete("Deployment", "undecided")
