# SPDX-License-Identifier: GPL-3.0-or-later
"""One agent beside the real control plane (etcd, API server, controller manager and scheduler), then pod latencies.

Both sides get the same requests from the same client, one side after the other. It needs root.
"""
import argparse
import concurrent.futures
import contextlib
import http.client
import os
import ssl
import sys
import time

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [os.path.dirname(HERE), os.path.join(HERE, "..", "..", "support")]
os.environ.setdefault("QD_BUILD_DIR", os.path.join(HERE, "..", "..", "..", "build", "release"))

import applications  # noqa: E402
import compose_up  # noqa: E402
import memory  # noqa: E402
import running  # noqa: E402
import sample_images  # noqa: E402
from control_plane import ControlPlane  # noqa: E402
from kube_case import IMAGE, Api, KubeCase  # noqa: E402
from local_cluster import LocalCluster  # noqa: E402
from real_kubernetes import HOST, RealKubernetes  # noqa: E402
from report import Figure, Guards, Report, Target  # noqa: E402

READY = "start to serving, ms"
IDLE = "idle memory, MiB"
IDLE_LIMIT = "the idle agent, MiB"
BIND = "create and bind, CPU ms per pod"
LIST_CPU = "list all pods, CPU ms"
LIST_WALL = "list all pods, ms"
LOADED = "memory with the pods, MiB"
GROWTH = "CPU per pod, 10 times the pods, multiple"
START = "pod Ready, median ms"
ENDPOINT = "endpoint change, median ms"
FAILOVER = "pods of a crashed node Ready again, s"
CHARTS_CPU = "install the charts, CPU s"
CHARTS_MEMORY = "memory with the charts, MiB"
SERVICES = "CPU per Service, 10 times as many"
CUSTOM = "CPU per custom object, 10 times as many"
RESIDENT = "a voter with running pods, PSS MiB"
COMPOSE = "unchanged compose up, client CPU ms"
TARGETS = {BIND: Target(times=15)}
GUARDS = Guards("pods", ratios=[READY, IDLE, LIST_CPU, LIST_WALL, LOADED, CHARTS_CPU, CHARTS_MEMORY, COMPOSE],
                values=[GROWTH, SERVICES, CUSTOM, RESIDENT, IDLE_LIMIT],
                neutral_options=["--only-memory", "--only-compose"])
SETTLE_SECONDS = 5


def seconds_to_ready(cluster):
    """Starts the cluster, and returns the time until /readyz succeeded. `local up` waits for more than that."""
    context = ssl.create_default_context()
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE  # the CA does not exist yet
    api = Api(cluster.addresses[0], context)
    with concurrent.futures.ThreadPoolExecutor(1) as pool, contextlib.closing(api):
        began = time.perf_counter()
        starting = pool.submit(cluster.start)
        while time.perf_counter() - began < 120 and not (starting.done() and starting.exception()):
            with contextlib.suppress(OSError, http.client.HTTPException):
                if api.request("GET", "/readyz").code == 200:
                    elapsed = time.perf_counter() - began
                    starting.result()
                    return elapsed
            time.sleep(0.005)
        raise starting.exception() or TimeoutError("the API server is not ready")


@contextlib.contextmanager
def local_cluster(nodes, network="own"):
    """The cluster, as a test class, and the milliseconds to /readyz plus those of the request that activates it."""
    class Fixture(KubeCase):
        cluster = LocalCluster(nodes, network=network)
    try:
        ready = seconds_to_ready(Fixture.cluster)
        Fixture.api = Fixture.client()
        began = time.perf_counter()
        Fixture.api.list("Namespace")
        yield Fixture, 1000 * (ready + time.perf_counter() - began)
    finally:
        Fixture.doClassCleanups()
        Fixture.cluster.stop()


def measure_plane(plane, ready_ms, pods):
    time.sleep(SETTLE_SECONDS)
    figures = {READY: ready_ms, IDLE: plane.resident_mib(), BIND: plane.create_and_bind(pods)}
    time.sleep(SETTLE_SECONDS)
    figures[LIST_CPU], figures[LIST_WALL] = plane.list_pods()
    return {**figures, LOADED: plane.resident_mib()}


def measure_charts(plane, kubeconfig, charts):
    seconds = applications.install_charts(plane, kubeconfig, charts)
    time.sleep(SETTLE_SECONDS)
    return {CHARTS_CPU: seconds, CHARTS_MEMORY: plane.resident_mib()}


