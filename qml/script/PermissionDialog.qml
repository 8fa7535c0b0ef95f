// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// Asks whether a script may reach a host, a path or a variable. Closing it denies.
AskDialog {
    id: dialog

    required property ScriptPrompts prompts
    readonly property var request: dialog.prompts.current
    // The request that is shown, or 0.
    property int requestId: 0
    readonly property bool canShow: dialog.parent?.visible ?? false

    function describe(kind: string, script: string): string {
        switch (kind) {
        case "net":
            return qsTr("%1 wants to connect to this host.").arg(script);
        case "read":
            return qsTr("%1 wants to read this path, and anything below it.").arg(script);
        case "write":
            return qsTr("%1 wants to write to this path, and anything below it.").arg(script);
        default:
            return qsTr("%1 wants to read this environment variable.").arg(script);
        }
    }
    function follow(): void {
        const request = dialog.request;
        if (request.id === undefined) {
            dialog.requestId = 0;
            dialog.close();
        } else if (dialog.canShow && (request.id !== dialog.requestId || !dialog.visible)) {
            dialog.requestId = request.id;
            dialog.text = dialog.describe(request.kind, request.script);
            dialog.begin(request.subject);
        }
    }
    // A dialog that closed because another cluster is shown comes back with its cluster.
    function deny(id: int): void {
        if (dialog.canShow)
            dialog.prompts.answer(id, false);
    }

    title: qsTr("Script permission")
    actText: qsTr("Allow")
    maxSubjectLines: 12
    onCanShowChanged: Qt.callLater(dialog.follow)
    onConfirmed: dialog.prompts.answer(dialog.requestId, true)
    // Later, because the dialog closes before it reports a confirmation.
    onClosed: Qt.callLater(dialog.deny, dialog.requestId)
    Component.onCompleted: Qt.callLater(dialog.follow)

    Connections {
        target: dialog.prompts

        function onChanged(): void {
            Qt.callLater(dialog.follow);
        }
    }
}
