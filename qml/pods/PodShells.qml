// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// The choice of a pod's container, its shell, and debug containers.
Item {
    id: shells

    required property ObjectDetails details
    readonly property var object: shells.details.object
    // False: only the choice of the container is shown.
    property bool showsShell: true
    property bool offersDebug: false
    // Why the user may not run commands, if so.
    property string refusal
    readonly property var ownContainers: Array.from(shells.object.containers ?? [])
    readonly property var containers: shells.ownContainers.concat(Array.from(debugging.running))
    readonly property bool mayDebug: shells.obstacle === "" && debugging.starting === ""
    property string wantedContainer
    readonly property string container: shells.containers.includes(shells.wantedContainer)
                                        ? shells.wantedContainer : shells.containers[0] ?? ""
    readonly property string current: [shells.object.ns, shells.object.shellPod,
        shells.container].join("/")
    readonly property string obstacle: {
        if (shells.refusal)
            return shells.refusal;
        if (!shells.details.model.mayChange)
            return qsTr("A shell requires write access and a live connection.");
        return execution.reason || (shells.object.shellPod ? "" : qsTr("No pod is running."));
    }

    // The shell that had the keyboard is gone.
    signal focusReleased

    function open(): void {
        terminals.open();
    }
    function debug(): void {
        const own = shells.ownContainers;
        waiting.forceActiveFocus();
        debugging.start(own.includes(shells.container) ? shells.container : own[0],
                        image.text.trim() || "busybox");
    }

    Permission {
        id: execution

        session: shells.details.model.session
        ns: shells.object.ns ?? ""
        name: shells.object.shellPod ?? ""
        verb: "create"
        resource: "pods/exec"
    }
    PodDebugger {
        id: debugging

        details: shells.details
        onStarted: name => {
            if (shells.visible && shells.showsShell)
                choice.chosen(name);
        }
    }
    UiButton {
        id: debugButton

        x: parent.width - width - Theme.lg
        visible: shells.offersDebug && choice.visible
        enabled: shells.mayDebug
        text: qsTr("Debug")
        onClicked: shells.debug()
    }
    UiField {
        id: image

        objectName: "pod.debugImage"
        x: (debugButton.visible ? debugButton.x - Theme.sm : parent.width - Theme.lg) - width
        width: Math.max(170, parent.width / 4)
        visible: choice.visible
        label: qsTr("Debug image")
        placeholderText: qsTr("Debug image: busybox")
        text: Preferences.value("debugImage", "")
        onTextEdited: Preferences.setValue("debugImage", image.text)
    }
    FormChoice {
        id: choice

        x: Theme.lg
        width: image.x - x - Theme.sm
        visible: Boolean(shells.object.shellPod)
        label: qsTr("Container")
        showsLabel: false
        setsValue: false
        choices: shells.containers.map(name => ({
            "id": name,
            "name": qsTr("%1 in %2").arg(name).arg(shells.object.shellPod)
        }))
        value: shells.container
        onChosen: value => {
            shells.wantedContainer = value;
            if (shells.showsShell)
                shells.open();
        }
    }
    ContainerShells {
        id: terminals

        anchors.fill: parent
        anchors.topMargin: choice.height + Theme.sm
        visible: shells.showsShell && !waiting.visible
        session: shells.details.model.session
        pods: shells.details.model
        current: shells.current
        obstacle: shells.obstacle
        onFocusReleased: shells.focusReleased()
    }
    StateView {
        id: waiting

        anchors.fill: terminals
        visible: shells.showsShell && debugging.starting !== ""
        kind: "loading"
        title: qsTr("Starting the debug container")
        // Keys that are typed ahead must not become actions on the object.
        Keys.onPressed: event => event.accepted = waiting.visible && event.text >= " "
    }
}
