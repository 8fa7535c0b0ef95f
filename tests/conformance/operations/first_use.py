# SPDX-License-Identifier: GPL-3.0-or-later
"""Each feature works as the first thing done on a new cluster, which has never used Kubernetes.

The other suites activate Kubernetes in their setup, and with it the leader that its controllers use. The suites of the
ingress have the cases for it and for certificates.
"""
import json
import ssl
import subprocess
from pathlib import Path

import sample_images
from alert_receivers import Webhooks
from kube_case import IDLE, IMAGE, KUBECTL
from local_cluster import LocalCluster, call
from monitoring import SYSLOG, Receiver
from qdtest import Case, main, program, proves, wait_for


class NewCluster(Case):
    NETWORK = "shared"
    WORKERS = 0

    def setUp(self) -> None:
        super().setUp()
        self.cluster = LocalCluster(1, network=self.NETWORK, workers=self.WORKERS)
        self.addCleanup(self.cluster.stop)
        self.cluster.start("--presence-ttl", "10")
        self.assertFalse(json.loads(self.ctl("run -e", "print(JSON.stringify(cluster.api.kube.endpoint()))"))["active"])

    def ctl(self, command: str, *more: str) -> str:
        return self.cluster.ctl(*command.split(), *more, timeout=240).stdout

    def await_output(self, command: str, text: str) -> None:
        def output() -> str:
            return self.cluster.ctl(*command.split(), check=False).stdout
        try:
            wait_for(lambda: text in output(), 90, f"`{command}` prints {text}")
        except AssertionError as error:
            raise AssertionError(f"{error}; last seen: {output()}") from None

    def file(self, name: str, text: str) -> str:
        path = Path(self.cluster.dir, name)
        path.write_text(text)
        return str(path)

    def start_unit(self, name: str, command: str) -> None:
        self.ctl("unit submit", self.file(name, f"[Service]\nExecStart=/bin/sh -c '{command}'\n"))
        self.cluster.ctl("unit", "start", name, check=False)  # some are meant to fail


class WithoutContainers(NewCluster):
    @proves()
    def test_alerts(self) -> None:
        hooks = self.enterContext(Webhooks())
        hooks.statuses["/broken"] = 503
        for name in ("hook", "broken"):
            self.ctl(f"alert receiver set {name} webhook --group-wait 0 --url", hooks.url(f"/{name}"))
        self.start_unit("bad.service", "exit 1")
        wait_for(lambda: hooks.changes("/hook", "unit.failed"), 90, "the notification")
        self.await_output("cluster health --json", "alert.delivery")

    @proves()
    def test_automations(self) -> None:
        script = self.file("mark.js", 'cluster.store.set(args[0], "ran")')
        triggers = {"timed": "--schedule *:*:0/5", "event": "--on unit.failed", "always": "--always"}
        for name, trigger in triggers.items():
            self.ctl(f"automation create {name} {script} --role operator {trigger} /{name}")
        self.ctl("automation create bad", self.file("bad.js", "throw new Error('no')"), "--on", "unit.failed")
        self.start_unit("bad.service", "exit 1")
        for name in triggers:
            self.await_output(f"store get /{name}", "ran")
        self.await_output("cluster health --json", "automation.failed")

    @proves()
    def test_autonomy(self) -> None:
        self.ctl("autonomy enable")
        self.start_unit("idle.service", "sleep 100000")
        wait_for(lambda: {"state": "Ready", "units": 1}.items() <= json.loads(
            self.ctl("autonomy status --json"))["nodes"][0].items(), 60, "the checkpoint has the unit")

    @proves()
    def test_scheduled_backups(self) -> None:
        target = Path(self.cluster.dir, "backups")
        target.mkdir()
        self.ctl(f"backup target {target} --password-file", self.file("password", "a test password"))
        self.ctl("backup schedule *:*:0/30")
        self.await_output("backup list --json", '"complete"')
        self.ctl("backup schedule off")
        self.await_output("backup verify --json", '"verified"')

    @proves()
    def test_key_rotations(self) -> None:
        self.ctl("encryption rotate")
        self.ctl("access rotate-ca")
        self.await_output("encryption status --json", '"on"')

    @proves()
    def test_metrics(self) -> None:
        files = Path(self.cluster.dir, "prometheus")
        self.ctl(f"monitoring metrics enable {files}")
        self.await_output("monitoring status", "serving")
        context = ssl.create_default_context(cafile=files / "quarterdeck-ca.crt")
        context.check_hostname = False
        context.load_cert_chain(files / "quarterdeck.crt", files / "quarterdeck.key")
        self.start_unit("bad.service", "exit 1")
        wait_for(lambda: "unit.failed" in call(
            f"https://{self.cluster.addresses[0]}:7445", "GET", "/metrics", context=context)[1], 60, "a health metric")

    @proves()
    def test_log_forwarding(self) -> None:
        receiver = self.enterContext(Receiver())
        self.ctl("monitoring logs enable tcp://%s:%d" % SYSLOG)
        self.start_unit("talk.service", "while echo forwarded; do sleep 1; done")
        self.assertTrue(receiver.wait(b"forwarded$"))

    @proves()
    def test_a_user_of_a_namespace(self) -> None:
        config = self.file("kubeconfig", self.ctl("access invite maria --role operator --namespace shop"))
        for namespace, status in (("shop", 0), ("default", 1)):
            run = subprocess.run([KUBECTL, "--kubeconfig", config, "--cache-dir", f"{config}.cache", "-n", namespace,
                                  "create", "configmap", "mine"], capture_output=True, text=True, timeout=60)
            self.assertEqual(run.returncode, status, run.stderr)

    @proves()
    def test_a_drain(self) -> None:
        self.assertEqual(self.cluster.items("volume", "list"), [])
        self.ctl("node drain node-1")
        self.await_output("cluster health --json", "node.drained")


