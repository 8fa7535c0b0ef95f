// SPDX-License-Identifier: GPL-3.0-or-later
// Builds the calls for cordons, drains and rollouts for prelude.js.
const fleetCalls = function (cluster, checks, freeze) {
    "use strict";

    const is = checks.types;
    const optional = is.optional;
    const POLL_MS = 250;
    const poll = __promiseCalls.poll;

    function tasks() { return freeze(JSON.parse(__host.snapshot("fleetTasks", "{}"))).items; }

    /** Returns what `finish` makes of the task once it has ended. */
    function waitForEnd(started, untilCanary, finish) {
        const isRunning = row => row.stage === "Running" && !(row.awaitsPromotion && untilCanary);
        let task = started;
        let wasListed = false; // the connected node's copy can lag behind the reply
        return !isRunning(task) ? finish(task) : poll(POLL_MS, function () {
            const current = tasks().find(function (row) {
                return row.id === started.id && row.since >= started.since;
            });
            if (current ? current.kind !== started.kind : wasListed)
                return finish(freeze(Object.assign({}, task, { stage: "Cancelled" })));
            wasListed = Boolean(current);
            task = current && (current.goesBack || !started.goesBack) ? current : task;
            return isRunning(task) ? undefined : finish(task);
        });
    }

    function runTask(method, request, options, description) {
        const fields = Object.assign({}, options, request);
        delete fields.plan;
        delete fields.wait;
        const id = request.nodeId || request.name;
        if (options.plan)
            return cluster.call("fleet.plan", { id, text: fields.text });
        const started = cluster.call(method, fields);
        if (started.dryRun || options.wait === false)
            return started;
        return waitForEnd(started, method === "unit.canary",
            task => checkOutcome(task, method, description));
    }

    function checkOutcome(task, method, description) {
        const failed = task.moves.filter(function (move) { return move.state === "Failed"; });
        // A finished rollback leaves its rollout Stopped.
        const isComplete = method === "unit.rollback" ? task.stage === "Stopped" && task.goesBack
            : task.stage === "Done" && !task.goesBack;
        if (task.stage === "Running" || (isComplete && !failed.length))
            return task;
        const reason = (task.kind !== "Drain" && task.reason) ||
            failed.map(function (move) { return move.unit + " is not running"; }).join(", ") ||
            task.moves.filter(move => task.stage === "DeadlinePassed" && move.state !== "Moved")
                .map(move => `${move.unit} (${move.reason || move.state.toLowerCase()})`)
                .join(", ");
        const message = `${description} did not succeed (stage ${task.stage})`;
        throw Object.assign(new Error(reason ? message + ": " + reason : message),
            { code: "conflict", task });
    }

    function nodeRequest(name) { return { nodeId: cluster.node(name).id }; }

    function unitRequest(name) { return { name: checks.unitName(name) }; }

    const number = optional(is.number);
    const flag = optional(is.boolean);
    function taskOptions(fields) {
        return is.options(Object.assign({ atOnce: number, plan: flag, wait: flag }, fields));
    }

    return checks.guard({
        tasks,
        cordon(node) { return cluster.call("node.cordon", nodeRequest(node)); },
        uncordon(node) { return cluster.call("node.uncordon", nodeRequest(node)); },
        drain(node, options) {
            return runTask("node.drain", nodeRequest(node), options || {}, "The drain of " + node);
        },
        rollout(name, options) {
            return runTask(options?.canary ? "unit.canary" : "unit.rollout", unitRequest(name),
                options || {}, "The rollout of " + name);
        },
        promoteRollout(name, options) {
            return runTask("unit.promote", unitRequest(name), options || {},
                "The rollout of " + name);
        },
        rollBack(name, options) {
            return runTask("unit.rollback", unitRequest(name), options || {},
                "The rollback of " + name);
        },
        cancelTask(id) { return cluster.call("fleet.cancel", { id }); }
    }, "cluster.", {
        tasks: {},
        cordon: { node: is.string },
        uncordon: { node: is.string },
        drain: {
            node: is.string, options: taskOptions({ deadline: number, force: flag, yes: flag })
        },
        rollout: {
            name: is.string,
            options: taskOptions({
                pause: number, rollback: flag, text: optional(is.string), canary: number,
                minHealthy: number
            })
        },
        promoteRollout: { name: is.string, options: is.options({ wait: flag }) },
        rollBack: { name: is.string, options: is.options({ wait: flag }) },
        cancelTask: { id: is.string }
    });
};
