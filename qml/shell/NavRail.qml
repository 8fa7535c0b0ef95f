// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// The sidebar: the main views, and groups with the others. It collapses to icons.
Rectangle {
    id: rail

    required property WorkspaceStack stack
    property bool collapsed: Preferences.value("layout/sidebarCollapsed", false)

    function toggle(): void {
        rail.collapsed = !rail.collapsed;
        Preferences.setValue("layout/sidebarCollapsed", rail.collapsed);
    }

    // The item Pods opens the Kubernetes view at its pods. Later it returns to where you were.
    function open(name: string): void {
        if (name === "pods" && !rail.stack.find(name).workspace)
            rail.stack.showObject("kube", "pods", "");
        else
            rail.stack.go(name);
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
                        view => view.group === group.modelData.name && !view.pages?.length)
                    readonly property bool folds: !!group.modelData.glyph
                    readonly property bool hasCurrent:
                        rail.stack.view?.group === group.modelData.name
                    // It stays open when you leave it, so that nothing moves under the pointer.
                    property bool isOpen: !group.folds

                    visible: group.views.length > 0
                    topPadding: group.modelData.name === "network" ? Theme.md : 0
                    onHasCurrentChanged: group.isOpen = group.isOpen || group.hasCurrent
                    Component.onCompleted: group.isOpen = group.isOpen || group.hasCurrent

                    UiText {
                        x: Theme.sm
                        height: rail.collapsed ? Theme.md : 34
                        visible: !group.folds && !!group.modelData.title && rail.stack.hasAgent
                        verticalAlignment: Text.AlignBottom
                        bottomPadding: Theme.xs
                        text: rail.collapsed ? "" : group.modelData.title ?? ""
                        color: Theme.textMuted
                        font.pixelSize: Theme.caption
                        font.weight: Font.DemiBold
                        font.capitalization: Font.AllUppercase
                        Accessible.ignored: true
                    }
                    NavItem {
                        objectName: group.folds ? "group." + group.modelData.name : ""
                        width: rail.width - Theme.sm * 2
                        visible: group.folds
                        compact: rail.collapsed
                        text: group.modelData.title ?? ""
                        glyph: group.modelData.glyph ?? ""
                        keys: ""
                        alerts: group.isOpen ? 0 : rail.stack.problemsIn(group.views)
                        emphasized: group.hasCurrent
                        Accessible.role: Accessible.Link
                        // A second click closes it.
                        onClicked: {
                            group.isOpen = !group.isOpen || rail.stack.view !== group.views[0];
                            rail.stack.go(group.views[0].name);
                        }
                    }
                    Repeater {
                        model: group.views.filter(view => group.isOpen && !view.tabOf)

                        NavItem {
                            required property var modelData
                            readonly property bool hasTotal: modelData.name === "overview"

                            objectName: "view." + modelData.name
                            width: rail.width - Theme.sm * 2
                            visible: rail.stack.isListed(modelData)
                            compact: rail.collapsed
                            nested: group.folds
                            text: modelData.label ?? modelData.title
                            glyph: modelData.glyph
                            keys: modelData.keys
                            alerts: hasTotal ? rail.stack.problems.total
                                             : rail.stack.problemsIn(rail.stack.tabsOf(modelData))
                            // Only the total has a colour. The other badges just locate its parts.
                            alertColor: !hasTotal ? Theme.text
                                        : rail.stack.problems.errors > 0 ? Theme.bad : Theme.warn
                            chosen: modelData.name === rail.stack.tabs[0]?.name
                            onClicked: rail.open(modelData.name)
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
