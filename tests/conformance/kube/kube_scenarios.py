# SPDX-License-Identifier: GPL-3.0-or-later
"""The scenarios of Kubernetes 1.0, with today's equivalent commands. Each test has a namespace of its own."""
import http.client
import ipaddress
import json
import os
import pathlib
import re
import subprocess

from kube_case import HTTPD, IMAGE, TIMEOUT, KubeCase, container, is_ready, manifest, pod, service, workload
from qdtest import main, proves, wait_for

NODE_PORTS = range(30000, 32768)
BUSYBOX_YAML = """
apiVersion: v1
kind: Pod
metadata:
  name: busybox
  namespace: {namespace}
spec:
  restartPolicy: Always
  terminationGracePeriodSeconds: 1
  containers:
  - name: busybox
    image: busybox
    imagePullPolicy: IfNotPresent
    command:
    - sleep
    - "3600"
"""


def name_of(resource):
    return resource["metadata"]["name"]


def web_controller(name, replicas=1, **labels):
    """Its pods serve their names on port 8080. They have these labels, or else app=NAME."""
    result = workload("ReplicationController", name, container(script=HTTPD), replicas=replicas)
    if labels:
        result["spec"]["selector"] = result["spec"]["template"]["metadata"]["labels"] = labels
    return result


def unscheduled(name, **labels):
    return pod(name, labels=labels, schedulerName="none")


