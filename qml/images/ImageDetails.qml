// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// The selected image on one node, and its removal.
DetailPane {
    id: details

    required property ImagesModel model
    readonly property var image: details.model.table.current
    readonly property var cells: details.model.table.currentCells

    function askToRemove(everywhere: bool): void {
        if (!details.visible || !(everywhere ? removeAll : removeOne).enabled)
            return;
        removeDialog.image = details.image;
        removeDialog.everywhere = everywhere;
        removeDialog.begin(details.image.name);
    }

    title: details.image.name ?? ""
    stateText: details.cells[ImageTable.State] ?? ""
    tone: details.model.table.currentTone
    ageText: details.model.table.currentAge
             || (details.image.stale ? qsTr("last known: the node is unreachable") : "")

    Row {
        id: buttons

        x: Theme.lg
        y: details.headHeight
        spacing: Theme.sm

        UiButton {
            id: removeOne

            objectName: "removeImage"
            danger: true
            glyph: "trash"
            text: qsTr("Remove")
            hint: qsTr("Remove the image from this node's runtime (Del)")
            enabled: details.model.mayChange && !details.image.stale
            onClicked: details.askToRemove(false)
        }
        UiButton {
            id: removeAll

            objectName: "removeImageEverywhere"
            danger: true
            text: qsTr("Remove from all nodes")
            hint: qsTr("Remove the image from both runtimes on all nodes (Shift+Del)")
            enabled: details.model.mayChange
            onClicked: details.askToRemove(true)
        }
    }
    DetailBody {
        anchors.top: buttons.bottom
        anchors.topMargin: Theme.md
        anchors.bottom: parent.bottom
        width: parent.width
        least: facts.height + Theme.lg

        FieldGrid {
            id: facts

            x: Theme.lg
            width: details.width - Theme.lg * 2
            labelWidth: 84
            fields: [
                {
                    "label": qsTr("Status"),
                    "value": details.image.message ?? ""
                },
                {
                    "label": qsTr("Node"),
                    "value": details.cells[ImageTable.NodeName] ?? ""
                },
                {
                    "label": qsTr("Runtime"),
                    "value": details.image.runtime ?? ""
                },
                {
                    "label": qsTr("Size"),
                    "value": details.cells[ImageTable.Size] ?? ""
                },
                {
                    "label": qsTr("Containers"),
                    "value": details.cells[ImageTable.Containers] ?? ""
                },
                {
                    "label": qsTr("Imported"),
                    "value": details.cells[ImageTable.Imported] ?? ""
                },
                {
                    "label": qsTr("Created"),
                    "value": Format.moment(details.image.created)
                },
                {
                    "label": qsTr("Digest"),
                    "value": details.image.digest ?? "",
                    "mono": true
                }
            ]
        }
    }
    AskDialog {
        id: removeDialog

        property var image: ({})
        property bool everywhere: false

        title: removeDialog.everywhere ? qsTr("Remove this image from all nodes?")
                                       : qsTr("Remove this image?")
        text: removeDialog.everywhere
              ? qsTr("Both runtimes on every node remove it. To get it back, pull or import it.")
              : qsTr("The %1 runtime on %2 removes it. Other nodes keep their copies.")
                .arg(removeDialog.image.runtime ?? "").arg(removeDialog.image.nodeName ?? "")
        actText: qsTr("Remove")
        danger: true
        allowed: details.model.mayChange
        onConfirmed: name => {
            if (removeDialog.everywhere)
                details.model.remove(name, "", "");
            else
                details.model.remove(name, removeDialog.image.node, removeDialog.image.runtime);
        }
    }
}
