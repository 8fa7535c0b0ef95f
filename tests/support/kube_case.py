# SPDX-License-Identifier: GPL-3.0-or-later
"""The base of the Kubernetes suites: a local cluster, a small API client, kubectl and manifests."""
import http.client
import json
import os
import ssl
import subprocess
import urllib.parse

import sample_images
from local_cluster import NODE_TOOLS, LocalCluster
from qdtest import Case, program, wait_for

API_PORT = 6443
TIMEOUT = 120
KUBECTL = os.environ.get("QD_KUBECTL", os.path.join(NODE_TOOLS, "usr", "bin", "kubectl"))
IMAGE = "busybox:latest"
# Scripts for `sh -c` that end at once on SIGTERM, although they are PID 1. HTTPD serves the pod's name on port 8080.
IDLE = "trap 'exit 0' TERM; sleep 100000 & wait"
HTTPD = "mkdir -p /tmp/www; hostname >/tmp/www/index.html; trap 'exit 0' TERM; httpd -f -p 8080 -h /tmp/www & wait"

API_VERSIONS = {
    **dict.fromkeys(["Namespace", "Node", "Pod", "ReplicationController", "Service", "Endpoints", "ConfigMap", "Secret",
                     "ServiceAccount", "Event", "PersistentVolume", "PersistentVolumeClaim", "ResourceQuota"], "v1"),
    **dict.fromkeys(["ReplicaSet", "Deployment", "DaemonSet", "StatefulSet"], "apps/v1"),
    **dict.fromkeys(["MutatingWebhookConfiguration", "ValidatingWebhookConfiguration"],
                    "admissionregistration.k8s.io/v1"),
    "CustomResourceDefinition": "apiextensions.k8s.io/v1", "Widget": "example.com/v1",
    "RuntimeClass": "node.k8s.io/v1", "PriorityClass": "scheduling.k8s.io/v1", "PodTemplate": "v1",
    "CertificateSigningRequest": "certificates.k8s.io/v1",
    "PodDisruptionBudget": "policy/v1", "HorizontalPodAutoscaler": "autoscaling/v2",
    "StorageClass": "storage.k8s.io/v1",
    **dict.fromkeys(["Role", "RoleBinding", "ClusterRole", "ClusterRoleBinding"], "rbac.authorization.k8s.io/v1"),
    "Lease": "coordination.k8s.io/v1", "APIService": "apiregistration.k8s.io/v1",
    "Job": "batch/v1", "EndpointSlice": "discovery.k8s.io/v1", "NetworkPolicy": "networking.k8s.io/v1",
    "Ingress": "networking.k8s.io/v1"}
CLUSTER_KINDS = ("Namespace", "Node", "ClusterRole", "ClusterRoleBinding", "PersistentVolume", "StorageClass",
                 "CustomResourceDefinition", "MutatingWebhookConfiguration", "ValidatingWebhookConfiguration",
                 "APIService", "RuntimeClass", "PriorityClass", "CertificateSigningRequest")
PLURALS = {"Endpoints": "endpoints", "NetworkPolicy": "networkpolicies", "StorageClass": "storageclasses",
           "Ingress": "ingresses"}
PATCH_TYPES = {"merge": "application/merge-patch+json", "strategic": "application/strategic-merge-patch+json",
               "json": "application/json-patch+json", "apply": "application/apply-patch+yaml"}


def path_of(kind, name="", namespace="default", subresource=""):
    """The URL path of an object or a collection. With namespace=None, of all namespaces."""
    version = API_VERSIONS[kind]
    is_namespaced = kind not in CLUSTER_KINDS
    scope = f"namespaces/{namespace}" if namespace and is_namespaced else ""
    plural = PLURALS.get(kind, kind.lower() + ("es" if kind.endswith("s") else "s"))
    root = "/apis" if "/" in version else "/api"
    return "/".join(filter(None, [root, version, scope, plural, name, subresource]))


def manifest(kind, name, labels=None, namespace=None, **fields):
    metadata = {"name": name, "labels": labels, "namespace": namespace}
    return {"apiVersion": API_VERSIONS[kind], "kind": kind,
            "metadata": {key: value for key, value in metadata.items() if value}, **fields}


def container(name="main", script=IDLE, **fields):
    return {"name": name, "image": IMAGE, "imagePullPolicy": "IfNotPresent", "command": ["sh", "-c", script], **fields}


def pod(name, *containers, labels=None, namespace=None, **spec):
    return manifest("Pod", name, labels, namespace, spec={"containers": list(containers) or [container()], **spec})


