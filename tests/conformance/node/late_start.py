# SPDX-License-Identifier: GPL-3.0-or-later
"""An agent waits for what is late at boot, reports it, and then starts unaided. Needs its own network namespace."""
import contextlib
import socket
import subprocess
from pathlib import Path

import fake_clock
from bare_agents import BareAgent
from external_etcd import ExternalEtcd
from local_cluster import get, put
from qdtest import SOURCE, Case, main, proves, wait_for


def ip(command: str) -> None:
    subprocess.run(["ip", *command.split()], check=True)


class SupervisedAgent(BareAgent):
    """Stands in for systemd's end of the notification socket."""

    def boot(self, *wrapper: str) -> None:
        self.before = [*wrapper, "env", f"NOTIFY_SOCKET={self.dir}/manager"]
        self.start(await_ready=False)
        self.before = []

    def __enter__(self) -> "SupervisedAgent":
        self.manager = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK)
        self.manager.bind(f"{self.dir}/manager")
        return self

    def __exit__(self, *_: object) -> None:
        self.manager.close()
        self.stop()

    def notified(self, text: str) -> str:
        """The next notification that contains the text, with a final newline."""
        def receive() -> str | None:
            assert self.process.poll() is None, self.log()
            with contextlib.suppress(BlockingIOError):
                message = self.manager.recv(4096).decode() + "\n"
                return message if text in message else None
        return wait_for(receive, 40, f"{self.name} reports {text!r}")


