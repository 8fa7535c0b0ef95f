# SPDX-License-Identifier: GPL-3.0-or-later
"""Preemption, Job policies, RuntimeClasses and autoscalers on a node; a metrics adapter and the real kube-scheduler."""
import base64
import json
import ssl
import subprocess
import threading
import urllib.parse
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from certificates import openssl
from kube_case import ApiError, KubeCase, condition, container, manifest, path_of, pod, workload
from qdtest import main, proves, wait_for
from real_kubernetes import tool

ADAPTER_ADDRESS = "192.0.2.9"  # on the loopback interface of the test's network namespace
CUSTOM = "/apis/custom.metrics.k8s.io/v1beta2"
EXTERNAL = "/apis/external.metrics.k8s.io/v1beta1"


def autoscaler(name, *metrics):
    target = {"apiVersion": "apps/v1", "kind": "Deployment", "name": name}
    return manifest("HorizontalPodAutoscaler", name,
                    spec={"scaleTargetRef": target, "maxReplicas": 3, "metrics": metrics})


class RunningPods(KubeCase):
    NETWORK = "own"

    @proves("KUBE19")
    def test_a_preempted_job_continues_without_a_failure(self):
        seat = {"example.com/seat": "1"}
        self.wait_ready("node-1", kind="Node")
        self.api.patch("Node", "node-1", {"status": {"capacity": seat, "allocatable": seat}}, subresource="status")
        self.api.create(manifest("PriorityClass", "urgent", value=10))
        seated = container(script="trap 'exit 7' TERM; sleep 100000 & wait", resources={"limits": seat})
        self.api.create(workload("Job", "batch", seated, backoffLimit=0, podFailurePolicy={"rules": [
            {"action": "Ignore", "onPodConditions": [{"type": "DisruptionTarget"}]}]}))
        self.wait_pods("app=batch", 1)
        with self.api.watch("Pod", labelSelector="app=batch") as watch:
            self.api.create(pod("urgent", seated, priorityClassName="urgent"))
            victim = watch.until(lambda event: event["type"] == "DELETED")["object"]
        self.assertEqual(condition(victim, "DisruptionTarget")["reason"], "PreemptionByScheduler")
        self.wait_ready("urgent")
        self.api.delete("Pod", "urgent")
        name = self.wait_pods("app=batch", 1)[0]["metadata"]["name"]
        self.api.call("POST", path_of("Pod", name, subresource="eviction"),
                      {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name}})
        self.wait_gone("Pod", name)
        self.wait_pods("app=batch", 1)
        self.assertNotIn("failed", self.api.get("Job", "batch")["status"])

    @proves("KUBE19")
    def test_an_exit_code_fails_a_job_at_once(self):
        self.api.create(workload("Job", "fatal", container(script="exit 42"), podFailurePolicy={"rules": [
            {"action": "FailJob", "onExitCodes": {"operator": "In", "values": [42]}}]}))
        job = self.wait_object("Job", "fatal", lambda each: condition(each, "Failed"))
        self.assertEqual((condition(job, "Failed")["reason"], job["status"]["failed"]), ("PodFailurePolicy", 1))

    @proves()
    def test_only_the_handler_runc_runs_pods(self):
        self.wait_ready("node-1", kind="Node")
        with self.assertRaisesRegex(ApiError, "403 .*RuntimeClass .* not found"):
            self.api.create(pod("plain", runtimeClassName="plain"))
        linux = {"kubernetes.io/os": "linux"}
        self.api.create(manifest("RuntimeClass", "plain", handler="runc", overhead={"podFixed": {"cpu": "10m"}},
                                 scheduling={"nodeSelector": linux}))
        spec = self.api.create(pod("plain", runtimeClassName="plain"))["spec"]
        self.assertEqual((spec["overhead"], spec["nodeSelector"]), ({"cpu": "10m"}, linux))
        self.wait_ready("plain")

        self.api.create(manifest("RuntimeClass", "sandbox", handler="runsc"))
        boxed = pod("boxed", runtimeClassName="sandbox", schedulingGates=[{"name": "wait"}])
        self.assertIn("will not run", self.api.request("POST", path_of("Pod"), boxed).warnings[0])
        self.api.patch("Pod", "boxed", {"metadata": {"annotations": {"quarterdeck/runtime-handler": "runc"}},
                                        "spec": {"schedulingGates": None}})
        wait_for(lambda: any(each["reason"] == "FailedCreatePodSandBox" for each in self.api.events("boxed")), 30,
                 "the node refuses the pod")
        self.assertEqual(self.api.get("Pod", "boxed")["status"]["phase"], "Pending")

    @proves("KUBE18")
    def test_sustained_cpu_use_scales_up(self):
        busy = container(script="while :; do :; done", resources={"limits": {"cpu": "50m"}})
        self.api.create(workload("Deployment", "busy", busy, pod_spec={"terminationGracePeriodSeconds": 0}))
        name = self.wait_pods("app=busy", 1)[0]["metadata"]["name"]
        self.api.create(autoscaler("busy", {"type": "Resource", "resource": {
            "name": "cpu", "target": {"type": "Utilization", "averageUtilization": 5}}}))
        self.wait_object("Deployment", "busy", lambda each: each["spec"]["replicas"] > 1, seconds=90)
        window = self.api.call("GET", f"/apis/metrics.k8s.io/v1beta1/namespaces/default/pods/{name}")["window"]
        self.assertGreaterEqual(int(window.removesuffix("ms")), 14_000)


