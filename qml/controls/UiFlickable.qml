// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import Quarterdeck

// An area that clips its content, stops at its ends and has a vertical scroll bar.
Flickable {
    clip: true
    boundsBehavior: Flickable.StopAtBounds

    ScrollBar.vertical: UiScrollBar {}
}
