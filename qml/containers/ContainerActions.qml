// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// The buttons that change the selected container, and their confirmations.
Row {
    id: actions

    required property ContainersModel model
    readonly property var container: actions.model.table.current
    readonly property var verbs: Array.from(actions.model.table.currentVerbs)
    readonly property bool pending: actions.model.pending.includes(actions.container.id ?? "")
    readonly property bool allowed: actions.model.mayChange && !actions.container.stale
                                    && !actions.pending
    // The container and verb that the open dialog is about. The selection may change meanwhile.
    property var subject: ({})
    property string verb
    readonly property string unitWarning: {
        // A native container's unit is only the transient one that runs it.
        if (!actions.subject.unit || actions.subject.runtime === "native")
            return "";
        return "\n\n" + qsTr("The unit %1 owns this container. It may fail, or start the container "
                             + "again. To stop the container for good, stop the unit.")
                .arg(actions.subject.unit);
    }

    function request(verb: string): void {
        if (!actions.allowed || !actions.verbs.includes(verb))
            return;
        actions.subject = actions.container;
        actions.verb = verb;
        if (verb === "remove")
            removeDialog.ask(actions.subject.name);
        else if (verb === "stop" || verb === "restart")
            stopDialog.begin(actions.subject.name);
        else
            actions.model.act(verb, actions.subject);
    }
    function handleKey(key: int): bool {
        const verb = ({
                [Qt.Key_S]: "start",
                [Qt.Key_T]: "stop",
                [Qt.Key_R]: "restart",
                [Qt.Key_P]: actions.verbs.includes("pause") ? "pause" : "unpause",
                [Qt.Key_Delete]: "remove"
            })[key];
        if (verb)
            actions.request(verb);
        return verb !== undefined;
    }

    spacing: Theme.sm

    Repeater {
        model: [
            {
                "verb": "start",
                "glyph": "play",
                "text": qsTr("Start"),
                "hint": qsTr("Start the container (S)")
            },
            {
                "verb": "unpause",
                "glyph": "play",
                "text": qsTr("Resume"),
                "hint": qsTr("Resume its processes (P)")
            },
            {
                "verb": "stop",
                "glyph": "stop",
                "text": qsTr("Stop"),
                "hint": qsTr("Stop the container (T)")
            },
            {
                "verb": "restart",
                "glyph": "refresh",
                "text": qsTr("Restart"),
                "hint": qsTr("Restart the container (R)")
            },
            {
                "verb": "pause",
                "glyph": "M5.5 3.5 v9 M10.5 3.5 v9",
                "text": qsTr("Pause"),
                "hint": qsTr("Freeze its processes (P)")
            },
            {
                "verb": "remove",
                "glyph": "trash",
                "text": qsTr("Remove"),
                "hint": qsTr("Remove the container (Del)")
            }
        ]

        UiButton {
            required property var modelData

            objectName: modelData.verb + "Container"
            visible: actions.verbs.includes(modelData.verb)
            enabled: actions.allowed
            // Leaves the arrow keys with the table after a click.
            focusPolicy: Qt.TabFocus
            danger: modelData.verb === "remove"
            glyph: modelData.glyph
            text: modelData.text
            hint: modelData.hint
            onClicked: actions.request(modelData.verb)
        }
    }
    AskDialog {
        id: stopDialog

        readonly property bool restarts: actions.verb === "restart"

        title: stopDialog.restarts ? qsTr("Restart this container?") : qsTr("Stop this container?")
        text: qsTr("Its process on %1 receives SIGTERM, and SIGKILL after 10 seconds.")
              .arg(actions.subject.nodeName ?? "") + actions.unitWarning
        actText: stopDialog.restarts ? qsTr("Restart") : qsTr("Stop")
        danger: true
        allowed: actions.model.mayChange
        onConfirmed: actions.model.act(actions.verb, actions.subject)
    }
    ConfirmDialog {
        id: removeDialog

        readonly property bool stopped: ["Created", "Exited"].includes(actions.subject.state)

        title: qsTr("Remove this container?")
        text: (removeDialog.stopped
               ? qsTr("The container is deleted from %1, with the files that it wrote outside "
                      + "volumes.")
               : qsTr("The container is killed and deleted from %1, with the files that it wrote "
                      + "outside volumes.")).arg(actions.subject.nodeName ?? "")
              + actions.unitWarning
        actText: qsTr("Remove")
        allowed: actions.model.mayChange
        onConfirmed: actions.model.act("remove", actions.subject)
    }
}
