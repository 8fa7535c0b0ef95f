# SPDX-License-Identifier: GPL-3.0-or-later
"""A web server and its visitor, each in a network namespace."""
import contextlib
import http.client
import http.server
import socket
import ssl
import threading

from network_namespaces import Namespace


def family_of(address: str) -> int:
    return socket.AF_INET6 if ":" in address else socket.AF_INET


def serve_http(space: Namespace, name: str, tls: ssl.SSLContext | None = None) -> None:
    """Responds on port 8000 with its name and the visitor's address."""
    class Handler(http.server.BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def handle(self) -> None:
            with contextlib.suppress(ConnectionError):  # HAProxy resets idle connections
                super().handle()

        def do_GET(self) -> None:
            body = f"{name} {self.headers['X-Forwarded-For']}".encode()
            self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))
    server = http.server.ThreadingHTTPServer(("", 0), Handler, bind_and_activate=False)
    server.socket.close()
    server.socket = space.socket()
    server.socket.bind(("", 8000))
    server.socket.listen()
    if tls:
        server.socket = tls.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()


def browse(visitor: Namespace, address: str, host: str, seconds: float = 1) -> str | None:
    with contextlib.closing(http.client.HTTPConnection(host)) as client, contextlib.suppress(OSError):
        client.sock = visitor.socket(socket.SOCK_STREAM, family_of(address))
        client.sock.settimeout(seconds)
        client.sock.connect((address, 80))
        client.request("GET", "/")
        return client.getresponse().read().decode()
    return None
