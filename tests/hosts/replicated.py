# SPDX-License-Identifier: GPL-3.0-or-later
"""A replicated volume on real DRBD: its life cycle, and seeded faults under writes."""
import contextlib
import os
import random
import shutil
from collections.abc import Iterator

import archives
from guide import Section
from host_cluster import INSTALL_GUIDE, HostCluster, eventually
from kernel_host import DATA_DIRECTORY, KernelHost
from qdtest import main
from replicated_case import CLAIM, ReplicatedCase, Writers, power_cut
from stock_host import Host, log

WRITE_40_MIB = f"cd {DATA_DIRECTORY}/.mounted/*; dd if=/dev/zero of=change bs=1M count=40 conv=fsync; rm change"
# Dry runs take the agent's time but no space. The output has the responses' statuses.
FLOOD = r"""qdctl kubeconfig >flood.conf
systemd-run --quiet --unit=flood-proxy kubectl --kubeconfig="$PWD/flood.conf" proxy --port=8011
curl -so /dev/null --retry 6 --retry-connrefused http://127.0.0.1:8011/healthz
{ printf 'metadata: {name: flood}\ndata:\n'; seq -f ' k%g: a' 9000; } >flood.yaml
curl --no-progress-meter --parallel --parallel-immediate --parallel-max 200 --max-time 40 -o /dev/null \
  -w '%{http_code}\n' -H 'Content-Type: application/yaml' --data-binary @flood.yaml \
  'http://127.0.0.1:8011/api/v1/namespaces/default/configmaps?dryRun=All&fieldManager=m[1-400]' | sort -u
systemctl stop flood-proxy"""
NODE_ADDRESSES = """kubectl get nodes -ojsonpath='{..addresses[?(@.type=="InternalIP")].address}'"""
COMPOSE = """name: notes
x-quarterdeck-size: 40m
services:
  app: {image: "notes:1", command: sleep 9999, restart: always, volumes: ["data:/named", "./files:/relative"]}
volumes:
  data: {x-quarterdeck-replicated: true, x-quarterdeck-size: 40m}
"""


@contextlib.contextmanager
def partition(host: KernelHost, others: list[KernelHost], *hooks: str) -> Iterator[None]:
    addresses = ",".join(other.address for other in others)
    for hook in hooks:
        rule = f"ip {'saddr' if hook == 'input' else 'daddr'} {{ {addresses} }} drop"
        host.run(f"nft 'table ip cut {{ chain {hook} {{ type filter hook {hook} priority 0; {rule}; }}; }}'")
    yield
    host.run("nft delete table ip cut")


