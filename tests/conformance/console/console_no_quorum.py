# SPDX-License-Identifier: GPL-3.0-or-later
"""Every view keeps its last state while a real cluster has no quorum."""
from console import Console, ConsoleCase
from kube_case import KubeCase, workload
from qdtest import main, proves

NONE = "None in the last known state"
EMPTY = "This is the last known state"
# What each view shows without a quorum.
VIEWS = {
    "applications": "row: Unknown, wiki",
    "pods": "wiki", "overview": "node-2", "nodes": "node-2", "raft": "node-2",
    "updates": "stable", "access": "row: ", "events": "row: ", "audit": "row: ", "journal": "node-1", "store": "colour",
    "units": EMPTY, "fleet": "node-2", "containers": EMPTY, "images": EMPTY, "services": EMPTY, "network": "node-1",
    "ingress": NONE, "tlsCertificate": NONE, "exposure": NONE, "address": NONE, "volume": NONE, "trash": NONE,
    "backup": NONE, "alertReceiver": NONE, "automations": NONE, "monitoring": "node-1", "autonomy": "node-1",
    "encryption": "Encryption: ",
}


class NoQuorum(ConsoleCase, KubeCase):
    NODES = 2

    def start(self, *acts: str) -> Console:
        return self.console(acts, "--config", self.config_directory(), "--profile", "local")

    @proves()
    def test_open_unvisited_and_new_views_have_the_last_state(self) -> None:
        for name in ("shop", "wiki"):
            self.api.create(workload("Deployment", name, replicas=0))
        self.cluster.ctl("store", "set", "/colour", "blue")
        tour = [act for view, text in VIEWS.items()
                for act in (f"go {view}", f"await {text}", "gone Loading", f"picture {view}")]
        console = self.start(
            "await text: live", "go applications", "await wiki", "picture before",
            "await No quorum", *tour,
            "go applications", "click row Unknown, wiki", "await #application.scale.wiki", "picture page")
        console.await_text("before")
        self.cluster.crash(2)
        console.finish()
        for view in VIEWS:
            with self.subTest(view):
                self.assertIn("No quorum", console.text(view))
                # Only a node itself has its usage history.
                self.assertNotRegex(console.text(view),
                                    r"Cannot (read|load)(?! the usage)|your first|Next step|\(nameless\)")
        self.assertNotIn("qrc:", console.said())

        late = self.start("await No quorum", "go applications", "await row: Unknown, wiki", "picture applications")
        late.finish()
        for each in (console, late):
            self.assertRegex(each.text("applications"), r"row: Unknown, shop, .*last known.*\n *row: Unknown, wiki, ")


if __name__ == "__main__":
    main()
