// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// The registry of workspaces, in group order. The sidebar, the menus, the shortcuts, the command
// palette, the keyboard help and the default screenshot scenes are derived from these entries.
// Each is declared in its workspace's directory. The first entry is the landing page.
WorkspaceStack {
    id: stack

    groups: [
        {"name": "overview"},
        {"name": "applications"},
        {"name": "workloads", "title": qsTr("Workloads"), "glyph": "pod"},
        {"name": "network", "title": qsTr("Ingress and network"), "glyph": "network"},
        {"name": "data", "title": qsTr("Storage"), "glyph": "store"},
        {"name": "backups"},
        {"name": "cluster", "title": qsTr("Cluster"), "glyph": "nodes"},
        {"name": "security", "title": qsTr("Users and security"), "glyph": "key"},
        {"name": "observe", "title": qsTr("Logs and health"), "glyph": "journal"},
        {"name": "tools", "title": qsTr("Tools"), "glyph": "terminal"}
    ]

    OverviewWorkspaceEntry {}
    NodesWorkspaceEntry {
        session: stack.session
    }
    RaftWorkspaceEntry {
        session: stack.session
    }
    UpdatesWorkspaceEntry {
        session: stack.session
    }
    AccessWorkspaceEntry {}
    EventsWorkspaceEntry {}
    AuditWorkspaceEntry {}
    JournalWorkspaceEntry {}
    OperationsWorkspaceEntry {}
    NetworkWorkspaceEntry {}
    AllClustersWorkspaceEntry {}
    ApplicationsWorkspaceEntry {}
    PodsWorkspaceEntry {
        session: stack.session
    }
    UnitsWorkspaceEntry {
        session: stack.session
    }
    FleetWorkspaceEntry {}
    ContainersWorkspaceEntry {}
    ImagesWorkspaceEntry {}
    StoreWorkspaceEntry {}
    ServicesWorkspaceEntry {}
    ScriptWorkspaceEntry {
        id: scripts

        session: stack.session
    }
    AutomationsWorkspaceEntry {}
    ExtensionViewsWorkspaceEntry {
        listed: scripts.hasViews || current
    }
    TerminalWorkspaceEntry {}
}
