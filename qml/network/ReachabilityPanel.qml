// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import Quarterdeck
import Quarterdeck.Models

// The last reachability test: a row for each sender, a column for each receiver, and the causes.
Panel {
    id: panel

    required property NetworkModel model
    readonly property var names: Array.from(panel.model.testedNodes)
    readonly property int cellWidth: 124

    title: qsTr("Reachability")
    note: panel.model.testing ? qsTr("Testing…") : panel.model.testSummary

    Column {
        width: parent.width
        spacing: Theme.sm

        UiText {
            width: parent.width
            visible: panel.names.length === 0
            text: panel.model.testError
                  || qsTr("Run the test to send a probe between each pair of nodes.")
            color: panel.model.testError ? Theme.bad : Theme.textMuted
            wrapMode: Text.Wrap
        }
        UiList {
            id: matrix

            objectName: "reachability"
            width: parent.width
            height: (Math.min(10, panel.names.length) + 1) * Theme.rowHeight
            visible: panel.names.length > 0
            opacity: panel.model.testing ? 0.55 : 1
            contentWidth: (panel.names.length + 1) * panel.cellWidth
            flickableDirection: Flickable.AutoFlickIfNeeded
            headerPositioning: ListView.OverlayHeader
            model: panel.model.testRows
            Accessible.role: Accessible.Table
            Accessible.name: qsTr("Round-trip times")

            ScrollBar.horizontal: UiScrollBar {}

            header: Rectangle {
                z: 2
                width: matrix.contentWidth
                height: Theme.rowHeight
                color: Theme.surface

                Row {
                    Repeater {
                        model: [qsTr("From ↓  To →")].concat(panel.names)

                        FormLabel {
                            required property string modelData

                            width: panel.cellWidth
                            height: Theme.rowHeight
                            rightPadding: Theme.sm
                            text: Format.oneLine(modelData)
                        }
                    }
                }
            }
            delegate: Row {
                id: row

                required property var modelData

                height: Theme.rowHeight

                UiText {
                    width: panel.cellWidth
                    height: Theme.rowHeight
                    rightPadding: Theme.sm
                    text: Format.oneLine(row.modelData.from)
                    Accessible.ignored: true
                }
                Repeater {
                    model: row.modelData.cells

                    Item {
                        id: cell

                        required property var modelData

                        width: panel.cellWidth
                        height: Theme.rowHeight

                        StatePill {
                            anchors.verticalCenter: parent.verticalCenter
                            visible: text !== ""
                            tone: cell.modelData.tone
                            text: cell.modelData.text
                            Accessible.name: qsTr("%1 to %2: %3").arg(row.modelData.from)
                                             .arg(cell.modelData.to).arg(text)
                        }
                    }
                }
            }
        }
        ErrorText {
            text: Array.from(panel.model.testFailures).join("\n")
            font.pixelSize: Theme.small
            lineHeight: 1.3
        }
    }
}
