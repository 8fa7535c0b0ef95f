# SPDX-License-Identifier: GPL-3.0-or-later
"""The four reference architectures boot from the cloud-configs in resources/cloud-configs.

A machine is a unit engine in its own namespaces, on a bridge. It has the packaged agent service and generator.
"""
import base64
import json
import os
import re
import shutil
import subprocess
import tempfile
from pathlib import Path

from bare_agents import BareAgent
from local_cluster import NODE_TOOLS, call, get, put
from qdtest import Case, main, program, proves, wait_for
from unit_machine import UnitMachine

RESOURCES = Path(os.environ["QD_SOURCE_DIR"], "resources")
BRIDGE = "qd-lan"
GATEWAY = "10.0.0.1"
TOOLS = f"{NODE_TOOLS}/usr/bin:{NODE_TOOLS}/usr/sbin:/usr/sbin:/usr/bin"
VENDOR = {
    "quarterdeckd.service": (RESOURCES / "systemd/quarterdeckd.service").read_text()
    .replace("@QD_BINDIR@/quarterdeckd", program("quarterdeckd")),
    # With a read-only /sys, it does not wait for udev.
    "systemd-networkd.service": "[Service]\nType=notify\nExecStart=/usr/bin/unshare --mount sh -c "
                                "'mount -t sysfs -o ro sysfs /sys && exec /lib/systemd/systemd-networkd'\n",
    "docker.service": f"[Service]\nType=notify\nEnvironment=PATH={TOOLS}\nExecStart=/usr/bin/env dockerd -H fd:// "
                      "--iptables=false --bridge=none --storage-driver=vfs --data-root=/run/docker-data\n",
}
# boot.env marks the node image, on which etcd2.service and fleet.service stand for the agent.
FIRST_BOOT = f"""
set -e
hostname "$1"
mountpoint -q /etc
mountpoint -q /var/lib
echo container-other >/run/systemd/container # not a local node: the examples write only there and to /run
touch /run/quarterdeck/boot.env
sh {RESOURCES}/systemd/quarterdeck-generator /run/systemd/system
rm /run/quarterdeck/boot.env
systemctl daemon-reload
"""


def ip(*words):
    subprocess.run(["ip", *words], check=True)


