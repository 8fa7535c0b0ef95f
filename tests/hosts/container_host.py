# SPDX-License-Identifier: GPL-3.0-or-later
"""A stock host in a user namespace with 65,536 IDs, as in an unprivileged LXC container of Proxmox with nesting."""
import subprocess

from qdtest import wait_for
from stock_host import GATEWAY, Host


class ContainerHost(Host):
    def boot(self) -> None:
        """The user namespace must own the network namespace, so the link comes after the start."""
        with self._console.open("ab") as console:
            self._nspawn = subprocess.Popen(
                ["sh", "-c", 'read -r _ && exec "$@" </dev/null', "sh", "systemd-nspawn", "--register=no",
                 "--keep-unit", "--console=read-only", "--resolv-conf=off", "--timezone=off", "--link-journal=no",
                 f"--directory={self.root}", f"--machine={self.name}", f"--bind-ro={self._mirror}:/media/debian",
                 "--private-users=131072:65536", "--private-users-ownership=chown", "--private-network",
                 "--capability=all", "--system-call-filter=@keyring bpf", "--boot"],
                stdin=subprocess.PIPE, stdout=console, stderr=console,
                env=self._environment | {"SYSTEMD_NSPAWN_UNIFIED_HIERARCHY": "1"})
        self._move_to_cgroups(self._nspawn.pid)
        with self._nspawn.stdin as gate:
            gate.write(b"\n")
        self._init = wait_for(self._find_init, 30, f"systemd starts on {self.name}")
        subprocess.run(["sh", "-ec", f"""
            ip netns attach {self.name} {self._init}
            ip link add name {self.name} up master site type veth peer name eth0 address 02:00:00:00:02:01 \\
                netns {self.name}
            ip -netns {self.name} address add {self.address}/24 dev eth0
            ip -netns {self.name} link set eth0 up
            ip -netns {self.name} route add default via {GATEWAY}"""], check=True)
        wait_for(self._has_booted, 120, f"{self.name} boots")
