# SPDX-License-Identifier: GPL-3.0-or-later
"""A voter and a worker behind NAT return to the mesh that 0.4 has stored (docs/compatibility.md).

`stored_mesh.py Recording` wrote the fixture with the programs of 18136fac. Its keys belong to no real cluster.
"""
import json
import os
import sys
import tarfile
import time
import unittest.mock
from pathlib import Path

import fake_clock
import routers
from qdtest import SOURCE, main

sys.path.append(f"{SOURCE}/tests/conformance/network")
from mesh import MeshCase  # noqa: E402

FIXTURE = Path(__file__).with_name("mesh-18136fac.tar.xz")


class PairCase(MeshCase):
    def setUp(self) -> None:
        super().setUp()
        self.server = self.console = self.node("server", routers.Network(self.internet), 1)
        self.home = self.node("home", routers.Home(self.internet), 1)

    def identities(self) -> dict[str, list[str]]:
        """Each node's key, and its address in the mesh."""
        return {name: node.host.sh("wg show qd-mesh public-key; ip -4 -brief address show qd-mesh").split()[::3]
                for name, node in self.nodes.items()}


class Recording(PairCase):
    def runTest(self) -> None:
        self.server.init("--mesh", "on").start()
        self.home.enter(self.server, self.server.host.address, worker=True)
        self.server.pair("127.0.0.1")
        self.await_links("path", home_server="Direct")
        recorded = Path(self.server.dir, "recorded.json")
        recorded.write_text(json.dumps({"time": int(time.time()), "identities": self.identities()}))
        with tarfile.open(FIXTURE, "x:xz") as archive:
            archive.add(recorded, recorded.name)
            archive.add(f"{self.server.dir}/console", "server/console")
            for name, node in self.nodes.items():
                node.stop(keep=True)
                archive.add(f"{node.dir}/state", f"{name}/state",
                            filter=lambda it: None if it.name.endswith("usage-history") else it)


class StoredMesh(PairCase):
    def test_the_nodes_keep_their_keys_and_addresses_and_connect(self) -> None:
        with tarfile.open(FIXTURE) as archive:
            recorded = json.load(archive.extractfile("recorded.json"))
            for name, node in self.nodes.items():
                members = [each for each in archive if each.name.startswith(f"{name}/")]
                for each in members:
                    each.name = each.name.removeprefix(f"{name}/")
                archive.extractall(node.dir, members)
        # Certificates expire, so the programs run half an hour after the recording.
        clock = fake_clock.environment(f"{recorded['time'] + 1800 - int(time.time()):+d}")
        self.enterContext(unittest.mock.patch.dict(os.environ, clock))

        self.server.start()
        self.home.start()
        self.await_links("path", home_server="Direct")
        self.assertEqual(self.identities(), recorded["identities"])
        self.expect(lambda: "Connected to voter" in self.home.log(), 30, "the worker connects")


def load_tests(loader: unittest.TestLoader, *_: object) -> unittest.TestSuite:
    """The recording runs only by its name."""
    return loader.loadTestsFromTestCase(StoredMesh)


if __name__ == "__main__":
    main()
