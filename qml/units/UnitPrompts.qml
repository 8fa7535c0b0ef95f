// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// Runs actions on cluster units, and asks first where an action needs confirmation or input.
Item {
    id: prompts

    required property ConsoleSession session
    readonly property bool may: prompts.session.mayOperate
                                && prompts.session.link === ConsoleSession.Live
    readonly property var questions: ({
            "stop": [qsTr("Stop this unit?"), qsTr("Stop %1 units?"), qsTr("Stop"),
                qsTr("A stopped unit stays loaded on its node.")],
            "restart": [qsTr("Restart this unit?"), qsTr("Restart %1 units?"), qsTr("Restart"),
                qsTr("A unit is unavailable while it restarts.")],
            "unload": [qsTr("Unload this unit?"), qsTr("Unload %1 units?"), qsTr("Unload"),
                qsTr("An unloaded unit is stopped and removed from its node.")]
        })

    function isTemplate(name: string): bool {
        return /^[^@]+@\.[a-z]+$/.test(name);
    }
    // The template of an instance or of a template; otherwise empty.
    function templateOf(name: string): string {
        return name.includes("@") ? name.replace(/@.*\./, "@.") : "";
    }
    function allows(verb: string, names: var): bool {
        if (names.length > 1 || (verb === "start" && prompts.isTemplate(names[0] ?? "")))
            return prompts.may;
        return prompts.may && actions.applicable(verb, names).length > 0;
    }
    // Without confirmation.
    function run(verb: string, names: var): void {
        actions.run(verb, names);
    }
    function request(verb: string, names: var): void {
        if (verb === "start" && names.length === 1 && prompts.isTemplate(names[0]))
            return prompts.newInstance(names[0]);
        const units = Array.from(actions.applicable(verb, names));
        const skipped = names.length - units.length;
        const note = skipped > 0 ? qsTr("Skipped because of their state: %1").arg(skipped) : "";
        const words = prompts.questions[verb];
        if (verb === "destroy") {
            destroy.askMany(units);
        } else if (words && units.length > 0) {
            question.verb = verb;
            question.units = units;
            question.title = units.length === 1 ? words[0] : words[1].arg(units.length);
            question.actText = words[2];
            question.text = [words[3], note].filter(Boolean).join(" ");
            question.begin(units.slice(0, 50).join(", "));
        } else {
            actions.run(verb, units);
            if (skipped > 0)
                prompts.session.done(note);
        }
    }
    function newInstance(name: string): void {
        instance.templateName = name;
        instanceName.text = actions.nextInstance(name);
        instance.open();
        instanceName.edit();
    }
    function rollOut(name: string): void {
        rollout.begin("rollout", prompts.templateOf(name));
    }

    UnitActions {
        id: actions

        session: prompts.session
    }
    UnfinishedWork {
        describe: () => {
            const count = actions.pending().length;
            return count > 0 ? qsTr("Action in progress (units left: %1)").arg(count) : "";
        }
    }
    AskDialog {
        id: question

        property string verb
        property var units: []

        objectName: "unitQuestion"
        danger: true
        allowed: prompts.may
        onConfirmed: actions.run(question.verb, question.units)
    }
    ConfirmDialog {
        id: destroy

        objectName: "destroyDialog"
        title: qsTr("Destroy this unit?")
        text: qsTr("The unit is stopped and removed from the cluster. You can undo this.")
        manyTitle: qsTr("Destroy %1 units?").arg(destroy.keys.length)
        manyText: qsTr("The units are stopped and removed from the cluster. You can undo this.")
        actText: qsTr("Destroy")
        allowed: prompts.may
        onConfirmedMany: keys => actions.run("destroy", keys)
    }
    FormDialog {
        id: instance

        property string templateName
        readonly property string unit: instance.templateName.replace(
                                           "@", () => "@" + instanceName.text)
        readonly property bool isValid: /^[A-Za-z0-9:_.\\-]+$/.test(instanceName.text)

        objectName: "instanceDialog"
        width: 440
        title: qsTr("Start a new instance")
        text: qsTr("Creates %1 from the template and starts it.").arg(instance.unit)
        errorText: instance.isValid || instanceName.text === ""
                   ? "" : qsTr("Use only letters, digits and the characters : _ . - \\")
        actText: qsTr("Start")
        allowed: instance.isValid && prompts.may
        onSubmitted: {
            instance.close();
            actions.run("start", [instance.unit]);
            prompts.session.units.currentKey = instance.unit;
        }

        fields: FormField {
            id: instanceName

            width: parent.width
            label: qsTr("Instance name")
            onAccepted: instance.submit()
        }
    }
    PlanDialog {
        id: rollout

        session: prompts.session
    }
}
