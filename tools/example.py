#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Starts or removes a load-balancer example from resources/examples in a local cluster."""
import argparse
import json
import re
import subprocess
import sys
import tempfile
import time
import urllib.request
from pathlib import Path
from typing import Optional, Sequence

from sample_image import Entry, Image, busybox_layer, configuration, docker_archive, tar

ROOT = Path(__file__).resolve().parent.parent
TOOLS = ROOT / "build" / "node-tools"
IMAGE = "example/nginx:latest"
NGINX_CONF = b'events {}\nhttp { access_log off; server { listen 80; return 200 "Hello from $hostname\\n"; } }\n'
# The port that each example serves, and the instances of its templates.
EXAMPLES = {"nginx": (80, (8080, 8081, 8082)), "vulcand": (8181, (8090, 8091, 8092))}
START_SECONDS = 240


def nginx_image() -> bytes:
    """Debian's nginx and its libraries on busybox, laid out as Docker Hub's image `nginx`."""
    nginx = TOOLS / "usr/sbin/nginx"
    needed = subprocess.run(["ldd", nginx], capture_output=True, text=True, check=True).stdout
    if "not found" in needed:
        raise OSError(f"nginx lacks a library:\n{needed}")
    files = {"usr/sbin/nginx": nginx, **{path[1:]: Path(path) for path in re.findall(r"(/\S+) \(0x", needed)}}
    layers = [busybox_layer(TOOLS / "bin/busybox"), tar([
        *(Entry(name, source.read_bytes(), 0o755) for name, source in files.items()),
        *(Entry(f"{directory}/.keep") for directory in ("var/lib/nginx", "var/log/nginx")),
        Entry("etc/nginx/nginx.conf", NGINX_CONF)])]
    config = {"Cmd": ["nginx", "-g", "daemon off;"], "StopSignal": "SIGQUIT"}
    return docker_archive([Image([IMAGE], configuration(layers, config), layers)])


def unit_names(name: str) -> list[str]:
    names = []
    for path in sorted((ROOT / "resources/examples" / name).glob("*.service")):
        instances = EXAMPLES[name][1] if "@" in path.name else ("",)
        names += [path.name.replace("@", f"@{instance}") for instance in instances]
    return names


def serving_url(addresses: Sequence[str], port: int) -> Optional[str]:
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    for address in addresses:
        try:
            with opener.open(f"http://{address}:{port}/", timeout=3) as response:
                if response.read().startswith(b"Hello from"):
                    return str(response.url)
        except OSError:
            continue
    return None


def run(qdctl: Sequence[str], name: str, remove: bool, only_url: bool) -> int:
    def ctl(*words: str) -> str:
        return subprocess.run([*qdctl, *words], stdout=subprocess.PIPE, text=True, check=True).stdout

    files = sorted((ROOT / "resources/examples" / name).glob("*.service"))
    if remove:
        ours = {*unit_names(name), *(path.name for path in files)}
        present = [unit["name"] for unit in json.loads(ctl("unit", "list", "--json"))["items"] if unit["name"] in ours]
        if present:
            ctl("unit", "destroy", *present)
        return 0
    if not only_url and IMAGE not in ctl("image", "list", "--json"):
        with tempfile.NamedTemporaryFile(suffix=".tar") as archive:
            Path(archive.name).write_bytes(nginx_image())
            ctl("image", "import", "--quiet", archive.name)
    if not only_url:
        ctl("unit", "submit", *map(str, files))
        ctl("unit", "start", "--no-wait", *unit_names(name))
    addresses = [node["address"] for node in json.loads(ctl("node", "list", "--json"))["items"]]
    deadline = time.monotonic() + START_SECONDS
    while not (url := serving_url(addresses, EXAMPLES[name][0])):
        if time.monotonic() > deadline:
            print(f"The example did not respond within {START_SECONDS} s; see ./qd ctl unit list", file=sys.stderr)
            return 1
        time.sleep(0.5)
    print(url)
    if name == "nginx":
        print("This is the address of nginx's node. If nginx moves, ./qd example nginx --url prints the new one.",
              file=sys.stderr)
    return 0


def main() -> int:
    parser = argparse.ArgumentParser(prog="./qd example", description=__doc__)
    parser.add_argument("name", choices=EXAMPLES)
    parser.add_argument("--remove", action="store_true", help="destroy the example's units")
    parser.add_argument("--url", action="store_true", help="only print the URL that responds now")
    parser.add_argument("--qdctl", required=True, help=argparse.SUPPRESS)
    parser.add_argument("--dir", required=True, help="the cluster's directory")
    options = parser.parse_args()
    try:
        return run([options.qdctl, "--config", f"{options.dir}/console", "--profile", "local"], options.name,
                   options.remove, options.url)
    except subprocess.CalledProcessError as error:  # the program has printed the cause
        return error.returncode
    except OSError as error:
        print(f"Cannot start the example: {error}", file=sys.stderr)
        return 1


if __name__ == "__main__":
    sys.exit(main())
