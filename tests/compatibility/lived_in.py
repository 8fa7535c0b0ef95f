# SPDX-License-Identifier: GPL-3.0-or-later
"""The cluster of lived_in_fixture.py gets this release: node by node under load, or from its backup."""
import contextlib
import json
import os
import shutil
import socket
import subprocess
import threading
import time
import uuid
from collections.abc import Iterator

import fake_clock
from baseline import released_programs, upgrade_node
from kube_case import is_ready, wait_for_api
from lived_in_fixture import BLOG, FIXTURE, NODES, SECRET, LivedInCase
from local_cluster import call
from network_namespaces import node_namespace
from qdtest import main, wait_for
from store_writer import StoreWriter
from stored_state import renew_certificates

WORKLOADS = {"shop": 2, "blog": 1, "default": 1}  # the number of pods, by namespace
HURT = {("disk-limits", "Deployment/default/cache"), ("script-additions", "Automation/greet")}
# By port, path and host. A page has the service's name, and that of the service that first wrote to its volume.
PAGES = {
    (8081, "/", ""): "shop-web",
    (8081, "/cgi-bin/fetch?db", ""): "shop-db shop-db",
    (8082, "/", ""): "blog-web blog-web",
    (8082, "/cgi-bin/fetch?db.shop", ""): "shop-db shop-db",
    (8083, "/", ""): "cache",
    (80, "/", "cache.test"): "cache"}
FURTHER_ADDRESSES = {"10.99.0.{}": "/24", "fd00:99::{}": "/64 nodad"}
KUBELET_PORT = 10250
DISK_MEASUREMENT_SECONDS = 10


