// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Items

// A field of an entry: name, value to be copied, and a button that filters by it.
Item {
    id: field

    required property var modelData
    readonly property string name: field.modelData.name
    readonly property string value: field.modelData.value
    // journalctl has no match over several lines.
    readonly property bool fits: field.value.length <= 200 && !field.value.includes("\n")

    signal wanted

    height: body.y + body.implicitHeight + Theme.sm

    UiText {
        x: Theme.lg
        y: 2
        width: parent.width - x - button.width - Theme.sm
        height: 18
        text: field.name
        mono: true
        color: Theme.textMuted
        Accessible.ignored: true
    }
    SelectableText {
        id: body

        x: Theme.lg
        y: 20
        width: parent.width - x - Theme.lg
        text: PlainText.visible(field.value)
        Accessible.role: Accessible.StaticText
        Accessible.name: field.name + ": " + field.value
    }
    UiButton {
        id: button

        anchors.right: parent.right
        anchors.rightMargin: Theme.md
        height: 20
        visible: field.fits
        ghost: true
        glyph: "search"
        hint: qsTr("Show only entries with this %1").arg(field.name)
        onClicked: field.wanted()
    }
}
