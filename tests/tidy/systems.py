#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks that the clients include no system's own header outside shared/os, and have no conditional for a system."""
import re
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
NODE_SOURCE = re.compile("|".join(re.findall(r'^    "(.+)"', (ROOT / "cmake/QdSystems.cmake").read_text(), re.M)))
LIBRARIES = r"(openssl|libssh|qt6keychain|wslay|Qt\w+|private)/|(qqml\w*|simdjson|vterm|yaml|zlib)\.h"
SPECIFIC = re.compile(rf"^#\s*(include <((?!{LIBRARIES}).*\.h|QDBus\w+)>|(el)?if.*(Q_OS_|_WIN32|__linux|__APPLE).*)",
                      re.MULTILINE)
EXCEPTIONS = {
    "shared/base/crc32c.cpp",  # CPU instructions
    "shared/base/effect.h",  # weak symbols
    "shared/formats/tree/tree.h",  # declares a function of struct stat, which all systems have
    # These implement an interface of a layer above shared/os: once for Linux, and once with portable libraries.
    *(f"{name}_{system}.cpp" for system in ("linux", "generic") for name in (
        "console/scripting/host/js_context", "shared/formats/tree/disk", "shared/formats/tree/tar_files")),
}


def client_files() -> list[str]:
    """The clients' sources and headers, for all systems."""
    files = (str(path.relative_to(ROOT)) for top in ("console", "shared") for path in (ROOT / top).rglob("*"))
    return sorted(file for file in files if file.endswith((".cpp", ".h")) and not NODE_SOURCE.match(file))


def main() -> int:
    problems = []
    for file in client_files():
        if file.startswith("shared/os/") or file in EXCEPTIONS:
            continue
        if re.search(r"_(linux|posix|generic|macos|windows)\.", file):
            problems.append(f"{file}: move it to shared/os")
        text = (ROOT / file).read_text(encoding="utf-8")
        problems += [f"{file}: {found[0]}: use shared/os" for found in SPECIFIC.finditer(text)]
        problems += [f"{file}: {header} is only for nodes" for header in re.findall(r'#include "(.+)"', text)
                     if NODE_SOURCE.match(header)]
    print("\n".join(problems))
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
