# SPDX-License-Identifier: GPL-3.0-or-later
"""A local cluster whose nodes have their own network. The test's network namespace plays the host."""
import contextlib
import glob
import hashlib
import http.server
import os
import resource
import select
import shutil
import socket
import subprocess
import sys
import tempfile
import threading
from pathlib import Path

import control_groups
import sample_images
from local_access import ADMIN_GID, MEMBER, OTHER, ROOT, SUDOER, is_denied, mount_users, send
from local_cluster import NODE_TOOLS, LocalCluster, call, get, put
from qdtest import Case, main, program, proves, wait_for
from wires import alone, ip

PROTECTED = "/v2/keys/coreos.com/network/note"
OVERLAY_CONFIG = "/coreos.com/network/config"
OUTSIDE, RESOLVER = "192.0.2.1", "127.0.0.53"  # both are addresses of the test's own loopback device
ALLOWED_PORT, PRIVATE_PORT = 5000, 5001
ECHO_SERVER = """
import asyncio, resource, sys
resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
async def echo(reader, writer):
    while data := await reader.read(1 << 16):
        writer.write(data)
        await writer.drain()
    writer.write(b"end")
    writer.close()
async def serve():
    await (await asyncio.start_server(echo, "0.0.0.0", 7000, backlog=4096)).serve_forever()
asyncio.run(serve())
"""


def output(*command):
    return subprocess.run(command, capture_output=True, text=True, timeout=60, check=True).stdout


def host_state():
    """Everything that a cluster must leave as it is."""
    sysctls = ("ip_forward", "conf/all/route_localnet", "conf/lo/route_localnet", "ip_local_reserved_ports")
    return {
        "addresses": output("ip", "address"), "routes": output("ip", "route", "show", "table", "all"),
        "rules": output("ip", "rule"), "firewall": output("nft", "list", "ruleset"),
        "sysctls": [Path("/proc/sys/net/ipv4", name).read_text() for name in sysctls],
        "mounts": Path("/proc/self/mountinfo").read_text(),
        "files": [os.path.exists(path) for path in ("/var/lib/docker", "/etc/docker", "/opt/containerd",
                                                    "/usr/sbin/dockerd", "/etc/written-in-a-node")]}


def other_processes():
    rows = [line.split(None, 2) for line in output("ps", "-e", "-o", "pid=,stat=,comm=").splitlines()]
    return [name for pid, state, name in rows if int(pid) > os.getpid() and name != "ps" and state[0] != "Z"]


def cluster_cgroups():
    return [group for parent in control_groups.parents() for group in glob.glob(f"{parent}/quarterdeck-local-*")]


def accepts(address, port):
    """False only if the connection is refused."""
    try:
        with contextlib.suppress(ConnectionResetError):
            socket.create_connection((address, port), timeout=30).close()
    except ConnectionRefusedError:
        return False
    return True


