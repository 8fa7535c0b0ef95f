# SPDX-License-Identifier: GPL-3.0-or-later
"""What a user of the previous release has: an application from each source, settings, a backup and the trash."""
import json
import shlex
import subprocess
from email.parser import BytesParser
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import internet
import sample_images
from automation_case import WebRequest, WebServer
from host_cluster import HostCluster, eventually
from qdtest import SOURCE
from real_kubernetes import TOOLS
from stock_host import GATEWAY, Host
from workstation import Workstation

PACKAGES = ("git", "haproxy", "restic")
# No earlier release's console is built, so the form's revision is a recorded one. It runs this image and program.
FORM_REVISION = f"{SOURCE}/tests/compatibility/form-revision-d7ef3b7e.json"
IMAGE = "nginx:1.27"
SERVER = """#!/bin/sh
[ ! -d /data ] || [ -e /data/birth ] || cat /proc/sys/kernel/random/uuid >/data/birth
mkdir -p /www
echo $WORD $KEY $(cat /config /upload/note /data/birth 2>/dev/null) >/www/index.html
trap exit TERM
httpd -f -h /www & wait
"""
# By application: its URL, and how its page begins. The rest identifies the volume.
SITES = {
    "site": ("https://site.test", "form sesame"),
    "blog": ("http://blog.test:8081", "changed from-env-file mounted uploaded"),
    "pasted": ("https://pasted.test", "pasted typed"),
    "followed": ("http://followed.test:8082", "first from-secret"),
    "plain": ("http://plain.test:8083", "manifests"),
    "chart": ("http://chart.test:8084", "from-values"),
}
LISTS = ("trash list", "automation list", "alert receiver list", "access users", "backup list", "certificate list")
MEASURED_FIELDS = ("lastSent", "bytes")
KINDS = "namespaces,deployments,statefulsets,services,ingresses,persistentvolumeclaims,secrets,configmaps"
CURL_RESET_STATUSES = (55, 56)  # while sending; while receiving


class AddressMoved(AssertionError):
    """A connection was reset, and its floating address has moved to another node since the visit began."""


def neighbours() -> dict[str, str]:
    """The MAC addresses in the ARP cache, by IP address."""
    rows = (line.split() for line in Path("/proc/net/arp").read_text().splitlines()[1:])
    return {row[0]: row[3] for row in rows if row[3] != "00:00:00:00:00:00"}


def project(word: str, **fields: object) -> dict[str, Any]:
    web = {"image": IMAGE, "restart": "always", "environment": {"WORD": word, "KEY": "${KEY:-}"}, **fields}
    return {"services": {"web": web}, **({"volumes": {"data": {}}} if "volumes" in fields else {})}


def manifests(name: str, word: str, port: int) -> list[dict[str, Any]]:
    labels = {"app": name}
    container = {"name": "web", "image": IMAGE, "env": [{"name": "WORD", "value": word}]}
    return [{"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name}, "spec": {
                "selector": {"matchLabels": labels},
                "template": {"metadata": {"labels": labels}, "spec": {"containers": [container]}}}},
            {"apiVersion": "v1", "kind": "Service", "metadata": {"name": name}, "spec": {
                "type": "LoadBalancer", "selector": labels, "ports": [{"port": port, "targetPort": 80}]}}]


