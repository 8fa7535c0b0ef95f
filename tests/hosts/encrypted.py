# SPDX-License-Identifier: GPL-3.0-or-later
"""What a neighbour on the LAN reads of three hosts with their own kernels, and what the encryption costs."""
import json
import re
import secrets
import socket
import subprocess
from collections.abc import Callable

import kernel_host
import packages
import sample_images
import user_mode_kernel
from guide import Section
from host_cluster import INSTALL_GUIDE, HostCase, HostCluster, eventually
from kernel_host import KernelHost
from qdtest import main, wait_for
from stock_host import log, on_each

PROGRAMS = ("busybox", "drbd-utils", "haproxy", "iperf3", "kubernetes-client", "openssl", "sockperf",
            "wireguard-tools")
SITES = ("pod", "unit", "host-network")
PAGES = {name: f"page-{secrets.token_hex(12)}" for name in SITES}
COOKIES = {name: f"cookie-{secrets.token_hex(12)}" for name in SITES}
ON_VOLUME = f"file-{secrets.token_hex(12)}"
END = b"end-of-capture"
UNIT = f"""[Service]
ExecStartPre=sh -c 'mkdir -p /run/site && echo {PAGES["unit"]} >/run/site/index.html'
ExecStart=busybox httpd -f -p 8082 -h /run/site
[X-Fleet]
MachineID=MACHINE
[X-Ingress]
Host=unit.test
Port=8082
TLSSecret=sites
"""


def site(name: str, node: str, port: int, **spec: object) -> list[dict]:
    script = f"mkdir -p /tmp/site && echo {PAGES[name]} >/tmp/site/index.html && exec httpd -f -p {port} -h /tmp/site"
    server = {"name": "web", "image": "site:1", "command": ["sh", "-c", script]}
    path = {"path": "/", "pathType": "Prefix", "backend": {"service": {"name": name, "port": {"number": 80}}}}
    specs = {
        ("v1", "Pod"): {"nodeName": node, "containers": [server], **spec},
        ("v1", "Service"): {"type": "NodePort", "selector": {"site": name},
                            "ports": [{"port": 80, "targetPort": port, "nodePort": port + 22000}]},
        ("networking.k8s.io/v1", "Ingress"): {"tls": [{"hosts": [f"{name}.test"], "secretName": "sites"}],
                                              "rules": [{"host": f"{name}.test", "http": {"paths": [path]}}]}}
    return [{"apiVersion": version, "kind": kind, "metadata": {"name": name, "labels": {"site": name}}, "spec": each}
            for (version, kind), each in specs.items()]


def volume_with_writer() -> list[dict]:
    claim = {"storageClassName": "replicated", "accessModes": ["ReadWriteOnce"],
             "resources": {"requests": {"storage": "64Mi"}}}
    writer = {"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "writer"}}],
              "containers": [{"name": "main", "image": "site:1", "command": ["sleep", "100000"],
                              "volumeMounts": [{"name": "data", "mountPath": "/data"}]}]}
    return [{"apiVersion": "v1", "kind": kind, "metadata": {"name": "writer"}, "spec": spec}
            for kind, spec in (("PersistentVolumeClaim", claim), ("Pod", writer))]