class Page(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(b"from the host")

    def log_message(self, *_):
        pass


def resolve_every_name(listener):
    """A DNS server that answers each query for an IPv4 address with OUTSIDE."""
    while True:
        query, client = listener.recvfrom(512)
        question = query[12:query.index(b"\0", 12) + 5]
        is_ipv4 = question.endswith(b"\0\1\0\1")
        record = b"\xc0\x0c\0\1\0\1\0\0\0\1\0\4" + socket.inet_aton(OUTSIDE) if is_ipv4 else b""
        listener.sendto(query[:2] + b"\x81\x80\0\1\0" + bytes([is_ipv4]) + b"\0\0\0\0" + question + record, client)


def setUpModule():
    ip("link", "set", "lo", "up")
    ip("address", "add", OUTSIDE, "dev", "lo")
    scratch = tempfile.mkdtemp(prefix="qd-host-")
    mount_users(scratch)
    Path(scratch, "resolv.conf").write_text(f"nameserver {RESOLVER}\n")
    output("mount", "--bind", f"{scratch}/resolv.conf", "/etc/resolv.conf")
    setUpModule.scratch = scratch
    resolver = socket.socket(type=socket.SOCK_DGRAM)
    resolver.bind((RESOLVER, 53))
    threading.Thread(target=resolve_every_name, args=(resolver,), daemon=True).start()
    for port in (ALLOWED_PORT, PRIVATE_PORT):
        server = http.server.ThreadingHTTPServer(("0.0.0.0", port), Page)
        threading.Thread(target=server.serve_forever, daemon=True).start()


def tearDownModule():
    output("umount", "--lazy", "/etc/passwd", "/etc/group", "/etc/resolv.conf")
    shutil.rmtree(setUpModule.scratch)


class NodesWithOwnNetwork(Case):
    """One life of a cluster: the numbered tests at the end crash, reboot and stop it."""
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.host_before = host_state()
        cls.cluster = LocalCluster(3, "127.0.0.11", network="own")
        cls.addClassCleanup(cls.cluster.stop)
        os.environ.update(SUDO_UID=str(SUDOER), SUDO_GID=str(ADMIN_GID + 2))
        cls.cluster.start("--host-ports", str(ALLOWED_PORT))
        del os.environ["SUDO_UID"], os.environ["SUDO_GID"]
        archive = os.path.join(cls.cluster.dir, "busybox.tar")
        sample_images.save(archive, sample_images.image())
        wait_for(lambda: cls.cluster.in_node(1, "test", "-S", "/run/docker.sock", check=False).returncode == 0, 30,
                 "Docker's socket")
        cls.docker("load", "--input", archive)
        cls.docker("run", "--detach", "--name", "web", "--publish", "8080:80", "busybox", "httpd", "-f", "-h", "/etc")

    @classmethod
    def docker(cls, *words, check=True):
        return cls.cluster.in_node(1, "/usr/bin/docker", *words, check=check).stdout

    def sh(self, number, script):
        return self.cluster.in_node(number, "sh", "-ec", script).stdout.strip()

    def curl(self, number, *words, uid=ROOT):
        """The response's body, or nothing if there was none."""
        return self.cluster.in_node(number, "setpriv", f"--reuid={uid}", "curl", "--silent", "--noproxy", "*",
                                    "--max-time", "30", *words, check=False).stdout

    def write_from(self, number, endpoint, *options, path=PROTECTED, uid=ROOT):
        return self.curl(number, "-X", "PUT", "-d", "value=1", *options, endpoint + path, uid=uid)

    def relay_pid(self):
        return int(Path(self.cluster.dir, "node-2/supervisor.pid").read_text().split()[0])

    def start_echo_server(self):
        self.cluster.in_node(2, "systemd-run", "--unit", "echo", sys.executable, "-c", ECHO_SERVER)
        address = (self.cluster.addresses[1], 7000)
        wait_for(lambda: accepts(*address), 20, "the relayed port")

        def stop():
            self.cluster.in_node(2, "systemctl", "stop", "echo")
            wait_for(lambda: not accepts(*address), 20, "the port to be refused")
        self.addCleanup(stop)
        return address

    @proves()
    def test_1_each_node_has_its_own_address_and_files(self):
        self.sh(1, "echo 1 >/etc/written-in-a-node")
        for number, address in enumerate(self.cluster.node_ips, 1):
            self.assertIn(f" {address}/24 ", self.sh(number, "ip -brief address show eth0") + " ")
            self.assertEqual(self.sh(number, ". /etc/environment; echo $COREOS_PRIVATE_IPV4"), address)
            self.assertEqual(self.sh(2, f"getent ahostsv4 node-{number}").split()[0], address)
            interfaces = self.sh(number, "ls /sys/class/net").split()
            self.assertIn("eth0", interfaces)
            self.assertEqual("docker0" in interfaces, number == 1)
            self.assertEqual(self.sh(number, "cat /etc/written-in-a-node || true"), "1" if number == 1 else "")
            self.assertEqual(self.sh(number, "ls /var/lib/docker") != "", number == 1)
        self.assertEqual(host_state(), self.host_before)

    @proves()
    def test_1_new_entries_of_home_and_srv_belong_to_the_node(self):
        self.cluster.in_node(1, "setpriv", "--reuid=core", "--regid=core", "--init-groups", "mkdir", "/home/core/data")
        self.cluster.in_node(1, "mkdir", "/srv/qd-test-data")
        self.assertIn("docker", self.cluster.in_node(1, "id", "-Gn", "core").stdout.split())
        for path in ("/home/core/data", "/srv/qd-test-data"):
            self.assertFalse(os.path.exists(path))
            self.assertEqual(self.cluster.in_node(2, "test", "-e", path, check=False).returncode, 1)
        for name in os.listdir("/home"):
            inode = self.cluster.in_node(1, "stat", "--dereference", "--format=%i", f"/home/{name}").stdout
            self.assertEqual(int(inode), os.stat(f"/home/{name}").st_ino)

    @proves()
    def test_1_a_published_port_is_reachable_from_the_host_and_the_other_nodes(self):
        wait_for(lambda: accepts(self.cluster.addresses[0], 8080), 20, "the relayed port")
        for address in (self.cluster.addresses[0], self.cluster.node_ips[0]):
            wait_for(lambda a=address: "nobody" in self.curl(2, f"http://{a}:8080/passwd"), 20, address)
        self.assertIn("nobody", call(f"http://{self.cluster.addresses[0]}:8080", "GET", "/passwd")[1])
        self.assertFalse(accepts(self.cluster.addresses[1], 8080))

    @proves()
    def test_1_users_of_the_host_keep_their_rights(self):
        for address in self.cluster.addresses:
            for port in (2379, 4001):
                for uid in (ROOT, MEMBER, SUDOER):
                    self.assertIn(send(uid, (address, port), "PUT", PROTECTED, "value=1")[0], (200, 201), uid)
                refusal = send(OTHER, (address, port), "PUT", PROTECTED, "value=1")
                self.assertTrue(is_denied(refusal), refusal)
                self.assertIn(f"uid {OTHER} ", refusal[1])
                self.assertIn(send(OTHER, (address, port), "PUT", "/v2/keys/ordinary", "value=1")[0], (200, 201))
            self.assertTrue(is_denied(send(OTHER, (address, 49153), "DELETE", "/fleet/v1/units/a.service")))
            self.assertEqual(send(SUDOER, (address, 49153), "DELETE", "/fleet/v1/units/a.service")[0], 404)
        self.assertEqual(os.stat(f"{self.cluster.dir}/console/keys/local.key").st_uid, SUDOER)

    @proves()
    def test_1_users_of_a_node_keep_their_rights_on_every_node(self):
        for address in ("127.0.0.1", self.cluster.node_ips[1], *self.cluster.addresses):
            for port in (2379, 4001):
                endpoint = f"http://{address}:{port}"
                self.assertIn('"action":"set"', self.write_from(2, endpoint), endpoint)
                self.assertIn(f"Permission denied: uid {OTHER} ", self.write_from(2, endpoint, uid=OTHER), endpoint)

    @proves()
    def test_1_containers_have_the_rights_of_an_ordinary_user(self):
        gateway = self.docker("inspect", "--format", "{{.NetworkSettings.Gateway}}", "web").strip()
        for address in (gateway, *self.cluster.node_ips[:2]):
            for port in (2379, 4001):
                def status(key):
                    url = f"http://{address}:{port}/v2/keys{key}"
                    return self.docker("exec", "web", "sh", "-c", f"wget -S -O- --post-data value=1 {url} 2>&1",
                                       check=False)
                self.assertIn(" 201 Created", status("/queue"), address)
                self.assertIn(" 403 Forbidden", status("/coreos.com/network/queue"), address)

    @proves()
    def test_1_a_loopback_source_address_gives_no_rights(self):
        own, (first, *_) = self.cluster.addresses[2], self.cluster.addresses
        for endpoint in (f"http://{self.cluster.node_ips[0]}:2379", f"http://{self.cluster.node_ips[0]}:4001"):
            self.assertIn("Permission denied", self.write_from(3, endpoint, "--interface", own))
        # Without this rule, node 3 reaches the agent's own listener through eth0 instead of the relay.
        rule = "pref 10 to 127.0.0.0/8 ipproto tcp dport 4001 lookup local"
        self.sh(3, f"ip rule delete {rule}")
        self.addCleanup(self.sh, 3, f"ip rule add {rule}")
        self.assertIn(f"Permission denied: unidentified caller at {own}",
                      self.write_from(3, f"http://{first}:4001", "--interface", own))

    @proves()
    def test_1_etcd_checks_the_host_header_on_the_node_address(self):
        self.assertIn("etcdserver", self.curl(1, "http://node-2:2379/version"))
        self.assertIn("Misdirected", self.curl(1, "-H", "Host: example.org", "http://node-2:2379/version"))

    @proves()
    def test_1_nodes_reach_the_outside_but_not_the_hosts_loopback(self):
        wait_for(lambda: self.curl(2, f"http://{OUTSIDE}:{PRIVATE_PORT}") == "from the host", 20, "the uplink")
        self.assertEqual(self.docker("exec", "web", "wget", "-qO-", f"http://outside.test:{PRIVATE_PORT}"),
                         "from the host")
        self.assertEqual(self.curl(2, f"http://127.0.0.1:{ALLOWED_PORT}"), "from the host")
        for address in ("127.0.0.1", "192.168.231.1", "192.168.230.2", "192.168.230.3"):
            self.assertEqual(self.curl(2, "--connect-timeout", "1", f"http://{address}:{PRIVATE_PORT}"), "", address)
        route = "127.0.0.99 via 192.168.231.1 table 127"
        self.sh(2, f"ip route add {route}")
        self.addCleanup(self.sh, 2, f"ip route delete {route}")
        self.assertEqual(self.curl(2, "--connect-timeout", "1", f"http://127.0.0.99:{PRIVATE_PORT}"), "")

    @proves()
    def test_1_dns_queries_are_refused_while_the_host_is_offline(self):
        """Go's resolver, which Docker uses, would wait out any other error."""
        query = ("import socket; s = socket.socket(type=socket.SOCK_DGRAM); s.settimeout(30); "
                 "s.connect(('192.168.230.3', 53)); s.send(bytes(12) + b'\\0\\0\\1\\0\\1'); s.recv(512)")
        route = (RESOLVER, "table", "local")
        ip("route", "add", "throw", *route)
        self.addCleanup(ip, "route", "delete", *route)
        failure = self.cluster.in_node(2, sys.executable, "-c", query, check=False).stderr
        self.assertIn("ConnectionRefusedError", failure)

    @proves()
    def test_1_the_relay_applies_backpressure_and_passes_a_half_close(self):
        with socket.create_connection(self.start_echo_server(), timeout=60) as link:
            sent, total = hashlib.sha256(), 0
            link.setblocking(False)
            while select.select([], [link], [], 0.5)[1] or total == 0:  # until the unread echo stalls the sender
                with contextlib.suppress(BlockingIOError):
                    block = os.urandom(1 << 16)
                    count = link.send(block)
                    sent.update(block[:count])
                    total += count
                self.assertLess(total, 512 << 20)
            link.settimeout(60)
            link.shutdown(socket.SHUT_WR)
            with link.makefile("rb") as stream:
                received = stream.read()
        sent.update(b"end")
        self.assertEqual((len(received), hashlib.sha256(received).digest()), (total + 3, sent.digest()))

    @proves()
    def test_1_the_relay_holds_thousands_of_connections(self):
        limit = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (limit, limit))
        address = self.start_echo_server()
        descriptors = f"/proc/{self.relay_pid()}/fd"
        with contextlib.ExitStack() as stack:
            links = [stack.enter_context(socket.create_connection(address, timeout=60))
                     for _ in range(min(2000, limit // 4))]
            for number, link in enumerate(links):
                link.sendall(b"%04d" % number)
            self.assertEqual([link.recv(4) for link in links], [b"%04d" % number for number in range(len(links))])
        wait_for(lambda: len(os.listdir(descriptors)) < 100, 20, "the relay to close its sockets")

    @proves()
    def test_1_the_relay_keeps_its_ports_while_it_has_no_descriptors(self):
        address = self.start_echo_server()
        limits = resource.prlimit(self.relay_pid(), resource.RLIMIT_NOFILE)
        resource.prlimit(self.relay_pid(), resource.RLIMIT_NOFILE, (4, limits[1]))  # poll() needs four
        try:
            log = Path(self.cluster.dir, "node-2/host.log")
            wait_for(lambda: "relay: cannot list the node's" in log.read_text(), 20, "the report")
            link = socket.create_connection(address, timeout=60)
        finally:
            resource.prlimit(self.relay_pid(), resource.RLIMIT_NOFILE, limits)
        with link:
            link.sendall(b"kept")
            self.assertEqual(link.recv(4), b"kept")

    @proves()
    def test_2_a_crash_ends_a_paused_container_and_the_node_starts_again(self):
        self.docker("pause", "web")
        self.assertIn("httpd", other_processes())
        self.cluster.crash(1)
        self.assertNotIn("httpd", other_processes())
        for port in (2379, 7443, 8080):
            self.assertFalse(accepts(self.cluster.addresses[0], port), port)
        for prefix, options in (("", {}), ("::ffff:", {"family": socket.AF_INET6, "dualstack_ipv6": True})):
            with (socket.create_server((prefix + self.cluster.addresses[0], 7443), **options),
                  self.assertRaisesRegex(AssertionError, "exited 3: .*:7443 is in use by python")):
                self.cluster.start_node(1)
        self.cluster.start_node(1)
        self.assertEqual(self.sh(1, "cat /etc/written-in-a-node"), "1")
        wait_for(lambda: self.docker("ps", "--all", "--format", "{{.Names}}", check=False) == "web\n", 60, "Docker")
        self.docker("start", "web")
        wait_for(lambda: accepts(self.cluster.addresses[0], 8080), 20, "the relayed port")

    @proves()
    def test_3_a_reboot_resets_the_network(self):
        def boot_id():
            return self.cluster.in_node(3, "cat", "/proc/sys/kernel/random/boot_id", check=False).stdout
        before = boot_id()
        self.sh(3, "ip link add leftover type bridge")
        self.cluster.in_node(3, "systemctl", "reboot", check=False)
        wait_for(lambda: put(self.cluster.endpoint(3), "/rebooted", "yes") and boot_id() not in ("", before) and
                 put(self.cluster.endpoint(3), "/rebooted", "yes"), 60, "the node to rejoin")
        self.assertNotIn("leftover", self.sh(3, "ip link"))

    @proves()
    def test_4_down_leaves_nothing_and_fresh_deletes_dockers_data(self):
        self.assertTrue(cluster_cgroups())
        self.docker("kill", "web")
        self.sh(1, r"touch /var/lib/docker/$(printf 'not-utf-8-\377')")
        self.cluster.local("down", timeout=240)
        self.assertEqual((other_processes(), cluster_cgroups(), host_state()), ([], [], self.host_before))
        self.cluster.local("up", "--fresh", "--nodes", "1", timeout=240)
        self.assertEqual(glob.glob(f"{self.cluster.dir}/node-*/disk"), [])


class SwitchingNetworks(Case):
    """A user's directory changes between a shared network without root and own networks through sudo."""

    def setUp(self):
        super().setUp()
        self.cluster = LocalCluster(1, "127.0.0.21")
        self.addCleanup(self.cluster.stop)
        os.chown(self.cluster.dir, SUDOER, SUDOER)
        # The build directory may be below a directory that only root can enter.
        self.programs = tempfile.mkdtemp(prefix="qd-programs-")
        self.addCleanup(os.rmdir, self.programs)
        output("mount", "--bind", os.path.dirname(program("quarterdeckd")), self.programs)
        self.addCleanup(output, "umount", "--lazy", self.programs)

    def local(self, verb, *options, sudo=False):
        """The exit status and the error output."""
        user = ["env", f"SUDO_UID={SUDOER}", f"SUDO_GID={SUDOER}"] if sudo else [
            "setpriv", f"--reuid={SUDOER}", f"--regid={SUDOER}", "--clear-groups"]
        command = [*user, f"{self.programs}/quarterdeckd", "local", verb, "--dir", self.cluster.dir, *options]
        run = subprocess.run(command, capture_output=True, text=True, timeout=240, cwd="/", check=False)
        return run.returncode, run.stderr

    def expect(self, status, message, verb, *options, sudo=False):
        actual, errors = self.local(verb, *options, sudo=sudo)
        self.assertEqual(actual, status, errors)
        self.assertIn(message, errors)

    def has_own_network(self):
        return os.readlink(f"/proc/{self.cluster.first_process(1)}/ns/net") != os.readlink("/proc/self/ns/net")

    @proves()
    def test_the_directory_keeps_its_state_and_its_owner(self):
        endpoint, certificate = self.cluster.endpoint(1), Path(self.cluster.dir, "node-1/state/pki/node.crt")
        self.expect(0, "", "up", "--nodes", "1", "--base", self.cluster.base)
        self.assertFalse(self.has_own_network())
        self.assertTrue(put(endpoint, "/kept", "yes"))
        issued = certificate.read_text()
        self.expect(1, "stop it first", "up", "--network", "own", sudo=True)
        self.expect(0, "", "down")
        self.expect(4, "need root or sudo", "up", "--network", "own")

        self.expect(0, "", "up", "--network", "own", "--tools", NODE_TOOLS, sudo=True)
        self.assertEqual(get(endpoint, "/kept"), "yes")
        self.assertIn("10.244.0.0/16", get(endpoint, OVERLAY_CONFIG))
        self.assertEqual(call(endpoint, "DELETE", "/v2/keys" + OVERLAY_CONFIG)[0], 200)
        self.expect(1, "runs as root; repeat the command with sudo", "down")
        programs = [Path(self.cluster.dir, "node-1/state", name, "program") for name in ("images", "native")]
        for path in programs:
            path.parent.mkdir(exist_ok=True)
            path.touch()
            path.chmod(0o4755)
        self.expect(0, "", "down", sudo=True)
        self.assertEqual([(path.stat().st_uid, path.stat().st_mode & 0o7777) for path in programs], [(0, 0o4755)] * 2)
        self.expect(0, "", "up", sudo=True)
        self.assertTrue(self.has_own_network())
        self.cluster.in_node(1, "test", "-x", "/usr/sbin/dockerd")
        self.assertIsNone(get(endpoint, OVERLAY_CONFIG))
        self.expect(0, "", "down", sudo=True)

        self.expect(1, "belong to root", "up", "--fresh")
        self.expect(0, "", "up", "--network", "shared")
        self.assertFalse(self.has_own_network())
        self.assertEqual((get(endpoint, "/kept"), certificate.read_text()), ("yes", issued))
        self.assertIn("Containers are off", self.cluster.ctl("container", "run", "busybox", check=False).stderr)

    @proves()
    def test_bad_options_create_nothing(self):
        own = ("--network", "own")
        for status, message, options in (
                (2, "usage:", ("--network", "bridge")),
                (1, "need --network own", ("--tools", NODE_TOOLS)),
                (1, "contains no usr directory", (*own, "--tools", self.programs)),
                (1, 'invalid port "70000"', (*own, "--host-ports", "5000,70000")),
                (1, "use port 2379 themselves", (*own, "--host-ports", "2379")),
                (1, "more than 64 ports", (*own, "--host-ports", ",".join(map(str, range(1, 66)))))):
            self.expect(status, message, "up", *options, sudo=True)
        with socket.create_server(("127.0.0.21", 2380)):
            self.expect(3, "127.0.0.21:2380 is in use", "up", *own, "--base", "127.0.0.21", sudo=True)
        self.assertEqual(os.listdir(self.cluster.dir), [])
        self.expect(4, "cannot have the address 127.0.0.1", "up", *own, "--base", "127.0.0.1", sudo=True)
        self.assertEqual(other_processes(), [])


if __name__ == "__main__":
    alone()
    main()
