# SPDX-License-Identifier: GPL-3.0-or-later
"""Three hosts with their own kernels, PostgreSQL on DRBD, and clients that remember each acknowledged row."""
import contextlib
import itertools
import json
import select
import socket
import subprocess
import threading
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import kernel_host
import packages
import sample_images
import user_mode_kernel
from guide import Section
from host_cluster import INSTALL_GUIDE, HostCase, HostCluster, eventually
from kernel_host import KernelHost
from program_images import APPS, postgresql_layer
from stock_host import Host, log, on_each

PROGRAMS = ("drbd-utils", "kubernetes-client", "restic", "wireguard-tools")
SERVICE = ("10.0.0.100", 5432)
HOST_PORT = 5433
CLAIM = "default/data-db-0"


def database_url(endpoint: tuple[str, int]) -> str:
    """TCP detects a dead server. A client that gave up on a slow one would overload it with new connections."""
    return (f"postgresql://test@{endpoint[0]}:{endpoint[1]}/postgres?sslmode=disable&gssencmode=disable"
            "&keepalives_idle=1&keepalives_interval=1&tcp_user_timeout=3000")


def psql(endpoint: tuple[str, int]) -> list[str]:
    return [str(APPS / "bin/psql"), "-XqtA", "--set=ON_ERROR_STOP=1", database_url(endpoint)]


@contextlib.contextmanager
def power_cut(*hosts: KernelHost) -> Iterator[None]:
    log(f"Power cut: {[host.name for host in hosts]}")
    on_each(hosts, KernelHost.power_off)
    try:
        yield
    finally:
        on_each(hosts, KernelHost.boot)


