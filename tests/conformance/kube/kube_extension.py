# SPDX-License-Identifier: GPL-3.0-or-later
"""Custom resources, admission webhooks and quotas on three voters. kube_reference.py compares the details."""
import base64
import json
import ssl
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from certificates import openssl
from kube_case import ApiError, KubeCase, manifest, path_of, service, workload
from qdtest import main, proves, wait_for

# No endpoint may be a loopback address, so the test's own loopback device gets this one too.
HOOK_ADDRESS = "192.0.2.7"


def definition(scope="Namespaced", **properties):
    spec = {"type": "object", "properties": {"size": {"type": "integer", "maximum": 9, "default": 1}, **properties}}
    return manifest("CustomResourceDefinition", "widgets.example.com", spec={
        "group": "example.com", "scope": scope, "names": {"plural": "widgets", "kind": "Widget"},
        "versions": [{"name": "v1", "served": True, "storage": True,
                      "schema": {"openAPIV3Schema": {"type": "object", "properties": {"spec": spec}}}}]})


def owned_by(owner, name):
    child = manifest("ConfigMap", name)
    child["metadata"]["ownerReferences"] = [{"apiVersion": owner["apiVersion"], "kind": owner["kind"],
                                             "name": owner["metadata"]["name"], "uid": owner["metadata"]["uid"]}]
    return child


class Hook(BaseHTTPRequestHandler):
    requests = []
    hanging, released = threading.Event(), threading.Event()

    def do_POST(self):
        review = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        request = review.pop("request")
        self.requests.append(request)
        if request["name"] == "hangs":
            self.hanging.set()
            self.released.wait(300)
            return
        response = {"uid": request["uid"], "allowed": True}
        if self.path.startswith("/Mutating"):
            patch = [{"op": "add", "path": "/metadata/annotations", "value": {"seen": "yes"}}]
            response.update(patchType="JSONPatch", patch=base64.b64encode(json.dumps(patch).encode()).decode(),
                            warnings=["annotated"])
        elif request["name"] == "denied" or request["operation"] == "DELETE":
            response.update(allowed=False, status={"code": 403, "message": "not this one"})
        body = json.dumps({**review, "response": response}).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


