// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Charts

// A registration: whether it is there, what it says, and how much time it had left of late.
Item {
    id: row

    required property bool current
    required property bool listFocused
    required property int samples
    required property string key
    required property string name
    required property string service
    required property string record
    required property string stateText
    required property int tone
    required property double since
    required property double secondsLeft
    required property int flaps
    required property var teeth
    readonly property string leftText: {
        return row.secondsLeft < 0 ? "" : qsTr("%1 s left").arg(Math.ceil(row.secondsLeft));
    }
    readonly property string life: {
        if (Theme.stale)
            return qsTr("%1 (last known)").arg(row.stateText);
        const now = qsTr("%1 for %2").arg(row.stateText).arg(Format.span(row.since));
        if (row.flaps === 0)
            return now;
        return row.flaps === 1 ? qsTr("%1, recovered once").arg(now)
                               : qsTr("%1, recovered %2 times").arg(now).arg(row.flaps);
    }

    signal chosen

    height: 96
    Accessible.role: Accessible.ListItem
    Accessible.name: row.name + ", " + row.life + (row.leftText === "" ? "" : ", " + row.leftText)
                     + ", " + row.record
    Accessible.selected: row.current

    Rectangle {
        anchors.fill: parent
        anchors.margins: Theme.xs
        radius: Theme.radiusSmall
        color: {
            if (row.current)
                return row.listFocused ? Theme.selected : Theme.selectedIdle;
            return pointer.hovered ? Theme.hover : "transparent";
        }
    }
    HoverHandler {
        id: pointer
    }
    TapHandler {
        onTapped: row.chosen()
    }
    StateMark {
        x: Theme.lg
        y: 23 - height / 2
        tone: row.tone
    }
    Column {
        id: words

        x: 36
        y: Theme.md
        width: Math.round(row.width * 0.42) - x

        UiText {
            width: parent.width
            height: 22
            text: Format.oneLine(row.name)
            font.weight: Font.DemiBold
            maximumLineCount: 1
            Accessible.ignored: true
        }
        NoteText {
            width: parent.width
            height: 18
            text: row.service
            elide: Text.ElideMiddle
            maximumLineCount: 1
            Accessible.ignored: true
        }
        UiText {
            width: parent.width
            height: 18
            text: row.record
            mono: true
            color: Theme.textMuted
            maximumLineCount: 1
            Accessible.ignored: true
        }
        UiText {
            width: parent.width
            height: 18
            text: row.life
            color: Theme.tone(row.tone)
            font.pixelSize: Theme.small
            maximumLineCount: 1
            Accessible.ignored: true
        }
    }
    TimeChart {
        id: chart

        anchors.left: words.right
        anchors.leftMargin: Theme.md
        anchors.right: parent.right
        anchors.rightMargin: Theme.lg
        y: Theme.sm
        height: parent.height - y * 2
        series: [
            {
                "name": "",
                "values": row.teeth
            }
        ]
        samples: row.samples
        unit: "s"
        filled: true
        colors: Theme.series
        gridColor: Theme.line
        textColor: Theme.textMuted
        fontFamily: Theme.fontFamily
        fontSize: Theme.caption
        Accessible.ignored: true

        HoverHandler {
            id: overChart
        }
        ChartNote {
            readonly property double value: chart.valueAt(0, at)

            shown: overChart.hovered
            at: overChart.point.position.x
            room: chart.width
            text: {
                const ago = chart.secondsAt(at);
                return value < 0 ? qsTr("%1 s ago: not registered").arg(ago)
                                 : qsTr("%1 s ago: %2 s left").arg(ago).arg(Math.ceil(value));
            }
        }
    }
}
