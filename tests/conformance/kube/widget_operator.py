# SPDX-License-Identifier: GPL-3.0-or-later
"""An operator on Kubernetes' Python client, which kube_programs.py runs in pods. The leader gives each Widget a
ConfigMap, and every replica serves a validating webhook."""
import json
import os
import signal
import socket
import ssl
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from kubernetes import client, config, watch
from kubernetes.leaderelection import electionconfig, leaderelection
from kubernetes.leaderelection.resourcelock.configmaplock import ConfigMapLock

WIDGETS = ("example.com", "v1", "default", "widgets")


class Webhook(BaseHTTPRequestHandler):
    def do_POST(self):
        review = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        request = review.pop("request")
        review["response"] = {"uid": request["uid"], "allowed": request["object"]["spec"]["size"] < 10,
                              "status": {"message": "too large"}}
        body = json.dumps(review).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


def reconcile():
    custom = client.CustomObjectsApi()
    for event in watch.Watch().stream(custom.list_namespaced_custom_object, *WIDGETS):
        widget = event["object"]
        if "status" in widget:
            continue
        name = widget["metadata"]["name"]
        owner = {"apiVersion": widget["apiVersion"], "kind": "Widget", "name": name, "uid": widget["metadata"]["uid"]}
        client.CoreV1Api().create_namespaced_config_map(
            "default", {"metadata": {"name": name, "ownerReferences": [owner]}})
        status = {"leader": socket.gethostname(), "server": client.VersionApi().get_code().minor}
        custom.patch_namespaced_custom_object_status(*WIDGETS, name, {"status": status})


def main():
    signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
    config.load_incluster_config()
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain("/config/tls.crt", "/config/tls.key")
    server = ThreadingHTTPServer(("", 8080), Webhook)
    server.socket = context.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    leaderelection.LeaderElection(electionconfig.Config(
        ConfigMapLock("leader", "default", socket.gethostname()), lease_duration=10, renew_deadline=8, retry_period=1,
        onstarted_leading=reconcile, onstopped_leading=lambda: os._exit(1))).run()


if __name__ == "__main__":
    main()
