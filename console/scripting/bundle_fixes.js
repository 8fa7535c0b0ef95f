// SPDX-License-Identifier: GPL-3.0-or-later
// Adapts esbuild's output to three faults of the engine, without moving a line:
// - In strict mode, a tail call drops the caller's frame, fails on a generator function, and skips
//   the assignment in `return x = f()`. So a returned expression with a call becomes `[(...)][0]`.
// - An arrow function in a subclass's constructor cannot use `this`, so that becomes a variable.
// - `error.stack` cannot be replaced, so it is mapped to the sources where it is read.
// That output has no template literals, and ends each statement with a semicolon.
this.__adaptBundle = function (code) {
    "use strict";

    const TOKEN =
        /"(?:[^"\\]|\\[^])*"|'(?:[^'\\]|\\[^])*'|\/\/.*|\/\*[^]*?\*\/|[\w$.]+|=>|\+\+|--|\S/g;
    const REGEXP_REST = /(?:\[(?:[^\]\\\n]|\\.)*\]|[^/\\\n]|\\.)+\/|/g;
    const VALUE_END =
        /^(?!(?:case|do|else|in|of|return|throw|typeof|void|yield)$)(?:[\w$.)\]}"']|\+\+|--)/;
    const STACK_READ = /^((?:[A-Za-z_$][\w$]*\.)+?)stack(?![\w$])/;
    const BLOCK_HEAD = /^(?:if|for|while|switch|catch)$/;
    const THIS = /^(?:\.\.\.)?this(?![\w$])/;

    const pieces = [];
    const open = []; // the returned expressions that have not ended, innermost last
    let depth = 0;
    let previous = ";";
    let end = 0;

    function endsAt(expression, token) {
        if (expression.depth !== depth)
            return false;
        if (token === "?" || token === ":")
            expression.conditions += token === "?" ? 1 : -1;
        return ")]};".includes(token) || expression.conditions < 0 ||
            (token === "," && expression.isArrow);
    }

    function closeExpressions(token) {
        while (open.length > 0 && endsAt(open[open.length - 1], token)) {
            const expression = open.pop();
            if (expression.hasCall) {
                pieces[expression.start] = "[(" + pieces[expression.start];
                pieces.push(")][0]");
            }
        }
    }

    function noteBracket(token) {
        // Any parenthesis counts as a call, for the expressions that it is directly in.
        for (let i = open.length - 1; token === "(" && open[i]?.depth === depth; --i)
            open[i].hasCall = true;
        depth += "([{".includes(token) ? 1 : ")]}".includes(token) ? -1 : 0;
    }

    // Each open bracket: {head: the token before it, start}. The body of a function other than an
    // arrow also has `uses`, the pieces with `this`.
    const brackets = [];
    let closed = null;

    function noteThis(token) {
        const body = () => brackets.findLast(bracket => bracket.uses);
        if ("([{".includes(token)) {
            const isBody = token === "{" && previous === ")" && !BLOCK_HEAD.test(closed.head);
            brackets.push({ head: previous, start: pieces.length - 1, uses: isBody && [] });
        } else if (")]}".includes(token)) {
            closed = brackets.pop() ?? {};
            if (token === ")" && closed.head === "super" && body()) {
                body().isDerived = true;
                const callee = closed.start - 2;
                pieces[callee] = pieces[callee].replace(/super$/, "(__this = super");
                pieces.push(")");
            } else if (closed.isDerived) {
                pieces[closed.start] += " var __this;";
                closed.uses.forEach(i => { pieces[i] = pieces[i].replace("this", "__this"); });
            }
        } else if (THIS.test(token)) {
            body()?.uses.push(pieces.length - 1);
        }
    }

    for (let match = TOKEN.exec(code); match; match = TOKEN.exec(code)) {
        let token = match[0];
        if (/^\/[/*]/.test(token))
            continue;
        const space = code.slice(end, match.index);
        const isRegExp = token === "/" && (!VALUE_END.test(previous) || space.includes("\n"));
        if (isRegExp) {
            REGEXP_REST.lastIndex = TOKEN.lastIndex;
            token += REGEXP_REST.exec(code)[0];
            TOKEN.lastIndex = match.index + token.length;
        }
        closeExpressions(token);
        pieces.push(space);
        const isArrow = previous === "=>" && token !== "{";
        if (isArrow || (previous === "return" && space.startsWith(" ")))
            open.push({ start: pieces.length, depth, isArrow, conditions: 0, hasCall: false });
        noteBracket(token);
        pieces.push(previous === "new" ? token : token.replace(
            STACK_READ, (_, object) => `__runtime.withMappedStack(${object.slice(0, -1)}).stack`));
        noteThis(token);
        previous = isRegExp ? '""' : token;
        end = TOKEN.lastIndex;
    }
    return pieces.join("");
};
