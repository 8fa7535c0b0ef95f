# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster of stock hosts: setting it up by a guide, and the checks that the suites share."""
import http.client
import json
import os
import re
import shutil
import subprocess
import time
from collections.abc import Callable, Iterable, Sequence
from pathlib import Path
from typing import Any, TypeVar

import debian_root
import internet
import lived_in
import packages
from guide import Section, Step
from qdtest import Case, wait_for
from routers import Network
from stock_host import GATEWAY, Host, Site, log, on_each

INSTALL_GUIDE = "docs/reference/install.md"
PRODUCTION_GUIDE = "docs/reference/production.md"
# What the guides and the tests install besides the packages' dependencies.
OPTIONAL_PACKAGES = ("ca-certificates", "containernetworking-plugins", "curl", "docker.io", "etcd-client", "iproute2",
                     "iptables", "kubernetes-client", "nftables", "runc", "skopeo", "ufw", "umoci")
# From resources/manifests/web.yaml.
NODE_PORT = 30080
REPLICAS = 3
POLL_SECONDS = 0.5
# The hosts share the machine's kernel. If that lacks WireGuard, health asks for this choice.
PLAIN_TEXT_WITHOUT_WIREGUARD = ('case "$(qdctl cluster health --json || true)" in '
                                "*'The kernel lacks WireGuard'*) qdctl network backend vxlan;; esac")

Result = TypeVar("Result")


def eventually(check: Callable[[], Result], seconds: float, what: str) -> Result:
    """Repeats `check` until it raises no AssertionError, and returns its result. `seconds` is as in wait_for."""
    last_error = None

    def attempt() -> list[Result]:
        nonlocal last_error
        try:
            return [check()]
        except AssertionError as error:
            last_error = error
            time.sleep(POLL_SECONDS)
            return []

    began = time.monotonic()
    try:
        result = wait_for(attempt, seconds, what)[0]
    except AssertionError as error:
        raise AssertionError(f"{error}: {last_error}") from None
    elapsed = time.monotonic() - began
    log(f"{what}: after {elapsed:.1f} s" + (f", delayed by: {last_error}" if last_error and elapsed > seconds else ""))
    return result


def fetch_page(host: Host, timeout: float = 3) -> str:
    """The sample application's page, through the host's node port."""
    connection = http.client.HTTPConnection(host.address, NODE_PORT, timeout=timeout)
    try:
        connection.request("GET", "/")
        page = connection.getresponse().read().decode()
    except (OSError, http.client.HTTPException) as error:
        raise AssertionError(f"{host.name}:{NODE_PORT}: {error}") from None
    finally:
        connection.close()
    assert page.startswith("Hello from web-"), f"{host.name}:{NODE_PORT}: unexpected page {page!r}"
    return page


