# SPDX-License-Identifier: GPL-3.0-or-later
"""An Internet made of the test's own namespaces, with data centres, homes and clouds.

    test's namespace ---- line ---- router ---- bridge ---- machines

The test's network namespace is the Internet's core, so the test is a visitor from VISITOR or VISITOR6, and every
machine reaches the test's servers. Use it only in a stock_host.Site or under isolate.py. A machine's number, from 1
to 12, determines its addresses.
"""
import contextlib
import ctypes
import fcntl
import ipaddress
import os
import socket
import struct
import subprocess
import sys
import tempfile
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from network_namespaces import CLONE_NEWNET, NewNamespace

VISITOR = "203.0.113.1"
VISITOR6 = "2001:db8::1"
TUNSETIFF = 0x400454CA
TAP_WITHOUT_HEADER = 0x1002
ROUTER_SYSCTLS = "sysctl -q net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1 net.ipv6.conf.default.accept_dad=0"
DHCP_SCRIPT = """#!/bin/sh -e
[ "$1" = bound ] || exit 0
ip -4 address flush dev "$interface"
ip address add "$ip/$mask" dev "$interface" valid_lft "$lease" preferred_lft "$lease"
ip route replace default via "$router"
"""


def _sh(script: str, *prefix: str) -> None:
    subprocess.run([*prefix, "sh", "-ec", script], check=True)


def hardware_address(number: int) -> str:
    return f"02:00:00:00:01:{number:02x}"


class Internet(contextlib.ExitStack):
    """Closing it removes its networks."""

    def __init__(self) -> None:
        super().__init__()
        assert not subprocess.check_output(["ip", "route", "show", "default"]), "this network has a way out"
        self.indexes = iter(range(1, 16))
        self.home_addresses = (f"203.0.113.{last}" for last in range(10, 255))
        _sh(ROUTER_SYSCTLS)
        for address in (f"{VISITOR}/32", f"{VISITOR6}/128"):
            _sh(f"ip address add {address} dev lo")
            self.callback(_sh, f"ip address delete {address} dev lo")


