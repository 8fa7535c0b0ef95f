// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// The mark: a wheel's quarter over a deck line.
Icon {
    name: "M3 17 h14 M10 3 a7 7 0 0 1 7 7 a7 7 0 0 1 -1.2 3.9 "
          + "M10 3 a7 7 0 0 0 -5.8 10.9 M10 10 L14.5 5.5"
    color: Theme.accent
    size: 20
    gridSize: 20
    strokeWidth: 2
}
