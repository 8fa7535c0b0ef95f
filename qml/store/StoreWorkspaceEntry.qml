// SPDX-License-Identifier: GPL-3.0-or-later
import Quarterdeck

WorkspaceEntry {
    name: "store"
    title: qsTranslate("Workspaces", "Store")
    file: "StoreWorkspace.qml"
    group: "data"
    glyph: "store"
    shortcut: "Ctrl+4"
    letter: "k"
    kinds: ["key"]
}
