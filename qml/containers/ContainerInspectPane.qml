// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Items
import Quarterdeck.Models

// The runtime's own description of a container.
Item {
    id: pane

    required property ConsoleSession session
    required property var container

    ContainerInspection {
        id: inspection

        session: pane.session
        container: pane.visible && pane.session.mayOperate ? pane.container : ({})
    }
    CodeEditor {
        objectName: "containerJson"
        anchors.fill: parent
        anchors.topMargin: copy.height + Theme.sm
        visible: !placeholder.visible
        label: qsTr("Container configuration")
        readOnly: true
        text: PlainText.visible(inspection.text)
    }
    NoteText {
        x: Theme.lg
        width: copy.x - x - Theme.sm
        height: copy.height
        visible: !placeholder.visible
        text: qsTr("Includes the environment, which may hold secrets.")
    }
    UiButton {
        id: copy

        objectName: "copyContainerJson"
        anchors.right: parent.right
        anchors.rightMargin: Theme.lg
        visible: !placeholder.visible
        text: qsTr("Copy")
        onClicked: PlainText.copy(inspection.text)
    }
    StateView {
        id: placeholder

        anchors.fill: parent
        visible: inspection.text === ""
        kind: inspection.errorText !== "" ? "error" : inspection.loading ? "loading" : "empty"
        glyph: "key"
        showsClusterState: false
        title: {
            if (pane.session.readOnly)
                return qsTr("Inspecting is not available in read-only mode");
            if (!pane.session.mayOperate)
                return qsTr("Inspecting requires the operator role");
            return kind === "loading" ? qsTr("Loading the configuration")
                                      : qsTr("Cannot inspect the container");
        }
        text: pane.session.mayOperate
              ? inspection.errorText
              : qsTr("A container's configuration can contain secrets in its environment.")
        actionText: kind === "error" ? qsTr("Retry") : ""
        onAction: inspection.reload()
    }
}
