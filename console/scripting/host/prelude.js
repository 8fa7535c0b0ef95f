// SPDX-License-Identifier: GPL-3.0-or-later
// What a script finds when it starts, made of the host's few functions (script_bridge.h). Values
// are plain frozen objects. For people: docs/reference/scripts.md.
(function (global) {
    "use strict";

    const checks = global.__checks; // argument_checks.js
    delete global.__checks;
    const is = checks.types;
    const optional = is.optional;
    const { withActions, withIterator } = __promiseCalls;
    const declared = JSON.parse(__host.methods());

    function fieldsOf(method) { return checks.requestFields(declared.methods[method].fields); }

    /** The options of a call: these fields of a control method, and any others in `more`. */
    function optionsOf(method, names, more) {
        const all = fieldsOf(method);
        const fields = {};
        names.forEach(function (name) { fields[name] = all[name]; });
        return is.options(Object.assign(fields, more));
    }

    /** A request as JSON. Only the agent can check one for a method that is not declared. */
    function encode(method, params) {
        if (declared.methods.hasOwnProperty(method)) {
            const routing = declared.methods[method].streams ? { node: optional(is.string) } : {};
            const request = is.options(Object.assign(fieldsOf(method), routing));
            checks.checkValue(method, "request", request, params);
        }
        return checks.encode(method, params);
    }

    /** Lists stay writable, because scripts sort and extend them. */
    function freeze(value) {
        if (value === null || typeof value !== "object")
            return value;
        Object.values(value).forEach(freeze);
        return Array.isArray(value) ? value : Object.freeze(withIterator(value));
    }

    function ask(method, params, node, isPatient) {
        const text = __host.call(method, encode(method, params), node || "", isPatient);
        return freeze(JSON.parse(text));
    }

    function call(method, params, node) { return ask(method, params, node, false); }

    // --- time and tasks -----------------------------------------------------------------------

    global.sleep = function (milliseconds) { __host.sleep(Number(milliseconds)); };

    /** A promise that is kept after that time, for tasks: yield delay(500). */
    global.delay = function (milliseconds) {
        return new Promise(function (resolve) { __host.delay(Number(milliseconds), resolve); });
    };

    /** waitUntil() for a condition that returns a promise. */
    async function waitAsync(first, condition, end, timeout) {
        for (let value = await first; ; value = await condition()) {
            if (value)
                return value;
            if (Date.now() > end)
                throw timeout;
            await delay(100);
        }
    }

    /** Calls `condition` until it returns something true, for at most `seconds`. */
    global.waitUntil = function (condition, seconds, what) {
        const limit = seconds === undefined ? 30 : seconds;
        const end = Date.now() + limit * 1000;
        const timeout = new Error("Timed out after " + limit + " s" + (what ? ": " + what : ""));
        for (;;) {
            const value = condition();
            if (value instanceof Promise)
                return waitAsync(value, condition, end, timeout);
            if (value)
                return value;
            if (Date.now() > end)
                throw timeout;
            __host.sleep(100);
        }
    };

    /** Runs a generator function; what it yields is awaited when it is a promise. */
    global.task = function (body) {
        if (typeof body !== "function")
            throw new TypeError("task: expected a generator function");
        const steps = body();
        if (!steps || typeof steps.next !== "function")
            throw new TypeError("task: expected a generator function; write function* with *");
        const promise = (async function () {
            let step = steps.next();
            while (!step.done) {
                step = await Promise.resolve(step.value)
                    .then(result => steps.next(result), error => steps.throw(error));
            }
            return step.value;
        })();
        __host.hold();
        promise.then(
            function () { __host.release(); },
            function (error) { __host.fail(error); __host.release(); });
        return promise;
    };

    checks.guard(global, "", {
        table: { rows: is.any, columns: optional(is.either(is.list, is.strings)) },
        sleep: { milliseconds: is.duration },
        delay: { milliseconds: is.duration },
        waitUntil: { condition: is.callback, seconds: optional(is.duration), what: is.any }
    });

    function begin(method, params, node) {
        const failure = new Error(); // made here: it knows the line that asked
        return new Promise(function (resolve, reject) {
            __host.begin(method, encode(method, params), node || "", function (error, text) {
                if (error) {
                    failure.message = error.message;
                    failure.code = error.code;
                    reject(failure);
                } else {
                    resolve(freeze(JSON.parse(text)));
                }
            });
        });
    }

    function encodeStream(method, params) {
        if (method === "image.import")
            checks.reject("image.import: use cluster.importImage(path, name)");
        if (method === "release.publish")
            checks.reject("release.publish: use cluster.publishRelease(path, options)");
        return encode(method, params);
    }

    function openStream(method, params, onLine) {
        return __host.stream(method, encodeStream(method, params), function (text) {
            onLine(freeze(JSON.parse(text)));
        });
    }

    /** Each line of a stream to a function, until its stop() is called. */
    function follow(method, params, onLine) {
        const stream = openStream(method, params, onLine);
        return Object.freeze({ stop: function () { __host.endStream(stream); } });
    }

    /** As follow(), for a stream that ends. Awaiting the result gives its last line, or throws. */
    function startWork(method, params, onLine) {
        const failure = new Error(); // made here: it knows the line that asked
        let last;
        const stream = openStream(method, params, line => onLine(last = line));
        let settle;
        const end = new Promise(function (resolve, reject) {
            settle = error => error
                ? reject(Object.assign(failure, { message: error.message, code: error.code }))
                : resolve(withActions(stream ? last : { dryRun: true }, { stop }));
        });
        __host.onStreamEnd(stream, settle);
        function stop() {
            __host.endStream(stream);
            end.catch(() => {}); // stopping is an error only for a caller that waits
            settle({ message: method + " was stopped", code: "cancelled" });
        }
        const work = { stop };
        for (const name of ["then", "catch", "finally"])
            __runtime.define(work, { [name]: (...handlers) => end[name](...handlers) });
        return Object.freeze(work);
    }

    /** Blocks until a stream ends, and returns its lines. */
    function readLines(method, params) {
        return __host.readStream(method, encodeStream(method, params))
            .map(text => freeze(JSON.parse(text)));
    }

    /** The function of `cluster.api` for a streaming method. */
    function streamCall(method) {
        return function (params, onLine, node) {
            const request = Object.assign({ node }, params);
            if (!declared.methods[method].isWatch && !request.follow)
                return onLine ? startWork(method, request, onLine) : readLines(method, request);
            checks.checkValue("cluster.api." + method, "onLine", is.callback, onLine);
            return follow(method, request, onLine);
        };
    }

    // --- the cluster --------------------------------------------------------------------------

    const cluster = {};

    /** A key's entry, and those below it: whole, however much they are. */
    function readStore(key, options) {
        const params = Object.assign({ key: key || "/" }, options);
        delete params.sorted; // the entries are always sorted
        return __host.readStream("store.read", encode("store.read", params))
            .map(function (text) { return freeze(JSON.parse(text).entry); });
    }

    /** A machine that is no node (any more) is meant by its id. */
    function slotOf(machine, group) {
        const known = cluster.nodes().filter(function (node) { return node.name === machine; });
        return { holder: known.length ? known[0].id : machine || "", group: group || "" };
    }

    function notFound(kind, name) {
        return Object.assign(new Error(`Unknown ${kind} "${name}"`), { code: "not_found" });
    }

    const linesOrCallback = optional(is.either(is.number, is.callback));
    const stringOrList = is.either(is.string, is.strings);

    const handles = handleTools(checks, freeze, { declared, call, readLines, fieldsOf, notFound });
    const waiting = { options: is.options(handles.waitOptions) };

    /** A global unit has a row for each node. */
    function unitRows(name) {
        const rows = call("unit.list", { names: [name] }).items;
        if (!rows.length)
            throw notFound("unit", name);
        return rows.map(unitObject);
    }

    /** The unit once the verb has taken effect, or what it waits for. Throws if a start failed. */
    function unitOutcome(verb, before, rows) {
        function isDone(now) {
            const isIdle = ["", "inactive", "failed"].includes(now.activeState);
            if (verb === "stop")
                return isIdle && now.current !== "Launched";
            // The state may be older than the request.
            const isNew = now.startEnded !== before.startEnded ||
                (now.invocationId !== "" && now.invocationId !== before.invocationId);
            const counts = isNew || (verb === "start" && before.desired === "Launched");
            const isRefused = now.startError && now.startResult !== "skipped";
            if (counts && (isRefused || now.activeState === "failed"))
                handles.fail("conflict", `${now.name} has failed: ${now.startError || now.result}`);
            // A oneshot service ends as inactive.
            return counts && now.current === "Launched" &&
                ["active", "inactive"].includes(now.activeState);
        }
        const pending = rows.find(row => !isDone(row));
        return pending ? `it is ${pending.activeState || "not scheduled"} (${pending.reason})`
            : rows[0];
    }

    function unitObject(row) {
        const unit = Object.assign({}, row);
        ["load", "start", "stop", "restart", "unload"].forEach(function (verb) {
            unit[verb] = function (options) {
                const before = options?.wait && !row.dryRun && cluster.unit(row.name);
                const reply = unitObject(call("unit." + verb, { name: row.name }).unit);
                return !before || reply.dryRun ? reply
                    : handles.wait(options, `Cannot ${verb} ${row.name}`,
                        () => unitOutcome(verb, before, unitRows(row.name)));
            };
        });
        unit.destroy = function () { call("unit.destroy", { name: row.name }); };
        unit.cat = function () { return call("unit.cat", { name: row.name }).text; };
        unit.status = function () { return call("unit.status", { name: row.name }); };
        unit.explain = function () { return call("unit.explain", { name: row.name }); };
        unit.refresh = function () { return cluster.unit(row.name); };
        unit.journal = function (lines) { return cluster.journal(row.name, lines); };
        return Object.freeze(checks.guard(unit, "unit.", {
            load: {}, start: waiting, stop: waiting, restart: waiting, unload: {}, destroy: {},
            cat: {}, status: {}, explain: {}, refresh: {}, journal: { lines: linesOrCallback }
        }));
    }

    function engineSignatures() {
        const unit = { unit: is.string };
        const edit = { unit: is.string, text: is.string, full: optional(is.flag) };
        const runOptions = optionsOf("nodeunit.run", ["wait", "pipe", "input", "terminal"], {
            unit: optional(is.string),
            settings: optional(stringOrList),
            timer: optional(stringOrList)
        });
        return {
            units: {}, jobs: {}, startup: {}, daemonReload: {},
            status: unit, why: unit, files: unit, edit: edit, check: edit,
            links: { units: optional(is.strings) },
            cancel: { job: is.either(is.string, is.number) },
            kill: {
                unit: is.string,
                signal: optional(is.either(is.string, is.number)),
                pid: optional(is.number)
            },
            set: { unit: is.string, settings: stringOrList, runtime: optional(is.flag) },
            run: { command: is.strings, options: runOptions },
            on: { collection: is.string, onChange: is.callback, unit: optional(is.string) },
            power: { verb: is.string }
        };
    }

    /** One node's own units, whoever put them there; verbs wait for the end of their job. */
    function engineOf(node) {
        const id = cluster.node(node).id;
        const params = JSON.stringify({ node: id });
        function rows(collection) {
            return freeze(JSON.parse(__host.snapshot(collection, params))).items;
        }
        function act(verb, unit) {
            return ask("nodeunit.act", { verb: verb, name: unit || "", wait: true }, id, true);
        }
        function files(unit) { return call("nodeunit.files", { name: unit }, id); }
        /** As files(); a whole file may be that of a unit that there is not yet. */
        function filesToEdit(unit, full) {
            try {
                return files(unit);
            } catch (error) {
                if (!full || error.code !== "not_found")
                    throw error;
                return { name: unit, full: { sum: "" } };
            }
        }
        const engine = {
            units: function () { return rows("nodeUnits"); },
            jobs: function () { return rows("nodeJobs"); },
            /** {unit, properties, processes, lines} */
            status: function (unit) { return call("nodeunit.status", { name: unit }, id); },
            /** What each unit is tied to, and when it came up. */
            links: function (units) { return call("nodeunit.links", { names: units }, id).items; },
            /** How the node came up: {goal, totalUs, items: [{unit, beginUs, tookUs, waitedFor,
                critical}]}. */
            startup: function () { return freeze(JSON.parse(__host.startup(id))); },
            /** The shortest way from default.target to a unit: [{from, kind, to}]. */
            why: function (unit) { return freeze(JSON.parse(__host.why(id, unit))).items; },
            cancel: function (job) { call("nodeunit.cancel", { job: String(job) }, id); },
            /** A signal ("TERM" unless told) to a unit's processes, or to one of them. */
            kill: function (unit, signal, pid) {
                call("nodeunit.kill",
                    { name: unit, signal: String(signal || ""), pid: pid || 0 }, id);
            },
            /** Lines of a unit file, such as "MemoryMax=200M", that hold at once and from then on;
                with `runtime` until the next boot. */
            set: function (unit, settings, runtime) {
                call("nodeunit.set",
                    { name: unit, settings: [].concat(settings), runtime: !!runtime }, id);
            },
            /** Runs a command, a list of words, as a unit of its own, and waits for its end:
                {unit, out, err, result, status, ranUs, cpuUs}. `options`: {unit, settings}, and
                `timer`, lines such as "OnCalendar=daily": then only {unit} comes back. */
            run: function (command, options) {
                const wish = Object.assign({ pipe: true }, options, { command: command, node: id });
                wish.settings = [].concat(wish.settings || []);
                wish.timer = [].concat(wish.timer || []);
                const params = encode("nodeunit.run", wish);
                const heard = __host.readStream("nodeunit.run", params)
                    .map(function (text) { return JSON.parse(text); });
                function all(field) {
                    return heard.map(function (news) { return news[field]; }).join("");
                }
                const end = heard[heard.length - 1];
                return freeze(Object.assign({}, end, {
                    unit: all("unit"), out: all("out"), err: all("err")
                }));
            },
            /** What a unit is made of: {name, files: [{path, text, sum}], override, full}. */
            files: files,
            /** Writes the drop-in of `systemctl edit`, or with `full` the whole unit file. */
            edit: function (unit, text, full) {
                const now = filesToEdit(unit, full);
                return call("nodeunit.save", {
                    name: now.name, text: text, full: !!full, reload: true,
                    sum: (full ? now.full : now.override).sum
                }, id).file;
            },
            /** What is wrong with a text that edit() would write: [{line, severity, message}]. */
            check: function (unit, text, full) {
                return freeze(JSON.parse(__host.checkEdit(id, unit, text, !!full))).items;
            },
            /** Live rows of "nodeUnits" or "nodeJobs", and of "nodeProcesses" or "nodeUse", which
                may be those of one unit: onChange({reset, rows, removed}). */
            on: function (collection, onChange, unit) {
                return cluster.on(collection, onChange, { node: id, unit: unit || "" });
            },
            daemonReload: function () { act("daemon-reload", ""); },
            /** "poweroff", "reboot", "halt", "suspend" or "hibernate": asked for, not awaited. */
            power: function (verb) { call("nodeunit.act", { verb: verb, name: "" }, id); }
        };
        const signatures = engineSignatures();
        ("start stop restart reload isolate snapshot enable disable reenable preset mask unmask " +
            "revert resetFailed setDefault").split(" ").forEach(function (name) {
            const verb = name.replace(/[A-Z]/, function (c) { return "-" + c.toLowerCase(); });
            engine[name] = function (unit) { return act(verb, unit); };
            signatures[name] = { unit: optional(is.string) };
        });
        return Object.freeze(checks.guard(engine, "engine.", signatures));
    }

    // --- containers and images ----------------------------------------------------------------

    /** The items of a cluster-wide listing. Each node that is missing from it raises an alert. */
    function itemsOf(listing) {
        listing.warnings.forEach(function (warning) { __host.alert(warning); });
        return listing.items;
    }

    /** Waits for the end of container.logs or container.exec: {out, err, exitCode}. */
    function readOutput(method, params, inputText) {
        const request = Object.assign(JSON.parse(encode(method, params)), { inputText: inputText });
        const whole = { out: "", err: "" };
        __host.readStream(method, JSON.stringify(request)).forEach(function (text) {
            const line = JSON.parse(text);
            whole.out += line.out;
            whole.err += line.err;
            if (line.exitCode !== undefined)
                whole.exitCode = line.exitCode;
        });
        return freeze(whole);
    }

    function containerObject(row) {
        function request(fields) { return Object.assign({ name: row.id, node: row.node }, fields); }
        function act(verb, options) {
            call("container.act", request(Object.assign({ verb: verb }, options)));
        }
        const container = Object.assign({}, row, {
            remove: function (options) { act("remove", options); },
            refresh: function () { return cluster.container(row.id, row.node); },
            inspect: function () {
                return freeze(JSON.parse(call("container.inspect", request()).json));
            },
            logs: function (lines, onOutput) {
                const take = typeof lines === "function" ? lines : onOutput;
                const tail = typeof lines === "number" ? lines : -1;
                const params = request({ tail: tail, follow: Boolean(take) });
                return take ? follow("container.logs", params, take)
                    : readOutput("container.logs", params);
            },
            wait: function () {
                return readOutput("container.logs", request({ tail: 0, follow: true })).exitCode;
            },
            exec: function (command, options) {
                const input = options ? options.input : undefined;
                const fields = { command: Array.from(command), input: typeof input === "string" };
                const params = request(Object.assign({}, options, fields));
                return readOutput("container.exec", params, input);
            }
        });
        const stopping = { options: optionsOf("container.act", ["timeoutSeconds"]) };
        const verbs = {
            start: {}, stop: stopping, restart: stopping, kill: {}, pause: {}, unpause: {}
        };
        Object.keys(verbs).forEach(function (verb) {
            container[verb] = function (options) {
                act(verb, options);
                return container.refresh();
            };
        });
        return Object.freeze(checks.guard(container, "container.", Object.assign({
            remove: { options: optionsOf("container.act", ["force"]) },
            refresh: {}, inspect: {}, wait: {},
            logs: { lines: linesOrCallback, onOutput: optional(is.callback) },
            exec: {
                command: is.strings,
                options: optionsOf("container.exec", ["environment", "user"],
                    { input: optional(is.string) })
            }
        }, verbs)));
    }

    Object.assign(cluster, checks.guard({
        containers: function () { return itemsOf(call("container.list")).map(containerObject); },
        container: function (name, node) {
            return containerObject(call("container.get", { name: name, node: node }));
        },
        runContainer: function (request) {
            return containerObject(call("container.run", request));
        },
        images: function () { return itemsOf(call("image.list")); },
        /** Waits for the pull, and returns the image's names. */
        pullImage: function (name, options) {
            const params = encode("image.pull", Object.assign({ name: name }, options));
            return freeze(JSON.parse(__host.readStream("image.pull", params).pop()).names);
        }
    }, "cluster.", {
        containers: {}, images: {},
        container: { name: is.string, node: optional(is.string) },
        runContainer: { request: is.object },
        pullImage: { name: is.string, options: optionsOf("image.pull", ["node", "runtime"]) }
    }));

    Object.assign(cluster, checks.guard({
        /** Uploads a release file, and returns the release. */
        publishRelease: function (path, options) {
            return freeze(JSON.parse(
                __host.publishRelease(path, encode("release.publish", options || {}))));
        }
    }, "cluster.", {
        publishRelease: {
            path: is.string, options: optionsOf("release.publish", ["channel", "version", "board"])
        }
    }));

    /** A function for each declared control method: cluster.api.unit.start({name: "a.service"}). */
    function bindMethods() {
        const api = {};
        const request = optional(is.object);
        const node = optional(is.string);
        Object.keys(declared.methods).forEach(function (name) {
            const method = declared.methods[name];
            if (!method.isBound)
                return;
            const path = name.split(".");
            const group = api[path[0]] = api[path[0]] || {};
            group[path[1]] = method.streams ? streamCall(name)
                : function (params, target) { return call(name, params, target); };
            checks.guard(group, "cluster.api." + path[0] + ".", {
                [path[1]]: method.streams
                    ? { request: request, onLine: optional(is.callback), node: node }
                    : { request: request, node: node }
            });
        });
        return freeze(api);
    }

    Object.assign(cluster, {
        api: bindMethods(),
        /** Any control method by its name. */
        call: call,
        /** A node's own unit engine, as systemctl sees it there. */
        engine: engineOf,
        raft: function () { return call("raft.status").items; },
        /** What is wrong with members and does not pass by itself: kind, member, name, since,
            sentence. */
        alarms: function () {
            const seen = {};
            const reached = cluster.raft().filter(function (row) { return row.reachable; });
            return freeze([].concat.apply([], reached.map(function (row) {
                return row.alarms;
            })).filter(function (alarm) {
                const known = seen[alarm.kind + alarm.member];
                seen[alarm.kind + alarm.member] = true;
                return !known;
            }));
        },
        /** What each node's store has been asked: name, watchers, operations with their rates. */
        storeStatistics: function () {
            return freeze(cluster.raft().map(function (row) {
                return { name: row.nodeName, watchers: row.watchers, operations: row.operations };
            }));
        },
        /** Another node leads; without a name the one that needs the least. Who leads now. */
        transferLeadership: function (name) {
            const to = name === undefined ? "" : cluster.node(name).id;
            return cluster.node(call("raft.transfer", { nodeId: to }).nodeId);
        },
        /** Who may reboot: {available, max, holders, key, index}. Machines by name or id; `group`
            may be left out everywhere. */
        rebootLock: {
            get: function (group) { return call("rebootlock.get", { group: group || "" }); },
            /** The fencing index of the slot. */
            lock: function (machine, group) {
                return call("rebootlock.lock", slotOf(machine, group)).fence;
            },
            unlock: function (machine, group) {
                return call("rebootlock.unlock", slotOf(machine, group));
            },
            setMax: function (max, group) {
                return call("rebootlock.setMax", { max: max, group: group || "" }).lock;
            },
            /** Takes a slot for the node, waits for so many seconds, and reboots it. */
            reboot: function (name, delay, group) {
                const node = cluster.node(name).id;
                call("rebootlock.reboot", { delay: delay || 0, group: group || "" }, node);
            }
        },
        /** A machine may join with it, once: {token, expires}. */
        joinToken: function () {
            const issued = call("cluster.token", { kind: "node" });
            return { token: issued.token, expires: new Date(issued.expires) };
        },
        /** A learner votes from now on; one that has caught up does without being told. */
        promote: function (name) {
            call("raft.promote", { nodeId: cluster.node(name).id });
        },
        /** The agents of these members start anew, one after the other, each within `seconds`
            (60); with {plan: true} only says in which order. All: names is undefined. */
        restartMembers: function (names, options) {
            const wish = options || {};
            const all = names === undefined; // an empty list is nobody, and an error
            const ids = all ? [] : names.map(function (name) { return cluster.node(name).id; });
            const seconds = wish.seconds === undefined ? 60 : wish.seconds;
            return freeze(JSON.parse(
                __host.restartMembers(all, ids, seconds, !wish.plan)));
        },
        /** For good: the node's agent stops its units and ends. */
        removeNode: function (name, options) {
            call("node.remove", { ...options, nodeId: cluster.node(name).id });
        },
        units: function () {
            return freeze(JSON.parse(__host.snapshot("units", "{}"))).items.map(unitObject);
        },
        unit: function (name) { return unitRows(checks.unitName(name))[0]; },
        submit: function (name, text, options) {
            const params = Object.assign({ name: checks.unitName(name), text: text }, options);
            return unitObject(call("unit.submit", params).unit);
        },
        /** One log over any nodes and units, in order of time: the last lines (10), or, with a
            function, each line as it comes. `what` is a unit's name, or {nodes, units, priority,
            since, until, pattern, matches, lines ...}. */
        journal: function (what, lines, onLine) {
            const wish = typeof what === "string" ? { units: what } : what;
            const take = typeof lines === "function" ? lines : onLine;
            const most = typeof lines === "number" ? lines : 10;
            const params = Object.assign({ lines: most }, wish, { follow: Boolean(take) });
            if (take)
                return follow("log", params, take);
            if (wish && wish.follow)
                checks.reject("cluster.journal: follow needs a callback");
            return __host.readStream("log", encode("log", params))
                .map(function (text) { return freeze(JSON.parse(text)); });
        },
        store: {
            get: function (key, options) {
                return readStore(key, options)[0];
            },
            ls: function (key, options) {
                return readStore(key, options).slice(1);
            },
            set: function (key, value, options) {
                const isDir = Boolean(options && options.dir);
                if (!isDir)
                    checks.checkValue("cluster.store.set", "value", is.scalar, value);
                else if (value)
                    checks.reject("cluster.store.set: value must be empty with dir");
                const text = isDir ? "" : String(value);
                const params = Object.assign({ key: key, value: text }, options);
                return call("store.set", params).entry;
            },
            rm: function (key, options) {
                return call("store.delete", Object.assign({ key: key }, options)).entry;
            },
            /** What has happened to a key of late: {from, to, events}, oldest first. */
            history: function (key, options) {
                const params = Object.assign({ key: key || "/" }, options);
                const lines = __host.readStream("store.history", encode("store.history", params))
                    .map(function (text) { return JSON.parse(text); });
                const events = lines.slice(1);
                return freeze({ from: lines[0].from, to: lines[0].to, events: events });
            },
            /** A subtree as text of JSON, for import. */
            export: function (key, options) {
                return __host.exportStore(key || "/", Boolean(options && options.includeSecrets));
            },
            /** Writes an export; with {plan: true} only says what it would change. */
            import: function (text, options) {
                const wish = options || {};
                const file = typeof text === "string" ? text : checks.encode("store.import", text);
                return freeze(JSON.parse(__host.importStore(file, wish.to || "", !wish.plan)));
            },
            watch: function (key, onEvent, options) {
                return follow("store.watch", Object.assign({ key: key }, options), onEvent);
            }
        },
        /** Live rows: onChange({reset, rows, removed}) for nodes, units, raft. */
        on: function (collection, onChange, params) {
            if (declared.collections.hasOwnProperty(collection)) {
                const fields = checks.requestFields(declared.collections[collection]);
                checks.checkValue("cluster.on", "parameters", is.options(fields), params);
            }
            const request = checks.encode("cluster.on", params);
            const id = __host.subscribe(collection, request, function (text) {
                onChange(freeze(JSON.parse(text)));
            });
            return Object.freeze({ stop: function () { __host.unsubscribe(id); } });
        },
        /** The same calls as promises, for task(): yield cluster.async("unit.start", {name: n}). */
        async: begin
    });

    function guardCluster() {
        const name = { name: is.string };
        const request = {
            method: is.string, request: optional(is.object), node: optional(is.string)
        };
        const query = Object.assign(fieldsOf("journal.read").query.fields, {
            since: optional(is.string),
            until: optional(is.string),
            priority: optional(is.either(is.string, is.number)),
            allFields: optional(is.boolean)
        });
        checks.guard(cluster, "cluster.", {
            raft: {}, alarms: {}, storeStatistics: {}, joinToken: {}, units: {},
            engine: name, promote: name, unit: name,
            removeNode: { ...name, options: optionsOf("node.remove", ["yes"]) },
            call: request, async: request,
            transferLeadership: { name: optional(is.string) },
            restartMembers: {
                names: optional(is.strings),
                options: is.options({ plan: optional(is.flag), seconds: optional(is.duration) })
            },
            submit: {
                name: is.string, text: is.string,
                options: optionsOf("unit.submit", ["replace", "known"])
            },
            journal: {
                what: is.either(is.string, is.options(query)),
                lines: linesOrCallback, onLine: optional(is.callback)
            },
            on: { collection: is.string, onChange: is.callback, parameters: optional(is.object) }
        });
    }

    function guardRebootLock() {
        const group = optional(is.string);
        const slot = { machine: optional(is.string), group: group };
        Object.freeze(checks.guard(cluster.rebootLock, "cluster.rebootLock.", {
            get: { group: group }, lock: slot, unlock: slot,
            setMax: { max: is.number, group: group },
            reboot: { name: is.string, delay: optional(is.number), group: group }
        }));
    }

    function guardStore() {
        const key = optional(is.string);
        const writeFields = ["dir", "prevValue", "prevIndex", "prevExist"];
        const read = {
            key: key, options: optionsOf("store.get", ["recursive", "quorum", "sorted"])
        };
        Object.freeze(checks.guard(cluster.store, "cluster.store.", {
            get: read, ls: read,
            export: { key: key, options: is.options({ includeSecrets: optional(is.flag) }) },
            set: {
                key: is.string, value: optional(is.scalar),
                options: optionsOf("store.set", ["ttl"].concat(writeFields))
            },
            rm: {
                key: is.string,
                options: optionsOf("store.delete", ["recursive"].concat(writeFields))
            },
            history: { key: key, options: optionsOf("store.history", ["recursive"]) },
            import: {
                text: is.either(is.string, is.object),
                options: is.options({ to: optional(is.string), plan: optional(is.flag) })
            },
            watch: {
                key: is.string, onEvent: is.callback,
                options: optionsOf("store.watch", ["recursive", "after"])
            }
        }));
    }

    cluster.kv = kvCalls(cluster, checks, freeze);
    cluster.kube = kubeCalls(checks, freeze);
    Object.assign(cluster, fleetCalls(cluster, checks, freeze));
    Object.assign(cluster, adminCalls(cluster, checks, freeze),
                  workflowCalls(cluster.kube, checks, freeze, declared.applications));
    for (const kinds of [nodeHandles, appHandles, dataHandles, healthHandles])
        Object.assign(cluster, kinds(cluster, checks, handles));

    guardCluster();
    guardRebootLock();
    guardStore();
    global.__promiseCalls.addTo(cluster); // promise_calls.js
    delete global.__promiseCalls;
    global.cluster = Object.freeze(cluster);

    /** Tells a person: the console shows it as a notification. */
    global.alert = function (text) { __host.alert(global.__format.show(text)); };
    /** Ends the script with that exit status. */
    global.exit = function (status) {
        const number = status === undefined ? 0 : Number(status);
        if (!(number >= 0 && number <= 255 && number % 1 === 0))
            throw new RangeError("exit: status must be an integer from 0 to 255, not " + status);
        __host.exit(number);
    };
    global.console = Object.freeze({
        log: global.print,
        info: global.print,
        debug: global.print,
        warn: global.print,
        error: global.print,
        table: global.table
    });
})(this);
