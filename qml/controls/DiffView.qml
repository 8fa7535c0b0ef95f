// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// Lines that go and lines that come.
// rows: {kind ("same", "removed", "added", "gap"), before, after, text}
FocusScope {
    id: view

    required property var rows
    required property string label
    property string emptyText: qsTr("No differences")
    readonly property var signs: ({
            "removed": "−",
            "added": "+",
            "same": " ",
            "gap": "⋯"
        })
    readonly property var words: ({
            "removed": "removed: ",
            "added": "added: ",
            "same": "",
            "gap": ""
        })

    function ground(kind: string): color {
        if (kind === "removed")
            return Theme.badGround;
        return kind === "added" ? Theme.greenGround : "transparent";
    }

    Rectangle {
        anchors.fill: parent
        color: Theme.sunken
    }
    UiList {
        id: list

        anchors.fill: parent
        focus: true
        activeFocusOnTab: true
        model: view.rows
        Accessible.name: view.label

        delegate: Rectangle {
            id: row

            required property var modelData
            readonly property string kind: row.modelData.kind
            readonly property string words: {
                if (row.kind !== "gap")
                    return row.modelData.text;
                const count = row.modelData.before;
                return count === 1 ? qsTr("1 unchanged line")
                                   : qsTr("%1 unchanged lines").arg(count);
            }

            width: list.width
            height: Math.max(20, text.implicitHeight)
            color: view.ground(row.kind)
            Accessible.role: Accessible.ListItem
            Accessible.name: view.words[row.kind] + row.words

            UiText {
                width: 40
                height: 20
                horizontalAlignment: Text.AlignRight
                mono: true
                color: Theme.textMuted
                text: row.kind === "gap" ? "" : row.modelData.after || row.modelData.before || ""
                Accessible.ignored: true
            }
            UiText {
                x: 50
                height: 20
                mono: true
                text: view.signs[row.kind]
                Accessible.ignored: true
            }
            UiText {
                id: text

                x: 68
                width: row.width - x - Theme.md
                mono: true
                wrapMode: Text.WrapAnywhere
                color: row.kind === "gap" ? Theme.textMuted : Theme.text
                text: row.words
                Accessible.ignored: true
            }
        }
    }
    UiText {
        anchors.centerIn: parent
        visible: view.rows.length === 0
        text: view.emptyText
        color: Theme.textMuted
    }
}
