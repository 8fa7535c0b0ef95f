# SPDX-License-Identifier: GPL-3.0-or-later
"""Cgroups of local nodes and of delegated services, on whichever of v1, hybrid and v2 this machine has.

cgroup_v2.py runs this suite on a v2 kernel.
"""
import glob
import os
import subprocess
import tempfile
from pathlib import Path

import control_groups
from control_groups import UNIFIED
from local_cluster import LocalCluster
from qdtest import SOURCE, Case, main, program, proves, wait_for
from unit_machine import MachineCase

# Like a container runtime, it moves to a subgroup and enables a controller. Its own cgroup then accepts no processes.
DIVIDE = """
own=/sys/fs/cgroup$(sed -n 's/^0:://p' /proc/self/cgroup)
if [ -e /sys/fs/cgroup/cgroup.controllers ]; then
    mkdir "$own/payload"
    echo 0 >"$own/payload/cgroup.procs"
    echo +memory >"$own/cgroup.subtree_control"
fi
touch /run/divided
exec sleep 1000
"""
DELEGATED = "[Service]\nDelegate=yes\nExecStart=/bin/sh -e /run/divide\n" + "".join(
    f"Exec{step}=/bin/cp /proc/self/cgroup /run/cgroup.{step}\n"
    for step in ("StartPre", "Reload", "Stop", "StopPost"))


