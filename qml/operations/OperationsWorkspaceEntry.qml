// SPDX-License-Identifier: GPL-3.0-or-later
import Quarterdeck

WorkspaceEntry {
    name: "operations"
    title: qsTr("Operations")
    file: "OperationsWorkspace.qml"
    kinds: ["ingress", "route", "tlsCertificate", "address", "backup", "volume", "encryption",
            "autonomy", "monitoring", "doctor", "alertReceiver", "trash", "exposure"]
    group: "security"
    glyph: "M8 2 l5 2 v4 q0 4 -5 6 q-5 -2 -5 -6 v-4 z M6 8 l1.5 1.5 l2.5 -3"
    letter: "b"
    pages: [
        page("ingress", qsTr("Ingress"), "network", "link", "1", {"kinds": ["ingress", "route"]}),
        page("tlsCertificate", qsTr("Certificates"), "network", "lock", "2", {"tabOf": "ingress"}),
        page("exposure", qsTr("Exposure"), "network", "plug", "g", {"tabOf": "ingress"}),
        page("address", qsTr("Addresses"), "network", "plug", "3", {}),
        page("volume", qsTr("Volumes"), "data", "folder", "5", {}),
        page("trash", qsTr("Trash"), "data", "trash", "q", {"tabOf": "volume"}),
        page("backup", qsTr("Backups"), "data", "save", "4", {}),
        page("encryption", qsTr("Encryption"), "security", "lock", "6",
             {"label": qsTr("Settings")}),
        page("autonomy", qsTr("Autonomy"), "security", "unlink", "7", {"tabOf": "encryption"}),
        page("alertReceiver", qsTr("Alerts"), "observe", "bell", "0", {}),
        page("monitoring", qsTr("Monitoring"), "observe", "pulse", "8",
             {"tabOf": "alertReceiver"}),
        page("doctor", qsTr("Doctor"), "observe", "check", "9", {})
    ]
}
