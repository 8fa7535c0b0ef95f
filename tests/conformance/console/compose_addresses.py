# SPDX-License-Identifier: GPL-3.0-or-later
"""`ipv4_address` and `dns`, with dnsmasq in place of Pi-hole and Unbound."""
import re
import subprocess
from pathlib import Path

import sample_images
from compose_sides import IDLE, BothSidesCase, Side
from qdtest import main, proves, wait_for

UNBOUND, PIHOLE = "172.30.9.102", "172.30.9.103"
BASE = {"image": "dns", "restart": "always", "stop_grace_period": "1s"}
DNSMASQ = "/usr/sbin/dnsmasq"
SERVE = f"exec {DNSMASQ} --no-daemon --no-resolv --cache-size=0"
FILES = {
    "/lookup": '#!/bin/sh\ntimeout 3 nslookup -type=a "$@" | grep -A1 ^Name | grep -o "[0-9.]*$"\n',
    "/www/cgi-bin/peer": "#!/bin/sh\nprintf '\\r\\n%s' $REMOTE_ADDR\n",
    # It listens only on its fixed address.
    "/unbound": f"#!/bin/sh\nhttpd -p {UNBOUND}:80 -h /www\n{SERVE} --local=/test/ --host-record=nas.lan.test,$NAS "
                f"--bind-interfaces --listen-address={UNBOUND}\n",
    "/pihole": f"#!/bin/sh\n{SERVE} --server={UNBOUND} --host-record=ads.test,192.0.2.99\n"}
# A query for ads.test over TCP; prints the last four bytes of the response.
TCP_QUERY = (r"(printf '\0\32id\1\0\0\1\0\0\0\0\0\0\3ads\4test\0\0\1\0\1'; sleep 1) | timeout 3 nc 127.0.0.11 53 | "
             "tail -c4 | od -An -tu1 | xargs")
FETCH = "timeout 3 wget -qO- http://%s/cgi-bin/peer"


def project(nas: str, unbound_node: str = "node-2", **network: bool) -> dict:
    def at(address: str) -> dict:
        return {"lan": {"ipv4_address": address}}
    return {"compose.yaml": {
        "services": {
            "unbound": {**BASE, "command": ["/unbound"], "environment": {"NAS": nas}, "networks": at(UNBOUND),
                        "x-quarterdeck-node": unbound_node},
            "pihole": {**BASE, "command": ["/pihole"], "networks": at(PIHOLE), "dns": "127.0.0.1",
                       "x-quarterdeck-node": "node-1"},
            "app": {**BASE, "command": ["sh", "-c", IDLE], "networks": ["lan"], "dns": ["127.0.0.1", PIHOLE],
                    "dns_search": "lan.test", "dns_opt": ["attempts:3"], "x-quarterdeck-node": "node-2"}},
        "networks": {"lan": {"ipam": {"config": [{"subnet": "172.30.9.0/24"}]}, **network}}}}


