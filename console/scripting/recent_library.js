// SPDX-License-Identifier: GPL-3.0-or-later
// The standard functions since ECMAScript 2018 that standard_library.js does not define, and
// structuredClone().
(function () {
    "use strict";

    const { define, library } = __runtime;

    function findLastIndex(test, self) {
        let index = this.length - 1;
        while (index >= 0 && !test.call(self, this[index], index, this))
            --index;
        return index;
    }

    function groupBy(items, keyOf) {
        const groups = new Map();
        Array.from(items).forEach(function (item, index) {
            const key = keyOf(item, index);
            if (!groups.has(key))
                groups.set(key, []);
            groups.get(key).push(item);
        });
        return groups;
    }

    function* allMatches(text, pattern) {
        for (let match = pattern.exec(text); match; match = pattern.exec(text)) {
            if (match[0] === "")
                pattern.lastIndex += pattern.unicode && text.codePointAt(match.index) > 0xffff ? 2
                    : 1;
            yield match;
        }
    }

    Object.defineProperty(Symbol, "asyncIterator", { value: Symbol.for("Symbol.asyncIterator") });
    Object.defineProperty(Symbol.prototype, "description", {
        get() { return this.toString().slice("Symbol(".length, -1); }, configurable: true
    });

    define(Array.prototype, {
        findLastIndex,
        findLast(test, self) { return this[findLastIndex.call(this, test, self)]; },
        toReversed() { return Array.from(this).reverse(); },
        toSorted(compare) { return Array.from(this).sort(compare); },
        toSpliced(...change) {
            const copy = Array.from(this);
            copy.splice(...change);
            return copy;
        },
        with(index, value) {
            const offset = Math.trunc(index) || 0;
            if (offset >= this.length || offset < -this.length)
                throw new RangeError("with: invalid index " + index);
            return Array.prototype.toSpliced.call(this, offset, 1, value);
        }
    });

    define(String.prototype, {
        trimStart() { return (this + ".").trim().slice(0, -1); },
        trimEnd() { return ("." + this).trim().slice(1); },
        matchAll(pattern) {
            if (pattern instanceof RegExp && !pattern.global)
                throw new TypeError("matchAll must be called with a global RegExp");
            const copy = pattern instanceof RegExp ? new RegExp(pattern.source, pattern.flags)
                : new RegExp(pattern, "g");
            copy.lastIndex = pattern?.lastIndex ?? 0;
            const matches = allMatches(String(this), copy); // the engine fails on it as a tail call
            return matches;
        }
    });

    define(Object, {
        hasOwn(object, key) { return Object.prototype.hasOwnProperty.call(object, key); },
        groupBy(items, keyOf) {
            const groups = groupBy(items, (item, index) => String(keyOf(item, index)));
            return Object.setPrototypeOf(Object.fromEntries(groups), null);
        }
    });
    define(Map, { groupBy });

    define(Set.prototype, {
        union(other) { return new Set([...this, ...other.keys()]); },
        intersection(other) { return new Set([...this].filter(item => other.has(item))); },
        difference(other) { return new Set([...this].filter(item => !other.has(item))); },
        symmetricDifference(other) {
            return this.union(other).difference(this.intersection(other));
        },
        isSubsetOf(other) { return this.difference(other).size === 0; },
        isSupersetOf(other) { return this.union(other).size === this.size; },
        isDisjointFrom(other) { return this.intersection(other).size === 0; }
    });

    class AggregateError extends Error {
        constructor(errors, message) {
            super(message);
            define(this, { name: "AggregateError", errors: Array.from(errors) });
        }
    }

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

    // The engine ignores the reviver.
    const parseJson = JSON.parse;
    function revive(holder, key, reviver) {
        const value = holder[key];
        Object.keys(Object(value) === value ? value : {}).forEach(function (name) {
            const revived = revive(value, name, reviver);
            if (revived === undefined)
                delete value[name];
            else
                value[name] = revived;
        });
        return [reviver.call(holder, key, value)][0];
    }
    define(JSON, {
        parse(text, reviver) {
            const value = parseJson(text);
            return typeof reviver === "function" ? revive({ "": value }, "", reviver) : value;
        }
    });
    // An error has had its stack since its construction.
    define(Error, { captureStackTrace() {} });

    const timeOrigin = Date.now();
    define(library, {
        performance: Object.freeze({ timeOrigin, now: () => Date.now() - timeOrigin }),
        AggregateError, DOMException,
        structuredClone(value) { return clone(value, new Map()); }
    });
})();
