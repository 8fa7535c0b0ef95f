// SPDX-License-Identifier: GPL-3.0-or-later
// `env` and `files`, on top of script_system.h.
(function (global) {
    "use strict";

    const { define, library } = __runtime;
    const { TextDecoder, TextEncoder } = library;
    const checks = global.__checks;
    const is = checks.types;
    const NO_BYTES = new ArrayBuffer(0);

    function encode(text) { return new TextEncoder().encode(text).buffer; }

    const files = {
        readText(path) { return new TextDecoder().decode(__system.readFile(path)); },
        readBytes(path) { return new Uint8Array(__system.readFile(path)); },
        writeText(path, text) { __system.changeFile("write", path, encode(text)); },
        writeBytes(path, bytes) { __system.changeFile("write", path, library.__toBuffer(bytes)); },
        appendText(path, text) { __system.changeFile("append", path, encode(text)); },
        list(path) { return JSON.parse(__system.inspect(path, true)); },
        stat(path) { return JSON.parse(__system.inspect(path, false)); },
        exists(path) {
            try {
                return Boolean(__system.inspect(path, false));
            } catch (error) {
                if (error.code !== "not_found")
                    throw error;
                return false;
            }
        },
        makeDirectory(path) { __system.changeFile("makeDirectory", path, NO_BYTES); },
        remove(path) { __system.changeFile("remove", path, NO_BYTES); }
    };

    const path = { path: is.string };
    const text = { path: is.string, text: is.string };
    define(library, {
        env: Object.freeze(checks.guard(
            { get(name) { return __system.variable(name)[0]; } },
            "env.", { get: { name: is.string } })),
        files: Object.freeze(checks.guard(files, "files.", {
            readText: path, readBytes: path, list: path, stat: path, exists: path, remove: path,
            makeDirectory: path, writeText: text, appendText: text,
            writeBytes: { path: is.string, bytes: is.any }
        }))
    });
})(this);
