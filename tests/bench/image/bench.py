# SPDX-License-Identifier: GPL-3.0-or-later
"""Size and memory of the node image: builds a variant, and boots it in QEMU as a node that creates its own cluster."""
import argparse
import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [os.path.dirname(HERE), os.path.join(HERE, "..", "..", "support")]
os.environ.setdefault("QD_BUILD_DIR", os.path.join(HERE, "..", "..", "..", "build", "release"))

from image_machine import CREATE_CLUSTER, ImageMachine  # noqa: E402
from qdtest import SOURCE, program  # noqa: E402
from report import Figure, Guards, Report  # noqa: E402

MIB = 1 << 20
RELEASE = "release file, MiB"
DELTA = "delta, % of the release file"
MEMORY = "memory after boot, used in free, MiB"
GUARDS = Guards("image", values=[RELEASE, MEMORY], neutral_options=["--version", "--delta-from", "--out"])
SETTLE_SECONDS = 60


def run(*command):
    return subprocess.check_output(command, text=True)


def measure_memory(image, scratch, report):
    key, disk, user_data = scratch / "id", scratch / "node.disk", scratch / "user-data"
    run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key)
    user_data.write_text(f"#cloud-config\nssh_authorized_keys:\n  - {(scratch / 'id.pub').read_text()}{CREATE_CLUSTER}")
    with disk.open("wb") as file:
        file.truncate(8 << 30)
    run(f"{SOURCE}/image/coreos-install", "-d", disk, "-f", image, "-c", user_data)
    machine = ImageMachine(disk, key)
    machine.start()
    try:
        machine.wait_for_boot()
        machine.wait_until("etcdctl set /ready yes", "the store")
        text = machine.run(f"sleep {SETTLE_SECONDS}; cat /proc/meminfo")
    finally:
        machine.cut_power()
    mib = {name: int(value) / 1024 for name, value in re.findall(r"(\w+): +(\d+) kB", text)}
    report.tell(Figure(MEMORY, mib["MemTotal"] - mib["MemAvailable"]))
    report.tell(Figure("  neither free nor cache, MiB", mib["MemTotal"] - sum(
        mib[name] for name in ("MemFree", "Buffers", "Cached", "SReclaimable"))))
    report.tell(Figure("  processes' anonymous memory, MiB", mib["AnonPages"]))


def main():
    parser = argparse.ArgumentParser(prog="./qd bench image", description=__doc__)
    parser.add_argument("--variant", default="minimal", help="default: minimal")
    parser.add_argument("--version", default="1.0.0", help="default: 1.0.0")
    parser.add_argument("--delta-from", metavar="RELEASE", help="also measure the delta from this earlier release")
    parser.add_argument("--out", metavar="DIR", help="keep the files there")
    options = parser.parse_args()
    os.environ["PATH"] = f"{Path(program('qdctl')).parent}:{os.environ['PATH']}:/usr/sbin"
    with tempfile.TemporaryDirectory(prefix="qd-image-") as scratch:
        image, release, *deltas = run(
            sys.executable, "-B", f"{SOURCE}/image/build.py", "--build-dir", os.environ["QD_BUILD_DIR"], "--variant",
            options.variant, "--version", options.version, "--out", options.out or scratch,
            *(["--delta-from", options.delta_from] if options.delta_from else [])).splitlines()
        report = Report("", guards=GUARDS)
        report.tell(Figure(RELEASE, os.path.getsize(release) / MIB))
        for delta in deltas:
            report.tell(Figure(DELTA, 100 * os.path.getsize(delta) / os.path.getsize(release)))
        measure_memory(image, Path(scratch), report)
    report.end()


if __name__ == "__main__":
    main()
