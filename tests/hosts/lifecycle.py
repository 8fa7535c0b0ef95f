# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster's life over SSH, from blank hosts: once with the guide's qdctl commands, and once in the console.

Each scenario of a class continues from the previous one."""
import json
import re
import shutil
import time

import internet
import packages
import sample_images
from guide import Section
from host_cluster import INSTALL_GUIDE, HostCase, HostCluster, eventually
from program_images import APPS, postgresql_layer
from qdtest import SOURCE, main, time_bound
from stock_host import Host, log, on_each
from workstation import PASSWORD, Workstation

PROGRAMS = ("openssh-server", "sudo", "drbd-utils", "haproxy", "lego", "restic", "wireguard-tools")
NEWER = "+next"
DOMAIN = "ledger.example.com"
NOTES = {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "notes"}, "spec": {
    "serviceName": "notes", "selector": {"matchLabels": {"app": "notes"}},
    "template": {"metadata": {"labels": {"app": "notes"}}, "spec": {"terminationGracePeriodSeconds": 1, "containers": [
        {"name": "notes", "image": "busybox", "command": ["sleep", "9999"],
         "volumeMounts": [{"name": "data", "mountPath": "/data"}]}]}},
    "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": {
        "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}}]}}


def guide(beginning: str) -> str:
    heading = "Create a cluster over SSH" if "create" in beginning else "Change a cluster over SSH"
    return Section(INSTALL_GUIDE, heading).command(beginning)


class Lifecycle(HostCase):
    """Blank hosts with sshd. The workstation has the packages in ~/dist, and a newer version in ~/next."""
    HOSTS = 4
    desk: Workstation
    hosts: dict[int, Host]

    @classmethod
    def create_cluster(cls) -> HostCluster:
        return HostCluster([*packages.dependencies(packages.current()), *PROGRAMS])

    @classmethod
    def install(cls) -> None:
        site = cls.cluster.site
        cls.desk = Workstation(site)
        shutil.copytree(packages.current(), cls.desk.home / "dist")
        for name in ("agent", "cli"):
            cls.desk.run(f"mkdir -p next && dpkg-deb --raw-extract dist/quarterdeck-{name}_*.deb {name}")
        cls.desk.run(f"sed -i '/^Version:/s/$/{NEWER}/' */DEBIAN/control && "
                     f"sed -i 's/$/{NEWER}/' agent/usr/lib/quarterdeck/version && "
                     "dpkg-deb -Znone --build agent next && dpkg-deb -Znone --build cli next && "
                     f"{SOURCE}/packaging/apt_repository.sh next")
        site.shares["/srv/quarterdeck"] = cls.desk.home / "next"
        site.shares["/mnt/backup"] = site.disks / "backup"
        site.shares["/mnt/backup"].mkdir()
        cls.cluster.voters = on_each(range(1, cls.HOSTS + 1), cls.cluster.new_host)
        cls.hosts = dict(enumerate(cls.cluster.voters, 1))
        on_each(cls.hosts.values(), cls.desk.authorize)

    def assert_nodes(self, voters: list[int], workers: tuple[int, ...] = ()) -> None:
        self.assertEqual({node["name"]: (node["state"], node["worker"]) for node in self.desk.items("node list")},
                         {f"node-{number}": ("Ready", number in workers) for number in (*voters, *workers)})

    def upgraded(self) -> list[str]:
        return sorted(node["name"] for node in self.desk.items("node list")
                      if node["agentVersion"].endswith(NEWER) and node["unitEngineVersion"].endswith(NEWER))

    def assert_key_in_keychain(self) -> None:
        self.assertEqual([path.name for path in self.desk.home.glob(".config/quarterdeck/keys/lab.*")],
                         ["lab.keychain"])


class Commands(Lifecycle):
    HOSTS = 5

    def in_notes(self, script: str) -> str:
        return eventually(lambda: self.cluster.kubectl(f"exec notes-0 -- sh -c '{script}'"), 30, "the pod runs")

    def test_1_failed_checks_change_nothing(self) -> None:
        create = guide("qdctl cluster create")
        self.assertIn("is unknown", self.desk.run(f"SSH_ASKPASS= {create}", 1))
        self.assertIn("Checks passed", self.desk.run(f"{create} --dry-run"))
        prompts = (self.desk.home / "prompts").read_text()
        self.assertEqual((prompts.count("SHA256:"), prompts.count("[sudo]")), (3, 1))
        self.assertIn("incorrect password", self.desk.run(
            "echo wrong | SSH_ASKPASS= qdctl cluster create admin@10.0.0.11 --sudo-password-file -", 1))
        self.assertIn("Failed on admin@10.0.0.14:23 (Logging in)", self.desk.run(f"{create} 10.0.0.14:23", 1))
        self.assertIn("Specify a package directory", self.desk.run("qdctl cluster create root@10.0.0.11", 1))
        self.assertFalse((self.hosts[1].root / "usr/bin/quarterdeckd").exists())

    def test_2_creation_resumes_after_a_failure(self) -> None:
        create = guide("qdctl cluster create")
        self.hosts[3].run("systemd-run --unit=squatter systemd-socket-activate --listen=7443 true")
        output = self.desk.run(f"{create} --verbose", 1)
        self.assertIn("Failed on admin@10.0.0.13 (Joining)", output)
        self.assertIn("port 7443/tcp is in use", output)
        self.hosts[3].run("systemctl stop squatter")
        output += self.desk.run(create)
        self.assert_nodes([1, 2, 3])
        self.assert_key_in_keychain()
        output += self.hosts[2].output("hash haproxy lego restic; journalctl")
        for secret in ("qd1.", PASSWORD):
            self.assertNotIn(secret, output)
        self.assertIn("another cluster", self.desk.run(create.replace("lab", "other"), 1))

    def test_3_a_worker_joins_through_a_jump_host(self) -> None:
        (self.desk.home / ".ssh/config").write_text("Host 10.0.0.14\n ProxyJump cloud@10.0.0.11\n")
        self.desk.run(guide("qdctl node add"))
        self.assert_nodes([1, 2, 3], (4,))
        self.assertIn("for admin from 10.0.0.11", self.hosts[4].output("journalctl --unit=ssh"))

    def test_4_a_replaced_node_hands_over_its_volume(self) -> None:
        first = self.cluster.first
        first.install("kubernetes-client")
        first.write("/root/notes.json", json.dumps(NOTES))
        first.run("mkdir -p .kube; qdctl kubeconfig >.kube/config; kubectl cordon node-1 node-3 node-4")
        first.run("kubectl apply -f notes.json")
        self.in_notes("echo kept >/data/note")
        self.desk.run(guide("qdctl node replace") + " --yes")
        first.run("kubectl uncordon node-1 node-3 node-4")
        self.assert_nodes([1, 3, 5], (4,))
        self.assertEqual(self.in_notes("cat /data/note"), "kept")

    def test_5_an_upgrade_stops_at_a_failure_and_resumes(self) -> None:
        self.assertEqual(self.desk.run(guide("qdctl node upgrade")).count("Already runs"), 4)
        upgrade = "qdctl node upgrade --ssh-user cloud --packages file:/srv/quarterdeck --key next/quarterdeck.gpg"
        self.hosts[3].run("apt-mark hold quarterdeck-agent")
        self.assertIn("Failed on node-3 (Installing packages)", self.desk.run(upgrade, 1))
        self.assertNotIn("node-4", self.upgraded())
        self.hosts[3].run("apt-mark unhold quarterdeck-agent")
        self.desk.run(upgrade)
        self.assertEqual(self.upgraded(), ["node-1", "node-3", "node-4", "node-5"])
        self.assertEqual(self.cluster.pods("notes")[0]["status"]["containerStatuses"][0]["restartCount"], 0)

    def test_6_a_reset_deletes_the_data_but_no_pinned_volume(self) -> None:
        self.assertIn("node-2 still has the CA's key", self.desk.run("qdctl cluster health --json || true"))
        reset = guide("qdctl node reset") + " root@10.0.0.12"
        self.assertIn("pass --yes", self.desk.run(reset, 1))
        self.assert_nodes([1, 3, 5], (4,))
        self.desk.run(f"{reset} --yes")
        eventually(lambda: self.assertNotIn("ca.exposed", self.desk.run("qdctl cluster health --json || true")), 30,
                   "health follows")
        self.assertEqual(list(self.hosts[2].root.glob("root/.config/quarterdeck/*/*")), [])
        self.assertEqual([each["state"] for each in self.desk.items("access list") if each["name"] == "root@node-2"],
                         ["revoked"])
        for number in (2, 4):
            self.assertFalse((self.hosts[number].root / "var/lib/quarterdeck").exists())
        self.cluster.kubectl("annotate pvc data-notes-0 quarterdeck/pinned=true")
        self.assertIn("default/data-notes-0",
                      self.desk.run("qdctl node reset --yes --ssh-user root node-5 --force", 1))
        self.desk.run("qdctl node uncordon node-5")
        self.assert_nodes([1, 3, 5])
        self.assertEqual(self.in_notes("cat /data/note"), "kept")

    def test_7_a_dead_node_is_replaced(self) -> None:
        self.hosts[5].power_off()
        eventually(lambda: self.assertIn("Lost", self.cluster.first.output("qdctl node list")), 60, "node-5 is lost")
        self.assertIn("Quorum would be lost", self.desk.run("qdctl node reset --yes --ssh-user root node-3", 1))
        self.assertIn("Repair the cluster", self.desk.run("qdctl node upgrade --ssh-user root node-3", 1))
        replace = "qdctl node replace --yes --packages next node-5 root@10.0.0.12"
        self.assertIn("default/data-notes-0", self.desk.run(replace, 1))
        self.desk.run(f"{replace} --force")
        self.assert_nodes([1, 2, 3])
        self.assertIn("node-3", self.hosts[2].output("qdctl node list"))

    def test_8_the_only_node_of_a_new_cluster_is_replaced(self) -> None:
        reset = "qdctl node reset --yes --ssh-user root node-1 node-2 node-3"
        self.assertIn("must be forced", self.desk.run(reset, 1))
        self.assertNotIn("No quorum", self.desk.run(f"{reset} --force && qdctl profile remove lab"))
        self.desk.run("qdctl cluster create --via root@10.0.0.13 root@10.0.0.11")
        self.desk.run("qdctl node replace --yes node-1 root@10.0.0.14")
        self.assert_nodes([4])


def fill(control: str, text: str) -> list[str]:
    return [f"click #{control}", "key Ctrl+A", f"type {text}"]


def trust(address: str) -> list[str]:
    return [f"await The host key of {address} is unknown", "click button Trust and connect"]


SUDO = ["await Password for sudo", f"type {PASSWORD}", "key Return"]
NEXT = "click #provision.next"
START = ["await Checks passed", "picture checks", NEXT]
FINISH = ["await All steps are complete", "picture complete", "click #provision.close"]
# One run of the console, in this order. Each stage after the first opens its own workspace.
STAGES = {
    "create": [
        "picture start", "click #start.create", *fill("provision.machines", "10.0.0.11 10.0.0.12 10.0.0.13"),
        *fill("provision.user", "admin"), *fill("provision.packages", "~/dist"), *fill("provision.name", "lab"), NEXT,
        *trust("10.0.0.11"), *SUDO, *trust("10.0.0.12"), *trust("10.0.0.13"), *START, "await Joining",
        "picture joining", "go nodes", "await 3 of 3 ready"],
    "deploy": [
        "go applications", "click button Deploy…", "click button Compose",
        *fill("deploy.file", f"{SOURCE}/tests/hosts/ledger-compose.yaml"), *fill("deploy.domain", DOMAIN),
        "click button Show plan", "await Review the plan", "picture plan", "click button Apply",
        "await All steps are complete", "click button Close", "await Running, ledger", f"await https://{DOMAIN}"],
    "invite": ["go access", "click button Invite user", *fill("request.name", "vera"), "click #request.more",
               *fill("request.address", "10.0.0.12"), "key Return",  # node-1 is gone by the time that she pairs
               "await dialog: Invitation", "picture invitation", "key Escape"],
    "backup": [
        "go backup", "click #backup.setTarget", *fill("request.target", "/mnt/backup"),
        *fill("request.password", "sesame"), *fill("request.repeated", "sesame"), "key Return",
        "await Backup target: /mnt/backup", "click #backup.create", "click #submitButton",
        "await The backup is complete"],
    "replace": [
        "go nodes", *fill("nodeFilter", "node-1"), "key Return", "key Down", "click #nodeReplace",
        *fill("provision.machines", "10.0.0.14"), NEXT, *trust("10.0.0.14"), *SUDO, *START, *FINISH,
        "click #nodeFilter", "key Ctrl+A", "key Backspace"],
    "upgrade": ["go nodes", "click #nodes.upgrade", *fill("provision.packages", "~/next"), NEXT, *SUDO, *START,
                *FINISH],
    "reset": [  # the machine that was replaced
        "go nodes", "click #nodeFilter", "key Return", "key Down", "click #nodeReset",
        *fill("provision.machines", "root@10.0.0.11"), NEXT, *START, "type root@10.0.0.11", "picture confirm",
        "key Return", *FINISH],
}


class Console(Lifecycle):
    def database_birth(self) -> float:
        """When the database was created, according to the application over HTTPS."""
        output = self.desk.run(f"qdctl certificate ca >ca.pem && curl -fsS --max-time 10 --cacert ca.pem --resolve "
                               f"{DOMAIN}:443:10.0.0.14 https://{DOMAIN}/cgi-bin/birth")
        self.assertRegex(output, r"^[\d.]+$")
        return float(output)

    def test_the_console_runs_every_stage(self) -> None:
        config = {"Env": [f"PATH={APPS}/bin:/bin", "PGDATA=/data/pg"], "User": "65534"}
        layers = [sample_images.base_layer(), postgresql_layer()]
        internet.push(self.cluster.site, sample_images.from_layers("ledger:1", layers, config), "ledger:1")
        began = time.time()
        seconds = self.desk.drive(STAGES)
        log(f"Seconds per stage: {seconds}")
        until_deployed = seconds["create"] + seconds["deploy"]
        self.assertLess(eventually(self.database_birth, 30, "HTTPS works"), began + until_deployed)
        self.assertEqual([each["state"] for each in self.desk.items("backup list")], ["complete"])
        invitation = re.search(r"qd1\.\S+", (self.desk.pictures / "invitation.txt").read_text())[0]
        viewer = "QD_KEYCHAIN=off qdctl --config vera"
        self.desk.run(f"{viewer} pair {invitation} && {viewer} node list && ! {viewer} node cordon node-2")
        self.assert_key_in_keychain()
        self.assert_nodes([2, 3, 4])
        self.assertEqual(self.upgraded(), ["node-2", "node-3", "node-4"])
        self.assertFalse((self.hosts[1].root / "var/lib/quarterdeck").exists())
        with time_bound():
            self.assertLess(until_deployed, 120)


class Restore(Lifecycle):
    HOSTS = 3

    def in_notes(self, number: int, script: str) -> str:
        host = self.hosts[number]
        host.install("kubernetes-client")
        host.run("mkdir -p .kube; qdctl kubeconfig >.kube/config")
        return eventually(lambda: host.output(f"kubectl exec notes-0 -- sh -c '{script}'"), 60, "the pod runs").strip()

    def test_1_the_console_restores_a_lost_cluster(self) -> None:
        self.desk.run("qdctl cluster create --name lab --packages dist root@10.0.0.11")
        self.hosts[1].install("kubernetes-client")
        self.hosts[1].write("/root/notes.json", json.dumps(NOTES))
        self.hosts[1].run("mkdir -p .kube; qdctl kubeconfig >.kube/config; kubectl apply -f notes.json")
        self.in_notes(1, "echo kept >/data/note")
        self.desk.run("cp password backup.password && qdctl backup target /mnt/backup --password-file backup.password")
        self.desk.run("qdctl backup create && qdctl profile remove lab")
        self.hosts[1].power_off()
        confirm = [*START, "await Turn off the original cluster", "type restored", "picture confirm", "key Return"]
        self.desk.drive({"restore": [
            "click #start.restore", *fill("provision.machines", "10.0.0.12 10.0.0.13"),
            *fill("provision.user", "admin"), *fill("provision.packages", "~/dist"),
            *fill("provision.target", "/mnt/backup"), *fill("provision.password", "wrong"), "picture form", NEXT,
            *trust("10.0.0.12"), *SUDO, *trust("10.0.0.13"), *confirm,
            "await Failed on admin@10.0.0.12 (Restoring the backup)", "picture failed", "click #provision.back",
            *fill("provision.password", PASSWORD), NEXT, *SUDO, *confirm, "await Joining", "picture joining",
            "go nodes", "await 2 of 2 ready"]})
        self.assertIn("wrong password", (self.desk.pictures / "failed.txt").read_text())
        self.assert_nodes([2], (3,))
        self.assertEqual(self.in_notes(2, "cat /data/note"), "kept")
        self.assertNotIn(PASSWORD, self.hosts[2].output("journalctl"))

    def test_2_qdctl_restores_only_on_blank_machines(self) -> None:
        restore = "qdctl cluster restore --packages dist --password-file backup.password /mnt/backup root@10.0.0.12"
        self.assertIn("It belongs to another cluster", self.desk.run(restore, 1))
        self.desk.run("qdctl node reset --yes --ssh-user root --force node-2 node-3 && qdctl profile remove restored")
        self.desk.run(restore)
        self.assert_nodes([2])
        self.assertEqual(self.in_notes(2, "cat /data/note"), "kept")


if __name__ == "__main__":
    main()
