// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import Quarterdeck
import Quarterdeck.Models

// What registers in the store with a time to live, as the sidekicks of services do: who is there,
// how long each registration has left, and who comes and goes.
Workspace {
    id: workspace

    readonly property ServiceBoard board: workspace.session.services
    readonly property var chosen: workspace.board.current
    readonly property bool detailed: workspace.chosen.key !== undefined

    function focusFilter(): bool {
        folder.forceActiveFocus();
        folder.selectAll();
        return true;
    }
    function choose(row: int): void {
        const at = Math.max(0, Math.min(workspace.board.count - 1, row));
        workspace.board.currentKey = workspace.board.keyAt(at);
        list.positionViewAtIndex(at, ListView.Contain);
    }
    function close(): void {
        workspace.board.currentKey = "";
        list.forceActiveFocus();
    }

    title: "Services"
    keyHelp: [
        {
            "keys": "↑ ↓",
            "what": "Choose a registration"
        },
        {
            "keys": "/",
            "what": "Watch another folder of the store"
        },
        {
            "keys": "Esc",
            "what": "Close the details"
        }
    ]
    Keys.onEscapePressed: workspace.close()

    WorkspaceBar {
        id: bar

        width: parent.width
        title: workspace.title
        summary: {
            if (workspace.board.phase !== ServiceBoard.Ready)
                return "";
            const age = workspace.session.staleness.ageText;
            return workspace.board.upCount + " of " + workspace.board.count + " registered"
                    + (age === "" ? "" : ", " + age);
        }

        StatePill {
            anchors.verticalCenter: parent.verticalCenter
            visible: workspace.board.phase === ServiceBoard.Ready
                     && workspace.board.errorText !== ""
            tone: Tone.Warn
            text: "not live"
        }
        SearchField {
            id: folder

            objectName: "servicesFolder"
            anchors.verticalCenter: parent.verticalCenter
            width: 280
            mono: true
            text: workspace.board.folder
            label: "Folder of the store where services register"
            placeholderText: "/services"
            onDismissed: {
                if (folder.text !== "")
                    workspace.board.folder = folder.text;
                folder.text = workspace.board.folder;
                list.forceActiveFocus();
            }
        }
    }
    UiSplit {
        anchors.top: bar.bottom
        anchors.bottom: parent.bottom
        width: parent.width

        FocusScope {
            SplitView.fillWidth: true
            SplitView.minimumWidth: 420
            focus: true

            ListView {
                id: list

                objectName: "serviceList"
                anchors.fill: parent
                focus: true
                clip: true
                visible: workspace.board.count > 0
                model: workspace.board
                activeFocusOnTab: true
                keyNavigationEnabled: false
                boundsBehavior: Flickable.StopAtBounds
                Accessible.role: Accessible.List
                Accessible.name: "Registrations"
                Keys.onUpPressed: workspace.choose(workspace.board.currentRow - 1)
                Keys.onDownPressed: workspace.choose(workspace.board.currentRow + 1)

                ScrollBar.vertical: UiScrollBar {}

                FocusRing {
                    z: 1
                    anchors.margins: 0
                    shown: list.activeFocus
                }
                delegate: ServiceRow {
                    width: list.width
                    current: key === workspace.board.currentKey
                    listFocused: list.activeFocus
                    samples: workspace.board.samples
                    onChosen: {
                        workspace.board.currentKey = key;
                        list.forceActiveFocus();
                    }
                }
            }
            StateView {
                anchors.fill: parent
                visible: workspace.board.count === 0
                kind: {
                    if (workspace.board.phase === ServiceBoard.Failed)
                        return "error";
                    return workspace.board.phase === ServiceBoard.Ready ? "empty" : "loading";
                }
                glyph: "pulse"
                title: {
                    if (kind === "error")
                        return "The registrations cannot be read";
                    return kind === "empty" ? "Nothing is registered" : "Reading the store";
                }
                text: {
                    if (kind !== "empty")
                        return workspace.board.errorText;
                    return "A key below " + workspace.board.folder.slice(0, 120)
                            + " that has a time to live is shown here, and whether it is renewed.";
                }
            }
        }
        ServiceDetails {
            objectName: "serviceDetails"
            visible: workspace.detailed
            SplitView.preferredWidth: Math.max(340, workspace.width * 0.3)
            SplitView.minimumWidth: 300
            service: workspace.chosen
            onClosed: workspace.close()
        }
    }
}
