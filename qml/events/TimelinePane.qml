// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import Quarterdeck
import Quarterdeck.Charts
import Quarterdeck.Models

// The events over time, with a lane per node. A preset or a dragged selection restricts the list.
FocusScope {
    id: pane

    required property EventsModel logs
    property real maxHeight: 300
    // Times and spans are in milliseconds. A preset or span of 0 covers all events.
    property real preset: 0
    property real presetFrom: 0
    property real span: 0
    // The right edge; 0 follows the present.
    property real pinnedTo: 0
    property real now: 0
    // {from, to}, or null.
    property var selection: null
    property var dragged: null
    property var hovered: ({})
    // The minutes and the label of each preset.
    readonly property var presets: [["15", qsTr("15 min")], ["60", qsTr("1 h")],
        ["360", qsTr("6 h")], ["1440", qsTr("24 h")], ["0", qsTr("All")]]
    readonly property real minSpan: 10000
    readonly property real maxSpan: 14 * 86400000
    readonly property real shownSpan: pane.span || Math.min(pane.maxSpan, Math.max(
        900000, chart.earliest > 0 ? pane.now - chart.earliest : 0))
    readonly property real shownTo: pane.pinnedTo || pane.now
    readonly property var range: pane.selection ?? ({
            "from": pane.presetFrom,
            "to": 0
        })
    readonly property bool isRestricted: pane.selection !== null || pane.preset > 0
    readonly property alias chart: chart

    signal opened(string key)

    function summaryOf(key: string): var {
        return pane.logs.summaryOf(key);
    }
    function refresh(): void {
        // Events older than the retention come from a capture or the demo: end the range there.
        const isPast = chart.latest > 0 && pane.logs.now() - chart.latest > pane.maxSpan / 2;
        pane.now = isPast ? chart.latest : Math.max(pane.logs.now(), chart.latest);
    }
    function choosePreset(span: real): void {
        pane.refresh();
        pane.preset = pane.span = span;
        pane.presetFrom = span > 0 ? pane.now - span : 0;
        pane.pinnedTo = 0;
        pane.selection = null;
    }
    function show(to: real, span: real): void {
        pane.span = span;
        pane.pinnedTo = to >= pane.now ? 0 : Math.max(to, pane.now - pane.maxSpan);
    }
    function zoom(factor: real, around: real): void {
        const span = Math.max(pane.minSpan, Math.min(pane.maxSpan, pane.shownSpan * factor));
        pane.show(around + (chart.to - around) * span / pane.shownSpan, span);
    }
    // Zooms around the selected event if it is visible.
    function zoomBy(factor: real): void {
        const time = pane.summaryOf(chart.currentKey).time ?? 0;
        const isVisible = time >= chart.from && time <= chart.to;
        const anchor = pane.pinnedTo ? (chart.from + chart.to) / 2 : chart.to;
        pane.zoom(factor, isVisible ? time : anchor);
    }
    function pan(by: real): void {
        pane.show(chart.to + by, pane.shownSpan);
    }
    function select(from: real, to: real): void {
        pane.selection = {
            "from": Math.floor(Math.min(from, to)),
            "to": Math.ceil(Math.max(from, to))
        };
    }
    function choose(key: string): void {
        const time = pane.summaryOf(key).time;
        if (time < pane.range.from || (pane.range.to > 0 && time > pane.range.to)) {
            pane.selection = null;
            pane.preset = pane.presetFrom = 0;
        }
        if (time < chart.from || time > chart.to)
            pane.show(time + pane.shownSpan / 2, pane.shownSpan);
        pane.logs.events.currentKey = key;
    }
    function step(by: int, acrossLanes: bool): void {
        const next = Object(chart.neighbor(by, acrossLanes));
        if (next.key === undefined)
            return;
        pane.choose(next.key);
        const top = next.lane * chart.laneHeight;
        lanes.contentY = Math.min(top, Math.max(lanes.contentY,
                                                top + chart.laneHeight - lanes.height));
    }
    function click(item: var): void {
        if (item.count === 1) {
            pane.choose(item.keys[0]);
        } else if (item.from !== undefined) {
            const to = item.to || pane.now;
            const span = Math.max(pane.minSpan, (to - item.from) * 2);
            pane.select(item.from, to);
            pane.show((item.from + to + span) / 2, span);
        }
    }
    function timeText(time: real): string {
        return Qt.formatDateTime(new Date(time), pane.now - time > 43200000 ? "MM-dd HH:mm:ss"
                                                                            : "HH:mm:ss");
    }
    function describe(item: var): string {
        if (item.node !== undefined) {
            const length = Format.span(((item.to || pane.now) - item.from) / 1000);
            const text = item.to ? qsTr("%1 was unreachable for %2, from %3")
                                 : qsTr("%1 has been unreachable for %2, since %3");
            return text.arg(item.node).arg(length).arg(pane.timeText(item.from));
        }
        const lines = Array.from(item.keys ?? []).map(key => {
            const event = pane.summaryOf(key);
            return pane.timeText(event.time) + "  "
                    + Format.oneLine((event.message ?? "").slice(0, 160));
        });
        if (item.count > lines.length)
            lines.push(qsTr("and %1 more").arg(item.count - lines.length));
        return lines.join("\n");
    }

    implicitHeight: Math.min(pane.maxHeight, tools.height + chart.laneCount * chart.laneHeight
                             + chart.axisHeight + Theme.xs)
    onVisibleChanged: pane.refresh()

    Timer {
        interval: Math.max(1000, Math.min(30000, pane.shownSpan / 500))
        running: pane.visible
        repeat: true
        triggeredOnStart: true
        onTriggered: pane.refresh()
    }
    Rectangle {
        anchors.fill: parent
        color: Theme.surface
    }
    Item {
        id: tools

        x: Theme.lg
        width: parent.width - Theme.lg * 2
        height: Theme.barHeight - Theme.xs

        Row {
            anchors.verticalCenter: parent.verticalCenter
            spacing: Theme.sm

            Segmented {
                objectName: "timelinePreset"
                anchors.verticalCenter: parent.verticalCenter
                label: qsTr("Time range")
                value: String(pane.preset / 60000)
                choices: pane.presets.map(pair => ({
                            "value": pair[0],
                            "text": pair[1]
                        }))
                onChosen: value => pane.choosePreset(Number(value) * 60000)
            }
            UiButton {
                objectName: "timelineSelection"
                visible: pane.selection !== null
                glyph: "close"
                text: qsTr("%1 to %2").arg(pane.timeText(pane.range.from))
                        .arg(pane.timeText(pane.range.to))
                hint: qsTr("Clear the selected time range")
                onClicked: pane.choosePreset(pane.preset)
            }
            NoteText {
                anchors.verticalCenter: parent.verticalCenter
                visible: pane.selection === null && pane.width > 900
                text: qsTr("Drag to select, scroll to zoom, Shift+drag to pan")
            }
        }
        Row {
            anchors.right: parent.right
            anchors.verticalCenter: parent.verticalCenter
            spacing: Theme.xs

            UiButton {
                objectName: "timelineNow"
                visible: pane.pinnedTo > 0
                text: qsTr("Now")
                onClicked: pane.pinnedTo = 0
            }
            UiButton {
                ghost: true
                glyph: "minus"
                hint: qsTr("Zoom out (-)")
                onClicked: pane.zoomBy(2)
            }
            UiButton {
                ghost: true
                glyph: "plus"
                hint: qsTr("Zoom in (+)")
                onClicked: pane.zoomBy(0.5)
            }
        }
    }
    EventTimeline {
        id: chart

        objectName: "eventTimeline"
        anchors.fill: parent
        anchors.topMargin: tools.height
        anchors.leftMargin: Theme.lg
        anchors.rightMargin: Theme.lg
        anchors.bottomMargin: Theme.xs
        focus: true
        activeFocusOnTab: true
        model: pane.logs
        from: pane.shownTo - pane.shownSpan
        to: pane.shownTo
        now: pane.now
        scrollY: lanes.contentY
        labelWidth: pane.width > 1600 ? 180 : 110
        laneHeight: pane.maxHeight > 450 ? 36 : 28
        currentKey: pane.logs.events.currentKey
        clusterLabel: qsTr("Cluster")
        outageLabel: qsTr("Unreachable")
        colors: [Theme.neutral, Theme.good, Theme.busy, Theme.warnFill, Theme.bad]
        gridColor: Theme.line
        textColor: Theme.textMuted
        groundColor: Theme.surface
        currentColor: Theme.accent
        fontFamily: Theme.fontFamily
        fontSize: Theme.small
        Accessible.role: Accessible.Chart
        Accessible.name: qsTr("Event timeline")
        Accessible.description: pane.summaryOf(chart.currentKey).message ?? ""
        onLanesChanged: pane.refresh()
        Keys.onPressed: event => {
            const pans = event.modifiers & Qt.ShiftModifier;
            const sideways = by => pans ? pane.pan(by * pane.shownSpan / 4) : pane.step(by, false);
            const action = ({
                    [Qt.Key_Left]: () => sideways(-1),
                    [Qt.Key_Right]: () => sideways(1),
                    [Qt.Key_Up]: () => pane.step(-1, true),
                    [Qt.Key_Down]: () => pane.step(1, true),
                    [Qt.Key_Equal]: () => pane.zoomBy(0.5),
                    [Qt.Key_Home]: () => pane.choosePreset(pane.preset),
                    [Qt.Key_End]: () => pane.pinnedTo = 0,
                    [Qt.Key_Return]: () => pane.opened(chart.currentKey)
                })[event.key];
            event.accepted = action !== undefined;
            if (action)
                action();
        }

        // Holds the scroll position of the lanes, which the chart paints.
        Flickable {
            id: lanes

            width: chart.width + Theme.md
            height: chart.height - chart.axisHeight
            contentHeight: chart.laneCount * chart.laneHeight
            boundsBehavior: Flickable.StopAtBounds

            ScrollBar.vertical: UiScrollBar {}
        }
        Rectangle {
            readonly property var shown: pane.dragged ?? pane.selection

            // Reads the range and width, so that a binding is evaluated when they change.
            function xOf(time: real): real {
                return chart.to > chart.from && chart.width > 0 ? chart.xOf(time) : 0;
            }

            x: shown ? Math.max(chart.labelWidth, xOf(shown.from)) : 0
            width: shown ? Math.min(chart.width, xOf(shown.to)) - x : 0
            height: lanes.height
            visible: width > 0
            color: Qt.alpha(Theme.accent, 0.14)
            border.color: Theme.accent
        }
        MouseArea {
            id: pointer

            property real pressedX: 0
            property real pressedTime: 0
            property bool pans: false
            property bool moved: false

            function timeAt(x: real): real {
                return chart.timeAt(pointer.x + x);
            }

            x: chart.labelWidth
            width: chart.width - pointer.x
            height: chart.height
            hoverEnabled: true
            preventStealing: true
            acceptedButtons: Qt.LeftButton | Qt.MiddleButton
            cursorShape: pane.hovered.from !== undefined ? Qt.PointingHandCursor : Qt.CrossCursor
            onPressed: mouse => {
                chart.forceActiveFocus();
                pointer.pressedX = mouse.x;
                pointer.pressedTime = pointer.timeAt(mouse.x);
                pointer.pans = mouse.button === Qt.MiddleButton || mouse.y > lanes.height
                        || Boolean(mouse.modifiers & Qt.ShiftModifier);
                pointer.moved = false;
            }
            onPositionChanged: mouse => {
                pane.hovered = pointer.pressed ? ({}) : chart.itemAt(pointer.x + mouse.x, mouse.y);
                const isDrag = pointer.moved || Math.abs(mouse.x - pointer.pressedX) >= 4;
                if (!pointer.pressed || !isDrag)
                    return;
                pointer.moved = true;
                const time = pointer.timeAt(mouse.x);
                if (pointer.pans)
                    pane.pan(pointer.pressedTime - time);
                else
                    pane.dragged = {
                        "from": Math.min(time, pointer.pressedTime),
                        "to": Math.max(time, pointer.pressedTime)
                    };
            }
            onReleased: mouse => {
                if (pane.dragged)
                    pane.select(pane.dragged.from, pane.dragged.to);
                else if (!pointer.moved)
                    pane.click(chart.itemAt(pointer.x + mouse.x, mouse.y));
                pane.dragged = null;
                pane.hovered = {};
            }
            onCanceled: pane.dragged = null
            onExited: pane.hovered = {}
            onDoubleClicked: mouse => {
                const item = chart.itemAt(pointer.x + mouse.x, mouse.y);
                if (item.count === 1)
                    pane.opened(item.keys[0]);
            }
            onWheel: wheel => {
                pane.hovered = {};
                if (wheel.angleDelta.x !== 0)
                    pane.pan(-wheel.angleDelta.x / 1200 * pane.shownSpan);
                else
                    pane.zoom(Math.pow(0.8, wheel.angleDelta.y / 120), pointer.timeAt(wheel.x));
            }

            UiToolTip {
                objectName: "timelineTip"
                x: pointer.mouseX + Theme.md
                y: pointer.mouseY + Theme.lg
                delay: 0
                visible: pane.hovered.from !== undefined
                text: pane.describe(pane.hovered)
            }
        }
        FocusRing {
            anchors.leftMargin: -Theme.sm
            anchors.rightMargin: -Theme.sm
            shown: chart.activeFocus
        }
    }
    Divider {
        anchors.bottom: parent.bottom
    }
}
