# SPDX-License-Identifier: GPL-3.0-or-later
"""Payloads in the format of update_engine, for the update server's tests. Their signatures are not valid."""
import hashlib
import struct


def _varint(value: int) -> bytes:
    return bytes([value & 0x7f | 0x80]) + _varint(value >> 7) if value > 0x7f else bytes([value])


def _field(number: int, value: int | bytes) -> bytes:
    if isinstance(value, int):
        return _varint(number << 3) + _varint(value)
    return _varint(number << 3 | 2) + _varint(len(value)) + value


def payload(partition: bytes, kernel: bytes = b"kernel", signature: bytes = b"signature") -> bytes:
    def operation(offset: int, data: bytes) -> bytes:
        return _field(1, 0) + _field(2, offset) + _field(3, len(data)) + _field(8, hashlib.sha256(data).digest())
    end = len(partition) + len(kernel)
    manifest = (_field(1, operation(0, partition)) + _field(2, operation(end, signature)) + _field(4, end)
                + _field(5, len(signature)) + _field(10, _field(1, 0) + _field(2, operation(len(partition), kernel))))
    return b"CrAU" + struct.pack(">QQ", 1, len(manifest)) + manifest + partition + kernel + signature
