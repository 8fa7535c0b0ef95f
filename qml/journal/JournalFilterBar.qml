// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// What is wanted of the journals: text, units, how bad, when; and below, whose they are.
Item {
    id: bar

    required property JournalModel log
    readonly property JournalFilter filter: bar.log.filter
    readonly property var troubles: bar.filter.troubles
    readonly property var nodes: bar.log.sources
    readonly property real gap: Theme.sm
    readonly property bool narrow: bar.width < 900

    signal dismissed

    function focusPattern(): void {
        pattern.input.forceActiveFocus();
        pattern.input.selectAll();
    }
    function nodeIds(): var {
        return bar.nodes.map(source => source.id);
    }

    implicitHeight: fields.height + chips.height + Theme.sm * 3

    Flow {
        id: fields

        x: Theme.lg
        y: Theme.sm
        width: parent.width - Theme.lg * 2
        spacing: bar.gap

        FilterField {
            id: pattern

            objectName: "journalPattern"
            width: bar.narrow ? (fields.width - bar.gap) / 2 : fields.width * 0.28
            label: qsTr("Text or regular expression")
            placeholderText: qsTr("such as %1").arg("timeout|refused")
            text: bar.filter.pattern
            trouble: bar.troubles.pattern ?? ""
            onEdited: bar.filter.pattern = pattern.text
            onAccepted: bar.filter.apply()
            onDismissed: bar.dismissed()
        }
        FilterField {
            id: units

            objectName: "journalUnits"
            width: bar.narrow ? (fields.width - bar.gap) / 2 : fields.width * 0.22
            label: qsTr("Units, programs or fields")
            placeholderText: qsTr("web-* or _PID=1")
            text: bar.filter.units
            trouble: bar.troubles.units ?? ""
            onEdited: bar.filter.units = units.text
            onAccepted: bar.filter.apply()
            onDismissed: bar.dismissed()
        }
        FilterField {
            id: since

            objectName: "journalSince"
            width: bar.narrow ? (fields.width - bar.gap * 2 - priorities.width) / 2
                              : fields.width * 0.13
            label: qsTr("Since")
            placeholderText: qsTr("such as %1").arg("-1h")
            text: bar.filter.since
            trouble: bar.troubles.since ?? ""
            onEdited: bar.filter.since = since.text
            onAccepted: bar.filter.apply()
            onDismissed: bar.dismissed()
        }
        FilterField {
            id: until

            objectName: "journalUntil"
            width: since.width
            label: qsTr("Until")
            placeholderText: qsTr("such as %1").arg("19:30")
            text: bar.filter.until
            trouble: bar.troubles.until ?? ""
            onEdited: bar.filter.until = until.text
            onAccepted: bar.filter.apply()
            onDismissed: bar.dismissed()
        }
        Column {
            spacing: 2

            FormLabel {
                text: priorities.label
            }
            Segmented {
                id: priorities

                objectName: "journalPriority"
                height: Theme.controlHeight
                label: qsTr("Minimum priority")
                value: bar.filter.priority.toString()
                choices: [
                    {
                        "value": "7",
                        "text": qsTr("All")
                    },
                    {
                        "value": "5",
                        "text": qsTr("Notice")
                    },
                    {
                        "value": "4",
                        "text": qsTr("Warning")
                    },
                    {
                        "value": "3",
                        "text": qsTr("Error")
                    }
                ]
                onChosen: value => bar.filter.priority = Number(value)
            }
        }
    }
    Flow {
        id: chips

        anchors.top: fields.bottom
        anchors.topMargin: Theme.sm
        x: Theme.lg
        width: parent.width - Theme.lg * 2
        spacing: 6

        Repeater {
            model: bar.nodes

            SourceChip {
                required property var modelData

                source: modelData
                onPicked: more => bar.filter.chooseNode(modelData.id, more, bar.nodeIds())
            }
        }
        Repeater {
            model: bar.filter.matches

            MatchChip {
                required property string modelData

                text: modelData
                onClicked: bar.filter.removeMatch(modelData)
            }
        }
        UiButton {
            height: 24
            visible: !bar.filter.empty
            ghost: true
            text: qsTr("Clear")
            hint: qsTr("Clear the filter")
            onClicked: bar.filter.clear()
        }
    }
    Divider {
        anchors.bottom: parent.bottom
    }
}