class Addresses(BothSidesCase):
    WORKERS = 1

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        libraries = re.findall(r"(/\S+) \(0x", subprocess.check_output(["ldd", DNSMASQ], text=True))
        files = {**{path: Path(path).read_bytes() for path in [DNSMASQ, *libraries]},
                 **{path: text.encode() for path, text in FILES.items()}}
        layer = sample_images.tar(sample_images.Entry(path[1:], data, 0o755) for path, data in files.items())
        cls.import_images(sample_images.from_layers("dns:latest", [sample_images.base_layer(), layer]))

    def deploy(self, name: str, files: dict) -> Side:
        side = self.side(name, False)
        side.write(files)
        self.addCleanup(side.run, "down", "-v")
        side.up("--wait-timeout", "60")
        return side

    def expect(self, side: Side, service: str, script: str, output: str) -> None:
        wait_for(lambda: side.run("exec", "-T", service, "sh", "-c", script, check=False).stdout.strip() == output,
                 60, f"{side.directory}: {service}: {script} prints {output}")

    @proves("APP6")
    def test_a_name_server_at_a_fixed_address_as_under_docker(self) -> None:
        def scenario(side: Side) -> None:
            side.write(project("192.0.2.1"))
            side.up()
            side.observe("app", "/lookup ads.test")
            side.observe("app", "ping -c1 -W1 nas 2>&1 | grep -o -m1 '192[0-9.]*'")
            side.observe("app", f"{FETCH % 'unbound'} >/dev/null; grep -o attempts:3 /etc/resolv.conf")
            side.observe("app", f"ping -c1 -W2 {PIHOLE} | grep -o 'from [0-9.]*'")
            side.observe("pihole", "/lookup ads.test")
            side.observe("pihole", f"{FETCH % UNBOUND} | grep -x {PIHOLE}")
            side.observe("unbound", FETCH % UNBOUND)
            side.note("run", side.run("run", "--rm", "-T", "app", "/lookup", "nas.lan.test", UNBOUND).stdout)
        self.assertEqual([value.strip() for value in self.compare("hole", scenario)],
                         ["192.0.2.99", "192.0.2.1", "attempts:3", f"from {PIHOLE}", "192.0.2.99", PIHOLE, UNBOUND,
                          "192.0.2.1"])

    @proves("APP6")
    def test_the_address_follows_its_owner_and_stays_in_its_project(self) -> None:
        def check(side: Side, nas: str) -> None:
            self.expect(side, "app", f"/lookup nas.lan.test {UNBOUND}", nas)
            self.expect(side, "pihole", FETCH % UNBOUND, PIHOLE)
        one = self.deploy("one", project("192.0.2.1"))
        two = self.deploy("two", project("192.0.2.2", internal=True))
        check(one, "192.0.2.1")
        check(two, "192.0.2.2")
        self.expect(two, "app", "/lookup nas.lan.test", "192.0.2.2")
        self.expect(one, "app", "/lookup nas.lan.test", "192.0.2.1")
        self.expect(one, "app", f"{FETCH % 'unbound.two'} || echo isolated", "isolated")
        for node in (1, 2):
            self.assertNotIn("172.30.9.", self.cluster.in_node(
                node, "sh", "-c", "ip address; ip route; ip neighbour; nft list ruleset").stdout)

        one.run("restart", "unbound", "pihole")
        check(one, "192.0.2.1")
        self.cluster.restart_agent(2)
        check(one, "192.0.2.1")
        self.expect(one, "app", "/lookup ads.test", "192.0.2.99")
        self.expect(one, "app", TCP_QUERY, "192 0 2 99")
        one.write(project("192.0.2.3", unbound_node="node-1"))
        one.up()
        check(one, "192.0.2.3")
        # The new Service has another cluster IP.
        self.kubectl("-n", "one", "delete", "service", "unbound-address")
        one.up()
        check(one, "192.0.2.3")

    @proves()
    def test_an_address_of_the_cluster_is_refused(self) -> None:
        side = self.side("greedy", False)
        self.addCleanup(side.run, "down", "-v")
        address = self.api.get("Service", "kubernetes")["spec"]["clusterIP"]
        side.write({"compose.yaml": {"services": {"app": {
            **BASE, "command": ["sh", "-c", IDLE], "networks": {"default": {"ipv4_address": address}}}}}})
        refused = side.run("up", "-d", "--wait-timeout", "8", check=False)
        self.assertEqual(refused.returncode, 1)
        self.assertIn(f"{address} is in the cluster's own range", refused.stderr)

    @proves()
    def test_an_address_of_another_nodes_pods_is_refused(self) -> None:
        side = self.side("remote", False)
        self.addCleanup(side.run, "down", "-v")
        idle = {**BASE, "command": ["sh", "-c", IDLE]}
        side.write({"compose.yaml": {"services": {"far": {**idle, "x-quarterdeck-node": "node-2"}}}})
        side.up()
        address = self.kubectl("-n", "remote", "get", "pods", "-o", "jsonpath={.items[0].status.podIP}").stdout
        side.write({"compose.yaml": {"services": {"near": {
            **idle, "x-quarterdeck-node": "node-1", "networks": {"default": {"ipv4_address": address}}}}}})
        refused = side.run("up", "-d", "--wait-timeout", "8", check=False)
        self.assertIn(f"{address} is in the cluster's own range", refused.stderr)

    @proves()
    def test_a_private_secret_stays_private_and_resolver_options_apply(self) -> None:
        side = self.side("private", False)
        self.addCleanup(side.run, "down", "-v")
        app = {**BASE, "command": ["sh", "-c", IDLE], "user": "1000", "secrets": ["key"], "dns_opt": ["attempts:3"]}
        side.write({"compose.yaml": {"services": {"app": app}, "secrets": {"key": {"file": "key"}}}, "key": "sesame"})
        (side.directory / "key").chmod(0o600)
        side.run("up", "-d", "--wait-timeout", "60")
        said = side.run("exec", "-T", "app", "cat", "/run/secrets/key", "/etc/resolv.conf", check=False).stdout
        self.assertIn("attempts:3", said)
        self.assertNotIn("sesame", said)


if __name__ == "__main__":
    main()
