# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides which files a result depends on. Pure.

A suite depends on every file, except those that match a pattern below. So a file of an unforeseen kind repeats too many
suites, never too few.
"""
import ast
import re
from collections import defaultdict
from collections.abc import Callable, Iterable
from enum import Enum
from pathlib import PurePosixPath

PAGES = re.compile(r"docs/.*|tests/features/.*|(?!resources/).*\.md")
# These affect only the suites that they register, and those that import or name them, directly or through each other.
NAMED = re.compile(rf"{PAGES.pattern}|tests/.*\.py|tests/tidy/[a-z-]+\.txt|\.(ci|github)/.*|\.clang-\w+"
                   r"|tests/bench/\w+\.json|tests/simulation/operations/rules\.txt|tests/conformance/.*\.cmake"
                   r"|tests/(hosts|compatibility|packaging|tidy|tools)/CMakeLists\.txt"
                   r"|tools/(release_check/.*|(lint|run_tests|released_builds)\.py)")
# Only the suites of these directories run the programs that are compiled in them.
COMPILED_TREES = re.compile(r"tests/(unit|gui|fuzz|simulation|bench)(/.*)?")
COMPILED = re.compile(rf"{COMPILED_TREES.pattern}(\.cpp|\.h|/CMakeLists\.txt)")


class Scope(Enum):
    """The files that a suite depends on, beside those that it names. Each scope includes the ones before."""
    PRODUCT = 1
    COMPILED_TESTS = 2
    ALL_BUT_PAGES = 3
    ALL = 4


def affects(scope: Scope, path: str) -> bool:
    if PAGES.fullmatch(path):
        return scope == Scope.ALL
    if NAMED.fullmatch(path):
        return scope in (Scope.ALL, Scope.ALL_BUT_PAGES)
    return scope != Scope.PRODUCT or not COMPILED.fullmatch(path)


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
