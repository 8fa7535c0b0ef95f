// SPDX-License-Identifier: GPL-3.0-or-later
// Builds `cluster.kube` for prelude.js. kube_stream.h describes the requests and their responses.
const kubeCalls = function (checks, freeze) {
    "use strict";

    const is = checks.types;
    const optional = is.optional;

    function encode(request) {
        const options = request.options || {};
        const call = "cluster.kube." + request.verb;
        if (options.allNamespaces && options.namespace)
            checks.reject(call + ": namespace and allNamespaces exclude each other");
        return checks.encode(call, request);
    }

    /** Raises an alert for a warning, and passes any other line on. */
    function receive(text, onLine) {
        const line = freeze(JSON.parse(text));
        if (line.warning === undefined)
            onLine(line);
        else
            __host.alert(line.warning);
    }

    function read(request) {
        const whole = { objects: [], out: "", err: "" };
        __host.readStream("kube", encode(request)).forEach(function (text) {
            receive(text, function (line) {
                if (line.object)
                    whole.objects.push(line.object);
                whole.out += line.out || "";
                whole.err += line.err || "";
                whole.exitCode = line.exitCode;
            });
        });
        Object.freeze(whole.objects);
        return whole;
    }

    function follow(request, onLine) {
        const stream = __host.stream("kube", encode(request), function (text) {
            receive(text, onLine);
        });
        return Object.freeze({ stop: function () { __host.endStream(stream); } });
    }

    function write(verb, object, options) {
        const text = checks.encode("cluster.kube." + verb, object);
        return read({ verb, text, options }).objects[0];
    }

    function revisionOf(replicaSet) {
        return Number(replicaSet.metadata.annotations?.["deployment.kubernetes.io/revision"] ?? 0);
    }

    const kube = {
        get: function (kind, name, options) {
            return read({ verb: "get", kind, name, options }).objects[0];
        },
        list: function (kind, options) { return read({ verb: "list", kind, options }).objects; },
        watch: function (kind, onEvent, options) {
            return follow({ verb: "watch", kind, options }, onEvent);
        },
        apply: function (manifest, options) {
            const items = [].concat(manifest);
            const text = typeof manifest === "string" ? manifest
                : items.map(function (item) {
                    checks.checkValue("cluster.kube.apply", "each manifest", is.object, item);
                    return checks.encode("cluster.kube.apply", item);
                }).join("\n");
            const objects = read({ verb: "apply", text, options }).objects;
            return is.object.accepts(manifest) && manifest.kind !== "List" ? objects[0] : objects;
        },
        create: function (object, options) { return write("create", object, options); },
        replace: function (object, options) { return write("replace", object, options); },
        request: function (method, path, options) {
            const body = options?.body ?? "";
            const text = typeof body === "string" ? body
                : checks.encode("cluster.kube.request", body);
            const verb = method.toUpperCase() === "GET" ? "read" : "request";
            const out = read({
                verb, method: method.toUpperCase(), path, text,
                options: { query: options?.query, contentType: options?.contentType }
            }).out;
            try {
                return freeze(JSON.parse(out));
            } catch (error) {
                return out;
            }
        },
        remove: function (kind, name, options) { read({ verb: "remove", kind, name, options }); },
        scale: function (kind, name, replicas, options) {
            read({ verb: "scale", kind, name, replicas, options });
        },
        patch: function (kind, name, patch, options) {
            const text = checks.encode("cluster.kube.patch", patch);
            return read({ verb: "patch", kind, name, text, options }).objects[0];
        },
        restart: function (kind, name, options) {
            const annotations = { "kubectl.kubernetes.io/restartedAt": formatTime(Date.now()) };
            const patch = { spec: { template: { metadata: { annotations } } } };
            return kube.patch(kind, name, patch, options);
        },
        rollBack: function (name, revision, options) {
            const uid = kube.get("deployments", name, options).metadata.uid;
            const versions = kube.list("replicasets", options).filter(function (set) {
                return (set.metadata.ownerReferences || []).some(owner => owner.uid === uid);
            }).sort(function (a, b) { return revisionOf(b) - revisionOf(a); });
            const target = revision ? versions.find(set => revisionOf(set) === revision)
                : versions[1];
            if (!target)
                throw Object.assign(new Error(`Cannot roll back ${name}: no such revision`),
                    { code: "not_found" });
            const value = JSON.parse(JSON.stringify(target.spec.template));
            delete value.metadata.labels["pod-template-hash"];
            const patch = [{ op: "replace", path: "/spec/template", value }];
            return kube.patch("deployments", name, patch, options);
        },
        logs: function (name, options, onOutput) {
            const request = { verb: "logs", name, options, follow: Boolean(onOutput) };
            return onOutput ? follow(request, function (line) { onOutput(line.out); })
                : read(request).out;
        },
        exec: function (name, command, options) {
            const whole = read({ verb: "exec", name, command: Array.from(command), options });
            return Object.freeze({ out: whole.out, err: whole.err, exitCode: whole.exitCode });
        }
    };

    const text = optional(is.string);
    const flag = optional(is.boolean);
    const count = {
        expected: "a whole number that is not negative",
        accepts: function (value) { return value === (value | 0) && value >= 0; }
    };
    const patchType = {
        expected: '"merge", "json", "strategic" or "apply"',
        accepts: value => ["merge", "json", "strategic", "apply"].includes(value)
    };
    function scoped(fields) { return is.options(Object.assign({ namespace: text }, fields)); }
    const query = scoped({ allNamespaces: flag, labelSelector: text, fieldSelector: text });
    const named = { kind: is.string, name: is.string, options: scoped() };
    return Object.freeze(checks.guard(kube, "cluster.kube.", {
        get: named,
        remove: named,
        restart: named,
        patch: {
            kind: is.string, name: is.string, patch: is.either(is.object, is.list),
            options: scoped(
                { type: optional(patchType), subresource: text, force: flag, dryRun: flag })
        },
        create: { object: is.object, options: scoped({ dryRun: flag }) },
        replace: { object: is.object, options: scoped({ dryRun: flag }) },
        request: {
            method: is.string, path: is.string,
            options: is.options({ body: is.any, contentType: text, query: optional(is.object) })
        },
        rollBack: { deployment: is.string, revision: optional(count), options: scoped() },
        list: { kind: is.string, options: query },
        watch: { kind: is.string, onEvent: is.callback, options: query },
        apply: {
            manifest: is.either(is.string, is.either(is.object, is.list)),
            options: scoped({ force: flag, dryRun: flag })
        },
        scale: { kind: is.string, name: is.string, replicas: count, options: scoped() },
        logs: {
            pod: is.string,
            options: scoped({
                container: text, previous: flag, timestamps: flag,
                tailLines: optional(count), sinceSeconds: optional(count)
            }),
            onOutput: optional(is.callback)
        },
        exec: {
            pod: is.string, command: is.strings, options: scoped({ container: text, input: text })
        }
    }));
};
