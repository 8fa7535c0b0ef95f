# SPDX-License-Identifier: GPL-3.0-or-later
"""The real Kubernetes control plane on loopback, as the reference for comparisons and benchmarks.

    with RealKubernetes(controllers=True, scheduler=True) as real:
        real.kubectl("get", "namespaces")

No kubelet runs. `add_node` registers a node as a plain object; a test then writes the status of its pods itself.
"""
import json
import os
import secrets
import shutil
import socket
import ssl
import subprocess
import tempfile
import urllib.error
import urllib.request
from typing import Any, Optional, Sequence

from qdtest import SOURCE, wait_for

TOOLS = os.environ.get("QD_KUBE_TOOLS") or os.path.join(SOURCE, "build", "kube-tools", "bin")
HOST = "127.0.0.1"


def tool(name: str) -> str:
    """The path of kubectl, helm, k9s or a program of the control plane."""
    path = os.path.join(TOOLS, name)
    if not os.access(path, os.X_OK):
        raise FileNotFoundError(f"{path} is missing; run ./qd test --full, or set QD_KUBE_TOOLS")
    return path


def _free_ports(count: int) -> list[int]:
    sockets = [socket.create_server((HOST, 0)) for _ in range(count)]
    ports = [each.getsockname()[1] for each in sockets]
    for each in sockets:
        each.close()
    return ports