class LifeCycle(ReplicatedCase):
    def size_mib(self) -> int:
        return int(self.admin("kubectl exec db-0 -- df -Pm /kube/data").split()[-5])

    def test_1_a_power_cut_moves_the_database(self) -> None:
        primary, peer, _ = self.await_copies()
        eventually(lambda: peer.output("ls /var/lib/quarterdeck/images/stacks/*"), 60, "the peer unpacks the image")
        with self.writes() as writers:
            self.assertRegex(self.admin(f"qdctl node risks {primary.name}"), f"moves +volume/{CLAIM} .*{peer.name}")
            with power_cut(primary):
                writers.await_write()
                self.assertRegex(self.admin(f"qdctl node risks {peer.name}"), f"lost +volume/{CLAIM}")
        self.assertEqual(self.await_copies()[:2], (peer, primary))

    def test_2_a_drain_switches_sides(self) -> None:
        primary, peer, _ = self.await_copies()
        directory = self.volume()["directory"]
        # A private copy of the host's mounts, as a monitoring pod has. DRBD must not depend on the host's name.
        primary.run("systemd-run unshare --mount sleep 300; hostname renamed")
        self.addCleanup(primary.run, f"hostname {primary.name}")
        with self.writes():
            self.admin(f"qdctl node drain {primary.name} && qdctl node uncordon {primary.name}")
        self.assertEqual((self.await_copies()[0], self.volume()["directory"]), (peer, directory))

    def test_2_a_flood_of_api_writes_switches_nothing(self) -> None:
        primary, *_ = copies = self.await_copies()
        pod = "kubectl get pod db-0 -o jsonpath={.metadata.uid}"
        uid = self.admin(pod)
        with self.writes():
            self.assertIn("201", primary.output(FLOOD))
        self.assertEqual((self.await_copies(), self.admin(pod)), (copies, uid))

    def test_2_a_suspended_write_never_returns_after_a_takeover(self) -> None:
        primary, *others = self.await_copies()
        with self.writes() as writers:
            loop = "while dd if=/dev/zero of=/kube/data/probe count=1 conv=fsync; do sleep 0.1; done"
            primary.run(f"systemd-run --unit=probe nsenter -m -r -t $(pgrep -ox postgres) /bin/sh -c '{loop}'")
            eventually(lambda: primary.output(f"ls {DATA_DIRECTORY}/.mounted/*/data/probe"), 30, "the probe writes")
            with partition(primary, others, "input", "output"):
                writers.await_write()
            self.await_copies()
        self.assertEqual(primary.output("systemctl show -P Result probe"), "signal")

    def test_2_a_suspended_primary_shuts_down(self) -> None:
        primary, peer, _ = self.await_copies()
        with self.writes():
            primary.run("systemctl stop quarterdeckd")
            with power_cut(peer):
                primary.reboot()
            self.await_copies()
        self.assertNotRegex(primary.output("journalctl --boot=-1 _PID=1"), "still around|[Uu]nmounting timed out")

    def test_3_the_size_is_enforced_and_grows(self) -> None:
        primary, *_ = self.await_copies()
        with self.writes():
            self.assertLessEqual(self.size_mib(), 300)
            self.admin("""kubectl patch pvc data-db-0 -p '{"spec":{"resources":{"requests":{"storage":"400Mi"}}}}'""")
            eventually(lambda: self.assertGreater(self.size_mib(), 330), 60, "the file system grows")
        reserved = primary.output(f"cd {DATA_DIRECTORY}; fstrim .mounted/* 2>/dev/null || true; du -m */disk")
        self.assertGreaterEqual(int(reserved.split()[0]), 400)

    def test_4_a_copy_is_rebuilt_elsewhere(self) -> None:
        primary, peer, third = self.await_copies()
        with self.writes():
            self.admin(f"kubectl label node {peer.name} quarterdeck/replicated=false")
            eventually(lambda: self.assertEqual(self.await_copies()[:2], (primary, third)), 60, "the copy moves")
        self.admin(f"kubectl label node {peer.name} quarterdeck/replicated-")

    def test_5_it_converts_both_ways_and_names_missing_tools(self) -> None:
        primary, *_ = self.await_copies()
        with self.writes() as writers:
            self.admin(f"qdctl volume replicate --undo {CLAIM}")
            writers.await_write()
            eventually(lambda: primary.output("! ls /run/quarterdeck/drbd/*"), 30, "the device is gone")
            primary.run("mv /sbin/drbdadm /root")
            self.assertIn("drbd-utils", self.admin(f"! qdctl volume replicate {CLAIM}"))
            eventually(lambda: self.assertIn("drbd-utils", self.admin("qdctl doctor || true")), 60, "doctor says so")
            primary.run("mv /root/drbdadm /sbin && sync")
            self.await_copies()

    def test_6_it_comes_back_from_the_trash(self) -> None:
        with self.writes():
            self.admin("kubectl delete statefulset/db pvc/data-db-0")
            eventually(lambda: self.assertEqual(self.volume(), {}), 60, "the volume is deleted")
            self.admin(f"qdctl trash restore {CLAIM} && kubectl apply --validate=false -f db.yaml")
        self.await_copies()

    def test_6_it_replaces_a_smaller_volume_from_the_trash(self) -> None:
        self.await_copies()
        self.admin(f"qdctl volume replicate {CLAIM} --size 450Mi")
        eventually(lambda: self.assertGreater(self.size_mib(), 380), 60, "the file system grows")
        before = self.rows()
        self.admin("kubectl delete statefulset/db pvc/data-db-0")
        eventually(lambda: self.assertEqual(self.volume(), {}), 60, "the volume is deleted")
        self.admin("kubectl apply --validate=false -f db.yaml")
        self.await_copies()
        self.assertEqual(self.rows(), set())
        self.admin(f"qdctl trash restore --replace {CLAIM}")
        eventually(lambda: self.assertEqual(self.rows(), before), 120, "the rows are back")
        self.await_copies()
        self.admin(f"qdctl volume prune --yes {CLAIM}")

    def test_7_it_outlasts_a_switch_of_the_overlay(self) -> None:
        self.await_copies()
        with self.writes():
            for backend in ("vxlan", "wireguard"):
                self.admin(f"qdctl network backend {backend}")
                self.await_copies()
            self.await_copies()[0].reboot()

    def test_8_an_outdated_copy_needs_an_admin(self) -> None:
        primary, peer, _ = self.await_copies()
        self.assertIn("is available", self.admin(f"! qdctl volume accept-loss --yes {CLAIM}"))
        before = self.rows()
        with contextlib.ExitStack() as outage:
            with power_cut(peer):
                with self.writes():
                    pass
                outage.enter_context(power_cut(primary))
            eventually(lambda: self.assertIn("accept-loss", self.volume()["message"]), 120, "the volume waits")
            self.assertIn("Secondary/Unknown", peer.output("cat /proc/drbd"))
            self.admin(f"qdctl volume accept-loss --yes {CLAIM}")
            self.assertEqual(self.rows(), before)
        eventually(lambda: self.assertIn(primary.name, str(self.volume()["fenced"])), 90, "the newer copy is kept")
        self.assertEqual(self.await_copies()[0], peer)

    def test_9_a_comparison_repairs_the_peer(self) -> None:
        _, peer, _ = self.await_copies()
        peer.run("dd if=/dev/urandom of=$(echo /run/quarterdeck/drbd/*.disk) bs=4K seek=76000 count=1 oflag=direct")
        self.assertEqual(self.compare_copies(), 4096)
        self.assertIn("differed", self.admin("qdctl cluster health || true"))
        self.assertEqual(self.compare_copies(), 0)

    def test_backups_restore_two_copies(self) -> None:
        self.await_copies()
        for host in self.cluster.nodes:
            host.run("mount --mkdir -t hostfs -o / none /mnt/backup")
        self.cluster.follow(Section("docs/guide/backups.md", "Take a backup").steps[1:])
        before = self.rows()
        with Writers([]) as writers:
            writers.await_write()
        self.admin(f"qdctl volume restore --replace {CLAIM}")
        eventually(lambda: self.assertEqual(self.rows(), before), 120, "the backup's rows are back")
        self.await_copies()
        self.assertEqual(self.rows(), before)

    def test_reset_releases_a_suspended_primary(self) -> None:
        primary, *_ = self.await_copies()
        self.acknowledged.intersection_update(self.rows())  # earlier scenarios have given rows up
        with self.writes() as writers:
            primary.run("systemctl stop quarterdeckd")
            eventually(lambda: primary.output("grep ' s.....$' /proc/drbd"), 60, "the peer takes over")
            writers.await_write()
            eventually(lambda: self.assertEqual(primary.output("pgrep -cf 'drbdadm fence-pee[r]'"), "1"), 30,
                       "repeated handshakes leave one handler")
            primary.run("timeout 60 quarterdeckd reset")
        self.assertEqual(primary.output("drbdsetup show; losetup; find /etc/drbd.d -name '*.res'"), "")