class Network:
    """Machines with public addresses, as in a data centre. `bridge` is a link of the test's namespace."""
    LINE_SCOPE = "global"

    def __init__(self, internet: Internet, subnet: str = "", *, ipv4: bool = True, ipv6: bool = False,
                 round_trip_ms: float = 0) -> None:
        """A `subnet` is private: the Internet has no route to it."""
        index = next(internet.indexes)
        self.bridge = f"lan{index}"
        self.subnet = ipaddress.ip_network(subnet or f"198.51.100.{16 * index}/28")
        self.has_ipv4, self.has_ipv6 = ipv4, ipv6
        self.router = internet.enter_context(NewNamespace())
        self._internet = internet
        self._line = f"line{index}"
        self._next_hop = f"198.18.{index}.2"
        self._prefix6 = f"2001:db8:{index}::"
        self.router.sh(ROUTER_SYSCTLS)
        _sh(f"ip link add {self.bridge} up type bridge mcast_snooping 0; ip link add router{index} up "
            f"master {self.bridge} type veth peer name eth0 netns {self.router.pid}")
        internet.callback(_sh, f"ip link delete {self.bridge}")
        self._lay_line(round_trip_ms)
        _sh(f"""ip link set {self._line} up
            ip address add 198.18.{index}.1/30 dev {self._line}; ip address add fe80::1/64 dev {self._line}
            ip route add {self._prefix6}/64 via fe80::2 dev {self._line} src {VISITOR6}""")
        self.router.sh(f"""ip link set wan up; ip link set eth0 up
            ip address add {self._next_hop}/30 dev wan scope {self.LINE_SCOPE}; ip address add fe80::2/64 dev wan
            ip address add {self.subnet[1]}/{self.subnet.prefixlen} dev eth0
            ip address add {self._prefix6}1/64 dev eth0
            ip route add default via 198.18.{index}.1; ip -6 route add default via fe80::1 dev wan""")
        if not subnet:
            self._announce(str(self.subnet))

    def _lay_line(self, round_trip_ms: float) -> None:
        if not round_trip_ms:  # without segmentation offload, so that rules see each packet's real length
            _sh(f"ip link add {self._line} gso_max_segs 1 type veth peer name wan gso_max_segs 1 "
                f"netns {self.router.pid}")
            self._internet.callback(_sh, f"ip link delete {self._line}")
            return
        taps = []
        for name in (self._line, "wan"):
            taps.append(os.open("/dev/net/tun", os.O_RDWR))
            self._internet.callback(os.close, taps[-1])
            fcntl.ioctl(taps[-1], TUNSETIFF, struct.pack("16sH22x", name.encode(), TAP_WITHOUT_HEADER))
        _sh(f"ip link set wan netns {self.router.pid}")
        self._internet.enter_context(subprocess.Popen(
            [sys.executable, Path(__file__).with_name("delay_line.py"), str(round_trip_ms / 2), *map(str, taps)],
            stdin=subprocess.PIPE, pass_fds=taps))

    def _announce(self, addresses: str) -> None:
        _sh(f"ip route replace {addresses} via {self._next_hop} src {VISITOR}")

    def _set_chain(self, name: str, hook: str, *rules: str) -> None:
        """Replaces a chain of the router's firewall."""
        lines = ["add table inet router", f"add chain inet router {name} {{ type {hook}; }}",
                 f"flush chain inet router {name}", *(f"add rule inet router {name} {rule}" for rule in rules)]
        subprocess.run([*self.router.enter, "nft", "-f", "-"], input="\n".join(lines) + "\n", text=True, check=True)

    def address(self, number: int) -> str:
        """The address on the machine's interface."""
        return str(self.subnet[1 + number]) if self.has_ipv4 else self.address6(number)

    def address6(self, number: int) -> str:
        return f"{self._prefix6}{10 + number}"

    def public_address(self, number: int) -> str:
        """The address from which the Internet sees the machine."""
        return self.address(number)

    def static_script(self, number: int) -> str:
        """Shell commands that configure the machine's eth0."""
        lines = ["ip link set eth0 up", "ip address flush dev eth0 scope global"]
        if self.has_ipv4:
            lines += [f"ip address add {self.address(number)}/{self.subnet.prefixlen} dev eth0",
                      f"ip route replace default via {self.subnet[1]}"]
        if self.has_ipv6:
            lines += [f"ip address add {self.address6(number)}/64 dev eth0 nodad",
                      f"ip -6 route replace default via {self._prefix6}1"]
        return "\n".join(lines) + "\n"

    def configure(self, number: int, *enter: str) -> None:
        """Configures eth0 in the namespace that the command `enter` enters."""
        _sh(self.static_script(number), *enter)

    def machine(self, number: int) -> NewNamespace:
        """A machine that has only namespaces of its own."""
        machine = self._internet.enter_context(NewNamespace())
        _sh(f"ip link add {self.bridge}-{number} up master {self.bridge} type veth "
            f"peer name eth0 address {hardware_address(number)} netns {machine.pid}")
        self.configure(number, *machine.enter)
        machine.address = self.address(number)
        return machine

    def connect(self, address: str, port: int, timeout: float = 5) -> socket.socket:
        """Connects from the router, so it works behind NAT and while the line is cut."""
        def from_router() -> socket.socket:
            with open(f"/proc/{self.router.pid}/ns/net", "rb") as file:
                if ctypes.CDLL(None, use_errno=True).setns(file.fileno(), CLONE_NEWNET) != 0:
                    raise OSError(ctypes.get_errno(), "setns")
            return socket.create_connection((address, port), timeout)
        with ThreadPoolExecutor(1) as thread:  # setns() affects only its thread
            return thread.submit(from_router).result()

    def set_cut(self, is_cut: bool) -> None:
        """A line that is cut loses every packet silently."""
        for hook, rule in (("prerouting", "iifname wan drop"), ("postrouting", "oifname wan drop")):
            self._set_chain(f"cut_{hook}", f"filter hook {hook} priority -500", *([rule] if is_cut else []))

    def set_mtu(self, mtu: int, black_hole: bool = False) -> None:
        """A black hole loses larger packets without ICMP errors, and does not fragment them."""
        link_mtu = 1500 if black_hole else mtu
        _sh(f"ip link set {self._line} mtu {link_mtu}")
        self.router.sh(f"ip link set wan mtu {link_mtu}")
        # Each end drops what arrives, before the kernel reassembles fragments.
        for device, enter in ((self._line, []), ("wan", self.router.enter)):
            remove = f"nft 'add table netdev {device}; delete table netdev {device}'"
            _sh(remove, *enter)
            if black_hole:
                _sh(f"nft 'table netdev {device} {{ chain hole {{ type filter hook ingress device {device} priority 0; "
                    f"meta length > {mtu} drop; }}; }}'", *enter)
                self._internet.callback(_sh, remove, *enter)


