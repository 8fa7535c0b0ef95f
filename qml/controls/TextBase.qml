// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick

// The base of UiText; use that instead. It gives Text's own `text` a second name, so that UiText
// can redeclare the property and filter it.
Text {
    id: base

    property alias shownText: base.text

    textFormat: Text.PlainText
}
