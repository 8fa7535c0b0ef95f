# SPDX-License-Identifier: GPL-3.0-or-later
"""Stock Debian hosts that boot systemd in namespaces, on a private network.

A host has its own disk, shared mounts, writable cgroups and a default route. It sees neither the checkout nor the
machine's network, and apt installs only from a partial mirror (debian_root.py).
"""
import contextlib
import ctypes
import os
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import uuid
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import TypeVar

import control_groups
import debian_root
from qdtest import wait_for
from routers import Network, hardware_address

CLONE_NEWNS = 0x00020000
CLONE_NEWNET = 0x40000000
GATEWAY = "10.0.0.1"
REBOOT_STATUS = 133  # of systemd-nspawn
COMMAND_TIMEOUT = 900
ENVIRONMENT = ("PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME=/root", "LANG=C.UTF-8",
               "DEBIAN_FRONTEND=noninteractive")
# systemd-nspawn mounts the network's settings and the v1 controllers read-only. Both are the host's own.
INIT = """
mount --bind /proc/sys/net /proc/sys/net
for path in /proc/sys/net $(findmnt --noheadings --list --types cgroup --output TARGET); do
    mount -o remount,bind,rw "$path"
done
exec /lib/systemd/systemd
"""
# A new network namespace inherits these from the machine. A stock host boots with all of them off.
BOOT_SYSCTLS = ("net.ipv4.ip_forward=0", "net.ipv4.conf.all.route_localnet=0", "net.bridge.bridge-nf-call-iptables=0",
                "net.bridge.bridge-nf-call-ip6tables=0")

Item = TypeVar("Item")
Result = TypeVar("Result")
_began = time.monotonic()


def log(text: str) -> None:
    sys.stderr.write(f"[{time.monotonic() - _began:6.1f}] {text}\n")  # one write, so that threads do not mix lines


def _run(command: str) -> None:
    subprocess.run(command.split(), check=True)


def on_each(hosts: Iterable[Item], action: Callable[[Item], Result]) -> list[Result]:
    """Runs `action` for all hosts at once."""
    with ThreadPoolExecutor() as pool:
        return list(pool.map(action, hosts))


class Site(contextlib.ExitStack):
    """A bridge and a directory for hosts. Creating it moves this process into new network and mount namespaces, where
    it has the address GATEWAY, so download everything first. Closing it removes the hosts."""

    def __init__(self, in_memory: bool = True) -> None:
        """Disks in memory are much faster to create and to delete. They take about 500 MiB for a node."""
        super().__init__()
        if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET | CLONE_NEWNS) != 0:
            raise OSError(ctypes.get_errno(), "Cannot create namespaces")
        _run("mount --make-rprivate /")
        _run("mount -t tmpfs tmpfs /run")  # for the state of ip-netns and systemd-nspawn
        _run("ip link set lo up")
        _run("ip link add name site address 02:00:00:00:00:01 up type bridge")
        _run(f"ip address add {GATEWAY}/24 dev site")
        self.directory = Path(tempfile.mkdtemp(prefix="qd-hosts-", dir="/var/tmp"))
        self.callback(shutil.rmtree, self.directory)
        self.shares: dict[str, Path] = {}  # what hosts mount at boot, as from a file server, by mount point
        self.disks = self.directory / "disks"
        self.disks.mkdir()
        if in_memory:
            _run(f"mount -t tmpfs -o mode=755 tmpfs {self.disks}")
            self.callback(_run, f"umount --lazy {self.disks}")


