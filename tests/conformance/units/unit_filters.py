# SPDX-License-Identifier: GPL-3.0-or-later
"""IPAddressAllow=, IPAddressDeny= and device policies, which need BPF. The machine has only its loopback."""
import ipaddress
import os
import random
import unittest

from qdtest import main, program, proves, wait_for
from unit_machine import MachineCase

# Arguments: a port, and addresses. It prints those from which a datagram to the port returns.
PROBE = """import socket, sys
for address in sys.argv[2:]:
    with socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET, socket.SOCK_DGRAM) as client:
        client.settimeout(0.5)
        try:
            client.bind((address, 0))
            client.sendto(b"x", (address, int(sys.argv[1])))
            client.recv(1)
            print(address)
        except (PermissionError, TimeoutError):
            pass
"""
# It prints the peer of each datagram, and returns it. The port is 0 for a socket that it has been passed.
ECHO = """import socket, sys
server = socket.socket(fileno=3) if sys.argv[1] == "0" else socket.socket(socket.AF_INET6, socket.SOCK_DGRAM)
if sys.argv[1] != "0":
    server.bind(("::", int(sys.argv[1])))
while True:
    data, peer = server.recvfrom(1)
    print(peer[0].removeprefix("::ffff:"), flush=True)
    server.sendto(data, peer)
"""
PYTHON = "/usr/bin/python3 /etc/systemd/system"
PEERS = ["127.0.0.1", "127.0.0.2", "127.1.0.1", "::1"]
HAS_V2 = any(os.path.exists(f"/sys/fs/cgroup/{top}cgroup.controllers") for top in ("", "unified/"))


def service(command: str, *options: str) -> str:
    return "\n".join(["[Service]", f"ExecStart={command}", *options]) + "\n"


