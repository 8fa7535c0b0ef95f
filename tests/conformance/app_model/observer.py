# SPDX-License-Identifier: GPL-3.0-or-later
"""Observes one application from outside: its objects, the files in its pods, the nodes' disks and its site."""
import base64
import contextlib
import dataclasses
import http.client
import json
import re
import ssl
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from kube_case import ApiError, Response, is_ready
from project import PASSWORD, TOKEN, Project, role_of
from qdtest import wait_for

RUNNING, STOPPED, PARTLY_STOPPED, ABSENT = "running", "stopped", "partly stopped", "absent"
OPEN, LOCKED, UNSERVED = "open", "locked", "unserved"
MAX_SEARCHED_BYTES = 256 << 10
VISIT_SECONDS = 2  # the ingress holds a request while its service has no pod
# A claim's history of uploads keeps replaced files in Base64. Tokens begin with "<file-".
ENCODED_FILE = re.compile(r"PGZpbGUt[\w+/]+=*")


class Unsettled(Exception):
    """The application is changing, or the cluster has not responded. The observation can be repeated."""


@dataclasses.dataclass
class Snapshot:
    replicas: dict[str, int] = dataclasses.field(default_factory=dict)  # by service
    version: str = ""
    pods: set[str] = dataclasses.field(default_factory=set)
    claims: set[str] = dataclasses.field(default_factory=set)
    parts: set[str] = dataclasses.field(default_factory=set)  # Services, and the Secrets with variables
    hosts: dict[str, str] = dataclasses.field(default_factory=dict)  # OPEN, LOCKED or UNSERVED; only those with routes
    # Read in the containers, so only for the services that run:
    rows: dict[str, list[str]] = dataclasses.field(default_factory=dict)  # tokens, by role
    files: dict[str, str] = dataclasses.field(default_factory=dict)  # as Project.files
    db_log: list[list[str]] = dataclasses.field(default_factory=list)  # the words of each line
    # As qdctl reports them:
    shown: dict = dataclasses.field(default_factory=dict)
    tasks: dict[str, list[str]] = dataclasses.field(default_factory=dict)  # the services of each
    timeline: list[dict] = dataclasses.field(default_factory=list)
    deleted: list[dict] = dataclasses.field(default_factory=list)  # newest first

    @property
    def state(self) -> str:
        if not self.replicas:
            return ABSENT
        if all(self.replicas.values()):
            return RUNNING
        return PARTLY_STOPPED if any(self.replicas.values()) else STOPPED

    @property
    def shape(self) -> tuple[str, ...]:
        return *sorted(self.replicas), self.version

    @property
    def settings(self) -> list[str]:
        return [each["id"] for each in self.shown.get("settings", [])]

    @property
    def commit(self) -> str:
        return (self.shown.get("git") or {}).get("commit") or ""

    def service(self, role: str) -> str:
        return next((name for name in sorted(self.replicas) if role_of(name) == role), role)

    def __str__(self) -> str:
        newest = {role: tokens[-1:] for role, tokens in self.rows.items()}
        return (f"{self.state} {self.replicas} {self.version}, claims {sorted(self.claims)}, hosts {self.hosts}, "
                f"last rows {newest}, tasks {self.tasks}, settings {self.settings}")


