// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// The key is no longer as it was when it was opened: mine and theirs, and what can be done.
FocusScope {
    id: view

    required property StoreDraft draft
    readonly property var theirs: view.draft.conflict
    readonly property string kind: view.theirs.kind ?? ""
    readonly property bool gone: view.kind === "gone"
    readonly property bool usable: view.theirs.editable === true

    function begin(): void {
        keep.forceActiveFocus(Qt.TabFocusReason);
    }

    Accessible.role: Accessible.AlertMessage
    Accessible.name: heading.text

    Column {
        id: head

        width: parent.width
        spacing: Theme.sm

        StatePill {
            tone: Tone.Warn
            text: qsTr("Conflict")
        }
        UiText {
            id: heading

            objectName: "conflictTitle"
            width: parent.width
            font.weight: Font.DemiBold
            wrapMode: Text.Wrap
            text: {
                if (view.gone)
                    return qsTr("The key was deleted while you were editing.");
                return view.kind === "appeared" ? qsTr("The key already exists.")
                                                : qsTr("The key changed while you were editing.");
            }
        }
        MutedParagraph {
            text: qsTr("Nothing has been saved. Your changes are kept.")
        }
    }
    Row {
        anchors.top: head.bottom
        anchors.topMargin: Theme.md
        anchors.bottom: acts.top
        anchors.bottomMargin: Theme.md
        width: parent.width
        spacing: Theme.sm

        SideValue {
            objectName: "mineValue"
            width: (parent.width - parent.spacing) / 2
            height: parent.height
            title: qsTr("Yours")
            text: view.draft.text
        }
        SideValue {
            objectName: "theirsValue"
            width: (parent.width - parent.spacing) / 2
            height: parent.height
            title: qsTr("Current")
            note: view.gone ? "" : qsTr("index %1").arg(Format.grouped(view.theirs.index ?? 0))
            text: view.theirs.text ?? ""
            absent: {
                if (view.gone)
                    return qsTr("The key was deleted.");
                return view.theirs.dir ? qsTr("The key is a directory.") : "";
            }
        }
    }
    Flow {
        id: acts

        anchors.bottom: parent.bottom
        width: parent.width
        spacing: Theme.sm
        layoutDirection: Qt.RightToLeft

        UiButton {
            objectName: "conflictOverwrite"
            danger: true
            enabled: !view.theirs.dir && !view.draft.busy
            text: view.gone ? qsTr("Recreate") : qsTr("Overwrite")
            hint: qsTr("Replace the current value with yours")
            onClicked: view.draft.overwrite()
        }
        UiButton {
            objectName: "conflictTakeTheirs"
            text: view.usable ? qsTr("Use current") : qsTr("Discard")
            hint: qsTr("Discard your changes")
            onClicked: view.draft.takeTheirs()
        }
        UiButton {
            id: keep

            objectName: "conflictKeep"
            primary: true
            text: qsTr("Keep editing")
            hint: qsTr("Return to the editor (Esc)")
            onClicked: view.draft.keepEditing()
        }
    }
}
