# SPDX-License-Identifier: GPL-3.0-or-later
"""Moves the wall clock of a program with libfaketime."""
import glob
import os
from pathlib import Path


def environment(offset: str | Path) -> dict[str, str]:
    """`offset` is a text such as "+300d", or a file with one, which can change while the program runs."""
    (library,) = glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")
    source = {"FAKETIME": offset} if isinstance(offset, str) else {
        "FAKETIME_TIMESTAMP_FILE": str(offset), "FAKETIME_NO_CACHE": "1"}
    # With a release interval, ASan's allocator reads the clock, and libfaketime then initializes inside malloc().
    asan = os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0:allocator_release_to_os_interval_ms=-1"
    return {**source, "LD_PRELOAD": library, "FAKETIME_DONT_FAKE_MONOTONIC": "1", "ASAN_OPTIONS": asan}
