// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// Pulls and imports with their progress, and failed ones with their cause.
Rectangle {
    id: transfers

    required property ImagesModel model
    readonly property var entries: transfers.model.transfers

    implicitHeight: list.count === 0 ? 0 : list.contentHeight + Theme.xs * 2
    visible: list.count > 0
    color: Theme.surface

    UiList {
        id: list

        anchors.fill: parent
        anchors.topMargin: Theme.xs
        anchors.bottomMargin: Theme.xs
        // A count, so that a progress report does not recreate the row under the pointer.
        model: transfers.entries.length
        Accessible.name: qsTr("Transfers")

        delegate: Item {
            id: row

            required property int index
            readonly property var entry: transfers.entries[row.index] ?? ({})
            readonly property int tone: row.entry.tone ?? Tone.Neutral
            readonly property bool measured: !row.entry.finished && row.entry.totalBytes > 0
            readonly property string amount: {
                if (row.measured)
                    return qsTr("%1 of %2").arg(Format.bytes(row.entry.doneBytes))
                                           .arg(Format.bytes(row.entry.totalBytes));
                return !row.entry.finished && row.entry.doneBytes > 0
                        ? Format.bytes(row.entry.doneBytes) : "";
            }

            width: list.width
            height: message.y + Math.max(16, message.height) + 6
            Accessible.role: Accessible.ListItem
            Accessible.name: name.text + ", " + message.text + (row.amount ? ", " + row.amount : "")

            StateMark {
                x: Theme.lg
                y: 9
                tone: row.tone
            }
            UiText {
                id: name

                x: Theme.lg + 20
                y: Theme.xs
                width: (row.entry.finished ? button.x : progress.x) - x - Theme.lg
                height: 20
                text: Format.oneLine(row.entry.title ?? "")
                Accessible.ignored: true
            }
            UiText {
                id: message

                x: name.x
                y: 24
                width: name.width
                text: row.entry.message ?? ""
                color: row.entry.finished ? Theme.tone(row.tone) : Theme.textMuted
                font.pixelSize: Theme.small
                wrapMode: Text.Wrap
                maximumLineCount: 4
                Accessible.ignored: true
            }
            ProgressLine {
                id: progress

                x: button.x - width - Theme.lg
                y: Theme.md
                width: 200
                visible: row.measured
                // In thousandths, because a number of bytes can exceed an int.
                all: 1000
                done: row.measured
                      ? Math.min(1000, 1000 * row.entry.doneBytes / row.entry.totalBytes) : 0
                tone: row.tone
            }
            NoteText {
                x: progress.x
                y: message.y
                width: progress.width
                text: row.amount
                horizontalAlignment: Text.AlignRight
                Accessible.ignored: true
            }
            UiButton {
                id: button

                objectName: "dismissTransfer"
                anchors.right: parent.right
                anchors.rightMargin: Theme.lg
                y: 7
                visible: row.entry.id > 0
                ghost: true
                glyph: "close"
                hint: row.entry.finished ? qsTr("Dismiss") : qsTr("Cancel the transfer")
                onClicked: transfers.model.dismiss(row.entry.id)
            }
        }
    }
    Divider {
        anchors.bottom: parent.bottom
    }
}
