# SPDX-License-Identifier: GPL-3.0-or-later
"""What programs need of the API besides objects: schemas, keys, metrics and WebSockets. Node 2 is a worker."""
import base64
import json
import re
import subprocess
from pathlib import Path

from control_client import ControlClient
from kube_case import IDLE, PATCH_TYPES, KubeCase, container, manifest, path_of, pod, service
from pending_upgrade import begin_upgrade, end_upgrade
from qdtest import main, proves, wait_for

NODES = ("node-1", "node-2")
AGGREGATED = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList"
ISSUER = "/.well-known/openid-configuration"
SITE = "mkdir /tmp/w; echo '<a href=\"/next\">' >/tmp/w/index.html; httpd -p 8080 -h /tmp/w; echo alive; "
TEXT, BINARY, CLOSE = 1, 2, 8
WIDGETS = manifest("CustomResourceDefinition", "widgets.example.com", spec={
    "group": "example.com", "scope": "Namespaced", "names": {"plural": "widgets", "kind": "Widget"},
    "versions": [{"name": "v1", "served": True, "storage": True, "subresources": {"status": {}}, "schema": {
        "openAPIV3Schema": {"type": "object", "properties": {"spec": {"type": "object", "properties": {
            "size": {"type": "integer", "maximum": 9, "description": "How large it is."},
            "free": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}}}}}}]})


def decoded(text):
    return base64.urlsafe_b64decode(text + "==")


def der(tag, content):
    return bytes([tag, len(content)]) + content


