# SPDX-License-Identifier: GPL-3.0-or-later
"""Who may use the Kubernetes API: roles, revocation, the audit log, tokens, the plain port and the raw store."""
import base64
import contextlib
import hashlib
import json
import os
import ssl
import subprocess
import unittest.mock
from pathlib import Path

from certificates import NEW_KEY, openssl
from control_client import ControlClient
from kube_case import TIMEOUT, Api, KubeCase, manifest, path_of, pod
from local_cluster import call
from qdtest import main, program, proves, wait_for

PASSWORD = base64.b64encode(b"correct horse").decode()
SECRET_KEY = "/registry/secrets/default/password"
REVIEWS = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews"
WHOAMI = "/apis/authentication.k8s.io/v1/selfsubjectreviews"
UNPRIVILEGED_UID = 4203


def secret(name):
    return manifest("Secret", name, data={"password": PASSWORD})


def connect_as(uid, api):
    """Makes the client's connection belong to this user."""
    os.seteuid(uid)
    try:
        api.connection.connect()
    finally:
        os.seteuid(0)
    return api


class KubeAccess(KubeCase):
    NETWORK = "own"

    @classmethod
    def setUpClass(cls):
        with unittest.mock.patch.dict(os.environ, QD_KUBE_INSECURE_PORT="8080"):
            super().setUpClass()
        cls.address = cls.cluster.addresses[0]
        cls.api.create(secret("password"))
        cls.api.create(pod("idle"))
        cls.api.create(pod("unbound", schedulerName="none"))

    def viewer_ctl(self, *words):
        return subprocess.run([program("qdctl"), "--config", self.config_directory("viewer"), *words],
                              capture_output=True, text=True, timeout=120, check=False)

    def may(self, api, **attributes):
        return api.call("POST", REVIEWS, {"spec": {"resourceAttributes": attributes}})["status"]["allowed"]

    def served_routes(self):
        """The method, path, verb and resource of everything that discovery lists."""
        methods = {"create": "POST", "update": "PUT", "patch": "PATCH", "delete": "DELETE",
                   "deletecollection": "DELETE"}
        groups = self.api.call("GET", "/apis")["groups"]
        for prefix in ["/api/v1", *(f"/apis/{group['preferredVersion']['groupVersion']}" for group in groups)]:
            for resource in self.api.call("GET", prefix)["resources"]:
                plural, _, subresource = resource["name"].partition("/")
                for verb in resource["verbs"]:
                    is_named = subresource or verb in ("get", "update", "patch", "delete")
                    parts = [prefix, verb == "watch" and "watch", resource["namespaced"] and "namespaces/default",
                             plural,
                             is_named and "none", subresource]
                    yield methods.get(verb, "GET"), "/".join(filter(None, parts)), verb, resource["name"]

    @proves()
    def test_anonymous_and_foreign_callers(self):
        anonymous = self.client(role=None)
        self.assertEqual([anonymous.request("GET", path).code
                          for path in ("/version", "/healthz", "/api", path_of("Pod"))],
                         [200, 200, 401, 401])
        self.assertEqual(anonymous.request("GET", "/api", headers={"Authorization": "Bearer a.b.c"}).code, 401)
        self.assertEqual(anonymous.request("POST", "/version", b"x" * 200_000).code, 401)
        key, certificate = (os.path.join(self.cluster.dir, f"foreign.{kind}") for kind in ("key", "crt"))
        openssl("req", "-x509", *NEW_KEY, "-keyout", key, "-out", certificate, "-subj", "/CN=admin",
                "-addext", "subjectAltName=URI:urn:qd:role:admin")
        context = ssl.create_default_context(cafile=self.credentials()[0])
        context.load_cert_chain(certificate, key)
        foreign = Api(self.address, context)
        self.addCleanup(foreign.close)
        self.assertEqual(foreign.request("GET", path_of("Pod")).code, 401)
        self.assertEqual(anonymous.request("GET", "/version", headers={"Impersonate-User": "other"}).code, 403)

    @proves()
    def test_a_viewer_only_reads(self):
        viewer = self.client(role="viewer")
        refused = 0
        for method, path, verb, resource in self.served_routes():
            plural, _, subresource = resource.partition("/")
            allowed = plural.startswith("selfsubject") or (
                method == "GET" and plural != "secrets"
                and subresource not in ("exec", "attach", "portforward", "proxy", "ephemeralcontainers"))
            with self.subTest(verb=verb, resource=resource):
                self.assertEqual(self.may(viewer, verb=verb, resource=plural, subresource=subresource), allowed)
                if verb != "watch" or not allowed:
                    self.assertEqual(viewer.request(method, path).code == 403, not allowed)
                refused += not allowed
        self.assertGreater(refused, 100)
        self.assertEqual(viewer.request("GET", "/api/v1/secrets").code, 403)
        self.assertFalse(self.may(viewer, verb="get", resource="*"))
        operator = self.client(role="operator")
        self.assertTrue(self.may(operator, verb="*", resource="*"))
        self.assertEqual(operator.get("Secret", "password")["data"], {"password": PASSWORD})

    @proves()
    def test_an_export_has_secrets_only_on_request(self):
        file = Path(self.cluster.dir, "all.json")
        file.touch(0o644)
        omitted = self.cluster.ctl("store", "export", "-o", str(file)).stderr
        self.assertIn(SECRET_KEY, omitted)
        self.assertIn(SECRET_KEY, json.loads(file.read_text())["omittedSecrets"])
        self.assertNotIn(PASSWORD, file.read_text())
        self.assertEqual(file.stat().st_mode & 0o777, 0o600)
        plan = self.cluster.ctl("store", "import", str(file), "--json")
        self.assertIn("omits Secrets", plan.stderr)
        self.assertNotIn("/registry/secrets", plan.stdout)
        for words in (["--include-secrets"], ["/registry/secrets/default"]):
            self.assertIn(PASSWORD, self.cluster.ctl("store", "export", *words).stdout)

    @proves()
    def test_a_script_exports_secrets_only_on_request_and_into_private_files(self):
        directory = Path(self.cluster.dir, "script")
        directory.mkdir()
        Path(directory, "export.js").write_text(
            f'files.writeText("{directory}/plain", cluster.store.export());\n'
            f'files.writeText("{directory}/all", cluster.store.export("/", {{includeSecrets: true}}));')
        self.cluster.ctl("run", f"--allow-write={directory}", f"{directory}/export.js")
        self.assertNotIn(PASSWORD, Path(directory, "plain").read_text())
        self.assertIn(PASSWORD, Path(directory, "all").read_text())
        self.assertEqual(Path(directory, "all").stat().st_mode & 0o777, 0o600)

    @proves()
    def test_output_with_a_secret_makes_its_file_private(self):
        file = Path(self.cluster.dir, "output")
        for command, mode in (("kubeconfig", 0o600), ("store export --include-secrets", 0o600),
                              (f"store get {SECRET_KEY}", 0o600), ("kv export --include-secrets", 0o600),
                              ("access invite ann", 0o600), ("cluster token --kind worker", 0o600),
                              ("node list", 0o644)):
            with file.open("w") as output:
                file.chmod(0o644)
                subprocess.run([program("qdctl"), "--config", f"{self.cluster.dir}/console", *command.split()],
                               stdout=output, timeout=60, check=True)
            self.assertEqual(file.stat().st_mode & 0o777, mode, command)

    @proves()
    def test_a_viewer_finds_no_secret_in_the_store(self):
        index = self.api.create(manifest("ConfigMap", "before"))["metadata"]["resourceVersion"]
        self.api.create(secret("newer"))
        self.api.create(manifest("ConfigMap", "after"))
        for words in (("get", SECRET_KEY), ("ls", "/registry//secrets/"), ("history", "-r", "/x/../registry/secrets"),
                      ("watch", SECRET_KEY), ("export", "/registry/secrets")):
            self.assertIn("need the role operator", self.viewer_ctl("store", *words).stderr, words)
        for words in (("ls", "-r", "--json", "/"), ("export", "/registry"), ("history", "-r", "--json", "/")):
            output = self.viewer_ctl("store", *words).stdout
            self.assertIn("configmaps/default/after", output, words)
            self.assertNotIn("secrets/", output.replace("/var/run/secrets/", ""), words)  # a pod's mount path
        self.assertIn(SECRET_KEY, self.cluster.ctl("store", "ls", "-r", "/registry").stdout)

        with subprocess.Popen([program("qdctl"), "--config", self.config_directory("viewer"), "store", "watch", "-r",
                               "--after", index, "/registry"], stdout=subprocess.PIPE, text=True) as watch:
            line = next((line for line in watch.stdout if "/secrets/" in line or "/default/after" in line), "")
            watch.terminate()
        self.assertIn("/configmaps/default/after", line)

        with ControlClient(self.address, self.credentials("viewer")[1:]) as client:
            self.assertNotIn("/registry/secrets",  # the default roles name the resource "secrets"
                             str(client.call("store.get", {"key": "/registry", "recursive": True})["result"]))
            self.assertIn("error", client.call("subscribe", {"collection": "store", "params": {"key": SECRET_KEY}}))
            client.call("subscribe", {"collection": "store", "params": {"key": "/registry"}})
            self.api.create(secret("newest"))
            self.api.create(manifest("ConfigMap", "last"))
            frames = b""
            while b"/configmaps/default/last" not in frames:
                frames += client.input.read(int.from_bytes(client.input.read(4), "big"))
            self.assertNotIn(b"/registry/secrets", frames)

    @proves("P204")
    def test_local_callers(self):
        root = Api(self.address, None, 8080)
        other = connect_as(UNPRIVILEGED_UID, Api(self.address, None, 8080))
        etcd = connect_as(UNPRIVILEGED_UID, Api(self.address, None, 2379))
        for api in (root, other, etcd):
            self.addCleanup(api.close)
        root.create(manifest("ConfigMap", "local"))
        self.assertEqual(root.request("GET", path_of("Secret"), headers={"Origin": "http://site.example"}).code, 403)
        self.assertEqual(root.request("GET", path_of("Secret"), headers={"Host": "site.example"}).code, 421)
        self.assertIsNotNone(other.get("ConfigMap", "local"))
        for method, path in (("DELETE", path_of("ConfigMap", "local")), ("GET", path_of("Secret")),
                             ("GET", path_of("Pod", "idle", subresource="log"))):
            self.assertEqual(other.request(method, path).code, 403, path)
        self.assertEqual(etcd.request("PUT", "/v2/keys/registry/pods/default/x", value="{}").code, 403)
        self.assertEqual(etcd.request("GET", "/v2/keys" + SECRET_KEY).code, 403)
        self.assertNotIn(PASSWORD, etcd.request("GET", "/v2/keys", recursive=True).text)
        self.assertIn(PASSWORD, call(self.cluster.endpoint(1), "GET", "/v2/keys/registry?recursive=true")[1])

    @proves()
    def test_a_container_is_not_privileged(self):
        self.wait_ready("idle")
        keys = f"http://{self.cluster.node_ips[0]}:2379/v2/keys"
        script = (f"wget -O- {keys}{SECRET_KEY}; wget -O- --post-data value=x {keys}/registry/pods/default; "
                  f"wget -O- {keys}/registry/configmaps; wget -qO- '{keys}?recursive=true'")
        run = self.kubectl("exec", "idle", "--", "sh", "-c", script)
        self.assertEqual(run.stderr.count("403 Forbidden"), 3, run.stderr)
        self.assertIn('"action":"get"', run.stdout)
        self.assertNotIn("/registry", run.stdout)

    @proves()
    def test_audit_log(self):
        self.api.create(secret("tried"), dryRun="All")
        self.client(role="viewer").request("DELETE", path_of("Secret", "password"))
        self.api.request("GET", path_of("Pod", "unbound", subresource="exec"), command=PASSWORD)
        self.wait_ready("idle")
        self.kubectl("exec", "idle", "--", "echo", PASSWORD)
        self.api.create(secret("audited"))
        expected = {("secrets.delete", "default/password", "refused"), ("pods.exec", "default/unbound", "failed"),
                    ("secrets.create", "default/audited", "ok"), ("pods.exec", "default/idle", "ok")}

        def complete():
            text = self.cluster.ctl("audit", "--json").stdout
            rows = {(row["action"], row["target"], row["result"].lower()) for row in json.loads(text)["items"]}
            return text if expected <= rows else None
        log = wait_for(complete, 30, f"the audit records {expected}")
        self.assertNotIn(PASSWORD, log)
        self.assertNotIn("default/tried", log)
        created, = (row for row in json.loads(log)["items"] if row["target"] == "default/audited")
        self.assertIn(created["certificate"], [entry["id"] for entry in self.cluster.items("access", "list")])

    @proves()
    def test_revocation_ends_watches_and_streams(self):
        leaver = self.client(role="operator", user="leaver")
        public_key = subprocess.run(["openssl", "pkey", "-pubout", "-outform", "DER", "-in",
                                     self.credentials("operator", "leaver")[2]],
                                    capture_output=True, check=True).stdout
        self.wait_ready("idle")
        command = self.kubectl_command("exec", "idle", "--", "sh", "-c", "echo open; sleep 100000", role="operator",
                                       user="leaver")
        shell = self.enterContext(subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL))
        self.addCleanup(shell.kill)
        self.assertEqual(shell.stdout.readline(), b"open\n")
        with leaver.watch("ConfigMap", fieldSelector="metadata.name=none") as watch:
            self.assertEqual(leaver.request("GET", path_of("Secret")).code, 200)
            self.cluster.ctl("access", "revoke", hashlib.sha256(public_key).hexdigest()[:16], "--yes")
            self.assertEqual(list(watch), [])
        shell.wait(TIMEOUT)
        self.assertEqual(leaver.request("GET", path_of("Secret")).code, 401)

    @proves()
    def test_service_account_tokens(self):
        self.api.create(manifest("ServiceAccount", "robot"))
        path = path_of("ServiceAccount", "robot", subresource="token")

        def client(**spec):
            token = self.api.call("POST", path, {"spec": spec})["status"]["token"]
            return self.client(role=None, headers={"Authorization": f"Bearer {token}"})
        robot = client()
        self.assertEqual(robot.call("POST", WHOAMI, {})["status"]["userInfo"]["username"],
                         "system:serviceaccount:default:robot")
        self.assertEqual([robot.request("GET", each).code for each in ("/apis", path_of("Pod"))], [200, 403])
        self.assertEqual(client(audiences=["vault"]).request("GET", "/apis").code, 401)
        self.api.delete("ServiceAccount", "robot")
        self.api.create(manifest("ServiceAccount", "robot"))
        self.assertEqual(robot.request("GET", "/apis").code, 401)

    @proves()
    def test_the_credential_plugin(self):
        """What `qdctl kubeconfig` refers to when the key is in the keychain."""
        config = json.loads(self.cluster.ctl("kubeconfig", "--json").stdout)
        config["users"][0]["user"] = {"exec": {
            "apiVersion": "client.authentication.k8s.io/v1beta1", "command": program("qdctl"),
            "args": ["--config", self.config_directory("viewer"), "profile", "credential"],
            "env": [{"name": "QD_KEYCHAIN", "value": "off"}]}}
        path = os.path.join(self.cluster.dir, "plugin.json")
        with open(path, "w", encoding="utf-8") as file:
            json.dump(config, file)
        self.assertIn("secrets is forbidden", self.kubectl("get", "secrets", kubeconfig=path, check=False).stderr)

    @proves()
    def test_z_a_new_ca_is_served_without_a_restart(self):
        self.cluster.ctl("access", "rotate-ca")
        old = self.credentials()[0]

        def new_authority():
            config = json.loads(self.cluster.ctl("kubeconfig", "--json").stdout)
            pem = base64.b64decode(config["clusters"][0]["cluster"]["certificate-authority-data"]).decode()
            with open(old, encoding="ascii") as file:
                return pem if pem != file.read() else None
        context = ssl.create_default_context(cadata=wait_for(new_authority, 30, "the new CA"))
        context.load_cert_chain(*self.credentials()[1:])
        renewed = Api(self.address, context)
        self.addCleanup(renewed.close)

        def read():
            with contextlib.suppress(ssl.SSLCertVerificationError):  # the serving certificate may follow later
                return renewed.get("Secret", "password")
            return None
        self.assertEqual(wait_for(read, 30, "a certificate from the new CA")["data"], {"password": PASSWORD})


if __name__ == "__main__":
    main()