def workload(kind, name, *containers, pod_spec=None, namespace=None, **spec):
    """A workload whose pods have the label app=NAME. `spec` holds fields such as replicas."""
    labels = {"app": name}
    defaults = {"containers": list(containers) or [container()]}
    if kind == "Job":
        defaults["restartPolicy"] = "Never"
    else:
        spec.setdefault("selector", labels if kind == "ReplicationController" else {"matchLabels": labels})
    template = {"metadata": {"labels": labels}, "spec": {**defaults, **(pod_spec or {})}}
    return manifest(kind, name, labels, namespace, spec={"template": template, **spec})


def service(name, port=80, target_port=8080, namespace=None, **spec):
    """A Service for the pods with the label app=NAME."""
    return manifest("Service", name, None, namespace,
                    spec={"selector": {"app": name}, "ports": [{"port": port, "targetPort": target_port}], **spec})


def condition(resource, kind):
    """The entry of status.conditions with this type; empty if there is none."""
    return next((each for each in resource.get("status", {}).get("conditions", []) if each["type"] == kind), {})


def is_ready(resource):
    return condition(resource, "Ready").get("status") == "True"


class ApiError(AssertionError):
    """A response with a status of 400 or more. `status` is its Status object."""

    def __init__(self, request, response):
        super().__init__(f"{request}: {response.code} {response.text}")
        self.code = response.code
        self.status = response.body if isinstance(response.body, dict) else {}


def wait_for_api(check, seconds, what):
    """As wait_for, but a server error counts as false: a stall or a crash can cause a leader election."""
    def attempt():
        try:
            return check()
        except ApiError as error:
            if error.code < 500:
                raise
            return None
    return wait_for(attempt, seconds, what)


class Response:
    """`body` is the decoded JSON, or the text if the response is not JSON."""

    def __init__(self, raw):
        self.code = raw.status
        self.headers = raw.headers
        self.data = raw.read()
        self.text = self.data.decode(errors="replace")
        self.body = json.loads(self.data) if "json" in raw.headers.get("Content-Type", "") else self.text
        self.warnings = raw.headers.get_all("Warning") or []


class Watch:
    """An iterator of events, which stops when the server ends the watch. Close it, or use it in a `with` block."""

    def __init__(self, connection, raw):
        self.connection = connection
        self.raw = raw

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def __iter__(self):
        return self

    def __next__(self):
        try:
            line = self.raw.readline()
        except (http.client.IncompleteRead, ConnectionError):
            line = b""
        if not line:
            raise StopIteration
        return json.loads(line)

    def until(self, predicate):
        """The first event that satisfies the predicate."""
        for event in self:
            if predicate(event):
                return event
        raise AssertionError("the watch ended")

    def close(self):
        self.raw.close()
        self.connection.close()


