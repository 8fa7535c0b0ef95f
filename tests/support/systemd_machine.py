# SPDX-License-Identifier: GPL-3.0-or-later
"""A machine that boots Debian's own systemd, in systemd-nspawn, on an overlay of this machine's root: the reference, and
the engine of a cluster's nodes (systemd_host.py)."""
import os
import shutil
import signal
import subprocess
import tempfile

import control_groups
from qdtest import wait_for

_SETUP = """
set -e
mount -t tmpfs tmpfs "$QD_DIR"
mkdir "$QD_DIR/upper" "$QD_DIR/work" "$QD_DIR/root"
mkdir -p /run/systemd/nspawn
mount -t tmpfs tmpfs /run/systemd/nspawn
mount -t overlay overlay -o "lowerdir=$QD_ROOT,upperdir=$QD_DIR/upper,workdir=$QD_DIR/work" "$QD_DIR/root"
rm -f "$QD_DIR/root/etc/machine-id"
exec systemd-nspawn --register=no --keep-unit -D "$QD_DIR/root" --boot --console=read-only "$@"
"""
REBOOTS = 133  # nspawn's exit status


def can_boot():
    """Whether this machine has what it takes; the rest is found out by trying."""
    return os.geteuid() == 0 and shutil.which("systemd-nspawn") is not None


class SystemdMachine:
    """Services that the host has enabled stay away: it boots to basic.target. `words` are further ones of systemd-nspawn's
    command line, by which it may be another machine than that."""

    def __init__(self, words=None, root="/"):
        self.dir = tempfile.mkdtemp(prefix="qd-systemd-")
        self.console = tempfile.TemporaryFile(mode="w+")
        self.groups = control_groups.new()
        name = os.path.basename(self.dir).replace("_", "0")  # a name must not end with a dash
        autofs = ["--bind=/dev/autofs"] if os.path.exists("/dev/autofs") else []
        words = words or ["-M", name, "--private-network", "--capability=all", *autofs, "systemd.unit=basic.target"]
        self.process = subprocess.Popen(
            ["unshare", "--mount", "--propagation", "private", "sh", "-c", _SETUP, "sh", *words], stdout=self.console,
            stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL,
            preexec_fn=lambda: control_groups.enter(self.groups, leaf=False),  # nspawn creates its own
            env={**os.environ, "QD_DIR": self.dir, "QD_ROOT": root})
        self.first = wait_for(self._first_process, 30, "systemd's process: " + self.told())

    def boot(self):
        """Waits until it is up."""
        wait_for(self._is_up, 60, "systemd to boot: " + self.told())
        return self

    def told(self):
        """The end of what it has written on its console."""
        self.console.seek(0)
        return self.console.read()[-2000:]

    def _first_process(self):
        """As seen from outside. What nspawn forks before it is in the same process namespace as nspawn."""
        assert self.process.poll() is None, self.told()
        try:
            with open(f"/proc/{self.process.pid}/task/{self.process.pid}/children", encoding="ascii") as file:
                for pid in file.read().split():
                    with open(f"/proc/{pid}/comm", encoding="ascii") as comm:
                        if comm.read() == "systemd\n":
                            return int(pid)
        except OSError:
            pass  # it has ended meanwhile
        return 0

    def _is_up(self):
        assert self.process.poll() is None, self.told()
        done = self.run("systemctl", "is-system-running")
        return done.stdout.strip() in ("running", "degraded")

    def version(self):
        return "systemd " + self.run("dpkg-query", "-W", "-f", "${Version}", "systemd").stdout.strip()

    def run(self, *command, timeout=20):
        return subprocess.run(["nsenter", "--target", str(self.first), "--all", *command], capture_output=True, text=True,
                              timeout=timeout, check=False, stdin=subprocess.DEVNULL,
                              env={**os.environ, "LANG": "C.UTF-8"})

    def put(self, name, text):
        """Writes a file that the machine sees; gives the folder where it lies there."""
        done = subprocess.run(["nsenter", "--target", str(self.first), "--all", "sh", "-c",
                               f"mkdir -p /run/qd-put && cat >/run/qd-put/{name}"], input=text, text=True, check=True)
        assert done.returncode == 0
        return "/run/qd-put"

    def stop(self):
        if self.process.poll() is None:
            self.run("systemctl", "poweroff", "--force", "--force")
            try:
                self.process.wait(10)
            except subprocess.TimeoutExpired:
                os.kill(self.process.pid, signal.SIGKILL)
                self.process.wait()
        self.console.close()

    def remove(self):
        control_groups.remove(self.groups)
        shutil.rmtree(self.dir, ignore_errors=True)
