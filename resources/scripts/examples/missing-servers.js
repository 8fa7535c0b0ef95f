// SPDX-License-Identifier: GPL-3.0-or-later
// Raises an alert when too few servers are registered in a store directory for too long, and again
// when enough are back. Sidekicks register them; see resources/units/sidekick. Runs until stopped.
//
//   qdctl run missing-servers.js /services/apache 2 40

const folder = args[0];
const wanted = Number(args[1] || 1);
const patience = Number(args[2] || 30);
if (!folder) {
    print("usage: qdctl run missing-servers.js DIRECTORY [COUNT] [SECONDS]");
    exit(2);
}
const there = new Set();
let tooFewSince = 0;
let isAlarmed = false;

// The watch first, so that nothing is missed while the folder is read.
cluster.store.watch(folder, function (event) {
    const isGone = ["delete", "expire", "compareAndDelete"].includes(event.action);
    if (!isGone && !event.entry.dir)
        there.add(event.entry.key);
    there.forEach(function (key) {
        if (isGone && (key === event.entry.key || key.startsWith(event.entry.key + "/")))
            there.delete(key);
    });
}, { recursive: true });
try {
    cluster.store.ls(folder, { recursive: true }).forEach(function (entry) {
        if (!entry.dir)
            there.add(entry.key);
    });
} catch (error) {
    if (error.code !== "etcd.100") // nobody has registered yet
        throw error;
}
print(there.size + " servers in " + folder);

task(function* () {
    for (;;) {
        if (there.size >= wanted)
            tooFewSince = 0;
        else
            tooFewSince = tooFewSince || Date.now();
        const isMissing = tooFewSince > 0 && Date.now() - tooFewSince >= patience * 1000;
        if (isMissing && !isAlarmed)
            alert("only " + there.size + " of " + wanted + " servers in " + folder);
        else if (isAlarmed && tooFewSince === 0)
            alert(there.size + " servers in " + folder + " again");
        isAlarmed = isMissing || (isAlarmed && tooFewSince > 0);
        yield delay(500);
    }
});
