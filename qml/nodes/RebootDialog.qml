// SPDX-License-Identifier: GPL-3.0-or-later
import Quarterdeck
import Quarterdeck.Models

// Confirms coordinated reboots, in the Nodes and Updates workspaces.
ConfirmDialog {
    id: dialog

    required property ConsoleSession session
    readonly property SitesAtRisk sites: SitesAtRisk {
        session: dialog.session
        nodeIds: dialog.visible ? dialog.keys : []
    }

    title: qsTr("Reboot this node?")
    manyTitle: qsTr("Reboot these nodes?")
    text: dialog.sites.warning
          + qsTr("Each node waits for the reboot lock, drains and reboots, whatever its strategy "
                 + "and window. The emptyDir data of evicted pods goes to the trash.")
    actText: qsTr("Reboot")
}