class UpgradeCase(LivedInCase):
    """Each test continues the one before."""
    maxDiff = None

    @classmethod
    def unpack(cls) -> None:
        subprocess.run(["tar", "--extract", "--file", FIXTURE], cwd=cls.root, check=True)
        for node in NODES:  # on a busy machine, an agent's restart outlasts the 5 s of a local cluster
            cls.update_json(f"node-{node}/node.json", presenceTtl=60)

    @classmethod
    def update_json(cls, path: str, **fields: object) -> None:
        (cls.root / path).write_text(json.dumps({**json.loads((cls.root / path).read_text()), **fields}))

    def get(self, node: int, port: int, path: str, host: str) -> str:
        """The page at the node's address, or the error."""
        url = f"http://{self.cluster.node_ips[node - 1]}:{port}{path}"
        run = subprocess.run(["nsenter", "--target", str(self.cluster.first_process(node)), "--net", "curl", "-fsS",
                              "--max-time", "30", "--header", f"Host: {host or 'any.test'}", url],
                             capture_output=True, text=True, check=False)
        return (run.stdout + run.stderr).strip()

    def wrong_pages(self) -> list[str]:
        wrong = []
        for node in range(1, self.cluster.count + 1):
            for request, expected in {**PAGES, (80, "/", "blog.test"): "error: 404"}.items():
                page = self.get(node, *request)
                if page != expected and not (expected.startswith("error") and expected in page):
                    wrong.append(f"{request} on node-{node}: {page}")
        return wrong

    def await_applications(self) -> None:
        for namespace, count in WORKLOADS.items():
            self.wait_pods("", count, is_ready, namespace, seconds=90)
        with contextlib.suppress(AssertionError):
            wait_for(lambda: not self.wrong_pages(), 20, "the applications respond")
        self.assertEqual(self.wrong_pages(), [])

    def add_addresses(self) -> None:
        """Gives each node a second IPv4 address and an IPv6 address. Until now, no application has responded there."""
        for node in range(1, self.cluster.count + 1):
            for address, prefix in FURTHER_ADDRESSES.items():
                node_namespace(self.cluster, node).sh(f"ip address add {address.format(node)}{prefix} dev eth0")

    def open_ports(self) -> set[tuple[str, int]]:
        """Where node 1 accepts the connections of the last node. Listeners on ports that the kernel has chosen are
        left out, because they change."""
        listening = node_namespace(self.cluster, 1).sh("ss --no-header --listening --tcp --numeric").splitlines()
        ports = {int(line.split()[3].rpartition(":")[2]) for line in listening} & {*range(32768)}
        ports |= {80, 443, 8081, 8082, 8083, 8111, 8112}
        ports |= {port["nodePort"] for each in self.api.list("Service", None)
                  for port in each["spec"].get("ports", []) if "nodePort" in port}
        visitor = node_namespace(self.cluster, self.cluster.count)

        def is_open(address: str, port: int) -> bool:
            with visitor.socket(family=socket.AF_INET6 if ":" in address else socket.AF_INET) as probe:
                probe.settimeout(3)
                return probe.connect_ex((address, port)) == 0
        addresses = [self.cluster.node_ips[0], *(address.format(1) for address in FURTHER_ADDRESSES)]
        return {(address, port) for address in addresses for port in ports if is_open(address, port)}

    def containers(self) -> dict[str, object]:
        pods = wait_for_api(lambda: self.api.list("Pod", None), 30, "the API")
        return {each["metadata"]["name"]: [(status.get("containerID"), status["restartCount"], status["state"])
                                           for status in each["status"].get("containerStatuses", [])] for each in pods}

    def findings(self) -> set[tuple[str, str]]:
        run = self.cluster.ctl("cluster", "upgrade", "check", "--json", check=False)
        self.assertTrue(run.stdout, run)
        found = json.loads(run.stdout)["findings"]
        self.assertEqual(run.returncode, 1 if found else 0, run.stderr)
        self.assertTrue(all(each["id"] and each["effect"] and each["remedy"] for each in found), found)
        return {(each["rule"], each["object"]) for each in found}

    def is_undecided(self) -> bool:
        health = self.cluster.ctl("cluster", "health", "--json", check=False).stdout
        return any(each["rule"] == "upgrade.undecided" for each in json.loads(health or "{}").get("problems", []))

    def is_migrated(self) -> bool:
        return "quarterdeck/migration" in self.api.get("Namespace", "kube-system")["metadata"].get("annotations", {})

    def is_confined(self, namespace: str) -> bool:
        return " /proc/interrupts " in self.shell(namespace, "web", "cat /proc/mounts")

    def plain_text_files(self) -> list[str]:
        logs = map(str, self.root.glob("node-*/state/wal"))
        return subprocess.run(["grep", "-rlaF", SECRET["word"], *logs], capture_output=True, text=True,
                              check=False).stdout.split()

    def accept_and_migrate(self) -> None:
        self.ctl("cluster upgrade accept --all --yes")
        wait_for_api(self.is_migrated, 60, "the migration ends")
        wait_for(lambda: not self.is_undecided(), 30, "health has no undecided object")
        self.assertEqual(self.findings(), set())
        wait_for(lambda: {row["state"] for row in self.cluster.items("encryption", "status")} == {"on"}, 60,
                 "every voter encrypts")
        self.assertEqual(self.plain_text_files(), [])
        self.assertEqual(self.api.get("Secret", "login")["data"], SECRET)

    def remove_disk_limit(self) -> None:
        removal = [{"op": "remove", "path": "/spec/template/spec/containers/0/resources"}]
        self.api.patch("Deployment", "cache", removal, patch_type="json")
        self.kubectl("rollout", "status", "deployment/cache")
        self.await_applications()
        self.assertEqual(HURT & self.findings(), {("script-additions", "Automation/greet")})

    def deploy_projects(self) -> None:
        """The labels' route needs consent, so the user removes them. Each project keeps its copy of the volume."""
        before = self.containers()
        self.assertRegex(self.ctl("compose up", directory="projects/blog", status=1), "Needs consent.*blog.test")
        self.assertEqual((self.wrong_pages(), self.containers()), ([], before))

        unlabelled = {**BLOG["services"]["web"], "labels": {}}
        self.write("projects/blog/compose.yaml", {**BLOG, "services": {"web": unlabelled}})
        self.write("projects/shop/state/db", "stale")
        for name in ("shop", "blog"):
            self.ctl("compose up --wait-timeout 90", directory=f"projects/{name}")
            self.await_applications()
        self.assertEqual(self.shell("shop", "web", "cat /state/db /state/ini /one.conf"), "rowinione")
        self.assertEqual(self.kubectl("-n", "blog", "get", "ingress", "-o", "name").stdout, "")

    def publish_at_all_addresses(self) -> None:
        """This also shows that open_ports() would have noticed a port that opens."""
        self.kubectl("annotate", "--overwrite", "service", "cache", "quarterdeck/published-addresses=all")
        wait_for(lambda: {(address.format(1), 8083) for address in FURTHER_ADDRESSES} <= self.open_ports(), 30,
                 "the port opens")


