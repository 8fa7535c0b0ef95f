// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

Workspace {
    id: workspace

    // The application whose page is open, or was last.
    property string pageKey
    property bool wantsPage: false
    readonly property ApplicationActions actions: verbs
    readonly property bool showsPage: workspace.wantsPage && table.shownKey === workspace.pageKey
    // "edit", "restore" or "rollback", from a link. It waits until the list has the application.
    property string wantedAction
    readonly property bool isActionDue: workspace.showsPage && workspace.wantedAction !== ""
    readonly property string refusal: mayDeploy.reason || (workspace.session.staleness.noQuorum
        ? qsTr("The cluster has no quorum, so nothing can be changed.") : "")

    function startAction(): void {
        if (workspace.wantedAction === "edit" && verbs.edit.enabled)
            verbs.deployer().begin("correct", verbs.key, verbs.source);
        else if (workspace.wantedAction === "edit" && verbs.app.historyKey && !verbs.source)
            workspace.session.showObject("kube", "deployments/" + verbs.app.historyKey, "");
        else if (/^(restore|rollback)$/.test(workspace.wantedAction))
            verbs.dialogs().goBack(workspace.wantedAction === "restore" ? "data" : "version", "");
        workspace.wantedAction = "";
    }
    function focusFilter(): bool {
        workspace.wantsPage = false;
        filter.forceActiveFocus();
        return true;
    }
    function openPage(key: string, tab: string): void {
        if (key === "")
            return;
        apps.table.filter = "";
        apps.table.clearSelection();
        apps.table.currentKey = workspace.pageKey = key;
        workspace.wantsPage = true;
        workspace.wantedAction = tab;
        page.get().openTab(/^(restore|rollback)$/.test(tab) ? "history" : tab);
    }
    function reveal(kind: string, key: string, node: string): void {
        const parts = key.split("/");
        if (kind === "deploy")
            verbs.deployer().begin("deploy", "", key || "form");
        else
            workspace.openPage(parts.slice(0, 2).join("/"), parts[2] ?? "");
    }

    title: qsTr("Applications")
    mainTable: table
    keyHelp: [
        { "keys": "Enter", "what": qsTr("Open the application's page") },
        { "keys": "1 … 6", "what": qsTr("Overview, logs, shell, files, variables, timeline") }
    ]
    commands: [
        Command {
            id: deploy

            objectName: "deploy"
            text: qsTr("Deploy…")
            shortcut: "N"
            enabled: mayDeploy.allowed && workspace.refusal === ""
            onTriggered: workspace.reveal("deploy", "", "")
        },
        Command {
            id: undelete

            objectName: "undelete"
            text: qsTr("Restore deleted…")
            enabled: deploy.enabled
            onTriggered: verbs.dialogs().undelete()
        }
    ]
    onIsActionDueChanged: {
        if (workspace.isActionDue)
            Qt.callLater(workspace.startAction);
    }
    onShowsPageChanged: (workspace.showsPage ? page : table).focus = true
    Keys.onEscapePressed: {
        if (!workspace.showsPage)
            apps.table.currentKey = "";
        workspace.wantsPage = false;
    }

    ApplicationsModel {
        id: apps

        session: workspace.session
        active: workspace.visible
        incidents: Object.entries(health.countByApplication).reduce((all, [key, count]) =>
            Object.assign(all, {[key]: (count > 1 ? qsTr("%1 incidents").arg(count) + " · " : "")
                                       + health.summaryByApplication[key]}), {})
    }
    HealthSummary {
        id: health

        session: workspace.session
        active: workspace.visible
    }
    Permission {
        id: mayDeploy

        session: workspace.session
    }
    ApplicationActions {
        id: verbs

        session: workspace.session
        applications: apps
        key: table.targetKeys.length === 1 ? table.shownKey : ""
        onOpenWanted: page.get().addresses.open(page.get().addresses.mainLink)
    }
    RowAction {
        id: logs

        objectName: "logs"
        text: qsTr("Show logs")
        glyph: "journal"
        bulk: false
        enabled: verbs.isKube || verbs.unit !== ""
        onTriggered: verbs.isKube ? workspace.openPage(verbs.key, "logs")
                                  : workspace.session.showObject("journal", verbs.unit, "")
    }
    RowAction {
        id: openShell

        objectName: "shell"
        text: qsTr("Open shell")
        glyph: "terminal"
        bulk: false
        permitted: workspace.session.mayOperate
        enabled: verbs.restart.enabled
        onTriggered: workspace.openPage(verbs.key, "shell")
    }
    WorkspaceBar {
        id: bar

        width: parent.width
        visible: !workspace.showsPage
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
        UiButton {
            objectName: "applications.undelete"
            text: undelete.text
            refusal: workspace.refusal
            onClicked: undelete.triggered()
        }
        UiButton {
            objectName: "applications.deploy"
            primary: true
            text: deploy.text
            refusal: workspace.refusal
            onClicked: deploy.triggered()
        }
    }
    NoticeStrip {
        id: notice

        y: bar.height
        width: parent.width
        lines: workspace.showsPage ? [] : apps.failures
    }
    // It stays behind the page, because menus and the palette act on its current row.
    DataTable {
        id: table

        objectName: "applications.table"
        anchors.fill: parent
        anchors.topMargin: bar.height + notice.height
        anchors.rightMargin: preview.visible ? preview.width + 1 : 0
        clip: preview.visible
        enabled: !workspace.showsPage
        opacity: enabled ? 1 : 0
        focus: true
        model: apps.table
        label: workspace.title
        columns: Array.from([
            [qsTr("Health"), 115, "state"], [qsTr("Name"), 170, "monogram"],
            [qsTr("Namespace"), 100], [qsTr("Source"), 90], [qsTr("URL"), 190],
            [qsTr("Details"), 0], [qsTr("CPU"), 70, "number"], [qsTr("Memory"), 100, "number"]])
            .map(([title, width, kind], column) => ({title, column, width, "kind": kind ?? "text"}))
            .filter(one => table.width >= 960 || !preview.visible || one.column < 3 || !one.width)
        rowActions: [logs, openShell, verbs.restart, verbs.stop, verbs.start, verbs.edit,
                     verbs.upgrade, verbs.backup, verbs.restore, verbs.follow, verbs.revisions,
                     verbs.remove]
        activatesOnClick: workspace.visible
        onActivated: key => workspace.openPage(key, "")
        onShownKeyChanged: {
            if (table.shownKey !== "" && table.shownKey !== workspace.pageKey)
                workspace.wantsPage = false;
        }
    }
    CollectionState {
        id: empty

        anchors.fill: table
        model: apps.table
        glyph: "container"
        emptyTitle: qsTr("No applications")
        emptyText: qsTr("Deploy your first one. You see the plan before anything changes.")

        Row {
            anchors.centerIn: parent
            anchors.verticalCenterOffset: 96
            visible: empty.kind === "empty" && empty.invites && !empty.withheld
            spacing: Theme.sm

            Repeater {
                model: Object.entries({
                    "compose": qsTr("Paste a Compose file"), "form": qsTr("Run an image"),
                    "helm": qsTr("Install a Helm chart"), "catalogue": qsTr("Browse a catalogue")
                })

                UiButton {
                    required property var modelData

                    objectName: "applications.first." + modelData[0]
                    text: modelData[1]
                    refusal: workspace.refusal
                    onClicked: workspace.reveal("deploy", modelData[0], "")
                }
            }
        }
    }
    // For the row that the keyboard has reached.
    ActionPane {
        id: preview

        anchors.top: table.top
        anchors.bottom: parent.bottom
        anchors.right: parent.right
        width: 340
        visible: table.shownKey !== "" && !workspace.showsPage
        title: apps.table.currentCells[1] ?? ""
        subtitle: qsTr("Enter opens its page")
        stateText: apps.table.currentCells[0] ?? ""
        tone: apps.table.currentTone
        ageText: apps.table.currentAge
        onClosed: apps.table.currentKey = ""
        bar: ActionBar {
            verbs: [
                ApplicationVerb { offer: workspace.actions.edit; applies: true },
                ApplicationVerb { offer: workspace.actions.revisions; applies: true },
                ApplicationVerb { offer: workspace.actions.remove; applies: true }
            ]
        }

        UiFlickable {
            anchors.fill: parent
            anchors.margins: Theme.lg
            anchors.topMargin: 0
            contentHeight: parts.height

            ApplicationParts {
                id: parts

                readonly property var current: apps.current

                width: parent.width
                actions: verbs
                links: parts.current.links ?? []
            }
        }
    }
    OnDemand {
        id: page

        anchors.fill: parent
        visible: workspace.showsPage
        sourceComponent: ApplicationPage {
            focus: true
            actions: verbs
            key: workspace.pageKey
            onClosed: workspace.wantsPage = false
        }
    }
    ToastCard {
        anchors.horizontalCenter: parent.horizontalCenter
        y: parent.height - height - Theme.lg
        width: 380
        visible: verbs.removed !== ""
        tone: Tone.Good
        title: qsTr("%1 is in the trash").arg(ApplicationWords.name(verbs.removed))
        actionText: qsTr("Undo")
        onActivated: verbs.run("undelete", {"name": verbs.removed})
        onDismissed: verbs.removed = ""
    }
}
