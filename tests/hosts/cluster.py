# SPDX-License-Identifier: GPL-3.0-or-later
"""Follows the start of docs/reference/install.md on three blank hosts, then uses, breaks and removes the cluster."""
import functools
import json
import re
import shutil
import time
from collections.abc import Callable

import lived_in
import packages
from guide import Section
from host_cluster import INSTALL_GUIDE, REPLICAS, HostCase, eventually, fetch_page
from qdtest import main, time_bound
from stock_host import Host, log, on_each

DETECTION_SECONDS = 10
PRESENCE_SECONDS = 30
FAULT_TABLE = "inet test_fault"
# Its pods are ready while /ready exists.
SHOP = """
apiVersion: apps/v1
kind: Deployment
metadata: {name: shop}
spec:
  replicas: 2
  selector: {matchLabels: {app: shop}}
  template:
    metadata: {labels: {app: shop}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - name: shop
        image: busybox
        imagePullPolicy: IfNotPresent
        command: [sh, -c, "touch /ready; exec httpd -f -p 80 -h /"]
        readinessProbe: {httpGet: {path: /ready, port: 80}, periodSeconds: 1, failureThreshold: 1}
---
apiVersion: v1
kind: Service
metadata: {name: shop}
spec: {selector: {app: shop}, ports: [{port: 80}]}
"""


def processes(host: Host, pattern: str) -> list[str]:
    """The PID and name of each process whose name matches."""
    names = host.output("grep -sH '' /proc/[0-9]*/comm || true")
    return re.findall(rf"(?m)^/proc/(\d+/comm:(?:{pattern}))$", names)


def machine_state(host: Host) -> dict[str, list[str]]:
    """What purging must restore. iptables keeps its empty built-in chains, so only its rules are compared."""
    def lines(command: str) -> list[str]:
        return sorted(" ".join(line.split()) for line in host.in_network(*command.split()).splitlines())

    docker = host.attempt(r"pid=$(cat /run/docker.pid); tr '\0' '\n' </proc/$pid/cmdline")
    return {
        "links": [re.sub(r"(?<=^veth).*|@.*", "", line.split()[0]) for line in lines("ip -brief link")],
        "addresses": [line.split()[3] for line in lines("ip -4 -oneline address")],
        "routes": [line.removesuffix(" linkdown") for line in lines("ip -4 route show table all")],
        "nftables": [line for line in lines("nft list tables")
                     if not re.fullmatch("table ip6? (filter|nat|raw|mangle)", line)],
        "iptables": [line for line in lines("iptables-nft-save") + lines("ip6tables-nft-save")
                     if re.match(r"-A |:\S+ - ", line)],
        "mounts": [re.sub(r"(?<=docker/netns/)\w+", "", mount) for mount in host.mounts()
                   if not mount.startswith("/run/credentials/")],
        "Docker's options": docker.stdout.split() if docker.returncode == 0 else [],
        "processes": processes(host, "quarterdeck.*|httpd|runc.*|conmon"),
    }


