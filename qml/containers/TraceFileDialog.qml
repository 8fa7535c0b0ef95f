// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Items
import Quarterdeck.Models

// A saved trace: the mean rates of its processes, and its commands.
UiDialog {
    id: dialog

    required property ConsoleSession session

    function show(file: url): void {
        if (!trace.open(file))
            return;
        dialog.title = LocalFiles.path(file);
        dialog.open();
    }

    width: Math.min(860, (parent?.Window.width ?? 860) - Theme.xxl * 2)
    height: Math.min(680, (parent?.Window.height ?? 680) - Theme.xxl * 2)
    padding: Theme.sm

    ContainerTrace {
        id: trace

        session: dialog.session
    }
    SectionTitle {
        x: Theme.lg
        width: close.x - x - Theme.md
        anchors.verticalCenter: close.verticalCenter
        text: dialog.title.split("/").pop()
        note: qsTr("Mean rates over %1").arg(Format.span(trace.seconds))
    }
    UiButton {
        id: close

        y: Theme.sm
        anchors.right: parent.right
        anchors.rightMargin: Theme.lg
        text: qsTr("Close")
        onClicked: dialog.close()
    }
    TraceView {
        anchors.fill: parent
        anchors.topMargin: close.y + close.height + Theme.sm
        trace: trace
        showsContainers: true
    }
}
