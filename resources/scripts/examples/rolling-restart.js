// SPDX-License-Identifier: GPL-3.0-or-later
// Restarts the units whose names start with a prefix, one at a time. Waits for each to become
// active, and stops at the first that does not.
//
//   qdctl run rolling-restart.js web@

const prefix = args[0];
if (!prefix) {
    print("usage: qdctl run rolling-restart.js PREFIX");
    exit(2);
}

const chosen = cluster.units().filter(function (unit) {
    return unit.name.startsWith(prefix) && unit.desired === "Launched";
});
print(chosen.length + " units");
chosen.forEach(function (unit) {
    const before = cluster.unit(unit.name).invocationId;
    unit.stop();
    waitUntil(function () {
        return cluster.unit(unit.name).activeState !== "active";
    }, 60, unit.name + " stopped");
    unit.start();
    waitUntil(function () {
        const now = cluster.unit(unit.name);
        return now.activeState === "active" && now.invocationId !== before;
    }, 60, unit.name + " active again");
    print(unit.name + " restarted on " + cluster.unit(unit.name).machineName);
});
