// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// Chooses one of the kinds that the cluster serves.
FormDialog {
    id: dialog

    required property PodsModel model
    readonly property var rows: Array.from(kinds.rows)
    // The row that the arrow keys chose. It stays current while discovery adds others.
    property string markedId
    readonly property int current: Math.max(0, dialog.rows.findIndex(
                                                row => row.id === dialog.markedId))

    function begin(): void {
        search.text = dialog.markedId = "";
        dialog.open();
        search.forceActiveFocus();
    }
    function move(by: int): void {
        dialog.markedId = dialog.rows[dialog.current + by]?.id ?? dialog.markedId;
        list.positionViewAtIndex(dialog.current, ListView.Contain);
    }
    function choose(kindId: string): void {
        kinds.choose(kindId);
        dialog.close();
    }

    title: qsTr("Choose a kind")
    actText: qsTr("Show")
    allowed: dialog.rows.length > 0
    errorText: kinds.failures.length === 0 ? "" : qsTr("This list may be incomplete. %1")
                                                  .arg(Array.from(kinds.failures).join("\n"))
    onSubmitted: dialog.choose(dialog.rows[dialog.current].id)
    fields: [
        KindList {
            id: kinds

            model: dialog.model
            active: dialog.visible
            query: search.text
        },
        UiField {
            id: search

            width: dialog.availableWidth
            label: qsTr("Search kinds")
            placeholderText: qsTr("Kind, short name or API group")
            onTextEdited: dialog.markedId = ""
            onAccepted: dialog.submit()
            Keys.onDownPressed: dialog.move(1)
            Keys.onUpPressed: dialog.move(-1)
        },
        UiList {
            id: list

            width: dialog.availableWidth
            height: Theme.rowHeight * 10
            model: dialog.rows
            Accessible.name: qsTr("All kinds")
            delegate: LinkRow {
                id: entry

                required property var modelData
                required property int index

                width: list.width - Theme.md
                text: entry.modelData.name
                note: Format.oneLine(entry.modelData.apiVersion)
                tone: Tone.Neutral
                checked: entry.index === dialog.current
                focusPolicy: Qt.NoFocus
                Accessible.selected: entry.checked
                onClicked: dialog.choose(entry.modelData.id)
            }

            NoteText {
                anchors.centerIn: parent
                visible: list.count === 0
                text: kinds.loading ? qsTr("Loading…") : qsTr("No matches")
            }
        }
    ]
}
