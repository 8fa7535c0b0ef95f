// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Items
import Quarterdeck.Models

// A container's output. It is followed only while this pane is visible.
Item {
    id: pane

    required property ConsoleSession session
    required property var container

    ContainerLog {
        id: log

        session: pane.session
        container: pane.visible ? pane.container : ({})
        onCleared: view.follow = true
    }
    UiField {
        id: filter

        objectName: "containerLogFilter"
        x: Theme.lg
        width: copy.x - x - Theme.sm
        label: qsTr("Filter lines")
        placeholderText: filter.label
        onTextChanged: log.lines.filter = filter.text
    }
    UiButton {
        id: copy

        objectName: "copyContainerLog"
        anchors.right: parent.right
        anchors.rightMargin: Theme.lg
        text: qsTr("Copy")
        hint: qsTr("Copy the lines that match the filter")
        enabled: log.lines.count > 0
        onClicked: PlainText.copy(log.text())
    }
    NoticeStrip {
        id: interruption

        y: filter.height + Theme.sm
        width: parent.width
        lines: log.errorText !== "" && log.lines.count > 0
               ? [qsTr("The log was interrupted: %1").arg(log.errorText)] : []
    }
    LogView {
        id: view

        anchors.top: interruption.bottom
        anchors.bottom: parent.bottom
        width: parent.width
        log: log.lines
        unit: log.lines.unit
        showsState: false
    }
    StateView {
        anchors.fill: view
        visible: log.lines.count === 0
        kind: log.errorText !== "" ? "error" : log.loading ? "loading" : "empty"
        glyph: "file"
        title: {
            if (kind === "error")
                return qsTr("Cannot read the log");
            if (kind === "loading")
                return qsTr("Loading the log");
            return log.lines.total > 0 ? qsTr("No matching lines") : qsTr("No output received");
        }
        text: log.errorText
        actionText: kind === "error" ? qsTr("Retry") : ""
        onAction: log.reload()
    }
}
