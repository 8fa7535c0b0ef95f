// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Items
import Quarterdeck.Models

// The selected object: its actions, and one tab for each kind of detail.
DetailPane {
    id: pane

    required property ObjectDetails details
    required property PortForwards forwards
    required property string clusterName
    readonly property ObjectTable rows: pane.details.model.table
    readonly property var object: pane.details.object
    readonly property bool hasPods: pane.object.verbs?.includes("forward") ?? false
    readonly property var allTabs: [
        ["overview", qsTr("Overview")],
        ["yaml", qsTr("YAML")],
        ["logs", qsTr("Logs")],
        ["shell", qsTr("Shell")]
    ]
    readonly property var tabs: pane.allTabs.slice(0, pane.hasPods ? 4 : 2).map(entry => ({
        "value": entry[0],
        "text": entry[1]
    }))
    property string wantedTab: "overview"
    readonly property string tab: pane.tabs.some(entry => entry.value === pane.wantedTab)
                                  ? pane.wantedTab : "overview"
    property bool expanded: false
    property alias actions: objectActions

    signal editWanted(string key)

    function openTab(tab: string): void {
        // A hidden item would keep the keyboard, and a hidden shell would receive the keys.
        if (pages.activeFocus)
            tabBar.forceActiveFocus();
        pane.wantedTab = tab;
        if (tab === "shell")
            shells.open();
    }
    function handleKey(key: int, modifiers: int): bool {
        const isArrow = key === Qt.Key_Left || key === Qt.Key_Right;
        if (isArrow && modifiers === (Qt.ControlModifier | Qt.ShiftModifier))
            tabBar.step(key === Qt.Key_Left ? -1 : 1);
        else if (modifiers !== Qt.NoModifier)
            return false;
        else if (key >= Qt.Key_1 && key < Qt.Key_1 + pane.tabs.length)
            pane.openTab(pane.tabs[key - Qt.Key_1].value);
        else if (key === Qt.Key_F)
            pane.expanded = !pane.expanded;
        else
            return objectActions.handleKey(key);
        return true;
    }

    title: pane.object.name ?? ""
    subtitle: pane.object.ns ? qsTr("%1 in namespace %2").arg(pane.object.kind).arg(pane.object.ns)
                             : pane.object.kind ?? ""
    stateText: pane.hasPods ? pane.rows.currentCells[ObjectTable.State] ?? "" : ""
    tone: pane.rows.currentTone
    ageText: pane.rows.currentAge

    ObjectActions {
        id: objectActions

        x: Theme.lg
        y: pane.headHeight
        width: parent.width - Theme.lg * 2
        details: pane.details
        forwards: pane.forwards
        clusterName: pane.clusterName
        onEditWanted: key => pane.editWanted(key)
    }
    Segmented {
        id: tabBar

        x: Theme.lg
        anchors.top: objectActions.bottom
        anchors.topMargin: Theme.md
        label: qsTr("Object details")
        choices: pane.tabs
        value: pane.tab
        onChosen: value => pane.openTab(value)
    }
    Row {
        anchors.right: parent.right
        anchors.rightMargin: Theme.sm
        anchors.verticalCenter: tabBar.verticalCenter

        UiButton {
            objectName: "revealSecret"
            visible: pane.object.kind === "Secret"
            glyph: "key"
            text: pane.details.revealed ? qsTr("Hide values") : qsTr("Reveal values")
            onClicked: pane.details.revealed = !pane.details.revealed
        }
        UiButton {
            ghost: true
            glyph: pane.expanded ? "M13.5 6.5 h-4 v-4 M2.5 9.5 h4 v4"
                                 : "M9 3 h4 v4 M7 13 h-4 v-4 M13 3 L9.5 6.5 M3 13 L6.5 9.5"
            hint: pane.expanded ? qsTr("Restore the list (F)") : qsTr("Expand the details (F)")
            onClicked: pane.expanded = !pane.expanded
        }
    }
    FocusScope {
        id: pages

        anchors.top: tabBar.bottom
        anchors.topMargin: Theme.md
        anchors.bottom: parent.bottom
        width: parent.width

        ObjectOverview {
            anchors.fill: parent
            visible: pane.tab === "overview"
            details: pane.details
            onLogsWanted: pane.openTab("logs")
        }
        CodeEditor {
            id: yaml

            anchors.fill: parent
            visible: pane.tab === "yaml"
            label: qsTr("YAML of the object")
            readOnly: true
            text: yaml.visible ? PlainText.visible(pane.details.yaml)
                                 || qsTr("# Reveal the values to see this.") : ""
        }
        PodLogPane {
            anchors.fill: parent
            visible: pane.tab === "logs"
            details: pane.details
        }
        PodShells {
            id: shells

            anchors.fill: parent
            visible: pane.tab === "shell"
            details: pane.details
            onFocusReleased: tabBar.forceActiveFocus()
        }
    }
}
