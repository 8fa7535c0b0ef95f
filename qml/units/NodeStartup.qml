// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import Quarterdeck
import Quarterdeck.Charts
import Quarterdeck.Models

// How the node came up: when each unit began and was there, what it waited for, and the way that
// made the start as long as it was.
FocusScope {
    id: startup

    required property ConsoleSession session
    readonly property NodeEngine engine: startup.session.engine
    readonly property UnitPictures pictures: startup.engine.pictures
    readonly property var facts: startup.pictures.startup
    readonly property var bars: startup.pictures.bars
    readonly property bool drawn: startup.pictures.phase === UnitPictures.Ready
                                  && startup.bars.length > 0
    readonly property var current: startup.bars[startup.row] ?? null
    property int row: -1
    readonly property var keyHelp: [
        {
            "keys": "↑ ↓",
            "what": qsTr("Select a unit")
        },
        {
            "keys": "W",
            "what": qsTr("Go to the unit that it waited for")
        },
        {
            "keys": "F5",
            "what": qsTr("Refresh")
        }
    ]

    function choose(row: int): void {
        if (startup.bars.length === 0)
            return;
        startup.row = Math.max(0, Math.min(startup.bars.length - 1, row));
        const name = startup.bars[startup.row].name;
        if (startup.engine.units.rowOf(name) >= 0)
            startup.engine.units.currentKey = name;
        const top = startup.row * chart.rowHeight;
        const room = chart.height - chart.headHeight;
        scroll.contentY = Math.max(0, Math.min(top, Math.max(scroll.contentY,
                                                             top + chart.rowHeight - room)));
    }
    function take(key: int): bool {
        const acts = ({
                [Qt.Key_Down]: () => startup.choose(startup.row + 1),
                [Qt.Key_Up]: () => startup.choose(startup.row - 1),
                [Qt.Key_Home]: () => startup.choose(0),
                [Qt.Key_End]: () => startup.choose(startup.bars.length - 1),
                [Qt.Key_W]: () => {
                    if (startup.current && startup.current.before >= 0)
                        startup.choose(startup.current.before);
                },
                [Qt.Key_F5]: () => startup.pictures.load()
            });
        if (!(key in acts))
            return false;
        acts[key]();
        return true;
    }

    function show(): void {
        if (startup.visible && startup.pictures.phase === UnitPictures.Idle)
            startup.pictures.load();
    }

    onVisibleChanged: startup.show()
    Keys.onPressed: event => event.accepted = event.modifiers === Qt.NoModifier
                             && startup.take(event.key)

    Connections {
        function onPhaseChanged(): void {
            startup.show(); // another node
        }

        target: startup.pictures
    }
    Rectangle {
        anchors.fill: parent
        color: Theme.table
    }
    Item {
        id: head

        width: parent.width
        height: 40
        visible: startup.drawn

        UiText {
            x: Theme.lg
            width: parent.width - x - again.width - Theme.xl
            height: parent.height
            maximumLineCount: 1
            text: {
                const facts = startup.facts;
                if (!facts.goal)
                    return qsTr("No target has been reached yet");
                const reached = qsTr("%1 reached after %2, %3 units").arg(
                                  Format.oneLine(facts.goal)).arg(facts.total).arg(
                                  startup.bars.length);
                return facts.later > 0 ? qsTr("%1; %2 more started later").arg(reached).arg(
                                             Format.grouped(facts.later)) : reached;
            }
        }
        UiButton {
            id: again

            anchors.right: parent.right
            anchors.rightMargin: Theme.md
            anchors.verticalCenter: parent.verticalCenter
            glyph: "refresh"
            hint: qsTr("Refresh (F5)")
            onClicked: startup.pictures.load()
        }
    }
    StartupChart {
        id: chart

        objectName: "startupChart"
        anchors.top: head.bottom
        anchors.bottom: foot.top
        width: parent.width
        visible: startup.drawn
        focus: true
        clip: true
        bars: startup.bars
        wholeUs: startup.facts.wholeUs ?? 1
        offset: scroll.contentY
        currentRow: startup.row
        colors: Theme.tones
        groundColor: Theme.table
        currentColor: Theme.selectedIdle
        criticalColor: Theme.warn
        nameColor: Theme.text
        textColor: Theme.textMuted
        gridColor: Theme.line
        fontFamily: Theme.fontFamily
        fontSize: Theme.small
        Accessible.role: Accessible.Chart
        Accessible.name: qsTr("Startup of %1, %2 units").arg(startup.engine.nodeName).arg(
                             startup.bars.length)

        TapHandler {
            onTapped: point => {
                startup.forceActiveFocus();
                const row = chart.rowAt(point.position.y);
                if (row >= 0)
                    startup.choose(row);
            }
        }
        Flickable {
            id: scroll

            // The chart notifies rowHeight whenever it scrolls, which would form a binding loop.
            readonly property int rowHeight: chart.rowHeight

            anchors.fill: parent
            anchors.topMargin: chart.headHeight
            contentHeight: startup.bars.length * scroll.rowHeight
            boundsBehavior: Flickable.StopAtBounds

            ScrollBar.vertical: UiScrollBar {}
        }
    }
    StateView {
        anchors.fill: parent
        visible: !startup.drawn
        glyph: "play"
        kind: {
            if (startup.pictures.phase === UnitPictures.Failed)
                return "error";
            return startup.pictures.phase === UnitPictures.Loading ? "loading" : "empty";
        }
        title: {
            if (startup.pictures.phase === UnitPictures.Failed)
                return qsTr("Cannot load startup times");
            if (startup.pictures.phase === UnitPictures.Loading)
                return qsTr("Loading startup times");
            return qsTr("No unit has started yet");
        }
        text: startup.pictures.trouble
        actionText: startup.pictures.phase === UnitPictures.Failed ? qsTr("Retry") : ""
        onAction: startup.pictures.load()
    }
    Rectangle {
        id: foot

        anchors.bottom: parent.bottom
        width: parent.width
        height: startup.drawn ? 40 : 0
        visible: startup.drawn
        color: Theme.surface

        Divider {}
        UiText {
            x: Theme.lg
            width: parent.width - x * 2
            height: parent.height
            font.pixelSize: Theme.small
            color: startup.current ? Theme.text : Theme.textMuted
            maximumLineCount: 1
            text: {
                const bar = startup.current;
                if (!bar)
                    return qsTr("Underlined bars are on the critical path");
                const times = qsTr("%1 started after %2 and took %3").arg(
                                Format.oneLine(bar.name)).arg(bar.begin).arg(bar.text);
                if (bar.waitedFor === "")
                    return times;
                return qsTr("%1; it started %2 after %3").arg(times).arg(bar.waitedText).arg(
                            Format.oneLine(bar.waitedFor));
            }
        }
    }
}
