// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Layouts
import Quarterdeck
import Quarterdeck.Items
import Quarterdeck.Models

// Leads from the fields, a revision or a removal through the plan to its progress.
UiDialog {
    id: dialog

    property alias session: flow.session
    property ApplicationsModel applications
    // "deploy", "edit" or "correct" (while it loads the fields), "history" or "remove"
    property string mode
    property string key
    property bool searchesCharts: false
    readonly property bool isCompose: dialog.applications?.current.source === "compose"
    readonly property int stage: flow.stage
    readonly property bool danger: mode === "remove"
    readonly property bool showsFields: mode === "deploy" && stage <= DeployFlow.Loading
    readonly property bool browses: showsFields && (form.source === "catalogue" || searchesCharts)
    readonly property bool hasFailed: stage === DeployFlow.Finished && flow.error !== ""
    readonly property bool hasDeployed: stage === DeployFlow.Finished && !hasFailed && !danger
    // Without fields, differences or a log, it needs little space.
    readonly property bool isCompact: (danger || stage >= DeployFlow.Running)
                                      && !(danger && objects.checked) && flow.log === ""
    readonly property bool lacksQuorum: !!flow.session?.staleness.noQuorum
    readonly property bool isDemo: Array.from(Qt.application.arguments).includes("--demo")
    readonly property size space: Qt.size(dialog.parent?.Window.width ?? 0,
                                          dialog.parent?.Window.height ?? 0)

    signal openWanted

    // For a removal, `source` is the `data` of DeployFlow.planRemoval().
    function begin(mode: string, key: string, source: string): void {
        if (flow.needsWindow)
            return dialog.open();
        form.load({});
        git.attempted = flow.acmeEmail = "";
        backsUp.checked = restores.checked = upgrades.checked = objects.checked = false;
        rollsBack.checked = true;
        dialog.switchTo(mode, key, source);
    }
    function rollBackTo(key: string, source: string, revision: int): void {
        dialog.begin("history", key, source);
        if (!flow.needsWindow)
            flow.loadHistory(key, source, revision);
    }
    // Like begin(), but keeps the fields.
    function switchTo(mode: string, key: string, source: string): void {
        flow.reset();
        dialog.mode = mode;
        dialog.key = key;
        dialog.searchesCharts = false;
        form.source = source;
        dialog.open();
        if (mode === "remove")
            flow.planRemoval(dialog.applications, key, source);
        else if (mode === "edit" || mode === "correct")
            flow.loadFields(key, source, mode === "correct");
        else if (mode === "history")
            flow.loadHistory(key, source, 0);
        else if (source === "catalogue")
            browser.begin();
        else
            form.focusFirst();
    }
    function choose(control: Item, source: string): void {
        const isByKey = control.activeFocus;
        helper.reset();
        dialog.switchTo(dialog.mode, dialog.key, source);
        if (isByKey)
            control.forceActiveFocus();
    }
    function submit(): void {
        if (!act.enabled)
            return;
        if (dialog.showsFields) {
            dialog.submitFields();
        } else if (stage !== DeployFlow.Review) {
            flow.rollBack(list.selected);
            if (form.source === "deployment")
                dialog.close();
        } else if (flow.deletedVolumes.length > 0 || (flow.backup && restores.checked)) {
            deletion.ask(flow.key.split("/")[1]);
        } else {
            dialog.proceed();
        }
    }
    function submitFields(): void {
        const {wantsAcme, email} = form.domainCheck;
        form.commit();
        helper.error = "";
        flow.reset();
        flow.acmeEmail = wantsAcme ? email : "";
        if (wantsAcme && !/^[\w.+=-]+@[\w-]+\.[\w.-]+$/.test(email))
            helper.error = qsTr("Enter your email address for Let's Encrypt.");
        else if (form.about.isGuarded && !form.collect().domain) // or the plan blames the option
            helper.error = qsTr("Enter a domain for %1.").arg(form.about.title);
        else if (form.isGit)
            git.deploy(form.collectGit());
        else
            flow.plan(form.source, form.collect(), dialog.key);
    }
    function openTemplate(about: var): void {
        const login = {"option": "password",
                       "value": "admin:" + helper.generateSecret().slice(0, 32)};
        helper.templateLoaded({about, "compose": about.compose,
                               "options": about.isGuarded ? [login] : []});
    }
    function introduction(): string {
        if (form.isGit)
            return qsTr("The cluster deploys each new commit, and rolls it back if it is not "
                        + "healthy.");
        if (!form.about.title || dialog.key)
            return form.values.note ?? "";
        const evidence = !form.about.ranOn ? qsTr("This template has never run in our tests.")
            : qsTr("This template has run with %1, but not on the publisher's image.")
              .arg(form.about.ranOn);
        if (form.about.isGuarded)
            return qsTr("Its first visitor becomes the administrator, so keep the domain's "
                        + "password until you have set it up.") + " " + evidence;
        return form.about.generated?.length > 0
             ? qsTr("Its passwords are generated for you.") + " " + evidence : evidence;
    }
    // `find` takes the text from the operation's reply.
    function copy(operation: string, request: var, find: var): void {
        git.send(operation, request, (error, reply) => {
            if (error || !find(reply))
                return git.failed(qsTr("Nothing was copied"), error);
            dialog.copyText(find(reply));
        });
    }
    function copyText(text: string): void {
        PlainText.copy(text);
        git.done(qsTr("Copied to the clipboard"));
    }
    function proceed(): void {
        if (consent.step)
            consent.ask(flow.key);
        else
            dialog.apply();
    }
    function apply(): void {
        dialog.applications?.watchKubernetes();
        objects.checked = false;
        flow.apply(rollsBack.checked, backsUp.visible && backsUp.checked,
                   restores.visible && restores.checked, upgrades.visible && upgrades.checked);
    }
    function showPage(tab: string): void {
        flow.session.showObject("application", flow.key + tab, "");
    }

    width: Math.min(space.width - Theme.xl, isCompact ? 720 : Math.max(1040, space.width * 0.7))
    height: Math.min(space.height - Theme.xl, !isCompact ? Math.max(700, space.height * 0.8)
                                              : danger ? 400 : 520)
    title: ({"history": qsTr("Revisions of %1"), "remove": qsTr("Remove %1")}[mode]
            ?? qsTr("Deploy %1")).arg(ApplicationWords.name(
                stage >= DeployFlow.Review ? flow.key : dialog.key) || (form.about.title ?? ""))
    onClosed: {
        if (stage !== DeployFlow.Running) {
            flow.reset();
            form.load({});
        } else if (!dialog.danger) {
            dialog.showPage("");
        }
    }
    onStageChanged: {
        list.selected = stage === DeployFlow.History ? flow.proposedStep() : -1;
        if (stage === DeployFlow.Finished && !dialog.visible && flow.error)
            flow.failed(dialog.title, flow.error);
        else if (stage === DeployFlow.Finished && !dialog.visible)
            flow.done(qsTr("%1: all steps are complete").arg(dialog.title));
        else if (stage === DeployFlow.Finished && !flow.error && !dialog.danger)
            dialog.showPage("");
        const proceeds = stage < DeployFlow.Running && !dialog.danger;
        if (stage >= DeployFlow.History && dialog.visible)
            Qt.callLater(() => (back.visible && (hasFailed || flow.notices.length > 0) ? back
                                : proceeds && act.enabled ? act : cancel).forceActiveFocus());
    }

    contentItem: ColumnLayout {
        spacing: Theme.md

        DeployFlow {
            id: flow

            onFieldsLoaded: fields => {
                form.load(fields);
                Qt.callLater(dialog.switchTo, "deploy", dialog.key, form.source);
            }
        }
        DeploySources {
            id: helper

            onValuesLoaded: text => form.values.values?.trim() || form.put("values", text)
            onTemplateLoaded: fields => Qt.callLater(() => {
                form.load(fields);
                dialog.switchTo("deploy", "", "compose");
            })
        }
        DeployGit {
            id: git

            session: flow.session
            onEnded: (key, error) => {
                const name = ApplicationWords.name(key);
                if (!dialog.visible || !form.isGit)
                    return error ? git.failed(name, error)
                                 : git.done(qsTr("Deployed %1").arg(name));
                helper.error = error;
                if (!error) {
                    dialog.applications?.watchKubernetes();
                    dialog.close();
                    git.session.showObject("application", key, "");
                }
            }
        }
        Permission {
            id: mayDeploy

            session: flow.session
        }
        ConfirmDialog {
            id: consent

            readonly property var step: Array.from(flow.steps).find(each => each.name === title)

            title: qsTr("Outside the namespace")
            text: qsTr("Any operator of the namespace can rewrite this revision. It affects: %1")
                  .arg(consent.step?.note ?? "")
            actText: qsTr("Apply")
            onConfirmed: dialog.apply()
        }
        ConfirmDialog {
            id: deletion

            readonly property string volumes: Array.from(flow.deletedVolumes).join(", ")
            readonly property string lost: Array.from(flow.lostVolumes).join(", ")

            title: volumes ? qsTr("Delete volumes") : qsTr("Restore the data")
            text: !volumes ? qsTr("This replaces the data with backup %1.").arg(flow.backup)
                  : lost ? qsTr("This deletes the data in: %1. The trash does not keep %2, "
                                + "so that is deleted permanently.")
                           .arg(volumes).arg(lost)
                  : (flow.session?.kubernetesOnly ? qsTr("This deletes the data in: %1.")
                     : qsTr("This deletes the data in: %1. It stays in the trash for 7 days."))
                    .arg(volumes)
            actText: volumes ? qsTr("Delete") : qsTr("Restore")
            onConfirmed: dialog.proceed()
        }
        UnfinishedWork {
            parent: dialog.parent // also while the dialog is closed
            describe: () => flow.needsWindow ? dialog.title : ""
            outlastsWindow: !dialog.danger
        }
        RowLayout {
            spacing: Theme.md

            DialogTitle {
                Layout.fillWidth: true
                text: dialog.title
            }
            Segmented {
                id: sourceChoice

                objectName: "deploy.choice"
                visible: dialog.showsFields
                label: qsTr("Source")
                value: form.source
                choices: Object.entries(
                    {"form": qsTr("Form"), "compose": "Compose", "manifests": qsTr("Manifests"),
                     "helm": "Helm", "catalogue": qsTr("Catalogue"), "git": "Git"})
                    .map(([value, text]) => ({value, text}))
                    .filter(choice => choice.value !== "git" || !flow.session?.kubernetesOnly)
                onChosen: value => dialog.choose(sourceChoice, value)
            }
            ClusterBadge {}
        }
        DeployOutcome {
            id: outcome

            Layout.fillWidth: true
            visible: dialog.hasDeployed
            applications: dialog.applications
            key: flow.key
            onOpenWanted: {
                dialog.close();
                dialog.openWanted();
            }
        }
        UiText {
            Layout.fillWidth: true
            visible: dataChoice.visible
            wrapMode: Text.Wrap
            text: qsTr("This stops %1, and removes its services and addresses.")
                  .arg(ApplicationWords.name(dialog.key))
        }
        Segmented {
            id: dataChoice

            objectName: "deploy.choice"
            visible: dialog.danger && dialog.stage < DeployFlow.Running
            label: qsTr("Volumes")
            value: form.source
            choices: Object.entries({
                "keep": qsTr("Keep volumes"), "delete": qsTr("Delete volumes and their data"),
                "all": qsTr("Also delete the project's directories")
            }).slice(0, dialog.isCompose ? 3 : 2).map(([value, text]) => ({value, text}))
            onChosen: value => dialog.choose(dataChoice, value)
        }
        MutedParagraph {
            Layout.fillWidth: true
            visible: text !== ""
            maximumLineCount: 4
            text: dialog.showsFields ? dialog.introduction() : [
                "", "", qsTr("Select a revision to compare it with the current one."),
                qsTr("Review the plan. Nothing has changed yet."),
                dialog.danger ? qsTr("Applying the plan. Keep the main window open.")
                : flow.needsWindow ? qsTr("Applying the plan. If you close the window, it finishes "
                                          + "in the background. Keep this computer on.")
                : qsTr("Applying the plan. It finishes even if you quit."),
                flow.log ? qsTr("The current state, and the failed container's log.")
                : flow.error ? "" : qsTr("All steps are complete.")][dialog.stage]
        }
        NoticeStrip {
            Layout.fillWidth: true
            Layout.preferredHeight: children[1].height + Theme.lg
            tone: dialog.hasFailed ? Tone.Bad : Tone.Warn
            lines: dialog.hasFailed ? [ApplicationWords.plain(flow.error)]
                   : act.refusal !== "" ? [act.refusal]
                   : local.visible
                     ? [qsTr("The demo runs nothing. Start a local cluster to deploy.")]
                   : dialog.stage === DeployFlow.Review ? flow.notices : []
        }
        NoticeStrip {
            id: firstUse

            readonly property string guard: form.about.isGuarded && Array.from(
                form.values.options ?? []).find(row => row.option === "password")?.value || ""

            Layout.fillWidth: true
            Layout.preferredHeight: children[1].height + Theme.lg
            tone: Tone.Good
            lines: dialog.stage !== DeployFlow.Finished || dialog.hasFailed
                   || (form.about.isGuarded && !firstUse.guard) ? [] : [
                form.about.firstUse ?? "", !form.about.password ? ""
                : qsTr("The password is %1 in the application's Variables tab.")
                  .arg(form.about.password)]
        }
        DeployFields {
            id: form

            session: flow.session as ConsoleSession
            visible: dialog.showsFields && !dialog.browses
            sources: helper
            namespaces: Array.from(mayDeploy.namespaces)
            onAccepted: dialog.submit()
            onSearchRequested: {
                dialog.searchesCharts = true;
                browser.begin();
            }
        }
        DeployBrowser {
            id: browser

            visible: dialog.browses
            sources: helper
            isHelm: form.isHelm
            onChosen: entry => {
                const {id, about} = entry;
                if (about)
                    return dialog.openTemplate(about);
                if (!form.isHelm)
                    return helper.loadTemplate(Number(id));
                const name = form.values.name || id.split("/")[1];
                form.load(Object.assign({}, form.values, {name, "chart": id, "version": ""}));
                dialog.switchTo("deploy", dialog.key, "helm");
            }
        }
        RowLayout {
            visible: !dialog.showsFields
            spacing: Theme.md

            StepList {
                id: list

                Layout.preferredWidth: Math.min(400, dialog.width * 0.36)
                Layout.fillWidth: !diff.visible && !log.visible
                Layout.fillHeight: true
                steps: flow.steps
                folds: objects.visible && !objects.checked
                usesTitles: (dialog.danger || dialog.stage >= DeployFlow.Running)
                            && !objects.checked
                onChosen: index => list.selected = index
            }
            DiffView {
                id: diff

                Layout.fillWidth: true
                Layout.fillHeight: true
                visible: dialog.stage === DeployFlow.History
                         || (dialog.stage === DeployFlow.Review && !list.folds)
                label: qsTr("Changes")
                rows: visible && dialog.stage ? flow.diffOf(list.selected) : []
            }
            CodeEditor {
                id: log

                Layout.fillWidth: true
                Layout.fillHeight: true
                visible: flow.log !== ""
                label: qsTr("Log of the failed container")
                readOnly: true
                text: flow.log
            }
        }
        UiCheck {
            id: objects

            objectName: "deploy.objects"
            visible: dialog.stage >= DeployFlow.Review
                     && Array.from(flow.steps).some(step => step.isFolded)
            text: dialog.stage === DeployFlow.Review
                  ? qsTr("Show the objects and their differences") : qsTr("Show the objects")
        }
        Flow {
            Layout.fillWidth: true
            visible: dialog.stage === DeployFlow.Review && flow.isUpdate
            spacing: Theme.xl

            UiCheck {
                id: rollsBack

                objectName: "deploy.rollsBack"
                text: qsTr("Roll back if it does not become healthy")
                // The new version may accept writes as soon as an upgrade has switched the data.
                enabled: !(upgrades.checked && flow.offersUpgrade)

                Binding on checked {
                    when: !rollsBack.enabled
                    value: false
                }
            }
            UiCheck {
                id: backsUp

                objectName: "deploy.backsUp"
                text: qsTr("Back up first")
            }
            UiCheck {
                id: restores

                objectName: "deploy.restores"
                visible: flow.backup !== "" || (backsUp.checked && rollsBack.checked
                                                && !form.isHelm)
                text: flow.backup ? qsTr("Restore the data that this revision had")
                                  : qsTr("Restore that backup in a rollback")
            }
            UiCheck {
                id: upgrades

                objectName: "deploy.upgrades"
                visible: flow.offersUpgrade
                text: qsTr("Upgrade the database")
            }
        }
        ErrorText {
            objectName: "deploy.error"
            Layout.fillWidth: true
            // The cause of a failed build is at the end of its log.
            text: Array.of(dialog.showsFields ? helper.error : "", flow.error).join("\n").trim()
                  .split("\n").filter((_, at, all) => at === 0 || at >= all.length - 5).join("\n")
            visible: text !== "" && !dialog.hasFailed
            maximumLineCount: 8
            Accessible.role: Accessible.AlertMessage
        }
        RowLayout {
            spacing: Theme.sm

            UiButton {
                id: back

                objectName: "deploy.back"
                visible: dialog.mode === "deploy" && (dialog.searchesCharts || dialog.hasFailed
                                                      || dialog.stage === DeployFlow.Review)
                text: qsTr("Back to the fields")
                onClicked: dialog.switchTo("deploy", dialog.hasFailed ? flow.key : dialog.key,
                                           form.source)
            }
            UiButton {
                id: local

                visible: dialog.isDemo && dialog.mode === "deploy"
                text: qsTr("Start local cluster")
                onClicked: Launcher.open(flow.session, true)
            }
            UiButton {
                objectName: "deploy.logs"
                visible: !dialog.danger && (dialog.hasFailed || dialog.stage === DeployFlow.Running)
                text: qsTr("Show logs")
                onClicked: {
                    dialog.close();
                    dialog.showPage("/logs");
                }
            }
            UiButton {
                objectName: "deploy.abort"
                visible: dialog.stage === DeployFlow.Running || (dialog.hasFailed && flow.canUndo)
                text: flow.canUndo ? qsTr("Roll back now") : qsTr("Stop")
                onClicked: !dialog.hasFailed ? flow.abort()
                           : dialog.rollBackTo(flow.key, form.source, flow.baseRevision())
            }
            UiButton {
                objectName: "deploy.password"
                visible: firstUse.visible && !!(form.about.password || firstUse.guard)
                text: qsTr("Copy password")
                onClicked: {
                    const name = form.about.password;
                    if (firstUse.guard)
                        return dialog.copyText(firstUse.guard.replace(/^.*?:/, ""));
                    dialog.copy("show", {"name": flow.key, "reveal": true}, reply => Array.from(
                        reply.variables).find(each => each.name === name)?.value);
                }
            }
            UiButton {
                objectName: "deploy.key"
                visible: form.usesSsh
                text: qsTr("Copy deploy key")
                onClicked: dialog.copy("deploykey", {"name": form.collectGit().name},
                                       reply => reply.key)
            }
            NoteText {
                Layout.fillWidth: true
                text: flow.activity || (helper.busy || dialog.stage === DeployFlow.Loading
                                        || git.isBusy ? qsTr("Working…") : "")
            }
            UiButton {
                id: cancel

                objectName: "cancelButton"
                primary: dialog.stage === DeployFlow.Finished && !flow.error
                         && !(outcome.visible && outcome.link)
                text: dialog.stage >= DeployFlow.Running
                      || git.isBusy ? qsTr("Close") : qsTr("Cancel")
                onClicked: dialog.close()
            }
            UiButton {
                id: act

                objectName: "submitButton"
                visible: text !== "" && !dialog.browses
                primary: !dialog.danger
                danger: dialog.danger
                text: form.isGit ? qsTr("Deploy and follow")
                    : dialog.showsFields ? qsTr("Show plan") : ["", "", qsTr("Roll back"),
                    dialog.danger ? qsTr("Remove") : qsTr("Apply"), "", ""][dialog.stage]
                refusal: dialog.lacksQuorum && dialog.stage < DeployFlow.Running
                         ? qsTr("The cluster has no quorum, so nothing can be changed.") : ""
                enabled: mayDeploy.allowed
                         && (!form.isGit || (!git.isBusy && !!form.values.repository))
                         && (dialog.stage !== DeployFlow.History || list.selected > 0)
                onClicked: dialog.submit()
                // A Return that is held down must not also apply the plan.
                Keys.forwardTo: Item { Keys.onPressed: key => key.accepted = key.isAutoRepeat }
            }
        }
    }
}
