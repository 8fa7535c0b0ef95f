// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// Creates and starts a container. The form keeps its values only while that is in progress.
FormDialog {
    id: dialog

    required property ContainersModel model
    readonly property int quarter: Math.floor((dialog.availableWidth - Theme.md * 3) / 4)
    readonly property int half: dialog.quarter * 2 + Theme.md

    function begin(): void {
        if (!dialog.model.starting)
            dialog.clear();
        dialog.model.runError = "";
        dialog.open();
        image.edit();
    }
    function named(ids: var): var {
        return ids.map(id => ({
                    "id": id,
                    "name": id
                }));
    }

    width: 660
    title: qsTr("Run a container")
    text: qsTr("Separate list entries with spaces, and quote those that contain spaces.")
    errorText: dialog.model.runError
    actText: dialog.model.starting ? qsTr("Starting…") : qsTr("Run")
    closeText: dialog.model.starting ? qsTr("Continue in the background") : qsTr("Cancel")
    allowed: dialog.model.mayChange && !dialog.model.starting && image.text.trim() !== ""
    onVisibleChanged: dialog.model.formOpen = dialog.visible
    onSubmitted: dialog.model.run({
        "image": image.text,
        "name": name.text,
        "command": command.text,
        "node": node.value,
        "runtime": runtime.value,
        "network": network.value,
        "restart": restart.value,
        "ports": ports.text,
        "volumes": volumes.text,
        "environment": environment.text,
        "memory": memory.text,
        "cpus": cpus.text
    })

    fields: [
        FormField {
            id: image

            width: dialog.half
            label: qsTr("Image")
            example: "NAME[:TAG]"
            onAccepted: dialog.submit()
        },
        FormField {
            id: name

            width: dialog.half
            label: qsTr("Name")
            example: qsTr("generated")
            onAccepted: dialog.submit()
        },
        FormField {
            id: command

            width: dialog.half * 2 + Theme.md
            label: qsTr("Command")
            example: qsTr("the image's default")
            onAccepted: dialog.submit()
        },
        NodeChoice {
            id: node

            width: dialog.quarter
            session: dialog.model.session as ConsoleSession
        },
        RuntimeChoice {
            id: runtime

            width: dialog.quarter
        },
        FormChoice {
            id: network

            width: dialog.quarter
            label: qsTr("Network")
            choices: dialog.named(["bridge", "host", "none"])
        },
        FormChoice {
            id: restart

            width: dialog.quarter
            label: qsTr("Restart policy")
            choices: dialog.named(["no", "on-failure", "always"])
        },
        FormField {
            id: ports

            width: dialog.half
            label: qsTr("Ports")
            example: "HOST_PORT:PORT[/udp]"
            onAccepted: dialog.submit()
        },
        FormField {
            id: volumes

            width: dialog.half
            label: qsTr("Volumes")
            example: "SOURCE:PATH[:ro]"
            onAccepted: dialog.submit()
        },
        FormField {
            id: environment

            width: dialog.half
            label: qsTr("Environment")
            example: "NAME=VALUE"
            onAccepted: dialog.submit()
        },
        FormField {
            id: memory

            width: dialog.quarter
            label: qsTr("Memory limit (MiB)")
            example: qsTr("none")
            onAccepted: dialog.submit()
        },
        FormField {
            id: cpus

            width: dialog.quarter
            label: qsTr("CPU limit (cores)")
            example: qsTr("none")
            onAccepted: dialog.submit()
        }
    ]
}
