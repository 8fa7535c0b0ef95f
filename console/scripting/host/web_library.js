// SPDX-License-Identifier: GPL-3.0-or-later
// DOMException, performance and structuredClone().
(function () {
    "use strict";

    const { define, library } = __runtime;

    class DOMException extends Error {
        constructor(message, name) {
            super(message);
            define(this, { name: name ?? "Error" });
        }
    }

    function clone(value, copies) {
        if (typeof value === "function" || typeof value === "symbol")
            throw new DOMException(`A ${typeof value} cannot be cloned`, "DataCloneError");
        if (Object(value) !== value || copies.has(value))
            return copies.get(value) ?? value;
        if (value instanceof Date || value instanceof RegExp)
            return new value.constructor(value instanceof Date ? value.getTime() : value);
        if (value instanceof DataView)
            return new DataView(value.buffer.slice(0), value.byteOffset, value.byteLength);
        if (value instanceof ArrayBuffer || ArrayBuffer.isView(value))
            return value.slice(0);
        const Type = [Array, Map, Set].find(type => value instanceof type) ?? Object;
        const copy = value instanceof Error ? new Error(value.message) : new Type();
        copies.set(value, copy);
        if (Type === Map)
            value.forEach((item, key) => copy.set(clone(key, copies), clone(item, copies)));
        if (Type === Set)
            value.forEach(item => copy.add(clone(item, copies)));
        Object.keys(value).forEach(function (key) {
            const item = clone(value[key], copies);
            if (key === "__proto__")
                Object.defineProperty(copy, key, { value: item, writable: true, enumerable: true });
            else
                copy[key] = item;
        });
        return copy;
    }

    const timeOrigin = Date.now();
    define(library, {
        performance: Object.freeze({ timeOrigin, now: () => Date.now() - timeOrigin }),
        DOMException,
        structuredClone(value) { return clone(value, new Map()); }
    });
})();