class Cloud(Network):
    """Each machine has a private address, which the router maps to a public one of its own."""

    def __init__(self, internet: Internet, subnet: str = "172.31.0.0/24", **options: float) -> None:
        super().__init__(internet, subnet, **options)
        self._first_public = 16 * int(self.bridge.removeprefix("lan"))
        self._announce(f"192.0.2.{self._first_public}/28")
        pairs = [(self.address(number), self.public_address(number)) for number in range(1, 13)]
        self._set_chain("inward", "nat hook prerouting priority -100",
                        *(f"ip daddr {public} dnat ip to {private}" for private, public in pairs))
        self._set_chain("outward", "nat hook postrouting priority 100",
                        *(f"ip saddr {private} snat ip to {public}" for private, public in pairs))

    def public_address(self, number: int) -> str:
        return f"192.0.2.{self._first_public + number}"


class Home(Network):
    """A LAN with DHCP behind one public address. The router admits only replies and forwarded ports, also on IPv6."""
    LINE_SCOPE = "link"  # so that masquerading chooses the public address

    def __init__(self, internet: Internet, subnet: str = "192.168.1.0/24", *, random_ports: bool = False,
                 **options: float) -> None:
        """With `random_ports`, each destination sees another port, which defeats hole punching."""
        super().__init__(internet, subnet, **options)
        self.leases: dict[int, str] = {}  # addresses other than the default, by machine number
        self._forwards: dict[tuple[str, int], str] = {}
        self._public = ""
        self._dhcp_lock = threading.Lock()  # the server runs for one machine at a time
        self.change_public_address()
        self._set_chain("outward", "nat hook postrouting priority 100",
                        f"oifname wan ip saddr {self.subnet} masquerade {'fully-random' if random_ports else ''}")
        for hook in ("input", "forward"):
            self._set_chain(f"guard_{hook}", f"filter hook {hook} priority 0", "ct status dnat accept",
                            "iifname wan ct state new drop", "oifname wan ct state invalid drop")

    def address(self, number: int) -> str:
        return self.leases.get(number) or str(self.subnet[9 + number])

    def public_address(self, number: int = 0) -> str:
        return self._public

    def change_public_address(self) -> str:
        """The router forgets its connections, as after a new dial-in."""
        former, self._public = self._public, next(self._internet.home_addresses)
        self.router.sh(f"ip address add {self._public}/32 dev wan")
        self._announce(self._public)
        if former:
            self.router.sh(f"ip address delete {former}/32 dev wan")
            _sh(f"ip route delete {former}")
        return self._public

    def spoil_mappings(self, port: int) -> None:
        """UDP from this port gets no reply, as if its NAT mappings had kept a former public address. 0 undoes it."""
        self._set_chain("stale", "filter hook forward priority 0", f"oifname wan udp sport {port} drop")

    def forward(self, public_port: int, number: int, port: int, protocol: str = "tcp") -> None:
        self._forwards[protocol, public_port] = f"{self.address(number)}:{port}"
        self._set_chain("inward", "nat hook prerouting priority -100", *(
            f"iifname wan {kind} dport {outer} dnat ip to {inner}" for (kind, outer), inner in self._forwards.items()))

    def configure(self, number: int, *enter: str) -> None:
        """The machine asks for its lease. Call it again after a change of `leases`."""
        super().configure(number, *enter)
        with tempfile.TemporaryDirectory() as name:
            settings, script = Path(name, "udhcpd.conf"), Path(name, "script")
            settings.write_text(
                f"interface eth0\nstart {self.subnet[2]}\nend {self.subnet[-2]}\nlease_file {name}/leases\n"
                f"pidfile {name}/pid\noption subnet {self.subnet.netmask}\noption router {self.subnet[1]}\n"
                f"static_lease {hardware_address(number)} {self.address(number)}\n")
            _sh(f'printf %s "$TEXT" >{script}; chmod +x {script}', "env", f"TEXT={DHCP_SCRIPT}")  # avoids ETXTBSY
            with self._dhcp_lock, subprocess.Popen([*self.router.enter, "busybox", "udhcpd", "-f", settings],
                                                   stderr=subprocess.DEVNULL) as server:
                try:
                    _sh(f"busybox udhcpc -fqn -t 30 -T 1 -i eth0 -s {script} 2>/dev/null", *enter)
                finally:
                    server.kill()
