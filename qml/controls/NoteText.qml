// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// Secondary text: small and muted.
UiText {
    color: Theme.textMuted
    font.pixelSize: Theme.small
}
