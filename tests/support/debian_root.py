# SPDX-License-Identifier: GPL-3.0-or-later
"""Minimal Debian root file systems with systemd, and partial mirrors from which they install without a network.

Both are downloaded from the machine's apt sources once, and cached.
"""
import contextlib
import fcntl
import hashlib
import os
import platform
import shutil
import subprocess
import tempfile
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path

CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "quarterdeck" / "debian-root"
OWN_RELEASE = platform.freedesktop_os_release()["VERSION_CODENAME"]
BASE_PACKAGES = "systemd,systemd-sysv,dbus"
BARE_RELEASES = ("bullseye", "bookworm", "trixie", "sid")  # Debian 11, 12, 13 and unstable
PACKAGE_MANAGER = [f"{directory}/{name}*" for name in ("apt", "dpkg") for directory in (
    "etc", "etc/systemd/system/timers.target.wants", "usr/bin", "usr/sbin", "usr/lib", "var/cache", "var/lib")]


def apt_sources(release: str) -> list[str]:
    """The machine's sources for Debian's main component, as sources.list lines for `release`."""
    lines = subprocess.check_output(
        ["apt-get", "indextargets", "--format", "$(REPO_URI) $(RELEASE)", "Origin: Debian", "Component: main",
         "Created-By: Packages"], text=True).splitlines()
    suites = {OWN_RELEASE} if release == "sid" else {OWN_RELEASE, f"{OWN_RELEASE}-updates", f"{OWN_RELEASE}-security"}
    sources = {f"deb {uri} {suite.replace(OWN_RELEASE, release)} main"
               for uri, suite in map(str.split, lines) if suite in suites}
    assert sources, f"apt has no package lists for Debian {OWN_RELEASE}. Run `apt-get update`."
    return sorted(sources)


@contextlib.contextmanager
def locked(name: str) -> Iterator[Path]:
    """The cache entry `name`, which no other run uses meanwhile."""
    CACHE.mkdir(parents=True, exist_ok=True)
    with (CACHE / f"{name}.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield CACHE / name


def bootstrap(name: str, release: str, packages: str, removed: Sequence[str] = (), hooks: Sequence[str] = ()) -> Path:
    """`hooks` are shell commands that run after the installation, with the root as $1."""
    with locked(name) as path:
        if not path.exists():
            settings = subprocess.check_output(["apt-config", "dump"], text=True).splitlines()
            # The machine's sources need its settings: a snapshot's Release files expire, for example.
            options = [f"--aptopt={line}" for line in settings if line.startswith("Acquire::Check-")
                       or line.startswith("Acquire::http") and "::Proxy" in line]
            options += [f"--customize-hook={hook}" for hook in hooks]
            with tempfile.TemporaryDirectory(dir=CACHE) as scratch:
                new = Path(scratch, "root")
                subprocess.run(["unshare", "--mount", "mmdebstrap", "--quiet", "--variant=apt",
                                f"--include={packages}", *options, release, new, *apt_sources(release)],
                               stdin=subprocess.DEVNULL, check=True)
                subprocess.run(["rm", "-rf", *(file for pattern in removed for file in new.glob(pattern))], check=True)
                new.rename(path)
        return path


def root(release: str = OWN_RELEASE) -> Path:
    """A directory with the essential packages, apt and systemd. Copy it before you change it."""
    return bootstrap(f"{release}-root", release, BASE_PACKAGES)


def bare_root(release: str) -> Path:
    """Like root(), with sshd and sudo, and without apt and dpkg. It stands for any distribution."""
    return bootstrap(f"{release}-bare", release, f"{BASE_PACKAGES},mount,openssh-server,passwd,sudo",
                     PACKAGE_MANAGER)


def private_apt(directory: Path, release: str, status: Path = Path(os.devnull)) -> list[str]:
    """Options that make apt use `release` and keep its state in `directory`. `status` lists the installed packages."""
    for name in ("lists/partial", "archives/partial", "empty"):
        (directory / name).mkdir(parents=True, exist_ok=True)
    (directory / "sources.list").write_text("\n".join(apt_sources(release)) + "\n")
    settings = {"Dir::State": directory, "Dir::State::status": status, "Dir::Cache": directory,
                "Dir::Cache::pkgcache": "pkgcache.bin", "Dir::Etc::sourcelist": directory / "sources.list",
                "Dir::Etc::sourceparts": directory / "empty", "Dir::Etc::preferencesparts": directory / "empty",
                "Acquire::Languages": "none", "APT::Sandbox::User": "root", "APT::Install-Recommends": "false"}
    options = ["--quiet=2", *(f"--option={name}={value}" for name, value in settings.items())]
    subprocess.run(["apt-get", *options, "update"], check=True)
    return options


def download(names: Sequence[str], release: str) -> list[Path]:
    """The files of these packages, without their dependencies."""
    with locked(f"{release}-{'+'.join(names)}") as path:
        if not path.exists():
            options = private_apt(CACHE / f"{release}-apt", release)
            with tempfile.TemporaryDirectory(dir=CACHE) as scratch:
                subprocess.run(["apt-get", *options, "download", *names], cwd=scratch, check=True)
                shutil.copytree(scratch, path)
        return sorted(path.glob("*.deb"))


def _add_to_mirror(package: Path, directory: Path) -> None:
    """Stores the package without compression, which would dominate the time of each installation."""
    target = directory / package.name.replace("%", "_")
    entry = target.with_suffix(".entry")
    if entry.exists():
        return
    with tempfile.TemporaryDirectory(dir=CACHE) as name:
        scratch = Path(name)
        (scratch / "debian-binary").write_text("2.0\n")
        for member, option in (("control.tar", "--ctrl-tarfile"), ("data.tar", "--fsys-tarfile")):
            with (scratch / member).open("wb") as file:
                subprocess.run(["dpkg-deb", option, package], stdout=file, check=True)
        subprocess.run(["ar", "rcS", "package", "debian-binary", "control.tar", "data.tar"], cwd=scratch, check=True)
        shutil.move(scratch / "package", target)
    fields = subprocess.check_output(["dpkg-deb", "--field", target], text=True)
    content = target.read_bytes()
    entry.write_text(f"{fields}Filename: ./{target.name}\nSize: {len(content)}\n"
                     f"SHA256: {hashlib.sha256(content).hexdigest()}\n\n")


def mirror(requirements: Iterable[str], release: str = OWN_RELEASE) -> Path:
    """A flat apt repository with everything that root() lacks to satisfy `requirements`, written as in Depends."""
    status = root(release) / "var/lib/dpkg/status"
    with locked(f"{release}-mirror") as path:
        record = path / "requirements"
        satisfied = set(record.read_text().splitlines()) if record.exists() else set()
        wanted = satisfied | set(requirements)
        if wanted != satisfied:
            path.mkdir(exist_ok=True)
            state = CACHE / f"{release}-apt"
            options = private_apt(state, release, status)
            subprocess.run(["apt-get", *options, "satisfy", "--yes", "--download-only", *sorted(wanted)], check=True)
            for package in state.glob("archives/*.deb"):
                _add_to_mirror(package, path)
            (path / "Packages.new").write_text("".join(entry.read_text() for entry in sorted(path.glob("*.entry"))))
            (path / "Packages.new").replace(path / "Packages")
            record.write_text("\n".join(sorted(wanted)))
        return path
