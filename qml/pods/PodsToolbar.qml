// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Layouts
import Quarterdeck
import Quarterdeck.Models

// Chooses what the Pods workspace lists: the section, the namespace, labels and words.
Item {
    id: toolbar

    required property PodsModel model
    readonly property var titles: [
        ["workloads", qsTr("Workloads")],
        ["pods", qsTr("Pods")],
        ["services", qsTr("Services")],
        ["config", qsTr("Config")],
        ["graph", qsTr("Graph")]
    ]
    readonly property var namespaces: ["", ...Array.from(toolbar.model.namespaces)]

    // The keyboard should go to the list.
    signal dismissed

    function step(by: int): void {
        sections.step(by);
    }
    function focusFilter(): bool {
        (filter.enabled ? filter : selector).forceActiveFocus();
        return true;
    }

    implicitHeight: Theme.barHeight

    RowLayout {
        anchors.fill: parent
        anchors.leftMargin: Theme.lg
        anchors.rightMargin: Theme.lg
        spacing: Theme.sm

        Segmented {
            id: sections

            label: qsTr("Section")
            choices: toolbar.titles.map(entry => ({
                "value": entry[0],
                "text": entry[1]
            }))
            value: toolbar.model.section
            onChosen: value => {
                toolbar.model.section = value;
                if (!sections.activeFocus)
                    toolbar.dismissed();
            }
        }
        FormChoice {
            Layout.preferredWidth: 150
            label: qsTr("Namespace")
            showsLabel: false
            setsValue: false
            choices: toolbar.namespaces.map(name => ({
                "id": name,
                "name": name || qsTr("All namespaces")
            }))
            value: toolbar.model.ns
            onChosen: value => toolbar.model.ns = value
        }
        UiField {
            id: selector

            objectName: "labelSelector"
            Layout.fillWidth: true
            Layout.preferredWidth: 100
            label: qsTr("Label selector")
            placeholderText: qsTr("Labels: app=web,tier!=db")
            text: toolbar.model.selector
            wrong: toolbar.model.selectorError !== ""
            onEditingFinished: toolbar.model.selector = selector.text
            onAccepted: toolbar.dismissed()
            Keys.onEscapePressed: {
                selector.clear();
                toolbar.model.selector = "";
                toolbar.dismissed();
            }
        }
        TableFilter {
            id: filter

            objectName: "objectFilter"
            Layout.fillWidth: true
            Layout.preferredWidth: 100
            enabled: toolbar.model.section !== "graph"
            opacity: filter.enabled ? 1 : 0.55
            label: qsTr("Filter objects")
            placeholderText: qsTr("Filter")
            model: toolbar.model.table
            onDismissed: toolbar.dismissed()
        }
    }
    Divider {
        anchors.bottom: parent.bottom
    }
}
