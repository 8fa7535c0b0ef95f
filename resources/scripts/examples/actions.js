// SPDX-License-Identifier: GPL-3.0-or-later
// Adds three actions to the Tools menu and the command palette. Enable it as an extension in the
// console.

registerAction({
    title: "Count units per node",
    run() {
        print(cluster.nodes().map(node => `${node.name}: ${node.unitCount}`).join(", "));
    }
});

registerAction({
    title: "Restart failed units",
    changes: true,
    run() {
        const failed = cluster.units().filter(unit => unit.activeState === "failed");
        failed.forEach(unit => unit.restart());
        print("Units restarted: " + failed.length);
    }
});

registerAction({
    title: "Drain selected nodes one at a time",
    workspace: "nodes",
    changes: true,
    run(selection) {
        selection.keys.forEach(node => cluster.drain(node, { deadline: 300 }));
        print("Nodes drained: " + selection.keys.length);
    }
});
