# SPDX-License-Identifier: GPL-3.0-or-later
"""A smaller copy of ICU's data library, which Qt links. A node's programs use only English and Unicode."""
import re
import subprocess
from pathlib import Path

from system import LIBRARIES, Base

# Legacy character sets, text segmentation, transliteration and the locales of other languages.
UNUSED = re.compile(r".*\.cnv|(brkitr|translit)/.*|(\w+/)?(?!(en|en_US|en_US_POSIX|res_index)\.)[a-z]{2,3}(_\w+)?\.res")


def add_reduced_data(debian: Base, usr: Path, scratch: Path) -> None:
    [name] = [name for name in debian.members if re.fullmatch(rf"{LIBRARIES}/libicudata\.so\.\d+\.\d+", name)]
    major = name.split(".")[-2]
    data = f"icudt{major}l.dat"
    library = usr / name.removeprefix("usr/")
    for directory in (scratch, library.parent):
        directory.mkdir(parents=True, exist_ok=True)

    def run(*command: str) -> str:
        return subprocess.check_output(command, cwd=scratch, text=True)

    (scratch / "original.so").write_bytes(debian.read(name))
    run("objcopy", "--output-target=binary", "--only-section=.rodata", "original.so", data)
    (scratch / "unused.txt").write_text("\n".join(filter(UNUSED.fullmatch, run("icupkg", "--list", data).split())))
    run("icupkg", "--ignore-deps", "--remove", "unused.txt", data)
    run("genccode", "--assembly", "gcc", "--entrypoint", f"icudt{major}", "--filename", "data", data)
    run("clang-19", "-shared", "-nostdlib", "-s", f"-Wl,-soname,libicudata.so.{major}", "-o", str(library), "data.S")
