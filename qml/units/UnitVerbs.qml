// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// The action buttons of the current cluster unit.
Flow {
    id: verbs

    required property ConsoleSession session
    required property UnitPrompts prompts
    readonly property var unit: verbs.session.units.current
    readonly property string name: verbs.unit.name ?? ""
    readonly property bool may: verbs.prompts.may
    readonly property bool isTemplate: verbs.prompts.isTemplate(verbs.name)

    signal editWanted
    signal shellWanted

    function can(verb: string): bool {
        return !verbs.isTemplate && verbs.session.units.allows(verbs.unit, verb);
    }
    function act(verb: string): void {
        verbs.prompts.run(verb, [verbs.name]);
    }

    spacing: verbs.width < 420 ? Theme.xs : Theme.sm

    UiButton {
        objectName: "unitNewInstance"
        visible: verbs.isTemplate
        enabled: verbs.may
        primary: true
        text: qsTr("New instance…")
        hint: qsTr("Start an instance of this template (S)")
        onClicked: verbs.prompts.newInstance(verbs.name)
    }
    UiButton {
        objectName: "unitRollout"
        visible: verbs.isTemplate
        enabled: verbs.may
        text: qsTr("Roll out…")
        hint: qsTr("Update the instances to this version (Shift+R)")
        onClicked: verbs.prompts.rollOut(verbs.name)
    }
    UiButton {
        objectName: "unitStart"
        visible: verbs.can("start")
        enabled: verbs.may
        primary: true
        text: qsTr("Start")
        hint: qsTr("Schedule and start the unit (S)")
        onClicked: verbs.act("start")
    }
    UiButton {
        objectName: "unitStop"
        visible: verbs.can("stop")
        enabled: verbs.may
        text: qsTr("Stop")
        hint: qsTr("Stop the unit and keep it on its node (T)")
        onClicked: verbs.act("stop")
    }
    UiButton {
        objectName: "unitRestart"
        visible: verbs.can("restart")
        enabled: verbs.may
        text: qsTr("Restart")
        hint: qsTr("Restart the unit on its node (R)")
        onClicked: verbs.act("restart")
    }
    UiButton {
        objectName: "unitLoad"
        visible: verbs.can("load")
        enabled: verbs.may
        text: qsTr("Load")
        hint: qsTr("Schedule the unit without starting it (L)")
        onClicked: verbs.act("load")
    }
    UiButton {
        objectName: "unitUnload"
        visible: verbs.can("unload")
        enabled: verbs.may
        text: qsTr("Unload")
        hint: qsTr("Stop the unit and remove it from its node (U)")
        onClicked: verbs.act("unload")
    }
    UiButton {
        objectName: "unitEdit"
        enabled: verbs.session.mayOperate
        text: qsTr("Edit")
        hint: qsTr("Edit the unit file (E)")
        onClicked: verbs.editWanted()
    }
    UiButton {
        objectName: "unitView"
        visible: !verbs.session.mayOperate
        text: qsTr("View file")
        hint: qsTr("View the unit file (E)")
        onClicked: verbs.editWanted()
    }
    UiButton {
        objectName: "unitShell"
        visible: (verbs.unit.machineId ?? "") !== ""
        text: qsTr("Shell")
        hint: qsTr("Open a shell")
        onClicked: verbs.shellWanted()
    }
    UiButton {
        objectName: "unitDestroy"
        enabled: verbs.may
        danger: true
        text: qsTr("Destroy")
        hint: qsTr("Destroy the unit (Delete)")
        onClicked: verbs.prompts.request("destroy", [verbs.name])
    }
}
