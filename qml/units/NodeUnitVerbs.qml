// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// What can be done with a node's unit. What may take something away from others is asked before.
Flow {
    id: verbs

    required property ConsoleSession session
    readonly property NodeEngine engine: verbs.session.engine
    readonly property var unit: verbs.engine.units.current
    readonly property var facts: verbs.engine.properties
    readonly property bool may: verbs.session.mayOperate && verbs.engine.nodeReady
                                && verbs.session.link === ConsoleSession.Live
    readonly property bool rests: verbs.can("start") || verbs.masked
    readonly property bool masked: verbs.can("unmask")
    readonly property var asked: ({
            "stop": {
                "title": qsTr("Stop this unit?"),
                "many": qsTr("Stop %1 units?"),
                "text": qsTr("Units that require it are stopped too."),
                "act": qsTr("Stop")
            },
            "restart": {
                "title": qsTr("Restart this unit?"),
                "many": qsTr("Restart %1 units?"),
                "text": qsTr("Units that require it are restarted too."),
                "act": qsTr("Restart")
            },
            "disable": {
                "title": qsTr("Disable this unit?"),
                "many": qsTr("Disable %1 units?"),
                "text": qsTr("A disabled unit does not start at boot. It is not stopped now."),
                "act": qsTr("Disable")
            },
            "mask": {
                "title": qsTr("Mask this unit?"),
                "many": qsTr("Mask %1 units?"),
                "text": qsTr("A masked unit cannot be started, even as a dependency."),
                "act": qsTr("Mask")
            }
        })

    signal editWanted

    function can(verb: string): bool {
        return verbs.engine.units.allows(verbs.unit, verb);
    }
    // The units among `names` whose state allows the verb.
    function applicable(verb: string, names: var): var {
        const units = verbs.engine.units;
        return verbs.may ? names.filter(name => units.allows(units.record(name), verb)) : [];
    }
    function act(verb: string): void {
        verbs.request(verb, [verbs.unit.name]);
    }
    function request(verb: string, names: var): void {
        const units = verbs.applicable(verb, Array.from(names));
        const skipped = names.length - units.length;
        const note = skipped > 0 ? qsTr("Skipped because of their state: %1").arg(skipped) : "";
        const ask = verbs.asked[verb];
        if (!ask || units.length === 0) {
            units.forEach(name => verbs.engine.act(verb, name));
            if (skipped > 0)
                verbs.session.done(note);
            return;
        }
        question.verb = verb;
        question.units = units;
        question.title = units.length === 1 ? ask.title : ask.many.arg(units.length);
        question.text = [ask.text, note].filter(Boolean).join(" ");
        question.actText = ask.act;
        question.begin(units.slice(0, 50).join(", "));
    }

    spacing: Theme.sm

    UiButton {
        objectName: "nodeUnitStart"
        visible: verbs.rests
        enabled: verbs.may && !verbs.masked
        primary: true
        text: qsTr("Start")
        hint: verbs.masked ? qsTr("The unit is masked") : qsTr("Start the unit (S)")
        onClicked: verbs.act("start")
    }
    UiButton {
        objectName: "nodeUnitStop"
        visible: verbs.can("stop")
        enabled: verbs.may
        text: qsTr("Stop")
        hint: qsTr("Stop the unit (T)")
        onClicked: verbs.act("stop")
    }
    UiButton {
        objectName: "nodeUnitRestart"
        visible: verbs.can("restart")
        enabled: verbs.may
        text: qsTr("Restart")
        hint: qsTr("Restart the unit (R)")
        onClicked: verbs.act("restart")
    }
    UiButton {
        objectName: "nodeUnitReload"
        visible: verbs.can("reload") && verbs.facts.CanReload === "yes"
        enabled: verbs.may
        text: qsTr("Reload")
        hint: qsTr("Reload the configuration (L)")
        onClicked: verbs.act("reload")
    }
    UiButton {
        objectName: "nodeUnitReset"
        visible: verbs.can("reset-failed")
        enabled: verbs.may
        text: qsTr("Reset")
        hint: qsTr("Reset the failed state")
        onClicked: verbs.act("reset-failed")
    }
    UiButton {
        objectName: "nodeUnitEnable"
        visible: verbs.can("enable")
        enabled: verbs.may
        text: qsTr("Enable")
        hint: qsTr("Start the unit at boot (E)")
        onClicked: verbs.act("enable")
    }
    UiButton {
        objectName: "nodeUnitDisable"
        visible: verbs.can("disable")
        enabled: verbs.may
        text: qsTr("Disable")
        hint: qsTr("Do not start the unit at boot (D)")
        onClicked: verbs.act("disable")
    }
    UiButton {
        objectName: "nodeUnitMask"
        visible: verbs.can("mask")
        enabled: verbs.may
        danger: true
        text: qsTr("Mask")
        hint: qsTr("Prevent the unit from starting")
        onClicked: verbs.act("mask")
    }
    UiButton {
        objectName: "nodeUnitUnmask"
        visible: verbs.masked
        enabled: verbs.may
        text: qsTr("Unmask")
        hint: qsTr("Allow the unit to start")
        onClicked: verbs.act("unmask")
    }
    UiButton {
        objectName: "nodeUnitEdit"
        enabled: verbs.session.mayOperate
        text: qsTr("Edit")
        hint: qsTr("Edit the drop-in or unit file (F)")
        onClicked: verbs.editWanted()
    }
    UiButton {
        objectName: "nodeUnitsReread"
        visible: verbs.facts.NeedDaemonReload === "yes"
        enabled: verbs.may
        text: qsTr("Reload unit files")
        hint: qsTr("The unit file changed on disk; run daemon-reload")
        onClicked: verbs.engine.act("daemon-reload", verbs.unit.name)
    }
    AskDialog {
        id: question

        property string verb
        property var units: []

        objectName: "nodeUnitQuestion"
        danger: true
        allowed: verbs.may
        onConfirmed: question.units.forEach(name => verbs.engine.act(question.verb, name))
    }
}
