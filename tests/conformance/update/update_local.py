# SPDX-License-Identifier: GPL-3.0-or-later
"""The boot loader of local nodes, their update units, and --cloud-config.

Releases are written straight to the disk image, so that these tests do not depend on a rollout.
"""
import os
import shutil
import subprocess
import tempfile
import uuid
from pathlib import Path

from local_cluster import LocalCluster, put
from qdtest import FULL, main, program, proves, wait_for
from update_case import (BUILT_IN_VERSION, USR_A, USR_B, UpdateCase, build_full_release, build_release, release,
                         update_tool)

ROLL_BACK = ('cgpt prioritize "$(cgpt find -t coreos-usr | '
             'grep --invert-match "$(findmnt --noheadings --raw --output=source --target=/usr)")"')


class SlotCase(UpdateCase):
    def stage(self, path, partition):
        """Leaves the slot as the update engine does: first in order, with one try."""
        update_tool("release", "install", "--disk", self.disk(1), "--partition", str(partition), path)
        update_tool("cgpt", "add", "-i", str(partition), "-S", "0", "-T", "1", self.disk(1))
        update_tool("cgpt", "prioritize", "-i", str(partition), self.disk(1))

    def reboot(self):
        before = self.boot_id(1)
        self.cluster.in_node(1, "systemctl", "reboot", check=False)
        wait_for(lambda: self.boot_id(1) not in (before, ""), 60, "another boot")

    def wait_booted(self, partition):
        wait_for(lambda: self.boot_record(1).get("PARTITION") == str(partition), 60, f"partition {partition}")
        wait_for(lambda: put(self.cluster.endpoint(1), "/booted", "yes"), 60, "the agent")
        wait_for(lambda: self.unit_state("default.target") == "active", 60, "the unit engine")

    def unit_state(self, name):
        return self.cluster.in_node(1, "systemctl", "is-active", name, check=False).stdout.strip()

    def command_of(self, pid):
        return Path(f"/proc/{pid}/cmdline").read_text(encoding="utf-8").split("\0")[0]


