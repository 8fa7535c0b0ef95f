// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import QtQuick.Templates as T
import Quarterdeck
import Quarterdeck.Models

// Panes side by side, or one above the other. The proportions that the user drags are remembered.
SplitView {
    id: split

    readonly property bool horizontal: split.orientation === Qt.Horizontal
    property var sharesBeforeDrag: []

    // Names a pane by the object names of its ancestors up to the workspace.
    function keyOf(pane: int): string {
        let path = (split.horizontal ? "h" : "v") + split.count + "-" + pane;
        for (let item = split; item; item = item.parent) {
            path = item.objectName ? item.objectName + "-" + path : path;
            if (item instanceof Workspace)
                break;
        }
        return "layout/split/" + path;
    }
    function shares(): var {
        return Array.from(split.contentChildren).map(
            pane => split.horizontal ? pane.width / split.width : pane.height / split.height);
    }
    function restore(): void {
        Array.from(split.contentChildren).forEach((pane, index) => {
            const share = Preferences.value(split.keyOf(index), 0);
            if (!(share > 0 && share < 1))
                return;
            if (split.horizontal)
                pane.SplitView.preferredWidth = Qt.binding(() => Math.round(share * split.width));
            else
                pane.SplitView.preferredHeight = Qt.binding(() => Math.round(share * split.height));
        });
    }

    Component.onCompleted: split.restore()
    onResizingChanged: {
        if (split.resizing) {
            split.sharesBeforeDrag = split.shares();
            return;
        }
        split.shares().forEach((share, index) => {
            if (share !== split.sharesBeforeDrag[index])
                Preferences.setValue(split.keyOf(index), share);
        });
        split.restore();
    }

    handle: Rectangle {
        id: line

        implicitWidth: 1
        implicitHeight: 1
        color: T.SplitHandle.hovered || T.SplitHandle.pressed ? Theme.accent : Theme.line

        // Wider than it is drawn: a line of one pixel is hard to take hold of.
        containmentMask: Item {
            x: -4
            y: -4
            width: line.width + 8
            height: line.height + 8
        }
    }
}
