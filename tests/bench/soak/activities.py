# SPDX-License-Identifier: GPL-3.0-or-later
"""The soak run's cluster and activities. Each round uses a new name, so that anything kept by name shows as growth."""
import contextlib
import json
import os
import ssl
import threading
from base64 import b64encode
from pathlib import Path
from typing import Any, Callable, Iterator
from urllib.request import urlopen

import figures
from alert_receivers import Webhooks
from control_client import ControlClient
from ingress_case import IngressCase, site
from kube_case import HTTPD, IDLE, IMAGE, container, is_ready, manifest, pod, service, workload
from kv_gateway import contents, put_v3, v3
from local_cluster import call, get, put
from monitoring import SYSLOG, Receiver
from qdtest import wait_for

Json = dict[str, Any]
# The seconds between the rounds of each activity. They differ, so that the activities overlap in many ways.
PERIODS = {"sample": 29, "keys": 7, "objects": 5, "pods": 41, "job": 67, "crash_loop": 131, "network": 113,
           "trash": 173, "volume_move": 227, "key_rotation": 283, "https": 149, "alert": 139, "automation": 151,
           "compose": 127, "fleet_timer": 71, "containers": 47, "metrics": 61, "cron_job": 181, "backup": 311,
           "audit": 17}
SETTINGS = {"QD_HEARTBEAT_MS": "500", "QD_ELECTION_MS": "10000", "QD_SNAPSHOT_COUNT": "2000",
            "ETCD_AUTO_COMPACTION_MODE": "revision", "ETCD_AUTO_COMPACTION_RETENTION": "200", "QD_EVICTION_HARD": "off"}
JOURNAL = "[Journal]\nSystemMaxUse=12M\nSystemMaxFiles=4\nMaxFileSec=5min\n"
HOOK_PORT = 15141
KEPT_BACKUPS = 2


def with_claim(name: str, namespace: str = "default") -> list[Json]:
    """A claim, and a Deployment that mounts it at /data."""
    claim = manifest("PersistentVolumeClaim", name, None, namespace,
                     spec={"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}})
    return [claim, workload("Deployment", name, container(volumeMounts=[{"name": "data", "mountPath": "/data"}]),
                            pod_spec={"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": name}}]},
                            namespace=namespace)]


