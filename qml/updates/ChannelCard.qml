// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// An update channel and the version that it offers.
Panel {
    id: card

    required property UpdateActions actions
    required property var channel
    // The channel that it promotes to, or null.
    required property var next

    height: 100
    title: Format.oneLine(card.channel.name ?? "").slice(0, 20)
    note: card.next ? "→ " + Format.oneLine(card.next.name) : ""
    tools: [
        UiButton {
            anchors.verticalCenter: parent.verticalCenter
            visible: !card.channel.builtIn
            ghost: true
            glyph: "trash"
            hint: qsTr("Remove channel %1").arg(card.title)
            enabled: card.actions.model.mayAdminister
            onClicked: card.actions.confirmCall("channel.remove", { "name": card.channel.name }, {
                "title": qsTr("Remove this channel?"),
                "text": qsTr("A group of the same name that follows it is removed too, with its "
                             + "policy. Its releases stay."),
                "subject": card.channel.name, "actText": qsTr("Remove"), "danger": true,
                "done": qsTr("Removed %1").arg(card.channel.name)
            })
        },
        UiButton {
            anchors.verticalCenter: parent.verticalCenter
            ghost: true
            glyph: "edit"
            hint: qsTr("Edit channel %1").arg(card.title)
            enabled: card.actions.model.mayAdminister
            onClicked: card.actions.editChannel(card.channel)
        }
    ]

    UiText {
        width: parent.width - (promote.visible ? promote.width : 0)
        height: Theme.controlHeight
        text: Format.oneLine(card.channel.version || qsTr("No release"))
        color: card.channel.version ? Theme.text : Theme.textMuted
        font.pixelSize: text.length > 16 ? Theme.small : Theme.title
        font.weight: Font.DemiBold
    }
    UiButton {
        id: promote

        objectName: "promote-" + card.channel.name
        anchors.right: parent.right
        visible: !!card.channel.version && !!card.next && card.next.version !== card.channel.version
        text: qsTr("Promote to %1").arg(Format.oneLine(card.channel.next ?? "").slice(0, 12))
        enabled: card.actions.model.mayAdminister
        onClicked: card.actions.promote(card.channel)
    }
    NoteText {
        anchors.bottom: parent.bottom
        width: parent.width
        visible: !!card.channel.version
        text: Format.moment(card.channel.updated) + (card.channel.previousVersion
            ? Format.oneLine(qsTr(", previously %1").arg(card.channel.previousVersion)) : "")
    }
}
