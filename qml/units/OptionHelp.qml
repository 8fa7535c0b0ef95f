// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// What the option at the cursor is for. option: {name, section, text, ignored}
Rectangle {
    id: help

    required property var option
    readonly property string name: help.option.name ?? ""
    readonly property string words: {
        if (help.name === "")
            return qsTr("Press Ctrl+Space for completions");
        return help.option.text || qsTr("Unknown option in [%1].").arg(help.option.section);
    }

    height: 30
    color: Theme.surface

    Divider {}
    UiText {
        id: title

        x: Theme.lg
        height: parent.height
        text: help.name === "" ? "" : help.name + "="
        mono: true
        font.weight: Font.DemiBold
        Accessible.ignored: true
    }
    UiText {
        objectName: "optionHelp"
        anchors.left: title.right
        anchors.leftMargin: help.name === "" ? 0 : Theme.md
        anchors.right: note.left
        anchors.rightMargin: Theme.md
        height: parent.height
        text: help.words
        color: help.name !== "" && !help.option.text ? Theme.warn : Theme.textMuted
        font.pixelSize: Theme.small
        Accessible.name: help.name === "" ? text : help.name + ": " + text
    }
    UiText {
        id: note

        anchors.right: parent.right
        anchors.rightMargin: Theme.lg
        height: parent.height
        text: help.option.ignored ? qsTr("ignored by the built-in unit engine") : ""
        color: Theme.warn
        font.pixelSize: Theme.small
    }
}
