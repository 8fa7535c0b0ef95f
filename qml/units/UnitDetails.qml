// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// The current unit: what can be done, its state, where it is and why, and its log as it grows.
DetailPane {
    id: details

    required property ConsoleSession session
    required property UnitPrompts prompts
    readonly property var unit: details.session.units.current
    readonly property var cells: details.session.units.currentCells
    readonly property string machine: details.unit.machineId ?? ""
    readonly property bool isFailing: details.unit.crashLooping === true
                                      || details.unit.activeState === "failed"
                                      || details.session.units.currentTone === Tone.Bad
    // The log begins anew when the unit has moved, and when a closed one runs again.
    readonly property string run: details.machine + (details.unit.invocationId ?? "")
    readonly property string stateWords: {
        const sub = details.cells[UnitsModel.SubState] ?? "";
        const word = details.cells[UnitsModel.State] ?? "";
        return sub !== "" && sub !== word ? word + " (" + sub + ")" : word;
    }
    readonly property string placeWords: {
        if (details.unit.global)
            return qsTr("all nodes");
        return details.shorten(details.unit.machineName || details.machine
                               || qsTr("not scheduled"), 80);
    }

    signal editWanted

    function openShell(): void {
        const isRunning = details.unit.mainPid > 0 && details.title.endsWith(".service");
        details.session.showObject("shell", isRunning ? details.title : "", details.machine);
    }
    function shorten(text: string, most: int): string {
        return text.length > most ? text.slice(0, most) + "…" : text;
    }

    title: details.unit.name ?? ""
    subtitle: details.unit.description ?? ""
    stateText: details.cells[UnitsModel.State] ?? ""
    tone: details.session.units.currentTone
    ageText: details.session.units.currentAge
    onTitleChanged: chosen.restart()
    onVisibleChanged: chosen.restart()
    onMachineChanged: details.session.log.reopen()
    onRunChanged: {
        if (!details.session.log.following)
            details.session.log.reopen();
    }

    // A log is opened for the unit on which the choice rests, not for each that it passes.
    Timer {
        id: chosen

        interval: 120
        onTriggered: details.session.log.unit = details.visible ? details.title : ""
    }
    UnitVerbs {
        id: verbs

        x: Theme.lg
        y: details.headHeight
        width: details.width - Theme.lg * 2
        session: details.session
        prompts: details.prompts
        onEditWanted: details.editWanted()
        onShellWanted: details.openShell()
    }
    DetailBody {
        anchors.top: verbs.bottom
        anchors.topMargin: Theme.md
        anchors.bottom: parent.bottom
        width: parent.width
        least: facts.height + (details.isFailing ? 100 : 160)

        Column {
            id: facts

            x: Theme.lg
            width: details.width - Theme.lg * 2
            spacing: Theme.md

            UnitFailure {
                width: parent.width
                visible: details.isFailing
                session: details.session
                log: details.session.log
                unit: details.title
                title: {
                    if (details.unit.crashLooping)
                        return qsTr("Crash loop");
                    return details.unit.activeState === "failed" ? qsTr("Failed")
                                                                 : qsTr("Failed to start");
                }
                startError: details.unit.result ? "" : details.unit.startError ?? ""
                result: details.unit.result || (details.unit.startResult !== "done"
                                                && details.unit.startResult) || ""
                exitCode: details.unit.exitCode > 0 ? details.unit.exitCode : -1
                signalNumber: details.unit.exitSignal ?? 0
                restarts: details.unit.restarts ?? -1
            }
            LinkRow {
                objectName: "unitOutdated"
                width: parent.width
                visible: details.unit.outdated === true
                enabled: details.prompts.may
                text: qsTr("Outdated: its template has changed")
                note: qsTr("Roll out…")
                tone: Tone.Warn
                onClicked: details.prompts.rollOut(details.title)
            }
            StateNote {
                width: parent.width
                session: details.session
                kind: "unit"
                object: details.visible ? details.title : ""
            }
            FieldGrid {
                width: parent.width
                fields: [
                    {
                        "label": qsTr("State"),
                        "value": details.stateWords
                    },
                    {
                        "label": qsTr("Since"),
                        "value": Format.moment(details.unit.since)
                    },
                    {
                        "label": qsTr("Desired state"),
                        "value": details.cells[UnitsModel.Desired] ?? ""
                    },
                    {
                        "label": qsTr("Node"),
                        "value": details.placeWords
                    },
                    {
                        "label": qsTr("Placement"),
                        "value": details.shorten(details.unit.reason ?? "", 240)
                    },
                    {
                        "label": qsTr("Restarts"),
                        "value": !details.isFailing && details.unit.restarts > 0
                                 ? String(details.unit.restarts) : ""
                    },
                    {
                        "label": qsTr("Main PID"),
                        "value": details.unit.mainPid ? String(details.unit.mainPid) : "",
                        "mono": true
                    },
                    {
                        "label": qsTr("Version"),
                        "value": details.isFailing ? "" : (details.unit.hash ?? "").slice(0, 7),
                        "mono": true
                    }
                ]
            }
            LinkRow {
                objectName: "unitPlacement"
                width: parent.width
                text: qsTr("Explain placement")
                note: qsTr("Eligibility of each node")
                tone: Tone.Neutral
                onClicked: details.session.showObject("placement", details.title, "")
            }
            UsageCharts {
                width: parent.width
                withRange: details.height > 900 // otherwise the log needs the space
                // A failure needs the space, unless the window is tall.
                visible: details.machine !== "" && details.title.endsWith(".service")
                         && (!details.isFailing || details.height > 900)
                session: details.session
                kind: "unit"
                node: details.machine
                name: details.session.log.unit // follows the selection once it rests
            }
            SectionTitle {
                width: parent.width
                text: qsTr("Log")
                note: {
                    const log = details.session.log;
                    if (log.dropped > 0)
                        return qsTr("Last %1 lines").arg(log.count);
                    return log.count === 1 ? qsTr("1 line") : qsTr("%1 lines").arg(log.count);
                }
            }
        }
        LogView {
            objectName: "unitLog"
            anchors.top: facts.bottom
            anchors.topMargin: Theme.xs
            anchors.bottom: parent.bottom
            width: parent.width
            log: details.session.log
            unit: details.title
            placed: details.machine !== "" || details.unit.global === true
        }
    }
}
