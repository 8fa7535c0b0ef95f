# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes the fixture of stored_state.py with the programs of commit bd92175. Run it as root:

    PYTHONPATH=tests/support python3 tests/support/isolate.py python3 tests/compatibility/make_fixture.py OLD_BUILD_DIR

The archive contains a stopped three-node local cluster and expected.json, the state that the old programs reported.
Its keys and passwords exist only for this test.
"""
import argparse
import json
import os
import shutil
import tarfile
import tempfile
from pathlib import Path

import observations
import qdtest
from observations import PASSWORDS, etcd

PROGRAMS = ("quarterdeckd", "quarterdeck-unitd", "quarterdeck-keeper", "qdctl")
LONG_TTL_SECONDS = 60 * 365 * 24 * 3600
SNAPSHOT_COUNT = 200
FLEET_UNITS = {
    "greeter.service": "[Service]\nSyslogIdentifier=greeter\nExecStart=/bin/sh -c 'seq 20; exec sleep infinity'\n"
                       "[X-Fleet]\nGlobal=true\n",
    "web@.service": "[Service]\nExecStart=/bin/sleep infinity\n[X-Fleet]\nConflicts=web@*.service\n",
    "loaded.service": "[Service]\nExecStart=/bin/sleep infinity\n",
}
NODE_UNITS = {
    "finished.service": "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true\n",
    "broken.service": "[Service]\nType=oneshot\nExecStart=/bin/sh -c 'exit 7'\n",
}


def write(cluster, method, path, body=None):
    status, response = etcd(cluster, method, path, body)
    assert status in (200, 201), (path, status, response)


def write_keys(cluster, root):
    write(cluster, "PUT", f"/keys{root}/plain", "value=first")
    write(cluster, "PUT", f"/keys{root}/plain", "value=second&prevValue=first")
    write(cluster, "PUT", f"/keys{root}/empty", "value=")
    write(cluster, "PUT", f"/keys{root}/a/b/unicode", "value=%E8%88%B9%0Aline")
    write(cluster, "PUT", f"/keys{root}/expiring", f"value=ttl&ttl={LONG_TTL_SECONDS}")
    write(cluster, "PUT", f"/keys{root}/directory", "dir=true")
    write(cluster, "PUT", f"/keys{root}/expiring-directory", f"dir=true&ttl={LONG_TTL_SECONDS}")
    write(cluster, "POST", f"/keys{root}/queue", "value=in-order")
    write(cluster, "PUT", f"/keys{root}/_hidden", "value=hidden")
    write(cluster, "PUT", f"/keys{root}/deleted", "value=deleted")
    write(cluster, "DELETE", f"/keys{root}/deleted")
    observations.raw_qdctl(cluster, "store", "set", f"{root}/binary", "--stdin", data=observations.BINARY_VALUE)


def write_users(cluster):
    write(cluster, "PUT", "/auth/users/root", {"user": "root", "password": PASSWORDS["root"]})
    write(cluster, "PUT", "/auth/roles/reader", {"role": "reader", "permissions": {"kv": {"read": ["/app/*"]}}})
    write(cluster, "PUT", "/auth/users/alice", {"user": "alice", "password": PASSWORDS["alice"], "roles": ["reader"]})
    write(cluster, "PUT", "/auth/enable")
    write(cluster, "PUT", "/auth/roles/guest", {"role": "guest", "revoke": {"kv": {"read": ["/*"], "write": ["/*"]}}})


def save_engine_state(cluster):
    """The state file is on the node's /run, which does not outlive the node, so the fixture holds a copy."""
    for name, text in NODE_UNITS.items():
        cluster.in_node(1, "sh", "-c", 'printf %s "$1" >"/etc/systemd/system/$0"', name, text)
    cluster.in_node(1, "systemctl", "daemon-reload")
    cluster.in_node(1, "systemctl", "set-environment", "FIXTURE=kept")
    cluster.in_node(1, "systemctl", "start", *NODE_UNITS, check=False)
    shutil.copy(f"/proc/{cluster.engine_pid(1)}/root{observations.ENGINE_STATE}", cluster.dir)


def start_fleet_units(cluster, scratch):
    for name, text in FLEET_UNITS.items():
        (scratch / name).write_text(text)
        cluster.ctl("unit", "submit", str(scratch / name))
    cluster.ctl("unit", "start", "greeter.service", "web@1.service", "web@2.service")
    cluster.ctl("unit", "load", "loaded.service")
    qdtest.wait_for(lambda: len(observations.journal(cluster)) == 60, 30, "the output of greeter.service")


def snapshots(cluster):
    """The index of each node's newest snapshot."""
    return [max(int(path.stem, 16) for path in wal.glob("*.snap"))
            for wal in sorted(Path(cluster.dir).glob("node-*/state/wal"))]


def populate(cluster, scratch):
    save_engine_state(cluster)
    start_fleet_units(cluster, scratch)
    write_keys(cluster, "/app/snapshot")
    before = max(snapshots(cluster))
    while min(snapshots(cluster)) <= before + SNAPSHOT_COUNT:
        write(cluster, "PUT", "/keys/filler", "value=filler")
    taken = snapshots(cluster)
    write_keys(cluster, "/app/log")
    write_users(cluster)
    cluster.ctl("store", "export", "/app", "--out", f"{cluster.dir}/export.json")
    expected = {name: getattr(observations, name)(cluster)
                for name in ("members", "machine_ids", "auth", "fleet_units", "engine_units", "journal")}
    expected["keys"] = observations.keys(cluster, "/app")
    # Node 3 is killed, which leaves its log and journal open. The others stop cleanly.
    cluster.in_node(3, "journalctl", "--sync")
    cluster.crash(3)
    cluster.local("down")
    assert snapshots(cluster)[2] == taken[2], "/app/log must be in the log only"
    expected["logs"] = cluster.logs()
    Path(cluster.dir, "expected.json").write_text(json.dumps(expected, indent=1, sort_keys=True))


def without_runtime_files(member):
    return None if member.isfifo() or member.name.endswith((".log", ".pid")) else member


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("build_dir", type=Path, help="a build of commit bd92175")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as directory:
        # The journal records the paths of programs, so run copies from a neutral directory.
        scratch = Path(directory)
        (scratch / "bin").mkdir()
        for name in PROGRAMS:
            shutil.copy(options.build_dir / "bin" / name, scratch / "bin")
        qdtest.BUILD = directory
        os.environ["QD_SNAPSHOT_COUNT"] = str(SNAPSHOT_COUNT)
        cluster = observations.new_cluster()
        try:
            populate(cluster.start(), scratch)
            with tarfile.open(observations.FIXTURE, "w:xz") as archive:
                archive.add(cluster.dir, ".", filter=without_runtime_files)
        finally:
            cluster.stop()


if __name__ == "__main__":
    main()
