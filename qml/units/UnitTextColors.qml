// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Items

// The theme's colours for the parts of a unit file.
UnitColors {
    sectionColor: Theme.accent
    nameColor: Theme.green
    remarkColor: Theme.textMuted
    specifierColor: Theme.warn
}
