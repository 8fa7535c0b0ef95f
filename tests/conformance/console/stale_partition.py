# SPDX-License-Identifier: GPL-3.0-or-later
"""qdctl is connected to a leader that is partitioned from the other members."""
import json
import subprocess

from qdtest import Case, main, program, proves, wait_for
from wires import alone, leaders, mend, own_network, part, wired_members


class StalePartition(Case):
    @proves()
    def test_a_partitioned_node_reports_no_quorum_until_the_partition_heals(self):
        own_network()
        members = wired_members(3, self.addCleanup)
        for member in members:
            member.start_as_etcd(*member.flags, await_ready=False)
        for member in members:
            member.await_health(60)
        leader = wait_for(lambda: leaders(members), 20, "a leader")[0]

        def qdctl(*words):
            return subprocess.run([program("qdctl"), "--config", f"{leader.dir}/console", *words], capture_output=True,
                                  text=True, timeout=60, check=True)

        def stale_rows():
            listed = qdctl("node", "list", "--json")
            rows = [row for row in json.loads(listed.stdout)["items"] if row.get("staleReason") == "no quorum"]
            return len(rows) if "No quorum" in listed.stderr else 0

        token = leader.must("token", *leader.places(), "--address", leader.address, "--kind", "console",
                            "--role", "viewer")
        qdctl("pair", token, "--address", leader.address, "--name", "test")
        wait_for(lambda: len(json.loads(qdctl("node", "list", "--json").stdout)["items"]) == 3, 20,
                 "every member's announcement")
        wait_for(lambda: stale_rows() == 0, 10, "a quorum")
        part(members, leader)
        wait_for(lambda: stale_rows() == 3, 10, "the loss of quorum")
        mend(members)
        wait_for(lambda: stale_rows() == 0, 30, "the return of the quorum")


if __name__ == "__main__":
    alone()
    main()
