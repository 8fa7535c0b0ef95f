// SPDX-License-Identifier: GPL-3.0-or-later
// TextEncoder, TextDecoder, base64 and random values.
(function () {
    "use strict";

    const { define, library } = __runtime;
    const DOMException = library.DOMException;

    function toBuffer(data) {
        if (data instanceof ArrayBuffer)
            return data;
        if (ArrayBuffer.isView(data))
            return data.buffer.slice(data.byteOffset, data.byteOffset + data.byteLength);
        throw new TypeError("Expected an ArrayBuffer or a typed array");
    }

    class TextEncoder {
        get encoding() { return "utf-8"; }
        encode(text = "") {
            const whole = String(text).toWellFormed();
            return new Uint8Array(__native.encodeText(whole, false));
        }
    }

    /** The number of bytes at the end that start a character and do not complete it. */
    function incompleteTail(bytes) {
        for (let count = 1; count <= Math.min(3, bytes.length); ++count) {
            const byte = bytes[bytes.length - count];
            if (byte < 0x80 || byte >= 0xc0)
                return count < [0, 0xc0, 0xe0, 0xf0].filter(lead => byte >= lead).length ? count
                    : 0;
        }
        return 0;
    }

    class TextDecoder {
        constructor(label = "utf-8", options = {}) {
            if (!/^\s*utf-?8\s*$/i.test(label))
                throw new RangeError(`Unsupported encoding "${label}"; expected "utf-8"`);
            Object.assign(this, {
                encoding: "utf-8", fatal: Boolean(options.fatal),
                ignoreBOM: Boolean(options.ignoreBOM)
            });
            define(this, { pending: new Uint8Array(0), hasStarted: false });
        }
        decode(data = new ArrayBuffer(0), options = {}) {
            const added = new Uint8Array(toBuffer(data));
            const bytes = new Uint8Array(this.pending.length + added.length);
            bytes.set(this.pending);
            bytes.set(added, this.pending.length);
            const end = bytes.length - (options.stream ? incompleteTail(bytes) : 0);
            const complete = bytes.buffer.slice(0, end);
            const keepsMark = this.ignoreBOM || this.hasStarted;
            this.pending = new Uint8Array(bytes.buffer.slice(end));
            this.hasStarted = Boolean(options.stream) && (this.hasStarted || end > 0);
            if (this.fatal && !__native.isUtf8(complete))
                throw new TypeError("The data is not valid UTF-8");
            const text = __native.decodeText(complete, false);
            return !keepsMark && text[0] === "\ufeff" ? text.slice(1) : text;
        }
    }

    define(library, {
        TextEncoder, TextDecoder,
        __toBuffer: toBuffer,
        atob(text) {
            try {
                return __native.decodeText(toBuffer(Uint8Array.fromBase64(String(text))), true);
            } catch {
                throw new DOMException("The text is not valid base64", "InvalidCharacterError");
            }
        },
        btoa(text) {
            if (/[\u0100-\uffff]/.test(text)) {
                throw new DOMException("btoa takes only Latin-1; for other text, use " +
                    "new TextEncoder().encode(text).toBase64()", "InvalidCharacterError");
            }
            return new Uint8Array(__native.encodeText(String(text), true)).toBase64();
        },
        crypto: Object.freeze({
            getRandomValues(array) {
                if (!ArrayBuffer.isView(array) || array.byteLength > 65536)
                    throw new TypeError(
                        "getRandomValues: expected a typed array of at most 64 KiB");
                new Uint8Array(array.buffer, array.byteOffset, array.byteLength)
                    .set(new Uint8Array(__native.randomBytes(array.byteLength)));
                return array;
            },
            randomUUID() {
                const bytes = new Uint8Array(__native.randomBytes(16));
                bytes[6] = bytes[6] & 0x0f | 0x40;
                bytes[8] = bytes[8] & 0x3f | 0x80;
                return bytes.toHex().replace(/(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
            }
        })
    });
})();
