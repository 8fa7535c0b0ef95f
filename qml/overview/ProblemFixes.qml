// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// What the buttons of an incident do.
RequestDialog {
    id: fixes

    // [label, rules, target]. A target is a request, or a kind of object to show. The key is the
    // problem's if the kinds agree, or else the entry's fourth element.
    readonly property var table: [
        [qsTr("Restore quorum"), "cluster.quorum site.alone", "member"],
        [qsTr("Manage members"), "cluster.alarm", "member"],
        [qsTr("Manage nodes"), "cluster.voters node.memory node.overloaded node.pressure "
         + "disk.space cluster.twoVoters node.limits", "node"],
        [qsTr("Replace node"), "node.lost", "provision", "replace"],
        [qsTr("Open shell"), "node.engine node.oldEngine node.oldAgent service.range service.port "
         + "dns.unreachable", "shell"],
        [qsTr("Uncordon"), "node.cordoned node.drained", fixes.uncordon],
        [qsTr("Enable network"), "overlay.missing overlay.off", fixes.enableNetwork],
        [qsTr("Diagnose"), "node.silent overlay.unreachable overlay.link service.rules dns.down "
         + "overlay.mtu check.node check.failed controller.failing work.overdue", "doctor"],
        [qsTr("Open network"), "overlay.down overlay.warning overlay.firewall overlay.unencrypted "
         + "overlay.plain mesh.node mesh.link", "overlayNode"],
        [qsTr("Open settings"), "site.checkpoint", "autonomy"],
        [qsTr("Open settings"), "encryption.key encryption.pending", "encryption"],
        [qsTr("Open settings"), "address.down address.pending", "address"],
        [qsTr("Open settings"), "ingress.down ingress.open ingress.stale ingress.route", "ingress"],
        [qsTr("Open settings"), "tls.failed tls.expiring", "tlsCertificate"],
        [qsTr("Open settings"), "logs.export metrics.failed", "monitoring"],
        [qsTr("Manage volumes"), "volume.lost volume.move volume.fenced volume.usage "
         + "volume.down volume.degraded volume.differed volume.full", "volume"],
        [qsTr("Manage volumes"), "volume.survivor", "volume"],
        [qsTr("Open the trash"), "volume.deleted volume.emptied trash.restore trash.failed "
         + "trash.threatened trash.displaced", "trash"],
        [qsTr("Manage backups"), "backup.failed backup.inconsistent backup.missed backup.omitted "
         + "backup.drill backup.none", "backup"],
        [qsTr("Review runs"), "automation.failed automation.missed", "automation"],
        [qsTr("Open settings"), "alert.delivery", "alertReceiver"],
        [qsTr("Review task"), "rollout.halted rollout.timedOut rollout.blocked rollout.rolledBack "
         + "rollout.canary", "task"],
        [qsTr("Accept"), "upgrade.undecided", fixes.acceptEffect],
        [qsTr("Review update"), "update.halted", "updateGroup"],
        [qsTr("Review update"), "update.failed update.rolledBack reboot.blocked reboot.due "
         + "node.version", "nodeUpdate"],
        [qsTr("Review update"), "hosts.halted hosts.waiting", "hostUpdates"],
        [qsTr("Review update"), "feed.unknown feed.available", "releaseFeed"],
        [qsTr("Troubleshoot"), "unit.crashLoop unit.failed", "unit"],
        [qsTr("Troubleshoot"), "unit.local", "nodeUnit"],
        [qsTr("Troubleshoot"), "unit.unscheduled", "placement"],
        [qsTr("Troubleshoot"), "pod.failing pod.unschedulable object.failing workload.stalled "
         + "workload.unavailable service.endpoints", "kube", "pods"],
        [qsTr("Troubleshoot"), "application.unhealthy deployment.failed", "application"],
        [qsTr("Open settings"), "sso.provider", "sso"],
        [qsTr("Manage access"), "certificate.expired certificate.expiring ca.exposed ca.invalid",
         "certificate"]
    ]
    readonly property RequestAction uncordon: RequestAction {
        text: qsTr("Uncordon")
        method: "node.uncordon"
        description: qsTr("The node accepts new workloads again.")
        doneText: qsTr("The node is schedulable")
        initial: row => ({"nodeId": row.key ?? row.object})
    }
    readonly property RequestAction acceptEffect: RequestAction {
        text: qsTr("Accept the effect")
        method: "store.set"
        description: qsTr("It applies after the last decision, once all nodes are upgraded.")
        doneText: qsTr("The effect is accepted")
        initial: row => ({"key": "/_qd/upgrade/accepted/" + row.key})
    }
    readonly property RequestAction enableNetwork: RequestAction {
        text: qsTr("Enable network")
        method: "network.enable"
        description: qsTr("Starts the pod network on all nodes, now and at every boot.")
        doneText: qsTr("The pod network is enabled")
        shortfall: reply => Array.from(reply.warnings ?? []).join(" ")
    }

    readonly property RequestAction enlarge: RequestAction {
        text: qsTr("Enlarge volume")
        method: "volume.replicate"
        description: qsTr("Needs free space on its node. Nothing is lost.")
        doneText: qsTr("The volume has its new size")
        // `undo` keeps a volume that has one copy from getting a second.
        initial: choice => ({"name": choice.object, "undo": choice.action === "enlarge"})
        fields: [{"name": "size", "label": qsTr("Size"), "example": "10Gi", "required": true}]
    }
    readonly property RequestAction renew: RequestAction {
        text: qsTr("Renew certificate")
        method: "certificate.renew"
        description: qsTr("The request counts against the issuer's rate limits.")
        doneText: qsTr("Renewal requested")
        initial: choice => ({"name": choice.object})
    }
    readonly property RequestAction backup: RequestAction {
        text: qsTr("Back up now")
        method: "backup.create"
        description: qsTr("Saves the store, the CA, imported images, releases and the "
                          + "chosen volumes.")
        doneText: qsTr("The backup is complete")
    }

    function choose(row: var, choice: var): void {
        const request = {"enlarge": fixes.enlarge, "enlargeCopies": fixes.enlarge,
                         "renew": fixes.renew, "backup": fixes.backup,
                         "uncordon": fixes.uncordon}[choice.action];
        if (request)
            fixes.begin(request, choice, choice.object ?? "");
        else
            fixes.session.showObject(choice.kind, choice.object ?? "", row.machine);
    }
    // Alerts, and the rules of a newer agent, open their object.
    function entryOf(row: var): var {
        return fixes.table.find(entry => entry[1].split(" ").includes(row.rule))
               ?? [qsTr("Show details"), "", row.kind || "doctor"];
    }
    function apply(row: var): void {
        const [, , target, key] = fixes.entryOf(row);
        if (row.key === "*" && [fixes.uncordon, "provision", "shell"].includes(target))
            fixes.session.showObject("node", "", ""); // the row stands for several nodes
        else if (typeof target !== "string")
            fixes.begin(target, row, row.title);
        else if (target === row.kind)
            fixes.session.showObject(target, row.key, row.node);
        else
            fixes.session.showObject(target, key ?? "", row.machine ?? "");
    }
}
