// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import Quarterdeck
import Quarterdeck.Items
import Quarterdeck.Models

// The window over the log: reads on before an end of it comes in sight, and follows the newest line
// until someone scrolls up.
FocusScope {
    id: view

    required property JournalModel log
    property bool wrap: true

    signal menuWanted(real x, real y)

    function settle(): void {
        view.log.following = lines.atYEnd && view.log.atEnd;
        view.readOn();
        soon.restart();
    }
    function readOn(): void {
        const above = lines.contentY - lines.originY;
        const below = lines.contentHeight - above - lines.height;
        if (above < lines.height * 2)
            view.log.readOlder();
        if (below < lines.height * 2)
            view.log.readNewer();
    }
    function scrollBy(pixels: real): void {
        const most = lines.originY + lines.contentHeight - lines.height;
        lines.contentY = Math.max(lines.originY, Math.min(most, lines.contentY + pixels));
        view.settle();
    }
    function step(by: int): void {
        const from = view.log.currentRow < 0 ? lines.indexAt(10, lines.contentY + lines.height - 30)
                                             : view.log.currentRow + by;
        view.log.currentRow = Math.max(0, Math.min(view.log.count - 1, from));
        lines.positionViewAtIndex(view.log.currentRow, ListView.Contain);
        view.settle();
    }
    function toNewest(): void {
        view.log.toNewest();
        soon.restart();
    }

    onVisibleChanged: lines.focus = true

    Timer {
        id: soon

        interval: 0
        onTriggered: {
            if (view.log.following && !bar.pressed)
                lines.positionViewAtEnd();
            ReadingOrder.mend(lines.contentItem);
        }
    }
    Connections {
        target: view.log

        function onStateChanged(): void {
            soon.restart();
        }
        function onPlaced(row: int): void {
            lines.positionViewAtIndex(row, ListView.Beginning);
            view.settle();
        }
    }
    Rectangle {
        anchors.fill: parent
        color: Theme.sunken
    }
    UiLogSheet {
        id: common

        model: view.log
        wrap: view.wrap
        pattern: view.log.filter.pattern
    }
    ListView {
        id: lines

        objectName: "journalLines"
        anchors.fill: parent
        clip: true
        focus: true
        activeFocusOnTab: true
        model: view.log
        reuseItems: true
        boundsBehavior: Flickable.StopAtBounds
        keyNavigationEnabled: false
        Accessible.role: Accessible.List
        Accessible.name: qsTr("Journal")
        onHeightChanged: soon.restart()
        onContentHeightChanged: soon.restart()
        onMovementEnded: view.settle()
        Keys.onMenuPressed: view.menuWanted(Theme.xxl, Theme.xxl)
        Keys.onUpPressed: view.step(-1)
        Keys.onDownPressed: view.step(1)
        Keys.onPressed: event => {
            const steps = ({
                    [Qt.Key_PageDown]: lines.height - 40,
                    [Qt.Key_PageUp]: 40 - lines.height
                });
            event.accepted = event.key in steps;
            if (event.accepted)
                view.scrollBy(steps[event.key]);
        }

        ScrollBar.vertical: UiScrollBar {
            id: bar

            onPressedChanged: {
                if (!bar.pressed)
                    view.settle();
            }
        }

        delegate: JournalRow {
            width: lines.width
            sheet: common
            current: index === view.log.currentRow
            onChosen: {
                lines.forceActiveFocus();
                view.log.currentRow = index;
            }
        }
    }
    MouseArea {
        anchors.fill: parent
        acceptedButtons: Qt.RightButton
        onClicked: mouse => {
            lines.forceActiveFocus();
            view.log.currentRow = lines.indexAt(mouse.x, mouse.y + lines.contentY);
            view.menuWanted(mouse.x, mouse.y);
        }
    }
    UiButton {
        objectName: "journalNewest"
        anchors.horizontalCenter: parent.horizontalCenter
        anchors.bottom: parent.bottom
        anchors.bottomMargin: Theme.md
        visible: !view.log.following && view.log.count > 0
        glyph: "down"
        text: {
            const unseen = view.log.unseen;
            if (unseen === 0)
                return qsTr("Follow");
            return unseen === 1 ? qsTr("1 new line")
                                : qsTr("%1 new lines").arg(Format.grouped(unseen));
        }
        onClicked: view.toNewest()
    }
}
