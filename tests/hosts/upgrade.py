# SPDX-License-Identifier: GPL-3.0-or-later
"""Installs the previous release by its own guides, and upgrades it under load by today's."""
import contextlib
import threading
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field

import lived_in_cluster
import packages
from guide import Section
from host_cluster import INSTALL_GUIDE, HostCase, HostCluster, eventually, fetch_page
from lived_in_restricted import RestrictedResident
from qdtest import main
from replicated_case import ReplicatedCase
from stock_host import Host, log, on_each

REQUEST_PAUSE_SECONDS = 0.1
WRITE_PAUSE_SECONDS = 1
REQUEST_TIMEOUT_SECONDS = 10


@dataclass
class Load:
    requests: int = 0
    failures: list[str] = field(default_factory=list)
    acknowledged_keys: list[str] = field(default_factory=list)


def visit_sample(host: Host) -> None:
    fetch_page(host, REQUEST_TIMEOUT_SECONDS)


@contextlib.contextmanager
def under_load(cluster: HostCluster, visit: Callable[[Host], None] = visit_sample,
               pause_seconds: float = REQUEST_PAUSE_SECONDS) -> Iterator[Load]:
    """Visits every node, and writes keys."""
    load = Load()
    done = threading.Event()

    def request() -> None:
        while not done.wait(pause_seconds):
            for host in cluster.nodes:
                load.requests += 1
                try:
                    visit(host)
                except AssertionError as error:
                    log(f"Request failed: {error}")
                    load.failures.append(str(error))

    def write() -> None:
        while not done.wait(WRITE_PAUSE_SECONDS):
            key = f"/load/{time.monotonic_ns()}"
            if cluster.first.attempt(f"qdctl store set {key} written", 30).returncode == 0:
                load.acknowledged_keys.append(key)

    threads = [threading.Thread(target=request), threading.Thread(target=write)]
    for thread in threads:
        thread.start()
    try:
        yield load
    finally:
        done.set()
        for thread in threads:
            thread.join()
        log(f"{len(load.failures)} of {load.requests} requests failed; {len(load.acknowledged_keys)} writes")


def runs_installed_program(host: Host, service: str) -> bool:
    path = host.output(f"readlink /proc/$(systemctl show --value --property MainPID {service})/exe")
    return not path.endswith("(deleted)")


def await_migration(cluster: HostCluster) -> None:
    show = "get namespace kube-system --output json | grep quarterdeck/migration"
    eventually(lambda: cluster.kubectl(show), 120, "the migration ends")


class Upgrade(HostCase):
    """Each test continues the one before."""

    @classmethod
    def create_cluster(cls) -> HostCluster:
        old, new = packages.released(), packages.current()
        return HostCluster(packages.dependencies(old) + packages.dependencies(new) + ["wireguard-go"])

    @classmethod
    def install(cls) -> None:
        cls.cluster.start(packages.released())
        cls.cluster.follow(Section(INSTALL_GUIDE, "Set up a cluster", packages.released_file(INSTALL_GUIDE)).steps)
        cls.cluster.await_working()

    def test_1_the_programs_are_replaced_while_the_pods_serve(self) -> None:
        def containers() -> list[object]:
            return [pod["status"]["containerStatuses"] for pod in self.cluster.pods()]

        before = containers()
        steps = Section(INSTALL_GUIDE, "Upgrade").steps
        with under_load(self.cluster) as load:
            for host in self.cluster.nodes:
                self.cluster.copy_packages(host, packages.current())
            self.cluster.follow(steps[:1])
            self.assertFalse(runs_installed_program(self.cluster.first, "quarterdeckd"))
            self.cluster.follow(steps[1:])
            self.cluster.await_members()
            await_migration(self.cluster)
            self.cluster.await_working()
        for host in self.cluster.nodes:
            for service in ("quarterdeckd", "quarterdeck-unitd"):
                self.assertTrue(runs_installed_program(host, service), f"{service} on {host.name}")
        self.assertEqual(load.failures, [])
        self.assertTrue(load.acknowledged_keys)
        stored = self.cluster.first.output("qdctl store ls /load").split()
        self.assertLessEqual(set(load.acknowledged_keys), set(stored))
        self.assertEqual(containers(), before)
        for pod in self.cluster.pods():  # each requests 10m
            unit = f"kubepods-pod{pod['metadata']['uid'].replace('-', '_')}.slice"
            show = f"qdctl systemctl show {unit} --node {pod['spec']['nodeName']} -p CPUWeight --value"
            eventually(lambda show=show: self.assertEqual(self.cluster.first.output(show), "1"), 10, "the CPU weight")

    def check_reboot(self) -> None:
        on_each(self.cluster.nodes, Host.reboot)
        self.cluster.await_members()
        self.cluster.await_working()
        eventually(lambda: self.cluster.first.output("qdctl network test"), 15, "the nodes reach each other")
        self.cluster.await_healthy()

    def test_2_the_cluster_survives_a_reboot(self) -> None:
        self.check_reboot()

    def test_3_the_cluster_moves_onto_the_mesh(self) -> None:
        on_each(self.cluster.nodes, lambda host: host.install("wireguard-go"))
        eventually(lambda: self.assertTrue(all(pod["status"]["containerStatuses"][0]["ready"]
                                               for pod in self.cluster.pods())), 30, "every pod is ready")
        before = [pod["status"]["containerStatuses"] for pod in self.cluster.pods()]
        with under_load(self.cluster) as load:
            self.cluster.first.run("qdctl mesh enable --yes")
            self.cluster.await_working()
        self.assertEqual(load.failures, [])
        stored = self.cluster.first.output("qdctl store ls /load").split()
        self.assertLessEqual(set(load.acknowledged_keys), set(stored))
        self.assertEqual([pod["status"]["containerStatuses"] for pod in self.cluster.pods()], before)
        self.check_reboot()


