// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck.Models

// The notifications of one shell. They reach the desktop while the window is not active.
NotificationCenter {
    id: center

    required property bool isWindowActive
    property bool allowsDesktop: Preferences.value("notifications/desktop", true)
    readonly property Connections settings: Connections {
        target: Preferences

        function onChanged(): void {
            center.allowsDesktop = Preferences.value("notifications/desktop", true);
        }
    }

    objectName: "notifications"
    useDesktop: center.allowsDesktop && !center.isWindowActive
                && Qt.platform.pluginName !== "offscreen"
}
