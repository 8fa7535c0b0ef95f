# SPDX-License-Identifier: GPL-3.0-or-later
"""Acceptance scenarios of fleet (AF) on three real nodes: where units go, and what is lost and found again."""
import json
import os
import signal
import urllib.request
import uuid
from unittest import mock

from fleet_case import FleetCase
from local_cluster import call, get, put
from qdtest import main, proves, wait_for

FLEET = "/_coreos.com/fleet"
SLEEP = "[Service]\nExecStart=/bin/sleep 1000\n"
HELLO = "[Service]\nExecStart=/bin/sh -c 'i=0; while true; do i=$((i+1)); echo Hello World $i; sleep 0.2; done'\n"
AWAY = '{"error":{"code":503,"message":"fleet server unable to communicate with etcd"}}'


class FleetScenarios(FleetCase):
    BASE = "127.0.0.201"

    def setUp(self):
        super().setUp()
        units = [unit["name"] for unit in self.listed(1, "units")]
        if units:
            self.run_at(1, "destroy", *units)

    def start(self, name, text, *wishes):
        """Starts a unit with these lines in its section [X-Fleet]; the node that it goes to."""
        path = self.write(name, "\n".join([text, "[X-Fleet]", *wishes, ""]))
        self.run_at(1, "start", "--no-block", path)
        return wait_for(lambda: self.place(name), 10, f"a place for {name}")

    def start_in_vain(self, name, text, *wishes, why):
        """The same of one that no node may have, once the engine has said so."""
        path = self.write(name, "\n".join([text, "[X-Fleet]", *wishes, ""]))
        self.run_at(1, "start", "--no-block", path)
        self.await_refusal(name, why)

    def await_refusal(self, name, why):
        wait_for(lambda: why in (get(self.cluster.endpoint(1), f"{FLEET}/reason/{name}") or ""), 10,
                 f"{name} to be refused: {why}")
        wait_for(lambda: not self.place(name), 5, f"{name} on no node")

    def tag(self, number, operation, key, value=""):
        """Metadata as an operator gives it to a machine that runs; until the end of the test."""
        path = f"/{self.ids[number]}/metadata/{key}"
        patch = json.dumps([{"op": operation, "path": path, "value": value}]).encode()
        urllib.request.urlopen(urllib.request.Request(f"{self.fleetd(1)}/fleet/v1/machines", patch, method="PATCH")).close()
        self.addCleanup(call, self.cluster.endpoint(1), "DELETE", f"/v2/keys{FLEET}/machines{path}")

    def told(self, number, unit):
        """What the unit has written on that node."""
        lines = self.cluster.in_node(number, "journalctl", "-u", unit, "-o", "cat", "--no-pager").stdout.splitlines()
        return [line for line in lines if line.startswith("Hello")]

    # AF-5, AF-6

    @proves("F2", "F34", "F35", "F76")
    def test_1_units_go_where_the_fewest_are(self):
        first, second, third = sorted(self.ids, key=self.ids.get)
        places = [self.start(f"u{n}.service", SLEEP) for n in range(1, 8)]
        self.assertEqual(places, [first, second, third] * 2 + [first])
        self.run_at(1, "destroy", "u2", "u5")
        self.assertEqual(self.start("u8.service", SLEEP), second)
        # The busiest, but it is asked for.
        self.assertEqual(self.start("pinned.service", SLEEP, f"MachineID={self.ids[first]}"), first)
        self.await_running(1, "u1.service", "u8.service", "pinned.service")

    # AF-8

    @proves("F37")
    def test_2_metadata_say_which_machines_will_do(self):
        self.tag(1, "add", "region", "us-east-1")
        self.tag(2, "add", "region", "us-west-1")
        self.tag(3, "add", "region", "us-east-1")
        self.tag(3, "add", "disk", "ssd")
        east = "MachineMetadata=region=us-east-1"
        self.assertEqual({self.start(f"east{n}.service", SLEEP, east) for n in range(4)}, {1, 3})
        self.assertEqual(self.start("either.service", SLEEP, east, "MachineMetadata=region=us-west-1"), 2)
        self.assertEqual(self.start("both.service", SLEEP, 'MachineMetadata="region=us-east-1" "disk=ssd"'), 3)
        self.tag(3, "remove", "disk")
        self.await_refusal("both.service", "local Machine metadata insufficient")

    # AF-9; the conflict of the fourth with the same glob: units.py

    @proves("F30", "F38")
    def test_3_units_that_conflict_keep_apart(self):
        places = [self.start(f"hello{n}.service", SLEEP, "X-Conflicts=hello*.service") for n in (1, 2, 3)]
        self.assertEqual(sorted(places), [1, 2, 3])
        # It minds nobody, but the others mind it.
        self.start_in_vain("hello4.service", SLEEP, why="found conflict with locally-scheduled Unit(hello")
        self.run_at(1, "unload", "hello2")
        self.assertEqual(wait_for(lambda: self.place("hello4.service"), 5, "the place that is free"), places[1])

    # AF-10

    @proves("F39")
    def test_4_a_global_unit_is_wherever_it_fits(self):
        self.tag(1, "add", "role", "web")
        self.tag(2, "add", "role", "web")
        path = self.write("web.service", SLEEP + "[X-Fleet]\nGlobal=true\nMachineMetadata=role=web\nConflicts=web*\n")
        self.run_at(1, "start", path)

        def there():
            return {row[1].split("...")[0] for row in self.rows(1, "list-units") if row[2:] == ["active", "running"]}
        wait_for(lambda: there() == {self.ids[1][:8], self.ids[2][:8]}, 10, "the unit on the two with the tag")
        self.assertEqual(self.rows(1, "list-unit-files")[0][2:], ["launched", "-", "global"])
        self.tag(3, "add", "role", "web")
        wait_for(lambda: len(there()) == 3, 10, "the unit on the third")

    @proves("F39")
    def test_4a_strict_mode_refuses_what_global_makes_void(self):
        def submit(name, value):
            options = [("Service", "ExecStart", "/bin/sleep 1000"), ("X-Fleet", "Global", "true"), ("X-Fleet", name, value)]
            body = {"desiredState": "inactive", "options": [dict(zip(("section", "name", "value"), one)) for one in options]}
            status, text = call(self.fleetd(1), "PUT", f"/fleet/v1/units/strict-{uuid.uuid4().hex}.service", document=body)
            return status, json.loads(text)["error"]["message"] if status == 400 else ""

        policy = f"{FLEET}/policy/validation"
        put(self.cluster.endpoint(1), policy, "strict")
        self.addCleanup(call, self.cluster.endpoint(1), "DELETE", f"/v2/keys{policy}")
        wait_for(lambda: submit("Replaces", "web*") == (400, "Global cannot be used with Replaces"), 10, "a refusal")
        self.assertEqual(submit("Conflicts", "web*"), (201, ""))
        self.assertEqual(submit("MachineOf", "a.service"), (400, "Global cannot be used with Peers"))
        self.assertEqual(submit("MachineID", self.ids[1]), (400, "MachineID cannot be used with Global"))
        self.assertEqual(submit("MachineMetadata", "role=web"), (201, ""))

    @proves()
    def test_4b_memory_is_reserved_and_may_be_packed(self):
        self.start_in_vain("huge.service", SLEEP, "Memory=1000T", why="not enough memory")
        policy = f"{FLEET}/policy/placement"
        put(self.cluster.endpoint(1), policy, "pack")
        self.addCleanup(call, self.cluster.endpoint(1), "DELETE", f"/v2/keys{policy}")
        packed = {self.start(f"small{n}.service", SLEEP, "Memory=16M") for n in range(3)}
        self.assertEqual(len(packed), 1)
        self.assertNotIn(self.start("modest.service", SLEEP), packed)  # it asks for nothing, and is spread as ever

    # AF-14

    @proves("F50")
    def test_5_a_text_counts_until_another_is_submitted(self):
        path = self.write("greeter.service", HELLO)
        self.run_at(1, "start", path)
        number = self.place("greeter.service")
        wait_for(lambda: self.told(number, "greeter"), 10, "its words")
        self.write("greeter.service", HELLO.replace("World", "CoreOS"))
        self.run_at(1, "stop", "greeter")
        wait_for(lambda: self.states(1).get("greeter.service") == ("inactive", "dead"), 10, "its end")
        before = len(self.told(number, "greeter"))
        self.run_at(1, "start", "greeter")
        wait_for(lambda: len(self.told(number, "greeter")) > before, 10, "more of its words")
        self.assertEqual([line for line in self.told(number, "greeter") if "CoreOS" in line], [])
        old = self.rows(1, "list-unit-files")[0][1]
        self.run_at(1, "stop", "greeter")
        self.assertEqual(self.run_at(1, "submit", path).stderr, "")
        self.assertNotEqual(self.rows(1, "list-unit-files")[0][1], old)
        self.run_at(1, "start", "greeter")
        number = self.place("greeter.service")
        wait_for(lambda: "Hello CoreOS 1" in self.told(number, "greeter"), 10, "its new words")

    @proves("F49")
    def test_5b_so_it_is_with_a_machines_own_units(self):
        self.cluster.in_node(1, "sh", "-c", """
            unit=/etc/systemd/system/edited.service
            printf '[Service]\\nExecStart=/bin/sleep 1000\\nExecStop=/bin/echo Hello old\\n' >$unit
            systemctl daemon-reload && systemctl start edited && sed -i s/old/new/ $unit && systemctl stop edited
            systemctl daemon-reload && systemctl start edited && systemctl stop edited""")
        wait_for(lambda: len(self.told(1, "edited")) == 2, 10, "a word at each end")
        self.assertEqual(self.told(1, "edited"), ["Hello old", "Hello new"])

    # AF-7, AF-18: the machine that is lost has the engine's lease, too

    @proves("F3", "F36", "F70")
    def test_6_peers_move_together_when_their_machine_is_lost(self):
        lost = self.leader(1)
        for other in self.others(lost):
            self.start(f"filler{other}.service", SLEEP, f"MachineID={self.ids[other]}")
        self.assertEqual(self.start("a.service", SLEEP), lost)
        self.assertEqual(self.start("b.service", SLEEP, "MachineOf=a.service"), lost)
        for name, peer in (("c", "nope"), ("d", "e"), ("e", "d")):
            self.start_in_vain(f"{name}.service", SLEEP, f"MachineOf={peer}.service",
                               why=f"required peer Unit({peer}.service) is not scheduled locally")
        self.await_running(1, "a.service", "b.service")
        self.cluster.crash(lost)
        try:
            alive = self.others(lost)[0]
            wait_for(lambda: self.leader(alive) not in (0, lost), 12, "another engine that leads")
            wait_for(lambda: self.place("a.service", alive) not in (0, lost), 20, "another place for a.service")
            wait_for(lambda: self.place("b.service", alive) == self.place("a.service", alive), 10, "b.service beside it")
            self.await_running(alive, "a.service", "b.service")
            self.assertEqual([self.place(f"{name}.service", alive) for name in "cde"], [0, 0, 0])
        finally:
            self.start_node(lost)

    def leader(self, number):
        """The node whose engine leads, as node `number` knows it; 0: none does."""
        lease = get(self.cluster.endpoint(number), f"{FLEET}/lease/engine-leader")
        machine = lease and json.loads(lease)["MachineID"]
        return next((each for each, known in self.ids.items() if known == machine), 0)

    # AF-1 (metadata), AF-10 (a machine that comes later), AF-15, AF-16 (in order; the power cut: units.py)

    @proves("F9", "F11", "F60", "F66", "F67", "F68", "F69", "A55")
    def test_7_a_machine_is_switched_off_and_on(self):
        number = self.start("hello.service", SLEEP)
        self.assertEqual(self.start("bound.service", SLEEP, f"MachineID={self.ids[number]}"), number)
        self.start("other.service", SLEEP)
        self.await_running(1, "hello.service", "bound.service", "other.service")
        self.cluster.in_node(number, "systemctl", "poweroff", check=False)
        alive = self.others(number)[0]
        moved = wait_for(lambda: self.place("hello.service", alive) not in (0, number) and
                         self.place("hello.service", alive), 10, "another place for hello.service")
        self.await_running(alive, "hello.service", seconds=10)
        wait_for(lambda: not self.cluster.first_process(number), 30, "the machine to be off")
        wait_for(lambda: len(self.listed(alive, "machines")) == 2, 10, "two machines")
        self.run_at(alive, "start", self.write("china.service", SLEEP + "[X-Fleet]\nGlobal=true\nMachineMetadata=region=china\n"))

        self.come_back_patient(number)
        self.await_running(alive, "china.service", seconds=10)
        self.assertEqual([state["machineID"] for state in self.listed(alive, "state") if state["name"] == "china.service"],
                         [self.ids[number]])
        own = next(row for row in self.rows(alive, "list-machines") if row[0].startswith(self.ids[number][:8]))
        self.assertEqual(own[2], f"private-ip={self.cluster.addresses[number - 1]},region=china")
        self.assertEqual(self.cluster.in_node(number, "cat", "/etc/machine-id").stdout.strip(), self.ids[number])
        # Nobody has said so again: it is launched, and this is its only machine.
        self.await_running(alive, "bound.service")
        self.assertEqual(self.place("hello.service", alive), moved)
        self.run_at(alive, "destroy", "bound", "china")
        self.assertEqual(self.start("new.service", SLEEP), number)

    def come_back_patient(self, number):
        """With metadata, and with a presence that lasts as long as fleet's: the next test takes the store away from it."""
        path = os.path.join(self.cluster.dir, f"node-{number}", "node.json")
        with open(path, encoding="utf-8") as file:
            node = {**json.load(file), "presenceTtl": 30}
        with open(path, "w", encoding="utf-8") as file:
            json.dump(node, file)
        metadata = f"region=china,private-ip={self.cluster.addresses[number - 1]}"
        with mock.patch.dict(os.environ, FLEET_METADATA=metadata):
            self.start_node(number)
        type(self).patient = number

    # AF-19; a node that is cut off for longer than its presence lasts stops its units

    @proves("A53", "F84")
    def test_8_units_do_not_notice_that_the_store_is_away(self):
        number = self.patient
        # Another name than before: of that one's last copy there may be a word left.
        self.start("steady.service", HELLO, f"MachineID={self.ids[number]}")
        self.await_running(number, "steady.service")
        pid = self.cluster.in_node(number, "systemctl", "show", "-P", "MainPID", "steady").stdout
        agents = [self.cluster.agent_pid(other) for other in self.others(number)]
        for agent in agents:
            os.kill(agent, signal.SIGSTOP)
        try:
            wait_for(lambda: call(self.fleetd(number), "GET", "/fleet/v1/units") == (503, AWAY), 10, "no answer of fleet")
            before = len(self.told(number, "steady"))
            wait_for(lambda: len(self.told(number, "steady")) > before + 2, 10, "its words meanwhile")
        finally:
            for agent in agents:
                os.kill(agent, signal.SIGCONT)
        wait_for(lambda: call(self.fleetd(number), "GET", "/fleet/v1/units")[0] == 200, 20, "fleet to answer")
        self.await_running(number, "steady.service", seconds=30)
        self.assertEqual(self.cluster.in_node(number, "systemctl", "show", "-P", "MainPID", "steady").stdout, pid)


if __name__ == "__main__":
    main()
