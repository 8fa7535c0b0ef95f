# SPDX-License-Identifier: GPL-3.0-or-later
"""The third-party files of an archive. README.md explains how they find each other."""
import hashlib
import os
import re
import shutil
from pathlib import Path

import runtime  # type: ignore[import]
from base import apt_sources  # type: ignore[import]
from unpack import Packages, needed, output, patch  # type: ignore[import]

INSTALLED = Path("/opt/quarterdeck")
LIBRARIES = "lib/bundled"
C_LIBRARY = "lib/glibc"
QT = "lib/*-linux-gnu/qt6/"
NODE_TOOLS = {
    "containernetworking-plugins": "bridge host-local portmap", "curl": "curl", "esbuild": "esbuild", "git": "git",
    "drbd-utils": "drbdadm drbdadm-84 drbdmeta drbdsetup drbdsetup-84", "e2fsprogs": "e2fsck mkfs.ext4 resize2fs",
    "gpgv": "gpgv", "iproute2": "ip ss", "iptables": "xtables-nft-multi", "lego": "lego", "nftables": "nft",
    "openssh-client": "ssh", "rsync": "rsync", "umoci": "umoci", "wireguard-tools": "wg"}
QML_MODULES = ("qtqml qtqml-models qtqml-workerscript qtquick qtquick-controls qtquick-dialogs qtquick-layouts "
               "qtquick-shapes qtquick-templates qtquick-window qt-labs-folderlistmodel").split()
PACKAGES = {
    "node": [*NODE_TOOLS, "ca-certificates"],
    "console": ["esbuild", "qt6-qpa-plugins", "qt6-wayland", "fonts-inter", "fonts-noto-mono", "fonts-droid-fallback",
                "fonts-dejavu-core", *("qml6-module-" + name for name in QML_MODULES)]}
CONSOLE_PLUGINS = ("platforms/libqxcb.so platforms/libqoffscreen.so platforms/libqwayland-generic.so imageformats/* "
                   "platforminputcontexts/* wayland-decoration-client/* wayland-shell-integration/libxdg*").split()
FONTS = "Inter-*.otf NotoSansMono-*.ttf NotoMono-*.ttf DejaVuSans.ttf DejaVuSansMono.ttf DroidSansFallback*.ttf".split()


def link_to_bundle(program: Path, root: Path) -> None:
    """Makes a program that is one directory below `root` use the libraries there."""
    if needed(program):
        loader = next((INSTALLED / file.relative_to(root) for file in root.glob("loader/libc-*/ld-*")), None)
        patch(program, f"$ORIGIN/../{LIBRARIES}" + (f":$ORIGIN/../{C_LIBRARY}" if loader else ""), loader)


