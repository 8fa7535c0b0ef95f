# SPDX-License-Identifier: GPL-3.0-or-later
"""Image layers with real programs, from conda-forge's packages."""
import io
import os
import re
import subprocess
import tarfile
from pathlib import Path

from qdtest import SOURCE

# The packages have this path compiled in, so the images use it too.
APPS = Path(SOURCE, "build", "kube-apps")


def layer_of(programs, data=(), root=APPS):
    """The files that match these patterns, and the libraries that `programs` need."""
    paths = [path for pattern in programs for path in root.glob(pattern)]
    if not paths:
        raise FileNotFoundError(f"{root} is missing; run ./qd test --full")
    if (root / "bin/postgres").exists() and bytes(root) not in (root / "bin/pg_config").read_bytes():
        raise RuntimeError(f"{root} was installed at another path; delete it and run ./qd deps --full")
    # ldd lists nothing for a Go program, although that needs the loader.
    listing = subprocess.run(["ldd", "/bin/true", *paths], capture_output=True, text=True).stdout
    libraries = re.findall(r"(/\S+) \(0x", listing)
    output = io.BytesIO()
    with tarfile.open(fileobj=output, mode="w", dereference=True) as archive:
        for path in {os.path.normpath(each) for each in [*paths, *libraries, *(root / each for each in data)]}:
            archive.add(path)
    return output.getvalue()


def postgresql_layer():
    programs = ["bin/postgres", "bin/initdb", "bin/psql", "bin/pg_basebackup", "lib/plpgsql.so", "lib/dict_snowball.so"]
    return layer_of(programs, [each for each in APPS.glob("share/*") if each.name not in ("doc", "man", "terminfo")])
