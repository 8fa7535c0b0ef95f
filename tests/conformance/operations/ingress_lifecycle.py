# SPDX-License-Identifier: GPL-3.0-or-later
"""The ingress of a voter and a worker, from a cluster that has never used Kubernetes to the worker's removal."""
import pathlib
import re
import ssl

from ingress_case import NETWORKING, IngressCase, backend, site
from kube_case import manifest
from local_cluster import LocalCluster
from network_namespaces import node_namespace
from qdtest import main, proves, wait_for


class IngressLifecycle(IngressCase):
    @classmethod
    def setUpClass(cls):  # the base class would use the Kubernetes API
        cls.cluster = LocalCluster(1, network="own", workers=1)
        cls.addClassCleanup(cls.cluster.stop)
        cls.cluster.start("--presence-ttl", "60")
        cls.space, cls.ips, cls.api = node_namespace(cls.cluster, 1), cls.cluster.node_ips, cls.client()

    def assert_site_is_served(self):
        trusting = ssl.create_default_context(cadata=self.cluster.ctl("certificate", "ca").stdout)
        for node in (1, 2):
            self.assertEqual(self.responds(308, "unit.test", node=node, tls=trusting).code, 308)

    @proves()
    def test_1_it_works_as_the_first_thing_in_a_cluster(self):
        self.cluster.ctl("certificate", "issuer", "cluster")
        self.assertNotEqual(self.cluster.ctl("store", "ls", "/registry/namespaces", check=False).returncode, 0)
        self.cluster.ctl("ingress", "enable", "--node", "node-1", "--node", "node-2")
        unit = pathlib.Path(self.cluster.dir, "site.service")
        unit.write_text("[Service]\nExecStart=/bin/sleep 1000\n"
                        "[X-Ingress]\nHost=unit.test\nRedirect=https://other.test\nTLSSecret=site\n")
        self.cluster.ctl("unit", "submit", str(unit))
        self.cluster.ctl("unit", "start", unit.name)
        self.assert_site_is_served()

    @proves()
    def test_2_full_namespaces_leave_the_other_sites_alone(self):
        padding = ".".join(["a" * 55] * 4)
        for name in ("dev", "prod", "stage"):
            self.api.create(manifest("Namespace", name))
            self.addCleanup(self.api.call, "DELETE", f"{NETWORKING}/namespaces/{name}/ingresses")
            for i in range(5):
                rules = [{"host": f"h{j}-{i}.{padding}.{name}.test"} for j in range(250)]
                self.ingress(f"i{i}", *rules, namespace=name, defaultBackend=backend("web"))
        self.wait_row("ingress routes", source="ingress/stage/i4", state="Rejected")
        status = wait_for(lambda: (now := self.status())["ready"] and now, 60, "the routes are loaded")
        self.assertRegex(status["warnings"][0], "too many: dev, prod, stage$")
        self.assert_site_is_served()
        self.wait_problem("ingress.route")

    @proves()
    def test_3_a_removed_node_stops_serving_and_erases_its_keys(self):
        worker = node_namespace(self.cluster, 2)
        self.cluster.ctl("network", "backend", "wireguard", timeout=200)
        (key,) = pathlib.Path(self.cluster.dir).glob("node-2/*/network/wireguard.key")
        data = key.parent.parent / "volumes" / "kept"
        data.parent.mkdir(exist_ok=True)
        data.write_text("rows")
        self.assertIn("PRIVATE KEY", worker.sh("cat /run/quarterdeck/ingress/*.data"))
        self.assertIn(":443", worker.sh("ss -ltn"))
        self.cluster.ctl("node", "remove", "node-2", "--yes")
        wait_for(lambda: not self.cluster.pid_of(2, "haproxy"), 60, "HAProxy has stopped")
        wait_for(lambda: "ingress" not in worker.sh("ls /run/quarterdeck"), 20, "its files are gone")
        self.assertNotRegex(worker.sh("ss -ltn"), r":443\b")
        wait_for(lambda: not re.search("flannel|quarterdeck-guard", worker.sh("ip link; nft list tables")), 20,
                 "its overlay is gone")
        wait_for(lambda: not key.exists(), 20, "its key is erased")
        self.assertEqual(data.read_text(), "rows")

    @proves()
    def test_4_an_ingress_that_nothing_serves_gets_an_event(self):
        def events():
            return {each["involvedObject"]["name"]: each["message"]
                    for each in self.api.call("GET", "/api/v1/namespaces/default/events")["items"]
                    if each["reason"] == "ClassNotServed"}
        self.ingress("ours", site("ours.test"))
        self.ingress("theirs", site("theirs.test"), ingressClassName="nginx")
        self.assertIn('"nginx" does not exist', wait_for(lambda: events().get("theirs"), 30, "the event"))
        self.assertNotIn("ours", events())
        self.cluster.ctl("ingress", "disable")
        self.assertIn("qdctl ingress enable", wait_for(lambda: events().get("ours"), 30, "the event"))


if __name__ == "__main__":
    main()
