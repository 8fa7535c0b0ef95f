// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// The selected container: its actions, and one tab for each kind of detail.
DetailPane {
    id: details

    required property ContainersModel model
    readonly property var container: details.model.table.current
    readonly property var cells: details.model.table.currentCells
    // The container's state is only the last known one.
    readonly property bool stale: details.ageText !== ""
    readonly property var tabs: [
        {
            "value": "overview",
            "text": qsTr("Overview")
        },
        {
            "value": "logs",
            "text": qsTr("Logs")
        },
        {
            "value": "usage",
            "text": qsTr("Usage")
        },
        {
            "value": "inspect",
            "text": qsTr("Inspect")
        },
        {
            "value": "shell",
            "text": qsTr("Shell")
        },
        {
            "value": "trace",
            "text": qsTr("Trace")
        }
    ]
    property string tab: "overview"
    property bool expanded: false
    readonly property alias actions: actions

    function showTab(tab: string): void {
        // A hidden item would keep the keyboard, and a hidden shell would receive the keys.
        if (pages.activeFocus)
            tabBar.forceActiveFocus();
        details.tab = tab;
    }
    function openTab(tab: string): void {
        details.showTab(tab);
        if (tab === "shell")
            shells.open();
    }
    function showUnit(): void {
        const unit = details.container.unit ?? "";
        if (details.model.isClusterUnit(unit))
            details.model.session.showObject("unit", unit, "");
        else if (unit !== "")
            details.model.session.showObject("nodeUnit", unit, details.container.node);
    }
    function handleKey(key: int, modifiers: int): bool {
        if (modifiers === (Qt.ControlModifier | Qt.ShiftModifier)) {
            const isArrow = key === Qt.Key_Left || key === Qt.Key_Right;
            if (isArrow)
                tabBar.step(key === Qt.Key_Left ? -1 : 1);
            return isArrow;
        }
        if (modifiers !== Qt.NoModifier)
            return false;
        if (key >= Qt.Key_1 && key <= Qt.Key_6)
            details.openTab(details.tabs[key - Qt.Key_1].value);
        else if (key === Qt.Key_F)
            details.expanded = !details.expanded;
        else if (!details.expanded) // the table's row actions have the other keys
            return false;
        else if (key === Qt.Key_U)
            details.showUnit();
        else
            return actions.handleKey(key);
        return true;
    }

    title: details.container.name ?? ""
    subtitle: qsTr("%1 on %2").arg(details.container.image ?? "")
                              .arg(details.cells[ContainerTable.NodeName] ?? "")
    stateText: details.cells[ContainerTable.State] ?? ""
    tone: details.model.table.currentTone
    ageText: details.model.table.currentAge
             || (details.container.stale ? qsTr("last known: the node is unreachable") : "")

    ContainerActions {
        id: actions

        x: Theme.lg
        y: details.headHeight
        model: details.model
    }
    Segmented {
        id: tabBar

        objectName: "containerTabs"
        x: Theme.lg
        anchors.top: actions.bottom
        anchors.topMargin: Theme.md
        label: qsTr("Container details")
        choices: details.tabs
        value: details.tab
        onChosen: value => details.openTab(value)
    }
    UiButton {
        anchors.right: parent.right
        anchors.rightMargin: Theme.sm
        anchors.verticalCenter: tabBar.verticalCenter
        ghost: true
        glyph: details.expanded ? "M13.5 6.5 h-4 v-4 M2.5 9.5 h4 v4"
                                : "M9 3 h4 v4 M7 13 h-4 v-4 M13 3 L9.5 6.5 M3 13 L6.5 9.5"
        hint: details.expanded ? qsTr("Restore the list (F)") : qsTr("Expand the details (F)")
        onClicked: details.expanded = !details.expanded
    }
    FocusScope {
        id: pages

        anchors.top: tabBar.bottom
        anchors.topMargin: Theme.md
        anchors.bottom: parent.bottom
        width: parent.width

        DetailBody {
            anchors.fill: parent
            visible: details.tab === "overview"
            least: facts.height + Theme.lg

            Column {
                id: facts

                x: Theme.lg
                width: details.width - Theme.lg * 2
                spacing: Theme.md

                ContainerFailure {
                    width: parent.width
                    visible: details.container.state === "Exited" && details.tone === Tone.Bad
                    session: details.model.session as ConsoleSession
                    container: details.container
                    onOpenLog: details.openTab("logs")
                }
                FieldGrid {
                    width: parent.width
                    labelWidth: 80
                    fields: [
                        {
                            "label": qsTr("ID"),
                            "value": details.container.id ?? "",
                            "mono": true
                        },
                        {
                            "label": qsTr("Image"),
                            "value": details.container.image ?? ""
                        },
                        {
                            "label": qsTr("Command"),
                            "value": details.container.command ?? "",
                            "mono": true
                        },
                        {
                            "label": qsTr("Node"),
                            "value": details.cells[ContainerTable.NodeName] ?? ""
                        },
                        {
                            "label": qsTr("Runtime"),
                            "value": details.container.runtime ?? ""
                        },
                        {
                            "label": qsTr("Address"),
                            "value": details.container.address ?? "",
                            "mono": true
                        },
                        {
                            "label": qsTr("Ports"),
                            "value": Array.from(details.container.ports ?? []).join("\n"),
                            "mono": true
                        },
                        {
                            "label": qsTr("PID"),
                            "value": details.container.pid > 0 ? String(details.container.pid) : "",
                            "mono": true
                        },
                        {
                            "label": qsTr("Created"),
                            "value": Format.moment(details.container.created)
                        },
                        {
                            "label": qsTr("Started"),
                            "value": Format.moment(details.container.started)
                        },
                        {
                            "label": qsTr("Finished"),
                            "value": details.container.state === "Exited"
                                     ? Format.moment(details.container.finished) : ""
                        },
                        {
                            "label": qsTr("Unit"),
                            "value": details.container.unit ?? ""
                        }
                    ]
                }
                UiButton {
                    objectName: "containerUnit"
                    visible: (details.container.unit ?? "") !== ""
                    glyph: "link"
                    text: qsTr("Go to unit")
                    hint: qsTr("Show the unit that owns this container (U)")
                    onClicked: details.showUnit()
                }
            }
        }
        ContainerLogPane {
            anchors.fill: parent
            visible: details.tab === "logs"
            session: details.model.session as ConsoleSession
            container: details.container
        }
        ContainerUsagePane {
            anchors.fill: parent
            visible: details.tab === "usage"
            session: details.model.session as ConsoleSession
            container: details.container
            stale: details.stale
        }
        ContainerInspectPane {
            anchors.fill: parent
            visible: details.tab === "inspect"
            session: details.model.session as ConsoleSession
            container: details.container
        }
        ContainerTracePane {
            anchors.fill: parent
            visible: details.tab === "trace"
            session: details.model.session as ConsoleSession
            container: details.container
            stale: details.stale
        }
        ContainerShells {
            id: shells

            anchors.fill: parent
            visible: details.tab === "shell"
            model: details.model
            onFocusReleased: tabBar.forceActiveFocus()
        }
    }
}
