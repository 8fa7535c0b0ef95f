// SPDX-License-Identifier: GPL-3.0-or-later
import Quarterdeck

OperationsPage {
    id: page

    function effectText(row: var): string {
        return row.effect ? qsTranslate("Defaults", row.effect) : "";
    }
    function affectedText(row: var): string {
        const names = Array.from(row.affected ?? []).join(", ");
        const more = (row.affectedCount ?? 0) - (row.affected?.length ?? 0);
        return more > 0 ? qsTr("%1 and %2 more").arg(names).arg(more) : names;
    }

    CollectionPanel {
        id: panel

        title: qsTr("Defaults of new clusters")
        poll: ({"method": "defaults.list", "list": "items", "key": "name"})
        sortColumn: 0
        columns: [
            {"title": qsTr("State"), "field": "state", "kind": "state", "width": 130},
            {"title": qsTr("Name"), "field": "name", "width": 200},
            {"title": qsTr("Release"), "field": "release", "width": 80},
            {"title": qsTr("Affected"), "value": row => row.affectedCount || "", "kind": "number",
             "width": 90},
            {"title": qsTr("Effect"), "value": row => page.effectText(row)}
        ]
        details: [
            {"title": qsTr("Effect"), "value": row => page.effectText(row)},
            {"title": qsTr("Affected"), "value": row => page.affectedText(row)}
        ]
        actions: RequestAction {
            text: qsTr("Adopt")
            method: "defaults.adopt"
            description: page.effectText(panel.row ?? {}) + "\n\n" + (panel.row?.affectedCount
                         ? qsTr("It affects %1").arg(page.affectedText(panel.row))
                         : qsTr("It affects no current workload."))
            doneText: qsTr("The default is adopted")
            needsRow: true
            applies: row => row.state === "off"
            initial: row => ({"name": row.name})
        }
    }
}
