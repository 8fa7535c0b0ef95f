#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds a small container image from a static busybox, in the format of `docker save`.

The same busybox and name always give the same bytes.
"""
import argparse
import hashlib
import io
import json
import os
import platform
import subprocess
import sys
import tarfile
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Iterable, Mapping, Optional, Sequence

DEFAULT_BUSYBOX = Path(__file__).resolve().parent.parent / "build" / "node-tools" / "bin" / "busybox"
DEFAULT_NAME = "busybox:latest"
CREATED = "2023-06-10T00:00:00Z"
CREATED_SECONDS = 1686355200
ARCHITECTURES = {"x86_64": "amd64", "aarch64": "arm64", "armv7l": "arm", "i686": "386"}
DIRECTORIES = ("bin", "dev", "etc", "home", "proc", "root", "run", "sys", "usr", "usr/bin", "var", "var/www")
PASSWD = b"root:x:0:0:root:/root:/bin/sh\nnobody:x:65534:65534:nobody:/home:/bin/false\n"
GROUP = b"root:x:0:\nnogroup:x:65534:\n"


@dataclass(frozen=True)
class Entry:
    """A member of a tar archive."""
    name: str
    data: bytes = b""
    mode: int = 0o644
    kind: bytes = tarfile.REGTYPE
    target: str = ""
    owner: int = 0


def tar(entries: Iterable[Entry]) -> bytes:
    output = io.BytesIO()
    with tarfile.open(fileobj=output, mode="w", format=tarfile.PAX_FORMAT) as archive:
        for entry in entries:
            info = tarfile.TarInfo(entry.name)
            info.type, info.mode, info.linkname = entry.kind, entry.mode, entry.target
            info.size, info.mtime = len(entry.data), CREATED_SECONDS
            info.uid = info.gid = entry.owner
            archive.addfile(info, io.BytesIO(entry.data))
    return output.getvalue()


def busybox_layer(busybox: Path) -> bytes:
    applets = subprocess.run([busybox, "--list"], capture_output=True, text=True, check=True).stdout.split()
    return tar([
        *(Entry(name, mode=0o755, kind=tarfile.DIRTYPE) for name in DIRECTORIES),
        Entry("tmp", mode=0o1777, kind=tarfile.DIRTYPE),
        Entry("etc/passwd", PASSWD),
        Entry("etc/group", GROUP),
        Entry("bin/busybox", busybox.read_bytes(), 0o755),
        *(Entry(f"bin/{name}", mode=0o777, kind=tarfile.SYMTYPE, target="busybox")
          for name in sorted(applets) if name != "busybox"),
        Entry("usr/bin/env", mode=0o777, kind=tarfile.SYMTYPE, target="../../bin/busybox"),
    ])


def sha256(data: bytes) -> str:
    return hashlib.sha256(data).hexdigest()


def configuration(layers: Sequence[bytes], config: Optional[Mapping[str, Any]] = None) -> bytes:
    """The image configuration for uncompressed `layers`. `config` overrides fields such as Cmd and Env."""
    machine = platform.machine()
    return json.dumps({
        "architecture": ARCHITECTURES.get(machine, machine),
        "os": "linux",
        "created": CREATED,
        "config": {"Env": ["PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"], "Cmd": ["sh"],
                   **(config or {})},
        "rootfs": {"type": "layers", "diff_ids": [f"sha256:{sha256(layer)}" for layer in layers]},
        "history": [{"created": CREATED, "created_by": "sample_image.py"} for _ in layers],
    }, sort_keys=True).encode()


@dataclass(frozen=True)
class Image:
    names: Sequence[str]
    config: bytes
    layers: Sequence[bytes]

    @property
    def digest(self) -> str:
        """The image ID."""
        return f"sha256:{sha256(self.config)}"


def with_tag(name: str) -> str:
    return name if ":" in name.rsplit("/", 1)[-1] else f"{name}:latest"


def docker_archive(images: Iterable[Image]) -> bytes:
    files = {}
    manifest = []
    for image in images:
        config = f"{sha256(image.config)}.json"
        layers = [f"{sha256(layer)}.tar" for layer in image.layers]
        files.update({config: image.config, **dict(zip(layers, image.layers))})
        manifest.append({"Config": config, "RepoTags": [with_tag(name) for name in image.names], "Layers": layers})
    files["manifest.json"] = json.dumps(manifest).encode()
    return tar(Entry(name, data) for name, data in files.items())


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("output", type=Path, metavar="OUTPUT.tar")
    parser.add_argument("--name", default=DEFAULT_NAME, help="the image's name (default: %(default)s)")
    parser.add_argument("--busybox", type=Path, default=DEFAULT_BUSYBOX, help="a statically linked busybox")
    arguments = parser.parse_args()
    partial = Path(f"{arguments.output}.{os.getpid()}.part")
    try:
        layers = [busybox_layer(arguments.busybox.resolve())]
        partial.write_bytes(docker_archive([Image([arguments.name], configuration(layers), layers)]))
        partial.replace(arguments.output)
    except (OSError, subprocess.CalledProcessError) as error:
        partial.unlink(missing_ok=True)
        print(f"Cannot build the sample image {arguments.output}: {error}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
