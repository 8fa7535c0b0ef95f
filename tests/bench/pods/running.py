# SPDX-License-Identifier: GPL-3.0-or-later
"""Latencies of running pods, on a local cluster whose nodes have their own networks."""
import statistics
import time
import urllib.request

from kube_case import HTTPD, container, is_ready, pod, service, workload
from qdtest import wait_for


def start_ms(api, starts):
    """The median time from creating a pod to its Ready event. The first start unpacks the image and does not count."""
    times = []
    for number in range(starts + 1):
        name = f"start-{number}"
        with api.watch("Pod", fieldSelector=f"metadata.name={name}") as watch:
            began = time.perf_counter()
            api.create(pod(name, nodeSelector={"kubernetes.io/hostname": "node-1"}))
            watch.until(lambda event: is_ready(event["object"]))
            times.append(time.perf_counter() - began)
            api.delete("Pod", name)
            watch.until(lambda event: event["type"] == "DELETED")
        time.sleep(0.2)
    return 1000 * statistics.median(times[1:])


def endpoint_change_ms(api, address, changes):
    """The median time from changing a Service's selector to the first response from the other pod."""
    def responder():
        try:
            with opener.open(f"http://{address}:30100/", timeout=2) as response:
                return response.read().decode().strip()
        except OSError:
            return ""

    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    for name in ("blue", "green"):
        api.create(pod(name, container(script=HTTPD), labels={"app": name}))
    switch = service("switch", type="NodePort")
    switch["spec"]["ports"][0]["nodePort"] = 30100
    api.create(switch)
    times = []
    for number in range(changes + 2):
        name = ("blue", "green")[number % 2]
        began = time.perf_counter()
        api.patch("Service", "switch", {"spec": {"selector": {"app": name}}})
        while responder() != name:
            if time.perf_counter() - began > 60:
                raise RuntimeError(f"the Service does not reach {name}")
            time.sleep(0.002)
        times.append(time.perf_counter() - began)
        time.sleep(0.3)
    return 1000 * statistics.median(times[2:])


def failover_seconds(api, cluster):
    """From the crash of node 3 until a Deployment has all its replicas Ready on the other nodes."""
    def ready_nodes():
        response = api.request("GET", "/api/v1/namespaces/default/pods", labelSelector="app=spread")
        pods = response.body["items"] if response.code == 200 else []
        return [each["spec"]["nodeName"] for each in pods if is_ready(each)]

    api.create(workload("Deployment", "spread", replicas=6))
    wait_for(lambda: len(ready_nodes()) == 6, 60, "six replicas")
    if "node-3" not in ready_nodes():
        raise RuntimeError("no replica runs on node-3")
    began = time.perf_counter()
    cluster.crash(3)
    wait_for(lambda: sum(node != "node-3" for node in ready_nodes()) == 6, 60, "six replicas on other nodes")
    return time.perf_counter() - began
