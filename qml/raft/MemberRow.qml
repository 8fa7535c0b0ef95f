// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// A member as the leader sees it. The leader itself has no progress.
Item {
    id: row

    required property var modelData
    required property var columns
    required property int nameWidth
    required property bool current
    required property bool listFocused
    readonly property bool followed: row.modelData.progress !== ""
    readonly property string underWay: {
        const bytes = Number(row.modelData.inflightBytes);
        return row.modelData.inflight + (bytes > 0 ? " · " + Format.bytes(bytes) : "");
    }
    readonly property var cells: [
        row.followed ? Format.grouped(row.modelData.matchIndex) : "–",
        row.followed ? Format.grouped(row.modelData.nextIndex) : "–",
        row.followed ? Format.grouped(row.modelData.lag) : "–",
        row.followed ? row.underWay : "–"
    ]
    readonly property string progressText: {
        if (row.modelData.role === "leader")
            return qsTr("leader");
        if (row.modelData.etcdPrefix && !row.modelData.reachable)
            return qsTr("unreachable");
        if (row.modelData.etcdPrefix)
            return row.modelData.leader ? qsTr("follower") : qsTr("no leader");
        if (!row.followed)
            return qsTr("unknown");
        return row.modelData.active ? row.modelData.progress : qsTr("unreachable");
    }
    readonly property int progressTone: {
        if (row.modelData.role === "leader")
            return Tone.Good;
        if (row.modelData.etcdPrefix)
            return row.modelData.reachable && row.modelData.leader ? Tone.Good : Tone.Bad;
        if (!row.followed)
            return Tone.Neutral;
        if (!row.modelData.active)
            return Tone.Bad;
        return row.modelData.progress === "replicate" ? Tone.Good :
               row.modelData.progress === "snapshot" ? Tone.Busy : Tone.Warn;
    }
    readonly property real sentShare: {
        const total = Number(row.modelData.snapshotBytes);
        return total > 0 ? Math.min(1, Number(row.modelData.snapshotSent) / total) : 0;
    }

    signal chosen

    function cellX(column: int): real {
        let x = row.nameWidth;
        for (let i = 0; i < column; ++i)
            x += row.columns[i].width;
        return x;
    }

    height: 30
    Accessible.role: Accessible.ListItem
    Accessible.name: {
        const parts = [row.modelData.nodeName || qsTr("(no name)")];
        if (row.modelData.learner)
            parts.push(qsTr("learner"));
        parts.push(row.progressText);
        if (row.followed)
            parts.push(qsTr("match %1, next %2, lag %3, in flight %4").arg(row.cells[0])
                       .arg(row.cells[1]).arg(row.cells[2]).arg(row.cells[3]));
        if (row.followed && row.modelData.snapshotText !== "")
            parts.push(qsTr("snapshot %1").arg(row.modelData.snapshotText));
        return parts.join(", ");
    }
    Accessible.selected: row.current

    Rectangle {
        anchors.fill: parent
        anchors.leftMargin: -Theme.sm
        anchors.rightMargin: -Theme.sm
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
        anchors.verticalCenter: parent.verticalCenter
        tone: row.modelData.tone
    }
    UiText {
        id: name

        x: 18
        width: Math.min(implicitWidth, row.nameWidth - x - (learner.visible ? learner.width : 0)
                        - Theme.md)
        height: parent.height
        text: Format.oneLine(row.modelData.nodeName || qsTr("(no name)"))
        font.weight: Font.Medium
        Accessible.ignored: true
    }
    UiText {
        id: learner

        anchors.left: name.right
        anchors.leftMargin: Theme.sm
        height: parent.height
        visible: row.modelData.learner
        text: qsTr("learner")
        color: Theme.busy
        font.pixelSize: Theme.small
        Accessible.ignored: true
    }
    StatePill {
        x: row.cellX(0)
        anchors.verticalCenter: parent.verticalCenter
        tone: row.progressTone
        text: row.progressText
        Accessible.ignored: true
    }
    Repeater {
        model: row.cells

        UiText {
            required property int index
            required property string modelData

            x: row.cellX(index + 1)
            width: row.columns[index + 1].width - Theme.md
            height: row.height
            elide: Text.ElideLeft
            text: modelData
            mono: true
            horizontalAlignment: Text.AlignRight
            color: modelData === "–" ? Theme.textMuted : Theme.text
            Accessible.ignored: true
        }
    }
    Item {
        x: row.cellX(5) + row.columns[5].indent
        width: row.columns[5].width - row.columns[5].indent
        height: parent.height
        visible: row.modelData.snapshotText !== ""

        UiText {
            id: sent

            width: parent.width
            height: 18
            text: row.modelData.snapshotText
            font.pixelSize: Theme.small
            Accessible.ignored: true
        }
        Rectangle {
            anchors.top: sent.bottom
            anchors.topMargin: 2
            width: parent.width
            height: 4
            radius: 2
            color: Theme.neutralGround

            Rectangle {
                width: parent.width * row.sentShare
                height: parent.height
                radius: 2
                color: Theme.busy
            }
        }
    }
}
