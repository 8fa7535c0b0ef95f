// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import Quarterdeck
import Quarterdeck.Models

// The button that shows the number of unread notifications and opens their history.
UiButton {
    id: bell

    required property NotificationCenter center

    function toggle(): void {
        panel.active = true;
        const popup = panel.item as Popup;
        if (popup.visible)
            popup.close();
        else
            popup.open();
    }

    objectName: "notificationBell"
    ghost: true
    glyph: "bell"
    hint: bell.center.unread > 0 ? qsTr("Notifications, %1 unread").arg(bell.center.unread)
                                 : qsTr("Notifications")
    onClicked: bell.toggle()

    Rectangle {
        x: parent.width - Theme.md - 2
        width: Math.max(height, count.implicitWidth + 6)
        height: 14
        radius: height / 2
        visible: bell.center.unread > 0
        color: Theme.bad

        UiText {
            id: count

            anchors.centerIn: parent
            text: bell.center.unread > 99 ? "99+" : bell.center.unread
            color: Theme.textOnAccent
            font.pixelSize: Theme.caption - 1
            font.weight: Font.DemiBold
            Accessible.ignored: true
        }
    }
    Loader {
        id: panel

        anchors.fill: parent
        active: false
        sourceComponent: NotificationPanel {
            parent: bell
            x: bell.width - width
            y: bell.height + Theme.xs
            maxHeight: bell.Window.height - 120
            center: bell.center
        }
    }
    GlobalCommands {
        menu: "view"

        Command {
            text: qsTr("Notifications")
            glyph: "bell"
            shortcut: "Ctrl+Shift+H"
            enabled: bell.visible
            onTriggered: bell.toggle()
        }
    }
}
