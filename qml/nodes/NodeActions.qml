// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// The actions on nodes, with their confirmations. Keys are machine IDs.
Item {
    id: actions

    required property ConsoleSession session
    // Without a table, the row actions are disabled and only the functions are of use.
    property DataTable table
    readonly property NodesModel nodes: actions.session.nodes
    readonly property bool live: actions.session.link === ConsoleSession.Live
    readonly property bool mayOperate: actions.live && actions.session.mayOperate
    // The values of Node::Cordon among the targets. `current` changes with the current row's data.
    readonly property var cordons: actions.nodes.current
        ? Array.from(actions.table?.targetKeys ?? []).map(key => actions.nodes.record(key).cordon)
        : []
    readonly property bool mayAdminister: actions.live && actions.session.mayAdminister
    readonly property var current: actions.nodes.current
    readonly property bool isWorker: actions.current.worker === true
    // On an external etcd, nodes do not change their role.
    readonly property bool mayChangeRole: actions.mayAdminister
                                          && !actions.session.raft.usesExternalEtcd
    readonly property bool isVoter: ["Leader", "Follower", "Candidate"]
        .includes(actions.current.role)

    readonly property list<RowAction> all: [
        RowAction {
            objectName: "cordon"
            text: qsTr("Cordon")
            glyph: "lock"
            shortcut: "C"
            permitted: actions.session.mayOperate
            enabled: actions.mayOperate && actions.cordons.includes("None")
            onTriggered: keys => actions.act("cordon", keys)
        },
        RowAction {
            objectName: "uncordon"
            text: qsTr("Uncordon")
            glyph: "unlock"
            shortcut: "U"
            permitted: actions.session.mayOperate
            enabled: actions.mayOperate && actions.cordons.some(cordon => cordon !== "None")
            onTriggered: keys => actions.act("uncordon", keys)
        },
        RowAction {
            objectName: "drain"
            text: qsTr("Drain…")
            shortcut: "D"
            permitted: actions.session.mayOperate
            enabled: actions.mayOperate
                     && actions.cordons.some(cordon => cordon === "None" || cordon === "Cordoned")
            onTriggered: keys => actions.drain(keys)
        },
        RowAction {
            objectName: "shell"
            text: qsTr("Open shell")
            glyph: "terminal"
            shortcut: "S"
            bulk: false
            onTriggered: keys => actions.session.showObject("shell", "", keys[0])
        },
        RowAction {
            objectName: "logs"
            text: qsTr("Show logs")
            glyph: "journal"
            shortcut: "L"
            bulk: false
            onTriggered: keys => actions.show("journal", keys[0])
        },
        RowAction {
            objectName: "events"
            text: qsTr("Show events")
            glyph: "clock"
            shortcut: "E"
            bulk: false
            onTriggered: keys => actions.show("events", keys[0])
        },
        RowAction {
            objectName: "reboot"
            text: qsTr("Reboot…")
            shortcut: "Shift+R"
            danger: true
            permitted: actions.session.mayAdminister
            enabled: actions.live && actions.session.mayAdminister
            onTriggered: keys => rebootDialog.askMany(keys)
        },
        RowAction {
            objectName: "promote"
            text: qsTr("Promote to voter…")
            bulk: false
            permitted: actions.session.mayAdminister
            enabled: actions.mayChangeRole && actions.isWorker
            onTriggered: keys => promoteDialog.askMany([keys[0]])
        },
        RowAction {
            objectName: "demote"
            text: qsTr("Demote to worker…")
            bulk: false
            danger: true
            permitted: actions.session.mayAdminister
            enabled: actions.mayChangeRole && actions.isVoter && actions.nodes.voterCount > 1
            onTriggered: keys => demoteDialog.askMany([keys[0]])
        },
        RowAction {
            objectName: "removeWorker"
            text: qsTr("Remove worker…")
            danger: true
            permitted: actions.session.mayAdminister
            enabled: actions.mayAdminister && actions.isWorker
            // Voters are removed in the Raft workspace, which shows the resulting quorum.
            onTriggered: keys => removeDialog.askMany(
                Array.from(keys).filter(key => actions.nodes.record(key).worker))
        },
        OverSsh { objectName: "upgrade"; text: qsTr("Upgrade…") },
        OverSsh { objectName: "replace"; text: qsTr("Replace…"); bulk: false },
        OverSsh { objectName: "reset"; text: qsTr("Reset…"); danger: true }
    ]

    component OverSsh: RowAction {
        permitted: actions.session.mayAdminister
        enabled: actions.mayAdminister
        onTriggered: keys => actions.session.showObject("provision", objectName, keys.join(" "))
    }

    // Cordoning a node that is being drained would end its drain, so such nodes are skipped.
    function act(verb: string, keys: var): void {
        for (const key of keys) {
            const isSchedulable = actions.nodes.record(key).cordon === "None";
            if (isSchedulable === (verb === "cordon"))
                actions.session.actOnNode(verb, key, actions.nodes.nameOfNode(key));
        }
    }
    function drain(keys: var): void {
        if (keys.length === 1)
            planDialog.begin("drain", keys[0]);
        else
            drainDialog.askMany(keys);
    }
    function reboot(keys: var): void {
        rebootDialog.askMany(keys);
    }
    function show(kind: string, key: string): void {
        actions.session.showObject(kind, "", actions.nodes.nameOfNode(key));
    }

    NodesController {
        id: controller

        session: actions.session
        active: actions.visible
    }
    PlanDialog {
        id: planDialog

        session: actions.session
    }
    ConfirmDialog {
        id: drainDialog

        title: qsTr("Drain these nodes?")
        text: qsTr("Units and pods move to other nodes, and these nodes stay cordoned. A node is "
                   + "not drained if a site would stay down, or a pod without a controller would "
                   + "be lost; drain it on its own to accept that.")
        actText: qsTr("Drain")
        nameOf: key => actions.nodes.nameOfNode(key)
        onConfirmedMany: keys => actions.session.drainNodes(keys)
    }
    ConfirmDialog {
        id: promoteDialog

        title: qsTr("Promote this worker to a voter?")
        text: qsTr("It receives the CA's key and a copy of the store. Its workloads keep running. "
                   + "The number of voters becomes %1.").arg(actions.nodes.voterCount + 1)
        actText: qsTr("Promote")
        nameOf: key => actions.nodes.nameOfNode(key)
        onConfirmedMany: keys => actions.session.promote(keys[0], promoteDialog.subject)
    }
    ConfirmDialog {
        id: demoteDialog

        title: qsTr("Demote this voter to a worker?")
        text: qsTr("It deletes its log and the CA's key. Its workloads keep running. The number of "
                   + "voters becomes %1. The key may survive on its disk, so replace the CA "
                   + "afterwards.").arg(actions.nodes.voterCount - 1)
        actText: qsTr("Demote")
        nameOf: key => actions.nodes.nameOfNode(key)
        onConfirmedMany: keys => controller.demote(keys[0])
    }
    SitesAtRisk {
        id: sites

        session: actions.session
        nodeIds: removeDialog.visible ? removeDialog.keys : []
    }
    VolumesAtRisk {
        id: atRisk

        session: actions.session
        active: removeDialog.visible
        nodeNames: removeDialog.keys.map(key => actions.nodes.nameOfNode(key))
    }
    ConfirmDialog {
        id: removeDialog

        title: qsTr("Remove this worker?")
        manyTitle: qsTr("Remove these workers?")
        text: sites.warning + atRisk.warning
              + qsTr("Pods without a controller and emptyDir data on the node are lost.") + " "
              + qsTr("A removed worker stops its workloads, and its certificate is revoked.")
        actText: qsTr("Remove")
        nameOf: key => actions.nodes.nameOfNode(key)
        onConfirmedMany: keys => keys.forEach(
            key => actions.session.removeNode(key, actions.nodes.nameOfNode(key)))
    }
    RebootDialog {
        id: rebootDialog

        session: actions.session
        nameOf: key => actions.nodes.nameOfNode(key)
        onConfirmedMany: keys => keys.forEach(key => controller.reboot(key))
    }
}
