// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// A card that is no machine: all its units, where they are, and how they fare.
DetailPane {
    id: details

    required property FleetBoard board
    readonly property int most: 500
    // Again with each batch, and only while it is seen.
    readonly property string key: details.visible ? details.board.currentKey : ""
    readonly property var card: {
        const place = details.board.batch >= 0 ? details.board.placeOf(details.key) : -1;
        return details.board.cardAt(place, details.most);
    }
    readonly property var units: details.card.units ?? []

    property bool mayRollOut: false

    signal unitWanted(string name)
    signal rolloutWanted(string name)

    title: details.card.title ?? ""
    subtitle: details.card.subtitle ?? ""
    stateText: details.card.state ?? ""
    tone: details.card.tone ?? 0

    UiButton {
        id: rollout

        objectName: "cardRollout"
        x: Theme.lg
        y: details.headHeight
        height: visible ? implicitHeight : 0
        visible: details.card.kind === FleetBoard.Template
        enabled: details.mayRollOut
        glyph: "refresh"
        text: qsTr("Roll out")
        hint: qsTr("Update the instances to the current version of the template")
        onClicked: details.rolloutWanted(details.key)
    }
    SectionTitle {
        id: heading

        x: Theme.lg
        anchors.top: rollout.bottom
        anchors.topMargin: rollout.visible ? Theme.sm : 0
        width: parent.width - Theme.lg * 2
        text: qsTr("Units")
        note: {
            const all = details.units.length + (details.card.more ?? 0);
            const total = Format.grouped(all);
            return all > details.most ? qsTr("%1 of %2").arg(details.most).arg(total) : total;
        }
    }
    UiList {
        id: list

        anchors.top: heading.bottom
        anchors.topMargin: Theme.xs
        anchors.bottom: parent.bottom
        x: Theme.lg - Theme.xs
        width: parent.width - x
        model: details.units
        Accessible.name: qsTr("Units")

        delegate: LinkRow {
            required property var modelData

            width: list.width - list.x // beside the scroll bar
            text: modelData.name
            note: modelData.place + ", " + modelData.state
            tone: modelData.tone
            onClicked: details.unitWanted(modelData.name)
        }
    }
}
