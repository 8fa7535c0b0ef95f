# SPDX-License-Identifier: GPL-3.0-or-later
"""A virtual machine that boots a disk of the node image, in QEMU with software emulation.

The guest can reach nothing. Its SSH, control and Kubernetes ports are forwarded from loopback.
"""
import subprocess
import time

from qdtest import on_test_net, program, wait_for

ADDRESS = on_test_net("127.0.0.91")
SSH_PORT = 2222
CONTROL_PORT = 7443
KUBERNETES_PORT = 6443
BOOT_SECONDS = 600  # also covers the writing and verification of a slot before the boot
OEM_OFFSET = 4464640 * 512
# With random addresses, QEMU translates the same libraries again for each process.
KERNEL_PARAMETERS = "norandmaps mitigations=off"
UEFI_FIRMWARE = "/usr/share/ovmf/OVMF.fd"
# The end of a cloud-config.
CREATE_CLUSTER = """hostname: node-1
write_files:
  - path: /etc/motd
    content: from the cloud-config
coreos:
  units:
    - name: create-cluster.service
      command: start
      content: |
        [Unit]
        ConditionPathExists=!/var/lib/quarterdeck/identity.json
        [Service]
        Type=oneshot
        ExecStart=/usr/bin/quarterdeckd init --address $private_ipv4 --cluster-name lab
"""


def wait_for_guest(condition, what):
    """Polls slowly, because the emulator needs the CPU."""
    wait_for(lambda: condition() or time.sleep(1), BOOT_SECONDS, what)


class ImageMachine:
    def __init__(self, disk, key, is_installed=True):
        self.disk = disk
        self.key = key
        self.console = disk.with_suffix(".console")
        self.process = None
        self.started = 0
        if is_installed:
            self.set_kernel_parameters()

    def set_kernel_parameters(self):
        grub = self.disk.with_suffix(".grub")
        grub.write_text(f'set linux_append="{KERNEL_PARAMETERS}"\n')
        subprocess.run(["debugfs", "-w", "-R", f"write {grub} grub.cfg", f"{self.disk}?offset={OEM_OFFSET}"],
                       capture_output=True, check=True)

    def start(self, *options, drives=()):
        ports = {SSH_PORT: 22, CONTROL_PORT: CONTROL_PORT, KUBERNETES_PORT: KUBERNETES_PORT}
        forwards = ",".join(f"hostfwd=tcp:{ADDRESS}:{outer}-:{inner}" for outer, inner in ports.items())
        self.console.write_text("")
        self.started = time.monotonic()
        self.process = subprocess.Popen(
            ["qemu-system-x86_64", "-machine", "q35,accel=tcg", "-smp", "1", "-m", "1024", "-nodefaults", "-display",
             "none", "-chardev", f"stdio,id=console,logfile={self.console}", "-serial", "chardev:console",
             "-device", "virtio-rng-pci",
             "-nic", f"user,model=virtio-net-pci,restrict=on,{forwards}", *options,
             *(word for file in (self.disk, *drives)
               for word in ("-drive", f"file={file},format=raw,if=virtio,cache=unsafe"))],
            stdin=subprocess.PIPE, stdout=subprocess.DEVNULL)

    def type_line(self, line):
        """On the serial console."""
        self.process.stdin.write(line.encode() + b"\n")
        self.process.stdin.flush()

    def wait_for_text(self, text):
        wait_for_guest(lambda: text in self.console_text(), f'"{text}" on the console')

    def cut_power(self):
        if self.process and not self.process.stdin.closed:
            self.process.kill()
            self.process.communicate()

    def console_text(self):
        return self.console.read_text(errors="replace")

    def told(self):
        """For the report of a failed test."""
        journal = self.ssh("journalctl --boot --lines 60 --unit coreos-cloudinit --unit quarterdeckd").stdout
        return f"Console:\n{self.console_text()[-4000:]}\nJournal:\n{journal}"

    def ssh(self, script, stdin=subprocess.DEVNULL):
        settings = ["StrictHostKeyChecking=accept-new", f"UserKnownHostsFile={self.disk}.hosts", "BatchMode=yes",
                    "IdentitiesOnly=yes", "ConnectTimeout=60", "ServerAliveInterval=20", "LogLevel=ERROR",
                    "KexAlgorithms=curve25519-sha256", "ControlMaster=auto", f"ControlPath={self.disk}.ssh",
                    "ControlPersist=60"]
        return subprocess.run(["ssh", "-F", "none", "-i", self.key, "-p", str(SSH_PORT),
                               *(f"-o{setting}" for setting in settings), f"core@{ADDRESS}", script],
                              stdin=stdin, capture_output=True, text=True, timeout=900, check=False)

    def run(self, script, **options):
        result = self.ssh(script, **options)
        assert result.returncode == 0, f"{script}: status {result.returncode}: {result.stdout}{result.stderr}"
        return result.stdout.strip()

    def wait_until(self, script, what):
        def succeeds():
            assert self.process.poll() is None, "QEMU has exited"
            return self.ssh(script).returncode == 0
        wait_for_guest(succeeds, what)

    def wait_for_boot(self, count=1):
        """Waits for the end of a boot. `count` is its number since start(), including failed boots."""
        def has_prompt():
            assert self.process.poll() is None, "QEMU has exited"
            return " login: " in "".join(self.console_text().split("booting partition")[count:])
        wait_for_guest(has_prompt, f"boot {count}")
        self.wait_until("systemctl is-system-running --wait | grep -E 'running|degraded'", "SSH")

    def flags(self, partition):
        """Priority, tries and successful, from the disk file."""
        return tuple(int(subprocess.check_output([program("quarterdeck-update"), "cgpt", "show", "-i", str(partition),
                                                  flag, self.disk])) for flag in ("-P", "-T", "-S"))
