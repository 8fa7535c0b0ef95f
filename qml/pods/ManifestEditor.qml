// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// Edits YAML, shows what a dry run would change, and applies it.
FocusScope {
    id: editor

    required property ManifestDraft draft
    required property string clusterName
    readonly property bool reviewing: editor.draft.stage === ManifestDraft.Reviewing
    readonly property bool ready: editor.draft.model.mayChange && !editor.draft.busy

    function leave(): void {
        if (editor.reviewing && editor.draft.busy)
            return; // the write cannot be called back
        if (editor.reviewing)
            editor.draft.keepEditing();
        else if (editor.draft.modified)
            discardDialog.begin("");
        else
            editor.draft.close();
    }
    function handleKey(event: var): void {
        const isEnter = event.key === Qt.Key_Return || event.key === Qt.Key_Enter;
        event.accepted = isEnter && (event.modifiers & Qt.ControlModifier) !== 0;
        if (event.accepted && editor.ready && !editor.reviewing)
            editor.draft.review();
    }

    onReviewingChanged: {
        (editor.reviewing ? diff : code).focus = true;
        doubleClickGuard.restart();
    }
    Keys.onEscapePressed: editor.leave()

    // Apply replaces the Review button, so a double click must not reach it.
    Timer {
        id: doubleClickGuard

        interval: 500
    }
    WorkspaceBar {
        id: bar

        width: parent.width
        title: editor.draft.title
        summary: {
            if (editor.draft.busy)
                return qsTr("Waiting for the server");
            return editor.reviewing ? qsTr("Dry run passed on %1").arg(editor.clusterName) : "";
        }

        UiButton {
            objectName: "manifest.nextError"
            visible: editor.draft.marks.length > 0
            text: qsTr("Next error (F8)")
            onClicked: code.nextError()
        }
        UiButton {
            enabled: !(editor.reviewing && editor.draft.busy)
            text: editor.reviewing ? qsTr("Keep editing") : qsTr("Cancel")
            onClicked: editor.leave()
        }
        UiButton {
            visible: editor.draft.conflict
            enabled: editor.ready
            text: qsTr("Take over the fields")
            hint: qsTr("Review again, overriding the other field managers")
            onClicked: editor.draft.review(true)
        }
        UiButton {
            objectName: "submitManifest"
            primary: true
            enabled: editor.ready && (!editor.reviewing
                                      || editor.draft.diff.length > 0 && !doubleClickGuard.running)
            text: editor.reviewing ? qsTr("Apply") : qsTr("Review changes")
            hint: editor.reviewing ? "" : qsTr("Validate on the server (Ctrl+Enter)")
            onClicked: editor.reviewing ? editor.draft.apply() : editor.draft.review()
        }
    }
    YamlEditor {
        id: code

        objectName: "manifestText"
        anchors.top: bar.bottom
        anchors.bottom: notice.top
        width: parent.width
        visible: !editor.reviewing
        focus: true
        label: qsTr("Manifest")
        model: editor.draft.model
        text: editor.draft.text
        marks: editor.draft.marks
        area.placeholderText: qsTr("Paste YAML or JSON. Separate several objects with ---.")
        onEdited: text => editor.draft.text = text
        onKeyed: event => editor.handleKey(event)
    }
    DiffView {
        id: diff

        anchors.fill: code
        visible: editor.reviewing
        label: qsTr("Changes")
        rows: editor.reviewing ? editor.draft.diff : []
        emptyText: qsTr("Nothing would change.")
    }
    NoticeStrip {
        id: notice

        anchors.bottom: parent.bottom
        width: parent.width
        tone: editor.reviewing ? Tone.Warn : Tone.Bad
        lines: editor.reviewing ? editor.draft.warnings : [editor.draft.error]
    }
    AskDialog {
        id: discardDialog

        namesCluster: false
        title: qsTr("Discard your changes?")
        text: qsTr("Your edits will be lost.") + " " + qsTr("The text has not been applied.")
        actText: qsTr("Discard")
        danger: true
        onConfirmed: editor.draft.close()
    }
}
