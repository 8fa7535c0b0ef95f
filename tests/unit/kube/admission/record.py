#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Records the Pod Security decisions of a new kube-apiserver in recorded.jsonl, which tst_pod_security replays.

Usage: PYTHONPATH=tests/support python3 tests/support/isolate.py python3 tests/unit/kube/admission/record.py

The first line has two tables: sets of namespace labels, and pieces of messages. The other lines refer to both by index.
A result is [labels, denial, warning, ...], and each message is a list of pieces.
"""
import copy
import json
import random
import re
import urllib.error
import urllib.request
from pathlib import Path
from typing import Any

from real_kubernetes import RealKubernetes

Json = dict[str, Any]
PREFIX = "pod-security.kubernetes.io/"
SYSCTLS = ["kernel.msgmax", "kernel.shm_rmid_forced", "net.ipv4.ip_local_port_range", "net.ipv4.tcp_syncookies",
           "net.ipv4.ping_group_range", "net.ipv4.ip_unprivileged_port_start", "net.ipv4.ip_local_reserved_ports",
           "net.ipv4.tcp_keepalive_time", "net.ipv4.tcp_fin_timeout", "net.ipv4.tcp_keepalive_intvl",
           "net.ipv4.tcp_keepalive_probes", "net.ipv4.tcp_rmem", "net.ipv4.tcp_wmem", "net.ipv4.tcp_notsent_lowat"]
# Both sides of every version in which a control changed.
VERSIONS = [f"v1.{minor}" for minor in (0, 7, 8, 18, 19, 21, 22, 23, 26, 27, 28, 29, 30, 31, 32, 33, 34, 99)]
STANDARDS: list[Json] = [{"enforce": "baseline"}, {"enforce": "restricted"}] + [
    {"enforce": level, "enforce-version": version} for level in ("baseline", "restricted") for version in VERSIONS]
MODES: list[Json] = [
    {}, {"warn": "baseline"}, {"audit": "restricted"}, {"enforce": "baseline", "warn": "restricted"},
    {"enforce": "restricted", "warn": "privileged"}, {"enforce": "restricted", "warn-version": "v1.18"},
    {"enforce": "privileged", "warn": "restricted", "warn-version": "v1.22"},
    {"enforce": "baseline", "enforce-version": "v1.18", "warn": "baseline"},
    {"enforce": "baseline", "enforce-version": "v1.18", "warn-version": "latest"}]
INVALID: list[Json] = [
    {"enforce": "Baseline"}, {"enforce": ""}, {"warn": "x", "audit": "y", "enforce-version": "z"},
    *({"audit-version": version} for version in ("1.30", "v1.030", "v1.-1", "v2.0", "v1.3.4", "v1." + "9" * 20))]
LABELS = STANDARDS + MODES + INVALID


def security(**settings: Any) -> Json:
    return {"securityContext": settings}


INHERITED = [
    security(runAsNonRoot=True), security(runAsNonRoot=False), security(runAsUser=0), security(runAsUser=7),
    *(security(**{profile: {"type": kind}}) for profile in ("seccompProfile", "appArmorProfile")
      for kind in ("Unconfined", "RuntimeDefault")),
    security(seccompProfile={"type": "Localhost", "localhostProfile": "p"}),
    *(security(seLinuxOptions=options) for options in (
        {"type": "spc_t"}, {"type": "container_t", "level": "s0"}, {"type": "container_engine_t"}, {"user": "u"},
        {"role": "r", "type": "x"}))]
OF_CONTAINER = INHERITED + [
    security(privileged=True, allowPrivilegeEscalation=True), security(privileged=False),
    security(allowPrivilegeEscalation=True), security(procMount="Default"),
    *(security(capabilities={"add": names}) for names in (
        ["NET_BIND_SERVICE"], ["SYS_TIME", "NET_RAW", "CHOWN"], ["ALL"], ["CAP_CHOWN", "kill"],
        "AUDIT_WRITE DAC_OVERRIDE FOWNER FSETID KILL MKNOD SETFCAP SETGID SETPCAP SETUID SYS_CHROOT".split())),
    security(capabilities={"drop": ["all"]}), {"ports": [{"containerPort": 80, "hostPort": 80}]},
    {"ports": [{"containerPort": port, "hostPort": port} for port in (9, 10)]},
    {"livenessProbe": {"httpGet": {"port": 1, "host": "b.test"}}}, {"readinessProbe": {"tcpSocket": {"port": 1}}},
    {"readinessProbe": {"tcpSocket": {"port": 1, "host": "a.test"}}},
    {"startupProbe": {"httpGet": {"port": 1, "host": "a.test"}}},
    *({"lifecycle": {hook: {"httpGet": {"port": 1, "host": "c.test"}}}} for hook in ("postStart", "preStop"))]
OF_SPEC = INHERITED + [
    {"hostNetwork": True}, {"hostPID": True}, {"hostIPC": True}, {"hostPID": False},
    {"hostNetwork": True, **security(windowsOptions={"hostProcess": True})},
    security(sysctls=[{"name": "vm.x", "value": "1"}]),
    {"volumes": [{"name": "h", "hostPath": {"path": "/x"}}]},
    {"volumes": [{"name": "e", "emptyDir": {}}, {"name": "s", "secret": {"secretName": "s"}}]},
    {"volumes": [{"name": "z", "nfs": {"server": "n.test", "path": "/"}},
                 *({"name": name, "hostPath": {"path": "/x"}} for name in "yx")]}]
ANNOTATIONS: list[Json] = [
    {"seccomp.security.alpha.kubernetes.io/pod": "unconfined"},
    {"seccomp.security.alpha.kubernetes.io/pod": "docker/default"},
    {"container.seccomp.security.alpha.kubernetes.io/c": "unconfined"},
    {"container.apparmor.security.beta.kubernetes.io/c": "unconfined"},
    {"container.apparmor.security.beta.kubernetes.io/c": "localhost/p"}]
COMPLIANT_SPEC = security(runAsNonRoot=True, seccompProfile={"type": "RuntimeDefault"})
COMPLIANT_CONTAINER = security(allowPrivilegeEscalation=False, capabilities={"drop": ["ALL"]})


def merged(*parts: Json) -> Json:
    result: Json = {}
    for part in parts:
        for key, value in part.items():
            result[key] = merged(result.get(key, {}), value) if isinstance(value, dict) else copy.deepcopy(value)
    return result


def pod(spec: Json, *containers: Json) -> Json:
    """The second container is a sidecar. Names are not in alphabetical order, since some lists are sorted."""
    result = merged(spec)
    for name, container in zip("cba", containers):
        sidecar = {"restartPolicy": "Always"} if name == "b" else {}
        result.setdefault("initContainers" if sidecar else "containers", []).append(
            merged({"name": name, "image": "i"}, sidecar, container))
    return {"spec": result}


def random_pod(rng: random.Random) -> Json:
    containers = [merged(*rng.sample(OF_CONTAINER + [COMPLIANT_CONTAINER] * 3, rng.randint(0, 3)))
                  for _ in range(rng.randint(1, 3))]
    return pod(merged(*rng.sample(OF_SPEC + [COMPLIANT_SPEC] * 3, rng.randint(0, 3))), *containers)


def prefixed(labels: Json) -> Json:
    return {PREFIX + key: value for key, value in labels.items()}


class Recorder(RealKubernetes):
    def __init__(self) -> None:
        super().__init__()
        self.pieces: dict[str, int] = {}
        self.lines: list[Json] = []

    def _run(self, program: str, *arguments: str) -> None:
        flags = ["--allow-privileged", "--disable-admission-plugins=ServiceAccount"]
        super()._run(program, *arguments, *(flags if program.endswith("kube-apiserver") else []))

    def create(self, path: str, body: Json) -> None:
        status, response = self.request("POST", path, body)
        assert status == 201, response

    def label(self, namespace: str, labels: Json, query: str = "") -> tuple[Json, list[str]]:
        metadata = {"name": namespace, "labels": prefixed(labels)}
        return self.send("PUT", f"/api/v1/namespaces/{namespace}{query}", {"metadata": metadata})

    def send(self, method: str, path: str, body: Json) -> tuple[Json, list[str]]:
        """Returns the response and its warnings."""
        kind = "application/strategic-merge-patch+json" if method == "PATCH" else "application/json"
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": kind}
        try:
            response = self._opener.open(
                urllib.request.Request(self.url + path, json.dumps(body).encode(), headers, method=method), timeout=60)
        except urllib.error.HTTPError as error:
            response = error
        with response:
            return json.load(response), [json.loads(text.removeprefix("299 - "))
                                         for text in response.headers.get_all("Warning", [])]

    def result(self, labels: Json, *messages: str) -> list[Any]:
        return [LABELS.index(labels), *([self.pieces.setdefault(piece, len(self.pieces))
                                         for piece in re.split(r'(?<=\), |": )', text) if piece] for text in messages)]

    def verdict(self, labels: Json, response: Json, warnings: list[str]) -> list[Any]:
        assert response.get("code", 403) == 403, response
        denial = response.get("message", "").partition(" is forbidden: ")[2]
        return self.result(labels, denial, *(text for text in warnings if "PodSecurity" in text))

    def record_creation(self, kind: str, template: Json, label_sets: list[Json]) -> None:
        """Skips an object that is invalid for another reason."""
        group, body = "api/v1", template
        if kind == "Deployment":
            labelled = merged(template, {"metadata": {"labels": {"a": "b"}}})
            group, body = "apis/apps/v1", {"spec": {"selector": {"matchLabels": {"a": "b"}}, "template": labelled}}
        elif kind == "CronJob":
            job = {"spec": {"template": merged(template, {"spec": {"restartPolicy": "Never"}})}}
            group, body = "apis/batch/v1", {"spec": {"schedule": "@daily", "jobTemplate": job}}
        results = []
        for labels in label_sets:
            path = f"/{group}/namespaces/n{LABELS.index(labels)}/{kind.lower()}s?dryRun=All"
            response, warnings = self.send("POST", path, merged(body, {"metadata": {"name": "x"}}))
            if response.get("code") == 422:
                print("Skipped:", response["message"][:160])
                return
            results.append(self.verdict(labels, response, warnings))
        self.lines.append({"object": {"kind": kind, **body}, "results": results})

    def record_creations(self, rng: random.Random) -> None:
        alone = [pod(merged(COMPLIANT_SPEC, part), COMPLIANT_CONTAINER) for part in OF_SPEC]
        alone += [pod(COMPLIANT_SPEC, merged(COMPLIANT_CONTAINER, part)) for part in OF_CONTAINER]
        alone += [pod({"hostUsers": False}, security(procMount="Unmasked", runAsUser=0)),
                  pod({"hostNetwork": True}, *[security(windowsOptions={"hostProcess": True})] * 2)]
        for template in alone:
            self.record_creation("Pod", template, STANDARDS[:2])
        settings = security(sysctls=[{"name": name, "value": "1"} for name in SYSCTLS], runAsUser=0,
                            seLinuxOptions={"type": "container_engine_t"}, seccompProfile={"type": "Unconfined"})
        versioned = pod({**settings, "volumes": [{"name": "h", "hostPath": {"path": "/x"}}]},
                        {**security(capabilities={"add": ["NET_RAW"]}),
                         "livenessProbe": {"tcpSocket": {"port": 1, "host": "a.test"}}})
        for kind in ("Pod", "Deployment", "CronJob"):
            self.record_creation(kind, versioned, (STANDARDS if kind == "Pod" else STANDARDS[:4]) + MODES)
            self.record_creation(kind, pod({}, {}), MODES)
        # In a pod, Kubernetes would also copy these annotations to fields.
        for annotations in [*ANNOTATIONS, merged(*ANNOTATIONS[2:4], ANNOTATIONS[0])]:
            template = {"metadata": {"annotations": annotations},
                        **pod({}, {}, security(appArmorProfile={"type": "Unconfined"}))}
            self.record_creation("Deployment", template, STANDARDS[:3])
        for index in range(170):
            self.record_creation("Pod" if index % 8 else "Deployment", random_pod(rng),
                                 [rng.choice(STANDARDS[:2]), rng.choice(STANDARDS[2:] + MODES)])

    def record_label_changes(self, rng: random.Random) -> None:
        self.create("/api/v1/namespaces", {"metadata": {"name": "old"}})
        templates = [pod({}, {})] * 3 + [pod({"hostPID": True}, {})] * 2 + [
            pod(COMPLIANT_SPEC, COMPLIANT_CONTAINER), *(pod({}, part) for part in rng.sample(OF_CONTAINER, 8))]
        pods = [{"metadata": {"name": f"p{20 - index}"}, **template} for index, template in enumerate(templates)]
        for each in pods:
            self.create("/api/v1/namespaces/old/pods", each)
        for before in MODES[:1] + STANDARDS[:2]:
            self.label("old", before)
            results = []
            for labels in STANDARDS[:3] + STANDARDS[-1:] + MODES[:4] + ([] if before else INVALID):
                response, warnings = self.label("old", labels, "?dryRun=All")
                causes = response.get("details", {}).get("causes", [])
                errors = "\n".join(f"{cause['field']}: {cause['message']}" for cause in causes)
                results.append(self.result(labels, errors, *warnings))
            self.lines.append({"labelsBefore": LABELS.index(before), "pods": pods, "results": results})
        previous = merged({"kind": "Pod"}, pods[3])
        changes: list[Json] = [{"metadata": {"labels": {"a": "b"}}}, {"spec": {"activeDeadlineSeconds": 5}},
                               {"metadata": {"annotations": ANNOTATIONS[0]}}, pod({}, {"image": "other"})]
        for change in changes:
            answer = self.send("PATCH", "/api/v1/namespaces/old/pods/p17?dryRun=All", change)
            self.lines.append({"object": merged(previous, change), "previous": previous,
                               "results": [self.verdict(STANDARDS[1], *answer)]})


def main() -> None:
    rng = random.Random(1)
    recorder = Recorder()
    with recorder:
        for index, labels in enumerate(STANDARDS + MODES):
            recorder.create("/api/v1/namespaces", {"metadata": {"name": f"n{index}", "labels": prefixed(labels)}})
        recorder.record_creations(rng)
        recorder.record_label_changes(rng)
    tables = {"labels": [prefixed(labels) for labels in LABELS], "pieces": list(recorder.pieces)}
    Path(__file__).with_name("recorded.jsonl").write_text(
        "".join(json.dumps(line, separators=(",", ":")) + "\n" for line in [tables, *recorder.lines]), encoding="utf-8")


if __name__ == "__main__":
    main()
