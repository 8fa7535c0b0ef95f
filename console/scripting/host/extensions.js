// SPDX-License-Identifier: GPL-3.0-or-later
// Defines registerAction(), registerAlert() and registerView(). The window's request selects what
// they do:
//   none                  rules are evaluated and reported as alerts; the rest is only checked
//   {}                    rules are evaluated; {actions, views, rules, alerts} is posted on each
//                         change and as a heartbeat, and {alert, firing} when an alert fires or
//                         resolves
//   {automation}          the same without the heartbeat, so that the script can end
//   {view}                that view's {rows, omitted} or {problem} is posted at its interval
//   {action, selection}   that action runs, and the script exits
(function (global) {
    "use strict";

    const checks = global.__checks;
    const is = checks.types;
    const optional = is.optional;
    const request = JSON.parse(__host.extensionRequest() || "null");
    const isAction = request !== null && request.action !== undefined;
    const isView = request !== null && request.view !== undefined;
    const TICK_MS = 1000;
    const HEARTBEAT_MS = 5000;
    const MAX_REGISTRATIONS = 100;
    const MAX_ALERTS_PER_RULE = 100;
    const MAX_TEXT = 500;
    const MAX_COLUMNS = 12;
    const MAX_ROWS = 1000;
    const MAX_CELL = 200;
    const TONES = ["neutral", "good", "busy", "warn", "bad"];

    // `collection` is subscribed to, `read` is polled. `link` is the object that an alert opens.
    const SOURCES = {
        nodes: {
            collection: "nodes", key: row => row.id, name: row => row.name,
            link: row => ["node", row.id]
        },
        units: { collection: "units", key: row => row.name, link: row => ["unit", row.name] },
        events: {
            collection: "events", key: row => row.id, name: row => row.subject,
            link: row => ["events", row.subject]
        },
        pods: {
            read: () => ({ items: global.cluster.kube.list("pods", { allNamespaces: true }) }),
            key: podKey, link: row => ["kube", "pods/" + podKey(row)]
        },
        metrics: {
            read: () => global.cluster.call("metrics.nodes"), key: row => row.node,
            name: row => row.nodeName, link: row => ["node", row.node]
        }
    };

    const actions = [];
    const rules = [];
    const views = [];
    let clusterProblem = "";
    let postedStatus = "";

    function podKey(pod) { return pod.metadata.namespace + "/" + pod.metadata.name; }
    function clip(value) { return String(value).slice(0, MAX_TEXT); }

    function repeat(milliseconds, work) {
        __host.delay(milliseconds, function () {
            repeat(milliseconds, work);
            work();
        });
    }

    function postStatus(always) {
        if (request === null)
            return;
        const status = JSON.stringify({
            actions: actions.map(action => ({
                title: action.title, workspace: action.workspace || "",
                changes: Boolean(action.changes)
            })),
            views: views.map(view => ({ title: view.title, columns: view.columns })),
            rules: rules.map(rule => ({
                title: rule.title, problem: rule.problem, known: rule.isKnown,
                pending: rule.pending, firing: rule.firing,
                settled: request.automation ? rule.isSettled : undefined
            })),
            alerts: rules.flatMap(rule => Array.from(rule.alerts.values()))
        });
        if (always || status !== postedStatus)
            __host.post(status);
        postedStatus = status;
    }

    /** Returns false if the rule's handler suppresses the notification. One that fails does not. */
    function route(rule, alert, firing) {
        const handler = firing ? rule.onFire : rule.onResolve;
        try {
            return !handler || handler(Object.freeze(Object.assign({}, alert))) !== false;
        } catch (error) {
            __host.fail(error);
            return true;
        }
    }

    function announce(rule, alert, firing) {
        if (!route(rule, alert, firing))
            return;
        if (request !== null)
            __host.post(JSON.stringify({ alert, firing }));
        else if (firing)
            __host.alert(`firing (${alert.severity}): ${alert.title}: ${alert.text}`);
        else
            __host.alert(`resolved: ${alert.title}: ${alert.subject}`);
    }

    /** Subscriptions stay silent while the connection or the quorum is lost. */
    function probeCluster() {
        __host.begin("cluster.quorum", "{}", "", function (error, text) {
            if (error)
                clusterProblem = /unreachable|deadline/.test(error.code) ? error.message : "";
            else
                clusterProblem = JSON.parse(text).quorum ? "" : "The cluster has no quorum";
        });
    }

    function customSource(read) {
        return {
            read() {
                const toReply = rows => ({ items: Array.from(rows) });
                const rows = read();
                return rows instanceof Promise ? rows.then(toReply) : toReply(rows);
            },
            key: row => String(row.id ?? row.name ?? row.key ?? JSON.stringify(row)),
            name: row => row.name ?? row.id ?? row.key ?? JSON.stringify(row),
            link: () => ["", ""]
        };
    }

    /** Passes on the result or error of `work`, at once unless it returns a promise. */
    function settle(work, onResult, onError) {
        try {
            const result = work();
            if (result instanceof Promise)
                result.then(onResult).catch(onError);
            else
                onResult(result);
        } catch (error) {
            onError(error);
        }
    }

    /** A promise would count as true, or be shown as text. */
    function synchronous(name, result) {
        if (result instanceof Promise)
            checks.reject(`${name} cannot be async; do the waiting in a source function`);
        return result;
    }

    function poll(rule) {
        const nextRead = Date.now() + (rule.intervalSeconds ?? 10) * 1000;
        const finish = readProblem => Object.assign(rule, { readProblem, nextRead, isDirty: true });
        rule.nextRead = Infinity;
        settle(rule.from.read, function (reply) {
            rule.rows = new Map(reply.items.map(row => [rule.from.key(row), row]));
            finish((reply.warnings || []).join("; "));
        }, error => finish(String(error)));
    }

    function subscribe(rule) {
        global.cluster.on(rule.from.collection, function (change) {
            if (change.reset)
                rule.rows = new Map();
            change.rows.forEach(row => rule.rows.set(rule.from.key(row), row));
            change.removed.forEach(key => rule.rows.delete(key));
            rule.isDirty = true;
        });
    }

    function makeAlert(rule, id, since) {
        const row = rule.rows.get(id);
        const subject = clip((rule.from.name || rule.from.key)(row));
        const [kind, key] = rule.from.link(row);
        const text = rule.message ? clip(synchronous("message", rule.message(row))) : subject;
        const severity = (rule.severity || "warning").toLowerCase();
        return { title: rule.title, id: clip(id), severity, subject, text, since, kind, key };
    }

    /** Returns the keys that match now, and those for which that is not known. */
    function match(rule, now, errors) {
        const oldest = rule.source === "events" ? now - (rule.windowSeconds ?? 300) * 1000 : 0;
        const matching = new Set();
        const unknown = new Set();
        rule.rows.forEach(function (row, key) {
            try {
                if (rule.from.read && row.stale)
                    unknown.add(key);
                else if (!(oldest && row.time < oldest) && synchronous("when", rule.when(row)))
                    matching.add(key);
            } catch (error) {
                unknown.add(key);
                errors.push(String(error));
            }
        });
        return { matching, unknown };
    }

    /** An alert fires after it has matched for the hold time. It resolves only on current data. */
    function evaluate(rule, now) {
        const errors = [];
        const { matching, unknown } = match(rule, now, errors);
        const isCurrent = !clusterProblem && !rule.readProblem;
        Array.from(rule.since.keys()).forEach(function (key) {
            if (matching.has(key) || unknown.has(key) || (!isCurrent && rule.alerts.has(key)))
                return;
            if (rule.alerts.has(key))
                announce(rule, rule.alerts.get(key), false);
            rule.alerts.delete(key);
            rule.since.delete(key);
        });
        let unlisted = 0;
        matching.forEach(function (key) {
            const since = rule.since.get(key) ?? now;
            rule.since.set(key, since);
            if (rule.alerts.has(key) || now - since < (rule.holdSeconds ?? 0) * 1000)
                return;
            if (rule.alerts.size >= MAX_ALERTS_PER_RULE) {
                ++unlisted;
                return;
            }
            try {
                rule.alerts.set(key, makeAlert(rule, key, since));
                announce(rule, rule.alerts.get(key), true);
            } catch (error) {
                errors.push(String(error));
            }
        });
        rule.firing = rule.alerts.size + unlisted;
        rule.pending = rule.since.size - rule.firing;
        if (unlisted > 0)
            errors.push(`Only the first ${MAX_ALERTS_PER_RULE} alerts are listed`);
        rule.error = errors[0] || (unknown.size > 0 ? "Some of the data is stale" : "");
    }

    function tick(rule) {
        if (rule.from.read && Date.now() >= rule.nextRead)
            poll(rule);
        const now = Date.now();
        // A condition may depend on the time, so it is also evaluated without a change.
        if (rule.rows && (rule.isDirty || rule.pending || now - rule.evaluated >= HEARTBEAT_MS)) {
            rule.isDirty = false;
            rule.evaluated = now;
            evaluate(rule, now);
            // From then on, a row without an alert does not meet the condition for long enough.
            const isCurrent = !clusterProblem && !rule.readProblem;
            rule.settlesAt = rule.settlesAt ?? now + (rule.holdSeconds ?? 0) * 1000;
            rule.isSettled = rule.isSettled || (isCurrent && now >= rule.settlesAt);
        }
        const problem = clip(clusterProblem || rule.readProblem || rule.error || "");
        if (problem && problem !== rule.problem && request === null)
            __host.alert(`cannot evaluate ${rule.title}: ${problem}`);
        rule.problem = problem;
        rule.isKnown = Boolean(rule.rows);
        postStatus(false);
    }

    function checkNew(call, list, title) {
        if (list.length >= MAX_REGISTRATIONS)
            checks.reject(`${call}: a script can register at most ${MAX_REGISTRATIONS}`);
        if (list.some(other => other.title === title))
            checks.reject(`${call}: the title "${title}" is already registered`);
    }

    global.registerAction = function (action) {
        checkNew("registerAction", actions, action.title);
        actions.push(Object.assign({}, action));
    };

    global.registerAlert = function (declared) {
        checkNew("registerAlert", rules, declared.title);
        const source = declared.source;
        const rule = Object.assign({
            from: typeof source === "function" ? customSource(source) : SOURCES[source],
            since: new Map(), alerts: new Map(), nextRead: 0, evaluated: 0, problem: "",
            isKnown: false, pending: 0, firing: 0
        }, declared);
        rules.push(rule);
        if (isAction || isView)
            return;
        if (rules.length === 1)
            repeat(HEARTBEAT_MS, probeCluster);
        if (rule.from.collection)
            subscribe(rule);
        repeat(TICK_MS, function () { tick(rule); });
    };

    global.registerView = function (view) {
        checkNew("registerView", views, view.title);
        const columns = view.columns.map(column => ({
            title: column.title ?? column, numeric: Boolean(column.numeric)
        }));
        if (new Set(columns.map(column => column.title)).size < columns.length)
            checks.reject("registerView: the column titles must be distinct");
        views.push(Object.assign({}, view, { columns }));
    };

    function cellText(value) {
        const text = String(value ?? "");
        const shown = text.length > MAX_CELL ? text.slice(0, MAX_CELL - 1) + "…" : text;
        return shown.replace(/[\x00-\x1f\u2028\u2029]/g, " ");
    }

    /** `counts` has the keys so far, so that rows with the same key all stay. */
    function viewRow(view, given, index, counts) {
        const row = Array.isArray(given) ? { cells: given } : given;
        const reject = problem => checks.reject(`row ${index + 1}: ${problem}`);
        if (!Array.isArray(row?.cells) || row.cells.length !== view.columns.length)
            reject(`expected a list of ${view.columns.length} cells`);
        const tone = TONES.indexOf(row.tone ?? "neutral");
        if (tone < 0)
            reject(`tone must be one of ${TONES.join(", ")}`);
        if (row.link && (typeof row.link.kind !== "string" || typeof row.link.key !== "string"))
            reject("link must have the strings kind and key");
        const key = cellText(row.key ?? row.cells[0]);
        counts.set(key, (counts.get(key) ?? 0) + 1);
        return {
            key: `${key}#${counts.get(key)}`, cells: Array.from(row.cells, cellText), tone,
            link: row.link ? [row.link.kind, row.link.key, row.link.node ?? ""].map(clip) : []
        };
    }

    function refreshView() {
        const view = views.find(candidate => candidate.title === request.view);
        function finish(message) {
            __host.post(JSON.stringify(message));
            const seconds = Math.min(3600, Math.max(1, view?.intervalSeconds ?? 5));
            __host.delay(seconds * 1000, refreshView);
        }
        settle(function () {
            if (!view)
                throw new Error(`The view "${request.view}" is not registered`);
            return view.rows();
        }, function (all) {
            if (!Array.isArray(all))
                checks.reject("rows must return a list");
            const counts = new Map();
            const rows = all.slice(0, MAX_ROWS).map((row, i) => viewRow(view, row, i, counts));
            finish({ rows, omitted: all.length - rows.length });
        }, error => finish({ problem: clip(error) }));
    }

    function runAction() {
        const action = actions.find(candidate => candidate.title === request.action);
        new Promise(function (resolve) {
            if (!action)
                throw new Error(`The action "${request.action}" is not registered`);
            const result = action.run(request.selection);
            resolve(typeof result?.next === "function" ? task(() => result) : result);
        }).then(function () { __host.exit(0); }, function (error) {
            __host.fail(error);
            __host.exit(1);
        });
    }

    function oneOf(values) {
        return { expected: "one of " + values.join(", "), accepts: v => values.includes(v) };
    }
    /** An object with these fields, of which those that are not optional must be present. */
    function record(call, fields) {
        return Object.assign({}, is.object, {
            fields,
            accepts(value) {
                if (!is.object.accepts(value))
                    return false;
                Object.keys(fields).forEach(function (name) {
                    checks.checkValue(call, name, fields[name], value[name]);
                });
                return true;
            }
        });
    }
    const title = {
        expected: "a string of 1 to 100 characters",
        accepts: value => typeof value === "string" && value.length > 0 && value.length <= 100
    };
    const seconds = optional({
        expected: "a number that is not negative",
        accepts: value => Number.isFinite(value) && value >= 0
    });
    const columns = {
        expected: `a list of 1 to ${MAX_COLUMNS} titles or {title, numeric} objects`,
        accepts: list => Array.isArray(list) && list.length > 0 && list.length <= MAX_COLUMNS
            && list.every(column => title.accepts(column?.title ?? column))
    };
    checks.guard(global, "", {
        registerAction: {
            action: record("registerAction", {
                title, run: is.callback, workspace: optional(is.string),
                changes: optional(is.boolean)
            })
        },
        registerAlert: {
            rule: record("registerAlert", {
                title, source: is.either(oneOf(Object.keys(SOURCES)), is.callback),
                when: is.callback, message: optional(is.callback),
                onFire: optional(is.callback), onResolve: optional(is.callback),
                severity: optional(oneOf(["warning", "error", "Warning", "Error"])),
                holdSeconds: seconds, intervalSeconds: seconds, windowSeconds: seconds
            })
        },
        registerView: {
            view: record("registerView", {
                title, columns, rows: is.callback, intervalSeconds: seconds
            })
        }
    });

    if (isAction) {
        __runtime.afterMain(runAction);
    } else if (isView) {
        __runtime.afterMain(refreshView);
        repeat(HEARTBEAT_MS, function () { __host.post("{}"); });
    } else if (request !== null && !request.automation) {
        __runtime.afterMain(function () { postStatus(true); });
        repeat(HEARTBEAT_MS, function () { postStatus(true); });
    }
})(this);
