// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// What the store still knows to have happened to the key that is current.
FocusScope {
    id: view

    required property ConsoleSession session
    required property StoreActions actions
    required property bool shown
    readonly property StoreEvents events: view.session.keyHistory
    readonly property StoreTree tree: view.session.store
    readonly property var entry: view.tree.current
    readonly property bool isDir: view.entry.dir === true
    // Another key, or the same one changed: read anew.
    readonly property string wanted: {
        if (!view.shown || view.tree.currentKey === "")
            return "";
        return view.tree.currentKey + " " + (view.entry.modifiedIndex ?? "gone");
    }

    onWantedChanged: {
        if (view.wanted !== "")
            view.events.load(view.tree.currentKey, view.isDir);
    }

    NoteText {
        id: note

        objectName: "historyNote"
        width: parent.width - again.width - Theme.sm
        height: 30
        text: {
            if (view.events.phase !== StoreEvents.Loaded)
                return "";
            if (view.events.from === 0)
                return qsTr("The store has no history yet.");
            return qsTr("Index %1 to %2, and changes seen while connected")
                    .arg(Format.grouped(view.events.from)).arg(Format.grouped(view.events.to));
        }
    }
    UiButton {
        id: again

        anchors.right: parent.right
        ghost: true
        glyph: "refresh"
        hint: qsTr("Reload the history")
        onClicked: view.events.load(view.tree.currentKey, view.isDir)
    }
    EventList {
        objectName: "historyList"
        anchors.top: note.bottom
        anchors.bottom: parent.bottom
        width: parent.width
        focus: true
        visible: view.events.count > 0
        events: view.events
        actions: view.actions
        showKey: view.isDir
    }
    StateView {
        anchors.top: note.bottom
        anchors.bottom: parent.bottom
        width: parent.width
        visible: view.events.count === 0
        kind: {
            if (view.events.phase === StoreEvents.Failed)
                return "error";
            return view.events.phase === StoreEvents.Loading ? "loading" : "empty";
        }
        glyph: "refresh"
        title: {
            if (kind === "error")
                return qsTr("Cannot read the history");
            return kind === "loading" ? qsTr("Loading the history") : qsTr("No recent changes");
        }
        text: {
            if (kind === "error")
                return view.events.errorText;
            if (kind === "loading")
                return "";
            return qsTr("The store keeps its last 1,000 changes.");
        }
    }
}
