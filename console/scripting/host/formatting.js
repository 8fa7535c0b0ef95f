// SPDX-License-Identifier: GPL-3.0-or-later
// Turns values into text for print(), table() and the REPL.
(function (global) {
    "use strict";

    // The fields of type Time in quarterdeck.d.ts.
    const TIME_FIELDS = new Set(("at created deadline end ended expiration expires expiry " +
        "finished lastCheck lastSeen lastTrigger next nextCheck nextElapse published since " +
        "startEnded started time updated").split(" "));
    const MIN_TIME_MS = 1e11; // 1973; a smaller number in such a field is a count or a duration

    function formatTime(time) {
        if (time === null || time === undefined)
            return "-";
        const date = new Date(time);
        if (isNaN(date))
            throw new RangeError("formatTime: invalid time " + String(time));
        return date.toISOString().replace(/\.\d+Z$/, "Z");
    }

    function isTime(field, value) {
        return TIME_FIELDS.has(field) && typeof value === "number" && value >= MIN_TIME_MS &&
            !isNaN(new Date(value));
    }

    function toJsonValue(field, value) {
        if (typeof value === "bigint")
            return String(value);
        if (value instanceof Set)
            return Array.from(value);
        if (!(value instanceof Map))
            return value;
        const pairs = Array.from(value);
        const hasNames = pairs.every(function (pair) { return typeof pair[0] === "string"; });
        return hasNames ? Object.fromEntries(pairs) : pairs;
    }

    function show(value) {
        if (typeof value !== "object" || value === null || value instanceof Error)
            return String(value);
        const text = JSON.stringify(toJsonValue("", value), toJsonValue);
        return text === undefined ? String(value) : text;
    }

    function showCell(field, value) {
        if (value === undefined || value === null || value === "")
            return "-";
        return value instanceof Date || isTime(field, value) ? formatTime(value) : show(value);
    }

    global.print = function (...values) { __host.print(values.map(show).join(" ")); };
    global.formatTime = formatTime;

    global.table = function (rows, columns) {
        if (!Array.isArray(rows))
            throw new TypeError("table(rows, columns): rows must be an array");
        const names = columns || Object.keys(rows[0] || {}).filter(function (name) {
            return typeof rows[0][name] !== "function";
        });
        const cells = [names.map(function (name) { return String(name).toUpperCase(); })];
        rows.forEach(function (row) {
            cells.push(names.map(function (name) { return showCell(name, row[name]); }));
        });
        const widths = names.map(function (_, column) {
            return cells.reduce(function (width, line) {
                return Math.max(width, line[column].length);
            }, 0);
        });
        cells.forEach(function (line) {
            global.print(line.map(function (cell, column) {
                return column === names.length - 1 ? cell : cell.padEnd(widths[column]);
            }).join("  "));
        });
    };

    Object.defineProperty(global, "__format", { value: Object.freeze({ show, isTime }) });
})(this);
