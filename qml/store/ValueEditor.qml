// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import Quarterdeck
import Quarterdeck.Models

// A key being written, or made. It is saved only over the value that was opened.
FocusScope {
    id: editor

    required property ConsoleSession session
    readonly property StoreDraft draft: editor.session.storeDraft
    readonly property bool ready: editor.draft.wrong === "" && !editor.draft.busy
                                  && editor.session.link === ConsoleSession.Live
                                  && (editor.draft.dirty || editor.draft.creating)
    readonly property var conflicting: editor.draft.conflict
    readonly property bool inConflict: editor.conflicting.kind !== undefined
    // The tree has heard of a newer value than the one that was opened.
    readonly property bool behind: {
        const now = editor.session.store.current;
        return !editor.draft.creating && now.key === editor.draft.key
                && now.modifiedIndex > editor.draft.baseIndex;
    }
    readonly property var keyHelp: [
        {
            "keys": "Ctrl S",
            "what": qsTr("Save")
        },
        {
            "keys": "Esc",
            "what": qsTr("Close the editor or the conflict view")
        }
    ]

    signal closed

    function begin(): void {
        if (editor.draft.creating)
            keyField.forceActiveFocus();
        else
            area.forceActiveFocus();
        keyField.cursorPosition = keyField.length;
    }
    function save(): void {
        if (!editor.ready || editor.inConflict)
            return;
        if (editor.draft.jsonError !== "")
            invalidJson.begin(editor.draft.jsonError);
        else
            editor.draft.save();
    }
    function leave(): void {
        if (editor.inConflict)
            editor.draft.keepEditing();
        else if (editor.draft.dirty)
            discard.begin("");
        else
            editor.draft.close();
    }

    Keys.onEscapePressed: editor.leave()
    Keys.onPressed: event => {
        event.accepted = event.matches(StandardKey.Save);
        if (event.accepted)
            editor.save();
    }
    onInConflictChanged: {
        if (editor.inConflict)
            conflict.begin();
        else if (editor.draft.open)
            editor.begin();
    }

    Rectangle {
        anchors.fill: parent
        color: Theme.surface
    }
    Item {
        id: body

        anchors.fill: parent
        anchors.margins: Theme.lg

        UiText {
            id: heading

            width: parent.width
            text: editor.draft.creating ? qsTr("New key") : qsTr("Edit key")
            font.pixelSize: Theme.heading
            font.weight: Font.DemiBold
            Accessible.role: Accessible.Heading
        }
        ConflictView {
            id: conflict

            objectName: "conflictView"
            anchors.top: heading.bottom
            anchors.topMargin: Theme.md
            anchors.bottom: parent.bottom
            width: parent.width
            visible: editor.inConflict
            enabled: visible
            draft: editor.draft
        }
        Column {
            id: fields

            anchors.top: heading.bottom
            anchors.topMargin: Theme.md
            width: parent.width
            spacing: Theme.sm
            visible: !editor.inConflict

            FormLabel {
                text: keyField.label
            }
            UiField {
                id: keyField

                objectName: "draftKey"
                width: parent.width
                readOnly: !editor.draft.creating
                label: qsTr("Key")
                placeholderText: qsTr("such as %1").arg("/app/color")
                mono: true
                text: editor.draft.key
                onTextEdited: editor.draft.key = text
                onAccepted: area.forceActiveFocus()
            }
            FormLabel {
                text: ttlField.label
            }
            Row {
                width: parent.width
                spacing: Theme.md

                UiField {
                    id: ttlField

                    objectName: "draftTtl"
                    width: 170
                    label: qsTr("TTL (seconds)")
                    placeholderText: qsTr("No expiry")
                    text: editor.draft.ttl
                    onTextEdited: editor.draft.ttl = text
                }
                Segmented {
                    objectName: "draftKind"
                    anchors.verticalCenter: parent.verticalCenter
                    visible: editor.draft.creating
                    label: qsTr("Type")
                    value: editor.draft.folder ? "folder" : "key"
                    choices: [
                        {
                            "value": "key",
                            "text": qsTr("Key")
                        },
                        {
                            "value": "folder",
                            "text": qsTr("Directory")
                        }
                    ]
                    onChosen: value => editor.draft.folder = value === "folder"
                }
                NoteText {
                    visible: !editor.draft.creating
                    anchors.verticalCenter: parent.verticalCenter
                    width: parent.width - ttlField.width - parent.spacing
                    text: editor.draft.ttl === "" ? "" : qsTr("Restarts when you save")
                }
            }
        }
        Rectangle {
            anchors.top: fields.bottom
            anchors.topMargin: Theme.sm
            anchors.bottom: remark.top
            anchors.bottomMargin: Theme.sm
            width: parent.width
            visible: !editor.inConflict && !editor.draft.folder
            radius: Theme.radius
            color: Theme.sunken
            border.width: area.activeFocus ? 2 : 1
            border.color: area.activeFocus ? Theme.focus : Theme.line
            clip: true

            Flickable {
                anchors.fill: parent
                anchors.margins: 2
                clip: true
                boundsBehavior: Flickable.StopAtBounds
                ScrollBar.vertical: UiScrollBar {}

                TextArea.flickable: TextArea {
                    id: area

                    objectName: "draftText"
                    padding: Theme.sm
                    textFormat: TextEdit.PlainText
                    wrapMode: TextEdit.WrapAtWordBoundaryOrAnywhere
                    selectByMouse: true
                    text: editor.draft.text
                    color: Theme.text
                    selectionColor: Theme.accent
                    selectedTextColor: Theme.textOnAccent
                    placeholderText: qsTr("Value")
                    placeholderTextColor: Theme.textMuted
                    font.family: Theme.monoFamily
                    font.pixelSize: Theme.small
                    background: Item {}
                    Accessible.name: qsTr("Value")
                    KeyNavigation.priority: KeyNavigation.BeforeItem
                    KeyNavigation.tab: cancelButton
                    onTextChanged: editor.draft.text = text
                }
            }
        }
        UiText {
            id: remark

            objectName: "draftRemark"
            anchors.bottom: acts.top
            anchors.bottomMargin: Theme.sm
            width: parent.width
            visible: !editor.inConflict
            wrapMode: Text.Wrap
            maximumLineCount: 3
            color: editor.draft.wrong !== "" ? Theme.bad : Theme.warn
            font.pixelSize: Theme.small
            text: {
                if (editor.draft.wrong !== "" && editor.draft.dirty)
                    return editor.draft.wrong;
                if (editor.behind)
                    return qsTr("The key has changed. Saving will show both values.");
                return editor.draft.jsonError;
            }
        }
        Row {
            id: acts

            anchors.bottom: parent.bottom
            anchors.right: parent.right
            visible: !editor.inConflict
            spacing: Theme.sm

            UiButton {
                id: cancelButton

                objectName: "draftCancel"
                text: qsTr("Cancel")
                hint: qsTr("Close without saving (Esc)")
                onClicked: editor.leave()
            }
            UiButton {
                objectName: "draftSave"
                primary: true
                enabled: editor.ready
                text: editor.draft.busy ? qsTr("Saving")
                                        : editor.draft.creating ? qsTr("Create") : qsTr("Save")
                hint: qsTr("Save unless the key has changed (Ctrl+S)")
                onClicked: editor.save()
            }
        }
    }
    AskDialog {
        id: discard

        title: qsTr("Discard your changes?")
        namesCluster: false
        text: qsTr("Your edits will be lost.") + " " + qsTr("The key is not changed.")
        actText: qsTr("Discard")
        danger: true
        onConfirmed: editor.draft.close()
        onClosed: {
            if (editor.draft.open)
                editor.begin();
        }
    }
    AskDialog {
        id: invalidJson

        title: qsTr("Save invalid JSON?")
        text: qsTr("The current value is valid JSON. Programs that read this key may fail.")
        actText: qsTr("Save anyway")
        danger: true
        onConfirmed: editor.draft.save()
    }
    Connections {
        target: editor.draft

        function onOpened(): void {
            if (!editor.draft.open)
                editor.closed();
        }
    }
}
