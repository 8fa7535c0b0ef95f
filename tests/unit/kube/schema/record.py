#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs scenarios.yaml against a new kube-apiserver and writes recorded.jsonl, which tst_kube_schema replays.

Usage: record.py URL CA_FILE TOKEN

The server needs --disable-admission-plugins=ServiceAccount,DefaultTolerationSeconds,Priority,TaintNodesByCondition.
"""
import base64
import json
import ssl
import sys
import urllib.error
import urllib.request
from pathlib import Path
from typing import Any

import yaml

HERE = Path(__file__).parent
TYPES = {"create": "json", "apply": "apply-patch+yaml", "json": "json-patch+json", "merge": "merge-patch+json",
         "strategic": "strategic-merge-patch+json"}


def send(method: str, path: str, headers: dict[str, str], body: Any = None) -> tuple[int, bytes]:
    url, authority, token = sys.argv[1:]
    request = urllib.request.Request(url + path, None if body is None else json.dumps(body).encode(),
                                     {"Authorization": "Bearer " + token, **headers}, method=method)
    try:
        with urllib.request.urlopen(request, context=ssl.create_default_context(cafile=authority)) as response:
            return response.status, response.read()
    except urllib.error.HTTPError as error:
        return error.code, error.read()


def record(path: str, step: dict[str, Any]) -> dict[str, Any]:
    operation = next(name for name in TYPES if name in step)
    body = step.pop(operation)
    collection, name = path.rsplit("/", 1)
    if operation in ("create", "apply"):
        listing = json.loads(send("GET", collection, {})[1])
        body = {**body, "apiVersion": listing["apiVersion"], "kind": listing["kind"].removesuffix("List"),
                "metadata": {**body.get("metadata", {}), "name": name}}
    step = {"manager": "test", **step, "path": path, "operation": operation, "body": body}
    query = "?fieldManager=" + step["manager"] + ("&force=true" if step.get("force") else "")
    target = collection if operation == "create" else path + ("/status" if step.get("status") else "")
    step["code"], response = send("POST" if operation == "create" else "PATCH", target + query,
                                  {"Content-Type": "application/" + TYPES[operation]}, body)
    step["response"] = json.loads(response)
    if operation == "create":
        encoded = send("GET", path, {"Accept": "application/vnd.kubernetes.protobuf"})[1]
        step["protobuf"] = base64.b64encode(encoded).decode()
    return step


def main() -> None:
    with (HERE / "recorded.jsonl").open("w") as out:
        for scenario in yaml.safe_load_all((HERE / "scenarios.yaml").read_text()):
            for step in scenario["steps"]:
                print(json.dumps(record(scenario["path"], step), separators=(",", ":")), file=out)


if __name__ == "__main__":
    main()
