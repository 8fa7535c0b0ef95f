# SPDX-License-Identifier: GPL-3.0-or-later
"""How much services may use (systemd.resource-control(5)): a real unit engine, the kernel's own control groups, and
Debian's systemctl 252 to ask and to change."""
import os
import re
import resource
import unittest
import unittest.mock

import control_groups
from control_groups import UNIFIED
from qdtest import KERNEL_LACKS, Case, main, proves, wait_for
from unit_machine import MachineCase, UnitMachine

SLEEP = "[Service]\nExecStart=/bin/sleep 1000\n"
MEMORY_MAX = "memory.max" if UNIFIED else "memory.limit_in_bytes"
NO_SWAP = "MemorySwapMax=0\n" if UNIFIED else ""  # or the kernel swaps instead of killing
# Takes memory until it has 60 MiB.
HUNGRY = "[Service]\nExecStart=/usr/bin/python3 -c 'x = b\"x\" * (60 << 20)'\n" + NO_SWAP
# The same in a child, whose end the main process takes note of, and goes on.
CHILD = "[Service]\nMemoryMax=20M\nExecStart=/bin/sh -c '/usr/bin/python3 /run/hungry.py; echo alone; exec sleep 1000'\n"
CHILD += NO_SWAP
# Starts as many processes as it may, and says how many that were.
FORKS = """
import os, signal
made = 0
try:
    while made < 30:
        if os.fork() == 0:
            signal.pause()
        made += 1
except BlockingIOError:
    pass
print(made, flush=True)
signal.pause()
"""


def await_program(machine, unit):
    """A process enters its groups, which takes the kernel its time, before it runs its program."""
    program = f"/proc/{machine.show(unit, 'MainPID')}/exe"
    wait_for(lambda: "unitd" not in machine.run("readlink", program).stdout, 10, f"the program of {unit}")


def has_controllers():
    """Whether this process may create cgroups with the controllers that the tests use."""
    if UNIFIED:
        return os.geteuid() == 0 and any(os.access(f"{group}/cgroup.procs", os.W_OK) for group in control_groups.parents())
    return os.geteuid() == 0 and all(os.access(f"/sys/fs/cgroup/{name}/cgroup.procs", os.W_OK)
                                     for name in ("cpu", "cpuacct", "memory", "pids", "blkio", "devices"))


