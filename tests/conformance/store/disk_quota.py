# SPDX-License-Identifier: GPL-3.0-or-later
"""A store on 100 MiB disks stops at its quota, and recovers when keys are deleted."""
import threading
import uuid

from bare_agents import BareAgent, await_votes
from full_disk import health, try_delete, try_put
from local_cluster import get
from qdtest import Case, main, proves, wait_for
from small_disk import SmallDisk, own_mounts

VALUE = "v" * 500_000
MIB = 1024 * 1024


class DiskQuota(Case):
    @classmethod
    def setUpClass(cls):
        own_mounts()
        cls.agents = [BareAgent(f"quota-{number}", f"127.0.0.{200 + number}") for number in (1, 2, 3)]
        cls.disks = [SmallDisk(f"{agent.dir}/state", 100) for agent in cls.agents]
        for agent, disk in zip(cls.agents, cls.disks):
            cls.addClassCleanup(agent.stop)
            cls.addClassCleanup(disk.unmount)
        first, *others = cls.agents
        first.init().start().await_health()
        for agent in others:
            agent.join(first).start().await_health()
        await_votes(cls.agents)
        cls.endpoint = first.endpoint()

    def await_health(self):
        wait_for(lambda: all(health(agent)[0] == 200 for agent in self.agents), 30, "healthy members")

    def put_until_answered(self, key, value):
        """Repeats a write that timed out, which a loaded machine can cause."""
        def attempt():
            status, cause = try_put(self.endpoint, key, value)
            return (status, cause) if status in (200, 201, 507) else None
        return wait_for(attempt, 30, f"a response for {key}")

    def fill(self):
        """Writes up to 140 values; returns the keys that were accepted and the cause of the refusal."""
        for number in range(140):
            status, cause = self.put_until_answered(f"/big/{number}", VALUE)
            if status == 507:
                return [f"/big/{each}" for each in range(number)], cause
        return self.fail("70 MB were accepted on a disk of 100 MiB")

    @proves()
    def test_deleting_keys_recovers_a_store_at_its_quota(self):
        for _ in range(4):  # together, more than the disk holds
            keys, cause = self.fill()
            self.assertRegex(cause, r"quota of \d+ MiB; delete keys or free disk space")
            self.assertGreater(len(keys), 15)
            self.assertEqual(self.put_until_answered(keys[0], "w" * len(VALUE))[0], 200, "an overwrite is accepted")
            self.assertIn(self.put_until_answered(f"/_coreos.com/fleet/test/{uuid.uuid4()}", "x")[0], (200, 201))
            self.assertTrue(self.agents[0].token().startswith("qd1."), "the cluster's own keys are not blocked")
            self.assertEqual(self.put_until_answered("/ordinary", VALUE)[0], 507)
            for key in keys:
                wait_for(lambda k=key: try_delete(self.endpoint, k) in (200, 404), 30, f"the deletion of {key}")
            self.await_health()
        self.assertIn(self.put_until_answered("/after", VALUE)[0], (200, 201))

    @proves()
    def test_overwrites_never_fill_the_disk(self):
        statuses, free = [], []

        def overwrite(key):
            for _ in range(75):
                statuses.append(self.put_until_answered(key, VALUE)[0])
                free.append(min(disk.free() for disk in self.disks))

        writers = [threading.Thread(target=overwrite, args=(f"/churn/{number}",)) for number in range(4)]
        for writer in writers:
            writer.start()
        for writer in writers:
            writer.join()
        self.assertEqual(len(statuses), 300)
        self.assertNotIn(507, statuses)
        self.assertGreater(min(free), MIB)
        self.await_health()
        restarted = self.agents[2]
        restarted.kill()
        restarted.start().await_health()
        wait_for(lambda: get(restarted.endpoint(), "/churn/0", query="?quorum=true") == VALUE, 20, "the value")


if __name__ == "__main__":
    main()
