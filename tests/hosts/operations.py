# SPDX-License-Identifier: GPL-3.0-or-later
"""PostgreSQL and a web application at one HTTPS address, through a drain, reboots, total loss and upgrades.

Each scenario continues from the previous one."""
import base64
import subprocess
from collections.abc import Callable

import packages
from guide import Section
from host_cluster import INSTALL_GUIDE, eventually
from ledger_case import ADDRESS, BACKUP_GUIDE, NAME, PASSWORD, PROGRAMS, REPOSITORY, LedgerCase
from qdtest import main, wait_for
from stock_host import Host, log, on_each

UPDATES_GUIDE = "docs/reference/updates.md"
HANGING_AGENT = "systemd-notify --ready; exec sleep infinity"


class Operations(LedgerCase):
    HOOKS = [Section("docs/reference/backup.md", "Hooks").command(f"quarterdeck/backup-{name}:")
             for name in ("before", "from", "after")]

    def capture_has_password(self) -> bool:
        path = self.cluster.site.directory / "capture"
        command = ["tcpdump", "--immediate-mode", "-Z", "root", "-i", "site", "-w", path]
        with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as tcpdump:
            try:
                self.assertIn("listening", tcpdump.stderr.readline())
                for pod in self.cluster.pods("ledger") * 2:
                    self.cluster.kubectl(f"exec {pod['metadata']['name']} -- psql -h db postgres -c 'select 1'")
            finally:
                tcpdump.terminate()
        self.assertGreater(path.stat().st_size, 4096)
        return PASSWORD.encode() in path.read_bytes()

    def check_store_files_lack_password(self) -> None:
        for host in self.cluster.voters:
            stored = b"".join(path.read_bytes() for path in host.root.glob("var/lib/quarterdeck/wal/*.*"))
            self.assertTrue(b"ledger:1" in stored, host.name)
            for form in (PASSWORD.encode(), base64.b64encode(PASSWORD.encode())):
                self.assertFalse(form in stored, host.name)

    def test_1_the_application_answers_over_https_at_one_address(self) -> None:
        first = self.cluster.first
        *steps, fetch = Section("docs/guide/kubernetes.md", "Publish a Service").steps
        self.cluster.follow(steps)
        eventually(lambda: self.assertIn("Hello from web-", self.cluster.run_step(first, fetch)), 15, "HTTPS works")
        (self.cluster.site.directory / "ca.pem").write_text(first.output("cat ca.pem"))
        self.cluster.run_step(first, Section("docs/reference/addresses.md", "Create a pool").steps[0])
        first.run(f"qdctl ingress enable --node node-1 --node node-2 --address {ADDRESS}")
        first.run(f"kubectl create ingress ledger --rule '{NAME}/*=ledger:80,tls=ledger-tls'")
        self.check_rows()

    def test_2_the_password_is_neither_on_the_wire_nor_in_the_store_files(self) -> None:
        self.assertTrue(self.capture_has_password())
        with self.continuous_writes():
            self.cluster.follow(Section("docs/reference/network.md", "Encrypt it").steps)
        self.assertFalse(self.capture_has_password())
        self.check_store_files_lack_password()

    def test_3_a_drain_moves_the_database_under_writes(self) -> None:
        node = self.cluster.pods("db")[0]["spec"]["nodeName"]
        with self.continuous_writes():
            self.cluster.first.run(f"qdctl node drain {node}")
        self.assertNotEqual(self.cluster.pods("db")[0]["spec"]["nodeName"], node)
        self.cluster.first.run(f"qdctl node uncordon {node}")

    def test_4_each_host_reboots_under_writes(self) -> None:
        for host in self.cluster.nodes:
            with self.continuous_writes():
                self.cluster.reboot(host)
        self.cluster.await_healthy(60)

    def test_5_a_backup_brings_everything_back_on_new_hosts(self) -> None:
        cluster = self.cluster
        cluster.follow(Section(BACKUP_GUIDE, "Take a backup").steps)
        password = cluster.first.output("cat backup.password")
        on_each(cluster.nodes, Host.power_off)
        cluster.voters = on_each((4, 5, 6), cluster.new_host)
        setup = Section(INSTALL_GUIDE, "Set up a cluster")
        cluster.follow(setup.steps[:1])
        on_each(cluster.nodes, lambda host: host.install(*PROGRAMS))
        restore = Section("docs/reference/backup.md", "Restore the cluster").steps[0]
        cluster.first.write("/root/backup.password", "wrong\n")
        refusal = cluster.first.attempt(restore.code)
        self.assertEqual(refusal.returncode, 1)
        self.assertIn("password", refusal.stdout)
        cluster.first.write("/root/backup.password", password + "\n")
        cluster.follow([restore, setup.step("quarterdeckd join")])
        self.check_rows(120)
        cluster.first.run("qdctl access rotate-ca")  # the lost voters have its key
        cluster.first.install("kubernetes-client")
        cluster.first.run("mkdir -p .kube && qdctl kubeconfig >.kube/config")
        cluster.await_healthy(60)
        self.check_store_files_lack_password()

    def offer(self, suffix: str, agent_script: str = "") -> str:
        return packages.offer_newer(self.cluster.site.shares[REPOSITORY], suffix, agent_script)

    def publish(self, version: str) -> str:
        """Returns the command that waits for the rollout."""
        publish, wait = Section(UPDATES_GUIDE, "Roll out a package version").steps[0].commands
        self.cluster.first.run(publish.replace("VERSION", version))
        return wait.replace("VERSION", version)

    def check_version(self, version: str) -> None:
        for host in self.cluster.nodes:
            installed = host.output("dpkg-query -Wf '${Version} ${db:Status-Status}\\n' quarterdeck-{agent,cli}")
            self.assertEqual(installed.splitlines(), [f"{version} installed"] * 2, host.name)
            self.assertEqual(host.output("dpkg --verify quarterdeck-{agent,cli}"), "")
        running = [(node["agentVersion"], node["unitEngineVersion"]) for node in self.cluster.qdctl_items("node list")]
        self.assertEqual(running, [(version, version)] * len(self.cluster.nodes))
        self.assertEqual([lock["holders"] for lock in self.cluster.qdctl_items("update queue")], [[]])

    def check_halt(self, version: str, state: str, cause: str, meanwhile: Callable[[], None] = lambda: None) -> None:
        """The version must fail on the canary alone, and leave the cluster as it was."""
        cluster = self.cluster
        before = cluster.first.output("cat /usr/lib/quarterdeck/version")

        def find_canary() -> str:
            failed = [row for row in cluster.qdctl_items("update status") if row["state"] != "Waiting"]
            self.assertEqual([row["state"] for row in failed], [state])
            self.assertIn("has halted", cluster.first.attempt("qdctl cluster health").stdout)
            return failed[0]["nodeName"]

        with self.continuous_writes():
            wait = self.publish(version)
            meanwhile()
            result = cluster.first.attempt(wait, 400)
            log(result.stdout)
        self.assertEqual(result.returncode, 1)
        self.assertRegex(result.stdout, f"halted.*The canary.*{cause}")
        canary = eventually(find_canary, 20, "only the canary has failed")
        eventually(lambda: self.check_version(before), 30, "every node has the previous version")
        touched = [host.name for host in cluster.nodes if version in host.output("cat /var/log/dpkg.log")]
        self.assertEqual(touched, [canary] if state == "RolledBack" else [])
        cluster.first.run(f"qdctl release withdraw {version} && qdctl update reset {canary}")
        cluster.await_healthy(60)

    def test_6_a_package_version_reaches_every_node_under_writes(self) -> None:
        cluster = self.cluster
        worker = cluster.new_host(7)
        cluster.run_step(worker, Section(INSTALL_GUIDE, "Set up a cluster").steps[0])
        worker.install(*PROGRAMS)
        token = Section(INSTALL_GUIDE, "Add nodes later").command("quarterdeckd token --print-join-command --kind")
        worker.run(cluster.first.run(token))
        cluster.workers.append(worker)
        version = self.offer(".1")
        for host in cluster.nodes:
            host.run("\n".join(Section(INSTALL_GUIDE, "The apt repository").step("apt update").commands[:2]))
            host.write("/etc/coreos/update.conf", "HEALTH_DELAY=3\nHEALTH_TIMEOUT=40\n")
            host.run("systemctl restart update-engine && test ! -e /var/lib/quarterdeck/update")
        cluster.await_healthy(60)
        database = cluster.pods("db")[0]["status"]["containerStatuses"]
        with self.continuous_writes():
            log(cluster.first.run(self.publish(version)))
        eventually(lambda: self.check_version(version), 30, "every node has the new version")
        self.assertEqual(cluster.pods("db")[0]["status"]["containerStatuses"], database)
        events = sorted(cluster.qdctl_items("events --kind update"), key=lambda event: event["time"])
        steps = [event["kind"] for event in events if event["kind"] != "update.staged"]
        self.assertEqual(steps, ["update.installing", "update.complete"] * len(cluster.nodes))  # one at a time
        cluster.await_healthy(60)

    def test_7_a_broken_package_halts_at_the_canary(self) -> None:
        self.check_halt(self.offer(".2", "exit 1"), "RolledBack", "its agent did not start")
        self.check_halt(self.offer(".3", HANGING_AGENT), "RolledBack", "did not become healthy")

    def test_8_a_missing_or_altered_package_changes_nothing(self) -> None:
        self.check_halt("99.0.0", "Failed", "was not found")
        version = self.offer(".4")
        with next(self.cluster.site.shares[REPOSITORY].glob("*-agent_*.deb")).open("r+b") as package:
            package.seek(1 << 20)
            package.write(b"altered")
        self.check_halt(version, "Failed", "Hash Sum mismatch")

    def test_9_a_package_on_trial_is_rolled_back_after_a_power_loss(self) -> None:
        def cut_power() -> None:
            trial = "var/lib/quarterdeck/update/packages/job.trial"
            canary, = wait_for(lambda: [host for host in self.cluster.nodes if (host.root / trial).exists()], 120,
                               "the trial begins")
            canary.power_off()
            canary.boot()
            self.cluster.await_members()

        self.check_halt(self.offer(".5", HANGING_AGENT), "RolledBack", "was interrupted", cut_power)


if __name__ == "__main__":
    main()
