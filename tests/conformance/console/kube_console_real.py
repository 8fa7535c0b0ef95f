# SPDX-License-Identifier: GPL-3.0-or-later
"""The Kubernetes view against the real Kubernetes control plane, through "Open kubeconfig"."""
import json
import os
import struct
import zlib
from http.server import BaseHTTPRequestHandler

from certificates import Authority
from console import ConsoleCase
from kube_case import path_of, pod, workload
from kube_console import DELETE_ACTS, ROLLOUT_ACTS
from kube_kinds import check_custom_kinds, choose
from kube_sign_in import serve_tls
from qdtest import main, proves
from real_kubernetes import RealKubernetes


class EchoKubelet(BaseHTTPRequestHandler):
    """Serves exec over SPDY: prints a prompt, then returns the input in upper case."""
    protocol_version = "HTTP/1.1"

    def do_POST(self) -> None:
        self.wfile.write(b"HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: SPDY/3.1\r\n"
                         b"X-Stream-Protocol-Version: v4.channel.k8s.io\r\n\r\n")
        inflate, deflate, streams = zlib.decompressobj(), zlib.compressobj(), {}
        while head := self.rfile.read(8):
            first, length = struct.unpack(">II", head)
            payload = self.rfile.read(length & 0xffffff)
            if first == 0x80030001:
                streams[inflate.decompress(payload[10:]).split(b"streamtype")[1][4:]] = int.from_bytes(payload[:4])
                self.frame(0x80030002, payload[:4] + deflate.compress(bytes(4)) + deflate.flush(zlib.Z_SYNC_FLUSH))
                if len(streams) == 4:
                    self.frame(streams[b"stdout"], b"ready> ")
            elif first == streams[b"stdin"]:
                self.frame(streams[b"stdout"], payload.upper())

    def frame(self, first: int, payload: bytes) -> None:
        self.wfile.write(struct.pack(">II", first, len(payload)) + payload)


