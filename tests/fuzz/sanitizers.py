# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds the fuzzer with the asan preset and replays the corpus of each target given as an argument."""
import os
import subprocess
import sys

from qdtest import BUILD, SOURCE


def main():
    build = os.path.join(BUILD, "fuzz-asan")
    subprocess.run(["cmake", "--preset", "asan", "-B", build], cwd=SOURCE, check=True)
    subprocess.run(["cmake", "--build", build, "--target", "qd_fuzz", "--parallel", str(os.cpu_count())], check=True)
    command = [os.path.join(build, "bin", "qd-fuzz"), "--seconds", "0", "--keep", os.path.join(BUILD, "fuzz"),
               "--corpus", os.path.join(SOURCE, "tests", "fuzz", "corpus")]
    failed = [target for target in sys.argv[1:] if subprocess.call([*command, "--target", target]) != 0]
    if failed:
        sys.exit(f"Failed under the sanitizers: {', '.join(failed)}")


if __name__ == "__main__":
    main()
