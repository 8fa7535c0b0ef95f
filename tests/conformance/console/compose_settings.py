# SPDX-License-Identifier: GPL-3.0-or-later
"""Names, ports, shared networks, devices, limits and health checks of a Compose project work as under Docker."""
import socket

import sample_images
from compose_sides import IDLE, BothSidesCase, Side
from qdtest import main, proves, wait_for

BASE = {"image": "web", "restart": "always", "stop_grace_period": "1s"}
CLIENT = {**BASE, "command": ["sh", "-c", IDLE]}
SERVER = {**BASE, "environment": {"V": "${V:-1}"}}
FILES = {"/serve": '#!/bin/sh\nprintf $V >/www/index.html\nexec httpd -f -p ${1:-0.0.0.0}:7777 -h /www\n',
         "/www/cgi-bin/peer": "#!/bin/sh\nprintf '\\r\\n%s' $REMOTE_ADDR\n",
         "/www/cgi-bin/large": "#!/bin/sh\nprintf '\\r\\n'; seq 1000000\n"}
HEALTH = {"Test": ["CMD-SHELL", "printf . >>/data/checks; test $(wc -c </data/checks) -ge 3 -a ! -e /sick"],
          "Interval": 10 ** 9, "Retries": 3}
# It closes its sending half at once, as some clients do.
FETCH = """import socket, sys
with socket.create_connection((sys.argv[1], int(sys.argv[2])), 5) as link:
    link.sendall(f"GET {sys.argv[3]} HTTP/1.0\\r\\nHost: shop.test\\r\\n\\r\\n".encode())
    link.shutdown(socket.SHUT_WR)
    sys.stdout.write(link.makefile().read().partition("\\n\\n")[2])"""


