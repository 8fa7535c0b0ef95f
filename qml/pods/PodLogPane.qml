// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Items
import Quarterdeck.Models

// The merged logs of the selected object's pods. They are followed only while this pane is visible.
Item {
    id: pane

    required property ObjectDetails details

    PodLogs {
        id: log

        details: pane.visible ? pane.details : null
        onCleared: view.follow = true
    }
    UiField {
        id: filter

        x: Theme.lg
        width: tools.x - x - Theme.sm
        label: qsTr("Filter lines")
        placeholderText: filter.label
        onTextChanged: log.lines.filter = filter.text
    }
    Row {
        id: tools

        anchors.right: parent.right
        anchors.rightMargin: Theme.lg
        spacing: Theme.sm

        Segmented {
            anchors.verticalCenter: parent.verticalCenter
            label: qsTr("Container instance")
            choices: [
                {
                    "value": "current",
                    "text": qsTr("Current")
                },
                {
                    "value": "previous",
                    "text": qsTr("Previous")
                }
            ]
            value: log.previous ? "previous" : "current"
            onChosen: value => log.previous = value === "previous"
        }
        UiButton {
            glyph: "refresh"
            hint: qsTr("Reload the logs")
            onClicked: log.reload()
        }
        UiButton {
            text: qsTr("Copy")
            hint: qsTr("Copy the lines that match the filter")
            enabled: log.lines.count > 0
            onClicked: PlainText.copy(log.text())
        }
    }
    NoticeStrip {
        id: problems

        y: filter.height + Theme.sm
        width: parent.width
        lines: log.problems
    }
    LogView {
        id: view

        anchors.top: problems.bottom
        anchors.bottom: parent.bottom
        width: parent.width
        log: log.lines
        unit: log.lines.unit
        showsState: false
    }
    StateView {
        anchors.fill: view
        visible: log.lines.count === 0
        kind: log.loading ? "loading" : "empty"
        glyph: "file"
        title: {
            if (log.loading)
                return qsTr("Loading the logs");
            return log.lines.total > 0 ? qsTr("No line matches") : qsTr("No output received");
        }
    }
}
