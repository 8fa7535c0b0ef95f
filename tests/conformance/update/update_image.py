# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds the node image, installs it, boots it in QEMU and updates it, as docs/reference/node-image.md describes.

The tests of Node build on each other and run in name order.
"""
import os
import shutil
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

from image_machine import ADDRESS, CREATE_CLUSTER, UEFI_FIRMWARE, ImageMachine, wait_for_guest
from qdtest import SOURCE, Case, main, program, proves

SCRATCH = Path(tempfile.mkdtemp(prefix="qd-image-"))
SIGNING_KEY = SCRATCH / "signing.pem"
SSH_KEY = SCRATCH / "id"
IMAGE = SCRATCH / "quarterdeck-amd64-1.0.0.img"
GIB = 1 << 30
USR_B_OFFSET = 2367488 * 512
ROOT_OFFSET = 4857856 * 512
SHORT_DEADLINE = """write_files:
  - path: /etc/coreos/update.conf
    content: |
      HEALTH_TIMEOUT="2s" # the watchdog reads durations, quotes and comments as the agent does
      HEALTH_DELAY=1
"""
ETCD_BOOTSTRAP = """#cloud-config
coreos:
  etcd2:
    name: one
    listen-peer-urls: http://10.0.2.15:2380
    initial-advertise-peer-urls: http://10.0.2.15:2380
    initial-cluster: one=http://10.0.2.15:2380
  units:
    - name: etcd2.service
      command: start
    - name: fleet.service
      command: start