class Adapter(BaseHTTPRequestHandler):
    items = {CUSTOM: [], EXTERNAL: []}  # by path and query
    users = set()

    def do_GET(self):
        items = self.items.get(urllib.parse.unquote(self.path))
        if items:
            self.users.add(self.headers["X-Remote-User"])
        body = json.dumps({"message": "no such metric"} if items is None else {"items": items}).encode()
        self.send_response(404 if items is None else 200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


class OutsidePrograms(KubeCase):
    """No container runs. The only ready Node is a plain object."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.api.create(manifest("Node", "paper", {"paper": "yes"}, status={
            "capacity": {"cpu": "4", "memory": "4Gi", "pods": "99"},
            "conditions": [{"type": "Ready", "status": "True"}]}))

    def start_adapter(self):
        subprocess.run(["ip", "address", "add", ADAPTER_ADDRESS, "dev", "lo"], check=True)
        self.addCleanup(subprocess.run, ["ip", "address", "del", f"{ADAPTER_ADDRESS}/32", "dev", "lo"], check=True)
        certificate, key = (str(Path(self.cluster.dir, name)) for name in ("adapter.crt", "adapter.key"))
        openssl("req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", key, "-out", certificate,
                "-subj", "/CN=adapter", "-addext", "subjectAltName=DNS:adapter.default.svc")
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate, key)
        server = self.enterContext(ThreadingHTTPServer((ADAPTER_ADDRESS, 0), Adapter))
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        self.api.create(manifest("Service", "adapter", spec={"ports": [{"port": 443}]}))
        self.api.create(manifest(
            "EndpointSlice", "adapter", {"kubernetes.io/service-name": "adapter"}, addressType="IPv4",
            ports=[{"port": server.server_port}], endpoints=[{"addresses": [ADAPTER_ADDRESS]}]))
        for kind in ("Service", "EndpointSlice"):
            self.addCleanup(self.api.delete, kind, "adapter")
        for group, version in (root.split("/")[2:] for root in (CUSTOM, EXTERNAL)):
            name = f"{version}.{group}"
            self.api.create(manifest("APIService", name, spec={
                "group": group, "version": version, "groupPriorityMinimum": 1, "versionPriority": 1,
                "service": {"namespace": "default", "name": "adapter"},
                "caBundle": base64.b64encode(Path(certificate).read_bytes()).decode()}))
            self.addCleanup(self.api.delete, "APIService", name)
            self.wait_object("APIService", name, lambda each: condition(each, "Available")["status"] == "True")

    @proves("KUBE18")
    def test_an_autoscaler_reads_custom_and_external_metrics(self):
        self.start_adapter()
        self.api.create(workload("Deployment", "web", pod_spec={"nodeName": "paper"}))
        name = self.wait_pods("app=web", 1, bool)[0]["metadata"]["name"]
        self.api.patch("Pod", name, {"status": {"phase": "Running"}}, subresource="status")
        Adapter.items.update({
            f"{CUSTOM}/namespaces/default/pods/*/rate?labelSelector=app=web&metricLabelSelector=":
                [{"describedObject": {"name": name}, "value": "4"}],
            f"{CUSTOM}/namespaces/default/deployments.apps/web/hits?metricLabelSelector=": [{"value": "7"}],
            f"{EXTERNAL}/namespaces/default/queue?labelSelector=topic=a": [{"value": "12"}, {"value": "6"}]})

        def metric(kind, identifier, **source):
            target = {"type": "AverageValue", "averageValue": "10"}
            return {"type": kind, kind.lower(): {"metric": identifier, "target": target, **source}}
        described = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}
        with self.api.watch("HorizontalPodAutoscaler") as watch:
            self.api.create(autoscaler(
                "web", metric("Pods", {"name": "rate"}), metric("Object", {"name": "hits"}, describedObject=described),
                metric("External", {"name": "queue", "selector": {"matchLabels": {"topic": "a"}}}),
                metric("External", {"name": "unknown"})))
            scaled = watch.until(lambda event: event["object"]["status"]["desiredReplicas"] == 2)["object"]
        self.assertEqual([each[each["type"].lower()]["current"]["averageValue"]
                          for each in scaled["status"]["currentMetrics"] if each["type"]], ["4", "7", "18"])
        self.assertIn("404: no such metric", condition(scaled, "ScalingActive")["message"])
        self.wait_pods("app=web", 2, bool)
        user, = Adapter.users
        review = self.api.call("POST", "/apis/authorization.k8s.io/v1/subjectaccessreviews", {"spec": {
            "user": user, "resourceAttributes": {"verb": "list", "group": "external.metrics.k8s.io", "resource": "q"}}})
        self.assertTrue(review["status"]["allowed"])

    @proves()
    def test_an_autoscaler_owns_the_replicas(self):
        self.api.apply(workload("Deployment", "owned", replicas=2))
        self.addCleanup(self.api.delete, "Deployment", "owned")
        self.api.create(manifest("ValidatingWebhookConfiguration", "frozen", webhooks=[{
            "name": "frozen.example.com", "sideEffects": "None", "admissionReviewVersions": ["v1"],
            "clientConfig": {"url": "https://127.0.0.1:1"},
            "rules": [{"operations": ["UPDATE"], "apiGroups": ["apps"], "apiVersions": ["v1"],
                       "resources": ["deployments"]}]}]))
        scaler = autoscaler("owned")
        scaler["spec"]["minReplicas"] = 3
        self.api.create(scaler)
        self.addCleanup(self.api.delete, "HorizontalPodAutoscaler", "owned")
        try:
            self.wait_object("Deployment", "owned", lambda each: each["spec"]["replicas"] == 3, seconds=60)
        finally:
            self.api.delete("ValidatingWebhookConfiguration", "frozen")
        with self.assertRaisesRegex(ApiError, r"409 .*kube-controller-manager.* with subresource .*scale.*\.replicas"):
            self.api.apply(workload("Deployment", "owned", replicas=2), force=False)
        self.assertEqual(self.api.apply(workload("Deployment", "owned"), force=False)["spec"]["replicas"], 3)

    @proves()
    def test_an_autoscaler_scales_a_custom_resource(self):
        self.start_adapter()
        schema = {"type": "object", "properties": {
            "spec": {"type": "object", "properties": {"size": {"type": "integer", "maximum": 3}}},
            "status": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}}
        scale = {"specReplicasPath": ".spec.size", "statusReplicasPath": ".status.size",
                 "labelSelectorPath": ".status.pods"}
        self.api.create(manifest("CustomResourceDefinition", "widgets.example.com", spec={
            "group": "example.com", "scope": "Namespaced", "names": {"plural": "widgets", "kind": "Widget"},
            "versions": [{"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": schema},
                          "subresources": {"scale": scale}}]}))
        self.api.create(pod("part", labels={"of": "widget"}, nodeName="paper"))
        self.addCleanup(self.api.delete, "Pod", "part", gracePeriodSeconds=0)
        self.api.patch("Pod", "part", {"status": {"phase": "Running"}}, subresource="status")
        Adapter.items[f"{CUSTOM}/namespaces/default/pods/*/load?labelSelector=of=widget&metricLabelSelector="] = [
            {"describedObject": {"name": "part"}, "value": "40"}]
        metric = {"type": "Pods", "pods": {"metric": {"name": "load"},
                                           "target": {"type": "AverageValue", "averageValue": "10"}}}
        for name, selector, limit in (("busy", "of=widget", 3), ("too-big", "of=widget", 4), ("blind", "", 3)):
            self.api.create(manifest("Widget", name, spec={"size": 1}, status={"pods": selector}))
            self.api.create(manifest("HorizontalPodAutoscaler", name, spec={
                "scaleTargetRef": {"apiVersion": "example.com/v1", "kind": "Widget", "name": name},
                "maxReplicas": limit, "metrics": [metric]}))
            self.addCleanup(self.api.delete, "HorizontalPodAutoscaler", name)
        self.wait_object("Widget", "busy", lambda each: each["spec"]["size"] == 3, seconds=60)
        for name, kind, reason in (("too-big", "AbleToScale", "FailedUpdateScale"),
                                   ("blind", "ScalingActive", "InvalidSelector")):
            self.wait_object("HorizontalPodAutoscaler", name, lambda each: condition(each, kind)["reason"] == reason,
                             reason, seconds=60)
            self.assertEqual(self.api.get("Widget", name)["spec"]["size"], 1)

    @proves()
    def test_the_scheduler_reports_on_each_generation_and_adds_none(self):
        def wait_scheduled(status, observed):
            def is_reported(each):
                found = condition(each, "PodScheduled")
                return (found["status"], found.get("observedGeneration")) == (status, observed)
            return self.wait_object("Pod", "picky", is_reported)["metadata"]["generation"]
        self.api.create(pod("picky", nodeSelector={"picked": "yes"}))
        self.addCleanup(self.api.delete, "Pod", "picky", gracePeriodSeconds=0)
        self.assertEqual(wait_scheduled("False", 1), 1)
        self.api.patch("Pod", "picky", {"spec": {"activeDeadlineSeconds": 9999}})
        self.assertEqual(wait_scheduled("False", 2), 2)
        self.api.patch("Node", "paper", {"metadata": {"labels": {"picked": "yes"}}})
        self.assertEqual(wait_scheduled("True", None), 2)

    @proves()
    def test_a_device_claim_warns_and_returns_with_its_namespace(self):
        claims = "/apis/resource.k8s.io/v1/namespaces/lab/resourceclaims"
        self.api.create(manifest("Namespace", "lab"))
        template = self.api.create(manifest("PodTemplate", "a", namespace="lab", template={"spec": pod("a")["spec"]}))
        claim = self.api.request("POST", claims, {"metadata": {"name": "gpu"}, "spec": {
            "devices": {"requests": [{"name": "a", "exactly": {"deviceClassName": "gpu"}}]}}})
        self.assertIn("no dynamic resource allocation", claim.warnings[0])
        self.api.delete("Namespace", "lab")
        self.wait_gone("Namespace", "lab")
        self.assertEqual(self.api.call("GET", claims)["items"], [])
        wait_for(lambda: "/lab/" not in self.cluster.ctl("store", "ls", "-r", "/registry").stdout, 30,
                 "the namespace leaves no directory in the store")
        self.cluster.ctl("trash", "restore", "lab")
        self.assertEqual(self.api.call("GET", claims + "/gpu")["spec"], claim.body["spec"])
        self.assertEqual(self.api.get("PodTemplate", "a", "lab")["template"], template["template"])

    @proves("KUBE20")
    def test_the_real_scheduler_binds_a_pod_with_its_default_roles(self):
        for role in "system:kube-scheduler", "system:volume-scheduler":
            self.kubectl("create", "clusterrolebinding", role, f"--clusterrole={role}", "--user=second")
        kubeconfig, settings = Path(self.cluster.dir, "second.kubeconfig"), Path(self.cluster.dir, "second.json")
        access = json.loads(Path(self.kubeconfig()).read_text())
        access["users"][0]["user"]["as"] = "second"
        kubeconfig.write_text(json.dumps(access))
        settings.write_text(json.dumps({
            "apiVersion": "kubescheduler.config.k8s.io/v1", "kind": "KubeSchedulerConfiguration",
            "clientConnection": {"kubeconfig": str(kubeconfig)}, "profiles": [{"schedulerName": "second"}]}))
        scheduler = self.enterContext(
            subprocess.Popen([tool("kube-scheduler"), f"--config={settings}", "--secure-port=0"]))
        self.addCleanup(scheduler.kill)
        self.api.create(pod("placed", schedulerName="second", nodeSelector={"paper": "yes"}))
        placed = self.wait_object("Pod", "placed", lambda each: each["spec"]["nodeName"], seconds=60)
        self.assertEqual(placed["spec"]["nodeName"], "paper")


if __name__ == "__main__":
    main()
