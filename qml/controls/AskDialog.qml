// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// Asks before an act: what it is about, what it does, and one button for each answer.
UiDialog {
    id: ask

    property string subject
    property int maxSubjectLines: 5
    property string text
    // False if the action changes no cluster.
    property bool namesCluster: true
    property string actText
    property bool danger: false
    property bool allowed: true

    signal confirmed(string subject)

    function begin(subject: string): void {
        ask.subject = subject;
        ask.open();
        cancelButton.forceActiveFocus(Qt.TabFocusReason);
        cancelButton.focusReason = Qt.TabFocusReason; // also if it had the focus already
    }
    function act(): void {
        ask.close();
        ask.confirmed(ask.subject);
    }

    contentItem: DialogBody {
        ClusterBadge {
            visible: name !== "" && ask.namesCluster
        }
        DialogTitle {
            text: ask.title
        }
        MutedParagraph {
            text: ask.text
            lineHeight: 1.3
        }
        Rectangle {
            width: parent.width
            height: subjectText.implicitHeight + Theme.sm * 2
            visible: ask.subject !== ""
            radius: Theme.radiusSmall
            color: Theme.sunken
            border.color: Theme.line

            UiText {
                id: subjectText

                anchors.fill: parent
                anchors.margins: Theme.sm
                text: ask.subject
                mono: true
                wrapMode: Text.WrapAnywhere
                maximumLineCount: ask.maxSubjectLines
            }
        }
        DialogButtons {
            UiButton {
                id: cancelButton

                text: qsTr("Cancel")
                onClicked: ask.close()
            }
            UiButton {
                objectName: "askButton"
                text: ask.actText
                danger: ask.danger
                primary: !ask.danger
                enabled: ask.allowed
                onClicked: ask.act()
            }
        }
    }
}
