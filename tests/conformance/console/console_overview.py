# SPDX-License-Identifier: GPL-3.0-or-later
"""In six situations, the Overview's first screen says which node leads, what runs where, and what is wrong.

With QD_OVERVIEW_PICTURES=DIRECTORY, it saves those screens.
"""
import os
import re
import shutil
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from console import Console
from kube_case import HTTPD
from qdtest import main, proves, wait_for
from sample_cluster import SampleCluster

PICTURES = os.environ.get("QD_OVERVIEW_PICTURES")


class Situations(SampleCluster):
    def setUp(self) -> None:
        super().setUp()
        self.wait_until_healthy()

    def screen(self, console: Console) -> str:
        """The text of the picture `screen`, once the console has ended."""
        console.finish()
        self.assertNotIn("qrc:", console.said())
        for picture in Path(console.folder).glob("*.png") if PICTURES else ():
            shutil.copy(picture, Path(PICTURES or "", f"{self.id().split('.test_')[1]}-{picture.name}"))
        return console.text("screen")

    def shows(self, *texts: str) -> str:
        return self.screen(self.open_console(*(f"await {text}" for text in texts), "picture screen"))

    def nodes_of(self, label: str, screen: str) -> list[str]:
        return re.findall(rf"list item: {label} · (?:Running|active) · (\S+)", screen)

    @proves()
    def test_1_healthy(self) -> None:
        screen = self.shows("Cluster health: Healthy", "node-2 · Running · Leader",
                            "node-3 · Running · Voter · in sync", "shop, Running")
        self.assertEqual(self.nodes_of("shop/db", screen), ["node-1"])
        self.assertEqual(len(self.nodes_of("shop/web", screen)), 2)
        for unit in self.cluster.items("unit", "list"):
            self.assertEqual(self.nodes_of(unit["name"].removesuffix(".service"), screen), [unit["machineName"]])

    @proves()
    def test_2_rollout(self) -> None:
        slow = {"deploy": {"replicas": 2},
                "healthcheck": {"test": "test -e /tmp/ready", "interval": "1s", "retries": 99},
                "command": ["sh", "-c", f"(sleep 12; touch /tmp/ready) & {HTTPD}"]}
        with ThreadPoolExecutor() as pool:
            rollout = pool.submit(self.deploy, "shop", web=slow, db={"volumes": ["data:/data"]})
            self.assertNotIn("Errors: ", self.shows("shop, Deploying", "list item: shop/web · Starting"))
            rollout.result()

    @proves()
    def test_3_crashing_service(self) -> None:
        self.addCleanup(self.cluster.ctl, "compose", "--project-name", "photos", "down", "--volumes")
        self.deploy("photos", photos={"volumes": ["data:/state"], "command": [
            "sh", "-c", f"[ ! -e /state/broken ] || exit 1; {HTTPD}"]})
        self.cluster.ctl("app", "exec", "photos", "--", "sh", "-c", "touch /state/broken; kill 1", check=False)
        self.shows("Cluster health: Degraded", "list item: photos · CrashLoopBackOff", "photos, Down")

    @proves()
    def test_4_planned_reboot(self) -> None:
        console = self.open_console("await Healthy", "picture before", "await Step: ", "await node-3 · Maintenance",
                                    "await Cluster health: Maintenance", "picture screen")
        console.await_text("before")
        self.cluster.ctl("update", "reboot", "node-3")
        self.assertIn("node-2 · Running · Leader", self.screen(console))
        wait_for(lambda: not self.cluster.items("cluster", "work"), 240, "the reboot has ended")

    @proves()
    def test_5_dead_node(self) -> None:
        self.addCleanup(self.cluster.start_node, 2)
        self.cluster.crash(2)
        wait_for(lambda: all(unit["machineName"] != "node-2" and unit["activeState"] == "active"
                             for unit in self.cluster.items("unit", "list")), 120, "its units have moved")
        screen = self.shows("node-2 · Down · Voter · unreachable", " · Running · Leader", "Cluster health: Degraded",
                            "git, Running")
        self.assertIn(f"{self.leader()} · Running · Leader", screen)
        self.assertNotRegex(screen, r"list item: .* · (Running|active) · node-2")

    @proves()
    def test_6_no_quorum(self) -> None:
        console = self.open_console("await Healthy", "picture before", "await No leader: the quorum is lost",
                                    "await node-2 · Not responding", "await node-3 · Not responding",
                                    "await #incident.recover", "picture screen",
                                    "go raft", "await The quorum is lost", "await button: Add [disabled]",
                                    "picture raft")
        console.await_text("before")
        for number in (2, 3):
            self.cluster.crash(number)
            self.addCleanup(self.cluster.start_node, number)
        self.assertNotRegex(self.screen(console), r"· Leader|· Running ·|button: Drain")

    @proves()
    def test_7_a_volume_moves_from_the_picture(self) -> None:
        screen = self.shows("Cluster health: Healthy", "shop/db · Running")
        chips = re.findall(r"list item: (\S+) · .* · node-1", screen)
        self.screen(self.open_console(
            "await Cluster health: Healthy", "await shop/db · Running", "key M", "key Space",
            *["key Right"] * sorted(chips).index("shop/db"), "key V", "await Copy shop/data", "picture plan",
            "click #submitButton", "gone shop/db · Running · node-1", "await shop/db · Running"))
        self.assertNotEqual(self.cluster.items("volume", "list")[0]["nodeName"], "node-1")

    @proves()
    def test_8_the_time_slider_replays_the_picture(self) -> None:
        alive, dead = "await node-3 · Running", "await node-3 · Down"
        # Health does not wait for a replica that is starting, and the console loads the pods after it.
        pods = self.wait_pods("app.kubernetes.io/component=web", 2, namespace="shop")
        replicas = [f"await shop/web · Running · {each['spec']['nodeName']}" for each in pods]
        console = self.open_console(
            "await Cluster health: Healthy", *replicas, "picture before", dead, "gone · active · node-3",
            "click #rewind", "await Recording, not live", "go overview", "click #timeSlider", "key Home", alive,
            "await Cluster health: Healthy", "picture start", "key End", dead, "picture screen")
        before = console.await_text("before")
        time.sleep(5)  # kInitialSnapshotMs: a recording may start anywhere in its first five seconds
        self.addCleanup(self.cluster.start_node, 3)
        self.cluster.crash(3)

        end, start = self.screen(console), console.text("start")
        chips = re.compile(r"list item: \S+ · (?:Running|active) · \S+")
        self.assertGreater(len(chips.findall(before)), 3)
        self.assertEqual(sorted(chips.findall(start)), sorted(chips.findall(before)))
        self.assertNotRegex(end, r"list item: .* · (Running|active) · node-3")
        self.assertIn("Recording, not live", end)


if __name__ == "__main__":
    main()
