# SPDX-License-Identifier: GPL-3.0-or-later
"""Two hosts behind a home's NAT and a rented server, each with its own kernel, set up from a laptop at home."""
import contextlib
import itertools
import re
import shlex
import shutil
import subprocess
import threading
import time
from collections.abc import Iterator, Sequence
from pathlib import Path

import internet
import kernel_host
import packages
import sample_images
import user_mode_kernel
from host_cluster import HostCluster, eventually
from kernel_host import KernelHost
from ledger_case import NAME
from program_images import APPS, postgresql_layer
from replicated_case import ReplicatedCase
from routers import Home, Internet, Network
from stock_host import log, on_each
from workstation import Workstation

HOME_ADDRESS = "192.168.1.100"
# The hosts have no mirror, so they start with what provisioning would install from Debian.
PROGRAMS = ("drbd-utils", "haproxy", "kubernetes-client", "lego", "openssh-server", "restic", "sudo")


class Browser:
    """Stores rows over HTTPS at one address. `enter` is a command that enters its network."""
    _numbers = itertools.count(1)

    def __init__(self, name: str, address: str, authority: Path, enter: Sequence[str] = ()) -> None:
        self.name = name
        self.acknowledged: set[int] = set()
        self._times: list[float] = []
        self._error = ""
        self._curl = [*enter, "curl", "--silent", "--show-error", "--noproxy", "*", "--connect-timeout", "2",
                      "--max-time", "4", "--resolve", f"{NAME}:443:{address}", "--cacert", authority]

    def _execute(self, sql: str) -> bytes:
        """A whole session of PostgreSQL's protocol: the start, a simple query and the end."""
        messages = {b"": b"\0\3\0\0user\0nobody\0database\0postgres\0\0", b"Q": sql.encode() + b"\0", b"X": b""}
        session = b"".join(kind + (len(body) + 4).to_bytes(4, "big") + body for kind, body in messages.items())
        result = subprocess.run([*self._curl, "--data-binary", "@-", f"https://{NAME}/cgi-bin/rows"], input=session,
                                capture_output=True)
        # The command is complete, and the server is idle, so it has committed.
        assert re.search(rb"(INSERT 0|SELECT) \d+\0Z\0\0\0\x05I$", result.stdout), result.stdout[-200:] + result.stderr
        return result.stdout

    def request(self) -> set[int]:
        return set(map(int, re.findall(rb"<(\d+)>", self._execute("select '<' || n || '>' from rows"))))

    def _write(self) -> None:
        number = next(self._numbers)
        try:
            self._execute(f"insert into rows values ({number})")
        except AssertionError as error:
            self._error = str(error)
        else:
            self.acknowledged.add(number)
            self._times.append(time.monotonic())

    @contextlib.contextmanager
    def writing(self) -> Iterator[None]:
        stop = threading.Event()

        def repeat() -> None:
            while not stop.wait(1):
                self._write()

        writer = threading.Thread(target=repeat)
        writer.start()
        try:
            self.take_pause()
            yield
        finally:
            stop.set()
            writer.join()

    def take_pause(self) -> float:
        """Waits for new writes. Returns the longest time between two acknowledged ones since the last call."""
        count = len(self._times) + 3

        def check() -> None:
            assert len(self._times) >= count, self._error

        eventually(check, 60, f"{self.name} stores rows")
        pause = max(later - earlier for earlier, later in itertools.pairwise(self._times[:count]))
        del self._times[:count - 1]
        return pause


class SitesCase(ReplicatedCase):
    """The server is node-1, so that it wins each tie between nodes."""
    CLAIM = "ledger/data"
    ROUND_TRIP_MS = 40
    TOOLS: Sequence[str] = ()

    @classmethod
    def requirements(cls) -> list[str]:
        return [*packages.dependencies(packages.current()), *PROGRAMS, *cls.TOOLS, *kernel_host.PACKAGES]

    @classmethod
    def create_cluster(cls) -> HostCluster:
        cls.kernel = user_mode_kernel.kernel()
        return HostCluster(cls.requirements())

    @classmethod
    def install(cls) -> None:
        cls.boot_hosts()
        cls.provision()
        cls.deploy()

    @classmethod
    def boot_hosts(cls) -> None:
        site = cls.cluster.site
        cls.desk = Workstation(site)
        template = cls.cluster.new_host(9)
        template.run(f"apt-get satisfy --no-install-recommends {shlex.join(cls.requirements())}")
        cls.desk.add_accounts(template)
        kernel_host.prepare_template(template)
        template.write("/etc/apt/sources.list", "")
        core = site.enter_context(Internet())
        cls.home = Home(core)
        cls.laptop = ["nsenter", "--net", f"--target={cls.home.machine(9).pid}"]
        cls.server = KernelHost(site, 1, template, cls.kernel, Network(core, round_trip_ms=cls.ROUND_TRIP_MS))
        cls.boxes = [KernelHost(site, number, template, cls.kernel, cls.home) for number in (2, 3)]
        cls.cluster.voters = [*cls.boxes, cls.server]
        on_each(cls.cluster.voters, KernelHost.boot)
        on_each(cls.cluster.voters, lambda host: host.output("systemctl start ssh"))  # waits for it

    @classmethod
    def qdctl(cls, arguments: str, status: int = 0) -> str:
        return cls.desk.run(f"{shlex.join(cls.laptop)} qdctl {arguments}", status)

    @classmethod
    def provision(cls) -> None:
        destinations = " ".join(f"root@{host.address}" for host in (cls.server, *cls.boxes))
        log(cls.qdctl(f"cluster create --packages {packages.current()} {destinations}"))

    @classmethod
    def deploy(cls) -> None:
        config = {"Env": [f"PATH={APPS}/bin:/bin", "PGDATA=/data/pg"], "User": "65534", "StopSignal": "SIGINT"}
        layers = [sample_images.base_layer(), postgresql_layer()]
        internet.push(cls.cluster.site, sample_images.from_layers("ledger:1", layers, config), "ledger:1")
        shutil.copy(Path(__file__).with_name("sites-compose.yaml"), cls.desk.home / "compose.yaml")
        # The server has an eth0 too, so only its site keeps the address from it.
        cls.qdctl(f"address pool set lan {HOME_ADDRESS} --device eth0")
        eventually(lambda: cls.qdctl(f"ingress enable --address {HOME_ADDRESS}"), 120, "the ingress is ready")
        cls.qdctl("certificate issuer cluster")
        cls.qdctl("compose up")
        eventually(lambda: cls.qdctl("certificate ca >ca.pem"), 15, "the issuer has a CA")
        cls.visitor = Browser("the visitor", cls.server.address, cls.desk.home / "ca.pem")
        cls.resident = Browser("the resident", HOME_ADDRESS, cls.desk.home / "ca.pem", cls.laptop)
        eventually(cls.visitor.request, 120, "the application answers")
