# SPDX-License-Identifier: GPL-3.0-or-later
"""The programs that the node image and the node's archive take from Debian unstable.

They need a newer C library than the image has, so they get private copies of their libraries in /usr/lib/unstable.
"""
import hashlib
import shutil
import subprocess
import tempfile
from pathlib import Path

from base import BuildError
from unpack import Packages, output, patch, unstable_sources

MIN_VERSIONS = {
    "runc": "1.3.6",  # fixes CVE-2025-31133, CVE-2025-52565, CVE-2025-52881 and CVE-2026-41579
    "haproxy": "3.2", "lego": "4.35", "restic": "0.19", "skopeo": "1.22"}
LIBRARIES = "lib/unstable"
LOADER = "ld-linux-x86-64.so.2"
# The host's NSS modules need the parts of glibc, which must all be of one version.
LOADED = "libgcc_s.so.1 libdl.so.2 libpthread.so.0 libresolv.so.2 librt.so.1 libutil.so.1 libnss_compat.so.2".split()


def download(directory: Path, architecture: str) -> Packages:
    packages = Packages(directory, architecture, unstable_sources(), MIN_VERSIONS)
    for name, minimum in MIN_VERSIONS.items():
        release = packages.version(name)
        if subprocess.run(["dpkg", "--compare-versions", release, "ge", minimum], check=False).returncode != 0:
            raise BuildError(f"Debian unstable has {name} {release}, but a node needs {minimum} or later.")
    return packages


def libraries(packages: Packages) -> list[Path]:
    return packages.libraries_of([*map(packages.program, MIN_VERSIONS)], LOADED)


def _assemble(packages: Packages, usr: Path) -> None:
    private, installed = usr / LIBRARIES, Path("/usr", LIBRARIES)
    private.mkdir(parents=True)
    (private / "versions").write_text("".join(f"{name} {packages.version(name)}\n" for name in MIN_VERSIONS))
    programs, shared = [*map(packages.program, MIN_VERSIONS)], libraries(packages)
    for name in {packages.owners[file.resolve()].split()[0] for file in programs + shared}:
        shutil.copy(packages.find(f"share/doc/{name}/copyright")[0], private / f"copyright.{name}")
    for library in shared:
        shutil.copy(library, private)
    for source in programs:
        directory = usr / ("sbin" if source.name in ("runc", "haproxy") else "bin")  # stable's, not unstable's
        directory.mkdir(exist_ok=True)
        program = Path(shutil.copy(source, directory))
        # runc and HAProxy execute themselves again, so a wrapper script would not do.
        patch(program, str(installed), installed / LOADER)
        # patchelf corrupts some Go programs.
        output(private / LOADER, "--inhibit-rpath", "", "--library-path", private, program,
               "version" if program.name == "restic" else "-v")


def files(cache: Path) -> Path:
    """A directory to copy to /usr, over Debian stable's programs. It is cached until this file changes."""
    usr = cache / f"unstable-{hashlib.sha256(Path(__file__).read_bytes()).hexdigest()[:16]}"
    if not usr.exists():
        cache.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=cache) as scratch:
            _assemble(download(Path(scratch), "amd64"), Path(scratch, "usr"))
            Path(scratch, "usr").rename(usr)
    return usr