class HostCluster:
    """Three voters and the workers that are added later. The first voter runs qdctl and kubectl."""

    def __init__(self, requirements: Iterable[str], release: str = debian_root.OWN_RELEASE,
                 in_memory: bool = True) -> None:
        """`requirements` are what the hosts' apt must be able to install besides OPTIONAL_PACKAGES."""
        self._release = release
        self._mirror = debian_root.mirror([*requirements, *OPTIONAL_PACKAGES, *lived_in.PACKAGES], release)
        self.site = Site(in_memory)
        self.voters: list[Host] = []
        self.workers: list[Host] = []
        self.package_directory: Path | None = None
        self.hub_ca = ""
        self._printed = ""
        log(f"The hosts are in {self.site.directory}. For a shell, run node-N.sh there.")

    def start(self, package_directory: Path, voters: int = 3) -> None:
        """Boots the blank voters."""
        self.package_directory = package_directory
        self.voters = on_each(range(1, voters + 1), self.new_host)

    @property
    def first(self) -> Host:
        return self.voters[0]

    @property
    def nodes(self) -> list[Host]:
        return self.voters + self.workers

    def new_host(self, number: int, kind: type[Host] = Host, network: Network | None = None) -> Host:
        """A blank host with the package files in root's home. It is not yet one of the nodes."""
        host = kind(self.site, number, self._mirror, self._release)
        host.write("/usr/local/share/ca-certificates/hub.crt", self.hub_ca)
        if self.package_directory:
            self.copy_packages(host, self.package_directory)
        if network:
            host.plug_into(network)
        host.boot()
        host.output("apt-get update")
        return host

    @staticmethod
    def copy_packages(host: Host, directory: Path) -> None:
        for outdated in host.root.glob("root/*.deb"):
            outdated.unlink()
        for package in directory.glob("*.deb"):
            shutil.copy(package, host.root / "root")

    def follow(self, steps: Sequence[Step]) -> None:
        """Runs each step on the hosts that its introduction names, or else on those of the previous step."""
        places = {r"(every|each) node": self.nodes, r"every voter": self.voters,
                  r"the first (node|voter)": self.voters[:1],
                  r"each other (node|voter)": self.voters[1:], r"each worker": self.workers}
        hosts = None
        for step in steps:
            hosts = next((named for place, named in places.items()
                          if re.search(f"[Oo]n {place}", step.introduction)), hosts)
            assert hosts is not None, f'The guide does not say where to run "{step.code}"'
            if step.code.startswith("apt "):
                on_each(hosts, lambda host, step=step: self.run_step(host, step))
            else:
                for host in hosts:
                    self.run_step(host, step)

    def run_step(self, host: Host, step: Step) -> str:
        output = "".join(host.run(command) + "\n" for line in step.commands for command in self._fill_in(line))
        self._printed += output
        return output

    def _fill_in(self, line: str) -> list[str]:
        """The commands that a line of a guide stands for. A line with TOKEN must have been printed by a command."""
        if "TOKEN" in line:
            printed = re.findall(rf"^\s*({re.escape(line).replace('TOKEN', r'qd[^ ]+?')})$", self._printed, re.M)
            assert printed, f'No command has printed "{line}":\n{self._printed[-2000:]}'
            return printed[-1:]
        if "VOTER" in line:
            return [line.replace("VOTER", host.name) for host in self.voters]
        if "//NODE" in line:
            return [line.replace("NODE", host.address) for host in self.nodes]
        return [line]

    def deploy_sample(self) -> None:
        self.run_step(self.first, Section(INSTALL_GUIDE, "Set up a cluster").step("kubectl apply"))

    def kubectl(self, arguments: str) -> str:
        return self.first.output(f"kubectl --request-timeout=20s {arguments}")

    def qdctl_items(self, arguments: str) -> list[dict[str, Any]]:
        return json.loads(self.first.output(f"qdctl {arguments} --json 2>/dev/null"))["items"]

    def pods(self, app: str = "web") -> list[dict[str, Any]]:
        """The pods of an application that are not being deleted."""
        pods = json.loads(self.kubectl(f"get pods --selector app={app} --output json 2>/dev/null"))["items"]
        return [pod for pod in pods if "deletionTimestamp" not in pod["metadata"]]

    def check_service(self) -> None:
        """Every node's port reaches every replica, and no request fails."""
        for host in self.nodes:
            pages = set()
            for _ in range(20 * REPLICAS):
                pages.add(fetch_page(host))
                if len(pages) == REPLICAS:
                    break
            assert len(pages) == REPLICAS, f"{host.name} reaches only {sorted(pages)}"

    def check_dns(self) -> None:
        """Every replica reaches the Service by its name, and resolves a name outside the cluster."""
        pods = self.pods()
        assert len(pods) == REPLICAS, f"{len(pods)} pods"
        script = f"timeout 4 wget -qO- http://web/ && timeout 4 nslookup -type=a {internet.OUTSIDE_NAME}."
        for pod in pods:
            output = self.first.output(f"kubectl exec {pod['metadata']['name']} -- sh -c '{script}'")
            assert "Hello from web-" in output and f"Address: {GATEWAY}\n" in output + "\n", output

    def await_service(self, seconds: float = 20) -> None:
        eventually(self.check_service, seconds, "the Service answers from every node")

    def await_working(self, seconds: float = 20) -> None:
        self.await_service(seconds)
        eventually(self.check_dns, 15, "pods resolve names")

    def await_healthy(self, seconds: float = 20) -> None:
        script = f"{PLAIN_TEXT_WITHOUT_WIREGUARD}; qdctl cluster health --strict && qdctl doctor"
        eventually(lambda: self.first.output(script), seconds, "health and doctor report no problem")

    def reboot(self, host: Host) -> None:
        host.reboot()
        self.await_members()

    def await_members(self) -> None:
        eventually(lambda: self.first.output(f"qdctl cluster health --wait 20 --nodes {len(self.voters)}"), 60,
                   "all voters are up")

    def repair(self) -> None:
        """Undoes what a failed scenario has broken, so that the next one can run."""
        try:
            assert all(host.is_on for host in self.nodes), "a host is off"
            self.await_service(5)
        except AssertionError as error:
            log(f"Restarting all hosts, because an earlier scenario has broken the cluster: {error}")
            on_each(self.nodes, Host.power_off)
            on_each(self.nodes, Host.boot)
            self.await_members()
            self.await_service()

    def told(self) -> str:
        """The end of each agent's log. qdtest prints it after a failure."""
        command = "journalctl --unit='quarterdeck*' | grep -v 'qd.control: .*connected' | tail --lines=10"
        logs = [f"--- {host.name}\n{host.attempt(command, 20).stdout}" for host in self.nodes if host.is_on]
        self.pause_if("failure")
        return "".join(logs)

    def pause_if(self, occasion: str) -> None:
        if os.environ.get("QD_HOSTS_KEEP") == occasion:
            gate = self.site.directory / "continue"
            os.mkfifo(gate)
            log(f"Paused. For a shell, run {self.site.directory}/node-1.sh. To continue: echo >{gate}")
            gate.read_text()
            gate.unlink()


