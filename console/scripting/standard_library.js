// SPDX-License-Identifier: GPL-3.0-or-later
// Standard functions that the engine lacks, and a stable sort.
(function () {
    "use strict";

    function define(target, methods) {
        Object.keys(methods).forEach(function (name) {
            Object.defineProperty(target, name,
                { value: methods[name], writable: true, configurable: true, enumerable: false });
        });
    }

    function receiver(value, name) {
        if (value === undefined || value === null)
            throw new TypeError(name + " called on null or undefined");
        return Object(value);
    }

    function requireFunction(value, name) {
        if (typeof value !== "function")
            throw new TypeError(name + ": the argument must be a function");
    }

    function toInteger(value) { return Math.trunc(Number(value)) || 0; }

    function elementAt(list, index) {
        const offset = toInteger(index);
        const position = offset < 0 ? list.length + offset : offset;
        return position >= 0 && position < list.length ? list[position] : undefined;
    }

    function flatten(result, list, depth) {
        Array.prototype.forEach.call(list, function (item) {
            if (depth > 0 && Array.isArray(item))
                flatten(result, item, depth - 1);
            else
                result.push(item);
        });
        return result;
    }

    function compareAsStrings(a, b) {
        const left = `${a}`;
        const right = `${b}`;
        return left < right ? -1 : Number(left > right);
    }

    function mergeSort(items, compare) {
        const count = items.length;
        let from = items;
        let to = items.slice();
        for (let width = 1; width < count; width *= 2) {
            for (let start = 0; start < count; start += 2 * width) {
                const middle = Math.min(start + width, count);
                const end = Math.min(middle + width, count);
                let left = start;
                let right = middle;
                for (let next = start; next < end; ++next) {
                    const takesRight = right < end &&
                        (left === middle || compare(from[right], from[left]) < 0);
                    to[next] = takesRight ? from[right++] : from[left++];
                }
            }
            [from, to] = [to, from];
        }
        return from;
    }

    const nativeSort = Array.prototype.sort;

    /** The engine's sort reorders frozen arrays, and scripts rely on that for API results. */
    function reorderFrozen(list, sorted) {
        const ranks = new Map();
        sorted.forEach(function (item, rank) { ranks.set(item, rank); });
        return nativeSort.call(list, function (a, b) { return ranks.get(a) - ranks.get(b); });
    }

    define(Array.prototype, {
        at(index) { return elementAt(receiver(this, "at"), index); },
        flat(depth) {
            return flatten([], receiver(this, "flat"), depth === undefined ? 1 : toInteger(depth));
        },
        flatMap(callback, thisArgument) {
            requireFunction(callback, "flatMap");
            const list = receiver(this, "flatMap");
            return flatten([], Array.prototype.map.call(list, callback, thisArgument), 1);
        },
        sort(compare) {
            if (compare !== undefined)
                requireFunction(compare, "sort");
            const list = receiver(this, "sort");
            const present = flatten([], list, 0);
            const defined = present.filter(function (item) { return item !== undefined; });
            const sorted = mergeSort(defined, compare || compareAsStrings);
            if (Object.isFrozen(list))
                return reorderFrozen(list, sorted);
            // Undefined elements follow the others, and holes come last.
            for (let index = 0; index < list.length; ++index) {
                if (index < present.length)
                    list[index] = sorted[index];
                else
                    delete list[index];
            }
            return list;
        }
    });

    define(String.prototype, {
        at(index) { return elementAt(String(receiver(this, "at")), index); },
        replaceAll(pattern, replacement) {
            const text = String(receiver(this, "replaceAll"));
            if (!(pattern instanceof RegExp)) {
                const literal = String(pattern).replace(/[\\^$.*+?()[\]{}|]/g, "\\$&");
                return text.replace(new RegExp(literal, "g"), replacement);
            }
            if (!pattern.global)
                throw new TypeError("replaceAll must be called with a global RegExp");
            return text.replace(pattern, replacement);
        }
    });

    define(Object, {
        fromEntries(entries) {
            const result = {};
            for (const entry of receiver(entries, "fromEntries")) {
                if (Object(entry) !== entry)
                    throw new TypeError("fromEntries: " + String(entry) + " is not an entry");
                Object.defineProperty(result, entry[0],
                    { value: entry[1], writable: true, configurable: true, enumerable: true });
            }
            return result;
        }
    });
})();
