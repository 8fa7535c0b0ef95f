# SPDX-License-Identifier: GPL-3.0-or-later
"""What a release must pass."""
import json
import re
from collections.abc import Sequence
from dataclasses import replace

import released_builds

from .inputs import affects_all_tests, affects_builds
from .jobs import Stage, Tree
from .plan import Job

PACKAGES = "build/packages"
# For each Qt test, the cases that miss a documented target. They run with the same bound.
KNOWN_MISSES: dict[str, str] = {}
BUILD_PROGRAMS = '-DBUILD_TESTING=OFF && exec ninja -j "${QD_JOBS:-$(nproc)}" -k 0 -C'
# At the path of the release build, which is in the precompiled headers, ccache serves the files that do not differ.
WITHOUT_AGENT = ("mkdir -p build/no-agent && mount --bind build/no-agent build/release && "
                 f"cmake --preset release -DQD_AGENT=OFF {BUILD_PROGRAMS} build/release")
PACKAGE = f"packaging/build.sh build/release {PACKAGES} && exec packaging/portable/build.py build/release {PACKAGES}"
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


def sanitizer_stage_of(labels: set[str]) -> str | None:
    if labels & {"tidy", "hosts", "bench"}:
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


def preset_build(preset: str) -> Stage:
    # Configuring again regroups the unity batches as in a new clone.
    script = f"cmake --preset {preset} && exec ./qd build --preset {preset}"
    job = Job("build", ["sh", "-c", script], output=f"build/{preset}/bin")
    return Stage(f"build-{preset}", ["tools"], lambda tree: [tree.keyed(job, affects_builds, tree.machine)])


def product_build(name: str, need: str, output: str, *command: str) -> Stage:
    job = Job("build", command, output=output)
    return Stage(name, [need], lambda tree: [tree.keyed(job, affects_all_tests, tree.machine)])


def release_tests(stage: str, needs: Sequence[str]) -> Stage:
    def jobs(tree: Tree) -> list[Job]:
        # With this preset, ccache serves the clone test's build.
        environment = {"QD_TEST_TIER": "full", "QD_PRESET": "release", "QD_HOSTS_PACKAGES": str(tree.root / PACKAGES),
                       "QD_HOSTS_ARCHIVES": str(tree.root / PACKAGES)}
        return tree.tests("build/release", lambda name, labels: stage_of(name, labels) == stage,
                          lambda job: replace(job, environment={**job.environment, **environment}, has_time_bounds=True,
                                              known_misses=KNOWN_MISSES.get(job.name, "")))
    return Stage(stage, ["build-release", *needs], jobs)


def sanitizer_tests(stage: str, needs: Sequence[str]) -> Stage:
    # These need more CPU time and memory, so fewer run at once.
    return Stage(stage, ["build-asan", *needs], lambda tree: tree.tests(
        "build/asan", lambda _, labels: sanitizer_stage_of(labels) == stage, lambda job: replace(job, slots=2)))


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


STAGES: list[Stage] = [
    Stage("tools", [], tools),
    Stage("targets", [], targets),
    Stage("build-released", ["tools"], releases),
    preset_build("release"),
    product_build("packages", "build-release", PACKAGES, "sh", "-c", PACKAGE),
    release_tests("default", []),
    release_tests("operations", ["build-released"]),
    release_tests("upgrades", ["build-released", "packages"]),
    preset_build("asan"),
    sanitizer_tests("asan", []),
    sanitizer_tests("asan-operations", ["build-released"]),
    release_tests("hosts", ["packages"]),
    release_tests("full", []),
    features("default", "operations", "upgrades", "full"),
    product_build("build-gcc", "tools", "build/gcc", "sh", "-c", f"cmake --preset gcc {BUILD_PROGRAMS} build/gcc"),
    product_build("build-no-agent", "build-release", "build/no-agent", "unshare", "--mount", "sh", "-c", WITHOUT_AGENT),
    Stage("analyzer", ["build-release"], analyzer),
    release_tests("tour", ["packages"]),
    release_tests("debian13", []),
    product_build("build-arm64", "tools", "build/release-arm64", *"./qd build --preset release --arch arm64".split()),
    release_tests("arm64", ["build-arm64"]),
]
