// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Window
import Quarterdeck
import Quarterdeck.Models

// Shows one of its WorkspaceEntry children at a time.
FocusScope {
    id: stack

    required property ConsoleSession session
    // The sidebar's destinations: {name, title, glyph}. The views of one without a glyph are always
    // listed, below its title if it has one.
    property var groups: []
    // Whether the cluster uses an optional feature, by the name of its view.
    property var usage: ({})
    readonly property ProblemCount problems: ProblemCount { session: stack.session }
    readonly property bool hasAgent: !stack.session.kubernetesOnly
    readonly property var all: Array.from(stack.children).filter(
        entry => stack.hasAgent || !entry.needsAgent)
    // The entries and their pages, in the sidebar's order, and the visible one.
    readonly property var views: {
        const views = [].concat(...stack.all.map(entry => [entry].concat(entry.pages)));
        return [].concat(...stack.groups.map(group => views.filter(v => v.group === group.name)));
    }
    readonly property var view: stack.entry?.pages.find(
        page => page.name === stack.workspace?.shownPage) ?? stack.entry
    readonly property var tabs: stack.view ? stack.tabsOf(stack.view) : []
    readonly property var names: stack.all.map(entry => entry.name)
    // The visible entry. Null until the first connection.
    property WorkspaceEntry entry
    readonly property string current: stack.entry?.name ?? ""
    readonly property Workspace workspace: stack.entry?.workspace ?? null
    readonly property bool online: stack.session.link !== ConsoleSession.Offline
    // The names of the visited workspaces, and the index of the current one among them.
    property var history: []
    property int position: -1
    readonly property int maxHistory: 50

    function find(name: string): WorkspaceEntry {
        return stack.all.find(entry => entry.name === name) ?? null;
    }
    function entryOf(kind: string): WorkspaceEntry {
        return stack.all.find(entry => entry.kinds.includes(kind)) ?? null;
    }
    function has(name: string): bool {
        return stack.views.some(view => view.name === name);
    }
    // The views that share a sidebar item with `view`, including itself.
    function tabsOf(view: var): var {
        return stack.views.filter(one => (one.tabOf || one.name) === (view.tabOf || view.name));
    }
    // The view of an unused feature is only in the palette, until it is visited.
    function isListed(view: var): bool {
        return !view.pages?.length && (stack.usage[view.name] !== false
            || stack.history.includes(view.name) || stack.problemsIn([view]) > 0);
    }
    // The number of problems whose cause is in one of `views`.
    function problemsIn(views: var): int {
        const add = (sum, kind) => sum + (stack.problems.byKind[kind] ?? 0);
        return views.reduce((sum, view) => view.kinds.reduce(add, sum + view.badge), 0);
    }
    function go(name: string): void {
        const host = stack.views.find(view => view.name === name)?.host;
        const next = host ?? stack.find(name);
        if (!next) {
            console.warn(`Unknown workspace "${name}". Available: ${stack.names.join(", ")}`);
            return;
        }
        if (stack.session.link === ConsoleSession.Offline)
            return;
        // The workspace is created hidden, so that it sees itself become visible.
        next.load(stack.session);
        if (host)
            next.workspace.reveal(name, "", "");
        if (stack.entry !== next) {
            if (stack.entry)
                stack.entry.current = false;
            next.current = true;
            stack.entry = next;
        }
        if (stack.hasAgent)
            Preferences.setValue("layout/workspace", name);
        if (stack.history[stack.position] !== name) {
            stack.history = stack.history.slice(0, stack.position + 1).concat([name])
                .slice(-stack.maxHistory);
            stack.position = stack.history.length - 1;
        }
        if (stack.visible)
            next.workspace?.forceActiveFocus();
        else
            stack.focus = true;
    }
    // Goes back (-1) or forward (1).
    function step(by: int): void {
        stack.position += by;
        stack.go(stack.history[stack.position]);
    }
    // Opens a workspace and enters `text` in its filter.
    function filter(name: string, text: string): void {
        stack.go(name);
        const field = stack.workspace?.focusFilter() ? stack.Window.activeFocusItem : null;
        if (field instanceof TextInput) {
            field.text = text;
            field.textEdited();
        } else {
            stack.session.failed(qsTr("Cannot filter %1").arg(stack.entry.title),
                                 qsTr("This view has no filter."));
        }
    }
    function showObject(kind: string, key: string, node: string): void {
        const target = stack.entryOf(kind);
        if (!target) {
            console.warn(`No workspace shows objects of kind "${kind}"`);
            return;
        }
        stack.go(target.name);
        target.workspace?.reveal(kind, key, node);
    }
    // Opens the current, the remembered or the first workspace.
    function restore(): void {
        const remembered = stack.hasAgent ? Preferences.value("layout/workspace", "") : "pods";
        if (stack.online)
            stack.go([stack.view?.name ?? "", remembered, stack.names[0]].find(n => stack.has(n)));
    }
    // For --drive files: the view whose sidebar item has this accessible text or #name, even in a
    // closed group. Qt 6.4 reports the items as buttons.
    function viewOf(text: string): var {
        const label = text.replace(/^(tab|button): /, "");
        return stack.views.find(view => {
            const count = label.includes(",") ? stack.problemsIn([view]) : 0;
            const line = view.title + (count > 0 ? `, problems: ${count}` : "")
                + (view.name === stack.view?.name || view.current ? " [selected]" : "");
            return text === "#view." + view.name
                || (label.startsWith(view.title) && line.startsWith(label));
        });
    }
    function hasTab(text: string): bool {
        return /:|^#/.test(text) && !!stack.viewOf(text);
    }
    // Takes a view's name, or the text of viewOf().
    function open(text: string): bool {
        const view = stack.views.find(one => one.name === text) ?? stack.viewOf(text);
        if (view)
            stack.go(view.name);
        return !!view;
    }

    // Deferred, so that a go() right after connecting creates only its own workspace.
    onOnlineChanged: Qt.callLater(stack.restore)
    onHasAgentChanged: Qt.callLater(stack.restore)
    Component.onCompleted: {
        const letters = stack.views.map(view => view.letter).filter(letter => letter !== "");
        if (new Set(letters).size < letters.length)
            console.warn(`Two workspaces have the same letter: ${letters.sort().join(" ")}`);
        Qt.callLater(stack.restore);
    }

    Connections {
        target: stack.session

        function onShowObject(kind: string, key: string, node: string): void {
            if (!kind.startsWith("dock."))
                stack.showObject(kind, key, node);
        }
    }
}