class Slots(SlotCase):
    base = "127.0.0.171"

    @proves("U70", "U148", "U68")
    def test_1_a_new_node_runs_the_build_tree_from_slot_a(self):
        self.assertEqual([self.slot_flags(1, slot) for slot in (USR_A, USR_B)], [(1, 0, 1), (0, 0, 0)])
        self.assertEqual(self.sh(1, f"cgpt show {self.disk(1)} | grep -c ' 2097152 '"), "2")
        self.assertLess(os.stat(self.disk(1)).st_blocks * 512, 1 << 20)
        self.assertEqual(self.version(1), BUILT_IN_VERSION)
        self.assertEqual(self.sh(1, "findmnt --noheadings --raw --output=source --target=/usr"), f"{self.disk(1)}3")
        for path in ("/etc/os-release", "/usr/file"):
            self.assertIn("Read-only file system", self.cluster.in_node(1, "touch", path, check=False).stderr)
        self.sh(1, "cd /usr/bin; ls -L cgpt update_engine_client locksmithctl coreos-cloudinit")
        self.assertEqual(os.stat(f"{self.cluster.dir}/release-key.pem").st_mode & 0o777, 0o600)
        self.assertEqual(self.sh(1, "systemctl list-units --no-legend update-engine.service locksmithd.service"), "")

    @proves("U81", "U82")
    def test_2_the_units_apply_edits_and_stop_their_parts(self):
        self.sh(1, "systemctl stop update-engine")  # although it was never started
        self.wait_status(1, state="Stopped", group="stable", strategy="best-effort")
        self.sh(1, "echo GROUP=beta >/etc/coreos/update.conf; systemctl restart update-engine")
        self.assertNotEqual(self.wait_status(1, group="beta")["state"], "Stopped")
        self.assertEqual(Path(self.cluster.dir, "node-1/etc/coreos/update.conf").read_text(), "GROUP=beta\n")
        self.sh(1, "cd /etc/systemd/system; mkdir locksmithd.service.d; "
                   r"printf '[Service]\nEnvironment=REBOOT_STRATEGY=off\n' >locksmithd.service.d/off.conf; "
                   "systemctl daemon-reload; systemctl restart locksmithd")
        self.wait_status(1, strategy="off")
        self.sh(1, "systemctl mask update-engine")
        self.wait_status(1, state="Stopped")
        self.sh(1, "systemctl unmask update-engine")

    @proves("U72", "U145")
    def test_3_a_reboot_runs_the_programs_of_the_other_slot(self):
        self.stage((build_full_release if FULL else build_release)(self.cluster, "1.4.0"), USR_B)
        self.reboot()
        self.wait_booted(USR_B)
        self.assertEqual(self.version(1), "1.4.0")
        for pid in (self.cluster.agent_pid(1), self.cluster.engine_pid(1)):
            self.assertIn("/node-1/slots/", self.command_of(pid))
        wait_for(lambda: self.slot_flags(1, USR_B) == (2, 0, 1), 60, "the slot to be marked successful")
        self.wait_status(1, version="1.4.0", group="beta", strategy="off")  # the file and the drop-in survive
        agent = self.cluster.agent_pid(1)
        self.cluster.restart_agent(1)
        self.assertIn("/node-1/slots/", self.command_of(wait_for(
            lambda: (pid := self.cluster.agent_pid(1)) != agent and pid, 60, "another agent")))

    @proves("U149", "U150")
    def test_4_the_one_line_rollback(self):
        self.sh(1, ROLL_BACK)
        self.reboot()
        self.wait_booted(USR_A)
        self.assertEqual(self.version(1), BUILT_IN_VERSION)
        self.assertEqual(self.command_of(self.cluster.agent_pid(1)), os.path.realpath(program("quarterdeckd")))

    @proves("U73")
    def test_5_a_release_whose_agent_keeps_exiting_falls_back(self):
        self.stage(build_release(self.cluster, "1.4.0", broken=True), USR_B)
        self.reboot()
        wait_for(lambda: "1.4.0 failed its trial: the agent or the unit engine" in self.host_log(1), 60, "the watchdog")
        self.wait_booted(USR_A)
        self.assertEqual((self.version(1), self.slot_flags(1, USR_B)[1:]), (BUILT_IN_VERSION, (0, 0)))

    @proves()
    def test_6_a_slot_that_does_not_verify_is_skipped(self):
        self.stage(build_release(self.cluster, "1.5.0"), USR_B)
        with open(self.disk(1), "r+b") as disk:
            disk.seek((1 << 30) + (1 << 20) + 512)
            disk.write(b"damage")
        self.reboot()
        self.wait_booted(USR_A)
        self.assertIn("does not match the hash of release 1.5.0", self.host_log(1))
        self.assertEqual(os.listdir(f"{self.cluster.dir}/node-1/slots"), [])

    if FULL:
        @proves()
        def test_7_a_release_whose_agent_hangs_falls_back(self):
            self.sh(1, "echo HEALTH_TIMEOUT=1 >>/etc/coreos/update.conf")
            self.stage(build_release(self.cluster, "1.5.0", agent=b"#!/bin/sh\nexec sleep 1000\n"), USR_B)
            self.reboot()
            wait_for(lambda: "1.5.0 failed its trial: it was not marked" in self.host_log(1), 60, "the watchdog")
            self.wait_booted(USR_A)
            self.assertEqual(self.version(1), BUILT_IN_VERSION)

        @proves()
        def test_8_an_image_with_a_path_outside_its_directory_is_skipped(self):
            self.stage(str(release.pack(Path(program("quarterdeck-update")), Path(self.cluster.dir), "1.6.0",
                                        {"../../escaped": b"x"})), USR_B)
            self.reboot()
            self.wait_booted(USR_A)
            self.assertIn('unexpected entry "bin/../../escaped"', self.host_log(1))
            self.assertEqual(os.listdir(f"{self.cluster.dir}/node-1/slots"), [])


CLOUD_CONFIG = """#cloud-config
hostname: configured
users:
  - name: {user}
write_files:
  - path: /etc/environment
    content: ADDRESS=$private_ipv4
  - path: {scratch}/host-file
    content: the node's
  - path: /{user}/file
    content: in a new directory
coreos:
  update:
    group: alpha
  units:
    - name: count.service
      command: start
      content: |
        [Service]
        Type=oneshot
        ExecStart=/bin/sh -c 'echo boot >>/opt/{user}'
"""


