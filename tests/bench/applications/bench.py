# SPDX-License-Identifier: GPL-3.0-or-later
"""Measures what users wait for, beside Docker Compose with Traefik, on two stock hosts that take turns."""
import argparse
import itertools
import os
import statistics
import sys
import time
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import TypeVar

TESTS = Path(__file__).resolve().parents[2]
sys.path += [str(TESTS / name) for name in ("support", "bench", "hosts")]
os.environ.setdefault("QD_BUILD_DIR", str(TESTS.parent / "build/release"))
import archives  # noqa: E402
import debian_root  # noqa: E402
import internet  # noqa: E402
import layered_image  # noqa: E402
from docker28 import DOCKER_PACKAGES  # noqa: E402
from platforms import DOCKER_EXTRAS, IMAGE, Docker, Platform, Quarterdeck  # noqa: E402
from qdtest import wait_for  # noqa: E402
from report import Figure, Report, Target  # noqa: E402
from stock_host import Host, Site  # noqa: E402
from visitors import WARM_UP_SECONDS, Visitor, request_rate  # noqa: E402

PULL, CHANGE, RESTART = "pull and unpack, s", "changed variable: site answers, ms", "restart: site answers, ms"
STOP_FIRST = "restart with a volume: site answers, ms"
SMALL, SMALL_H2, LARGE = "1 KiB by HTTP/1.1, requests/s", "1 KiB by HTTP/2, requests/s", "1 MiB, requests/s"
CPU, MEMORY = "{} services: idle host, % of a core", "{} services: platform's memory, MiB"
TARGETS = {PULL: Target(3), CHANGE: Target(3.9), RESTART: Target(1.5), STOP_FIRST: Target(1.5),
           SMALL: Target(1.8, of_limit=0.9), SMALL_H2: Target(2.5, of_limit=0.9), LARGE: Target(1.2, of_limit=0.95),
           CPU.format(50): Target(5.7), MEMORY.format(5): Target(3.5), MEMORY.format(50): Target(5.5)}
LOADS = {SMALL: ("small", ["--h1", "--clients=64"]), SMALL_H2: ("small", ["--clients=16", "-m4"]),
         LARGE: ("large", ["--h1", "--clients=16"])}
# Traefik reloads at most every 2 s, so a change that follows another sooner would be unfair to it.
QUIET_SECONDS = 5
PARTS = ("pull", "updates", "https", "idle")

Subject = TypeVar("Subject")


