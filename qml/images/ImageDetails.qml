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

    // The runtime of a removal from all nodes. Docker and the native runtime share their names.
    function scopeOf(image: var): string {
        return image.runtime === "rkt" ? "rkt" : "";
    }
    function askToRemove(ids: var, everywhere: bool): void {
        const images = ids.map(id => details.model.table.record(id));
        const nameOf = image => details.scopeOf(image) + "/" + image.name;
        const names = images.map(nameOf);
        const isFirst = (image, index) => names.indexOf(nameOf(image)) === index;
        removeDialog.images = everywhere ? images.filter(isFirst) : images;
        removeDialog.everywhere = everywhere;
        if (removeDialog.images.length === 1)
            removeDialog.begin(images[0].name);
        else
            removeManyDialog.askMany(removeDialog.images.map(
                image => everywhere ? image.name
                                    : `${image.name} (${image.nodeName}, ${image.runtime})`));
    }
    function remove(): void {
        for (const image of removeDialog.images) {
            details.model.remove(image.name, removeDialog.everywhere ? "" : image.node,
                                 removeDialog.everywhere ? details.scopeOf(image) : image.runtime);
        }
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
            objectName: "removeImage"
            danger: true
            glyph: "trash"
            text: qsTr("Remove")
            hint: qsTr("Remove the image from this node's runtime (Del)")
            enabled: details.model.mayChange && !details.image.stale
            onClicked: details.askToRemove([details.image.id], false)
        }
        UiButton {
            objectName: "removeImageEverywhere"
            danger: true
            text: qsTr("Remove from all nodes")
            hint: details.image.runtime === "rkt"
                  ? qsTr("Remove the image from rkt on all nodes (Shift+Del)")
                  : qsTr("Remove the image from both runtimes on all nodes (Shift+Del)")
            enabled: details.model.mayChange
            onClicked: details.askToRemove([details.image.id], true)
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
            labelWidth: 92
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
                    "label": qsTr("Signed by"),
                    "value": details.cells[ImageTable.Signer] ?? ""
                },
                {
                    "label": qsTr("Signing key"),
                    "value": details.image.signerKey ?? "",
                    "mono": true
                },
                {
                    "label": qsTr("Depends on"),
                    "value": Array.from(details.image.dependencies ?? []).join("\n"),
                    "mono": true
                },
                {
                    "label": qsTr("Annotations"),
                    "value": Array.from(details.image.annotations ?? []).join("\n")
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

        property var images: []
        readonly property var image: removeDialog.images[0] ?? ({})
        property bool everywhere: false

        title: removeDialog.everywhere ? qsTr("Remove this image from all nodes?")
                                       : qsTr("Remove this image?")
        text: removeDialog.everywhere && removeDialog.image.runtime === "rkt"
              ? qsTr("rkt on every node removes it. To get it back, fetch it.")
              : removeDialog.everywhere
              ? qsTr("Both runtimes on every node remove it. To get it back, pull or import it.")
              : qsTr("The %1 runtime on %2 removes it. Other nodes keep their copies.")
                .arg(removeDialog.image.runtime ?? "").arg(removeDialog.image.nodeName ?? "")
        actText: qsTr("Remove")
        danger: true
        allowed: details.model.mayChange
        onConfirmed: details.remove()
    }
    ConfirmDialog {
        id: removeManyDialog

        title: (removeDialog.everywhere ? qsTr("Remove %1 images from all nodes?")
                                        : qsTr("Remove %1 images?")).arg(removeDialog.images.length)
        text: qsTr("To get an image back, pull or import it.")
        actText: qsTr("Remove")
        allowed: details.model.mayChange
        onConfirmedMany: details.remove()
    }
}
