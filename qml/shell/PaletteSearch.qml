// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// Turns a palette query into ranked results: {id, text, note, keys, glyph, danger, score, run}.
// The result for an object also has `object`; see ObjectIndex.search().
QtObject {
    id: search

    required property ActionCatalog catalog
    required property ObjectIndex index
    required property ApplicationsModel applications
    readonly property WorkspaceStack stack: search.catalog.stack
    readonly property int maxResults: 50
    readonly property int maxRecents: 8
    readonly property string recentsKey: "palette/recent/" + search.stack.session.profile
    readonly property var typeNames: ({
            "application": qsTr("Application"),
            "node": qsTr("Node"),
            "unit": qsTr("Unit"),
            "container": qsTr("Container"),
            "image": qsTr("Image"),
            "key": qsTr("Key"),
            "channel": qsTr("Channel"),
            "release": qsTr("Release"),
            "updateGroup": qsTr("Update group")
        })

    signal actionRequested(var object, string action)

    function typeName(type: string): string {
        return search.typeNames[type] ?? type;
    }
    // Like ObjectIndex.search(). An application ranks above its parts.
    function findObjects(query: string, kinds: var, limit: int): var {
        const keys = kinds.length === 0 || kinds.includes("application")
                   ? Array.from(search.applications.keys()).filter(key => key[0] !== "/") : [];
        const found = keys.map(key => {
            const [detail, name] = key.split("/");
            const score = search.index.score(query, query.includes("/") ? key : name);
            return {"kind": "application", "type": "application", key, "rowKey": key, "node": "",
                    name, detail, "score": score < 0 ? score : score + 1};
        }).filter(object => object.score >= 0).sort((a, b) => b.score - a.score);
        return found.slice(0, limit).concat(search.index.search(query, kinds, limit));
    }
    function verbOf(text: string): string {
        return text.replace(/\s*…$/, "");
    }
    // {id, object}, newest first.
    function recents(): var {
        try {
            return JSON.parse(Preferences.value(search.recentsKey, "[]"))
                .filter(recent => typeof recent?.id === "string");
        } catch (error) {
            return [];
        }
    }
    // An action on an object is remembered as its object, so that Return alone never repeats it.
    function remember(result: var): void {
        if (result.danger && !result.object)
            return;
        const recent = {
            "id": result.object ? search.ofObject(result.object).id : result.id,
            "object": result.object
        };
        const others = search.recents().filter(other => other.id !== recent.id);
        Preferences.setValue(search.recentsKey,
                             JSON.stringify([recent].concat(others).slice(0, search.maxRecents)));
    }
    function ofAction(action: var, text: string, note: string): var {
        return {
            "id": note + "/" + text,
            "text": text,
            "note": note,
            "keys": action.shortcut,
            "glyph": action.checked ? "check" : action.glyph,
            "danger": action.danger,
            "run": action.run
        };
    }
    function ofObject(object: var): var {
        const type = search.typeName(object.type);
        return {
            "id": `${object.kind}/${object.key}/${object.node}`,
            "text": object.name,
            "note": object.detail ? type + " · " + object.detail : type,
            "glyph": search.stack.entryOf(object.kind)?.glyph ?? "",
            "score": object.score,
            "object": object,
            "run": () => search.stack.session.showObject(object.kind, object.key, object.node)
        };
    }
    // Every enabled action that needs no object, those of the visible workspace first.
    function actions(): var {
        const results = [];
        const add = (actions, describe) => {
            for (const action of actions.filter(one => one.enabled))
                results.push(describe(action));
        };
        const addCommands = entry => add(search.catalog.commandsOf(entry), action => {
            const result = search.ofAction(action, action.text, entry.title);
            result.keys = entry.current ? result.keys : "";
            return result;
        });
        if (search.stack.online && search.stack.entry)
            addCommands(search.stack.entry);
        add(search.catalog.destinations(search.stack.views), action => {
            const result = search.ofAction(action, qsTr("Go to %1").arg(action.text), "");
            result.aliases = [action.text, action.name, qsTr("Go to %1").arg(action.name)];
            return result;
        });
        add(search.catalog.ofMenu(""), action => search.ofAction(action, action.fullText, ""));
        if (search.stack.online)
            search.stack.all.filter(entry => !entry.current).forEach(addCommands);
        return results;
    }
    function selectionActions(): var {
        const count = search.stack.workspace?.mainTable?.targetKeys.length ?? 0;
        const model = search.stack.workspace?.mainTable?.model;
        const note = count > 1 ? qsTr("Selected rows: %1").arg(count)
                               : qsTr("Selected: %1").arg(model?.current.name || model?.currentKey);
        return search.catalog.ofSelection().filter(action => action.enabled && search.stack.online)
            .map(action => search.ofAction(action, action.text, note));
    }
    // "drain node-1": the leading words choose a row action, and the others an object.
    function objectActions(words: var): var {
        const results = [];
        for (const entry of search.stack.all.filter(one => one.kinds.length > 0)) {
            const found = {};
            for (const action of search.catalog.rowActionsOf(entry).filter(one => one.permitted)) {
                const verb = search.verbOf(action.text);
                const scoreOf = count => Math.max(
                    search.index.score(words.slice(0, count).join(" "), verb),
                    search.index.score(words.slice(0, count).join(" "), action.objectName));
                let count = Math.min(words.length, verb.split(" ").length);
                while (count > 0 && scoreOf(count) < 650)
                    --count;
                if (count === 0 || (words[0].length < 2 && verb.length > 3))
                    continue;
                const rest = words.slice(count).join(" ");
                found[rest] = found[rest] ?? search.findObjects(rest, entry.kinds, 30);
                const applies = one => action.types.length === 0 || action.types.includes(one.type);
                for (const object of found[rest].filter(applies).slice(0, 10)) {
                    const result = search.ofObject(object);
                    result.id += "/" + verb;
                    result.text = qsTr("%1 %2", "action, object").arg(verb).arg(object.name);
                    result.glyph = action.glyph || result.glyph;
                    result.danger = action.danger;
                    result.score = rest ? (scoreOf(count) + object.score) / 2
                                        : scoreOf(count) - 110;
                    result.run = search.requester(object, action.objectName || action.text);
                    results.push(result);
                }
            }
        }
        return results;
    }
    function requester(object: var, action: string): var {
        return () => search.actionRequested(object, action);
    }
    // "units !web": a workspace and its filter.
    function filters(words: var): var {
        const filter = words.slice(1).join(" ");
        const first = words[0].toLowerCase();
        const named = entry => [entry.name, entry.title.toLowerCase()].some(
            name => name.startsWith(first) && first.length >= Math.min(3, name.length));
        return search.stack.all.filter(entry => filter !== "" && named(entry)).map(entry => ({
                    "id": "filter/" + entry.name,
                    "text": qsTr("Filter %1 by %2").arg(entry.title).arg(filter),
                    "glyph": "filter",
                    "score": 600,
                    "run": () => search.stack.filter(entry.name, filter)
                }));
    }
    // A path opens its key even if no listing shows it.
    function typedKey(query: string, found: var): var {
        if (!query.startsWith("/") || found.some(object => object.key === query))
            return [];
        return [search.ofObject({
            "kind": "key",
            "type": "key",
            "key": query,
            "name": query,
            "node": "",
            "score": 0
        })];
    }
    function suggestions(): var {
        const actions = search.actions();
        const recent = search.recents().map(one => {
            return one.object && search.stack.online ? search.ofObject(one.object)
                                                     : actions.find(action => action.id === one.id);
        }).filter(result => result !== undefined);
        recent.forEach(result => result.glyph = "clock");
        return recent.concat(actions.filter(action => !recent.includes(action)))
            .slice(0, search.maxResults);
    }
    function find(text: string): var {
        const query = text.trim();
        if (query === "")
            return search.suggestions();
        let results = search.selectionActions().concat(search.actions());
        for (const result of results) {
            const names = [search.verbOf(result.text)].concat(result.aliases ?? []);
            const withNote = search.index.score(query, result.note + " " + result.text);
            result.score = Math.max(withNote - 200,
                                    ...names.map(name => search.index.score(query, name)));
        }
        results = results.filter(result => result.score >= 0);
        if (search.stack.online) {
            const words = query.split(/\s+/);
            const objects = search.findObjects(query.replace(/^open\s+/i, ""), [],
                                               search.maxResults);
            results = results.concat(objects.map(search.ofObject), search.objectActions(words),
                                     search.filters(words), search.typedKey(query, objects));
        }
        const recent = search.recents().map(one => one.id);
        results.forEach((result, order) => {
            result.order = order; // Array.sort() is not stable in this engine
            result.score += recent.includes(result.id) ? 60 : 0;
        });
        return results.sort((a, b) => b.score - a.score || a.order - b.order)
            .slice(0, search.maxResults);
    }
}
