// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// One shell for each container. A shell keeps running while another object is selected.
Item {
    id: shells

    required property ObjectDetails details
    readonly property var object: shells.details.object
    readonly property var containers: Array.from(shells.object.containers ?? [])
    property string wantedContainer
    readonly property string container: shells.containers.includes(shells.wantedContainer)
                                        ? shells.wantedContainer : shells.containers[0] ?? ""
    readonly property string current: [shells.object.ns, shells.object.shellPod,
        shells.container].join("/")
    // The terminals, by "namespace/pod/container".
    property var items: ({})
    readonly property string obstacle: {
        if (!shells.details.model.mayChange)
            return qsTr("A shell requires write access and a live connection.");
        return shells.object.shellPod ? "" : qsTr("No pod is running.");
    }

    // The shell that had the keyboard is gone.
    signal focusReleased

    // Focuses the selected container's shell, and starts it first if there is none.
    function open(): void {
        if (!(shells.current in shells.items)) {
            if (shells.obstacle !== "")
                return;
            shells.items = Object.assign({
                [shells.current]: shellComponent.createObject(shells, {
                    "target": shells.current
                })
            }, shells.items);
        }
        shells.items[shells.current].forceActiveFocus();
    }
    function close(target: string): void {
        const rest = Object.assign({}, shells.items);
        if (rest[target]?.activeFocus)
            shells.focusReleased();
        rest[target]?.destroy();
        delete rest[target];
        shells.items = rest;
    }

    FormChoice {
        id: choice

        x: Theme.lg
        width: parent.width - Theme.lg * 2
        visible: Boolean(shells.object.shellPod)
        label: qsTr("Container")
        showsLabel: false
        setsValue: false
        choices: shells.containers.map(name => ({
            "id": name,
            "name": qsTr("%1 in %2").arg(name).arg(shells.object.shellPod)
        }))
        value: shells.container
        onChosen: value => {
            shells.wantedContainer = value;
            shells.open();
        }
    }
    Component {
        id: shellComponent

        ProcessTerminal {
            id: shell

            property string target
            readonly property bool selected: shell.target === shells.current
            readonly property bool abandoned: shell.ended && !shell.selected

            anchors.fill: parent
            anchors.topMargin: choice.height + Theme.sm
            visible: shell.selected
            terminalName: "podTerminal"
            running: process.running
            outcome: process.outcome
            onStartWanted: (command, columns, rows) => process.start(
                               shells.details.model, shell.target, command, columns, rows)
            onResized: (columns, rows) => process.resize(columns, rows)
            onInput: bytes => process.write(bytes)
            onCloseWanted: shells.close(shell.target)
            onAbandonedChanged: shells.close(shell.target)
            // The keys that were meant for it must not become actions on the object.
            onSelectedChanged: {
                if (!shell.selected && shell.activeFocus)
                    keySink.forceActiveFocus();
            }

            PodProcess {
                id: process

                onOutput: bytes => shell.write(bytes)
            }
        }
    }
    StateView {
        id: keySink

        anchors.fill: parent
        visible: !(shells.current in shells.items)
        glyph: "command"
        showsClusterState: false
        title: shells.obstacle === "" ? qsTr("No shell is open") : qsTr("Cannot open a shell")
        text: shells.obstacle
        actionText: shells.obstacle === "" ? qsTr("Open a shell") : ""
        onAction: shells.open()
        Keys.onPressed: event => event.accepted = event.text !== "" && event.key !== Qt.Key_Tab
                                 && event.key !== Qt.Key_Escape
    }
}
