// SPDX-License-Identifier: GPL-3.0-or-later
import Quarterdeck.Models

// The sites that go down with some nodes, for a confirmation.
RequestModel {
    id: sites

    property list<string> nodeIds
    property var names: []
    // Empty, or a paragraph to put before the dialog's own text.
    readonly property string warning: sites.names.length === 0 ? ""
        : qsTr("Visitors lose these sites: %1.")
          .arg(sites.names.slice(0, 8).join(", ") + (sites.names.length > 8 ? ", …" : "")) + "\n\n"

    onNodeIdsChanged: {
        const asked = String(sites.nodeIds);
        sites.names = [];
        Array.from(sites.nodeIds).slice(0, 16).forEach(nodeId => {
            sites.send("node.sites", {nodeId}, {}, null, (error, reply) => {
                const found = Array.from(reply?.items ?? []).map(item => item.site);
                if (asked === String(sites.nodeIds))
                    sites.names = Array.from(new Set(sites.names.concat(found)));
            });
        });
    }
}
