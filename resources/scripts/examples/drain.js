// SPDX-License-Identifier: GPL-3.0-or-later
// Moves a node's units to other nodes and reports the progress. The drain continues if the script
// is stopped. Exits with status 1 if a unit cannot move or does not run on its new node.
//
//   qdctl run drain.js node-2 [SECONDS]

if (!args[0]) {
    print("usage: qdctl run drain.js NODE [SECONDS]");
    exit(2);
}
const names = {};
cluster.nodes().forEach(function (one) { names[one.id] = one.name; });
const node = cluster.node(args[0]);
const begun = cluster.call("node.drain", { nodeId: node.id, deadline: Number(args[1] || 0) });
const told = {};

function tell(move, moves) {
    const state = move.state + move.to;
    if (told[move.unit] === state)
        return;
    told[move.unit] = state;
    const left = moves.filter(function (one) { return one.state === "Moved"; }).length;
    if (move.state === "Moved")
        print(left + " of " + moves.length + ": " + move.unit + " is on " + names[move.to]);
    else if (move.state === "Blocked" || move.state === "Failed")
        print(move.unit + ": " + move.reason);
}

cluster.on("fleetTasks", function (change) {
    change.rows.forEach(function (task) {
        if (task.id !== node.id || task.since < begun.since)
            return; // another node's, or an older one
        task.moves.forEach(function (move) { tell(move, task.moves); });
        if (task.stage === "Running")
            return;
        const staying = task.moves.filter(function (move) { return move.state !== "Moved"; });
        const isDone = task.stage === "Done" && staying.length === 0;
        print(node.name + (isDone ? " is drained" : ": " + task.stage + ", " + staying.length
            + " units have not moved"));
        exit(isDone ? 0 : 1);
    });
});
