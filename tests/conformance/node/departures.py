# SPDX-License-Identifier: GPL-3.0-or-later
"""A machine joins, leaves and joins again, with root's qdctl. It has no systemd: tests/hosts has the rest."""
import ctypes
import json
import os
import subprocess
from pathlib import Path

from bare_agents import BareAgent, await_votes
from control_client import ControlClient
from install_commands import CLONE_NEWNET, shell
from qdtest import SOURCE, Case, main, program, proves, wait_for
from small_disk import own_mounts

STATE = Path("/var/lib/quarterdeck")
ROOT_CONFIG = Path("/run/home/.config/quarterdeck")
RESET = f"{SOURCE}/resources/systemd/quarterdeck-reset"
ENGINE = [program("quarterdeck-unitd"), "--run", "/run/quarterdeck", "--log", "/var/log/quarterdeck",
          "--unit-path", "/run/units"]
Process = subprocess.CompletedProcess[str]


def qdctl(config: Path, *words: str) -> Process:
    return subprocess.run([program("qdctl"), "--config", str(config), *words], capture_output=True, text=True,
                          timeout=120, check=False)


class InstalledAgent(BareAgent):
    """The agent of this machine, with the default directories."""

    def places(self) -> list[str]:
        return []

    def machine(self) -> str:
        return Path("/etc/machine-id").read_text().strip()