@contextlib.contextmanager
def real_plane():
    """The control plane, its time to start and its kubeconfig file."""
    real = RealKubernetes(controllers=True, scheduler=True,
                          scheduler_flags=["--kube-api-qps=5000", "--kube-api-burst=5000"])
    context = ssl.create_default_context(cafile=real.certificate)
    began = time.perf_counter()
    with real:
        ready_ms = 1000 * (time.perf_counter() - began)
        headers = {"Authorization": f"Bearer {real.token}"}
        plane = ControlPlane(lambda: Api(HOST, context, real.port, headers), list(real.pids.values()))
        yield plane, ready_ms, real.kubeconfig


@contextlib.contextmanager
def our_plane(network="own"):
    """With the network "shared", the node runs no containers."""
    with local_cluster(1, network) as (fixture, ready_ms):
        yield ControlPlane(fixture.client, [fixture.cluster.agent_pid(1)]), ready_ms, fixture.kubeconfig()


def measure_side(for_pods, for_charts, pods, charts):
    with for_pods as (plane, ready_ms, _):
        figures = measure_plane(plane, ready_ms, pods)
    with for_charts as (plane, _, kubeconfig):
        return figures | measure_charts(plane, kubeconfig, charts)


def pod_growth(plane, pods):
    first = plane.create_and_bind(pods)
    return (first + 9 * plane.create_and_bind(9 * pods)) / 10 / first


def measure_resident(pods, report):
    with local_cluster(1) as (fixture, _):
        fixture.import_images(sample_images.image(IMAGE))
        programs = memory.with_running_pods(fixture.api, fixture.cluster, pods)
    for name, mib in sorted(programs.items()):
        report.tell(Figure(f"{name}, PSS MiB", mib))
    report.tell(Figure(RESIDENT, sum(programs.values())))


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--pods", type=int, default=2000, help="pods to create, bind and list (default: 2000)")
    parser.add_argument("--growth", type=int, default=1000,
                        help="compare this many pods and custom objects, and 0.3 times as many Services"
                        " with 10 times as many")
    parser.add_argument("--charts", metavar="DIR", help="install its files NAMESPACE.yaml, from helm template "
                        "--include-crds (default: 20 releases of the sample chart)")
    parser.add_argument("--starts", type=int, default=20, help="pod starts and endpoint changes (default: 20)")
    parser.add_argument("--running", type=int, default=50, help="pods for a voter's memory (default: 50)")
    parser.add_argument("--only-memory", action="store_true", help="measure only a voter with running pods")
    parser.add_argument("--only-compose", action="store_true", help="measure only qdctl compose up beside kubectl")
    parser.add_argument("--alone", action="store_true", help="do not run the real control plane")
    parser.add_argument("--json", metavar="FILE", help="also write the figures to this file")
    options = parser.parse_args()
    if min(options.pods, options.growth, options.starts, options.running) < 1:
        parser.error("--pods, --growth, --starts and --running must be at least 1")
    report = Report("Kubernetes", {} if options.alone else TARGETS, GUARDS)
    if not options.only_memory:
        with local_cluster(1) as (fixture, _):
            fixture.import_images(sample_images.image(IMAGE))
            report.tell(Figure(COMPOSE, *compose_up.unchanged_cpu_ms(fixture)))
    if options.only_compose:
        return report.end(options.json)
    measure_resident(options.running, report)
    if options.only_memory:
        return report.end(options.json)
    load = (options.pods, applications.rendered_charts(options.charts))
    theirs = {} if options.alone else measure_side(real_plane(), real_plane(), *load)
    for name, ours in measure_side(our_plane(), our_plane("shared"), *load).items():
        report.tell(Figure(name, ours, theirs.get(name)))
        if name == IDLE:
            report.tell(Figure(IDLE_LIMIT, ours))
    for name, measure, count in ((GROWTH, pod_growth, options.growth),
                                 (SERVICES, applications.service_growth, max(options.growth * 3 // 10, 1)),
                                 (CUSTOM, applications.custom_growth, options.growth)):
        with our_plane() as (plane, _, _):
            report.tell(Figure(name, measure(plane, count)))
    with local_cluster(3) as (fixture, _):
        fixture.import_images(sample_images.image(IMAGE))
        report.tell(Figure(START, running.start_ms(fixture.api, options.starts)))
        report.tell(Figure(ENDPOINT, running.endpoint_change_ms(fixture.api, fixture.cluster.addresses[0],
                                                                options.starts)))
        report.tell(Figure(FAILOVER, running.failover_seconds(fixture.api, fixture.cluster)))
    report.end(options.json)


if __name__ == "__main__":
    main()
