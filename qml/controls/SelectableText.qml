// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// Read-only text that can be selected and copied. Pass its text through PlainText.visible().
TextEdit {
    textFormat: TextEdit.PlainText
    readOnly: true
    selectByMouse: true
    wrapMode: TextEdit.WrapAtWordBoundaryOrAnywhere
    color: Theme.text
    selectionColor: Theme.accent
    selectedTextColor: Theme.textOnAccent
    font.family: Theme.monoFamily
    font.preferShaping: false
    font.pixelSize: Theme.small
}
