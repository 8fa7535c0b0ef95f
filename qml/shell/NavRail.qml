// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// The sidebar: the workspaces in their groups, with badges. It collapses to icons.
Rectangle {
    id: rail

    required property WorkspaceStack stack
    property bool collapsed: Preferences.value("layout/sidebarCollapsed", false)
    readonly property int headingHeight: rail.collapsed ? 9 : rail.height < 680 ? 20 : 30
    // Rows shrink to fit a low window before the list scrolls.
    readonly property int rowHeight: {
        const headings = Object.keys(rail.stack.groups).length * rail.headingHeight;
        const rows = Math.floor((list.height - headings - Theme.xs) / rail.stack.all.length);
        return Math.max(22, Math.min(Theme.rowHeight, rows));
    }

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
        least: entries.height + Theme.xs

        Column {
            id: entries

            width: rail.width

            Repeater {
                model: rail.stack.all

                Column {
                    id: row

                    required property int index
                    required property WorkspaceEntry modelData

                    x: Theme.sm

                    Item {
                        width: button.width
                        height: rail.headingHeight
                        visible: rail.stack.all[row.index - 1]?.group !== row.modelData.group

                        UiText {
                            x: Theme.sm
                            anchors.bottom: parent.bottom
                            anchors.bottomMargin: 2
                            visible: !rail.collapsed
                            text: rail.stack.groups[row.modelData.group] ?? ""
                            color: Theme.textMuted
                            font.pixelSize: Theme.caption
                            font.capitalization: Font.AllUppercase
                            font.letterSpacing: 0.6
                            Accessible.role: Accessible.Heading
                        }
                        Rectangle {
                            anchors.centerIn: parent
                            width: Theme.iconSize
                            height: 1
                            visible: rail.collapsed && row.index > 0
                            color: Theme.lineStrong
                        }
                    }
                    NavItem {
                        id: button

                        width: rail.width - Theme.sm * 2
                        height: rail.rowHeight
                        compact: rail.collapsed
                        text: row.modelData.title
                        glyph: row.modelData.glyph
                        keys: row.modelData.keys
                        alerts: row.modelData.badge
                        chosen: row.modelData.current
                        onClicked: rail.stack.go(row.modelData.name)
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
