// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// A dialog with a heading, form controls, an error line and one action.
UiDialog {
    id: dialog

    property string text
    property string errorText
    property string actText
    property string closeText: qsTr("Cancel")
    property bool danger: false
    property bool allowed: true
    property alias fields: form.data

    signal submitted

    // Resets the FormFields and FormChoices among `fields`. Call it before the dialog opens.
    function clear(): void {
        Array.from(form.children).filter(field => field.reset).forEach(field => field.reset());
    }
    function submit(): void {
        if (dialog.allowed)
            dialog.submitted();
    }

    width: 560

    contentItem: DialogBody {
        DialogTitle {
            text: dialog.title
        }
        MutedParagraph {
            visible: text !== ""
            text: dialog.text
        }
        Flow {
            id: form

            width: parent.width
            spacing: Theme.md
        }
        ErrorText {
            text: dialog.errorText
            maximumLineCount: 4
            Accessible.role: Accessible.AlertMessage
        }
        DialogButtons {
            UiButton {
                objectName: "cancelButton"
                text: dialog.closeText
                onClicked: dialog.close()
            }
            UiButton {
                objectName: "submitButton"
                visible: text !== ""
                primary: !dialog.danger
                danger: dialog.danger
                text: dialog.actText
                enabled: dialog.allowed
                onClicked: dialog.submit()
            }
        }
    }
}
