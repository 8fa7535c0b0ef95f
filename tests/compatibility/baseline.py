# SPDX-License-Identifier: GPL-3.0-or-later
"""The programs of commit bd92175 (docs/compatibility.md)."""
import os
import sys
from pathlib import Path

from qdtest import SOURCE

sys.path.append(f"{SOURCE}/tools")
import released_builds  # noqa: E402


def old_program(name):
    """The path of that commit's program `name`. QD_OLD_NAME names an existing binary instead."""
    variable = f"QD_OLD_{name.upper()}"
    if os.environ.get(variable):
        return Path(os.environ[variable]).resolve(strict=True)
    return released_builds.require("bd92175") / "bin" / name
