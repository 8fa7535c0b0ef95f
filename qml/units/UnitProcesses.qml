// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// What a node's unit uses, second by second, and its processes as a tree.
FocusScope {
    id: view

    required property NodeEngine engine
    required property bool may // the user may send signals
    readonly property UnitActivity activity: view.engine.activity
    readonly property ProcessList processes: view.activity.processes
    // With some processes in sight.
    readonly property real least: charts.height + heading.height + foot.height + 150
    readonly property real chartWidth: (charts.width - charts.columnSpacing) / 2

    function kill(): void {
        if (view.may && view.processes.count > 0)
            question.begin(view.activity.unit, view.processes.currentPid);
    }
    function choose(row: int): void {
        if (row < 0 || row >= view.processes.count)
            return;
        view.processes.currentPid = view.processes.pidAt(row);
        list.positionViewAtIndex(row, ListView.Contain);
    }

    Grid {
        id: charts

        width: parent.width
        columns: 2
        columnSpacing: Theme.sm
        rowSpacing: Theme.sm

        UseChart {
            width: view.chartWidth
            title: qsTr("CPU")
            samples: view.activity.samples
            use: view.activity.cpu
            decimals: 1
        }
        UseChart {
            width: view.chartWidth
            title: qsTr("Memory")
            samples: view.activity.samples
            use: view.activity.memory
            decimals: 1
        }
        UseChart {
            width: view.chartWidth
            title: qsTr("Disk I/O")
            samples: view.activity.samples
            use: view.activity.disk
            decimals: 1
        }
        UseChart {
            width: view.chartWidth
            title: qsTr("Tasks")
            samples: view.activity.samples
            use: view.activity.tasks
        }
    }
    SectionTitle {
        id: heading

        anchors.top: charts.bottom
        anchors.topMargin: Theme.sm
        width: parent.width
        text: qsTr("Processes")
        note: {
            if (!view.activity.known)
                return "";
            return view.activity.byGroup ? qsTr("usage from the cgroup")
                                         : qsTr("usage summed over processes");
        }
    }
    UiList {
        id: list

        objectName: "unitProcesses"
        anchors.top: heading.bottom
        anchors.bottom: foot.top
        width: parent.width
        focus: true
        activeFocusOnTab: true
        keyNavigationEnabled: false
        model: view.processes
        Accessible.name: qsTr("Processes of %1").arg(view.activity.unit)
        Keys.onUpPressed: view.choose(Math.max(0, view.processes.currentRow - 1))
        Keys.onDownPressed: view.choose(Math.min(view.processes.count - 1,
                                                 view.processes.currentRow + 1))

        delegate: ProcessRow {
            id: row

            width: list.width
            current: row.pid === view.processes.currentPid
            focused: list.activeFocus
            onChosen: {
                list.forceActiveFocus();
                view.choose(row.index);
            }
        }
    }
    UiText {
        anchors.centerIn: list
        width: list.width - Theme.lg * 2
        visible: view.processes.count === 0
        horizontalAlignment: Text.AlignHCenter
        wrapMode: Text.Wrap
        maximumLineCount: 3
        color: Theme.textMuted
        text: {
            if (view.activity.trouble !== "")
                return view.activity.trouble;
            return view.activity.known ? qsTr("No processes") : qsTr("Loading…");
        }
    }
    Item {
        id: foot

        anchors.bottom: parent.bottom
        width: parent.width
        height: Theme.controlHeight + Theme.sm * 2

        UiButton {
            objectName: "unitKill"
            anchors.verticalCenter: parent.verticalCenter
            enabled: view.may && view.processes.count > 0
            danger: true
            text: qsTr("Send a signal")
            hint: qsTr("Signal one process or all of them (Shift+X)")
            onClicked: view.kill()
        }
    }
    KillDialog {
        id: question

        objectName: "killQuestion"
        onConfirmed: (name, pid) => view.engine.kill(question.unit, name, pid)
    }
}
