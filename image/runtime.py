# SPDX-License-Identifier: GPL-3.0-or-later
"""The node image's runc, from Debian unstable, because the runc of Debian 12 and 13 has published container escapes.

It needs a newer C library than the image has, so it gets private copies of its libraries in /usr/lib/runc.
"""
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from base import BuildError, apt_sources

MIN_VERSION = "1.3.6"  # fixes CVE-2025-31133, CVE-2025-52565, CVE-2025-52881 and CVE-2026-41579
LOADER = "ld-linux-x86-64.so.2"
LIBRARIES = {"libc6": (LOADER, "libc.so.6"), "libseccomp2": ("libseccomp.so.2",)}


def _download(scratch: Path) -> None:
    """apt verifies the packages with Debian's keys. Its lists on this machine stay unchanged."""
    mirror = next((line.split()[1] for line in apt_sources() if "security" not in line), None)
    if not mirror:
        raise BuildError("apt has no source for Debian's main archive.")
    (scratch / "lists/partial").mkdir(parents=True)
    (scratch / "sources.list").write_text(
        f"deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] {mirror} sid main\n")
    settings = {"Dir::Etc::sourcelist": scratch / "sources.list", "Dir::Etc::sourceparts": "-",
                "Dir::State::lists": scratch / "lists", "Dir::State::status": "/dev/null", "Dir::Cache": scratch,
                "APT::Sandbox::User": "", "APT::Update::Error-Mode": "any"}
    apt = ["apt-get", "-q", *(f"-o{name}={value}" for name, value in settings.items())]
    for command in (["update"], ["download", "runc", *LIBRARIES]):
        subprocess.run([*apt, *command], cwd=scratch, stdout=sys.stderr, check=True)


def _assemble(scratch: Path, usr: Path) -> None:
    root = scratch / "root"
    for package in scratch.glob("*.deb"):
        subprocess.run(["dpkg-deb", "--extract", package, root], check=True)
    [runc] = scratch.glob("runc_*.deb")
    release = subprocess.check_output(["dpkg-deb", "--field", runc, "Version"], text=True).strip()
    if subprocess.run(["dpkg", "--compare-versions", release, "ge", MIN_VERSION], check=False).returncode != 0:
        raise BuildError(f"Debian unstable has runc {release}, but the image needs {MIN_VERSION} or later.")
    private, program = usr / "lib/runc", usr / "sbin/runc"
    for directory in (private, program.parent):
        directory.mkdir(parents=True)
    (private / "version").write_text(release)
    shutil.copy(root / "usr/sbin/runc", program)
    for name in ("runc", *LIBRARIES):
        shutil.copy(root / "usr/share/doc" / name / "copyright", private / f"copyright.{name}")
        for library in LIBRARIES.get(name, ()):
            shutil.copy(root / "usr/lib/x86_64-linux-gnu" / library, private)
    subprocess.run([private / LOADER, "--library-path", private, program, "--version"], stdout=sys.stderr, check=True)
    # runc executes a copy of itself, so a wrapper script would not do.
    subprocess.run(["patchelf", "--set-interpreter", f"/usr/lib/runc/{LOADER}", program], check=True)
    subprocess.run(["patchelf", "--force-rpath", "--set-rpath", "/usr/lib/runc", program], check=True)


def files(cache: Path) -> Path:
    """A directory to copy to /usr. It is cached until MIN_VERSION changes."""
    usr = cache / f"runc-{MIN_VERSION}"
    if not usr.exists():
        cache.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=cache) as scratch:
            _download(Path(scratch))
            _assemble(Path(scratch), Path(scratch, "usr"))
            Path(scratch, "usr").rename(usr)
    return usr


def version(usr: Path) -> str:
    return (usr / "lib/runc/version").read_text()
