// SPDX-License-Identifier: GPL-3.0-or-later
// What JavaScriptCore has and QuickJS lacks. Each function either works alike or throws.
(function (global) {
    "use strict";

    const { define } = __runtime;
    const DIGITS = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

    function unsupported(what) {
        const message = `${what} is not available in this system's script engine, QuickJS`;
        return Object.assign(new TypeError(message), { code: "unsupported" });
    }

    function refuse(target, owner, names) {
        for (const name of names.split(" "))
            define(target, { [name]: function () { throw unsupported(`${owner}.${name}`); } });
    }

    // The engine has these, but ignores the locale and all options.
    refuse(String.prototype, "String", "localeCompare toLocaleLowerCase toLocaleUpperCase");
    refuse(Date.prototype, "Date", "toLocaleString toLocaleDateString toLocaleTimeString");
    refuse(Number.prototype, "Number", "toLocaleString");
    refuse(BigInt.prototype, "BigInt", "toLocaleString");

    // For these, its own error would be only "not a function".
    define(global, { Intl: {} });
    refuse(global.Intl, "Intl", "Collator DateTimeFormat DisplayNames DurationFormat ListFormat " +
        "Locale NumberFormat PluralRules RelativeTimeFormat Segmenter getCanonicalLocales " +
        "supportedValuesOf");
    refuse(Object.getPrototypeOf(Object.getPrototypeOf([].keys())), "Iterator",
        "drop every filter find flatMap forEach map reduce some take toArray");
    refuse(ArrayBuffer.prototype, "ArrayBuffer", "resize transfer transferToFixedLength");
    refuse(Uint8Array.prototype, "Uint8Array", "setFromBase64 setFromHex");
    refuse(Uint8Array, "Uint8Array", "fromHex");
    refuse(Array, "Array", "fromAsync");
    refuse(JSON, "JSON", "isRawJSON rawJSON");
    refuse(Math, "Math", "f16round sumPrecise");
    refuse(Promise, "Promise", "try");
    refuse(RegExp, "RegExp", "escape");

    function keysOf(set) {
        if (!(set instanceof Set || set instanceof Map))
            throw unsupported("A set operation with anything but a Set or a Map");
        return new Set(set.keys());
    }

    const without = (a, b) => [...a].filter(key => !b.has(key));
    const common = (a, b) => a.size > b.size ? common(b, a) : [...a].filter(key => b.has(key));
    const setOperations = {
        union: (a, b) => new Set([...a, ...b]),
        intersection: (a, b) => new Set(common(a, b)),
        difference: (a, b) => new Set(without(a, b)),
        symmetricDifference: (a, b) => new Set([...without(a, b), ...without(b, a)]),
        isSubsetOf: (a, b) => without(a, b).length === 0,
        isSupersetOf: (a, b) => without(b, a).length === 0,
        isDisjointFrom: (a, b) => common(a, b).length === 0
    };
    for (const [name, operation] of Object.entries(setOperations))
        define(Set.prototype, { [name](other) { return operation(this, keysOf(other)); } });

    define(Uint8Array, {
        fromBase64(text, options) {
            if (options !== undefined)
                throw unsupported("Uint8Array.fromBase64 with options");
            const padded = text.replace(/[\t\n\f\r ]/g, "");
            const digits = padded.length % 4 === 0 ? padded.replace(/==?$/, "") : padded;
            if (digits.length % 4 === 1 || /[^A-Za-z0-9+/]/.test(digits))
                throw new SyntaxError("Invalid base64");
            return new Uint8Array(digits.length * 3 >> 2).map(function (_, index) {
                const at = Math.floor(index * 4 / 3);
                const bits = DIGITS.indexOf(digits[at]) << 6 | DIGITS.indexOf(digits[at + 1]);
                return bits >> (4 - index % 3 * 2);
            });
        }
    });

    define(Uint8Array.prototype, {
        toBase64(options) {
            if (options !== undefined)
                throw unsupported("Uint8Array.toBase64 with options");
            let text = "";
            for (let at = 0; at < this.length; at += 3) {
                const bits = this[at] << 16 | this[at + 1] << 8 | this[at + 2];
                text += DIGITS[bits >> 18] + DIGITS[bits >> 12 & 63] + DIGITS[bits >> 6 & 63] +
                    DIGITS[bits & 63];
            }
            return text.slice(0, Math.ceil(this.length * 4 / 3)).padEnd(text.length, "=");
        },
        toHex() {
            return this.reduce((text, byte) => text + byte.toString(16).padStart(2, "0"), "");
        }
    });

    // Other engines reject these. This one reads European time zones, and a day 32 as a year.
    const EUROPEAN_ZONE = /\b[CEW]ES?T\b/i;
    const INVALID_DAY =
        /(?<![\d.])\d{4}[-./]((\d\d?[-./])?(00?|3[2-9]|[4-9]\d)\b|(1[3-9]|[23]\d)[-./])/;
    const parseDate = Date.parse;
    define(Date, {
        parse: text => EUROPEAN_ZONE.test(text) || INVALID_DAY.test(text) ? NaN : parseDate(text)
    });
})(this);
