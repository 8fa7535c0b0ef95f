// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Shapes
import Quarterdeck
import Quarterdeck.Models

// A box for each site. Each pair of sites has its own lane below them, so no labels overlap.
Item {
    id: diagram

    required property MeshModel model
    readonly property int sites: diagram.model.siteNames.length
    readonly property real pitch: Math.min(320, diagram.width / Math.max(1, diagram.sites))
    readonly property int boxHeight: Theme.rowHeight * 3

    // Where the line to `other` leaves the box of `site`.
    function portOf(site: int, other: int): real {
        const offset = Math.sign(other - site) * diagram.sites - (other - site);
        return (site + 0.5) * diagram.pitch - Theme.md / 2 + offset * Theme.sm;
    }
    function laneOf(from: int, to: int): real {
        return diagram.boxHeight + (to * (to - 1) / 2 + to - from) * Theme.rowHeight;
    }

    height: diagram.laneOf(0, diagram.sites - 1) + Theme.md

    Repeater {
        model: diagram.sites

        Rectangle {
            id: box

            required property int index

            x: box.index * diagram.pitch
            width: diagram.pitch - Theme.md
            height: diagram.boxHeight
            radius: Theme.radius
            color: Theme.sunken
            border.color: Theme.lineStrong

            Column {
                anchors.fill: parent
                anchors.margins: Theme.sm

                UiText {
                    width: parent.width
                    horizontalAlignment: Text.AlignHCenter
                    text: qsTr("Site %1").arg(
                              Format.oneLine(diagram.model.siteNames[box.index] ?? ""))
                    font.weight: Font.DemiBold
                }
                UiText {
                    width: parent.width
                    horizontalAlignment: Text.AlignHCenter
                    text: Format.oneLine(diagram.model.siteNodes[box.index] ?? "")
                    color: Theme.textMuted
                }
            }
        }
    }
    Repeater {
        model: diagram.model.lines

        Item {
            id: line

            required property var modelData
            readonly property int from: line.modelData.from
            readonly property int to: line.modelData.to
            readonly property bool isLan: line.from === line.to
            readonly property real start: diagram.portOf(line.from, line.to)
            readonly property real end: diagram.portOf(line.to, line.from)
            readonly property real lane: line.isLan ? diagram.boxHeight - Theme.rowHeight * 0.7
                                                    : diagram.laneOf(line.from, line.to)

            anchors.fill: parent

            Shape {
                anchors.fill: parent
                visible: !line.isLan

                ShapePath {
                    fillColor: "transparent"
                    strokeColor: Theme.tone(pill.tone)
                    strokeWidth: 2
                    strokeStyle: pill.tone === Tone.Good ? ShapePath.SolidLine : ShapePath.DashLine

                    PathPolyline {
                        path: [Qt.point(line.start, diagram.boxHeight),
                            Qt.point(line.start, line.lane), Qt.point(line.end, line.lane),
                            Qt.point(line.end, diagram.boxHeight)]
                    }
                }
            }
            StatePill {
                id: pill

                readonly property string site: diagram.model.siteNames[line.from] ?? ""

                x: (line.start + line.end - pill.width) / 2
                y: line.lane - pill.height / 2
                tone: line.modelData.tone
                text: line.modelData.text
                Accessible.name: line.isLan
                                 ? qsTr("Within site %1: %2").arg(pill.site).arg(pill.text)
                                 : qsTr("Between sites %1 and %2: %3").arg(pill.site).arg(
                                       diagram.model.siteNames[line.to]).arg(pill.text)
            }
        }
    }
}
