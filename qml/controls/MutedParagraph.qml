// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// An explanation in the muted colour that wraps at the width of its parent.
UiText {
    width: parent.width
    color: Theme.textMuted
    wrapMode: Text.Wrap
}
