// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Items

// Text in the theme's type. It is never read as markup, and control characters are shown as
// escapes.
TextBase {
    property string text
    property bool mono: false

    color: Theme.text
    font.family: mono ? Theme.monoFamily : Theme.fontFamily
    // With shaping, the font draws an x between digits as a multiplication sign. Scripts that
    // cannot do without it are still shaped.
    font.preferShaping: false
    font.pixelSize: mono ? Theme.small : Theme.body
    shownText: PlainText.visible(text)
    elide: Text.ElideRight
    verticalAlignment: Text.AlignVCenter
    Accessible.role: Accessible.StaticText
    Accessible.name: text
}
