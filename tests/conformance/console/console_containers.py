# SPDX-License-Identifier: GPL-3.0-or-later
"""The console's Containers, Images and Network views against real nodes, with both runtimes."""
import os
import random

import sample_images
from console import ConsoleCase
from local_cluster import LocalCluster
from qdtest import main, proves

# As process 1, a shell ignores SIGTERM unless it has a handler.
SERVER = """sh -c 'trap "exit 0" TERM; echo answer $((6 * 7)); sleep 9999 & wait'"""


def container_acts(runtime):
    """Runs a container named after its runtime on node-2, visits each tab, and removes it."""
    return [
        "click button Run", "await field: Image", "type tool:1",
        "key Tab", "key Ctrl+A", f"type {runtime}",
        "key Tab", "key Ctrl+A", f"type {SERVER}",
        "key Tab", "key End", "await Node: node-2",
        "key Tab", "key End" if runtime == "docker" else "key Home",
        f"picture {runtime}-form", "click field Image", "key Return",
        f"await Details of {runtime}", "await 1 of 1 running",
        # Keys where possible: a click can arrive before the buttons of a new state are laid out.
        "key 1", "await Address: 10.244.", f"picture {runtime}-overview",
        "key 2", "await answer 42",
        "key 3", "await no limit",
        "key 4", "await field: Container configuration", f"picture {runtime}-inspect",
        "key 5", "await / #", "type echo shell $((6 * 9))", "key Return", "await shell 54",
        # The terminal is narrower than 70 columns until the details are expanded.
        "click button Restore the list",
        "type while [ $(stty size | cut -d' ' -f2) -lt 100 ]; do sleep 1; done; echo wide $((7 * 9))", "key Return",
        "click button Expand the details", "await wide 63",
        "type exit 3", "key Return", "await exited with status 3", "key F",
        "key P", f"await Paused {runtime}", "await button: Resume",
        "key P", f"await Resumed {runtime}", "await 1 of 1 running",
        "key T", "await Stop this container?", "key Tab", "key Return", f"await Stopped {runtime}", "await exited (0)",
        "key Delete", "await Remove this container?", f"type {runtime}", "key Return",
        "await No containers"]


class ConsoleWithContainers(ConsoleCase):
    @proves()
    def test_import_run_inspect_and_reachability(self):
        cluster = LocalCluster(2, network="own")
        self.addCleanup(cluster.stop)
        cluster.start()
        # Larger than the stream's credit, so that the upload has to wait for the agent.
        image = sample_images.image("tool:1", files={"/filler": random.Random(1).randbytes(1_000_000)})
        archive = sample_images.save(os.path.join(cluster.dir, "tool.tar"), image)
        console = self.console([
            "await text: live",
            "click link Ingress and network", "gone pane: Overview",
            "click button Network", "await 2 of 2 nodes ready",
            "click button Test reachability", "await 2 of 2 paths reachable", "picture network",
            "click #view.images", "await No images",
            "key I", "await field: File", f"type {archive}", "key Return",
            "await Imported tool:1", "await 1 image, 2 copies", "picture images",
            "key Ctrl+0", "await No containers",
            *container_acts("native"), *container_acts("docker"), "picture end",
        ], "--config", os.path.join(cluster.dir, "console"), "--profile", "local")
        self.assertIn("10.244.0.0/16 over vxlan", console.await_text("network"))
        for runtime in ("native", "docker"):
            self.assertIn(f"Runtime: {runtime}", console.await_text(f"{runtime}-overview"))
            self.assertIn("sleep 9999", console.await_text(f"{runtime}-inspect"))
        console.finish()
        self.assertNotIn("qrc:", console.said())
        self.assertEqual(cluster.items("container", "list"), [])


if __name__ == "__main__":
    main()
