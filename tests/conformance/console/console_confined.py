# SPDX-License-Identifier: GPL-3.0-or-later
"""A user who is invited to two namespaces, in the console and at the gateway, against three agents."""
import base64
import json
import subprocess
from pathlib import Path

from console import Console, ConsoleCase
from kube_case import KUBECTL, KubeCase, container, manifest, service, workload
from local_cluster import LocalCluster
from qdtest import main, proves, wait_for


class Confined(ConsoleCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = LocalCluster(3, "127.0.0.71").start()
        cls.addClassCleanup(cls.cluster.stop)
        Path(cls.cluster.dir, "admin").write_text(cls.cluster.ctl("kubeconfig").stdout, encoding="utf-8")
        for name, role in (("maria", "operator"), ("vera", "viewer")):
            invited = cls.cluster.ctl("access", "invite", name, "--role", role, "--namespace", "shop,staging",
                                      "--address", "127.0.0.71")
            Path(cls.cluster.dir, name).write_text(invited.stdout, encoding="utf-8")
        for ns in ("shop", "staging", "default"):
            cls.deploy(ns, f"web-{ns}")

    @classmethod
    def kubectl(cls, user: str, *words: str, text: str = "") -> str:
        path = f"{cls.cluster.dir}/{user}"
        return subprocess.run([KUBECTL, "--kubeconfig", path, "--cache-dir", f"{path}.cache", *words], input=text,
                              stdout=subprocess.PIPE, text=True, timeout=60, check=True).stdout

    @classmethod
    def deploy(cls, ns: str, name: str, *options: str) -> None:
        cls.kubectl("admin", "-n", ns, "create", "deployment", name, "--image=localhost/none", "--replicas=0", *options)

    def gateway(self, user: str, method: str, *options: str, **request: str) -> bytes:
        """The response in CBOR, whose strings can be searched as they are."""
        return base64.b64decode(self.kubectl(user, "create", "--raw", f"/quarterdeck/v1/{method}", "-f", "-", *options,
                                             text=json.dumps(request)))

    def open(self, user: str, *acts: str) -> Console:
        return self.console(
            ["click #start.kubeconfig", "await Open a kubeconfig", f"type {self.cluster.dir}/{user}", "key Return",
             "await Context: ", "click #submitButton", "await web-shop", "await web-staging", *acts],
            "--config", f"{self.cluster.dir}/{user}.console")

    @proves("OPS16")
    def test_1_the_gateway_stays_within_the_namespaces(self) -> None:
        session = self.gateway("vera", "session")
        self.assertRegex(session, b"(?s)shop.staging.*127.0.0.73")
        self.assertNotIn(b"default", session)
        self.assertRegex(self.gateway("vera", "ingress.status"), b"(?s)result.*httpPort")
        for method in ("node.list", "store.set", "backup.create", "backup.restoreNamespace", "audit", "backup.files",
                       "backup.readFile", "backup.delete", "backup.runDrill", "backup.drills"):
            self.assertIn(b"needs access to the whole cluster", self.gateway("maria", method))
        for user, ns in (("vera", "shop"), ("maria", "default"), ("maria", "")):
            self.assertIn(b"may not make changes", self.gateway(user, "app.backup", ns=ns))
        self.assertNotIn(b"denied", self.gateway("maria", "app.backup", ns="shop"))
        for kind, name in (("pod", "default/a"), ("node", "shop/a"), ("pod", "shop")):
            self.assertIn(b"no access", self.gateway("maria", "metrics.history", kind=kind, name=name))
        self.kubectl("admin", "-n", "shop", "create", "rolebinding", "a", "--clusterrole=edit",
                     "--serviceaccount=shop:default")
        self.assertIn(b"no access", self.gateway("admin", "volume.list", "--as=system:serviceaccount:shop:default"))

    @proves()
    def test_2_a_viewer_with_an_earlier_invitation_sees_both_and_cannot_change_them(self) -> None:
        config = json.loads(self.kubectl("vera", "config", "view", "--raw", "-o", "json"))
        del config["clusters"][0]["cluster"]["extensions"]
        Path(self.cluster.dir, "earlier").write_text(json.dumps(config), encoding="utf-8")
        console = self.open(
            "earlier", "await button: New [disabled]", "click #objectTable", "key Home",
            "await button: Scale [disabled]", "await button: Restart [disabled]", "picture listed",
            "click button Config", "await you may not list secrets in shop",
            "click #kubeconfig.close", "picture remembered", "click #start.recent", "await text: live")
        console.finish()
        self.assertNotIn("web-default", console.text("listed"))

    @proves()
    def test_3_any_user_selects_several_namespaces(self) -> None:
        self.open("admin", "await web-default", "click combo box Namespace", "click #tick.shop", "click #tick.default",
                  "picture ticked", "key Escape", "gone web-staging", "await web-default", "await web-shop").finish()

    @proves()
    def test_4_the_tab_outlives_its_node_and_reports_a_lost_quorum(self) -> None:
        console = self.open("maria", "picture first", "await after-failover", "await text: live", "picture second",
                            "await The cluster is not ready", "gone text: live", "picture third", "await text: live")
        console.await_text("first")
        self.cluster.crash(1)
        wait_for(lambda: self.cluster.ctl("store", "set", "/a", "b", check=False).returncode == 0, 60, "a leader")
        self.deploy("staging", "after-failover", "--server=https://127.0.0.73:6443")
        console.await_text("second")
        self.cluster.crash(2)
        console.await_text("third")
        self.cluster.start_node(1)
        console.finish()
        wait_for(lambda: "node-3 cannot reach node-2" in self.cluster.ctl("events").stdout, 30, "the outage's start")

    @proves()
    def test_0_the_overview_leads_on_and_an_invitation_offers_the_namespaces(self) -> None:
        self.cluster.ctl("certificate", "issuer", "cluster")
        self.console(
            ["await Nothing runs here yet", "picture overview", "go backup", "await Set a backup target",
             "key 2", "await SHA-256", "gone BEGIN CERTIFICATE", "picture issuer", "go access", "click #access.invite",
             "await Sees the whole cluster", "type kn7x8", "click #choose.namespaces", "click menu item staging",
             "await Sees the applications", "picture invite", "click #submitButton", "await Save kubeconfig"],
            "--config", f"{self.cluster.dir}/console", "--profile", "local").finish()
        self.assertRegex(self.cluster.ctl("access", "users").stdout, "kn7x8 +viewer +staging")


class WithPods(KubeCase, ConsoleCase):
    NODES = 2
    NETWORK = "own"

    @proves()
    def test_usage_own_volumes_and_a_quiet_drain(self) -> None:
        invitation = self.cluster.ctl("access", "invite", "maria", "--namespace", "shop").stdout
        path = Path(self.cluster.dir, "maria")
        path.write_text(invitation, encoding="utf-8")
        self.cluster.ctl("node", "cordon", "node-1")
        self.wait_object("Node", "node-1", lambda node: node["spec"].get("unschedulable"))
        for ns in ("shop", "default"):
            self.api.create(manifest("PersistentVolumeClaim", "data", namespace=ns, spec={
                "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}))
            self.api.create(workload(
                "Deployment", "web", container(volumeMounts=[{"name": "data", "mountPath": "/data"}]), namespace=ns,
                pod_spec={"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]}))
            self.api.create(service("web", namespace=ns))
            self.wait_pods("app=web", 1, namespace=ns)
        self.cluster.ctl("node", "uncordon", "node-1")

        command = self.kubectl_command("create", "--raw", "/quarterdeck/v1/volume.list", "-f", "-",
                                       kubeconfig=str(path))
        volumes = base64.b64decode(subprocess.run(command, input=b"{}", stdout=subprocess.PIPE, check=True).stdout)
        self.assertIn(b"shop/data", volumes)
        self.assertNotIn(b"default/data", volumes)

        known = {event["id"] for event in self.cluster.items("events")}
        self.console(
            ["await text: live", "go pods", "await Available", "await MiB", "click button Pods", "await Running",
             "await MiB", "picture usage", "go overview", "await No backups are scheduled", "picture map",
             "go nodes", "click row Running · ready, node-2", "click #nodeDrain",
             "await Volumes to move", "gone Units to move",
             "click #planBegin", "await Pods · Volumes", "await ready, drained", "await #nodeTable", "picture drained"],
            "--config", self.config_directory(), "--profile", "local").finish()
        self.assertEqual([event["message"] for event in self.cluster.items("events")
                          if event["id"] not in known and event["severity"] != "Info"], [])


if __name__ == "__main__":
    main()
