// SPDX-License-Identifier: GPL-3.0-or-later
// Builds `cluster.promises` from the blocking calls; see ScriptBridge::runConcurrently().
(function (global) {
    "use strict";

    let awaitPoll = null; // while a concurrent call runs: hands it the promise of its result

    /** Runs `work` until it has a result; each run gets one response further. */
    function concurrently(work) {
        const failure = new Error(); // made here, so that its stack has the caller's line
        return new Promise(function (resolve, reject) {
            let isFirst = true;
            function fail(error) {
                reject(isFirst ? error : Object.assign(failure, error, { message: error.message }));
            }
            __host.runConcurrently(function () {
                const outer = awaitPoll;
                awaitPoll = promise => resolve(promise.catch(function (error) {
                    throw Object.assign(failure, error, { message: error.message });
                }));
                try {
                    resolve(work());
                } catch (error) {
                    if (error?.code !== "suspended")
                        fail(error);
                } finally {
                    awaitPoll = outer;
                    isFirst = false;
                }
            });
        });
    }

    /** Calls `step` until it returns a value, and returns that. It must be a call's last action. */
    function poll(milliseconds, step) {
        if (awaitPoll) {
            awaitPoll(new Promise(function (resolve, reject) {
                const next = () => __host.delay(milliseconds, function () {
                    concurrently(step).then(value => value ? resolve(value) : next(), reject);
                });
                next();
            }));
            return undefined;
        }
        for (;;) {
            __host.sleep(milliseconds);
            const value = step();
            if (value)
                return value;
        }
    }

    function hasMethods(value) {
        return Object(value) === value &&
            Object.values(value).some(member => typeof member === "function");
    }

    /** The methods of a unit, a container or a unit engine return promises too. */
    function promisedResult(value) {
        if (Array.isArray(value))
            return hasMethods(value[0]) ? value.map(promisedResult) : value;
        return hasMethods(value) && Object.keys(value).join() !== "stop" ? promised(value, false)
            : value;
    }

    function promised(target, isNested) {
        return Object.freeze(
            Object.fromEntries(Object.entries(target).map(function ([name, member]) {
            if (typeof member === "function")
                return [name, (...values) => concurrently(() => promisedResult(member(...values)))];
            return [name, isNested ? promised(member, true) : member];
        })));
    }

    global.__promiseCalls = {
        poll,
        /** Adds `promises`, which is built on first use. */
        addTo(cluster) {
            const calls = Object.assign({}, cluster);
            delete calls.async;
            let promises = null;
            Object.defineProperty(cluster, "promises", {
                get() {
                    promises = promises ?? promised(calls, true);
                    return promises;
                }
            });
        }
    };
})(this);
