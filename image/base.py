# SPDX-License-Identifier: GPL-3.0-or-later
"""The Debian part of the node image: a tar archive from mmdebstrap, cached until its recipe changes."""
import hashlib
import platform
import shlex
import subprocess
import sys
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
UNUSED_MODULES = ("sound", "drivers/gpu", "drivers/media", "drivers/staging", "drivers/net/wireless", "drivers/iio",
                  "drivers/infiniband", "drivers/bluetooth", "drivers/comedi", "drivers/isdn", "net/wireless",
                  "net/mac80211", "net/bluetooth")
DPKG_OPTIONS = (
    *(f"path-exclude=/usr/share/{name}/*" for name in ("doc", "info", "locale", "man")),
    "path-include=/usr/share/doc/*/copyright",
    "path-exclude=/etc/kernel/postinst.d/*",  # build.py makes the initrds
    *(f"path-exclude=/lib/modules/*/kernel/{name}/*" for name in UNUSED_MODULES),
)


class BuildError(Exception):
    """A failure with a message for the user."""


def _output_lines(*command: str) -> list[str]:
    return subprocess.check_output(command, text=True).splitlines()


def apt_sources() -> list[str]:
    targets = _output_lines("apt-get", "indextargets", "--format", "deb $(REPO_URI) $(RELEASE) main", "Origin: Debian",
                            "Component: main", "Created-By: Packages")
    sources = sorted({line for line in targets if "backports" not in line})
    if not sources:
        raise BuildError("apt has no package lists for Debian. Run `apt-get update`.")
    return sources


def _bootstrap(packages: list[str], output: Path) -> None:
    sources = apt_sources()
    proxies = [line for line in _output_lines("apt-config", "dump")
               if line.startswith("Acquire::http") and "::Proxy" in line]
    subprocess.run(
        ["nice", "mmdebstrap", "--variant=essential", "--include=" + ",".join(packages),
         *(f"--aptopt={line}" for line in proxies), *(f"--dpkgopt={option}" for option in DPKG_OPTIONS),
         f"--customize-hook=upload {shlex.quote(str(HERE / 'configure-base.sh'))} /.quarterdeck-base",
         '--customize-hook=chroot "$1" bash /.quarterdeck-base',
         platform.freedesktop_os_release()["VERSION_CODENAME"], str(output), *sources],
        stdin=subprocess.DEVNULL, stdout=sys.stderr, check=True)


def package_names() -> list[str]:
    lines = (HERE / "packages.txt").read_text().splitlines()
    return [name for line in lines if not line.startswith("#") for name in line.split()]


def archive(cache: Path) -> Path:
    packages = package_names()
    recipe = "\n".join([*packages, *DPKG_OPTIONS, (HERE / "configure-base.sh").read_text()])
    path = cache / f"base-{hashlib.sha256(recipe.encode()).hexdigest()[:16]}.tar"
    if not path.exists():
        cache.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=cache) as scratch:
            _bootstrap(packages, Path(scratch, "base.tar"))
            for outdated in cache.glob("base-*.tar"):
                outdated.unlink()
            Path(scratch, "base.tar").rename(path)
    return path
