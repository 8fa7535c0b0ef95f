// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// An error message that wraps at the width of its parent. It is hidden while empty.
UiText {
    width: parent.width
    visible: text !== ""
    color: Theme.bad
    wrapMode: Text.Wrap
}