class LocalNode(Case):
    """The tests build on each other and run in name order."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = LocalCluster(1, "127.0.0.61")
        cls.addClassCleanup(cls.cluster.stop)
        cls.cluster.start()

    def node(self, *command, check=True):
        return self.cluster.in_node(1, *command, check=check).stdout.strip()

    def assert_memory_limit_holds(self):
        no_swap = ["--property=MemorySwapMax=0"] if UNIFIED else []
        self.node("systemd-run", "--unit=hungry", "--remain-after-exit", "--property=MemoryMax=20M", *no_swap,
                  "dd", "if=/dev/zero", "of=/dev/null", "bs=60M", "count=1")
        wait_for(lambda: self.node("systemctl", "show", "hungry", "-P", "SubState") in ("failed", "exited"), 30,
                 "the unit to end")
        self.assertEqual(self.node("systemctl", "show", "hungry", "-P", "Result"), "oom-kill")
        self.node("systemd-run", "--unit=idle", "--service-type=exec", "sleep", "1000")
        pid = self.node("systemctl", "show", "idle", "-P", "MainPID")
        self.assertRegex(self.node("cat", f"/proc/{pid}/cgroup"), r"(?m):(memory)?:/system\.slice/idle\.service$")

    def cgroups(self):
        return glob.glob(f"/sys/fs/cgroup/**/quarterdeck-local-{self.cluster.base}-node-1*", recursive=True)

    @proves()
    def test_1_memory_limit_holds(self):
        self.assert_memory_limit_holds()

    @proves()
    def test_1b_the_cgroups_name_is_unique_among_clusters_with_one_base_address(self):
        machine = self.node("cat", "/etc/machine-id")
        self.assertEqual({os.path.basename(group).split("-")[-1] for group in self.cgroups()}, {machine[:8]})

    @proves()
    def test_2_a_node_shell_can_start_a_scope(self):
        self.assertIn("/system.slice/own.scope", self.node("systemd-run", "--scope", "--unit=own", "cat",
                                                           "/proc/self/cgroup"))

    @proves()
    def test_3_memory_limit_holds_after_a_reboot_of_the_node(self):
        def boot_id(check):
            return self.node("cat", "/proc/sys/kernel/random/boot_id", check=check)
        before = boot_id(check=True)
        Path(self.cluster.dir, "node-1/power.pipe").write_text("reboot\n")
        # The reboot kills a command that is running in the node.
        wait_for(lambda: boot_id(check=False) not in ("", before), 60, "the reboot")
        wait_for(lambda: self.node("systemctl", "is-system-running", check=False) == "running", 60, "the unit engine")
        self.assert_memory_limit_holds()

    @proves()
    def test_4_stopping_removes_the_cgroups(self):
        self.assertTrue(self.cgroups())
        self.cluster.local("down")
        self.assertEqual(self.cgroups(), [])

    @proves()
    def test_5_up_warns_if_limits_cannot_be_enforced(self):
        read_only = ('for point in $(findmnt --noheadings --list --output TARGET --types cgroup,cgroup2); do '
                     'mount -o remount,bind,ro "$point"; done; exec "$@"')
        up = subprocess.run(["unshare", "--mount", "sh", "-ec", read_only, "sh", program("quarterdeckd"), "local", "up",
                             "--dir", self.cluster.dir], capture_output=True, text=True, timeout=150, check=False)
        self.assertEqual(up.returncode, 0, up.stderr)
        self.assertRegex(up.stderr, r"warning: node-1 cannot enforce resource limits such as MemoryMax=: \w.*as root")


class Delegation(MachineCase):
    units = {"runtime.service": DELEGATED,
             "pinned.service": "[Service]\nType=exec\nExecStart=/bin/sleep 1000\nAllowedCPUs=0\n"}

    @proves()
    def test_control_processes_run_in_a_subgroup(self):
        self.sh(f"cp {self.machine.write('divide', DIVIDE)} /run/divide")
        self.sh("systemctl start runtime")
        wait_for(lambda: self.machine.run("test", "-e", "/run/divided").returncode == 0, 10, "the service's subgroup")
        self.sh("systemctl reload runtime && systemctl stop runtime")
        self.assertEqual(self.machine.show("runtime", "Result"), "success")
        self.assertNotIn(".control", self.sh("cat /run/cgroup.StartPre"))
        for step in ("Reload", "Stop", "StopPost"):
            self.assertIn("/system.slice/runtime.service/.control\n", self.sh(f"cat /run/cgroup.{step}"), step)
        for group in self.machine.groups:
            self.assertFalse(os.path.exists(f"{group}/system.slice/runtime.service"), group)

    @proves()
    def test_allowed_cpus_of_a_running_unit_can_be_reset(self):
        self.sh("systemctl start pinned && systemctl set-property --runtime pinned AllowedCPUs= && journalctl --sync")
        self.assertNotIn("Failed to set", self.sh("journalctl -u pinned"))
        self.assertEqual(self.sh(f"grep Cpus_allowed_list /proc/{self.machine.show('pinned', 'MainPID')}/status"),
                         self.sh("grep Cpus_allowed_list /proc/1/status"))


class ShippedService(Case):
    @proves()
    def test_workloads_share_no_task_limit(self):
        for name in ("quarterdeck-unitd", "quarterdeckd", "etcd2"):
            self.assertIn("\nTasksMax=infinity\n", Path(SOURCE, f"resources/systemd/{name}.service").read_text())

    @proves()
    def test_limits_apply_if_the_engine_starts_in_its_delegated_cgroup(self):
        """The slice's CPU weight makes cpu the first controller that the unit engine enables."""
        directory = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="qd-delegated-")))
        (directory / "system.slice").write_text("[Slice]\nCPUWeight=50\n")
        (directory / "a.service").write_text(f"[Service]\nMemoryMax=30M\nExecStart=/bin/sleep 1000\n"
                                             f"ExecStartPost=/bin/touch {directory}/started\n")
        groups = control_groups.new()
        self.addCleanup(control_groups.remove, groups)
        engine = self.enterContext(subprocess.Popen(
            [program("quarterdeck-unitd"), "--run", directory / "run", "--log", directory / "log", "--kernel-log", "",
             "--stamps", directory / "stamps", "--unit-path", directory, "--target", "a.service"],
            preexec_fn=lambda: control_groups.enter(groups, leaf=False)))
        self.addCleanup(engine.terminate)
        wait_for((directory / "started").exists, 20, "the service")
        name = "memory.max" if UNIFIED else "memory.limit_in_bytes"
        limits = [limit.read_text() for group in groups for limit in Path(group).glob(f"**/a.service/{name}")]
        self.assertEqual(limits, [f"{30 << 20}\n"])


if __name__ == "__main__":
    main()
