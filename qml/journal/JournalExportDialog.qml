// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// All that the filter finds, on every node, into a file.
UiDialog {
    id: dialog

    required property JournalModel log
    readonly property JournalExport work: dialog.log.exporting
    property string form: "short-precise"

    function begin(): void {
        path.text = dialog.work.suggestedPath(dialog.form);
        dialog.open();
        path.edit();
    }
    function choose(form: string): void {
        const untouched = path.text === dialog.work.suggestedPath(dialog.form);
        dialog.form = form;
        if (untouched)
            path.text = dialog.work.suggestedPath(form);
    }

    title: qsTr("Export the journal")
    width: 560

    contentItem: DialogBody {
        DialogTitle {
            text: dialog.title
        }
        MutedParagraph {
            text: qsTr("Exports every entry that matches the filter, not only the loaded ones.")
            maximumLineCount: 3
        }
        FormLabel {
            text: qsTr("Format")
        }
        Segmented {
            label: qsTr("Format")
            value: dialog.form
            choices: [
                {
                    "value": "short-precise",
                    "text": qsTr("Text")
                },
                {
                    "value": "json",
                    "text": qsTr("JSON")
                },
                {
                    "value": "export",
                    "text": qsTr("Journal export")
                }
            ]
            onChosen: value => dialog.choose(value)
        }
        PathField {
            id: path

            inputName: "journalPath"
            width: parent.width
            saves: true
            onAccepted: dialog.work.begin(path.text, dialog.form)
        }
        UiText {
            objectName: "journalExported"
            width: parent.width
            visible: text !== ""
            text: dialog.work.busy ? qsTr("Entries written: %1").arg(dialog.work.written)
                                   : dialog.work.result
            wrapMode: Text.WrapAtWordBoundaryOrAnywhere
            maximumLineCount: 3
        }
        ErrorText {
            text: dialog.work.trouble
            wrapMode: Text.WrapAtWordBoundaryOrAnywhere
            maximumLineCount: 4
        }
        DialogButtons {
            UiButton {
                text: dialog.work.busy ? qsTr("Stop") : qsTr("Close")
                onClicked: {
                    if (dialog.work.busy)
                        dialog.work.cancel();
                    else
                        dialog.close();
                }
            }
            UiButton {
                primary: true
                enabled: !dialog.work.busy && path.text.trim() !== ""
                text: qsTr("Export")
                onClicked: path.accept()
            }
        }
    }
}
