#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds the node image and the signed release of the same system. Prints their paths, then those of the deltas and the
ISO."""
import argparse
import json
import os
import platform
import re
import shutil
import subprocess
import sys
import tarfile
import tempfile
from pathlib import Path

import base
import disk
import iso
import minimal
import runtime
import system
from base import BuildError

SOURCE = base.HERE.parent
DEFAULT_KEY = SOURCE / ".qd/image/signing-key.pem"
CACHE = SOURCE / "build/image/cache"
BOARDS = {"full": "quarterdeck-amd64", "minimal": "quarterdeck-minimal-amd64"}
# Shown with the release, from the base's package list.
COMPONENTS = {"linux-image-amd64": "kernel", "systemd": "systemd", "docker.io": "docker", "runc": "runc"}


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./qd image", description=__doc__)
    parser.add_argument("--build-dir", type=Path, default=SOURCE / "build/dev", help=argparse.SUPPRESS)
    parser.add_argument("--version", metavar="V", help="MAJOR.MINOR.PATCH (default: that of the programs)")
    parser.add_argument("--variant", choices=BOARDS, default="full",
                        help="minimal leaves out Docker, bpftrace and most drivers (default: full)")
    parser.add_argument("--delta-from", type=Path, metavar="RELEASE", action="append", default=[],
                        help="also make a delta from this earlier release; may be repeated")
    parser.add_argument("--iso", action="store_true", help="also make a bootable ISO that installs the image")
    parser.add_argument("--cloud-config", type=Path, metavar="FILE", help="the user data that the ISO installs")
    parser.add_argument("--broken", nargs="?", const="mount", choices=["mount", *system.FAULTS],
                        help="make a release that fails to boot in this way (default: mount)")
    parser.add_argument("--key", type=Path, metavar="PEM",
                        help="the private Ed25519 key (default: .qd/image/signing-key.pem, created on first use)")
    parser.add_argument("--out", type=Path, metavar="DIR", default=SOURCE / "build/image",
                        help="the output directory (default: build/image)")
    parser.add_argument("--release-only", action="store_true", help="do not build the disk image")
    parser.add_argument("--fast", action="store_true", help="compress lightly, also with the release preset")
    parser.add_argument("--base-only", action="store_true", help="only download and cache Debian's packages")
    options = parser.parse_args()
    if options.version is not None and not re.fullmatch(r"(0|[1-9][0-9]{0,8})(\.(0|[1-9][0-9]{0,8})){2}",
                                                        options.version):
        parser.error(f'invalid version "{options.version}"; expected MAJOR.MINOR.PATCH, such as 1.2.0')
    if options.key and not options.key.is_file():
        parser.error(f"the key {options.key} does not exist")
    for file in [*options.delta_from, options.cloud_config]:
        if file and not file.is_file():
            parser.error(f"{file} does not exist")
    if options.iso and options.release_only:
        parser.error("--iso needs the disk image, so it cannot be combined with --release-only")
    if options.cloud_config and not options.iso:
        parser.error("--cloud-config needs --iso; for a disk image, use coreos-install -c")
    return options


def default_key(tool: Path) -> Path:
    if not DEFAULT_KEY.exists():
        DEFAULT_KEY.parent.mkdir(parents=True, exist_ok=True)
        subprocess.run([tool, "release", "keygen", DEFAULT_KEY, DEFAULT_KEY.with_suffix(".pub.pem")], stdout=sys.stderr,
                       check=True)
        print(f"Created {DEFAULT_KEY}. Keep it: the nodes accept only releases that it signs.", file=sys.stderr)
    return DEFAULT_KEY


def base_version(tool: Path, release: Path, board: str, version: str) -> str:
    """The version of an earlier release that a delta starts from."""
    manifest = json.loads(subprocess.check_output([tool, "release", "show", release]))
    if manifest["board"] != board or manifest["version"] == version:
        raise BuildError(f"{release} is {manifest['version']} for {manifest['board']}; a delta needs another version "
                         f"for {board}.")
    return str(manifest["version"])


def build(options: argparse.Namespace, debian: system.Base, scratch: Path) -> list[Path]:
    settings = (options.build_dir / "CMakeCache.txt").read_text()
    version = options.version or re.findall(r"^CMAKE_PROJECT_VERSION:\w+=(.*)", settings, re.MULTILINE)[0]
    for component in ("agent", "cli"):
        subprocess.run(["cmake", "--install", options.build_dir, "--prefix", "/usr", "--component", component,
                        "--strip"], env={**os.environ, "DESTDIR": str(scratch)}, stdout=subprocess.DEVNULL, check=True)
    usr = scratch / "usr"
    tool = usr / "bin/quarterdeck-update"
    board = BOARDS[options.variant]
    bases = {base_version(tool, file, board, version): file for file in options.delta_from}
    if options.cloud_config:
        subprocess.run([usr / "bin/quarterdeck-cloudinit", "--validate", "--from-file", options.cloud_config],
                       stdout=sys.stderr, check=True)
    key = options.key or default_key(tool)
    public_key = subprocess.check_output(["openssl", "pkey", "-pubout", "-in", key])
    system.add_own_files(debian, usr, version, board, public_key, scratch)
    shutil.copytree(runtime.files(CACHE), usr, dirs_exist_ok=True)
    system.write(usr / "bin/lego-stable", debian.read("usr/bin/lego"), 0o755)  # for providers that unstable's lacks
    packages = dict(line.split() for line in debian.read("usr/share/debian-packages.txt").decode().splitlines())
    omitted: set[str] = set()
    if options.variant == "minimal":
        omitted = minimal.reduce(debian, usr, scratch)
        for name in minimal.omitted_packages(debian):
            del packages[name]
    packages |= dict(line.split() for line in (usr / runtime.LIBRARIES / "versions").read_text().splitlines())
    system.write(usr / "share/debian-packages.txt", "".join(f"{name} {packages[name]}\n" for name in packages).encode())
    if options.broken in system.FAULTS:
        name, content = system.FAULTS[options.broken]
        system.write(usr / name, content.encode(), 0o755 if content.startswith("#!") else 0o644)
    squashfs = scratch / "usr.squashfs"
    if options.broken == "mount":
        squashfs.write_bytes(bytes(1 << 20))  # no file system, and quick to publish
    else:
        is_small = "CMAKE_BUILD_TYPE:STRING=Release" in settings and not options.fast
        system.make_squashfs(debian, usr, omitted, 19 if is_small else 2, squashfs)

    details = [word for package, name in COMPONENTS.items() if package in packages
               for word in ("--component", f"{name} {packages[package]}")]
    if options.broken:
        details += ["--notes", f"Broken on purpose: {options.broken}"]
    release = scratch / "usr.release"
    subprocess.run([tool, "release", "pack", "--version", version, "--board", board, "--key", key, *details,
                    squashfs, release], stdout=subprocess.DEVNULL, check=True)
    files = [release] if options.release_only else [disk.make_disk(debian, release, tool, scratch), release]
    names = {file: file.suffix for file in files}
    for earlier, file in bases.items():
        subprocess.run([tool, "release", "delta", file, release, scratch / earlier], check=True)
        names[scratch / earlier] = f"-from-{earlier}.delta"
    if options.iso:
        names[iso.make_iso(debian, files[0], options.cloud_config, scratch)] = ".iso"
    return [file.rename(scratch.parent / f"{board}-{version}{ending}") for file, ending in names.items()]


def main() -> int:
    options = parse_arguments()
    os.umask(0o022)
    os.environ["PATH"] += ":/usr/sbin"
    try:
        if platform.machine() != "x86_64":
            raise BuildError("The image can be built only on x86-64.")
        archive = base.archive(CACHE)
        runtime.files(CACHE)
        if not options.base_only:
            options.out.mkdir(parents=True, exist_ok=True)
            with tarfile.open(archive) as debian, tempfile.TemporaryDirectory(dir=options.out.resolve()) as scratch:
                print(*build(options, system.Base(debian), Path(scratch)), sep="\n")
    except (BuildError, OSError, subprocess.CalledProcessError) as error:
        print(f"Cannot build the image: {error}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
