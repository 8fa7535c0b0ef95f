// SPDX-License-Identifier: GPL-3.0-or-later
// Tries a published release on one node. If the node becomes healthy and no further unit fails on
// it for SECONDS, its whole channel gets the release. Otherwise the node is rolled back.
//
//   qdctl run canary.js node-3 1.1.0 [SECONDS]

const UPDATE_TIMEOUT_MS = 30 * 60 * 1000;
const watchSeconds = Number(args[2] || 60);
if (!args[1] || !(watchSeconds >= 0)) {
    print("usage: qdctl run canary.js NODE VERSION [SECONDS]");
    exit(2);
}
const node = cluster.node(args[0]);
const version = args[1];

/** Repeats a call that can fail while a node reboots or the leader changes. */
function eventually(action) {
    const deadline = Date.now() + UPDATE_TIMEOUT_MS;
    for (;; sleep(500)) {
        try {
            const value = action();
            if (value)
                return value;
        } catch (error) {
            if (!/unreachable|deadline|no_leader|unknown_outcome/.test(error.code))
                throw error;
        }
        if (Date.now() > deadline)
            throw new Error("Timed out waiting for " + node.name);
    }
}

function canaryState() {
    return cluster.api.update.status().items.find(function (row) {
        return row.node === node.id && !row.stale;
    });
}

function failedUnits() {
    return eventually(function () { return cluster.engine(node.name).units(); })
        .filter(function (unit) { return unit.activeState === "failed"; })
        .map(function (unit) { return unit.name; });
}

function setGroup(name) {
    eventually(function () {
        return cluster.api.update.configure({ node: node.id, group: name });
    });
}

const home = eventually(canaryState).group;
const group = cluster.api.group.list().items.find(function (row) { return row.name === home; });
if (!group || home === "canary") {
    print(node.name + " is in the group " + home + "; move it to a regular group first");
    exit(1);
}
const failedBefore = failedUnits();
cluster.api.channel.set({ name: "canary", version: version });
setGroup("canary");
print("Trying " + version + " on " + node.name);

const result = eventually(function () {
    const row = canaryState();
    if (!row || row.group !== "canary")
        return undefined;
    const hasFailed = row.skippedVersions.indexOf(version) >= 0 || row.state === "Failed";
    return hasFailed || (row.version === version && row.state === "UpToDate") ? row : undefined;
});
if (result.version !== version) {
    setGroup(home);
    print(node.name + " did not update: " + result.reason);
    exit(1);
}

print(node.name + " runs " + version + "; watching its units for " + watchSeconds + " s");
sleep(watchSeconds * 1000);
const broken = failedUnits().filter(function (name) { return failedBefore.indexOf(name) < 0; });
if (broken.length > 0) {
    setGroup(home);
    cluster.api.update.rollback({ node: node.id });
    print("Rolling " + node.name + " back, because these units failed: " + broken.join(", "));
    exit(1);
}
setGroup(home);
eventually(function () {
    return cluster.api.channel.promote({ name: "canary", to: group.channel });
});
print("The channel " + group.channel + " now offers " + version);
