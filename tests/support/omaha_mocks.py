# SPDX-License-Identifier: GPL-3.0-or-later
"""An Omaha server and a proxy on loopback, which share no code with the product."""
import base64
import hashlib
import select
import socket
import socketserver
import struct
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any, Optional
from urllib.parse import urlsplit
from xml.etree import ElementTree

# The proxy connects to 127.0.0.1 instead. Nothing listens here, so a direct connection is refused.
BEHIND_PROXY = "127.0.0.254"


class OmahaHandler(BaseHTTPRequestHandler):
    server: "OmahaServer"

    def log_message(self, *_: Any) -> None:
        pass

    def reply(self, status: int, body: bytes, fields: Optional[dict[str, str]] = None,
              cut: Optional[int] = None) -> None:
        self.send_response(status)
        for name, value in {"Content-Length": str(len(body)), **(fields or {})}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body[:cut])

    def do_POST(self) -> None:
        request = ElementTree.fromstring(self.rfile.read(int(self.headers["Content-Length"])))
        mock = self.server
        mock.requests.append(request)
        check = ""
        if request.find("app/updatecheck") is not None:
            check = f'<updatecheck status="noupdate" PollInterval="{mock.poll_interval}"/>'
        if check and mock.version:
            check = (f'<updatecheck status="ok"><urls><url codebase="http://{self.headers["Host"]}/missing/"/>'
                     f'<url codebase="http://{self.headers["Host"]}/files/"/></urls><manifest version="{mock.version}">'
                     f'<packages><package name="update.gz" size="{len(mock.file)}"/></packages><actions>'
                     f'<action event="postinstall" sha256="{base64.b64encode(mock.sha256).decode()}"/>'
                     '</actions></manifest></updatecheck>')
        response = f'<response protocol="3.0"><app status="ok">{check}</app></response>'
        self.reply(mock.status, mock.body or response.encode())

    def do_GET(self) -> None:
        mock = self.server
        if urlsplit(self.path).path != "/files/update.gz":
            return self.reply(404, b"missing")
        start = int(self.headers.get("Range", "bytes=0-")[6:-1])
        mock.offsets.append(start)
        cut = mock.cuts.pop(0) if mock.cuts else None
        if start and mock.has_ranges:
            size = len(mock.file)
            return self.reply(206, mock.file[start:], {"Content-Range": f"bytes {start}-{size - 1}/{size}"}, cut)
        return self.reply(200, mock.file, cut=cut)


class OmahaServer(ThreadingHTTPServer):
    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), OmahaHandler)
        self.requests: list[ElementTree.Element] = []
        self.offsets: list[int] = []  # of the downloads
        self.cuts: list[int] = []  # the next downloads end after so many bytes
        self.has_ranges = True
        self.status = 200
        self.body = b""  # replaces the response
        self.poll_interval = 0
        self.version = ""
        self.file = self.sha256 = b""
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def handle_error(self, *_: Any) -> None:
        """A client may disconnect in the middle of a download."""

    def close(self) -> None:
        self.shutdown()
        self.server_close()

    def url(self, host: str = "127.0.0.1") -> str:
        return f"http://{host}:{self.server_port}/v1/update/"

    def offer(self, version: str, path: str) -> None:
        self.file = Path(path).read_bytes()
        self.sha256 = hashlib.sha256(self.file).digest()
        self.version = version

    def events(self) -> list[str]:
        """TYPE/RESULT of each request that is not a check."""
        return [f'{event.get("eventtype")}/{event.get("eventresult")}' for request in self.requests
                if request.find("app/updatecheck") is None for event in request.iter("event")]


class ProxyHandler(socketserver.BaseRequestHandler):
    server: "Proxy"

    def handle(self) -> None:
        client = self.request
        data = client.recv(65536)
        kind = "socks5" if data.startswith(b"\x05") else "http"
        if kind == "socks5":
            client.sendall(b"\x05\x00")
            port = struct.unpack(">H", client.recv(300)[-2:])[0]
            client.sendall(b"\x05\x00\x00\x01" + bytes(6))
            data = client.recv(65536)
        else:
            port = urlsplit(data.split()[1].decode()).port
        self.server.seen.append(f"{kind} {data.split()[0].decode()}")
        with socket.create_connection(("127.0.0.1", port)) as target:
            target.sendall(data)
            while data:
                source = select.select([client, target], [], [])[0][0]
                data = source.recv(65536)
                (target if source is client else client).sendall(data)


class Proxy(socketserver.ThreadingTCPServer):
    """Speaks HTTP and SOCKS5."""
    daemon_threads = True

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), ProxyHandler)
        self.seen: list[str] = []  # such as "socks5 GET"
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def handle_error(self, *_: Any) -> None:
        """A client may reset its connection."""

    def close(self) -> None:
        self.shutdown()
        self.server_close()
