# SPDX-License-Identifier: GPL-3.0-or-later
"""The gate, the extended parts, and the builds that they need. docs/testing.md lists them."""
import glob
import hashlib
import json
import os
import re
import subprocess
from dataclasses import replace
from pathlib import Path

import released_builds

from .inputs import Scope, affects
from .plan import Job
from .suites import Catalog, ctest_suites
from .workspace import git, output_of

GATE = "gate"
PRESETS = ("release", "dev")
LAST_RELEASE = released_builds.RELEASE
# The gate has the default tier. Any other test belongs to the first part that matches its name, or else to the gate.
# Its suites on stock hosts are those that led to most fixes.
MEMBERS = [
    (GATE, r"hosts_(cluster|lifecycle|operations|applications|unattended|guest_firewalls|portable|firsthour|exposure"
           rf"|replicated|upgrade_{LAST_RELEASE})"),
    ("upgrades", r"hosts_upgrade_lived_in"),
    ("replicated", r"hosts_replicated_(?!faults).*|hosts_patches_replicated"),
    ("faults", r"hosts_(replicated_faults|sites)|fuzz_.*_long|simulation_random_long|operations_\w+_mutants"),
    ("packages", r"hosts_(portable_.*|bundles|newer|tutorial.*)|packaging_install"
                 r"|operations_simulation_(seeds|sequences|applications)_[1-9]\d*"),
    ("emulated", r"hosts_(apparmor|patches_kernel|tour_emulated)|conformance_(update_image|update_minimal|cgroup_v2)"),
    ("arm64", r"hosts_arm64"),
    ("debian13", r"hosts_(debian13|tour)|conformance_clone"),
    ("hosts", r"hosts_.*"),
    ("variants", r"conformance_(.*_on_etcd|unstable_.*|backup_versions|fleet_systemd)|bench_.*"),
]
# The other parts use the dev build. Only the release build's simulator runs thousands of seeds.
ON_RELEASE_BUILD = (GATE, "packages")
FURTHER_NEEDS = {"kernel": r"hosts_(.*replicated.*|sites|upgrade_lived_in)", "arm64": r"hosts_arm64",
                 "image": r"conformance_(update_image|update_minimal|unstable_.*|backup_versions)"}
# Together they start every program of a node, and reach the code that owns the most connections and tasks.
SANITIZED = ("^conformance_(qdctl|members|tls|nemesis|etcd_v3|worker_life|units|fleet_scenarios|kube_pods|kube_streams"
             "|kube_workloads|overlay_network|image_pull|update_rollout|automations|ingress|backup|volumes|deployments"
             "|compose)$")


def command_suite(name: str, part: str, minutes: float, script: str, *needs: str) -> Job:
    """A suite that is not one CTest test. It uses all CPUs."""
    return Job(name, ["sh", "-ec", script], part, needs, cpu_seconds=120 * minutes, wall_seconds=60 * minutes,
               scope=Scope.ALL_BUT_PAGES, serial=True)


def compile_only(name: str, minutes: float, options: str) -> Job:
    """Nothing runs these programs, so they are deleted once they have been built."""
    return command_suite(f"build_{name}", "compilers", minutes, f"""
        cmake {options} -B build/only-{name} -DBUILD_TESTING=OFF
        CCACHE_DISABLE=1 ninja -j "$QD_JOBS" -k 0 -C build/only-{name}
        rm -r build/only-{name}""")


COMMAND_SUITES = [
    compile_only("gcc", 20, "--preset gcc"),
    compile_only("no_agent", 5, "--preset dev -DQD_AGENT=OFF"),
    command_suite("analyzer", "compilers", 45, "exec ./qd lint --analyzer", "dev"),
    command_suite("arm64_tests", "arm64", 20, "exec ./qd test --arch arm64", "arm64"),
    command_suite("windows_tests", "windows", 15, "exec ./qd test --os windows", "windows"),
    replace(command_suite("hosts_windows", "windows", 10, "exec ./qd test --os windows --hosts", "windows"),
            sources=frozenset({"tests/windows/installed.py"})),
    command_suite("asan_unit", "asan", 15, "QD_PRESET=asan exec ./qd test -j4 -L 'unit|fuzz'", "asan"),
    # Without --full, no time bound is enforced.
    command_suite("asan_conformance", "asan", 15, f"QD_PRESET=asan exec ./qd test -j4 -R '{SANITIZED}'", "asan"),
    command_suite("asan_operations", "asan", 20, f"QD_PRESET=asan exec ./qd test -j4 -R '{SANITIZED}' -L full", "asan",
                  "programs"),
    Job("features",
        "python3 tests/features/make_features.py --proofs build/release-check/proofs --check --partial".split(), GATE,
        scope=Scope.ALL, reads_proofs=True),
]


