# SPDX-License-Identifier: GPL-3.0-or-later
"""Debian's packages of any architecture, unpacked but not installed, and the package that each file came from."""
import os
import re
import subprocess
import sys
from collections.abc import Iterable
from pathlib import Path

from base import BuildError, apt_sources

FIELDS = "${Package}\t${Version}\thttps://snapshot.debian.org/package/${source:Package}/${source:Version}/"


def output(*command: str | Path) -> str:
    return subprocess.check_output(command, text=True).strip()


def needed(file: Path) -> list[str]:
    """The libraries that a file names. Empty for a static program, and for any file that is not ELF."""
    with file.open("rb") as stream:
        if stream.read(4) != b"\x7fELF":
            return []
    lines = output("readelf", "--dynamic", file).splitlines()
    return [line.split("[")[1].rstrip("]") for line in lines if "(NEEDED)" in line]


def patch(program: Path, search_path: str, loader: Path | None) -> None:
    # In two steps, because patchelf 0.14 corrupts some programs otherwise. Unlike RUNPATH, libraries inherit RPATH.
    if loader:
        output("patchelf", "--set-interpreter", loader, program)
    output("patchelf", "--remove-rpath", program)
    output("patchelf", "--force-rpath", "--set-rpath", search_path, program)


def unstable_sources() -> list[str]:
    return [f"deb {line.split()[1]} sid main" for line in apt_sources() if "security" not in line][:1]


class Packages:
    def __init__(self, directory: Path, architecture: str, sources: list[str], names: Iterable[str]) -> None:
        """Unpacks `names` and their dependencies. apt verifies them, and its state on this machine stays unchanged."""
        self.root = directory.resolve() / "root"
        self.owners: dict[Path, str] = {}  # a line of FIELDS
        for name in ("lists/partial", "archives/partial", "root"):
            (directory / name).mkdir(parents=True)
        (directory / "sources.list").write_text("\n".join(sources).replace(
            "deb ", "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] "))
        settings = {"Dir::Etc::sourcelist": directory / "sources.list", "Dir::Etc::sourceparts": "-",
                    "Dir::State": directory, "Dir::State::status": "/dev/null", "Dir::Cache": directory,
                    "APT::Architecture": architecture, "APT::Architectures": architecture, "APT::Sandbox::User": "",
                    "APT::Update::Error-Mode": "any", "Acquire::Languages": "none", "Debug::NoLocking": "true"}
        apt = ["apt-get", "-qq", *(f"-o{name}={value}" for name, value in settings.items())]
        for command in (["update"], ["install", "--download-only", "--no-install-recommends", *names]):
            subprocess.run([*apt, *command], stdout=sys.stderr, check=True)
        for package in sorted(directory.glob("archives/*.deb")):
            if re.match("libllvm|libz3|libgl1-mesa|(lib)?perl", package.name):  # large, and never bundled
                continue
            owner = output("dpkg-deb", "--show", "--showformat=" + FIELDS, package)
            for name in output("dpkg-deb", "--vextract", package, self.root).splitlines():
                self.owners[self.root / name] = owner
        for link in self.owners:
            if link.is_symlink() and (target := os.readlink(link)).startswith("/"):
                link.unlink()
                link.symlink_to(os.path.relpath(f"{self.root}{target}", link.parent))

    def find(self, *patterns: str) -> list[Path]:
        """The files that match the first pattern that has any, below /usr or /."""
        for pattern in (prefix + pattern for pattern in patterns for prefix in ("usr/", "")):
            if files := sorted(filter(Path.is_file, self.root.glob(pattern))):
                return files
        raise BuildError(f"No package contains {patterns[0]}.")

    def library(self, name: str) -> Path:
        return self.find(f"lib/*-linux-gnu/{name}", f"lib/*-linux-gnu/*/{name}")[0]

    def libraries_of(self, programs: list[Path], loaded: Iterable[str] = ()) -> list[Path]:
        """The libraries `loaded`, and all that those and the programs need, directly or not."""
        files = [*programs, *map(self.library, loaded)]
        for file in files:
            files += [library for library in map(self.library, needed(file)) if library not in files]
        return files[len(programs):]

    def version(self, program: str) -> str:
        return self.owners[self.program(program)].split()[1]

    def program(self, name: str) -> Path:
        return self.find(*(f"{directory}/{name}" for directory in ("lib/cni", "bin", "sbin", "lib/drbd")))[0]
