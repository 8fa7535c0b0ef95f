# SPDX-License-Identifier: GPL-3.0-or-later
"""The client's CPU time for a Compose project that has not changed."""
import json
import resource
import statistics
import subprocess
from collections.abc import Callable
from pathlib import Path

from kube_case import IMAGE, KubeCase
from real_kubernetes import tool


def cpu_ms(command: Callable[[], object]) -> float:
    """The median of five runs, after one that deploys and fills the caches."""
    samples = []
    for _ in range(6):
        before = resource.getrusage(resource.RUSAGE_CHILDREN)
        command()
        after = resource.getrusage(resource.RUSAGE_CHILDREN)
        samples.append(1000 * (after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime))
    return statistics.median(samples[1:])


def unchanged_cpu_ms(fixture: type[KubeCase]) -> tuple[float, float]:
    """Of `qdctl compose up`, and of `kubectl apply --server-side` with the same objects."""
    service = {"image": IMAGE, "command": "sleep 9999", "restart": "always", "environment": {"A": "1"},
               "stop_grace_period": "1s"}
    file, objects = Path(fixture.cluster.dir, "compose.yaml"), Path(fixture.cluster.dir, "objects.yaml")
    file.write_text(json.dumps({"name": "bench", "x-quarterdeck-portable": False,
                                "services": {f"s{number}": service for number in range(20)}}))
    objects.write_text(fixture.cluster.ctl("compose", "config", "-f", str(file)).stdout)
    apply = [tool("kubectl"), *fixture.kubectl_command("apply", "--server-side", "-f", str(objects))[1:]]
    return (cpu_ms(lambda: fixture.cluster.ctl("compose", "up", "-f", str(file), timeout=300)),
            cpu_ms(lambda: subprocess.run(apply, check=True, stdout=subprocess.DEVNULL)))
