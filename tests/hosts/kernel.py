# SPDX-License-Identifier: GPL-3.0-or-later
"""Boots Debian's kernel in QEMU, installs the node's archive, and runs a unit, a pod and a DRBD handler.

The root is only unpacked, because configuring packages under emulation takes minutes. Its network reaches nothing.
QD_NODE_ARCHIVE names an archive to use instead of packaging the build.
"""
import io
import json
import os
import subprocess
import sys
import tarfile
import tempfile
from pathlib import Path

import debian_root
from qdtest import BUILD, SOURCE, Case, main, proves

sys.path += [f"{SOURCE}/{name}" for name in ("tools", "image")]
import sample_image  # noqa: E402
from unpack import Packages  # noqa: E402

PACKAGES = ("base-files base-passwd bash busybox-static coreutils dash dbus findutils grep gzip kmod sed systemd tar "
            "util-linux").split()
MACHINES = {"arm64": ("aarch64", "ttyAMA0", "-machine virt -cpu cortex-a72"),
            "amd64": ("x86_64", "ttyS0", "-machine q35")}
SERVICE = """[Unit]
Wants=dbus.service
After=dbus.service
SuccessAction=poweroff-immediate
FailureAction=poweroff-immediate
[Service]
Environment=HOME=/root LANG=C.UTF-8
WorkingDirectory=/root
ExecStart=/bin/bash -ex /root/script
StandardOutput=tty
"""
SCRIPT = """
trap 'journalctl --no-pager --lines=40; qdctl pod list; qdctl cluster health' ERR
retry() { for _ in {1..40}; do "$@" && return; sleep 3; done; false; }
modprobe --all virtio_pci virtio_net
busybox ip link set eth0 up
busybox ip address add 10.0.2.15/24 dev eth0
busybox ip route add default via 10.0.2.2
quarterdeck-node/install
quarterdeckd init --start
fleetctl start --no-block report.service
retry test -s /run/report
echo RESULT unit $(cat /run/report)
qdctl image import image.tar
retry qdctl run -e "cluster.kube.apply($(<pod.json))"
retry timeout 5 busybox wget -q -O page http://10.0.2.15:18080/report
echo RESULT pod $(cat page)

drbdadm=/opt/quarterdeck/current/tools/drbdadm
modprobe --all loop drbd
printf $drbdadm >/sys/module/drbd/parameters/usermode_helper
install -D -t /etc/drbd.d drbd.res
truncate --size=16M replica
losetup /dev/loop0 replica
$drbdadm create-md --force test
# Only a node with consistent data fences its peer.
${drbdadm%adm}meta --force 0 v08 /dev/loop0 internal set-gi 6:0:0:0:1:1
for command in up primary; do $drbdadm $command test; done
echo RESULT $(cat /run/fenced)
"""
# The kernel must reach the handler through the bundled drbdadm.
RESOURCE = """resource test {
    device minor 0; disk /dev/loop0; meta-disk internal;
    disk { fencing resource-only; }
    handlers { fence-peer "echo fenced >/run/fenced; exit 7"; }
    on node-1 { address 127.0.0.1:7788; }
    on node-2 { address 127.0.0.1:7789; }
}
"""
REPORT = "echo `uname -m` `grep Seccomp: /proc/self/status`"
UNIT = f"""[Service]
SystemCallFilter=@system-service
ExecStart=/bin/sh -c '{REPORT} >/run/report; exec sleep infinity'
"""
POD = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "report"}, "spec": {
    "securityContext": {"seccompProfile": {"type": "RuntimeDefault"}},
    "containers": [{"name": "web", "image": "busybox:1", "ports": [{"containerPort": 80, "hostPort": 18080}],
                    "command": ["sh", "-c", f"{REPORT} >/report; exec httpd -f"]}]}}


def run(*command: str | Path) -> None:
    subprocess.run(command, stdin=subprocess.DEVNULL, check=True)


def image(busybox: Path, architecture: str) -> bytes:
    links = [sample_image.Entry(f"bin/{name}", kind=tarfile.SYMTYPE, target="busybox")
             for name in ("sh", "uname", "grep", "httpd")]
    layers = [sample_image.tar([sample_image.Entry("bin/busybox", busybox.read_bytes(), 0o755), *links])]
    config = json.loads(sample_image.configuration(layers)) | {"architecture": architecture}
    return sample_image.docker_archive(
        [sample_image.Image(names=["busybox:1"], layers=layers, config=json.dumps(config).encode())])