class Rolling(UpgradeCase):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.unpack()
        renew_certificates(cls.root)
        with released_programs():
            cls.start()
            cls.import_server()

    def assert_no_port_opened(self) -> None:
        allowed = KUBELET_PORT if self.is_migrated() else None
        self.assertEqual({each for each in self.open_ports() - self.ports if each[1] != allowed}, set())

    @contextlib.contextmanager
    def undisturbed(self) -> Iterator[None]:
        """No container restarts, no visit fails, no port opens, and no acknowledged write is lost."""
        before, failures, done = self.containers(), [], threading.Event()

        def visit() -> None:
            while not done.wait(0.5):
                failures.extend(self.wrong_pages())
        visitor = threading.Thread(target=visit)
        self.writer = StoreWriter(self.cluster)
        visitor.start()
        self.writer.start()
        try:
            yield
        finally:
            done.set()
            visitor.join()
            self.writer.stop()

        self.assertEqual(failures + self.wrong_pages(), [])
        self.assertEqual(self.containers(), before)
        self.assert_no_port_opened()
        listing = json.loads(call(self.cluster.endpoint(1), "GET", "/v2/keys/writes?quorum=true")[1])
        self.assertLessEqual(set(self.writer.acknowledged), {each["key"] for each in listing["node"]["nodes"]})

    def test_1_the_check_names_what_is_hurt_while_the_old_release_runs(self) -> None:
        self.add_addresses()
        self.await_applications()
        self.assertTrue(self.plain_text_files())
        self.assertFalse(self.is_confined("shop"))
        type(self).ports = self.open_ports()
        self.assertLessEqual(HURT, self.findings())

    def test_2_without_a_decision_nothing_changes(self) -> None:
        with self.undisturbed():
            for node in NODES:
                upgrade_node(self.cluster, node)
                self.writer.await_writes()
            wait_for(self.is_undecided, 60, "health names the undecided objects")
            self.assertLessEqual(HURT, self.findings())
            time.sleep(2 * DISK_MEASUREMENT_SECONDS)  # no event shows that a pod was spared
        self.assertFalse(self.is_migrated())

    def test_3_the_migration_restarts_and_opens_nothing(self) -> None:
        self.remove_disk_limit()
        with self.undisturbed():
            self.accept_and_migrate()

    def test_4_a_container_is_confined_from_its_next_start(self) -> None:
        self.assertFalse(self.is_confined("shop"))
        self.kubectl("-n", "shop", "delete", "pods", "--all")
        self.await_applications()
        self.assertTrue(self.is_confined("shop"))

    def test_5_the_old_qdctl_cannot_deploy(self) -> None:
        before = self.containers()
        with released_programs():
            self.assertIn("can only read", self.ctl("compose up", directory="projects/blog", status=1))
        self.assertEqual(self.containers(), before)

    def test_6_a_deployment_opens_merges_and_breaks_nothing(self) -> None:
        self.deploy_projects()
        self.assert_no_port_opened()
        self.publish_at_all_addresses()

    def test_7_the_trash_and_the_automations_work(self) -> None:
        self.ctl("trash restore wiki")
        self.assertEqual(self.api.get("Secret", "login", "wiki")["data"], SECRET)
        volume, = (row for row in self.cluster.items("volume", "list") if row["claim"] == "wiki/data")
        notes = self.root.glob(f"node-*/state/{volume['directory']}/note")
        self.assertEqual([each.read_text() for each in notes], ["kept\n"])
        for name in ("plain", "typed"):
            self.assertIn("42", self.ctl(f"automation run {name}"))


class FromBackup(UpgradeCase):
    """Only this release runs, on one new machine."""
    NODES = 1

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.unpack()
        (cls.root / "cluster.json").unlink()
        for path in ("node-1/state", "node-2", "node-3"):
            shutil.rmtree(cls.root / path)
        cls.update_json("node-1/node.json", machineId=uuid.uuid4().hex)

        # The CA in the backup expires, so the restore runs half an hour after the recording.
        clock = fake_clock.environment(f"{int((cls.root / 'time').read_text()) + 1800 - int(time.time()):+d}")
        cls.on_state(1, "restore", cls.root / "backups", "--password-file", cls.root / "password",
                     env={**os.environ, **clock})
        renew_certificates(cls.root)
        identity = json.loads((cls.root / "node-1/state/identity.json").read_text())
        cls.update_json("console/profiles/local.json", clusterId=identity["clusterId"],
                        addresses=cls.cluster.addresses[:1])
        cls.start()
        cls.import_server()

    def assert_no_further_address_serves(self) -> None:
        self.assertEqual({each for each in self.open_ports()
                          if each[0] != self.cluster.node_ips[0] and each[1] in (8081, 8082, 8083)}, set())

    def test_1_the_applications_return_and_wait_for_a_decision(self) -> None:
        self.add_addresses()
        self.await_applications()
        wait_for(self.is_undecided, 60, "health names the undecided objects")
        self.assertLessEqual(HURT, self.findings())
        self.assertFalse(self.is_migrated())
        self.assert_no_further_address_serves()

    def test_2_the_migration_restarts_and_opens_nothing(self) -> None:
        self.remove_disk_limit()
        before = self.containers()
        self.accept_and_migrate()
        self.assertEqual((self.wrong_pages(), self.containers()), ([], before))
        self.assert_no_further_address_serves()

    def test_3_a_deployment_opens_merges_and_breaks_nothing(self) -> None:
        self.deploy_projects()
        self.assert_no_further_address_serves()
        self.assertTrue(self.is_confined("shop"))
        self.publish_at_all_addresses()


if __name__ == "__main__":
    main()
