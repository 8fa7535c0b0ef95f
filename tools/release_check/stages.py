# SPDX-License-Identifier: GPL-3.0-or-later
"""What a release must pass."""
import json
import os
import re
from collections.abc import Sequence
from dataclasses import replace

import released_builds

from .inputs import affects_all_tests, affects_builds
from .jobs import Stage, Tree
from .plan import Job

PACKAGES = "build/packages"
WINDOWS_BUILD = "build/release-windows"
WINDOWS_PACKAGES = "build/packages-windows"
# For each Qt test, the cases that miss a documented target. They run with the same bound.
KNOWN_MISSES: dict[str, str] = {}
# These suites on stock hosts compile, or run their own kernels. Beside other work, their commands time out.
CPU_BOUND_HOSTS = re.compile(r"hosts_(apparmor|arm64|debian13|replicated.*|sites|tour_emulated|upgrade_lived_in)")
# For a build that keeps its objects and shares them with no other: a copy would only take disk space.
UNCACHED = ("env", "CCACHE_DISABLE=1")
# Nothing runs the programs of such a build, so its files are deleted once it has passed.
COMPILE_ONLY = ('cmake --preset {preset} {options} -DBUILD_TESTING=OFF && '
                'ninja -j "${{QD_JOBS:-$(nproc)}}" -k 0 -C build/{preset} && find build/{preset} -mindepth 1 -delete')
WITH_GCC = COMPILE_ONLY.format(preset="gcc", options="")
# At the path of the release build, which is in the precompiled headers, ccache serves the files that do not differ.
WITHOUT_AGENT = ("mkdir -p build/no-agent && mount --bind build/no-agent build/release && "
                 + COMPILE_ONLY.format(preset="release", options="-DQD_AGENT=OFF"))
PACKAGE = f"packaging/build.sh build/release {PACKAGES} && exec packaging/portable/build.py build/release {PACKAGES}"
BUILD_WINDOWS = ("./qd build --preset release --os windows quarterdeck qdctl qd-generate qd-relay qd_cross_tests && "
                 "exec python3 -B tests/windows/wine.py")
# The node's archive may be from an earlier commit with the same product, so its name gives the version.
PACKAGE_WINDOWS = f"""rm -rf {WINDOWS_PACKAGES}
mkdir {WINDOWS_PACKAGES}
ln {PACKAGES}/quarterdeck.gpg {PACKAGES}/quarterdeck-node_* {WINDOWS_PACKAGES}
version=$(basename {PACKAGES}/quarterdeck-node_*_amd64.tar.gz | cut -d_ -f2)
exec python3 -B packaging/windows/package.py {WINDOWS_BUILD} {WINDOWS_PACKAGES} $version"""
CHECK_FEATURES = """rm -rf build/proofs && mkdir build/proofs || exit
for proofs; do [ ! -d "$proofs" ] || cp -r "$proofs/." build/proofs || exit; done
exec python3 docs/make_features.py --proofs build/proofs --check"""


def stage_of(name: str, labels: set[str]) -> str:
    """The stage that runs a test on the release build."""
    if "upgrade" in labels:
        return "upgrades"
    if "hosts" in labels:
        return next((stage for stage in ("tour", "debian13", "arm64") if name.startswith(f"hosts_{stage}")),
                    "hosts")
    if "full" in labels:
        return "operations" if "operations" in labels else "full"
    return "default"


def sanitizer_stage_of(name: str, labels: set[str]) -> str | None:
    if labels & {"tidy", "hosts", "bench"}:
        return None
    if name.startswith("conformance_unstable_"):  # it repeats a suite, and changes only programs without a sanitizer
        return None
    if "operations" in labels:
        return "asan-operations"
    return None if "full" in labels else "asan"


def tools(tree: Tree) -> list[Job]:
    job = Job("install", ["./qd", "deps", "--full"], output="build/node-tools")
    return [tree.keyed(job, re.compile(r"qd|tools/fetch_node_tools\.sh|image/.*").fullmatch)]


def releases(tree: Tree) -> list[Job]:
    script = "tools/released_builds.py"
    return [tree.keyed(Job(commit, [script, commit], output=str(released_builds.location(commit)), serial=True),
                       script.__eq__) for commit in released_builds.RELEASES]


def preset_build(preset: str, *launcher: str) -> Stage:
    # Configuring again regroups the unity batches as in a new clone.
    script = f"cmake --preset {preset} && exec ./qd build --preset {preset}"
    job = Job("build", [*launcher, "sh", "-c", script], output=f"build/{preset}/bin")
    return Stage(f"build-{preset}", ["tools"], lambda tree: [tree.keyed(job, affects_builds, tree.machine)])


def product_build(name: str, need: str, output: str, *command: str) -> Stage:
    job = Job("build", command, output=output)
    return Stage(name, [need], lambda tree: [tree.keyed(job, affects_all_tests, tree.machine)])


def overlapping(job: Job) -> Job:
    """CTest runs one suite on stock hosts at a time, because each would write the packages. Here, they exist."""
    if job.name.startswith("hosts_") and not CPU_BOUND_HOSTS.fullmatch(job.name):
        return replace(job, serial=False, slots=2)
    return job