class Api:
    """A client on one keep-alive connection; use one per thread. Extra keyword arguments become query parameters."""

    def __init__(self, address, context, port=API_PORT, headers=None):
        self.address, self.context, self.port, self.headers = address, context, port, headers or {}
        self.connection = self.connect()

    def connect(self):
        """A new connection. It is plain HTTP if the client has no TLS context."""
        if self.context is None:
            return http.client.HTTPConnection(self.address, self.port, timeout=TIMEOUT)
        return http.client.HTTPSConnection(self.address, self.port, timeout=TIMEOUT, context=self.context)

    def close(self):
        self.connection.close()

    def _send(self, connection, method, path, body, headers, query):
        query = {key: str(value).lower() if isinstance(value, bool) else value for key, value in query.items()}
        target = path + ("?" + urllib.parse.urlencode(query, doseq=True) if query else "")
        data = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
        defaults = {} if body is None else {"Content-Type": "application/json"}
        connection.request(method, target, data, {**defaults, **self.headers, **(headers or {})})
        return connection.getresponse()

    def request(self, method, path, body=None, headers=None, **query):
        """The Response, whatever its status. Reconnects once if the server has closed the previous connection."""
        may_retry = self.connection.sock is not None
        while True:
            try:
                return Response(self._send(self.connection, method, path, body, headers, query))
            except (OSError, http.client.HTTPException) as error:
                self.connection.close()
                if not may_retry or isinstance(error, TimeoutError):
                    raise
                may_retry = False

    def call(self, method, path, body=None, headers=None, **query):
        """The body of a successful response; raises ApiError otherwise."""
        response = self.request(method, path, body, headers, **query)
        if response.code >= 400:
            raise ApiError(f"{method} {path}", response)
        return response.body

    def get(self, kind, name, namespace="default", subresource="", **query):
        """None if it does not exist."""
        try:
            return self.call("GET", path_of(kind, name, namespace, subresource), **query)
        except ApiError as error:
            if error.code != 404:
                raise
            return None

    def list(self, kind, namespace="default", **query):
        return self.call("GET", path_of(kind, "", namespace), **query)["items"]

    @staticmethod
    def _path(resource, named=True, subresource=""):
        metadata = resource["metadata"]
        return path_of(resource["kind"], metadata["name"] if named else "", metadata.get("namespace", "default"),
                       subresource)

    def create(self, resource, **query):
        return self.call("POST", self._path(resource, named=False), resource, **query)

    def update(self, resource, subresource="", **query):
        return self.call("PUT", self._path(resource, subresource=subresource), resource, **query)

    def apply(self, resource, fieldManager="test", force=True, **query):
        """Server-side apply."""
        return self.call("PATCH", self._path(resource), resource, {"Content-Type": PATCH_TYPES["apply"]},
                         fieldManager=fieldManager, force=force, **query)

    def patch(self, kind, name, patch, namespace="default", subresource="", patch_type="merge", **query):
        return self.call("PATCH", path_of(kind, name, namespace, subresource), patch,
                         {"Content-Type": PATCH_TYPES[patch_type]}, **query)

    def delete(self, kind, name="", namespace="default", **query):
        """Without a name, deletes the collection. Options such as gracePeriodSeconds=0 go in the query."""
        return self.call("DELETE", path_of(kind, name, namespace), **query)

    def logs(self, name, namespace="default", **query):
        return self.call("GET", path_of("Pod", name, namespace, "log"), **query)

    def events(self, name, namespace="default"):
        """The events about the objects with this name."""
        return self.list("Event", namespace, fieldSelector=f"involvedObject.name={name}")

    def watch(self, kind, namespace="default", headers=None, **query):
        """Returns once the watch is established, on its own connection."""
        connection = self.connect()
        raw = self._send(connection, "GET", path_of(kind, "", namespace), None, headers, {"watch": True, **query})
        if raw.status != 200:
            error = ApiError(f"watch {kind}", Response(raw))
            connection.close()
            raise error
        return Watch(connection, raw)


