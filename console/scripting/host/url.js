// SPDX-License-Identifier: GPL-3.0-or-later
// URL and URLSearchParams as in https://url.spec.whatwg.org.
(function (global) {
    "use strict";

    const { define, library } = __runtime;
    const encoder = new library.TextEncoder();
    const decoder = new library.TextDecoder("utf-8", { ignoreBOM: true });
    const DEFAULT_PORTS = new Map(
        [["http", "80"], ["https", "443"], ["ws", "80"], ["wss", "443"], ["ftp", "21"],
            ["file", ""]]);
    // What each part percent-encodes.
    const UNSAFE = {
        opaque: /[^ -~]+/g,
        hash: /(?:[^!-~]|["<>`])+/g,
        query: /(?:[^!-~]|["#<>])+/g,
        specialQuery: /(?:[^!-~]|["#<>'])+/g,
        path: /(?:[^!-~]|["#<>?`{}])+/g,
        user: /[^\w!$%&'()*+,.~-]+/g,
        form: /[^\w*.-]+/g
    };

    function encode(text, unsafe) {
        return String(text).replace(
            unsafe, run => encoder.encode(run).toHex().toUpperCase().replace(/../g, "%$&"));
    }

    function decode(text) {
        return text.replace(/(?:%[0-9a-f]{2})+/gi, run => decoder.decode(
            new Uint8Array(run.slice(1).split("%").map(digits => parseInt(digits, 16)))));
    }

    function normalizePath(path) {
        const kept = [];
        const segments = encode(path, UNSAFE.path).split("/").slice(1);
        segments.forEach(function (segment, index) {
            const dots = segment.replace(/%2e/gi, ".");
            if (dots === "..")
                kept.pop();
            if (dots !== "." && dots !== "..")
                kept.push(segment);
            else if (index === segments.length - 1)
                kept.push("");
        });
        return kept.map(segment => "/" + segment).join("");
    }

    /** {username, password, hostname, port}, or null if it is invalid. */
    function parseAuthority(scheme, text) {
        const at = text.lastIndexOf("@");
        const [username, ...password] = text.slice(0, Math.max(at, 0)).split(":");
        const parts = /^(\[[^\]]*\]|[^:]*)(?::(\d*))?$/.exec(text.slice(at + 1));
        if (!parts || Number(parts[2]) > 65535)
            return null;
        const isAddress = parts[1].startsWith("[");
        const isName = DEFAULT_PORTS.has(scheme) && !isAddress;
        const host = isName ? decode(parts[1]) : parts[1];
        if (!isAddress && /[\0- #/:<>?@[\\\]^|]/.test(host))
            return null;
        const hostname = isName || isAddress ? __native.normalizeHost(host)
            : encode(host, UNSAFE.opaque);
        if (!hostname && (text || DEFAULT_PORTS.get(scheme)))
            return null;
        const port = parts[2] ? String(Number(parts[2])) : "";
        return {
            username: encode(username, UNSAFE.user),
            password: encode(password.join(":"), UNSAFE.user),
            hostname, port: port === DEFAULT_PORTS.get(scheme) ? "" : port
        };
    }

    /** The scheme, authority and path of a reference without its query and fragment, or null. */
    function resolve(text, base) {
        const given = /^([a-z][a-z0-9+.-]*):/i.exec(text);
        const scheme = given ? given[1].toLowerCase() : base?.scheme;
        const isSpecial = DEFAULT_PORTS.has(scheme);
        const isRelative = !given || (isSpecial && scheme === base?.scheme);
        let rest = text.slice(given ? given[0].length : 0);
        rest = isSpecial ? rest.replace(/\\/g, "/") : rest;
        if (!scheme || (isRelative && rest && !base.authority && !base.path.startsWith("/")))
            return null;
        if (rest.startsWith("//") || (!isRelative && DEFAULT_PORTS.get(scheme))) {
            const parts =
                (DEFAULT_PORTS.get(scheme) ? /^\/*([^/]*)([^]*)/ : /^\/\/([^/]*)([^]*)/).exec(rest);
            const authority = parseAuthority(scheme, parts[1]);
            return authority &&
                { scheme, authority, path: normalizePath(parts[2] || (isSpecial ? "/" : "")) };
        }
        if (isRelative && !rest)
            return Object.assign({}, base);
        if (isRelative) {
            const directory = rest[0] === "/" ? "" : base.path.replace(/\/[^/]*$/, "") + "/";
            return { scheme, authority: base.authority, path: normalizePath(directory + rest) };
        }
        if (isSpecial)
            return { scheme, authority: parseAuthority(scheme, ""),
                path: normalizePath(rest.replace(/^\/?/, "/")) };
        return { scheme, path: rest[0] === "/" ? normalizePath(rest)
            : encode(rest, UNSAFE.opaque) };
    }

    function encodeQuery(scheme, text) {
        return encode(text, DEFAULT_PORTS.has(scheme) ? UNSAFE.specialQuery : UNSAFE.query);
    }

    /** `query` and `hash` include their first character. */
    function parse(input, base) {
        const text = String(input).replace(/^[\0- ]+|[\0- ]+$|[\t\n\r]/g, "");
        const parts = /^([^?#]*)(\?[^#]*)?(#[^]*)?$/.exec(text);
        const url = resolve(parts[1], base);
        if (!url)
            throw new TypeError("Invalid URL");
        url.query = parts[2] ? encodeQuery(url.scheme, parts[2]) : url.query ?? "";
        url.hash = encode(parts[3] ?? "", UNSAFE.hash);
        return url;
    }

    function parsePairs(query) {
        return query.replace(/^\?/, "").split("&").filter(pair => pair).map(function (pair) {
            const [name, ...value] = pair.replace(/\+/g, " ").split("=");
            return [decode(name), decode(value.join("="))];
        });
    }

    function assignPairs(params, pairs) {
        params.pairs = pairs;
        if (params.owner)
            params.owner.parts.query = pairs.length ? "?" + params : "";
    }

    class URLSearchParams {
        constructor(init = "") {
            const pairs = Object(init) !== init ? parsePairs(String(init))
                : Array.from(init[Symbol.iterator] ? init : Object.entries(init),
                    pair => [String(pair[0]), String(pair[1])]);
            define(this, { pairs, owner: null });
        }
        get size() { return this.pairs.length; }
        getAll(name) {
            return this.pairs.filter(pair => pair[0] === String(name)).map(pair => pair[1]);
        }
        get(name) { return this.getAll(name)[0] ?? null; }
        has(name, value) {
            return this.getAll(name).some(own => value === undefined || own === String(value));
        }
        append(name, value) {
            assignPairs(this, this.pairs.concat([[String(name), String(value)]]));
        }
        delete(name, value) {
            assignPairs(this, this.pairs.filter(
                pair => pair[0] !== String(name) ||
                    (value !== undefined && pair[1] !== String(value))));
        }
        set(name, value) {
            const first = this.pairs.findIndex(pair => pair[0] === String(name));
            const others = this.pairs.filter(pair => pair[0] !== String(name));
            others.splice(first < 0 ? others.length : first, 0, [String(name), String(value)]);
            assignPairs(this, others);
        }
        sort() {
            assignPairs(this, this.pairs.sort((a, b) => a[0] < b[0] ? -1 : Number(a[0] > b[0])));
        }
        forEach(visit, self) {
            this.pairs.forEach(pair => visit.call(self, pair[1], pair[0], this));
        }
        entries() { return this.pairs.map(pair => pair.slice()).values(); }
        keys() { return this.pairs.map(pair => pair[0]).values(); }
        values() { return this.pairs.map(pair => pair[1]).values(); }
        [Symbol.iterator]() { return this.entries(); }
        toString() {
            const field = text => encode(text, UNSAFE.form).replace(/%20/g, "+");
            return this.pairs.map(pair => pair.map(field).join("=")).join("&");
        }
    }

    /** Changes parts of the authority. As in the standard, an invalid value is ignored. */
    function changeAuthority(url, changes) {
        if (!url.parts.authority)
            return;
        const { username, password, hostname, port } =
            Object.assign({}, url.parts.authority, changes);
        const text = `${username}:${password}@${hostname}:${port}`;
        url.parts.authority = parseAuthority(url.parts.scheme, text) ?? url.parts.authority;
    }

    class URL {
        constructor(input, base) {
            const parts = parse(input, base === undefined ? undefined : parse(base));
            const searchParams = new URLSearchParams(parts.query);
            searchParams.owner = this;
            define(this, { parts, searchParams });
        }
        static parse(input, base) {
            try {
                return new URL(input, base);
            } catch (error) {
                return null;
            }
        }
        static canParse(input, base) { return URL.parse(input, base) !== null; }
        get href() {
            const { authority, path, query, hash } = this.parts;
            const user = this.username + (this.password ? ":" + this.password : "");
            const start = authority ? "//" + (user ? user + "@" : "") + this.host
                : path.startsWith("//") ? "/." : "";
            return this.protocol + start + path + query + hash;
        }
        set href(text) {
            this.parts = parse(text);
            this.searchParams.pairs = parsePairs(this.parts.query);
        }
        get origin() {
            return DEFAULT_PORTS.get(this.parts.scheme) ? this.protocol + "//" + this.host : "null";
        }
        get protocol() { return this.parts.scheme + ":"; }
        set protocol(text) {
            const scheme = String(text).split(":")[0].toLowerCase();
            const isAlike = DEFAULT_PORTS.has(scheme) === DEFAULT_PORTS.has(this.parts.scheme);
            if (isAlike && /^[a-z][a-z0-9+.-]*$/.test(scheme))
                this.parts.scheme = scheme;
            changeAuthority(this, {});
        }
        get username() { return this.parts.authority?.username ?? ""; }
        set username(text) { changeAuthority(this, { username: encode(text, UNSAFE.user) }); }
        get password() { return this.parts.authority?.password ?? ""; }
        set password(text) { changeAuthority(this, { password: encode(text, UNSAFE.user) }); }
        get hostname() { return this.parts.authority?.hostname ?? ""; }
        set hostname(text) { changeAuthority(this, { hostname: String(text).replace(/@/g, " ") }); }
        get port() { return this.parts.authority?.port ?? ""; }
        set port(text) { changeAuthority(this, { port: String(text).replace(/@/g, " ") }); }
        get host() { return this.hostname + (this.port ? ":" + this.port : ""); }
        set host(text) {
            const parts = /^([^]*?)(?::(\d+))?$/.exec(text);
            this.hostname = parts[1];
            this.port = parts[2] ?? this.port;
        }
        get pathname() { return this.parts.path; }
        set pathname(text) {
            if (this.parts.authority || this.parts.path.startsWith("/"))
                this.parts.path = normalizePath(String(text).replace(/^\/?/, "/"));
        }
        get search() { return this.parts.query.length > 1 ? this.parts.query : ""; }
        set search(text) {
            this.parts.query = text === "" ? ""
                : encodeQuery(this.parts.scheme, String(text).replace(/^\??/, "?"));
            this.searchParams.pairs = parsePairs(this.parts.query);
        }
        get hash() { return this.parts.hash.length > 1 ? this.parts.hash : ""; }
        set hash(text) {
            this.parts.hash = text === "" ? ""
                : encode(String(text).replace(/^#?/, "#"), UNSAFE.hash);
        }
        toString() { return this.href; }
        toJSON() { return this.href; }
    }

    delete global.URL;
    delete global.URLSearchParams;
    define(library, { URL, URLSearchParams });
})(this);
