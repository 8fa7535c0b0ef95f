// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// The certificates that give nodes and consoles access to the cluster.
Workspace {
    id: workspace

    readonly property AccessTable entries: access.table
    readonly property var current: workspace.entries.current
    readonly property bool mayRevoke: workspace.session.mayAdminister
                                      && workspace.current.kind === "console"
                                      && workspace.current.state !== "revoked"
    // `from` is the minimum table width at which the column is shown.
    readonly property var allColumns: [
        {
            "title": "State",
            "column": AccessTable.State,
            "width": 120,
            "kind": "state"
        },
        {
            "title": "Name",
            "column": AccessTable.Name,
            "width": 0,
            "kind": "text"
        },
        {
            "title": "Kind",
            "column": AccessTable.Kind,
            "width": 90,
            "kind": "text"
        },
        {
            "title": "Role",
            "column": AccessTable.AccessRole,
            "width": 90,
            "kind": "text"
        },
        {
            "title": "Expires",
            "column": AccessTable.Expiry,
            "width": 160,
            "kind": "mono"
        },
        {
            "title": "Last seen",
            "column": AccessTable.LastSeen,
            "width": 160,
            "kind": "mono"
        },
        {
            "title": "ID",
            "column": AccessTable.Id,
            "width": 170,
            "kind": "mono",
            "quiet": true,
            "from": 960
        }
    ]

    function focusFilter(): bool {
        filter.forceActiveFocus();
        return true;
    }
    function askToRevoke(): void {
        if (!workspace.mayRevoke)
            return;
        confirm.entryId = workspace.current.id;
        confirm.ask(workspace.current.name);
    }

    title: "Access"
    keyHelp: [
        {
            "keys": "↑ ↓",
            "what": "Select a certificate"
        },
        {
            "keys": "Del",
            "what": "Revoke the selected console"
        }
    ]
    Keys.onDeletePressed: workspace.askToRevoke()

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
            return workspace.entries.total + (workspace.entries.total === 1 ? " certificate"
                                                                            : " certificates");
        }

        TableFilter {
            id: filter

            objectName: "accessFilter"
            width: 260
            label: "Filter certificates"
            placeholderText: "Filter certificates"
            model: workspace.entries
            onDismissed: table.forceActiveFocus()
        }
        UiButton {
            objectName: "revokeButton"
            anchors.verticalCenter: parent.verticalCenter
            text: "Revoke"
            danger: true
            enabled: workspace.mayRevoke
            onClicked: workspace.askToRevoke()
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
        visible: !empty.visible
        model: workspace.entries
        label: "Certificates"
        columns: workspace.allColumns.filter(column => table.fits(column))
    }
    CollectionState {
        id: empty

        anchors.fill: table
        model: workspace.entries
        noun: "certificates"
        glyph: "key"
        emptyText: "Nodes and consoles appear here when they connect."
    }
    ConfirmDialog {
        id: confirm

        property string entryId

        title: "Revoke access?"
        text: "Every node closes this console's connections and refuses new ones. To regain "
              + "access, it must pair again with a new token."
        actText: "Revoke"
        onConfirmed: name => access.revoke(confirm.entryId, name)
    }
}
