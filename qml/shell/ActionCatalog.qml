// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// Lists commands and row actions in one form for the menus, the palette and the keyboard help:
// {text, fullText, glyph, shortcut, enabled, checked, danger, section, group, run}. `section` is a
// heading, which `fullText` includes. Menus separate entries of different `group`s.
QtObject {
    id: catalog

    required property WorkspaceStack stack
    // GlobalCommands items.
    required property var sets

    function describe(source: var, section: string, group: string, run: var): var {
        return {
            "text": source.text,
            "fullText": section ? qsTr("%1: %2").arg(section).arg(source.text) : source.text,
            "glyph": source.glyph ?? "",
            "shortcut": source.shortcut ?? "",
            "enabled": source.enabled !== false,
            "checked": source.checked === true,
            "danger": source.danger === true,
            "section": section,
            "group": group,
            "run": run
        };
    }
    // The global commands of one menu, or of all menus if `menu` is empty.
    function ofMenu(menu: string): var {
        const sets = catalog.sets.filter(set => menu === "" || set.menu === menu);
        const ordered = sets.filter(set => !set.last).concat(sets.filter(set => set.last));
        return ordered.reduce((all, set, index) => all.concat(set.all.map(command => {
            return catalog.describe(command, set.title, String(index), () => command.triggered());
        })), []);
    }
    function commandsOf(entry: WorkspaceEntry): var {
        return Array.from(entry?.workspace?.commands ?? []).map(command => {
            return catalog.describe(command, "", "commands", () => {
                catalog.stack.go(entry.name);
                if (command.enabled)
                    command.triggered();
            });
        });
    }
    function rowActionsOf(entry: WorkspaceEntry): var {
        return Array.from(entry?.workspace?.mainTable?.rowActions ?? []);
    }
    // The row actions of the visible workspace, applied to its selection.
    function ofSelection(): var {
        const table = catalog.stack.workspace?.mainTable;
        return catalog.rowActionsOf(catalog.stack.entry).map(action => {
            const item = catalog.describe(action, "", "rows", () => table.trigger(action));
            item.enabled = table.visible && table.allows(action);
            return item;
        });
    }
    function ofWorkspace(): var {
        return catalog.commandsOf(catalog.stack.entry).concat(catalog.ofSelection());
    }
    function destinations(views: var): var {
        return views.map(entry => {
            const item = catalog.describe({
                "text": entry.title,
                "glyph": entry.glyph,
                "shortcut": entry.keys,
                "enabled": catalog.stack.online
            }, "", entry.group, () => catalog.stack.go(entry.name));
            item.name = entry.name;
            return item;
        });
    }
}