def part_of(test: Job) -> str:
    if "full" not in test.labels:
        return GATE
    return next((part for part, names in MEMBERS if re.fullmatch(names, test.name)), GATE)


def packages_of(preset: str) -> str:
    return f"build/release-check/packages-{preset}"


def as_suite(test: Job, root: Path, preset: str) -> Job:
    needs = [preset, *(label for label in test.labels if label.startswith("release-")),
             *(build for build, names in FURTHER_NEEDS.items() if re.fullmatch(names, test.name))]
    environment = {**test.environment, "QD_TEST_TIER": "full", "QD_PRESET": preset}
    if "full" in test.labels:
        needs.append("programs")
    else:
        test = replace(test, labels=test.labels | {"default"})

    if "hosts" in test.labels or test.name == "packaging_hardening":
        needs.append(f"packages-{preset}")
        environment |= dict.fromkeys(("QD_HOSTS_PACKAGES", "QD_HOSTS_ARCHIVES"), str(root / packages_of(preset)))
        # CTest runs one at a time, because each would write the packages. Only the CPU_BOUND ones need that here.
        test = replace(test, serial=test.slots > 1, slots=2)
    return replace(test, part=part_of(test), needs=needs, environment=environment)


def configure(root: Path) -> None:
    for preset in PRESETS:
        output_of(root, "./qd", "build", "--preset", preset, "build.ninja")


def suites(root: Path) -> list[Job]:
    """A test that only one preset registers runs on that one."""
    found: dict[str, Job] = {}
    for preset in PRESETS:
        for test in ctest_suites(root, f"build/{preset}"):
            if test.name not in found or part_of(test) not in ON_RELEASE_BUILD:
                found[test.name] = as_suite(test, root, preset)
    return [*found.values(), *COMMAND_SUITES]


def share_to_compile(directory: Path) -> float:
    if not (directory / "compile_commands.json").exists():
        return 1
    # Under its own name, the manifest would be regenerated first, which ends a dry run.
    steps = subprocess.run(["ninja", "-n", "-f", "/dev/stdin"], input="include build.ninja\n", cwd=directory,
                           capture_output=True, text=True)
    objects = len(json.loads((directory / "compile_commands.json").read_text()))
    return steps.stdout.count("] Building ") / objects if steps.returncode == 0 else 1


def builds(root: Path) -> list[Job]:
    """In the order in which they run. The CPU minutes are those of a whole build; only what is left counts."""
    def build(name: str, cpu_minutes: float, output: str, script: str, *needs: str) -> Job:
        is_ninja = (root / output / "build.ninja").exists()
        share = share_to_compile(root / output) if is_ninja else float(not glob.glob(output, root_dir=root))
        return Job(name, ["nice", "sh", "-ec", script], needs=needs, cpu_seconds=60 * cpu_minutes * share,
                   locks=["build"])

    files = [line for line in git(root, "ls-tree", "-r", "HEAD")
             if affects(Scope.PRODUCT, line.partition("\t")[2]) and not line.partition("\t")[2].startswith("tests/")]
    product = hashlib.sha256("".join(files).encode()).hexdigest()

    def packages(preset: str, settings: str) -> Job:
        out = packages_of(preset)
        return build(f"packages-{preset}", 4, f"{out}.{product}", f"""
            [ ! -e {out}.{product} ] || exit 0
            rm -rf {out} {out}.*
            {settings} packaging/build.sh build/{preset} {out}
            {settings} packaging/portable/build.py build/{preset} {out}
            touch {out}.{product}""", preset, "programs")

    cache = released_builds.location().parents[1]
    return [
        build("programs", 2, "build/backup-tools/complete", "exec ./qd deps --programs"),
        build("release", 55, "build/release", "exec ./qd build --preset release"),
        build("dev", 25, "build/dev", "exec ./qd build --preset dev"),
        packages("release", ""),
        packages("dev", "QD_DEB_COMPRESSION=zstd QD_ARCHIVE_FAST=1"),
        build(f"release-{LAST_RELEASE}", 15, os.fspath(released_builds.location()), "exec tools/released_builds.py",
              "programs"),
        build("kernel", 13, f"{cache}/linux-um-*", "exec ./qd deps --kernel"),
        build("image", 10, "build/image/cache", "exec ./qd deps --image"),
        build("arm64", 20, "build/dev-arm64", "exec ./qd build --arch arm64", "dev"),
        build("windows", 120, "build/dev-windows",
              "exec ./qd build --os windows quarterdeck qd-generate qd-relay qd_cross_tests", "dev", "programs"),
        build("asan", 70, "build/asan", "CCACHE_DISABLE=1 exec ./qd build --preset asan"),
    ]


PARTS = list(dict.fromkeys([GATE, *(part for part, _ in MEMBERS), *(job.part for job in COMMAND_SUITES)]))
CATALOG = Catalog(PARTS, configure, suites, builds)
