# SPDX-License-Identifier: GPL-3.0-or-later
"""A proxy in front of a registry that records requests, injects faults and can require tokens."""
import base64
import contextlib
import http.client
import http.server
import json
import os
import threading
import urllib.parse


class RegistryProxy(http.server.ThreadingHTTPServer):
    """`faults` maps a tag or digest to what its next GETs receive: a status, or "cut" for half of the body.
    The key "HEAD" stands for all HEAD requests.

    If `login` is "USER:PASSWORD", requests need a bearer token for it, as on Docker Hub.
    """

    class Handler(http.server.BaseHTTPRequestHandler):
        server: "RegistryProxy"

        def respond(self, status: int, headers: dict[str, str], body: bytes = b"", is_cut: bool = False) -> None:
            self.send_response(status)
            for name, value in {"Content-Length": str(len(body)), **headers}.items():
                self.send_header(name, value)
            self.end_headers()
            if self.command == "GET":
                with contextlib.suppress(OSError):
                    self.wfile.write(body[:len(body) // 2] if is_cut else body)

        def do_GET(self) -> None:
            proxy, url = self.server, urllib.parse.urlsplit(self.path)
            authorization = self.headers.get("Authorization", "")
            if url.path == "/token":
                is_known = authorization == "Basic " + base64.b64encode(proxy.login.encode()).decode()
                is_scoped = urllib.parse.parse_qs(url.query).get("scope", [""])[0].endswith(":pull")
                self.respond(200 if is_known else 401, {}, json.dumps({"token": f"scoped-{is_scoped}"}).encode())
                return
            if proxy.login and authorization != "Bearer scoped-True":
                self.respond(401, {"WWW-Authenticate": f'Bearer realm="http://{proxy.host}/token",service="test"'})
                return
            proxy.requests.append((self.command, url.path))
            if proxy.manifests_at and "/manifests/" in url.path:
                self.respond(307, {"Location": proxy.manifests_at + self.path})
                return
            faults = proxy.faults.get(os.path.basename(url.path) if self.command == "GET" else "HEAD")
            fault = faults.pop(0) if faults else None
            if isinstance(fault, int):
                self.respond(fault, {"Retry-After": proxy.retry_after}, proxy.fault_body)
                return
            with contextlib.closing(http.client.HTTPConnection(proxy.origin, timeout=60)) as origin:
                accepted = ",".join(self.headers.get_all("Accept", []))
                origin.request(self.command, self.path, headers={"Accept": accepted})
                response = origin.getresponse()
                self.respond(response.status, {**dict(response.getheaders()), "RateLimit-Limit": "100;w=21600"},
                             response.read(), fault == "cut")

        do_HEAD = do_GET

        def log_message(self, *_: object) -> None:
            pass

        def handle(self) -> None:
            if self.connection.recv(1, 2) != b"\x16":  # MSG_PEEK: clients try TLS first
                super().handle()

    def __init__(self, origin: str) -> None:
        super().__init__(("127.0.0.1", 0), self.Handler)
        self.origin = origin
        self.host = f"127.0.0.1:{self.server_address[1]}"
        self.login = ""
        self.manifests_at = ""  # the origin to which it redirects requests for manifests
        self.retry_after, self.fault_body = "0", b""
        self.requests: list[tuple[str, str]] = []
        self.faults: dict[str, list[int | str]] = {}
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def close(self) -> None:
        self.shutdown()
        self.server_close()

    def count(self, method: str, part: str) -> int:
        return sum(1 for each, path in self.requests if each == method and part in path)
