// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import Quarterdeck
import Quarterdeck.Items
import Quarterdeck.Models

// The notification history, and the settings for notifications.
Popup {
    id: panel

    required property NotificationCenter center
    property real maxHeight: 500
    property bool usesDesktop: true
    readonly property var entries: panel.visible ? panel.center.history : []
    readonly property var muted: Array.from(panel.center.muted)

    function follow(entry: var): void {
        if (entry === undefined)
            return;
        panel.center.markRead(entry.id);
        if (!entry.kind)
            return;
        panel.close();
        panel.center.session.showObject(entry.kind, entry.key ?? "", entry.node ?? "");
    }
    function toggleMuted(entry: var): void {
        if (entry?.eventKind)
            panel.center.setMuted(entry.eventKind, !panel.muted.includes(entry.eventKind));
    }

    width: 440
    padding: 1
    margins: Theme.sm
    focus: true
    modal: true
    dim: false
    onAboutToShow: panel.usesDesktop = Preferences.value("notifications/desktop", true)
    onOpened: list.forceActiveFocus()

    background: Rectangle {
        color: Theme.raised
        border.color: Theme.lineStrong
        radius: Theme.radius
        Accessible.role: Accessible.Dialog
        Accessible.name: qsTr("Notifications")
    }
    contentItem: Column {
        WorkspaceBar {
            id: head

            width: parent.width
            title: qsTr("Notifications")

            UiButton {
                objectName: "markAllRead"
                text: qsTr("Mark all read")
                enabled: panel.center.unread > 0
                onClicked: panel.center.markRead()
            }
            UiButton {
                objectName: "clearNotifications"
                text: qsTr("Clear")
                enabled: panel.entries.length > 0
                onClicked: panel.center.clear()
            }
        }
        UiText {
            width: parent.width
            height: Theme.xxl * 2
            visible: panel.entries.length === 0
            horizontalAlignment: Text.AlignHCenter
            text: qsTr("No notifications")
            color: Theme.textMuted
        }
        UiList {
            id: list

            objectName: "notificationList"
            width: parent.width
            height: Math.min(list.contentHeight, 560, panel.maxHeight - head.height - foot.height)
            activeFocusOnTab: true
            highlightMoveDuration: 0
            model: panel.entries.length
            Accessible.name: qsTr("Notification history")
            Keys.onReturnPressed: panel.follow(panel.entries[list.currentIndex])
            Keys.onPressed: event => {
                const entry = panel.entries[list.currentIndex];
                if (event.key === Qt.Key_M)
                    panel.toggleMuted(entry);
                else if (entry && event.matches(StandardKey.Copy))
                    PlainText.copy([entry.title, entry.text].filter(Boolean).join("\n"));
            }

            delegate: NotificationRow {
                required property int index

                width: list.width
                entry: panel.entries[index] ?? ({})
                current: list.activeFocus && list.currentIndex === index
                muted: panel.muted.includes(entry.eventKind)
                onChosen: panel.follow(entry)
                onMuteToggled: panel.toggleMuted(entry)
            }
        }
        Flow {
            id: foot

            width: parent.width
            padding: Theme.md
            spacing: Theme.sm

            UiButton {
                objectName: "desktopNotifications"
                glyph: panel.usesDesktop ? "check" : "close"
                text: panel.usesDesktop ? qsTr("Desktop notifications: on")
                                        : qsTr("Desktop notifications: off")
                onClicked: {
                    panel.usesDesktop = !panel.usesDesktop;
                    Preferences.setValue("notifications/desktop", panel.usesDesktop);
                }
            }
            Repeater {
                model: panel.muted

                UiButton {
                    required property string modelData

                    text: qsTr("Unmute %1").arg(modelData.slice(0, 40))
                    onClicked: panel.center.setMuted(modelData, false)
                }
            }
        }
    }
}