@unittest.skipIf(not has_controllers(), "cgroups cannot be created on this machine")
class Resources(MachineCase):
    units = {
        "plain.service": SLEEP,
        "limited.service": SLEEP + "MemoryMax=20M\nTasksMax=9\nCPUWeight=200\nCPUQuota=20%\nCPUAccounting=yes\n"
                                   "AllowedCPUs=0\n",
        "old.service": SLEEP + "MemoryLimit=30M\nCPUShares=333\n",
        "hungry.service": HUNGRY + "MemoryMax=20M\n",
        "stops.service": CHILD,
        "kills.service": CHILD + "OOMPolicy=kill\nExecStop=/bin/echo asked\n",
        "goes-on.service": CHILD + "OOMPolicy=continue\n",
        "fed.service": HUNGRY + "Type=oneshot\nMemoryMax=200M\n",
        "forks.service": "[Service]\nExecStart=/usr/bin/python3 /run/forks.py\nTasksMax=6\n",
        "many.slice": "[Slice]\nTasksMax=5\nMemoryMax=30M\n",
        "many-inner.service": "[Service]\nSlice=many.slice\nExecStart=/usr/bin/python3 /run/forks.py\n",
        "many-hungry.service": HUNGRY + "Slice=many.slice\n",
        "closed.service": "[Service]\nType=oneshot\nDevicePolicy=closed\nDeviceAllow=/dev/loop-control r\n"
                          "ExecStart=-/bin/sh -c 'head -c1 /dev/zero >/dev/null && echo zero; "
                          "exec 2>/dev/null 3</dev/kmsg && echo kmsg'\nStandardOutput=truncate:/run/closed\n",
        "given.service": SLEEP + "User=daemon\nDelegate=yes\n",
        "divides.service": "[Service]\nExecStart=/bin/sh -c 'sleep 4731 & exec sleep 4730'\nDelegate=yes\nMemoryMax=50M\n",
        "burn.service": "[Service]\nType=oneshot\nRemainAfterExit=yes\nCPUAccounting=yes\n"
                        "ExecStart=/bin/sh -c 'i=0; while [ $$i -lt 50000 ]; do i=$$((i+1)); done'\n",
        "limits.service": "[Service]\nExecStart=/usr/bin/unshare --mount --pid --uts --ipc --net --fork --kill-child "
                          "--mount-proc /bin/bash -c 'echo inside $$$$ $$(ulimit -n) $$(ulimit -u); exec sleep 1000'\n"
                          "KillSignal=SIGKILL\nLimitNOFILE=1048576\nLimitNPROC=1048576\n",
    }

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.machine.put("hungry.py", "x = b'x' * (60 << 20)\n")
        folder = cls.machine.put("forks.py", FORKS)
        done = cls.machine.run("cp", f"{folder}/forks.py", f"{folder}/hungry.py", "/run")
        assert done.returncode == 0, done

    def start(self, unit, status=0):
        done = self.machine.systemctl("start", unit)
        self.assertEqual(done.returncode, status, done.stderr + self.machine.log())
        await_program(self.machine, unit)

    def group_of(self, controller, unit):
        """The folder of a running unit's main process in the controller's hierarchy."""
        pid = self.machine.show(unit, "MainPID")
        for line in self.sh(f"cat /proc/{pid}/cgroup").splitlines():
            _, names, path = line.split(":", 2)
            if ("" if UNIFIED else controller) in names.split(","):
                return os.path.normpath(f"/sys/fs/cgroup/{names}{path}")
        raise AssertionError(f"{unit} has no {controller}")

    def kernel(self, controller, unit, name):
        """What the kernel says of the group that the unit's main process is in."""
        return self.sh(f"cat {self.group_of(controller, unit)}/{name}").strip()

    def assert_weight(self, unit, weight, shares, parent=""):
        """The CPU weight is `weight` on cgroup v2 and `shares` on v1."""
        file, value = ("cpu.weight", weight) if UNIFIED else ("cpu.shares", shares)
        self.assertEqual(self.kernel("cpu", unit, parent + file), str(value))

    def quota(self, unit):
        return self.kernel("cpu", unit, "cpu.max" if UNIFIED else "cpu.cfs_quota_us").split()[0]

    def properties(self, unit, *names):
        out = self.machine.systemctl("show", unit, "--property", ",".join(names)).stdout
        return dict(line.split("=", 1) for line in out.splitlines())

    @proves("S8")
    def test_1_the_limits_of_a_unit_are_those_of_its_group(self):
        self.start("limited.service")
        group = self.machine.show("limited", "ControlGroup")
        self.assertEqual(group, "/system.slice/limited.service")
        for controller in ("memory", "pids", "cpu", "cpuacct", "name=systemd"):
            folder = self.group_of(controller, "limited") if "=" not in controller else group
            self.assertTrue(folder.endswith(group), folder)
        self.assertEqual(self.kernel("memory", "limited", MEMORY_MAX), str(20 << 20))
        self.assertEqual(self.kernel("pids", "limited", "pids.max"), "9")
        self.assert_weight("limited", 200, 2048)
        self.assertEqual(self.quota("limited"), "20000")
        self.assertEqual(self.properties("limited", "MemoryMax", "TasksMax", "CPUWeight", "CPUQuotaPerSecUSec",
                                         "CPUQuotaPeriodUSec", "AllowedCPUs", "TasksCurrent"),
                         {"MemoryMax": str(20 << 20), "TasksMax": "9", "CPUWeight": "200", "CPUQuotaPerSecUSec": "200ms",
                          "CPUQuotaPeriodUSec": "infinity", "AllowedCPUs": "0", "TasksCurrent": "1"})
        self.start("old.service")
        self.assertEqual(self.kernel("memory", "old", MEMORY_MAX), str(30 << 20))
        self.assert_weight("old", 32, 333)

    @proves("S8")
    def test_2_who_takes_too_much_is_stopped(self):
        self.start("fed.service")
        self.machine.systemctl("start", "hungry.service")
        self.await_sub("hungry.service", "failed")
        self.assertEqual(self.properties("hungry", "ExecMainCode", "ExecMainStatus"), {"ExecMainCode": "2",
                                                                                      "ExecMainStatus": "9"})
        self.assertEqual(self.properties("hungry", "Result", "OOMPolicy"), {"Result": "oom-kill", "OOMPolicy": "stop"})
        self.machine.await_message("hungry.service",
                                   "hungry.service: A process of this unit has been killed by the OOM killer.")
        self.start("forks.service")
        self.machine.await_message("forks.service", "5")  # and itself

    @proves()
    def test_2_one_of_several_processes_takes_too_much(self):
        for unit in ("stops", "kills"):
            self.machine.systemctl("start", f"{unit}.service")
            self.await_sub(f"{unit}.service", "failed")
            self.assertEqual(self.machine.show(unit, "Result"), "oom-kill")
        self.assertNotIn("asked", self.sh("journalctl -u kills.service -o cat"))
        self.start("goes-on.service")
        self.machine.await_message("goes-on.service", "alone")
        self.machine.await_message("goes-on.service",
                                   "goes-on.service: A process of this unit has been killed by the OOM killer.")
        self.assertEqual(self.properties("goes-on", "SubState", "Result"), {"SubState": "running", "Result": "success"})

    @proves()
    def test_2_processors_are_shared_out(self):
        """With version 1 the kernel wants each group's to be among those of the group above, at any moment."""
        def has(unit):
            return self.kernel("cpuset", unit, "cpuset.cpus.effective" if UNIFIED else "cpuset.cpus")

        every = self.sh("cat /sys/fs/cgroup/" + ("cpuset.cpus.effective" if UNIFIED else "cpuset/cpuset.cpus")).strip()
        if every == "0":
            self.skipTest(KERNEL_LACKS + "second CPU")
        self.start("limited.service")
        self.assertEqual(has("limited"), "0")
        self.start("plain.service")  # beside it, and without a wish
        self.assertEqual(has("plain"), every)
        for unit, word, limited, plain in (("limited.service", "AllowedCPUs=1", "1", every),
                                           ("system.slice", "AllowedCPUs=0", "0", "0"),
                                           ("system.slice", "AllowedCPUs=1", "1", "1"),
                                           ("system.slice", "AllowedCPUs=", "1", every),
                                           ("limited.service", "AllowedCPUs=", every, every)):
            done = self.machine.systemctl("set-property", "--runtime", unit, word)
            self.assertEqual((done.returncode, has("limited"), has("plain")), (0, limited, plain), f"{unit} {word} {done.stderr}")

    @proves()
    def test_3_a_slice_limits_all_that_is_in_it(self):
        self.start("many-inner.service")
        self.machine.await_message("many-inner.service", "4")
        self.assertEqual(self.sh(f"cat {self.group_of('pids', 'many-inner')}/../pids.current").strip(), "5")
        self.machine.systemctl("stop", "many-inner.service")
        self.machine.systemctl("start", "many-hungry.service")
        self.await_sub("many-hungry.service", "failed")
        self.assertEqual(self.machine.show("many-hungry", "ExecMainStatus"), "9")

    @proves()
    def test_4_what_is_used_is_shown(self):
        self.start("plain.service")
        shown = self.properties("plain", "MemoryCurrent", "TasksCurrent", "CPUUsageNSec", "MemoryMax", "TasksMax",
                                "CPUWeight", "MemoryAccounting", "CPUAccounting", "IOReadBytes", "MemoryAvailable")
        self.assertTrue(0 < int(shown.pop("MemoryCurrent")) < 50 << 20)
        self.assertTrue(int(shown.pop("TasksMax")) > 100)  # 15% of what the machine may have
        # On cgroup v2, CPU time is accounted by default.
        self.assertRegex(shown.pop("CPUUsageNSec"), r"^\d+$" if UNIFIED else r"^\[not set\]$")
        self.assertEqual(shown.pop("CPUAccounting"), "yes" if UNIFIED else "no")
        self.assertEqual(shown, {"TasksCurrent": "1", "MemoryMax": "infinity",
                                 "CPUWeight": "[not set]", "MemoryAccounting": "yes",
                                 "IOReadBytes": "18446744073709551615", "MemoryAvailable": "infinity"})
        status = self.machine.systemctl("status", "limited").stdout
        self.assertIn("      Tasks: 1 (limit: 9)\n", status)
        self.assertRegex(status, r"\n     Memory: [\d.]+[KM] \(max: 20\.0M available: [\d.]+M\)\n")
        self.assertRegex(status, r"\n        CPU: \d+\w+\n")
        self.start("burn.service")
        self.assertGreater(int(self.machine.show("burn", "CPUUsageNSec")), 1_000_000)
        self.machine.systemctl("stop", "burn.service")
        entries = wait_for(lambda: [entry for entry in self.machine.journal("-u", "burn.service")
                                    if "CPU_USAGE_NSEC" in entry], 10, "what the run has cost")
        self.assertRegex(entries[-1]["MESSAGE"], r"^burn.service: Consumed [\d.]+m?s CPU time\.$")
        self.assertGreater(int(entries[-1]["CPU_USAGE_NSEC"]), 1_000_000)

    @proves()
    def test_5_set_property_changes_what_runs_and_stays(self):
        self.start("plain.service")
        pid = self.machine.show("plain", "MainPID")
        done = self.machine.systemctl("set-property", "plain.service", "MemoryMax=40M", "TasksMax=11", "CPUWeight=50")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(self.kernel("memory", "plain", MEMORY_MAX), str(40 << 20))
        self.assertEqual(self.kernel("pids", "plain", "pids.max"), "11")
        self.assert_weight("plain", 50, 512)
        self.assertEqual(self.machine.show("plain", "MainPID"), pid)
        folder = "/etc/systemd/system.control/plain.service.d"
        self.assertEqual(self.sh(f"cat {folder}/50-MemoryMax.conf"),
                         '# This is a drop-in unit file extension, created via "systemctl set-property"\n'
                         "# or an equivalent operation. Do not edit.\n[Service]\nMemoryMax=41943040\n")
        self.assertEqual(self.properties("plain", "NeedDaemonReload", "CPUWeight"),
                         {"NeedDaemonReload": "no", "CPUWeight": "50"})
        self.machine.systemctl("daemon-reload")
        self.assertEqual(self.kernel("memory", "plain", MEMORY_MAX), str(40 << 20))
        self.assertIn(f"{folder}/50-CPUWeight.conf", self.machine.systemctl("cat", "plain").stdout)
        # A share, a time, a list; and back.
        for words in (["CPUQuota=20.5%", "CPUQuotaPeriodSec=50ms"], ["MemoryMax=50%"], ["AllowedCPUs=0-1"],
                      ["IOReadBandwidthMax=/dev/null 5M"], ["DeviceAllow=/dev/null rw", "DeviceAllow=char-pts"],
                      ["Description=Plain and simple"], ["CPUWeight="]):
            done = self.machine.systemctl("set-property", "--runtime", "plain.service", *words)
            self.assertEqual(done.returncode, 0, done.stderr)
        shown = self.properties("plain", "CPUQuotaPerSecUSec", "CPUQuotaPeriodUSec", "AllowedCPUs", "IOReadBandwidthMax",
                                "Description", "CPUWeight")
        self.assertEqual(shown, {"CPUQuotaPerSecUSec": "205ms", "CPUQuotaPeriodUSec": "50ms", "AllowedCPUs": "0-1",
                                 "IOReadBandwidthMax": "/dev/null 5000000", "Description": "Plain and simple",
                                 "CPUWeight": "[not set]"})
        self.assertEqual(self.quota("plain"), "10250")
        self.assert_weight("plain", 100, 1024)
        runtime = self.sh("cd /run/systemd/system.control/plain.service.d; tail -n1 50-CPUQuota.conf 50-MemoryMax.conf")
        self.assertIn("CPUQuota=20.50%\n", runtime)
        self.assertIn("MemoryMax=50.00%", runtime)
        self.machine.systemctl("revert", "plain.service")
        self.assertEqual(self.sh("ls /run/systemd/system.control /etc/systemd/system.control").count("plain"), 0)

    @proves()
    def test_6_what_cannot_be_set_is_refused(self):
        for unit, word, sentence in (
                ("plain.service", "KillMode=none", "Cannot set property KillMode, or unknown property."),
                ("plain.service", "Delegate=yes", "Cannot set property Delegate, or unknown property."),
                ("plain.service", "IPAccounting=yes", "Cannot set property IPAccounting, or unknown property."),
                ("none.service", "CPUWeight=5", "Unit none.service not found.")):
            done = self.machine.systemctl("set-property", unit, word)
            self.assertEqual(done.returncode, 1)
            self.assertEqual(done.stderr, f"Failed to set unit properties on {unit}: {sentence}\n")
        self.assertEqual(self.sh("ls /etc/systemd/system.control").count("none"), 0)

    @proves("S8")
    def test_7_a_slice_is_changed_with_what_runs_in_it(self):
        """A weight of the slice divides it from others: what runs in it comes into its group then."""
        self.start("plain.service")
        self.assertEqual(self.machine.systemctl("set-property", "--runtime", "system.slice", "CPUWeight=300").returncode, 0)
        group = self.group_of("cpu", "plain")
        self.assertTrue(group.endswith("/system.slice/plain.service"), group)
        self.assert_weight("plain", 300, 3072, parent="../")

    @proves("S156")
    def test_8_systemd_run_gives_limits_too(self):
        done = self.machine.run("systemd-run", "--unit", "given-run", "-p", "MemoryMax=33M", "-p", "TasksMax=8", "-p",
                                "CPUQuota=5%", "-p", "Slice=own.slice", "-p", "Delegate=yes", "-p", "CPUAccounting=yes",
                                "sleep", "1000")
        self.assertEqual(done.returncode, 0, done.stderr)
        await_program(self.machine, "given-run")
        self.assertEqual(self.machine.show("given-run", "ControlGroup"), "/own.slice/given-run.service")
        self.assertEqual(self.kernel("memory", "given-run", MEMORY_MAX), str(33 << 20))
        self.assertEqual(self.quota("given-run"), "5000")
        self.assertEqual(self.machine.show("given-run", "Delegate"), "yes")
        self.assertEqual(self.machine.systemctl("set-property", "given-run.service", "TasksMax=12").returncode, 0)
        self.assertEqual(self.kernel("pids", "given-run", "pids.max"), "12")
        self.assertEqual(self.sh("ls /run/quarterdeck/transient/given-run.service.d"), "50-TasksMax.conf\n")
        self.machine.systemctl("stop", "given-run")
        wait_for(lambda: "given-run" not in self.sh("ls /run/quarterdeck/transient"), 10, "its files to be gone")

    @proves()
    def test_9_devices_users_and_limits_of_old(self):
        self.start("closed.service")
        self.assertEqual(self.sh("cat /run/closed"), "zero\n")
        self.start("given.service")
        # The hierarchy in which processes are tracked: v2 if it is mounted.
        hybrid = os.path.exists("/sys/fs/cgroup/unified/cgroup.procs")
        top, name = ("", "") if UNIFIED else ("unified", "") if hybrid else ("systemd", "name=systemd")
        folder = self.sh(f"grep -h :{name}: /proc/{self.machine.show('given', 'MainPID')}/cgroup").strip().split(":")[2]
        self.assertEqual(self.sh(f"stat -c %U /sys/fs/cgroup/{top}{folder}/cgroup.procs").strip(), "daemon")

    @proves()
    def test_9_what_a_service_has_divided_stays_so(self):
        """As one does that runs containers: it keeps its processes in groups of its own making."""
        self.start("divides.service")
        inner = self.group_of("memory", "divides") + "/inner"
        child, = wait_for(lambda: self.machine.running("sleep 4731"), 10, "the child")
        self.sh(f"mkdir {inner}; echo {child} >{inner}/cgroup.procs")
        self.machine.systemctl("daemon-reload")
        self.machine.systemctl("set-property", "--runtime", "divides", "MemoryMax=60M")
        self.assertEqual(self.kernel("memory", "divides", MEMORY_MAX), str(60 << 20))
        self.assertEqual(self.sh(f"cat {inner}/cgroup.procs"), f"{child}\n")

    @proves()
    def test_a_limits_are_inherited_by_containers(self):
        """A container of a service is a process of its own namespaces that the service has started. Who may not have as
        much as is asked for gets what it may have."""
        self.start("limits.service")
        most = [self.sh(f"bash -c 'ulimit -H{word} 1048576 2>/dev/null; ulimit -H{word}'").strip() for word in "nu"]
        self.machine.await_message("limits.service", f"inside 1 {most[0]} {most[1]}")

    @proves()
    def test_b_nothing_is_left(self):
        """Groups of units that have ended are gone in every hierarchy."""
        self.start("plain.service")
        self.machine.systemctl("stop", "limited.service", "many.slice")
        for controller in ("memory", "pids"):
            top = re.sub(r"/system\.slice/.*", "", self.group_of(controller, "plain"))
            groups = wait_for(lambda t=top: [g for g in [self.sh(f"cd {t}; ls -d */*/ */")] if "limited" not in g], 10,
                              "the service's group to be gone")[0]
            self.assertNotIn("many.slice", groups)
            self.assertIn("system.slice/plain.service/", groups)


