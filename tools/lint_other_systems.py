#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs clang-tidy on the sources that the Linux build leaves out, with MinGW's headers and lint.py's rules and cache.

Exit status: 0 clean, 1 findings, 2 the linter could not run.
"""
import argparse
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

import lint
from check_macos import ROOT, library_options
from compile_commands import CLANG_TIDY, Command

sys.path.append(str(ROOT / "tests/support"))
import debian_root  # type: ignore[import]  # noqa: E402

TARGET = "x86_64-w64-mingw32"
PACKAGES = ("mingw-w64-common", "g++-mingw-w64-x86-64-posix", "libquickjs")
DEFINITIONS = 'NOMINMAX WIN32_LEAN_AND_MEAN UNICODE _WIN32_WINNT=0x0A00 QT_NO_KEYWORDS QD_VERSION="0"'.split()


def header_options() -> list[str]:
    """Unpacks the packages once. They are Debian 13's, as in the build for Windows."""
    with debian_root.locked("trixie-lint-headers") as top:
        if not top.exists():
            with tempfile.TemporaryDirectory(dir=top.parent) as scratch:
                for package in debian_root.download(PACKAGES, "trixie"):
                    subprocess.run(["dpkg-deb", "--extract", package, f"{scratch}/new"], check=True)
                Path(scratch, "new").rename(top)
        libraries = library_options(top)
    standard, = top.glob(f"usr/lib/gcc/{TARGET}/*/include/c++")
    directories = (standard, standard / TARGET, standard / "backward", top / "usr/include/quickjs")
    return [*libraries, *(f"-isystem{each}" for each in directories), f"-idirafter{top}/usr/share/mingw-w64/include"]


def jobs(build: Path, headers: list[str]) -> Iterator[lint.Job]:
    command = Command(ROOT, (f"--target={TARGET}", "-std=c++20", "-nostdlibinc", f"-I{ROOT}", *headers,
                             *(f"-D{name}" for name in DEFINITIONS)))
    config = ROOT / ".clang-tidy"
    options = [f"--config-file={config}", "--header-filter=.*"]
    if (build / lint.PLUGIN).exists():
        options += [f"--load={build / lint.PLUGIN}", "--checks=quarterdeck-skip-system-headers"]
    files = [file for top in ("shared", "console", "tests") for file in sorted((ROOT / top).rglob("*"))
             if file.stem.endswith(lint.OTHER_SYSTEMS)]
    sources = [file for file in files if file.suffix == ".cpp"]
    unit = build / "other_systems.cxx"
    unit.write_text("\n\n".join(f'#include "{file}"' for file in sources))
    for file in sources:
        inputs = lint.with_includes(file, command)
        # Those for macOS use only Qt, but define the same functions as those for Windows.
        yield lint.Job(command.clang_tidy(lint.find_tool(CLANG_TIDY), file, *options), ROOT, [config, *inputs],
                       frozenset(inputs.intersection(files)), source=file,
                       unit=None if file.stem.endswith("_macos") else unit)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build-dir", type=Path, default=Path("build/dev"), help="a finished build (build/dev)")
    build = parser.parse_args().build_dir.resolve()
    try:
        ran, cached, failed = lint.run_all(jobs(build, header_options()), lint.Cache(ROOT, build), 1)
    except (lint.SetupError, subprocess.CalledProcessError) as error:
        print(f"lint: {error}", file=sys.stderr)
        return 2
    print(f"lint: other systems: {ran} checks run, {cached} cached, {failed} with findings")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
