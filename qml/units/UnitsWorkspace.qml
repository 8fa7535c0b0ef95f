// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// The cluster's units or those of one node, as a list with details; or the unit file editor.
Workspace {
    id: workspace

    property bool editing: false
    property bool opening: false // the draft is being loaded
    // {kind, key, node} of a reveal() that waits for the node list, or for the editor to close.
    property var pending: null
    readonly property NodeEngine engine: workspace.session.engine
    readonly property bool ofNode: workspace.engine.nodeId !== ""
    readonly property bool mayCreate: workspace.session.mayOperate && !workspace.editing

    function focusFilter(): bool {
        if (workspace.editing)
            return false;
        return workspace.ofNode ? ofNodeList.focusFilter() : list.focusFilter();
    }
    function reveal(kind: string, key: string, node: string): void {
        workspace.pending = {
            "kind": kind,
            "key": key,
            "node": node
        };
        if (workspace.editing)
            editor.requestClose();
        else
            workspace.showPending();
    }
    function showPending(): void {
        const target = workspace.pending;
        if (!target || workspace.editing)
            return;
        const isOfNode = target.kind === "nodeUnit";
        const node = workspace.engine.choices.find(one => one.id === target.node
                                                   || one.name === target.node);
        if (isOfNode && !node)
            return;
        workspace.pending = null;
        workspace.engine.nodeId = isOfNode ? node.id : "";
        if (isOfNode)
            ofNodeList.show("list");
        const units = isOfNode ? workspace.engine.units : workspace.session.units;
        units.clearSelection();
        units.currentKey = target.key;
        if (units.currentRow < 0)
            units.filter = "";
        if (target.kind === "unitFile")
            workspace.openExisting(target.key);
        workspace.takeFocus();
    }
    function takeFocus(): void {
        if (!workspace.visible || workspace.editing)
            return;
        if (workspace.ofNode)
            ofNodeList.focusView();
        else
            list.focusView();
    }
    function openNew(): void {
        workspace.opening = true;
        if (workspace.ofNode)
            workspace.session.draft.openNewOnNode(workspace.engine.nodeId);
        else
            workspace.session.draft.openNew();
    }
    function openExisting(name: string): void {
        workspace.opening = true;
        workspace.session.draft.openExisting(name);
    }
    // Opens the drop-in of a node's unit, as systemctl edit does.
    function openOnNode(unit: string): void {
        workspace.opening = true;
        workspace.session.draft.openOnNode(workspace.engine.nodeId, unit, false);
    }
    function openFile(file: url): void {
        workspace.opening = true;
        workspace.session.draft.openFile(file, workspace.engine.nodeId);
    }
    function edit(): void {
        workspace.opening = false;
        workspace.editing = true;
        editor.begin();
    }
    function leaveEditor(): void {
        workspace.editing = false;
        workspace.takeFocus();
        workspace.showPending();
    }

    title: qsTr("Units")
    mainTable: workspace.editing ? null : workspace.ofNode ? ofNodeList.table : list.table
    keyHelp: {
        if (workspace.editing)
            return editor.keyHelp;
        return workspace.ofNode ? ofNodeList.keyHelp : list.keyHelp;
    }
    commands: [
        Command {
            text: qsTr("New unit")
            glyph: "plus"
            shortcut: "Ctrl+N"
            enabled: workspace.mayCreate
            onTriggered: workspace.openNew()
        },
        Command {
            text: qsTr("Open unit file…")
            glyph: "open"
            shortcut: "Ctrl+O"
            enabled: workspace.mayCreate
            onTriggered: files.open()
        },
        Command {
            text: qsTr("Save to file…")
            glyph: "save"
            shortcut: "Ctrl+Shift+S"
            enabled: workspace.editing
            onTriggered: files.save()
        }
    ]
    onOfNodeChanged: handOver.restart()

    UnfinishedWork {
        readonly property UnitDraft draft: workspace.session.draft

        describe: () => workspace.editing && draft.dirty
                  ? qsTr("Unsaved unit %1").arg(draft.name).trim() : ""
        onDiscarded: {
            draft.openNew();
            workspace.leaveEditor();
        }
    }
    // The node menu restores the focus first.
    Timer {
        id: handOver

        interval: 0
        onTriggered: workspace.takeFocus()
    }
    // The editor opens once the unit file has been read, which can fail.
    Connections {
        target: workspace.session.draft

        function onOpened(): void {
            if (workspace.opening)
                workspace.edit();
        }
        function onFailed(): void {
            workspace.opening = false;
        }
    }
    Connections {
        target: workspace.engine

        function onNodeChanged(): void {
            workspace.showPending();
        }
    }
    UnitList {
        id: list

        anchors.fill: parent
        visible: !workspace.editing && !workspace.ofNode
        focus: visible
        session: workspace.session
        onNewWanted: workspace.openNew()
        onOpenWanted: files.open()
        onEditWanted: name => workspace.openExisting(name)
    }
    NodeUnitList {
        id: ofNodeList

        objectName: "nodeUnits"
        anchors.fill: parent
        visible: !workspace.editing && workspace.ofNode
        focus: visible
        session: workspace.session
        onEditWanted: unit => workspace.openOnNode(unit)
        onNewWanted: workspace.openNew()
    }
    UnitEditor {
        id: editor

        anchors.fill: parent
        visible: workspace.editing
        focus: workspace.editing
        session: workspace.session
        onSaveWanted: files.save()
        onKept: workspace.pending = null
        onClosed: workspace.leaveEditor()
    }
    UnitFilePicker {
        id: files

        anchors.fill: parent
        session: workspace.session
        acceptsDrops: workspace.mayCreate
        onChosen: file => workspace.openFile(file)
    }
}
