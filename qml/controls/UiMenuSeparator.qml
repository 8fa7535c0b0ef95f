// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import Quarterdeck

MenuSeparator {
    padding: Theme.xs
    contentItem: Rectangle {
        implicitHeight: 1
        color: Theme.line
    }
}
