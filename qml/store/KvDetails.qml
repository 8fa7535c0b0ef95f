// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import Quarterdeck
import Quarterdeck.Items
import Quarterdeck.Models

// One version of the current v3 key.
DetailPane {
    id: details

    required property KvBrowser browser
    readonly property var entry: details.browser.detail

    title: details.browser.table.currentKey
    stateText: details.browser.revision > 0
               ? qsTr("At revision %1").arg(String(details.browser.revision)) : ""
    tone: Tone.Warn

    Column {
        id: head

        x: Theme.lg
        y: details.headHeight
        width: parent.width - Theme.lg * 2
        spacing: Theme.md

        Row {
            spacing: Theme.sm

            UiButton {
                objectName: "kvOlder"
                glyph: "clock"
                text: qsTr("Previous version")
                enabled: details.entry.version > 1
                onClicked: details.browser.revision = details.entry.modRevision - 1
            }
            UiButton {
                objectName: "kvCurrent"
                text: qsTr("Current version")
                enabled: details.browser.revision > 0
                onClicked: details.browser.revision = 0
            }
        }
        FieldGrid {
            width: parent.width
            labelWidth: 132
            fields: [
                { "label": qsTr("Error"), "value": details.entry.error ?? "" },
                { "label": qsTr("Created at revision"),
                  "value": String(details.entry.createRevision ?? "") },
                { "label": qsTr("Modified at revision"),
                  "value": String(details.entry.modRevision ?? "") },
                { "label": qsTr("Version"), "value": String(details.entry.version ?? "") },
                { "label": qsTr("Size"),
                  "value": details.entry.isCut
                           ? qsTr("%1; only the beginning is shown").arg(details.entry.size)
                           : details.entry.size ?? "" },
                { "label": qsTr("Lease"), "value": details.entry.lease ?? "", "mono": true },
                { "label": qsTr("TTL (seconds)"), "value": String(details.entry.ttl ?? "") }
            ]
        }
    }
    Rectangle {
        anchors.top: head.bottom
        anchors.bottom: parent.bottom
        anchors.left: parent.left
        anchors.right: parent.right
        anchors.margins: Theme.lg
        visible: details.entry.text !== undefined
        color: "transparent"
        radius: Theme.radius
        border.color: Theme.line

        UiFlickable {
            id: flick

            anchors.fill: parent
            anchors.margins: 1
            contentWidth: details.entry.isText ? width : Math.max(width, value.implicitWidth)
            contentHeight: value.implicitHeight

            ScrollBar.horizontal: UiScrollBar {}

            SelectableText {
                id: value

                objectName: "kvValue"
                width: flick.contentWidth
                padding: Theme.md
                activeFocusOnTab: true
                wrapMode: details.entry.isText ? TextEdit.WrapAtWordBoundaryOrAnywhere
                                               : TextEdit.NoWrap
                text: PlainText.visible(details.entry.text ?? "")
                Accessible.role: Accessible.EditableText
                Accessible.readOnly: true
                Accessible.name: qsTr("Value")
            }
        }
    }
}
