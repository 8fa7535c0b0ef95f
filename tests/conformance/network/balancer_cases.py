# SPDX-License-Identifier: GPL-3.0-or-later
"""The two load-balancer examples with real nginx containers, under load, through the loss of nodes (AK-6 to AK-11)."""
import collections
import contextlib
import re
import subprocess
import sys
import threading
import urllib.request

from docker_case import DockerCase
from qdtest import SOURCE, main, program, proves, wait_for

BALANCER = ("confdata.service", "confd.service", "nginx.service")
PORTS = (8080, 8081, 8082)


def pair(port):
    return [f"backend@{port}.service", f"backend-register@{port}.service"]


def page(url):
    """The name of the back end, or the error."""
    try:
        with urllib.request.urlopen(url, timeout=60) as response:
            return response.read().decode().split()[-1]
    except OSError as error:
        return f"error: {error}"


class LoadBalancers(DockerCase):
    def example(self, *words):
        return subprocess.run([sys.executable, f"{SOURCE}/tools/example.py", "--qdctl", program("qdctl"), "--dir",
                               self.cluster.dir, *words], stdout=subprocess.PIPE, text=True, timeout=400,
                              check=True).stdout.strip()

    def url(self, node, port=80):
        return f"http://{self.cluster.addresses[node - 1]}:{port}/"

    def await_backends(self, url, *names):
        wait_for(lambda: {page(url) for _ in range(12)} == set(names), 120, f"{url} to reach exactly {names}")

    def pool(self, node):
        text = self.docker("exec", "nginx.service", "cat", "/etc/nginx/nginx.conf", node=node)
        return sorted(map(int, re.findall(r"server [\d.]+:(\d+);", text)))

    @contextlib.contextmanager
    def load(self, *urls):
        """Four clients request pages during the block, and none may fail."""
        done = threading.Event()
        results = []

        def client(url):
            while not done.wait(0.01):
                results.append(page(url))
        clients = [threading.Thread(target=client, args=(urls[i % len(urls)],)) for i in range(4)]
        for each in clients:
            each.start()
        try:
            wait_for(lambda: len(results) > 50, 60, "the load to begin")
            yield
        finally:
            done.set()
            for each in clients:
                each.join()
        print(f"{len(results)} requests under load")
        self.assertEqual([result for result in results if result.startswith("error")], [])

    @proves("K34", "K36", "K37", "K45", "K46", "K64")
    def test_1_one_command_starts_the_nginx_example(self):
        url = self.example("nginx")
        self.await_running(1, *(name for port in PORTS for name in pair(port)), *BALANCER[1:], seconds=120)
        self.assertEqual((len(self.states(1)), self.states(1)["confdata.service"]), (9, ("active", "exited")))
        node = self.place("nginx.service")
        self.assertEqual(({self.place(name) for name in BALANCER}, url), ({node}, self.url(node)))
        self.await_backends(url, *(f"backend-{port}" for port in PORTS))
        shares = collections.Counter(page(url) for _ in range(300))
        self.assertTrue(all(95 <= shares[f"backend-{port}"] <= 105 for port in PORTS), shares)
        self.assertEqual(self.inspect("nginx.service", ".HostConfig.VolumesFrom", node), "[conf-data]")

    @proves("K35", "K41", "K49", "K50")
    def test_2_the_pool_shrinks_and_grows_without_a_failed_request(self):
        node = self.place("nginx.service")
        started = self.inspect("nginx.service", ".State.StartedAt", node)
        with self.load(self.url(node)):
            self.run_at(1, "unload", *pair(8080))
            wait_for(lambda: self.pool(node) == [8081, 8082], 120, "a pool of two")
            self.run_at(1, "start", *pair(8083))
            self.await_backends(self.url(node), "backend-8081", "backend-8082", "backend-8083")
        self.assertEqual(self.pool(node), [8081, 8082, 8083])
        self.assertEqual(self.inspect("nginx.service", ".State.StartedAt", node), started)

    @proves("K35", "K51", "K63")
    def test_3_both_balancers_serve_through_the_loss_of_a_back_end_node(self):
        self.example("vulcand")
        apps = {self.wait_for_place(f"app@{port}.service"): f"app-{port}" for port in (8090, 8091, 8092)}
        for each in self.ids:
            self.await_backends(self.url(each, 8181), *apps.values())
        node = self.place("nginx.service")
        lost = self.others(node)[0]
        kept = [port for port in (8081, 8082, 8083) if self.place(pair(port)[0]) != lost]
        with self.load(self.url(node), self.url(node, 8181)):
            self.cluster.crash(lost)
            wait_for(lambda: self.pool(node) == kept, 120, "the lost back end to leave the pool")
            wait_for(lambda: self.sh("curl -s --noproxy '*' 127.0.0.1:8182/v2/backends/app/servers", node)
                     .count("URL") == 2, 120, "the lost server's key to expire")
        self.start_node(lost)
        self.await_backends(self.url(lost, 8181), *apps.values())
        self.example("vulcand", "--remove")
        wait_for(lambda: not any(name.startswith(("app", "vulcand")) for name in self.states(node)), 120, "the removal")

    def wait_for_place(self, unit):
        return wait_for(lambda: self.place(unit), 60, f"a node for {unit}")

    @proves("K35")
    def test_4_the_balancer_moves_and_is_rebuilt_from_the_store(self):
        lost = self.place("nginx.service")
        kept = [port for port in (8081, 8082, 8083) if self.wait_for_place(pair(port)[0]) != lost]
        survivor = self.others(lost)[0]
        self.cluster.crash(lost)
        wait_for(lambda: {self.place(name, survivor) for name in BALANCER} in ({each} for each in self.others(lost)),
                 120, "the three units to move together")
        self.await_backends(self.url(self.place("nginx.service", survivor)), *(f"backend-{port}" for port in kept))
        self.assertEqual(len(kept), 2)
        self.assertEqual(self.example("nginx", "--url"), self.url(self.place("nginx.service", survivor)))


if __name__ == "__main__":
    main()
