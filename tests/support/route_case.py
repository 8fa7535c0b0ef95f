# SPDX-License-Identifier: GPL-3.0-or-later
"""The base of the suites for the options of routes."""
import http.server
import json
import threading

from ingress_case import IngressCase
from kube_case import manifest

NGINX = "nginx.ingress.kubernetes.io/"


class Mirror(http.server.BaseHTTPRequestHandler):
    """Responds with the path, the headers and the size of the body that it has received."""
    protocol_version = "HTTP/1.1"

    def decide(self) -> tuple[int, list[tuple[str, str]]]:
        return 500 if self.path == "/broken" else 200, []

    def do_GET(self) -> None:
        size = len(self.rfile.read(int(self.headers.get("Content-Length", 0))))
        while self.headers["Transfer-Encoding"]:
            if not (line := self.rfile.readline()):
                return  # aborted
            size += len(self.rfile.read(int(line, 16) + 2)) - 2
            if int(line, 16) == 0:
                break
        seen = {name.lower(): ",".join(self.headers.get_all(name, [])) for name in self.headers}
        body = json.dumps({"path": self.path, "size": size, **seen}).encode()
        status, headers = self.decide()
        self.send_response(status)
        for name, value in (*headers, ("Content-Type", "application/json"), ("Content-Length", str(len(body)))):
            self.send_header(name, value)
        self.send_header("Connection", "close")
        self.end_headers()
        self.wfile.write(body)

    do_POST = do_GET

    def log_message(self, *_: object, **__: object) -> None:
        pass


class RouteCase(IngressCase):
    """The ingress runs, and the Service "one" leads to a Mirror."""
    NETWORK = "own"

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.serve("one", 9001, Mirror)
        cls.cluster.ctl("ingress", "enable")

    @classmethod
    def serve(cls, name: str, port: int, handler: type[Mirror], namespace: str = "default") -> None:
        server = http.server.ThreadingHTTPServer((cls.ips[0], port), handler, bind_and_activate=False)
        server.socket.close()
        server.socket = cls.space.socket()
        server.socket.bind(server.server_address)
        server.socket.listen(64)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        cls.expose(name, port, namespace)

    @classmethod
    def expose(cls, name: str, port: int, namespace: str = "default", ready: bool = True) -> None:
        cls.api.apply(manifest("Service", name, None, namespace, spec={"ports": [{"port": 80}]}))
        cls.api.apply(manifest("EndpointSlice", name, {"kubernetes.io/service-name": name}, namespace,
                               addressType="IPv4", ports=[{"name": "", "port": port}],
                               endpoints=[{"addresses": [cls.ips[0]], "conditions": {"ready": ready}}]))
