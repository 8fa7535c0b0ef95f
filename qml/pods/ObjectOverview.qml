// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// What is wrong with the selected object, its rollout, its facts, its relatives and its events.
DetailBody {
    id: overview

    required property ObjectDetails details
    readonly property var object: overview.details.object
    readonly property var diagnosis: overview.details.diagnosis
    readonly property var rollout: overview.details.rollout
    readonly property int tone: overview.diagnosis.tone ?? Tone.Neutral

    signal logsWanted

    least: parts.height + Theme.lg

    Column {
        id: parts

        x: Theme.lg
        width: overview.width - Theme.lg * 2
        spacing: Theme.md

        FailureSummary {
            width: parent.width
            visible: overview.diagnosis.title !== undefined
            tone: overview.tone
            title: overview.diagnosis.title ?? ""
            text: overview.diagnosis.text ?? ""
            lines: overview.details.lastLines.split("\n").filter(line => line !== "")
            onOpenLog: overview.logsWanted()
        }
        Column {
            width: parent.width
            visible: overview.rollout.text !== undefined

            SectionTitle {
                width: parent.width
                text: overview.rollout.revision > 0
                      ? qsTr("Rollout of revision %1").arg(overview.rollout.revision)
                      : qsTr("Progress")
                note: overview.rollout.text ?? ""
            }
            ProgressLine {
                width: parent.width
                done: overview.rollout.done ?? 0
                all: overview.rollout.all ?? 0
                tone: overview.details.model.table.currentTone
            }
        }
        FieldGrid {
            width: parent.width
            labelWidth: overview.details.model.section === "kinds" ? 140 : 92
            fields: overview.details.fields
        }
        Loader {
            width: parent.width
            active: overview.object.kind === "Pod" && overview.details.model.context === ""
                    && overview.details.model.session.link !== ConsoleSession.Offline
            visible: active
            sourceComponent: UsageCharts {
                session: overview.details.model.session
                kind: "pod"
                name: `${overview.object.ns}/${overview.object.name}`
            }
        }
        SectionTitle {
            width: parent.width
            visible: overview.details.entries.length > 0
            text: qsTr("Data")
        }
        FieldGrid {
            width: parent.width
            visible: overview.details.entries.length > 0
            labelWidth: 160
            fields: overview.details.entries
        }
        Column {
            width: parent.width
            visible: overview.details.related.length > 0

            SectionTitle {
                width: parent.width
                text: qsTr("Related")
                note: overview.details.relatedNote
            }
            Repeater {
                model: overview.details.related

                LinkRow {
                    required property var modelData

                    width: parts.width
                    text: modelData.name
                    note: modelData.note
                    tone: modelData.tone
                    onClicked: overview.details.model.show(modelData.key)
                }
            }
        }
        Column {
            width: parent.width
            spacing: Theme.sm

            SectionTitle {
                width: parent.width
                text: qsTr("Events")
                note: overview.details.eventsLive && overview.details.events.length === 0
                      ? qsTr("none") : ""
            }
            NoticeStrip {
                width: parent.width
                lines: [overview.details.eventsError]
            }
            Repeater {
                model: overview.details.events

                Item {
                    id: entry

                    required property var modelData

                    width: parts.width
                    height: message.y + message.height

                    StateMark {
                        x: Theme.xs
                        y: Theme.xs
                        tone: entry.modelData.warning ? Tone.Warn : Tone.Neutral
                    }
                    UiText {
                        x: message.x
                        text: entry.modelData.reason
                              + (entry.modelData.count > 1 ? ` ×${entry.modelData.count}` : "")
                    }
                    NoteText {
                        anchors.right: parent.right
                        anchors.rightMargin: Theme.xs
                        text: Format.moment(entry.modelData.timeMs)
                    }
                    NoteText {
                        id: message

                        x: 22
                        y: 18
                        width: parent.width - x
                        text: entry.modelData.message
                        wrapMode: Text.Wrap
                        maximumLineCount: 4
                    }
                }
            }
        }
    }
}
