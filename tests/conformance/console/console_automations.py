# SPDX-License-Identifier: GPL-3.0-or-later
"""The Automations workspace against a real agent."""
import os
from pathlib import Path

from console import ConsoleCase
from local_cluster import LocalCluster
from qdtest import main, proves


def fill(**fields):
    return [act for name, text in fields.items() for act in (f"click #request.{name}", "key Ctrl+A", f"type {text}")]


class Automations(ConsoleCase):
    @proves()
    def test_an_automation_is_created_run_and_removed(self):
        self.cluster = cluster = LocalCluster(1, "127.0.0.71").start()
        self.addCleanup(cluster.stop)
        script, broken = Path(cluster.dir, "count nodes.ts"), Path(cluster.dir, "broken.js")
        script.write_text("const nodes: unknown[] = await cluster.promises.nodes();\nprint(args[0], nodes.length);")
        broken.write_text("\nprint(")
        console = self.console([
            "await text: live", "go automations", "await No automations", "click button New automation",
            "await More options", "gone Allowed hosts", "click #request.more",
            *fill(name="count", file=broken, arguments="'nodes in all:'", schedule="03:00"), "click #submitButton",
            "await broken.js:2", *fill(file=script, events="pod, unit.fialed"), "click #submitButton",
            "await Did you mean", "click #request.events", "key Ctrl+A", "key Backspace",
            "click #submitButton", "await schedule 03:00",
            "click #automations.automations", "key Home", "await count nodes.ts",
            "click button Show script", "await = await cluster.promises.nodes()", "gone base64", "key Escape",
            "click #console.editAutomation", *fill(schedule="0 3 * * mon-wed"), "picture edit", "click #submitButton",
            "await schedule Mon,Tue,Wed 03:00", "click button Run now",
            "click #submitButton", "await succeeded", "click #automationRuns", "key Home", "await nodes in all: 1",
            "picture ran", "click #automationLog", "await Run 1 succeeded", "go automations",
            "await schedule Mon", "click #automations.automations", "key Home", "click button Remove",
            "click #submitButton", "await No automations",
            "go script", "click #automateScript", "key Ctrl+A", "type From Editor.js", "key Return", "gone untitled.js",
            "await More options", "click #submitButton", "await idle, from-editor, manual",
        ], "--config", os.path.join(cluster.dir, "console"), "--profile", "local")
        console.finish()
        self.assertNotIn("qrc:", console.said())


if __name__ == "__main__":
    main()
