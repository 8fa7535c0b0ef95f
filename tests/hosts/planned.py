# SPDX-License-Identifier: GPL-3.0-or-later
"""Restarts, an upgrade and a rolling reboot, with visitors, a database and backups. None of them sends an alert.

Each scenario continues from the previous one."""
import contextlib
import http.client
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor

import packages
from alert_receivers import Webhooks
from guide import Section
from host_cluster import INSTALL_GUIDE, eventually
from ledger_case import ADDRESS, BACKUP_GUIDE, NAME, REPOSITORY, LedgerCase
from qdtest import main
from stock_host import GATEWAY, log, on_each
from workstation import Workstation

ROLLING_REBOOT = """
const isQueued = id => cluster.api.rebootlock.queues().items.some(
    queue => [...queue.holders, ...queue.waiting].some(ticket => ticket.node === id));
for (const node of cluster.nodes().sort((a, b) => a.name.localeCompare(b.name))) {
    cluster.api.update.reboot({node: node.name});
    waitUntil(() => isQueued(node.id), 60, `${node.name} is queued`);
    waitUntil(() => !isQueued(node.id) && cluster.node(node.name).state === "Ready", 400, `${node.name} is back`);
    waitUntil(() => cluster.api.cluster.health().problems.length === 0, 180, "all is healthy");
}
"""


class Planned(LedgerCase):
    HOOKS = ["quarterdeck/backup-before: sleep 5"]

    @classmethod
    def install(cls) -> None:
        super().install()
        cluster, first = cls.cluster, cls.cluster.first
        on_each(cluster.nodes, lambda host: host.install("haproxy", "restic"))
        cls.webhooks = cls.enterClassContext(Webhooks(8080, GATEWAY))
        cls.user = Workstation(cluster.site)
        token = first.output("quarterdeckd token --kind console --role admin 2>/dev/null")
        cls.user.run(f"qdctl pair {token} --address {first.address}")
        cluster.run_step(first, Section("docs/reference/addresses.md", "Create a pool").steps[0])
        first.run(f"qdctl ingress enable --address {ADDRESS} && qdctl certificate issuer cluster")
        first.run(f"kubectl create ingress ledger --rule '{NAME}/*=ledger:80,tls=ledger-tls'")
        (cluster.site.directory / "ca.pem").write_text(first.output("qdctl certificate ca"))
        for host in cluster.nodes:
            host.write("/etc/coreos/update.conf", "HEALTH_DELAY=3\n")
            host.run("systemctl restart update-engine")

    def assert_no_alert(self) -> None:
        self.cluster.await_healthy(120)
        self.assertEqual([alert["summary"] for post in self.webhooks.posts for alert in post.json()["alerts"]], [])

    @contextlib.contextmanager
    def repeating(self, action: Callable[[], object], pause: float) -> Iterator[None]:
        """No repetition may fail."""
        stop = threading.Event()

        def repeat() -> int:
            count = 0
            while not stop.wait(pause):
                action()
                count += 1
            return count

        with ThreadPoolExecutor() as pool:
            done = pool.submit(repeat)
            try:
                yield
            finally:
                stop.set()
        log(f"{done.result()} times without a failure: {action.__name__}")
        self.assertGreater(done.result(), 0)

    @contextlib.contextmanager
    def visitors(self) -> Iterator[None]:
        """Each request resolves the database's name. One more visitor keeps a single connection."""
        with contextlib.closing(http.client.HTTPConnection(ADDRESS, timeout=10)) as connection:
            connection.connect()
            connection.auto_open = 0

            def reuse_connection() -> None:
                connection.request("GET", "/", headers={"Host": NAME})
                connection.getresponse().read()

            with self.repeating(self.write, 0.05), self.repeating(reuse_connection, 0.2):
                yield
        self.check_rows()

    def back_up(self) -> None:
        self.user.run("qdctl backup create")

    def test_1_a_restart_of_the_agent_goes_unnoticed(self) -> None:
        self.check_rows(120)
        self.cluster.follow(Section(BACKUP_GUIDE, "Take a backup").steps)
        self.cluster.await_healthy(60)
        self.user.run(f"qdctl alert receiver set team webhook --url http://{GATEWAY}:8080/alerts")
        holder = self.cluster.qdctl_items("address list")[0]["nodeName"]
        with self.visitors():
            for host in self.cluster.nodes:
                host.run("systemctl restart quarterdeckd")
                self.cluster.await_healthy(60)
        self.assertEqual(self.cluster.qdctl_items("address list")[0]["nodeName"], holder)
        self.assert_no_alert()

    def test_2_an_upgrade_fails_no_request_and_no_backup(self) -> None:
        version = packages.offer_newer(self.cluster.site.shares[REPOSITORY], ".1")
        for host in self.cluster.nodes:
            host.run("\n".join(Section(INSTALL_GUIDE, "The apt repository").step("apt update").commands[:2]))
        with self.visitors(), self.repeating(self.back_up, 5):
            self.user.run(f"qdctl release publish --package {version} --channel stable")
            self.user.run(f"qdctl update status --wait {version}")
        self.assertEqual({node["agentVersion"] for node in self.cluster.qdctl_items("node list")}, {version})
        self.assert_no_alert()

    def test_3_a_rolling_reboot_fails_no_backup(self) -> None:
        (self.user.home / "reboot.js").write_text(ROLLING_REBOOT)
        with self.continuous_writes(), self.repeating(self.back_up, 20), ThreadPoolExecutor() as pool:
            script = pool.submit(self.user.run, "qdctl run reboot.js")
            for host in self.cluster.nodes:
                host.await_reboot()
            script.result()
        self.assert_no_alert()
        eventually(lambda: self.assertEqual({row["state"] for row in self.cluster.qdctl_items("backup list")},
                                            {"complete"}), 10, "every backup is complete")

    def test_4_a_stopped_agent_hands_its_address_over(self) -> None:
        holder = self.cluster.qdctl_items("address list")[0]["nodeName"]
        host = next(each for each in self.cluster.nodes if each.name == holder)
        host.run("systemctl stop quarterdeckd")
        self.assertNotIn(f" {ADDRESS}/", host.output("ip -4 address"))
        self.assertNotIn(":753 ", host.output("ss -lun"))


if __name__ == "__main__":
    main()
