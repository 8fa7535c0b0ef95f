// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Items

// The output of containers, with a filter.
Item {
    id: pane

    // A ContainerLog or a PodLogs.
    required property var log
    property string errorText
    property alias problems: interruption.lines
    property alias tools: tools.data

    Component.onCompleted: pane.log.cleared.connect(view.followEnd)

    UiField {
        id: filter

        objectName: "containerLogFilter"
        x: Theme.lg
        width: tools.x - x - Theme.sm
        label: qsTr("Filter lines")
        placeholderText: filter.label
        onTextChanged: pane.log.lines.filter = filter.text
    }
    Row {
        id: tools

        x: copy.x - (width > 0 ? width + Theme.sm : 0)
        spacing: Theme.sm
    }
    UiButton {
        id: copy

        objectName: "copyContainerLog"
        anchors.right: parent.right
        anchors.rightMargin: Theme.lg
        text: qsTr("Copy")
        hint: qsTr("Copy the lines that match the filter")
        enabled: pane.log.lines.count > 0
        onClicked: PlainText.copy(pane.log.text())
    }
    NoticeStrip {
        id: interruption

        y: filter.height + Theme.sm
        width: parent.width
        lines: pane.errorText !== "" && pane.log.lines.count > 0
               ? [qsTr("The log was interrupted: %1").arg(pane.errorText)] : []
    }
    LogView {
        id: view

        anchors.top: interruption.bottom
        anchors.bottom: parent.bottom
        width: parent.width
        log: pane.log.lines
        unit: pane.log.lines.unit
        showsState: false
    }
    StateView {
        anchors.fill: view
        visible: pane.log.lines.count === 0
        kind: pane.errorText !== "" ? "error" : pane.log.loading ? "loading" : "empty"
        glyph: "file"
        title: {
            if (kind === "error")
                return qsTr("Cannot read the log");
            if (kind === "loading")
                return qsTr("Loading the log");
            return pane.log.lines.total > 0 ? qsTr("No matching lines")
                                            : qsTr("No output received");
        }
        text: pane.errorText
        actionText: kind === "error" ? qsTr("Retry") : ""
        onAction: pane.log.reload()
    }
}
