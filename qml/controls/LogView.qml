// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import Quarterdeck
import Quarterdeck.Items
import Quarterdeck.Models

// A log that follows its end until someone scrolls up.
Item {
    id: view

    required property LogWindow log
    // The unit whose log is wanted. `log` follows it after a short delay.
    required property string unit
    property bool follow: true
    property bool placed: true // false: what logs has no place where it could
    property bool showsState: true // false: the owner explains an empty log

    function scrollBy(pixels: real): void {
        const most = lines.originY + lines.contentHeight - lines.height;
        lines.contentY = Math.max(lines.originY, Math.min(most, lines.contentY + pixels));
        view.follow = lines.atYEnd;
        soon.restart();
    }
    function followEnd(): void {
        view.follow = true;
        lines.positionViewAtEnd();
    }

    // After the new lines have their place.
    Timer {
        id: soon

        interval: 0
        onTriggered: {
            if (view.follow && !bar.pressed)
                lines.positionViewAtEnd();
            ReadingOrder.mend(lines.contentItem);
        }
    }

    // The list's own count says nothing of a batch that replaces as many lines as it brings.
    Connections {
        target: view.log

        function onCountChanged(): void {
            soon.restart();
        }
    }
    Rectangle {
        anchors.fill: parent
        color: Theme.sunken
    }
    ListView {
        id: lines

        anchors.fill: parent
        anchors.margins: Theme.xs
        clip: true
        model: view.log
        reuseItems: true
        activeFocusOnTab: true
        boundsBehavior: Flickable.StopAtBounds
        Accessible.role: Accessible.List
        Accessible.name: "Log of " + view.log.unit
        onHeightChanged: soon.restart()
        onContentHeightChanged: soon.restart()
        onMovementEnded: {
            view.follow = lines.atYEnd;
            soon.restart();
        }
        keyNavigationEnabled: false
        Keys.onPressed: event => {
            const steps = ({
                    [Qt.Key_Down]: 40,
                    [Qt.Key_Up]: -40,
                    [Qt.Key_PageDown]: lines.height - 40,
                    [Qt.Key_PageUp]: 40 - lines.height,
                    [Qt.Key_Home]: -lines.contentHeight
                });
            event.accepted = event.key === Qt.Key_End || event.key in steps;
            if (event.key === Qt.Key_End)
                view.followEnd();
            else if (event.accepted)
                view.scrollBy(steps[event.key]);
        }

        ScrollBar.vertical: UiScrollBar {
            id: bar

            onPressedChanged: {
                if (!bar.pressed)
                    view.follow = lines.atYEnd;
            }
        }

        delegate: LogLine {
            width: lines.width
        }
    }
    StateView {
        anchors.fill: parent
        visible: view.showsState && view.log.count === 0
        kind: {
            if (!view.placed)
                return "empty";
            if (view.log.unit !== view.unit)
                return "loading";
            if (view.log.errorText !== "")
                return "error";
            if (view.log.loading)
                return "loading";
            return view.log.total === 0 && view.log.unreachableNodes.length > 0 ? "error" : "empty";
        }
        glyph: "file"
        title: {
            if (!view.placed)
                return "It has no place yet, and so no log";
            if (kind === "loading")
                return "Loading the log";
            if (kind === "error")
                return "The log cannot be read";
            return view.log.filter !== "" ? "No line matches" : "Nothing logged yet";
        }
        text: {
            if (kind !== "error")
                return "";
            const nodes = Array.from(view.log.unreachableNodes).join(", ");
            return view.log.errorText
                    || `No response from ${nodes}. The other nodes have no entries.`;
        }
    }
    UiButton {
        anchors.right: parent.right
        anchors.bottom: parent.bottom
        anchors.margins: Theme.md
        visible: !view.follow
        glyph: "down"
        text: "Follow"
        onClicked: view.followEnd()
    }
}
