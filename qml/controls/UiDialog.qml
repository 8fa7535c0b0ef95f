// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import QtQuick.Templates as T
import Quarterdeck
import Quarterdeck.Models

// A modal pane over the window.
Popup {
    id: dialog

    property string title
    property Item before: null // who had the keyboard

    anchors.centerIn: T.Overlay.overlay
    width: 460
    height: Math.min(dialog.implicitHeight, (T.Overlay.overlay?.height || Infinity) - Theme.lg)
    padding: Theme.xl
    modal: true
    focus: true
    closePolicy: Popup.CloseOnEscape
    onAboutToShow: dialog.before = dialog.parent.Window.activeFocusItem
    onClosed: {
        // It goes back, unless the answer has led elsewhere.
        const holder = dialog.parent.Window.activeFocusItem;
        const isFree = !holder || holder === dialog.parent.Window.contentItem;
        if (isFree && dialog.before && dialog.before.visible)
            dialog.before.forceActiveFocus();
        dialog.before = null;
    }

    // A dialog of a cluster that is no longer visible must not stay over another cluster.
    Connections {
        target: Clusters
        enabled: dialog.visible

        function onChanged(): void {
            Qt.callLater(() => dialog.parent?.visible || dialog.close());
        }
    }

    background: Rectangle {
        color: Theme.surface
        radius: Theme.radius + 4
        border.color: Theme.lineStrong
        Accessible.role: Accessible.Dialog
        Accessible.name: dialog.title

        Loader {
            anchors.fill: parent
            // A dialog that any click dismisses, such as the palette, has nothing to lose.
            active: dialog.visible && dialog.closePolicy === Popup.CloseOnEscape
            sourceComponent: DraftGuard { frame: dialog.background.parent }
        }
    }
    T.Overlay.modal: Rectangle {
        color: Theme.shade
    }
}
