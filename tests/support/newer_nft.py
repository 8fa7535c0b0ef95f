# SPDX-License-Identifier: GPL-3.0-or-later
"""Run as a program, it replaces the ruleset with one set as nft 1.1.3 creates it, on which nft 1.0.6 crashes."""
import socket
import struct

NETLINK_NETFILTER, NFTABLES, INET = 12, 10, 1
BATCH_BEGIN, BATCH_END = 16, 17
NEW_TABLE, DELETE_TABLES, NEW_SET = (NFTABLES << 8 | each for each in (0, 2, 9))
REQUEST, ACK, CREATE = 1, 4, 0x400
# The key's byte order, and its expression: a constant, for which 1.0.6 has no parser.
USER_DATA = bytes.fromhex("0004 02000000 0308 0004 04000000 0100")


def message(kind: int, flags: int, attributes: dict[int, bytes]) -> bytes:
    body = struct.pack("!BBH", INET if attributes else 0, 0, NFTABLES)
    for number, value in attributes.items():
        body += struct.pack("HH", 4 + len(value), number) + value + bytes(-len(value) % 4)
    return struct.pack("IHHII", 16 + len(body), kind, REQUEST | flags, 0, 0) + body


def main() -> None:
    key_type, key_length, set_id = (struct.pack("!I", each) for each in (7, 4, 1))
    banned = {1: b"newer\0", 2: b"banned\0", 4: key_type, 5: key_length, 10: set_id, 13: USER_DATA}
    with socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, NETLINK_NETFILTER) as link:
        link.send(message(BATCH_BEGIN, 0, {}) + message(DELETE_TABLES, 0, {}) +
                  message(NEW_TABLE, CREATE, {1: b"newer\0"}) + message(NEW_SET, CREATE | ACK, banned) +
                  message(BATCH_END, 0, {}))
        raise SystemExit(-struct.unpack_from("i", link.recv(4096), 16)[0])


if __name__ == "__main__":
    main()
