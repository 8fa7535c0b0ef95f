# SPDX-License-Identifier: GPL-3.0-or-later
"""Stand-ins for what hosts need from the Internet: a resolver and Docker Hub. Both listen on the site's gateway."""
import json
import socket
import subprocess
from pathlib import Path

import sample_images
from certificates import Authority
from dns_server import DnsServer
from qdtest import wait_for
from stock_host import GATEWAY, Site

HUB = "registry-1.docker.io"
OUTSIDE_NAME = "outside.example.org"


def _accepts_connections() -> bool:
    with socket.socket() as probe:
        return probe.connect_ex((GATEWAY, 443)) == 0


def start(site: Site) -> str:
    """Serves the sample image as `busybox`. Returns the CA certificate that the hosts must trust."""
    resolver = DnsServer(GATEWAY)
    site.callback(resolver.close)
    resolver.hosts = {HUB: GATEWAY, OUTSIDE_NAME: GATEWAY}
    return start_registry(site, "")


def start_registry(site: Site, address: str) -> str:
    """As start(), without the resolver. An empty `address` means all."""
    directory = site.directory / "hub"
    directory.mkdir()
    authority = Authority(str(directory))
    certificate, key = authority.issue(HUB)
    (directory / "config.yml").write_text(json.dumps({
        "version": "0.1", "http": {"addr": f"{address}:443", "tls": {"certificate": certificate, "key": key}},
        "storage": {"filesystem": {"rootdirectory": str(directory / "data")}}}))
    log = site.enter_context((directory / "log").open("wb"))
    registry = site.enter_context(subprocess.Popen(
        [f"{sample_images.TOOLS}/usr/bin/docker-registry", "serve", directory / "config.yml"], stdout=log, stderr=log))
    site.callback(registry.kill)
    wait_for(_accepts_connections, 20, "the registry listens")
    push(site, sample_images.image(), "busybox:latest")
    return Path(authority.certificate).read_text()


def push(site: Site, image: object, name: str) -> None:
    """Adds one of sample_images' images to the registry."""
    copy(site, f"docker-archive:{sample_images.save(site.directory / 'hub/image.tar', image)}", name)


def copy(site: Site, source: str, name: str) -> None:
    """Adds an image from one of skopeo's local transports."""
    directory = site.directory / "hub"
    path = name if "/" in name else f"library/{name}"
    # The variables keep skopeo's blob cache out of /var/lib/containers.
    subprocess.run(["env", "_CONTAINERS_ROOTLESS_UID=1", f"XDG_DATA_HOME={directory}", f"no_proxy={GATEWAY}", "skopeo",
                    "--insecure-policy", "copy", "--quiet", "--dest-tls-verify=false", source,
                    "--dest-compress-level=1", f"docker://{GATEWAY}/{path}"], check=True)
