# SPDX-License-Identifier: GPL-3.0-or-later
"""Installs a release by its own guides, and upgrades it under load by today's."""
import contextlib
import threading
from collections.abc import Iterator
from dataclasses import dataclass, field

import packages
from guide import Section
from host_cluster import INSTALL_GUIDE, HostCase, HostCluster, eventually, fetch_page
from qdtest import main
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


@contextlib.contextmanager
def under_load(cluster: HostCluster) -> Iterator[Load]:
    """Requests the page from every node, and writes keys."""
    load = Load()
    done = threading.Event()

    def request() -> None:
        while not done.wait(REQUEST_PAUSE_SECONDS):
            for host in cluster.nodes:
                load.requests += 1
                try:
                    fetch_page(host, REQUEST_TIMEOUT_SECONDS)
                except AssertionError as error:
                    log(f"Request failed: {error}")
                    load.failures.append(str(error))

    def write() -> None:
        while not done.wait(WRITE_PAUSE_SECONDS):
            key = f"/load/{load.requests}"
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
        before = [pod["status"]["containerStatuses"] for pod in self.cluster.pods()]
        with under_load(self.cluster) as load:
            self.cluster.first.run("qdctl mesh enable")
            self.cluster.await_working()
        self.assertEqual(load.failures, [])
        stored = self.cluster.first.output("qdctl store ls /load").split()
        self.assertLessEqual(set(load.acknowledged_keys), set(stored))
        self.assertEqual([pod["status"]["containerStatuses"] for pod in self.cluster.pods()], before)
        self.check_reboot()


if __name__ == "__main__":
    main()
