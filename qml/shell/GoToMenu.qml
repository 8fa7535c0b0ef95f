// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// Opened by G: the next letter chooses a workspace.
UiDialog {
    id: menu

    required property WorkspaceStack stack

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
            const entry = menu.stack.all.find(one => one.letter === event.text.toLowerCase());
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
            rows: Math.ceil(menu.stack.all.length / 3)
            flow: Grid.TopToBottom

            Repeater {
                model: menu.stack.all.filter(entry => entry.letter !== "")

                Row {
                    id: row

                    required property WorkspaceEntry modelData

                    width: grid.width / 3
                    height: Theme.rowHeight
                    spacing: Theme.sm

                    TapHandler {
                        onTapped: menu.choose(row.modelData.name)
                    }
                    KeyCap {
                        anchors.verticalCenter: parent.verticalCenter
                        width: 22
                        text: row.modelData.letter.toUpperCase()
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
