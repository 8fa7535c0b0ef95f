// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// The heading at the top of a dialog's column.
UiText {
    width: parent.width
    font.pixelSize: Theme.heading
    font.weight: Font.DemiBold
}