class Workers(ReplicatedCase):
    """One voter without data, and the copies on two workers."""

    @classmethod
    def form_cluster(cls, hosts: list[KernelHost]) -> None:
        voter, *workers = hosts
        cls.cluster.voters, cls.cluster.workers = [voter], workers
        voter.run("quarterdeckd init --start")
        command = Section(INSTALL_GUIDE, "Add nodes later").command("quarterdeckd token --print-join-command --kind")
        for worker in workers:
            worker.run(voter.run(command))
        label = f"kubectl --kubeconfig=admin.conf label node {voter.name} quarterdeck/replicated=false"
        eventually(lambda: voter.output(f"qdctl kubeconfig >admin.conf; {label}"), 30, "the voter is labelled")

    def test_1_a_power_cut_moves_the_database(self) -> None:
        primary, peer, voter = self.await_copies()
        self.assertEqual(voter, self.cluster.first)
        eventually(lambda: peer.output("ls /var/lib/quarterdeck/images/stacks/*"), 60, "the peer unpacks the image")
        with self.writes() as writers, power_cut(primary):
            writers.await_write()
        self.assertEqual(self.await_copies()[:2], (peer, primary))

    def test_2_a_reboot_switches_sides_and_spares_the_only_copy(self) -> None:
        primary, peer, _ = self.await_copies()
        boot_id = "cat /proc/sys/kernel/random/boot_id"
        first_boot = primary.output(boot_id)
        failovers = self.admin("qdctl events").count("volume.failover")
        with self.writes() as writers:
            with power_cut(peer):
                writers.await_write()
                self.admin(f"qdctl update reboot {primary.name}")
                eventually(lambda: self.assertIn("only current copy", self.admin("qdctl update status")), 60,
                           "the reboot waits")
            eventually(lambda: self.assertNotEqual(primary.output(boot_id), first_boot), 180, "the node reboots")
            self.assertEqual(self.await_copies()[:2], (peer, primary))
        self.assertEqual(self.admin("qdctl events").count("volume.failover"), failovers)

    def test_3_a_compose_service_avoids_a_node_without_tools_and_fails_over(self) -> None:
        *workers, voter = self.await_copies()
        voter.run(f"mv /sbin/drbdadm /root; kubectl label node {voter.name} quarterdeck/replicated-")
        voter.write("/root/compose.yaml", COMPOSE)
        self.admin("qdctl image import notes.tar")
        self.admin(f"kubectl cordon {workers[0].name} {workers[1].name}; ! qdctl compose up --wait-timeout 1")
        eventually(lambda: self.assertIn("drbd-utils", self.admin("qdctl volume list")), 60, "the claims wait")
        self.admin(f"kubectl uncordon {workers[0].name} {workers[1].name}")

        def home() -> set[str]:
            rows = [row for row in self.cluster.qdctl_items("volume list") if row["claim"] != CLAIM]
            self.assertEqual([(row["state"], row["replication"]) for row in rows], [("Ready", "current")] * 3)
            return {row["nodeName"] for row in rows}

        shell = "kubectl --namespace=notes exec deployment/app -- sh -ec"
        write = "for path in /named /relative /unlisted; do echo $path >$path/file; done; sync"
        eventually(lambda: home() and voter.output(f"{shell} '{write}'"), 180, "the service runs")
        self.assertNotIn("volume.", self.admin("qdctl cluster health --json || true"))
        with power_cut(next(host for host in workers if {host.name} == home())):
            eventually(lambda: self.assertEqual(voter.output(f"timeout 10 {shell} 'cat /*/file'").split(),
                                                ["/named", "/relative", "/unlisted"]), 90, "the service fails over")


