# SPDX-License-Identifier: GPL-3.0-or-later
"""Gives a deployed application the stored form that it has in a cluster of 0.5 without any of the optional rules."""
import base64
import hashlib
import json
import zlib

from kube_case import KubeCase

LACKED = tuple(f"quarterdeck/{name}" for name in
               ("docker-defaults", "docker-host", "compose-settings", "strict-settings", "handover",
                "internal-networks"))


def make_earlier(case: KubeCase, ns: str, name: str) -> None:
    """Changes its newest revision and the metadata of its objects, so no pod restarts."""
    secret = max(case.api.list("Secret", ns, labelSelector=f"owner=quarterdeck,name={name}"),
                 key=lambda each: int(each["metadata"]["labels"]["version"]))
    revision = json.loads(zlib.decompress(base64.b64decode(secret["data"]["release"])))
    definition = revision["input"]["definition"]

    for each in revision["objects"]:
        kind, metadata = each["kind"], each["metadata"]
        if kind == "NetworkPolicy":
            case.api.delete(kind, metadata["name"], ns)
        elif marks := {key: None for key in LACKED if metadata.get("annotations", {}).pop(key, None)}:
            case.api.patch(kind, metadata["name"], {"metadata": {"annotations": marks}}, ns)
    revision["objects"] = [each for each in revision["objects"] if each["kind"] != "NetworkPolicy"]
    for packed in definition["objects"]:
        for key in LACKED:
            packed["own"]["metadata"].get("annotations", {}).pop(key, None)

    text = "".join(json.dumps(each, sort_keys=True, separators=(",", ":"), ensure_ascii=False)
                   for each in revision["objects"])
    definition["digest"] = hashlib.sha256(text.encode()).hexdigest()
    release = base64.b64encode(zlib.compress(json.dumps(revision).encode())).decode()
    case.api.patch("Secret", secret["metadata"]["name"], {"data": {"release": release}}, ns)
