// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Items
import Quarterdeck.Models

// The cards in view: as many as fit are made once, and show others as the view is scrolled. A card
// stays with its place while that is in view.
FocusScope {
    id: grid

    required property ConsoleSession session
    readonly property Fleet fleet: grid.session.fleet
    readonly property FleetBoard board: grid.fleet.board
    readonly property int gap: Theme.md
    // A few cards grow to fill the view; many keep their minimum size.
    readonly property int columns: {
        const fitting = Math.max(1, Math.floor((flick.width - grid.gap) / 300));
        const count = Math.max(2, grid.board.count);
        const aspect = flick.width / Math.max(1, flick.height);
        const balanced = Math.ceil(Math.sqrt(count * aspect / 1.2));
        return Math.min(fitting, count, Math.max(3, balanced));
    }
    readonly property real cardWidth: Math.floor((flick.width - grid.gap) / grid.columns) - grid.gap
    readonly property int cardHeight: Math.max(262, Math.min(
        720, Math.floor((flick.height - grid.gap) / Math.max(1, grid.lines)) - grid.gap))
    readonly property int chipColumns: Math.max(2, Math.floor(grid.cardWidth / 230))
    readonly property int chartsHeight: grid.cardHeight >= 560 && grid.cardWidth >= 440 ? 240 : 0
    readonly property int slots: grid.chipColumns * Math.floor(
                                     (grid.cardHeight - grid.chartsHeight - 112) / 30)
    readonly property int pitch: grid.cardHeight + grid.gap
    readonly property int lines: Math.ceil(grid.board.count / grid.columns)
    readonly property int pageLines: Math.max(1, Math.floor(flick.height / grid.pitch))
    readonly property int currentPlace: grid.board.batch >= 0 ? grid.board.placeOf(
                                                                    grid.board.currentKey) : -1

    signal opened
    signal unitWanted(string name)

    function choose(place: int): void {
        grid.fleet.explain(""); // the card's details take that place
        grid.board.currentKey = grid.board.keyAt(place);
        grid.reveal();
    }
    function move(by: int): void {
        const last = grid.board.count - 1;
        const from = grid.currentPlace;
        // Without a choice every step but End leads to the first one.
        grid.choose(from < 0 && by <= last ? 0 : Math.max(0, Math.min(last, from + by)));
    }
    function reveal(): void {
        if (grid.currentPlace < 0 || flick.height < grid.pitch)
            return;
        const top = Math.floor(grid.currentPlace / grid.columns) * grid.pitch;
        const highest = top + grid.pitch + grid.gap - flick.height;
        flick.contentY = Math.max(highest, Math.min(flick.contentY, top));
    }

    onColumnsChanged: grid.reveal()

    UiFlickable {
        id: flick

        readonly property int firstLine: Math.max(0, Math.floor(flick.contentY / grid.pitch))

        objectName: "boardCards"
        anchors.fill: parent
        contentHeight: grid.lines * grid.pitch + grid.gap
        focus: true
        activeFocusOnTab: true
        pixelAligned: true
        Accessible.role: Accessible.List
        Accessible.name: qsTr("Cards")

        Keys.onPressed: event => {
            const steps = ({
                    [Qt.Key_Left]: -1,
                    [Qt.Key_Right]: 1,
                    [Qt.Key_Up]: -grid.columns,
                    [Qt.Key_Down]: grid.columns,
                    [Qt.Key_PageUp]: -grid.columns * grid.pageLines,
                    [Qt.Key_PageDown]: grid.columns * grid.pageLines,
                    [Qt.Key_Home]: -grid.board.count,
                    [Qt.Key_End]: grid.board.count
                });
            event.accepted = event.modifiers === Qt.NoModifier && event.key in steps;
            if (event.accepted)
                grid.move(steps[event.key]);
        }
        Keys.onReturnPressed: grid.opened()
        onHeightChanged: grid.reveal()
        onFirstLineChanged: order.restart()

        Repeater {
            id: pool

            model: grid.visible ? (Math.ceil(flick.height / grid.pitch) + 1) * grid.columns : 0

            BoardCard {
                required property int index
                readonly property int place: {
                    const first = flick.firstLine * grid.columns;
                    return first + (index - first % pool.count + pool.count) % pool.count;
                }
                readonly property bool leads: exists && content.key === grid.fleet.engine.machineId

                x: grid.gap + place % grid.columns * (grid.cardWidth + grid.gap)
                y: grid.gap + Math.floor(place / grid.columns) * grid.pitch
                width: grid.cardWidth
                height: grid.cardHeight
                session: grid.session
                slots: grid.slots
                chartsHeight: grid.chartsHeight
                chipColumns: grid.chipColumns
                content: grid.board.batch >= 0 ? grid.board.cardAt(place, grid.slots) : ({})
                current: exists && content.key === grid.board.currentKey
                focused: flick.activeFocus
                leaseSeconds: leads ? grid.fleet.engine.secondsLeft : -1
                presenceSeconds: {
                    const asked = grid.fleet.presence.tick >= 0 && content.presence > 0;
                    return asked ? grid.fleet.presence.secondsLeft(content.key) : -1;
                }
                onChosen: {
                    flick.forceActiveFocus();
                    grid.choose(place);
                }
                onUnitWanted: name => grid.unitWanted(name)
            }
        }
        Timer {
            id: order

            interval: 0
            onTriggered: ReadingOrder.mend(flick.contentItem)
        }
        Connections {
            target: grid.board

            function onChosen(): void {
                flick.contentY = 0;
            }
            // Flickable itself does not go back when what it shows has become shorter.
            function onChanged(): void {
                flick.contentY = Math.min(flick.contentY,
                                          Math.max(0, flick.contentHeight - flick.height));
            }
        }
    }
}
