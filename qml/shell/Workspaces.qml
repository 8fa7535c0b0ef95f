// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// The registry of workspaces, in sidebar order. The sidebar, the menus, the shortcuts, the command
// palette, the keyboard help and the default screenshot scenes are derived from these entries.
// The first entry is the landing page.
WorkspaceStack {
    id: stack

    groups: ({
            "cluster": qsTr("Cluster"),
            "workloads": qsTr("Workloads"),
            "data": qsTr("Data"),
            "observe": qsTr("Observe"),
            "tools": qsTr("Tools")
        })

    WorkspaceEntry {
        name: "overview"
        title: qsTr("Overview")
        file: "OverviewWorkspace.qml"
        group: "cluster"
        glyph: "overview"
        letter: "o"
    }
    WorkspaceEntry {
        name: "nodes"
        title: qsTr("Nodes")
        file: "NodesWorkspace.qml"
        group: "cluster"
        glyph: "nodes"
        shortcut: "Ctrl+1"
        letter: "n"
        kinds: ["node"]
        badge: stack.session.staleness.stale
               ? 0 : stack.session.nodes.total - stack.session.nodes.readyCount
    }
    WorkspaceEntry {
        name: "raft"
        title: qsTr("Raft")
        file: "RaftWorkspace.qml"
        group: "cluster"
        glyph: "raft"
        shortcut: "Ctrl+3"
        letter: "r"
        kinds: ["member"]
        badge: Object.keys(stack.session.raft.leader).length === 0
               && stack.session.raft.total > 0 ? 1 : 0
    }
    WorkspaceEntry {
        name: "updates"
        title: qsTr("Updates")
        file: "UpdatesWorkspace.qml"
        group: "cluster"
        glyph: "update"
        letter: "d"
        kinds: ["channel", "release", "updateGroup", "nodeUpdate"]
        badge: stack.session.staleness.stale
               ? 0 : Array.from(rollouts.groups).filter(group => group.state === "Halted").length

        UpdatesModel {
            id: rollouts

            session: stack.session
        }
    }
    WorkspaceEntry {
        name: "network"
        title: qsTr("Network")
        file: "NetworkWorkspace.qml"
        group: "cluster"
        glyph: "network"
        letter: "w"
        kinds: ["overlayNode"]
    }
    WorkspaceEntry {
        name: "access"
        title: qsTr("Access")
        file: "AccessWorkspace.qml"
        kinds: ["certificate"]
        group: "cluster"
        glyph: "key"
        letter: "a"
    }
    WorkspaceEntry {
        name: "clusters"
        title: qsTr("All clusters")
        file: "AllClustersWorkspace.qml"
        group: "cluster"
        glyph: "M2 2.5 h5 v4.5 h-5 z M9 2.5 h5 v4.5 h-5 z M4.5 7 v3 h7 v-3 M8 10 v3.5 M5 13.5 h6"
        letter: "l"
    }
    WorkspaceEntry {
        name: "units"
        title: qsTr("Units")
        file: "UnitsWorkspace.qml"
        group: "workloads"
        glyph: "units"
        shortcut: "Ctrl+2"
        letter: "u"
        kinds: ["unit", "nodeUnit", "unitFile"]
        badge: stack.session.units.failedCount
    }
    WorkspaceEntry {
        name: "fleet"
        title: qsTr("Fleet")
        file: "FleetWorkspace.qml"
        group: "workloads"
        glyph: "fleet"
        shortcut: "Ctrl+7"
        letter: "f"
        kinds: ["placement", "task"]
    }
    WorkspaceEntry {
        name: "pods"
        title: qsTr("Pods")
        file: "PodsWorkspace.qml"
        group: "workloads"
        glyph: "pod"
        shortcut: "Ctrl+Shift+P"
        letter: "p"
        kinds: ["kube"]
        badge: stack.session.staleness.stale ? 0 : Math.max(0, failingPods.count)

        FailingPods {
            id: failingPods

            session: stack.session
            active: true
        }
    }
    WorkspaceEntry {
        name: "containers"
        title: qsTr("Containers")
        file: "ContainersWorkspace.qml"
        group: "workloads"
        glyph: "container"
        shortcut: "Ctrl+0"
        letter: "c"
        kinds: ["container"]
    }
    WorkspaceEntry {
        name: "images"
        title: qsTr("Images")
        file: "ImagesWorkspace.qml"
        group: "workloads"
        glyph: "image"
        letter: "i"
        kinds: ["image"]
    }
    WorkspaceEntry {
        name: "store"
        title: qsTr("Store")
        file: "StoreWorkspace.qml"
        group: "data"
        glyph: "store"
        shortcut: "Ctrl+4"
        letter: "k"
        kinds: ["key"]
    }
    WorkspaceEntry {
        name: "services"
        title: qsTr("Services")
        file: "ServicesWorkspace.qml"
        group: "data"
        glyph: "pulse"
        shortcut: "Ctrl+8"
        letter: "v"
    }
    WorkspaceEntry {
        name: "events"
        title: qsTr("Events")
        file: "EventsWorkspace.qml"
        group: "observe"
        glyph: "clock"
        letter: "e"
        kinds: ["events"]
    }
    WorkspaceEntry {
        name: "audit"
        title: qsTr("Audit log")
        file: "AuditWorkspace.qml"
        group: "observe"
        glyph: "audit"
        letter: "h"
        kinds: ["audit"]
    }
    WorkspaceEntry {
        name: "journal"
        title: qsTr("Journal")
        file: "JournalWorkspace.qml"
        group: "observe"
        glyph: "journal"
        shortcut: "Ctrl+6"
        letter: "j"
        kinds: ["journal"]
    }
    WorkspaceEntry {
        name: "script"
        title: qsTr("Scripts")
        file: "ScriptWorkspace.qml"
        group: "tools"
        glyph: "script"
        shortcut: "Ctrl+5"
        letter: "s"
        kinds: ["script"]
        badge: extensionStatus.badge

        ExtensionStatus {
            id: extensionStatus

            extensions: stack.session.script.extensions
        }
    }
    WorkspaceEntry {
        name: "views"
        title: qsTr("Extension views")
        file: "ExtensionViewsWorkspace.qml"
        group: "tools"
        glyph: "plug"
        letter: "x"
        kinds: ["extensionView"]
    }
    WorkspaceEntry {
        name: "terminal"
        title: qsTr("Terminal")
        file: "TerminalWorkspace.qml"
        group: "tools"
        glyph: "terminal"
        shortcut: "Ctrl+9"
        letter: "t"
        kinds: ["shell"]
    }
}
