// SPDX-License-Identifier: GPL-3.0-or-later
import Quarterdeck
import Quarterdeck.Models

// Chooses a node by its machine ID. The connected node is the default.
FormChoice {
    id: nodeChoice

    required property ConsoleSession session
    readonly property var connected: nodeChoice.choices.find(node => node.name
                                                             === nodeChoice.session.nodeName)

    label: qsTr("Node")
    choices: Array.from(nodeChoice.session.engine.choices)
    initial: (nodeChoice.connected ?? nodeChoice.choices[0])?.id ?? ""
}
