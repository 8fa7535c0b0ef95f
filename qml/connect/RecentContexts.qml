// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// The kubeconfig contexts that were opened last. Their credentials stay in their files.
Flow {
    id: recent

    // Separated by tabs. Each has the lines path, context and namespaces.
    property string stored: Preferences.value("kubeconfigs", "")
    readonly property var entries: recent.stored.split("\t").filter(Boolean)

    function open(entry: string, confirmedPlugin: string): void {
        const [path, name, ns] = entry.split("\n");
        const plugin = Array.from(Clusters.readKubeconfig(path).contexts)
            .find(context => context.id === name)?.plugin ?? "";
        question.entry = entry;
        if (plugin !== confirmedPlugin)
            question.begin(plugin);
        else
            failure.text = Clusters.openKubeconfig(path, name, confirmedPlugin, ns);
    }

    visible: recent.entries.length > 0
    spacing: Theme.sm

    Connections {
        target: Preferences

        function onChanged(): void {
            recent.stored = Preferences.value("kubeconfigs", "");
        }
    }
    SectionTitle { width: parent.width; text: qsTr("Recent kubeconfigs") }
    Repeater {
        model: recent.entries

        Row {
            id: row

            required property string modelData
            readonly property var parts: row.modelData.split("\n")

            UiButton {
                objectName: "start.recent"
                glyph: "plug"
                text: row.parts.slice(1).filter(Boolean).join(": ").slice(0, 80)
                hint: row.parts[0]
                onClicked: recent.open(row.modelData, "")
            }
            UiButton {
                ghost: true
                glyph: "close"
                hint: qsTr("Forget %1").arg(row.parts[1])
                onClicked: Preferences.setValue(
                    "kubeconfigs", recent.entries.filter(each => each !== row.modelData).join("\t"))
            }
        }
    }
    ErrorText { id: failure }
    AskDialog {
        id: question

        property string entry

        title: qsTr("Run this command to get credentials?")
        text: qsTr("It runs on this computer. Connect only if you trust the file.")
        actText: qsTr("Run the command and connect")
        namesCluster: false
        maxSubjectLines: 10000
        onConfirmed: command => recent.open(question.entry, command)
    }
}
