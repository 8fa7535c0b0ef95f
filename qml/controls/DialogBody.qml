// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// The column of a UiDialog. In a low window it scrolls, except for its DialogButtons and an
// ErrorText just above them.
Item {
    id: body

    default property alias content: column.data

    implicitHeight: column.height + Theme.md + footer.height
    Component.onCompleted: {
        const items = Array.from(column.children);
        const buttons = items.findIndex(item => item instanceof DialogButtons);
        if (buttons >= 0)
            items.slice(items[buttons - 1] instanceof ErrorText ? buttons - 1 : buttons)
                .forEach(item => item.parent = footer);
    }

    DetailBody {
        width: body.width + Theme.lg // for the scroll bar
        height: body.height - Theme.md - footer.height
        least: Math.floor(column.height)
        clip: interactive

        Column { id: column; width: body.width; spacing: Theme.md }
    }
    Column { id: footer; anchors.bottom: parent.bottom; width: body.width; spacing: Theme.md }
}
