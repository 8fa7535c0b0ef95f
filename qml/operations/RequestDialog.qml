// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// The form of a RequestAction. A request continues when the dialog is closed.
FormDialog {
    id: dialog

    required property ConsoleSession session
    property RequestAction action
    property string subject
    property var parameters: ({})
    // The text of each field, by name.
    property var values: ({})
    property var entries: []
    // Identifies the request that the dialog waits for.
    property var pending: null
    property string progress
    readonly property var shown: dialog.entries.filter(entry => entry.when?.(dialog.values) ?? true)

    signal succeeded(string method, var reply)

    function begin(action: RequestAction, row: var, subject: string): void {
        dialog.action = action;
        dialog.subject = subject;
        dialog.parameters = action.initial.call(action, row);
        dialog.errorText = "";
        for (const field of action.fields)
            dialog.setValue(field.name, String(dialog.parameters[field.name]
                                               ?? field.choices?.[0].id ?? ""));
        dialog.entries = action.fields;
        dialog.open();
        dialog.contentItem.nextItemInFocusChain().forceActiveFocus(Qt.TabFocusReason);
    }
    function setValue(name: string, text: string): void {
        dialog.values = Object.assign({}, dialog.values, {[name]: text});
    }
    // Undefined if the text is invalid.
    function parse(type: var, text: string): var {
        const words = text.split(type === "list" ? /[\s,]+/ : /\s+/).filter(word => word !== "");
        switch (type) {
        case "secret":
            return text;
        case "flag":
            return text === "true";
        case "number":
            return /^\d{1,9}$/.test(text.trim()) ? Number(text) : undefined;
        case "list":
            return words;
        case "variables":
            return words.map(word => /^(\w+)=(.*)$/.exec(word)).reduce((all, match) => {
                return all && match ? Object.assign(all, {[match[1]]: match[2]}) : undefined;
            }, {});
        }
        return text.trim();
    }
    // Sends the request, or returns what prevents that.
    function send(): string {
        const parameters = Object.assign({}, dialog.parameters);
        const files = {};
        let output = "";
        dialog.entries.forEach(field => delete parameters[field.name]);
        for (const field of dialog.shown) {
            const value = dialog.parse(field.type, dialog.values[field.name]);
            if (value === undefined || (field.required && value === ""))
                return qsTr("Enter a valid value for: %1").arg(field.label);
            if (field.type === "output")
                output = value;
            else if (field.type !== "file" && !field.local)
                parameters[field.name] = value;
            else if (field.type === "file" && value !== "")
                files[field.name] = value;
        }
        const problem = dialog.action.check(dialog.values)
                     || (output && requests.saveFiles(output, {}));
        if (problem)
            return problem;
        // The action's page may be gone by the end.
        const request = {"title": dialog.title,
                         "doneText": dialog.action.outcome(parameters) || dialog.action.doneText,
                         "output": output, "shortfall": dialog.action.shortfall,
                         "method": dialog.action.method};
        dialog.pending = request;
        dialog.progress = qsTr("Working…");
        requests.send(dialog.action.method, parameters, files, line => {
            if (dialog.pending === request && line.message)
                dialog.progress = line.message;
        }, (error, reply) => dialog.finish(request, error, reply));
        return dialog.errorText;
    }
    function finish(request: var, error: string, reply: var): void {
        const problem = error || request.shortfall(reply)
                     || (request.output && requests.saveFiles(request.output, reply.files ?? {}));
        if (!problem)
            requests.done(request.doneText);
        if (dialog.pending === request) {
            dialog.pending = null;
            dialog.errorText = problem;
            if (!problem)
                dialog.close();
        } else if (problem) {
            requests.failed(qsTr("Failed: %1").arg(request.title), problem);
        }
        if (!problem)
            dialog.succeeded(request.method, reply);
    }

    title: dialog.action?.text ?? ""
    text: dialog.action?.description ?? ""
    actText: dialog.title
    danger: dialog.action?.danger ?? false
    closeText: dialog.pending ? qsTr("Close") : qsTr("Cancel")
    allowed: !dialog.pending && dialog.action !== null && dialog.session.mayOperate
    onSubmitted: {
        dialog.errorText = "";
        dialog.errorText = dialog.send();
    }
    onClosed: {
        dialog.pending = null;
        dialog.entries = [];
        dialog.values = {};
    }

    fields: [
        RequestModel {
            id: requests

            session: dialog.session
            onAbandoned: dialog.close()
        },
        ClusterBadge {},
        UiText {
            width: dialog.availableWidth
            visible: text !== ""
            text: dialog.subject
            mono: true
        },
        Item { // ends the line
            width: dialog.availableWidth
            height: 1
        },
        Repeater {
            model: dialog.entries.length

            Column {
                id: slot

                required property int index
                readonly property var field: dialog.entries[slot.index] ?? {"name": "", "label": ""}

                width: slot.field.wide ? dialog.availableWidth
                                       : Math.floor((dialog.availableWidth - Theme.md) / 2)
                visible: dialog.shown.includes(slot.field)

                FormChoice {
                    objectName: "request." + slot.field.name
                    width: parent.width
                    visible: slot.field.choices !== undefined
                    label: slot.field.label
                    choices: slot.field.choices ?? []
                    value: dialog.values[slot.field.name] ?? ""
                    setsValue: false
                    onChosen: value => dialog.setValue(slot.field.name, value)
                }
                FormField {
                    objectName: "request." + slot.field.name
                    width: parent.width
                    visible: slot.field.choices === undefined
                    label: slot.field.label
                    // An example must not look like a value.
                    example: slot.field.example ? qsTr("such as %1").arg(slot.field.example) : ""
                    secret: slot.field.type === "secret" || slot.field.type === "variables"
                    onTextChanged: dialog.setValue(slot.field.name, text)
                    onAccepted: dialog.submit()
                    Component.onCompleted: text = dialog.values[slot.field.name] ?? ""
                }
            }
        },
        NoteText {
            width: dialog.availableWidth
            visible: dialog.pending !== null
            text: dialog.progress
        }
    ]
}