class Cluster(HostCase):
    maxDiff = None
    blank_state: dict[str, dict[str, list[str]]] = {}
    earlier_processes: list[str] = []

    @classmethod
    def install(cls) -> None:
        cls.cluster.start(packages.current())
        cls.blank_state["node-3"] = machine_state(cls.cluster.voters[2])
        cls.cluster.follow(Section(INSTALL_GUIDE, "Set up a cluster").steps[:-1])

    def setUp(self) -> None:
        super().setUp()
        self.first = self.cluster.first
        if not self._testMethodName.startswith("test_01"):
            self.cluster.repair()

    @classmethod
    @functools.cache
    def worker(cls) -> Host:
        """A worker that was lived in before it was installed from the apt repository."""
        host = cls.cluster.new_host(4)
        lived_in.move_in(host)
        cls.blank_state[host.name] = machine_state(host)
        cls.earlier_processes = processes(host, "dockerd|nc")
        shutil.copytree(packages.current(), host.root / "srv/quarterdeck")
        cls.cluster.run_step(host, Section(INSTALL_GUIDE, "The apt repository").step("apt update"))
        command = Section(INSTALL_GUIDE, "Add nodes later").command("quarterdeckd token --print-join-command --kind")
        assert "docker0" not in host.run(cls.cluster.first.run(command))
        cls.cluster.workers.append(host)
        return host

    def move_a_replica_to(self, host: Host) -> None:
        if any(pod["spec"].get("nodeName") == host.name for pod in self.cluster.pods()):
            return
        others = " ".join(other.name for other in self.cluster.nodes if other is not host)
        self.first.run(f"for node in {others}; do qdctl node cordon $node; done")
        try:
            self.first.run(f"kubectl delete pod {self.cluster.pods()[0]['metadata']['name']}")
            self.first.run("kubectl rollout status deployment/web --timeout=120s")
        finally:
            self.first.run(f"for node in {others}; do qdctl node uncordon $node; done")
        self.assertIn(host.name, [pod["spec"].get("nodeName") for pod in self.cluster.pods()])

    def test_01_the_service_answers_from_every_node(self) -> None:
        output = self.cluster.run_step(self.first, Section(INSTALL_GUIDE, "Set up a cluster").steps[-1])
        self.assertEqual(output.count("Hello from web-"), len(self.cluster.nodes))
        self.cluster.check_service()
        pods = self.cluster.pods()
        self.assertEqual(len({pod["status"]["podIP"] for pod in pods}), REPLICAS)
        self.assertEqual({pod["spec"]["nodeName"] for pod in pods}, {host.name for host in self.cluster.nodes})

    def test_02_pods_resolve_names(self) -> None:
        self.cluster.check_dns()

    def test_03_root_manages_the_cluster_from_every_voter(self) -> None:
        for host in self.cluster.voters:
            self.assertIn("/ shared", host.mounts())
            self.assertIn(self.first.name, host.run("qdctl node list"))
        self.addCleanup(self.first.run, "fleetctl destroy hello.service")
        step = Section(INSTALL_GUIDE, "Run a unit").steps[0]
        self.cluster.run_step(self.first, step)
        eventually(lambda: self.assertIn("hello from node-", self.first.output(step.commands[-1])), 15, "the unit logs")

    def test_04_a_volume_keeps_its_data_through_a_restart_and_a_reboot(self) -> None:
        use, delete = Section("docs/guide/kubernetes.md", "Claim a volume").steps

        def await_starts(count: int) -> None:
            eventually(lambda: self.assertEqual(self.first.output(use.commands[-1]).count("Started"), count), 60,
                       "the log has each start")
        self.first.run("cp /usr/share/quarterdeck/examples/notes.yaml .")
        self.cluster.run_step(self.first, use)
        await_starts(2)
        name = self.first.run("kubectl get pod notes-0 -o jsonpath={.spec.nodeName}")
        host = next(host for host in self.cluster.nodes if host.name == name)
        self.cluster.reboot(host)
        self.cluster.await_working()
        await_starts(3)
        self.cluster.run_step(self.first, delete)
        eventually(lambda: self.assertEqual(host.output("ls /var/lib/quarterdeck/kube/volumes"), ""), 30,
                   "the data is deleted")

    def test_05_a_debug_container_sees_its_target_and_its_log_is_on_the_host(self) -> None:
        pod = self.cluster.pods()[0]
        name, target = pod["metadata"]["name"], pod["spec"]["containers"][0]["name"]
        host = next(host for host in self.cluster.nodes if host.name == pod["spec"]["nodeName"])
        agent = {"nodeName": host.name, "terminationGracePeriodSeconds": 1,
                 "volumes": [{"name": "logs", "hostPath": {"path": "/var/log"}}],
                 "containers": [{"name": "agent", "image": "busybox", "command": ["sleep", "1000"],
                                 "volumeMounts": [{"name": "logs", "mountPath": "/var/log"}]}]}
        self.first.write("/root/agent.json", json.dumps(
            {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "log-agent"}, "spec": agent}))
        self.addCleanup(self.first.run, "kubectl delete -f agent.json")
        self.first.run("kubectl apply -f agent.json && kubectl wait --for=condition=Ready pod/log-agent")
        debugger = {"name": "debugger", "image": "busybox", "command": ["ps"], "targetContainerName": target}
        pod["spec"]["ephemeralContainers"] = [debugger]
        # The `kubectl debug` of Debian 12 predates today's form of this subresource.
        self.first.write("/root/debug.json", json.dumps(pod))
        self.first.run(f"kubectl replace --raw /api/v1/namespaces/default/pods/{name}/ephemeralcontainers "
                       "-f debug.json >/dev/null")
        read = f"exec log-agent -- sh -c 'cat /var/log/pods/default_{name}_*/debugger/0.log'"
        eventually(lambda: self.assertRegex(self.cluster.kubectl(read), "stdout F .*httpd"), 20, "the log is written")

    def test_10_reboot_of_each_host(self) -> None:
        self.first.run("qdctl store set /before-reboot kept")
        for host in self.cluster.voters:
            self.cluster.reboot(host)
            self.cluster.await_working()
        self.assertEqual(self.first.run("qdctl store get /before-reboot"), "kept")
        self.cluster.await_healthy()

    def test_11_power_failure_of_all_hosts(self) -> None:
        self.first.run("qdctl store set /before-power-failure kept")
        on_each(self.cluster.nodes, Host.power_off)
        on_each(self.cluster.nodes, Host.boot)
        self.cluster.await_members()
        self.cluster.await_working()
        self.assertEqual(self.first.run("qdctl store get /before-power-failure"), "kept")

    def test_12_flushed_firewall_rules_return(self) -> None:
        """Debian's nftables.conf begins with `flush ruleset`, so every reload of the firewall does this."""
        host = self.cluster.voters[1]
        self.addCleanup(self.first.attempt, "qdctl container rm -f published")
        self.first.run(f"qdctl container run -d --node {host.name} --name published -p 8088:80 busybox "
                       "sh -c 'echo published >/var/www/index.html; exec httpd -f -h /var/www'")

        def check_port() -> None:
            self.assertEqual(self.first.output(f"curl --silent --max-time 2 http://{host.address}:8088/"), "published")

        eventually(check_port, 15, "the published port answers")
        self.addCleanup(on_each, self.cluster.nodes, lambda node: node.attempt("nft delete table inet filter"))
        for command in ("nft flush ruleset", "systemctl restart nftables"):
            on_each(self.cluster.nodes, lambda node, command=command: node.run(command))
            self.cluster.await_working(10)
            eventually(check_port, 10, "the published port answers again")

    def test_13_workloads_survive_a_crash_of_the_unit_engine(self) -> None:
        host = next(host for host in self.cluster.nodes if processes(host, "httpd"))
        servers = processes(host, "httpd")
        main_pid = "systemctl show --value --property MainPID quarterdeck-unitd"
        engine = host.output(main_pid)
        host.run(f"kill -9 {engine}")
        eventually(lambda: self.assertNotIn(host.output(f"systemctl -q is-active quarterdeck-unitd; {main_pid}"),
                                            (engine, "0")), 15, "the engine restarts")
        self.cluster.await_working()
        self.assertEqual(processes(host, "httpd"), servers)
        self.cluster.await_healthy()
        self.assertEqual(processes(host, "httpd"), servers)

    def test_20_docker_units_reach_each_other(self) -> None:
        hosts = self.cluster.voters[:2]  # the third stays blank, for the test of purging
        for host in hosts:
            host.install("docker.io", "etcd-client")
            host.run("systemctl restart quarterdeckd")
            self.cluster.await_members()
        self.check_docker_units(hosts)

    def test_21_a_worker_joins_and_its_earlier_container_keeps_running(self) -> None:
        worker = self.worker()
        self.move_a_replica_to(worker)
        self.cluster.await_working()
        self.assertEqual(processes(worker, "dockerd|nc"), self.earlier_processes)
        lived_in.check(worker)

    def test_22_reboot_of_the_worker(self) -> None:
        self.move_a_replica_to(self.worker())
        self.cluster.reboot(self.worker())
        self.cluster.await_working()
        self.cluster.await_healthy()
        lived_in.check(self.worker())

    def check_fault_is_reported(self, cause: str, inject: Callable[[], object], undo: Callable[[], object]) -> None:
        """Both commands must fail and name the `cause`, a regular expression, and pass again after the repair."""
        def check(command: str) -> None:
            result = self.first.attempt(command, 60)
            self.assertEqual(result.returncode, 1, result.stdout)
            problems = [line for line in result.stdout.splitlines() if not line.startswith("passed")]
            self.assertRegex("\n".join(problems), re.compile(cause, re.IGNORECASE))
            log(f"{command}:\n{result.stdout}")

        self.cluster.await_healthy()
        inject()
        try:
            began = time.monotonic()
            eventually(lambda: check("qdctl cluster health --strict"), DETECTION_SECONDS, "health reports the fault")
            with time_bound():
                self.assertLess(time.monotonic() - began, DETECTION_SECONDS)
            check("qdctl doctor")
        finally:
            undo()
        self.cluster.await_healthy()

    def check_dropped_packets_are_reported(self, cause: str, host: Host, rule: str) -> None:
        table = f"table {FAULT_TABLE} {{ chain input {{ type filter hook input priority -10; {rule} drop; }}; }}"
        log(f"{host.name} drops: {rule}")
        self.check_fault_is_reported(cause, lambda: host.in_network("nft", table),
                                     lambda: host.in_network("nft", f"delete table {FAULT_TABLE}"))

    def test_30_a_broken_overlay_is_reported(self) -> None:
        host = self.cluster.voters[1]
        self.check_dropped_packets_are_reported(rf"(?s)(?=.*{host.name})(?=.*(8285|8472))", host,
                                                "udp dport { 8285, 8472 }")

    def test_31_broken_dns_is_reported(self) -> None:
        """As with a firewall that lacks the rule for pods. The host's own queries still pass."""
        host = self.cluster.voters[1]
        self.move_a_replica_to(host)
        self.check_dropped_packets_are_reported(rf"(?s)(?=.*{host.name})(?=.*resolve names)(?=.*port 753)", host,
                                                'iifname != "lo" meta l4proto { tcp, udp } th dport { 53, 753 }')

    def test_32_a_broken_deployment_is_reported(self) -> None:
        def in_each_pod(command: str) -> None:
            for pod in self.cluster.pods("shop"):
                self.first.run(f"kubectl exec {pod['metadata']['name']} -- {command}")

        self.first.write("/root/shop.yaml", SHOP)
        self.addCleanup(self.first.run, "kubectl delete -f shop.yaml")
        self.first.run("kubectl apply -f shop.yaml && kubectl rollout status deployment/shop --timeout=120s")
        self.check_fault_is_reported(r"(?s)(?=.*shop)(?=.*(readiness|probe))", lambda: in_each_pod("rm /ready"),
                                     lambda: in_each_pod("touch /ready"))

    def test_33_a_dead_worker_is_reported_and_gets_no_requests(self) -> None:
        worker = self.worker()
        self.move_a_replica_to(worker)
        address = next(pod["status"]["podIP"] for pod in self.cluster.pods() if pod["spec"]["nodeName"] == worker.name)

        def ready_endpoints() -> list[str]:
            return self.cluster.kubectl("get endpoints web -o jsonpath='{.subsets[*].addresses[*].ip}'").split()

        def inject() -> None:
            self.assertIn(address, ready_endpoints())
            worker.power_off()

        def undo() -> None:
            endpoints = ready_endpoints()
            worker.boot()
            self.assertNotIn(address, endpoints)

        self.check_fault_is_reported(rf"{worker.name}(: No response| is not responding)", inject, undo)

    def remove_and_purge(self, host: Host, nodes: list[Host]) -> None:
        uninstall = Section(INSTALL_GUIDE, "Uninstall")
        self.move_a_replica_to(host)
        self.first.run(uninstall.command("qdctl node remove").replace("NAME", host.name) + " --yes")
        nodes.remove(host)
        with self.subTest("removal"):
            eventually(lambda: self.assertEqual(processes(host, "httpd"), []), 15, "the removed node stops its pods")
            for _ in range(20):
                fetch_page(self.first)
        host.run(uninstall.command("apt purge"))
        with self.subTest("purge"):
            self.assertEqual(machine_state(host), self.blank_state[host.name])
        self.assertTrue(list(host.root.glob("var/lib/quarterdeck/*")), "Purging deleted the data")
        self.cluster.await_working(PRESENCE_SECONDS + 10)

    def test_40_purging_the_worker_leaves_its_earlier_life(self) -> None:
        self.remove_and_purge(self.worker(), self.cluster.workers)
        lived_in.check(self.worker())

    def test_40_purging_the_worker_restores_its_docker(self) -> None:
        """This one's Docker has moved to the overlay on request."""
        worker = self.cluster.new_host(6)
        worker.install("docker.io", "ca-certificates")
        worker.run("docker pull busybox && docker volume create earlier")
        self.blank_state[worker.name] = machine_state(worker)
        worker.install("./quarterdeck-agent_*.deb")
        worker.run(self.first.run("quarterdeckd token --print-join-command --kind worker"))
        self.cluster.workers.append(worker)
        self.cluster.run_step(worker, Section("docs/reference/network.md", "A Docker that is already running").steps[0])
        self.assertIn("--bip", " ".join(machine_state(worker)["Docker's options"]))
        self.remove_and_purge(worker, self.cluster.workers)
        self.assertIn("Address: ", worker.run("docker run --rm busybox nslookup -type=a registry-1.docker.io"))

    def test_41_purging_a_voter_leaves_a_blank_machine(self) -> None:
        host = self.cluster.voters[2]
        unit = "[Service]\nExecStart=/bin/sleep 100000\n"
        host.write("/etc/systemd/system/namesake.service", unit)
        host.run("systemctl start namesake.service")
        host.write("/run/quarterdeck/fleet/units/namesake.service", unit)  # as a crashed agent would leave it
        self.remove_and_purge(host, self.cluster.voters)
        self.assertEqual(host.run("systemctl is-active namesake.service"), "active")

    def test_42_a_machine_joins_again_after_its_data_is_deleted(self) -> None:
        host = self.cluster.new_host(5)
        self.cluster.run_step(host, Section(INSTALL_GUIDE, "Set up a cluster").step("^apt install .*quarterdeck-agent"))
        uninstall = Section(INSTALL_GUIDE, "Uninstall")
        token = Section(INSTALL_GUIDE, "Add nodes later").command("quarterdeckd token --print-join-command")
        host.run(self.first.run(token))
        self.assertNotEqual(host.attempt(uninstall.command("quarterdeckd reset --delete-data")).returncode, 0)
        self.first.run(uninstall.command("qdctl node remove").replace("NAME", host.name) + " --yes")
        eventually(lambda: host.output(uninstall.command("quarterdeckd reset --delete-data")), 15, "the reset")
        host.run(self.first.run(token))
        self.cluster.voters.append(host)
        self.move_a_replica_to(host)
        self.cluster.await_working()


if __name__ == "__main__":
    main()
