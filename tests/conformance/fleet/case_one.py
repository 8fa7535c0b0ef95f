# SPDX-License-Identifier: GPL-3.0-or-later
"""Case one (AK-1 to AK-5): web servers with sidekicks that keep their records in the store, on three real nodes.

The unit files are those of resources/units/sidekick, with one difference: a record lives for 8 seconds and is renewed every 4,
instead of 30 and 20. So what may take 35 seconds there takes 9 here."""
import json
import os
import re
import subprocess
import sys
import urllib.request

from fleet_case import FleetCase
from local_cluster import call, catch_up, etcdctl, put
from qdtest import SOURCE, main, proves, wait_for

EXAMPLES = os.path.join(SOURCE, "resources", "units", "sidekick")
RECORDS = "/services/apache"
FIFTH = {"--ttl 30": "--ttl 8", "sleep 20": "sleep 4"}
LIFE = 9


def pair(port):
    return [f"apache@{port}.service", f"apache-secretary@{port}.service"]


class CaseOne(FleetCase):
    BASE = "127.0.0.205"

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.folder = os.path.join(cls.cluster.dir, "templates")
        os.mkdir(cls.folder)
        cls.copy_examples(FIFTH)

    @classmethod
    def copy_examples(cls, changes):
        for name in os.listdir(EXAMPLES):
            with open(os.path.join(EXAMPLES, name), encoding="utf-8") as file:
                text = file.read()
            for old, new in changes.items():
                text = text.replace(old, new)
            with open(os.path.join(cls.folder, name), "w", encoding="utf-8") as file:
                file.write(text)

    # What a test asks.

    def key(self, number):
        return f"{RECORDS}/{self.cluster.addresses[number - 1]}"

    def etcdctl(self, at, *words):
        return etcdctl(self.cluster.endpoint(at), *words)

    def registered(self, at):
        """The nodes that have a record, as node `at` tells."""
        keys = self.etcdctl(at, "ls", RECORDS + "/").stdout.split()
        return {number for number in self.ids if self.key(number) in keys}

    def await_records(self, *numbers, at=1, seconds=LIFE):
        wait_for(lambda: self.registered(at) == set(numbers), seconds, f"records of the nodes {numbers} alone")

    def record(self, number, at):
        catch_up(self.cluster.endpoint(at))
        return json.loads(self.etcdctl(at, "get", self.key(number)).stdout)

    def pid(self, number, unit):
        return self.cluster.in_node(number, "systemctl", "show", "-P", "MainPID", unit).stdout.strip()

    def mark(self, at):
        return put(self.cluster.endpoint(at), "/services/mark", "")["node"]["modifiedIndex"]

    def events(self, since, at):
        """What has happened to the records from one mark to the next: (node, action)."""
        out, index = [], since + 1
        while True:
            url = f"{self.cluster.endpoint(at)}/v2/keys/services?recursive=true&wait=true&waitIndex={index}"
            with urllib.request.urlopen(url, timeout=10) as answer:
                event = json.load(answer)
            if event["node"]["key"] == "/services/mark":
                return out
            index = event["node"]["modifiedIndex"] + 1
            out += [(number, event["action"]) for number in self.ids if self.key(number) == event["node"]["key"]]

    # The tests, in order: one goes on where the one before has ended.

    # AK-1

    @proves("K1", "K8", "K9", "K10", "K12", "K15", "K16", "K20", "K22", "K23", "K25", "K26", "K27", "K33", "K66")
    def test_1_two_pairs_run_and_register(self):
        self.run_at(1, "submit", "apache@.service", "apache-secretary@.service", cwd=self.folder)
        # Two texts for any number of pairs, and a server that knows nothing of its record in the store.
        with open(os.path.join(self.folder, "apache@.service"), encoding="utf-8") as text:
            self.assertNotIn("etcd", text.read())
        for port in (8080, 8081):
            self.run_at(2, "load", *pair(port))
            self.run_at(3, "start", pair(port)[0])
        self.await_running(1, *pair(8080), *pair(8081))
        rows = self.rows(2, "list-units")
        self.assertEqual([row[0] for row in rows], [pair(8080)[1], pair(8081)[1], pair(8080)[0], pair(8081)[0]])
        self.assertEqual(rows[0][1], rows[2][1])
        self.assertEqual(rows[1][1], rows[3][1])
        self.assertNotEqual(rows[0][1], rows[1][1])
        # The sidekicks were started by their machines, as the servers require them: fleet has only loaded them.
        wishes = {row[0]: row[2:4] for row in self.rows(1, "list-unit-files")}
        self.assertEqual([wishes[name] for name in pair(8080)], [["launched", "launched"], ["loaded", "loaded"]])

        places = {self.place(pair(port)[0]): port for port in (8080, 8081)}
        for each in self.ids:
            self.await_records(*places, at=each)
            for number, port in places.items():
                address = self.cluster.addresses[number - 1]
                self.assertEqual(self.record(number, each),
                                 {"host": f"node-{number}", "ipv4_addr": address, "port": str(port)})
                self.assertIn("It works!", call(f"http://{address}:{port}", "GET", "/")[1])
        record = json.loads(call(self.cluster.endpoint(1), "GET", f"/v2/keys{self.key(number)}")[1])
        self.assertLessEqual(record["node"]["ttl"], 8)

    @proves("K14", "K17", "K19")
    def test_2_a_sidekick_tells_the_truth_and_is_back_at_once(self):
        server, sidekick = pair(8080)
        number, other = self.place(server), self.place(pair(8081)[0])
        # Its process lives, but all that it answers is 404.
        self.cluster.in_node(number, "mv", f"/run/{server}", "/run/away")
        self.await_records(other)
        catch_up(self.cluster.endpoint(other))
        self.assertEqual(call(self.cluster.endpoint(other), "GET", f"/v2/keys{self.key(number)}")[0], 404)
        self.cluster.in_node(number, "mv", "/run/away", f"/run/{server}")
        before = self.pid(number, sidekick)
        self.cluster.in_node(number, "kill", "-KILL", before)
        wait_for(lambda: self.pid(number, sidekick) not in (before, "0"), 5, "another process of the sidekick")
        self.await_records(number, other)
        self.assertEqual(self.record(number, other)["port"], "8080")
        self.await_running(1, server, sidekick)

    @proves()
    def test_2b_the_next_agent_leaves_them_alone(self):
        number = self.place(pair(8080)[0])
        before = [self.pid(number, name) for name in pair(8080)]
        self.cluster.restart_agent(number)
        # Once it has started something, it has looked at what there was.
        later = self.write("later.service", f"[Service]\nExecStart=/bin/sleep 1000\n[X-Fleet]\nMachineID={self.ids[number]}\n")
        away = self.others(number)[0]
        self.run_at(away, "start", later)
        self.await_running(away, "later.service")
        self.assertEqual([self.pid(number, name) for name in pair(8080)], before)
        self.run_at(away, "destroy", "later")

    @proves("K32")
    def test_2c_own_code_follows_the_records_by_etcds_api(self):
        number, other = self.place(pair(8080)[0]), self.place(pair(8081)[0])
        self.await_records(number, other)
        told = os.path.join(self.cluster.dir, "records.log")
        program = [sys.executable, os.path.join(self.folder, "watch-records.py"), self.cluster.endpoint(other)]
        with open(told, "w", encoding="utf-8") as out, subprocess.Popen(program, stdout=out, stderr=out) as watcher:
            try:
                self.await_line(told, "of 2 are up")
                self.await_line(told, r"#*\.*  \d s were left")
                self.etcdctl(other, "rm", self.key(number))
                alarm = self.await_line(told, rf"DOWN  {self.key(number)}  \(. of 2 are up\)")
                self.await_line(told, rf"up    {self.key(number)} ", alarm.end())  # its sidekick finds it well
                self.assertIn(number, self.registered(other))
            finally:
                watcher.kill()

    @staticmethod
    def await_line(path, pattern, begin=0):
        """The first place in the file, from `begin` on, that the pattern fits."""
        def look():
            with open(path, encoding="utf-8") as file:
                return re.compile(pattern).search(file.read(), begin)
        return wait_for(look, 2 * LIFE, pattern)

    # AK-4

    @proves("K2", "K3", "K18")
    def test_3_a_lost_node_and_its_record_are_replaced(self):
        lost, kept = self.place(pair(8081)[0]), self.place(pair(8080)[0])
        free = self.others(lost, kept)[0]
        if self.cluster.leader() == lost:  # an election may last longer than a record that lives so shortly
            self.cluster.ctl("raft", "transfer", f"node-{kept}")
        began = self.mark(kept)
        self.cluster.crash(lost)
        try:
            wait_for(lambda: [self.place(name, kept) for name in pair(8081)] == [free, free], 20, "the pair on the free node")
            self.await_running(kept, *pair(8081))
            self.await_records(kept, free, at=kept)
            self.assertEqual(self.record(free, at=kept)["port"], "8081")
            self.mark(kept)
            events = self.events(began, kept)
            self.assertEqual([action for number, action in events if number == lost][-1], "expire")
            self.assertEqual({action for number, action in events if number == kept}, {"set"})
        finally:
            self.start_node(lost)

    # AK-2

    @proves("K13", "K28", "K29")
    def test_4_a_stopped_pair_stays_listed_without_a_record(self):
        number, other = self.place(pair(8080)[0]), self.place(pair(8081)[0])
        self.run_at(1, "stop", pair(8080)[0])
        wait_for(lambda: {self.states(1).get(name) for name in pair(8080)} == {("inactive", "dead")}, 10, "both at rest")
        self.assertEqual([self.place(name) for name in pair(8080)], [number, number])
        self.await_records(other)
        gone = self.etcdctl(1, "get", self.key(number))
        self.assertNotEqual(gone.returncode, 0)
        self.assertRegex(gone.stderr, rf"^Error:  100: Key not found \({self.key(number)}\) \[\d+\]\n$")
        self.await_running(1, *pair(8081))

    # AK-3

    @proves("K30")
    def test_5_a_killed_server_stays_where_it_is(self):
        server, sidekick = pair(8081)
        number = self.place(server)
        self.cluster.in_node(number, "kill", "-KILL", self.pid(number, server))
        wait_for(lambda: self.states(1).get(server) == ("failed", "failed"), 10, "the server to have failed")
        wait_for(lambda: self.states(1).get(sidekick) == ("inactive", "dead"), 10, "the sidekick to rest")
        self.await_records()
        self.assertEqual([self.place(name) for name in (server, sidekick)], [number, number])

    @proves("K30")
    def test_5a_or_goes_elsewhere_with_its_sidekick_when_it_says_so(self):
        server, sidekick = pair(8086)
        with open(os.path.join(self.folder, "apache@.service"), encoding="utf-8") as file:
            path = self.write(server, file.read() + "MovesOnFailure=1\nMoveDelay=1s\n")
        self.run_at(1, "destroy", *pair(8080), *pair(8081))  # they keep others from their machines
        self.run_at(1, "load", path, sidekick)
        self.run_at(1, "start", server)
        self.await_running(1, server, sidekick)
        before = self.place(server)
        self.await_records(before)
        self.cluster.in_node(before, "kill", "-KILL", self.pid(before, server))
        wait_for(lambda: self.place(server) not in (0, before), 20, "another place for the server")
        after = self.place(server)
        self.await_records(after, seconds=2 * LIFE)
        self.assertEqual(self.place(sidekick), after)
        self.assertEqual(self.record(after, after)["port"], "8086")
        self.run_at(1, "destroy", server, sidekick)
        self.await_records()

    @proves("K24")
    def test_5b_what_is_no_port_is_no_instance(self):
        server, sidekick = pair(70000)
        self.run_at(1, "load", server, sidekick)
        self.run_at(1, "start", "--no-block", server)
        wait_for(lambda: self.states(1).get(server) == ("failed", "failed"), 10, "the server to be refused")
        self.assertEqual(self.states(1).get(sidekick), ("inactive", "dead"))
        self.await_records()

    # AK-5

    @proves("K21", "K31", "K36")
    def test_6_links_are_instances(self):
        self.run_at(1, "destroy", *[unit["name"] for unit in self.listed(1, "units")])
        self.copy_examples({**FIFTH, "MachineOf": "ConditionMachineOf"})  # as it was written once
        instances = os.path.join(self.cluster.dir, "instances")
        os.mkdir(instances)
        for name in pair(8082) + pair(8083) + pair(8084):
            os.symlink(f"../templates/{name.split('@')[0]}@.service", os.path.join(instances, name))
        links = sorted(os.listdir(instances))
        said = self.run_at(1, "start", *[f"instances/{link}" for link in links], cwd=self.cluster.dir).stdout.splitlines()
        self.assertEqual(sorted(line.split(" launched on ")[0] for line in said), [f"Unit {link}" for link in links])
        places = [[self.place(name) for name in pair(port)] for port in (8082, 8083, 8084)]
        self.assertEqual(sorted(places), [[1, 1], [2, 2], [3, 3]])
        self.await_records(1, 2, 3)
        # There is no node without such a server any more.
        self.run_at(1, "start", "--block-attempts=2", pair(8085)[0], cwd=self.folder, status=1)
        self.assertEqual(self.place(pair(8085)[0]), 0)


if __name__ == "__main__":
    main()
