// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// The changes of a key, or of all below a folder, as they come.
FocusScope {
    id: view

    required property ConsoleSession session
    required property StoreActions actions
    readonly property StoreEvents events: view.session.keyWatch
    readonly property StoreTree tree: view.session.store
    readonly property bool running: view.events.phase === StoreEvents.Watching
    readonly property string subject: view.tree.currentKey === "" ? "/" : view.tree.currentKey
    readonly property var entry: view.tree.current
    readonly property bool subjectIsDir: view.subject === "/" || view.entry.dir === true
    readonly property string state_: {
        if (view.events.phase === StoreEvents.Failed)
            return view.events.errorText;
        if (!view.running)
            return qsTr("The watch has ended.");
        if (view.events.paused)
            return qsTr("Paused, %1 waiting").arg(view.events.waiting);
        if (view.events.dropped > 0)
            return qsTr("Last %1 events").arg(view.events.count);
        return view.events.count === 1 ? qsTr("1 event") : qsTr("%1 events").arg(view.events.count);
    }

    function begin(): void {
        view.events.watch(view.subject, view.subjectIsDir);
    }
    function togglePause(): void {
        if (view.running)
            view.events.paused = !view.events.paused;
    }

    Item {
        id: head

        width: parent.width
        height: 50
        visible: view.events.phase !== StoreEvents.Idle

        UiText {
            width: parent.width - buttons.width - Theme.sm
            height: 24
            elide: Text.ElideMiddle
            text: view.events.recursive ? qsTr("%1 (recursive)").arg(view.events.key)
                                        : view.events.key
            mono: true
        }
        UiText {
            objectName: "watchState"
            y: 24
            width: parent.width - buttons.width - Theme.sm
            height: 20
            text: view.state_
            color: {
                if (view.events.phase === StoreEvents.Failed)
                    return Theme.bad;
                return view.events.paused ? Theme.warn : Theme.textMuted;
            }
            font.pixelSize: Theme.small
        }
        Row {
            id: buttons

            anchors.right: parent.right
            spacing: Theme.xs

            UiButton {
                objectName: "watchPause"
                visible: view.running
                text: view.events.paused ? qsTr("Resume") : qsTr("Pause")
                hint: qsTr("Pause or resume the watch (P)")
                onClicked: view.togglePause()
            }
            UiButton {
                objectName: "watchClear"
                enabled: view.events.count > 0
                text: qsTr("Clear")
                onClicked: view.events.clear()
            }
            UiButton {
                objectName: "watchStop"
                visible: view.running
                ghost: true
                glyph: "stop"
                hint: qsTr("Stop watching")
                onClicked: view.events.stop()
            }
            UiButton {
                visible: !view.running || view.events.key !== view.subject
                ghost: view.running
                glyph: "play"
                hint: qsTr("Watch %1").arg(view.subject.slice(0, 80))
                onClicked: view.begin()
            }
        }
    }
    EventList {
        objectName: "watchList"
        anchors.top: head.bottom
        anchors.bottom: parent.bottom
        width: parent.width
        focus: true
        visible: view.events.count > 0
        events: view.events
        actions: view.actions
        showKey: view.events.recursive
    }
    StateView {
        anchors.fill: parent
        anchors.topMargin: head.visible ? head.height : 0
        visible: view.events.count === 0
        glyph: "store"
        title: view.running ? qsTr("No changes yet")
                            : qsTr("Watch %1").arg(view.subject.slice(0, 120))
        text: qsTr("Changes appear here as they happen.")
        actionText: view.running ? "" : qsTr("Watch")
        onAction: view.begin()
    }
}
