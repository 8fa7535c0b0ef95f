# SPDX-License-Identifier: GPL-3.0-or-later
"""Installs a release by its own guides, and upgrades it under load by today's."""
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

NETWORK_GUIDE = "docs/reference/network.md"
# The guide of 3c7ed355 lists these in a sentence, and omits nftables.
CONTAINER_PACKAGES = ("runc", "skopeo", "umoci", "containernetworking-plugins", "iproute2", "iptables", "nftables")
BEFORE_REFERENCE = ("3c7ed355", "d7ef3b7e")  # these releases have the reference pages in docs/guide
REQUEST_PAUSE_SECONDS = 0.1
WRITE_PAUSE_SECONDS = 1
REQUEST_TIMEOUT_SECONDS = 10


def released_section(commit: str, page: str, heading: str) -> Section:
    if commit in BEFORE_REFERENCE:
        page = page.replace("docs/reference/", "docs/guide/")
    return Section(page, heading, packages.released_file(commit, page))


def install_without_overlay(cluster: HostCluster, commit: str) -> None:
    """Sets up the voters and the sample application."""
    install, init, join, _ = released_section(commit, INSTALL_GUIDE, "Set up a cluster").steps[:4]
    cluster.follow([install, init])
    for host in cluster.voters[1:]:
        token = cluster.first.run("quarterdeckd token 2>/dev/null")
        host.run(join.code.replace("TOKEN", token).replace("10.0.0.12", host.address))
    cluster.await_members()
    cluster.first.write("/usr/share/quarterdeck/examples/web.yaml",
                        packages.released_file(commit, "resources/manifests/web.yaml"))


def start_released_overlay(cluster: HostCluster, commit: str) -> None:
    """The release's `systemctl enable` fails, so the overlay lasts until the next boot."""
    cluster.first.install("etcd-client")
    cluster.first.run("ETCDCTL_API=2 " + released_section(commit, NETWORK_GUIDE, "Start it").command("etcdctl set"))
    on_each(cluster.nodes, lambda host: host.run("systemctl start flanneld.service"))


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


class Upgrade:
    """The part of a HostCase that all releases share. Each test continues the upgrade of the one before."""
    COMMIT: str

    @classmethod
    def create_cluster(cls) -> HostCluster:
        old, new = packages.released(cls.COMMIT), packages.current()
        return HostCluster(packages.dependencies(old) + packages.dependencies(new) + ["wireguard-go"])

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


class From3c7ed355(Upgrade, HostCase):
    COMMIT = "3c7ed355"

    @classmethod
    def install(cls) -> None:
        cls.cluster.start(packages.released(cls.COMMIT))
        on_each(cls.cluster.nodes, lambda host: host.install(*CONTAINER_PACKAGES))
        install_without_overlay(cls.cluster, cls.COMMIT)
        start_released_overlay(cls.cluster, cls.COMMIT)
        cls.cluster.deploy_sample()
        cls.cluster.await_working()
        # The new CLI package ships this file.
        (cls.cluster.first.root / "usr/share/quarterdeck/examples/web.yaml").unlink()

    def test_2_one_command_makes_the_overlay_survive_reboots(self) -> None:
        self.cluster.first.run("qdctl network enable")
        self.check_reboot()


class Fromd7ef3b7e(Upgrade, HostCase):
    COMMIT = "d7ef3b7e"

    @classmethod
    def install(cls) -> None:
        cls.cluster.start(packages.released(cls.COMMIT))
        cls.cluster.follow(released_section(cls.COMMIT, INSTALL_GUIDE, "Set up a cluster").steps)
        cls.cluster.await_working()

    def test_2_the_cluster_survives_a_reboot(self) -> None:
        self.check_reboot()


class Frombaea79e2(Fromd7ef3b7e):
    COMMIT = "baea79e2"

    def test_3_the_cluster_moves_onto_the_mesh(self) -> None:
        on_each(self.cluster.nodes, lambda host: host.install("wireguard-go"))
        eventually(lambda: self.assertTrue(all(pod["status"]["containerStatuses"][0]["ready"]
                                               for pod in self.cluster.pods())), 30, "every pod is ready")
        before = [pod["status"]["containerStatuses"] for pod in self.cluster.pods()]
        with under_load(self.cluster) as load:
            self.cluster.first.run("qdctl mesh enable")
            self.cluster.await_working()
        self.assertEqual(load.failures, [])
        stored = self.cluster.first.output("qdctl store ls /load").split()
        self.assertLessEqual(set(load.acknowledged_keys), set(stored))
        self.assertEqual([pod["status"]["containerStatuses"] for pod in self.cluster.pods()], before)
        self.check_reboot()


