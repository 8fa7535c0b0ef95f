// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// A form that is described by data: {title, text, actText, fields, submit}. A field is {key, label,
// value} with, optionally, `choices`, `example`, `wide`, `browse` or `number`. submit(values)
// returns a ticket of UpdatesModel.submit(), or an error text that is empty on success.
FormDialog {
    id: form

    required property UpdatesModel model
    property var spec: ({ "fields": [] })
    property var values: ({})
    property int ticket: 0
    property string errors

    function begin(spec: var): void {
        form.values = spec.fields.reduce((all, field) => Object.assign(all, {
            [field.key]: String(field.value ?? field.choices?.[0]?.id ?? "")
        }), {});
        form.spec = spec;
        form.ticket = 0;
        form.errors = "";
        form.open();
        form.contentItem.nextItemInFocusChain().forceActiveFocus();
    }

    title: form.spec.title ?? ""
    text: form.spec.text ?? ""
    actText: form.ticket !== 0 ? qsTr("Working…") : form.spec.actText ?? qsTr("Save")
    allowed: form.ticket === 0
    onClosed: form.ticket = 0
    onSubmitted: {
        const values = {};
        for (const field of form.spec.fields) {
            const text = form.values[field.key].trim();
            if (field.number && !/^\d{1,9}$/.test(text)) {
                form.errors = qsTr("%1 must be a whole number.").arg(field.label);
                return;
            }
            values[field.key] = field.number ? Number(text) : text;
        }
        const outcome = form.spec.submit(values);
        form.ticket = typeof outcome === "number" ? outcome : 0;
        form.errors = typeof outcome === "string" ? outcome : "";
        if (outcome === "")
            form.close();
    }
    fields: [
        Repeater {
            model: form.spec.fields.length

            Row {
                id: row

                required property int index
                readonly property var field: form.spec.fields[row.index] ?? ({})

                width: row.field.wide ? form.availableWidth : (form.availableWidth - Theme.md) / 2
                spacing: Theme.sm
                onFieldChanged: input.text = choice.value = form.values[row.field.key] ?? ""
                Component.onCompleted: row.fieldChanged()

                FormChoice {
                    id: choice

                    objectName: choice.visible ? "updates." + row.field.key : ""
                    width: row.width
                    visible: row.field.choices !== undefined
                    label: row.field.label ?? ""
                    choices: row.field.choices ?? []
                    onChosen: value => form.values[row.field.key] = value
                }
                FormField {
                    id: input

                    objectName: input.visible ? "updates." + row.field.key : ""
                    width: row.width - (browse.visible ? browse.width + Theme.sm : 0)
                    visible: row.field.choices === undefined
                    label: row.field.label ?? ""
                    example: row.field.example ?? ""
                    onTextChanged: form.values[row.field.key] = input.text
                    onAccepted: form.submit()
                }
                UiButton {
                    id: browse

                    y: input.height - height
                    visible: row.field.browse === true
                    glyph: "folder"
                    text: qsTr("Browse…")
                    onClicked: picker.open()

                    FilePicker {
                        id: picker

                        title: form.title
                        onChosen: file => input.text = form.model.localPath(file)
                        onFinished: input.edit()
                    }
                }
            }
        },
        DetailBody {
            width: form.availableWidth
            height: Math.min(least, 140)
            least: errorLines.height
            visible: form.errors !== ""

            UiText {
                id: errorLines

                width: parent.width
                text: form.errors
                color: Theme.bad
                wrapMode: Text.Wrap
                Accessible.role: Accessible.AlertMessage
            }
            Connections {
                target: form.model

                function onSubmitted(ticket: int, errors: var): void {
                    if (ticket !== form.ticket) {
                        if (errors.length > 0)
                            form.model.failed(qsTr("The request failed"), errors.join("\n"));
                        return;
                    }
                    form.ticket = 0;
                    form.errors = errors.join("\n");
                    if (errors.length === 0)
                        form.close();
                }
            }
        }
    ]
}
