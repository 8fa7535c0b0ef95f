// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// Leads from the fields, a revision or a removal through the plan to its progress.
FormDialog {
    id: dialog

    property alias session: flow.session
    property ApplicationsModel applications
    // "deploy", "edit" (while it loads the fields), "history" or "remove"
    property string mode
    property string key
    readonly property bool isCompose: dialog.applications?.current.source === "compose"
    readonly property int stage: flow.stage
    readonly property bool showsFields: mode === "deploy" && stage <= DeployFlow.Loading

    // For a removal, `source` is the `data` of DeployFlow.planRemoval().
    function begin(mode: string, key: string, source: string): void {
        form.values = {};
        dialog.switchTo(mode, key, source);
    }
    // Like begin(), but keeps the fields.
    function switchTo(mode: string, key: string, source: string): void {
        flow.reset();
        dialog.mode = mode;
        dialog.key = key;
        form.source = source;
        dialog.open();
        if (mode === "remove")
            flow.planRemoval(dialog.applications, key, source);
        else if (mode !== "deploy")
            flow.loadHistory(key, source);
    }
    function proceed(): void {
        if (consent.step) {
            consent.ask(flow.key);
        } else {
            dialog.applications.watchKubernetes();
            flow.apply();
        }
    }

    width: 900
    title: ({"history": qsTr("Revisions of %1"), "remove": qsTr("Remove %1")}[mode]
            ?? qsTr("Deploy %1")).arg(dialog.key)
    text: ["", qsTr("Working…"), qsTr("Select a revision to compare it with the current one."),
           qsTr("Review the plan. Nothing has changed yet."),
           qsTr("Applying the plan. If you cancel, the finished steps remain."),
           flow.error ? "" : qsTr("All steps are complete.")][stage]
    errorText: flow.error
    actText: showsFields ? qsTr("Show plan")
             : ["", "", qsTr("Roll back"), danger ? qsTr("Remove") : qsTr("Apply"), "", ""][stage]
    closeText: stage === DeployFlow.Finished ? qsTr("Close") : qsTr("Cancel")
    danger: mode === "remove"
    allowed: !!flow.session?.mayOperate && (stage !== DeployFlow.History || list.selected > 0)
    onClosed: {
        flow.reset();
        form.values = {};
    }
    onStageChanged: {
        list.selected = stage === DeployFlow.History ? Math.min(1, flow.steps.length - 1) : -1;
        if (stage === DeployFlow.History && mode === "edit") {
            const [namespace, name] = dialog.key.split("/");
            form.values = Object.assign({}, flow.lastFields(), {namespace, name});
            Qt.callLater(dialog.switchTo, "deploy", "", form.source);
        } else if (stage === DeployFlow.Finished && !flow.error) {
            flow.session.showObject("application", flow.key, "");
        }
    }
    onSubmitted: {
        if (showsFields) {
            const fields = {};
            form.entries.forEach(([name]) => fields[name] = form.values[name] ?? "");
            flow.plan(form.source, fields);
        } else if (stage === DeployFlow.Review && flow.deletedVolumes.length > 0) {
            deletion.ask(flow.key.split("/")[1]);
        } else if (stage === DeployFlow.Review) {
            dialog.proceed();
        } else {
            flow.rollBack(list.selected);
            if (form.source === "deployment")
                dialog.close();
        }
    }

    fields: [
        DeployFlow { id: flow },
        ConfirmDialog {
            id: consent

            readonly property var step: Array.from(flow.steps).find(each => each.name === title)

            title: qsTr("Outside the namespace")
            text: qsTr("Any operator of the namespace can rewrite this revision. It affects: %1")
                  .arg(consent.step?.note ?? "")
            actText: qsTr("Apply")
            onConfirmed: flow.apply()
        },
        ConfirmDialog {
            id: deletion

            title: qsTr("Delete volumes")
            text: (flow.session?.kubernetesOnly ? qsTr("This deletes the data in: %1.")
                   : qsTr("This deletes the data in: %1. It stays in the trash for 7 days."))
                  .arg(Array.from(flow.deletedVolumes).join(", "))
            actText: qsTr("Delete")
            onConfirmed: dialog.proceed()
        },
        UnfinishedWork { describe: () => dialog.stage === DeployFlow.Running ? dialog.title : "" },
        Segmented {
            objectName: "deploy.choice"
            visible: dialog.showsFields || (dialog.danger && dialog.stage < DeployFlow.Running)
            label: dialog.danger ? qsTr("Volumes") : qsTr("Source")
            value: form.source
            choices: Object.entries(dialog.danger
                ? {"keep": qsTr("Keep volumes"), "delete": qsTr("Delete volumes and their data"),
                   "all": qsTr("Also delete the project's directories")}
                : {"form": qsTr("Form"), "compose": "Compose", "manifests": qsTr("Manifests"),
                   "helm": "Helm"}).map(([value, text]) => ({value, text}))
                .filter(choice => choice.value !== "all" || dialog.isCompose)
            onChosen: value => dialog.switchTo(dialog.mode, dialog.key, value)
        },
        UiButton {
            objectName: "deploy.back"
            visible: dialog.mode === "deploy" && !dialog.showsFields
                     && (flow.error !== "" || dialog.stage < DeployFlow.Finished)
            height: 26
            text: qsTr("Back to the fields")
            onClicked: flow.reset()
        },
        ClusterBadge { height: 26 },
        DeployFields {
            id: form

            width: dialog.availableWidth
            visible: dialog.showsFields
        },
        Row {
            visible: !dialog.showsFields
            spacing: Theme.md

            StepList {
                id: list

                width: diff.visible ? 350 : dialog.availableWidth
                height: 380
                steps: flow.steps
                onChosen: index => list.selected = index
            }
            DiffView {
                id: diff

                width: dialog.availableWidth - list.width - Theme.md
                height: list.height
                visible: dialog.stage === DeployFlow.History || dialog.stage === DeployFlow.Review
                label: qsTr("Changes")
                rows: visible && dialog.stage ? flow.diffOf(list.selected) : []
            }
        }
    ]
}
