// SPDX-License-Identifier: GPL-3.0-or-later
// The handles of volumes, backups and the trash. See handles.js.
const dataHandles = function (cluster, checks, tools) {
    "use strict";

    const is = checks.types;
    const { action, method, longMethod, kind, nothing } = tools;
    const api = cluster.api;
    const byName = { name: "name" };
    const byId = { id: "id" };
    const lastLine = lines => lines[lines.length - 1];
    const nameOf = volume => volume.claim || volume.name;

    /** What a volume waits for. Throws if it cannot go on. */
    function progressOf(volume, verb) {
        if (["Blocked", "Unavailable"].includes(volume.state))
            tools.fail("conflict", `Cannot ${verb} ${nameOf(volume)}: ${volume.message} ` +
                "(the cluster keeps trying)");
        return `it is ${volume.state} (${volume.message})`;
    }

    function followMove(start, { node }) {
        return function () {
            const now = cluster.volume(start.name);
            if (now.nodeName !== start.nodeName && (!node || now.nodeName === node))
                return now;
            if (now.state === "Ready")
                tools.fail("conflict", `The move was cancelled; the volume is on ${now.nodeName}`);
            return progressOf(now, "move");
        };
    }

    function followConversion({ name }, { undo }) {
        return function () {
            const now = cluster.volume(name);
            if (now.replication === (undo ? "" : "current"))
                return now;
            return undo && now.replication === "pending" ? now.message : progressOf(now, "convert");
        };
    }

    const volumes = kind({
        one: "volume", many: "volumes", keys: ["name", "claim"],
        rows: () => api.volume.list().items,
        actions: {
            move: longMethod("volume.move", byName,
                of => nameOf(of) + " has not moved", followMove),
            replicate: longMethod("volume.replicate", byName,
                of => nameOf(of) + " was not converted", followConversion),
            cancel: method("volume.cancel", byName, nothing),
            prune: method("volume.prune", byName, reply => reply.items ?? []),
            acceptLoss: method("volume.acceptLoss", byName, nothing),
            restore: method("backup.restore", byName, lastLine),
            backups: action(of => cluster.backups().filter(each => each.volumes.includes(of.claim)))
        }
    });

    const backups = kind({
        one: "backup", many: "backups", keys: ["id"], rows: () => api.backup.list().items,
        actions: {
            verify: method("backup.verify", byId, (lines, row) => backupIn(lines) ?? row),
            restore: method("backup.restore", byId, lastLine),
            restoreNamespace: method("backup.restoreNamespace", byId, lastLine),
            files: method("backup.files", byId, lines => lines.flatMap(line => line.file ?? [])),
            remove: method("backup.delete", byId, nothing)
        }
    });

    function backupIn(lines) {
        const row = lastLine(lines)?.backup;
        return row && backups.handleOf(row);
    }

    const trash = kind({
        one: "trashEntry", many: "trash", label: "entry of the trash", keys: ["id", "name"],
        rows: () => api.trash.list().items,
        actions: {
            restore: method("trash.restore", { name: "id" }),
            remove: action((entry, options) => void api.trash.empty({ ...options, name: entry.id }),
                { options: is.options({ yes: is.optional(is.boolean) }) })
        }
    });

    return {
        ...volumes.calls, ...backups.calls, ...trash.calls,
        ...checks.guard({
            createBackup: () =>
                backupIn(api.backup.create()) ?? tools.placeholder("backup", ["verify"]),
            backupStatus: () => api.backup.status()
        }, "cluster.", { createBackup: {}, backupStatus: {} })
    };
};
