# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the frozen tree and its builds, and makes jobs with their keys."""
import functools
import hashlib
import json
import os
import platform
import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import asdict, dataclass, replace
from typing import Any

from . import inputs
from .plan import Job
from .workspace import SetupError, Workspace, output_of

CTEST_PROPERTIES = {"COST", "ENVIRONMENT", "ENVIRONMENT_MODIFICATION", "FAIL_REGULAR_EXPRESSION", "LABELS",
                    "PROCESSORS", "RESOURCE_LOCK", "RUN_SERIAL", "TIMEOUT", "WORKING_DIRECTORY"}


@dataclass(frozen=True)
class Stage:
    name: str
    needs: Sequence[str]
    jobs: Callable[["Tree"], list[Job]]  # called only when the needs are met


def parse_test(entry: Mapping[str, Any]) -> tuple[Job, set[str]]:
    """The job and labels of a test in CTest's listing."""
    values = {item["name"]: item["value"] for item in entry["properties"]}
    if unknown := values.keys() - CTEST_PROPERTIES:
        raise SetupError(f"{entry['name']} has a CTest property that the release check does not support: {unknown}")
    environment = dict(item.split("=", 1) for item in values.get("ENVIRONMENT", ()))
    for change in values.get("ENVIRONMENT_MODIFICATION", ()):
        name, is_set, value = change.partition("=set:")
        if not is_set:
            raise SetupError(f"{entry['name']} changes a variable in a way that the release check lacks: {change}")
        environment[name] = value
    job = Job(entry["name"], entry["command"], directory=values["WORKING_DIRECTORY"], environment=environment,
              timeout=values["TIMEOUT"], cost=values.get("COST", 0), slots=values.get("PROCESSORS", 1),
              serial=values.get("RUN_SERIAL", False), locks=values.get("RESOURCE_LOCK", ()),
              failure_patterns=values.get("FAIL_REGULAR_EXPRESSION", ()))
    return job, set(values.get("LABELS", ()))


class Tree:
    def __init__(self, workspace: Workspace) -> None:
        self.workspace, self.root = workspace, workspace.tree
        entries = output_of(self.root, "git", "ls-tree", "-r", "-z", "HEAD").split("\0")[:-1]
        self._sources = {path: version for version, _, path in (entry.partition("\t") for entry in entries)}
        # A build is read only after it has passed, and then does not change.
        self._hash_of_built = functools.cache(self._hash_file)
        self._build = functools.cache(self._read_build)

    def _read(self, path: str) -> str:
        return (self.root / path).read_text(errors="replace")

    def _hash_file(self, path: str) -> str:
        with open(path, "rb") as file:
            return hashlib.file_digest(file, "sha1").hexdigest()

    def _digest(self, paths: Iterable[str]) -> str:
        return inputs.digest({path: self._sources.get(path) or self._hash_of_built(os.path.realpath(self.root / path))
                              for path in paths})

    @functools.cached_property
    def machine(self) -> str:
        """The hash of the kernel's version and of the programs that ./qd installs. Use it after they are installed."""
        listing = output_of(self.root, "dpkg-query", "--show", "-f=${Package} ${Version} ${Pre-Depends} ${Depends}\n")
        wanted = " ".join(re.findall(r"(?m)^(?:BUILD|RUN|TEST|IMAGE)_PACKAGES=\(([^)]*)", self._read("qd"))).split()
        unpacked = sorted((path.name, path.lstat().st_size) for path in self.root.glob("build/node-tools/usr/*bin/*"))
        return inputs.digest(platform.release(), platform.python_version(), inputs.package_versions(listing, wanted),
                             unpacked, sorted(path.name for path in self.root.glob("build/*/conda-meta/*.json")))

    def keyed(self, job: Job, depends_on: Callable[[str], object], *more: object) -> Job:
        return replace(job, key=inputs.digest(asdict(job), self._digest(filter(depends_on, self._sources)), more))

    def _read_build(self, build: str) -> list[tuple[Job, set[str]]]:
        built = [str(path.relative_to(self.root)) for directory in ("bin", "tests")
                 for path in (self.root / build / directory).glob("*") if path.is_file() and os.access(path, os.X_OK)]
        paths = {*self._sources, *built}
        references = inputs.References(paths, self._read)
        common = self._digest(filter(inputs.affects_all_tests, paths))
        compiled = list(filter(inputs.COMPILED.fullmatch, self._sources))
        tests = []
        for entry in json.loads(output_of(self.root / build, "ctest", "--show-only=json-v1"))["tests"]:
            job, labels = parse_test(entry)
            roots = {os.path.relpath(word, self.root) for word in job.command if os.path.isabs(word)} & paths
            if "tidy" in labels:
                own = roots | self._sources.keys()
            else:
                if roots.intersection(built):  # the program's sources may name files too
                    directory = os.path.relpath(job.directory, self.root / build) + "/"
                    roots.update(path for path in compiled if path.startswith(directory))
                own = references.reachable(roots)
            tests.append((replace(job, key=inputs.digest(common, self._digest(own), self.machine)), labels))
        return tests

    def tests(self, build: str, select: Callable[[str, set[str]], bool], adapt: Callable[[Job], Job]) -> list[Job]:
        """The tests of a build that `select` accepts by name and labels."""
        jobs = [adapt(job) for job, labels in self._build(build) if select(job.name, labels)]
        return [replace(job, key=inputs.digest(asdict(replace(job, cost=0)))) for job in jobs]
