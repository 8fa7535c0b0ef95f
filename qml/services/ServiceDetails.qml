// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// A registration: what it says of its service, and when it came and went.
DetailPane {
    id: details

    required property var service
    readonly property var changes: details.service.changes ?? []
    readonly property double secondsLeft: details.service.left ?? -1

    title: details.service.name ?? ""
    stateText: details.service.state ?? ""
    tone: details.service.tone ?? Tone.Neutral

    UiFlickable {
        id: flick

        anchors.fill: parent
        anchors.topMargin: details.headHeight
        contentHeight: column.height + Theme.lg

        Column {
            id: column

            x: Theme.lg
            width: flick.width - Theme.lg * 2
            spacing: Theme.md

            FieldGrid {
                width: parent.width
                fields: [
                    {
                        "label": qsTr("Key"),
                        "value": details.service.key ?? "",
                        "mono": true
                    },
                    {
                        "label": qsTr("Time left"),
                        "value": details.secondsLeft < 0
                                 ? "" : qsTr("%1 s").arg(Math.ceil(details.secondsLeft))
                    },
                    {
                        "label": qsTr("Unchanged for"),
                        "value": Format.span(details.service.since ?? 0)
                    }
                ]
            }
            SideValue {
                width: parent.width
                height: 150
                title: qsTr("Record")
                text: details.service.record ?? ""
            }
            SectionTitle {
                width: parent.width
                text: qsTr("History")
                note: details.changes.length === 0 ? qsTr("No changes while connected") : ""
            }
            Column {
                width: parent.width

                Repeater {
                    model: details.changes.length

                    Item {
                        id: change

                        required property int index
                        readonly property var what: details.changes[change.index] ?? ({})

                        width: column.width
                        height: 26
                        Accessible.role: Accessible.ListItem
                        Accessible.name: how.text + ", " + when.text

                        StateMark {
                            x: Theme.xs
                            anchors.verticalCenter: parent.verticalCenter
                            tone: change.what.up ? Tone.Good : Tone.Bad
                        }
                        UiText {
                            id: how

                            x: 22
                            height: parent.height
                            text: qsTr("%1 after %2").arg(change.what.how ?? "")
                                    .arg(Format.span(change.what.lasted ?? 0))
                            Accessible.ignored: true
                        }
                        NoteText {
                            id: when

                            anchors.right: parent.right
                            height: parent.height
                            text: qsTr("%1 ago").arg(Format.span(change.what.ago ?? 0))
                            Accessible.ignored: true
                        }
                    }
                }
            }
        }
    }
}