class CloudConfig(SlotCase):
    base = "127.0.0.172"
    network = "own"
    user = "qd" + uuid.uuid4().hex[:8]

    @classmethod
    def setUpClass(cls):
        cls.scratch = Path(tempfile.mkdtemp(prefix="qd-cloud-config-"))
        cls.addClassCleanup(shutil.rmtree, cls.scratch)
        (cls.scratch / "host-file").write_text("the host's")
        cls.cluster = LocalCluster(cls.count, cls.base, cls.network)
        cls.addClassCleanup(cls.cluster.stop)
        (cls.scratch / "empty.yml").write_text("#cloud-config\n")
        cls.cluster.start("--cloud-config", cls.scratch / "empty.yml")

    def refusal(self, directory, *words):
        run = subprocess.run([program("quarterdeckd"), "local", "up", "--dir", directory, *words],
                             capture_output=True, text=True, timeout=120, check=False)
        self.assertEqual(run.returncode, 1, run.stderr)
        return run.stderr

    def wait_applied(self):
        wait_for(lambda: self.unit_state("coreos-cloudinit") in ("active", "failed"), 60, "coreos-cloudinit")
        self.assertEqual(self.sh(1, "systemctl is-active coreos-cloudinit || journalctl -t coreos-cloudinit"), "active")

    @proves("U62", "A40", "A41", "U79")
    def test_1_it_is_applied_at_every_boot_and_only_to_the_node(self):
        # The real cloud-config is installed only after the node has shown that it is isolated.
        self.wait_applied()
        self.sh(1, f"echo changed >{self.scratch}/host-file; test -z \"$(find /dev -type b)\"")
        self.assertEqual((self.scratch / "host-file").read_text(), "the host's")
        self.assertEqual(self.sh(1, "stat -fc %T / /etc /opt /root | sort -u"), "overlayfs")
        self.assertNotIn("/boot/root", self.sh(1, "findmnt --raw --output=target"))  # runc would use its cgroups
        config = self.scratch / "config.yml"
        config.write_text(CLOUD_CONFIG.format(user=self.user, scratch=self.scratch))
        self.assertIn("stop it first", self.refusal(self.cluster.dir, "--cloud-config", config))
        self.cluster.local("down")
        self.cluster.start("--cloud-config", config)
        self.wait_applied()
        self.assertEqual(self.sh(1, f"hostname; id -un {self.user}; cat {self.scratch}/host-file").splitlines(),
                         ["configured", self.user, "the node's"])
        self.assertEqual(self.read_pairs(1, "/etc/environment")["ADDRESS"], self.cluster.node_ips[0])
        self.wait_status(1, group="alpha")

        self.stage(build_release(self.cluster, "1.4.0"), USR_B)
        self.reboot()
        self.wait_booted(USR_B)
        self.wait_applied()
        self.assertEqual((self.version(1), self.sh(1, f"cat /opt/{self.user}").split()), ("1.4.0", ["boot", "boot"]))
        self.assertEqual((self.scratch / "host-file").read_text(), "the host's")
        self.assertEqual([top for top in ("", "/opt", "/home") if os.path.exists(f"{top}/{self.user}")], [])
        self.assertNotIn(self.user, Path("/etc/passwd").read_text())

    @proves()
    def test_2_errors_and_shared_networks_are_refused(self):
        bad, other = self.scratch / "bad.yml", self.scratch / "cluster"
        bad.write_text("#cloud-config\nhostname: a\nwrite_files: [\n")
        self.assertRegex(self.refusal(other, "--network", "own", "--cloud-config", bad), r"bad.yml: line \d: error: ")
        self.assertIn("needs --network own", self.refusal(other, "--cloud-config", self.scratch / "empty.yml"))
        self.assertFalse(other.exists())
        self.cluster.local("down")
        self.assertIn("has a cloud-config", self.refusal(self.cluster.dir, "--network", "shared"))


if __name__ == "__main__":
    main()
