# SPDX-License-Identifier: GPL-3.0-or-later
"""Derives clang-tidy's flags for each source file from the compile_commands.json of a unity build.

CMake lists generated unity files instead of the sources they include, and clang-tidy cannot read the precompiled
headers of another compiler or version.
"""
import json
import os
import re
import shlex
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Collection, Iterator, Optional, Sequence

# The version of the presets' compiler, so that it can read the build's precompiled headers.
CLANG_TIDY = "clang-tidy-19"
SOURCE_INCLUDE = re.compile(r'^\s*#\s*include\s*"([^"]+\.(?:cpp|cxx))"', re.MULTILINE)
# Compiler warnings are the build's concern; clang would fail on warning options that only GCC knows.
DROPPED_FLAGS = {"-c", "-MD", "-MMD", "-Werror", "-Winvalid-pch", "-fpch-preprocess", "-fno-pch-timestamp"}
DROPPED_FLAGS_WITH_VALUE = {"-o", "-MF", "-MT", "-include-pch"}


@dataclass(frozen=True)
class Command:
    """How to compile a file: the working directory, and the flags without the compiler, input and output."""

    directory: Path
    flags: tuple[str, ...]
    # The generated file that compiles it together with other sources, if any.
    unit: Optional[Path] = None
    # The header that clang precompiled for it, if any. `flags` include that header as text.
    precompiled: Optional[str] = None

    def without_header_text(self) -> "Command":
        """A faster command that may fail: it loads the precompiled header if there is one, or else omits it."""
        if "-include" not in self.flags:
            return self
        start = self.flags.index("-include")
        load = ("-include-pch", self.precompiled) if self.precompiled else ()
        return replace(self, flags=self.flags[:start] + load + self.flags[start + 2:])

    def clang_tidy(self, program: str, file: Path, *options: str) -> list[str]:
        """The clang-tidy command line for `file`. Run it in `directory`."""
        # Headers too: given `-x c++-header`, clang-tidy discards all flags.
        return [program, "--quiet", *options, str(file), "--", "-x", "c++", *self.flags]


def _without_compiled_header(header: Path, build_dir: Path) -> Path:
    """Copies a precompiled header's text to a directory with no .gch file, which clang would try to load."""
    copy = build_dir / "clang-tidy" / (header.parent.stem + ".h")
    text = header.read_bytes()
    if not copy.exists() or copy.read_bytes() != text:
        copy.parent.mkdir(exist_ok=True)
        copy.write_bytes(text)
    return copy


def _clang_flags(arguments: Sequence[str], file: str, directory: Path, build_dir: Path) -> Iterator[str]:
    words = (word for word in arguments[1:] if word != "-Xclang")
    for word in words:
        if word in DROPPED_FLAGS_WITH_VALUE:
            next(words)
        elif word.endswith("/cmake_pch.hxx"):
            yield str(_without_compiled_header(directory / word, build_dir))
        elif word not in DROPPED_FLAGS and word != file:
            yield word


def _real_sources(file: Path, build_dir: Path) -> Iterator[Path]:
    """Follows generated files, such as unity files and test wrappers, to the sources that they include."""
    if not file.is_relative_to(build_dir):
        yield file
    elif file.is_file():
        for name in SOURCE_INCLUDE.findall(file.read_text(encoding="utf-8", errors="replace")):
            yield from _real_sources(Path(os.path.realpath(file.parent / name)), build_dir)


def unit_text(unit: Path, sources: Collection[Path]) -> str:
    """The text of a generated translation unit, reduced to the paragraphs that do not include some other source."""
    paragraphs = unit.read_text(encoding="utf-8").split("\n\n")
    return "\n\n".join(paragraph for paragraph in paragraphs
                       if all(Path(name) in sources for name in SOURCE_INCLUDE.findall(paragraph))) + "\n"


def load(build_dir: Path) -> dict[Path, Command]:
    """Maps the absolute path of each compiled source file to its command."""
    build_dir = build_dir.resolve()
    commands: dict[Path, Command] = {}
    for entry in json.loads((build_dir / "compile_commands.json").read_text(encoding="utf-8")):
        directory = Path(entry["directory"])
        file = (directory / entry["file"]).resolve()
        sources = list(_real_sources(file, build_dir))
        if sources:
            words = shlex.split(entry["command"])
            flags = tuple(_clang_flags(words, entry["file"], directory, build_dir))
            precompiled = next((word for word in words if word.endswith(".pch") and (directory / word).exists()), None)
            for source in sources:
                commands.setdefault(source, Command(directory, flags, file if len(sources) > 1 else None, precompiled))
    return commands
