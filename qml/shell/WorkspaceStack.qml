// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Window
import Quarterdeck
import Quarterdeck.Models

// Shows one of its WorkspaceEntry children at a time.
FocusScope {
    id: stack

    required property ConsoleSession session
    // The title of each sidebar group, by name.
    property var groups: ({})
    readonly property var all: Array.from(stack.children)
    readonly property var names: stack.all.map(entry => entry.name)
    // The visible entry. Null until the first connection.
    property WorkspaceEntry entry
    readonly property string current: stack.entry?.name ?? ""
    readonly property Workspace workspace: stack.entry?.workspace ?? null
    readonly property bool online: stack.session.link !== ConsoleSession.Offline
    // The names of the visited workspaces, and the index of the current one among them.
    property var history: []
    property int position: -1
    readonly property int maxHistory: 50

    function find(name: string): WorkspaceEntry {
        return stack.all.find(entry => entry.name === name) ?? null;
    }
    function entryOf(kind: string): WorkspaceEntry {
        return stack.all.find(entry => entry.kinds.includes(kind)) ?? null;
    }
    function go(name: string): void {
        const next = stack.find(name);
        if (!next) {
            console.warn(`Unknown workspace "${name}". Available: ${stack.names.join(", ")}`);
            return;
        }
        if (stack.session.link === ConsoleSession.Offline)
            return;
        // The workspace is created hidden, so that it sees itself become visible.
        next.load(stack.session);
        if (stack.entry !== next) {
            if (stack.entry)
                stack.entry.current = false;
            next.current = true;
            stack.entry = next;
            Preferences.setValue("layout/workspace", name);
        }
        if (stack.history[stack.position] !== name) {
            stack.history = stack.history.slice(0, stack.position + 1).concat([name])
                .slice(-stack.maxHistory);
            stack.position = stack.history.length - 1;
        }
        if (stack.visible)
            next.workspace?.forceActiveFocus();
        else
            stack.focus = true;
    }
    // Goes back (-1) or forward (1).
    function step(by: int): void {
        stack.position += by;
        stack.go(stack.history[stack.position]);
    }
    // Opens a workspace and enters `text` in its filter.
    function filter(name: string, text: string): void {
        stack.go(name);
        const field = stack.workspace?.focusFilter() ? stack.Window.activeFocusItem : null;
        if (field instanceof TextInput) {
            field.text = text;
            field.textEdited();
        } else {
            stack.session.failed(qsTr("Cannot filter %1").arg(stack.entry.title),
                                 qsTr("This view has no filter."));
        }
    }
    function showObject(kind: string, key: string, node: string): void {
        const target = stack.entryOf(kind);
        if (!target) {
            console.warn(`No workspace shows objects of kind "${kind}"`);
            return;
        }
        stack.go(target.name);
        target.workspace?.reveal(kind, key, node);
    }
    // Opens the current, the remembered or the first workspace.
    function restore(): void {
        const remembered = stack.find(Preferences.value("layout/workspace", ""));
        if (stack.online)
            stack.go((stack.entry ?? remembered ?? stack.all[0]).name);
    }

    // Deferred, so that a go() right after connecting creates only its own workspace.
    onOnlineChanged: Qt.callLater(stack.restore)
    Component.onCompleted: {
        const letters = stack.all.map(entry => entry.letter).filter(letter => letter !== "");
        if (new Set(letters).size < letters.length)
            console.warn(`Two workspaces have the same letter: ${letters.sort().join(" ")}`);
        Qt.callLater(stack.restore);
    }

    Connections {
        target: stack.session

        function onShowObject(kind: string, key: string, node: string): void {
            stack.showObject(kind, key, node);
        }
    }
}