class Observer:
    """Belongs to one thread. `case` is the test case that owns the cluster."""

    def __init__(self, case: Any, project: Project) -> None:
        self.case, self.api = case, case.client()
        self.name, self.key = project.name, f"{project.name}/{project.name}"
        self.hosts = (project.declared_host, project.added_host)
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self.tls.check_hostname, self.tls.verify_mode = False, ssl.CERT_NONE  # certificates have their own suites

    def qdctl(self, *words: str) -> str:
        run = self.case.cluster.ctl(*words, check=False)
        if run.returncode != 0:
            raise Unsettled(f"qdctl {' '.join(words)}: {run.stderr.strip()}")
        return run.stdout

    def items(self, *words: str) -> list[dict]:
        return json.loads(self.qdctl(*words, "--json"))["items"]

    def shell(self, service: str, script: str) -> str:
        return self.qdctl("app", "exec", self.key, "-s", service, "--", "sh", "-c", script)

    def get(self, path: str) -> list[dict]:
        try:
            return self.api.call("GET", path)["items"]
        except (ApiError, OSError) as error:
            if getattr(error, "code", 0) == 404:
                return []
            raise Unsettled(str(error)) from None

    def objects(self, group: str, plural: str) -> list[dict]:
        return self.get(f"{group}/namespaces/{self.name}/{plural}")

    def orders(self) -> list[dict]:
        return self.get(f"/quarterdeck-deployments/v1/{self.key}")

    def pods(self) -> list[dict]:
        """Those of the services, without the pods that transfer files."""
        return [pod for pod in self.objects("/api/v1", "pods")
                if any(owner["kind"] == "ReplicaSet" for owner in pod["metadata"].get("ownerReferences", []))]

    def activity(self) -> object:
        """A value that changes as soon as the cluster has accepted or begun a command."""
        workloads = self.objects("/apis/apps/v1", "deployments") + self.pods()
        return ([each["finishedMs"] for each in self.orders()],
                [[each["metadata"].get(key) for key in ("uid", "generation", "deletionTimestamp")]
                 for each in workloads])

    def visit(self, host: str) -> tuple[str, list[str]]:
        """The response to a visitor without a password, and the rows that it contains."""
        try:
            with contextlib.closing(self.case.connect(host, tls=self.tls)) as client:
                client.request("GET", "/rows")
                client.sock.settimeout(VISIT_SECONDS)
                response = Response(client.getresponse())
        except (OSError, http.client.HTTPException):
            return UNSERVED, []
        if response.code in (401, 429):
            return LOCKED, []
        return (OPEN, TOKEN.findall(response.text)) if response.code == 200 else (UNSERVED, [])

    def snapshot(self) -> Snapshot:
        """Raises Unsettled unless the application is at rest."""
        activity = self.activity()
        seen = Snapshot()
        self.read_objects(seen)
        self.read_site(seen)
        self.read_containers(seen)

        if seen.replicas:
            seen.shown = json.loads(self.qdctl("app", "show", self.key, "--json"))
            seen.tasks = {each["task"]: each["services"] for each in self.items("app", "tasks", self.key)}
        listed = self.case.cluster.ctl("app", "timeline", self.key, "--json", check=False)  # fails if nothing is left
        seen.timeline = json.loads(listed.stdout)["items"] if listed.returncode == 0 else []
        seen.deleted = sorted(self.items("app", "deleted", "-n", self.name), key=lambda each: -each["deleted"])

        if self.activity() != activity:
            raise Unsettled("it has changed during the observation")
        return seen

    def read_objects(self, seen: Snapshot) -> None:
        if any(not each["finishedMs"] for each in self.orders()):
            raise Unsettled("a deployment is in flight")
        if any("-load-" in each["metadata"]["name"] for each in self.objects("/api/v1", "pods")):
            raise Unsettled("a load is in flight")
        deployments, pods = self.objects("/apis/apps/v1", "deployments"), self.pods()
        claims = self.objects("/api/v1", "persistentvolumeclaims")
        for each in deployments + pods + claims:
            if "deletionTimestamp" in each["metadata"]:
                raise Unsettled(f"{each['metadata']['name']} is being deleted")

        for each in deployments:
            name, replicas, status = each["metadata"]["name"], each["spec"]["replicas"], each.get("status", {})
            is_current = status.get("observedGeneration") == each["metadata"]["generation"]
            if not is_current or status.get("updatedReplicas", 0) != replicas:
                raise Unsettled(f"{name} is not rolled out: {status}")
            seen.replicas[name] = replicas
        if len(pods) != sum(seen.replicas.values()) or not all(map(is_ready, pods)):
            raise Unsettled(f"the ready pods do not match {seen.replicas}: "
                            f"{ {pod['metadata']['name']: is_ready(pod) for pod in pods} }")

        seen.version = "".join(re.findall(r"version=([\w-]+)", json.dumps([each["spec"] for each in deployments])))
        seen.pods = {pod["metadata"]["name"] for pod in pods}
        seen.claims = {claim["metadata"]["name"] for claim in claims}
        secrets = [each for each in self.objects("/api/v1", "secrets") if each["metadata"]["name"].endswith("-env")]
        seen.parts = {each["metadata"]["name"] for each in self.objects("/api/v1", "services") + secrets}

    def read_site(self, seen: Snapshot) -> None:
        """The Ingress objects only indicate whether the proxy has caught up. The rules use its responses."""
        ingresses = [json.dumps([each["metadata"].get("annotations"), each["spec"]])
                     for each in self.objects("/apis/networking.k8s.io/v1", "ingresses")]
        for host in self.hosts:
            routes = [text for text in ingresses if f'"{host}"' in text]
            if any("auth-secret" in text for text in routes):
                expected = LOCKED
            else:
                expected = OPEN if routes and seen.replicas.get(seen.service("web")) else UNSERVED
            response, _ = self.visit(host)
            if response != expected:
                raise Unsettled(f"{host} is {response}, but its routes make it {expected}")
            if routes:
                seen.hosts[host] = response

    def read_containers(self, seen: Snapshot) -> None:
        db, web = seen.service("db"), seen.service("web")
        if seen.replicas.get(db):
            log = self.shell(db, "cat /db/log")
            seen.db_log = [line.split() for line in log.splitlines()]
            seen.rows["db"] = TOKEN.findall(log)
        if seen.replicas.get(web):
            seen.rows["web"] = []
            for line in self.shell(web, "grep -r '^<' /data /media; true").splitlines():
                path, token = line.split(":", 1)
                if path == "/data/rows":
                    seen.rows["web"].append(token)
                else:
                    seen.files[path] = token

    def write_row(self, service: str, token: str) -> None:
        scripts = {"db": f"echo row '{token}' ${PASSWORD} >>/db/log", "web": f"echo '{token}' >>/data/rows"}
        words = ("app", "exec", self.key, "-s", service, "--", "sh", "-c", scripts[role_of(service)])
        wait_for(lambda: self.case.cluster.ctl(*words, check=False).returncode == 0, 15, f"{service} writes a row")

    def listed_directories(self) -> Iterator[Path]:
        """The volumes, fenced copies and trash items of this application that a command lists."""
        locations = []
        for volume in self.items("volume", "list"):
            if volume["claim"].startswith(self.name + "/"):
                locations += [f"{volume['nodeName']}:{volume['directory']}", *volume["fenced"]]
        for entry in self.items("trash", "list"):
            if entry["name"].split("/")[0] == self.name:
                locations += entry["directories"]
        for node, directory in (each.split(":", 1) for each in locations):
            yield Path(self.case.cluster.dir, node, "state", directory)

    def reachable_tokens(self) -> set[str]:
        tokens = set()
        try:
            for directory in self.listed_directories():
                for path in directory.rglob("*"):
                    if path.is_file() and path.stat().st_size <= MAX_SEARCHED_BYTES:
                        text = path.read_text(errors="replace")
                        text += "".join(base64.b64decode(each).decode() for each in ENCODED_FILE.findall(text))
                        tokens.update(TOKEN.findall(text))
        except FileNotFoundError as error:
            raise Unsettled(str(error)) from None
        return tokens
