// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// A subtree into a file, or a file into the store; what an import changes is shown before it does.
UiDialog {
    id: transfer

    required property ConsoleSession session
    readonly property StoreTransfer model: transfer.session.storeTransfer
    property bool importing: false
    property string subject: "/"

    function beginExport(key: string): void {
        transfer.importing = false;
        transfer.show(key);
    }
    function beginImport(): void {
        transfer.importing = true;
        transfer.show("");
    }
    function importFile(url: var): void {
        transfer.beginImport();
        path.setUrl(url);
        transfer.act();
    }
    function show(key: string): void {
        transfer.model.forget();
        transfer.subject = key;
        path.text = transfer.importing ? "" : transfer.model.suggestedPath(key);
        target.clear();
        secrets.checked = false;
        transfer.open();
        path.edit();
    }
    function act(): void {
        if (!transfer.importing) {
            transfer.model.exportTo(path.text, transfer.subject, secrets.checked);
            transfer.close();
        } else if (transfer.model.planned) {
            transfer.model.apply();
        } else {
            transfer.model.plan(path.text, target.text);
        }
    }

    title: transfer.importing ? qsTr("Import keys") : qsTr("Export keys")
    width: 620
    onClosed: {
        if (!transfer.model.busy)
            transfer.model.forget();
    }

    contentItem: DialogBody {
        DialogTitle {
            text: transfer.title
        }
        UiText {
            width: parent.width
            color: Theme.textMuted
            wrapMode: Text.WrapAtWordBoundaryOrAnywhere
            maximumLineCount: 4
            text: {
                if (!transfer.importing)
                    return qsTr("Exports %1 and everything below it as JSON, except hidden keys.")
                            .arg(transfer.subject);
                return qsTr("The file is compared with the store first. No keys are deleted.");
            }
        }
        PathField {
            id: path

            inputName: "transferPath"
            width: parent.width
            saves: !transfer.importing
            nameFilters: [qsTr("JSON files (*.json)")]
            onEdited: transfer.model.forget()
            onAccepted: transfer.act()
        }
        UiCheck {
            id: secrets

            objectName: "transferSecrets"
            width: parent.width
            visible: !transfer.importing
                     && (transfer.subject === "/" || transfer.subject === "/registry")
            text: qsTr("Include Secrets, unencrypted")
        }
        FormLabel {
            visible: target.visible
            text: target.label
        }
        UiField {
            id: target

            objectName: "transferTarget"
            width: parent.width
            visible: transfer.importing
            label: qsTr("Target directory")
            placeholderText: qsTr("Default: the exported path")
            mono: true
            onTextEdited: transfer.model.forget()
            onAccepted: path.accept()
        }
        ErrorText {
            objectName: "transferTrouble"
            text: transfer.model.trouble
            wrapMode: Text.WrapAtWordBoundaryOrAnywhere
            maximumLineCount: 5
        }
        UiText {
            objectName: "transferSummary"
            width: parent.width
            visible: transfer.model.planned
            elide: Text.ElideMiddle
            text: qsTr("%1 in %2").arg(transfer.model.summary).arg(transfer.model.target)
            font.weight: Font.DemiBold
        }
        Rectangle {
            width: parent.width
            height: Math.min(260, Math.max(30, steps.contentHeight + 2))
            visible: transfer.model.planned && transfer.model.steps.length > 0
            radius: Theme.radius
            color: Theme.sunken
            border.color: Theme.line

            UiList {
                id: steps

                objectName: "transferSteps"
                anchors.fill: parent
                anchors.margins: 1
                activeFocusOnTab: true
                model: transfer.model.steps
                Accessible.name: qsTr("Planned changes")

                delegate: ImportRow {
                    width: steps.width
                }
            }
        }
        NoteText {
            width: parent.width
            visible: transfer.model.unshown > 0
            text: qsTr("and %1 more").arg(Format.grouped(transfer.model.unshown))
        }
        DialogButtons {
            UiButton {
                text: transfer.importing ? qsTr("Close") : qsTr("Cancel")
                onClicked: transfer.close()
            }
            UiButton {
                objectName: "transferAct"
                primary: true
                enabled: {
                    if (path.text.trim() === "" || transfer.model.busy)
                        return false;
                    return !transfer.model.planned || (transfer.model.writes > 0
                                                       && transfer.session.mayOperate);
                }
                text: {
                    if (!transfer.importing)
                        return qsTr("Export");
                    if (!transfer.model.planned)
                        return transfer.model.busy ? qsTr("Comparing") : qsTr("Compare");
                    return transfer.model.writes === 1
                            ? qsTr("Write 1 key")
                            : qsTr("Write %1 keys").arg(transfer.model.writes);
                }
                onClicked: path.accept()
            }
        }
    }
}
