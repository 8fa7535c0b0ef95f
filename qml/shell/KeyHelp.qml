// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Window
import Quarterdeck

// The keyboard shortcuts, generated from the commands, the row actions and Workspace.keyHelp.
UiDialog {
    id: help

    required property ActionCatalog catalog
    // {title, lines: [{keys, what}]}
    property var columns: []
    readonly property var tableKeys: [["J, K", qsTr("Next or previous row")],
        ["Space", qsTr("Select or deselect the row")], ["Ctrl+A", qsTr("Select all rows")],
        ["Ctrl+C", qsTr("Copy the selected rows")]]

    function linesOf(actions: var): var {
        return actions.filter(action => action.shortcut !== "").map(action => ({
                    "keys": action.shortcut,
                    "what": action.fullText
                }));
    }
    function workspaceLines(): var {
        const workspace = help.catalog.stack.workspace;
        const lines = help.linesOf(help.catalog.ofWorkspace());
        const normalized = keys => keys.replace(/[ +]/g, "").replace("Delete", "Del")
            .replace("Return", "Enter");
        const declared = lines.map(line => normalized(line.keys));
        const tableKeys = workspace.mainTable?.visible ? help.tableKeys : [];
        const tableLines = tableKeys.map(line => ({
                    "keys": line[0],
                    "what": line[1]
                }));
        return lines.concat(workspace.keyHelp.concat(tableLines).filter(line => {
            const known = declared.includes(normalized(line.keys));
            declared.push(normalized(line.keys));
            return !known;
        }));
    }
    function show(): void {
        const stack = help.catalog.stack;
        const general = {
            "title": qsTr("Everywhere"),
            "lines": help.linesOf(help.catalog.ofMenu("")).concat([
                {
                    "keys": "F10",
                    "what": qsTr("Open the menu bar")
                },
                {
                    "keys": "Esc",
                    "what": qsTr("Leave a filter or dialog")
                }
            ])
        };
        help.columns = !stack.online || !stack.workspace ? [general] : [
            {
                "title": stack.entry.title,
                "lines": help.workspaceLines()
            },
            general,
            {
                "title": qsTr("Go to"),
                "narrow": true,
                "lines": stack.all.map(entry => ({
                            "keys": entry.keys,
                            "alternative": entry.letter ? entry.shortcut : "",
                            "what": entry.title
                        }))
            }
        ];
        help.columns = help.columns.filter(column => column.lines.length > 0);
        help.open();
    }

    title: qsTr("Keyboard shortcuts")
    width: Math.min(help.columns.length * 320 + Theme.xl * 2,
                    (help.parent?.Window.width ?? 0) - Theme.xxl)
    closePolicy: UiDialog.CloseOnEscape | UiDialog.CloseOnPressOutside

    contentItem: Column {
        spacing: Theme.md

        UiText {
            text: help.title
            font.pixelSize: Theme.heading
            font.weight: Font.DemiBold
        }
        DetailBody {
            id: body

            objectName: "keyHelp"
            width: parent.width
            height: Math.min(table.height, body.Window.height - 140)
            least: table.height
            focus: true
            Keys.onDownPressed: body.contentY = Math.min(body.contentY + Theme.xxl,
                                                         body.contentHeight - body.height)
            Keys.onUpPressed: body.contentY = Math.max(0, body.contentY - Theme.xxl)

            Row {
                id: table

                readonly property real share:
                    (body.width - Theme.md - spacing * (help.columns.length - 1))
                    / help.columns.reduce((sum, column) => sum + (column.narrow ? 0.75 : 1), 0)

                spacing: Theme.xl + Theme.sm

                Repeater {
                    model: help.columns

                    Column {
                        id: column

                        required property var modelData

                        width: table.share * (column.modelData.narrow ? 0.75 : 1)
                        spacing: Theme.xs

                        SectionTitle {
                            width: parent.width
                            text: column.modelData.title
                        }
                        Repeater {
                            model: column.modelData.lines

                            KeyHint {
                                required property var modelData

                                width: column.width
                                keys: modelData.keys
                                alternative: modelData.alternative ?? ""
                                text: modelData.what
                            }
                        }
                    }
                }
            }
        }
    }
}
