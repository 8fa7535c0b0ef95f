# SPDX-License-Identifier: GPL-3.0-or-later
"""The Debian packages under test, and those of the previous release."""
import functools
import os
import platform
import re
import shutil
import subprocess
import tempfile
from pathlib import Path

import debian_root
from qdtest import BUILD, SOURCE

RELEASED = "3c7ed355"
PROGRAMS = ("quarterdeckd", "quarterdeck-unitd", "quarterdeck-cloudinit", "quarterdeck-update", "quarterdeck-balancer",
            "qdctl")


@functools.cache
def current() -> Path:
    """The directory in QD_HOSTS_PACKAGES, or else new packages of the build."""
    if os.environ.get("QD_HOSTS_PACKAGES"):
        return Path(os.environ["QD_HOSTS_PACKAGES"]).resolve(strict=True)
    build = Path(BUILD or f"{SOURCE}/build/dev")
    directory = build / "host-packages"
    environment = {**os.environ, "QD_DEB_COMPRESSION": "zstd"}  # xz takes a minute for a debug build
    subprocess.run([f"{SOURCE}/packaging/build.sh", build, directory], check=True, env=environment)
    return directory


def released_file(path: str) -> str:
    result = subprocess.run(["git", "show", f"{RELEASED}:{path}"], cwd=SOURCE, capture_output=True, text=True)
    assert result.returncode == 0, f"Cannot read commit {RELEASED}. Run `git fetch --unshallow`. {result.stderr}"
    return result.stdout


@functools.cache
def released() -> Path:
    """The directory in QD_HOSTS_RELEASED_PACKAGES, or else the release's packages, which are built once."""
    if os.environ.get("QD_HOSTS_RELEASED_PACKAGES"):
        return Path(os.environ["QD_HOSTS_RELEASED_PACKAGES"]).resolve(strict=True)
    cache = debian_root.CACHE.parent / f"{RELEASED}-{debian_root.OWN_RELEASE}-{platform.machine()}"
    directory, tree = cache / "packages", cache / "package-tree"
    if not directory.exists():
        if not (tree / "build/build.ninja").exists():  # an interrupted build continues
            shutil.rmtree(tree, ignore_errors=True)
            subprocess.run(["git", "clone", "--quiet", "--no-checkout", SOURCE, tree], check=True)
            subprocess.run(["git", "checkout", "--quiet", "--detach", RELEASED], cwd=tree, check=True)
            subprocess.run(["cmake", "-S", ".", "-B", "build", "-G", "Ninja", "-DCMAKE_BUILD_TYPE=None",
                            "-DCMAKE_CXX_FLAGS=-O0 -w"], cwd=tree, check=True)
        jobs = os.environ.get("QD_JOBS") or str(len(os.sched_getaffinity(0)))
        subprocess.run(["cmake", "--build", "build", "--parallel", jobs, "--target", *PROGRAMS], cwd=tree, check=True)
        script = tree / "packaging/build.sh"  # no host installs the console
        script.write_text(script.read_text().replace("in agent cli console;", "in agent cli;"))
        subprocess.run(["packaging/build.sh", "build", "dist"], cwd=tree, check=True)
        (tree / "dist").rename(directory)
        shutil.rmtree(tree)
    return directory


def offer_newer(repository: Path, suffix: str, agent_script: str = "") -> str:
    """Makes `repository` a signed source of only the current packages, with `suffix` appended to their version, which
    it returns. `agent_script` replaces the agent."""
    for outdated in repository.glob("*.deb"):
        outdated.unlink()
    for component in ("agent", "cli"):
        package, = current().glob(f"quarterdeck-{component}_*.deb")
        version = package.name.split("_")[1] + suffix
        with tempfile.TemporaryDirectory() as scratch:
            root = Path(scratch, "root")
            subprocess.run(["dpkg-deb", "--raw-extract", package, root], check=True)
            control = root / "DEBIAN/control"
            control.write_text(re.sub(r"(?m)^Version: .*", f"Version: {version}", control.read_text()))
            (root / "DEBIAN/md5sums").unlink()  # dpkg computes them
            if component == "agent":
                (root / "usr/lib/quarterdeck/version").write_text(version + "\n")
                if agent_script:
                    (root / "usr/bin/quarterdeckd").write_text(f"#!/bin/sh\n{agent_script}\n")
            subprocess.run(["dpkg-deb", "-Znone", "--build", root, repository], check=True)
    subprocess.run([f"{SOURCE}/packaging/apt_repository.sh", repository], check=True,
                   env=os.environ | {"XDG_DATA_HOME": f"{repository}-keys", "QD_APT_KEY": ""})
    return version


def listed_in_qd(*arrays: str) -> list[str]:
    """The packages in these arrays of ./qd, such as RUN_PACKAGES."""
    script = Path(SOURCE, "qd").read_text()
    return [name for array in arrays for name in re.search(rf"(?m)^{array}=\(([^)]*)\)", script)[1].split()]


def dependencies(directory: Path) -> list[str]:
    """What the packages of a node need from Debian."""
    fields = [subprocess.check_output(["dpkg-deb", "--field", package, "Depends"], text=True)
              for component in ("agent", "cli") for package in directory.glob(f"quarterdeck-{component}_*.deb")]
    assert len(fields) == 2, f"{directory} must have one agent package and one CLI package"
    return sorted({item.strip() for item in ",".join(fields).split(",") if "quarterdeck" not in item})
