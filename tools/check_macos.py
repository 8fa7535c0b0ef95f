#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks the syntax of the clients' sources for macOS, with zig's system headers and Debian's libraries' headers."""
import argparse
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
sys.path += [str(ROOT / "cmake"), str(ROOT / "tests/tidy")]
import systems  # type: ignore[import]  # noqa: E402
import unity_groups  # type: ignore[import]  # noqa: E402

# Debian 12 has no headers of QuickJS.
SKIPPED = re.compile(r"_(linux|windows)\.cpp$|js_context_generic")
LIBRARIES = "libssh openssl qt6keychain simdjson.h tl vterm.h vterm_keycodes.h wslay yaml.h zconf.h zlib.h".split()
BATCH_SIZE = 250  # each batch parses Qt's headers again


def library_options(scratch: Path) -> list[str]:
    """Makes the libraries' headers visible, but not those of Linux beside them."""
    qt = next(Path("/usr/include").glob("*/qt6"))
    directories = [qt, *sorted(qt.iterdir())]
    for original in (Path("/usr/include"), qt.parent):
        links = scratch / original.name
        links.mkdir(exist_ok=True)
        for name in LIBRARIES:
            if not (links / name).is_symlink():
                (links / name).symlink_to(original / name)
        directories.append(links)
    return [f"-isystem{directory}" for directory in directories]


def names_in(file: str) -> unity_groups.Source:
    """The names that could clash in a batch, which here spans several programs."""
    text = (ROOT / file).read_text(encoding="utf-8")
    source = unity_groups.parse(text)
    if re.search(r"^int main\b", text, re.MULTILINE):
        return source._replace(declared=source.declared | {"main"}, namespace="")
    return source


def errors_in(files: list[str], compiler: list[str], scratch: Path) -> list[str]:
    for file in files:
        (scratch / "include" / f"{Path(file).stem}.moc").touch()  # in place of moc's output
    batch = scratch / "batch.cpp"
    batch.write_text("".join(f'#include "{file}"\n' for file in files))
    ran = subprocess.run([*compiler, str(batch)], cwd=ROOT, capture_output=True, text=True)
    errors = [line for line in ran.stderr.splitlines() if "error" in line]
    return errors or [ran.stderr] if ran.returncode else []


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--zig", default="zig", help="the program (default: zig in PATH)")
    parser.add_argument("paths", nargs="*", default=[""], help="only the sources below these paths of the repository")
    arguments = parser.parse_args()
    files = [file for file in systems.client_files()
             if file.endswith(".cpp") and file.startswith(tuple(arguments.paths)) and not SKIPPED.search(file)]
    if not files or not shutil.which(arguments.zig):
        parser.error("cannot find zig; see docs/contributing.md" if files else "no source matches")
    numbers = unity_groups.assign_batches(list(map(names_in, files)), BATCH_SIZE)
    failures = 0
    with tempfile.TemporaryDirectory() as name:
        scratch = Path(name)
        # With -E, zig expects no object file.
        compiler = [arguments.zig, "c++", "-target", "aarch64-macos", "-std=c++20", "-E", "-Xclang", "-fsyntax-only",
                    "-w", "-ferror-limit=0", "-I.", "-DQT_NO_KEYWORDS", '-DQD_VERSION="0"', *library_options(scratch)]
        for number in sorted(set(numbers)):
            batch = [file for file, its in zip(files, numbers) if its == number]
            errors = errors_in(batch, compiler, scratch)
            # Libraries may clash that the build never joins, so the sources with errors get a batch of their own.
            suspects = [file for file in batch if any(file in error for error in errors)]
            if errors and len(suspects) < len(batch) and all(".cpp:" in error for error in errors[:-1]):
                errors = errors_in(suspects or batch, compiler, scratch)
            print(*errors, f"{len(batch)} sources {'FAILED' if errors else 'passed'}", sep="\n", flush=True)
            failures += bool(errors)
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
