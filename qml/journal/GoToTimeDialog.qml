// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// Where in the log to look.
UiDialog {
    id: dialog

    required property JournalModel log

    function begin(): void {
        trouble.text = time.text = "";
        dialog.open();
        time.forceActiveFocus();
    }
    function go(): void {
        trouble.text = dialog.log.goTo(time.text);
        if (trouble.text === "")
            dialog.close();
    }

    title: qsTr("Go to a time")
    width: 420

    contentItem: DialogBody {
        DialogTitle {
            text: dialog.title
        }
        FormLabel {
            text: time.label
        }
        UiField {
            id: time

            objectName: "journalTime"
            width: parent.width
            label: qsTr("Time")
            placeholderText: qsTr("such as %1").arg("19:30, yesterday, 2026-12-18 07:00, -2h")
            mono: true
            wrong: trouble.text !== ""
            onAccepted: dialog.go()
        }
        ErrorText {
            id: trouble

            maximumLineCount: 3
        }
        DialogButtons {
            UiButton {
                text: qsTr("Cancel")
                onClicked: dialog.close()
            }
            UiButton {
                primary: true
                enabled: time.text.trim() !== ""
                text: qsTr("Go")
                onClicked: dialog.go()
            }
        }
    }
}