class HostCase(Case):
    """Scenarios on one cluster. They run in name order, and each also runs alone."""
    cluster: HostCluster

    @classmethod
    def create_cluster(cls) -> HostCluster:
        return HostCluster(packages.dependencies(packages.current()))

    @classmethod
    def install(cls) -> None:
        raise NotImplementedError

    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = cls.create_cluster()
        cls.addClassCleanup(cls.cluster.site.close)
        cls.addClassCleanup(cls.cluster.pause_if, "end")
        cls.cluster.hub_ca = internet.start(cls.cluster.site)
        try:
            cls.install()
        except (AssertionError, subprocess.SubprocessError) as error:
            log(f"The installation failed: {error}")
            log(cls.cluster.told())
            raise

    def setUp(self) -> None:
        super().setUp()
        log(f"=== {self._testMethodName}")

    def _callTestMethod(self, method: Callable[[], None]) -> None:
        """Reports a failure at once, because a suite runs for minutes."""
        try:
            method()
        except Exception as error:
            log(f"{self._testMethodName} failed: {error}")
            raise

    def check_docker_units(self, hosts: Sequence[Host]) -> None:
        """Runs the example fleet unit on `hosts`, which have Docker, and fetches each page across the overlay."""
        first = self.cluster.first
        for other in set(self.cluster.nodes) - set(hosts):
            first.run(f"qdctl node cordon {other.name}")
            self.addCleanup(first.run, f"qdctl node uncordon {other.name}")
        numbers = range(1, len(hosts) + 1)
        units = " ".join(f"web@{number}.service" for number in numbers)
        first.run("qdctl unit submit /usr/share/quarterdeck/examples/web@.service")
        self.addCleanup(first.run, f"fleetctl destroy {units} web@.service")
        first.run(f"qdctl unit start {units}")

        def check() -> None:
            for target in numbers:
                address = first.output(f"qdctl store get /services/web/{target}")
                for source in numbers:
                    page = first.output(f"qdctl container exec web-{source} timeout 3 wget -qO- {address}")
                    self.assertIn(f"Hello from web-{target} ", page)

        eventually(check, 30, "the Docker containers reach each other")
        self.cluster.reboot(hosts[-1])
        eventually(check, 30, "the Docker containers reach each other after a reboot")
        self.cluster.await_working()
