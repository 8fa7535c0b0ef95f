// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// What stands in the log's place: it is being read, nobody answers, or there is nothing.
StateView {
    id: state

    required property JournalModel log
    readonly property bool failed: state.log.phase === JournalModel.Failed
    readonly property bool loading: state.log.phase === JournalModel.Loading
    readonly property var sources: state.log.sources
    readonly property var unreachable: state.sources.filter(one => one.state === "away")

    visible: state.log.count === 0
    glyph: "journal"
    kind: state.failed ? "error" : state.loading ? "loading" : "empty"
    title: {
        if (state.failed)
            return qsTr("Cannot read the journals");
        if (state.loading)
            return qsTr("Reading the journals");
        if (state.unreachable.length > 0)
            return qsTr("No entries on the reachable nodes");
        return state.log.filter.empty ? qsTr("No journal entries") : qsTr("No matching entries");
    }
    text: {
        if (state.failed)
            return state.log.trouble;
        if (state.loading || state.unreachable.length === 0)
            return "";
        return qsTr("No response from %1.").arg(state.unreachable.map(one => one.name).join(", "));
    }
    actionText: state.failed || state.loading || state.log.filter.empty ? "" : qsTr("Clear filter")
    onAction: state.log.filter.clear()
}