class LateStart(Case):
    def setUp(self) -> None:
        super().setUp()
        self.assertEqual([name for _, name in socket.if_nameindex()], ["lo"], "run it with isolate.py")
        ip("link add lan up type bridge")
        self.addCleanup(ip, "link delete lan")
        self.voter = self.agent(1)

    def agent(self, number: int) -> SupervisedAgent:
        ip(f"address add 10.77.{number}.1/24 dev lan")
        agent = self.enterContext(SupervisedAgent(f"node-{number}", "127.0.0.1"))
        agent.address = f"10.77.{number}.1"
        agent.environment = {"QD_CONTAINERS": "off", "QD_ETCD_ADDRESS": agent.address}
        return agent

    def run_once(self, *flags: str) -> None:
        self.voter.init(*flags).start().await_health()
        self.assertTrue(put(self.voter.endpoint(), "/kept", "yes"))
        self.voter.kill()

    def assert_serves(self, agent: BareAgent) -> None:
        self.assertEqual(get(agent.await_health(60).endpoint(), "/kept", query="?quorum=true"), "yes")

    @proves("OPS10")
    def test_a_voter_and_a_worker_wait_for_their_addresses(self) -> None:
        self.run_once()
        voter, worker = self.voter.start().await_health(), self.agent(2)
        token = voter.must("token", *voter.places(), "--kind", "worker")
        worker.must("join", token, "--worker", "--peer", voter.address, *worker.setup())
        voter.kill()
        ip("address flush dev lan")
        # Another interface is faster. The worker must not move to it.
        ip("link add wan up type bridge")
        self.addCleanup(ip, "link delete wan")
        ip("address add 10.88.0.2/24 dev wan")
        ip("route add default dev wan")
        for agent in (voter, worker):
            agent.boot()
        for agent in (voter, worker):
            self.assertIn("EXTEND_TIMEOUT_USEC=", agent.notified(f"STATUS=Waiting for the address {agent.address}"))
            self.assertRegex(agent.log(), r"this machine has 10\.88\.0\.2\. If the address has changed.*agent\.toml")
        ip(f"address add {worker.address}/24 dev wan")
        worker.notified("READY=1")
        worker.notified("Waiting for a quorum")
        ip(f"address add {voter.address}/24 dev lan")
        voter.notified("READY=1")
        worker.notified("STATUS=\n")
        self.assert_serves(voter)

    @proves()
    def test_a_waiting_agent_stops_and_takes_a_new_address(self) -> None:
        self.run_once()
        ip("address flush dev lan")
        self.voter.boot()
        self.voter.notified("this machine has none yet")
        self.voter.process.terminate()
        self.assertEqual(self.voter.await_end(), 0)
        ip("address add 10.77.1.9/24 dev lan")
        self.voter.address = self.voter.environment["QD_ETCD_ADDRESS"] = "10.77.1.9"
        self.assert_serves(self.voter.start("--address", "10.77.1.9"))

    @proves()
    def test_an_address_that_was_never_used_is_an_error(self) -> None:
        self.run_once()
        new = self.agent(2).init("--address", "10.77.9.9")
        for words in (new.places(), new.places(), [*self.voter.places(), "--address", "10.77.9.9"]):
            run = new.command("run", *words)
            self.assertEqual(run.returncode, 1)
            self.assertIn("cannot listen on the address 10.77.9.9; this machine has 10.77.1.1", run.stderr)

    @proves()
    def test_failed_starts_take_no_more_space(self) -> None:
        self.run_once()
        sizes = []
        with socket.create_server((self.voter.address, 7443)):
            for _ in range(4):
                self.assertIn("7443", self.voter.command("run", *self.voter.places()).stderr)
                sizes.append(sum(file.stat().st_size for file in Path(self.voter.dir).glob("state/wal/*")))
        self.assertEqual(sizes, sizes[:1] * 4)
        self.assert_serves(self.voter.start())

    @proves("OPS10")
    def test_file_systems_of_the_state_and_of_volumes(self) -> None:
        self.run_once()
        root = Path(self.voter.dir)
        (root / "state/kube/volumes").mkdir(parents=True, exist_ok=True)
        (root / "state").rename(root / "disk")
        for name in ("state", "volumes"):
            (root / name).mkdir()
        mounts = {root / "disk": root / "state", root / "volumes": root / "state/kube/volumes"}
        # The last three are no reason to wait: manual, unrelated, and in use without its file system.
        (root / "fstab").write_text("".join(f"none {point} none {options}\n" for point, options in (
            *((point, "nofail") for point in mounts.values()),
            (root / "state/manual", "noauto"), (root / "state2", "nofail"), (root / "state/pki", "nofail"))))
        self.voter.boot("unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/fstab && exec "$@"', f"{root}/fstab")
        for source, point in mounts.items():
            self.voter.notified(f"Waiting for the file system {point},")
            subprocess.run(["nsenter", f"--target={self.voter.process.pid}", "--mount",
                            "mount", "--bind", source, point], check=True)
        self.assert_serves(self.voter)

    @proves()
    def test_a_late_external_etcd(self) -> None:
        etcd = ExternalEtcd()
        self.addCleanup(etcd.stop)
        etcd.start()
        self.run_once(*etcd.flags())
        etcd.kill()
        self.voter.boot()
        self.voter.notified("Waiting for the external etcd")
        etcd.start_members()
        self.voter.notified("STATUS=\n")
        self.assert_serves(self.voter)

    @proves("OPS10")
    def test_a_late_clock(self) -> None:
        self.run_once()
        second = self.agent(2).join(self.voter.start().await_health()).start().await_health()
        second.kill()
        offset = Path(second.dir, "offset")
        offset.write_text("-3650d")
        second.environment |= fake_clock.environment(offset)
        second.boot()
        second.notified("Waiting for the clock")
        offset.with_suffix(".new").write_text("+0d")
        offset.with_suffix(".new").replace(offset)
        second.notified("STATUS=\n")
        self.assert_serves(second)

    @proves()
    def test_no_service_has_a_start_limit(self) -> None:
        units = list(Path(SOURCE, "resources/systemd").glob("*.service"))
        self.assertGreater(len(units), 3)
        for unit in units:
            self.assertIn("\nStartLimitIntervalSec=0\n", unit.read_text().partition("[Service]")[0], unit.name)


if __name__ == "__main__":
    main()
