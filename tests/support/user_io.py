# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs programs on a terminal, or with bounded memory and time."""
import os
import pty
import resource
import subprocess
import time

# An escape, a title change, a C1 control, a bidirectional override and a backspace.
CONTROLS = "A\x1b[2J\x1b]0;title\x07\u009b31m\u202eB\x08C"
RAW_CONTROLS = [b"\x1b[2J", b"\x1b]", b"\x07", "\u009b".encode(), "\u202e".encode(), b"\x08", b"\r"]


def on_terminal(*command, env=None):
    """What a terminal receives as stdout and stderr, without the CR that it adds to each newline."""
    master, slave = pty.openpty()
    with subprocess.Popen(command, stdin=slave, stdout=slave, stderr=slave, env={**os.environ, **(env or {})}):
        os.close(slave)
        received = b""
        try:
            while chunk := os.read(master, 65536):
                received += chunk
        except OSError:  # EIO: the program has closed the terminal
            pass
    os.close(master)
    return received.replace(b"\r\n", b"\n")


def bounded(*command, **options):
    """Runs a command with 2 GB of address space and 60 s. The result has `seconds` too."""
    def limit_memory():
        resource.setrlimit(resource.RLIMIT_AS, (2 << 30, 2 << 30))

    # Sanitizers reserve terabytes of address space.
    sanitized = any(name in os.environ.get("QD_BUILD_DIR", "") for name in ("asan", "tsan"))
    began = time.monotonic()
    run = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False,
                         preexec_fn=None if sanitized else limit_memory, **options)
    run.seconds = time.monotonic() - began
    return run
