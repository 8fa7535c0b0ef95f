// SPDX-License-Identifier: GPL-3.0-or-later
// Updates a template's running instances one at a time, with a health check. An instance is healthy
// once it has run for a few seconds and, if a store directory is given, its node's registration
// there has been renewed. An unhealthy instance is rolled back, and the rollout stops.
//
//   qdctl unit submit web@.service
//   qdctl run health-rollout.js web@ /services/web

const STEADY_MS = 3000;
const PATIENCE_S = 60;

if (!args[0]) {
    print("usage: qdctl run health-rollout.js TEMPLATE@ [DIRECTORY]");
    exit(2);
}
const prefix = args[0].slice(0, args[0].indexOf("@") + 1);
const template = cluster.unit(prefix + ".service");
const text = template.cat();

/** The index of the last renewal of the record of the unit's machine; 0: there is none. */
function renewal(unit) {
    try {
        const machine = cluster.node(unit.machineName);
        return Number(cluster.store.get(args[1] + "/" + machine.address).modifiedIndex);
    } catch (error) {
        return 0;
    }
}

/** Whether the unit is well again, in another run than that one. */
function recovers(name, oldRun) {
    const end = Date.now() + PATIENCE_S * 1000;
    let run = oldRun, since = 0, record = 0;
    while (Date.now() < end) {
        const unit = cluster.unit(name);
        if (unit.activeState === "failed" && unit.invocationId !== oldRun)
            return false;
        if (unit.activeState === "active" && unit.invocationId !== run) {
            run = unit.invocationId;
            since = Date.now();
            record = args[1] ? renewal(unit) : 0;
        }
        const isSteady = run !== oldRun && unit.activeState === "active"
            && Date.now() - since > STEADY_MS;
        if (isSteady && (!args[1] || renewal(unit) > record))
            return true;
        sleep(200);
    }
    return false;
}

const old = cluster.units().filter(function (unit) {
    return unit.name.startsWith(prefix) && unit.name !== template.name
        && unit.desired === "Launched" && unit.hash !== template.hash;
});
print(old.length + " instances are outdated");
old.forEach(function (unit, number) {
    const before = unit.cat();
    cluster.submit(unit.name, text, { replace: true });
    if (recovers(unit.name, unit.invocationId)) {
        print((number + 1) + " of " + old.length + ": " + unit.name + " is healthy");
        return;
    }
    cluster.submit(unit.name, before, { replace: true });
    alert(unit.name + " was unhealthy with the new version and was rolled back");
    exit(1);
});
