// SPDX-License-Identifier: GPL-3.0-or-later
import Quarterdeck.Models

// The volumes that the cluster loses with some nodes, for a confirmation.
CollectionModel {
    id: volumes

    property list<string> nodeNames
    readonly property int maxListed: 8
    // Empty, or a paragraph to put before the dialog's own text.
    readonly property string warning: {
        if (volumes.table.phase !== LiveTable.Ready)
            return qsTr("Any volumes on the node are lost, except what a backup has.") + "\n\n";
        const goes = name => Array.from(volumes.nodeNames).includes(name);
        const names = Object.values(volumes.rows)
            .filter(row => goes(row.nodeName)
                    ? row.replication !== "current" || goes(row.replicaNode)
                    : row.state === "Unavailable" && goes(row.replicaNode))
            .map(row => row.claim || row.name);
        const unlisted = names.splice(volumes.maxListed).length;
        if (unlisted > 0)
            names.push(qsTr("and %1 more").arg(unlisted));
        return names.length === 0 ? ""
             : qsTr("The only copy of these volumes is lost: %1. To keep them, drain the node "
                    + "first.").arg(names.join(", ")) + "\n\n";
    }

    collection: "volumes"
    present: () => ({})
}
