// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Charts
import Quarterdeck.Models

// The nodes, drawn to the scale of their capacity, with their units and pods.
Panel {
    id: panel

    required property ConsoleSession session
    required property OverviewModel model
    property alias view: map
    // Changes with the cells, so that the bindings below read them again.
    property int revision: 0
    readonly property var hovered: panel.revision >= 0 && pointer.hovered
        ? map.cell(map.indexAt(pointer.point.position.x, pointer.point.position.y)) : ({})
    readonly property var focused: panel.revision >= 0 ? map.cell(map.current) : ({})
    readonly property var shown: panel.hovered.rect || !map.activeFocus ? panel.hovered
                                                                        : panel.focused

    function describe(cell: var): string {
        if (!cell.rect)
            return qsTr("No nodes");
        const label = Format.oneLine(cell.label);
        const isNode = cell.parent < 0;
        const lines = [
            isNode ? qsTr("Node %1").arg(label) : cell.kind === "unit" ? qsTr("Unit %1").arg(label)
            : cell.kind === "kube" ? qsTr("Pod %1").arg(Format.oneLine(cell.key.slice(5)))
            : qsTr("Workloads: %1").arg(Format.grouped(cell.count)),
            qsTr("State: %1").arg(cell.state)
        ];
        const used = isNode ? qsTr("%1 of %2").arg(cell.used).arg(cell.capacity) : cell.used;
        if (cell.used)
            lines.push((panel.model.byMemory ? qsTr("Memory: %1") : qsTr("CPU: %1")).arg(used));
        if (isNode)
            lines.push(qsTr("Workloads: %1").arg(Format.grouped(cell.count)));
        else if (cell.capacity)
            lines.push(qsTr("Request: %1").arg(cell.capacity));
        if (isNode && cell.failing > 0)
            lines.push(qsTr("Failing: %1").arg(Format.grouped(cell.failing)));
        return lines.join("\n");
    }
    function open(cell: var): void {
        if (cell.rect)
            panel.session.showObject(cell.kind, cell.key, cell.node);
    }
    function move(dx: int, dy: int): void {
        map.current = map.neighbor(map.current, dx, dy);
    }

    implicitHeight: 300
    title: qsTr("Cluster map")
    note: map.activeFocus ? qsTr("Arrows move · Space enters a node · Enter opens")
                          : qsTr("Workloads by usage")
    tools: [
        Segmented {
            objectName: "mapResource"
            anchors.verticalCenter: parent.verticalCenter
            height: 24
            label: qsTr("Size by")
            value: panel.model.byMemory ? "memory" : "cpu"
            choices: [
                {"value": "memory", "text": qsTr("Memory")},
                {"value": "cpu", "text": qsTr("CPU")}
            ]
            onChosen: value => panel.model.byMemory = value === "memory"
        }
    ]

    ClusterMap {
        id: map

        objectName: "clusterMap"
        anchors.fill: parent
        anchors.bottomMargin: 22
        activeFocusOnTab: true
        map: panel.model.map
        colors: Theme.tones.map((color, tone) => Theme.toneFill(tone))
        grounds: Theme.tones.map((color, tone) => Theme.toneGround(tone))
        nodeColor: Theme.sunken
        labelColor: Theme.text
        gridColor: Theme.line
        textColor: Theme.textMuted
        fontFamily: Theme.fontFamily
        fontSize: panel.width > 1200 ? Theme.small : Theme.caption
        Accessible.role: Accessible.Chart
        Accessible.name: qsTr("Cluster map: %1").arg(panel.describe(panel.focused)
                                                     .split("\n").join(", "))
        Accessible.onPressAction: panel.open(panel.focused)
        onCellsChanged: panel.revision += 1
        Keys.onLeftPressed: panel.move(-1, 0)
        Keys.onRightPressed: panel.move(1, 0)
        Keys.onUpPressed: panel.move(0, -1)
        Keys.onDownPressed: panel.move(0, 1)
        Keys.onReturnPressed: panel.open(panel.focused)
        Keys.onEnterPressed: panel.open(panel.focused)
        Keys.onSpacePressed: {
            if (panel.focused.parent >= 0)
                map.current = panel.focused.parent;
            else if (map.cell(map.current + 1).parent === map.current)
                map.current += 1;
        }

        HoverHandler {
            id: pointer

            cursorShape: Qt.PointingHandCursor
        }
        TapHandler {
            onTapped: point => panel.open(map.cell(map.indexAt(point.position.x, point.position.y)))
        }
        Rectangle {
            id: outline

            readonly property rect area: panel.shown.rect ?? Qt.rect(0, 0, 0, 0)

            visible: area.width > 0
            x: area.x
            y: area.y
            width: area.width
            height: area.height
            radius: panel.shown.kind === "kube" ? 9 : panel.shown.parent < 0 ? 5 : 2
            color: "transparent"
            border.width: 2
            border.color: Theme.focus
        }
        ChartNote {
            readonly property real below: outline.y + Math.min(outline.height, 48) + Theme.xs

            shown: outline.visible
            y: below + height > map.height ? outline.y - height - Theme.xs : below
            at: outline.x
            room: map.width
            text: shown ? panel.describe(panel.shown) : ""
        }
    }
    Row {
        anchors.bottom: parent.bottom
        anchors.bottomMargin: -Theme.xs
        spacing: Theme.md

        Repeater {
            model: [
                [Tone.Good, qsTr("Running")], [Tone.Busy, qsTr("Changing")],
                [Tone.Bad, qsTr("Failing")], [Tone.Neutral, qsTr("Inactive or unknown")],
                [-1, qsTr("Unit")], [-2, qsTr("Pod")]
            ]

            Row {
                id: entry

                required property var modelData

                visible: entry.modelData[0] >= 0 || panel.width > 500
                spacing: 5

                StateMark {
                    anchors.verticalCenter: parent.verticalCenter
                    visible: entry.modelData[0] >= 0
                    tone: Math.max(0, entry.modelData[0])
                }
                Rectangle {
                    anchors.verticalCenter: parent.verticalCenter
                    visible: entry.modelData[0] < 0
                    width: 16
                    height: 11
                    radius: entry.modelData[0] === -2 ? 5 : 1
                    color: "transparent"
                    border.color: Theme.textMuted
                }
                UiText {
                    height: 18
                    text: entry.modelData[1]
                    color: Theme.textMuted
                    font.pixelSize: Theme.caption
                    Accessible.ignored: true
                }
            }
        }
    }
}
