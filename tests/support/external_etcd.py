# SPDX-License-Identifier: GPL-3.0-or-later
"""Debian's etcd as the store of a cluster. It listens on 127.0.0.1, which nodes with their own network can reach."""
import itertools
import os
import shutil
import signal
import subprocess
import tempfile

from certificates import Authority
from qdtest import wait_for

_PORTS = itertools.count(23790, 2)


class ExternalEtcd:
    """`count` members. If `secure`, they require a client certificate, and the user "qd" may use only /site/."""

    def __init__(self, count=1, secure=False, flags=()):
        self.dir = tempfile.mkdtemp(prefix="qd-etcd-")
        self.ports = [next(_PORTS) for _ in range(count)]
        self.processes = [None] * count
        self.member_flags = list(flags)
        self.secure = secure
        self.root = []
        self.password_file = os.path.join(self.dir, "password")
        if secure:
            self.authority = Authority(self.dir)
            certificate, key = self.authority.issue("server", "127.0.0.1")
            self.member_flags += ["--cert-file", certificate, "--key-file", key, "--client-cert-auth",
                                  "--trusted-ca-file", self.authority.certificate, "--bcrypt-cost", "4"]
            self.client = self.authority.issue("agent")
            certificate, key = self.authority.issue("root")
            self.root = ["--cacert", self.authority.certificate, "--cert", certificate, "--key", key]

    def urls(self):
        return [f"{'https' if self.secure else 'http'}://127.0.0.1:{port}" for port in self.ports]

    def flags(self, prefix="/site/a"):
        """For the agent, `quarterdeckd local up` and `qdctl store migrate`."""
        flags = ["--etcd-endpoints", ",".join(self.urls()), "--etcd-prefix", prefix]
        if self.secure:
            flags += ["--etcd-cafile", self.authority.certificate, "--etcd-certfile", self.client[0], "--etcd-keyfile",
                      self.client[1], "--etcd-username", "qd", "--etcd-password-file", self.password_file]
        return flags

    def start(self):
        self.start_members()
        if self.secure:
            for command in ("user add root:unused", "user grant-role root root", "user add qd:first", "role add qd",
                            "role grant-permission qd --prefix readwrite /site/", "user grant-role qd qd",
                            "auth enable"):
                self.ctl(*command.split())
            self.write_password("first")
        return self

    def write_password(self, password):
        """As an editor on Windows saves it."""
        with open(self.password_file, "w", encoding="utf-8-sig", newline="\r\n") as file:
            file.write(password + "\n")

    def start_members(self):
        """Starts those that are down, on the data that they have."""
        peers = [f"http://127.0.0.1:{port + 1}" for port in self.ports]
        for index, url in enumerate(self.urls()):
            if self.processes[index]:
                continue
            with open(os.path.join(self.dir, f"m{index}.log"), "ab") as log:
                self.processes[index] = subprocess.Popen(
                    ["etcd", "--name", f"m{index}", "--data-dir", f"{self.dir}/m{index}", "--listen-client-urls", url,
                     "--advertise-client-urls", url, "--listen-peer-urls", peers[index],
                     "--initial-advertise-peer-urls", peers[index],
                     "--initial-cluster", ",".join(f"m{i}={peer}" for i, peer in enumerate(peers)), *self.member_flags],
                    stdout=log, stderr=log, start_new_session=True)
        wait_for(lambda: self.ctl("get", "probe", check=False).returncode == 0, 30, "etcd serves")

    def ctl(self, *words, check=True, text=None):
        """Runs etcdctl as etcd's root user; its completed process."""
        running = ",".join(url for url, process in zip(self.urls(), self.processes) if process)
        run = subprocess.run(["etcdctl", "--endpoints", running, "--dial-timeout", "20s", "--command-timeout", "20s",
                              *self.root, *words], input=text, capture_output=True, text=True, errors="replace",
                             timeout=90, check=False, env={**os.environ, "ETCDCTL_API": "3"})
        if check and run.returncode != 0:
            raise AssertionError(f"etcdctl {' '.join(words)} exited {run.returncode}: {run.stderr}")
        return run

    def keys(self, prefix):
        return self.ctl("get", "--prefix", "--keys-only", prefix).stdout.split()

    def send_signal(self, number):
        for process in filter(None, self.processes):
            process.send_signal(number)

    def kill(self, *indexes):
        """Kills these members, or all."""
        for index in indexes or range(len(self.processes)):
            if self.processes[index]:
                self.processes[index].send_signal(signal.SIGKILL)
                self.processes[index].wait()
                self.processes[index] = None

    def stop(self):
        self.kill()
        shutil.rmtree(self.dir, ignore_errors=True)
