// SPDX-License-Identifier: GPL-3.0-or-later
// The part of the REPL that runs in the engine: persistent declarations and printed results.
(function (global) {
    "use strict";

    const LINE_WIDTH = 100;
    const MAX_DEPTH = 8;

    function formatEntries(value, format) {
        if (value instanceof Map)
            return Array.from(value).map(function (pair) { return pair.map(format).join(" => "); });
        if (value instanceof Set || Array.isArray(value) || value === global.args)
            return Array.from(value).map(format);
        // The methods of a unit or container would drown its fields.
        const keys = Object.keys(value).filter(function (key) {
            return !(typeof value.refresh === "function" && typeof value[key] === "function");
        });
        return keys.map(function (key) {
            const name = /^[A-Za-z_$][\w$]*$/.test(key) ? key : JSON.stringify(key);
            return name + ": " +
                (__format.isTime(key, value[key]) ? formatTime(value[key]) : format(value[key]));
        });
    }

    function inspect(value, parents) {
        if (typeof value === "string")
            return JSON.stringify(value);
        if (typeof value === "function")
            return "[Function]";
        if (Object(value) !== value || value instanceof Error || value instanceof RegExp)
            return String(value);
        if (value instanceof __runtime.library.URL)
            return value.href;
        if (value instanceof Date)
            return value.toJSON() || "Invalid Date";
        if (value instanceof Promise)
            return "[Promise]";
        if (parents.includes(value))
            return "[Circular]";
        if (parents.length >= MAX_DEPTH)
            return "[Object]";
        const path = parents.concat([value]);
        const entries = formatEntries(value, function (item) { return inspect(item, path); });
        const [open, close] = Array.isArray(value) || value === global.args ? ["[", "]"]
            : [value instanceof Map ? "Map {" : value instanceof Set ? "Set {" : "{", "}"];
        const line = open + entries.join(", ") + close;
        if (line.length + 2 * parents.length <= LINE_WIDTH && !line.includes("\n"))
            return line;
        return open + "\n  " + entries.join(",\n").replace(/\n/g, "\n  ") + "\n" + close;
    }

    /** `typeof` throws only for a let, const or class that is not initialized yet. */
    function isUninitialized(binding) {
        try {
            binding.probe();
            return false;
        } catch (error) {
            return true;
        }
    }

    /** The engine's error for an assignment to a constant has no message. */
    function setterOf(binding) {
        return function (value) {
            try {
                binding.set(value);
            } catch (error) {
                throw error instanceof TypeError
                    ? new TypeError("Assignment to constant " + binding.name) : error;
            }
        };
    }

    let declared = [];

    Object.defineProperty(global, "__repl", { value: Object.freeze({
        /** Runs before an input, in its scope. Exposes its lexical declarations as globals. */
        declare(candidates) {
            candidates.filter(isUninitialized).forEach(function (binding) {
                const previous = Object.getOwnPropertyDescriptor(global, binding.name);
                if (previous && !previous.configurable)
                    throw new SyntaxError(`Identifier ${binding.name} has already been declared`);
                declared.push({ binding, previous });
                Object.defineProperty(global, binding.name, {
                    get: binding.get, set: setterOf(binding), configurable: true, enumerable: true
                });
            });
        },
        global,
        /** For a `var` of a lowered input, which runs inside a function. */
        declareVariable(name) {
            if (!Object.hasOwn(global, name))
                global[name] = undefined;
        },
        /** Runs after an input. Withdraws the declarations that it did not reach. */
        settle() {
            declared.splice(0).forEach(function ({ binding, previous }) {
                if (!isUninitialized(binding))
                    return;
                if (previous)
                    Object.defineProperty(global, binding.name, previous);
                else
                    delete global[binding.name];
            });
        },
        isExpression(text) {
            try {
                return Boolean(new Function("return (" + text + "\n);"));
            } catch (error) {
                return false;
            }
        },
        show(value) {
            if (value === undefined)
                return;
            // An accessor means that the user has declared `_`.
            if (!(Object.getOwnPropertyDescriptor(global, "_") || {}).get)
                global._ = value;
            inspect(value, []).split("\n").forEach(function (line) { __host.print(line); });
        }
    }) });
})(this);
