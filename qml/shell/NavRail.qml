// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// The sidebar: one entry for each group, and the views of the current one. It collapses to icons.
Rectangle {
    id: rail

    required property WorkspaceStack stack
    property bool collapsed: Preferences.value("layout/sidebarCollapsed", false)

    function toggle(): void {
        rail.collapsed = !rail.collapsed;
        Preferences.setValue("layout/sidebarCollapsed", rail.collapsed);
    }

    objectName: "sidebar"
    implicitWidth: rail.collapsed ? Theme.railCollapsedWidth : Theme.railWidth
    color: Theme.surface
    Accessible.role: Accessible.PageTabList
    Accessible.name: qsTr("Workspaces")

    DetailBody {
        id: list

        anchors.fill: parent
        least: entries.height + Theme.lg

        Column {
            id: entries

            x: Theme.sm
            y: Theme.sm
            spacing: 2

            Repeater {
                model: rail.stack.groups

                Column {
                    id: group

                    required property var modelData
                    readonly property var views: rail.stack.views.filter(
                        view => view.listed && view.group === group.modelData.name)
                    readonly property bool nested: group.views.length > 1
                    readonly property bool open: rail.stack.view?.group === group.modelData.name

                    NavItem {
                        objectName: "group." + group.modelData.name
                        width: rail.width - Theme.sm * 2
                        visible: group.nested
                        compact: rail.collapsed
                        text: group.modelData.title ?? ""
                        glyph: group.modelData.glyph ?? ""
                        keys: ""
                        alerts: group.open ? 0 : group.views.reduce((sum, v) => sum + v.badge, 0)
                        emphasized: group.open
                        Accessible.role: Accessible.Link
                        onClicked: rail.stack.go(group.views[0].name)
                    }
                    Repeater {
                        model: group.open || !group.nested ? group.views : []

                        NavItem {
                            required property var modelData

                            objectName: "view." + modelData.name
                            width: rail.width - Theme.sm * 2
                            compact: rail.collapsed
                            nested: group.nested
                            text: modelData.title
                            glyph: modelData.glyph
                            keys: modelData.keys
                            alerts: modelData.badge
                            chosen: modelData.name === rail.stack.view?.name
                            onClicked: rail.stack.go(modelData.name)
                        }
                    }
                }
            }
        }
    }
    Rectangle {
        anchors.right: parent.right
        width: 1
        height: parent.height
        color: Theme.line
    }
}
