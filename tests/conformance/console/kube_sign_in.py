# SPDX-License-Identifier: GPL-3.0-or-later
"""How the console trusts a kubeconfig's server and signs in to it."""
import json
import os
import ssl
import tempfile
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

from certificates import NEW_KEY, Authority, openssl
from console import Console, ConsoleCase
from qdtest import main, proves


class EmptyCluster(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.send_response(200)
        self.end_headers()
        if "watch=" in self.path:
            self.rfile.read()
        else:
            self.wfile.write(b'{"metadata": {"resourceVersion": "1"}}')

    def log_message(self, *_: Any) -> None:
        pass


def serve_tls(case: ConsoleCase, handler: type, certificate: str, key: str) -> int:
    """Returns the port on 127.0.0.1."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate, key)
    server = ThreadingHTTPServer(("127.0.0.1", 0), handler)
    server.socket = context.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
    server.socket.listen(64)
    server.handle_error = lambda *_: None  # a client that distrusts the server hangs up
    threading.Thread(target=server.serve_forever, daemon=True).start()
    case.addCleanup(server.server_close)
    case.addCleanup(server.shutdown)
    return server.server_port


class SignIn(ConsoleCase):
    def setUp(self) -> None:
        self.directory = self.enterContext(tempfile.TemporaryDirectory())
        self.root = Authority(self.directory)

    def intermediate(self) -> Authority:
        """Each has the same name and key identifier, and a key of its own."""
        issuer = Authority(tempfile.mkdtemp(dir=self.directory))
        openssl("req", "-x509", *NEW_KEY, "-keyout", issuer.key, "-out", issuer.certificate, "-subj", "/CN=middle",
                "-addext", "subjectKeyIdentifier=01:02", "-CA", self.root.certificate, "-CAkey", self.root.key)
        return issuer

    def open(self, papers: tuple[str, str], trusted: Authority, user: dict, acts: list[str]) -> Console:
        cluster = {"server": f"https://127.0.0.1:{serve_tls(self, EmptyCluster, *papers)}",
                   "certificate-authority": trusted.certificate}
        path = Path(self.directory, "kubeconfig")
        path.write_text(json.dumps({
            "current-context": "c", "contexts": [{"name": "c", "context": {"cluster": "c", "user": "c"}}],
            "clusters": [{"name": "c", "cluster": cluster}], "users": [{"name": "c", "user": user}]}), encoding="utf-8")
        return self.console(["click button Open kubeconfig", "await Open a kubeconfig", f"type {path}", "key Return",
                             "await Context: c", *acts], "--config", tempfile.mkdtemp(dir=self.directory))

    @proves()
    def test_an_intermediate_ca_vouches_only_for_its_own_certificates(self) -> None:
        trusted, other = self.intermediate(), self.intermediate()
        refused = "Cannot read the cluster"
        for issuer, address, chain, outcome in [
                (trusted, "127.0.0.1", [], "No workloads"),
                (trusted, "127.0.0.1", [trusted, self.root], "No workloads"),
                (trusted, "127.0.0.2", [], refused),
                (other, "127.0.0.1", [other], refused),
                (self.root, "127.0.0.1", [trusted], refused)]:
            papers = issuer.issue("server", address)
            with open(papers[0], "ab") as file:
                file.writelines(Path(each.certificate).read_bytes() for each in chain)
            self.open(papers, trusted, {}, ["click button Connect", f"await {outcome}"]).finish()

    @proves()
    def test_a_sign_in_code_is_shown_while_the_plug_in_waits(self) -> None:
        credential = Path(self.directory, "credential")
        os.mkfifo(credential)
        script = f"echo Open https://login.example and enter the code QD-$((6 * 7)) >&2; exec cat {credential}"
        console = self.open(
            self.root.issue("server", "127.0.0.1"), self.root, {"exec": {"command": "sh", "args": ["-c", script]}},
            ["click button Run the command and connect", "await code QD-42", "picture code", "await No workloads",
             "gone QD-42"])
        console.await_text("code")
        credential.write_text('{"status": {"token": "t"}}', encoding="utf-8")
        console.finish()
        self.assertNotIn("qrc:", console.said())


if __name__ == "__main__":
    main()
