// SPDX-License-Identifier: GPL-3.0-or-later
import Quarterdeck

WorkspaceEntry {
    name: "operations"
    title: qsTr("Operations")
    file: "OperationsWorkspace.qml"
    kinds: ["ingress", "route", "tlsCertificate", "address", "backup", "volume", "encryption",
            "autonomy", "monitoring", "doctor", "alertReceiver", "trash", "defaults", "exposure"]
    group: "cluster"
    glyph: "M8 2 l5 2 v4 q0 4 -5 6 q-5 -2 -5 -6 v-4 z M6 8 l1.5 1.5 l2.5 -3"
    letter: "b"
    listed: false
    pages: [
        page("ingress", qsTr("Ingress"), "network", "link"),
        page("tlsCertificate", qsTr("Certificates"), "network", "lock"),
        page("address", qsTr("Addresses"), "network", "plug"),
        page("volume", qsTr("Volumes"), "data", "folder"),
        page("trash", qsTr("Trash"), "data", "trash"),
        page("backup", qsTr("Backups"), "backups", "save"),
        page("autonomy", qsTr("Autonomy"), "cluster", "unlink"),
        page("defaults", qsTr("Defaults"), "cluster", "check"),
        page("encryption", qsTr("Encryption"), "security", "lock"),
        page("exposure", qsTr("Exposure"), "security", "plug"),
        page("alertReceiver", qsTr("Alerts"), "observe", "bell"),
        page("monitoring", qsTr("Monitoring"), "observe", "pulse"),
        page("doctor", qsTr("Doctor"), "observe", "check")
    ]
}
