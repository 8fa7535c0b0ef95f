// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck.Models

// The notifications of one shell. They reach the desktop while the window is not active.
NotificationCenter {
    id: center

    property bool allowsDesktop: Preferences.value("notifications/desktop", true)
    readonly property Connections settings: Connections {
        target: Preferences

        function onChanged(): void {
            center.allowsDesktop = Preferences.value("notifications/desktop", true);
        }
    }

    objectName: "notifications"
    useDesktop: center.allowsDesktop && Qt.application.state !== Qt.ApplicationActive
                && Qt.platform.pluginName !== "offscreen"
}
