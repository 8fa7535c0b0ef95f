// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import QtQuick.Layouts
import Quarterdeck
import Quarterdeck.Models

// The alerts that the enabled extensions' rules have fired.
FocusScope {
    id: pane

    required property ConsoleSession session
    required property ExtensionStatus status
    readonly property bool unknown: pane.status.broken.length > 0 || pane.status.starting
                                    || Theme.stale

    signal extensionsWanted

    function open(alert: var): void {
        if (alert?.kind)
            pane.session.showObject(alert.kind, alert.key, "");
    }

    NoticeStrip {
        id: notice

        width: parent.width
        lines: pane.status.broken.map(item => qsTr("%1 may miss alerts. %2").arg(item.key)
                                      .arg(pane.status.problemOf(item)))
    }
    ListView {
        id: list

        anchors.top: notice.bottom
        anchors.bottom: parent.bottom
        width: parent.width
        clip: true
        focus: true
        activeFocusOnTab: true
        boundsBehavior: Flickable.StopAtBounds
        model: pane.status.alerts.length
        Accessible.role: Accessible.List
        Accessible.name: qsTr("Active alerts")
        Keys.onReturnPressed: pane.open(pane.status.alerts[list.currentIndex])

        ScrollBar.vertical: UiScrollBar {}

        delegate: Rectangle {
            id: row

            required property int index
            readonly property var alert: pane.status.alerts[row.index] ?? ({})

            width: list.width
            height: Theme.rowHeight
            color: row.ListView.isCurrentItem && list.activeFocus
                   ? Theme.selected : pointer.containsMouse ? Theme.hover : "transparent"
            Accessible.role: Accessible.ListItem
            Accessible.name: qsTr("%1: %2").arg(title.text).arg(details.text)

            RowLayout {
                anchors.fill: parent
                anchors.leftMargin: Theme.lg
                anchors.rightMargin: Theme.lg
                spacing: Theme.md

                StateMark {
                    tone: row.alert.severity === "error" ? Tone.Bad : Tone.Warn
                }
                UiText {
                    id: title

                    Layout.preferredWidth: 180
                    text: row.alert.title ?? ""
                    font.weight: Font.Medium
                    Accessible.ignored: true
                }
                UiText {
                    id: details

                    Layout.fillWidth: true
                    text: Format.oneLine(row.alert.text ?? "")
                    Accessible.ignored: true
                }
                UiText {
                    text: row.alert.stale ? qsTr("Last known state")
                                          : qsTr("Since %1").arg(Format.moment(row.alert.since))
                    color: Theme.textMuted
                    font.pixelSize: Theme.small
                }
            }
            MouseArea {
                id: pointer

                anchors.fill: parent
                hoverEnabled: true
                cursorShape: row.alert.kind ? Qt.PointingHandCursor : Qt.ArrowCursor
                onClicked: pane.open(row.alert)
            }
        }
    }
    StateView {
        anchors.fill: list
        visible: list.count === 0
        showsClusterState: false
        glyph: "bell"
        title: {
            if (pane.status.items.length > 0 && pane.unknown)
                return qsTr("The alert state is unknown");
            return pane.status.ruleCount > 0 ? qsTr("No active alerts") : qsTr("No alert rules");
        }
        text: pane.status.ruleCount > 0 ? qsTr("Alert rules: %1").arg(pane.status.ruleCount) : ""
        actionText: pane.status.ruleCount > 0 ? "" : qsTr("Show extensions")
        onAction: pane.extensionsWanted()
    }
}