@unittest.skipIf(os.geteuid() != 0 or not HAS_V2, "needs root and cgroup v2")
class Filters(MachineCase):
    net = True
    units = {"probe.py": PROBE, "echo.py": ECHO, "open.service": service(f"{PYTHON}/echo.py 7000"),
             "closed.slice": "[Slice]\nIPAddressDeny=any\n"}

    def start(self, name: str, text: str) -> None:
        self.machine.write_unit(name, text)
        self.sh(f"systemctl daemon-reload && systemctl restart {name}")

    def await_port(self, port: int) -> None:
        wait_for(lambda: self.sh(f"ss -Hlun sport = :{port}"), 10, f"the port {port}")

    def reached_by(self, *options: str, peers: list[str] = PEERS) -> list[str]:
        self.sh("systemctl start open")
        self.await_port(7000)
        self.start("client.service", service(f"{PYTHON}/probe.py 7000 {' '.join(peers)}", "Type=oneshot",
                                             "StandardOutput=truncate:/run/reached", *options))
        return self.sh("cat /run/reached").split()

    def admitted_at(self, port: int) -> list[str]:
        return self.sh(f"{PYTHON}/probe.py {port} {' '.join(PEERS)}").split()

    def inner_engine(self, name: str, prefix: str, unit: str) -> str:
        """Runs `unit` under its own engine, after the command `prefix`. Gives what that engine does not enforce."""
        self.machine.write_unit(f"{name}/inner.service", unit)
        self.start(f"{name}.service", service(
            f"/bin/sh -c '{prefix} {program('quarterdeck-unitd')} --run /run/{name} --log /run/{name} "
            f"--target inner.service --private-socket /run/{name}/bus --unit-path /etc/systemd/system/{name}'",
            "Delegate=yes", "PrivateMounts=yes", f"RuntimeDirectory={name}"))
        self.addCleanup(self.sh, f"systemctl stop {name}")
        wait_for(lambda: self.machine.run("test", "-e", f"/run/{name}/done").returncode == 0, 20, "the inner unit")
        return self.sh(f"busctl --address=unix:path=/run/{name}/bus call org.freedesktop.systemd1 "
                       "/org/freedesktop/systemd1 org.freedesktop.systemd1.Manager ListUnenforcedSettings")

    @proves()
    def test_an_allowed_peer_prevails_over_a_denied_one(self) -> None:
        for options, reached in (
                ((), PEERS),
                (("IPAddressDeny=any",), []),
                (("IPAddressAllow=127.0.0.2",), PEERS),
                (("IPAddressDeny=any", "IPAddressAllow=localhost"), PEERS),
                (("IPAddressDeny=127.0.0.1", "IPAddressAllow=127.0.0.0/8"), PEERS),
                (("IPAddressDeny=any", "IPAddressAllow=127.0.0.9/16"), PEERS[:2]),
                (("IPAddressDeny=0.0.0.0/0",), ["::1"]),
                (("IPAddressDeny=::/0", "IPAddressDeny=127.0.0.2 link-local"), ["127.0.0.1", "127.1.0.1"]),
                (("IPAddressDeny=any", "IPAddressDeny="), PEERS),
                (("Slice=closed.slice",), []),
                (("Slice=closed-below.slice", "IPAddressAllow=::1"), ["::1"])):
            with self.subTest(options):
                self.assertEqual(self.reached_by(*options), reached)
                self.assertEqual(self.machine.show("client", "Warnings"), "")

    @proves()
    def test_random_lists_agree_with_a_model(self) -> None:
        choose = random.Random(113)
        peers = [f"127.0.0.{number}" for number in range(1, 64)]
        for _ in range(5):
            # The server replies from 127.0.0.1, which is therefore always allowed.
            allowed, denied = ([ipaddress.ip_network((choose.choice(peers), choose.randint(27, 32)), strict=False)
                                for _ in range(4)] for _ in range(2))
            wanted = [peer for peer in peers if any(ipaddress.ip_address(peer) in each for each in allowed)
                      or not any(ipaddress.ip_address(peer) in each for each in denied)]
            self.assertEqual(self.reached_by(f"IPAddressAllow=127.0.0.1 {' '.join(map(str, allowed))}",
                                             f"IPAddressDeny={' '.join(map(str, denied))}", peers=peers[1:]),
                             [peer for peer in wanted if peer != peers[0]])

    @proves()
    def test_a_servers_filter_changes_while_it_runs_and_outlasts_the_engine(self) -> None:
        self.start("server.service", service(f"{PYTHON}/echo.py 7001", "IPAddressDeny=any", "IPAddressAllow=127.0.0.2",
                                             "StandardOutput=append:/run/received"))
        self.await_port(7001)
        self.assertEqual(self.admitted_at(7001), ["127.0.0.2"])
        self.assertEqual(self.sh("cat /run/received"), "127.0.0.2\n")

        self.sh("systemctl reset-failed")
        self.restart_engine()
        self.assertEqual(self.admitted_at(7001), ["127.0.0.2"])
        self.sh("systemctl set-property server IPAddressAllow=::1 IPAddressAllow=127.1.0.0/16")
        self.sh("systemctl daemon-reload")
        self.assertEqual(self.machine.show("server", "IPAddressAllow"), "127.0.0.2/32 ::1/128 127.1.0.0/16")
        self.assertEqual(self.admitted_at(7001), PEERS[1:])
        self.sh("systemctl set-property server IPAddressDeny=")
        self.assertEqual(self.admitted_at(7001), PEERS)

    @proves()
    def test_a_change_of_a_slice_reaches_its_running_units(self) -> None:
        self.start("member.service", service(f"{PYTHON}/echo.py 7002", "Slice=changing.slice"))
        self.await_port(7002)
        self.sh("systemctl set-property changing.slice IPAddressDeny=127.0.0.0/8")
        self.assertEqual(self.admitted_at(7002), ["::1"])

    @proves()
    def test_a_socket_unit_has_its_own_filter(self) -> None:
        self.machine.write_unit("activated.service", service(f"{PYTHON}/echo.py 0"))
        self.start("activated.socket", "[Socket]\nListenDatagram=7003\nIPAddressDeny=any\nIPAddressAllow=127.0.0.2\n")
        self.assertEqual(self.sh(f"{PYTHON}/probe.py 7003 127.0.0.1"), "")
        self.assertEqual(self.machine.show("activated.service", "ActiveState"), "inactive")
        wait_for(lambda: self.sh(f"{PYTHON}/probe.py 7003 127.0.0.2"), 10, "the service")
        self.assertEqual(self.admitted_at(7003), ["127.0.0.2"])

    @proves()
    def test_a_transient_unit_cannot_connect(self) -> None:
        self.start("web.service", service("/usr/bin/python3 -m http.server -b 127.0.0.1 -d /run/systemd/system 8000"))
        fetch = "curl -sf -m 1 -o /dev/null http://127.0.0.1:8000/"
        wait_for(lambda: self.machine.run(*fetch.split()).returncode == 0, 10, "the server")
        run = "systemd-run --service-type=oneshot -p IPAddressDeny=any"
        self.assertEqual(self.machine.run(*f"{run} --unit denied {fetch}".split()).returncode, 1)
        self.assertEqual(self.machine.show("denied", "ExecMainStatus"), "28")  # a timeout
        self.sh(f"{run} -p IPAddressAllow=localhost -p IPAddressAllow=multicast {fetch}")

    @proves()
    def test_devices_are_limited_without_the_controller_of_cgroup_v1(self) -> None:
        script = ("for each in null zero full; do true </dev/$$each && echo r-$$each; "
                  "true >/dev/$$each && echo w-$$each; "
                  "done >/run/devices/opened; touch /run/devices/done; exec sleep 1000")
        unenforced = self.inner_engine("devices", "umount -l /sys/fs/cgroup/devices; exec", service(
            f"/bin/bash -c '{script}'", "DevicePolicy=strict", "DeviceAllow=/dev/null rw", "DeviceAllow=/dev/zero r"))
        self.assertEqual(self.sh("cat /run/devices/opened").split(), ["r-null", "w-null", "r-zero"])
        self.assertEqual(unenforced, "as 0\n")

    @proves()
    def test_without_bpf_a_unit_runs_and_is_listed(self) -> None:
        unenforced = self.inner_engine("weak", "exec setpriv --bounding-set=-sys_admin,-bpf,-net_admin", service(
            "/bin/sh -c 'touch /run/weak/done; exec sleep 1000'", "IPAddressDeny=any", "PrivateNetwork=yes"))
        self.assertIn("inner.service IPAddressDeny= is not enforced: cannot", unenforced)
        self.assertIn("inner.service PrivateNetwork= cannot be applied on this machine", unenforced)


if __name__ == "__main__":
    main()
