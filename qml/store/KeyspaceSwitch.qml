// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// Chooses between the keyspaces of etcd's v2 and v3 APIs.
Segmented {
    objectName: "keyspaceSwitch"
    anchors.verticalCenter: parent.verticalCenter
    label: qsTr("Keyspace")
    choices: [{ "value": "v2", "text": "v2" }, { "value": "v3", "text": "v3" }]
}
