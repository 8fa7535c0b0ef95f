# SPDX-License-Identifier: GPL-3.0-or-later
"""Nothing is lost for good, and no site is left down, without consent. A drain keeps the files that it cannot move."""
import json
from pathlib import Path

from compose_data import SERVER, DataCase
from console import ConsoleCase
from kube_case import container, is_ready, workload
from qdtest import main, proves, wait_for

STATEFUL_UNIT = """[Service]
StateDirectory=counter
ExecStart=/bin/sh -c 'echo 1 >>"$STATE_DIRECTORY/starts"; echo "in $STATE_DIRECTORY"; exec sleep infinity'
"""


def node_of(pod: dict) -> str:
    return pod["spec"].get("nodeName", "")


class ConsentCase(DataCase):
    """Each test starts its workloads on the worker, node-2."""
    WORKERS = 1

    def setUp(self) -> None:
        super().setUp()
        self.set_cordons(node_1=True, node_2=False)

    def set_cordons(self, **wanted: bool) -> None:
        for key, cordoned in wanted.items():
            name = key.replace("_", "-")
            self.cluster.ctl("node", "cordon" if cordoned else "uncordon", name)
            self.wait_object("Node", name, lambda node, on=cordoned: node["spec"].get("unschedulable", False) == on)

    def refused(self, *words: str) -> str:
        run = self.cluster.ctl(*words, check=False)
        self.assertEqual(run.returncode, 1, run.stdout + run.stderr)
        return run.stdout + run.stderr

    def script(self, code: str) -> str:
        """The code of the error that it throws, or "done"."""
        return self.cluster.ctl("run", "-e", f"try {{ {code}; print('done') }} catch (e) {{ print(e.code) }}",
                                timeout=240).stdout.strip()

    def assert_health_offers_to_uncordon(self, application: str, node: str) -> None:
        def incidents() -> list[dict]:
            report = json.loads(self.cluster.ctl("cluster", "health", "--json", check=False).stdout)
            found = [each for each in report["incidents"] if application in each["applications"]]
            self.assertNotIn("wait", [choice["action"] for each in found for choice in each["choices"]], found)
            return [each for each in found if each["state"] == "Down" and each["choices"]]

        down = wait_for(incidents, 60, "health reports the application as down")
        self.assertRegex(down[0]["choices"][0]["command"], f"^qdctl node uncordon {node}$", down)


