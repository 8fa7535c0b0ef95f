// SPDX-License-Identifier: GPL-3.0-or-later
import Quarterdeck
import Quarterdeck.Items

// A LogSheet in the theme's colours.
LogSheet {
    look: ({
            "ground": Theme.sunken,
            "current": Theme.selected,
            "text": Theme.text,
            "quiet": Theme.textMuted,
            "found": Theme.warnGround,
            "warn": Theme.warn,
            "bad": Theme.bad,
            "sources": Theme.sources,
            "named": Theme.terminal,
            "fontFamily": Theme.fontFamily,
            "monoFamily": Theme.monoFamily,
            "fontSize": Theme.small
        })
}
