// SPDX-License-Identifier: GPL-3.0-or-later
// Two tables for the console: units by restart count, and memory by node. Enable it as an
// extension, then choose a view in the Tools menu or the command palette.

registerView({
    title: "Unit restarts",
    columns: ["Unit", "State", "Node", { title: "Restarts", numeric: true }],
    rows: () => cluster.units().map(unit => ({
        cells: [unit.name, unit.activeState, unit.machineName, unit.restarts],
        tone: unit.activeState === "failed" ? "bad" : unit.restarts > 0 ? "warn" : "neutral",
        link: { kind: "unit", key: unit.name }
    }))
});

registerView({
    title: "Memory by node",
    columns: ["Node", { title: "Used (MiB)", numeric: true }, { title: "Used (%)", numeric: true }],
    intervalSeconds: 10,
    rows: () => cluster.usage().filter(node => node.memoryCapacityBytes > 0).map(function (node) {
        const percent = Math.round(100 * node.memoryBytes / node.memoryCapacityBytes);
        return {
            cells: [node.nodeName, Math.round(node.memoryBytes / 1048576), percent],
            tone: node.stale ? "neutral" : percent > 90 ? "warn" : "good",
            link: { kind: "node", key: node.node }
        };
    })
});
