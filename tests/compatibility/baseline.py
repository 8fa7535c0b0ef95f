# SPDX-License-Identifier: GPL-3.0-or-later
"""The programs of the previous release, and their replacement in a node (docs/compatibility.md)."""
import contextlib
import os
import signal
import socket
import subprocess
import sys
import tempfile
import unittest.mock
from pathlib import Path

from local_cluster import LocalCluster
from qdtest import SOURCE, program, wait_for

sys.path.append(f"{SOURCE}/tools")
import released_builds  # noqa: E402


def released_programs() -> contextlib.AbstractContextManager:
    """Inside this block, the test's helpers run the previous release."""
    return unittest.mock.patch("qdtest.BUILD", str(released_builds.require()))


def keep_unencrypted(state: Path, address: str) -> None:
    """Call it between `init` and the first start. The cluster then stores its Secrets in plain text, as one that 0.1
    has created.

    A first start leaves a marker, and turns encryption on once it serves. This one ends earlier, at a taken port."""
    with socket.create_server((address, 2379)), tempfile.TemporaryDirectory() as scratch:
        run = subprocess.run([program("quarterdeckd"), "run", "--state", state, "--run", scratch, "--log", scratch],
                             capture_output=True, text=True, timeout=60, check=False)
    assert "2379" in run.stderr, run.stderr
    (state / "encryption/new-cluster").unlink()


def upgrade_node(cluster: LocalCluster, node: int) -> None:
    """Replaces the programs in this node only, until its next boot, and restarts its unit engine and its agent."""
    installed = released_builds.require() / "bin"
    agent = Path(program("quarterdeckd"))
    old = cluster.agent_pid(node)
    assert os.path.samefile(f"/proc/{old}/exe", installed / agent.name)

    cluster.in_node(node, "mount", "--bind", str(agent.parent), str(installed))
    cluster.in_node(node, "systemctl", "daemon-reexec")
    if node in cluster.worker_numbers or cluster.voters == 1:
        os.kill(old, signal.SIGTERM)
    else:  # as the guide says; only a requested restart keeps the sockets of the cluster's DNS open
        cluster.ctl("raft", "restart", f"node-{node}", timeout=180)

    def runs_new_agent() -> bool:
        with contextlib.suppress(OSError):
            return os.path.samefile(f"/proc/{cluster.agent_pid(node)}/exe", agent)
        return False
    wait_for(runs_new_agent, 60, "the new agent")