class Settings(BothSidesCase):
    WORKERS = 1

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.import_images(sample_images.image("web:latest", FILES, {"Cmd": ["/serve"]}),
                          sample_images.image("sick:latest", {}, {"Cmd": ["sh", "-c", IDLE], "Healthcheck": HEALTH}))

    def ours(self, name: str, services: dict, **more: dict) -> Side:
        side = self.side(name, False)
        side.write({"compose.yaml": {"services": services, **more}})
        self.addCleanup(side.run, "down", "-v")
        return side

    def fetch(self, node: int, host: str, port: int, path: str = "/") -> str:
        return self.cluster.in_node(node, "python3", "-c", FETCH, host, str(port), path, check=False).stdout

    @proves("APP6")
    def test_a_resolved_address_outlasts_an_update(self) -> None:
        def scenario(side: Side) -> None:
            bind_to_own_name = "exec /serve $$(nslookup -type=a app. | sed -n 's/^Address: //p')"
            app = {**SERVER, "container_name": "back_end", "command": ["sh", "-c", bind_to_own_name]}
            side.write({"compose.yaml": {"include": ["lib/app.yaml"], "services": {"proxy": CLIENT}},
                        "lib/app.yaml": {"services": {"app": app}}, "lib/.env": "V=old"})
            side.up()
            side.observe("proxy", "nslookup -type=a back_end. 127.0.0.11 | grep -A1 ^Name | grep -o '[0-9.]*$' >/ip")
            side.observe("proxy", "timeout 3 wget -qO- http://$(cat /ip):7777")
            side.write({"lib/.env": "V=new"})
            side.up()
            side.observe("proxy", "timeout 3 wget -qO- http://$(cat /ip):7777")
        self.assertEqual(self.compare("names", scenario), ["", "old", "new"])

    @proves("APP6")
    def test_a_shared_network_follows_its_owner(self) -> None:
        def scenario(side: Side) -> None:
            for version in "12":
                side.write({"compose.yaml": {"services": {"vpn": {**CLIENT, "environment": {"V": version}},
                                                          "app": {**SERVER, "network_mode": "service:vpn"}}}})
                side.up()
                side.observe("vpn", "printf $V; wget -qO- http://127.0.0.1:7777")
        self.assertEqual(self.compare("shared", scenario), ["11", "21"])

    @proves()
    def test_devices_and_limits(self) -> None:
        def scenario(side: Side) -> None:
            app = {**CLIENT, "devices": ["/dev/net/tun:/dev/tunnel"], "group_add": ["77"], "hostname": "mail.shop.test",
                   "ulimits": {"nofile": {"soft": 500, "hard": 600}, "locks": {"soft": 50, "hard": 60}, "stack": -1}}
            side.write({"compose.yaml": {"services": {"app": app}}})
            side.up()
            side.observe("app", "true <>/dev/tunnel; stat -c %t:%T /dev/tunnel; hostname -f; id -G | grep -ow 77")
            # `runc exec` sometimes raises the soft limit of nofile to the hard one (opencontainers/runc#4195).
            side.observe("app", "awk '/locks/ {print $4, $5}' /proc/self/limits; ulimit -Hn; ulimit -s; "
                                "grep -c 'files  *500' /proc/1/limits")
            side.write({"typo.yaml": {"services": {"app": {**app, "volume": ["/data"]}}}})
            side.note("a typo fails", side.run("-f", "typo.yaml", "up", "-d", check=False).returncode != 0)
        self.assertEqual(self.compare("devices", scenario),
                         ["a:c8\nmail.shop.test\n77\n", "50 60\n600\nunlimited\n1\n", True])

    @proves()
    def test_pod_security_limits_devices_and_ulimits(self) -> None:
        self.kubectl("create", "namespace", "confined")
        self.kubectl("label", "namespace", "confined", "pod-security.kubernetes.io/enforce=baseline")
        side = self.ours("confined", {"app": {**CLIENT, "ulimits": {"rtprio": 99}}})
        side.up()
        side.observe("app", "ulimit -Hr")
        self.assertEqual(side.seen[0][1], "0\n")
        side.write({"compose.yaml": {"services": {"other": {**CLIENT, "devices": ["/dev/net/tun"]}}}})
        refused = side.run("up", "--wait-timeout", "5", check=False)
        self.assertEqual(refused.returncode, 1)
        self.assertIn("hostPath", refused.stderr)

    @proves()
    def test_the_health_check_of_an_image(self) -> None:
        def scenario(side: Side) -> None:
            app = {**BASE, "command": ["sh", "-c", f"head -c3 /data/checks >/seen; {IDLE}"], "volumes": ["data:/data"],
                   "depends_on": {"db": {"condition": "service_healthy"}}}
            side.write({"compose.yaml": {"services": {"db": {"image": "sick", "volumes": ["data:/data"]}, "app": app},
                                         "volumes": {"data": None}}})
            side.up()
            side.observe("app", "grep . /seen")
            if not side.is_docker:
                side.run("exec", "-T", "db", "touch", "/sick")
                self.wait_object("Deployment", "db", lambda db: not db["status"].get("readyReplicas"), "sick", "health")
        self.assertEqual(self.compare("health", scenario), ["...\n"])

    @proves("APP6")
    def test_a_published_port_sees_the_client_and_responds_at_localhost(self) -> None:
        def scenario(side: Side) -> None:
            app = {**SERVER, "ports": ["8090:7777"], "x-quarterdeck-node": "node-1"}
            side.write({"compose.yaml": {"services": {"app": app}}})
            side.up()
            for host in ("127.0.0.1", "::1"):
                side.note(host, wait_for(lambda: self.fetch(1, host, 8090), 30, f"{side.directory}: {host}"))
            side.note("client", self.cluster.in_node(1, "ip", "netns", "exec", "client", "python3", "-c", FETCH,
                                                     self.cluster.node_ips[0], "8090", "/cgi-bin/peer").stdout)
            side.note("lines", self.fetch(1, "::1", 8090, "/cgi-bin/large").count("\n"))
        self.cluster.in_node(1, "sh", "-ec", """ip netns add client
            ip link add client up type veth peer name eth0 netns client; ip address add 198.51.100.1/24 dev client
            ip -n client link set eth0 up; ip -n client address add 198.51.100.2/24 dev eth0
            ip -n client route add default via 198.51.100.1""")
        self.assertEqual(self.compare("ports", scenario), ["1", "1", "198.51.100.2", 1000000])
        wait_for(lambda: "localhost" not in self.cluster.in_node(1, "nft", "list", "tables").stdout, 30, "no table")

    @proves()
    def test_localhost_survives_a_restart_and_yields_to_a_program_of_the_node(self) -> None:
        def is_relayed() -> bool:
            with socket.socket() as link:
                return (link.connect_ex((self.cluster.addresses[1], 8091)) == 0 and
                        link.send(b"GET / HTTP/1.0\r\n\r\n") > 0 and b"200" in link.recv(99))
        self.ours("yield", {"app": {**SERVER, "ports": ["8091:7777"], "x-quarterdeck-node": "node-1"}}).up()
        wait_for(lambda: self.fetch(2, "::1", 8091) == "1", 30, "another node serves it")
        wait_for(is_relayed, 30, "the local cluster relays it")
        self.cluster.restart_agent(2)
        wait_for(lambda: self.fetch(2, "::1", 8091) == "1", 30, "the next agent serves it")
        self.cluster.in_node(2, "timeout", "30", "python3", "-c", """import select, socket
server = socket.create_server(("", 8091))
while not select.select([server], [], [], 0.1)[0]:
    socket.socket().connect_ex(("127.0.0.1", 8091))""")

    @proves()
    def test_loopback_ports_share_a_node(self) -> None:
        ports = range(8100, 8104)
        self.ours("near", {f"s{port}": {**SERVER, "ports": [f"127.0.0.1:{port}:7777"]} for port in ports}).up()
        (node,) = {pod["spec"]["nodeName"] for pod in self.api.list("Pod", "near")}
        wait_for(lambda: all(self.fetch(int(node[-1]), "localhost", port) for port in ports), 30, "all respond")

    @proves("APP6")
    def test_traefik_labels_become_a_route(self) -> None:
        self.cluster.ctl("ingress", "enable")
        labels = {"traefik.http.routers.a.rule": "Host(`shop.test`)",
                  "traefik.http.services.a.loadbalancer.server.port": 7777}
        side = self.ours("routed", {"app": {**SERVER, "labels": labels}})
        side.up()
        wait_for(lambda: self.fetch(1, "127.0.0.1", 80) == "1", 30, "the route responds")
        labels["traefik.http.routers.a.middlewares"] = "login@file"
        side.write({"compose.yaml": {"services": {"app": {**SERVER, "labels": labels}}}})
        self.assertRegex(side.run("up", check=False).stderr, "no longer be served.*lacks its middleware login@file")
        self.assertEqual(self.fetch(1, "127.0.0.1", 80), "1")
        side.write({"compose.yaml": {"services": {"app": SERVER}}})
        side.up()
        self.assertEqual(self.kubectl("-n", "routed", "get", "ingress", "-o", "name").stdout, "")


if __name__ == "__main__":
    main()
