// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import Quarterdeck

// A menu of UiMenuItem and UiMenuSeparator entries.
Menu {
    id: menu

    padding: Theme.xs
    margins: Theme.xs
    delegate: UiMenuItem {}
    background: Rectangle {
        implicitWidth: 260
        color: Theme.raised
        border.color: Theme.lineStrong
        radius: Theme.radius
    }
}
