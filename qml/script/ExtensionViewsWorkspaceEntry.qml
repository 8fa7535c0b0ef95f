// SPDX-License-Identifier: GPL-3.0-or-later
import Quarterdeck

WorkspaceEntry {
    name: "views"
    title: qsTranslate("Workspaces", "Extension views")
    file: "ExtensionViewsWorkspace.qml"
    group: "tools"
    glyph: "plug"
    letter: "x"
    kinds: ["extensionView"]
}
