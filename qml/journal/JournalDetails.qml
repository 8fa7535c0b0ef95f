// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// All fields of one entry; each can become a condition of the filter.
DetailPane {
    id: pane

    required property JournalModel log
    readonly property var fields: pane.log.details

    function valueOf(name: string): string {
        const field = pane.fields.find(one => one.name === name);
        return field ? field.value : "";
    }

    title: pane.valueOf("SYSLOG_IDENTIFIER") || pane.valueOf("_COMM") || qsTr("Entry")
    subtitle: pane.valueOf("_HOSTNAME")

    UiList {
        id: list

        y: pane.headHeight
        width: parent.width
        height: parent.height - y
        activeFocusOnTab: true
        model: pane.fields
        cacheBuffer: 2000 // screen readers also find the fields that are scrolled out of view
        Accessible.name: qsTr("Fields of the entry")

        delegate: EntryField {
            width: list.width
            onWanted: pane.log.filter.addMatch(name, value)
        }
    }
}
