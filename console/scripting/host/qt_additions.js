// SPDX-License-Identifier: GPL-3.0-or-later
// What Qt's engine, which ran the scripts of earlier releases, adds to the language.
(function () {
    "use strict";

    const { define, framesOf } = __runtime;
    const MARKER = /%L?(\d\d?)/g;

    define(String.prototype, {
        /** Replaces the lowest of the markers %1 to %99. */
        arg(value) {
            const lowest = Math.min(...Array.from(this.matchAll(MARKER), match => match[1]));
            return this.replace(MARKER, (marker, n) => Number(n) === lowest ? value : marker);
        }
    });

    define(ArrayBuffer.prototype, { toString() { return __native.decodeText(this, false); } });
    define(Atomics, { wake: Atomics.notify });
    for (const name of [8, 16, 32].flatMap(bits => ["getUint" + bits, "setUint" + bits]))
        define(DataView.prototype, { [name.replace("int", "Int")]: DataView.prototype[name] });

    const parts = {
        fileName: place => place?.replace(/:\d+$/, ""),
        lineNumber: place => place && Number(place.split(":").pop())
    };
    for (const [name, partOf] of Object.entries(parts)) {
        Object.defineProperty(Error.prototype, name, {
            configurable: true,
            get() { return partOf(framesOf(this)[0]?.place); },
            set(value) {
                Object.defineProperty(this, name,
                    { value, writable: true, configurable: true, enumerable: true });
            }
        });
    }
})();