class LivedIn(ReplicatedCase):
    """Has lived_in_restricted.py and a replicated database. Every visit also checks the restrictions and the isolation.
    Each test continues the one before."""
    VERSION = "0.5.0"
    maxDiff = None

    @classmethod
    def further_requirements(cls) -> list[str]:
        return [*packages.dependencies(packages.released()), *lived_in_cluster.PACKAGES]

    @classmethod
    def install_programs(cls, template: Host) -> None:
        cls.cluster.copy_packages(template, packages.released())
        super().install_programs(template)
        template.install(*lived_in_cluster.PACKAGES)
        # Only the template reaches the mirror.
        needed = ", ".join(packages.dependencies(packages.current()))
        template.output(f"apt-get satisfy --no-install-recommends '{needed}'")
        cls.cluster.copy_packages(template, packages.current())

    @classmethod
    def install(cls) -> None:
        super().install()
        on_each(cls.cluster.nodes, lambda host: host.run("mount --mkdir -t hostfs -o / none /mnt/backup"))
        cls.user = RestrictedResident(cls.cluster, packages.released().parent)
        cls.user.move_in()
        for host in cls.cluster.nodes:
            cls.pages = eventually(lambda: cls.user.pages(host), 120, f"the applications respond on {host.name}")
        eventually(lambda: on_each(cls.cluster.nodes, cls.user.check_refusals), 60, "the restrictions apply")
        cls.user.check_confinement()

    def visit(self, host: Host) -> None:
        self.user.check_refusals(host)
        self.assertEqual(self.user.pages(host), self.pages)

    def visit_during_restarts(self, host: Host) -> None:
        """A stopping agent hands its floating addresses over, which resets the connections through it."""
        for _ in self.cluster.voters:  # each restarts once
            try:
                return self.visit(host)
            except lived_in_cluster.AddressMoved as error:
                log(f"Repeating a visit: {error}")
        self.visit(host)

    def assert_kept(self, settings: dict[str, object]) -> None:
        now = self.user.settings()
        self.assertEqual({key: (old, now.get(key)) for key, old in settings.items() if now.get(key) != old}, {})
        self.user.check_confinement()

    def await_pages(self) -> None:
        eventually(lambda: on_each(self.cluster.nodes, self.visit), 60, "the applications have their pages")

    @contextlib.contextmanager
    def undisturbed(self, visit: Callable[[Host], None]) -> Iterator[None]:
        """No container restarts, no visit fails, and no acknowledged row or key is lost."""
        self.await_copies()
        with self.writes(), under_load(self.cluster, visit, pause_seconds=1) as load:
            before = self.user.containers()
            yield
            self.await_copies()
        self.assertEqual(self.user.containers(), before)
        self.assertEqual(load.failures, [])
        self.assertTrue(load.acknowledged_keys)
        self.assertLessEqual(set(load.acknowledged_keys), set(self.user.run("qdctl store ls /load").split()))

    def test_1_the_upgrade_restarts_and_loses_nothing(self) -> None:
        for name, (_, beginning) in self.user.sites.items():
            self.assertRegex(self.pages[name], f"^{beginning}")
        self.assertIn(f" {self.VERSION}", self.user.run("qdctl node list"))
        before = self.user.settings()
        with self.undisturbed(self.visit_during_restarts):
            self.cluster.follow(Section(INSTALL_GUIDE, "Upgrade").steps)
            self.cluster.await_members()
            self.user.upgrade_client()
            await_migration(self.cluster)
        self.assertNotIn(f" {self.VERSION}", self.user.run("qdctl node list"))
        for host in self.cluster.nodes:
            for service in ("quarterdeckd", "quarterdeck-unitd"):
                self.assertTrue(runs_installed_program(host, service), f"{service} on {host.name}")
        self.cluster.await_healthy(60)
        self.assert_kept(before)

    def test_2_unchanged_sources_restart_nothing(self) -> None:
        with self.undisturbed(self.visit):
            self.user.deploy_sources()
            self.user.push("first")

    def test_3_the_applications_are_changed_and_restarted(self) -> None:
        self.user.deploy_sources()
        self.user.push("second")
        self.pages["followed"] = self.pages["followed"].replace("first", "second")
        self.user.run("qdctl app env site MORE=1 && qdctl app restart --kubeconfig bob.yaml blog/blog")
        self.assertIn("blog", self.user.run("kubectl get networkpolicies --all-namespaces"))
        self.user.run("kubectl delete pods --all --all-namespaces")
        self.await_pages()
        self.assertEqual(self.acknowledged - self.rows(), set())

    def test_4_the_old_trash_and_backup_restore(self) -> None:
        self.user.check_trash_restores()
        self.user.run("qdctl app exec blog -- rm /data/birth && qdctl app restore blog --yes")
        self.await_pages()
        self.cluster.await_healthy(60)

    def test_5_a_rollback_keeps_the_restrictions(self) -> None:
        with under_load(self.cluster, self.user.check_refusals, pause_seconds=1) as load:
            self.user.roll_back_before_restrictions()
            self.pages.update(vault="vault", office="office", connection="vault")  # without `app env`
            self.await_pages()
        self.assertEqual(load.failures, [])
        self.assertEqual(self.user.run("kubectl -n office get deployment web -o jsonpath={.spec.replicas}"), "2")
        self.user.check_confinement()

    def test_6_the_old_tasks_run(self) -> None:
        self.assertIn("vault", self.user.run("qdctl app trigger vault show").splitlines())
        self.assertIn("Nothing to update", self.user.run("qdctl app trigger office update"))
        self.cluster.await_healthy(60)


if __name__ == "__main__":
    main()
