# SPDX-License-Identifier: GPL-3.0-or-later
"""A local cluster that commit bd92175 created starts with a network for each node, and with a shared one again."""
import json
import subprocess
from pathlib import Path

import observations
from local_cluster import NODE_TOOLS
from qdtest import Case, main
from stored_state import renew_certificates


class ReleasedClusterWithOwnNetwork(Case):
    def test_members_certificates_and_keys_are_kept(self):
        cluster = observations.new_cluster()
        self.addCleanup(cluster.stop)
        directory = Path(cluster.dir)
        subprocess.run(["tar", "--extract", "--no-same-owner", "--touch", "--file", observations.FIXTURE],
                       cwd=directory, check=True)
        expected = json.loads((directory / "expected.json").read_text())
        renew_certificates(directory)

        def identities():
            paths = [*directory.glob("node-*/state/pki/node.*"), *directory.glob("node-*/node.json")]
            return {path: path.read_text() for path in paths}
        before = identities()
        for options, address in ((("own", "--tools", NODE_TOOLS), "192.168.231.12"), (("shared",), "127.0.0.12")):
            cluster.local("up", "--network", *options, timeout=240)
            self.assertIn(f"COREOS_PRIVATE_IPV4={address}\n", cluster.in_node(2, "cat", "/etc/environment").stdout)
            self.assertEqual(observations.members(cluster), expected["members"])
            self.assertEqual(observations.keys(cluster, "/app", 3), expected["keys"])
            self.assertEqual(identities(), before)
            self.assertIn("10.244.0.0/16", cluster.ctl("store", "get", "/coreos.com/network/config").stdout)
            cluster.local("down", timeout=240)


if __name__ == "__main__":
    main()
