# SPDX-License-Identifier: GPL-3.0-or-later
"""HTTPS clients of the benchmark's site. They accept any certificate, since each host signs its own."""
import http.client
import queue
import re
import socket
import ssl
import subprocess
import time
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor

from platforms import DOMAIN
from qdtest import wait_for

INTERVAL = 0.02
TIMEOUT = 2
WARM_UP_SECONDS = 1  # for the handshakes, since Traefik's own certificate has the slower key


class Visitor:
    def __init__(self, address: str) -> None:
        self.address = address
        self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self.context.check_hostname, self.context.verify_mode = False, ssl.CERT_NONE
        self.idle: list[http.client.HTTPConnection] = []

    def connection(self) -> http.client.HTTPConnection:
        try:
            return self.idle.pop()
        except IndexError:
            connection = http.client.HTTPConnection(DOMAIN)
            connection.sock = self.context.wrap_socket(
                socket.create_connection((self.address, 443), TIMEOUT), server_hostname=DOMAIN)
            return connection

    def process(self) -> bytes:
        """Identifies the process that responds. Empty if none does."""
        try:
            connection = self.connection()
            connection.request("GET", "/process")
            response = connection.getresponse()
            body = response.read()
        except (OSError, http.client.HTTPException):
            return b""
        if not response.will_close:
            self.idle.append(connection)
        return body if response.status == 200 else b""

    def time_replacement(self, command: Callable[[], object]) -> tuple[float, float]:
        """The milliseconds until a new process responds, and until the command returns. Requests overlap, so that
        one that hangs at the old address delays no other."""
        old = wait_for(self.process, 30, "the site responds")
        answers: queue.SimpleQueue[float] = queue.SimpleQueue()
        began = time.monotonic()

        def ask() -> None:
            if self.process() not in (b"", old):
                answers.put(time.monotonic() - began)

        def run() -> float:
            command()
            return time.monotonic() - began

        with ThreadPoolExecutor(int(TIMEOUT / INTERVAL)) as pool:
            returned = pool.submit(run)
            while answers.empty():
                assert time.monotonic() - began < 60, f"no new process; the command took {returned.result()} s"
                pool.submit(ask)
                time.sleep(INTERVAL)
        return 1000 * answers.get(), 1000 * returned.result()


def request_rate(endpoint: str, path: str, options: Sequence[str], seconds: int) -> float:
    """Responses per second. Any failed request is an error."""
    text = subprocess.check_output(["h2load", f"--duration={seconds}", f"--connect-to={endpoint}", *options,
                                    f"--warm-up-time={WARM_UP_SECONDS}", f"https://{DOMAIN}/{path}"], text=True)
    succeeded = re.search(r"([1-9]\d*) succeeded, 0 failed, 0 errored", text)
    protocol = "http/1.1" if "--h1" in options else "h2"
    assert succeeded and " 0 3xx" in text and f"Application protocol: {protocol}" in text, text
    return int(succeeded[1]) / seconds
