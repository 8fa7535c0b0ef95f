// SPDX-License-Identifier: GPL-3.0-or-later
// Alert rules for nodes, units, pods, memory and events. Enable it as an extension in the console,
// or run it until it is stopped:
//
//   qdctl run alerts.js

registerAlert({
    title: "Node lost",
    source: "nodes",
    severity: "error",
    holdSeconds: 10,
    when: node => node.state === "Lost"
});

registerAlert({
    title: "Unit not running",
    source: "units",
    holdSeconds: 30,
    when: unit => unit.desired === "Launched" && !unit.global && unit.activeState === "failed",
    message: unit => `${unit.name} has failed on ${unit.machineName}`
});

registerAlert({
    title: "Pod pending",
    source: "pods",
    holdSeconds: 120,
    when: pod => pod.status.phase === "Pending"
});

registerAlert({
    title: "Memory above 90%",
    source: "metrics",
    holdSeconds: 60,
    when: node => node.memoryCapacityBytes > 0 && node.memoryBytes > 0.9 * node.memoryCapacityBytes
});

registerAlert({
    title: "Pod out of memory",
    source: "events",
    when: event => event.kind === "pod.oomKilled",
    message: event => event.message
});
