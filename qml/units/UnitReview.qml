// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// What would change, before it is written; and what others have changed meanwhile.
FocusScope {
    id: review

    required property UnitDraft draft
    required property string actText
    required property bool may
    property bool everywhere: false // a global unit, which runs
    property string shown: "mine"

    signal rolloutWanted
    signal confirmed
    signal closed

    function begin(): void {
        review.shown = review.draft.overtaken ? "theirs" : "mine";
        const usual = rollout.visible ? rollout : act;
        (review.draft.overtaken ? back : usual).forceActiveFocus(Qt.TabFocusReason);
    }

    Accessible.role: Accessible.Pane
    Accessible.name: qsTr("Review: %1").arg(title.text)
    Keys.onEscapePressed: review.closed()

    Rectangle {
        anchors.fill: parent
        color: Theme.surface
    }
    Column {
        id: head

        x: Theme.lg
        y: Theme.md
        width: parent.width - Theme.lg * 2
        spacing: Theme.sm

        ClusterBadge {}
        StatePill {
            visible: review.draft.overtaken
            tone: Tone.Warn
            text: qsTr("conflict")
        }
        UiText {
            id: title

            objectName: "reviewTitle"
            width: parent.width
            font.weight: Font.DemiBold
            wrapMode: Text.Wrap
            text: review.draft.overtaken ? qsTr("The unit file changed while you were editing it.")
                                         : qsTr("Review your changes")
        }
        MutedParagraph {
            visible: text !== ""
            text: {
                if (review.draft.overtaken)
                    return qsTr("Nothing was saved. To keep both versions, go back and add the "
                                + "other changes to yours.");
                const errors = review.draft.errorCount;
                if (errors === 0 && review.everywhere)
                    return qsTr("This is a global unit. Roll out updates one node at a time and "
                                + "rolls back on failure. %1 restarts it on all nodes at once.")
                        .arg(review.actText);
                if (errors === 0)
                    return review.draft.path;
                return qsTr("Errors: %1. The unit engine may reject the unit.").arg(errors);
            }
        }
        Segmented {
            objectName: "reviewSides"
            visible: review.draft.overtaken
            label: qsTr("Changes")
            value: review.shown
            choices: [
                {
                    "value": "theirs",
                    "text": qsTr("Their changes")
                },
                {
                    "value": "mine",
                    "text": qsTr("Your changes")
                }
            ]
            onChosen: value => review.shown = value
        }
    }
    DiffView {
        objectName: "reviewDiff"
        anchors.top: head.bottom
        anchors.topMargin: Theme.md
        anchors.bottom: acts.top
        anchors.bottomMargin: Theme.md
        width: parent.width
        label: review.shown === "mine" ? qsTr("Your changes") : qsTr("Their changes")
        rows: review.shown === "mine" ? review.draft.changes : review.draft.theirChanges
    }
    Row {
        id: acts

        anchors.right: parent.right
        anchors.rightMargin: Theme.lg
        anchors.bottom: parent.bottom
        anchors.bottomMargin: Theme.md
        spacing: Theme.sm

        UiButton {
            id: back

            objectName: "reviewBack"
            text: qsTr("Keep editing")
            hint: qsTr("Back to the editor (Esc)")
            onClicked: review.closed()
        }
        UiButton {
            id: act

            objectName: "reviewConfirm"
            enabled: review.may && !review.draft.busy
            primary: !review.draft.overtaken && !review.everywhere
            danger: review.draft.overtaken
            text: review.draft.overtaken ? qsTr("Overwrite") : review.actText
            onClicked: review.confirmed()
        }
        UiButton {
            id: rollout

            objectName: "reviewRollout"
            visible: review.everywhere && !review.draft.overtaken
            enabled: review.may && !review.draft.busy
            primary: true
            glyph: "refresh"
            text: qsTr("Roll out")
            hint: qsTr("Preview a rolling update")
            onVisibleChanged: {
                if (rollout.visible) // it may come after begin()
                    rollout.forceActiveFocus(Qt.TabFocusReason);
            }
            onClicked: review.rolloutWanted()
        }
    }
}
