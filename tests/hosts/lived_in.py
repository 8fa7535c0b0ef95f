# SPDX-License-Identifier: GPL-3.0-or-later
"""A host that was in use before Quarterdeck came: it has Docker with a running container, fail2ban and ufw."""
import socket
import subprocess

from qdtest import wait_for
from stock_host import Host

PACKAGES = ("ca-certificates", "docker.io", "fail2ban", "nftables", "ufw")
DOCKER_GATEWAY = "172.17.0.1"
PUBLISHED_PORT = 8091
BRIDGE_PORT = 8092
# Nothing listens on these two, so a connection that passes the firewall is refused.
ALLOWED_PORT = 8093
UNLISTED_PORT = 8094
BANNED = "10.0.0.250"
JAIL = """[sshd]
enabled = true
backend = polling
logpath = /var/log/logins
banaction = nftables[type=allports, blocktype=drop]
bantime = 1d
"""


def move_in(host: Host) -> None:
    """The host's mirror needs PACKAGES, and its site the registry of internet.py."""
    host.write("/var/log/logins", "")
    host.write("/etc/fail2ban/jail.d/own.local", JAIL)
    host.install(*PACKAGES)
    host.run(f"ufw allow 22,80,443,{ALLOWED_PORT}/tcp && ufw --force enable")
    host.run(f"docker run --detach --init --name earlier --restart always --publish {PUBLISHED_PORT}:80 "
             f"--publish {DOCKER_GATEWAY}:{BRIDGE_PORT}:80 busybox nc -ll -p 80 -e echo earlier")
    wait_for(lambda: host.attempt(f"fail2ban-client set sshd banip {BANNED}").returncode == 0, 30, "the ban")
    subprocess.run(["ip", "address", "replace", f"{BANNED}/32", "dev", "lo"], check=True)
    check(host)


def knock(address: str, port: int, source: str = "") -> str:
    """What becomes of a connection from the test: "open", "refused" or "blocked"."""
    try:
        socket.create_connection((address, port), 1, (source, 0) if source else None).close()
    except ConnectionRefusedError:
        return "refused"
    except OSError:
        return "blocked"
    return "open"


def check(host: Host) -> None:
    """All that move_in() has set up works. The test must reach the host without NAT."""
    wait_for(lambda: knock(host.address, PUBLISHED_PORT) == "open", 30, "Docker's container runs")
    for place in (f"{host.address}/{PUBLISHED_PORT}", f"{DOCKER_GATEWAY}/{BRIDGE_PORT}"):
        wait_for(lambda: host.attempt(f"cat </dev/tcp/{place}", 3).stdout == "earlier\n", 10, f"a response at {place}")
    assert "Name:" in host.output("docker exec earlier nslookup -type=a registry-1.docker.io")
    assert not host.output("systemctl show --value --property DropInPaths docker"), "Docker has a drop-in"
    wait_for(lambda: knock(host.address, ALLOWED_PORT) == "refused", 10, "ufw admits its port")
    assert knock(host.address, UNLISTED_PORT) == "blocked", "ufw is open"
    wait_for(lambda: knock(host.address, ALLOWED_PORT, BANNED) == "blocked", 30, "fail2ban keeps its ban")
