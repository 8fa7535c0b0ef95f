// SPDX-License-Identifier: GPL-3.0-or-later
// Checks the arguments of script calls, so that none is ignored or converted to something else.
// prelude.js declares a signature for each call. The agent checks the types of request fields.
(function (global) {
    "use strict";

    function reject(message) {
        const error = new TypeError(message);
        error.code = "bad_input";
        throw error;
    }

    function describe(value) {
        if (typeof value === "string")
            return "the string " + JSON.stringify(value.slice(0, 40));
        if (typeof value === "function")
            return "a function";
        if (typeof value === "object" && value !== null)
            return Array.isArray(value) ? "a list" : "an object";
        return String(value);
    }

    function isAbsent(value) { return value === undefined || value === null; }
    function isString(value) { return typeof value === "string"; }
    function isObject(value) { return Object.prototype.toString.call(value) === "[object Object]"; }

    // A type is {expected, accepts}. An object type may also have `fields`, a type for each name.
    function type(expected, accepts) { return { expected: expected, accepts: accepts }; }

    const types = {
        any: type("any value", function () { return true; }),
        string: type("a string", isString),
        number: type("a number", Number.isFinite),
        // Command-line arguments are strings, so durations may be too.
        duration: type("a number", function (value) {
            const isConvertible = typeof value === "number" || (isString(value) && value.trim());
            return Boolean(isConvertible) && !isNaN(Number(value));
        }),
        boolean: type("a boolean", function (value) { return typeof value === "boolean"; }),
        flag: type("a boolean", function (value) { return [true, false, 0, 1].includes(value); }),
        scalar: type("a string, number or boolean", function (value) {
            return isString(value) || Number.isFinite(value) || typeof value === "boolean";
        }),
        callback: type("a function", function (value) { return typeof value === "function"; }),
        list: type("a list", Array.isArray),
        strings: type("a list of strings", function (value) {
            return Array.isArray(value) && value.every(isString);
        }),
        object: type("an object", isObject),
        // A condition that is present without a value must not make a write unconditional.
        condition: type("set to a value, or left out", function (value) {
            return !isAbsent(value);
        }),
        optional: function (inner) {
            return Object.assign({}, inner, {
                accepts: function (value) { return isAbsent(value) || inner.accepts(value); }
            });
        },
        either: function (first, second) {
            const union = type(first.expected + " or " + second.expected, function (value) {
                return first.accepts(value) || second.accepts(value);
            });
            return Object.assign(union, { fields: first.fields || second.fields });
        },
        /** An optional object with only these fields. */
        options: function (fields) {
            return Object.assign(types.optional(types.object), { fields: fields });
        }
    };

    /** The fields of a request, from the names that the host lists. */
    function requestFields(names) {
        const fields = {};
        Object.keys(names).forEach(function (name) {
            if (["prevValue", "prevIndex", "prevExist"].includes(name))
                fields[name] = types.condition;
            else
                fields[name] = names[name] ? types.options(requestFields(names[name])) : types.any;
        });
        return fields;
    }

    function checkValue(call, name, expected, value) {
        if (!expected.accepts(value))
            reject(call + ": " + name + " must be " + expected.expected + ", not " +
                describe(value));
        if (!expected.fields || !isObject(value))
            return;
        const known = Object.keys(expected.fields);
        Object.keys(value).forEach(function (field) {
            if (!known.includes(field))
                reject(call + ": unknown field \"" + field + "\" in " + name + "; expected " +
                    (known.join(", ") || "none"));
            checkValue(call, name + "." + field, expected.fields[field], value[field]);
        });
    }

    /** Whether these are the arguments that map() and forEach() pass: item, index and list. */
    function isIteration(given) {
        return given.length === 3 && Number.isInteger(given[1]) && !isAbsent(given[2]) &&
            typeof given[2] === "object" && given[2][given[1]] === given[0];
    }

    /** Wraps the functions of `target` that have a signature: {parameter: type, ...}. */
    function guard(target, prefix, signatures) {
        Object.keys(signatures).forEach(function (name) {
            const unchecked = target[name];
            const parameters = Object.keys(signatures[name]);
            target[name] = function () {
                const all = Array.prototype.slice.call(arguments);
                const given = isIteration(all) ? all.slice(0, 1) : all;
                parameters.forEach(function (parameter, index) {
                    checkValue(prefix + name, parameter, signatures[name][parameter], given[index]);
                });
                if (!given.slice(parameters.length).every(isAbsent))
                    reject(prefix + name + ": too many arguments; expected (" +
                        parameters.join(", ") + ")");
                return unchecked.apply(undefined, given);
            };
        });
        return target;
    }

    /** JSON for the host. Rejects the values that JSON.stringify() would drop or turn into null. */
    function encode(call, request) {
        return JSON.stringify(request || {}, function (field, value) {
            const isLost = typeof value === "function" || typeof value === "symbol" ||
                (typeof value === "number" && !Number.isFinite(value));
            if (isLost)
                reject(call + ": " + field + " cannot be " + describe(value));
            return value;
        });
    }

    const UNIT_SUFFIX =
        /\.(service|socket|target|device|mount|automount|swap|timer|path|slice|scope|snapshot)$/;

    /** As in qdctl, a name without a unit type is a service. */
    function unitName(name) { return UNIT_SUFFIX.test(name) ? name : name + ".service"; }

    global.__checks = {
        types: types, requestFields: requestFields, checkValue: checkValue, guard: guard,
        encode: encode, reject: reject, unitName: unitName
    };
})(this);
