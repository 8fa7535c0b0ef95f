# SPDX-License-Identifier: GPL-3.0-or-later
"""The HAProxy, lego, restic and skopeo of the image and the archive. `./qd test --full` downloads them.

    unstable_programs.py SUITE [CASE...]    runs a suite with them first in PATH
"""
import contextlib
import os
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

from qdtest import SOURCE

sys.path.append(f"{SOURCE}/image")
import runtime  # noqa: E402
from unpack import patch  # noqa: E402


@contextlib.contextmanager
def programs() -> Iterator[Path]:
    """A directory with copies that run on this machine. The nodes of a local cluster can see it."""
    usr = runtime.files(Path(SOURCE, "build/image/cache"))
    libraries = usr / runtime.LIBRARIES
    with tempfile.TemporaryDirectory(dir=Path(SOURCE, "build")) as directory:
        for name in ("sbin/haproxy", "bin/lego", "bin/restic", "bin/skopeo"):
            patch(Path(shutil.copy(usr / name, directory)), str(libraries), libraries / runtime.LOADER)
        Path(directory, "lego-stable").symlink_to("/usr/bin/lego")
        yield Path(directory)


if __name__ == "__main__":
    with programs() as path:
        os.environ["PATH"] = f"{path}:{os.environ['PATH']}"
        sys.exit(subprocess.call([sys.executable, "-B", *sys.argv[1:]]))
