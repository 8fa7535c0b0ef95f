// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// Changes, newest first; of the one that is current the old and the new value, whole.
FocusScope {
    id: view

    required property StoreEvents events
    required property StoreActions actions
    readonly property bool mayRestore: view.actions.session.mayOperate
                                       && view.actions.session.link === ConsoleSession.Live
    property bool showKey: false
    readonly property var shownEvent: {
        return list.currentIndex >= 0 && view.events.count > 0 ? view.events.at(list.currentIndex) :
                                                                 ({});
    }

    function move(by: int): void {
        const at = Math.max(0, list.currentIndex) + by;
        list.currentIndex = Math.max(0, Math.min(list.count - 1, at));
        list.positionViewAtIndex(list.currentIndex, ListView.Contain);
        list.atNewest = list.currentIndex === 0;
    }

    UiList {
        id: list

        // What comes is in sight, unless older ones are looked at.
        property bool atNewest: true

        objectName: "eventRows"
        anchors.top: parent.top
        anchors.bottom: values.top
        width: parent.width
        focus: true
        model: view.events
        currentIndex: 0
        highlightFollowsCurrentItem: false
        keyNavigationEnabled: false
        reuseItems: true
        activeFocusOnTab: true
        Accessible.name: qsTr("Changes")

        onMovementEnded: list.atNewest = list.atYBeginning
        onCountChanged: {
            if (!list.atNewest)
                return;
            list.currentIndex = list.count > 0 ? 0 : -1;
            list.positionViewAtBeginning();
        }
        Keys.onUpPressed: view.move(-1)
        Keys.onDownPressed: view.move(1)

        FocusRing {
            z: 1
            shown: list.activeFocus
        }
        delegate: EventRow {
            width: list.width
            current: list.currentIndex === index
            listFocused: list.activeFocus
            showKey: view.showKey
            onChosen: {
                list.currentIndex = index;
                list.forceActiveFocus();
            }
        }
    }
    Row {
        id: values

        anchors.bottom: buttons.top
        anchors.bottomMargin: Theme.sm
        width: parent.width
        height: view.events.count > 0 ? Math.min(220, Math.max(80, view.height * 0.3)) : 0
        visible: height > 0
        spacing: Theme.sm

        SideValue {
            objectName: "oldValue"
            width: (parent.width - parent.spacing) / 2
            height: parent.height
            title: qsTr("Old value")
            text: view.shownEvent.before ?? ""
            absent: view.shownEvent.hasBefore === true ? "" : qsTr("No previous value.")
        }
        SideValue {
            objectName: "newValue"
            width: (parent.width - parent.spacing) / 2
            height: parent.height
            title: qsTr("New value")
            text: view.shownEvent.after ?? ""
            absent: view.shownEvent.hasAfter === true ? "" : qsTr("The key was deleted.")
        }
    }
    Row {
        id: buttons

        anchors.bottom: parent.bottom
        visible: values.visible
        spacing: Theme.sm

        UiButton {
            objectName: "restoreOld"
            width: (view.width - buttons.spacing) / 2
            enabled: view.mayRestore && view.shownEvent.canRestoreBefore === true
            glyph: "undo"
            text: qsTr("Restore old")
            onClicked: view.actions.restore(view.events, list.currentIndex, true)
        }
        UiButton {
            objectName: "restoreNew"
            width: (view.width - buttons.spacing) / 2
            enabled: view.mayRestore && view.shownEvent.canRestoreAfter === true
            glyph: "undo"
            text: qsTr("Restore new")
            onClicked: view.actions.restore(view.events, list.currentIndex, false)
        }
    }
}
