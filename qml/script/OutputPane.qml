// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Layouts
import Quarterdeck
import Quarterdeck.Models

// The tabs below the editor: the script's output, the REPL, the extensions and their alerts.
FocusScope {
    id: pane

    required property ConsoleSession session
    required property ScriptCompleter completer
    required property ExtensionStatus status
    readonly property ScriptConsole script: pane.session.script
    // "output", "repl", "extensions" or "alerts".
    property string page: "output"
    readonly property alias repl: repl
    readonly property OutputList lines: ({
            "output": output,
            "repl": repl.lines,
            "extensions": extensions.lines
        })[pane.page] ?? null
    readonly property var outcome: {
        if (pane.page === "repl")
            return pane.script.repl.busy ? [Tone.Busy, qsTr("Running")] : null;
        if (pane.page !== "output" || (!pane.script.running && pane.script.status < 0))
            return null;
        if (pane.script.running)
            return [Tone.Busy, qsTr("Running")];
        return ({
                [0]: [Tone.Good, qsTr("Done")],
                [130]: [Tone.Neutral, qsTr("Stopped")],
                [137]: [Tone.Bad, qsTr("Killed")]
            })[pane.script.status]
            ?? [Tone.Bad, qsTr("Failed (status %1)").arg(pane.script.status)];
    }

    signal locationWanted(string file, int line)

    function focusPage(page: string): void {
        pane.page = page;
        ({"output": output, "repl": repl.input, "extensions": tabs, "alerts": alerts})[page]
            .forceActiveFocus();
    }

    Rectangle {
        anchors.fill: parent
        color: Theme.sunken
    }
    Rectangle {
        id: head

        width: parent.width
        height: 38
        color: Theme.surface

        RowLayout {
            anchors.fill: parent
            anchors.leftMargin: Theme.md
            anchors.rightMargin: Theme.md
            spacing: Theme.sm

            Segmented {
                id: tabs

                objectName: "scriptPanes"
                label: qsTr("Panel")
                value: pane.page
                choices: [
                    {"value": "output", "text": qsTr("Output")},
                    {"value": "repl", "text": qsTr("REPL")},
                    {"value": "extensions", "text": pane.status.broken.length > 0
                        ? qsTr("Extensions (%1 failing)").arg(pane.status.broken.length)
                        : qsTr("Extensions")},
                    {"value": "alerts", "text": pane.status.alerts.length > 0
                        ? qsTr("Alerts (%1)").arg(pane.status.alerts.length) : qsTr("Alerts")}
                ]
                onChosen: value => {
                    pane.page = value;
                    if (value === "repl" && !tabs.activeFocus)
                        pane.focusPage(value);
                    else if (pane.activeFocus)
                        tabs.forceActiveFocus();
                }
            }
            StatePill {
                objectName: "outcome"
                visible: pane.outcome !== null
                tone: pane.outcome?.[0] ?? Tone.Neutral
                text: pane.outcome?.[1] ?? ""
            }
            NoteText {
                Layout.fillWidth: true
                text: pane.lines?.dropped
                      ? qsTr("Earlier lines dropped: %1").arg(pane.lines.dropped) : ""
            }
            UiButton {
                ghost: true
                visible: pane.lines !== null && !pane.lines.follow
                glyph: "down"
                hint: qsTr("Scroll to the end")
                onClicked: pane.lines.toEnd()
            }
            UiButton {
                ghost: true
                visible: pane.page === "repl"
                glyph: "refresh"
                hint: qsTr("Reset the REPL")
                enabled: pane.script.repl.started
                onClicked: pane.script.repl.reset()
            }
            UiButton {
                objectName: "copyOutput"
                ghost: true
                visible: pane.lines !== null
                glyph: "copy"
                hint: qsTr("Copy the selected lines, or all")
                enabled: pane.lines?.count > 0
                onClicked: pane.lines.copy()
            }
            UiButton {
                ghost: true
                visible: pane.lines !== null
                glyph: "trash"
                hint: qsTr("Clear (Ctrl+L)")
                enabled: pane.lines?.count > 0
                onClicked: pane.lines.output.clear()
            }
        }
        Divider {
            anchors.bottom: parent.bottom
        }
    }
    Item {
        anchors.top: head.bottom
        anchors.bottom: parent.bottom
        width: parent.width
        clip: true

        OutputList {
            id: output

            objectName: "output"
            anchors.fill: parent
            visible: pane.page === "output"
            output: pane.script
            Accessible.name: qsTr("Script output")
            onLocationWanted: (file, line) => pane.locationWanted(file, line)
        }
        StateView {
            anchors.fill: parent
            visible: output.visible && pane.script.count === 0
            showsClusterState: false
            glyph: "play"
            kind: pane.script.ready ? "empty" : "error"
            title: {
                if (!pane.script.ready)
                    return qsTr("Scripts cannot run here");
                if (pane.script.running)
                    return qsTr("No output yet");
                return pane.script.status < 0 ? qsTr("Nothing has run yet")
                                              : qsTr("The script printed nothing");
            }
            text: pane.script.ready ? "" : qsTr("Scripts need a connection to a running cluster.")
        }
        ReplPane {
            id: repl

            anchors.fill: parent
            visible: pane.page === "repl"
            script: pane.script
            completer: pane.completer
            onLocationWanted: (file, line) => pane.locationWanted(file, line)
        }
        ExtensionsPane {
            id: extensions

            anchors.fill: parent
            visible: pane.page === "extensions"
            script: pane.script
            status: pane.status
            onLocationWanted: (file, line) => pane.locationWanted(file, line)
        }
        ScriptAlertsPane {
            id: alerts

            anchors.fill: parent
            visible: pane.page === "alerts"
            session: pane.session
            status: pane.status
            onExtensionsWanted: pane.focusPage("extensions")
        }
    }
}
