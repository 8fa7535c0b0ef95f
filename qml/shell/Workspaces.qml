// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Layouts
import Quarterdeck
import Quarterdeck.Models

// The registry of workspaces, in sidebar order. The sidebar, the shortcuts, the command palette,
// the keyboard help and the default screenshot scenes are derived from the entries below.
StackLayout {
    id: stack

    required property ConsoleSession session
    // The name of the visible workspace.
    property string current: "nodes"
    readonly property var all: Array.from(stack.children)
    readonly property var names: stack.all.map(entry => entry.name)
    readonly property Workspace workspace: stack.all[stack.currentIndex] ?? null

    function go(name: string): void {
        if (!stack.names.includes(name)) {
            console.warn(`Unknown workspace "${name}". Available: ${stack.names.join(", ")}`);
            return;
        }
        if (stack.session.link === ConsoleSession.Offline)
            return;
        stack.current = name;
        stack.workspace.forceActiveFocus();
    }
    function showUnit(unit: string): void {
        stack.session.engine.nodeId = "";
        stack.session.units.filter = "";
        stack.session.units.currentKey = unit;
        stack.go("units");
    }
    function showNodeUnit(unit: string, nodeId: string): void {
        stack.session.engine.nodeId = nodeId;
        stack.session.engine.units.filter = "";
        stack.session.engine.units.currentKey = unit;
        stack.go("units");
    }
    // An edit that is already in progress stays open.
    function editUnit(unit: string): void {
        stack.showUnit(unit);
        if (!units.editing)
            units.openExisting(unit);
    }
    function showPlacement(unit: string): void {
        stack.session.fleet.explain(unit);
        stack.go("fleet");
    }

    currentIndex: Math.max(0, stack.names.indexOf(stack.current))

    NodesWorkspace {
        name: "nodes"
        glyph: "nodes"
        shortcut: "Ctrl+1"
        session: stack.session
        alerts: stack.session.staleness.stale
                ? 0 : stack.session.nodes.total - stack.session.nodes.readyCount
        focus: stack.current === "nodes" // has the focus until the first go()
        onUnitWanted: unit => stack.showUnit(unit)
    }
    UnitsWorkspace {
        id: units

        name: "units"
        glyph: "units"
        shortcut: "Ctrl+2"
        session: stack.session
        alerts: stack.session.units.failedCount
        onPlacementWanted: unit => stack.showPlacement(unit)
    }
    RaftWorkspace {
        name: "raft"
        glyph: "raft"
        shortcut: "Ctrl+3"
        session: stack.session
        alerts: Object.keys(stack.session.raft.leader).length === 0
                && stack.session.raft.total > 0 ? 1 : 0
    }
    StoreWorkspace {
        name: "store"
        glyph: "store"
        shortcut: "Ctrl+4"
        session: stack.session
    }
    ScriptWorkspace {
        name: "script"
        glyph: "script"
        shortcut: "Ctrl+5"
        session: stack.session
    }
    JournalWorkspace {
        name: "journal"
        glyph: "journal"
        shortcut: "Ctrl+6"
        session: stack.session
    }
    FleetWorkspace {
        name: "fleet"
        glyph: "fleet"
        shortcut: "Ctrl+7"
        session: stack.session
        onUnitWanted: unit => stack.showUnit(unit)
        onEditWanted: unit => stack.editUnit(unit)
    }
    ServicesWorkspace {
        name: "services"
        glyph: "pulse"
        shortcut: "Ctrl+8"
        session: stack.session
    }
    TerminalWorkspace {
        name: "terminal"
        glyph: "command"
        shortcut: "Ctrl+9"
        session: stack.session
    }
    ContainersWorkspace {
        name: "containers"
        glyph: "M8 1.8 L13.5 4.8 v6.4 L8 14.2 L2.5 11.2 v-6.4 z M2.5 4.8 L8 7.8 L13.5 4.8 "
               + "M8 7.8 v6.4"
        shortcut: "Ctrl+0"
        session: stack.session
        onUnitWanted: (unit, nodeId) => nodeId ? stack.showNodeUnit(unit, nodeId)
                                               : stack.showUnit(unit)
    }
    PodsWorkspace {
        name: "pods"
        glyph: "M8 1.5 L13.6 4.75 v6.5 L8 14.5 L2.4 11.25 v-6.5 z M8 6 a2 2 0 1 0 0.01 0 z"
        shortcut: "Ctrl+Shift+P"
        session: stack.session
    }
    ImagesWorkspace {
        name: "images"
        glyph: "M8 2 L14 5 L8 8 L2 5 z M2 8 L8 11 L14 8 M2 11 L8 14 L14 11"
        session: stack.session
    }
    NetworkWorkspace {
        name: "network"
        glyph: "M8 2 a6 6 0 1 0 0.01 0 z M2 8 h12 M8 2 c-3.4 3 -3.4 9 0 12 M8 2 c3.4 3 3.4 9 0 12"
        session: stack.session
    }
    UpdatesWorkspace {
        name: "updates"
        glyph: "M8 2 a6 6 0 1 0 0.01 0 z M8 11 v-6 M5.5 7.5 L8 5 L10.5 7.5"
        session: stack.session
    }
    EventsWorkspace {
        name: "events"
        glyph: "M8 2 a6 6 0 1 0 0.01 0 z M8 4.8 v3.4 l2.3 1.5"
        session: stack.session
    }
    AccessWorkspace {
        name: "access"
        glyph: "key"
        session: stack.session
    }
}
