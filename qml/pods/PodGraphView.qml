// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Charts
import Quarterdeck.Models

// Services, workloads, pods and nodes, from left to right. A click shows the object.
Item {
    id: view

    required property PodsModel model
    readonly property bool drawn: graph.boxes.length > 0

    signal objectShown

    PodGraph {
        id: graph

        model: view.visible ? view.model : null
    }
    NoticeStrip {
        id: note

        width: parent.width
        tone: Tone.Neutral
        lines: [graph.note]
    }
    GraphChart {
        id: chart

        // Changes of state must not move the picture under the user's pointer.
        readonly property string shape: `${width} ${height} ${graph.extent.height}`

        objectName: "podGraph"
        anchors.fill: parent
        anchors.topMargin: note.height
        visible: view.drawn
        clip: true
        boxes: graph.boxes
        lines: graph.lines
        extent: graph.extent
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
        Accessible.name: qsTr("Graph: %1").arg(graph.description)
        onShapeChanged: refit.restart()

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
            id: drag

            property point last

            target: null
            onActiveChanged: drag.last = Qt.point(0, 0)
            onTranslationChanged: {
                chart.panBy(drag.translation.x - drag.last.x, drag.translation.y - drag.last.y);
                drag.last = Qt.point(drag.translation.x, drag.translation.y);
            }
        }
        WheelHandler {
            onWheel: event => chart.zoomAt(event.x, event.y, Math.pow(1.0015, event.angleDelta.y))
        }
        TapHandler {
            onTapped: point => {
                view.model.show(chart.nameAt(point.position.x, point.position.y));
                view.objectShown();
            }
        }
    }
    StateView {
        anchors.fill: parent
        visible: !view.drawn && !failure.visible
        kind: view.model.loading ? "loading" : "empty"
        glyph: "link"
        title: view.model.loading ? qsTr("Loading pods") : qsTr("No pods to draw")
    }
    ListFailure {
        id: failure

        anchors.fill: parent
        visible: !view.drawn && view.model.failures.length > 0
        model: view.model
    }
}
