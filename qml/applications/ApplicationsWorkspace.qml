// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

Workspace {
    id: workspace

    readonly property var app: apps.current
    readonly property string source: workspace.app.source ?? ""
    readonly property bool isKube: table.shownKey !== "" && workspace.source !== "units"
                                   && table.targetKeys.length === 1

    function focusFilter(): bool {
        filter.forceActiveFocus();
        return true;
    }
    function reveal(kind: string, key: string, node: string): void {
        if (kind === "deploy")
            return dialog.get().begin("deploy", "", key || "form");
        apps.table.filter = "";
        apps.table.currentKey = key;
    }

    title: qsTr("Applications")
    mainTable: table
    commands: [
        Command {
            objectName: "edit"
            text: qsTr("Edit…")
            enabled: workspace.isKube && workspace.source !== "" && workspace.session.mayOperate
            onTriggered: dialog.get().begin("edit", table.shownKey, workspace.source)
        },
        Command {
            objectName: "revisions"
            text: qsTr("Revisions…")
            enabled: workspace.isKube && workspace.app.historyKey !== undefined
            onTriggered: dialog.get().begin("history", workspace.app.historyKey,
                                            workspace.source || "deployment")
        },
        Command {
            objectName: "remove"
            text: qsTr("Remove…")
            enabled: workspace.isKube && workspace.session.mayOperate
            onTriggered: dialog.get().begin("remove", table.shownKey, "keep")
        },
        Command {
            objectName: "deploy"
            text: qsTr("Deploy…")
            shortcut: "N"
            enabled: workspace.session.mayOperate
            onTriggered: dialog.get().begin("deploy", "", "form")
        }
    ]
    Keys.onEscapePressed: apps.table.currentKey = ""

    ApplicationsModel {
        id: apps

        session: workspace.session
        active: workspace.visible
    }
    OnDemand {
        id: dialog

        sourceComponent: DeployDialog {
            session: workspace.session
            applications: apps
        }
    }
    WorkspaceBar {
        id: bar

        width: parent.width
        title: workspace.title

        TableFilter {
            id: filter

            objectName: "applications.filter"
            width: 200
            model: apps.table
            label: qsTr("Filter applications")
            placeholderText: label
            onDismissed: table.forceActiveFocus()
        }
        Repeater {
            model: Array.from(workspace.commands)

            UiButton {
                required property var modelData

                objectName: "applications." + modelData.objectName
                text: modelData.text
                enabled: modelData.enabled
                primary: modelData.objectName === "deploy"
                onClicked: modelData.triggered()
            }
        }
    }
    NoticeStrip {
        id: notice

        y: bar.height
        width: parent.width
        lines: apps.failures
    }
    DataTable {
        id: table

        objectName: "applications.table"
        anchors.fill: parent
        anchors.topMargin: bar.height + notice.height
        anchors.rightMargin: table.shownKey ? workspace.width * 0.4 : 0
        focus: true
        model: apps.table
        label: workspace.title
        columns: Array.from([
            [qsTr("Health"), 115, "state"], [qsTr("Name"), 130], [qsTr("Namespace"), 100],
            [qsTr("Source"), 90], [qsTr("URL"), 190], [qsTr("Details"), 0]]).map(
            ([title, width, kind], column) => ({title, column, width, "kind": kind ?? "text"}))
            .filter(entry => entry.column !== 4 || !pane.visible)
    }
    CollectionState {
        anchors.fill: table
        model: apps.table
        emptyTitle: qsTr("No applications")
        emptyText: qsTr("Deploy an image, a Compose file, manifests or a Helm chart.")
    }
    DetailPane {
        id: pane

        readonly property var row: apps.table.current

        anchors.fill: parent
        anchors.topMargin: table.y
        anchors.leftMargin: table.width
        visible: table.shownKey !== ""
        title: pane.row.name ?? ""
        subtitle: workspace.app.summary ?? ""
        stateText: pane.row.state ?? ""
        tone: apps.table.currentTone
        ageText: apps.table.currentAge
        onClosed: apps.table.currentKey = ""

        StepList {
            anchors.fill: parent
            anchors.margins: Theme.md
            anchors.topMargin: pane.headHeight
            steps: workspace.app.parts ?? []
            onChosen: index => {
                const path = steps[index].path;
                const pages = {"ingresses": "route", "persistentvolumeclaims": "volume"};
                const page = !workspace.session.kubernetesOnly && pages[path.split("/")[0]];
                if (/^https?:\/\//.test(path))
                    Qt.openUrlExternally(path);
                else if (path)
                    workspace.session.showObject(
                        workspace.source !== "units" ? page || "kube" : "unit", path, "");
            }
        }
    }
}
