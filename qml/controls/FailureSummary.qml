// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Items
import Quarterdeck.Models

// Why a unit, pod or container failed: exit status, restarts and the end of its log. The owner sets
// the width.
Rectangle {
    id: summary

    property string title: qsTr("Failed")
    // One or two sentences on the cause. Optional.
    property string text
    property int tone: Tone.Bad
    // A negative number or an empty string hides the figure.
    property int exitCode: -1
    property string signalName
    property string result
    property int restarts: -1
    // The last log lines, as strings.
    property var lines: []
    // Shown in place of the lines while there are none, such as "Loading the log…".
    property string linesState
    property int maxLines: 6
    readonly property var shownLines: Array.from(summary.lines ?? []).slice(-summary.maxLines)
    readonly property var allFigures: [
        [qsTr("Exit code"), summary.exitCode < 0 ? "" : String(summary.exitCode)],
        [qsTr("Signal"), summary.signalName],
        [qsTr("Result"), summary.result],
        [qsTr("Restarts"), summary.restarts < 0 ? "" : String(summary.restarts)]
    ]
    readonly property var figures: summary.allFigures.filter(figure => figure[1] !== "")

    signal openLog

    function copy(): void {
        const figures = summary.figures.map(figure => figure.join(": "));
        const heading = summary.text === "" ? summary.title : summary.title + "\n" + summary.text;
        PlainText.copy(heading + "\n" + figures.concat(summary.shownLines).join("\n"));
    }

    objectName: "failureSummary"
    implicitHeight: content.height + Theme.md * 2
    radius: Theme.radius
    color: Theme.toneGround(summary.tone)
    Accessible.role: Accessible.Grouping
    Accessible.name: summary.title

    Column {
        id: content

        x: Theme.md
        y: Theme.md
        width: parent.width - Theme.md * 2
        spacing: Theme.sm

        Item {
            width: parent.width
            height: Math.max(heading.height, tools.height)

            StateMark {
                anchors.verticalCenter: parent.verticalCenter
                tone: summary.tone
            }
            UiText {
                id: heading

                anchors.verticalCenter: parent.verticalCenter
                x: 18
                width: tools.x - x - Theme.sm
                text: summary.title
                color: Theme.tone(summary.tone)
                font.weight: Font.DemiBold
                wrapMode: Text.Wrap
                maximumLineCount: 3
            }
            Row {
                id: tools

                anchors.right: parent.right
                spacing: Theme.xs

                UiButton {
                    objectName: "copyFailure"
                    ghost: true
                    glyph: "copy"
                    hint: qsTr("Copy summary")
                    onClicked: summary.copy()
                }
                UiButton {
                    objectName: "openFailureLog"
                    text: qsTr("Open log")
                    onClicked: summary.openLog()
                }
            }
        }
        UiText {
            width: parent.width
            visible: text !== ""
            text: summary.text
            wrapMode: Text.Wrap
            maximumLineCount: 6
        }
        Flow {
            width: parent.width
            visible: summary.figures.length > 0
            spacing: Theme.lg

            Repeater {
                model: summary.figures

                Row {
                    id: figure

                    required property var modelData

                    spacing: 6
                    Accessible.role: Accessible.StaticText
                    Accessible.name: figure.modelData.join(": ")

                    UiText {
                        text: figure.modelData[0]
                        color: Theme.textMuted
                        Accessible.ignored: true
                    }
                    UiText {
                        text: figure.modelData[1]
                        font.weight: Font.DemiBold
                        Accessible.ignored: true
                    }
                }
            }
        }
        Rectangle {
            width: parent.width
            height: log.height + Theme.sm * 2
            visible: summary.shownLines.length > 0 || summary.linesState !== ""
            radius: Theme.radiusSmall
            color: Theme.sunken

            Column {
                id: log

                x: Theme.sm
                y: Theme.sm
                width: parent.width - Theme.sm * 2

                Repeater {
                    model: summary.shownLines.length > 0 ? summary.shownLines : [summary.linesState]

                    UiText {
                        required property string modelData

                        width: log.width
                        text: modelData
                        mono: summary.shownLines.length > 0
                        color: mono ? Theme.text : Theme.textMuted
                        wrapMode: Text.WrapAtWordBoundaryOrAnywhere
                        maximumLineCount: 2
                    }
                }
            }
        }
    }
}
