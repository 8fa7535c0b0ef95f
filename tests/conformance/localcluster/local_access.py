# SPDX-License-Identifier: GPL-3.0-or-later
"""Every HTTP route and control method, tried as every kind of caller.

The routes come from the tables in the source, and the methods from the generated reference in docs/protocol.md. The
users exist only in private mounts of /etc/passwd and /etc/group.
"""
import http.client
import itertools
import json
import os
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile

from bare_agents import BareAgent
from control_client import ControlClient, pair
from local_cluster import LocalCluster
from qdtest import SOURCE, Case, main, on_test_net, program, proves, wait_for
from wires import Wire, ip, own_network

ROOT, MEMBER, SUDOER, OTHER, UNLISTED = 0, 4201, 4202, 4203, 4204
PRIVILEGED, UNPRIVILEGED = (ROOT, MEMBER, SUDOER), (OTHER, UNLISTED)
ADMIN_GID = 4200
READS, WRITES = ("GET", "HEAD"), ("PUT", "POST", "DELETE", "PATCH")
PROTECTED = ("/_coreos.com/fleet", "/coreos.com/network", "/coreos.com/updateengine", "/registry")
SECRET = "hunter2"


def table(path, pattern, minimum):
    with open(os.path.join(SOURCE, path), encoding="utf-8") as file:
        rows = re.findall(pattern, file.read(), re.MULTILINE)
    assert len(rows) >= minimum, f"cannot read the table in {path}"
    return rows


def connect(uid, endpoint, groups=()):
    """A connection that belongs to `uid`. `endpoint` is (host, port) or the path of a Unix socket."""
    is_unix = isinstance(endpoint, str)
    # Without root, the path into a node's mount namespace cannot be resolved.
    handle = os.open(endpoint, os.O_PATH) if is_unix else None
    before = os.getgroups()
    os.setgroups(groups)
    os.seteuid(uid)
    try:
        if is_unix:
            link = socket.socket(socket.AF_UNIX)
            link.connect(f"/proc/self/fd/{handle}")
        else:
            link = socket.create_connection(endpoint)
    finally:
        os.seteuid(0)
        os.setgroups(before)
        if is_unix:
            os.close(handle)
    link.settimeout(60)
    connection = http.client.HTTPConnection("localhost")
    connection.sock = link
    return connection


def send(uid, endpoint, method, path, body=None, groups=()):
    """Status and body. A `body` that is not text is sent as JSON."""
    connection = connect(uid, endpoint, groups)
    is_form = body is None or isinstance(body, str)
    kind = "application/x-www-form-urlencoded" if is_form else "application/json"
    try:
        connection.request(method, path, body if is_form else json.dumps(body), {"Content-Type": kind})
        response = connection.getresponse()
        return response.status, response.read().decode()
    finally:
        connection.close()


def is_denied(response):
    status, body = response
    return status == 403 and (body == "" or "Permission denied: " in body)  # HEAD has no body


def mount_users(directory):
    additions = {"passwd": "".join(f"user{uid}:x:{uid}:{uid}::/:/bin/false\n" for uid in (MEMBER, SUDOER, OTHER)),
                 "group": f"quarterdeck:x:{ADMIN_GID}:user{MEMBER}\n"}
    for name, lines in additions.items():
        with open(f"/etc/{name}", "rb") as real, open(f"{directory}/{name}", "wb") as copy:
            copy.write(lines.encode() + real.read())
        os.chmod(f"{directory}/{name}", 0o644)
        subprocess.run(["mount", "--bind", f"{directory}/{name}", f"/etc/{name}"], check=True, timeout=20)


