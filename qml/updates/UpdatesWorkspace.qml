// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// Rollouts, the nodes' system slots, releases, the reboot lock, the cloud-config editor and the
// hosts' packages.
Workspace {
    id: workspace

    property string page: "rollout"
    readonly property var pages: [
        { "value": "rollout", "text": qsTr("Rollout"), "view": rolloutPage },
        { "value": "nodes", "text": qsTr("Nodes"), "view": nodesPage },
        { "value": "releases", "text": qsTr("Releases"), "view": releasesPage },
        { "value": "lock", "text": qsTr("Reboot lock"), "view": lockPage },
        { "value": "config", "text": qsTr("Cloud-config"), "view": configPage },
        { "value": "hosts", "text": qsTr("Hosts"), "view": hostsPage }
    ]
    // The editor needs none of the collections.
    readonly property bool blocked: workspace.page !== "config"
                                    && (updates.loading || updates.loadError !== "")
    // The node or release to select once its table has loaded.
    property string wanted

    function show(page: string): void {
        workspace.page = page;
        view.forceActiveFocus();
    }

    function reveal(kind: string, key: string, node: string): void {
        const page = ({ "nodeUpdate": "nodes", "release": "releases",
                        "releaseFeed": "releases", "hostUpdates": "hosts" })[kind] ?? "rollout";
        workspace.show(page);
        workspace.wanted = kind === "nodeUpdate" || kind === "release" ? key : "";
        workspace.selectWanted();
    }

    function selectWanted(): void {
        const rows = workspace.page === "nodes" ? updates.nodes : updates.releases;
        if (workspace.wanted === "" || rows.phase !== LiveTable.Ready)
            return;
        rows.filter = "";
        const column = workspace.page === "nodes" ? NodeUpdateTable.Name : 0;
        let row = rows.rowOf(workspace.wanted);
        for (let other = 0; row < 0 && other < rows.count; ++other)
            row = rows.cellAt(other, column) === workspace.wanted ? other : -1;
        rows.currentKey = row < 0 ? "" : rows.keyAt(row);
        workspace.wanted = "";
    }

    function focusFilter(): bool {
        workspace.page = "nodes";
        filter.forceActiveFocus();
        return true;
    }

    title: qsTr("Updates")
    keyHelp: [
        { "keys": "1 … 6", "what": qsTr("Go to a page") },
        { "keys": "Esc", "what": qsTr("Close the details") }
    ]
    mainTable: (view.item as NodeUpdatesPage)?.table ?? (view.item as ReleasesPage)?.table ?? null
    commands: [
        Command {
            text: qsTr("Publish a release…")
            glyph: "upload"
            shortcut: "P"
            enabled: updates.mayAdminister
            onTriggered: updateActions.publish("")
        },
        Command {
            text: qsTr("Check all nodes for updates")
            glyph: "refresh"
            enabled: updates.mayChange && updates.nodes.total > 0
            onTriggered: updateActions.check(["*"])
        },
        Command {
            text: qsTr("New channel…")
            glyph: "plus"
            enabled: updates.mayAdminister
            onTriggered: updateActions.editChannel(null)
        }
    ]
    Keys.onPressed: event => {
        const page = workspace.pages[event.key - Qt.Key_1];
        event.accepted = event.modifiers === Qt.NoModifier && page !== undefined;
        if (event.accepted)
            workspace.show(page.value);
    }

    Connections {
        target: workspace.page === "nodes" ? updates.nodes : updates.releases

        function onApplied(): void {
            workspace.selectWanted();
        }
    }
    DropArea {
        anchors.fill: parent
        enabled: updates.mayAdminister && workspace.page !== "config"
        onEntered: drag => drag.accepted = drag.urls.length === 1
        onDropped: drop => updateActions.publish(updates.localPath(drop.urls[0]))
    }
    UpdatesModel {
        id: updates

        session: workspace.session
        active: workspace.visible
    }
    CloudConfigDraft {
        id: configDraft

        session: workspace.session
    }
    UpdateActions {
        id: updateActions

        model: updates
    }
    UnfinishedWork {
        describe: () => configDraft.modified ? qsTr("Unsaved cloud-config") : ""
        onDiscarded: configDraft.revert()
    }
    UnfinishedWork {
        describe: () => Object.keys(upload.report).length > 0 && !upload.report.failed
                  ? qsTr("Release upload in progress") : ""
    }
    WorkspaceBar {
        id: bar

        width: parent.width
        title: workspace.title

        TableFilter {
            id: filter

            settingsKey: "filters/nodeUpdates"
            width: workspace.width < 900 ? 110 : 220
            visible: workspace.page === "nodes"
            label: qsTr("Filter nodes")
            placeholderText: qsTr("Filter")
            model: updates.nodes
            onDismissed: view.forceActiveFocus()
        }
        UiButton {
            text: qsTr("Check all")
            hint: qsTr("Make every node check for an update now")
            enabled: updates.mayChange && updates.nodes.total > 0
            onClicked: updateActions.check(["*"])
        }
        UiButton {
            objectName: "updates.publishPackage"
            visible: workspace.page !== "nodes"
            text: qsTr("Packages…")
            enabled: updates.mayAdminister
            onClicked: updateActions.publishPackage()
        }
        UiButton {
            objectName: "publishRelease"
            primary: true
            glyph: "plus"
            text: qsTr("Publish")
            hint: qsTr("Upload a release file (P)")
            enabled: updates.mayAdminister
            onClicked: updateActions.publish("")
        }
    }
    Segmented {
        x: 92
        anchors.verticalCenter: bar.verticalCenter
        label: qsTr("Page")
        choices: workspace.pages
        value: workspace.page
        onChosen: value => workspace.page = value
    }
    Column {
        id: notices

        anchors.top: bar.bottom
        width: parent.width

        NoticeStrip {
            width: parent.width
            tone: Tone.Neutral
            lines: workspace.session.mayAdminister || workspace.session.readOnly ? [] : [
                qsTr("Your role is %1. Some actions require a higher role.")
                    .arg(workspace.session.role)]
        }
        NoticeStrip {
            id: upload

            readonly property var report: updates.upload

            width: parent.width
            tone: upload.report.failed ? Tone.Bad : Tone.Busy
            lines: upload.report.file === undefined ? [] : [
                (upload.report.failed ? qsTr("Cannot publish %1") : qsTr("Publishing %1"))
                    .arg(upload.report.file), upload.report.message]

            Row {
                anchors.right: parent.right
                anchors.rightMargin: Theme.lg
                spacing: Theme.md

                ProgressLine {
                    anchors.verticalCenter: parent.verticalCenter
                    width: 200
                    visible: !upload.report.failed
                    done: upload.report.percent ?? 0
                    all: 100
                    tone: Tone.Busy
                }
                UiButton {
                    height: 26
                    text: upload.report.failed ? qsTr("Dismiss") : qsTr("Cancel upload")
                    onClicked: updates.dismissUpload()
                }
            }
        }
    }
    Loader {
        id: view

        anchors.top: notices.bottom
        anchors.bottom: parent.bottom
        width: parent.width
        focus: true
        active: workspace.visible && !workspace.blocked || workspace.page === "config"
        sourceComponent: workspace.pages.find(entry => entry.value === workspace.page).view
    }
    StateView {
        readonly property bool failed: updates.loadError !== ""

        anchors.fill: view
        visible: workspace.blocked
        kind: failed ? "error" : "loading"
        title: failed ? qsTr("Cannot read the update state") : qsTr("Loading the update state")
        text: updates.loadError
        actionText: failed ? qsTr("Try again") : ""
        onAction: updates.reload()
    }
    Component {
        id: rolloutPage

        RolloutPage {
            actions: updateActions
            onNodeChosen: node => {
                updates.nodes.filter = "";
                updates.nodes.currentKey = node;
                workspace.show("nodes");
            }
        }
    }
    Component {
        id: nodesPage

        NodeUpdatesPage {
            actions: updateActions
        }
    }
    Component {
        id: releasesPage

        ReleasesPage {
            actions: updateActions
        }
    }
    Component {
        id: lockPage

        RebootLockPage {
            actions: updateActions
        }
    }
    Component {
        id: hostsPage

        HostsPage {
            session: workspace.session
        }
    }
    Component {
        id: configPage

        CloudConfigPage {
            actions: updateActions
            draft: configDraft
        }
    }
}
