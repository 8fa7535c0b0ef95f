# SPDX-License-Identifier: GPL-3.0-or-later
"""What happens to units when all state disks are full, and when a backup is restored."""
import os
import shutil
import time

from bare_agents import BareAgent
from local_cluster import LocalCluster, get, put
from qdtest import Case, main, proves, wait_for
from small_disk import SmallDisk, own_mounts

SLEEP = "[Service]\nExecStart=/bin/sleep 900\n"
PRESENCE_TTL = 10  # also the TTL of leases; with the default of 5 s, a short stall ends a lease


class FleetStorage(Case):
    def launch(self, name, text=SLEEP):
        path = os.path.join(self.cluster.dir, name)
        with open(path, "w", encoding="utf-8") as file:
            file.write(text)
        self.cluster.ctl("unit", "submit", path)
        self.cluster.ctl("unit", "start", name)

    def processes(self, *names):
        """The main PID of each copy that is running, by unit and node."""
        found = {}
        for number in range(1, self.cluster.count + 1):
            pids = self.cluster.in_node(number, "systemctl", "show", "--value", "-p", "MainPID", *names).stdout.split()
            found.update({(name, number): pid for name, pid in zip(names, pids) if pid != "0"})
        return found

    def assert_unchanged_for(self, seconds, names, expected):
        end = time.monotonic() + seconds

        def is_over():
            self.assertEqual(self.processes(*names), expected)
            return time.monotonic() > end
        wait_for(is_over, seconds + 30, "the end of the observation")

    @proves()
    def test_units_keep_running_while_all_disks_are_full(self):
        own_mounts()
        self.cluster = LocalCluster(3, "127.0.0.171")
        disks = [SmallDisk(f"{self.cluster.dir}/node-{number}/state", 128) for number in (1, 2, 3)]
        self.addCleanup(self.cluster.stop)
        for disk in disks:
            self.addCleanup(disk.unmount)
        self.addCleanup(self.cluster.local, "down")
        self.cluster.start("--presence-ttl", str(PRESENCE_TTL))
        names = ("plain.service", "single.service")
        self.launch("plain.service")
        self.launch("single.service", SLEEP + "[X-Fleet]\nSingleInstance=true\n")
        self.launch("dies.service")
        before = self.processes(*names)
        self.assertEqual(len(before), 2)
        for disk in disks:
            disk.fill()
        wait_for(lambda: put(self.cluster.endpoint(1), "/probe", "x") is None, 10, "rejected writes")
        (_, number), = self.processes("dies.service")
        self.cluster.in_node(number, "systemctl", "kill", "-s", "KILL", "dies.service")
        self.assert_unchanged_for(PRESENCE_TTL + 2, names, before)
        wait_for(lambda: self.cluster.units()["dies.service"]["activeState"] != "active", 10, "no outdated state")
        self.assertEqual([self.cluster.units()[name]["activeState"] for name in names], ["active"] * 2)
        for disk in disks:
            disk.empty()
        wait_for(lambda: self.cluster.units()["dies.service"]["activeState"] == "failed", 20, "the current state")
        self.assert_unchanged_for(2, names, before)

    @proves()
    def test_a_restored_backup_starts_units_only_on_request(self):
        self.cluster = LocalCluster(1, "127.0.0.175").start("--presence-ttl", str(PRESENCE_TTL))
        self.addCleanup(self.cluster.stop)
        names = ("plain.service", "single.service", "all.service")
        for name, options in zip(names, ("", "SingleInstance=true\n", "Global=true\n")):
            self.launch(name, SLEEP + "[X-Fleet]\n" + options)
        state = f"{self.cluster.dir}/node-1/state"
        trial = BareAgent("trial", "127.0.0.176")
        self.addCleanup(trial.stop)
        trial.must("backup", "--state", state, "--backup-dir", f"{trial.dir}/state")
        self.cluster.crash(1)
        trial.start("--address", trial.address, "--force-new-cluster").await_health()
        trial.stop(keep=True)
        shutil.rmtree(state)
        shutil.move(f"{trial.dir}/state", state)
        self.cluster.start_node(1)

        def is_held(row):
            return row["reason"].startswith("Held") and row["activeState"] == "inactive"
        wait_for(lambda: get(self.cluster.endpoint(1), "/_coreos.com/fleet/held/plain.service"), 20, "the hold")
        wait_for(lambda: all(map(is_held, self.cluster.units().values())), 30, "held units")
        self.launch("new.service")
        self.assertEqual(self.processes(*names), {})
        self.cluster.ctl("unit", "start", "plain.service")
        self.assertEqual(list(self.processes(*names)), [("plain.service", 1)])
        self.cluster.ctl("store", "rm", "--recursive", "/_coreos.com/fleet/held")
        wait_for(lambda: len(self.processes(*names)) == 3, 20, "all units")


if __name__ == "__main__":
    main()
