// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import Quarterdeck

// A vertical list that clips its rows, stops at its ends and has a scroll bar.
ListView {
    clip: true
    boundsBehavior: Flickable.StopAtBounds
    Accessible.role: Accessible.List

    ScrollBar.vertical: UiScrollBar {}
}
