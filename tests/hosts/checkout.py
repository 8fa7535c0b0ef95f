# SPDX-License-Identifier: GPL-3.0-or-later
"""A copy of the source tree on a host, owned by a user who may use sudo."""
import shlex
import subprocess

from qdtest import SOURCE
from stock_host import Host

USER = "developer"
DIRECTORY = f"/home/{USER}/quarterdeck"


def create(host: Host) -> None:
    host.install("passwd", "sudo")
    host.run(f"useradd --create-home --shell /bin/bash {USER} && mkdir {DIRECTORY}")
    host.write(f"/etc/sudoers.d/{USER}", f"{USER} ALL=(ALL) NOPASSWD: ALL\n")
    files = subprocess.check_output(["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"], cwd=SOURCE)
    archive = subprocess.check_output(["tar", "--create", "--ignore-failed-read", "--null", "--files-from=-"],
                                      input=files, cwd=SOURCE)
    subprocess.run(["tar", "--extract"], input=archive, cwd=host.root / DIRECTORY.lstrip("/"), check=True)
    host.run(f"chown -R {USER}: {DIRECTORY}")


def as_user(command: str) -> str:
    """A command for root that runs `command` in the user's login shell, in the checkout."""
    return shlex.join(["runuser", "--login", USER, "--command", f"cd {DIRECTORY} && {command}"])
