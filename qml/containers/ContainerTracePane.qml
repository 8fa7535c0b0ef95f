// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// The live trace of a running container. The node traces only while it is visible.
Item {
    id: pane

    required property ConsoleSession session
    required property var container
    required property bool stale
    readonly property bool running: ["Running", "Paused"].includes(pane.container.state)
    readonly property bool possible: pane.running && pane.session.mayOperate

    ContainerTrace {
        id: trace

        session: pane.session
        container: pane.visible && pane.possible ? pane.container : ({})
    }
    FilePicker {
        id: picker

        objectName: "saveTraceFile"
        title: qsTr("Save the trace")
        saving: true
        suffix: "trace"
        nameFilters: [qsTr("Traces (*.trace)")]
        onChosen: file => trace.save(file)
    }
    NoteText {
        x: Theme.lg
        width: save.x - x - Theme.sm
        height: save.height
        visible: !placeholder.visible
        text: qsTr("Recorded: %1. Commands may hold secrets.").arg(Format.span(trace.seconds))
    }
    UiButton {
        id: save

        objectName: "saveTrace"
        anchors.right: parent.right
        anchors.rightMargin: Theme.lg
        z: 1
        visible: trace.seconds > 0 || !placeholder.visible // also after the trace has failed
        text: qsTr("Save…")
        onClicked: picker.open()
    }
    TraceView {
        anchors.fill: parent
        anchors.topMargin: save.height + Theme.sm
        visible: !placeholder.visible
        trace: trace
    }
    StateView {
        id: placeholder

        anchors.fill: parent
        visible: !pane.possible || pane.stale || trace.loading || trace.errorText !== ""
        kind: !pane.possible ? "empty" : pane.stale || trace.errorText !== "" ? "error" : "loading"
        glyph: pane.session.mayOperate ? "pulse" : "key"
        title: {
            if (pane.session.readOnly)
                return qsTr("Tracing is not available in read-only mode");
            if (!pane.session.mayOperate)
                return qsTr("Tracing requires the operator role");
            if (!pane.running)
                return qsTr("The container is not running");
            return kind === "error" ? qsTr("Cannot trace the container")
                                    : qsTr("Waiting for the first sample");
        }
        text: {
            if (!pane.session.mayOperate)
                return qsTr("Command lines can contain secrets.");
            return pane.stale ? qsTr("The container's state is out of date.") : trace.errorText;
        }
        actionText: trace.errorText !== "" ? qsTr("Retry") : ""
        onAction: trace.reload()
    }
}