class WithContainers(NewCluster):
    NETWORK = "own"

    @proves()
    def test_a_floating_address(self) -> None:
        self.ctl("address pool set lan 192.168.231.100/30")
        self.ctl("address api set 192.168.231.101")
        wait_for(lambda: "192.168.231.101" in self.cluster.in_node(1, "ip", "address").stdout, 60, "the node has it")

    @proves()
    def test_a_compose_project_with_a_volume(self) -> None:
        self.ctl("image import", sample_images.save(f"{self.cluster.dir}/image.tar", sample_images.image(IMAGE)))
        service = {"image": IMAGE, "pull_policy": "never", "command": ["sh", "-c", f"echo kept >/data/note; {IDLE}"],
                   "volumes": ["data:/data"]}
        self.ctl("compose up -f", self.file("compose.yaml", json.dumps(
            {"name": "shop", "services": {"db": service}, "volumes": {"data": {}}})))
        (volume,) = self.cluster.items("volume", "list")
        wait_for(Path(self.cluster.dir, "node-1/state", volume["directory"], "note").exists, 30, "the pod's file")


class WithAWorker(NewCluster):
    NETWORK = "own"
    WORKERS = 1

    @proves()
    def test_wireguard(self) -> None:
        nodes = json.loads(self.ctl("network backend wireguard --json"))["nodes"]
        self.assertEqual([node["backend"] for node in nodes], ["wireguard"] * 2)
        self.ctl("network test")

    @proves()
    def test_autonomy_across_a_reboot(self) -> None:
        self.ctl("autonomy enable")
        self.ctl("node cordon node-1")
        self.start_unit("idle.service", "exec sleep 100000")
        wait_for(lambda: any({"state": "Ready", "units": 1}.items() <= node.items() for node in json.loads(
            self.ctl("autonomy status --json"))["nodes"]), 60, "the checkpoint has the unit")
        for number in (1, 2):
            self.cluster.crash(number)
        starting = self.enterContext(subprocess.Popen(  # it would wait for a quorum
            [program("quarterdeckd"), "local", "start", "--dir", self.cluster.dir, "--node", "2"]))
        self.addCleanup(starting.terminate)
        wait_for(lambda: self.cluster.pid_of(2, "sleep", "100000"), 120, "the unit runs without a voter")


if __name__ == "__main__":
    main()