class Benchmark:
    def __init__(self, ours: Quarterdeck, peer: Docker, options: argparse.Namespace) -> None:
        self.ours = ours
        self.platforms: Sequence[Platform] = (ours, peer)
        self.options = options
        self.variables = itertools.count(1)
        self.report = Report("Docker", TARGETS)

    def compare(self, names: Sequence[str], measure: Callable[[Platform], Sequence[float]]) -> None:
        """Reports the median of each figure that `measure` returns."""
        ours, peer = self.take_turns(self.platforms, measure)
        for name, our_figure, peer_figure in zip(names, ours, peer):
            self.report.tell(Figure(name, our_figure, peer_figure))

    def take_turns(self, subjects: Sequence[Subject],
                   measure: Callable[[Subject], Sequence[float]]) -> list[list[float]]:
        """The medians of each subject's figures. The order alternates between rounds."""
        results: dict[Subject, list[Sequence[float]]] = {subject: [] for subject in subjects}
        for number in range(self.options.rounds):
            for subject in subjects[::-1 if number % 2 else 1]:
                results[subject].append(measure(subject))
        return [[statistics.median(samples) for samples in zip(*rounds)] for rounds in results.values()]

    def pull(self) -> None:
        def measure(platform: Platform) -> tuple[float, float]:
            os.sync()
            began, cpu = time.monotonic(), platform.host.cpu_seconds()
            platform.run(f"image pull -q {IMAGE}")
            result = time.monotonic() - began, platform.host.cpu_seconds() - cpu
            platform.run(f"image rm {IMAGE}")
            wait_for(lambda: not platform.host.attempt("find /var/lib -name wp-login.php").stdout, 60,
                     "the layers are removed")
            time.sleep(QUIET_SECONDS)
            return result

        self.compare([PULL, "  the host's CPU, s"], measure)

    def deploy(self, volume: bool = False) -> None:
        for platform in self.platforms:
            platform.write_project(volume=volume)
            platform.run("compose up -d")
        os.sync()

    def replace(self, platform: Platform, command: str) -> tuple[float, float]:
        time.sleep(QUIET_SECONDS)
        return Visitor(platform.host.address).time_replacement(lambda: platform.run(command))

    def change(self, platform: Platform) -> tuple[float, float]:
        platform.write_project(variable=next(self.variables))
        return self.replace(platform, "compose up -d")

    def updates(self) -> None:
        self.deploy()
        self.compare([CHANGE, "  up returns, ms"], self.change)
        self.compare([RESTART, "  restart returns, ms"], lambda platform: self.replace(platform, "compose restart"))
        self.deploy(volume=True)
        self.compare([STOP_FIRST], lambda each: self.replace(each, "compose restart"))

    def https(self) -> None:
        self.deploy()
        for each in self.platforms:
            self.change(each)
        time.sleep(QUIET_SECONDS)
        with self.ours.bare_proxy() as bare_port:
            proxies = [*((each.host, 443) for each in self.platforms), (self.ours.host, bare_port)]
            for name, (path, options) in LOADS.items():
                def measure(proxy: tuple[Host, int]) -> tuple[float, float]:
                    host, port = proxy
                    cpu, seconds = host.cpu_seconds(), self.options.seconds
                    rate = request_rate(f"{host.address}:{port}", path, options, seconds)
                    return rate, 1e6 * (host.cpu_seconds() - cpu) / rate / (seconds + WARM_UP_SECONDS)

                ours, peer, bare = self.take_turns(proxies, measure)
                self.report.tell(Figure(name, ours[0], peer[0], more_is_better=True, limit=bare[0]))
                self.report.tell(Figure("  the host's CPU for each, µs", ours[1], peer[1]))

    def idle(self) -> None:
        """Both hosts run at once, since each has its own count of CPU time."""
        seconds = self.options.idle_seconds
        for services in self.options.services:
            for platform in self.platforms:
                platform.write_project(services, checks=True)
                platform.run("compose up -d --wait")
            time.sleep(seconds / 2)
            checks = [platform.health_checks() for platform in self.platforms]
            before = [platform.host.cpu_seconds() for platform in self.platforms]
            time.sleep(seconds)
            used = [100 * (each.host.cpu_seconds() - cpu) / seconds for each, cpu in zip(self.platforms, before)]
            self.report.tell(Figure(CPU.format(services), used[0], used[1]))
            checks = [each.health_checks() - earlier for each, earlier in zip(self.platforms, checks)]
            self.report.tell(Figure("  health checks of one service meanwhile", checks[0], checks[1], True))
            self.compare([MEMORY.format(services)], memory_of)
            for platform in self.platforms:
                print(" ", ", ".join(f"{name} {size:.0f}" for name, size in platform.memory_by_program().items()))
                listing = platform.run("compose ps")
                assert listing.count(platform.HEALTHY) == services, listing


def memory_of(platform: Platform) -> list[float]:
    time.sleep(1)  # so that each round sees other health checks
    return [sum(platform.memory_by_program().values()) - platform.blank_memory]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--parts", nargs="+", choices=PARTS, default=PARTS)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--seconds", type=int, default=3, help="of each HTTPS run")
    parser.add_argument("--idle-seconds", type=int, default=30)
    parser.add_argument("--services", type=int, nargs="+", default=[5, 50])
    parser.add_argument("--json", metavar="FILE")
    options = parser.parse_args()
    archives.current()
    layout = layered_image.layout()
    docker_files = debian_root.download(DOCKER_PACKAGES, "sid")
    mirror = debian_root.mirror(["docker.io", *DOCKER_EXTRAS])
    with Site(in_memory=False) as site:
        ca = internet.start(site)
        internet.copy(site, f"oci:{layout}", IMAGE)
        ours, peer = Quarterdeck(Host(site, 1, mirror), ca), Docker(Host(site, 2, mirror), ca)
        ours.install()
        peer.install(docker_files)
        benchmark = Benchmark(ours, peer, options)
        for part in PARTS:
            if part in options.parts:
                getattr(benchmark, part)()
        benchmark.report.end(options.json)


if __name__ == "__main__":
    main()
