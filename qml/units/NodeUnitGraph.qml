// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Charts
import Quarterdeck.Models

// What the current unit pulls in and is pulled in by, as a picture that is moved and zoomed, and
// why the unit is here at all.
FocusScope {
    id: graph

    required property ConsoleSession session
    readonly property NodeEngine engine: graph.session.engine
    readonly property UnitPictures pictures: graph.engine.pictures
    readonly property string unit: graph.engine.units.currentKey
    readonly property bool drawn: graph.pictures.phase === UnitPictures.Ready
                                  && graph.pictures.root !== ""
    readonly property var steps: [
        {
            "value": "1",
            "text": qsTr("Depth 1")
        },
        {
            "value": "2",
            "text": "2"
        },
        {
            "value": "3",
            "text": "3"
        },
        {
            "value": "4",
            "text": "4"
        }
    ]
    readonly property var keyHelp: [
        {
            "keys": "+ −",
            "what": qsTr("Zoom")
        },
        {
            "keys": "← ↑ → ↓",
            "what": qsTr("Pan")
        },
        {
            "keys": "0",
            "what": qsTr("Fit to view")
        },
        {
            "keys": "1 … 4",
            "what": qsTr("Set the depth")
        },
        {
            "keys": "F5",
            "what": qsTr("Refresh")
        }
    ]

    function show(): void {
        if (graph.pictures.phase === UnitPictures.Idle)
            graph.pictures.load();
        if (graph.unit !== "")
            graph.pictures.root = graph.unit;
        else if (graph.pictures.root === "")
            graph.pictures.root = "default.target";
    }
    function take(key: int): bool {
        const acts = ({
                [Qt.Key_Plus]: () => chart.zoomAt(chart.width / 2, chart.height / 2, 1.25),
                [Qt.Key_Minus]: () => chart.zoomAt(chart.width / 2, chart.height / 2, 0.8),
                [Qt.Key_0]: () => chart.fit(),
                [Qt.Key_Left]: () => chart.panBy(60, 0),
                [Qt.Key_Right]: () => chart.panBy(-60, 0),
                [Qt.Key_Up]: () => chart.panBy(0, 60),
                [Qt.Key_Down]: () => chart.panBy(0, -60),
                [Qt.Key_F5]: () => graph.pictures.load()
            });
        if (key >= Qt.Key_1 && key <= Qt.Key_4)
            graph.pictures.depth = key - Qt.Key_0;
        else if (key in acts)
            acts[key]();
        else
            return false;
        return true;
    }

    onVisibleChanged: {
        if (graph.visible)
            graph.show();
    }
    onUnitChanged: {
        if (graph.visible)
            graph.show();
    }
    Keys.onPressed: event => {
        const plain = (event.modifiers & ~(Qt.ShiftModifier | Qt.KeypadModifier)) === 0;
        event.accepted = plain && graph.take(event.key);
    }

    Connections {
        function onPhaseChanged(): void {
            if (graph.visible && graph.pictures.phase === UnitPictures.Idle)
                graph.show(); // another node
        }

        target: graph.pictures
    }
    Rectangle {
        anchors.fill: parent
        color: Theme.table
    }
    GraphChart {
        id: chart

        objectName: "unitGraph"
        anchors.fill: parent
        anchors.bottomMargin: foot.height
        visible: graph.drawn
        focus: true
        clip: true
        boxes: graph.pictures.boxes
        lines: graph.pictures.lines
        extent: graph.pictures.extent
        current: pointer.hovered ? chart.nameAt(pointer.point.position.x, pointer.point.position.y)
                                 : ""
        colors: Theme.tones
        boxColor: Theme.raised
        gridColor: Theme.lineStrong
        edgeColor: Theme.neutral
        strongColor: Theme.textMuted
        litColor: Theme.accent
        textColor: Theme.text
        fontFamily: Theme.fontFamily
        fontSize: Theme.small
        Accessible.role: Accessible.Chart
        Accessible.name: qsTr("Dependencies of %1, %2 units").arg(graph.pictures.root).arg(
                             graph.pictures.boxes.length)
        onWidthChanged: chart.fit()
        onHeightChanged: chart.fit()
        onGraphChanged: refit.restart()

        // Boxes, lines and extent come one after the other.
        Timer {
            id: refit

            interval: 0
            onTriggered: chart.fit()
        }
        HoverHandler {
            id: pointer

            cursorShape: chart.current !== "" ? Qt.PointingHandCursor : Qt.OpenHandCursor
        }
        DragHandler {
            property point last

            target: null
            onActiveChanged: last = Qt.point(0, 0)
            onTranslationChanged: {
                chart.panBy(translation.x - last.x, translation.y - last.y);
                last = Qt.point(translation.x, translation.y);
            }
        }
        WheelHandler {
            onWheel: event => chart.zoomAt(event.x, event.y,
                                           Math.pow(1.0015, event.angleDelta.y))
        }
        TapHandler {
            onTapped: point => {
                const name = chart.nameAt(point.position.x, point.position.y);
                if (name === "")
                    return;
                graph.forceActiveFocus();
                if (graph.engine.units.rowOf(name) >= 0)
                    graph.engine.units.currentKey = name;
                graph.pictures.root = name;
            }
        }
    }
    StateView {
        anchors.fill: chart
        visible: !graph.drawn
        glyph: "link"
        kind: {
            if (graph.pictures.phase === UnitPictures.Failed)
                return "error";
            return graph.pictures.phase === UnitPictures.Loading ? "loading" : "empty";
        }
        title: {
            if (graph.pictures.phase === UnitPictures.Failed)
                return qsTr("Cannot load dependencies");
            if (graph.pictures.phase === UnitPictures.Loading)
                return qsTr("Loading dependencies");
            return qsTr("No unit selected");
        }
        text: graph.pictures.trouble
        actionText: graph.pictures.phase === UnitPictures.Failed ? qsTr("Retry") : ""
        onAction: graph.pictures.load()
    }
    Row {
        anchors.right: parent.right
        anchors.top: parent.top
        anchors.margins: Theme.md
        visible: graph.drawn
        spacing: Theme.xs

        Segmented {
            anchors.verticalCenter: parent.verticalCenter
            label: qsTr("Depth")
            value: String(graph.pictures.depth)
            choices: graph.steps
            onChosen: value => graph.pictures.depth = Number(value)
        }
        UiButton {
            glyph: "plus"
            hint: qsTr("Zoom in (+)")
            onClicked: graph.take(Qt.Key_Plus)
        }
        UiButton {
            text: "−"
            hint: qsTr("Zoom out (−)")
            onClicked: graph.take(Qt.Key_Minus)
        }
        UiButton {
            text: qsTr("Fit")
            hint: qsTr("Fit to view (0)")
            onClicked: chart.fit()
        }
        UiButton {
            glyph: "refresh"
            hint: qsTr("Refresh (F5)")
            onClicked: graph.pictures.load()
        }
    }
    NoteText {
        x: Theme.lg
        anchors.bottom: foot.top
        anchors.bottomMargin: Theme.sm
        visible: graph.drawn
        text: {
            const left = graph.pictures.left;
            const legend = qsTr("Solid: Requires. Dashed: Wants");
            return left > 0 ? qsTr("%1. Not shown: %2").arg(legend).arg(Format.grouped(left))
                            : legend;
        }
    }
    WhyRow {
        id: foot

        anchors.bottom: parent.bottom
        width: parent.width
        visible: graph.drawn
        height: graph.drawn ? implicitHeight : 0
        pictures: graph.pictures
        onUnitWanted: name => {
            if (graph.engine.units.rowOf(name) >= 0)
                graph.engine.units.currentKey = name;
            graph.pictures.root = name;
        }
    }
}
