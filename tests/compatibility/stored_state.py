# SPDX-License-Identifier: GPL-3.0-or-later
"""The current programs open the state that commit bd92175 wrote (docs/compatibility.md)."""
import json
import os
import signal
import subprocess
from pathlib import Path

import observations
from observations import BINARY_VALUE, etcd
from qdtest import Case, main, wait_for


def x509(text, *arguments):
    result = subprocess.run(["openssl", "x509", *arguments], input=text, capture_output=True, text=True, check=False)
    assert result.returncode == 0, result.stderr
    return result.stdout


def renewed(certificate, key, *signer):
    """Signs a certificate again with new dates. Its key, subject, serial number and extensions stay."""
    serial = x509(certificate, "-noout", "-serial").strip().removeprefix("serial=")
    request = x509(certificate, "-x509toreq", "-copy_extensions", "copy", "-key", key)
    return x509(request, "-req", "-copy_extensions", "copy", "-days", "365", "-set_serial", "0x" + serial, *signer)


def renew_certificates(directory):
    """The fixture's certificates expire after a year, and the test must pass on any date."""
    ca, ca_key = directory / "node-1/state/pki/ca.crt", directory / "node-1/state/pki/ca.key"
    ca_text = renewed(ca.read_text(), ca_key, "-key", ca_key)
    signer = ("-CA", ca, "-CAkey", ca_key)
    for path in directory.glob("node-*/state/pki/ca.crt"):
        path.write_text(ca_text)
    for path in directory.glob("node-*/state/pki/node.crt"):
        path.write_text(renewed(path.read_text(), path.with_suffix(".key"), *signer))
    path = directory / "console/profiles/local.json"
    profile = json.loads(path.read_text())
    profile["authority"] = ca_text
    profile["certificate"] = renewed(profile["certificate"], directory / "console/keys/local.key", *signer)
    path.write_text(json.dumps(profile))


class StoredState(Case):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.cluster = observations.new_cluster()
        cls.addClassCleanup(cls.cluster.stop)
        cls.directory = Path(cls.cluster.dir)
        subprocess.run(["tar", "--extract", "--no-same-owner", "--touch", "--file", observations.FIXTURE],
                       cwd=cls.directory, check=True)
        cls.expected = json.loads((cls.directory / "expected.json").read_text())
        renew_certificates(cls.directory)
        cls.logs_before_start = cls.cluster.logs()
        cls.credentials_before_start = cls.credentials()
        cls.cluster.start()

    @classmethod
    def credentials(cls):
        paths = [*cls.directory.glob("node-*/state/pki/*.key"), cls.directory / "console/keys/local.key"]
        return {path: path.read_text() for path in paths}

    def test_every_log_entry_is_readable(self):
        self.assertTrue(all(self.expected["logs"]))
        self.assertEqual(self.logs_before_start, self.expected["logs"])

    def test_identities_and_the_console_profile_are_kept(self):
        self.assertEqual(observations.members(self.cluster), self.expected["members"])
        self.assertEqual(observations.machine_ids(self.cluster), self.expected["machine_ids"])
        self.assertEqual(self.credentials(), self.credentials_before_start)

    def test_every_member_has_the_keys_of_the_snapshot_and_the_log(self):
        for node in (1, 2, 3):
            self.assertEqual(observations.keys(self.cluster, "/app", node), self.expected["keys"])
        for root in ("/app/snapshot", "/app/log"):
            self.assertEqual(observations.read(self.cluster, f"/keys{root}/_hidden")["node"]["value"], "hidden")
            self.assertEqual(observations.raw_qdctl(self.cluster, "store", "get", f"{root}/binary"),
                             BINARY_VALUE + b"\n")

    def test_etcd_users_keep_their_passwords_and_permissions(self):
        self.assertEqual(observations.auth(self.cluster), self.expected["auth"])
        self.assertEqual(etcd(self.cluster, "GET", "/keys/app/log/plain", user="alice")[0], 200)
        self.assertEqual(etcd(self.cluster, "PUT", "/keys/app/denied", "value=1", user="alice")[0], 401)
        self.assertEqual(etcd(self.cluster, "GET", "/keys/app/log/plain", user=None)[0], 401)

    def test_fleet_units_run_again(self):
        self.assertEqual(observations.fleet_units(self.cluster), self.expected["fleet_units"])
        states = {"web@1.service": ("Launched", "active"), "web@2.service": ("Launched", "active"),
                  "loaded.service": ("Loaded", "inactive")}

        def current_states():
            units = self.cluster.units()
            return {name: (units[name]["current"], units[name]["activeState"]) for name in states}
        wait_for(lambda: current_states() == states, 30, f"the unit states {states}")

    def test_fleetctl_works_while_etcd_authentication_is_enabled(self):
        wait_for(lambda: "loaded.service" in self.cluster.ctl("fleet", "list-unit-files", check=False).stdout, 15,
                 "the list of unit files")

    def test_journals_keep_their_entries_and_accept_new_ones(self):
        old = self.expected["journal"]
        wait_for(lambda: len(observations.journal(self.cluster)) >= 2 * len(old), 30, "new output of greeter.service")
        entries = observations.journal(self.cluster)
        self.assertEqual({cursor: entries.get(cursor) for cursor in old}, old)

    def test_a_store_export_imports(self):
        self.cluster.ctl("store", "import", str(self.directory / "export.json"), "--to", "/imported", "--yes")

        def contents(entries, root):
            return {key.removeprefix(root): (entry.get("value"), entry.get("dir"), "ttlDays" in entry)
                    for key, entry in entries.items()}
        self.assertEqual(contents(observations.keys(self.cluster, "/imported"), "/imported"),
                         contents(self.expected["keys"], "/app"))
        self.assertEqual(observations.raw_qdctl(self.cluster, "store", "get", "/imported/log/binary"),
                         BINARY_VALUE + b"\n")

    def test_the_migration_encrypts_the_store(self):
        wait_for(lambda: {row["state"] for row in self.cluster.items("encryption", "status")} == {"on"}, 60,
                 "every voter encrypts")

    # Named to run last: it replaces what node 1's unit engine knows about the fleet units.
    def test_z_the_unit_engine_resumes_from_its_state_file(self):
        self.assertNotEqual(observations.engine_units(self.cluster), self.expected["engine_units"])
        engine = self.cluster.engine_pid(1)
        self.assertGreater(engine, 0)
        os.kill(engine, signal.SIGSTOP)
        # The file is valid for one boot. The last word of its first line is the boot ID.
        target = Path(f"/proc/{engine}/root{observations.ENGINE_STATE}")
        boot_id = target.read_bytes().split(b"\n", 1)[0].split()[-1]
        header, records = (self.directory / "unitd.state").read_bytes().split(b"\n", 1)
        target.unlink()
        target.write_bytes(header.rsplit(b" ", 1)[0] + b" " + boot_id + b"\n" + records)
        os.kill(engine, signal.SIGKILL)
        wait_for(lambda: self.cluster.engine_pid(1) not in (0, engine)
                 and all(observations.engine_units(self.cluster).values()), 30, "the unit engine to restart")
        self.assertEqual(observations.engine_units(self.cluster), self.expected["engine_units"])
        self.assertIn("FIXTURE=kept", self.cluster.in_node(1, "systemctl", "show-environment").stdout.splitlines())


if __name__ == "__main__":
    main()
