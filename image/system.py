# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds the /usr of a release, and the initrds. It reads the Debian base as an archive, so it needs no privileges."""
import copy
import os
import re
import shutil
import subprocess
import tarfile
from pathlib import Path
from typing import AbstractSet, Optional

from base import HERE, BuildError

LIBRARIES = "usr/lib/x86_64-linux-gnu"
UNITS = "lib/systemd/system"
ENABLED = {
    "multi-user.target": ("quarterdeckd", "coreos-cloudinit"),
    "sysinit.target": ("quarterdeck-boot-watchdog",),
}
# Left out of the base: the package manager, Perl, what only the build needs, and what describes the build machine.
EXCLUDED = re.compile("|".join((
    r"usr/s?bin/((dpkg|perl|grub-|update-grub).*|dnet|ovrouter)",
    r"usr/(lib|libexec|share)/(dpkg|perl5?|grub|debconf|lintian)(/.*)?",
    LIBRARIES + r"/(perl|nodejs).*", r"usr/boot/(initrd|grub)(/.*)?", r"etc/(apt|dpkg|perl|grub\.d|kernel)(/.*)?",
    r"etc/(hostname|.*-|\.[^/]*)", r"var/(cache|log|lib/(apt|dpkg|ucf|systemd|dbus))/.*")))
# For the modes of --broken that replace a file of /usr: its name and the new content.
FAULTS = {
    "init": ("lib/systemd/systemd", "#!/bin/sh\nexit 1\n"),
    "hang": ("lib/systemd/systemd", "#!/bin/sh\nexec sleep infinity\n"),
    "agent": ("bin/quarterdeckd", "#!/bin/sh\necho 'This release is broken on purpose.' >&2\nexit 1\n"),
    "emergency": ("share/factory/etc/fstab", "none /mnt no-such-file-system defaults 0 0\n"),
}


def write(path: Path, content: bytes, mode: int = 0o644) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(content)
    path.chmod(mode)