class Encrypted(HostCase):
    """Visitors enter at node-1. The sites run on the other nodes."""

    @classmethod
    def create_cluster(cls) -> HostCluster:
        return HostCluster([*packages.dependencies(packages.current()), *PROGRAMS, *kernel_host.PACKAGES])

    @classmethod
    def install(cls) -> None:
        cluster, kernel = cls.cluster, user_mode_kernel.kernel()
        steps = Section(INSTALL_GUIDE, "Set up a cluster").steps
        cluster.package_directory = packages.current()
        template = cluster.new_host(9)
        cluster.run_step(template, steps[0])
        template.install(*PROGRAMS)
        sample_images.save(template.root / "root/site.tar", sample_images.image("site:1"))
        kernel_host.prepare_template(template)
        hosts = [KernelHost(cluster.site, number, template, kernel) for number in (1, 2, 3)]
        on_each(hosts, KernelHost.boot)
        cluster.voters = list(hosts)
        cluster.follow(steps[1:3])

        first = cluster.first
        objects = (site("pod", "node-2", 8080) + site("host-network", "node-3", 8081, hostNetwork=True)
                   + volume_with_writer())
        first.write("/root/sites.json", json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))
        first.write("/root/site.service", UNIT.replace("MACHINE", hosts[1].output("cat /etc/machine-id").strip()))
        names = ",".join(f"DNS:{name}.test" for name in SITES)
        first.run(f"openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=sites -addext subjectAltName={names} "
                  "-keyout key.pem -out sites.pem 2>/dev/null")
        (cluster.site.directory / "sites.pem").write_text(first.output("cat sites.pem") + "\n")
        first.output("mkdir -p .kube && qdctl kubeconfig >.kube/config")
        first.run("qdctl image import site.tar && kubectl create secret tls sites --cert sites.pem --key key.pem")
        first.run("qdctl ingress enable --node node-1 && kubectl apply --validate=false -f sites.json")
        first.run("qdctl unit start ./site.service")
        first.run("kubectl wait --for=condition=Ready --timeout=100s pod --all")

    def visit(self, name: str) -> None:
        result = subprocess.run(
            ["curl", "--silent", "--show-error", "--noproxy", "*", "--max-time", "10", "--cookie", COOKIES[name] + "=1",
             "--resolve", f"{name}.test:443:{self.cluster.first.address}",
             "--cacert", self.cluster.site.directory / "sites.pem", f"https://{name}.test/"],
            capture_output=True, text=True)
        self.assertEqual(result.stdout.strip(), PAGES[name], result.stderr)

    def await_copies(self) -> None:
        eventually(lambda: self.assertEqual([row["replication"] for row in self.cluster.qdctl_items("volume list")],
                                            ["current"]), 120, "both copies are current")

    def use_everything(self) -> None:
        for name in SITES:
            eventually(lambda name=name: self.visit(name), 60, f"a visit of {name}.test")
        for port, name in ((30080, "pod"), (30081, "host-network")):  # a pod calls another node's port
            page = self.cluster.kubectl(f"exec pod -- wget -qO- {self.cluster.first.address}:{port}")
            self.assertIn(PAGES[name], page)
        self.assertIn(PAGES["host-network"], self.cluster.kubectl("exec pod -- wget -qO- host-network"))
        self.cluster.kubectl(f"exec writer -- sh -c 'echo {ON_VOLUME} >/data/file && sync'")

    def capture(self, action: Callable[[], None]) -> bytes:
        """The packets between the nodes. The test's own commands go to the nodes in plain text."""
        addresses = [host.address for host in self.cluster.nodes]
        between = " and ".join(f"({' or '.join(f'{end} {each}' for each in addresses)})" for end in ("src", "dst"))
        path = self.cluster.site.directory / "capture"
        command = ["tcpdump", "-i", "site", "-B", "32768", "--immediate-mode", "-U", "-w", "-",
                   f"({between}) or udp port 9"]
        with path.open("wb") as file, subprocess.Popen(command, stdout=file, stderr=subprocess.PIPE) as tcpdump:
            def is_complete() -> bool:
                with socket.socket(type=socket.SOCK_DGRAM) as last:
                    last.sendto(END, (addresses[0], 9))
                return END in path.read_bytes()
            try:
                self.assertIn(b"listening", tcpdump.stderr.readline())
                action()
                wait_for(is_complete, 20, "the end of the capture")
            finally:
                tcpdump.terminate()
        return path.read_bytes()

    def readable_secrets(self) -> set[str]:
        self.await_copies()
        packets = self.capture(self.use_everything)
        return {each for each in (*PAGES.values(), *COOKIES.values(), ON_VOLUME) if each.encode() in packets}

    def measure(self, backend: str) -> None:
        """From node-1 to node-2: to its own address, as for a unit, and to its address in the pod network."""
        client, server = self.cluster.nodes[:2]
        subnet = server.output(". /run/flannel/subnet.env; echo $FLANNEL_SUBNET").strip()
        for way, address in (("node", server.address), ("pod network", subnet.rpartition(".")[0] + ".0")):
            server.output(f"systemd-run --quiet --collect --unit rate iperf3 --server --bind {address} --port 5301; "
                          f"systemd-run --quiet --collect --unit delay sockperf server --tcp --ip {address}")
            report = eventually(lambda address=address: client.output(f"iperf3 --json -t 5 -p 5301 -c {address}"), 30,
                                "iperf3")
            delays = client.output(f"sockperf ping-pong --tcp --full-rtt --time 5 --ip {address}")
            server.output("systemctl stop rate delay")
            rate = json.loads(report)["end"]["sum_received"]["bits_per_second"] / 1e6
            median, = re.findall(r"percentile 50\.000 = +([\d.]+)", delays)
            self.assertGreater(rate, 0)
            log(f"{backend}, {way}: {rate:.0f} Mbit/s, a round trip of {float(median):.0f} µs")

    def test_1_by_default_no_secret_crosses_the_lan(self) -> None:
        self.assertEqual(self.readable_secrets(), set())
        self.measure("wireguard")

    def test_2_plain_text_shows_every_secret(self) -> None:
        """So the capture would have found each of them."""
        self.cluster.first.run("qdctl network backend vxlan")
        self.assertEqual(self.readable_secrets(), {*PAGES.values(), *COOKIES.values(), ON_VOLUME})
        self.assertNotIn("overlay.plain", self.cluster.first.output("qdctl cluster health --json || true"))
        self.measure("vxlan")

    def test_3_a_cluster_that_has_not_chosen_is_switched(self) -> None:
        first = self.cluster.first
        first.run("qdctl network backend vxlan && qdctl store rm /_qd/network/unencrypted")

        def check() -> None:
            nodes = json.loads(first.output("qdctl network status --json"))["nodes"]
            self.assertEqual([(node["backend"], node["switching"]) for node in nodes], [("wireguard", False)] * 3)

        eventually(check, 90, "the leader has switched")
        self.assertEqual(self.readable_secrets(), set())


if __name__ == "__main__":
    main()
