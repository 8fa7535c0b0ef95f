#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds a release for a local cluster from the built programs, and prints the path of the signed file."""
import argparse
import io
import os
import platform
import re
import subprocess
import sys
import tarfile
import tempfile
from pathlib import Path
from typing import Mapping, Union

# As boardFor() in agent/update/disk/board.h.
BOARD = "quarterdeck-local" + {"x86_64": "", "aarch64": "-arm64"}.get(platform.machine(), "-" + platform.machine())
PROGRAMS = ("quarterdeckd", "quarterdeck-unitd", "quarterdeck-keeper", "quarterdeck-monitor", "quarterdeck-cloudinit",
            "quarterdeck-update", "quarterdeck-balancer")
BROKEN_AGENT = b"#!/bin/sh\necho 'quarterdeckd: this release is broken on purpose' >&2\nexit 1\n"

# The entries of the image's bin directory: a file to copy, the target of a symbolic link, or the content.
Programs = Mapping[str, Union[Path, str, bytes]]


class ReleaseError(Exception):
    pass


def run(*command: Union[str, Path]) -> str:
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise ReleaseError(done.stderr.strip() or f"{command[0]} exited with status {done.returncode}")
    return done.stdout.strip()


def check_request(version: str, cluster: Path) -> None:
    if not re.fullmatch(r"(0|[1-9][0-9]{0,8})(\.(0|[1-9][0-9]{0,8})){2}", version):
        raise ReleaseError(f'invalid version "{version}"; expected MAJOR.MINOR.PATCH, such as 1.0.0')
    if not (cluster / "cluster.json").exists():
        raise ReleaseError(f"there is no local cluster in {cluster}; ./qd run starts one")
    key = cluster / "release-key.pem"
    if not key.exists():
        raise ReleaseError(f"{key} does not exist; stop the cluster and start it again to create it")
    if not os.access(key, os.R_OK):
        raise ReleaseError(f"cannot read {key}; repeat the command as the user who started the cluster")


def stripped(program: Path, cache: Path) -> Path:
    """A stripped copy, which is reused while its modification time equals the program's."""
    copy = cache / program.name
    modified = program.stat().st_mtime_ns
    if not copy.exists() or copy.stat().st_mtime_ns != modified:
        cache.mkdir(exist_ok=True)
        with tempfile.TemporaryDirectory(dir=cache) as scratch:
            draft = Path(scratch) / program.name
            run("strip", "-o", draft, program)
            os.utime(draft, ns=(modified, modified))
            draft.replace(copy)
    return copy


def write_image(path: Path, version: str, programs: Programs) -> None:
    """agent/localcluster/slot_image.cpp unpacks this."""
    os_release = (f"NAME=Quarterdeck\nID=quarterdeck\nID_LIKE=debian\nVERSION={version}\nVERSION_ID={version}\n"
                  f'PRETTY_NAME="Quarterdeck {version}"\n')
    entries: Programs = {"os-release": os_release.encode(), **{f"bin/{name}": programs[name] for name in programs}}
    with tarfile.open(path, "w", format=tarfile.GNU_FORMAT) as tar:
        for name, source in entries.items():
            entry = tarfile.TarInfo(name)
            entry.mode = 0o755 if name.startswith("bin/") else 0o644
            if isinstance(source, str):
                entry.type, entry.linkname = tarfile.SYMTYPE, source
                tar.addfile(entry)
            else:
                content = source if isinstance(source, bytes) else source.read_bytes()
                entry.size = len(content)
                tar.addfile(entry, io.BytesIO(content))


def source_component(built: Path) -> str:
    """Such as "quarterdeck 0.2.0+1a2b3c4d": the programs' own version, and the commit if it is known."""
    component = "quarterdeck " + run(built / "quarterdeck-unitd", "--version").split()[-1]
    try:
        return component + "+" + run("git", "-C", Path(__file__).parent, "rev-parse", "--short", "HEAD")
    except (ReleaseError, OSError):
        return component


def pack(tool: Path, cluster: Path, version: str, programs: Programs, *options: str) -> Path:
    """Writes CLUSTER/releases/quarterdeck-VERSION.release, signed with the cluster's key. `options` go to
    `quarterdeck-update release pack`."""
    release = cluster / "releases" / f"quarterdeck-{version}.release"
    release.parent.mkdir(exist_ok=True)
    with tempfile.NamedTemporaryFile(dir=release.parent) as image:
        write_image(Path(image.name), version, programs)
        run(tool, "release", "pack", "--version", version, "--board", BOARD, "--key", cluster / "release-key.pem",
            *options, image.name, release)
    return release


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build-dir", type=Path, required=True)
    parser.add_argument("--dir", type=Path, required=True, help="the cluster's directory")
    parser.add_argument("--broken", action="store_true", help="make a release whose agent cannot start")
    parser.add_argument("--check", action="store_true", help="only check the version and the cluster")
    parser.add_argument("version")
    options = parser.parse_args()
    built = options.build_dir / "bin"
    try:
        check_request(options.version, options.dir)
        if options.check:
            return 0
        programs: Programs = {name: stripped(built / name, options.build_dir / "stripped") for name in PROGRAMS}
        programs = {**programs, "quarterdeck-toolbox": built / "quarterdeck-toolbox"}
        details = ["--component", source_component(built)]
        if options.broken:
            programs = {**programs, "quarterdeckd": BROKEN_AGENT}
            details += ["--notes", "Broken on purpose: the agent cannot start"]
        print(pack(built / "quarterdeck-update", options.dir.resolve(), options.version, programs, *details))
    except (ReleaseError, OSError) as error:
        print(f"qd: release: {error}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
