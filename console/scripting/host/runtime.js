// SPDX-License-Identifier: GPL-3.0-or-later
// `__runtime`: what bundles (bundle.h) and the other built-in files call. It starts a top level
// that awaits, and describes errors with the lines of the user's own files.
(function (global) {
    "use strict";

    const DIGITS = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    const FRAME = /^([^@]*)@(.+):(\d+):(\d+)$/;
    const QUICKJS_FRAME = /^ {4}at (?:(.*?) \((.+:\d+:\d+)\)|(.+:\d+:\d+))$/;
    const QUICKJS_NAMES = new Map([["<eval>", "global code"], ["<anonymous>", ""]]);
    const STACK_OWNER = /(?<![\w$.#]|new )(?!super\b)[\w$]+(?:\.[\w$]+)*?(?=\??\.stack(?![\w$]))/g;
    const FROZEN_MESSAGE = /readonly prop|is read-only|not extensible/;
    const MAX_TRACE_FRAMES = 20;
    const REJECTION_GRACE_MS = 1000;

    /** The numbers of one segment of a source map, which are base64 VLQs. */
    function decodeSegment(segment) {
        const numbers = [];
        let value = 0;
        let weight = 1;
        for (const character of segment) {
            const digit = DIGITS.indexOf(character);
            value += (digit & 31) * weight;
            weight *= 32;
            if (digit < 32) {
                numbers.push(value % 2 ? -(value - 1) / 2 : value / 2);
                value = 0;
                weight = 1;
            }
        }
        return numbers;
    }

    /** For each generated line, its segments: {column, place}. */
    function decodeLines(bundle) {
        const json = Uint8Array.fromBase64(bundle.slice(bundle.lastIndexOf(",") + 1));
        const map = JSON.parse(__native.decodeText(json.buffer, false));
        let source = 0;
        let line = 1;
        return map.mappings.split(";").map(function (text) {
            let column = 0;
            return text.split(",").map(decodeSegment).filter(numbers => numbers.length >= 4)
                .map(numbers => ({
                    column: column += numbers[0],
                    place: map.sources[source += numbers[1]] + ":" + (line += numbers[2])
                }));
        });
    }

    const bundles = new Map(); // by file name: a function that returns a line's segments

    /** Returns the file name under which to evaluate a text that ends with a source map. */
    function addSourceMap(text) {
        const name = "quarterdeck-bundle-" + bundles.size;
        let lines;
        bundles.set(name, index => (lines ??= decodeLines(text))[index] ?? []);
        return name;
    }

    /** "FILE:LINE", or undefined in built-in code and in esbuild's helper functions. */
    function locate(file, line, column) {
        const segments = bundles.get(file)?.(line - 1);
        if (!segments)
            return file.startsWith("qrc:") ? undefined : file + ":" + line;
        return (segments.findLast(segment => segment.column < column) ?? segments[0])?.place;
    }

    const sources = new Map(); // by file name: the lines

    function evaluate(code, name) {
        sources.set(name, code.split("\n"));
        return __native.evaluate(code, name);
    }

    /** The call of a top level, or the second frame that an async function has at its head. */
    function isSynthetic(name, innerName, sourceLine = "") {
        return name === "global code" ? sourceLine.includes("__runtime.main(")
            : name === innerName && /\basync\b/.test(sourceLine);
    }

    /** Reads a line of either engine's `error.stack`: [text, name, file, line, column]. */
    function parseFrame(text) {
        const rewrite = (_, name = "", place, placeOfSyntaxError) =>
            `${QUICKJS_NAMES.get(name) ?? name}@${place ?? placeOfSyntaxError}`;
        return FRAME.exec(text.replace(QUICKJS_FRAME, rewrite)) ?? [];
    }

    const mappedFrames = new WeakMap(); // of the errors whose `stack` has been replaced

    /** The frames in the user's files, innermost first: {name, place}. */
    function framesOf(error) {
        if (mappedFrames.has(error))
            return mappedFrames.get(error);
        const frames = [];
        for (const text of String(error.stack).split("\n")) {
            const [, name, file, line, column] = parseFrame(text);
            const place = file && locate(file, line, column);
            if (place && !isSynthetic(name, frames.at(-1)?.name, sources.get(file)?.[line - 1]))
                frames.push({ name: name === "global code" ? "" : name, place });
        }
        return frames;
    }

    /** The engine has no hook for `error.stack`, so a bundle maps it where it is read. */
    function withMappedStacks(text, segmentsOf) {
        const call = "__runtime.withMappedStack";
        return text.split("\n").map(function (line, index) {
            if (!line.includes(".stack"))
                return line;
            let added = 0;
            return line.replace(STACK_OWNER, function (owner, at) {
                const segments = segmentsOf(index);
                // No segment starts within a string.
                const found = segments.findIndex(segment => segment.column === at + added);
                if (found < 0 || at === 0)
                    return owner;
                segments.slice(found + 1).forEach(segment => segment.column += call.length + 2);
                added += call.length + 2;
                return `${call}(${owner})`;
            });
        }).join("\n");
    }

    /** Adds members as the standard does: not enumerable. */
    function define(target, members) {
        for (const [name, value] of Object.entries(members))
            Object.defineProperty(target, name, { value, writable: true, configurable: true });
    }

    const library = {}; // the globals whose names an older script may have used for itself
    let main = null;

    const runtime = Object.freeze({
        library, define, addSourceMap, evaluate,
        start(args) {
            global.args = args;
            for (const name of Object.getOwnPropertyNames(library))
                define(global, { [name]: library[name] });
        },
        /** Makes a script's `var` of a name in `library` start as undefined. */
        yieldNames(text) {
            if (!text.includes("var"))
                return;
            for (const name of Object.getOwnPropertyNames(library)) {
                if (text.includes(name) && __native.syntaxError(`let ${name};${text}`))
                    delete global[name];
            }
        },
        runBundle(text) {
            const name = addSourceMap(text);
            return evaluate(withMappedStacks(text, bundles.get(name)), name);
        },
        withMappedStack(value) {
            if (value instanceof Error && /[@(]quarterdeck-bundle-/.test(value.stack)) {
                const frames = framesOf(value);
                mappedFrames.set(value, frames);
                Reflect.set(value, "stack", frames.map(at => at.name + "@" + at.place).join("\n"));
            }
            return value;
        },
        /** The lines that report an uncaught exception. */
        describe(error, fileName, isOfMain) {
            if (!(error instanceof Error))
                return [(isOfMain ? fileName + ": " : "") + String(error)];
            const frames = framesOf(error);
            const place = frames[0]?.place ??
                (error.sourceURL && locate(error.sourceURL, error.line, 0)) ?? fileName;
            const lines = [place + ": " + error];
            if (error instanceof TypeError && FROZEN_MESSAGE.test(error.message))
                lines.push("    (results of calls are frozen; to change one, copy it with " +
                    "structuredClone)");
            for (const { name, place } of frames.slice(0, frames[1] ? MAX_TRACE_FRAMES : 0))
                lines.push(name ? `    at ${name} (${place})` : "    at " + place);
            if (frames.length > MAX_TRACE_FRAMES)
                lines.push(`    ... ${frames.length - MAX_TRACE_FRAMES} more`);
            return lines;
        },
        /** A handler may still come. Every way to add one reads the promise's constructor. */
        onUnhandledRejection(promise, reason) {
            const timer =
                __native.startTimer(REJECTION_GRACE_MS, false, true, () => __host.fail(reason));
            const constructor = promise.constructor;
            Reflect.defineProperty(promise, "constructor", {
                configurable: true,
                get() {
                    __native.stopTimer(timer);
                    return constructor;
                }
            });
        },
        main(body) {
            const id = __native.beginMain();
            main = body().then(
                () => __native.endMain(id, false), error => __native.endMain(id, true, error));
        },
        /** Calls `work` once the script's top level has run, including what it awaits. */
        afterMain(work) {
            __host.delay(0, function () { return main ? void main.then(work) : work(); });
        }
    });
    Object.defineProperty(global, "__runtime", { value: runtime });
})(this);
