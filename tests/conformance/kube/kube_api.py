# SPDX-License-Identifier: GPL-3.0-or-later
"""The Kubernetes API over HTTP and through kubectl, on two nodes that run no containers."""
import json
import os
import socket

from kube_case import API_PORT, PATCH_TYPES, KubeCase, manifest, path_of, pod, service, wait_for_api, workload
from qdtest import main, proves, wait_for

TABLE = {"Accept": "application/json;as=Table;v=v1;g=meta.k8s.io,application/json"}
MAPS = path_of("ConfigMap")


def unscheduled(name, **more):
    return pod(name, schedulerName="none", **more)


def names(items):
    return [item["metadata"]["name"] for item in items]


def summary(event):
    return event["type"], event["object"]["metadata"].get("name")


class KubeApi(KubeCase):
    NODES = 2

    def assert_status(self, response, code, reason, text=""):
        self.assertEqual((response.code, response.body["kind"], response.body["reason"]), (code, "Status", reason),
                         response.text)
        self.assertIn(text, response.body["message"])

    def create_maps(self, group, *members):
        return [self.api.create(manifest("ConfigMap", name, {"group": group})) for name in members]

    def revision(self):
        return self.api.call("GET", MAPS, limit=1)["metadata"]["resourceVersion"]

    @proves("P61", "P79", "P80", "P89")
    def test_activation(self):
        self.assertLessEqual({"default", "kube-system"}, set(names(self.api.list("Namespace"))))
        self.assertEqual(self.api.get("Service", "kubernetes")["spec"]["clusterIP"], "10.100.0.1")
        wait_for_api(lambda: names(self.api.list("Node")) == ["node-1", "node-2"], 30, "both nodes are registered")
        self.assertIn("/registry/minions/node-2",
                      self.cluster.ctl("store", "ls", "--quorum", "/registry/minions").stdout)

    @proves("P203")
    def test_discovery(self):
        """Every collection that discovery lists can be listed, and every kind has a Table."""
        versions = [f"/apis/{group['preferredVersion']['groupVersion']}" for group in self.api.call("GET",
                                                                                                    "/apis")["groups"]]
        listed = []
        for prefix in ["/api/v1", *versions]:
            for resource in self.api.call("GET", prefix)["resources"]:
                if "watch" in resource["verbs"]:
                    path = f"{prefix}/{resource['name']}"
                    self.assertEqual(self.api.call("GET", path)["kind"], resource["kind"] + "List")
                    table = self.api.call("GET", path, headers=TABLE)
                    for row in table["rows"]:
                        self.assertEqual(len(row["cells"]), len(table["columnDefinitions"]))
                    listed.append(resource["name"])
        self.assertEqual(len(listed), 57, listed)
        for entry in self.api.call("GET", "/openapi/v3")["paths"].values():
            self.assertIn("paths", self.api.call("GET", entry["serverRelativeURL"]))
        self.assertIn("io.k8s.api.core.v1.Pod", self.api.call("GET", "/openapi/v2")["definitions"])
        self.assertEqual(self.api.call("GET", "/readyz"), "ok")

    @proves("P211")
    def test_errors(self):
        request = self.api.request
        one = manifest("ConfigMap", "errors")
        self.assert_status(request("GET", path_of("Pod", "none")), 404, "NotFound", 'pods "none" not found')
        self.assert_status(request("GET", "/apis/apps/v1/widgets"), 404, "NotFound")
        self.assertEqual(request("GET", path_of("Pod", "none", subresource="resize")).body["details"], {})
        self.assert_status(request("GET", MAPS + "/..%2F..%2Fsecrets"), 400, "BadRequest")
        self.assert_status(request("POST", "/api/v1/configmaps", one), 405, "MethodNotAllowed")
        self.assert_status(request("POST", MAPS, b"{"), 400, "BadRequest")
        self.assert_status(request("POST", MAPS, b"[" * 100000), 413, "RequestEntityTooLarge")
        self.assert_status(request("POST", MAPS, one, {"Content-Type": "text/plain"}), 415, "UnsupportedMediaType")
        self.assert_status(request("POST", MAPS, unscheduled("x")), 400, "BadRequest", "cannot be handled")
        self.assert_status(request("POST", path_of("ConfigMap", "", "kube-system"),
                                   manifest("ConfigMap", "x", namespace="default")), 400, "BadRequest", "namespace")
        self.assert_status(request("PUT", MAPS + "/other", one), 400, "BadRequest", "does not match the name")
        self.assert_status(request("POST", MAPS, manifest("ConfigMap", "Bad_Name")), 422, "Invalid", "metadata.name")
        self.assert_status(request("POST", MAPS, one, dryRun="yes"), 422, "Invalid", "dryRun")
        self.assert_status(request("GET", MAPS, labelSelector="a in"), 400, "BadRequest")
        self.assert_status(request("GET", MAPS, fieldSelector="data.a=b"), 400, "BadRequest", "not supported: data.a")
        self.assert_status(request("GET", MAPS, headers={"Accept": "text/html"}), 406, "NotAcceptable")
        self.assertIsNone(self.api.get("ConfigMap", "errors"))

    @proves("P203", "P212")
    def test_writes(self):
        text = b"apiVersion: v1\nkind: ConfigMap\nmetadata: {name: writes}\ndata: {a: '1'}\nextra: 1\n"
        as_yaml = {"Content-Type": "application/yaml"}
        self.assert_status(self.api.request("POST", MAPS, text, as_yaml, fieldValidation="Strict"), 400, "BadRequest")
        self.assertEqual(self.api.request("POST", MAPS, text, as_yaml, dryRun="All").code, 201)
        created = self.api.request("POST", MAPS, text, as_yaml)
        self.assertEqual((created.code, created.warnings), (201, ['299 - "unknown field \\"extra\\""']))
        self.assert_status(self.api.request("POST", MAPS, text, as_yaml), 409, "AlreadyExists")

        other = self.client(node=2)
        self.assertEqual(other.get("ConfigMap", "writes"), created.body)
        other.update({**created.body, "data": {"a": "2"}})
        self.assert_status(self.api.request("PUT", MAPS + "/writes", {**created.body, "data": {"a": "3"}}), 409,
                           "Conflict")
        self.api.patch("ConfigMap", "writes", {"data": {"b": "1"}})
        other.patch("ConfigMap", "writes", {"data": {"c": "1"}}, patch_type="strategic")
        self.api.patch("ConfigMap", "writes", [{"op": "remove", "path": "/data/b"}], patch_type="json")
        self.assertEqual(other.apply(manifest("ConfigMap", "writes", data={"d": "1"}))["data"],
                         {"a": "2", "c": "1", "d": "1"})
        self.assert_status(self.api.request("PATCH", MAPS + "/writes", manifest("ConfigMap", "writes"),
                                            {"Content-Type": PATCH_TYPES["apply"]}), 422, "Invalid", "fieldManager")

        self.assert_status(self.api.request("DELETE", MAPS + "/writes", {"preconditions": {"uid": "x"}}), 409,
                           "Conflict")
        self.api.call("DELETE", MAPS + "/writes", {"dryRun": ["All"]})
        self.assertEqual(self.api.delete("ConfigMap", "writes")["status"], "Success")
        self.assertIsNone(other.get("ConfigMap", "writes"))

    @proves("P57", "P117")
    def test_paging_shows_one_state(self):
        self.create_maps("paged", "page-a", "page-b", "page-c", "page-e")
        first = self.api.call("GET", MAPS, labelSelector="group=paged", limit=2)
        self.api.delete("ConfigMap", "page-c")
        self.create_maps("paged", "page-d")
        rest = self.client(node=2).call("GET", MAPS, labelSelector="group=paged", limit=2,
                                        **{"continue": first["metadata"]["continue"]})
        self.assertEqual(names(first["items"] + rest["items"]), ["page-a", "page-b", "page-c", "page-e"])
        self.assertEqual(rest["metadata"], {"resourceVersion": first["metadata"]["resourceVersion"]})
        removed = self.api.delete("ConfigMap", labelSelector="group=paged", fieldSelector="metadata.name!=page-b")
        self.assertEqual(sorted(names(removed["items"])), ["page-a", "page-d", "page-e"])
        self.assertEqual(names(self.api.list("ConfigMap", labelSelector="group=paged")), ["page-b"])

    @proves()
    def test_a_watch_resumes_from_an_initial_event(self):
        self.create_maps("resumed", "resume-c", "resume-a", "resume-b")
        with self.api.watch("ConfigMap", labelSelector="group=resumed") as watch:
            first = next(watch)
        with self.api.watch("ConfigMap", labelSelector="group=resumed", timeoutSeconds=1,
                            resourceVersion=first["object"]["metadata"]["resourceVersion"]) as watch:
            self.assertEqual(names(event["object"] for event in (first, *watch)), ["resume-c", "resume-a", "resume-b"])

    @proves("P203")
    def test_watch(self):
        self.create_maps("watched", "watch-a")
        before = self.revision()
        expected = [("ADDED", "watch-b"), ("MODIFIED", "watch-b"), ("DELETED", "watch-a"), ("DELETED", "watch-b")]
        with self.api.watch("ConfigMap", labelSelector="group=watched", sendInitialEvents=True,
                            resourceVersionMatch="NotOlderThan", allowWatchBookmarks=True) as watch:
            self.assertEqual(summary(next(watch)), ("ADDED", "watch-a"))
            self.assertEqual(next(watch)["object"]["metadata"]["annotations"], {"k8s.io/initial-events-end": "true"})
            self.create_maps("watched", "watch-b")
            self.api.patch("ConfigMap", "watch-b", {"data": {"a": "1"}})
            self.api.patch("ConfigMap", "watch-a", {"metadata": {"labels": {"group": "left"}}})
            self.api.delete("ConfigMap", "watch-b")
            self.assertEqual([summary(watch.until(lambda e: e["type"] != "BOOKMARK")) for _ in expected], expected)
        unrelated, = self.create_maps("other", "watch-c")
        with self.client(node=2).watch("ConfigMap", labelSelector="group=watched", resourceVersion=before,
                                       allowWatchBookmarks=True, timeoutSeconds=1) as watch:
            events = list(watch)
        self.assertEqual([summary(event) for event in events if event["type"] != "BOOKMARK"], expected)
        self.assertGreaterEqual(int(events[-1]["object"]["metadata"]["resourceVersion"]),
                                int(unrelated["metadata"]["resourceVersion"]))

    @proves()
    def test_watch_waits_for_a_slow_reader(self):
        """The events exceed what the server buffers for a client, so the watch continues from the history."""
        def write(count):
            self.api.patch("ConfigMap", "slow", {"data": {"count": str(count)}})
        old = self.revision()
        self.api.create(manifest("ConfigMap", "slow", data={"count": "0", "filler": "x" * 500_000}))
        with self.api.watch("ConfigMap", fieldSelector="metadata.name=slow") as watch:
            for count in range(1, 25):
                write(count)
            self.assertEqual([int(next(watch)["object"]["data"]["count"]) for _ in range(25)], list(range(25)))
            write(25)
            self.assertEqual(next(watch)["object"]["data"]["count"], "25")
        for count in range(26, 40):  # beyond the history's size limit
            write(count)
        self.api.delete("ConfigMap", "slow")
        with self.api.watch("ConfigMap", resourceVersion=old) as watch:
            self.assertEqual([(event["type"], event["object"]["code"]) for event in watch], [("ERROR", 410)])
        self.assert_status(self.api.request("GET", MAPS, resourceVersion=old, resourceVersionMatch="Exact"), 410,
                           "Expired")

    @proves()
    def test_subresources(self):
        self.api.create(workload("ReplicaSet", "scaled", replicas=0, pod_spec={"schedulerName": "none"}))
        scale = self.api.patch("ReplicaSet", "scaled", {"spec": {"replicas": 1}}, subresource="scale")
        self.assertEqual((scale["kind"], scale["spec"], scale["status"]["selector"]),
                         ("Scale", {"replicas": 1}, "app=scaled"))
        path = path_of("ReplicaSet", "scaled", subresource="scale")
        stale = {**scale, "metadata": {"name": "scaled", "resourceVersion": "1"}}
        self.assert_status(self.api.request("PUT", path, stale), 409, "Conflict")
        self.api.call("PUT", path, {"metadata": {"name": "scaled"}, "spec": {}})
        self.assertEqual(self.api.get("ReplicaSet", "scaled")["spec"]["replicas"], 0)

        self.api.create(unscheduled("sub"))
        patched = self.api.patch("Pod", "sub", {"status": {"message": "set"}, "spec": {"activeDeadlineSeconds": 900}},
                                 subresource="status")
        self.assertEqual((patched["status"]["message"], patched["spec"].get("activeDeadlineSeconds")), ("set", None))
        binding = {"kind": "Binding", "target": {"name": "node-2"}}
        self.api.call("POST", path_of("Pod", "sub", subresource="binding"), binding)
        self.assert_status(self.api.request("POST", path_of("Pod", "sub", subresource="binding"), binding), 409,
                           "Conflict")
        self.assertEqual(names(self.api.list("Pod", fieldSelector="spec.nodeName=node-2")), ["sub"])
        eviction = {"kind": "Eviction", "apiVersion": "policy/v1", "deleteOptions": {"gracePeriodSeconds": 0}}
        self.assertEqual(self.api.request("POST", path_of("Pod", "sub", subresource="eviction"), eviction).code, 201)
        self.wait_gone("Pod", "sub")

        self.api.create(manifest("Namespace", "held"))
        self.api.update(manifest("Namespace", "held", spec={"finalizers": ["example.com/hold"]}),
                        subresource="finalize")
        self.assertEqual(self.api.delete("Namespace", "held")["status"]["phase"], "Terminating")
        self.api.update(manifest("Namespace", "held", spec={"finalizers": []}), subresource="finalize")
        self.wait_gone("Namespace", "held")

    @proves()
    def test_other_representations(self):
        self.api.create(manifest("Event", "told",
                                 involvedObject={"kind": "Pod", "name": "subject", "namespace": "default"},
                                 message="hello", reason="Test", type="Normal"))
        event, = self.api.call("GET", "/apis/events.k8s.io/v1/events", fieldSelector="regarding.name=subject")["items"]
        self.assertEqual((event["apiVersion"], event["note"], event["regarding"]["kind"]),
                         ("events.k8s.io/v1", "hello", "Pod"))
        accept = {"Accept": "application/json;as=PartialObjectMetadata;v=v1;g=meta.k8s.io"}
        self.assertEqual(set(self.api.call("GET", path_of("Event", "told"), headers=accept)),
                         {"kind", "apiVersion", "metadata"})

    @proves("P76", "P90", "P95", "P96", "P97", "P99", "P100", "P104", "P106", "P107", "P108", "P115", "P118", "P120",
            "P138", "P139", "P161")
    def test_kubectl(self):
        config = os.path.join(self.cluster.dir, "printed.yaml")
        with open(config, "w", encoding="utf-8") as file:
            file.write(self.cluster.ctl("kubeconfig").stdout)

        def kubectl(*words, **more):
            return self.kubectl(*words, kubeconfig=config, **more)
        self.assertIn("v1.34.0+quarterdeck", kubectl("version", "-o", "json").stdout)
        kubectl("create", "namespace", "tour")
        both = {"apiVersion": "v1", "kind": "List",
                "items": [unscheduled("web", labels={"app": "web"}, namespace="tour"),
                          service("web", namespace="tour")]}
        kubectl("create", "-f", "-", stdin=both)
        kubectl("-n", "tour", "label", "pod", "web", "place=north")
        self.assertIn("--overwrite", kubectl("-n", "tour", "label", "pod", "web", "place=south", check=False).stderr)
        lines = [line.split() for line in kubectl("-n", "tour", "get", "pod,service").stdout.splitlines()]
        self.assertEqual(lines[0], ["NAME", "READY", "STATUS", "RESTARTS", "AGE"])
        self.assertEqual(lines[1][:4], ["pod/web", "0/1", "Pending", "0"])
        self.assertEqual((lines[4][:2], lines[4][3:5]), (["service/web", "ClusterIP"], ["<none>", "80/TCP"]))
        self.assertIn("place=north", kubectl("-n", "tour", "describe", "pod", "web").stdout)
        kubectl("-n", "tour", "label", "pod", "web", "place-")
        self.assertEqual(self.api.get("Pod", "web", "tour")["metadata"]["labels"], {"app": "web"})

        kubectl("apply", "-f", "-", stdin=manifest("ConfigMap", "one", namespace="tour", data={"a": "1", "b": "1"}))
        kubectl("apply", "-f", "-", stdin=manifest("ConfigMap", "one", namespace="tour", data={"a": "2"}))
        self.assertEqual(self.api.get("ConfigMap", "one", "tour")["data"], {"a": "2"})
        kubectl("replace", "-f", "-", stdin=manifest("ConfigMap", "one", namespace="tour", data={"c": "3"}))
        self.assertEqual(json.loads(kubectl("-n", "tour", "get", "cm", "one", "-o", "json").stdout)["data"], {"c": "3"})
        kubectl("-n", "tour", "delete", "configmap", "one")
        kubectl("delete", "-f", "-", stdin=both)
        self.assertEqual(self.api.list("Pod", "tour") + self.api.list("Service", "tour"), [])

    @proves()
    def test_z_without_a_quorum(self):
        self.create_maps("quorum", "quorum")
        with self.api.watch("ConfigMap", fieldSelector="metadata.name=none") as watch:
            self.cluster.crash(2)
            self.assertEqual([(event["type"], event["object"]["code"]) for event in watch], [("ERROR", 503)])
        self.assert_status(self.api.request("GET", MAPS), 503, "ServiceUnavailable", "quorum")
        self.assertIsNotNone(self.api.get("ConfigMap", "quorum", resourceVersion=0))

        # A taken port does not stop the agent, which restores the quorum.
        with socket.create_server((self.cluster.addresses[1], API_PORT)):
            self.cluster.start_node(2)
            wait_for(lambda: "kube.unavailable" in self.cluster.ctl("events", "--json", check=False).stdout, 30,
                     "the event about the port")
        self.wait_object("ConfigMap", "quorum", bool)


if __name__ == "__main__":
    main()
