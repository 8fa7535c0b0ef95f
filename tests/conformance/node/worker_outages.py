# SPDX-License-Identifier: GPL-3.0-or-later
"""Workers through an update, the loss of all voters, and their own loss. Nodes 4 and 5 are the workers."""
import json
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from qdtest import main, proves, wait_for
from update_case import UpdateCase

TTL = 8
VOTERS = (1, 2, 3)
UNIT = "steady.service"


class WorkerOutages(UpdateCase):
    count = 3
    workers = 2
    base = "127.0.0.141"
    flags = ("--presence-ttl", str(TTL))

    def main_pid(self, number):
        return self.sh(number, f"systemctl show --property MainPID --value {UNIT}")

    def row(self):
        run = self.cluster.ctl("unit", "list", "--json", check=False)
        return json.loads(run.stdout)["items"][0] if run.returncode == 0 else {}

    def runs_on(self, number):
        return {"machineName": f"node-{number}", "activeState": "active"}.items() <= self.row().items()

    @proves()
    def test_1_units_outlast_the_voters_and_a_restart_of_the_agent(self):
        for number in (1, 2, 3, 5):
            self.cluster.ctl("node", "cordon", f"node-{number}")
        path = Path(self.cluster.dir, UNIT)
        path.write_text("[Service]\nExecStart=/bin/sleep 9000\n")
        self.cluster.ctl("unit", "submit", str(path))
        self.cluster.ctl("unit", "start", "--wait", "60", UNIT, timeout=90)
        self.cluster.ctl("node", "uncordon", "node-5")
        pid = self.main_pid(4)
        self.assertNotEqual(pid, "0")

        for number in VOTERS:
            self.cluster.crash(number)
        self.cluster.restart_agent(4)
        wait_for(lambda: "its units keep running" in self.cluster.agent_log(4), 60, "the worker has lost its presence")
        with ThreadPoolExecutor() as pool:  # each start waits for a quorum
            list(pool.map(self.cluster.start_node, VOTERS))
        returned = time.monotonic()
        wait_for(lambda: self.runs_on(4), 60, "the unit's state")
        wait_for(lambda: time.monotonic() > returned + TTL + 2 and self.runs_on(4), 60, "the end of the grace period")
        self.assertEqual((self.main_pid(4), self.main_pid(5)), (pid, "0"))

    @proves()
    def test_2_the_loss_of_a_worker_is_repaired(self):
        self.cluster.crash(4)
        wait_for(lambda: self.runs_on(5), 90, "the unit on the other worker")
        self.cluster.start_node(4)

    @proves("U167")
    def test_3_a_worker_updates_with_a_drain_and_the_reboot_lock(self):
        self.publish("7.0.0", channel="beta")
        self.cluster.ctl("update", "configure", "node-5", "--group", "beta")
        self.wait_version(5, "7.0.0", 120)
        wait_for(lambda: [row for row in self.cluster.items("events", "--kind", "reboot.finished")
                          if row["node"] == "node-5"], 90, "the worker's event")
        self.assertIn("1 of 1 available", self.cluster.ctl("update", "queue").stdout)
        self.assertTrue(self.runs_on(4), self.row())
        self.assertEqual(self.cluster.nodes()["node-5"]["cordon"], self.cluster.nodes()["node-4"]["cordon"])
        self.assertNotEqual(self.version(4), "7.0.0")


if __name__ == "__main__":
    main()