def node_archive(build: str, scratch: Path) -> str:
    return os.environ.get("QD_NODE_ARCHIVE") or subprocess.check_output(
        [f"{SOURCE}/packaging/portable/build.py", build, scratch, "node"], text=True,
        env=os.environ | {"QD_ARCHIVE_FAST": "1"}).strip()


def unpacked_root(architecture: str) -> Path:
    path = debian_root.CACHE / f"bookworm-kernel-{architecture}"
    if not path.exists():
        path.parent.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=path.parent) as scratch:
            apt = Path(scratch)
            Packages(apt, architecture, debian_root.apt_sources("bookworm"),
                     [*PACKAGES, f"linux-image-cloud-{architecture}"])
            run("depmod", "--basedir", apt / "root", *os.listdir(apt / "root/lib/modules"))
            (apt / "root").rename(path)
    return path


def prepare_root(root: Path, architecture: str, archive: str) -> None:
    run("cp", "--archive", unpacked_root(architecture), root)
    (root / "var/run").rmdir()
    (root / "var/run").symlink_to("../run")
    files = {"etc/hostname": "node-1\n", "etc/hosts": "127.0.0.1 localhost\n", "etc/machine-id": "",
             "root/drbd.res": RESOURCE, "etc/systemd/system/test.service": SERVICE, "root/script": SCRIPT,
             "root/report.service": UNIT, "root/pod.json": json.dumps(POD),
             **{f"etc/{name}": (root / f"usr/share/base-passwd/{name}.master").read_text()
                for name in ("passwd", "group")}}
    for name, text in files.items():
        (root / name).write_text(text)
    (root / "root/image.tar").write_bytes(image(root / "bin/busybox", architecture))
    run("tar", "-xzf", archive, "-C", root / "root")


def boot(architecture: str, build: str) -> list[str]:
    """The results that the guest prints."""
    cpu, terminal, machine = MACHINES[architecture]
    with tempfile.TemporaryDirectory(dir="/var/tmp") as scratch:
        root, disk = Path(scratch, "root"), Path(scratch, "disk")
        prepare_root(root, architecture, node_archive(build, Path(scratch)))
        run("mkfs.ext4", "-q", "-d", root, disk, "12G")
        # The clock counts instructions, so timeouts hold on a slow machine. NVMe needs no initrd.
        command = [f"qemu-system-{cpu}", *machine.split(), "-accel", "tcg", "-icount", "shift=0", "-m", "3072",
                   "-nodefaults", "-no-reboot", "-display", "none", "-serial", "stdio",
                   "-netdev", "user,id=net,restrict=on", "-device", "virtio-net-pci,netdev=net,romfile=",
                   "-drive", f"file={disk},format=raw,if=none,id=disk,cache=unsafe",
                   "-device", "nvme,drive=disk,serial=1", "-kernel", str(next(root.glob("boot/vmlinuz-*"))), "-append",
                   f"root=/dev/nvme0n1 rootwait rw console={terminal} panic=-1 quiet mitigations=off net.ifnames=0 "
                   "cryptomgr.notests init=/lib/systemd/systemd systemd.unit=test.service"]
        results = []
        with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE) as qemu:
            assert qemu.stdout
            for line in io.TextIOWrapper(qemu.stdout, errors="replace"):
                sys.stderr.write(line)
                if line.startswith("RESULT "):
                    results.append(line.removeprefix("RESULT ").strip())
        return results


class Arm64(Case):
    @proves()
    def test_runs_a_unit_and_a_pod_with_seccomp_filters(self) -> None:
        self.assertEqual(boot("arm64", f"{BUILD}-arm64"),
                         ["unit aarch64 Seccomp: 2", "pod aarch64 Seccomp: 2", "fenced"])


class Amd64(Case):
    @proves()
    def test_runs_a_unit_and_a_pod_with_seccomp_filters(self) -> None:
        self.assertEqual(boot("amd64", BUILD), ["unit x86_64 Seccomp: 2", "pod x86_64 Seccomp: 2", "fenced"])


if __name__ == "__main__":
    main()