class RealKubernetes:
    """etcd and kube-apiserver, and optionally kube-controller-manager and kube-scheduler.

    The constructor only writes files, so that a benchmark can time `start` alone.
    """

    def __init__(self, controllers: bool = False, scheduler: bool = False, scheduler_flags: Sequence[str] = (),
                 etcd_servers: Sequence[str] = ()):
        """With `etcd_servers`, no etcd is started."""
        self._etcd_servers = ",".join(etcd_servers)
        self.directory = tempfile.mkdtemp(prefix="qd-real-kubernetes-")
        self.port, self._etcd_port, self._peer_port = _free_ports(3)
        self.url = f"https://{HOST}:{self.port}"
        self.token = secrets.token_hex(16)
        self.certificate = self._path("tls.crt")
        self.processes: dict[str, subprocess.Popen] = {}
        self._controllers = controllers
        self._scheduler_flags = list(scheduler_flags) if scheduler else None
        self._openssl("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout",
                      "tls.key", "-out", "tls.crt", "-subj", "/CN=reference", "-addext", f"subjectAltName=IP:{HOST}")
        self._openssl("genrsa", "-out", "sa.key", "2048")
        unprivileged = secrets.token_hex(16)
        with open(self._path("tokens.csv"), "w", encoding="utf-8") as file:
            file.write(f"{self.token},admin,1,system:masters\n{unprivileged},guest,2\n")
        self.kubeconfig = self._write_kubeconfig("kubeconfig", self.token)
        # The user "guest" has no role.
        self.guest_kubeconfig = self._write_kubeconfig("guest.kubeconfig", unprivileged)
        self._opener = urllib.request.build_opener(
            urllib.request.ProxyHandler({}),
            urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=self.certificate)))

    def __enter__(self) -> "RealKubernetes":
        return self.start()

    def __exit__(self, *_: object) -> None:
        self.stop()

    @property
    def pids(self) -> dict[str, int]:
        """By program name."""
        return {name: process.pid for name, process in self.processes.items()}

    def start(self) -> "RealKubernetes":
        """Returns when the API server is ready and the namespace "default" accepts pods."""
        try:
            self._start()
        except BaseException:
            self.stop()
            raise
        return self

    def stop(self) -> None:
        for process in reversed(self.processes.values()):
            process.kill()
            process.wait()
        self.processes.clear()
        shutil.rmtree(self.directory, ignore_errors=True)

    def request(self, method: str, path: str, body: Any = None, content_type: str = "") -> tuple[int, Any]:
        """As the administrator. Returns the status and the body, parsed if it is JSON. PATCH is a merge patch."""
        default_type = "application/merge-patch+json" if method == "PATCH" else "application/json"
        request = urllib.request.Request(
            self.url + path, None if body is None else json.dumps(body).encode(), method=method,
            headers={"Authorization": f"Bearer {self.token}", "Content-Type": content_type or default_type})
        try:
            response = self._opener.open(request, timeout=120)
        except urllib.error.HTTPError as error:
            response = error
        with response:
            text = response.read().decode()
            return response.status, json.loads(text) if "json" in response.headers.get_content_type() else text

    def kubectl(self, *arguments: str, stdin: Optional[str] = None, check: bool = True) -> subprocess.CompletedProcess:
        command = [tool("kubectl"), "--kubeconfig", self.kubeconfig, "--cache-dir", self._path("cache"), *arguments]
        result = subprocess.run(command, input=stdin, capture_output=True, text=True, timeout=300, check=False)
        if check and result.returncode != 0:
            raise AssertionError(f"kubectl {' '.join(arguments)}: {result.stderr}")
        return result

    def add_node(self, name: str, cpu: str = "4", memory: str = "8Gi", pods: int = 110) -> None:
        capacity = {"cpu": cpu, "memory": memory, "pods": str(pods)}
        node = {"metadata": {"name": name, "labels": {"kubernetes.io/hostname": name}},
                "status": {"capacity": capacity, "allocatable": capacity,
                           "conditions": [{"type": "Ready", "status": "True"}]}}
        for status, body in (self.request("POST", "/api/v1/nodes", node),
                             self.request("PATCH", f"/api/v1/nodes/{name}", {"spec": {"taints": None}})):
            if status >= 300:
                raise AssertionError(f"Cannot add the node {name}: {body}")

    def _start(self) -> None:
        etcd, peer = f"http://{HOST}:{self._etcd_port}", f"http://{HOST}:{self._peer_port}"
        if not self._etcd_servers:
            self._run("etcd", "--data-dir=etcd", f"--listen-client-urls={etcd}", f"--advertise-client-urls={etcd}",
                      f"--listen-peer-urls={peer}", f"--initial-advertise-peer-urls={peer}",
                      f"--initial-cluster=default={peer}")
        # Debian's etcd does not answer the progress requests that WatchList needs.
        self._run(tool("kube-apiserver"), f"--etcd-servers={self._etcd_servers or etcd}", f"--bind-address={HOST}",
                  f"--advertise-address={HOST}", f"--secure-port={self.port}", "--endpoint-reconciler-type=none",
                  "--tls-cert-file=tls.crt", "--tls-private-key-file=tls.key", "--token-auth-file=tokens.csv",
                  "--authorization-mode=RBAC", "--allow-privileged", "--service-account-key-file=sa.key",
                  "--service-account-signing-key-file=sa.key",
                  "--service-account-issuer=https://kubernetes.default.svc",
                  "--service-cluster-ip-range=10.100.0.0/16",
                  f"--feature-gates=WatchList={bool(self._etcd_servers)}")
        self._wait_for("/readyz")
        self._wait_for("/api/v1/namespaces/default")
        common = [f"--kubeconfig={self.kubeconfig}", "--secure-port=0", "--leader-elect=false"]
        if self._scheduler_flags is not None:
            self._run(tool("kube-scheduler"), *common, *self._scheduler_flags)
        accounts = "/api/v1/namespaces/default/serviceaccounts"
        if self._controllers:
            self._run(tool("kube-controller-manager"), *common, "--service-account-private-key-file=sa.key",
                      "--root-ca-file=tls.crt", "--flex-volume-plugin-dir=flex",
                      "--controllers=*,-node-lifecycle-controller")
        else:
            self.request("POST", accounts, {"metadata": {"name": "default"}})
        self._wait_for(accounts + "/default")

    def _wait_for(self, path: str) -> None:
        def is_served() -> bool:
            for name, process in self.processes.items():
                if process.poll() is not None:
                    with open(self._path(name + ".log"), encoding="utf-8", errors="replace") as log:
                        raise RuntimeError(f"{name} exited with status {process.returncode}:\n{log.read()[-2000:]}")
            try:
                return self.request("GET", path)[0] == 200
            except OSError:
                return False
        wait_for(is_served, 120, f"{path} of the real API server")

    def _run(self, program: str, *arguments: str) -> None:
        name = os.path.basename(program)
        with open(self._path(name + ".log"), "wb") as log:
            self.processes[name] = subprocess.Popen(
                [program, *arguments], cwd=self.directory, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def _write_kubeconfig(self, name: str, token: str) -> str:
        config = {
            "apiVersion": "v1", "kind": "Config", "current-context": "real",
            "clusters": [{"name": "real", "cluster": {"server": self.url, "certificate-authority": self.certificate}}],
            "users": [{"name": "real", "user": {"token": token}}],
            "contexts": [{"name": "real", "context": {"cluster": "real", "user": "real"}}]}
        with open(os.open(self._path(name), os.O_WRONLY | os.O_CREAT, 0o600), "w", encoding="utf-8") as file:
            json.dump(config, file)
        return self._path(name)

    def _openssl(self, *arguments: str) -> None:
        subprocess.run(["openssl", *arguments], cwd=self.directory, check=True, capture_output=True)

    def _path(self, name: str) -> str:
        return os.path.join(self.directory, name)
