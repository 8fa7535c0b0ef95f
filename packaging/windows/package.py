#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes the zip and the installer for Windows, with the node's archives from OUT_DIR. See README.md."""
import argparse
import os
import shutil
import subprocess
import sys
import tempfile
import zipfile
from pathlib import Path, PureWindowsPath

import libraries
import sources
from dependencies import PACKAGES, PREFIX
from roots import HERE, REPOSITORY, TARGET, enter, root

sys.path.append(str(REPOSITORY / "image"))
from unpack import FIELDS, output  # type: ignore[import]  # noqa: E402

IS_FAST = bool(os.environ.get("QD_ARCHIVE_FAST"))
# Debian's binary packages of which the result has parts, by the root that they are installed in.
READY_MADE = {
    "mingw": "gcc-mingw-w64-base mingw-w64-common libz-mingw-w64 libexpected-dev nsis-common",
    "go": "golang-1.24-src golang-golang-x-sys-dev",
    "": "fonts-inter fonts-noto-mono",
}
FONTS = ("opentype/inter/Inter-*.otf", "truetype/noto/NotoSansMono-*.ttf")


def add_programs(tree: Path, build: Path, inside: list[str]) -> None:
    for component in ("console", "cli"):
        output(*inside, "cmake", "--install", build, "--prefix", tree, "--component", component)
    for name in ("plugins", "qml"):
        shutil.copytree(PREFIX / name, tree / "lib/qt6" / name, ignore=shutil.ignore_patterns("*.qmltypes"))
    (tree / "bin/qt.conf").write_text("[Paths]\nPrefix=../lib/qt6\n")
    libraries.add_imported(tree)
    output(*inside, f"{TARGET}-strip", *tree.rglob("*.exe"), *tree.rglob("*.dll"))
    (tree / "tools").mkdir()
    shutil.copy(PREFIX / "bin/esbuild.exe", tree / "tools")
    (tree / "share/quarterdeck/fonts").mkdir()
    for pattern in FONTS:
        for font in Path("/usr/share/fonts").glob(pattern):
            shutil.copy(font, tree / "share/quarterdeck/fonts")


def add_licenses(tree: Path) -> None:
    shutil.copy(REPOSITORY / "LICENSE", tree / "LICENSE.txt")
    licenses = shutil.copytree(PREFIX / "licenses", tree / "share/quarterdeck/licenses")
    shutil.copytree("/usr/share/common-licenses", licenses / "common-licenses")
    rows = []
    for package in PACKAGES:
        version = sources.description(package).stem.partition("_")[2]
        rows.append(FIELDS.replace("source:", "").replace("${Package}", package).replace("${Version}", version))
    for name, packages in READY_MADE.items():
        top = root(name) if name else Path("/")
        for package in packages.split():
            shutil.copy(top / "usr/share/doc" / package / "copyright", licenses / package)
            rows.append(output("dpkg-query", f"--root={top}", "--show", f"--showformat={FIELDS}", package))
    (licenses.parent / "components.tsv").write_text("\n".join(sorted(rows)) + "\n")


def write_installer(tree: Path, installer: Path, version: str, build: Path, inside: list[str]) -> None:
    removals = tree.parent / "removals.nsh"
    removals.write_text("".join(
        f'{"RMDir" if path.is_dir() else "Delete"} "$INSTDIR\\{PureWindowsPath(path.relative_to(tree))}"\n'
        for path in sorted(tree.rglob("*"), reverse=True)))
    values = {"VERSION": version, "TREE": tree, "ICON": build / "quarterdeck.ico", "REMOVALS": removals,
              "COMPRESSOR": "zlib" if IS_FAST else "lzma", "OUTPUT": installer}
    subprocess.run([*inside, "makensis", "-V2", "-WX", *(f"-D{name}={value}" for name, value in values.items()),
                    HERE / "installer.nsi"], check=True)


def write_zip(tree: Path, archive: Path) -> None:
    with zipfile.ZipFile(archive, "w", compresslevel=1 if IS_FAST else 9, strict_timestamps=False) as out:
        for path in sorted(tree.rglob("*")):
            method = zipfile.ZIP_STORED if path.suffix == ".gz" else zipfile.ZIP_DEFLATED
            out.write(path, path.relative_to(tree.parent), method)


def write_packages(build: Path, out: Path, version: str, scratch: Path) -> None:
    archives = list(out.glob(f"quarterdeck-node_{version}_*"))
    if not archives:
        sys.exit(f"{out} has no node archive of version {version}. Run ./qd package --os windows")
    tree = scratch / "quarterdeck-console"
    inside = enter("mingw", scratch, [build])
    add_programs(tree, build, inside)
    add_licenses(tree)
    (tree / "share/quarterdeck/nodes").mkdir()
    for file in (out / "quarterdeck.gpg", *archives):
        shutil.copy(file, tree / "share/quarterdeck/nodes")

    archive, installer = (scratch / f"{tree.name}_{version}_windows-amd64{end}" for end in (".zip", "-setup.exe"))
    write_zip(tree, archive)
    write_installer(tree, installer, version, build, inside)
    for earlier in out.glob(f"{tree.name}_*_windows-*"):
        earlier.unlink()
    for file in (archive, installer):
        print(file.rename(out / file.name))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", metavar="BUILD_DIR", type=Path)
    parser.add_argument("out", metavar="OUT_DIR", type=Path)
    parser.add_argument("version", metavar="VERSION", help="as packaging/version.sh prints it")
    options = parser.parse_args()
    os.umask(0o022)
    with tempfile.TemporaryDirectory(dir=options.out.resolve()) as scratch:
        write_packages(options.build.resolve(), options.out, options.version, Path(scratch))


if __name__ == "__main__":
    try:
        main()
    except (OSError, subprocess.CalledProcessError) as error:
        sys.exit(f"Cannot build the packages for Windows: {error}")