class FromArchive(ReplicatedCase):
    """The nodes have only the archive's DRBD tools."""

    @classmethod
    def create_cluster(cls) -> HostCluster:
        cls.archive = archives.find("node")
        return super().create_cluster()

    @classmethod
    def install_programs(cls, template: Host) -> None:
        shutil.copy(cls.archive, template.root / "root/node.tar.gz")
        template.run("tar -xf node.tar.gz && quarterdeck-node/install && rm -r node.tar.gz quarterdeck-node")
        template.install("kubernetes-client")

    size_mib = LifeCycle.size_mib
    test_1_a_power_cut_moves_the_database = LifeCycle.test_1_a_power_cut_moves_the_database
    test_2_a_drain_switches_sides = LifeCycle.test_2_a_drain_switches_sides
    test_3_the_size_is_enforced_and_grows = LifeCycle.test_3_the_size_is_enforced_and_grows

    def test_4_writes_continue_without_the_peer(self) -> None:
        _, peer, _ = self.await_copies()
        with self.writes() as writers, power_cut(peer):
            writers.await_write()
        self.await_copies()


class Recovery(ReplicatedCase):
    def test_a_recovered_store_does_not_vouch_for_an_outdated_copy(self) -> None:
        primary, peer, third = self.await_copies()
        before = self.rows()
        peer.power_off()
        with self.writes():
            pass
        primary.power_off()
        third.power_off()
        peer.boot()
        peer.run("quarterdeckd recover --yes; ! qdctl cluster health --strict")
        eventually(lambda: self.assertRegex(self.volume()["message"], "recovered store.*accept-loss"), 120,
                   "the volume waits")
        eventually(lambda: self.assertIn("accept-loss", peer.output("! qdctl cluster health --strict")), 30,
                   "health says so")
        self.assertIn("Secondary/Unknown", peer.output("cat /proc/drbd"))
        self.admin(f"qdctl volume accept-loss --yes {CLAIM}")
        self.assertEqual(self.rows(), before)


