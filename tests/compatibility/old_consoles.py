# SPDX-License-Identifier: GPL-3.0-or-later
"""A console that commit bd92175 paired appears in `qdctl access list` and survives a CA rotation."""
import json
import subprocess
from pathlib import Path

import observations
from qdtest import Case, main, program, wait_for
from stored_state import renew_certificates


class OldConsoles(Case):
    @classmethod
    def setUpClass(cls):
        cls.cluster = observations.new_cluster()
        cls.addClassCleanup(cls.cluster.stop)
        cls.directory = Path(cls.cluster.dir)
        subprocess.run(["tar", "--extract", "--no-same-owner", "--touch", "--file", observations.FIXTURE],
                       cwd=cls.directory, check=True)
        renew_certificates(cls.directory)
        cls.cluster.start()

    def run_program(self, name, *words):
        done = subprocess.run([program(name), *words], capture_output=True, text=True, timeout=120, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def test_it_is_listed_and_keeps_working_after_a_rotation_by_another_admin(self):
        wait_for(lambda: all(entry["expiry"] for entry in self.cluster.items("access", "list")), 10, "the records")
        entries = self.cluster.items("access", "list")
        self.assertEqual([(entry["role"], entry["state"]) for entry in entries],
                         3 * [("node", "valid")] + [("admin", "valid")])

        other = self.directory / "other"
        token = self.run_program("quarterdeckd", "token", "--state", self.directory / "node-1/state", "--kind",
                                 "console", "--role", "admin").strip()
        self.run_program("qdctl", "--config", other, "pair", token, "--address", self.cluster.addresses[0])
        rotation = json.loads(self.run_program("qdctl", "--config", other, "access", "rotate-ca", "--json"))
        self.assertEqual((rotation["phase"], rotation["mustPairAgain"]), ("complete", []))

        states = {entry["id"]: entry["state"] for entry in self.cluster.items("access", "list")}
        self.assertEqual([states[entry["id"]] for entry in entries], 4 * ["valid"])
        profile = json.loads((self.directory / "console/profiles/local.json").read_text())
        self.assertEqual(profile["authority"], (self.directory / "node-1/state/pki/ca.crt").read_text())


if __name__ == "__main__":
    main()