class RealCluster(ConsoleCase):
    @classmethod
    def setUpClass(cls):
        cls.real = RealKubernetes(controllers=True, scheduler=True).start()
        cls.addClassCleanup(cls.real.stop)

    def open(self, kubeconfig, acts):
        """A console that is paired with no cluster."""
        return self.console([
            "picture start", "click button Open kubeconfig", "await Open a kubeconfig", f"type {kubeconfig}",
            "key Return", "await Context: real", "picture context",
            *acts], "--config", os.path.join(self.real.directory, "console"))

    def changed_kubeconfig(self, name, cluster=None, user=None):
        with open(self.real.kubeconfig, encoding="utf-8") as file:
            config = json.load(file)
        config["clusters"][0]["cluster"] = cluster or config["clusters"][0]["cluster"]
        config["users"][0]["user"] = user or config["users"][0]["user"]
        path = os.path.join(self.real.directory, name)
        with open(path, "w", encoding="utf-8") as file:
            json.dump(config, file)
        return path

    @proves("APP17")
    def test_a_deployment_is_explained_changed_and_deleted(self):
        self.assertEqual(self.real.request("POST", path_of("Deployment"), workload("Deployment", "web"))[0], 201)
        for number in range(260):  # more than one page
            gated = pod(f"filler-{number}", schedulingGates=[{"name": "never"}])
            self.assertEqual(self.real.request("POST", path_of("Pod"), gated)[0], 201)
        credential = json.dumps({"status": {"token": self.real.token}})
        plugin = {"apiVersion": "client.authentication.k8s.io/v1", "command": "echo", "args": [credential]}
        settings = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "settings", "namespace": "fresh"},
                    "data": {"a": "b"}}
        console = self.open(self.changed_kubeconfig("plugin", user={"exec": plugin}), [
            "await Command: echo", "picture plugin", "click button Run the command and connect",
            "await Updating", "key Home", "await no nodes available to schedule pods", "picture pending",
            *ROLLOUT_ACTS, *DELETE_ACTS,
            "key ]", "key /", "type filler-99", "key Return", "await row: SchedulingGated, filler-99",
            "key N", "await New manifest", "type {apiVersion: v1, kind: Namespace, metadata: {name: fresh}}",
            "key Return", "type ---", "key Return", f"type {json.dumps(settings)}", "key Ctrl+Return",
            "await added: a: b", "picture new", "click button Apply", "await Applied 2 objects"])
        console.await_text("review")
        console.finish()
        self.assertNotIn("qrc:", console.said())
        self.assertEqual(self.real.request("GET", path_of("Deployment", "web"))[0], 404)
        self.assertEqual(self.real.request("GET", path_of("ConfigMap", "settings", "fresh"))[1]["data"], {"a": "b"})

    @proves()
    def test_a_user_without_a_role_and_an_untrusted_server(self):
        untrusted = self.changed_kubeconfig("untrusted", cluster={"server": self.real.url})
        console = self.open(self.real.guest_kubeconfig, [
            "click button Connect", "await text: Forbidden", "picture forbidden",
            "key O", "await Open a kubeconfig", f"type {untrusted}", "key Return", "picture again",
            "click button Connect", "await Cannot read the cluster", "picture untrusted"])
        self.assertIn("you may not list", console.await_text("forbidden"))
        self.assertIn("certificate", console.await_text("untrusted"))
        console.finish()

    def call(self, method: str, path: str, body: dict | None = None) -> dict:
        status, response = self.real.request(method, path, body)
        self.assertLess(status, 300, response)
        return response

    @proves()
    def test_custom_kinds_are_applied_listed_edited_and_deleted(self) -> None:
        check_custom_kinds(self, lambda acts: self.open(self.real.kubeconfig, ["click button Connect", *acts]),
                           self.call)

    @proves()
    def test_a_user_confined_to_a_namespace_sees_its_pods_events_and_kinds(self) -> None:
        self.real.kubectl("create", "namespace", "team")
        self.real.kubectl("-n", "team", "create", "serviceaccount", "dev")
        self.real.kubectl("-n", "team", "create", "rolebinding", "dev", "--clusterrole=edit",
                          "--serviceaccount=team:dev")
        self.real.kubectl("-n", "team", "create", "deployment", "shop", "--image=shop")
        self.addCleanup(self.real.kubectl, "-n", "team", "delete", "deployment", "shop", "--cascade=foreground")
        token = self.real.kubectl("-n", "team", "create", "token", "dev").stdout.strip()
        console = self.open(self.changed_kubeconfig("team", user={"token": token}), [
            "click field Namespace", "type team", "click button Connect", "await shop, Deployment",
            "await text: live", "picture team", "key ]", "await row: Pending, shop-",
            *choose("ServiceAccount", "v1"), "await row: dev",
            "key ]", "await row: FailedScheduling", "key Ctrl+Shift+T", "picture events",
            "click button Applications", "await pane: Applications", "await shop", "picture applications",
            "key Ctrl+Shift+P", "click button Close", "gone (kubeconfig)"])
        for picture in ("team", "applications"):
            self.assertNotRegex(console.await_text(picture), "[Ff]orbidden|: Overview|: Nodes")
        console.finish()
        self.assertNotIn("qrc:", console.said())

    @proves()
    def test_pods_beyond_one_page_are_watched_as_rows(self) -> None:
        self.real.kubectl("create", "namespace", "many")
        self.real.kubectl("-n", "many", "create", "serviceaccount", "rows")
        for number in range(1010):  # more than one page of rows
            self.call("POST", "/api/v1/namespaces/many/pods",
                      pod(f"row-{number}", schedulerName="none", serviceAccountName="rows"))
        console = self.open(self.real.kubeconfig, [
            "click field Namespace", "type many", "click button Connect", "await No workloads", "key ]",
            "await 1,010 listed", "picture listed", "await 1,009 listed", "await row: Evicted, row-0", "key Home",
            "await out of disk", "picture evicted", "key 2", "await schedulerName: none"])
        # Only a row cannot tell a pod that no scheduler has seen from an unschedulable one.
        self.assertIn("1,010 with problems", console.await_text("listed"))
        self.call("DELETE", path_of("Pod", "row-999", "many"))
        self.call("PATCH", path_of("Pod", "row-0", "many", subresource="status"),
                  {"status": {"phase": "Failed", "reason": "Evicted", "message": "out of disk"}})
        console.finish()
        self.assertNotIn("qrc:", console.said())

    @proves()
    def test_narrow_roles_allow_exec_and_limit_the_actions(self) -> None:
        port = serve_tls(self, EchoKubelet, *Authority(self.real.directory).issue("kubelet"))
        self.call("POST", "/api/v1/nodes", {"metadata": {"name": "mock"}, "status": {
            "addresses": [{"type": "InternalIP", "address": "127.0.0.1"}],
            "daemonEndpoints": {"kubeletEndpoint": {"Port": port}}}})
        self.call("POST", path_of("Pod"), pod("a-shell", nodeName="mock"))
        self.call("PATCH", path_of("Pod", "a-shell", subresource="status"), {"status": {"phase": "Running"}})
        for name, verbs, resource in [("read", "list,watch", "pods"), ("exec", "create", "pods/exec"),
                                      ("nodes", "list,update", "nodes")]:
            self.real.kubectl("create", "clusterrole", name, f"--verb={verbs}", f"--resource={resource}")
            self.real.kubectl("create", "clusterrolebinding", name, f"--clusterrole={name}", "--user=guest")
        console = self.open(self.real.guest_kubeconfig, [
            "click button Connect", "await text: Forbidden",
            *choose("Node", "v1"), "await row: mock", "await cannot be watched", "key Home",
            "await button: Delete [disabled]", "picture role",
            *choose("Pod", "v1"), "await row: Running, a-shell", "picture pods", "key Home", "await Details of a-shell",
            "key 4", "await ready>", "type hello", "await HELLO"])
        self.assertRegex(console.await_text("role"), r"button: Edit(?!.*disabled)")
        console.finish()


if __name__ == "__main__":
    main()
