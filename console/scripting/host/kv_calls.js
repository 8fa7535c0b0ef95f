// SPDX-License-Identifier: GPL-3.0-or-later
// Builds `cluster.kv`, the v3 keys, for prelude.js.
const kvCalls = function (cluster, checks, freeze) {
    "use strict";

    const is = checks.types;

    /** The stream's first line is the revision. Unlike kv.list, it has whole values. */
    function read(key, prefix, options) {
        const request = checks.encode("cluster.kv", Object.assign({ key, prefix }, options));
        return freeze(
            Array.from(__host.readStream("kv.read", request), line => JSON.parse(line)).slice(1));
    }

    const options = is.options({ revision: is.optional(is.number) });
    return Object.freeze(checks.guard({
        get(key, given) { return read(key, false, given)[0]; },
        list(prefix, given) { return read(prefix ?? "", true, given); },
        put(key, value) { cluster.call("kv.put", { key, value: String(value) }); }
    }, "cluster.kv.", {
        get: { key: is.string, options },
        list: { prefix: is.optional(is.string), options },
        put: { key: is.string, value: is.scalar }
    }));
};
