# SPDX-License-Identifier: GPL-3.0-or-later
"""fleet_runs.py with systemd as the unit engine, and more units than the system bus allows pending calls."""
import os

os.environ["QD_TEST_ENGINE"] = "systemd"  # read when local_cluster is imported

import fleet_runs  # noqa: E402
from qdtest import main, proves, wait_for  # noqa: E402

COUNT = 200


class FleetRunsOnSystemd(fleet_runs.FleetRuns):
    @proves()
    def test_with_200_units_no_call_is_lost(self):
        names = [f"many@{number}.service" for number in range(COUNT)]
        here = f"[X-Fleet]\nMachineID={self.ids[1]}\n"
        self.submit("base.service", fleet_runs.SLEEP + here)
        self.submit("many@.service", "[Unit]\nWants=base.service\n" + fleet_runs.SLEEP + here)
        self.unit("start", "base")
        self.cluster.ctl("unit", "start", "--wait", "200", *names, timeout=240)
        tree = self.cluster.ctl("systemctl", "list-dependencies", "base", "--reverse", "--node", "node-1").stdout
        self.assertEqual([name for name in names if name not in tree], [])

        def references():
            shown = self.cluster.in_node(1, "systemctl", "show", "--value", "-p", "Refs", *names).stdout
            return shown.split()
        before = set(references())
        self.cluster.in_node(1, "systemctl", "restart", "quarterdeckd")
        wait_for(lambda: sum(holder not in before for holder in references()) == COUNT, 30, "new references")


if __name__ == "__main__":
    main()
