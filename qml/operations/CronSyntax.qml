// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick

// Converts a crontab schedule to a calendar event of systemd, which every agent reads.
QtObject {
    id: cron

    readonly property var days: ["Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"]
    readonly property var months: "? jan feb mar apr may jun jul aug sep oct nov dec".split(" ")
    readonly property var macros: ({
        "@hourly": "hourly", "@daily": "daily", "@midnight": "daily", "@weekly": "Sun 00:00",
        "@monthly": "monthly", "@yearly": "yearly", "@annually": "yearly"})

    // The values of one term, such as "1-5" or "*/10". [NaN] if it is invalid.
    function valuesOf(term: string, min: int, max: int, names: var): var {
        const match = /^(?:\*|(\w+)(?:-(\w+))?)(?:\/([1-9]\d?))?$/.exec(term.toLowerCase());
        if (!match)
            return [NaN];
        const number = word => /^\d+$/.test(word)
                     ? Number(word) : names.findIndex(name => name.toLowerCase() === word);
        const first = match[1] ? number(match[1]) : min;
        const last = match[2] ? number(match[2]) : match[1] && !match[3] ? first : max;
        const values = [];
        for (let at = first; at >= min && at <= last && last <= max; at += Number(match[3] || 1))
            values.push(at);
        return values.length > 0 ? values : [NaN];
    }
    function listOf(field: string, min: int, max: int, names: var): string {
        const values = field.split(",").reduce(
            (all, term) => all.concat(cron.valuesOf(term, min, max, names)), []);
        const texts = values.map(value => max === 7 ? cron.days[value % 7] ?? "NaN"
                                                    : String(value).padStart(2, "0"));
        return field === "*" ? "*" : texts.filter((text, at) => texts.indexOf(text) === at).join();
    }
    // Other syntax is returned as it is. Undefined if the fields are invalid, or restrict both the
    // day and the weekday: cron then runs on either, which no calendar event can express.
    function toCalendar(text: string): var {
        const fields = text.split(/\s+/);
        if (fields.length !== 5 || text.length > 256)
            return text.startsWith("@") ? cron.macros[text] : text;
        const ranges = [[0, 59, []], [0, 23, []], [1, 31, []], [1, 12, cron.months],
                        [0, 7, cron.days]];
        const [minute, hour, day, month, weekday] = fields.map(
            (field, at) => cron.listOf(field, ranges[at][0], ranges[at][1], ranges[at][2]));
        const event = `${weekday} *-${month}-${day} ${hour}:${minute}`.replace(/^\* /, "");
        const isEither = fields[2][0] !== "*" && fields[4][0] !== "*";
        return isEither || event.includes("NaN") ? undefined : event.replace("*-*-* ", "");
    }
}
