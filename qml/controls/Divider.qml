// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// A horizontal line across its parent.
Rectangle {
    width: parent.width
    height: 1
    color: Theme.line
}
