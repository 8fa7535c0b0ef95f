// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// What the cluster says of the text, a line a remark; each leads to its place.
Rectangle {
    id: panel

    required property UnitDraft draft
    readonly property int count: panel.draft.diagnostics.length
    readonly property string headline: {
        if (panel.draft.checkTrouble !== "")
            return qsTr("Cannot validate: %1").arg(panel.draft.checkTrouble);
        if (panel.count === 0)
            return qsTr("No problems");
        const errors = panel.draft.errorCount;
        const warnings = panel.count - errors;
        const words = (n, one, many) => n === 0 ? [] : [n === 1 ? one : many.arg(n)];
        return words(errors, qsTr("1 error"), qsTr("%1 errors")).concat(
                    words(warnings, qsTr("1 warning"), qsTr("%1 warnings"))).join(", ");
    }

    signal lineWanted(int line)

    function next(): void {
        if (panel.count === 0)
            return;
        list.currentIndex = (list.currentIndex + 1) % panel.count;
        panel.lineWanted(panel.draft.diagnostics[list.currentIndex].line);
    }

    height: 34 + Math.min(5, panel.count) * 28 + (panel.count > 0 ? Theme.xs : 0)
    color: Theme.surface

    Divider {}
    StateMark {
        x: Theme.lg
        y: 12
        tone: {
            if (panel.draft.errorCount > 0)
                return Tone.Bad;
            const warned = panel.count > 0 || panel.draft.checkTrouble !== "";
            return warned ? Tone.Warn : Tone.Good;
        }
    }
    UiText {
        x: Theme.lg + 18
        width: parent.width - x - Theme.lg
        height: 34
        text: panel.headline
        font.weight: Font.Medium
    }
    UiList {
        id: list

        objectName: "remarks"
        y: 34
        width: parent.width
        height: parent.height - y
        currentIndex: -1
        model: panel.draft.diagnostics
        Accessible.name: qsTr("Problems")

        delegate: LinkRow {
            required property var modelData
            required property int index

            x: Theme.md
            width: list.width - Theme.md * 2
            tone: modelData.severity === "Error" ? Tone.Bad : Tone.Warn
            text: modelData.message
            note: modelData.line > 0 ? qsTr("line %1").arg(modelData.line) : ""
            onClicked: {
                list.currentIndex = index;
                panel.lineWanted(modelData.line);
            }
        }
    }
}
