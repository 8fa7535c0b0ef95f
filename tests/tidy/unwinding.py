#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks that no file has a try block where the build omits catch blocks. See cmake/QdFastBuild.cmake."""
import os
import re
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tools"))
import compile_commands  # noqa: E402
import lint  # noqa: E402

# The sources are formatted, so this excludes scripts in one-line string literals.
TRY_BLOCK = re.compile(r"^ *try \{$", re.MULTILINE)


def main() -> int:
    commands = compile_commands.load(Path(os.environ["QD_BUILD_DIR"]))
    files = {file for source, command in commands.items() if "-fignore-exceptions" in command.flags
             for file in lint.with_includes(source, command)}
    catching = sorted(file for file in files if TRY_BLOCK.search(file.read_text(encoding="utf-8")))
    for file in catching:
        print(f"{file}: its catch block would never run; add the target that compiles it to QD_CATCHING_TARGETS")
    return 1 if catching else 0


if __name__ == "__main__":
    sys.exit(main())
