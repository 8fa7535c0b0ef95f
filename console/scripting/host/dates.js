// SPDX-License-Identifier: GPL-3.0-or-later
// Lets Date read the forms of logs, databases and systemd that node reads and the engine does not,
// such as "2024-03-10 12:00:00 UTC". A text that the engine reads keeps its meaning.
(function (global) {
    "use strict";

    const { define } = __runtime;
    const parseNatively = Date.parse;
    const MAX_LENGTH = 100;
    const ISO_DATE = /^\d{4}-\d\d-\d\d(?:$|T)/;
    const YEAR_FIRST =
        /^(?:[a-z]{3,9},?\s+)?(\d{4})[-./](0?[1-9]|1[0-2])[-./](0?[1-9]|[12]\d|3[01])(?:,?\s+|$)/i;
    const FRACTION = /(?<=\d:\d\d:\d\d)\.(\d+)/;

    /** Rewrites the text as "2024/03/10 12:00:00 UTC", which the engine reads. */
    function parseRewritten(text) {
        const milliseconds = Number((FRACTION.exec(text)?.[1] ?? "").padEnd(3, "0").slice(0, 3));
        const rewritten = text.replace(FRACTION, "")
            .replace(YEAR_FIRST, "$1/$2/$3 ")
            .replace(/(?<=\d)\s*Z$/i, " UTC")
            .replace(/ \+0000 UTC$/, " UTC"); // as Go prints it
        return parseNatively(rewritten) + milliseconds;
    }

    function parse(value) {
        const text = `${value}`;
        const time = parseNatively(text);
        const isFinal = !isNaN(time) || text.length > MAX_LENGTH || ISO_DATE.test(text);
        return isFinal ? time : parseRewritten(text.trim());
    }

    function LenientDate(...values) {
        if (!new.target)
            return Date();
        if (values.length === 1 && typeof values[0] === "string")
            values[0] = parse(values[0]);
        return Reflect.construct(Date, values, new.target === LenientDate ? Date : new.target);
    }

    define(Date, { parse(value) { return parse(value); } });
    Object.defineProperties(LenientDate, Object.getOwnPropertyDescriptors(Date));
    define(Date.prototype, { constructor: LenientDate });
    define(global, { Date: LenientDate });
})(this);