class Departures(Case):
    """The test process gets its own network, /run, /var/lib, /var/log, cgroups, machine ID and home for root."""

    @classmethod
    def setUpClass(cls) -> None:
        own_mounts()
        if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET) != 0:
            raise OSError(ctypes.get_errno(), "Cannot create a network namespace")
        shell("ip link set lo up; "
              "for top in /run /var/lib /var/log /sys/fs/cgroup; do mount -t tmpfs none $top; done; "
              f"echo {'7' * 32} >/run/machine-id; mount --bind /run/machine-id /etc/machine-id; "
              "mkdir /run/home; sed 's|:/root:|:/run/home:|' /etc/passwd >/run/passwd; "
              "mount --bind /run/passwd /etc/passwd; install -D /bin/true /run/bin/systemctl")
        os.environ["HOME"] = "/run/home"
        assert os.path.expanduser("~root") == "/run/home"

    def setUp(self) -> None:
        self.addCleanup(shell, f"rm -rf {STATE} {ROOT_CONFIG}")
        engine = self.enterContext(subprocess.Popen(ENGINE, stderr=subprocess.DEVNULL))
        self.addCleanup(engine.terminate)
        self.first = self.agent(BareAgent, 1).init().start().await_health()
        self.admin = Path(self.first.dir, "admin")
        token = self.first.must("token", *self.first.places(), "--kind", "console", "--role", "admin")
        self.ctl("pair", token, "--address", self.first.address, "--user", "ann")

    def agent(self, kind: type[BareAgent], number: int) -> BareAgent:
        agent = kind(f"node-{number}", f"127.0.0.{240 + number}")
        if kind is BareAgent:
            agent.environment["HOME"] = agent.dir
        self.addCleanup(agent.stop)
        return agent

    def ctl(self, *words: str) -> str:
        done = qdctl(self.admin, *words)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def install(self, number: int) -> BareAgent:
        """Joins this machine. `--start` then finds the node running, and pairs root."""
        agent = self.agent(InstalledAgent, number).join(self.first).start("--containers", "off").await_health()
        await_votes([self.first, agent])
        os.makedirs("/run/systemd/system")
        try:
            output = agent.must("join", "--start", f"{self.first.token()}@{self.first.address}",
                                env={"PATH": "/run/bin:" + os.environ["PATH"]})
        finally:
            os.rmdir("/run/systemd/system")
        self.assertIn("Root's qdctl has the profile", output)
        self.assertEqual(qdctl(ROOT_CONFIG, "node", "list").returncode, 0)
        return agent

    def roots(self) -> list[str]:
        entries = json.loads(self.ctl("access", "list", "--json"))["items"]
        return sorted(entry["state"] for entry in entries if entry["name"].startswith("root@"))

    def exposures(self) -> list[str]:
        report = json.loads(qdctl(self.admin, "cluster", "health", "--json").stdout)
        return [each["summary"] for each in report["problems"] if each["rule"] == "ca.exposed"]

    def call(self, method: str, **request: str) -> None:
        certificate = self.admin / "certificate"
        certificate.write_text(json.loads(next(self.admin.glob("profiles/*")).read_text())["certificate"])
        with ControlClient(self.first.address, (certificate, next(self.admin.glob("keys/*.key")))) as control:
            self.assertNotIn("error", control.call(method, request))

    @proves()
    def test_a_dead_voter_loses_its_root_and_is_paired_again_when_it_returns(self) -> None:
        self.agent(BareAgent, 2).join(self.first).start().await_health()
        self.install(3).kill()
        self.assertEqual((self.roots(), self.exposures()), (["valid"], []))
        self.ctl("node", "remove", "node-3")
        wait_for(lambda: self.roots() == ["revoked"], 30, "root's certificate is revoked")
        wait_for(lambda: self.exposures() == ["The removed voter node-3 still has the CA's key"], 30, "the problem")
        self.assertNotEqual(qdctl(self.admin, "cluster", "health", "--strict").returncode, 0)
        self.ctl("access", "rotate-ca")
        wait_for(lambda: not self.exposures(), 30, "the problem ends")

        shell(f"rm -rf {STATE}")  # as the reset of an earlier release, which leaves root's profile
        self.install(4)
        self.assertEqual(self.roots(), ["revoked", "valid"])
        self.assertEqual(len(list(ROOT_CONFIG.glob("profiles/*"))), 1)

    @proves()
    def test_a_reset_deletes_the_keys_unless_the_node_may_start_again(self) -> None:
        agent = self.install(2)
        other = ROOT_CONFIG / "profiles/other.json"
        other.write_text('{"clusterId": "0123"}')
        agent.stop(keep=True)
        subprocess.run([RESET], check=True)
        agent.start("--containers", "off").await_health()
        removed = qdctl(ROOT_CONFIG, "node", "remove", "node-2")  # it outlasts its own node and certificate
        self.assertEqual((removed.returncode, removed.stderr), (0, ""))
        agent.await_end()

        subprocess.run([RESET], check=True)  # as `install --remove` and `apt remove` do
        self.assertEqual([*ROOT_CONFIG.glob("*/*"), *STATE.glob("pki/ca.key")], [other])
        self.assertEqual(agent.command("run").returncode, 4)
        wait_for(lambda: self.roots() == ["revoked"], 30, "root's certificate is revoked")
        wait_for(lambda: len(self.exposures()) == 1, 30, "the problem")
        self.call("access.wiped", nodeId=agent.machine())
        wait_for(lambda: not self.exposures(), 30, "the problem ends")

    @proves()
    def test_a_forced_reset_of_a_member_deletes_roots_key(self) -> None:
        self.install(2).stop(keep=True)
        subprocess.run([RESET, "--delete-data", "--force"], check=True)
        self.assertEqual(list(ROOT_CONFIG.glob("*/*")), [])

    @proves()
    def test_the_ranges_avoid_other_machines(self) -> None:
        shell("ip link add lan0 up type bridge; ip address add 192.168.7.2/24 dev lan0")
        self.addCleanup(shell, "ip link delete lan0")
        self.first.must("init", "--address", "192.168.7.2", env={"QD_AVOID_NETWORKS": "10.100.0.0/24,10.244.9.1/32"})
        ranges = json.loads((STATE / "network/initial.json").read_text())
        self.assertEqual((ranges["pods"], ranges["services"]), ("10.245.0.0/16", "10.101.0.0/16"))

    @proves()
    def test_a_restore_compares_the_machine_with_the_backup(self) -> None:
        target, password = f"{self.first.dir}/backups", Path(self.first.dir, "password")
        os.mkdir(target)
        password.write_text("sesame")
        agent = self.install(2)  # only a node with a unit engine publishes its version
        self.ctl("backup", "target", target, "--password-file", str(password))
        self.ctl("backup", "create")
        self.first.stop(keep=True)
        agent.stop()
        older = "/run/older/bin/quarterdeckd"
        shell(f"rm -rf {STATE}; install -D /dev/null {older}; mount --bind {program('quarterdeckd')} {older}; "
              "mkdir -p /run/older/lib/quarterdeck; echo 0.1.0 >/run/older/lib/quarterdeck/version; "
              "ip link add lan0 up type bridge; ip address add 10.100.0.2/24 dev lan0")
        self.addCleanup(shell, f"umount {older}; ip link delete lan0")

        def restore(**variables: str) -> Process:
            return subprocess.run([older, "restore", target, "--password-file", password, "--address", "127.0.0.1"],
                                  capture_output=True, text=True, check=False, env={**os.environ, **variables})
        self.assertIn("this version, 0.1.0, may not be able to read", restore().stderr)
        self.assertFalse((STATE / "identity.json").exists())
        allowed = restore(QD_ALLOW_OLDER="1")
        self.assertEqual(allowed.returncode, 0, allowed.stderr)
        self.assertIn("warning: the cluster's range 10.100.0.0/16 overlaps", allowed.stderr)


if __name__ == "__main__":
    main()
