# SPDX-License-Identifier: GPL-3.0-or-later
"""A client of `worker.feed`, which can send any write with a worker's certificate."""
import io
import struct
import zlib

from control_client import ControlClient, decode, encode

WRITE, SYNC, REPLY, PUT, REMOVE, COMMIT, SNAPSHOT, COMPRESSED = range(1, 9)
HAS_TTL = 8 | 16


def sized(data):
    return struct.pack("<I", len(data)) + data


def read_sized(stream):
    return stream.read(struct.unpack("<I", stream.read(4))[0])


def frame(value):
    body = encode(value)
    return struct.pack(">I", len(body)) + body


class FeedClient(ControlClient):
    """`keys` is the snapshot that the voter has sent: the values by key."""

    def __init__(self, address, credentials):
        super().__init__(address, credentials)
        self.stream = self.call("worker.feed", {"version": 3})["id"]
        self.buffer = b""
        self.keys = {}
        while (message := self.receive())[0] != SNAPSHOT:
            payload = zlib.decompress(message[2][4:]) if message[0] == COMPRESSED else message[2]
            event = io.BytesIO(payload[5 + 25:])  # skips the outcome, the action, three indexes and a flag
            key = read_sized(event).decode()
            self.keys[key] = read_sized(event)

    def receive(self):
        while len(self.buffer) < 4 or len(self.buffer) < 4 + struct.unpack(">I", self.buffer[:4])[0]:
            self.input.read(4)
            chunk = decode(self.input.read)
            if "error" in chunk:
                raise ConnectionError(chunk["error"])
            if "bytes" in chunk:
                self.buffer += chunk["bytes"]
                self.socket.sendall(frame({"stream": self.stream, "credit": len(chunk["bytes"])}))
        rest = io.BytesIO(self.buffer[4:])
        message = decode(rest.read)
        self.buffer = rest.read()
        return message

    def put(self, key, value, ttl=0):
        """The error's code, or None."""
        request = (struct.pack("<BH", 0, HAS_TTL if ttl else 0) + sized(key.encode()) + sized(value.encode())
                   + struct.pack("<q", ttl) + sized(b"") + struct.pack("<Q", 0))
        self.socket.sendall(frame({"stream": self.stream, "bytes": frame({0: WRITE, 1: 1, 2: request})}))
        while (message := self.receive())[0] != REPLY:
            pass
        return None if message[2][0] else read_sized(io.BytesIO(message[2][1:])).decode()
