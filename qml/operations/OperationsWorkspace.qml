// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// The features that a production cluster turns on, each on its own page.
Workspace {
    id: workspace

    // A page's value is the kind of object that it reveals.
    readonly property var pages: [
        {"value": "ingress", "text": qsTr("Ingress"), "file": "IngressPage.qml"},
        {"value": "tlsCertificate", "text": qsTr("Certificates"), "file": "CertificatesPage.qml"},
        {"value": "address", "text": qsTr("Addresses"), "file": "AddressesPage.qml"},
        {"value": "backup", "text": qsTr("Backups"), "file": "BackupsPage.qml"},
        {"value": "volume", "text": qsTr("Volumes"), "file": "VolumesPage.qml"},
        {"value": "encryption", "text": qsTr("Encryption"), "file": "EncryptionPage.qml"},
        {"value": "autonomy", "text": qsTr("Autonomy"), "file": "AutonomyPage.qml"},
        {"value": "monitoring", "text": qsTr("Monitoring"), "file": "MonitoringPage.qml"},
        {"value": "doctor", "text": qsTr("Doctor"), "file": "DoctorPage.qml"},
        {"value": "alertReceiver", "text": qsTr("Alerts"), "file": "AlertsPage.qml"},
        {"value": "trash", "text": qsTr("Trash"), "file": "TrashPage.qml"},
        {"value": "exposure", "text": qsTr("Exposure"), "file": "ExposurePage.qml"}
    ]

    function show(value: string): void {
        if (workspace.shownPage === value)
            return;
        workspace.commands = [];
        workspace.shownPage = value;
        loader.setSource(Qt.resolvedUrl(workspace.pages.find(page => page.value === value).file),
                         {"session": workspace.session, "dialog": dialog});
        workspace.commands = (loader.item as OperationsPage).commands();
    }
    function reveal(kind: string, key: string, node: string): void {
        workspace.show(kind === "route" ? "ingress" : kind);
        const setup = {"backup": backupSetup, "alertReceiver": alertSetup}[kind];
        if (setup && key === "setup")
            setup.get().begin();
    }

    title: qsTr("Operations")
    keyHelp: [{"keys": "1 … 9, 0", "what": qsTr("Open a page")}]
    Component.onCompleted: workspace.show("ingress")
    Keys.onPressed: event => {
        const digit = event.key - Qt.Key_0;
        const page = digit >= 0 && digit <= 9 ? workspace.pages[(digit + 9) % 10] : undefined;
        event.accepted = page !== undefined && !(event.modifiers & Qt.ControlModifier);
        if (event.accepted) {
            bar.forceActiveFocus();
            workspace.show(page.value);
        }
    }

    WorkspaceBar {
        id: bar

        width: parent.width
        title: workspace.pages.find(page => page.value === workspace.shownPage)?.text ?? ""
        focus: true
    }
    PageFrame {
        anchors.top: bar.bottom
        anchors.bottom: parent.bottom
        width: parent.width
        page: loader.item as OperationsPage

        Loader {
            id: loader

            width: parent.width
        }
    }
    Connections {
        target: loader.item

        function onRestoreWanted(target: string, backupId: string): void {
            wizard.get().beginRestore(target, backupId);
        }
    }
    OnDemand {
        id: wizard

        sourceComponent: ProvisionDialog { parent: workspace; session: workspace.session }
    }
    OnDemand {
        id: backupSetup

        sourceComponent: BackupSetupDialog { parent: workspace; session: workspace.session }
    }
    OnDemand {
        id: alertSetup

        sourceComponent: AlertSetupDialog { parent: workspace; session: workspace.session }
    }
    RequestDialog {
        id: dialog

        session: workspace.session
    }
}
