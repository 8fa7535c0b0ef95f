# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds and caches the programs of commit bd92175 (docs/compatibility.md)."""
import fcntl
import os
import platform
import shutil
import subprocess
from pathlib import Path

from qdtest import SOURCE

BASELINE = "bd92175"
CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "quarterdeck"


def configure(tree, variable):
    tree.mkdir(exist_ok=True)
    archive = subprocess.run(["git", "archive", BASELINE], cwd=SOURCE, stdout=subprocess.PIPE, check=False)
    assert archive.returncode == 0, f"Cannot read commit {BASELINE}. Run `git fetch --unshallow`, or set {variable}."
    subprocess.run(["tar", "--extract"], input=archive.stdout, cwd=tree, check=True)
    # -w: that commit has -Werror, and a newer compiler has more warnings.
    subprocess.run(["cmake", "-S", ".", "-B", "build", "-G", "Ninja", "-DCMAKE_BUILD_TYPE=None",
                    "-DCMAKE_CXX_FLAGS=-O0 -w"], cwd=tree, check=True)


def old_program(name):
    """The path of that commit's program `name`. QD_OLD_NAME names an existing binary instead."""
    variable = f"QD_OLD_{name.upper()}"
    if os.environ.get(variable):
        return Path(os.environ[variable]).resolve(strict=True)
    release = platform.freedesktop_os_release()["VERSION_CODENAME"]
    binary = CACHE / f"{BASELINE}-{release}-{platform.machine()}" / name
    if binary.exists():
        return binary
    binary.parent.mkdir(parents=True, exist_ok=True)
    tree = binary.parent / "tree"  # kept, so that the programs share libraries and an interrupted build continues
    with open(binary.parent / "lock", "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (tree / "build/build.ninja").exists():
            configure(tree, variable)
        jobs = os.environ.get("CMAKE_BUILD_PARALLEL_LEVEL") or str(len(os.sched_getaffinity(0)))
        subprocess.run(["cmake", "--build", "build", "--target", name, "--parallel", jobs], cwd=tree, check=True)
        Path(shutil.copy(tree / "build/bin" / name, binary.with_suffix(".partial"))).rename(binary)
    return binary
