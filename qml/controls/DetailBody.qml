// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Window
import Quarterdeck

// What stands below the head of a DetailPane. In a low window it scrolls, so that all of it has the
// room that it needs.
UiFlickable {
    id: body

    property real least: 0 // the height below which it scrolls
    readonly property Item focused: body.Window.activeFocusItem

    // Whoever goes by the keyboard sees where they are.
    function show(item: Item): void {
        const top = item.mapToItem(body.contentItem, 0, 0).y;
        const last = Math.min(top, top + item.height - body.height);
        body.contentY = Math.max(0, Math.min(top, Math.max(body.contentY, last)));
    }

    contentWidth: body.width
    contentHeight: Math.max(body.height, body.least)
    interactive: body.contentHeight > body.height
    onFocusedChanged: {
        let item = body.focused;
        while (item && item !== body.contentItem)
            item = item.parent;
        if (item)
            body.show(body.focused);
    }
}
