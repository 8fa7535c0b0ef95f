#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds the programs and packages of released commits for the upgrade tests, once for each machine."""
import argparse
import fcntl
import os
import platform
import re
import shutil
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

SOURCE_DIR = Path(__file__).resolve().parent.parent
PACKAGED_PROGRAMS = ("quarterdeckd", "quarterdeck-unitd", "quarterdeck-cloudinit", "quarterdeck-update",
                     "quarterdeck-balancer", "qdctl")


@dataclass(frozen=True)
class Release:
    compiler: str
    has_packages: bool = True


RELEASES = {"bd92175": Release("g++", has_packages=False), "3c7ed355": Release("g++"),
            "d7ef3b7e": Release("clang++-19"), "baea79e2": Release("clang++-19"), "18136fac": Release("clang++-19")}


def location(commit: str) -> Path:
    """The directory with the release's bin and packages. It exists only when it is complete."""
    cache = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache", "quarterdeck")
    return cache / f"{commit}-{platform.freedesktop_os_release()['VERSION_CODENAME']}-{platform.machine()}" / "built"


def require(commit: str) -> Path:
    if not location(commit).exists():
        raise FileNotFoundError(f"Release {commit} is not built. As root, run: tools/released_builds.py {commit}")
    return location(commit)


def build(commit: str) -> None:
    release, tree = RELEASES[commit], location(commit).with_name("source")

    def run(*command: str | Path) -> None:
        subprocess.run(command, cwd=tree, check=True,
                       env={**os.environ, "CCACHE_DISABLE": "1", "QD_DEB_COMPRESSION": "zstd"})

    if not (tree / "build/build.ninja").exists():  # an interrupted build continues
        shutil.rmtree(tree, ignore_errors=True)
        tree.mkdir()
        run("git", "clone", "--quiet", "--no-checkout", SOURCE_DIR, ".")
        run("git", "checkout", "--quiet", "--detach", commit)
        # -w: the first release has -Werror, and a newer compiler has more warnings.
        run("cmake", "-S", ".", "-B", "build", "-G", "Ninja", "-DCMAKE_BUILD_TYPE=None", "-DCMAKE_CXX_FLAGS=-O0 -w",
            "-DBUILD_TESTING=OFF", f"-DCMAKE_CXX_COMPILER={release.compiler}")
    run("ninja", "-C", "build", "-j", os.environ.get("QD_JOBS") or str(len(os.sched_getaffinity(0))),
        *(PACKAGED_PROGRAMS if release.has_packages else ("quarterdeckd", "qdctl")))
    shutil.rmtree(tree / "built", ignore_errors=True)
    shutil.copytree(tree / "build/bin", tree / "built/bin", symlinks=True)
    if release.has_packages:
        script = tree / "packaging/build.sh"  # no host installs the console
        script.write_text(re.sub(r"\bagent cli console\b", "agent cli", script.read_text()))
        run(script, "build", "built/packages")
    (tree / "built").rename(location(commit))
    shutil.rmtree(tree)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("commits", nargs="+", choices=[*RELEASES, "all"])
    commits = parser.parse_args().commits
    for commit in RELEASES if "all" in commits else commits:
        location(commit).parent.mkdir(parents=True, exist_ok=True)
        with location(commit).with_name("lock").open("w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            try:
                if not location(commit).exists():
                    build(commit)
            except subprocess.CalledProcessError as error:
                sys.exit(f"Cannot build release {commit}: {error}\nIn a shallow clone, run `git fetch --unshallow`.")


if __name__ == "__main__":
    main()
