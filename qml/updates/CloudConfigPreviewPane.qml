// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import Quarterdeck
import Quarterdeck.Models

// The problems of the user data, and then the steps that it would take on a node.
Rectangle {
    id: pane

    required property CloudConfigDraft draft
    required property string nodeName
    readonly property var findings: pane.draft.findings
    readonly property bool invalid: pane.findings.some(finding => finding.severity === "error")
    readonly property var verdict: {
        if (pane.draft.checking)
            return { "text": qsTr("Checking"), "tone": Tone.Busy };
        if (pane.draft.text === "" || pane.draft.checkError !== "")
            return { "text": qsTr("Not checked"), "tone": Tone.Neutral };
        if (pane.invalid)
            return { "text": qsTr("Invalid"), "tone": Tone.Bad };
        return pane.findings.some(finding => finding.severity === "warning")
            ? { "text": qsTr("Valid, with warnings"), "tone": Tone.Warn }
            : { "text": qsTr("No problems"), "tone": Tone.Good };
    }

    signal lineChosen(int line)

    color: Theme.surface

    WorkspaceBar {
        id: bar

        width: parent.width
        title: qsTr("Preview")
        summary: qsTr("for %1").arg(Format.oneLine(pane.nodeName))

        StatePill {
            tone: pane.verdict.tone
            text: pane.verdict.text
        }
    }
    NoticeStrip {
        id: failure

        anchors.top: bar.bottom
        width: parent.width
        lines: [pane.draft.checkError]
    }
    ListView {
        anchors.top: failure.bottom
        anchors.bottom: parent.bottom
        width: parent.width
        clip: true
        opacity: pane.draft.checking ? 0.6 : 1
        boundsBehavior: Flickable.StopAtBounds
        model: pane.findings.concat(pane.draft.steps)
        ScrollBar.vertical: UiScrollBar {}
        delegate: Column {
            id: entry

            required property var modelData
            readonly property int line: entry.modelData.line ?? 0
            readonly property real inner: pane.width - Theme.lg * 2

            x: Theme.lg
            topPadding: Theme.md
            spacing: Theme.xs

            NoticeStrip {
                width: entry.inner
                radius: Theme.radius
                tone: ({ "error": Tone.Bad, "warning": Tone.Warn })[entry.modelData.severity]
                      ?? Tone.Neutral
                lines: [(entry.line > 0 ? qsTr("Line %1: ").arg(entry.line) : "")
                        + (entry.modelData.message ?? "")]

                TapHandler {
                    onTapped: pane.lineChosen(entry.line)
                }
            }
            Row {
                visible: entry.modelData.kind !== undefined
                spacing: Theme.sm

                TagChip {
                    id: kind

                    text: entry.modelData.kind ?? ""
                }
                UiText {
                    width: entry.inner - kind.width - Theme.sm
                    text: [entry.modelData.target, entry.modelData.summary].filter(part => part)
                        .join(": ")
                    wrapMode: Text.Wrap
                }
            }
            UiText {
                width: entry.inner
                visible: text !== ""
                leftPadding: Theme.md
                text: (entry.modelData.content ?? "").replace(/\n$/, "")
                mono: true
                color: Theme.textMuted
                wrapMode: Text.WrapAnywhere
            }
        }
    }
}
