// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck.Models

// Makes a row of a per-node table current as soon as it has arrived, for Workspace.reveal().
QtObject {
    id: finder

    required property LiveTable model
    // {name, node}, or null. Either may be empty.
    property var wanted: null
    readonly property Connections connections: Connections {
        target: finder.model

        function onApplied(): void {
            finder.search();
        }
        function onCurrentChanged(): void {
            if (finder.model.currentKey !== "")
                finder.wanted = null;
        }
    }

    function find(name: string, node: string): void {
        finder.model.filter = "";
        finder.model.clearSelection();
        finder.model.currentKey = "";
        finder.wanted = { "name": name, "node": node };
        finder.search();
    }
    function search(): void {
        const wanted = finder.wanted;
        if (!wanted)
            return;
        const filter = `"${wanted.name.replace(/"/g, "")}"`;
        const key = Array.from(finder.model.matching(filter, 10000)).find(key => {
            const row = finder.model.record(key);
            return ["", row.name].includes(wanted.name)
                    && ["", row.node, row.nodeName].includes(wanted.node);
        });
        if (key !== undefined)
            finder.model.currentKey = key;
    }
}
