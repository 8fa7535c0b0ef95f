# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides which files a result depends on. Pure.

A test depends on every file, except those that match a pattern below. So a file of an unforeseen kind repeats too many
tests, never too few.
"""
import ast
import hashlib
import json
import re
from collections import defaultdict
from collections.abc import Callable, Iterable
from pathlib import PurePosixPath

PAGES = re.compile(r"docs/.*|(?!resources/).*\.md")
# These affect only the tests that import or name them, directly or through each other.
NAMED = re.compile(rf"{PAGES.pattern}|tests/.*\.py|tests/tidy/[a-z-]+\.txt|\.ci/.*|\.clang-\w+"
                   r"|tests/bench/known_misses\.json"
                   r"|tools/(release_check/.*|(lint|run_tests|released_builds)\.py)"
                   r"|build/.*/(tst_\w+|tests_\w+|qd-fuzz|qd-simulate[\w-]*)")
# These affect a test only through the built programs and its registration, which are both in its key.
COMPILED = re.compile(r"tests/(.*\.(cpp|h|cmake)|(.*/)?CMakeLists\.txt)")


def digest(*values: object) -> str:
    return hashlib.sha256(json.dumps(values, sort_keys=True).encode()).hexdigest()[:24]


def affects_builds(path: str) -> bool:
    """Even a test's script may generate a source."""
    return not PAGES.fullmatch(path)


def affects_all_tests(path: str) -> bool:
    return not NAMED.fullmatch(path) and not COMPILED.fullmatch(path)


def python_strings(text: str) -> list[str]:
    """A script's strings apart from docstrings, and the file names of its imports."""
    try:
        nodes = list(ast.walk(ast.parse(text)))
    except SyntaxError:
        return []  # it fails before it reads anything
    docstrings = {node.value for node in nodes if isinstance(node, ast.Expr)}
    strings = []
    for node in nodes:
        if isinstance(node, (ast.Import, ast.ImportFrom)):
            modules = [getattr(node, "module", None) or "", *(alias.name for alias in node.names)]
            strings += [f"{part}.py" for module in modules for part in module.split(".")]
        elif isinstance(node, ast.Constant) and isinstance(node.value, str) and node not in docstrings:
            strings.append(node.value)
    return strings


class References:
    def __init__(self, paths: Iterable[str], read: Callable[[str], str]) -> None:
        self._read = read
        self._direct: dict[str, set[str]] = {}
        self._by_name: dict[str, set[str]] = defaultdict(set)
        for path in filter(NAMED.fullmatch, paths):
            self._by_name[".ci" if path.startswith(".ci/") else PurePosixPath(path).name].add(path)  # not "run"
            if path.startswith("tools/"):  # a package is imported as a whole
                self._by_name[f"{PurePosixPath(path).parent.name}.py"].add(path)

    def _named_in(self, path: str) -> set[str]:
        strings = []
        if path.endswith(".py"):
            strings = python_strings(self._read(path))
        elif path.endswith((".cpp", ".h")):
            strings = re.findall(r'".*"', self._read(path))
        return {named for word in re.findall(r"[\w.-]+", " ".join(strings)) for named in self._by_name.get(word, ())}

    def reachable(self, roots: Iterable[str]) -> set[str]:
        """The roots, and the files that they refer to. A name stands for every file with that name."""
        found: set[str] = set()
        pending = set(roots)
        while pending:
            path = pending.pop()
            found.add(path)
            if path not in self._direct:
                self._direct[path] = self._named_in(path)
            pending |= self._direct[path] - found
        return found


def package_versions(listing: str, wanted: Iterable[str]) -> dict[str, str]:
    """The wanted packages and their dependencies. A line of `listing` has a name, a version and the dependencies."""
    installed = {words[0]: words[1:] for line in listing.splitlines() if (words := re.findall(r"[^\s,]+", line))}
    versions: dict[str, str] = {}
    pending = list(wanted)
    while pending:
        name = pending.pop().partition(":")[0]
        if installed.get(name) and name not in versions:
            versions[name], *dependencies = installed[name]
            pending += dependencies
    return versions
