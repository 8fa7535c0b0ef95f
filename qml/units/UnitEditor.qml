// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import Quarterdeck
import Quarterdeck.Models

// A unit file being written, of the cluster or of one node: what can be written, what is wrong with
// each line, and what changes before it is saved.
FocusScope {
    id: editor

    required property ConsoleSession session
    readonly property UnitDraft draft: editor.session.draft
    readonly property bool may: editor.session.mayOperate
                                && editor.session.link === ConsoleSession.Live
    // A node takes what its engine may refuse, as systemctl edit does; the cluster does not.
    readonly property bool ready: editor.draft.name !== "" && !editor.draft.busy && editor.may
                                  && (editor.draft.ofNode || editor.draft.errorCount === 0)
    readonly property string actText: {
        if (editor.draft.ofNode)
            return qsTr("Save");
        return editor.draft.existing ? qsTr("Replace") : qsTr("Submit");
    }
    readonly property string startText: {
        if (editor.draft.ofNode)
            return editor.draft.existing ? qsTr("Save and restart") : qsTr("Save and start");
        return editor.draft.existing ? qsTr("Replace and start") : qsTr("Submit and start");
    }
    // A template does not: its instances do.
    readonly property bool runs: !editor.draft.name.includes("@.")
    property bool thenStart: false
    readonly property var keyHelp: [
        {
            "keys": "Ctrl Space",
            "what": qsTr("Show completions")
        },
        {
            "keys": "Ctrl S",
            "what": editor.actText
        },
        {
            "keys": "Ctrl Return",
            "what": editor.startText
        },
        {
            "keys": "F8",
            "what": qsTr("Next problem")
        },
        {
            "keys": "Esc",
            "what": qsTr("Close the editor")
        }
    ]

    signal closed
    // The user chose to keep the unsaved text.
    signal kept
    signal saveWanted

    // A new unit wants its name first.
    function begin(): void {
        if (editor.draft.name !== "")
            code.forceActiveFocus();
        else
            head.forceActiveFocus();
    }
    // What takes the place of another text is looked at before.
    function submit(thenStart: bool): void {
        if (!editor.ready)
            return;
        if (editor.draft.reviewing) {
            if (!editor.draft.overtaken) // only the Overwrite button resolves a conflict
                editor.draft.submit(editor.thenStart);
            return;
        }
        editor.thenStart = thenStart && editor.runs;
        if (editor.draft.existing)
            editor.draft.review();
        else
            editor.draft.submit(editor.thenStart);
    }
    function requestClose(): void {
        editor.draft.endReview();
        editor.leave();
    }
    function leave(): void {
        if (editor.draft.reviewing)
            editor.draft.endReview();
        else if (editor.draft.dirty)
            discard.begin("");
        else
            editor.closed();
    }

    Keys.onEscapePressed: editor.leave()

    WorkspaceBar {
        id: bar

        width: parent.width
        title: {
            if (!editor.session.mayOperate)
                return qsTr("View unit");
            return editor.draft.existing ? qsTr("Edit unit") : qsTr("New unit");
        }
        summary: {
            if (!editor.session.mayOperate)
                return qsTr("Read-only");
            const where = editor.draft.ofNode ? qsTr("on %1").arg(editor.session.engine.nodeName)
                                              : "";
            const words = [where, editor.draft.dirty ? qsTr("modified") : ""];
            return Format.oneLine(words.filter(word => word !== "").join(", "));
        }

        UiButton {
            objectName: "editorLeave"
            text: qsTr("Close")
            hint: qsTr("Back to the list (Esc)")
            onClicked: editor.leave()
        }
        UiButton {
            objectName: "editorSaveFile"
            glyph: "save"
            text: qsTr("Save to file…")
            hint: qsTr("Save a copy on this computer (Ctrl+Shift+S)")
            onClicked: editor.saveWanted()
        }
        UiButton {
            objectName: "editorRevert"
            visible: editor.draft.ofNode && editor.draft.existing && editor.draft.written
            enabled: editor.may && !editor.draft.busy
            danger: true
            text: qsTr("Revert")
            hint: qsTr("Remove all local changes to this unit")
            onClicked: revert.begin(editor.draft.name)
        }
        UiButton {
            objectName: "editorSubmit"
            enabled: editor.ready && !editor.draft.reviewing
            text: editor.actText
            hint: editor.draft.ofNode ? qsTr("Write the file and reload it (Ctrl+S)")
                                      : qsTr("Submit to the cluster (Ctrl+S)")
            onClicked: editor.submit(false)
        }
        UiButton {
            objectName: "editorSubmitStart"
            enabled: editor.ready && !editor.draft.reviewing && editor.runs
            primary: true
            glyph: "play"
            text: editor.startText
            hint: editor.draft.ofNode ? qsTr("Save, then start the unit (Ctrl+Return)")
                                      : qsTr("Submit, then start the unit (Ctrl+Return)")
            onClicked: editor.submit(true)
        }
    }
    EditorHead {
        id: head

        anchors.top: bar.bottom
        width: parent.width
        session: editor.session
        onNamed: code.forceActiveFocus()
    }
    FleetHint {
        id: fleetHint

        anchors.top: head.bottom
        width: parent.width
        draft: editor.draft
        nodeName: editor.session.engine.nodeName
        onAccepted: {
            editor.draft.giveToCluster();
            editor.session.engine.nodeId = ""; // it is found among the cluster's units
            code.forceActiveFocus();
        }
    }
    UiSplit {
        anchors.top: fleetHint.bottom
        anchors.bottom: help.top
        width: parent.width
        orientation: width > 820 ? Qt.Horizontal : Qt.Vertical

        CodeEditor {
            id: code

            objectName: "editorText"
            SplitView.fillWidth: true
            SplitView.fillHeight: true
            label: qsTr("Unit file")
            readOnly: !editor.session.mayOperate
            marks: editor.draft.diagnostics
            onEdited: text => {
                editor.draft.text = text;
                if (code.area.activeFocus)
                    typed.restart();
            }
            onKeyed: event => {
                const wanted = event.key === Qt.Key_Space
                             && (event.modifiers & Qt.ControlModifier);
                if (wanted)
                    suggestions.look(true);
                event.accepted = wanted || (event.modifiers === Qt.NoModifier
                                            && suggestions.take(event.key));
            }
        }
        UnitFilesPane {
            objectName: "editorFiles"
            SplitView.preferredWidth: 400
            SplitView.preferredHeight: 220
            visible: editor.draft.ofNode && !editor.draft.full
            files: editor.draft.files
        }
    }
    UnitTextColors {
        textDocument: code.area.textDocument
    }
    SuggestionList {
        id: suggestions

        area: code.area
        draft: editor.draft
    }
    // After the last key, and after the cursor has moved with it.
    Timer {
        id: typed

        interval: 60
        onTriggered: suggestions.look(suggestions.opened)
    }
    OptionHelp {
        id: help

        anchors.bottom: remarks.top
        width: parent.width
        option: {
            editor.draft.text; // it may have become another option without a step of the cursor
            return editor.draft.help(code.area.cursorPosition);
        }
    }
    Diagnostics {
        id: remarks

        anchors.bottom: parent.bottom
        width: parent.width
        draft: editor.draft
        onLineWanted: line => code.goToLine(line)
    }
    UnitReview {
        id: review

        objectName: "editorReview"
        anchors.top: bar.bottom
        anchors.bottom: parent.bottom
        width: parent.width
        visible: editor.draft.reviewing
        enabled: visible
        draft: editor.draft
        actText: editor.thenStart ? editor.startText : editor.actText
        may: editor.ready
        everywhere: {
            const now = editor.draft.reviewing && !editor.draft.ofNode;
            return now && editor.session.units.isEverywhere(editor.draft.name);
        }
        onRolloutWanted: rollout.beginText(editor.draft.name, editor.draft.text)
        onConfirmed: editor.draft.submit(editor.thenStart)
        onClosed: editor.draft.endReview()
    }
    PlanDialog {
        id: rollout

        session: editor.session
        onBegun: editor.draft.rolledOut()
    }
    AskDialog {
        id: discard

        namesCluster: false
        danger: true
        title: qsTr("Discard your changes?")
        text: qsTr("Your edits will be lost.") + " " + qsTr("The unit file has not been saved.")
        actText: qsTr("Discard")
        onConfirmed: editor.closed()
        onClosed: Qt.callLater(editor.kept)
    }
    AskDialog {
        id: revert

        danger: true
        title: qsTr("Revert this unit?")
        text: qsTr("Removes the local overrides on this node and restores the vendor version.")
        actText: qsTr("Revert")
        onConfirmed: name => {
            editor.session.engine.act("revert", name);
            editor.closed();
        }
    }
    Shortcut {
        sequence: "Ctrl+S"
        enabled: editor.visible
        onActivated: editor.submit(false)
    }
    Shortcut {
        sequence: "Ctrl+Return"
        enabled: editor.visible
        onActivated: editor.submit(true)
    }
    Shortcut {
        sequence: "F8"
        enabled: editor.visible
        onActivated: remarks.next()
    }
    Connections {
        target: editor.draft

        function onEdited(): void {
            if (code.text !== editor.draft.text)
                code.text = editor.draft.text;
        }
        function onOpened(): void {
            if (code.text !== editor.draft.text)
                code.text = editor.draft.text;
        }
        function onReviewed(): void {
            if (editor.draft.reviewing)
                review.begin();
            else if (editor.visible)
                code.forceActiveFocus();
        }
        function onSubmitted(): void {
            if (editor.visible)
                editor.closed();
        }
    }
}