class OntoMesh(ReplicatedCase):
    def test_a_running_database_moves_onto_the_mesh(self) -> None:
        self.await_copies()
        with self.writes():
            self.admin("qdctl mesh enable --yes")
            primary, *_ = self.await_copies()
        self.assertEqual(primary.output("drbdsetup show all | grep -c 'ipv4 10.209.0.'"), "2")
        self.assertNotIn("db-0", self.admin("kubectl get events --field-selector reason=Killing"))
        eventually(lambda: self.admin("qdctl doctor"), 120, "the cluster passes its checks")
        with self.writes() as writers, power_cut(primary):
            writers.await_write()
        self.await_copies()


class Pair(ReplicatedCase):
    """Two voters."""

    @classmethod
    def form_cluster(cls, hosts: list[KernelHost]) -> None:
        first, second, spare = hosts
        spare.power_off()
        cls.cluster.voters = [first, second]
        first.run("quarterdeckd init --start")
        second.run(first.run("quarterdeckd token --print-join-command"))

    def move(self, addresses: list[str]) -> None:
        for host, address in zip(self.cluster.voters, addresses):
            host.run(f"sed -i s/{host.address}/{address}/ /usr/local/lib/test-network; sync; systemd-run sh -c "
                     "'sleep 5; ip -4 address flush dev eth0; . /usr/local/lib/test-network'")
            host.address = address
        for host in self.cluster.voters:
            eventually(lambda host=host: host.output(f"test $(hostname) = {host.name}"), 90, "it has moved")
        eventually(lambda: self.assertEqual(self.admin(NODE_ADDRESSES).split(), addresses), 90, "kubectl shows it")

    def test_1_the_copies_follow_new_and_swapped_addresses(self) -> None:
        self.await_copies()
        for addresses in (["10.0.0.21", "10.0.0.22"], ["10.0.0.22", "10.0.0.21"]):
            with self.writes():
                self.move(addresses)
            self.await_copies()

    def test_2_either_side_continues_alone(self) -> None:
        for step in (1, -1):
            lost, survivor = self.await_copies()[::step]
            with self.writes():
                lost.power_off()
                eventually(lambda host=survivor: host.run("quarterdeckd recover --yes"), 60, "it recovers")
            lost.boot()
            eventually(lambda host=lost: host.output("systemctl is-failed quarterdeckd"), 90, "the other stops")
            lost.run("! quarterdeckd recover --yes")
            lost.run(survivor.run("quarterdeckd token --print-join-command"))
            self.assertEqual(self.await_copies(), (survivor, lost))