class Commands(ConsentCase):
    @proves()
    def test_1_a_drain_names_and_keeps_the_files_that_do_not_move(self) -> None:
        spool = container(script="[ -e /spool/id ] || hostname >/spool/id; trap exit TERM; sleep 1000 & wait",
                          volumeMounts=[{"name": "spool", "mountPath": "/spool"}])
        self.api.create(workload("Deployment", "queue", spool,
                                 pod_spec={"volumes": [{"name": "spool", "emptyDir": {}}]}))
        pod = self.wait_pods("app=queue", 1)[0]["metadata"]["name"]
        unit = Path(self.cluster.dir, "state.service")
        unit.write_text(STATEFUL_UNIT)
        self.cluster.ctl("unit", "submit", str(unit))
        self.cluster.ctl("unit", "start", unit.name)
        starts, = wait_for(lambda: list(Path(self.cluster.dir, "node-2").glob("**/counter/starts")), 30, "its state")
        self.set_cordons(node_1=False)

        plan = self.cluster.ctl("node", "drain", "node-2", "--dry-run").stdout
        drain = self.cluster.ctl("node", "drain", "node-2", timeout=240)  # no consent: it can all be brought back
        for output in (plan, drain.stderr):
            self.assertRegex(output, rf"{pod}.*emptyDir spool, which go to the trash")
            self.assertRegex(output, r"state\.service.*StateDirectory= counter, which stay on node-2")
        self.assertEqual(starts.read_text(), "1\n")

        entry, = wait_for(lambda: [row for row in self.cluster.items("trash", "list")
                                   if row["name"] == f"default/{pod}"], 30, "the emptyDir is in the trash")
        output = self.cluster.ctl("trash", "restore", entry["id"]).stdout
        self.assertIn("did not wait for any workload", output)
        volume = output.split(" are the volume ")[1].split()[0]
        restored, = Path(self.cluster.dir, "node-2", "state").glob(f"native/**/{volume}/**/id")
        self.assertEqual(restored.read_text().strip(), pod)

        self.cluster.ctl("unit", "destroy", unit.name)
        self.kubectl("delete", "deployment", "queue")
        wait_for(lambda: not self.api.list("Pod", "default"), 60, "the pod is gone")
        self.assertEqual([row for row in self.cluster.items("trash", "list") if row["kind"] == "container"], [])

    @proves()
    def test_2_what_can_move_moves_and_a_site_stays_down_only_with_consent(self) -> None:
        media = {**SERVER, "volumes": [f"{self.cluster.dir}/media:/media"]}
        self.project("shop", {"data": None}, db={**SERVER, "volumes": ["data:/data"]}, media=media,
                     web={**SERVER, "ports": ["8080:80"]})
        self.compose("up")
        self.shell("db", "echo order >/data/orders")
        self.set_cordons(node_1=False)

        loss = ":8080 will be down until node-2 is uncordoned, because no other node can run media"
        self.assertIn(loss, self.cluster.ctl("node", "drain", "node-2", "--dry-run").stderr)
        for options in ((), ("--json",), ("--force",)):
            self.assertRegex(self.refused("node", "drain", "node-2", *options), f"{loss}.*pass --yes")
        for call in ("cluster.drain('node-2')", "await cluster.promises.drain('node-2')",
                     "cluster.node('node-2').drain({yes: false})",
                     "await cluster.async('node.drain', {nodeId: cluster.node('node-2').id})"):
            self.assertEqual(self.script(call), "needs_consent", call)
        self.assertEqual(self.cluster.nodes()["node-2"]["cordon"], "None")

        self.assertIn(loss, self.cluster.ctl("node", "drain", "node-2", "--yes", timeout=240).stderr)
        self.pods("db", 1, lambda pod: is_ready(pod) and node_of(pod) == "node-1")
        self.assertEqual(self.shell("db", "cat /data/orders"), "order\n")
        self.assert_health_offers_to_uncordon("shop/shop", "node-2")
        self.set_cordons(node_2=False)
        self.assertEqual(node_of(self.pods("media")[0]), "node-2")
        self.compose("down", "-v", "--directories")  # the trash can bring it back

    @proves()
    def test_3_a_drain_of_the_last_node_needs_consent(self) -> None:
        self.project("blog", web={**SERVER, "ports": ["8081:80"]})
        self.compose("up")
        self.assertIn(":8081 will be down until node-2 is uncordoned", self.refused("node", "drain", "node-2"))
        self.assertEqual(self.script("await cluster.promises.drain('node-2', {yes: true})"), "done")
        self.assert_health_offers_to_uncordon("blog/blog", "node-[12]")  # either will do

        self.set_cordons(node_1=False)
        self.assertEqual(node_of(self.pods("web")[0]), "node-1")
        self.set_cordons(node_2=False)
        self.cluster.ctl("node", "drain", "node-1", timeout=240)  # a site that only moves needs none
        self.assertEqual(node_of(self.pods("web")[0]), "node-2")
        self.compose("down")

    @proves()
    def test_4_emptying_the_trash_needs_consent(self) -> None:
        self.project("old", web=SERVER)
        self.compose("up")
        self.compose("down")
        entry, = wait_for(lambda: [row["id"] for row in self.cluster.items("trash", "list")
                                   if row["name"] == "old/old" and row["state"] == "ready"], 60, "the entry")
        self.assertIn("pass --yes", self.refused("trash", "empty", "--all", "--json"))
        for call in (f"cluster.trashEntry('{entry}').remove()", "cluster.api.trash.empty({all: true})",
                     "cluster.call('trash.empty', {all: true, yes: 'no'})"):
            self.assertEqual(self.script(call), "needs_consent", call)

        removal = f"cluster.trashEntry('{entry}').remove({{yes: true}})"
        self.cluster.ctl("run", "--dry-run", "-e", removal)
        self.assertEqual(self.script(removal), "done")
        self.assertNotIn(entry, [row["id"] for row in self.cluster.items("trash", "list")])

    @proves()
    def test_5_giving_up_the_only_copy_of_a_volume_needs_consent(self) -> None:
        self.project("notes", {"data": None}, db={**SERVER, "volumes": ["data:/data"]})
        self.compose("up")
        for options in ((), ("--json",)):
            self.assertRegex(self.refused("node", "remove", "node-2", *options), "only copy.*notes/data.*pass --yes")
        for call in ("cluster.removeNode('node-2')", "cluster.node('node-2').remove()"):
            self.assertEqual(self.script(call), "needs_consent", call)
        self.assertIn("node-2", self.cluster.nodes())

        self.assertEqual(self.script("cluster.removeNode('node-2', {yes: true})"), "done")
        wait_for(lambda: "node-2" not in self.cluster.nodes(), 30, "the node is removed")


class Window(ConsentCase, ConsoleCase):
    def play(self, *acts: str) -> None:
        self.console(["await text: live", *acts], "--config", self.config_directory(), "--profile", "local").finish()

    @proves()
    def test_a_drain_that_leaves_a_site_down_asks_for_the_name(self) -> None:
        self.project("blog", web={**SERVER, "ports": ["8081:80"]})
        self.compose("up")
        self.set_cordons(node_1=False)
        loss = ":8081 will be down until node-2 is uncordoned"

        # Neither of the two may count on the other.
        self.play("go nodes", "click row Running · ready, node-2", "key Ctrl+A", "key D", "await Drain these nodes?",
                  "type 2", "click #confirmButton", f"await {loss}", "picture several")
        self.assertEqual(self.cluster.nodes()["node-2"]["cordon"], "Cordoned")

        self.play("go nodes", "click row Degraded · ready, cordoned, node-2", "click #nodeDrain", f"await {loss}",
                  "picture plan",
                  "click #planBegin", "await Take these sites down?", "type node-2", "picture consent",
                  "click #confirmButton", "await #taskPane", "go overview", "await Uncordon node-", "picture incident",
                  "click button Uncordon node-", "click #submitButton", "await The node is schedulable")
        self.pods("web")


if __name__ == "__main__":
    main()