class Resident(Workstation):
    """Has the release's qdctl until upgrade_client(). The nodes need PACKAGES, and a shared /mnt/backup."""
    IMAGE_FILES = {"/bin/nginx": SERVER}

    def __init__(self, cluster: HostCluster, release: Path) -> None:
        super().__init__(cluster.site)
        self.sites = dict(SITES)
        self._lists = [*LISTS, *(f"app history {name}" for name in SITES)]
        self._cluster = cluster
        self._current_path = f"{TOOLS}:{self.environment['PATH']}"
        self.environment["PATH"] = f"{release}/bin:{self._current_path}"
        self._floating_addresses: dict[int | None, str] = {}  # by published port
        self._web = WebServer(GATEWAY)
        self._web.routes["followed"] = self._serve_git

    def upgrade_client(self) -> None:
        self.environment["PATH"] = self._current_path

    def _serve_git(self, request: WebRequest) -> tuple[dict[str, str], bytes]:
        path, _, query = request.path.partition("?")
        variables = {"GIT_PROJECT_ROOT": str(self.home), "GIT_HTTP_EXPORT_ALL": "1", "PATH_INFO": path,
                     "QUERY_STRING": query, "REQUEST_METHOD": request.command,
                     "CONTENT_TYPE": request.headers.get("Content-Type", "")}
        output = subprocess.check_output(["git", "http-backend"], input=request.body, env=self.environment | variables)
        head, _, body = output.partition(b"\r\n\r\n")
        return dict(BytesParser().parsebytes(head)), body

    def _write(self, name: str, content: object) -> None:
        (self.home / name).parent.mkdir(parents=True, exist_ok=True)
        (self.home / name).write_text(content if isinstance(content, str) else json.dumps(content))

    def _call(self, function: str, **request: object) -> None:
        self.run("qdctl run --allow-read=. -e " + shlex.quote(f"cluster.{function}({json.dumps(request)})"))

    def _commit(self, word: str) -> None:
        self._write("followed/compose.yaml", project(word, ports=["8082:80"]))
        self.run("cd followed && git init -q && git add . && "
                 "git -c user.name=Ann -c user.email=ann@example.org commit --allow-empty -qm Change")

    def push(self, word: str) -> None:
        self._commit(word)
        self.run("qdctl app trigger followed git")

    def deploy_sources(self, **settings: object) -> None:
        """`settings` are for the pasted text, which is also what a catalogue yields."""
        self.run("cd blog && qdctl compose up")
        self._call("compose.up", name="pasted", compose=json.dumps(project("pasted")), variables={"KEY": "typed"},
                   **settings)
        self._call("apps.deploy", name="plain", objects=manifests("plain", "manifests", 8083))
        self._call("helm.upgrade", name="chart", chart="./chart", values={"word": "from-values"})

    def move_in(self) -> None:
        first = self._cluster.first
        internet.push(self._cluster.site, sample_images.image(IMAGE, self.IMAGE_FILES, {"Cmd": ["nginx"]}), IMAGE)
        token = first.output("quarterdeckd token --kind console --role admin 2>/dev/null")
        self.run(f"qdctl pair {token} --address {first.address} && mkdir .kube && qdctl kubeconfig >.kube/config")
        for command in ("ingress enable", "certificate issuer cluster",
                        "backup target /mnt/backup --password-file password",
                        f"alert receiver set team webhook --url {self._web.url}/alerts --repeat 2h"):
            self.run(f"qdctl {command}")
        self._deploy_applications()
        self.run("qdctl access invite bob --role operator --namespace blog >bob.yaml && qdctl certificate ca >ca.pem")
        self.run("qdctl app backup blog")
        self._fill_trash()
        # With an address pool, a published port is not at the nodes' addresses. Its address must last.
        for service in self._objects("services").values():
            for address in service.get("status", {}).get("loadBalancer", {}).get("ingress", []):
                self._floating_addresses[service["spec"]["ports"][0]["port"]] = address["ip"]

    def _deploy_applications(self) -> None:
        volumes = ["data:/data", "./config:/config:ro", "./upload:/upload"]
        files = {"blog/compose.yaml": project("original", ports=["8081:80"], volumes=volumes),
                 "blog/.env": "KEY=from-env-file", "blog/config": "mounted\n", "blog/upload/note": "uploaded\n",
                 "chart/Chart.yaml": {"apiVersion": "v2", "name": "chart", "version": "1.0.0"},
                 **{f"chart/templates/{each['kind']}.yaml": each
                    for each in manifests("chart", "{{ .Values.word }}", 8084)}}
        for name, content in files.items():
            self._write(name, content)
        self._commit("first")
        self.run("kubectl create namespace followed && "
                 "kubectl --namespace followed create secret generic git --from-literal KEY=from-secret")
        self.run(f"qdctl app follow followed/followed {self._web.url}/followed --secret git --schedule yearly")
        self.run(f"kubectl create namespace shop && kubectl create --filename {FORM_REVISION}")
        self.run("qdctl app rollback shop/site 1 && qdctl app env site WORD=form")
        self.deploy_sources(domains=[{"domain": "pasted.test", "service": "web:80"}])
        self.run("qdctl app env blog WORD=changed && qdctl app scale pasted 2")

    def _fill_trash(self) -> None:
        self._write("removed/compose.yaml", project("removed", volumes=["data:/data"]))
        self.run("cd removed && qdctl compose up && qdctl app exec removed -- sh -c 'echo kept >/data/note'")
        self.run("qdctl app remove removed --data all --yes")
        self.run("kubectl create namespace gone && kubectl --namespace gone create secret generic key "
                 "--from-literal key=kept && kubectl delete namespace gone")

    def check_trash_restores(self) -> None:
        self.run("qdctl app undelete removed && qdctl trash restore gone")
        eventually(lambda: self.run("qdctl app exec removed -- grep kept /data/note"), 60, "the data is back")
        self.run("kubectl --namespace gone get secret key --output jsonpath={.data.key} | base64 --decode | grep kept")

    def pages(self, host: Host) -> dict[str, str]:
        """Each application's page, through that node or at its floating address."""
        urls = [url for url, _ in self.sites.values()]
        command = ["curl", "-fsS", "--fail-early", "--max-time", "30", "--cacert", "ca.pem"]
        for port, address in self._floating_addresses.items():
            command += ["--connect-to", f":{port}:{address}:"]
        command += ["--connect-to", f"::{host.address}:", *urls]
        before = neighbours()
        result = subprocess.run(command, cwd=self.home, env=self.environment, capture_output=True, text=True)
        pages = result.stdout.splitlines()
        failure = f"{host.name}, after {result.stdout!r}: {result.stderr}"
        if result.returncode in CURL_RESET_STATUSES and len(pages) < len(urls):
            floating = self._floating_addresses.get(urlsplit(urls[len(pages)]).port)
            if floating in before and neighbours().get(floating) not in (None, before[floating]):
                raise AddressMoved(f"{floating} has moved: {failure}")
        assert result.returncode == 0, failure
        return dict(zip(self.sites, pages, strict=True))

    def _objects(self, kinds: str) -> dict[str, Any]:
        items = json.loads(self.run(f"kubectl get {kinds} --all-namespaces --output json 2>/dev/null"))["items"]
        return {"{kind}/{metadata[name]}/{metadata[uid]}".format(**item): item for item in items}

    def containers(self) -> dict[str, object]:
        return {name: [(each["containerID"], each["restartCount"], each["state"])
                       for each in pod["status"]["containerStatuses"]]
                for name, pod in self._objects("pods").items() if "deletionTimestamp" not in pod["metadata"]}

    def settings(self) -> dict[str, object]:
        """A later release may add keys."""
        found = {}
        for name, item in self._objects(KINDS).items():
            found[name] = item.get("spec", item.get("data"))
            if name.startswith("Namespace/kube-system/"):  # the migration replaces its annotations
                continue
            found |= {f"{name}: {part}: {key}": value
                      for part in ("labels", "annotations") for key, value in item["metadata"].get(part, {}).items()}
        for command in self._lists:
            rows = self.items(command)
            assert rows, f"qdctl {command} lists nothing"
            found |= {f"{command}: {number}: {key}": value
                      for number, row in enumerate(rows) for key, value in row.items() if key not in MEASURED_FIELDS}
        return found