class Bundle:
    def __init__(self, root: Path, packages: Packages) -> None:
        self.root, self.packages = root, packages
        self.components: set[str] = set()

    def credit(self, source: Path) -> None:
        owner = self.packages.owners[source.resolve()]
        name, version, _ = owner.split("\t")
        self.components.add(owner)
        shutil.copy(self.packages.find(f"share/doc/{name}/copyright")[0],
                    self.path(f"share/quarterdeck/licenses/{name}_{version.split(':')[-1]}"))

    def path(self, name: str) -> Path:
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        return self.root / name

    def copy(self, source: Path, directory: str) -> Path:
        self.credit(source)
        return Path(shutil.copy(source, self.path(f"{directory}/{source.name}")))

    def add(self, source: Path, directory: str) -> Path:
        """Copies a file with the libraries that it needs."""
        file = self.copy(source, directory)
        libraries = needed(file)
        if libraries and output("patchelf", "--print-rpath", file):
            output("patchelf", "--remove-rpath", file)
        for name in libraries:
            self.add_library(name)
        return file

    def add_library(self, name: str) -> None:
        if not any((self.root / directory / name).exists() for directory in (LIBRARIES, C_LIBRARY)):
            source = self.packages.library(name)
            self.add(source, C_LIBRARY if self.packages.owners[source.resolve()].startswith("libc6\t") else LIBRARIES)

    def add_qt(self, *patterns: str) -> None:
        for file in (file for pattern in patterns for file in self.packages.find(QT + pattern)):
            self.add(file, "lib/qt6/" + str(file.parent).rpartition("/qt6/")[2])

    def add_loader(self, name: str, libraries: list[Path]) -> Path:
        """Returns the loader's path on a node. Its directory is named after its content."""
        files: list[Path] = [self.packages.library("ld-linux-*"), *libraries]
        directory = f"loader/{name}-" + hashlib.sha256(b"".join(map(Path.read_bytes, files))).hexdigest()[:16]
        for file in files:
            self.copy(file, directory)
        return INSTALLED / directory / files[0].name

    def add_unstable_programs(self) -> None:
        # Unstable's lego lacks some DNS providers of stable's, which clusters may use.
        self.path("libexec/lego").rename(self.path("libexec/lego-stable"))
        # runc executes a copy of itself from memory, where $ORIGIN means nothing.
        runc = self.packages.program("runc")
        loader = self.add_loader("runc", self.packages.libraries_of([runc]))
        patch(self.copy(runc, "libexec"), str(loader.parent), loader)
        patch(self.copy(self.packages.program("haproxy"), "libexec"), f"$ORIGIN/../{runtime.LIBRARIES}", loader)
        for name in ("lego", "restic", "skopeo"):
            self.copy(self.packages.program(name), "libexec").chmod(0o644)  # run-tool passes them to their loader
        for library in runtime.libraries(self.packages):
            self.copy(library, runtime.LIBRARIES)
        self.copy(self.packages.find("etc/containers/policy.json")[0], "share/quarterdeck")

    def add_node_files(self) -> None:
        self.add_loader("libc", [])
        programs = [*map(self.packages.program, " ".join(NODE_TOOLS.values()).split()),
                    *self.packages.find("lib/git-core/git-remote-http")]
        for program in programs:
            file = self.add(program, "libexec")
            if needed(file) and ".go.buildinfo" in output("readelf", "--sections", "--wide", file):
                file.chmod(0o644)  # patchelf corrupts some Go programs, so run-tool passes them to the loader
            else:
                link_to_bundle(file, self.root)
        for name in ("iptables", "iptables-save", "iptables-restore", "ip6tables", "ip6tables-save",
                     "ip6tables-restore"):
            os.symlink("xtables-nft-multi", self.path("libexec/" + name))
        os.symlink("git-remote-http", self.path("libexec/git-remote-https"))
        os.symlink("git", self.path("libexec/git-upload-pack"))
        for extension in self.packages.find("lib/*-linux-gnu/xtables/*"):
            self.add(extension, "lib/xtables")
        self.copy(self.packages.find("etc/mke2fs.conf")[0], "share/quarterdeck")
        certificates = self.packages.find("share/ca-certificates/mozilla/*")
        self.credit(certificates[0])
        self.path("share/quarterdeck/ca-certificates.crt").write_bytes(b"\n".join(map(Path.read_bytes, certificates)))

    def add_console_files(self) -> None:
        self.copy(self.packages.library("ld-linux-*"), "bin").rename(self.root / "bin/loader.bin")
        self.add(self.packages.program("esbuild"), "tools")
        self.add_qt("qml/**/*", *("plugins/" + name for name in CONSOLE_PLUGINS))
        for font in (file for name in FONTS for file in self.packages.find("share/fonts/*/*/" + name)):
            self.copy(font, "share/fonts")


def installed_owners(libraries: list[str]) -> list[str]:
    """The packages on this machine that contain these libraries."""
    listing = output("dpkg-query", "--search", *(f"*-linux-gnu/{name}" for name in libraries))
    return re.findall(r"(?m)^([^\s:]+):", listing)  # the other lines describe diversions


def assemble(kind: str, architecture: str, libraries: list[str], scratch: Path) -> Path:
    """Returns a directory in `scratch` with `libraries` and all else that the archive takes from Debian."""
    names = {*installed_owners(libraries), "libsecret-1-0", *PACKAGES[kind]}
    bundle = Bundle(scratch / "bundle", Packages(scratch / "stable", architecture, apt_sources(), names))
    for name in (*libraries, "libsecret-1.so.0", *runtime.LOADED):  # the last are loaded at run time
        bundle.add_library(name)
    bundle.add_qt("plugins/tls/libqopensslbackend.so")
    if kind == "node":
        bundle.add_node_files()
        bundle.packages = runtime.download(scratch / "unstable", architecture)
        bundle.add_unstable_programs()
    else:
        bundle.add_console_files()
    bundle.path("share/quarterdeck/components.tsv").write_text(
        "\n".join(["package\tversion\tsource", *sorted(bundle.components), ""]))
    return bundle.root
