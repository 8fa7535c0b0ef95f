// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// One entry of the registry. It creates its workspace on the first visit, and keeps it.
Loader {
    id: entry

    // The argument of Shell.go(), and the name of the default screenshot scene.
    required property string name
    required property string title
    // Of its sidebar item.
    property string label: entry.title
    // The file of the Workspace.
    required property string file
    // The name of a sidebar group; see Workspaces.groups.
    required property string group
    // See Icon.name.
    required property string glyph
    // A key sequence, such as "Ctrl+4". Optional.
    property string shortcut
    // The lower-case letter that opens the workspace after G.
    property string letter
    // The kinds of object that the workspace reveals; see qml/README.md.
    property var kinds: []
    // The number of its problems that the health model does not know.
    property int badge: 0
    // The name of the view of which it is a tab. They share that view's sidebar item.
    property string tabOf
    // False: a tab that shows only a Kubernetes context has it too.
    property bool needsAgent: true
    // Views that take its place in the sidebar; see page().
    property var pages: []
    property bool current: false
    // The keys to show for it.
    readonly property string keys: entry.letter ? "G " + entry.keyOf(entry.name, entry.letter)
                                                : entry.shortcut
    readonly property Workspace workspace: entry.item as Workspace

    // The key to show after G. Where `letter` cannot be remembered, Shift and an initial also work.
    function keyOf(name: string, letter: string): string {
        const initial = ({
            "applications": "A", "backup": "B", "tlsCertificate": "C", "doctor": "D",
            "exposure": "E", "ingress": "I", "monitoring": "M", "network": "N", "encryption": "S",
            "trash": "T", "updates": "U", "volume": "V"
        })[name];
        return initial ? "⇧" + initial : letter.toUpperCase();
    }
    // `name` is the kind that reveal() takes for the page, and the value of Workspace.shownPage.
    // `options` may have `kinds`, `tabOf`, and a `label` for the sidebar.
    function page(name: string, title: string, group: string, glyph: string, letter: string,
                  options: var): var {
        return Object.assign({name, title, group, glyph, letter, "host": entry, "kinds": [name],
                              "keys": "G " + entry.keyOf(name, letter), "badge": 0}, options);
    }
    function load(session: ConsoleSession): void {
        if (entry.status === Loader.Null)
            entry.setSource(Qt.resolvedUrl(entry.file), {
                "session": session,
                "name": entry.name,
                "glyph": entry.glyph,
                "focus": true
            });
    }

    anchors.fill: parent
    visible: entry.current
    focus: entry.current
}