"""


def run(*command):
    return subprocess.check_output(command, text=True)


def qdctl(*words, check=True):
    """Repeats a command that cannot connect: a busy emulated node may miss the 5 s that qdctl allows."""
    results = []

    def connects():
        results.append(subprocess.run([program("qdctl"), "--config", SCRATCH / "qdctl", *words], capture_output=True,
                                      text=True, check=False))
        is_unpaired = words[0] == "pair" and results[-1].returncode == 3
        return not is_unpaired and "Cannot reach the cluster" not in results[-1].stderr
    wait_for_guest(connects, "a connection to the node")
    assert not check or results[-1].returncode == 0, f"qdctl {words}: {results[-1].stderr[-2000:]}"
    return results[-1].stdout


def build(version, *options):
    return run(sys.executable, "-B", f"{SOURCE}/image/build.py", "--build-dir", Path(program("qdctl")).parent.parent,
               "--key", SIGNING_KEY, "--out", SCRATCH, "--version", version, *options).splitlines()


def scratch_file(name, text="", size=None):
    path = SCRATCH / name
    path.write_text(text)
    if size:
        os.truncate(path, size)
    return path


def user_data(more=""):
    key = SSH_KEY.with_suffix(".pub").read_text()
    return scratch_file("user data", f"#cloud-config\nssh_authorized_keys:\n  - {key}{more}")


def install(*arguments):
    return subprocess.run([f"{SOURCE}/image/coreos-install", *arguments], capture_output=True, text=True, check=False,
                          env={**os.environ, "PATH": f"{Path(program('qdctl')).parent}:{os.environ['PATH']}"})


def write_to_root(disk, path, text):
    def debugfs(command):  # its status shows no errors
        return subprocess.run(["debugfs", "-w", "-R", command, f"{disk}?offset={ROOT_OFFSET}"], capture_output=True,
                              text=True, check=True).stdout
    for directory in reversed(Path(path).parents):
        if not debugfs(f"stat {directory}"):
            debugfs(f"mkdir {directory}")
    debugfs(f"write {scratch_file('content', text)} {path}")
    assert debugfs(f"cat {path}") == text


def make_keys():
    unittest.addModuleCleanup(shutil.rmtree, SCRATCH)
    run(program("quarterdeck-update"), "release", "keygen", SIGNING_KEY, SCRATCH / "public.pem")
    run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", SSH_KEY)


def setUpModule():
    make_keys()
    # update_minimal.py covers the strong compression.
    assert build("1.0.0", "--fast") == [str(IMAGE), str(IMAGE.with_suffix(".release"))]


class Installer(Case):
    @proves("A100", "A104")
    def test_a_refused_installation_leaves_the_target_unchanged(self):
        target, small = scratch_file("target", "data", 8 * GIB), scratch_file("small", "data", GIB)
        truncated = SCRATCH / "truncated"
        run("dd", f"if={IMAGE}", f"of={truncated}", "count=4096", "status=none")
        valid = ["-d", target, "-f", IMAGE]
        for arguments, message in (
                (["-f", IMAGE], "No target block device provided, -d is required."),
                (["-d", SCRATCH, "-f", IMAGE], "is not a full disk."),
                (["-d", small, "-f", IMAGE], "is too small"),
                (["-d", target], "-f is required"),
                (["-d", IMAGE, "-f", IMAGE], "are the same file"),
                (["-d", target, "-f", small], "is not a complete node image"),
                (["-d", target, "-f", truncated], "is not a complete node image"),
                ([*valid, "-c", SCRATCH / "missing"], "does not exist."),
                ([*valid, "-c", scratch_file("bad", "#cloud-config\nhostname: [\n")], "is not valid."),
                ([*valid, "-C", "beta\nSERVER=x"], "Invalid channel"),
                ([*valid, "-V", "1.0.0"], "-V is not supported"),
                ([*valid, "extra"], "Unexpected argument (extra)")):
            with self.subTest(message):
                result = install(*arguments)
                self.assertEqual(result.returncode, 1)
                self.assertIn(message, result.stderr)
        for path in (target, small):
            with path.open("rb") as file:
                self.assertEqual(file.read(4096).rstrip(b"\0"), b"data")


class MachineCase(Case):
    @classmethod
    def install(cls, *options):
        disk = scratch_file(f"{cls.__name__}.disk", size=8 * GIB)
        result = install("-d", disk, "-f", IMAGE, *options)
        assert result.returncode == 0, result.stderr
        cls.machine = cls.cluster = ImageMachine(disk, SSH_KEY)  # qdtest reports cluster.told() after a failure
        cls.addClassCleanup(cls.machine.cut_power)
        return result

    def assert_runs(self, version, partition):
        self.assertEqual(self.machine.run(". /etc/os-release; echo $VERSION_ID; findmnt -no SOURCE /usr").split(),
                         [version, f"/dev/vda{partition}"])


class Node(MachineCase):
    IDENTITY = "cat /etc/machine-id /etc/ssh/ssh_host_ed25519_key.pub; etcdctl get /kept; docker images -q --no-trunc"

    @classmethod
    def setUpClass(cls):
        cls.installed = cls.install("-c", user_data(CREATE_CLUSTER), "-C", "beta")
        cls.table_check = run("sgdisk", "--verify", cls.machine.disk)
        cls.machine.start()

    def configure(self, *lines):
        self.machine.run(f"printf '%s\\n' GROUP=beta HEALTH_DELAY=1 REBOOT_NOTICE=0 {' '.join(lines)} | "
                         "sudo tee /etc/coreos/update.conf && sudo systemctl restart update-engine && sync")

    @proves("A102", "A105", "U1", "U40", "A42", "A103", "A109")
    def test_1_the_installed_disk_boots_and_creates_a_cluster(self):
        self.assertIn("Installing cloud-config...\nSuccess! Quarterdeck beta is installed on", self.installed.stdout)
        self.assertIn("No problems found", self.table_check)
        self.machine.wait_for_boot()
        seconds = time.monotonic() - self.machine.started
        figures = self.machine.run("systemd-analyze; free -m; df -m / /usr")
        print(f"\nFirst boot: {seconds:.0f} s\n{figures}", flush=True)
        self.assert_runs("1.0.0", 3)
        self.assertEqual(self.machine.run("systemctl --failed --no-legend"), "")
        self.assertEqual(self.machine.run("hostname; cat /etc/coreos/update.conf /etc/motd").splitlines(),
                         ["node-1", "GROUP=beta", "from the cloud-config"])
        self.machine.wait_until("sudo quarterdeckd token --kind console --role admin >token", "a token")
        qdctl("pair", self.machine.run("cat token"), "--address", ADDRESS)
        qdctl("cluster", "health", "--wait", "300", "--nodes", "1")
        self.assertIn("10.0.2.15", self.machine.run("etcdctl set /kept yes && sudo fleetctl list-machines"))

    @proves("T1", "T2", "T3", "T4", "T31")
    def test_2_node_tools(self):
        shell = self.machine.run
        self.assertEqual(shell("bash -lc 'echo $PATH,$ROOTPATH'"),
                         "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/opt/bin,")
        self.assertEqual(shell("cat /etc/profile.env"), "export ROOTPATH='/opt/bin'")
        self.assertIn(":/opt/bin", shell("sudo systemd-run --quiet --pipe printenv PATH"))
        self.assertEqual(shell("systemctl is-active sshd.socket"), "active")
        refusals = shell("sudo touch /usr/{bin/x,local/bin/x,lib/systemd/system/sshd.socket} 2>&1; true")
        self.assertEqual(refusals.count("Read-only file system"), 3, refusals)
        shell("type toolbox machinectl systemd-nspawn bpftrace")
        shell("haproxy -v && lego --version && restic version && wg --version && ! pgrep -x haproxy")

    @proves("A1", "A13", "A23", "A25", "U46", "U64", "U70", "U144", "U148", "A100", "U114")
    def test_2_the_system_is_read_only_and_root_fills_the_disk(self):
        shell = self.machine.run
        refusals = shell("sudo touch /{usr,usr/local/bin,bin,sbin,lib,lib64}/x 2>&1; true")
        self.assertEqual(refusals.count("Read-only file system"), 6, refusals)
        self.assertEqual(shell("sudo touch /{etc,opt/bin,usr/share/oem}/x && findmnt -no SOURCE /usr/share/oem"),
                         "/dev/vda6")
        self.assertGreater(int(shell("findmnt -bno SIZE /")), 5 * GIB)
        self.assertEqual(shell("readlink -f /etc/os-release; wc -l </etc/os-release").split(),
                         ["/usr/lib/os-release", "9"])
        self.assertEqual(shell("type -P apt apt-get dpkg perl python3; ls -d /etc/apt; getent passwd core"),
                         "core:x:500:500:CoreOS Admin:/home/core:/bin/bash")
        shell("type cgpt update_engine_client locksmithctl coreos-cloudinit qdctl runc skopeo umoci /usr/sbin/nft")
        shell("runc --version | grep -F \"$(grep -oP '^runc .[0-9.]*' /usr/lib/unstable/versions | cut -c6-)\"")
        shell("actool version && systemctl show -p Environment quarterdeckd | grep QD_REGISTER_MACHINES=on")
        table = shell("sudo cgpt show /dev/vda")
        for row in ('4096 +262144 +1 +Label: "EFI-SYSTEM"', '2 +Label: "BIOS-BOOT"', '2097152 +3 +Label: "USR-A"',
                    '2097152 +4 +Label: "USR-B"', '6 +Label: "OEM"', '7 +Label: "OEM-CONFIG"', '9 +Label: "ROOT"',
                    "priority=1 tries=0 successful=1", "16777215 +1 +Sec GPT header"):
            self.assertRegex(table, row)
        self.assertIn("is mounted or in use", self.machine.ssh("sudo coreos-install -d /dev/vda -f /etc/motd").stderr)
        self.assertIn("is not a full disk", self.machine.ssh("sudo coreos-install -d /dev/vda7 -f /etc/motd").stderr)

    @proves("A26")
    def test_3_docker_runs_a_container(self):
        run(sys.executable, f"{SOURCE}/tools/sample_image.py", SCRATCH / "busybox.tar")
        with (SCRATCH / "busybox.tar").open("rb") as archive:
            self.machine.run("docker load", stdin=archive)
        self.assertEqual(self.machine.run("docker run --rm busybox sh -c 'echo $$; ls /sys/class/net'").split(),
                         ["1", "eth0", "lo"])

    @proves("A21", "U71")
    def test_4_a_power_cut_during_the_write_leaves_the_old_version(self):
        def is_writing():
            with self.machine.disk.open("rb") as disk:
                return os.pread(disk.fileno(), 4, USR_B_OFFSET) == b"hsqs"
        type(self).identity = self.machine.run(self.IDENTITY)
        self.configure("RATE_LIMIT=200K")  # the write would take a quarter of an hour
        qdctl("release", "publish", *build("1.1.0", "--release-only", "--fast"), "--channel", "beta")
        wait_for_guest(is_writing, "the first bytes in USR-B")
        self.machine.cut_power()
        self.assertEqual([self.machine.flags(3), self.machine.flags(4)], [(1, 0, 1), (0, 0, 0)])
        self.machine.start()
        self.machine.wait_for_boot()
        self.assert_runs("1.0.0", 3)

    @proves("A17", "A28", "U72", "U74", "U145")
    def test_5_the_update_completes_and_keeps_the_state(self):
        self.configure()
        self.machine.wait_for_boot(2)
        self.assert_runs("1.1.0", 4)
        wait_for_guest(lambda: self.machine.flags(4) == (2, 0, 1), "USR-B marked successful")
        self.assertEqual(self.machine.flags(3), (1, 0, 1))
        self.assertEqual(self.machine.run(self.IDENTITY), self.identity)
        self.machine.wait_until("! systemctl is-active quarterdeck-boot-watchdog", "the end of the watchdog")

    @proves("U73")
    def test_6_a_broken_update_is_rolled_back(self):
        qdctl("release", "publish", *build("1.2.0", "--release-only", "--broken"), "--channel", "beta")
        self.machine.wait_for_boot(4)
        self.assertRegex(self.machine.console_text(), r"(?s)booting partition 3, trial=1.*cannot mount partition 3")
        self.assert_runs("1.1.0", 4)
        wait_for_guest(lambda: "rolled back" in qdctl("update", "status").lower(), "the report of the rollback")


class Standalone(MachineCase):
    @proves("A68", "A69", "U3")
    def test_a_node_without_a_cluster_boots_by_uefi_and_can_create_one_later(self):
        self.assertIn("Login is impossible", self.install().stderr)
        drive = scratch_file("config-drive", size=4 << 20)
        run("mformat", "-i", drive, "-T", "8192", "-h", "64", "-s", "32", "-v", "config-2", "::")
        run("mmd", "-i", drive, "::openstack", "::openstack/latest")
        run("mcopy", "-i", drive, user_data(), "::openstack/latest/user_data")
        drive.write_bytes(drive.read_bytes().replace(b"CONFIG-2", b"config-2"))  # mformat writes labels in upper case
        self.machine.start("-bios", UEFI_FIRMWARE, drives=[drive])
        self.machine.wait_for_boot()
        self.assertEqual(self.machine.run("systemctl is-active quarterdeckd quarterdeck-boot-watchdog; "
                                          "systemctl is-system-running").split(), ["inactive", "inactive", "running"])
        with scratch_file("bootstrap", ETCD_BOOTSTRAP).open() as file:
            self.machine.run("cat >bootstrap && sudo coreos-cloudinit --from-file bootstrap", stdin=file)
        self.machine.wait_until("sudo fleetctl list-machines | grep 10.0.2.15", "the node in its new cluster")


class TrialBoot(MachineCase):
    """Puts a release into USR-B of a disk that is not running, which saves the download. Where a file in /etc can
    cause the fault, it is the release that is already built."""

    def assert_falls_back(self, message, files=(), release=IMAGE.with_suffix(".release")):
        self.install("-c", user_data(SHORT_DEADLINE))
        tool, disk = program("quarterdeck-update"), self.machine.disk
        run(tool, "release", "install", "--disk", disk, "--partition", "4", release)
        for path, text in files:
            write_to_root(disk, path, text)
        run(tool, "cgpt", "add", "-i", "4", "-P", "2", "-T", "1", "-S", "0", disk)
        self.machine.start()
        self.addCleanup(self.machine.cut_power)
        wait_for_guest(lambda: "booting partition 3, trial=0" in self.machine.console_text(), "the fallback to USR-A")
        self.assertRegex(self.machine.console_text(), f"(?s)booting partition 4, trial=1.*{message}")
        self.assertEqual(self.machine.flags(4)[1:], (0, 0))

    @proves("U73")
    def test_a_broken_init(self):
        release, = build("2.0.0", "--release-only", "--fast", "--broken", "init")
        self.assert_falls_back("Kernel panic", release=release)

    @proves("U73")
    def test_emergency_mode(self):
        table = ("/etc/fstab", "none /mnt no-such-file-system defaults 0 0\n")
        self.assert_falls_back("emergency mode: rebooting", [table])

    @proves("U73")
    def test_an_agent_that_never_marks_the_slot(self):
        drop_in = ("/etc/systemd/system/quarterdeckd.service.d/broken.conf", "[Service]\nExecStartPre=false\n")
        self.assert_falls_back("not marked successful in time: rebooting", [drop_in])


if __name__ == "__main__":
    main()
