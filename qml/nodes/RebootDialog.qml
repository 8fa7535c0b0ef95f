// SPDX-License-Identifier: GPL-3.0-or-later
import Quarterdeck

// Confirms coordinated reboots, in the Nodes and Updates workspaces.
ConfirmDialog {
    title: qsTr("Reboot this node?")
    manyTitle: qsTr("Reboot these nodes?")
    text: qsTr("Each node waits for the reboot lock, drains and reboots, whatever its strategy and "
               + "window. Evicted pods lose their emptyDir data.")
    actText: qsTr("Reboot")
}
