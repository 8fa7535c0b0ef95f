# SPDX-License-Identifier: GPL-3.0-or-later
"""A gRPC server on a unix socket and protobuf's wire format, for mock plug-ins.

It uses libnghttp2 to decode headers. It ignores flow control, so a connection carries at most 64 KiB of responses.
"""
import contextlib
import ctypes
import os
import socket
import struct
import threading

DATA, HEADERS, SETTINGS, WINDOW_UPDATE = 0, 1, 4, 8
END_STREAM, ACK, END_HEADERS = 1, 1, 4
PREFACE_BYTES = 24


def varint(number):
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def encode(*fields):
    """A message from pairs of a field number and an integer, text or bytes."""
    out = b""
    for number, value in fields:
        if isinstance(value, int):
            out += varint(number << 3) + varint(value)
        else:
            data = value.encode() if isinstance(value, str) else value
            out += varint(number << 3 | 2) + varint(len(data)) + data
    return out


class Message:
    """The fields of a received message, by number."""

    def __init__(self, data):
        self.fields = {}
        stream = iter(data)

        def number(first):
            return first if first < 128 else first & 127 | number(next(stream)) << 7
        for first in stream:
            tag, value = number(first), number(next(stream))
            self.fields.setdefault(tag >> 3, []).append(bytes(next(stream) for _ in range(value)) if tag & 7 else value)

    def integer(self, number):
        return self.fields.get(number, [0])[-1]

    def texts(self, number):
        return [each.decode() for each in self.fields.get(number, [])]

    def text(self, number):
        return "".join(self.texts(number))

    def message(self, number):
        return Message(b"".join(self.fields.get(number, [])))

    def map(self, number):
        return {entry.text(1): entry.text(2) for entry in map(Message, self.fields.get(number, []))}


class Status(Exception):
    """Status(code, message) fails a call."""


class HeaderDecoder:
    class Field(ctypes.Structure):
        _fields_ = [("name", ctypes.c_char_p), ("value", ctypes.c_char_p), ("rest", ctypes.c_size_t * 3)]

    def __init__(self):
        self.library = ctypes.CDLL("libnghttp2.so.14")
        self.state = ctypes.c_void_p()
        self.library.nghttp2_hd_inflate_new(ctypes.byref(self.state))

    def decode(self, block):
        final, emitted = 1, 2
        headers, field, flags = {}, self.Field(), ctypes.c_int()
        while not flags.value & final:
            used = self.library.nghttp2_hd_inflate_hd2(self.state, ctypes.byref(field), ctypes.byref(flags), block,
                                                       ctypes.c_size_t(len(block)), 1)
            assert used >= 0
            if flags.value & emitted:
                headers[field.name.decode()] = field.value.decode()
            block = block[used:]
        self.library.nghttp2_hd_inflate_end_headers(self.state)
        return headers


class Connection:
    def __init__(self, peer, handler):
        self.peer, self.handler, self.lock = peer, handler, threading.Lock()

    def send(self, kind, flags, stream, payload=b""):
        with self.lock, contextlib.suppress(OSError):
            self.peer.sendall(len(payload).to_bytes(3, "big") + struct.pack(">BBI", kind, flags, stream) + payload)

    def send_headers(self, stream, flags, headers):
        block = "".join(f"\0{len(name):c}{name}{len(value[:126]):c}{value[:126]}" for name, value in headers.items())
        self.send(HEADERS, END_HEADERS | flags, stream, block.encode())

    def respond(self, stream, path, body):
        self.send_headers(stream, 0, {":status": "200", "content-type": "application/grpc"})
        code, message = 0, "OK"
        try:
            response = self.handler(path, Message(body[5:])) or b""
            for each in [response] if isinstance(response, bytes) else response:
                self.send(DATA, 0, stream, struct.pack(">BI", 0, len(each)) + each)
        except Status as status:
            code, message = status.args
        self.send_headers(stream, END_STREAM, {"grpc-status": str(code), "grpc-message": message})

    def run(self):
        decoder, calls = HeaderDecoder(), {}
        with self.peer, self.peer.makefile("rb") as source, contextlib.suppress(OSError):
            source.read(PREFACE_BYTES)
            self.send(SETTINGS, 0, 0)
            self.send(WINDOW_UPDATE, 0, 0, struct.pack(">I", 1 << 30))
            while len(head := source.read(9)) == 9:
                kind, flags, stream = struct.unpack(">BBI", head[3:])
                payload = source.read(int.from_bytes(head[:3], "big"))
                if kind == SETTINGS and not flags & ACK:
                    self.send(SETTINGS, ACK, 0)
                elif kind == HEADERS:
                    calls[stream] = [decoder.decode(payload)[":path"], b""]
                elif kind == DATA:
                    calls[stream][1] += payload
                    if flags & END_STREAM:
                        threading.Thread(target=self.respond, args=(stream, *calls.pop(stream)), daemon=True).start()


def serve(path, handler):
    """Serves in the background. handler(method's path, Message) returns bytes, None, or an iterator of bytes."""
    with contextlib.suppress(FileNotFoundError):
        os.unlink(path)
    listener = socket.socket(socket.AF_UNIX)
    listener.bind(path)
    listener.listen()

    def accept():
        while True:
            threading.Thread(target=Connection(listener.accept()[0], handler).run, daemon=True).start()
    threading.Thread(target=accept, daemon=True).start()
