# SPDX-License-Identifier: GPL-3.0-or-later
"""A minimal root file system of this machine's Debian release, with systemd, cached as a tar file."""
import hashlib
import os
import platform
import shlex
import subprocess
import tempfile
from pathlib import Path

CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "quarterdeck" / "debian-root"


def apt_sources(release):
    """The machine's configured sources for Debian's main component, as sources.list lines."""
    lines = subprocess.check_output(
        ["apt-get", "indextargets", "--format", "deb $(REPO_URI) $(RELEASE) main", "Origin: Debian", "Component: main",
         "Created-By: Packages"], text=True).splitlines()
    sources = sorted({line for line in lines if "backports" not in line})
    assert sources, f"apt has no package lists for Debian {release}. Run `apt-get update`."
    return sources


def archive(dependencies):
    """Returns the tar file. `dependencies` are downloaded into its apt cache but not installed, so that apt in the root
    can install exactly what a package declares, without a network."""
    release = platform.freedesktop_os_release()["VERSION_CODENAME"]
    key = "\n".join([Path(__file__).read_text(), platform.machine(), *sorted(dependencies)])
    path = CACHE / f"{release}-{hashlib.sha256(key.encode()).hexdigest()[:16]}.tar"
    if path.exists():
        return path
    CACHE.mkdir(parents=True, exist_ok=True)
    settings = subprocess.check_output(["apt-config", "dump"], text=True).splitlines()
    proxies = [f"--aptopt={line}" for line in settings if line.startswith("Acquire::http") and "::Proxy" in line]
    download = 'APT_CONFIG="$MMDEBSTRAP_APT_CONFIG" apt-get satisfy --yes --quiet=2 --download-only '
    with tempfile.TemporaryDirectory(dir=CACHE) as scratch:
        partial = Path(scratch, "root.tar")
        subprocess.run(["mmdebstrap", "--variant=apt", "--include=systemd,systemd-sysv,dbus", "--skip=cleanup/apt",
                        *proxies, "--customize-hook=" + download + shlex.join(dependencies), release, partial,
                        *apt_sources(release)], stdin=subprocess.DEVNULL, check=True)
        for outdated in CACHE.glob(f"{release}-*.tar"):
            outdated.unlink()
        partial.rename(path)
    return path