class Activities(IngressCase):
    """An activity takes the round's name and number. Each thread needs its own instance."""

    NODES, WORKERS, NETWORK, PRESENCE_TTL = 3, 1, "own", 120
    FLAGS = ("--host-ports", f"{HOOK_PORT},{SYSLOG[1]}")
    volumes = threading.Lock()  # a backup is incomplete if a volume is deleted meanwhile

    def __init__(self, index: int) -> None:
        super().__init__()
        self.node = 1 + index % self.NODES
        self.api = self.client(self.node)

    @classmethod
    def setUpClass(cls) -> None:
        os.environ.update(SETTINGS)
        cls.hooks, cls.syslog = cls.enterClassContext(Webhooks(HOOK_PORT)), cls.enterClassContext(Receiver())
        super().setUpClass()
        cluster, numbers = cls.cluster, range(1, cls.cluster.count + 1)
        for number in numbers:
            cluster.in_node(number, "sh", "-ec",
                            f"echo '{JOURNAL}' >/etc/systemd/journald.conf; systemctl daemon-reload")
        cls.pids = {number: (cluster.agent_pid(number), cluster.engine_pid(number)) for number in numbers}
        cls.kubeconfig()
        os.mkdir(f"{cluster.dir}/backups")
        cls.script = cls.file("mark.js", "cluster.store.set(args[0], env.get('QD_RUN')); print(args[1])")
        for command in (
                "autonomy enable", "ingress enable --node node-1", "certificate issuer cluster",
                "address pool set lan 192.168.231.100/30", f"monitoring metrics enable {cluster.dir}/prometheus",
                "monitoring logs enable tcp://%s:%d" % SYSLOG,
                f"alert receiver set hook webhook --group-wait 0 --url {cls.hooks.url('/hook')}",
                f"automation create timed {cls.script} --schedule minutely /soak/timed",
                f"backup target {cluster.dir}/backups --password-file {cls.file('password', 'a test password')}",
                f"backup schedule off --keep-last {KEPT_BACKUPS} --keep-daily 0 --keep-weekly 0 --keep-monthly 0"):
            cls.ctl(command)
        probe = {"httpGet": {"port": 8080}, "timeoutSeconds": 60}
        version = {"name": "v1", "served": True, "storage": True,
                   "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}}
        for each in (*with_claim("ledger"), service("web"), service("churn"),
                     pod("web", container(script=HTTPD, livenessProbe=probe), labels={"app": "web"}),
                     manifest("Secret", "kept", data={"key": "c29haw=="}),
                     manifest("CustomResourceDefinition", "widgets.example.com", spec={
                         "group": "example.com", "scope": "Namespaced", "versions": [version],
                         "names": {"kind": "Widget", "plural": "widgets"}})):
            cls.api.create(each)
        cls.api.call("POST", "/apis/batch/v1/namespaces/default/cronjobs", {
            "apiVersion": "batch/v1", "kind": "CronJob", "metadata": {"name": "cron"}, "spec": {
                "schedule": "* * * * *",
                "jobTemplate": {"spec": workload("Job", "cron", container(script="true"))["spec"]}}})
        cls(0).wait_pods("app in (web,ledger)", 2)

    @classmethod
    def ctl(cls, command: str, *more: str) -> str:
        return cls.cluster.ctl(*command.split(), *more, timeout=900).stdout

    @classmethod
    def file(cls, name: str, text: str) -> str:
        Path(cls.cluster.dir, name).write_text(text)
        return f"{cls.cluster.dir}/{name}"

    def endpoint(self) -> str:
        return self.cluster.endpoint(self.node)

    @contextlib.contextmanager
    def created(self, *objects: Json) -> Iterator[None]:
        with contextlib.ExitStack() as stack:
            for each in objects:
                self.api.create(each)
                stack.callback(self.api.delete, each["kind"], each["metadata"]["name"], propagationPolicy="Background")
            yield

    @contextlib.contextmanager
    def afterwards(self, command: str) -> Iterator[None]:
        try:
            yield
        finally:
            self.ctl(command)

    def shell(self, app: str, script: str, namespace: str = "default") -> str:
        name = self.wait_pods(f"app={app}", 1, namespace=namespace)[0]["metadata"]["name"]
        return self.kubectl("-n", namespace, "exec", name, "--", "sh", "-c", script).stdout.strip()

    def wait_page(self, host: str, text: str) -> None:
        self.eventually(lambda: self.shell("web", f"timeout 5 wget -qO- {host} || echo blocked"), text.__eq__, host)

    def wait_change(self, read: Callable[[], object]) -> None:
        before = read()
        wait_for(lambda: read() not in (before, None), 90, "the next scheduled run")

    def sample(self, *_: object) -> Json:
        found: Json = {}
        for number, pids in self.pids.items():  # first, because reading the whole store takes memory on node 1
            found.update(figures.of_node(self.cluster, number, *pids))
        with ControlClient(self.cluster.addresses[0], self.credentials()[1:]) as client:
            found.update(figures.of_store(client, self))
        return {"cpu": figures.cpu_seconds(), "figures": {name: round(value, 1) for name, value in found.items()}}

    def keys(self, name: str, _: int) -> None:
        index = put(self.endpoint(), f"/soak/{name}?ttl=120", name, 120)["node"]["modifiedIndex"]
        self.assertEqual(get(self.cluster.endpoint(4), f"/soak/{name}", 120, f"?wait=true&waitIndex={index}"), name)
        key = name.encode()
        expiring, revoked = (v3(self, "lease/grant", TTL=120)["ID"] for _ in range(2))
        watch = {"key": b64encode(key).decode(), "start_revision": put_v3(self, key, key * 50, lease=expiring)}
        with urlopen(f"{self.endpoint()}/v3/watch", json.dumps({"create_request": watch}).encode(), 120) as stream:
            self.assertTrue(any(watch["key"].encode() in line for line in stream))
        put_v3(self, b"revoked", key, lease=revoked)
        v3(self, "lease/revoke", ID=revoked)
        self.assertEqual(list(map(contents(self).get, (key, b"revoked"))), [key * 50, None])

    def objects(self, name: str, _: int) -> None:
        for kind in ("Widget", "ConfigMap"):
            with self.api.watch(kind, fieldSelector=f"metadata.name={name}") as watch:
                with self.created(manifest(kind, name, data={"text": name * 50})):
                    self.api.apply(manifest(kind, name, data={"more": name}))
                self.assertEqual([next(watch)["type"] for _ in range(3)], ["ADDED", "MODIFIED", "DELETED"])

    def audit(self, name: str, _: int) -> None:
        """Enough changes to fill their partition of the audit log in the first half of the run."""
        for number in range(60):
            self.api.apply(manifest("ConfigMap", "audited", data={name: str(number)}))
        self.assertEqual(self.api.get("ConfigMap", "audited")["data"], {name: "59"})

    def pods(self, name: str, _: int) -> None:
        main = container(script=f"echo {name}; {IDLE}", volumeMounts=[{"name": "kept", "mountPath": "/kept"}],
                         readinessProbe={"exec": {"command": ["cat", "/kept/key"]}, "timeoutSeconds": 60,
                                         "periodSeconds": 20})
        self.api.apply(workload("Deployment", "churn", main, replicas=4, strategy={"rollingUpdate": {"maxSurge": 4}},
                                pod_spec={"volumes": [{"name": "kept", "secret": {"secretName": "kept"}}]}))
        for each in self.wait_pods("app=churn", 4, lambda each: is_ready(each) and f"{name};" in str(each["spec"])):
            wait_for(lambda: self.api.logs(each["metadata"]["name"]) == f"{name}\n", 30, "the pod's log")

    def job(self, name: str, _: int) -> None:
        with self.created(workload("Job", name, container(script="seq 200"), completions=2)):
            self.wait_object("Job", name, lambda each: each["status"]["succeeded"] == 2)

    def cron_job(self, *_: object) -> None:
        path = "/apis/batch/v1/namespaces/default/cronjobs/cron"
        self.wait_change(lambda: self.api.call("GET", path)["status"].get("lastSuccessfulTime"))

    def crash_loop(self, name: str, _: int) -> None:
        with self.created(pod(name, container(script="exit 1"))):
            self.wait_object("Pod", name, lambda each: each["status"]["containerStatuses"][0]["restartCount"] >= 2)

    def network(self, name: str, _: int) -> None:
        with self.created(pod(name, container(script=HTTPD), labels={"app": name}), service(name, type="LoadBalancer")):
            self.wait_ready(name)
            self.wait_page(name, name)
            self.wait_object("Service", name, lambda each: each["status"]["loadBalancer"]["ingress"])
            address = self.wait_row("address list", owner=f"service/default/{name}")["address"]
            wait_for(lambda: any(f"-- {address}\n" in Path(f"/proc/{agent}/net/fib_trie").read_text()
                                 for agent, _ in self.pids.values()), 60, "a node has the floating address")
            with self.created(manifest("NetworkPolicy", name, spec={"podSelector": {"matchLabels": {"app": name}}})):
                self.wait_page(name, "blocked")
            self.wait_page(address, name)

    def trash(self, name: str, _: int) -> None:
        """The trash keeps seven days, so it is emptied by command, with what the other activities have deleted."""
        with self.volumes, contextlib.ExitStack() as stack:
            stack.callback(self.wait_gone, "Namespace", name)
            stack.enter_context(self.created(manifest("Namespace", name)))
            for each in with_claim("notes", name):
                self.api.create(each)
            self.shell("notes", f"echo {name} >/data/note", name)
            self.api.delete("Namespace", name)
            self.wait_gone("Namespace", name)
            self.ctl(f"trash restore {name}")
            self.assertEqual(self.shell("notes", "cat /data/note", name), name)
        self.eventually(lambda: self.ctl("trash list --json"), lambda text: '"deleting"' not in text, "the deletion")
        self.ctl("trash empty --all --yes")

    def volume_move(self, name: str, _: int) -> None:
        def node() -> int:
            return int(self.wait_pods("app=ledger", 1)[0]["spec"]["nodeName"][-1])
        target = node() % self.cluster.count + 1
        self.shell("ledger", f"echo {name} >/data/note")
        self.ctl(f"volume move default/ledger --to node-{target}")
        self.assertEqual((node(), self.shell("ledger", "cat /data/note")), (target, name))

    def backup(self, _: str, number: int) -> None:
        with self.volumes:
            self.ctl("backup create")
        self.eventually(lambda: self.ctl("backup list --json"),
                        lambda text: text.count('"complete"') == min(number + 1, KEPT_BACKUPS), "the retention")

    def key_rotation(self, *_: object) -> None:
        self.ctl("encryption rotate")
        self.assertEqual(self.api.get("Secret", "kept")["data"], {"key": "c29haw=="})

    def https(self, _: str, number: int) -> None:
        name = f"site-{number % 5}"  # the attempts for a name are remembered for 14 days
        host, trust = f"{name}.test", ssl.create_default_context(cadata=self.ctl("certificate ca"))
        path = self.ingress(name, site(host, "web"), tls=[{"hosts": [host], "secretName": name}])
        try:
            self.assertEqual(self.responds(200, host, tls=trust).text, "web\n")
            first = self.api.get("Secret", name)["data"]
            self.ctl(f"certificate renew {name}")
            self.wait_object("Secret", name, lambda each: each["data"] != first)
        finally:
            self.api.call("DELETE", path)
            self.api.request("DELETE", f"/api/v1/namespaces/default/secrets/{name}")

    def alert(self, name: str, _: int) -> None:
        def wait_notification(status: str) -> None:
            wait_for(lambda: any(f"{name}." in key and each == status
                                 for key, each in self.hooks.changes("/hook", "unit.failed")), 90, status)
        self.ctl("unit submit", self.file(f"{name}.service", "[Service]\nExecStart=/bin/false\n"))
        with self.afterwards(f"unit destroy {name}.service"):
            self.ctl(f"unit start --no-wait {name}.service")
            wait_notification("firing")
        wait_notification("resolved")

    def automation(self, name: str, _: int) -> None:
        self.ctl(f"automation create manual {self.script} --replace /soak/manual {name}")
        self.assertEqual(self.ctl("automation run manual"), f"{name}\n")
        self.wait_change(lambda: get(self.endpoint(), "/soak/timed"))

    def compose(self, name: str, _: int) -> None:
        app = {"image": IMAGE, "pull_policy": "never", "command": ["sh", "-c", IDLE], "environment": {"ROUND": name}}
        path = self.file("compose.yaml", json.dumps({"name": "shop", "services": {"app": app}}))
        self.ctl(f"compose up -f {path}")
        self.assertIn(f"ROUND={name}\n", self.ctl(f"compose exec -f {path} -T app env"))

    def fleet_timer(self, name: str, _: int) -> None:
        """The service's output must arrive through log forwarding."""
        self.syslog.messages.clear()
        self.ctl("unit submit", self.file(f"{name}.service", f"[Service]\nExecStart=/bin/echo {name} ran\n"), self.file(
            f"{name}.timer", f"[Timer]\nOnActiveSec=1\nAccuracySec=1\n[X-Fleet]\nMachineOf={name}.service\n"))
        with self.afterwards(f"unit destroy {name}.timer {name}.service"):
            self.ctl(f"unit load --wait 300 {name}.service")
            self.ctl(f"unit start --wait 300 {name}.timer")
            self.syslog.wait(f"{name} ran$".encode())

    def containers(self, name: str, number: int) -> None:
        run = f"container run --node node-{number % self.cluster.count + 1} --pull never"
        self.assertEqual(self.ctl(f"{run} --rm {IMAGE} echo {name}"), f"{name}\n")
        with self.afterwards(f"container rm --force {name}"):
            self.ctl(f"{run} -d --name {name} -h {name} -p {20000 + number}:8080 {IMAGE} sh -c", HTTPD)
            self.assertEqual(self.ctl(f"container exec {name} hostname"), f"{name}\n")

    def metrics(self, *_: object) -> None:
        files = f"{self.cluster.dir}/prometheus/quarterdeck"
        context = ssl.create_default_context(cafile=f"{files}-ca.crt")
        context.check_hostname = False
        context.load_cert_chain(f"{files}.crt", f"{files}.key")
        for address in self.cluster.addresses:
            self.assertIn("quarterdeck_", call(f"https://{address}:7445", "GET", "/metrics", 120, context)[1])
        self.assertTrue(self.cluster.items("events") and self.cluster.items("audit"))
