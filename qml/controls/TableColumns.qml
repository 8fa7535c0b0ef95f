// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// The widths of a DataTable's columns. Spare width goes first to the flexible columns, then to the
// others whose text is elided. No column grows far beyond its text.
QtObject {
    id: layout

    required property var columns
    required property real available
    required property string settingsKey
    // By idOf(): the widths that the user chose, and the widest texts seen so far.
    property var chosen: ({})
    property var measured: ({})
    readonly property int minWidth: 48
    readonly property int minFlexibleWidth: 120
    readonly property int maxAutomaticWidth: 720
    readonly property FontMetrics titleFont: FontMetrics {
        font.family: Theme.fontFamily
        font.pixelSize: Theme.small
        font.weight: Font.Medium
    }
    readonly property var widths: {
        const columns = layout.columns;
        const titles = columns.map(one => layout.titleFont.advanceWidth(one.title) + Theme.lg + 2);
        const chosen = columns.map(one => layout.chosen[layout.idOf(one)]);
        const widths = columns.map((one, i) => Math.min(
            chosen[i] ?? Infinity, Math.max(one.width || layout.minFlexibleWidth, titles[i])));
        const content = i => Math.min(layout.measured[layout.idOf(columns[i])] ?? 0,
                                      layout.maxAutomaticWidth);
        const grow = target => layout.grow(widths, widths.map((_, i) => chosen[i] ?? target(i)));
        grow(i => 0);
        grow(i => titles[i] + 14); // the sort arrow
        grow(i => columns[i].width === 0 ? Math.min(content(i), 280) : 0);
        grow(i => content(i));
        grow(i => columns[i].width === 0 ? 180 : 0);
        grow(i => widths[i] + Theme.xxl);
        grow(i => i === columns.length - 1 && columns[i].kind !== "number" ? layout.available : 0);
        return widths.map(Math.floor);
    }

    // A column whose number is reused for other contents has an `id`.
    function idOf(column: var): string {
        return (column.id ?? column.column) + "-" + column.kind
                + (column.width === 0 ? "-flexible" : "");
    }
    // Moves each width towards its target, in equal shares of the spare width.
    function grow(widths: var, targets: var): void {
        let spare = layout.available - widths.reduce((sum, width) => sum + width, 0);
        const growing = widths.map((_, i) => i).filter(i => targets[i] > widths[i]);
        growing.sort((a, b) => (targets[a] - widths[a]) - (targets[b] - widths[b]));
        growing.forEach((i, done) => {
            const share = Math.min(targets[i] - widths[i], spare / (growing.length - done));
            widths[i] += Math.max(0, share);
            spare -= Math.max(0, share);
        });
    }
    // Widths only grow, so that columns do not move while rows change.
    function addMeasurement(contentWidths: var): void {
        const measured = Object.assign({}, layout.measured);
        layout.columns.forEach((one, i) => {
            const id = layout.idOf(one);
            measured[id] = Math.max(measured[id] ?? 0, contentWidths[i] ?? 0);
        });
        if (JSON.stringify(measured) !== JSON.stringify(layout.measured))
            layout.measured = measured;
    }
    // The columns to the left keep their widths, so that the edge follows the pointer.
    function resize(index: int, width: real): void {
        const chosen = Object.assign({}, layout.chosen);
        for (let i = 0; i < index; ++i)
            chosen[layout.idOf(layout.columns[i])] = layout.widths[i];
        chosen[layout.idOf(layout.columns[index])] = Math.max(layout.minWidth, Math.round(width));
        layout.chosen = chosen;
    }
    function reset(): void {
        layout.chosen = {};
        layout.save();
    }
    function save(): void {
        const entries = Object.keys(layout.chosen).map(id => id + "=" + layout.chosen[id]);
        Preferences.setValue(layout.settingsKey, entries.join(" "));
    }
    function load(): void {
        const chosen = {};
        for (const entry of Preferences.value(layout.settingsKey, "").split(" ")) {
            const parts = entry.split("=");
            if (Number(parts[1]) >= layout.minWidth)
                chosen[parts[0]] = Number(parts[1]);
        }
        layout.chosen = chosen;
    }

    onSettingsKeyChanged: layout.load()
    Component.onCompleted: layout.load()
}
