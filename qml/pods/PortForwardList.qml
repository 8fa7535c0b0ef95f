// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Items
import Quarterdeck.Models

// The forwarded ports, and those that were open when the console was last closed. Without any, it
// takes no space.
Column {
    id: list

    required property PortForwards forwards
    readonly property PodsModel model: list.forwards.model
    property string settingsKey
    // "LOCAL_PORT REMOTE_PORT KEY" each
    property var saved: []
    readonly property var running: Array.from(list.forwards.rows)
    readonly property var stopped: list.saved.map(entry => entry.split(" "))
        .filter(([port]) => !list.running.some(row => row.localPort === Number(port)))
        .map(([localPort, remotePort, key]) => ({
            "key": key, "remotePort": Number(remotePort), "localPort": Number(localPort),
            "text": `127.0.0.1:${localPort} → ${key}:${remotePort}`,
            "state": qsTr("stopped"), "tone": Tone.Neutral, "stopped": true
        }))

    function load(): void {
        list.settingsKey = "forwards/" + encodeURIComponent(
            list.model.context ? list.model.server : list.model.session.profile);
        list.saved = Preferences.value(list.settingsKey, "").split(",").filter(Boolean);
    }
    function save(rows: var): void {
        list.saved = rows.map(row => `${row.localPort} ${row.remotePort} ${row.key}`);
        Preferences.setValue(list.settingsKey, list.saved.join(","));
    }
    function start(row: var): void {
        const error = list.forwards.start(row.key, row.remotePort, row.localPort);
        if (error)
            list.model.failed(qsTr("Cannot forward port %1").arg(row.localPort), error);
    }
    function remove(localPort: int): void {
        const others = list.running.concat(list.stopped).filter(row => row.localPort !== localPort);
        list.forwards.stop(localPort);
        list.save(others);
    }

    Component.onCompleted: list.load()

    Connections {
        target: list.model

        function onConnectionChanged(): void {
            list.load();
        }
    }
    Connections {
        target: list.forwards

        function onStarted(): void {
            list.save(list.running.concat(list.stopped));
        }
    }
    Repeater {
        model: list.running.concat(list.stopped)

        Rectangle {
            id: row

            required property var modelData

            width: list.width
            height: Theme.controlHeight + Theme.sm
            color: Theme.surface

            Divider {}
            StateMark {
                x: Theme.lg
                anchors.verticalCenter: parent.verticalCenter
                tone: row.modelData.tone
            }
            UiText {
                id: route

                x: Theme.lg + 20
                width: Math.min(implicitWidth, row.width / 2)
                height: parent.height
                text: row.modelData.text
                mono: true
            }
            UiText {
                anchors.left: route.right
                anchors.right: tools.left
                anchors.margins: Theme.md
                height: parent.height
                text: Format.oneLine(row.modelData.state)
                color: Theme.textMuted
            }
            Row {
                id: tools

                anchors.right: parent.right
                anchors.rightMargin: Theme.sm
                anchors.verticalCenter: parent.verticalCenter
                spacing: Theme.sm

                UiButton {
                    objectName: "resumeForward"
                    visible: row.modelData.stopped === true
                    enabled: list.model.mayChange
                    text: qsTr("Start forwarding")
                    onClicked: list.start(row.modelData)
                }
                UiButton {
                    visible: !row.modelData.stopped
                    text: qsTr("Copy address")
                    onClicked: PlainText.copy(`127.0.0.1:${row.modelData.localPort}`)
                }
                UiButton {
                    objectName: "removeForward"
                    text: row.modelData.stopped ? qsTr("Remove") : qsTr("Stop forwarding")
                    onClicked: list.remove(row.modelData.localPort)
                }
            }
        }
    }
}
