// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// One shell for each container. A shell keeps running while another container is selected.
Item {
    id: shells

    required property ContainersModel model
    readonly property var container: shells.model.table.current
    readonly property string currentId: shells.model.table.currentKey
    // The ContainerShell items, by container ID.
    property var items: ({})
    readonly property string obstacle: {
        if (shells.model.session.readOnly)
            return qsTr("Shells are not available in read-only mode.");
        if (!shells.model.session.mayOperate)
            return qsTr("A shell requires the operator role.");
        if (!shells.model.mayChange || shells.container.stale)
            return qsTr("The container's node is unreachable.");
        return shells.container.state === "Running" ? "" : qsTr("The container is not running.");
    }

    // The shell that had the keyboard is gone.
    signal focusReleased

    // Focuses the selected container's shell, and starts it first if there is none.
    function open(): void {
        const id = shells.currentId;
        if (!(id in shells.items)) {
            if (shells.obstacle !== "")
                return;
            const item = shellComponent.createObject(shells, {
                "containerId": id,
                "nodeId": shells.container.node
            });
            shells.items = Object.assign({
                [id]: item
            }, shells.items);
        }
        shells.items[id].forceActiveFocus();
    }
    function close(id: string): void {
        const rest = Object.assign({}, shells.items);
        if (rest[id]?.activeFocus)
            shells.focusReleased();
        rest[id]?.destroy();
        delete rest[id];
        shells.items = rest;
    }

    Component {
        id: shellComponent

        ContainerShell {
            id: shell

            readonly property bool selected: shell.containerId === shells.currentId
            readonly property bool abandoned: shell.ended && !shell.selected

            anchors.fill: parent
            visible: shell.selected
            session: shells.model.session
            onCloseWanted: shells.close(shell.containerId)
            onAbandonedChanged: shells.close(shell.containerId)
        }
    }
    StateView {
        anchors.fill: parent
        visible: !(shells.currentId in shells.items)
        glyph: "command"
        showsClusterState: false
        title: shells.obstacle === "" ? qsTr("No shell is open") : qsTr("Cannot open a shell")
        text: shells.obstacle || qsTr("The shell uses the console's connection and needs no SSH.")
        actionText: shells.obstacle === "" ? qsTr("Open a shell") : ""
        onAction: shells.open()
    }
}
