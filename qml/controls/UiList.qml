// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import Quarterdeck

// A vertical list that clips its rows, stops at its ends and has a scroll bar.
ListView {
    id: list

    // For a delegate's opacity: the software renderer does not clip an icon that is wholly outside
    // the list. A layer would, but it is sometimes drawn black or empty.
    function showsIconOf(row: Item): bool {
        const centre = row.y + row.height / 2 - list.contentY;
        return centre > -Theme.iconSize / 2 + 2 && centre < list.height + Theme.iconSize / 2 - 2;
    }

    clip: true
    boundsBehavior: Flickable.StopAtBounds
    Accessible.role: Accessible.List

    ScrollBar.vertical: UiScrollBar {}
}