class OpenFiles(Case):
    @proves()
    def test_the_engine_runs_more_services_than_its_starter_may_open_files(self):
        soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (64, hard))
        try:
            machine = UnitMachine({"many@.service": SLEEP + "Type=exec\n"})
        finally:
            resource.setrlimit(resource.RLIMIT_NOFILE, (soft, hard))
        self.addCleanup(machine.remove)
        self.addCleanup(machine.stop)
        started = machine.systemctl("start", *(f"many@{number}.service" for number in range(80)))
        self.assertEqual(started.returncode, 0, started.stderr)
        limits = machine.run("cat", f"/proc/{machine.show('many@79', 'MainPID')}/limits").stdout
        self.assertRegex(limits, r"Max open files +1024 ")  # its services have what they have under systemd


@unittest.skipIf(not has_controllers(), "cgroups cannot be created on this machine")
class Apart(Case):
    """An engine that nobody has given groups makes a place of its own in every hierarchy, and takes it away again."""

    @proves("S8")
    def test_groups_of_its_own_go_with_the_engine(self):
        if UNIFIED and os.path.exists("/sys/fs/cgroup/cgroup.type"):
            self.skipTest(KERNEL_LACKS + "root cgroup that this container can reach")
        roots = ["/sys/fs/cgroup"] if UNIFIED else ["/".join(group.split("/")[:5]) for group in control_groups.current()]

        def enter_roots(_groups):
            for root in roots:
                with open(f"{root}/cgroup.procs", "w", encoding="ascii") as file:
                    file.write("0")

        with unittest.mock.patch.multiple(control_groups, new=list, enter=enter_roots):
            machine = UnitMachine({"a.service": SLEEP + "MemoryMax=30M\nCPUWeight=50\n"})
        try:
            self.assertEqual(machine.systemctl("start", "a.service").returncode, 0)
            await_program(machine, "a.service")
            lines = machine.run("cat", f"/proc/{machine.show('a', 'MainPID')}/cgroup").stdout.splitlines()
            places = {}
            for _, names, path in (line.split(":", 2) for line in lines):
                if path.endswith("/system.slice/a.service"):
                    places[names] = path.removesuffix("/system.slice/a.service")
            folders = [f"/sys/fs/cgroup/{name}{path}" for name, path in places.items()
                       if (name or UNIFIED) and "=" not in name]
            controllers = (machine.run("cat", f"{folders[0]}/system.slice/a.service/cgroup.controllers").stdout.split()
                           if UNIFIED else ",".join(places).split(","))
            self.assertLessEqual({"memory", "pids", "cpu"}, set(controllers))
            for folder in folders:
                self.assertIn("/quarterdeck-unitd-", folder)
                self.assertTrue(os.path.isdir(folder), folder)
        finally:
            machine.stop()
            machine.remove()
        for folder in folders:
            self.assertFalse(os.path.exists(folder), folder)


if __name__ == "__main__":
    main()
