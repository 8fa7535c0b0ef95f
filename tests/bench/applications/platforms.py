# SPDX-License-Identifier: GPL-3.0-or-later
"""Two stock hosts that run the same Compose file: one with Quarterdeck, and one with Docker, Compose and Traefik."""
import contextlib
import json
import re
import shutil
from collections.abc import Iterator, Sequence
from pathlib import Path

import archives
from qdtest import SOURCE, wait_for
from stock_host import Host

IMAGE = "stack:1"
DOMAIN = "site.example.com"
TOOLS = Path(SOURCE, "build/bench-tools/bin")
SERVER = ("daemon off; user www-data; events {} http { access_log off; sendfile on; keepalive_requests 1000000; "
          "server { listen 80; root /srv; location = /health { access_log /srv/checks; return 200; } } }")
# The file "process" differs after each start.
START = (f"cd /srv; echo '{SERVER}' >nginx.conf; truncate -s 1K small; truncate -s 1M large; "
         "cat /proc/sys/kernel/random/uuid >process; exec nginx -c /srv/nginx.conf")
LABELS = {"traefik.enable": "true", "traefik.http.routers.site.rule": f"Host(`{DOMAIN}`)",
          "traefik.http.routers.site.tls": "true", "traefik.http.services.site.loadbalancer.server.port": "80"}
HEALTH_CHECK = {"test": ["CMD", "curl", "-fsS", "http://127.0.0.1/health"], "interval": "10s"}
DOCKER_EXTRAS = ("ca-certificates", "pigz")  # Docker pulls faster with pigz
BARE_PORT = 8443
BARE_PROXY = """defaults
  mode http
  timeout connect 2s
  timeout client 75s
  timeout server 75s
listen site
  bind :{port} ssl alpn h2,http/1.1 {certificates}
  server pod {pod}
"""
WORKLOAD_PROGRAMS = ("nginx", "curl")


class Platform:
    PROGRAM = ""
    HEALTHY = ""  # in the output of compose ps

    def __init__(self, host: Host, ca: str) -> None:
        self.host = host
        host.boot()
        self.blank_memory = sum(self.memory_by_program().values())
        host.write("/etc/containers/certs.d/docker.io/ca.crt", ca)
        host.write("/usr/local/share/ca-certificates/hub.crt", ca)

    def run(self, arguments: str) -> str:
        return self.host.output(f"cd /srv; {self.PROGRAM} {arguments}")

    def write_project(self, services: int = 1, variable: int = 0, checks: bool = False, volume: bool = False) -> None:
        """The first service has the domain."""
        service: dict[str, object] = {"image": IMAGE, "command": ["sh", "-c", START], "restart": "unless-stopped"}
        if checks:
            service["healthcheck"] = HEALTH_CHECK
        first = service | {"labels": LABELS, "environment": {"VARIABLE": str(variable)}}
        if volume:
            first["volumes"] = ["data:/data"]
        others = {f"other{number}": service for number in range(1, services)}
        self.host.write("/srv/compose.yaml", json.dumps(
            {"name": "site", "services": {"web": first, **others}, "volumes": {"data": {}} if volume else {}}))

    def health_checks(self) -> int:
        """How many the first service has received."""
        return len(self.run("compose exec -T web cat /srv/checks 2>/dev/null").splitlines())

    def memory_by_program(self) -> dict[str, float]:
        """The proportional set size in MiB of all the host's processes, except the services' own."""
        sizes: dict[str, float] = {}
        for process in self.host.processes():
            try:
                name, fields = (process / "comm").read_text().strip(), (process / "smaps_rollup").read_text().split()
            except (FileNotFoundError, ProcessLookupError):
                continue
            if name not in WORKLOAD_PROGRAMS:
                sizes[name] = sizes.get(name, 0) + int(fields[fields.index("Pss:") + 1]) / 1024
        return sizes


class Quarterdeck(Platform):
    PROGRAM, HEALTHY = "qdctl", "1/1"

    def install(self) -> None:
        shutil.copy(archives.find("node"), self.host.root / "root/node.tar.gz")
        self.host.run("tar -xf node.tar.gz; bash quarterdeck-node/install; rm -r node.tar.gz quarterdeck-node")
        self.host.run("quarterdeckd init --start")
        self.run("certificate issuer cluster")
        self.run("ingress enable")

    @contextlib.contextmanager
    def bare_proxy(self) -> Iterator[int]:
        """The ingress's own program, certificate and pod with a minimal configuration. Gives its port."""
        directory = "/run/quarterdeck/ingress"
        ingress = self.host.output(f"cat {directory}/haproxy.cfg")
        (certificates,), (pod,) = re.findall(r"crt-list \S+", ingress), re.findall(r"server ([\d.]+:80) ", ingress)
        self.host.write("/srv/bare.cfg", BARE_PROXY.format(port=BARE_PORT, certificates=certificates, pod=pod))
        self.host.run(f"systemd-run --quiet --collect --unit bare --working-directory {directory} "
                      "/opt/quarterdeck/current/tools/haproxy -db -f /srv/bare.cfg")
        wait_for(lambda: self.host.attempt(f": </dev/tcp/127.0.0.1/{BARE_PORT}").returncode == 0, 30, "HAProxy listens")
        try:
            yield BARE_PORT
        finally:
            self.host.run("systemctl stop bare")


class Docker(Platform):
    PROGRAM, HEALTHY = "docker", "(healthy)"

    def install(self, files: Sequence[Path]) -> None:
        for file in files:
            shutil.copy(file, self.host.root / "mnt")
        self.host.install("/mnt/*.deb", *DOCKER_EXTRAS)
        plugins = self.host.root / "usr/local/lib/docker/cli-plugins"
        plugins.mkdir(parents=True)
        shutil.copy(TOOLS / "docker-compose", plugins)
        shutil.copy(TOOLS / "traefik", self.host.root / "usr/local/bin")
        # On the host's network, as the ingress is. In a container, Traefik would also pay for a published port.
        self.host.run("systemd-run --quiet --unit traefik traefik --global.checknewversion=false "
                      "--global.sendanonymoususage=false --providers.docker.exposedbydefault=false "
                      "--entrypoints.web.address=:80 --entrypoints.websecure.address=:443")
        print(self.host.output("docker info --format 'Docker {{.ServerVersion}}, {{.Driver}}'; docker compose version; "
                               "traefik version | sed -n '1s/^/Traefik /p'"))
