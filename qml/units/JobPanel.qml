// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// A node's job queue as it is now: what runs, and what waits for what. Without jobs it is a line.
Rectangle {
    id: panel

    required property ConsoleSession session
    readonly property NodeEngine engine: panel.session.engine
    readonly property NodeJobsModel jobs: panel.engine.jobs
    readonly property int shownRows: Math.min(6, panel.jobs.count)
    readonly property bool may: panel.session.mayOperate
                                && panel.session.link === ConsoleSession.Live

    height: visible ? 34 + panel.shownRows * 28 + (panel.shownRows > 0 ? Theme.xs : 0) : 0
    visible: panel.jobs.phase === LiveTable.Ready
    color: Theme.surface
    Accessible.role: Accessible.Grouping
    Accessible.name: qsTr("Jobs")

    Divider {}
    UiText {
        id: title

        x: Theme.lg
        height: 34
        text: qsTr("Jobs")
        font.pixelSize: Theme.small
        font.weight: Font.DemiBold
        Accessible.role: Accessible.Heading
    }
    NoteText {
        anchors.left: title.right
        anchors.leftMargin: Theme.md
        height: 34
        text: {
            const all = panel.jobs.total;
            if (panel.jobs.phase !== LiveTable.Ready)
                return panel.jobs.phase === LiveTable.Failed ? qsTr("Cannot load jobs")
                                                             : qsTr("Loading");
            if (panel.jobs.hasStaleRows)
                return qsTr("Unknown: the node is unreachable");
            if (all === 0)
                return qsTr("No jobs");
            const running = panel.jobs.runningCount;
            return qsTr("%1 running, %2 waiting").arg(Format.grouped(running)).arg(
                        Format.grouped(all - running));
        }
    }
    UiList {
        id: rows

        objectName: "jobRows"
        y: 34
        width: parent.width
        height: panel.shownRows * 28
        model: panel.jobs
        activeFocusOnTab: panel.jobs.count > 0
        Accessible.name: qsTr("Jobs")

        delegate: Item {
            id: row

            required property int index
            required property var cells
            required property int tone
            readonly property string unit: row.cells[NodeJobsModel.UnitName]
            readonly property string waits: row.cells[NodeJobsModel.WaitsFor]
            readonly property string note: {
                if (row.waits !== "")
                    return qsTr("waiting for %1").arg(Format.oneLine(row.waits));
                return row.cells[NodeJobsModel.State];
            }

            width: rows.width
            height: 28
            Accessible.role: Accessible.ListItem
            Accessible.name: row.unit + ", " + row.cells[NodeJobsModel.Type] + ", " + row.note

            StateMark {
                x: Theme.lg
                anchors.verticalCenter: parent.verticalCenter
                tone: row.tone
            }
            NoteText {
                x: Theme.lg + 18
                width: 64
                height: parent.height
                text: row.cells[NodeJobsModel.Type]
                Accessible.ignored: true
            }
            UiText {
                id: unitText

                x: Theme.lg + 88
                width: Math.min(implicitWidth, (row.width - x - 60) * 0.5)
                height: parent.height
                text: Format.oneLine(row.unit)
                maximumLineCount: 1
                Accessible.ignored: true
            }
            UiText {
                anchors.left: unitText.right
                anchors.leftMargin: Theme.lg
                anchors.right: cancelButton.left
                anchors.rightMargin: Theme.sm
                height: parent.height
                text: row.note
                maximumLineCount: 1
                color: row.waits !== "" ? Theme.warn : Theme.textMuted
                font.pixelSize: Theme.small
                Accessible.ignored: true
            }
            UiButton {
                id: cancelButton

                anchors.right: parent.right
                anchors.rightMargin: Theme.md
                anchors.verticalCenter: parent.verticalCenter
                implicitHeight: 24
                ghost: true
                glyph: "close"
                hint: qsTr("Cancel job %1").arg(row.cells[NodeJobsModel.Id])
                enabled: panel.may
                onClicked: panel.engine.cancelJob(row.cells[NodeJobsModel.Id])
            }
        }
    }
}
