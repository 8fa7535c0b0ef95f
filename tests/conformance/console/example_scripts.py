# SPDX-License-Identifier: GPL-3.0-or-later
"""The example scripts that work on what runs: a rollout with a gate, a drain, an alarm, against three real nodes."""
import os

from local_cluster import LocalCluster
from qdctl_case import DONE, Background, QdctlCase
from qdtest import SOURCE, main, proves, wait_for

EXAMPLES = os.path.join(SOURCE, "resources", "scripts", "examples")
FOLDER = "/services/web"
# It registers itself, as a sidekick would do it.
SERVER = """[Service]
Environment=ETCDCTL_API=2 SAYS={says}
EnvironmentFile=/etc/environment
ExecStart=/bin/sh -c 'while true; do etcdctl set /services/web/${{COREOS_PUBLIC_IPV4}} %i --ttl 10; sleep 1; done'
ExecStopPost=-/usr/bin/etcdctl rm /services/web/${{COREOS_PUBLIC_IPV4}}
"""
BROKEN = "[Service]\nExecStart=/bin/false\n"
INSTANCES = [f"web@{number}.service" for number in (1, 2, 3)]


class ExampleScripts(QdctlCase):
    @classmethod
    def setUpClass(cls):
        # With the default of 5 s, a short stall makes a node lose its units.
        cls.cluster = LocalCluster(3, "127.0.0.226").start("--presence-ttl", "10")
        cls.addClassCleanup(cls.cluster.stop)

    def submit(self, text):
        path = os.path.join(self.folder(), "web@.service")
        with open(path, "w", encoding="utf-8") as file:
            file.write(text)
        self.expect(DONE, "unit", "submit", path)

    def script(self, name, *words):
        """Its exit status, what it printed, and its alarms."""
        run = self.ctl("run", os.path.join(EXAMPLES, name), *words)
        return run.returncode, run.stdout.splitlines(), run.stderr.splitlines()

    def hashes(self):
        units = self.cluster.units()
        return {units[name]["hash"] for name in INSTANCES}

    @proves()
    def test_1_a_rollout_waits_until_each_server_is_well(self):
        self.submit(SERVER.format(says="old"))
        self.expect(DONE, "unit", "start", *INSTANCES)
        self.submit(SERVER.format(says="new"))
        status, lines, _ = self.script("health-rollout.js", "web@", FOLDER)
        self.assertEqual((status, lines), (DONE, ["3 instances are outdated",
                                                  *[f"{n} of 3: web@{n}.service is healthy" for n in (1, 2, 3)]]))
        self.assertEqual(self.hashes(), {self.cluster.units()["web@.service"]["hash"]})

    @proves()
    def test_2_a_text_that_does_not_run_is_taken_back(self):
        before = self.hashes()
        self.submit(BROKEN)
        status, _, alarms = self.script("health-rollout.js", "web@")
        self.assertEqual(status, 1)
        self.assertEqual(alarms, ["alert: web@1.service was unhealthy with the new version and was rolled back"])
        self.assertEqual(self.hashes(), before)
        wait_for(lambda: self.cluster.units()["web@1.service"]["activeState"] == "active", 20, "web@1.service to run")

    @proves()
    def test_3_missing_servers_raise_an_alarm(self):
        wait_for(lambda: len(self.ctl("store", "ls", FOLDER).stdout.split()) == 3, 20, "three servers that have registered")
        watcher = Background(self.cluster, "run", os.path.join(EXAMPLES, "missing-servers.js"), FOLDER, "3", "1")
        watcher.await_line(f"3 servers in {FOLDER}")
        self.expect(DONE, "unit", "stop", "web@2.service")
        wait_for(lambda: f"alert: only 2 of 3 servers in {FOLDER}" in watcher.text(watcher.errors), 30, "the alarm")
        self.expect(DONE, "unit", "start", "web@2.service")
        wait_for(lambda: f"alert: 3 servers in {FOLDER} again" in watcher.text(watcher.errors), 30, "the all-clear")
        self.assertEqual(watcher.end(), 130)

    @proves()
    def test_4_a_drain_tells_how_far_it_is(self):
        leaving = [name for name, unit in self.cluster.units().items() if unit["machineName"] == "node-2"]
        status, lines, _ = self.script("drain.js", "node-2")
        units = self.cluster.units()
        places = [f"{number} of {len(leaving)}: {name} is on {units[name]['machineName']}"
                  for number, name in enumerate(leaving, 1)]
        self.assertEqual((status, lines), (DONE, [*places, "node-2 is drained"]))
        self.assertEqual(len(leaving), 1)
        self.expect(DONE, "node", "uncordon", "node-2")


if __name__ == "__main__":
    main()
