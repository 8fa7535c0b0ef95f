// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Layouts
import Quarterdeck
import Quarterdeck.Models

// The name and health of the current application, and its main actions.
RowLayout {
    id: header

    required property ApplicationActions actions
    required property ApplicationAddresses addresses
    readonly property LiveTable table: header.actions.applications.table
    readonly property var row: header.table.current

    signal closed

    spacing: Theme.sm

    UiButton {
        objectName: "closeDetails"
        ghost: true
        glyph: "left"
        hint: qsTr("All applications (Esc)")
        onClicked: header.closed()
    }
    UiText {
        Layout.maximumWidth: header.width * 0.25
        text: header.row.name ?? ""
        font.pixelSize: Theme.title
        font.weight: Font.DemiBold
        Accessible.role: Accessible.Heading
    }
    StatePill {
        tone: header.table.currentTone
        text: header.row.state ?? ""
    }
    StatePill {
        visible: text !== ""
        tone: Tone.Busy
        text: header.actions.activity
    }
    NoteText {
        Layout.fillWidth: true
        text: Format.oneLine(Array.from([header.table.currentAge, header.row.ns, header.row.kind,
                                         header.actions.app.summary]).filter(Boolean).join(" · "))
    }
    ApplicationButton { offer: header.actions.restart }
    ApplicationButton { offer: header.actions.stop }
    ApplicationButton { offer: header.actions.start; primary: !header.actions.runs }
    ApplicationButton { offer: header.actions.edit }
    ApplicationButton { offer: header.actions.remove }
    UiButton {
        objectName: "application.open"
        visible: !!header.addresses.mainLink && (header.actions.runs || !header.actions.isKube)
        primary: true
        glyph: "M9 3 h4 v4 M13 3 L7.5 8.5 M11 9.5 V13 H3 V5 h3.5"
        text: qsTr("Open")
        hint: header.addresses.mainLink?.name ?? ""
        onClicked: header.addresses.open(header.addresses.mainLink)
    }
}
