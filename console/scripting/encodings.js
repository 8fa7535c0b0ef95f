// SPDX-License-Identifier: GPL-3.0-or-later
// TextEncoder, TextDecoder, base64 and random values.
(function () {
    "use strict";

    const { define, library } = __runtime;
    const DOMException = library.DOMException;
    const LONE_SURROGATE = /[\ud800-\udbff][\udc00-\udfff]|[\ud800-\udfff]/g;

    function toBuffer(data) {
        if (data instanceof ArrayBuffer)
            return data;
        if (ArrayBuffer.isView(data))
            return data.buffer.slice(data.byteOffset, data.byteOffset + data.byteLength);
        throw new TypeError("Expected an ArrayBuffer or a typed array");
    }

    /** A copy, because a buffer from C++ may share its memory. */
    function toBytes(buffer) { return new Uint8Array(buffer.slice(0)); }

    class TextEncoder {
        get encoding() { return "utf-8"; }
        encode(text = "") {
            const whole = String(text).replace(LONE_SURROGATE, pair => pair[1] ? pair : "\ufffd");
            return toBytes(__native.encodeText(whole, false));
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

    function fromBase64(text) {
        const compact = String(text).replace(/[\t\n\f\r ]/g, "");
        const padding = compact.length % 4 ? 0 : /=?=?$/.exec(compact.slice(-2))[0].length;
        const digits = compact.slice(0, compact.length - padding);
        if (digits.length % 4 === 1 || /[^A-Za-z0-9+/]/.test(digits))
            throw new DOMException("The text is not valid base64", "InvalidCharacterError");
        return __native.fromBase64(__native.encodeText(digits, true));
    }

    function toBase64(buffer) { return __native.decodeText(__native.toBase64(buffer), true); }

    function toHex(bytes) {
        return Array.from(bytes, byte => byte.toString(16).padStart(2, "0")).join("");
    }

    define(Uint8Array, { fromBase64(text) { return toBytes(fromBase64(text)); } });
    define(Uint8Array.prototype, {
        toBase64() { return toBase64(toBuffer(this)); },
        toHex() { return toHex(this); }
    });
    define(library, {
        TextEncoder, TextDecoder,
        __toBuffer: toBuffer,
        atob(text) { return __native.decodeText(fromBase64(text), true); },
        btoa(text) {
            if (/[\u0100-\uffff]/.test(text)) {
                throw new DOMException("btoa takes only Latin-1; for other text, use " +
                    "new TextEncoder().encode(text).toBase64()", "InvalidCharacterError");
            }
            return toBase64(__native.encodeText(String(text), true));
        },
        crypto: Object.freeze({
            getRandomValues(array) {
                if (!ArrayBuffer.isView(array) || array.byteLength > 65536)
                    throw new TypeError(
                        "getRandomValues: expected a typed array of at most 64 KiB");
                new Uint8Array(array.buffer, array.byteOffset, array.byteLength)
                    .set(toBytes(__native.randomBytes(array.byteLength)));
                return array;
            },
            randomUUID() {
                const bytes = toBytes(__native.randomBytes(16));
                bytes[6] = bytes[6] & 0x0f | 0x40;
                bytes[8] = bytes[8] & 0x3f | 0x80;
                return toHex(bytes).replace(/(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
            }
        })
    });
})();
