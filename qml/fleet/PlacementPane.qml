// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// Why a unit is where it is: which node is the best one for it now, which are able, which refuse it
// and by which rule.
DetailPane {
    id: pane

    required property ConsoleSession session
    readonly property UnitPlacement placement: pane.session.fleet.placement
    readonly property bool known: pane.placement.phase === UnitPlacement.Known
    readonly property string reasonLabel: pane.placement.scheduled ? qsTr("Placed because")
                                                                   : qsTr("Status")

    title: pane.placement.unit
    subtitle: qsTr("Placement")

    Column {
        id: words

        x: Theme.lg
        y: pane.headHeight
        width: parent.width - Theme.lg * 2
        spacing: Theme.md

        Row {
            spacing: Theme.sm

            UiButton {
                objectName: "placementUnit"
                glyph: "units"
                text: qsTr("Open unit")
                hint: qsTr("Show the state and log of the unit")
                onClicked: pane.session.showObject("unit", pane.placement.unit, "")
            }
            UiButton {
                objectName: "placementRollout"
                visible: pane.known && pane.session.units.isEverywhere(pane.placement.unit)
                enabled: pane.session.mayOperate && pane.session.link === ConsoleSession.Live
                glyph: "edit"
                text: qsTr("Edit")
                hint: qsTr("Edit the unit file, then roll it out")
                onClicked: pane.session.showObject("unitFile", pane.placement.unit, "")
            }
            UiButton {
                objectName: "placementAgain"
                glyph: "refresh"
                text: qsTr("Refresh")
                hint: qsTr("Evaluate the placement again")
                onClicked: pane.placement.ask()
            }
        }
        FieldGrid {
            width: parent.width
            visible: pane.known
            fields: [
                {
                    "label": pane.reasonLabel,
                    "value": pane.placement.decided
                },
                {
                    "label": pane.placement.decided === "" ? pane.reasonLabel
                                                           : qsTr("If placed now"),
                    "value": pane.placement.verdict
                }
            ]
        }
        SectionTitle {
            width: parent.width
            visible: pane.known
            text: qsTr("Nodes")
            note: pane.placement.counts
        }
    }
    UiList {
        id: list

        objectName: "placementNodes"
        anchors.top: words.bottom
        anchors.topMargin: Theme.xs
        anchors.bottom: parent.bottom
        width: parent.width
        activeFocusOnTab: true
        visible: pane.known
        model: pane.placement.machines
        Accessible.name: qsTr("Nodes")
        Keys.onUpPressed: list.flick(0, 600)
        Keys.onDownPressed: list.flick(0, -600)

        delegate: RemarkRow {
            width: list.width
        }
    }
    StateView {
        anchors.fill: list
        visible: !pane.known
        kind: pane.placement.phase === UnitPlacement.Failed ? "error" : "loading"
        title: kind === "error" ? qsTr("Cannot explain the placement")
                                : qsTr("Evaluating the placement")
        text: pane.placement.trouble
    }
}
