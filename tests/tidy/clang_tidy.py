#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""clang-tidy over the tree, or over the files that are named. `./qd check` runs it.

tools/compile_commands.py derives each file's flags from the unity build.
"""
import os
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

SOURCE = os.environ.get("QD_SOURCE_DIR", os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__)))))
BUILD = os.environ.get("QD_BUILD_DIR", os.path.join(SOURCE, "build", "dev"))

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tools"))
import compile_commands


def check(path, command):
    """What clang-tidy says of a file; empty when it is clean."""
    run = subprocess.run(command.clang_tidy(compile_commands.CLANG_TIDY, Path(SOURCE, path)), cwd=command.directory,
                         capture_output=True, text=True, check=False)
    return run.stdout + (run.stderr if "error:" in run.stderr else "") if run.returncode else ""


def main():
    compiled = {os.path.relpath(path, os.path.realpath(SOURCE)): command
                for path, command in compile_commands.load(Path(BUILD)).items()}
    listed = subprocess.run(["git", "ls-files", "shared/*.cpp", "agent/*.cpp", "console/*.cpp"], cwd=SOURCE,
                            capture_output=True, text=True, check=True).stdout.split()
    files = sys.argv[1:] or [path for path in listed if path in compiled]
    unknown = [path for path in files if os.path.normpath(path) not in compiled]
    if unknown:
        sys.exit(f"clang-tidy: not compiled in {BUILD}: {' '.join(unknown)}")
    bad = 0
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        for number, said in enumerate(pool.map(check, files, [compiled[os.path.normpath(f)] for f in files]), 1):
            if said:
                bad += 1
                print(said, flush=True)
            if sys.stderr.isatty():
                print(f"\r{number} of {len(files)} files", end="", file=sys.stderr)
    print(f"clang-tidy: {len(files)} files, {bad} with findings")
    return 1 if bad else 0


if __name__ == "__main__":
    sys.exit(main())
