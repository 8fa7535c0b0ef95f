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

import running  # noqa: E402
import sample_images  # noqa: E402
from control_plane import ControlPlane  # noqa: E402
from kube_case import IMAGE, Api, KubeCase  # noqa: E402
from local_cluster import LocalCluster  # noqa: E402
from real_kubernetes import HOST, RealKubernetes  # noqa: E402
from report import Figure, Report, Target  # noqa: E402

READY = "start to serving, ms"
IDLE = "idle memory, MiB"
BIND = "create and bind, CPU ms per pod"
LIST_CPU = "list all pods, CPU ms"
LIST_WALL = "list all pods, ms"
LOADED = "memory with the pods, MiB"
GROWTH = "CPU per pod, 10 times the pods, multiple"
START = "pod Ready, median ms"
ENDPOINT = "endpoint change, median ms"
FAILOVER = "pods of a crashed node Ready again, s"
TARGETS = {READY: Target(times=10), IDLE: Target(times=10), BIND: Target(times=5), LIST_CPU: Target(times=2),
           LIST_WALL: Target(times=2), GROWTH: Target(most=1.5), START: Target(most=500), ENDPOINT: Target(most=200),
           FAILOVER: Target(most=15)}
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
def local_cluster(nodes):
    """The cluster, as a test class, and the milliseconds to /readyz plus those of the request that activates it."""
    class Fixture(KubeCase):
        cluster = LocalCluster(nodes, network="own")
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


def measure_real(pods):
    real = RealKubernetes(controllers=True, scheduler=True,
                          scheduler_flags=["--kube-api-qps=5000", "--kube-api-burst=5000"])
    context = ssl.create_default_context(cafile=real.certificate)
    began = time.perf_counter()
    with real:
        ready_ms = 1000 * (time.perf_counter() - began)
        headers = {"Authorization": f"Bearer {real.token}"}
        plane = ControlPlane(lambda: Api(HOST, context, real.port, headers), list(real.pids.values()))
        return measure_plane(plane, ready_ms, pods)


def measure_ours(pods):
    with local_cluster(1) as (fixture, ready_ms):
        return measure_plane(ControlPlane(fixture.client, [fixture.cluster.agent_pid(1)]), ready_ms, pods)


def measure_growth(pods):
    with local_cluster(1) as (fixture, _):
        plane = ControlPlane(fixture.client, [fixture.cluster.agent_pid(1)])
        first = plane.create_and_bind(pods)
        return (first + 9 * plane.create_and_bind(9 * pods)) / 10 / first


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--pods", type=int, default=2000, help="pods to create, bind and list (default: 2000)")
    parser.add_argument("--growth", type=int, default=1000, help="compare this many pods with 10 times as many")
    parser.add_argument("--starts", type=int, default=20, help="pod starts and endpoint changes (default: 20)")
    parser.add_argument("--alone", action="store_true", help="do not run the real control plane")
    parser.add_argument("--json", metavar="FILE", help="also write the figures to this file")
    options = parser.parse_args()
    if min(options.pods, options.growth, options.starts) < 1:
        parser.error("--pods, --growth and --starts must be at least 1")
    targets = {name: target for name, target in TARGETS.items() if not (options.alone and target.times)}
    report = Report("Kubernetes", targets)
    theirs = {} if options.alone else measure_real(options.pods)
    for name, ours in measure_ours(options.pods).items():
        report.tell(Figure(name, ours, theirs.get(name)))
    report.tell(Figure(GROWTH, measure_growth(options.growth)))
    with local_cluster(3) as (fixture, _):
        fixture.import_images(sample_images.image(IMAGE))
        report.tell(Figure(START, running.start_ms(fixture.api, options.starts)))
        report.tell(Figure(ENDPOINT, running.endpoint_change_ms(fixture.api, fixture.cluster.addresses[0],
                                                                options.starts)))
        report.tell(Figure(FAILOVER, running.failover_seconds(fixture.api, fixture.cluster)))
    report.end(options.json)


if __name__ == "__main__":
    main()
