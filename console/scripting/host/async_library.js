// SPDX-License-Identifier: GPL-3.0-or-later
// Timers and AbortController.
(function () {
    "use strict";

    const { define, library } = __runtime;
    const { DOMException } = library;
    const MAX_DELAY_MS = 2 ** 31 - 1;

    function startTimer(run, milliseconds, repeats, keepsAlive) {
        const delay = Math.min(Math.max(Math.ceil(Number(milliseconds)) || 0, 0), MAX_DELAY_MS);
        return __native.startTimer(delay, repeats, keepsAlive, run);
    }

    function timerFunction(name, repeats) {
        return function (callback, milliseconds, ...values) {
            if (typeof callback !== "function")
                throw new TypeError(name + ": expected a function");
            return startTimer(() => callback(...values), milliseconds, repeats, true);
        };
    }

    function stopTimer(id) { __native.stopTimer(Number(id) || 0); }

    function abort(signal, reason) {
        if (signal.aborted)
            return;
        signal.aborted = true;
        signal.reason = reason ?? new DOMException("The operation was aborted", "AbortError");
        [signal.onabort, ...signal.listeners].forEach(function (listener) {
            try {
                if (listener)
                    listener.call(signal, { type: "abort", target: signal });
            } catch (error) {
                __host.fail(error);
            }
        });
    }

    class AbortSignal {
        constructor() {
            Object.assign(this, { aborted: false, reason: undefined, onabort: null });
            // A signal with a deadline replaces the default timeout of a fetch.
            define(this, { listeners: new Set(), hasDeadline: false });
        }
        addEventListener(type, listener) {
            if (type === "abort")
                this.listeners.add(listener);
        }
        removeEventListener(type, listener) {
            if (type === "abort")
                this.listeners.delete(listener);
        }
        throwIfAborted() {
            if (this.aborted)
                throw this.reason;
        }
        static abort(reason) {
            const signal = new AbortSignal();
            abort(signal, reason);
            return signal;
        }
        static timeout(milliseconds) {
            const signal = new AbortSignal();
            const reason = new DOMException(`Timed out after ${milliseconds} ms`, "TimeoutError");
            reason.code = "deadline";
            signal.hasDeadline = true;
            startTimer(() => abort(signal, reason), milliseconds, false, false);
            return signal;
        }
        static any(signals) {
            const signal = new AbortSignal();
            for (const source of signals) {
                signal.hasDeadline = signal.hasDeadline || source.hasDeadline;
                if (source.aborted)
                    abort(signal, source.reason);
                source.addEventListener("abort", () => abort(signal, source.reason));
            }
            return signal;
        }
    }

    class AbortController {
        constructor() { this.signal = new AbortSignal(); }
        abort(reason) { abort(this.signal, reason); }
    }

    define(library, {
        AbortSignal, AbortController,
        setTimeout: timerFunction("setTimeout", false),
        setInterval: timerFunction("setInterval", true),
        clearTimeout: stopTimer,
        clearInterval: stopTimer,
        queueMicrotask(callback) { Promise.resolve().then(() => { callback(); }); }
    });
})();