class Architectures(Case):
    @classmethod
    def setUpClass(cls):
        ip("link", "add", BRIDGE, "type", "bridge")
        cls.addClassCleanup(ip, "link", "delete", BRIDGE)
        ip("address", "add", f"{GATEWAY}/24", "dev", BRIDGE)
        ip("link", "set", BRIDGE, "up")

    def setUp(self):
        super().setUp()
        self.folder = tempfile.mkdtemp(prefix="qd-architectures-")
        self.addCleanup(shutil.rmtree, self.folder)
        self.values = {}

    def boot(self, example, name, host, static=False):
        """The machine gets 10.0.0.`host` as from DHCP, unless its cloud-config sets a static address."""
        machine = UnitMachine({}, net=True, vendor=VENDOR, sets_clock=False)
        self.addCleanup(machine.remove)
        self.addCleanup(machine.stop)
        machine.address = f"10.0.0.{host}"
        link = f"lan{machine.first}"
        ip("link", "add", link, "type", "veth", "peer", "name", "eth0", "netns", str(machine.first))
        # The namespace, and so the link, can outlive the machine's processes.
        self.addCleanup(subprocess.run, ["ip", "link", "delete", link], capture_output=True)
        ip("link", "set", link, "master", BRIDGE, "up")
        self.must(machine, "sh", "-c", FIRST_BOOT, "sh", name)
        if not static:
            self.must(machine, "sh", "-c", f"ip address add {machine.address}/24 dev eth0 && ip link set eth0 up")
        text = (RESOURCES / "cloud-configs" / example).read_text()
        for placeholder, value in self.values.items():
            text = text.replace(f": {placeholder}", f": {value}")
        machine.applied = self.must(machine, "env", f"COREOS_PRIVATE_IPV4={machine.address}",
                                    program("quarterdeck-cloudinit"), f"--from-file={machine.write('user-data', text)}")
        return machine

    def must(self, machine, *command):
        done = machine.run(*command, timeout=90)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def token(self, voter, *flags):
        return wait_for(lambda: voter.run(program("quarterdeckd"), "token", *flags).stdout.strip(), 30, "a token")

    def pair(self, voter):
        self.ctl("pair", self.token(voter, "--kind", "console", "--role", "admin"), "--address", voter.address)

    def ctl(self, *words):
        done = subprocess.run([program("qdctl"), "--config", f"{self.folder}/console", *words], capture_output=True,
                              text=True, timeout=120, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def await_nodes(self, count):
        self.ctl("cluster", "health", "--nodes", str(count), "--wait", "60")
        return {node["name"]: node for node in json.loads(self.ctl("node", "list", "--json"))["items"]}

    def boot_voters(self, example, first_host):
        service = BareAgent("discovery", "127.0.0.11").init()
        self.addCleanup(service.stop)
        service.start("--etcd-address", GATEWAY, "--discovery-port", "8087").must("authority", self.folder)
        self.values["DISCOVERY_URL"] = call(f"http://{GATEWAY}:8087", "GET", "/new?size=3")[1].strip()
        for placeholder, name in (("CA_CERTIFICATE", "ca.crt"), ("CA_KEY", "ca.key")):
            self.values[placeholder] = base64.b64encode(Path(self.folder, name).read_bytes()).decode()
        voters = [self.boot(example, f"core-{number}", first_host + number) for number in range(3)]
        self.pair(voters[0])
        return voters

    @staticmethod
    def etcdctl(machine, *words):
        return machine.run("env", "ETCDCTL_API=2", "etcdctl", "--total-timeout=10s", "--timeout=5s", *words)

    def start_unit(self, name, placement):
        path = Path(self.folder, name)
        path.write_text(f"[Service]\nExecStart=/bin/sleep 600\n[X-Fleet]\n{placement}\n")
        self.ctl("unit", "submit", str(path))
        self.ctl("unit", "start", name)

    @staticmethod
    def running_on(machines, name):
        return [machine for machine in machines if machine.show(name, "ActiveState") == "active"]

    @proves("U155", "U156", "U157")
    def test_1_single_node(self):
        node = self.boot("single-node.yml", "laptop", 10)
        self.pair(node)
        self.assertEqual([each["role"] for each in self.await_nodes(1).values()], ["Leader"])
        self.assertEqual(node.systemctl("is-enabled", "docker-tcp.socket").stdout, "enabled\n")
        listed = subprocess.run([shutil.which("docker", path=TOOLS), "-H", f"tcp://{node.address}:2375", "ps"],
                                capture_output=True, text=True, timeout=120, check=False)
        self.assertRegex(listed.stdout, "^CONTAINER ID +IMAGE +COMMAND +CREATED +STATUS +PORTS +NAMES", listed.stderr)

    @proves("U158")
    def test_2_small_cluster(self):
        voters = self.boot_voters("small-cluster.yml", 20)
        roles = {node["address"]: node["role"] for node in self.await_nodes(3).values()}
        self.assertEqual(sorted(roles.values()), ["Follower", "Follower", "Leader"])
        voters.sort(key=lambda voter: roles[voter.address])
        voters[2].stop()
        wait_for(lambda: self.etcdctl(voters[0], "set", "/after", "yes").returncode == 0, 30, "a write")

    @proves("U161", "U162", "U163")
    def test_3_development_cluster(self):
        voter = self.boot("development-voter.yml", "store", 101, static=True)
        self.pair(voter)
        self.await_nodes(1)
        self.ctl("node", "cordon", "etcdserver")
        self.values["WORKER_TOKEN"] = self.token(voter, "--kind", "worker")
        workers = [self.boot("development-worker.yml", f"worker-{number}", 30 + number) for number in (1, 2)]
        self.assertNotIn("runs no fleet units", workers[0].applied)
        self.assertEqual({name: (node["worker"], node["address"]) for name, node in self.await_nodes(3).items()},
                         {"etcdserver": (False, "10.0.0.101"), "worker-1": (True, "10.0.0.31"),
                          "worker-2": (True, "10.0.0.32")})
        self.assertEqual(self.etcdctl(workers[0], "set", "/shared", "yes").stdout, "yes\n")
        self.assertNotRegex(self.must(workers[0], "find", "/var/lib/quarterdeck"), r"\.wal|ca\.key")
        self.start_unit("app.service", "")
        (host,) = wait_for(lambda: self.running_on([voter, *workers], "app.service"), 30, "the unit")
        self.assertIn(host, workers)
        pid = host.show("app.service", "MainPID")

        self.must(voter, "systemctl", "stop", "quarterdeckd")
        self.assertNotEqual(self.etcdctl(workers[1], "get", "/shared").returncode, 0)
        self.must(host, "systemctl", "restart", "quarterdeckd")  # it becomes ready without a voter
        self.must(voter, "systemctl", "start", "quarterdeckd")
        for worker in workers:
            wait_for(lambda w=worker: self.etcdctl(w, "get", "/shared").stdout == "yes\n", 30, "the store's return")
        self.await_nodes(3)
        self.assertEqual(host.show("app.service", "MainPID"), pid)

        # A new DHCP lease.
        (moved,) = [worker for worker in workers if worker is not host]
        self.must(moved, "sh", "-c", "ip address flush dev eth0 && ip address add 10.0.0.39/24 dev eth0")
        self.must(moved, "systemctl", "restart", "quarterdeckd")
        wait_for(lambda: "10.0.0.39" in self.ctl("node", "list"), 30, "the new address")

    @proves("U164", "U165", "U166")
    def test_4_production_cluster(self):
        voters = self.boot_voters("production-voter.yml", 40)
        self.await_nodes(3)
        self.values["WORKER_TOKEN"] = self.token(voters[0], "--kind", "worker")
        workers = [self.boot("production-worker.yml", f"worker-{number}", 50 + number) for number in (1, 2)]
        nodes = self.await_nodes(5)
        self.assertEqual(sorted(name for name, node in nodes.items() if node["worker"]), ["worker-1", "worker-2"])
        self.assertEqual(nodes["worker-1"]["metadata"]["Disk"], "SSD")
        for role, machines, group in (("services", voters, "stable"), ("worker", workers, "beta")):
            name = f"{role}.service"
            self.start_unit(name, f"Global=true\nMachineMetadata=Role={role}")
            wait_for(lambda n=name, m=machines: self.running_on(voters + workers, n) == m, 30, name)
            self.assertIn(f"GROUP={group}\n", self.must(machines[0], "cat", "/etc/coreos/update.conf"))
        self.assertRegex(self.ctl("update", "status"), r"(?s)core-0 +\S+ +stable .*worker-1 +\S+ +beta ")
        voters[0].stop()
        for worker in workers:
            wait_for(lambda w=worker: self.etcdctl(w, "set", "/after", "yes").returncode == 0, 40, "a failover")

    @proves()
    def test_5_a_proxy_with_fleet_settings_says_what_it_needs(self):
        voter = self.boot("development-voter.yml", "store", 101, static=True)
        self.token(voter)
        text = (RESOURCES / "cloud-configs/development-worker.yml").read_text().partition("write_files:")[0]
        Path(self.folder, "proxy.yml").write_text(text)
        proxy = self.boot(f"{self.folder}/proxy.yml", "proxy", 60)
        self.assertIn("/etc/quarterdeck/worker-token", proxy.applied)
        wait_for(lambda: "To make it a worker" in str(proxy.journal("-u", "quarterdeckd")), 30, "the agent's warning")

    @proves()
    def test_6_a_worker_follows_a_restored_voter_and_replaces_it(self):
        voter, worker = BareAgent("voter", "127.0.0.21"), BareAgent("worker", "127.0.0.22")
        self.addCleanup(voter.stop)
        self.addCleanup(worker.stop)
        voter.init().start()
        self.ctl("pair", voter.must("token", *voter.places(), "--kind", "console", "--role", "admin"),
                 "--address", voter.address)
        worker.must("join", "--worker", self.ctl("cluster", "token", "--kind", "worker").strip(),
                    "--peer", voter.address, *worker.setup())
        worker.start().await_health()
        self.assertTrue(put(worker.endpoint(), "/kept", "yes"))
        voter.must("backup", *voter.places(), "--backup-dir", f"{self.folder}/backup")
        voter.kill()
        shutil.rmtree(f"{voter.dir}/state")
        shutil.move(f"{self.folder}/backup", f"{voter.dir}/state")
        voter.start("--force-new-cluster")
        wait_for(lambda: get(worker.endpoint(), "/kept") == "yes", 30, "the restored key")

        self.ctl("node", "promote", "worker")
        wait_for(lambda: "Follower" in self.ctl("node", "list"), 30, "the worker's vote")
        wait_for(lambda: re.search(r"worker +node +node +valid +\d", self.ctl("access", "list")), 20, "its record")
        self.ctl("node", "demote", "voter")  # the leader, and the node that qdctl is connected to
        wait_for(lambda: "running at 127.0.0.21 as a worker" in voter.log(), 30, "the restart")
        wait_for(lambda: put(voter.endpoint(), "/kept", "still"), 30, "a write through the former voter")
        self.assertRegex(self.ctl("node", "list"), r"voter .* Worker ")


if __name__ == "__main__":
    main()
