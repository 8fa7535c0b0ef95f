// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// The cards of the most urgent incidents. One at a time shows its choices.
Column {
    id: list

    required property ConsoleSession session
    // "NAMESPACE/NAME". Set either this or `rows`.
    property string application
    property var rows: Array.from(list.health.incidents)
        .filter(row => Array.from(row.applications ?? []).includes(list.application))
    readonly property int count: list.rows.length
    readonly property int maxCards: 2
    property bool showsAll: false
    property string chosenId
    readonly property int chosen: Math.max(0, list.rows.findIndex(row => row.id === list.chosenId))
    readonly property HealthSummary health: HealthSummary {
        session: list.session
        active: list.application !== ""
    }

    function focusCard(index: int): void {
        if (index >= list.maxCards && index < list.count)
            list.showsAll = true;
        if (list.count > 0)
            cards.itemAt(index)?.forceActiveFocus(Qt.TabFocusReason);
    }

    visible: list.count > 0
    spacing: Theme.sm
    Accessible.role: Accessible.Grouping
    Accessible.name: qsTr("Needs attention")

    ProblemFixes {
        id: remedies

        // A request can outlast its incident, and so this list's visibility.
        parent: list.parent
        session: list.session
    }
    // The model is a number, so that a change of text keeps the cards and the focus. The first card
    // always exists, because creating it would slow the frame in which an incident begins.
    Repeater {
        id: cards

        model: Math.max(1, list.showsAll ? list.count : Math.min(list.count, list.maxCards))

        IncidentCard {
            required property int index

            width: list.width
            row: list.rows[index] ?? {"tone": Tone.Neutral, "title": ""}
            fixes: remedies
            expanded: index === list.chosen
            onExpansionWanted: list.chosenId = row.id
            Keys.onUpPressed: list.focusCard(index - 1)
            Keys.onDownPressed: list.focusCard(index + 1)
        }
    }
    Row {
        visible: list.count > list.maxCards
        spacing: Theme.md

        UiButton {
            id: more

            objectName: "incidents.more"
            text: list.showsAll ? qsTr("Show fewer")
                                : qsTr("Show %1 more").arg(list.count - list.maxCards)
            onClicked: list.showsAll = !list.showsAll
        }
        NoteText {
            width: list.width - more.width - Theme.md
            height: more.height
            visible: !list.showsAll
            text: Format.oneLine(list.rows.slice(list.maxCards, list.maxCards + 5)
                                     .map(row => row.title).join(" · "))
        }
    }
}