class Host:
    """The host node-NUMBER, at 10.0.0.(10 + NUMBER). Its disk is the directory `root`, and survives reboots."""

    def __init__(self, site: Site, number: int, mirror: Path | None, release: str = debian_root.OWN_RELEASE) -> None:
        """Without a mirror, the host is a copy of debian_root.bare_root()."""
        self.name = f"node-{number}"
        self.address = f"10.0.0.{10 + number}"
        self.root = site.disks / self.name
        self.number = number
        self.network: Network | None = None
        self._mirror = mirror
        # sid's systemd refuses cgroup v1. On a hybrid machine, it gets the v2 hierarchy, which has no controllers.
        self._environment = os.environ | ({"SYSTEMD_NSPAWN_UNIFIED_HIERARCHY": "1"} if release == "sid" else {})
        self._shares = site.shares
        self._console = site.directory / f"{self.name}.console"
        self._cgroups = control_groups.new()
        self._nspawn: subprocess.Popen[bytes] | None = None
        self._init = 0
        original = debian_root.root(release) if mirror else debian_root.bare_root(release)
        subprocess.run(["cp", "--archive", original, self.root], check=True)
        self._configure()
        self._write_shell(site.directory / f"{self.name}.sh")
        site.callback(self.power_off)

    def _configure(self) -> None:
        """Does what Debian's installer does, and lets apt run unattended."""
        self.write("/etc/hostname", f"{self.name}\n")
        self.write("/etc/hosts", f"127.0.0.1 localhost\n127.0.1.1 {self.name}\n")
        self.write("/etc/machine-id", f"{uuid.uuid4().hex}\n")
        self.write("/etc/resolv.conf", f"nameserver {GATEWAY}\n")
        if not self._mirror:
            return
        self.write("/etc/apt/sources.list", "deb [trusted=yes] file:/media/debian ./\n")
        self.write("/etc/apt/apt.conf.d/90unattended", 'APT::Get::Assume-Yes "true";\nDpkg::Use-Pty "false";\n')
        self.write("/etc/dpkg/dpkg.cfg.d/unattended", "force-unsafe-io\n")

    def _write_shell(self, path: Path) -> None:
        """The cgroup names the host's init in the reader's PID namespace, which need not be the test's."""
        processes = " ".join(f"{group}/payload/init.scope/cgroup.procs" for group in self._cgroups)
        path.write_text(f'#!/bin/sh\nexec nsenter --all --target "$(cat {processes} 2>/dev/null | head -1)" '
                        f'env -i TERM="$TERM" {shlex.join(ENVIRONMENT)} bash "$@"\n')
        path.chmod(0o755)

    def write(self, path: str, text: str) -> None:
        file = self.root / path.lstrip("/")
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)

    @property
    def is_on(self) -> bool:
        return self._nspawn is not None

    def plug_into(self, network: Network) -> None:
        """From the next boot on, the host is behind this router instead of on the site's bridge."""
        self.network = network
        self.address = network.address(self.number)

    def renew_address(self) -> None:
        """Takes the address that its network has for it now."""
        self.network.configure(self.number, "nsenter", f"--net=/run/netns/{self.name}")
        self.address = self.network.address(self.number)

    def boot(self) -> None:
        """Starts with a new network namespace, so that no link, route or rule survives a reboot."""
        _run(f"ip netns add {self.name}")
        _run(f"ip link add name {self.name} up master {self.network.bridge if self.network else 'site'} type veth "
             f"peer name eth0 address {hardware_address(self.number)} netns {self.name}")
        if self.network:
            self.renew_address()
        else:
            for command in (f"address add {self.address}/24 dev eth0", "link set eth0 up",
                            f"route add default via {GATEWAY}"):
                _run(f"ip -netns {self.name} {command}")
        self.in_network("sysctl", "--ignore", *BOOT_SYSCTLS)
        with self._console.open("ab") as console:
            # The shell joins the cgroups, because preexec_fn is not safe in a program with threads.
            self._nspawn = subprocess.Popen(
                ["sh", "-c", 'read -r _ && exec "$@" </dev/null', "sh", "nsenter", f"--net=/run/netns/{self.name}",
                 "systemd-nspawn", "--register=no", "--keep-unit", "--console=read-only", "--resolv-conf=off",
                 "--timezone=off", "--link-journal=no", f"--directory={self.root}", f"--machine={self.name}",
                 *([f"--bind-ro={self._mirror}:/media/debian"] if self._mirror else []),
                 "--capability=all", "--system-call-filter=@keyring bpf",
                 *(f"--bind={source}:{target}" for target, source in self._shares.items()),
                 "--drop-capability=CAP_SYS_TIME,CAP_SYS_MODULE,CAP_SYS_RAWIO", "sh", "-c", INIT],
                stdin=subprocess.PIPE, stdout=console, stderr=console, env=self._environment)
        self._move_to_cgroups(self._nspawn.pid)
        with self._nspawn.stdin as gate:
            gate.write(b"\n")
        self._init = wait_for(self._find_init, 30, f"systemd starts on {self.name}")
        wait_for(self._has_booted, 120, f"{self.name} boots")

    def _has_booted(self) -> bool:
        state = self._find_init() and self.attempt("systemctl is-system-running --wait").stdout.strip()
        return state in ("running", "degraded")

    def _move_to_cgroups(self, pid: int) -> None:
        for group in map(Path, self._cgroups):
            group.mkdir()
            if (group / "tasks").exists():  # a v1 cpuset takes no process before it has CPUs and memory
                for name in ("cpuset.cpus", "cpuset.mems"):
                    if (group / name).exists():
                        (group / name).write_text((group.parent / name).read_text())
            (group / "cgroup.procs").write_text(str(pid))

    def _find_init(self) -> int:
        assert self._nspawn.poll() is None, self._console.read_text(errors="replace")[-2000:]
        with contextlib.suppress(OSError):
            for pid in Path(f"/proc/{self._nspawn.pid}/task/{self._nspawn.pid}/children").read_text().split():
                if Path(f"/proc/{pid}/comm").read_text() == "systemd\n":
                    return int(pid)
        return 0

    def power_off(self) -> None:
        """Ends every process at once. The link goes down first, so that no peer sees a connection close."""
        if not self.is_on:
            return
        _run(f"ip link delete {self.name}")
        if self._nspawn.poll() is None:
            os.kill(self._init or self._nspawn.pid, signal.SIGKILL)
        self._nspawn.wait()
        self._nspawn, self._init = None, 0
        _run(f"ip netns delete {self.name}")
        control_groups.remove(self._cgroups)

    def await_reboot(self) -> None:
        """Waits until the host has shut down for a reboot, and boots it."""
        status = self._nspawn.wait(COMMAND_TIMEOUT)
        assert status == REBOOT_STATUS, f"{self.name} ended with status {status} instead of rebooting"
        self.power_off()
        self.boot()

    def reboot(self) -> None:
        log(f"{self.name}# systemctl reboot")
        self.attempt("systemctl reboot")
        self.await_reboot()
        log(f"{self.name} has booted")

    def attempt(self, script: str, timeout: float = COMMAND_TIMEOUT) -> subprocess.CompletedProcess[str]:
        """Runs a script as root in /root. The result's stdout includes the standard error."""
        # Like a login shell, it must be in the host's cgroups, or systemd and D-Bus cannot identify it.
        scopes = [path for group in self._cgroups
                  for path in (f"{group}/payload/init.scope", f"{group}/init.scope", f"{group}/payload", group)
                  if os.path.exists(path)]
        join = "".join(f"echo 0 >{path}/cgroup.procs; " for path in reversed(scopes))
        with tempfile.TemporaryFile("w+", errors="replace") as output:  # a daemon would keep a pipe open
            result = subprocess.run(
                ["sh", "-c", f'{{ :; {join}}} 2>/dev/null; exec "$@"', "sh", "nsenter", "--all",
                 f"--target={self._init}", "env", "-i", "--chdir=/root", *ENVIRONMENT,
                 "timeout", "--kill-after=5", str(timeout), "bash", "-e", "-o", "pipefail", "-c", script],
                stdin=subprocess.DEVNULL, stdout=output, stderr=output, check=False)
            output.seek(0)
            return subprocess.CompletedProcess(script, result.returncode, output.read())

    def output(self, script: str) -> str:
        """The output of a script that must succeed."""
        result = self.attempt(script)
        assert result.returncode == 0, (
            f"{self.name}: `{script}` exited with status {result.returncode}:\n{result.stdout[-3000:]}")
        return result.stdout.strip()

    def run(self, script: str) -> str:
        """Like output(), for a step that belongs in the test's log."""
        log(f"{self.name}# {script.strip()[:300]}")
        return self.output(script)

    def install(self, *packages: str) -> None:
        self.run(f"apt-get update && apt-get install --no-install-recommends {' '.join(packages)}")

    def in_network(self, *command: str) -> str:
        """Runs one of the machine's programs in the host's network, so that the host needs no tools for tests."""
        return subprocess.check_output(["nsenter", f"--net=/run/netns/{self.name}", *command], text=True)

    def _unified_cgroup(self) -> Path:
        return next(group for group in map(Path, self._cgroups) if (group / "cgroup.controllers").exists())

    def cpu_seconds(self) -> float:
        """Of all its processes since the boot, including those that have ended."""
        fields = (self._unified_cgroup() / "cpu.stat").read_text().split()
        return int(fields[fields.index("usage_usec") + 1]) / 1e6

    def processes(self) -> list[Path]:
        """The directory of each in the host's /proc."""
        return list(Path(f"/proc/{self._init}/root/proc").glob("[0-9]*"))

    def mounts(self) -> list[str]:
        """Each mount point with its propagation, such as "/dev/pts shared"."""
        return sorted(self.output("findmnt --raw --noheadings --output TARGET,PROPAGATION").splitlines())
