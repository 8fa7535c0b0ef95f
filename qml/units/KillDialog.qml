// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// Which signal, and to whom. A signal cannot be taken back.
UiDialog {
    id: dialog

    property string unit
    property int pid: 0 // the process that was chosen; 0: none
    property string signalName: "TERM"
    property bool one: false
    readonly property var meanings: ({
            "TERM": qsTr("Requests termination."),
            "HUP": qsTr("Makes most services reload their configuration."),
            "INT": qsTr("Interrupts, like Ctrl+C in a terminal."),
            "USR1": qsTr("Defined by the program."),
            "USR2": qsTr("Defined by the program."),
            "STOP": qsTr("Suspends the process until SIGCONT."),
            "CONT": qsTr("Resumes a suspended process."),
            "KILL": qsTr("Terminates immediately, without cleanup.")
        })

    signal confirmed(string signalName, int pid)

    function begin(unit: string, pid: int): void {
        dialog.unit = unit;
        dialog.pid = pid;
        dialog.one = pid > 0;
        dialog.signalName = "TERM";
        dialog.open();
        signals.forceActiveFocus(Qt.TabFocusReason);
    }
    function act(): void {
        dialog.close();
        dialog.confirmed(dialog.signalName, dialog.one ? dialog.pid : 0);
    }

    title: qsTr("Send a signal")

    contentItem: DialogBody {
        DialogTitle {
            text: dialog.title
        }
        Segmented {
            id: signals

            objectName: "killSignal"
            label: qsTr("Signal")
            value: dialog.signalName
            choices: Object.keys(dialog.meanings).map(name => ({
                        "value": name,
                        "text": name
                    }))
            onChosen: value => dialog.signalName = value
        }
        UiText {
            width: parent.width
            color: Theme.textMuted
            text: "SIG" + dialog.signalName + ": " + dialog.meanings[dialog.signalName]
        }
        Segmented {
            objectName: "killWhom"
            visible: dialog.pid > 0
            label: qsTr("Target")
            value: dialog.one ? "one" : "all"
            choices: [
                {
                    "value": "one",
                    "text": qsTr("Process %1").arg(dialog.pid)
                },
                {
                    "value": "all",
                    "text": qsTr("All processes")
                }
            ]
            onChosen: value => dialog.one = value === "one"
        }
        UiText {
            width: parent.width
            wrapMode: Text.WrapAnywhere
            maximumLineCount: 4
            text: dialog.one ? qsTr("Process %1 of %2").arg(dialog.pid).arg(dialog.unit)
                             : qsTr("All processes of %1").arg(dialog.unit)
        }
        DialogButtons {
            UiButton {
                text: qsTr("Cancel")
                onClicked: dialog.close()
            }
            UiButton {
                objectName: "killButton"
                danger: true
                text: qsTr("Send SIG%1").arg(dialog.signalName)
                onClicked: dialog.act()
            }
        }
    }
}