class Extension(KubeCase):
    NODES = 3

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        subprocess.run(["ip", "address", "add", HOOK_ADDRESS, "dev", "lo"], check=True)
        cls.addClassCleanup(subprocess.run, ["ip", "address", "del", f"{HOOK_ADDRESS}/32", "dev", "lo"], check=True)
        certificate, key = (str(Path(cls.cluster.dir, name)) for name in ("hook.crt", "hook.key"))
        openssl("req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", key, "-out", certificate,
                "-subj", "/CN=hook", "-addext", "subjectAltName=DNS:hook.default.svc")
        cls.bundle = base64.b64encode(Path(certificate).read_bytes()).decode()
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate, key)
        server = cls.enterClassContext(ThreadingHTTPServer((HOOK_ADDRESS, 9443), Hook))
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        cls.addClassCleanup(server.shutdown)
        cls.addClassCleanup(Hook.released.set)
        cls.api.create(manifest("Service", "hook", spec={"ports": [{"port": 443}]}))
        cls.api.create(manifest("EndpointSlice", "hook", {"kubernetes.io/service-name": "hook"}, addressType="IPv4",
                                ports=[{"port": 9443}], endpoints=[{"addresses": [HOOK_ADDRESS]}]))

    def register(self, kind, operations=("CREATE",), **fields):
        client = {"service": {"namespace": "default", "name": "hook", "path": f"/{kind}"}, "caBundle": self.bundle}
        rule = {"operations": operations, "apiGroups": ["*"], "apiVersions": ["v1"], "resources": ["services", "jobs"]}
        self.api.apply(manifest(f"{kind}WebhookConfiguration", "test", webhooks=[{
            "name": "hook.example.com", "clientConfig": client, "rules": [rule], "sideEffects": "None",
            "admissionReviewVersions": ["v1"], "timeoutSeconds": 30, **fields}]))
        self.addCleanup(self.api.delete, f"{kind}WebhookConfiguration")

    @proves()
    def test_a_custom_kind_is_served_by_every_voter_until_its_definition_goes(self):
        self.api.create(definition())
        with self.client(3).watch("Widget") as watch:
            widget = self.client(2).create(manifest("Widget", "one", spec={"colour": "red"}))
            self.assertEqual(next(watch)["object"]["spec"], {"size": 1})
            self.api.apply(definition(colour={"type": "string", "default": "blue"}))
            self.assertEqual(list(watch), [])
        self.assertEqual(self.api.get("Widget", "one")["spec"], {"size": 1, "colour": "blue"})
        with self.assertRaisesRegex(ApiError, "422 .*spec.size"):
            self.api.patch("Widget", "one", {"spec": {"size": 10}})
        self.api.create(owned_by(widget, "first"))
        self.kubectl("delete", "crd/widgets.example.com")
        self.wait_gone("ConfigMap", "first")
        self.assertEqual(self.api.request("GET", path_of("Widget")).code, 404)

        self.api.create(definition("Cluster"))
        owner = self.api.call("POST", path_of("Widget", namespace=None), manifest("Widget", "one"))
        self.api.create(owned_by(owner, "kept"))
        self.api.create(owned_by(widget, "orphan"))
        self.wait_gone("ConfigMap", "orphan")
        self.assertTrue(self.api.get("ConfigMap", "kept"))

    @proves()
    def test_concurrent_writes_stay_within_a_quota(self):
        self.api.create(manifest("ResourceQuota", "few", spec={"hard": {"secrets": "3"}}))
        clients = [self.client(1 + i % 3) for i in range(12)]
        self.assertTrue(all(client.get("ResourceQuota", "few") for client in clients))
        with ThreadPoolExecutor(12) as pool:
            codes = pool.map(lambda i: clients[i].request("POST", path_of("Secret"), manifest("Secret", f"s{i}")).code,
                             range(12))
        self.assertEqual(sorted(codes), [201] * 3 + [403] * 9)

    @proves()
    def test_webhooks_mutate_and_then_validate(self):
        self.register("Mutating")
        self.register("Validating", ["*"])
        for resource in (service("fine"), workload("Job", "fine")):
            Hook.requests.clear()
            response = self.api.request("POST", path_of(resource["kind"]), resource)
            self.assertEqual((response.code, response.warnings), (201, ['299 - "annotated"']), response.text)
            seen = [each["object"] for each in Hook.requests] + [response.body]
            self.assertEqual(["creationTimestamp" in each["metadata"] for each in seen], [False, True, True])
            self.assertEqual([each["metadata"].get("annotations") for each in seen], [None] + [{"seen": "yes"}] * 2)
        with self.assertRaisesRegex(ApiError, "403 .*denied the request: not this one"):
            self.api.create(service("denied"))
        with self.assertRaisesRegex(ApiError, "403 .*not this one"):
            self.api.delete("Service", "fine")
        self.register("Validating", namespaceSelector={"matchLabels": {"checked": "yes"}})
        self.api.create(service("denied"))

    @proves()
    def test_webhooks_need_a_trusted_certificate_for_their_name(self):
        for client in ({"service": {"namespace": "default", "name": "hook"}},
                       {"url": f"https://{HOOK_ADDRESS}:9443", "caBundle": self.bundle}):
            self.register("Validating", clientConfig=client)
            with self.assertRaisesRegex(ApiError, "500 .*failed calling webhook"):
                self.api.create(service("unverified"))

    @proves()
    def test_webhooks_that_hang_delay_only_their_own_requests(self):
        self.register("Validating")
        with ThreadPoolExecutor() as pool:
            slow = pool.submit(self.client().request, "POST", path_of("Service"), service("hangs"))
            self.assertTrue(Hook.hanging.wait(60))
            self.api.create(service("quick"))
            self.register("Validating", timeoutSeconds=1, failurePolicy="Ignore")
            self.api.create(workload("Job", "hangs"))
            self.assertFalse(slow.done())
            Hook.released.set()
            self.assertEqual(slow.result().code, 500)

    @proves()
    def test_z_custom_objects_survive_a_restart(self):
        self.cluster.restart_agent(3)
        self.assertTrue(wait_for(lambda: "one" in self.kubectl("get", "widgets", node=3, check=False).stdout, 30,
                                 "node 3 lists the object"))


if __name__ == "__main__":
    main()
