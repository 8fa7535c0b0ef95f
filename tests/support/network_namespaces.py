# SPDX-License-Identifier: GPL-3.0-or-later
"""Network namespaces for tests of the overlay: a local cluster's nodes, and stand-ins for containers and peers."""
import concurrent.futures
import ctypes
import ipaddress
import json
import socket
import subprocess

from qdtest import wait_for

CLONE_NEWNET = 0x40000000


class Namespace:
    """The network and mount namespaces of a process."""

    def __init__(self, pid):
        self.pid = pid
        self.enter = ["nsenter", "--target", str(pid), "--net", "--mount"]

    def attempt(self, script):
        return subprocess.run([*self.enter, "sh", "-ec", script], capture_output=True, text=True, timeout=120,
                              check=False)

    def sh(self, script):
        done = self.attempt(script)
        if done.returncode != 0:
            raise AssertionError(f"{script!r} exited {done.returncode}: {done.stdout}{done.stderr}")
        return done.stdout

    def ip(self, words):
        """The JSON output of `ip`; an empty list if it fails."""
        return json.loads(self.attempt(f"ip -details -json {words}").stdout or "[]")

    def read(self, path):
        """None if the file does not exist."""
        try:
            with open(f"/proc/{self.pid}/root{path}", encoding="utf-8") as file:
                return file.read()
        except FileNotFoundError:
            return None

    def variables(self, path):
        return dict(line.split("=", 1) for line in (self.read(path) or "").splitlines())

    def socket(self, kind=socket.SOCK_STREAM, family=socket.AF_INET):
        def create():
            with open(f"/proc/{self.pid}/ns/net", "rb") as file:
                if ctypes.CDLL(None, use_errno=True).setns(file.fileno(), CLONE_NEWNET) != 0:
                    raise OSError(ctypes.get_errno(), "setns")
            return socket.socket(family, kind)
        with concurrent.futures.ThreadPoolExecutor(1) as thread:  # setns() affects only its thread
            made = thread.submit(create).result()
        made.settimeout(20)
        return made


class NewNamespace(Namespace):
    """A machine with only a loopback interface and an empty /run. A context manager."""

    def __init__(self):
        self.process = subprocess.Popen(
            ["unshare", "--net", "--mount", "sh", "-ec",
             "ip link set lo up; mount -t tmpfs tmpfs /run; echo; exec cat"],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        if not self.process.stdout.readline():
            raise AssertionError("cannot create a namespace")
        super().__init__(self.process.pid)
        self.address = None

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.attempt("ip link delete eth0")  # the kernel would remove it only later
        self.process.communicate()

    def move_in(self, node, command):
        """Runs `command` in the node's network namespace, where PID stands for this namespace."""
        script = command.replace("PID", str(self.pid))
        subprocess.run(["nsenter", "--target", str(node.pid), "--net", "sh", "-ec", script], check=True)

    def attach(self, node, subnet, mtu):
        """Connects it to a node like a container, with the subnet's first address as its gateway."""
        network = ipaddress.ip_network(subnet)
        name = f"veth{self.pid}"
        self.move_in(node, f"ip link add {name} mtu {mtu} up type veth peer name eth0 mtu {mtu} netns PID; "
                           f"ip address add {network[1]}/{network.prefixlen} dev {name}")
        self.address = str(network[2])
        self.sh(f"ip address add {self.address}/{network.prefixlen} dev eth0; ip link set eth0 up; "
                f"ip route add default via {network[1]}")
        return self

    def attach_to_overlay(self, node):
        """Uses the range of the node's native runtime."""
        native = wait_for(lambda: node.variables("/run/quarterdeck/network/native.env"), 30, "native.env")
        return self.attach(node, native["SUBNET"], native["MTU"])

    def join_lan(self, node, address):
        """Connects it to the nodes' network. It reaches every node except `node`."""
        mac = "0a:00:" + socket.inet_aton(address).hex(":")  # the nodes may remember it from an earlier test
        self.move_in(node, f"ip link add link eth0 name lan address {mac} netns PID type macvlan")
        self.address = address
        self.sh(f"ip link set lan name eth0; ip address add {address}/24 dev eth0; ip link set eth0 up")
        # A node whose rules were just flushed redirects a Service's address to its gateway, for five minutes.
        self.sh("echo 0 | tee /proc/sys/net/ipv4/conf/*/accept_redirects")
        return self


def node_namespace(cluster, number):
    """Valid until the node is crashed or rebooted."""
    return Namespace(wait_for(lambda: cluster.engine_pid(number), 30, "the unit engine"))
