// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// The buttons at the bottom right of a dialog's column.
Row {
    anchors.right: parent.right
    spacing: Theme.sm
}
