// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// Confirms a destructive action. The user types the name of the object, or the number of objects.
UiDialog {
    id: confirm

    property string subject
    property string text
    property string actText: qsTr("Destroy")
    property bool allowed: true
    // Shown in place of `title` and `text` for several objects. Optional.
    property string manyTitle
    property string manyText
    // Maps a key of askMany() to the name that is shown.
    property var nameOf: key => key
    // The argument of askMany(); empty after ask().
    property var keys: []
    readonly property bool isMany: confirm.keys.length > 1
    readonly property int maxListed: 8
    readonly property bool matches: confirm.allowed && typed.text === confirm.subject

    signal confirmed(string subject)
    signal confirmedMany(var keys)

    function ask(name: string): void {
        confirm.prompt(name, []);
    }
    // Emits confirmedMany(), also for a single key.
    function askMany(keys: var): void {
        if (keys.length > 0)
            confirm.prompt(keys.length === 1 ? confirm.nameOf(keys[0]) : String(keys.length), keys);
    }
    function prompt(subject: string, keys: var): void {
        confirm.keys = Array.from(keys);
        confirm.subject = subject;
        typed.clear();
        confirm.open();
        typed.forceActiveFocus();
    }
    function act(): void {
        if (!confirm.matches)
            return;
        confirm.close();
        if (confirm.keys.length > 0)
            confirm.confirmedMany(confirm.keys);
        else
            confirm.confirmed(confirm.subject);
    }

    contentItem: DialogBody {
        ClusterBadge {}
        DialogTitle {
            text: confirm.isMany && confirm.manyTitle || confirm.title
        }
        MutedParagraph {
            text: confirm.isMany && confirm.manyText || confirm.text
            lineHeight: 1.3
        }
        Rectangle {
            width: parent.width
            height: subjectText.implicitHeight + Theme.sm * 2
            radius: Theme.radiusSmall
            color: Theme.sunken
            border.color: Theme.line

            UiText {
                id: subjectText

                anchors.fill: parent
                anchors.margins: Theme.sm
                text: {
                    if (!confirm.isMany)
                        return confirm.subject;
                    const names = confirm.keys.slice(0, confirm.maxListed).map(
                        key => confirm.nameOf(key));
                    if (confirm.keys.length > names.length)
                        names.push(qsTr("and %1 more").arg(confirm.keys.length - names.length));
                    return names.join("\n");
                }
                mono: true
                wrapMode: Text.WrapAnywhere
                maximumLineCount: confirm.isMany ? confirm.maxListed * 2 : 5
            }
        }
        FormLabel {
            width: parent.width
            text: typed.label
        }
        UiField {
            id: typed

            enabled: confirm.allowed
            objectName: "confirmField"
            width: parent.width
            label: confirm.isMany ? qsTr("Type the number of objects, %1, to confirm").arg(
                                        confirm.subject) : qsTr("Type the name to confirm")
            mono: true
            onAccepted: confirm.act()
        }
        DialogButtons {
            UiButton {
                text: qsTr("Cancel")
                onClicked: confirm.close()
            }
            UiButton {
                objectName: "confirmButton"
                text: confirm.actText
                danger: true
                enabled: confirm.matches
                onClicked: confirm.act()
            }
        }
    }
}
