// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// The filter of a table, with completion and saved filters. It follows the model's filter.
SearchField {
    id: filter

    required property LiveTable model
    property string settingsKey: "filters/" + (filter.objectName || filter.label)
    property var saved: []
    readonly property bool isSaved: filter.saved.includes(filter.text.trim())
    readonly property int maxSaved: 20
    // {label, note, text}: `text` replaces the whole filter.
    readonly property var suggestions: filter.activeFocus ? filter.suggest(filter.text).slice(
                                           0, filter.text === "" ? filter.maxSaved : 6) : []

    function suggest(text: string): var {
        const saved = filter.saved.filter(one => one !== text && one.startsWith(text)).map(one => ({
                    "label": one,
                    "note": qsTr("Saved"),
                    "text": one
                }));
        const lastTerm = /(?:^|\s)!?(?:([^\s:=!<>"|]+)(?::|!?=)(?:[^\s"]*\|)?)?([^\s:=!<>"|]*)$/;
        const term = lastTerm.exec(text);
        if (!term || (!term[1] && term[2].length < 2))
            return saved;
        const typed = term[2].toLowerCase();
        const head = text.slice(0, text.length - term[2].length);
        const words = term[1] ? filter.model.commonValues(term[1]) : filter.model.fieldNames();
        return saved.concat(Array.from(words).filter(word => {
            const folded = word.toLowerCase();
            return folded.startsWith(typed) && !(term[1] && folded === typed)
                    && !/["\n]/.test(word);
        }).slice(0, 6).map(word => ({
                    "label": term[1] ? word : word + ":",
                    "note": term[1] ? qsTr("Value") : qsTr("Field"),
                    "text": head + (!term[1] ? word + ":" : /[\s|]/.test(word) ? `"${word}"` : word)
                })));
    }
    function toggleSaved(): void {
        const text = filter.text.trim();
        const others = filter.saved.filter(one => one !== text);
        if (text === "")
            return;
        filter.saved = filter.isSaved ? others : [text].concat(others).slice(0, filter.maxSaved);
        Preferences.setValue(filter.settingsKey, filter.saved.join("\n"));
    }

    wrong: filter.model.filterError !== ""
    rightPadding: 30
    Accessible.description: filter.model.filterError
    Keys.onShortcutOverride: event => {
        event.accepted = event.key === Qt.Key_D && event.modifiers === Qt.ControlModifier;
    }
    Keys.onPressed: event => {
        if (event.key === Qt.Key_D && event.modifiers === Qt.ControlModifier) {
            filter.toggleSaved();
            event.accepted = true;
        } else if (event.key === Qt.Key_Tab && filter.text && filter.suggestions.length > 0) {
            filter.model.filter = filter.suggestions[0].text;
            event.accepted = true;
        }
    }
    onActiveFocusChanged: {
        filter.saved = Preferences.value(filter.settingsKey, "").split("\n").filter(Boolean);
    }
    onTextEdited: filter.model.filter = filter.text
    onTextChanged: {
        if (filter.text === "")
            filter.model.filter = "";
    }

    UiButton {
        objectName: "saveFilter"
        anchors.right: parent.right
        visible: filter.text !== ""
        ghost: true
        focusPolicy: Qt.NoFocus
        glyph: filter.isSaved ? "check" : "save"
        hint: filter.isSaved ? qsTr("Remove from saved filters (Ctrl+D)")
                             : qsTr("Save this filter (Ctrl+D)")
        onClicked: {
            filter.forceActiveFocus();
            filter.toggleSaved();
        }
    }
    Loader {
        anchors.fill: parent
        active: filter.activeFocus && filter.visible
                && (filter.text === "" || filter.wrong || filter.suggestions.length > 0)
        sourceComponent: FilterPopup {
            errorText: filter.model.filterError
            suggestions: filter.suggestions
            showsSyntax: filter.text === ""
            onChosen: text => filter.model.filter = text
        }
    }
    Connections {
        target: filter.model

        function onFilterChanged(): void {
            if (filter.text !== filter.model.filter)
                filter.text = filter.model.filter;
        }
    }
}
