# SPDX-License-Identifier: GPL-3.0-or-later
"""Optimized programs are hardened. QD_HOSTS_PACKAGES names existing packages to check, of any architecture."""
import os
import subprocess
import tempfile
from pathlib import Path

from qdtest import BUILD, SOURCE, Case, main

PROBE = """#include <cstring>
#include <vector>
int main(int count, char **words)
{
    char buffer[8];
    std::strcpy(buffer, words[1]);
    return std::vector<int>(1)[std::strlen(buffer) + count - 2];
}
"""


def output(*command: str | Path) -> str:
    return subprocess.check_output(command, text=True, env={**os.environ, "LC_ALL": "C", "QD_DEB_COMPRESSION": "zstd"})


class HardeningCase(Case):
    def setUp(self) -> None:
        super().setUp()
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def assert_hardened(self, program: Path) -> str:
        """Returns the description of the program."""
        elf = output("readelf", "--wide", "--program-headers", "--dynamic", "--dyn-syms", program)
        patterns = ["file type is DYN", "GNU_RELRO", r"GNU_STACK.* RW ", r"\(FLAGS.*NOW"]
        if "(NEEDED)" in elf:  # a static program imports nothing
            patterns.append("__stack_chk_fail")
        for pattern in patterns:
            self.assertRegex(elf, pattern, program.name)
        return elf


class Flags(HardeningCase):
    def test_a_release_build_stops_overflows(self) -> None:
        (self.root / "probe.cpp").write_text(PROBE)
        (self.root / "CMakeLists.txt").write_text(
            f"cmake_minimum_required(VERSION 3.25)\nproject(Probe CXX)\ninclude({SOURCE}/cmake/QdCompiler.cmake)\n"
            "set(CMAKE_AUTOMOC OFF)\nadd_executable(probe probe.cpp)\n")
        output("cmake", "-S", self.root, "-B", self.root, "-GNinja", "-DCMAKE_BUILD_TYPE=Release", "-DQD_WERROR=ON",
               "-DCMAKE_CXX_COMPILER=clang++-19")
        output("cmake", "--build", self.root)
        probe = self.root / "bin/probe"
        self.assert_hardened(probe)
        output(probe, "")
        for word, message in (("far too long", "buffer overflow detected"), ("x", "Assertion")):
            self.assertIn(message, subprocess.run([probe, word], capture_output=True, text=True, cwd=self.root).stderr)


class Packages(HardeningCase):
    def test_every_program(self) -> None:
        packages = Path(os.environ.get("QD_HOSTS_PACKAGES") or self.root)
        if packages == self.root:
            output(f"{SOURCE}/packaging/build.sh", BUILD, packages)
        for package in packages.glob("*.deb"):
            output("dpkg-deb", "--extract", package, self.root / package.stem)
        programs = {path: self.assert_hardened(path) for path in self.root.glob("*/usr/**/*")
                    if path.is_file() and not path.is_symlink() and path.read_bytes().startswith(b"\x7fELF")}
        # A small program may have no call that can be checked.
        agents = [elf for path, elf in programs.items() if path.name == "quarterdeckd"]
        self.assertTrue(agents)
        for elf in agents:
            self.assertRegex(elf, r" __\w+_chk@")
            self.assertIn("__glibcxx_assert_fail", elf)


if __name__ == "__main__":
    main()
