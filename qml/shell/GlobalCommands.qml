// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// Adds commands to the menu bar, the palette and the keyboard help, and binds their shortcuts. It
// works anywhere inside a Shell.
Item {
    id: set

    // "file", "edit", "view", "go", "tools" or "help".
    required property string menu
    // If set, the commands get this heading in the menu and this prefix in the palette.
    property string title
    // The commands go at the end of their menu.
    property bool last: false
    default property list<Command> commands
    // More commands, from a binding: Command objects, or plain objects with `text`, a function
    // `triggered` and any other property of Command.
    property var dynamic: []
    readonly property var all: Array.from(set.commands).concat(set.dynamic)
    property var host: null

    visible: false
    Component.onCompleted: {
        let item = set.parent;
        while (item && !("commandSets" in item))
            item = item.parent;
        set.host = item;
        if (item)
            item.commandSets = [set].concat(item.commandSets);
    }
    Component.onDestruction: {
        if (set.host?.commandSets)
            set.host.commandSets = set.host.commandSets.filter(other => other !== set);
    }
}
