// SPDX-License-Identifier: GPL-3.0-or-later
// Builds the calls of workflows.h for prelude.js.
const workflowCalls = function (kube, checks, freeze, operations) {
    "use strict";

    const is = checks.types;
    const [text, texts, flag, list] =
        [is.string, is.strings, is.boolean, is.list].map(is.optional);

    /** Without `fields`, the host checks them. `convert` returns those that it needs otherwise. */
    function workflow(name, fields, convert) {
        return checks.guard({ [name](given) {
            const request = checks.encode(name, { ...given, ...convert?.(given ?? {}) });
            const reply = JSON.parse(__host.workflow(name, request));
            reply.warnings?.forEach(warning => __host.alert(warning));
            return freeze(reply);
        } }, "cluster.", { [name]: { request: is.options(fields) } })[name];
    }

    function group(prefix, verbs, fields) {
        return Object.fromEntries(verbs.map(verb => [verb, workflow(prefix + verb, fields)]));
    }

    function variableLine([name, value]) {
        checks.checkValue("cluster.compose.up", "variables." + name, is.scalar, value);
        if (/[\r\n]/.test(name + value))
            checks.reject(`cluster.compose.up: variables.${name} cannot have a line break`);
        return name + "=" + value;
    }

    function exec({ name, service, command, input }) {
        const { namespace, services } = workflow("apps.show")({ name, service });
        if (services.length !== 1)
            checks.reject("Choose one service: " + services.map(each => each.name).join(", "));
        const pod = services[0].pods.find(each => each.status === "Running");
        if (!pod)
            throw Object.assign(new Error(`No pod of ${name} is running`), { code: "not_found" });
        return kube.exec(pod.name, command, { namespace, container: pod.containers[0], input });
    }

    const startOneOff = workflow("apps.run");

    /** After a lost connection, the pod stays: removing it could cut a migration short. */
    function run({ input = "", check = true, ...request }) {
        const { pod, namespace, container, attach, dryRun } = startOneOff(request);
        if (dryRun)
            return freeze({ out: "", err: "", exitCode: 0, dryRun });
        const result = kube.exec(pod, [attach], { namespace, container, input });
        kube.remove("pod", pod, { namespace });
        if (!check || result.exitCode === 0)
            return result;
        const cause = result.err.trim().split("\n").pop();
        const message = `The command in ${request.service} exited with ${result.exitCode}`;
        throw Object.assign(new Error(cause ? message + ": " + cause : message), result,
            { code: "failed" });
    }

    const oneOff = { request: { ...is.object, fields: {
        name: is.string, service: is.string, command: texts, entrypoint: texts, environment: texts,
        user: text, workdir: text, input: text, check: flag
    } } };
    const deployment = {
        name: text, namespace: text, plan: flag, rollBack: flag, backUp: flag, restoreData: flag,
        upgrade: flag, pull: flag, acceptChanges: flag, timeout: is.optional(is.number)
    };
    return freeze({
        apps: {
            ...group("apps.", operations.map(each => each.verb)),
            ...checks.guard({ exec }, "cluster.apps.", { exec: { request: is.options(
                { name: is.string, service: text, command: is.strings, input: text }) } }),
            deploy: workflow("apps.deploy", { ...deployment, objects: is.list }),
            export: workflow("apps.export", { name: is.string, directory: is.string }),
            import: workflow("apps.import", {
                directory: is.string, namespace: text, replace: flag, share: flag, plan: flag,
                rollBack: flag, timeout: deployment.timeout
            })
        },
        compose: {
            ...checks.guard({ run }, "cluster.compose.", { run: oneOff }),
            up: workflow("compose.up", {
                ...deployment, file: text, compose: text, profiles: texts, domains: list,
                options: list, logins: list, variables: is.optional(is.object)
            }, ({ profiles, variables }) => ({
                profiles: profiles?.join(" "),
                variables: Object.entries(variables ?? {}).map(variableLine).join("\n")
            }))
        },
        helm: {
            upgrade: workflow("helm.upgrade", {
                ...deployment, chart: text, version: text, logins: list,
                values: is.optional(is.either(is.string, is.object))
            }, ({ values }) => typeof values === "string" ? {}
                : { values: checks.encode("helm.upgrade", values) })
        },
        provision: group("provision.", "create add replace upgrade reset restore".split(" "), {
            machines: texts, workers: texts, name: text, packages: text, keyFile: text,
            version: text, user: text, via: text, identityFile: text, sudoPassword: text,
            acceptNewHostKeys: flag, minimal: flag, force: flag, plan: flag, holds: flag,
            backupTarget: is.optional(is.object), backupId: text, mesh: text, yes: flag
        }),
        doctor: workflow("doctor", { nodes: texts, all: flag, bundle: text })
    });
};
