# SPDX-License-Identifier: GPL-3.0-or-later
"""A minimal client of the control protocol, which can send any call with any certificate."""
import os
import socket
import ssl
import struct

from certificates import NEW_KEY, openssl


def encode(value):
    """CBOR for maps, lists, text, booleans and non-negative integers."""
    def head(major, number):
        return struct.pack(">BQ", major << 5 | 27, number)
    if isinstance(value, bool):
        return b"\xf5" if value else b"\xf4"
    if isinstance(value, int):
        return head(0, value)
    if isinstance(value, bytes):
        return head(2, len(value)) + value
    if isinstance(value, str):
        return head(3, len(value.encode())) + value.encode()
    if isinstance(value, list):
        return head(4, len(value)) + b"".join(map(encode, value))
    return head(5, len(value)) + b"".join(encode(key) + encode(item) for key, item in value.items())


def decode(read):
    """One CBOR item of definite length; read(n) returns the next n bytes."""
    major, number = divmod(read(1)[0], 32)
    raw = read(1 << (number - 24)) if number >= 24 else b""
    if major == 7:
        return struct.unpack(">" + "efd"[number - 25], raw)[0] if raw else {20: False, 21: True}.get(number)
    number = int.from_bytes(raw, "big") if raw else number
    if major in (2, 3):
        return read(number) if major == 2 else read(number).decode()
    if major == 4:
        return [decode(read) for _ in range(number)]
    if major == 5:
        return {decode(read): decode(read) for _ in range(number)}
    return decode(read) if major == 6 else -1 - number if major == 1 else number


class ControlClient:
    """`credentials` is the paths of a certificate and its key, or None to connect without one."""

    def __init__(self, address, credentials=None, port=7443):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname = False
        context.verify_mode = ssl.CERT_NONE
        context.set_alpn_protocols(["qd-ctl/1" if credentials else "qd-join/1"])
        if credentials:
            context.load_cert_chain(*credentials)
        self.socket = context.wrap_socket(socket.create_connection((address, port), timeout=60))
        self.input = self.socket.makefile("rb")
        self.last_id = 0
        self.welcome = self.call("hello", {"version": 1, "client": "test"})["result"]

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.input.close()
        self.socket.close()

    def call(self, method, params=None, **frame):
        """The response frame, with "result" or "error"."""
        self.last_id += 1
        body = encode({"id": self.last_id, "method": method, "params": params or {}, **frame})
        self.socket.sendall(struct.pack(">I", len(body)) + body)
        while True:
            self.input.read(4)
            response = decode(self.input.read)
            if response.get("id") == self.last_id:
                return response


def pair(address, token, directory, name):
    """Redeems a console token; returns the credentials."""
    key, request, certificate = (os.path.join(directory, f"{name}.{kind}") for kind in ("key", "csr", "crt"))
    openssl("req", *NEW_KEY, "-keyout", key, "-out", request, "-subj", f"/CN={name}")
    with ControlClient(address) as client, open(request, encoding="ascii") as file:
        reply = client.call("cluster.pair", {"secret": token.split(".")[1], "csr": file.read(), "name": name})
    with open(certificate, "w", encoding="ascii") as file:
        file.write(reply["result"]["certificate"])
    return certificate, key
