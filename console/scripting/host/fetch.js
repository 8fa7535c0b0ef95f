// SPDX-License-Identifier: GPL-3.0-or-later
// fetch(), Headers, Request and Response. Each hop of a redirect is a request of its own, for which
// script_system.h checks the permission again.
(function () {
    "use strict";

    const { define, library } = __runtime;
    const { AbortSignal, DOMException, TextDecoder, TextEncoder, URL, URLSearchParams } = library;
    const DEFAULT_TIMEOUT_MS = 30000;
    const MAX_REDIRECTS = 20;
    const REDIRECTS = [301, 302, 303, 307, 308];

    function headerName(name) {
        if (!/^[!#$%&'*+.^_`|~\w-]+$/.test(name))
            throw new TypeError(`Invalid header name "${name}"`);
        return String(name).toLowerCase();
    }

    class Headers {
        constructor(init = {}) {
            define(this, { fields: new Map() });
            for (const pair of init[Symbol.iterator] ? init : Object.entries(init))
                this.append(pair[0], pair[1]);
        }
        get(name) { return this.fields.get(headerName(name)) ?? null; }
        has(name) { return this.fields.has(headerName(name)); }
        set(name, value) {
            const text = String(value).replace(/^[\t\n\r ]+|[\t\n\r ]+$/g, "");
            if (/[\0\r\n\u0100-\uffff]/.test(text))
                throw new TypeError(`Invalid value of the header "${name}"`);
            this.fields.set(headerName(name), text);
        }
        append(name, value) {
            this.set(name, this.has(name) ? `${this.get(name)}, ${value}` : value);
        }
        delete(name) { this.fields.delete(headerName(name)); }
        keys() { return Array.from(this.fields.keys()).sort().values(); }
        values() { return Array.from(this.keys(), name => this.get(name)).values(); }
        entries() { return Array.from(this.keys(), name => [name, this.get(name)]).values(); }
        forEach(visit, self) {
            Array.from(this).forEach(pair => visit.call(self, pair[1], pair[0], this));
        }
        [Symbol.iterator]() { return this.entries(); }
    }

    /** The headers and the whole body of a request or response. */
    class Message {
        constructor(headers, body) {
            this.headers = new Headers(headers);
            define(this, { content: null });
            if (body instanceof ArrayBuffer || ArrayBuffer.isView(body)) {
                this.content = library.__toBuffer(body);
            } else if (body !== undefined && body !== null) {
                if (String(body) === "[object Object]")
                    throw new TypeError("The body cannot be an object; use JSON.stringify");
                this.content = new TextEncoder().encode(body).buffer;
                const type = body instanceof URLSearchParams ? "application/x-www-form-urlencoded"
                    : "text/plain";
                if (!this.headers.has("content-type"))
                    this.headers.set("content-type", type + ";charset=UTF-8");
            }
        }
        arrayBuffer() { return Promise.resolve(this.content?.slice(0) ?? new ArrayBuffer(0)); }
        bytes() { return this.arrayBuffer().then(buffer => new Uint8Array(buffer)); }
        text() { return Promise.resolve(new TextDecoder().decode(this.content ?? undefined)); }
        async json() {
            try {
                return JSON.parse(new TextDecoder().decode(this.content ?? undefined));
            } catch {
                throw new SyntaxError("The body is not valid JSON");
            }
        }
    }

    class Request extends Message {
        constructor(input, init = {}) {
            const from = input instanceof Request ? input
                : { url: input, method: "GET", redirect: "follow" };
            super(init.headers ?? from.headers, init.body ?? from.content);
            this.url = new URL(from.url).href;
            this.method = String(init.method ?? from.method).toUpperCase();
            this.redirect = init.redirect ?? from.redirect;
            this.signal = init.signal ?? from.signal ?? new AbortSignal();
            if (this.content && ["GET", "HEAD"].includes(this.method))
                throw new TypeError(`A ${this.method} request cannot have a body`);
            if (!["follow", "manual", "error"].includes(this.redirect))
                throw new TypeError('redirect must be "follow", "manual" or "error"');
        }
        clone() { return new Request(this); }
    }

    class Response extends Message {
        constructor(body, init = {}) {
            super(init.headers, body);
            Object.assign(this, {
                status: init.status ?? 200, statusText: init.statusText ?? "", url: "",
                redirected: false
            });
        }
        get ok() { return this.status >= 200 && this.status < 300; }
        clone() {
            return Object.assign(new Response(this.content), this,
                { headers: new Headers(this.headers) });
        }
    }

    function redirected(request, response) {
        const next = request.clone();
        next.url = new URL(response.headers.get("location"), request.url).href;
        const dropped = new URL(next.url).origin === new URL(request.url).origin ? []
            : ["authorization", "proxy-authorization", "cookie"];
        if (response.status === 303 ? request.method !== "HEAD"
            : response.status < 303 && request.method === "POST") {
            Object.assign(next, { method: "GET", content: null });
            dropped.push("content-type", "content-encoding", "content-language",
                "content-location");
        }
        dropped.forEach(name => next.headers.delete(name));
        return next;
    }

    /** Sends a request and follows its redirects. Returns a function that cancels it. */
    function transfer(first, resolve, reject) {
        let id = 0;
        function send(request, hops) {
            const headers = Array.from(request.headers).flat();
            const body = request.content ?? new ArrayBuffer(0);
            id = __system.request(request.method, request.url, headers, body,
                function (error, ...reply) {
                try {
                    return error ? reject(error)
                        : receive(request, hops, JSON.parse(reply[0]), reply[1]);
                } catch (thrown) {
                    return reject(thrown);
                }
            });
        }
        function receive(request, hops, head, body) {
            // Qt joins the values of Set-Cookie with line feeds.
            head.headers = Object.entries(head.headers ?? {})
                .map(pair => [pair[0], pair[1].replace(/\n/g, ", ")]);
            const response =
                Object.assign(new Response(body, head), { url: request.url, redirected: hops > 0 });
            if (!REDIRECTS.includes(head.status) || !response.headers.has("location") ||
                request.redirect === "manual")
                return resolve(response);
            if (request.redirect === "error" || hops === MAX_REDIRECTS)
                throw new TypeError(hops ? "Too many redirects" : "Unexpected redirect");
            return send(redirected(request, response), hops + 1);
        }
        send(first, 0);
        return () => __system.abort(id);
    }

    function fetch(input, init) {
        // These are made here, so that their stacks have the caller's line.
        const failure = new TypeError();
        const timeout = new DOMException(
            `The fetch timed out after ${DEFAULT_TIMEOUT_MS / 1000} s`, "TimeoutError");
        timeout.code = "deadline";
        return new Promise(function (resolve, reject) {
            const request = new Request(input, init ?? {});
            const signal = request.signal;
            signal.throwIfAborted();
            let timer = 0;
            const onAbort = () => end(reject, signal.reason);
            const cancel = transfer(request, response => end(resolve, response),
                error => end(reject,
                    Object.assign(failure, { message: error.message, code: error.code })));
            function end(settle, value) {
                cancel();
                __native.stopTimer(timer);
                signal.removeEventListener("abort", onAbort);
                settle(value);
            }
            signal.addEventListener("abort", onAbort);
            if (!signal.hasDeadline)
                timer = __native.startTimer(DEFAULT_TIMEOUT_MS, false, false,
                    () => end(reject, timeout));
        });
    }

    define(library, { fetch, Headers, Request, Response });
})();
