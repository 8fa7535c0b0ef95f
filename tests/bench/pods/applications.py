# SPDX-License-Identifier: GPL-3.0-or-later
"""What charts, Services and custom objects cost a control plane."""
import concurrent.futures
import re
import subprocess
import tempfile
import time
from pathlib import Path

from control_plane import CLIENTS
from kube_case import manifest, service
from qdtest import SOURCE
from real_kubernetes import tool

SAMPLE_RELEASES = 20
# No pod runs, so nothing would serve these.
UNSERVED = re.compile(r"^kind: (\w+WebhookConfiguration|APIService)\b", re.M)
DEFINITION = re.compile(r"^kind: CustomResourceDefinition\b", re.M)


def rendered_charts(directory):
    """The text of each chart, by namespace. Without a directory, releases of the sample chart."""
    if directory:
        return {path.stem: path.read_text(encoding="utf-8") for path in sorted(Path(directory).glob("*.yaml"))}
    text = subprocess.check_output([tool("helm"), "template", "--include-crds", f"{SOURCE}/resources/charts/board"])
    return {f"board-{number}": text.decode() for number in range(SAMPLE_RELEASES)}


def settled_cpu(plane):
    """The CPU seconds used, once the controllers have caught up."""
    while True:
        before = plane.cpu_seconds()
        time.sleep(1)
        if plane.cpu_seconds() - before < 0.2:
            return plane.cpu_seconds()


def install_charts(plane, kubeconfig, charts):
    """Returns the CPU seconds."""
    before = settled_cpu(plane)
    with tempfile.TemporaryDirectory() as cache:
        config = Path(cache, "kubeconfig")
        config.write_bytes(Path(kubeconfig).read_bytes())

        def kubectl(*words, text=""):
            run = subprocess.run([tool("kubectl"), "--kubeconfig", config, "--cache-dir", cache, *words], input=text,
                                 text=True, capture_output=True)
            if run.returncode != 0:
                raise RuntimeError(f"{namespace}: {run.stderr}")
        for namespace, text in charts.items():
            plane.api.create(manifest("Namespace", namespace))
            kubectl("config", "set-context", "--current", "--namespace", namespace)
            documents = [each for each in re.split(r"^---.*\n", text, flags=re.M) if not UNSERVED.search(each)]
            for are_definitions in (True, False):
                part = "\n---\n".join(each for each in documents if bool(DEFINITION.search(each)) == are_definitions)
                if "kind:" in part:
                    kubectl("apply", "--server-side", "-f", "-", text=part)
                    if are_definitions:
                        settled_cpu(plane)  # Kubernetes establishes them in the background
    return settled_cpu(plane) - before


def growth(plane, count, make):
    """The CPU time for each of ten times `count` objects, as a multiple of that for each of the first `count`."""
    def create(numbers):
        api = plane.connect()
        for number in numbers:
            api.create(make(f"object-{number}"))
        api.close()

    marks = [settled_cpu(plane)]
    for numbers in (range(count), range(count, 10 * count)):
        with concurrent.futures.ThreadPoolExecutor(CLIENTS) as pool:
            list(pool.map(create, [numbers[first::CLIENTS] for first in range(CLIENTS)]))
        marks.append(settled_cpu(plane))
    return (marks[2] - marks[0]) / 10 / max(marks[1] - marks[0], 0.01)


def service_growth(plane, count):
    return growth(plane, count, service)


def custom_growth(plane, count):
    spec = {"type": "object", "properties": {"size": {"type": "integer", "default": 1}, "text": {"type": "string"}}}
    plane.api.create(manifest("CustomResourceDefinition", "widgets.example.com", spec={
        "group": "example.com", "scope": "Namespaced", "names": {"plural": "widgets", "kind": "Widget"},
        "versions": [{"name": "v1", "served": True, "storage": True,
                      "schema": {"openAPIV3Schema": {"type": "object", "properties": {"spec": spec}}}}]}))
    return growth(plane, count, lambda name: manifest("Widget", name, spec={"text": name}))
