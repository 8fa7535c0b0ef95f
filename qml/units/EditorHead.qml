// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// Of a unit that is written: its name, and of a node's unit whether its drop-in or its whole file.
FocusScope {
    id: head

    required property ConsoleSession session
    readonly property UnitDraft draft: head.session.draft

    signal named

    height: Theme.barHeight

    UiText {
        id: nameLabel

        x: Theme.lg
        anchors.verticalCenter: parent.verticalCenter
        text: qsTr("Name")
        color: Theme.textMuted
        Accessible.ignored: true
    }
    UiField {
        id: nameField

        objectName: "editorName"
        focus: true
        anchors.left: nameLabel.right
        anchors.leftMargin: Theme.md
        anchors.verticalCenter: parent.verticalCenter
        width: Math.min(parts.visible ? 300 : 440, head.width - x - Theme.lg)
        readOnly: head.draft.existing
        label: qsTr("Unit name")
        placeholderText: "NAME.service"
        mono: true
        text: head.draft.name
        onTextEdited: head.draft.name = text
        onAccepted: head.named()
    }
    Segmented {
        id: parts

        objectName: "editorParts"
        anchors.left: nameField.right
        anchors.leftMargin: Theme.md
        anchors.verticalCenter: parent.verticalCenter
        visible: head.draft.ofNode && head.draft.existing
        enabled: !head.draft.dirty // nothing that was written is lost
        opacity: enabled ? 1 : 0.55
        label: qsTr("Edit")
        value: head.draft.full ? "full" : "dropin"
        choices: [
            {
                "value": "dropin",
                "text": qsTr("Drop-in")
            },
            {
                "value": "full",
                "text": qsTr("Full file")
            }
        ]
        onChosen: value => head.draft.openOnNode(head.session.engine.nodeId, head.draft.name,
                                                 value === "full")
    }
    NoteText {
        anchors.left: parts.right
        anchors.leftMargin: Theme.md
        anchors.right: parent.right
        anchors.rightMargin: Theme.lg
        anchors.verticalCenter: parent.verticalCenter
        visible: parts.visible && width > 80
        text: head.draft.path
        elide: Text.ElideMiddle
    }
}
