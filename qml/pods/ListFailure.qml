// SPDX-License-Identifier: GPL-3.0-or-later
import Quarterdeck
import Quarterdeck.Models

// Why the objects of the current section cannot be listed.
StateView {
    id: failure

    required property PodsModel model

    kind: "error"
    title: failure.model.forbidden ? qsTr("Forbidden") : qsTr("Cannot read the cluster")
    text: failure.model.failures[0] ?? ""
    actionText: qsTr("Retry")
    onAction: failure.model.reload()
}