class Endpoints(KubeCase):
    WORKERS = 1
    NETWORK = "own"

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        probe = {"tcpSocket": {"port": 8080}, "periodSeconds": 1, "failureThreshold": 600}
        for node in NODES:
            cls.api.create(pod(node, container(script=SITE + IDLE, startupProbe=probe), nodeName=node))
        cls.api.create(pod("reader", container(script='while read -r line; do echo "got $line"; done', stdin=True),
                           nodeName="node-2", terminationGracePeriodSeconds=0))

    def wait_site(self, name):
        self.wait_ready(name, seconds=90)
        wait_for(lambda: "alive" in self.api.request("GET", path_of("Pod", name, subresource="log")).text, 30, "httpd")

    def token(self, account):
        self.api.apply(manifest("ServiceAccount", account))
        return self.api.call("POST", path_of("ServiceAccount", account, subresource="token"), {})["status"]["token"]

    def bind(self, role, **subject):
        self.api.create(manifest("ClusterRoleBinding", subject["name"], subjects=[subject],
                                 roleRef={"kind": "ClusterRole", "name": role}))

    def bearer(self, token):
        return self.client(role=None, headers={"Authorization": f"Bearer {token}"})

    def scrape(self, node, path, token):
        """The body and then the status from a kubelet's port, whose certificate is verified."""
        status = self.wait_object(
            "Node", node, lambda each: each["status"]["daemonEndpoints"]["kubeletEndpoint"]["Port"] == 10250)["status"]
        return self.cluster.in_node(
            1, "sh", "-c", 'echo "$0" >/run/ca.pem; curl -sS --noproxy "*" --cacert /run/ca.pem -w %{http_code} "$@"',
            Path(self.credentials()[0]).read_text(encoding="ascii"), "-H", f"Authorization: Bearer {token}",
            f"https://{status['addresses'][0]['address']}:10250{path}").stdout

    def messages(self, target, protocol=None, send=b"", agent="test"):
        """The non-empty messages of a WebSocket up to its close frame, or the status of a refusal."""
        connection = self.api.connect()
        self.addCleanup(connection.close)
        connection.request("GET", target, headers={
            "Connection": "Upgrade", "Upgrade": "websocket", "Sec-WebSocket-Version": "13", "User-Agent": agent,
            "Origin": "http://localhost", "Sec-WebSocket-Key": base64.b64encode(bytes(16)),
            **({"Sec-WebSocket-Protocol": protocol} if protocol else {})})
        with connection.sock.makefile("rb") as file:
            if (code := int(file.readline().split()[1])) != 101:
                return code
            while file.readline().strip():
                pass
            if send:
                connection.sock.sendall(bytes([128 | TEXT, 128 | len(send), 0, 0, 0, 0]) + send)
            found = []
            while (head := file.read(2))[0] & 15 != CLOSE:
                size = head[1] if head[1] < 126 else int.from_bytes(file.read(2), "big")
                found.append((head[0] & 15, file.read(size)))
            return [each for each in found if len(each[1]) > 1]

    @proves()
    def test_a_definition_is_published(self):
        tag = {"If-None-Match": self.api.request("GET", "/openapi/v2").headers["ETag"]}
        self.assertEqual(self.api.request("GET", "/openapi/v2", headers=tag).code, 304)
        self.api.create(WIDGETS)
        self.assertIn("com.example.v1.Widget", self.api.call("GET", "/openapi/v2", headers=tag)["definitions"])
        # kubectl 1.20 reads the protobuf form.
        self.assertIn("How large it is.", self.kubectl("explain", "widgets.spec.size").stdout)
        self.assertIn("imagePullPolicy", self.kubectl("explain", "pods.spec.containers").stdout)
        self.kubectl("create", "--dry-run=server", "-f", "-", stdin=manifest("Widget", "a", spec={"free": {"b": 1}}))
        refused = self.kubectl("create", "-f", "-", stdin=manifest("Widget", "a", spec={"sise": 1}), check=False)
        self.assertRegex(refused.stderr, r'^(?i:error).*unknown field "(spec\.)?sise"')

        response = self.api.request("GET", "/apis", headers={"Accept": AGGREGATED + ",application/json"})
        self.assertEqual(response.headers["Content-Type"], AGGREGATED)
        groups = {each["metadata"]["name"]: each["versions"] for each in response.body["items"]}
        self.assertEqual(list(groups), [each["name"] for each in self.api.call("GET", "/apis")["groups"]])
        (widgets,) = groups["example.com"][0]["resources"]
        self.assertEqual((widgets["resource"], widgets["subresources"][0]["subresource"]), ("widgets", "status"))

    @proves()
    def test_a_duplicate_field_is_reported(self):
        body = b'{"metadata": {"name": "twice"}, "x": 1, "data": {"a": "1", "a": "2"}}'
        refused = self.api.request("POST", path_of("ConfigMap"), body, fieldValidation="Strict")
        self.assertIn('strict decoding error: unknown field "x", duplicate field "data.a"', refused.body["message"])
        created = self.api.request("POST", path_of("ConfigMap"), body)
        self.assertEqual((created.body["data"], len(created.warnings)), ({"a": "2"}, 2))
        for text, message in ((b"data: {}\ndata: {}", 'line 2: key "data" already set in map'),
                              (b"metadata: {z: 1}", ".metadata.z: field not declared in schema")):
            refused = self.api.request("PATCH", path_of("ConfigMap", "twice"), text,
                                       {"Content-Type": PATCH_TYPES["apply"]}, fieldManager="a",
                                       fieldValidation="Strict")
            self.assertIn(message, refused.body["message"])

    @proves("KUBE5")
    def test_a_token_verifies_with_the_published_key(self):
        token = self.token("login")
        header, claims, signature = map(decoded, token.split("."))
        client = self.bearer(token)
        issuer = client.call("GET", ISSUER)
        self.assertEqual(issuer["issuer"], json.loads(claims)["iss"])
        (key,) = client.call("GET", issuer["jwks_uri"].removeprefix(issuer["issuer"]))["keys"]
        self.assertEqual(json.loads(header), {"alg": "ES256", "typ": "JWT", "kid": key["kid"]})
        numbers = [int.from_bytes(half, "big") for half in (signature[:32], signature[32:])]
        Path(self.cluster.dir, "signature").write_bytes(
            der(0x30, b"".join(der(2, each.to_bytes(each.bit_length() // 8 + 1, "big")) for each in numbers)))
        p256 = bytes.fromhex("301306072a8648ce3d020106082a8648ce3d030107")
        Path(self.cluster.dir, "key").write_bytes(
            der(0x30, p256 + der(3, b"\0\4" + decoded(key["x"]) + decoded(key["y"]))))
        subprocess.run("openssl dgst -sha256 -keyform DER -verify key -signature signature".split(), check=True,
                       input=token.rpartition(".")[0].encode(), cwd=self.cluster.dir, capture_output=True)

        anonymous = self.client(role=None)
        self.assertEqual(anonymous.request("GET", ISSUER).code, 401)
        self.bind("system:service-account-issuer-discovery", kind="Group", name="system:unauthenticated")
        self.assertEqual([anonymous.request("GET", path).code for path in (ISSUER, "/metrics", "/api")],
                         [200, 401, 401])

    @proves()
    def test_attach_ends_with_its_input(self):
        self.wait_ready("reader", seconds=90)
        for word in ("one", "two"):
            self.kubectl("attach", "-i", "reader", stdin=word + "\n")
        self.assertTrue(wait_for(lambda: self.api.logs("reader") == "got one\ngot two\n", 30, "one run reads both"))

    @proves()
    def test_components_pages_and_bindings(self):
        wait_for(lambda: self.kubectl("get", "cs").stdout.count(" Healthy ") == 3, 30, "the components are healthy")
        self.assertEqual(self.api.call("GET", "/api/v1/componentstatuses/etcd-0")["metadata"]["name"], "etcd-0")
        self.assertEqual(self.api.request("GET", "/api/v1/componentstatuses/none").code, 404)
        self.assertEqual(self.api.call("GET", path_of("Namespace"), limit=1)["metadata"]["remainingItemCount"], 3)
        self.assertEqual(self.api.request("POST", "/apis/authentication.k8s.io/v1/selfsubjectreviews", {},
                                          {"Accept": "application/json;as=Table;v=v1;g=meta.k8s.io"}).code, 406)
        self.assertRegex(self.api.call("GET", "/version")["gitCommit"], "^[0-9a-f]{40}$")
        self.api.create(manifest("Event", "a", reportingComponent="own", involvedObject={"namespace": "default"}))
        self.assertEqual(len(self.api.list("Event", fieldSelector="source=own")), 1)
        self.api.create(pod("bound", schedulerName="other"))
        self.api.call("POST", "/api/v1/namespaces/default/bindings",
                      {"metadata": {"name": "bound"}, "target": {"name": "node-1"}})
        self.assertEqual(self.api.delete("Pod", "bound")["spec"]["nodeName"], "node-1")

    @proves()
    def test_kube_dns_leads_to_the_name_server(self):
        self.wait_site("node-2")
        lookup = "exec node-2 -- nslookup -type=a kubernetes.default.svc.cluster.local kube-dns.kube-system".split()
        wait_for(lambda: "10.100.0.1\n" in self.kubectl(*lookup, check=False).stdout, 30, "kube-dns responds")
        own = self.api.create(service("own-dns", 53, clusterIP="10.100.0.10"), dryRun="All")
        self.assertEqual(own["spec"]["clusterIP"],
                         self.api.get("Service", "kube-dns", "kube-system")["spec"]["clusterIP"])

    @proves("KUBE29")
    def test_metrics(self):
        token = self.token("scraper")
        scraper = self.bearer(token)
        self.assertEqual(scraper.request("GET", "/metrics").code, 403)
        self.api.create(manifest("ClusterRole", "scraper", rules=[
            {"verbs": ["get"], "apiGroups": [""], "resources": ["nodes/metrics"]},
            {"verbs": ["get"], "nonResourceURLs": ["/metrics"]}]))
        self.bind("scraper", kind="ServiceAccount", name="scraper", namespace="default")
        self.assertRegex(scraper.call("GET", "/metrics"),
                         r'apiserver_request_total\{code="201".*"clusterroles".*"POST".* 1\n')
        for node in NODES:
            self.wait_site(node)
            proxy = path_of("Node", node, subresource="proxy")
            for path in ("/metrics/cadvisor", "/metrics/resource"):
                for page in (self.scrape(node, path, token), self.api.call("GET", proxy + path)):
                    used = re.search(rf'_memory_working_set_bytes{{container="main".*pod="{node}"}} (\S+)', page)
                    self.assertTrue(4096 < float(used[1]) < 64 << 20, used[0])
            self.assertIn('"Startup",result="successful"} 1\n', self.api.call("GET", proxy + "/metrics/probes"))
            self.assertIn(f'kubelet_node_name{{node="{node}"}} 1', self.scrape(node, "/metrics", token))
            self.assertEqual([self.scrape(node, "/metrics", each)[-3:] for each in ("", "a.b.c", self.token("login"))],
                             ["401", "401", "403"])
            self.assertEqual(self.scrape(node, "/pods", token)[-3:], "403")
            self.assertEqual(scraper.request("GET", proxy + "/pods").code, 403)
            self.assertEqual({each["spec"]["nodeName"] for each in self.api.call("GET", proxy + "/pods")["items"]},
                             {node})
            self.assertEqual([self.api.request("GET", proxy + path).code for path in ("/healthz", "/logs")], [200, 404])
        summary = self.api.call("GET", "/api/v1/nodes/node-2:10250/proxy/stats/summary")
        (own,) = [each for each in summary["pods"] if each["podRef"]["name"] == "node-2"]
        self.assertLess(own["containers"][0]["cpu"]["usageNanoCores"], summary["node"]["cpu"]["usageNanoCores"] + 10**8)
        self.assertEqual(self.api.request("GET", "/api/v1/nodes/node-2:2379/proxy/metrics").code, 403)

        directory = Path(self.cluster.dir, "node-2", "state", "worker")
        with ControlClient(self.cluster.addresses[0], (directory / "node.crt", directory / "node.key")) as worker:
            self.assertIn("not the Node of this machine",
                          worker.call("worker.kubeletCertificate", {"nodeName": "node-1"})["error"]["message"])

    @proves()
    def test_the_kubelets_port_is_left_to_workloads_until_the_migration(self):
        for step, value in ((lambda: begin_upgrade(self, "standard-kubelet-port"), False),
                            (lambda: end_upgrade(self), True)):
            step()
            for number, node in enumerate(NODES, 1):
                self.wait_object("Node", node, lambda each: (
                    port := each["status"]["daemonEndpoints"]["kubeletEndpoint"]["Port"]
                ) and (port == 10250) == value)
                self.assertEqual(":10250 " in self.cluster.in_node(number, "ss", "-ltn").stdout, value)

    @proves()
    def test_the_proxy_rewrites_links(self):
        self.wait_site("node-1")
        proxy = path_of("Pod", "node-1:8080", subresource="proxy")
        self.assertEqual(self.api.call("GET", proxy + "/index.html"), f'<a href="{proxy}/next">\n')
        self.assertEqual(self.api.request("OPTIONS", proxy + "/").code, 501)  # from httpd

    @proves()
    def test_websocket_subprotocols(self):
        self.wait_site("node-2")
        root = path_of("Pod", "node-2")
        for protocol in ("binary.k8s.io", None):
            self.assertEqual(self.messages(root + "/log", protocol), [(BINARY, b"alive\n")])
        self.assertEqual(self.messages(root + "/log", "base64.binary.k8s.io"), [(TEXT, base64.b64encode(b"alive\n"))])
        self.assertEqual(self.messages(root + "/log", agent="Mozilla/5.0"), 403)
        for protocol in ("channel.k8s.io", None):
            self.assertEqual(self.messages(root + "/exec?stdout=1&command=hostname", protocol),
                             [(BINARY, b"\1node-2\n")])
        self.assertRegex(self.messages(root + "/exec?stdout=1&command=false")[0][1], b"^\3command terminated")
        echo = root + "/exec?stdin=1&stdout=1&command=head&command=-c3"
        self.assertEqual(self.messages(echo, "base64.channel.k8s.io", b"0YWJj"), [(TEXT, b"1YWJj")])
        status = self.messages(echo, "v4.base64.channel.k8s.io", b"0YWJj")[1][1]
        self.assertEqual(json.loads(base64.b64decode(status[1:]))["status"], "Success")
        opcode, event = self.messages(path_of("Namespace") + "?watch=1&timeoutSeconds=1")[0]
        self.assertEqual((opcode, json.loads(event)["object"]["metadata"]["name"]), (TEXT, "default"))


if __name__ == "__main__":
    main()
