// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Layouts
import Quarterdeck
import Quarterdeck.Models

// What has happened to an application, over its charts and its log, with the ways back.
GridLayout {
    id: timeline

    required property ApplicationActions actions
    required property ObjectDetails workload
    required property var services
    readonly property alias model: history
    readonly property var info: history.info
    readonly property var points: timeline.info.items ?? []
    // By its ID, so that a new point does not move the selection.
    property var chosenId
    readonly property int index: Math.max(0, points.findIndex(one => one.id === timeline.chosenId))
    readonly property var point: timeline.points[timeline.index] ?? {"ways": [], "timeMs": 0}

    function toneOf(point: var): int {
        if (point.isFailure)
            return point.kind === "crash" ? Tone.Bad : Tone.Warn;
        const tones = {"deployment": Tone.Busy, "displaced": Tone.Neutral, "removal": Tone.Neutral};
        return tones[point.kind] ?? Tone.Good;
    }
    function choose(index: int): void {
        timeline.chosenId = (timeline.points[index] ?? timeline.point).id;
        list.positionViewAtIndex(timeline.index, ListView.Contain);
    }

    columns: 3
    columnSpacing: Theme.xl
    rowSpacing: Theme.sm
    Keys.onUpPressed: timeline.choose(timeline.index - 1)
    Keys.onDownPressed: timeline.choose(timeline.index + 1)

    ApplicationDetails {
        id: history

        session: timeline.actions.session
        active: timeline.visible
        operation: "timeline"
        key: timeline.actions.key
    }
    ApplicationUsage {
        id: usage

        session: timeline.actions.session
        active: timeline.visible && timeline.services.length > 0
        services: timeline.services
    }
    ApplicationButton { offer: timeline.actions.revisions; visible: true }
    UsageRange { Layout.columnSpan: 2; Layout.alignment: Qt.AlignRight; model: usage }
    UiList {
        id: list

        Layout.rowSpan: 3
        Layout.preferredWidth: Math.min(520, timeline.width * 0.42)
        Layout.fillHeight: true
        activeFocusOnTab: true
        Accessible.name: qsTr("Timeline")
        model: timeline.points.length
        delegate: Rectangle {
            id: row

            required property int index
            readonly property var point: timeline.points[row.index] ?? ({})

            width: list.width
            height: content.height
            color: row.index === timeline.index ? Theme.selected : "transparent"

            TapHandler { onTapped: timeline.choose(row.index) }
            NoteText {
                x: Theme.sm
                height: row.height
                visible: row.point.timeMs > 0
                text: Qt.formatDateTime(new Date(row.point.timeMs ?? 0), "HH:mm\n" + qsTr("d MMM"))
            }
            ApplicationRow {
                id: content

                x: 64
                width: row.width - x - Theme.md
                Accessible.selected: row.index === timeline.index
                tone: timeline.toneOf(row.point)
                title: row.point.title ?? ""
                notes: [ApplicationWords.plain(row.point.detail ?? "")]

                UiButton {
                    objectName: "application.rollBack." + row.point.id
                    visible: row.point.kind === "deployment"
                    text: qsTr("Compare…")
                    ghost: true
                    onClicked: timeline.actions.deployer().rollBackTo(
                                   timeline.actions.app.historyKey,
                                   timeline.actions.source || "deployment", row.point.revision)
                }
            }
        }
    }
    Repeater {
        model: ["cpu", "memory"]

        UsageChart {
            id: chart

            required property string modelData

            Layout.fillWidth: true
            Layout.preferredHeight: 116
            resource: modelData
            model: usage
            withCapacity: false
            stale: Theme.stale
            events: timeline.points.map(
                one => ({"time": one.timeMs, "tone": timeline.toneOf(one), "message": one.title}))

            Rectangle {
                x: chart.xOf(chart.indexOf(timeline.point.timeMs))
                y: 30
                width: 2
                height: chart.height - y - 20
                visible: chart.indexOf(timeline.point.timeMs) >= 0
                color: Theme.accent
            }
            TapHandler {
                onTapped: tap => {
                    const gaps = timeline.points.map(
                        one => Math.abs(chart.xOf(chart.indexOf(one.timeMs)) - tap.position.x));
                    timeline.choose(gaps.indexOf(Math.min(...gaps)));
                }
            }
        }
    }
    ApplicationPanel {
        Layout.columnSpan: 2
        Layout.fillWidth: true
        title: timeline.point.title ?? (timeline.info.items ? qsTr("Timeline") : qsTr("Loading…"))
        note: Format.moment(timeline.point.timeMs)
        count: timeline.point.ways.length
        emptyText: qsTr("This point has no other version or saved data. Pick an earlier one.")
        delegate: ApplicationRow {
            id: choice

            required property int index
            readonly property var way: timeline.point.ways[choice.index] ?? ({})
            readonly property var source: timeline.points.find(one => one.id === choice.way.point)

            title: ({"version": qsTr("Only the version"), "data": qsTr("Only the data"),
                     "both": qsTr("The version and its data")})[choice.way.what] ?? ""
            notes: [way.what !== "data" && qsTr("Revision %1").arg(timeline.point.revision),
                    way.what === "version" ? qsTr("Keeps the current data")
                        : qsTr("Loses the writes since %1").arg(Format.moment(source?.timeMs))]

            UiButton {
                objectName: "application.revert." + choice.way.what
                text: qsTr("Go back…")
                refusal: timeline.actions.refusal
                onClicked: timeline.actions.dialogs().goBack(choice.way.what, choice.way.point)
            }
        }
    }
    PodLogPane {
        Layout.columnSpan: 2
        Layout.fillWidth: true
        Layout.fillHeight: true
        details: timeline.workload
        subject: timeline.actions.key
        services: timeline.services
        // A revision's lines come after it; the cause of anything else comes before.
        untilMs: timeline.point.kind !== "deployment" ? timeline.point.timeMs
                 : timeline.points[timeline.index - 1]?.timeMs ?? 1e14
        marks: timeline.points.reduce(
                   (all, one) => Object.assign(all, {[one.timeMs]: one.title}), {})
    }
}