class KubeCase(Case):
    """Its tests share one cluster and run in name order. Nodes are numbered from 1 and named node-1, node-2, ...

    `api` is the admin's client on node 1. Containers run only with NETWORK = "own", where every node has IMAGE.
    """

    NODES = 1
    WORKERS = 0  # they follow the NODES voters
    NETWORK = "shared"
    FLAGS = ()  # of `quarterdeckd local up`
    # A node that stalls for this long is lost, and so are its pods. Above 10 s, the leader also declares a peer lost
    # after 2 s of silence, so only a single node gains from more.
    PRESENCE_TTL = 10
    SINGLE_NODE_PRESENCE_TTL = 3600

    @classmethod
    def setUpClass(cls):
        cls.cluster = LocalCluster(cls.NODES, network=cls.NETWORK, workers=cls.WORKERS)
        cls.addClassCleanup(cls.cluster.stop)
        ttl = cls.SINGLE_NODE_PRESENCE_TTL if cls.cluster.count == 1 else cls.PRESENCE_TTL
        cls.cluster.start("--presence-ttl", str(ttl), *cls.FLAGS)
        if cls.NETWORK == "own":
            for node in range(1, cls.cluster.count + 1):  # a pull of an unknown image fails at once
                cls.cluster.in_node(node, "sh", "-c", "echo nameserver 127.0.0.1 >/etc/resolv.conf")
            cls.import_images(sample_images.image(IMAGE))
        cls.api = cls.client()
        wait_for(lambda: cls.api.request("GET", path_of("Namespace", "default")).code == 200, 30, "the API is active")

    @classmethod
    def import_images(cls, *images):
        archive = sample_images.save(os.path.join(cls.cluster.dir, "import.tar"), *images)
        cls.cluster.ctl("image", "import", archive, timeout=240)

    @classmethod
    def config_directory(cls, role="admin", user=""):
        """The qdctl configuration of a console with this role, which is paired on first use. Its profile is "local"."""
        if role == "admin" and not user:
            return os.path.join(cls.cluster.dir, "console")
        directory = os.path.join(cls.cluster.dir, f"console-{role}-{user}")
        if not os.path.exists(directory):
            token = cls.cluster.ctl("cluster", "token", "--kind", "console", "--role", role).stdout.strip()
            subprocess.run([program("qdctl"), "--config", directory, "pair", token, "--name", "local",
                            "--address", cls.cluster.addresses[0]], check=True, capture_output=True, timeout=TIMEOUT)
        return directory

    @classmethod
    def credentials(cls, role="admin", user=""):
        """The paths of the CA's certificate, the client's certificate and its key."""
        directory = cls.config_directory(role, user)
        with open(os.path.join(directory, "profiles", "local.json"), encoding="utf-8") as file:
            profile = json.load(file)
        paths = [os.path.join(directory, f"{field}.pem") for field in ("authority", "certificate")]
        for path, field in zip(paths, ("authority", "certificate")):
            if not os.path.exists(path):
                with open(path, "w", encoding="ascii") as file:
                    file.write(profile[field])
        return (*paths, os.path.join(directory, "keys", "local.key"))

    @classmethod
    def client(cls, node=1, role="admin", user="", headers=None):
        """A new client. With role=None it presents no certificate; each `user` has a certificate of its own."""
        authority, certificate, key = cls.credentials(role or "admin", user)
        context = ssl.create_default_context(cafile=authority)
        if role:
            context.load_cert_chain(certificate, key)
        api = Api(cls.cluster.addresses[node - 1], context, headers=headers)
        cls.addClassCleanup(api.close)
        return api

    @classmethod
    def kubeconfig(cls, node=1, role="admin", user=""):
        """The path of a kubeconfig file."""
        authority, certificate, key = cls.credentials(role, user)
        path = os.path.join(cls.config_directory(role, user), f"kubeconfig-{node}")
        if not os.path.exists(path):
            cluster = {"server": f"https://{cls.cluster.addresses[node - 1]}:{API_PORT}",
                       "certificate-authority": authority}
            with open(path, "w", encoding="utf-8") as file:
                json.dump({"apiVersion": "v1", "kind": "Config", "current-context": "test",
                           "clusters": [{"name": "test", "cluster": cluster}],
                           "users": [{"name": "test", "user": {"client-certificate": certificate, "client-key": key}}],
                           "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}]}, file)
        return path

    @classmethod
    def kubectl_command(cls, *words, node=1, role="admin", user="", kubeconfig=None):
        """The command line, for subprocess.Popen."""
        return [KUBECTL, "--kubeconfig", kubeconfig or cls.kubeconfig(node, role, user),
                "--cache-dir", os.path.join(cls.cluster.dir, "kubectl-cache"), *words]

    @classmethod
    def kubectl(cls, *words, check=True, stdin=None, **target):
        """Runs kubectl and returns its completed process. `stdin` is text or a manifest; `target` is as above."""
        text = stdin if stdin is None or isinstance(stdin, str) else json.dumps(stdin)
        run = subprocess.run(cls.kubectl_command(*words, **target), input=text or "", capture_output=True, text=True,
                             timeout=TIMEOUT, check=False, env={"PATH": os.environ["PATH"], "HOME": cls.cluster.dir})
        if check and run.returncode != 0:
            raise AssertionError(f"kubectl {' '.join(words)} exited {run.returncode}: {run.stdout}{run.stderr}")
        return run

    def wait_object(self, kind, name, predicate, what="the expected state", namespace="default", seconds=30):
        """The object, once it exists and satisfies the predicate. A KeyError or IndexError in it counts as false."""
        last = None

        def check():
            nonlocal last
            try:
                last = self.api.get(kind, name, namespace)
                return last if last and predicate(last) else None
            except (KeyError, IndexError):
                return None
        try:
            return wait_for_api(check, seconds, f"{kind} {name}: {what}")
        except AssertionError as error:
            raise AssertionError(f"{error}; last seen: {json.dumps(last)}") from None

    def wait_ready(self, name, namespace="default", kind="Pod", seconds=30):
        return self.wait_object(kind, name, is_ready, "Ready", namespace, seconds)

    def wait_phase(self, name, phase, namespace="default", seconds=30):
        return self.wait_object("Pod", name, lambda each: each["status"]["phase"] == phase, phase, namespace, seconds)

    def wait_gone(self, kind, name, namespace="default", seconds=30):
        wait_for_api(lambda: self.api.get(kind, name, namespace) is None, seconds, f"{kind} {name} is gone")

    def wait_pods(self, selector, count, predicate=is_ready, namespace="default", seconds=30):
        """The pods that match the label selector, once there are exactly `count` and each satisfies the predicate."""
        pods = []

        def check():
            pods[:] = self.api.list("Pod", namespace, labelSelector=selector)
            return len(pods) == count and all(map(predicate, pods))
        try:
            wait_for_api(check, seconds, f"{count} pods with {selector}")
        except AssertionError as error:
            seen = {each["metadata"]["name"]: each.get("status") for each in pods}
            raise AssertionError(f"{error}; last seen: {seen}") from None
        return pods