class Writers(contextlib.ExitStack):
    """One for the Service and one for each host. The rows of a second primary would turn out as lost."""

    def __init__(self, hosts: list[KernelHost]) -> None:
        super().__init__()
        self.acknowledged: set[int] = set()
        self.service_times: list[float] = []
        self._numbers = itertools.count(time.monotonic_ns() // 10**7 % 10**9)
        self._stop = threading.Event()
        for endpoint in [SERVICE, *((host.address, HOST_PORT) for host in hosts)]:
            thread = threading.Thread(target=self._keep_writing, args=[endpoint])
            thread.start()
            self.callback(thread.join)
        self.callback(self._stop.set)

    def _keep_writing(self, endpoint: tuple[str, int]) -> None:
        while not self._stop.wait(0.5 if endpoint == SERVICE else 3):
            with contextlib.suppress(OSError):
                socket.create_connection(endpoint, 0.5).close()
                with subprocess.Popen(psql(endpoint), stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                      stderr=subprocess.DEVNULL, bufsize=0) as client:
                    while not self._stop.wait(0.1) and self._write(client, endpoint):
                        pass
                    client.kill()

    def _write(self, client: subprocess.Popen[bytes], endpoint: tuple[str, int]) -> bool:
        """A host's client waits for long, so that it sees a suspended write being acknowledged."""
        number = next(self._numbers)
        client.stdin.write(b"insert into rows values (%d) returning n;\n" % number)
        for _ in range(15 if endpoint == SERVICE else 60):
            if select.select([client.stdout], [], [], 1)[0] and client.stdout.readline() == b"%d\n" % number:
                self.acknowledged.add(number)
                if endpoint == SERVICE:
                    self.service_times.append(time.monotonic())
                return True
            if self._stop.is_set():
                break
        return False

    def await_write(self, seconds: float = 90) -> None:
        count = len(self.service_times)

        def check() -> None:
            assert len(self.service_times) > count + 2, "no write is acknowledged"

        eventually(check, seconds, "the Service accepts writes")

    def longest_pause(self) -> float:
        return max(later - earlier for earlier, later in itertools.pairwise(self.service_times))


class ReplicatedCase(HostCase):
    CLAIM = CLAIM
    acknowledged: set[int]

    @classmethod
    def further_requirements(cls) -> list[str]:
        return []

    @classmethod
    def install_programs(cls, template: Host) -> None:
        cls.cluster.run_step(template, Section(INSTALL_GUIDE, "Set up a cluster").steps[0])
        template.install(*PROGRAMS)

    @classmethod
    def form_cluster(cls, hosts: list[KernelHost]) -> None:
        cls.cluster.voters = hosts
        cls.cluster.follow(Section(INSTALL_GUIDE, "Set up a cluster").steps[1:3])

    @classmethod
    def create_cluster(cls) -> HostCluster:
        cls.kernel = user_mode_kernel.kernel()
        return HostCluster([*packages.dependencies(packages.current()), *PROGRAMS, *kernel_host.PACKAGES,
                            *cls.further_requirements()])

    @classmethod
    def install(cls) -> None:
        cluster = cls.cluster
        cls.acknowledged = set()
        cluster.package_directory = packages.current()
        template = cluster.new_host(9)
        cls.install_programs(template)
        config = {"Env": [f"PATH={APPS}/bin:/bin", "PGDATA=/kube/data/pg"], "User": "65534", "StopSignal": "SIGINT"}
        layers = [sample_images.base_layer(), postgresql_layer()]
        sample_images.save(template.root / "root/ledger.tar", sample_images.from_layers("ledger:1", layers, config))
        notes = sample_images.from_layers("notes:1", layers[:1], {"Env": ["PATH=/bin"], "Volumes": {"/unlisted": {}}})
        sample_images.save(template.root / "root/notes.tar", notes)
        template.write("/root/db.yaml", Path(__file__).with_name("replicated.yaml").read_text())
        kernel_host.prepare_template(template)
        hosts = [KernelHost(cluster.site, number, template, cls.kernel) for number in (1, 2, 3)]
        on_each(hosts, KernelHost.boot)
        cls.form_cluster(hosts)
        on_each(cluster.voters, lambda host: host.output("mkdir -p .kube && qdctl kubeconfig >.kube/config && sync"))
        cluster.first.run(f"qdctl address pool set lan {SERVICE[0]}-10.0.0.109 && qdctl image import ledger.tar")
        cluster.first.run("kubectl apply --validate=false -f db.yaml")

    def admin(self, command: str) -> str:
        return next(host for host in self.cluster.voters if host.is_on).run(command)

    def volume(self) -> dict[str, Any]:
        host = next(host for host in self.cluster.voters if host.is_on)
        rows = json.loads(host.output("qdctl volume list --json 2>/dev/null"))["items"]
        return next((row for row in rows if row["claim"] == self.CLAIM), {})

    def await_copies(self) -> tuple[KernelHost, KernelHost, KernelHost]:
        """The primary, its peer and the third host, once both copies are current."""
        def check() -> tuple[KernelHost, KernelHost, KernelHost]:
            row = self.volume()
            assert (row.get("state"), row.get("replication")) == ("Ready", "current"), row
            hosts = {host.name: host for host in self.cluster.nodes}
            primary, peer = hosts.pop(row["nodeName"]), hosts.pop(row["replicaNode"])
            self.assertIn("Primary/Secondary ds:UpToDate/UpToDate", primary.output("cat /proc/drbd"))
            return primary, peer, *hosts.values()

        return eventually(check, 120, "both copies are current")

    def compare_copies(self) -> int:
        """The bytes that differed. The agent follows a comparison that it has not started itself."""
        primary, *_ = self.await_copies()
        primary.run("drbdadm verify -W--start=0 all")
        eventually(lambda: primary.output("grep cs:Connected /proc/drbd && grep oos:0 /proc/drbd"), 180, "they agree")
        self.await_copies()
        return self.volume()["repairedBytes"]

    def rows(self) -> set[int]:
        def read() -> set[int]:
            result = subprocess.run(["timeout", "20", *psql(SERVICE), "-c", "select n from rows"],
                                    capture_output=True, text=True)
            assert result.returncode == 0, result.stderr
            return set(map(int, result.stdout.split()))

        return eventually(read, 90, "the database lists its rows")

    @contextlib.contextmanager
    def writes(self) -> Iterator[Writers]:
        with Writers(self.cluster.nodes) as writers:
            writers.await_write()
            yield writers
            writers.await_write()
        self.acknowledged.update(writers.acknowledged)
        self.assertEqual(self.acknowledged - self.rows(), set())
        log(f"All {len(self.acknowledged)} rows are there. The longest pause was {writers.longest_pause():.1f} s.")