class Scenarios(KubeCase):
    NODES = 2
    NETWORK = "own"

    def setUp(self):
        super().setUp()
        for name in ("node-1", "node-2"):
            self.wait_ready(name, kind="Node")
        self.namespace = self._testMethodName.replace("_", "-")[:50].strip("-")
        self.api.create(manifest("Namespace", self.namespace))
        self.addCleanup(self.api.delete, "Namespace", self.namespace)

    def run_kubectl(self, *words, **options):
        return self.kubectl("--namespace", self.namespace, *words, **options)

    def output(self, *words, **options):
        return self.run_kubectl(*words, **options).stdout

    def rows(self, *words):
        return [line.split() for line in self.output(*words).splitlines()]

    def names(self, kinds, *words):
        return self.output("get", kinds, "-o", "name", *words).split()

    def create(self, *resources):
        return self.output("create", "-f", "-", stdin={"apiVersion": "v1", "kind": "List", "items": resources})

    def spec_of_service(self, name):
        return self.api.get("Service", name, self.namespace)["spec"]

    def ready_pods(self, selector, count):
        return set(map(name_of, self.wait_pods(selector, count, namespace=self.namespace)))

    def wait_backends(self, name, expected):
        """Waits until the Service has exactly these endpoints, and each has responded at its cluster IP."""
        self.wait_object("Endpoints", name, lambda each: expected == {
            address["targetRef"]["name"] for subset in each.get("subsets") or []
            for address in subset.get("addresses", [])}, f"the endpoints {expected}", self.namespace)
        spec, seen = self.spec_of_service(name), set()

        def all_have_responded():
            seen.add(self.cluster.in_node(1, "curl", "-s", "--noproxy", "*", "--max-time", "3",
                                          f"{spec['clusterIP']}:{spec['ports'][0]['port']}",
                                          check=False).stdout.strip())
            return expected <= seen
        wait_for(all_have_responded, 30, f"responses of {expected}")

    def start_kubectl(self, *words):
        process = self.enterContext(subprocess.Popen(
            self.kubectl_command("--namespace", self.namespace, *words), stdout=subprocess.PIPE, text=True,
            env={"PATH": os.environ["PATH"], "HOME": self.cluster.dir}))
        self.addCleanup(process.kill)
        return process

    @proves("P51", "P56", "P92", "P124", "P125")
    def test_a_service_outlives_its_pods(self):
        self.create(web_controller("apache", replicas=2))
        pods = self.wait_pods("app=apache", 2, namespace=self.namespace)
        for each in pods:
            self.assertRegex(name_of(each), r"^apache-[a-z0-9]{5}$")
        self.assertEqual({each["spec"]["nodeName"] for each in pods}, {"node-1", "node-2"})
        self.assertEqual(len({ipaddress.ip_interface(each["status"]["podIP"] + "/24").network for each in pods}), 2)

        self.run_kubectl("expose", "rc", "apache", "--port=8000", "--target-port=8080")
        before, old = self.spec_of_service("apache"), set(map(name_of, pods))
        self.assertEqual(before["selector"], {"app": "apache"})
        self.wait_backends("apache", old)
        self.run_kubectl("delete", "pods", "-l", "app=apache")
        new = self.ready_pods("app=apache", 2)
        self.assertFalse(old & new)
        self.wait_backends("apache", new)
        self.assertEqual(self.spec_of_service("apache")["clusterIP"], before["clusterIP"])

    @proves("P116", "P122", "P137")
    def test_labels_decide_membership(self):
        mismatch = web_controller("mismatch")
        mismatch["spec"]["selector"] = {"app": "other"}
        self.assertIn("`selector` does not match template `labels`",
                      self.run_kubectl("create", "-f", "-", stdin=mismatch, check=False).stderr)
        self.create(web_controller("web"), service("web"))
        first, = self.ready_pods("app=web", 1)
        self.wait_backends("web", {first})
        self.run_kubectl("label", "pod", first, "app=debug", "--overwrite")
        self.wait_backends("web", self.ready_pods("app=web", 1))
        self.wait_object("Pod", first, lambda each: is_ready(each) and not each["metadata"].get("ownerReferences"),
                         "released and running", self.namespace)

    @proves("P188", "P192")
    def test_blue_green(self):
        self.create(web_controller("blue", app="web", version="blue"), service("web"),
                    web_controller("green", app="web", version="green"))
        pods = {version: self.ready_pods(f"version={version}", 1) for version in ("blue", "green")}
        self.wait_backends("web", pods["blue"] | pods["green"])
        for version in ("blue", "green", "blue"):
            self.run_kubectl("set", "selector", "service", "web", f"app=web,version={version}")
            self.wait_backends("web", pods[version])
        self.run_kubectl("delete", "rc", "blue")
        self.wait_backends("web", set())
        self.run_kubectl("set", "selector", "service", "web", "app=web")
        self.wait_backends("web", pods["green"])
        self.assertEqual(self.ready_pods("app=web", 1), pods["green"])

    @proves("P91", "P109", "P119", "P213")
    def test_run_and_describe(self):
        self.run_kubectl("run", "web", f"--image={IMAGE}", "--image-pull-policy=IfNotPresent",
                         "--labels=app=apache,location=China", "--", "sh", "-c", HTTPD)
        address = self.wait_ready("web", self.namespace)["status"]["podIP"]
        self.assertEqual([row[:3] for row in self.rows("get", "pods")[1:]], [["web", "1/1", "Running"]])
        self.assertEqual(self.output("get", "pod", "web", "-o", "go-template={{.status.podIP}}"), address)
        self.assertRegex(self.output("describe", "pod", "web"), r"\nLabels: +app=apache\n +location=China\n")

        def wait_reasons(expected, *words):
            wait_for(lambda: expected <= set(re.findall(r"Normal +(\w+)", self.output(*words))), 30,
                     f"the events {expected}")
        wait_reasons({"Scheduled", "Pulled", "Created", "Started"}, "describe", "pod", "web")
        self.run_kubectl("delete", "pod", "web")
        wait_reasons({"Killing"}, "get", "events")

    @proves("P123", "P126", "P127", "P128", "P130", "P162", "P177", "P178")
    def test_listings(self):
        controller = workload("ReplicationController", "pair", container("one"), container("two"), replicas=1,
                              pod_spec={"schedulerName": "none"})
        controller["metadata"]["labels"] = {"tier": "back"}
        ports = [{"name": "web", "port": 8000, "targetPort": 80, "protocol": "TCP"},
                 {"name": "dns", "port": 53, "protocol": "UDP"}]
        self.assertEqual(self.create(controller, service("pair", ports=ports), service("other")).splitlines(),
                         ["replicationcontroller/pair created", "service/pair created", "service/other created"])
        self.wait_object("ReplicationController", "pair", lambda each: each["status"]["replicas"] == 1, "one pod",
                         self.namespace)
        header, row = self.rows("get", "rc", "-o", "wide")
        self.assertEqual(header, ["NAME", "DESIRED", "CURRENT", "READY", "AGE", "CONTAINERS", "IMAGES", "SELECTOR"])
        self.assertEqual(row[:4] + row[5:], ["pair", "1", "1", "0", "one,two", f"{IMAGE},{IMAGE}", "app=pair"])
        self.assertEqual(self.names("rc,pod", "-l", "tier=back"), ["replicationcontroller/pair"])
        self.assertEqual([table.split()[:2] for table in self.output("get", "rc,pod").split("\n\n")],
                         [["NAME", "DESIRED"], ["NAME", "READY"]])

        header, other, row = self.rows("get", "services", "-o", "wide", "--show-labels")
        self.assertEqual(header, ["NAME", "TYPE", "CLUSTER-IP", "EXTERNAL-IP", "PORT(S)", "AGE", "SELECTOR", "LABELS"])
        self.assertEqual(row[:2] + row[3:5] + row[6:],
                         ["pair", "ClusterIP", "<none>", "8000/TCP,53/UDP", "app=pair", "<none>"])
        self.assertNotEqual(row[2], other[2])
        for address in (row[2], other[2]):
            self.assertIn(ipaddress.ip_address(address), ipaddress.ip_network("10.100.0.0/16"))
        self.assertEqual(self.output("get", "service", "pair", "-o", "go-template={{(index .spec.ports 0).port}}"),
                         "8000")

    @proves("P135", "P136", "P145")
    def test_node_ports(self):
        self.create(service("web"))
        self.assertNotIn("nodePort", self.spec_of_service("web")["ports"][0])
        self.run_kubectl("delete", "service", "web")
        self.create(service("web", type="NodePort"))
        port = self.spec_of_service("web")["ports"][0]["nodePort"]
        self.assertIn(port, NODE_PORTS)
        self.assertRegex(self.output("describe", "service", "web"), rf"\nNodePort: +<unset> +{port}/TCP\n")
        for outside in (NODE_PORTS.start - 1, NODE_PORTS.stop):
            refused = service("refused", type="NodePort", ports=[{"port": 80, "nodePort": outside}])
            self.assertIn("30000-32767", self.run_kubectl("create", "-f", "-", stdin=refused, check=False).stderr)

    @proves("P140", "P141", "P142")
    def test_delete_by_label_and_all(self):
        labelled = service("old")
        labelled["metadata"]["labels"] = {"age": "old"}
        self.create(unscheduled("old", age="old"), unscheduled("a"), unscheduled("b"), labelled, service("new"))
        self.api.create(unscheduled("elsewhere", age="old"))
        self.run_kubectl("delete", "pods,services", "-l", "age=old")
        for kinds in ("pod,service", "pods,services", "po,svc"):
            self.assertEqual(self.names(kinds), ["pod/a", "pod/b", "service/new"])
        self.run_kubectl("delete", "pod", "--all")
        self.assertEqual(self.names("pod,rc,service"), ["service/new"])
        self.assertIsNotNone(self.api.get("Pod", "elsewhere"))

    @proves("P153", "P165", "P174", "P182")
    def test_variables_come_from_older_services(self):
        first, second = (pathlib.Path(self.cluster.dir, name) for name in ("z-pod.yaml", "a-settings.json"))
        first.write_text(BUSYBOX_YAML.format(namespace=self.namespace))
        second.write_text(json.dumps(manifest("ConfigMap", "settings", namespace=self.namespace)))
        self.assertEqual(self.kubectl("create", "-f", f"{first},{second}").stdout.splitlines(),
                         ["pod/busybox created", "configmap/settings created"])
        self.wait_ready("busybox", self.namespace)
        self.create(service("db"), pod("newer"))
        self.wait_ready("newer", self.namespace)
        self.assertNotIn("DB_SERVICE_HOST", self.output("exec", "busybox", "--", "env"))
        self.assertIn(f"DB_SERVICE_HOST={self.spec_of_service('db')['clusterIP']}\n",
                      self.output("exec", "newer", "--", "env"))

    @proves("P160", "P215")
    def test_namespaces_do_not_mix(self):
        addresses = {}
        for namespace in (self.namespace, "kube-system"):
            addresses[namespace] = self.api.create(service("db", namespace=namespace))["spec"]["clusterIP"]
            self.api.create(pod("client", namespace=namespace))
        self.assertEqual(len(set(addresses.values())), 2)
        self.assertNotIn("client", self.kubectl("get", "pods").stdout)
        self.assertIn("client", self.kubectl("get", "pods", "--namespace=kube-system").stdout)
        for namespace, address in addresses.items():
            self.wait_ready("client", namespace)
            shown = self.kubectl("-n", namespace, "exec", "client", "--", "sh", "-c",
                                 "echo $DB_SERVICE_HOST; ping -c1 -W1 -w1 db 2>&1; true").stdout
            self.assertEqual(shown.splitlines()[0], address)
            self.assertIn(f"({address})", shown)

    @proves("P101")
    def test_proxy(self):
        directory = pathlib.Path(self.cluster.dir, "www")
        directory.mkdir()
        (directory / "page.txt").write_text("static")
        proxy = self.start_kubectl("proxy", "--address=127.0.0.1", "--port=0", f"--www={directory}")
        connection = http.client.HTTPConnection("127.0.0.1", int(proxy.stdout.readline().rpartition(":")[2]), TIMEOUT)
        self.addCleanup(connection.close)
        connection.request("GET", f"/api/v1/namespaces/{self.namespace}")
        self.assertEqual(name_of(json.load(connection.getresponse())), self.namespace)
        connection.request("GET", "/static/page.txt")
        self.assertEqual(connection.getresponse().read(), b"static")

    @proves("P194")
    def test_watch(self):
        self.create(web_controller("web", replicas=0))
        watch = self.start_kubectl("get", "rc", "--watch", "--no-headers")
        self.assertEqual(watch.stdout.readline().split()[:4], ["web", "0", "0", "0"])
        self.run_kubectl("scale", "rc", "web", "--replicas=1")
        self.assertTrue(any(line.split()[:4] == ["web", "1", "1", "1"] for line in watch.stdout))


if __name__ == "__main__":
    main()
