# SPDX-License-Identifier: GPL-3.0-or-later
"""The Pods workspace against the real Kubernetes control plane, through "Open kubeconfig"."""
import json
import os

from console import ConsoleCase
from kube_case import path_of, pod, workload
from kube_console import DELETE_ACTS, ROLLOUT_ACTS
from qdtest import main, proves
from real_kubernetes import RealKubernetes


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

    @proves()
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
        self.assertIn('User "guest" cannot list', console.await_text("forbidden"))
        self.assertIn("certificate", console.await_text("untrusted"))
        console.finish()


if __name__ == "__main__":
    main()
