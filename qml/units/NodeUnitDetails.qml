// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// The current unit of a node's engine: what can be done, what the engine tells of it, and its log.
DetailPane {
    id: details

    required property ConsoleSession session
    readonly property NodeEngine engine: details.session.engine
    readonly property var unit: details.engine.units.current
    readonly property var facts: details.engine.properties
    readonly property string stateWords: {
        const sub = details.unit.subState ?? "";
        const word = details.unit.activeState ?? "";
        return sub !== "" && sub !== word ? word + " (" + sub + ")" : word;
    }
    readonly property string resultWords: {
        const result = details.facts.Result ?? "";
        return result === "success" ? "" : result;
    }
    readonly property var processes: details.engine.processes
    readonly property string processText: details.processes.slice(0, 8).map(
                                              one => one.pid + "  " + one.command).join("\n")
    property string page: "about"

    signal editWanted

    function act(verb: string): void {
        verbs.act(verb);
    }
    function turn(): void {
        details.page = details.page === "about" ? "processes" : "about";
        if (details.page === "processes")
            activity.forceActiveFocus();
    }
    function kill(): void {
        details.page = "processes";
        activity.kill();
    }
    function shorten(text: string, most: int): string {
        return text.length > most ? text.slice(0, most) + "…" : text;
    }
    // Numbers that an engine does not know are the largest there is.
    function figure(name: string): real {
        const number = Number(details.facts[name] ?? NaN);
        return number < 1e18 ? number : NaN;
    }
    function useText(): string {
        const memory = details.figure("MemoryCurrent");
        const tasks = details.figure("TasksCurrent");
        const used = isNaN(memory) ? "" : Format.bytes(memory) + " of memory";
        if (isNaN(tasks))
            return used;
        const running = tasks === 1 ? "1 task" : Format.grouped(tasks) + " tasks";
        return used === "" ? running : used + ", " + running;
    }

    title: details.unit.name ?? ""
    subtitle: details.unit.description ?? ""
    stateText: details.unit.activeState ?? ""
    tone: details.engine.units.currentTone
    ageText: details.engine.units.currentAge
    onTitleChanged: chosen.restart()
    onVisibleChanged: chosen.restart()
    onPageChanged: chosen.restart()

    // A log is opened for the unit on which the choice rests, not for each that it passes.
    Timer {
        id: chosen

        interval: 120
        onTriggered: {
            const measured = details.visible && details.page === "processes";
            details.engine.log.unit = details.visible ? details.title : "";
            details.engine.activity.unit = measured ? details.title : "";
        }
    }
    NodeUnitVerbs {
        id: verbs

        x: Theme.lg
        y: details.headHeight
        width: details.width - Theme.lg * 2
        session: details.session
        onEditWanted: details.editWanted()
    }
    DetailBody {
        objectName: "nodeUnitBody"
        anchors.top: verbs.bottom
        anchors.topMargin: Theme.md
        anchors.bottom: parent.bottom
        width: parent.width
        least: facts.height + (activity.visible ? activity.least : 160)

        Column {
            id: facts

            x: Theme.lg
            width: details.width - Theme.lg * 2
            spacing: Theme.md

            Segmented {
                objectName: "nodeUnitPages"
                label: "Show"
                value: details.page
                choices: [
                    {
                        "value": "about",
                        "text": "About and log"
                    },
                    {
                        "value": "processes",
                        "text": "Processes and use"
                    }
                ]
                onChosen: value => details.page = value
            }
            UiText {
                width: parent.width
                visible: details.engine.detailsTrouble !== ""
                text: details.engine.detailsTrouble
                color: Theme.bad
                wrapMode: Text.Wrap
            }
            FieldGrid {
                width: parent.width
                visible: details.page === "about"
                fields: [
                    {
                        "label": "State",
                        "value": details.stateWords
                    },
                    {
                        "label": "Result",
                        "value": details.resultWords
                    },
                    {
                        "label": "Since",
                        "value": Format.moment(details.unit.since)
                    },
                    {
                        "label": "Job",
                        "value": details.unit.job ?? ""
                    },
                    {
                        "label": "Starts",
                        "value": (details.unit.triggers ?? []).slice(0, 6).join(", ")
                    },
                    {
                        "label": "Next",
                        "value": Format.moment(details.unit.nextElapse)
                    },
                    {
                        "label": "Last",
                        "value": Format.moment(details.unit.lastTrigger)
                    },
                    {
                        "label": "File",
                        "value": details.shorten(details.facts.FragmentPath ?? "", 300),
                        "mono": true
                    },
                    {
                        "label": "Enabled",
                        "value": details.unit.fileState ?? ""
                    },
                    {
                        "label": "Uses",
                        "value": details.useText()
                    },
                    {
                        "label": "Processes",
                        "value": details.shorten(details.processText, 600),
                        "mono": true
                    },
                    {
                        "label": "Group",
                        "value": details.shorten(details.facts.ControlGroup ?? "", 300),
                        "mono": true
                    },
                    {
                        "label": "Read on",
                        "value": details.shorten(details.facts.Documentation ?? "", 200)
                    }
                ]
            }
            SectionTitle {
                width: parent.width
                visible: details.page === "about"
                text: "Log"
                note: {
                    const log = details.engine.log;
                    const lines = log.count === 1 ? "1 line" : log.count + " lines";
                    return log.dropped > 0 ? lines + ", older ones on the node" : lines;
                }
            }
        }
        LogView {
            objectName: "nodeUnitLog"
            anchors.top: facts.bottom
            anchors.topMargin: Theme.xs
            anchors.bottom: parent.bottom
            width: parent.width
            visible: details.page === "about"
            log: details.engine.log
            unit: details.title
        }
        UnitProcesses {
            id: activity

            objectName: "unitActivity"
            anchors.top: facts.bottom
            anchors.topMargin: Theme.md
            anchors.bottom: parent.bottom
            x: Theme.lg
            width: parent.width - Theme.lg * 2
            visible: details.page === "processes"
            engine: details.engine
            may: verbs.may
        }
    }
}
