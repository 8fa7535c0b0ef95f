// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// The part of scripting that runs while connected: it starts the enabled extensions, shows their
// notifications, and offers their actions, their views and the library as commands.
Item {
    id: services

    required property ConsoleSession session
    // The visible workspace, whose selection an action receives.
    property Workspace workspace
    readonly property ScriptConsole script: services.session.script
    readonly property ScriptExtensions extensions: services.script.extensions
    readonly property ExtensionStatus status: ExtensionStatus {
        extensions: services.extensions
    }
    readonly property bool ready: services.script.ready
    readonly property bool hasSelection: services.workspace?.mainTable?.targetKeys.length > 0

    function selection(): var {
        const table = services.workspace?.mainTable;
        return {
            "workspace": services.workspace?.name ?? "",
            "keys": table?.visible ? Array.from(table.targetKeys) : []
        };
    }
    function command(key: string, action: var): var {
        const applies = action.workspace === ""
                      || (action.workspace === services.workspace?.name && services.hasSelection);
        return {
            "text": action.changes ? qsTr("%1 (makes changes)").arg(action.title) : action.title,
            "glyph": action.changes ? "warn" : "plug",
            "danger": action.changes,
            "enabled": applies && (!action.changes || services.session.mayOperate),
            "triggered": () => services.trigger(key, action)
        };
    }
    function trigger(key: string, action: var): void {
        const selection = services.selection();
        const run = () => services.extensions.runAction(key, action.title, selection);
        if (!action.changes)
            return run();
        confirmation.active = true;
        confirmation.item.title = action.title;
        confirmation.item.text = qsTr("This action of %1 can change the cluster.").arg(key);
        confirmation.run = run;
        const names = selection.keys.slice(0, 20).map(key => {
            return selection.workspace === "nodes" ? services.session.nodes.nameOfNode(key) : key;
        }).join(", ");
        confirmation.item.begin(action.workspace === "" ? ""
            : qsTr("Selected (%1): %2").arg(selection.keys.length).arg(names));
    }
    function notify(tone: int, title: string, text: string, key: string): void {
        services.session.notify(tone, title, text, "script", key, "");
    }
    function toggleRecording(): void {
        const recorder = services.script.recorder;
        if (!recorder.recording) {
            recorder.start();
            return services.session.done(qsTr("Recording your changes as a script"));
        }
        recorder.stop();
        services.session.showObject("script", "", "");
    }
    function refreshLibrary(): void {
        if (services.ready)
            services.script.library.refresh();
    }

    onReadyChanged: Qt.callLater(services.refreshLibrary)
    Component.onCompleted: Qt.callLater(services.refreshLibrary)

    Binding {
        target: services.extensions
        property: "profile"
        value: services.session.profile
    }
    GlobalCommands {
        menu: "tools"
        title: qsTr("Open script")
        dynamic: Array.from(services.script.library.entries).map(entry => ({
            "text": entry.key,
            "glyph": "script",
            "triggered": () => services.session.showObject("script", entry.key, "")
        }))
    }
    GlobalCommands {
        menu: "tools"
        dynamic: Array.from(services.extensions.items)
            .filter(item => item.state !== ScriptExtensions.Failed)
            .reduce((all, item) => all.concat(
                Array.from(item.actions).map(action => services.command(item.key, action))), [])
    }
    GlobalCommands {
        menu: "tools"
        dynamic: services.status.views.map(view => ({
            "text": qsTr("%1 (extension view)").arg(view.title),
            "glyph": "plug",
            "triggered": () => services.session.showObject("extensionView", view.id, "")
        }))
    }
    GlobalCommands {
        menu: "tools"
        dynamic: [{
            "text": services.script.recorder.recording ? qsTr("Stop recording the script")
                                                       : qsTr("Record a script"),
            "glyph": "script",
            "triggered": () => services.toggleRecording()
        }]
    }
    Loader {
        id: prompting

        active: false
        sourceComponent: PermissionDialog {
            parent: services
            prompts: services.script.prompts
        }
    }
    Connections {
        target: services.script.prompts

        function onChanged(): void {
            prompting.active = true;
        }
    }
    Loader {
        id: confirmation

        property var run: null

        active: false
        sourceComponent: AskDialog {
            parent: services
            actText: qsTr("Run")
            danger: true
            allowed: services.session.mayOperate
            onConfirmed: confirmation.run()
        }
    }
    Connections {
        target: services.session

        function onLinkChanged(): void {
            services.script.repl.enforceReadOnly();
        }
    }
    // A script can call alert() in a loop, so only a few per interval become notifications.
    Timer {
        id: burst

        readonly property int maxShown: 5
        property int count: 0

        interval: 5000
        onTriggered: {
            if (burst.count > burst.maxShown)
                services.notify(Tone.Warn, qsTr("More alerts from scripts: %1").arg(
                    burst.count - burst.maxShown), qsTr("See the Scripts workspace."), "");
            burst.count = 0;
        }

        function admit(): bool {
            burst.start();
            return ++burst.count <= burst.maxShown;
        }
    }
    Connections {
        target: services.script

        function onAlerted(script: string, text: string): void {
            if (burst.admit())
                services.notify(Tone.Warn, script === "" ? qsTr("Alert from the REPL")
                                : qsTr("Alert from %1").arg(script), text, "");
        }
    }
    Connections {
        target: services.script.documents

        function onFailed(what: string, why: string): void {
            services.session.failed(what, why);
        }
    }
    Connections {
        target: services.extensions

        function onAlertChanged(alert: var, isFiring: bool): void {
            const tone = !isFiring ? Tone.Good : alert.severity === "error" ? Tone.Bad : Tone.Warn;
            if (services.status.silences.endOf(alert) === 0 && burst.admit())
                services.session.notify(
                    tone, isFiring ? alert.title : qsTr("Resolved: %1").arg(alert.title),
                    isFiring ? alert.text : alert.subject, alert.kind || "script",
                    alert.kind ? alert.key : ":alerts", "");
        }
        function onBroke(key: string, problem: string): void {
            services.notify(Tone.Bad, qsTr("Extension %1 has a problem").arg(key), problem, key);
        }
        function onDone(what: string): void {
            services.session.done(what);
        }
        function onFailed(what: string, why: string): void {
            services.session.failed(what, why);
        }
    }
}
