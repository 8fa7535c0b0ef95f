# SPDX-License-Identifier: GPL-3.0-or-later
"""A migrated cluster lets an older qdctl or console read, and refuses its changes."""
from kube_case import PATCH_TYPES, Api, KubeCase, manifest, path_of, pod
from qdtest import main, proves

OLDER = ("0.2.0", "0.3.1", "0.4.0", "0.5.0", "0.5.12")
ORDERS = "/quarterdeck-deployments/v1/default/shop"
REVIEWS = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews"


class OlderClients(KubeCase):
    def setUp(self) -> None:
        super().setUp()
        self.wait_object("Namespace", "kube-system",
                         lambda each: "quarterdeck/migration" in each["metadata"].get("annotations", {}))

    def client_of(self, product: str) -> Api:
        return self.client(headers={"User-Agent": product})

    @proves()
    def test_each_change_is_refused(self) -> None:
        before = self.api.create(manifest("ConfigMap", "kept", data={"a": "1"}))
        kept = path_of("ConfigMap", "kept")
        changes = [
            ("POST", ORDERS, {}, None),
            ("PUT", ORDERS, {"action": "stop"}, None),
            ("DELETE", ORDERS, None, None),
            ("POST", path_of("Secret"), manifest("Secret", "revision"), None),
            ("POST", path_of("Pod"), pod("file-transfer"), None),
            ("PUT", kept, manifest("ConfigMap", "kept"), None),
            ("PATCH", kept, {"data": {"a": "2"}}, {"Content-Type": PATCH_TYPES["merge"]}),
            ("DELETE", kept, None, None)]
        for version in OLDER:
            client = self.client_of(f"quarterdeck/{version}")
            for method, path, body, headers in changes:
                with self.subTest(version=version, method=method, path=path):
                    response = client.request(method, path, body, headers)
                    self.assertEqual(response.code, 400)  # no client takes it for a missing feature
                    self.assertIn("Upgrade qdctl or the console", response.body["message"])

        self.assertEqual(self.api.call("GET", kept), before)
        self.assertEqual(self.api.request("GET", path_of("Secret", "revision")).code, 404)
        self.assertEqual(self.api.call("GET", ORDERS)["items"], [])

    @proves()
    def test_reads_reviews_and_plans_work(self) -> None:
        review = {"apiVersion": "authorization.k8s.io/v1", "kind": "SelfSubjectAccessReview",
                  "spec": {"resourceAttributes": {"verb": "list", "resource": "pods"}}}
        for version in OLDER:
            client = self.client_of(f"quarterdeck/{version}")
            with self.subTest(version=version):
                client.call("GET", path_of("Pod"))
                client.call("GET", ORDERS)
                client.call("PATCH", ORDERS)  # an abort
                client.call("POST", path_of("ConfigMap"), manifest("ConfigMap", "planned"), dryRun="All")
                self.assertTrue(client.call("POST", REVIEWS, review)["status"]["allowed"])
                self.assertEqual(client.request("POST", "/quarterdeck/v1/session", {}).code, 200)
        self.assertEqual(self.api.request("GET", path_of("ConfigMap", "planned")).code, 404)

    @proves()
    def test_other_clients_write(self) -> None:
        for index, product in enumerate(("quarterdeck/0.6.0", "quarterdeck/0.10.0", "kubectl/v0.4.0")):
            self.client_of(product).create(manifest("ConfigMap", f"written-{index}"))


if __name__ == "__main__":
    main()
