// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Layouts
import Quarterdeck
import Quarterdeck.Models

// The library's extensions with their state, beside the log of the enabled ones.
FocusScope {
    id: pane

    required property ScriptConsole script
    required property ExtensionStatus status
    readonly property ScriptExtensions extensions: pane.script.extensions
    readonly property var library: pane.script.library.entries
    readonly property alias lines: lines
    // An enabled extension stays listed when its file is gone, so that it can be disabled.
    readonly property var keys: Array.from(new Set(
        pane.library.filter(entry => entry.extension).map(entry => entry.key)
            .concat(pane.status.items.map(item => item.key))))

    signal locationWanted(string file, int line)

    function describe(key: string, item: var): string {
        if (!item)
            return pane.library.find(entry => entry.key === key)?.summary ?? "";
        if (item.runningAction !== "")
            return qsTr("Running \"%1\"").arg(item.runningAction);
        return pane.status.problemOf(item)
            || qsTr("Actions: %1. Alert rules: %2. Views: %3.").arg(item.actions.length)
                .arg(item.rules.length).arg(item.views.length);
    }

    UiList {
        id: list

        width: lines.visible ? Math.round(parent.width * 0.6) : parent.width
        height: parent.height
        model: pane.keys.length
        Accessible.name: qsTr("Extensions")

        delegate: Item {
            id: row

            required property int index
            readonly property string key: pane.keys[row.index] ?? ""
            readonly property var item: pane.status.find(row.key)

            width: list.width
            height: Math.max(52, texts.implicitHeight + Theme.md)

            RowLayout {
                anchors.fill: parent
                anchors.leftMargin: Theme.lg
                anchors.rightMargin: Theme.lg
                spacing: Theme.sm

                Column {
                    id: texts

                    Layout.fillWidth: true
                    spacing: 2

                    UiText {
                        width: parent.width
                        text: row.key
                        font.weight: Font.Medium
                    }
                    UiText {
                        width: parent.width
                        text: pane.describe(row.key, row.item)
                        color: row.item && pane.status.problemOf(row.item) ? Theme.bad
                                                                           : Theme.textMuted
                        font.pixelSize: Theme.small
                        wrapMode: Text.Wrap
                        maximumLineCount: 3
                    }
                }
                StatePill {
                    visible: row.item !== null
                    tone: row.item ? pane.status.toneOf(row.item) : Tone.Neutral
                    text: row.item ? pane.status.labelOf(row.item) : ""
                }
                UiButton {
                    ghost: true
                    visible: Boolean(row.item?.runningAction)
                    glyph: "stop"
                    hint: qsTr("Stop the action of %1").arg(row.key)
                    onClicked: pane.extensions.stopAction(row.key)
                }
                UiButton {
                    ghost: true
                    visible: row.item !== null
                    glyph: "refresh"
                    hint: qsTr("Restart %1").arg(row.key)
                    onClicked: pane.extensions.restart(row.key)
                }
                UiButton {
                    objectName: "toggle:" + row.key
                    text: row.item ? qsTr("Disable") : qsTr("Enable")
                    Accessible.name: row.item ? qsTr("Disable %1").arg(row.key)
                                              : qsTr("Enable %1").arg(row.key)
                    onClicked: pane.extensions.setEnabled(row.key, row.item === null)
                }
            }
            Divider {
                anchors.bottom: parent.bottom
            }
        }
    }
    Rectangle {
        x: list.width
        width: 1
        height: parent.height
        color: Theme.line
    }
    OutputList {
        id: lines

        anchors.left: list.right
        anchors.right: parent.right
        height: parent.height
        visible: pane.extensions.count > 0
        output: pane.extensions
        Accessible.name: qsTr("Extension log")
        onLocationWanted: (file, line) => pane.locationWanted(file, line)
    }
}