class From18136fac(Frombaea79e2):
    COMMIT = "18136fac"


class LivedIn(ReplicatedCase):
    """Release 0.3, with lived_in_cluster.py and a replicated database. Each test continues the one before."""
    COMMIT = "baea79e2"
    VERSION = "0.3.0"
    NEW_DEFAULT = "network-isolation"
    RESIDENT = lived_in_cluster.Resident
    maxDiff = None

    @classmethod
    def further_requirements(cls) -> list[str]:
        return [*packages.dependencies(packages.released(cls.COMMIT)), *lived_in_cluster.PACKAGES]

    @classmethod
    def install_programs(cls, template: Host) -> None:
        cls.cluster.copy_packages(template, packages.released(cls.COMMIT))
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
        cls.user = cls.RESIDENT(cls.cluster, packages.released(cls.COMMIT).parent)
        cls.user.move_in()
        for host in cls.cluster.nodes:
            cls.pages = eventually(lambda: cls.user.pages(host), 120, f"the applications respond on {host.name}")

    def visit(self, host: Host) -> None:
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

    def test_3_the_new_defaults_restart_and_lose_nothing(self) -> None:
        before = self.user.settings()
        with self.undisturbed(self.visit):
            self.assertIn(self.NEW_DEFAULT, self.user.run("qdctl cluster defaults adopt --all"))
            self.cluster.await_healthy(60)
        self.assert_kept(before)

    def test_4_the_applications_work_with_the_new_defaults(self) -> None:
        self.user.deploy_sources()
        self.user.push("second")
        self.pages["followed"] = self.pages["followed"].replace("first", "second")
        self.user.run("qdctl app env site MORE=1 && qdctl app restart --kubeconfig bob.yaml blog/blog")
        self.assertIn("blog", self.user.run("kubectl get networkpolicies --all-namespaces"))
        self.user.run("kubectl delete pods --all --all-namespaces")  # only new containers are confined
        self.await_pages()
        self.assertEqual(self.acknowledged - self.rows(), set())

    def test_5_the_old_trash_and_backup_restore(self) -> None:
        self.user.check_trash_restores()
        self.user.run("qdctl app exec blog -- rm /data/birth && qdctl app restore blog --yes")
        self.await_pages()
        self.cluster.await_healthy(60)


class LivedIn18136fac(LivedIn):
    """Release 0.4, with lived_in_restricted.py. Every visit also checks the restrictions and the isolation."""
    COMMIT = "18136fac"
    VERSION = "0.4.0"
    NEW_DEFAULT = "compose-settings"
    RESIDENT = RestrictedResident

    @classmethod
    def install(cls) -> None:
        super().install()
        eventually(lambda: on_each(cls.cluster.nodes, cls.user.check_refusals), 60, "the restrictions apply")
        cls.user.check_confinement()

    def visit(self, host: Host) -> None:
        self.user.check_refusals(host)
        super().visit(host)

    def assert_kept(self, settings: dict[str, object]) -> None:
        super().assert_kept(settings)
        self.user.check_confinement()

    def test_6_a_rollback_keeps_the_restrictions(self) -> None:
        with under_load(self.cluster, self.user.check_refusals, pause_seconds=1) as load:
            self.user.roll_back_before_restrictions()
            self.pages.update(vault="vault", office="office", connection="vault")  # without `app env`
            self.await_pages()
        self.assertEqual(load.failures, [])
        self.assertEqual(self.user.run("kubectl -n office get deployment web -o jsonpath={.spec.replicas}"), "2")
        self.user.check_confinement()

    def test_7_the_old_tasks_run(self) -> None:
        self.assertIn("vault", self.user.run("qdctl app trigger vault show").splitlines())
        self.assertIn("Nothing to update", self.user.run("qdctl app trigger office update"))
        self.cluster.await_healthy(60)


if __name__ == "__main__":
    main()
