#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""qdctl doctor on two voters and a worker that have their own networks and no images."""
import base64
import contextlib
import json
import pathlib
import re
import struct
import subprocess
import tarfile
import time
import zlib

from kube_case import KubeCase, container, manifest, pod
from local_cluster import LocalCluster
from qdtest import main, program, proves, time_bound, wait_for

PROBED = ["agents", "ports", "clocks", "pod-network", "mtu", "services", "dns"]
EXIT = {"passed": 0, "warning": 0, "failed": 1, "unknown": 4}


def expanded_capture(data: bytes) -> bytes:
    """The rows of all frames, uncompressed."""
    rows, offset = b"", len(b"QDCAPTURE\n") + 8
    while offset < len(data):
        offset += 9
        offset += 4 + struct.unpack_from(">I", data, offset)[0] + 4
        size, = struct.unpack_from(">I", data, offset)
        rows += zlib.decompress(data[offset + 4:offset + 4 + size]) if size else b""
        offset += 4 + size
    return rows


class Doctor(KubeCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = LocalCluster(2, network="own", workers=1)
        cls.addClassCleanup(cls.cluster.stop)
        cls.cluster.start()
        wait_for(lambda: cls.cluster.ctl("network", "test", check=False).returncode == 0, 60, "the overlay")

    def qdctl(self, *words: str, role: str = "admin", stdin: str = "") -> subprocess.CompletedProcess[str]:
        return subprocess.run([program("qdctl"), "--config", self.config_directory(role), "--profile", "local", *words],
                              input=stdin, capture_output=True, text=True, timeout=120, check=False)

    def doctor(self, *words: str, role: str = "admin") -> dict[str, dict]:
        began = time.monotonic()
        run = self.qdctl("doctor", "--json", *words, role=role)
        with time_bound():
            self.assertLess(time.monotonic() - began, 10)
        report = json.loads(run.stdout)
        self.assertEqual(run.returncode, EXIT[report["status"]], run.stderr)
        return {check["id"]: check for check in report["checks"]}

    def expect(self, checks: dict[str, dict], **statuses: str) -> None:
        expected = {name: statuses.get(name.replace("-", "_"), "passed") for name in PROBED}
        self.assertEqual({name: checks[name]["status"] for name in PROBED}, expected, json.dumps(checks, indent=1))

    def failures(self, check: dict) -> str:
        found = [each for each in check["findings"] if each["status"] == "failed"]
        self.assertTrue(all(each["fix"] for each in found))
        return "\n".join(f"{each['node']}: {each['message']}" for each in found)

    def traces(self, node: int) -> str:
        """What a probe pod consists of."""
        script = ("grep doctor- /proc/[0-9]*/mountinfo; grep -o '^ *veth[^:]*' /proc/net/dev; "
                  f"grep -rls doctor- /run/quarterdeck/native {self.cluster.dir}/node-{node}/run/native; "
                  f"find /run/quarterdeck {self.cluster.dir}/node-{node}/state -name '*doctor-*'")
        return self.cluster.in_node(node, "sh", "-c", script, check=False).stdout

    @contextlib.contextmanager
    def dropping(self, node: int, *matches: str):
        rules = "".join(f"{match} drop; " for match in matches)
        chain = f"chain arriving {{ type filter hook input priority 0; {rules}}}"
        self.cluster.in_node(node, "nft", f"table ip fault {{ {chain}; }}")
        try:
            yield
        finally:
            self.cluster.in_node(node, "nft", "delete table ip fault")

    @proves()
    def test_1_a_new_cluster_passes_and_is_left_as_it_was(self) -> None:
        checks = self.doctor()
        self.expect(checks, services="skipped", dns="skipped")
        self.assertEqual((checks["mtu"]["passed"], checks["ports"]["passed"]), (6, 12))
        self.assertIn(checks["disks"]["status"], ("passed", "warning"))
        self.assertEqual([self.traces(node) for node in (1, 2, 3)], ["", "", ""])
        self.assertEqual(self.qdctl("store", "ls", "/registry").returncode, 1)
        self.assertNotIn("doctor", self.qdctl("audit").stdout)

    @proves()
    def test_2_services_and_dns_are_checked_once_they_run(self) -> None:
        self.cluster.ctl("pod", "list")
        wait_for(lambda: all(check["passed"] == 3 for name, check in self.doctor().items()
                             if name in ("services", "dns")), 60, "Services and DNS on every node")
        self.expect(self.doctor())
        text = self.qdctl("doctor").stdout
        self.assertRegex(text, r"(?m)^passed +dns +Probe pods resolve")
        self.assertRegex(text, r"(?m)^advice +The cluster stops if either of its two voters fails")
        self.assertIn("two voters", self.qdctl("cluster", "health").stderr)

    @proves("OPS12")
    def test_3_a_blocked_overlay_is_found(self) -> None:
        with self.dropping(3, "udp dport 8472"):
            checks = self.doctor()
        self.expect(checks, pod_network="failed", mtu="unknown")
        pairs = re.findall(r"node-(\d): Cannot reach the probe pod \S+ on node-(\d)",
                           self.failures(checks["pod-network"]))
        self.assertEqual(sorted(map("".join, pairs)), ["13", "23", "31", "32"])

    @proves()
    def test_4_ports_dns_and_large_packets_are_told_apart(self) -> None:
        with (self.dropping(2, "tcp dport 2380 tcp flags syn", 'iifname "qd0" udp dport 753'),
              self.dropping(3, "udp dport 8472 ip length > 1400")):
            checks = self.doctor()
            text = self.qdctl("doctor").stdout
        self.expect(checks, ports="failed", dns="failed", mtu="failed")
        self.assertEqual(self.failures(checks["ports"]),
                         "node-1: Cannot connect to TCP port 2380 of node-2: no response")
        self.assertRegex(self.failures(checks["dns"]),
                         r"^node-2: Cannot query the name server \S+ over UDP: no response$")
        self.assertIn("do not return from node-3; those of 1350 bytes do", self.failures(checks["mtu"]))
        self.assertRegex(text, r"failed +dns +1 failed, 2 passed\n +node-2: .*\n +Fix: .*753")

    @proves()
    def test_5_a_service_that_pods_cannot_reach_is_found(self) -> None:
        with self.dropping(1, "tcp dport 6443"), self.dropping(2, "tcp dport 6443"):
            checks = self.doctor()
        self.expect(checks, ports="failed", services="failed")
        self.assertEqual(self.failures(checks["services"]).count("4 of 4 connections"), 3)

    @proves()
    def test_6_a_viewer_gets_unknown_and_bad_input_an_error(self) -> None:
        checks = self.doctor(role="viewer")
        self.expect(checks, **dict.fromkeys(["ports", "pod_network", "mtu", "services", "dns"], "unknown"))
        self.assertIn("operator", checks["dns"]["findings"][0]["message"])
        self.assertIn('Unknown node "nine"', self.qdctl("doctor", "--node", "nine").stderr)
        self.assertEqual(self.qdctl("doctor", "--all", "--node", "node-1").returncode, 2)
        script = pathlib.Path(self.cluster.dir, "probe.js")
        target = {"kind": "tcp", "address": "127.0.0.1", "port": 1}
        for targets, message in (([target], "unknown or has expired"), ([target] * 129, "the limit is 128"),
                                 ([{**target, "port": 0}], "Invalid port"),
                                 ([{**target, "kind": "x"}], "Invalid kind")):
            script.write_text(f"cluster.api.doctor.probe({json.dumps({'id': 'x', 'targets': targets})});")
            self.assertIn(message, self.qdctl("run", str(script)).stderr)

    @proves()
    def test_7_an_agent_removes_the_probe_pod_of_its_predecessor(self) -> None:
        script = pathlib.Path(self.cluster.dir, "open.js")
        script.write_text("print(cluster.api.doctor.open().pod.id);")
        name = self.qdctl("run", str(script)).stdout.strip()
        node, = (node for node in (1, 2) if name in self.traces(node))
        self.cluster.restart_agent(node)
        wait_for(lambda: self.traces(node) == "", 20, "the removal")
        self.cluster.ctl("cluster", "health", "--wait", "60", timeout=90)

    @proves("OPS12")
    def test_8_the_bundle_has_logs_and_a_capture_but_no_secrets(self) -> None:
        password = "s3cret-Passw0rd"
        tokens = [self.cluster.ctl("cluster", "token", "--kind", kind).stdout.strip() for kind in ("node", "worker")]
        self.qdctl("image", "login", "-u", "me", "--password-stdin", "127.0.0.1:1", stdin=password).check_returncode()
        self.qdctl("image", "pull", f"me:{password}@127.0.0.1:1/app")
        self.cluster.ctl("store", "set", "/password", password)
        self.cluster.ctl("systemd-run", "--wait", "/bin/echo", password)
        api = self.client()
        api.create(manifest("Secret", "login", stringData={"password": password}))
        api.create(pod("marked", container(script=f"echo {password}", image="127.0.0.1:1/app",
                                           env=[{"name": "PASSWORD", "value": password}],
                                           readinessProbe={"httpGet": {"port": 80, "path": f"/?token={password}"}}),
                       nodeSelector={"no": "node"}))
        path = pathlib.Path(self.cluster.dir, "bundle.tar")
        self.assertIn("Wrote", self.qdctl("doctor", "--bundle", str(path)).stderr)

        self.assertEqual(path.stat().st_mode & 0o777, 0o600)
        with tarfile.open(path) as tar:
            files = {each.name: tar.extractfile(each).read() for each in tar}
        self.assertRegex(" ".join(files), r"^doctor.json cluster.qdcapture( logs/node-\d-\w+.log){3}$")
        self.assertEqual(json.loads(files["doctor.json"])["nodes"], 3)
        self.assertTrue(all(b" qd." in text for name, text in files.items() if name.endswith(".log")))
        rows = expanded_capture(files["cluster.qdcapture"])
        self.assertIn(b"marked", rows)
        keys = list(pathlib.Path(self.cluster.dir).glob("node-*/state/pki/*.key"))
        self.assertGreaterEqual(len(keys), 3)
        secrets = [password.encode(), base64.b64encode(password.encode()), base64.b64encode(f"me:{password}".encode()),
                   *(token.split(".")[1].encode() for token in tokens),
                   *(key.read_bytes().splitlines()[2] for key in keys)]
        for secret in (*secrets, b"PRIVATE KEY"):
            self.assertEqual([name for name, text in (*files.items(), ("rows", rows)) if secret in text], [], secret)
        self.assertIn("/missing/", self.qdctl("doctor", "--bundle", f"{self.cluster.dir}/missing/b.tar").stderr)

    @proves()
    def test_9_a_dead_worker_fails_and_its_checks_are_unknown(self) -> None:
        self.cluster.crash(3)
        checks = self.doctor()
        self.expect(checks, agents="failed", **{name.replace("-", "_"): "unknown" for name in PROBED[1:]})
        self.assertRegex(self.failures(checks["agents"]), "^node-3: ")
        self.assertEqual(checks["mtu"]["passed"], 2)


if __name__ == "__main__":
    main()