def link(path: Path, target: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.symlink_to(target)


class Base:
    """The archive from base.py."""

    def __init__(self, archive: tarfile.TarFile) -> None:
        self.archive = archive
        self.members = {member.name.removeprefix("./"): member for member in archive}

    def read(self, name: str, size: int = -1) -> bytes:
        file = self.archive.extractfile(self.members[name]) if name in self.members else None
        if not file:
            raise BuildError(f"The image has no /{name}. Add its package to image/packages.txt.")
        return file.read(size)

    def copy_libraries(self, program: Path, root: Path) -> None:
        """Copies the shared libraries that `program` needs, directly or not, below `root`."""
        dynamic = subprocess.run(["objdump", "--private-headers", program], capture_output=True, text=True, check=False)
        for name in re.findall(r"NEEDED\s+(\S+)", dynamic.stdout):
            library = root / LIBRARIES / name
            if not library.exists():
                write(library, self.read(f"{LIBRARIES}/{name}"), 0o755)
                self.copy_libraries(library, root)

    def path_in_usr(self, name: str) -> Optional[str]:
        """Where a member goes. /etc and /var become the defaults that the initrd puts on ROOT."""
        member = self.members[name]
        if EXCLUDED.fullmatch(name) or (member.islnk() and not self.path_in_usr(member.linkname.removeprefix("./"))):
            return None
        if member.isfile() and re.match(rb"#! ?/usr/bin/perl", self.read(name, 20)):
            return None
        if name.startswith("usr/"):
            return name.removeprefix("usr/")
        return f"share/factory/{name}" if name.split("/")[0] in ("etc", "var") else None


def make_initrd(base: Base, init: str, programs: list[Path], root: Path) -> bytes:
    for name, member in base.members.items():
        if name.startswith("usr/boot/initrd/") and member.isfile():
            write(root / name.removeprefix("usr/boot/initrd/"), base.read(name), member.mode)
    if init != "loader":
        (root / "kexec").unlink()
    write(root / "blkid", base.read("usr/sbin/blkid"), 0o755)
    shutil.copy(HERE / "boot/common.sh", root)
    shutil.copy(HERE / "boot" / init, root / "init")
    for program in [root / "blkid", *root.glob("kexec"), *(Path(shutil.copy(program, root)) for program in programs)]:
        base.copy_libraries(program, root)
    link(root / "lib", "usr/lib")
    write(root / "lib64/ld-linux-x86-64.so.2", base.read(f"{LIBRARIES}/ld-linux-x86-64.so.2"), 0o755)
    paths = sorted(root.rglob("*"))
    for path in paths:
        os.utime(path, (0, 0), follow_symlinks=False)  # the same bytes in every build keep deltas small
    names = "\n".join(str(path.relative_to(root)) for path in paths).encode()
    archive = subprocess.check_output(["cpio", "--create", "--format=newc", "--owner=0:0", "--reproducible", "--quiet"],
                                      input=names, cwd=root)
    if init == "init":
        return archive  # the squashfs compresses it
    return subprocess.check_output(["zstd", "--quiet"], input=archive)


def add_own_files(base: Base, usr: Path, version: str, board: str, public_key: bytes, scratch: Path) -> None:
    """Completes `usr`, in which the programs are installed, with everything else that is not Debian's."""
    for program in (usr / "bin").iterdir():
        base.copy_libraries(program, scratch / "libraries")  # fails if the base lacks one
    shutil.copytree(HERE / "usr", usr, dirs_exist_ok=True)
    shutil.copy(HERE / "coreos-install", usr / "bin")
    link(usr / "bin/actool", "quarterdeckd")
    link(usr / "bin/cgpt", "quarterdeck-update")
    link(usr / "bin/toolbox", "quarterdeck-toolbox")
    link(usr / UNITS / "sockets.target.wants/sshd.socket", "../sshd.socket")
    link(usr / UNITS / "multi-user.target.wants/sshd-keygen.service", "../sshd-keygen.service")
    for target, services in ENABLED.items():
        for service in services:
            link(usr / UNITS / f"{target}.wants/{service}.service", f"../{service}.service")
    write(usr / "lib/os-release", (
        f'NAME=Quarterdeck\nID=quarterdeck\nID_LIKE="coreos debian"\nVERSION={version}\nVERSION_ID={version}\n'
        f'BUILD_ID=\nPRETTY_NAME="Quarterdeck {version}"\nANSI_COLOR="1;32"\nQUARTERDECK_BOARD={board}\n').encode())
    write(usr / "share/quarterdeck/update-keys/image.pem", public_key)
    write(usr / "boot/initrd.img", make_initrd(base, "init", [], scratch / "initrd"))
    (usr / "share/oem").mkdir()
    (usr / "share/factory/var/log/journal").mkdir(parents=True)  # keeps the log of a failed boot
    etc = usr / "share/factory/etc"
    write(etc / "machine-id", b"")  # systemd fills it in at the first boot
    write(etc / "issue", b"\\S{PRETTY_NAME} on \\n (\\4)\n\n")
    write(etc / "motd", b"")
    for name in ("default/locale", "locale.conf"):
        write(etc / name, b"LANG=C.UTF-8\n")
    link(etc / "resolv.conf", "/run/systemd/resolve/resolv.conf")


def _add_own_file(archive: tarfile.TarFile, name: str, path: Path) -> None:
    entry = archive.gettarinfo(path, name)
    entry.uid, entry.gid, entry.uname, entry.gname = 0, 0, "", ""
    entry.mode = 0o755 if entry.mode & 0o100 else 0o644  # whatever the umask of the checkout was
    if entry.isfile():
        with path.open("rb") as file:
            archive.addfile(entry, file)
    else:
        archive.addfile(entry)


def make_squashfs(base: Base, usr: Path, omitted: AbstractSet[str], level: int, output: Path) -> None:
    """Merges the base, without the members in `omitted`, and `usr`, whose files take precedence."""
    own = {str(path.relative_to(usr)): path for path in sorted(usr.rglob("*"))}
    command = ["mksquashfs", "-", str(output), "-tar", "-quiet", "-no-progress", "-no-xattrs", "-exit-on-error",
               "-root-mode", "755", "-root-uid", "0", "-root-gid", "0", "-b", "256K",
               "-comp", "zstd", "-Xcompression-level", str(level)]
    with subprocess.Popen(command, stdin=subprocess.PIPE) as process:
        with tarfile.open(fileobj=process.stdin, mode="w|", format=tarfile.GNU_FORMAT, bufsize=1 << 16) as merged:
            for name, path in own.items():
                if path.is_dir():
                    _add_own_file(merged, name, path)
            for name, member in base.members.items():
                destination = base.path_in_usr(name)
                if destination and destination not in own and name not in omitted:
                    entry = copy.copy(member)
                    # Without names, mksquashfs cannot look the owners up on this machine.
                    entry.name, entry.uname, entry.gname = destination, "", ""
                    if member.islnk():
                        entry.linkname = base.path_in_usr(member.linkname.removeprefix("./")) or ""
                    merged.addfile(entry, base.archive.extractfile(member) if member.isfile() else None)
            # Small files share blocks. With ours last, Debian's blocks are the same in every release.
            for name, path in own.items():
                if not path.is_dir():
                    _add_own_file(merged, name, path)
    if process.returncode != 0:
        raise BuildError(f"mksquashfs failed with status {process.returncode}")
