#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks the product's includes: they follow cmake/layers.cmake, and no modules include each other in a cycle."""
import graphlib
import re
import sys
from pathlib import Path, PurePath

ROOT = Path(__file__).resolve().parents[2]
INCLUDE = re.compile(r'^#include "((?:agent|console|shared)/[^"]+)"', re.MULTILINE)


def read_layers():
    """Maps each directory of the table to all the directories that it may use."""
    layers = {}
    for line in re.findall(r"^qd_layer\((.*)\)$", (ROOT / "cmake/layers.cmake").read_text(), re.MULTILINE):
        directory, *used = map(PurePath, line.split())
        layers[directory] = {directory, *used}.union(*(layers.get(other, ()) for other in used))
    return layers


def module_of(file):
    """The nearest directory with a CMakeLists.txt, or the directory of a workspace's models."""
    return next(directory for directory in file.parents
                if (ROOT / directory / "CMakeLists.txt").exists() or directory.parent == PurePath("console/models"))


def main():
    layers, graph, problems = read_layers(), {}, []
    for path in sorted(file for top in ("agent", "console", "shared") for file in (ROOT / top).rglob("*")):
        if path.suffix not in (".cpp", ".h"):
            continue
        file = PurePath(path.relative_to(ROOT))
        layer = next((directory for directory in file.parents if directory in layers), None)
        for included in map(PurePath, INCLUDE.findall(path.read_text(encoding="utf-8"))):
            if not layers.get(layer, set()).intersection(included.parents):
                problems.append(f"{file} may not include {included}: see cmake/layers.cmake")
            if module_of(included) != module_of(file):
                graph.setdefault(module_of(file), set()).add(module_of(included))
    try:
        graphlib.TopologicalSorter(graph).prepare()
    except graphlib.CycleError as error:
        problems.append("include cycle: " + " -> ".join(map(str, reversed(error.args[1]))))
    print("\n".join(problems))
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
