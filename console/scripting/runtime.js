// SPDX-License-Identifier: GPL-3.0-or-later
// `__runtime`: what bundles (lowering.h) and the other built-in files call. It starts a top level
// that awaits, and maps the lines of a bundle back to their sources.
(function (global) {
    "use strict";

    const DIGITS = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    const FRAME = /^([^@]*)@.*(quarterdeck-bundle-\d+):-?(\d+)$/;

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

    /** The origin of each generated line. The engine reports no columns, so the first counts. */
    function decodeLines(map) {
        let source = 0;
        let line = 0;
        return map.mappings.split(";").map(function (segments) {
            let origin;
            segments.split(",").map(decodeSegment).forEach(function (numbers) {
                if (numbers.length < 4)
                    return;
                source += numbers[1];
                line += numbers[2];
                origin = origin || { file: map.sources[source], line: line + 1 };
            });
            return origin;
        });
    }

    const bundles = new Map(); // by name: {encoded, lines}

    /** {file, line}, or undefined in a helper function of esbuild. */
    function locate(name, line) {
        const bundle = bundles.get(name);
        if (bundle && !bundle.lines) {
            const json = __native.fromBase64(__native.encodeText(bundle.encoded, true));
            bundle.lines = decodeLines(JSON.parse(__native.decodeText(json, false)));
        }
        // The line in an async function that starts its generator counts as the function's head.
        return bundle?.lines[line - 1] ?? bundle?.lines[line - 2];
    }

    /** An async function runs in an anonymous generator, which gets the function's name here. */
    function mapStack(stack) {
        const frames = [];
        let isInHelper = false;
        stack.split("\n").forEach(function (text) {
            const parts = FRAME.exec(text);
            const origin = parts && locate(parts[2], Number(parts[3]));
            const last = frames[frames.length - 1];
            if (!parts)
                frames.push({ text });
            else if (origin && isInHelper && last?.name === "")
                last.name = parts[1];
            else if (origin)
                frames.push({ name: parts[1], place: origin.file + ":" + origin.line });
            isInHelper = parts ? !origin : isInHelper;
        });
        return frames.map(frame => frame.text ?? frame.name + "@" + frame.place).join("\n");
    }

    // The additions to the globals are inherited, so that a script's own declaration of such a name
    // hides them, even a `var` without a value.
    const library = Object.create(Object.getPrototypeOf(global));
    Object.setPrototypeOf(global, library);

    const adaptBundle = global.__adaptBundle; // bundle_fixes.js
    delete global.__adaptBundle;
    let main = null;

    const runtime = Object.freeze({
        library,
        mapStack,
        /** Adds members as the standard does: not enumerable. */
        define(target, members) {
            Object.keys(members).forEach(function (name) {
                Object.defineProperty(target, name,
                    { value: members[name], writable: true, configurable: true });
            });
        },
        /** Returns the code to evaluate, and the file name for it. */
        addBundle(text) {
            const name = "quarterdeck-bundle-" + bundles.size;
            bundles.set(name, { encoded: text.slice(text.lastIndexOf(",") + 1) });
            return { name, code: adaptBundle(text) };
        },
        withMappedStack(value) {
            const isError = value instanceof Error && typeof value.stack === "string";
            return isError ? { stack: mapStack(value.stack) } : value;
        },
        main(body) {
            const id = __native.beginMain();
            main = body().then(
                function (value) { __native.endMain(id, false, value); },
                function (error) { __native.endMain(id, true, error); });
        },
        /** Calls `work` once the script's top level has run, including what it awaits. */
        afterMain(work) {
            __host.delay(0, function () { return main ? void main.then(work) : work(); });
        }
    });
    Object.defineProperty(global, "__runtime", { value: runtime });
    runtime.define(library, { globalThis: global });
})(this);
