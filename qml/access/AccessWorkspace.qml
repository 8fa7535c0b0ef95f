// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// The certificates that give nodes and consoles access to the cluster.
Workspace {
    id: workspace

    readonly property AccessTable entries: access.table
    readonly property var current: workspace.entries.current
    readonly property bool mayRevoke: workspace.session.mayAdminister && table.targetKeys.length > 0
                                      && table.targetKeys.every(workspace.isRevocable)
    // `from` is the minimum table width at which the column is shown.
    readonly property var allColumns: [
        {
            "title": qsTr("State"),
            "column": AccessTable.State,
            "width": 120,
            "kind": "state"
        },
        {
            "title": qsTr("Name"),
            "column": AccessTable.Name,
            "width": 0,
            "kind": "text"
        },
        {
            "title": qsTr("Kind"),
            "column": AccessTable.Kind,
            "width": 90,
            "kind": "text"
        },
        {
            "title": qsTr("Role"),
            "column": AccessTable.AccessRole,
            "width": 90,
            "kind": "text"
        },
        {
            "title": qsTr("Expires"),
            "column": AccessTable.Expiry,
            "width": 160,
            "kind": "mono"
        },
        {
            "title": qsTr("Last seen"),
            "column": AccessTable.LastSeen,
            "width": 160,
            "kind": "mono",
            "from": 960
        },
        {
            "title": qsTr("ID"),
            "column": AccessTable.Id,
            "width": 170,
            "kind": "mono",
            "quiet": true
        }
    ]

    function focusFilter(): bool {
        filter.forceActiveFocus();
        return true;
    }
    function reveal(kind: string, key: string, node: string): void {
        tabs.value = kind === "sso" ? "sso" : "certificates";
        workspace.entries.filter = "";
        workspace.entries.currentKey = key;
    }
    function isRevocable(key: string): bool {
        const entry = workspace.current.id === key ? workspace.current
                                                   : workspace.entries.record(key);
        return entry.kind === "console" && entry.state !== "revoked";
    }

    title: qsTr("Access")
    mainTable: filter.visible ? table : null
    commands: [
        Command {
            text: qsTr("Show access changes in the audit log")
            glyph: "audit"
            onTriggered: workspace.session.showObject("audit", "action:access|cluster", "")
        },
        RequestAction {
            id: invite

            function rightsOf(values: var): string {
                return (values.namespaces ? {
                    "viewer": qsTr("Sees the applications and logs there, but no Secrets."),
                    "operator": qsTr("Deploys, changes and deletes applications there, and reads "
                                     + "their Secrets. These namespaces refuse privileged pods."),
                    "admin": qsTr("An admin cannot be confined. Choose viewer or operator.")
                } : {
                    "viewer": qsTr("Sees the whole cluster, except Secrets, and changes nothing."),
                    "operator": qsTr("Runs anything anywhere, and so is root on every node."),
                    "admin": qsTr("Is root on every node, and manages nodes, backups and users.")
                })[values.role] ?? "";
            }

            text: qsTr("Invite user")
            method: "console.invite"
            enabled: workspace.session.mayAdminister
            description: qsTr("You get an invitation to pass on. Choose namespaces to confine the "
                              + "user to them; a new name creates one.")
            doneText: qsTr("The invitation is ready")
            check: values => /^[\s,]+$/.test(values.namespaces) ? qsTr("Enter a namespace.") : ""
            fields: [
                {"name": "name", "label": qsTr("Name"), "required": true},
                {"name": "role", "label": qsTr("Role"), "choices": Array.from(
                    ["viewer", "operator", "admin"], id => ({id, "name": Format.role(id)}))},
                {"name": "namespaces", "label": qsTr("Namespaces (empty: whole cluster)"),
                 "type": "list", "wide": true, "note": values => invite.rightsOf(values),
                 "offer": () => Object.keys(namespaces.rows).map(id => ({id, "name": id}))},
                {"name": "address", "label": qsTr("Node address (empty: as yours)"),
                 "advanced": true}
            ]
            onTriggered: request.begin(invite, {}, "")
        }
    ]

    CollectionModel {
        id: namespaces

        session: workspace.session
        active: request.visible && request.action === invite
        poll: ({"method": "console.namespaces", "list": "items", "key": "name"})
        present: () => ({})
    }
    AccessModel {
        id: access

        session: workspace.session
        active: workspace.visible
    }
    WorkspaceBar {
        id: bar

        width: parent.width
        title: workspace.title
        summary: {
            if (workspace.entries.phase !== LiveTable.Ready)
                return "";
            return workspace.entries.total === 1
                    ? qsTr("1 certificate") : qsTr("%1 certificates").arg(workspace.entries.total);
        }

        TableFilter {
            id: filter

            objectName: "accessFilter"
            visible: tabs.value === "certificates"
            width: 170
            label: qsTr("Filter certificates")
            placeholderText: qsTr("Filter certificates")
            model: workspace.entries
            onDismissed: table.forceActiveFocus()
        }
        UiButton {
            objectName: "revokeButton"
            visible: filter.visible
            anchors.verticalCenter: parent.verticalCenter
            text: qsTr("Revoke")
            danger: true
            enabled: workspace.mayRevoke
            onClicked: confirm.askMany(table.targetKeys)
        }
        Segmented {
            id: tabs

            objectName: "access.pages"
            anchors.verticalCenter: parent.verticalCenter
            label: workspace.title
            value: "certificates"
            choices: [
                {"value": "certificates", "text": qsTr("Certificates")},
                {"value": "users", "text": qsTr("Namespace users")},
                {"value": "sso", "text": qsTr("SSO")},
                {"value": "tokens", "text": qsTr("Tokens")},
                {"value": "ca", "text": qsTr("CA")}
            ]
            onChosen: value => tabs.value = value
        }
        UiButton {
            objectName: "access.invite"
            text: invite.text
            primary: true
            refusal: invite.enabled ? "" : workspace.session.readOnly
                     ? qsTr("This cluster is in read-only mode.")
                     : qsTr("This needs the admin role.")
            onClicked: invite.triggered()
        }
    }
    Rectangle {
        id: warnings

        anchors.top: bar.bottom
        width: parent.width
        height: warnings.visible ? warningText.height + Theme.md * 2 : 0
        visible: access.warnings.length > 0
        color: Theme.toneGround(Tone.Warn)

        UiText {
            id: warningText

            anchors.centerIn: parent
            width: parent.width - Theme.lg * 2
            text: Array.from(access.warnings).join("\n")
            wrapMode: Text.Wrap
            maximumLineCount: 8
        }
    }
    DataTable {
        id: table

        objectName: "accessTable"
        anchors.top: warnings.bottom
        anchors.bottom: parent.bottom
        width: parent.width
        focus: true
        visible: filter.visible && !empty.visible
        model: workspace.entries
        label: qsTr("Certificates")
        columns: workspace.allColumns.filter(column => table.fits(column))
        rowActions: [
            RowAction {
                objectName: "revoke"
                text: qsTr("Revoke…")
                glyph: "trash"
                shortcut: "Del"
                danger: true
                permitted: workspace.session.mayAdminister
                enabled: workspace.mayRevoke
                onTriggered: keys => confirm.askMany(keys)
            },
            RowAction {
                text: qsTr("Show audit records")
                glyph: "audit"
                shortcut: "A"
                bulk: false
                onTriggered: keys => workspace.session.showObject(
                                 "audit", confirm.nameOf(keys[0]), "")
            }
        ]
    }
    CollectionState {
        id: empty

        anchors.fill: table
        opacity: filter.visible ? 1 : 0
        model: workspace.entries
        loadingTitle: qsTr("Loading certificates")
        failedTitle: qsTr("Cannot load certificates")
        emptyTitle: qsTr("No certificates")
        glyph: "key"
        emptyText: qsTr("Nodes and consoles appear here when they connect.")
    }
    PageFrame {
        anchors.fill: table
        visible: !filter.visible
        page: pages

        AccessPages {
            id: pages

            width: parent.width
            session: workspace.session
            dialog: request
            shown: tabs.value
        }
    }
    RequestDialog {
        id: request

        session: workspace.session
        onSucceeded: (method, reply) => method === invite.method && (result.invitation = reply)
    }
    InvitationDialog {
        id: result
    }
    ConfirmDialog {
        id: confirm

        readonly property bool includesOwn: confirm.keys.some(key => workspace.entries.isOwn(key))

        title: confirm.includesOwn ? qsTr("Revoke your own access?") : qsTr("Revoke access?")
        text: (confirm.includesOwn
               ? qsTr("This console loses its connection to the cluster at once. To regain access, "
                      + "you must pair again with a new token.")
               : qsTr("Every node closes the console's connections and refuses new ones. To regain "
                      + "access, it must pair again with a new token."))
              + " " + qsTr("Its tokens, invitations and namespace users end with it.")
        actText: qsTr("Revoke")
        nameOf: key => workspace.entries.labelOf(key)
        onConfirmedMany: keys => keys.forEach(key => access.revoke(key, confirm.nameOf(key)))
    }
}
