# SPDX-License-Identifier: GPL-3.0-or-later
"""The store's target and guards."""
from report import Guards, Target

TARGETS = {"3 nodes, v3 put/s, 64 clients": Target(times=3)}
GUARDS = Guards(
    "store",
    ratios=[
        "1 node, PUT/s, 1 connection",
        "1 node, PUT/s, 64 connections",
        "1 node, PUT/s, 256 connections",
        "1 node, GET/s, 64 connections",
        "1 node, quorum GET/s, 64 connections",
        "1 node, TLS GET/s, 64 connections",
        "3 nodes, PUT/s, 1 connection",
        "3 nodes, PUT/s, 64 connections",
        "3 nodes, PUT/s, 256 connections",
        "3 nodes, quorum GET/s, 64 connections",
        "1 node, v3 put/s, 64 clients",
        "1 node, v3 range/s, 64 clients",
        "1 node, v3 memory MiB, 100,000 keys",
        "3 nodes, v3 range/s, 64 clients",
        "3 nodes, v3 memory MiB, 100,000 keys",
    ],
    values=[
        "memory MiB, empty",
        "memory MiB, 100,000 keys",
        "memory MiB for 10,000 watchers",
        "rate of other PUTs with 10,000 watchers, part",
    ],
    neutral_options=["--parts"])