class LocalAccess(Case):
    @classmethod
    def setUpClass(cls):
        cls.scratch = tempfile.mkdtemp(prefix="qd-access-")
        cls.addClassCleanup(shutil.rmtree, cls.scratch)
        own_network()
        mount_users(cls.scratch)
        cls.cluster = LocalCluster(1, "127.0.0.91")
        cls.addClassCleanup(cls.cluster.stop)
        os.environ.update(SUDO_UID=str(SUDOER), QD_DISCOVERY_PORT="8087")
        cls.cluster.start()
        del os.environ["SUDO_UID"], os.environ["QD_DISCOVERY_PORT"]
        cls.address = cls.cluster.addresses[0]
        cls.node_root = f"/proc/{cls.cluster.first_process(1)}/root"
        proxy = BareAgent("proxy", "127.0.0.92")
        cls.addClassCleanup(proxy.stop)
        proxy.start("--proxy", "on", "--listen-client-urls", proxy.endpoint(), "--trusted-uids", str(SUDOER),
                    "--initial-cluster", f"node-1=http://{cls.address}:2380").await_health()
        cls.etcd = [(cls.address, 2379), (cls.address, 4001), (proxy.address, 2379)]
        cls.fleet = [(cls.address, 49153), cls.node_root + "/run/fleet.sock"]
        cls.credentials = {role: pair(cls.address, cls.token(role), cls.scratch, role)
                           for role in ("viewer", "operator", "admin")}
        pki = f"{cls.cluster.dir}/node-1/state/pki"
        cls.credentials.update({"node": (f"{pki}/node.crt", f"{pki}/node.key"), "join token": None})

    @classmethod
    def token(cls, role):
        printed = cls.cluster.ctl("cluster", "token", "--kind", "console", "--role", role).stdout
        return re.search(r"qd1\.\S+", printed)[0]

    def as_root(self, method, key, body=None):
        return send(ROOT, self.etcd[0], method, "/v2/keys" + key, body)

    def call(self, role, method, params):
        with ControlClient(self.address, self.credentials[role]) as client:
            return client.call(method, params)

    def check_routes(self, endpoints, paths):
        """The bodies are invalid and the names unknown, so a permitted request changes nothing."""
        users = PRIVILEGED + UNPRIVILEGED
        for endpoint, path, method, uid in itertools.product(endpoints, paths, READS + WRITES, users):
            response = send(uid, endpoint, method, path)
            self.assertEqual(is_denied(response), method in WRITES and uid in UNPRIVILEGED,
                             (uid, endpoint, method, path, response))

    @proves()
    def test_every_etcd_route(self):
        pages = table("agent/store/etcd_api/service.cpp", r'^    \{"(/[^"]+)", \{', 9)
        trees = table("agent/store/etcd_api/service.cpp", r'^constexpr QByteArrayView k\w+ = "(/[^"]+)";', 3)
        changes = table("agent/store/etcd_api/change_description.cpp", r'^    \{"(/[^"]+)", http', 10)
        paths = {*pages, *trees, *changes, *(path + "/none" for path in changes)} - {"/v2/keys"}
        self.check_routes(self.etcd, sorted(paths))

    @proves()
    def test_every_fleet_route(self):
        resources = table("agent/fleet/http/api.cpp", r'\{QLatin1String\("(/\w+)"\), &Api::', 5)
        parts = itertools.product(("/fleet/v1", "/v1-alpha"), resources, ("", "/none.service"))
        self.check_routes(self.fleet, ["".join(each) for each in parts])

    @proves()
    def test_every_control_method(self):
        methods = table("docs/protocol.md", r"^\| `(\w+\.[\w.-]+)` \| (viewer|operator|admin|node|join token) \|", 60)
        collections = table("docs/protocol.md", r"^\| `([\w-]+)` \| (viewer|operator|admin) \|", 10)
        allowed = {"viewer": {"viewer"}, "operator": {"viewer", "operator"}, "admin": {"viewer", "operator", "admin"},
                   "node": {"viewer", "node"}, "join token": {"join token"}}
        for caller, credentials in self.credentials.items():
            with ControlClient(self.address, credentials) as client:
                for method, needed in methods:
                    # The role is checked before routing, so a permitted call fails later and does nothing.
                    error = client.call(method, node="0" * 32)["error"]
                    self.assertNotIn("There is no method", error["message"])
                    self.assertEqual(error["code"] == "denied", needed not in allowed[caller], (caller, method, error))
                for name, needed in collections:
                    error = client.call("subscribe", {"collection": name}).get("error")
                    if caller == "join token":
                        self.assertIsNotNone(error, name)
                    else:
                        self.assertEqual(bool(error) and error["code"] == "denied", needed not in allowed[caller],
                                         (caller, name, error))

    @proves()
    def test_protected_keys(self):
        declared = table("agent/store/etcd_api/protection.cpp", r'^    QLatin1String\("(/[^"]+)"\),', 5)
        for endpoint, prefix in itertools.product(self.etcd, sorted({*declared, *PROTECTED} - {"/_qd"})):
            key = f"/v2/keys{prefix}/probe"
            for uid in PRIVILEGED:
                self.assertIn(send(uid, endpoint, "PUT", key, "value=kept")[0], (200, 201))
            for uid, method in itertools.product(UNPRIVILEGED, ("PUT", "POST", "DELETE")):
                response = send(uid, endpoint, method, key, "value=changed")
                self.assertTrue(is_denied(response), (uid, endpoint, method, key, response))
                self.assertEqual(json.loads(response[1])["errorCode"], 110)
            reader = MEMBER if prefix == "/registry" else OTHER
            self.assertIn('"value":"kept"', send(reader, endpoint, "GET", key)[1])

    @proves()
    def test_ancestors_and_other_spellings_are_protected(self):
        for prefix in PROTECTED:
            self.as_root("PUT", prefix + "/probe", "value=kept")
        ancestors = ("", "/", "/coreos.com", "/coreos.com/", "/_coreos.com", "/registry", "/coreos.com/network")
        operations = (("DELETE", "recursive=true"), ("DELETE", "dir=true"), ("PUT", "dir=true&prevExist=true&ttl=1"),
                      ("PUT", "refresh=true&ttl=1"), ("PUT", "value=file"))
        for endpoint, key, (method, query) in itertools.product(self.etcd, ancestors, operations):
            self.assertTrue(is_denied(send(OTHER, endpoint, method, f"/v2/keys{key}?{query}")), (key, query))
        spellings = ("//registry/probe", "/./registry/probe", "/a/../registry/probe", "/%72egistry/probe",
                     "/registry%2Fprobe", "/a%2F%2E%2E%2Fregistry/probe", "/../keys/registry/probe", "/registry/probe/")
        for endpoint, key in itertools.product(self.etcd, spellings):
            self.assertIn(send(OTHER, endpoint, "PUT", "/v2/keys" + key, "value=changed")[0], (301, 403), key)
        # POST adds a key below an ancestor, and must leave the ancestor itself alone.
        status, _ = send(OTHER, self.etcd[0], "POST", "/v2/keys/coreos.com", "dir=true&prevExist=true&ttl=9")
        self.assertEqual(status, 201)
        self.assertNotIn("ttl", json.loads(self.as_root("GET", "/coreos.com")[1])["node"])
        for prefix in PROTECTED:
            self.assertIn('"value":"kept"', self.as_root("GET", prefix + "/probe")[1])

    @proves()
    def test_ordinary_keys_are_open_to_every_user(self):
        for endpoint, key in itertools.product(self.etcd, ("/app/a", "/registry2/a", "/coreos.com/app/a")):
            statuses = [send(UNLISTED, endpoint, method, "/v2/keys" + key, "value=1")[0]
                        for method in ("PUT", "GET", "DELETE")]
            self.assertEqual(statuses, [201, 200, 200])

    @proves()
    def test_kubernetes_objects_are_not_read(self):
        self.as_root("PUT", "/registry/secrets/db", "value=" + SECRET)
        self.as_root("PUT", "/registry/configmaps/web", "value=" + SECRET)
        self.as_root("PUT", "/registry3", "value=visible")
        for endpoint in self.etcd:
            for path in ("/registry", "/registry?wait=true&recursive=true", "/registry/configmaps/web?quorum=true",
                         "/registry/secrets/db", "/%72egistry/secrets/db?wait=true&waitIndex=1"):
                self.assertTrue(is_denied(send(OTHER, endpoint, "GET", "/v2/keys" + path)), path)
            for query in ("recursive=true", "recursive=true&quorum=true"):
                self.assertIn(SECRET, send(MEMBER, endpoint, "GET", f"/v2/keys?{query}")[1])
                body = send(OTHER, endpoint, "GET", f"/v2/keys?{query}")[1]
                self.assertIn("visible", json.dumps(json.loads(body)))
                self.assertNotIn("/registry/", body)

    @proves()
    def test_kubernetes_objects_are_not_watched(self):
        for endpoint, option in itertools.product(self.etcd, ("", "&stream=true")):
            path = f"/v2/keys/?wait=true&recursive=true{option}"
            live, replay = connect(OTHER, endpoint), connect(OTHER, endpoint)
            self.addCleanup(live.close)
            self.addCleanup(replay.close)
            live.request("GET", path)
            responses = [live.getresponse()]
            written = self.as_root("PUT", "/registry/secrets/db", "value=" + SECRET)[1]
            index = json.loads(written)["node"]["modifiedIndex"]
            for value in ("first", "second"):
                self.as_root("PUT", "/registry/pods/watched", "value=" + SECRET)
                self.as_root("PUT", "/watched", "value=" + value)
            replay.request("GET", f"{path}&waitIndex={index}")
            for response in [*responses, replay.getresponse()]:
                event = json.loads(response.readline() if option else response.read())
                self.assertEqual(event["node"]["value"], "first")

    @proves()
    def test_the_discovery_service_reaches_only_its_tokens(self):
        service = (self.address, 8087)
        token = "/" + send(OTHER, service, "GET", "/new")[1].rsplit("/", 1)[1]
        self.assertEqual(send(OTHER, service, "PUT", token + "/1f", "value=a")[0], 201)
        for rest in ("/../../../registry/x", "/%2E%2E/%2E%2E/%2E%2E/registry/x"):
            self.assertEqual(send(OTHER, service, "PUT", token + rest, "value=a")[0], 404)

    @proves()
    def test_only_a_privileged_user_starts_a_unit(self):
        # The value is what fleetctl 1.0 sends for a continued line.
        unit = {"desiredState": "launched",
                "options": [{"section": "Service", "name": "ExecStart", "value": "/bin/sleep \\\n  999"}]}
        path = "/fleet/v1/units/continued.service"
        for endpoint in self.fleet:
            body = send(OTHER, endpoint, "PUT", path, unit)[1]
            self.assertIn(f"uid {OTHER} (user{OTHER}) may not change units", body)
        self.assertNotIn("continued.service", self.cluster.units())
        self.assertEqual(send(UNLISTED, self.fleet[1], "PUT", path, unit, groups=[ADMIN_GID])[0], 201)
        wait_for(lambda: '"running"' in send(OTHER, self.fleet[0], "GET", "/fleet/v1/state/continued.service")[1],
                 30, "the unit runs")

    @proves()
    def test_http_changes_and_refusals_reach_the_audit_log(self):
        unit = {"desiredState": "inactive", "options": [{"section": "Service", "name": "ExecStart", "value": "/hush"}]}
        for uid in (OTHER, ROOT):
            send(uid, self.fleet[0], "PUT", "/fleet/v1/units/audited.service", unit)
            send(uid, self.etcd[0], "PUT", "/v2/keys/registry/audited?value=hush")

        def recorded():
            rows = [row for row in self.cluster.items("audit") if "audited" in row["target"]]
            return rows if len(rows) == 4 else None

        rows = wait_for(recorded, 30, "four audit records")
        self.assertEqual({(row["protocol"], row["caller"].split()[1], row["result"].lower()) for row in rows},
                         {(protocol, str(uid), result) for protocol in ("etcd", "fleet")
                          for uid, result in ((OTHER, "refused"), (ROOT, "ok"))})
        self.assertNotIn("hush", json.dumps(rows))

    @proves()
    def test_the_unit_engine_and_the_state_are_closed(self):
        for path in ("/run/systemd/private", "/run/quarterdeck/unitd.sock"):
            with self.assertRaises(PermissionError):
                connect(OTHER, self.node_root + path)
        for path in ("node-1/state", "node-1/state/pki/ca.key", "node-1/state/wal"):
            self.assertEqual(os.stat(f"{self.cluster.dir}/{path}").st_mode & 0o077, 0, path)

    def write_unit_file(self, path, text, mode):
        path = self.node_root + path
        os.makedirs(os.path.dirname(path), exist_ok=True)
        with open(path, "w", encoding="ascii") as file:
            file.write(text)
        os.chmod(path, mode)
        return path

    @proves()
    def test_a_viewer_reads_no_private_unit_file(self):
        service = "[Service]\nExecStart=/bin/sleep 999\n"
        secret = f"[Service]\nEnvironment=KEY={SECRET}\nExecStop=/bin/echo {SECRET}\n"
        units = "/run/systemd/system/"
        self.write_unit_file(units + "public.service", service + secret, 0o644)
        self.write_unit_file(units + "private.service", service + secret, 0o600)
        self.write_unit_file(units + "template@.service", service + secret, 0o640)
        self.write_unit_file(units + "dropin.service", service, 0o644)
        self.write_unit_file(units + "dropin.service.d/key.conf", secret, 0o600)
        os.chmod(os.path.dirname(self.write_unit_file("/run/closed/linked.service", service + secret, 0o644)), 0o700)
        os.symlink("/run/closed/linked.service", self.node_root + units + "linked.service")
        self.write_unit_file(units + "placed.service.d/key.conf", secret, 0o600)
        self.call("admin", "unit.submit", {"name": "placed.service", "text": service})
        self.cluster.ctl("unit", "start", "placed.service")
        self.cluster.in_node(1, "systemctl", "daemon-reload")

        for name in ("private", "template@", "template@a", "dropin", "linked", "placed"):
            unit = {"name": name + ".service"}
            self.assertIn(SECRET, str(self.call("operator", "nodeunit.files", unit)["result"]))
            self.assertEqual(self.call("viewer", "nodeunit.files", unit)["error"]["code"], "denied", name)
            status = self.call("viewer", "nodeunit.status", unit)["result"]
            self.assertNotIn(SECRET, str(status))
            self.assertLessEqual({"ActiveState", "Redacted"}, set(status["properties"]))
        for role, sees in (("operator", True), ("viewer", False)):
            status = self.call(role, "unit.status", {"name": "placed.service"})["result"]
            self.assertEqual(SECRET in str(status), sees)
        for method in ("nodeunit.files", "nodeunit.status"):
            self.assertIn(SECRET, str(self.call("viewer", method, {"name": "public.service"})["result"]))

        qdctl = [program("qdctl"), "--config", self.scratch + "/viewer"]
        subprocess.run([*qdctl, "pair", self.token("viewer"), "--address", self.address, "--name", "viewer"],
                       capture_output=True, check=True, timeout=60)
        cat = subprocess.run([*qdctl, "systemctl", "cat", "private.service"], capture_output=True, text=True,
                             check=False, timeout=60)
        self.assertEqual((cat.returncode != 0, cat.stdout), (True, ""))
        self.assertIn("not world-readable", cat.stderr)

    @proves()
    def test_an_edit_keeps_a_unit_file_private(self):
        text = "[Service]\nExecStart=/bin/true\n"
        self.write_unit_file("/run/systemd/system/edited.service", text, 0o600)
        saved = {"sum": ""}
        for edit in ("# copied to /etc\n", "# changed in place\n"):
            saved = self.call("operator", "nodeunit.save", {"name": "edited.service", "full": True, "reload": True,
                                                            "text": text + edit, "sum": saved["sum"]})["result"]["file"]
            self.assertEqual(os.stat(self.node_root + saved["path"]).st_mode & 0o777, 0o600)

    def start_agent(self, address, *flags):
        agent = BareAgent("solo", address).init()
        self.addCleanup(agent.stop)
        return agent.start(*flags)

    def warnings(self, agent):
        pki = f"{agent.dir}/state/pki"
        with ControlClient(agent.address, (f"{pki}/node.crt", f"{pki}/node.key")) as client:
            warnings = client.call("agent.about")["result"]["warnings"]
        for warning in warnings:
            self.assertIn(warning, agent.log())
        return "\n".join(warnings)

    @proves()
    def test_one_setting_restores_open_access(self):
        agent = self.start_agent("127.0.0.93", "--local-access", "open").await_health()
        self.assertEqual(send(OTHER, (agent.address, 2379), "PUT", "/v2/keys/registry/a", "value=1")[0], 201)
        self.assertFalse(is_denied(send(OTHER, (agent.address, 49153), "DELETE", "/fleet/v1/units/none.service")))
        self.assertIn("local-access", self.warnings(agent))
        self.assertEqual(self.call("viewer", "agent.about", {})["result"]["warnings"], [])

    @proves()
    def test_an_opened_listener_serves_remote_callers_but_checks_local_ones(self):
        wire = Wire()
        self.addCleanup(wire.close)
        wire.connect(on_test_net("10.0.0.1"))
        here = on_test_net("10.0.0.100")
        ip("addr", "add", "fd44::100/64", "dev", "one", "nodad")
        ip("addr", "add", "fd44::1/64", "dev", "eth0", "nodad", inside=wire.holder.pid)
        urls = f"http://{here}:2379,http://[fd44::100]:2379"
        agent = self.start_agent("10.0.0.100", "--listen-client-urls", urls, "--advertise-client-urls", urls)
        agent.await_health()
        for host, url in zip((here, "fd44::100"), urls.split(",")):
            self.assertTrue(is_denied(send(OTHER, (host, 2379), "PUT", "/v2/keys/registry/a", "value=1")))
            self.assertIn(send(MEMBER, (host, 2379), "PUT", "/v2/keys/registry/a", "value=1")[0], (200, 201))
            remote = subprocess.run([*wire.enter(), "curl", "-gs", "--noproxy", "*", "-XPUT", "-dvalue=remote",
                                     url + "/v2/keys/registry/a"], capture_output=True, timeout=60, check=True)
            self.assertEqual(json.loads(remote.stdout)["node"]["value"], "remote")
            # A local caller that is gone when its request is read must not pass as a remote one.
            agent.process.send_signal(signal.SIGSTOP)
            connection = connect(OTHER, (host, 2379))
            connection.request("PUT", "/v2/keys/registry/a?value=gone")
            connection.close()
            agent.process.send_signal(signal.SIGCONT)
            self.assertEqual(send(ROOT, (host, 2379), "PUT", "/v2/keys/later", "value=1")[0] // 100, 2)
            self.assertIn('"remote"', send(ROOT, (host, 2379), "GET", "/v2/keys/registry/a?quorum=true")[1])
        self.assertRegex(self.warnings(agent), f"(?s)etcd API at http://{here}:2379.*fleet API at http://{here}:49153")


if __name__ == "__main__":
    if "QD_OWN_NETWORK" not in os.environ:
        os.execvpe("unshare", ["unshare", "--net", "--mount", sys.executable, *sys.argv],
                   {**os.environ, "QD_OWN_NETWORK": "1"})
    main()
