#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds the programs and packages of the previous release for the upgrade tests, once for each machine."""
import argparse
import fcntl
import os
import platform
import re
import shutil
import subprocess
import sys
from pathlib import Path

SOURCE_DIR = Path(__file__).resolve().parent.parent
PACKAGED_PROGRAMS = ("quarterdeckd", "quarterdeck-unitd", "quarterdeck-cloudinit", "quarterdeck-update",
                     "quarterdeck-balancer", "qdctl")
RELEASE = "a9b32cad"  # 0.5.0
COMPILER = "clang++-19"


def location() -> Path:
    """The directory with the release's bin and packages. It exists only when it is complete."""
    cache = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache", "quarterdeck")
    return cache / f"{RELEASE}-{platform.freedesktop_os_release()['VERSION_CODENAME']}-{platform.machine()}" / "built"


def require() -> Path:
    if not location().exists():
        raise FileNotFoundError(f"Release {RELEASE} is not built. As root, run: tools/released_builds.py")
    return location()


def build() -> None:
    tree = location().with_name("source")

    def run(*command: str | Path) -> None:
        subprocess.run(command, cwd=tree, check=True,
                       env={**os.environ, "CCACHE_DISABLE": "1", "QD_DEB_COMPRESSION": "zstd"})

    if not (tree / "build/build.ninja").exists():  # an interrupted build continues
        shutil.rmtree(tree, ignore_errors=True)
        tree.mkdir()
        run("git", "clone", "--quiet", "--no-checkout", SOURCE_DIR, ".")
        run("git", "checkout", "--quiet", "--detach", RELEASE)
        # -w: a newer compiler has more warnings.
        run("cmake", "-S", ".", "-B", "build", "-G", "Ninja", "-DCMAKE_BUILD_TYPE=None", "-DCMAKE_CXX_FLAGS=-O0 -w",
            "-DBUILD_TESTING=OFF", f"-DCMAKE_CXX_COMPILER={COMPILER}")
    run("ninja", "-C", "build", "-j", os.environ.get("QD_JOBS") or str(len(os.sched_getaffinity(0))),
        *PACKAGED_PROGRAMS)
    # The release's agent takes an older file for a downgrade, and then closes its sockets when it restarts.
    os.utime(tree / "build/bin/quarterdeckd", (0, 0))
    shutil.rmtree(tree / "built", ignore_errors=True)
    shutil.copytree(tree / "build/bin", tree / "built/bin", symlinks=True)
    script = tree / "packaging/build.sh"  # no host installs the console
    script.write_text(re.sub(r"\bagent cli console\b", "agent cli", script.read_text()))
    run(script, "build", "built/packages")
    (tree / "built").rename(location())
    shutil.rmtree(tree)


def main() -> None:
    argparse.ArgumentParser(description=__doc__).parse_args()
    location().parent.mkdir(parents=True, exist_ok=True)
    with location().with_name("lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        try:
            if not location().exists():
                build()
        except subprocess.CalledProcessError as error:
            sys.exit(f"Cannot build release {RELEASE}: {error}\nIn a shallow clone, run `git fetch --unshallow`.")


if __name__ == "__main__":
    main()
