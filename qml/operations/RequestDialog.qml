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
    property bool expanded: false
    readonly property CronSyntax cron: CronSyntax {}
    readonly property var shown: dialog.entries.filter(entry => entry.when?.(dialog.values) ?? true)

    signal succeeded(string method, var reply)

    function begin(action: RequestAction, row: var, subject: string): void {
        dialog.action = action;
        dialog.subject = subject;
        dialog.parameters = action.initial.call(action, row);
        dialog.errorText = "";
        dialog.expanded = false;
        action.fields.forEach(field => dialog.setValue(field.name, dialog.initialText(field)));
        dialog.entries = action.fields;
        dialog.open();
        dialog.contentItem.nextItemInFocusChain().forceActiveFocus(Qt.TabFocusReason);
        const first = dialog.entries.indexOf(dialog.shown.find(field => field.first));
        if (first >= 0)
            (slots.itemAt(first) as RequestField).edit();
    }
    function initialText(field: var): string {
        return String(dialog.parameters[field.name] ?? field.choices?.[0].id ?? "");
    }
    function nodeChoices(): var {
        return Object.values(nodes.rows).filter(node => node.state === "Ready")
            .map(node => node.name).sort().map(name => ({"id": name, "name": name}));
    }
    function noteOf(field: var, text: string): string {
        if (field.type === "schedule") {
            const event = dialog.cron.toCalendar(text);
            return event === undefined
                    ? qsTr("Cron takes minute, hour, day, month and weekday; day or weekday is *.")
                    : event === text ? "" : qsTr("Saved as %1").arg(event);
        }
        const found = field.type === "file" ? requests.describeCertificateFile(text) : {};
        return !found.expires ? field.note?.(dialog.values) ?? ""
             : qsTr("%1, valid until %2").arg(`${found.subject} ${found.names}`.trim())
                   .arg(Format.moment(found.expires));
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
        case "schedule":
            return dialog.cron.toCalendar(text.trim());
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
            const isUnchanged = dialog.values[field.name] === dialog.initialText(field);
            if (isUnchanged && field.sparse)
                continue;
            // A stored item may contain a separator.
            const stored = isUnchanged && field.type === "list" && dialog.parameters[field.name];
            const value = Array.isArray(stored)
                        ? stored : dialog.parse(field.type, dialog.values[field.name]);
            if (value === undefined || (field.required && value === ""))
                return qsTr("Enter a valid value for: %1").arg(field.label);
            if (field.type === "output")
                output = value;
            else if (field.within)
                parameters[field.within] = Object.assign({[field.name]: value},
                                                         parameters[field.within]);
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
        dialog.sendCalls(request, dialog.action.calls(parameters, dialog.values), files);
        return dialog.errorText;
    }
    function sendCalls(request: var, calls: var, files: var): void {
        const {method, parameters, activity, undo} = calls[0];
        const show = line => {
            if (dialog.pending === request && line.message)
                dialog.progress = line.message;
        };
        show({"message": activity ?? qsTr("Working…")});
        const ownFiles = method === request.method ? files : {};
        requests.send(method, parameters, ownFiles, show, (error, reply) => {
            if (error && undo)
                requests.send(undo, parameters, {}, show, failure => dialog.finish(
                    request, `${error}\n${failure}`.trim(), reply));
            else if (error || calls.length === 1)
                dialog.finish(request, error, reply);
            else
                dialog.sendCalls(request, calls.slice(1), files);
        });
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
    actText: dialog.action?.actText ?? ""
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
        CollectionModel {
            id: nodes

            session: dialog.session
            active: dialog.entries.some(entry => entry.offer)
            collection: "nodes"
            present: () => ({})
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
            id: slots

            model: dialog.entries.length

            RequestField {
                required property int index

                field: dialog.entries[index] ?? {"name": "", "label": ""}
                value: dialog.values[field.name] ?? ""
                offered: field.offer?.() ?? []
                note: dialog.noteOf(field, value.trim())
                width: field.wide ? dialog.availableWidth
                                  : Math.floor((dialog.availableWidth - Theme.md) / 2)
                visible: dialog.shown.includes(field) && (dialog.expanded || !field.advanced)
                onEdited: text => dialog.setValue(field.name, text)
                onAccepted: dialog.submit()
            }
        },
        Column {
            width: dialog.availableWidth
            visible: !dialog.expanded && dialog.shown.some(entry => entry.advanced)

            UiButton {
                objectName: "request.more"
                ghost: true
                glyph: "down"
                text: qsTr("More options")
                onClicked: dialog.expanded = true
            }
        },
        NoteText {
            width: dialog.availableWidth
            visible: dialog.pending !== null
            text: dialog.progress
        }
    ]
}
