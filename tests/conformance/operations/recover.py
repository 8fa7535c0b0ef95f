# SPDX-License-Identifier: GPL-3.0-or-later
"""`quarterdeckd recover` on five voters, of which three are lost. The tests run in the order of their names."""
import json
import os
import pty
import subprocess
from pathlib import Path

from bare_agents import BareAgent, await_votes
from external_etcd import ExternalEtcd
from local_cluster import call, catch_up, get, put
from qdtest import Case, main, program, proves, wait_for

SECRET = "/registry/secrets/raw/key"
SYSTEMCTL = """#!/bin/sh
echo "$1" >>{dir}/calls
case $1 in
show) echo loaded ;;
stop) kill {pid} && flock {dir}/state/lock true ;;
esac
"""


def recover(agent, *flags, stdin=subprocess.DEVNULL):
    return subprocess.run([program("quarterdeckd"), "recover", *agent.places(), *flags], stdin=stdin,
                          capture_output=True, text=True, timeout=90, check=False)


def members(agent):
    return sorted(each["name"] for each in json.loads(call(agent.endpoint(), "GET", "/v2/members")[1])["members"])


class Recover(Case):
    @classmethod
    def setUpClass(cls):
        agents = [BareAgent(f"node-{number}", f"127.0.0.{130 + number}") for number in range(1, 7)]
        for agent in agents:
            cls.addClassCleanup(agent.stop)
        *cls.lost, cls.behind, cls.newest, cls.worker = agents
        first = agents[0].init().start().await_health()
        for agent in agents[1:5]:
            agent.join(first).start().await_health()
        await_votes(agents[:5])
        token = first.must("token", *first.places(), "--kind", "worker")
        cls.worker.must("join", "--worker", token, "--peer", first.address, *cls.worker.setup())
        cls.worker.start().await_health()

    def assert_refused(self, run, text):
        self.assertEqual(run.returncode, 1, run.stdout + run.stderr)
        self.assertIn(text, run.stderr, run.stdout)

    def terminal_with(self, text):
        keyboard, terminal = pty.openpty()
        for descriptor in (keyboard, terminal):
            self.addCleanup(os.close, descriptor)
        os.write(keyboard, text)
        return terminal

    @proves()
    def test_1_it_refuses_while_there_is_a_quorum(self):
        self.assert_refused(recover(self.newest, "--yes"), "the quorum is not lost")
        catch_up(self.behind.endpoint())
        self.behind.stop(keep=True)
        self.assert_refused(recover(self.behind, "--yes"), "the quorum is not lost")
        self.assert_refused(recover(self.worker, "--yes"), "run this on a voter")
        self.assertEqual(recover(self.newest, "now").returncode, 2)

    @proves()
    def test_2_it_names_the_newest_survivor_and_asks(self):
        self.assertTrue(put(self.newest.endpoint(), SECRET, "hunter2"))
        for agent in self.lost:
            agent.kill()
        wait_for(lambda: not self.newest.healthy(), 20, "the loss of the leader")
        self.assert_refused(recover(self.behind, "--yes"), "node-5 has the newest data")
        preview = recover(self.behind, "--discard-newer")
        self.assert_refused(preview, "add --yes")
        self.assertIn("The newer entries of node-5 are discarded", preview.stdout)
        self.assert_refused(recover(self.behind, "--discard-newer", stdin=self.terminal_with(b"no\n")), "cancelled")
        self.assert_refused(recover(self.newest, "--yes"), "stop it first")
        self.assertEqual(list(Path(self.behind.dir).glob("state/before-recovery-*")), [])
        self.behind.start()

    @proves("E4", "OPS9")
    def test_3_it_recovers_through_the_service_and_the_others_rejoin(self):
        survivor = self.newest
        mock = Path(survivor.dir, "systemctl")
        mock.write_text(SYSTEMCTL.format(dir=survivor.dir, pid=survivor.process.pid))
        mock.chmod(0o755)
        # In a private mount namespace, its state directory is the standard one.
        script = 'mount -t tmpfs none /var/lib && ln -s "$1/state" /var/lib/quarterdeck && PATH=$1:$PATH "$2" recover'
        run = subprocess.run(["unshare", "--mount", "--propagation", "private", "sh", "-c", script, "sh", survivor.dir,
                              program("quarterdeckd")], stdin=self.terminal_with(b"yes\n"), capture_output=True,
                             text=True, timeout=90, check=False)
        self.assertEqual(run.returncode, 0, run.stderr)
        self.assertIn("Acknowledged writes that only the lost voters had are lost", run.stdout)
        self.assertEqual(Path(survivor.dir, "calls").read_text().split(), ["show", "stop", "start"])
        [copy] = Path(survivor.dir).glob("state/before-recovery-*")
        self.assertEqual(survivor.must("wal-dump", f"{copy}/wal").splitlines(),
                         survivor.must("wal-dump", f"{survivor.dir}/state/wal").splitlines()[:-1])
        survivor.await_end()
        survivor.start().await_health()
        self.assertEqual(get(survivor.endpoint(), SECRET), "hunter2")
        wait_for(lambda: put(self.worker.endpoint(), "/after", "1"), 30, "a write through the worker")

        self.assertEqual(self.behind.await_end(30), 4)
        self.behind.join(survivor).start().await_health()
        self.assertEqual(get(self.behind.endpoint(), SECRET, query="?quorum=true"), "hunter2")

    @proves()
    def test_4_a_returning_majority_does_not_disturb_it(self):
        self.assert_refused(recover(self.lost[0], "--yes", "--discard-newer"), "this node was removed")
        for agent in self.lost:
            agent.start(await_ready=False)
        self.assertEqual([agent.await_end(60) for agent in self.lost], [4] * 3)
        self.assertEqual(members(self.newest), ["node-4", "node-5"])
        self.assertEqual(get(self.newest.endpoint(), "/after", query="?quorum=true"), "1")

    @proves()
    def test_5_one_of_two_voters_loses_nothing(self):
        await_votes([self.newest, self.behind])
        self.assertTrue(put(self.behind.endpoint(), "/last", "1"))
        self.behind.kill()
        self.newest.kill()
        self.assertIn("No acknowledged write is lost", recover(self.newest, "--yes").stdout)
        self.newest.start().await_health()
        self.assertEqual(get(self.newest.endpoint(), "/last", query="?quorum=true"), "1")

    @proves()
    def test_6_it_does_not_apply_to_an_external_etcd(self):
        etcd, agent = ExternalEtcd(), BareAgent("external", "127.0.0.140")
        self.addCleanup(etcd.stop)
        self.addCleanup(agent.stop)
        agent.init(*etcd.start().flags())
        self.assert_refused(recover(agent, "--yes"), "external etcd")


if __name__ == "__main__":
    main()
