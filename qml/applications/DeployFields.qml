// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Layouts
import Quarterdeck
import Quarterdeck.Items
import Quarterdeck.Models

// The fields of one source, beside its editor. `values` has their contents by name.
RowLayout {
    id: form

    required property ConsoleSession session
    required property DeploySources sources
    // The only ones that the user may deploy to. Empty: any.
    required property var namespaces
    property string source
    property var values: ({})
    // From DeploySources.inspectCompose(). The variables outlast a syntax error.
    property var compose: ({})
    readonly property bool isForm: form.source === "form"
    readonly property bool isCompose: form.source === "compose"
    readonly property bool isHelm: form.source === "helm"
    readonly property bool isGit: form.source === "git"
    // The definition::Template of the Compose text, if that is one.
    readonly property var about: form.isCompose && form.compose.about || ({})
    readonly property alias domainCheck: domainCheck
    readonly property string textKey: isHelm ? "values"
                                             : isCompose && values.file ? "edited" : source
    readonly property string projectName: !form.isGit ? form.isCompose && form.compose.name || ""
        : (form.values.repository ?? "").trim().replace(/(\.git)?\/*$/, "").split(/[\/:]/).pop()
          .toLowerCase().replace(/[^a-z0-9]+/g, "-")
    readonly property string defaultNamespace: form.namespaces[0]
        ?? (isGit ? values.name || projectName : isCompose ? projectName : "default")
    readonly property bool usesSsh: isGit && /^\s*(ssh:|[\w.-]+@)/.test(values.repository ?? "")
    // [name, width in sixths, label, example, sources]
    readonly property var entries: Array.from([
        ["chart", 6, qsTr("Chart: REPOSITORY/NAME, a URL or a path"), "", "helm"],
        ["version", 6, qsTr("Chart version (empty: the latest)"), "", "helm"],
        ["repository", 6, qsTr("Repository"), "https://git.example.org/shop.git", "git"],
        ["ref", 3, qsTr("Branch or tag"), "main", "git"],
        ["path", 3, qsTr("File or directory"), "deploy/compose.yaml", "git"],
        ["fingerprint", 6, qsTr("Fingerprint of the server's host key"), "SHA256:…", "git"],
        ["name", isForm ? 2 : 3, qsTr("Name"), "", "form compose manifests helm git"],
        ["namespace", isForm ? 1 : 3, qsTr("Namespace"), "", "form compose manifests helm git"],
        ["file", 6, qsTr("File"), "", "compose manifests"],
        ["image", 3, qsTr("Image"), "nginx:1.27", "form"],
        ["ports", 3, qsTr("Ports (a domain uses the first; 8080:80 publishes 80 as 8080)"),
         "80, 5432:5432 from 10.0.0.0/8", "form"],
        ["domain", 3, qsTr("Domain for HTTPS (optional)"), "example.com", "form compose"],
        ["service", 3, qsTr("Its service (optional)"), "web:80", "compose"],
        ["profiles", 6, qsTr("Profiles (optional)"), "", "compose"],
        ["volume", 3, qsTr("Volume path (optional)"), "/data", "form"],
        ["size", 1, qsTr("Volume size"), "", "form"],
        ["copies", 1, qsTr("Volume copies (1 or 2)"), "", "form"],
        ["replicas", 1, qsTr("Replicas"), "", "form"],
        ["command", 3, qsTr("Command (optional)"), "", "form"],
        ["health", 1, qsTr("Health path"), "/healthz", "form"],
        ["cpu", 1, qsTr("CPU limit"), "0.5", "form"],
        ["memory", 1, qsTr("Memory limit"), "512Mi", "form"]
    ]).filter(entry => entry[4].includes(form.source))
    // [name, button, columns, sources]
    readonly property var lists: Array.from([
        ["domains", qsTr("Add a domain"), [["domain", qsTr("Domain")],
            ["service", qsTr("Service or port (optional)")]], "form compose"],
        ["options", qsTr("Add a domain option"), [
            ["option", qsTr("Option"), "", form.sources.domainOptions()],
            ["value", qsTr("Value")], ["domain", qsTr("Domain (empty: all)")]], "form compose"],
        ["volumes", qsTr("Add a volume"), [["name", qsTr("Volume name"), "uploads"],
            ["volume", qsTr("Path"), "/uploads"], ["size", qsTr("Size"), "1Gi"],
            ["copies", qsTr("Copies")]], "form"],
        ["logins", qsTr("Add a registry login"), [["registry", qsTr("Registry"), "ghcr.io"],
            ["user", qsTr("User")], ["password", qsTr("Password")]], "form compose manifests helm"]
    ]).filter(entry => entry[3].includes(form.source))

    signal accepted
    signal searchRequested

    function load(values: var): void {
        variables.discard();
        secrets.discard();
        rebuild.checked = false;
        form.compose = {"about": values.about};
        form.values = Object.assign({"edited": values.file && values.compose || undefined}, values);
        form.sources.reset();
        form.sources.listVersions(values.chart ?? "");
        if (values.file) // or the editor is empty for a moment
            inspection.triggered();
    }
    function put(name: string, value: var): void {
        const outdated = name === "file" ? {"edited": undefined} : {};
        form.values = Object.assign({}, form.values, outdated, {[name]: value});
    }
    // The input of DeployFlow.plan().
    function collect(): var {
        const {files, envFiles, stored} = form.values;
        const fields = files ? {files, envFiles, "stored": stored ?? ""} : {};
        for (const [name] of form.entries)
            fields[name] = (form.values[name] ?? "").trim();
        for (const [name] of form.lists)
            fields[name] = Array.from(form.values[name] ?? [])
                .filter(row => Object.values(row).join(""));
        if (fields.domain === "")
            Object.assign(fields, fields.domains.shift());
        for (const name of isForm ? ["variables", "secrets"] : isCompose ? ["variables"] : [])
            fields[name] = form.values[name] ?? "";
        if (form.isHelm)
            fields.values = form.sources.changedValues(form.values.values ?? "");
        else if (!form.isForm)
            fields[form.source] = form.values[form.textKey] ?? "";
        // The project's name may be newer than the last inspection.
        if (!fields.namespace && (!form.isCompose || form.namespaces.length > 0))
            fields.namespace = form.defaultNamespace;
        fields.rebuild = rebuild.checked;
        return fields;
    }
    // The request of the operation `follow`.
    function collectGit(): var {
        const {name, namespace, repository, ref, path, fingerprint} = form.collect();
        return {"name": `${namespace}/${name || form.projectName}`, repository, ref, path,
                "fingerprint": form.usesSsh ? fingerprint : "", "wait": true,
                "secrets": Object.assign({}, secrets.values)};
    }
    // A template has decided the other fields.
    function shows(name: string): bool {
        if (name === "fingerprint")
            return form.usesSsh;
        return !form.about.title || name === "name" || name === "namespace"
            || (name === "domain" ? !!form.about.web : !!form.values[name]);
    }
    function commit(): void {
        variables.commit();
        secrets.commit();
        if (form.about.needsDomain && !form.values.domain)
            form.focusFirst();
        else if (!form.values.name && !form.projectName && !form.about.title)
            (slots.itemAt(form.isHelm ? 2 : 0) as DeployField).edit();
    }
    function focusFirst(): void {
        scroller.contentY = 0;
        const first = form.entries.findIndex(([name]) => name === "domain" && form.about.web);
        if (form.isCompose && !form.about.title)
            editor.area.forceActiveFocus();
        else
            (slots.itemAt(Math.max(0, first)) as DeployField)?.edit();
    }
    function choicesOf(name: string): var {
        const all = {"namespace": form.namespaces, "version": form.sources.versions}[name] ?? [];
        const first = name === "version" ? [form.values.version ?? ""] : [];
        return all.length === 0 ? [] : first.filter(id => !Array.from(all).includes(id))
            .concat(Array.from(all)).map(id => ({id, "name": id || qsTr("Latest")}));
    }
    function scrollTo(item: Item): void {
        let ancestor = item;
        while (ancestor && ancestor !== grid)
            ancestor = ancestor.parent;
        if (ancestor) {
            const top = item.mapToItem(grid, 0, 0).y;
            scroller.contentY = Math.max(0, top + item.height - scroller.height,
                                         Math.min(scroller.contentY, top - Theme.xl));
        }
    }

    spacing: Theme.sm
    onValuesChanged: inspection.restart()
    onSourceChanged: inspection.restart()
    Window.onActiveFocusItemChanged: form.scrollTo(form.Window.activeFocusItem)

    Timer {
        id: inspection

        interval: 250
        onTriggered: form.compose = !form.isCompose || !(form.values.file || form.values.compose)
            ? {} : Object.assign({"variables": form.compose.variables, "about": form.compose.about},
                                 form.sources.inspectCompose(form.collect()))
    }
    UiFlickable {
        id: scroller

        Layout.fillHeight: true
        Layout.fillWidth: form.isForm || form.isGit
        Layout.preferredWidth: Math.min(410, form.Window.width * 0.4)
        contentHeight: grid.height

        FilePicker {
            id: picker

            onChosen: url => form.put("file", LocalFiles.path(url))
        }
        Flow {
            id: grid

            width: scroller.width - Theme.md // clear of the scroll bar
            spacing: Theme.md

            Repeater {
                id: slots

                model: form.entries

                DeployField {
                    id: slot

                    required property var modelData
                    readonly property string name: slot.modelData[0]
                    readonly property bool isMain: name === "domain" && !!form.about.needsDomain
                    readonly property int sixths: slot.isMain ? 6 : slot.modelData[1]

                    objectName: "deploy." + slot.name
                    visible: form.shows(slot.name)
                    width: Math.floor((grid.width + Theme.md) * slot.sixths / 6) - Theme.md
                    label: slot.isMain ? qsTr("Domain") : slot.modelData[2]
                    example: slot.modelData[3]
                    fallback: ({"name": form.projectName, "namespace": form.defaultNamespace,
                                "size": "1Gi", "replicas": "1"})[slot.name] ?? ""
                    choices: form.choicesOf(slot.name)
                    value: form.values[slot.name] || (choices.length > 0 ? fallback : "")
                    onEdited: text => form.put(slot.name, text)
                    onAccepted: form.accepted()
                    onFinished: slot.name === "chart" && !form.sources.busy
                                && form.sources.listVersions(slot.value)
                    buttons: UiButton {
                        objectName: "deploy.browse"
                        visible: slot.name === "file" || slot.name === "chart"
                        text: form.isHelm ? qsTr("Search…") : qsTr("Browse…")
                        onClicked: form.isHelm ? form.searchRequested() : picker.open()
                    }
                }
            }
            DeployDomainCheck {
                id: domainCheck

                width: grid.width
                session: form.session
                domains: (form.isForm || form.isCompose) && form.values.domain || ""
                onAccepted: form.accepted()
            }
            UiCheck {
                id: rebuild

                visible: !!form.compose.hasBuilds
                text: qsTr("Rebuild images that the cluster already has")
            }
            DeployVariables {
                id: variables

                width: form.isForm ? Math.floor((grid.width - Theme.md) / 2) : grid.width
                visible: form.isForm || form.isCompose
                sources: form.sources
                name: "variables"
                masksByName: form.isCompose // the form's are not stored as secrets
                addLabel: qsTr("New variable, or pasted lines")
                text: form.values.variables ?? ""
                used: form.compose.variables ?? ({})
                hints: form.values.hints ?? ({})
                onEdited: text => form.put(name, text)
                onAccepted: form.accepted()
            }
            DeployVariables {
                id: secrets

                width: variables.width
                visible: form.isForm || form.isGit
                sources: form.sources
                name: "secrets"
                addLabel: form.isForm ? qsTr("New secret, or pasted lines")
                          : qsTr("GIT_USERNAME and GIT_PASSWORD, or a variable of the Compose file")
                text: form.values.secrets ?? ""
                onEdited: text => form.put(name, text)
                onAccepted: form.accepted()
            }
            Repeater {
                model: form.lists

                DeployRows {
                    required property var modelData

                    objectName: "deploy." + modelData[0]
                    rowWidth: grid.width
                    addText: modelData[1]
                    columns: modelData[2]
                    rows: form.values[modelData[0]] ?? []
                    onEdited: rows => form.put(modelData[0], rows)
                    onAccepted: form.accepted()
                }
            }
        }
    }
    ColumnLayout {
        visible: !form.isForm && !form.isGit

        RowLayout {
            FormLabel {
                Layout.fillWidth: true
                text: editor.label
            }
            UiButton {
                objectName: "deploy.defaults"
                visible: form.isHelm
                enabled: !!form.values.chart && !editor.text.trim()
                text: qsTr("Start from default values")
                onClicked: form.sources.loadValues(form.values.chart, form.values.version ?? "")
            }
            UiButton {
                objectName: "deploy.paste"
                text: qsTr("Paste")
                onClicked: {
                    editor.area.forceActiveFocus();
                    editor.area.paste();
                }
            }
        }
        CodeEditor {
            id: editor

            readonly property string content: form.values[form.textKey]
                ?? (form.textKey === "edited" && form.compose.text || "")
            property bool isLoading: false

            objectName: "deploy." + (form.isHelm ? "values" : form.source)
            Layout.fillWidth: true
            Layout.fillHeight: true
            label: ({"values": qsTr("Values (YAML)"), "compose": qsTr("Compose text"),
                     "edited": qsTr("Compose text (edits are deployed, but not saved to the file)")
                    })[form.textKey] ?? qsTr("Manifests, with or without a file")
            marks: form.compose.marks ?? []
            area.placeholderText: form.isCompose ? qsTr("Paste a Compose file here") : ""
            onContentChanged: {
                editor.isLoading = true;
                if (editor.text !== editor.content)
                    editor.text = editor.content;
                editor.isLoading = false;
            }
            onEdited: text => !isLoading && text !== content && form.put(form.textKey, text)
            onKeyed: event => {
                const submits = event.key === Qt.Key_Return && event.modifiers & Qt.ControlModifier;
                event.accepted = !!submits || event.key === Qt.Key_Tab;
                if (submits)
                    form.accepted();
                else if (event.accepted)
                    area.nextItemInFocusChain().forceActiveFocus(Qt.TabFocusReason);
            }

            YamlColors {
                textDocument: editor.area.textDocument
                sectionColor: Theme.accent
                nameColor: Theme.green
                remarkColor: Theme.textMuted
                specifierColor: Theme.warn
            }
        }
        StepList {
            Layout.fillWidth: true
            Layout.preferredHeight: Math.min(count, 3) * 28
            visible: count > 0
            steps: Array.from(editor.marks, mark => ({
                "name": qsTr("Line %1: %2").arg(mark.line).arg(mark.message), "note": "",
                "tone": mark.severity === "Error" ? Tone.Bad : Tone.Warn}))
            onChosen: index => editor.goToLine(editor.marks[index].line)
        }
        ErrorText {
            Layout.fillWidth: true
            text: editor.marks.length === 0 && form.compose.error || ""
        }
    }
}
