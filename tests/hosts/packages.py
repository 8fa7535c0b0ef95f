# SPDX-License-Identifier: GPL-3.0-or-later
"""The Debian packages under test, and those of earlier releases."""
import functools
import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path

from qdtest import BUILD, SOURCE

sys.path.append(f"{SOURCE}/tools")
import released_builds  # noqa: E402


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
    commit = released_builds.RELEASE
    result = subprocess.run(["git", "show", f"{commit}:{path}"], cwd=SOURCE, capture_output=True, text=True)
    assert result.returncode == 0, f"Cannot read commit {commit}. Run `git fetch --unshallow`. {result.stderr}"
    return result.stdout


def released() -> Path:
    return released_builds.require() / "packages"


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


def dependencies(directory: Path, components: tuple[str, ...] = ("agent", "cli")) -> list[str]:
    """What the packages, by default those of a node, need from Debian."""
    fields = [subprocess.check_output(["dpkg-deb", "--field", package, "Depends"], text=True)
              for component in components for package in directory.glob(f"quarterdeck-{component}_*.deb")]
    assert len(fields) == len(components), f"{directory} must have one package for each of {components}"
    return sorted({item.strip() for item in ",".join(fields).split(",") if "quarterdeck" not in item})