class Faults(ReplicatedCase):
    """Each fault gets the victim, which has one of the copies, and the other two hosts."""

    def fault_power_cut(self, writers: Writers, victim: KernelHost, *_: KernelHost) -> None:
        with power_cut(victim):
            writers.await_write()

    def fault_blackout(self, _: Writers, *hosts: KernelHost) -> None:
        with power_cut(*hosts):
            pass

    def fault_partition(self, writers: Writers, victim: KernelHost, *others: KernelHost) -> None:
        with partition(victim, list(others), "input", "output"):
            writers.await_write()

    def fault_one_way(self, writers: Writers, victim: KernelHost, *others: KernelHost) -> None:
        with partition(victim, list(others), self.random.choice(["input", "output"])):
            writers.await_write()

    def fault_frozen(self, writers: Writers, victim: KernelHost, *_: KernelHost) -> None:
        victim.set_frozen(True)
        writers.await_write()
        victim.set_frozen(False)

    def fault_dead_agent(self, writers: Writers, victim: KernelHost, other: KernelHost, _: KernelHost) -> None:
        victim.run("systemctl kill --signal=STOP --kill-whom=main quarterdeckd")
        eventually(lambda: self.assertIn("NotReady", other.output("kubectl get nodes")), 90, "the node is lost")
        writers.await_write()
        victim.run("systemctl kill --signal=KILL quarterdeckd || true; systemctl restart quarterdeckd")

    def fault_full_disk(self, writers: Writers, victim: KernelHost, *_: KernelHost) -> None:
        victim.run(f"! fallocate --length 8G {DATA_DIRECTORY}/filler")
        self.await_copies()[0].run(WRITE_40_MIB)
        writers.await_write()
        victim.run(f"rm {DATA_DIRECTORY}/filler")

    def fault_failing_disk(self, writers: Writers, victim: KernelHost, other: KernelHost, _: KernelHost) -> None:
        victim.break_disk()
        eventually(lambda: self.assertRegex(other.output("cat /proc/drbd"), "ro:Primary/.* ds:UpToDate/[^U]"), 60,
                   "the other copy serves alone")
        self.fault_power_cut(writers, victim)

    def fault_memory_pressure(self, _: Writers, victim: KernelHost, *__: KernelHost) -> None:
        victim.attempt("choom -n 1000 tail /dev/zero", 60)

    def fault_during_resync(self, writers: Writers, victim: KernelHost, other: KernelHost, _: KernelHost) -> None:
        with power_cut(victim):
            writers.await_write()
            other.run(WRITE_40_MIB)
        # The target sets the rate.
        victim.run("until drbdadm disk-options --c-max-rate=500K all 2>/dev/null; do sleep 0.2; done")
        eventually(lambda: self.assertIn("SyncSource", other.output("cat /proc/drbd")), 60, "the copy catches up")
        second, survivor = self.random.sample([victim, other], 2)
        with power_cut(second):
            survivor.run("drbdadm disk-options --c-max-rate=80M all")  # DRBD gives the rate to both sides

    def survive(self, name: str, side: int) -> None:
        hosts = self.await_copies()
        log(f"{name} of the {('primary', 'peer')[side]}, {hosts[side].name}")
        with self.writes() as writers:
            getattr(self, name)(writers, hosts[side], hosts[1 - side], hosts[2])
            self.cluster.await_members()
            self.await_copies()
        self.assertEqual(self.volume()["fenced"], [], "the copies have diverged")

    def test_no_acknowledged_row_is_lost(self) -> None:
        seed = int(os.environ.get("QD_TEST_SEED", "1"))
        self.random = random.Random(seed)
        kinds = [(name, side) for name in dir(self) if name.startswith("fault_") for side in (0, 1)]
        self.random.shuffle(kinds)
        for number in range(int(os.environ.get("QD_FAULTS", "50"))):
            log(f"Seed {seed}, fault {number}")
            self.survive(*kinds[number % len(kinds)])
        self.assertEqual(self.compare_copies(), 0)


if __name__ == "__main__":
    main()
