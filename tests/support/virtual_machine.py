# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs a shell script on Debian's kernel in QEMU, with software emulation and without a network device.

The guest's root is this machine's, shared read-only over 9p under a tmpfs overlay. The kernel package is downloaded
and unpacked into the cache; it is not installed.
"""
import hashlib
import os
import platform
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "quarterdeck" / "kernel"
SUPPORTED = platform.machine() == "x86_64"
# The cloud kernel has no 9p.
MODULES = ("virtio", "virtio_ring", "virtio_pci_modern_dev", "virtio_pci_legacy_dev", "virtio_pci", "netfs", "fscache",
           "9pnet", "9pnet_virtio", "9p", "overlay")
STATUS_PREFIX = "guest script exited with status "

INIT = f"""#!/busybox sh
set -e
/busybox mkdir /bin /lower /memory /new
/busybox --install -s /bin
export PATH=/bin
for pass in 1 2 3; do # a module loads only after its dependencies, which vary between kernel versions
    for module in {" ".join(MODULES)}; do
        if [ -e /$module.ko ] && insmod /$module.ko 2>/dev/null; then rm /$module.ko; fi
    done
done
mount -t 9p -o trans=virtio,version=9p2000.L,ro,cache=loose,msize=512000 root /lower
mount -t tmpfs tmpfs /memory
mkdir /memory/upper /memory/work
mount -t overlay -o lowerdir=/lower,upperdir=/memory/upper,workdir=/memory/work overlay /new
mount -t proc proc /new/proc
mount -t sysfs sysfs /new/sys
mount -t devtmpfs devtmpfs /new/dev
mount -t tmpfs -o mode=755 tmpfs /new/run
mkdir -p /new/dev/pts /new/dev/shm
mount -t devpts devpts /new/dev/pts
ln -s /proc/self/fd /new/dev/fd
cp /busybox /script /new/run
export PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin HOME=/root LANG=C.UTF-8
exec /busybox switch_root /new /bin/sh -c 'sh /run/script; echo "{STATUS_PREFIX}$?"; /run/busybox poweroff -f'
"""


def kernel_directory():
    """Returns the cached directory with vmlinuz and the modules."""
    key = hashlib.sha256(" ".join(MODULES).encode()).hexdigest()[:8]
    directory = CACHE / f"{platform.freedesktop_os_release()['VERSION_CODENAME']}-{key}"
    if directory.exists():
        return directory
    depends = subprocess.run(["apt-cache", "depends", "linux-image-amd64"], capture_output=True, text=True).stdout
    package = re.search(r"Depends: (linux-image-\S+)", depends)
    assert package, "apt does not know linux-image-amd64. Run `apt-get update`."
    CACHE.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=CACHE) as name:
        scratch = Path(name)
        subprocess.run(["apt-get", "--quiet=2", "download", package[1]], cwd=scratch, check=True)
        subprocess.run(["dpkg-deb", "--extract", next(scratch.glob("*.deb")), scratch / "package"], check=True)
        partial = scratch / "kernel"
        partial.mkdir()
        shutil.copy(next(scratch.glob("package/boot/vmlinuz-*")), partial / "vmlinuz")
        for module in scratch.glob("package/**/*.ko"):
            if module.stem in MODULES:
                shutil.copy(module, partial)
        partial.rename(directory)
    return directory


def _write_initramfs(path, kernel, script):
    with tempfile.TemporaryDirectory() as name, path.open("wb") as archive:
        root = Path(name)
        for file in (shutil.which("busybox"), *kernel.glob("*.ko")):
            shutil.copy(file, root)
        (root / "script").write_text(script)
        (root / "init").write_text(INIT)
        (root / "init").chmod(0o755)
        subprocess.run(["cpio", "--create", "--format=newc", "--quiet"], input="\n".join(os.listdir(root)).encode(),
                       stdout=archive, cwd=root, check=True)


def run(script):
    """Copies the guest's console to stderr. Returns the script's exit status, or None if the guest crashed."""
    kernel = kernel_directory()
    status = None
    with tempfile.TemporaryDirectory(prefix="qd-vm-") as name:
        initramfs = Path(name, "initramfs")
        _write_initramfs(initramfs, kernel, script)
        command = [
            "qemu-system-x86_64", "-machine", "q35,accel=tcg", "-smp", "1", "-m", "2048", "-nodefaults", "-nic", "none",
            "-display", "none", "-serial", "stdio", "-no-reboot", "-kernel", kernel / "vmlinuz", "-initrd", initramfs,
            "-append", "console=ttyS0 panic=-1 loglevel=1 mitigations=off",
            "-virtfs", "local,path=/,mount_tag=root,security_model=none,readonly=on,multidevs=remap"]
        with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True,
                              errors="replace") as qemu:
            for line in qemu.stdout:
                print(line, end="", file=sys.stderr, flush=True)
                if line.startswith(STATUS_PREFIX):
                    status = int(line.removeprefix(STATUS_PREFIX))
    return status