def release_tests(stage: str, needs: Sequence[str]) -> Stage:
    def jobs(tree: Tree) -> list[Job]:
        # With this preset, ccache serves the clone test's build.
        environment = {"QD_TEST_TIER": "full", "QD_PRESET": "release", "QD_HOSTS_PACKAGES": str(tree.root / PACKAGES),
                       "QD_HOSTS_ARCHIVES": str(tree.root / PACKAGES)}
        return tree.tests("build/release", lambda name, labels: stage_of(name, labels) == stage,
                          lambda job: replace(overlapping(job), environment={**job.environment, **environment},
                                              has_time_bounds=True, known_misses=KNOWN_MISSES.get(job.name, "")))
    return Stage(stage, ["build-release", *needs], jobs)


def sanitizer_tests(stage: str, needs: Sequence[str]) -> Stage:
    # These need more CPU time and memory, so fewer run at once.
    return Stage(stage, ["build-asan", *needs], lambda tree: tree.tests(
        "build/asan", lambda name, labels: sanitizer_stage_of(name, labels) == stage,
        lambda job: replace(job, slots=2)))


def qt_flags() -> dict[str, str]:
    """Without the value of the earlier builds, Qt would be compiled again. As part of a job, it is in the key."""
    return {"QD_QT_FLAGS": os.environ.get("QD_QT_FLAGS", "")}


def windows_build(tree: Tree) -> list[Job]:
    job = Job("build", ["sh", "-c", BUILD_WINDOWS], environment=qt_flags(), output=f"{WINDOWS_BUILD}/bin")
    return [tree.keyed(job, affects_builds, tree.machine)]


def windows_packages(tree: Tree) -> list[Job]:
    job = Job("build", ["sh", "-ec", PACKAGE_WINDOWS], environment=qt_flags(), output=WINDOWS_PACKAGES)
    return [tree.keyed(job, affects_all_tests, tree.machine)]


def windows_tests(tree: Tree) -> list[Job]:
    environment = {**qt_flags(), "QD_WINDOWS_PACKAGES": str(tree.root / WINDOWS_PACKAGES)}
    return tree.tests(WINDOWS_BUILD, lambda *_: True,
                      lambda job: replace(job, environment={**job.environment, **environment}))


def analyzer(tree: Tree) -> list[Job]:
    job = Job("analyzer", ["python3", "tools/lint.py", "--build-dir", "build/release", "--analyzer"],
              output="build/release")  # like a build, it continues from its cache
    return [tree.keyed(job, lambda path: not path.endswith(".md"), tree.machine)]


def features(*needs: str) -> Stage:
    def jobs(tree: Tree) -> list[Job]:
        proofs = [str(tree.workspace.proofs(job.key)) for stage in STAGES if stage.name in needs
                  for job in stage.jobs(tree)]
        return [tree.keyed(Job("features", ["sh", "-c", CHECK_FEATURES, "sh", *proofs]), re.compile("docs/").match)]
    return Stage("features", needs, jobs)


def recorded_misses(listing: str) -> list[Job]:
    """One row for each entry of the benchmarks' list."""
    jobs = []
    for miss in json.loads(listing):
        figure = miss["figure"]
        measured = f"{figure['ours']:g}" + (f" against {figure['peer']:g}" if "peer" in figure else "")
        jobs.append(Job(f"{miss['benchmark']}: {figure['name']}", [], key="0",
                        recorded_miss=f"{measured}, target {miss['target']}"))
    return jobs


def targets(tree: Tree) -> list[Job]:
    """The benchmarks take hours and need an idle machine, so this stage reports their recorded results."""
    check = Job("list", ["python3", "tests/bench/test_report.py"],
                environment={"PYTHONPATH": "tests/support", "QD_BUILD_DIR": str(tree.root / "build/release")})
    return [tree.keyed(check, re.compile(r"tests/bench/|docs/performance\.md").match),
            *recorded_misses((tree.root / "tests/bench/known_misses.json").read_text())]


# First come the stages that daily work does not run, because they are the likeliest to need a fix, and a fix of the
# product repeats every test. build-no-agent and the clone test in `full` need the release build in the compiler cache.
STAGES: list[Stage] = [
    Stage("tools", [], tools),
    Stage("targets", [], targets),
    product_build("build-gcc", "tools", "build/gcc", "sh", "-c", WITH_GCC),
    Stage("build-windows", ["tools"], windows_build),
    product_build("build-arm64", "tools", "build/release-arm64", *UNCACHED,
                  *"./qd build --preset release --arch arm64".split()),
    preset_build("release"),
    product_build("build-no-agent", "build-release", "build/no-agent", "unshare", "--mount", "sh", "-c", WITHOUT_AGENT),
    Stage("analyzer", ["build-release"], analyzer),
    product_build("packages", "build-release", PACKAGES, "sh", "-c", PACKAGE),
    release_tests("hosts", ["packages"]),
    Stage("build-released", ["tools"], releases),
    release_tests("upgrades", ["build-released", "packages"]),
    release_tests("full", ["build-released"]),
    release_tests("operations", ["build-released"]),
    Stage("packages-windows", ["build-windows", "packages"], windows_packages),
    Stage("windows", ["packages-windows"], windows_tests),
    release_tests("debian13", []),
    release_tests("arm64", ["build-arm64"]),
    release_tests("tour", ["packages"]),
    preset_build("asan", *UNCACHED),
    sanitizer_tests("asan", []),
    sanitizer_tests("asan-operations", ["build-released"]),
    release_tests("default", []),
    features("default", "operations", "upgrades", "full"),
]
