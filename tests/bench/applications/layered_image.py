# SPDX-License-Identifier: GPL-3.0-or-later
"""Debian with nginx, PHP, WordPress and PostgreSQL, one layer for each. It is built once, and cached."""
import gzip
import json
import shutil
from pathlib import Path

import debian_root
from sample_images import MANIFEST_TYPE, descriptor, from_layers, sha256

PACKAGES = ("nginx-light curl", "apache2 libapache2-mod-php", "wordpress wordpress-theme-twentytwentyone", "postgresql")
INSTALL = 'chroot "$1" apt-get -qq -o Dpkg::Options::=--force-unsafe-io install --no-install-recommends {} >/dev/null'
# As in a Dockerfile's RUN, a layer has what changed since the one below, with the parent directories.
SAVE_LAYER = r"""cd "$1" && mkdir -p layers && find . -xdev -mindepth 1 \
    \( -path ./layers -o -path './dev/*' -o -path './var/cache/apt/*' -o -path './var/lib/apt/lists/*' \) -prune \
    -o {changed} -print | sed -n ':up; p; s,/[^/]*$,,; /\//b up' | LC_ALL=C sort -u |
    tar --create --numeric-owner --no-recursion --verbatim-files-from --files-from=- --file=layers/{number}.tar"""


def build_layers() -> list[bytes]:
    hooks = [SAVE_LAYER.format(changed="", number=0)]
    for below, packages in enumerate(PACKAGES):
        hooks += [INSTALL.format(packages), SAVE_LAYER.format(changed=f"-cnewer layers/{below}.tar", number=below + 1)]
    root = debian_root.bootstrap("image-layered", debian_root.OWN_RELEASE, "ca-certificates", hooks=hooks)
    layers = [path.read_bytes() for path in sorted(root.glob("layers/*.tar"))]
    shutil.rmtree(root)
    return layers


def layout() -> Path:
    """An OCI image layout, compressed at Docker's level."""
    with debian_root.locked("image-layered.oci") as path:
        def add(media_type: str, blob: bytes) -> dict[str, object]:
            (path / "blobs/sha256" / sha256(blob)).write_bytes(blob)
            return descriptor(media_type, blob)

        if not (path / "index.json").exists():
            (path / "blobs/sha256").mkdir(parents=True, exist_ok=True)
            image = from_layers(None, build_layers())
            manifest = {"schemaVersion": 2, "mediaType": MANIFEST_TYPE,
                        "config": add("application/vnd.oci.image.config.v1+json", image.config),
                        "layers": [add("application/vnd.oci.image.layer.v1.tar+gzip", gzip.compress(layer, 6))
                                   for layer in image.layers]}
            (path / "oci-layout").write_text('{"imageLayoutVersion": "1.0.0"}')
            (path / "index.json").write_text(json.dumps(
                {"schemaVersion": 2, "manifests": [add(MANIFEST_TYPE, json.dumps(manifest).encode())]}))
        return path
