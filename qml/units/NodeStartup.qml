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
            "what": "Choose a unit"
        },
        {
            "keys": "W",
            "what": "To the unit that it waited for"
        },
        {
            "keys": "F5",
            "what": "Read it anew"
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
                    return "No target has been reached yet";
                const later = facts.later > 0 ? "; " + Format.grouped(facts.later)
                              + " more began later or anew" : "";
                return Format.oneLine(facts.goal) + " after " + facts.total + ", "
                        + startup.bars.length + " units" + later;
            }
        }
        UiButton {
            id: again

            anchors.right: parent.right
            anchors.rightMargin: Theme.md
            anchors.verticalCenter: parent.verticalCenter
            glyph: "refresh"
            hint: "Read it anew (F5)"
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
        Accessible.name: "Start-up of " + startup.engine.nodeName + ", " + startup.bars.length
                         + " units"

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
                return "The start-up cannot be read";
            if (startup.pictures.phase === UnitPictures.Loading)
                return "Reading when each unit began";
            return "Nothing has been started yet";
        }
        text: startup.pictures.trouble
        actionText: startup.pictures.phase === UnitPictures.Failed ? "Try again" : ""
        onAction: startup.pictures.load()
    }
    Rectangle {
        id: foot

        anchors.bottom: parent.bottom
        width: parent.width
        height: startup.drawn ? 40 : 0
        visible: startup.drawn
        color: Theme.surface

        Rectangle {
            width: parent.width
            height: 1
            color: Theme.line
        }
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
                    return "The line below a bar marks the critical path: what had to be there "
                            + "before the next could begin";
                const waited = bar.waitedFor === "" ? "it waited for nothing"
                                                    : "it waited for " + Format.oneLine(
                                                          bar.waitedFor) + ", and began "
                                                      + bar.waitedText + " after that was there";
                return Format.oneLine(bar.name) + " began after " + bar.begin + ", took " + bar.text
                        + "; " + waited;
            }
        }
    }
}
