// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// Opened by G: the next key chooses a view.
UiDialog {
    id: menu

    required property WorkspaceStack stack
    readonly property var views: menu.stack.views.filter(view => menu.stack.isListed(view))

    function choose(name: string): void {
        menu.close();
        menu.stack.go(name);
    }

    title: qsTr("Go to")
    width: 540
    padding: Theme.lg
    dim: false
    closePolicy: UiDialog.CloseOnEscape | UiDialog.CloseOnPressOutside

    contentItem: Column {
        objectName: "goToMenu"
        spacing: Theme.sm
        focus: true
        Keys.onPressed: event => {
            const isShifted = event.modifiers === Qt.ShiftModifier;
            const entry = menu.stack.views.find(
                one => isShifted && one.keys === "G ⇧" + event.text.toUpperCase())
                ?? menu.stack.views.find(one => one.letter === event.text.toLowerCase());
            event.accepted = event.text !== "";
            if (event.accepted && entry)
                menu.choose(entry.name);
            else if (event.accepted)
                menu.close();
        }

        UiText {
            text: menu.title
            font.weight: Font.DemiBold
        }
        Grid {
            id: grid

            width: parent.width
            rows: Math.ceil(menu.views.length / 3)
            flow: Grid.TopToBottom

            Repeater {
                model: menu.views

                Row {
                    id: row

                    required property var modelData

                    width: grid.width / 3
                    height: Theme.rowHeight
                    spacing: Theme.sm

                    TapHandler {
                        onTapped: menu.choose(row.modelData.name)
                    }
                    KeyCap {
                        anchors.verticalCenter: parent.verticalCenter
                        width: 30
                        text: row.modelData.keys.slice(2)
                    }
                    UiText {
                        height: parent.height
                        text: row.modelData.title
                    }
                }
            }
        }
    }
}
